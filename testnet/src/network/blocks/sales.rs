//! Sends the sales of a market's miners and validators to real nodes.
//!
//! Rules:
//! 1. A file in the network's folder holds what is still to be sold, and the last block that was counted.
//! 2. A command that makes blocks with the neurons sells before each block, so a test finds no sale under way. While
//!    blocks come by themselves, the process `taonet sell` does it. A scenario sends the sales itself.
//! 3. After a revert, what was unsold stays unsold. So does the pay of epochs whose state the node no longer has.

use crate::network::{
    node::system_failure,
    process::{Process, Writers},
    stored::record::{NeuronRecord, Record, taonet},
};
use serde::{Deserialize, Serialize};
use std::{fs, io, path::Path, process::ExitCode, thread, time::Duration};
use taonet_chain::{Code, Keypair, SigningKey, Sr25519Keypair, WalletKey};
use taonet_node::{ApiError, Client, client::BlockingClient, files, proto::Production};
use taonet_simulator::{
    explain::payout::Payout,
    harness::{NetworkSpec, sellers::Sellers},
};

const FOLDER: &str = ".market";
const FILE: &str = "sellers.json";

/// How often the process looks for a new epoch.
const INTERVAL: Duration = Duration::from_secs(1);

#[derive(Serialize, Deserialize)]
struct Saved {
    sellers: Sellers,
    /// The branch of the chain and its last counted block; `None` before the first look.
    counted: Option<(u32, u64)>,
}

impl Saved {
    fn write(&self, folder: &Path) -> io::Result<()> {
        files::replace(&folder.join(FILE), &serde_json::to_vec(self)?)
    }
}

fn failed(error: io::Error) -> ApiError {
    system_failure("the sellers of the market cannot use their folder", &error)
}

/// Starts the process, if the network or its description has sellers.
pub(crate) fn start(record: &Record, setup: Option<&NetworkSpec>) -> Result<(), ApiError> {
    let folder = record.dir.join(FOLDER);
    if !folder.join(FILE).exists() {
        let Some(sellers) = setup.and_then(NetworkSpec::sellers) else { return Ok(()) };
        fs::create_dir_all(&folder)
            .and_then(|()| Saved { sellers, counted: None }.write(&folder))
            .map_err(failed)?;
    }
    if Writers::below(&folder).others().is_empty() {
        let mut command = taonet(record).map_err(failed)?;
        Process::start(command.arg("sell").arg(&record.dir), &folder.join("log")).map_err(failed)?;
    }
    Ok(())
}

/// `taonet sell`. It ends with the network in `dir`.
pub(crate) fn run(dir: &Path) -> ExitCode {
    let mut reported = None;
    while let Ok(record) = Record::read(dir) {
        let error = sell(&record, Production::Interval).err().map(|error| error.sentence);
        if let Some(sentence) = error.as_ref().filter(|sentence| reported.as_ref() != Some(*sentence)) {
            eprintln!("{sentence}");
        }
        reported = error;
        thread::sleep(INTERVAL);
    }
    ExitCode::SUCCESS
}

/// Sends the sales that are due before a block that is made on request.
pub(super) async fn before_block(record: &Record) -> Result<(), ApiError> {
    if !record.dir.join(FOLDER).exists() {
        return Ok(());
    }
    let record = record.clone();
    tokio::task::spawn_blocking(move || sell(&record, Production::Manual))
        .await
        .map_err(|_| ApiError::stopping())?
}

/// The first node that is not paused and answers.
fn connect(record: &Record) -> Result<BlockingClient, ApiError> {
    let mut client = Err(ApiError::stopping());
    for node in record.nodes.iter().filter(|node| !node.process.is_some_and(|process| process.is_paused())) {
        let (address, access) = node.api_access();
        client = client.or_else(|_| BlockingClient::connect(&address, &access));
    }
    client
}

/// Counts the new epochs and sells, if blocks are made in this way.
fn sell(record: &Record, production: Production) -> Result<(), ApiError> {
    let (client, folder) = (connect(record)?, record.dir.join(FOLDER));
    let _lock = fs::File::open(&folder).and_then(|lock| lock.lock().map(|()| lock)).map_err(failed)?;
    let text = files::read_own(&folder.join(FILE)).map_err(failed)?;
    let Saved { mut sellers, counted } = serde_json::from_str(&text).map_err(|error| failed(error.into()))?;
    let now = client.ask(Client::control)?;
    let since = match counted {
        Some((branch, _)) if branch == now.branch && now.production() != production => return Ok(()),
        Some((branch, height)) if branch == now.branch => height,
        _ => {
            sellers.unsold.clear();
            now.height
        }
    };
    let state = client.state_after(now.height);
    let sales = if count(&client, &mut sellers, since, now.height)? {
        sellers.sell(&state, now.height)
    } else {
        Vec::new()
    };
    state.finish()?;
    Saved { sellers, counted: Some((now.branch, now.height)) }.write(&folder).map_err(failed)?;
    for (coldkey, call) in sales {
        if let Some(key) = record.neurons.iter().filter_map(coldkey_of).find(|key| key.account() == coldkey) {
            client.ask(|client| async move { client.signer(key).submit(call).await })?;
        }
    }
    Ok(())
}

/// Counts the pay of the epochs after the block `since`, up to `height`. Returns whether there were any.
fn count(
    client: &BlockingClient,
    sellers: &mut Sellers,
    since: u64,
    mut height: u64,
) -> Result<bool, ApiError> {
    let (netuid, last) = (sellers.netuid, height);
    let mut walk_back = || loop {
        let at = height;
        let block = client.ask(|client| async move { client.at(at).subnet(netuid).await })?.last_epoch_block;
        if block <= since {
            return Ok::<_, ApiError>(());
        }
        height = block - 1;
        let before = client.state_after(height);
        let payout = Payout::of_next_block(&before, height, netuid);
        before.finish()?;
        sellers.earn(&before, &payout.unwrap_or_default());
    };
    match walk_back() {
        Err(error) if !matches!(error.code, Code::NotFound | Code::SubnetNotExists) => Err(error),
        _ => Ok(height < last),
    }
}

fn coldkey_of(neuron: &NeuronRecord) -> Option<SigningKey> {
    if neuron.sdk_coldkey {
        let key = Sr25519Keypair::from_uri(&neuron.coldkey_uri).ok()?;
        WalletKey::from_secret(&key.secret()).map(SigningKey::Sr25519)
    } else {
        Keypair::from_uri(&neuron.coldkey_uri).ok().map(SigningKey::from)
    }
}
