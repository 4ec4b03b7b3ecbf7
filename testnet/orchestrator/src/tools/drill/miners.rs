//! The drill's faults in which miners misbehave or change, and the test of whether a restart loses their scores.
//!
//! Some validators give every miner a little weight. So a miner's weight is compared with that of the *control*: a
//! miner that has an axon, and has never answered.
//!
//! A miner's *share* is its part of a set of weights, and its *lead* is its share minus that of the control. A lead
//! above `CLEAR_LEAD` shows that the validator has a score for it.
//!
//! `Check::try_on` calls `reused_uid`, `silent`, `garbage` and `restart`, which return the sentence of a passed check.
//! `Stop::Flawed` blames the validator, and an `ApiError` gives no verdict. `take_place` kills a miner and the
//! other validators, and starts a fake at the miner's axon. `sound_weights` fails if the weights no longer favour good
//! miners. `trial.counted_after(height)` waits for weights that were sent after that block and that the chain has
//! stored, and `trial.recovery` also waits for the next ones. `trial.mine(1)` takes in the pending transactions, so
//! that they are not mistaken for later weights.

use super::{
    fake_miner::{Behavior, FakeMiner, KINDS},
    newcomers::Newcomers,
    scoring::{CLEAR_LEAD, Miner, Subnet, end_others, percent, sound_weights, take_place},
    trial::{Stop, Trial},
};
use crate::{
    base::failure,
    control::neuron_links::position,
    disk::names::hotkey_uri,
    launch::{Options, neurons},
    observe::calls::Row as Sent,
};
use taonet_api::{ApiError, secrets::parse_secret};
use taonet_chain::Call;
use taonet_simulator::network_file::MinerSpec;

const CONTROL: &str = "drill-control";

/// The smallest lead that is no rounding error.
const LEAST_LEAD: f64 = 0.001;

/// A score is lost, and has not just faded, if less than this part of the lead is left from one weights to the next.
const KEPT_PART: f64 = 0.25;

/// How many weights a restarted miner gets to earn half of its lead again.
const WEIGHTS_TO_EARN: usize = 10;

/// How often a validator may ask a silent miner between two weights.
const MAX_ROUNDS: usize = 100;

/// Adds the control to the network before it starts, as a miner without a program.
pub(super) fn add_control(options: &mut Options, netuid: u16) {
    let Some(setup) = &mut options.setup else { return };
    let Some(index) = setup.numbered().position(|(number, _)| number == netuid) else { return };

    let control = MinerSpec { command: Some(String::new()), ..MinerSpec::new(CONTROL, "") };
    setup.subnets[index].miners.push(control);
}

/// Fails unless one miner can misbehave while another is left to weigh.
pub(super) fn need_two_axons(axons: usize) -> Result<(), ApiError> {
    let remedy =
        "Add a miner to the network file. If your miners serve no axon, exclude this check with --skip.";
    let why = format!("this check needs two miners with an axon, but the subnet has {axons}");
    if axons < 2 { Err(ApiError::not_found(why, remedy)) } else { Ok(()) }
}

/// These miners with their shares of the weights before the fault, the smallest first. Fails if none has a clear share.
fn by_share(trial: &Trial, subnet: &Subnet, miners: Vec<Miner>) -> Result<Vec<(Miner, f64)>, ApiError> {
    let mut all = Vec::new();
    if let Some(weights) = &trial.baseline_weights {
        for miner in miners {
            let share = subnet.share(weights, miner.uid);
            all.push((miner, share));
        }
    }
    all.sort_by(|(_, first), (_, second)| first.total_cmp(second));

    if all.last().is_some_and(|(_, share)| *share > CLEAR_LEAD) {
        return Ok(all);
    }

    let why = "it gives no weight to any miner in the network file, apart from the subnet's owner";
    Err(ApiError::not_found(why, "Add a miner that this validator rewards."))
}

/// Like [`by_share`], for the miners that answer. There are at least two.
async fn answering(trial: &Trial<'_>) -> Result<Vec<(Miner, f64)>, ApiError> {
    let subnet = Subnet::of(trial).await?;
    need_two_axons(subnet.answering().len())?;
    by_share(trial, &subnet, subnet.answering())
}

