//! Stops the nodes of a test that is killed, and removes its folder.

use std::{
    fs::File,
    io,
    os::unix::process::CommandExt,
    path::Path,
    process::{Child, Command, Stdio},
};

/// `$0` is the program, and `$1` the test's folder. Only the test can write to the input, so `read` returns at its end.
const SCRIPT: &str = r#"
trap '' HUP INT PIPE TERM
read -r line
for network in "$TAONET_HOME"/*/; do
    "$0" down "$(basename "$network")"
done
rm -rf "$1"
"#;

/// A shell that outlives the test. Dropping it dismisses the shell.
pub(super) struct Janitor {
    shell: Child,
    /// `taonet up` ends when this is released, even if its network is too new for `taonet down` to find.
    _lock: File,
}

impl Janitor {
    /// Watches over `up`, which has not started yet. `shell` is `sh` with the variables of the network.
    pub(super) fn start(mut shell: Command, up: &mut Command, folder: &Path) -> io::Result<Janitor> {
        let path = folder.join("lock");
        let lock = File::create(&path)?;
        lock.lock()?;
        up.env("TAONET_SUPERVISOR", path);

        // Test runners kill the whole process group of a test.
        shell.args(["-c", SCRIPT]).arg(up.get_program()).arg(folder).process_group(0);
        shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        Ok(Janitor { shell: shell.spawn()?, _lock: lock })
    }
}

impl Drop for Janitor {
    fn drop(&mut self) {
        let _ = self.shell.kill().and_then(|()| self.shell.wait());
    }
}
