//! Creating, starting, trimming and dissolving a subnet.

use super::*;

fn create() -> Call {
    Call::RegisterNetwork { hotkey: account("//new") }
}

fn trim(chain: &mut Bare, max_n: u16) -> CallResult {
    chain.call("//Alice", &Call::TrimSubnet { netuid: 1, max_n })
}

fn set_consensus(chain: &mut Bare, value: i128) -> CallResult {
    chain.call("//Alice", &Call::SetParam { netuid: Some(1), param: ParamId::epoch_consensus, value })
}

/// Adds `count` miners to the 8 neurons of subnet 1.
pub(super) fn add_miners(chain: &mut Bare, count: usize) {
    chain.change(|state| {
        let mut all = neurons::neurons(state, 1);
        all.extend((0..count).map(|number| neurons::Neuron { hotkey: stranger(number), registered_at: 0 }));
        neurons::fill(state, 1, &all);
        epochs::put_slots(state, 1, 8, &vec![epochs::Slot::new(0); count]);
    });
}

#[test]
fn creating_and_starting() {
    let mut chain = network("network_registration_start_block=30 start_call_delay=7");
    chain.limit([30, 29], SubNetRegistrationDisabled, |chain, now| chain.at(now).call("//Eve", &create()));

    let cost = crate::calls::lock_cost(&chain.state, 30).units();
    chain.at(30).limit([cost + 500, cost + 499], CannotAffordLockCost, |chain, rao| {
        chain.with_balance("//Eve", rao).call("//Eve", &create())
    });

    chain.ok("//Eve", create());
    chain.limit([37, 36], StartCallNotReady, |chain, now| {
        chain.at(now).call("//Eve", &Call::StartCall { netuid: 3 })
    });
}

#[test]
fn only_a_subnet_from_before_the_start_block_gets_its_lock_back() {
    let mut chain = network("");
    chain.at(30).ok("//Eve", create());

    let is_refunded = chain.each([31, 30], |chain, start| {
        let before = accounts::balance(&chain.state, &account("//Eve"));
        chain.given(&format!("network_registration_start_block={start}"));
        chain.ok("//Alice", Call::DissolveNetwork { netuid: 3 });
        accounts::balance(&chain.state, &account("//Eve")) > before
    });
    assert_eq!(is_refunded, [true, false]);
}

#[test]
fn an_epoch_is_triggered_only_before_the_freeze_window() {
    let mut chain = network("tempo=50 admin_freeze_window=10");
    chain.with_subnet(|subnet| subnet.clock.last_epoch_block = 3);
    chain.limit([43, 44], AutoEpochAlreadyImminent, |chain, now| {
        chain.at(now).call("//Alice", &Call::TriggerEpoch { netuid: 1 })
    });
}

#[test]
fn alpha_values_and_the_moving_price() {
    let chain = network("liquid_alpha_enabled=1");
    let set =
        |chain: &mut Bare, (low, high)| chain.call("//Alice", &Call::SetAlphaValues { netuid: 1, low, high });
    chain.limit([(1_639, 1_639), (1_639, 1_638)], AlphaHighTooLow, set);
    chain.limit([(1_639, 9_000), (1_638, 9_000)], AlphaLowOutOfRange, set);
    chain.limit([(9_000, 9_000), (9_001, 9_000)], AlphaLowOutOfRange, set);

    chain.limit([0, -1], InvalidValue, |chain, price| {
        chain.call("//Eve", &Call::DevSetMovingPrice { netuid: 1, price })
    });
}

#[test]
fn trimming_under_both_kinds_of_consensus() {
    for consensus in [0, 1] {
        let mut chain = network("min_allowed_uids=4 max_allowed_uids=20 immunity_period=100");
        set_consensus(&mut chain, consensus).expect("no commit waits");

        // All 8 neurons are immune, which matters only if one has to go.
        chain.limit([8, 7], TrimmingWouldExceedMaxImmunePercentage, trim);
        chain.limit([100, 99], TrimmingWouldExceedMaxImmunePercentage, |chain, now| trim(chain.at(now), 7));
        chain.at(100).limit([4, 3], InvalidValue, trim);
        chain.limit([20, 21], InvalidValue, trim);

        // Three newcomers and the owner's hotkey are 80 % of five slots.
        chain.fill(0..3, |state, hotkey| {
            registration::append(state, 1, hotkey, 100);
        });
        chain.limit([6, 5], TrimmingWouldExceedMaxImmunePercentage, trim);
    }
}

#[test]
fn the_size_of_a_null_subnet() {
    let mut chain = network("min_allowed_uids=4");
    set_consensus(&mut chain, 1).expect("no commit waits");

    chain.limit([8, 7], TrimmingWouldExceedMaxImmunePercentage, |chain, target| {
        chain.call("//Alice", &Call::TrimNullUids { netuid: 1, target })
    });
    chain.limit([64, 65], InvalidValue, |chain, removed| {
        add_miners(chain, removed);
        trim(chain.at(10_000), 8)
    });

    // Yuma has room for 256 neurons.
    chain.limit([248, 249], TooManyUIDsPerMechanism, |chain, added| {
        add_miners(chain, added);
        set_consensus(chain, 0)
    });
    chain.limit(["min_allowed_uids=256", "min_allowed_uids=257"], TooManyUIDsPerMechanism, |chain, least| {
        set_consensus(chain.given(least), 0)
    });
}

#[test]
fn a_null_subnet_cancels_commits_only_if_a_trim_removes_neurons() {
    let mut chain = network("min_allowed_uids=4 immunity_period=0 commit_reveal_enabled=1");
    set_consensus(&mut chain, 1).expect("no commit waits");
    chain.ok("//val-a", commit_timelocked(vec![7; 40], 9));

    let waiting =
        chain.each([8, 7], |chain, max_n| trim(chain, max_n).map(|_| commits::count(&chain.state, 1)));
    assert_eq!(waiting, [Ok(1), Ok(0)]);
}

#[test]
fn the_texts_of_an_identity() {
    let chain = network("");
    let set = |chain: &mut Bare, (name, description)| {
        let identity = SubnetIdentity {
            subnet_name: "n".repeat(name),
            description: "d".repeat(description),
            ..SubnetIdentity::default()
        };
        chain.call("//Alice", &Call::SetSubnetIdentity { netuid: 1, identity: Box::new(identity) })?;
        Ok::<_, CallError>(identities::subnet_name(&chain.state, 1).len())
    };

    let shown = chain.each([(256, 1_024), (257, 1_024), (256, 1_025)], set);
    assert_eq!(shown, [Ok(32), Err(InvalidIdentity), Err(InvalidIdentity)]);
}
