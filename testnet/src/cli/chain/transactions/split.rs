//! The commands that show and set a subnet's emission split: how its new alpha is divided between burning, recycling,
//! the owner, the validators and the miners. `emission.md` specifies it.
//!
//! A split has five parts that add up to `WHOLE`. `Split::parts` lists them in the order burn, recycle, owner,
//! validators, miners, and the call identifies each part by its position in that list. The chain's parameters hold only
//! the first four, and the miners get the rest. The call sets all five, so `plan` reads the current split first.

use super::arguments::Subnet;
use crate::cli::{
    chain::commands::{ChainCommand, query, state_tx},
    input::names::Names,
    output::table::Table,
};
use clap::Args;
use serde::Serialize;
use taonet_api::{ApiError, Client};
use taonet_chain::{
    AccountId, Call, CallError,
    ledger::{emission, subnets},
    params::{Param, ParamId},
    state::StateRead,
};
use taonet_subnets::emission::split::{Split, WHOLE};

pub(super) fn commands() -> Vec<ChainCommand> {
    vec![
        query("emission-split", text, show)
            .about("Show how a subnet's alpha emissions are split")
            .also("subnets split"),
        state_tx("set-subnet-emission-weights|set-subnet-emission-weights-v2", plan)
            .about("Set a subnet's emission split; miners get any remainder (signed by its owner)")
            .also("subnets set-split"),
    ]
}

#[derive(Args)]
pub(super) struct SetSplit {
    #[command(flatten)]
    subnet: Subnet,
    /// The share to burn, such as 5%; under runtime 495, at most 33% together with --recycle [default: no change]
    #[arg(long, value_name = "PERCENT", value_parser = part)]
    burn: Option<u64>,
    /// The share to recycle, so that it can be emitted again [default: no change]
    #[arg(long, value_name = "PERCENT", value_parser = part)]
    recycle: Option<u64>,
    /// The owner's share, at most 33% [default: no change]
    #[arg(long, value_name = "PERCENT", value_parser = part)]
    owner: Option<u64>,
    /// The share for validators and root, at most 50% [default: no change]
    #[arg(long, alias = "validator", value_name = "PERCENT", value_parser = part)]
    validators: Option<u64>,
}

/// Parses a percentage into parts of [`WHOLE`]. All parameters of the split have the same unit, so any of them can
/// parse it.
fn part(text: &str) -> Result<u64, &'static str> {
    let parsed = if text.ends_with('%') {
        Param::by_id(ParamId::split_owner).and_then(|param| param.parse(text))
    } else {
        None
    };
    parsed.and_then(|part| u64::try_from(part).ok()).ok_or("expected 0% to 100%, with the % sign")
}

impl SetSplit {
    /// Builds the call. The parts that the user did not name keep their values from `current`.
    pub(super) fn of(&self, current: Split) -> Call {
        let mut parts = current.parts();
        for (part, new) in parts.iter_mut().zip([self.burn, self.recycle, self.owner, self.validators]) {
            *part = new.unwrap_or(*part);
        }

        // The fifth part is the miners'.
        parts[4] = miners_part(&parts[..4]);
        Call::SetEmissionSplit { netuid: self.subnet.netuid(), slots: (0..).zip(parts).collect() }
    }
}

/// What is left for the miners after the other parts.
fn miners_part(parts: &[u64]) -> u64 {
    parts.iter().copied().fold(WHOLE, u64::saturating_sub)
}

fn plan(state: &dyn StateRead, wanted: SetSplit, _: AccountId, _: &Names) -> Result<Call, ApiError> {
    match wanted.subnet.netuid() {
        subnets::ROOT => Err(CallError::EmissionWeightsNotSettableOnRoot.into()),
        netuid if subnets::exists(state, netuid) => Ok(wanted.of(emission::split(state, netuid))),
        _ => Err(CallError::SubnetNotExists.into()),
    }
}

/// Reads the split of a subnet. If the runtime has no splits, returns the split that is equivalent to the owner's cut.
async fn read(client: &Client, netuid: u16) -> Result<Split, ApiError> {
    if netuid == 0 {
        return Err(CallError::EmissionWeightsNotSettableOnRoot.into());
    }

    let network = client.parameters(None).await?;
    let subnet = client.parameters(Some(netuid)).await?;

    if !network.runtime()?.owner_split {
        let has_cut = subnet.value(ParamId::owner_cut_enabled)?;
        let cut = if has_cut { network.value(ParamId::subnet_owner_cut)? } else { 0 };
        return Ok(Split::with_owner_cut(cut));
    }

    let burn = subnet.value(ParamId::split_burn)?;
    let recycle = subnet.value(ParamId::split_recycle)?;
    let owner = subnet.value(ParamId::split_owner)?;
    let validator = subnet.value(ParamId::split_validator)?;
    Ok(Split::from_parts([burn, recycle, owner, validator, miners_part(&[burn, recycle, owner, validator])]))
}

/// A split in fractions. `weights` are its exact parts, in (2^64 - 1)ths.
#[derive(Serialize)]
struct SplitReport {
    netuid: u16,
    burn: f64,
    recycle: f64,
    owner: f64,
    validator: f64,
    miner: f64,
    weights: [u64; 5],
}

async fn show(client: &Client, subnet: Subnet, _: &Names) -> Result<SplitReport, ApiError> {
    let netuid = subnet.netuid();
    let weights = read(client, netuid).await?.parts();
    let [burn, recycle, owner, validator, miner] = weights.map(|part| part as f64 / WHOLE as f64);
    Ok(SplitReport { netuid, burn, recycle, owner, validator, miner, weights })
}

fn text(split: &SplitReport, _: &Names) -> String {
    let SplitReport { burn, recycle, owner, validator, miner, .. } = *split;
    let parts = [
        ("burned", burn),
        ("recycled", recycle),
        ("owner", owner),
        ("validators and root", validator),
        ("miners", miner),
    ];

    Table::new(&parts)
        .text("FOR", |(name, _)| name)
        .number("PART", |(_, part)| format!("{:.2} %", part * 100.0))
        .to_string()
}
