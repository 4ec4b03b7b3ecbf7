//! Recorded runs of the public network's code, block by block, through this chain's own block step and calls.
//!
//! A run starts from an empty network. In each of its blocks, in this order:
//! 1. the chain's block step is executed. If an epoch runs, its outcome is taken from the record. Only the height of
//!    the epoch and the alpha that was set aside for it are compared (block 0 has no step);
//! 2. the users' calls are executed through `dispatch`, and the result of each is compared; direct writes of the
//!    recorder go through [`taonet_chain::replay`];
//! 3. all state is compared, where the run recorded it;
//! 4. the invariants of economics.md section 5 are checked after every block, except those that the run itself breaks:
//!    the TAO behind a pool that was written directly, and the alpha outside it.
//!
//! One block is one case. A run ends with its first block that differs: later blocks would only repeat the difference.

use super::state;
use crate::{
    Case, Cases, Outcome,
    record::{Fields, Recorded, account, object, read, results},
};
use serde::Deserialize;
use serde_json::{Map, Value};
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use taonet_chain::{
    AccountId, BlockContext, Call, Event, Genesis, Hash, MainnetOptions, RootClaimType, Violation,
    conformance::{Write, record_epoch, write},
    dispatch,
    ledger::epochs::Earnings,
    memory::MemoryChain,
    params::{Param, Scope},
    query,
    state::Overlay,
    step::{StepEvent, step_observed},
    violations,
};
use taonet_subnets::amount::{Alpha, Tao};

/// The author of all blocks of every run.
const AUTHOR: u64 = 12_345;

/// A block of a run; blocks without any entry are left out.
#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Step {
    block: u64,
    /// The epochs that its block step ran, ascending.
    #[serde(default)]
    epochs: Vec<Value>,
    /// The operations after the block step, in order.
    #[serde(default)]
    ops: Vec<Value>,
    /// The state at the end of the block.
    state: Option<Value>,
}

/// Replays a file of blocks.
pub(super) fn run(cases: &mut Cases<'_>, root: &Map<String, Value>) -> Outcome {
    for (name, content) in root {
        if name != "steps" && !content.is_string() {
            return Err(format!("{name:?} is neither the list of steps nor a remark").into());
        }
    }
    let steps = Vec::<Step>::deserialize(&root["steps"])?;
    if !steps.is_sorted_by(|a, b| a.block < b.block) {
        return Err("its blocks are not in ascending order".into());
    }
    let last = steps.last().ok_or("it has no steps")?.block;
    // A network with only the root subnet.
    let genesis = Genesis::mainnet(MainnetOptions {
        id: "run".to_owned(),
        // The origin of operations without one.
        sudo: AccountId::default(),
        authorities: vec![account(AUTHOR)],
        accounts: Vec::new(),
    });
    let (mut state, mut history) = (MemoryChain::new(&genesis)?.state, History::default());
    let mut steps = steps.into_iter().peekable();
    for number in 0..=last {
        let step = steps.next_if(|step| step.block == number).unwrap_or_default();
        let mut block = Overlay::new(&state);
        let agrees =
            cases.case(&format!("block {number}"), |case| history.block(case, &mut block, number, &step));
        let changes = block.into_changes();
        state.apply(&changes);
        if !agrees {
            if number < last {
                cases.skip(&format!("blocks {} to {last}, as block {number} differs", number + 1));
            }
            break;
        }
    }
    Ok(())
}

/// The history of a run that its state does not show.
#[derive(Default)]
struct History {
    /// How often each netuid was created.
    created: BTreeMap<u16, u64>,
    /// The subnets whose reserves were written directly, without the TAO behind them.
    unbacked: BTreeSet<u16>,
}

