//! Detects neurons whose programs have crashed: the process has ended, or it is *dead*, which means that it still runs
//! although its main loop has ended after a traceback.

use super::{
    shim_problems::ShimProblem,
    state::{Facts, State},
};
use crate::{
    disk::{NetworkRecord, NeuronRecord, wallet},
    observe::{
        logs::failure::{Diagnosis, of_program},
        services,
    },
};
use std::time::Duration;
use taonet_api::ApiError;
use tokio::time::sleep;

/// How often the processes of neurons are checked.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The neurons whose processes have ended, except those that have [finished](NeuronRecord::is_finished) or that
/// `TAONET_MAY_CRASH` names.
pub fn ended(record: &NetworkRecord) -> impl Iterator<Item = &NeuronRecord> {
    record.neurons.iter().filter(|neuron| Facts::of(neuron).state() == State::Ended)
}

/// Checks that no neuron has ended. Ignores neurons for which `counts` returns `false`. If another command has
/// restarted a neuron, stores the new process in `record`.
///
/// # Errors
/// Fails if a neuron has ended and is not being restarted, or if its loop has ended after a traceback.
pub fn none_ended(
    record: &mut NetworkRecord,
    counts: impl Fn(&NeuronRecord) -> bool,
) -> Result<(), ApiError> {
    first_crash(record, counts).map_or(Ok(()), |crash| Err(crash.error))
}

/// The failure of [`none_ended`].
pub(crate) fn first_crash(
    record: &mut NetworkRecord,
    counts: impl Fn(&NeuronRecord) -> bool,
) -> Option<Diagnosis> {
    // Check the process first, and `is_restarting` second. A restart sets that flag before the old process ends, and
    // clears the flag once the new process runs. If the two checks were swapped, a restart that begins between them
    // would look like a crash.
    let has_crashed = |neuron: &&NeuronRecord| {
        matches!(Facts::of(neuron).state(), State::Ended | State::Dead)
            && counts(neuron)
            && !neuron.is_restarting()
    };
    let mut crashed = Vec::from_iter(record.neurons.iter().filter(has_crashed).cloned());

    // If another command has restarted a neuron, the record has a new process, and the old one's end is no crash.
    if !crashed.is_empty() {
        record.find_restarted();
    }
    crashed.retain(|old| {
        record.neurons.iter().any(|neuron| neuron.name == old.name && neuron.process == old.process)
    });
    crashed.first().map(of_crash)
}

fn of_crash(neuron: &NeuronRecord) -> Diagnosis {
    of_program(
        neuron,
        if neuron.is_running() { "its program has stopped working" } else { "its program exited" },
    )
}

/// The error of a program whose process runs, but whose loop has ended after a traceback, or of one with a
/// [`ShimProblem`].
pub fn death(neuron: &NeuronRecord) -> Option<ApiError> {
    let has_problem = ShimProblem::of(&neuron.folder()).is_some();
    (has_problem || Facts::of(neuron).state() == State::Dead).then(|| of_crash(neuron).error)
}

/// What a user should know about a program, although nothing fails because of it.
pub fn warning(neuron: &NeuronRecord) -> Option<String> {
    neuron.folder().opened_wallet().is_set().then(|| format!("{}: {}", neuron.name, wallet::DECLARE))
}

/// The error of a neuron that has ended.
pub fn has_ended(neuron: &NeuronRecord) -> ApiError {
    of_program(neuron, "its program exited").error
}

/// Waits until a neuron or a service has ended.
pub async fn until_one_ends(record: &NetworkRecord) -> ApiError {
    let mut record = record.clone();
    loop {
        if let Err(crash) = services::none_crashed(&mut record, &[]) {
            return crash;
        }
        match first_crash(&mut record, |_| true) {
            Some(crash) => return crash.error,
            None => sleep(POLL_INTERVAL).await,
        }
    }
}
