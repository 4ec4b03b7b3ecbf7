// SPDX-License-Identifier: MIT OR Apache-2.0
pragma solidity ^0.8.24;

import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";
import {Address} from "@openzeppelin/contracts/utils/Address.sol";
import {EXISTENTIAL_DEPOSIT, RAO} from "./Precompiles.sol";

/// TAO as an ERC-20 token, one for one.
contract WrappedTao is ERC20("Wrapped TAO", "WTAO") {
    constructor() payable {
        require(msg.value == EXISTENTIAL_DEPOSIT, "deploy it with 500 gwei");
    }

    function deposit() external payable {
        _mint(msg.sender, msg.value);
    }

    /// A fraction of a RAO stays wrapped.
    function withdraw(uint256 amount) external {
        amount -= amount % RAO;
        _burn(msg.sender, amount);
        Address.sendValue(payable(msg.sender), amount);
    }
}
