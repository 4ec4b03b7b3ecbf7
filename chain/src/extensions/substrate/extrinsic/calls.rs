//! The calls of mainnet that extrinsics can make, and how each is translated into a call of this network.
//!
//! Substrate groups calls in *pallets*. An encoded call is the number of its pallet, its own number, and its arguments.
//!
//! Rules:
//! 1. Pallets, calls and arguments have subtensor's names and numbers (its commit 14bc6f9f). The decoder and the
//!    metadata that tools read both follow from this table.
//! 2. The number and the arguments of a call never change their meaning, because signed extrinsics contain them. New
//!    calls get new numbers.
//! 3. This table translates `Sudo.sudo` into its inner call, which is all that admission and fees need. Execution reads
//!    the origins from the extrinsic (`request.rs`).
//! 4. Mainnet's other calls are in the table of `not_modelled`, and are refused by name.
//! 5. An extrinsic can make only the calls of the metadata for which it is signed. A row's mark says
//!    [which runtimes have it](crate::params::availability).
//!
//! The names and types in a row go into the metadata as they are written. So even renaming an argument changes the
//! metadata, and needs a new spec version and a new row of `METADATA_HASHES` in `extrinsic.rs`. `native.rs` has the
//! reverse translation.
//!
//! A row's expression may refuse the call with `?`. A `MultiAddress` and an inner `RuntimeCall` each wrap a `Result`,
//! so `dest.0?` is the account, or the reason why this network cannot accept that address. The `.0` of a `Compact` is
//! just its number.

mod arguments;
pub(super) mod native;
mod not_modelled;
mod proxies;
mod reader;
pub(crate) mod stored;

use super::Edition;
use super::types::{
    BoundedVec, CommitmentInfo, FieldInfo, FixedI128, FixedU128, RootClaimTypeEnum, SubnetIdentityV3,
    enum_type,
    public::{
        ConsensusMode, EmissionSlot, EpochConsensus, H160, I64F64, PrecompileEnum, RecycleOrBurnEnum,
        TaoRemovalMode, pallet_module,
    },
};
use crate::{
    DecodeError::{self, NotText, Unavailable},
    availability,
    call::{
        AxonInfo, BatchMode, Call, Field, Identity, Inner, PrometheusInfo, ProxyType, Reveal, SubnetIdentity,
    },
    crypto::{AccountId, Hash},
    extensions::evm::ethereum::Address,
    params::{ParamId, availability::Availability},
};
use arguments::{Calls, MultiAddress, Weight};
use parity_scale_codec::Compact;
use proxies::proxied;
pub(crate) use reader::first_call;
use reader::{Reader, read};
use scale_info::{Type, TypeInfo, meta_type};
use std::collections::BTreeSet;
use stored::stored;
pub use stored::xxhash_128;
use taonet_subnets::amount::{Alpha, Tao};

/// `btcli` knows these types by name, and converts its users' input to them.
type TaoBalance = u64;
type U64F64 = FixedU128;
type MechId = u8;

/// The number of the pallet `Sudo`.
pub(super) const SUDO: u8 = 12;

/// A decoded call, translated into a call of this network, or the reason why it cannot be translated.
pub struct RuntimeCall(pub(super) Result<Call, DecodeError>);

