//! Lets a process exit while its other threads are still using a database.
//!
//! When `main` returns or a thread calls `exit`, the C++ runtime destroys RocksDB's static objects, but all other
//! threads keep running. One that uses RocksDB then finds a destroyed mutex, and aborts with "pthread lock: Invalid
//! argument", or reads freed memory.
//!
//! So an exit handler runs first. It waits for the calls that are in progress, blocks all later ones, and stops the
//! background work of each open database. The databases stay open, as after `kill -9`, from which RocksDB recovers.
//!
//! Exit handlers and static destructors run in the reverse order of their registration. Opening the first database
//! creates static objects, and no handler can be registered after them until that call has returned. So the main thread
//! does the same work in a thread-local destructor, which `exit` runs before anything else. Only an `exit` on another
//! thread during those few milliseconds is not covered; that would mean replacing the C library's `__cxa_atexit`.

use crate::rocksdb_t;
use std::{
    ffi::{c_int, c_uchar},
    mem,
    sync::{Mutex, MutexGuard, Once, PoisonError, RwLock},
};

unsafe extern "C" {
    fn atexit(handler: extern "C" fn()) -> c_int;
    fn rocksdb_cancel_all_background_work(database: *mut rocksdb_t, wait: c_uchar);

    #[cfg(target_vendor = "apple")]
    safe fn pthread_main_np() -> c_int;
    #[cfg(not(target_vendor = "apple"))]
    safe fn gettid() -> c_int;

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

        // Registered again, the handler runs before the destructors of the static objects that the call has created.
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

    assert_eq!(status, 0, "failed to register an exit handler: out of memory");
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

/// Stops the use of RocksDB when it is dropped.
struct MainThreadGuard;

impl Drop for MainThreadGuard {
    fn drop(&mut self) {
        stop_using_rocksdb();
    }
}

thread_local! {
    static MAIN_THREAD_GUARD: MainThreadGuard = const { MainThreadGuard };
}

/// The loader calls the functions in this section before `main`.
#[used]
#[cfg_attr(target_vendor = "apple", unsafe(link_section = "__DATA,__mod_init_func"))]
#[cfg_attr(not(target_vendor = "apple"), unsafe(link_section = ".init_array"))]
static AT_LOAD: extern "C" fn() = guard_main_thread;

extern "C" fn guard_main_thread() {
    // Any thread may load a shared library, and the end of such a thread is not the end of the process.
    if is_main_thread() {
        // The first use registers the destructor.
        MAIN_THREAD_GUARD.with(|_| {});
    }
}

#[cfg(target_vendor = "apple")]
fn is_main_thread() -> bool {
    pthread_main_np() == 1
}

#[cfg(not(target_vendor = "apple"))]
fn is_main_thread() -> bool {
    gettid().unsigned_abs() == std::process::id()
}
