//! Delegation: takes, child hotkeys, automatic stake and root dividends (staking.md, emission.md section 9).

use super::{Fraction, Hotkey, HotkeyOnSubnet, Subnet, Switch};
use crate::cli::{
    commands::{ChainCommand, plan_tx, tx},
    keys::account,
    session::{PlannedCall, Session},
};
use clap::{Args, ValueEnum};
use taonet_chain::{AccountId, Call, RootClaimType};
use taonet_node::ApiError;

/// All of them.
pub(super) fn commands() -> Vec<ChainCommand> {
    vec![
        plan_tx("set-take", set_take)
            .about("Set the share of dividends that a hotkey's owner keeps")
            .also("root set-take"),
        tx("increase-take", |Take { hotkey, take }, signer| {
            Ok(Call::IncreaseTake { hotkey: hotkey.or(signer)?, take: take.of_u16() })
        })
        .about("Raise the share of dividends that a hotkey's owner keeps"),
        tx("decrease-take", |Take { hotkey, take }, signer| {
            Ok(Call::DecreaseTake { hotkey: hotkey.or(signer)?, take: take.of_u16() })
        })
        .about("Lower the share of dividends that a hotkey's owner keeps"),
        tx("set-children", set_children)
            .about("Delegate a hotkey's stake weight to child hotkeys on a subnet")
            .also("stake child set"),
        tx("revoke-children", |on: HotkeyOnSubnet, signer| {
            let (hotkey, netuid) = (on.hotkey.or(signer)?, on.subnet.netuid());
            Ok(Call::SetChildren { hotkey, netuid, children: Vec::new() })
        })
        .about("Remove all child hotkeys on a subnet")
        .also("stake child revoke"),
        tx("set-childkey-take", |ChildkeyTake { subnet, to }, signer| {
            let (hotkey, take) = (to.hotkey.or(signer)?, to.take.of_u16());
            Ok(Call::SetChildkeyTake { hotkey, netuid: subnet.netuid(), take })
        })
        .about("Set the share of dividends that a child hotkey keeps")
        .also("stake child take"),
        tx("set-auto-parent|set-auto-parent-delegation-enabled", |AutoParent { enabled, hotkey }, signer| {
            let (hotkey, enabled) = (hotkey.or(signer)?, enabled == Switch::On);
            Ok(Call::SetAutoParentDelegationEnabled { hotkey, enabled })
        })
        .about("Choose whether a root validator delegates its stake weight to the owner of every new subnet")
        .also("stake child auto-parent"),
        tx("set-auto-stake|set-coldkey-auto-stake-hotkey", |AutoStake { subnet, hotkey }, _| {
            Ok(Call::SetColdkeyAutoStakeHotkey { netuid: subnet.netuid(), hotkey: account(&hotkey)? })
        })
        .about("Choose the hotkey to which the signer's miners stake their earnings")
        .also("stake set-auto"),
        tx("claim-root", |of: ClaimRoot, _| {
            Ok(Call::ClaimRoot { subnets: of.netuids.into_iter().collect() })
        })
        .about("Claim the root dividends of some subnets")
        .also("root claim, stake process-claim"),
        tx("set-root-claim-type", set_claim_type)
            .about("Choose what happens to root dividends")
            .also("root set-claim-type|set-claim, stake set-claim"),
    ]
}

#[derive(Args)]
struct Take {
    #[command(flatten)]
    hotkey: Hotkey,
    /// The new take, such as 0.18 or 18%
    #[arg(long, value_name = "PART")]
    take: Fraction,
}

async fn set_take(session: &Session, to: Take, signer: AccountId) -> Result<PlannedCall, ApiError> {
    let hotkey = to.hotkey.or(signer)?;
    let present = session.client.hotkey(&hotkey, None).await?.take;
    Ok(change_take(hotkey, present, to.take.of_u16()).into())
}

/// The call that changes the take of a hotkey, whether that raises or lowers it.
pub(super) fn change_take(hotkey: AccountId, present: Option<u32>, take: u16) -> Call {
    match present {
        Some(present) if u32::from(take) < present => Call::DecreaseTake { hotkey, take },
        _ => Call::IncreaseTake { hotkey, take },
    }
}

#[derive(Args)]
struct Children {
    #[command(flatten)]
    on: HotkeyOnSubnet,
    /// The child hotkeys, separated by commas; they replace all former ones
    #[arg(long, value_delimiter = ',', required = true, value_name = "KEY")]
    children: Vec<String>,
    /// The part for each child, such as 0.25 or 25%
    #[arg(long, visible_alias = "prop", value_delimiter = ',', required = true, value_name = "PART")]
    proportions: Vec<Fraction>,
}

fn set_children(to: Children, signer: AccountId) -> Result<Call, ApiError> {
    let (children, proportions) = (to.children.len(), to.proportions.len());
    if children != proportions {
        let sentence = format!("{children} children and {proportions} proportions");
        return Err(ApiError::invalid(sentence, "Give one proportion for each child."));
    }
    let pairs = to.children.iter().zip(&to.proportions);
    let children = pairs.map(|(child, part)| Ok((part.of(u64::MAX), account(child)?)));
    let children = children.collect::<Result<_, ApiError>>()?;
    Ok(Call::SetChildren { hotkey: to.on.hotkey.or(signer)?, netuid: to.on.subnet.netuid(), children })
}

#[derive(Args)]
struct ChildkeyTake {
    #[command(flatten)]
    subnet: Subnet,
    #[command(flatten)]
    to: Take,
}

#[derive(Args)]
struct AutoParent {
    /// Whether it delegates
    enabled: Switch,
    #[command(flatten)]
    hotkey: Hotkey,
}

#[derive(Args)]
struct AutoStake {
    #[command(flatten)]
    subnet: Subnet,
    /// The hotkey
    #[arg(long, short = 'H', alias = "hotkey-ss58", value_name = "ACCOUNT")]
    hotkey: String,
}

#[derive(Args)]
struct ClaimRoot {
    /// One to five subnets, separated by commas
    #[arg(long, visible_alias = "netuid", short = 'u', value_delimiter = ',', required = true)]
    netuids: Vec<u16>,
}

#[derive(Args)]
struct ClaimType {
    /// What happens to dividends that are claimed
    #[arg(value_name = "TYPE")]
    choice: ClaimChoice,
    /// Keep them only on these subnets, and sell them on the others
    #[arg(long, short = 'u', value_delimiter = ',')]
    netuids: Vec<u16>,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum ClaimChoice {
    /// Sell them, and stake the TAO on root
    Swap,
    /// Keep them as stake on their subnet
    Keep,
}

fn set_claim_type(to: ClaimType, _: AccountId) -> Result<Call, ApiError> {
    let claim_type = match (to.choice, to.netuids.as_slice()) {
        (ClaimChoice::Swap, []) => RootClaimType::Swap,
        (ClaimChoice::Keep, []) => RootClaimType::Keep,
        (ClaimChoice::Keep, _) => RootClaimType::KeepSubnets { subnets: to.netuids.into_iter().collect() },
        (ClaimChoice::Swap, _) => {
            let hint = "Name the subnets where they are kept: `keep --netuids 1,2`.";
            return Err(ApiError::invalid("`swap` sells the dividends of all subnets", hint));
        }
    };
    Ok(Call::SetRootClaimType { claim_type })
}
