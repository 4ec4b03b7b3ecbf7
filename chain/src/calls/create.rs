//! Creating subnets (registration.md sections 7 and 8).
//!
//! Start at `register_network`, which `dispatch.rs` calls. It may fail after it has written, because `dispatch` undoes
//! a failed call. Before the call runs, `entries.rs` uses `check_creator` and `check_creation` to predict whether a
//! subnet will be dissolved, and charges for that. The genesis creates its subnets with `create_subnet` alone.
//!
//! Rules:
//! 1. The creator pays the *lock cost* into the subnet's account. The subnet's pool starts with this TAO, at the median
//!    alpha price of all subnets.
//! 2. When the limit of subnets is reached, the subnet with the lowest moving price is dissolved, which frees its
//!    netuid. Subnets in their immunity period are exempt. A new subnet takes the lowest free netuid.
//! 3. The creator owns the subnet. The hotkey named in the call gets UID 0 and becomes the owner hotkey. Root
//!    validators make that hotkey their child, which gives it their stake weight.
//! 4. Each creation doubles the lock cost. The call fails if another subnet was created after the call was signed
//!    ([`check_price_signed`]). This check ensures that nobody pays more than they expected.
//! 5. Nobody can stake to the subnet until its owner calls `start_call`. That also starts its emission.
//! 6. A token has a symbol from a fixed list, and each symbol belongs to at most one subnet. A new subnet gets the
//!    symbol whose index is its netuid. If that symbol is taken, the subnet gets the first free symbol from index 1 on.
//!    If all symbols are taken, the subnet gets root's symbol.

use super::{dissolve, keys, prelude::*};
use crate::{
    ledger::{identities::SubnetIdentity, registration, subnets::Creation},
    params::{ParamId, Setting, SubnetParams},
    query::Price,
    transaction::Body,
};
use std::collections::BTreeSet;
use taonet_subnets::{
    halving::block_emission,
    registration::{LockPrice, median_price, reduction_interval},
    yuma::schedule::Counters,
};

/// The token symbols, indexed by netuid. The first symbol is root's.
const SYMBOLS: &str = "\
    Ταβγδεζηθικλμνξοπρσtυφχψω\
    אבגדהוזחטיךכלםמןנסעףפץצקרשתابتثجحخدذرزسشصضطظعغفقكلمنهويى\
    ᚠᚢᚦᚨᚱᚳЫᛉᛒ ᚁᚂᚃᚄᚅ᚛აბგდევԱԲԳԴԵԶ՞ЀЁЂЃЄЅъⲀⲁⲂⲃⲄⲅ𑀀𑀁𑀂𑀃𑀅නඳපඵබභ\
    ⰀⰁⰂⰃⰄⰅⰆⰇⰈⰉⰊⰋⰌⰍⰎⰏⰐⰑⰒⰓⰔⰕⰖⰗⰘⰙⰚⰛⰜⰝⰞⰟⰠกขฃคฅฆงจฉชซฌญฎฏฐฑฒณดตถทธนบปผฝพฟภมยรลวศษสหฬอฮ\
    ㄱㄴㄷㄹㅁㅂㅅㅇㅈㅊㅋㅌㅍㅎㅏㅐㅑㅒㅓㅔㅕㅖㅗㅘㅙㅚㅛㅜㅝㅞㅟㅠㅡㅢㅣአኡኢኣኤእኦኧወዉዊዋዌውዎኰ኱ኲኳኴኵ኶ጐ጑ጒመጔጕ጖\
    अआइईउऊऋएऐओऔकखगघङचछजझञटठडढणतथदधनपफबभमयरलवशषसह\
    アイウエオカキクケコサシスセソタチツテトナニヌネノハヒフヘホマミムメモヤユヨラリルレロワヲン\
    ⴰⴱⴲⴳⴴⴵⴶⴷⴸⴹⴺⴻⴼⴽⴾⴿⵀⵁⵂⵃⵄⵅⵆⵇⵈⵉⵊⵋⵌⵍⵎⵏⵐⵑⵒⵓඅආඉඊඋඌඍඎඏඐඑඒඓඔඕඖකඛගඝඞචඡජඣඤටඥඦඩඨඪණඬතථදධ";

