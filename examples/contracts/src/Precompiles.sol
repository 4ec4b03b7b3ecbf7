// SPDX-License-Identifier: MIT OR Apache-2.0
pragma solidity ^0.8.24;

// The functions of the precompiles that these examples use. Results after the last one that is used are left out.

interface IStaking {
    function addStake(bytes32 hotkey, uint256 rao, uint256 netuid) external;
    function removeStake(bytes32 hotkey, uint256 alpha, uint256 netuid) external;
    function getStake(bytes32 hotkey, bytes32 coldkey, uint256 netuid) external view returns (uint256);
    function getTotalAlphaStaked(bytes32 hotkey, uint256 netuid) external view returns (uint256);
    function claimRoot(uint16[] calldata netuids) external;
    function claimRootWithHotkey(bytes32 hotkey) external;
    function getUnclaimedRootTaoBySubnet(bytes32 coldkey, uint16 netuid, bytes32[] calldata hotkeys)
        external
        view
        returns (uint256);
}

interface ISubnets {
    function getGlobalNetworkLimits() external view returns (uint16, uint16, uint16, uint64, uint16, uint16 subnets);
}

interface IAlpha {
    function getAlphaPrice(uint16 netuid) external view returns (uint256);
    function getSubnetMechanism(uint16 netuid) external view returns (uint16);
    function getEmissionAccounting(uint16 netuid, bytes32 hotkey)
        external
        view
        returns (uint64 alphaDividends, uint64 rootDividends);
}

interface IMetagraph {
    function getHotkey(uint16 netuid, uint16 uid) external view returns (bytes32);
    function getColdkey(uint16 netuid, uint16 uid) external view returns (bytes32);
}

interface IAddressMapping {
    function addressMapping(address who) external view returns (bytes32);
}

IMetagraph constant METAGRAPH = IMetagraph(address(0x802));
ISubnets constant SUBNETS = ISubnets(address(0x803));
IStaking constant STAKING = IStaking(address(0x805));
IAlpha constant ALPHA = IAlpha(address(0x808));
IAddressMapping constant ACCOUNTS = IAddressMapping(address(0x80c));

// The netuid of the root subnet.
uint256 constant ROOT = 0;

// The smallest amount that can move.
uint256 constant RAO = 1 gwei;

// A stake is a share of a pool, so it can seem a little smaller when others stake.
uint256 constant ROUNDING = 1000 * RAO;

// The ledger destroys a smaller balance. So a contract that holds TAO of others gets this from its deployer.
uint256 constant EXISTENTIAL_DEPOSIT = 500 * RAO;
