//! Tests of the explanations, on blocks of a real chain.

use super::{
    BlockTrace, ExplainError, Names, Record,
    emission::{Emission, NewerRules, emission},
    epoch::{Epoch, epoch},
    price::{Order, price},
    screen, trace,
};
use std::assert_matches;
use taonet_chain::{
    AccountId, Body, Call, DevOptions, Genesis, Keypair, Transaction,
    conformance::{Write, write},
    genesis::{DEV_MINERS, DEV_NETUID, DEV_VALIDATORS},
    ledger::{accounts, children, stakes, subnets},
    memory::MemoryChain,
    params::{ParamId, runtimes::Runtime},
    state::{MemoryState, Overlay, StateRead, tree::Tree},
    step::StepEvent,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    emission::Accrual,
};

/// A block with the states before and after it.
struct Seen {
    chain: MemoryChain,
    before: MemoryState,
    record: Record,
}

impl Seen {
    fn trace(&self) -> BlockTrace {
        trace(&self.chain.network, &self.before, &self.chain.state, &self.record).expect("replay agrees")
    }

    fn epoch(&self) -> Epoch {
        epoch(&self.trace(), &self.before, DEV_NETUID, 0, &Names::dev()).expect("an epoch ran")
    }
}

fn dev_chain() -> MemoryChain {
    let genesis = Genesis::dev(DevOptions::default());
    MemoryChain::new(&genesis).expect("the preset builds")
}

/// Only this runtime claims root dividends automatically, keeps them out of all stakes, and leaves alpha unpaid.
fn genesis_of_425() -> Genesis {
    Genesis::dev(DevOptions::default()).with_runtime(Runtime::FIRST)
}

fn chain_of_425() -> MemoryChain {
    MemoryChain::new(&genesis_of_425()).expect("the preset builds")
}

fn signed(chain: &MemoryChain, uri: &str, call: Call) -> Transaction {
    let key = Keypair::from_uri(uri).expect("a URI");
    let nonce = accounts::nonce(&chain.state, &key.account());
    let (genesis, tip) = (chain.genesis(), Tao::ZERO);
    let body = Body { signer: key.account(), nonce, genesis, valid_from: 0, valid_until: 100_000, tip, call };
    Transaction::sign(&key, body)
}

/// The transaction with a validator's weights. Validators 0 and 1 agree on miners 3 to 6. Validator 2 gives weight
/// only to miner 7.
fn weights(chain: &MemoryChain, validator: usize) -> Transaction {
    let (uids, values) = match validator {
        2 => (vec![7], vec![u16::MAX]),
        _ => (vec![3, 4, 5, 6], vec![40_000, 30_000, 20_000, 10_000]),
    };
    let call = Call::SetWeights { netuid: DEV_NETUID, uids, values, version_key: 0 };
    signed(chain, DEV_VALIDATORS[validator].0, call)
}

fn transactions(chain: &MemoryChain, height: u64) -> Vec<Transaction> {
    match height % 20 {
        5 => (0..3).map(|validator| weights(chain, validator)).collect(),
        0 | 7 => {
            let hotkey = Keypair::from_uri("//val-b").expect("a URI").account();
            let call = Call::AddStake { hotkey, netuid: DEV_NETUID, amount: Tao::whole(3) };
            vec![signed(chain, "//Alice", call)]
        }
        _ => Vec::new(),
    }
}

/// Makes blocks up to a height, and calls `look` for each block.
fn run(until: u64, look: impl FnMut(&Seen)) -> Seen {
    run_on(dev_chain(), until, look)
}

fn run_on(mut chain: MemoryChain, until: u64, mut look: impl FnMut(&Seen)) -> Seen {
    loop {
        let before = chain.state.clone();
        let (block, outcome) = chain.produce(transactions(&chain, chain.head.height + 1));
        let record = Record { block, receipts: outcome.receipts, events: outcome.events };
        let seen = Seen { chain: chain.clone(), before, record };
        look(&seen);
        if seen.chain.head.height >= until {
            return seen;
        }
    }
}

