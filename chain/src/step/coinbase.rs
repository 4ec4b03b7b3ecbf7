//! The emission of a block: its TAO, and the alpha of each subnet (emission.md sections 4 to 6 and 10).
//!
//! Rules:
//! 1. First the *terms* of all subnets are computed: how much TAO and alpha each subnet gets. Then the terms are
//!    applied subnet by subnet, in the order of netuids.
//! 2. The *credit* is the block's new TAO that is not yet in any account. TAO moves from the credit to a subnet's
//!    account before it is added to the subnet's pool. TAO stays in the credit if the deposit fails or if no subnet is
//!    entitled to it.
//! 3. An *injection* puts a subnet's TAO and new alpha into its pool, in three steps. First, the pool's weights are
//!    adjusted for the new liquidity. Second, the chain buys alpha with the *excess*, which is the TAO that does not
//!    become liquidity. The reserves still have their old values during this purchase. Third, the liquidity is added to
//!    the reserves.
//! 4. After all injections, each subnet's alpha is set aside for its participants.
//!
//! Two parameters select how the TAO is shared and how it is injected. Their older values make it possible to replay
//! earlier blocks of the public network:
//!
//! | parameter | value | in force on the public network |
//! | --- | --- | --- |
//! | `share_rule` | `price` | February to autumn 2025 |
//! | | `flow` | November 2025 to June 2026 |
//! | | `price_and_miners` | since 22 June 2026 |
//! | `injection_rule` | `block_emission` | February to autumn 2025 |
//! | | `alpha_emission` | November 2025 to June 2026 |
//! | | `root_proportion` | since 22 June 2026 |

use super::{LoadedSubnet, StepEvent, StepObserver, proportion, root_tao};
use crate::{
    ledger::{accounts, issuance, pools, subnets::signed},
    params::{
        NetworkParams,
        rules::{Injection, Share},
    },
    state::Overlay,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    emission::{
        Candidate, FlowRule, InjectionRule, ShareRule, Terms, TermsInput, accrue, emissions, root_sells,
        tao_weight, terms,
    },
    fixed::{I64F64, U64F64, U96F32},
    halving::alpha_emission,
    pool::DEFAULT_BUY_LIMIT,
};

