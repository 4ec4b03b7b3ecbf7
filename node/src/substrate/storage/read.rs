//! How items are read: lists of the parts of keys, and readers of values that several items share.

use super::types::{AccountInfo, TimelockedCommit, block_number, timelocked_commit};
use crate::substrate::BlockState;
use taonet_chain::{
    AccountId,
    call::Field,
    extrinsic::types::FixedU128,
    ledger::{
        Keys, accounts, commits,
        epochs::{self, Vectors},
        identities, locks,
        neurons::{self, Neuron},
        params,
        subnets::{self, Subnet, SubnetState},
    },
    params::{NetworkParams, SubnetParams},
    state::table::Key,
};
use taonet_subnets::{amount::Alpha, yuma::mechanisms::netuid_of};

/// All keys of a table.
pub(super) fn all_of<A: Key>(table: Keys<A>) -> impl Fn(&BlockState<'_>, ()) -> Vec<A> {
    move |at: &BlockState<'_>, ()| table.list(at.state, &())
}

/// The first fields of all keys.
pub(super) fn first_of<A: Key, B: Key>(table: Keys<(A, B)>) -> impl Fn(&BlockState<'_>, ()) -> Vec<A> {
    move |at: &BlockState<'_>, ()| table.list(at.state, &()).into_iter().map(|key| key.0).collect()
}

/// The second fields of all keys.
pub(super) fn others_of<A: Key, B: Key>(table: Keys<(A, B)>) -> impl Fn(&BlockState<'_>, ()) -> Vec<B> {
    move |at: &BlockState<'_>, ()| table.list(at.state, &()).into_iter().map(|key| key.1).collect()
}

/// Lists the second fields of the keys that have a given first field.
pub(super) fn second_of<A: Key, B: Key>(table: Keys<(A, B)>) -> impl Fn(&BlockState<'_>, A) -> Vec<B> {
    move |at: &BlockState<'_>, first| table.list(at.state, &first).into_iter().map(|key| key.1).collect()
}

/// Lists the second of three fields, for the keys that have a given first field.
pub(super) fn middle_of<A: Key, B: Key, C: Key>(
    table: Keys<(A, B, C)>,
) -> impl Fn(&BlockState<'_>, A) -> Vec<B> {
    move |at: &BlockState<'_>, first| table.list(at.state, &first).into_iter().map(|key| key.1).collect()
}

/// Lists the last of three fields, for the keys that start with two given fields.
pub(super) fn last_of<A: Key, B: Key, C: Key>(
    table: Keys<(A, B, C)>,
) -> impl Fn(&BlockState<'_>, (A, B)) -> Vec<C> {
    move |at: &BlockState<'_>, start| table.list(at.state, &start).into_iter().map(|key| key.2).collect()
}

/// All subnets.
pub(super) fn netuids(at: &BlockState<'_>, (): ()) -> Vec<u16> {
    subnets::netuids(at.state)
}

/// The indices of all mechanisms.
pub(super) fn indices(at: &BlockState<'_>, (): ()) -> Vec<u16> {
    netuids(at, ()).into_iter().flat_map(|netuid| epochs::indices(at.state, netuid)).collect()
}

/// The UIDs of a subnet or of one of its mechanisms.
pub(super) fn uids(at: &BlockState<'_>, index: u16) -> Vec<u16> {
    (0..).zip(neurons::neurons(at.state, netuid_of(index))).map(|(uid, _)| uid).collect()
}

/// The hotkeys with a slot on a subnet.
pub(super) fn hotkeys(at: &BlockState<'_>, netuid: u16) -> Vec<AccountId> {
    neurons::neurons(at.state, netuid).into_iter().map(|neuron| neuron.hotkey).collect()
}

/// The hotkey for which a coldkey locked stake on a subnet.
pub(super) fn locked(at: &BlockState<'_>, (coldkey, netuid): (AccountId, u16)) -> Vec<AccountId> {
    locks::lock(at.state, netuid, &coldkey).into_iter().map(|(hotkey, _)| hotkey).collect()
}

/// The keys of items that never have a value.
pub(super) fn none<K>(_: &BlockState<'_>, (): ()) -> Vec<K> {
    Vec::new()
}

/// A value of a subnet that rarely changes.
pub(super) fn of_subnet<V>(read: fn(Subnet) -> V) -> impl Fn(&BlockState<'_>, u16) -> Option<V> {
    move |at: &BlockState<'_>, netuid| subnets::subnet(at.state, netuid).map(read)
}

