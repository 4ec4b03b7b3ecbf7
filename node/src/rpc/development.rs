//! The services `taonet.v1.Development`, `taonet.v1.Links` and `taonet.v1.NeuronLinks`: they control block production
//! and simulated network faults.
//!
//! Rules:
//! 1. The kind of network decides which requests are allowed (`operations/permissions.rs`).
//! 2. Before a client mines blocks or makes a checkpoint, it must pause all nodes. A node that is not paused refuses
//!    the request. Reverting to a checkpoint needs no pause: the revert starts a new *branch* of the chain, on which
//!    earlier votes are invalid.
//!
//! The handlers check a request and pass it on. The *driver*, the loop that runs consensus, changes the mode and mines
//! (`driver/mining.rs`). A revert goes to `node/branches.rs`, which pauses all reads while the driver carries it out.
//! Each request affects only this node. A new method must call `require`. Guests of a shared network can call only the
//! methods that `visitors.rs` lists.

use super::{
    blocks::Answers,
    context::{BranchRequest, Context, Service, grpc_service},
    convert,
};
use crate::{
    driver::{ControlStatus, Request},
    operations::{links, permissions::Permission},
    store::{CheckpointInfo, MAX_CHECKPOINTS, Revert, View, is_valid_name},
};
use taonet_api::{
    api_error::{ApiError, ErrorName, quoted},
    connections::CLIENT,
    links::{from_proto, to_proto},
    network_id::NetworkId,
    proto::{
        self, development_server::Development, links_server::Links, mine_request::Until,
        neuron_links_server::NeuronLinks,
    },
};
use taonet_chain::{Code, NetworkKind, ledger::subnets};
use taonet_consensus::{Error, Production};
use tokio::{
    sync::{mpsc, oneshot},
    task::spawn_blocking,
};
use tokio_stream::{StreamExt, wrappers::ReceiverStream};

/// How many progress reports are buffered for a slow client during mining. Further reports are dropped, except the
/// final report.
const STREAM_BUFFER: usize = 4;

grpc_service! {
    impl Development for Service;
    type MineStream = Answers<proto::Mined>;

    async fn get_control(service, _: GetControlRequest) -> proto::Control {
        Ok(control(&service.status(None).await?))
    }

    async fn set_production(service, request: SetProductionRequest) -> proto::Control {
        let production = match proto::Production::try_from(request.production) {
            Ok(proto::Production::Interval) => Production::Interval,
            Ok(proto::Production::Manual) => Production::Manual { horizon: request.horizon },
            Ok(proto::Production::Instant) => Production::Instant,
            Err(_) => {
                let sentence = format!("invalid block production mode {}", request.production);
                return Err(ApiError::invalid(sentence, "Choose interval, manual or instant."));
            }
        };

        if production != Production::Interval {
            service.require(Permission::ControlTime).await?;
        }
        Ok(control(&service.status(Some(production)).await?))
    }

    async fn mine(service, request: MineRequest) -> Answers<proto::Mined> {
        service.require(Permission::ControlTime).await?;
        let permit = service.reader.open_stream()?;
        let until = service.check_goal(request.until).await?;
        let validators = request.validators.iter().map(|hotkey| convert::account(hotkey));
        let validators = validators.collect::<Result<_, _>>()?;

        let (progress, reports) = mpsc::channel(STREAM_BUFFER);
        let mine = |reply| Request::Mine { until, validators, progress, reply };
        // The outer error means that the node is stopping, and the inner one that the driver has refused.
        service.context.ask(mine).await??;

        let answers: Answers<proto::Mined> = Box::pin(ReceiverStream::new(reports).map(move |mined| {
            // Moves the permit into the stream, which holds it until it is dropped.
            let _permit = &permit;
            Ok(mined)
        }));
        Ok(answers)
    }

    async fn make_checkpoint(service, request: MakeCheckpointRequest) -> proto::Checkpoint {
        let proto::MakeCheckpointRequest { name, replace } = request;
        service.require(Permission::ControlTime).await?;
        let status = service.paused_status().await?;

        // A checkpoint that is being replaced counts neither for the name nor for the limit.
        let checkpoints = service.context.checkpoints.clone();
        let mut others = checkpoints.list();
        others.retain(|other| !replace || other.name != name);
        check_new(&others, &name)?;

        let transactions = service.context.waiting(usize::MAX).await?;
        let info = CheckpointInfo { name, head: status.head, clock_ms: status.clock_ms, transactions };
        let answer = checkpoint(&info);
        service.reader.read(move |view| Ok(checkpoints.make(view, &info)?)).await?;
        Ok(answer)
    }

    async fn list_checkpoints(service, _: ListCheckpointsRequest) -> proto::Checkpoints {
        service.require(Permission::RestoreTime).await?;
        let checkpoints = service.context.checkpoints.list().iter().map(checkpoint).collect();
        Ok(proto::Checkpoints { checkpoints })
    }

    async fn revert(service, request: RevertRequest) -> proto::RevertReply {
        service.revert_to(request).await?;
        Ok(proto::RevertReply {})
    }
}

