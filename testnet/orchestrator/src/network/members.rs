//! Adds nodes and neurons to a running network, and removes them.
//!
//! `nodes.rs` and `neurons.rs` add the members, and have the steps of `Members::remove`. This file has what they
//! share: `take_turn`, and `Chain`, which funds accounts and sends transactions.
//!
//! `take_turn` replaces the whole record, so indexes and unwritten changes from before it are void. A command that has
//! its turn must use `Chain::in_turn`. With `Chain::of`, mining would wait for the lock that the command itself holds.
//!
//! Rules:
//! 1. The chain learns of a change through ordinary transactions. If blocks are made by hand, their blocks are mined.
//! 2. A development network mints the TAO that a newcomer needs. On another network, Alice pays.
//! 3. Only one change happens at a time: each waits for its *turn* (the network's lock), and then reads the record
//!    again.
//! 4. No node is removed before another one has all its blocks.

pub mod deregistration;
pub mod elections;
mod loopback;
mod neurons;
mod nodes;

pub use neurons::{AddedNeuron, NewNeuron};

use super::{
    Running,
    blocks::time::TimeControl,
    faults::neuron_links::ports,
    health::{Health, with_quorum},
    node::{self, failure, system_failure},
    plan::Preset,
    process::Process,
    process_manager::ProcessManager,
    stored::{
        folders::check_name,
        names::spelled,
        record::{NetworkRecord, NodeRecord},
        record_cache,
        turn::Turn,
    },
};
use elections::OnWait;
use std::{
    sync::{Arc, Weak},
    time::Duration,
};
use taonet_api::{
    ApiError, Client, ErrorName,
    proto::{Production, mine_request::Until},
    secrets::parse_secret,
};
use taonet_chain::{AccountId, Call, Code, SigningKey, keys::DEV_ACCOUNTS};
use taonet_simulator::scenario::read::lints::other_meaning;
use taonet_subnets::amount::Tao;
use tokio::time::timeout;

/// What a newcomer gets beyond its needs: the balance of a participant in a network file.
const BALANCE: Tao = Tao::whole(1_000);

/// Enough for the fees of a few transactions.
const FEES: Tao = Tao::whole(1);

/// How many slots a transaction may take, in addition to [`node::TIMEOUT`].
const SLOTS: u64 = 4;

/// Changes which nodes and neurons a network has, and starts or stops their processes.
struct Members<'r> {
    record: &'r mut NetworkRecord,
}

impl Members<'_> {
    fn of(record: &mut NetworkRecord) -> Members<'_> {
        Members { record }
    }

    /// Checks that these members exist, and that another node has their blocks.
    async fn check_removal(&self, names: &[&str]) -> Result<(), ApiError> {
        if let Some(name) = names.iter().find(|name| self.record.member_names().all(|known| known != **name))
        {
            let known: Vec<&str> = self.record.member_names().collect();
            let sentence = format!("the network {} has no node or neuron {name}", self.record.id);
            return Err(ApiError::not_found(sentence, &format!("Specify one of: {}", known.join(" "))));
        }

        if self.record.nodes.iter().all(|node| names.contains(&node.name.as_str())) {
            let remedy = "Add another node first with `taonet net add --authority`, or delete the network \
                with `taonet down`.";
            return Err(ApiError::invalid("a network needs at least one node", remedy));
        }

        self.record.keep_chain_without(names).await
    }

    async fn remove(&mut self, names: &[&str], on_wait: OnWait<'_>) -> Result<(), ApiError> {
        let turn = self.record.take_turn("removing nodes or neurons").await?;

        // Save the blocks and give up the seats first, so that nothing is deleted if that fails.
        self.check_removal(names).await?;
        let turn = self.dismiss_nodes(names, turn, on_wait).await?;

        // Other commands may have changed the network before the election.
        self.check_removal(names).await?;

        for name in names {
            if let Some(index) = self.record.neurons.iter().position(|neuron| neuron.name == *name) {
                self.remove_neuron(index)?;
            } else if let Some(index) = self.record.nodes.iter().position(|node| node.name == *name) {
                self.remove_node(index, &turn).await?;
            }
        }

        ports::refresh(self.record).await
    }

    fn check_new_name(&self, name: &str) -> Result<(), ApiError> {
        check_name(name).map_err(|why| ApiError::invalid(why, "Choose another name."))?;
        if let Some(meaning) = other_meaning(name, 0) {
            return Err(ApiError::invalid(
                format!("the name `{name}` would be mistaken for {meaning}"),
                "Choose another name.",
            ));
        }

        // The folders of macOS ignore case.
        if let Some(name) = self.record.member_names().find(|known| known.eq_ignore_ascii_case(name)) {
            let remedy = format!("Choose another name, or remove the old one: taonet net remove {name}");
            return Err(ApiError::invalid(format!("{} already has {name}", self.record.id), &remedy));
        }
        Ok(())
    }
}

