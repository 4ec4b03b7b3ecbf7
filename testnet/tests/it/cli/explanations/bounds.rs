//! A refused value has subtensor's error, and the command line tells the bound.

use super::Net;

#[test]
fn a_refused_setting_names_its_bound() {
    let net = Net::new();
    net.run("subnets create -k //Eve -H //e");
    for (setting, phrases) in [
        ("max_allowed_uids 10", ["MaxAllowedUidsLessThanMinAllowedUids", "min_allowed_uids (64)"]),
        ("max_allowed_uids 300", ["MaxAllowedUidsGreaterThanDefaultMaxAllowedUids", "to 256"]),
        ("mechanism_count 2", ["TooManyUIDsPerMechanism", "to 128"]),
        ("mechanism_count 3", ["InvalidValue", "max_mechanism_count (2)"]),
        ("bonds_moving_average 990000", ["BondsMovingAverageMaxReached", "to 97.5 %"]),
        ("activity_cutoff 100", ["ActivityCutoffTooLow", "from 360"]),
        ("reveal_period 101", ["RevealPeriodTooLarge", "from 1 to 100"]),
    ] {
        net.refuses(&format!("hparams set {setting} -u 2 -k //Eve"), &phrases);
    }
    net.refuses("hparams set rho 5 -u 9 -k //Eve", &["no such subnet"]);
    net.run("hparams set min_difficulty 1000 -u 2 -k //Eve");
}