/// Gives a miner without a program an axon that never answers.
async fn publish_dead_axon(trial: &mut Trial<'_>, name: &str) -> Result<FakeMiner, ApiError> {
    let (server, axon) = FakeMiner::dead_axon().await?;
    let neuron = &trial.record().neurons[position(trial.record(), name)?];
    let key = parse_secret(&hotkey_uri(neuron)).map_err(|error| failure(name, error))?;

    let call = Call::ServeAxon { netuid: neuron.netuid, axon };
    trial.send(vec![(key, call)]).await.map(|()| server)
}

/// Waits until the validator has asked a fake miner so often. Returns whether it has.
async fn asks(trial: &mut Trial<'_>, server: &FakeMiner, times: usize) -> Result<bool, Stop> {
    let asked =
        trial.wait("a request to a miner", async |_| Ok((server.asked() >= times).then_some(()))).await;
    Ok(asked?.is_some())
}

/// Like [`asks`], for the first request. If it comes, `how` is recorded as evidence that the fault has reached the
/// validator.
async fn wait_for_first_request(
    trial: &mut Trial<'_>,
    server: &FakeMiner,
    how: String,
) -> Result<bool, Stop> {
    let has_met = asks(trial, server, 1).await;
    if server.asked() > 0 {
        trial.fault_evidence = Some(how);
    }
    has_met
}

fn never_asks(miner: &Miner) -> Stop {
    let why = format!("it has not queried the axon of {} often enough", miner.name);
    ApiError::not_found(why, "Raise --timeout. If it queries no axons, exclude this check with --skip.")
        .into()
}

/// Restarts real miners whose fakes have stopped, and waits until they serve.
async fn bring_back(trial: &mut Trial<'_>, miners: &[&Miner]) -> Result<(), ApiError> {
    let mut started = Vec::new();
    for miner in miners {
        let index = position(trial.record(), &miner.name)?;
        started.push((index, neurons::restart(&mut trial.network.record, index).await?.1));
    }
    trial.until_serving(&started).await
}

/// A newcomer that never answers takes the UID of the best miner, and the control gets a new UID. The validator fails
/// if the newcomer inherits the old miner's weight.
pub(super) async fn reused_uid(trial: &mut Trial<'_>) -> Result<String, Stop> {
    let before = Subnet::of(trial).await?;
    let mut all = by_share(trial, &before, before.miners().cloned().collect())?;
    let (old, usual) = all.swap_remove(all.len() - 1);

    end_others(trial, None)?;
    let Newcomers { successor, control } = Newcomers::register(trial, &old).await?;

    let subnet = Subnet::of(trial).await?;
    let changed = trial.mine(1).await?;
    let lead = |weights: &Sent| subnet.share(weights, successor.uid) - subnet.share(weights, control.uid);

    // Its first weights may have been computed before the change.
    let first = trial.recovery(changed).await?;
    let mut last = trial.counted_after(first.block).await?;
    if lead(&last) > CLEAR_LEAD {
        // It may read the subnet by the clock. A request to the newcomer shows that it has, and so does a lost weight.
        let has_asked = || successor.server.as_ref().is_some_and(|server| server.asked() > 0);
        let has_read = async |trial: &Trial| {
            let is_lost = trial.counted(changed).await?.last().is_some_and(|last| lead(last) <= CLEAR_LEAD);
            Ok((has_asked() || is_lost).then_some(()))
        };

        let had_asked = has_asked();
        trial.wait("it to read the metagraph", has_read).await?;
        let height = trial.mine(1).await?;
        let next = trial.counted_after(height).await?;
        let newest = trial.counted_after(next.block).await?;

        let all = trial.counted(changed).await?;
        // A lead that had already shrunk to a small part was not reset, but has faded. The earlier weights then count.
        let inherited = all.iter().rfind(|weights| lead(weights) > CLEAR_LEAD).unwrap_or(&last);
        let has_faded = lead(inherited) < usual * KEPT_PART && (had_asked || successor.server.is_none());
        if !has_faded {
            last = newest;
        }
    }

    if lead(&last) <= CLEAR_LEAD {
        return Ok(format!(
            "the subnet grew, and the newcomer that took the UID of {} inherited no weight",
            old.name
        ));
    }

    let [inherited, other] = [successor.uid, control.uid].map(|uid| percent(subnet.share(&last, uid)));
    Err(Stop::Flawed(format!(
        "the newcomer that took the UID of {} has never answered, but got {inherited} of the weight in block {}; \
         another silent miner got {other}",
        old.name, last.block
    )))
}

