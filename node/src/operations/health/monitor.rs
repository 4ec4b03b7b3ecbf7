//! A node's own verdict: asks the peers for their facts, and shows the result in `/health`, `/metrics` and the log.
//!
//! Rules:
//! 1. An answer rests on a survey of the peers that began after the question. Questions that come together share one,
//!    and surveys are [`MIN_PAUSE`] apart, so clients cannot flood the peers.
//! 2. Without questions, the node surveys its peers for the log. It does so less often the more peers it has.
//! 3. The verdict is about the network, and no reason to restart this node. So gRPC's health service, which Kubernetes'
//!    probes ask, does not depend on it.
//! 4. A follower delays no survey for long. Its question stays open, and the last survey holds until it answers.

use super::{FACTS_PATHS, facts::Facts, observer::Observer, problem::Verdict, snapshot::HealthSnapshot};
use crate::operations::telemetry::Metrics;
use axum::{
    Json, Router,
    http::{
        HeaderMap, StatusCode,
        header::{ACCEPT, CONTENT_TYPE},
    },
    routing::get,
};
use futures::future::{BoxFuture, FutureExt, join_all};
use std::{collections::BTreeMap, mem, sync::Arc, time::Duration};
use taonet_chain::{AccountId, encoding::to_borsh};
use taonet_consensus::LinkStatus;
use taonet_p2p::{FaultControl, Network, Reports};
use tokio::{
    sync::{Mutex, watch},
    time::{Instant, sleep, sleep_until, timeout, timeout_at},
};

/// A peer that neither answers nor sends anything else in this time is silent. One that only does not answer is busy.
const SILENT_TIME: Duration = Duration::from_secs(4);
/// How long the survey that has asked a follower waits for it (rule 4).
const FOLLOWER_TIME: Duration = Duration::from_millis(200);
const MIN_PAUSE: Duration = Duration::from_millis(50);

/// The pause of rule 2 for each peer, and the fewest peers that are counted.
const PAUSE_PER_PEER: Duration = Duration::from_millis(500);
const FEW_PEERS: u32 = 4;

/// A command changes the nodes one by one. A second look after this time does not take that for a problem.
const SECOND_LOOK: Duration = Duration::from_millis(500);

/// `/metrics` shows the previous verdict if a new one takes longer, because a scrape has a deadline.
const SCRAPE_TIME: Duration = Duration::from_secs(2);

const OPEN_METRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";
const PLAIN_METRICS: &str = "text/plain; version=0.0.4; charset=utf-8";

/// The sources of this node's facts.
#[derive(Clone)]
struct Own {
    name: String,
    observer: Observer,
    peers: watch::Receiver<Vec<AccountId>>,
    /// The nodes at the addresses in the settings; `None` for one that has never been reached.
    configured: watch::Receiver<Vec<Option<AccountId>>>,
    links: FaultControl,
}

impl Own {
    fn facts(&self) -> Option<Facts> {
        let links = self.links.get().links.into_iter();
        let closed =
            links.filter(|(_, link)| link.status != LinkStatus::Open).map(|(peer, _)| peer).collect();
        let connected = self.peers.borrow().clone();
        let facts = self.observer.facts()?;

        let is_reached = |peer: AccountId| peer == facts.account || connected.contains(&peer);
        let misses_configured_peer =
            !self.configured.borrow().iter().all(|peer| peer.is_some_and(is_reached));
        Some(Facts { name: self.name.clone(), connected, closed, misses_configured_peer, ..facts })
    }
}

