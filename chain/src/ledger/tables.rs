//! The whole state on one page: every table with its keys, its values and its number.
//!
//! Rules:
//! 1. Only the file that is named above a table writes it. All others call the functions of that file.
//! 2. One record per subnet ([`SUBNET_STATES`]) holds everything that changes in every block, and one value holds a
//!    vector of an epoch. So an empty block writes at most two keys per subnet.
//! 3. A number never changes: it is the first byte of the table's keys, to which the state root commits.
//! 4. Tables marked `counted` have entries for accounts on a subnet. When the subnet is dissolved, each entry is paid
//!    for.
//! 5. Tools that list the keys of a table find them in [`keys`].

use super::{
    authorities::{Candidate, Era, Sentence},
    children::{Link, Pending},
    commits::{HashCommit, Timelocked},
    identities::{Commitment, Space},
    issuance::Issuance,
    locks::Held,
    neurons::{Axon, Certificate, Neuron, Prometheus},
    params::Settings,
    stakes::{ShareKey, SharePlace},
    subnets::{Creation, Dissolution, Remains, Subnet, SubnetState},
    swaps::Announcement,
};
use crate::{
    authority::{AuthorityId, AuthoritySet},
    call::{Identity, RootClaimType, SubnetIdentity},
    crypto::{AccountId, Hash},
    params::{NetworkParams, SubnetParams},
    state::{
        StateRead,
        table::{Key, Table},
    },
};
use std::{collections::BTreeSet, marker::PhantomData};
use taonet_subnets::{
    amount::Tao,
    fixed::I96F32,
    locks::Lock,
    share_pool::{SafeFloat, SharePool},
    yuma::Row,
};

/// A table without its types.
pub(crate) struct TableInfo {
    pub(crate) prefix: u8,
    pub(crate) name: &'static str,
    /// Reads the subnet out of a raw key; `None` if the keys belong to no subnet.
    pub(crate) subnet: fn(&[u8]) -> Option<u16>,
    /// Whether each entry is paid for when its subnet is dissolved.
    pub(crate) is_counted: bool,
}

/// The keys of a table, without its values.
#[derive(Debug)]
pub struct Keys<K> {
    prefix: u8,
    key: PhantomData<fn() -> K>,
}

impl<K: Key> Keys<K> {
    /// The keys that start with `start`, which must be the first fields of a key, ascending.
    pub fn list(&self, state: &dyn StateRead, start: &impl Key) -> Vec<K> {
        let mut raw = vec![self.prefix];
        start.encode(&mut raw);
        state.scan(&raw).filter_map(|(key, _)| K::decode(&mut key.get(1..)?)).collect()
    }
}

macro_rules! is_counted {
    () => {
        false
    };
    (counted) => {
        true
    };
}

