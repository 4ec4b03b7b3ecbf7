//! Subtensor's storage items that taonet does not declare, and that change no amount that a fork pays. A fork warns
//! of other unknown items, but not of these.

/// The names, without the pallet `SubtensorModule`. A final `*` stands for any text.
const HARMLESS: [&str; 10] = [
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
    // How a basket is divided among its stakers, whom a fork merges. And a constant part of the issuance.
    "DeferredBasket* IssuanceAccountingGap",
    // Only the flow gate and lending read these.
    "FlowBurnBonusBps FlowCoverCapBps FlowGateTemperature FlowLockBonusBps FlowPendingCoverBps FlowShortMinHold \
     FlowStartBlock",
    // What becomes of Gamma's part of a split, which has a note of its own.
    "PendingGammaEmission SubnetGammaPrice UnconvertedGammaEmission",
    // The fork reads these with `Source::counter` or `Source::setting`, and applies them or adds a note.
    "AlphaShareEpoch AlphaSharePoolEpoch FlowDecayCheckpoint FlowDecayRate FlowGateEnabled FlowMaturityCheckpoint \
     FlowMaturityRate PriceGateEnabled Swap.DefaultFeeRateStore TaoInRefundDeploymentBlock",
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
