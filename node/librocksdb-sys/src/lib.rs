//! RocksDB's C interface, as far as the `rocksdb` crate names it.
//!
//! This package takes the place of the public `librocksdb-sys` (`[patch.crates-io]` in the workspace's `Cargo.toml`).
//! That one compiles 343 C++ files and needs libclang to read one header; this one has the declarations ready and links
//! the RocksDB that the distribution ships.
//!
//! Rules:
//! 1. `declared!` lists what the headers of RocksDB 7.8 to 11.8 declare alike. `newer!` lists what came later or
//!    changed in between: the wrapper compiles with it, and calling it panics.
//! 2. After an update of the wrapper the compiler names what is missing here; the declarations stand in RocksDB's
//!    `include/rocksdb/c.h`.
//! 3. Every call goes through `exit.rs`, so that a process can exit while its threads use a database.
#![allow(non_camel_case_types, non_snake_case, non_upper_case_globals)]
#![allow(clippy::missing_safety_doc, clippy::too_many_arguments)]
#![cfg_attr(rustfmt, rustfmt_skip)]

mod exit;

pub use exit::rocksdb_close;

use core::ffi::{c_char, c_int, c_uchar, c_uint, c_void};

macro_rules! opaque {
    ($($name:ident)*) => { $(#[repr(C)] pub struct $name { _private: [u8; 0] })* };
}

/// Defines each listed function as a call of the C function of that name, made through `$guard`.
macro_rules! declared {
    (through $guard:path; $(fn $name:ident($($argument:ty),*) $(-> $result:ty)?;)*) => {
        $(wrapper! { $guard, $name [] [$($argument,)*] $(-> $result)? })*
    };
}

/// Defines one function for `declared!`. The lists have only the types of the arguments, so each step of the first rule
/// names one. These names differ from each other, because every expansion of a macro has identifiers of its own.
macro_rules! wrapper {
    ($guard:path, $name:ident [$($named:tt)*] [$next:ty, $($rest:ty,)*] $(-> $result:ty)?) => {
        wrapper! { $guard, $name [$($named)* argument: $next,] [$($rest,)*] $(-> $result)? }
    };
    ($guard:path, $name:ident [$($argument:ident: $type:ty,)*] [] $(-> $result:ty)?) => {
        #[inline]
        pub unsafe fn $name($($argument: $type),*) $(-> $result)? {
            unsafe extern "C" {
                fn $name($(_: $type),*) $(-> $result)?;
            }

            // SAFETY: the caller keeps the contract of the C function.
            $guard(|| unsafe { $name($($argument),*) })
        }
    };
}

macro_rules! newer {
    ($(fn $name:ident($($argument:ty),*) $(-> $result:ty)?;)*) => { $(
        pub unsafe fn $name($(_: $argument),*) $(-> $result)? {
            panic!("{} is unavailable: it is missing or differs in some supported RocksDB versions", stringify!($name))
        }
    )* };
}

opaque! {
    rocksdb_t rocksdb_backup_engine_t rocksdb_backup_engine_info_t rocksdb_backup_engine_options_t
    rocksdb_restore_options_t rocksdb_lru_cache_options_t rocksdb_cache_t rocksdb_write_buffer_manager_t
    rocksdb_compactionfilter_t rocksdb_compactionfiltercontext_t rocksdb_compactionfilterfactory_t
    rocksdb_comparator_t rocksdb_dbpath_t rocksdb_env_t rocksdb_fifo_compaction_options_t rocksdb_filterpolicy_t
    rocksdb_flushoptions_t rocksdb_iterator_t rocksdb_logger_t rocksdb_mergeoperator_t rocksdb_options_t
    rocksdb_compactoptions_t rocksdb_block_based_table_options_t rocksdb_cuckoo_table_options_t
    rocksdb_readoptions_t rocksdb_slicetransform_t rocksdb_snapshot_t rocksdb_writebatch_t rocksdb_writebatch_wi_t
    rocksdb_writeoptions_t rocksdb_universal_compaction_options_t rocksdb_livefiles_t rocksdb_column_family_handle_t
    rocksdb_column_family_metadata_t rocksdb_envoptions_t rocksdb_ingestexternalfileoptions_t
    rocksdb_sstfilewriter_t rocksdb_ratelimiter_t rocksdb_perfcontext_t rocksdb_pinnableslice_t
    rocksdb_transactiondb_options_t rocksdb_transactiondb_t rocksdb_transaction_options_t
    rocksdb_optimistictransactiondb_t rocksdb_optimistictransaction_options_t rocksdb_transaction_t
    rocksdb_checkpoint_t rocksdb_wal_iterator_t rocksdb_wal_readoptions_t rocksdb_memory_consumers_t
    rocksdb_memory_usage_t rocksdb_statistics_histogram_data_t rocksdb_wait_for_compact_options_t
}

pub const rocksdb_block_based_k_fallback_pinning_tier: c_uint = 0;
pub const rocksdb_block_based_k_none_pinning_tier: c_uint = 1;
pub const rocksdb_block_based_k_flush_and_similar_pinning_tier: c_uint = 2;
pub const rocksdb_block_based_k_all_pinning_tier: c_uint = 3;
pub const rocksdb_tolerate_corrupted_tail_records_recovery: c_uint = 0;
pub const rocksdb_absolute_consistency_recovery: c_uint = 1;
pub const rocksdb_point_in_time_recovery: c_uint = 2;
pub const rocksdb_skip_any_corrupted_records_recovery: c_uint = 3;
pub const rocksdb_no_compression: c_uint = 0;
pub const rocksdb_snappy_compression: c_uint = 1;
pub const rocksdb_zlib_compression: c_uint = 2;
pub const rocksdb_bz2_compression: c_uint = 3;
pub const rocksdb_lz4_compression: c_uint = 4;
pub const rocksdb_lz4hc_compression: c_uint = 5;
pub const rocksdb_xpress_compression: c_uint = 6;
pub const rocksdb_zstd_compression: c_uint = 7;
pub const rocksdb_level_compaction: c_uint = 0;
pub const rocksdb_universal_compaction: c_uint = 1;
pub const rocksdb_fifo_compaction: c_uint = 2;
pub const rocksdb_similar_size_compaction_stop_style: c_uint = 0;
pub const rocksdb_total_size_compaction_stop_style: c_uint = 1;

declared! {
    through exit::open;

    fn rocksdb_open(*const rocksdb_options_t, *const c_char, *mut *mut c_char) -> *mut rocksdb_t;
    fn rocksdb_open_with_ttl(*const rocksdb_options_t, *const c_char, c_int, *mut *mut c_char) -> *mut rocksdb_t;
    fn rocksdb_open_for_read_only(*const rocksdb_options_t, *const c_char, c_uchar, *mut *mut c_char) -> *mut
        rocksdb_t;
    fn rocksdb_open_as_secondary(*const rocksdb_options_t, *const c_char, *const c_char, *mut *mut c_char) -> *mut
        rocksdb_t;
    fn rocksdb_open_column_families(*const rocksdb_options_t, *const c_char, c_int, *const *const c_char, *const
        *const rocksdb_options_t, *mut *mut rocksdb_column_family_handle_t, *mut *mut c_char) -> *mut rocksdb_t;
    fn rocksdb_open_column_families_with_ttl(*const rocksdb_options_t, *const c_char, c_int, *const *const c_char,
        *const *const rocksdb_options_t, *mut *mut rocksdb_column_family_handle_t, *const c_int, *mut *mut c_char)
        -> *mut rocksdb_t;
    fn rocksdb_open_for_read_only_column_families(*const rocksdb_options_t, *const c_char, c_int, *const *const
        c_char, *const *const rocksdb_options_t, *mut *mut rocksdb_column_family_handle_t, c_uchar, *mut *mut
        c_char) -> *mut rocksdb_t;
    fn rocksdb_open_as_secondary_column_families(*const rocksdb_options_t, *const c_char, *const c_char, c_int,
        *const *const c_char, *const *const rocksdb_options_t, *mut *mut rocksdb_column_family_handle_t, *mut *mut
        c_char) -> *mut rocksdb_t;
}

declared! {
    through exit::call;

    fn rocksdb_backup_engine_open_opts(*const rocksdb_backup_engine_options_t, *mut rocksdb_env_t, *mut *mut c_char)
        -> *mut rocksdb_backup_engine_t;
    fn rocksdb_backup_engine_create_new_backup_flush(*mut rocksdb_backup_engine_t, *mut rocksdb_t, c_uchar, *mut
        *mut c_char);
    fn rocksdb_backup_engine_purge_old_backups(*mut rocksdb_backup_engine_t, u32, *mut *mut c_char);
    fn rocksdb_restore_options_create() -> *mut rocksdb_restore_options_t;
    fn rocksdb_restore_options_destroy(*mut rocksdb_restore_options_t);
    fn rocksdb_backup_engine_verify_backup(*mut rocksdb_backup_engine_t, u32, *mut *mut c_char);
    fn rocksdb_backup_engine_restore_db_from_latest_backup(*mut rocksdb_backup_engine_t, *const c_char, *const
        c_char, *const rocksdb_restore_options_t, *mut *mut c_char);
    fn rocksdb_backup_engine_restore_db_from_backup(*mut rocksdb_backup_engine_t, *const c_char, *const c_char,
        *const rocksdb_restore_options_t, u32, *mut *mut c_char);
    fn rocksdb_backup_engine_get_backup_info(*mut rocksdb_backup_engine_t) -> *const rocksdb_backup_engine_info_t;
    fn rocksdb_backup_engine_info_count(*const rocksdb_backup_engine_info_t) -> c_int;
    fn rocksdb_backup_engine_info_timestamp(*const rocksdb_backup_engine_info_t, c_int) -> i64;
    fn rocksdb_backup_engine_info_backup_id(*const rocksdb_backup_engine_info_t, c_int) -> u32;
    fn rocksdb_backup_engine_info_size(*const rocksdb_backup_engine_info_t, c_int) -> u64;
    fn rocksdb_backup_engine_info_number_files(*const rocksdb_backup_engine_info_t, c_int) -> u32;
    fn rocksdb_backup_engine_info_destroy(*const rocksdb_backup_engine_info_t);
    fn rocksdb_backup_engine_close(*mut rocksdb_backup_engine_t);
    fn rocksdb_put(*mut rocksdb_t, *const rocksdb_writeoptions_t, *const c_char, usize, *const c_char, usize, *mut
        *mut c_char);
    fn rocksdb_put_cf(*mut rocksdb_t, *const rocksdb_writeoptions_t, *mut rocksdb_column_family_handle_t, *const
        c_char, usize, *const c_char, usize, *mut *mut c_char);
    fn rocksdb_delete(*mut rocksdb_t, *const rocksdb_writeoptions_t, *const c_char, usize, *mut *mut c_char);
    fn rocksdb_delete_cf(*mut rocksdb_t, *const rocksdb_writeoptions_t, *mut rocksdb_column_family_handle_t, *const
        c_char, usize, *mut *mut c_char);
    fn rocksdb_merge(*mut rocksdb_t, *const rocksdb_writeoptions_t, *const c_char, usize, *const c_char, usize, *mut
        *mut c_char);
    fn rocksdb_merge_cf(*mut rocksdb_t, *const rocksdb_writeoptions_t, *mut rocksdb_column_family_handle_t, *const
        c_char, usize, *const c_char, usize, *mut *mut c_char);
    fn rocksdb_write(*mut rocksdb_t, *const rocksdb_writeoptions_t, *mut rocksdb_writebatch_t, *mut *mut c_char);
    fn rocksdb_put_with_ts(*mut rocksdb_t, *const rocksdb_writeoptions_t, *const c_char, usize, *const c_char,
        usize, *const c_char, usize, *mut *mut c_char);
    fn rocksdb_put_cf_with_ts(*mut rocksdb_t, *const rocksdb_writeoptions_t, *mut rocksdb_column_family_handle_t,
        *const c_char, usize, *const c_char, usize, *const c_char, usize, *mut *mut c_char);
    fn rocksdb_delete_with_ts(*mut rocksdb_t, *const rocksdb_writeoptions_t, *const c_char, usize, *const c_char,
        usize, *mut *mut c_char);
    fn rocksdb_delete_cf_with_ts(*mut rocksdb_t, *const rocksdb_writeoptions_t, *mut rocksdb_column_family_handle_t,
        *const c_char, usize, *const c_char, usize, *mut *mut c_char);
    fn rocksdb_delete_range_cf(*mut rocksdb_t, *const rocksdb_writeoptions_t, *mut rocksdb_column_family_handle_t,
        *const c_char, usize, *const c_char, usize, *mut *mut c_char);
    fn rocksdb_flush(*mut rocksdb_t, *const rocksdb_flushoptions_t, *mut *mut c_char);
    fn rocksdb_flush_cf(*mut rocksdb_t, *const rocksdb_flushoptions_t, *mut rocksdb_column_family_handle_t, *mut
        *mut c_char);
    fn rocksdb_flush_wal(*mut rocksdb_t, c_uchar, *mut *mut c_char);
    fn rocksdb_disable_file_deletions(*mut rocksdb_t, *mut *mut c_char);
    fn rocksdb_destroy_db(*const rocksdb_options_t, *const c_char, *mut *mut c_char);
    fn rocksdb_repair_db(*const rocksdb_options_t, *const c_char, *mut *mut c_char);
    fn rocksdb_increase_full_history_ts_low(*mut rocksdb_t, *mut rocksdb_column_family_handle_t, *const c_char,
        usize, *mut *mut c_char);
    fn rocksdb_get_full_history_ts_low(*mut rocksdb_t, *mut rocksdb_column_family_handle_t, *mut usize, *mut *mut
        c_char) -> *mut c_char;
    fn rocksdb_backup_engine_options_create(*const c_char) -> *mut rocksdb_backup_engine_options_t;
    fn rocksdb_backup_engine_options_destroy(*mut rocksdb_backup_engine_options_t);
    fn rocksdb_checkpoint_object_create(*mut rocksdb_t, *mut *mut c_char) -> *mut rocksdb_checkpoint_t;
    fn rocksdb_checkpoint_create(*mut rocksdb_checkpoint_t, *const c_char, u64, *mut *mut c_char);
    fn rocksdb_checkpoint_object_destroy(*mut rocksdb_checkpoint_t);
    fn rocksdb_list_column_families(*const rocksdb_options_t, *const c_char, *mut usize, *mut *mut c_char) -> *mut
        *mut c_char;
    fn rocksdb_list_column_families_destroy(*mut *mut c_char, usize);
    fn rocksdb_create_column_family(*mut rocksdb_t, *const rocksdb_options_t, *const c_char, *mut *mut c_char) ->
        *mut rocksdb_column_family_handle_t;
    fn rocksdb_drop_column_family(*mut rocksdb_t, *mut rocksdb_column_family_handle_t, *mut *mut c_char);
    fn rocksdb_column_family_handle_destroy(*mut rocksdb_column_family_handle_t);
    fn rocksdb_multi_get(*mut rocksdb_t, *const rocksdb_readoptions_t, usize, *const *const c_char, *const usize,
        *mut *mut c_char, *mut usize, *mut *mut c_char);
    fn rocksdb_multi_get_cf(*mut rocksdb_t, *const rocksdb_readoptions_t, *const *const
        rocksdb_column_family_handle_t, usize, *const *const c_char, *const usize, *mut *mut c_char, *mut usize,
        *mut *mut c_char);
    fn rocksdb_batched_multi_get_cf(*mut rocksdb_t, *const rocksdb_readoptions_t, *mut
        rocksdb_column_family_handle_t, usize, *const *const c_char, *const usize, *mut *mut
        rocksdb_pinnableslice_t, *mut *mut c_char, bool);
    fn rocksdb_key_may_exist(*mut rocksdb_t, *const rocksdb_readoptions_t, *const c_char, usize, *mut *mut c_char,
        *mut usize, *const c_char, usize, *mut c_uchar) -> c_uchar;
    fn rocksdb_key_may_exist_cf(*mut rocksdb_t, *const rocksdb_readoptions_t, *mut rocksdb_column_family_handle_t,
        *const c_char, usize, *mut *mut c_char, *mut usize, *const c_char, usize, *mut c_uchar) -> c_uchar;
    fn rocksdb_create_iterator(*mut rocksdb_t, *const rocksdb_readoptions_t) -> *mut rocksdb_iterator_t;
    fn rocksdb_get_updates_since(*mut rocksdb_t, u64, *const rocksdb_wal_readoptions_t, *mut *mut c_char) -> *mut
        rocksdb_wal_iterator_t;
    fn rocksdb_create_iterator_cf(*mut rocksdb_t, *const rocksdb_readoptions_t, *mut rocksdb_column_family_handle_t)
        -> *mut rocksdb_iterator_t;
    fn rocksdb_create_snapshot(*mut rocksdb_t) -> *const rocksdb_snapshot_t;
    fn rocksdb_release_snapshot(*mut rocksdb_t, *const rocksdb_snapshot_t);
    fn rocksdb_property_value(*mut rocksdb_t, *const c_char) -> *mut c_char;
    fn rocksdb_property_value_cf(*mut rocksdb_t, *mut rocksdb_column_family_handle_t, *const c_char) -> *mut c_char;
    fn rocksdb_approximate_sizes(*mut rocksdb_t, c_int, *const *const c_char, *const usize, *const *const c_char,
        *const usize, *mut u64, *mut *mut c_char);
    fn rocksdb_approximate_sizes_cf(*mut rocksdb_t, *mut rocksdb_column_family_handle_t, c_int, *const *const
        c_char, *const usize, *const *const c_char, *const usize, *mut u64, *mut *mut c_char);
    fn rocksdb_compact_range(*mut rocksdb_t, *const c_char, usize, *const c_char, usize);
    fn rocksdb_compact_range_cf(*mut rocksdb_t, *mut rocksdb_column_family_handle_t, *const c_char, usize, *const
        c_char, usize);
    fn rocksdb_compact_range_opt(*mut rocksdb_t, *mut rocksdb_compactoptions_t, *const c_char, usize, *const c_char,
        usize);
    fn rocksdb_compact_range_cf_opt(*mut rocksdb_t, *mut rocksdb_column_family_handle_t, *mut
        rocksdb_compactoptions_t, *const c_char, usize, *const c_char, usize);
    fn rocksdb_livefiles(*mut rocksdb_t) -> *const rocksdb_livefiles_t;
    fn rocksdb_iter_destroy(*mut rocksdb_iterator_t);
    fn rocksdb_iter_valid(*const rocksdb_iterator_t) -> c_uchar;
    fn rocksdb_iter_seek_to_first(*mut rocksdb_iterator_t);
    fn rocksdb_iter_seek_to_last(*mut rocksdb_iterator_t);
    fn rocksdb_iter_seek(*mut rocksdb_iterator_t, *const c_char, usize);
    fn rocksdb_iter_seek_for_prev(*mut rocksdb_iterator_t, *const c_char, usize);
    fn rocksdb_iter_next(*mut rocksdb_iterator_t);
    fn rocksdb_iter_prev(*mut rocksdb_iterator_t);
    fn rocksdb_iter_key(*const rocksdb_iterator_t, *mut usize) -> *const c_char;
    fn rocksdb_iter_value(*const rocksdb_iterator_t, *mut usize) -> *const c_char;
    fn rocksdb_iter_timestamp(*const rocksdb_iterator_t, *mut usize) -> *const c_char;
    fn rocksdb_iter_get_error(*const rocksdb_iterator_t, *mut *mut c_char);
    fn rocksdb_wal_iter_next(*mut rocksdb_wal_iterator_t);
    fn rocksdb_wal_iter_valid(*const rocksdb_wal_iterator_t) -> c_uchar;
    fn rocksdb_wal_iter_status(*const rocksdb_wal_iterator_t, *mut *mut c_char);
    fn rocksdb_wal_iter_get_batch(*const rocksdb_wal_iterator_t, *mut u64) -> *mut rocksdb_writebatch_t;
    fn rocksdb_get_latest_sequence_number(*mut rocksdb_t) -> u64;
    fn rocksdb_wal_iter_destroy(*const rocksdb_wal_iterator_t);
    fn rocksdb_writebatch_create() -> *mut rocksdb_writebatch_t;
    fn rocksdb_writebatch_create_from(*const c_char, usize) -> *mut rocksdb_writebatch_t;
    fn rocksdb_writebatch_destroy(*mut rocksdb_writebatch_t);
    fn rocksdb_writebatch_clear(*mut rocksdb_writebatch_t);
    fn rocksdb_writebatch_put(*mut rocksdb_writebatch_t, *const c_char, usize, *const c_char, usize);
    fn rocksdb_writebatch_put_cf(*mut rocksdb_writebatch_t, *mut rocksdb_column_family_handle_t, *const c_char,
        usize, *const c_char, usize);
    fn rocksdb_writebatch_delete(*mut rocksdb_writebatch_t, *const c_char, usize);
    fn rocksdb_writebatch_put_log_data(*mut rocksdb_writebatch_t, *const c_char, usize);
    fn rocksdb_writebatch_count(*mut rocksdb_writebatch_t) -> c_int;
    fn rocksdb_writebatch_put_cf_with_ts(*mut rocksdb_writebatch_t, *mut rocksdb_column_family_handle_t, *const
        c_char, usize, *const c_char, usize, *const c_char, usize);
    fn rocksdb_writebatch_merge(*mut rocksdb_writebatch_t, *const c_char, usize, *const c_char, usize);
    fn rocksdb_writebatch_merge_cf(*mut rocksdb_writebatch_t, *mut rocksdb_column_family_handle_t, *const c_char,
        usize, *const c_char, usize);
    fn rocksdb_writebatch_singledelete(*mut rocksdb_writebatch_t, *const c_char, usize);
    fn rocksdb_writebatch_delete_cf(*mut rocksdb_writebatch_t, *mut rocksdb_column_family_handle_t, *const c_char,
        usize);
    fn rocksdb_writebatch_delete_cf_with_ts(*mut rocksdb_writebatch_t, *mut rocksdb_column_family_handle_t, *const
        c_char, usize, *const c_char, usize);
    fn rocksdb_writebatch_singledelete_cf(*mut rocksdb_writebatch_t, *mut rocksdb_column_family_handle_t, *const
        c_char, usize);
    fn rocksdb_writebatch_delete_range(*mut rocksdb_writebatch_t, *const c_char, usize, *const c_char, usize);
    fn rocksdb_writebatch_delete_range_cf(*mut rocksdb_writebatch_t, *mut rocksdb_column_family_handle_t, *const
        c_char, usize, *const c_char, usize);
    fn rocksdb_writebatch_iterate(*mut rocksdb_writebatch_t, *mut c_void, Option<unsafe extern "C" fn(*mut c_void,
        *const c_char, usize, *const c_char, usize)>, Option<unsafe extern "C" fn(*mut c_void, *const c_char,
        usize)>);
    fn rocksdb_writebatch_data(*mut rocksdb_writebatch_t, *mut usize) -> *const c_char;
    fn rocksdb_writebatch_wi_data(*mut rocksdb_writebatch_wi_t, *mut usize) -> *const c_char;
    fn rocksdb_load_latest_options(*const c_char, *mut rocksdb_env_t, bool, *mut rocksdb_cache_t, *mut *mut
        rocksdb_options_t, *mut usize, *mut *mut *mut c_char, *mut *mut *mut rocksdb_options_t, *mut *mut c_char);
    fn rocksdb_block_based_options_create() -> *mut rocksdb_block_based_table_options_t;
    fn rocksdb_block_based_options_destroy(*mut rocksdb_block_based_table_options_t);
    fn rocksdb_block_based_options_set_data_block_hash_ratio(*mut rocksdb_block_based_table_options_t, f64);
    fn rocksdb_block_based_options_set_filter_policy(*mut rocksdb_block_based_table_options_t, *mut
        rocksdb_filterpolicy_t);
    fn rocksdb_block_based_options_set_block_cache(*mut rocksdb_block_based_table_options_t, *mut rocksdb_cache_t);
    fn rocksdb_options_set_block_based_table_factory(*mut rocksdb_options_t, *mut
        rocksdb_block_based_table_options_t);
    fn rocksdb_cuckoo_options_create() -> *mut rocksdb_cuckoo_table_options_t;
    fn rocksdb_cuckoo_options_destroy(*mut rocksdb_cuckoo_table_options_t);
    fn rocksdb_cuckoo_options_set_hash_ratio(*mut rocksdb_cuckoo_table_options_t, f64);
    fn rocksdb_options_set_cuckoo_table_factory(*mut rocksdb_options_t, *mut rocksdb_cuckoo_table_options_t);
    fn rocksdb_set_options(*mut rocksdb_t, c_int, *const *const c_char, *const *const c_char, *mut *mut c_char);
    fn rocksdb_set_options_cf(*mut rocksdb_t, *mut rocksdb_column_family_handle_t, c_int, *const *const c_char,
        *const *const c_char, *mut *mut c_char);
    fn rocksdb_options_create() -> *mut rocksdb_options_t;
    fn rocksdb_options_destroy(*mut rocksdb_options_t);
    fn rocksdb_options_create_copy(*mut rocksdb_options_t) -> *mut rocksdb_options_t;
    fn rocksdb_options_increase_parallelism(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_optimize_for_point_lookup(*mut rocksdb_options_t, u64);
    fn rocksdb_options_optimize_level_style_compaction(*mut rocksdb_options_t, u64);
    fn rocksdb_options_optimize_universal_style_compaction(*mut rocksdb_options_t, u64);
    fn rocksdb_options_set_allow_ingest_behind(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_compaction_filter(*mut rocksdb_options_t, *mut rocksdb_compactionfilter_t);
    fn rocksdb_options_set_compaction_filter_factory(*mut rocksdb_options_t, *mut
        rocksdb_compactionfilterfactory_t);
    fn rocksdb_options_compaction_readahead_size(*mut rocksdb_options_t, usize);
    fn rocksdb_options_set_comparator(*mut rocksdb_options_t, *mut rocksdb_comparator_t);
    fn rocksdb_options_set_merge_operator(*mut rocksdb_options_t, *mut rocksdb_mergeoperator_t);
    fn rocksdb_options_set_compression_per_level(*mut rocksdb_options_t, *const c_int, usize);
    fn rocksdb_options_set_create_if_missing(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_create_missing_column_families(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_error_if_exists(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_paranoid_checks(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_db_paths(*mut rocksdb_options_t, *mut *const rocksdb_dbpath_t, usize);
    fn rocksdb_options_set_env(*mut rocksdb_options_t, *mut rocksdb_env_t);
    fn rocksdb_options_set_info_log(*mut rocksdb_options_t, *mut rocksdb_logger_t);
    fn rocksdb_options_set_info_log_level(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_write_buffer_size(*mut rocksdb_options_t, usize);
    fn rocksdb_options_set_db_write_buffer_size(*mut rocksdb_options_t, usize);
    fn rocksdb_options_set_max_open_files(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_max_file_opening_threads(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_max_total_wal_size(*mut rocksdb_options_t, u64);
    fn rocksdb_options_set_compression_options(*mut rocksdb_options_t, c_int, c_int, c_int, c_int);
    fn rocksdb_options_set_compression_options_zstd_max_train_bytes(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_compression_options_parallel_threads(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_bottommost_compression_options(*mut rocksdb_options_t, c_int, c_int, c_int, c_int,
        c_uchar);
    fn rocksdb_options_set_bottommost_compression_options_zstd_max_train_bytes(*mut rocksdb_options_t, c_int,
        c_uchar);
    fn rocksdb_options_set_prefix_extractor(*mut rocksdb_options_t, *mut rocksdb_slicetransform_t);
    fn rocksdb_options_set_num_levels(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_level0_file_num_compaction_trigger(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_level0_slowdown_writes_trigger(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_level0_stop_writes_trigger(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_target_file_size_base(*mut rocksdb_options_t, u64);
    fn rocksdb_options_set_target_file_size_multiplier(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_max_bytes_for_level_base(*mut rocksdb_options_t, u64);
    fn rocksdb_options_set_level_compaction_dynamic_level_bytes(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_max_bytes_for_level_multiplier(*mut rocksdb_options_t, f64);
    fn rocksdb_options_set_max_bytes_for_level_multiplier_additional(*mut rocksdb_options_t, *mut c_int, usize);
    fn rocksdb_options_enable_statistics(*mut rocksdb_options_t);
    fn rocksdb_options_set_skip_stats_update_on_db_open(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_enable_blob_files(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_min_blob_size(*mut rocksdb_options_t, u64);
    fn rocksdb_options_set_blob_file_size(*mut rocksdb_options_t, u64);
    fn rocksdb_options_set_blob_compression_type(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_enable_blob_gc(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_blob_gc_age_cutoff(*mut rocksdb_options_t, f64);
    fn rocksdb_options_set_blob_gc_force_threshold(*mut rocksdb_options_t, f64);
    fn rocksdb_options_set_blob_compaction_readahead_size(*mut rocksdb_options_t, u64);
    fn rocksdb_options_set_blob_cache(*mut rocksdb_options_t, *mut rocksdb_cache_t);
    fn rocksdb_options_statistics_get_string(*mut rocksdb_options_t) -> *mut c_char;
    fn rocksdb_options_set_max_write_buffer_number(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_min_write_buffer_number_to_merge(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_max_write_buffer_size_to_maintain(*mut rocksdb_options_t, i64);
    fn rocksdb_options_set_enable_pipelined_write(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_unordered_write(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_max_subcompactions(*mut rocksdb_options_t, u32);
    fn rocksdb_options_set_max_background_jobs(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_max_background_compactions(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_max_background_flushes(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_max_log_file_size(*mut rocksdb_options_t, usize);
    fn rocksdb_options_set_log_file_time_to_roll(*mut rocksdb_options_t, usize);
    fn rocksdb_options_set_keep_log_file_num(*mut rocksdb_options_t, usize);
    fn rocksdb_options_set_recycle_log_file_num(*mut rocksdb_options_t, usize);
    fn rocksdb_options_set_soft_pending_compaction_bytes_limit(*mut rocksdb_options_t, usize);
    fn rocksdb_options_set_hard_pending_compaction_bytes_limit(*mut rocksdb_options_t, usize);
    fn rocksdb_options_set_max_manifest_file_size(*mut rocksdb_options_t, usize);
    fn rocksdb_options_set_table_cache_numshardbits(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_arena_block_size(*mut rocksdb_options_t, usize);
    fn rocksdb_options_set_use_fsync(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_get_use_fsync(*mut rocksdb_options_t) -> c_int;
    fn rocksdb_options_set_db_log_dir(*mut rocksdb_options_t, *const c_char);
    fn rocksdb_options_set_wal_dir(*mut rocksdb_options_t, *const c_char);
    fn rocksdb_options_set_WAL_ttl_seconds(*mut rocksdb_options_t, u64);
    fn rocksdb_options_set_WAL_size_limit_MB(*mut rocksdb_options_t, u64);
    fn rocksdb_options_set_manifest_preallocation_size(*mut rocksdb_options_t, usize);
    fn rocksdb_options_set_allow_mmap_reads(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_allow_mmap_writes(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_use_direct_reads(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_use_direct_io_for_flush_and_compaction(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_is_fd_close_on_exec(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_stats_dump_period_sec(*mut rocksdb_options_t, c_uint);
    fn rocksdb_options_set_stats_persist_period_sec(*mut rocksdb_options_t, c_uint);
    fn rocksdb_options_set_advise_random_on_open(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_use_adaptive_mutex(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_bytes_per_sync(*mut rocksdb_options_t, u64);
    fn rocksdb_options_set_wal_bytes_per_sync(*mut rocksdb_options_t, u64);
    fn rocksdb_options_set_writable_file_max_buffer_size(*mut rocksdb_options_t, u64);
    fn rocksdb_options_set_allow_concurrent_memtable_write(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_enable_write_thread_adaptive_yield(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_max_sequential_skip_in_iterations(*mut rocksdb_options_t, u64);
    fn rocksdb_options_set_disable_auto_compactions(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_optimize_filters_for_hits(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_delete_obsolete_files_period_micros(*mut rocksdb_options_t, u64);
    fn rocksdb_options_prepare_for_bulk_load(*mut rocksdb_options_t);
    fn rocksdb_options_set_memtable_vector_rep(*mut rocksdb_options_t);
    fn rocksdb_options_set_memtable_prefix_bloom_size_ratio(*mut rocksdb_options_t, f64);
    fn rocksdb_options_set_max_compaction_bytes(*mut rocksdb_options_t, u64);
    fn rocksdb_options_set_hash_skip_list_rep(*mut rocksdb_options_t, usize, i32, i32);
    fn rocksdb_options_set_hash_link_list_rep(*mut rocksdb_options_t, usize);
    fn rocksdb_options_set_min_level_to_compress(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_memtable_huge_page_size(*mut rocksdb_options_t, usize);
    fn rocksdb_options_set_max_successive_merges(*mut rocksdb_options_t, usize);
    fn rocksdb_options_set_bloom_locality(*mut rocksdb_options_t, u32);
    fn rocksdb_options_set_inplace_update_support(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_inplace_update_num_locks(*mut rocksdb_options_t, usize);
    fn rocksdb_options_set_report_bg_io_stats(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_avoid_unnecessary_blocking_io(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_experimental_mempurge_threshold(*mut rocksdb_options_t, f64);
    fn rocksdb_options_set_wal_recovery_mode(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_compression(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_bottommost_compression(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_compaction_style(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_set_universal_compaction_options(*mut rocksdb_options_t, *mut
        rocksdb_universal_compaction_options_t);
    fn rocksdb_options_set_fifo_compaction_options(*mut rocksdb_options_t, *mut rocksdb_fifo_compaction_options_t);
    fn rocksdb_options_set_ratelimiter(*mut rocksdb_options_t, *mut rocksdb_ratelimiter_t);
    fn rocksdb_options_set_atomic_flush(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_row_cache(*mut rocksdb_options_t, *mut rocksdb_cache_t);
    fn rocksdb_options_set_manual_wal_flush(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_wal_compression(*mut rocksdb_options_t, c_int);
    fn rocksdb_ratelimiter_create(i64, i64, i32) -> *mut rocksdb_ratelimiter_t;
    fn rocksdb_ratelimiter_destroy(*mut rocksdb_ratelimiter_t);
    fn rocksdb_set_perf_level(c_int);
    fn rocksdb_perfcontext_create() -> *mut rocksdb_perfcontext_t;
    fn rocksdb_perfcontext_reset(*mut rocksdb_perfcontext_t);
    fn rocksdb_perfcontext_report(*mut rocksdb_perfcontext_t, c_uchar) -> *mut c_char;
    fn rocksdb_perfcontext_metric(*mut rocksdb_perfcontext_t, c_int) -> u64;
    fn rocksdb_perfcontext_destroy(*mut rocksdb_perfcontext_t);
    fn rocksdb_compactionfilter_create(*mut c_void, Option<unsafe extern "C" fn(*mut c_void)>, Option<unsafe extern
        "C" fn(*mut c_void, c_int, *const c_char, usize, *const c_char, usize, *mut *mut c_char, *mut usize, *mut
        c_uchar) -> c_uchar>, Option<unsafe extern "C" fn(*mut c_void) -> *const c_char>) -> *mut
        rocksdb_compactionfilter_t;
    fn rocksdb_compactionfilter_destroy(*mut rocksdb_compactionfilter_t);
    fn rocksdb_compactionfiltercontext_is_full_compaction(*mut rocksdb_compactionfiltercontext_t) -> c_uchar;
    fn rocksdb_compactionfiltercontext_is_manual_compaction(*mut rocksdb_compactionfiltercontext_t) -> c_uchar;
    fn rocksdb_compactionfilterfactory_create(*mut c_void, Option<unsafe extern "C" fn(*mut c_void)>, Option<unsafe
        extern "C" fn(*mut c_void, *mut rocksdb_compactionfiltercontext_t) -> *mut rocksdb_compactionfilter_t>,
        Option<unsafe extern "C" fn(*mut c_void) -> *const c_char>) -> *mut rocksdb_compactionfilterfactory_t;
    fn rocksdb_comparator_create(*mut c_void, Option<unsafe extern "C" fn(*mut c_void)>, Option<unsafe extern "C"
        fn(*mut c_void, *const c_char, usize, *const c_char, usize) -> c_int>, Option<unsafe extern "C" fn(*mut
        c_void) -> *const c_char>) -> *mut rocksdb_comparator_t;
    fn rocksdb_comparator_destroy(*mut rocksdb_comparator_t);
    fn rocksdb_comparator_with_ts_create(*mut c_void, Option<unsafe extern "C" fn(*mut c_void)>, Option<unsafe
        extern "C" fn(*mut c_void, *const c_char, usize, *const c_char, usize) -> c_int>, Option<unsafe extern "C"
        fn(*mut c_void, *const c_char, usize, *const c_char, usize) -> c_int>, Option<unsafe extern "C" fn(*mut
        c_void, *const c_char, usize, c_uchar, *const c_char, usize, c_uchar) -> c_int>, Option<unsafe extern "C"
        fn(*mut c_void) -> *const c_char>, usize) -> *mut rocksdb_comparator_t;
    fn rocksdb_filterpolicy_create_bloom(f64) -> *mut rocksdb_filterpolicy_t;
    fn rocksdb_filterpolicy_create_bloom_full(f64) -> *mut rocksdb_filterpolicy_t;
    fn rocksdb_filterpolicy_create_ribbon(f64) -> *mut rocksdb_filterpolicy_t;
    fn rocksdb_filterpolicy_create_ribbon_hybrid(f64, c_int) -> *mut rocksdb_filterpolicy_t;
    fn rocksdb_mergeoperator_create(*mut c_void, Option<unsafe extern "C" fn(*mut c_void)>, Option<unsafe extern "C"
        fn(*mut c_void, *const c_char, usize, *const c_char, usize, *const *const c_char, *const usize, c_int, *mut
        c_uchar, *mut usize) -> *mut c_char>, Option<unsafe extern "C" fn(*mut c_void, *const c_char, usize, *const
        *const c_char, *const usize, c_int, *mut c_uchar, *mut usize) -> *mut c_char>, Option<unsafe extern "C"
        fn(*mut c_void, *const c_char, usize)>, Option<unsafe extern "C" fn(*mut c_void) -> *const c_char>) -> *mut
        rocksdb_mergeoperator_t;
    fn rocksdb_readoptions_create() -> *mut rocksdb_readoptions_t;
    fn rocksdb_readoptions_destroy(*mut rocksdb_readoptions_t);
    fn rocksdb_readoptions_set_deadline(*mut rocksdb_readoptions_t, u64);
    fn rocksdb_readoptions_set_io_timeout(*mut rocksdb_readoptions_t, u64);
    fn rocksdb_readoptions_set_read_tier(*mut rocksdb_readoptions_t, c_int);
    fn rocksdb_readoptions_set_verify_checksums(*mut rocksdb_readoptions_t, c_uchar);
    fn rocksdb_readoptions_set_fill_cache(*mut rocksdb_readoptions_t, c_uchar);
    fn rocksdb_readoptions_set_ignore_range_deletions(*mut rocksdb_readoptions_t, c_uchar);
    fn rocksdb_readoptions_set_readahead_size(*mut rocksdb_readoptions_t, usize);
    fn rocksdb_readoptions_set_max_skippable_internal_keys(*mut rocksdb_readoptions_t, u64);
    fn rocksdb_readoptions_set_tailing(*mut rocksdb_readoptions_t, c_uchar);
    fn rocksdb_readoptions_set_total_order_seek(*mut rocksdb_readoptions_t, c_uchar);
    fn rocksdb_readoptions_set_prefix_same_as_start(*mut rocksdb_readoptions_t, c_uchar);
    fn rocksdb_readoptions_set_pin_data(*mut rocksdb_readoptions_t, c_uchar);
    fn rocksdb_readoptions_set_background_purge_on_iterator_cleanup(*mut rocksdb_readoptions_t, c_uchar);
    fn rocksdb_readoptions_set_snapshot(*mut rocksdb_readoptions_t, *const rocksdb_snapshot_t);
    fn rocksdb_readoptions_set_iterate_upper_bound(*mut rocksdb_readoptions_t, *const c_char, usize);
    fn rocksdb_readoptions_set_iterate_lower_bound(*mut rocksdb_readoptions_t, *const c_char, usize);
    fn rocksdb_readoptions_set_timestamp(*mut rocksdb_readoptions_t, *const c_char, usize);
    fn rocksdb_readoptions_set_iter_start_ts(*mut rocksdb_readoptions_t, *const c_char, usize);
    fn rocksdb_writeoptions_create() -> *mut rocksdb_writeoptions_t;
    fn rocksdb_writeoptions_destroy(*mut rocksdb_writeoptions_t);
    fn rocksdb_compactoptions_create() -> *mut rocksdb_compactoptions_t;
    fn rocksdb_compactoptions_destroy(*mut rocksdb_compactoptions_t);
    fn rocksdb_compactoptions_set_exclusive_manual_compaction(*mut rocksdb_compactoptions_t, c_uchar);
    fn rocksdb_compactoptions_set_bottommost_level_compaction(*mut rocksdb_compactoptions_t, c_uchar);
    fn rocksdb_compactoptions_set_change_level(*mut rocksdb_compactoptions_t, c_uchar);
    fn rocksdb_compactoptions_set_target_level(*mut rocksdb_compactoptions_t, c_int);
    fn rocksdb_compactoptions_set_full_history_ts_low(*mut rocksdb_compactoptions_t, *mut c_char, usize);
    fn rocksdb_flushoptions_create() -> *mut rocksdb_flushoptions_t;
    fn rocksdb_flushoptions_destroy(*mut rocksdb_flushoptions_t);
    fn rocksdb_lru_cache_options_create() -> *mut rocksdb_lru_cache_options_t;
    fn rocksdb_lru_cache_options_destroy(*mut rocksdb_lru_cache_options_t);
    fn rocksdb_lru_cache_options_set_capacity(*mut rocksdb_lru_cache_options_t, usize);
    fn rocksdb_lru_cache_options_set_num_shard_bits(*mut rocksdb_lru_cache_options_t, c_int);
    fn rocksdb_cache_create_lru(usize) -> *mut rocksdb_cache_t;
    fn rocksdb_cache_create_lru_opts(*const rocksdb_lru_cache_options_t) -> *mut rocksdb_cache_t;
    fn rocksdb_cache_destroy(*mut rocksdb_cache_t);
    fn rocksdb_cache_set_capacity(*mut rocksdb_cache_t, usize);
    fn rocksdb_cache_get_usage(*const rocksdb_cache_t) -> usize;
    fn rocksdb_cache_get_pinned_usage(*const rocksdb_cache_t) -> usize;
    fn rocksdb_dbpath_create(*const c_char, u64) -> *mut rocksdb_dbpath_t;
    fn rocksdb_dbpath_destroy(*mut rocksdb_dbpath_t);
    fn rocksdb_create_default_env() -> *mut rocksdb_env_t;
    fn rocksdb_create_mem_env() -> *mut rocksdb_env_t;
    fn rocksdb_env_set_background_threads(*mut rocksdb_env_t, c_int);
    fn rocksdb_env_set_high_priority_background_threads(*mut rocksdb_env_t, c_int);
    fn rocksdb_env_set_low_priority_background_threads(*mut rocksdb_env_t, c_int);
    fn rocksdb_env_set_bottom_priority_background_threads(*mut rocksdb_env_t, c_int);
    fn rocksdb_env_join_all_threads(*mut rocksdb_env_t);
    fn rocksdb_env_lower_thread_pool_io_priority(*mut rocksdb_env_t);
    fn rocksdb_env_lower_high_priority_thread_pool_io_priority(*mut rocksdb_env_t);
    fn rocksdb_env_lower_thread_pool_cpu_priority(*mut rocksdb_env_t);
    fn rocksdb_env_lower_high_priority_thread_pool_cpu_priority(*mut rocksdb_env_t);
    fn rocksdb_env_destroy(*mut rocksdb_env_t);
    fn rocksdb_envoptions_create() -> *mut rocksdb_envoptions_t;
    fn rocksdb_envoptions_destroy(*mut rocksdb_envoptions_t);
    fn rocksdb_sstfilewriter_create(*const rocksdb_envoptions_t, *const rocksdb_options_t) -> *mut
        rocksdb_sstfilewriter_t;
    fn rocksdb_sstfilewriter_open(*mut rocksdb_sstfilewriter_t, *const c_char, *mut *mut c_char);
    fn rocksdb_sstfilewriter_put(*mut rocksdb_sstfilewriter_t, *const c_char, usize, *const c_char, usize, *mut *mut
        c_char);
    fn rocksdb_sstfilewriter_put_with_ts(*mut rocksdb_sstfilewriter_t, *const c_char, usize, *const c_char, usize,
        *const c_char, usize, *mut *mut c_char);
    fn rocksdb_sstfilewriter_merge(*mut rocksdb_sstfilewriter_t, *const c_char, usize, *const c_char, usize, *mut
        *mut c_char);
    fn rocksdb_sstfilewriter_delete(*mut rocksdb_sstfilewriter_t, *const c_char, usize, *mut *mut c_char);
    fn rocksdb_sstfilewriter_delete_with_ts(*mut rocksdb_sstfilewriter_t, *const c_char, usize, *const c_char,
        usize, *mut *mut c_char);
    fn rocksdb_sstfilewriter_delete_range(*mut rocksdb_sstfilewriter_t, *const c_char, usize, *const c_char, usize,
        *mut *mut c_char);
    fn rocksdb_sstfilewriter_finish(*mut rocksdb_sstfilewriter_t, *mut *mut c_char);
    fn rocksdb_sstfilewriter_file_size(*mut rocksdb_sstfilewriter_t, *mut u64);
    fn rocksdb_sstfilewriter_destroy(*mut rocksdb_sstfilewriter_t);
    fn rocksdb_ingestexternalfileoptions_create() -> *mut rocksdb_ingestexternalfileoptions_t;
    fn rocksdb_ingestexternalfileoptions_set_move_files(*mut rocksdb_ingestexternalfileoptions_t, c_uchar);
    fn rocksdb_ingestexternalfileoptions_set_snapshot_consistency(*mut rocksdb_ingestexternalfileoptions_t,
        c_uchar);
    fn rocksdb_ingestexternalfileoptions_set_allow_global_seqno(*mut rocksdb_ingestexternalfileoptions_t, c_uchar);
    fn rocksdb_ingestexternalfileoptions_set_allow_blocking_flush(*mut rocksdb_ingestexternalfileoptions_t,
        c_uchar);
    fn rocksdb_ingestexternalfileoptions_set_ingest_behind(*mut rocksdb_ingestexternalfileoptions_t, c_uchar);
    fn rocksdb_ingestexternalfileoptions_destroy(*mut rocksdb_ingestexternalfileoptions_t);
    fn rocksdb_ingest_external_file(*mut rocksdb_t, *const *const c_char, usize, *const
        rocksdb_ingestexternalfileoptions_t, *mut *mut c_char);
    fn rocksdb_ingest_external_file_cf(*mut rocksdb_t, *mut rocksdb_column_family_handle_t, *const *const c_char,
        usize, *const rocksdb_ingestexternalfileoptions_t, *mut *mut c_char);
    fn rocksdb_try_catch_up_with_primary(*mut rocksdb_t, *mut *mut c_char);
    fn rocksdb_slicetransform_create_fixed_prefix(usize) -> *mut rocksdb_slicetransform_t;
    fn rocksdb_slicetransform_create_noop() -> *mut rocksdb_slicetransform_t;
    fn rocksdb_universal_compaction_options_create() -> *mut rocksdb_universal_compaction_options_t;
    fn rocksdb_universal_compaction_options_set_size_ratio(*mut rocksdb_universal_compaction_options_t, c_int);
    fn rocksdb_universal_compaction_options_set_min_merge_width(*mut rocksdb_universal_compaction_options_t, c_int);
    fn rocksdb_universal_compaction_options_set_max_merge_width(*mut rocksdb_universal_compaction_options_t, c_int);
    fn rocksdb_universal_compaction_options_set_max_size_amplification_percent(*mut
        rocksdb_universal_compaction_options_t, c_int);
    fn rocksdb_universal_compaction_options_set_compression_size_percent(*mut
        rocksdb_universal_compaction_options_t, c_int);
    fn rocksdb_universal_compaction_options_set_stop_style(*mut rocksdb_universal_compaction_options_t, c_int);
    fn rocksdb_universal_compaction_options_destroy(*mut rocksdb_universal_compaction_options_t);
    fn rocksdb_fifo_compaction_options_create() -> *mut rocksdb_fifo_compaction_options_t;
    fn rocksdb_fifo_compaction_options_set_max_table_files_size(*mut rocksdb_fifo_compaction_options_t, u64);
    fn rocksdb_fifo_compaction_options_destroy(*mut rocksdb_fifo_compaction_options_t);
    fn rocksdb_livefiles_count(*const rocksdb_livefiles_t) -> c_int;
    fn rocksdb_livefiles_column_family_name(*const rocksdb_livefiles_t, c_int) -> *const c_char;
    fn rocksdb_livefiles_name(*const rocksdb_livefiles_t, c_int) -> *const c_char;
    fn rocksdb_livefiles_level(*const rocksdb_livefiles_t, c_int) -> c_int;
    fn rocksdb_livefiles_size(*const rocksdb_livefiles_t, c_int) -> usize;
    fn rocksdb_livefiles_smallestkey(*const rocksdb_livefiles_t, c_int, *mut usize) -> *const c_char;
    fn rocksdb_livefiles_largestkey(*const rocksdb_livefiles_t, c_int, *mut usize) -> *const c_char;
    fn rocksdb_livefiles_entries(*const rocksdb_livefiles_t, c_int) -> u64;
    fn rocksdb_livefiles_deletions(*const rocksdb_livefiles_t, c_int) -> u64;
    fn rocksdb_livefiles_destroy(*const rocksdb_livefiles_t);
    fn rocksdb_get_options_from_string(*const rocksdb_options_t, *const c_char, *mut rocksdb_options_t, *mut *mut
        c_char);
    fn rocksdb_delete_file_in_range(*mut rocksdb_t, *const c_char, usize, *const c_char, usize, *mut *mut c_char);
    fn rocksdb_delete_file_in_range_cf(*mut rocksdb_t, *mut rocksdb_column_family_handle_t, *const c_char, usize,
        *const c_char, usize, *mut *mut c_char);
    fn rocksdb_get_column_family_metadata(*mut rocksdb_t) -> *mut rocksdb_column_family_metadata_t;
    fn rocksdb_get_column_family_metadata_cf(*mut rocksdb_t, *mut rocksdb_column_family_handle_t) -> *mut
        rocksdb_column_family_metadata_t;
    fn rocksdb_column_family_metadata_destroy(*mut rocksdb_column_family_metadata_t);
    fn rocksdb_column_family_metadata_get_size(*mut rocksdb_column_family_metadata_t) -> u64;
    fn rocksdb_column_family_metadata_get_file_count(*mut rocksdb_column_family_metadata_t) -> usize;
    fn rocksdb_column_family_metadata_get_name(*mut rocksdb_column_family_metadata_t) -> *mut c_char;
    fn rocksdb_transactiondb_create_column_family(*mut rocksdb_transactiondb_t, *const rocksdb_options_t, *const
        c_char, *mut *mut c_char) -> *mut rocksdb_column_family_handle_t;
    fn rocksdb_transactiondb_open(*const rocksdb_options_t, *const rocksdb_transactiondb_options_t, *const c_char,
        *mut *mut c_char) -> *mut rocksdb_transactiondb_t;
    fn rocksdb_transactiondb_open_column_families(*const rocksdb_options_t, *const rocksdb_transactiondb_options_t,
        *const c_char, c_int, *const *const c_char, *const *const rocksdb_options_t, *mut *mut
        rocksdb_column_family_handle_t, *mut *mut c_char) -> *mut rocksdb_transactiondb_t;
    fn rocksdb_transactiondb_create_snapshot(*mut rocksdb_transactiondb_t) -> *const rocksdb_snapshot_t;
    fn rocksdb_transactiondb_release_snapshot(*mut rocksdb_transactiondb_t, *const rocksdb_snapshot_t);
    fn rocksdb_transactiondb_property_value(*mut rocksdb_transactiondb_t, *const c_char) -> *mut c_char;
    fn rocksdb_transaction_begin(*mut rocksdb_transactiondb_t, *const rocksdb_writeoptions_t, *const
        rocksdb_transaction_options_t, *mut rocksdb_transaction_t) -> *mut rocksdb_transaction_t;
    fn rocksdb_transactiondb_get_prepared_transactions(*mut rocksdb_transactiondb_t, *mut usize) -> *mut *mut
        rocksdb_transaction_t;
    fn rocksdb_transaction_set_name(*mut rocksdb_transaction_t, *const c_char, usize, *mut *mut c_char);
    fn rocksdb_transaction_get_name(*mut rocksdb_transaction_t, *mut usize) -> *mut c_char;
    fn rocksdb_transaction_prepare(*mut rocksdb_transaction_t, *mut *mut c_char);
    fn rocksdb_transaction_put(*mut rocksdb_transaction_t, *const c_char, usize, *const c_char, usize, *mut *mut
        c_char);
    fn rocksdb_transaction_put_cf(*mut rocksdb_transaction_t, *mut rocksdb_column_family_handle_t, *const c_char,
        usize, *const c_char, usize, *mut *mut c_char);
    fn rocksdb_transaction_merge(*mut rocksdb_transaction_t, *const c_char, usize, *const c_char, usize, *mut *mut
        c_char);
    fn rocksdb_transaction_merge_cf(*mut rocksdb_transaction_t, *mut rocksdb_column_family_handle_t, *const c_char,
        usize, *const c_char, usize, *mut *mut c_char);
    fn rocksdb_transaction_delete(*mut rocksdb_transaction_t, *const c_char, usize, *mut *mut c_char);
    fn rocksdb_transaction_delete_cf(*mut rocksdb_transaction_t, *mut rocksdb_column_family_handle_t, *const c_char,
        usize, *mut *mut c_char);
    fn rocksdb_transaction_commit(*mut rocksdb_transaction_t, *mut *mut c_char);
    fn rocksdb_transaction_rollback(*mut rocksdb_transaction_t, *mut *mut c_char);
    fn rocksdb_transaction_set_savepoint(*mut rocksdb_transaction_t);
    fn rocksdb_transaction_rollback_to_savepoint(*mut rocksdb_transaction_t, *mut *mut c_char);
    fn rocksdb_transaction_destroy(*mut rocksdb_transaction_t);
    fn rocksdb_transaction_get_writebatch_wi(*mut rocksdb_transaction_t) -> *mut rocksdb_writebatch_wi_t;
    fn rocksdb_transaction_rebuild_from_writebatch(*mut rocksdb_transaction_t, *mut rocksdb_writebatch_t, *mut *mut
        c_char);
    fn rocksdb_transaction_get_snapshot(*mut rocksdb_transaction_t) -> *const rocksdb_snapshot_t;
    fn rocksdb_transaction_get_pinned(*mut rocksdb_transaction_t, *const rocksdb_readoptions_t, *const c_char,
        usize, *mut *mut c_char) -> *mut rocksdb_pinnableslice_t;
    fn rocksdb_transaction_get_pinned_cf(*mut rocksdb_transaction_t, *const rocksdb_readoptions_t, *mut
        rocksdb_column_family_handle_t, *const c_char, usize, *mut *mut c_char) -> *mut rocksdb_pinnableslice_t;
    fn rocksdb_transaction_get_pinned_for_update(*mut rocksdb_transaction_t, *const rocksdb_readoptions_t, *const
        c_char, usize, c_uchar, *mut *mut c_char) -> *mut rocksdb_pinnableslice_t;
    fn rocksdb_transaction_get_pinned_for_update_cf(*mut rocksdb_transaction_t, *const rocksdb_readoptions_t, *mut
        rocksdb_column_family_handle_t, *const c_char, usize, c_uchar, *mut *mut c_char) -> *mut
        rocksdb_pinnableslice_t;
    fn rocksdb_transaction_multi_get(*mut rocksdb_transaction_t, *const rocksdb_readoptions_t, usize, *const *const
        c_char, *const usize, *mut *mut c_char, *mut usize, *mut *mut c_char);
    fn rocksdb_transaction_multi_get_cf(*mut rocksdb_transaction_t, *const rocksdb_readoptions_t, *const *const
        rocksdb_column_family_handle_t, usize, *const *const c_char, *const usize, *mut *mut c_char, *mut usize,
        *mut *mut c_char);
    fn rocksdb_transactiondb_get_pinned(*mut rocksdb_transactiondb_t, *const rocksdb_readoptions_t, *const c_char,
        usize, *mut *mut c_char) -> *mut rocksdb_pinnableslice_t;
    fn rocksdb_transactiondb_get_pinned_cf(*mut rocksdb_transactiondb_t, *const rocksdb_readoptions_t, *mut
        rocksdb_column_family_handle_t, *const c_char, usize, *mut *mut c_char) -> *mut rocksdb_pinnableslice_t;
    fn rocksdb_transactiondb_multi_get(*mut rocksdb_transactiondb_t, *const rocksdb_readoptions_t, usize, *const
        *const c_char, *const usize, *mut *mut c_char, *mut usize, *mut *mut c_char);
    fn rocksdb_transactiondb_multi_get_cf(*mut rocksdb_transactiondb_t, *const rocksdb_readoptions_t, *const *const
        rocksdb_column_family_handle_t, usize, *const *const c_char, *const usize, *mut *mut c_char, *mut usize,
        *mut *mut c_char);
    fn rocksdb_transactiondb_put(*mut rocksdb_transactiondb_t, *const rocksdb_writeoptions_t, *const c_char, usize,
        *const c_char, usize, *mut *mut c_char);
    fn rocksdb_transactiondb_put_cf(*mut rocksdb_transactiondb_t, *const rocksdb_writeoptions_t, *mut
        rocksdb_column_family_handle_t, *const c_char, usize, *const c_char, usize, *mut *mut c_char);
    fn rocksdb_transactiondb_write(*mut rocksdb_transactiondb_t, *const rocksdb_writeoptions_t, *mut
        rocksdb_writebatch_t, *mut *mut c_char);
    fn rocksdb_transactiondb_merge(*mut rocksdb_transactiondb_t, *const rocksdb_writeoptions_t, *const c_char,
        usize, *const c_char, usize, *mut *mut c_char);
    fn rocksdb_transactiondb_merge_cf(*mut rocksdb_transactiondb_t, *const rocksdb_writeoptions_t, *mut
        rocksdb_column_family_handle_t, *const c_char, usize, *const c_char, usize, *mut *mut c_char);
    fn rocksdb_transactiondb_delete(*mut rocksdb_transactiondb_t, *const rocksdb_writeoptions_t, *const c_char,
        usize, *mut *mut c_char);
    fn rocksdb_transactiondb_delete_cf(*mut rocksdb_transactiondb_t, *const rocksdb_writeoptions_t, *mut
        rocksdb_column_family_handle_t, *const c_char, usize, *mut *mut c_char);
    fn rocksdb_transactiondb_flush_wal(*mut rocksdb_transactiondb_t, c_uchar, *mut *mut c_char);
    fn rocksdb_transactiondb_flush(*mut rocksdb_transactiondb_t, *const rocksdb_flushoptions_t, *mut *mut c_char);
    fn rocksdb_transactiondb_flush_cf(*mut rocksdb_transactiondb_t, *const rocksdb_flushoptions_t, *mut
        rocksdb_column_family_handle_t, *mut *mut c_char);
    fn rocksdb_transaction_create_iterator(*mut rocksdb_transaction_t, *const rocksdb_readoptions_t) -> *mut
        rocksdb_iterator_t;
    fn rocksdb_transaction_create_iterator_cf(*mut rocksdb_transaction_t, *const rocksdb_readoptions_t, *mut
        rocksdb_column_family_handle_t) -> *mut rocksdb_iterator_t;
    fn rocksdb_transactiondb_create_iterator(*mut rocksdb_transactiondb_t, *const rocksdb_readoptions_t) -> *mut
        rocksdb_iterator_t;
    fn rocksdb_transactiondb_create_iterator_cf(*mut rocksdb_transactiondb_t, *const rocksdb_readoptions_t, *mut
        rocksdb_column_family_handle_t) -> *mut rocksdb_iterator_t;
    fn rocksdb_transactiondb_close(*mut rocksdb_transactiondb_t);
    fn rocksdb_transactiondb_checkpoint_object_create(*mut rocksdb_transactiondb_t, *mut *mut c_char) -> *mut
        rocksdb_checkpoint_t;
    fn rocksdb_optimistictransactiondb_open(*const rocksdb_options_t, *const c_char, *mut *mut c_char) -> *mut
        rocksdb_optimistictransactiondb_t;
    fn rocksdb_optimistictransactiondb_open_column_families(*const rocksdb_options_t, *const c_char, c_int, *const
        *const c_char, *const *const rocksdb_options_t, *mut *mut rocksdb_column_family_handle_t, *mut *mut c_char)
        -> *mut rocksdb_optimistictransactiondb_t;
    fn rocksdb_optimistictransactiondb_get_base_db(*mut rocksdb_optimistictransactiondb_t) -> *mut rocksdb_t;
    fn rocksdb_optimistictransactiondb_close_base_db(*mut rocksdb_t);
    fn rocksdb_optimistictransaction_begin(*mut rocksdb_optimistictransactiondb_t, *const rocksdb_writeoptions_t,
        *const rocksdb_optimistictransaction_options_t, *mut rocksdb_transaction_t) -> *mut rocksdb_transaction_t;
    fn rocksdb_optimistictransactiondb_write(*mut rocksdb_optimistictransactiondb_t, *const rocksdb_writeoptions_t,
        *mut rocksdb_writebatch_t, *mut *mut c_char);
    fn rocksdb_optimistictransactiondb_close(*mut rocksdb_optimistictransactiondb_t);
    fn rocksdb_transactiondb_options_create() -> *mut rocksdb_transactiondb_options_t;
    fn rocksdb_transactiondb_options_destroy(*mut rocksdb_transactiondb_options_t);
    fn rocksdb_transaction_options_create() -> *mut rocksdb_transaction_options_t;
    fn rocksdb_transaction_options_destroy(*mut rocksdb_transaction_options_t);
    fn rocksdb_optimistictransaction_options_create() -> *mut rocksdb_optimistictransaction_options_t;
    fn rocksdb_optimistictransaction_options_destroy(*mut rocksdb_optimistictransaction_options_t);
    fn rocksdb_free(*mut c_void);
    fn rocksdb_get_pinned(*mut rocksdb_t, *const rocksdb_readoptions_t, *const c_char, usize, *mut *mut c_char) ->
        *mut rocksdb_pinnableslice_t;
    fn rocksdb_get_pinned_cf(*mut rocksdb_t, *const rocksdb_readoptions_t, *mut rocksdb_column_family_handle_t,
        *const c_char, usize, *mut *mut c_char) -> *mut rocksdb_pinnableslice_t;
    fn rocksdb_pinnableslice_destroy(*mut rocksdb_pinnableslice_t);
    fn rocksdb_pinnableslice_value(*const rocksdb_pinnableslice_t, *mut usize) -> *const c_char;
    fn rocksdb_memory_consumers_create() -> *mut rocksdb_memory_consumers_t;
    fn rocksdb_memory_consumers_add_db(*mut rocksdb_memory_consumers_t, *mut rocksdb_t);
    fn rocksdb_memory_consumers_add_cache(*mut rocksdb_memory_consumers_t, *mut rocksdb_cache_t);
    fn rocksdb_memory_consumers_destroy(*mut rocksdb_memory_consumers_t);
    fn rocksdb_approximate_memory_usage_create(*mut rocksdb_memory_consumers_t, *mut *mut c_char) -> *mut
        rocksdb_memory_usage_t;
    fn rocksdb_approximate_memory_usage_destroy(*mut rocksdb_memory_usage_t);
    fn rocksdb_approximate_memory_usage_get_mem_table_total(*mut rocksdb_memory_usage_t) -> u64;
    fn rocksdb_approximate_memory_usage_get_mem_table_unflushed(*mut rocksdb_memory_usage_t) -> u64;
    fn rocksdb_approximate_memory_usage_get_mem_table_readers_total(*mut rocksdb_memory_usage_t) -> u64;
    fn rocksdb_approximate_memory_usage_get_cache_total(*mut rocksdb_memory_usage_t) -> u64;
    fn rocksdb_options_set_dump_malloc_stats(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_set_memtable_whole_key_filtering(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_cancel_all_background_work(*mut rocksdb_t, c_uchar);
    fn rocksdb_writeoptions_set_sync(*mut rocksdb_writeoptions_t, c_uchar);
    fn rocksdb_writeoptions_disable_WAL(*mut rocksdb_writeoptions_t, c_int);
    fn rocksdb_writeoptions_set_ignore_missing_column_families(*mut rocksdb_writeoptions_t, c_uchar);
    fn rocksdb_writeoptions_set_no_slowdown(*mut rocksdb_writeoptions_t, c_uchar);
    fn rocksdb_writeoptions_set_low_pri(*mut rocksdb_writeoptions_t, c_uchar);
    fn rocksdb_writeoptions_set_memtable_insert_hint_per_batch(*mut rocksdb_writeoptions_t, c_uchar);
    fn rocksdb_flushoptions_set_wait(*mut rocksdb_flushoptions_t, c_uchar);
    fn rocksdb_block_based_options_set_cache_index_and_filter_blocks(*mut rocksdb_block_based_table_options_t,
        c_uchar);
    fn rocksdb_block_based_options_set_cache_index_and_filter_blocks_with_high_priority(*mut
        rocksdb_block_based_table_options_t, c_uchar);
    fn rocksdb_block_based_options_set_pin_l0_filter_and_index_blocks_in_cache(*mut
        rocksdb_block_based_table_options_t, c_uchar);
    fn rocksdb_block_based_options_set_pin_top_level_index_and_filter(*mut rocksdb_block_based_table_options_t,
        c_uchar);
    fn rocksdb_block_based_options_set_index_type(*mut rocksdb_block_based_table_options_t, c_int);
    fn rocksdb_block_based_options_set_data_block_index_type(*mut rocksdb_block_based_table_options_t, c_int);
    fn rocksdb_block_based_options_set_checksum(*mut rocksdb_block_based_table_options_t, c_char);
    fn rocksdb_block_based_options_set_no_block_cache(*mut rocksdb_block_based_table_options_t, c_uchar);
    fn rocksdb_block_based_options_set_block_size(*mut rocksdb_block_based_table_options_t, usize);
    fn rocksdb_block_based_options_set_block_restart_interval(*mut rocksdb_block_based_table_options_t, c_int);
    fn rocksdb_block_based_options_set_index_block_restart_interval(*mut rocksdb_block_based_table_options_t,
        c_int);
    fn rocksdb_block_based_options_set_metadata_block_size(*mut rocksdb_block_based_table_options_t, u64);
    fn rocksdb_block_based_options_set_partition_filters(*mut rocksdb_block_based_table_options_t, c_uchar);
    fn rocksdb_block_based_options_set_whole_key_filtering(*mut rocksdb_block_based_table_options_t, c_uchar);
    fn rocksdb_block_based_options_set_format_version(*mut rocksdb_block_based_table_options_t, c_int);
    fn rocksdb_cuckoo_options_set_max_search_depth(*mut rocksdb_cuckoo_table_options_t, u32);
    fn rocksdb_cuckoo_options_set_cuckoo_block_size(*mut rocksdb_cuckoo_table_options_t, u32);
    fn rocksdb_cuckoo_options_set_identity_as_first_hash(*mut rocksdb_cuckoo_table_options_t, c_uchar);
    fn rocksdb_cuckoo_options_set_use_module_hash(*mut rocksdb_cuckoo_table_options_t, c_uchar);
    fn rocksdb_backup_engine_options_set_max_background_operations(*mut rocksdb_backup_engine_options_t, c_int);
    fn rocksdb_backup_engine_options_set_sync(*mut rocksdb_backup_engine_options_t, c_uchar);
    fn rocksdb_backup_engine_options_get_sync(*mut rocksdb_backup_engine_options_t) -> c_uchar;
    fn rocksdb_restore_options_set_keep_log_files(*mut rocksdb_restore_options_t, c_int);
    fn rocksdb_transactiondb_options_set_max_num_locks(*mut rocksdb_transactiondb_options_t, i64);
    fn rocksdb_transactiondb_options_set_num_stripes(*mut rocksdb_transactiondb_options_t, usize);
    fn rocksdb_transactiondb_options_set_transaction_lock_timeout(*mut rocksdb_transactiondb_options_t, i64);
    fn rocksdb_transactiondb_options_set_default_lock_timeout(*mut rocksdb_transactiondb_options_t, i64);
    fn rocksdb_transaction_options_set_set_snapshot(*mut rocksdb_transaction_options_t, c_uchar);
    fn rocksdb_transaction_options_set_deadlock_detect(*mut rocksdb_transaction_options_t, c_uchar);
    fn rocksdb_transaction_options_set_lock_timeout(*mut rocksdb_transaction_options_t, i64);
    fn rocksdb_transaction_options_set_expiration(*mut rocksdb_transaction_options_t, i64);
    fn rocksdb_transaction_options_set_deadlock_detect_depth(*mut rocksdb_transaction_options_t, i64);
    fn rocksdb_transaction_options_set_max_write_batch_size(*mut rocksdb_transaction_options_t, usize);
    fn rocksdb_transaction_options_set_skip_prepare(*mut rocksdb_transaction_options_t, c_uchar);
    fn rocksdb_optimistictransaction_options_set_set_snapshot(*mut rocksdb_optimistictransaction_options_t,
        c_uchar);
}

newer! {
    fn rocksdb_enable_file_deletions(*mut rocksdb_t, *mut *mut c_char);
    fn rocksdb_get_db_identity(*mut rocksdb_t, *mut usize) -> *mut c_char;
    fn rocksdb_snapshot_get_sequence_number(*const rocksdb_snapshot_t) -> u64;
    fn rocksdb_flush_cfs(*mut rocksdb_t, *const rocksdb_flushoptions_t, *mut *mut rocksdb_column_family_handle_t,
        c_int, *mut *mut c_char);
    fn rocksdb_iter_refresh(*const rocksdb_iterator_t, *mut *mut c_char);
    fn rocksdb_writebatch_create_with_params(usize, usize, usize, usize) -> *mut rocksdb_writebatch_t;
    fn rocksdb_writebatch_iterate_cf(*mut rocksdb_writebatch_t, *mut c_void, Option<unsafe extern "C" fn(*mut
        c_void, u32, *const c_char, usize, *const c_char, usize)>, Option<unsafe extern "C" fn(*mut c_void, u32,
        *const c_char, usize)>, Option<unsafe extern "C" fn(*mut c_void, u32, *const c_char, usize, *const c_char,
        usize)>);
    fn rocksdb_block_based_options_set_top_level_index_pinning_tier(*mut rocksdb_block_based_table_options_t,
        c_int);
    fn rocksdb_block_based_options_set_partition_pinning_tier(*mut rocksdb_block_based_table_options_t, c_int);
    fn rocksdb_block_based_options_set_unpartitioned_pinning_tier(*mut rocksdb_block_based_table_options_t, c_int);
    fn rocksdb_options_set_write_buffer_manager(*mut rocksdb_options_t, *mut rocksdb_write_buffer_manager_t);
    fn rocksdb_options_set_cf_paths(*mut rocksdb_options_t, *mut *const rocksdb_dbpath_t, usize);
    fn rocksdb_options_get_info_log(*mut rocksdb_options_t) -> *mut rocksdb_logger_t;
    fn rocksdb_logger_create_stderr_logger(c_int, *const c_char) -> *mut rocksdb_logger_t;
    fn rocksdb_logger_create_callback_logger(c_int, Option<unsafe extern "C" fn(*mut c_void, c_uint, *mut c_char,
        usize)>, *mut c_void) -> *mut rocksdb_logger_t;
    fn rocksdb_logger_destroy(*mut rocksdb_logger_t);
    fn rocksdb_options_set_ttl(*mut rocksdb_options_t, u64);
    fn rocksdb_options_set_periodic_compaction_seconds(*mut rocksdb_options_t, u64);
    fn rocksdb_options_set_statistics_level(*mut rocksdb_options_t, c_int);
    fn rocksdb_options_statistics_get_ticker_count(*mut rocksdb_options_t, u32) -> u64;
    fn rocksdb_options_statistics_get_histogram_data(*mut rocksdb_options_t, u32, *mut
        rocksdb_statistics_histogram_data_t);
    fn rocksdb_options_set_plain_table_factory(*mut rocksdb_options_t, u32, c_int, f64, usize, usize, c_char,
        c_uchar, c_uchar);
    fn rocksdb_options_get_write_dbid_to_manifest(*mut rocksdb_options_t) -> c_uchar;
    fn rocksdb_options_set_write_dbid_to_manifest(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_get_track_and_verify_wals_in_manifest(*mut rocksdb_options_t) -> c_uchar;
    fn rocksdb_options_set_track_and_verify_wals_in_manifest(*mut rocksdb_options_t, c_uchar);
    fn rocksdb_options_add_compact_on_deletion_collector_factory_del_ratio(*mut rocksdb_options_t, usize, usize,
        f64);
    fn rocksdb_options_set_compaction_pri(*mut rocksdb_options_t, c_int);
    fn rocksdb_ratelimiter_create_auto_tuned(i64, i64, i32) -> *mut rocksdb_ratelimiter_t;
    fn rocksdb_readoptions_set_async_io(*mut rocksdb_readoptions_t, c_uchar);
    fn rocksdb_readoptions_set_auto_readahead_size(*mut rocksdb_readoptions_t, c_uchar);
    fn rocksdb_write_buffer_manager_create(usize, bool) -> *mut rocksdb_write_buffer_manager_t;
    fn rocksdb_write_buffer_manager_create_with_cache(usize, *const rocksdb_cache_t, bool) -> *mut
        rocksdb_write_buffer_manager_t;
    fn rocksdb_write_buffer_manager_destroy(*mut rocksdb_write_buffer_manager_t);
    fn rocksdb_write_buffer_manager_enabled(*mut rocksdb_write_buffer_manager_t) -> bool;
    fn rocksdb_write_buffer_manager_memory_usage(*mut rocksdb_write_buffer_manager_t) -> usize;
    fn rocksdb_write_buffer_manager_buffer_size(*mut rocksdb_write_buffer_manager_t) -> usize;
    fn rocksdb_write_buffer_manager_set_buffer_size(*mut rocksdb_write_buffer_manager_t, usize);
    fn rocksdb_write_buffer_manager_set_allow_stall(*mut rocksdb_write_buffer_manager_t, bool);
    fn rocksdb_cache_create_hyper_clock(usize, usize) -> *mut rocksdb_cache_t;
    fn rocksdb_slicetransform_create(*mut c_void, Option<unsafe extern "C" fn(*mut c_void)>, Option<unsafe extern
        "C" fn(*mut c_void, *const c_char, usize, *mut usize) -> *mut c_char>, Option<unsafe extern "C" fn(*mut
        c_void, *const c_char, usize) -> c_uchar>, Option<unsafe extern "C" fn(*mut c_void) -> *const c_char>) ->
        *mut rocksdb_slicetransform_t;
    fn rocksdb_transactiondb_get_base_db(*mut rocksdb_transactiondb_t) -> *mut rocksdb_t;
    fn rocksdb_transactiondb_close_base_db(*mut rocksdb_t);
    fn rocksdb_transactiondb_flush_cfs(*mut rocksdb_transactiondb_t, *const rocksdb_flushoptions_t, *mut *mut
        rocksdb_column_family_handle_t, c_int, *mut *mut c_char);
    fn rocksdb_statistics_histogram_data_create() -> *mut rocksdb_statistics_histogram_data_t;
    fn rocksdb_statistics_histogram_data_destroy(*mut rocksdb_statistics_histogram_data_t);
    fn rocksdb_statistics_histogram_data_get_median(*mut rocksdb_statistics_histogram_data_t) -> f64;
    fn rocksdb_statistics_histogram_data_get_p95(*mut rocksdb_statistics_histogram_data_t) -> f64;
    fn rocksdb_statistics_histogram_data_get_p99(*mut rocksdb_statistics_histogram_data_t) -> f64;
    fn rocksdb_statistics_histogram_data_get_average(*mut rocksdb_statistics_histogram_data_t) -> f64;
    fn rocksdb_statistics_histogram_data_get_std_dev(*mut rocksdb_statistics_histogram_data_t) -> f64;
    fn rocksdb_statistics_histogram_data_get_max(*mut rocksdb_statistics_histogram_data_t) -> f64;
    fn rocksdb_statistics_histogram_data_get_count(*mut rocksdb_statistics_histogram_data_t) -> u64;
    fn rocksdb_statistics_histogram_data_get_sum(*mut rocksdb_statistics_histogram_data_t) -> u64;
    fn rocksdb_statistics_histogram_data_get_min(*mut rocksdb_statistics_histogram_data_t) -> f64;
    fn rocksdb_wait_for_compact(*mut rocksdb_t, *mut rocksdb_wait_for_compact_options_t, *mut *mut c_char);
    fn rocksdb_wait_for_compact_options_create() -> *mut rocksdb_wait_for_compact_options_t;
    fn rocksdb_wait_for_compact_options_destroy(*mut rocksdb_wait_for_compact_options_t);
    fn rocksdb_wait_for_compact_options_set_abort_on_pause(*mut rocksdb_wait_for_compact_options_t, c_uchar);
    fn rocksdb_wait_for_compact_options_set_flush(*mut rocksdb_wait_for_compact_options_t, c_uchar);
    fn rocksdb_wait_for_compact_options_set_timeout(*mut rocksdb_wait_for_compact_options_t, u64);
    fn rocksdb_block_based_options_set_optimize_filters_for_memory(*mut rocksdb_block_based_table_options_t,
        c_uchar);
}