impl History {
    /// Executes a block on `state` and compares everything that was recorded of it.
    fn block(&mut self, case: &mut Case, state: &mut Overlay<'_>, number: u64, step: &Step) -> Outcome {
        let block = BlockContext {
            number,
            author: Some(account(AUTHOR)),
            parent_hash: Hash(Sha256::digest(number.to_le_bytes()).into()),
        };
        if number > 0 {
            execute_step(case, state, &block, &step.epochs)?;
        }
        for (position, op) in step.ops.iter().enumerate() {
            let place = format!("ops[{position}] {}", op["op"].as_str().unwrap_or_default());
            self.execute(case, state, &block, op, &place)?;
        }
        if let Some(expected) = &step.state {
            state::compare(case, state, expected, "state")?;
        }
        let broken: Vec<String> =
            violations(state).iter().filter(|found| !self.explains(found)).map(ToString::to_string).collect();
        case.equal("invariants", &Value::Array(Vec::new()), &broken.write());
        Ok(())
    }

    /// Executes an operation and compares its result.
    fn execute(
        &mut self,
        case: &mut Case,
        state: &mut Overlay<'_>,
        block: &BlockContext,
        op: &Value,
        place: &str,
    ) -> Outcome {
        let fields = Fields::new(op, &[], false)?;
        let name: String = fields.get("op")?;
        let writes = match name.as_str() {
            // The genesis creates root.
            "create_root" => return Ok(()),
            // Epochs are recorded, so weights change nothing here; the right to set them follows from epochs.
            "set_weights" if op["result"] == "Ok" => return Ok(()),
            "set_weights" => return Err("set_weights is always Ok in a run".into()),
            "observe_state" => return state::compare(case, state, &op["state"], place),
            "observe_new_subnet" => {
                let netuid: u16 = fields.get("netuid")?;
                let created = self.created.get(&netuid).copied().unwrap_or_default();
                for (name, got) in state::new_subnet(state, netuid, created) {
                    case.equal(&format!("{place}.{name}"), fields.value(name), &got);
                }
                return Ok(());
            }
            "fund" => vec![read!(fields, Write::Fund { account: "coldkey", amount })],
            "set" => set(&fields)?,
            _ => {
                let call = call(&name, &fields)?;
                if !op["lock_cost_before"].is_null() {
                    let cost = query::lock_cost(state, block.number).write();
                    case.equal(&format!("{place} lock_cost_before"), &op["lock_cost_before"], &cost);
                }
                // Governance has no number: it is the sudo account of the network.
                let origin = fields.get::<Option<AccountId>>("origin")?.unwrap_or_default();
                let result = dispatch(state, block, &origin, &call);
                let got = result.as_ref().map_or_else(|error| error.name(), |_| "Ok");
                case.equal(&format!("{place} result"), &op["result"], &got.into());
                for event in result.unwrap_or_default() {
                    if let Event::NetworkAdded { netuid, .. } = event {
                        *self.created.entry(netuid).or_default() += 1;
                    }
                }
                return Ok(());
            }
        };
        for change in writes {
            if let Write::Pool { netuid, .. } = change {
                self.unbacked.insert(netuid);
            }
            write(state, change)?;
        }
        Ok(())
    }

    /// Whether an invariant is broken by a direct write, or by a quirk: an addition to a pool that is worth nothing but
    /// has a denominator gets no share, so the shares of its stakers may sum to less than the pool.
    fn explains(&self, violation: &Violation) -> bool {
        match violation {
            Violation::Backing { netuid, .. } | Violation::AlphaOut { netuid, .. } => {
                self.unbacked.contains(netuid)
            }
            Violation::Short { .. } => true,
            _ => false,
        }
    }
}

