//! Transactions for weights, which `yuma.md` specifies. Weights can be set directly, committed and later revealed, or
//! committed with a time lock.
//!
//! The weights and the salt of a commit are together called its *secret*. A file stores the secret until the reveal:
//! 1. The file is written before the commit is submitted, so the secret cannot be lost. The file is removed if the
//!    commit fails.
//! 2. The file is named after the committed hash, because the node lists open commits by their hashes.
//! 3. Only the user can read the file.
//!
//! The chain checks committed weights only when they are revealed, and by then it is too late to correct them. The
//! commands therefore follow these rules:
//! 4. Weights are checked before they are committed.
//! 5. The command `weights reveal` skips invalid commits, and reveals the newest valid commit that is due. The chain
//!    then drops the older commits.
//! 6. If a subnet requires commit-reveal, `weights set` commits the weights with a time lock, as the official SDK does.
//!
//! Each command is a function that returns a `PlannedCall`, which `signing.rs` signs and sends. That module also
//! handles the files: it writes `PlannedCall::secret` before it submits the call, and removes the files in
//! `PlannedCall::revealed` once the call has succeeded. A time-locked commit needs no file, because the chain reveals
//! it.

use super::arguments::Subnet;
use crate::cli::{
    chain::{
        commands::{ChainCommand, plan_tx},
        session::{Plan, PlannedCall, SecretFile, Session},
    },
    input::keys,
    output::system,
};
use clap::Args;
use serde::{Deserialize, Serialize};
use std::{io::ErrorKind, path::PathBuf};
use taonet_api::{ApiError, ErrorName, proto};
use taonet_chain::{
    AccountId, Call, CallError, Code, Hash, Reveal,
    beacon::{round_key, seal},
    calls::{COMMIT_REVEAL_VERSION, check_revealed},
    encoding::expect_serialized,
    ledger::{epochs::Mechanism, subnets::ROOT},
    params::ParamId,
    roles,
};
use taonet_explain::error::ROOT_WEIGHTS_RETIRED;
use taonet_orchestrator::disk::Home;
use taonet_subnets::yuma::{
    mechanisms::storage_index,
    submission::{Commitment, WeightsPayload},
};
use taonet_support::layout::pastable;

/// The number of `u16` values in a random salt.
const SALT_NUMBERS: usize = 8;

/// The commands that set, commit and reveal weights.
pub(super) fn commands() -> Vec<ChainCommand> {
    vec![
        plan_tx("set-weights|set-mechanism-weights", set)
            .about("Set a validator's weights, time-locked if commit-reveal is on (signed by the hotkey)")
            .also("weights set")
            .signed_by_hotkey(),
        plan_tx("commit-weights|commit-mechanism-weights", commit)
            .about("Commit a hash of the weights and reveal them later (signed by the hotkey)")
            .also("weights commit")
            .signed_by_hotkey(),
        plan_tx("reveal-weights|reveal-mechanism-weights", reveal)
            .about("Reveal the newest commit that is due (signed by the hotkey)")
            .also("weights reveal")
            .signed_by_hotkey(),
        plan_tx("reveal-batch|batch-reveal-weights", reveal_all)
            .about("Reveal all due commits with a single transaction (signed by the hotkey)")
            .also("weights reveal-batch|batch-reveal")
            .signed_by_hotkey(),
        plan_tx(
            "commit-timelocked|commit-timelocked-weights|commit-timelocked-mechanism-weights",
            commit_timelocked,
        )
        .about("Commit time-locked weights, which are revealed automatically (signed by the hotkey)")
        .also("weights commit-timelocked")
        .signed_by_hotkey(),
    ]
}

#[derive(Args)]
pub(super) struct Weights {
    #[command(flatten)]
    subnet: Subnet,
    /// The mechanism, if the subnet has several
    #[arg(long, visible_alias = "mechid", alias = "mecid")]
    mechanism: Option<u8>,
    /// The names or UIDs of the neurons to score, separated by commas
    #[arg(long, value_delimiter = ',', required = true, value_name = "NEURON")]
    uids: Vec<String>,
    /// A score for each UID; only the ratios between the scores matter
    #[arg(long, value_delimiter = ',', required = true, value_name = "W", value_parser = score)]
    weights: Vec<f64>,
    /// The version of the validator's scoring code
    #[arg(long, default_value_t = 0)]
    version_key: u64,
}

