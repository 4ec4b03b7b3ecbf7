//! Limits how fast a node reads from strangers: peers that connected to it and are not authorities.
//!
//! Rules:
//! 1. All strangers share [`Limits::bytes_per_second`]. An unfinished frame is dropped after
//!    [`DIRECT_TIMEOUT`](crate::config::DIRECT_TIMEOUT), so the rate also limits the memory of all such frames.
//! 2. A connection reads [`TURN_BYTES`], and then waits behind the others that have read as much. So all get an equal
//!    share, and a silent one takes nothing from the others. No pause is longer than a turn of all connections, even
//!    if new ones keep taking their first turn.
//! 3. The limit applies below yamux, which would otherwise buffer what its streams do not read.

use crate::{
    Limits,
    config::{BURST_TIME, TURN_BYTES},
    shaped_stream::lock,
};
use futures::{AsyncRead, AsyncWrite};
use libp2p::{
    PeerId,
    core::upgrade::{InboundConnectionUpgrade, OutboundConnectionUpgrade, UpgradeInfo},
    yamux,
};
use std::{
    collections::HashSet,
    io,
    pin::Pin,
    sync::{Arc, Mutex},
    task::{Context, Poll, ready},
    time::Duration,
};
use tokio::time::{Instant, Sleep, sleep};

/// The rate that strangers share.
pub(crate) struct Throttle {
    turn_time: Duration,
    longest_pause: Duration,
    /// When the rate has covered all turns so far.
    busy_until: Mutex<Instant>,
    authorities: Mutex<HashSet<PeerId>>,
}

impl Throttle {
    pub(crate) fn new(limits: &Limits) -> Arc<Throttle> {
        let turn_time = Duration::from_secs(TURN_BYTES as u64) / limits.bytes_per_second.max(1);
        Arc::new(Throttle {
            turn_time,
            longest_pause: turn_time * limits.connections,
            busy_until: Mutex::new(Instant::now()),
            authorities: Mutex::default(),
        })
    }

    pub(crate) fn set_authorities(&self, authorities: &HashSet<PeerId>) {
        lock(&self.authorities).clone_from(authorities);
    }

    /// Counts a turn of `peer`, and returns the pause before its next one.
    fn end_turn(&self, peer: &PeerId, now: Instant) -> Option<Duration> {
        if lock(&self.authorities).contains(peer) {
            return None;
        }
        let mut busy_until = lock(&self.busy_until);
        *busy_until = (now.max(*busy_until) + self.turn_time).min(now + BURST_TIME + self.longest_pause);
        busy_until.checked_duration_since(now + BURST_TIME)
    }
}

/// Starts yamux on a connection to `peer`, which is throttled if it is incoming.
#[derive(Clone)]
pub(crate) struct ThrottledYamux {
    pub(crate) yamux: yamux::Config,
    pub(crate) throttle: Arc<Throttle>,
    pub(crate) peer: PeerId,
}

impl UpgradeInfo for ThrottledYamux {
    type Info = &'static str;
    type InfoIter = <yamux::Config as UpgradeInfo>::InfoIter;

    fn protocol_info(&self) -> Self::InfoIter {
        self.yamux.protocol_info()
    }
}

impl<C: AsyncRead + AsyncWrite + Send + Unpin + 'static> InboundConnectionUpgrade<C> for ThrottledYamux {
    type Output = yamux::Muxer<Throttled<C>>;
    type Error = io::Error;
    type Future = futures::future::Ready<io::Result<Self::Output>>;

    fn upgrade_inbound(self, socket: C, info: Self::Info) -> Self::Future {
        self.yamux.upgrade_inbound(Throttled::new(socket, Some((self.throttle, self.peer))), info)
    }
}

impl<C: AsyncRead + AsyncWrite + Send + Unpin + 'static> OutboundConnectionUpgrade<C> for ThrottledYamux {
    type Output = yamux::Muxer<Throttled<C>>;
    type Error = io::Error;
    type Future = futures::future::Ready<io::Result<Self::Output>>;

    fn upgrade_outbound(self, socket: C, info: Self::Info) -> Self::Future {
        self.yamux.upgrade_outbound(Throttled::new(socket, None), info)
    }
}

/// A connection that is read in turns.
pub(crate) struct Throttled<C> {
    socket: C,
    limit: Option<(Arc<Throttle>, PeerId)>,
    /// The bytes that are left of this turn; never 0.
    left: usize,
    pause: Option<Pin<Box<Sleep>>>,
}

impl<C> Throttled<C> {
    fn new(socket: C, limit: Option<(Arc<Throttle>, PeerId)>) -> Throttled<C> {
        Throttled { socket, limit, left: TURN_BYTES, pause: None }
    }
}

impl<C: AsyncRead + Unpin> AsyncRead for Throttled<C> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut [u8]) -> Poll<io::Result<usize>> {
        if let Some(pause) = &mut self.pause {
            ready!(pause.as_mut().poll(cx));
            self.pause = None;
        }
        let most = buf.len().min(self.left);
        let read = ready!(Pin::new(&mut self.socket).poll_read(cx, &mut buf[..most]))?;
        self.left -= read;
        if self.left == 0 {
            let pause =
                self.limit.as_ref().and_then(|(throttle, peer)| throttle.end_turn(peer, Instant::now()));
            (self.left, self.pause) = (TURN_BYTES, pause.map(|time| Box::pin(sleep(time))));
        }
        Poll::Ready(Ok(read))
    }
}

impl<C: AsyncWrite + Unpin> AsyncWrite for Throttled<C> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.socket).poll_write(cx, buf)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_flush(cx)
    }

    fn poll_close(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_close(cx)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::DIRECT_TIMEOUT;

    #[test]
    fn strangers_share_the_rate_equally_and_cannot_save_it_up() {
        let limits = Limits::default();
        let throttle = Throttle::new(&limits);
        let start = Instant::now() + Duration::from_secs(3_600);
        // The time of each connection's next turn, and the bytes that it has sent.
        let (mut all, peer) = (vec![(start, 0); limits.connections as usize], PeerId::random());
        while let Some((now, sent)) = all.iter_mut().min().filter(|next| next.0 < start + DIRECT_TIMEOUT) {
            *sent += TURN_BYTES;
            *now += throttle.end_turn(&peer, *now).unwrap_or_default();
            assert!(*sent < 2 << 20, "more than its share");
        }
        assert!(all.iter().all(|(_, sent)| *sent > 1 << 20));
        assert!(all.iter().map(|(_, sent)| sent).sum::<usize>() < 180 << 20);
    }

    #[test]
    fn connections_that_leave_after_one_turn_do_not_lengthen_the_pause_of_others() {
        let (limits, now, peer) = (Limits::default(), Instant::now(), PeerId::random());
        let throttle = Throttle::new(&limits);
        let longest = (0..100_000).filter_map(|_| throttle.end_turn(&peer, now)).max();
        assert_eq!(longest, Some(throttle.turn_time * limits.connections));
    }
}
