//! The emission of a block: its TAO, and the alpha of each subnet (emission.md sections 4 to 6 and 10).
//!
//! Rules:
//! 1. The subnets share the block's TAO by their moving prices. A price can count for less if its pool is shallow, or
//!    if the pool's TAO is recent (`ledger/maturity.rs`). The emission *gate* then cuts the small shares in favor of
//!    the large ones.
//! 2. The *terms* of all subnets are computed first: how much TAO and alpha each subnet gets. Then the terms are
//!    applied subnet by subnet, in the order of netuids.
//! 3. The *credit* is the block's new TAO that is not yet in any account. TAO moves from the credit to a subnet's
//!    account before it is added to the subnet's pool. It stays in the credit if no subnet is entitled to it, if the
//!    deposit fails, or if the pool refuses the chain's purchase.
//! 4. An *injection* puts a subnet's TAO and new alpha into its pool, in two steps. First, the chain buys alpha with
//!    the *excess*, which is the TAO that does not become liquidity. Then the liquidity joins the subnet's *reservoir*,
//!    and as much of it enters the pool as fits without moving the price.
//! 5. After all injections, the owner's *split* divides each subnet's new alpha. What it does not burn or recycle is
//!    set aside for the subnet's participants.
//!
//! The parameters `share_rule` and `injection_rule` can select mainnet's earlier rules instead, so that its old blocks
//! can be replayed (emission.md section 4.1).

use super::{LoadedSubnet, StepEvent, StepObserver, root_tao};
use crate::{
    extensions::hooks,
    ledger::{accounts, added_params, emission, issuance, maturity, pools, subnets::signed},
    old_rules,
    params::{
        NetworkParams,
        rules::{Injection, Share},
    },
    state::{Overlay, StateRead},
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    emission::{
        Accrual, Candidate, FlowRule, InjectionRule, ShareRule, Terms, TermsInput, accrue, emissions_by,
        maturity::Discounting,
        root_proportion, root_sells, shares,
        split::{Divided, Split, root_baseline},
        tao_weight, terms,
    },
    fixed::{I64F64, U64F64, U96F32},
    halving::alpha_emission,
    pool::{DEFAULT_BUY_LIMIT, Reservoir},
};

