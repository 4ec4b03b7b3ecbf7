//! Fits text and tables to the terminal. All screens of the command line use this module.
//!
//! Rules:
//! 1. In a terminal, no line is wider than the window. The exceptions are a single word, such as a hash, and a
//!    command: a line break inside either would spoil it for copying.
//! 2. Without a terminal, the layout is fixed: paragraphs have [`WIDTH`] columns, and tables keep all their columns.
//! 3. Text that only helps to read a result goes through [`legend`], so that `--quiet` omits it.
//! 4. A hint goes through [`pastable`] where it is written, so that its commands act on the same network.
//!
//! The module never looks for a terminal itself. The program calls [`use_terminal`], so a library's users and tests
//! always get the fixed layout.

mod table;
mod text;

pub use table::{Column, ColumnKind, Table, shorten};
pub use text::{fit, fit_line, paragraph, stack_descriptions, wrap};
pub use textwrap::core::display_width;

use std::{
    cell::Cell,
    sync::{
        OnceLock,
        atomic::{AtomicBool, Ordering},
    },
};

/// The maximum width of a paragraph, in columns. Longer lines are hard to read, even in a wide window.
pub const WIDTH: usize = 100;

static MEASURE_TERMINAL: OnceLock<fn() -> Option<usize>> = OnceLock::new();

static COMPLETE_COMMAND: OnceLock<fn(&str) -> String> = OnceLock::new();

/// Whether the command was run with `--quiet`, and so prints only results and errors.
pub static IS_QUIET: AtomicBool = AtomicBool::new(false);

thread_local! {
    static IGNORES_TERMINAL: Cell<bool> = const { Cell::new(false) };
}

/// Makes this process fit its results to the width that `measure` returns. It is a function because the user can
/// resize the window while a command runs.
pub fn use_terminal(measure: fn() -> Option<usize>) {
    MEASURE_TERMINAL.get_or_init(|| measure);
}

/// Sets the function that adds missing options to a suggested command. It must leave a complete command as it is.
pub fn complete_commands_with(complete: fn(&str) -> String) {
    COMPLETE_COMMAND.get_or_init(|| complete);
}

/// Adds to each command in a hint the options, such as `-n`, with which the running command has chosen its network.
///
/// Pass only taonet's own words. Whatever a user or a program has written may look like a command too, so join it to
/// the result. Stored text gets no options.
pub fn pastable(hint: impl AsRef<str>) -> String {
    match COMPLETE_COMMAND.get().filter(|_| !IGNORES_TERMINAL.get()) {
        Some(complete) => text::map_commands(hint.as_ref(), complete),
        None => hint.as_ref().to_owned(),
    }
}

/// The width of the terminal that shows the results; `None` if they go to a pipe or a file.
pub fn terminal_width() -> Option<usize> {
    if IGNORES_TERMINAL.get() {
        return None;
    }
    MEASURE_TERMINAL.get().and_then(|measure| measure())
}

/// Whether notes, progress and legends are omitted. Stored text always keeps them.
pub fn is_quiet() -> bool {
    IS_QUIET.load(Ordering::Relaxed) && !IGNORES_TERMINAL.get()
}

/// Marks a text that is no result, such as the meaning of a column or a command to try next. It is empty with
/// `--quiet`.
pub fn legend(text: impl Into<String>) -> String {
    if is_quiet() { String::new() } else { text.into() }
}

/// Runs `format` with the fixed layout. Use this for text that is stored, which must not depend on the window.
pub fn without_terminal<T>(format: impl FnOnce() -> T) -> T {
    let before = IGNORES_TERMINAL.replace(true);
    let formatted = format();
    IGNORES_TERMINAL.set(before);
    formatted
}
