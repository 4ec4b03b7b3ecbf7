// SPDX-License-Identifier: MIT OR Apache-2.0
pragma solidity ^0.8.24;

// The functions of the precompiles that these examples use.

interface IStaking {
    function addStake(bytes32 hotkey, uint256 rao, uint256 netuid) external;
    function removeStake(bytes32 hotkey, uint256 alpha, uint256 netuid) external;
    function getStake(bytes32 hotkey, bytes32 coldkey, uint256 netuid) external view returns (uint256);
    function claimRootWithHotkey(bytes32 hotkey) external;
    function getUnclaimedRootTaoByHotkey(bytes32 coldkey, bytes32 hotkey) external view returns (uint256);
}

interface IMetagraph {
    function getHotkey(uint16 netuid, uint16 uid) external view returns (bytes32);
    function getColdkey(uint16 netuid, uint16 uid) external view returns (bytes32);
}

interface IAddressMapping {
    function addressMapping(address who) external view returns (bytes32);
}

IMetagraph constant METAGRAPH = IMetagraph(address(0x802));
IStaking constant STAKING = IStaking(address(0x805));
IAddressMapping constant ACCOUNTS = IAddressMapping(address(0x80c));

// The smallest amount that can move.
uint256 constant RAO = 1 gwei;

// The ledger destroys a smaller balance. So a contract that holds TAO of others gets this from its deployer.
uint256 constant EXISTENTIAL_DEPOSIT = 500 * RAO;
