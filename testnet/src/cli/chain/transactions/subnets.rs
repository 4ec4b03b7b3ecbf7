//! Transactions that create and manage subnets, and register neurons (registration.md).
//!
//! To register by proof of work, all cores search for a nonce whose hash meets the difficulty. That hash is called the
//! *seal*.
//! 1. The chain accepts only solutions for its latest blocks, so all threads switch to each new block immediately.
//!    Switching loses no work, because every nonce has the same chance of being a solution.
//! 2. A node knows the final hash of a block only once the next block is decided. So `register-pow` waits for the next
//!    block before it submits a solution. `register --pow`, the proof of runtime 495, need not wait.
//!
//! The search is `solve` in `proof_of_work.rs`, and `miners.rs` builds the call for `register --pow`.
//!
//! In `tx(name, |arguments, signer, names| …)`, the closure builds the call, and `signing.rs` signs and sends it. The
//! type of `arguments` is the clap struct with the command's options. `plan_tx` is for a command that must query the
//! node first. The command is `taonet tx NAME`, `|` separates aliases, and `also` adds full names in other groups.

use super::{
    arguments::{Fraction, Hotkey, HotkeyOnSubnet, Subnet, divide, hotkey_or},
    miners::register_by_work,
    proof_of_work::{Sealer, Solution, solve},
};
use crate::cli::{
    chain::{
        commands::{ChainCommand, plan_tx, tx},
        session::{Plan, PlannedCall, Session},
    },
    input::{limits, names::Names},
};
use clap::Args;
use std::num::NonZeroUsize;
use taonet_api::{ApiError, ErrorName};
use taonet_chain::{
    AccountId, Call, Code, Hash,
    call::SubnetIdentity,
    ledger::{governance::governance, subnets::ROOT},
    params::{ParamId, rules::Registration},
};
use taonet_subnets::{amount::Tao, yuma::mechanisms::WHOLE};

/// The commands that create subnets and register neurons.
pub(super) fn commands() -> Vec<ChainCommand> {
    vec![
        tx(
            "register-network|register-subnet|register-network-with-identity",
            |NewSubnet { hotkey, identity }, signer, names| {
                let hotkey = hotkey_or(hotkey.as_ref(), signer, names)?;
                let identity = SubnetIdentity::from(identity);
                Ok(if identity == SubnetIdentity::default() {
                    Call::RegisterNetwork { hotkey }
                } else {
                    Call::RegisterNetworkWithIdentity { hotkey, identity: Some(identity.into()) }
                })
            },
        )
        .about("Create a subnet at its current lock cost")
        .also("subnets create"),
        tx("start-call", |subnet: Subnet, _, _| Ok(Call::StartCall { netuid: subnet.netuid() }))
            .about("Start a subnet, enabling emissions and alpha trading")
            .also("subnets start"),
        plan_tx("burned-register|register-limit", register)
            .about("Register a hotkey on a subnet at the current registration cost")
            .also("subnets register"),
        tx("root-register", |hotkey: Hotkey, signer, names| {
            Ok(Call::RootRegister { hotkey: hotkey.or(signer, names)? })
        })
        .about("Register a hotkey on root; by default, it then lends its stake weight to subnet owners")
        .also("root register"),
        plan_tx("register|register-pow", register_pow)
            .about("Register the signer as a hotkey by proof of work")
            .also("subnets register-pow|pow-register")
            .signed_by_hotkey(),
    ]
}

