//! Registering neurons (registration.md sections 2 to 6). A *neuron* is a hotkey that holds a slot (a UID) on a subnet.
//! A slot costs TAO or a proof of work.
//!
//! `dispatch.rs` calls `burned_register`, `register_by_work` and `root_register`, and undoes their writes if they fail.
//! Their checks are in subtensor's order, so that a call fails with the same error. `ledger/registration.rs` manages
//! the slots: `choose_slot` only picks a free slot or the neuron to deregister, and `take_slot` makes the change.
//!
//! Rules:
//! 1. The TAO that is paid for a registration buys alpha from the subnet's pool, and the pool's fee goes to the block's
//!    author. A subnet can lock a part of that alpha as the miner's collateral. The rest is destroyed
//!    (`extensions/collateral`).
//! 2. Setting `registration_rule` to `interval` selects the rule that mainnet used earlier. Under that rule,
//!    a registration does not raise the price immediately. Instead the number of registrations per block and per
//!    interval is limited.
//! 3. A slot on root costs TAO too. Once root is full, a new hotkey replaces the member with the least root stake that
//!    is not immune. Members lend their stake weight to the owner hotkeys of subnets, unless they opt out
//!    (`extensions/root_seats`).
//! 4. The call `register` takes mainnet's earlier proof of work. It requires the network parameter `pow_registration`.
//!    The subnet must also use the `interval` rule, because only that rule adjusts the difficulty. The hotkey signs the
//!    call, and the call names the coldkey that will own the hotkey. The call has no fee, because the hotkey might not
//!    have any TAO.
//! 5. Today's proof of work, which a subnet can accept beside the burn, is in `extensions/work`.

use super::prelude::*;
use crate::{
    extensions::{collateral, root_seats},
    ledger::registration::{SlotChoice, burn_rule, check_counts, choose_slot, take_slot},
    params::SubnetParams,
};
use taonet_subnets::registration::historic;

/// A proof of work.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Work {
    /// The work is based on the hash of the block with this number.
    pub(crate) number: u64,
    /// The nonce that was found.
    pub(crate) nonce: u64,
    /// The hash that is computed from the block's hash, the nonce and the hotkey. It must meet the subnet's difficulty.
    pub(crate) seal: Hash,
}

/// Registers a hotkey of `origin` on a subnet, unless the price is above `limit`. Only a development call names
/// the `uid`.
pub(super) fn burned_register(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    origin: &AccountId,
    netuid: u16,
    uid: Option<u16>,
    hotkey: &AccountId,
    limit: Tao,
) -> CallResult {
    old_rules::subnet_calls::check_limit_on_root(state, netuid, limit)?;

    let (subnet, subnet_params) = load_subnet(state, netuid)?;
    ensure(subnet.burn <= limit, CallError::RegistrationPriceLimitExceeded)?;
    ensure(subnet_params.registration_allowed, CallError::SubNetRegistrationDisabled)?;
    if subnet_params.uses_intervals() {
        check_counts(&subnet.registrations, &subnet_params)?;
    }
    ensure(neurons::uid(state, netuid, hotkey).is_none(), CallError::HotKeyAlreadyRegisteredInSubNet)?;

    // A subnet can lock a part of the price as collateral. The rest is burned. `subnet.burn` is the current price of a
    // registration.
    let now = block.number;
    let position = Position { coldkey: *origin, hotkey: *hotkey, netuid };
    let charge = collateral::charge(state, &position, subnet.burn);
    let burned = charge.map_or(subnet.burn, |charge| charge.burned);
    let total = charge.map_or(subnet.burn, taonet_subnets::collateral::Charge::total);

    // The payer must keep the existential deposit.
    let funds = if has_revised_checks(state) {
        accounts::spendable(state, origin)
    } else {
        accounts::balance(state, origin)
    };
    ensure(funds >= total, CallError::NotEnoughBalanceToStake)?;
    check_hotkey(state, origin, hotkey)?;
    ensure(stakes::is_new_or_owned(state, hotkey, origin), CallError::NonAssociatedColdKey)?;

    let slot = match uid {
        Some(uid) => named_slot(state, netuid, uid)?,
        None => choose_slot(state, netuid, now)?,
    };

    // Pay, and take the slot. On a full subnet, this deregisters the previous holder.
    stakes::own(state, hotkey, origin);
    let paid = match charge {
        Some(charge) => collateral::pay(state, block, position, charge)?,
        None if burned.is_zero() && !old_rules::subnet_calls::refuses_free_slots(state) => Vec::new(),
        None => vec![pay_burn(state, origin, netuid, burned, subnet_params.fee_rate)?],
    };
    let mut events = take_slot(state, netuid, hotkey, slot, now);

    // Count the registration. Unless the subnet uses intervals, each registration raises the price at once.
    subnets::update(state, netuid, |subnet| {
        let counts = &mut subnet.registrations;
        counts.this_block = counts.this_block.saturating_add(1);
        if subnet_params.uses_intervals() {
            counts.this_interval = counts.this_interval.saturating_add(1);
        } else {
            subnet.burn = burn_rule(&subnet_params).bumped(subnet.burn);
        }
        subnet.totals.registrations_paid = subnet.totals.registrations_paid.saturating_add(burned);
    });

    let payment_at = if old_rules::subnets_495::has_fewer_records(state) { events.len() } else { 0 };
    events.splice(payment_at..payment_at, paid);
    Ok(events)
}

