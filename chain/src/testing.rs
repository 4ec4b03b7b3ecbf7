//! Shared test helpers: dev keys, a dev chain, and calls without signatures.
//!
//! These networks have the newest runtime and revision, as a new network does. A test of old behavior names its
//! version.

use crate::{
    AccountId, BlockContext, Body, Call, CallError, DevOptions, Event, Genesis, Keypair, Transaction,
    dispatch,
    extrinsic::{Edition, Extrinsic, SPEC_VERSION, TRANSACTION_VERSION, blake2_256},
    ledger::{accounts, tables},
    memory::MemoryChain,
    params::{
        revisions::{Revision, RuntimeName},
        runtimes::Runtime,
    },
    state::{MemoryState, Overlay},
};
use parity_scale_codec::{Compact, Encode};
use proptest::{
    prop_oneof,
    sample::select,
    strategy::{Just, Strategy},
};
use taonet_subnets::amount::Tao;

pub(crate) fn key(uri: &str) -> Keypair {
    Keypair::from_uri(uri).expect("a URI")
}

pub(crate) fn account(uri: &str) -> AccountId {
    key(uri).account()
}

/// The first byte of the keys of a table.
pub(crate) fn prefix(table: &str) -> u8 {
    tables().find(|info| info.name == table).expect("a table").prefix
}

/// The dev genesis.
pub(crate) fn dev_genesis() -> Genesis {
    Genesis::dev(DevOptions::default())
}

/// A dev chain at block 0.
pub(crate) fn chain() -> MemoryChain {
    MemoryChain::new(&dev_genesis()).expect("the preset builds")
}

/// The dev genesis under the runtime with this number.
pub(crate) fn genesis_of(runtime: u32) -> Genesis {
    dev_genesis().with_runtime(Runtime::up_to(runtime))
}

/// A dev chain under the runtime with this number, at block 0.
pub(crate) fn chain_of(runtime: u32) -> MemoryChain {
    MemoryChain::new(&genesis_of(runtime)).expect("the preset builds")
}

/// A dev chain of this revision, at block 0.
pub(crate) fn chain_of_revision(revision: Revision) -> MemoryChain {
    MemoryChain::new(&under(revision, dev_genesis())).expect("the preset builds")
}

/// `genesis` under this revision, and under the newest runtime that the revision has.
pub(crate) fn under(revision: Revision, genesis: Genesis) -> Genesis {
    genesis.with_runtime(RuntimeName::Latest.under(revision)).with_revision(revision)
}

/// Draws a revision for a property: the newest in half of the cases.
pub(crate) fn any_revision() -> impl Strategy<Value = Revision> {
    prop_oneof![Just(Revision::LATEST), select(Vec::from_iter(Revision::all()))]
}

/// The state of a dev chain at block 0.
pub(crate) fn dev_state() -> MemoryState {
    chain().state
}

/// Changes the state of a chain directly, without producing a block.
pub(crate) fn change(chain: &mut MemoryChain, change: impl FnOnce(&mut Overlay<'_>)) {
    let mut state = Overlay::new(&chain.state);
    change(&mut state);
    let changes = state.into_changes();
    chain.state.apply(&changes);
    chain.tree.apply(chain.tree.preview(&changes));
}

/// The next transaction of a signer, not yet signed.
pub(crate) fn body(chain: &MemoryChain, signer: &str, call: Call) -> Body {
    let nonce = accounts::nonce(&chain.state, &account(signer));
    let genesis = chain.genesis();
    let tip = Tao::ZERO;
    Body { signer: account(signer), nonce, genesis, valid_from: 0, valid_until: 100_000, tip, call }
}

/// The next transaction of a signer.
pub(crate) fn signed(chain: &MemoryChain, signer: &str, call: Call) -> Transaction {
    Transaction::sign(&key(signer), body(chain, signer, call))
}

/// The next transaction of a signer, as an extrinsic that never expires. `call` is in subtensor's encoding. A network
/// of runtime 608 takes only its own `spec_version`, so there that one counts.
pub(crate) fn extrinsic(chain: &MemoryChain, signer: &str, spec_version: u32, call: &[u8]) -> Transaction {
    let key = key(signer);
    let genesis = chain.genesis();
    let edition = Edition::of(&chain.state);
    let spec_version = if edition >= Edition::Runtime608 { edition.spec_version() } else { spec_version };
    // `CheckMetadataHash` is off: it adds a 0 to the extensions, and another one to what is signed.
    let off: &[u8] = if spec_version > SPEC_VERSION { &[0] } else { &[] };
    // The era (0 means that it never expires), the nonce and the tip.
    let extensions = (0u8, Compact(accounts::nonce(&chain.state, &key.account())), Compact(0u64)).encode();
    let extensions = [&extensions, off].concat();
    let signed =
        [call, &extensions, &(spec_version, TRANSACTION_VERSION, genesis, genesis).encode(), off].concat();
    // Substrate signs only the hash of a long payload.
    let signed = if signed.len() > 256 { blake2_256(&signed).0.to_vec() } else { signed };
    // 0x84 is "signed, version 4". The two zeros say that the signer is an account id and the signature is ed25519.
    let head = ([0x84u8, 0], key.account(), 0u8, key.sign_raw(&signed).0).encode();
    let bytes = [&head, &extensions, call].concat().encode();
    Transaction::from_extrinsic(Extrinsic { genesis, spec_version, birth: 0, birth_hash: genesis, bytes })
        .expect("a call of this network")
}

/// The context of a block whose author is `//Bob`.
pub(crate) fn block(number: u64) -> BlockContext {
    BlockContext { number, author: Some(account("//Bob")), parent_hash: Default::default() }
}

/// Executes a call of `signer` in block `number`.
pub(crate) fn call(
    state: &mut Overlay<'_>,
    number: u64,
    signer: &str,
    call: &Call,
) -> Result<Vec<Event>, CallError> {
    dispatch(state, &block(number), &account(signer), call)
}

/// Prepares the state for the call of a test case.
pub(crate) type Setup = fn(&mut Overlay<'_>);

/// A test case of `check_errors`: its name, the change of the state, the signer, the call, and the expected error.
pub(crate) type Row = (&'static str, Setup, &'static str, Call, CallError);

/// Checks that the call of each row fails in block `number` with the expected error, and that the call changes nothing.
pub(crate) fn check_errors(number: u64, rows: Vec<Row>) {
    check_errors_under(Revision::LATEST, number, rows);
}

/// Like [`check_errors`], for checks of which an old revision has its own copy.
pub(crate) fn check_errors_under_all_revisions(number: u64, rows: &[Row]) {
    Revision::all().for_each(|revision| check_errors_under(revision, number, rows.to_vec()));
}

fn check_errors_under(revision: Revision, number: u64, rows: Vec<Row>) {
    let base = chain_of_revision(revision).state;
    for (name, setup, signer, failing, error) in rows {
        let mut before = Overlay::new(&base);
        setup(&mut before);
        let mut after = Overlay::new(&base);
        setup(&mut after);
        assert_eq!(call(&mut after, number, signer, &failing), Err(error), "{name}, revision {revision}");
        assert_eq!(after.into_changes(), before.into_changes(), "{name}: the failed call changed the state");
    }
}
