//! Contracts on the ledger: known attacks, then random programs mixed with native calls.

use super::{replays::apply_explained, under_all_rules, wallet::*};
use fuzzing::{Random, damaged, fuzz, one_form};
use std::cell::Cell;
use taonet_chain::{
    AccountId, BatchMode, BlockContext, Body, Call,
    CallError::{self, *},
    Event, Genesis, Hash, Inner, InvalidTransaction, Keypair, Transaction, admit,
    contracts::{self, Address, Environment, Execution, Message, TransactionType, wei},
    dispatch,
    ethereum::GAS_PER_COST,
    execute,
    genesis::GenesisStake,
    ledger::{
        accounts,
        contracts::{chain_id, storage},
        params::{Settings, settings},
        stakes,
    },
    memory::MemoryChain,
    state::{Overlay, StateRead},
    violations,
};
use taonet_subnets::amount::{Alpha, Tao};

const TAO: u64 = 1_000_000_000;

fn chain() -> MemoryChain {
    MemoryChain::new(&genesis()).expect("the preset builds")
}

fn with_slot(slot_ms: u64) -> MemoryChain {
    let mut genesis = genesis();
    genesis.timing.slot_ms = slot_ms;
    MemoryChain::new(&genesis).expect("it builds")
}

fn precompile(number: u64) -> Address {
    Address(*word(number).last_chunk().expect("20 bytes"))
}

fn add_stake() -> Vec<u8> {
    input("addStake(bytes32,uint256,uint256)", &[account("//val-a").0, word(5 * TAO), word(0)])
}

fn stake(chain: &MemoryChain, of: Address) -> u64 {
    stakes::stake(&chain.state, 0, &account("//val-a"), &of.account()).units()
}

fn balance(chain: &MemoryChain, of: Address) -> u64 {
    accounts::balance(&chain.state, &of.account()).units()
}

/// EVM code that forwards its input to the address `to`, using the opcode `call`. It then ends with the opcode `end`,
/// which returns or reverts with the callee's output.
fn forward(call: &str, to: Address, end: &str) -> Vec<u8> {
    let value = if matches!(call, "f1" | "f2") { "5f" } else { "" };
    bytes(&format!(
        "36 5f 5f 37 5f 5f 36 5f {value} 73{} 5a {call} 3d 5f 5f 3e 3d 5f {end}",
        hex::encode(to.0)
    ))
}

fn by_alice(chain: &MemoryChain, call: Call) -> Transaction {
    let (signer, genesis) = (account("//Alice"), chain.genesis());
    let nonce = accounts::nonce(&chain.state, &signer);
    let body = Body { signer, nonce, genesis, valid_from: 0, valid_until: u64::MAX, tip: Tao::ZERO, call };
    Transaction::sign(&Keypair::from_uri("//Alice").expect("a URI"), body)
}

fn native(chain: &mut MemoryChain, call: Call) -> Result<(), CallError> {
    chain.produce(vec![by_alice(chain, call)]).1.receipts[0].result
}

fn impersonate(chain: &mut MemoryChain, who: Address, call: Call) -> Result<(), CallError> {
    native(chain, Call::DevImpersonate { account: who.account(), call: Inner::new(call).expect("ordinary") })
}

/// Sends a message in its own block. Returns the result, the used gas, the revert reason, and the number of events
/// before the final `EthereumExecuted`.
fn send(chain: &mut MemoryChain, message: Message) -> (Result<(), CallError>, u64, String, usize) {
    let (_, outcome) = chain.produce(vec![signed(chain, 0, message)]);
    assert_eq!(violations(&chain.state), []);
    let receipt = outcome.receipts[0];
    let [others @ .., Event::EthereumExecuted { gas_used, reason, .. }] = receipt.events(&outcome.events)
    else {
        panic!("the last event must be `EthereumExecuted`")
    };
    assert_eq!(receipt.fee.units(), 10 * gas_used);
    (receipt.result, *gas_used, reason.clone(), others.len())
}

