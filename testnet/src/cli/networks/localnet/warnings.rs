//! Warns on the console when a client's call does not do here what it does on subtensor.

use crate::cli::chain::effects::halving;
use serde_json::Value;
use taonet_api::{
    Client,
    proto::{Block, Event},
};
use taonet_chain::{CallError, drand::Due, event::EventKind};

pub(super) async fn of_block(client: &Client, block: &Block) -> Vec<String> {
    let mut warnings = Vec::new();
    for event in &block.events {
        warnings.extend(missing_shim_warning(event, block.height));
        warnings.extend(supply_warning(event));
    }

    let sets_balance = block.events.iter().any(|event| event.name == EventKind::BalanceSet.name());
    if sets_balance && let Some(note) = halving::note(client, block.height).await {
        warnings.push(format!(
            "warning: after force_set_balance, {note}. On subtensor, this call does not affect the emission."
        ));
    }
    warnings
}

/// A warning if a call inside `Sudo.sudo` or a batch has asked for more TAO than can exist. Its extrinsic succeeds all
/// the same, so the client may not notice.
fn supply_warning(event: &Event) -> Option<String> {
    let fields: Value = serde_json::from_str(&event.fields_json).ok()?;
    (fields["error"] == CallError::SupplyExhausted.name()).then(|| {
        "warning: force_set_balance failed, and the balance is unchanged. Unlike subtensor, taonet caps the supply \
         at 21,000,000 τ. Use a smaller balance, such as 100,000 τ."
            .to_owned()
    })
}

/// A warning if the event shows that a program has encrypted something for the public drand beacon, which this chain
/// cannot decrypt. Such a program needs taonet's shim.
fn missing_shim_warning(event: &Event, height: u64) -> Option<String> {
    let fields = || serde_json::from_str::<Value>(&event.fields_json).unwrap_or_default();
    let what = match EventKind::ALL.iter().find(|kind| kind.name() == event.name)? {
        EventKind::TimelockedWeightsCommitted
            if matches!(Due::of(fields()["round"].as_u64()?, height), Due::Time(_)) =>
        {
            format!(
                "the weights of {} on subnet {} will never take effect",
                fields()["hotkey"].as_str()?,
                event.netuid?
            )
        }
        EventKind::CommitmentRevealFailed if fields()["error"] == "Decrypt" => {
            format!(
                "the commitment of {} on subnet {} could not be revealed",
                fields()["who"].as_str()?,
                event.netuid?
            )
        }
        _ => return None,
    };

    let cause = CallError::TimelockNeedsShim;
    Some(format!("warning: {what}. {} {}", cause.sentence(), cause.remedy()))
}
