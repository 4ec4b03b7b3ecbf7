// SPDX-License-Identifier: MIT OR Apache-2.0
pragma solidity ^0.8.24;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {ALPHA, RAO, ROOT, ROUNDING, STAKING, SUBNETS} from "./Precompiles.sol";

/// The dividends that a root stake has earned, but that are not part of it yet. All results are in wei.
/// Its gas grows with each subnet: above about 50 of them, start the network with `--blocks 1s`.
library RootDividends {
    /// The default `root_claim_threshold`. A claim leaves a smaller amount for later; under runtime 425, it is alpha.
    uint256 private constant THRESHOLD = 500_000 * RAO;
    /// A claim may give up a subnet's part that is below this, or below a thousandth of the whole.
    uint256 private constant DUST = 100_000 * RAO;

    /// Adds the dividends to the stake of this contract.
    function claim(bytes32 hotkey) internal {
        try STAKING.claimRootWithHotkey(hotkey) {}
        catch Error(string memory) {
            // Runtime 425 refuses that call. It claims by subnet, five at a time.
            uint16[] memory all = netuids();
            for (uint256 first; first < all.length; first += 5) {
                uint16[] memory some = new uint16[](Math.min(5, all.length - first));
                for (uint256 i; i < some.length; i++) some[i] = all[first + i];
                STAKING.claimRoot(some);
            }
        }
    }

    /// The dividends that the chain shows, and the least that a claim pays for them.
    function visible(bytes32 hotkey, bytes32 coldkey) internal view returns (uint256 worth, uint256 claimable) {
        uint16[] memory all = netuids();
        uint256[] memory parts = new uint256[](all.length);
        bytes32[] memory hotkeys = new bytes32[](1);
        hotkeys[0] = hotkey;
        for (uint256 i; i < all.length; i++) {
            // `getUnclaimedRootTaoByHotkey` has the sum, but costs a million gas.
            parts[i] = STAKING.getUnclaimedRootTaoBySubnet(coldkey, all[i], hotkeys);
            worth += parts[i];
        }

        for (uint256 i; i < all.length; i++) {
            if (parts[i] > Math.max(DUST, worth / 1000)) claimable += parts[i];
        }
        claimable = claimable < THRESHOLD + ROUNDING ? 0 : claimable - ROUNDING;
    }

    /// What `stake` may have earned besides: the chain shows an epoch's dividends only some blocks later, and smaller
    /// ones only when they reach the threshold.
    function hidden(bytes32 hotkey, uint256 stake) internal view returns (uint256 worth) {
        if (stake == 0) return 0;

        uint256 allStake = STAKING.getTotalAlphaStaked(hotkey, ROOT) * RAO;
        uint16[] memory all = netuids();
        for (uint256 i = 1; i < all.length; i++) {
            (, uint256 lastEpoch) = ALPHA.getEmissionAccounting(all[i], hotkey);
            uint256 alpha = lastEpoch * RAO * stake / allStake + THRESHOLD;
            worth += alpha * ALPHA.getAlphaPrice(all[i]) / 1 ether;
        }
    }

    /// All subnets, root first. Their numbers can have gaps.
    function netuids() private view returns (uint16[] memory all) {
        (,,,,, uint256 count) = SUBNETS.getGlobalNetworkLimits();
        all = new uint16[](count);
        uint256 found = 1;
        for (uint16 netuid = 1; found < count; netuid++) {
            if (ALPHA.getSubnetMechanism(netuid) != 0) all[found++] = netuid;
        }
    }
}
