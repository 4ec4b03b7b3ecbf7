//! Lets a process exit while its other threads are still using a database.
//!
//! When `main` returns or a thread calls `exit`, the C++ runtime destroys RocksDB's static objects, but all other
//! threads keep running. One that uses RocksDB then finds a destroyed mutex, and aborts with "pthread lock: Invalid
//! argument", or reads freed memory.
//!
//! So an exit handler runs first. It waits for the calls that are in progress, blocks all later ones, and stops the
//! background work of each open database. The databases stay open, as after `kill -9`, from which RocksDB recovers.
//!
//! One case remains: another thread calls `exit` while the very first database of the process is being opened. That
//! call creates static objects, and no handler can be registered behind them until it has returned.

use crate::rocksdb_t;
use std::{
    ffi::{c_int, c_uchar},
    mem,
    sync::{Mutex, MutexGuard, Once, PoisonError, RwLock},
};

unsafe extern "C" {
    fn atexit(handler: extern "C" fn()) -> c_int;
    fn rocksdb_cancel_all_background_work(database: *mut rocksdb_t, wait: c_uchar);

    #[link_name = "rocksdb_close"]
    fn close(database: *mut rocksdb_t);
}

/// Each call of RocksDB holds this lock for reading. The exit handler takes it for writing, and never releases it.
static CALLS: RwLock<()> = RwLock::new(());

static OPEN_DATABASES: Mutex<Vec<OpenDatabase>> = Mutex::new(Vec::new());

struct OpenDatabase(*mut rocksdb_t);

// SAFETY: RocksDB allows any thread to use a database.
unsafe impl Send for OpenDatabase {}

fn open_databases() -> MutexGuard<'static, Vec<OpenDatabase>> {
    OPEN_DATABASES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Makes a call of RocksDB. If the process is exiting, this blocks until the process is gone.
#[inline]
pub(crate) fn call<T>(function: impl FnOnce() -> T) -> T {
    let _in_progress = CALLS.read();

    function()
}

/// Makes a call that opens a database, and remembers the database for the exit handler.
pub(crate) fn open(function: impl FnOnce() -> *mut rocksdb_t) -> *mut rocksdb_t {
    call(|| {
        register_exit_handler();
        let database = function();

        // Exit handlers and static destructors run in the reverse order of their registration. RocksDB creates some
        // static objects only when it first needs them, so the handler is registered again to run before those.
        register_exit_handler();

        if !database.is_null() {
            open_databases().push(OpenDatabase(database));
        }
        database
    })
}

/// Closes a database.
pub unsafe fn rocksdb_close(database: *mut rocksdb_t) {
    call(|| {
        open_databases().retain(|open| open.0 != database);

        // SAFETY: the caller keeps the contract of the C function.
        unsafe { close(database) }
    });
}

fn register_exit_handler() {
    // SAFETY: the handler takes no arguments, and does not call `exit`.
    let status = unsafe { atexit(stop_using_rocksdb) };

    assert_eq!(status, 0, "there is no memory for an exit handler");
}

extern "C" fn stop_using_rocksdb() {
    static STOPPED: Once = Once::new();

    STOPPED.call_once(|| {
        mem::forget(CALLS.write());

        for database in open_databases().iter() {
            // SAFETY: the database is open, and nobody can close it while the lock is held for writing.
            unsafe { rocksdb_cancel_all_background_work(database.0, c_uchar::from(true)) };
        }
    });
}
