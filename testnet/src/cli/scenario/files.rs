//! The files of scenarios: their descriptions, and the reports and failure data of a run.

use super::{Finished, Job, Run};
use crate::{
    cli::ui::{CliError, EXIT_USAGE, Output},
    network::{Options, hosts},
    screen::program,
};
use std::{
    env, fs, io,
    path::{Path, PathBuf},
    sync::Once,
};
use taonet_simulator::{
    harness::Setup,
    scenario::{
        Checked, LIBRARY, Report, ScenarioError, bundled,
        file::nearest,
        read::{named_setup, network_tables, read_setup, with_network},
        report::{Page, csv, html, index},
    },
};

/// The text of a scenario or a network file, and the name of its file or bundled scenario.
#[derive(Debug)]
pub(in crate::cli) struct Source {
    pub(super) name: String,
    /// With the network file that it names.
    pub(in crate::cli) text: String,
    /// The folder of the file that describes the network.
    pub(in crate::cli) folder: PathBuf,
}

impl Source {
    pub(super) fn invalid(&self, error: &ScenarioError) -> CliError {
        let hint = "Correct this line of the file and run it again.";
        CliError::new(format!("{}: {error}", self.name), hint).exit_code(EXIT_USAGE)
    }

    fn new(name: &str, text: &str) -> Source {
        Source { name: name.to_owned(), text: text.to_owned(), folder: ".".into() }
    }

    fn of_file(file: &Path) -> Result<Source, CliError> {
        let text = taonet_node::files::read(file).map_err(|error| cannot_read(file, &error))?;
        let folder = file.parent().filter(|folder| folder != &Path::new("")).unwrap_or(Path::new("."));
        Ok(Source { name: file.display().to_string(), text, folder: folder.into() })
    }

    pub(in crate::cli) fn read(file: &Path) -> Result<Source, CliError> {
        let source = Source::of_file(file)?;
        let Some(named) = named_setup(&source.text) else { return Ok(source) };
        let network = Source::of_file(&source.folder.join(named))?;
        let tables = network_tables(&network.text).map_err(|error| network.invalid(&error))?;
        let text = with_network(&source.text, &tables).map_err(|error| source.invalid(&error))?;
        Ok(Source { text, folder: network.folder, ..source })
    }

    /// The network that it describes.
    pub(in crate::cli) fn setup(&self) -> Result<Setup, CliError> {
        read_setup(&self.text).map_err(|error| self.invalid(&error))
    }
}

/// The scenarios that files, folders or names mean; without any, all bundled ones.
pub(super) fn sources(which: &[String]) -> Result<Vec<Source>, CliError> {
    if which.is_empty() {
        let source = |(name, text): &(&str, &str)| Source::new(name, text);
        return Ok(LIBRARY.iter().map(source).collect());
    }
    let mut found = Vec::new();
    for name in which {
        match (bundled(name), Path::new(name)) {
            (_, path) if path.is_dir() => found.extend(folder(path)?),
            (_, path) if path.is_file() => found.push(Source::read(path)?),
            (Some(text), _) => found.push(Source::new(name, text)),
            (None, path) if path.with_extension("toml").is_file() => {
                found.push(Source::read(&path.with_extension("toml"))?);
            }
            (None, _) => {
                let hint = format!("Use a file, a folder, or a name from `{} scenario list`.", program());
                let hint = match nearest(name, LIBRARY.iter().map(|(name, _)| *name)) {
                    Some(right) => format!("Did you mean `{right}`? {hint}"),
                    None => hint,
                };
                return Err(CliError::new(format!("no scenario `{name}`"), &hint).exit_code(EXIT_USAGE));
            }
        }
    }
    Ok(found)
}

fn folder(path: &Path) -> Result<Vec<Source>, CliError> {
    let entries = fs::read_dir(path).map_err(|error| cannot_read(path, &error))?;
    let mut files: Vec<PathBuf> = entries.filter_map(|entry| Some(entry.ok()?.path())).collect();
    files.retain(|file| file.extension().is_some_and(|extension| extension == "toml"));
    files.sort();
    if files.is_empty() {
        let message = format!("no scenario in {}", path.display());
        return Err(CliError::new(message, "Name a folder with .toml files.").exit_code(EXIT_USAGE));
    }
    files.iter().map(|file| Source::read(file)).collect()
}

fn cannot_read(path: &Path, error: &io::Error) -> CliError {
    let message = format!("cannot read {}: {error}", path.display());
    CliError::new(message, "Name a text file that you may read.").exit_code(EXIT_USAGE)
}

pub(super) fn cannot_write(path: &Path, error: &io::Error) -> String {
    format!("cannot write {}: {error}", path.display())
}