fn simulate(state: &dyn StateRead, message: &Message) -> Execution {
    let block = BlockContext { number: 100, author: None, parent_hash: Hash::ZERO };
    contracts::simulate(state, Environment { block, timestamp_ms: 0 }, message)
}

fn refusal(chain: &MemoryChain, message: Message) -> &'static str {
    let transaction = signed(chain, 0, message);
    let error = admit(&chain.state, chain.head.height + 1, &transaction).err();
    assert_eq!(chain.build(chain.draft(vec![transaction])).0.transactions.is_empty(), error.is_some());
    error.as_ref().map_or("none", InvalidTransaction::name)
}

#[test]
fn the_example_of_eip_155_has_one_valid_signature() {
    let with = |v: &str, s: &str| {
        let fields = format!("f86c 09 8504a817c800 825208 94{} 880de0b6b3a7640000 80", "35".repeat(20));
        let r = "28ef61340bd939bc2195fe537567866003e1a15d3c71ff63e1590620aa636276";
        contracts::decode(Hash::ZERO, &Default::default(), &bytes(&format!("{fields} {v} a0{r} a0{s}")))
    };
    let low = "67cbe9d8997f761aecb703304b3800ccf555c9f3dc64214b297fb1966a3b6d83";
    let high = "98341627668089e51348fccfb4c7ff31c55912f2d2e47ef09652acf665fad3be";
    let sender = Address::from_hex("0x9d8A62f656a8d1615C1294fd71e9CFb3E4855A4F").expect("a valid address");
    assert_eq!(with("25", low).map(|one| (one.body.signer, one.verify())), Ok((sender.account(), true)));
    assert_eq!(
        (with("26", high), with("1b", low)),
        (Err(taonet_chain::DecodeError::EthereumSignature), Err(taonet_chain::DecodeError::Rlp))
    );
    assert_eq!(Address::from_hex("0x9d8a62f656a8d1615C1294fd71e9CFb3E4855A4F"), None);
}

#[test]
fn no_changed_transaction_is_valid_for_its_sender() {
    let chain = chain();
    let kinds = [TransactionType::Legacy, TransactionType::AccessList, TransactionType::DynamicFee];
    let access_list = vec![(me(), vec![Hash::ZERO]), (me(), Vec::new())];
    let sent = kinds.map(|kind| {
        raw(0, Message { kind, access_list: access_list.clone(), ..message(Some(me()), vec![1]) })
    });
    let good = sent
        .clone()
        .map(|raw| contracts::decode(chain.genesis(), &Default::default(), &raw).expect("it decodes"));
    let is_valid = |transaction: &Transaction| admit(&chain.state, 1, transaction).is_ok();
    assert!(good.iter().all(is_valid));
    let stored = good.clone().map(|one| borsh::to_vec(&one).expect("bytes"));
    fuzz(4_000, |random| {
        let raw = damaged(random, &sent);
        assert_eq!(
            contracts::decode(chain.genesis(), &Default::default(), &raw).as_ref().is_ok_and(is_valid),
            sent.contains(&raw)
        );
        assert!(one_form(&damaged(random, &stored)).is_none_or(|one| is_valid(&one) == good.contains(&one)));
    });
}

#[test]
fn no_native_call_acts_for_an_address() {
    let (mut chain, call) = (chain(), Call::Ethereum { message: Box::new(message(None, Vec::new())) });
    assert!(!by_alice(&chain, call.clone()).verify());
    let batch = Call::Batch { calls: Vec::from_iter(Inner::new(call)), mode: BatchMode::All };
    assert_eq!(native(&mut chain, batch), Err(BadOrigin));
}

