//! Shows the queue of events to a caller that runs them one at a time, with `World::run_next`.

use super::{super::trace::Line, Event, World};
use taonet_consensus::{Message, Time};

/// An event that has not happened yet.
pub(crate) struct Pending<'a> {
    /// Events are numbered in the order in which they were scheduled.
    pub id: u64,
    pub at: Time,
    pub node: usize,
    /// The sender and its message; `None` if the event is a timer.
    pub delivery: Option<(usize, &'a Message)>,
}

impl World {
    /// The pending events, in the order in which they will happen.
    pub(crate) fn pending(&self) -> impl Iterator<Item = Pending<'_>> {
        self.queue.iter().map(|(&(at, id), (node, event))| {
            let delivery = match event {
                Event::Deliver { from, packet } => Some((*from, &*packet.message)),
                Event::Wake { .. } => None,
            };
            Pending { id, at, node: *node, delivery }
        })
    }

    /// Removes and returns the lines that the trace has gained since the last call.
    pub(crate) fn take_trace(&mut self) -> Vec<Line> {
        self.trace.drain(..).collect()
    }
}