/// Distributes the block's new TAO, `credit`, and each subnet's new alpha. Returns the TAO that no subnet took.
pub(super) fn run(
    state: &mut Overlay<'_>,
    live: &mut [LoadedSubnet],
    network: &NetworkParams,
    block: u64,
    credit: Tao,
    observer: &mut dyn StepObserver,
) -> Tao {
    let runtime = added_params::runtime(state);
    let mut reservoirs = emission::reservoirs(state);
    let share_rule = share_rule(network);
    let rule = injection_rule(network);

    // Root's proportion of a subnet falls as the subnet issues more alpha.
    let root_tao = root_tao(live);
    let weight = tao_weight(network.tao_weight);
    let proportion = |issued: Alpha| root_proportion(root_tao, weight, issued);

    // Share the TAO among the subnets. By default, the more a subnet's alpha is worth, the more it gets.
    if matches!(share_rule, ShareRule::Flow(_)) {
        average_flows(state, live, network, block);
    }
    let eligible = || live.iter().filter(|live| live.is_eligible());
    let discounting = maturity::discounting(state);
    let candidates = Vec::from_iter(eligible().map(|live| candidate(state, live, discounting, block)));
    observer.note(StepEvent::Ruled { shares: share_rule, injection: rule });
    let shares = pass_gate(state, block, shares(share_rule, &candidates), observer);
    let emissions = emissions_by(shares, credit, &candidates);

    // Decide for each subnet how much of its TAO becomes liquidity, and how much buys alpha.
    let mut all_terms: Vec<Terms> = Vec::with_capacity(candidates.len());
    for ((live, emission), candidate) in eligible().zip(emissions).zip(&candidates) {
        let issued = issued(live, reservoirs.get(&live.netuid));
        let input = TermsInput {
            emission,
            block_emission: credit,
            alpha_emission: alpha_emission(issued),
            price: live.subnet.pool.price(),
            root_proportion: proportion(issued),
        };
        let terms = terms(rule, &input);
        observer.note(StepEvent::Offered { netuid: live.netuid, candidate: *candidate, input, terms });
        all_terms.push(terms);
    }

    // Put the TAO into the pools.
    let mut left = credit;
    for (live, terms) in live.iter_mut().filter(|live| live.is_eligible()).zip(&all_terms) {
        let reservoir = runtime.reservoirs.then(|| reservoirs.entry(live.netuid).or_default());
        inject(state, live, rule, terms, reservoir, &mut left, observer);
    }

    // Issue each subnet's alpha for its participants. They get it only at the next epoch. Root's part is recycled
    // unless `root_sells`, which means that the moving prices sum to more than 1.
    let root_sells = root_sells(&candidates);
    for (live, terms) in live.iter_mut().filter(|live| live.is_eligible()).zip(&all_terms) {
        let emission = Alpha::new(terms.alpha_out.to_u64());
        live.subnet.alpha_out = live.subnet.alpha_out.saturating_add(emission);
        live.subnet.last.alpha_out = emission;

        // The owner chooses how that alpha is split.
        let issued = issued(live, reservoirs.get(&live.netuid));
        let accrual = if runtime.owner_split {
            let split = emission::split_with_gamma(state, live.netuid);
            let recycled = old_rules::emission::recycled(state, &split, emission)
                .unwrap_or_else(|| split.recycled(emission));
            let proportion = proportion(issued.saturating_sub(recycled));
            divide(state, live, split, proportion, root_sells, observer)
        } else {
            // Under runtime 425, the split is the same on all subnets.
            let owner_cut = live.params.owner_cut_enabled.then_some(network.subnet_owner_cut);
            accrue(emission, owner_cut, proportion(issued), root_sells)
        };
        set_aside(live, accrual, observer);
    }

    left
}

/// All alpha of a subnet.
fn issued(live: &LoadedSubnet, reservoir: Option<&Reservoir>) -> Alpha {
    live.subnet.alpha_issuance().saturating_add(reservoir.map_or(Alpha::ZERO, |waiting| waiting.alpha))
}

/// On mainnet, more subnets than this get emissions, so a new one is never the gate's bar there. On a smaller network
/// its tiny share can be the bar, and the overflow of all the others would give it nearly all TAO.
const MANY_SUBNETS: usize = 100;

/// The shares after they have passed the emission gate.
fn pass_gate(
    state: &mut Overlay<'_>,
    block: u64,
    shares: Vec<U64F64>,
    observer: &mut dyn StepObserver,
) -> Vec<U64F64> {
    let Some(gate) = emission::gate(state) else { return shares };

    let mut bar = gate.bar(emission::gate_bar(state), block, &shares);
    if shares.len() < MANY_SUBNETS && !old_rules::block_step::lets_gate_overflow(state) {
        bar = gate.bar_without_overflow(bar, &shares);
    }

    emission::set_gate_bar(state, bar);
    observer.note(StepEvent::Gated { gate, bar });
    gate.pass(bar, &shares)
}

fn share_rule(network: &NetworkParams) -> ShareRule {
    match Share::from_number(network.share_rule) {
        Share::Price => ShareRule::Price,
        Share::Flow => ShareRule::Flow(FlowRule {
            net: network.net_flow_enabled,
            cutoff: I64F64::from_bits(network.flow_cutoff),
            exponent: U64F64::from_bits(network.flow_exponent),
        }),
        Share::PriceAndMiners => ShareRule::PriceAndMiners,
    }
}

fn injection_rule(network: &NetworkParams) -> InjectionRule {
    match Injection::from_number(network.injection_rule) {
        Injection::BlockEmission => InjectionRule::BlockEmission,
        Injection::AlphaEmission => InjectionRule::AlphaEmission,
        Injection::RootProportion => InjectionRule::RootProportion,
    }
}