/// Executes the block step with the recorded outcome of each epoch, and compares what the epochs distributed.
fn execute_step(case: &mut Case, state: &mut Overlay<'_>, block: &BlockContext, epochs: &[Value]) -> Outcome {
    const OUTCOME: &str = "epoch_output_hotkey_incentive_dividend";
    let mut outcomes = BTreeMap::new();
    for epoch in epochs {
        let epoch = Fields::new(epoch, &[], false)?;
        let earned = |(hotkey, incentive, dividend)| Earnings { hotkey, incentive, dividend };
        let neurons: Vec<(AccountId, Alpha, u64)> = epoch.get(OUTCOME)?;
        outcomes.insert(epoch.get::<u16>("netuid")?, neurons.into_iter().map(earned).collect::<Vec<_>>());
    }
    let replay = |state: &mut Overlay<'_>, netuid: u16, _: u64, _: Alpha| {
        let earnings = outcomes.get(&netuid).cloned().unwrap_or_default();
        record_epoch(state, netuid, &earnings);
        earnings
    };
    let mut notes = Vec::new();
    step_observed(state, block, &replay, &mut notes);
    let ran = notes.iter().filter_map(|note| match note {
        StepEvent::Took { netuid, pending } => Some((netuid, pending)),
        _ => None,
    });
    let ran = ran.map(|(netuid, pending)| {
        let mut results = results! {
            netuid: *netuid,
            drained_owner_cut: pending.owner,
            drained_root: pending.root,
            drained_server: pending.server,
            drained_validator: pending.validator,
        };
        // The outcome was taken from the record, so it cannot differ.
        let recorded = epochs.iter().find(|epoch| epoch["netuid"] == *netuid);
        results.extend(recorded.map(|epoch| (OUTCOME, epoch[OUTCOME].clone())));
        object(results)
    });
    case.equal("epochs", &Value::Array(epochs.to_vec()), &ran.collect());
    Ok(())
}

/// The call with this name.
fn call(name: &str, op: &Fields<'_>) -> Outcome<Call> {
    use Call::*;
    Ok(match name {
        "transfer" => read!(op, Transfer { to: "dest", amount }),
        "add_stake" => read!(op, AddStake { hotkey, netuid, amount }),
        "add_stake_limit" => {
            read!(op, AddStakeLimit { hotkey, netuid, amount, limit: "limit_price", allow_partial })
        }
        "add_stake_burn" => read!(op, AddStakeBurn { hotkey, netuid, amount, limit }),
        "remove_stake" => read!(op, RemoveStake { hotkey, netuid, amount }),
        "remove_stake_limit" => {
            read!(op, RemoveStakeLimit { hotkey, netuid, amount, limit: "limit_price", allow_partial })
        }
        "remove_stake_full_limit" => read!(op, RemoveStakeFullLimit { hotkey, netuid, limit: "limit_price" }),
        "unstake_all" => read!(op, UnstakeAll { hotkey; min_received = Tao::ZERO }),
        "unstake_all_alpha" => read!(op, UnstakeAllAlpha { hotkey; min_received = Tao::ZERO }),
        "recycle_alpha" => read!(op, RecycleAlpha { hotkey, amount, netuid }),
        "burn_alpha" => read!(op, BurnAlpha { hotkey, amount, netuid }),
        "claim_root" => read!(op, ClaimRoot { subnets }),
        "set_root_claim_type" => SetRootClaimType { claim_type: claim_type(op)? },
        "move_stake" => read!(op, MoveStake {
            origin_hotkey, destination_hotkey, origin_netuid, destination_netuid, amount; min_received = Alpha::ZERO
        }),
        "transfer_stake" => read!(op, TransferStake {
            destination_coldkey, hotkey, origin_netuid, destination_netuid, amount; min_received = Alpha::ZERO
        }),
        "swap_stake" => read!(op, SwapStake { hotkey, origin_netuid, destination_netuid, amount }),
        "swap_stake_limit" => read!(
            op,
            SwapStakeLimit {
                hotkey,
                origin_netuid,
                destination_netuid,
                amount,
                limit: "limit_price",
                allow_partial
            }
        ),
        "lock_stake" => read!(op, LockStake { hotkey, netuid, amount }),
        "move_lock" => read!(op, MoveLock { destination_hotkey, netuid }),
        "set_perpetual_lock" => read!(op, SetPerpetualLock { netuid, enabled }),
        "set_reject_locked_alpha" => read!(op, SetRejectLockedAlpha { enabled }),
        "increase_take" => read!(op, IncreaseTake { hotkey, take }),
        "decrease_take" => read!(op, DecreaseTake { hotkey, take }),
        "try_associate_hotkey" => read!(op, TryAssociateHotkey { hotkey }),
        "set_coldkey_auto_stake_hotkey" => read!(op, SetColdkeyAutoStakeHotkey { netuid, hotkey }),
        "set_children" => read!(op, SetChildren { hotkey, netuid, children }),
        "set_childkey_take" => read!(op, SetChildkeyTake { hotkey, netuid, take }),
        "set_auto_parent_delegation_enabled" => read!(op, SetAutoParentDelegationEnabled { hotkey, enabled }),
        // The public network's old call for proof of work does the same for any work.
        "burned_register" | "register" => read!(op, BurnedRegister { netuid, hotkey }),
        "register_limit" => read!(op, RegisterLimit { netuid, hotkey, limit: "limit_price" }),
        "root_register" => read!(op, RootRegister { hotkey }),
        "swap_hotkey" => read!(op, SwapHotkey { hotkey, new_hotkey, netuid }),
        "swap_hotkey_v2" => read!(op, SwapHotkeyV2 { hotkey, new_hotkey, netuid, keep_stake }),
        "swap_coldkey" => read!(op, SwapColdkey { old_coldkey, new_coldkey }),
        "register_network" => read!(op, RegisterNetwork { hotkey }),
        "register_network_with_identity" => read!(op, RegisterNetworkWithIdentity { hotkey, identity }),
        "start_call" => read!(op, StartCall { netuid }),
        "root_dissolve_network" => read!(op, DissolveNetwork { netuid }),
        "set_sn_owner_hotkey" => read!(op, SetOwnerHotkey { netuid, hotkey }),
        "set_subnet_identity" => read!(op, SetSubnetIdentity { netuid, identity }),
        "set_identity" => read!(op, SetIdentity { identity }),
        "update_symbol" => read!(op, UpdateSymbol { netuid, symbol }),
        "trigger_epoch" => read!(op, TriggerEpoch { netuid }),
        "set_tempo" => set_tempo(op)?,
        _ => return Err(format!("the call {name} is not known").into()),
    })
}

