//! Encodes each native call as a call of mainnet, so that Substrate's tools can show it in a block. This is the reverse
//! of the table in `calls.rs`.
//!
//! Rules:
//! 1. A call is shown as mainnet's call that is translated into it. `min_received` is left out, and so is the UID of
//!    `dev_register_at`.
//! 2. If there is no such call, or it cannot hold the arguments, the call belongs to the pallet `Taonet`.
//!
//! `shown.rs` calls `encode` and `transact`. The bytes are only displayed, and never executed. In a row of `shown!`,
//! the name on the left is a constant with the two numbers of the call, which `calls.rs` or `not_modelled.rs`
//! generates. The arguments are encoded in the order in which the row lists them. That order and their types must match
//! the call's row in that other table, which the compiler does not check. A field's `encode` is SCALE's, or else that
//! of `Arguments` below. `Id` wraps an account as a `MultiAddress`.

use super::{
    AdminUtils, Balances, Commitments, EVM, Ethereum, Proxy, SafeMode, SubtensorModule, System, Taonet,
    Utility, first_call,
};
use crate::{
    call::{AxonInfo, BatchMode, Call, Identity, Inner, PrometheusInfo, Reveal, SubnetIdentity, Voucher},
    crypto::Signature,
    extensions::{
        evm::ethereum::{Address, Message, TransactionType},
        substrate::extrinsic::types::{
            Data,
            MultiAddress::Id,
            RootClaimTypeEnum,
            public::{EmissionSlot, H160, TransactionAction},
        },
        substrate::extrinsic::{Edition, MAX_DEPTH},
    },
    params::{Param, ParamId},
};
use parity_scale_codec::{Compact, Encode, Output};
use taonet_subnets::amount::{Alpha, Tao};

/// The pallets whose calls set parameters: `AdminUtils`, `SubtensorModule`, `Commitments`, `EVM` and `Swap`.
const WITH_SETTERS: [u8; 5] = [19, 7, 18, 22, 28];

/// Generates `encode` from rows of the form `pallet_call = NativeCall { fields } if guard => arguments;`. The guard is
/// optional, and without `=>` the arguments are the listed fields. The first row that fits counts. The rows see the
/// edition of the metadata, and a function that encodes an inner call, under the two names before the table.
macro_rules! shown {
    (@arguments [$($field:ident)*]) => { [$($field.encode()),*] };
    (@arguments [$($field:ident)*] $($argument:expr),+) => { [$($argument.encode()),+] };
    ($edition:ident, $inner:ident; $($pallet:ident {$(
        $name:ident = $call:ident { $($field:ident),* } $(if $guard:expr)? $(=> $($argument:expr),+)?;
    )*})*) => {
        pub(crate) fn encode(call: &Call, $edition: Edition) -> Vec<u8> {
            let $inner = |inner: &Inner| Encoded(encode(inner.call(), $edition));
            setter(call, $edition).unwrap_or_else(|| match call {
                // Inside another call, a message has no nonce and no signature.
                Call::Ethereum { message } => transact(0, message, &Signature([0; 64])),
                $($(Call::$call { $($field,)* .. } $(if $guard)? => {
                    join($pallet::$name, &shown!(@arguments [$($field)*] $($($argument),+)?))
                })*)*
            })
        }
    };
}