/// For each emitting subnet, folds the flows of TAO since the last block into the averages, and resets the flows.
/// Only the share rule `flow` needs this. Under the other rules, the flows are never reset.
fn average_flows(state: &mut Overlay<'_>, live: &mut [LoadedSubnet], network: &NetworkParams, block: u64) {
    for LoadedSubnet { netuid, subnet, .. } in live.iter_mut().filter(|live| live.is_eligible()) {
        let user = std::mem::take(&mut subnet.user_flow);
        let protocol = std::mem::take(&mut subnet.protocol_flow);
        subnet.flow_averages = subnet.flow_averages.after(network.flow_smoothing, user, protocol);
        hooks::record_flow_update(state, *netuid, block);
    }
}

fn candidate(state: &dyn StateRead, live: &LoadedSubnet, discounting: Discounting, block: u64) -> Candidate {
    // Without λ the immature TAO has no effect, so its exponentials are not computed.
    let counts_age = discounting.lambda != U64F64::ZERO;
    let immature = if counts_age { maturity::immature(state, live.netuid).at(block) } else { U64F64::ZERO };

    Candidate {
        discount: discounting.discount(live.subnet.pool.tao, immature),
        mechanism: live.subnet.pool.mechanism,
        moving_price: live.subnet.moving_price,
        miner_burned: live.subnet.miner_burned,
        emission_enabled: live.params.emission_enabled,
        flow: live.subnet.flow_averages,
    }
}

/// Puts a subnet's TAO and new alpha into its pool. `left` is the part of the block's TAO that is not placed yet.
/// Liquidity waits in the `reservoir` while the pool cannot take it.
fn inject(
    state: &mut Overlay<'_>,
    live: &mut LoadedSubnet,
    rule: InjectionRule,
    terms: &Terms,
    reservoir: Option<&mut Reservoir>,
    left: &mut Tao,
    observer: &mut dyn StepObserver,
) {
    let netuid = live.netuid;
    let subnet = &mut live.subnet;
    let (mut tao_in, mut alpha_in) = terms.liquidity();

    // Only runtime 425 has no reservoir. It adjusts the pool's weights before the purchase, so that the new liquidity
    // does not move the price. If that is impossible, the pool gets none.
    if reservoir.is_none() && !subnet.pool.reweigh(tao_in, alpha_in) {
        tao_in = Tao::ZERO;
        alpha_in = Alpha::ZERO;
    }

    // The TAO that does not become liquidity buys alpha, while the reserves still have their old values.
    subnet.last.excess = Tao::ZERO;
    subnet.last.root_sold = Tao::ZERO;
    let excess = terms.excess_tao();
    let Purchase { spent, bought, refused } = chain_buy(state, live, rule, excess, reservoir.is_none(), left);

    // The TAO in a pool is held in the subnet's account.
    if !place(state, netuid, tao_in, left) {
        tao_in = Tao::ZERO;
    }
    observer.note(StepEvent::Placed { netuid, tao_in, alpha_in, spent, bought, refused });

    // Only now do the reserves grow. The reservoir adjusts the pool's weights, so that the price stays the same.
    let subnet = &mut live.subnet;
    match reservoir {
        None => subnet.pool.deposit(tao_in, alpha_in),
        Some(reservoir)
            if (tao_in, alpha_in, *reservoir) == Default::default()
                && old_rules::block_step::skips_idle_pools(state) => {}
        Some(reservoir) => {
            let before = *reservoir;
            (tao_in, alpha_in) = reservoir.inject(&mut subnet.pool, tao_in, alpha_in);
            if *reservoir != before {
                emission::put_reservoir(state, netuid, reservoir);
                observer.note(StepEvent::Waits { netuid, reservoir: *reservoir });
            }
        }
    }

    // The rest is bookkeeping, for queries and for the share rule `flow`.
    subnet.last.tao_in = tao_in;
    subnet.last.alpha_in = alpha_in;
    if !tao_in.is_zero() {
        subnet.totals.tao_injected = subnet.totals.tao_injected.saturating_add(tao_in);
        subnet.protocol_flow = subnet.protocol_flow.saturating_add(signed(tao_in));
        issuance::stake(state, tao_in);
    }
}

