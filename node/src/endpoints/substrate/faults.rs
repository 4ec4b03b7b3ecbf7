//! How the endpoint's answers change at the port of a neuron that has injected faults ([`crate::neuron_links`]).
//!
//! Rules:
//! 1. A simulated runtime upgrade changes only the version. As on mainnet, it applies from the state after its block
//!    on. Earlier states keep their version.
//! 2. A request over the limit is refused as by the gateways of public nodes: with the status 429 and `Retry-After`
//!    over HTTP, and with the error -32005 on an open WebSocket.
//! 3. The path `/archive` stands for an archive node, so no fault discards its states.

use super::{BlockState, Endpoint};
use crate::{
    endpoints::json_rpc::{Answer, RpcError},
    operations::neuron_links::{Limited, NeuronLink, Port},
};
use std::sync::Arc;
use taonet_chain::extrinsic::codec::{Decode, Encode};

/// The first fields of a runtime version: `spec_name`, `impl_name`, `authoring_version` and `spec_version`.
type VersionPrefix = (String, String, u32, u32);

impl Endpoint {
    /// The endpoint at the port of a neuron.
    pub(super) fn of_neuron(&self, link: &Arc<NeuronLink>) -> Endpoint {
        Endpoint { neuron: Some(Arc::clone(link)), ..self.clone() }
    }

    /// Counts a request. Fails if it is over the neuron's rate limit.
    pub(super) fn admit(&self) -> Result<(), Limited> {
        self.neuron.as_ref().map_or(Ok(()), |link| link.admit(Port::Sdk))
    }

    /// How much simulated upgrades add to the real runtime version, after the block at `height`.
    pub(super) fn version_raise(&self, height: u64) -> u32 {
        self.neuron.as_ref().map_or(0, |link| link.version_raise(height))
    }

    /// Replaces the real runtime version in `bytes` by the one that the neuron sees after the block at `height`.
    /// `bytes` is an encoded version, or metadata, which contains the version as a constant.
    pub(super) fn with_version(
        &self,
        at: &BlockState<'_>,
        height: u64,
        mut bytes: Vec<u8>,
    ) -> Answer<Vec<u8>> {
        let raise = self.version_raise(height);
        let link = match &self.neuron {
            Some(link) if raise > 0 => link,
            _ => return Ok(bytes),
        };

        let real = self.runtime.call(at, "Core_version", &[])?;
        let (spec_name, impl_name, authoring_version, spec_version) =
            VersionPrefix::decode(&mut &*real).map_err(|error| RpcError::new(-32603, error.to_string()))?;
        let raised = (spec_name, impl_name, authoring_version, spec_version + raise).encode();

        // The prefix keeps its length, so it can be overwritten in place.
        if let Some(start) = bytes.windows(real.len()).position(|window| window == real) {
            bytes[start..start + raised.len()].copy_from_slice(&raised);
            link.hit(|hits| &mut hits.announced);
        }
        Ok(bytes)
    }
}

/// Whether the result of a runtime API contains the runtime's version.
pub(super) fn has_version(method: &str) -> bool {
    method == "Core_version" || method.starts_with("Metadata_")
}

/// The JSON-RPC error for a request over the rate limit.
pub(super) fn limit_exceeded(Limited { retry_after, error }: Limited) -> RpcError {
    RpcError::limited(format!("{}. {}", error.sentence, error.remedy), retry_after)
}
