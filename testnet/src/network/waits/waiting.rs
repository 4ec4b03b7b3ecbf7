//! In scenarios and with `--with-neurons`, each block waits for the neurons, so that the neurons take part in every
//! epoch. `state.rs` says what a block waits for, and `waits.rs` for how long.

use super::{Goal, Pending, look::Look};
use crate::network::{
    calls::{CallOutcome, MAX_CALLS, Wanted},
    neurons::VALIDATOR,
    node::request_failure,
    programs::{failure::with_kept_logs, wallet},
    stored::record::{NetworkRecord, NeuronRecord},
    waits,
};
use std::time::Duration;
use taonet_node::{ApiError, client::Client};

/// Waits until the next block may be made. Returns a sentence for each neuron that the block or its epoch lacks. A
/// scenario passes no `slot`, because each of its blocks takes its own time.
pub(crate) async fn before_block(
    client: &Client,
    record: &mut NetworkRecord,
    slot: Option<Duration>,
    mut waiting: impl FnMut(&str),
) -> Result<Vec<String>, ApiError> {
    let network = record.clone();
    let all = record.neurons.iter().map(|neuron| Pending::new(neuron, None)).collect();
    let ready = async {
        let show = |_: &[Pending], text: Option<&str>| {
            if let Some(text) = text {
                waiting(text);
            }
        };
        waits::until(client, record, Goal::Block { slot }, all, show).await.map_err(|failure| failure.error)
    };

    // A scenario starts again if a program has opened a wallet with the wrong keys.
    let ready = if slot.is_none() { wallet::unless_opened(&network, ready).await } else { ready.await };
    let mut warnings = ready.map_err(|error| with_kept_logs(&network, error))?;

    let mut look = Look::new(client);
    for validator in network.neurons.iter().filter(|neuron| neuron.role == VALIDATOR && neuron.is_awaited()) {
        warnings.extend(failed_weights(client, &mut look, validator).await.map_err(request_failure)?);
    }
    Ok(warnings)
}

/// A sentence if the next block runs an epoch, and all weights that the validator has sent for it have failed.
async fn failed_weights(
    client: &Client,
    look: &mut Look<'_>,
    validator: &NeuronRecord,
) -> Result<Option<String>, ApiError> {
    let chain = look.at(validator, None).await?.chain;
    let Some(chain) = chain.filter(|chain| chain.next_epoch == Some(chain.height + 1)) else {
        return Ok(None);
    };

    let accounts = vec![validator.account()?];
    let since = chain.last_epoch;
    let mut calls = Wanted { accounts, since, until: None, last: MAX_CALLS }.at_node(client).await?.calls;
    calls.retain(|call| call.is_about_weights() && call.is_in_block());

    if calls.iter().any(|call| call.result != CallOutcome::Failed) {
        return Ok(None);
    }
    Ok(calls.last().map(|call| format!("the epoch runs without new weights of {}; {call}", validator.name)))
}
