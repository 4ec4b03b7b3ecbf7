//! Finds out whether another program already uses a port.

use std::{
    io,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpStream},
    time::Duration,
};

/// A program on this computer accepts a connection at once, or not at all.
const ANSWER_TIME_HERE: Duration = Duration::from_millis(300);

/// Fails with `AddrInUse` if a program on this computer answers at the port. Call this before binding: macOS binds
/// 127.0.0.1 beside another program's 0.0.0.0, and a port that a container engine forwards may not be bound at all.
pub fn check_unanswered(address: SocketAddr) -> io::Result<()> {
    let local = match address.ip() {
        IpAddr::V4(Ipv4Addr::UNSPECIFIED) => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) => Ipv6Addr::LOCALHOST.into(),
        named => named,
    };
    if address.port() == 0 || !local.is_loopback() {
        return Ok(());
    }

    let local = SocketAddr::new(local, address.port());
    match TcpStream::connect_timeout(&local, ANSWER_TIME_HERE).and_then(|stream| stream.local_addr()) {
        // A socket that happens to get the same port connects to itself.
        Ok(own) if own != local => Err(rustix::io::Errno::ADDRINUSE.into()),
        _ => Ok(()),
    }
}
