//! The commands for proxies. A proxy (the *delegate*) is a key that may make some calls for another account (the *real*
//! account). A *pure* account has no key, and acts only through its proxies.
//!
//! These commands manage proxies. Making a call as a proxy is the option `--proxy-for` of every transaction, which
//! `signing.rs` handles: it passes the real account to a command as its signer, and wraps the resulting call.
//!
//! `tx` declares a command whose closure builds a call from the arguments, the signer and the known names. `plan_tx`
//! may query the node first, `stream` declares a query, and `local` needs no node. A *grant* is one permission: a
//! delegate, a proxy type and a delay.

use super::governance::inner_plan;
use crate::cli::{
    chain::{
        commands::{ChainCommand, local, plan_tx, stream, tx},
        proxy_calls::{grants, with_type},
        queries::Account,
        session::{Plan, PlannedCall, Session},
    },
    input::names::Names,
    output::{
        Output, exact,
        table::{Fields, Table},
        wrap,
    },
};
use clap::Args;
use serde::Serialize;
use taonet_api::ApiError;
use taonet_chain::{
    AccountId, Call, CallError, Hash, ProxyType,
    call::SMALL_TRANSFER,
    ledger::{
        accounts::{self, EXISTENTIAL_DEPOSIT},
        proxies::{self, Grant},
    },
    params::ParamId,
    state::StateRead,
};

/// Returns the commands of the group `proxy`.
pub(super) fn commands() -> Vec<ChainCommand> {
    vec![
        tx("add-proxy", |Add { delegate, proxy_type, delay }, _, names| {
            Ok(Call::AddProxy { delegate: names.coldkey(&delegate)?, proxy_type, delay })
        })
        .about("Add a proxy that can make certain calls for the signer; reserves a deposit")
        .also("proxy add"),
        stream("proxies", list)
            .about("List an account's proxies, the accounts that it acts for, and announced calls")
            .without_block()
            .also("proxy list"),
        local("proxy types", types).about("List the proxy types and the calls that each may make"),
        plan_tx("remove-proxy", remove).about("Remove a proxy, and free its deposit").also("proxy remove"),
        tx("remove-proxies", |(), _, _| Ok(Call::RemoveProxies))
            .about("Remove all proxies of the signer")
            .also("proxy remove-all"),
        tx("set-real-pays-fee", |PayFees { delegate, stop }, _, names| {
            Ok(Call::SetRealPaysFee { delegate: names.coldkey(&delegate)?, pays_fee: !stop })
        })
        .about("Pay the fees of the calls that a proxy makes for the signer")
        .also("proxy pay-fees"),
        plan_tx("announce", announce)
            .about("Announce a transaction in advance; required for proxies with a delay")
            .also("proxy announce"),
        plan_tx("proxy-announced", execute)
            .about("Execute an announced transaction after the delay; anybody can sign")
            .also("proxy execute"),
        tx("remove-announcement", |Announced { other, call_hash }, _, names| {
            Ok(Call::RemoveAnnouncement { real: names.coldkey(&other)?, call_hash })
        })
        .about("Withdraw an announcement (signed by the proxy)")
        .also("proxy withdraw"),
        tx("reject-announcement", |Announced { other, call_hash }, _, names| {
            Ok(Call::RejectAnnouncement { delegate: names.coldkey(&other)?, call_hash })
        })
        .about("Reject a proxy's announcement (signed by the real account)")
        .also("proxy reject"),
        tx("create-pure", |Create { proxy_type, delay, index }, _, _| {
            Ok(Call::CreatePure { proxy_type, delay, index })
        })
        .about("Create an account without a key, with the signer as its proxy")
        .also("proxy create-pure"),
        plan_tx("kill-pure", kill)
            .about("Remove the pure account given by --proxy-for, and free its deposit")
            .also("proxy kill-pure"),
        tx("poke-deposit", |(), _, _| Ok(Call::PokeDeposit))
            .about("Recalculate the signer's deposits (for compatibility; rates are fixed on taonet)"),
    ]
}

