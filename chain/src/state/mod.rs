//! The state: ordered keys and values, read through [`StateRead`], changed only through an [`Overlay`].
//!
//! Rules:
//! 1. Reading cannot fail: if a store hits a read error, it must terminate the process.
//! 2. Nothing is written in place. An overlay collects the changes of a block, and these changes are then stored in one
//!    atomic step.
//! 3. A failed call changes nothing: [`Overlay::attempt`] reverts everything that was done inside it.
//! 4. The changes are a plain map ([`Changes`]). The same map is used to update the store and the state tree, and to
//!    build the undo record.

pub mod chunks;
pub mod movements;
pub mod table;
pub mod tree;

use std::{
    borrow::Cow,
    collections::BTreeMap,
    iter::empty,
    ops::Bound::{Included, Unbounded},
};
use table::RawKey;

/// Changes of the state: each changed key with its new value, `None` for a removed key.
pub type Changes = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

/// A committed or pending view of the state. All reads go through it.
pub trait StateRead {
    /// The value of a key.
    fn get(&self, key: &[u8]) -> Option<Vec<u8>>;

    /// Equals [`get`](StateRead::get), but avoids a copy if the value is in memory.
    fn get_ref(&self, key: &[u8]) -> Option<Cow<'_, [u8]>> {
        self.get(key).map(Cow::Owned)
    }

    /// All entries whose key starts with `prefix`, in ascending order of their keys.
    fn scan(&self, prefix: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
        self.scan_from(prefix, prefix)
    }

    /// The entries of [`scan`](StateRead::scan) whose key is greater than or equal to `from`. `from` must start with
    /// `prefix`.
    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_>;
}

/// A state in memory, for tests, simulations and light clients.
///
/// It has one map for each first byte of a key, and so for each table. Most reads of a block are in tables with a few
/// entries, and take a few comparisons however large the other tables are.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemoryState(Vec<BTreeMap<Vec<u8>, Vec<u8>>>);

/// The number of the map that holds a key. The empty key sorts before all others, so it is in the first.
fn map_of(key: &[u8]) -> usize {
    key.first().map_or(0, |byte| usize::from(*byte))
}

impl Default for MemoryState {
    fn default() -> MemoryState {
        MemoryState(vec![BTreeMap::new(); 256])
    }
}

impl MemoryState {
    /// Applies the changes of a block.
    pub fn apply(&mut self, changes: &Changes) {
        for (key, value) in changes {
            self.set(key, value.as_ref());
        }
    }

    /// Equals [`MemoryState::undo_of`] and then [`MemoryState::apply`], but moves the values instead of copying them.
    pub(crate) fn exchange(&mut self, mut changes: Changes) -> Changes {
        for (key, value) in &mut changes {
            *value = self.replace(key, value.take());
        }
        changes
    }

    /// Sets or removes a key, and returns the length of its previous value.
    pub fn set(&mut self, key: &[u8], value: Option<&Vec<u8>>) -> Option<usize> {
        self.replace(key, value.cloned()).map(|old| old.len())
    }

    fn replace(&mut self, key: &[u8], value: Option<Vec<u8>>) -> Option<Vec<u8>> {
        let map = &mut self.0[map_of(key)];
        let Some(value) = value else { return map.remove(key) };

        match map.get_mut(key) {
            Some(old) => Some(std::mem::replace(old, value)),
            None => map.insert(key.to_vec(), value),
        }
    }

    /// The changes that undo `changes`: the present value of each of their keys.
    pub fn undo_of(&self, changes: &Changes) -> Changes {
        changes.keys().map(|key| (key.clone(), self.get(key))).collect()
    }

    /// The number of keys.
    pub fn len(&self) -> usize {
        self.0.iter().map(BTreeMap::len).sum()
    }

    /// Whether there are no keys.
    pub fn is_empty(&self) -> bool {
        self.0.iter().all(BTreeMap::is_empty)
    }
}

