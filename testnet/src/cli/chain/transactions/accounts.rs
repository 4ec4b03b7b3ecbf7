//! Transactions that publish data about an account, swap keys, or use payment channels. Key swaps are specified in
//! `peripherals.md`.
//!
//! In `tx(name, |arguments, signer, names| …)`, the closure builds the call, and `signing.rs` signs and sends it. The
//! type of `arguments` is the clap struct with the command's options. `names` resolves the names of accounts. The
//! command is `taonet tx NAME`, `|` separates aliases, and `also` adds full names in other groups.

use super::arguments::Subnet;
use crate::cli::chain::commands::{ChainCommand, state_tx, tx};
use clap::Args;
use std::net::IpAddr;
use taonet_api::ApiError;
use taonet_chain::{
    AccountId, AxonInfo, Call, Hash, PrometheusInfo,
    call::{Field, Identity, Voucher},
    drand,
    extrinsic::codec::Encode,
    ledger::{
        added_params::runtime,
        swaps::{announcement, coldkey_hash},
    },
    params::changes::Change,
    state::StateRead,
};
use taonet_subnets::amount::Tao;

/// The commands for axons, commitments, identities and hotkey ownership.
pub(super) fn commands() -> Vec<ChainCommand> {
    vec![
        tx("serve-axon|serve-axon-tls", |Axon { endpoint, protocol, certificate }, _, _| {
            let (ip, ip_type) = endpoint.ip();
            let Endpoint { subnet, port, version, .. } = endpoint;
            let axon = AxonInfo { version, ip, port, ip_type, protocol };
            Ok(match certificate {
                None => Call::ServeAxon { netuid: subnet.netuid(), axon },
                Some(Bytes(certificate)) => Call::ServeAxonTls { netuid: subnet.netuid(), axon, certificate },
            })
        })
        .about("Publish the address of a hotkey's axon (signed by the hotkey)")
        .also("axon set")
        .signed_by_hotkey(),
        tx("serve-prometheus", |endpoint: Endpoint, _, _| {
            let (ip, ip_type) = endpoint.ip();
            let Endpoint { subnet, port, version, .. } = endpoint;
            let prometheus = PrometheusInfo { version, ip, port, ip_type };
            Ok(Call::ServePrometheus { netuid: subnet.netuid(), prometheus })
        })
        .about("Publish the address of a hotkey's Prometheus metrics (signed by the hotkey)")
        .also("axon prometheus")
        .signed_by_hotkey(),
        tx("set-commitment", |Commitment { subnet, data, hex, hash, reveal_at, reset_bonds }, _, _| {
            let mut fields = Vec::new();
            for text in data {
                fields.push(field(text.into_bytes(), reveal_at)?);
            }
            for Bytes(bytes) in hex {
                fields.push(field(bytes, reveal_at)?);
            }
            fields.extend(hash.into_iter().map(Field::Hash));
            if reset_bonds {
                fields.push(Field::ResetBonds);
            }

            Ok(Call::SetCommitment { netuid: subnet.netuid(), fields })
        })
        .about("Publish a commitment (signed by the hotkey)")
        .also("axon commit")
        .signed_by_hotkey(),
        tx(
            "set-identity",
            |AccountIdentity { name, url, github_repo, image, discord, description, additional }, _, _| {
                let identity = Identity { name, url, github_repo, image, discord, description, additional };
                Ok(Call::SetIdentity { identity: identity.into() })
            },
        )
        .about("Set the signer's on-chain identity")
        .also("wallet set-identity"),
        tx("associate-hotkey|try-associate-hotkey", |OneHotkey { hotkey }, _, names| {
            Ok(Call::TryAssociateHotkey { hotkey: names.account(&hotkey)? })
        })
        .about("Claim an unowned hotkey")
        .also("wallet associate-hotkey"),
    ]
}

