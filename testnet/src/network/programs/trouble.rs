//! Notices a program that prints a traceback and then stays silent, although its process goes on.
//!
//! The program's wrapper watches for this, and keeps a file in the neuron's folder while it is so.
//!
//! Rules:
//! 1. The shim may say that a thread or task which talked to the chain has ended after a traceback
//!    (`shim/taonet_failures.py`). If that was the program's loop, it is [`Kind::Ended`]. If another one may be, it is
//!    [`Kind::Unsure`].
//! 2. Otherwise the log must end with a traceback, and the program must print nothing and use no processor time. It
//!    [`Kind::Waits`] if the shim says that it is alive, and is [`Kind::Silent`] if not.
//! 3. What the program does afterwards overrules all that ([`Kind::holds`]).

use super::traceback;
use crate::network::{
    faults::neuron_links,
    node::tail,
    process::Process,
    stored::record::{NetworkRecord, NeuronRecord},
    waits::on_chain::{metagraph, open_axon},
};
use rustix::process::{Pid, test_kill_process};
use serde::{Deserialize, Serialize};
use std::{
    convert::Infallible,
    fmt, fs,
    future::pending,
    path::{Path, PathBuf},
    time::{Duration, SystemTime, UNIX_EPOCH},
};
use taonet_node::files;
use tokio::time::sleep;

/// The variable that tells the shim where to put its note.
pub(super) const NOTE_VARIABLE: &str = "TAONET_FAILURE_FILE";

/// The files in a neuron's folder: the note of the shim, and the report of the wrapper.
pub(super) const NOTE: &str = "failure.json";
const REPORT: &str = "trouble.json";

/// How often the wrapper looks at the log and the note. It counts its looks, so a pause does not count as silence.
const LOOKS_PER_SECOND: u32 = 5;

/// A program works if it uses more ticks of processor time, of 10 ms each, than this in a second.
const IDLE_TICKS: u64 = 2;

/// How many lines from the end of a log are searched.
const SEARCHED_LINES: usize = 400;

/// How much is known about a program after its traceback.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Kind {
    /// Its loop has ended.
    Ended,
    /// One of its threads or tasks has ended, but another has talked to the chain too.
    Unsure,
    /// Only its log and its silence are known.
    Silent,
    /// It has handled the error, and may go on.
    Waits,
}

/// What a program has done since its traceback.
#[derive(Clone, Copy, Debug, Default)]
struct Since {
    /// For how many seconds it has shown no work.
    quiet: u32,
    has_sent: bool,
    has_asked: bool,
    /// Whether it is a miner whose axon accepts connections.
    serves: bool,
}

impl Kind {
    /// Rule 3. Another thread may go on with its requests after the loop has ended.
    fn holds(self, since: Since) -> bool {
        let seconds = match self {
            Kind::Ended => 3,
            Kind::Silent | Kind::Waits => 8,
            // More than two blocks of the public network.
            Kind::Unsure => 30,
        };
        since.quiet >= seconds
            && !since.has_sent
            && !since.serves
            && (self == Kind::Ended || !since.has_asked)
    }
}

/// A program that has printed a traceback, and has shown no work since.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Trouble {
    pub(crate) kind: Kind,
    pub(crate) traceback: Vec<String>,
    /// The thread or task that has ended.
    pub(super) worker: Option<String>,
    /// When the program's sleep ends, in seconds since 1970.
    wakes_at: Option<f64>,
}

/// The trouble of a running program.
pub(crate) fn of(neuron: &NeuronRecord) -> Option<Trouble> {
    let text = files::read_own(&neuron.log.with_file_name(REPORT)).ok()?;
    serde_json::from_str(&text).ok().filter(|_| neuron.is_running())
}

impl Trouble {
    pub(crate) fn sleeps_beyond(&self, wait: Duration) -> bool {
        self.sleep_left() > Some(wait.as_secs_f64())
    }

