//! Transactions for parameters, authorities, governance, safe mode, guards and development networks.
//!
//! In `tx(name, |arguments, signer, names| …)`, the closure builds the call, and `signing.rs` signs and sends it. The
//! type of `arguments` is the clap struct with the command's options. `plan_tx` is for a command that must query the
//! node first. The command is `taonet tx NAME`, `|` separates aliases, and `also` adds full names in other groups.
//!
//! `propose`, `dev impersonate` and two commands in `proxies.rs` take another transaction after `--`. `inner_plan`
//! parses those words with the grammar of `taonet tx`, so every transaction command can be wrapped.

use super::arguments::Hotkey;
use crate::cli::{
    chain::{
        commands::{self, ChainCommand, plan_tx, tx, typed},
        session::{Plan, PlannedCall, Session},
    },
    input::{names::Names, parameters, spellings},
};
use clap::{Args, ValueEnum, parser::ValueSource};
use taonet_api::ApiError;
use taonet_chain::{
    AccountId, Authority, Call, ConsensusMode, Inner,
    ledger::governance::HOLDERS,
    params::{Param, ParamId},
};
use taonet_subnets::{amount::Tao, values};

/// The argument that selects the whole network instead of a subnet.
const WHOLE_NETWORK: &str = "network";

/// The commands for parameters, authorities and development networks.
pub(super) fn commands() -> Vec<ChainCommand> {
    vec![
        tx("set-param|set-hyperparameter", |SetParam { name, value, netuid }, _, names| {
            set_param(&name, &value, netuid, names)
        })
        .about("Set a parameter (signed by the subnet owner or sudo)")
        .also("hparams set"),
        tx("sudo-set-alpha-values", |AlphaValues { netuid, low, high }, _, _| {
            Ok(Call::SetAlphaValues { netuid, low, high })
        })
        .about("Set alpha_low and alpha_high for liquid alpha (signed by the subnet owner or sudo)"),
        tx("join-authorities", |hotkey: Hotkey, signer, names| {
            Ok(Call::JoinAuthorities { hotkey: hotkey.or(signer, names)? })
        })
        .about("Register a hotkey as an authority candidate (signed by the hotkey or its coldkey)")
        .also("authorities join"),
        tx("leave-authorities", |hotkey: Hotkey, signer, names| {
            Ok(Call::LeaveAuthorities { hotkey: hotkey.or(signer, names)? })
        })
        .about("Withdraw a hotkey as an authority candidate (signed by the hotkey or its coldkey)")
        .also("authorities leave"),
        tx("unjail-authority", |hotkey: Hotkey, signer, names| {
            Ok(Call::UnjailAuthority { authority: hotkey.or(signer, names)? })
        })
        .about("Unjail an authority (signed by the authority or its coldkey)")
        .also("authorities unjail"),
        tx("set-authorities", |SetAuthorities { authorities }, _, names| {
            let authorities =
                authorities.iter().map(|text| authority(text, names)).collect::<Result<_, _>>()?;
            Ok(Call::SetAuthorities { authorities })
        })
        .about("Replace the list of authorities (signed by sudo)")
        .also("authorities set"),
        tx("set-consensus-mode", |SetMode { mode }, _, _| Ok(Call::SetConsensusMode { mode }))
            .about("Set whether authorities are appointed or elected by stake (signed by sudo)")
            .also("authorities set-mode|set-consensus-mode"),
        tx("dev-fund", |Fund { account: to, amount }, _, names| {
            Ok(Call::DevFund { account: names.coldkey(&to)?, amount })
        })
        .about("Mint TAO for an account (development networks only)")
        .also("dev fund"),
        tx("dev-set-param", dev_set_param)
            .about("Set any parameter at any time (development networks only)")
            .also("dev set-param"),
        plan_tx("dev-impersonate", impersonate)
            .about("Make any call as another account, without its key (development networks only)")
            .also("dev impersonate"),
    ]
}

#[derive(Args)]
struct SetParam {
    /// The name of the parameter, as in `taonet hparams list`
    #[arg(value_name = "NAME")]
    name: String,
    /// The new value, such as 720, true, 50% or 0.5TAO
    #[arg(allow_hyphen_values = true)]
    value: String,
    /// The subnet, if the parameter belongs to a subnet
    #[arg(long, short = 'u')]
    netuid: Option<u16>,
}