#[test]
fn admission_checks_chain_id_price_gas_and_safe_mode() {
    let (mut chain, good) = (chain(), || message(Some(me()), Vec::new()));
    for (message, expected) in [
        (Message { gas_limit: 21_000, ..good() }, "none"),
        (Message { gas_limit: 20_999, ..good() }, "OutOfGas"),
        (Message { gas_limit: 200_000, input: vec![0; 30_000], ..good() }, "OutOfGas"),
        (Message { gas_limit: u64::MAX, ..good() }, "TooMuchForABlock"),
        (Message { chain_id: 1, ..good() }, "InvalidChainId"),
        (Message { max_fee: 9_999_999_999, ..good() }, "GasPriceTooLow"),
    ] {
        assert_eq!(refusal(&chain, message), expected);
    }
    for (dev, chain_id, expected) in [
        (true, Some(0), "ContractsDisabled"),
        (false, None, "ContractsDisabled"),
        (false, Some(1337), "none"),
    ] {
        let other = MemoryChain::new(&Genesis { dev, chain_id, ..genesis() }).expect("it builds");
        assert_eq!(refusal(&other, good()), expected);
    }
    assert_eq!(native(&mut chain, Call::EnterSafeMode), Ok(()));
    assert_eq!(refusal(&chain, good()), "SafeMode");
}

#[test]
fn only_a_direct_call_stakes_and_an_outer_revert_takes_it_back() {
    let mut chain = chain();
    let staker = deploy(&mut chain, &forward("f1", precompile(0x805), "f3"));
    for (call, to) in
        [("f4", precompile(0x805)), ("f2", precompile(0x805)), ("fa", precompile(0x805)), ("fa", staker)]
    {
        let indirect = deploy(&mut chain, &forward(call, to, "fd"));
        let (_, _, reason, _) = send(&mut chain, message(Some(indirect), add_stake()));
        assert!(reason.starts_with("IndirectPrecompileCall: "), "{call}: {reason}");
    }
    let reverts = deploy(&mut chain, &forward("f1", staker, "fd"));
    let catches = deploy(&mut chain, &forward("f1", reverts, "f3"));
    for (to, expected) in [(reverts, Err(ContractReverted)), (catches, Ok(()))] {
        let before = balance(&chain, me());
        let (result, gas, _, events) = send(&mut chain, message(Some(to), add_stake()));
        assert_eq!(
            (result, events, stake(&chain, staker), balance(&chain, staker)),
            (expected, 0, 0, 100 * TAO)
        );
        assert!((71_000..90_000).contains(&gas) && balance(&chain, me()) == before - 10 * gas, "{gas}");
    }
    assert_eq!(send(&mut chain, message(Some(staker), add_stake())).0, Ok(()));
    assert_eq!((stake(&chain, staker), stake(&chain, me())), (5 * TAO, 0));
}

#[test]
fn a_contract_that_enters_itself_stakes_only_what_it_has() {
    let mut chain = chain();
    let contract = deploy(&mut chain, &bytes("36 5f 5f 37 5f5f365f5f 610805 5a f1 5f5f365f5f 30 5a f1"));
    assert_eq!(
        send(&mut chain, Message { gas_limit: 3_000_000, ..message(Some(contract), add_stake()) }).0,
        Ok(())
    );
    assert_eq!((stake(&chain, contract), balance(&chain, contract)), (100 * TAO - 500, 500));
}

