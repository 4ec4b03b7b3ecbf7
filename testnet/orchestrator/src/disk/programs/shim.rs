//! Gives Python programs the *shim*, which lets the official SDK use timelocks on this network and work without
//! internet, and keeps it from other chains and real wallets. Its source is in `testnet/orchestrator/shim`, and is part
//! of this program.

use super::proxy;
use crate::disk::{
    records::record::{NetworkRecord, NeuronRecord},
    settings::own_link::OwnLink,
};
use std::{
    collections::BTreeSet,
    env,
    ffi::{OsStr, OsString},
    fs, io,
    path::{self, Path, PathBuf},
};
use taonet_support::files;

/// The files of the shim. Python runs the last one, and each imports those before it.
const FILES: &[(&str, &str)] = &[
    ("taonet_stacks.py", include_str!("../../../shim/taonet_stacks.py")),
    ("taonet_patches.py", include_str!("../../../shim/taonet_patches.py")),
    ("taonet_websockets.py", include_str!("../../../shim/taonet_websockets.py")),
    ("taonet_chains.py", include_str!("../../../shim/taonet_chains.py")),
    ("taonet_faults.py", include_str!("../../../shim/taonet_faults.py")),
    ("taonet_leak_guard.py", include_str!("../../../shim/taonet_leak_guard.py")),
    ("taonet_pacing.py", include_str!("../../../shim/taonet_pacing.py")),
    ("taonet_timelocks.py", include_str!("../../../shim/taonet_timelocks.py")),
    ("taonet_durations.py", include_str!("../../../shim/taonet_durations.py")),
    ("taonet_finality.py", include_str!("../../../shim/taonet_finality.py")),
    ("taonet_closing.py", include_str!("../../../shim/taonet_closing.py")),
    ("taonet_external_ip.py", include_str!("../../../shim/taonet_external_ip.py")),
    ("taonet_reverts.py", include_str!("../../../shim/taonet_reverts.py")),
    ("taonet_other_chains.py", include_str!("../../../shim/taonet_other_chains.py")),
    ("taonet_real_wallets.py", include_str!("../../../shim/taonet_real_wallets.py")),
    ("taonet_local.py", include_str!("../../../shim/taonet_local.py")),
    ("taonet_shim.py", include_str!("../../../shim/taonet_shim.py")),
    ("taonet_settings.py", include_str!("../../../shim/taonet_settings.py")),
    ("taonet_tasks.py", include_str!("../../../shim/taonet_tasks.py")),
    ("taonet_failures.py", include_str!("../../../shim/taonet_failures.py")),
    ("taonet_sleeps.py", include_str!("../../../shim/taonet_sleeps.py")),
    ("taonet_editable.py", include_str!("../../../shim/taonet_editable.py")),
    ("taonet_address.py", include_str!("../../../shim/taonet_address.py")),
    ("taonet_versions.py", include_str!("../../../shim/taonet_versions.py")),
    ("sitecustomize.py", include_str!("../../../shim/sitecustomize.py")),
];

pub(crate) const PYTHON_PATH: &str = "PYTHONPATH";

/// The variable with the root of the copy in which a program runs (`taonet_editable.py`).
pub(crate) const PROJECT_COPY: &str = "TAONET_PROJECT_COPY";

/// The advice for a program that runs without the shim.
pub(crate) const HOW_TO_LOAD: &str = "install taonet's wheel into the program's Python environment, or add to \
    PYTHONPATH instead of replacing it (PYTHONPATH=$PYTHONPATH:src), and start Python without -I, -E or -S";

/// Whether a folder holds the shim.
fn is_in(folder: &Path) -> bool {
    folder.join("taonet_shim.py").is_file()
}

/// Writes the shim into a folder, unless it is there already. Returns its absolute path.
pub fn write(folder: &Path) -> io::Result<PathBuf> {
    let folder = path::absolute(folder)?;
    fs::create_dir_all(&folder)?;

    for &(name, source) in FILES {
        let file = folder.join(name);
        if files::read(&file).ok().as_deref() != Some(source) {
            files::replace(&file, source.as_bytes())?;
        }
    }
    Ok(folder)
}

/// A value of `PYTHONPATH`, with the network's shim in front.
pub(crate) fn in_front_of(network: &NetworkRecord, users_path: &OsStr) -> io::Result<OsString> {
    let folder = path::absolute(network.folder().shim())?;

    // A shim is on the path already if taonet runs inside a test, or inside one of its own programs.
    let users_folders = env::split_paths(users_path).filter(|entry| !users_path.is_empty() && !is_in(entry));
    env::join_paths([folder.clone()].into_iter().chain(users_folders)).map_err(|_| {
        io::Error::other(format!(
            "PYTHONPATH cannot contain {}; choose a TAONET_HOME without a colon",
            folder.display()
        ))
    })
}

/// The hosts at which a program may reach a chain, with commas. The list is never empty, which would allow all hosts.
pub(crate) fn own_hosts(network: &NetworkRecord) -> String {
    let urls = network.nodes.iter().flat_map(|node| node.substrate.iter().chain([&node.rpc]));
    let shared = network.sharing().listen().map(|address| address.ip().to_string());

    let mut hosts = BTreeSet::from(["localhost"]);
    hosts.extend(urls.filter_map(|url| proxy::host_of(url)));
    hosts.extend(shared.as_deref());
    Vec::from_iter(hosts).join(",")
}

/// The SDK's ports at the nodes, and those of these neurons, with commas.
pub(crate) fn own_ports(network: &NetworkRecord, neurons: &[NeuronRecord]) -> String {
    let of_nodes = network.nodes.iter().filter_map(|node| node.substrate.clone());
    let urls = of_nodes.chain(neurons.iter().filter_map(|neuron| OwnLink::of(neuron)?.sdk_url()));
    Vec::from_iter(urls.filter_map(|url| Some(url.rsplit_once(':')?.1.to_owned()))).join(",")
}
