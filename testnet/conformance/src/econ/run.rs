//! Replays block sequences (*runs*) that were recorded from subtensor, and compares the results with this chain.
//!
//! A run starts from an empty network of runtime 425. In each of its blocks, in this order:
//! 1. the block step (the chain's `on_initialize`) runs, except in block 0. Epochs are not recomputed: their outcome is
//!    taken from the recording. Only each epoch's height and total alpha are compared;
//! 2. the users' calls are executed through `dispatch`, and each result is compared. If the recording tool wrote to the
//!    state directly, [`taonet_chain::conformance`] repeats that write. A take outside its range needs [`take_guard`];
//! 3. the state is compared, if the run recorded it for this block;
//! 4. the ledger's invariants are checked. If a subnet's pool was written directly, the TAO and alpha
//!    totals of that subnet are not checked.
//!
//! One block is one case. A run stops at the first block that differs, because the difference would carry over into all
//! later blocks.
//!
//! `econ.rs` calls `run` for each file that has a list `steps`. `RunState::block` goes through the list above, and
//! `ops.rs` turns the recorded operations into calls and writes. `case.equal` only notes a difference, and the block
//! goes on. An `Err` means that the recording cannot be run, and ends the block.
//!
//! The recording names accounts by number; `record::account` gives the ID for a number. The names in `results!` and the
//! order of the columns in `TABLES` are those of the recorded files.

use super::{
    ops::{call, set},
    take_guard,
};
use crate::{
    Case, Cases, Fallible,
    record::{Fields, Recorded, Results, account, object, read, results},
};
use serde::Deserialize;
use serde_json::{Map, Value};
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use taonet_chain::{
    AccountId, BlockContext, Event, Genesis, Hash, MainnetOptions, Violation,
    conformance::{Write, record_epoch, write},
    dispatch,
    ledger::{
        accounts, claims,
        epochs::Earnings,
        issuance, locks, neurons, params, stakes,
        subnets::{self, SubnetState},
    },
    memory::MemoryChain,
    params::runtimes::Runtime,
    query,
    state::{Overlay, StateRead},
    step::{StepEvent, step_observed},
    violations,
};
use taonet_subnets::amount::Alpha;

/// The author of all blocks of every run.
const AUTHOR: u64 = 12_345;

/// A block of a run. A file leaves out blocks in which nothing was recorded.
#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Step {
    block: u64,
    /// The epochs that the block step ran, by ascending netuid.
    #[serde(default)]
    epochs: Vec<Value>,
    /// The operations after the block step, in order.
    #[serde(default)]
    ops: Vec<Value>,
    /// The state at the end of the block.
    state: Option<Value>,
}

/// Replays a file of blocks.
pub(super) fn run(cases: &mut Cases<'_>, root: &Map<String, Value>) -> Fallible {
    if let Some((name, _)) = root.iter().find(|(name, content)| *name != "steps" && !content.is_string()) {
        return Err(format!("unexpected key {name:?}: only `steps` and comment strings are allowed").into());
    }

    let steps = Vec::<Step>::deserialize(&root["steps"])?;
    if !steps.is_sorted_by(|a, b| a.block < b.block) {
        return Err("blocks that are not in ascending order".into());
    }
    let last = steps.last().ok_or("no steps")?.block;

    // A network with only the root subnet, under the runtime of the vectors.
    let genesis = Genesis::mainnet(MainnetOptions {
        id: "run".to_owned(),
        // Operations that name no origin come from this account.
        sudo: AccountId::default(),
        authorities: vec![account(AUTHOR)],
        accounts: Vec::new(),
    })
    .with_runtime(Runtime::FIRST);
    let mut state = MemoryChain::new(&genesis)?.state;
    let mut run_state = RunState::default();
    let mut steps = steps.into_iter().peekable();

    for number in 0..=last {
        let step = steps.next_if(|step| step.block == number).unwrap_or_default();
        let mut block = Overlay::new(&state);
        let agrees =
            cases.case(&format!("block {number}"), |case| run_state.block(case, &mut block, number, &step));
        let changes = block.into_changes();
        state.apply(&changes);

        if !agrees {
            if number < last {
                cases.skip(&format!("blocks {} to {last}, because block {number} differs", number + 1));
            }
            break;
        }
    }
    Ok(())
}