#[test]
fn guards_and_freezes_hold_for_keys_and_contracts() {
    let mut chain = chain();
    let gives_all = deploy(&mut chain, &bytes("33 ff"));
    for who in [me(), gives_all] {
        assert_eq!(
            impersonate(&mut chain, who, Call::SetGuard { daily: Some(Tao::whole(1)), rescuer: None }),
            Ok(())
        );
    }
    let pay =
        |to| Message { value: wei(Tao::whole(2)), ..message(to, input("transfer(bytes32)", &[[9; 32]])) };
    for message in [pay(None), pay(Some(Address([9; 20]))), message(Some(gives_all), Vec::new())] {
        assert_eq!(send(&mut chain, message).0, Err(GuardLimitExceeded));
    }
    assert!(send(&mut chain, pay(Some(precompile(0x800)))).2.starts_with("GuardLimitExceeded"));
    let burn = || Message { gas_limit: 12_500_000, ..message(None, vec![0xfe]) };
    (0..7).for_each(|_| assert_eq!(send(&mut chain, burn()).0, Err(ContractTrapped)));
    assert_eq!(refusal(&chain, burn()), "GuardLimitExceeded");
    assert_eq!(impersonate(&mut chain, me(), Call::FreezeColdkey { coldkey: me().account() }), Ok(()));
    assert_eq!(refusal(&chain, pay(None)), "ColdkeySwapDisputed");
}

#[test]
fn code_is_told_the_whole_rao_that_moved_and_the_time_of_its_block() {
    let mut chain = chain();
    let contract = deploy(&mut chain, &bytes("34 5f 55 42 6001 55"));
    let mut draft = chain.draft(vec![signed(
        &chain,
        0,
        Message { value: 1_999_999_999, ..message(Some(contract), Vec::new()) },
    )]);
    draft.timestamp_ms = 77_900;
    chain.apply(&chain.build(draft).0).expect("the block is valid");
    assert_eq!(
        [0, 1].map(|index| storage(&chain.state, contract, Hash(word(index))).0),
        [word(1_000_000_000), word(77)]
    );
    assert_eq!(balance(&chain, contract), 100 * TAO + 1);
    let constructor = Message { value: 500_999_999_999, ..message(None, bytes("34 5f 52 6020 5f f3")) };
    assert_eq!(simulate(&chain.state, &constructor).output, word(500_000_000_000));
}

#[test]
fn precompiles_cut_no_netuid_and_missing_ones_revert() {
    let mut chain = chain();
    let wide = input("addStake(bytes32,uint256,uint256)", &[account("//val-a").0, word(TAO), word(1 << 16)]);
    for (number, input, error) in [
        (0x805, wide, "InvalidPrecompileCall"),
        (0x805, add_stake()[..99].to_vec(), "InvalidPrecompileCall"),
        (8, Vec::new(), "InvalidPrecompileCall"),
        (0x809, add_stake(), "PrecompileNotModelled"),
    ] {
        let (_, _, reason, _) = send(&mut chain, message(Some(precompile(number)), input));
        assert!(reason.starts_with(error), "{number}: {reason}");
    }
    let shouts = deploy(&mut chain, &bytes("36 5f 5f 37 36 5f fd"));
    assert_eq!(
        send(&mut chain, message(Some(shouts), input("Error(string)", &[word(32), word(2), [0x1b; 32]]))).2,
        "??"
    );
}

#[test]
fn a_callee_cannot_end_its_caller() {
    let mut chain = chain();
    let hostile = deploy(&mut chain, &bytes("5f19 5f 5f f0"));
    let catches = deploy(&mut chain, &forward("f1", hostile, "f3"));
    assert_eq!(send(&mut chain, message(Some(catches), Vec::new())).0, Ok(()));
}

#[test]
fn a_priority_fee_is_a_tip_within_the_highest_fee() {
    let (mut chain, kind, max_fee) = (chain(), TransactionType::DynamicFee, 13_900_000_000);
    for (max_priority_fee, rao) in [(1, 0), (2_000_000_000, 2), (u128::MAX, 3)] {
        let sent =
            signed(&chain, 0, Message { kind, max_fee, max_priority_fee, ..message(None, Vec::new()) });
        assert_eq!(sent.body.tip.units(), rao * 21_000);
        assert_eq!(chain.produce(vec![sent]).1.receipts[0].fee.units(), (10 + rao) * 53_000);
    }
}

