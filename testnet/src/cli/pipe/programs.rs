//! The pipe's requests about the programs of a network of processes.

use super::answers::{Answer, encode};
use crate::{
    cli::output::block_on,
    network::{
        blocks::follow::Follower,
        programs::{crashes, failure::keep_logs},
        record::NetworkRecord,
        waits::{IF_IT_SLEEPS, awaited::Awaited, refused},
    },
};
use serde::Deserialize;
use serde_json::{Value, json};
use std::path::Path;
use taonet_node::ApiError;

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Ask {
    /// Makes a block without waiting for weights. Fails if a neuron has crashed, unless it is in `may_crash`.
    Follow { may_crash: Vec<String> },
    /// What the network waits for.
    Awaited,
    /// A sentence for each validator whose latest weights the chain has refused.
    Refused,
    /// Like `Awaited`, but adds a diagnosis of the timeout and a hint. Also keeps the logs.
    Timeout,
    /// The error of each program that runs but is dead, by name, and the warnings about the others.
    Troubles,
}

impl Ask {
    /// Answers for the network in `dir`.
    pub(super) fn answer(self, dir: &Path, follower: &mut Follower) -> Answer {
        let gone = || ApiError::not_found("the network's record cannot be read", "Start a new network.");
        let mut record = NetworkRecord::with_processes(dir).ok_or_else(gone)?;

        let answer = block_on(async {
            Ok(match self {
                Ask::Follow { may_crash } => {
                    crashes::none_ended(&mut record, |neuron| {
                        !neuron.is_killed() && !may_crash.contains(&neuron.name)
                    })?;
                    follower.next_block(&record).await?.into()
                }
                Ask::Awaited => Awaited::of(&record).await.summary().into(),
                Ask::Refused => refused::sentences(&record).await.into(),
                Ask::Timeout => {
                    let awaited = Awaited::of(&record).await;
                    let (diagnosis, remedy) = awaited.diagnosis();
                    json!({
                        "awaited": awaited.summary(), "diagnosis": diagnosis, "logs": keep_logs(&record),
                        "remedy": remedy.or(awaited.has_validator().then(|| IF_IT_SLEEPS.to_owned())),
                    })
                }
                Ask::Troubles => troubles(&record),
            })
        });

        answer.map(encode).map_err(|error| error.error)
    }
}

/// Answers [`Ask::Troubles`].
fn troubles(record: &NetworkRecord) -> Value {
    let dead = record.neurons.iter().filter_map(|neuron| {
        let sentence = crashes::death(neuron)?.to_detail().sentence;
        Some(json!({ "name": neuron.name, "sentence": sentence }))
    });
    let warnings = record.neurons.iter().filter_map(crashes::warning);
    json!({ "dead": Vec::from_iter(dead), "warnings": Vec::from_iter(warnings) })
}