impl Service {
    /// Fails unless the network allows this now.
    async fn require(&self, permission: Permission) -> Result<(), ApiError> {
        let genesis = &self.context.genesis;

        // A read of the state may have to wait, so it is left out if `restrict_dev` makes no difference.
        let kind = if permission.is_granted(NetworkKind::Restricted) {
            genesis.kind()
        } else {
            self.reader.read(|view| Ok(NetworkKind::of(view))).await?
        };
        permission.check(kind, genesis.id())
    }

    /// Whether this is a node of `taonet up`, and the request comes from its computer. An exported network has no
    /// owner, and anybody may have left a checkpoint on it while it was open.
    fn is_asked_by_owner(&self) -> bool {
        let is_local = CLIENT.try_with(Option::is_none).unwrap_or(false);
        is_local && NetworkId::among_peers(&self.context.team.dir).is_some()
    }

    /// The state of block production, after applying `change` if it is given.
    async fn status(&self, change: Option<Production>) -> Result<ControlStatus, ApiError> {
        self.require(Permission::RestoreTime).await?;
        self.context.ask(|reply| Request::Control { change, reply }).await
    }

    /// The state of block production. Fails unless the node is paused.
    async fn paused_status(&self) -> Result<ControlStatus, ApiError> {
        let status = self.status(None).await?;
        let height = status.head.height;

        // Paused means that no further height may start, and that none is in progress. `horizon` is the last height
        // that may start. `started` is the height that consensus works on, or else that of the last block.
        let is_held =
            matches!(status.control.production, Production::Manual { horizon } if horizon <= height);
        if is_held && status.started == height { Ok(status) } else { Err(Error::InProgress.into()) }
    }

    /// Checks that the goal of a mining request is given, and can be reached.
    async fn check_goal(&self, until: Option<Until>) -> Result<Until, ApiError> {
        let missing = || {
            ApiError::invalid(
                "the request does not specify when to stop mining",
                "Set `blocks`, `epochs` or `halving`.",
            )
        };
        let until = until.ok_or_else(missing)?;

        if let Until::Epochs(epochs) = &until {
            let netuid = convert::netuid(epochs.netuid)?;
            if !self.reader.read(move |view| Ok(has_epochs(view, netuid))).await? {
                let sentence = format!("subnet {netuid} runs no epochs");
                let remedy = "Choose a non-root subnet with a tempo above 0; see `taonet subnets list`.";
                return Err(ApiError::not_found(sentence, remedy));
            }
        }
        Ok(until)
    }

    async fn revert_to(&self, request: proto::RevertRequest) -> Result<(), ApiError> {
        let permission =
            if self.is_asked_by_owner() { Permission::RevertAsOwner } else { Permission::ControlTime };
        self.require(permission).await?;

        let proto::RevertRequest { name, branch, offset_ms, dry_run } = request;

        let checkpoints = self.context.checkpoints.clone();
        let info = if is_valid_name(&name) { checkpoints.read(&name) } else { None };
        let Some(info) = info else {
            let remedy = "List the checkpoints with `taonet dev checkpoints`.";
            return Err(ApiError::not_found(format!("there is no checkpoint `{}`", quoted(&name)), remedy));
        };

        self.context.check_new_branch(branch)?;
        let opened =
            spawn_blocking(move || checkpoints.open(info)).await.map_err(|_| ApiError::stopping())?;
        let checkpoint = opened.map_err(|error| broken_checkpoint(&error))?;

        if dry_run {
            return Ok(());
        }

        tracing::info!("reverting to checkpoint {name} (new branch: {branch})");
        let (reply, result) = oneshot::channel();
        let revert = Box::new(Revert { checkpoint, branch, offset_ms });
        let request = BranchRequest::Revert { revert, reply };
        self.context.branch_requests.send(request).await.map_err(|_| ApiError::stopping())?;
        result.await.map_err(|_| ApiError::stopping())?
    }
}

impl Context {
    /// Checks that a revert may begin the branch with this number.
    pub(crate) fn check_new_branch(&self, branch: u32) -> Result<(), ApiError> {
        let present = self.network().branch;
        if branch > present {
            return Ok(());
        }

        let sentence = format!("branch number {branch} is too low: this node is on branch {present}");
        Err(ApiError::invalid(sentence, "Choose a number higher than every node's branch."))
    }
}