impl StateRead for MemoryState {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.get_ref(key).map(Cow::into_owned)
    }

    fn get_ref(&self, key: &[u8]) -> Option<Cow<'_, [u8]>> {
        self.0[map_of(key)].get(key).map(Cow::from)
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
        let copied = |(key, value): (&Vec<u8>, &Vec<u8>)| (key.clone(), value.clone());
        let mut maps = self.0.iter().skip(map_of(from));
        let Some(map) = maps.next() else { return Box::new(empty()) };
        let entries = map.range::<[u8], _>((Included(from), Unbounded));

        if prefix.is_empty() {
            return Box::new(entries.chain(maps.flatten()).map(copied));
        }
        if map.is_empty() {
            return Box::new(empty());
        }

        let prefix = RawKey::from(prefix);
        Box::new(entries.take_while(move |(key, _)| key.starts_with(&prefix)).map(copied))
    }
}

/// A key and its previous entry in the overlay. `None` means that the overlay had not touched the key. `Some(None)`
/// means that the overlay had removed the key, and `Some(Some(_))` means that the overlay had set it.
type Replaced = (Vec<u8>, Option<Option<Vec<u8>>>);

/// Changes on top of a view.
pub struct Overlay<'a> {
    base: &'a dyn StateRead,
    changes: Changes,
    /// The undo log of the open attempts (see [`Overlay::attempt`]). Each write appends the previous entry of
    /// `changes`. The log is empty when no attempt is open.
    journal: Vec<Replaced>,
    /// The number of open attempts.
    depth: usize,
    /// `None` unless the movements of TAO are recorded.
    movements: Option<movements::Movements>,
}

impl<'a> Overlay<'a> {
    /// An overlay on `base` that has no changes yet.
    pub fn new(base: &'a dyn StateRead) -> Overlay<'a> {
        Overlay { base, changes: Changes::new(), journal: Vec::new(), depth: 0, movements: None }
    }

    /// Sets a key.
    pub fn put(&mut self, key: Vec<u8>, value: Vec<u8>) {
        self.write(key, Some(value));
    }

    /// Removes a key.
    pub fn remove(&mut self, key: Vec<u8>) {
        self.write(key, None);
    }

    /// Returns all writes, including writes that leave a value unchanged.
    pub(crate) fn into_writes(self) -> Changes {
        self.changes
    }

    /// Adds the changes of another overlay.
    pub(crate) fn apply(&mut self, changes: Changes) {
        for (key, value) in changes {
            self.write(key, value);
        }
    }

    fn write(&mut self, key: Vec<u8>, value: Option<Vec<u8>>) {
        // Only an open attempt may have to be undone, so only then is the old entry kept.
        if self.depth == 0 {
            self.changes.insert(key, value);
        } else {
            let before = self.changes.insert(key.clone(), value);
            self.journal.push((key, before));
        }
    }

    /// Runs `call`; if it fails, all its changes are reverted. Attempts can be nested.
    ///
    /// ```
    /// use taonet_chain::state::{MemoryState, Overlay, StateRead};
    /// let base = MemoryState::default();
    /// let mut state = Overlay::new(&base);
    /// let failed: Result<(), &str> = state.attempt(|state| {
    ///     state.put(b"balance".to_vec(), vec![1]);
    ///     Err("no")
    /// });
    /// assert!(failed.is_err());
    /// assert_eq!(state.get(b"balance"), None);
    /// ```
    ///
    /// # Errors
    /// The error of `call`.
    pub fn attempt<T, E>(&mut self, call: impl FnOnce(&mut Overlay<'a>) -> Result<T, E>) -> Result<T, E> {
        let mark = self.begin();
        let result = call(self);
        self.end(mark, result.is_ok());
        result
    }

    /// Begins an attempt, and returns the mark that must be passed to `end`.
    pub(crate) fn begin(&mut self) -> usize {
        self.depth += 1;
        self.movements.iter_mut().for_each(movements::Movements::begin);
        self.journal.len()
    }

    /// Ends the innermost attempt. Its changes are reverted unless `keeps` is true.
    pub(crate) fn end(&mut self, mark: usize, keeps: bool) {
        self.depth -= 1;
        self.movements.iter_mut().for_each(|movements| movements.end(keeps));
        if !keeps {
            self.revert(mark);
        // Outside all attempts, nothing can be undone any more.
        } else if self.depth == 0 {
            self.journal.clear();
        }
    }

    fn revert(&mut self, mark: usize) {
        // Newest first, so that a key that was written twice gets back its oldest value.
        for (key, before) in self.journal.drain(mark..).rev() {
            match before {
                Some(value) => self.changes.insert(key, value),
                None => self.changes.remove(&key),
            };
        }
    }

    /// Returns the changes. Writes that leave a value unchanged are dropped, so that the tree and the store do no
    /// needless work.
    pub fn into_changes(mut self) -> Changes {
        self.changes.retain(|key, value| self.base.get_ref(key).as_deref() != value.as_deref());
        self.changes
    }
}

impl StateRead for Overlay<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.get_ref(key).map(Cow::into_owned)
    }

