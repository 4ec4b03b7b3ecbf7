//! Child keys, rule by rule.

use super::*;
use crate::{
    state::MemoryState,
    testing::{account, chain_of, dev_state},
};
use std::assert_matches;

const NETUID: u16 = 1;
const HALF: u64 = u64::MAX / 2;

fn links(list: &[(u64, &str)]) -> Vec<Link> {
    list.iter().map(|(part, hotkey)| (*part, account(hotkey))).collect()
}

/// The accounts of //a, //b and //c, sorted by their bytes.
fn ascending() -> [AccountId; 3] {
    let mut keys = [account("//a"), account("//b"), account("//c")];
    keys.sort();
    keys
}

fn started(base: &MemoryState, started: bool) -> Overlay<'_> {
    let mut state = Overlay::new(base);
    let mut values = params::subnet(&state, NETUID);
    values.subtoken_enabled = started;
    params::put_subnet(&mut state, NETUID, &values);
    state
}

#[test]
fn links_are_kept_at_both_ends() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let event = set(&mut state, NETUID, &account("//p"), links(&[(HALF, "//a"), (1, "//b")]));
    assert_matches!(event, Some(Event::SetChildren { .. }));
    assert_eq!(parents(&state, NETUID, &account("//a")), links(&[(HALF, "//p")]));
    set(&mut state, NETUID, &account("//p"), links(&[(2, "//b")]));
    assert_eq!(parents(&state, NETUID, &account("//a")), []);
    assert_eq!(parents(&state, NETUID, &account("//b")), links(&[(2, "//p")]));
    set(&mut state, NETUID, &account("//p"), Vec::new());
    assert!(state.into_changes().is_empty(), "removed links leave no state behind");
}

#[test]
fn new_parents_come_last_until_the_child_gets_children() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let [first, second, third] = ascending();
    let child = account("//child");
    for parent in [third, first, second] {
        set(&mut state, NETUID, &parent, vec![(1, child)]);
    }
    assert_eq!(parents(&state, NETUID, &child), [(1, third), (1, first), (1, second)]);
    set(&mut state, NETUID, &child, links(&[(1, "//grandchild")]));
    assert_eq!(parents(&state, NETUID, &child), [(1, first), (1, second), (1, third)]);
}

#[test]
fn invalid_children() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    set(&mut state, NETUID, &account("//parent"), links(&[(1, "//p")]));
    let six: Vec<(u64, String)> = (0..6).map(|index| (1, format!("//{index}"))).collect();
    let six: Vec<(u64, &str)> = six.iter().map(|(part, name)| (*part, name.as_str())).collect();
    for (children, error) in [
        (links(&[(1, "//p")]), CallError::InvalidChild),
        (links(&six), CallError::TooManyChildren),
        (links(&[(u64::MAX, "//a"), (1, "//b")]), CallError::ProportionOverflow),
        (links(&[(1, "//parent")]), CallError::ChildParentInconsistency),
    ] {
        assert_eq!(check(&state, NETUID, &account("//p"), &children), Err(error));
        assert_eq!(set(&mut state, NETUID, &account("//p"), children), None);
    }
    assert_eq!(check(&state, NETUID, &account("//p"), &links(&[(u64::MAX, "//a")])), Ok(()));
}

#[test]
fn stake_weight_is_lent_but_not_passed_on() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    for (hotkey, netuid, amount) in [("//p", NETUID, 1_000), ("//p", ROOT, 500), ("//c", NETUID, 10)] {
        let owner = account("//Eve");
        stakes::increase(&mut state, netuid, &account(hotkey), &owner, Alpha::new(amount));
    }
    set(&mut state, NETUID, &account("//p"), links(&[(u64::MAX, "//c")]));
    set(&mut state, NETUID, &account("//c"), links(&[(u64::MAX, "//g")]));
    let of = |hotkey: &str| {
        let (alpha, root) = inherited(&state, NETUID, &account(hotkey));
        (alpha.units(), root.units())
    };
    assert_eq!((of("//p"), of("//c"), of("//g")), ((0, 0), (1_000, 500), (10, 0)));
}

#[test]
fn before_the_start_children_are_set_at_once() {
    let base = dev_state();
    let mut state = started(&base, false);
    let event = request(&mut state, NETUID, &account("//p"), links(&[(1, "//a")]), 7).expect("room");
    assert_matches!(event, Some(Event::SetChildren { .. }));
    assert_eq!(children(&state, NETUID, &account("//p")), links(&[(1, "//a")]));
    assert_eq!((pending(&state, NETUID, &account("//p")), clock(&state, NETUID, &account("//p"))), (None, 7));
}

#[test]
fn after_the_start_children_wait_for_one_tempo() {
    let base = dev_state();
    let mut state = started(&base, true);
    let due = 7 + u64::from(params::subnet(&state, NETUID).tempo);
    request(&mut state, NETUID, &account("//p"), links(&[(1, "//a")]), 7).expect("room");
    assert_eq!(pending(&state, NETUID, &account("//p")).map(|pending| pending.cool_down), Some(due));
    assert_eq!(grant_requests(&mut state, NETUID, due - 1), []);
    assert_eq!(grant_requests(&mut state, NETUID, due).len(), 1);
    assert_eq!(children(&state, NETUID, &account("//p")), links(&[(1, "//a")]));
    assert_eq!(pending(&state, NETUID, &account("//p")), None);
}