/// Replaces the names of neurons by their UIDs.
async fn find_uids(session: &Session, netuid: u16, neurons: &mut [String]) -> Result<(), ApiError> {
    for neuron in neurons {
        *neuron = session.names.uid(&session.client, netuid, neuron).await?.to_string();
    }
    Ok(())
}

/// Sets the weights directly, or commits them with a time lock if the subnet requires commit-reveal.
async fn set(session: &Session, mut weights: Weights, signer: AccountId) -> Plan {
    let netuid = weights.subnet.netuid();
    if netuid == ROOT {
        let remedy = ROOT_WEIGHTS_RETIRED.to_owned();
        return Err(ApiError { remedy, ..CallError::CanNotSetRootNetworkWeights.into() });
    }
    if uses_commit_reveal(session, netuid).await? {
        return commit_timelocked(session, Timelocked { weights, round: None }, signer).await;
    }

    weights.prepare(session).await?;
    Ok(weights.into_call()?.into())
}

impl Weights {
    /// Resolves names to UIDs, and warns if all weights are 0, or if a score is rounded to 0.
    async fn prepare(&mut self, session: &Session) -> Result<(), ApiError> {
        if self.weights.iter().all(|weight| *weight == 0.0) {
            session.output.warn("warning: all weights are 0, so this validator does not reward any miner");
        }

        // The warning below names the neurons as the user typed them.
        let typed = self.uids.clone();
        find_uids(session, self.subnet.netuid(), &mut self.uids).await?;

        let mut lost = Vec::new();
        for ((neuron, score), value) in typed.iter().zip(&self.weights).zip(self.values()?) {
            if *score > 0.0 && value == 0 {
                lost.push(neuron.as_str());
            }
        }
        if !lost.is_empty() {
            session.output.warn(format!(
                "note: the score of {} is rounded to 0: weights are integers, scaled so that the highest \
                 score becomes 65,535",
                lost.join(", ")
            ));
        }

        Ok(())
    }

    /// Like [`Weights::prepare`], and also refuses weights that the chain would reject when they are revealed.
    async fn prepare_commit(&mut self, session: &Session, signer: AccountId) -> Result<(), ApiError> {
        check_enabled(session, self.subnet.netuid(), signer).await?;
        self.prepare(session).await?;

        // Only warn about these errors, because the problem may go away before the reveal.
        let may_pass = [
            CallError::UidVecContainInvalidOne,
            CallError::NeuronNoValidatorPermit,
            CallError::NotEnoughStakeToSetWeights,
        ];

        // The chain's check for a reveal is run on the weights alone, so no salt is needed yet.
        match Secret::new(self, signer, Vec::new())?.refusal(session, signer).await? {
            None => Ok(()),
            Some(error) if may_pass.iter().any(|known| known.name() == error.name) => {
                session.output.warn(format!("warning: {error} Unless that changes, the reveal will fail."));
                Ok(())
            }
            Some(error) => Err(error),
        }
    }

    pub(super) fn into_call(self) -> Result<Call, ApiError> {
        let netuid = self.subnet.netuid();
        let uids = self.uids()?;
        let values = self.values()?;
        let version_key = self.version_key;
        Ok(match self.mechanism {
            None => Call::SetWeights { netuid, uids, values, version_key },
            Some(mechanism) => Call::SetMechanismWeights { netuid, mechanism, uids, values, version_key },
        })
    }

    /// The UIDs as numbers. Names must have been replaced by `find_uids` before.
    fn uids(&self) -> Result<Vec<u16>, ApiError> {
        self.uids
            .iter()
            .map(|uid| uid.parse().map_err(|_| CallError::UidVecContainInvalidOne.into()))
            .collect()
    }

    /// Scales the scores so that the highest becomes 65,535.
    fn values(&self) -> Result<Vec<u16>, ApiError> {
        let uids = self.uids.len();
        let weights = self.weights.len();
        if uids != weights {
            let sentence = format!("--uids and --weights differ in length: {uids} and {weights}");
            return Err(ApiError::invalid(sentence, "Pass one weight for each UID."));
        }

        // Starting from the smallest positive number avoids a division by zero if all scores are 0.
        let best = self.weights.iter().copied().fold(f64::MIN_POSITIVE, f64::max);
        // Each value is from 0 to 65,535, so the cast loses nothing.
        Ok(self.weights.iter().map(|weight| (weight / best * f64::from(u16::MAX)).round() as u16).collect())
    }
}

pub(super) fn score(text: &str) -> Result<f64, &'static str> {
    let score = text.parse().ok().filter(|score: &f64| score.is_finite() && *score >= 0.0);
    score.ok_or("expected a non-negative score, such as 0.5")
}

