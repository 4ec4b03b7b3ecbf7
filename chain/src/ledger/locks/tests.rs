//! Locks and their sums, rule by rule.

use super::{sums::read, *};
use crate::{
    ledger::subnets::Subnet,
    params::NetworkParams,
    state::MemoryState,
    testing::{account, chain_of, dev_state},
};
use taonet_subnets::locks::DEFAULT_TIME_CONSTANT as TAU;

const NETUID: u16 = 1;

fn alpha(units: u64) -> Alpha {
    Alpha::new(units)
}

/// A state without locks in which `//Eve` and `//Ferdie` have each staked a million units of alpha with `//val-b`.
/// `//Ferdie` owns that hotkey.
fn with_stake(base: &MemoryState) -> Overlay<'_> {
    let mut state = Overlay::new(base);
    for coldkey in ["//Eve", "//Ferdie"] {
        stakes::increase(&mut state, NETUID, &account("//val-b"), &account(coldkey), alpha(1_000_000));
    }
    state
}

fn add_lock(state: &mut Overlay<'_>, coldkey: &str, hotkey: &str, amount: u64, now: u64) {
    add(state, NETUID, &account(coldkey), &account(hotkey), alpha(amount), now).expect("enough stake");
}

fn held(state: &Overlay<'_>, coldkey: &str) -> Option<(u64, u64)> {
    let (hotkey, lock) = lock(state, NETUID, &account(coldkey))?;
    assert!(LOCKERS.contains(state, &(NETUID, hotkey, account(coldkey))), "the lock is not indexed");
    Some((lock.mass.units(), lock.conviction.to_u64()))
}

/// The sum of the locks for a hotkey, as `(mass, conviction, last_update)`.
fn summed(state: &Overlay<'_>, hotkey: &str, perpetual: bool) -> Option<(u64, u64, u64)> {
    let lock = read(state, &group(state, NETUID, &account(hotkey), perpetual))?;
    Some((lock.mass.units(), lock.conviction.to_u64(), lock.last_update))
}

#[test]
fn a_lock_cannot_exceed_the_stake_and_has_one_hotkey() {
    let base = dev_state();
    let mut state = with_stake(&base);
    let (eve, val) = (account("//Eve"), account("//val-b"));
    let error = add(&mut state, NETUID, &eve, &val, alpha(1_000_001), 1);
    assert_eq!(error, Err(CallError::InsufficientStakeForLock));
    add_lock(&mut state, "//Eve", "//val-b", 600_000, 1);
    let error = add(&mut state, NETUID, &eve, &val, alpha(400_001), 1);
    assert_eq!(error, Err(CallError::InsufficientStakeForLock));
    let error = add(&mut state, NETUID, &eve, &account("//val-a"), alpha(1), 1);
    assert_eq!(error, Err(CallError::LockHotkeyMismatch));
    assert_eq!(available(&state, NETUID, &eve, 1), alpha(400_000));
    assert_eq!(check_available(&state, NETUID, &eve, alpha(400_001), 1), Err(CallError::StakeUnavailable));
    assert_eq!(check_available(&state, NETUID, &eve, alpha(600_000), 1 + TAU), Ok(()));
}

#[test]
fn a_roll_rolls_the_whole_sum() {
    let base = dev_state();
    let mut state = with_stake(&base);
    add_lock(&mut state, "//Eve", "//val-b", 500_000, 1);
    add_lock(&mut state, "//Ferdie", "//val-b", 500_000, 1);
    roll(&mut state, NETUID, &account("//Eve"), 1 + TAU);
    // After one time constant, Eve's mass and conviction are both `500_000 / e`. Those of the sum are
    // `1_000_000 / e`.
    assert_eq!(held(&state, "//Eve"), Some((183_939, 183_939)));
    assert_eq!(summed(&state, "//val-b", false), Some((367_879, 367_879, 1 + TAU)));
}

