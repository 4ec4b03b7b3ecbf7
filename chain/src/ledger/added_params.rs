//! The values of the parameters that were added after version 0.1.0. The older ones are stored as whole structs, which
//! cannot grow without changing the state root (`params.rs`).
//!
//! Rules:
//! 1. Each value is an entry of its own, and exists only while it differs from the parameter's default. So a state that
//!    was stored before a parameter existed stays valid, and keeps its root.
//! 2. A new subnet starts with the values that the genesis gives to new subnets. A dissolved subnet leaves none behind.

use super::params;
use crate::{
    params::{
        AddedNetworkParams, AddedSubnetParams, Param, ParamId, Scope,
        runtimes::{Runtime, RuntimeRule},
    },
    state::{
        Overlay, StateRead,
        table::{Key, RawKey, tables},
    },
};

tables! {
    ADDED_NETWORK_PARAMS: Table<ParamId, i128> = 27, "The added parameters of the network.";
    ADDED_SUBNET_PARAMS: Table<(u16, ParamId), i128> = 28, "The added parameters of each subnet.";
    ADDED_NEW_SUBNET: Table<ParamId, i128> = 29, "The added parameters of new subnets.";
}

impl Key for ParamId {
    fn encode(&self, out: &mut RawKey) {
        self.0.encode(out);
    }
    fn decode(bytes: &mut &[u8]) -> Option<ParamId> {
        u16::decode(bytes).map(ParamId)
    }
}

/// Where a parameter is set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Place {
    Network,
    Subnet(u16),
    /// The values with which new subnets start.
    NewSubnet,
}

/// The added parameters of a subnet; the defaults if the subnet does not exist.
pub fn subnet(state: &dyn StateRead, netuid: u16) -> AddedSubnetParams {
    let mut values = AddedSubnetParams::DEFAULT;
    for ((_, id), value) in ADDED_SUBNET_PARAMS.iter_from(state, &netuid) {
        // Only values that fit are stored.
        let _ = values.set(id, value);
    }
    values
}

/// The added parameters with which new subnets start.
pub(crate) fn new_subnet(state: &dyn StateRead) -> AddedSubnetParams {
    let mut values = AddedSubnetParams::DEFAULT;
    for (id, value) in ADDED_NEW_SUBNET.iter(state) {
        // Only values that fit are stored.
        let _ = values.set(id, value);
    }
    values
}

/// The added parameters of the network.
pub fn network(state: &dyn StateRead) -> AddedNetworkParams {
    let mut values = AddedNetworkParams::DEFAULT;
    for (id, value) in ADDED_NETWORK_PARAMS.iter(state) {
        // Only values that fit are stored.
        let _ = values.set(id, value);
    }
    values
}

/// The runtime whose rules the network follows.
pub fn runtime(state: &dyn StateRead) -> &'static Runtime {
    let number =
        ADDED_NETWORK_PARAMS.get(state, &ParamId::runtime).and_then(|number| u32::try_from(number).ok());
    number.map_or(Runtime::FIRST, Runtime::up_to)
}

/// Whether the network follows a rule of its runtime.
pub(crate) fn has_rule(state: &dyn StateRead, rule: RuntimeRule) -> bool {
    runtime(state).has_rule(rule, params::revision(state))
}

/// The value of any parameter, added or not, of a subnet, or of the network if `netuid` is `None`. Returns `None` if
/// the parameter does not belong there.
pub fn value(state: &dyn StateRead, netuid: Option<u16>, id: ParamId) -> Option<i128> {
    match netuid {
        Some(netuid) => params::subnet(state, netuid).get(id).or_else(|| subnet(state, netuid).get(id)),
        None => params::network(state).get(id).or_else(|| network(state).get(id)),
    }
}

/// Sets an added parameter. Returns false, and changes nothing, if `place` has no added parameter `id`, or if the value
/// is out of range.
#[must_use]
pub(crate) fn set(state: &mut Overlay<'_>, place: Place, id: ParamId, value: i128) -> bool {
    let Some(param) = Param::added().find(|param| param.id == id) else { return false };
    let belongs_here = (param.scope == Scope::Network) == (place == Place::Network);
    if !belongs_here || !param.allows(value) {
        return false;
    }

    // A default is not stored.
    let is_default = value == param.default;
    match place {
        Place::Network if is_default => ADDED_NETWORK_PARAMS.remove(state, &id),
        Place::Network => ADDED_NETWORK_PARAMS.put(state, &id, &value),
        Place::Subnet(netuid) if is_default => ADDED_SUBNET_PARAMS.remove(state, &(netuid, id)),
        Place::Subnet(netuid) => ADDED_SUBNET_PARAMS.put(state, &(netuid, id), &value),
        Place::NewSubnet if is_default => ADDED_NEW_SUBNET.remove(state, &id),
        Place::NewSubnet => ADDED_NEW_SUBNET.put(state, &id, &value),
    }
    true
}

/// Sets an added parameter of a subnet to a value outside its range. Returns false, and changes nothing, if there is no
/// such parameter, or if the value does not fit its type.
#[must_use]
pub(crate) fn restore(state: &mut Overlay<'_>, netuid: u16, id: ParamId, value: i128) -> bool {
    let fits = AddedSubnetParams::default().set(id, value);
    if fits {
        ADDED_SUBNET_PARAMS.put(state, &(netuid, id), &value);
    }
    fits
}

/// Gives a new subnet the values that the genesis has chosen for new subnets.
pub(crate) fn start_subnet(state: &mut Overlay<'_>, netuid: u16) {
    for (id, value) in Vec::from_iter(ADDED_NEW_SUBNET.iter(state)) {
        ADDED_SUBNET_PARAMS.put(state, &(netuid, id), &value);
    }
}

/// Removes the values of a dissolved subnet.
pub(crate) fn forget_subnet(state: &mut Overlay<'_>, netuid: u16) {
    ADDED_SUBNET_PARAMS.clear(state, &netuid);
}
