//! Tells why the chain refuses a validator's weights, or no longer counts them.

pub mod expired_weights;
pub mod refused_weights;
pub(crate) mod version_key;
pub(crate) mod weight_rules;
