//! The links between a node and single neurons, on development networks. Such a neuron has ports of its own, at which
//! the node serves the API and the Substrate endpoint once more. So the node knows whose request it answers, and can
//! count it and apply that neuron's faults.
//!
//! Rules:
//! 1. `taonet` chooses the ports, and writes them with the faults into the node's folder. The node reads that file when
//!    it starts. While it runs, clients change them through the API (`links.proto`).
//! 2. The counts and the number of calls that are still to fail last until the node ends.
//! 3. The faults of the bytes are those of a link between nodes (`shaped`). The others are refusals.
//!
//! `NeuronLinks::set` binds the ports. `rpc/server/neurons.rs` watches the links, takes their listeners, and passes
//! each connection through `shaped::accept`. The servers then ask the `NeuronLink` about each request: `admit`
//! applies the rate limit, `check_call` refuses transactions, `check_state` refuses old states, and `version_raise`
//! simulates runtime upgrades. The API finds the link in `NEURON`, and the Substrate endpoint in its field `neuron`.
//!
//! Code that holds both `settings` and `counts` must take `settings` first.

mod counts;
pub(crate) mod shaped;

use crate::{Error, operations::telemetry::Progress};
use counts::Counts;
use prost::Message;
use std::{
    collections::BTreeMap,
    io,
    net::{Ipv4Addr, TcpListener},
    path::Path,
    sync::{Arc, Mutex},
    time::Duration,
};
use taonet_api::{
    api_error::{ApiError, ErrorName, quoted},
    proto::{self, FaultHits, LinkStatus, NeuronFaults, NeuronLinkList},
};
use taonet_chain::{Code, Extrinsic, Genesis, Transaction};
use taonet_p2p::MAX_LOSS_PPM;
use taonet_support::{files, locked};
use tokio::{sync::watch, time::Instant};

/// The name of the file in a node's directory. It has a [`NeuronLinkList`].
const FILE: &str = "neuron-links.pb";

/// The maximum number of neurons with ports of their own.
const MAX_NEURON_LINKS: usize = 512;
/// The maximum of latency plus jitter on the link of a neuron, in milliseconds.
const MAX_NEURON_DELAY_MS: u32 = 10_000;
/// The maximum number of runtime versions that are announced to a neuron.
const MAX_UPGRADES: usize = 20;
/// The periods of a limit on requests, in milliseconds. `Retry-After` counts whole seconds.
const PERIODS_MS: std::ops::RangeInclusive<u32> = 1_000..=3_600_000;

/// How far the announced versions are above the real one. Clients keep metadata on disk by its version, so an announced
/// version must not be that of the next release.
const VERSION_GAP: u32 = 50;

tokio::task_local! {
    /// The neuron at whose port of the API the current request has arrived.
    pub(crate) static NEURON: Arc<NeuronLink>;
}

/// Writes the links into a node's directory.
pub fn save(dir: &Path, list: &NeuronLinkList) -> io::Result<()> {
    files::replace(&dir.join(FILE), &list.encode_to_vec())
}

/// Checks that faults are within their limits.
pub fn check(faults: &NeuronFaults) -> Result<(), ApiError> {
    let sentence = if LinkStatus::try_from(faults.status).is_err() {
        format!("invalid status {}", faults.status)
    } else if faults.latency_ms.saturating_add(faults.jitter_ms) > MAX_NEURON_DELAY_MS {
        format!("latency and jitter together must not exceed {}s", MAX_NEURON_DELAY_MS / 1_000)
    } else if faults.loss_ppm > MAX_LOSS_PPM {
        format!("packet loss must not exceed {} %", MAX_LOSS_PPM / 10_000)
    } else if faults.limit.is_some() && !PERIODS_MS.contains(&faults.period_ms) {
        "the rate limit period must be between one second and one hour".to_owned()
    } else if faults.upgrades.len() > MAX_UPGRADES {
        let sentence = format!("at most {MAX_UPGRADES} runtime upgrades can be simulated for a neuron");
        return Err(ApiError::invalid(sentence, "Clear them with `taonet net heal`."));
    } else {
        return Ok(());
    };
    Err(ApiError::invalid(sentence, "Choose a value within these limits."))
}

