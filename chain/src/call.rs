//! Calls: everything that an account can request.
//!
//! Rules:
//! 1. Each row of the `calls!` table below defines one call: its number, its name in subtensor, its fields, its cost,
//!    the proxies by which it can be made, and its flags. The module [`calls`](crate::calls) executes it.
//! 2. The number of a call never changes, because signed and stored transactions contain it.
//! 3. A unit of cost is about a microsecond of work. Fees and block limits are based on this unit. Some calls cost more
//!    for each stored entry that they move ([`cost_of_entries`](crate::fees::cost_of_entries)).
//!
//! A call is encoded as its number, followed by its fields in the order of its row. So the fields of an existing call
//! cannot change either. The type of a new field must implement `Argument` (`call/nesting.rs`). A new call also needs
//! an arm in `calls/dispatch.rs` and in `call/stake_flow.rs`, and a row in `extrinsic/calls/native.rs` of the Substrate
//! extension. "Add a call" in docs/contributing/recipes.md lists all steps.
//!
//! A *runtime*, such as 608, is a version of subtensor's rules. A *revision* is a version of taonet's own corrections
//! to them. A network's genesis fixes both.

mod filters;
mod nesting;
pub mod stake_flow;

pub(crate) use filters::Filter;
pub use filters::{ProxyType, SMALL_TRANSFER};
#[cfg(test)]
pub(crate) use nesting::MAX_CALL_DEPTH;
pub use nesting::{ActFor, Inner, InnerCalls};

use crate::{
    authority::{Authority, ConsensusMode},
    crypto::{AccountId, Hash, Signature},
    extensions::{
        drand,
        evm::ethereum::{Address, GAS_PER_COST, Message},
    },
    params::{ParamId, ROOT, availability::Availability},
};
use borsh::{BorshDeserialize, BorshSerialize};
use nesting::Argument;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, io, ops::RangeInclusive};
use taonet_subnets::amount::{Alpha, Tao};

/// A flag of a call.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Flag {
    /// The call has no fee. To prevent spam, few such calls that fail can enter a block.
    Free,
    /// The call exists on development networks only.
    Development,
    /// A coldkey can make the call even after it has announced a swap.
    DuringSwap,
    /// Anybody can make the call in safe mode. Safe mode is an emergency pause of all calls that move value.
    Safe,
    /// The call is administrative. In safe mode, only governance (the sudo account) can make it.
    Governing,
    /// A neuron signs the call with its hotkey.
    Hotkey,
    /// The call sets, commits or reveals a validator's weights. This implies `Hotkey`.
    Weights,
    /// Runtimes before 608 do not have the call, and their blocks do not take it.
    Since608,
}