shown! { edition, inner;
    System {
        remark = Remark { bytes };
        remark_with_event = RemarkWithEvent { bytes };
        set_storage = DevSetStorage { items };
    }
    Balances {
        transfer_allow_death = Transfer { to, amount } => Id(*to), Compact(amount.units());
        transfer_keep_alive = TransferKeepAlive { to, amount } => Id(*to), Compact(amount.units());
        transfer_all = TransferAll { to, keep_alive } => Id(*to), keep_alive;
        force_set_balance = ForceSetBalance { who, amount } => Id(*who), Compact(amount.units());
    }
    SubtensorModule {
        add_stake = AddStake { hotkey, netuid, amount };
        add_stake_limit = AddStakeLimit { hotkey, netuid, amount, limit, allow_partial };
        remove_stake = RemoveStake { hotkey, netuid, amount };
        remove_stake_limit = RemoveStakeLimit { hotkey, netuid, amount, limit, allow_partial };
        remove_stake_full_limit = RemoveStakeFullLimit { hotkey, netuid, limit };
        unstake_all = UnstakeAll { hotkey };
        unstake_all_alpha = UnstakeAllAlpha { hotkey };
        move_stake = MoveStake { origin_hotkey, destination_hotkey, origin_netuid, destination_netuid, amount };
        move_stake_limit = MoveStakeLimit {
            origin_hotkey, destination_hotkey, origin_netuid, destination_netuid, amount, limit, allow_partial
        };
        transfer_stake = TransferStake { destination_coldkey, hotkey, origin_netuid, destination_netuid, amount };
        transfer_stake_and_hotkey = TransferStakeAndHotkey {
            destination_coldkey, origin_hotkey, destination_hotkey, origin_netuid, destination_netuid, amount
        };
        swap_stake = SwapStake { hotkey, origin_netuid, destination_netuid, amount };
        swap_stake_limit = SwapStakeLimit { hotkey, origin_netuid, destination_netuid, amount, limit, allow_partial };
        add_stake_burn = AddStakeBurn { hotkey, netuid, amount, limit };
        recycle_alpha = RecycleAlpha { hotkey, amount, netuid };
        burn_alpha = BurnAlpha { hotkey, amount, netuid };
        try_associate_hotkey = TryAssociateHotkey { hotkey };
        set_coldkey_auto_stake_hotkey = SetColdkeyAutoStakeHotkey { netuid, hotkey };
        increase_take = IncreaseTake { hotkey, take };
        decrease_take = DecreaseTake { hotkey, take };

        register_network = RegisterNetwork { hotkey };
        register_network_with_identity = RegisterNetworkWithIdentity { hotkey, identity }
            => hotkey, identity.as_ref().map(|identity| Encoded(identity.encode()));
        start_call = StartCall { netuid };
        set_subnet_identity = SetSubnetIdentity { netuid, identity };
        update_symbol = UpdateSymbol { netuid, symbol };
        root_dissolve_network = DissolveNetwork { netuid };
        trigger_epoch = TriggerEpoch { netuid };
        enable_voting_power_tracking = EnableVotingPowerTracking { netuid };
        disable_voting_power_tracking = DisableVotingPowerTracking { netuid };

        burned_register = BurnedRegister { netuid, hotkey };
        burned_register = DevRegisterAt { netuid, hotkey };
        root_register = RootRegister { hotkey };
        register_limit = RegisterLimit { netuid, hotkey, limit };
        pow_register = PowRegister { netuid, work_block, nonce, work, hotkey };
        add_collateral = AddCollateral { netuid, hotkey, alpha, limit };
        set_min_collateral = SetMinCollateral { netuid, hotkey, min_locked };
        serve_axon = ServeAxon { netuid, axon };
        serve_axon_tls = ServeAxonTls { netuid, axon, certificate };
        serve_prometheus = ServePrometheus { netuid, prometheus };
        associate_evm_key = AssociateEvmKey { netuid, evm_key, block_number, signature } if signature.len() == 65
            => netuid, evm_key, block_number, Encoded(signature.clone());

        set_weights = SetWeights { netuid, uids, values, version_key };
        set_mechanism_weights = SetMechanismWeights { netuid, mechanism, uids, values, version_key };
        commit_weights = CommitWeights { netuid, mechanism, hash } if *mechanism == 0 => netuid, hash;
        commit_mechanism_weights = CommitWeights { netuid, mechanism, hash };
        reveal_weights = RevealWeights { netuid, mechanism, reveal } if *mechanism == 0 => netuid, reveal;
        reveal_mechanism_weights = RevealWeights { netuid, mechanism, reveal };
        commit_timelocked_weights = CommitTimelockedWeights { netuid, mechanism, commit, round, version }
            if *mechanism == 0 => netuid, commit, round, version;
        commit_timelocked_mechanism_weights = CommitTimelockedWeights { netuid, mechanism, commit, round, version };
        batch_reveal_weights = BatchRevealWeights { netuid, reveals }
            => netuid, each(reveals, |reveal| &reveal.uids), each(reveals, |reveal| &reveal.values),
                each(reveals, |reveal| &reveal.salt), each(reveals, |reveal| reveal.version_key);
        batch_set_weights = BatchSetWeights { netuids, weights, version_keys }
            => compact(netuids), each(weights, |row| each(row, |&(uid, value)| (Compact(uid), Compact(value)))),
                compact(version_keys);
        batch_commit_weights = BatchCommitWeights { netuids, commit_hashes } => compact(netuids), commit_hashes;

        claim_root = ClaimRoot { subnets };
        claim_root_with_hotkey = ClaimRootWithHotkey { hotkey };
        set_root_claim_type = SetRootClaimType { claim_type } if edition < Edition::Runtime608
            => RootClaimTypeEnum::from(claim_type.clone());
        stake_into_basket = StakeIntoBasket { hotkey, amount };
        lock_stake = LockStake { hotkey, netuid, amount };
        move_lock = MoveLock { destination_hotkey, netuid };
        set_perpetual_lock = SetPerpetualLock { netuid, enabled };
        set_reject_locked_alpha = SetRejectLockedAlpha { enabled };
        set_children = SetChildren { hotkey, netuid, children };
        set_childkey_take = SetChildkeyTake { hotkey, netuid, take };
        set_auto_parent_delegation_enabled = SetAutoParentDelegationEnabled { hotkey, enabled };

        set_identity = SetIdentity { identity };
        swap_hotkey = SwapHotkey { hotkey, new_hotkey, netuid };
        swap_hotkey_v2 = SwapHotkeyV2 { hotkey, new_hotkey, netuid, keep_stake };
        announce_coldkey_swap = AnnounceColdkeySwap { new_coldkey_hash };
        swap_coldkey = SwapColdkeyNow { new_coldkey };
        allow_coldkey_swap_from = AllowColdkeySwapFrom { source_coldkey };
        swap_coldkey_announced = SwapColdkeyAnnounced { new_coldkey };
        dispute_coldkey_swap = DisputeColdkeySwap {};
        clear_coldkey_swap_announcement = ClearColdkeySwapAnnouncement {};
        reset_coldkey_swap = ResetColdkeySwap { coldkey };
        swap_coldkey_of_root = SwapColdkey { old_coldkey, new_coldkey } if edition < Edition::Runtime608
            => old_coldkey, new_coldkey, Tao::ZERO;
    }
    Utility {
        batch = Batch { calls, mode } if *mode == BatchMode::Stop => each(calls, inner);
        batch_all = Batch { calls, mode } if *mode == BatchMode::All => each(calls, inner);
        force_batch = Batch { calls } => each(calls, inner);
    }
    Proxy {
        proxy = Proxy { real, force_proxy_type, call } => Id(*real), force_proxy_type, inner(call);
        add_proxy = AddProxy { delegate, proxy_type, delay } => Id(*delegate), proxy_type, delay;
        remove_proxy = RemoveProxy { delegate, proxy_type, delay } => Id(*delegate), proxy_type, delay;
        remove_proxies = RemoveProxies {};
        create_pure = CreatePure { proxy_type, delay, index };
        kill_pure = KillPure { spawner, proxy_type, index, height, ext_index }
            => Id(*spawner), proxy_type, index, Compact(*height), Compact(*ext_index);
        announce = Announce { real, call_hash } => Id(*real), call_hash;
        remove_announcement = RemoveAnnouncement { real, call_hash } => Id(*real), call_hash;
        reject_announcement = RejectAnnouncement { delegate, call_hash } => Id(*delegate), call_hash;
        proxy_announced = ProxyAnnounced { delegate, real, force_proxy_type, call }
            => Id(*delegate), Id(*real), force_proxy_type, inner(call);
        poke_deposit = PokeDeposit {};
        set_real_pays_fee = SetRealPaysFee { delegate, pays_fee } => Id(*delegate), pays_fee;
    }
    Commitments {
        set_commitment = SetCommitment { netuid, fields } => netuid, each(fields, Data::from);
    }
    AdminUtils {
        sudo_set_alpha_values = SetAlphaValues { netuid, low, high };
        sudo_set_sn_owner_hotkey = SetOwnerHotkey { netuid, hotkey };
        sudo_set_mechanism_emission_split = SetMechanismSplit { netuid, split };
        sudo_trim_to_max_allowed_uids = TrimSubnet { netuid, max_n };
        sudo_trim_null_uids_batch = TrimNullUids { netuid, target };
        sudo_set_subnet_emission_weights = SetEmissionWeights { netuid, uids, values };
        sudo_set_subnet_emission_weights_v2 = SetEmissionSplit { netuid, slots }
            => netuid, each(slots, |&(number, part)| (slot(number), part));
    }
    SafeMode {
        force_enter = EnterSafeMode {};
        force_exit = LeaveSafeMode {};
    }
    EVM {
        withdraw = EvmWithdraw { address, amount };
    }
    Taonet {
        register = Register { netuid, block_number, nonce, work, coldkey };
        hand_over = HandOver { to };
        accept_governance = AcceptGovernance {};
        set_guardian = SetGuardian { guardian };
        propose = Propose { calls } => each(calls, inner);
        vote = Vote { proposal, aye };
        vote_as_hotkey = VoteAsHotkey { proposal, hotkey, aye };
        withdraw_proposal = WithdrawProposal { proposal };
        veto_proposal = VetoProposal { proposal };
        set_param = SetParam { netuid, param, value };
        set_authorities = SetAuthorities { authorities } => each(authorities, |member| (member.id, member.power));
        set_guard = SetGuard { daily, rescuer } => daily.map(Tao::units), rescuer;
        freeze_coldkey = FreezeColdkey { coldkey };
        accept_coldkey_swap = AcceptColdkeySwap { old_coldkey };
        collect_payment = CollectPayment { payer, netuid, voucher, limit };
        close_channel = CloseChannel { payee, netuid };
        join_authorities = JoinAuthorities { hotkey };
        leave_authorities = LeaveAuthorities { hotkey };
        unjail_authority = UnjailAuthority { authority };
        set_consensus_mode = SetConsensusMode { mode } => mode.to_string();
        dev_fund = DevFund { account, amount };
        dev_set_param = DevSetParam { netuid, param, value };
        dev_set_param = DevRestrict { enabled } => None::<u16>, ParamId::restrict_dev, i128::from(*enabled);
        dev_impersonate = DevImpersonate { account, call } => account, inner(call);
        dev_set_moving_price = DevSetMovingPrice { netuid, price };
        dev_set_subnet_owner = DevSetSubnetOwner { netuid, owner };
        associate_evm_key = AssociateEvmKey { netuid, evm_key, block_number, signature };
        set_root_claim_type = SetRootClaimType { claim_type } => RootClaimTypeEnum::from(claim_type.clone());
        swap_coldkey = SwapColdkey { old_coldkey, new_coldkey };
    }
}