impl NetworkRecord {
    /// Starts another node, and waits until it follows the chain. By default it is named `n` and its number.
    ///
    /// # Errors
    /// Fails if the name is taken, no node runs, or the new node does not start.
    pub async fn add_node(&mut self, name: Option<&str>) -> Result<NodeRecord, ApiError> {
        Members::of(self).add_node(name).await
    }

    /// Gives a node a seat in the authority set, or takes it away. Returns when the change has happened, and
    /// calls `on_wait` before it waits for an election.
    ///
    /// # Errors
    /// Fails if the chain refuses the change, or makes no blocks.
    pub async fn set_authority(
        &mut self,
        name: &str,
        wanted: bool,
        on_wait: OnWait<'_>,
    ) -> Result<(), ApiError> {
        Box::pin(Members::of(self).set_authority(name, wanted, on_wait)).await
    }

    /// Registers a miner or a validator, starts it, and waits until it works.
    ///
    /// # Errors
    /// Fails if the name is taken, the chain refuses the registration, or the program fails.
    pub async fn add_neuron(&mut self, new: &NewNeuron) -> Result<AddedNeuron, ApiError> {
        Members::of(self).add_neuron(new).await
    }

    /// Stops nodes or neurons, and deletes their folders. A neuron keeps its UID until another takes it. Calls
    /// `on_wait` before it waits for an election.
    ///
    /// # Errors
    /// Fails before anything changes if a name is unknown, or no node or too few authorities would remain. Fails before
    /// anything is deleted if an authority cannot leave its seat.
    pub async fn remove(&mut self, names: &[&str], on_wait: OnWait<'_>) -> Result<(), ApiError> {
        Box::pin(Members::of(self).remove(names, on_wait)).await
    }

    /// Reads the record again if another command has added or removed a node or a neuron. Returns whether one has.
    pub fn find_members(&mut self) -> bool {
        let Ok(stored) = NetworkRecord::read(&self.dir) else { return false };
        if stored.member_names().eq(self.member_names()) {
            return false;
        }

        self.adopt(stored);
        true
    }

    /// Replaces this record with one that was read from disk, but keeps what only this process knows.
    fn adopt(&mut self, read: NetworkRecord) {
        let old = std::mem::replace(self, read);
        self.binary = old.binary;
        ProcessManager::of(self).find();

        // A process that will detach the network holds the lock too, but nothing ends with it.
        if self.supervisor == Some(Process::this()) {
            self.supervisor = old.supervisor;
        }
    }

    /// Waits for the network's lock, and then reads the record again, because the previous holder may have changed it.
    /// `work` completes the sentence "another command is …".
    pub async fn take_turn(&mut self, work: &str) -> Result<Arc<Turn>, ApiError> {
        let turn = Turn::take(&self.dir, work).await?;
        self.read_again()?;
        Ok(Arc::new(turn))
    }

    pub(super) fn read_again(&mut self) -> Result<(), ApiError> {
        if let Some(current) = record_cache::of_network(&self.dir) {
            *self = NetworkRecord { binary: self.binary.clone(), ..current };
            return Ok(());
        }

        let read = NetworkRecord::read(&self.dir);
        self.adopt(read.map_err(|error| system_failure("failed to read the network's folder", &error))?);
        Ok(())
    }

    /// What to do about a network that is stopped.
    pub fn how_to_resume(&self) -> String {
        format!("Resume it with `taonet up -d --name {}`.", self.id)
    }
}

impl Running {
    /// Adds a node, as [`NetworkRecord::add_node`] does, and makes it an authority if that is asked for.
    ///
    /// # Errors
    /// Fails if the node does not start, or does not get its seat.
    pub async fn add_node(&mut self, name: Option<&str>, as_authority: bool) -> Result<(), ApiError> {
        let added = self.record.add_node(name).await?;
        self.nodes.push(node::connect(&added).await?);
        if as_authority { self.record.set_authority(&added.name, true, &drop).await } else { Ok(()) }
    }
}

/// The sr25519 or ed25519 key of a URI.
fn signing_key(uri: &str, of_sdk: bool) -> Result<SigningKey, ApiError> {
    parse_secret(&spelled(uri, of_sdk)).map_err(|error| failure(uri, error))
}

/// Adds to an error that the change has been sent already.
fn stays_pending(error: ApiError) -> ApiError {
    let sentence = format!("{}; the change has been sent, and may still take effect", error.sentence);
    ApiError { sentence, ..error }
}

/// The connection through which a change reaches the chain.
struct Chain {
    record: NetworkRecord,
    client: Client,
    is_dev: bool,
    /// The network's lock, if the command has it. The reference is weak, so that the command can release the lock
    /// early.
    turn: Weak<Turn>,
}

