//! Neither a start nor a restart waits for the rate limit on weights.

use super::{BY_NAME, UP, User, VOTES};
use crate::support::home::number;

/// No test gets this far with blocks in real time.
const LIMIT: u64 = 3_000;

/// A user whose validator has these keys, and must wait for [`LIMIT`] blocks between its weights.
fn limited(network: &str, judge: &str) -> User {
    let neurons = format!(
        "tempo = 5000\nparams = {{ weights_rate_limit = {LIMIT} }}\n\
         validators = [{{ name = 'judge', stake = 1000, command = 'sh judge.sh', {judge} }}]\n\
         miners = [{{ name = 'slow', sdk = true, command = 'sh submit.sh' }}]"
    );
    let user = User::with(&format!("authorities = 1\n{network}"), &neurons);
    user.write("submit.sh", BY_NAME);
    user.write("judge.sh", VOTES);
    user
}

fn height(user: &User) -> u64 {
    number(&user.json("dev blocks")[0], "height")
}

#[test]
fn a_validator_of_the_sdk_starts_past_the_rate_limit() {
    let user = limited("", "sdk = true");
    // Like SDK 10, it needs more blocks than the limit.
    user.write("judge.sh", &format!("taonet wait block {} --timeout 0 && {VOTES}", LIMIT + 1));
    user.json(&format!("{UP} --blocks manual"));

    let subnet = &user.json("query metagraph")["subnet"];
    assert_eq!((number(subnet, "epochs"), number(subnet, "next_epoch_block")), (0, 5_000));
}

#[test]
fn no_blocks_are_skipped_for_a_chosen_block_time_or_for_other_programs() {
    for (network, judge) in [("slot_ms = 250", "sdk = true"), ("", "sdk = false")] {
        let user = limited(network, judge);
        user.json(UP);
        assert!(height(&user) < LIMIT, "{network} {judge}");
    }
}

#[test]
fn a_restart_does_not_wait_for_weights_that_are_far_away_but_reports_a_crash() {
    let user = limited("", "sdk = false");
    user.json(UP);

    user.write("judge.sh", "while taonet query metagraph; do sleep 0.2; done >/dev/null");
    let restart = user.command("restart judge").env("TAONET_NEURON_TIMEOUT", "1h").output();
    let restart = restart.expect("taonet runs");
    assert!(restart.status.success(), "{restart:?}");
    assert!(height(&user) < LIMIT);

    user.write("judge.sh", "taonet query metagraph >/dev/null; echo a new bug; exit 3");
    let error = user.error("restart judge");
    assert!(error.contains("a new bug"), "{error}");
}
