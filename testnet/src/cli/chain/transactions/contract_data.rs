//! Transactions around contracts: the Ethereum address of a neuron, deposits from Ethereum wallets, and voting power.

use super::arguments::Subnet;
use crate::cli::chain::commands::{ChainCommand, tx};
use clap::Args;
use taonet_api::ApiError;
use taonet_chain::{Call, ethereum::Address};
use taonet_subnets::amount::Tao;

pub(super) fn commands() -> Vec<ChainCommand> {
    vec![
        tx("associate-evm-key", |Associate { subnet, address, block_number, signature }, _, _| {
            let signature = hex::decode(signature.trim_start_matches("0x")).map_err(|_| {
                ApiError::invalid("the signature is not hexadecimal", "Pass its 65 bytes as 130 hex digits.")
            })?;
            Ok(Call::AssociateEvmKey { netuid: subnet.netuid(), evm_key: address, block_number, signature })
        })
        .about("Associate an Ethereum address with a neuron (signed by the hotkey)")
        .signed_by_hotkey(),
        tx("evm-withdraw", |Withdraw { amount }, signer, _| {
            Ok(Call::EvmWithdraw { address: Address::for_deposits(&signer), amount })
        })
        .about("Claim TAO from the Ethereum address that is the first 20 bytes of the signer's public key"),
        tx("enable-voting-power-tracking", |subnet: Subnet, _, _| {
            Ok(Call::EnableVotingPowerTracking { netuid: subnet.netuid() })
        })
        .about("Track the voting power of a subnet's validators for use in contracts (signed by the owner)"),
        tx("disable-voting-power-tracking", |subnet: Subnet, _, _| {
            Ok(Call::DisableVotingPowerTracking { netuid: subnet.netuid() })
        })
        .about("Stop tracking voting power after 100,800 blocks (signed by the owner)"),
    ]
}

#[derive(Args)]
struct Associate {
    #[command(flatten)]
    subnet: Subnet,
    /// The Ethereum address
    #[arg(long, alias = "evm-key", value_name = "HEX", value_parser = parse_address)]
    address: Address,
    /// The block number in the signed message; any value is accepted
    #[arg(long, value_name = "N", default_value_t = 0)]
    block_number: u64,
    /// The Ethereum key's EIP-191 signature over the hotkey followed by the block number's Keccak-256 hash
    #[arg(long, value_name = "HEX")]
    signature: String,
}

#[derive(Args)]
struct Withdraw {
    /// The amount, in TAO
    #[arg(long, value_name = "TAO")]
    amount: Tao,
}

fn parse_address(text: &str) -> Result<Address, &'static str> {
    Address::from_hex(text).ok_or("expected 0x and 40 hex digits, with a valid checksum if the case is mixed")
}