/// The slot with this UID, unless it is free or the subnet's owner hotkey holds it.
fn named_slot(state: &dyn StateRead, netuid: u16, uid: u16) -> Result<SlotChoice, CallError> {
    let holder = neurons::neurons(state, netuid).get(usize::from(uid)).map(|neuron| neuron.hotkey);
    let owner = subnets::subnet(state, netuid).and_then(|subnet| subnet.owner_hotkey);
    ensure(holder.is_some() && holder != owner, CallError::NoNeuronIdAvailable)?;
    Ok(SlotChoice::Of(uid))
}

/// Only for runtime 425: buys alpha with the price of a registration, and destroys it. The pool's fee stays in the
/// subnet's account.
fn pay_burn(
    state: &mut Overlay<'_>,
    origin: &AccountId,
    netuid: u16,
    price: Tao,
    fee_rate: u16,
) -> Result<Event, CallError> {
    let paid = price.min(accounts::spendable(state, origin));
    ensure(!paid.is_zero(), CallError::InsufficientBalance)?;

    accounts::transfer(state, origin, &accounts::subnet_account(netuid), paid)?;
    let trade = pools::buy(state, netuid, paid, DEFAULT_BUY_LIMIT, fee_rate)?;
    subnets::update(state, netuid, |subnet| subnet.recycle(trade.paid_out));
    subnets::add_user_flow(state, netuid, paid);

    Ok(Event::PricePaid { who: *origin, amount: paid })
}

/// The state and the parameters of a subnet other than root.
fn load_subnet(state: &dyn StateRead, netuid: u16) -> Result<(SubnetState, SubnetParams), CallError> {
    ensure(netuid != ROOT, CallError::RegistrationNotPermittedOnRootSubnet)?;
    let subnet = subnets::state_of(state, netuid).ok_or(CallError::SubnetNotExists)?;
    Ok((subnet, params::subnet(state, netuid)))
}