/// Parses a proxy type, ignoring case, `-` and `_`. Deprecated types are accepted, but the error does not list them.
fn parse_type(text: &str) -> Result<ProxyType, String> {
    let name = text.replace(['-', '_'], "");
    if let Some(proxy_type) = ProxyType::ALL.iter().find(|known| known.name().eq_ignore_ascii_case(&name)) {
        return Ok(*proxy_type);
    }

    let in_use = ProxyType::ALL.iter().filter(|known| !known.is_deprecated()).map(|known| known.name());
    Err(format!("expected one of {}", Vec::from_iter(in_use).join(", ")))
}

fn parse_hash(text: &str) -> Result<Hash, &'static str> {
    Hash::from_hex(text).ok_or("expected 64 hex digits")
}

#[derive(Args)]
struct Add {
    /// The account that may act for the signer
    #[arg(value_name = "ACCOUNT")]
    delegate: String,
    /// The type of calls that the proxy may make, such as staking; see `taonet proxy types`
    #[arg(long = "type", alias = "proxy-type", value_name = "TYPE", value_parser = parse_type)]
    proxy_type: ProxyType,
    /// How many blocks in advance the proxy must announce each call
    #[arg(long, value_name = "BLOCKS", default_value_t = 0)]
    delay: u32,
}

#[derive(Args)]
struct Remove {
    /// The proxy
    #[arg(value_name = "ACCOUNT")]
    delegate: String,
    /// The proxy type, if the account was added as a proxy more than once
    #[arg(long = "type", alias = "proxy-type", value_name = "TYPE", value_parser = parse_type)]
    proxy_type: Option<ProxyType>,
    /// The announcement delay, if the account was added as a proxy more than once
    #[arg(long, value_name = "BLOCKS")]
    delay: Option<u32>,
}

/// The call needs the type and the delay of the grant. They are looked up, so the user names them only if the delegate
/// has several grants.
async fn remove(session: &Session, which: Remove, signer: AccountId) -> Plan {
    let mut found = grants(session, signer, session.names.coldkey(&which.delegate)?).await?;
    found.retain(|grant| which.proxy_type.is_none_or(|wanted| wanted == grant.proxy_type));
    found.retain(|grant| which.delay.is_none_or(|wanted| wanted == grant.delay));

    match found[..] {
        [] => Err(CallError::NotFound.into()),
        [Grant { delegate, proxy_type, delay }] => {
            Ok(Call::RemoveProxy { delegate, proxy_type, delay }.into())
        }
        _ => Err(ApiError::invalid(
            format!("{} matches {} of the signer's proxy entries", which.delegate, found.len()),
            "Choose one with --type and --delay; `taonet proxy list` shows them.",
        )),
    }
}

#[derive(Args)]
struct PayFees {
    /// The proxy
    #[arg(value_name = "ACCOUNT")]
    delegate: String,
    /// Stop paying, so that the proxy pays its own fees
    #[arg(long)]
    stop: bool,
}

#[derive(Args)]
struct ForReal {
    /// The real account
    #[arg(value_name = "ACCOUNT")]
    real: String,
    /// The transaction, in the syntax of `taonet tx`
    #[arg(last = true, required = true, value_name = "TRANSACTION")]
    words: Vec<String>,
}

#[derive(Args)]
struct Execute {
    /// The proxy that announced the transaction [default: the signer]
    #[arg(long, value_name = "ACCOUNT")]
    delegate: Option<String>,
    #[command(flatten)]
    transaction: ForReal,
}

#[derive(Args)]
struct Announced {
    /// The real account (when withdrawing) or the proxy (when rejecting)
    #[arg(value_name = "ACCOUNT")]
    other: String,
    /// The hash that `taonet proxy list` shows
    #[arg(value_name = "HASH", value_parser = parse_hash)]
    call_hash: Hash,
}

