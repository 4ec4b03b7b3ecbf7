//! One run that uses every extension, with the state root and the receipts that version 0.1.0 computed for it. Nodes
//! execute stored blocks again, so these results must never change.

use super::*;
use crate::{
    block::list_root,
    contracts::{self, Address, Message},
    ethereum::{DEV_CHAIN_ID, DEV_KEYS, keccak},
    event::ProposalStatus,
    ledger::{channels::Channel, governance::HOLDERS, proposals, swaps::coldkey_hash},
    roles::payments::ChannelView,
    testing::extrinsic,
};
use CallError::*;
use parity_scale_codec::{Compact, Encode};

const STATE_ROOT: &str = "6fc79aae39ba6e90d3ec3d40a8b8e51d2fb59bd364582635ee063ac61dcc40ce";
const RECEIPTS: &str = "f1187d27e5b9837e7ac6e71b3b66c2b2e055d8a593fd62ad54cb9c51e316a5a9";

/// The version of the metadata of 0.1.0.
const SPEC_VERSION: u32 = 5;

struct Run {
    chain: MemoryChain,
    /// The root of the receipts of each block.
    receipts: Vec<Hash>,
}

impl Run {
    fn block(&mut self, transactions: Vec<Transaction>) -> Vec<Receipt> {
        let (block, _) = self.chain.build(self.chain.draft(transactions));
        self.receipts.push(block.header.receipts_root);
        self.chain.apply(&block).expect("other nodes accept the block").receipts
    }

    fn wait(&mut self, blocks: u64) {
        (0..blocks).for_each(|_| drop(self.block(Vec::new())));
    }

    #[track_caller]
    fn include(&mut self, transaction: Transaction) -> Result<(), CallError> {
        assert_eq!(admit(&self.chain.state, self.chain.head.height + 1, &transaction), Ok(()));
        self.block(vec![transaction]).first().expect("the block includes the transaction").result
    }

    #[track_caller]
    fn tipped(&mut self, signer: &str, tip: Tao, call: Call) -> Result<(), CallError> {
        self.include(Transaction::sign(&key(signer), Body { tip, ..body(&self.chain, signer, call) }))
    }

    #[track_caller]
    fn ok(&mut self, signer: &str, call: Call) {
        assert_eq!(self.tipped(signer, Tao::ZERO, call), Ok(()));
    }

    /// Neither the mempool nor a block takes the transaction.
    #[track_caller]
    fn refused(&mut self, signer: &str, tip: Tao, call: Call, error: CallError) {
        let transaction = Transaction::sign(&key(signer), Body { tip, ..body(&self.chain, signer, call) });
        let admitted = admit(&self.chain.state, self.chain.head.height + 1, &transaction);
        assert_eq!((admitted, self.block(vec![transaction])), (Err(InvalidTransaction::Call(error)), vec![]));
    }

    fn set(&mut self, param: ParamId, value: i128) {
        self.ok("//Alice", Call::DevSetParam { netuid: None, param, value });
    }

    #[track_caller]
    fn extrinsic(&mut self, signer: &str, call: &[u8]) -> Result<(), CallError> {
        self.include(extrinsic(&self.chain, signer, SPEC_VERSION, call))
    }
}

fn send(to: AccountId, tao: u64) -> Call {
    Call::Transfer { to, amount: Tao::whole(tao) }
}

fn contracts(run: &mut Run) {
    let from = Address::from_hex(DEV_KEYS[0].0).expect("an address");
    let secret = hex::decode(&DEV_KEYS[0].1[2..]).expect("hex digits").try_into().expect("32 bytes");
    run.ok("//Alice", send(from.account(), 100));
    let staking = Address::from_hex("0x0000000000000000000000000000000000000805");
    let word = |number: u128| [[0; 16], number.to_be_bytes()].concat();
    let selector = &keccak(b"addStake(bytes32,uint256,uint256)").0[..4];
    let stake = [selector, &account("//val-a").0, &word(5_000_000_000), &word(1)].concat();
    // A contract that stores a word and logs, a precompile that stakes, and a creation that reverts.
    let messages = [
        (None, hex::decode("60076001555f5fa060015ff3").expect("hex digits"), true),
        (staking, stake, true),
        (None, hex::decode("5f5ffd").expect("hex digits"), false),
    ];
    for (nonce, (to, input, succeeds)) in (0..).zip(messages) {
        let (chain_id, gas_limit, max_fee) = (DEV_CHAIN_ID, 500_000, 20_000_000_000);
        let message = Message { chain_id, from, to, input, gas_limit, max_fee, ..Message::default() };
        let raw = contracts::sign(secret, nonce, message).expect("a key");
        let transaction =
            contracts::decode(run.chain.genesis(), &Default::default(), &raw).expect("it decodes");
        assert_eq!(run.include(transaction).is_ok(), succeeds);
    }
}

/// In 0.1.0, `Sudo.sudo` had no effect, and the sudo key had its rights with and without it.
fn extrinsics(run: &mut Run) {
    let transfer = |rao: u64| ([5u8, 3, 0], account("//Eve"), Compact(rao)).encode();
    let sudo = |call: Vec<u8>| [vec![12, 0], call].concat();
    let tempo = ([19u8, 30], 1u16, 30u16).encode();
    assert_eq!(run.extrinsic("//Bob", &sudo(transfer(7))), Ok(()));
    assert_eq!(run.extrinsic("//Bob", &sudo(tempo.clone())), Err(BadOrigin));
    assert_eq!(run.extrinsic("//Alice", &tempo), Ok(()));
    for (mode, result) in [(0, Ok(())), (2, Err(InsufficientBalance)), (4, Ok(()))] {
        let batch = [vec![11, mode, 3 << 2], transfer(1), transfer(u64::MAX), sudo(tempo.clone())].concat();
        assert_eq!(run.extrinsic("//Alice", &sudo(batch)), result);
    }
}

