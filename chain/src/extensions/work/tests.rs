//! Registration by proof of work: the proof, its age, the difficulty, and the way through the mempool.

use crate::{
    CallError::*,
    calls::tests::{properties::Bare, *},
    extensions::choices::tests::*,
    hooks,
    ledger::work,
    params::runtimes::Runtime,
};
use taonet_subnets::registration::work::{Challenge, meets};

const COLDKEY: &str = "//nobody";

const EASY: [(&str, &str); 3] =
    [("pow_registration_allowed", "true"), ("min_difficulty", "100"), ("difficulty", "100")];

fn challenge(hash: Hash, hotkey: &str) -> Challenge {
    Challenge::new(1, &hash.0, &account(hotkey).0, &account(COLDKEY).0)
}

/// A proof that meets a difficulty of 200.
fn proof(work_block: u64, hash: Hash, hotkey: &str) -> Call {
    let (nonce, seal) = challenge(hash, hotkey).solve(200, 0..u64::MAX).expect("a solution");
    Call::PowRegister { netuid: 1, work_block, nonce, work: Hash(seal), hotkey: account(hotkey) }
}

/// The hash that [`Bare`] gives a block.
fn hash_of(number: u64) -> Hash {
    Hash([(number + 1) as u8; 32])
}

fn on(number: u64, hotkey: &str) -> Call {
    proof(number, hash_of(number), hotkey)
}

fn prices(chain: &Bare) -> (u64, Tao) {
    (params::subnet(&chain.state, 1).difficulty, subnets::state_of(&chain.state, 1).expect("subnet 1").burn)
}

#[test]
fn each_way_to_register_raises_only_its_own_price() {
    let mut chain =
        network(&[EASY.as_slice(), &[("burn_half_life", "4"), ("collateral_lock_share", "50000")]].concat());
    let (_, burn) = prices(&chain);
    let registered = Event::NeuronRegistered { netuid: 1, uid: 8, hotkey: account("//new") };
    assert_eq!(chain.succeeds(COLDKEY, on(0, "//new")), [registered]);
    assert_eq!(stakes::owner(&chain.state, &account("//new")), Some(account(COLDKEY)));
    assert_eq!(prices(&chain), (126, burn));
    chain.succeeds("//Eve", Call::BurnedRegister { netuid: 1, hotkey: account("//newer") });
    assert!(prices(&chain).0 == 126 && prices(&chain).1 > burn);
    chain.next_block();
    assert_eq!(prices(&chain).0, 105, "126 falls by the fourth root of 2");
    chain.next_block();
    assert_eq!(prices(&chain).0, 100);
}

#[test]
fn errors() {
    let mut chain = network(&EASY[1..]);
    chain.refuses(COLDKEY, on(0, "//new"), SubNetRegistrationDisabled);
    chain.succeeds(OWNER, set("pow_registration_allowed", "true"));
    let (hotkey, work) = (account("//new"), Hash::ZERO);
    let unsolved = |netuid, nonce, work| Call::PowRegister { netuid, work_block: 0, nonce, work, hotkey };
    chain.refuses(COLDKEY, unsolved(ROOT, 0, work), RegistrationNotPermittedOnRootSubnet);
    chain.refuses(COLDKEY, unsolved(9, 0, work), SubnetNotExists);
    chain.refuses(COLDKEY, on(0, "//m1"), HotKeyAlreadyRegisteredInSubNet);
    chain.refuses(COLDKEY, on(1, "//new"), InvalidWorkBlock);
    chain.refuses(COLDKEY, unsolved(1, 0, work), InvalidSeal);
    chain.refuses("//Eve", on(0, "//new"), InvalidSeal);
    let seals = (0..).map(|nonce| (nonce, challenge(hash_of(0), "//new").seal(nonce)));
    let (nonce, weak) = { seals }.find(|(_, seal)| !meets(seal, 100)).expect("most seals are weak");
    chain.refuses(COLDKEY, unsolved(1, nonce, Hash(weak)), InvalidDifficulty);
    chain.refuses(COLDKEY, on(0, "//owner-hotkey"), NonAssociatedColdKey);
    chain.succeeds(COLDKEY, on(0, "//new"));
    chain.refuses(COLDKEY, on(0, "//newer"), TooManyRegistrationsThisBlock);

    chain.next_block();
    chain.edit(|state| crate::ledger::registration::replace(state, 1, 8, &account("//newer"), 2));
    chain.refuses(COLDKEY, on(0, "//new"), InvalidWorkBlock);
    chain.succeeds(COLDKEY, on(1, "//new"));
}