/// Builds the call that sets a parameter. Fails if `netuid` does not fit the parameter's scope.
fn set_param(name: &str, value: &str, netuid: Option<u16>, names: &Names) -> Result<Call, ApiError> {
    let name = name.replace('-', "_");
    let param = parameters::find(&name, netuid, names)?;

    if matches!(param.id, ParamId::sdk_reveal_timing | ParamId::pool_claim_block) {
        let hint = "Set it under [network.params] in the network file, and start a new network.";
        return Err(ApiError::invalid(format!("`{name}` cannot be changed on a running network"), hint));
    }

    // Under the SDK's name, a parameter can have other values.
    let (_, value) = taonet_chain::params::names::own_setting(&name, value);
    let value = spellings::parameter(param, value)?;
    if param.id == ParamId::restrict_dev {
        return Ok(Call::DevRestrict { enabled: value != 0 });
    }
    Ok(Call::SetParam { netuid, param: param.id, value })
}

#[derive(Args)]
struct AlphaValues {
    /// The subnet
    #[arg(long, short = 'u')]
    netuid: u16,
    /// The lowest bond update rate: 0.7, 70%, or an integer where 65535 means 1
    #[arg(long, value_parser = bond_rate)]
    low: u16,
    /// The highest bond update rate
    #[arg(long, value_parser = bond_rate)]
    high: u16,
}

/// Parses a rate of liquid alpha as a value of `alpha_low`, which has the same unit as `alpha_high`.
fn bond_rate(text: &str) -> Result<u16, taonet_subnets::Error> {
    let rate = Param::by_id(ParamId::alpha_low).map(|param| param.read(text)).transpose()?;
    rate.and_then(|rate| u16::try_from(rate).ok())
        .ok_or_else(|| taonet_subnets::Error::expected("0% to 100%"))
}

#[derive(Args)]
struct SetAuthorities {
    /// An authority and its voting power, which is 1 by default; repeat the option for each authority
    #[arg(long = "authority", value_name = "ACCOUNT[=POWER]", required = true)]
    authorities: Vec<String>,
}

/// Parses `ACCOUNT[=POWER]`.
fn authority(text: &str, names: &Names) -> Result<Authority, ApiError> {
    let (name, power) = text.split_once('=').unwrap_or((text, "1"));
    let invalid =
        |_| ApiError::invalid(format!("invalid voting power `{power}`"), "Use ACCOUNT=NUMBER or ACCOUNT.");
    Ok(Authority { power: values::count(power).map_err(invalid)?, id: names.account(name)? })
}

#[derive(Args)]
struct SetMode {
    /// `authority` (governance appoints the authorities) or `stake` (they are elected by root stake)
    #[arg(value_name = "MODE")]
    mode: ConsensusMode,
}

#[derive(Args)]
struct Fund {
    /// The account
    account: String,
    /// The amount, in TAO
    amount: Tao,
}

#[derive(Args)]
struct DevSetParam {
    #[command(flatten)]
    setting: SetParam,
    /// The third argument, if the command is written as `NAME VALUE SUBNET`, `SUBNET NAME VALUE` or
    /// `network NAME VALUE`
    #[arg(hide = true, allow_negative_numbers = true, conflicts_with = "netuid")]
    third: Option<String>,
}

fn dev_set_param(
    DevSetParam { setting, third }: DevSetParam,
    _: AccountId,
    names: &Names,
) -> Result<Call, ApiError> {
    let SetParam { name, value, netuid } = match third {
        None => setting,
        Some(third) => {
            let is_subnet_last =
                parameters::named(&setting.name).is_some() && parameters::named(&setting.value).is_none();
            let [subnet, name, value] = if is_subnet_last {
                [third, setting.name, setting.value]
            } else {
                [setting.name, setting.value, third]
            };

            let netuid = if subnet == WHOLE_NETWORK {
                None
            } else {
                let invalid = |hint: String| ApiError::invalid(format!("invalid subnet `{subnet}`"), &hint);
                Some(names.subnet(&subnet).map_err(invalid)?)
            };
            SetParam { netuid, name, value }
        }
    };

    match set_param(&name, &value, netuid, names)? {
        Call::SetParam { netuid, param, value } => Ok(Call::DevSetParam { netuid, param, value }),
        call => Ok(call),
    }
}

#[derive(Args)]
pub(super) struct Impersonate {
    /// The account to act as; its key is not needed
    account: String,
    /// The transaction, in the syntax of `taonet tx`
    #[arg(last = true, required = true, value_name = "TRANSACTION")]
    words: Vec<String>,
}

async fn impersonate(session: &Session, other: Impersonate, _: AccountId) -> Plan {
    let (account, plan) = inner_plan(session, &other.words, &other.account).await?;

    let call = Inner::new(plan.call).ok_or_else(|| {
        let sentence = "`dev` commands and proposals cannot be sent as another account";
        ApiError::invalid(sentence, "Send it directly and sign it with --key.")
    })?;
    Ok(PlannedCall { call: Call::DevImpersonate { account, call }, ..plan })
}

