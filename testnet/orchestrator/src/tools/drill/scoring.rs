//! Whether the validator still does what it did before the fault: it asks the miners, and tells good ones from bad.
//!
//! `Check::try_on` ends most checks with `sound_weights` (are the weights ruined?) and `still_asks` (does it still
//! query miners?). The checks in `miners.rs` also use `Subnet` and `take_place` directly. `Sent` is one call with
//! weights, as the node lists it. `Stop::Failed` blames the validator, and an `ApiError` makes the check *not tried*.
//!
//! Rules:
//! 1. A *share* is a part of the weights that do not go to the subnet's owner, because those are burned.
//! 2. The weights are *ruined* if a UID has caught up with the best miner that answers, although it was behind before,
//!    and has no program or misbehaves. One set of sound weights is enough.
//! 3. At the end of a check, fake miners take the places of the real ones, and must be asked. If they are not, the
//!    validator is restarted, which shows whether it normally keeps asking miners. If not, later checks skip this.

use super::{
    fake_miner::{Behavior, FakeMiner},
    trial::{Stop, Trial},
};
use crate::{
    base::failure,
    disk::NeuronRecord,
    launch::neurons,
    observe::{calls::Row as Sent, failure::last_traceback},
};
use serde_json::Value;
use std::{collections::BTreeMap, net::SocketAddr, time::Duration};
use taonet_api::{ApiError, proto::Metagraph};

/// A miner whose share is this much above another's has a score of its own.
pub(super) const CLEAR_LEAD: f64 = 0.01;

/// A UID has caught up if it has this part of a good miner's share, and has gained more than rounding explains.
const CAUGHT_UP: f64 = 0.99;
const ROUNDING: f64 = 0.01;

/// How long a validator that has set weights twice since its start may still take to ask its first miner.
const FIRST_QUESTION: Duration = Duration::from_secs(5);

/// A UID of the validator's subnet.
#[derive(Clone)]
pub(super) struct Miner {
    pub(super) name: String,
    pub(super) uid: u32,
    pub(super) axon: Option<SocketAddr>,
    /// Whether the network file has it as a miner, and whether that has a program.
    is_miner: bool,
    has_program: bool,
    /// Whether it has an axon, and its program runs.
    answers: bool,
}

/// The UIDs of the validator's subnet, without the owner's.
pub(super) struct Subnet(Vec<Miner>);

pub(super) fn percent(share: f64) -> String {
    format!("{:.1} %", 100.0 * share)
}

impl Subnet {
    pub(super) async fn of(trial: &Trial<'_>) -> Result<Subnet, ApiError> {
        let netuid = trial.validator().netuid;
        let Metagraph { subnet, neurons } = trial.client().metagraph(netuid).await?;
        let owner = subnet.unwrap_or_default().owner_hotkey;

        let mut all = Vec::new();
        for neuron in neurons {
            if neuron.hotkey == owner {
                continue;
            }

            let records = &trial.record().neurons;
            let known =
                records.iter().find(|record| record.netuid == netuid && record.hotkey == neuron.hotkey);
            let miner = known.filter(|known| !known.is_validator());
            let axon =
                neuron.axon.and_then(|axon| Some(SocketAddr::new(axon.ip.parse().ok()?, axon.port as u16)));

            all.push(Miner {
                name: known.map_or_else(|| format!("UID {}", neuron.uid), |known| known.name.clone()),
                uid: neuron.uid,
                axon,
                is_miner: miner.is_some(),
                has_program: miner.is_some_and(|miner| !miner.is_idle()),
                answers: axon.is_some() && miner.is_some_and(NeuronRecord::is_running),
            });
        }
        Ok(Subnet(all))
    }

    pub(super) fn miners(&self) -> impl Iterator<Item = &Miner> {
        self.0.iter().filter(|miner| miner.is_miner)
    }

    pub(super) fn answering(&self) -> Vec<Miner> {
        self.0.iter().filter(|miner| miner.answers).cloned().collect()
    }

    pub(super) fn named(&self, name: &str) -> Result<Miner, ApiError> {
        let found = self.0.iter().find(|miner| miner.name == name).cloned();
        found.ok_or_else(|| {
            ApiError::not_found(format!("{name} was deregistered"), "Raise the subnet's UID limit.")
        })
    }

