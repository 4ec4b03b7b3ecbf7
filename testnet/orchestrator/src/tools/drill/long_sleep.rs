//! The longest sleep that the drill has shortened. No check can tell whether such a sleep is too long for mainnet, so
//! the report names it.

use crate::disk::NeuronRecord;
use serde::{Deserialize, Serialize};
use std::fmt;
use taonet_support::files;

/// `shim/taonet_sleeps.py` writes these fields.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LongSleep {
    pub seconds: f64,
    /// The file and the line, such as `validator.py:14`.
    place: String,
    /// The first sleep of that line, if each later one was longer than the one before.
    grew_from: Option<f64>,
}

impl LongSleep {
    /// `None` if no sleep of the neuron's program was shortened.
    pub(super) fn of(neuron: &NeuronRecord) -> Option<LongSleep> {
        serde_json::from_str(&files::read_own(&neuron.folder().longest_sleep()).ok()?).ok()
    }
}

impl fmt::Display for LongSleep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.0} s, at {}", self.seconds, self.place)?;
        if let Some(first) = self.grew_from {
            write!(
                f,
                ". The sleep grew each time, from {first:.0} s. If it depends on the block number, it will last for \
                 months on mainnet."
            )?;
        }
        Ok(())
    }
}
