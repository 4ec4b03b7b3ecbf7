//! Gives each subnet its netuid, and each neuron its UID.
//!
//! Rules:
//! 1. A subnet may choose its netuid, and a neuron its UID. The others get the lowest free numbers, in their order.
//! 2. A subnet has no gaps, so a *vacant* neuron holds each free UID below the highest. It has no stake or program.

use super::{HarnessError, Member, NetworkSpec, Refusal, SubnetSpec};
use std::collections::BTreeSet;
use taonet_chain::{AccountId, Sr25519Keypair};

/// The highest netuid or UID that can be chosen. The subnet's `max_allowed_uids` limits UIDs too.
const HIGHEST: u16 = 4_095;

/// Replaces each `None` by the lowest number from `first` on that is still free.
fn filled(chosen: &[Option<u16>], first: u16) -> Vec<u16> {
    let taken: BTreeSet<u16> = chosen.iter().flatten().copied().collect();
    let mut free = (first..=u16::MAX).filter(|number| !taken.contains(number));
    chosen.iter().map(|number| number.or_else(|| free.next()).unwrap_or(u16::MAX)).collect()
}

impl SubnetSpec {
    /// The UID that a neuron has chosen.
    pub fn chosen_uid(&self, neuron: &str) -> Option<u16> {
        self.members().find(|member| member.name == neuron)?.uid
    }

    /// The neurons of the genesis by UID; `None` is a vacant neuron.
    pub(super) fn by_uid(&self) -> Result<Vec<Option<Member<'_>>>, Refusal> {
        let members: Vec<Member<'_>> = self.members().filter(|member| !member.joins).collect();
        let invalid = |name, sentence: String| Err(self.refusal(self.key_of(name, "uid"), sentence));

        // Check the UIDs that were chosen.
        for Member { name, uid, joins, .. } in self.members() {
            let Some(uid) = uid else { continue };
            if joins {
                let sentence = format!("{name} is not registered at genesis, so its UID cannot be set");
                return invalid(name, sentence);
            }
            if uid > HIGHEST {
                return invalid(
                    name,
                    format!("invalid UID {uid} for {name}; use one below max_allowed_uids"),
                );
            }
        }

        // Give the other neurons the free UIDs, and put everybody in place.
        let chosen: Vec<_> = members.iter().map(|member| member.uid).collect();
        let uids = filled(&chosen, 0);
        let mut all = vec![None; uids.iter().max().map_or(0, |highest| usize::from(*highest) + 1)];
        for (uid, member) in uids.into_iter().zip(members) {
            if let Some(Member { name, .. }) = all[usize::from(uid)].replace(member) {
                return invalid(
                    member.name,
                    format!("{name} and {} both have UID {uid}; change one", member.name),
                );
            }
        }

        Ok(all)
    }
}

/// The hotkey and coldkey of a vacant neuron.
pub(super) fn vacant(netuid: u16, uid: usize) -> Result<AccountId, HarnessError> {
    Ok(Sr25519Keypair::from_uri(&format!("//vacant//{netuid}//{uid}"))?.account())
}

impl NetworkSpec {
    /// The subnets in their order, each with its netuid.
    pub fn numbered(&self) -> impl Iterator<Item = (u16, &SubnetSpec)> {
        let chosen: Vec<_> = self.subnets.iter().map(|subnet| subnet.netuid).collect();
        filled(&chosen, 1).into_iter().zip(&self.subnets)
    }

    /// The netuid of the subnet with this name.
    pub fn netuid(&self, name: &str) -> Option<u16> {
        self.numbered().find(|(_, subnet)| subnet.name == name).map(|(netuid, _)| netuid)
    }

    /// The netuid of the first subnet; 1 if there is none.
    pub(crate) fn first_netuid(&self) -> u16 {
        self.numbered().next().map_or(1, |(netuid, _)| netuid)
    }