fn set_tempo(op: &Fields<'_>) -> Outcome<Call> {
    let param = Param::by_name("tempo").ok_or("no such parameter")?.id;
    Ok(Call::SetParam { netuid: op.get("netuid")?, param, value: op.get::<u16>("tempo")?.into() })
}

fn claim_type(op: &Fields<'_>) -> Outcome<RootClaimType> {
    Ok(match op.get::<String>("type")?.as_str() {
        "swap" => RootClaimType::Swap,
        "keep" => RootClaimType::Keep,
        "keep_subnets" => read!(op, RootClaimType::KeepSubnets { subnets }),
        other => return Err(format!("the claim type {other:?} is not known").into()),
    })
}

/// Other names of parameters, from the public network's calls, storage and documents.
const ALIASES: &[(&str, &str)] = &[
    ("activity_cutoff_factor_milli", "activity_cutoff_factor"),
    ("bonds_reset_on", "bonds_reset_enabled"),
    ("childkey_take_increase_limit", "tx_childkey_take_rate_limit"),
    ("commit_reveal_weights_enabled", "commit_reveal_enabled"),
    ("default_take", "max_delegate_take"),
    ("delegate_take_increase_limit", "tx_delegate_take_rate_limit"),
    ("ema_price_halving_period", "ema_price_halving"),
    ("immune_neuron_limit", "immune_owner_uids_limit"),
    ("liquid_alpha_on", "liquid_alpha_enabled"),
    ("max_childkey_take", "childkey_take_max"),
    ("min_lock", "network_min_lock"),
    ("network_lock_reduction_interval", "lock_reduction_interval"),
    ("network_min_lock_cost", "network_min_lock"),
    ("network_registration_allowed", "registration_allowed"),
    ("nominator_min_required_stake_factor", "nominator_min_required_stake"),
    ("nominator_min_required_stake_factor_ppm", "nominator_min_required_stake"),
    ("owner_cut_auto_lock_enabled", "owner_cut_auto_lock"),
    ("owner_immune_neuron_limit", "immune_owner_uids_limit"),
    ("pending_childkey_cool_down", "pending_childkey_cooldown"),
    ("recycle_or_burn", "recycle_withheld"),
    ("reveal_period_epochs", "reveal_period"),
    ("subnet_emission_enabled", "emission_enabled"),
    ("swap_fee_rate", "fee_rate"),
    ("target_registrations_per_interval", "target_registrations"),
    ("transfer_toggle", "transfers_enabled"),
    ("yuma3_on", "yuma3_enabled"),
];

