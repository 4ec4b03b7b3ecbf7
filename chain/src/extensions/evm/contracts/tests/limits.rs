//! The limits of messages and of the arguments of precompiles, each from both sides.

use super::*;
use crate::{
    CallError::{self, *},
    contracts, hooks,
    params::revisions::Revision,
    testing::{chain, chain_of, genesis_of},
};

fn world(precompile: u16) -> World {
    let mut world = World { chain: chain(), precompile, checked: BTreeSet::new() };
    world.native("//Bob", &Call::Transfer { to: ME.account(), amount: Tao::whole(1_000) });
    world
}

/// Why a function reverts; `None` if it succeeds.
fn refusal(world: &World, signature: &str, arguments: &[Word]) -> Option<CallError> {
    error_of(&world.send(&mut Overlay::new(&world.chain.state), ME, signature, arguments))
}

fn error_of(execution: &Execution) -> Option<CallError> {
    let named =
        CallError::ALL.iter().find(|error| execution.reason().starts_with(&format!("{}:", error.name())));
    named.copied().or(execution.result.err())
}

#[test]
fn the_chain_id_the_price_and_the_gas_of_a_message() {
    let state = chain().state;
    let good = Message {
        chain_id: 1337,
        to: Some(ME),
        max_fee: wei(Tao::new(10)),
        gas_limit: 21_000,
        ..Message::default()
    };

    for (message, error) in [
        (good.clone(), None),
        (Message { chain_id: 1338, ..good.clone() }, Some(InvalidChainId)),
        (Message { max_fee: good.max_fee - 1, ..good.clone() }, Some(GasPriceTooLow)),
        (Message { gas_limit: 20_999, ..good }, Some(OutOfGas)),
    ] {
        assert_eq!(contracts::check(&state, &message).err(), error);
    }
}

#[test]
fn a_heavy_message_has_more_than_a_third_of_the_gas_of_a_block() {
    let chain = chain();
    let settings = params::settings(&chain.state);
    let with_gas = |gas_limit| {
        let message = Message { chain_id: 1337, to: Some(ME), gas_limit, ..Message::default() };
        let bytes = contracts::sign([7; 32], 0, message).expect("a secret key");
        contracts::decode(chain.genesis(), &settings.limits, &bytes).expect("a transaction")
    };

    let all = settings.execution_gas();
    assert_eq!([all / 3, all / 3 + 1].map(|gas| hooks::is_heavy(&settings, &with_gas(gas))), [false, true]);
    assert!(hooks::Budget::new(&settings).covers(&with_gas(all)));
}

#[test]
fn a_call_asks_about_at_most_64_hotkeys() {
    let world = world(0x805);
    let errors = [64u8, 65].map(|count| {
        let list = Vec::from_iter([n(1), n(64), n(count)].into_iter().chain((0..count).map(n)));
        [
            refusal(&world, "getHotkeyConvictions(uint256,bytes32[])", &list),
            refusal(&world, "getStakingHotkeys(bytes32,uint64,uint16)", &[n(1), n(0), n(count)]),
        ]
    });
    assert_eq!(errors, [[None; 2], [Some(InvalidPrecompileCall); 2]]);
}

#[test]
fn a_read_needs_exactly_its_gas() {
    let world = world(0x805);
    let input = [&keccak(b"getHotkeyOwner(bytes32)").0[..4], &account("//m1").0].concat();
    let message =
        Message { from: ME, to: n(0x805).last_chunk().copied().map(Address), input, ..Message::default() };
    let run = |gas| machine::run(&mut Overlay::new(&world.chain.state), world.now(), &message, gas);

    let full = run(3_000_000);
    assert_eq!(run(full.gas_used).output, full.output);
    assert_eq!(error_of(&run(full.gas_used - 1)), Some(OutOfGas));
}

#[test]
fn only_a_plain_call_changes_the_ledger() {
    let world = world(0x804);
    let selector = hex::encode(&keccak(b"burnedRegister(uint16,bytes32)").0[..4]);

    // `DELEGATECALL` and `STATICCALL`.
    for opcode in ["f4", "fa"] {
        // A constructor stores the selector, calls the precompile with zeros, and reverts with the answer.
        let code = format!("63{selector}600052 600060006044601c6108045a{opcode} 3d600060003e3d6000fd");
        let input = hex::decode(code.replace(' ', "")).expect("hex digits");
        let message = Message { from: ME, input, ..Message::default() };
        let execution = machine::run(&mut Overlay::new(&world.chain.state), world.now(), &message, 3_000_000);
        assert_eq!(error_of(&execution), Some(IndirectPrecompileCall));
    }
}

#[test]
fn the_lists_of_a_batch_have_one_length() {
    let world = world(0x804);
    let signature = "batchSetWeights(uint16[],uint16[][],uint16[][],uint64[])";

    for (netuids, uids) in [(vec![1u16, 1], vec![3u16]), (vec![1], vec![3, 4])] {
        let arguments = encoded((netuids, vec![uids], vec![vec![9u16]], vec![0u64]));
        assert_eq!(refusal(&world, signature, &arguments), Some(InputLengthsUnequal));
    }
}

