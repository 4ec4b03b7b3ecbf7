//! A *fork* is a network whose genesis copies one subnet from another network, such as mainnet. This module defines the
//! table `[fork]` of that genesis: where the fork comes from, and the copied state for which the histories of subnets
//! and neurons ([`super::history`]) have no field.
//!
//! Rules:
//! 1. The file of a fork begins with a comment that announces its last line. If that last line is missing, the file was
//!    truncated.
//! 2. State that the genesis's runtime does not have is not restored. So a fork can run under another runtime.
//!
//! `node/runtime/src/fork.rs` fills a `ForkRecord`. When the state is built, `fork/restore.rs` writes the record into
//! it. The genesis hash covers the record's Borsh encoding, so adding or reordering a field of `records!` changes the
//! identity of existing forks. The names of the fields are the keys of the file.

mod restore;

use super::{
    Genesis, GenesisAccount,
    history::{is_default, text},
};
use crate::{
    GenesisError,
    call::Field,
    crypto::AccountId,
    extensions::substrate::extrinsic::{codec::DecodeAll, types::Data},
    ledger::{
        accounts::{BURN_ACCOUNT, EXISTENTIAL_DEPOSIT},
        identities::MAX_FIELDS,
        timelocks::MAX_TIMELOCKED_FIELD_BYTES,
    },
};
use borsh::{BorshDeserialize, BorshSerialize};
use serde::{Deserialize, Serialize};
use taonet_subnets::{amount::Alpha, yuma::Row};

// The comments that begin and end the file of a fork.
const FIRST_LINE: &str =
    "# A fork of a subnet. The file is whole if it has the line \"# The end of the fork.\"";
const LAST_LINE: &str = "# The end of the fork.";

