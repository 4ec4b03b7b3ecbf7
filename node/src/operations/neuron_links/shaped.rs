//! Forwards the bytes between a neuron's socket and the node's server, and applies the faults of the neuron's link.
//!
//! Rules:
//! 1. **Cut**: open connections are closed, and so is each new one.
//! 2. **Mute**: connections stay open and new ones are accepted, but the bytes of both directions wait. If the neuron
//!    closes such a connection, they are lost.
//! 3. A **stall** mutes only the connections that are open. So a neuron recovers if it connects again.
//! 4. **Latency**, **jitter** and **loss** delay the bytes of each direction, as on a link between nodes.

use super::{NeuronLink, Settings};
use futures::future::OptionFuture;
use std::{collections::VecDeque, io, sync::Arc};
use taonet_api::proto::LinkStatus;
use taonet_consensus::Link;
use taonet_p2p::{Delays, PIECE_BYTES, PIPE_BYTES};
use taonet_support::locked;
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, DuplexStream, duplex, split},
    net::TcpStream,
    time::{Instant, sleep_until},
};

/// The maximum number of open connections of a neuron whose link is mute. They can outlast those of the server.
const MAX_MUTE_CONNECTIONS: u64 = 512;

/// Counts a new connection, and starts a task that forwards its bytes. Returns the stream that the server must use in
/// place of the socket, or `None` if a fault refuses the connection.
pub(crate) fn accept(link: &Arc<NeuronLink>, mut socket: TcpStream) -> Option<DuplexStream> {
    let mut settings = link.settings.subscribe();
    let (status, cuts_so_far) = {
        let current = settings.borrow();
        (current.faults.status(), current.cuts)
    };

    // Connections are numbered from 1, including those that are refused.
    let (connection, already_open) = {
        let traffic = &mut locked(&link.counts).traffic;
        traffic.connections += 1;
        (traffic.connections, traffic.open_connections)
    };

    let has_too_many = status == LinkStatus::Mute && already_open >= MAX_MUTE_CONNECTIONS;
    if status == LinkStatus::Cut || has_too_many {
        link.hit(|hits| &mut hits.cut);
        return None;
    }
    locked(&link.counts).traffic.open_connections += 1;

    let (our_end, server_end) = duplex(2 * PIECE_BYTES);
    let link = Arc::clone(link);
    tokio::spawn(async move {
        let (from_neuron, to_neuron) = socket.split();
        let (from_server, to_server) = split(our_end);

        let answers = Pipe::new(&link, connection, Direction::ToNeuron, to_neuron).forward(from_server);
        let requests = async {
            let pipe = Pipe::new(&link, connection, Direction::ToServer, to_server);

            // The neuron may close its direction and still read the answer, so only an error ends this future.
            if pipe.forward(from_neuron).await.is_ok() {
                std::future::pending::<()>().await;
            }
        };
        let was_cut = async { settings.wait_for(|current| current.cuts != cuts_so_far).await.is_ok() };

        // The connection is closed as soon as one of the three ends.
        tokio::select! {
            biased;
            true = was_cut => link.hit(|hits| &mut hits.cut),
            _ = answers => {}
            () = requests => {}
        }
        locked(&link.counts).traffic.open_connections -= 1;
    });

    Some(server_end)
}

/// Which way a [`Pipe`] forwards bytes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Direction {
    ToServer,
    ToNeuron,
}

/// The bytes of one read, which a fault holds back.
struct QueuedPiece {
    /// When the piece is written, unless the connection is mute.
    due: Instant,
    bytes: Vec<u8>,
}

/// One direction of a connection. It writes each piece at once, or queues it while a fault applies.
struct Pipe<'a, W> {
    link: &'a NeuronLink,
    /// The number of the connection.
    connection: u64,
    direction: Direction,
    writer: W,
    /// Draws the random delay of each piece.
    delays: Delays,
    /// The pieces that were read but not written yet, oldest first.
    queue: VecDeque<QueuedPiece>,
    /// The total length of the pieces in `queue`.
    queued_bytes: usize,
    /// Whether the sender has closed its direction.
    sender_has_closed: bool,
}

