//! Weights: set openly, committed by hash and revealed, or time-locked (yuma.md section 10).
//!
//! The weights and the salt of a commit are stored until they are revealed:
//! 1. They are stored before the commit is submitted, so they cannot be lost, and removed if the commit fails.
//! 2. The name of their file is the committed hash, by which the node lists open commits.
//! 3. Only the user can read the file.

use super::Subnet;
use crate::{
    cli::{
        commands::{ChainCommand, plan_tx, tx},
        keys,
        session::{Plan, Session},
        ui::system,
    },
    network::record::Home,
};
use clap::Args;
use serde::{Deserialize, Serialize};
use std::{
    fs::{self, OpenOptions},
    io::{ErrorKind, Write},
    os::unix::fs::OpenOptionsExt,
    path::PathBuf,
};
use taonet_chain::{
    AccountId, Call, CallError, Code, Hash, Reveal,
    beacon::{round_key, seal},
    calls::COMMIT_REVEAL_VERSION,
};
use taonet_node::{ApiError, proto};
use taonet_subnets::yuma::{
    mechanisms::storage_index,
    submission::{Commitment, WeightsPayload},
};

/// Numbers of 16 bits in a random salt.
const SALT_NUMBERS: usize = 8;

/// All of them.
pub(super) fn commands() -> Vec<ChainCommand> {
    vec![
        tx("set-weights|set-mechanism-weights", |weights: Weights, _| {
            let (netuid, values) = (weights.subnet.netuid(), weights.values()?);
            let Weights { uids, version_key, mechanism, .. } = weights;
            Ok(match mechanism {
                None => Call::SetWeights { netuid, uids, values, version_key },
                Some(mechanism) => Call::SetMechanismWeights { netuid, mechanism, uids, values, version_key },
            })
        })
        .about("Set a validator's weights; its hotkey signs")
        .also("weights set"),
        plan_tx("commit-weights|commit-mechanism-weights", commit)
            .about("Commit weights by their hash and reveal them later; the hotkey signs")
            .also("weights commit"),
        plan_tx("reveal-weights|reveal-mechanism-weights", reveal)
            .about("Reveal committed weights; the hotkey signs")
            .also("weights reveal"),
        plan_tx("reveal-batch|batch-reveal-weights", reveal_all)
            .about("Reveal all commits that are due in one transaction; the hotkey signs")
            .also("weights reveal-batch|batch-reveal"),
        plan_tx(
            "commit-timelocked|commit-timelocked-weights|commit-timelocked-mechanism-weights",
            commit_timelocked,
        )
        .about("Commit time-locked weights, which are revealed automatically; the hotkey signs")
        .also("weights commit-timelocked"),
    ]
}

#[derive(Args)]
pub(super) struct Weights {
    #[command(flatten)]
    subnet: Subnet,
    /// The mechanism, if the subnet has several
    #[arg(long, visible_alias = "mechid", alias = "mecid")]
    mechanism: Option<u8>,
    /// The scored UIDs, separated by commas
    #[arg(long, value_delimiter = ',', required = true, value_name = "UID")]
    uids: Vec<u16>,
    /// A score for each UID; only their proportions count
    #[arg(long, value_delimiter = ',', required = true, value_name = "W", value_parser = score)]
    weights: Vec<f64>,
    /// The version of the validator's rules
    #[arg(long, default_value_t = 0)]
    version_key: u64,
}

impl Weights {
    /// The scores as parts of the best one, which gets 65,535.
    fn values(&self) -> Result<Vec<u16>, ApiError> {
        let (uids, weights) = (self.uids.len(), self.weights.len());
        if uids != weights {
            let sentence = format!("{uids} UIDs and {weights} weights");
            return Err(ApiError::invalid(sentence, "Give one weight for each UID."));
        }
        let best = self.weights.iter().copied().fold(f64::MIN_POSITIVE, f64::max);
        // Each part is from 0 to 65,535.
        Ok(self.weights.iter().map(|weight| (weight / best * f64::from(u16::MAX)).round() as u16).collect())
    }
}

