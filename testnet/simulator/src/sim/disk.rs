//! A disk that can fail at any call, and that loses what was not synced.
//!
//! Rules:
//! 1. Every call that writes is counted. A crash at call `n` means that call `n` and all later ones did not happen.
//! 2. Operations since the last sync are lost from the newest backwards. The [`CrashPoint`] sets how many of them
//!    survive.
//! 3. A replica on a failed disk finishes its step as if nothing had happened; the world drops its messages.

use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering::Relaxed},
};
use taonet_chain::{
    AuthoritySetChange, CommittedBlock, Head, Outcome,
    state::{Changes, StateRead, chunks::Entry},
};
use taonet_consensus::{Chunk, Control, LogEntry, MemoryStore, Snapshot, SnapshotManifest, Store};

/// When a disk fails. It belongs to the node and survives restarts.
#[derive(Clone, Debug, Default)]
pub(super) struct CrashPoint {
    /// The disk fails at this call from now on, counted from 1; 0: never.
    call: Arc<AtomicU64>,
    survive: Arc<AtomicU64>,
}

impl CrashPoint {
    /// The disk fails at its `call`-th call from now on, counted from 1; 0: never. Of the operations that are not
    /// synced then, the oldest `survive` remain.
    pub(super) fn set(&self, call: u64, survive: u64) {
        self.survive.store(survive, Relaxed);
        self.call.store(call, Relaxed);
    }

    /// Counts a call. If the disk fails at it, returns how many operations survive.
    fn count(&self) -> Option<u64> {
        let call = self.call.load(Relaxed);
        self.call.store(call.saturating_sub(1), Relaxed);
        (call == 1).then(|| self.survive.load(Relaxed))
    }
}

/// A [`MemoryStore`] that can fail.
#[derive(Clone, Debug)]
pub struct Disk {
    memory: MemoryStore,
    calls: u64,
    crash_point: CrashPoint,
    /// After a failure: the content that is left, and the number of lost operations.
    remains: Option<(Box<MemoryStore>, u64)>,
}

impl Disk {
    pub(super) fn new(memory: MemoryStore, crash_point: CrashPoint) -> Disk {
        Disk { memory, calls: 0, crash_point, remains: None }
    }

    /// The number of calls that wrote something since the disk was opened.
    pub fn calls(&self) -> u64 {
        self.calls
    }

    /// The number of operations that a power loss could undo now.
    pub(super) fn at_risk(&self) -> usize {
        self.memory.at_risk()
    }

    pub(super) fn has_failed(&self) -> bool {
        self.remains.is_some()
    }

    /// Cuts the power, unless the disk has already failed: of the operations that are not synced, the oldest `survive`
    /// remain. Returns the content that is left and the number of lost operations.
    pub(super) fn lose_power(self, survive: u64) -> (MemoryStore, u64) {
        self.remains.map_or_else(|| lose_power(self.memory, survive), |(remains, lost)| (*remains, lost))
    }

    /// The content after a regular shutdown.
    pub(super) fn into_memory(self) -> MemoryStore {
        self.memory
    }

    fn count(&mut self) {
        self.calls += 1;
        if let Some(survive) = self.crash_point.count() {
            let (remains, lost) = lose_power(self.memory.clone(), survive);
            self.remains = Some((Box::new(remains), lost));
        }
    }
}

fn lose_power(mut memory: MemoryStore, survive: u64) -> (MemoryStore, u64) {
    let at_risk = memory.at_risk() as u64;
    memory.lose_power(survive as usize);
    (memory, at_risk.saturating_sub(survive))
}

impl StateRead for Disk {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.memory.get(key)
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
        self.memory.scan_from(prefix, from)
    }
}

/// Implements [`Store`] by forwarding to the memory, and counts the calls that write.
macro_rules! forward {
    (
        read { $(fn $read:ident(&self $(, $in:ident: $In:ty)*) -> $Out:ty;)* }
        write { $(fn $write:ident(&mut self $(, $arg:ident: $Arg:ty)*);)* }
    ) => {
        impl Store for Disk {
            $(fn $read(&self $(, $in: $In)*) -> $Out {
                self.memory.$read($($in),*)
            })*
            $(fn $write(&mut self $(, $arg: $Arg)*) {
                self.count();
                self.memory.$write($($arg),*);
            })*
        }
    };
}

forward! {
    read {
        fn head(&self) -> Head;
        fn block(&self, height: u64) -> Option<CommittedBlock>;
        fn log(&self) -> Vec<LogEntry>;
        fn control(&self) -> Control;
        fn undo(&self, height: u64) -> Option<Changes>;
        fn authority_set_changes(&self, from: u64, limit: usize) -> Vec<AuthoritySetChange>;
        fn last_authority_set_change(&self, height: u64) -> Option<AuthoritySetChange>;
        fn snapshot(&self) -> Option<Snapshot>;
        fn chunk(&self, index: u16, from: &[u8]) -> Box<dyn Iterator<Item = Entry> + '_>;
    }
    write {
        fn append(&mut self, record: &LogEntry);
        fn keep_control(&mut self, control: &Control);
        fn sync(&mut self);
        fn commit(&mut self, block: &CommittedBlock, outcome: &Outcome, log: &[LogEntry]);
        fn take_snapshot(&mut self, manifest: &SnapshotManifest, differences: &Changes);
        fn begin_snapshot(&mut self, manifest: &SnapshotManifest);
        fn put_chunk(&mut self, chunk: &Chunk);
        fn install(&mut self, turns: &[AuthoritySetChange], log: &[LogEntry]);
    }
}
