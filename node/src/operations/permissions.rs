//! Which controls each kind of network allows (networks.md section 8).
//!
//! A node checks each request against this table. The page uses it to choose its controls, and a command uses it before
//! it stores a change in the nodes' folders. Guests are turned away earlier, by `rpc/visitors.rs`.

use taonet_api::api_error::{ApiError, ErrorName};
use taonet_chain::{CallError, Code, NetworkKind};

/// What a request wants to do. Requests are not signed, so a node cannot tell governance from anybody else.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Permission {
    /// Read the production mode and the checkpoints, or return to blocks at intervals.
    RestoreTime,
    /// Pause, mine, make a checkpoint, or revert.
    ControlTime,
    /// Revert a network of `taonet up` from its own computer. Its keys are public, so any guest can restrict it, and
    /// the owner must be able to undo that.
    RevertAsOwner,
    /// Read or remove faults.
    RemoveFaults,
    /// Add faults, or open the ports on which they are injected.
    InjectFaults,
}

impl Permission {
    /// Whether a network of this kind allows it.
    pub fn is_granted(self, kind: NetworkKind) -> bool {
        match self {
            Permission::ControlTime | Permission::InjectFaults => kind.is_open(),
            Permission::RestoreTime | Permission::RevertAsOwner | Permission::RemoveFaults => {
                kind.is_development()
            }
        }
    }

    /// Fails with the reason unless a network of this kind allows it. `network` is its name.
    pub fn check(self, kind: NetworkKind, network: &str) -> Result<(), ApiError> {
        if self.is_granted(kind) {
            return Ok(());
        }

        Err(match (kind, self) {
            (NetworkKind::Restricted, _) => {
                let sentence = format!(
                    "time controls and fault injection are disabled on {network}: restrict_dev is set"
                );
                let remedy = "Governance can lift this restriction with \
                              `taonet dev set-param restrict_dev false`. If you started the network with `taonet up`, \
                              you can also revert it to a checkpoint.";
                ApiError::named(Code::NotAuthorized, ErrorName::DevelopmentRestricted, sentence, remedy)
            }
            (_, Permission::RemoveFaults | Permission::InjectFaults) => {
                let sentence = "link faults can be injected only on development networks";
                let remedy = "Start a network with: taonet up --preset dev";
                ApiError::named(Code::NotAuthorized, ErrorName::NotDev, sentence, remedy)
            }
            _ => {
                let name = ErrorName::Call(CallError::NotADevelopmentNetwork);
                let sentence =
                    format!("time controls are disabled on {network}: it is not a development network");
                let remedy = taonet_consensus::Error::NotDevelopment.remedy();
                ApiError::named(Code::PolicyViolation, name, sentence, remedy)
            }
        })
    }
}
