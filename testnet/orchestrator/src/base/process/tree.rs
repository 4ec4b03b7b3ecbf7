//! Finds the descendants of a process without looking at other processes.
//!
//! Linux lists the children of each thread in `/proc/PID/task/TID/children`, if it was built with
//! `CONFIG_PROC_CHILDREN`. Elsewhere, callers must go through all processes.

use super::{Stat, proc_files::threads, stat};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs::File,
    sync::LazyLock,
};

/// The most walks for one question. A program that keeps starting processes has new ones in every walk.
const MAX_WALKS: usize = 4;

static HAS_LISTS_OF_CHILDREN: LazyLock<bool> =
    LazyLock::new(|| File::open("/proc/thread-self/children").is_ok());

/// The states of a process and its descendants. `None` if the system does not list children.
pub(super) fn of(root: u32) -> Option<BTreeMap<u32, Stat>> {
    if !*HAS_LISTS_OF_CHILDREN {
        return None;
    }

    // If a process ends during a walk, its children move to a list that may have been read already, and the kernel may
    // skip one of its siblings. So walk again until nothing new is found.
    let mut found = BTreeMap::new();
    for _ in 0..MAX_WALKS {
        let known = found.len();
        walk(root, &mut found);
        // A process without children has nothing that could move.
        if found.len() == known || found.len() == 1 {
            break;
        }
    }
    Some(found)
}

fn walk(root: u32, found: &mut BTreeMap<u32, Stat>) {
    let mut visited = BTreeSet::new();
    let mut waiting = vec![root];
    while let Some(pid) = waiting.pop() {
        if visited.insert(pid)
            && let Some(stat) = stat(pid)
        {
            found.insert(pid, stat);
            waiting.extend(threads(pid).flat_map(|thread| thread.children()));
        }
    }
}