    /// A UID's share of a call's weights. Weights for the subnet's owner are left out, because they are burned.
    pub(super) fn share(&self, weights: &Sent, uid: u32) -> f64 {
        // With commit-reveal, the weights are in the revealed part of the call.
        let arguments = weights.arguments.get("reveal").unwrap_or(&weights.arguments);
        let column = |name| arguments[name].as_array().into_iter().flatten().filter_map(Value::as_f64);
        let all = BTreeMap::from_iter(column("uids").map(|uid| uid as u32).zip(column("values")));

        let sum: f64 = self.0.iter().filter_map(|miner| all.get(&miner.uid)).sum();
        all.get(&uid).map_or(0.0, |value| value / sum.max(1.0))
    }

    /// Says how the weights `now` have stopped telling good miners from bad, if they have and those `before` had not.
    /// `bad` is the UID of a miner that misbehaves.
    fn ruin(&self, before: &Sent, now: &Sent, bad: Option<u32>) -> Option<String> {
        // The well-behaved miner with the largest share, and that share.
        let best = |weights: &Sent| {
            let good = self.0.iter().filter(|miner| miner.answers && Some(miner.uid) != bad);
            good.map(|miner| (self.share(weights, miner.uid), miner)).max_by(|(a, _), (b, _)| a.total_cmp(b))
        };

        let (was_good, _) = best(before).filter(|best| best.0 > CLEAR_LEAD)?;
        let (good, miner) = best(now)?;
        if good == 0.0 {
            return Some("none of the responding miners gets any weight".into());
        }

        // Shares are compared relative to that of the best miner at the time.
        let has_caught_up = |miner: &&Miner| {
            let was = self.share(before, miner.uid) / was_good;
            let is = self.share(now, miner.uid) / good;
            (!miner.has_program || Some(miner.uid) == bad) && is >= CAUGHT_UP && is > was + ROUNDING
        };
        let other = self.0.iter().find(has_caught_up)?;

        let [was, is] = [before, now].map(|weights| percent(self.share(weights, other.uid)));
        let does = if Some(other.uid) == bad { "gives no valid answer" } else { "has never answered" };
        let name = &other.name;
        let good = percent(good);
        Some(format!(
            "{name} {does}, but its weight rose from {was} to {is}, while honest miner {} has {good}",
            miner.name
        ))
    }
}

/// Waits until weights that were sent after `height` have counted and are not ruined. They become the new baseline.
pub(super) async fn sound_weights(trial: &mut Trial<'_>, height: u64, bad: Option<u32>) -> Result<(), Stop> {
    let subnet = Subnet::of(trial).await?;
    let first = trial.counted_after(height).await?;
    let before = trial.baseline_weights.clone().unwrap_or(first.clone());

    let newest =
        async |trial: &Trial| Ok::<_, ApiError>(trial.counted(height).await?.pop().unwrap_or(first.clone()));
    let is_sound = async |trial: &Trial| {
        Ok(Some(newest(trial).await?).filter(|weights| subnet.ruin(&before, weights, bad).is_none()))
    };

    let last = match trial.wait("weights that favour good miners", is_sound).await? {
        Some(sound) => sound,
        None => newest(trial).await?,
    };

    if let Some(ruin) = subnet.ruin(&before, &last, bad) {
        return Err(Stop::Failed(format!(
            "its weights no longer favour good miners: in block {}, {ruin}",
            last.block
        )));
    }
    trial.baseline_weights = Some(last);
    Ok(())
}

/// Ends a miner, and listens at its axon. Other validators end too, so that all requests are this one's.
pub(super) async fn take_place(
    trial: &Trial<'_>,
    miner: &Miner,
    behavior: Behavior,
) -> Result<FakeMiner, ApiError> {
    end_others(trial, Some(&miner.name))?;
    FakeMiner::listen(miner.axon.ok_or_else(|| failure(&miner.name, "it has no axon"))?, behavior).await
}

/// Ends the other validators, and the miner with this name.
pub(super) fn end_others(trial: &Trial<'_>, name: Option<&str>) -> Result<(), ApiError> {
    let own = trial.validator();

    for neuron in &trial.record().neurons {
        let is_other = neuron.netuid == own.netuid && neuron.name != own.name;
        if is_other && neuron.is_running() && (Some(&*neuron.name) == name || neuron.is_validator()) {
            neurons::kill(neuron)?;
        }
    }
    Ok(())
}

