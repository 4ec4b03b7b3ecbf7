//! A worst-case state and an example of every call. The cost test and the cost benchmark both use them.
//!
//! Rules:
//! 1. The state is built only by the chain's own code: a genesis, block steps, and ordinary calls.
//! 2. Every list that a call reads has its maximum length.

#[path = "latest.rs"]
pub(crate) mod latest;
#[path = "miners.rs"]
pub(crate) mod miners;
#[path = "newest.rs"]
pub(crate) mod newest;
#[path = "proxies.rs"]
mod proxies;

use taonet_chain::{
    AccountId, Authority, AxonInfo, BatchMode, BlockContext, Call, ConsensusMode, DevOptions, Event, Genesis,
    Hash, Inner, Keypair, PrometheusInfo, Reveal, RootClaimType,
    call::{Field, Identity, SubnetIdentity},
    dispatch, drand,
    genesis::{GenesisNeuron, GenesisStake, GenesisSubnet, ParamText},
    ledger::channels::Channel,
    ledger::{
        children::{MAX_PARENTS, MAX_PENDING},
        governance::HOLDERS,
        proposals::{MAX_DELEGATES, MAX_OPEN_PROPOSALS},
        stakes::MAX_HOTKEYS,
        swaps::coldkey_hash,
    },
    memory::MemoryChain,
    params::{Param, runtimes::Runtime},
    roles::payments::ChannelView,
    state::{MemoryState, Overlay, StateRead},
    step,
};
use taonet_subnets::amount::{Alpha, Tao};

/// The default limit on the number of subnets.
const SUBNETS: u16 = 128;

/// The block in which the calls are made.
pub(crate) const NOW: u64 = 150;

/// A call, its signer, and the calls that prepare it.
pub(crate) struct Row {
    pub(crate) signer: AccountId,
    pub(crate) call: Call,
    pub(crate) before: Vec<(AccountId, Call)>,
}

pub(crate) fn account(uri: &str) -> AccountId {
    Keypair::from_uri(uri).expect("a URI").account()
}

/// An account that is used nowhere else.
fn stranger(kind: u8, index: usize) -> AccountId {
    let index = u32::try_from(index).expect("the index fits in a u32").to_be_bytes();
    AccountId(std::array::from_fn(|at| if at == 0 { kind } else { index[at % 4] }))
}

pub(crate) fn block(number: u64) -> BlockContext {
    BlockContext { number, author: Some(account("//Bob")), parent_hash: Hash([number as u8; 32]) }
}

/// Executes a call without committing it. Returns the result and the number of changed keys.
pub(crate) fn execute(
    state: &dyn StateRead,
    signer: &AccountId,
    call: &Call,
) -> (Result<Vec<Event>, String>, usize) {
    let mut overlay = Overlay::new(state);
    let result = dispatch(&mut overlay, &block(NOW), signer, call);
    (result.map_err(|error| error.name().to_owned()), overlay.into_changes().len())
}

fn apply(state: &mut MemoryState, number: u64, signer: &AccountId, call: &Call) {
    let mut overlay = Overlay::new(state);
    dispatch(&mut overlay, &block(number), signer, call)
        .unwrap_or_else(|error| panic!("{call:?}: {error:?}"));
    let changes = overlay.into_changes();
    state.apply(&changes);
}

/// The state before a row's call.
pub(crate) fn prepared(crowded: &MemoryState, row: &Row) -> MemoryState {
    let mut state = crowded.clone();
    row.before.iter().for_each(|(signer, call)| apply(&mut state, NOW - 1, signer, call));
    state
}