/// Parses the command line of a wrapped transaction, and builds its call as if `actor` were the signer. Also returns
/// the account that `actor` means for this transaction.
pub(super) async fn inner_plan(
    session: &Session,
    words: &[String],
    actor: &str,
) -> Result<(AccountId, PlannedCall), ApiError> {
    let commands = super::commands();
    let line = inner_line(&commands, words, &session.names)?;
    let (command, matches) = typed(&commands, &line).ok_or_else(ApiError::stopping)?;

    let actor = session.names.actor(Some(actor), command.signer)?;
    let account = session.names.account(&actor.unwrap_or_default())?;
    Ok((account, command.plan(session, matches, account).await?))
}

/// Parses the command line of a transaction that is wrapped in `propose` or `impersonate`. Refuses options for signing,
/// such as `--key`, because they belong to the outer command.
pub(super) fn inner_line(
    commands: &[ChainCommand],
    words: &[String],
    names: &Names,
) -> Result<clap::ArgMatches, ApiError> {
    let line = commands::add_to(clap::Command::new("taonet"), commands, names);
    let words = ["taonet", "tx"].into_iter().chain(words.iter().map(String::as_str));
    let line = line.try_get_matches_from(words).map_err(|error| {
        let text = error.to_string();
        let sentence = text.lines().next().unwrap_or_default().trim_start_matches("error: ");
        ApiError::invalid(sentence, "Use the same syntax as in `taonet tx`; see `taonet tx --help`.")
    })?;

    let given = |id: &str| {
        let matches = typed(commands, &line).map(|(_, matches)| matches);
        matches.is_some_and(|matches| matches.value_source(id) == Some(ValueSource::CommandLine))
    };
    // These are the ids of the arguments of `Signing` in `signing.rs`, and the list must follow that struct.
    match ["key", "proxy_for", "tip", "dry_run", "no_wait", "wait"].iter().find(|id| given(id)) {
        Some(option) => {
            let sentence =
                format!("`--{}` cannot be used in the nested transaction", option.replace('_', "-"));
            Err(ApiError::invalid(sentence, "Put it before the `--`."))
        }
        None => Ok(line),
    }
}

/// The word that separates the transactions of a proposal on the command line.
const AND: &str = "and";

/// The commands for proposals, votes and the handover of governance.
pub(super) fn proposal_commands() -> Vec<ChainCommand> {
    vec![
        plan_tx("propose", propose)
            .about("Propose transactions for token holders to vote on; --dry-run shows their effect")
            .also("governance propose"),
        tx("vote|vote-as-hotkey", |Vote { proposal, side, hotkey }, _, names| {
            let aye = side == Choice::Aye;
            Ok(match hotkey {
                Some(hotkey) => Call::VoteAsHotkey { proposal, hotkey: names.account(&hotkey)?, aye },
                None => Call::Vote { proposal, aye },
            })
        })
        .about("Vote on a proposal, or change a vote")
        .also("governance vote"),
        tx("withdraw-proposal", |Number { proposal }, _, _| Ok(Call::WithdrawProposal { proposal }))
            .about("Withdraw a proposal (signed by its proposer)")
            .also("governance withdraw"),
        tx("veto-proposal", |Number { proposal }, _, _| Ok(Call::VetoProposal { proposal }))
            .about("Veto a proposal (signed by the guardian)")
            .also("governance veto"),
        tx("hand-over", |HandOver { to }, _, names| {
            Ok(Call::HandOver { to: if to == "holders" { HOLDERS } else { names.coldkey(&to)? } })
        })
        .about("Offer to transfer governance to another key or to token holders (signed by governance)")
        .also("governance hand-over"),
        tx("accept-governance", |(), _, _| Ok(Call::AcceptGovernance))
            .about("Accept an offer to take over governance")
            .also("governance accept"),
        tx("set-guardian", |Guardian { guardian, .. }, _, names| {
            Ok(Call::SetGuardian { guardian: names.optional_coldkey(guardian.as_ref())? })
        })
        .about("Set the key that can veto proposals and enter safe mode (signed by governance)")
        .also("governance set-guardian"),
    ]
}

