//! The storage items that show the chain's [`records`]: facts about the past that are kept only for clients to read.
//!
//! A network of an older revision keeps no records. There, reading an item of [`ONLY_RECORDED`] is an error, because a
//! client would mistake an empty answer for the truth. The other items are approximated from the current state.

use super::{PREFIX_BYTES, raw_prefix, readers::positive, types::block_number};
use crate::BlockState;
use taonet_api::ApiError;
use taonet_chain::{
    AccountId,
    call::Field,
    extrinsic::types::public,
    ledger::{
        burned, identities, keys, records,
        subnets::{self, ROOT},
        swaps,
    },
};
use taonet_subnets::{emission::FlowAverages, fixed::I64F64};

/// The items of `SubtensorModule` that cannot be approximated without records.
const ONLY_RECORDED: [&str; 6] = [
    "AlphaDividendsPerSubnet",
    "RootAlphaDividendsPerSubnet",
    "HotkeySuccessor",
    "HotkeyRoot",
    "ColdkeySuccessor",
    "ColdkeyRoot",
];

/// Refuses a raw key, or the start of one, if the network cannot know its value.
pub(crate) fn check(at: &BlockState<'_>, key: &[u8]) -> Result<(), ApiError> {
    let Some(prefix) = key.get(..PREFIX_BYTES) else { return Ok(()) };
    if records::are_kept(at.state) {
        return Ok(());
    }

    match ONLY_RECORDED.iter().find(|name| raw_prefix("SubtensorModule", name) == prefix) {
        Some(name) => Err(ApiError::invalid(
            format!("this network uses older chain rules, which do not record {name}"),
            "Start a new network, which will use the latest rules.",
        )),
        None => Ok(()),
    }
}

/// The burned alpha of a subnet. Without a count, this is the alpha that nobody owns.
pub(super) fn burned(at: &BlockState<'_>, netuid: u16) -> Option<u64> {
    let read = if burned::is_counted(at.state) { burned::counted } else { burned::unowned };
    positive(read(at.state, netuid).units())
}

/// The block in which a coldkey swap was disputed. Without a record, this is the block in which the swap is due.
pub(super) fn dispute(at: &BlockState<'_>, coldkey: AccountId) -> Option<u32> {
    let swap = swaps::announcement(at.state, &coldkey).filter(|swap| swap.disputed)?;
    Some(block_number(records::dispute(at.state, &coldkey).unwrap_or(swap.executable_at)))
}

/// The hotkeys that may have asked for a reset of their bonds.
pub(super) fn resetters(at: &BlockState<'_>, netuid: u16) -> Vec<AccountId> {
    let all = [keys::COMMITMENTS, keys::BONDS_RESETS].map(|table| table.list(at.state, &netuid));
    all.into_iter().flatten().map(|(_, hotkey)| hotkey).collect()
}

/// The block of the last reset of a hotkey's bonds. Without a record, only the newest commitment can tell it.
pub(super) fn last_bonds_reset(at: &BlockState<'_>, (netuid, hotkey): (u16, AccountId)) -> Option<u32> {
    let newest = identities::commitment(at.state, netuid, &hotkey);
    let newest = newest
        .filter(|commitment| commitment.fields.contains(&Field::ResetBonds))
        .map(|commitment| commitment.block);
    identities::bonds_reset(at.state, netuid, &hotkey).or(newest).map(block_number)
}

/// One of the averages of a subnet's flows, with the block of its last update. Without a record, that is this block.
pub(super) fn flow(
    part: fn(FlowAverages) -> I64F64,
) -> impl Fn(&BlockState<'_>, u16) -> Option<(u64, public::I64F64)> {
    move |at: &BlockState<'_>, netuid| {
        let subnet = subnets::state_of(at.state, netuid)?;
        if netuid == ROOT {
            return None;
        }

        let average = part(subnet.flow_averages);
        Some((
            records::flow_update(at.state, netuid).unwrap_or(at.height),
            public::I64F64 { bits: average.to_bits() },
        ))
    }
}

#[cfg(test)]
mod tests;
