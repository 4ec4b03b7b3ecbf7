//! Injects faults into the link between one neuron (a miner or validator) and the nodes, while blocks go on.
//!
//! Read `change` first. Under `neuron_ports::lock`, it edits the neuron's `OwnLink` (its ports and faults, stored in
//! its folder), and then `neuron_ports::send` passes the stored links of all neurons to the nodes. `Reports` has the
//! traffic that the nodes have counted. The waits for neurons use `is_cut_off` and `is_excused`.
//!
//! Rules:
//! 1. The nodes tell neurons apart by the port at which a connection arrives ([`neuron_ports`]). They apply the faults.
//! 2. A neuron's faults last until they are healed. They outlast restarts, also of the whole network.
//! 3. With `--fail-next`, only the node that the neuron uses most fails its calls, so that the count is exact.
//! 4. A fault is refused if the neuron's traffic so far shows that the fault would not affect it.
//! 5. No block waits for a neuron that is cut off or has hit its rate limit, or that has had a request refused by
//!    another fault in the current epoch.

use crate::{
    base::request_failure,
    disk::{NetworkRecord, NeuronRecord, OwnLink, links::Change},
    launch::neuron_ports,
    observe::{first_running, on_chain::next_nonce, permissions, traffic::Reports},
};
use taonet_api::{
    ApiError, Client, ErrorName,
    proto::{self, NeuronFaults},
};
use taonet_chain::Code;
use taonet_consensus::LinkStatus;
use taonet_node::{Permission, neuron_links};

/// A change to the faults of a neuron. What is `None` or `false` stays as it is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NeuronChange {
    /// Opening the link also ends its stalls.
    pub link: Change,
    /// Mutes the connections that are open now.
    pub stall: bool,
    /// A rate limit: the number of requests, and the period in milliseconds.
    pub limit: Option<(u32, u64)>,
    /// How many recent states the neuron can read, as on a node that prunes.
    pub kept_states: Option<u32>,
    /// How many of the neuron's next calls fail.
    pub fail_next: Option<u32>,
    /// Announces a new runtime version with the next block.
    pub upgrade: bool,
}

impl NeuronChange {
    fn apply(&self, faults: &mut NeuronFaults, height: u64) {
        // A value that is too large becomes `u32::MAX`, which `neuron_links::check` refuses.
        let to_u32 = |ms: u64| u32::try_from(ms).unwrap_or(u32::MAX);
        let Change { status, latency_ms, jitter_ms, loss_ppm } = self.link;

        match status {
            Some(LinkStatus::Open) => {
                faults.set_status(proto::LinkStatus::Open);
                faults.stalls = 0;
            }
            Some(LinkStatus::Mute) => faults.set_status(proto::LinkStatus::Mute),
            Some(LinkStatus::Cut) => faults.set_status(proto::LinkStatus::Cut),
            None => {}
        }
        faults.stalls = faults.stalls.saturating_add(self.stall.into());

        faults.latency_ms = latency_ms.map_or(faults.latency_ms, to_u32);
        faults.jitter_ms = jitter_ms.map_or(faults.jitter_ms, to_u32);
        faults.loss_ppm = loss_ppm.unwrap_or(faults.loss_ppm);

        if let Some((limit, period_ms)) = self.limit {
            faults.limit = Some(limit);
            faults.period_ms = to_u32(period_ms);
        }
        faults.kept_states = self.kept_states.or(faults.kept_states);
        if self.upgrade {
            faults.upgrades.push(height + 1);
        }
    }

    /// Fails if a value is out of its range, or if the kind of neuron rules out the fault.
    pub fn check(&self, neuron: &NeuronRecord) -> Result<(), ApiError> {
        let mut faults = NeuronFaults::default();
        self.apply(&mut faults, 0);
        neuron_links::check(&faults)?;
        if neuron.is_built_in() { self.check_grpc(neuron) } else { Ok(()) }
    }

    /// Fails unless the faults apply to a neuron that uses only gRPC.
    fn check_grpc(&self, neuron: &NeuronRecord) -> Result<(), ApiError> {
        if self.kept_states.is_none() && !self.upgrade {
            return Ok(());
        }
        let why = "it uses only taonet's own API, but simulated pruning and runtime upgrades affect only the \
            SDK's endpoint";
        Err(cannot_apply(
            neuron,
            why,
            "Choose another fault: --cut, --mute, --latency, --limit or --fail-next.",
        ))
    }
}

fn cannot_apply(neuron: &NeuronRecord, why: &str, remedy: &str) -> ApiError {
    let sentence = format!("cannot apply the fault to {}: {why}", neuron.name);
    ApiError::named(Code::PolicyViolation, ErrorName::FaultCannotApply, sentence, remedy)
}

