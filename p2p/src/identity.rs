//! Keeps a network and its copy apart, although they have the same genesis and the same keys.
//!
//! Two nodes compare their networks' ids when they negotiate the multiplexer. So a copy is refused before the
//! connection exists, and cannot send a message or displace the peer whose key it has. They agree on the first of these
//! names that both know:
//! 1. The name with the network's id.
//! 2. The name that says only that a node has an id. The ids then differ, and both nodes hang up.
//! 3. The multiplexer's usual name. A node without an id, such as one of an earlier release, knows only this one.

use crate::dial_error::Cause;
use std::io;
use taonet_chain::Hash;

const PREFIX: &str = "/taonet/network";
const OTHER_ID: &str = "/taonet/network/other";

/// The id of this node's network, if it has one.
#[derive(Clone)]
pub(crate) struct Identity {
    id: Option<Hash>,
}

impl Identity {
    pub(crate) fn new(id: Option<Hash>) -> Identity {
        Identity { id }
    }

    /// The names under which this node offers the multiplexer, in the order of preference.
    pub(crate) fn names(&self, usual: &str) -> Vec<String> {
        match self.id {
            Some(id) => vec![format!("{PREFIX}/{id}{usual}"), OTHER_ID.to_owned(), usual.to_owned()],
            None => vec![usual.to_owned()],
        }
    }

    /// Fails if the name on which two nodes have agreed shows that their ids differ.
    pub(crate) fn check(agreed: &str) -> io::Result<()> {
        if agreed == OTHER_ID { Err(Cause::OtherCopy.into()) } else { Ok(()) }
    }
}
