//! What a shared network tells remote clients besides its chain: the names of its accounts, nodes and neurons, and its
//! validators' scores.
//!
//! Rules:
//! 1. `taonet up --listen` keeps a [`Publication`] in the network's folder. A node reads it for each request, because
//!    neurons come and go. A guest node asks the node through which it has joined. Any other node answers 404.
//! 2. A client chooses only a netuid. It neither names nor learns the addresses and files that the scores come from.

use super::team::{Joined, Team};
use axum::{
    Router,
    body::Bytes,
    http::{StatusCode, Uri, header::CONTENT_TYPE},
    routing::get,
};
use futures::future::join_all;
use serde::{Deserialize, Serialize};
use std::{
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};
use taonet_api::{Client, client::Access};
use taonet_chain::AccountId;
use taonet_neuron::roles::Scores;
use taonet_support::files;
use tokio::{sync::Semaphore, time::timeout};

/// The name of the [`Publication`] in a network's folder.
pub const DIRECTORY_FILE: &str = "directory.json";

const NAMES_PATH: &str = "/directory";
const SCORES_PATH: &str = "/directory/scores";

/// How many requests for names or scores a node works on at a time.
const MAX_LOOKUPS: usize = 4;

/// How long a request for names or scores may take, including its wait for a turn.
const LOOKUP_TIME: Duration = Duration::from_secs(5);

/// The contents of [`DIRECTORY_FILE`].
#[derive(Serialize, Deserialize)]
pub struct Publication {
    /// What every client may read.
    pub directory: Directory,
    /// Where the node finds the scores of validators.
    pub scorers: Vec<Scorer>,
}

/// The names of a network.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Directory {
    /// The network's id.
    pub id: String,
    /// An account is shown under its first name.
    pub accounts: Vec<ListedAccount>,
    /// Its nodes and neurons.
    pub members: Members,
}

/// The processes of a network.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Members {
    /// Its nodes.
    pub nodes: Vec<ListedNode>,
    /// Its miners and validators.
    pub neurons: Vec<ListedNeuron>,
}

/// An account with a name.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListedAccount {
    /// What users type and see.
    pub name: String,
    /// The account that the name stands for.
    pub account: AccountId,
    /// Only a development key has one.
    pub uri: Option<String>,
}

/// A node with a name.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListedNode {
    /// Such as `n0`.
    pub name: String,
    /// The address of its key.
    pub authority: String,
}

/// A miner or a validator with a name.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListedNeuron {
    /// What users type and see.
    pub name: String,
    /// Its subnet.
    pub netuid: u16,
    /// The address of its hotkey.
    pub hotkey: String,
    /// The subcommand that runs it, such as `miner`.
    pub role: String,
    /// How a built-in miner answers.
    pub method: Option<String>,
}

/// A neuron that may show its scores.
#[derive(Serialize, Deserialize)]
pub struct Scorer {
    /// The neuron's name.
    pub name: String,
    /// Its subnet.
    pub netuid: u16,
    /// Where a built-in validator serves them.
    pub url: Option<String>,
    /// Where a custom program writes them, if it does.
    pub file: PathBuf,
}

/// A validator's scores, or why they cannot be read.
#[derive(Serialize, Deserialize)]
pub struct ScoreReport {
    /// The validator's name.
    pub validator: String,
    /// An error is a sentence for the user.
    pub scores: Result<Scores, String>,
}

/// The network may have names, but they cannot be read now.
pub struct Unavailable;

impl Directory {
    /// Asks a node. `None` if its network is not shared, or if the request fails as any other would.
    ///
    /// # Errors
    /// Fails if the node is too busy, or is a guest that cannot reach the owner.
    pub async fn ask(client: &Client) -> Result<Option<Directory>, Unavailable> {
        match client.response(NAMES_PATH).await {
            Some(response) if response.status().is_server_error() => Err(Unavailable),
            Some(response) if response.status().is_success() => {
                Ok(serde_json::from_slice(response.body()).ok())
            }
            _ => Ok(None),
        }
    }
}

