//! Seats in the authority set that have no node on this computer.
//!
//! Such a seat belongs to a guest node on somebody else's computer, or it is *vacant*: it has one of the development
//! keys, but no node. That happens after a revert to a time before `taonet net remove`, for example.

use super::links::Quorum;
use crate::disk::records::record::{NetworkRecord, NodeRecord};
use std::io::{self, Write};
use taonet_chain::{AuthoritySet, DevOptions, Keypair};
use taonet_support::{files, layout::pastable};

/// Nodes have the development keys with numbers below this.
pub(crate) const KEYS: u16 = 128;

/// The name of the checkpoint from before guests got the power to stop the chain is this, followed by its height.
pub(crate) const BEFORE_SEATS: &str = "before-seats-";

/// Returns a sentence for the user if the network's own authorities are no quorum without those of guests.
pub fn dependence(set: &AuthoritySet, is_own: impl Fn(&str) -> bool) -> Option<String> {
    let own = Quorum::count(set.iter().map(|seat| (seat.power, is_own(&seat.id.to_string()))));
    if own.power >= own.all_power || own.suffices() {
        return None;
    }

    let percent = u128::from(own.all_power - own.power) * 100 / u128::from(own.all_power);
    Some(format!(
        "guest nodes have {percent} % of the voting power, so no blocks can be produced without them"
    ))
}

/// A seat with a development key and without a node.
pub struct Vacancy {
    /// The number of the key.
    pub(crate) number: u16,
    /// A node that is added with this name takes the seat.
    pub(crate) name: String,
}

impl Vacancy {
    pub(crate) fn remedy(&self) -> String {
        pastable(format!("{0} has an authority seat, but no node; run `taonet net add {0}`", self.name))
    }
}

impl NetworkRecord {
    /// Remembers the name of a removed node, so that its seat can be offered under that name if it becomes vacant.
    pub(crate) fn note_removal(&self, node: &NodeRecord) -> io::Result<()> {
        writeln!(files::append(&self.folder().removed_nodes())?, "{} {}", node.authority, node.name)
    }

    /// Returns a sentence for the user if guests can stop the chain under these authorities. Vacant seats count as the
    /// network's own.
    pub(crate) fn dependence(&self, set: &AuthoritySet) -> Option<String> {
        let has_node = |account: &str| self.nodes.iter().any(|node| node.authority == account);
        dependence(set, |account| has_node(account) || self.vacancy(account, &[]).is_some())
    }

    /// The seat of this authority, if it is vacant. A node among `connected` may have been started by hand.
    pub fn vacancy(&self, account: &str, connected: &[String]) -> Option<Vacancy> {
        if self.nodes.iter().any(|node| node.authority == account) {
            return None;
        }

        let removed = files::read_own(&self.folder().removed_nodes()).unwrap_or_default();
        let old_name = removed.lines().rev().find_map(|line| line.strip_prefix(account)?.strip_prefix(' '));
        if old_name.is_none() && connected.iter().any(|peer| peer == account) {
            return None;
        }

        // Only a seat with a development key can be filled.
        let key = |number: u16| Keypair::from_uri(&DevOptions::authority_uri(number));
        let number =
            (0..KEYS).find(|number| key(*number).is_ok_and(|key| key.account().to_string() == account))?;

        // Offer the name of the removed node, or else the first default name that is free.
        let mut names =
            old_name.map(str::to_owned).into_iter().chain([format!("n{number}"), format!("seat-{number}")]);
        Some(Vacancy { number, name: names.find(|name| self.member_names().all(|taken| taken != name))? })
    }
}
