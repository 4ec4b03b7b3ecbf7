//! Finds a node with the whole chain, and refuses a chain that has lost blocks.
//!
//! A database whose log was cut short opens without an error. Only the file `last-signed` of a node shows that the
//! chain was longer. A node compares the two when it starts, and so must whoever reads a database in its place.

use super::{
    longest_chain::{self, Place, stored_chain},
    node_requests::facts_of,
};
use crate::disk::{NetworkRecord, NodeRecord};
use std::collections::BTreeSet;
use taonet_api::{ApiError, ErrorName};
use taonet_chain::Code;
use taonet_node::read_last_signed;
use taonet_support::text::quoted;

/// Like [`longest_chain::source`], but fails if any node has had a block that no intact database has.
pub(crate) async fn whole_source(record: &NetworkRecord) -> Result<NodeRecord, ApiError> {
    // This comes first, because running nodes go on making blocks.
    let mut reached = None;
    let mut damaged = BTreeSet::new();
    let mut unreadable = None;
    for node in &record.nodes {
        let facts = facts_of(node).await;
        // A node that votes has made this check itself.
        if !facts.is_some_and(|facts| facts.may_vote) {
            reached = reached.max(last_signed_after(node)?);
        }
        if node.is_running() || !node.folder().database().exists() {
            continue;
        }

        match stored_chain(node) {
            Ok(chain) if chain.has_damaged_log => {
                reached = reached.max(Some((chain.branch, chain.head.height)));
                damaged.insert(node.name.as_str());
            }
            Ok(_) => {}
            Err(error) => {
                unreadable = unreadable.or(Some(longest_chain::error_of_original(record, node, error)));
            }
        }
    }

    let source = longest_chain::source(record, |node| !damaged.contains(node.name.as_str())).await;
    let place = match &source {
        Ok(source) => longest_chain::place(source).await,
        Err(_) => None,
    };

    match (place, reached, damaged.first()) {
        (_, _, Some(name)) if place < reached => {
            Err(must_recover(record, &format!("the end of the log in the database of {name} is damaged")))
        }
        (Some(place), Some(reached), _) if place < reached => {
            Err(must_recover(record, &describe_loss(place, reached)))
        }
        _ => source.map_err(|error| unreadable.unwrap_or(error)),
    }
}

fn must_recover(record: &NetworkRecord, why: &str) -> ApiError {
    let remedy = format!(
        "Restore the database if you have a backup. Otherwise run `taonet up --name {}` to continue with the \
         blocks that are left, and save again.",
        quoted(&record.id)
    );
    ApiError::named(Code::Internal, ErrorName::Storage, format!("{why}; nothing was saved"), &remedy)
}

/// The last block that a node had when it last signed.
fn last_signed_after(node: &NodeRecord) -> Result<Option<Place>, ApiError> {
    // The file has the height in progress.
    Ok(read_last_signed(&node.dir)?.map(|last| (last.branch, last.height.saturating_sub(1))))
}

fn describe_loss((branch, height): Place, (last_branch, last_height): Place) -> String {
    let start = format!("the longest stored chain ends at block {height}");
    if branch == last_branch {
        format!("{start}, so at least {} later blocks are lost", last_height.saturating_sub(height))
    } else {
        format!("{start}, and is older than the network's last revert or recovery")
    }
}
