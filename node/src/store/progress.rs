//! Reports long work on a database, such as a migration.
//!
//! A node answers no request during such work. So each report goes to the log, and to the file `<dir>.progress`, from
//! which the command that waits for the node reads it.

use super::with_suffix;
use serde::{Deserialize, Serialize};
use std::{
    fmt, fs,
    path::{Path, PathBuf},
    process,
    time::{Duration, Instant},
};
use taonet_support::files;

/// The time before the first report, and between two reports.
const INTERVAL: Duration = Duration::from_secs(2);

/// What a node has last reported about its database.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProgressNote {
    /// The node's process.
    pid: u32,
    /// Set once the node has begun a migration or a repair.
    pub warning: Option<String>,
    /// How far the work has come. This changes only if the work advances.
    pub step: Option<String>,
}

impl ProgressNote {
    /// The note that this process has left for the database in `dir`. It is empty if there is none.
    pub fn read(dir: &Path, pid: u32) -> ProgressNote {
        let text = files::read_own(&file(dir)).ok();
        let note = text.and_then(|text| serde_json::from_str::<ProgressNote>(&text).ok());
        note.filter(|note| note.pid == pid).unwrap_or_default()
    }

    /// The time since the last report about the database in `dir`; `None` if there is none.
    pub fn age(dir: &Path) -> Option<Duration> {
        fs::metadata(file(dir)).ok()?.modified().ok()?.elapsed().ok()
    }

    /// Removes the note of the database in `dir`, if there is one.
    pub fn remove(dir: &Path) {
        let _ = fs::remove_file(file(dir));
    }
}

fn file(dir: &Path) -> PathBuf {
    with_suffix(dir, ".progress")
}

/// Writes the reports about one piece of work.
pub(super) struct Progress {
    dir: PathBuf,
    due: Instant,
}

impl Progress {
    /// Begins work on behalf of the node whose database is in `dir`.
    pub(super) fn begin(dir: &Path) -> Progress {
        Progress { dir: dir.into(), due: Instant::now() + INTERVAL }
    }

    pub(super) fn announce_migration(&self, from: &str) {
        self.announce(format!(
            "migrating the database written by {from}; that version will no longer be able to open it"
        ));
    }

    /// Warns of work that cannot be undone. The text continues "the node is".
    pub(super) fn announce(&self, warning: String) {
        tracing::warn!("{warning}");
        self.update(|note| note.warning = Some(warning));
    }

    /// Reports a step, unless the last report is recent.
    pub(super) fn step(&mut self, step: fmt::Arguments<'_>) {
        if Instant::now() < self.due {
            return;
        }

        tracing::info!("{step}");
        self.update(|note| note.step = Some(step.to_string()));
        self.due = Instant::now() + INTERVAL;
    }

    fn update(&self, change: impl FnOnce(&mut ProgressNote)) {
        let pid = process::id();
        let mut note = ProgressNote { pid, ..ProgressNote::read(&self.dir, pid) };
        change(&mut note);

        // The work goes on, even if no command learns of it.
        if let Err(error) = files::replace(&file(&self.dir), serde_json::json!(note).to_string().as_bytes()) {
            tracing::warn!("failed to report progress: {error}");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_keeps_the_warning_and_counts_only_for_its_own_process() {
        let folder = tempfile::tempdir().expect("a folder");
        let dir = folder.path().join("db");
        Progress::begin(&dir).announce_migration("taonet 0.3.0");
        Progress { dir: dir.clone(), due: Instant::now() }.step(format_args!("block 7"));

        let note = ProgressNote::read(&dir, process::id());
        assert!(note.warning.is_some_and(|warning| warning.contains("taonet 0.3.0")));
        assert_eq!(note.step.as_deref(), Some("block 7"));
        assert_eq!(ProgressNote::read(&dir, process::id() + 1), ProgressNote::default());
    }
}