/// The contents of a secret's file: the committed weights and their salt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Secret {
    /// The committed hash. It is the file's name and not part of its contents, so `Secret::find` leaves it unset.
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
        let netuid = weights.subnet.netuid();
        let mechanism = weights.mechanism.unwrap_or_default();
        let storage_index = storage_index(mechanism, netuid).ok_or_else(|| {
            let hint = &format!("List the mechanisms with `taonet subnets mechanisms show -u {netuid}`.");
            ApiError::invalid(format!("mechanism {mechanism} is out of range for subnet {netuid}"), hint)
        })?;

        let uids = weights.uids()?;
        let values = weights.values()?;
        let version_key = weights.version_key;
        let commitment = Commitment {
            hotkey: &signer.0,
            storage_index,
            uids: &uids,
            values: &values,
            salt: &salt,
            version_key,
        };
        let hash = Hash(commitment.hash());

        let hotkey = signer.to_string();
        Ok(Secret { hash, hotkey, netuid, mechanism, uids, values, salt, version_key })
    }

    /// Reads the secret of a commit, if the commit was made on this computer.
    fn find(hash: &Hash) -> Result<Option<(Secret, PathBuf)>, ApiError> {
        let file = file(hash);
        let text = match taonet_support::files::read(&file) {
            Ok(text) => text,
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(system(file.display(), &error)),
        };

        let secret = serde_json::from_str(&text).map_err(|error| {
            let hint = "Pass the committed values with --uids, --weights, --salt and --version-key.";
            ApiError::named(
                Code::InvalidArgument,
                ErrorName::BadSecret,
                format!("{}: {error}", file.display()),
                hint,
            )
        })?;
        Ok(Some((secret, file)))
    }

    /// Checks whether the chain would accept these weights now. If not, returns the chain's error.
    async fn refusal(&self, session: &Session, signer: AccountId) -> Result<Option<ApiError>, ApiError> {
        let mechanism = Mechanism { netuid: self.netuid, number: self.mechanism };
        let reveal = self.clone().into_reveal();
        let checked =
            session.read(move |state, height| check_revealed(state, height + 1, &signer, mechanism, &reveal));
        let Err(error) = checked.await? else { return Ok(None) };

        Ok(Some(session.with_advice(error.into(), signer, self.clone().into_call()).await))
    }

    pub(super) fn into_reveal(self) -> Reveal {
        Reveal { uids: self.uids, values: self.values, salt: self.salt, version_key: self.version_key }
    }

    pub(super) fn into_call(self) -> Call {
        Call::RevealWeights { netuid: self.netuid, mechanism: self.mechanism, reveal: self.into_reveal() }
    }
}

/// The path of the file that stores the secret of a commit.
fn file(hash: &Hash) -> PathBuf {
    Home::find().folder().commit(hash)
}

#[derive(Args)]
pub(super) struct Commit {
    #[command(flatten)]
    weights: Weights,
    /// The salt of the hash, as comma-separated numbers [default: random numbers]
    #[arg(long, value_delimiter = ',', value_name = "NUMBER")]
    salt: Vec<u16>,
}

impl Commit {
    pub(super) fn secret(self, signer: AccountId, entropy: &[u8; 32]) -> Result<Secret, ApiError> {
        let numbers = entropy.as_chunks().0.iter().copied().map(u16::from_be_bytes);
        let salt = if self.salt.is_empty() { numbers.take(SALT_NUMBERS).collect() } else { self.salt };
        Secret::new(&self.weights, signer, salt)
    }
}

async fn uses_commit_reveal(session: &Session, netuid: u16) -> Result<bool, ApiError> {
    session.client.parameter(Some(netuid), ParamId::commit_reveal_enabled).await
}

/// Fails if the subnet does not use commit-reveal.
async fn check_enabled(session: &Session, netuid: u16, signer: AccountId) -> Result<(), ApiError> {
    if uses_commit_reveal(session, netuid).await? {
        return Ok(());
    }

    let commit = Call::CommitWeights { netuid, mechanism: 0, hash: Hash::ZERO };
    Err(session.with_advice(CallError::CommitRevealDisabled.into(), signer, commit).await)
}

async fn commit(session: &Session, mut commit: Commit, signer: AccountId) -> Plan {
    commit.weights.prepare_commit(session, signer).await?;

    let secret = commit.secret(signer, &keys::entropy()?)?;
    let salt: Vec<String> = secret.salt.iter().map(u16::to_string).collect();
    session.output.note(format!("salt {}", salt.join(",")));

    let call = Call::CommitWeights { netuid: secret.netuid, mechanism: secret.mechanism, hash: secret.hash };
    let text = expect_serialized(serde_json::to_string_pretty(&secret));
    Ok(PlannedCall { secret: Some(SecretFile { path: file(&secret.hash), text }), ..call.into() })
}

