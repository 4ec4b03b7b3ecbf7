//! A real pseudo-terminal of a given width.

use crate::support::home::interrupt;
use rustix::{
    fs::{Mode, OFlags},
    io::{Errno, FdFlags, fcntl_setfd},
    process::{Pid, Signal, kill_process},
    pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt},
};
use std::{
    fs::File,
    io::Read,
    process::{Child, Command, Stdio},
};

const CLEAR_LINE: &str = "\x1b[2K";
const CURSOR_UP: &str = "\x1b[A";

/// A command whose stdout and stderr are a terminal.
pub(super) struct Terminal {
    child: Child,
    master: File,
    received: Vec<u8>,
}

impl Terminal {
    pub(super) fn start(mut command: Command, width: usize) -> Terminal {
        let master = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).expect("a terminal");
        fcntl_setfd(&master, FdFlags::CLOEXEC).expect("no child inherits it");
        grantpt(&master).and_then(|()| unlockpt(&master)).expect("unlocked");

        let name = ptsname(&master, Vec::new()).expect("its name");
        let flags = OFlags::RDWR | OFlags::NOCTTY | OFlags::CLOEXEC;
        let device = rustix::fs::open(&name, flags, Mode::empty()).expect("it opens");
        let stream = || device.try_clone().expect("a copy");

        let resized =
            Command::new("stty").args(["rows", "24", "cols", &width.to_string()]).stdin(stream()).status();
        assert!(resized.expect("stty runs").success());

        command.env("NO_COLOR", "1").stdin(Stdio::null()).stdout(stream()).stderr(stream());
        Terminal { child: command.spawn().expect("it starts"), master: master.into(), received: Vec::new() }
    }

    /// Waits for more output. Returns `false` at its end, which Linux reports as an error.
    pub(super) fn read(&mut self) -> bool {
        let mut buffer = [0; 4096];
        let count = match self.master.read(&mut buffer) {
            Err(error) if Errno::from_io_error(&error) == Some(Errno::IO) => 0,
            result => result.expect("the terminal can be read"),
        };
        self.received.extend(&buffer[..count]);
        count > 0
    }

    /// The text that a user would see now, without the lines that were overwritten.
    pub(super) fn screen(&self) -> String {
        let mut received = String::from_utf8_lossy(&self.received).into_owned();
        for ignored in ["\r", "\x1b[?7l", "\x1b[?7h"] {
            received = received.replace(ignored, "");
        }

        let mut lines = Vec::new();
        for line in received.split('\n') {
            lines.truncate(lines.len() - line.matches(CURSOR_UP).count());
            lines.extend(line.rsplit(CLEAR_LINE).next());
        }
        lines.join("\n")
    }

    /// Waits until the screen has these words, wherever its lines break.
    pub(super) fn wait_for(&mut self, words: &str) {
        while !Vec::from_iter(self.screen().split_whitespace()).join(" ").contains(words) {
            assert!(self.read(), "the command ended without printing {words:?}:\n{}", self.screen());
        }
    }

    /// Presses Ctrl-C, then does the same as [`Terminal::finish`].
    pub(super) fn interrupt(self) -> (String, bool) {
        interrupt(&self.child);
        self.finish()
    }

    /// Returns the last screen, and whether the command has succeeded.
    pub(super) fn finish(mut self) -> (String, bool) {
        while self.read() {}
        (self.screen(), self.child.wait().expect("it ends").success())
    }
}

/// A test that fails must not leave its command running.
impl Drop for Terminal {
    fn drop(&mut self) {
        if let Ok(None) = self.child.try_wait() {
            let _ = kill_process(Pid::from_child(&self.child), Signal::TERM);
        }
    }
}

/// Only a single word or a command may be too wide, because these must stay whole for copying.
pub(super) fn assert_fits(screen: &str, width: usize) {
    // To look at the screens, run the tests with `--nocapture`.
    println!("{}\n{screen}", "─".repeat(width));

    for line in screen.lines() {
        let is_command = ["taonet ", "cd ", "mv "]
            .iter()
            .any(|start| line.trim_start_matches(['`', '(']).starts_with(start));
        let must_stay_whole = is_command || !line.contains(' ');
        assert!(line.chars().count() <= width || must_stay_whole, "wider than {width}: {line}\n\n{screen}");
    }
}