/// Announces only the hash of the inner call. So `execute` must later build exactly the same call from its words.
async fn announce(session: &Session, arguments: ForReal, _: AccountId) -> Plan {
    let (real, PlannedCall { call, .. }) = inner_plan(session, &arguments.words, &arguments.real).await?;
    Ok(Call::Announce { real, call_hash: proxies::call_hash(&call) }.into())
}

async fn execute(session: &Session, arguments: Execute, signer: AccountId) -> Plan {
    let delegate = session.names.optional_coldkey(arguments.delegate.as_ref())?.unwrap_or(signer);

    let (real, plan) = inner_plan(session, &arguments.transaction.words, &arguments.transaction.real).await?;
    let (force_proxy_type, call) = with_type(session, real, delegate, plan.call).await?;
    Ok(PlannedCall { call: Call::ProxyAnnounced { delegate, real, force_proxy_type, call }, ..plan })
}

#[derive(Args)]
struct Create {
    /// The signer's proxy type for the new account; only an `any` proxy can remove the account later
    #[arg(long = "type", alias = "proxy-type", value_name = "TYPE", value_parser = parse_type, default_value = "any")]
    proxy_type: ProxyType,
    /// How many blocks in advance the signer must announce each call
    #[arg(long, value_name = "BLOCKS", default_value_t = 0)]
    delay: u32,
    /// The index used to derive the new address
    #[arg(long, value_name = "N", default_value_t = 0)]
    index: u16,
}

#[derive(Args)]
struct Kill {
    /// The account that created the pure account
    #[arg(long, value_name = "ACCOUNT")]
    spawner: String,
    /// The `height` from the PureCreated event
    #[arg(long)]
    height: u32,
    /// The `ext_index` from the PureCreated event
    #[arg(long, value_name = "N")]
    ext_index: u32,
    /// The `proxy_type` from the PureCreated event
    #[arg(long = "type", alias = "proxy-type", value_name = "TYPE", value_parser = parse_type, default_value = "any")]
    proxy_type: ProxyType,
    /// The `disambiguation_index` from the PureCreated event
    #[arg(long, value_name = "N", default_value_t = 0)]
    index: u16,
    /// Continue even if the account holds TAO or stake, which is then lost
    #[arg(long)]
    abandon_funds: bool,
}

/// Gives up a pure account. The command runs with `--proxy-for`, so the account that makes the call is the pure one.
async fn kill(session: &Session, kill: Kill, pure: AccountId) -> Plan {
    let Kill { spawner, height, ext_index, proxy_type, index, abandon_funds } = kill;
    let spawner = session.names.coldkey(&spawner)?;

    // A pure account's address is derived from the values of its creation, so they can be checked here.
    if (proxies::Pure { spawner, height, ext_index, proxy_type, index }).account() != pure {
        let remedy =
            "Specify the pure account with --proxy-for, and pass the values from its PureCreated event.";
        return Err(ApiError { remedy: remedy.into(), ..CallError::NoPermission.into() });
    }

    let held = session.client.account(&pure).await?;
    if !abandon_funds && (held.balance > EXISTENTIAL_DEPOSIT.units() || !held.stakes.is_empty()) {
        let sentence = "the pure account still holds TAO or stake, which would become inaccessible";
        return Err(ApiError::invalid(sentence, "Transfer the funds first, or add --abandon-funds."));
    }

    Ok(Call::KillPure { spawner, proxy_type, index, height, ext_index }.into())
}

/// What `proxy list` shows. Amounts are in RAO.
#[derive(Serialize)]
struct Listing {
    account: AccountId,
    reserved: u64,
    /// The grants that the account has given or got.
    proxies: Vec<GrantRow>,
    /// The announcements that were made by the account or for it.
    announcements: Vec<AnnouncementRow>,
}

#[derive(Serialize)]
struct GrantRow {
    real: AccountId,
    delegate: AccountId,
    proxy_type: ProxyType,
    delay: u32,
    real_pays_fee: bool,
}

#[derive(Serialize)]
struct AnnouncementRow {
    real: AccountId,
    delegate: AccountId,
    call_hash: Hash,
    height: u64,
}

