//! The calls of mainnet that this network does not model.
//!
//! Rules:
//! 1. The metadata lists these calls, so that a client can compose them. The decoder refuses them by name, and does not
//!    read their arguments.
//! 2. No signed extrinsic contains such a call. So its number and its arguments can follow mainnet when they change.
//!    Blocks show some transactions that came in another format as such calls (`native.rs`).
//! 3. To model a call, add it to the table in [`calls`](super) for the newest runtime, and keep its row here for the
//!    older ones.
//!
//! The names and types in a row go into the metadata as they are written. So any change to the table needs a new
//! spec version and a new row of `METADATA_HASHES` in `extrinsic.rs`. Each pallet here must also be declared in
//! `calls.rs`, even if it has no calls there.

use super::{Edition, Row, RuntimeCall};
use crate::{
    DecodeError, availability,
    crypto::{AccountId, Hash},
    extensions::substrate::extrinsic::types::{
        BoundedVec, CommitmentInfo, FixedU128, MultiAddress, MultiSignature, RootClaimTypeEnum,
        add_not_modelled,
        public::{
            AdjustmentDirection, AuthorizationListItem, BasketTradePriceReference,
            BeaconConfigurationPayload, Determinism, GrandpaPublic, H160, OriginCaller, Public,
            PulsesPayload, SignedOrder, Timepoint, TransactionV3, U256, VersionedOrder, Weight,
        },
    },
    field_infos,
};
use parity_scale_codec::Compact;
use scale_info::Type;

