//! The commands with which the page changes a network, and which of them a network would accept.

use taonet_chain::NetworkKind;
use taonet_node::Permission;

/// What a command needs, besides a development network on this computer.
#[derive(Clone, Copy)]
enum Needs {
    Nothing,
    Node(Permission),
    /// The default key must be allowed to make development calls.
    DevelopmentCall,
}

/// The patterns of the commands. `commands.rs` explains their syntax.
const CONTROLS: [(&str, Needs); 13] = [
    ("dev blocks _", Needs::Node(Permission::ControlTime)),
    ("dev mine _", Needs::Node(Permission::ControlTime)),
    ("dev warp --epochs _ -u _", Needs::Node(Permission::ControlTime)),
    ("dev checkpoint _", Needs::Node(Permission::ControlTime)),
    ("dev revert _", Needs::Node(Permission::RevertAsOwner)),
    ("dev set-param _ _ _", Needs::DevelopmentCall),
    ("net partition _", Needs::Node(Permission::InjectFaults)),
    ("net heal", Needs::Node(Permission::RemoveFaults)),
    ("net link _ _ --cut", Needs::Node(Permission::InjectFaults)),
    ("net link _ _ --open", Needs::Node(Permission::RemoveFaults)),
    ("net kill _", Needs::Nothing),
    ("net restart _", Needs::Nothing),
    ("net resume _", Needs::Nothing),
];

const TRADES: [(&str, Needs); 6] = [
    ("stake add -k //_ -H _ -u _ --amount _ --dry-run", Needs::Nothing),
    ("stake remove -k //_ -H _ -u _ --amount _ --dry-run", Needs::Nothing),
    ("stake add -k //_ -H _ -u _ --amount _", Needs::Nothing),
    ("stake remove -k //_ -H _ -u _ --amount _", Needs::Nothing),
    ("dev impersonate //_ -- add-stake -H _ -u _ --amount _", Needs::DevelopmentCall),
    ("dev impersonate //_ -- remove-stake -H _ -u _ --amount _", Needs::DevelopmentCall),
];

/// The patterns of all commands that change a network.
pub(super) fn all() -> Vec<&'static str> {
    CONTROLS.iter().chain(&TRADES).map(|(pattern, _)| *pattern).collect()
}

pub(super) fn trades() -> impl Iterator<Item = &'static str> {
    TRADES.iter().map(|(pattern, _)| *pattern)
}

/// The patterns of the commands that a network of this computer would accept.
pub(super) fn offered(kind: NetworkKind, default_key_governs: bool) -> Vec<&'static str> {
    let is_met = |needs| match needs {
        _ if kind == NetworkKind::Public => false,
        Needs::Nothing => true,
        Needs::Node(permission) => permission.is_granted(kind),
        Needs::DevelopmentCall => kind.is_open() || default_key_governs,
    };
    CONTROLS.iter().chain(&TRADES).filter(|(_, needs)| is_met(*needs)).map(|(pattern, _)| *pattern).collect()
}
