//! Gives Python programs the *shim*, which lets the official SDK use timelocks on this network and work without
//! internet. Its source is in `testnet/orchestrator/shim`, and is part of this program.

use crate::network::stored::record::NetworkRecord;
use std::{
    env,
    ffi::OsString,
    fs, io,
    path::{self, Path, PathBuf},
};
use taonet_node::files;

/// The files of the shim. Python runs the last one, and each imports those before it.
const FILES: [(&str, &str); 18] = [
    ("taonet_stacks.py", include_str!("../../../shim/taonet_stacks.py")),
    ("taonet_patches.py", include_str!("../../../shim/taonet_patches.py")),
    ("taonet_websockets.py", include_str!("../../../shim/taonet_websockets.py")),
    ("taonet_chains.py", include_str!("../../../shim/taonet_chains.py")),
    ("taonet_leak_guard.py", include_str!("../../../shim/taonet_leak_guard.py")),
    ("taonet_pacing.py", include_str!("../../../shim/taonet_pacing.py")),
    ("taonet_timelocks.py", include_str!("../../../shim/taonet_timelocks.py")),
    ("taonet_durations.py", include_str!("../../../shim/taonet_durations.py")),
    ("taonet_finality.py", include_str!("../../../shim/taonet_finality.py")),
    ("taonet_external_ip.py", include_str!("../../../shim/taonet_external_ip.py")),
    ("taonet_reverts.py", include_str!("../../../shim/taonet_reverts.py")),
    ("taonet_shim.py", include_str!("../../../shim/taonet_shim.py")),
    ("taonet_tasks.py", include_str!("../../../shim/taonet_tasks.py")),
    ("taonet_failures.py", include_str!("../../../shim/taonet_failures.py")),
    ("taonet_sleeps.py", include_str!("../../../shim/taonet_sleeps.py")),
    ("taonet_address.py", include_str!("../../../shim/taonet_address.py")),
    ("taonet_versions.py", include_str!("../../../shim/taonet_versions.py")),
    ("sitecustomize.py", include_str!("../../../shim/sitecustomize.py")),
];

/// The variable that names the network's endpoint for the SDK.
pub const URL: &str = "TAONET_SDK_URL";

/// The advice for a program that runs without the shim.
pub(super) const HOW_TO_LOAD: &str = "Python loads the shim from PYTHONPATH; add to that variable instead of replacing \
    it (PYTHONPATH=$PYTHONPATH:src), and do not start Python with -I, -E or -S";

/// Whether a folder holds the shim.
pub(super) fn is_in(folder: &Path) -> bool {
    folder.join("taonet_shim.py").is_file()
}

/// Writes the shim into a folder, unless it is there already. Returns its absolute path.
pub fn write(folder: &Path) -> io::Result<PathBuf> {
    let folder = path::absolute(folder)?;
    fs::create_dir_all(&folder)?;

    for (name, source) in FILES {
        let file = folder.join(name);
        if files::read(&file).ok().as_deref() != Some(source) {
            files::replace(&file, source.as_bytes())?;
        }
    }
    Ok(folder)
}

/// Writes the shim, and returns the variables that make Python load it. The user's own `PYTHONPATH` follows the shim.
pub fn environment(network: &NetworkRecord) -> io::Result<Vec<(&'static str, OsString)>> {
    let folder = write(&network.folder().shim())?;

    // The shim is on the path already if taonet runs inside one of its own programs.
    let users_path = env::var_os("PYTHONPATH").filter(|path| !path.is_empty());
    let users_folders = users_path.iter().flat_map(env::split_paths).filter(|entry| *entry != folder);
    let python_path = env::join_paths([folder.clone()].into_iter().chain(users_folders)).map_err(|_| {
        io::Error::other(format!(
            "PYTHONPATH cannot contain {}; choose a TAONET_HOME without a colon",
            folder.display()
        ))
    })?;

    let mut variables = vec![("PYTHONPATH", python_path)];
    if let Some(url) = network.nodes.iter().find_map(|node| node.substrate.clone()) {
        variables.push((URL, url.into()));
    }

    // The Python package sets this for a network that makes blocks on request (`taonet_durations.py`).
    if env::var_os("TAONET_TIMELOCKS_IN_BLOCKS").is_some() {
        variables.push(("TAONET_TIMELOCK_SLOT_MS", network.slot_ms.to_string().into()));
    }
    Ok(variables)
}