    fn sleep_left(&self) -> Option<f64> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).ok()?;
        self.wakes_at.map(|at| at - now.as_secs_f64()).filter(|left| *left > 0.0)
    }

    /// What has happened, in one line that ends with the exception.
    pub(crate) fn sentence(&self) -> String {
        let is_python = self.traceback.iter().any(|line| line.contains("Traceback (most recent call last)"));
        let mut plain = self.traceback.iter().filter(|line| line.starts_with(char::is_alphanumeric));
        let exception = if is_python { plain.next_back() } else { plain.next() };
        exception.map_or_else(|| self.to_string(), |line| format!("{self}: {line:.200}"))
    }
}

impl fmt::Display for Trouble {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.worker, self.kind, self.sleep_left()) {
            (Some(worker), ..) => {
                write!(f, "its {worker} has ended with a traceback, and it has sent no transaction since")
            }
            (_, Kind::Waits, Some(left)) => {
                write!(f, "it has printed a traceback, and now sleeps for another {left:.0} s")
            }
            (_, Kind::Waits, None) => write!(f, "it has printed a traceback, and has been waiting since"),
            _ => write!(f, "it has printed a traceback, and has been silent since"),
        }
    }
}

/// What the shim says.
#[derive(Deserialize)]
struct Note {
    pid: i32,
    ended: Option<String>,
    #[serde(default)]
    is_unsure: bool,
    #[serde(default)]
    traceback: Vec<String>,
    wakes_at: Option<f64>,
}

/// Rules 1 and 2, without their times.
fn suspicion(dir: &Path, note: Option<&str>) -> Option<Trouble> {
    let note = note.and_then(|text| serde_json::from_str::<Note>(text).ok());
    if let Some(Note { ended: worker @ Some(_), traceback, is_unsure, .. }) = note {
        let kind = if is_unsure { Kind::Unsure } else { Kind::Ended };
        return Some(Trouble { kind, traceback, worker, wakes_at: None });
    }
    let log = tail(&dir.join("log"), SEARCHED_LINES);
    let (traceback, _) = traceback::last(&log).filter(|(_, after)| after.is_empty())?;
    let kind = if note.is_some() { Kind::Waits } else { Kind::Silent };
    Some(Trouble {
        kind,
        traceback: traceback.to_vec(),
        worker: None,
        wakes_at: note.and_then(|one| one.wakes_at),
    })
}

/// The text of the shim's note, while the process that wrote it lives.
fn read_note(dir: &Path) -> Option<String> {
    let text = files::read_own(&dir.join(NOTE)).ok()?;
    let pid = Pid::from_raw(serde_json::from_str::<Note>(&text).ok()?.pid.max(0))?;
    test_kill_process(pid).ok().map(|()| text)
}

/// Follows a program from one traceback on.
#[derive(Default)]
struct Signs {
    since: Since,
    looks: u32,
    /// Its next nonce and its requests at the first look, and its processor time at the last.
    first: Option<(u64, u64)>,
    ticks: Option<u64>,
}

impl Signs {
    /// Looks once more, and returns whether the trouble holds.
    async fn confirm(&mut self, kind: Kind, dir: &Path) -> bool {
        let is_overruled = !kind.holds(Since { quiet: u32::MAX, ..self.since });
        if !is_overruled && self.looks.is_multiple_of(LOOKS_PER_SECOND) {
            let has_computed = kind != Kind::Ended && self.has_computed();
            self.since.quiet =
                if has_computed || self.looks == 0 { 0 } else { self.since.quiet.saturating_add(1) };
            self.ask_chain(kind, dir).await;
        }
        self.looks = self.looks.wrapping_add(1);
        kind.holds(self.since)
    }

    /// Only Linux tells the processor time. It gives none at a moment in which the program computes.
    fn has_computed(&mut self) -> bool {
        let now = Process::this().ticks_of_sleeping_program();
        match (std::mem::replace(&mut self.ticks, now), now) {
            (Some(before), Some(now)) => now.saturating_sub(before) > IDLE_TICKS,
            (before, now) => before == now && cfg!(target_os = "linux"),
        }
    }