/// The result of the chain's own purchase of alpha.
#[derive(Default)]
struct Purchase {
    spent: Tao,
    bought: Alpha,
    /// The TAO that the pool refused to trade.
    refused: Tao,
}

/// Buys alpha for the protocol with the `excess` TAO. If the pool refuses the trade, the TAO stays in the credit. Only
/// runtime 425 sets `keeps_refused`, which gives it to the subnet's account all the same.
fn chain_buy(
    state: &mut Overlay<'_>,
    live: &mut LoadedSubnet,
    rule: InjectionRule,
    excess: Tao,
    keeps_refused: bool,
    left: &mut Tao,
) -> Purchase {
    let subnet = &mut live.subnet;
    if excess.is_zero() {
        return Purchase::default();
    }

    // Trade on a copy, because the pool may change only if the TAO reaches the subnet's account. There is no fee.
    let mut pool = subnet.pool;
    let trade = pool.buy(excess, DEFAULT_BUY_LIMIT, pools::pricing_with_fee(state, 0));
    if trade.is_err() && !keeps_refused {
        return Purchase::default();
    }
    if !place(state, live.netuid, excess, left) {
        return Purchase::default();
    }
    subnet.pool = pool;
    let Ok(trade) = trade else { return Purchase { refused: excess, ..Purchase::default() } };

    // The protocol keeps the alpha. Only the injection rule `block_emission` takes it out of circulation.
    pools::count_buy(subnet, excess, trade.paid_out);
    if rule.keeps_bought_alpha() {
        subnet.protocol_alpha = subnet.protocol_alpha.saturating_add(trade.paid_out);
    } else {
        subnet.recycle(trade.paid_out);
    }

    subnet.last.excess = excess;
    subnet.totals.tao_bought = subnet.totals.tao_bought.saturating_add(excess);
    subnet.protocol_flow = subnet.protocol_flow.saturating_add(signed(excess));
    issuance::stake(state, excess);

    Purchase { spent: excess, bought: trade.paid_out, refused: Tao::ZERO }
}

/// Moves TAO from the credit to a subnet's account; returns whether any was moved.
fn place(state: &mut Overlay<'_>, netuid: u16, amount: Tao, left: &mut Tao) -> bool {
    let Some(rest) = left.checked_sub(amount).filter(|_| !amount.is_zero()) else { return false };

    let is_placed = accounts::deposit(state, &accounts::subnet_account(netuid), amount).is_ok();
    if is_placed {
        *left = rest;
    }
    is_placed
}

/// Burns and recycles what a subnet's split says of this block's alpha; returns the parts of the participants.
fn divide(
    state: &mut Overlay<'_>,
    live: &mut LoadedSubnet,
    split: Split,
    root_proportion: U96F32,
    root_sells: bool,
    observer: &mut dyn StepObserver,
) -> Accrual {
    let root_baseline = root_baseline(root_proportion);
    let emission = live.subnet.last.alpha_out;
    let Divided { burned, recycled, accrual } =
        old_rules::emission::divide(state, &split, emission, root_baseline, root_sells)
            .unwrap_or_else(|| split.divide(emission, root_baseline, root_sells));

    hooks::count_burned(state, live.netuid, burned);
    live.subnet.recycle(recycled);
    observer.note(StepEvent::Divided { netuid: live.netuid, split, root_baseline, burned, recycled });
    accrual
}

/// Sets a block's alpha aside for the subnet's participants.
fn set_aside(live: &mut LoadedSubnet, accrual: Accrual, observer: &mut dyn StepObserver) {
    let subnet = &mut live.subnet;
    observer.note(StepEvent::SetAside { netuid: live.netuid, emission: subnet.last.alpha_out, accrual });

    // The pending amounts grow block by block, until the epoch pays them out.
    subnet.pending.add(&accrual);

    // To recycle alpha is to take it out of circulation, so that it can be emitted again.
    subnet.recycle(accrual.recycled);
}

#[cfg(test)]
mod tests;