#[test]
fn only_a_new_contract_is_destroyed() {
    let mut chain = chain();
    let (code, creation) = (bytes("6001 5f 55 33 ff"), |code: &[u8]| message(None, code.to_vec()));
    let old = deploy(&mut chain, &code);
    let new = simulate(&chain.state, &creation(&code)).to;
    for (address, message, left) in [(new, creation(&code), 0), (old, message(Some(old), Vec::new()), 1)] {
        assert_eq!(send(&mut chain, message).0, Ok(()));
        assert_eq!(storage(&chain.state, address, Hash::ZERO).0, word(left));
        assert_eq!((accounts::nonce(&chain.state, &address.account()), balance(&chain, address)), (left, 0));
    }
}

#[test]
fn used_gas_fills_a_block_and_unused_gas_does_not() {
    for (code, fitting) in [(0xfe, 2), (0x00, 5)] {
        let mut chain = with_slot(12_000);
        let all = (0..5).map(|ahead| {
            signed(&chain, ahead, Message { gas_limit: 6_000_000, ..message(None, vec![code]) })
        });
        let (block, _) = chain.build(chain.draft(all.collect()));
        assert_eq!(chain.apply(&block).map(|outcome| outcome.receipts.len()), Ok(fitting));
    }
}

#[test]
fn the_contracts_of_a_block_execute_for_a_quarter_of_its_slot() {
    for (slot_ms, code, fitting) in
        [(1, 0xfe, 3), (250, 0xfe, 3), (500, 0xfe, 6), (12_000, 0xfe, 12), (250, 0, 13)]
    {
        let mut chain = with_slot(slot_ms);
        let burn = Message { gas_limit: 1_000_000, ..message(None, vec![code]) };
        let mut all = Vec::from_iter((0..13).map(|ahead| signed(&chain, ahead, burn.clone())));
        all.push(by_alice(&chain, Call::Transfer { to: me().account(), amount: Tao::whole(1) }));
        let (block, _) = chain.build(chain.draft(all.clone()));
        assert_eq!(block.transactions, [&all[..fitting], &all[13..]].concat());
        // A dishonest proposer builds the block as if slots were long. The key `[1]` holds the settings.
        let (mut liar, long) = (chain.clone(), Settings { slot_ms: 12_000, ..settings(&chain.state) });
        liar.state.apply(&[(vec![1], borsh::to_vec(&long).ok())].into());
        assert_eq!(
            chain.apply(&liar.produce(all).0).err(),
            (fitting < 12).then_some(taonet_chain::BlockError::BlockTooLarge)
        );
    }
}

#[test]
fn only_code_and_new_words_are_paid_from_the_reservoir() {
    let constructor = |code: &str| Message { gas_limit: 12_500_000, ..message(None, bytes(code)) };
    // Code that creates a contract. Depending on `end`, its constructor returns code of the maximum length, returns one
    // byte too many, or reverts with the maximum length.
    let factory = |end: &str| format!("646160{end} 5f52 6005601b5ff0");
    let reads = "5a5450".repeat(1_500);
    for (message, expected) in [
        (creation(&[0x5b; 24_576]), Ok(())),
        (constructor(&factory("005ff3").repeat(2)), Ok(())),
        (constructor(&String::from_iter((0..500).map(|index| format!("6001 61{index:04x} 55")))), Ok(())),
        (constructor(&reads), Err(OutOfGas)),
        (constructor(&(factory("005ff3") + &reads)), Err(OutOfGas)),
        (constructor(&(factory("005ffd") + &reads)), Err(OutOfGas)),
        (constructor(&format!("5a5f55 {}", "5a5f55 5a5450".repeat(1_500))), Err(OutOfGas)),
    ] {
        let (result, gas, ..) = send(&mut with_slot(1_000), message.clone());
        assert!(result.is_ok() && gas > 3_125_000, "{result:?} with {gas} gas");
        let with = |gas_limit| send(&mut chain(), Message { gas_limit, ..message.clone() });
        let (result, paid, ..) = with(12_500_000);
        assert_eq!((result, paid), (expected, if result.is_ok() { gas } else { 12_500_000 }));
        assert_eq!(with(gas + gas / 50).0, expected);
    }
    assert_eq!(send(&mut chain(), constructor(&(factory("015ff3") + &reads))).0, Err(OutOfGas));
}

