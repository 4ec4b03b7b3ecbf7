//! The programs whose crash the user allows.

use std::env;
use taonet_subnets::values;

/// The environment variable with their names, separated by commas.
const VARIABLE: &str = "TAONET_MAY_CRASH";

/// Whether the neuron or the service with this name may crash.
pub(crate) fn may_crash(name: &str) -> bool {
    env::var(VARIABLE).is_ok_and(|names| values::list(&names).any(|listed| listed == name))
}
