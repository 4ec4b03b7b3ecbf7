//! Converts the state of database format 2 to format 4.
//!
//! This works on bytes and names tables by their numbers, because both formats are frozen. The tables that are not
//! named here are the same in both.
//!
//! `write_states` in `format2.rs` calls `Converter::entries` for every key of the last state, and then
//! `Converter::undo` for each block from the newest backwards. The result is hashed into the new state root, so all
//! nodes must get the same bytes. Values are borsh: 32 bytes are a hash or an account, 2 bytes in a key are a netuid,
//! and a 0 byte is `None` or `false`. `Lock`, `SafeFloat` and `SharePool` are today's types, so a change to their
//! encoding changes this migration too.

use crate::store::columns::encode;
use borsh::BorshDeserialize;
use std::{collections::BTreeMap, io};
use taonet_chain::state::{Changes, Overlay, StateRead};
use taonet_subnets::{
    amount::Alpha,
    locks::Lock,
    share_pool::{SafeFloat, SharePool},
};

// The numbers of the tables. The first byte of a key is the number of its table.
const SETTINGS: u8 = 1;
const NETWORK_PARAMS: u8 = 20;
const RECENT_BLOCKS: u8 = 24;
const SUBNET_STATES: u8 = 31;
const COLDKEY_SWAPS: u8 = 39;
const STAKING: u8 = 72;
const STAKE_POOLS: u8 = 74;
const STAKE_SHARES: u8 = 75;
const ASSOCIATIONS: u8 = 79;
const ROOT_CLAIMED: u8 = 81;
const HOTKEY_LOCKS: u8 = 94;
const LOCK_ORDER: u8 = 96;
const CANDIDATES: u8 = 132;
const GOVERNANCE: u8 = 140;

type Entries = BTreeMap<Vec<u8>, Vec<u8>>;

/// Converts the entries of a state and of the states before it.
pub(super) struct Converter {
    /// The value of the new counter: one more than the highest number in `STAKING`. Format 2 counted for each coldkey,
    /// and format 4 has one counter for all.
    associations: u32,
    /// The subnet and hotkey of the share pool that was converted last. Its shares need not convert it again.
    last_pool: Vec<u8>,
}

impl Converter {
    pub(super) fn of(state: &dyn StateRead) -> io::Result<Converter> {
        let mut associations = 0;
        for (_, number) in state.scan(&[STAKING]) {
            associations = u32::try_from_slice(&number)?.saturating_add(1).max(associations);
        }
        Ok(Converter { associations, last_pool: Vec::new() })
    }

    /// The new entries that follow from the old entry under `key`, or from its absence.
    pub(super) fn entries(&mut self, old: &dyn StateRead, key: &[u8]) -> io::Result<Entries> {
        let (table, rest) = key.split_first().ok_or(io::ErrorKind::InvalidData)?;
        let mut new = Entries::new();

        // A new pool entry depends on the old pool and on all its shares, so a key of either table converts the
        // pool.
        if let STAKE_POOLS | STAKE_SHARES = *table {
            let (pool, _) = split(rest, 2 + 32)?;
            if self.last_pool != pool {
                self.last_pool = pool.to_vec();
                new.extend(share_pool(old, pool)?.map(|value| ([&[STAKE_POOLS], pool].concat(), value)));
            }
        }

        let Some(value) = old.get(key) else { return Ok(new) };
        let value = match *table {
            // `RECENT_BLOCKS` has other keys now. It held three hashes for proofs of work, and fills again by itself.
            STAKE_POOLS | RECENT_BLOCKS => return Ok(new),
            // The sudo key has moved to `GOVERNANCE`, where it has no successor and no guardian.
            SETTINGS => {
                let (genesis_and_dev, rest) = split(&value, 32 + 1)?;
                let (sudo, rest) = split(rest, 32)?;
                new.insert(vec![GOVERNANCE], [sudo, &[0, 0]].concat());
                if self.associations > 0 {
                    new.insert(vec![ASSOCIATIONS], encode(&self.associations));
                }
                [genesis_and_dev, rest].concat()
            }
            NETWORK_PARAMS => network_params(&value)?,
            // The next three tables have gained a last field. A subnet's `recycled_and_paid` begins at 0.
            SUBNET_STATES => [value, encode(&Alpha::ZERO)].concat(),
            // The successor in a coldkey swap has not `accepted`.
            COLDKEY_SWAPS => [value, encode(&false)].concat(),
            // The next block lowers `least_stake` to the candidate's stake.
            CANDIDATES => [value, encode(&u64::MAX)].concat(),
            // This amount is signed now.
            ROOT_CLAIMED => encode(&i128::try_from(u128::try_from_slice(&value)?).unwrap_or(i128::MAX)),
            // Each lock also gets an entry in the new index `LOCK_ORDER`, which sorts the largest lock first.
            HOTKEY_LOCKS => {
                let lock = Lock::try_from_slice(&value)?;
                let (netuid, hotkey_and_mode) = split(rest, 2)?;
                let place = u64::MAX - lock.mass.units().max(lock.conviction.to_u64());
                new.insert(
                    [&[LOCK_ORDER], netuid, &place.to_be_bytes(), hotkey_and_mode].concat(),
                    Vec::new(),
                );
                value
            }
            _ => value,
        };

        new.insert(key.to_vec(), value);
        Ok(new)
    }

