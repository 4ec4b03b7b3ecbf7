//! Remembers the network file that a network's programs come from, in order to follow its edits.
//!
//! A restart and a resume apply an edited `command` or `env`. Any other edit needs `up --setup`. Without a warning
//! about those, an author would go on measuring the old settings.

use crate::cli::{
    input::lookup::Source,
    output::{CliError, Output, system, wrap},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    io,
    os::unix::fs::MetadataExt,
    path::{self, Path},
};
use taonet_chain::{Domain, Hash};
use taonet_orchestrator::{
    disk::{Inherited, NetworkRecord},
    launch::Options,
    lifecycle,
};
use taonet_simulator::network_file::NetworkSpec;
use taonet_support::{files, text::quoted};

/// The options with which `up` last applied a network file.
#[derive(Serialize, Deserialize)]
struct AppliedSetup {
    file: String,
    workdir: Option<String>,
    /// The values of `--run`, which take precedence over the file.
    programs: Vec<(String, String)>,
    fingerprint: String,
    /// What a restart needs. A network of 0.11.0 or earlier has not stored it.
    #[serde(default)]
    for_restart: Option<ForRestart>,
}

#[derive(Serialize, Deserialize)]
struct ForRestart {
    /// The inode of the network's folder. A copy may come from somebody else, and names a file of their choice.
    inode: u64,
    /// The fingerprint of what a restart cannot apply.
    fixed_part: String,
    /// Whether a command has applied an edit, so that even the original file is a change.
    has_applied_edit: bool,
}

/// A hash of the file's values, including its questions. Comments and spacing do not count.
fn fingerprint(source: &Source) -> String {
    Hash::of_value(Domain::SEED, &source.document.canonical()).to_string()
}

fn fixed_part(source: &Source) -> String {
    Hash::of_value(Domain::SEED, &source.document.without_program_settings()).to_string()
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
        for_restart: Some(ForRestart {
            inode: record.dir.metadata()?.ino(),
            fixed_part: fixed_part(source),
            has_applied_edit: false,
        }),
    };
    applied.write(record)
}

/// The hash of a description's genesis, if it is valid.
pub(super) fn hash_of(setup: &NetworkSpec) -> Option<String> {
    setup.genesis().ok().map(|genesis| genesis.hash().to_string())
}

/// Whether a named network was created from a file whose genesis differs from this one, under each of its readings.
pub(super) fn describes_another_chain(setup: &NetworkSpec, record: &NetworkRecord) -> bool {
    let stored = files::read_own(&record.folder().creation_options()).unwrap_or_default();
    let stored: BTreeMap<String, String> = serde_json::from_str(&stored).unwrap_or_default();
    let Some(hash) = stored.get("setup") else { return false };
    !setup.readings().iter().any(|setup| hash_of(setup).as_ref() == Some(hash))
}

/// Notes that the network has taken a part of an edited file, so that a restart also follows the undoing of that edit.
pub(super) fn note_applied_edit(record: &NetworkRecord) -> io::Result<()> {
    let Some(mut applied) = AppliedSetup::read(record) else { return Ok(()) };
    if let Some(stored) = &mut applied.for_restart {
        stored.has_applied_edit = true;
    }
    applied.write(record)
}

/// Warns if the network file differs from the one that was applied, and says how to apply it.
pub(super) fn warn_if_edited(record: &NetworkRecord, output: Output) {
    let Some(applied) = AppliedSetup::read(record) else { return };
    match applied.source() {
        Some(Ok(source)) if fingerprint(&source) != applied.fingerprint => {
            applied.warn(EDITED, record, output);
        }
        // An earlier release may have accepted the same file.
        Some(Err(_)) => applied.warn(UNREADABLE, record, output),
        _ => {}
    }
}

const EDITED: &str = "has changed, but the neurons still run with their old commands and settings";
const UNREADABLE: &str = "needs a correction, so the neurons still run with their old commands and settings";
const PARTLY_APPLIED: &str =
    "has changes that a restart cannot apply, and those to the chain need a new network";

