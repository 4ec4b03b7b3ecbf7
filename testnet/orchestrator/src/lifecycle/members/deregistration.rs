//! Simulates a deregistration: gives the UID of a chosen neuron to a newcomer, and later gives it back.
//!
//! Rules:
//! 1. The newcomer registers and pays as usual, and the chain clears the UID as it does on a full subnet. Only the
//!    choice of the UID differs, so no parameter changes.
//! 2. A file in the folder of the replaced neuron names the newcomer. It counts while the chain agrees with it.
//! 3. The neuron gets its UID back by registering in the newcomer's place, so it is as new as any other newcomer.

use super::{Chain, signing_key};
use crate::{
    base::unwritable,
    control::neuron_links::position,
    disk::{NetworkRecord, NeuronRecord},
};
use serde::{Deserialize, Serialize};
use std::io;
use taonet_api::{ApiError, proto::Metagraph};
use taonet_chain::Call;
use taonet_subnets::amount::Tao;
use taonet_support::files;

/// A neuron whose UID a newcomer was given.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Replaced {
    pub name: String,
    pub uid: u16,
    /// The name of the newcomer.
    pub by: String,
    by_hotkey: String,
}

impl Replaced {
    /// Checks that `new` can take the UID of the neuron `name`.
    pub(super) fn plan(
        chain: &Chain,
        name: &str,
        new: &NeuronRecord,
        subnet: &Metagraph,
    ) -> Result<Replaced, ApiError> {
        let old = &chain.record.neurons[position(&chain.record, name)?];
        let uid_of = |hotkey: &str| {
            subnet.neurons.iter().find(|neuron| neuron.hotkey == hotkey).map(|neuron| neuron.uid as u16)
        };

        if !chain.is_dev {
            let sentence = "a specific neuron can be replaced only on a development network";
            return Err(ApiError::invalid(sentence, "Omit --replace."));
        }
        if uid_of(&new.hotkey).is_some() {
            let sentence = format!("{} already has a UID", new.name);
            return Err(ApiError::invalid(sentence, "Choose another name for the new neuron."));
        }
        let Some(uid) = uid_of(&old.hotkey) else {
            let sentence = format!("{name} has no UID on subnet {}", new.netuid);
            return Err(ApiError::invalid(sentence, "See `taonet query metagraph`."));
        };

        Ok(Replaced { name: name.into(), uid, by: new.name.clone(), by_hotkey: new.hotkey.clone() })
    }

    pub(super) fn write(&self, record: &NetworkRecord) -> Result<(), ApiError> {
        let text = serde_json::to_vec(self).map_err(io::Error::other);
        text.and_then(|text| files::replace(&record.folder().neuron(&self.name).replacement(), &text))
            .map_err(unwritable)
    }

    /// Reads who has replaced this neuron. Returns `None` if nobody has, or if the chain no longer agrees.
    async fn of(record: &NetworkRecord, neuron: &NeuronRecord) -> Result<Option<Replaced>, ApiError> {
        let text = files::read_own(&neuron.folder().replacement()).unwrap_or_default();
        let Ok(replaced) = serde_json::from_str::<Replaced>(&text) else { return Ok(None) };

        let registered = Chain::of(record).await?.client.metagraph(neuron.netuid).await?.neurons;
        let newcomer_has_uid = registered
            .iter()
            .any(|other| other.uid == u32::from(replaced.uid) && other.hotkey == replaced.by_hotkey);
        let is_deregistered = registered.iter().all(|other| other.hotkey != neuron.hotkey);

        Ok((newcomer_has_uid && is_deregistered).then_some(replaced))
    }
}

/// The neurons whose UIDs newcomers were given, as far as a node can confirm that.
pub async fn replaced(record: &NetworkRecord) -> Vec<Replaced> {
    let mut all = Vec::new();
    for neuron in &record.neurons {
        all.extend(Replaced::of(record, neuron).await.ok().flatten());
    }
    all
}

/// Registers a replaced neuron again, in the newcomer's place. Returns `None` if no newcomer has its UID.
pub async fn give_uid_back(record: &NetworkRecord, name: &str) -> Result<Option<Replaced>, ApiError> {
    let neuron = &record.neurons[position(record, name)?];
    let Some(replaced) = Replaced::of(record, neuron).await? else { return Ok(None) };

    let chain = Chain::of(record).await?;
    let netuid = neuron.netuid;
    let coldkey = signing_key(&neuron.coldkey_uri, neuron.sdk_coldkey)?;
    chain.fund(&[(coldkey.account(), Tao::new(chain.client.subnet(netuid).await?.burn))]).await?;

    let call = Call::DevRegisterAt { netuid, uid: replaced.uid, hotkey: neuron.account()? };
    chain.send(coldkey, vec![call]).await.map(|()| Some(replaced))
}
