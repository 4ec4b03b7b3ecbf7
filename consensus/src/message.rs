//! The messages between nodes, and their limits.
//!
//! Rules:
//! 1. Messages are encoded with borsh, and are at most [`MAX_MESSAGE_BYTES`] long. Decoding arbitrary bytes never
//!    panics. A decoded call can take a hundred times more memory than its encoding, so queues also count
//!    [`Message::extra_memory`].
//! 2. Transactions, proposals and votes are for all nodes and travel by gossip. Everything else goes to one peer: a
//!    status, a request, or a response.
//! 3. Decoding verifies nothing: signatures, certificates and contents are checked by the replica.
//!
//! Borsh encodes a variant by its position, and a struct field by field. Nodes of different versions must understand
//! each other, so existing messages keep their form, and a new one goes at the end of `Message`. Check `lane`,
//! `is_gossip` and `extra_memory` for it, because they have a default case. `replica/messages.rs` dispatches what
//! arrives.

use crate::{
    Error,
    snapshot::{Chunk, MAX_KEY_BYTES, MAX_SET_CHANGES, Position, SnapshotManifest},
    tendermint::Step,
    timing::{Control, Time},
};
use borsh::{BorshDeserialize, BorshSerialize};
use taonet_chain::{
    AccountId, AuthoritySetChange, Block, Certificate, CommittedBlock, Network, Proposal, Transaction, Vote,
    authority::MAX_AUTHORITIES, encoding::to_borsh, execute::MAX_EVIDENCE, state::chunks::CHUNKS,
};

/// A node on the network. Its ed25519 key is its transport identity. If the node is an authority, the key is also its
/// account.
pub type NodeId = AccountId;

/// The maximum length of a message. This is enough for a block with 1 MiB of transactions, its evidence, and the
/// largest possible polka or certificate (128 votes of less than 200 bytes each).
pub const MAX_MESSAGE_BYTES: usize = 1024 * 1024 + 128 * 1024;

/// The maximum number of blocks in a response. The requesting node needs about a quarter of a second to process them.
pub const MAX_BLOCKS_PER_RESPONSE: usize = 512;

/// The maximum number of votes in a response: the prevotes and precommits of two rounds, from the largest possible
/// authority set.
pub(crate) const MAX_VOTES_PER_RESPONSE: usize = 4 * MAX_AUTHORITIES;

/// The maximum number of waiting transactions that are sent again in one message. Checking them takes about 15 ms.
pub(crate) const MAX_RESENT: usize = 256;

/// A proposal with its block.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[allow(missing_docs)]
pub struct ProposedBlock {
    pub proposal: Proposal,
    pub block: Block,
}

/// The progress of a node, so that its peers can send what it lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Status {
    /// Its network.
    pub network: Network,
    /// The height in progress.
    pub height: u64,
    /// The round.
    pub round: u32,
    /// The step.
    pub step: Step,
    /// Whether the node has a proposal of that round.
    pub proposal: bool,
    /// Which prevotes the node has for that round: bit `i` is set if the node has the prevote of authority `i`.
    pub prevotes: u128,
    /// Which precommits the node has for that round, in the same form.
    pub precommits: u128,
}

/// A node's answer to [`Message::Recall`]: what it knows about its height in progress. A peer that has lost its log
/// uses these answers to find out where it can safely vote ([`crate::double_sign_guard`]).
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Recollection {
    /// The `asked` of the question, so that the asker can ignore answers from before its restart.
    pub(crate) asked: Time,
    pub(crate) height: u64,
    /// Whether the node knows what it has signed itself.
    pub(crate) remembers: bool,
    /// `None` if the node has not started the height.
    pub(crate) round: Option<u32>,
    /// The first round that no node can have reached with this node's help.
    pub(crate) unreached_round: u32,
    pub(crate) locked_round: Option<u32>,
    /// The node's mode and clock; `None` if it has lost them together with its own store.
    pub(crate) settings: Option<Settings>,
}

/// The mode and the clock of a node of a development network.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Settings {
    pub(crate) control: Control,
    /// The system time of the command that set the mode.
    pub(crate) changed: Time,
    /// The time that the node's clock shows.
    pub(crate) clock: Time,
}