#[test]
fn under_495_a_roll_lowers_the_sum_without_rolling_it() {
    let base = chain_of(495).state;
    let mut state = with_stake(&base);
    add_lock(&mut state, "//Eve", "//val-b", 500_000, 1);
    add_lock(&mut state, "//Ferdie", "//val-b", 500_000, 1);
    roll(&mut state, NETUID, &account("//Eve"), 1 + TAU);
    // After one time constant, Eve's mass and conviction are both `500_000 / e`. The sum has lost only Eve's decayed
    // mass, and has gained no conviction.
    assert_eq!(held(&state, "//Eve"), Some((183_939, 183_939)));
    assert_eq!(summed(&state, "//val-b", false), Some((683_939, 0, 1 + TAU)));
}

/// Like [`with_stake`], but also sets the parameter `exact_lock_sums`.
fn with_sums(base: &MemoryState, exact: bool) -> Overlay<'_> {
    let mut state = with_stake(base);
    let network = params::network(&state);
    params::put_network(&mut state, &NetworkParams { exact_lock_sums: exact, ..network });
    state
}

fn conviction(state: &Overlay<'_>, now: u64) -> u64 {
    convictions(state, NETUID, now).get(&account("//val-b")).map_or(0, |conviction| conviction.to_u64())
}

#[test]
fn under_495_a_small_lock_erases_the_conviction_of_others_unless_sums_are_exact() {
    let base = chain_of(495).state;
    let left = [false, true].map(|exact| {
        let mut state = with_sums(&base, exact);
        add_lock(&mut state, "//Eve", "//val-b", 1_000_000, 1);
        add_lock(&mut state, "//Ferdie", "//val-b", 1_000, 1);
        roll(&mut state, NETUID, &account("//Ferdie"), 1 + TAU);
        conviction(&state, 1 + TAU)
    });
    assert_eq!(left, [0, 368_247]);
}

#[test]
fn the_same_alpha_gives_conviction_only_once() {
    // A decaying lock peaks at `mass / e`.
    let reached = conviction_of_passed_on_stake(with_stake(&dev_state()));
    assert!(reached < 368_000, "{reached}");
}

#[test]
fn under_495_the_same_alpha_gives_conviction_repeatedly_unless_sums_are_exact() {
    let base = chain_of(495).state;
    let reached = [false, true].map(|exact| conviction_of_passed_on_stake(with_sums(&base, exact)));
    assert!(reached[0] > 800_000 && reached[1] < 368_000, "{reached:?}");
}

/// The conviction of `//val-b` after three coldkeys have locked the stake of `//Eve` in turn.
fn conviction_of_passed_on_stake(mut state: Overlay<'_>) -> u64 {
    let (val, mut now) = (account("//val-b"), 1);
    add_lock(&mut state, "//Ferdie", "//val-b", 10_000, now);
    // Each holder locks the stake, waits until most of it has unlocked, and passes the unlocked part to the next
    // holder.
    for (holder, next) in [("//Eve", "//a"), ("//a", "//b"), ("//b", "//c")] {
        let amount = stakes::stake(&state, NETUID, &val, &account(holder));
        add_lock(&mut state, holder, "//val-b", amount.units(), now);
        for _ in 0..40 {
            now += TAU / 20;
            roll(&mut state, NETUID, &account("//Ferdie"), now);
        }
        let free = available(&state, NETUID, &account(holder), now);
        transfer(&mut state, NETUID, &account(holder), &account(next), None, free, now).expect("not locked");
        stakes::decrease(&mut state, NETUID, &val, &account(holder), free);
        stakes::increase(&mut state, NETUID, &val, &account(next), free);
    }
    conviction(&state, now + TAU)
}