#[test]
fn the_input_of_a_precompile_has_at_most_512_kib() {
    // Only a long slot has enough gas for so many bytes.
    let mut world = world(0x805);
    let settings = params::Settings { slot_ms: 12_000, ..params::settings(&world.chain.state) };
    change(&mut world.chain, |state| params::init_settings(state, &settings));

    let errors = [524_288, 524_289].map(|length| {
        let mut input = keccak(b"getHotkeyOwner(bytes32)").0[..4].to_vec();
        input.resize(length, 0);
        let message = Message {
            from: ME,
            to: n(0x805).last_chunk().copied().map(Address),
            input,
            ..Message::default()
        };
        error_of(&machine::run(&mut Overlay::new(&world.chain.state), world.now(), &message, 12_000_000))
    });
    assert_eq!(errors, [None, Some(InvalidPrecompileCall)]);
}

#[test]
fn under_425_a_network_with_only_the_first_precompiles_lacks_later_functions() {
    let chain = MemoryChain::new(&genesis_of(425).with_revision(Revision::FIRST)).expect("it builds");
    let mut world = World { chain, precompile: 0x805, checked: BTreeSet::new() };
    world.native("//Bob", &Call::Transfer { to: ME.account(), amount: Tao::whole(1_000) });

    let errors = [1, 0].map(|value| {
        world.native("//Bob", &Call::DevSetParam { netuid: None, param: ParamId::all_precompiles, value });
        refusal(&world, "getHotkeyOwner(bytes32)", &[n(1)])
    });
    assert_eq!(errors, [None, Some(InvalidPrecompileCall)]);
}

/// The reasons with which a function and a whole precompile revert that taonet leaves out.
fn reasons_of_left_out(chain: MemoryChain) -> [String; 2] {
    let mut world = World { chain, precompile: 0, checked: BTreeSet::new() };
    world.native("//Bob", &Call::Transfer { to: ME.account(), amount: Tao::whole(1_000) });
    [(0x804, "swapColdkey(bytes32)"), (0x814, "getGammaEnabled()")].map(|(precompile, signature)| {
        world.precompile = precompile;
        world.acts(ME, signature, &[n(1)])
    })
}

#[test]
fn what_is_left_out_reverts_with_an_error_that_names_taonet() {
    let reasons = reasons_of_left_out(chain());
    assert!(reasons.iter().all(|reason| reason.contains("taonet does not model")), "{reasons:?}");
}

#[test]
fn under_425_and_495_what_is_left_out_does_not_exist() {
    for runtime in [425, 495] {
        assert_eq!(
            reasons_of_left_out(chain_of(runtime)),
            [InvalidPrecompileCall.to_string(), String::new()]
        );
    }
}

#[test]
fn the_addresses_of_eip_55_have_valid_checksums() {
    for text in [
        "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed",
        "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359",
        "0xdbF03B407c01E7cD3CBea99509d93f8DDDC8C6FB",
        "0xD1220A0cf47c7B9Be7A2E6BA89F429762e7b9aDb",
    ] {
        assert!(Address::from_hex(text).is_some(), "{text}");
        assert!(Address::from_hex(&text.replacen('c', "C", 1).replacen('F', "f", 1)).is_none(), "{text}");
    }
}

#[test]
fn a_block_covers_only_the_gas_that_earlier_messages_have_left() {
    let chain = chain();
    let settings = params::settings(&chain.state);
    let with_gas = |gas_limit| {
        let message = Message {
            chain_id: 1337,
            to: Some(ME),
            max_fee: wei(Tao::new(10)),
            gas_limit,
            ..Message::default()
        };
        let bytes = contracts::sign([7; 32], 0, message).expect("a secret key");
        contracts::decode(chain.genesis(), &settings.limits, &bytes).expect("a transaction")
    };

    let first = with_gas(50_000);
    let mut state = Overlay::new(&chain.state);
    accounts::set_balance(&mut state, &first.body.signer, Tao::whole(1)).expect("below the cap");

    let mut budget = hooks::Budget::new(&settings);
    let ran =
        hooks::run(&mut state, crate::calls::tests::block(1), 0, &mut budget, &first, Tao::new(500_000));
    assert_eq!(ran.expect("it is valid").map(|ran| ran.result), Some(Ok(())));

    let left = settings.execution_gas() - 21_000;
    assert_eq!([left, left + 1].map(|gas| budget.covers(&with_gas(gas))), [true, false]);
}

#[test]
fn the_reason_of_a_revert_is_cut_to_256_characters() {
    for length in [256u16, 257] {
        let data = [&keccak(b"Error(string)").0[..4], &n(32), &n(length), &[b'x'; 288]].concat();
        assert_eq!(abi::reason(&data), Some("x".repeat(256)));
    }
}
