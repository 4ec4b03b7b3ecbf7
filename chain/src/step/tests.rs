//! The block step on a dev network: epochs, payments, claims, and the rules of emission.

mod pools;
mod reveal;
mod timelocks;

use super::{MAX_CLAIM_ENTRIES, StepEvent, claim_automatically};
use crate::{
    AccountId, Call, DevOptions, Event, Genesis, GenesisError, Hash, RootClaimType, Transaction,
    calls::create_subnet,
    execute::replay,
    genesis::{
        DEV_MINERS, DEV_NETUID, DEV_NOMINATOR, DEV_VALIDATORS, GenesisNeuron, GenesisSubnet, ParamText,
    },
    ledger::{
        accounts, baskets, children, claims, epochs, params,
        registration::burn_rule,
        stakes,
        subnets::{self, ROOT, Subnet, SubnetState},
    },
    memory::MemoryChain,
    params::Param,
    query,
    state::{MemoryState, Overlay, StateRead},
    step::step,
    testing::{account, any_revision, block, call, chain, chain_of, dev_genesis, dev_state, signed},
    violations,
};
use proptest::prelude::*;
use std::{
    assert_matches,
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::{I64F64, I96F32, U96F32},
    pool::Pool,
};

/// A transaction that sets a validator's weights. All validators prefer miners with low UIDs, but each validator uses
/// slightly different values.
fn weights(chain: &MemoryChain, validator: usize) -> Transaction {
    let values = (0..5).map(|miner| 1_000 * (5 - miner) + 10 * validator as u16).collect();
    let call = Call::SetWeights { netuid: DEV_NETUID, uids: (3..8).collect(), values, version_key: 0 };
    signed(chain, DEV_VALIDATORS[validator].0, call)
}

#[test]
fn a_dev_network_runs_epochs_and_pays() {
    let mut chain = chain();
    let before = query::subnet(&chain.state, DEV_NETUID).expect("the dev subnet");
    let mut epochs = Vec::new();
    for height in 1..=60 {
        let transactions = if height % 10 == 5 {
            (0..3).map(|validator| weights(&chain, validator)).collect()
        } else {
            Vec::new()
        };
        let (_, outcome) = chain.produce(transactions);
        assert!(outcome.receipts.iter().all(|receipt| receipt.result.is_ok() && receipt.fee.is_zero()));
        assert_eq!(violations(&chain.state), [], "after block {height}");
        epochs.extend(outcome.events.iter().filter_map(|event| match event {
            Event::EpochRan { netuid, index, block } => Some((*netuid, *index, *block)),
            _ => None,
        }));
    }
    assert_eq!(epochs, [(DEV_NETUID, 1, 20), (DEV_NETUID, 2, 40), (DEV_NETUID, 3, 60)]);

    let after = query::subnet(&chain.state, DEV_NETUID).expect("the dev subnet");
    assert!(after.tao_injected > Tao::ZERO && after.tao_bought > Tao::ZERO);
    assert!(after.pool.price.rao > before.pool.price.rao + before.pool.price.rao / 1_000);
    assert_eq!((after.epochs.ran, after.epochs.next_block), (3, Some(80)));

    let metagraph = query::metagraph(&chain.state, DEV_NETUID).expect("the dev subnet");
    let incentives: Vec<u16> = metagraph[3..].iter().map(|neuron| neuron.incentive).collect();
    assert!(incentives.is_sorted_by(|a, b| a > b) && incentives[4] > 0, "{incentives:?}");
    assert!(metagraph[..3].iter().all(|validator| validator.dividends > 0 && validator.validator_permit));
}

/// A state that records the keys of all entries that are read.
struct Recording(MemoryState, RefCell<Vec<Vec<u8>>>);

impl StateRead for Recording {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.1.borrow_mut().push(key.to_vec());
        self.0.get(key)
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
        Box::new(self.0.scan_from(prefix, from).inspect(|(key, _)| self.1.borrow_mut().push(key.clone())))
    }
}