    fn get_ref(&self, key: &[u8]) -> Option<Cow<'_, [u8]>> {
        match self.changes.get(key) {
            Some(value) => value.as_ref().map(Cow::from),
            None => self.base.get_ref(key),
        }
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
        scan_changed(self.base, &self.changes, prefix, from)
    }
}

/// [`StateRead::scan_from`] for `base` with `changes` applied.
pub(crate) fn scan_changed<'a>(
    base: &'a dyn StateRead,
    changes: &'a Changes,
    prefix: &[u8],
    from: &[u8],
) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + 'a> {
    let below = base.scan_from(prefix, from);
    let above = changes.range::<[u8], _>((Included(from), Unbounded));

    // Most scans meet no change at all.
    if !above.clone().next().is_some_and(|(key, _)| key.starts_with(prefix)) {
        return below;
    }

    // Both sides are sorted, so they are merged. A change hides the entry of the base with the same key.
    let prefix = RawKey::from(prefix);
    let mut below = below.peekable();
    let mut above = above.take_while(move |(key, _)| key.starts_with(&prefix)).peekable();

    Box::new(std::iter::from_fn(move || {
        loop {
            let from_above = match (above.peek(), below.peek()) {
                (Some((key, _)), Some((other, _))) => key.as_slice() <= other.as_slice(),
                (present, _) => present.is_some(),
            };
            if !from_above {
                return below.next();
            }

            let (key, value) = above.next()?;
            below.next_if(|(other, _)| other == key);
            if let Some(value) = value {
                return Some((key.clone(), value.clone()));
            }
        }
    }))
}

#[cfg(test)]
mod tests {
    use super::{
        Changes, MemoryState, Overlay, StateRead,
        tree::{DEPTH, MAX_PROOF_ENTRIES, Tree, bucket_of, hashed, inner, leaf},
    };
    use crate::Hash;
    use proptest::prelude::*;
    use std::{
        collections::{BTreeMap, BTreeSet},
        sync::LazyLock,
    };

    fn changes() -> impl Strategy<Value = Changes> {
        let key = prop::collection::vec(0u8..4, 1..4);
        prop::collection::btree_map(key, prop::option::of(prop::collection::vec(any::<u8>(), 0..4)), 0..12)
    }

    fn state_of(all: &[Changes]) -> MemoryState {
        let mut state = MemoryState::default();
        for changes in all {
            state.apply(changes);
        }
        state
    }

    /// Changes of keys in the first eight buckets, so that many keys share a bucket.
    fn colliding_changes() -> impl Strategy<Value = Changes> {
        static KEYS: LazyLock<Vec<Vec<u8>>> = LazyLock::new(|| {
            let all = (0u32..).map(|number| number.to_le_bytes().to_vec());
            all.filter(|key| bucket_of(&hashed(key, None).0) < 8).take(24).collect()
        });
        let value = prop::option::of(prop::collection::vec(any::<u8>(), 0..2));
        prop::collection::btree_map(prop::sample::select(&KEYS[..]), value, 0..24)
    }