#[test]
fn under_495_children_wait_for_more_than_the_whole_cool_down() {
    let base = chain_of(495).state;
    let mut state = started(&base, true);
    let due = 7 + params::network(&state).pending_childkey_cooldown;
    request(&mut state, NETUID, &account("//p"), links(&[(1, "//a")]), 7).expect("room");
    assert_eq!(pending(&state, NETUID, &account("//p")).map(|pending| pending.cool_down), Some(due));
    assert_eq!(grant_requests(&mut state, NETUID, due), []);
    assert_eq!(grant_requests(&mut state, NETUID, due + 1).len(), 1);
    assert_eq!(children(&state, NETUID, &account("//p")), links(&[(1, "//a")]));
    assert_eq!(pending(&state, NETUID, &account("//p")), None);
}

#[test]
fn inconsistent_requests_are_dropped() {
    let base = dev_state();
    let mut state = started(&base, true);
    request(&mut state, NETUID, &account("//p"), links(&[(1, "//a")]), 1).expect("room");
    set(&mut state, NETUID, &account("//a"), links(&[(1, "//p")]));
    assert_eq!(grant_requests(&mut state, NETUID, u64::MAX), []);
    assert_eq!(
        (children(&state, NETUID, &account("//p")), pending(&state, NETUID, &account("//p"))),
        (vec![], None)
    );
}

#[test]
fn under_425_requests_end_below_the_stake_threshold() {
    let base = chain_of(425).state;
    let mut state = started(&base, true);
    let hotkey = account("//p");
    stakes::increase(&mut state, ROOT, &hotkey, &account("//Eve"), Alpha::new(1_000));
    request(&mut state, NETUID, &hotkey, links(&[(1, "//a")]), 1).expect("room");
    for (threshold, keeps) in [(0, true), (1_000, true), (1_001, false)] {
        let mut network = params::network(&state);
        network.stake_threshold = threshold;
        params::put_network(&mut state, &network);
        forget_pending_below_threshold(&mut state, &hotkey);
        assert_eq!(pending(&state, NETUID, &hotkey).is_some(), keeps, "{threshold}");
    }
}

#[test]
fn a_hotkey_that_is_replaced_hands_everything_over() {
    let base = dev_state();
    let mut state = started(&base, true);
    let (old, new) = (account("//old"), account("//new"));
    set(&mut state, NETUID, &account("//parent"), vec![(HALF, old)]);
    set(&mut state, NETUID, &old, links(&[(1, "//a")]));
    request(&mut state, NETUID, &old, links(&[(2, "//b")]), 5).expect("room");
    set_take(&mut state, NETUID, &old, 9);
    assert_eq!(rename(&mut state, NETUID, &old, &account("//a"), false), Err(CallError::InvalidChild));
    assert_eq!(rename(&mut state, NETUID, &old, &new, false), Ok(()));
    assert_eq!(children(&state, NETUID, &new), links(&[(1, "//a")]));
    assert_eq!(children(&state, NETUID, &account("//parent")), vec![(HALF, new)]);
    assert_eq!(parents(&state, NETUID, &account("//a")), vec![(1, new)]);
    assert_eq!((take(&state, NETUID, &new), clock(&state, NETUID, &new)), (9, 5));
    assert_eq!(pending(&state, NETUID, &new).map(|pending| pending.children), Some(links(&[(2, "//b")])));
    assert_eq!((children(&state, NETUID, &old), parents(&state, NETUID, &old)), (vec![], vec![]));
}

#[test]
fn requests_for_children_follow_a_swapped_hotkey() {
    let base = dev_state();
    let mut state = started(&base, true);
    let (old, new, parent) = (account("//old"), account("//new"), account("//parent"));
    request(&mut state, NETUID, &parent, vec![(HALF, old), (1, account("//a"))], 5).expect("room");
    assert_eq!(rename(&mut state, NETUID, &old, &new, false), Ok(()));
    let asked = pending(&state, NETUID, &parent).map(|pending| pending.children);
    assert_eq!(asked, Some(vec![(1, account("//a")), (HALF, new)]), "the renamed child comes last");
}

#[test]
fn under_495_a_swapped_child_keeps_its_place_in_a_request() {
    let base = chain_of(495).state;
    let mut state = started(&base, true);
    let (old, new, parent) = (account("//old"), account("//new"), account("//parent"));
    request(&mut state, NETUID, &parent, vec![(HALF, old), (1, account("//a"))], 5).expect("room");
    assert_eq!(rename(&mut state, NETUID, &old, &new, true), Ok(()));
    let asked = pending(&state, NETUID, &parent).map(|pending| pending.children);
    assert_eq!(asked, Some(vec![(HALF, new), (1, account("//a"))]));
}