/// First the miner with the least weight accepts requests and never answers, and then all miners do so.
pub(super) async fn silent(trial: &mut Trial<'_>) -> Result<String, Stop> {
    let all = answering(trial).await?;
    let miner = &all[0].0;
    let others = Vec::from_iter(all[1..].iter().map(|(other, _)| other));

    let server = take_place(trial, miner, Behavior::IsSilent).await?;
    let has_met =
        wait_for_first_request(trial, &server, format!("it had queried silent miner {}", miner.name)).await?;
    if !has_met {
        return Err(never_asks(miner));
    }

    let gives_up = async |_: &Trial| Ok((server.ended() > 0 || server.asked() > 1).then_some(()));
    trial
        .expect(
            "its request to time out",
            &format!("it has not stopped waiting for silent miner {}", miner.name),
            gives_up,
        )
        .await?;

    let height = trial.height;
    // Each round now takes as long as the validator waits for an answer, so each gets the whole time limit.
    while server.asked() < MAX_ROUNDS && trial.first_sent(height).await?.is_none() {
        let asked = server.asked();
        let moves = async |trial: &Trial| {
            Ok((server.asked() > asked || trial.first_sent(height).await?.is_some()).then_some(()))
        };
        trial.expect("weights", "it has set no weights", moves).await?;
    }
    sound_weights(trial, height, Some(miner.uid)).await?;

    let mut servers = Vec::new();
    for other in &others {
        servers.push(take_place(trial, other, Behavior::IsSilent).await?);
    }
    trial.fault_evidence = Some("no miner had answered for a while".into());
    // Only the second request to a miner surely belongs to a round that began in the silence.
    let is_over = async |_: &Trial| Ok(servers.iter().all(|server| server.asked() > 1).then_some(()));
    trial.wait("a round without answers", is_over).await?;

    for server in servers {
        server.stop().await;
    }
    server.stop().await;

    bring_back(trial, &others).await?;
    let counted = trial.recovery(trial.height).await?;
    sound_weights(trial, counted.block, Some(miner.uid)).await?;
    Ok(format!("it gave up on silent miner {}, and survived a round without any answers", miner.name))
}

/// The miner with the least weight answers with each kind of garbage in turn, until weights have counted.
pub(super) async fn garbage(trial: &mut Trial<'_>) -> Result<String, Stop> {
    let miner = answering(trial).await?.remove(0).0;
    let mut survived = 0;
    let mut height = trial.height;
    let bad = Some(miner.uid);

    for (kind, name) in KINDS.into_iter().enumerate() {
        let server = take_place(trial, &miner, Behavior::SendsGarbage(kind)).await?;
        // A validator may stop asking such a miner.
        if !wait_for_first_request(trial, &server, format!("{} had answered with {name}", miner.name)).await?
        {
            break;
        }

        // Weights that are on their way now belong to an earlier round.
        height = trial.mine(1).await?;
        sound_weights(trial, height, bad).await?;
        server.stop().await;
        survived += 1;
    }

    if survived == 0 {
        return Err(never_asks(&miner));
    }

    let counted = trial.recovery(height).await?;
    sound_weights(trial, counted.block, bad).await?;
    Ok(format!("it survived {survived} of {} kinds of garbage from {}", KINDS.len(), miner.name))
}