/// Registers the hotkey `origin` on a subnet by proof of work.
pub(super) fn register_by_work(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    netuid: u16,
    work: &Work,
    coldkey: &AccountId,
) -> CallResult {
    let (subnet, subnet_params) = load_subnet(state, netuid)?;
    let accepts_work = params::network(state).pow_registration && subnet_params.uses_intervals();
    ensure(accepts_work && subnet_params.registration_allowed, CallError::SubNetRegistrationDisabled)?;
    check_counts(&subnet.registrations, &subnet_params)?;
    ensure(neurons::uid(state, netuid, origin).is_none(), CallError::HotKeyAlreadyRegisteredInSubNet)?;

    // The work must be based on a recent block, be hard enough, belong to this hotkey, and not have been used
    // before.
    let block_hash = registration::workable(state, work.number, now).ok_or(CallError::InvalidWorkBlock)?;
    ensure(historic::meets(&work.seal.0, subnet_params.difficulty), CallError::InvalidDifficulty)?;
    let is_own = historic::Work::new(&block_hash.0, &origin.0).seal(work.nonce) == work.seal.0;
    ensure(is_own && !registration::is_used(state, work.number, &work.seal), CallError::InvalidSeal)?;

    check_hotkey(state, coldkey, origin)?;
    ensure(stakes::is_new_or_owned(state, origin, coldkey), CallError::NonAssociatedColdKey)?;

    registration::use_up(state, work.number, &work.seal);
    stakes::own(state, origin, coldkey);
    let events = registration::register_neuron(state, netuid, origin, now)?;
    subnets::update(state, netuid, |subnet| {
        subnet.registrations.count();
        subnet.registrations.works = subnet.registrations.works.saturating_add(1);
    });

    Ok(events)
}

/// Makes a hotkey a member of root. The hotkey must be the caller's, or have no owner; the caller then becomes its
/// owner.
pub(super) fn root_register(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    hotkey: &AccountId,
) -> CallResult {
    let root = subnets::state_of(state, ROOT).ok_or(CallError::SubnetNotExists)?;
    let limits = params::subnet(state, ROOT);
    check_counts(&root.registrations, &limits)?;
    ensure(neurons::uid(state, ROOT, hotkey).is_none(), CallError::HotKeyAlreadyRegisteredInSubNet)?;
    check_hotkey(state, origin, hotkey)?;
    let is_own = stakes::is_new_or_owned(state, hotkey, origin);
    ensure(is_own || !has_revised_checks(state), CallError::NonAssociatedColdKey)?;

    // A slot is bought. Only under runtime 425 is it won by stake.
    let is_priced = added_params::runtime(state).priced_root_slots;
    let (slot, mut events) = if is_priced {
        root_seats::buy(state, now, origin, hotkey)?
    } else {
        (slot_on_root(state, hotkey, usize::from(limits.max_allowed_uids))?, Vec::new())
    };

    // Older rules let a third party register the hotkey. It must not then lend its stake weight without its owner's
    // consent.
    if !is_own && origin != hotkey {
        children::set_lends_to_new_subnets(state, hotkey, false);
    }

    stakes::own(state, hotkey, origin);
    events.extend(take_slot(state, ROOT, hotkey, slot, now));
    stakes::become_delegate(state, hotkey);
    subnets::update(state, ROOT, |root| root.registrations.count());
    // The new member also lends its stake weight on the subnets that exist already.
    if is_priced {
        let netuids = subnets::netuids(state).into_iter();
        events.extend(netuids.filter_map(|netuid| root_seats::lend(state, netuid, hotkey)));
    }

    Ok(events)
}

/// Only for runtime 425: chooses the slot on root for `hotkey`. If root is full, `hotkey` replaces the member with the
/// least root stake, provided that `hotkey` has more root stake.
fn slot_on_root(state: &dyn StateRead, hotkey: &AccountId, max: usize) -> Result<SlotChoice, CallError> {
    let members = neurons::neurons(state, ROOT);
    if members.len() < max {
        return Ok(SlotChoice::Free);
    }

    // In a tie, the member with the lower UID is replaced.
    let stakes_and_uids =
        (0..).zip(&members).map(|(uid, neuron)| (stakes::root_stake(state, &neuron.hotkey), uid));
    match stakes_and_uids.min() {
        Some((least, uid)) if stakes::root_stake(state, hotkey) > least => Ok(SlotChoice::Of(uid)),
        _ => Err(CallError::StakeTooLowForRoot),
    }
}
