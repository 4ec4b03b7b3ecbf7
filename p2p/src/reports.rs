//! Lets a node ask its peers for a report on their health.
//!
//! Rules:
//! 1. A *report* is some bytes that the node writes and reads; this crate only carries them. The network's thread
//!    answers, so a report also comes from a node whose replica is busy or on another branch.
//! 2. A request counts as a useless message, which limits the rate. A report above [`MAX_REPORT_BYTES`] is a violation.

use crate::codec::{Frames, Request, Response};
use libp2p::{
    PeerId,
    request_response::{Behaviour, OutboundRequestId},
};
use std::{
    collections::HashMap,
    sync::{Arc, OnceLock},
};
use taonet_consensus::NodeId;
use tokio::sync::{mpsc, oneshot};

/// The longest report of a peer. It has room for the accounts of all authorities and all peers.
const MAX_REPORT_BYTES: usize = 64 * 1024;

/// How many questions may wait for the network's thread. Further callers wait.
const WAITING_QUESTIONS: usize = 64;

/// The function that writes this node's report, once the node has set it.
type Source = Arc<OnceLock<Box<dyn Fn() -> Option<Vec<u8>> + Send + Sync>>>;

/// Takes a peer's report back to the caller of [`Reports::ask`].
type Reply = oneshot::Sender<Option<Vec<u8>>>;

/// The node to ask, and where to send its report.
type Question = (NodeId, Reply);

/// The node's end of the exchange.
#[derive(Clone)]
pub struct Reports {
    questions: mpsc::Sender<Question>,
    own: Source,
}

/// A peer has not answered.
#[derive(Clone, Copy, Debug)]
pub struct NoAnswer;

impl Reports {
    /// Sets the function that writes this node's report. Only the first call has an effect.
    pub fn offer(&self, write: impl Fn() -> Option<Vec<u8>> + Send + Sync + 'static) {
        self.own.get_or_init(|| Box::new(write));
    }

    /// The report of a connected peer; `None` if the peer offers none.
    pub async fn ask(&self, peer: NodeId) -> Result<Option<Vec<u8>>, NoAnswer> {
        let (reply, answer) = oneshot::channel();
        self.questions.send((peer, reply)).await.map_err(|_| NoAnswer)?;
        answer.await.map_err(|_| NoAnswer)
    }
}

/// The network's end of the exchange.
pub(crate) struct Reporting {
    pub(crate) questions: mpsc::Receiver<Question>,
    own: Source,
    /// The requests without a response. Dropping an entry tells the node that there was no answer.
    open: HashMap<OutboundRequestId, Reply>,
}

impl Reporting {
    pub(crate) fn new() -> (Reporting, Reports) {
        let (sender, questions) = mpsc::channel(WAITING_QUESTIONS);
        let own = Source::default();
        let reports = Reports { questions: sender, own: Arc::clone(&own) };
        (Reporting { questions, own, open: HashMap::new() }, reports)
    }

    /// Sends the node's question. `peer` is the node that it is for, if that node is connected.
    pub(crate) fn ask(&mut self, direct: &mut Behaviour<Frames>, peer: Option<PeerId>, reply: Reply) {
        match peer {
            Some(peer) => {
                let request = direct.send_request(&peer, Ok(Request::Report));
                self.open.insert(request, reply);
            }
            // The node may have stopped waiting.
            None => drop(reply.send(None)),
        }
    }

    /// The response to a peer's question.
    pub(crate) fn own(&self) -> Response {
        self.own.get().and_then(|write| write()).map_or(Response::Missing, Response::Body)
    }

    /// Ends a request, if it was for a report.
    pub(crate) fn finish(&mut self, request: OutboundRequestId) -> Option<Reply> {
        self.open.remove(&request)
    }
}

/// Hands a peer's response to the node. Returns `false` if it is no valid response.
pub(crate) fn deliver(reply: Reply, response: Response) -> bool {
    match response {
        Response::Body(report) if report.len() <= MAX_REPORT_BYTES => drop(reply.send(Some(report))),
        Response::Missing => drop(reply.send(None)),
        _ => return false,
    }
    true
}
