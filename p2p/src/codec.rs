//! The wire format: the names of protocols and topics, gossip payloads, and direct requests and responses.
//!
//! Rules:
//! 1. A gossip payload begins with a tag. The rest is a message, a batch of transactions, or the announcement of a
//!    message that is too long for gossip.
//! 2. A frame of the direct protocol consists of a length (`u32`, little endian) followed by borsh-encoded content. A
//!    length above the limit is rejected before the content is read. The buffer grows with the received bytes, not with
//!    the claimed length.
//! 3. Malformed bytes cause an error of kind `InvalidData`, which means that the sender is at fault, not the
//!    connection. libp2p reports such an error for a response, but discards it for a request. The codec therefore
//!    returns `Ok(Err(error))` for a malformed request, so that the swarm loop sees the error.
//! 4. Every protocol and topic name contains the genesis hash and the branch number, so that nodes of different
//!    networks have no protocol in common.
//!
//! The tags and the order of the variants of `Request` and `Response` are on the wire. An older node counts an unknown
//! request as a violation, so a new variant goes to the end, and is sent only to peers whose version knows it. After a
//! revert, gossip payloads and `Request::Message` also begin with a prefix that names the branch. `branch.rs` adds and
//! removes it, so the functions here never see it.

use crate::{
    Error,
    config::{BATCH_TRANSACTIONS, DIRECT_FRAME_BYTES, GOSSIP_BYTES},
};
use borsh::{BorshDeserialize, BorshSerialize};
use futures::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use libp2p::{
    StreamProtocol,
    gossipsub::{IdentTopic, TopicHash},
    request_response,
};
use std::io;
use taonet_chain::{Domain, Hash, encoding::to_borsh};
use taonet_consensus::{Lane, MAX_MESSAGE_BYTES, Message, NodeId};

/// The tag of a payload with a message.
const INLINE: u8 = 0;
/// The tag of a payload with an announcement.
const ANNOUNCED: u8 = 1;
/// The tag of a payload with several transactions.
const BATCH: u8 = 2;

/// The names of protocols and topics on one network.
#[derive(Clone, Debug)]
pub(crate) struct Names {
    /// The name that `identify` reports. Peers that report another name are refused.
    pub(crate) network: String,
    /// The gossip protocol, without its version.
    pub(crate) gossip: String,
    /// The protocol of direct messages.
    pub(crate) direct: StreamProtocol,
    /// The protocol by which nodes find each other.
    pub(crate) kademlia: StreamProtocol,
    /// The topic of votes and proposals.
    pub(crate) agreement: IdentTopic,
    /// The topic of transactions. They have their own topic so that they never delay a vote.
    pub(crate) transactions: IdentTopic,
}

impl Names {
    /// The names of `network`. The number after `/taonet/` is the version of the wire format.
    pub(crate) fn of(network: &taonet_chain::Network) -> Result<Names, Error> {
        let base = format!("/taonet/3/{}/{}", network.genesis, network.branch);
        let protocol = |name: &str| {
            StreamProtocol::try_from_owned(format!("{base}/{name}"))
                .map_err(|error| Error::Setup(error.to_string()))
        };

        Ok(Names {
            gossip: format!("{base}/gossip"),
            direct: protocol("direct")?,
            kademlia: protocol("kad")?,
            agreement: IdentTopic::new(format!("{base}/agreement")),
            transactions: IdentTopic::new(format!("{base}/transactions")),
            network: base,
        })
    }

    /// The topic of a message; `None` if the message is not gossiped but sent to a single peer.
    pub(crate) fn topic(&self, message: &Message) -> Option<TopicHash> {
        let topic = if message.lane() == Lane::Transactions { &self.transactions } else { &self.agreement };
        message.is_gossip().then(|| topic.hash())
    }
}

/// The hash and length of a long message. The message itself is fetched from the announcing peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Announcement {
    pub(crate) hash: Hash,
    pub(crate) bytes: u32,
}

impl Announcement {
    pub(crate) fn of(bytes: &[u8]) -> Announcement {
        Announcement {
            hash: Hash::of(Domain::MESSAGE, bytes),
            bytes: u32::try_from(bytes.len()).unwrap_or(u32::MAX),
        }
    }

