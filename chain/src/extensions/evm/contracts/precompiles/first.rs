//! The precompiles of taonet 0.1.0.
//!
//! In that version a call of any other function reverted, and the addresses above [`LAST_ADDRESS`] were ordinary
//! accounts. Its stored blocks must give the same results when they are executed again. So a network has more only if
//! its runtime or its parameter `all_precompiles` says so.

use crate::{ledger::added_params, state::StateRead};

/// The highest address of a precompile in that version.
pub(crate) const LAST_ADDRESS: u16 = 0x80d;

/// Whether a network has only these precompiles.
pub(crate) fn is_all(state: &dyn StateRead) -> bool {
    !added_params::runtime(state).all_precompiles && !added_params::network(state).all_precompiles
}

/// Whether a function is one of these.
pub(super) fn has(address: u16, signature: &str) -> bool {
    FUNCTIONS.iter().any(|(precompile, signatures)| {
        *precompile == address && signatures.split_whitespace().any(|listed| listed == signature)
    })
}

/// The address of each precompile, with the signatures of its functions.
#[rustfmt::skip]
const FUNCTIONS: &[(u16, &str)] = &[
    (0x402, "
        verify(bytes32,bytes32,bytes32,bytes32)"),
    (0x403, "
        verify(bytes32,bytes32,bytes32,bytes32)"),
    (0x800, "
        transfer(bytes32)"),
    (0x802, "
        getUidCount(uint16) getStake(uint16,uint16) getRank(uint16,uint16) getTrust(uint16,uint16)
        getConsensus(uint16,uint16) getDividends(uint16,uint16) getVtrust(uint16,uint16) getIsActive(uint16,uint16)
        getIncentive(uint16,uint16) getEmission(uint16,uint16) getLastUpdate(uint16,uint16)
        getValidatorStatus(uint16,uint16) getAxon(uint16,uint16) getHotkey(uint16,uint16) getColdkey(uint16,uint16)"),
    (0x803, "
        getServingRateLimit(uint16) getMinDifficulty(uint16) getMaxDifficulty(uint16) getDifficulty(uint16)
        getWeightsVersionKey(uint16) getWeightsSetRateLimit(uint16) getAdjustmentAlpha(uint16)
        getMaxWeightLimit(uint16) getImmunityPeriod(uint16) getMinAllowedWeights(uint16) getKappa(uint16)
        getRho(uint16) getActivityCutoff(uint16) getActivityCutoffFactor(uint16) getMinBurn(uint16) getMaxBurn(uint16)
        getBondsMovingAverage(uint16) getLiquidAlphaEnabled(uint16) getYuma3Enabled(uint16)
        getBondsResetEnabled(uint16) getAlphaSigmoidSteepness(uint16) getNetworkRegistrationAllowed(uint16)
        getNetworkPowRegistrationAllowed(uint16) getCommitRevealWeightsEnabled(uint16)
        getCommitRevealWeightsInterval(uint16) getAlphaValues(uint16) getNetworkRegistrationBlock(uint16)"),
    (0x804, "
        burnedRegister(uint16,bytes32) registerLimit(uint16,bytes32,uint64)
        setWeights(uint16,uint16[],uint16[],uint64) commitWeights(uint16,bytes32)
        revealWeights(uint16,uint16[],uint16[],uint16[],uint64)
        serveAxon(uint16,uint32,uint128,uint16,uint8,uint8,uint8,uint8)
        serveAxonTls(uint16,uint32,uint128,uint16,uint8,uint8,uint8,uint8,bytes)
        servePrometheus(uint16,uint32,uint128,uint16,uint8)"),
    (0x805, "
        addStake(bytes32,uint256,uint256) removeStake(bytes32,uint256,uint256) burnAlpha(bytes32,uint256,uint256)
        addStakeLimit(bytes32,uint256,uint256,bool,uint256) removeStakeLimit(bytes32,uint256,uint256,bool,uint256)
        removeStakeFull(bytes32,uint256) removeStakeFullLimit(bytes32,uint256,uint256)
        moveStake(bytes32,bytes32,uint256,uint256,uint256) transferStake(bytes32,bytes32,uint256,uint256,uint256)
        getStake(bytes32,bytes32,uint256) getTotalAlphaStaked(bytes32,uint256) getTotalHotkeyStake(bytes32)
        getTotalColdkeyStake(bytes32) getTotalColdkeyStakeOnSubnet(bytes32,uint256)
        getAlphaStakedValidators(bytes32,uint256) getNominatorMinRequiredStake()"),
    (0x808, "
        getAlphaPrice(uint16) getMovingAlphaPrice(uint16) getSumAlphaPrice() getTaoInPool(uint16)
        getAlphaInPool(uint16) getAlphaOutPool(uint16) getAlphaIssuance(uint16) getSubnetVolume(uint16)
        getTaoInEmission(uint16) getAlphaInEmission(uint16) getAlphaOutEmission(uint16) getSubnetMechanism(uint16)
        getEMAPriceHalvingBlocks(uint16) getRootNetuid() getTaoWeight() getCKBurn() simSwapTaoForAlpha(uint16,uint64)
        simSwapAlphaForTao(uint16,uint64)"),
    (0x80c, "
        addressMapping(address)"),
];
