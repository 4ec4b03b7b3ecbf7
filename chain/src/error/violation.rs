//! What `ledger/invariants.rs` can find.

use super::errors;
use crate::crypto::AccountId;
use taonet_subnets::amount::{Alpha, Tao};

errors! {
    /// An invariant of the state does not hold. This is a bug of the chain.
    Violation {
        AboveCap { issued: Tao } "total issuance of {issued} TAO exceeds the supply cap";
        Issuance { issued: Tao, held: Tao } "total issuance is {issued} TAO, but accounts hold {held}";
        Backing { netuid: u16, held: Tao, reserve: Tao }
            "the account of subnet {netuid} holds {held} TAO, but its pool's reserve is {reserve} TAO";
        AlphaOut { netuid: u16, owed: Alpha, alpha_out: Alpha }
            "subnet {netuid} owes {owed} alpha, but only {alpha_out} alpha exists outside its pool";
        Shares { netuid: u16, hotkey: AccountId, owned: Alpha, total: Alpha }
            "stakers of {hotkey} on subnet {netuid} own {owned} alpha, but the hotkey's total is only {total}";
        Short { netuid: u16, hotkey: AccountId, owned: Alpha, total: Alpha }
            "{hotkey} has {total} alpha on subnet {netuid}, but its stakers own only {owned}";
        Root { tao: Tao, alpha_out: Alpha, staked: Alpha }
            "root's totals disagree: its reserve is {tao} TAO, alpha_out is {alpha_out}, and {staked} is staked";
        Owner { hotkey: AccountId } "the table of owners and the table of owned hotkeys disagree about {hotkey}";
        Dust { account: AccountId, held: Tao } "{account} holds {held} TAO, which is below the existential deposit";
        Slot { netuid: u16, hotkey: AccountId }
            "{hotkey} holds a slot on subnet {netuid}, but its entry in the UID index is missing or wrong";
        Index { indexed: usize, slots: usize } "the UID index has {indexed} entries, but there are {slots} slots";
        Vectors { netuid: u16, slots: usize } "an epoch vector of subnet {netuid} does not have {slots} entries";
        Link { netuid: u16, hotkey: AccountId }
            "the two stored copies of a parent-child link of {hotkey} on subnet {netuid} differ";
        Lock { netuid: u16, coldkey: AccountId } "the lock of {coldkey} on subnet {netuid} does not match the index";
        Collateral { netuid: u16, hotkey: AccountId, locked: Alpha, stake: Alpha }
            "the collateral of {hotkey} on subnet {netuid} is empty, or exceeds its stake: {locked} locked, \
             {stake} staked";
        Claimants { listed: u64, indexed: usize, entries: usize }
            "the claimant count is {listed}, but the list has {entries} entries and the index has {indexed}";
        Basket { hotkey: AccountId, owed: u64, shares: u64 }
            "the basket of {hotkey} has {shares} shares, but its holders are owed {owed}";
        Authority { authority: AccountId }
            "the authority set and the active authority terms disagree about {authority}, or that \
             authority is jailed but still in the set";
        Proposal { number: u32 } "proposal {number} does not match the list of proposals or the stored votes";
        Handover "the state of the governance handover is inconsistent";
        Leftover { table: &'static str, netuid: u16 }
            "table {table} has entries for subnet {netuid}, which does not exist";
    }
}