impl<'a, W: AsyncWrite + Unpin> Pipe<'a, W> {
    fn new(link: &'a NeuronLink, connection: u64, direction: Direction, writer: W) -> Self {
        // Each direction of each connection gets different random delays.
        let seed = 2 * connection + u64::from(direction == Direction::ToServer);

        Pipe {
            link,
            connection,
            direction,
            writer,
            delays: Delays::new(seed),
            queue: VecDeque::new(),
            queued_bytes: 0,
            sender_has_closed: false,
        }
    }

    /// Forwards everything from `reader`, and then closes the writer. Fails if the connection is broken.
    async fn forward(mut self, mut reader: impl AsyncRead + Unpin) -> io::Result<()> {
        let mut settings = self.link.settings.subscribe();
        let mut buffer = vec![0; PIECE_BYTES];

        loop {
            let is_mute = self.link.faults_of(self.connection).is_mute;

            if self.sender_has_closed {
                // The neuron has given up on a mute connection, so its queued requests are lost.
                if is_mute && self.direction == Direction::ToServer {
                    return Err(io::ErrorKind::ConnectionAborted.into());
                }
                if !is_mute && self.queue.is_empty() {
                    return self.writer.shutdown().await;
                }
            }

            // Nothing becomes due on a mute connection.
            let next_due = match self.queue.front() {
                Some(oldest) if !is_mute => Some(sleep_until(oldest.due)),
                _ => None,
            };
            // A full queue stops the reading, which slows the sender down.
            let may_read = !self.sender_has_closed && self.queued_bytes < PIPE_BYTES;

            tokio::select! {
                biased;
                // The next iteration applies the new faults.
                _ = settings.changed() => {}
                Some(()) = OptionFuture::from(next_due) => self.write_oldest().await?,
                length = reader.read(&mut buffer), if may_read => self.receive(&buffer[..length?]).await?,
            }
        }
    }

    /// Writes or queues a piece that was just read. An empty piece means that the sender has closed its direction.
    async fn receive(&mut self, piece: &[u8]) -> io::Result<()> {
        if piece.is_empty() {
            self.sender_has_closed = true;
            return Ok(());
        }

        let ConnectionFaults { is_mute, delay } = self.link.faults_of(self.connection);
        if is_mute {
            self.link.hit(|hits| &mut hits.muted);
        } else if delay != Link::default() {
            self.link.hit(|hits| &mut hits.delayed);
        } else if self.queue.is_empty() {
            // No fault applies, and the piece would not overtake an earlier one.
            return self.write(piece).await;
        }

        let due = self.delays.send_time(Instant::now(), &delay, piece.len());
        self.queue.push_back(QueuedPiece { due, bytes: piece.to_vec() });
        self.queued_bytes += piece.len();
        Ok(())
    }

    async fn write_oldest(&mut self) -> io::Result<()> {
        let Some(oldest) = self.queue.pop_front() else { return Ok(()) };
        self.queued_bytes -= oldest.bytes.len();
        self.write(&oldest.bytes).await
    }

    async fn write(&mut self, piece: &[u8]) -> io::Result<()> {
        let written = self.writer.write_all(piece).await;

        match self.direction {
            // A server that has stopped reading is not an error, because its last answer may still be on its way.
            Direction::ToServer => Ok(()),
            Direction::ToNeuron => written,
        }
    }
}

/// The faults that currently apply to one connection.
struct ConnectionFaults {
    /// Whether its bytes are held back, because the link is mute or the connection is stalled.
    is_mute: bool,
    /// Its latency, jitter and packet loss.
    delay: Link,
}

impl NeuronLink {
    /// The current faults of the connection with this number.
    fn faults_of(&self, connection: u64) -> ConnectionFaults {
        let Settings { faults, last_stalled, .. } = &*self.settings.borrow();
        let delay = Link::delay(faults.latency_ms.into(), faults.jitter_ms.into());

        ConnectionFaults {
            is_mute: faults.status() == LinkStatus::Mute || connection <= *last_stalled,
            delay: Link { loss_ppm: faults.loss_ppm, ..delay },
        }
    }
}