/// A message between nodes.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[allow(missing_docs)]
pub enum Message {
    /// A transaction for the next blocks.
    Transaction(Transaction),
    /// The proposal of a block.
    Proposal(Box<ProposedBlock>),
    /// A vote.
    Vote(Vote),
    /// The progress of the sender.
    Status(Status),
    /// The response to a status: the votes that the sender of the status lacks.
    Votes(Vec<Vote>),
    /// Asks for the decided blocks from this height on.
    Fetch(u64),
    /// The response to `Fetch`: consecutive blocks with their certificates.
    Blocks(Vec<CommittedBlock>),
    /// The response to `Fetch` if the responding node no longer has the requested blocks. It offers a snapshot of the
    /// state after a later block.
    Snapshot(Box<SnapshotManifest>),
    /// Requests all changes of authorities after this height. Also requests the header at this height, if the peer
    /// still has it.
    FetchAuthoritySetChanges(u64),
    /// The response to `FetchAuthoritySetChanges`, sorted by height.
    AuthoritySetChanges(Vec<AuthoritySetChange>),
    /// Requests the chunks of the snapshot at `height`, beginning at the position `from` in the chunk `first`.
    FetchChunks { height: u64, first: u16, from: Position },
    /// The response to `FetchChunks`: as many chunks as fit, sorted by number. Empty chunks are skipped. If
    /// `unfinished` is set, the response holds a piece of a single chunk, and more pieces follow.
    Chunks { height: u64, from: Position, chunks: Vec<Chunk>, unfinished: bool },
    /// Asks what the receiver knows about its height in progress. `asked` is when the sender started.
    Recall { asked: Time },
    /// The response to `Recall`.
    Recollection(Recollection),
    /// The sender signs nothing at `height` in the rounds before `below`.
    Abstain { height: u64, below: u32 },
    /// The sender's mode and clock.
    Settings(Settings),
    /// Transactions that wait in the sender's mempool.
    Waiting(Vec<Transaction>),
}

/// The priority of a message. The lanes are listed by descending priority. Each lane has its own limits, and the
/// agreement lane never drops a message (see `p2p/src/queue.rs`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Lane {
    /// Messages about the height in progress. They are small, and all nodes wait for them.
    Agreement,
    /// Synchronization.
    Sync,
    /// Transactions.
    Transactions,
}

impl Message {
    /// The encoded message.
    pub fn encode(&self) -> Vec<u8> {
        to_borsh(self)
    }

    /// Decodes a message and checks its limits.
    pub fn decode(bytes: &[u8]) -> Result<Message, Error> {
        if bytes.len() > MAX_MESSAGE_BYTES {
            return Err(Error::TooLong(bytes.len()));
        }

        let message = Message::try_from_slice(bytes).map_err(|_| Error::Malformed)?;
        if message.within_limits() { Ok(message) } else { Err(Error::TooMany) }
    }

    /// How much memory this message's calls need after decoding, in addition to their encoded size.
    pub fn extra_memory(&self) -> usize {
        let of_transaction = |transaction: &Transaction| transaction.body.call.extra_memory();
        match self {
            Message::Transaction(transaction) => of_transaction(transaction),
            Message::Proposal(proposed) => proposed.block.transactions.iter().map(of_transaction).sum(),
            Message::Waiting(transactions) => transactions.iter().map(of_transaction).sum(),
            Message::Blocks(blocks) => {
                blocks.iter().flat_map(|committed| &committed.block.transactions).map(of_transaction).sum()
            }
            _ => 0,
        }
    }

    /// The priority of the message.
    pub fn lane(&self) -> Lane {
        match self {
            Message::Proposal(_) | Message::Vote(_) | Message::Votes(_) | Message::Status(_) => {
                Lane::Agreement
            }
            Message::Recall { .. }
            | Message::Recollection(_)
            | Message::Abstain { .. }
            | Message::Settings(_) => Lane::Agreement,
            Message::Transaction(_) | Message::Waiting(_) => Lane::Transactions,
            _ => Lane::Sync,
        }
    }

    /// Whether this is one of the messages that help a node that was away.
    pub fn is_for_healing(&self) -> bool {
        matches!(
            self,
            Message::Recall { .. }
                | Message::Recollection(_)
                | Message::Abstain { .. }
                | Message::Settings(_)
                | Message::Waiting(_)
        )
    }

    /// Whether the message is for all nodes. All others go to one peer.
    pub fn is_gossip(&self) -> bool {
        matches!(self, Message::Transaction(_) | Message::Proposal(_) | Message::Vote(_))
    }

