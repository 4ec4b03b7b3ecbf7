//! What votes show about the authorities that a node cannot ask, because they are not its peers.
//!
//! A survey shows a node's peers, and whom those are connected to. If some of these nodes have not answered, the
//! network may go on behind them. An authority then counts as connected as long as its votes or blocks arrive. If all
//! have answered, the survey shows the whole network, and an authority that is not in it is absent.

use borsh::{BorshDeserialize, BorshSerialize};
use std::{collections::BTreeSet, io};
use taonet_chain::AccountId;

/// The authorities whose votes do not arrive at one node, which has not seen the whole network.
#[derive(Clone, Debug, BorshSerialize, BorshDeserialize)]
struct Unheard {
    at: AccountId,
    authorities: BTreeSet<AccountId>,
}

/// What the surveying nodes know about distant authorities. It ends an encoded snapshot, and takes no bytes if it is
/// empty, so that version 0.6.0 exchanges the snapshots of a full mesh with later versions.
#[derive(Clone, Debug, Default)]
pub struct Distant(Vec<Unheard>);

impl Distant {
    pub(super) fn seen_at(at: AccountId, unheard: BTreeSet<AccountId>) -> Distant {
        Distant(vec![Unheard { at, authorities: unheard }])
    }

    /// Whether a surveying node in `group` misses no votes of `account`.
    pub(super) fn is_heard(&self, account: &AccountId, group: &[AccountId]) -> bool {
        self.0.iter().any(|unheard| group.contains(&unheard.at) && !unheard.authorities.contains(account))
    }

    pub(super) fn add(&mut self, other: Distant) {
        self.0.extend(other.0);
    }
}

impl BorshSerialize for Distant {
    fn serialize<W: io::Write>(&self, writer: &mut W) -> io::Result<()> {
        if self.0.is_empty() { Ok(()) } else { self.0.serialize(writer) }
    }
}

impl BorshDeserialize for Distant {
    fn deserialize_reader<R: io::Read>(reader: &mut R) -> io::Result<Distant> {
        let mut rest = Vec::new();
        reader.read_to_end(&mut rest)?;

        if rest.is_empty() { Ok(Distant::default()) } else { borsh::from_slice(&rest).map(Distant) }
    }
}