pub(super) fn score(text: &str) -> Result<f64, &'static str> {
    let score = text.parse().ok().filter(|score: &f64| score.is_finite() && *score >= 0.0);
    score.ok_or("expected a non-negative score, such as 0.5")
}

/// Committed weights with their salt, as they are stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::cli) struct Secret {
    /// The committed hash.
    #[serde(skip)]
    pub(super) hash: Hash,
    hotkey: String,
    pub(super) netuid: u16,
    mechanism: u8,
    uids: Vec<u16>,
    values: Vec<u16>,
    pub(super) salt: Vec<u16>,
    version_key: u64,
}

impl Secret {
    pub(super) fn new(weights: &Weights, signer: AccountId, salt: Vec<u16>) -> Result<Secret, ApiError> {
        let (netuid, mechanism) = (weights.subnet.netuid(), weights.mechanism.unwrap_or_default());
        let storage_index = storage_index(mechanism, netuid).ok_or_else(|| {
            let hint = "See them with `taonet subnets mechanisms show NETUID`.";
            ApiError::invalid(format!("subnet {netuid} cannot have a mechanism {mechanism}"), hint)
        })?;
        let (uids, values, version_key) = (weights.uids.clone(), weights.values()?, weights.version_key);
        let commitment = Commitment {
            hotkey: &signer.0,
            storage_index,
            uids: &uids,
            values: &values,
            salt: &salt,
            version_key,
        };
        let (hash, hotkey) = (Hash(commitment.hash()), signer.to_string());
        Ok(Secret { hash, hotkey, netuid, mechanism, uids, values, salt, version_key })
    }

    /// Stores the secret and returns the new file. There is none if the secret was stored before: its hash is the name.
    pub(in crate::cli) fn store(&self) -> Result<Option<PathBuf>, ApiError> {
        let file = file(&self.hash);
        let text = serde_json::to_string_pretty(self).unwrap_or_default();
        let written = fs::create_dir_all(file.with_file_name("")).and_then(|()| {
            let mut new = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&file)?;
            new.write_all(text.as_bytes())
        });
        match written {
            Ok(()) => Ok(Some(file)),
            Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(None),
            Err(error) => Err(system(file.display(), &error)),
        }
    }

    /// The stored secret of a commit, if it was made here.
    fn find(hash: &Hash) -> Result<Option<(Secret, PathBuf)>, ApiError> {
        let file = file(hash);
        let text = match fs::read_to_string(&file) {
            Ok(text) => text,
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(system(file.display(), &error)),
        };
        let secret = serde_json::from_str(&text).map_err(|error| {
            let hint = "Pass the weights and the salt as options.";
            ApiError::new(Code::InvalidArgument, "BadSecret", format!("{}: {error}", file.display()), hint)
        })?;
        Ok(Some((secret, file)))
    }

    pub(super) fn into_reveal(self) -> Reveal {
        Reveal { uids: self.uids, values: self.values, salt: self.salt, version_key: self.version_key }
    }

    pub(super) fn into_call(self) -> Call {
        Call::RevealWeights { netuid: self.netuid, mechanism: self.mechanism, reveal: self.into_reveal() }
    }
}

fn file(hash: &Hash) -> PathBuf {
    Home::find().path().join("commits").join(format!("{hash}.json"))
}

#[derive(Args)]
pub(super) struct Commit {
    #[command(flatten)]
    weights: Weights,
    /// The salt of the hash, separated by commas [default: random numbers]
    #[arg(long, value_delimiter = ',', value_name = "NUMBER")]
    salt: Vec<u16>,
}

