//! Proxies as the tools of subtensor read them: the storage of the pallet `Proxy`, and the filters.

use crate::{BlockState, storage::types::block_number};
use taonet_chain::{
    AccountId, Hash,
    call::{Call, ProxyType, SMALL_TRANSFER},
    extrinsic::{
        Edition,
        calls::{self, RuntimeCall},
        registry::variants,
        scale_info::TypeInfo,
        types::BoundedVec,
    },
    ledger::proxies::{self, AnnouncedCall, Deposit, Grant},
    public_types,
    state::StateRead,
};

public_types! {
    "pallet_subtensor_proxy" struct ProxyDefinition<AccountId = AccountId, ProxyType = ProxyType, BlockNumber = u32> {
        delegate: AccountId, proxy_type: ProxyType, delay: u32
    }
    "pallet_subtensor_proxy" struct Announcement<AccountId = AccountId, Hash = Hash, BlockNumber = u32> {
        real: AccountId, call_hash: Hash, height: u32
    }
    "subtensor_runtime_common::proxy" struct ProxyTypeInfo { name: Vec<u8>, index: u8, deprecated: bool }
    "subtensor_runtime_common::proxy" struct ProxyFilterInfo {
        proxy_type: u8, name: Vec<u8>, deprecated: bool, filter_mode: FilterMode
    }
    "subtensor_runtime_common::proxy" enum FilterMode { AllowAll, Allow(Vec<CallInfo>) }
    "subtensor_runtime_common::proxy" struct CallInfo {
        pallet_name: Vec<u8>, pallet_index: u8, call_name: Vec<u8>, call_index: u8, constraint: Option<CallConstraint>
    }
    "subtensor_runtime_common::proxy" enum CallConstraint {
        ParamLessThan { param_name: Vec<u8>, limit: u128 },
        NestedCallMustBe { param_name: Vec<u8>, pallet_name: Vec<u8>, call_name: Vec<u8> }
    }
}

/// A list, and the deposit that is reserved for it; `None` if the list is empty.
type WithDeposit<T> = Option<(BoundedVec<T>, u64)>;

fn with_deposit<T>(entries: Vec<T>, deposit: Deposit) -> WithDeposit<T> {
    let amount = deposit.of(entries.len()).units();
    (!entries.is_empty()).then_some((BoundedVec(entries), amount))
}

/// The value of `Proxy.Proxies`: the proxies that may act for the account `real`.
pub(crate) fn grants(at: &BlockState<'_>, real: AccountId) -> WithDeposit<ProxyDefinition> {
    let convert = |Grant { delegate, proxy_type, delay }| ProxyDefinition { delegate, proxy_type, delay };
    with_deposit(proxies::grants(at.state, &real).into_iter().map(convert).collect(), Deposit::GRANTS)
}

/// The value of `Proxy.Announcements`: the calls that a proxy has announced.
pub(crate) fn announcements(at: &BlockState<'_>, delegate: AccountId) -> WithDeposit<Announcement> {
    let convert = |AnnouncedCall { real, call_hash, height }| Announcement {
        real,
        call_hash,
        height: block_number(height),
    };
    let all = proxies::announcements(at.state, &delegate).into_iter().map(convert);
    with_deposit(all.collect(), Deposit::ANNOUNCEMENTS)
}

/// Whether clients are told that a type is retired. Older runtimes do not say so of `GammaSpend`.
fn is_deprecated(kind: ProxyType, edition: Edition) -> bool {
    kind.is_deprecated() && (kind != ProxyType::GammaSpend || edition >= Edition::Runtime608)
}

/// All proxy types.
pub(crate) fn types(edition: Edition) -> Vec<ProxyTypeInfo> {
    let info = |kind: ProxyType| ProxyTypeInfo {
        name: kind.name().into(),
        index: kind as u8,
        deprecated: is_deprecated(kind, edition),
    };
    ProxyType::all_in(edition).map(info).collect()
}

/// The filters of the types with these numbers, or of all types.
pub(crate) fn filters(state: &dyn StateRead, numbers: Option<&[u8]>) -> Vec<ProxyFilterInfo> {
    let edition = Edition::of(state);
    let wanted =
        ProxyType::all_in(edition).filter(|kind| numbers.is_none_or(|all| all.contains(&(*kind as u8))));
    let info = |kind: ProxyType| ProxyFilterInfo {
        proxy_type: kind as u8,
        name: kind.name().into(),
        deprecated: is_deprecated(kind, edition),
        filter_mode: if kind == ProxyType::Any {
            FilterMode::AllowAll
        } else {
            FilterMode::Allow(allowed(state, kind))
        },
    };
    wanted.map(info).collect()
}

/// The calls of the metadata that a type allows.
fn allowed(state: &dyn StateRead, proxy_type: ProxyType) -> Vec<CallInfo> {
    let edition = Edition::of(state);
    let allows = |call: &Call| proxies::allows(state, proxy_type, call);
    let mut all = Vec::new();
    for pallet in variants(RuntimeCall::type_info()) {
        let calls = variants(calls::of_pallet(pallet.index, edition)).into_iter();
        for call in
            calls.filter(|call| proxy_type.allows_numbers(edition, [pallet.index, call.index], allows))
        {
            let mut constraint = None;
            if proxy_type == ProxyType::SmallTransfer {
                let amount =
                    call.fields.iter().find_map(|field| field.name.filter(|name| AMOUNTS.contains(name)));
                constraint = amount.map(|name| CallConstraint::ParamLessThan {
                    param_name: name.into(),
                    limit: SMALL_TRANSFER.into(),
                });
            }

            all.push(CallInfo {
                pallet_name: pallet.name.into(),
                pallet_index: pallet.index,
                call_name: call.name.into(),
                call_index: call.index,
                constraint,
            });
        }
    }

    all
}

/// The names of the arguments that `SmallTransfer` limits.
const AMOUNTS: [&str; 2] = ["value", "alpha_amount"];
