//! Blocks that are executed again: their movements of TAO, and the precompiles of networks that 0.1.0 stored.

use super::wallet::*;
use std::collections::BTreeMap;
use taonet_chain::{
    BatchMode, Block, Body, Call, CallError, Inner, Keypair, Transaction,
    contracts::{self, Address, Message, wei},
    execute::movements,
    ledger::accounts,
    memory::MemoryChain,
    params::{ParamId, revisions::Revision, runtimes::Runtime},
    state::movements::Movement,
};
use taonet_subnets::amount::{Alpha, Tao};

/// Applies a block, and checks that its movements lead from the balances before it to those after it.
pub(crate) fn apply_explained(chain: &mut MemoryChain, block: &Block) -> taonet_chain::Outcome {
    let all = movements(&chain.network, &chain.state, block).expect("the block is valid");
    let mut balances = BTreeMap::from_iter(accounts::balances(&chain.state).into_iter().map(units));
    let mut add = |who, amount: i128| *balances.entry(who).or_default() += amount;
    for movement in &all {
        match *movement {
            Movement::Transfer { from, to, amount } => {
                add(from, -i128::from(amount.units()));
                add(to, amount.units().into());
            }
            Movement::Deposit { who, amount } => add(who, amount.units().into()),
            Movement::Withdraw { who, amount } | Movement::Removed { account: who, dust: amount } => {
                add(who, -i128::from(amount.units()));
            }
            _ => {}
        }
    }
    let outcome = chain.apply(block).expect("the block is valid");
    balances.retain(|_, balance| *balance != 0);
    assert_eq!(balances, BTreeMap::from_iter(accounts::balances(&chain.state).into_iter().map(units)));
    let parts = all.iter().filter(|movement| **movement == Movement::EndOfPart).count();
    assert_eq!(parts, 1 + block.transactions.len());
    outcome
}

fn units<T>((account, balance): (T, Tao)) -> (T, i128) {
    (account, balance.units().into())
}

fn by(chain: &mut MemoryChain, signer: &str, call: Call) -> Result<(), CallError> {
    let (key, genesis) = (Keypair::from_uri(signer).expect("a URI"), chain.genesis());
    let (signer, nonce) = (key.account(), accounts::nonce(&chain.state, &key.account()));
    let body = Body { signer, nonce, genesis, valid_from: 0, valid_until: u64::MAX, tip: Tao::ZERO, call };
    let (block, _) = chain.build(chain.draft(vec![Transaction::sign(&key, body)]));
    apply_explained(chain, &block).receipts[0].result
}

#[test]
fn movements_explain_the_balances_after_sales_refunds_guards_and_failures() {
    let mut chain = MemoryChain::new(&genesis()).expect("it builds");
    let (hotkey, netuid) = (account("//val-a"), 1);
    let pay = |tao| Call::Transfer { to: account("//new"), amount: Tao::whole(tao) };
    let batch = |mode| {
        let calls = [pay(1), pay(20_000_000)].map(|call| Inner::new(call).expect("an ordinary call"));
        Call::Batch { calls: calls.to_vec(), mode }
    };
    for (signer, call, result) in [
        ("//Bob", Call::AddStake { hotkey, netuid, amount: Tao::whole(50) }, Ok(())),
        ("//Bob", Call::RemoveStake { hotkey, netuid, amount: Alpha::whole(5) }, Ok(())),
        ("//Bob", batch(BatchMode::All), Err(CallError::InsufficientBalance)),
        ("//Bob", batch(BatchMode::Force), Ok(())),
        ("//new", Call::TransferAll { to: account("//Bob"), keep_alive: false }, Ok(())),
        ("//Bob", Call::SetGuard { daily: Some(Tao::whole(10)), rescuer: None }, Ok(())),
        ("//Bob", pay(2), Ok(())),
        ("//Bob", pay(20), Err(CallError::GuardLimitExceeded)),
        ("//Alice", Call::DissolveNetwork { netuid }, Ok(())),
    ] {
        assert_eq!(by(&mut chain, signer, call.clone()), result, "{call:?}");
    }
}

#[test]
fn a_network_of_the_first_version_has_its_precompiles_until_governance_allows_all() {
    let mut first = genesis().with_runtime(Runtime::FIRST).with_revision(Revision::FIRST);
    first.params.remove("all_precompiles");
    let mut chain = MemoryChain::new(&first).expect("it builds");
    let at = |number| Address(*word(number).last_chunk().expect("20 bytes"));
    let send = |chain: &mut MemoryChain, number, input, value| {
        let message = Message { value: wei(Tao::whole(value)), ..message(Some(at(number)), input) };
        chain.produce(vec![signed(chain, 0, message)]).1.receipts[0].result
    };
    let old = || input("getKappa(uint16)", &[word(1)]);
    let new = || input("getOwnerCutAutoLockEnabled(uint16)", &[word(1)]);
    assert_eq!(send(&mut chain, 0x803, old(), 0), Ok(()));
    assert_eq!(send(&mut chain, 0x803, new(), 0), Err(CallError::ContractReverted));
    assert_eq!(send(&mut chain, 0x811, Vec::new(), 1), Ok(()));
    assert_eq!(accounts::balance(&chain.state, &at(0x811).account()), Tao::whole(1));
    assert!(contracts::code(&chain.state, at(0x811)).is_empty());

    let allow = Call::SetParam { netuid: None, param: ParamId::all_precompiles, value: 1 };
    assert_eq!(by(&mut chain, "//Alice", allow), Ok(()));
    assert_eq!(send(&mut chain, 0x803, new(), 0), Ok(()));
    assert_eq!(send(&mut chain, 0x811, Vec::new(), 1), Err(CallError::ContractReverted));
}