#[test]
fn every_block_is_explained_to_the_last_unit() {
    let (mut minted, mut epochs) = (0, 0);
    let end = run_on(dev_chain(), 60, |seen| {
        let trace = seen.trace();
        let explained = emission(&trace, &seen.before).expect("the parts add up");
        let parts = explained.tao_in + explained.spent + explained.refused + explained.destroyed;
        assert_eq!(parts, explained.minted);

        minted += explained.minted;
        epochs += usize::from(epoch(&trace, &seen.before, DEV_NETUID, 0, &Names::dev()).is_ok());
    });
    assert_eq!(epochs, 3);

    // Destroyed TAO is burned, and so it stays issued.
    let supply = |state: &MemoryState| taonet_chain::ledger::issuance::issuance(state).total.units();
    assert_eq!(supply(&end.chain.state) - supply(&dev_chain().state), minted);
}

#[test]
fn under_425_every_block_and_its_automatic_claims_are_explained() {
    let (mut minted, mut epochs, mut claimed) = (0, 0, 0);
    let genesis = chain_of_425().state;
    let end = run_on(chain_of_425(), 60, |seen| {
        let trace = seen.trace();
        let explained = emission(&trace, &seen.before).expect("the parts add up");
        assert_eq!(
            explained.tao_in + explained.spent + explained.refused + explained.destroyed,
            explained.minted
        );
        minted += explained.minted - explained.destroyed;
        let sold_for: u64 = explained.claims.iter().map(|claim| claim.sold_for).sum();
        assert_eq!(
            root_stake(&seen.chain.state) - root_stake(&seen.before),
            sold_for,
            "the stake on root grows by exactly the proceeds of the claims"
        );
        claimed += sold_for;
        let told_by_screen =
            screen::emission(&explained, &Default::default(), false).contains("Root dividends claimed");
        assert_eq!(told_by_screen, explained.claims.iter().any(|claim| !claim.paid.is_empty()));
        match epoch(&trace, &seen.before, DEV_NETUID, 0, &Names::dev()) {
            Ok(explained) => {
                epochs += 1;
                balances_agree(seen, &explained);
            }
            Err(error) => assert_eq!(error, ExplainError::NoEpochInBlock(DEV_NETUID, trace.block)),
        }
    });
    assert_eq!(epochs, 3);
    assert!(claimed > 0, "some root dividends were claimed automatically");
    let supply = |state: &MemoryState| taonet_chain::ledger::issuance::issuance(state).total.units();
    assert_eq!(supply(&end.chain.state) - supply(&genesis), minted);
}

#[test]
fn a_rest_of_more_than_three_units_is_not_dust() {
    let explain = |rest| {
        let set_aside =
            StepEvent::SetAside { netuid: 1, emission: Alpha::new(rest), accrual: Accrual::default() };
        let trace = BlockTrace { step_events: vec![set_aside], ..BlockTrace::default() };
        emission(&trace, &MemoryState::default()).map(|explained| explained.subnets[0].set_aside.dust)
    };
    assert_eq!(explain(3), Ok(3));
    assert_matches!(explain(4), Err(ExplainError::Sum { parts: 3, whole: 4, .. }));
}

fn root_stake(state: &MemoryState) -> u64 {
    subnets::state_of(state, subnets::ROOT).map_or(0, |root| root.pool.tao.units())
}

/// Checks the reported payments against the state. All paid alpha must exist as stake or as claimable root
/// dividends.
fn balances_agree(seen: &Seen, explained: &Epoch) {
    // A user may have bought alpha in the same block. That stake does not come from the epoch, so it is subtracted.
    let traded = seen.record.events.iter().find_map(|event| match event {
        taonet_chain::Event::StakeAdded { alpha_out, .. } => Some(alpha_out.units()),
        _ => None,
    });
    let total = |state: &dyn StateRead| -> u64 {
        stakes::share_pools(state, DEV_NETUID).iter().map(|(_, pool)| pool.value.units()).sum()
    };
    let grown = total(&seen.chain.state) - total(&seen.before) - traded.unwrap_or(0);
    let sums = explained.sums;
    assert_eq!(grown, sums.owner + sums.miners + sums.takes + sums.stakers);
    let paid = grown + sums.root + sums.withheld + sums.unearned + sums.dust;
    assert_eq!(paid, explained.pending.total());
    for neuron in &explained.neurons {
        let paid: u64 = explained
            .payments
            .iter()
            .filter(|paid| paid.uid == Some(neuron.uid) && paid.reason == "incentive")
            .map(|paid| paid.amount)
            .sum();
        assert!(paid == neuron.mined || paid == 0, "{neuron:?}");
    }
}