#[test]
fn two_locks_become_one_for_the_hotkey_of_the_larger() {
    let base = dev_state();
    for (mine, given, hotkey, conviction) in
        [(500_000, 100_000, "//val-b", 183_939), (100_000, 500_000, "//val-c", 183_939)]
    {
        let mut state = with_stake(&base);
        let (eve, ferdie) = (account("//Eve"), account("//Ferdie"));
        add_lock(&mut state, "//Eve", "//val-b", mine, 1);
        add_lock(&mut state, "//Ferdie", "//val-c", given, 1);
        set_accepts_locked_alpha(&mut state, &ferdie, true);
        assert_eq!(swap_coldkey(&mut state, &eve, &ferdie, 1 + TAU), Ok(()));
        assert_eq!(lock(&state, NETUID, &ferdie).map(|(locked_for, _)| locked_for), Some(account(hotkey)));
        assert_eq!(held(&state, "//Ferdie"), Some((220_726, conviction)));
        let sums = ["//val-b", "//val-c"].map(|hotkey| summed(&state, hotkey, false));
        assert_eq!(sums.iter().flatten().count(), 1, "{sums:?}");
    }
}

#[test]
fn a_perpetual_lock_and_its_sum_mature_without_decay() {
    let base = dev_state();
    let mut state = with_stake(&base);
    set_perpetual(&mut state, NETUID, &account("//Eve"), true, 1);
    add_lock(&mut state, "//Eve", "//val-b", 500_000, 1);
    roll(&mut state, NETUID, &account("//Eve"), 1 + TAU);
    assert_eq!(held(&state, "//Eve"), Some((500_000, 316_060)));
    assert_eq!(summed(&state, "//val-b", true), Some((500_000, 316_060, 1 + TAU)));
}

#[test]
fn under_495_a_roll_that_lowers_nothing_rolls_the_sum() {
    let base = chain_of(495).state;
    let mut state = with_stake(&base);
    set_perpetual(&mut state, NETUID, &account("//Eve"), true, 1);
    add_lock(&mut state, "//Eve", "//val-b", 500_000, 1);
    roll(&mut state, NETUID, &account("//Eve"), 1 + TAU);
    assert_eq!(held(&state, "//Eve"), Some((500_000, 316_060)));
    assert_eq!(summed(&state, "//val-b", true), Some((500_000, 316_060, 1 + TAU)));
}

#[test]
fn the_choice_of_mode_moves_the_lock_between_the_sums_and_outlives_it() {
    let base = dev_state();
    let mut state = with_stake(&base);
    add_lock(&mut state, "//Eve", "//val-b", 500_000, 1);
    set_perpetual(&mut state, NETUID, &account("//Eve"), true, 1);
    assert_eq!(
        (summed(&state, "//val-b", false), summed(&state, "//val-b", true)),
        (None, Some((500_000, 0, 1)))
    );
    reduce(&mut state, NETUID, &account("//Eve"), alpha(500_000), 1);
    assert_eq!((held(&state, "//Eve"), summed(&state, "//val-b", true)), (None, None));
    assert!(is_perpetual(&state, NETUID, &account("//Eve")));
    set_perpetual(&mut state, NETUID, &account("//Eve"), false, 1);
    assert!(!is_perpetual(&state, NETUID, &account("//Eve")));
}

#[test]
fn reducing_takes_conviction_in_proportion() {
    let base = dev_state();
    let mut state = with_stake(&base);
    set_perpetual(&mut state, NETUID, &account("//Eve"), true, 1);
    add_lock(&mut state, "//Eve", "//val-b", 500_000, 1);
    reduce(&mut state, NETUID, &account("//Eve"), alpha(250_000), 1 + TAU);
    assert_eq!(held(&state, "//Eve"), Some((250_000, 158_030)));
    assert_eq!(summed(&state, "//val-b", true), Some((250_000, 158_030, 1 + TAU)));
}

#[test]
fn conviction_stays_with_the_owner_of_the_hotkey() {
    let base = dev_state();
    let mut state = with_stake(&base);
    let eve = account("//Eve");
    let owner = stakes::owner(&state, &account("//val-b")).expect("an owner");
    stakes::own(&mut state, &account("//second"), &owner);
    stakes::own(&mut state, &account("//strange"), &eve);
    add_lock(&mut state, "//Eve", "//val-b", 500_000, 1);
    assert_eq!(redirect(&mut state, NETUID, &eve, &account("//second"), 1 + TAU), Some(account("//val-b")));
    assert_eq!(held(&state, "//Eve"), Some((183_939, 183_939)));
    assert_eq!((summed(&state, "//val-b", false), summed(&state, "//second", false).is_some()), (None, true));
    assert_eq!(redirect(&mut state, NETUID, &eve, &account("//strange"), 1 + TAU), Some(account("//second")));
    assert_eq!(held(&state, "//Eve"), Some((183_939, 0)));
    assert_eq!(redirect(&mut state, NETUID, &account("//Ferdie"), &account("//strange"), 1), None);
}

