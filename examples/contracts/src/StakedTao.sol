// SPDX-License-Identifier: MIT OR Apache-2.0
pragma solidity ^0.8.24;

import {ERC20, ERC4626, Math} from "@openzeppelin/contracts/token/ERC20/extensions/ERC4626.sol";
import {ACCOUNTS, EXISTENTIAL_DEPOSIT, RAO, ROOT, ROUNDING, STAKING} from "./Precompiles.sol";
import {RootDividends} from "./RootDividends.sol";
import {WrappedTao} from "./WrappedTao.sol";

/// A vault that stakes its deposits on root with one validator. Its dividends raise the price of a share. Deposits and
/// withdrawals must be at least the network's `min_stake`. Under runtime 425, a deposit may need a `claim` before it,
/// which `maxDeposit` and the previews cannot see.
/// Choose a validator that is no authority: after a slash, the vault stops until somebody sends it the loss. After a
/// hotkey swap, call `follow` at once: a stranger who gives the vault `lastStake` can make it leave its stake behind.
contract StakedTao is ERC4626 {
    bytes32 public immutable coldkey = ACCOUNTS.addressMapping(address(this));
    bytes32 public hotkey;
    /// The stake after the last deposit or withdrawal.
    uint256 private lastStake;

    constructor(WrappedTao wtao, bytes32 validator) payable ERC20("Staked TAO", "stTAO") ERC4626(wtao) {
        require(msg.value == EXISTENTIAL_DEPOSIT, "deploy it with 500 gwei");
        hotkey = validator;
    }

    receive() external payable {}

    /// Adds the dividends to the stake.
    function claim() public {
        RootDividends.claim(hotkey);
    }

    function totalAssets() public view override returns (uint256) {
        (uint256 dividends,) = RootDividends.visible(hotkey, coldkey);
        return held() + dividends;
    }

    // Whoever enters pays for the holders' dividends, also for those that the chain may not show yet. That premium is
    // about what one epoch earns, and at most 1 %.

    function previewDeposit(uint256 assets) public view override returns (uint256) {
        return Math.mulDiv(assets, totalSupply() + 1, assetsAtEntry() + 1);
    }

    function previewMint(uint256 shares) public view override returns (uint256) {
        return Math.mulDiv(shares, assetsAtEntry() + 1, totalSupply() + 1, Math.Rounding.Ceil);
    }

    // Whoever leaves claims first, and gets a part of what the claim has paid. That is no less than the preview.

    function previewWithdraw(uint256 assets) public view override returns (uint256) {
        return Math.mulDiv(assets, totalSupply() + 1, assetsAtExit() + 1, Math.Rounding.Ceil);
    }

    function previewRedeem(uint256 shares) public view override returns (uint256) {
        return Math.mulDiv(shares, assetsAtExit() + 1, totalSupply() + 1);
    }

    function withdraw(uint256 assets, address receiver, address owner) public override returns (uint256) {
        claim();
        return super.withdraw(assets, receiver, owner);
    }

    function redeem(uint256 shares, address receiver, address owner) public override returns (uint256) {
        claim();
        return super.redeem(shares, receiver, owner);
    }

    /// Anybody can name the hotkey to which a swap has moved the stake.
    function follow(bytes32 next) external {
        require(staked() + free() + ROUNDING < lastStake, "the stake has not moved");
        hotkey = next;
        require(staked() + ROUNDING >= lastStake, "the stake is not with this hotkey");
    }

    function staked() public view returns (uint256) {
        return STAKING.getStake(hotkey, coldkey, ROOT) * RAO;
    }

    /// Reverts after the validator has swapped its hotkey, so that nobody gets shares of a vault that seems empty.
    function held() private view returns (uint256) {
        uint256 tao = staked() + free();
        require(tao + ROUNDING >= lastStake, "the stake has moved; call follow");
        return tao + super.totalAssets();
    }

    /// What is left in a vault without holders goes to the next one.
    function assetsAtEntry() private view returns (uint256) {
        if (totalSupply() == 0) return 0;
        return totalAssets() + Math.min(RootDividends.hidden(hotkey, staked()), staked() / 100);
    }

    function assetsAtExit() private view returns (uint256) {
        (, uint256 claimable) = RootDividends.visible(hotkey, coldkey);
        return held() + claimable;
    }

    /// The chain pays out a stake that has become too small.
    function free() private view returns (uint256) {
        return address(this).balance - EXISTENTIAL_DEPOSIT;
    }

    function _deposit(address caller, address receiver, uint256 assets, uint256 shares) internal override {
        // The first holder could make a share so expensive by a gift that rounding takes the deposits of others.
        require(shares >= 1e6, "the deposit buys too few shares");
        // The premium does not cover several epochs, which runtime 425 can hide until somebody claims.
        claim();
        require(totalSupply() == 0 || convertToAssets(shares) <= assets, "dividends are waiting; call claim first");

        super._deposit(caller, receiver, assets, shares);
        WrappedTao(asset()).withdraw(super.totalAssets());
        STAKING.addStake(hotkey, free() / RAO, ROOT);
        lastStake = staked();
    }

    function _withdraw(address caller, address receiver, address owner, uint256 assets, uint256 shares)
        internal
        override
    {
        uint256 missing = Math.saturatingSub(assets, super.totalAssets() + free());
        if (missing > 0) STAKING.removeStake(hotkey, Math.ceilDiv(missing, RAO), ROOT);
        WrappedTao(asset()).deposit{value: free()}();
        lastStake = staked();
        super._withdraw(caller, receiver, owner, assets, shares);
    }
}
