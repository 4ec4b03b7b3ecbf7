//! Remembers the network file that a network's neurons come from, in order to warn when it has been edited.
//!
//! Only `up --setup` applies a file. `restart`, and `up` without `--setup`, run the stored commands. Without a warning,
//! an author who has changed a command would go on measuring the old one.

use crate::cli::{
    input::lookup::Source,
    output::{Output, wrap},
};
use serde::{Deserialize, Serialize};
use std::{
    io,
    path::{self, Path},
};
use taonet_chain::{Domain, Hash};
use taonet_orchestrator::disk::NetworkRecord;
use taonet_support::{files, text::quoted};

/// The options with which `up` last applied a network file.
#[derive(Serialize, Deserialize)]
struct AppliedSetup {
    file: String,
    workdir: Option<String>,
    /// The values of `--run`, which take precedence over the file.
    programs: Vec<(String, String)>,
    fingerprint: String,
}

/// A hash of the file's values, including its questions. Comments and spacing do not count.
fn fingerprint(source: &Source) -> String {
    Hash::of_value(Domain::SEED, &source.document.canonical()).to_string()
}

fn absolute(path: &Path) -> io::Result<String> {
    Ok(path::absolute(path)?.display().to_string())
}

/// Notes that the network's neurons now run what `source` describes.
pub(super) fn store(
    record: &NetworkRecord,
    source: &Source,
    workdir: Option<&Path>,
    programs: &[(String, String)],
) -> io::Result<()> {
    let applied = AppliedSetup {
        file: absolute(source.name.as_ref())?,
        workdir: workdir.map(absolute).transpose()?,
        programs: programs.to_vec(),
        fingerprint: fingerprint(source),
    };
    files::replace(&record.folder().applied_setup(), &serde_json::to_vec(&applied)?)
}

/// Warns if the network file differs from the one that was applied, and says how to apply it.
pub(super) fn warn_if_edited(record: &NetworkRecord, output: Output) {
    let Ok(stored) = files::read_own(&record.folder().applied_setup()) else { return };
    let Ok(applied) = serde_json::from_str::<AppliedSetup>(&stored) else { return };
    let Some(change) = applied.change() else { return };

    let warning = format!(
        "{} {change}, but the neurons still run with their old commands and settings. To apply the file, run:",
        applied.file
    );
    let id = quoted(&record.id);
    output.warn(format!(
        "{}  taonet down --keep {id}\n  taonet up -d --name {id} {}",
        wrap("warning: ", 9, &warning),
        applied.options()
    ));
}

impl AppliedSetup {
    /// What has become of the file, unless it is as it was.
    fn change(&self) -> Option<&'static str> {
        // A pipe or a deleted file has nothing to apply, and a descriptor means another file in each process.
        let file = Path::new(&self.file);
        let is_descriptor = ["/dev/stdin", "/dev/fd", "/proc"].iter().any(|prefix| file.starts_with(prefix));
        if is_descriptor || !file.is_file() {
            return None;
        }

        match Source::read_of_any_age(file) {
            Ok(source) if fingerprint(&source) == self.fingerprint => None,
            Ok(_) => Some("has changed"),
            // An earlier release may have accepted the same file.
            Err(_) => Some("needs a correction"),
        }
    }

    /// The options of `up` that apply the file again, quoted for a shell.
    fn options(&self) -> String {
        let mut options = format!("--setup {}", quoted(&self.file));
        if let Some(workdir) = &self.workdir {
            options += &format!(" --workdir {}", quoted(workdir));
        }
        for (name, command) in &self.programs {
            options += &format!(" --run {}", quoted(&format!("{name}={command}")));
        }
        options
    }
}
