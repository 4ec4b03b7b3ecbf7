// SPDX-License-Identifier: MIT OR Apache-2.0
pragma solidity ^0.8.24;

import {Address} from "@openzeppelin/contracts/utils/Address.sol";
import {ACCOUNTS, EXISTENTIAL_DEPOSIT, METAGRAPH, RAO} from "./Precompiles.sol";

/// TAO that the miners of a subnet put at risk with one validator, who deploys this. Slashed TAO is burned, so the
/// validator gains nothing by slashing. Nobody can slash in safe mode, so choose a notice above `safe_mode_duration`.
contract Collateral {
    struct Deposit {
        address owner;
        uint256 amount;
        /// The first block in which the owner can take it back; 0 until the owner gives notice.
        uint256 freeAt;
    }

    address public immutable validator = msg.sender;
    uint16 public immutable netuid;
    uint256 public immutable noticeBlocks;
    /// By hotkey, because a UID can pass to another miner.
    mapping(bytes32 => Deposit) public deposits;

    event Slashed(bytes32 indexed hotkey, uint256 amount, string evidence);

    error NotOwner();
    error NotValidator();
    error NoticeNotOver();

    constructor(uint16 subnet, uint256 notice) payable {
        require(msg.value == EXISTENTIAL_DEPOSIT, "deploy it with 500 gwei");
        (netuid, noticeBlocks) = (subnet, notice);
    }

    /// For the coldkey of a miner. It cancels a notice.
    function deposit(uint16 uid) external payable {
        if (METAGRAPH.getColdkey(netuid, uid) != ACCOUNTS.addressMapping(msg.sender)) revert NotOwner();
        Deposit storage own = deposits[METAGRAPH.getHotkey(netuid, uid)];
        if (own.amount > 0 && own.owner != msg.sender) revert NotOwner();
        (own.owner, own.amount, own.freeAt) = (msg.sender, own.amount + msg.value, 0);
    }

    function giveNotice(bytes32 hotkey) external {
        if (deposits[hotkey].owner != msg.sender) revert NotOwner();
        deposits[hotkey].freeAt = block.number + noticeBlocks;
    }

    function reclaim(bytes32 hotkey) external {
        Deposit memory own = deposits[hotkey];
        if (own.freeAt == 0 || block.number < own.freeAt) revert NoticeNotOver();
        delete deposits[hotkey];
        Address.sendValue(payable(own.owner), own.amount);
    }

    function slash(bytes32 hotkey, uint256 amount, string calldata evidence) external {
        if (msg.sender != validator) revert NotValidator();
        amount -= amount % RAO;
        deposits[hotkey].amount -= amount;
        emit Slashed(hotkey, amount, evidence);
        Address.sendValue(payable(0), amount);
    }
}