impl ScoreReport {
    /// Asks a node about the validators of a subnet. `None` if its network is not shared, or it does not answer.
    pub async fn ask(client: &Client, netuid: u16) -> Option<Vec<ScoreReport>> {
        serde_json::from_slice(&client.get(&format!("{SCORES_PATH}?netuid={netuid}")).await?).ok()
    }

    /// Reads the scores of a subnet's validators on this computer.
    pub async fn collect(scorers: &[Scorer], netuid: u16) -> Vec<ScoreReport> {
        let reports = scorers.iter().filter(|scorer| scorer.shows(netuid)).map(Scorer::report);
        join_all(Vec::from_iter(reports)).await
    }
}

impl Scorer {
    /// Whether this neuron shows scores for the subnet.
    pub(crate) fn shows(&self, netuid: u16) -> bool {
        self.netuid == netuid && (self.url.is_some() || self.file.exists())
    }

    async fn report(&self) -> ScoreReport {
        let scores = match &self.url {
            Some(url) => Scores::read(url).await,
            None => self.read_file(),
        };
        ScoreReport { validator: self.name.clone(), scores }
    }

    fn read_file(&self) -> Result<Scores, String> {
        let text = files::read(&self.file).map_err(|error| error.to_string())?;
        let miners =
            serde_json::from_str(&text).map_err(|error| format!("{}: {error}", self.file.display()))?;
        Ok(Scores { miners, sample: None })
    }
}

/// The HTTP routes of the node in `dir`.
pub(crate) fn routes(dir: &Path, team: &Team) -> Router {
    let network = dir.parent().filter(|_| team.visitors.is_some());
    let file = network.map(|network| network.join(DIRECTORY_FILE));
    let joined = team.joined.clone();
    let turns = Arc::new(Semaphore::new(MAX_LOOKUPS));

    let answer = get(move |uri: Uri| async move {
        let lookup = async {
            let _turn = turns.acquire().await;
            match (joined, file) {
                (Some(joined), _) => ask_owner(joined, &uri).await,
                (None, Some(file)) => look_up(&file, &uri).await.ok_or(StatusCode::NOT_FOUND),
                (None, None) => Err(StatusCode::NOT_FOUND),
            }
        };

        let body = timeout(LOOKUP_TIME, lookup).await.map_err(|_| StatusCode::SERVICE_UNAVAILABLE)?;
        body.map(|body| ([(CONTENT_TYPE, "application/json")], body))
    });
    Router::new().route(NAMES_PATH, answer.clone()).route(SCORES_PATH, answer)
}

async fn ask_owner(Joined { address, token, ca, insecure }: Joined, uri: &Uri) -> Result<Bytes, StatusCode> {
    let path = uri.path_and_query().ok_or(StatusCode::NOT_FOUND)?;
    let client = Access { token, ca, insecure }.connect(&address).await.or(Err(StatusCode::BAD_GATEWAY))?;
    let response = client.response(path.as_str()).await.ok_or(StatusCode::BAD_GATEWAY)?;

    if response.status().is_success() { Ok(response.into_body()) } else { Err(response.status()) }
}

async fn look_up(file: &Path, uri: &Uri) -> Option<Bytes> {
    let Publication { directory, scorers } = serde_json::from_str(&files::read_own(file).ok()?).ok()?;
    if uri.path() == NAMES_PATH {
        return serde_json::to_vec(&directory).ok().map(Bytes::from);
    }

    let netuid = uri.query()?.strip_prefix("netuid=")?.parse().ok()?;
    let mut reports = ScoreReport::collect(&scorers, netuid).await;
    for report in reports.iter_mut().filter(|report| report.scores.is_err()) {
        report.scores = Err("ask the network's owner for details".to_owned());
    }
    serde_json::to_vec(&reports).ok().map(Bytes::from)
}