/// Generates the enum `Call` and its methods from a table. A row has this form:
///
/// ```text
/// number subtensor_name Variant { fields } costs COST, by PROXY_GROUP, Flag, Flag;
/// ```
///
/// `COST` is an expression that can use the fields, by reference. `PROXY_GROUP` is a constant in `filters`.
macro_rules! calls {
    ($(
        $(#[$doc:meta])*
        $number:literal $name:ident $call:ident $({ $($field:ident: $type:ty),* })?
            costs $cost:expr, by $proxies:ident $(, $flag:ident)*;
    )*) => {
        /// Everything that an account can request.
        #[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
        #[borsh(use_discriminant = true)]
        #[repr(u8)]
        #[allow(missing_docs)]
        pub enum Call {
            $($(#[$doc])* $call $({ $($field: $type),* })? = $number),*
        }

        impl Call {
            /// All fields of all calls: the name of the call, the name of the field, and its type.
            pub const FIELDS: &[[&str; 3]] = &[$($($([stringify!($name), stringify!($field), stringify!($type)],)*)?)*];

            /// The name of the call in subtensor.
            pub const fn name(&self) -> &'static str {
                match self { $(Call::$call { .. } => stringify!($name)),* }
            }

            /// The work of the call, in units of about one microsecond.
            #[allow(unused_variables)]
            pub fn cost(&self) -> u64 {
                match self { $(Call::$call $({ $($field),* })? => $cost),* }
            }

            fn proxy_types(&self) -> &'static [ProxyType] {
                match self { $(Call::$call { .. } => filters::$proxies),* }
            }

            fn has(&self, flag: Flag) -> bool {
                let flags: &[Flag] = match self { $(Call::$call { .. } => &[$(Flag::$flag),*]),* };
                flags.contains(&flag)
            }

            /// Whether the call with this name sets, commits or reveals a validator's weights.
            pub fn is_about_weights(name: &str) -> bool {
                let flags: &[Flag] = match name { $(stringify!($name) => &[$(Flag::$flag),*],)* _ => &[] };
                flags.contains(&Flag::Weights)
            }

            /// Decodes the arguments of the call with this number. The call is inside `depth` other calls.
            fn read(reader: &mut impl io::Read, number: u8, depth: usize) -> io::Result<Call> {
                match number {
                    $($number => Ok(Call::$call $({ $($field: Argument::read(reader, depth)?),* })?),)*
                    _ => Err(io::Error::new(io::ErrorKind::InvalidData, "unknown call number")),
                }
            }
        }

        /// Invokes a macro with all calls, each written as `Variant { field, … }`. Code that treats every call alike
        /// is generated in this way, so that the list exists once.
        #[macro_export]
        macro_rules! with_all_calls {
            ($callback:ident) => { $callback! { $($call { $($($field),*)? })* } };
        }
    };
}

calls! {
    /// Moves TAO to another account.
    0 transfer Transfer { to: AccountId, amount: Tao } costs 100, by TRANSFER;
    /// Moves TAO to another account, unless the signer would be left below the existential deposit.
    1 transfer_keep_alive TransferKeepAlive { to: AccountId, amount: Tao } costs 100, by TRANSFER;
    /// Moves all TAO to another account. With `keep_alive`, the signer keeps the existential deposit.
    2 transfer_all TransferAll { to: AccountId, keep_alive: bool } costs 100, by TRANSFER;
    /// Makes several calls. A call with a large extra cost for stored entries (rule 3) fails inside a batch.
    3 batch Batch { calls: Vec<Inner>, mode: BatchMode } costs with_calls(100, calls), by BROAD;
    /// Does nothing, except that its bytes are recorded in the block.
    4 remark Remark { bytes: Vec<u8> } costs 100, by BROAD, Safe;
    /// Runs an Ethereum transaction ([`contracts`](crate::contracts)). The sender's Ethereum key signs it.
    5 ethereum_transact Ethereum { message: Box<Message> } costs message.gas_limit.div_ceil(GAS_PER_COST), by ONLY_ANY;
    /// Like `remark`, and emits `Remarked` with the hash of the bytes.
    6 remark_with_event RemarkWithEvent { bytes: Vec<u8> } costs 100, by BROAD, Safe, Since608;

    // Stake (staking.md sections 1 to 7 and 9). `limit` is a price in RAO per whole alpha. The call fails unless the
    // whole amount can trade within the limit. With `allow_partial`, it trades a part instead.

    /// Stakes TAO of the signer with a hotkey on a subnet.
    10 add_stake AddStake { hotkey: AccountId, netuid: u16, amount: Tao } costs 400 + on_root(*netuid), by STAKING;
    /// Stakes TAO up to a limit price.
    11 add_stake_limit AddStakeLimit {
        hotkey: AccountId, netuid: u16, amount: Tao, limit: u64, allow_partial: bool
    } costs 600 + on_root(*netuid), by STAKING;
    /// Sells stake for TAO.
    12 remove_stake RemoveStake { hotkey: AccountId, netuid: u16, amount: Alpha }
        costs 400 + on_root(*netuid), by STAKING;
    /// Sells stake down to a limit price.
    13 remove_stake_limit RemoveStakeLimit {
        hotkey: AccountId, netuid: u16, amount: Alpha, limit: u64, allow_partial: bool
    } costs 600 + on_root(*netuid), by STAKING;
    /// Sells the whole stake. If there is a limit price, the whole stake must sell within it.
    14 remove_stake_full_limit RemoveStakeFullLimit { hotkey: AccountId, netuid: u16, limit: Option<u64> }
        costs 600 + on_root(*netuid), by STAKING;
    /// Sells the signer's stake with a hotkey on every subnet that allows the sale. Fails if the proceeds are below
    /// `min_received`. The cost covers one trade on each of 128 subnets, the default maximum.
    15 unstake_all UnstakeAll { hotkey: AccountId, min_received: Tao } costs 128 * 400, by STAKING;
    /// Like `UnstakeAll`, but leaves root stake alone and stakes the TAO with the hotkey on root.
    16 unstake_all_alpha UnstakeAllAlpha { hotkey: AccountId, min_received: Tao } costs 128 * 400, by STAKING;
    /// Moves stake to another hotkey, another subnet, or both.
    17 move_stake MoveStake {
        origin_hotkey: AccountId, destination_hotkey: AccountId, origin_netuid: u16, destination_netuid: u16,
        amount: Alpha, min_received: Alpha
    } costs 800 + on_root(*origin_netuid) + on_root(*destination_netuid), by STAKING;
    /// Gives stake to another coldkey, on the same or another subnet.
    18 transfer_stake TransferStake {
        destination_coldkey: AccountId, hotkey: AccountId, origin_netuid: u16, destination_netuid: u16,
        amount: Alpha, min_received: Alpha
    } costs 800 + on_root(*origin_netuid) + on_root(*destination_netuid), by TRANSFER;
    /// Moves stake to another subnet, keeping the same hotkey.
    19 swap_stake SwapStake { hotkey: AccountId, origin_netuid: u16, destination_netuid: u16, amount: Alpha }
        costs 800 + on_root(*origin_netuid) + on_root(*destination_netuid), by STAKING;
    /// Like `SwapStake`, but with a price limit. `limit` is the lowest accepted value of
    /// `origin_price / destination_price`, multiplied by 10^9.
    20 swap_stake_limit SwapStakeLimit {
        hotkey: AccountId, origin_netuid: u16, destination_netuid: u16, amount: Alpha, limit: u64, allow_partial: bool
    } costs 800 + on_root(*origin_netuid) + on_root(*destination_netuid), by STAKING;
    /// Stakes TAO of the signer and burns the alpha that it buys.
    21 add_stake_burn AddStakeBurn { hotkey: AccountId, netuid: u16, amount: Tao, limit: Option<u64> }
        costs 800, by SPENDING;
    /// Destroys alpha of the signer so that it can be emitted again.
    22 recycle_alpha RecycleAlpha { hotkey: AccountId, amount: Alpha, netuid: u16 } costs 200, by SPENDING;
    /// Destroys alpha of the signer permanently.
    23 burn_alpha BurnAlpha { hotkey: AccountId, amount: Alpha, netuid: u16 } costs 200, by SPENDING;
    /// Makes the signer the owner of a hotkey that has no owner yet.
    24 try_associate_hotkey TryAssociateHotkey { hotkey: AccountId } costs 200, by BROAD;
    /// Chooses the hotkey to which the earnings of the signer's miners are staked.
    25 set_coldkey_auto_stake_hotkey SetColdkeyAutoStakeHotkey { netuid: u16, hotkey: AccountId } costs 200, by BROAD;
    /// Raises the part of dividends that a hotkey's owner keeps, in 65,535ths.
    26 increase_take IncreaseTake { hotkey: AccountId, take: u16 } costs 100, by BROAD;
    /// Lowers the part of dividends that a hotkey's owner keeps, in 65,535ths.
    27 decrease_take DecreaseTake { hotkey: AccountId, take: u16 } costs 100, by BROAD;

    // Subnets (registration.md sections 7 to 10).

    /// Creates a subnet at its lock cost. The hotkey gets UID 0.
    30 register_network RegisterNetwork { hotkey: AccountId } costs 10_000, by SPENDING;
    /// Starts a subnet, which enables emission and trading of its token.
    31 start_call StartCall { netuid: u16 } costs 200, by LEASE;
    /// Creates a subnet with an identity.
    32 register_network_with_identity RegisterNetworkWithIdentity {
        hotkey: AccountId, identity: Option<Box<SubnetIdentity>>
    } costs 10_000, by SPENDING;
    /// Lets the owner of a subnet set the subnet's identity.
    33 set_subnet_identity SetSubnetIdentity { netuid: u16, identity: Box<SubnetIdentity> } costs 200, by OWNER;
    /// Lets the owner of a subnet choose an unused symbol for its token. The cost covers reading the symbols of all
    /// subnets.
    34 update_symbol UpdateSymbol { netuid: u16, symbol: String } costs 500, by OWNER, Governing;
    /// Lets the sudo account dissolve a subnet.
    35 root_dissolve_network DissolveNetwork { netuid: u16 } costs 10_000, by CRITICAL, Governing;
    /// Lets the owner of a subnet request an early epoch (emission.md section 7).
    36 trigger_epoch TriggerEpoch { netuid: u16 } costs 200, by BROAD;
    /// Changes the owner hotkey of a subnet.
    38 set_sn_owner_hotkey SetOwnerHotkey { netuid: u16, hotkey: AccountId } costs 300, by ONLY_ANY, Governing;
    /// Lets the owner of a subnet lower its maximum number of UIDs to `max_n`. If there are too many neurons, the
    /// lowest earners are removed.
    39 sudo_trim_to_max_allowed_uids TrimSubnet { netuid: u16, max_n: u16 } costs 10_000, by OWNER, Governing;

    // Neurons (registration.md sections 2 to 6, peripherals.md section 1).

    /// Registers a hotkey on a subnet at the current price.
    40 burned_register BurnedRegister { netuid: u16, hotkey: AccountId } costs 1_000, by REGISTRATION;
    /// Makes a hotkey a member of the root network.
    41 root_register RootRegister { hotkey: AccountId } costs 1_000, by NON_TRANSFER;
    /// Registers a hotkey at the current price, unless the price is above `limit`.
    42 register_limit RegisterLimit { netuid: u16, hotkey: AccountId, limit: Tao } costs 1_000, by REGISTRATION;
    /// Registers the signing hotkey by proof of work on a recent block. `coldkey` becomes the hotkey's owner.
    43 register Register { netuid: u16, block_number: u64, nonce: u64, work: Hash, coldkey: AccountId }
        costs 1_000, by WORK, Free, Hotkey;
    /// Publishes the address of the signer's axon.
    50 serve_axon ServeAxon { netuid: u16, axon: AxonInfo } costs 100, by VALIDATE, Free, Safe, Hotkey;
    /// Publishes the address at which the signer serves Prometheus metrics.
    51 serve_prometheus ServePrometheus { netuid: u16, prometheus: PrometheusInfo }
        costs 100, by VALIDATE, Free, Safe, Hotkey;
    /// Like `ServeAxon`, but also publishes a certificate: one byte for the algorithm, followed by the public key.
    52 serve_axon_tls ServeAxonTls { netuid: u16, axon: AxonInfo, certificate: Vec<u8> }
        costs 100, by VALIDATE, Free, Safe, Hotkey;

    // Weights (yuma.md sections 9 and 10), signed by the validator's hotkey.

    /// Sets weights: a value for each UID. Only their proportions count.
    60 set_weights SetWeights { netuid: u16, uids: Vec<u16>, values: Vec<u16>, version_key: u64 }
        costs 200 + uids.len() as u64, by WEIGHTS, Free, Safe, Weights;
    /// Sets weights in one of several mechanisms.
    61 set_mechanism_weights SetMechanismWeights {
        netuid: u16, mechanism: u8, uids: Vec<u16>, values: Vec<u16>, version_key: u64
    } costs 200 + uids.len() as u64, by WEIGHTS, Free, Safe, Weights;
    /// Commits to weights by the hash of a [`Commitment`](taonet_subnets::yuma::submission::Commitment).
    62 commit_weights CommitWeights { netuid: u16, mechanism: u8, hash: Hash }
        costs 200, by WEIGHTS, Free, Safe, Weights;
    /// Reveals committed weights.
    63 reveal_weights RevealWeights { netuid: u16, mechanism: u8, reveal: Reveal }
        costs 300 + reveal.uids.len() as u64, by WEIGHTS, Free, Safe, Weights;
    /// Reveals several commits in mechanism 0. If one reveal fails, all fail. Each reveal is priced as if it had a
    /// weight for every UID. The call fails early if it has more reveals than the signer has commits.
    64 batch_reveal_weights BatchRevealWeights { netuid: u16, reveals: Vec<Reveal> }
        costs 200 + 400 * reveals.len() as u64, by WEIGHTS, Free, Safe, Weights;
    /// Commits to encrypted weights, which the chain decrypts by itself later. `commit` is a
    /// [`WeightsPayload`](taonet_subnets::yuma::submission::WeightsPayload), encrypted for `round` of the
    /// [`beacon`](crate::beacon) or in the format of [`drand`]. The cost includes the later decryption, unless
    /// the bytes are padded. Either way, a block opens only a limited number of commits.
    65 commit_timelocked_weights CommitTimelockedWeights {
        netuid: u16, mechanism: u8, commit: Vec<u8>, round: u64, version: u16
    } costs 700 + commit.len() as u64 / 16 + drand::Ciphertext::read(commit).map_or(0, |_| drand::COST),
        by WEIGHTS, Free, Safe, Weights;
    /// Lets the owner of a subnet divide its emission among its mechanisms. The parts are in 65,535ths; `None` means
    /// equal parts.
    66 set_mechanism_split SetMechanismSplit { netuid: u16, split: Option<Vec<u16>> } costs 200, by OWNER, Governing;
    /// Lets the owner of a subnet change some parts of the split of its alpha. `uids` are slots: 0 burn, 1 recycle,
    /// 2 owner, 3 validator, 4 miner. The parts are in (2^64 - 1)ths.
    190 set_subnet_emission_weights SetEmissionWeights { netuid: u16, uids: Vec<u16>, values: Vec<u64> }
        costs 200, by OWNER, Governing;
    /// Like `SetEmissionWeights`, but a slot that is left out becomes 0. The slots must be in ascending order.
    191 set_subnet_emission_weights_v2 SetEmissionSplit { netuid: u16, slots: Vec<(u16, u64)> }
        costs 200, by OWNER, Governing;

    // Governance by a single key, or by vote of the *holders*: the coldkeys that have locked stake on root. Subtensor
    // does not have these calls.

    /// Lets governance offer its role to another key or to the holders. The cost covers counting the holders' voting
    /// power.
    70 hand_over HandOver { to: AccountId } costs 5_000, by ONLY_ANY, Governing;
    /// Accepts an offer made with `HandOver`. The signer becomes governance.
    71 accept_governance AcceptGovernance costs 100, by ONLY_ANY, Safe;
    /// Lets governance name the *guardian*, a key that can veto proposals and enter safe mode.
    72 set_guardian SetGuardian { guardian: Option<AccountId> } costs 100, by ONLY_ANY, Governing;
    /// Proposes a list of calls for the holders to vote on. The proposer pays the cost of these calls in advance,
    /// because they are executed without a transaction.
    73 propose Propose { calls: Vec<Inner> } costs with_calls(10_000, calls), by ONLY_ANY, Safe;
    /// Votes with the signer's locked root stake. This overrides any `VoteAsHotkey` for that stake.
    74 vote Vote { proposal: u32, aye: bool } costs 500, by ONLY_ANY, Safe;
    /// Votes with all root stake that is locked for `hotkey`, except the stake of coldkeys that vote themselves. The
    /// hotkey or its owner signs.
    75 vote_as_hotkey VoteAsHotkey { proposal: u32, hotkey: AccountId, aye: bool } costs 500, by ONLY_ANY, Safe;
    /// Ends the signer's proposal.
    76 withdraw_proposal WithdrawProposal { proposal: u32 } costs 500, by ONLY_ANY, Safe;
    /// Lets the guardian veto a proposal.
    77 veto_proposal VetoProposal { proposal: u32 } costs 1_000, by ONLY_ANY, Safe;

    // Governance (parameters.md).

    /// Sets `alpha_low` and `alpha_high`, the bounds of a subnet's liquid alpha.
    79 sudo_set_alpha_values SetAlphaValues { netuid: u16, low: u16, high: u16 } costs 200, by OWNER, Governing;
    /// Sets a parameter of a subnet, or of the network if `netuid` is `None`. The value is in the parameter's own unit.
    80 set_param SetParam { netuid: Option<u16>, param: ParamId, value: i128 }
        costs if matches!(*param, ParamId::epoch_consensus) { 3_000 } else { 200 }, by BROAD, Governing;
    /// Lets the sudo account replace the appointed authorities. In authority mode, the new list applies from the next
    /// height on.
    81 set_authorities SetAuthorities { authorities: Vec<Authority> }
        costs 200 + 8 * authorities.len() as u64, by ONLY_ANY, Governing;

    // Safe mode (governance.md section 3) and spending limits ("guards"). Subtensor has no guards.

    /// Lets governance or the guardian pause all calls that move value, for a limited time.
    82 enter_safe_mode EnterSafeMode costs 100, by ONLY_ANY, Safe;
    /// Lets governance end safe mode early.
    83 leave_safe_mode LeaveSafeMode costs 100, by ONLY_ANY, Governing;
    /// Sets the signer's daily spending limit and its *rescuer*, a key that can freeze the account. The call also
    /// stores every subnet's alpha price, so that spent alpha can be counted in TAO.
    84 set_guard SetGuard { daily: Option<Tao>, rescuer: Option<AccountId> } costs 1_000, by ONLY_ANY, Safe;
    /// Freezes a coldkey until governance resets or swaps it; signed by the coldkey or its rescuer.
    85 freeze_coldkey FreezeColdkey { coldkey: AccountId } costs 1_500, by ONLY_ANY, Safe;

    // Root dividends (emission.md section 9) and locks (staking.md section 10).

    /// Claims the signer's root dividends of one to five subnets, or from all baskets if the runtime has them.
    90 claim_root ClaimRoot { subnets: BTreeSet<u16> } costs 1_500, by ROOT_CLAIM;
    /// Chooses whether the signer's root dividends are sold or kept.
    91 set_root_claim_type SetRootClaimType { claim_type: RootClaimType } costs 200, by CLAIM_TYPE;
    /// Locks more of the signer's stake on a subnet. The lock builds up conviction for `hotkey`.
    100 lock_stake LockStake { hotkey: AccountId, netuid: u16, amount: Alpha } costs 300, by LOCK;
    /// Moves the signer's lock to another hotkey.
    101 move_lock MoveLock { destination_hotkey: AccountId, netuid: u16 } costs 300, by LOCK;
    /// Makes the signer's locks on a subnet perpetual, or lets them decay.
    102 set_perpetual_lock SetPerpetualLock { netuid: u16, enabled: bool } costs 300, by LOCK;
    /// Chooses whether the signer rejects locked stake from others.
    103 set_reject_locked_alpha SetRejectLockedAlpha { enabled: bool } costs 100, by BROAD, Safe;

    // Child keys (staking.md section 8).

    /// Schedules new children for a hotkey on a subnet. Each child gets a proportion of the stake (`u64::MAX` is 100%).
    /// The cost includes the later work of adding the hotkey to each child's list of parents.
    110 set_children SetChildren { hotkey: AccountId, netuid: u16, children: Vec<(u64, AccountId)> }
        costs 1_000 + 300 * children.len() as u64, by CHILD_KEYS;
    /// Sets the childkey take: the part of the parents' dividends that the child keeps, in 65,535ths.
    111 set_childkey_take SetChildkeyTake { hotkey: AccountId, netuid: u16, take: u16 } costs 200, by CHILD_KEYS;
    /// Chooses whether a root validator lends all its stake weight to the owner of every new subnet.
    112 set_auto_parent_delegation_enabled SetAutoParentDelegationEnabled { hotkey: AccountId, enabled: bool }
        costs 200, by BROAD;

    // Identities, commitments, and key swaps (registration.md section 10, peripherals.md sections 2 to 4).

    /// Sets the identity of the signer. The cost covers the check that one of the signer's hotkeys is registered.
    120 set_identity SetIdentity { identity: Box<Identity> } costs 800, by BROAD;
    /// Replaces a hotkey of the signer, on one subnet or on all.
    121 swap_hotkey SwapHotkey { hotkey: AccountId, new_hotkey: AccountId, netuid: Option<u16> }
        costs HOTKEY_SWAP_COST, by SWAP_HOTKEY;
    /// Like `SwapHotkey`. With `keep_stake`, stake and dividends stay with the old hotkey.
    122 swap_hotkey_v2 SwapHotkeyV2 { hotkey: AccountId, new_hotkey: AccountId, netuid: Option<u16>, keep_stake: bool }
        costs HOTKEY_SWAP_COST, by SWAP_HOTKEY;
    /// Announces the [`coldkey_hash`](crate::ledger::swaps::coldkey_hash) of the coldkey that will replace the signer.
    /// The cost covers counting the stakes that the swap will move.
    123 announce_coldkey_swap AnnounceColdkeySwap { new_coldkey_hash: Hash } costs 2_000, by ONLY_ANY, DuringSwap, Safe;
    /// Replaces the signer by the coldkey that it announced.
    124 swap_coldkey_announced SwapColdkeyAnnounced { new_coldkey: AccountId }
        costs 20_000, by ONLY_ANY, DuringSwap, Safe;
    /// Disputes an announced swap of the signer, which freezes the signer. Use this if a thief made the announcement.
    125 dispute_coldkey_swap DisputeColdkeySwap costs 1_500, by ONLY_ANY, DuringSwap, Safe;
    /// Withdraws the signer's announcement.
    126 clear_coldkey_swap_announcement ClearColdkeySwapAnnouncement costs 100, by ONLY_ANY, DuringSwap, Safe;
    /// Lets the sudo account remove the swap announcement of a coldkey, even a disputed announcement.
    127 reset_coldkey_swap ResetColdkeySwap { coldkey: AccountId } costs 100, by ONLY_ANY, DuringSwap, Governing;
    /// Accepts an announced coldkey swap in which the signer is the new coldkey.
    119 accept_coldkey_swap AcceptColdkeySwap { old_coldkey: AccountId } costs 100, by ONLY_ANY, Safe;
    /// Lets the sudo account replace a coldkey immediately.
    128 swap_coldkey SwapColdkey { old_coldkey: AccountId, new_coldkey: AccountId }
        costs 20_000, by ONLY_ANY, Governing;
    /// Replaces the signer by another coldkey at once. This is `swap_coldkey` of runtime 608. The cost covers the
    /// largest swap that is allowed, so that the call can be in a batch.
    117 swap_coldkey_now SwapColdkeyNow { new_coldkey: AccountId } costs 40_000, by ONLY_ANY, Since608;
    /// Lets one coldkey swap itself into the signer's account, or with `None` withdraws that consent.
    118 allow_coldkey_swap_from AllowColdkeySwapFrom { source_coldkey: Option<AccountId> }
        costs 100, by ONLY_ANY, Safe, Since608;
    /// Publishes a commitment of the signing hotkey. The field `ResetBonds` costs more, because it rewrites the bonds
    /// of every validator. So does a timelocked field, which must be decrypted.
    129 set_commitment SetCommitment { netuid: u16, fields: Vec<Field> }
        costs if fields.contains(&Field::ResetBonds) { 1_500 } else { 200 } + timelock_cost(fields),
        by VALIDATE, Free, Safe, Hotkey;

    // Payment channels, which subtensor does not have.

    /// Lets a miner's hotkey collect what `payer` owes it. The collected TAO buys alpha, up to the price `limit`. The
    /// fee is taken from the collected amount.
    130 collect_payment CollectPayment { payer: AccountId, netuid: u16, voucher: Box<Voucher>, limit: u64 }
        costs COLLECT_COST, by ONLY_ANY, Free, Hotkey;
    /// Closes the signer's channel to a miner. Call it once to start a notice period, and again to withdraw the TAO.
    131 close_channel CloseChannel { payee: AccountId, netuid: u16 } costs 300, by ONLY_ANY;

    // Elections of authorities, which subtensor does not have.

    /// Makes a hotkey a candidate in the elections of authorities; signed by the hotkey or its coldkey. The candidate's
    /// node must sign with this hotkey. The cost covers a search through a full list of candidates.
    140 join_authorities JoinAuthorities { hotkey: AccountId } costs 2_000, by ONLY_ANY, Safe;
    /// Ends the candidacy of a hotkey; signed by the hotkey or its coldkey.
    141 leave_authorities LeaveAuthorities { hotkey: AccountId } costs 200, by ONLY_ANY, Safe;
    /// Frees a jailed authority; signed by the authority or its coldkey.
    142 unjail_authority UnjailAuthority { authority: AccountId } costs 200, by ONLY_ANY, Safe;
    /// Lets the sudo account set how authorities are chosen from the next era on.
    143 set_consensus_mode SetConsensusMode { mode: ConsensusMode } costs 200, by ONLY_ANY, Governing;

    // Calls for development networks. Their numbers are `DEVELOPMENT_CALLS`.

    /// Mints TAO for an account.
    150 dev_fund DevFund { account: AccountId, amount: Tao } costs 100, by ONLY_ANY, Development;
    /// Sets a parameter. The signer needs no rights over it, and no rate limit applies.
    151 dev_set_param DevSetParam { netuid: Option<u16>, param: ParamId, value: i128 }
        costs 200, by ONLY_ANY, Development;
    /// Makes a call in the name of any account.
    152 dev_impersonate DevImpersonate { account: AccountId, call: Inner }
        costs 100 + call.call().cost(), by ONLY_ANY, Development;
    /// Sets the moving price of a subnet's alpha. `price` is a fixed-point number with 32 fraction bits.
    153 dev_set_moving_price DevSetMovingPrice { netuid: u16, price: i128 } costs 200, by ONLY_ANY, Development;
    /// Sets the owner of a subnet or of root.
    154 dev_set_subnet_owner DevSetSubnetOwner { netuid: u16, owner: AccountId } costs 200, by ONLY_ANY, Development;
    /// Sets parameters by the keys and encoded values of subtensor's storage.
    155 dev_set_storage DevSetStorage { items: Vec<(Vec<u8>, Vec<u8>)> }
        costs 200 * items.len().max(1) as u64, by ONLY_ANY, Development;
    /// Like `burned_register`, but replaces the neuron with this UID, even if it is immune or a slot is free.
    156 dev_register_at DevRegisterAt { netuid: u16, uid: u16, hotkey: AccountId }
        costs 1_000, by ONLY_ANY, Development;
    /// Sets the parameter `restrict_dev`, which no other call can change.
    157 dev_restrict DevRestrict { enabled: bool } costs 200, by ONLY_ANY, Development;

    // Proxies (proxies.md). A *delegate* makes calls in the name of a *real* account.

    /// Makes a call in the name of an account that has the signer as a proxy without a delay.
    165 proxy Proxy { real: AccountId, force_proxy_type: Option<ProxyType>, call: Inner }
        costs call.call().cost().saturating_add(100), by BROAD;
    /// Lets a delegate make the calls of one type for the signer. The delegate must announce each call `delay` blocks
    /// in advance.
    166 add_proxy AddProxy { delegate: AccountId, proxy_type: ProxyType, delay: u32 } costs 200, by BROAD;
    /// Removes a proxy of the signer.
    167 remove_proxy RemoveProxy { delegate: AccountId, proxy_type: ProxyType, delay: u32 } costs 200, by BROAD, Safe;
    /// Removes all proxies of the signer.
    168 remove_proxies RemoveProxies costs 200, by ONLY_ANY, Safe;
    /// Creates an account without a key, with the signer as its only proxy.
    169 create_pure CreatePure { proxy_type: ProxyType, delay: u32, index: u16 } costs 200, by ONLY_ANY;
    /// Made by a pure account: removes all its proxies. The arguments are those of the event `PureCreated`.
    170 kill_pure KillPure { spawner: AccountId, proxy_type: ProxyType, index: u16, height: u32, ext_index: u32 }
        costs 200, by ONLY_ANY;
    /// Announces a call that the signer will make for `real`.
    171 announce Announce { real: AccountId, call_hash: Hash } costs 200, by ONLY_ANY;
    /// Withdraws an announcement of the signer.
    172 remove_announcement RemoveAnnouncement { real: AccountId, call_hash: Hash } costs 200, by BROAD, Safe;
    /// Removes an announcement that a delegate has made for the signer.
    173 reject_announcement RejectAnnouncement { delegate: AccountId, call_hash: Hash } costs 200, by BROAD, Safe;
    /// Makes a call that `delegate` has announced for `real`. Anybody can sign.
    174 proxy_announced ProxyAnnounced {
        delegate: AccountId, real: AccountId, force_proxy_type: Option<ProxyType>, call: Inner
    } costs call.call().cost().saturating_add(200), by BROAD;
    /// Brings the signer's deposits up to date. It changes nothing, because the rates of deposits are constant.
    175 poke_deposit PokeDeposit costs 100, by BROAD;
    /// Chooses whether the signer pays the fees of the calls that a delegate makes for it.
    176 set_real_pays_fee SetRealPaysFee { delegate: AccountId, pays_fee: bool } costs 100, by BROAD;

    // Weights for several subnets, what subnets publish for contracts, and setting a balance.

    /// Sets weights on several subnets. Each weight is a UID with a value.
    177 batch_set_weights BatchSetWeights { netuids: Vec<u16>, weights: Vec<Vec<(u16, u16)>>, version_keys: Vec<u64> }
        costs 100 + weights.iter().map(|row| 200 + row.len() as u64).sum::<u64>(), by WEIGHTS, Free, Safe, Weights;
    /// Commits to weights on several subnets.
    178 batch_commit_weights BatchCommitWeights { netuids: Vec<u16>, commit_hashes: Vec<Hash> }
        costs 100 + 200 * commit_hashes.len() as u64, by WEIGHTS, Free, Safe, Weights;
    /// Associates an Ethereum address with the signing hotkey. The address's key has signed the hotkey and
    /// `block_number` (`signed_hash`).
    179 associate_evm_key AssociateEvmKey { netuid: u16, evm_key: Address, block_number: u64, signature: Vec<u8> }
        costs 400, by VALIDATE, Free, Safe, Hotkey;
    /// Lets the owner of a subnet have the voting power of its validators tracked.
    180 enable_voting_power_tracking EnableVotingPowerTracking { netuid: u16 } costs 200, by BROAD, Governing;
    /// Lets the owner of a subnet end the tracking of voting power, after a delay.
    181 disable_voting_power_tracking DisableVotingPowerTracking { netuid: u16 } costs 200, by BROAD, Governing;
    /// Lets the sudo account set the free balance of an account. The difference is minted or destroyed.
    182 force_set_balance ForceSetBalance { who: AccountId, amount: Tao } costs 100, by NON_CRITICAL, Governing;
    /// Moves TAO to the signer from its deposit address: the Ethereum address that is the first 20 bytes of its key.
    183 evm_withdraw EvmWithdraw { address: Address, amount: Tao } costs 100, by ONLY_ANY;

    // Choices of a subnet (miners.md).

    /// Locks `alpha` more as the collateral of the signer's hotkey. Free stake is locked first. The rest is bought, at
    /// a price of at most `limit` RAO per whole alpha.
    195 add_collateral AddCollateral { netuid: u16, hotkey: AccountId, alpha: Alpha, limit: u64 } costs 800, by STAKING;
    /// Sets the floor of the collateral of the signer's hotkey; 0 removes the floor.
    196 set_min_collateral SetMinCollateral { netuid: u16, hotkey: AccountId, min_locked: Alpha } costs 200, by STAKING;
    /// Registers a hotkey of the signer by proof of work on a recent block. The cost covers a subnet of 2,500 neurons.
    197 pow_register PowRegister { netuid: u16, work_block: u64, nonce: u64, work: Hash, hotkey: AccountId }
        costs 4_000, by WORK, Free;
    /// Lets the owner of a subnet with Null consensus remove up to 64 neurons, on the way to `target` slots.
    198 sudo_trim_null_uids_batch TrimNullUids { netuid: u16, target: u16 } costs 30_000, by OWNER, Governing;

    // More moves of stake (staking.md section 5), and baskets (baskets.md).

    /// Like `MoveStake`, but with the price limit of `SwapStakeLimit`.
    210 move_stake_limit MoveStakeLimit {
        origin_hotkey: AccountId, destination_hotkey: AccountId, origin_netuid: u16, destination_netuid: u16,
        amount: Alpha, limit: u64, allow_partial: bool
    } costs 800 + on_root(*origin_netuid) + on_root(*destination_netuid), by STAKING;
    /// Like `TransferStake`, but also moves the stake to another hotkey.
    211 transfer_stake_and_hotkey TransferStakeAndHotkey {
        destination_coldkey: AccountId, origin_hotkey: AccountId, destination_hotkey: AccountId, origin_netuid: u16,
        destination_netuid: u16, amount: Alpha, min_received: Alpha
    } costs 800 + on_root(*origin_netuid) + on_root(*destination_netuid), by TRANSFER;
    /// Turns the signer's shares of one root validator's basket into root stake. The cost covers a holding on each of
    /// 128 subnets, so that the call can be in a batch.
    212 claim_root_with_hotkey ClaimRootWithHotkey { hotkey: AccountId } costs 20_000, by ROOT_CLAIM;
    /// Buys shares of a root validator's basket with TAO of the signer.
    213 stake_into_basket StakeIntoBasket { hotkey: AccountId, amount: Tao } costs 1_500, by STAKING;
}

/// The maximum number of bytes of an encoded transaction. This is twice the size of the longest valid call, which sets
/// weights for 4,096 UIDs.
pub const MAX_TRANSACTION_BYTES: usize = 32 * 1024;

/// The cost of collecting a payment: a signature check and a trade.
pub(crate) const COLLECT_COST: u64 = 500;

/// The cost of a hotkey swap, without the extra cost of the entries that it moves.
pub(crate) const HOTKEY_SWAP_COST: u64 = 20_000;

/// The extra cost of changing root stake. Such a change updates the staker's root dividend records on every subnet.
const fn on_root(netuid: u16) -> u64 {
    if netuid == ROOT { 600 } else { 0 }
}

/// The extra cost of decrypting the timelocked fields of a commitment.
fn timelock_cost(fields: &[Field]) -> u64 {
    drand::COST * fields.iter().filter(|field| matches!(field, Field::Timelocked { .. })).count() as u64
}

/// `cost` plus the costs of the inner calls.
fn with_calls(cost: u64, calls: &[Inner]) -> u64 {
    calls.iter().map(|call| call.call().cost()).fold(cost, u64::saturating_add)
}

impl Call {
    /// One call of each kind, by number, for tools and tests that list the calls. Every argument is zero or empty.
    pub fn one_of_each() -> impl Iterator<Item = Call> {
        (0..=u8::MAX).filter_map(|number| Call::read(&mut io::repeat(0), number, 0).ok())
    }

    /// Whether the call has no fee. In a native transaction, such a call can enter a block only if it succeeds.
    pub fn is_free(&self) -> bool {
        match self {
            // An oversized certificate costs a fee only under revision 1. The chain asks `calls::is_free`, which knows
            // the revision.
            Call::ServeAxonTls { certificate, .. } => certificate.len() <= MAX_CERTIFICATE_BYTES,
            Call::ProxyAnnounced { .. } => false,
            // A call that is made for another account is free if the inner call is.
            _ => self.delegated().map_or(self.has(Flag::Free), |(_, call)| call.is_free()),
        }
    }

    /// The heap memory, in bytes, of the call's inner calls and commitment fields. Each of these items can encode to a
    /// single byte, but is much larger in memory. So queues such as the mempool add this number to the encoded size.
    pub fn extra_memory(&self) -> usize {
        let inner = self.inner_calls().map_or(&[][..], |inner| inner.calls);
        let of_inner = inner.iter().map(|call| size_of::<(Inner, Call)>() + call.call().extra_memory());
        let fields = if let Call::SetCommitment { fields, .. } = self { fields.as_slice() } else { &[] };
        of_inner.sum::<usize>() + size_of_val(fields)
    }

    /// The runtimes that have this call with these arguments, whatever its inner calls are.
    pub(crate) fn availability(&self) -> Availability {
        match *self {
            Call::AddProxy { proxy_type, .. }
            | Call::RemoveProxy { proxy_type, .. }
            | Call::CreatePure { proxy_type, .. }
            | Call::KillPure { proxy_type, .. }
            | Call::Proxy { force_proxy_type: Some(proxy_type), .. }
            | Call::ProxyAnnounced { force_proxy_type: Some(proxy_type), .. } => proxy_type.availability(),
            _ if self.has(Flag::Since608) => Availability::Since(608),
            _ => Availability::Always,
        }
    }

    /// Whether the runtime with this number has the call, and every call inside it.
    pub fn exists_in(&self, runtime: u16) -> bool {
        let inner = self.inner_calls().map_or(&[][..], |inner| inner.calls);
        self.availability().includes(runtime) && inner.iter().all(|call| call.call().exists_in(runtime))
    }

    /// Whether the call is the *MEV shield*: mainnet's call that submits an encrypted transaction. It arrives as a
    /// remark with its ciphertext.
    pub(crate) fn is_shield(&self) -> bool {
        // A ciphertext begins with a hash of 16 bytes, and the length of an encapsulated key of ML-KEM-768.
        matches!(self, Call::Remark { bytes } if bytes.get(16..18) == Some(&1_088u16.to_le_bytes()[..]))
    }

    /// Whether the call exists on development networks only.
    pub fn is_development(&self) -> bool {
        self.has(Flag::Development)
    }

    /// Whether a neuron signs the call with its hotkey, and not with its coldkey.
    pub fn is_signed_by_hotkey(&self) -> bool {
        self.has(Flag::Hotkey) || self.has(Flag::Weights)
    }

    /// Whether a coldkey can make the call after it has announced a swap.
    pub(crate) fn is_allowed_during_swap(&self) -> bool {
        self.has(Flag::DuringSwap)
    }

    /// Whether the call has the flag `Governing`.
    pub(crate) fn is_governing(&self) -> bool {
        self.has(Flag::Governing)
    }

    /// Whether the call is allowed in safe mode. `governs` is true if the signer acts as governance, which is the
    /// account `governing`.
    pub(crate) fn is_safe(&self, governs: bool, governing: &AccountId) -> bool {
        match (self, self.inner_calls()) {
            _ if self.is_development() => true,
            (_, Some(inner)) if inner.run_now => {
                // The inner calls act as governance if they keep a governing signer, or name that account.
                let governs = (governs && inner.act_for == ActFor::Signer)
                    || inner.act_for == ActFor::Account(governing);
                inner.calls.iter().all(|call| call.call().is_safe(governs, governing))
            }
            // A hotkey swap that leaves the stake in place moves no value.
            (Call::SwapHotkeyV2 { keep_stake, .. }, _) => *keep_stake,
            _ => self.has(Flag::Safe) || (governs && self.is_governing()),
        }
    }
}

/// The numbers of the development calls.
pub(crate) const DEVELOPMENT_CALLS: RangeInclusive<u8> = 150..=159;

/// What happens when a call of a batch fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum BatchMode {
    /// The later calls are skipped. The earlier calls keep their effects.
    Stop,
    /// The whole batch fails.
    All,
    /// The other calls still run.
    Force,
}

