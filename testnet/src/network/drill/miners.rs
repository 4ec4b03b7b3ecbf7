//! The rows about miners, and about what the validator remembers of them.
//!
//! Some validators give every miner a little weight. So a miner's weight is compared with that of the *control*: a
//! miner that has an axon, and has never answered.

use super::{
    stand_in::{KINDS, Manner, StandIn},
    trial::{Stop, Trial},
};
use crate::network::{
    calls::Row as Sent,
    members::NewNeuron,
    neuron_links::position,
    neurons::{self, VALIDATOR},
    node::failure,
    plan::Options,
    programs::on_chain::open_axon,
    stored::names::hotkey_uri,
};
use serde_json::Value;
use std::net::{Ipv4Addr, SocketAddr};
use taonet_chain::{AxonInfo, Call};
use taonet_node::{ApiError, config::parse_secret, proto::Neuron};
use taonet_simulator::harness::MinerSpec;

const CONTROL: &str = "drill-control";
const NEWCOMER: &str = "drill-newcomer";

/// A miner whose share of the weights is this much above the control's has a score of its own.
const CLEAR_LEAD: f64 = 0.01;

/// The smallest lead that is no rounding error.
const LEAST_LEAD: f64 = 0.001;

/// A restart has lost the scores if it leaves less than this part of the lead.
const KEPT_PART: f64 = 0.25;

/// How many weights a restarted miner gets to earn half of its lead again.
const WEIGHTS_TO_EARN: usize = 10;

/// How often a validator may ask a silent miner between two weights.
const MAX_ROUNDS: usize = 100;

/// A miner of the network file.
struct Miner {
    name: String,
    uid: u32,
    axon: Option<SocketAddr>,
}

pub(super) fn add_control(options: &mut Options, netuid: u16) {
    let Some(setup) = &mut options.setup else { return };
    let index = setup.numbered().position(|(number, _)| number == netuid);
    let control = MinerSpec { command: Some(String::new()), ..MinerSpec::new(CONTROL, "") };
    index.into_iter().for_each(|index| setup.subnets[index].miners.push(control.clone()));
}

/// The part of the weights that goes to a UID.
fn share(weights: &Sent, uid: u32) -> f64 {
    let arguments = weights.arguments.get("reveal").unwrap_or(&weights.arguments);
    let column = |name| arguments[name].as_array().into_iter().flatten().filter_map(Value::as_f64);
    let own = column("uids").zip(column("values")).find(|(one, _)| *one as u32 == uid);
    own.map_or(0.0, |(_, value)| value / column("values").sum::<f64>().max(1.0))
}

fn percent(share: f64) -> String {
    format!("{:.1} %", 100.0 * share)
}

/// The subnet's miners, as the chain has them now.
async fn miners(trial: &Trial) -> Result<Vec<Miner>, ApiError> {
    let netuid = trial.validator().netuid;
    let miner = |on_chain: Neuron| {
        let mut all =
            trial.record().neurons.iter().filter(|one| one.netuid == netuid && one.role != VALIDATOR);
        let name = all.find(|one| one.hotkey == on_chain.hotkey)?.name.clone();
        let axon =
            on_chain.axon.and_then(|axon| Some(SocketAddr::new(axon.ip.parse().ok()?, axon.port as u16)));
        Some(Miner { name, uid: on_chain.uid, axon })
    };
    Ok(trial.client().metagraph(netuid).await?.neurons.into_iter().filter_map(miner).collect())
}

async fn miner_named(trial: &Trial, name: &str) -> Result<Miner, ApiError> {
    let found = miners(trial).await?.into_iter().find(|miner| miner.name == name);
    found.ok_or_else(|| ApiError::not_found(format!("{name} has lost its UID"), "Give the subnet more UIDs."))
}

/// The miner with the most weight before the fault, and its share.
fn best(trial: &Trial, miners: Vec<Miner>) -> Result<(Miner, f64), ApiError> {
    let with_share = |miner: Miner| Some((share(trial.usual_weights.as_ref()?, miner.uid), miner));
    let candidates = miners.into_iter().filter(|miner| miner.name != CONTROL).filter_map(with_share);
    let best =
        candidates.max_by(|one, other| one.0.total_cmp(&other.0)).filter(|(share, _)| *share > CLEAR_LEAD);
    best.map(|(share, miner)| (miner, share)).ok_or_else(|| {
        let remedy = "Give the network file a miner that this validator pays.";
        ApiError::not_found("its weights give no miner of the network file a share", remedy)
    })
}