#[test]
fn an_explained_epoch_names_the_clipped_validators() {
    let explained = run(20, |_| {}).epoch();
    let val_c = explained.neurons.iter().find(|neuron| neuron.name == "val-c").expect("a dev validator");
    assert_eq!((val_c.validator_trust, val_c.dividends), (0.0, 0.0));
    let m5 = explained.neurons.iter().find(|neuron| neuron.name == "m5").expect("a dev miner");
    assert_eq!((m5.consensus, m5.incentive, m5.mined), (0.0, 0.0, 0));
    assert!((m5.support - val_c.vote).abs() < 1e-9 && val_c.vote > 0.0);
    let text = screen::epoch(&explained, true);
    for line in ["← m5 has only", "val-c lost 1.0000 → vtrust 0.0000", "8 paid", "(blocks 1–20)", "∎ rank"]
    {
        assert!(text.contains(line), "`{line}` is missing in\n{text}");
    }
    fits(&text);
    let of_m5 = screen::neuron(&explained, 7, true).expect("a neuron");
    assert!(of_m5.contains("val-c") && of_m5.contains("consensus 0.0000"), "{of_m5}");
    fits(&of_m5);
    fits(&screen::neuron(&explained, 0, false).expect("a neuron"));
    assert_eq!(screen::neuron(&explained, 99, false), None);
}

fn fits(text: &str) {
    for line in text.lines() {
        assert!(line.chars().count() <= taonet_support::layout::WIDTH, "too wide: {line}");
    }
}

#[test]
fn the_explanation_of_an_epoch_is_stable() {
    let explained = run(20, |_| {}).epoch();
    insta::assert_snapshot!(screen::epoch(&explained, true));
    insta::assert_snapshot!(screen::neuron(&explained, 1, false).expect("a validator"));
}

#[test]
fn a_weight_a_bond_and_a_payment_have_explanations_of_their_own() {
    let epoch = run(40, |_| {}).epoch();
    let cells = [(0, 4), (2, 7), (2, 3)].map(|(from, to)| (&epoch.neurons[from], &epoch.neurons[to]));
    let weights = cells.map(|(from, to)| screen::weight(&epoch, from, to, false)).join("\n");
    let bonds = cells.map(|(from, to)| screen::bond(&epoch, from, to, false)).join("\n");
    let text = [weights, bonds, screen::payment(&epoch, &screen::PAYMENT_KINDS[1])].join("\n");
    fits(&text);
    insta::assert_snapshot!("parts", text);
}

#[test]
fn the_explanation_of_an_emission_is_stable() {
    let seen = run(21, |_| {});
    let explained: Emission = emission(&seen.trace(), &seen.before).expect("the parts add up");
    let [subnet] = explained.subnets.as_slice() else { panic!("one subnet emits: {explained:?}") };
    assert_eq!((subnet.netuid, subnet.share), (DEV_NETUID, 1.0));
    assert!(subnet.alpha_in > 0 && subnet.spent > 0);
    let text = screen::emission(&explained, &NewerRules::of(&seen.trace()), true);
    fits(&text);
    insta::assert_snapshot!(text);
}

#[test]
fn an_explained_trade_matches_the_executed_one() {
    let mut seen = run(10, |_| {});
    let height = seen.chain.head.height;
    let amount = Tao::whole(50);
    let explained =
        price(&seen.chain.state, height, DEV_NETUID, Order::Buy(amount.units()), None).expect("a subnet");
    let hotkey = Keypair::from_uri("//val-b").expect("a URI").account();
    let call = Call::AddStake { hotkey, netuid: DEV_NETUID, amount };
    let transaction = signed(&seen.chain, "//Alice", call);
    // The block step comes before the trade, so the explanation must use the state after the block step.
    let mut after_step = seen.chain.clone();
    after_step.produce(Vec::new());
    let told_then = price(&after_step.state, height + 1, DEV_NETUID, Order::Buy(amount.units()), None);
    let trade = told_then.expect("a subnet").trade.expect("the trade succeeds");
    let (_, outcome) = seen.chain.produce(vec![transaction]);
    let staked = outcome.events.iter().find_map(|event| match event {
        taonet_chain::Event::StakeAdded { alpha_out, fee, .. } => Some((alpha_out.units(), fee.units())),
        _ => None,
    });
    assert_eq!(staked, Some((trade.paid_out, trade.fee)));
    let pool = subnets::state_of(&seen.chain.state, DEV_NETUID).expect("a subnet").pool;
    assert_eq!((pool.tao.units(), pool.alpha.units()), (trade.tao_after, trade.alpha_after));
    let text = screen::price(&explained);
    fits(&text);
    insta::assert_snapshot!(text);
}

