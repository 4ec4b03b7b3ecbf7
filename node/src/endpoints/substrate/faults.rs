//! What the endpoint answers differently at the port of a neuron that has faults ([`crate::neuron_links`]).
//!
//! Rules:
//! 1. A new runtime differs only in its version. As on the public network, it is in force from the state after its
//!    block on. Earlier states keep their version.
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

/// The fields of a runtime version up to its `spec_version`.
type Named = (String, String, u32, u32);

impl Endpoint {
    /// The endpoint at the port of a neuron.
    pub(super) fn of_neuron(&self, link: &Arc<NeuronLink>) -> Endpoint {
        Endpoint { neuron: Some(Arc::clone(link)), ..self.clone() }
    }

    /// Counts a request.
    pub(super) fn admit(&self) -> Result<(), Limited> {
        self.neuron.as_ref().map_or(Ok(()), |link| link.admit(Port::Sdk))
    }

    /// By how much the runtime version after a block is above the real one.
    pub(super) fn version_raise(&self, height: u64) -> u32 {
        self.neuron.as_ref().map_or(0, |link| link.version_raise(height))
    }

    /// Puts the version after the block at `height` into an encoded version, or into metadata, which has it as a
    /// constant.
    pub(super) fn with_version(
        &self,
        at: &BlockState<'_>,
        height: u64,
        mut bytes: Vec<u8>,
    ) -> Answer<Vec<u8>> {
        let raise = self.version_raise(height);
        let Some(link) = self.neuron.as_ref().filter(|_| raise > 0) else { return Ok(bytes) };
        let real = self.runtime.call(at, "Core_version", &[])?;
        let mut named =
            Named::decode(&mut &*real).map_err(|error| RpcError::new(-32603, error.to_string()))?;
        named.3 += raise;
        let raised = named.encode();
        if let Some(start) = bytes.windows(real.len()).position(|window| window == real) {
            bytes[start..start + raised.len()].copy_from_slice(&raised);
            link.hit(|hits| &mut hits.announced);
        }
        Ok(bytes)
    }
}

/// Whether the result of a runtime API has the runtime's version.
pub(super) fn has_version(method: &str) -> bool {
    method == "Core_version" || method.starts_with("Metadata_")
}

/// The error for a request over the limit (rule 2).
pub(super) fn limit_exceeded(Limited { retry_after, error }: Limited) -> RpcError {
    RpcError::limited(format!("{}. {}", error.sentence, error.remedy), retry_after)
}