#[derive(Args)]
pub(super) struct RevealArgs {
    #[command(flatten)]
    subnet: Subnet,
    /// The mechanism, if the subnet has several
    #[arg(long, visible_alias = "mechid", alias = "mecid", default_value_t = 0)]
    mechanism: u8,
    /// The committed UIDs; needed only if the commit was made on another computer [default: the stored UIDs]
    #[arg(long, value_delimiter = ',', requires_all = ["weights", "salt"])]
    uids: Vec<String>,
    /// A score for each UID, as committed
    #[arg(long, value_delimiter = ',', requires = "uids", value_parser = score)]
    weights: Vec<f64>,
    /// The salt of the hash, as comma-separated numbers
    #[arg(long, value_delimiter = ',', requires = "uids", value_name = "NUMBER")]
    salt: Vec<u16>,
    /// The version of the validator's scoring code, as committed
    #[arg(long, default_value_t = 0)]
    version_key: u64,
}

impl RevealArgs {
    /// Builds the secret from the arguments. Returns `None` if the arguments contain no weights.
    pub(super) fn secret(self, signer: AccountId) -> Option<Result<Secret, ApiError>> {
        let RevealArgs { subnet, mechanism, uids, weights, salt, version_key } = self;
        let is_given = !uids.is_empty();
        let weights = Weights { subnet, mechanism: Some(mechanism), uids, weights, version_key };

        is_given.then(|| Secret::new(&weights, signer, salt))
    }
}

async fn reveal(session: &Session, mut args: RevealArgs, signer: AccountId) -> Plan {
    let netuid = args.subnet.netuid();
    let mechanism = args.mechanism;
    find_uids(session, netuid, &mut args.uids).await?;

    // Weights on the command line take the place of a stored secret.
    if let Some(secret) = args.secret(signer) {
        return Ok(secret?.into_call().into());
    }

    let commits = session.client.commits(netuid, mechanism, Some(&signer)).await?;
    let all = due_secrets(&commits)?;
    let newest_valid = valid(session, &all, signer).await?.pop();
    let (secret, file) = newest_valid.ok_or(CallError::NoWeightsCommitFound)?;

    // Revealing a commit drops all older ones, so their files can be removed too.
    let mut revealed: Vec<PathBuf> =
        all.into_iter().map(|(_, file)| file).take_while(|older| *older != file).collect();
    if !revealed.is_empty() {
        session
            .output
            .note(format!("revealing the newest valid commit; older commits dropped: {}", revealed.len()));
    }
    revealed.push(file);

    Ok(PlannedCall { revealed, ..secret.into_call().into() })
}

async fn reveal_all(session: &Session, subnet: Subnet, signer: AccountId) -> Plan {
    let netuid = subnet.netuid();
    let all = due_secrets(&session.client.commits(netuid, 0, Some(&signer)).await?)?;
    let (secrets, revealed): (Vec<Secret>, _) = valid(session, &all, signer).await?.into_iter().unzip();

    let reveals = secrets.into_iter().map(Secret::into_reveal).collect();
    Ok(PlannedCall { revealed, ..Call::BatchRevealWeights { netuid, reveals }.into() })
}

/// Returns the secrets whose weights the chain would accept. If there are no such secrets, returns the chain's error
/// for the newest secret.
async fn valid(
    session: &Session,
    all: &[(Secret, PathBuf)],
    signer: AccountId,
) -> Result<Vec<(Secret, PathBuf)>, ApiError> {
    let mut valid = Vec::new();
    for (number, (secret, file)) in (1..).zip(all) {
        match secret.refusal(session, signer).await? {
            None => valid.push((secret.clone(), file.clone())),
            Some(error) if number == all.len() && valid.is_empty() => return Err(error),
            Some(error) => {
                session.output.warn(format!("warning: skipping commit {number} of {}: {error}", all.len()));
            }
        }
    }
    Ok(valid)
}