/// Takes pallets with rows of the form `number name { arguments };`, with marks and `as` like those of `calls.rs`.
/// Generates a constant with the two numbers of each call, and the functions `refusal` and `add_to`. An inner call
/// needs its `Box`, or the type that subxt generates from the metadata has an infinite size.
macro_rules! not_modelled {
    (@name $pallet:ident $call:ident) => { concat!(stringify!($pallet), ".", stringify!($call)) };
    (@name $pallet:ident $call:ident $public:literal) => { concat!(stringify!($pallet), ".", $public) };
    ($($index:literal $pallet:ident {$(
        $(#[$bound:ident($runtime:literal)])? $number:literal $call:ident $(as $public:literal)? { $($fields:tt)* };
    )*})*) => {
        $(
            #[allow(dead_code, non_upper_case_globals)]
            impl super::$pallet {
                $(pub(super) const $call: [u8; 2] = [$index, $number];)*
            }
        )*

        /// The error for a call that `calls.rs` lacks. `numbers` are those of its pallet and of the call itself.
        pub(super) const fn refusal(numbers: [u8; 2], edition: Edition) -> DecodeError {
            match numbers {
                $($([$index, $number] $(if edition.has(availability!($bound $runtime)))? => {
                    DecodeError::Unavailable(not_modelled!(@name $pallet $call $($public)?))
                })*)*
                _ => DecodeError::UndecodableCall,
            }
        }

        /// Adds these calls to the type of a pallet's calls.
        #[inline]
        pub(super) fn add_to(pallet: u8, edition: Edition, calls: Type) -> Type {
            let rows: &[Row<'_>] = match pallet {
                $($index => &[$((
                    availability!($($bound $runtime)?),
                    ($number, [$($public,)? stringify!($call)][0], field_infos!({ $($fields)* })),
                )),*],)*
                _ => &[],
            };
            add_not_modelled(calls, &edition.select(rows))
        }
    };
}

not_modelled! {
    0 System {
        1 set_heap_pages { pages: u64 };
        2 set_code { code: Vec<u8> };
        3 set_code_without_checks { code: Vec<u8> };
        5 kill_storage { keys: Vec<Vec<u8>> };
        6 kill_prefix { prefix: Vec<u8>, subkeys: u32 };
        #[Before(608)] 7 refused_remark_with_event as "remark_with_event" { remark: Vec<u8> };
        9 authorize_upgrade { code_hash: Hash };
        10 authorize_upgrade_without_checks { code_hash: Hash };
        11 apply_authorized_upgrade { code: Vec<u8> };
    }
    4 Grandpa {
        2 note_stalled { delay: u32, best_finalized_block_number: u32 };
    }
    5 Balances {
        5 force_unreserve { who: MultiAddress, amount: u64 };
        6 upgrade_accounts { who: Vec<AccountId> };
        9 force_adjust_total_issuance { direction: AdjustmentDirection, delta: Compact<u64> };
        10 burn { value: Compact<u64>, keep_alive: bool };
    }
    7 SubtensorModule {
        61 dissolve_network { coldkey: AccountId, netuid: u16 };
        73 schedule_swap_coldkey { new_coldkey: AccountId };
        110 register_leased_network { emissions_share: u8, end_block: Option<u32> };
        111 terminate_lease { lease_id: u32, hotkey: AccountId };
        117 commit_crv3_mechanism_weights { netuid: u16, mecid: u8, commit: BoundedVec<u8>, reveal_round: u64 };
        150 swap_basket {
            hotkey: AccountId, origin_netuid: u16, destination_netuid: u16, amount: u64, min_amount_out: u64
        };
        151 swap_basket_many { hotkey: AccountId, legs: BoundedVec<(u16, u16, u64, u64)> };
        153 set_reject_staking_hotkey_growth { enabled: bool };
        154 release_own_coldkey_swap_destination_reservation {};
        155 announce_coldkey_swap_v2 { new_coldkey: AccountId };
        156 reset_coldkey_swap_keep_locked { coldkey: AccountId };
        157 feed_tao_usd_price { price: u64 };
        168 spend_gamma { service: AccountId, netuid: u16, amount: u64 };
        169 set_service { netuid: u16, hotkey: AccountId, url: BoundedVec<u8> };
        170 set_mech_weight_delegate { netuid: u16, mecid: u8, delegate: Option<AccountId> };
        171 set_mechanism_weights_for {
            netuid: u16, mecid: u8, hotkey: AccountId, dests: Vec<u16>, weights: Vec<u16>, version_key: u64
        };
        172 commit_mechanism_weights_for { netuid: u16, mecid: u8, hotkey: AccountId, commit_hash: Hash };
        173 reveal_mechanism_weights_for {
            netuid: u16, mecid: u8, hotkey: AccountId, uids: Vec<u16>, values: Vec<u16>, salt: Vec<u16>,
            version_key: u64
        };
        174 commit_timelocked_mechanism_weights_for {
            netuid: u16, mecid: u8, hotkey: AccountId, commit: BoundedVec<u8>, reveal_round: u64,
            commit_reveal_version: u16
        };
        #[Before(608)] 178 earlier_mint_gamma as "mint_gamma" {
            hotkey: AccountId, netuid: u16, amount: u64, min_amount_out: u64, daily_spend_cap: Option<u64>
        };
        #[Since(608)] 166 mint_gamma {
            hotkey: AccountId, netuid: u16, amount: u64, min_amount_out: u64, daily_spend_cap: Option<u64>
        };
        #[Since(608)] 178 disassociate_hotkey { hotkey: AccountId };
        #[Since(608)] 180 add_stake_and_lock {
            hotkey: AccountId, netuid: u16, amount_staked: u64, limit_price: Option<u64>, allow_partial: bool
        };
        #[Since(608)] 181 subnet_owner_remark { netuid: u16, remark: Vec<u8> };
        #[Since(608)] 182 redeem_basket { hotkey: AccountId, shares: Option<u64>, min_tao_out: u64 };
        // Mainnet has other numbers for these calls. Tools find a call by its name.
        240 mint_gamma_with_stake {
            origin_hotkey: AccountId, destination_hotkey: AccountId, netuid: u16, alpha_amount: u64,
            min_amount_out: u64, daily_spend_cap: Option<u64>
        };
        241 deposit_gamma { hotkey: AccountId, netuid: u16, amount: u64, daily_spend_cap: Option<u64> };
        242 withdraw_gamma { hotkey: AccountId, netuid: u16, amount: u64 };
        243 move_gamma { origin_hotkey: AccountId, destination_hotkey: AccountId, netuid: u16, amount: u64 };
        244 transfer_gamma {
            destination_coldkey: AccountId, origin_hotkey: Option<AccountId>, destination_hotkey: Option<AccountId>,
            netuid: u16, amount: u64
        };
        245 set_gamma_deposit_daily_spend_cap { hotkey: AccountId, netuid: u16, daily_spend_cap: Option<u64> };
        246 close_gamma_deposit { hotkey: AccountId, netuid: u16 };
        247 associate_pq_evm_key { netuid: u16, hotkey: AccountId, evm_key: H160 };
    }
    11 Utility {
        1 as_derivative { index: u16, call: Box<RuntimeCall> };
        3 dispatch_as { as_origin: Box<OriginCaller>, call: Box<RuntimeCall> };
        5 with_weight { call: Box<RuntimeCall>, weight: Weight };
        6 if_else { main: Box<RuntimeCall>, fallback: Box<RuntimeCall> };
        7 dispatch_as_fallible { as_origin: Box<OriginCaller>, call: Box<RuntimeCall> };
    }
    12 Sudo {
        2 set_key { new: MultiAddress };
        4 remove_key {};
    }
    13 Multisig {
        0 as_multi_threshold_1 { other_signatories: Vec<AccountId>, call: Box<RuntimeCall> };
        1 as_multi {
            threshold: u16, other_signatories: Vec<AccountId>, maybe_timepoint: Option<Timepoint>,
            call: Box<RuntimeCall>, max_weight: Weight
        };
        2 approve_as_multi {
            threshold: u16, other_signatories: Vec<AccountId>, maybe_timepoint: Option<Timepoint>, call_hash: [u8; 32],
            max_weight: Weight
        };
        3 cancel_as_multi {
            threshold: u16, other_signatories: Vec<AccountId>, timepoint: Timepoint, call_hash: [u8; 32]
        };
        4 poke_deposit { threshold: u16, other_signatories: Vec<AccountId>, call_hash: [u8; 32] };
    }
    14 Preimage {
        0 note_preimage { bytes: Vec<u8> };
        1 unnote_preimage { hash: Hash };
        2 request_preimage { hash: Hash };
        3 unrequest_preimage { hash: Hash };
        4 ensure_updated { hashes: Vec<Hash> };
    }
    15 Scheduler {
        0 schedule { when: u32, maybe_periodic: Option<(u32, u32)>, priority: u8, call: Box<RuntimeCall> };
        1 cancel { when: u32, index: u32 };
        2 schedule_named {
            id: [u8; 32], when: u32, maybe_periodic: Option<(u32, u32)>, priority: u8, call: Box<RuntimeCall>
        };
        3 cancel_named { id: [u8; 32] };
        4 schedule_after { after: u32, maybe_periodic: Option<(u32, u32)>, priority: u8, call: Box<RuntimeCall> };
        5 schedule_named_after {
            id: [u8; 32], after: u32, maybe_periodic: Option<(u32, u32)>, priority: u8, call: Box<RuntimeCall>
        };
        6 set_retry { task: (u32, u32), retries: u8, period: u32 };
        7 set_retry_named { id: [u8; 32], retries: u8, period: u32 };
        8 cancel_retry { task: (u32, u32) };
        9 cancel_retry_named { id: [u8; 32] };
    }
    18 Commitments {
        3 set_commitment_to {
            netuid: u16, mecid: u8, channel: u8, hotkey: AccountId, info: Box<CommitmentInfo>, max_burn: u64
        };
    }
    19 AdminUtils {
        #[Before(608)] 0 swap_authorities { new_authorities: BoundedVec<Public> };
        #[Since(608)] 0 swap_legacy_authorities { new_authorities: BoundedVec<Public> };
        1 sudo_set_default_take { default_take: u16 };
        33 sudo_set_total_issuance { total_issuance: u64 };
        39 sudo_set_rao_recycled { netuid: u16, rao_recycled: u64 };
        55 sudo_set_dissolve_network_schedule_duration { duration: u32 };
        #[Before(608)] 59 schedule_grandpa_change {
            next_authorities: Vec<(GrandpaPublic, u64)>, in_blocks: u32, forced: Option<u32>
        };
        #[Since(608)] 59 schedule_legacy_grandpa_change {
            next_authorities: Vec<(GrandpaPublic, u64)>, in_blocks: u32, forced: Option<u32>
        };
        105 sudo_set_basket_concentration_cap { cap: u16 };
        106 sudo_set_basket_trading_enabled { enabled: bool };
        107 sudo_set_basket_trading_frozen { hotkey: AccountId, frozen: bool };
        108 sudo_set_basket_daily_turnover_cap { cap: u16 };
        109 sudo_set_basket_liquidity_cap { cap: u16 };
        110 sudo_set_basket_claim_dust { row_cap_rao: u64, row_bps: u16, slice_rao: u64, forfeit_cap_rao: u64 };
        113 sudo_set_basket_min_trade_tao { min_trade_rao: u64 };
        123 sudo_set_commit_burn_enabled { netuid: u16, mecid: u8, channel: u8, enabled: bool };
        124 sudo_set_commit_burn_min { netuid: u16, mecid: u8, channel: u8, value: u64 };
        125 sudo_set_commit_burn_max { netuid: u16, mecid: u8, channel: u8, value: u64 };
        126 sudo_set_commit_burn_half_life { netuid: u16, mecid: u8, channel: u8, value: u16 };
        127 sudo_set_commit_burn_increase_mult { netuid: u16, mecid: u8, channel: u8, value: FixedU128 };
        #[Since(608)] 128 sudo_set_basket_trade_max_slippage_bps { bps: u16 };
        #[Since(608)] 129 sudo_set_basket_trade_refill_blocks { blocks: u64 };
        #[Since(608)] 130 sudo_set_basket_trade_price_reference { reference: BasketTradePriceReference };
        #[Since(608)] 141 sudo_set_staker_yield_half_life_blocks { blocks: u64 };
        #[Since(608)] 143 sudo_enable_flow_gate {};
        #[Since(608)] 144 sudo_set_flow_decay_rate { blocks: u64 };
        #[Since(608)] 145 sudo_set_flow_maturity_rate { value: u64 };
        #[Since(608)] 148 sudo_set_flow_cover_cap_bps { value: u64 };
        #[Since(608)] 149 sudo_set_flow_short_min_hold { value: u64 };
        #[Since(608)] 150 sudo_set_flow_pending_cover_bps { value: u64 };
        #[Since(608)] 151 sudo_set_flow_burn_bonus_bps { value: u64 };
        #[Since(608)] 153 sudo_set_flow_gate_temperature { value: FixedU128 };
        #[Since(608)] 155 sudo_set_price_gate_enabled { enabled: bool };
        #[Since(608)] 156 sudo_set_flow_lock_bonus_bps { value: u64 };
        #[Since(608)] 157 sudo_set_weight_fee { parts: u32 };
        #[Since(608)] 158 sudo_set_length_fee { parts: u32 };
        #[Since(608)] 160 sudo_set_minimum_fee_multiplier { multiplier: u128 };
        #[Since(608)] 161 sudo_set_default_swap_fee_rate { rate: u16 };
        #[Since(608)] 162 sudo_set_coldkey_swap_cost { cost: u64 };
        #[Since(608)] 163 sudo_set_hotkey_swap_cost { cost: u64 };
        // Mainnet has other numbers for these calls.
        240 sudo_set_gamma_enabled { enabled: bool };
        241 sudo_set_subnet_gamma_enabled { netuid: u16, enabled: bool };
        242 sudo_set_subnet_gamma_emission_whitelisted { netuid: u16, whitelisted: bool };
        243 sudo_set_tao_usd_price_oracle { oracle: Option<AccountId> };
        244 sudo_set_hashed_accounts_enabled { enabled: bool };
    }
    20 SafeMode {
        0 enter {};
        2 extend {};
        3 force_extend {};
        5 force_slash_deposit { account: AccountId, block: u32 };
        6 release_deposit { account: AccountId, block: u32 };
        7 force_release_deposit { account: AccountId, block: u32 };
    }
    21 Ethereum {
        0 transact { transaction: TransactionV3 };
    }
    22 EVM {
        1 call {
            source: H160, target: H160, input: Vec<u8>, value: U256, gas_limit: u64, max_fee_per_gas: U256,
            max_priority_fee_per_gas: Option<U256>, nonce: Option<U256>, access_list: Vec<(H160, Vec<Hash>)>,
            authorization_list: Vec<AuthorizationListItem>
        };
        2 create {
            source: H160, init: Vec<u8>, value: U256, gas_limit: u64, max_fee_per_gas: U256,
            max_priority_fee_per_gas: Option<U256>, nonce: Option<U256>, access_list: Vec<(H160, Vec<Hash>)>,
            authorization_list: Vec<AuthorizationListItem>
        };
        3 create2 {
            source: H160, init: Vec<u8>, salt: Hash, value: U256, gas_limit: u64, max_fee_per_gas: U256,
            max_priority_fee_per_gas: Option<U256>, nonce: Option<U256>, access_list: Vec<(H160, Vec<Hash>)>,
            authorization_list: Vec<AuthorizationListItem>
        };
        #[Since(608)] 6 deposit { address: H160, value: Option<u64> };
    }
    25 BaseFee {
        0 set_base_fee_per_gas { fee: U256 };
    }
    26 Drand {
        0 write_pulse { pulses_payload: PulsesPayload, signature: Option<MultiSignature> };
        1 set_beacon_config { config_payload: BeaconConfigurationPayload, signature: Option<MultiSignature> };
        2 set_oldest_stored_round { oldest_round: u64 };
    }
    27 Crowdloan {
        0 create {
            deposit: Compact<u64>, min_contribution: Compact<u64>, cap: Compact<u64>, end: Compact<u32>,
            call: Option<Box<RuntimeCall>>, target_address: Option<AccountId>
        };
        1 contribute { crowdloan_id: Compact<u32>, amount: Compact<u64> };
        2 withdraw { crowdloan_id: Compact<u32> };
        3 finalize { crowdloan_id: Compact<u32> };
        4 refund { crowdloan_id: Compact<u32> };
        5 dissolve { crowdloan_id: Compact<u32> };
        6 update_min_contribution { crowdloan_id: Compact<u32>, new_min_contribution: Compact<u64> };
        7 update_end { crowdloan_id: Compact<u32>, new_end: Compact<u32> };
        8 update_cap { crowdloan_id: Compact<u32>, new_cap: Compact<u64> };
        9 set_max_contribution { crowdloan_id: Compact<u32>, new_max_contribution: Option<u64> };
    }
    28 Swap {
        1 add_liquidity { hotkey: AccountId, netuid: u16, tick_low: i32, tick_high: i32, liquidity: u64 };
        2 remove_liquidity { hotkey: AccountId, netuid: u16, position_id: u128 };
        3 modify_position { hotkey: AccountId, netuid: u16, position_id: u128, liquidity_delta: i64 };
        4 toggle_user_liquidity { netuid: u16, enable: bool };
        5 disable_lp {};
        #[Since(608)] 6 set_default_fee_rate { rate: u16 };
        #[Since(608)] 7 clear_fee_rate { netuid: u16 };
    }
    29 Contracts {
        0 call_old_weight {
            dest: MultiAddress, value: Compact<u64>, gas_limit: Compact<u64>,
            storage_deposit_limit: Option<Compact<u64>>, data: Vec<u8>
        };
        1 instantiate_with_code_old_weight {
            value: Compact<u64>, gas_limit: Compact<u64>, storage_deposit_limit: Option<Compact<u64>>, code: Vec<u8>,
            data: Vec<u8>, salt: Vec<u8>
        };
        2 instantiate_old_weight {
            value: Compact<u64>, gas_limit: Compact<u64>, storage_deposit_limit: Option<Compact<u64>>, code_hash: Hash,
            data: Vec<u8>, salt: Vec<u8>
        };
        3 upload_code { code: Vec<u8>, storage_deposit_limit: Option<Compact<u64>>, determinism: Determinism };
        4 remove_code { code_hash: Hash };
        5 set_code { dest: MultiAddress, code_hash: Hash };
        6 call {
            dest: MultiAddress, value: Compact<u64>, gas_limit: Weight, storage_deposit_limit: Option<Compact<u64>>,
            data: Vec<u8>
        };
        7 instantiate_with_code {
            value: Compact<u64>, gas_limit: Weight, storage_deposit_limit: Option<Compact<u64>>, code: Vec<u8>,
            data: Vec<u8>, salt: Vec<u8>
        };
        8 instantiate {
            value: Compact<u64>, gas_limit: Weight, storage_deposit_limit: Option<Compact<u64>>, code_hash: Hash,
            data: Vec<u8>, salt: Vec<u8>
        };
        9 migrate { weight_limit: Weight };
    }
    30 MevShield {
        0 announce_next_key { enc_key: Option<BoundedVec<u8>> };
        2 store_encrypted { encrypted_call: BoundedVec<u8> };
        3 set_max_pending_extrinsics_number { value: u32 };
        4 set_on_initialize_weight { value: u64 };
        5 set_stored_extrinsic_lifetime { value: u32 };
        6 set_max_extrinsic_weight { value: u64 };
    }
    32 LimitOrders {
        0 execute_orders { orders: BoundedVec<SignedOrder>, should_fail: bool };
        1 execute_batched_orders { netuid: u16, orders: BoundedVec<SignedOrder> };
        2 cancel_order { order: VersionedOrder };
        3 set_pallet_status { enabled: bool };
        4 prune_linked_output { order_id: Hash };
        #[Since(608)] 5 authorize_order { order: VersionedOrder };
    }
    // The calls that only native transactions make, with their native numbers. Mainnet lacks this pallet.
    200 Taonet {
        43 register { netuid: u16, block_number: u64, nonce: u64, work: Hash, coldkey: AccountId };
        70 hand_over { to: AccountId };
        71 accept_governance {};
        72 set_guardian { guardian: Option<AccountId> };
        73 propose { calls: Vec<RuntimeCall> };
        74 vote { proposal: u32, aye: bool };
        75 vote_as_hotkey { proposal: u32, hotkey: AccountId, aye: bool };
        76 withdraw_proposal { proposal: u32 };
        77 veto_proposal { proposal: u32 };
        80 set_param { netuid: Option<u16>, param: String, value: i128 };
        81 set_authorities { authorities: Vec<(AccountId, u64)> };
        84 set_guard { daily: Option<u64>, rescuer: Option<AccountId> };
        85 freeze_coldkey { coldkey: AccountId };
        119 accept_coldkey_swap { old_coldkey: AccountId };
        130 collect_payment {
            payer: AccountId, netuid: u16, branch: u32, total: u64, question: Hash, signature: [u8; 64], limit: u64
        };
        131 close_channel { payee: AccountId, netuid: u16 };
        140 join_authorities { hotkey: AccountId };
        141 leave_authorities { hotkey: AccountId };
        142 unjail_authority { authority: AccountId };
        143 set_consensus_mode { mode: String };
        150 dev_fund { account: AccountId, amount: u64 };
        151 dev_set_param { netuid: Option<u16>, param: String, value: i128 };
        152 dev_impersonate { account: AccountId, call: Box<RuntimeCall> };
        153 dev_set_moving_price { netuid: u16, price: i128 };
        154 dev_set_subnet_owner { netuid: u16, owner: AccountId };
        179 associate_evm_key { netuid: u16, evm_key: H160, block_number: u64, signature: Vec<u8> };
        #[Since(608)] 91 set_root_claim_type { claim_type: RootClaimTypeEnum };
        #[Since(608)] 128 swap_coldkey { old_coldkey: AccountId, new_coldkey: AccountId };
    }
}