/// Like [`apply_edits`], for all programs of a network that is about to resume. That must work without the file too.
pub(super) async fn apply_edits_or_warn(record: &mut NetworkRecord, inherited: &Inherited, output: Output) {
    let Some(applied) = AppliedSetup::read(record) else { return };
    let keeps = "so the programs keep their stored commands and settings";
    if !applied.is_descriptor() && !Path::new(&applied.file).exists() && record.programs().next().is_some() {
        return output
            .warn(wrap("warning: ", 9, &format!("{} is missing, {keeps}", applied.file)).trim_end());
    }

    let names = Vec::from_iter(record.member_names());
    let mut edited = record.clone();
    match apply_edits(&mut edited, &names, inherited, output).await {
        Ok(()) => *record = edited,
        Err(CliError { error, .. }) => {
            let warning = format!("the network file needs a correction, {keeps}: {}", error.sentence);
            output.warn(wrap("warning: ", 9, &warning).trim_end());
        }
    }
}

/// Gives the programs with these names, which are about to restart, what the network file says now.
pub(super) async fn apply_edits(
    record: &mut NetworkRecord,
    names: &[&str],
    inherited: &Inherited,
    output: Output,
) -> Result<(), CliError> {
    let Some(mut applied) = AppliedSetup::read(record) else { return Ok(()) };
    let source = applied.source();
    let is_own = |stored: &&mut ForRestart| record.dir.metadata().is_ok_and(|dir| dir.ino() == stored.inode);
    let (Some(stored), Some(Ok(source))) = (applied.for_restart.as_mut().filter(is_own), source) else {
        warn_if_edited(record, output);
        return Ok(());
    };
    if fingerprint(&source) == applied.fingerprint && !stored.has_applied_edit {
        return Ok(());
    }

    let setup = source.setup_of_any_age()?;
    source.check_variables(&setup, inherited, applied.workdir.as_deref().map(Path::new))?;

    let is_partial = fixed_part(&source) != stored.fixed_part;
    stored.has_applied_edit = true;
    applied.write(record).map_err(|error| system("failed to write to the network's folder", &error))?;

    let folder = applied.workdir.as_ref().map_or(source.folder, Into::into);
    lifecycle::apply_edits(record, &Options { folder, ..Options::of(setup) }, names).await?;
    if is_partial {
        applied.warn(PARTLY_APPLIED, record, output);
    }
    Ok(())
}

impl AppliedSetup {
    fn read(record: &NetworkRecord) -> Option<AppliedSetup> {
        serde_json::from_str(&files::read_own(&record.folder().applied_setup()).ok()?).ok()
    }

    fn write(&self, record: &NetworkRecord) -> io::Result<()> {
        files::replace(&record.folder().applied_setup(), &serde_json::to_vec(self)?)
    }

    /// The file as it is now; `None` if there is nothing to read.
    fn source(&self) -> Option<Result<Source, CliError>> {
        // A pipe or a deleted file has nothing to apply.
        let file = Path::new(&self.file);
        (!self.is_descriptor() && file.is_file()).then(|| Source::read_of_any_age(file))
    }

    /// Whether the path means another file in each process.
    fn is_descriptor(&self) -> bool {
        ["/dev/stdin", "/dev/fd", "/proc"].iter().any(|prefix| Path::new(&self.file).starts_with(prefix))
    }

    fn warn(&self, change: &str, record: &NetworkRecord, output: Output) {
        let setup = self.source().and_then(|source| source.and_then(|source| source.setup_of_any_age()).ok());
        let is_other_chain = setup.is_some_and(|setup| describes_another_chain(&setup, record));
        let (goal, stop) = if is_other_chain {
            ("It describes another chain, so to start over", "down")
        } else {
            ("To apply the file", "down --keep")
        };

        let warning = format!("{} {change}. {goal}, run:", self.file);
        let id = quoted(&record.id);
        output.warn(format!(
            "{}  taonet {stop} {id}\n  taonet up -d --name {id} {}",
            wrap("warning: ", 9, &warning),
            self.options()
        ));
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
