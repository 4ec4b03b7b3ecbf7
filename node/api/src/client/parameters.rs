//! Reads a parameter by its number and as its type. A node sends each value as text.

use super::Client;
use crate::{api_error::ApiError, proto::Parameters};
use taonet_chain::{
    NetworkKind,
    params::{
        Param, ParamId, Unit,
        rules::{Payout, Registration},
        runtimes::Runtime,
    },
};

const HINT: &str = "Check that the node has the same version as this program.";

/// A type as which a parameter can be read.
pub trait ParamValue: Sized {
    /// Converts the chain's integer. `None` if this type is wrong for the unit, or cannot hold the value.
    fn from_raw(unit: Unit, raw: i128) -> Option<Self>;
}

impl ParamValue for bool {
    fn from_raw(unit: Unit, raw: i128) -> Option<bool> {
        (unit == Unit::Flag).then_some(raw != 0)
    }
}

impl ParamValue for u64 {
    fn from_raw(unit: Unit, raw: i128) -> Option<u64> {
        let is_number = unit != Unit::Flag && unit.choices().is_empty();
        raw.try_into().ok().filter(|_| is_number)
    }
}

impl ParamValue for u16 {
    fn from_raw(unit: Unit, raw: i128) -> Option<u16> {
        u64::from_raw(unit, raw)?.try_into().ok()
    }
}

impl ParamValue for Payout {
    fn from_raw(unit: Unit, raw: i128) -> Option<Payout> {
        Payout::ALL.get(usize::try_from(raw).ok()?).copied().filter(|_| unit == Unit::PayoutRule)
    }
}

impl ParamValue for Registration {
    fn from_raw(unit: Unit, raw: i128) -> Option<Registration> {
        Registration::ALL.get(usize::try_from(raw).ok()?).copied().filter(|_| unit == Unit::RegistrationRule)
    }
}

impl Parameters {
    /// The value of a parameter.
    ///
    /// # Errors
    /// The node has not sent the parameter, or its value is not a `T`.
    pub fn value<T: ParamValue>(&self, id: ParamId) -> Result<T, ApiError> {
        self.optional(id)?.ok_or_else(|| {
            ApiError::not_found(format!("the node does not support parameter `{}`", id.name()), HINT)
        })
    }

    /// The value of a parameter, or `None` if the node has not sent it.
    ///
    /// # Errors
    /// The value is not a `T`.
    pub fn optional<T: ParamValue>(&self, id: ParamId) -> Result<Option<T>, ApiError> {
        let Some(sent) = self.parameters.iter().find(|sent| sent.number == u32::from(id.0)) else {
            return Ok(None);
        };

        let value = Param::by_id(id).and_then(|param| T::from_raw(param.unit, param.parse(&sent.value)?));
        value.map(Some).ok_or_else(|| {
            ApiError::invalid(format!("failed to parse the node's value of `{}`", id.name()), HINT)
        })
    }

    /// The runtime in the parameters of a network. Without that parameter, it is the first runtime.
    ///
    /// # Errors
    /// The value is not a number.
    pub fn runtime(&self) -> Result<&'static Runtime, ApiError> {
        let number = self.optional::<u16>(ParamId::runtime)?;
        Ok(number.map_or(Runtime::FIRST, |number| Runtime::up_to(number.into())))
    }
}

impl Client {
    /// Whether the network is open, restricted or public now.
    ///
    /// # Errors
    /// A request fails.
    pub async fn network_kind(&self) -> Result<NetworkKind, ApiError> {
        let (status, parameters) = tokio::try_join!(self.status(), self.parameters(None))?;
        let restrict_dev = parameters.optional::<bool>(ParamId::restrict_dev)?;

        Ok(NetworkKind::new(status.dev, restrict_dev == Some(true)))
    }

    /// One parameter of a subnet, or of the network.
    ///
    /// # Errors
    /// The request fails, or [`Parameters::value`] does.
    pub async fn parameter<T: ParamValue>(&self, netuid: Option<u16>, id: ParamId) -> Result<T, ApiError> {
        self.parameters(netuid).await?.value(id)
    }
}