impl Commit {
    pub(super) fn secret(self, signer: AccountId, entropy: &[u8; 32]) -> Result<Secret, ApiError> {
        let numbers = entropy.chunks_exact(2).map(|pair| u16::from_be_bytes([pair[0], pair[1]]));
        let salt = if self.salt.is_empty() { numbers.take(SALT_NUMBERS).collect() } else { self.salt };
        Secret::new(&self.weights, signer, salt)
    }
}

/// Rejects commits on a subnet where weights are set openly.
async fn check_enabled(session: &Session, netuid: u16) -> Result<(), ApiError> {
    if session.parameter(Some(netuid), "commit_reveal_enabled").await? == "true" {
        return Ok(());
    }
    let remedy = format!(
        "Let the subnet's owner run `taonet hparams set commit_reveal_enabled true --netuid {netuid}`, or set the \
         weights openly with `taonet weights set {netuid}`."
    );
    Err(ApiError { remedy, ..CallError::CommitRevealDisabled.into() })
}

async fn commit(session: &Session, commit: Commit, signer: AccountId) -> Result<Plan, ApiError> {
    check_enabled(session, commit.weights.subnet.netuid()).await?;
    let secret = commit.secret(signer, &keys::entropy()?)?;
    let salt: Vec<String> = secret.salt.iter().map(u16::to_string).collect();
    session.output.note(format!("salt {}", salt.join(",")));
    let call = Call::CommitWeights { netuid: secret.netuid, mechanism: secret.mechanism, hash: secret.hash };
    Ok(Plan { call, secret: Some(secret), revealed: Vec::new() })
}

#[derive(Args)]
pub(super) struct RevealArgs {
    #[command(flatten)]
    subnet: Subnet,
    /// The mechanism, if the subnet has several
    #[arg(long, visible_alias = "mechid", alias = "mecid", default_value_t = 0)]
    mechanism: u8,
    /// The scored UIDs, if the commit was made elsewhere [default: those of the commit that is due]
    #[arg(long, value_delimiter = ',', requires_all = ["weights", "salt"])]
    uids: Vec<u16>,
    /// A score for each UID, as committed
    #[arg(long, value_delimiter = ',', requires = "uids", value_parser = score)]
    weights: Vec<f64>,
    /// The salt of the hash, separated by commas
    #[arg(long, value_delimiter = ',', requires = "uids", value_name = "NUMBER")]
    salt: Vec<u16>,
    /// The version of the validator's rules, as committed
    #[arg(long, default_value_t = 0)]
    version_key: u64,
}

impl RevealArgs {
    /// The secret, if it is given in full.
    pub(super) fn secret(self, signer: AccountId) -> Option<Result<Secret, ApiError>> {
        let RevealArgs { subnet, mechanism, uids, weights, salt, version_key } = self;
        let is_given = !uids.is_empty();
        let weights = Weights { subnet, mechanism: Some(mechanism), uids, weights, version_key };
        is_given.then(|| Secret::new(&weights, signer, salt))
    }
}

async fn reveal(session: &Session, args: RevealArgs, signer: AccountId) -> Result<Plan, ApiError> {
    let (netuid, mechanism) = (args.subnet.netuid(), args.mechanism);
    if let Some(secret) = args.secret(signer) {
        return Ok(secret?.into_call().into());
    }
    let commits = session.client.commits(netuid, mechanism, Some(&signer)).await?;
    let (secret, file) = stored(&commits)?.swap_remove(0);
    Ok(Plan { revealed: vec![file], ..secret.into_call().into() })
}

async fn reveal_all(session: &Session, subnet: Subnet, signer: AccountId) -> Result<Plan, ApiError> {
    let netuid = subnet.netuid();
    let (secrets, revealed): (Vec<Secret>, _) =
        stored(&session.client.commits(netuid, 0, Some(&signer)).await?)?.into_iter().unzip();
    let reveals = secrets.into_iter().map(Secret::into_reveal).collect();
    Ok(Plan { revealed, ..Call::BatchRevealWeights { netuid, reveals }.into() })
}