/// A dev network with the maximum number of subnets, each with root dividends. Subnet 1 has no free slot, and every
/// list that a call reads is full or nearly full.
pub(crate) fn crowded() -> MemoryState {
    let mut state = MemoryChain::new(&genesis_of_425()).expect("it builds").state;
    // A second validator from which //Ferdie earns root dividends.
    let second = Call::AddStake { hotkey: account("//val-a"), netuid: 0, amount: Tao::whole(1_000) };
    apply(&mut state, 1, &account("//Ferdie"), &second);
    for hotkey in ["//val-a", "//val-b"] {
        for netuid in 1..=SUBNETS {
            let (uids, values) = ((3..8).collect(), vec![1; 5]);
            let vote = Call::SetWeights { netuid, uids, values, version_key: 0 };
            apply(&mut state, 1, &account(hotkey), &vote);
        }
    }
    lock_on_root(&mut state);
    for number in 1..NOW {
        if number == 100 {
            ask_for_children(&mut state, number, b'p', MAX_PARENTS);
        }
        let mut overlay = Overlay::new(&state);
        step::step(&mut overlay, &block(number));
        let changes = overlay.into_changes();
        state.apply(&changes);
    }
    ask_for_children(&mut state, NOW - 1, b'w', MAX_PENDING);
    // Fill the coldkeys' lists of hotkeys, but leave room for the one or two hotkeys that a call may add.
    for (kind, coldkey) in (b'A'..).zip(["//Alice", "//Two", "//Three", "//Ferdie"]) {
        own_hotkeys(&mut state, coldkey, kind, MAX_HOTKEYS - 4);
    }
    own_hotkeys(&mut state, "//Eve", b'E', MAX_HOTKEYS / 2 - 2);
    nominate(&mut state);
    state
}

/// Gives each governance delegate one decaying and one perpetual lock on root. The amounts grow with the index.
fn lock_on_root(state: &mut MemoryState) {
    for index in 0..2 * MAX_DELEGATES {
        let (coldkey, hotkey, tao) = (stranger(b'v', index), stranger(b'd', index / 2), 100 + index as u64);
        for call in [
            Call::DevFund { account: coldkey, amount: Tao::whole(300) },
            Call::TryAssociateHotkey { hotkey },
            Call::AddStake { hotkey, netuid: 0, amount: Tao::whole(tao) },
            Call::SetPerpetualLock { netuid: 0, enabled: index % 2 == 0 },
            Call::LockStake { hotkey, netuid: 0, amount: Alpha::whole(tao - 1) },
        ] {
            apply(state, 1, &coldkey, &call);
        }
    }
}

fn own_hotkeys(state: &mut MemoryState, coldkey: &str, kind: u8, count: usize) {
    for index in 0..count {
        apply(state, NOW - 1, &account(coldkey), &Call::TryAssociateHotkey { hotkey: stranger(kind, index) });
    }
}

/// 200 new coldkeys stake with `//val-b` on subnet 1 and lock part of that stake. Fifty of them also stake on root.
fn nominate(state: &mut MemoryState) {
    let hotkey = account("//val-b");
    for index in 0..200 {
        let coldkey = stranger(b'n', index);
        let fund = Call::Transfer { to: coldkey, amount: Tao::whole(3) };
        apply(state, NOW - 1, &account("//Two"), &fund);
        for netuid in if index < 50 { 0..2 } else { 1..2 } {
            apply(state, NOW - 1, &coldkey, &Call::AddStake { hotkey, netuid, amount: Tao::whole(1) });
        }
        let lock = Call::LockStake { hotkey, netuid: 1, amount: Alpha::new(1_000_000) };
        apply(state, NOW - 1, &coldkey, &lock);
    }
}

/// Runtime 425 allows the longest lists of hotkeys, parents and claims.
fn genesis_of_425() -> Genesis {
    genesis().with_runtime(Runtime::FIRST)
}