/// Distributes the block's TAO and each subnet's alpha; returns the rest of the credit.
pub(super) fn run(
    state: &mut Overlay<'_>,
    live: &mut [LoadedSubnet],
    network: &NetworkParams,
    credit: Tao,
    observer: &mut dyn StepObserver,
) -> Tao {
    let root_tao = root_tao(live);
    let weight = tao_weight(network.tao_weight);
    let (shares, rule) = (share_rule(network), injection_rule(network));
    match shares {
        ShareRule::Flow(_) => average_flows(live, network),
        ShareRule::Price | ShareRule::PriceAndMiners => {}
    }
    let candidates: Vec<Candidate> = live.iter().filter(|live| live.is_eligible()).map(candidate).collect();
    observer.note(StepEvent::Ruled { shares, injection: rule });
    let emissions = emissions(shares, credit, &candidates);
    let eligible = || live.iter().filter(|live| live.is_eligible());
    let mut all_terms: Vec<Terms> = Vec::with_capacity(candidates.len());
    for ((live, emission), candidate) in eligible().zip(emissions).zip(&candidates) {
        let input = TermsInput {
            emission,
            block_emission: credit,
            alpha_emission: alpha_emission(live.subnet.alpha_issuance()),
            price: live.subnet.pool.price(),
            root_proportion: proportion(&live.subnet, root_tao, weight),
        };
        let terms = terms(rule, &input);
        observer.note(StepEvent::Offered { netuid: live.netuid, candidate: *candidate, input, terms });
        all_terms.push(terms);
    }

    let mut left = credit;
    for (live, terms) in live.iter_mut().filter(|live| live.is_eligible()).zip(&all_terms) {
        inject(state, live, (rule, terms), &mut left, observer);
    }
    let root_sells = root_sells(&candidates);
    for (live, terms) in live.iter_mut().filter(|live| live.is_eligible()).zip(&all_terms) {
        let emission = Alpha::new(terms.alpha_out.to_u64());
        set_aside(live, emission, network, (root_tao, weight), root_sells, observer);
    }
    left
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
fn average_flows(live: &mut [LoadedSubnet], network: &NetworkParams) {
    for LoadedSubnet { subnet, .. } in live.iter_mut().filter(|live| live.is_eligible()) {
        let user = std::mem::take(&mut subnet.user_flow);
        let protocol = std::mem::take(&mut subnet.protocol_flow);
        subnet.flow_averages = subnet.flow_averages.after(network.flow_smoothing, user, protocol);
    }
}

fn candidate(live: &LoadedSubnet) -> Candidate {
    Candidate {
        mechanism: live.subnet.pool.mechanism,
        moving_price: live.subnet.moving_price,
        miner_burned: live.subnet.miner_burned,
        emission_enabled: live.params.emission_enabled,
        flow: live.subnet.flow_averages,
    }
}

fn inject(
    state: &mut Overlay<'_>,
    live: &mut LoadedSubnet,
    (rule, terms): (InjectionRule, &Terms),
    left: &mut Tao,
    observer: &mut dyn StepObserver,
) {
    let subnet = &mut live.subnet;
    let (mut tao_in, mut alpha_in) = (Tao::new(terms.tao_in.to_u64()), Alpha::new(terms.alpha_in.to_u64()));
    if !subnet.pool.reweigh(tao_in, alpha_in) {
        (tao_in, alpha_in) = (Tao::ZERO, Alpha::ZERO);
    }
    subnet.last.tao_in = Tao::ZERO;
    subnet.last.excess = Tao::ZERO;
    subnet.last.root_sold = Tao::ZERO;
    let (spent, bought, refused) = chain_buy(state, live, rule, Tao::new(terms.excess.to_u64()), left);

    let subnet = &mut live.subnet;
    subnet.last.alpha_in = alpha_in;
    subnet.pool.deposit(Tao::ZERO, alpha_in);
    if place(state, live.netuid, tao_in, left) {
        subnet.pool.deposit(tao_in, Alpha::ZERO);
        subnet.last.tao_in = tao_in;
        subnet.totals.tao_injected = subnet.totals.tao_injected.saturating_add(tao_in);
        subnet.protocol_flow = subnet.protocol_flow.saturating_add(signed(tao_in));
        issuance::stake(state, tao_in);
    }
    let tao_in = live.subnet.last.tao_in;
    observer.note(StepEvent::Placed { netuid: live.netuid, tao_in, alpha_in, spent, bought, refused });
}

/// Buys alpha for the protocol; returns the spent TAO, the bought alpha, and the TAO that the pool refused to trade.
/// The refused TAO stays in the subnet's account. Under the injection rule `block_emission`, the bought alpha is
/// recycled.
fn chain_buy(
    state: &mut Overlay<'_>,
    live: &mut LoadedSubnet,
    rule: InjectionRule,
    excess: Tao,
    left: &mut Tao,
) -> (Tao, Alpha, Tao) {
    let subnet = &mut live.subnet;
    if !place(state, live.netuid, excess, left) {
        return (Tao::ZERO, Alpha::ZERO, Tao::ZERO);
    }
    let Ok(trade) = subnet.pool.buy(excess, DEFAULT_BUY_LIMIT, 0) else {
        return (Tao::ZERO, Alpha::ZERO, excess);
    };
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
    (excess, trade.paid_out, Tao::ZERO)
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

/// Sets a block's alpha aside for the subnet's participants.
fn set_aside(
    live: &mut LoadedSubnet,
    emission: Alpha,
    network: &NetworkParams,
    (root_tao, weight): (Tao, U96F32),
    root_sells: bool,
    observer: &mut dyn StepObserver,
) {
    let subnet = &mut live.subnet;
    subnet.alpha_out = subnet.alpha_out.saturating_add(emission);
    subnet.last.alpha_out = emission;
    let owner_cut = live.params.owner_cut_enabled.then_some(network.subnet_owner_cut);
    let accrual = accrue(emission, owner_cut, proportion(subnet, root_tao, weight), root_sells);
    observer.note(StepEvent::SetAside { netuid: live.netuid, emission, accrual });
    let pending = &mut subnet.pending;
    pending.owner = pending.owner.saturating_add(accrual.owner);
    pending.server = pending.server.saturating_add(accrual.server);
    pending.validator = pending.validator.saturating_add(accrual.validator);
    pending.root = pending.root.saturating_add(accrual.root);
    subnet.recycle(accrual.recycled);
}
