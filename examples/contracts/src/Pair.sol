// SPDX-License-Identifier: MIT OR Apache-2.0
pragma solidity ^0.8.24;

import {ERC20, IERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {ReentrancyGuard} from "@openzeppelin/contracts/utils/ReentrancyGuard.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";

/// Trades two plain tokens at a constant product. The holders of its shares earn 0.3 % of each trade.
contract Pair is ERC20("Pair share", "PAIR"), ReentrancyGuard {
    using SafeERC20 for IERC20;

    /// Shares that nobody gets, so that the first provider cannot make one share worth a whole deposit.
    uint256 private constant LOCKED_SHARES = 1000;

    IERC20[2] public tokens;

    event Swap(address indexed trader, IERC20 indexed sold, uint256 paid, uint256 received);

    constructor(IERC20 first, IERC20 second) {
        tokens = [first, second];
    }

    function reserve(uint256 side) public view returns (uint256) {
        return tokens[side].balanceOf(address(this));
    }

    /// Takes both tokens in the proportion of the reserves, and at most these amounts.
    function provide(uint256[2] calldata most, uint256 minShares) external nonReentrant returns (uint256 shares) {
        uint256 supply = totalSupply();
        shares = supply == 0
            ? Math.sqrt(most[0] * most[1]) - LOCKED_SHARES
            : Math.min(most[0] * supply / reserve(0), most[1] * supply / reserve(1));
        require(shares >= minShares, "the price is beyond the limit");
        for (uint256 side; side < 2; side++) {
            uint256 amount = supply == 0 ? most[side] : Math.ceilDiv(shares * reserve(side), supply);
            tokens[side].safeTransferFrom(msg.sender, address(this), amount);
        }
        if (supply == 0) _mint(address(this), LOCKED_SHARES);
        _mint(msg.sender, shares);
    }

    function redeem(uint256 shares) external nonReentrant {
        uint256 supply = totalSupply();
        _burn(msg.sender, shares);
        for (uint256 side; side < 2; side++) {
            tokens[side].safeTransfer(msg.sender, shares * reserve(side) / supply);
        }
    }

    /// Sells `tokens[side]` for the other token.
    function sell(uint256 side, uint256 amount, uint256 minReceived) external nonReentrant returns (uint256 received) {
        uint256 traded = amount * 997 / 1000;
        received = reserve(1 - side) * traded / (reserve(side) + traded);
        require(received >= minReceived, "the price is beyond the limit");
        tokens[side].safeTransferFrom(msg.sender, address(this), amount);
        tokens[1 - side].safeTransfer(msg.sender, received);
        emit Swap(msg.sender, tokens[side], amount, received);
    }
}