/// The direct writes of a `set`: a place in the state that only recorders write, or a parameter by its name here or on
/// the public network.
fn set(op: &Fields<'_>) -> Outcome<Vec<Write>> {
    let value = || Fields::new(op.value("value"), &[], false);
    let netuid = || op.get("netuid");
    Ok(vec![match op.get::<String>("param")?.as_str() {
        "pool_override" => read!(value()?, Write::Pool {
            tao: "tao_reserve", alpha: "alpha_in", alpha_out, moving_price: "moving_price_bits"; netuid = netuid()?
        }),
        "moving_price_bits" => read!(op, Write::MovingPrice { netuid, price: "value" }),
        "miner_burned_bits" => read!(op, Write::MinerBurned { netuid, fraction: "value" }),
        "burn" => read!(op, Write::Burn { netuid, price: "value" }),
        "child_edge" => read!(value()?, Write::ChildLink { parent, child, proportion; netuid = netuid()? }),
        "childkey_take" => read!(value()?, Write::ChildkeyTake { hotkey, take; netuid = netuid()? }),
        // The two rates of liquid alpha are two parameters here.
        "alpha_values" => {
            let rates = Fields::new(op.value("value"), &["low", "high"], false)?;
            return Ok(vec![
                param(op, "alpha_low", rates.value("low"))?,
                param(op, "alpha_high", rates.value("high"))?,
            ]);
        }
        name => param(op, name, op.value("value"))?,
    }])
}

fn param(op: &Fields<'_>, name: &str, written: &Value) -> Outcome<Write> {
    let param = find_param(name).ok_or_else(|| format!("the parameter {name:?} is not known"))?;
    let netuid = if param.scope == Scope::Network { None } else { Some(op.get("netuid")?) };
    // A number, a flag, or a string with either; what happens to withheld incentive has names.
    let value = match written {
        Value::Bool(flag) => Some(i128::from(*flag)),
        Value::Number(number) => number.as_i128(),
        Value::String(text) => match text.to_lowercase().as_str() {
            "recycle" => Some(1),
            "burn" => Some(0),
            other => param.parse(other),
        },
        _ => None,
    };
    let value = value.ok_or_else(|| format!("invalid value {written} for {param}"))?;
    Ok(Write::Param { netuid, param: param.id, value })
}

/// The parameter with this name, which may end with `_bits` for a raw value.
fn find_param(name: &str) -> Option<&'static Param> {
    let plain = name.strip_suffix("_bits").unwrap_or(name);
    let alias = ALIASES.iter().find(|(alias, _)| *alias == plain);
    Param::by_name(alias.map_or(plain, |(_, name)| name))
}

#[cfg(test)]
mod tests {
    use super::{ALIASES, find_param};
    use taonet_chain::params::Param;

    #[test]
    fn every_parameter_is_found_by_its_name_and_its_other_names() {
        for param in Param::all() {
            assert_eq!(find_param(param.name).map(|found| found.id), Some(param.id));
        }
        for (alias, name) in ALIASES {
            assert_eq!(find_param(alias).map(|found| found.name), Some(*name), "{alias}");
            assert!(Param::by_name(alias).is_none(), "{alias} is a name of its own");
        }
        assert_eq!(find_param("burn_increase_mult_bits").map(|found| found.name), Some("burn_increase_mult"));
    }
}
