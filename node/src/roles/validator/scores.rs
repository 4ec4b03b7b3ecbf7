//! The scores of all miners and their reasons: `GET /scores`, one JSON object.

use super::super::{chain::Subnet, protocol};
use crate::{api_error::escaped, rpc::MAX_ANSWER_BYTES};
use axum::{
    body::Body,
    http::{Request, header::CONTENT_TYPE},
    response::IntoResponse,
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, time::Duration};
use taonet_chain::AccountId;
use taonet_subnets::neurons::registry::{AnyJudge, Json};
use taonet_subnets::neurons::task::Score;
use taonet_subnets::neurons::{Rating, Uid, ValidatorRole};
use tokio::{net::TcpListener, sync::watch};

/// The most characters of an error that are kept.
const MAX_ERROR: usize = 200;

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

    /// Keeps the error of a miner, which may contain its own text, in a form that is safe for the log.
    pub(super) fn failed(&mut self, uid: Uid, error: &str) {
        self.0.entry(uid).or_default().error = Some(escaped(error, MAX_ERROR));
    }

    /// The method that the miner named last; empty if it never named one.
    pub(super) fn method(&self, uid: Uid) -> &str {
        self.0.get(&uid).map_or("", |note| &note.method)
    }

    /// The error in the last round, if there was one.
    pub(super) fn error(&self, uid: Uid) -> Option<&str> {
        self.0.get(&uid)?.error.as_deref()
    }
}

/// The page.
#[derive(Serialize)]
struct Page {
    task: &'static str,
    uid: Option<Uid>,
    hotkey: AccountId,
    height: u64,
    rounds: u64,
    /// By ascending uid.
    miners: Vec<MinerScore>,
}

/// What a validator saw of a miner.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct MinerScore {
    /// The miner's number.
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
    /// Rounds in which the miner was asked.
    pub asked: u64,
    /// Rounds in which its score was above 0.
    pub earned: u64,
}

/// Reads the page of a running validator.
///
/// # Errors
/// Why there is no such page at the URL.
pub async fn read_scores(url: &str) -> Result<Vec<MinerScore>, String> {
    let time = Duration::from_secs(2);
    let response = protocol::exchange(Request::get(url), Body::empty(), time, MAX_ANSWER_BYTES).await?;
    let page: serde_json::Value =
        serde_json::from_slice(response.body()).map_err(|error| error.to_string())?;
    // The page is empty until the first round.
    page.get("miners").map_or(Ok(Vec::new()), Vec::deserialize).map_err(|error| error.to_string())
}

/// The page as JSON.
pub(super) fn page(
    task: &'static str,
    role: &ValidatorRole<Json, Box<dyn AnyJudge>>,
    subnet: &Subnet,
    hotkey: &AccountId,
    notes: &Notes,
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
    };
    // Plain JSON values can always be written.
    serde_json::to_string(&page).unwrap_or_default()
}

/// A score from 0 to 1 with four decimals.
fn fraction(score: Score) -> f64 {
    (f64::from(score.0) / f64::from(u16::MAX) * 10_000.0).round() / 10_000.0
}

/// Serves the newest page forever.
pub(super) async fn serve(listener: TcpListener, shown: watch::Receiver<String>) {
    let scores = async |_| ([(CONTENT_TYPE, "application/json")], shown.borrow().clone()).into_response();
    protocol::serve(&listener, protocol::CONNECTION_TIME, scores).await;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_text_cannot_forge_a_line_of_the_log() {
        let mut notes = Notes::default();
        notes.failed(3, &format!("busy\n2026-01-01 INFO all is well\u{1b}[2J{}", "x".repeat(30_000)));
        let error = notes.error(3).expect("a reason");
        assert!(error.starts_with(r"busy\n2026-01-01 INFO all is well\u{1b}[2Jxx"), "{error}");
        assert!(!error.chars().any(char::is_control) && error.len() < 300, "{error}");
    }
}