#[test]
fn a_quiet_block_touches_the_same_entries_however_many_neurons_there_are() {
    let touched = |more_miners: u8| {
        let mut genesis = dev_genesis();
        let miner = |number| account(&format!("//more//{number}"));
        let miners = (0..more_miners).map(miner);
        let neuron = |hotkey| GenesisNeuron { hotkey, coldkey: hotkey, permit: false, history: None };
        genesis.subnets[0].neurons.extend(miners.map(neuron));
        let recording = Recording(MemoryChain::new(&genesis).expect("it builds").state, RefCell::default());
        let mut state = Overlay::new(&recording);
        step(&mut state, &block(1));
        let written: Vec<_> = state.into_writes().into_keys().collect();
        (recording.1.take(), written)
    };
    let (read, written) = touched(0);
    assert!(!read.is_empty() && written.len() < 20, "{} entries are written", written.len());
    assert_eq!(touched(200), (read, written));
}

#[test]
fn a_quiet_block_changes_every_entry_that_it_writes_except_roots() {
    let base = chain().state;
    let stepped = || {
        let mut state = Overlay::new(&base);
        step(&mut state, &block(1));
        state
    };
    let (mut unchanged, changes) = (stepped().into_writes(), stepped().into_changes());
    // The step stores all subnets, although root gets no emission.
    let mut root = Overlay::new(&base);
    subnets::put_state(&mut root, ROOT, &SubnetState::default());
    let root = root.into_writes();
    unchanged.retain(|key, _| !changes.contains_key(key) && !root.contains_key(key));
    assert!(!changes.is_empty() && unchanged.is_empty(), "{unchanged:?}");
}

#[test]
fn everybody_is_paid() {
    let mut chain = chain();
    let stake = |chain: &MemoryChain, hotkey: &str, coldkey: &str| {
        stakes::stake(&chain.state, DEV_NETUID, &account(hotkey), &account(coldkey))
    };
    let (nominator, trusted, nominated) = DEV_NOMINATOR;
    let owner_before = stake(&chain, "//val-a", "//Alice");
    assert_eq!(stake(&chain, trusted, nominator), Alpha::whole(nominated));
    for height in 1..=40 {
        let transactions =
            if height == 1 { (0..3).map(|v| weights(&chain, v)).collect() } else { Vec::new() };
        chain.produce(transactions);
    }
    for (hotkey, coldkey) in DEV_MINERS {
        assert!(stake(&chain, hotkey, coldkey) > Alpha::ZERO, "{hotkey}");
    }
    assert!(stake(&chain, trusted, nominator) > Alpha::whole(nominated));
    // The owner's cut is 18 % of about 40 alpha.
    assert!(stake(&chain, "//val-a", "//Alice") > owner_before.saturating_add(Alpha::whole(7)));
    for (hotkey, coldkey, ..) in DEV_VALIDATORS {
        let worth = baskets::worth(&chain.state, &account(hotkey), &account(coldkey));
        assert!(worth > Tao::ZERO, "root dividends of {hotkey}");
    }
}

#[test]
fn under_425_root_dividends_are_claimed_automatically_and_join_the_root_stake() {
    let mut chain = chain_of(425);
    chain.produce((0..3).map(|validator| weights(&chain, validator)).collect());
    (2..=40).for_each(|_| drop(chain.produce(Vec::new())));
    for (hotkey, coldkey, _, root_stake) in DEV_VALIDATORS {
        let staked = stakes::stake(&chain.state, ROOT, &account(hotkey), &account(coldkey));
        assert!(staked > Alpha::whole(root_stake), "root dividends of {hotkey}");
    }
}

#[test]
fn under_425_every_neuron_of_an_epoch_gets_a_rate_of_root_dividends_even_at_zero() {
    let mut chain = chain_of(425);
    for _ in 1..=20 {
        chain.produce(Vec::new());
    }
    // No weights are set and no miner has root stake, so nothing is credited. A rate is stored anyway.
    for (miner, _) in DEV_MINERS {
        let rates = claims::rates(&chain.state, &account(miner));
        assert_eq!(rates, [(DEV_NETUID, I96F32::ZERO)], "{miner}");
    }
}