/// The commands that administer a subnet.
pub(super) fn administration() -> Vec<ChainCommand> {
    vec![
        tx("set-subnet-identity", |NamedSubnet { subnet, identity }, _, _| {
            let identity = SubnetIdentity::from(identity).into();
            Ok(Call::SetSubnetIdentity { netuid: subnet.netuid(), identity })
        })
        .about("Set a subnet's on-chain identity (signed by its owner)")
        .also("subnets set-identity"),
        tx("update-symbol", |Symbol { subnet, symbol }, _, _| {
            Ok(Call::UpdateSymbol { netuid: subnet.netuid(), symbol })
        })
        .about("Change the symbol of a subnet's alpha (signed by its owner)")
        .also("subnets set-symbol|update-symbol"),
        tx("set-owner-hotkey|set-sn-owner-hotkey", |on: HotkeyOnSubnet, signer, names| {
            Ok(Call::SetOwnerHotkey { netuid: on.subnet.netuid(), hotkey: on.hotkey.or(signer, names)? })
        })
        .about("Set the hotkey of a subnet's owner")
        .also("subnets set-owner-hotkey|owner-hotkey"),
        tx("trim-subnet|sudo-trim-to-max-allowed-uids", |Trim { subnet, max_n }, _, _| {
            Ok(Call::TrimSubnet { netuid: subnet.netuid(), max_n })
        })
        .about("Deregister the lowest-earning neurons of a subnet (signed by its owner)")
        .also("subnets trim"),
        tx("trigger-epoch", |subnet: Subnet, _, _| Ok(Call::TriggerEpoch { netuid: subnet.netuid() }))
            .about("Request an early epoch (signed by the subnet owner)")
            .also("subnets trigger-epoch"),
        tx("set-mechanism-count", |MechanismCount { subnet, count }, _, _| {
            let param = ParamId::mechanism_count;
            Ok(Call::SetParam { netuid: Some(subnet.netuid()), param, value: count.into() })
        })
        .about("Set the number of mechanisms on a subnet (signed by its owner)")
        .also("subnets mechanisms set"),
        tx(
            "set-mechanism-split|set-mechanism-emission-split",
            |MechanismSplit { subnet, parts, even }, _, _| {
                let split = if even {
                    None
                } else {
                    let hint = "Set at least one value of --parts above 0, or use --even.";
                    Some(divide(&parts, WHOLE).ok_or_else(|| ApiError::invalid("all parts are 0", hint))?)
                };
                Ok(Call::SetMechanismSplit { netuid: subnet.netuid(), split })
            },
        )
        .about("Set the emission shares of a subnet's mechanisms (signed by its owner)")
        .also("subnets mechanisms split|split-emissions"),
        tx("dissolve-network|root-dissolve-network", |subnet: Subnet, _, _| {
            Ok(Call::DissolveNetwork { netuid: subnet.netuid() })
        })
        .about("Dissolve a subnet (signed by sudo)")
        .also("subnets dissolve"),
    ]
}

#[derive(Args)]
struct NewSubnet {
    /// The owner's hotkey, which gets UID 0 [default: the signer]
    #[arg(long, short = 'H', value_name = "ACCOUNT")]
    hotkey: Option<String>,
    #[command(flatten)]
    identity: IdentityArgs,
}

#[derive(Args)]
struct NamedSubnet {
    #[command(flatten)]
    subnet: Subnet,
    #[command(flatten)]
    identity: IdentityArgs,
}

#[derive(Args)]
#[command(next_help_heading = "Identity")]
struct IdentityArgs {
    /// Name
    #[arg(long, visible_alias = "name", default_value = "", hide_default_value = true, value_name = "TEXT")]
    subnet_name: String,
    /// Source code
    #[arg(long, default_value = "", hide_default_value = true, value_name = "URL")]
    github_repo: String,
    /// The owner's contact details
    #[arg(long, default_value = "", hide_default_value = true, value_name = "TEXT")]
    subnet_contact: String,
    /// Website
    #[arg(long, default_value = "", hide_default_value = true, value_name = "URL")]
    subnet_url: String,
    /// Discord name
    #[arg(long, default_value = "", hide_default_value = true, value_name = "TEXT")]
    discord: String,
    /// Description
    #[arg(long, default_value = "", hide_default_value = true, value_name = "TEXT")]
    description: String,
    /// Link to a logo
    #[arg(long, default_value = "", hide_default_value = true, value_name = "URL")]
    logo_url: String,
    /// Additional information
    #[arg(long, default_value = "", hide_default_value = true, value_name = "TEXT")]
    additional: String,
}

impl From<IdentityArgs> for SubnetIdentity {
    fn from(args: IdentityArgs) -> SubnetIdentity {
        SubnetIdentity {
            subnet_name: args.subnet_name,
            github_repo: args.github_repo,
            subnet_contact: args.subnet_contact,
            subnet_url: args.subnet_url,
            discord: args.discord,
            description: args.description,
            logo_url: args.logo_url,
            additional: args.additional,
        }
    }
}

#[derive(Args)]
struct Symbol {
    #[command(flatten)]
    subnet: Subnet,
    /// The new symbol; it must be a predefined symbol that no other subnet uses
    #[arg(long, value_name = "SYMBOL")]
    symbol: String,
}

#[derive(Args)]
struct Trim {
    #[command(flatten)]
    subnet: Subnet,
    /// The new maximum number of UIDs
    #[arg(long, visible_alias = "max", value_name = "COUNT")]
    max_n: u16,
}

#[derive(Args)]
struct MechanismCount {
    #[command(flatten)]
    subnet: Subnet,
    /// The number of mechanisms
    #[arg(long, visible_alias = "mech-count")]
    count: u8,
}

#[derive(Args)]
struct MechanismSplit {
    #[command(flatten)]
    subnet: Subnet,
    /// The share of each mechanism, separated by commas; the shares are scaled to add up to 1
    #[arg(long, visible_alias = "split", value_name = "PART")]
    #[arg(value_delimiter = ',', required_unless_present = "even")]
    parts: Vec<Fraction>,
    /// Give all mechanisms equal shares
    #[arg(long, conflicts_with = "parts")]
    even: bool,
}