    fn within_limits(&self) -> bool {
        let is_short = |certificate: &Certificate| certificate.signatures.len() <= MAX_AUTHORITIES;
        let has_few_evidence = |block: &Block| block.evidence.len() <= MAX_EVIDENCE;
        let is_small = |set_change: &AuthoritySetChange| {
            is_short(&set_change.certified.certificate) && set_change.authorities.len() <= MAX_AUTHORITIES
        };

        match self {
            Message::Transaction(_)
            | Message::Vote(_)
            | Message::Status(_)
            | Message::Fetch(_)
            | Message::FetchAuthoritySetChanges(_)
            | Message::Recall { .. }
            | Message::Recollection(_)
            | Message::Abstain { .. }
            | Message::Settings(_) => true,
            Message::Waiting(transactions) => transactions.len() <= MAX_RESENT,
            Message::FetchChunks { from, .. } => from.key.len() <= MAX_KEY_BYTES,
            Message::Snapshot(manifest) => manifest.chunks.len() == CHUNKS && is_small(&manifest.change),
            Message::AuthoritySetChanges(set_changes) => {
                set_changes.len() <= MAX_SET_CHANGES && set_changes.iter().all(is_small)
            }
            Message::Chunks { chunks, .. } => chunks.len() <= CHUNKS,
            Message::Proposal(proposed) => {
                proposed.proposal.polka.len() <= MAX_AUTHORITIES && has_few_evidence(&proposed.block)
            }
            Message::Votes(votes) => votes.len() <= MAX_VOTES_PER_RESPONSE,
            Message::Blocks(blocks) => {
                let fits = |committed: &CommittedBlock| {
                    is_short(&committed.certificate) && has_few_evidence(&committed.block)
                };
                blocks.len() <= MAX_BLOCKS_PER_RESPONSE && blocks.iter().all(fits)
            }
        }
    }
}

