//! Foresees whether the network can still make blocks after a command, so that the command can say so first.

use super::{Health, closed_links};
use crate::network::{
    faults::links::{Faults, Quorum},
    stored::record::Record,
};
use taonet_chain::AuthoritySet;
use taonet_node::health::{Process, Seen};

/// A look at the network, when time has mended what it can. A command changes a copy of it.
#[derive(Clone)]
pub(crate) struct Outlook<'a> {
    record: &'a Record,
    pub(crate) seen: Seen,
    pub(crate) authorities: AuthoritySet,
}

impl<'a> Outlook<'a> {
    /// The network as it is. `None` if no node answers.
    pub(crate) async fn of(record: &'a Record) -> Option<Outlook<'a>> {
        let mut seen = Box::pin(Health::of(record)).await.seen.in_time();
        let authorities = seen.best()?.authorities.clone();
        // The files decide on the links, and a missed revert has an error of its own.
        seen.nodes.iter_mut().for_each(|node| (node.closed, node.branch) = (Vec::new(), 0));
        Some(Outlook { record, seen, authorities })
    }

    /// With these nodes stopped or paused.
    pub(crate) fn without(mut self, names: &[&str]) -> Self {
        for member in self.seen.recorded.members.iter_mut().filter(|one| names.contains(&one.name.as_str())) {
            member.process = Process::Ended;
        }
        self
    }

    /// With these nodes and their seats removed.
    pub(crate) fn without_seats(self, names: &[&str]) -> Self {
        let members = &self.seen.recorded.members;
        let leaves = |id| members.iter().any(|one| one.account == id && names.contains(&one.name.as_str()));
        let rest = AuthoritySet::new(self.authorities.iter().filter(|seat| !leaves(seat.id)).copied());
        self.with_authorities(&rest).without(names)
    }

    pub(crate) fn with_authorities(self, set: &AuthoritySet) -> Self {
        Outlook { authorities: set.clone(), ..self }
    }

    pub(crate) fn with_faults(mut self, faults: &Faults) -> Self {
        self.seen.recorded.closed = closed_links(self.record, faults);
        self
    }

    fn quorum(&self) -> Quorum {
        let mut seen = self.seen.clone();
        let stopped = seen.recorded.members.iter().filter(|member| member.process != Process::Running);
        seen.nodes.retain(|node| stopped.clone().all(|member| member.account != node.account));
        seen.nodes.iter_mut().for_each(|node| node.authorities.clone_from(&self.authorities));
        Quorum { all_authorities: self.authorities.len(), ..Quorum::in_view(&seen) }
    }
}

/// The warning for a command that makes this change, if blocks can come before it and none after it.
pub(crate) async fn will_stop(
    record: &Record,
    change: impl for<'a> FnOnce(Outlook<'a>) -> Outlook<'a>,
) -> Option<String> {
    let now = Outlook::of(record).await.filter(|now| now.quorum().suffices())?;
    let after = change(now).quorum();
    (after.all_authorities > 0 && !after.suffices())
        .then(|| format!("warning: this stops the chain, because it leaves {after}"))
}

/// The warning for a command that makes this change, if it gives colleagues the power to stop the chain.
pub(crate) async fn will_depend(
    record: &Record,
    change: impl for<'a> FnOnce(Outlook<'a>) -> Outlook<'a>,
) -> Option<String> {
    record.listen()?;
    let now = Outlook::of(record).await.filter(|now| record.dependence(&now.authorities).is_none())?;
    record.dependence(&change(now).authorities).map(|sentence| format!("warning: after this, {sentence}"))
}