/// Committed weights, with the salt and version that their hash covers.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
#[allow(missing_docs)]
pub struct Reveal {
    pub uids: Vec<u16>,
    pub values: Vec<u16>,
    pub salt: Vec<u16>,
    pub version_key: u64,
}

/// A payer's signed promise to pay a miner from a [payment channel](crate::ledger::channels).
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize, Deserialize)]
pub struct Voucher {
    /// A number that changes whenever a development network is reverted to a checkpoint. Miners and payers check this
    /// number. The chain cannot, because its state does not contain the current number.
    pub branch: u32,
    /// The price of the current request plus the prices of all earlier requests in this channel.
    pub total: Tao,
    /// The hash of the request that the voucher pays for.
    pub question: Hash,
    /// The payer's signature over the genesis hash, the channel, and the fields above.
    pub signature: Signature,
}

/// The address of an axon.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct AxonInfo {
    /// The version of the miner's software.
    pub version: u32,
    /// The address as a number; an IPv4 address in the low 32 bits.
    pub ip: u128,
    /// The port, not 0.
    pub port: u16,
    /// 4 or 6.
    pub ip_type: u8,
    /// The protocol; each subnet defines its own numbers.
    pub protocol: u8,
}

/// The address at which a hotkey serves Prometheus metrics. The fields mean the same as in [`AxonInfo`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
#[allow(missing_docs)]
pub struct PrometheusInfo {
    pub version: u32,
    pub ip: u128,
    pub port: u16,
    pub ip_type: u8,
}

