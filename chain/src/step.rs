//! The block step: what happens in every block before its transactions (economics.md section 3).
//!
//! If a subnet is being dissolved over several blocks, the step first continues that dissolution. Then, in this order:
//! 1. The cost of registering a neuron falls a little on every subnet, root included.
//! 2. The TAO of the block is minted. The minted TAO that is not yet in any account is called the *credit*.
//! 3. Timelocked weights that are due are decrypted (`timelocks`).
//! 4. The credit is shared among the subnets. Each subnet's share is added to its pool as liquidity, or is used to buy
//!    alpha. Each subnet also sets new alpha aside for its participants. The rest of the credit is destroyed
//!    (`coinbase`).
//! 5. The step finds the subnets whose epoch is due, and takes the alpha that they have set aside (`epochs`). Then
//!    these epochs run one by one and pay out that alpha (`payout`).
//! 6. The waiting root dividends of one hotkey enter its basket.
//! 7. The pools pay their tax, if there is one.
//! 8. The moving prices are updated. This comes after the emission, so step 4 uses the moving prices of the previous
//!    block.
//! 9. On subnets whose epoch was due, requested changes of child keys take effect if their cool-down is over.
//! 10. The extensions do their work ([`hooks`]).
//!
//! After the step, the timelocked fields of commitments that are due are decrypted (`timelocks`). That needs the
//! block's timestamp, which the step itself does not know.

mod coinbase;
mod epochs;
pub(crate) mod observer;
mod payout;
mod timelocks;

pub use observer::{Payment, StepEvent, StepObserver};
pub(crate) use timelocks::open_commitments;

use crate::{
    block::BlockContext,
    calls::continue_dissolution,
    crypto::{AccountId, Hash},
    event::Event,
    extensions::hooks,
    ledger::{
        added_params, blocks, children, claims, emission,
        epochs::{self as ledger_epochs, EpochFunction},
        issuance, params, pool_tax,
        registration::{burn_rule, forget_old_work},
        subnets::{self, Pending, ROOT, SubnetState},
    },
    old_rules,
    params::{NetworkParams, SubnetParams},
    state::{Overlay, StateRead},
};
use std::collections::BTreeMap;
use taonet_subnets::{
    amount::Tao,
    claims::{auto_claim_indices, fair_claim_indices},
    emission::{root_proportion, tao_weight},
    fixed::I96F32,
    halving::block_emission,
    pool::{Averaging, moving_price, tax_per_block},
    registration::{
        decay_factor,
        historic::{IntervalRule, Prices},
    },
    yuma::schedule::Counters,
};

/// The automatic claims of a block read at most this many entries, which takes about 60 ms. A hotkey counts as one
/// entry, plus one entry for each subnet on which it has dividends. The limit is enough for five coldkeys that each
/// stake to fifteen validators on 128 subnets.
const MAX_CLAIM_ENTRIES: usize = 10_240;

/// A subnet that is held in memory during the step. All subnets are read once and written back together. Until then,
/// change only this copy: `store` overwrites the one in the state.
struct LoadedSubnet {
    netuid: u16,
    params: SubnetParams,
    subnet: SubnetState,
    /// Whether neurons can register.
    is_open: bool,
}

impl LoadedSubnet {
    /// Whether it emits alpha in this block (emission.md section 3).
    fn is_eligible(&self) -> bool {
        self.netuid != ROOT
            && self.subnet.first_emission_block.is_some()
            && self.params.subtoken_enabled
            && self.is_open
    }
}

/// Runs the block step.
pub fn step(state: &mut Overlay<'_>, block: &BlockContext) -> Vec<Event> {
    step_observed(state, block, &ledger_epochs::run, &mut ())
}

