// SPDX-License-Identifier: MIT OR Apache-2.0
pragma solidity ^0.8.24;

import {ERC20, ERC4626, Math} from "@openzeppelin/contracts/token/ERC20/extensions/ERC4626.sol";
import {ACCOUNTS, EXISTENTIAL_DEPOSIT, RAO, STAKING} from "./Precompiles.sol";
import {WrappedTao} from "./WrappedTao.sol";

/// A vault that stakes its deposits on root with one validator. Each claim of its dividends raises the price of a
/// share. Deposits and withdrawals must be at least the network's `min_stake`.
/// Unlike ERC-4626, its previews are exact only right after `claim`, because they leave out unclaimed dividends.
/// Choose a validator that is no authority: after a slash, the vault stops until somebody sends it the loss.
/// Holders can lose dividends in two ways: a deposit gets a part of those that could not be claimed yet, and after a
/// hotkey swap a stranger who gives the vault `lastStake` can make it leave the true stake behind.
contract StakedTao is ERC4626 {
    uint256 private constant ROOT = 0;
    /// A stake is a share of a pool, so it can seem a little smaller when others stake.
    uint256 private constant ROUNDING = 1000 * RAO;

    bytes32 public immutable coldkey = ACCOUNTS.addressMapping(address(this));
    bytes32 public hotkey;
    /// The stake after the last deposit or withdrawal.
    uint256 private lastStake;

    constructor(WrappedTao wtao, bytes32 validator) payable ERC20("Staked TAO", "stTAO") ERC4626(wtao) {
        require(msg.value == EXISTENTIAL_DEPOSIT, "deploy it with 500 gwei");
        hotkey = validator;
    }

    receive() external payable {}

    /// Adds the vault's part of the validator's basket to its stake. Under runtime 425, the chain does this by itself.
    function claim() public {
        if (STAKING.getUnclaimedRootTaoByHotkey(coldkey, hotkey) > 0) STAKING.claimRootWithHotkey(hotkey);
    }

    // Whoever enters or leaves claims first, so that the price of the shares includes the dividends.

    function deposit(uint256 assets, address receiver) public override returns (uint256) {
        claim();
        return super.deposit(assets, receiver);
    }

    function mint(uint256 shares, address receiver) public override returns (uint256) {
        claim();
        return super.mint(shares, receiver);
    }

    function withdraw(uint256 assets, address receiver, address owner) public override returns (uint256) {
        claim();
        return super.withdraw(assets, receiver, owner);
    }

    function redeem(uint256 shares, address receiver, address owner) public override returns (uint256) {
        claim();
        return super.redeem(shares, receiver, owner);
    }

    /// Reverts after the validator has swapped its hotkey, so that nobody gets shares of a vault that seems empty.
    function totalAssets() public view override returns (uint256) {
        uint256 held = staked() + free();
        require(held + ROUNDING >= lastStake, "the stake has moved; call follow");
        return held + super.totalAssets();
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

    /// The chain pays out a stake that has become too small.
    function free() private view returns (uint256) {
        return address(this).balance - EXISTENTIAL_DEPOSIT;
    }

    function _deposit(address caller, address receiver, uint256 assets, uint256 shares) internal override {
        // The first holder could make a share so expensive by a gift that rounding takes the deposits of others.
        require(shares >= 1e6, "the deposit buys too few shares");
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
