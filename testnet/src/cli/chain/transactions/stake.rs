//! Transactions for stake, locks and delegation. `staking.md` specifies them, and `emission.md` the root dividends.
//!
//! In `tx(name, |arguments, signer, names| …)`, the closure builds the call, and `signing.rs` signs and sends it. The
//! type of `arguments` is the clap struct with the command's options. The command is `taonet tx NAME`, `|` separates
//! aliases, and `also` adds full names in other groups. `hotkey.or(signer, names)` is the account of `-H`, or else the
//! signer.
//!
//! Limits on prices and on ratios of prices are parsed as `Tao`, only to get the scale of 10^9 that the calls use. They
//! are optional here, but `signing.rs` refuses a trade without a limit unless the network is a development network.

use super::arguments::{Fraction, Hotkey, HotkeyOnSubnet, StakeAmount, Subnet, Switch, hotkey_or};
use crate::cli::{
    chain::commands::{ChainCommand, state_tx, tx},
    input::names::Names,
};
use clap::{Args, ValueEnum};
use taonet_api::ApiError;
use taonet_chain::{AccountId, Call, RootClaimType, ledger::stakes, state::StateRead};
use taonet_subnets::{
    Error,
    amount::{Alpha, RAO_PER_TAO, Tao},
};

/// The commands that add and remove stake.
pub(super) fn commands() -> Vec<ChainCommand> {
    vec![
        tx("add-stake|add-stake-limit", |AddStake { netuid, hotkey, amount, limit }, signer, names| {
            let hotkey = hotkey.or(signer, names)?;
            Ok(match limit.price() {
                None => Call::AddStake { hotkey, netuid, amount },
                Some((limit, allow_partial)) => {
                    Call::AddStakeLimit { hotkey, netuid, amount, limit, allow_partial }
                }
            })
        })
        .about("Stake TAO to a hotkey on a subnet")
        .also("stake add"),
        tx(
            "remove-stake|remove-stake-limit",
            |RemoveStake { netuid, hotkey, amount, limit, .. }, signer, names| {
                let hotkey = hotkey.or(signer, names)?;

                // Clap requires either `--amount` or `--all`, so no amount means the whole stake.
                let Some(amount) = amount else {
                    return Ok(Call::RemoveStakeFullLimit {
                        hotkey,
                        netuid,
                        limit: limit.price.map(Tao::units),
                    });
                };

                let amount = amount.on(netuid)?;
                Ok(match limit.price() {
                    None => Call::RemoveStake { hotkey, netuid, amount },
                    Some((limit, allow_partial)) => {
                        Call::RemoveStakeLimit { hotkey, netuid, amount, limit, allow_partial }
                    }
                })
            },
        )
        .about("Unstake alpha from a subnet and receive TAO")
        .also("stake remove"),
        tx(
            "remove-stake-full|remove-stake-full-limit",
            |RemoveStakeFull { netuid, hotkey, limit }, signer, names| {
                let hotkey = hotkey.or(signer, names)?;
                let limit = limit.map(Tao::units);
                Ok(Call::RemoveStakeFullLimit { hotkey, netuid, limit })
            },
        )
        .about("Unstake everything from a subnet and receive TAO")
        .also("stake remove-full"),
        tx("unstake-all", |UnstakeAll { hotkey, min_received }, signer, names| {
            Ok(Call::UnstakeAll { hotkey: hotkey.or(signer, names)?, min_received })
        })
        .about("Unstake from a hotkey on all subnets and receive TAO")
        .also("stake unstake-all"),
        tx("unstake-all-alpha", |UnstakeAll { hotkey, min_received }, signer, names| {
            Ok(Call::UnstakeAllAlpha { hotkey: hotkey.or(signer, names)?, min_received })
        })
        .about("Unstake from a hotkey on all subnets except root, and stake the TAO on root")
        .also("stake unstake-all-alpha"),
    ]
}