/// Mainnet's call that sets a parameter to a value. It is found by trying the decoder on every call number, until the
/// result is `call` again. The decoder reads as many of the value's little-endian bytes as that call's argument has.
fn setter(call: &Call, edition: Edition) -> Option<Vec<u8>> {
    let Call::SetParam { netuid, value, .. } = call else { return None };

    // The first two bytes are placeholders for the numbers of the pallet and the call.
    let mut bytes = join([0, 0], &[netuid.map_or(Vec::new(), |netuid| netuid.encode()), value.encode()]);

    for pallet in WITH_SETTERS {
        for number in 0..=u8::MAX {
            bytes[..2].copy_from_slice(&[pallet, number]);
            let mut unread = bytes.as_slice();
            if first_call(&mut unread, MAX_DEPTH, edition).as_ref() == Ok(call) {
                return bytes.strip_suffix(unread).map(Vec::from);
            }
        }
    }
    None
}

/// The call `Ethereum.transact`, whose argument is a `TransactionV3`.
pub(crate) fn transact(nonce: u64, message: &Message, signature: &Signature) -> Vec<u8> {
    // A 256-bit number is encoded with its lower half first.
    let u256 = |low: u128| [low, 0];
    let nonce = u256(nonce.into());
    let price = u256(message.max_fee);
    let action = message.to.map_or(TransactionAction::Create, |to| TransactionAction::Call(H160(to.0)));

    // The fields that all types of transactions have, and those that only the newer types have.
    let common = (price, u256(message.gas_limit.into()), action, u256(message.value), &message.input);
    let typed = (each(&message.access_list, |(address, keys)| (address.0, keys)), message.y_parity);
    let fields = match message.kind {
        TransactionType::Legacy => (nonce, common, u64::try_from(message.v()).unwrap_or(u64::MAX)).encode(),
        TransactionType::AccessList => (message.chain_id, nonce, common, typed).encode(),
        TransactionType::DynamicFee => {
            (message.chain_id, nonce, u256(message.max_priority_fee), common, typed).encode()
        }
    };

    join(Ethereum::transact, &[vec![message.kind as u8], fields, signature.0.encode()])
}