#[test]
fn the_bytes_of_input_and_logs_cost_as_much_as_other_bytes() {
    let mut chain = chain();
    let logs = deploy(&mut chain, &bytes("36 5f a0"));
    let (result, gas, ..) =
        send(&mut chain, Message { gas_limit: 900_000, ..message(Some(logs), vec![0; 30_000]) });
    assert!(result.is_ok() && gas >= 60_000 / 4 * GAS_PER_COST, "{result:?} with {gas} gas");
}

/// A state that adds up what its reads would cost in a database: 8 units per read, and 1 per kilobyte or scanned entry.
struct Counted<'a>(&'a dyn StateRead, Cell<u64>);

impl StateRead for Counted<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        let value = self.0.get(key);
        self.1.update(|reads| reads + 8 + value.as_ref().map_or(0, Vec::len) as u64 / 1_024);
        value
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
        Box::new(self.0.scan_from(prefix, from).inspect(|_| self.1.update(|reads| reads + 1)))
    }
}

#[test]
fn the_worst_contracts_pay_for_their_reads() {
    let mut chain = chain();
    for (name, code, input) in worst_contracts() {
        let message = Message { gas_limit: 150_000, ..message(Some(deploy(&mut chain, &code)), input) };
        let state = Counted(&chain.state, Cell::new(0));
        assert_eq!(simulate(&state, &message).result, Err(OutOfGas), "{name}");
        assert!(state.1.get() <= message.gas_limit / GAS_PER_COST, "{name}: {} units", state.1.get());
    }
}

#[test]
fn lists_of_stakes_pay_for_the_entries_that_a_swap_has_removed() {
    let (mut genesis, hotkey, coldkey) = (genesis(), account("//val-b"), account("//Zed"));
    let key = |index| AccountId(word(index));
    genesis.subnets[0].stakes.extend((1..2_000).map(|index| GenesisStake {
        hotkey,
        coldkey: key(index),
        alpha: Alpha::whole(1),
    }));
    let mut chain = MemoryChain::new(&genesis).expect("it builds");
    let block = BlockContext { number: 100, author: None, parent_hash: Hash::ZERO };
    let mut state = Overlay::new(&chain.state);
    // A coldkey can have 256 hotkeys.
    for index in 5_000..5_256 {
        dispatch(&mut state, &block, &coldkey, &Call::TryAssociateHotkey { hotkey: key(index) })
            .expect("it is new");
    }
    chain.state.apply(&state.into_changes());
    let counted = Counted(&chain.state, Cell::new(0));
    let mut state = Overlay::new(&counted);
    for (signer, swap, read) in [
        (
            "//Ferdie",
            Call::SwapHotkey { hotkey, new_hotkey: key(9_000), netuid: None },
            input("getAlphaStakedValidators(bytes32,uint256)", &[hotkey.0, word(1)]),
        ),
        (
            "//Alice",
            Call::SwapColdkey { old_coldkey: coldkey, new_coldkey: key(9_001) },
            input("getTotalColdkeyStake(bytes32)", &[coldkey.0]),
        ),
    ] {
        dispatch(&mut state, &block, &account(signer), &swap).expect("it is allowed");
        counted.1.set(0);
        let Execution { result, gas_used, .. } =
            simulate(&state, &Message { gas_limit: 2_000_000, ..message(Some(precompile(0x805)), read) });
        let (units, paid) = (counted.1.get(), (gas_used - 21_000) / GAS_PER_COST);
        assert!(result.is_ok() && (256..paid).contains(&units), "{result:?}: used {units}, paid {paid}");
    }
}