/// What a run must remember besides the state of the chain.
#[derive(Default)]
struct RunState {
    /// How often each netuid was created.
    created: BTreeMap<u16, u64>,
    /// The subnets whose reserves were written directly. A direct write moves no TAO, so the balance of such a subnet's
    /// account does not match its reserve.
    unbacked: BTreeSet<u16>,
}

impl RunState {
    /// Executes a block on `state`, and compares the results with the recording.
    fn block(&mut self, case: &mut Case, state: &mut Overlay<'_>, number: u64, step: &Step) -> Fallible {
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
            compare_state(case, state, expected, "state")?;
        }

        let broken: Vec<String> = violations(state)
            .iter()
            .filter(|found| !self.is_expected(found))
            .map(ToString::to_string)
            .collect();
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
    ) -> Fallible {
        let fields = Fields::new(op, &[], false)?;
        let name: String = fields.get("op")?;

        let writes = match name.as_str() {
            // The genesis creates root.
            "create_root" => return Ok(()),
            // The results of epochs come from the record, so weights have no effect and the call is skipped.
            "set_weights" if op["result"] == "Ok" => return Ok(()),
            "set_weights" => return Err("a failing set_weights call, which is not supported".into()),
            "observe_state" => return compare_state(case, state, &op["state"], place),
            "observe_new_subnet" => {
                let netuid: u16 = fields.get("netuid")?;
                let created = self.created.get(&netuid).copied().unwrap_or_default();
                for (name, got) in new_subnet(state, netuid, created) {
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

                // A call without an origin comes from the sudo account.
                let origin = fields.get::<Option<AccountId>>("origin")?.unwrap_or_default();
                let (expected, result) = take_guard::replay(state, &call, &op["result"], |state| {
                    dispatch(state, block, &origin, &call)
                })?;
                let got = result.as_ref().map_or_else(|error| error.name(), |_| "Ok");
                case.equal(&format!("{place} result"), &expected, &got.into());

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

    /// Whether a violation is expected in a run. Direct writes to a pool break the TAO and alpha totals of its subnet.
    /// Stakes may also sum to less than the value of their share pool. This happens after a deposit into a pool with
    /// zero value but a non-zero denominator, because subtensor gives no shares for such a deposit.
    fn is_expected(&self, violation: &Violation) -> bool {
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
fn execute_step(
    case: &mut Case,
    state: &mut Overlay<'_>,
    block: &BlockContext,
    epochs: &[Value],
) -> Fallible {
    const OUTCOME: &str = "epoch_output_hotkey_incentive_dividend";
    let mut outcomes = BTreeMap::new();
    for epoch in epochs {
        let epoch = Fields::new(epoch, &[], false)?;
        let earned = |(hotkey, incentive, dividend)| Earnings { hotkey, incentive, dividend };
        let neurons: Vec<(AccountId, Alpha, u64)> = epoch.get(OUTCOME)?;
        outcomes.insert(epoch.get::<u16>("netuid")?, neurons.into_iter().map(earned).collect::<Vec<_>>());
    }

    // This takes the place of Yuma consensus in the block step.
    let replay = |state: &mut Overlay<'_>, netuid: u16, _: u64, _: Alpha| {
        let earnings = outcomes.get(&netuid).cloned().unwrap_or_default();
        record_epoch(state, netuid, &earnings);
        earnings
    };
    let mut events = Vec::new();
    step_observed(state, block, &replay, &mut events);

    let ran = events.iter().filter_map(|event| {
        let StepEvent::Took { netuid, pending } = event else { return None };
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
        Some(object(results))
    });

    case.equal("epochs", &Value::Array(epochs.to_vec()), &ran.collect());
    Ok(())
}

/// The report shows at most this many differing rows of a table.
const MAX_REPORTED: usize = 8;

/// Reads the rows of a table from the chain's state.
type Rows = fn(&dyn StateRead) -> Vec<Value>;

/// For each table: its name, the number of its key columns, and the function that reads its rows.
const TABLES: &[(&str, usize, Rows)] = &[
    ("balances", 1, |state| {
        let all = accounts::balances(state).into_iter();
        rows(all.filter(|(account, _)| !accounts::is_subnet_account(account)))
    }),
    ("delegates", 1, |state| rows(stakes::takes(state))),
    ("hotkey_totals", 2, |state| {
        let pools = stakes::all_pools(state).into_iter();
        rows(pools.map(|((netuid, hotkey), pool)| (hotkey, netuid, pool.value, pool.denominator)))
    }),
    ("stakes", 3, stake_shares),
    ("root_claimable", 2, |state| {
        rows(claims::all_rates(state).into_iter().map(|((hotkey, netuid), rate)| (hotkey, netuid, rate)))
    }),
    ("root_claimed", 3, |state| {
        let claimed = claims::all_claimed(state).into_iter();
        rows(claimed.map(|((netuid, hotkey, coldkey), claimed)| (netuid, hotkey, coldkey, claimed)))
    }),
    ("locks", 3, locked),
    ("neurons_hotkey_regblock", 1, |state| {
        rows(subnets::netuids(state).into_iter().map(|netuid| {
            let neurons = neurons::neurons(state, netuid).into_iter();
            (netuid, neurons.map(|neuron| (neuron.hotkey, neuron.registered_at)).collect::<Vec<_>>())
        }))
    }),
];

/// The tables in which a row with the value 0 is equivalent to a missing row.
const ZERO_IS_NONE: [&str; 2] = ["balances", "hotkey_totals"];

/// Compares a recorded state with the state of the chain. A recorded table lists all of its rows, and the first columns
/// of a row are its key. Each missing, additional or different row is reported with its key.
fn compare_state(case: &mut Case, state: &dyn StateRead, expected: &Value, place: &str) -> Fallible {
    for (name, expected) in expected.as_object().ok_or("a state that is not a JSON object")? {
        let place = format!("{place}.{name}");
        match name.as_str() {
            "global" => compare_fields(case, &place, expected, &global(state))?,
            "subnets" => compare_subnets(case, state, expected, &place)?,
            _ => {
                let table = TABLES.iter().find(|(table, ..)| table == name);
                let (_, key, rows) = table.ok_or_else(|| format!("unknown table {name:?}"))?;
                let zero_is_none = ZERO_IS_NONE.contains(&name.as_str());
                compare_rows(case, &place, *key, zero_is_none, expected, &rows(state))?;
            }
        }
    }
    Ok(())
}

/// Compares the fields that `expected` has.
fn compare_fields(case: &mut Case, place: &str, expected: &Value, got: &Results) -> Fallible {
    for (name, value) in expected.as_object().ok_or("not a JSON object")? {
        let found = got.iter().find(|(known, _)| known == name);
        case.equal(&format!("{place}.{name}"), value, found.map_or(&Value::Null, |(_, value)| value));
    }
    Ok(())
}

fn compare_subnets(case: &mut Case, state: &dyn StateRead, expected: &Value, place: &str) -> Fallible {
    let recorded = expected.as_array().ok_or("a `subnets` field that is not a list")?;
    let netuids = recorded.iter().map(|subnet| subnet["netuid"].clone()).collect();
    case.equal(&format!("{place}: netuids"), &netuids, &subnets::netuids(state).write());

    for (netuid, subnet) in subnets::states(state) {
        if let Some(expected) = recorded.iter().find(|recorded| recorded["netuid"] == netuid) {
            let fields = subnet_fields(state, netuid, &subnet);
            compare_fields(case, &format!("{place}[{netuid}]"), expected, &fields)?;
        }
    }
    Ok(())
}

/// Compares two lists of rows. The first `key` columns of a row are its key, and the next column is its value.
fn compare_rows(
    case: &mut Case,
    place: &str,
    key: usize,
    zero_is_none: bool,
    expected: &Value,
    got: &[Value],
) -> Fallible {
    let by_key = |rows: &[Value]| -> Fallible<BTreeMap<Vec<u64>, Value>> {
        rows.iter().map(|row| Ok((key_of(row, key)?, row.clone()))).collect()
    };

    let expected = by_key(expected.as_array().ok_or("a table that is not a list of rows")?)?;
    let got = by_key(got)?;

    // A row that only one side has is a difference, unless its value is 0 and that counts as no row.
    let differ = |key_values: &&Vec<u64>| match (expected.get(*key_values), got.get(*key_values)) {
        (Some(row), None) | (None, Some(row)) => !(zero_is_none && row[key] == 0),
        (expected, got) => expected != got,
    };
    let keys: BTreeSet<&Vec<u64>> = expected.keys().chain(got.keys()).collect();
    let differing: Vec<&Vec<u64>> = keys.into_iter().filter(differ).collect();

    for key in differing.iter().take(MAX_REPORTED) {
        let row = |rows: &BTreeMap<Vec<u64>, Value>| rows.get(*key).cloned().unwrap_or_default();
        case.equal(&format!("{place}{key:?}"), &row(&expected), &row(&got));
    }

    let more = differing.len().saturating_sub(MAX_REPORTED);
    case.equal(&format!("{place}: additional mismatched rows"), &0.into(), &more.into());
    Ok(())
}

fn key_of(row: &Value, columns: usize) -> Fallible<Vec<u64>> {
    let key = row.as_array().and_then(|row| row.get(..columns)?.iter().map(Value::as_u64).collect());
    key.ok_or_else(|| format!("{row}, which does not start with {columns} numbers").into())
}

fn rows<T: Recorded>(rows: impl IntoIterator<Item = T>) -> Vec<Value> {
    rows.into_iter().map(|row| row.write()).collect()
}

fn global(state: &dyn StateRead) -> Results {
    let totals = issuance::issuance(state);
    let held = accounts::balances(state).iter().map(|(_, held)| held.units()).fold(0, u64::saturating_add);
    results! { balances_issuance: held, total_issuance: totals.total, total_stake: totals.staked }
}

fn subnet_fields(state: &dyn StateRead, netuid: u16, subnet: &SubnetState) -> Results {
    let SubnetState { pool, pending, last, clock, .. } = subnet;
    results! {
        netuid: netuid,
        account_balance: accounts::balance(state, &accounts::subnet_account(netuid)),
        alpha_in: pool.alpha,
        alpha_in_emission: last.alpha_in,
        alpha_out: subnet.alpha_out,
        alpha_out_emission: last.alpha_out,
        blocks_since_last_step: clock.blocks_since_last_step,
        burn: subnet.burn,
        epoch_index: clock.epoch_index,
        excess_tao: last.excess,
        last_epoch_block: clock.last_epoch_block,
        miner_burned_bits: subnet.miner_burned,
        moving_price_bits: subnet.moving_price,
        pending_epoch_at: clock.pending_epoch_at,
        pending_owner_cut: pending.owner,
        pending_root_divs: pending.root,
        pending_server: pending.server,
        pending_validator: pending.validator,
        protocol_alpha: subnet.protocol_alpha,
        protocol_flow: subnet.protocol_flow,
        quote_weight: pool.quote_weight.quote(),
        root_prop_bits: subnet.root_proportion,
        root_sell_tao: last.root_sold,
        tao_in_emission: last.tao_in,
        tao_reserve: pool.tao,
        user_flow: subnet.user_flow,
        volume: subnet.volume,
    }
}

/// The fields that a run records for a newly created subnet. `created` counts how often the netuid has been used.
fn new_subnet(state: &dyn StateRead, netuid: u16, created: u64) -> Results {
    let (Some(subnet), Some(current)) = (subnets::subnet(state, netuid), subnets::state_of(state, netuid))
    else {
        return results! { netuid: None::<u16> };
    };

    results! {
        netuid: netuid,
        alpha_in: current.pool.alpha,
        emission_enabled: params::subnet(state, netuid).emission_enabled,
        last_epoch_block: current.clock.last_epoch_block,
        locked: subnet.locked,
        registered_counter: created,
        symbol: subnet.symbol,
        tao_reserve: current.pool.tao,
    }
}

fn stake_shares(state: &dyn StateRead) -> Vec<Value> {
    rows(stakes::all_shares(state).into_iter().map(|((netuid, hotkey, coldkey), share)| {
        (hotkey, coldkey, netuid, stakes::stake(state, netuid, &hotkey, &coldkey), share)
    }))
}

fn locked(state: &dyn StateRead) -> Vec<Value> {
    rows(subnets::netuids(state).into_iter().flat_map(|netuid| {
        locks::locks(state, netuid).into_iter().map(move |(coldkey, hotkey, lock)| {
            (coldkey, netuid, hotkey, lock.mass, lock.conviction, lock.last_update)
        })
    }))
}