/// Encodes a field whose type has no SCALE encoding of its own, as one or several arguments of mainnet's call.
trait Arguments {
    fn encode(&self) -> Vec<u8>;
}

macro_rules! arguments {
    ($field:ident; $($type:ty => $value:expr;)*) => {$(
        impl Arguments for $type {
            fn encode(&self) -> Vec<u8> {
                let $field = self;
                Encode::encode(&$value)
            }
        }
    )*};
}

arguments! { field;
    Tao => field.units();
    Alpha => field.units();
    Address => field.0;
    ParamId => Param::by_id(*field).map_or_else(|| field.0.to_string(), |param| param.name.to_owned());
    AxonInfo => (field.version, field.ip, field.port, field.ip_type, field.protocol, [0u8; 2]);
    PrometheusInfo => (field.version, field.ip, field.port, field.ip_type);
    Reveal => (&field.uids, &field.values, &field.salt, field.version_key);
    Voucher => (field.branch, field.total.units(), field.question, field.signature.0);
    Identity => [
        &field.name, &field.url, &field.github_repo, &field.image, &field.discord, &field.description,
        &field.additional,
    ];
    SubnetIdentity => [
        &field.subnet_name, &field.github_repo, &field.subnet_contact, &field.subnet_url, &field.discord,
        &field.description, &field.logo_url, &field.additional,
    ];
}

/// Bytes that are encoded already.
struct Encoded(Vec<u8>);

impl Encode for Encoded {
    fn encode_to<O: Output + ?Sized>(&self, output: &mut O) {
        output.write(&self.0);
    }
}

/// An encoded call: the numbers of its pallet and of itself, and then its arguments.
fn join(numbers: [u8; 2], arguments: &[Vec<u8>]) -> Vec<u8> {
    [numbers.to_vec(), arguments.concat()].concat()
}

fn each<'a, T, U>(items: &'a [T], convert: impl Fn(&'a T) -> U) -> Vec<U> {
    items.iter().map(convert).collect()
}

fn compact<T: Copy>(numbers: &[T]) -> Vec<Compact<T>> {
    each(numbers, |number| Compact(*number))
}

/// The recipient that a number in a native emission split stands for.
const fn slot(number: u16) -> EmissionSlot {
    match number {
        0 => EmissionSlot::Burn,
        1 => EmissionSlot::Recycle,
        2 => EmissionSlot::Owner,
        3 => EmissionSlot::Validator,
        4 => EmissionSlot::Miner,
        _ => EmissionSlot::Gamma { netuid: number.saturating_sub(5) },
    }
}
