//! Writes to stdout and stderr, so that a stream which nobody reads cannot keep a process from stopping.
//!
//! A write to a full pipe blocks its thread, and cannot be cancelled. That thread may be the one that should handle a
//! signal. So a process catches the signals that stop it with [`catch`], and prints with [`stdout`] and [`stderr`].
//!
//! Rules:
//! 1. Until such a signal comes, a write waits for its reader however long that takes. Nothing is buffered.
//! 2. After the signal, a stream that accepts nothing for `PATIENCE` is abandoned, and its output is discarded.
//! 3. To make that possible, another thread does the writing while the caller waits. This is not needed before a signal
//!    is caught, or if both streams are files.

use rustix::{
    fs::{FileType, fstat},
    io::Errno,
};
use std::{
    fmt,
    io::{self, Write},
    os::fd::{AsFd, BorrowedFd},
    sync::{
        Mutex, OnceLock, PoisonError,
        atomic::{AtomicBool, Ordering::Relaxed},
        mpsc::{self, RecvTimeoutError},
    },
    thread,
    time::Duration,
};
use tokio::{
    runtime::{Builder, Runtime},
    signal::unix::{Signal, SignalKind, signal},
};

/// How long a process that is stopping waits for a reader to accept one piece.
const PATIENCE: Duration = Duration::from_secs(1);

/// The pause between two writes to a full pipe that does not block.
const RETRY_PAUSE: Duration = Duration::from_millis(5);

/// A long text is written in pieces of this size, to tell a slow reader from one that has stopped reading.
const PIECE_BYTES: usize = 4_096;

/// Notices the signals and does the writing, because the caller's runtime may be waiting for a write.
static BACKGROUND: OnceLock<Runtime> = OnceLock::new();

/// The signals that [`BACKGROUND`] listens for.
static WATCHED: Mutex<Vec<SignalKind>> = Mutex::new(Vec::new());

static IS_STOPPING: AtomicBool = AtomicBool::new(false);

// A writer holds the lock of its stream, so that the pieces of two texts do not mix.
static IS_STDOUT_ABANDONED: Mutex<bool> = Mutex::new(false);
static IS_STDERR_ABANDONED: Mutex<bool> = Mutex::new(false);

/// Listens for a signal that asks the process to stop.
pub fn catch(kind: SignalKind) -> io::Result<Signal> {
    let caught = signal(kind)?;

    let mut watched = WATCHED.lock().unwrap_or_else(PoisonError::into_inner);
    if watched.contains(&kind) || is_file(stdout()) && is_file(stderr()) {
        return Ok(caught);
    }

    let mut copy = signal(kind)?;
    background()?.spawn(async move {
        copy.recv().await;
        IS_STOPPING.store(true, Relaxed);
    });
    watched.push(kind);
    Ok(caught)
}

/// Whether a signal of [`catch`] has come. It is not noticed if both streams are files.
pub fn is_stopping() -> bool {
    IS_STOPPING.load(Relaxed)
}

fn is_file(stream: Stream) -> bool {
    fstat(stream).is_ok_and(|stat| FileType::from_raw_mode(stat.st_mode) == FileType::RegularFile)
}

/// Starts [`BACKGROUND`] if it is not running. The caller holds the lock of [`WATCHED`].
fn background() -> io::Result<&'static Runtime> {
    if let Some(runtime) = BACKGROUND.get() {
        return Ok(runtime);
    }

    let runtime = Builder::new_multi_thread().worker_threads(1).enable_io().build()?;
    Ok(BACKGROUND.get_or_init(|| runtime))
}

/// One of the standard streams.
#[derive(Debug)]
pub enum Stream {
    /// The standard output.
    Out(io::Stdout),
    /// The standard error.
    Err(io::Stderr),
}

/// Use this in place of [`io::stdout`].
pub fn stdout() -> Stream {
    Stream::Out(io::stdout())
}

/// Use this in place of [`io::stderr`].
pub fn stderr() -> Stream {
    Stream::Err(io::stderr())
}

/// Use this in place of `eprintln!`. A stderr that is closed is no error.
pub fn print_line(text: impl fmt::Display) {
    let _ = writeln!(stderr(), "{text}");
}

impl Stream {
    fn duplicate(&self) -> Stream {
        match self {
            Stream::Out(_) => stdout(),
            Stream::Err(_) => stderr(),
        }
    }

    fn write_blocking(&self, bytes: &[u8]) -> io::Result<()> {
        match self {
            Stream::Out(out) => write_whole(out.lock(), bytes),
            Stream::Err(err) => write_whole(err.lock(), bytes),
        }
    }

    /// Returns `None` if the process is stopping, and the reader has not accepted the piece in time.
    fn write_in(&self, background: &Runtime, piece: Vec<u8>) -> Option<io::Result<()>> {
        let (sender, written) = mpsc::channel();
        let stream = self.duplicate();
        background.spawn_blocking(move || sender.send(stream.write_blocking(&piece)));

        loop {
            // The reader gets the whole time after the signal.
            let was_stopping = is_stopping();
            match written.recv_timeout(PATIENCE) {
                Err(RecvTimeoutError::Timeout) if !was_stopping => {}
                result => return result.ok(),
            }
        }
    }
}

/// Like `write_all`, but also waits for a full pipe that another process has made non-blocking.
fn write_whole(stream: impl AsFd, mut bytes: &[u8]) -> io::Result<()> {
    while !bytes.is_empty() {
        match rustix::io::write(&stream, bytes) {
            Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
            Ok(written) => bytes = &bytes[written..],
            Err(Errno::INTR) => {}
            Err(Errno::AGAIN) => thread::sleep(RETRY_PAUSE),
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}

impl Write for Stream {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let Some(background) = BACKGROUND.get() else {
            return self.write_blocking(bytes).map(|()| bytes.len());
        };

        let is_abandoned = match self {
            Stream::Out(_) => &IS_STDOUT_ABANDONED,
            Stream::Err(_) => &IS_STDERR_ABANDONED,
        };
        let mut is_abandoned = is_abandoned.lock().unwrap_or_else(PoisonError::into_inner);

        for piece in bytes.chunks(PIECE_BYTES) {
            if *is_abandoned {
                break;
            }
            match self.write_in(background, piece.to_vec()) {
                Some(result) => result?,
                None => *is_abandoned = true,
            }
        }
        Ok(bytes.len())
    }

    /// Formats the whole text first, so that it takes one write.
    fn write_fmt(&mut self, text: fmt::Arguments<'_>) -> io::Result<()> {
        self.write_all(text.to_string().as_bytes())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl AsFd for Stream {
    fn as_fd(&self) -> BorrowedFd<'_> {
        match self {
            Stream::Out(out) => out.as_fd(),
            Stream::Err(err) => err.as_fd(),
        }
    }
}