#[test]
fn blocks_without_contracts_read_and_write_the_same_with_and_without_a_chain_id() {
    let mut chain = MemoryChain::new(&Genesis { chain_id: Some(0), ..genesis() }).expect("it builds");
    // `other` has a chain id and a contract with storage. Tables 160 to 163 hold this data.
    let mut other = MemoryChain::new(&Genesis { chain_id: Some(1337), ..genesis() }).expect("it builds");
    assert_eq!(send(&mut other, message(None, bytes("5a5a55 6001 5f f3"))).0, Ok(()));
    let entries = (160..=163).flat_map(|table| other.state.scan(&[table]));
    let mut state = chain.state.clone();
    state.apply(&entries.map(|(key, value)| (key, Some(value))).collect());
    assert_eq!((chain_id(&chain.state), chain_id(&state)), (None, Some(1337)));
    let (hotkey, amount, mut has_epoch) = (account("//val-a"), Tao::whole(1), false);
    let calls = [Call::Transfer { to: me().account(), amount }, Call::AddStake { hotkey, netuid: 1, amount }];
    for call in calls.into_iter().cycle().take(25) {
        let draft = chain.draft(vec![by_alice(&chain, call)]);
        let [without, with] = [&chain.state, &state].map(|state| {
            let state = Counted(state, Cell::new(0));
            let (block, outcome) =
                execute::build(&chain.network, &chain.head, &state, &chain.tree, draft.clone());
            (block, outcome.changes, state.1.get())
        });
        assert_eq!(without, with);
        let outcome = chain.apply(&with.0).expect("it is valid");
        assert_eq!(outcome.receipts[0].result, Ok(()));
        has_epoch |= outcome.events.iter().any(|event| matches!(event, Event::EpochRan { .. }));
        state.apply(&outcome.changes);
    }
    assert!(has_epoch);
}

