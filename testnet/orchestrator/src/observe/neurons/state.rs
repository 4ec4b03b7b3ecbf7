//! Derives the [`State`] of a neuron from the [`Facts`] about it. Nothing here asks a node or waits.
//!
//! `neuron_facts.rs` collects the facts. `waits.rs` uses `lack` and `holds_block` to decide whether a wait needs a
//! neuron, and `state` to decide whether it can still expect anything of it. A fact that was not collected keeps its
//! default. So without `chain` a neuron lacks nothing, and one that runs without trouble counts as `Working`.
//!
//! Rules:
//! 1. A miner *starts* until it has an axon, or a call of it has succeeded. A custom validator starts until it has set
//!    or committed weights. After a restart, both start until they send a transaction or their axon accepts
//!    connections.
//! 2. Afterwards a custom validator *owes* weights from each epoch until it has set the next ones.
//! 3. The end of a thread or a task counts only while the program has done nothing since (`watchdog.rs`).
//! 4. A miner with `wait = "commitment"` also starts for as long as the chain has no commitment of it.
//! 5. A program that may crash, and has, is treated like one that the user has paused.

use super::watchdog::Kind;

/// A miner must publish its axon within this number of blocks.
pub(crate) const BLOCKS_TO_SERVE: u64 = 4;

/// What has become of a neuron's process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Life {
    #[default]
    Runs,
    Paused,
    /// It has ended with code 0, or the neuron has no program.
    Finished,
    Ended,
}

/// What is known about a neuron.
#[derive(Clone, Copy, Debug, Default)]
pub struct Facts {
    pub is_validator: bool,
    /// Whether it runs a user's own program.
    pub is_custom: bool,
    /// Whether it is expected to send a transaction.
    pub is_awaited: bool,
    /// Whether `TAONET_MAY_CRASH` names it.
    pub may_crash: bool,
    pub life: Life,
    /// What is known if one of its threads or tasks has ended with a traceback, and it has shown no work since.
    pub trouble: Option<Kind>,
    /// `None` if the chain was not asked, or the neuron has no UID.
    pub chain: Option<OnChain>,
    /// After a restart: whether it has sent a transaction since, or its axon accepts connections.
    pub is_back: Option<bool>,
    /// Whether a transaction of it waits for a block.
    pub has_pending: bool,
    /// Whether a fault of its connection, or a rule of the chain, keeps it from sending.
    pub is_hindered: bool,
}

/// What the chain has about a neuron and its subnet.
#[derive(Clone, Copy, Debug, Default)]
pub struct OnChain {
    pub(crate) height: u64,
    pub(crate) tempo: u64,
    /// The blocks of the last epoch and of the next.
    pub(crate) last_epoch: u64,
    pub(crate) next_epoch: Option<u64>,
    pub(crate) registered_at: u64,
    /// The block of its last weights, or else of its registration.
    pub(crate) last_update: u64,
    pub(crate) has_permit: bool,
    pub(crate) has_axon: bool,
    /// Whether a block has a call of it, and whether one has succeeded. Once its program has finished, the calls of its
    /// coldkey count too.
    pub(crate) has_sent: bool,
    pub(crate) has_succeeded: bool,
    /// Whether the start waits for its commitment, and the chain has none.
    pub(crate) lacks_commitment: bool,
}

/// What a neuron has yet to send.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lack {
    /// Its first work since its start: an axon or a successful call for a miner, and weights for a validator.
    FirstWork,
    /// The weights for the next epoch.
    Weights,
}

/// How a wait sees a neuron.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    /// It has yet to do its first work.
    Starting,
    /// It lacks nothing.
    Working,
    /// It has set weights before, but not for the next epoch.
    OwingWeights,
    /// Its transaction is in the mempool, so it needs a block, and no more time.
    Sending,
    /// It cannot send what it lacks.
    Hindered,
    /// An exception has ended one of its threads or tasks, and it has done nothing since.
    Silent,
    /// Its process runs, but its loop has ended.
    Dead,
    /// Its program has exited with code 0, or it has none.
    Finished,
    /// It is paused, or has crashed and may. Nothing waits for it, and nothing fails because of it.
    Excused,
    /// Its process has ended without finishing.
    Ended,
}