/// The commands that move stake to other hotkeys, subnets and accounts, or destroy alpha.
pub(super) fn moves() -> Vec<ChainCommand> {
    vec![
        tx("move-stake", |to: MoveStake, signer, names| {
            Ok(Call::MoveStake {
                origin_hotkey: hotkey_or(to.origin_hotkey.as_ref(), signer, names)?,
                destination_hotkey: names.account(&to.destination_hotkey)?,
                origin_netuid: to.route.origin_netuid,
                destination_netuid: to.route.destination_netuid(),
                amount: to.route.amount()?,
                min_received: to.route.min_received()?,
            })
        })
        .about("Move stake to another hotkey, another subnet, or both")
        .also("stake move"),
        tx("move-stake-limit", move_stake_limit)
            .about("Move stake to another hotkey and subnet, with a limit on the price ratio")
            .also("stake move-limit"),
        tx("transfer-stake|transfer-stake-and-hotkey", transfer_stake)
            .about("Transfer stake to another coldkey")
            .also("stake transfer"),
        tx("swap-stake|swap-stake-limit", |to: SwapStake, signer, names| {
            let SwapStake { origin_netuid, destination_netuid, amount, allow_partial, .. } = to;
            let amount = amount.on(origin_netuid)?;
            let hotkey = to.hotkey.or(signer, names)?;
            Ok(match to.limit.map(Tao::units) {
                None => Call::SwapStake { hotkey, origin_netuid, destination_netuid, amount },
                Some(limit) => Call::SwapStakeLimit {
                    hotkey,
                    origin_netuid,
                    destination_netuid,
                    amount,
                    limit,
                    allow_partial,
                },
            })
        })
        .about("Move stake to another subnet, keeping the same hotkey")
        .also("stake swap"),
        tx("add-stake-burn", |AddStakeBurn { netuid, hotkey, amount, limit }, signer, names| {
            let hotkey = hotkey.or(signer, names)?;
            let limit = limit.map(Tao::units);
            Ok(Call::AddStakeBurn { hotkey, netuid, amount, limit })
        })
        .about("Buy alpha with TAO and burn the alpha")
        .also("stake buy-burn|stake-burn|add-burn"),
        tx("recycle-alpha", |Stake { netuid, hotkey, amount }, signer, names| {
            Ok(Call::RecycleAlpha { hotkey: hotkey.or(signer, names)?, amount: amount.on(netuid)?, netuid })
        })
        .about("Destroy alpha so that it can be emitted again")
        .also("stake recycle"),
        tx("burn-alpha", |Stake { netuid, hotkey, amount }, signer, names| {
            Ok(Call::BurnAlpha { hotkey: hotkey.or(signer, names)?, amount: amount.on(netuid)?, netuid })
        })
        .about("Destroy alpha permanently")
        .also("stake burn"),
    ]
}

#[derive(Args)]
struct AddStake {
    /// The subnet; 0 is root
    #[arg(long, short = 'u')]
    netuid: u16,
    #[command(flatten)]
    hotkey: Hotkey,
    /// The amount, in TAO
    #[arg(long, value_name = "TAO")]
    amount: Tao,
    #[command(flatten)]
    limit: Limit,
}

/// A price limit in TAO per alpha.
#[derive(Args)]
struct Limit {
    /// The worst acceptable pool price, in TAO per alpha, excluding the pool's fee
    #[arg(long = "limit-price", alias = "limit", value_name = "TAO")]
    price: Option<Tao>,
    /// Instead of failing, execute the part of the order that fits the limit
    #[arg(long, visible_alias = "allow-partial-stake", alias = "partial", requires = "price")]
    allow_partial: bool,
}

impl Limit {
    /// The price in RAO per alpha, and whether a part of the order may be executed.
    fn price(&self) -> Option<(u64, bool)> {
        self.price.map(|price| (price.units(), self.allow_partial))
    }
}

#[derive(Args)]
struct Stake {
    /// The subnet; 0 is root
    #[arg(long, short = 'u')]
    netuid: u16,
    #[command(flatten)]
    hotkey: Hotkey,
    /// The amount, in the subnet's alpha
    #[arg(long, value_name = "ALPHA")]
    amount: StakeAmount,
}

