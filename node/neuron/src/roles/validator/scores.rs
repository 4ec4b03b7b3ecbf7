//! A validator's page `/scores`: each miner's score with its reason, and one question with its answers.

use super::Role;
use crate::roles::{
    chain::Subnet,
    protocol,
    query::{MAX_ERROR, Response},
};
use axum::{body::Body, http};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, time::Duration};
use taonet_api::{api_error::escaped, client::MAX_ANSWER_BYTES};
use taonet_chain::{AccountId, encoding::expect_serialized};
use taonet_subnets::neurons::{
    Rating, Uid,
    beliefs::{Belief, Beliefs, Question},
    task::{Score, Task},
};

/// The number of miners whose answers are in a sample.
const SAMPLED_MINERS: usize = 8;

/// The first question of a round, with the answers of the first few miners.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Sample {
    pub question: Question,
    pub answers: Vec<SampleAnswer>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SampleAnswer {
    pub hotkey: AccountId,
    pub uid: Uid,
    pub belief: Belief,
}

impl Sample {
    /// `None` unless the task is `beliefs`, because only its questions have a known form.
    pub(super) fn of(task: &str, challenge: &str, responses: &[Response], subnet: &Subnet) -> Option<Sample> {
        if task != Beliefs::NAME {
            return None;
        }

        let answer = |response: &Response| {
            let beliefs = Beliefs::read_answer(response.result.as_ref().ok()?.answer.as_str()).ok()?;
            let miner = subnet.neurons.iter().find(|neuron| neuron.uid == response.uid)?;
            Some(SampleAnswer { hotkey: miner.hotkey, uid: miner.uid, belief: beliefs.into_iter().next()? })
        };

        let question = Beliefs::read_challenge(challenge).ok()?.into_iter().next()?;
        Some(Sample { question, answers: responses.iter().filter_map(answer).take(SAMPLED_MINERS).collect() })
    }
}

/// The last method and error of each miner.
#[derive(Debug, Default)]
pub(super) struct Notes(BTreeMap<Uid, Note>);

#[derive(Debug, Default)]
struct Note {
    method: String,
    error: Option<String>,
}

impl Notes {
    pub(super) fn answered(&mut self, uid: Uid, method: String) {
        self.0.insert(uid, Note { method, error: None });
    }

    /// Records the error of a miner. The text is escaped for the log, because the miner controls part of it.
    pub(super) fn failed(&mut self, uid: Uid, error: &str) {
        self.0.entry(uid).or_default().error = Some(escaped(error, MAX_ERROR));
    }

    /// The method that the miner reported most recently; empty if the miner never reported a method.
    pub(super) fn method(&self, uid: Uid) -> &str {
        self.0.get(&uid).map_or("", |note| &note.method)
    }

    /// The error in the last round, if there was one.
    pub(super) fn error(&self, uid: Uid) -> Option<&str> {
        self.0.get(&uid)?.error.as_deref()
    }
}

/// The contents of `/scores`.
#[derive(Serialize)]
struct Page {
    task: &'static str,
    uid: Option<Uid>,
    hotkey: AccountId,
    height: u64,
    rounds: u64,
    /// Sorted by ascending UID.
    miners: Vec<MinerScore>,
    sample: Option<Sample>,
}

/// A validator's assessment of one miner.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct MinerScore {
    /// The miner's UID.
    pub uid: Uid,
    /// Its hotkey.
    pub hotkey: Option<AccountId>,
    /// How the miner finds its answers, as reported by the miner.
    pub method: String,
    /// The average score, 0 to 1.
    pub score: f64,
    /// The score of the last round, 0 to 1.
    pub last_score: f64,
    /// The reason for the last score.
    pub why: String,
    /// The number of rounds in which the miner was asked.
    pub asked: u64,
    /// The number of rounds in which the miner's score was above 0.
    pub earned: u64,
}

/// Reads `/scores` of a running validator.
///
/// # Errors
/// Returns a message if the page cannot be fetched or parsed.
pub async fn read_scores(url: &str) -> Result<Vec<MinerScore>, String> {
    Ok(Scores::read(url).await?.miners)
}

/// What readers take from the page. It is empty until the first round.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Scores {
    pub miners: Vec<MinerScore>,
    pub sample: Option<Sample>,
}

impl Scores {
    pub async fn read(url: &str) -> Result<Scores, String> {
        let time = Duration::from_secs(2);
        let response =
            protocol::exchange(http::Request::get(url), Body::empty(), time, MAX_ANSWER_BYTES).await?;
        serde_json::from_slice(response.body()).map_err(|error| error.to_string())
    }
}

/// The page as JSON.
pub(super) fn page(
    task: &'static str,
    role: &Role,
    subnet: &Subnet,
    hotkey: &AccountId,
    notes: &Notes,
    sample: Option<Sample>,
) -> String {
    let row = |(uid, rating): (Uid, &Rating)| MinerScore {
        uid,
        hotkey: subnet.neurons.iter().find(|neuron| neuron.uid == uid).map(|neuron| neuron.hotkey),
        method: notes.method(uid).to_owned(),
        score: fraction(rating.score()),
        last_score: fraction(rating.last.score),
        why: notes.error(uid).unwrap_or(&rating.last.why).to_owned(),
        asked: rating.rounds,
        earned: rating.answered,
    };
    let page = Page {
        task,
        uid: subnet.neuron(hotkey).map(|me| me.uid),
        hotkey: *hotkey,
        height: subnet.height,
        rounds: role.rounds(),
        miners: role.ratings().iter().map(row).collect(),
        sample,
    };
    expect_serialized(serde_json::to_string(&page))
}

/// A score from 0 to 1 with four decimals.
fn fraction(score: Score) -> f64 {
    (f64::from(score.0) / f64::from(u16::MAX) * 10_000.0).round() / 10_000.0
}
