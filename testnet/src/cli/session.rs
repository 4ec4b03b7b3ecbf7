//! Running commands that talk to a node: connecting, signing, submitting and waiting.

use super::{
    commands::{Action, ChainCommand},
    keys, networks, screens,
    transactions::Secret,
    ui::{EXIT_INTERRUPTED, Outcome, Output, block_on, reader_gone},
};
use clap::{ArgMatches, Args};
use std::{
    cell::OnceCell,
    fs,
    io::{self, IsTerminal, Write},
    path::PathBuf,
    process::ExitCode,
    rc::Rc,
};
use taonet_chain::{AccountId, Call, Code, Hash, Keypair, ledger::subnets::ROOT};
use taonet_node::{
    ApiError, Client, Signer,
    cli::Global,
    client::Submitted,
    proto::{ExecutedTransaction, Production, Status, SubmitTransactionReply},
};

/// The account that signs on development networks if no key is given.
const DEFAULT_KEY: &str = "//Alice";

/// A connection to a node, and how the command prints and signs.
pub(super) struct Session {
    pub(super) client: Client,
    pub(super) output: Output,
    /// Sign without asking.
    yes: bool,
    /// Make the next block where blocks are made manually.
    makes_blocks: bool,
    /// The transaction that the command waits for.
    submitted: Rc<OnceCell<Hash>>,
}

/// How a transaction is signed and sent.
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "Signing")]
pub(super) struct Signing {
    /// The key that signs: a name, //URI, seed or file [default: the key of the neuron that runs this program; on
    /// development networks //Alice]
    #[arg(
        long,
        short,
        alias = "wallet-name",
        value_name = "KEY",
        env = "TAONET_KEY",
        hide_env_values = true
    )]
    key: Option<String>,
    /// Show what would happen on the current state, without sending the transaction
    #[arg(long)]
    dry_run: bool,
    /// Do not wait until the transaction is executed
    #[arg(long, conflicts_with = "wait")]
    no_wait: bool,
    /// Wait until the transaction is executed (the default)
    #[arg(long, visible_alias = "wait-for-inclusion", alias = "wait-for-finalization", hide = true)]
    wait: bool,
}

/// A call, and the secrets that belong to it.
#[derive(Debug)]
pub(super) struct Plan {
    pub(super) call: Call,
    /// Stored before the call is submitted.
    pub(super) secret: Option<Secret>,
    /// Files that are removed once the call is executed.
    pub(super) revealed: Vec<PathBuf>,
}

impl From<Call> for Plan {
    fn from(call: Call) -> Plan {
        Plan { call, secret: None, revealed: Vec::new() }
    }
}

/// Runs a command. Ctrl-C ends it, which is a success only for a query.
pub(super) fn run(
    command: &ChainCommand,
    matches: &ArgMatches,
    global: &Global,
    makes_blocks: bool,
) -> Outcome {
    let output = Output::from(global);
    let submitted = Rc::new(OnceCell::new());
    let work = async {
        if let Action::Local(run) = &command.action {
            return run(output, matches);
        }
        let client = global.access.connect(&networks::address(global)?).await?;
        let submitted = Rc::clone(&submitted);
        let session = Session { client, output, yes: global.yes, makes_blocks, submitted };
        match &command.action {
            Action::Query(run) => run(&session, matches).await,
            _ => session.sign(command, matches).await,
        }
    };
    let interrupted = async {
        if let Action::Query(_) = command.action {
            tokio::select! {
                _ = tokio::signal::ctrl_c() => {}
                () = reader_gone() => {}
            }
            return ExitCode::SUCCESS;
        }
        let _ = tokio::signal::ctrl_c().await;
        if let Some(id) = submitted.get() {
            let reply = SubmitTransactionReply { id: id.to_string() };
            let text =
                "stopped waiting: the transaction is submitted and will be executed with the next block";
            output.result(&reply, || format!("{text}\n  taonet query tx {id}"));
        }
        ExitCode::from(EXIT_INTERRUPTED)
    };
    block_on(async {
        tokio::select! {
            result = work => Ok(result.map(|()| ExitCode::SUCCESS)?),
            code = interrupted => Ok(code),
        }
    })
}

/// The key that the user named, or else the default one.
pub(super) fn signing_key(
    named: Option<String>,
    status: &Status,
    output: Output,
) -> Result<Keypair, ApiError> {
    match named.or_else(keys::of_neuron) {
        Some(text) => keys::key(&text),
        None if status.dev => {
            output.note(format!("signing with the development key {DEFAULT_KEY} (change it with --key)"));
            keys::key(DEFAULT_KEY)
        }
        None => Err(ApiError::invalid("no key to sign with", "Pass one with --key or in TAONET_KEY.")),
    }
}

/// Asks before signing, except on development networks.
pub(super) fn confirm(yes: bool, what: &str, status: &Status) -> Result<(), ApiError> {
    if yes || status.dev {
        return Ok(());
    }
    let not_confirmed = |sentence| {
        let hint = "Use --yes to sign without confirmation.";
        ApiError::new(Code::PolicyViolation, "NotConfirmed", sentence, hint)
    };
    if !io::stdin().is_terminal() {
        return Err(not_confirmed("not a development network, and no terminal to ask for confirmation"));
    }
    let _ = write!(io::stderr(), "{what}\nSign this on the network {}? [y/N] ", status.network);
    let mut answer = String::new();
    let _ = io::stdin().read_line(&mut answer);
    if matches!(answer.trim(), "y" | "Y" | "yes") { Ok(()) } else { Err(not_confirmed("not signed")) }
}

