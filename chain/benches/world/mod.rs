//! A benchmark network that is as large as the limits allow. It has many subnets, each with 64 validators and 192
//! miners.
//!
//! Rules:
//! 1. The network is built with the chain's own code: a genesis, calls through `dispatch`, and blocks.
//! 2. The same 64 validators are registered on all subnets, as root validators usually are. On each subnet, each
//!    validator sets a weight for every miner.
//! 3. The network is the same in every run.

use taonet_chain::{
    AccountId, BlockContext, Call, Domain, Genesis, Hash, MainnetOptions, dispatch,
    genesis::{CopiedEmission, GenesisNeuron, GenesisRootStake, GenesisStake, GenesisSubnet, ParamText},
    memory::MemoryChain,
    state::{Changes, Overlay, StateRead, tree::Tree},
};
use taonet_subnets::amount::{Alpha, Tao};

/// The number of neurons on each subnet.
pub const UIDS: u32 = 256;
/// How many of a subnet's neurons are validators.
pub const VALIDATORS: u32 = 64;
/// The number of coldkeys with root stake.
pub const ROOT_STAKERS: u32 = 1_000;

/// How a network is set up.
#[derive(Clone, Copy)]
pub struct World {
    /// How many subnets there are besides root.
    pub subnets: u16,
    /// How many epochs may run in a block.
    pub epochs_per_block: u8,
}

/// An account without a known private key. The benchmarks sign no transactions, so they need no such keys.
pub fn account(kind: u8, group: u16, index: u32) -> AccountId {
    let mut bytes = [kind; 32];
    bytes[..2].copy_from_slice(&group.to_be_bytes());
    bytes[2..6].copy_from_slice(&index.to_be_bytes());
    AccountId(Hash::of(Domain::STATE_KEY, &bytes).0)
}

/// The hotkey of a validator. Each validator uses the same hotkey on all subnets.
pub fn validator(index: u32) -> AccountId {
    account(b'v', 0, index)
}

/// A coldkey with root stake.
pub fn root_staker(index: u32) -> AccountId {
    account(b'r', 0, index)
}

impl World {
    /// Builds the network, and lets all validators set their weights.
    pub fn build(self) -> MemoryChain {
        let mut chain = MemoryChain::new(&self.genesis()).expect("the genesis builds");
        let changes = self.weights(&chain.state);
        chain.state.apply(&changes);
        chain.tree = Tree::of(&chain.state);
        chain
    }

    /// The network before anybody set weights.
    pub fn genesis(self) -> Genesis {
        let mut genesis = Genesis::mainnet(MainnetOptions {
            id: "bench".to_owned(),
            sudo: account(b's', 0, 0),
            authorities: vec![account(b'a', 0, 0)],
            accounts: (0..ROOT_STAKERS).map(|index| (root_staker(index), Tao::whole(10))).collect(),
        });
        let texts = |values: &[(&str, i128)]| {
            values.iter().map(|(name, value)| ((*name).to_owned(), ParamText::from(value))).collect()
        };
        let most = i128::from(self.epochs_per_block);
        genesis.params = texts(&[("max_epochs_per_block", most), ("subnet_limit", 4_095)]);
        // Every root dividend is claimed, however small.
        genesis.new_subnet =
            texts(&[("commit_reveal_enabled", 0), ("emission_enabled", 1), ("root_claim_threshold", 0)]);
        genesis.subnets = (1..=self.subnets).map(subnet).collect();
        genesis.root.stakes = (0..ROOT_STAKERS).map(root_stake).collect();
        genesis
    }

    /// Lets every validator set weights for all miners of every subnet, and returns the resulting state changes.
    pub fn weights(self, state: &dyn StateRead) -> Changes {
        let block = BlockContext { number: 1_000, author: None, parent_hash: Hash::default() };
        let mut state = Overlay::new(state);
        let uids: Vec<u16> = (VALIDATORS as u16..UIDS as u16).collect();
        for netuid in 1..=self.subnets {
            for index in 0..VALIDATORS {
                let values = uids.iter().map(|&uid| weight(netuid, index, uid)).collect();
                let call = Call::SetWeights { netuid, uids: uids.clone(), values, version_key: 0 };
                dispatch(&mut state, &block, &validator(index), &call).expect("the weights are valid");
            }
        }
        state.into_changes()
    }
}

/// A score that differs between subnets, validators and miners.
fn weight(netuid: u16, validator: u32, uid: u16) -> u16 {
    let hash = Hash::of(
        Domain::STATE_KEY,
        &[u32::from(netuid), validator, uid.into()].map(u32::to_be_bytes).concat(),
    );
    u16::from_be_bytes([hash.0[0], hash.0[1]])
}

fn subnet(netuid: u16) -> GenesisSubnet {
    let coldkey = |index| account(b'c', 0, index);
    let seat = |index: u32| match index {
        ..VALIDATORS => {
            let (hotkey, coldkey) = (validator(index), coldkey(index));
            GenesisNeuron { hotkey, coldkey, permit: true, history: None }
        }
        _ => {
            let (hotkey, coldkey) = (account(b'm', netuid, index), account(b'w', netuid, index));
            GenesisNeuron { hotkey, coldkey, permit: false, history: None }
        }
    };
    let stake = |index| GenesisStake {
        hotkey: validator(index),
        coldkey: coldkey(index),
        alpha: Alpha::whole(1_000 + u64::from(index)),
    };
    GenesisSubnet {
        netuid,
        name: format!("subnet {netuid}"),
        owner: coldkey(0),
        owner_hotkey: validator(0),
        tao: Tao::whole(1_000),
        alpha: Alpha::whole(1_000_000),
        started: true,
        params: [].into(),
        neurons: (0..UIDS).map(seat).collect(),
        stakes: (0..VALIDATORS).map(stake).collect(),
        history: None,
        emission: CopiedEmission::default(),
    }
}

fn root_stake(index: u32) -> GenesisRootStake {
    let (hotkey, coldkey) = (validator(index % VALIDATORS), root_staker(index));
    GenesisRootStake { hotkey, coldkey, tao: Tao::whole(100) }
}