fn genesis() -> Genesis {
    let mut genesis = Genesis::dev(DevOptions::default());
    genesis.params.insert("all_precompiles".to_owned(), true.into());
    let values = [
        ("pending_childkey_cooldown", 0),
        ("coldkey_swap_delay", 0),
        ("coldkey_swap_reannounce_delay", 0),
        ("network_immunity_period", 5),
        ("subnet_limit", SUBNETS),
        ("num_root_claims", 0),
        ("maturity_rate", 10),
    ];
    genesis.params.extend(values.map(|(name, value)| (name.to_owned(), ParamText::from(value))));
    // At two epochs per block, this tempo is long enough for all 128 subnets to run their epochs.
    genesis.new_subnet.insert("tempo".to_owned(), ParamText::from(70));
    let first = &mut genesis.subnets[0];
    let nomination = |netuid: u16| GenesisStake {
        hotkey: account("//val-b"),
        coldkey: account("//Two"),
        alpha: Alpha::whole(100 + u64::from(netuid)),
    };
    let others = (2..=SUBNETS).map(|netuid| GenesisSubnet {
        netuid,
        owner: account("//One"),
        owner_hotkey: account("//val-c"),
        stakes: vec![nomination(netuid)],
        ..first.clone()
    });
    let others: Vec<GenesisSubnet> = others.collect();
    let miner = |index| GenesisNeuron {
        hotkey: stranger(b'm', index),
        coldkey: stranger(b'c', index),
        permit: false,
        history: None,
    };
    first.neurons.extend((first.neurons.len()..256).map(miner));
    genesis.subnets.extend(others);
    genesis
}

/// `count` new hotkeys request `//val-a` and `//val-b` as their children on subnet 1.
fn ask_for_children(state: &mut MemoryState, number: u64, kind: u8, count: usize) {
    for index in 0..count {
        let (coldkey, hotkey) = (stranger(kind + 1, index), stranger(kind, index));
        apply(state, number, &coldkey, &Call::TryAssociateHotkey { hotkey });
        let children = vec![(1, account("//val-a")), (1, account("//val-b"))];
        apply(state, number, &coldkey, &Call::SetChildren { hotkey, netuid: 1, children });
    }
}

fn row(signer: &str, call: Call) -> Row {
    Row { signer: account(signer), call, before: Vec::new() }
}

impl Row {
    fn after(mut self, signer: &str, call: Call) -> Row {
        self.before.push((account(signer), call));
        self
    }
}

/// Each row with the worst-case state of its runtime.
pub(crate) fn worlds() -> [(MemoryState, Vec<Row>); 4] {
    [
        (crowded(), rows()),
        (latest::crowded(), latest::rows()),
        (miners::crowded(), miners::rows()),
        (newest::crowded(), newest::rows()),
    ]
}

/// A row for each call of the first runtime.
pub(crate) fn rows() -> Vec<Row> {
    [
        money(),
        moves(),
        keys(),
        networks(),
        neurons(),
        weights(),
        governance(),
        swaps(),
        channels(),
        proposals(),
        protection(),
        proxies::rows(),
    ]
    .into_iter()
    .flatten()
    .collect()
}

fn proposals() -> Vec<Row> {
    let (voter, hotkey, proposal, aye) = (|index| stranger(b'v', index), stranger(b'd', 0), 1, true);
    let propose = || Call::Propose { calls: Inner::new(Call::LeaveSafeMode).into_iter().collect() };
    let with_full_list = |signer, call| {
        let mut before = vec![(account("//Alice"), Call::HandOver { to: HOLDERS })];
        before.extend((0..MAX_OPEN_PROPOSALS).map(|index| (voter(index), propose())));
        Row { signer, call, before }
    };
    vec![
        row("//Alice", Call::HandOver { to: HOLDERS }),
        row("//Eve", Call::AcceptGovernance).after("//Alice", Call::HandOver { to: account("//Eve") }),
        row("//Alice", Call::SetGuardian { guardian: Some(hotkey) }),
        with_full_list(voter(99), propose()),
        with_full_list(voter(99), Call::Vote { proposal, aye }),
        with_full_list(voter(99), Call::MoveLock { destination_hotkey: hotkey, netuid: 0 }),
        with_full_list(hotkey, Call::VoteAsHotkey { proposal, hotkey, aye }),
        with_full_list(voter(0), Call::FreezeColdkey { coldkey: voter(0) }),
        with_full_list(voter(0), Call::WithdrawProposal { proposal }),
        with_full_list(account("//Alice"), Call::VetoProposal { proposal }),
    ]
}