#[derive(Args)]
pub(super) struct Register {
    #[command(flatten)]
    on: HotkeyOnSubnet,
    /// The maximum registration cost to pay, in TAO [default: the current cost]
    #[arg(long = "limit-price", alias = "limit", value_name = "TAO")]
    limit: Option<Tao>,
    /// Pay with a proof of work instead of TAO, if the subnet allows it
    #[arg(long, conflicts_with = "limit")]
    pow: bool,
}

impl Register {
    /// Builds the call. `price` is the current registration price, which serves as the limit if the user gave none. A
    /// limit is needed because other registrations can raise the price a hundredfold within the same block.
    pub(super) fn at(&self, signer: AccountId, price: Tao, names: &Names) -> Result<Call, ApiError> {
        let netuid = self.on.subnet.netuid();
        let hotkey = self.on.hotkey.or(signer, names)?;
        Ok(match self.limit {
            // Registration on root has no price.
            None if netuid == ROOT => Call::RootRegister { hotkey },
            limit => Call::RegisterLimit { netuid, hotkey, limit: limit.unwrap_or(price) },
        })
    }
}

async fn register(session: &Session, arguments: Register, signer: AccountId) -> Plan {
    if arguments.pow {
        return register_by_work(session, &arguments.on, None, signer).await;
    }

    // The current price is needed only as the default limit.
    let netuid = arguments.on.subnet.netuid();
    let price = if arguments.limit.is_none() && netuid != ROOT {
        Tao::new(session.client.subnet(netuid).await?.burn)
    } else {
        Tao::ZERO
    };

    arguments.at(signer, price, &session.names).map(PlannedCall::from)
}

#[derive(Args)]
pub(super) struct RegisterPow {
    #[command(flatten)]
    subnet: Subnet,
    /// The owner of the hotkey [default: the signer]
    #[arg(long, value_name = "ACCOUNT")]
    coldkey: Option<String>,
    /// The number of threads [default: one per core]
    #[arg(long, visible_alias = "num-processes", value_name = "COUNT", value_parser = limits::some_threads)]
    threads: Option<NonZeroUsize>,
}

impl RegisterPow {
    /// Makes the call that submits `solution`.
    pub(super) fn with(
        &self,
        signer: AccountId,
        solution: &Solution,
        names: &Names,
    ) -> Result<Call, ApiError> {
        let Solution { block_number, nonce, seal } = *solution;
        let netuid = self.subnet.netuid();
        let coldkey = names.optional_coldkey(self.coldkey.as_ref())?.unwrap_or(signer);
        Ok(Call::Register { netuid, block_number, nonce, work: Hash(seal), coldkey })
    }
}

/// The hint for a subnet that accepts proofs of work only with these `settings`.
async fn how_to_allow_work(session: &Session, netuid: u16, settings: &[String]) -> Result<String, ApiError> {
    if netuid == ROOT {
        return Ok("Root does not accept proof of work; see `taonet root register --help`.".to_owned());
    }

    let sudo = session.read(|state, _| governance(state).account).await?;
    let set = |setting| session.names.signed_command(&format!("hparams set {setting}"), &sudo);
    let retry = session.names.command_line().retry_after(&Vec::from_iter(settings.iter().map(set)));
    Ok(format!(
        "From runtime 495 on, use `subnets register --pow` instead. Only sudo can enable this legacy form of \
         proof of work. {retry}"
    ))
}

async fn register_pow(session: &Session, on: RegisterPow, signer: AccountId) -> Plan {
    let netuid = on.subnet.netuid();

    // Before any work is done, check that both the network and the subnet accept proofs of work.
    let parameters = session.client.parameters(Some(netuid)).await?;
    let mut settings = Vec::new();
    if !session.client.parameter::<bool>(None, ParamId::pow_registration).await? {
        settings.push("pow_registration true".to_owned());
    }
    if !parameters.value::<Registration>(ParamId::registration_rule)?.uses_intervals() {
        settings.push(format!("registration_rule interval -u {netuid}"));
    }
    if netuid == ROOT || !settings.is_empty() {
        let sentence = format!("proof-of-work registration is disabled on subnet {netuid}");
        let hint = how_to_allow_work(session, netuid, &settings).await?;
        return Err(ApiError::named(Code::Disabled, ErrorName::WorkDoesNotPay, sentence, &hint));
    }

    let difficulty = parameters.value(ParamId::difficulty)?;

    // Reject an invalid coldkey now, before the search begins.
    session.names.optional_coldkey(on.coldkey.as_ref())?;
    let solution = solve(session, Sealer::Historic { hotkey: signer }, difficulty, on.threads).await?;

    // The node knows the final hash of the solution's block only once the next block is decided.
    session.client.wait_for_height(solution.block_number.saturating_add(1)).await?;
    Ok(on.with(signer, &solution, &session.names)?.into())
}