impl OnChain {
    pub(crate) fn has_set_weights(&self) -> bool {
        self.last_update > self.registered_at
    }

    pub fn has_weights_for_next_epoch(&self) -> bool {
        self.has_set_weights() && self.last_update >= self.last_epoch
    }

    /// How many blocks may be made at once without passing one that [`Facts::holds_block`] could hold for this
    /// validator. It is at least 1.
    pub(crate) fn blocks_until_next_check(&self) -> u64 {
        let Some(epoch) = self.next_epoch else { return u64::MAX };
        let stop = if self.has_weights_for_next_epoch() { epoch } else { epoch.saturating_sub(2) };
        stop.saturating_sub(self.height).max(1)
    }
}

impl Facts {
    /// What the neuron has yet to send. Built-in validators and neurons that nothing waits for never lack anything.
    pub(crate) fn lack(&self) -> Option<Lack> {
        if !self.is_awaited || (self.is_validator && !self.is_custom) {
            return None;
        }
        let chain = self.chain?;

        // After a restart, what the chain has from the earlier run does not count.
        let has_worked =
            if self.is_validator { chain.has_set_weights() } else { chain.has_axon || chain.has_succeeded };
        if !self.is_back.unwrap_or(has_worked) || chain.lacks_commitment {
            return Some(Lack::FirstWork);
        }

        (self.is_validator && !chain.has_weights_for_next_epoch()).then_some(Lack::Weights)
    }

    pub(crate) fn state(&self) -> State {
        let has_crashed = matches!(self.life, Life::Finished | Life::Ended)
            || matches!(self.trouble, Some(Kind::Ended | Kind::Silent));

        // The first arm that matches wins.
        match (self.life, self.trouble, self.lack()) {
            (Life::Paused, ..) => State::Excused,
            _ if self.may_crash && has_crashed => State::Excused,
            (Life::Ended, ..) => State::Ended,
            (_, Some(Kind::Ended), _) => State::Dead,
            _ if self.has_pending => State::Sending,
            (.., Some(_)) if self.is_hindered => State::Hindered,
            (Life::Finished, ..) => State::Finished,
            (_, Some(Kind::Silent), _) | (_, Some(Kind::Unsure), Some(Lack::FirstWork)) => State::Silent,
            (.., Some(Lack::FirstWork)) => State::Starting,
            (.., Some(Lack::Weights)) => State::OwingWeights,
            (.., None) => State::Working,
        }
    }

    /// Whether the next block must wait for what a custom program lacks. A scenario may cut links, so it waits only for
    /// a validator's first weights.
    pub(crate) fn holds_block(&self, in_scenario: bool) -> bool {
        if !self.is_custom {
            return false;
        }
        let Some((chain, lack)) = self.chain.zip(self.lack()) else { return false };

        if !self.is_validator {
            return !chain.has_sent && chain.height >= chain.registered_at + BLOCKS_TO_SERVE;
        }

        // An epoch runs before the transactions of its block, so the weights must be in the block before.
        let is_last_chance = chain.next_epoch == Some(chain.height + 2) && chain.has_permit;
        let has_done_its_part = self.life == Life::Finished && chain.has_sent;
        is_last_chance && !has_done_its_part && (lack == Lack::FirstWork || !in_scenario)
    }

