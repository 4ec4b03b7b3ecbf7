// SPDX-License-Identifier: MIT OR Apache-2.0
pragma solidity ^0.8.24;

import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";

/// A token with a fixed supply, all of which its deployer gets.
contract Token is ERC20 {
    constructor(string memory ticker, uint256 supply) ERC20(ticker, ticker) {
        _mint(msg.sender, supply);
    }
}