/// Declares the pallets with their calls. A row has one of two forms:
///
/// - `number name { arguments } => expression;` becomes the native call that the expression builds.
/// - `number name { arguments } sets param;` sets a parameter to the last argument. With two arguments, the first is
///   the netuid, and with one, the parameter is the network's.
///
/// If two rows have one name, the older has another name here, and its real name follows `as`. `$edition` is the name
/// by which the expressions refer to the edition of the metadata.
///
/// From the rows, the macro generates the decoder `read_call`, and for each pallet a type that describes its calls in
/// the metadata and has a constant with the two numbers of each call.
macro_rules! pallets {
    (@call [$($field:ident)*] => $native:expr) => { $native };
    (@call [$value:ident] sets $param:ident) => { of_network(ParamId::$param, $value) };
    (@call [$netuid:ident $value:ident] sets $param:ident) => { of_subnet($netuid, ParamId::$param, $value) };
    ($edition:ident; $(
        $(#[$doc:meta])* $index:literal $pallet:ident {$(
            $(#[$bound:ident($runtime:literal)])? $number:literal $call:ident $(as $public:literal)?
            { $($field:ident: $type:ty),* } $(sets $param:ident)? $(=> $native:expr)?;
        )*}
    )*) => {
        #[allow(unreachable_code, unused_variables)]
        fn read_call(input: &mut Reader<'_>) -> Result<Call, DecodeError> {
            let $edition = input.edition;
            Ok(match read::<[u8; 2]>(input)? {
                $($([$index, $number] $(if $edition.has(availability!($bound $runtime)))? => {
                    $(let $field: $type = read(input)?;)*
                    pallets!(@call [$($field)*] $(sets $param)? $(=> $native)?)
                })*)*
                other => return Err(not_modelled::refusal(other, $edition)),
            })
        }

        impl TypeInfo for RuntimeCall {
            type Identity = Self;

            #[inline]
            fn type_info() -> Type {
                enum_type("node_subtensor_runtime", "RuntimeCall", &[$(
                    ($index, stringify!($pallet), &[(None, meta_type::<$pallet>, Some(stringify!($pallet)))])
                ),*])
            }
        }

        /// The type of the calls that an edition has in the pallet with this number.
        #[inline]
        pub fn of_pallet(index: u8, edition: Edition) -> Type {
            let rows: &[Row<'_>] = match index {
                $($index => &[$((availability!($($bound $runtime)?), (
                    $number,
                    [$($public,)? stringify!($call)][0],
                    &[$((Some(stringify!($field)), meta_type::<$type>, Some(stringify!($type)))),*],
                ))),*],)*
                _ => &[],
            };
            let modelled = enum_type(pallet_module(index), "Call", &edition.select(rows));
            not_modelled::add_to(index, edition, modelled)
        }

        $(
            $(#[$doc])*
            #[allow(missing_docs)]
            pub struct $pallet;

            #[allow(dead_code, non_upper_case_globals)]
            impl $pallet {
                $(const $call: [u8; 2] = [$index, $number];)*
            }

            /// The calls before runtime 608. The metadata of a later runtime replaces this description.
            impl TypeInfo for $pallet {
                type Identity = Self;

                #[inline]
                fn type_info() -> Type {
                    of_pallet($index, Edition::Short)
                }
            }
        )*
    };
}

/// The runtimes that have a call, and its number, name and arguments.
type Row<'a> = (Availability, (u8, &'static str, &'a [FieldInfo]));

pallets! { edition;
    /// Calls about the chain itself.
    0 System {
        0 remark { remark: Vec<u8> } => Call::Remark { bytes: remark };
        4 set_storage { items: Vec<(Vec<u8>, Vec<u8>)> } => stored(&items, edition)?;
        #[Since(608)] 7 remark_with_event { remark: Vec<u8> } => Call::RemarkWithEvent { bytes: remark };
    }

    /// The time of a block. Nodes show it as the block's first extrinsic, but nobody can submit this call.
    2 Timestamp {
        0 set { now: Compact<u64> } => return Err(Unavailable("Timestamp.set"));
    }

    /// Transfers of TAO.
    5 Balances {
        0 transfer_allow_death { dest: MultiAddress, value: Compact<u64> }
            => Call::Transfer { to: dest.0?, amount: Tao::new(value.0) };
        2 force_transfer { source: MultiAddress, dest: MultiAddress, value: Compact<u64> }
            => impersonated(source.0?, Call::Transfer { to: dest.0?, amount: Tao::new(value.0) })?;
        3 transfer_keep_alive { dest: MultiAddress, value: Compact<u64> }
            => Call::TransferKeepAlive { to: dest.0?, amount: Tao::new(value.0) };
        4 transfer_all { dest: MultiAddress, keep_alive: bool }
            => Call::TransferAll { to: dest.0?, keep_alive };
        8 force_set_balance { who: MultiAddress, new_free: Compact<u64> }
            => Call::ForceSetBalance { who: who.0?, amount: Tao::new(new_free.0) };
    }

    /// Subnets, neurons, weights and stake.
    7 SubtensorModule {
        0 set_weights { netuid: u16, dests: Vec<u16>, weights: Vec<u16>, version_key: u64 }
            => Call::SetWeights { netuid, uids: dests, values: weights, version_key };
        2 add_stake { hotkey: AccountId, netuid: u16, amount_staked: u64 }
            => Call::AddStake { hotkey, netuid, amount: Tao::new(amount_staked) };
        3 remove_stake { hotkey: AccountId, netuid: u16, amount_unstaked: u64 }
            => Call::RemoveStake { hotkey, netuid, amount: Alpha::new(amount_unstaked) };
        4 serve_axon {
            netuid: u16, version: u32, ip: u128, port: u16, ip_type: u8, protocol: u8, placeholder1: u8,
            placeholder2: u8
        } => Call::ServeAxon { netuid, axon: AxonInfo { version, ip, port, ip_type, protocol } };
        5 serve_prometheus { netuid: u16, version: u32, ip: u128, port: u16, ip_type: u8 }
            => Call::ServePrometheus { netuid, prometheus: PrometheusInfo { version, ip, port, ip_type } };
        6 register { netuid: u16, block_number: u64, nonce: u64, work: Vec<u8>, hotkey: AccountId, coldkey: AccountId }
            => Call::BurnedRegister { netuid, hotkey };
        7 burned_register { netuid: u16, hotkey: AccountId } => Call::BurnedRegister { netuid, hotkey };
        40 serve_axon_tls {
            netuid: u16, version: u32, ip: u128, port: u16, ip_type: u8, protocol: u8, placeholder1: u8,
            placeholder2: u8, certificate: Vec<u8>
        } => {
            let axon = AxonInfo { version, ip, port, ip_type, protocol };
            Call::ServeAxonTls { netuid, axon, certificate }
        };
        59 register_network { hotkey: AccountId } => Call::RegisterNetwork { hotkey };
        62 root_register { hotkey: AccountId } => Call::RootRegister { hotkey };
        65 decrease_take { hotkey: AccountId, take: u16 } => Call::DecreaseTake { hotkey, take };
        66 increase_take { hotkey: AccountId, take: u16 } => Call::IncreaseTake { hotkey, take };
        67 set_children { hotkey: AccountId, netuid: u16, children: Vec<(u64, AccountId)> }
            => Call::SetChildren { hotkey, netuid, children };
        68 set_identity {
            name: Vec<u8>, url: Vec<u8>, github_repo: Vec<u8>, image: Vec<u8>, discord: Vec<u8>, description: Vec<u8>,
            additional: Vec<u8>
        } => Call::SetIdentity { identity: Box::new(Identity {
            name: text(name)?, url: text(url)?, github_repo: text(github_repo)?, image: text(image)?,
            discord: text(discord)?, description: text(description)?, additional: text(additional)?,
        }) };
        69 sudo_set_tx_childkey_take_rate_limit { tx_rate_limit: u64 } sets tx_childkey_take_rate_limit;
        70 swap_hotkey { hotkey: AccountId, new_hotkey: AccountId, netuid: Option<u16> }
            => Call::SwapHotkey { hotkey, new_hotkey, netuid };
        #[Before(608)]
        71 swap_coldkey_of_root as "swap_coldkey" { old_coldkey: AccountId, new_coldkey: AccountId, swap_cost: u64 }
            => Call::SwapColdkey { old_coldkey, new_coldkey };
        72 swap_hotkey_v2 { hotkey: AccountId, new_hotkey: AccountId, netuid: Option<u16>, keep_stake: bool }
            => Call::SwapHotkeyV2 { hotkey, new_hotkey, netuid, keep_stake };
        75 set_childkey_take { hotkey: AccountId, netuid: u16, take: u16 }
            => Call::SetChildkeyTake { hotkey, netuid, take };
        76 sudo_set_min_childkey_take { take: u16 } sets childkey_take_min;
        77 sudo_set_max_childkey_take { take: u16 } sets childkey_take_max;
        78 set_subnet_identity {
            netuid: u16, subnet_name: Vec<u8>, github_repo: Vec<u8>, subnet_contact: Vec<u8>, subnet_url: Vec<u8>,
            discord: Vec<u8>, description: Vec<u8>, logo_url: Vec<u8>, additional: Vec<u8>
        } => {
            let identity = SubnetIdentityV3 {
                subnet_name, github_repo, subnet_contact, subnet_url, discord, description, logo_url, additional,
            };
            Call::SetSubnetIdentity { netuid, identity: Box::new(identity.try_into()?) }
        };
        79 register_network_with_identity { hotkey: AccountId, identity: Option<SubnetIdentityV3> } => {
            let identity = identity.map(|identity| identity.try_into().map(Box::new)).transpose()?;
            Call::RegisterNetworkWithIdentity { hotkey, identity }
        };
        80 batch_set_weights {
            netuids: Vec<Compact<u16>>, weights: Vec<Vec<(Compact<u16>, Compact<u16>)>>, version_keys: Vec<Compact<u64>>
        } => {
            let weights = weights.iter().map(|row| row.iter().map(|(uid, value)| (uid.0, value.0)).collect()).collect();
            Call::BatchSetWeights { netuids: plain(netuids), weights, version_keys: plain(version_keys) }
        };
        83 unstake_all { hotkey: AccountId } => Call::UnstakeAll { hotkey, min_received: Tao::ZERO };
        84 unstake_all_alpha { hotkey: AccountId } => Call::UnstakeAllAlpha { hotkey, min_received: Tao::ZERO };
        85 move_stake {
            origin_hotkey: AccountId, destination_hotkey: AccountId, origin_netuid: u16, destination_netuid: u16,
            alpha_amount: u64
        } => Call::MoveStake {
            origin_hotkey, destination_hotkey, origin_netuid, destination_netuid, amount: Alpha::new(alpha_amount),
            min_received: Alpha::ZERO,
        };
        86 transfer_stake {
            destination_coldkey: AccountId, hotkey: AccountId, origin_netuid: u16, destination_netuid: u16,
            alpha_amount: u64
        } => Call::TransferStake {
            destination_coldkey, hotkey, origin_netuid, destination_netuid, amount: Alpha::new(alpha_amount),
            min_received: Alpha::ZERO,
        };
        87 swap_stake { hotkey: AccountId, origin_netuid: u16, destination_netuid: u16, alpha_amount: u64 }
            => Call::SwapStake { hotkey, origin_netuid, destination_netuid, amount: Alpha::new(alpha_amount) };
        88 add_stake_limit {
            hotkey: AccountId, netuid: u16, amount_staked: u64, limit_price: u64, allow_partial: bool
        } => Call::AddStakeLimit {
            hotkey, netuid, amount: Tao::new(amount_staked), limit: limit_price, allow_partial,
        };
        89 remove_stake_limit {
            hotkey: AccountId, netuid: u16, amount_unstaked: u64, limit_price: u64, allow_partial: bool
        } => Call::RemoveStakeLimit {
            hotkey, netuid, amount: Alpha::new(amount_unstaked), limit: limit_price, allow_partial,
        };
        90 swap_stake_limit {
            hotkey: AccountId, origin_netuid: u16, destination_netuid: u16, alpha_amount: u64, limit_price: u64,
            allow_partial: bool
        } => Call::SwapStakeLimit {
            hotkey, origin_netuid, destination_netuid, amount: Alpha::new(alpha_amount), limit: limit_price,
            allow_partial,
        };
        91 try_associate_hotkey { hotkey: AccountId } => Call::TryAssociateHotkey { hotkey };
        92 start_call { netuid: u16 } => Call::StartCall { netuid };
        93 associate_evm_key { netuid: u16, evm_key: H160, block_number: u64, signature: [u8; 65] }
            => Call::AssociateEvmKey { netuid, evm_key: Address(evm_key.0), block_number, signature: signature.into() };
        96 commit_weights { netuid: u16, commit_hash: Hash }
            => Call::CommitWeights { netuid, mechanism: 0, hash: commit_hash };
        97 reveal_weights { netuid: u16, uids: Vec<u16>, values: Vec<u16>, salt: Vec<u16>, version_key: u64 }
            => Call::RevealWeights { netuid, mechanism: 0, reveal: Reveal { uids, values, salt, version_key } };
        98 batch_reveal_weights {
            netuid: u16, uids_list: Vec<Vec<u16>>, values_list: Vec<Vec<u16>>, salts_list: Vec<Vec<u16>>,
            version_keys: Vec<u64>
        } => {
            let lengths = [uids_list.len(), values_list.len(), salts_list.len()];
            if lengths != [version_keys.len(); 3] {
                return Err(DecodeError::UnequalLists);
            }
            let rows = uids_list.into_iter().zip(values_list).zip(salts_list.into_iter().zip(version_keys));
            let reveal = |((uids, values), (salt, version_key))| Reveal { uids, values, salt, version_key };
            Call::BatchRevealWeights { netuid, reveals: rows.map(reveal).collect() }
        };
        100 batch_commit_weights { netuids: Vec<Compact<u16>>, commit_hashes: Vec<Hash> }
            => Call::BatchCommitWeights { netuids: plain(netuids), commit_hashes };
        101 recycle_alpha { hotkey: AccountId, amount: u64, netuid: u16 }
            => Call::RecycleAlpha { hotkey, amount: Alpha::new(amount), netuid };
        102 burn_alpha { hotkey: AccountId, amount: u64, netuid: u16 }
            => Call::BurnAlpha { hotkey, amount: Alpha::new(amount), netuid };
        103 remove_stake_full_limit { hotkey: AccountId, netuid: u16, limit_price: Option<u64> }
            => Call::RemoveStakeFullLimit { hotkey, netuid, limit: limit_price };
        109 set_pending_childkey_cooldown { cooldown: u64 } sets pending_childkey_cooldown;
        112 update_symbol { netuid: u16, symbol: Vec<u8> } => Call::UpdateSymbol { netuid, symbol: text(symbol)? };
        113 commit_timelocked_weights { netuid: u16, commit: Vec<u8>, reveal_round: u64, commit_reveal_version: u16 }
            => Call::CommitTimelockedWeights {
                netuid, mechanism: 0, commit, round: reveal_round, version: commit_reveal_version,
            };
        114 set_coldkey_auto_stake_hotkey { netuid: u16, hotkey: AccountId }
            => Call::SetColdkeyAutoStakeHotkey { netuid, hotkey };
        115 commit_mechanism_weights { netuid: u16, mecid: u8, commit_hash: Hash }
            => Call::CommitWeights { netuid, mechanism: mecid, hash: commit_hash };
        116 reveal_mechanism_weights {
            netuid: u16, mecid: u8, uids: Vec<u16>, values: Vec<u16>, salt: Vec<u16>, version_key: u64
        } => Call::RevealWeights { netuid, mechanism: mecid, reveal: Reveal { uids, values, salt, version_key } };
        118 commit_timelocked_mechanism_weights {
            netuid: u16, mecid: u8, commit: Vec<u8>, reveal_round: u64, commit_reveal_version: u16
        } => Call::CommitTimelockedWeights {
            netuid, mechanism: mecid, commit, round: reveal_round, version: commit_reveal_version,
        };
        119 set_mechanism_weights { netuid: u16, mecid: u8, dests: Vec<u16>, weights: Vec<u16>, version_key: u64 }
            => Call::SetMechanismWeights { netuid, mechanism: mecid, uids: dests, values: weights, version_key };
        120 root_dissolve_network { netuid: u16 } => Call::DissolveNetwork { netuid };
        121 claim_root { subnets: BTreeSet<u16> } => Call::ClaimRoot { subnets };
        #[Before(608)] 122 set_root_claim_type { new_root_claim_type: RootClaimTypeEnum }
            => Call::SetRootClaimType { claim_type: new_root_claim_type.into() };
        #[Before(608)] 123 sudo_set_num_root_claims { new_value: u64 } sets num_root_claims;
        124 sudo_set_root_claim_threshold { netuid: u16, new_value: u64 } sets root_claim_threshold;
        125 announce_coldkey_swap { new_coldkey_hash: Hash } => Call::AnnounceColdkeySwap { new_coldkey_hash };
        #[Since(608)] 200 swap_coldkey { destination_coldkey: AccountId }
            => Call::SwapColdkeyNow { new_coldkey: destination_coldkey };
        #[Since(608)] 201 allow_coldkey_swap_from { source_coldkey: Option<AccountId> }
            => Call::AllowColdkeySwapFrom { source_coldkey };
        126 swap_coldkey_announced { new_coldkey: AccountId } => Call::SwapColdkeyAnnounced { new_coldkey };
        127 dispute_coldkey_swap {} => Call::DisputeColdkeySwap;
        128 reset_coldkey_swap { coldkey: AccountId } => Call::ResetColdkeySwap { coldkey };
        129 enable_voting_power_tracking { netuid: u16 } => Call::EnableVotingPowerTracking { netuid };
        130 disable_voting_power_tracking { netuid: u16 } => Call::DisableVotingPowerTracking { netuid };
        131 sudo_set_voting_power_ema_alpha { netuid: u16, alpha: u64 } sets voting_power_ema_alpha;
        132 add_stake_burn { hotkey: AccountId, netuid: u16, amount: u64, limit: Option<u64> }
            => Call::AddStakeBurn { hotkey, netuid, amount: Tao::new(amount), limit };
        133 clear_coldkey_swap_announcement {} => Call::ClearColdkeySwapAnnouncement;
        134 register_limit { netuid: u16, hotkey: AccountId, limit_price: u64 }
            => Call::RegisterLimit { netuid, hotkey, limit: Tao::new(limit_price) };
        135 set_auto_parent_delegation_enabled { hotkey: AccountId, enabled: bool }
            => Call::SetAutoParentDelegationEnabled { hotkey, enabled };
        136 lock_stake { hotkey: AccountId, netuid: u16, amount: u64 }
            => Call::LockStake { hotkey, netuid, amount: Alpha::new(amount) };
        137 move_lock { destination_hotkey: AccountId, netuid: u16 } => Call::MoveLock { destination_hotkey, netuid };
        138 set_perpetual_lock { netuid: u16, enabled: bool } => Call::SetPerpetualLock { netuid, enabled };
        139 set_tempo { netuid: u16, tempo: u16 } sets tempo;
        140 set_activity_cutoff_factor { netuid: u16, factor_milli: u32 } sets activity_cutoff_factor;
        141 trigger_epoch { netuid: u16 } => Call::TriggerEpoch { netuid };
        142 set_reject_locked_alpha { enabled: bool } => Call::SetRejectLockedAlpha { enabled };
        143 transfer_stake_and_hotkey {
            destination_coldkey: AccountId, origin_hotkey: AccountId, destination_hotkey: AccountId, origin_netuid: u16,
            destination_netuid: u16, alpha_amount: u64
        } => Call::TransferStakeAndHotkey {
            destination_coldkey, origin_hotkey, destination_hotkey, origin_netuid, destination_netuid,
            amount: Alpha::new(alpha_amount), min_received: Alpha::ZERO,
        };
        144 add_collateral { netuid: u16, hotkey: AccountId, alpha: u64, limit_price: u64 }
            => Call::AddCollateral { netuid, hotkey, alpha: Alpha::new(alpha), limit: limit_price };
        145 set_min_collateral { netuid: u16, hotkey: AccountId, min_locked: u64 }
            => Call::SetMinCollateral { netuid, hotkey, min_locked: Alpha::new(min_locked) };
        147 stake_into_basket { hotkey: AccountId, amount_staked: u64 }
            => Call::StakeIntoBasket { hotkey, amount: Tao::new(amount_staked) };
        148 claim_root_with_hotkey { hotkey: AccountId } => Call::ClaimRootWithHotkey { hotkey };
        149 move_stake_limit {
            origin_hotkey: AccountId, destination_hotkey: AccountId, origin_netuid: u16, destination_netuid: u16,
            alpha_amount: u64, limit_price: u64, allow_partial: bool
        } => Call::MoveStakeLimit {
            origin_hotkey, destination_hotkey, origin_netuid, destination_netuid, amount: Alpha::new(alpha_amount),
            limit: limit_price, allow_partial,
        };
        152 pow_register { netuid: u16, work_block: u64, nonce: u64, work: [u8; 32], hotkey: AccountId }
            => Call::PowRegister { netuid, work_block, nonce, work: Hash(work), hotkey };
    }

    /// Several calls in one extrinsic.
    11 Utility {
        0 batch { calls: Calls } => batch(calls, BatchMode::Stop)?;
        2 batch_all { calls: Calls } => batch(calls, BatchMode::All)?;
        4 force_batch { calls: Calls } => batch(calls, BatchMode::Force)?;
    }

    /// Calls of governance.
    12 Sudo {
        0 sudo { call: Box<RuntimeCall> } => call.0?;
        1 sudo_unchecked_weight { call: Box<RuntimeCall>, weight: Weight } => call.0?;
        3 sudo_as { who: MultiAddress, call: Box<RuntimeCall> } => impersonated(who.0?, call.0?)?;
    }

    /// Calls in the name of another account.
    16 Proxy {
        0 proxy { real: MultiAddress, force_proxy_type: Option<ProxyType>, call: Box<RuntimeCall> }
            => Call::Proxy { real: real.0?, force_proxy_type, call: proxied(call.0)? };
        1 add_proxy { delegate: MultiAddress, proxy_type: ProxyType, delay: u32 }
            => Call::AddProxy { delegate: delegate.0?, proxy_type, delay };
        2 remove_proxy { delegate: MultiAddress, proxy_type: ProxyType, delay: u32 }
            => Call::RemoveProxy { delegate: delegate.0?, proxy_type, delay };
        3 remove_proxies {} => Call::RemoveProxies;
        4 create_pure { proxy_type: ProxyType, delay: u32, index: u16 }
            => Call::CreatePure { proxy_type, delay, index };
        5 kill_pure {
            spawner: MultiAddress, proxy_type: ProxyType, index: u16, height: Compact<u32>, ext_index: Compact<u32>
        } => Call::KillPure { spawner: spawner.0?, proxy_type, index, height: height.0, ext_index: ext_index.0 };
        6 announce { real: MultiAddress, call_hash: Hash } => Call::Announce { real: real.0?, call_hash };
        7 remove_announcement { real: MultiAddress, call_hash: Hash }
            => Call::RemoveAnnouncement { real: real.0?, call_hash };
        8 reject_announcement { delegate: MultiAddress, call_hash: Hash }
            => Call::RejectAnnouncement { delegate: delegate.0?, call_hash };
        9 proxy_announced {
            delegate: MultiAddress, real: MultiAddress, force_proxy_type: Option<ProxyType>, call: Box<RuntimeCall>
        } => Call::ProxyAnnounced { delegate: delegate.0?, real: real.0?, force_proxy_type, call: proxied(call.0)? };
        10 poke_deposit {} => Call::PokeDeposit;
        11 set_real_pays_fee { delegate: MultiAddress, pays_fee: bool }
            => Call::SetRealPaysFee { delegate: delegate.0?, pays_fee };
    }

    /// Public commitments of hotkeys.
    18 Commitments {
        0 set_commitment { netuid: u16, info: Box<CommitmentInfo> }
            => Call::SetCommitment { netuid, fields: info.fields.0.into_iter().map(Field::from).collect() };
        2 set_max_space { new_limit: u32 } sets commitment_space;
    }

    /// Parameters.
    19 AdminUtils {
        2 sudo_set_tx_rate_limit { tx_rate_limit: u64 } sets tx_rate_limit;
        3 sudo_set_serving_rate_limit { netuid: u16, serving_rate_limit: u64 } sets serving_rate_limit;
        4 sudo_set_min_difficulty { netuid: u16, min_difficulty: u64 } sets min_difficulty;
        5 sudo_set_max_difficulty { netuid: u16, max_difficulty: u64 } sets max_difficulty;
        6 sudo_set_weights_version_key { netuid: u16, weights_version_key: u64 } sets weights_version_key;
        7 sudo_set_weights_set_rate_limit { netuid: u16, weights_set_rate_limit: u64 } sets weights_set_rate_limit;
        8 sudo_set_adjustment_interval { netuid: u16, adjustment_interval: u16 } sets adjustment_interval;
        9 sudo_set_adjustment_alpha { netuid: u16, adjustment_alpha: u64 } sets adjustment_alpha;
        13 sudo_set_immunity_period { netuid: u16, immunity_period: u16 } sets immunity_period;
        14 sudo_set_min_allowed_weights { netuid: u16, min_allowed_weights: u16 } sets min_allowed_weights;
        15 sudo_set_max_allowed_uids { netuid: u16, max_allowed_uids: u16 } sets max_allowed_uids;
        16 sudo_set_kappa { netuid: u16, kappa: u16 } sets kappa;
        17 sudo_set_rho { netuid: u16, rho: u16 } sets rho;
        18 sudo_set_activity_cutoff { netuid: u16, activity_cutoff: u16 } sets activity_cutoff;
        19 sudo_set_network_registration_allowed { netuid: u16, registration_allowed: bool } sets registration_allowed;
        20 sudo_set_network_pow_registration_allowed { netuid: u16, registration_allowed: bool }
            sets pow_registration_allowed;
        21 sudo_set_target_registrations_per_interval { netuid: u16, target_registrations_per_interval: u16 }
            sets target_registrations;
        22 sudo_set_min_burn { netuid: u16, min_burn: TaoBalance } sets min_burn;
        23 sudo_set_max_burn { netuid: u16, max_burn: TaoBalance } sets max_burn;
        24 sudo_set_difficulty { netuid: u16, difficulty: u64 } sets difficulty;
        25 sudo_set_max_allowed_validators { netuid: u16, max_allowed_validators: u16 } sets max_allowed_validators;
        26 sudo_set_bonds_moving_average { netuid: u16, bonds_moving_average: u64 } sets bonds_moving_average;
        27 sudo_set_max_registrations_per_block { netuid: u16, max_registrations_per_block: u16 }
            sets max_registrations_per_block;
        28 sudo_set_subnet_owner_cut { subnet_owner_cut: u16 } sets subnet_owner_cut;
        29 sudo_set_network_rate_limit { rate_limit: u64 } sets network_rate_limit;
        30 sudo_set_tempo { netuid: u16, tempo: u16 } sets tempo;
        35 sudo_set_network_immunity_period { immunity_period: u64 } sets network_immunity_period;
        36 sudo_set_network_min_lock_cost { lock_cost: TaoBalance } sets network_min_lock;
        37 sudo_set_subnet_limit { max_subnets: u16 } sets subnet_limit;
        38 sudo_set_lock_reduction_interval { interval: u64 } sets lock_reduction_interval;
        42 sudo_set_stake_threshold { min_stake: u64 } sets stake_threshold;
        43 sudo_set_nominator_min_required_stake { min_stake: u64 } sets nominator_min_required_stake;
        45 sudo_set_tx_delegate_take_rate_limit { tx_rate_limit: u64 } sets tx_delegate_take_rate_limit;
        46 sudo_set_min_delegate_take { take: u16 } sets min_delegate_take;
        49 sudo_set_commit_reveal_weights_enabled { netuid: u16, enabled: bool } sets commit_reveal_enabled;
        50 sudo_set_liquid_alpha_enabled { netuid: u16, enabled: bool } sets liquid_alpha_enabled;
        51 sudo_set_alpha_values { netuid: u16, alpha_low: u16, alpha_high: u16 }
            => Call::SetAlphaValues { netuid, low: alpha_low, high: alpha_high };
        57 sudo_set_commit_reveal_weights_interval { netuid: u16, interval: u64 } sets reveal_period;
        58 sudo_set_evm_chain_id { chain_id: u64 } sets evm_chain_id;
        60 sudo_set_bonds_penalty { netuid: u16, bonds_penalty: u16 } sets bonds_penalty;
        61 sudo_set_toggle_transfer { netuid: u16, toggle: bool } sets transfers_enabled;
        62 sudo_toggle_evm_precompile { precompile_id: PrecompileEnum, enabled: bool }
            => enabled.then_some(NO_CHANGE).ok_or(Unavailable("sudo_toggle_evm_precompile with false"))?;
        63 sudo_set_subnet_moving_alpha { alpha: FixedI128 }
            => of_network(ParamId::subnet_moving_alpha, alpha.bits);
        #[Before(608)] 64 sudo_set_subnet_owner_hotkey { netuid: u16, hotkey: AccountId }
            => Call::SetOwnerHotkey { netuid, hotkey };
        65 sudo_set_ema_price_halving_period { netuid: u16, ema_halving: u64 } sets ema_price_halving;
        66 sudo_set_subtoken_enabled { netuid: u16, subtoken_enabled: bool } sets subtoken_enabled;
        67 sudo_set_sn_owner_hotkey { netuid: u16, hotkey: AccountId } => Call::SetOwnerHotkey { netuid, hotkey };
        68 sudo_set_alpha_sigmoid_steepness { netuid: u16, steepness: i16 } sets alpha_sigmoid_steepness;
        69 sudo_set_yuma3_enabled { netuid: u16, enabled: bool } sets yuma3_enabled;
        70 sudo_set_bonds_reset_enabled { netuid: u16, enabled: bool } sets bonds_reset_enabled;
        71 sudo_set_commit_reveal_version { version: u16 } => match version {
            4 => NO_CHANGE,
            _ => return Err(Unavailable("sudo_set_commit_reveal_version with a version other than 4")),
        };
        72 sudo_set_owner_immune_neuron_limit { netuid: u16, immune_neurons: u16 } sets immune_owner_uids_limit;
        73 sudo_set_ck_burn { burn: u64 } sets ck_burn;
        74 sudo_set_admin_freeze_window { window: u16 } sets admin_freeze_window;
        75 sudo_set_owner_hparam_rate_limit { epochs: u16 } sets owner_hyperparam_rate_limit;
        76 sudo_set_mechanism_count { netuid: u16, mechanism_count: MechId } sets mechanism_count;
        77 sudo_set_mechanism_emission_split { netuid: u16, maybe_split: Option<Vec<u16>> }
            => Call::SetMechanismSplit { netuid, split: maybe_split };
        78 sudo_trim_to_max_allowed_uids { netuid: u16, max_n: u16 } => Call::TrimSubnet { netuid, max_n };
        79 sudo_set_min_allowed_uids { netuid: u16, min_allowed_uids: u16 } sets min_allowed_uids;
        80 sudo_set_recycle_or_burn { netuid: u16, recycle_or_burn: RecycleOrBurnEnum }
            => of_subnet(netuid, ParamId::recycle_withheld, matches!(recycle_or_burn, RecycleOrBurnEnum::Recycle));
        81 sudo_set_tao_flow_cutoff { flow_cutoff: I64F64 } => of_network(ParamId::flow_cutoff, flow_cutoff.bits);
        82 sudo_set_tao_flow_normalization_exponent { exponent: U64F64 }
            => of_network(ParamId::flow_exponent, signed(exponent));
        83 sudo_set_tao_flow_smoothing_factor { smoothing_factor: u64 } sets flow_smoothing;
        84 sudo_set_min_non_immune_uids { netuid: u16, min: u16 } sets min_non_immune_uids;
        85 sudo_set_start_call_delay { delay: u64 } sets start_call_delay;
        86 sudo_set_coldkey_swap_announcement_delay { duration: u32 } sets coldkey_swap_delay;
        87 sudo_set_coldkey_swap_reannouncement_delay { duration: u32 } sets coldkey_swap_reannounce_delay;
        89 sudo_set_burn_half_life { netuid: u16, burn_half_life: u16 } sets burn_half_life;
        90 sudo_set_burn_increase_mult { netuid: u16, burn_increase_mult: U64F64 }
            => of_subnet(netuid, ParamId::burn_increase_mult, signed(burn_increase_mult));
        91 sudo_set_net_tao_flow_enabled { enabled: bool } sets net_flow_enabled;
        92 sudo_set_owner_cut_enabled { netuid: u16, enabled: bool } sets owner_cut_enabled;
        93 sudo_set_min_childkey_take_per_subnet { netuid: u16, take: u16 } sets min_childkey_take;
        94 sudo_set_subnet_emission_enabled { netuid: u16, enabled: bool } sets emission_enabled;
        95 sudo_set_owner_cut_auto_lock_enabled { netuid: u16, enabled: bool } sets owner_cut_auto_lock;
        96 sudo_set_max_epochs_per_block { max_epochs_per_block: u8 } sets max_epochs_per_block;
        97 sudo_set_activity_cutoff_factor { netuid: u16, factor_milli: u32 } sets activity_cutoff_factor;
        98 sudo_set_collateral_lock_share { netuid: u16, lock_share: u16 } sets collateral_lock_share;
        99 sudo_set_collateral_drain_ratio { netuid: u16, drain_ratio: U64F64 }
            => of_subnet(netuid, ParamId::collateral_drain_ratio, signed(drain_ratio));
        104 sudo_set_liquid_alpha_consensus_mode { netuid: u16, mode: ConsensusMode }
            => of_subnet(netuid, ParamId::liquid_alpha_consensus_mode, mode as u8);
        111 sudo_set_epoch_consensus { netuid: u16, mode: EpochConsensus }
            => of_subnet(netuid, ParamId::epoch_consensus, mode as u8);
        112 sudo_trim_null_uids_batch { netuid: u16, target: u16 } => Call::TrimNullUids { netuid, target };
        122 sudo_set_max_timelocked_commits_per_hotkey { netuid: u16, max_commits: u8 } sets max_timelocked_commits;
        88 sudo_set_max_mechanism_count { max_mechanism_count: MechId } sets max_mechanism_count;
        100 sudo_set_emission_bar_quantile { quantile: U64F64 }
            => of_network(ParamId::emission_bar_quantile, signed(quantile));
        101 sudo_set_emission_gate_exponent { exponent: U64F64 }
            => of_network(ParamId::emission_gate_exponent, signed(exponent));
        102 sudo_set_emission_bar_rank { rank: u16 } sets emission_bar_rank;
        #[Since(608)] 140 sudo_set_pool_liquidity_tax_bps { bps: u16 } sets pool_liquidity_tax_bps;
        #[Since(608)] 142 sudo_set_tao_removal_mode { mode: TaoRemovalMode }
            => of_network(ParamId::tao_removal_mode, mode as u8);
        #[Since(608)] 154 sudo_set_flow_price_maturity_lambda { value: U64F64 }
            => of_network(ParamId::flow_price_maturity_lambda, signed(value));
        #[Since(608)] 164 sudo_set_flow_price_liquidity_k { value: u64 } sets flow_price_liquidity_k;
        114 sudo_set_subnet_emission_weights { netuid: u16, uids: Vec<u16>, values: Vec<u64> }
            => Call::SetEmissionWeights { netuid, uids, values };
        120 sudo_set_subnet_emission_weights_v2 { netuid: u16, split: BoundedVec<(EmissionSlot, u64)> } => {
            let slots = split.0.into_iter().map(|(slot, part)| (slot.number(), part)).collect();
            Call::SetEmissionSplit { netuid, slots }
        };
        131 sudo_set_subnet_emission_weights_rate_limit { rate_limit: u64 } sets split_rate_limit;
    }

    /// A pause of all calls that move value.
    20 SafeMode {
        1 force_enter {} => Call::EnterSafeMode;
        4 force_exit {} => Call::LeaveSafeMode;
    }

    /// The pools of subnets.
    28 Swap {
        0 set_fee_rate { netuid: u16, rate: u16 } sets fee_rate;
    }

    /// Encrypted extrinsics. A node decrypts the extrinsic inside such a call, and accepts it as a separate
    /// transaction. The outer call does nothing.
    30 MevShield {
        1 submit_encrypted { ciphertext: BoundedVec<u8> } => Call::Remark { bytes: ciphertext.0 };
    }

    22 EVM {
        0 withdraw { address: H160, value: u64 }
            => Call::EvmWithdraw { address: Address(address.0), amount: Tao::new(value) };
        // Anybody may deploy, so these accounts may too.
        4 set_whitelist { new: Vec<H160> } => NO_CHANGE;
        5 disable_whitelist { disabled: bool } sets evm_whitelist_disabled;
    }

    25 BaseFee {
        // Gas has a constant price.
        1 set_elasticity { elasticity: u32 }
            => (elasticity == 0).then_some(NO_CHANGE).ok_or(Unavailable("BaseFee.set_elasticity above 0"))?;
    }

    // No call of these pallets is modelled.
    4 Grandpa {} 13 Multisig {} 14 Preimage {} 15 Scheduler {} 21 Ethereum {}
    26 Drand {} 27 Crowdloan {} 29 Contracts {} 32 LimitOrders {} #[doc(hidden)] 200 Taonet {}
}

/// What a call of root becomes if it asks for something that always holds here. This parameter has only one value.
const NO_CHANGE: Call = Call::SetParam { netuid: None, param: ParamId::evm_whitelist_disabled, value: 1 };

/// The calls that only an extrinsic can make. The proxy precompile has never decoded them, and stored blocks must keep
/// their results.
pub(super) const ONLY_IN_EXTRINSICS: [[u8; 2]; 8] = [
    Balances::force_transfer,
    Sudo::sudo_unchecked_weight,
    Sudo::sudo_as,
    AdminUtils::sudo_toggle_evm_precompile,
    AdminUtils::sudo_set_commit_reveal_version,
    EVM::withdraw,
    EVM::set_whitelist,
    BaseFee::set_elasticity,
];

/// The call with which root acts for an account.
fn impersonated(account: AccountId, call: Call) -> Result<Call, DecodeError> {
    Ok(Call::DevImpersonate { account, call: Inner::nested(call).ok_or(DecodeError::NestedBatch)? })
}

/// Unwraps a list of compact numbers.
fn plain<T>(numbers: Vec<Compact<T>>) -> Vec<T> {
    numbers.into_iter().map(|number| number.0).collect()
}

fn text(bytes: Vec<u8>) -> Result<String, DecodeError> {
    String::from_utf8(bytes).map_err(|_| NotText)
}

/// The call that sets a parameter of a subnet.
fn of_subnet(netuid: u16, param: ParamId, value: impl Into<i128>) -> Call {
    Call::SetParam { netuid: Some(netuid), param, value: value.into() }
}

/// The call that sets a parameter of the network.
fn of_network(param: ParamId, value: impl Into<i128>) -> Call {
    Call::SetParam { netuid: None, param, value: value.into() }
}

/// Converts to `i128`, saturating. A saturated value is still outside the range of every parameter.
fn signed(value: FixedU128) -> i128 {
    i128::try_from(value.bits).unwrap_or(i128::MAX)
}

fn batch(Calls(calls): Calls, mode: BatchMode) -> Result<Call, DecodeError> {
    let mut inner = Vec::new();
    for RuntimeCall(call) in calls {
        inner.push(Inner::nested(call?).ok_or(DecodeError::NestedBatch)?);
    }
    Ok(Call::Batch { calls: inner, mode })
}

impl TryFrom<SubnetIdentityV3> for SubnetIdentity {
    type Error = DecodeError;

    fn try_from(identity: SubnetIdentityV3) -> Result<SubnetIdentity, DecodeError> {
        Ok(SubnetIdentity {
            subnet_name: text(identity.subnet_name)?,
            github_repo: text(identity.github_repo)?,
            subnet_contact: text(identity.subnet_contact)?,
            subnet_url: text(identity.subnet_url)?,
            discord: text(identity.discord)?,
            description: text(identity.description)?,
            logo_url: text(identity.logo_url)?,
            additional: text(identity.additional)?,
        })
    }
}