/// Like [`best`], among the miners with an axon. Another one must be left, or there might be nothing to weigh.
async fn best_with_axon(trial: &Trial) -> Result<(Miner, f64), ApiError> {
    let mut all = miners(trial).await?;
    all.retain(|miner| miner.axon.is_some() && miner.name != CONTROL);
    if all.len() < 2 {
        let remedy =
            "Add a miner to the network file. If your miners serve no axon, leave this row out, with --skip.";
        let why = format!("this needs two miners with an axon, and the subnet has {}", all.len());
        return Err(ApiError::not_found(why, remedy));
    }
    best(trial, all)
}

/// Ends a miner, and listens at its axon. Other validators end too, so that all requests are this one's.
async fn take_place(trial: &Trial, miner: &Miner, manner: Manner) -> Result<StandIn, ApiError> {
    let own = trial.validator();
    let others = trial.record().neurons.iter().filter(|one| one.netuid == own.netuid && one.name != own.name);
    let mut in_the_way =
        others.filter(|one| one.is_running() && (one.name == miner.name || one.role == VALIDATOR));
    in_the_way.try_for_each(neurons::kill)?;
    let axon = miner.axon.ok_or_else(|| failure(&miner.name, "it has no axon"))?;
    StandIn::listen(axon, manner).await
}

/// Gives a miner without a program an axon that never answers.
async fn publish_dead_axon(trial: &mut Trial, name: &str) -> Result<StandIn, ApiError> {
    let server = StandIn::listen((Ipv4Addr::LOCALHOST, 0).into(), Manner::HangsUp).await?;
    let neuron = trial.network.neuron(name)?;
    let key = parse_secret(&hotkey_uri(neuron)).map_err(|error| failure(name, error))?;
    let (ip, port) = (Ipv4Addr::LOCALHOST.to_bits().into(), server.address.port());
    let axon = AxonInfo { version: 0, ip, port, ip_type: 4, protocol: 4 };
    let call = Call::ServeAxon { netuid: neuron.netuid, axon };
    trial.send(key, call).await.map(|()| server)
}

/// Waits until the validator has asked a stand-in so often. Returns whether it has.
async fn asks(trial: &mut Trial, server: &StandIn, times: usize) -> Result<bool, Stop> {
    Ok(trial.wait(async |_| Ok((server.asked() >= times).then_some(()))).await?.is_some())
}

fn never_asks(miner: &Miner) -> Stop {
    let why = format!("it has not asked the axon of {} often enough", miner.name);
    ApiError::not_found(why, "Raise --timeout. If it asks no axons, leave this row out, with --skip.").into()
}

pub(super) async fn reused_uid(trial: &mut Trial) -> Result<String, Stop> {
    let (old, _) = best(trial, miners(trial).await?)?;
    let (control, program) = (miner_named(trial, CONTROL).await?, Some((String::new(), ".".into())));
    let netuid = Some(trial.validator().netuid);
    let newcomer =
        NewNeuron { replaces: Some(old.name.clone()), program, netuid, ..NewNeuron::miner(NEWCOMER) };
    trial.network.record.add_neuron(&newcomer).await?;
    let mut servers = Vec::new();
    for name in [NEWCOMER, CONTROL].into_iter().filter(|_| old.axon.is_some()) {
        servers.push(publish_dead_axon(trial, name).await?);
    }
    // Its first weights may have been computed before the change.
    let height = trial.mine(1).await?;
    let first = trial.recovery(height).await?;
    let second = trial.counted_after(first.block).await?;
    let (inherited, usual) = (share(&second, old.uid), share(&second, control.uid));
    if inherited - usual <= CLEAR_LEAD {
        return Ok(format!("the newcomer at the UID of {} inherited no weight", old.name));
    }
    Err(Stop::Failed(format!(
        "the newcomer at the UID of {} has never answered, and has {} of its second weights; another such miner has {}",
        old.name,
        percent(inherited),
        percent(usual)
    )))
}