impl Chain {
    /// Like [`Chain::of`], for a command that has its turn.
    async fn in_turn(record: &NetworkRecord, turn: &Arc<Turn>) -> Result<Chain, ApiError> {
        Ok(Chain { turn: Arc::downgrade(turn), ..Chain::of(record).await? })
    }

    /// Connects to the first running node that is not cut off.
    async fn of(record: &NetworkRecord) -> Result<Chain, ApiError> {
        let Some(node) = record.leading_node().await else {
            let sentence = format!("no node of {} is running", record.id);
            return Err(ApiError::named(
                Code::NotFound,
                ErrorName::NetworkDown,
                sentence,
                &record.how_to_resume(),
            ));
        };

        if let Some(error) = Health::of(record).await.missed_revert {
            return Err(error);
        }

        let client = node.connect().await?;
        Ok(Chain { record: record.clone(), is_dev: client.status().await?.dev, client, turn: Weak::new() })
    }

    async fn production(&self) -> Result<Production, ApiError> {
        Ok(if self.is_dev { self.client.control().await?.production() } else { Production::Interval })
    }

    fn alice(&self) -> Result<SigningKey, ApiError> {
        signing_key(DEV_ACCOUNTS[0], self.record.preset == Preset::Localnet.name())
    }

    /// Makes sure that each account can pay its amount. A development network mints the TAO; elsewhere Alice sends it.
    /// Returns what the first account was given.
    async fn fund(&self, needs: &[(AccountId, Tao)]) -> Result<Tao, ApiError> {
        let mut calls = Vec::new();
        let mut given = None;
        for &(account, need) in needs {
            let balance = Tao::new(self.client.account(&account).await?.balance);
            let amount = if balance < need.saturating_add(FEES) {
                need.saturating_add(BALANCE).saturating_sub(balance)
            } else {
                Tao::ZERO
            };
            given.get_or_insert(amount);

            if amount.is_zero() {
                continue;
            }
            calls.push(if self.is_dev {
                Call::DevFund { account, amount }
            } else {
                Call::Transfer { to: account, amount }
            });
        }

        self.send(self.alice()?, calls).await?;
        Ok(given.unwrap_or_default())
    }

    /// Signs and submits calls, mines a block if blocks are manual, and waits until the calls have succeeded.
    async fn send(&self, key: SigningKey, calls: Vec<Call>) -> Result<(), ApiError> {
        if calls.is_empty() {
            return Ok(());
        }

        let is_manual = self.production().await? == Production::Manual;
        // A transaction that waits for a quorum would take effect long after the command has failed.
        if !is_manual
            && let Some(error) = Box::pin(Health::of(&self.record)).await.why_cut_off(self.client.address())
        {
            return Err(error);
        }

        let signer = self.client.signer(key);
        let mut submitted = Vec::new();
        for call in calls {
            submitted.push(signer.submit(call).await?);
        }

        if is_manual {
            self.while_held(async |control| control.mine_step(1).await.map(drop))
                .await
                .map_err(stays_pending)?;
        }

        let limit = node::TIMEOUT + Duration::from_millis(SLOTS * self.record.slot_ms);
        for transaction in submitted {
            self.wait(limit, self.client.wait_for_transaction(&transaction.id, transaction.wait_until))
                .await
                .map_err(stays_pending)?
                .into_result()?;
        }
        Ok(())
    }

    /// Skips blocks, as a warp does.
    async fn mine(&self, blocks: u64) -> Result<(), ApiError> {
        self.while_held(async |control| {
            let mined = control.mine(Until::Blocks(blocks), |_| {}).await?;
            control.wait_for_all(mined.height, TimeControl::time_limit(blocks), |_| {}).await
        })
        .await
    }

    /// Mines on the node that has the transactions, and restores the way in which blocks are made.
    async fn while_held(
        &self,
        mine: impl AsyncFnOnce(&TimeControl) -> Result<(), ApiError>,
    ) -> Result<(), ApiError> {
        let control = TimeControl { turn: self.turn.clone(), ..TimeControl::of(&self.record).await? };
        let control = control.on_quorum_side(&self.record).await?;
        let holding = control.will_restore().await?;

        let mined = async {
            control.hold().await?;
            mine(&control).await
        };

        // Restore the mode even if mining has failed.
        let mined = mined.await;
        control.release(holding.mode).await.and(mined)
    }

    /// Waits for something that needs blocks.
    async fn wait<T>(
        &self,
        limit: Duration,
        work: impl Future<Output = Result<T, ApiError>>,
    ) -> Result<T, ApiError> {
        if let Ok(done) = timeout(limit, with_quorum(&self.record.dir, &[&self.client], work)).await {
            return done;
        }

        let quorum = Health::of(&self.record).await.quorum();
        Err(failure("the network", format!("no block was produced within {limit:?}: {quorum}")))
    }
}