#[derive(Args)]
struct RemoveStake {
    /// The subnet; 0 is root
    #[arg(long, short = 'u')]
    netuid: u16,
    #[command(flatten)]
    hotkey: Hotkey,
    /// The amount, in the subnet's alpha, or in TAO on root
    #[arg(long, value_name = "ALPHA", required_unless_present = "all", value_parser = part_of_stake)]
    amount: Option<StakeAmount>,
    /// Sell the whole stake
    #[arg(long, conflicts_with_all = ["amount", "allow_partial"])]
    all: bool,
    #[command(flatten)]
    limit: Limit,
}

fn part_of_stake(text: &str) -> Result<StakeAmount, Error> {
    if text.eq_ignore_ascii_case("all") {
        return Err(Error::Parse("to sell the whole stake, pass --all in place of --amount".into()));
    }
    text.parse()
}

#[derive(Args)]
struct RemoveStakeFull {
    /// The subnet; 0 is root
    #[arg(long, short = 'u')]
    netuid: u16,
    #[command(flatten)]
    hotkey: Hotkey,
    /// The minimum price, in TAO per alpha; the call fails unless the whole stake can be sold within it
    #[arg(long = "limit-price", alias = "limit", value_name = "TAO")]
    limit: Option<Tao>,
}

#[derive(Args)]
struct UnstakeAll {
    #[command(flatten)]
    hotkey: Hotkey,
    /// Sell nothing if the total proceeds would be less than this amount
    #[arg(long, value_name = "TAO", default_value = "0", hide_default_value = true)]
    min_received: Tao,
}

#[derive(Args)]
struct AddStakeBurn {
    /// The subnet
    #[arg(long, short = 'u')]
    netuid: u16,
    #[command(flatten)]
    hotkey: Hotkey,
    /// The amount, in TAO
    #[arg(long, value_name = "TAO")]
    amount: Tao,
    /// The maximum price, in TAO per alpha; the call fails unless the whole amount can be spent within it
    #[arg(long = "limit-price", alias = "limit", value_name = "TAO")]
    limit: Option<Tao>,
}

#[derive(Args)]
struct Route {
    /// The subnet to move the stake from
    #[arg(long, short = 'u', aliases = ["from", "netuid"], value_name = "N")]
    origin_netuid: u16,
    /// The subnet that receives the stake [default: the origin subnet]
    #[arg(long = "dest-netuid", visible_alias = "destination-netuid", value_name = "N")]
    destination_netuid: Option<u16>,
    /// The amount, in the origin subnet's alpha, or in TAO on root
    #[arg(long, value_name = "ALPHA")]
    amount: StakeAmount,
    /// The minimum to receive on the destination subnet, in its alpha or in TAO on root; below this, nothing is moved
    #[arg(long, value_name = "ALPHA", default_value = "0", hide_default_value = true)]
    min_received: StakeAmount,
    /// The lowest acceptable rate, in destination alpha per origin alpha, averaged over the trade and after fees
    #[arg(long = "limit-price", alias = "limit", value_name = "RATIO", conflicts_with = "min_received")]
    limit: Option<Tao>,
}

impl Route {
    fn amount(&self) -> Result<Alpha, ApiError> {
        self.amount.on(self.origin_netuid)
    }

    /// The least alpha that the move must yield. A limit on the rate is converted to an amount, rounding up.
    fn min_received(&self) -> Result<Alpha, ApiError> {
        let Some(limit) = self.limit else { return self.min_received.on(self.destination_netuid()) };
        let least =
            (u128::from(self.amount()?.units()) * u128::from(limit.units())).div_ceil(RAO_PER_TAO.into());
        Ok(Alpha::new(u64::try_from(least).unwrap_or(u64::MAX)))
    }

    fn destination_netuid(&self) -> u16 {
        self.destination_netuid.unwrap_or(self.origin_netuid)
    }
}

#[derive(Args)]
struct MoveStake {
    /// The hotkey to move the stake from [default: the signer]
    #[arg(long, value_name = "ACCOUNT")]
    origin_hotkey: Option<String>,
    /// The destination hotkey
    #[arg(long = "dest-hotkey", visible_alias = "destination-hotkey", value_name = "ACCOUNT")]
    destination_hotkey: String,
    #[command(flatten)]
    route: Route,
}

