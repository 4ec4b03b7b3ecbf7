//! Shows the progress of a command on stderr: a line for each finished step, and a status line that is overwritten.
//!
//! Colors and the status line appear only on a terminal. `NO_COLOR` turns the colors off. A step takes at most
//! 80 columns. Any other line is wrapped if the terminal is too narrow for it, and stays whole in a log.

pub mod wrapping;

use std::{
    env,
    fmt::Display,
    io::{self, IsTerminal, Write, stdout},
    path::PathBuf,
    time::{Duration, Instant},
};
use taonet_support::{
    layout,
    logging::wants_color,
    streams::stderr,
    text::{printable, printable_lines, quoted},
};
use tokio::time::timeout;
use wrapping::{fit_stderr, progress_width, stderr_width};

/// The maximum width of a line, in columns.
pub const WIDTH: usize = layout::WIDTH;

/// The columns that the tick and the time of a step take.
const TICK_AND_TIME: usize = 11;

/// How long a command may wait for something before it says so.
const SILENT_WAIT: Duration = Duration::from_secs(5);

/// Returns the command that the user types to run this program. That is `taonet` if the program is on `PATH`, and the
/// program's path otherwise, quoted for the shell.
pub fn program() -> String {
    let Ok(here) = env::current_exe() else { return "taonet".to_owned() };
    let path = env::var_os("PATH").unwrap_or_default();
    let found = env::split_paths(&path).map(|dir| dir.join("taonet")).find(|file| file.is_file());
    if found.and_then(|file| file.canonicalize().ok()) == here.canonicalize().ok() {
        return "taonet".to_owned();
    }

    let below = env::current_dir().ok().and_then(|dir| here.strip_prefix(dir).ok().map(PathBuf::from));
    quoted(&below.unwrap_or(here).to_string_lossy())
}

/// Writes the control characters of a text as escapes, apart from line ends, tabs and, if `has_colors`, color codes.
pub fn for_terminal(text: &str, has_colors: bool) -> String {
    // Each part after the first follows an escape character. Keep that only if it begins a color code, `ESC [ 1;32 m`.
    let mut parts = text.split('\x1b');
    let mut shown = printable_lines(parts.next().unwrap_or_default()).into_owned();

    for part in parts {
        let after_code =
            part.strip_prefix('[').map(|code| code.trim_start_matches(|c| matches!(c, '0'..='9' | ';')));
        let is_color = has_colors && after_code.is_some_and(|rest| rest.starts_with('m'));

        shown += if is_color { "\x1b" } else { "\\u{1b}" };
        shown += &printable_lines(part);
    }
    shown
}

/// Adds color to the state of each process in a table, if stdout is a terminal.
pub fn with_colored_states(table: &str) -> String {
    if !stdout().is_terminal() || !wants_color() {
        return table.to_owned();
    }

    let colors = [("running", 32), ("paused", 33), ("silent", 33), ("stopped", 31), ("killed", 31)];
    colors.into_iter().fold(table.to_owned(), |table, (state, code)| {
        table.replace(&format!(" {state} "), &format!(" \x1b[{code}m{state}\x1b[0m "))
    })
}

/// The progress of a command.
pub struct Screen {
    started: Instant,
    quiet: bool,
    terminal: bool,
    color: bool,
    /// Whether the status line is shown.
    status: bool,
    /// A line that is shown above the status line, so that it never scrolls away.
    pinned: Option<String>,
    /// When [`Screen::long_progress`] may print its next line, in seconds since the start.
    next_line: f64,
    /// Asks the user a yes-or-no question; `None` if nobody can answer.
    ask: fn(&str) -> Option<bool>,
}

impl Screen {
    /// Creates a screen. A `quiet` screen prints nothing, and neither does any screen of a command with `--quiet`.
    pub fn new(quiet: bool) -> Screen {
        let terminal = io::stderr().is_terminal();
        let color = terminal && wants_color();
        Screen {
            started: Instant::now(),
            quiet: quiet || layout::is_quiet(),
            terminal,
            color,
            status: false,
            pinned: None,
            next_line: 2.0,
            ask: |_| None,
        }
    }

    /// Lets the screen ask questions with `ask`, unless it is quiet or the user has already said yes to all.
    pub fn asking(mut self, ask: fn(&str) -> Option<bool>, yes: bool) -> Screen {
        if !yes && !self.quiet {
            self.ask = ask;
        }
        self
    }

    /// Whether the user answers a question with no.
    pub(crate) fn declines(&mut self, question: &str) -> bool {
        self.end_status();
        (self.ask)(question) == Some(false)
    }

