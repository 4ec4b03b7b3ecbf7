//! Byzantine authorities that work together to fork the chain.
//!
//! When one of them proposes, half of the honest nodes get a rival block. All of them then prevote and precommit both
//! blocks, and show each half only the votes for its own block. That forks the chain if each half is a quorum together
//! with them, which takes more than a third of the power. In all other rounds they behave, to stay out of jail.

use super::{
    byzantine::{Context, MessageFilter},
    world::World,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, PoisonError},
};
use taonet_chain::{BlockId, Vote, VoteKind};
use taonet_consensus::Message;

/// Makes these nodes collude.
pub fn collude(world: &mut World, nodes: &[usize]) {
    let honest = (0..world.len()).filter(|node| !nodes.contains(node));
    let colluder = Colluder { deceived: honest.step_by(2).collect(), attacks: Arc::default() };

    for node in nodes {
        world.corrupt(*node, Box::new(colluder.clone()));
    }
}

/// The two blocks of each attacked round, by height and round.
type Attacks = BTreeMap<(u64, u32), Blocks>;

#[derive(Clone, Copy, Debug)]
struct Blocks {
    original: BlockId,
    rival: BlockId,
}

#[derive(Clone, Debug)]
struct Colluder {
    /// The nodes that get the rival block.
    deceived: BTreeSet<usize>,
    /// Shared by all colluders.
    attacks: Arc<Mutex<Attacks>>,
}

impl MessageFilter for Colluder {
    fn filter(&mut self, message: &Message, to: usize, context: &mut Context<'_>) -> Vec<Message> {
        let mut attacks = self.attacks.lock().unwrap_or_else(PoisonError::into_inner);
        let is_deceived = self.deceived.contains(&to);

        match message {
            Message::Proposal(proposed) if context.is_own_new(&proposed.proposal) => {
                let proposal = &proposed.proposal;
                let mut rival = proposed.block.clone();
                rival.header.timestamp_ms += 1;

                let blocks = Blocks { original: proposal.value, rival: rival.id() };
                attacks.entry((proposal.height, proposal.round)).or_insert(blocks);
                vec![if is_deceived { context.propose(proposal, rival) } else { message.clone() }]
            }
            Message::Vote(vote) if vote.voter == context.key.account() => {
                let Some(blocks) = attacks.get(&(vote.height, vote.round)) else {
                    return vec![message.clone()];
                };
                let value = Some(if is_deceived { blocks.rival } else { blocks.original });

                // A colluder does not wait for a quorum of prevotes before it precommits.
                let sign =
                    |kind| Vote::sign(context.key, context.network, (vote.height, vote.round, kind), value);
                vec![Message::Vote(sign(VoteKind::Prevote)), Message::Vote(sign(VoteKind::Precommit))]
            }
            // Passing on the votes of an attacked round would show one half what the other has got.
            Message::Vote(vote) if is_attacked(&attacks, vote) => Vec::new(),
            Message::Votes(votes) if votes.iter().any(|vote| is_attacked(&attacks, vote)) => Vec::new(),
            _ => vec![message.clone()],
        }
    }
}

fn is_attacked(attacks: &Attacks, vote: &Vote) -> bool {
    attacks.contains_key(&(vote.height, vote.round))
}
