//! Events: everything that can be observed in a block (economics.md section 6).
//!
//! Rules:
//! 1. Names and fields match subtensor, so that Bittensor's tools and test vectors work here. This chain's additions
//!    include the events `PricePaid` and `NeuronRemoved`, and the amounts in `RootClaimed`.
//! 2. A block first emits the events of its per-block logic ([`crate::step`]), and then the events of each transaction.
//! 3. The number of an event never changes, because the number is hashed into block headers and stored by nodes.
//! 4. Subtensor has an event for each parameter, such as `TempoSet`. Here they share [`Event::ParamSet`], so that a new
//!    parameter needs no new variant. Clients still see subtensor's names ([`Event::public_name`]). A receipt holds the
//!    parameter's number and raw value, so changing its name or its text form changes no hash.
//!
//! The tests read the source of [`Event`] and compare it with docs/book/events.md, so a change here needs one there.

use crate::{
    authority::ConsensusMode,
    call::{ProxyType, RootClaimType},
    crypto::{AccountId, Hash},
    error::CallError,
    extensions::{
        drand::RevealFailure,
        evm::ethereum::{Address, as_hex},
    },
    params::Setting,
};
use borsh::{BorshDeserialize, BorshSerialize};
use serde::Serialize;
use taonet_subnets::amount::{Alpha, Tao};