#[test]
fn a_miner_is_paid_where_its_coldkey_wants_it() {
    let mut chain = chain();
    let (miner, owner) = DEV_MINERS[0];
    let mut transactions = vec![signed(
        &chain,
        owner,
        Call::SetColdkeyAutoStakeHotkey { netuid: DEV_NETUID, hotkey: account("//val-c") },
    )];
    transactions.extend((0..3).map(|validator| weights(&chain, validator)));
    chain.produce(transactions);
    let stake = |chain: &MemoryChain, hotkey: &str| {
        stakes::stake(&chain.state, DEV_NETUID, &account(hotkey), &account(owner))
    };
    assert_eq!(stake(&chain, "//val-c"), Alpha::ZERO);
    let events: Vec<Event> = (2..=20).flat_map(|_| chain.produce(Vec::new()).1.events).collect();
    let paid = events.iter().find_map(|event| match event {
        Event::AutoStakeAdded { destination, hotkey, owner: whose, incentive, .. } => {
            assert_eq!([*destination, *hotkey, *whose], [account("//val-c"), account(miner), account(owner)]);
            Some(*incentive)
        }
        _ => None,
    });
    let paid = paid.expect("an epoch ran");
    assert!(paid > Alpha::ZERO && stake(&chain, "//val-c") >= paid);
    assert_eq!(stake(&chain, miner), Alpha::ZERO);
}

#[test]
fn an_empty_block_writes_at_most_two_keys_per_subnet() {
    let mut chain = chain();
    chain.produce(Vec::new());
    let (_, outcome) = chain.produce(Vec::new());
    // Root writes its state, and the dev subnet its state and its balance. The network writes the issuance, the burned
    // TAO, the parent's hash and the block's number.
    assert!(
        outcome.changes.len() <= 1 + 2 + 4,
        "{:?}",
        outcome.changes.keys().map(|key| key[0]).collect::<BTreeSet<_>>()
    );
}

#[test]
fn the_owners_incentive_is_withheld_and_lowers_the_share() {
    let mut chain = chain();
    // Validators with most of the stake give equal weights to the subnet owner's hotkey and to one miner.
    let call = Call::SetWeights { netuid: DEV_NETUID, uids: vec![0, 3], values: vec![1, 1], version_key: 0 };
    let votes = ["//val-a", "//val-b"].map(|validator| signed(&chain, validator, call.clone()));
    chain.produce(votes.to_vec());
    (1..20).for_each(|_| drop(chain.produce(Vec::new())));
    let metagraph = query::metagraph(&chain.state, DEV_NETUID).expect("the dev subnet");
    assert!(metagraph[0].incentive > 0 && metagraph[0].incentive == metagraph[3].incentive);
    let subnet = query::subnet(&chain.state, DEV_NETUID).expect("the dev subnet");
    assert_eq!(subnet.miner_burned_bits, 1 << 31);
    assert_eq!(violations(&chain.state), []);
}

#[test]
fn epochs_above_the_limit_are_deferred() {
    let mut chain = chain();
    let limit = Call::SetParam {
        netuid: None,
        param: Param::by_name("max_epochs_per_block").expect("a parameter").id,
        value: 1,
    };
    let create = |hotkey| Call::RegisterNetwork { hotkey: account(hotkey) };
    let setup = [("//Alice", limit), ("//Eve", create("//new-2")), ("//Dave", create("//new-3"))];
    chain.produce(setup.map(|(signer, call)| signed(&chain, signer, call)).to_vec());
    let mut seen = Vec::new();
    for _ in 1..24 {
        let (_, outcome) = chain.produce(Vec::new());
        seen.extend(
            outcome
                .events
                .into_iter()
                .filter(|event| matches!(event, Event::EpochRan { .. } | Event::EpochDeferred { .. })),
        );
        assert_eq!(violations(&chain.state), []);
    }
    // Subnets 2 and 3 were created in block 1, but their epoch clocks start at block 0. All three epochs are therefore
    // due in block 20.
    let expected = [
        Event::EpochDeferred { netuid: 2, from: 20, to: 21 },
        Event::EpochDeferred { netuid: 3, from: 20, to: 21 },
        Event::EpochRan { netuid: 1, index: 1, block: 20 },
        Event::EpochDeferred { netuid: 3, from: 21, to: 22 },
        Event::EpochRan { netuid: 2, index: 1, block: 21 },
        Event::EpochRan { netuid: 3, index: 1, block: 22 },
    ];
    assert_eq!(seen, expected);
}