#[derive(Args)]
struct TransferStake {
    /// The new owner of the stake
    #[arg(long = "dest-coldkey", visible_aliases = ["destination-coldkey", "dest"], value_name = "KEY")]
    destination_coldkey: String,
    /// The hotkey that receives the stake [default: the same hotkey]
    #[arg(long = "dest-hotkey", visible_alias = "destination-hotkey", value_name = "ACCOUNT")]
    destination_hotkey: Option<String>,
    #[command(flatten)]
    hotkey: Hotkey,
    #[command(flatten)]
    route: Route,
}

fn transfer_stake(to: TransferStake, signer: AccountId, names: &Names) -> Result<Call, ApiError> {
    let destination_coldkey = names.receiver(&to.destination_coldkey, signer)?;
    let hotkey = to.hotkey.or(signer, names)?;
    let origin_netuid = to.route.origin_netuid;
    let destination_netuid = to.route.destination_netuid();
    let amount = to.route.amount()?;
    let min_received = to.route.min_received()?;

    Ok(match to.destination_hotkey {
        None => Call::TransferStake {
            destination_coldkey,
            hotkey,
            origin_netuid,
            destination_netuid,
            amount,
            min_received,
        },
        Some(other) => Call::TransferStakeAndHotkey {
            destination_coldkey,
            origin_hotkey: hotkey,
            destination_hotkey: names.account(&other)?,
            origin_netuid,
            destination_netuid,
            amount,
            min_received,
        },
    })
}

#[derive(Args)]
#[command(
    override_usage = "taonet stake move-limit [OPTIONS] --dest-hotkey <ACCOUNT> -u <N> --dest-netuid <N>\n       \
                            --amount <ALPHA> --limit-price <RATIO>"
)]
struct MoveStakeLimit {
    /// The hotkey to move the stake from [default: the signer]
    #[arg(long, value_name = "ACCOUNT")]
    origin_hotkey: Option<String>,
    /// The destination hotkey
    #[arg(long = "dest-hotkey", visible_alias = "destination-hotkey", value_name = "ACCOUNT")]
    destination_hotkey: String,
    /// The subnet to move the stake from
    #[arg(long, short = 'u', aliases = ["from", "netuid"], value_name = "N")]
    origin_netuid: u16,
    /// The subnet that receives the stake
    #[arg(long = "dest-netuid", visible_alias = "destination-netuid", value_name = "N")]
    destination_netuid: u16,
    /// The amount, in the origin subnet's alpha, or in TAO on root
    #[arg(long, value_name = "ALPHA")]
    amount: StakeAmount,
    /// The lowest acceptable ratio of the origin subnet's alpha price to the destination's
    #[arg(long = "limit-price", alias = "limit", value_name = "RATIO")]
    limit: Tao,
    /// Instead of failing, move the part that fits the limit
    #[arg(long, alias = "partial")]
    allow_partial: bool,
}

fn move_stake_limit(to: MoveStakeLimit, signer: AccountId, names: &Names) -> Result<Call, ApiError> {
    let MoveStakeLimit { origin_netuid, destination_netuid, amount, allow_partial, .. } = to;
    let amount = amount.on(origin_netuid)?;
    let origin_hotkey = hotkey_or(to.origin_hotkey.as_ref(), signer, names)?;
    let destination_hotkey = names.account(&to.destination_hotkey)?;
    let limit = to.limit.units();

    Ok(Call::MoveStakeLimit {
        origin_hotkey,
        destination_hotkey,
        origin_netuid,
        destination_netuid,
        amount,
        limit,
        allow_partial,
    })
}

#[derive(Args)]
struct SwapStake {
    #[command(flatten)]
    hotkey: Hotkey,
    /// The subnet to move the stake from
    #[arg(long, short = 'u', aliases = ["from", "netuid"], value_name = "N")]
    origin_netuid: u16,
    /// The subnet that receives the stake
    #[arg(long = "dest-netuid", visible_alias = "destination-netuid", value_name = "N")]
    destination_netuid: u16,
    /// The amount, in the origin subnet's alpha, or in TAO on root
    #[arg(long, value_name = "ALPHA")]
    amount: StakeAmount,
    /// The lowest acceptable rate, in destination alpha per origin alpha
    #[arg(long = "limit-price", alias = "limit", value_name = "RATIO")]
    limit: Option<Tao>,
    /// Instead of failing, execute the part of the order that fits the limit
    #[arg(long, alias = "partial", requires = "limit")]
    allow_partial: bool,
}