    /// Seconds since the command started.
    pub fn seconds(&self) -> f64 {
        self.started.elapsed().as_secs_f64()
    }

    /// Prints a step that is done: ` ✔ nodes   n0 n1 …   0.41s`.
    pub fn done(&mut self, what: &str, detail: impl Display) {
        let tick = self.paint("32", "✔");
        let seconds = self.seconds();
        let width = progress_width().saturating_sub(TICK_AND_TIME);
        let lines = layout::fit_line(&format!("{what:<9} {detail}"), 10, width);
        let more: String = lines[1..].iter().map(|line| format!("\n   {line}")).collect();

        self.line(format!(" {tick} {:<width$} {seconds:>6.2}s{more}", lines[0]));
    }

    /// Prints a line.
    pub fn line(&mut self, text: impl Display) {
        self.end_status();
        if !self.quiet {
            let text = fit_stderr(&for_terminal(&text.to_string(), self.color));
            // A closed stderr must not stop the command.
            let _ = writeln!(stderr(), "{text}");
        }
    }

    /// From now on, shows this text above the status line.
    pub fn pin(&mut self, text: String) {
        self.end_status();
        self.pinned = Some(text);
    }

    /// Rewrites the status line.
    pub fn status(&mut self, text: &str) {
        if !self.quiet && self.terminal {
            let width = stderr_width().unwrap_or(WIDTH);

            // The pinned line is not rewritten with each status, so that it can be selected with the mouse.
            if !self.status
                && let Some(pinned) = &self.pinned
            {
                let _ = writeln!(stderr(), "{}", rewritten(pinned, width));
            }

            let _ = write!(stderr(), "{}", rewritten(text, width));
            self.status = true;
        }
    }

    /// Rewrites the status line. Without a terminal, prints the text as a normal line instead.
    pub fn progress(&mut self, text: &str) {
        if self.terminal { self.status(text) } else { self.line(text) }
    }

    /// Rewrites the status line. Without a terminal, prints the text as a line instead: first after two seconds, and
    /// then at most every ten seconds.
    pub fn long_progress(&mut self, text: &str) {
        if self.terminal || self.seconds() >= self.next_line {
            self.next_line = self.seconds() + 10.0;
            self.progress(text);
        }
    }

    /// Runs `work`. If that takes longer than [`SILENT_WAIT`], prints a line that says what it is waiting for.
    pub async fn waiting_for<T>(&mut self, what: &str, work: impl Future<Output = T>) -> T {
        let mut work = Box::pin(work);
        if let Ok(done) = timeout(SILENT_WAIT, &mut work).await {
            return done;
        }

        self.line(format!("waiting for {what}"));
        work.await
    }

    /// Text in bold, if colors are on.
    pub fn bold(&self, text: &str) -> String {
        self.paint("1", text)
    }

    fn paint(&self, code: &str, text: &str) -> String {
        if self.color { format!("\x1b[{code}m{text}\x1b[0m") } else { text.to_owned() }
    }

    /// Removes the status line, so that the next line takes its place.
    pub fn end_status(&mut self) {
        if std::mem::take(&mut self.status) {
            let _ = write!(stderr(), "\r\x1b[2K");
            if self.pinned.is_some() {
                // Go up one line, and clear it too.
                let _ = write!(stderr(), "\x1b[A\x1b[2K");
            }
        }
    }
}

/// Returns the escape codes that replace the last line with `text`. The codes turn line wrapping off. Otherwise, in a
/// narrow window, every update would add a line.
fn rewritten(text: &str, width: usize) -> String {
    let text = layout::shorten(&printable(text), width - 1, false);
    format!("\r\x1b[2K\x1b[?7l{text}\x1b[?7h")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_colors_reach_the_terminal() {
        let text = "\x1b[32ma\x1b[0m\x1b[2J\u{202e}\u{9b}\r\n";
        assert_eq!(for_terminal(text, true), "\x1b[32ma\x1b[0m\\u{1b}[2J\\u{202e}\\u{9b}\\r\n");
        assert!(!for_terminal(text, false).contains('\x1b'));
    }

    #[test]
    fn the_status_line_is_not_wrapped() {
        let no_wrap = "\x1b[?7l";
        let wrap = "\x1b[?7h";
        let line = rewritten(&"x".repeat(2 * WIDTH), WIDTH);
        assert!(line.contains(no_wrap) && line.ends_with(wrap) && line.len() < WIDTH + 20, "{line:?}");
    }
}