/// The calls for safe mode and guards (daily spending limits). Also repeats the calls that move money, this time with a
/// guard on the signer.
fn protection() -> Vec<Row> {
    let guard = || Call::SetGuard { daily: Some(Tao::MAX), rescuer: Some(account("//Eve")) };
    let mut rows: Vec<Row> = money().into_iter().chain(moves()).collect();
    for row in &mut rows {
        row.before.push((row.signer, guard()));
    }
    rows.extend([
        row("//Alice", Call::EnterSafeMode),
        row("//Alice", Call::LeaveSafeMode).after("//Alice", Call::EnterSafeMode),
        row("//Two", guard()).after("//Two", guard()),
        row("//Eve", Call::FreezeColdkey { coldkey: account("//Two") }).after("//Two", guard()),
    ]);
    rows
}

fn channels() -> Vec<Row> {
    let (payer, payee, netuid, amount) = (account("//Eve"), account("//m1"), 1, Tao::whole(1));
    let channel = Channel { payer, payee, netuid };
    let view =
        ChannelView::read(&MemoryChain::new(&genesis_of_425()).expect("it builds").state, 0, 0, channel);
    let voucher = Box::new(view.pay(&Keypair::from_uri("//Eve").expect("a URI"), None, amount, b""));
    let fill = Call::Transfer { to: channel.account(), amount };
    vec![
        row("//m1", Call::CollectPayment { payer, netuid, voucher, limit: u64::MAX })
            .after("//Eve", fill.clone()),
        row("//Eve", Call::CloseChannel { payee, netuid }).after("//Eve", fill),
    ]
}

fn money() -> Vec<Row> {
    let (hotkey, netuid, amount) = (account("//val-b"), 0, Tao::whole(10));
    let some = Alpha::whole(10);
    let pay = || Inner::new(Call::Transfer { to: account("//Eve"), amount }).expect("an ordinary call");
    vec![
        row("//Two", Call::Transfer { to: account("//Eve"), amount }),
        row("//Two", Call::TransferKeepAlive { to: account("//Eve"), amount }),
        row("//Two", Call::TransferAll { to: account("//Eve"), keep_alive: true }),
        row("//Two", Call::Batch { calls: vec![pay(), pay()], mode: BatchMode::Stop }),
        row("//Two", Call::Remark { bytes: vec![7; 300] }),
        row("//Two", Call::RemarkWithEvent { bytes: vec![7; 300] }),
        row("//Two", Call::AddStake { hotkey, netuid, amount }),
        row(
            "//Two",
            Call::AddStakeLimit { hotkey, netuid, amount, limit: 2_000_000_000, allow_partial: true },
        ),
        row("//Ferdie", Call::RemoveStake { hotkey, netuid, amount: some }),
        row(
            "//Ferdie",
            Call::RemoveStakeLimit { hotkey, netuid, amount: some, limit: 1, allow_partial: true },
        ),
        row("//Ferdie", Call::RemoveStakeFullLimit { hotkey, netuid, limit: None }),
        row("//Two", Call::UnstakeAll { hotkey, min_received: Tao::ZERO }),
        row("//Two", Call::UnstakeAllAlpha { hotkey, min_received: Tao::ZERO }),
        row("//Two", Call::AddStakeBurn { hotkey, netuid: 1, amount, limit: None }),
        row("//Two", Call::RecycleAlpha { hotkey, netuid: 1, amount: some }),
        row("//Two", Call::BurnAlpha { hotkey, netuid: 1, amount: some }),
        row("//Ferdie", Call::ClaimRoot { subnets: (1..=5).collect() }),
        row(
            "//Two",
            Call::SetRootClaimType {
                claim_type: RootClaimType::KeepSubnets { subnets: (0..4_096).collect() },
            },
        ),
        row("//Two", Call::LockStake { hotkey, netuid: 1, amount: some }),
        row("//Two", Call::SetPerpetualLock { netuid: 1, enabled: true }).after("//Two", lock()),
        row("//Two", Call::MoveLock { destination_hotkey: account("//val-a"), netuid: 1 })
            .after("//Two", lock()),
        row("//Two", Call::SetRejectLockedAlpha { enabled: false }),
    ]
}