/// Defines the structs of the table. A field that has its default value is not written to the file.
macro_rules! records {
    ($($(#[$doc:meta])* $name:ident { $($(#[$field_doc:meta])* $field:ident: $type:ty,)* })*) => {$(
        $(#[$doc])*
        #[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize, Deserialize)]
        #[serde(deny_unknown_fields, default)]
        pub struct $name {
            $($(#[$field_doc])* #[serde(skip_serializing_if = "is_default")] pub $field: $type,)*
        }
    )*};
}

records! {
    /// The table `[fork]`.
    ForkRecord {
        /// The subnet that was forked.
        netuid: u16,
        /// The runtime of the source. The fork's own is [`Genesis::runtime()`].
        source_runtime: u32,
        /// What the fork has changed or left out.
        notes: Vec<String>,
        /// The pallets and storage items of the source that taonet does not know.
        not_modelled: Vec<String>,
        /// Each mechanism's share of the emission, in 65,535ths; empty if the shares are equal.
        mechanism_split: Vec<u16>,
        /// The consensus of each mechanism's last epoch, by UID, which liquid alpha can use.
        consensus: Vec<Vec<u16>>,
        /// For a subnet with Null consensus, the block of its last Yuma epoch.
        last_yuma_epoch: Option<u64>,
        /// The alpha of the subnet that was burned, in base units.
        burned: Option<Alpha>,
        /// Pairs of netuid and `quote_weight`, for pools that have never traded but whose weight the emission has
        /// moved.
        untraded_pools: Vec<(u16, u64)>,
        /// The parents whose children do not count.
        suspended: Vec<AccountId>,
        /// The mechanisms after the first.
        mechanisms: Vec<ForkMechanism>,
        /// The commitments of the neurons.
        commitments: Vec<ForkCommitment>,
        /// What the timelocked commitments of the neurons have revealed, oldest first.
        revealed: Vec<ForkRevealed>,
        /// The collateral of the neurons' owners.
        collateral: Vec<ForkCollateral>,
        /// The hotkeys of the subnet that have a UID on root.
        root_members: Vec<ForkRootMember>,
        /// The baskets of the subnet's hotkeys.
        baskets: Vec<ForkBasket>,
    }

    /// A mechanism after the first. Its vectors have one entry for each UID.
    ForkMechanism {
        /// The block in which each neuron last set weights.
        last_update: Vec<u64>,
        /// Each neuron's share of the miners' emission in the last epoch, in 65,535ths.
        incentive: Vec<u16>,
        /// The neurons that have weights or bonds.
        ballots: Vec<ForkBallot>,
    }

    /// The weights and bonds of a neuron in a mechanism.
    ForkBallot {
        /// The neuron.
        uid: u16,
        /// Its weights: pairs of UID and value.
        weights: Row,
        /// Its bonds: pairs of UID and value.
        bonds: Row,
    }

    /// The commitment of a neuron.
    ForkCommitment {
        /// The neuron.
        uid: u16,
        /// The block in which it was published.
        block: u64,
        /// Its fields as subtensor encodes them, in hex.
        fields: String,
    }

    /// A payload that a timelocked commitment has revealed.
    ForkRevealed {
        /// The neuron.
        uid: u16,
        /// The block that revealed it.
        block: u64,
        /// Its bytes, in hex.
        payload: String,
    }

    /// The collateral of a neuron's owner. Amounts are in base units.
    ForkCollateral {
        /// The neuron.
        uid: u16,
        /// The locked part of the stake.
        locked: Alpha,
        /// The alpha that is released for each alpha earned, with 64 fraction bits.
        drain_ratio: String,
        /// The floor.
        #[serde(with = "text")]
        min_locked: u64,
        /// What the neuron has earned since it has collateral.
        earned: Alpha,
    }

    /// The basket of a hotkey. All its shares belong to the hotkey's owner. Its cash is one of root's stakes.
    ForkBasket {
        /// The hotkey.
        hotkey: AccountId,
        /// The number of shares.
        #[serde(with = "text")]
        shares: u64,
        /// Pairs of netuid and base units of alpha. They are a part of that subnet's `other_alpha`.
        holdings: Vec<(u16, Alpha)>,
        /// The root dividends of the forked subnet that are not settled yet. They are a part of `other_alpha` too.
        waiting: Alpha,
    }

    /// A neuron of root.
    ForkRootMember {
        /// Its hotkey, which a coldkey must own.
        hotkey: AccountId,
        /// The block of its registration.
        registered_at: u64,
    }
}

impl ForkCommitment {
    /// The commitment that has these encoded fields; `None` if this chain cannot store them.
    pub fn new(uid: u16, block: u64, fields: &[u8]) -> Option<ForkCommitment> {
        let commitment = ForkCommitment { uid, block, fields: hex::encode(fields) };
        commitment.fields()?;
        Some(commitment)
    }

    /// Decodes the fields; `None` if they are malformed, too many, or too long.
    fn fields(&self) -> Option<Vec<Field>> {
        let bytes = hex::decode(&self.fields).ok()?;
        let decoded = Vec::<Data>::decode_all(&mut bytes.as_slice()).ok()?;
        let fields: Vec<Field> = decoded.into_iter().map(Field::from).collect();

        let fits = fields.len() <= MAX_FIELDS
            && fields.iter().all(|field| field.size() <= MAX_TIMELOCKED_FIELD_BYTES);
        fits.then_some(fields)
    }
}

impl ForkRevealed {
    /// The payload that a block revealed.
    pub fn new(uid: u16, block: u64, payload: &[u8]) -> ForkRevealed {
        ForkRevealed { uid, block, payload: hex::encode(payload) }
    }
}

impl ForkRecord {
    /// Replaces a hotkey.
    pub fn change_hotkey(&mut self, old: &AccountId, new: &AccountId) {
        let of_members = self.root_members.iter_mut().map(|member| &mut member.hotkey);
        let of_baskets = self.baskets.iter_mut().map(|basket| &mut basket.hotkey);
        for hotkey in of_members.chain(of_baskets).chain(&mut self.suspended) {
            if hotkey == old {
                *hotkey = *new;
            }
        }
    }
}

impl Genesis {
    /// The subnet that was forked; `None` if this is no fork.
    pub fn forked_netuid(&self) -> Option<u16> {
        if let netuid @ 1.. = self.source.netuid.get() {
            return Some(netuid);
        }
        if let Some(record) = &self.fork {
            return Some(record.netuid);
        }

        // A fork of version 0.1.0 has no table. It starts above height 0, and only the forked subnet has neurons.
        if self.height == 0 {
            return None;
        }
        self.subnets.iter().find(|subnet| !subnet.neurons.is_empty()).map(|subnet| subnet.netuid)
    }

    /// Adds an account to a fork, unless it is there. Its TAO comes out of the burn account while that has enough, so
    /// that the issuance, and with it the emission, stays that of the source.
    pub fn fund_in_fork(&mut self, new: GenesisAccount) {
        if self.accounts.iter().any(|old| old.account == new.account) {
            return;
        }

        let needed = new.balance.saturating_add(EXISTENTIAL_DEPOSIT);
        for source in &mut self.accounts {
            if source.account == BURN_ACCOUNT && source.balance >= needed {
                source.balance = source.balance.saturating_sub(new.balance);
            }
        }
        self.accounts.push(new);
    }
}

/// Puts the opening and the closing comment around the file of a fork.
pub(super) fn between_marks(text: &str) -> String {
    format!("{FIRST_LINE}\n{text}\n{LAST_LINE}\n")
}

/// Checks that the file of a fork was not truncated: if it has the opening comment, it must have the closing one.
pub(super) fn check_whole(text: &str) -> Result<(), GenesisError> {
    let has = |wanted| text.lines().any(|line| line.trim() == wanted);
    if has(FIRST_LINE) && !has(LAST_LINE) { Err(cut_short()) } else { Ok(()) }
}

/// Detects a truncated fork of version 0.1.0, whose file has no closing comment. A subnet's history is the last of its
/// tables. So the file was truncated if the last subnet has no history although its neurons have.
pub fn check_whole_subnets(genesis: &Genesis) -> Result<(), GenesisError> {
    let Some(last) = genesis.subnets.last() else { return Ok(()) };
    let neurons_have_history = last.neurons.iter().any(|neuron| neuron.history.is_some());
    if genesis.height > 0 && last.history.is_none() && neurons_have_history {
        return Err(cut_short());
    }
    Ok(())
}

fn cut_short() -> GenesisError {
    GenesisError::new("", "the fork file was cut short", "Copy the whole file, or fork the subnet again.")
}