/// The maximum number of bytes of an axon's certificate: one for the algorithm and 64 for the longest public key in
/// use.
pub(crate) const MAX_CERTIFICATE_BYTES: usize = 65;

/// A field of a commitment.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Field {
    /// Plain bytes.
    Raw(Vec<u8>),
    /// The hash of data that is published later or elsewhere.
    Hash(Hash),
    /// A request to clear the validators' bonds to this miner.
    ResetBonds,
    /// A hash that its publisher declares to be SHA-256.
    Sha256(Hash),
    /// A hash that its publisher declares to be Keccak-256.
    Keccak256(Hash),
    /// A hash that its publisher declares to be SHA3-256.
    Sha3(Hash),
    /// Bytes in the format of [`drand`], which the chain decrypts and publishes when `round` has come.
    #[allow(missing_docs)]
    Timelocked { encrypted: Vec<u8>, round: u64 },
    /// A timelocked field that could not be decrypted. Only the chain makes such a field.
    #[allow(missing_docs)]
    NotRevealed { encrypted: Vec<u8>, round: u64 },
    /// No data.
    Empty,
    /// Plain bytes that are few enough for `Raw`, but that the SDK has sent as `BigRaw` and expects back as such.
    BigRaw(Vec<u8>),
}

/// What happens to root dividends when they are claimed.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub enum RootClaimType {
    /// They are sold, and the TAO is staked on root with the same hotkey.
    #[default]
    Swap,
    /// They are kept as stake with the same hotkey.
    Keep,
    /// They are kept on some subnets, and sold on the others.
    #[allow(missing_docs)]
    KeepSubnets { subnets: BTreeSet<u16> },
}

/// The identity of a coldkey: text for people, which nobody verifies.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[allow(missing_docs)]
pub struct Identity {
    pub name: String,
    pub url: String,
    pub github_repo: String,
    pub image: String,
    pub discord: String,
    pub description: String,
    pub additional: String,
}

/// The identity of a subnet: text for people, which nobody verifies.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[allow(missing_docs)]
pub struct SubnetIdentity {
    pub subnet_name: String,
    pub github_repo: String,
    pub subnet_contact: String,
    pub subnet_url: String,
    pub discord: String,
    pub description: String,
    pub logo_url: String,
    pub additional: String,
}