#[test]
fn a_trade_that_is_refused_says_why_and_a_limit_stops_it() {
    let state = dev_chain().state;
    let sale = price(&state, 0, DEV_NETUID, Order::Sell(1_000_000_000), Some(u64::MAX)).expect("a subnet");
    let refusal = sale.refusal.as_ref().expect("the price is below that limit");
    assert_eq!(refusal.name, "PriceLimitExceeded");
    assert!(screen::price(&sale).contains("refused"));
    let order = Order::Buy(1_000_000_000_000);
    let limited = price(&state, 0, DEV_NETUID, order, Some(1_300_000_000)).expect("a subnet");
    let trade = limited.trade.expect("the order is partly filled");
    assert!(trade.left > 0 && trade.price_after <= 1.3 + 1e-9, "{trade:?}");
    assert_eq!(limited.most, Some(trade.paid_in + trade.fee));
    let root = price(&state, 0, 0, Order::Buy(5), None).expect("root");
    assert!(screen::price(&root).contains("AmountTooLow") && !screen::price(&root).contains("lost to"));
    assert!(root.fixed && root.trade.is_some_and(|trade| trade.paid_out == 5));
    let least = taonet_chain::query::least_stake(&state, DEV_NETUID).units();
    for (rao, error) in [(least - 1, Some("AmountTooLow")), (least, None)] {
        let explained = price(&state, 0, DEV_NETUID, Order::Buy(rao), None).expect("a subnet");
        assert_eq!(explained.refusal.as_ref().map(|refusal| refusal.name.as_str()), error, "{rao}");
    }
    assert_eq!(price(&state, 0, 99, Order::Buy(5), None), None);
}

#[test]
fn an_explanation_that_disagrees_with_the_chain_is_an_error() {
    let seen = run(20, |_| {});
    let again = |before: &MemoryState, after: &MemoryState, record: &Record| {
        trace(&seen.chain.network, before, after, record).expect_err("the replay finds a mismatch")
    };
    let (before, after, record) = (&seen.before, &seen.chain.state, &seen.record);
    let mut fewer = record.clone();
    fewer.events.pop();
    assert_eq!(again(before, after, &fewer), ExplainError::OtherEvents(20));
    let mut lighter = record.clone();
    lighter.receipts.clear();
    assert_eq!(again(before, after, &lighter), ExplainError::OtherReceipts(20));
    assert_matches!(again(before, before, record), ExplainError::OtherState { block: 20, .. });
    let mut trace = seen.trace();
    trace.epochs[0].emission += 1_000;
    let explained = epoch(&trace, before, DEV_NETUID, 0, &Names::dev());
    assert_matches!(explained, Err(ExplainError::OtherPayout { .. }));
}

fn account(uri: &str) -> AccountId {
    Keypair::from_uri(uri).expect("a URI").account()
}

/// A chain on which val-b lends half of its stake to val-a, and the subnet has two mechanisms.
fn chain_of_families() -> MemoryChain {
    let mut chain = chain_of_425();
    let mut state = Overlay::new(&chain.state);
    let mechanisms = Write::Param { netuid: Some(DEV_NETUID), param: ParamId(43), value: 2 };
    write(&mut state, mechanisms).expect("two mechanisms are allowed");
    let link = (u64::MAX / 2, account("//val-a"));
    children::set(&mut state, DEV_NETUID, &account("//val-b"), vec![link]);
    let changes = state.into_changes();
    chain.state.apply(&changes);
    chain.tree = Tree::of(&chain.state);
    chain
}

