//! Copies what the rules after runtime 425 need: the emission gate, the splits and reservoirs, the subnet's consensus,
//! its ways to register, and liquid alpha's last consensus. [`super::baskets`] copies the baskets.

use super::{conversion::note_clamped, source::Source};
use taonet_chain::{
    Genesis,
    extrinsic::codec::{Decode, Encode},
    genesis::{
        GenesisSubnet, ParamTexts,
        fork::{ForkCollateral, ForkRecord},
        history::changed,
    },
    ledger::epochs::Mechanism,
    params::{AddedSubnetParams, Param, ParamId, runtimes::Runtime},
};
use taonet_subnets::amount::{Alpha, Tao};

/// Whether a runtime has a rule.
type Rule = fn(&Runtime) -> bool;

const GATE: Rule = |runtime| runtime.emission_gate;
const SPLIT: Rule = |runtime| runtime.owner_split;
const RESERVOIRS: Rule = |runtime| runtime.reservoirs;
const NULL: Rule = |runtime| runtime.null_consensus;
const COLLATERAL: Rule = |runtime| runtime.collateral;
const LIQUID: Rule = |runtime| runtime.liquid_alpha_modes;

/// A value of an item of a rule; `None` if the fork or the source lacks the rule.
fn read<V: Decode>(chain: &Source, rule: Rule, name: &str, key: &impl Encode) -> Option<V> {
    chain.has_newer(rule, name).then(|| chain.find(name, key)).flatten()
}

/// Like [`read`], for a parameter's integer.
fn number<V: Decode + TryInto<i128>>(
    chain: &Source,
    rule: Rule,
    name: &str,
    key: &impl Encode,
) -> Option<i128> {
    read::<V>(chain, rule, name, key).map(|value| value.try_into().unwrap_or(i128::MAX))
}

/// Adds the values that differ from their parameters' defaults.
fn set(chain: &Source, params: &mut ParamTexts, values: &[(ParamId, Option<i128>)]) {
    let value = |id| values.iter().find(|(own, _)| *own == id)?.1;
    note_clamped(chain, value);
    params.extend(changed(value, |id| Param::by_id(id).map(|param| param.default)));
}

/// Adds a stored value of the emission, unless it is 0.
fn store(params: &mut ParamTexts, name: &str, value: Option<u128>) {
    params.extend(value.filter(|value| *value > 0).map(|value| (name.to_owned(), value.into())));
}

/// The TAO that waits to enter a subnet's pool.
pub(super) fn tao_reservoir(chain: &Source, netuid: u16) -> Tao {
    Tao::new(read(chain, RESERVOIRS, "Swap.BalancerTaoReservoir", &netuid).unwrap_or_default())
}

/// Adds the parameters of the network, of every subnet's emission, and of the subnet `forked`.
pub(super) fn add_settings(chain: &Source, genesis: &mut Genesis, forked: u16) {
    // Version 0.1.0 of taonet has a fixed limit, and does not show it.
    let is_shown = !chain.is_taonet() || chain.has("MaxMechanismCount");
    let most_mechanisms = is_shown.then(|| chain.find::<u8>("MaxMechanismCount", &())).flatten();
    let network = [
        (ParamId::emission_bar_rank, number::<u16>(chain, GATE, "EmissionBarRank", &())),
        (ParamId::emission_bar_quantile, number::<u128>(chain, GATE, "EmissionBarQuantile", &())),
        (ParamId::emission_gate_exponent, number::<u128>(chain, GATE, "EmissionGateExponent", &())),
        (ParamId::split_rate_limit, number::<u64>(chain, SPLIT, "SubnetEmissionWeightsRateLimit", &())),
        (ParamId::max_mechanism_count, most_mechanisms.map(i128::from)),
    ];
    set(chain, &mut genesis.params, &network);
    store(&mut genesis.params, "emission_gate_bar", read(chain, GATE, "EmissionGateBar", &()));
    for subnet in &mut genesis.subnets {
        let netuid = subnet.netuid;
        let amount = |rule, name| read::<u64>(chain, rule, name, &netuid).map(u128::from);
        store(&mut subnet.params, "tao_reservoir", Some(tao_reservoir(chain, netuid).units().into()));
        store(&mut subnet.params, "alpha_reservoir", amount(RESERVOIRS, "Swap.BalancerAlphaReservoir"));
        store(&mut subnet.params, "owner_cut_accrued", amount(SPLIT, "SubnetOwnerCutAccrued"));
        add_split(chain, subnet, netuid == forked);
        if netuid == forked {
            add_choices(chain, subnet);
        }
    }
}

