//! Stake and locks (staking.md).

use super::{Hotkey, HotkeyOnSubnet, Subnet, Switch, account_or};
use crate::cli::{
    commands::{ChainCommand, tx},
    keys::account,
};
use clap::{Args, ValueEnum};
use taonet_chain::{Call, ledger::subnets::ROOT};
use taonet_subnets::amount::{Alpha, RAO_PER_TAO, Tao};

/// Stake into and out of subnets.
pub(super) fn commands() -> Vec<ChainCommand> {
    vec![
        tx("add-stake|add-stake-limit", |AddStake { netuid, hotkey, amount, limit }, signer| {
            let hotkey = hotkey.or(signer)?;
            Ok(match limit.price() {
                None => Call::AddStake { hotkey, netuid, amount },
                Some((limit, allow_partial)) => {
                    Call::AddStakeLimit { hotkey, netuid, amount, limit, allow_partial }
                }
            })
        })
        .about("Stake TAO to a hotkey on a subnet")
        .also("stake add"),
        tx("remove-stake|remove-stake-limit", |RemoveStake { netuid, hotkey, amount, limit, .. }, signer| {
            let hotkey = hotkey.or(signer)?;
            let Some(amount) = amount else {
                return Ok(Call::RemoveStakeFullLimit { hotkey, netuid, limit: limit.price.map(Tao::units) });
            };
            Ok(match limit.price() {
                None => Call::RemoveStake { hotkey, netuid, amount },
                Some((limit, allow_partial)) => {
                    Call::RemoveStakeLimit { hotkey, netuid, amount, limit, allow_partial }
                }
            })
        })
        .about("Unstake alpha from a subnet and receive TAO")
        .also("stake remove"),
        tx(
            "remove-stake-full|remove-stake-full-limit",
            |RemoveStakeFull { netuid, hotkey, limit }, signer| {
                let (hotkey, limit) = (hotkey.or(signer)?, limit.map(Tao::units));
                Ok(Call::RemoveStakeFullLimit { hotkey, netuid, limit })
            },
        )
        .about("Unstake everything from a subnet and receive TAO")
        .also("stake remove-full"),
        tx("unstake-all", |UnstakeAll { hotkey, min_received }, signer| {
            Ok(Call::UnstakeAll { hotkey: hotkey.or(signer)?, min_received })
        })
        .about("Unstake everything with a hotkey from all subnets and receive TAO")
        .also("stake unstake-all"),
        tx("unstake-all-alpha", |UnstakeAll { hotkey, min_received }, signer| {
            Ok(Call::UnstakeAllAlpha { hotkey: hotkey.or(signer)?, min_received })
        })
        .about("Unstake everything with a hotkey from all subnets except root, and stake the TAO on root")
        .also("stake unstake-all-alpha"),
    ]
}