    /// The root by rules 1 to 3 of the tree, computed with maps. A node that is missing from a map is zero.
    fn root_by_definition(state: &MemoryState) -> Hash {
        let mut buckets = BTreeMap::<usize, BTreeSet<(Hash, Hash)>>::new();
        for (key, value) in state.scan(&[]).map(|(key, value)| hashed(&key, Some(&value))) {
            buckets.entry(bucket_of(&key)).or_default().extend(value.map(|value| (key, value)));
        }
        let leaves = buckets.into_iter().map(|(index, entries)| (index, leaf(&Vec::from_iter(entries))));
        let root = (0..DEPTH).fold(BTreeMap::from_iter(leaves), |level, _| {
            let node = |index| level.get(&index).unwrap_or(&Hash::ZERO);
            level.keys().map(|index| (index / 2, inner(node(index & !1), node(index | 1)))).collect()
        });
        root.get(&0).copied().unwrap_or(Hash::ZERO)
    }

    proptest! {
        #[test]
        fn a_state_in_memory_reads_like_one_map(
            first in changes(),
            second in changes(),
            from in prop::collection::vec(0u8..4, 0..3),
            length in 0usize..3,
        ) {
            let mut first = first;
            first.extend([(vec![], Some(vec![1])), (vec![255], Some(vec![2]))]);
            let mut state = state_of(std::slice::from_ref(&first));
            let undo = state.undo_of(&second);
            prop_assert_eq!(state.exchange(second.clone()), undo);
            first.extend(second);
            let map = Vec::from_iter(first.into_iter().filter_map(|(key, value)| Some((key, value?))));
            prop_assert_eq!(state.len(), map.len());
            let prefix = &from[..length.min(from.len())];
            let expected = map.into_iter().filter(|(key, _)| key.starts_with(prefix) && *key >= from);
            prop_assert_eq!(Vec::from_iter(state.scan_from(prefix, &from)), Vec::from_iter(expected));
        }

        #[test]
        fn an_overlay_reads_like_the_changed_state(
            base in changes(),
            above in changes(),
            prefix in prop::collection::vec(0u8..4, 0..2),
        ) {
            let base = state_of(&[base]);
            let mut overlay = Overlay::new(&base);
            for (key, value) in &above {
                match value {
                    Some(value) => overlay.put(key.clone(), value.clone()),
                    None => overlay.remove(key.clone()),
                }
            }
            let mut applied = base.clone();
            applied.apply(&above);
            let seen: Vec<_> = overlay.scan(&prefix).collect();
            let expected: Vec<_> = applied.scan(&prefix).collect();
            prop_assert_eq!(&seen, &expected);
            let mut from = prefix.clone();
            from.push(2);
            let late: Vec<_> = expected.into_iter().filter(|(key, _)| *key >= from).collect();
            prop_assert_eq!(overlay.scan_from(&prefix, &from).collect::<Vec<_>>(), late);
            let mut taken = base.clone();
            taken.apply(&overlay.into_changes());
            prop_assert_eq!(taken, applied);
        }

        #[test]
        fn a_failed_attempt_leaves_no_trace(before in changes(), inside in changes(), nested in changes()) {
            let base = MemoryState::default();
            let write = |overlay: &mut Overlay<'_>, changes: &Changes| {
                for (key, value) in changes {
                    match value {
                        Some(value) => overlay.put(key.clone(), value.clone()),
                        None => overlay.remove(key.clone()),
                    }
                }
            };
            let mut overlay = Overlay::new(&base);
            write(&mut overlay, &before);
            let failed: Result<(), ()> = overlay.attempt(|overlay| {
                write(overlay, &inside);
                let _: Result<(), ()> = overlay.attempt(|overlay| { write(overlay, &nested); Ok(()) });
                Err(())
            });
            prop_assert!(failed.is_err());
            let mut untouched = Overlay::new(&base);
            write(&mut untouched, &before);
            prop_assert_eq!(overlay.into_changes(), untouched.into_changes());
        }

