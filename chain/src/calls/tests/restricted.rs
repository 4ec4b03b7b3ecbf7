//! Tests of `restrict_dev`. //Alice is the sudo key.

use super::*;
use crate::{
    BlockError,
    extrinsic::SPEC_VERSION,
    params::revisions::Revision,
    testing::{chain_of_revision, extrinsic},
};
use parity_scale_codec::{Compact, Encode};
use std::assert_matches;

const REFUSED: Result<(), InvalidTransaction> = Err(InvalidTransaction::DevelopmentRestricted);

fn restricted() -> MemoryChain {
    let mut genesis = dev_genesis();
    genesis.params.insert("restrict_dev".to_owned(), true.into());
    MemoryChain::new(&genesis).expect("the genesis builds")
}

/// The result of a call in the next block; `None` if the block does not take it.
fn execute(chain: &mut MemoryChain, signer: &str, call: Call) -> Option<Result<(), CallError>> {
    let transaction = signed(chain, signer, call);
    let (_, outcome) = chain.produce(vec![transaction]);
    outcome.receipts.first().map(|receipt| receipt.result)
}

#[test]
fn only_governance_gets_a_development_call_into_a_block() {
    let chain = restricted();

    for development in Call::one_of_each().filter(Call::is_development) {
        assert_eq!(admit(&chain.state, 1, &signed(&chain, "//Alice", development.clone())), Ok(()));

        let transaction = signed(&chain, "//Bob", development.clone());
        assert_eq!(admit(&chain.state, 1, &transaction), REFUSED, "{development:?}");
        assert_eq!(
            call(&mut Overlay::new(&chain.state), 1, "//Bob", &development),
            Err(CallError::BadOrigin)
        );

        // An authority cannot put it into a block of its own either.
        let (mut block, _) = chain.build(chain.draft(Vec::new()));
        block.transactions = vec![transaction];
        block.header.transactions_root = crate::block::transactions_root(&block.transactions);
        let applied = chain.clone().apply(&block);
        assert_matches!(applied, Err(BlockError::Transaction(0, InvalidTransaction::DevelopmentRestricted)));

        // Batches, proxies and proposals hold their calls as this type.
        let bytes = borsh::to_vec(&development).expect("encoding succeeds");
        assert!(borsh::from_slice::<Inner>(&bytes).is_err() && Inner::nested(development).is_none());
    }
}

#[test]
fn an_extrinsic_of_no_version_spends_the_money_of_another_account() {
    let chain = restricted();
    let force_transfer = ([5u8, 2, 0], account("//Alice"), 0u8, account(NOBODY), Compact(5_000u64)).encode();
    let in_sudo = [&[12, 0], &force_transfer[..]].concat();

    // Before version 6, an extrinsic runs like a native transaction.
    for version in [5, SPEC_VERSION] {
        for call in [&force_transfer, &in_sudo] {
            let transaction = extrinsic(&chain, "//Bob", version, call);
            assert!(admit(&chain.state, 1, &transaction).is_err(), "version {version}");
            assert_eq!(chain.build(chain.draft(vec![transaction])).0.transactions, []);
        }

        let mut governed = chain.clone();
        governed.produce(vec![extrinsic(&chain, "//Alice", version, &in_sudo)]);
        assert_eq!(accounts::balance(&governed.state, &account(NOBODY)), Tao::new(5_000));
    }
}

#[test]
fn a_network_of_any_revision_is_closed_within_the_block_and_only_governance_opens_it() {
    for revision in Revision::all() {
        let mut chain = chain_of_revision(revision);
        let close = signed(&chain, "//Alice", Call::DevRestrict { enabled: true });
        let late = signed(&chain, "//Bob", fund(NOBODY, 7_000));
        assert_eq!(chain.produce(vec![close.clone(), late]).0.transactions, [close]);

        // The right moves with the role.
        assert_eq!(execute(&mut chain, "//Alice", Call::HandOver { to: account("//Bob") }), Some(Ok(())));
        assert_eq!(execute(&mut chain, "//Bob", Call::DevRestrict { enabled: false }), None);
        assert_eq!(execute(&mut chain, "//Bob", Call::AcceptGovernance), Some(Ok(())));
        assert_eq!(execute(&mut chain, "//Alice", fund(NOBODY, 7_000)), None);

        assert_eq!(execute(&mut chain, "//Bob", Call::DevRestrict { enabled: false }), Some(Ok(())));
        assert_eq!(execute(&mut chain, "//Alice", fund(NOBODY, 7_000)), Some(Ok(())));
    }
}

#[test]
fn a_stored_block_that_tried_the_number_of_the_parameter_keeps_its_result() {
    let param = ParamId::restrict_dev;

    for set in [Call::SetParam { netuid: None, param, value: 1 }, dev_set(None, "restrict_dev", 1)] {
        assert_eq!(execute(&mut chain(), "//Alice", set), Some(Err(CallError::InvalidValue)));
    }
}