/// The netuid that a new subnet will get.
pub(super) enum NewNetuid {
    /// A netuid that no subnet has.
    Free(u16),
    /// The netuid of an existing subnet, which must be dissolved to make room.
    Occupied(u16),
}

/// The cost of creating a subnet in block `now`.
pub fn lock_cost(state: &dyn StateRead, now: u64) -> Tao {
    let network = params::network(state);
    let Creation { last_block, last_lock } = subnets::creation(state);

    // The cost decays from its last peak to the minimum. The speed depends on the current block emission.
    let emission = block_emission(issuance::issuance(state).total);
    let interval = reduction_interval(network.lock_reduction_interval, emission);

    LockPrice { min: Tao::new(network.network_min_lock), last: last_lock, last_block, interval }.at(now)
}

/// Checks that no subnet was created since a transaction was signed. The transaction's `valid_from` is taken as the
/// block in which it was signed. If `valid_from` is 0, the check is skipped.
pub(crate) fn check_price_signed(state: &dyn StateRead, body: &Body) -> Result<(), CallError> {
    let is_creation =
        |call: &Call| matches!(call, Call::RegisterNetwork { .. } | Call::RegisterNetworkWithIdentity { .. });
    let creates = body.call.makes(&is_creation);

    let was_raised = creates && body.valid_from > 0 && subnets::creation(state).last_block > body.valid_from;
    ensure(!was_raised, CallError::LockCostHasRisen)
}

/// Creates a subnet with `caller` as its owner and `hotkey` as its owner hotkey.
pub(super) fn register_network(
    state: &mut Overlay<'_>,
    now: u64,
    caller: Origin<'_>,
    hotkey: &AccountId,
    identity: Option<&SubnetIdentity>,
) -> CallResult {
    let origin = caller.account;
    check_creator(state, now, origin, hotkey)?;
    // Subtensor checks the identity this early. Under older rules, an invalid one fails only in `store_identity` below.
    if has_revised_checks(state) {
        ensure(identity.is_none_or(SubnetIdentity::is_valid), CallError::InvalidIdentity)?;
    }

    let (cost, new_netuid) = check_creation(state, now, origin)?;
    let (netuid, mut events) = match new_netuid {
        NewNetuid::Free(netuid) => (netuid, Vec::new()),
        NewNetuid::Occupied(netuid) => prune(state, now, netuid, origin)?,
    };

    // The new token starts at the median price of the existing subnets. This comes after the pruning, so that the
    // dissolved subnet's price does not count.
    let median = median_price(dissolve::live(state).into_iter().map(|(_, subnet)| subnet.pool.price()));

    // The creator pays the lock cost. Recording the payment raises the cost of the next subnet.
    accounts::transfer(state, origin, &accounts::subnet_account(netuid), cost)?;
    events.push(Event::PricePaid { who: *origin, amount: cost });
    subnets::set_creation(state, &Creation { last_block: now, last_lock: cost });

    stakes::own(state, hotkey, origin);
    let subnet = Subnet {
        name: format!("subnet {netuid}"),
        symbol: free_symbol(&taken_symbols(state), netuid),
        owner: Some(*origin),
        owner_hotkey: Some(*hotkey),
        registered_at: now,
        locked: cost,
    };

    // The pool starts with the TAO of the lock, and with as much alpha as gives it the median price.
    let tao = cost.max(Tao::new(params::network(state).network_min_lock));
    let alpha = U64F64::from_int(tao.units()).div(median).to_u64();
    let values = params::new_subnet(state);
    // Parameters are stored in two places: `SubnetParams`, and `added_params` for those that were introduced later.
    added_params::start_subnet(state, netuid);
    create_subnet(state, netuid, &subnet, &values, Pool::new(tao, Alpha::new(alpha)));
    issuance::stake(state, tao);
    maturity::note_funding(state, netuid, tao);

    // The owner hotkey is the first neuron. Root validators lend it their stake weight.
    registration::append(state, netuid, hotkey, now);
    if caller.is_extrinsic && !old_rules::subnets_495::has_fewer_records(state) {
        events.extend(first_settings(netuid, &values));
        events.push(Event::SubnetOwnerHotkeySet { netuid, hotkey: *hotkey });
    }
    if let Some(identity) = identity {
        events.extend(store_identity(state, netuid, identity)?);
    }
    events.extend(keys::lend_to_new_subnet(state, now, netuid, hotkey));
    // In this event, mechanism 1 means that a pool sets the price. It is not the number of an incentive mechanism.
    events.push(Event::NetworkAdded { netuid, mechanism: 1 });

    Ok(events)
}

