//! Logs when a client reads a storage item that this network serves, but that mainnet has removed.
//!
//! The shim has the same list (`taonet_removed.py`), so that it can name the Python program.

use std::sync::{LazyLock, Once};
use taonet_chain::extrinsic::calls::xxhash_128;

/// By pallet and name. The tables of SDK 11.3.11 lack them.
const REMOVED: [(&str, &str); 7] = [
    ("Swap", "AlphaSqrtPrice"),
    ("SubtensorModule", "Alpha"),
    ("SubtensorModule", "TotalHotkeyShares"),
    ("SubtensorModule", "OwnerLock"),
    ("SubtensorModule", "DecayingOwnerLock"),
    ("SubtensorModule", "RootClaimType"),
    ("SubtensorModule", "NumRootClaim"),
];

struct Item {
    name: String,
    prefix: Vec<u8>,
    warning: Once,
}

static ITEMS: LazyLock<[Item; REMOVED.len()]> = LazyLock::new(|| {
    REMOVED.map(|(pallet, name)| Item {
        name: format!("{pallet}.{name}"),
        prefix: [xxhash_128(pallet), xxhash_128(name)].concat(),
        warning: Once::new(),
    })
});

/// Warns once for each item.
pub(super) fn note_read(key: &[u8]) {
    if let Some(Item { name, warning, .. }) = ITEMS.iter().find(|item| key.starts_with(&item.prefix)) {
        warning.call_once(|| tracing::warn!("a client read {name}, which mainnet has removed"));
    }
}