    /// Whether a message of this length may be announced.
    fn is_plausible(&self) -> bool {
        (GOSSIP_BYTES + 1..=MAX_MESSAGE_BYTES).contains(&(self.bytes as usize))
    }

    /// The gossip payload.
    pub(crate) fn payload(&self) -> Vec<u8> {
        to_borsh(&(ANNOUNCED, self))
    }
}

/// A decoded gossip payload.
#[derive(Debug)]
pub(crate) enum Payload {
    Inline(Box<Message>),
    Announced(Announcement),
    /// Messages that are not decoded yet.
    Batch(Vec<Vec<u8>>),
}

/// The gossip payload of a short message.
pub(crate) fn inline(message: &[u8]) -> Vec<u8> {
    [&[INLINE], message].concat()
}

/// The gossip payload of one or more encoded transactions.
pub(crate) fn batch(messages: &[Vec<u8>]) -> Vec<u8> {
    match messages {
        [message] => inline(message),
        _ => to_borsh(&(BATCH, messages)),
    }
}

/// Decodes a gossip payload, and checks its limits.
pub(crate) fn read_payload(bytes: &[u8]) -> io::Result<Payload> {
    match bytes.split_first() {
        Some((&INLINE, message)) if message.len() <= GOSSIP_BYTES => {
            Ok(Payload::Inline(Box::new(read_message(message)?)))
        }
        Some((&ANNOUNCED, announcement)) => match Announcement::try_from_slice(announcement) {
            Ok(announcement) if announcement.is_plausible() => Ok(Payload::Announced(announcement)),
            _ => Err(invalid("the announcement is malformed or has an invalid length")),
        },
        // Check the number of transactions before decoding them.
        Some((&BATCH, messages)) => match u32::deserialize(&mut &*messages)? as usize {
            2..=BATCH_TRANSACTIONS => Ok(Payload::Batch(borsh::from_slice(messages)?)),
            _ => Err(invalid("a batch has too few or too many transactions")),
        },
        _ => Err(invalid("expected a short gossip message, an announcement or a transaction batch")),
    }
}

pub(crate) fn read_message(bytes: &[u8]) -> io::Result<Message> {
    Message::decode(bytes).map_err(|error| invalid(&error.to_string()))
}

/// A direct request.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) enum Request {
    /// Delivers a message.
    Message(Vec<u8>),
    /// Requests the announced message with this hash.
    Body(Hash),
    /// Lists the nodes that get the sender's votes directly ([`crate::reach`]).
    Reach(Vec<NodeId>),
    /// Asks for the receiver's report on its health ([`crate::reports`]).
    Report,
}

/// The response to a direct request.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) enum Response {
    /// The message has arrived.
    Received,
    /// The announced message, or a report.
    Body(Vec<u8>),
    /// What was requested is not available.
    Missing,
}

/// The frames of the direct protocol.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Frames {
    limit: usize,
}

impl Default for Frames {
    fn default() -> Frames {
        Frames { limit: DIRECT_FRAME_BYTES }
    }
}

impl Frames {
    /// Frames of any length, for malicious peers in tests.
    #[cfg(test)]
    pub(crate) fn unlimited() -> Frames {
        Frames { limit: u32::MAX as usize }
    }

    async fn read<T: BorshDeserialize>(&self, io: &mut (impl AsyncRead + Unpin + Send)) -> io::Result<T> {
        let mut length = [0; 4];
        io.read_exact(&mut length).await?;
        let length = u32::from_le_bytes(length);
        if length as usize > self.limit {
            return Err(invalid("the frame exceeds the size limit"));
        }

        let mut frame = Vec::new();
        while frame.len() < length as usize {
            // The buffer grows with the bytes that arrive, not with the announced length.
            let start = frame.len();
            frame.extend_from_slice(&[0; 4_096][..(length as usize - start).min(4_096)]);
            io.read_exact(&mut frame[start..]).await?;
        }

        T::try_from_slice(&frame).map_err(|error| invalid(&error.to_string()))
    }

