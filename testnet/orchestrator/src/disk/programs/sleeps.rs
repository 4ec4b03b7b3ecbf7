//! Limits how long the user's programs sleep, so that they keep up with fast blocks. The Python shim applies the
//! limit (`shim/taonet_sleeps.py`).
//!
//! A network stores the limit of each subnet when it starts, so a restarted program keeps it. The variable
//! [`VARIABLE`] replaces the `max_sleep` of a network file.

use super::inherited::Inherited;
use crate::{
    base::{NetworkDir, unwritable},
    disk::records::{
        programs::ServiceRecord,
        record::{NetworkRecord, NeuronRecord},
    },
};
use std::{
    fs, io,
    path::{Path, PathBuf},
    time::Duration,
};
use taonet_api::ApiError;
use taonet_simulator::network_file::{NetworkSpec, SubnetSpec};
use taonet_support::files;

/// The variable with which a user sets the limit.
pub(crate) const VARIABLE: &str = "TAONET_MAX_SLEEP";

fn of_variable(inherited: &Inherited) -> io::Result<Option<Duration>> {
    let invalid = |error| io::Error::new(io::ErrorKind::InvalidInput, format!("{VARIABLE}: {error}"));
    inherited.text(VARIABLE).map(SubnetSpec::read_max_sleep).transpose().map_err(invalid)
}

/// Sets the limit for the programs of a subnet that start from now on. Running programs that started with a limit lose
/// it with `None`, and get it back with another call.
pub(crate) fn set(network: &Path, netuid: u16, limit: Option<Duration>) -> io::Result<()> {
    let file = NetworkDir::at(network).max_sleep(netuid);
    match limit {
        Some(limit) => files::replace(&file, format!("{}ms", limit.as_millis()).as_bytes()),
        None if file.exists() => fs::remove_file(file),
        None => Ok(()),
    }
}

/// Sets a limit for the programs that start from now on without another one. Only the shim learns of it, so a program
/// that shortens its own interval while `TAONET_MAX_SLEEP_MS` is set keeps its real one.
pub(crate) fn set_hidden(network: &Path, limit: Duration) -> io::Result<()> {
    files::replace(&NetworkDir::at(network).hidden_max_sleep(), limit.as_millis().to_string().as_bytes())
}

/// Stores the limits that the variable or a description give. Without either, the stored ones stay.
pub(crate) fn store(record: &NetworkRecord, setup: Option<&NetworkSpec>) -> Result<(), ApiError> {
    let given =
        of_variable(&Inherited::of_caller()).map_err(|error| ApiError::invalid(error, "Example: 1s"))?;
    if given.is_none() && setup.is_none() {
        return Ok(());
    }

    let subnets = Vec::from_iter(setup.into_iter().flat_map(NetworkSpec::numbered));
    for netuid in record.netuids() {
        // The only subnet of a file may stand for a fork's, which has another netuid.
        let subnet = subnets.iter().find(|(number, _)| *number == netuid || subnets.len() == 1);
        set(&record.dir, netuid, given.or_else(|| subnet?.1.max_sleep)).map_err(unwritable)?;
    }
    Ok(())
}

/// Whether a neuron's program may sleep for longer than this.
pub(crate) fn may_exceed(neuron: &NeuronRecord, time: Duration) -> bool {
    let file = neuron.folder().network().max_sleep(neuron.netuid);
    let limit = of_variable(&Inherited::of_caller()).ok().flatten().or_else(|| read(&file));
    limit.is_none_or(|limit| limit > time)
}

fn read(file: &Path) -> Option<Duration> {
    SubnetSpec::read_max_sleep(&files::read_own(file).ok()?).ok()
}

/// The limit that the program of a neuron is told.
pub(crate) fn of_neuron(neuron: &NeuronRecord, inherited: &Inherited) -> io::Result<Option<Duration>> {
    Ok(of_variable(inherited)?.or_else(|| read(&file(neuron, inherited)?)))
}

/// The limit that a service is told.
pub(crate) fn of_service(service: &ServiceRecord, inherited: &Inherited) -> io::Result<Option<Duration>> {
    Ok(of_variable(inherited)?.or(service.max_sleep_ms.map(Duration::from_millis)))
}

/// The file from which a neuron's limit comes. Its program watches that, because [`set`] may lift the limit.
pub(crate) fn file(neuron: &NeuronRecord, inherited: &Inherited) -> Option<PathBuf> {
    let file = neuron.folder().network().max_sleep(neuron.netuid);
    (inherited.text(VARIABLE).is_none() && read(&file).is_some()).then_some(file)
}

/// The milliseconds of [`set_hidden`], for a neuron that has no other limit.
pub(crate) fn hidden(neuron: &NeuronRecord, inherited: &Inherited) -> Option<String> {
    let has_other = inherited.text(VARIABLE).is_some() || file(neuron, inherited).is_some();
    files::read_own(&neuron.folder().network().hidden_max_sleep()).ok().filter(|_| !has_other)
}
