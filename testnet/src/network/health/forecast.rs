//! Foresees whether the network can still make blocks after a command, so that the command can say so first.

use super::{Health, closed_links};
use crate::network::{
    faults::links::{Faults, Quorum},
    stored::record::NetworkRecord,
};
use taonet_chain::AuthoritySet;
use taonet_node::health::{HealthSnapshot, Process};

/// A look at the network, when time has mended what it can. A command changes a copy of it.
#[derive(Clone)]
pub(crate) struct QuorumForecast<'a> {
    record: &'a NetworkRecord,
    pub(crate) snapshot: HealthSnapshot,
    pub(crate) authorities: AuthoritySet,
}

impl<'a> QuorumForecast<'a> {
    /// The network as it is. `None` if no node answers.
    pub(crate) async fn of(record: &'a NetworkRecord) -> Option<QuorumForecast<'a>> {
        let mut snapshot = Box::pin(Health::of(record)).await.snapshot.in_time();
        let authorities = snapshot.best()?.authorities.clone();
        // The files decide on the links, and a missed revert has an error of its own.
        snapshot.nodes.iter_mut().for_each(|node| (node.closed, node.branch) = (Vec::new(), 0));
        Some(QuorumForecast { record, snapshot, authorities })
    }

    /// With these nodes stopped or paused.
    pub(crate) fn without(mut self, names: &[&str]) -> Self {
        for member in
            self.snapshot.recorded.members.iter_mut().filter(|one| names.contains(&one.name.as_str()))
        {
            member.process = Process::Ended;
        }
        self
    }

    /// With these nodes and their seats removed.
    pub(crate) fn without_seats(self, names: &[&str]) -> Self {
        let members = &self.snapshot.recorded.members;
        let leaves = |id| members.iter().any(|one| one.account == id && names.contains(&one.name.as_str()));
        let rest = AuthoritySet::new(self.authorities.iter().filter(|seat| !leaves(seat.id)).copied());
        self.with_authorities(&rest).without(names)
    }

    pub(crate) fn with_authorities(self, set: &AuthoritySet) -> Self {
        QuorumForecast { authorities: set.clone(), ..self }
    }

    pub(crate) fn with_faults(mut self, faults: &Faults) -> Self {
        self.snapshot.recorded.closed = closed_links(self.record, faults);
        self
    }

    fn quorum(&self) -> Quorum {
        let mut snapshot = self.snapshot.clone();
        let stopped = snapshot.recorded.members.iter().filter(|member| member.process != Process::Running);
        snapshot.nodes.retain(|node| stopped.clone().all(|member| member.account != node.account));
        snapshot.nodes.iter_mut().for_each(|node| node.authorities.clone_from(&self.authorities));
        Quorum { all_authorities: self.authorities.len(), ..Quorum::in_view(&snapshot) }
    }
}

/// The warning for a command that makes this change, if blocks can come before it and none after it.
pub(crate) async fn will_stop(
    record: &NetworkRecord,
    change: impl for<'a> FnOnce(QuorumForecast<'a>) -> QuorumForecast<'a>,
) -> Option<String> {
    let now = QuorumForecast::of(record).await.filter(|now| now.quorum().suffices())?;
    let after = change(now).quorum();
    (after.all_authorities > 0 && !after.suffices())
        .then(|| format!("warning: this stops the chain, because it leaves {after}"))
}

/// The warning for a command that makes this change, if it gives colleagues the power to stop the chain.
pub(crate) async fn will_depend(
    record: &NetworkRecord,
    change: impl for<'a> FnOnce(QuorumForecast<'a>) -> QuorumForecast<'a>,
) -> Option<String> {
    record.listen()?;
    let now = QuorumForecast::of(record).await.filter(|now| record.dependence(&now.authorities).is_none())?;
    record.dependence(&change(now).authorities).map(|sentence| format!("warning: after this, {sentence}"))
}