fn lock() -> Call {
    Call::LockStake { hotkey: account("//val-b"), netuid: 1, amount: Alpha::whole(1) }
}

fn moves() -> Vec<Row> {
    let (hotkey, amount, min_received) = (account("//val-b"), Alpha::whole(10), Alpha::ZERO);
    let (origin_netuid, destination_netuid) = (0, 1);
    let to_other = Call::MoveStake {
        origin_hotkey: hotkey,
        destination_hotkey: account("//val-a"),
        origin_netuid,
        destination_netuid: 0,
        amount,
        min_received,
    };
    let destination_coldkey = account("//Eve");
    vec![
        row("//Ferdie", to_other),
        row(
            "//Ferdie",
            Call::MoveStakeLimit {
                origin_hotkey: hotkey,
                destination_hotkey: account("//val-a"),
                origin_netuid,
                destination_netuid,
                amount,
                limit: 0,
                allow_partial: true,
            },
        ),
        row(
            "//Ferdie",
            Call::TransferStakeAndHotkey {
                destination_coldkey,
                origin_hotkey: hotkey,
                destination_hotkey: account("//val-a"),
                origin_netuid,
                destination_netuid: 0,
                amount,
                min_received,
            },
        ),
        row(
            "//Ferdie",
            Call::TransferStake {
                destination_coldkey,
                hotkey,
                origin_netuid,
                destination_netuid,
                amount,
                min_received,
            },
        ),
        row("//Ferdie", Call::SwapStake { hotkey, origin_netuid, destination_netuid, amount }),
        row(
            "//Ferdie",
            Call::SwapStakeLimit {
                hotkey,
                origin_netuid,
                destination_netuid,
                amount,
                limit: 0,
                allow_partial: true,
            },
        ),
    ]
}

fn keys() -> Vec<Row> {
    let (hotkey, new) = (account("//val-a"), account("//new"));
    let own = || Call::TryAssociateHotkey { hotkey: new };
    let five = |part| (0..5).map(|index| (part, stranger(b'x', index))).collect();
    vec![
        row("//Two", own()),
        row("//Two", Call::SetColdkeyAutoStakeHotkey { netuid: 1, hotkey }),
        row("//Two", Call::IncreaseTake { hotkey: new, take: 9 }).after("//Two", own()),
        row("//Two", Call::DecreaseTake { hotkey: new, take: 9 }).after("//Two", own()),
        row("//Alice", Call::SetChildren { hotkey, netuid: 1, children: five(1) }),
        row("//Alice", Call::SetChildkeyTake { hotkey, netuid: 1, take: 9 }),
        row("//Alice", Call::SetAutoParentDelegationEnabled { hotkey, enabled: false })
            .after("//Alice", Call::RootRegister { hotkey }),
        row("//Alice", Call::SetIdentity { identity: Box::new(identity()) }),
    ]
}

fn identity() -> Identity {
    let (short, long) = ("s".repeat(256), "l".repeat(1_024));
    Identity {
        name: short.clone(),
        url: short.clone(),
        github_repo: short.clone(),
        image: long.clone(),
        discord: short,
        description: long.clone(),
        additional: long,
    }
}