macro_rules! tables {
    ($($name:ident: Table<$key:ty, $value:ty> = $prefix:literal, $doc:literal $(, $counted:ident)?;)*) => {
        $(#[doc = $doc] pub(super) const $name: Table<$key, $value> = Table::new($prefix);)*

        /// The keys of each table.
        pub mod keys {
            use super::*;
            $(#[doc = $doc] pub const $name: Keys<$key> = Keys { prefix: $prefix, key: PhantomData };)*
        }

        /// All tables.
        pub(crate) const ALL: &[TableInfo] = &[$(TableInfo {
            prefix: $prefix,
            name: stringify!($name),
            subnet: |key| <$key>::decode(&mut key.get(1..)?)?.subnet(),
            is_counted: is_counted!($($counted)?),
        }),*];
    };
}

tables! {
    // params.rs
    SETTINGS: Table<(), Settings> = 1, "What the genesis fixed: identity, limits, fees.";
    NETWORK_PARAMS: Table<(), NetworkParams> = 20, "The parameters of the network.";
    SUBNET_PARAMS: Table<u16, SubnetParams> = 21, "The parameters of each subnet.";
    OWNER_CLOCKS: Table<(u16, u16), u64> = 22, "When the owner of a subnet last changed a parameter.", counted;
    NEW_SUBNET: Table<(), SubnetParams> = 23, "The parameters of new subnets.";

    // issuance.rs and accounts.rs
    ISSUANCE: Table<(), Issuance> = 10, "How much TAO exists, and how much of it is staked.";
    BALANCES: Table<AccountId, Tao> = 11, "Free balances.";
    NONCES: Table<AccountId, u64> = 12, "The number of executed transactions of each account.";

    // registration.rs
    RECENT_BLOCKS: Table<u8, Hash> = 24, "The hashes of the last 256 blocks, by the last byte of the height.";
    USED_WORK: Table<(u64, Hash), ()> = 87, "The seals of work that have paid for a registration, by block.";

    // subnets.rs
    DISSOLUTIONS: Table<u16, Dissolution> = 25, "Subnets that are dissolved over several blocks.";
    SUBNETS: Table<u16, Subnet> = 30, "The rarely changing part of each subnet.";
    SUBNET_STATES: Table<u16, SubnetState> = 31, "The part of each subnet that changes in every block.";
    CREATION: Table<(), Creation> = 32, "When and at what cost a subnet was last created.";
    CREATIONS: Table<u16, u64> = 33, "How many subnets have had a netuid.";
    REMAINS: Table<u16, Remains> = 34, "What the next subnet with a netuid inherits from a dissolved one.";

    // identities.rs
    SUBNET_IDENTITIES: Table<u16, SubnetIdentity> = 35, "The identities of subnets.";
    IDENTITIES: Table<AccountId, Identity> = 36, "The identities of coldkeys.";
    COMMITMENTS: Table<(u16, AccountId), Commitment> = 110, "The public commitments of hotkeys.", counted;
    COMMITMENT_SPACE: Table<(u16, AccountId), Space> = 111, "The bytes that hotkeys published in an epoch.", counted;

    // swaps.rs
    HOTKEY_SWAP_CLOCKS: Table<AccountId, u64> = 37, "When a coldkey last swapped a hotkey.";
    SUBNET_SWAP_CLOCKS: Table<(u16, AccountId), u64> = 38, "When it last did so on one subnet.", counted;
    COLDKEY_SWAPS: Table<AccountId, Announcement> = 39, "Announced swaps of coldkeys.";

    // neurons.rs
    NEURONS: Table<u16, Vec<Neuron>> = 40, "The neurons of each subnet, by UID.", counted;
    UIDS: Table<(AccountId, u16), u16> = 41, "The UID of a hotkey on a subnet.";
    AXONS: Table<(u16, AccountId), Axon> = 42, "The addresses of axons.", counted;
    PROMETHEUS: Table<(u16, AccountId), Prometheus> = 43, "The addresses of Prometheus metrics.", counted;
    CERTIFICATES: Table<(u16, AccountId), Certificate> = 44, "The certificates of axons.", counted;

    // epochs.rs; an index is that of a mechanism, and vectors are by UID
    WEIGHTS: Table<(u16, u16), Row> = 50, "The weights that validators set, by index and UID.";
    BONDS: Table<(u16, u16), Row> = 51, "The bonds of validators after the last epoch, by index and UID.";
    LAST_UPDATE: Table<u16, Vec<u64>> = 52, "When weights were last set, by index.";
    INCENTIVE: Table<u16, Vec<u16>> = 53, "The share of each miner in the last epoch, by index.";
    ACTIVE: Table<u16, Vec<bool>> = 54, "Which neurons set weights recently enough to count.";
    PERMITS: Table<u16, Vec<bool>> = 55, "Which neurons have a validator permit.";
    STAKE_WEIGHT: Table<u16, Vec<u16>> = 56, "The share of each neuron in all stake.";
    CONSENSUS: Table<u16, Vec<u16>> = 57, "The consensus weight of each neuron.";
    DIVIDENDS: Table<u16, Vec<u16>> = 58, "The share of each validator in the last epoch.";
    VALIDATOR_TRUST: Table<u16, Vec<u16>> = 59, "How much of each validator's row the consensus supports.";
    EMISSION: Table<u16, Vec<u64>> = 60, "What the last epoch emitted to each neuron: the score for pruning.";
    MECHANISM_SPLITS: Table<u16, Vec<u16>> = 61, "How mechanisms share the emission, if not evenly.";

    // commits.rs
    HASH_COMMITS: Table<(u16, AccountId), Vec<HashCommit>> = 62, "Weights committed by hash, by index and hotkey.";
    TIMELOCKED: Table<(u16, u64), Vec<Timelocked>> = 63, "Timelocked commits, by index and epoch.";
    SEALED: Table<(u16, u64, u32), Vec<u8>> = 64, "The sealed bytes of each timelocked commit.";
    WAITING: Table<(), BTreeSet<(u16, u64)>> = 65, "The indices and epochs that have timelocked commits.";

    // stakes.rs
    OWNERS: Table<AccountId, AccountId> = 70, "The coldkey that owns a hotkey.";
    OWNED: Table<(AccountId, AccountId), ()> = 71, "The hotkeys of each coldkey.";
    STAKING: Table<(AccountId, AccountId), u32> = 72, "The hotkeys to which a coldkey ever staked, numbered.";
    TAKES: Table<AccountId, u16> = 73, "The part of dividends that the owner of a hotkey keeps.";
    STAKE_POOLS: Table<(u16, AccountId), SharePool> = 74, "The share pool of each hotkey.", counted;
    STAKE_SHARES: Table<ShareKey, SafeFloat> = 75, "The share of each staker in a pool.", counted;
    AUTO_STAKE: Table<(AccountId, u16), AccountId> = 76, "With which hotkey a coldkey's miners stake their incentive.";
    TAKE_CLOCKS: Table<AccountId, u64> = 77, "When the take of a hotkey last changed.";
    SHARE_ORDER: Table<SharePlace, ()> = 78, "All shares in the order in which claims look at them.";
    ASSOCIATIONS: Table<(), u32> = 79, "The next number for the table of staking hotkeys.";

    // claims.rs
    ROOT_RATES: Table<(AccountId, u16), I96F32> = 80, "Root dividends per unit of root stake; they only grow.";
    ROOT_CLAIMED: Table<ShareKey, i128> = 81, "The part of the root dividends that a staker cannot claim.", counted;
    ROOT_CLAIM_TYPES: Table<AccountId, RootClaimType> = 82, "What happens to claimed dividends.";
    CLAIMANTS: Table<u64, AccountId> = 83, "The coldkeys with automatic claims, numbered without gaps.";
    CLAIMANT_INDICES: Table<AccountId, u64> = 84, "The number of a coldkey in that list.";
    CLAIMANT_COUNT: Table<(), u64> = 85, "The length of that list.";
    CLAIMANT_SWEEP: Table<(), SharePlace> = 86, "The last share that the search for claimants looked at.";

    // locks.rs; a mode is whether locks are perpetual
    LOCKS: Table<(u16, AccountId), Held> = 90, "The lock of each coldkey.", counted;
    LOCKERS: Table<(u16, AccountId, AccountId), ()> = 91, "An index of the locks, by hotkey and coldkey.", counted;
    PERPETUAL_LOCKS: Table<(u16, AccountId), ()> = 92, "The coldkeys whose locks do not decay.", counted;
    ACCEPT_LOCKED_ALPHA: Table<AccountId, ()> = 93, "The coldkeys that accept stake with the lock of others.";
    HOTKEY_LOCKS: Table<(u16, AccountId, u8), Lock> = 94, "The sum of the locks for a hotkey, by mode.", counted;
    OWNER_LOCKS: Table<(u16, u8), Lock> = 95, "The sum of the locks for the subnet owner's hotkey, by mode.", counted;
    LOCK_ORDER: Table<(u16, u64, (AccountId, u8)), ()> = 96, "The sums for hotkeys, the largest first.", counted;

    // children.rs
    CHILDREN: Table<(u16, AccountId), Vec<Link>> = 100, "The hotkeys to which a hotkey lends stake weight.", counted;
    PARENTS: Table<(u16, AccountId), Vec<Link>> = 101, "The hotkeys that lend to a hotkey.", counted;
    PENDING_CHILDREN: Table<(u16, AccountId), Pending> = 102, "Requested children.", counted;
    CHILDKEY_TAKES: Table<(u16, AccountId), u16> = 103, "What a child keeps of its parents' dividends.", counted;
    CHILDREN_CLOCKS: Table<(u16, AccountId), u64> = 104, "When a hotkey last requested children.", counted;
    CHILDKEY_TAKE_CLOCKS: Table<(u16, AccountId), u64> = 105, "When a childkey take was last set.", counted;
    NO_AUTO_PARENT: Table<AccountId, ()> = 106, "The root validators that do not lend to new subnets.";

    // authorities.rs
    AUTHORITIES: Table<(), AuthoritySet> = 2, "The authorities that decide the next height.";
    OFFENSES: Table<AuthorityId, u64> = 3, "The height up to which the offenses of an authority are punished.";
    APPOINTED: Table<(), AuthoritySet> = 130, "The authorities that governance appointed.";
    ERA: Table<(), Era> = 131, "The era, and the mode in which authorities are chosen.";
    CANDIDATES: Table<AccountId, Candidate> = 132, "The candidates for authority.";
    TERMS: Table<(AuthorityId, u64), u64> = 133, "The terms of authorities: their first and last height.";
    JAIL: Table<AuthorityId, Sentence> = 134, "Jailed authorities.";
    MISSED_SLOTS: Table<AuthorityId, u32> = 135, "Slots missed in a row, where they are counted.";
}

/// The number of the table of shares.
pub(crate) const STAKE_SHARES_PREFIX: u8 = STAKE_SHARES.prefix();

/// The number of the table of rates of root dividends.
pub(crate) const ROOT_RATES_PREFIX: u8 = ROOT_RATES.prefix();

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_table_has_a_prefix_of_its_own() {
        let prefixes: BTreeSet<u8> = ALL.iter().map(|table| table.prefix).collect();
        let names: BTreeSet<&str> = ALL.iter().map(|table| table.name).collect();
        assert_eq!((prefixes.len(), names.len()), (ALL.len(), ALL.len()));
    }
}
