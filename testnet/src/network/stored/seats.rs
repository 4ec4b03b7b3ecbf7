//! Seats of authorities that have no node on this computer: those of colleagues, and vacant ones, as after a revert to
//! a time before `taonet net remove`.

use super::record::{NetworkRecord, NodeRecord};
use crate::network::faults::links::Quorum;
use std::io::{self, Write};
use taonet_chain::{AuthoritySet, DevOptions, Keypair};
use taonet_node::files;

/// Nodes have the development keys with numbers below this.
pub(crate) const KEYS: u16 = 128;

/// The file with the account and the name of each node that was removed.
const REMOVED: &str = "removed.txt";

/// What precedes the height in the name of the checkpoint from before colleagues could stop the chain.
pub(crate) const BEFORE_SEATS: &str = "before-seats-";

/// Says so if the authorities that are not the network's own can stop the chain.
pub(crate) fn dependence(set: &AuthoritySet, is_own: impl Fn(&str) -> bool) -> Option<String> {
    let own = Quorum::count(set.iter().map(|seat| (seat.power, is_own(&seat.id.to_string()))));
    (own.power < own.all_power && !own.suffices()).then(|| {
        let percent = u128::from(own.all_power - own.power) * 100 / u128::from(own.all_power);
        format!("colleagues have {percent} % of the voting power, so no block comes without their nodes")
    })
}

/// A seat with a development key and without a node.
pub(crate) struct Vacancy {
    /// The number of the key.
    pub(crate) number: u16,
    /// A node that is added with this name takes the seat.
    pub(crate) name: String,
}

impl Vacancy {
    pub(crate) fn remedy(&self) -> String {
        format!("{0} has a seat as authority, but no node: `taonet net add {0}`", self.name)
    }
}

impl NetworkRecord {
    pub(crate) fn note_removal(&self, node: &NodeRecord) -> io::Result<()> {
        writeln!(files::append(&self.dir.join(REMOVED))?, "{} {}", node.authority, node.name)
    }

    /// Says so if colleagues can stop the chain under these authorities.
    pub(crate) fn dependence(&self, set: &AuthoritySet) -> Option<String> {
        let has_node = |account: &str| self.nodes.iter().any(|node| node.authority == account);
        dependence(set, |account| has_node(account) || self.vacancy(account, &[]).is_some())
    }

    pub(crate) fn has_removed_nodes(&self) -> bool {
        self.dir.join(REMOVED).exists()
    }

    /// The seat of this authority, if it is vacant. A node among `connected` may have been started by hand.
    pub(crate) fn vacancy(&self, account: &str, connected: &[String]) -> Option<Vacancy> {
        if self.nodes.iter().any(|node| node.authority == account) {
            return None;
        }
        let removed = files::read_own(&self.dir.join(REMOVED)).unwrap_or_default();
        let old = removed.lines().rev().find_map(|line| line.strip_prefix(account)?.strip_prefix(' '));
        if old.is_none() && connected.iter().any(|one| one == account) {
            return None;
        }
        let key = |number: u16| Keypair::from_uri(&DevOptions::authority_uri(number));
        let number =
            (0..KEYS).find(|number| key(*number).is_ok_and(|key| key.account().to_string() == account))?;
        let mut names =
            old.map(str::to_owned).into_iter().chain([format!("n{number}"), format!("seat-{number}")]);
        Some(Vacancy { number, name: names.find(|name| self.member_names().all(|taken| taken != name))? })
    }
}