/// A network address that a neuron publishes.
#[derive(Args)]
struct Endpoint {
    #[command(flatten)]
    subnet: Subnet,
    /// The public IP address; 127.0.0.1 is allowed on development networks if loopback_axons is enabled
    #[arg(long, visible_alias = "external-ip")]
    ip: IpAddr,
    /// The port
    #[arg(long, visible_alias = "external-port")]
    port: u16,
    /// The neuron's software version, published with its address
    #[arg(long, default_value_t = 0)]
    version: u32,
}

impl Endpoint {
    /// The IP address as a number, and its version: 4 or 6.
    fn ip(&self) -> (u128, u8) {
        match self.ip {
            IpAddr::V4(ip) => (u32::from(ip).into(), 4),
            IpAddr::V6(ip) => (u128::from(ip), 6),
        }
    }
}

#[derive(Args)]
struct Axon {
    #[command(flatten)]
    endpoint: Endpoint,
    /// The protocol of the axon; each subnet defines its own numbers
    #[arg(long, default_value_t = 0)]
    protocol: u8,
    /// The axon's certificate, as hex digits: one byte for the algorithm, then the public key
    #[arg(long, value_name = "HEX", value_parser = bytes)]
    certificate: Option<Bytes>,
}

#[derive(Args)]
struct Commitment {
    #[command(flatten)]
    subnet: Subnet,
    /// Text to publish; can be repeated
    #[arg(long, value_name = "TEXT")]
    data: Vec<String>,
    /// Hex-encoded bytes to publish; can be repeated
    #[arg(long, value_name = "HEX", value_parser = bytes)]
    hex: Vec<Bytes>,
    /// The hash of data that is published elsewhere; can be repeated
    #[arg(long, value_name = "HASH", value_parser = hash)]
    hash: Vec<Hash>,
    /// Time-lock the data until this block. This does not hide it: the decryption key is public
    #[arg(long, value_name = "BLOCK", conflicts_with = "hash")]
    reveal_at: Option<u64>,
    /// Clear all bonds to this miner, if the subnet allows it
    #[arg(long)]
    reset_bonds: bool,
}

/// A field of a commitment. As in the SDK, a timelocked payload begins with its length.
fn field(payload: Vec<u8>, reveal_at: Option<u64>) -> Result<Field, ApiError> {
    let Some(round) = reveal_at else { return Ok(Field::Raw(payload)) };

    let sealed = drand::seal(&[0; 32], &payload.encode());
    let encrypted = sealed.ok_or_else(|| {
        ApiError::invalid("failed to encrypt the commitment", "Try again with different data.")
    })?;
    Ok(Field::Timelocked { encrypted, round })
}

/// The bytes of one argument. The wrapper is needed because clap reads a `Vec` as a list of arguments.
#[derive(Clone)]
struct Bytes(Vec<u8>);

fn bytes(text: &str) -> Result<Bytes, String> {
    hex::decode(text.trim_start_matches("0x"))
        .map(Bytes)
        .map_err(|error| format!("invalid hex digits: {error}"))
}

fn hash(text: &str) -> Result<Hash, &'static str> {
    Hash::from_hex(text.trim_start_matches("0x")).ok_or("a hash must be 64 hex digits")
}

#[derive(Args)]
#[command(next_help_heading = "Identity")]
struct AccountIdentity {
    /// Name
    #[arg(long, alias = "id-name", default_value = "", hide_default_value = true, value_name = "TEXT")]
    name: String,
    /// Website
    #[arg(long, alias = "web-url", default_value = "", hide_default_value = true, value_name = "URL")]
    url: String,
    /// Source code
    #[arg(long, alias = "github", default_value = "", hide_default_value = true, value_name = "URL")]
    github_repo: String,
    /// Link to a picture
    #[arg(long, alias = "image-url", default_value = "", hide_default_value = true, value_name = "URL")]
    image: String,
    /// Discord name
    #[arg(long, default_value = "", hide_default_value = true, value_name = "TEXT")]
    discord: String,
    /// Description
    #[arg(long, default_value = "", hide_default_value = true, value_name = "TEXT")]
    description: String,
    /// Additional information
    #[arg(long, default_value = "", hide_default_value = true, value_name = "TEXT")]
    additional: String,
}