/// Like [`step`], but reports each action to `observer` and calls `epoch` to run each epoch. A custom `epoch` function
/// can replay recorded epochs.
pub fn step_observed(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    epoch: &EpochFunction<'_>,
    observer: &mut dyn StepObserver,
) -> Vec<Event> {
    blocks::begin(state, block.number);
    let mut events = continue_dissolution(state);
    let network = params::network(state);
    let mut live = load(state);

    // Each registration raises the cost of the next one, and the cost falls again with every block.
    lower_prices(state, &mut live, block.number);
    blocks::remember_parent(state, block.number, &block.parent_hash);
    if network.pow_registration {
        forget_old_work(state, block.number);
    }

    // Mint the block's TAO. It belongs to nobody yet.
    let credit = issuance::mint_block(state, block_emission(issuance::issuance(state).total));
    observer.note(StepEvent::Minted(credit));

    // Encrypted weights are opened first, so that an epoch in this block can use them.
    hurry_epochs(state, &mut live, |clock| clock.demand_if_overdue(block.number));
    events.extend(timelocks::open_weights(state, &live, &network, block.number));

    // The TAO goes into the subnets' pools, and each subnet sets new alpha aside. TAO that no subnet took is destroyed.
    let rest = coinbase::run(state, &mut live, &network, block.number, credit, observer);
    issuance::destroy(state, rest);
    observer.note(StepEvent::Destroyed(rest));

    // Once in a tempo, a subnet's epoch pays out all the alpha that it has set aside.
    let turns = count_block(state, &mut live, &network, block.number);
    let (due, decisions) = epochs::run_due_epochs(state, &mut live, turns, block.number);
    events.extend(decisions);
    if !due.is_empty() {
        events.extend(pay_out(state, &mut live, due, block.number, epoch, observer));
    }

    // Stakers on root earn dividends from every subnet. Each block settles those of one hotkey.
    let settles_last = old_rules::pools::settles_last(state);
    if !settles_last {
        store(state, &live);
        events.extend(settle_root_dividends(state, block, &network, observer));
        for (live, (_, subnet)) in live.iter_mut().zip(subnets::states(state)) {
            live.subnet = subnet;
        }
    }

    tax_pools(state, &mut live, block.number, observer);

    // The moving prices decide how the TAO of the next block is shared.
    update_moving_prices(state, &mut live, &network, block.number);
    store(state, &live);

    // Changes of child keys take effect only at an epoch. Transactions can also set `last_epoch_block`, but no
    // transaction of this block has run yet.
    for LoadedSubnet { netuid, subnet, .. } in &live {
        if *netuid != ROOT && subnet.clock.last_epoch_block == block.number {
            events.extend(children::grant_requests(state, *netuid, block.number));
        }
    }

    // Only old runtimes settle root dividends this late.
    if settles_last {
        events.extend(settle_root_dividends(state, block, &network, observer));
    }

    events.extend(hooks::end_step(state, block));
    events
}

/// Moves the waiting root dividends of one hotkey into its basket. Runtime 425 has no baskets, and claims instead.
fn settle_root_dividends(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    network: &NetworkParams,
    observer: &mut dyn StepObserver,
) -> Vec<Event> {
    hooks::settle_root_dividends(state)
        .unwrap_or_else(|| claim_automatically(state, &block.parent_hash, network.num_root_claims, observer))
}

/// Takes the tax from every pool, except root's and those that are being dissolved.
fn tax_pools(
    state: &mut Overlay<'_>,
    live: &mut [LoadedSubnet],
    block: u64,
    observer: &mut dyn StepObserver,
) {
    let yearly_bps = added_params::network(state).pool_liquidity_tax_bps;
    if yearly_bps == 0 {
        return;
    }

    let fraction = tax_per_block(yearly_bps);
    for LoadedSubnet { netuid, subnet, .. } in live {
        if *netuid != ROOT
            && !subnets::is_dissolving(state, *netuid)
            && let Some((tao, alpha)) = pool_tax::collect(state, *netuid, &mut subnet.pool, fraction, block)
        {
            observer.note(StepEvent::Taxed { netuid: *netuid, tao, alpha });
        }
    }
}

/// Runs the epochs that are due. Each entry of `due` is a netuid, and the alpha that the subnet has set aside.
fn pay_out(
    state: &mut Overlay<'_>,
    live: &mut [LoadedSubnet],
    due: Vec<(u16, Pending)>,
    block: u64,
    epoch: &EpochFunction<'_>,
    observer: &mut dyn StepObserver,
) -> Vec<Event> {
    // A payout works on the state, and not on the copies in memory.
    store(state, live);

    let mut events = Vec::new();
    for (netuid, pending) in due {
        emission::count_owner_cut(state, netuid, pending.owner);
        let pay = |state: &mut Overlay<'_>| payout::run(state, netuid, pending, block, epoch, observer);
        events.extend(ledger_epochs::with_budgets(state, netuid, &pending, pay));

        // A payout changes only its own subnet, so only that one is loaded again.
        if let Some(live) = live.iter_mut().find(|live| live.netuid == netuid) {
            live.subnet = subnets::state_of(state, netuid).unwrap_or_default();
        }
    }

    observer.after_epochs(state);
    events
}