/// The stored secrets of all commits that can be revealed now, oldest first; at least one.
fn stored(commits: &proto::Commits) -> Result<Vec<(Secret, PathBuf)>, ApiError> {
    let found = due(commits)?.into_iter().filter_map(|hash| Secret::find(&hash).transpose());
    let found: Vec<_> = found.collect::<Result<_, ApiError>>()?;
    if found.is_empty() {
        let hint = "Pass them as committed: --uids, --weights, --salt and --version-key.";
        let sentence = "the committed weights are not stored here";
        return Err(ApiError::new(Code::NotFound, "UnknownSecret", sentence, hint));
    }
    Ok(found)
}

/// The hashes of all commits that can be revealed now.
pub(super) fn due(commits: &proto::Commits) -> Result<Vec<Hash>, ApiError> {
    let reveal_epoch = |commit: &proto::HashCommit| commit.epoch.saturating_add(commits.reveal_period);
    let due = commits.by_hash.iter().filter(|commit| reveal_epoch(commit) == commits.epoch);
    let hashes: Vec<Hash> = due.filter_map(|commit| Hash::from_hex(&commit.hash)).collect();
    if !hashes.is_empty() {
        return Ok(hashes);
    }
    Err(match commits.by_hash.iter().map(reveal_epoch).filter(|epoch| *epoch > commits.epoch).min() {
        Some(epoch) => {
            let sentence = format!(
                "the next commit can be revealed in epoch {epoch}; the current epoch is {}",
                commits.epoch
            );
            let hint = "Wait for that epoch: `taonet subnets show NETUID` shows when the next one starts.";
            ApiError::new(Code::TooEarly, "RevealTooEarly", sentence, hint)
        }
        None => {
            let hint = "Commit first: `taonet weights commit`.";
            ApiError::new(Code::NotFound, "NoWeightsCommitFound", "the hotkey has no open commit", hint)
        }
    })
}

#[derive(Args)]
pub(super) struct Timelocked {
    #[command(flatten)]
    weights: Weights,
    /// The height from which the weights can be decrypted [default: the epoch in which they count]
    #[arg(long, value_name = "HEIGHT")]
    round: Option<u64>,
}

impl Timelocked {
    /// The call with the encrypted weights. They can be decrypted from `round` on, unless the arguments name another
    /// one.
    pub(super) fn encrypt(
        self,
        signer: AccountId,
        genesis: &Hash,
        round: u64,
        entropy: &[u8; 32],
    ) -> Result<Call, ApiError> {
        let (values, round) = (self.weights.values()?, self.round.unwrap_or(round));
        let Weights { subnet, mechanism, uids, version_key, .. } = self.weights;
        let payload = WeightsPayload { hotkey: Some(signer.0), uids, values, version_key }.encode();
        Ok(Call::CommitTimelockedWeights {
            netuid: subnet.netuid(),
            mechanism: mechanism.unwrap_or_default(),
            commit: seal(&round_key(genesis, round), entropy, &payload),
            round,
            version: COMMIT_REVEAL_VERSION,
        })
    }
}

async fn commit_timelocked(session: &Session, args: Timelocked, signer: AccountId) -> Result<Plan, ApiError> {
    let (client, netuid) = (&session.client, args.weights.subnet.netuid());
    check_enabled(session, netuid).await?;
    let genesis = Hash::from_hex(&client.status().await?.genesis).unwrap_or_default();
    let subnet = client.subnet(netuid).await?;
    let period: u64 = session.parameter(Some(netuid), "reveal_period").await?.parse().unwrap_or(1);
    let next = subnet.next_epoch_block.unwrap_or(subnet.height);
    let round = next.saturating_add(u64::from(subnet.tempo).saturating_mul(period.saturating_sub(1)));
    Ok(args.encrypt(signer, &genesis, round, &keys::entropy()?)?.into())
}