/// The commands for safe mode and for guards. A guard protects a coldkey with a daily spending limit and a rescuer key.
pub(super) fn protection() -> Vec<ChainCommand> {
    vec![
        tx("enter-safe-mode", |(), _, _| Ok(Call::EnterSafeMode))
            .about("Temporarily block all calls that move funds (signed by governance or the guardian)")
            .also("safe-mode enter"),
        tx("leave-safe-mode", |(), _, _| Ok(Call::LeaveSafeMode))
            .about("End safe mode early (signed by governance)")
            .also("safe-mode leave"),
        plan_tx("set-guard", set_guard)
            .about("Set a daily spending limit or a rescuer key; changes that weaken protection are delayed")
            .also("guard set"),
        tx("remove-guard", |(), _, _| Ok(Call::SetGuard { daily: None, rescuer: None }))
            .about("Remove the signer's spending limit and rescuer key after a delay")
            .also("guard remove"),
        tx("freeze-coldkey", |Freeze { coldkey }, _, names| {
            Ok(Call::FreezeColdkey { coldkey: names.coldkey(&coldkey)? })
        })
        .about("Freeze a stolen coldkey until governance steps in (signed by the coldkey or its rescuer)")
        .also("guard freeze"),
    ]
}

#[derive(Args)]
struct Propose {
    /// A note for the voters; it is added as a remark and has no effect
    #[arg(long, value_name = "TEXT")]
    note: Option<String>,
    /// The transactions in the syntax of `taonet tx`, separated by the word `and`
    #[arg(last = true, required = true, value_name = "TRANSACTION")]
    words: Vec<String>,
}

async fn propose(session: &Session, proposal: Propose, _: AccountId) -> Plan {
    let mut calls = Vec::new();
    // An accepted proposal is executed in the name of the holders' account, so the calls are built for that signer.
    for words in proposal.words.split(|word| word == AND) {
        let (_, plan) = inner_plan(session, words, &HOLDERS.to_string()).await?;
        calls.push(plan.call);
    }
    calls.extend(proposal.note.map(|note| Call::Remark { bytes: note.into() }));

    let calls = calls.into_iter().map(Inner::new).collect::<Option<_>>().ok_or_else(|| {
        let sentence = "a proposal cannot contain a `dev` command or another proposal";
        ApiError::invalid(sentence, "Propose a governance call, such as `set-param`.")
    })?;

    Ok(Call::Propose { calls }.into())
}

#[derive(Args)]
struct Vote {
    /// The proposal number
    proposal: u32,
    /// Whether to vote for or against the proposal
    #[arg(value_name = "VOTE")]
    side: Choice,
    /// Vote with the stake that is locked to this hotkey, instead of the signer's own locked stake
    #[arg(long, short = 'H', value_name = "ACCOUNT")]
    hotkey: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Choice {
    #[value(alias = "yes")]
    Aye,
    #[value(alias = "no")]
    Nay,
}

#[derive(Args)]
struct Number {
    /// The proposal number
    proposal: u32,
}

#[derive(Args)]
struct HandOver {
    /// The account to hand over to, or `holders`; pass the signer's own account to withdraw an offer
    to: String,
}

#[derive(Args)]
#[group(required = true, multiple = false)]
struct Guardian {
    /// The new guardian
    #[arg(value_name = "ACCOUNT")]
    guardian: Option<String>,
    /// Remove the guardian
    #[arg(long)]
    none: bool,
}

#[derive(Args)]
#[group(required = true)]
struct SetGuard {
    /// The maximum amount that the account can spend in a day, including trades, fees and tips [default: unchanged]
    #[arg(long, value_name = "TAO")]
    daily: Option<Tao>,
    /// A second key whose only power is to freeze the signer's account [default: unchanged]
    #[arg(long, value_name = "ACCOUNT")]
    rescuer: Option<String>,
    /// Remove the limit
    #[arg(long, conflicts_with = "daily")]
    no_limit: bool,
    /// Remove the rescuer
    #[arg(long, conflicts_with = "rescuer")]
    no_rescuer: bool,
}

async fn set_guard(session: &Session, new: SetGuard, signer: AccountId) -> Plan {
    // The call replaces both terms, so a term that the user did not mention is copied from the current guard.
    let old = session.client.coldkey(&signer).await?.guard.and_then(|guard| guard.terms).unwrap_or_default();
    let daily = if new.no_limit { None } else { new.daily.or(old.daily.map(Tao::new)) };
    let rescuer = if new.no_rescuer { None } else { new.rescuer.or(old.rescuer) };
    Ok(Call::SetGuard { daily, rescuer: session.names.optional_coldkey(rescuer.as_ref())? }.into())
}

#[derive(Args)]
struct Freeze {
    /// The coldkey
    #[arg(value_name = "ACCOUNT")]
    coldkey: String,
}
