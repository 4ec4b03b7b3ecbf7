//! The presets of a development network, and of a network like Bittensor's mainnet.
//!
//! Every value of a preset, and the order of every list, is part of the genesis hash. A chain that was stored under the
//! old values would not match a changed preset. Parameters are given as their raw integers, so amounts are in RAO.
//!
//! A preset has the newest runtime and revision, so its hash changes with each new one. Code that must recognize a
//! stored chain names both, with `Genesis::with_runtime` and `Genesis::with_revision`.
//!
//! `Genesis::localnet_image` and `Genesis::continuing` start from `Genesis::dev`, and inherit what they do not replace.

use super::{
    CopiedEmission, ForkSource, Genesis, GenesisAccount, GenesisAuthority, GenesisNeuron, GenesisRoot,
    GenesisRootStake, GenesisStake, GenesisSubnet, ParamText, ParamTexts, Timing,
};
use crate::{
    authority::ConsensusMode,
    crypto::{AccountId, Keypair, Sr25519Keypair},
    keys::DEV_ACCOUNTS,
    ledger::params::Limits,
    params::{revisions::Revision, runtimes::Runtime},
};
use taonet_subnets::amount::{Alpha, Tao};

/// The options for a development network.
#[derive(Clone, Debug)]
pub struct DevOptions {
    /// The name of the network. Different names give different genesis hashes, and so separate networks.
    pub id: String,
    /// The number of authorities, 1 to 128. [`DevOptions::authority_uri`] gives their keys.
    pub authorities: u16,
    /// The timestamp of block 0. If it is 0, block 1 sets the starting time.
    pub timestamp_ms: u64,
    /// Blocks between two epochs of a subnet.
    pub tempo: u16,
    /// How authorities are chosen. In stake mode, each authority gets a different amount of root stake.
    pub consensus: ConsensusMode,
}

/// The validators of the dev subnet, by UID: hotkey, coldkey, staked alpha, and TAO staked on root.
pub const DEV_VALIDATORS: [(&str, &str, u64, u64); 3] = [
    ("//val-a", "//Alice", 6_000, 40_000),
    ("//val-b", "//Ferdie", 5_000, 30_000),
    ("//val-c", "//One", 4_000, 30_000),
];

/// The nominator of the dev subnet: coldkey, hotkey, and staked alpha.
pub(crate) const DEV_NOMINATOR: (&str, &str, u64) = ("//Two", "//val-b", 1_000);

/// The hotkey and the coldkey of each miner of the dev subnet. The miners have the UIDs 3 to 7.
pub const DEV_MINERS: [(&str, &str); 5] =
    [("//m1", "//Two"), ("//m2", "//Three"), ("//m3", "//Four"), ("//m4", "//Dave"), ("//m5", "//Eve")];

/// The netuid of the dev subnet.
pub const DEV_NETUID: u16 = 1;

/// The reserves of the dev subnet's pool, in whole TAO and whole alpha. The pool is small, so that each block moves the
/// price visibly. Root stakers earn dividends only while the moving prices of all subnets sum to more than 1. This is
/// the only subnet, so its price starts above 1, and every path of the payout is used from block 1.
const DEV_POOL: (u64, u64) = (5_000, 4_000);

impl Default for DevOptions {
    fn default() -> DevOptions {
        DevOptions {
            id: "dev".to_owned(),
            authorities: 4,
            timestamp_ms: 0,
            tempo: 20,
            consensus: ConsensusMode::Authority,
        }
    }
}

impl DevOptions {
    /// The secret URI of the authority with this index: `//Bob`, `//Charlie`, `//Dave`, `//Eve`, then `//authority//4`
    /// and so on.
    pub fn authority_uri(index: u16) -> String {
        // The first development account, `//Alice`, is the sudo account and is skipped.
        match DEV_ACCOUNTS.get(usize::from(index) + 1) {
            Some(&uri) if index < 4 => uri.to_owned(),
            _ => format!("//authority//{index}"),
        }
    }
}

/// The options for a network like mainnet.
#[derive(Clone, Debug)]
pub struct MainnetOptions {
    /// The name of the network.
    pub id: String,
    /// The sudo account, which governs the network.
    pub sudo: AccountId,
    /// The authorities, with equal power.
    pub authorities: Vec<AccountId>,
    /// The accounts with their balances.
    pub accounts: Vec<(AccountId, Tao)>,
}

impl Genesis {
    /// A development network with a working subnet, under the newest rules.
    pub fn dev(options: DevOptions) -> Genesis {
        let authority =
            |index| GenesisAuthority { account: dev_account(&DevOptions::authority_uri(index)), power: 1 };
        // `//Alice` is richer than the others.
        let account = |(index, uri): (usize, &&str)| GenesisAccount {
            account: dev_account(uri),
            balance: Tao::whole(if index == 0 { 1_000_000 } else { 100_000 }),
        };
        let root = dev_root(&options);

        Genesis {
            id: options.id,
            dev: true,
            timestamp_ms: options.timestamp_ms,
            height: 0,
            sudo: dev_account("//Alice"),
            consensus: options.consensus,
            timing: Timing::DEV,
            limits: Limits::default(),
            authorities: (0..options.authorities).map(authority).collect(),
            params: texts([
                ("admin_freeze_window", 0),
                ("owner_hyperparam_rate_limit", 0),
                ("network_rate_limit", 0),
                ("network_min_lock", 100_000_000_000),
                ("lock_reduction_interval", 1_000),
                ("era_length", 40),
                ("min_authorities", 1),
                ("jail_blocks", 40),
            ]),
            new_subnet: texts([
                ("tempo", i128::from(options.tempo)),
                ("weights_set_rate_limit", 0),
                ("serving_rate_limit", 0),
                ("commit_reveal_enabled", 0),
                ("emission_enabled", 1),
                ("immunity_period", 100),
            ]),
            root,
            accounts: DEV_ACCOUNTS.iter().enumerate().map(account).collect(),
            subnets: vec![dev_subnet()],
            root_owner: None,
            chain_id: None,
            runtime: Some(Runtime::LATEST),
            revision: Some(Revision::LATEST),
            source: ForkSource::default(),
            fork: None,
        }
    }

