//! What a validator sees in a round, and how it asks miners.

use super::{Coldkey, Hotkey, Weights};
use crate::roles::{
    chain::{Standing, Subnet, name},
    json_text::JsonText,
    protocol::{NoResponse, Question},
    query::{MAX_ERROR, Permits, Query},
};
use futures::future::join_all;
use serde::{Serialize, de::DeserializeOwned};
use std::{
    collections::BTreeMap,
    fmt, mem,
    sync::{Arc, Mutex},
    time::Duration,
};
use taonet_api::api_error::escaped;
use taonet_chain::{call::Field, ledger::identities, roles};
use taonet_subnets::amount::Alpha;
use taonet_support::locked;

/// A miner or another member of the subnet, as a validator sees it.
///
/// ```
/// use taonet_neuron::{Commitment, Neuron};
///
/// fn describe(miner: &Neuron) {
///     println!("{} has UID {} and {} alpha", miner.hotkey, miner.uid, miner.stake);
///     if let Some(Commitment { data, block, .. }) = &miner.commitment {
///         println!("it committed {} bytes in block {block}", data.len());
///     }
/// }
/// ```
#[derive(Clone, Debug, PartialEq)]
pub struct Neuron {
    /// Its identity. Remember a miner by this.
    pub hotkey: Hotkey,
    /// Its owner.
    pub coldkey: Coldkey,
    /// The block in which it got its UID.
    pub registered_at: u64,
    /// Its slot, which passes to a newcomer when it is deregistered.
    pub uid: u16,
    /// Its stake weight, in whole alpha.
    pub stake: f64,
    /// What it has last published on the chain.
    pub commitment: Option<Commitment>,
    entry: roles::Neuron,
}

/// What a [`Neuron`] has published on the chain.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Commitment {
    /// The bytes of its plain fields and hashes, in order. Timelocked fields are left out.
    pub data: Vec<u8>,
    /// The block in which it was published.
    pub block: u64,
}

impl Commitment {
    fn of(stored: identities::Commitment) -> Commitment {
        let mut data = Vec::new();
        for field in stored.fields {
            match field {
                Field::Raw(bytes) | Field::BigRaw(bytes) => data.extend(bytes),
                Field::Hash(hash) | Field::Sha256(hash) | Field::Keccak256(hash) | Field::Sha3(hash) => {
                    data.extend(hash.0);
                }
                _ => {}
            }
        }
        Commitment { data, block: stored.block }
    }
}

/// Why a question got no answer. The validator also logs it.
///
/// ```
/// use taonet_neuron::AskError;
///
/// fn score(answer: Result<u64, AskError>) -> f64 {
///     match answer {
///         Ok(42) => 1.0,
///         Err(AskError::TooSlow(_) | AskError::TooLarge(_)) => 0.1,
///         Err(AskError::Failed(reason)) => {
///             println!("{reason}");
///             0.0
///         }
///         _ => 0.0,
///     }
/// }
/// ```
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum AskError {
    /// The answer did not come within this time.
    #[error("no answer within {0:?}; change the limit with `Subnet::timeout`")]
    TooSlow(Duration),
    /// The question or the answer had more than this many bytes.
    #[error("the question or its answer is longer than {0} bytes; change the limit with `Subnet::max_bytes`")]
    TooLarge(usize),
    /// The miner could not be reached, has refused or failed, or has answered with another type.
    #[error("{0}")]
    Failed(String),
}

/// A miner controls a part of the reason, so it is escaped.
fn failed(reason: impl ToString) -> AskError {
    AskError::Failed(escaped(&reason.to_string(), MAX_ERROR))
}

/// One round of a [`Validator`](super::Validator). Clones are cheap, and can ask from other tasks.
///
/// A miner accepts 1,024 questions of one validator in twelve seconds. At most 16 questions to one miner, and 256 in
/// all, are in progress at once. Further ones wait, and their time starts when they are sent.
#[derive(Clone)]
pub struct Round(Arc<Inner>);

struct Inner {
    block: u64,
    seed: u64,
    validator: Neuron,
    owner: Option<Neuron>,
    miners: Vec<Neuron>,
    query: Query,
    /// What all questions of this round have in common.
    blank: Question,
    permits: Permits,
    /// The last error of each miner.
    errors: Mutex<BTreeMap<Hotkey, AskError>>,
}