    /// Whether it is a restarted miner that has no axon, but has sent a call before. Its commitment may still be on the
    /// chain, so it may send nothing new. A wait that runs out of time for it does not fail.
    pub(crate) fn may_rest(&self) -> bool {
        let has_committed =
            self.chain.is_some_and(|chain| chain.has_sent && !chain.has_axon && !chain.lacks_commitment);
        !self.is_validator && self.is_back.is_some() && has_committed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A custom neuron in block 38, with epochs in 20 and 40, and the facts that these words name.
    fn facts(words: &str) -> Facts {
        let mut chain = OnChain { height: 38, last_epoch: 20, next_epoch: Some(40), ..OnChain::default() };
        let mut facts = Facts { is_custom: true, is_awaited: true, ..Facts::default() };
        for word in words.split(' ') {
            match word {
                "miner" => {}
                "validator" => (facts.is_validator, chain.has_permit) = (true, true),
                "built-in" => facts.is_custom = false,
                "not-awaited" => facts.is_awaited = false,
                "may-crash" => facts.may_crash = true,
                "no-permit" => chain.has_permit = false,
                "new" => chain.registered_at = 35,
                "early" => chain.height = 37,
                "axon" => chain.has_axon = true,
                "uncommitted" => chain.lacks_commitment = true,
                "failed-call" => chain.has_sent = true,
                "call" => (chain.has_sent, chain.has_succeeded) = (true, true),
                "old-weights" => (chain.has_sent, chain.last_update) = (true, 19),
                "weights" => (chain.has_sent, chain.last_update) = (true, 20),
                "restarted" => facts.is_back = Some(false),
                "back" => facts.is_back = Some(true),
                "pending" => facts.has_pending = true,
                "hindered" => facts.is_hindered = true,
                "paused" => facts.life = Life::Paused,
                "finished" => facts.life = Life::Finished,
                "ended" => facts.life = Life::Ended,
                "loop-ended" => facts.trouble = Some(Kind::Ended),
                "thread-ended" => facts.trouble = Some(Kind::Unsure),
                "silent" => facts.trouble = Some(Kind::Silent),
                _ => panic!("unknown word {word}"),
            }
        }
        Facts { chain: Some(chain), ..facts }
    }

    #[test]
    fn the_state_follows_from_what_a_program_does() {
        for (words, state) in [
            ("miner", State::Starting),
            ("miner built-in", State::Starting),
            ("miner failed-call", State::Starting),
            ("miner call", State::Working),
            ("miner axon", State::Working),
            ("miner axon uncommitted", State::Starting),
            ("miner back uncommitted", State::Starting),
            ("miner not-awaited", State::Working),
            ("miner axon restarted", State::Starting),
            ("miner back", State::Working),
            ("miner pending", State::Sending),
            ("miner pending finished", State::Sending),
            ("miner finished", State::Finished),
            ("miner axon ended", State::Ended),
            ("miner axon ended may-crash", State::Excused),
            ("miner may-crash", State::Starting),
            ("validator built-in", State::Working),
            ("validator", State::Starting),
            ("validator axon call", State::Starting),
            ("validator old-weights", State::OwingWeights),
            ("validator weights", State::Working),
            ("validator weights restarted", State::Starting),
            ("validator old-weights back", State::OwingWeights),
            ("validator old-weights hindered", State::Hindered),
            ("validator finished hindered", State::Hindered),
            ("validator weights hindered", State::Working),
            ("validator paused", State::Excused),
            ("validator weights loop-ended", State::Dead),
            ("validator loop-ended may-crash", State::Excused),
            ("validator old-weights silent", State::Silent),
            ("validator silent pending", State::Sending),
            ("validator silent may-crash", State::Excused),
            ("validator thread-ended", State::Silent),
            ("validator old-weights thread-ended", State::OwingWeights),
            ("validator weights thread-ended may-crash", State::Working),
        ] {
            assert_eq!(facts(words).state(), state, "{words}");
        }
    }

    #[test]
    fn a_step_ends_at_the_epoch_or_at_the_last_chance_for_weights() {
        for (words, height, blocks) in [
            ("validator weights", 30, 10),
            ("validator weights", 39, 1),
            ("validator old-weights", 30, 8),
            ("validator old-weights", 38, 1),
            ("validator old-weights", 39, 1),
            // A busy block has deferred the epoch.
            ("validator weights", 41, 1),
        ] {
            let chain = OnChain { height, ..facts(words).chain.expect("a UID") };
            assert_eq!(chain.blocks_until_next_check(), blocks, "{words} {height}");
        }
    }

    #[test]
    fn a_block_waits_only_for_what_is_due() {
        for (words, with_neurons, in_scenario) in [
            ("miner", true, true),
            ("miner new", false, false),
            ("miner built-in", false, false),
            ("miner failed-call", false, false),
            ("validator", true, true),
            ("validator early", false, false),
            ("validator no-permit", false, false),
            ("validator old-weights", true, false),
            ("validator weights", false, false),
            ("validator finished", true, true),
            ("validator old-weights finished", false, false),
        ] {
            assert_eq!(
                [false, true].map(|one| facts(words).holds_block(one)),
                [with_neurons, in_scenario],
                "{words}"
            );
        }
    }
}