/// The commands that lock stake for conviction.
pub(super) fn locks() -> Vec<ChainCommand> {
    vec![
        tx("lock-stake", |LockStake { on, amount }, signer, names| {
            let netuid = on.subnet.netuid();
            Ok(Call::LockStake { hotkey: on.hotkey.or(signer, names)?, netuid, amount: amount.on(netuid)? })
        })
        .about("Lock stake on a subnet to build up conviction for a hotkey")
        .also("lock add"),
        tx("move-lock", |to: MoveLock, _, names| {
            let destination_hotkey = names.account(&to.destination_hotkey)?;
            Ok(Call::MoveLock { destination_hotkey, netuid: to.subnet.netuid() })
        })
        .about("Move a lock to another hotkey")
        .also("lock move"),
        tx("set-lock-mode|set-perpetual-lock", |LockMode { mode, netuid }, _, _| {
            Ok(Call::SetPerpetualLock { netuid, enabled: mode == Decay::Perpetual })
        })
        .about("Choose whether the signer's locks on a subnet decay")
        .also("lock mode"),
        tx("reject-locked-alpha|set-reject-locked-alpha", |RejectLocked { enabled }, _, _| {
            Ok(Call::SetRejectLockedAlpha { enabled: enabled == Switch::On })
        })
        .about("Choose whether to reject locked stake from other accounts")
        .also("lock reject"),
    ]
}

#[derive(Args)]
struct LockStake {
    #[command(flatten)]
    on: HotkeyOnSubnet,
    /// The amount to add to the lock, in alpha
    #[arg(long, value_name = "ALPHA")]
    amount: StakeAmount,
}

#[derive(Args)]
struct MoveLock {
    #[command(flatten)]
    subnet: Subnet,
    /// The destination hotkey
    #[arg(long, visible_alias = "dest-hotkey", alias = "hotkey", short = 'H', value_name = "ACCOUNT")]
    destination_hotkey: String,
}

