//! Messages about the first block, in anybody's name. That is easy, because all keys are public.

use taonet_mini::message::{Message, Powers, SignedProposal, SignedVote};
use taonet_mini_ledger::{Account, Block, Call, Hash, Key, Ledger, Tao, Transaction, genesis, hash};
use taonet_tendermint::{Authorities, Proposal, Vote, VoteKind};

pub(crate) fn ledger() -> Ledger {
    Ledger::new(genesis::state())
}

pub(crate) fn proposer(round: u32) -> Account {
    let Ledger { genesis, state, .. } = ledger();
    let powers = state.authorities.iter().map(|&authority| (authority, state.power(authority)));
    Powers(powers.collect()).proposer(&genesis, 1, round).unwrap()
}

/// The four authorities. The first is the one that proposes in round 0.
pub(crate) fn authorities() -> [&'static str; 4] {
    let mut names = genesis::AUTHORITIES;
    names.sort_by_key(|name| Account::named(name) != proposer(0));
    names
}

pub(crate) fn transfer(tao: u64) -> Call {
    Call::Transfer { to: Account::named("owner"), amount: Tao::whole(tao) }
}

pub(crate) fn transaction() -> Transaction {
    ledger().sign(&Key::named("student"), transfer(1))
}

/// A valid first block, with one transaction.
pub(crate) fn block() -> Block {
    ledger().build(Account::named(authorities()[0]), &[transaction()]).block
}

pub(crate) fn signed_proposal(block: &Block) -> SignedProposal {
    let key = Key::named(authorities()[0]);
    let value = hash(&block.header);
    let proposal = Proposal { height: 1, round: 0, value, valid_round: None, proposer: key.account() };
    SignedProposal::new(&key, ledger().genesis, proposal, Vec::new())
}

pub(crate) fn proposal(block: &Block) -> Message {
    Message::Proposal(signed_proposal(block), block.clone())
}

pub(crate) fn vote(voter: &str, kind: VoteKind, value: Hash) -> SignedVote {
    let key = Key::named(voter);
    let vote = Vote { height: 1, round: 0, kind, value: Some(value), voter: key.account() };
    SignedVote::new(&key, ledger().genesis, vote)
}
