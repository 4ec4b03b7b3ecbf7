//! Reads the identity of a subnet from a call's arguments.

use super::text;
use crate::{Error, call::SubnetIdentity, extensions::substrate::extrinsic::types::SubnetIdentityV3};

impl TryFrom<SubnetIdentityV3> for SubnetIdentity {
    type Error = Error;

    fn try_from(identity: SubnetIdentityV3) -> Result<SubnetIdentity, Error> {
        Ok(SubnetIdentity {
            subnet_name: text(identity.subnet_name)?,
            github_repo: text(identity.github_repo)?,
            subnet_contact: text(identity.subnet_contact)?,
            subnet_url: text(identity.subnet_url)?,
            discord: text(identity.discord)?,
            description: text(identity.description)?,
            logo_url: text(identity.logo_url)?,
            additional: text(identity.additional)?,
        })
    }
}