/// Makes empty blocks up to the first epoch.
fn block_20(mut chain: MemoryChain) -> Seen {
    while chain.head.height < 19 {
        chain.produce(Vec::new());
    }
    let before = chain.state.clone();
    let (block, outcome) = chain.produce(Vec::new());
    Seen { chain, before, record: Record { block, receipts: outcome.receipts, events: outcome.events } }
}

#[test]
fn child_keys_and_mechanisms_are_part_of_the_explanation() {
    let mut chain = chain_of_families();
    chain.produce((0..3).map(|validator| weights(&chain, validator)).collect());
    let second = Call::SetMechanismWeights {
        netuid: DEV_NETUID,
        mechanism: 1,
        uids: vec![7],
        values: vec![u16::MAX],
        version_key: 0,
    };
    chain.produce(DEV_VALIDATORS.iter().map(|(uri, ..)| signed(&chain, uri, second.clone())).collect());
    let seen = block_20(chain);
    let trace = seen.trace();
    let of = |mechanism| epoch(&trace, &seen.before, DEV_NETUID, mechanism, &Names::dev());
    let (first, second) = (of(0).expect("an epoch ran"), of(1).expect("mechanism 1 exists"));
    assert_eq!(of(2), Err(ExplainError::NoMechanism(DEV_NETUID, 2)));
    balances_agree(&seen, &first);
    assert_eq!((&first.payments, &first.sums), (&second.payments, &second.sums));
    assert_eq!(first.mechanisms.iter().sum::<u64>(), first.pending.total() - first.pending.owner);
    assert_eq!((first.neurons[7].incentive, second.neurons[7].incentive), (0.0, 1.0));
    assert!(first.neurons[7].mined > 0, "the second mechanism pays miner 7");
    assert!(first.neurons[0].stake > first.neurons[1].stake, "val-a's stake includes val-b's loan");
    let val_b = first.earned.iter().find(|earned| earned.name == "val-b").expect("val-b earns as a parent");
    assert!(val_b.dividend > val_b.before_sharing, "{val_b:?}");
    let text = screen::epoch(&first, true);
    assert!(text.contains("mechanism 0 of 2") && text.contains("α to val-b"), "{text}");
    fits(&text);
}

/// The epoch at block 20 of a chain whose three validators set weights only in the first mechanism.
fn first_epoch(mut chain: MemoryChain) -> Epoch {
    chain.produce((0..3).map(|validator| weights(&chain, validator)).collect());
    let seen = block_20(chain);
    let explained = seen.epoch();
    balances_agree(&seen, &explained);
    explained
}

#[test]
fn miners_lose_a_part_while_root_gets_no_dividends() {
    let mut genesis = genesis_of_425();
    assert_eq!(first_epoch(MemoryChain::new(&genesis).expect("the genesis is valid")).sums.unearned, 0);
    genesis.subnets[0].alpha = Alpha::whole(10_000);
    let explained = first_epoch(MemoryChain::new(&genesis).expect("the genesis is valid"));
    let [lost] = explained.unearned.as_slice() else { panic!("{:?}", explained.unearned) };
    let (miners, validators) = (explained.pending.miners, explained.pending.validators);
    assert!(lost.because.contains("recycled") && lost.amount.abs_diff((miners - validators) / 2) <= 1);
    fits(&screen::epoch(&explained, false));
}

#[test]
fn unearned_alpha_is_explained() {
    // Half of the miners' alpha is for a mechanism in which nobody sets weights.
    let explained = first_epoch(chain_of_families());
    let [idle] = explained.unearned.as_slice() else { panic!("{:?}", explained.unearned) };
    assert!(
        idle.because.contains("mechanism") && idle.amount.abs_diff(explained.pending.miners / 2) < 10_000
    );
    // All TAO on root is staked with a miner's hotkey, so no validator has root stake.
    let mut genesis = genesis_of_425();
    for stake in &mut genesis.root.stakes {
        stake.hotkey = account(DEV_MINERS[0].0);
    }
    let explained = first_epoch(MemoryChain::new(&genesis).expect("the genesis is valid"));
    let [root] = explained.unearned.as_slice() else { panic!("{:?}", explained.unearned) };
    assert!(root.because.contains("root") && root.amount == explained.pending.root && root.amount > 0);
    let text = screen::epoch(&explained, true);
    assert!(text.contains("nobody got") && text.contains("+ unearned + dust"), "{text}");
    fits(&text);
}