/// The error of a revert that has changed nothing.
pub(crate) fn broken_checkpoint(error: &crate::Error) -> ApiError {
    let remedy = match error {
        crate::Error::NoSpace { .. } => "Free up disk space and revert again.",
        _ => "Revert to another checkpoint; `taonet dev checkpoints` lists them.",
    };
    ApiError::named(Code::Internal, ErrorName::BrokenCheckpoint, error, remedy)
}

fn control(status: &ControlStatus) -> proto::Control {
    let (production, horizon) = match status.control.production {
        Production::Interval => (proto::Production::Interval, 0),
        Production::Manual { horizon } => (proto::Production::Manual, horizon),
        Production::Instant => (proto::Production::Instant, 0),
    };

    proto::Control {
        production: production.into(),
        horizon,
        offset_ms: status.control.offset_ms,
        clock_ms: status.clock_ms,
        height: status.head.height,
        hash: status.head.id.to_string(),
        started: status.started,
        branch: status.branch,
    }
}

fn has_epochs(view: &View<'_>, netuid: u16) -> bool {
    let exists = subnets::subnet(view, netuid).is_some() && netuid != subnets::ROOT;
    exists && taonet_chain::ledger::params::subnet(view, netuid).tempo > 0
}

/// Checks that a new checkpoint called `name` can be added to the existing checkpoints `all`.
fn check_new(all: &[CheckpointInfo], name: &str) -> Result<(), ApiError> {
    if !is_valid_name(name) {
        let sentence = format!("invalid checkpoint name `{}`", quoted(name));
        return Err(ApiError::invalid(sentence, "Use up to 40 letters, digits, dashes and underscores."));
    }
    if all.iter().any(|info| info.name == name) {
        let remedy = "Choose another name, or revert to that checkpoint with `taonet dev revert`.";
        let sentence = format!("checkpoint `{name}` already exists");
        return Err(ApiError::named(Code::AlreadyExists, ErrorName::CheckpointExists, sentence, remedy));
    }
    if all.len() >= MAX_CHECKPOINTS {
        let sentence = format!("a node keeps at most {MAX_CHECKPOINTS} checkpoints");
        let remedy = "Remove a checkpoint from the `checkpoints` folder in each node's directory.";
        return Err(ApiError::named(Code::LimitExceeded, ErrorName::TooManyCheckpoints, sentence, remedy));
    }
    Ok(())
}

fn checkpoint(info: &CheckpointInfo) -> proto::Checkpoint {
    proto::Checkpoint {
        name: info.name.clone(),
        height: info.head.height,
        hash: info.head.id.to_string(),
        state_root: info.head.state_root.to_string(),
        timestamp_ms: info.head.timestamp_ms,
        clock_ms: info.clock_ms,
        transactions: info.transactions.len() as u64,
    }
}

grpc_service! {
    impl Links for Service;

    async fn get_links(service, _: GetLinksRequest) -> proto::LinkConditions {
        service.require(Permission::RemoveFaults).await?;
        Ok(to_proto(&service.context.links.get()))
    }

    async fn set_links(service, request: LinkConditions) -> proto::LinkConditions {
        service.require(Permission::RemoveFaults).await?;
        let faults = from_proto(&request)?;
        if !links::only_heals(&faults, &service.context.links.get()) {
            service.require(Permission::InjectFaults).await?;
        }

        let links = &service.context.links;
        let invalid = |error| ApiError::invalid(error, "See links.proto for the allowed values.");
        links.set(faults).map_err(invalid)?;
        tracing::info!("a client updated the link faults; {} links are now affected", request.links.len());
        Ok(to_proto(&links.get()))
    }
}

/// Whether a request adds no fault and opens no port.
fn only_heals(request: &proto::NeuronLinkList, present: &proto::NeuronLinkList) -> bool {
    let ports = |link: &proto::NeuronLink| (link.api_port, link.sdk_port);

    request.links.iter().all(|link| {
        let Some(open) = present.links.iter().find(|open| ports(open) == ports(link)) else { return false };
        let is_healed = link.faults.iter().all(|faults| *faults == proto::NeuronFaults::default());

        (is_healed || link.faults == open.faults) && link.fail_next() == 0
    })
}

grpc_service! {
    impl NeuronLinks for Service;

    async fn get_neuron_links(service, _: GetNeuronLinksRequest) -> proto::NeuronLinkList {
        service.require(Permission::RemoveFaults).await?;
        Ok(service.context.neuron_links.get())
    }

    async fn set_neuron_links(service, request: NeuronLinkList) -> proto::NeuronLinkList {
        service.require(Permission::RemoveFaults).await?;
        if !only_heals(&request, &service.context.neuron_links.get()) {
            service.require(Permission::InjectFaults).await?;
        }

        service.context.neuron_links.set(request)?;
        Ok(service.context.neuron_links.get())
    }
}
