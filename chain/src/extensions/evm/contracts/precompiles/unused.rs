//! Reads of features that this chain lacks. They answer as on a chain on which nobody has used the feature, so that a
//! contract that only looks at them runs. The functions that would use such a feature revert.

use crate::AccountId;

/// An empty list, of any type.
const NONE: Vec<AccountId> = Vec::new();

functions! { state, value, caller;
    // Emission is paid in the block of its epoch, and is never kept for later.
    0x804 {
        read "getLoadedEmission(uint16)" () => (false, NONE);
    }
}
