//! Commands for the optional features of subnets in runtime 495: miners' collateral, registration by proof of work,
//! and shrinking a subnet that uses Null consensus. `miners.md` specifies them.

use super::{
    arguments::{HotkeyOnSubnet, Subnet},
    proof_of_work::{Sealer, solve},
};
use crate::cli::{
    chain::{
        commands::{ChainCommand, plan_tx, state_tx, tx},
        session::{Plan, Session},
    },
    input::{limits, names::Names},
};
use clap::Args;
use std::num::NonZeroUsize;
use taonet_api::ApiError;
use taonet_chain::{
    AccountId, Call, CallError, Hash,
    ledger::{added_params, governance::governance, neurons, params, subnets, work},
    state::StateRead,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    collateral::limit_price,
};

pub(super) fn commands() -> Vec<ChainCommand> {
    vec![
        state_tx("add-collateral", add_collateral)
            .about("Add to a hotkey's collateral from available stake, buying more alpha if needed")
            .also("collateral add"),
        tx("set-min-collateral", |Floor { on, amount }, signer, names| {
            Ok(Call::SetMinCollateral {
                netuid: on.subnet.netuid(),
                hotkey: on.hotkey.or(signer, names)?,
                min_locked: amount,
            })
        })
        .about("Set a hotkey's minimum collateral, which is topped up from its rewards")
        .also("collateral set-min"),
        plan_tx("pow-register", async |session: &Session, ByWork { on, threads }, signer| {
            register_by_work(session, &on, threads, signer).await
        })
        .about("Register one of the signer's hotkeys by proof of work, without any TAO"),
        tx("trim-null|sudo-trim-null-uids-batch", |Trim { subnet, target }, _, _| {
            Ok(Call::TrimNullUids { netuid: subnet.netuid(), target })
        })
        .about("Deregister up to 64 neurons under Null consensus; repeat until the target is reached")
        .also("subnets trim-null"),
    ]
}

#[derive(Args)]
struct Add {
    #[command(flatten)]
    on: HotkeyOnSubnet,
    /// The amount of alpha to lock
    #[arg(long, value_name = "ALPHA")]
    amount: Alpha,
    /// The highest price to pay, in TAO per alpha [default: 5 % above the current price]
    #[arg(long = "limit-price", alias = "limit", value_name = "TAO")]
    limit: Option<Tao>,
}

fn add_collateral(
    state: &dyn StateRead,
    Add { on, amount, limit }: Add,
    signer: AccountId,
    names: &Names,
) -> Result<Call, ApiError> {
    let netuid = on.subnet.netuid();
    let hotkey = on.hotkey.or(signer, names)?;

    let limit = match limit {
        Some(limit) => limit.units(),
        None => limit_price(subnets::state_of(state, netuid).unwrap_or_default().pool.price()),
    };

    Ok(Call::AddCollateral { netuid, hotkey, alpha: amount, limit })
}

#[derive(Args)]
struct Floor {
    #[command(flatten)]
    on: HotkeyOnSubnet,
    /// The minimum, in alpha; 0 removes it
    #[arg(long, value_name = "ALPHA")]
    amount: Alpha,
}

#[derive(Args)]
struct Trim {
    #[command(flatten)]
    subnet: Subnet,
    /// The number of UIDs to trim down to
    #[arg(long, value_name = "COUNT")]
    target: u16,
}

#[derive(Args)]
struct ByWork {
    #[command(flatten)]
    on: HotkeyOnSubnet,
    /// The number of threads [default: one per core]
    #[arg(long, value_name = "COUNT", value_parser = limits::some_threads)]
    threads: Option<NonZeroUsize>,
}

/// Searches for a proof of work, and makes the call that submits it.
pub(super) async fn register_by_work(
    session: &Session,
    on: &HotkeyOnSubnet,
    threads: Option<NonZeroUsize>,
    coldkey: AccountId,
) -> Plan {
    let netuid = on.subnet.netuid();
    let hotkey = on.hotkey.or(coldkey, &session.names)?;
    let names = session.names.clone();
    let difficulty = session.read(move |state, _| difficulty(state, netuid, &hotkey, &names)).await??;
    let found = solve(session, Sealer::Current { netuid, hotkey, coldkey }, difficulty, threads).await?;

    let work_block = found.block_number;
    let nonce = found.nonce;
    let work = Hash(found.seal);
    Ok(Call::PowRegister { netuid, work_block, nonce, work, hotkey }.into())
}

/// The difficulty of a registration. Fails if the chain would refuse the registration, so that no work is wasted.
fn difficulty(
    state: &dyn StateRead,
    netuid: u16,
    hotkey: &AccountId,
    names: &Names,
) -> Result<u64, ApiError> {
    if !added_params::runtime(state).work_registration {
        return Err(CallError::NeedsNewerRuntime.into());
    }
    if !subnets::exists(state, netuid) {
        return Err(CallError::SubnetNotExists.into());
    }
    if !work::is_accepted(state, netuid) {
        let signer = subnets::subnet(state, netuid).and_then(|subnet| subnet.owner);
        let signer = signer.unwrap_or_else(|| governance(state).account);
        let enable =
            names.signed_command(&format!("hparams set pow_registration_allowed true -u {netuid}"), &signer);
        let remedy = format!(
            "The subnet does not accept proof-of-work registration. {}",
            names.command_line().retry_after(&[enable])
        );
        return Err(ApiError { remedy, ..CallError::SubNetRegistrationDisabled.into() });
    }
    if neurons::uid(state, netuid, hotkey).is_some() {
        return Err(CallError::HotKeyAlreadyRegisteredInSubNet.into());
    }

    let values = params::subnet(state, netuid);
    Ok(work::rule(&values).effective(values.difficulty))
}
