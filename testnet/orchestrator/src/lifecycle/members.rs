//! Adds nodes and neurons to a running network, and removes them.
//!
//! `nodes.rs` and `neurons.rs` add the members, and have the steps of `Members::remove`. This file has what they share:
//! `Chain`, which funds accounts and sends transactions.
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
pub(super) mod elections;
pub(super) mod loopback;
mod neurons;
mod nodes;

pub use neurons::{AddedNeuron, NewNeuron};

use crate::{
    base::failure,
    control::{Then, TimeControl},
    disk::{NetworkRecord, Turn, check_name, names::spelled},
    launch::neuron_ports,
    observe::{Health, connect_to, health::with_quorum, leading_node, longest_chain, node},
};
use elections::OnWait;
use std::{
    sync::{Arc, Weak},
    time::Duration,
};
use taonet_api::{ApiError, Client, ErrorName, proto::Production, secrets::parse_secret};
use taonet_chain::{AccountId, Call, Code, SigningKey, keys::DEV_ACCOUNTS};
use taonet_simulator::{network_file::Preset, scenario::read::lints::other_meaning};
use taonet_subnets::amount::Tao;
use tokio::time::timeout;

/// What a newcomer gets beyond its needs: the balance of a participant in a network file.
const BALANCE: Tao = Tao::whole(1_000);

/// Enough for the fees of a few transactions.
const FEES: Tao = Tao::whole(1);

/// How many slots a transaction may take, in addition to [`node::TIMEOUT`].
const SLOTS: u64 = 4;

/// Changes which nodes and neurons a network has, and starts or stops their processes.
pub struct Members<'r> {
    record: &'r mut NetworkRecord,
}

impl Members<'_> {
    pub fn of(record: &mut NetworkRecord) -> Members<'_> {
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

        if let Some(service) =
            self.record.services.iter().find(|service| names.contains(&service.name.as_str()))
        {
            let name = &service.name;
            let sentence = format!("{name} is a service, and only the network file adds and removes those");
            return Err(ApiError::invalid(sentence, &format!("Stop it with `taonet kill {name}`.")));
        }

        if self.record.nodes.iter().all(|node| names.contains(&node.name.as_str())) {
            let remedy = "Add another node first with `taonet net add --authority`, or delete the network \
                with `taonet down`.";
            return Err(ApiError::invalid("a network needs at least one node", remedy));
        }

        longest_chain::keep_chain_without(self.record, names).await
    }

    /// Stops nodes or neurons, and deletes their folders. A neuron keeps its UID until another takes it. Calls
    /// `on_wait` before it waits for an election.
    ///
    /// # Errors
    /// Fails before anything changes if a name is unknown, or no node or too few authorities would remain. Fails before
    /// anything is deleted if an authority cannot leave its seat.
    pub async fn remove(&mut self, names: &[&str], on_wait: OnWait<'_>) -> Result<(), ApiError> {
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

        neuron_ports::refresh(self.record).await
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

/// The sr25519 or ed25519 key of a URI.
fn signing_key(uri: &str, of_sdk: bool) -> Result<SigningKey, ApiError> {
    parse_secret(&spelled(uri, of_sdk)).map_err(|error| failure(uri, error))
}

/// Adds to an error that the change has been sent already.
fn stays_pending(error: ApiError) -> ApiError {
    let sentence = format!("{}; the change has been sent, and may still take effect", error.sentence);
    ApiError { sentence, ..error }
}

/// Mines blocks, and restores the way in which blocks are made.
async fn mine(control: &TimeControl, blocks: u64) -> Result<(), ApiError> {
    control.paused(Then::Restore, async |paused| paused.mine_everywhere(blocks).await.map(drop)).await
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
        let Some(node) = leading_node(record).await else {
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

        let client = connect_to(node).await?;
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
            let mined = async { mine(&self.time_control().await?.without_renewals(), 1).await };
            mined.await.map_err(stays_pending)?;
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
        mine(&self.time_control().await?, blocks).await
    }

    /// Controls the node that has the transactions, and those on its side.
    async fn time_control(&self) -> Result<TimeControl, ApiError> {
        let control = TimeControl { turn: self.turn.clone(), ..TimeControl::of(&self.record).await? };
        control.on_quorum_side(&self.record).await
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