/// A source without splits leaves it to the genesis to convert the owner's cut.
fn add_split(chain: &Source, subnet: &mut GenesisSubnet, is_forked: bool) {
    const NAME: &str = "SubnetEmissionWeights";
    if !chain.has_newer(SPLIT, NAME) {
        return;
    }
    // Naming a part keeps the genesis from converting the cut.
    subnet.params.insert("split_owner".to_owned(), AddedSubnetParams::DEFAULT.split_owner.into());
    let Some(parts) = chain.find::<Vec<u64>>(NAME, &subnet.netuid) else { return };
    let [burn, recycle, owner, validator, miner] = parts[..] else { return chain.refuse(NAME) };
    let ids = [ParamId::split_burn, ParamId::split_recycle, ParamId::split_owner, ParamId::split_validator];
    let values = ids.into_iter().zip([burn, recycle, owner, validator].map(|part| Some(part.into())));
    set(chain, &mut subnet.params, &Vec::from_iter(values));
    if is_forked && [burn, recycle, owner, validator].into_iter().fold(miner, u64::saturating_add) < u64::MAX
    {
        chain.note(
            "The subnet's split has a part that taonet lacks, such as Gamma. Miners get it here.".to_owned(),
        );
    }
}

/// Adds what the owner of a subnet has chosen.
fn add_choices(chain: &Source, subnet: &mut GenesisSubnet) {
    let netuid = subnet.netuid;
    let variant = |rule, name, count| {
        chain.has_newer(rule, name).then(|| i128::from(chain.variant(name, &netuid, count)))
    };
    // Older runtimes have the switch of the proof of work too, but without effect.
    let has_work = chain.has_newer(|runtime| runtime.work_registration, "LastPowRegistrationBlock");
    let works = has_work.then(|| chain.get::<bool>("NetworkPowRegistrationAllowed", &netuid));
    let consensus = variant(NULL, "SubnetEpochConsensus", 2);
    let choices = [
        (ParamId::epoch_consensus, consensus),
        (ParamId::liquid_alpha_consensus_mode, variant(LIQUID, "LiquidAlphaConsensusMode", 3)),
        (ParamId::collateral_lock_share, number::<u16>(chain, COLLATERAL, "CollateralLockShare", &netuid)),
        (ParamId::collateral_drain_ratio, number::<u128>(chain, COLLATERAL, "CollateralDrainRatio", &netuid)),
        (ParamId::pow_registration_allowed, works.map(i128::from)),
    ];
    set(chain, &mut subnet.params, &choices);
    // Under Null the source shows one validator. The genesis has the number for Yuma, and saves it as the switch does.
    if let Some(saved) = read::<u16>(chain, NULL, "SavedYumaMaxAllowedValidators", &netuid) {
        subnet.params.insert("max_allowed_validators".to_owned(), saved.into());
    }
}

/// Adds the state of the forked subnet to its table.
pub(super) fn add_state(chain: &Source, genesis: &Genesis, record: &mut ForkRecord) {
    let netuid = record.netuid;
    let Some(subnet) = genesis.subnets.iter().find(|subnet| subnet.netuid == netuid) else { return };
    let indices = (0..=u8::MAX)
        .take(record.mechanisms.len() + 1)
        .filter_map(|number| Mechanism { netuid, number }.index());
    record.consensus =
        indices.filter_map(|index| read(chain, LIQUID, "ConsensusByMechanism", &index)).collect();
    record.last_yuma_epoch = read(chain, NULL, "LastYumaStepBlock", &netuid);
    let burned = read(chain, |runtime| runtime.takeover_by_leader, "AlphaAssets.AlphaBurned", &netuid);
    record.burned = burned.map(Alpha::new);
    for (uid, neuron) in (0..).zip(&subnet.neurons) {
        let key = (netuid, neuron.hotkey, neuron.coldkey);
        let entry = read::<(u64, u128, u64, u64)>(chain, COLLATERAL, "MinerCollateral", &key);
        record.collateral.extend(entry.map(|(locked, drain_ratio, min_locked, earned)| ForkCollateral {
            uid,
            locked: Alpha::new(locked),
            drain_ratio: drain_ratio.to_string(),
            min_locked,
            earned: Alpha::new(earned),
        }));
    }
    let is_suspended = |parent: &_| {
        read::<()>(chain, |runtime| runtime.suspended_parents, "ChildkeyThresholdSuspended", parent).is_some()
    };
    let parents = subnet.history.iter().flat_map(|history| &history.children).map(|link| link.parent);
    record.suspended = Vec::from_iter(std::collections::BTreeSet::from_iter(parents.filter(is_suspended)));
}