pub(super) async fn silent(trial: &mut Trial) -> Result<String, Stop> {
    let (miner, _) = best_with_axon(trial).await?;
    let server = take_place(trial, &miner, Manner::IsSilent).await?;
    asks(trial, &server, 1).await?.then_some(()).ok_or_else(|| never_asks(&miner))?;
    let gives_up = async |_: &Trial| Ok((server.ended() > 0 || server.asked() > 1).then_some(()));
    trial.expect(&format!("it has not given up on the silent {}", miner.name), gives_up).await?;
    let height = trial.height;
    // Each round now takes as long as the validator waits for an answer, so each gets the whole time limit.
    while server.asked() < MAX_ROUNDS && trial.first_sent(height).await?.is_none() {
        let asked = server.asked();
        let moves = async |trial: &Trial| {
            Ok((server.asked() > asked || trial.first_sent(height).await?.is_some()).then_some(()))
        };
        trial.expect("it has set no weights", moves).await?;
    }
    trial.sent_after(height).await?;
    server.leave().await;
    trial.recovery(height).await?;
    Ok(format!("it gave up on the silent {}, and set weights", miner.name))
}

pub(super) async fn garbage(trial: &mut Trial) -> Result<String, Stop> {
    let (miner, _) = best_with_axon(trial).await?;
    let server = take_place(trial, &miner, Manner::SendsGarbage).await?;
    // A validator may stop asking such a miner.
    while server.asked() < KINDS && asks(trial, &server, server.asked() + 1).await? {}
    let kinds = server.asked().min(KINDS);
    (kinds > 0).then_some(()).ok_or_else(|| never_asks(&miner))?;
    trial.recovery(trial.height).await?;
    Ok(format!("it went on after {kinds} of {KINDS} kinds of garbage from {}", miner.name))
}

/// The best miner dies when the validator restarts, so only a saved score can give it weight. If it has none, it dies
/// once more without a restart. That shows whether the validator keeps scores at all.
pub(super) async fn restart(trial: &mut Trial) -> Result<String, Stop> {
    let (miner, usual) = best_with_axon(trial).await?;
    let (control, _control) = (miner_named(trial, CONTROL).await?, publish_dead_axon(trial, CONTROL).await?);
    let lead = |weights: &Sent| share(weights, miner.uid) - share(weights, control.uid);
    let server = take_place(trial, &miner, Manner::HangsUp).await?;
    neurons::restart(&mut trial.network.record, trial.index).await?;
    let height = trial.mine(1).await?;
    trial.sent_after(height).await?;
    let asked = server.asked();
    let with_restart = lead(&trial.recovery(height).await?);
    if with_restart >= CLEAR_LEAD {
        return Ok(format!("it still knew the score of {}", miner.name));
    }
    server.leave().await;
    earn_again(trial, &miner, |weights| lead(weights) >= usual / 2.0).await?;
    let server = take_place(trial, &miner_named(trial, &miner.name).await?, Manner::HangsUp).await?;
    // The miner must miss more rounds than it had missed after the restart.
    asks(trial, &server, asked + 2).await?.then_some(()).ok_or_else(|| never_asks(&miner))?;
    let height = trial.mine(1).await?;
    let without = lead(&trial.counted_after(height).await?);
    if without < LEAST_LEAD || with_restart >= without * KEPT_PART {
        return Ok("its weights are the same with and without a restart".into());
    }
    Err(Stop::Failed(format!(
        "a restart resets its scores: when {} stops answering, it keeps {} of the weights, but {} after a restart",
        miner.name,
        percent(without),
        percent(with_restart.max(0.0))
    )))
}

/// Starts a miner again, and waits until the validator's weights show that.
async fn earn_again(trial: &mut Trial, miner: &Miner, is_enough: impl Fn(&Sent) -> bool) -> Result<(), Stop> {
    let index = position(trial.record(), &miner.name)?;
    neurons::restart(&mut trial.network.record, index).await?;
    let serves = async |trial: &Trial| {
        let all = trial.client().metagraph(trial.validator().netuid).await?.neurons;
        let Some(on_chain) = all.iter().find(|one| one.uid == miner.uid) else { return Ok(None) };
        Ok(open_axon(on_chain).await)
    };
    if trial.wait(serves).await?.is_some() {
        let mut height = trial.height;
        for _ in 0..WEIGHTS_TO_EARN {
            let weights = trial.counted_after(height).await?;
            if is_enough(&weights) {
                return Ok(());
            }
            height = weights.block;
        }
    }
    let why =
        format!("{} did not earn its weight again, so it is unknown whether scores are kept", miner.name);
    Err(ApiError::not_found(why, "Check that this miner works after `taonet restart`.").into())
}