    async fn ask_chain(&mut self, kind: Kind, dir: &Path) -> Option<()> {
        let record = NetworkRecord::read(dir.parent()?).ok()?;
        let neuron = record.neurons.iter().find(|one| dir.ends_with(&one.name))?.clone();
        let requests = neuron_links::requests(&record, &neuron).await;
        // Each connection to an axon may leave a line in its log, so there is only one.
        let may_serve = neuron.role != "validator" && kind.holds(self.since);
        let ask = async move |client| {
            let all = if may_serve { metagraph(&client, neuron.netuid).await? } else { None };
            let own = all.unwrap_or_default().neurons.into_iter().find(|one| one.hotkey == neuron.hotkey);
            Ok((neuron.next_nonce(&client).await?, own.unwrap_or_default()))
        };
        let answer = record.ask_all(ask).await.into_iter().flatten().max_by_key(|(nonce, _)| *nonce);
        // Without a node, it is unknown whether a miner serves.
        self.since.quiet *= u32::from(answer.is_some() || !may_serve);
        let (nonce, own) = answer?;
        let first = *self.first.get_or_insert((nonce, requests));
        self.since.has_sent |= nonce > first.0;
        self.since.has_asked |= requests > first.1;
        self.since.serves |= open_axon(&own).await.is_some();
        Some(())
    }
}

/// The files of a watch, which exist only as long as it does.
struct Files(PathBuf);

impl Files {
    fn remove(&self) {
        for name in [NOTE, REPORT] {
            // They are usually missing.
            let _ = fs::remove_file(self.0.join(name));
        }
    }
}

impl Drop for Files {
    fn drop(&mut self) {
        self.remove();
    }
}

fn length_of_log(dir: &Path) -> u64 {
    fs::metadata(dir.join("log")).map_or(0, |log| log.len())
}

/// Watches the program that this process is about to start, if it belongs to a neuron with this folder.
pub(super) fn watch(dir: Option<&Path>) -> impl Future<Output = Infallible> {
    let own = dir.map(|dir| (Files(dir.into()), length_of_log(dir))).inspect(|(files, _)| files.remove());
    async move {
        match own {
            Some((files, earlier)) => keep_report(&files.0, earlier).await,
            None => pending().await,
        }
    }
}

/// The first `earlier` bytes of the log belong to earlier runs.
async fn keep_report(dir: &Path, earlier: u64) -> Infallible {
    let mut seen = (earlier, None);
    let mut suspected = None::<Trouble>;
    let mut reported = None;
    let mut signs = Signs::default();
    let report = &dir.join(REPORT);
    loop {
        sleep(Duration::from_secs(1) / LOOKS_PER_SECOND).await;
        let now = (length_of_log(dir), read_note(dir));
        if now != seen {
            let new = suspicion(dir, now.1.as_deref());
            let has_ended = |one: &Option<Trouble>| one.as_ref().is_some_and(|one| one.worker.is_some());
            let is_another = if has_ended(&new) { new != suspected } else { now.0 != seen.0 };
            if is_another {
                signs = Signs::default();
            }
            seen = now;
            suspected = new;
        }
        let found = match &suspected {
            Some(trouble) if signs.confirm(trouble.kind, dir).await => Some(trouble.clone()),
            _ => None,
        };
        if found != reported {
            let written = match &found {
                Some(trouble) => files::replace(report, serde_json::json!(trouble).to_string().as_bytes()),
                None => fs::remove_file(report),
            };
            if let Err(error) = written {
                eprintln!("cannot write into {}: {error}", dir.display());
            }
            reported = found;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_program_does_overrules_its_traceback() {
        let quiet = |quiet| Since { quiet, ..Since::default() };
        for (since, holds) in [
            (quiet(2), [false, false, false]),
            (quiet(3), [true, false, false]),
            (quiet(8), [true, true, false]),
            (quiet(30), [true, true, true]),
            (Since { has_asked: true, ..quiet(30) }, [true, false, false]),
            (Since { has_sent: true, ..quiet(30) }, [false, false, false]),
            (Since { serves: true, ..quiet(30) }, [false, false, false]),
        ] {
            assert_eq!(
                [Kind::Ended, Kind::Silent, Kind::Unsure].map(|kind| kind.holds(since)),
                holds,
                "{since:?}"
            );
        }
    }
}