/// A random program made of calls of all kinds, creations, and arbitrary opcodes with extreme operands.
fn program(random: &mut Random, known: &[Address]) -> Vec<u8> {
    let operands = [
        "5f",
        "5f",
        "6001",
        "6020",
        "36",
        "30",
        "47",
        "5f19",
        "6001 60ff 1b",
        "67ffffffffffffffff",
        "61c001",
    ];
    let pick = |random: &mut Random, from: &[&'static str]| *random.pick(from).expect("not empty");
    let mut code = "36 5f 5f 37".to_owned();
    for _ in 0..random.between(1, 6) {
        let to =
            random.pick(known).map(|to| format!("73{}", hex::encode(to.0))).filter(|_| random.chance(85));
        let (to, value) =
            (to.unwrap_or("30".into()), pick(random, &["5f", "5f", "6001", "34", "47", "6477359400ff"]));
        code += &match random.below(8) {
            0..=3 => format!("5f 5f 36 5f {value} {to} 5a {}", pick(random, &["f1", "f1", "f1", "f2"])),
            4 => format!("5f 5f 36 5f {to} 5a {}", pick(random, &["f4", "fa"])),
            5 => format!("6130ff 610100 52 5f 6002 61011e {value} {}", pick(random, &["f0", "f5"])),
            _ => format!("{} {:02x}", [(); 7].map(|()| pick(random, &operands)).concat(), random.below(256)),
        };
    }
    bytes(&(code + pick(random, &["00", "00", "00", "5f5ffd", "33ff", "30ff"])))
}

#[test]
fn random_contracts_among_native_calls_conserve_tao_and_alpha() {
    let (starts, hotkey) = (under_all_rules(&genesis()), account("//val-a"));
    let inputs = [
        add_stake(),
        input("addStake(bytes32,uint256,uint256)", &[hotkey.0, word(3 * TAO), word(1)]),
        input("removeStakeFull(bytes32,uint256)", &[hotkey.0, word(1)]),
        input(
            "moveStake(bytes32,bytes32,uint256,uint256,uint256)",
            &[hotkey.0, hotkey.0, word(0), word(1), word(TAO)],
        ),
        input("transfer(bytes32)", &[accounts::subnet_account(1).0]),
        input("burnedRegister(uint16,bytes32)", &[word(1), [5; 32]]),
        input("setWeights(uint16,uint16[],uint16[],uint64)", &[1, 128, 128, 0, 1, 3].map(word)),
        input("simSwapAlphaForTao(uint16,uint64)", &[word(1), word(u64::MAX)]),
    ];
    let (mut cases, mut staked, mut full) = (0, 0, 0);
    let execution_gas = settings(&chain().state).execution_gas();
    fuzz(60, |random| {
        let mut chain = random.pick(&starts).expect("some").clone();
        let mut known = [1, 0x800, 0x804, 0x805, 0x805, 0x805, 0x808].map(precompile).to_vec();
        for _ in 0..10 {
            known.push(deploy(&mut chain, &program(random, &known)));
            // The filler burns all its gas with an invalid instruction, leaving too little for the other transactions.
            let burned = execution_gas - random.below(900_000);
            let filler =
                random.chance(30).then(|| Message { gas_limit: burned, ..message(None, vec![0xfe]) });
            let mut all = Vec::from_iter(filler.map(|filler| signed(&chain, 0, filler)));
            let fillers = all.len() as u64;
            all.extend((fillers..5).map(|ahead| {
                let good = random.pick(&inputs).cloned().filter(|_| random.chance(80));
                let input = good.unwrap_or_else(|| damaged(random, &inputs));
                let (value, gas_limit) =
                    (u128::from(random.bits() >> random.below(64)), random.between(60_000, 600_000));
                signed(
                    &chain,
                    ahead,
                    Message { value, gas_limit, ..message(random.pick(&known[5..]).copied(), input) },
                )
            }));
            let (to, amount) =
                (random.pick(&known).expect("some").account(), Tao::new(random.below(9 * TAO)));
            let call = if random.chance(50) {
                Call::Transfer { to, amount }
            } else {
                Call::AddStake { hotkey, netuid: 1, amount }
            };
            all.insert(random.below(6) as usize, by_alice(&chain, call));
            let (block, _) = chain.build(chain.draft(all.clone()));
            let outcome = apply_explained(&mut chain, &block);
            assert_eq!(violations(&chain.state), []);
            let of_event = |event: &Event| {
                if let Event::EthereumExecuted { gas_used, .. } = event { *gas_used } else { 0 }
            };
            let used: u64 = outcome.events.iter().map(of_event).sum();
            assert!(used <= execution_gas, "{used}");
            if let Some(left_out) = all.iter().find(|one| !block.transactions.contains(one)) {
                assert!(used + left_out.body.cost() * GAS_PER_COST > execution_gas, "{used}");
                full += 1;
            }
            assert!(
                outcome.receipts.iter().all(|receipt| receipt.result.is_ok() || receipt.event_count <= 1)
            );
        }
        cases += 1;
        staked += known.iter().filter(|contract| stake(&chain, **contract) > 0).count();
    });
    assert!(staked >= cases / 10, "only {staked} contracts have staked");
    assert!(full >= cases / 2, "only {full} blocks were full");
}

#[test]
fn no_operands_make_the_engine_panic() {
    let chain = chain();
    fuzz(20_000, |random| {
        let mut code = String::new();
        for _ in 0..7 {
            let shift = random.pick(&[0, 0, 0, 5, 8, 16, 32, 63, 64, 128, 255]).expect("some");
            code += &format!("60{:02x} 6001 60{shift:02x} 1b 03", random.below(3));
        }
        let execution =
            simulate(&chain.state, &message(None, bytes(&format!("{code} {:04x}", random.below(1 << 16)))));
        assert!((53_000..=500_000).contains(&execution.gas_used));
    });
}
