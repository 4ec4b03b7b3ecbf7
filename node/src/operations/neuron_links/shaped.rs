//! Carries the bytes between a neuron's socket and the server, with the faults of its link.
//!
//! Rules:
//! 1. **Cut**: open connections are closed, and so is each new one.
//! 2. **Mute**: connections stay open and new ones are accepted, but the bytes of both directions wait. If the neuron
//!    closes such a connection, they are lost.
//! 3. A **stall** mutes only the connections that are open. So a neuron recovers if it connects again.
//! 4. **Latency**, **jitter** and **loss** delay the bytes of each direction, as on a link between nodes.

use super::{NeuronLink, Settings};
use crate::{proto::LinkStatus, system::connections::locked};
use futures::future::OptionFuture;
use std::{collections::VecDeque, io, sync::Arc};
use taonet_consensus::Link;
use taonet_p2p::{Delays, PIECE_BYTES, PIPE_BYTES};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, DuplexStream, duplex, split},
    net::TcpStream,
    time::{Instant, sleep_until},
};

/// The maximum number of open connections of a neuron whose link is mute. They can outlast those of the server.
const MAX_MUTE_CONNECTIONS: u64 = 512;

/// Counts a new connection, and returns the server's end of it; `None` if it is refused.
pub(crate) fn accept(link: &Arc<NeuronLink>, mut socket: TcpStream) -> Option<DuplexStream> {
    let mut settings = link.settings.subscribe();
    let (status, cuts) = {
        let now = settings.borrow();
        (now.faults.status(), now.cuts)
    };
    let (number, open) = {
        let traffic = &mut locked(&link.counts).traffic;
        traffic.connections += 1;
        (traffic.connections, traffic.open_connections)
    };
    if status == LinkStatus::Cut || status == LinkStatus::Mute && open >= MAX_MUTE_CONNECTIONS {
        link.hit(|hits| &mut hits.cut);
        return None;
    }
    locked(&link.counts).traffic.open_connections += 1;
    let (ours, servers) = duplex(2 * PIECE_BYTES);
    let link = Arc::clone(link);
    tokio::spawn(async move {
        let (from_neuron, to_neuron) = socket.split();
        let (from_server, to_server) = split(ours);
        let requests = async {
            // The neuron may close its direction and still read the answer.
            if carry(&link, (from_neuron, to_server), number, true).await.is_ok() {
                std::future::pending::<()>().await;
            }
        };
        let was_cut = async { settings.wait_for(|now| now.cuts != cuts).await.is_ok() };
        tokio::select! {
            biased;
            true = was_cut => link.hit(|hits| &mut hits.cut),
            _ = carry(&link, (from_server, to_neuron), number, false) => {}
            () = requests => {}
        }
        locked(&link.counts).traffic.open_connections -= 1;
    });
    Some(servers)
}

/// Carries one direction of the connection with this number to its end. Fails if the connection is of no more use.
async fn carry(
    link: &NeuronLink,
    (mut from, mut to): (impl AsyncRead + Unpin, impl AsyncWrite + Unpin),
    number: u64,
    is_from_neuron: bool,
) -> io::Result<()> {
    let mut settings = link.settings.subscribe();
    let mut delays = Delays::new(2 * number + u64::from(is_from_neuron));
    let mut waiting = VecDeque::<(Instant, Vec<u8>)>::new();
    let mut bytes = 0;
    let mut buffer = vec![0; PIECE_BYTES];
    let mut has_ended = false;
    loop {
        let (is_mute, _) = link.shape(number);
        if has_ended && is_mute && is_from_neuron {
            return Err(io::ErrorKind::ConnectionAborted.into());
        }
        if has_ended && !is_mute && waiting.is_empty() {
            return to.shutdown().await;
        }
        let due = waiting.front().filter(|_| !is_mute).map(|(due, _)| sleep_until(*due));
        let piece = tokio::select! {
            biased;
            _ = settings.changed() => None,
            Some(()) = OptionFuture::from(due) => waiting.pop_front().map(|(_, piece)| piece),
            read = from.read(&mut buffer), if !has_ended && bytes < PIPE_BYTES => {
                let (piece, (is_mute, delay)) = (&buffer[..read?], link.shape(number));
                has_ended = piece.is_empty();
                let is_slow = delay != Link::default();
                if !is_mute && !is_slow && waiting.is_empty() {
                    write(&mut to, piece, is_from_neuron).await?;
                } else if !has_ended {
                    if is_mute {
                        link.hit(|hits| &mut hits.muted);
                    } else if is_slow {
                        link.hit(|hits| &mut hits.delayed);
                    }
                    waiting.push_back((delays.send_time(Instant::now(), &delay, piece.len()), piece.to_vec()));
                    bytes += piece.len();
                }
                None
            }
        };
        if let Some(piece) = piece {
            bytes -= piece.len();
            write(&mut to, &piece, is_from_neuron).await?;
        }
    }
}

/// A server that has stopped reading is no failure, because its last answer may still be on its way.
async fn write(to: &mut (impl AsyncWrite + Unpin), piece: &[u8], is_to_server: bool) -> io::Result<()> {
    to.write_all(piece).await.or_else(|error| if is_to_server { Ok(()) } else { Err(error) })
}

impl NeuronLink {
    /// Whether the connection with this number is mute, and its delays.
    fn shape(&self, number: u64) -> (bool, Link) {
        let Settings { faults, last_stalled, .. } = &*self.settings.borrow();
        let delay = Link::delay(faults.latency_ms.into(), faults.jitter_ms.into());
        (
            faults.status() == LinkStatus::Mute || number <= *last_stalled,
            Link { loss_ppm: faults.loss_ppm, ..delay },
        )
    }
}
