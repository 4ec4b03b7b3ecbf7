//! Child keys.

use super::*;
use crate::ledger::suspension;

fn all_to(child: &str) -> Vec<children::Link> {
    vec![(u64::MAX, account(child))]
}

fn children_of(net: &Bare, parent: &str) -> Vec<children::Link> {
    children::children(&net.state, 1, &account(parent))
}

/// `//m1` gets twice the threshold from its owner, and asks for a child.
fn ask(net: &mut Bare) {
    net.set_threshold(50);
    net.change(|state| with_network(state, |network| network.pending_childkey_cooldown = 0));
    net.must("//Two", buy("//m1", 1, 100));
    net.must("//Two", Call::SetChildren { hotkey: account("//m1"), netuid: 1, children: all_to("//m2") });
}

#[test]
fn the_stake_of_a_parent_counts_when_its_request_is_due() {
    let sale = Call::RemoveStake { hotkey: account("//m1"), netuid: 1, amount: Alpha::whole(70) };
    let table = [(vec![give("//m1", "//m3", 75)], [1, 1, 0]), (vec![sale, buy("//m1", 1, 100)], [0, 0, 1])];
    for (calls, expected) in table {
        let found = results(|net| {
            ask(net);
            for call in &calls {
                net.must("//Two", call.clone());
            }
            net.advance_to(7);
            assert_eq!(children::pending(&net.state, 1, &account("//m1")), None);
            children_of(net, "//m1").len()
        });
        assert_eq!(found, expected, "{calls:?}");
    }
}

#[test]
fn a_request_that_passes_by_its_stake_ends_a_suspension() {
    let found = then_and_now(|net| {
        ask(net);
        net.change(|state| suspension::restore(state, &account("//m1")));
        net.advance_to(7);
        suspension::is_suspended(&net.state, &account("//m1"))
    });
    assert_eq!(found, [true, false]);
}

#[test]
fn a_child_has_at_most_100_parents() {
    let found = results(|net| {
        let links = all_to("//m2");
        let mut lend = |parent| net.change(|state| children::set(state, 1, &parent, links.clone())).is_some();
        assert!((1..=100).chain([1]).all(|number| lend(AccountId([number; 32]))));
        lend(account("//val-b"))
    });
    assert_eq!(found, [true, true, false]);
}

#[test]
fn a_hotkey_can_opt_out_before_it_joins_root() {
    let call = Call::SetAutoParentDelegationEnabled { hotkey: account("//m1"), enabled: false };
    let refused = Err(HotKeyNotRegisteredInSubNet);
    assert_eq!(results(|net| net.verdict("//Two", &call)), [refused, refused, OK]);
}

#[test]
fn the_lending_of_root_follows_the_owner_hotkey() {
    let found = then_and_now(|net| {
        net.must("//Two", Call::RootRegister { hotkey: account("//m1") });
        net.must("//Alice", Call::SetOwnerHotkey { netuid: 1, hotkey: account("//next") });
        let after_call = children_of(net, "//m1");
        net.must("//Ferdie", Call::SetPerpetualLock { netuid: 1, enabled: true });
        net.must("//Ferdie", lock("//val-b", 1, 4_000));
        net.block.number = 50_000_000;
        net.next_block();
        [after_call, children_of(net, "//m1")]
    });
    assert_eq!(found, [["//val-a"; 2].map(all_to), ["//next", "//val-b"].map(all_to)]);
}

#[test]
fn a_member_that_loses_its_slot_on_root_stops_lending_to_any_only_child() {
    for (child, stays) in [("//val-a", [false, false]), ("//m2", [true, false])] {
        let found = then_and_now(|net| {
            net.change(|state| {
                let root =
                    SubnetParams { max_allowed_uids: 4, immunity_period: 0, ..params::subnet(state, ROOT) };
                params::put_subnet(
                    state,
                    ROOT,
                    &SubnetParams { target_registrations: 9, max_registrations_per_block: 9, ..root },
                );
            });
            net.must("//Two", Call::RootRegister { hotkey: account("//m1") });
            net.change(|state| children::set(state, 1, &account("//m1"), all_to(child)));
            assert_eq!(children_of(net, "//m1"), all_to(child));
            net.must("//Two", Call::RootRegister { hotkey: account("//new") });
            assert_eq!(neurons::uid(&net.state, ROOT, &account("//m1")), None);
            !children_of(net, "//m1").is_empty()
        });
        assert_eq!(found, stays, "{child}");
    }
}

#[test]
fn the_request_of_the_owner_hotkey_needs_no_stake_when_it_is_due() {
    let found = results(|net| {
        net.change(|state| with_network(state, |network| network.pending_childkey_cooldown = 0));
        net.must(
            "//Alice",
            Call::SetChildren { hotkey: account("//val-a"), netuid: 1, children: all_to("//m2") },
        );
        net.set_threshold(1_000_000);
        net.advance_to(7);
        children_of(net, "//val-a").len()
    });
    assert_eq!(found, [1; 3]);
}