fn load(state: &dyn StateRead) -> Vec<LoadedSubnet> {
    let live = |(netuid, subnet)| {
        let params = params::subnet(state, netuid);
        LoadedSubnet { netuid, is_open: hooks::can_be_joined(state, netuid, &params), params, subnet }
    };
    subnets::states(state).into_iter().map(live).collect()
}

fn store(state: &mut Overlay<'_>, live: &[LoadedSubnet]) {
    for LoadedSubnet { netuid, subnet, .. } in live {
        subnets::put_state(state, *netuid, subnet);
    }
}

/// Decides the turns of the subnets, and then makes the epochs due that are overdue with this block. In that order, the
/// turns are those with which the timelocked weights were opened.
fn count_block(
    state: &dyn StateRead,
    live: &mut [LoadedSubnet],
    network: &NetworkParams,
    block: u64,
) -> epochs::Turns {
    let turns = epochs::turns(state, live, network, block);
    hurry_epochs(state, live, |clock| clock.limit_wait(block));

    if old_rules::block_step::counts_block_before_turns(state) {
        return epochs::turns(state, live, network, block);
    }
    turns
}

/// Applies `rule` to the epoch counters of all subnets except root, to make their overdue epochs due.
fn hurry_epochs(state: &dyn StateRead, live: &mut [LoadedSubnet], rule: impl Fn(&mut Counters)) {
    if !added_params::runtime(state).overdue_after_tempo {
        return;
    }

    for LoadedSubnet { params, subnet, .. } in live.iter_mut().filter(|live| live.netuid != ROOT) {
        let mut clock = subnet.clock.counters(params.tempo);
        rule(&mut clock);
        subnet.clock = clock.into();
    }
}

/// Moves each subnet's average price towards the price in its pool, and renews root's proportion of the subnet.
fn update_moving_prices(
    state: &dyn StateRead,
    live: &mut [LoadedSubnet],
    network: &NetworkParams,
    block: u64,
) {
    let root_tao = root_tao(live);
    let weight = tao_weight(network.tao_weight);

    // A reservoir holds liquidity that the pool could not take yet. Its alpha is issued all the same.
    let counts_reservoirs =
        added_params::runtime(state).reservoirs && !old_rules::block_step::ignores_reservoirs(state);
    let reservoirs = if counts_reservoirs { emission::reservoirs(state) } else { BTreeMap::new() };

    let moves_when_idle = !old_rules::pools::freezes_idle_prices(state);
    for live in live {
        let emits = live.is_eligible();
        let LoadedSubnet { netuid, params, subnet, .. } = live;
        let is_started = *netuid != ROOT && subnet.first_emission_block.is_some();
        if !(emits || is_started && moves_when_idle) {
            continue;
        }

        let averaging = Averaging {
            alpha: I96F32::from_bits(network.subnet_moving_alpha.into()),
            halving_blocks: params.ema_price_halving,
        };
        let price = subnet.pool.price();
        let first = subnet.first_emission_block;
        subnet.moving_price = moving_price(subnet.moving_price, price, averaging, block, first);

        if emits {
            let waiting = reservoirs.get(netuid).map_or_default(|reservoir| reservoir.alpha);
            let issued = subnet.alpha_issuance().saturating_add(waiting);
            subnet.root_proportion = root_proportion(root_tao, weight, issued);
        }
    }
}

/// The TAO staked on root.
fn root_tao(live: &[LoadedSubnet]) -> Tao {
    live.iter().find(|live| live.netuid == ROOT).map_or(Tao::ZERO, |root| root.subnet.pool.tao)
}