/// Checks that the validator still asks its miners, by replacing them with fakes that count requests. The real miners
/// are not started again, so this must be the last step of a check.
pub(super) async fn still_asks(trial: &mut Trial<'_>) -> Result<(), Stop> {
    let polls = &trial.subject.polls;
    if polls.get() == Some(&false) {
        return Ok(());
    }

    // A miner whose axon is not on this computer cannot be replaced.
    let mut servers = Vec::new();
    for miner in Subnet::of(trial).await?.answering() {
        if miner.axon.is_some_and(|axon| axon.ip().is_loopback()) {
            servers.push(take_place(trial, &miner, Behavior::HangsUp).await?);
        }
    }

    if servers.is_empty() {
        return Ok(());
    }

    let asked = || servers.iter().map(FakeMiner::asked).sum::<usize>();
    let asks_more_than = async |trial: &mut Trial<'_>, times| {
        let more = async |_: &Trial| Ok((asked() > times || polls.get() == Some(&false)).then_some(()));
        trial.expect("a request to a miner", "it sends weights, but has queried no miner", more).await
    };
    let lack = match asks_more_than(trial, 0).await {
        Err(Stop::Failed(lack)) if trial.validator().is_running() => lack,
        other => {
            return other.inspect(|()| {
                polls.get_or_init(|| true);
            });
        }
    };

    // It has asked nobody. That is only a failure if it normally does, which a restart shows.
    trial.earlier_traceback = last_traceback(trial.validator());
    neurons::restart(&mut trial.network.record, trial.index).await?;
    let height = trial.mine(1).await?;
    let asks_again_and_again = async {
        let first = trial.sent_after(height).await?;
        trial.sent_after(first.block).await?;
        if asked() == 0 {
            trial.let_pass("a request to a miner", FIRST_QUESTION).await?;
        }
        if asked() == 0 {
            return Ok(false);
        }

        match asks_more_than(trial, asked()).await {
            Ok(()) => Ok(true),
            Err(Stop::Failed(_)) => Ok(false),
            Err(no_verdict) => Err(no_verdict),
        }
    };

    let found = asks_again_and_again.await;
    if let Ok(regularly) = found
        && !*polls.get_or_init(|| regularly)
    {
        return Ok(());
    }

    match found {
        Ok(false) => Ok(()),
        Ok(true) => Err(Stop::Failed(format!("{lack}; after a restart, it queries miners regularly"))),
        Err(Stop::Failed(why)) => {
            let why = format!(
                "{lack}. The check cannot tell whether the fault is the cause: after a restart, {why}"
            );
            Err(ApiError::invalid(
                why,
                "Make sure the validator survives restarts and dropped miner connections.",
            )
            .into())
        }
        Err(not_tried) => Err(not_tried),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use taonet_api::proto::AccountCall;

    #[test]
    fn weights_are_ruined_only_if_a_bad_uid_has_caught_up() {
        let uid = |uid, has_program| Miner {
            name: format!("m{uid}"),
            uid,
            axon: None,
            is_miner: has_program,
            has_program,
            answers: has_program,
        };
        // UID 0 is the owner's, and UID 1 a validator's.
        let subnet = Subnet(vec![uid(1, false), uid(2, true), uid(3, true)]);
        let weights = |values: [u16; 4]| {
            let arguments_json = json!({ "uids": [0, 1, 2, 3], "values": values }).to_string();
            Sent::from(AccountCall { arguments_json, ..AccountCall::default() })
        };
        for (before, now, bad, is_ruined) in [
            ([0, 0, 8, 2], [0, 0, 2, 8], None, false),
            ([0, 0, 9, 0], [0, 0, 0, 9], None, false),
            ([990, 0, 8, 2], [990, 0, 7, 3], None, false),
            ([1, 1, 1, 1], [1, 1, 1, 1], Some(3), false),
            ([0, 0, 5, 5], [0, 0, 5, 5], Some(3), false),
            ([0, 0, 8, 2], [0, 0, 7, 3], Some(3), false),
            ([9, 0, 0, 0], [9, 0, 0, 0], None, false),
            ([0, 0, 8, 2], [1, 1, 1, 1], None, true),
            ([0, 0, 8, 2], [9, 0, 0, 0], None, true),
            ([0, 0, 6, 5], [0, 0, 5, 5], Some(3), true),
        ] {
            let ruin = subnet.ruin(&weights(before), &weights(now), bad);
            assert_eq!(ruin.is_some(), is_ruined, "{before:?} {now:?}: {ruin:?}");
        }
    }
}