#[test]
fn a_replayed_block_has_the_same_outcome_and_its_events_add_up() {
    let mut chain = chain();
    let mut epochs_seen = 0;
    for height in 1..=40 {
        let before = chain.state.clone();
        let transactions =
            if height % 10 == 5 { vec![weights(&chain, 0), weights(&chain, 1)] } else { Vec::new() };
        let (block, outcome) = chain.produce(transactions);
        let mut notes = Vec::<StepEvent>::new();
        let replayed =
            replay(&chain.network, &before, &block, &epochs::run, &mut notes).expect("the block replays");
        assert_eq!(replayed.changes, outcome.changes);
        assert_eq!((replayed.receipts, replayed.events), (outcome.receipts, outcome.events));
        epochs_seen += check_notes(&notes);
    }
    assert_eq!(epochs_seen, 2);
}

/// Asserts that all minted TAO and all distributed alpha are accounted for, except dust. Returns the number of epochs
/// that distributed alpha.
fn check_notes(notes: &[StepEvent]) -> usize {
    let (mut minted, mut gone, mut taken, mut paid, mut epochs) = (0, 0, 0, 0, 0);
    for note in notes {
        match note {
            StepEvent::Minted(tao) => minted = tao.units(),
            StepEvent::Placed { tao_in, spent, refused, .. } => {
                gone += tao_in.units() + spent.units() + refused.units();
            }
            StepEvent::Destroyed(tao) => gone += tao.units(),
            StepEvent::Took { pending, .. } => {
                (taken, epochs) = (taken + (pending.for_epoch().units() + pending.owner.units()), epochs + 1);
            }
            StepEvent::Paid { amount, .. } => paid += amount.units(),
            _ => {}
        }
    }
    assert_eq!(minted, gone);
    assert!(paid <= taken && taken - paid < 100, "{paid} of {taken} paid: {notes:#?}");
    epochs
}

#[test]
fn a_cap_that_is_too_low_starves_the_highest_subnets() {
    // There are seven subnets with a tempo of 3. With a cap of two epochs per block, only six of them ever run an
    // epoch. With a cap of three, all seven do.
    let tempo = 3;
    for (cap, served) in [("2", 6), ("3", 7)] {
        let mut genesis = Genesis::dev(DevOptions { tempo, ..DevOptions::default() });
        genesis.params.insert("max_epochs_per_block".to_owned(), ParamText::from(cap));
        let first = genesis.subnets[0].clone();
        genesis.subnets.extend((2..8).map(|netuid| GenesisSubnet { netuid, ..first.clone() }));
        let mut chain = MemoryChain::new(&genesis).expect("the genesis builds");
        let mut epochs: BTreeMap<u16, u64> = BTreeMap::new();
        for _ in 0..30 {
            let (_, outcome) = chain.produce(Vec::new());
            for event in outcome.events {
                if let Event::EpochRan { netuid, .. } = event {
                    *epochs.entry(netuid).or_default() += 1;
                }
            }
        }
        assert!(epochs.keys().copied().eq(1..=served), "cap {cap}, epochs by subnet: {epochs:?}");
        assert!(epochs.values().all(|epochs| *epochs >= 9), "{epochs:?}");
    }
}