impl Session {
    /// The call of a command for a signer.
    pub(super) async fn plan(
        &self,
        command: &ChainCommand,
        matches: &ArgMatches,
        signer: AccountId,
    ) -> Result<Plan, ApiError> {
        match &command.action {
            Action::Call(call) => Ok(call(matches, signer)?.into()),
            Action::Plan(plan) => plan(self, matches, signer).await,
            Action::Local(_) | Action::Query(_) => {
                Err(ApiError::invalid("not a transaction", "See `taonet tx`."))
            }
        }
    }

    /// Signs and submits the transaction of a command, and prints the result.
    async fn sign(&self, command: &ChainCommand, matches: &ArgMatches) -> Result<(), ApiError> {
        let signing: Signing = super::commands::read(matches)?;
        let status = self.client.status().await?;
        let key = signing_key(signing.key.clone(), &status, self.output)?;
        let Plan { call, secret, revealed } = self.plan(command, matches, key.account()).await?;
        self.warn_of_lost_dividends(&key.account(), &call).await?;
        let signer = self.client.signer(key);
        if signing.dry_run {
            return self.dry_run(&signer, call).await;
        }
        confirm(self.yes, &format!("{} by {}", call.name(), signer.account()), &status)?;
        let stored = secret.as_ref().map(Secret::store).transpose()?.flatten();
        // A leftover file does no harm, because no commit has its name.
        let remove = || stored.iter().for_each(|file| drop(fs::remove_file(file)));
        let submitted = signer.submit(call).await.inspect_err(|error| {
            // The node may have accepted the call before the connection was lost.
            if !matches!(error.code, Code::Unknown | Code::Internal) {
                remove();
            }
        })?;
        if let Some(file) = &stored {
            self.output.note(format!("stored until it is revealed: {}", file.display()));
        }
        if signing.no_wait {
            let reply = SubmitTransactionReply { id: submitted.id.to_string() };
            self.output
                .result(&reply, || format!("submitted; see the result with\n  taonet query tx {}", reply.id));
            return Ok(());
        }
        let executed = self.wait(submitted, &status).await?.into_result();
        let executed = executed.inspect_err(|_| remove())?;
        for file in revealed {
            // What was revealed is public, so a leftover file does no harm.
            let _ = fs::remove_file(file);
        }
        self.output.result(&executed, || screens::executed(&executed));
        Ok(())
    }

    async fn dry_run(&self, signer: &Signer, call: Call) -> Result<(), ApiError> {
        let transaction = signer.sign(call).await?;
        let forecast = self.client.dry_run(&transaction).await?;
        if let Some(error) = forecast.error.clone() {
            return Err(error.into());
        }
        self.output.result(&forecast, || screens::forecast(transaction.body.call.name(), &forecast));
        Ok(())
    }

    /// Waits until a transaction is executed. Where blocks are made manually, it makes one or tells the user to.
    async fn wait(&self, submitted: Submitted, status: &Status) -> Result<ExecutedTransaction, ApiError> {
        let _ = self.submitted.set(submitted.id);
        let control = if status.dev { self.client.control().await.ok() } else { None };
        let no_block_comes =
            control.is_some_and(|now| now.production() == Production::Manual && now.horizon <= now.height);
        if no_block_comes && self.makes_blocks {
            super::dev::make_block(self.client.address()).await?;
        } else if no_block_comes {
            self.output.warn("blocks are made manually: run `taonet dev mine 1` in another window");
        }
        self.client.wait_for_transaction(&submitted.id, submitted.valid_until).await
    }

    /// Warns a signer who takes stake out of root before claiming its dividends.
    async fn warn_of_lost_dividends(&self, signer: &AccountId, call: &Call) -> Result<(), ApiError> {
        let leaves_root = match call {
            Call::RemoveStake { netuid, .. }
            | Call::RemoveStakeLimit { netuid, .. }
            | Call::RemoveStakeFullLimit { netuid, .. }
            | Call::MoveStake { origin_netuid: netuid, .. }
            | Call::TransferStake { origin_netuid: netuid, .. }
            | Call::SwapStake { origin_netuid: netuid, .. }
            | Call::SwapStakeLimit { origin_netuid: netuid, .. } => *netuid == ROOT,
            Call::UnstakeAll { .. } => true,
            _ => false,
        };
        if !leaves_root || self.parameter(None, "payout_rule").await? == "fair" {
            return Ok(());
        }
        let stakes = self.client.account(signer).await?.stakes;
        let claimable = stakes.iter().filter(|stake| stake.claimable > 0);
        let mut netuids: Vec<String> = claimable.map(|stake| stake.netuid.to_string()).collect();
        netuids.dedup();
        if !netuids.is_empty() {
            self.output.note(format!(
                "warning: unclaimed root dividends are lost when stake leaves root. Claim those of these subnets \
                 first (`taonet root claim`): {}",
                netuids.join(", ")
            ));
        }
        Ok(())
    }

    /// The value of a parameter of a subnet, or of the network.
    pub(super) async fn parameter(&self, netuid: Option<u16>, name: &str) -> Result<String, ApiError> {
        let parameters = self.client.parameters(netuid).await?.parameters;
        let found = parameters.into_iter().find(|parameter| parameter.name == name);
        found.map(|parameter| parameter.value).ok_or_else(|| {
            let hint = "Check that the node has the same version as this program.";
            ApiError::not_found(format!("the node does not know the parameter `{name}`"), hint)
        })
    }
}