impl Round {
    /// `None` if the validator has just lost its UID.
    pub(in crate::roles) fn new(
        subnet: Subnet,
        mut standings: BTreeMap<Hotkey, Standing>,
        seed: u64,
        query: Query,
        blank: Question,
    ) -> Option<Round> {
        let permits = Permits::new(&subnet.neurons);

        let mut neurons = Vec::new();
        for entry in subnet.neurons {
            let Some(Standing { coldkey, stake, commitment }) = standings.remove(&entry.hotkey) else {
                continue;
            };
            neurons.push(Neuron {
                hotkey: entry.hotkey,
                coldkey,
                registered_at: entry.registered_at,
                uid: entry.uid,
                stake: stake as f64 / Alpha::whole(1).units() as f64,
                commitment: commitment.map(Commitment::of),
                entry,
            });
        }

        let find = |hotkey: Hotkey| neurons.iter().find(|neuron| neuron.hotkey == hotkey).cloned();
        let validator = find(query.key.account())?;
        let owner = subnet.owner.and_then(find);

        let others = neurons.into_iter().filter(|neuron| neuron.hotkey != validator.hotkey);
        let miners =
            others.filter(|neuron| neuron.entry.axon.is_some() || neuron.commitment.is_some()).collect();

        Some(Round(Arc::new(Inner {
            block: subnet.height,
            seed,
            validator,
            owner,
            miners,
            query,
            blank,
            permits,
            errors: Mutex::default(),
        })))
    }

    /// The last block when the round began. It goes back if a development network is reverted.
    pub fn block(&self) -> u64 {
        self.0.block
    }

    /// A random number that miners cannot predict. On a simulated chain, it follows from the network's seed.
    pub fn seed(&self) -> u64 {
        self.0.seed
    }

    /// The validator whose round this is.
    pub fn validator(&self) -> &Neuron {
        &self.0.validator
    }

    /// The neuron of the subnet's owner, if it has one. Give it weight to burn that share of the miners' emissions.
    /// In a test, the builder's `owned_by` makes a neuron the owner.
    pub fn owner(&self) -> Option<&Neuron> {
        self.0.owner.as_ref()
    }

    /// The other neurons that have published an address or a commitment, by UID.
    pub fn miners(&self) -> &[Neuron] {
        &self.0.miners
    }

    /// Asks one miner. Numbers arrive exactly as they were sent, except for NaN and infinity, which JSON writes as
    /// `null`.
    ///
    /// # Errors
    /// Fails if no answer of the type `A` comes within the limits of the [`Subnet`](super::Subnet).
    pub async fn ask<A: DeserializeOwned>(
        &self,
        miner: &Neuron,
        question: impl Serialize,
    ) -> Result<A, AskError> {
        let json = self.send(miner, JsonText::of(&question)).await;
        let answer =
            json.and_then(|json| json.read().map_err(|error| failed(format!("invalid answer: {error}"))));

        if let Err(error) = &answer {
            locked(&self.0.errors).insert(miner.hotkey, error.clone());
        }
        answer
    }

    /// Asks all miners at once, each the question that `question_for` makes for it.
    pub async fn ask_all<Q: Serialize, A: DeserializeOwned>(
        &self,
        mut question_for: impl FnMut(&Neuron) -> Q,
    ) -> Vec<(&Neuron, Result<A, AskError>)> {
        let mut questions = Vec::new();
        for miner in self.miners() {
            questions.push(self.ask(miner, question_for(miner)));
        }

        let answers = join_all(questions).await;
        self.miners().iter().zip(answers).collect()
    }

    async fn send(&self, miner: &Neuron, json: serde_json::Result<JsonText>) -> Result<JsonText, AskError> {
        let Inner { query, blank, permits, .. } = &*self.0;
        let challenge = json.map_err(|error| failed(format!("invalid question: {error}")))?;

        let _permits = permits.acquire(&miner.entry).await;
        match query.send(&miner.entry, &Question { challenge, ..blank.clone() }).await {
            Ok(reply) => Ok(reply.answer),
            Err(NoResponse::TooSlow) => Err(AskError::TooSlow(query.timeout)),
            Err(NoResponse::TooLarge(_) | NoResponse::QuestionTooLarge(_)) => {
                Err(AskError::TooLarge(query.max_bytes))
            }
            Err(NoResponse::Other(reason)) => Err(failed(reason)),
        }
    }

    /// Names the weights that cannot count. Those of unknown hotkeys are no mistake, because miners leave.
    pub(crate) fn warn_of_lost_weights(&self, weights: &Weights) {
        let Inner { validator, owner, miners, .. } = &*self.0;
        let has_weight = |key: &Hotkey| weights.get(key).is_some_and(|weight| *weight > 0.0);

        if has_weight(&validator.hotkey) && owner.as_ref() != Some(validator) {
            tracing::warn!(
                "the validator's weight for itself does not count, because it is not the subnet's owner"
            );
        }

        let mut neurons = miners.iter().chain(owner);
        if let Some(neuron) =
            neurons.find(|neuron| has_weight(&neuron.coldkey) && !has_weight(&neuron.hotkey))
        {
            tracing::warn!(
                "a weight was assigned to the coldkey of {}; assign it to the hotkey instead",
                name(&neuron.hotkey)
            );
        }
    }

    pub(crate) fn take_errors(&self) -> BTreeMap<Hotkey, AskError> {
        mem::take(&mut locked(&self.0.errors))
    }
}

impl fmt::Debug for Round {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Round")
            .field("block", &self.block())
            .field("miners", &self.miners())
            .finish_non_exhaustive()
    }
}