/// The index of a neuron in the record.
pub fn position(record: &NetworkRecord, name: &str) -> Result<usize, ApiError> {
    record.neurons.iter().position(|neuron| neuron.name == name).ok_or_else(|| {
        let known: Vec<&str> = record.neurons.iter().map(|neuron| neuron.name.as_str()).collect();
        let remedy = if known.is_empty() {
            "Add one with `taonet net add`.".to_owned()
        } else {
            format!("Specify one of: {}", known.join(" "))
        };
        ApiError::not_found(format!("{} has no neuron {name}", record.id), &remedy)
    })
}

/// Changes the faults of a neuron. They are in force when this returns.
pub async fn change(record: &NetworkRecord, name: &str, change: &NeuronChange) -> Result<(), ApiError> {
    let index = position(record, name)?;
    let neuron = &record.neurons[index];
    change.check(neuron)?;

    let _lock = neuron_ports::lock(record).await?;
    let Some(mut own) = OwnLink::of(neuron) else { return Err(without_ports(record, neuron).await) };
    let client = first_running(record).await?;
    let reports = Reports::ask(record).await;
    check_reach(&client, neuron, &reports, change).await?;

    change.apply(&mut own.faults, client.status().await.map_err(request_failure)?.height);
    neuron_links::check(&own.faults)?;
    if own.faults != NeuronFaults::default() || change.fail_next.is_some() {
        permissions::require(record, Permission::InjectFaults).await?;
    }

    own.may_fail |= change.fail_next.is_some();
    own.write(neuron)?;

    // Only one node may fail calls, and the counts of the others are reset. The count is sent, but not stored with the
    // other faults. `None` below asks for no change.
    let failing_node = reports.most_used(record, index);
    let calls_to_fail = |node_name: &str, neuron_name: &str| {
        if neuron_name != name {
            return None;
        }
        let count = change.fail_next?;
        Some(if Some(node_name) == failing_node { count } else { 0 })
    };
    neuron_ports::send(record, calls_to_fail).await.map(drop)
}

/// Takes back all faults of a neuron's link.
pub async fn heal(record: &NetworkRecord, name: &str) -> Result<(), ApiError> {
    let neuron = &record.neurons[position(record, name)?];
    let _lock = neuron_ports::lock(record).await?;
    let Some(own) = OwnLink::of(neuron).filter(OwnLink::has_faults) else { return Ok(()) };

    OwnLink { faults: NeuronFaults::default(), may_fail: false, ..own }.write(neuron)?;
    neuron_ports::send(record, |_, neuron_name| (neuron_name == name).then_some(0)).await.map(drop)
}

/// Why a neuron has no ports of its own.
async fn without_ports(record: &NetworkRecord, neuron: &NeuronRecord) -> ApiError {
    let name = &neuron.name;
    match neuron_ports::are_possible(record).await {
        Err(error) => error,
        Ok(false) => {
            if let Err(refusal) = permissions::require(record, Permission::InjectFaults).await {
                return cannot_apply(neuron, &refusal.sentence, &refusal.remedy);
            }

            let why =
                "per-neuron faults require a development network whose nodes listen on 127.0.0.1 without TLS";
            cannot_apply(neuron, why, "Start a new network with `taonet up`.")
        }
        Ok(true) if neuron.is_idle() => {
            let remedy = format!("Start its program: taonet run --neuron {name} -- COMMAND");
            cannot_apply(neuron, "it has no program", &remedy)
        }
        Ok(true) => cannot_apply(
            neuron,
            "it has no RPC address of its own",
            &format!("Restart it to assign one: taonet restart {name}"),
        ),
    }
}

/// Fails if the neuron's traffic so far shows that the fault would not affect it.
async fn check_reach(
    client: &Client,
    neuron: &NeuronRecord,
    reports: &Reports,
    change: &NeuronChange,
) -> Result<(), ApiError> {
    let Some(traffic) = reports.of(neuron) else { return Ok(()) };
    if change.stall && traffic.open_connections == 0 {
        let remedy =
            "Wait until it connects, or use --mute, which also stalls connections that it opens later.";
        return Err(cannot_apply(neuron, "it has no open connection to stall", remedy));
    }

    // Incomplete counts prove nothing.
    if traffic.is_partial {
        return Ok(());
    }

    if traffic.requests > 0 && traffic.json_rpc_requests == 0 {
        change.check_grpc(neuron)?;
    }

    // A program that has sent transactions, but not through its own port, uses a node's common address.
    let may_bypass = traffic.connections == 0 && !neuron.is_built_in() && neuron.is_running();
    if may_bypass && next_nonce(neuron, client).await.map_err(request_failure)? > 0 {
        let why = "it has sent transactions, but has never connected to its assigned RPC address";
        let remedy = "Have the program read that address from BT_CHAIN_ENDPOINT or TAONET_RPC, or pass it \
                      as an argument: --subtensor.network $BT_CHAIN_ENDPOINT";
        return Err(cannot_apply(neuron, why, remedy));
    }
    Ok(())
}
