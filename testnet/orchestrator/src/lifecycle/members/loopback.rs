//! Allows axons at 127.0.0.1 on `taonet localnet`.
//!
//! Like subtensor, that network refuses a loopback address for an axon (a miner's endpoint). The programs that taonet
//! starts need one, so the rule is switched off when the first of them starts.

use super::{Chain, signing_key};
use crate::disk::NetworkRecord;
use taonet_api::ApiError;
use taonet_chain::{Call, keys::DEV_ACCOUNTS, params::ParamId};

/// Lets the network accept loopback addresses from now on. Returns whether it has refused them so far.
pub async fn accept_loopback(record: &mut NetworkRecord) -> Result<bool, ApiError> {
    // Programs that start together would otherwise sign with the same nonce.
    let turn = record.take_turn("starting a program").await?;
    Chain::in_turn(record, &turn).await?.accept_loopback().await
}

impl Chain {
    pub(super) async fn accept_loopback(&self) -> Result<bool, ApiError> {
        let param = ParamId::loopback_axons;
        let refuses = self.client.parameters(None).await?.optional::<bool>(param)? == Some(false);

        if refuses {
            // Subtensor's localnet image lacks this account, so the fee changes no balance that a test expects.
            let key = signing_key(DEV_ACCOUNTS[0], false)?;
            self.send(key, vec![Call::DevSetParam { netuid: None, param, value: 1 }]).await?;
        }
        Ok(refuses)
    }
}
