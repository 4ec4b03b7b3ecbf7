//! Handovers and proposals; safe mode and guards.

use super::governance::inner_plan;
use crate::cli::{
    commands::{ChainCommand, plan_tx, tx},
    keys::account,
    session::{Plan, Session},
};
use clap::{Args, ValueEnum};
use taonet_chain::{AccountId, Call, Inner, ledger::governance::HOLDERS};
use taonet_node::ApiError;
use taonet_subnets::amount::Tao;

/// The word between the transactions of a proposal.
const AND: &str = "and";

/// Who governs, and proposals.
pub(super) fn commands() -> Vec<ChainCommand> {
    vec![
        plan_tx("propose", propose)
            .about("Open a vote of holders about transactions; --dry-run shows what they would change")
            .also("governance propose"),
        tx("vote|vote-as-hotkey", |Vote { proposal, side, hotkey }, _| {
            let aye = side == Side::Aye;
            Ok(match hotkey {
                Some(hotkey) => Call::VoteAsHotkey { proposal, hotkey: account(&hotkey)?, aye },
                None => Call::Vote { proposal, aye },
            })
        })
        .about("Vote on a proposal, or change a vote")
        .also("governance vote"),
        tx("withdraw-proposal", |Number { proposal }, _| Ok(Call::WithdrawProposal { proposal }))
            .about("End a proposal; its proposer signs")
            .also("governance withdraw"),
        tx("veto-proposal", |Number { proposal }, _| Ok(Call::VetoProposal { proposal }))
            .about("End a proposal; the guardian signs")
            .also("governance veto"),
        tx("hand-over", |HandOver { to }, _| {
            Ok(Call::HandOver { to: if to == "holders" { HOLDERS } else { account(&to)? } })
        })
        .about("Offer governance to another key or to the holders; governance signs")
        .also("governance hand-over"),
        tx("accept-governance", |(), _| Ok(Call::AcceptGovernance))
            .about("Take governance that was offered to the signer")
            .also("governance accept"),
        tx("set-guardian", |Guardian { guardian, .. }, _| {
            Ok(Call::SetGuardian { guardian: guardian.as_deref().map(account).transpose()? })
        })
        .about("Name the key that can veto proposals and enter safe mode; governance signs")
        .also("governance set-guardian"),
    ]
}

/// Safe mode and guards.
pub(super) fn protection() -> Vec<ChainCommand> {
    vec![
        tx("enter-safe-mode", |(), _| Ok(Call::EnterSafeMode))
            .about("Stop all calls that move value, for a limited time; governance or the guardian signs")
            .also("safe-mode enter"),
        tx("leave-safe-mode", |(), _| Ok(Call::LeaveSafeMode))
            .about("End safe mode early; governance signs")
            .also("safe-mode leave"),
        plan_tx("set-guard", set_guard)
            .about(
                "Limit what leaves the signer in a day, or name a rescuer; looser terms hold after a delay",
            )
            .also("guard set"),
        tx("remove-guard", |(), _| Ok(Call::SetGuard { daily: None, rescuer: None }))
            .about("Remove the signer's limit and rescuer, after a delay")
            .also("guard remove"),
        tx("freeze-coldkey", |Freeze { coldkey }, _| Ok(Call::FreezeColdkey { coldkey: account(&coldkey)? }))
            .about("Freeze a stolen coldkey until governance resets or swaps it; it or its rescuer signs")
            .also("guard freeze"),
    ]
}

#[derive(Args)]
struct Propose {
    /// Words for the voters, added as a remark; only the transactions have an effect
    #[arg(long, value_name = "TEXT")]
    note: Option<String>,
    /// The transactions, as after `taonet tx`, with `and` between them
    #[arg(last = true, required = true, value_name = "TRANSACTION")]
    words: Vec<String>,
}

async fn propose(session: &Session, proposal: Propose, _: AccountId) -> Result<Plan, ApiError> {
    let mut calls = Vec::new();
    for words in proposal.words.split(|word| word == AND) {
        calls.push(inner_plan(session, words, HOLDERS).await?.call);
    }
    calls.extend(proposal.note.map(|note| Call::Remark { bytes: note.into() }));
    let calls = calls.into_iter().map(Inner::new).collect::<Option<_>>().ok_or_else(|| {
        let sentence = "a proposal cannot contain a development call or another proposal";
        ApiError::invalid(sentence, "Propose a call of governance, such as `set-param`.")
    })?;
    Ok(Call::Propose { calls }.into())
}

#[derive(Args)]
struct Vote {
    /// The number of the proposal
    proposal: u32,
    /// For it or against it
    #[arg(value_name = "VOTE")]
    side: Side,
    /// Vote for the lockers of this hotkey, instead of with the signer's own lock
    #[arg(long, short = 'H', value_name = "ACCOUNT")]
    hotkey: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Side {
    #[value(alias = "yes")]
    Aye,
    #[value(alias = "no")]
    Nay,
}

#[derive(Args)]
struct Number {
    /// The number of the proposal
    proposal: u32,
}

#[derive(Args)]
struct HandOver {
    /// An account, or `holders`; the signer's own account withdraws an offer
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
    /// The most that can leave in a day, trades, fees and tips included [default: as it is]
    #[arg(long, value_name = "TAO")]
    daily: Option<Tao>,
    /// A second key that can only freeze the signer [default: as it is]
    #[arg(long, value_name = "ACCOUNT")]
    rescuer: Option<String>,
    /// Remove the limit
    #[arg(long, conflicts_with = "daily")]
    no_limit: bool,
    /// Remove the rescuer
    #[arg(long, conflicts_with = "rescuer")]
    no_rescuer: bool,
}

async fn set_guard(session: &Session, new: SetGuard, signer: AccountId) -> Result<Plan, ApiError> {
    let old = session.client.coldkey(&signer).await?.guard.and_then(|guard| guard.terms).unwrap_or_default();
    let daily = new.daily.or(old.daily.map(Tao::new)).filter(|_| !new.no_limit);
    let rescuer = new.rescuer.or(old.rescuer).filter(|_| !new.no_rescuer);
    Ok(Call::SetGuard { daily, rescuer: rescuer.as_deref().map(account).transpose()? }.into())
}

#[derive(Args)]
struct Freeze {
    /// The coldkey
    #[arg(value_name = "ACCOUNT")]
    coldkey: String,
}