/// Takes as many blocks as fit into `bytes`. The first block is always taken.
pub(crate) fn fit_blocks(blocks: impl Iterator<Item = CommittedBlock>, bytes: usize) -> Vec<CommittedBlock> {
    let mut room = bytes;
    let fits = |block: &CommittedBlock| {
        let size = borsh::object_length(block).unwrap_or(usize::MAX);
        let fits = size <= room || room == bytes;
        room = room.saturating_sub(size);
        fits
    };

    blocks.take(MAX_BLOCKS_PER_RESPONSE).take_while(fits).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tendermint::Step;
    use proptest::prelude::*;
    use taonet_chain::{
        Authority, AuthoritySet, Body, Call, Evidence, Hash, Header, Keypair, Signature, VoteKind,
        genesis::{DevOptions, Genesis},
    };
    use taonet_subnets::amount::Tao;

    const NETWORK: Network = Network { genesis: Hash([1; 32]), branch: 0 };

    fn key() -> Keypair {
        Keypair::from_seed([5; 32])
    }

    fn vote() -> Vote {
        Vote::sign(&key(), &NETWORK, (3, 1, VoteKind::Prevote), Some(Hash([2; 32])))
    }

    fn transaction() -> Transaction {
        let call = Call::Transfer { to: AccountId([7; 32]), amount: Tao::whole(1) };
        let signer = key().account();
        let genesis = NETWORK.genesis;
        let body = Body { signer, nonce: 0, genesis, valid_from: 0, valid_until: 9, tip: Tao::ZERO, call };
        Transaction::sign(&key(), body)
    }

    fn block(evidence: usize) -> Block {
        let genesis = Genesis::dev(DevOptions::default());
        let zero = Hash::ZERO;
        let proposer = key().account();
        let header = Header {
            genesis: genesis.hash(),
            height: 3,
            timestamp_ms: 1,
            proposer,
            parent: zero,
            state_root: zero,
            transactions_root: zero,
            receipts_root: zero,
            evidence_root: zero,
            authorities: zero,
            next_authorities: zero,
            beacon: [0; 32],
        };
        Block {
            header,
            evidence: vec![Evidence::Votes(vote(), vote()); evidence],
            transactions: vec![transaction()],
        }
    }

    fn proposed(polka: usize, evidence: usize) -> Message {
        let block = block(evidence);
        let proposal = Proposal::sign(&key(), &NETWORK, (3, 2), block.id(), Some((1, vec![vote(); polka])));
        Message::Proposal(Box::new(ProposedBlock { proposal, block }))
    }

    fn committed(signatures: usize, evidence: usize) -> CommittedBlock {
        let block = block(evidence);
        let signatures = vec![(key().account(), Signature([3; 64])); signatures];
        let certificate = Certificate { height: 3, round: 0, value: block.id(), signatures };
        CommittedBlock { block, certificate }
    }

    fn status() -> Message {
        let proposal = true;
        let prevotes = 5;
        let precommits = 1 << 127;
        Message::Status(Status {
            network: NETWORK,
            height: 3,
            round: 2,
            step: Step::Prevote,
            proposal,
            prevotes,
            precommits,
        })
    }

    fn set_change(signatures: usize, authorities: usize) -> AuthoritySetChange {
        let authority = |index| Authority { id: AccountId([index as u8; 32]), power: 1 + index as u64 };
        // `AuthoritySet::new` would cut a list that is too long.
        let encoded = to_borsh(&Vec::from_iter((0..authorities).map(authority)));
        let authorities = AuthoritySet::try_from_slice(&encoded).expect("a set is encoded as a list");
        AuthoritySetChange { certified: (&committed(signatures, 0)).into(), authorities }
    }

    fn offer(chunks: usize, signatures: usize, authorities: usize) -> Message {
        Message::Snapshot(Box::new(SnapshotManifest {
            change: set_change(signatures, authorities),
            chunks: vec![Hash::ZERO; chunks],
        }))
    }

    fn chunk(index: u16) -> Chunk {
        Chunk { index, entries: vec![(vec![1, 2], vec![3]), (vec![4], Vec::new())] }
    }

    fn position() -> Position {
        Position { key: vec![1, 2], bytes: 3 }
    }

    fn chunks(chunks: Vec<Chunk>) -> Message {
        Message::Chunks { height: 100, from: position(), chunks, unfinished: true }
    }

    /// A request for the entries after a key of the given length.
    fn after_key(bytes: usize) -> Message {
        let from = Position { key: vec![1; bytes], bytes: 0 };
        Message::FetchChunks { height: 100, first: 7, from }
    }

    fn every_kind() -> Vec<Message> {
        vec![
            Message::Transaction(transaction()),
            proposed(3, 1),
            Message::Vote(vote()),
            status(),
            Message::Votes(vec![vote(), vote()]),
            Message::Fetch(77),
            Message::Blocks(vec![committed(3, 0), committed(4, 1)]),
            offer(CHUNKS, 3, 4),
            Message::FetchAuthoritySetChanges(78),
            Message::AuthoritySetChanges(vec![set_change(3, 4), set_change(1, 1)]),
            Message::FetchChunks { height: 100, first: 7, from: position() },
            chunks(vec![chunk(7), chunk(9)]),
        ]
    }

    #[test]
    fn every_kind_of_message_round_trips() {
        for message in every_kind() {
            assert_eq!(Message::decode(&message.encode()), Ok(message));
        }
    }

    #[test]
    fn broadcast_messages_use_gossip() {
        let gossip: Vec<bool> = every_kind().iter().map(Message::is_gossip).collect();
        assert_eq!(gossip, [[true; 3].as_slice(), &[false; 9]].concat());
    }

    #[test]
    fn limits_are_exact() {
        let cases = [
            ("polka", proposed(MAX_AUTHORITIES, 0), proposed(MAX_AUTHORITIES + 1, 0)),
            ("evidence", proposed(0, MAX_EVIDENCE), proposed(0, MAX_EVIDENCE + 1)),
            (
                "votes",
                Message::Votes(vec![vote(); MAX_VOTES_PER_RESPONSE]),
                Message::Votes(vec![vote(); MAX_VOTES_PER_RESPONSE + 1]),
            ),
            (
                "certificate",
                Message::Blocks(vec![committed(MAX_AUTHORITIES, 0)]),
                Message::Blocks(vec![committed(MAX_AUTHORITIES + 1, 0)]),
            ),
            (
                "blocks",
                Message::Blocks(vec![committed(1, 0); MAX_BLOCKS_PER_RESPONSE]),
                Message::Blocks(vec![committed(1, 0); MAX_BLOCKS_PER_RESPONSE + 1]),
            ),
            (
                "changes",
                Message::AuthoritySetChanges(vec![set_change(1, 1); MAX_SET_CHANGES]),
                Message::AuthoritySetChanges(vec![set_change(1, 1); MAX_SET_CHANGES + 1]),
            ),
            (
                "certificate of a change",
                Message::AuthoritySetChanges(vec![set_change(MAX_AUTHORITIES, 1)]),
                Message::AuthoritySetChanges(vec![set_change(MAX_AUTHORITIES + 1, 1)]),
            ),
            (
                "certificate of a manifest",
                offer(CHUNKS, MAX_AUTHORITIES, MAX_AUTHORITIES),
                offer(CHUNKS, MAX_AUTHORITIES + 1, 1),
            ),
            ("hashes of a manifest", offer(CHUNKS, 1, 1), offer(CHUNKS + 1, 1, 1)),
            ("chunks", chunks(vec![chunk(1); CHUNKS]), chunks(vec![chunk(1); CHUNKS + 1])),
            (
                "waiting transactions",
                Message::Waiting(vec![transaction(); MAX_RESENT]),
                Message::Waiting(vec![transaction(); MAX_RESENT + 1]),
            ),
            (
                "evidence of a decided block",
                Message::Blocks(vec![committed(1, MAX_EVIDENCE)]),
                Message::Blocks(vec![committed(1, MAX_EVIDENCE + 1)]),
            ),
            ("authorities", offer(CHUNKS, 1, MAX_AUTHORITIES), offer(CHUNKS, 1, MAX_AUTHORITIES + 1)),
            ("too few hashes of a manifest", offer(CHUNKS, 1, 1), offer(CHUNKS - 1, 1, 1)),
            ("key in a request", after_key(MAX_KEY_BYTES), after_key(MAX_KEY_BYTES + 1)),
        ];
        for (name, most, more) in cases {
            assert_eq!(Message::decode(&most.encode()), Ok(most), "{name}");
            assert_eq!(Message::decode(&more.encode()), Err(Error::TooMany), "{name}");
        }
    }

    #[test]
    fn a_full_answer_fits_into_a_message() {
        let many = std::iter::repeat_with(|| committed(MAX_AUTHORITIES, 0));
        let blocks = fit_blocks(many.take(10 * MAX_BLOCKS_PER_RESPONSE), crate::snapshot::MAX_RESPONSE_BYTES);
        assert!(blocks.len() > 50);
        assert!(Message::Blocks(blocks).encode().len() <= MAX_MESSAGE_BYTES);
    }

    #[test]
    fn a_message_may_have_exactly_the_maximum_length() {
        let with_value = |length| chunks(vec![Chunk { index: 1, entries: vec![(vec![1], vec![0; length])] }]);
        let longest = with_value(MAX_MESSAGE_BYTES - with_value(0).encode().len());

        assert!(Message::decode(&longest.encode()).is_ok());
    }

    #[test]
    fn a_response_has_the_first_block_and_at_most_512_that_fit() {
        let block = committed(1, 0);
        let size = borsh::object_length(&block).expect("it can be encoded");

        for (bytes, expected) in [(1, 1), (2 * size - 1, 1), (2 * size, 2), (600 * size, 512)] {
            let blocks = std::iter::repeat_n(block.clone(), 600);
            assert_eq!(fit_blocks(blocks, bytes).len(), expected, "{bytes} bytes");
        }
    }

    #[test]
    fn nonsense_is_refused() {
        assert_eq!(Message::decode(&[]), Err(Error::Malformed));
        assert_eq!(Message::decode(&[99]), Err(Error::Malformed));
        assert_eq!(
            Message::decode(&vec![0; MAX_MESSAGE_BYTES + 1]),
            Err(Error::TooLong(MAX_MESSAGE_BYTES + 1))
        );
        let mut longer = Message::Fetch(1).encode();
        longer.push(0);
        assert_eq!(Message::decode(&longer), Err(Error::Malformed), "trailing bytes are an error");
        // A list that claims four billion votes and has none.
        assert_eq!(Message::decode(&[4, 0xFF, 0xFF, 0xFF, 0xFF]), Err(Error::Malformed));
    }

    proptest! {
        #[test]
        fn any_bytes_decode_or_fail(bytes in prop::collection::vec(any::<u8>(), 0..2_000)) {
            if let Ok(message) = Message::decode(&bytes) {
                prop_assert_eq!(message.encode(), bytes);
            }
        }

        /// A slightly damaged message exercises more of the decoder than random bytes do.
        #[test]
        fn a_damaged_message_decodes_or_fails(
            kind in 0usize..7,
            at in any::<prop::sample::Index>(),
            value in any::<u8>(),
            cut in any::<prop::sample::Index>(),
        ) {
            let mut bytes = every_kind()[kind].encode();
            let index = at.index(bytes.len());
            bytes[index] = value;
            if let Ok(message) = Message::decode(&bytes) {
                prop_assert_eq!(message.encode(), bytes.clone());
            }
            bytes.truncate(cut.index(bytes.len()));
            prop_assert!(Message::decode(&bytes).is_err(), "a truncated message must not decode");
        }
    }
}