    /// A network with mainnet's timing and defaults, and without subnets, under the newest rules.
    pub fn mainnet(options: MainnetOptions) -> Genesis {
        let authority = |account| GenesisAuthority { account, power: 1 };
        let account = |(account, balance)| GenesisAccount { account, balance };

        Genesis {
            id: options.id,
            dev: false,
            timestamp_ms: 0,
            height: 0,
            sudo: options.sudo,
            consensus: ConsensusMode::Authority,
            timing: Timing::MAINNET,
            limits: Limits::default(),
            authorities: options.authorities.into_iter().map(authority).collect(),
            params: ParamTexts::new(),
            new_subnet: ParamTexts::new(),
            root: GenesisRoot::default(),
            subnets: Vec::new(),
            accounts: options.accounts.into_iter().map(account).collect(),
            root_owner: None,
            chain_id: None,
            runtime: Some(Runtime::LATEST),
            revision: Some(Revision::LATEST),
            source: ForkSource::default(),
            fork: None,
        }
    }
}

/// Converts pairs of name and value to parameters.
pub(super) fn texts<const N: usize>(values: [(&str, i128); N]) -> ParamTexts {
    values.map(|(name, value)| (name.to_owned(), ParamText::from(value))).into()
}

/// The stakes on root of a development network: those of the validators, and in stake mode those of the authorities.
fn dev_root(options: &DevOptions) -> GenesisRoot {
    let stake = |&(hotkey, coldkey, _, tao): &(&str, &str, u64, u64)| GenesisRootStake {
        hotkey: dev_account(hotkey),
        coldkey: dev_account(coldkey),
        tao: Tao::whole(tao),
    };
    let authority = |index: u16| {
        let account = dev_account(&DevOptions::authority_uri(index));
        let tao = Tao::whole(10_000 + 1_000 * u64::from(index));
        GenesisRootStake { hotkey: account, coldkey: account, tao }
    };

    let elected = if options.consensus == ConsensusMode::Stake { options.authorities } else { 0 };
    let stakes = DEV_VALIDATORS.iter().map(stake).chain((0..elected).map(authority)).collect();
    GenesisRoot { params: ParamTexts::new(), stakes }
}

/// The subnet of a development network, with its validators, miners and stakes.
fn dev_subnet() -> GenesisSubnet {
    let neuron = |hotkey: &str, coldkey: &str, permit| GenesisNeuron {
        hotkey: dev_account(hotkey),
        coldkey: dev_account(coldkey),
        permit,
        history: None,
    };
    let stake = |hotkey: &str, coldkey: &str, alpha| GenesisStake {
        hotkey: dev_account(hotkey),
        coldkey: dev_account(coldkey),
        alpha: Alpha::whole(alpha),
    };

    let validators = DEV_VALIDATORS.iter().map(|(hotkey, coldkey, ..)| neuron(hotkey, coldkey, true));
    let miners = DEV_MINERS.iter().map(|(hotkey, coldkey)| neuron(hotkey, coldkey, false));
    let validator_stakes =
        DEV_VALIDATORS.iter().map(|&(hotkey, coldkey, alpha, _)| stake(hotkey, coldkey, alpha));
    let (nominator, delegate, alpha) = DEV_NOMINATOR;

    GenesisSubnet {
        netuid: DEV_NETUID,
        name: "tour".to_owned(),
        owner: dev_account("//Alice"),
        owner_hotkey: dev_account("//val-a"),
        tao: Tao::whole(DEV_POOL.0),
        alpha: Alpha::whole(DEV_POOL.1),
        started: true,
        params: ParamTexts::new(),
        neurons: validators.chain(miners).collect(),
        stakes: validator_stakes.chain([stake(delegate, nominator, alpha)]).collect(),
        history: None,
        emission: CopiedEmission::default(),
    }
}

/// The two accounts of a development URI: the ed25519 account of `taonet`, and the sr25519 account of the official SDK.
pub(super) fn accounts(uri: &str) -> [AccountId; 2] {
    [dev_account(uri), sr25519_account(uri)]
}

/// The sr25519 account that the official SDK derives from a development URI.
pub(super) fn sr25519_account(uri: &str) -> AccountId {
    Sr25519Keypair::from_uri(uri).map_or_default(|key| key.account())
}

/// The account of a development URI.
pub(super) fn dev_account(uri: &str) -> AccountId {
    // This cannot fail: the presets use only constant, valid URIs, and a test builds every preset.
    Keypair::from_uri(uri).map_or_default(|key| key.account())
}
