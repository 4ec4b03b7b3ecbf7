//! `--quiet` prints only results and errors.

use super::Net;
use crate::support::home::said;

/// A command, a part of its result, and a part of the legend or the note that comes with it.
const CASES: [[&str; 3]; 16] = [
    ["subnets show", "STAKE_WEIGHT", "VAL marks"],
    ["subnets show -u 2", "registration", "To speed that up"],
    ["subnets metagraph -u 0", "STAKE(τ)", "no epochs"],
    ["subnets list", "little TAO", "To speed that up"],
    ["history", "POOL(τ)", "moving average"],
    ["history m1", "MINED(α)", "lowest earner"],
    ["weights show -u 2", "no weights", "weights commits"],
    ["stake list val-a.hot", "owns no stake", "explain stakers"],
    ["explain epoch", "8 paid", "--formulas"],
    ["explain neuron m1", "4 paid", "AGE is"],
    ["explain price", "liquidity", "To preview a trade"],
    ["explain halving", "GROWTH(α)", "At that rate"],
    ["explain stake //Alice", "if sold now", "takes all new TAO"],
    ["top", "MINED(α)", "takes all new TAO"],
    ["accounts", "//Bob", "wallet balance"],
    ["stake add -u 1 -H val-a --amount 900", "result ok", "warning"],
];

#[test]
fn quiet_commands_print_results_without_legends_or_notes() {
    let net = Net::new();
    net.all_vote("--uids m1,m2 --weights 3,1");
    net.run("subnets create -k //Eve -H //e; subnets start -u 2 -k //Eve");
    net.epoch();

    for [line, result, note] in CASES {
        net.says(line, &[result, note]);

        let quiet = net.0.taonet(&Vec::from_iter(line.split(' ').chain(["-q"])));
        let text = said(&quiet);
        assert!(quiet.stderr.is_empty() && text.contains(result) && !text.contains(note), "{line}: {text}");
    }
    net.refuses("subnets show -u 9 -q", &["error:"]);
}