/// Stake that moves to other hotkeys, subnets and accounts, and alpha that is destroyed.
pub(super) fn moves() -> Vec<ChainCommand> {
    vec![
        tx("move-stake", |to: MoveStake, signer| {
            Ok(Call::MoveStake {
                origin_hotkey: account_or(to.origin_hotkey.as_ref(), signer)?,
                destination_hotkey: account(&to.destination_hotkey)?,
                origin_netuid: to.route.origin_netuid,
                destination_netuid: to.route.destination_netuid(),
                amount: to.route.amount,
                min_received: to.route.min_received(),
            })
        })
        .about("Move stake to another hotkey, another subnet, or both")
        .also("stake move"),
        tx("transfer-stake", |to: TransferStake, signer| {
            Ok(Call::TransferStake {
                destination_coldkey: account(&to.destination_coldkey)?,
                hotkey: to.hotkey.or(signer)?,
                origin_netuid: to.route.origin_netuid,
                destination_netuid: to.route.destination_netuid(),
                amount: to.route.amount,
                min_received: to.route.min_received(),
            })
        })
        .about("Transfer stake to another coldkey")
        .also("stake transfer"),
        tx("swap-stake|swap-stake-limit", |to: SwapStake, signer| {
            let SwapStake { origin_netuid, destination_netuid, amount, allow_partial, .. } = to;
            let hotkey = to.hotkey.or(signer)?;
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
        .about("Move stake with a hotkey to another subnet")
        .also("stake swap"),
        tx("add-stake-burn", |AddStakeBurn { netuid, hotkey, amount, limit }, signer| {
            let (hotkey, limit) = (hotkey.or(signer)?, limit.map(Tao::units));
            Ok(Call::AddStakeBurn { hotkey, netuid, amount, limit })
        })
        .about("Buy alpha with TAO and burn it")
        .also("stake buy-burn|stake-burn|add-burn"),
        tx("recycle-alpha", |Stake { netuid, hotkey, amount }, signer| {
            Ok(Call::RecycleAlpha { hotkey: hotkey.or(signer)?, amount, netuid })
        })
        .about("Destroy alpha so that it can be emitted again")
        .also("stake recycle"),
        tx("burn-alpha", |Stake { netuid, hotkey, amount }, signer| {
            Ok(Call::BurnAlpha { hotkey: hotkey.or(signer)?, amount, netuid })
        })
        .about("Destroy alpha permanently")
        .also("stake burn"),
    ]
}

/// The option that sets a limit, if a call trades with a pool at any price.
pub(in crate::cli) fn missing_limit(call: &Call) -> Option<&'static str> {
    match call {
        Call::AddStake { netuid, .. }
        | Call::RemoveStake { netuid, .. }
        | Call::RemoveStakeFullLimit { netuid, limit: None, .. }
        | Call::AddStakeBurn { netuid, limit: None, .. } => (*netuid != ROOT).then_some("--limit-price"),
        Call::SwapStake { .. } => Some("--limit-price"),
        Call::MoveStake { origin_netuid, destination_netuid, min_received, .. }
        | Call::TransferStake { origin_netuid, destination_netuid, min_received, .. } => {
            (origin_netuid != destination_netuid && min_received.units() == 0).then_some("--min-received")
        }
        Call::UnstakeAll { min_received, .. } | Call::UnstakeAllAlpha { min_received, .. } => {
            (min_received.units() == 0).then_some("--min-received")
        }
        Call::Propose { calls } => calls.iter().find_map(|inner| missing_limit(inner.call())),
        _ => None,
    }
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
    /// The worst acceptable price, in TAO per alpha
    #[arg(long = "limit-price", alias = "limit", value_name = "TAO")]
    price: Option<Tao>,
    /// Execute the part of the order that fits the limit instead of failing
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
    /// The amount, in alpha of the subnet
    #[arg(long, value_name = "ALPHA")]
    amount: Alpha,
}

#[derive(Args)]
struct RemoveStake {
    /// The subnet; 0 is root
    #[arg(long, short = 'u')]
    netuid: u16,
    #[command(flatten)]
    hotkey: Hotkey,
    /// The amount, in alpha of the subnet
    #[arg(long, value_name = "ALPHA", required_unless_present = "all")]
    amount: Option<Alpha>,
    /// Sell the whole stake
    #[arg(long, conflicts_with_all = ["amount", "allow_partial"])]
    all: bool,
    #[command(flatten)]
    limit: Limit,
}

#[derive(Args)]
struct RemoveStakeFull {
    /// The subnet; 0 is root
    #[arg(long, short = 'u')]
    netuid: u16,
    #[command(flatten)]
    hotkey: Hotkey,
    /// The lowest price, in TAO per alpha: everything is sold above it, or nothing
    #[arg(long = "limit-price", alias = "limit", value_name = "TAO")]
    limit: Option<Tao>,
}

#[derive(Args)]
struct UnstakeAll {
    #[command(flatten)]
    hotkey: Hotkey,
    /// Sell nothing if everything together yields less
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
    /// The highest price, in TAO per alpha: everything is bought below it, or nothing
    #[arg(long = "limit-price", alias = "limit", value_name = "TAO")]
    limit: Option<Tao>,
}

#[derive(Args)]
struct Route {
    /// The subnet that the stake leaves
    #[arg(long, short = 'u', aliases = ["from", "netuid"], value_name = "N")]
    origin_netuid: u16,
    /// The subnet that receives it [default: the same]
    #[arg(long = "dest-netuid", visible_alias = "destination-netuid", value_name = "N")]
    destination_netuid: Option<u16>,
    /// The amount, in alpha of the origin
    #[arg(long, value_name = "ALPHA")]
    amount: Alpha,
    /// Move nothing if it yields less alpha of the destination
    #[arg(long, value_name = "ALPHA", default_value = "0", hide_default_value = true)]
    min_received: Alpha,
    /// The lowest average price of the origin's alpha, in alpha of the destination, fee included
    #[arg(long = "limit-price", alias = "limit", value_name = "RATIO", conflicts_with = "min_received")]
    limit: Option<Tao>,
}

impl Route {
    fn min_received(&self) -> Alpha {
        let Some(limit) = self.limit else { return self.min_received };
        let least =
            (u128::from(self.amount.units()) * u128::from(limit.units())).div_ceil(RAO_PER_TAO.into());
        Alpha::new(u64::try_from(least).unwrap_or(u64::MAX))
    }

    fn destination_netuid(&self) -> u16 {
        self.destination_netuid.unwrap_or(self.origin_netuid)
    }
}

#[derive(Args)]
struct MoveStake {
    /// The hotkey that the stake leaves [default: the signer]
    #[arg(long, value_name = "ACCOUNT")]
    origin_hotkey: Option<String>,
    /// The hotkey that receives it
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
    #[command(flatten)]
    hotkey: Hotkey,
    #[command(flatten)]
    route: Route,
}

#[derive(Args)]
struct SwapStake {
    #[command(flatten)]
    hotkey: Hotkey,
    /// The subnet that the stake leaves
    #[arg(long, short = 'u', aliases = ["from", "netuid"], value_name = "N")]
    origin_netuid: u16,
    /// The subnet that receives it
    #[arg(long = "dest-netuid", visible_alias = "destination-netuid", value_name = "N")]
    destination_netuid: u16,
    /// The amount, in alpha of the origin
    #[arg(long, value_name = "ALPHA")]
    amount: Alpha,
    /// The lowest price of the origin's alpha, in alpha of the destination
    #[arg(long = "limit-price", alias = "limit", value_name = "RATIO")]
    limit: Option<Tao>,
    /// Execute the part of the order that fits the limit instead of failing
    #[arg(long, alias = "partial", requires = "limit")]
    allow_partial: bool,
}

/// Stake that is locked for conviction.
pub(super) fn locks() -> Vec<ChainCommand> {
    vec![
        tx("lock-stake", |LockStake { on, amount }, signer| {
            Ok(Call::LockStake { hotkey: on.hotkey.or(signer)?, netuid: on.subnet.netuid(), amount })
        })
        .about("Lock stake on a subnet for the conviction of a hotkey")
        .also("lock add"),
        tx("move-lock", |to: MoveLock, _| {
            let destination_hotkey = account(&to.destination_hotkey)?;
            Ok(Call::MoveLock { destination_hotkey, netuid: to.subnet.netuid() })
        })
        .about("Move a lock to another hotkey")
        .also("lock move"),
        tx("set-lock-mode|set-perpetual-lock", |LockMode { mode, netuid }, _| {
            Ok(Call::SetPerpetualLock { netuid, enabled: mode == Decay::Perpetual })
        })
        .about("Choose whether the signer's locks on a subnet decay")
        .also("lock mode"),
        tx("reject-locked-alpha|set-reject-locked-alpha", |RejectLocked { enabled }, _| {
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
    amount: Alpha,
}

#[derive(Args)]
struct MoveLock {
    #[command(flatten)]
    subnet: Subnet,
    /// The hotkey that receives it
    #[arg(long, visible_alias = "dest-hotkey", alias = "hotkey", short = 'H', value_name = "ACCOUNT")]
    destination_hotkey: String,
}

#[derive(Args)]
struct LockMode {
    /// Whether they decay
    #[arg(value_name = "MODE")]
    mode: Decay,
    /// The subnet
    #[arg(long, short = 'u')]
    netuid: u16,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Decay {
    /// They stay as they are
    Perpetual,
    /// They decay, and what has decayed can be unstaked
    Decaying,
}

#[derive(Args)]
struct RejectLocked {
    /// Whether such stake is rejected
    enabled: Switch,
}