    /// Takes `old` back by one block with its undo record, and returns the converted record.
    pub(super) fn undo(&mut self, old: &mut Overlay<'_>, undo: Changes) -> io::Result<Changes> {
        let keys: Vec<Vec<u8>> = undo.keys().cloned().collect();

        // The converted record removes the entries from after the block, and then puts back those from before it.
        let mut new: Changes =
            self.converted_entries(old, &keys)?.into_keys().map(|key| (key, None)).collect();

        for (key, value) in undo {
            match value {
                Some(value) => old.put(key, value),
                None => old.remove(key),
            }
        }

        new.extend(self.converted_entries(old, &keys)?.into_iter().map(|(key, value)| (key, Some(value))));
        Ok(new)
    }

    /// The new entries that follow from all these old keys.
    fn converted_entries(&mut self, old: &dyn StateRead, keys: &[Vec<u8>]) -> io::Result<Entries> {
        self.last_pool.clear();

        let mut new = Entries::new();
        for key in keys {
            new.extend(self.entries(old, key)?);
        }
        Ok(new)
    }
}

/// Converts a share pool, which now also stores the sum of its shares. `key` is its subnet and its hotkey. Returns
/// `None` for an empty pool.
fn share_pool(old: &dyn StateRead, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
    let stored = old.get(&[&[STAKE_POOLS], key].concat()).map(|bytes| borsh::from_slice(&bytes));
    let (value, denominator) = stored.transpose()?.unwrap_or_default();

    let shares =
        old.scan(&[&[STAKE_SHARES], key].concat()).map(|(_, share)| SafeFloat::try_from_slice(&share));
    let pool = SharePool::with_shares(value, denominator, &shares.collect::<io::Result<Vec<_>>>()?);

    Ok(if pool == SharePool::default() { None } else { Some(encode(&pool)) })
}

/// Inserts the nine parameters that format 4 has added. Their values keep the rules as they were.
fn network_params(old: &[u8]) -> io::Result<Vec<u8>> {
    // The old parameters are cut into three parts, each named after the number of its last parameter.
    let (up_to_1041, rest) = split(old, 282)?;
    let (up_to_1052, up_to_1066) = split(rest, 3)?;

    let commitment_space = 3_100u32;
    let payout_rule = 0u8;
    let exact_lock_sums = false;
    // From `voting_period` to `guard_period`.
    let governance: [u64; 6] = [50_400, 14_400, 10_000_000_000, 2_628_000, 7_200, 7_200];

    let [space, rules, governance] =
        [encode(&commitment_space), encode(&(payout_rule, exact_lock_sums)), encode(&governance)];
    Ok([up_to_1041, &space, up_to_1052, &rules, up_to_1066, &governance].concat())
}

pub(super) fn split(bytes: &[u8], at: usize) -> io::Result<(&[u8], &[u8])> {
    bytes.split_at_checked(at).ok_or_else(|| io::ErrorKind::UnexpectedEof.into())
}