fn subnet_identity() -> Box<SubnetIdentity> {
    let subnet_name = "s".repeat(256);
    Box::new(SubnetIdentity { subnet_name, description: "l".repeat(1_024), ..SubnetIdentity::default() })
}

fn networks() -> Vec<Row> {
    let (hotkey, netuid) = (account("//new"), 1);
    let create = || Call::RegisterNetwork { hotkey };
    let slow = Call::SetParam { netuid: Some(1), param: id("tempo"), value: 360 };
    vec![
        row("//Three", create()),
        row("//Three", Call::RegisterNetworkWithIdentity { hotkey, identity: Some(subnet_identity()) }),
        row("//Alice", Call::DissolveNetwork { netuid }),
        row("//Three", Call::StartCall { netuid: 2 })
            .after("//Alice", Call::DissolveNetwork { netuid: 2 })
            .after("//Three", create()),
        row("//Alice", Call::SetSubnetIdentity { netuid, identity: subnet_identity() }),
        row("//Alice", Call::UpdateSymbol { netuid, symbol: "ධ".to_owned() }),
        row("//Alice", Call::SetOwnerHotkey { netuid, hotkey }),
        row("//Alice", Call::TrimSubnet { netuid, max_n: 64 }),
        row("//Alice", Call::TriggerEpoch { netuid }).after("//Alice", slow),
        row("//Alice", Call::SetMechanismSplit { netuid, split: Some(vec![65_535]) }),
    ]
}

fn id(name: &str) -> taonet_chain::params::ParamId {
    Param::by_name(name).expect("a parameter").id
}

fn neurons() -> Vec<Row> {
    let (hotkey, netuid) = (account("//new"), 1);
    let axon = AxonInfo { version: 1, ip: 0x0808_0808, port: 80, ip_type: 4, protocol: 0 };
    let prometheus = PrometheusInfo { version: 1, ip: 0x0808_0808, port: 80, ip_type: 4 };
    let locked = |round| Field::Timelocked { encrypted: sealed(1_024), round };
    let work = Call::Register { netuid, block_number: 1, nonce: 0, work: Hash::ZERO, coldkey: hotkey };
    vec![
        row("//Two", Call::BurnedRegister { netuid, hotkey }),
        row("//Two", Call::RegisterLimit { netuid, hotkey, limit: Tao::whole(100) }),
        row("//Two", Call::DevRegisterAt { netuid, uid: 7, hotkey }),
        row("//Two", Call::RootRegister { hotkey }),
        row("//Two", work),
        row("//m1", Call::ServeAxon { netuid, axon }),
        row("//m1", Call::ServeAxonTls { netuid, axon, certificate: vec![7; 65] }),
        row("//m1", Call::ServePrometheus { netuid, prometheus }),
        row("//m1", Call::SetCommitment { netuid, fields: vec![Field::Raw(vec![7; 512]); 3] }),
        row("//m1", Call::SetCommitment { netuid, fields: [300, 301, 302].map(locked).into() }),
    ]
}

/// Bytes of this length in the format of the SDK.
fn sealed(length: usize) -> Vec<u8> {
    drand::seal(&[1; 32], &vec![7; length - drand::SEAL_BYTES]).expect("a ciphertext")
}

