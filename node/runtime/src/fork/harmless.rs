//! Subtensor's storage items that taonet does not declare, and that change no amount that a fork pays. A fork warns
//! of other unknown items, but not of these.

/// The names, without the pallet `SubtensorModule`. A final `*` stands for any text.
const HARMLESS: [&str; 7] = [
    // Migrations.
    "AlphaMapLastKey AlphaV2MapLastKey HasMigrationRun Swap.HasMigrationRun",
    // Indices, cursors, and records of the past.
    "AlphaAssets.AlphaRecycled AutoStakeDestinationColdkeys ColdkeyGammaHotkeys Commitments.TimelockRevealCursor \
     LastOwnerHotkey* LoadedEmission StakingColdkeys UsedWork",
    // Records of net flow, of the stakers' yield, and of what was burned or recycled.
    "FlowNet FlowNetLast MinerBurnedAuto* StakerYieldHalfLifeBlocks SubnetCumulativeTaoEmission \
     SubnetStakerYield* TaoBurned* TaoRecycled* TotalTaoRecycled",
    // Limits and fees of transactions. The fast price also decides when a basket settles, but not what it gets.
    "BasketLiveAlpha BasketRows* BasketSell* BasketTrade* StakeMoveCooldownUntil SubnetBasketLiveAlpha \
     SubnetBasketSellRate SubnetFastMovingPrice TransactionFeeParameters.* TransactionKeyLastBlock",
    // Keys, and who may act for them.
    "ColdkeySwap* HashedAccounts.* HotkeyDisassociatedAt HotkeySwapBasketCredits MechWeightDelegate* PqKeys.* \
     SubnetLeaseTerminationHotkey",
    // Features that no epoch reads.
    "Commitments.Channel* Commitments.CommitBurnSequence Ethereum.* NetworkRegistrationEscrow \
     RandomnessCollectiveFlip.*",
    // The fork reads these with `Source::counter`, and applies them.
    "AlphaShareEpoch AlphaSharePoolEpoch TaoInRefundDeploymentBlock",
];

/// Whether `Pallet.Item` is harmless.
pub(super) fn is_harmless(name: &str) -> bool {
    let name = name.trim_start_matches("SubtensorModule.");
    let mut patterns = HARMLESS.iter().flat_map(|group| group.split(' '));
    patterns.any(|pattern| match pattern.strip_suffix('*') {
        Some(prefix) => name.starts_with(prefix),
        None => name == pattern,
    })
}