#[test]
fn a_request_that_names_a_parent_prevents_a_swap_until_it_is_withdrawn() {
    let base = dev_state();
    let mut state = started(&base, true);
    let (old, new, stranger) = (account("//old"), account("//new"), account("//stranger"));
    request(&mut state, NETUID, &old, vec![(1, stranger)], 5).expect("room");
    set(&mut state, NETUID, &stranger, vec![(1, old)]);
    let refused = state.attempt(|state| rename(state, NETUID, &old, &new, false));
    assert_eq!(refused, Err(CallError::ChildParentInconsistency));
    request(&mut state, NETUID, &old, Vec::new(), 5).expect("room");
    assert_eq!(rename(&mut state, NETUID, &old, &new, false), Ok(()));
    assert_eq!(parents(&state, NETUID, &new), vec![(1, stranger)]);
}

#[test]
fn under_495_parents_cannot_prevent_a_swap() {
    let base = chain_of(495).state;
    let mut state = started(&base, true);
    let (old, new, stranger) = (account("//old"), account("//new"), account("//stranger"));
    request(&mut state, NETUID, &old, vec![(1, stranger)], 5).expect("room");
    set(&mut state, NETUID, &stranger, vec![(1, old)]);
    assert_eq!(rename(&mut state, NETUID, &old, &new, true), Ok(()));
    assert_eq!(parents(&state, NETUID, &new), vec![(1, stranger)]);
    assert_eq!(grant_requests(&mut state, NETUID, u64::MAX), [], "the request is dropped");
}

#[test]
fn a_dissolved_subnet_leaves_nothing_behind() {
    let base = dev_state();
    let mut state = started(&base, true);
    set(&mut state, NETUID, &account("//p"), links(&[(1, "//a")]));
    request(&mut state, NETUID, &account("//p"), Vec::new(), 5).expect("room");
    set_take(&mut state, NETUID, &account("//p"), 9);
    set_take_set_at(&mut state, NETUID, &account("//p"), 5);
    forget_subnet(&mut state, NETUID);
    assert_eq!(state.into_changes(), started(&base, true).into_changes());
}

#[test]
fn the_choice_about_new_subnets_moves_with_the_hotkey() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let (old, new) = (account("//old"), account("//new"));
    set_lends_to_new_subnets(&mut state, &old, false);
    move_opt_out(&mut state, &old, &new);
    assert!(lends_to_new_subnets(&state, &old) && !lends_to_new_subnets(&state, &new));
}

/// Creates `count` hotkeys. The hotkey at index `n` has a stake of `n` base units of alpha.
fn crowd(state: &mut Overlay<'_>, count: usize) -> Vec<AccountId> {
    let hotkeys: Vec<AccountId> = (0..count).map(|n| account(&format!("//crowd//{n}"))).collect();
    for (n, hotkey) in hotkeys.iter().enumerate() {
        stakes::increase(state, NETUID, hotkey, &account("//Eve"), Alpha::new(n as u64));
    }
    hotkeys
}

#[test]
fn under_425_a_full_list_of_parents_replaces_the_least_stake() {
    let base = chain_of(425).state;
    let mut state = Overlay::new(&base);
    let (child, other) = (account("//child"), account("//a"));
    let crowd = crowd(&mut state, MAX_PARENTS);
    for parent in &crowd {
        drop(set(&mut state, NETUID, parent, vec![(1, child), (1, other)]));
    }
    assert_eq!(parents(&state, NETUID, &child).len(), MAX_PARENTS);
    assert_eq!(set(&mut state, NETUID, &account("//empty"), vec![(1, child)]), None);
    assert_eq!(children(&state, NETUID, &account("//empty")), []);
    let rich = account("//rich");
    stakes::increase(&mut state, NETUID, &rich, &rich, Alpha::new(1));
    assert!(set(&mut state, NETUID, &rich, vec![(1, child)]).is_some());
    assert_eq!(parents(&state, NETUID, &child).len(), MAX_PARENTS);
    assert_eq!(children(&state, NETUID, &crowd[0]), [(1, other)], "the other link must stay");
}

#[test]
fn a_full_list_of_requests_replaces_the_least_stake() {
    let base = dev_state();
    let mut state = started(&base, true);
    let wish = || links(&[(1, "//a")]);
    let crowd = crowd(&mut state, MAX_PENDING);
    for hotkey in &crowd {
        request(&mut state, NETUID, hotkey, wish(), 1).expect("room");
    }
    let (empty, rich) = (account("//empty"), account("//rich"));
    assert_eq!(request(&mut state, NETUID, &empty, wish(), 1), Err(CallError::NotEnoughStakeToSetChildkeys));
    let withdrawn = request(&mut state, NETUID, &empty, Vec::new(), 1);
    assert_matches!(withdrawn, Ok(Some(Event::SetChildren { .. })), "an empty list needs no room");
    stakes::increase(&mut state, NETUID, &rich, &rich, Alpha::new(1));
    assert!(request(&mut state, NETUID, &rich, wish(), 1).is_ok());
    assert_eq!(pending(&state, NETUID, &crowd[0]), None);
    grant_requests(&mut state, NETUID, u64::MAX);
    assert_eq!(parents(&state, NETUID, &account("//a")).len(), MAX_LASTING_PARENTS);
}