#[test]
fn locked_stake_moves_only_to_coldkeys_that_accept_it() {
    let base = dev_state();
    let mut state = with_stake(&base);
    let (eve, ferdie) = (account("//Eve"), account("//Ferdie"));
    let to_ferdie =
        |state: &mut Overlay<'_>, amount| transfer(state, NETUID, &eve, &ferdie, None, alpha(amount), 1);
    add_lock(&mut state, "//Eve", "//val-b", 400_000, 1);
    assert_eq!(to_ferdie(&mut state, 600_000), Ok(()));
    assert_eq!(held(&state, "//Ferdie"), None);
    assert_eq!(to_ferdie(&mut state, 700_000), Err(CallError::AccountRejectsLockedAlpha));
    set_accepts_locked_alpha(&mut state, &ferdie, true);
    assert_eq!(to_ferdie(&mut state, 700_000), Ok(()));
    assert_eq!((held(&state, "//Eve"), held(&state, "//Ferdie")), (Some((300_000, 0)), Some((100_000, 0))));
    assert_eq!(summed(&state, "//val-b", false), Some((400_000, 0, 1)));
    redirect(&mut state, NETUID, &ferdie, &account("//val-a"), 1);
    set_accepts_locked_alpha(&mut state, &ferdie, false);
    assert_eq!(to_ferdie(&mut state, 800_000), Err(CallError::LockHotkeyMismatch));
}

#[test]
fn swapped_keys_hand_their_locks_over() {
    let base = dev_state();
    let mut state = with_stake(&base);
    let (eve, new) = (account("//Eve"), account("//new"));
    set_perpetual(&mut state, NETUID, &eve, true, 1);
    add_lock(&mut state, "//Eve", "//val-b", 500_000, 1);
    // Not even a successor with hotkeys must accept locked alpha.
    crate::ledger::stakes::own(&mut state, &account("//other"), &new);
    assert_eq!(swap_coldkey(&mut state, &eve, &new, 1), Ok(()));
    assert_eq!((held(&state, "//Eve"), held(&state, "//new")), (None, Some((500_000, 0))));
    assert!(is_perpetual(&state, NETUID, &new) && !is_perpetual(&state, NETUID, &eve));
    swap_hotkey(&mut state, NETUID, &account("//val-b"), &account("//hot"), 1);
    assert_eq!(lock(&state, NETUID, &new).map(|(hotkey, _)| hotkey), Some(account("//hot")));
    assert_eq!(summed(&state, "//val-b", true), None);
    assert_eq!(summed(&state, "//hot", true), Some((500_000, 0, 1)));
}

#[test]
fn under_495_a_successor_with_hotkeys_must_accept_the_locks() {
    let base = chain_of(495).state;
    let mut state = with_stake(&base);
    let (eve, new) = (account("//Eve"), account("//new"));
    add_lock(&mut state, "//Eve", "//val-b", 500_000, 1);
    stakes::own(&mut state, &account("//other"), &new);
    assert_eq!(swap_coldkey(&mut state, &eve, &new, 1), Err(CallError::AccountRejectsLockedAlpha));
    set_accepts_locked_alpha(&mut state, &new, true);
    assert_eq!(swap_coldkey(&mut state, &eve, &new, 1), Ok(()));
    assert_eq!((held(&state, "//Eve"), held(&state, "//new")), (None, Some((500_000, 0))));
}

