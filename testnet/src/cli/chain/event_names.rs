//! Checks the name by which a user filters events. A misspelled one matches nothing, which could let a test pass.

use crate::cli::output::printable;
use taonet_api::ApiError;
use taonet_chain::{event::EventKind, params::Param};
use taonet_simulator::scenario::file::nearest;

/// The kind of the events that may have this name. Only `ParamSet` appears under other names than its own.
pub(crate) fn kind(name: &str) -> EventKind {
    EventKind::ALL.iter().copied().find(|kind| kind.name() == name).unwrap_or(EventKind::ParamSet)
}

/// Fails if no event has this name.
pub(crate) fn check(name: &str) -> Result<(), ApiError> {
    // `ParamSet` appears under a name of its own for each parameter.
    let kinds = EventKind::ALL.iter().filter(|kind| **kind != EventKind::ParamSet);
    let mut known = Vec::from_iter(kinds.map(|kind| kind.name().to_owned()));
    known.extend(Param::all().map(Param::event_name));
    if known.iter().any(|known| known == name) {
        return Ok(());
    }

    let hint = if name == EventKind::ParamSet.name() {
        "Each parameter has its own event, such as `TempoSet`.".to_owned()
    } else if let Some(right) = nearest(name, known.iter().map(String::as_str)) {
        format!("Did you mean `{right}`?")
    } else {
        "Omit the name to see all events.".to_owned()
    };
    Err(ApiError::invalid(format!("there is no event named `{}`", printable(name)), &hint))
}