/// Updates the prices of registrations (registration.md sections 3, 3.1 and 6). A price halves every `burn_half_life`
/// blocks. If the subnet's `registration_rule` is `interval`, the price is adjusted once per interval instead.
fn lower_prices(state: &mut Overlay<'_>, live: &mut [LoadedSubnet], block: u64) {
    // The new price equals `rule.decayed`. The decay factors are cached, because each takes a microsecond to compute,
    // and most subnets have the same half-life.
    let mut factors = BTreeMap::new();

    for LoadedSubnet { netuid, params, subnet, .. } in live {
        subnet.registrations.this_block = 0;
        if params.uses_intervals() && *netuid != ROOT {
            adjust_price(state, *netuid, params, subnet, block);
            continue;
        }

        hooks::lower_prices(state, *netuid, params, block);
        let rule = burn_rule(params);
        subnet.burn = match rule.half_life {
            half_life if block > 1 && half_life > 0 => {
                let factor = factors.entry(half_life).or_insert_with(|| decay_factor(half_life));
                rule.decayed_by(subnet.burn, *factor)
            }
            _ => rule.decayed(subnet.burn, block),
        };

        // Root's registration counter is reset once per tempo.
        let is_new_interval = || {
            if added_params::runtime(state).priced_root_slots {
                block.checked_rem(params.tempo.into()).is_none_or(|blocks| blocks == 0)
            } else {
                // Runtime 425 resets it whenever root's epoch is due. That epoch never runs, so it is due in every
                // block from 100 on (matches subtensor).
                subnet.clock.counters(params.tempo).due(block)
            }
        };
        if *netuid == ROOT && is_new_interval() {
            subnet.registrations.this_interval = 0;
        }
    }
}

/// Adjusts the price and the difficulty on a subnet whose `registration_rule` is `interval`. This happens once every
/// `adjustment_interval` blocks, based on the number of registrations since the last adjustment.
fn adjust_price(
    state: &mut Overlay<'_>,
    netuid: u16,
    params: &mut SubnetParams,
    subnet: &mut SubnetState,
    block: u64,
) {
    if block.checked_rem(u64::from(params.adjustment_interval)) != Some(0) {
        return;
    }

    let rule = IntervalRule {
        target: params.target_registrations,
        alpha: params.adjustment_alpha,
        burn: params.min_burn..=params.max_burn,
        difficulty: params.min_difficulty..=params.max_difficulty,
    };

    let registrations = std::mem::take(&mut subnet.registrations);
    let burns = registrations.this_interval.saturating_sub(registrations.works);
    let prices = Prices { burn: subnet.burn.units(), difficulty: params.difficulty };
    let next = rule.adjusted(prices, burns, registrations.works);

    subnet.burn = Tao::new(next.burn);
    if params.difficulty != next.difficulty {
        params.difficulty = next.difficulty;
        params::put_subnet(state, netuid, params);
    }
}

/// Only for runtime 425: claims the root dividends of up to `count` coldkeys, which are drawn using the parent block's
/// hash (docs/old-releases.md). A claim that fails is skipped. If `payout_rule` is `fair`, all coldkeys are drawn
/// equally often, and a drawn coldkey without root stake is removed from the list of claimants. No fee pays for these
/// claims, so together they may read only `MAX_CLAIM_ENTRIES` entries. One coldkey may use at most a fifth of that
/// limit.
fn claim_automatically(
    state: &mut Overlay<'_>,
    parent: &Hash,
    count: u64,
    observer: &mut dyn StepObserver,
) -> Vec<Event> {
    let payout = params::network(state).payout();
    let indices = if payout.draws_claimants_evenly() { fair_claim_indices } else { auto_claim_indices };
    let indices = indices(&parent.0, count, claims::claimants(state));
    let drawn: Vec<AccountId> =
        indices.into_iter().filter_map(|index| claims::claimant(state, index)).collect();

    let mut events = Vec::new();
    let mut left = MAX_CLAIM_ENTRIES;
    for coldkey in drawn {
        if left == 0 {
            break;
        }

        // The coldkey gets a part of the budget, and gives back what it has not used.
        let mut room = left.min(MAX_CLAIM_ENTRIES / 5);
        left = left.saturating_sub(room);
        let claimed = claims::pay::claim(state, &coldkey, None, &mut room);
        left = left.saturating_add(room);

        if let Ok(paid) = claimed {
            events.push(claims::pay::Claimed::event(coldkey, &paid));
            observer.note(StepEvent::Claimed { coldkey, paid });
        }
        if payout.claimants_need_stake() {
            claims::leave_without_stake(state, &coldkey);
        }
    }

    claims::sweep(state);
    events
}

#[cfg(test)]
mod tests;
