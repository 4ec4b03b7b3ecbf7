//! Holds back the custom validators of a subnet until its miners are ready.
//!
//! Many validators look for miners once, and then sleep for a tempo. If such a validator started together with a miner
//! that loads slowly, its first weights would be zeros.
//!
//! Rules:
//! 1. The wrapper of a validator starts at once, but runs the program only when nobody has a lock on the file
//!    `NeuronDir::start_lock`. So an interrupted start holds nobody back.
//! 2. A miner may itself wait for a validator. So validators are held back only for a part of the miners' time limit
//!    ([`longest_hold`]), and such a miner has the rest of it.
//! 3. The time limit of a validator begins when it is released.

use crate::{base::system_failure, disk::NeuronRecord};
use std::{fs::File, io, time::Duration};
use taonet_api::ApiError;

/// A validator whose program starts when this value is dropped.
pub struct HeldBack {
    pub(crate) name: String,
    pub(crate) netuid: u16,
    lock: File,
}

impl Drop for HeldBack {
    fn drop(&mut self) {
        // A starting process may have a copy of the file. If this fails, the lock ends with that copy.
        let _ = self.lock.unlock();
    }
}

/// For how long validators are held back at most, if the miners have this time limit. Miners that load slowly are more
/// common than those that wait for a validator, so they get the larger part.
pub(super) fn longest_hold(limit: Duration) -> Duration {
    limit / 3 * 2
}

/// Whether the program of this neuron has yet to be released.
pub(crate) fn is_held_back(neuron: &NeuronRecord) -> bool {
    File::open(neuron.folder().start_lock()).is_ok_and(|lock| lock.try_lock_shared().is_err())
}

/// Holds back the custom validators among these neurons, which have not been started yet.
pub(crate) fn hold_back<'n>(
    neurons: impl Iterator<Item = &'n NeuronRecord>,
) -> Result<Vec<HeldBack>, ApiError> {
    let hold = |validator: &NeuronRecord| {
        let lock = File::create(validator.folder().start_lock())?;
        lock.lock()?;
        Ok(HeldBack { name: validator.name.clone(), netuid: validator.netuid, lock })
    };

    let custom = neurons.filter(|neuron| neuron.is_validator() && neuron.runs_program());
    let held: io::Result<_> = custom.map(hold).collect();
    held.map_err(|error| system_failure("failed to lock a validator's folder", &error))
}