#[derive(Args)]
struct OneHotkey {
    /// The hotkey
    #[arg(long, short = 'H', alias = "hotkey-ss58", value_name = "ACCOUNT")]
    hotkey: String,
}

/// The commands that replace hotkeys and coldkeys.
pub(super) fn swaps() -> Vec<ChainCommand> {
    vec![
        tx(
            "swap-hotkey|swap-hotkey-v2",
            |SwapHotkey { hotkey, new_hotkey, netuid, keep_stake }, _, names| {
                let hotkey = names.account(&hotkey)?;
                let new_hotkey = names.account(&new_hotkey)?;
                Ok(if keep_stake {
                    Call::SwapHotkeyV2 { hotkey, new_hotkey, netuid, keep_stake }
                } else {
                    Call::SwapHotkey { hotkey, new_hotkey, netuid }
                })
            },
        )
        .about("Replace one of the signer's hotkeys with another")
        .also("wallet swap-hotkey"),
        state_tx("wallet swap-coldkey execute", |state, NewColdkey { new_coldkey }, signer, names| {
            let new_coldkey = names.coldkey(&new_coldkey)?;
            Ok(if needs_announcement(state, &signer) {
                Call::SwapColdkeyAnnounced { new_coldkey }
            } else {
                Call::SwapColdkeyNow { new_coldkey }
            })
        })
        .about("Replace the signer with a new coldkey: at once under runtime 608, otherwise as announced"),
        state_tx("wallet swap-coldkey accept", |state, Coldkey { coldkey }, _, names| {
            let old_coldkey = names.coldkey(&coldkey)?;
            Ok(if needs_announcement(state, &old_coldkey) {
                Call::AcceptColdkeySwap { old_coldkey }
            } else {
                Call::AllowColdkeySwapFrom { source_coldkey: Some(old_coldkey) }
            })
        })
        .about("Agree to replace a coldkey (signed by the new coldkey, if it is already in use)"),
        tx("swap-coldkey-now", |NewColdkey { new_coldkey }, _, names| {
            Ok(Call::SwapColdkeyNow { new_coldkey: names.coldkey(&new_coldkey)? })
        })
        .about("Replace the signer with a new coldkey at once (runtime 608)"),
        tx("allow-coldkey-swap-from", |SourceColdkey { coldkey }, _, names| {
            let source_coldkey = coldkey.map(|coldkey| names.coldkey(&coldkey)).transpose()?;
            Ok(Call::AllowColdkeySwapFrom { source_coldkey })
        })
        .about("Let a coldkey swap itself into the signer's account, or withdraw that consent (runtime 608)"),
        tx("announce-coldkey-swap", |NewColdkey { new_coldkey }, _, names| {
            Ok(Call::AnnounceColdkeySwap { new_coldkey_hash: coldkey_hash(&names.coldkey(&new_coldkey)?) })
        })
        .about("Announce the coldkey that will replace the signer (runtimes 425 and 495)")
        .also("wallet swap-coldkey announce"),
        tx("accept-coldkey-swap", |Coldkey { coldkey }, _, names| {
            Ok(Call::AcceptColdkeySwap { old_coldkey: names.coldkey(&coldkey)? })
        })
        .about("Accept an announced coldkey swap (signed by the new coldkey)"),
        tx("swap-coldkey-announced", |NewColdkey { new_coldkey }, _, names| {
            Ok(Call::SwapColdkeyAnnounced { new_coldkey: names.coldkey(&new_coldkey)? })
        })
        .about("Replace the signer with the announced coldkey"),
        tx("dispute-coldkey-swap", |(), _, _| Ok(Call::DisputeColdkeySwap))
            .about("Dispute a coldkey swap you did not announce; this freezes the signer's account")
            .also("wallet swap-coldkey dispute"),
        tx("clear-coldkey-swap|clear-coldkey-swap-announcement", |(), _, _| {
            Ok(Call::ClearColdkeySwapAnnouncement)
        })
        .about("Withdraw the signer's announcement of a coldkey swap")
        .also("wallet swap-coldkey clear"),
        tx("reset-coldkey-swap", |Coldkey { coldkey }, _, names| {
            Ok(Call::ResetColdkeySwap { coldkey: names.coldkey(&coldkey)? })
        })
        .about("Cancel an announced coldkey swap, even if it is disputed (signed by sudo)")
        .also("wallet swap-coldkey reset"),
        tx("swap-coldkey", |SwapColdkey { old_coldkey, new_coldkey }, _, names| {
            let old_coldkey = names.coldkey(&old_coldkey)?;
            let new_coldkey = names.coldkey(&new_coldkey)?;
            Ok(Call::SwapColdkey { old_coldkey, new_coldkey })
        })
        .about("Replace a coldkey immediately (signed by sudo)"),
    ]
}