/// The events with which subtensor reports some parameters of a new subnet.
fn first_settings(netuid: u16, values: &SubnetParams) -> impl Iterator<Item = Event> {
    let reported = [
        ParamId::registration_allowed,
        ParamId::max_allowed_uids,
        ParamId::max_allowed_validators,
        ParamId::min_allowed_weights,
        ParamId::immunity_period,
    ];
    let settings =
        reported.into_iter().filter_map(|param| Some(Setting { param, value: values.get(param)? }));
    settings.map(move |setting| Event::ParamSet { netuid: Some(netuid), setting })
}

/// Dissolves the subnet `netuid` to make room for a subnet of `creator`. Returns the netuid for the new subnet, and the
/// events.
fn prune(
    state: &mut Overlay<'_>,
    now: u64,
    netuid: u16,
    creator: &AccountId,
) -> Result<(u16, Vec<Event>), CallError> {
    let price = subnets::state_of(state, netuid).unwrap_or_default().moving_price;
    let moving_price = Tao::new(Price::from(price.convert::<U64F64>()).rao);
    let name = identities::subnet_name(state, netuid);
    let mut events = vec![Event::NetworkPruned { netuid, name, moving_price, by: *creator }];

    events.extend(dissolve::dissolve(state, netuid));

    // If the dissolution takes several blocks, the old subnet still has its netuid.
    let is_reused = !subnets::exists(state, netuid) && old_rules::subnets_495::frees_netuid_at_once(state);
    let free = if is_reused { Some(netuid) } else { free_netuid(state, now) };
    Ok((free.ok_or(CallError::SubnetLimitReached)?, events))
}

/// Stores a new subnet without neurons. If a dissolved subnet had the same netuid, the new subnet inherits some of its
/// settings.
pub(crate) fn create_subnet(
    state: &mut Overlay<'_>,
    netuid: u16,
    subnet: &Subnet,
    values: &SubnetParams,
    pool: Pool,
) {
    let remains = subnets::remains(state, netuid);
    let values = match &remains {
        Some(remains) => dissolve::inherited(state, values.clone(), &remains.params),
        None => values.clone(),
    };

    let start = SubnetState {
        pool,
        clock: Counters::new(netuid, values.tempo, subnet.registered_at).into(),
        burn: Tao::new(values.initial_burn),
        root_proportion: remains.unwrap_or_default().root_proportion,
        ..SubnetState::default()
    };

    params::put_subnet(state, netuid, &values);
    subnets::insert(state, netuid, subnet, &start);
}

