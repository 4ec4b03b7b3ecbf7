//! The state of the chain as runs record it, and the comparison, number by number.
//!
//! A recorded table is complete: a list of rows whose first columns are the key. Missing, additional and different rows
//! are each reported by their key.

use crate::{
    Case, Outcome,
    record::{Recorded, Results, results},
};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use taonet_chain::{
    ledger::{
        accounts, claims, issuance, locks, neurons, params, stakes,
        subnets::{self, SubnetState},
    },
    state::StateRead,
};

/// How many rows of a table are reported; the first tell where to look.
const MAX_REPORTED: usize = 8;

/// The rows of a table, from the chain's state.
type Rows = fn(&dyn StateRead) -> Vec<Value>;

/// Name, number of key columns, and rows of each table.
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

/// The tables in which a row with 0 after its key means the same as no row.
const ZERO_IS_NONE: [&str; 2] = ["balances", "hotkey_totals"];

/// Compares a recorded state.
pub(super) fn compare(case: &mut Case, state: &dyn StateRead, expected: &Value, place: &str) -> Outcome {
    for (name, expected) in expected.as_object().ok_or("a state is an object of tables")? {
        let place = format!("{place}.{name}");
        match name.as_str() {
            "global" => compare_fields(case, &place, expected, &global(state))?,
            "subnets" => compare_subnets(case, state, expected, &place)?,
            _ => {
                let table = TABLES.iter().find(|(table, ..)| table == name);
                let (_, key, rows) = table.ok_or_else(|| format!("the table {name:?} is not known"))?;
                let zero_is_none = ZERO_IS_NONE.contains(&name.as_str());
                compare_rows(case, &place, *key, zero_is_none, expected, &rows(state))?;
            }
        }
    }
    Ok(())
}

/// Compares the fields that `expected` has.
fn compare_fields(case: &mut Case, place: &str, expected: &Value, got: &Results) -> Outcome {
    for (name, value) in expected.as_object().ok_or("not an object of fields")? {
        let found = got.iter().find(|(known, _)| known == name);
        case.equal(&format!("{place}.{name}"), value, found.map_or(&Value::Null, |(_, value)| value));
    }
    Ok(())
}

fn compare_subnets(case: &mut Case, state: &dyn StateRead, expected: &Value, place: &str) -> Outcome {
    let recorded = expected.as_array().ok_or("not a list of subnets")?;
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

/// Compares a list of rows by their keys.
fn compare_rows(
    case: &mut Case,
    place: &str,
    key: usize,
    zero_is_none: bool,
    expected: &Value,
    got: &[Value],
) -> Outcome {
    let by_key = |rows: &[Value]| -> Outcome<BTreeMap<Vec<u64>, Value>> {
        rows.iter().map(|row| Ok((key_of(row, key)?, row.clone()))).collect()
    };
    let (expected, got) = (by_key(expected.as_array().ok_or("not a list of rows")?)?, by_key(got)?);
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
    case.equal(&format!("{place}: further rows that differ"), &0.into(), &more.into());
    Ok(())
}

fn key_of(row: &Value, columns: usize) -> Outcome<Vec<u64>> {
    let key = row.as_array().and_then(|row| row.get(..columns)?.iter().map(Value::as_u64).collect());
    key.ok_or_else(|| format!("{row} does not start with {columns} numbers").into())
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

/// The fields that a run records of a subnet right after its creation; `created` counts how often its netuid was used.
pub(super) fn new_subnet(state: &dyn StateRead, netuid: u16, created: u64) -> Results {
    let (Some(subnet), Some(changing)) = (subnets::subnet(state, netuid), subnets::state_of(state, netuid))
    else {
        return results! { netuid: None::<u16> };
    };
    results! {
        netuid: netuid,
        alpha_in: changing.pool.alpha,
        emission_enabled: params::subnet(state, netuid).emission_enabled,
        last_epoch_block: changing.clock.last_epoch_block,
        locked: subnet.locked,
        registered_counter: created,
        symbol: subnet.symbol,
        tao_reserve: changing.pool.tao,
    }
}

fn stake_shares(state: &dyn StateRead) -> Vec<Value> {
    let shares = stakes::all_shares(state).into_iter();
    let row = |((netuid, hotkey, coldkey), share)| {
        let value = stakes::stake(state, netuid, &hotkey, &coldkey);
        Value::from_iter([
            hotkey.write(),
            coldkey.write(),
            netuid.write(),
            value.write(),
            Recorded::write(&share),
        ])
    };
    shares.map(row).collect()
}

fn locked(state: &dyn StateRead) -> Vec<Value> {
    let of_subnet = |netuid: u16| {
        locks::locks(state, netuid).into_iter().map(move |(coldkey, hotkey, lock)| {
            let key = [coldkey.write(), netuid.write(), hotkey.write()];
            let lock = [lock.mass.write(), lock.conviction.write(), lock.last_update.write()];
            Value::from_iter(key.into_iter().chain(lock))
        })
    };
    subnets::netuids(state).into_iter().flat_map(of_subnet).collect()
}
