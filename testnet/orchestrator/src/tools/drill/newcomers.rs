//! Registers the two silent miners that the check `reused-uid` compares.
//!
//! Both register and publish their axons in a single block, so the verdict does not depend on when the validator reads
//! the metagraph. Many validators forget the score of a UID that has no axon. If one of them saw the reused UID without
//! an axon, it would pass by luck.

use super::{fake_miner::FakeMiner, scoring::Miner, trial::Trial};
use crate::base::failure;
use taonet_api::{ApiError, secrets::parse_secret};
use taonet_chain::{Call, SigningKey, params::ParamId};
use taonet_subnets::amount::Tao;

/// Each newcomer uses one key as both coldkey and hotkey, so that its nonces put the registration before the axon.
const SUCCESSOR_KEY: &str = "//drill-newcomer";
const CONTROL_KEY: &str = "//drill-control";

/// The first registration can raise the price of the second by this factor (see `burn_increase_mult`).
const MAX_PRICE_INCREASE: u64 = 3;

/// What a newcomer gets beyond the price of its registration.
const SPARE_BALANCE: Tao = Tao::whole(1_000);

/// A new miner that never answers.
pub(super) struct Newcomer {
    pub(super) uid: u32,
    /// The server at its axon. It has an axon only if the deregistered miner had one.
    pub(super) server: Option<FakeMiner>,
}

/// Two new miners that differ only in the history of their UIDs.
pub(super) struct Newcomers {
    /// Has the UID of the deregistered miner.
    pub(super) successor: Newcomer,
    /// Has a UID that nobody had before.
    pub(super) control: Newcomer,
}

impl Newcomers {
    /// Registers both newcomers, which deregisters `old`.
    pub(super) async fn register(trial: &mut Trial<'_>, old: &Miner) -> Result<Newcomers, ApiError> {
        let netuid = trial.validator().netuid;
        let new_uid = trial.client().metagraph(netuid).await?.neurons.len() as u32;
        allow_registrations(trial, new_uid).await?;

        let successor_key = funded_key(trial, SUCCESSOR_KEY).await?;
        let control_key = funded_key(trial, CONTROL_KEY).await?;
        let take_old_uid =
            Call::DevRegisterAt { netuid, uid: old.uid as u16, hotkey: successor_key.account() };
        let take_new_uid = Call::BurnedRegister { netuid, hotkey: control_key.account() };
        let mut calls = vec![(successor_key.clone(), take_old_uid), (control_key.clone(), take_new_uid)];

        let mut successor = Newcomer { uid: old.uid, server: None };
        let mut control = Newcomer { uid: new_uid, server: None };
        if old.axon.is_some() {
            for (newcomer, key) in [(&mut successor, successor_key), (&mut control, control_key)] {
                let (server, axon) = FakeMiner::dead_axon().await?;
                newcomer.server = Some(server);
                calls.push((key, Call::ServeAxon { netuid, axon }));
            }
        }

        trial.send(calls).await?;
        Ok(Newcomers { successor, control })
    }
}

/// Raises the subnet's limits, so that it has room for `new_uid` and accepts two registrations in a block.
async fn allow_registrations(trial: &mut Trial<'_>, new_uid: u32) -> Result<(), ApiError> {
    let size = u64::from(new_uid) + 1;
    if trial.parameter(ParamId::max_allowed_uids).await? < size {
        trial.set_parameter(ParamId::max_allowed_uids, size).await?;
    }
    trial.set_parameter(ParamId::max_registrations_per_block, 2).await
}

/// Derives a key, and gives it enough TAO to register.
async fn funded_key(trial: &mut Trial<'_>, uri: &str) -> Result<SigningKey, ApiError> {
    let key = parse_secret(uri).map_err(|error| failure(uri, error))?;
    let price = trial.client().subnet(trial.validator().netuid).await?.burn;
    let amount = Tao::new(price.saturating_mul(MAX_PRICE_INCREASE)).saturating_add(SPARE_BALANCE);

    trial.send_dev_call(Call::DevFund { account: key.account(), amount }).await?;
    Ok(key)
}