impl Run {
    /// Writes the requested report, and the data that a failure needs.
    pub(super) fn write_files(&self, job: &Job, finished: &Finished) -> Result<(), String> {
        let Ok(report) = &finished.result else { return Ok(()) };
        if let Some(folder) = &self.report {
            write_report(&folder.join(&finished.name), &job.checked, report)?;
        }
        if report.held() != self.broken {
            return Ok(());
        }
        let folder = self.bundle.join(&finished.name);
        write_report(&folder, &job.checked, report)?;
        // Without the change of --broken, because the command in again.txt makes this change again.
        write(&folder, "scenario.toml", &job.source.text)?;
        // Custom programs are beside the original.
        let original =
            fs::canonicalize(&job.source.name).ok().filter(|_| job.checked.scenario.setup().has_programs());
        let file = original.unwrap_or_else(|| "scenario.toml".into());
        write(&folder, "again.txt", &(self.again(&file.to_string_lossy(), report) + "\n"))?;
        write(&folder, "trace.txt", &(report.trace.join("\n") + "\n"))?;
        let logs = folder.join("logs");
        report.logs.iter().try_for_each(|(name, text)| write(&logs, &format!("{name}.log"), text))
    }

    /// Writes the page that lists the reports, if they are requested.
    pub(super) fn write_index(&self, all: &[Finished], output: Output) -> Result<(), String> {
        let Some(folder) = &self.report else { return Ok(()) };
        let runs = all.iter().map(|one| (&*one.name, &*one.about, one.result.as_ref().map(Report::held)));
        write(folder, "index.html", &index(runs.collect()))?;
        output.note(format!("reports: {}", folder.join("index.html").display()));
        Ok(())
    }

    /// The command that runs a scenario in the same way.
    pub(super) fn again(&self, file: &str, report: &Report) -> String {
        let broken = if self.broken { " --broken" } else { "" };
        let (program, file) = (quoted(&program()), quoted(file));
        format!("{program} scenario run {file} --on {} --seed {}{broken}", report.layer, report.seed)
    }
}

/// A word for the shell.
fn quoted(word: &str) -> String {
    let plain = |sign: char| sign.is_alphanumeric() || "-_./:@%+,=".contains(sign);
    if !word.is_empty() && word.chars().all(plain) {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\'', r"'\''"))
}

fn write_report(folder: &Path, checked: &Checked, report: &Report) -> Result<(), String> {
    let page = serde_json::to_string(&Page::new(&checked.scenario, report)).unwrap_or_default();
    write(folder, "report.html", &html(&page))?;
    write(folder, "report.json", &(serde_json::to_string_pretty(report).unwrap_or_default() + "\n"))?;
    csv(&report.recording).iter().try_for_each(|(name, table)| write(folder, name, table))
}

fn write(folder: &Path, name: &str, text: &str) -> Result<(), String> {
    let file = folder.join(name);
    let written = fs::create_dir_all(folder).and_then(|()| fs::write(&file, text));
    written.map_err(|error| cannot_write(&file, &error))
}

/// The options and the text of a network file.
pub(in crate::cli) fn network(file: &Path, workdir: Option<PathBuf>) -> Result<(Options, String), CliError> {
    let source = Source::read(file)?;
    let options = hosts::options(source.setup()?, workdir.unwrap_or(source.folder));
    let wrong = |what| {
        CliError::new(format!("{}: {what}", file.display()), "Correct the file and run it again.")
            .exit_code(EXIT_USAGE)
    };
    Ok((options.map_err(wrong)?, source.text))
}

/// The network of the file that the environment names. A command can work without it, so an error is only a warning.
pub(in crate::cli) fn described(output: Output) -> Option<Options> {
    static WARNED: Once = Once::new();
    let file = env::var_os(hosts::SETUP).filter(|file| !file.is_empty())?;
    let warn = |error: CliError| {
        WARNED.call_once(|| output.warn(format!("warning: no names from {}: {}", hosts::SETUP, error.error)));
    };
    network(file.as_ref(), None).map(|(options, _)| options).map_err(warn).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_word_is_quoted_for_the_shell() {
        let table =
            [("clipping", "clipping"), ("./a b.toml", "'./a b.toml'"), ("it's", r"'it'\''s'"), ("", "''")];
        for (word, shell) in table {
            assert_eq!(quoted(word), shell);
        }
    }

    #[test]
    fn a_file_is_found_without_its_extension() {
        let folder = tempfile::tempdir().expect("a folder");
        fs::write(folder.path().join("mine.toml"), "text").expect("written");
        let found = sources(&[folder.path().join("mine").display().to_string()]).expect("the file");
        assert_eq!(found[0].text, "text");
    }

    #[test]
    fn an_unknown_name_is_answered_with_the_nearest_one() {
        let error = sources(&["cliping".to_owned()]).expect_err("no such scenario").error;
        assert_eq!(error.sentence, "no scenario `cliping`");
        assert!(error.remedy.starts_with("Did you mean `clipping`?"), "{error:?}");
        let folder = tempfile::tempdir().expect("a folder");
        let error = sources(&[folder.path().display().to_string()]).expect_err("it is empty").error;
        assert_eq!(error.remedy, "Name a folder with .toml files.");
    }
}