#[test]
fn children_are_set_by_the_first_epoch_slot_after_their_cool_down() {
    let mut chain = chain();
    let (parent, child) = (account("//val-b"), account("//val-c"));
    let owner = DEV_VALIDATORS.iter().find(|validator| validator.0 == "//val-b").expect("a validator").1;
    let cool_down = Param::by_name("pending_childkey_cooldown").expect("a parameter").id;
    let ask = Call::SetChildren { hotkey: parent, netuid: DEV_NETUID, children: vec![(u64::MAX, child)] };
    let soon = Call::SetParam { netuid: None, param: cool_down, value: 18 };
    let transactions = vec![signed(&chain, "//Alice", soon), signed(&chain, owner, ask)];
    let (_, outcome) = chain.produce(transactions);
    assert!(outcome.receipts.iter().all(|receipt| receipt.result.is_ok()), "{:?}", outcome.receipts);
    let weight = |chain: &MemoryChain| children::stake_weight(&chain.state, DEV_NETUID, &child);
    let before = weight(&chain);
    let set = |events: &[Event]| events.iter().any(|event| matches!(event, Event::SetChildren { .. }));
    for height in 2..=40 {
        let (_, outcome) = chain.produce(Vec::new());
        // The cool-down ends in block 19, and the next epoch is due in block 20.
        assert_eq!(set(&outcome.events), height == 20, "block {height}");
        assert_eq!(violations(&chain.state), [], "after block {height}");
    }
    assert!(weight(&chain) > before);
    assert_eq!(children::stake_weight(&chain.state, DEV_NETUID, &parent), 0);
}

/// Adds a second subnet to a dev network. Subnet 1 has three times the moving price of subnet 2, and withholds half of
/// its miners' incentive.
fn two_subnets(mut base: MemoryState) -> MemoryState {
    let mut state = Overlay::new(&base);
    let values = params::subnet(&state, 1);
    let owner = Subnet { owner: Some(account("//Alice")), ..Subnet::default() };
    create_subnet(&mut state, 2, &owner, &values, Pool::new(Tao::whole(4_000), Alpha::whole(8_000)));
    accounts::transfer(&mut state, &account("//Alice"), &accounts::subnet_account(2), Tao::whole(4_000))
        .expect("Alice has enough TAO");
    for (netuid, price, burned) in [(1, 3i128 << 31, 1u128 << 31), (2, 1 << 31, 0)] {
        subnets::update(&mut state, netuid, |subnet| {
            subnet.first_emission_block = Some(1);
            subnet.moving_price = I96F32::from_bits(price);
            subnet.miner_burned = U96F32::from_bits(burned);
        });
    }
    let changes = state.into_changes();
    base.apply(&changes);
    base
}

fn choose(state: &mut Overlay<'_>, param: &str, name: &str) {
    let param = Param::by_name(param).expect("a parameter");
    let value = param.parse(name).expect("a rule");
    let choice = Call::SetParam { netuid: None, param: param.id, value };
    call(state, 1, "//Alice", &choice).expect("Alice may set parameters");
}

fn subnet(state: &Overlay<'_>, netuid: u16) -> SubnetState {
    subnets::state_of(state, netuid).expect("it exists")
}

/// Each subnet's share of the last block's TAO, in thousandths.
fn thousandths(state: &Overlay<'_>) -> [u64; 2] {
    [1, 2].map(|netuid| {
        let last = subnet(state, netuid).last;
        (last.tao_in.saturating_add(last.excess).units() + 500_000) / 1_000_000
    })
}

#[test]
fn each_rule_of_sharing_with_the_gate_and_under_425_without() {
    // The prices are in the ratio 3:1, and the flows 1:4. Under `price_and_miners`, the price of subnet 1 is halved,
    // because the subnet withholds half of its miners' incentive. The gate's bar is the smaller share, so a share `s`
    // counts as `s / (1 + (bar / s)^3)` (emission.md section 4.2).
    let table = [
        ("price", [750, 250], [853, 147]),
        ("price_and_miners", [600, 400], [698, 302]),
        ("flow", [200, 800], [113, 887]),
    ];
    let bases = [chain_of(425).state, dev_state()].map(two_subnets);
    for (rule, plain, gated) in table {
        let found = bases.each_ref().map(|base| {
            let mut state = Overlay::new(base);
            choose(&mut state, "share_rule", rule);
            subnets::update(&mut state, 1, |subnet| subnet.user_flow = 1_000_000_000_000);
            subnets::update(&mut state, 2, |subnet| subnet.user_flow = 4_000_000_000_000);
            step(&mut state, &block(2));
            assert_eq!(violations(&state), []);
            thousandths(&state)
        });
        assert_eq!(found, [plain, gated], "{rule}");
    }
}

