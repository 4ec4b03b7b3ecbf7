//! The logs of a test's neurons.

use std::{
    collections::BTreeMap,
    fmt,
    fs::File,
    io::{self, Write},
    path::PathBuf,
    sync::{Arc, Mutex},
};
use taonet_chain::AccountId;
use taonet_neuron::roles::use_names;
use taonet_support::locked;
use tracing::{Dispatch, Event, Level};
use tracing_subscriber::{
    Registry,
    fmt::{
        FmtContext, FormatEvent, MakeWriter, TestWriter,
        format::{DefaultFields, Format, Writer},
        writer::MakeWriterExt,
    },
};

/// A hotkey follows from its name, so all tests of a process can share this.
static NAMES: Mutex<BTreeMap<AccountId, String>> = Mutex::new(BTreeMap::new());

/// Makes all logs show this name in place of the hotkey.
pub(crate) fn name(hotkey: AccountId, name: &str) {
    locked(&NAMES).insert(hotkey, name.to_owned());
    use_names(|hotkey| locked(&NAMES).get(hotkey).cloned());
}

/// Writes to `file`. Warnings also go to the output of the test, which Cargo shows if it fails.
pub(crate) fn to_file(name: &str, file: PathBuf) -> Dispatch {
    logger(name, Arc::new(LogFile(file)).and(TestWriter::new().with_max_level(Level::WARN)))
}

/// Writes only to the output of the test.
pub(crate) fn to_output(name: &str) -> Dispatch {
    logger(name, TestWriter::new())
}

fn logger(name: &str, writer: impl for<'w> MakeWriter<'w> + Send + Sync + 'static) -> Dispatch {
    let builder = tracing_subscriber::fmt().with_ansi(false).log_internal_errors(false);
    Dispatch::new(builder.with_writer(writer).event_format(Named(name.to_owned())).finish())
}

/// Opens the file for each line, so that a neuron does not hold one of the few that a process may open.
struct LogFile(PathBuf);

impl Write for &LogFile {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        File::options().append(true).open(&self.0)?.write(line)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Begins each line with its level and this name.
struct Named(String);

impl FormatEvent<Registry, DefaultFields> for Named {
    fn format_event(
        &self,
        context: &FmtContext<'_, Registry, DefaultFields>,
        mut line: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        write!(line, "{:>5} {} ", event.metadata().level(), self.0)?;
        Format::default()
            .without_time()
            .with_level(false)
            .with_target(false)
            .format_event(context, line, event)
    }
}
