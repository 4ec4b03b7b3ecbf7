//! A wrong clock for one process. A library adds the number in a file to the time of day, so that a test can also set
//! the clock while the process runs.

use std::{fs, os::unix::fs::FileExt, path::PathBuf, process::Command};
use tempfile::TempDir;

const LIBRARY: &str = r#"
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>

static int (*real)(clockid_t, struct timespec *);
static volatile int64_t *seconds;

int clock_gettime(clockid_t clock, struct timespec *time) {
    if (!seconds) {
        real = dlsym(RTLD_NEXT, "clock_gettime");
        seconds = mmap(0, 8, PROT_READ, MAP_SHARED, open(getenv("CLOCK_ERROR"), O_RDONLY | O_CLOEXEC), 0);
    }
    int result = real(clock, time);
    if (clock == CLOCK_REALTIME) time->tv_sec += *seconds;
    return result;
}
"#;

pub(crate) struct Library(TempDir);

pub(crate) struct Clock {
    folder: TempDir,
    library: PathBuf,
    /// By how many seconds the clock is ahead.
    pub(crate) error: i64,
}

impl Library {
    pub(crate) fn compile() -> Library {
        let folder = TempDir::new().expect("a folder");
        fs::write(folder.path().join("clock.c"), LIBRARY).expect("written");
        let words = ["-shared", "-fPIC", "-o", "clock.so", "clock.c", "-ldl"];
        assert!(Command::new("cc").args(words).current_dir(&folder).status().expect("cc runs").success());
        Library(folder)
    }

    pub(crate) fn clock(&self, error: i64) -> Clock {
        let folder = TempDir::new().expect("a folder");
        fs::write(folder.path().join("error"), error.to_ne_bytes()).expect("written");
        Clock { folder, library: self.0.path().join("clock.so"), error }
    }
}

impl Clock {
    pub(crate) fn set(&mut self, error: i64) {
        let file = fs::File::options().write(true).open(self.folder.path().join("error")).expect("a file");
        file.write_all_at(&error.to_ne_bytes(), 0).expect("written");
        self.error = error;
    }

    /// The variables that give a process this clock.
    pub(crate) fn variables(&self) -> Vec<(&'static str, PathBuf)> {
        vec![("LD_PRELOAD", self.library.clone()), ("CLOCK_ERROR", self.folder.path().join("error"))]
    }
}