fn channels(run: &mut Run) {
    let channel = Channel { payer: account("//Charlie"), payee: account("//m1"), netuid: 1 };
    run.ok("//Charlie", send(channel.account(), 3));
    let view = ChannelView::read(&run.chain.state, run.chain.head.height, 0, channel);
    let voucher = Box::new(view.pay(&key("//Charlie"), None, Tao::whole(1), b"question"));
    let collect = Call::CollectPayment { payer: channel.payer, netuid: 1, voucher, limit: u64::MAX };
    run.ok("//m1", collect.clone());
    run.refused("//m1", Tao::ZERO, collect, NothingToCollect);
    let close = Call::CloseChannel { payee: channel.payee, netuid: 1 };
    run.ok("//Charlie", close.clone());
    run.wait(60);
    run.ok("//Charlie", close);
}

fn guards(run: &mut Run) {
    let (coldkey, hotkey, eve) = (account("//Ferdie"), account("//val-b"), account("//Eve"));
    run.ok("//Ferdie", send(eve, 99_999));
    run.ok("//Ferdie", Call::SetGuard { daily: Some(Tao::whole(10)), rescuer: Some(eve) });
    run.ok("//Ferdie", Call::TransferAll { to: eve, keep_alive: true });
    // The stake pays this fee.
    run.ok("//Ferdie", Call::RemoveStake { hotkey, netuid: 1, amount: Alpha::whole(1) });
    run.ok("//Eve", send(coldkey, 50));
    run.ok("//Ferdie", send(eve, 4));
    assert_eq!(run.tipped("//Ferdie", Tao::whole(1), send(eve, 6)), Err(GuardLimitExceeded));
    let calls = [3, 3].map(|tao| Inner::new(send(eve, tao)).expect("an ordinary call")).to_vec();
    run.ok("//Ferdie", Call::Batch { calls, mode: BatchMode::Force });
    run.refused("//Ferdie", Tao::whole(5), send(eve, 0), GuardLimitExceeded);
    run.ok("//Eve", Call::FreezeColdkey { coldkey });
    run.refused("//Ferdie", Tao::ZERO, send(eve, 0), ColdkeySwapDisputed);
    run.ok("//Alice", Call::ResetColdkeySwap { coldkey });
}

fn safe_mode(run: &mut Run) {
    let (remark, tip) = (Call::Remark { bytes: vec![1] }, Tao::new(600_000_000));
    run.ok("//Alice", Call::EnterSafeMode);
    run.refused("//Bob", Tao::ZERO, send(account("//Eve"), 1), SafeMode);
    assert_eq!(run.tipped("//Bob", tip, remark.clone()), Ok(()));
    run.refused("//Bob", tip, remark, TipTooHigh);
    run.ok("//Alice", Call::LeaveSafeMode);
}

fn key_swaps(run: &mut Run) {
    let (new_coldkey, new_hotkey) = (account("//new-cold"), account("//new-hot"));
    run.set(ParamId::coldkey_swap_delay, 4);
    run.ok("//Two", Call::SwapHotkey { hotkey: account("//m1"), new_hotkey, netuid: None });
    run.ok("//Two", Call::AnnounceColdkeySwap { new_coldkey_hash: coldkey_hash(&new_coldkey) });
    run.refused("//Two", Tao::ZERO, send(new_coldkey, 1), ColdkeySwapAnnounced);
    run.refused("//Two", Tao::ZERO, Call::SwapColdkeyAnnounced { new_coldkey }, ColdkeySwapTooEarly);
    run.wait(2);
    run.ok("//Two", Call::SwapColdkeyAnnounced { new_coldkey });
}

fn governance(run: &mut Run) {
    for (param, value) in
        [(ParamId::maturity_rate, 2), (ParamId::voting_period, 3), (ParamId::enactment_period, 3)]
    {
        run.set(param, value);
    }
    let hotkey = account("//val-c");
    run.ok("//One", Call::LockStake { hotkey, netuid: ROOT, amount: Alpha::whole(30_000) });
    run.ok("//One", Call::SetPerpetualLock { netuid: ROOT, enabled: true });
    run.wait(10);
    run.ok("//Alice", Call::HandOver { to: HOLDERS });
    let kappa = Inner::new(Call::SetParam { netuid: Some(1), param: ParamId::kappa, value: 7 });
    run.ok("//One", Call::Propose { calls: Vec::from_iter(kappa) });
    run.ok("//One", Call::Vote { proposal: 1, aye: true });
    run.wait(6);
    assert_eq!(
        proposals::proposal(&run.chain.state, 1).map(|one| one.status),
        Some(ProposalStatus::Executed)
    );
}

#[test]
fn a_run_with_every_extension_has_the_results_of_the_release() {
    let mut run = Run { chain: chain(), receipts: Vec::new() };
    for extension in [contracts, extrinsics, channels, guards, safe_mode, key_swaps, governance] {
        extension(&mut run);
    }
    assert_eq!(violations(&run.chain.state), []);
    let found = [run.chain.head.state_root, list_root(&run.receipts)].map(|hash| hex::encode(hash.0));
    assert_eq!(found, [STATE_ROOT, RECEIPTS]);
}