/// Reads the secrets of all commits that can be revealed now, oldest first. Fails if there is none.
fn due_secrets(commits: &proto::Commits) -> Result<Vec<(Secret, PathBuf)>, ApiError> {
    let found = due(commits)?.into_iter().filter_map(|hash| Secret::find(&hash).transpose());
    let found: Vec<_> = found.collect::<Result<_, ApiError>>()?;
    if found.is_empty() {
        let hint = "Pass the committed values with --uids, --weights, --salt and --version-key.";
        let sentence = "the committed weights are not stored on this computer";
        return Err(ApiError::named(Code::NotFound, ErrorName::UnknownSecret, sentence, hint));
    }
    Ok(found)
}

/// The hashes of all commits that can be revealed now. If there are none, the error says why.
pub(super) fn due(commits: &proto::Commits) -> Result<Vec<Hash>, ApiError> {
    let reveal_epoch = |commit: &proto::HashCommit| commit.epoch.saturating_add(commits.reveal_period);
    let due = commits.by_hash.iter().filter(|commit| reveal_epoch(commit) == commits.epoch);
    let hashes: Vec<Hash> = due.filter_map(|commit| Hash::from_hex(&commit.hash)).collect();
    if !hashes.is_empty() {
        return Ok(hashes);
    }

    // In order: a commit is due later, the chain will reveal the commits itself, they have expired, or none exists.
    Err(match commits.by_hash.iter().map(reveal_epoch).filter(|epoch| *epoch > commits.epoch).min() {
        Some(epoch) => {
            let sentence = format!(
                "the next commit can be revealed in epoch {epoch}; the current epoch is {}",
                commits.epoch
            );
            let warp =
                pastable(format!("taonet dev warp --epochs {} -u {}", epoch - commits.epoch, commits.netuid));
            let hint =
                &format!("Wait for that epoch. On a development network, run `{warp}`, then try again.");
            ApiError::named(Code::TooEarly, ErrorName::Call(CallError::RevealTooEarly), sentence, hint)
        }
        None if !commits.timelocked.is_empty() => {
            let sentence = "the hotkey's pending commits are time-locked";
            let hint = "No action is needed: the chain reveals them automatically.";
            ApiError::named(Code::NotFound, ErrorName::Call(CallError::NoWeightsCommitFound), sentence, hint)
        }
        None if !commits.by_hash.is_empty() => {
            let last = commits.by_hash.iter().map(reveal_epoch).max().unwrap_or(0);
            let now = commits.epoch;
            let sentence =
                format!("the last commit expired at the end of epoch {last}; the current epoch is {now}");
            let remedy = "Commit again, or use `taonet weights set`, which needs no manual reveal.".into();
            ApiError { sentence, remedy, ..CallError::ExpiredWeightCommit.into() }
        }
        None => {
            let hint = "Sign with the hotkey that made the commit (-k). To commit, see `taonet weights commit --help`.";
            ApiError::named(
                Code::NotFound,
                ErrorName::Call(CallError::NoWeightsCommitFound),
                "the hotkey has no pending commit",
                hint,
            )
        }
    })
}

#[derive(Args)]
pub(super) struct Timelocked {
    #[command(flatten)]
    weights: Weights,
    /// The first block at which the weights can be decrypted [default: the block at which they take effect]
    #[arg(long, value_name = "HEIGHT")]
    round: Option<u64>,
}

impl Timelocked {
    /// Builds the call with the encrypted weights. `round` is the default height at which the chain can decrypt them;
    /// the option `--round` overrides it.
    pub(super) fn encrypt(
        self,
        signer: AccountId,
        genesis: &Hash,
        round: u64,
        entropy: &[u8; 32],
    ) -> Result<Call, ApiError> {
        let uids = self.weights.uids()?;
        let values = self.weights.values()?;
        let round = self.round.unwrap_or(round);
        let Weights { subnet, mechanism, version_key, .. } = self.weights;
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

async fn commit_timelocked(session: &Session, mut args: Timelocked, signer: AccountId) -> Plan {
    let client = &session.client;
    let netuid = args.weights.subnet.netuid();
    args.weights.prepare_commit(session, signer).await?;

    let genesis = Hash::from_hex(&client.status().await?.genesis).ok_or_else(|| {
        let hint = "Check that the node has the same version as this program.";
        ApiError::invalid("failed to read the node's genesis hash", hint)
    })?;
    let round = session.read(move |state, height| roles::reveal_round(state, height, netuid)).await?;
    let round = round.ok_or(CallError::CommitRevealDisabled)?;

    let opens = args.round.unwrap_or(0).max(round);
    session
        .output
        .note(format!("subnet {netuid} uses commit-reveal: the weights will be revealed in block {opens}"));
    Ok(args.encrypt(signer, &genesis, round, &keys::entropy()?)?.into())
}
