//! The program with which `build.rs` tries a RocksDB: it writes a compressed table file into the folder `db`.
//! If the library is a shared one, it prints its path.

use std::{
    ffi::{CStr, c_char, c_int, c_void},
    process, ptr,
};

type Handle = *mut c_void;
type Error = *mut *mut c_char;

const SNAPPY: c_int = 1;
const RTLD_LAZY: c_int = 1;

unsafe extern "C" {
    fn rocksdb_options_create() -> Handle;
    fn rocksdb_options_set_create_if_missing(options: Handle, create: u8);
    fn rocksdb_options_set_compression(options: Handle, kind: c_int);
    /// It came with RocksDB 7.8, so an older one does not link.
    fn rocksdb_options_set_prepopulate_blob_cache(options: Handle, mode: c_int);
    fn rocksdb_open(options: Handle, name: *const c_char, error: Error) -> Handle;
    fn rocksdb_writeoptions_create() -> Handle;
    fn rocksdb_put(db: Handle, how: Handle, key: *const u8, _: usize, value: *const u8, _: usize, _: Error);
    fn rocksdb_flushoptions_create() -> Handle;
    fn rocksdb_flush(db: Handle, options: Handle, error: Error);
    fn rocksdb_close(db: Handle);

    fn dlopen(file: *const c_char, mode: c_int) -> Handle;
    fn dlsym(library: Handle, name: *const c_char) -> Handle;
    fn dladdr(address: Handle, info: *mut [*const c_char; 4]) -> c_int;
}

/// The path of the library that has a function, or `None` if no loaded library has it.
fn library_of(function: &CStr) -> Option<&'static CStr> {
    let mut info = [ptr::null(); 4];
    // SAFETY: `Dl_info` is four pointers, and the first is the library's path. No library is ever unloaded.
    unsafe {
        let found = dladdr(dlsym(dlopen(ptr::null(), RTLD_LAZY), function.as_ptr()), &mut info);
        (found != 0).then(|| CStr::from_ptr(info[0]))
    }
}

fn main() {
    // RocksDB would allocate with jemalloc, and ask the C library for the sizes. That crashes sooner or later.
    if library_of(c"mallocx").is_some_and(|jemalloc| Some(jemalloc) != library_of(c"malloc_usable_size")) {
        eprintln!("it is linked with jemalloc, which crashes the node");
        process::exit(1);
    }
    let mut error = ptr::null_mut();
    // SAFETY: the calls follow RocksDB's `c.h`, and none is made after an error.
    unsafe {
        let check = |error: *mut c_char| {
            if !error.is_null() {
                eprintln!("{}", CStr::from_ptr(error).to_string_lossy());
                process::exit(1);
            }
        };
        let options = rocksdb_options_create();
        rocksdb_options_set_create_if_missing(options, 1);
        rocksdb_options_set_compression(options, SNAPPY);
        rocksdb_options_set_prepopulate_blob_cache(options, 0);
        let db = rocksdb_open(options, c"db".as_ptr(), &mut error);
        check(error);
        rocksdb_put(db, rocksdb_writeoptions_create(), b"k".as_ptr(), 1, b"v".as_ptr(), 1, &mut error);
        check(error);
        rocksdb_flush(db, rocksdb_flushoptions_create(), &mut error);
        check(error);
        rocksdb_close(db);
    }

    // Some linkers export the functions of a static library from the program itself.
    if let Some(path) = library_of(c"rocksdb_open").map(CStr::to_string_lossy)
        && !path.ends_with("/probe")
    {
        println!("{path}");
    }
}