/// Tests whether the validator's scores survive a restart.
///
/// The best miner dies when the validator restarts, so only a saved score can give it weight. If it gets none, it dies
/// once more without a restart, which shows whether the validator keeps scores between rounds at all.
pub(super) async fn restart(trial: &mut Trial<'_>) -> Result<String, Stop> {
    let (miner, usual) = match answering(trial).await {
        Ok(mut all) => all.swap_remove(all.len() - 1),
        // Without two miners to compare, it can only be seen whether the validator comes back.
        Err(why) => {
            neurons::restart(&mut trial.network.record, trial.index).await?;
            let height = trial.mine(1).await?;
            trial.recovery(height).await?;
            let sentence = format!(
                "it restarted, but the check cannot tell whether it keeps its scores: {}",
                why.sentence
            );
            return Err(ApiError { sentence, ..why }.into());
        }
    };

    let _control = publish_dead_axon(trial, CONTROL).await?;
    let subnet = Subnet::of(trial).await?;
    let control = subnet.named(CONTROL)?.uid;
    let lead = |weights: &Sent| subnet.share(weights, miner.uid) - subnet.share(weights, control);
    let has_earned = |weights: &Sent| lead(weights) >= usual / 2.0;

    let (weights, asked) = restart_without(trial, &miner).await?;
    if lead(&weights) >= CLEAR_LEAD {
        return Ok(format!("it remembered the score of {}", miner.name));
    }

    earn_again(trial, &miner, has_earned).await?;
    let server = take_place(trial, &Subnet::of(trial).await?.named(&miner.name)?, Behavior::HangsUp).await?;
    // The miner must miss more rounds than it had missed after the restart.
    if !asks(trial, &server, asked + 2).await? {
        return Err(never_asks(&miner));
    }

    let height = trial.mine(1).await?;
    // `without` is the lead that a dead miner keeps without a restart. The restart has lost nothing if that is none
    // either, or if enough of it was left after the restart.
    let without = lead(&trial.counted_after(height).await?);
    if without < LEAST_LEAD || lead(&weights) >= without * KEPT_PART {
        return Ok("its weights are the same with and without a restart".into());
    }

    server.stop().await;
    earn_again(trial, &miner, has_earned).await?;
    // It may save its scores only from time to time, so it gets that time before a second restart.
    let time = trial.subject.timeout;
    let seconds = trial.subject.timeout.as_secs();
    trial.let_pass("it to save its scores", time).await?;

    let with_restart = lead(&restart_without(trial, &miner).await?.0);
    if with_restart >= without * KEPT_PART {
        return Ok(format!("it remembered the score of {} when given {seconds} s to save it", miner.name));
    }

    Err(Stop::Flawed(format!(
        "a restart resets its scores, even with {seconds} s to save them. After {} stops answering, \
         its lead over a miner that never answered is {} of the weight without a validator restart, \
         but {} with one",
        miner.name,
        percent(without),
        percent(with_restart.max(0.0))
    )))
}

/// Restarts the validator, and ends a miner. Returns the first weights, and how often the miner was asked for them.
async fn restart_without(trial: &mut Trial<'_>, miner: &Miner) -> Result<(Sent, usize), Stop> {
    let server = take_place(trial, &Subnet::of(trial).await?.named(&miner.name)?, Behavior::HangsUp).await?;
    neurons::restart(&mut trial.network.record, trial.index).await?;

    let height = trial.mine(1).await?;
    trial.sent_after(height).await?;
    let asked = server.asked();
    let weights = trial.recovery(height).await?;
    server.stop().await;
    Ok((weights, asked))
}

/// Starts a miner again, and waits until the validator's weights show that.
async fn earn_again(
    trial: &mut Trial<'_>,
    miner: &Miner,
    is_enough: impl Fn(&Sent) -> bool,
) -> Result<(), Stop> {
    bring_back(trial, &[miner]).await?;

    let mut height = trial.height;
    for _ in 0..WEIGHTS_TO_EARN {
        let weights = trial.counted_after(height).await?;
        if is_enough(&weights) {
            return Ok(());
        }
        height = weights.block;
    }

    let why =
        format!("{} did not regain its weight, so the check cannot tell whether scores are kept", miner.name);
    Err(ApiError::not_found(why, "Check that this miner works after `taonet restart`.").into())
}