    async fn write(
        &self,
        io: &mut (impl AsyncWrite + Unpin + Send),
        value: impl BorshSerialize + Send,
    ) -> io::Result<()> {
        let frame = borsh::to_vec(&value)?;
        let length = u32::try_from(frame.len()).map_err(|_| invalid("the frame exceeds 4 GiB"))?;

        io.write_all(&length.to_le_bytes()).await?;
        io.write_all(&frame).await
    }
}

impl request_response::Codec for Frames {
    type Protocol = StreamProtocol;
    type Request = io::Result<Request>;
    type Response = Response;

    async fn read_request<T>(&mut self, _: &StreamProtocol, io: &mut T) -> io::Result<Self::Request>
    where
        T: AsyncRead + Unpin + Send,
    {
        match self.read(io).await {
            Err(error) if error.kind() == io::ErrorKind::InvalidData => Ok(Err(error)),
            result => result.map(Ok),
        }
    }

    async fn read_response<T>(&mut self, _: &StreamProtocol, io: &mut T) -> io::Result<Response>
    where
        T: AsyncRead + Unpin + Send,
    {
        self.read(io).await
    }

    async fn write_request<T: AsyncWrite + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
        request: Self::Request,
    ) -> io::Result<()> {
        self.write(io, request?).await
    }

    async fn write_response<T>(&mut self, _: &StreamProtocol, io: &mut T, answer: Response) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        self.write(io, answer).await
    }
}