        #[test]
        fn the_root_equals_its_definition_after_any_writes(
            blocks in prop::collection::vec(prop_oneof![changes(), colliding_changes()], 1..5),
        ) {
            let mut stepwise = Tree::default();
            for changes in &blocks {
                let delta = stepwise.preview(changes);
                let root = stepwise.root_with(&delta);
                stepwise.apply(delta);
                prop_assert_eq!(stepwise.root(), root);
            }
            let state = state_of(&blocks);
            prop_assert_eq!([stepwise.root(), Tree::of(&state).root()], [root_by_definition(&state); 2]);
        }

        #[test]
        fn a_copy_of_a_tree_keeps_its_root_and_proofs(before in colliding_changes(), after in colliding_changes()) {
            let state = state_of(&[before]);
            let mut tree = Tree::of(&state);
            let copy = tree.clone();
            tree.apply(tree.preview(&after));
            let root = root_by_definition(&state);
            prop_assert_eq!(copy.root(), root);
            for key in after.keys() {
                prop_assert!(copy.prove(key).verify(&root, key, state.get(key).as_deref()));
            }
        }

        #[test]
        fn proofs_show_presence_and_absence_and_nothing_else(
            content in changes(),
            key in prop::collection::vec(0u8..4, 1..4),
        ) {
            let state = state_of(&[content]);
            let tree = Tree::of(&state);
            let proof = tree.prove(&key);
            let value = state.get(&key);
            prop_assert!(proof.verify(&tree.root(), &key, value.as_deref()));
            prop_assert!(!proof.verify(&tree.root(), &key, Some(b"something else")));
            prop_assert_eq!(proof.verify(&tree.root(), &key, None), value.is_none());
        }

        #[test]
        fn undo_restores_the_state(before in changes(), after in changes()) {
            let mut state = state_of(&[before]);
            let original = state.clone();
            let undo = state.undo_of(&after);
            state.apply(&after);
            for (key, value) in &after {
                prop_assert_eq!([state.get_ref(key).map(Vec::from), state.get(key)], [value.clone(), value.clone()]);
            }
            state.apply(&undo);
            prop_assert_eq!(state, original);
        }
    }

    #[test]
    fn a_tampered_proof_fails() {
        let state = state_of(&[[(b"a".to_vec(), Some(b"1".to_vec()))].into()]);
        let tree = Tree::of(&state);
        let mut proof = tree.prove(b"a");
        proof.siblings[3].0[0] ^= 1;
        assert!(!proof.verify(&tree.root(), b"a", Some(b"1")));
        let mut short = tree.prove(b"a");
        short.siblings.pop();
        assert!(!short.verify(&tree.root(), b"a", Some(b"1")));
    }

    #[test]
    fn a_proof_of_a_bucket_that_others_filled_is_accepted() {
        let tree = Tree::of(&state_of(&[[(b"a".to_vec(), Some(b"1".to_vec()))].into()]));
        for (others, is_accepted) in [(100_000, true), (MAX_PROOF_ENTRIES, false)] {
            let mut proof = tree.prove(b"a");
            let (key, value) = proof.entries[0];
            for number in 0..others as u64 {
                let mut other = key;
                other.0[24..].copy_from_slice(&number.to_be_bytes());
                proof.entries.push((other, value));
            }
            proof.entries.sort();
            let root =
                proof.siblings.iter().enumerate().fold(leaf(&proof.entries), |node, (level, sibling)| {
                    if (bucket_of(&key) >> level) & 1 == 0 {
                        inner(&node, sibling)
                    } else {
                        inner(sibling, &node)
                    }
                });
            assert_eq!(proof.verify(&root, b"a", Some(b"1")), is_accepted, "{others}");
        }
    }
}