/// Checks that there is room for a subnet, and that `origin` can pay for it. Returns the lock cost and the netuid.
pub(super) fn check_creation(
    state: &dyn StateRead,
    now: u64,
    origin: &AccountId,
) -> Result<(Tao, NewNetuid), CallError> {
    let network = params::network(state);
    let new_netuid = if dissolve::live(state).len() >= usize::from(network.subnet_limit) {
        dissolve::weakest_subnet(state, now).map(NewNetuid::Occupied)
    } else {
        free_netuid(state, now).map(NewNetuid::Free)
    };
    let new_netuid = new_netuid.ok_or(CallError::SubnetLimitReached)?;

    let cost = lock_cost(state, now);
    // The creator must pay the whole cost and still keep the existential deposit.
    ensure(accounts::spendable(state, origin) >= cost, CallError::CannotAffordLockCost)?;
    // A pool without TAO has no price.
    ensure(!cost.is_zero(), CallError::InsufficientBalance)?;

    Ok((cost, new_netuid))
}

/// Checks that `origin` may create a subnet with this owner hotkey now.
pub(super) fn check_creator(
    state: &dyn StateRead,
    now: u64,
    origin: &AccountId,
    hotkey: &AccountId,
) -> Result<(), CallError> {
    ensure(stakes::is_new_or_owned(state, hotkey, origin), CallError::NonAssociatedColdKey)?;
    check_hotkey(state, origin, hotkey)?;

    let start = params::network(state).network_registration_start_block;
    ensure(now >= start, CallError::SubNetRegistrationDisabled)?;
    check_creation_rate(state, now)
}

/// Checks that the last subnet was created at least `network_rate_limit` blocks ago.
pub(crate) fn check_creation_rate(state: &dyn StateRead, now: u64) -> Result<(), CallError> {
    let last = subnets::creation(state).last_block;
    let limit = params::network(state).network_rate_limit;
    ensure(params::has_waited(last, now, limit), CallError::NetworkTxRateLimitExceeded)
}

/// The lowest netuid that no subnet has. Netuid 0 belongs to root, and one that governance has freed in block `now`
/// stays taken until that block ends.
fn free_netuid(state: &dyn StateRead, now: u64) -> Option<u16> {
    let taken = subnets::netuids(state);
    let was_just_freed = |netuid| {
        !old_rules::subnets_495::frees_netuid_at_once(state)
            && !params::has_waited(params::owner_clock(state, netuid, params::DISSOLVED), now, 1)
    };
    (1..=u16::MAX).find(|netuid| taken.binary_search(netuid).is_err() && !was_just_freed(*netuid))
}

/// All symbols in their order.
pub(super) fn symbols() -> impl Iterator<Item = String> {
    SYMBOLS.chars().map(String::from)
}

/// The symbols that are in use.
pub(super) fn taken_symbols(state: &dyn StateRead) -> BTreeSet<String> {
    let subnets = subnets::netuids(state).into_iter().filter_map(|netuid| subnets::subnet(state, netuid));
    subnets.map(|subnet| subnet.symbol).collect()
}

/// The symbol of a new subnet's token: the one at its netuid, else the first free one, else root's.
pub(crate) fn free_symbol(taken: &BTreeSet<String>, netuid: u16) -> String {
    let is_free = |symbol: &String| !taken.contains(symbol);
    if let Some(own) = symbols().nth(usize::from(netuid)).filter(is_free) {
        return own;
    }
    symbols().skip(1).find(is_free).or_else(|| symbols().next()).unwrap_or_default()
}

/// Checks and stores the identity of a subnet.
pub(super) fn store_identity(state: &mut Overlay<'_>, netuid: u16, identity: &SubnetIdentity) -> CallResult {
    ensure(identity.is_valid(), CallError::InvalidIdentity)?;
    identities::set_subnet_identity(state, netuid, identity);
    Ok(vec![Event::SubnetIdentitySet { netuid }])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_symbol_is_listed_twice() {
        let all: Vec<String> = symbols().collect();
        assert_eq!((all.len(), all.iter().collect::<BTreeSet<_>>().len()), (439, 439));
        assert_eq!([0, 1, 24, 330].map(|netuid: usize| all[netuid].as_str()), ["Τ", "α", "ω", "シ"]);
    }
}