/// A value of a subnet that changes in every block.
pub(super) fn of_state<V>(read: fn(&SubnetState) -> V) -> impl Fn(&BlockState<'_>, u16) -> Option<V> {
    move |at: &BlockState<'_>, netuid| subnets::state_of(at.state, netuid).as_ref().map(read)
}

/// A parameter of a subnet.
pub(super) fn of_params<V>(read: fn(&SubnetParams) -> V) -> impl Fn(&BlockState<'_>, u16) -> Option<V> {
    move |at: &BlockState<'_>, netuid| {
        subnets::exists(at.state, netuid).then(|| read(&params::subnet(at.state, netuid)))
    }
}

/// A parameter of the network.
pub(super) fn of_network<V>(read: fn(&NetworkParams) -> V) -> impl Fn(&BlockState<'_>, ()) -> Option<V> {
    move |at: &BlockState<'_>, ()| Some(read(&params::network(at.state)))
}

/// A result of the last epoch of a subnet.
pub(super) fn of_vectors<V>(read: fn(Vectors) -> V) -> impl Fn(&BlockState<'_>, u16) -> Option<V> {
    move |at: &BlockState<'_>, netuid| {
        subnets::exists(at.state, netuid).then(|| read(epochs::vectors(at.state, netuid)))
    }
}

/// A list, if it is not empty.
pub(super) fn filled<V>(list: Vec<V>) -> Option<Vec<V>> {
    (!list.is_empty()).then_some(list)
}

/// A number, if it is not 0.
pub(super) fn positive<N: Default + PartialOrd>(number: N) -> Option<N> {
    (number > N::default()).then_some(number)
}

/// An amount as a fixed-point number, if it is not 0.
pub(super) fn shares(amount: Alpha) -> Option<FixedU128> {
    positive(u128::from(amount.units()) << 64).map(|bits| FixedU128 { bits })
}

/// The value of an item of a feature that this network does not have.
pub(super) fn no_value<K, V>(_: &BlockState<'_>, _: K) -> Option<V> {
    None
}

pub(super) fn account(at: &BlockState<'_>, account: AccountId) -> Option<AccountInfo> {
    let (nonce, balance) = (accounts::nonce(at.state, &account), accounts::balance(at.state, &account));
    (nonce > 0 || !balance.is_zero()).then(|| AccountInfo::new(nonce, balance))
}

pub(super) fn neuron(at: &BlockState<'_>, netuid: u16, uid: u16) -> Option<Neuron> {
    neurons::neurons(at.state, netuid).get(usize::from(uid)).copied()
}

/// The square root of the price of alpha, from the first trade on.
pub(super) fn sqrt_price(at: &BlockState<'_>, netuid: u16) -> Option<FixedU128> {
    let pool = subnets::state_of(at.state, netuid)?.pool;
    let bits = pool.initialised.then(|| pool.price().to_bits())?;
    // This is the square root of `bits * 2^64`. For precision, it applies as much of the factor as fits before it takes
    // the root.
    let inside = (bits.leading_zeros() / 2).min(32);
    Some(FixedU128 { bits: (bits << (2 * inside)).isqrt() << (32 - inside) })
}

/// The block in which the price of registrations was last adjusted; only under the earlier interval rule.
pub(super) fn last_adjustment(at: &BlockState<'_>, netuid: u16) -> Option<u64> {
    let params = params::subnet(at.state, netuid);
    let since = at.height.checked_rem(params.adjustment_interval.into())?;
    params.uses_intervals().then(|| at.height - since)
}

pub(super) fn last_bonds_reset(at: &BlockState<'_>, (netuid, hotkey): (u16, AccountId)) -> Option<u32> {
    let commitment = identities::commitment(at.state, netuid, &hotkey)?;
    commitment.fields.contains(&Field::ResetBonds).then(|| block_number(commitment.block))
}

pub(super) fn timelocked_commits(
    at: &BlockState<'_>,
    (index, epoch): (u16, u64),
) -> Option<Vec<TimelockedCommit>> {
    let all = commits::timelocked(at.state, index, epoch).into_iter();
    let commit = |one: commits::Timelocked| {
        let sealed = commits::sealed(at.state, index, epoch, &one);
        timelocked_commit(one.hotkey, one.block, sealed, one.round)
    };
    filled(all.map(commit).collect())
}
