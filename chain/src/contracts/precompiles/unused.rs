//! Reads of features that this chain lacks. They answer as on a chain on which nobody has used the feature, so that a
//! contract that only looks at them runs. The functions that would use such a feature revert.

use crate::AccountId;

/// An empty list, of any type.
const NONE: Vec<AccountId> = Vec::new();

functions! { state, value, caller;
    // Every subnet has Yuma consensus, which has the number 0.
    0x803 {
        read "getEpochConsensus(uint16)" () => 0u16;
        read "getNullPruningState(uint16)" () => [0u16; 3];
        read "getSavedYumaValidatorLimit(uint16)" () => [0u16; 2];
    }
    // Emission is paid in the block of its epoch, and is never kept for later.
    0x804 {
        read "getLoadedEmission(uint16)" () => (false, NONE);
    }
    // Collateral. The drain ratio has its default of 1.
    0x805 {
        read "getCollateralConfig(uint16)" () => (0u16, 1u128 << 64);
        read "getColdkeyCollateral(uint16,bytes32)" () => (0u64, NONE);
        read "getMinerCollateral(uint16,bytes32,bytes32)" () => [0u64; 5];
    }
}