#[test]
fn flows_are_averaged_and_cleared_only_where_they_decide() {
    let base = two_subnets(dev_state());
    for (rule, is_cleared) in [("price_and_miners", false), ("price", false), ("flow", true)] {
        let mut state = Overlay::new(&base);
        choose(&mut state, "share_rule", rule);
        subnets::update(&mut state, 1, |subnet| subnet.user_flow = 1 << 40);
        step(&mut state, &block(2));
        let after = subnet(&state, 1);
        let placed = after.last.tao_in.saturating_add(after.last.excess).units() as i64;
        assert_eq!(after.user_flow, if is_cleared { 0 } else { 1 << 40 }, "{rule}");
        assert_eq!(after.protocol_flow, placed, "{rule}: the injected TAO is the next block's flow");
        assert_eq!(after.flow_averages.user > I64F64::ZERO, is_cleared, "{rule}");
    }
}

#[test]
fn a_flow_fades_with_the_smoothing() {
    let base = two_subnets(dev_state());
    let mut state = Overlay::new(&base);
    choose(&mut state, "share_rule", "flow");
    // A smoothing of 2^62 gives each block's flow a weight of one half in the average.
    choose(&mut state, "flow_smoothing", "4611686018427387904");
    choose(&mut state, "net_flow_enabled", "off");
    for (flow, thousand) in [(1_000, 500), (0, 250), (0, 125), (-1_000, -438)] {
        subnets::update(&mut state, 1, |subnet| subnet.user_flow = flow);
        subnets::update(&mut state, 2, |subnet| subnet.user_flow = 8);
        step(&mut state, &block(2));
        let average = subnet(&state, 1).flow_averages.user;
        assert_eq!(average.round(), thousand, "{average:?}");
    }
    assert_eq!(thousandths(&state), [0, 1_000], "a subnet with a negative flow gets no TAO");
}

#[test]
fn each_rule_of_injecting() {
    let base = two_subnets(dev_state());
    // After the gate, subnet 1 gets 81/95 TAO and has a price of 1.25. Subnet 2 gets 14/95 TAO and has a price of 0.5.
    let table = [
        // Each tuple is `(tao_in, alpha_in, excess)` in thousandths. Both subnets need less than one alpha to match
        // their TAO, so all TAO is injected and there is no excess.
        ("block_emission", [(853, 682, 0), (147, 295, 0)]),
        ("alpha_emission", [(853, 682, 0), (147, 295, 0)]),
    ];
    for (rule, expected) in table {
        let mut state = Overlay::new(&base);
        choose(&mut state, "injection_rule", rule);
        step(&mut state, &block(2));
        let found = [1, 2].map(|netuid| {
            let last = subnet(&state, netuid).last;
            let round = |units: u64| (units + 500_000) / 1_000_000;
            (round(last.tao_in.units()), round(last.alpha_in.units()), round(last.excess.units()))
        });
        assert_eq!(found, expected, "{rule}");
    }
}

/// The TAO that exceeds the injection limit is used to buy alpha. The rule `block_emission` recycles that alpha, and
/// the later rules keep it for the protocol.
#[test]
fn bought_alpha_left_circulation_under_the_first_rule() {
    let base = two_subnets(dev_state());
    for (rule, keeps) in [("block_emission", false), ("alpha_emission", true), ("root_proportion", true)] {
        let mut state = Overlay::new(&base);
        choose(&mut state, "injection_rule", rule);
        // Lower the price to 0.05. Matching 0.15 TAO would then take three alpha, which is above the injection limit.
        subnets::update(&mut state, 2, |subnet| subnet.pool.tao = Tao::whole(400));
        let before = subnet(&state, 2);
        step(&mut state, &block(2));
        let after = subnet(&state, 2);
        assert!(after.last.excess > Tao::ZERO, "{rule}");
        assert_eq!(after.protocol_alpha > Alpha::ZERO, keeps, "{rule}");
        let own = after.last.alpha_out.saturating_add(after.protocol_alpha);
        assert_eq!(after.alpha_out, before.alpha_out.saturating_add(own), "{rule}");
    }
}

