//! Tells an operator why a node is jailed, and how it gets its seat back.

use super::{facts::Facts, snapshot::HealthSnapshot};
use taonet_api::{Client, proto};
use taonet_chain::{
    AccountId,
    ledger::authorities::{JailCause, JailTerm},
};

/// The reason and the fix, for a node whose last block is at `height`.
pub(crate) fn describe(name: &str, account: &AccountId, term: &JailTerm, height: u64) -> String {
    let fix = format!("`taonet authorities unjail -H {account}`, signed with the node's key or its coldkey");
    describe_with(name, &fix, term, height)
}

fn describe_with(name: &str, fix: &str, term: &JailTerm, height: u64) -> String {
    let JailTerm { cause, since, until } = *term;
    let (reason, first_step) = match cause {
        JailCause::DoubleSign => {
            ("signed two conflicting messages", "Make sure that only one node has its key")
        }
        JailCause::MissedSlots => ("missed too many of its slots", "Keep it running and connected"),
    };
    let when =
        if height.saturating_add(1) < until { format!("At block {until} or later,") } else { "Then".into() };

    format!(
        "{name} was jailed in block {since}, because it {reason}. {first_step}. {when} run {fix}. It can then \
         rejoin the authority set in the next era"
    )
}

/// Reads the jail terms of these nodes from the chain. They only give notes, so a failed request is ignored.
pub(super) async fn add_terms(client: &Client, nodes: &mut [Facts]) {
    if nodes.iter().all(Facts::has_seat) {
        return;
    }

    let Ok(authorities) = client.authorities().await else { return };
    for node in nodes {
        node.jail = term_in(&authorities, &node.account);
    }
}

fn term_in(authorities: &proto::Authorities, account: &AccountId) -> Option<JailTerm> {
    let account = account.to_string();
    let jail = authorities.accounts.iter().find(|standing| standing.account == account)?.jail.as_ref()?;
    let causes = [JailCause::DoubleSign, JailCause::MissedSlots];
    let cause = causes.into_iter().find(|cause| cause.name() == jail.cause)?;

    Some(JailTerm { cause, since: jail.since, until: jail.until })
}

impl HealthSnapshot {
    /// A note for each jailed node. The network is healthy without it.
    pub(super) fn jail_notes(&self) -> impl Iterator<Item = String> {
        self.nodes.iter().filter_map(|node| {
            let term = node.jail.as_ref()?;
            let name = self.name(&node.account);

            // The name of a node of this computer works as its key.
            Some(match self.member(&node.account) {
                Some(_) => describe_with(
                    &name,
                    &self.command(&format!("authorities unjail -k {name}")),
                    term,
                    node.height,
                ),
                None => describe(&name, &node.account, term, node.height),
            })
        })
    }
}