/// Whether a coldkey is swapped through an announcement: under older runtimes, or if it already has one.
fn needs_announcement(state: &dyn StateRead, coldkey: &AccountId) -> bool {
    !runtime(state).has_change(Change::ImmediateColdkeySwaps) || announcement(state, coldkey).is_some()
}

#[derive(Args)]
struct SwapHotkey {
    /// The hotkey to replace
    #[arg(long, short = 'H', visible_alias = "old-hotkey", value_name = "ACCOUNT")]
    hotkey: String,
    /// The new hotkey
    #[arg(long, alias = "dest-hotkey", value_name = "ACCOUNT")]
    new_hotkey: String,
    /// Only on this subnet
    #[arg(long, short = 'u')]
    netuid: Option<u16>,
    /// Leave stake and dividends with the old hotkey
    #[arg(long)]
    keep_stake: bool,
}

// `effects/coldkey_swap.rs` looks this argument up by the id `new_coldkey`, to check a swap before it is announced.
#[derive(Args)]
struct NewColdkey {
    /// The new coldkey
    #[arg(value_name = "NEW_COLDKEY")]
    new_coldkey: String,
}

#[derive(Args)]
struct Coldkey {
    /// The coldkey
    #[arg(value_name = "COLDKEY")]
    coldkey: String,
}

#[derive(Args)]
struct SourceColdkey {
    /// The coldkey to replace [default: none, which withdraws the consent]
    #[arg(value_name = "COLDKEY")]
    coldkey: Option<String>,
}

#[derive(Args)]
struct SwapColdkey {
    /// The coldkey to replace
    #[arg(long, value_name = "ACCOUNT")]
    old_coldkey: String,
    /// The new coldkey
    #[arg(long, value_name = "ACCOUNT")]
    new_coldkey: String,
}

/// The commands for payment channels.
pub(super) fn channels() -> Vec<ChainCommand> {
    vec![
        tx("collect-payment", |Collect { netuid, payer, voucher, limit_price }, _, names| {
            let payer = names.payer(&payer)?;
            let limit = limit_price.units();
            Ok(Call::CollectPayment { payer, netuid, voucher: voucher.into(), limit })
        })
        .about("Redeem a customer's payment voucher and buy alpha with it (signed by the miner's hotkey)")
        .also("channel collect")
        .signed_by_hotkey(),
        tx("close-channel", |Close { subnet, hotkey }, _, names| {
            Ok(Call::CloseChannel { payee: names.account(&hotkey)?, netuid: subnet.netuid() })
        })
        .about("Start closing a channel; run this again after two tempos to get the unspent deposit back")
        .also("channel close")
        .signed_by_payer(),
    ]
}

#[derive(Args)]
struct Collect {
    /// The subnet
    #[arg(long, short = 'u', value_name = "N")]
    netuid: u16,
    /// The customer
    payer: String,
    /// The customer's last voucher, as JSON
    #[arg(value_parser = |text: &str| serde_json::from_str::<Voucher>(text))]
    voucher: Voucher,
    /// The highest acceptable price, in TAO per alpha
    #[arg(long, value_name = "TAO")]
    limit_price: Tao,
}

#[derive(Args)]
struct Close {
    #[command(flatten)]
    subnet: Subnet,
    /// The miner
    #[arg(long, short = 'H', value_name = "ACCOUNT")]
    hotkey: String,
}