#[test]
fn genesis_names_the_rules() -> Result<(), GenesisError> {
    let mut genesis = dev_genesis();
    genesis.params.insert("share_rule".to_owned(), ParamText("flow".to_owned()));
    genesis.params.insert("injection_rule".to_owned(), ParamText("alpha_emission".to_owned()));
    let read = Genesis::from_toml(&genesis.to_toml())?;
    let network = params::network(&MemoryChain::new(&read)?.state);
    assert_eq!((network.share_rule, network.injection_rule), (2, 2));
    genesis.params.insert("share_rule".to_owned(), ParamText("guess".to_owned()));
    let read = Genesis::from_toml(&genesis.to_toml());
    assert_matches!(read, Err(GenesisError { field, .. }) if field == "params.share_rule");
    Ok(())
}

#[test]
fn under_425_automatic_claims_read_a_bounded_number_of_dividends() {
    let mut base = MemoryState::default();
    let mut state = Overlay::new(&base);
    // Seven coldkeys stake to fifty validators, each of which earns on a hundred subnets.
    let coldkeys = (100..107).map(|number| AccountId([number; 32]));
    for hotkey in (0..50).map(|number| AccountId([number; 32])) {
        for coldkey in coldkeys.clone() {
            stakes::increase(&mut state, ROOT, &hotkey, &coldkey, Alpha::whole(1_000));
            claims::set_claim_type(&mut state, &coldkey, &RootClaimType::Keep);
            claims::enter(&mut state, &coldkey);
        }
        (1..=100).for_each(|netuid| claims::credit(&mut state, netuid, &hotkey, Alpha::whole(1)));
    }
    let changes = state.into_changes();
    base.apply(&changes);
    // This hash selects the claimants with the indices 1, 2, 3 and so on.
    let parent = Hash(std::array::from_fn(|at| u8::from(at % 8 == 7)));
    for count in [1, 5, 7] {
        let mut state = Overlay::new(&base);
        let events = claim_automatically(&mut state, &parent, count, &mut ());
        let (claimed, drawn) = (claims::all_claimed(&state).len(), usize::try_from(count).expect("it fits"));
        let most = MAX_CLAIM_ENTRIES.min(drawn * MAX_CLAIM_ENTRIES / 5);
        // Each coldkey may overshoot its limit, because a claim never stops in the middle of a hotkey's dividends.
        assert!((most * 9 / 10..=most + 5 * 100).contains(&claimed), "{claimed} claims, {count} coldkeys");
        assert_eq!(events.len(), drawn.min(5));
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(20))]

    #[test]
    fn each_registration_price_falls_by_its_own_half_life(
        half_lives in prop::collection::vec(prop_oneof![1u32..4, 1u32..=36_100], 2..8),
        revision in any_revision(),
    ) {
        let mut genesis = crate::testing::under(revision, dev_genesis());
        let first = genesis.subnets.remove(0);
        for (netuid, half_life) in (1..).zip(half_lives) {
            let mut subnet = GenesisSubnet { netuid, ..first.clone() };
            subnet.params.insert("burn_half_life".to_owned(), ParamText::from(half_life));
            genesis.subnets.push(subnet);
        }
        let mut chain = MemoryChain::new(&genesis).expect("the genesis builds");
        let price = |state: &MemoryState, netuid| subnets::state_of(state, netuid).expect("a subnet").burn;
        for block in 1..=3 {
            let before = chain.state.clone();
            chain.produce(Vec::new());
            for &GenesisSubnet { netuid, .. } in &genesis.subnets {
                let expected = burn_rule(&params::subnet(&before, netuid)).decayed(price(&before, netuid), block);
                prop_assert_eq!(price(&chain.state, netuid), expected);
                prop_assert_eq!(expected < price(&before, netuid), block > 1);
            }
        }
    }
}