    /// Checks that each chosen netuid is in range, and that no two subnets have the same.
    pub(super) fn check_netuids(&self) -> Result<(), Refusal> {
        let mut seen = BTreeSet::new();
        for (netuid, subnet) in self.numbered() {
            let invalid = |sentence: String| Err(subnet.refusal("netuid", sentence));
            if !(1..=HIGHEST).contains(&netuid) {
                return invalid(format!("invalid netuid {netuid}; use 1 to {HIGHEST}"));
            }
            if !seen.insert(netuid) {
                return invalid(format!("netuid {netuid} is used by two subnets; change one"));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::{
        harness::Sim,
        scenario::{self, read_setup},
    };
    use std::collections::BTreeMap;
    use taonet_chain::ledger::params;

    const FILE: &str = r#"
[network]
new_subnet = { weights_rate_limit = 3 }

[[subnet]]
name = "real"
netuid = 120
tempo = 10
params = { commit_reveal_weights_enabled = true }
validators = [{ name = "judge", stake = 1000, uid = 7 }]
miners = [
  { name = "good", uid = 111 },
  { name = "poor", policy = "sweep" },
  { name = "idle", uid = 0, command = false },
]

[[subnet]]
name = "other"
"#;

    #[test]
    fn subnets_and_neurons_have_their_numbers_and_earn() {
        let mut sim = Sim::new(read_setup(FILE).expect("a valid file"), &BTreeMap::new()).expect("a network");
        assert_eq!((sim.netuid("real"), sim.netuid("other")), (Ok(120), Ok(1)));
        let subnet = params::subnet(sim.state(), 120);
        assert_eq!((subnet.weights_set_rate_limit, subnet.commit_reveal_enabled), (3, true));
        sim.run_epochs(4).expect("epochs");
        let neurons = sim.metagraph("real").expect("the subnet");
        assert_eq!(["idle", "poor", "judge", "good"].map(|name| neurons[name].uid), [0, 1, 7, 111]);
        assert!(neurons["good"].incentive > neurons["poor"].incentive, "{neurons}");
        assert_eq!((neurons["judge"].dividends, neurons["idle"].incentive), (1.0, 0.0));
        assert!(neurons["idle"].info.axon.is_none());
        sim.set_param("real", "max_validators", 9).expect("a name of the SDK");
        let error = sim.set_param("real", "kapa", 9).expect_err("a typing error").to_string();
        assert!(error.contains("did you mean `kappa`?"), "{error}");
        sim.check_invariants().expect("a sound ledger");
    }

    #[test]
    fn a_scenario_means_its_first_subnet_whatever_its_netuid() {
        let actions = r#"
[[at]]
block = 2
do.lock = { from = "judge", to = "judge", alpha = 10 }
[[at]]
block = 3
do.set-param = { subnet = "real", name = "weights_rate_limit", value = "0" }
[[assert]]
expr = "incentive('good') > incentive('poor') && conviction('judge') > 0"
"#;
        let text = format!("schema = 1\nname = 'real'\ntime.until.epochs = 4\n{FILE}{actions}");
        let checked = scenario::read(&text).expect("a valid scenario");
        let mut backend = scenario::start(&checked).expect("a network");
        let report = scenario::run(&checked, &mut *backend, &mut |_| {}).expect("a run");
        assert!(report.held(), "{report}");
    }

    #[test]
    fn numbers_that_cannot_be_given_are_refused() {
        let table = [
            ("netuid = 120", "netuid = 0", "invalid netuid 0"),
            ("netuid = 120", "netuid = 4096", "invalid netuid 4096"),
            ("name = \"other\"", "name = \"other\"\nnetuid = 120", "netuid 120 is used by two subnets"),
            ("uid = 7", "uid = 111", "judge and good both have UID 111"),
            ("uid = 111", "uid = 256", "slots for only 256"),
            ("uid = 111", "uid = 65535", "invalid UID 65535"),
            ("uid = 111", "uid = 111, joins = 5", "good is not registered at genesis"),
            ("command = false", "command = true", "a shell command, or `false`"),
            ("= true }", "= true, commit_reveal_enabled = false }", "also set as commit_reveal_enabled"),
        ];
        for (old, new, says) in table {
            let error = read_setup(&FILE.replace(old, new)).expect_err(new).to_string();
            assert!(error.contains(says), "{new}: {error}");
        }
    }
}