fn invalid(reason: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::{blocks, transaction, vote};
    use futures::{executor::block_on, io::Cursor};
    use fuzzing::{damaged, damaged_text, fuzz};
    use taonet_chain::Network;

    fn frame(value: &(impl BorshSerialize + Sync)) -> Vec<u8> {
        let mut io = Cursor::new(Vec::new());
        block_on(Frames::default().write(&mut io, value)).unwrap();
        io.into_inner()
    }

    fn read<T: BorshDeserialize>(limit: usize, bytes: &[u8]) -> (io::Result<T>, u64) {
        let mut io = Cursor::new(bytes);
        (block_on(Frames { limit }.read(&mut io)), io.position())
    }

    #[test]
    fn frames_round_trip() {
        for request in
            [Request::Message(Vec::new()), Request::Message(vec![7; 5000]), Request::Body(Hash([3; 32]))]
        {
            let (read, _) = read::<Request>(10_000, &frame(&request));
            assert_eq!(read.unwrap(), request);
        }
        for response in [Response::Received, Response::Missing, Response::Body(vec![1; 70_000])] {
            let (read, _) = read::<Response>(100_000, &frame(&response));
            assert_eq!(read.unwrap(), response);
        }
    }

    #[test]
    fn an_over_long_frame_is_refused_before_its_content_is_read() {
        let bytes = frame(&Request::Message(vec![7; 5000]));
        let (result, position) = read::<Request>(1000, &bytes);
        assert_eq!(result.unwrap_err().kind(), io::ErrorKind::InvalidData);
        assert_eq!(position, 4);
    }

    #[test]
    fn a_claimed_length_alone_takes_no_memory_and_a_broken_link_is_nobodys_fault() {
        let mut bytes = (1_000_000u32).to_le_bytes().to_vec();
        bytes.extend([0; 10]);
        let (result, _) = read::<Request>(1_000_000, &bytes);
        assert_eq!(result.unwrap_err().kind(), io::ErrorKind::UnexpectedEof);
    }

    #[test]
    fn payloads_round_trip() {
        let message = vote(1);
        let Payload::Inline(read) = read_payload(&inline(&message.encode())).unwrap() else {
            panic!("not inline")
        };
        assert_eq!(read.encode(), message.encode());

        let long = blocks(GOSSIP_BYTES + 1).encode();
        let announcement = Announcement::of(&long);
        let Payload::Announced(read) = read_payload(&announcement.payload()).unwrap() else {
            panic!("not announced")
        };
        assert_eq!(read, announcement);
    }

    #[test]
    fn payloads_that_no_honest_node_sends_are_refused() {
        let hash = Hash([1; 32]);
        let table: [(&str, Vec<u8>); 8] = [
            ("empty", Vec::new()),
            ("empty batch", batch(&[])),
            ("oversized batch", batch(&vec![Vec::new(); BATCH_TRANSACTIONS + 1])),
            ("unknown tag", vec![9, 1, 2, 3]),
            ("too long for gossip", inline(&blocks(GOSSIP_BYTES + 1).encode())),
            ("announced size too small", Announcement { hash, bytes: GOSSIP_BYTES as u32 }.payload()),
            ("announced size too big", Announcement { hash, bytes: MAX_MESSAGE_BYTES as u32 + 1 }.payload()),
            (
                "trailing byte after an announcement",
                [Announcement { hash, bytes: GOSSIP_BYTES as u32 + 1 }.payload(), vec![0]].concat(),
            ),
        ];
        for (name, payload) in table {
            assert_eq!(read_payload(&payload).expect_err(name).kind(), io::ErrorKind::InvalidData, "{name}");
        }
    }

    /// A damaged payload or frame is either rejected, or decodes to a value that encodes to the same bytes again.
    /// Nothing is read beyond the limit.
    #[test]
    fn fuzzed_payloads_and_frames_are_read_or_refused() {
        let message = vote(7).encode();
        let long = blocks(GOSSIP_BYTES + 1).encode();
        let payloads = vec![
            inline(&message),
            inline(&transaction(3).encode()),
            Announcement::of(&long).payload(),
            batch(&[3, 4].map(|n| transaction(n).encode())),
        ];
        let requests =
            [Request::Message(message), Request::Body(Hash([3; 32]))].map(|request| frame(&request));
        let responses = [Response::Received, Response::Missing, Response::Body(vec![1; 300])]
            .map(|response| frame(&response));
        let frames: Vec<Vec<u8>> = requests.into_iter().chain(responses).collect();
        fuzz(10_000, |random| {
            let payload = damaged(random, &payloads);
            match read_payload(&payload) {
                Ok(Payload::Inline(message)) => assert_eq!(inline(&message.encode()), payload),
                Ok(Payload::Announced(announcement)) => assert_eq!(announcement.payload(), payload),
                Ok(Payload::Batch(messages)) => assert_eq!(batch(&messages), payload),
                Err(error) => assert_eq!(error.kind(), io::ErrorKind::InvalidData),
            }
            let bytes = damaged(random, &frames);
            let limit = 350;
            let (request, read) = read::<Request>(limit, &bytes);
            assert!(read <= limit as u64 + 4, "the codec must not read beyond the limit");
            if let Ok(request) = request {
                assert_eq!(frame(&request), bytes[..read as usize]);
            }
            if let (Ok(response), read) = self::read::<Response>(limit, &bytes) {
                assert_eq!(frame(&response), bytes[..read as usize]);
            }
        });
    }

    /// Addresses are untrusted input, because they come from files and from peers.
    #[test]
    fn fuzzed_addresses_are_read_or_refused() {
        let peer = "12D3KooWEyoppNCUx8Yx66oV9fJnriXwCcXwDDUA2kj6vnc6iDEp";
        let good: Vec<String> = ["127.0.0.1:4000", "[::1]:9", "/ip4/127.0.0.1/tcp/4000", "/ip6/::1/tcp/7"]
            .iter()
            .flat_map(|text| [(*text).to_owned(), format!("{text}/p2p/{peer}")])
            .collect();
        fuzz(5_000, |random| {
            let text =
                damaged_text(random, &good, &["/", "/p2p/", "/dns4/example.org", "65536", "udp", "::"]);
            if let Ok(address) = text.parse::<crate::Address>() {
                assert_eq!(address.to_string().parse::<crate::Address>().ok(), Some(address), "{text}");
            }
        });
    }

    #[test]
    fn networks_and_branches_share_no_name() {
        let base = Network { genesis: Hash::ZERO, branch: 0 };
        let others = [Network { branch: 1, ..base }, Network { genesis: Hash([1; 32]), branch: 0 }];
        for other in others {
            let a = Names::of(&base).unwrap();
            let b = Names::of(&other).unwrap();
            assert_ne!(a.network, b.network);
            assert_ne!(a.gossip, b.gossip);
            assert_ne!(a.direct, b.direct);
            assert_ne!(a.agreement.hash(), b.agreement.hash());
            assert_ne!(a.transactions.hash(), b.transactions.hash());
        }
    }
}