/// What a port of a neuron serves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Port {
    Api,
    Sdk,
}

/// The links of a node to its neurons.
pub(crate) struct NeuronLinks {
    all: watch::Sender<BTreeMap<String, Arc<NeuronLink>>>,
    progress: watch::Receiver<Progress>,
}

impl NeuronLinks {
    pub(crate) fn new(progress: watch::Receiver<Progress>) -> NeuronLinks {
        NeuronLinks { all: watch::Sender::default(), progress }
    }

    /// Opens the ports that the file in a node's directory names.
    pub(crate) fn load(&self, dir: &Path, genesis: &Genesis) -> Result<(), Error> {
        let file = dir.join(FILE);
        if !genesis.is_dev() || !file.exists() {
            return Ok(());
        }

        let list = NeuronLinkList::decode(&*files::read_bytes(&file, files::MAX_FILE_BYTES)?);
        let loaded = list.map_err(|error| error.to_string());
        let loaded = loaded.and_then(|list| self.set(list).map_err(|error| error.sentence));
        loaded.map_err(|error| Error::config(&file, error, "remove the file, and restart the neurons"))?;

        // The traffic from before this start of the node was not counted.
        for link in self.all.borrow().values() {
            locked(&link.counts).traffic.is_partial = true;
        }
        Ok(())
    }

    /// Replaces the links; on an error nothing changes.
    pub(crate) fn set(&self, NeuronLinkList { links }: NeuronLinkList) -> Result<(), ApiError> {
        if links.len() > MAX_NEURON_LINKS {
            let sentence = format!("at most {MAX_NEURON_LINKS} neurons can have dedicated ports");
            return Err(ApiError::invalid(sentence, "Remove a neuron."));
        }

        for link in &links {
            link.faults.iter().try_for_each(check)?;
            if link.api_port.max(link.sdk_port) > u16::MAX.into() {
                let sentence = format!("invalid port for neuron `{}`", quoted(&link.name));
                return Err(ApiError::invalid(sentence, "Choose a port below 65536."));
            }
        }

        self.all.send_modify(|all| {
            // A link that is no longer listed is cut and loses its ports, which ends its connections.
            let gone = all.extract_if(.., |name, _| links.iter().all(|link| link.name != *name));
            let cut = NeuronFaults { status: LinkStatus::Cut.into(), ..NeuronFaults::default() };
            for (_, link) in gone {
                link.change(proto::NeuronLink { faults: Some(cut.clone()), ..Default::default() });
            }

            for link in links {
                let new = || Arc::new(NeuronLink::new(link.name.clone(), self.progress.clone()));
                all.entry(link.name.clone()).or_insert_with(new).change(link);
            }
        });
        Ok(())
    }

    pub(crate) fn get(&self) -> NeuronLinkList {
        NeuronLinkList { links: self.all.borrow().values().map(|link| link.to_proto()).collect() }
    }

    pub(crate) fn watch(&self) -> watch::Receiver<BTreeMap<String, Arc<NeuronLink>>> {
        self.all.subscribe()
    }

    /// Forgets at which heights requests were refused. Those heights mean nothing after a revert.
    pub(crate) fn forget_refusals(&self) {
        for link in self.all.borrow().values() {
            locked(&link.counts).traffic.refused_at = None;
        }
    }
}

/// The ports and faults of one link. The tasks of its connections watch them for changes.
#[derive(Default)]
struct Settings {
    /// The port numbers, indexed by [`Port`]; 0 if the node does not listen.
    ports: [u16; 2],
    faults: NeuronFaults,
    /// Grows with each cut, so that a connection also ends if the link is open again before its task runs.
    cuts: u64,
    /// The connections up to this number are stalled. They are numbered from 1.
    last_stalled: u64,
}