/// When a peer was asked, and its report to come. The outer `None` means that the question has failed.
type Question = (Instant, BoxFuture<'static, Option<Option<Vec<u8>>>>);

/// What the peers have answered.
struct Survey {
    began: Instant,
    snapshot: HealthSnapshot,
    /// The questions of rule 4.
    open: BTreeMap<AccountId, Question>,
}

/// Judges the network of one node.
pub(crate) struct Monitor {
    own: Own,
    reports: Reports,
    metrics: Metrics,
    last: Mutex<Survey>,
}

impl Monitor {
    /// From now on, the node also answers its peers.
    pub(crate) fn new(name: &str, network: &Network, metrics: Metrics) -> Arc<Monitor> {
        let own = Own {
            name: name.to_owned(),
            observer: Observer::default(),
            peers: network.peers.clone(),
            configured: network.configured.clone(),
            links: network.links.clone(),
        };
        let offered = own.clone();
        network.reports.offer(move || offered.facts().map(|facts| to_borsh(&facts)));
        let last = Mutex::new(Survey {
            began: Instant::now(),
            snapshot: HealthSnapshot::default(),
            open: BTreeMap::new(),
        });
        Arc::new(Monitor { own, reports: network.reports.clone(), metrics, last })
    }

    /// Where the driver notes the facts.
    pub(crate) fn observer(&self) -> Observer {
        self.own.observer.clone()
    }

    /// The facts of this node and its peers (rule 1).
    async fn survey(&self) -> HealthSnapshot {
        let asked = Instant::now();
        let mut last = self.last.lock().await;
        if last.began <= asked {
            sleep_until(last.began + MIN_PAUSE).await;
            let began = Instant::now();
            let mut snapshot = self.ask_peers(&mut last).await;
            let authorities = snapshot.nodes.first().into_iter().flat_map(|own| own.authorities.iter());
            snapshot.names = Vec::from_iter(authorities.filter_map(|seat| {
                let earlier = || last.snapshot.names.iter().find(|(account, _)| *account == seat.id).cloned();
                snapshot.facts(&seat.id).map(|_| (seat.id, snapshot.name(&seat.id))).or_else(earlier)
            }));
            last.began = began;
            last.snapshot = snapshot;
        }
        last.snapshot.clone()
    }

    async fn ask_peers(&self, last: &mut Survey) -> HealthSnapshot {
        let Some(own) = self.own.facts() else { return HealthSnapshot::default() };
        let peers = Vec::from_iter(own.connected.iter().copied().filter(|peer| !own.closed.contains(peer)));
        self.own.observer.take_heard();
        let mut open = mem::take(&mut last.open);
        let questions = Vec::from_iter(peers.into_iter().map(|peer| {
            let reports = self.reports.clone();
            let is_follower = own.authorities.power(&peer) == 0;
            let new = || (Instant::now(), async move { reports.ask(peer).await.ok() }.boxed());
            let mut question: Question = open.remove(&peer).unwrap_or_else(new);
            async move {
                let deadline = question.0 + if is_follower { FOLLOWER_TIME } else { SILENT_TIME };
                let answer = timeout_at(deadline, &mut question.1).await;
                (peer, answer, is_follower.then_some(question))
            }
        }));
        let answers = join_all(questions).await;
        let heard = self.own.observer.take_heard();
        let mut snapshot = HealthSnapshot { nodes: vec![own], ..HealthSnapshot::default() };
        for (peer, answer, of_follower) in answers {
            match (answer, of_follower) {
                (Err(_), Some(question)) => {
                    if question.0.elapsed() > SILENT_TIME || last.snapshot.silent.contains(&peer) {
                        snapshot.silent.push(peer);
                    } else {
                        snapshot.nodes.extend(last.snapshot.facts(&peer).cloned());
                    }
                    last.open.insert(peer, question);
                }
                // The facts of another version cannot be decoded. That peer is known only by its connection.
                (Ok(Some(report)), _) => {
                    let facts = report.and_then(|bytes| borsh::from_slice::<Facts>(&bytes).ok());
                    snapshot.nodes.extend(facts.filter(|facts| facts.account == peer));
                }
                _ if heard.contains(&peer) => {}
                _ => snapshot.silent.push(peer),
            }
        }
        snapshot
    }

    async fn verdict(&self) -> Verdict {
        let snapshot = self.survey().await;
        let mut verdict = snapshot.verdict();
        if verdict.may_pass() && !snapshot.silent.iter().any(|peer| snapshot.is_trusted(peer)) {
            sleep(SECOND_LOOK).await;
            verdict = self.survey().await.verdict();
        }
        self.metrics.well.set(verdict.is_healthy().into());
        verdict
    }

    /// Logs each change of the verdict that two surveys in a row have shown (rule 2). Never ends.
    pub(crate) async fn keep_log(&self) {
        let mut logged = Vec::new();
        let mut before = Vec::new();
        loop {
            let peers = u32::try_from(self.own.peers.borrow().len()).unwrap_or(u32::MAX);
            sleep(PAUSE_PER_PEER.saturating_mul(peers.max(FEW_PEERS))).await;
            let problems = self.verdict().await.problems;
            let names = Vec::from_iter(problems.iter().map(|problem| problem.name));
            if names == before && names != logged {
                for problem in &problems {
                    tracing::warn!(
                        "the network is not well: {}; what to try: {}",
                        problem.sentence,
                        problem.remedy
                    );
                }
                if problems.is_empty() {
                    tracing::info!("the network is well again");
                }
                logged.clone_from(&names);
            }
            before = names;
        }
    }

    async fn metrics(&self, headers: &HeaderMap) -> (&'static str, String) {
        // After the deadline, the metric keeps the previous verdict.
        let _ = timeout(SCRAPE_TIME, self.verdict()).await;
        self.metrics.set_last_block(self.own.observer.facts().map_or(0, |facts| facts.block_ms));
        let accepted = headers.get(ACCEPT).and_then(|value| value.to_str().ok()).unwrap_or_default();
        if accepted.contains("application/openmetrics-text") || !accepted.contains("text/plain") {
            (OPEN_METRICS, self.metrics.page())
        } else {
            (PLAIN_METRICS, self.metrics.plain_page())
        }
    }

    /// The paths of the API's port for monitors.
    pub(crate) fn routes(self: &Arc<Monitor>) -> Router {
        let [health, metrics, own, all] = [(); 4].map(|()| Arc::clone(self));
        let health = move || async move {
            let verdict = health.verdict().await;
            let code = if verdict.is_healthy() { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
            (code, Json(verdict.to_json()))
        };
        let metrics = move |headers: HeaderMap| async move {
            let (kind, page) = metrics.metrics(&headers).await;
            ([(CONTENT_TYPE, kind)], page)
        };
        let encoded = |snapshot: HealthSnapshot| to_borsh(&snapshot);
        let own = move || async move {
            encoded(HealthSnapshot { nodes: Vec::from_iter(own.own.facts()), ..HealthSnapshot::default() })
        };
        Router::new()
            .route("/health", get(health))
            .route("/metrics", get(metrics))
            .route(FACTS_PATHS[0], get(own))
            .route(FACTS_PATHS[1], get(move || async move { encoded(all.survey().await) }))
    }
}