#[test]
fn a_proof_lasts_a_minute() {
    for (slot_ms, blocks) in [(12_000, 5), (60_000, 5), (250, 240), (1, 256)] {
        let mut genesis = genesis(&[EASY.as_slice(), &[("tempo", "0")]].concat());
        genesis.timing.slot_ms = slot_ms;
        let mut chain = start(&genesis);
        assert_eq!(work::window(&chain.state), blocks);
        (0..blocks).for_each(|_| drop(chain.next_block()));
        chain.refuses(COLDKEY, on(0, "//new"), InvalidWorkBlock);
        chain.succeeds(COLDKEY, on(1, "//new"));
    }
}

#[test]
fn one_way_stays_open() {
    let mut chain = network(&[]);
    for signer in [OWNER, "//Alice"] {
        chain.refuses(signer, set("registration_allowed", "false"), InvalidValue);
    }
    chain.succeeds(OWNER, set("pow_registration_allowed", "true"));
    chain.succeeds(OWNER, set("registration_allowed", "false"));
    chain.refuses(OWNER, set("pow_registration_allowed", "false"), InvalidValue);
    chain.refuses(
        "//Eve",
        Call::BurnedRegister { netuid: 1, hotkey: account("//new") },
        SubNetRegistrationDisabled,
    );
}

/// Whether a subnet that takes proofs of work emits, with the burn as a second way and then without it.
fn emits(runtime: &Runtime) -> [bool; 2] {
    let mut chain = start(&genesis_under(runtime, &EASY));
    let pending = |chain: &Bare| subnets::state_of(&chain.state, 1).expect("subnet 1").pending.server;
    ["true", "false"].map(|allows_burn| {
        chain.succeeds(OWNER, set("registration_allowed", allows_burn));
        let before = pending(&chain);
        chain.next_block();
        pending(&chain) > before
    })
}

#[test]
fn a_subnet_that_takes_only_proofs_does_not_emit() {
    assert_eq!(emits(Runtime::LATEST), [true, false]);
}

#[test]
fn under_495_a_subnet_that_takes_only_proofs_keeps_emitting() {
    assert_eq!(emits(Runtime::up_to(495)), [true, true]);
}

/// The SDK works on the newest block, also if that block has a registration.
#[test]
fn the_mempool_takes_a_proof_on_its_head_from_a_coldkey_without_tao() {
    let mut chain = MemoryChain::new(&genesis(&EASY)).expect("the genesis builds");
    for hotkey in ["//new", "//newer"] {
        let (height, id) = (chain.head.height, chain.head.id);
        let forged = signed(&chain, COLDKEY, proof(height, Hash::ZERO, hotkey));
        let solved = signed(&chain, COLDKEY, proof(height, id, hotkey));
        assert!(hooks::contradicts(&chain.head, &forged) && !hooks::contradicts(&chain.head, &solved));
        assert_eq!(admit(&chain.state, height + 1, &solved), Ok(()));
        let (_, outcome) = chain.produce(vec![forged, solved]);
        assert_eq!(
            Vec::from_iter(outcome.receipts.iter().map(|one| (one.result, one.fee))),
            [(Ok(()), Tao::ZERO)]
        );
        assert!(neurons::uid(&chain.state, 1, &account(hotkey)).is_some());
    }
    let forged = signed(&chain, COLDKEY, proof(1, Hash::ZERO, "//third"));
    assert_eq!(admit(&chain.state, 3, &forged), Err(InvalidTransaction::Call(InvalidSeal)));
}

#[test]
fn the_mempool_refuses_a_proof_for_which_no_block_has_room() {
    network(&EASY).limit([1, 0], TooManyRegistrationsThisBlock, |chain, most| {
        chain.given(&format!("max_registrations_per_block={most}"));
        crate::calls::try_call(&chain.state, &chain.block, &account(COLDKEY), &on(0, "//new"))
    });
}