#[test]
fn the_owner_hotkey_has_conviction_at_once_and_its_sum_belongs_to_the_role() {
    let base = dev_state();
    let mut state = with_stake(&base);
    let subnet = subnets::subnet(&state, NETUID).expect("a subnet");
    let mine = Subnet { owner_hotkey: Some(account("//val-b")), ..subnet };
    subnets::put_subnet(&mut state, NETUID, &mine);
    add_lock(&mut state, "//Eve", "//val-b", 500_000, 1);
    assert_eq!(held(&state, "//Eve"), Some((500_000, 500_000)));
    assert_eq!(summed(&state, "//val-b", false), Some((500_000, 500_000, 1)));
    add_lock(&mut state, "//Ferdie", "//val-a", 300_000, 1);

    swap_roles(&mut state, NETUID, &account("//val-b"), &account("//val-a"), 1);
    subnets::put_subnet(&mut state, NETUID, &Subnet { owner_hotkey: Some(account("//val-a")), ..mine });
    assert_eq!(summed(&state, "//val-b", false), Some((500_000, 500_000, 1)));
    assert_eq!(summed(&state, "//val-a", false), Some((300_000, 300_000, 1)));
    let convictions = convictions(&state, NETUID, 1);
    let of = |hotkey: &str| convictions.get(&account(hotkey)).map(|conviction| conviction.to_u64());
    assert_eq!((of("//val-a"), of("//val-b")), (Some(300_000), Some(500_000)));
}

#[test]
fn a_dissolved_subnet_leaves_no_lock_behind() {
    let base = dev_state();
    let mut state = with_stake(&base);
    set_perpetual(&mut state, NETUID, &account("//Eve"), true, 1);
    add_lock(&mut state, "//Eve", "//val-b", 500_000, 1);
    add_lock(&mut state, "//Ferdie", "//val-b", 500_000, 1);
    forget_subnet(&mut state, NETUID);
    assert_eq!(state.into_changes(), with_stake(&base).into_changes());
}

#[test]
fn sums_are_exact_and_no_lock_is_tiny() {
    let base = dev_state();
    let mut state = with_stake(&base);
    let (eve, val) = (account("//Eve"), account("//val-b"));
    assert_eq!(add(&mut state, NETUID, &eve, &val, alpha(99), 1), Err(CallError::AmountTooLow));

    add_lock(&mut state, "//Eve", "//val-b", 1_000_000, 1);
    add_lock(&mut state, "//Ferdie", "//val-b", 1_000, 1);
    roll(&mut state, NETUID, &account("//Ferdie"), 1 + TAU);
    assert_eq!(conviction(&state, 1 + TAU), 368_247);

    let receiver = account("//Dave");
    set_accepts_locked_alpha(&mut state, &receiver, true);
    for (amount, expected) in [(632_121 + 99, Err(CallError::AmountTooLow)), (632_121 + 100, Ok(()))] {
        assert_eq!(transfer(&mut state, NETUID, &eve, &receiver, None, alpha(amount), 1 + TAU), expected);
    }
}

#[test]
fn locks_keep_the_conviction_that_they_had_for_a_former_owner_however_many_they_are() {
    let base = dev_state();
    let owner = owner_hotkey(&base, NETUID).expect("an owner hotkey");
    let successor = account("//val-b");

    let convictions = [MAX_ROLLED_LOCKERS, MAX_ROLLED_LOCKERS + 1].map(|count| {
        let mut state = Overlay::new(&base);
        let lockers = Vec::from_iter((0..count).map(|index| account(&format!("//locker{index}"))));
        for coldkey in &lockers {
            stakes::increase(&mut state, NETUID, &owner, coldkey, alpha(1_000_000));
            add(&mut state, NETUID, coldkey, &owner, alpha(1_000_000), 1).expect("enough stake");
        }

        swap_roles(&mut state, NETUID, &owner, &successor, 1 + TAU);
        let subnet = subnets::subnet(&state, NETUID).expect("the subnet");
        subnets::put_subnet(&mut state, NETUID, &Subnet { owner_hotkey: Some(successor), ..subnet });
        lock_at(&state, NETUID, &lockers[0], 1 + TAU).map(|(_, lock)| lock.conviction.to_u64())
    });
    assert_eq!(convictions, [Some(367_879); 2]);
}