#[derive(Args)]
struct LockMode {
    /// Whether the locks decay
    #[arg(value_name = "MODE")]
    mode: Decay,
    /// The subnet
    #[arg(long, short = 'u')]
    netuid: u16,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Decay {
    /// The locks never decay
    Perpetual,
    /// The locks decay, and the released stake can be unstaked
    Decaying,
}

#[derive(Args)]
struct RejectLocked {
    /// Whether locked stake from other accounts is rejected
    enabled: Switch,
}

/// The commands for takes, child hotkeys, automatic stake and root dividends.
pub(super) fn delegation() -> Vec<ChainCommand> {
    vec![
        state_tx("set-take", set_take)
            .about("Set the share of dividends that a hotkey's owner keeps")
            .also("root set-take"),
        tx("increase-take", |Take { hotkey, take }, signer, names| {
            Ok(Call::IncreaseTake { hotkey: hotkey.or(signer, names)?, take: take.of_u16() })
        })
        .about("Raise the share of dividends that a hotkey's owner keeps"),
        tx("decrease-take", |Take { hotkey, take }, signer, names| {
            Ok(Call::DecreaseTake { hotkey: hotkey.or(signer, names)?, take: take.of_u16() })
        })
        .about("Lower the share of dividends that a hotkey's owner keeps"),
        tx("set-children", set_children)
            .about("Delegate a hotkey's stake weight to child hotkeys on a subnet")
            .also("stake child set"),
        tx("revoke-children", |on: HotkeyOnSubnet, signer, names| {
            let hotkey = on.hotkey.or(signer, names)?;
            let netuid = on.subnet.netuid();
            Ok(Call::SetChildren { hotkey, netuid, children: Vec::new() })
        })
        .about("Remove all child hotkeys on a subnet")
        .also("stake child revoke"),
        tx("set-childkey-take", |ChildkeyTake { subnet, to }, signer, names| {
            let hotkey = to.hotkey.or(signer, names)?;
            let take = to.take.of_u16();
            Ok(Call::SetChildkeyTake { hotkey, netuid: subnet.netuid(), take })
        })
        .about("Set the share of dividends that a child hotkey keeps")
        .also("stake child take"),
        tx(
            "set-auto-parent|set-auto-parent-delegation-enabled",
            |AutoParent { enabled, hotkey }, signer, names| {
                let hotkey = hotkey.or(signer, names)?;
                let enabled = enabled == Switch::On;
                Ok(Call::SetAutoParentDelegationEnabled { hotkey, enabled })
            },
        )
        .about("Choose whether a root validator delegates its stake weight to the owner of every new subnet")
        .also("stake child auto-parent"),
        tx("set-auto-stake|set-coldkey-auto-stake-hotkey", |AutoStake { subnet, hotkey }, _, names| {
            Ok(Call::SetColdkeyAutoStakeHotkey { netuid: subnet.netuid(), hotkey: names.account(&hotkey)? })
        })
        .about("Choose the hotkey to which the signer's mining rewards are staked")
        .also("stake set-auto"),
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

fn set_take(state: &dyn StateRead, to: Take, signer: AccountId, names: &Names) -> Result<Call, ApiError> {
    let hotkey = to.hotkey.or(signer, names)?;
    let present = stakes::take(state, &hotkey).map(u32::from);
    Ok(change_take(hotkey, present, to.take.of_u16()))
}

/// Chooses the call that raises or lowers a hotkey's take, depending on its current take.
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
    /// The child hotkeys, separated by commas; they replace the current children
    #[arg(long, value_delimiter = ',', required = true, value_name = "KEY")]
    children: Vec<String>,
    /// The proportion for each child, such as 0.25 or 25%
    #[arg(long, visible_alias = "prop", value_delimiter = ',', required = true, value_name = "PART")]
    proportions: Vec<Fraction>,
}

fn set_children(to: Children, signer: AccountId, names: &Names) -> Result<Call, ApiError> {
    let children = to.children.len();
    let proportions = to.proportions.len();
    if children != proportions {
        let sentence = format!("--children and --proportions differ in length: {children} and {proportions}");
        return Err(ApiError::invalid(sentence, "Pass one proportion for each child."));
    }

    // The chain stores a proportion as a `u64`, where `u64::MAX` means all of the stake weight.
    let mut children = Vec::new();
    for (child, proportion) in to.children.iter().zip(&to.proportions) {
        children.push((proportion.of(u64::MAX), names.account(child)?));
    }

    Ok(Call::SetChildren { hotkey: to.on.hotkey.or(signer, names)?, netuid: to.on.subnet.netuid(), children })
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
    /// Whether the hotkey delegates to the owners of new subnets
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
struct ClaimType {
    /// What happens to dividends that are claimed
    #[arg(value_name = "TYPE")]
    choice: ClaimChoice,
    /// Keep only the dividends from these subnets, and sell the rest
    #[arg(long, short = 'u', value_delimiter = ',')]
    netuids: Vec<u16>,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum ClaimChoice {
    /// Sell the dividends, and stake the TAO on root
    Swap,
    /// Keep the dividends as stake on their subnet
    Keep,
}

fn set_claim_type(to: ClaimType, _: AccountId, _: &Names) -> Result<Call, ApiError> {
    let claim_type = match (to.choice, to.netuids.as_slice()) {
        (ClaimChoice::Swap, []) => RootClaimType::Swap,
        (ClaimChoice::Keep, []) => RootClaimType::Keep,
        (ClaimChoice::Keep, _) => RootClaimType::KeepSubnets { subnets: to.netuids.into_iter().collect() },
        (ClaimChoice::Swap, _) => {
            let hint = "To keep the dividends of some subnets, use `keep --netuids 1,2`.";
            return Err(ApiError::invalid(
                "--netuids cannot be used with `swap`, which sells all dividends",
                hint,
            ));
        }
    };
    Ok(Call::SetRootClaimType { claim_type })
}
