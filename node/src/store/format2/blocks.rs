//! Converts the blocks, results and checkpoints of database format 2 to format 4.
//!
//! Four calls and one event have gained fields. A converted transaction keeps its id in its receipt and in the index,
//! but no longer matches its signature.

use super::state::split;
use crate::store::{CheckpointInfo, Results, columns::encode};
use borsh::BorshDeserialize;
use std::io;
use taonet_chain::{Block, Call, Certificate, CommittedBlock, Event, Transaction};
use taonet_subnets::amount::{Alpha, Tao};

/// Stands for both amounts of [`Event::RootClaimed`], which format 2 did not record. It is far above the supply.
pub(crate) const NOT_RECORDED: u64 = u64::MAX;

// The first byte of the borsh encoding of these calls, and of the event `RootClaimed`.
const UNSTAKE_ALL: u8 = 15;
const UNSTAKE_ALL_ALPHA: u8 = 16;
const MOVE_STAKE: u8 = 17;
const TRANSFER_STAKE: u8 = 18;
const DEV_IMPERSONATE: u8 = 152;
const ROOT_CLAIMED: u8 = 90;

/// Converts a value of the column `blocks`.
pub(super) fn block(mut old: &[u8]) -> io::Result<Vec<u8>> {
    let (header, evidence) = BorshDeserialize::deserialize(&mut old)?;
    let block = Block { header, evidence, transactions: list(&mut old, transaction)? };
    Ok(encode(&CommittedBlock { block, certificate: Certificate::try_from_slice(old)? }))
}

/// Converts a value of the column `results`.
pub(super) fn results(mut old: &[u8]) -> io::Result<Vec<u8>> {
    Ok(encode(&Results { receipts: Vec::deserialize(&mut old)?, events: list(&mut old, event)? }))
}

/// Reads the file `about` of a checkpoint. Leaves out the waiting transactions that no longer match their signatures.
pub(in crate::store) fn checkpoint_info(mut old: &[u8]) -> io::Result<CheckpointInfo> {
    let (name, head, clock_ms) = BorshDeserialize::deserialize(&mut old)?;
    let transactions = list(&mut old, transaction)?.into_iter().filter(Transaction::verify).collect();

    // Fails if any bytes are left over.
    <()>::try_from_slice(old)?;
    Ok(CheckpointInfo { name, head, clock_ms, transactions })
}

/// Reads a borsh list: its length, and then each item. Like the functions below, it advances `old` past what it reads.
fn list<T>(old: &mut &[u8], item: fn(&mut &[u8]) -> io::Result<T>) -> io::Result<Vec<T>> {
    (0..u32::deserialize(old)?).map(|_| item(old)).collect()
}

fn transaction(old: &mut &[u8]) -> io::Result<Transaction> {
    // The signer, the nonce, the genesis, the first and the last block, and the tip.
    let mut new = take(old, 32 + 8 + 32 + 8 + 8 + 8)?;

    // An impersonation wraps another call. Copy its tag and its account, and convert the call inside.
    if old.first() == Some(&DEV_IMPERSONATE) {
        new.extend(take(old, 1 + 32)?);
    }

    // Four calls have gained `min_received` as their last field. The sums are the lengths of the tag and the old
    // fields.
    let min_received = encode(&0u64);
    new.extend(match old.first().copied() {
        Some(UNSTAKE_ALL | UNSTAKE_ALL_ALPHA) => [take(old, 1 + 32)?, min_received].concat(),
        Some(MOVE_STAKE | TRANSFER_STAKE) => [take(old, 1 + 32 + 32 + 2 + 2 + 8)?, min_received].concat(),
        _ => encode(&Call::deserialize(old)?),
    });

    // The signature comes last.
    Transaction::try_from_slice(&[new, take(old, 64)?].concat())
}

fn event(old: &mut &[u8]) -> io::Result<Event> {
    if old.first() != Some(&ROOT_CLAIMED) {
        return Event::deserialize(old);
    }

    let (_, coldkey) = <(u8, _)>::deserialize(old)?;
    Ok(Event::RootClaimed { coldkey, tao: Tao::new(NOT_RECORDED), alpha: Alpha::new(NOT_RECORDED) })
}

fn take(old: &mut &[u8], bytes: usize) -> io::Result<Vec<u8>> {
    let (taken, rest) = split(old, bytes)?;
    *old = rest;
    Ok(taken.to_vec())
}