fn listing(state: &dyn StateRead, account: AccountId) -> Listing {
    let grant = |(real, Grant { delegate, proxy_type, delay })| {
        let real_pays_fee = proxies::real_pays_fee(state, &real, &delegate);
        GrantRow { real, delegate, proxy_type, delay, real_pays_fee }
    };
    let grants =
        proxies::all_grants(state).filter(|(real, grant)| [*real, grant.delegate].contains(&account));

    let announced = proxies::all_announcements(state)
        .filter(|(delegate, announcement)| [*delegate, announcement.real].contains(&account))
        .map(|(delegate, announcement)| AnnouncementRow {
            real: announcement.real,
            delegate,
            call_hash: announcement.call_hash,
            height: announcement.height,
        });

    let reserved = accounts::reserved(state, &account).units();
    Listing { account, reserved, proxies: grants.map(grant).collect(), announcements: announced.collect() }
}

async fn list(session: &Session, of: Account) -> Result<(), ApiError> {
    let account = of.account(&session.names)?;
    let all = session.read(move |state, _| listing(state, account)).await?;

    session.output.result(&all, || {
        let head = Fields::new(&session.names)
            .add("account", account)
            .add("reserved", format_args!("{} τ", exact(all.reserved)))
            .0;

        let table = Table::new(&all.proxies)
            .uncut()
            .address("PROXY", &session.names, |row| row.delegate)
            .address("ACTS FOR", &session.names, |row| row.real)
            .text("TYPE", |row| row.proxy_type.name())
            .number("DELAY", |row| row.delay)
            .text("FEES", |row| if row.real_pays_fee { "real account" } else { "proxy" });
        let table = if all.proxies.is_empty() { "no proxies\n".into() } else { table.to_string() };

        let mut text = format!("{head}\n{table}");
        for row in &all.announcements {
            let delegate = session.names.of(&row.delegate.to_string());
            let real = session.names.of(&row.real.to_string());
            text += &format!(
                "\n{delegate} announced a call for {real} in block {}:\n  {}\n",
                row.height, row.call_hash
            );
        }
        text
    });
    Ok(())
}

/// A type of proxy with the names of its calls.
#[derive(Serialize)]
struct TypeRow {
    name: &'static str,
    calls: Vec<&'static str>,
}

/// Prints the calls that each proxy type allows. They are found by testing an example of every call.
fn types(output: Output, (): (), _: &Names) -> Result<(), ApiError> {
    // The examples have empty arguments. Some calls are allowed only with certain arguments, so fill those in.
    let example = |call: Call, proxy_type: ProxyType| match call {
        Call::SetParam { netuid, value, .. } => Call::SetParam { netuid, param: ParamId::tempo, value },
        Call::AddProxy { delegate, delay, .. } => Call::AddProxy { delegate, proxy_type, delay },
        Call::RemoveProxy { delegate, delay, .. } => Call::RemoveProxy { delegate, proxy_type, delay },
        call => call,
    };
    let row = |&proxy_type: &ProxyType| {
        let calls = Call::one_of_each()
            .filter(|call| !call.is_development())
            .map(|call| example(call, proxy_type))
            .filter(|call| proxy_type.allows(call));
        TypeRow { name: proxy_type.name(), calls: calls.map(|call| call.name()).collect() }
    };
    let rows: Vec<TypeRow> = ProxyType::ALL.iter().map(row).filter(|row| !row.calls.is_empty()).collect();

    output.result(&rows, || {
        let line = |row: &TypeRow| {
            let calls = if row.name == "Any" { "every call".into() } else { row.calls.join(", ") };
            wrap(&format!("{:<24}", row.name), 24, &calls)
        };
        let small = exact(SMALL_TRANSFER);
        format!(
            "{}\nSmallTransfer allows transfers of less than {small} τ or α per call.\n\
             These are the rules of runtime 608. Under older runtimes, the three Non* types\n\
             may also create_pure, and there is no remark_with_event.\n",
            String::from_iter(rows.iter().map(line))
        )
    });
    Ok(())
}