/// The link of a node to one neuron.
pub(crate) struct NeuronLink {
    name: String,
    settings: watch::Sender<Settings>,
    /// The listeners, indexed by [`Port`]. Each stays here until its server takes it.
    listeners: Mutex<[Option<TcpListener>; 2]>,
    counts: Mutex<Counts>,
    progress: watch::Receiver<Progress>,
}

impl NeuronLink {
    fn new(name: String, progress: watch::Receiver<Progress>) -> NeuronLink {
        let settings = watch::Sender::default();
        let counts = Mutex::new(Counts::new(Instant::now()));
        NeuronLink { name, settings, listeners: Mutex::default(), counts, progress }
    }

    /// Applies new ports and faults.
    fn change(&self, wanted: proto::NeuronLink) {
        let faults = wanted.faults.unwrap_or_default();
        self.settings.send_modify(|settings| {
            for (index, port) in [wanted.api_port as u16, wanted.sdk_port as u16].into_iter().enumerate() {
                if settings.ports[index] != port {
                    let listener = self.listen(port);
                    settings.ports[index] = if listener.is_some() { port } else { 0 };
                    locked(&self.listeners)[index] = listener;
                }
            }

            let mut counts = locked(&self.counts);
            counts.fail_next = wanted.fail_next.unwrap_or(counts.fail_next);
            // A new rate limit starts with a new period.
            if (faults.limit, faults.period_ms) != (settings.faults.limit, settings.faults.period_ms) {
                counts.period = None;
            }
            if wanted.fail_next == Some(0) {
                counts.traffic.refused_at = None;
            }

            // A new stall affects all connections so far, and no later ones.
            if faults.stalls != settings.faults.stalls {
                settings.last_stalled = if faults.stalls == 0 { 0 } else { counts.traffic.connections };
            }
            settings.cuts += u64::from(faults.status() == LinkStatus::Cut);
            settings.faults = faults;
        });
    }