fn weights() -> Vec<Row> {
    let uids: Vec<u16> = (0..256).collect();
    let values = vec![1; 256];
    let reveal = Reveal { uids: uids.clone(), values: values.clone(), salt: vec![1], version_key: 0 };
    let hide = || Call::SetParam { netuid: Some(1), param: id("commit_reveal_enabled"), value: 1 };
    let (netuid, mechanism, version_key) = (1, 0, 0);
    vec![
        row("//val-a", Call::SetWeights { netuid, uids: uids.clone(), values: values.clone(), version_key }),
        row("//val-a", Call::SetMechanismWeights { netuid, mechanism, uids, values, version_key }),
        row("//val-a", Call::CommitWeights { netuid, mechanism, hash: Hash::ZERO }).after("//Alice", hide()),
        row("//val-a", Call::RevealWeights { netuid, mechanism, reveal: reveal.clone() }),
        row("//val-a", Call::BatchRevealWeights { netuid, reveals: vec![reveal; 10] }),
        row(
            "//val-a",
            Call::CommitTimelockedWeights {
                netuid,
                mechanism,
                commit: vec![7; 5_000],
                round: 1_000_000,
                version: 4,
            },
        )
        .after("//Alice", hide()),
        row(
            "//val-a",
            Call::CommitTimelockedWeights {
                netuid,
                mechanism,
                commit: sealed(5_000),
                round: 300,
                version: 4,
            },
        )
        .after("//Alice", hide()),
    ]
}

fn governance() -> Vec<Row> {
    let everyone = (0..64).map(|index| Authority { id: stranger(b'a', index), power: 1 }).collect();
    let (authority, hotkey) = (account("//Bob"), account("//val-a"));
    let inner =
        Inner::new(Call::Transfer { to: authority, amount: Tao::whole(1) }).expect("an ordinary call");
    vec![
        row("//Alice", Call::SetParam { netuid: Some(1), param: id("kappa"), value: 9 }),
        row("//Alice", Call::SetAlphaValues { netuid: 1, low: 2_000, high: 9_000 }).after(
            "//Alice",
            Call::DevSetParam { netuid: Some(1), param: id("liquid_alpha_enabled"), value: 1 },
        ),
        row("//Alice", Call::SetAuthorities { authorities: everyone }),
        row("//Alice", Call::SetConsensusMode { mode: ConsensusMode::Stake }),
        row("//Alice", Call::JoinAuthorities { hotkey }),
        row("//Alice", Call::LeaveAuthorities { hotkey }).after("//Alice", Call::JoinAuthorities { hotkey }),
        row("//Bob", Call::UnjailAuthority { authority }),
        row("//Alice", Call::DevFund { account: authority, amount: Tao::whole(1) }),
        row("//Alice", Call::DevSetParam { netuid: Some(1), param: id("kappa"), value: 9 }),
        row("//Alice", Call::DevImpersonate { account: authority, call: inner }),
        row("//Alice", Call::DevSetMovingPrice { netuid: 1, price: 1 << 32 }),
        row("//Alice", Call::DevSetSubnetOwner { netuid: 1, owner: authority }),
        row("//Alice", Call::DevRestrict { enabled: true }),
    ]
}

fn swaps() -> Vec<Row> {
    let (hotkey, new_hotkey, netuid) = (account("//val-b"), account("//new"), None);
    let (coldkey, new_coldkey) = (account("//Two"), account("//next"));
    let announce = || Call::AnnounceColdkeySwap { new_coldkey_hash: coldkey_hash(&new_coldkey) };
    vec![
        row("//Ferdie", Call::SwapHotkey { hotkey, new_hotkey, netuid }),
        row("//Ferdie", Call::SwapHotkeyV2 { hotkey, new_hotkey, netuid, keep_stake: false }),
        row("//Two", announce()),
        row("//Two", Call::SwapColdkeyAnnounced { new_coldkey })
            .after("//Two", announce())
            .after("//next", Call::AcceptColdkeySwap { old_coldkey: coldkey })
            .after("//next", Call::SetRejectLockedAlpha { enabled: false }),
        row("//next", Call::AcceptColdkeySwap { old_coldkey: coldkey }).after("//Two", announce()),
        row("//Two", Call::DisputeColdkeySwap).after("//Two", announce()),
        row("//Two", Call::ClearColdkeySwapAnnouncement).after("//Two", announce()),
        row("//Alice", Call::ResetColdkeySwap { coldkey }).after("//Two", announce()),
        row("//Alice", Call::SwapColdkey { old_coldkey: coldkey, new_coldkey }),
    ]
}
