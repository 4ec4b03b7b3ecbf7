// SPDX-License-Identifier: MIT OR Apache-2.0
pragma solidity ^0.8.24;

import {ERC20, ERC4626, IERC20, Math, SafeERC20} from "@openzeppelin/contracts/token/ERC20/extensions/ERC4626.sol";
import {StakedTao} from "./StakedTao.sol";

/// Lends its deposits of wrapped TAO against stTAO. The collateral is worth what its vault pays, so it needs no oracle.
contract Bank is ERC4626 {
    using SafeERC20 for IERC20;

    struct Loan {
        uint256 collateral;
        /// The amount that was lent, and the time from which it bears interest.
        uint256 principal;
        uint256 since;
    }

    /// Percent of the collateral's worth that can be borrowed; a debt above it can be liquidated.
    uint256 private constant LIMIT = 75;
    /// Percent of the debt that a liquidator gets as collateral.
    uint256 private constant REWARD = 105;

    StakedTao public immutable vault;
    /// Simple interest, in percent a year.
    uint256 public immutable rate;
    mapping(address => Loan) public loans;
    /// The sums over all loans of `principal`, and of `principal * since`.
    uint256 private lent;
    uint256 private lentSince;

    constructor(StakedTao stTao, uint256 percentAYear) ERC20("Bank share", "bTAO") ERC4626(IERC20(stTao.asset())) {
        (vault, rate) = (stTao, percentAYear);
    }

    function totalAssets() public view override returns (uint256) {
        return super.totalAssets() + lent + interest(lent * block.timestamp - lentSince);
    }

    /// What is lent cannot be withdrawn. `maxWithdraw` follows from this.
    function maxRedeem(address owner) public view override returns (uint256) {
        if (lent == 0) return balanceOf(owner);
        return Math.min(balanceOf(owner), convertToShares(super.totalAssets()));
    }

    function debtOf(address borrower) public view returns (uint256) {
        Loan storage loan = loans[borrower];
        return loan.principal + interest(loan.principal * (block.timestamp - loan.since));
    }

    function isCovered(address borrower) public view returns (bool) {
        return debtOf(borrower) * 100 <= vault.convertToAssets(loans[borrower].collateral) * LIMIT;
    }

    function borrow(uint256 amount, uint256 collateral) external {
        require(loans[msg.sender].since == 0, "repay the last loan first");
        loans[msg.sender] = Loan(collateral, amount, block.timestamp);
        require(isCoveredAfterClaim(msg.sender), "the collateral is too small");
        lent += amount;
        lentSince += amount * block.timestamp;
        IERC20(vault).safeTransferFrom(msg.sender, address(this), collateral);
        IERC20(asset()).safeTransfer(msg.sender, amount);
    }

    function repay() external {
        close(msg.sender, 0);
    }

    function liquidate(address borrower) external {
        require(!isCoveredAfterClaim(borrower), "the loan is covered");
        close(borrower, Math.min(vault.convertToShares(debtOf(borrower) * REWARD / 100), loans[borrower].collateral));
    }

    function _deposit(address caller, address receiver, uint256 assets, uint256 shares) internal override {
        // The first holder could make a share so expensive by a gift that rounding takes the deposits of others.
        require(shares >= 1e6, "the deposit buys too few shares");
        super._deposit(caller, receiver, assets, shares);
    }

    /// A claim can bring dividends that no view shows yet.
    function isCoveredAfterClaim(address borrower) private returns (bool) {
        if (isCovered(borrower)) return true;
        vault.claim();
        return isCovered(borrower);
    }

    /// The caller pays the debt and gets `reward` of the collateral; the borrower gets the rest.
    function close(address borrower, uint256 reward) private {
        (Loan memory loan, uint256 debt) = (loans[borrower], debtOf(borrower));
        delete loans[borrower];
        lent -= loan.principal;
        lentSince -= loan.principal * loan.since;
        IERC20(asset()).safeTransferFrom(msg.sender, address(this), debt);
        if (reward > 0) IERC20(vault).safeTransfer(msg.sender, reward);
        IERC20(vault).safeTransfer(borrower, loan.collateral - reward);
    }

    function interest(uint256 amountTimesSeconds) private view returns (uint256) {
        return amountTimesSeconds * rate / (100 * 365 days);
    }
}