    /// Listens on a loopback port; `None` for port 0, or if that fails.
    fn listen(&self, port: u16) -> Option<TcpListener> {
        if port == 0 {
            return None;
        }

        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port));
        let listener = listener.and_then(|listener| listener.set_nonblocking(true).map(|()| listener));

        let name = quoted(&self.name);
        let warn = |error: &io::Error| {
            tracing::warn!(
                "failed to open port {port} for {name}: {error}; restart that neuron to get a new port"
            );
        };
        listener.inspect_err(warn).ok()
    }

    /// A listener that no server has yet, and a future that resolves when it is to be closed.
    pub(crate) fn take_listener(
        &self,
        kind: Port,
    ) -> Option<(TcpListener, impl Future<Output = ()> + use<>)> {
        let mut settings = self.settings.subscribe();

        let (port, listener) = {
            let now = settings.borrow();
            (now.ports[kind as usize], locked(&self.listeners)[kind as usize].take()?)
        };

        let port_changed = async move {
            let _ = settings.wait_for(|now| now.ports[kind as usize] != port).await;
        };
        Some((listener, port_changed))
    }

    fn to_proto(&self) -> proto::NeuronLink {
        let settings = self.settings.borrow();
        let [api_port, sdk_port] = settings.ports.map(u32::from);
        let counts = locked(&self.counts);

        proto::NeuronLink {
            name: self.name.clone(),
            api_port,
            sdk_port,
            faults: Some(settings.faults.clone()),
            fail_next: Some(counts.fail_next),
            traffic: Some(counts.to_proto(Instant::now())),
        }
    }

    /// Counts that a fault has hit the neuron.
    pub(crate) fn hit(&self, count: fn(&mut FaultHits) -> &mut u64) {
        *count(locked(&self.counts).traffic.hits.get_or_insert_default()) += 1;
    }

    /// Counts that a fault has refused the neuron something.
    fn refuse(&self, count: fn(&mut FaultHits) -> &mut u64) {
        self.hit(count);
        let height = self.progress.borrow().height;
        locked(&self.counts).traffic.refused_at = Some(height);
    }

    /// How many seconds a request that came now would be told to wait; `None` if it would be answered.
    pub(crate) fn retry_after(&self) -> Option<u64> {
        let (limit, period) = self.limit()?;
        locked(&self.counts).retry_after(Instant::now(), limit, period)
    }

    fn limit(&self) -> Option<(u32, Duration)> {
        let faults = &self.settings.borrow().faults;
        Some((faults.limit?, Duration::from_millis(faults.period_ms.into())))
    }

    /// Counts a request. Fails if it is over the rate limit.
    pub(crate) fn admit(&self, port: Port) -> Result<(), Limited> {
        let limit = self.limit();
        let retry_after = locked(&self.counts).request(Instant::now(), port == Port::Sdk, limit);
        let (Some(retry_after), Some((limit, period))) = (retry_after, limit) else { return Ok(()) };

        self.refuse(|hits| &mut hits.limited);

        let sentence =
            format!("rate limit exceeded: {limit} requests in {period:?}; retry after {retry_after}s");
        let error = ApiError::named(Code::RateLimited, ErrorName::RateLimited, sentence, &self.remedy());
        Err(Limited { retry_after, error })
    }

    fn remedy(&self) -> String {
        format!("This fault was injected. Clear it with `taonet net heal {}`.", quoted(&self.name))
    }

    /// Fails if a fault has discarded the state of the block that is `age` blocks before the last one. The error says
    /// what to do.
    pub(crate) fn check_state(&self, age: u64) -> Result<(), String> {
        let kept = self.settings.borrow().faults.kept_states;
        let Some(kept) = kept.filter(|kept| age > u64::from(*kept)) else { return Ok(()) };

        self.refuse(|hits| &mut hits.discarded);
        Err(format!("Request one of the last {kept} blocks. {}", self.remedy()))
    }

    /// By how much the runtime version after a block is above the real one.
    pub(crate) fn version_raise(&self, height: u64) -> u32 {
        let upgrades = self.settings.borrow().faults.upgrades.iter().filter(|at| **at <= height).count();
        if upgrades == 0 { 0 } else { VERSION_GAP + upgrades as u32 }
    }

    /// Counts a transaction. Fails if a fault refuses it.
    pub(crate) fn check_call(&self, transaction: &Transaction) -> Result<(), ApiError> {
        if locked(&self.counts).call() {
            self.refuse(|hits| &mut hits.failed);
            let sentence = "the node is configured to refuse this call";
            return Err(ApiError::named(
                Code::PolicyViolation,
                ErrorName::FailedOnRequest,
                sentence,
                &self.remedy(),
            ));
        }

        // After a simulated upgrade, a bad signature may come from a client that still signs for an older version.
        // Trying each earlier version lets the error say so.
        let raise = self.version_raise(self.progress.borrow().height);
        let extrinsic = match transaction.extrinsic() {
            Some(extrinsic) if raise > 0 && !extrinsic.verify() => extrinsic,
            _ => return Ok(()),
        };

        let now = extrinsic.spec_version;
        let mut earlier = (VERSION_GAP + 1..raise).chain([0]).filter_map(|old| now.checked_sub(raise - old));
        match earlier.find(|&spec_version| Extrinsic { spec_version, ..extrinsic.clone() }.verify()) {
            None => Ok(()),
            Some(old) => {
                self.refuse(|hits| &mut hits.outdated);
                let sentence =
                    format!("it was signed for runtime version {old}, but the current version is {now}");
                let remedy = "Read the runtime version again before signing.";
                Err(ApiError::named(Code::InvalidArgument, ErrorName::BadSignature, sentence, remedy))
            }
        }
    }
}

/// A request is over the limit.
pub(crate) struct Limited {
    /// In seconds.
    pub(crate) retry_after: u64,
    pub(crate) error: ApiError,
}

/// [`NeuronLink::check_call`] for a request to the API, if it comes from a neuron.
pub(crate) fn check_call(transaction: &Transaction) -> Result<(), ApiError> {
    NEURON.try_with(|link| link.check_call(transaction)).unwrap_or(Ok(()))
}