/// Generates the enums `Event` and `EventKind`. A row is written like a variant of an enum.
macro_rules! events {
    ($(
        $(#[$doc:meta])* $event:ident $({ $($(#[$option:meta])* $field:ident: $type:ty),* $(,)? })? $(($inner:ty))?
        = $number:literal,
    )*) => {
        /// Something that happened in a block.
        #[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
        #[borsh(use_discriminant = true)]
        #[repr(u8)]
        #[allow(missing_docs)]
        pub enum Event {
            $($(#[$doc])* $event $({ $($(#[$option])* $field: $type),* })? $(($inner))? = $number),*
        }

        impl Event {
            /// The name of the event, the name of the field and its type, for all named fields of all events.
            pub const FIELDS: &[[&str; 3]] =
                &[$($($([stringify!($event), stringify!($field), stringify!($type)],)*)?)*];
        }

        /// An event without its fields, for code that gets or requests events by their names or numbers.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum EventKind {
            $($(#[$doc])* $event = $number),*
        }

        impl EventKind {
            /// Every kind of event.
            pub const ALL: &[EventKind] = &[$(EventKind::$event),*];

            /// The name of the variant.
            pub const fn name(self) -> &'static str {
                match self { $(EventKind::$event => stringify!($event)),* }
            }

            /// The index of the variant in the encoding.
            pub const fn number(self) -> u8 {
                self as u8
            }
        }
    };
}

events! {
    /// TAO moved between two accounts.
    Transfer { from: AccountId, to: AccountId, amount: Tao } = 0,
    /// A call of a batch failed, so the calls after it were not made.
    BatchInterrupted { index: u32, error: CallError } = 1,
    /// A call of a batch failed, and the batch continued.
    ItemFailed { index: u32, error: CallError } = 2,

    /// TAO was staked. `tao_in` includes the pool's fee.
    StakeAdded { coldkey: AccountId, hotkey: AccountId, tao_in: Tao, alpha_out: Alpha, netuid: u16, fee: Tao } =
        10,
    /// Stake was sold. `alpha_in` does not include the pool's fee.
    StakeRemoved {
        coldkey: AccountId,
        hotkey: AccountId,
        tao_out: Tao,
        alpha_in: Alpha,
        netuid: u16,
        fee: Alpha,
    } = 11,
    /// Stake worth `tao` moved to another hotkey or subnet.
    StakeMoved {
        coldkey: AccountId,
        origin_hotkey: AccountId,
        origin_netuid: u16,
        destination_hotkey: AccountId,
        destination_netuid: u16,
        tao: Tao,
    } = 12,
    /// Stake worth `tao` was given to another coldkey.
    StakeTransferred {
        origin_coldkey: AccountId,
        destination_coldkey: AccountId,
        hotkey: AccountId,
        origin_netuid: u16,
        destination_netuid: u16,
        tao: Tao,
    } = 13,
    /// Stake worth `tao` moved to another subnet.
    StakeSwapped {
        coldkey: AccountId,
        hotkey: AccountId,
        origin_netuid: u16,
        destination_netuid: u16,
        tao: Tao,
    } = 14,
    /// Alpha was destroyed and can be emitted again.
    AlphaRecycled { coldkey: AccountId, hotkey: AccountId, amount: Alpha, netuid: u16 } = 15,
    /// Alpha was destroyed permanently.
    AlphaBurned { coldkey: AccountId, hotkey: AccountId, amount: Alpha, netuid: u16 } = 16,
    /// `amount` TAO was used to buy alpha, and this alpha was burned.
    AddStakeBurn { netuid: u16, hotkey: AccountId, amount: Tao, alpha: Alpha } = 17,
    /// A coldkey chose its auto-stake hotkey on a subnet. The coldkey's mining earnings are staked with that hotkey.
    AutoStakeDestinationSet { coldkey: AccountId, netuid: u16, hotkey: AccountId } = 18,
    /// The incentive of the miner `hotkey` was staked with `destination`, the auto-stake hotkey of the miner's owner.
    AutoStakeAdded {
        netuid: u16,
        destination: AccountId,
        hotkey: AccountId,
        owner: AccountId,
        incentive: Alpha,
    } = 19,
    /// The take of a hotkey was raised. The take is in 65,535ths.
    TakeIncreased { coldkey: AccountId, hotkey: AccountId, take: u16 } = 20,
    /// The take of a hotkey was lowered. The take is in 65,535ths.
    TakeDecreased { coldkey: AccountId, hotkey: AccountId, take: u16 } = 21,

    /// A subnet was created. `mechanism` is always 1, which means that a pool sets the price.
    NetworkAdded { netuid: u16, mechanism: u16 } = 30,
    /// A subnet was started. Its emission begins in `block`.
    FirstEmissionBlockNumberSet { netuid: u16, block: u64 } = 31,
    /// A subnet was dissolved.
    NetworkRemoved { netuid: u16 } = 32,
    /// The token of a subnet got another symbol.
    SymbolUpdated { netuid: u16, symbol: String } = 33,
    /// The identity of a subnet was set.
    SubnetIdentitySet { netuid: u16 } = 34,
    /// The identity of a dissolved subnet was removed.
    SubnetIdentityRemoved { netuid: u16 } = 35,
    /// A subnet got another owner hotkey.
    SubnetOwnerHotkeySet { netuid: u16, hotkey: AccountId } = 36,
    /// The subnet with the lowest moving price is dissolved to make room for a new subnet. The coldkey `by` creates the
    /// new subnet.
    NetworkPruned { netuid: u16, name: String, moving_price: Tao, by: AccountId } = 37,

    /// A hotkey got a UID. Subnet 0 is root.
    NeuronRegistered { netuid: u16, uid: u16, hotkey: AccountId } = 40,
    /// The signer had too little TAO for the fee, so some of its stake was sold. `alpha` is the amount sold, and `tao`
    /// is what the block's author received.
    TransactionFeePaidWithAlpha { who: AccountId, netuid: u16, alpha: Alpha, tao: Tao } = 41,
    /// A hotkey lost its UID, because another hotkey took the slot or the subnet was trimmed. `score` is the removed
    /// hotkey's last emission. On root, `score` is that hotkey's stake instead.
    NeuronRemoved { netuid: u16, uid: u16, hotkey: AccountId, score: Alpha, replaced_by: Option<AccountId> } =
        42,
    /// The price of a registration, a subnet or a key swap was paid, in addition to the fee.
    PricePaid { who: AccountId, amount: Tao } = 43,
    /// A hotkey published its axon.
    AxonServed { netuid: u16, hotkey: AccountId } = 50,
    /// A hotkey published the address of its Prometheus metrics.
    PrometheusServed { netuid: u16, hotkey: AccountId } = 51,

    /// The weights of a validator were set, openly or by a reveal.
    WeightsSet { netuid: u16, mechanism: u8, uid: u16 } = 60,
    /// A validator committed a hash of its weights.
    WeightsCommitted { hotkey: AccountId, netuid: u16, mechanism: u8, hash: Hash } = 61,
    /// A validator revealed a commit.
    WeightsRevealed { hotkey: AccountId, netuid: u16, mechanism: u8, hash: Hash } = 62,
    /// A validator revealed several commits at once.
    WeightsBatchRevealed { hotkey: AccountId, netuid: u16, hashes: Vec<Hash> } = 63,
    /// A validator committed to encrypted weights, which can be opened once the beacon reaches `round`.
    TimelockedWeightsCommitted { hotkey: AccountId, netuid: u16, mechanism: u8, hash: Hash, round: u64 } = 64,
    /// A timelocked commit was opened and its weights were set.
    TimelockedWeightsRevealed { netuid: u16, mechanism: u8, hotkey: AccountId } = 65,
    /// The division of a subnet's emission among its mechanisms was set. The parts are in 65,535ths; `None` means equal
    /// parts.
    MechanismSplitSet { netuid: u16, split: Option<Vec<u16>> } = 66,
    /// The split of a subnet's alpha was set: burn, recycle, owner, validator and miner, in (2^64 - 1)ths.
    SubnetEmissionWeightsSet { netuid: u16, weights: Vec<u64> } = 219,

    /// An epoch ran and its emission was paid. The first epoch of a subnet has index 1.
    EpochRan { netuid: u16, index: u64, block: u64 } = 70,
    /// An epoch was deferred to the next block because this block already ran the maximum number of epochs.
    EpochDeferred { netuid: u16, from: u64, to: u64 } = 71,
    /// An epoch was skipped because a hotkey held two slots.
    EpochSkipped { netuid: u16, block: u64 } = 72,
    /// The miners of a subnet earned incentive in an epoch. `amounts` is indexed by UID.
    IncentiveAlphaEmittedToMiners { netuid: u16, amounts: Vec<Alpha> } = 73,
    /// The subnet's owner requested an early epoch.
    EpochTriggered { netuid: u16, by: AccountId, fires_at: u64 } = 74,
    /// A subnet's pool has paid this tax since the subnet's last epoch.
    PoolLiquidityTaxed { netuid: u16, start_block: u64, end_block: u64, tao_burned: Tao, alpha_burned: Alpha } = 75,

    /// A parameter of a subnet was set. If `netuid` is `None`, the parameter belongs to the network.
    ParamSet {
        netuid: Option<u16>,
        #[serde(flatten)]
        setting: Setting,
    } = 80,
    /// Governance replaced the list of appointed authorities.
    AuthoritiesSet { hash: Hash } = 81,
    /// A current or former authority was jailed.
    AuthorityJailed(AuthorityJailed) = 82,

    /// The root dividends of a coldkey were claimed, by a call or automatically. `tao` is the root stake gained from
    /// selling dividends. `alpha` is the sum of the dividends that were kept as alpha.
    RootClaimed { coldkey: AccountId, tao: Tao, alpha: Alpha } = 90,
    /// A coldkey chose what happens to its root dividends.
    RootClaimTypeSet {
        coldkey: AccountId,
        #[serde(rename = "type")]
        claim_type: RootClaimType,
    } = 91,

    /// More stake was locked.
    StakeLocked { coldkey: AccountId, hotkey: AccountId, netuid: u16, amount: Alpha } = 100,
    /// A lock was moved to another hotkey.
    LockMoved { coldkey: AccountId, origin_hotkey: AccountId, destination_hotkey: AccountId, netuid: u16 } =
        101,
    /// A coldkey chose whether its locks on a subnet are perpetual.
    PerpetualLockUpdated { coldkey: AccountId, netuid: u16, enabled: bool } = 102,
    /// A coldkey chose whether it rejects transfers of locked stake.
    RejectLockedAlphaUpdated { coldkey: AccountId, enabled: bool } = 103,
    /// A subnet got a new owner: the coldkey that owns the hotkey with the most conviction.
    SubnetOwnerChanged { netuid: u16, old_coldkey: AccountId, new_coldkey: AccountId } = 104,

    /// A hotkey requested new children. The request takes effect at the subnet's first epoch after `block`.
    SetChildrenScheduled { hotkey: AccountId, netuid: u16, block: u64, children: Vec<(u64, AccountId)> } =
        110,
    /// A hotkey got new children. Each child has a proportion of the stake (`u64::MAX` is 100%).
    SetChildren { hotkey: AccountId, netuid: u16, children: Vec<(u64, AccountId)> } = 111,
    /// The childkey take of a hotkey was set. The take is in 65,535ths.
    ChildKeyTakeSet { hotkey: AccountId, take: u16 } = 112,
    /// A root validator chose whether to lend its stake weight to the owners of new subnets.
    AutoParentDelegationEnabledSet { hotkey: AccountId, enabled: bool } = 113,

    /// The identity of a coldkey was set.
    ChainIdentitySet { coldkey: AccountId } = 120,
    /// A hotkey was replaced on all subnets.
    HotkeySwapped { coldkey: AccountId, old_hotkey: AccountId, new_hotkey: AccountId } = 121,
    /// A hotkey was replaced on one subnet.
    HotkeySwappedOnSubnet { coldkey: AccountId, old_hotkey: AccountId, new_hotkey: AccountId, netuid: u16 } =
        122,
    /// A coldkey announced the coldkey that will replace it.
    ColdkeySwapAnnounced { who: AccountId, new_coldkey_hash: Hash } = 123,
    /// A coldkey was replaced.
    ColdkeySwapped { old_coldkey: AccountId, new_coldkey: AccountId } = 124,
    /// The swap of a coldkey was disputed, so the coldkey is frozen.
    ColdkeySwapDisputed { coldkey: AccountId } = 125,
    /// Governance removed the swap announcement of a coldkey.
    ColdkeySwapReset { who: AccountId } = 126,
    /// A coldkey withdrew its swap announcement.
    ColdkeySwapCleared { who: AccountId } = 127,
    /// A hotkey published a commitment.
    Commitment { netuid: u16, who: AccountId } = 128,
    /// The new coldkey accepted an announced coldkey swap.
    ColdkeySwapAccepted { old_coldkey: AccountId, new_coldkey: AccountId } = 129,
    /// A coldkey agreed to replace `source_coldkey`, or withdrew its consent.
    ColdkeySwapAllowedFromSet { destination_coldkey: AccountId, source_coldkey: Option<AccountId> } = 119,

    /// A miner collected `amount` from a payment channel. After `fee` was deducted, the rest was used to buy `alpha`.
    PaymentCollected { netuid: u16, payer: AccountId, payee: AccountId, amount: Tao, fee: Tao, alpha: Alpha } =
        135,
    /// The notice period for closing a payment channel began. The payer can withdraw in block `closes_at` or later.
    ChannelClosing { netuid: u16, payer: AccountId, payee: AccountId, closes_at: u64 } = 136,
    /// The payer withdrew the remaining funds from a payment channel.
    ChannelClosed { netuid: u16, payer: AccountId, payee: AccountId, refund: Tao } = 137,

    /// A hotkey became a candidate in authority elections. `stake` is its stake on root.
    CandidateJoined { hotkey: AccountId, stake: Tao } = 140,
    /// A hotkey is no longer a candidate.
    CandidateLeft { hotkey: AccountId } = 141,
    /// A jailed authority was freed. It can be an authority again from the next era on.
    AuthorityUnjailed { authority: AccountId } = 142,
    /// Governance chose another consensus mode. It applies after `last_block`, the last block of this era.
    ConsensusModeSet { mode: ConsensusMode, last_block: u64 } = 143,
    /// The authorities of the next era were chosen. They take over from the next block on.
    EraStarted { era: u64, first_block: u64, mode: ConsensusMode, authorities: u16, hash: Hash } = 144,
    /// Too few accounts qualified as authorities, so the authority set and the consensus mode stay the same.
    ElectionFailed { mode: ConsensusMode, candidates: u16, needed: u16 } = 145,
    /// An authority signed conflicting messages, but was not jailed because no other authority is left to make blocks.
    LastAuthoritySpared { authority: AccountId, height: u64, burned: Tao } = 146,
    /// TAO was minted for an account of a development network.
    Funded { account: AccountId, amount: Tao } = 150,

    /// The role of governance was offered to an account. If `to` is `None`, the offer was withdrawn.
    GovernanceOffered { to: Option<AccountId> } = 160,
    /// The role of governance passed to another account.
    GovernanceChanged { from: AccountId, to: AccountId } = 161,
    /// The guardian (the key that can veto proposals) was set, or removed if `guardian` is `None`. `until` is the first
    /// block after the guardian's term.
    GuardianSet { guardian: Option<AccountId>, until: Option<u64> } = 162,
    /// A proposal was opened. Its votes are first counted in block `ends_at`.
    Proposed { proposal: u32, proposer: AccountId, deposit: Tao, ends_at: u64 } = 163,
    /// A vote was cast or changed. `voter` is a coldkey, or a hotkey that votes with the stake locked for it. `voice`
    /// is the voting power.
    Voted { proposal: u32, voter: AccountId, aye: bool, voice: Tao } = 164,
    /// A proposal passed the first count. It is executed in block `ends_at` if it still passes then.
    ProposalAccepted { proposal: u32, ends_at: u64 } = 165,
    /// The guardian vetoed a proposal that would replace the guardian. This veto does not end the proposal, but the
    /// proposal now needs more than half of all voting power.
    QuorumRaised { proposal: u32, quorum: Tao } = 166,
    /// A call of an accepted proposal failed, so none of its calls was made.
    ProposedCallFailed { proposal: u32, index: u32, error: CallError } = 167,
    /// A proposal ended. `refund` is the amount of the deposit that the proposer got back.
    ProposalEnded { proposal: u32, status: ProposalStatus, ayes: Tao, nays: Tao, refund: Tao } = 168,

    /// Safe mode began or was extended. `until` is the first block after safe mode. No event is emitted when safe mode
    /// expires.
    SafeModeEntered { by: AccountId, until: u64 } = 170,
    /// Governance ended safe mode early.
    SafeModeLeft { by: AccountId } = 171,
    /// A coldkey set its guard: a daily spending limit, and a rescuer key that can freeze the coldkey. Changes that
    /// loosen the guard apply only from `from_block` on.
    GuardSet { coldkey: AccountId, daily: Option<Tao>, rescuer: Option<AccountId>, from_block: u64 } = 172,
    /// A coldkey was frozen. `by` is the coldkey itself or its rescuer.
    ColdkeyFrozen { coldkey: AccountId, by: AccountId } = 173,

    /// An Ethereum transaction ended. `to` is the receiver, or the contract that was created. `reason` is the revert
    /// reason, if there is one.
    EthereumExecuted { hash: Hash, from: Address, to: Address, gas_used: u64, reason: String } = 180,
    /// A contract was deployed. `account` holds its TAO and stake.
    ContractCreated { address: Address, account: AccountId } = 181,
    /// A contract emitted an event of its own.
    ContractLog {
        address: Address,
        topics: Vec<Hash>,
        #[serde(serialize_with = "as_hex")]
        data: Vec<u8>,
    } = 182,

    // Only extrinsics emit these events.
    /// The sudo key made a call as root. `error` says why that call failed, if it did.
    Sudid { error: Option<CallError> } = 190,
    /// A call of an extrinsic's batch succeeded.
    ItemCompleted = 191,
    /// All calls of an extrinsic's batch succeeded.
    BatchCompleted = 192,
    /// An extrinsic's batch made all its calls, and some of them failed.
    BatchCompletedWithErrors = 193,

    /// A hotkey published a commitment with timelocked fields. `reveal_round` is the round of the first.
    TimelockCommitment { netuid: u16, who: AccountId, reveal_round: u64 } = 194,
    /// A timelocked field of a commitment was opened, and its payload was published.
    CommitmentRevealed { netuid: u16, who: AccountId } = 195,
    /// A timelocked field of a commitment could not be opened.
    CommitmentRevealFailed { netuid: u16, who: AccountId, reveal_round: u64, error: RevealFailure } = 196,
    /// Timelocked weights that were committed in the block `committed` will never take effect.
    TimelockedWeightsDropped {
        netuid: u16,
        mechanism: u8,
        hotkey: AccountId,
        committed: u64,
        error: CallError,
    } = 197,

    /// A proxy made a call in the name of `real`. `error` says why that call failed, if it did.
    ProxyExecuted { real: AccountId, error: Option<CallError> } = 201,
    /// `who` created the account `pure`, which has no key. The other fields are needed to remove it.
    PureCreated {
        pure: AccountId,
        who: AccountId,
        proxy_type: ProxyType,
        disambiguation_index: u16,
        height: u32,
        ext_index: u32,
    } = 202,
    /// A pure account lost all its proxies.
    PureKilled { pure: AccountId, spawner: AccountId, proxy_type: ProxyType, disambiguation_index: u16 } =
        203,
    /// A proxy announced a call that it will make for `real`.
    Announced { real: AccountId, proxy: AccountId, call_hash: Hash } = 204,
    /// `delegatee` became a proxy of `delegator`.
    ProxyAdded { delegator: AccountId, delegatee: AccountId, proxy_type: ProxyType, delay: u32 } = 205,
    /// `delegator` removed a proxy.
    ProxyRemoved { delegator: AccountId, delegatee: AccountId, proxy_type: ProxyType, delay: u32 } = 206,
    /// A real account chose whether it pays the fees of a delegate.
    RealPaysFeeSet { real: AccountId, delegate: AccountId, pays_fee: bool } = 207,
    /// `who` paid the fee instead of the signer.
    FeePaidBy { who: AccountId } = 208,
    /// An account made a remark. `hash` is the BLAKE2b-256 of its bytes.
    Remarked { sender: AccountId, hash: Hash } = 3,
    /// The sudo account set the free balance of an account.
    BalanceSet { who: AccountId, free: Tao } = 209,
    /// In a call for several subnets, the weights or the commit for this subnet failed.
    BatchWeightItemFailed { netuid: u16, error: CallError } = 210,
    /// A call with weights or commits for several subnets has tried them all.
    BatchWeightsCompleted { netuids: Vec<u16>, hotkey: AccountId } = 211,
    /// A neuron associated an Ethereum address with itself.
    EvmKeyAssociated { netuid: u16, hotkey: AccountId, evm_key: Address, block_associated: u64 } = 212,
    /// A subnet tracks the voting power of its validators.
    VotingPowerTrackingEnabled { netuid: u16 } = 213,
    /// A subnet will stop tracking voting power at its first epoch from this block on.
    VotingPowerTrackingDisableScheduled { netuid: u16, disable_at_block: u64 } = 214,
    /// A subnet stopped tracking voting power.
    VotingPowerTrackingDisabled { netuid: u16 } = 215,

    /// Root dividends worth `tao` entered the basket of a hotkey, and `shares` were issued to its root stakers.
    BasketDeposited { hotkey: AccountId, tao: Tao, shares: u64 } = 236,
    /// A coldkey bought `shares` of a basket for `tao`, which added `value` to the basket.
    BasketStakedIn { hotkey: AccountId, coldkey: AccountId, tao: Tao, value: Tao, shares: u64 } = 237,
    /// A coldkey turned its shares of a basket into `tao` of root stake.
    BasketClaimed { hotkey: AccountId, coldkey: AccountId, tao: Tao } = 238,
    /// A basket sold its whole holding on a subnet, because the holding was tiny or the subnet is dissolved.
    BasketHoldingConverted { hotkey: AccountId, netuid: u16, tao: Tao } = 239,
    /// Alpha of a basket was burned, because the pool did not buy it.
    BasketAlphaWrittenOff { hotkey: AccountId, netuid: u16, alpha: Alpha } = 240,
    /// A claim skipped some tiny holdings. The coldkey's part of them, worth `tao`, stays in the basket.
    BasketClaimDustSkipped { hotkey: AccountId, coldkey: AccountId, holdings: u32, tao: Tao } = 241,
    /// Stake worth `tao` was given to another coldkey, and moved to another hotkey.
    StakeAndHotkeyTransferred {
        origin_coldkey: AccountId,
        destination_coldkey: AccountId,
        origin_hotkey: AccountId,
        destination_hotkey: AccountId,
        origin_netuid: u16,
        destination_netuid: u16,
        tao: Tao,
    } = 242,

    // Choices of a subnet.
    /// More of a hotkey's stake became collateral. `total_locked` is all its collateral on the subnet.
    CollateralLocked { netuid: u16, hotkey: AccountId, locked: Alpha, total_locked: Alpha } = 224,
    /// The floor of a hotkey's collateral was set.
    MinCollateralSet { netuid: u16, hotkey: AccountId, min_locked: Alpha } = 225,
    /// A batch of a trim removed neurons of a subnet with Null consensus. The trim ends when `remaining <= target`.
    NullUidsPruningProgress { netuid: u16, target: u16, remaining: u16, removed: u16, cleared_commits: u32 } =
        226,
}

/// The phase of a proposal, or how it ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ProposalStatus {
    /// Voting is open, and the votes have not been counted yet.
    Voting,
    /// The proposal passed the first count of votes, and waits for the second count.
    Waiting,
    /// All its calls were made.
    Executed,
    /// It passed, but a call failed.
    Failed,
    /// It had too few votes at one of the two counts.
    Rejected,
    /// Its proposer ended it.
    Withdrawn,
    /// The guardian ended it.
    Vetoed,
    /// The list of open proposals was full, and a proposer with more voting power replaced this proposal.
    Replaced,
}

impl ProposalStatus {
    /// Whether holders can still vote.
    pub const fn is_open(self) -> bool {
        matches!(self, ProposalStatus::Voting | ProposalStatus::Waiting)
    }

    /// Its name in the API and on screens.
    pub fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }
}

/// A current or former authority was jailed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct AuthorityJailed {
    /// The authority.
    pub authority: AccountId,
    /// Its offense.
    pub cause: JailCause,
    /// The height of the offense.
    pub height: u64,
    /// The first block in which it can be freed.
    pub until: u64,
    /// The TAO that was burned as a punishment.
    pub burned: Tao,
}

/// The offense for which an authority is jailed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum JailCause {
    /// It signed two conflicting messages.
    #[serde(rename = "lie")]
    DoubleSign,
    /// It missed its turn to propose a block too many times in a row.
    MissedSlots,
}

impl JailCause {
    /// Its name in the API and on screens.
    pub const fn name(self) -> &'static str {
        match self {
            JailCause::DoubleSign => "lie",
            JailCause::MissedSlots => "missed slots",
        }
    }
}

impl Event {
    /// The Ethereum addresses in this event. Only contract events contain such addresses.
    pub fn addresses(&self) -> Vec<Address> {
        match *self {
            Event::EthereumExecuted { from, to, .. } => vec![from, to],
            Event::ContractCreated { address, .. } | Event::ContractLog { address, .. } => vec![address],
            _ => Vec::new(),
        }
    }

    /// The name of the event in subtensor, if it differs from the name of the variant. Subtensor has a separate event
    /// for each parameter.
    pub fn public_name(&self) -> Option<String> {
        match self {
            Event::ParamSet { setting, .. } => setting.event_name(),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests;
