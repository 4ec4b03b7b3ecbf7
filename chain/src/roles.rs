//! A subnet as its miners and validators see it: this module converts the state into the plain inputs of
//! [`taonet_subnets::neurons`].
//!
//! Rules:
//! 1. A [`Subnet`] is the same data whether it is read from a state or received from a node.
//! 2. A validator draws its questions from a seed, which is `hash(block hash, validator hotkey)`. Miners cannot prepare
//!    for the questions: the seed is unknown before the block exists, and differs between validators. A real validator
//!    also mixes its secret key into the block hash, so that miners cannot compute the seed even after the block.
//! 3. If the subnet uses commit-reveal, weights are encrypted (*sealed*). They cannot be decrypted before a chosen
//!    height, which `Subnet::reveal_round` computes. If the tempo changes in the meantime, the weights may be
//!    decrypted later than planned, but never earlier.

pub mod payments;

use crate::{
    Inner, Keypair,
    beacon::{round_key, seal},
    call::{AxonInfo, Call},
    calls::COMMIT_REVEAL_VERSION,
    crypto::{AccountId, Domain, Hash},
    ledger::{
        added_params, children, commits,
        epochs::{self, Mechanism},
        neurons, params, subnets,
    },
    query,
    state::StateRead,
};
use std::{
    cmp::Reverse,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
};
use taonet_subnets::{
    neurons::{Caller, MinerView, Neuron as NeuronView, PublishedWeights, Uid, ValidatorView},
    yuma::{activity_cutoff, submission::WeightsPayload},
};

/// The official SDK lets its weights be revealed this many blocks after an epoch.
const SDK_REVEAL_DELAY: u64 = 3;

/// A warp looks for weights that must be renewed whenever the height is a multiple of this.
const RENEWAL_INTERVAL: u64 = 25;

/// The state of a subnet after a given block.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Subnet {
    /// The height of the block.
    pub height: u64,
    /// Blocks between two epochs.
    pub tempo: u64,
    /// The height of the next epoch; `u64::MAX` if the subnet has no epochs.
    pub next_epoch: u64,
    /// RAO per whole alpha.
    pub alpha_price: u64,
    /// The hotkey of the owner.
    pub owner: Option<AccountId>,
    /// The neurons, sorted by UID.
    pub neurons: Vec<Neuron>,
}

/// A neuron as miners and validators see it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Neuron {
    /// Its UID.
    pub uid: Uid,
    /// Its hotkey.
    pub hotkey: AccountId,
    /// Whether it has a validator permit.
    pub permit: bool,
    /// The block in which it got its UID.
    pub registered_at: u64,
    /// The last block in which it set weights or registered; 0 for never.
    pub last_update: u64,
    /// Its share of the miners' emission in the last epoch. `u16::MAX` means 100 %.
    pub incentive: u16,
    /// The address of its axon.
    pub axon: Option<SocketAddr>,
}

/// A subnet's rules for setting weights.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Rules {
    /// The number of blocks that a validator must wait before it sets weights again.
    pub weights_rate_limit: u64,
    /// The minimum version key of weights.
    pub weights_version: u64,
    /// The number of epochs for which weights are hidden; `None` if they are set openly.
    pub reveal_period: Option<u64>,
}

/// When a validator lets its committed weights be revealed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RevealTiming {
    /// Just before the epoch that ends the reveal period, so that they count in that epoch. Networks that 0.10.0 and
    /// earlier created have this timing by default.
    #[default]
    BeforeEpoch,
    /// Just after that epoch, so that they first count in the next one. New networks have this timing.
    Sdk,
}

impl RevealTiming {
    /// The timing that the parameter `sdk_reveal_timing` selects.
    pub const fn new(sdk_reveal_timing: bool) -> RevealTiming {
        if sdk_reveal_timing { RevealTiming::Sdk } else { RevealTiming::BeforeEpoch }
    }

    /// The timing of the network in this state.
    pub fn read(state: &dyn StateRead) -> RevealTiming {
        RevealTiming::new(added_params::network(state).sdk_reveal_timing)
    }
}

impl Subnet {
    /// Reads a subnet from the state after `height`.
    pub fn read(state: &dyn StateRead, height: u64, netuid: u16) -> Option<Subnet> {
        let subnet = subnets::subnet(state, netuid)?;
        let clock = query::epoch_info(state, netuid)?;
        let vectors = epochs::vectors(state, netuid);

        let all = (0..).zip(neurons::neurons(state, netuid)).map(|(uid, neuron)| Neuron {
            uid,
            hotkey: neuron.hotkey,
            permit: query::at(&vectors.permits, uid),
            registered_at: neuron.registered_at,
            last_update: query::at(&vectors.last_update, uid),
            incentive: query::at(&vectors.incentive, uid),
            axon: neurons::axon(state, netuid, &neuron.hotkey).and_then(|axon| address(&axon.info)),
        });

        Some(Subnet {
            height,
            tempo: clock.tempo.into(),
            next_epoch: clock.next_epoch(state, height).unwrap_or(u64::MAX),
            alpha_price: query::Price::from(subnets::state_of(state, netuid)?.pool.price()).rao,
            owner: subnet.owner_hotkey,
            neurons: all.collect(),
        })
    }

    /// The neuron with this hotkey.
    pub fn neuron(&self, hotkey: &AccountId) -> Option<&Neuron> {
        self.neurons.iter().find(|neuron| neuron.hotkey == *hotkey)
    }

    /// The miners that a customer can ask, sorted by descending incentive. If the customer is itself a miner, `buyer`
    /// is the customer's hotkey. The list then leaves out the buyer and all miners without incentive.
    pub fn sellers(&self, buyer: Option<AccountId>) -> Vec<&Neuron> {
        let suits = |miner: &&Neuron| buyer.is_none_or(|buyer| miner.hotkey != buyer && miner.incentive > 0);
        let mut miners: Vec<&Neuron> =
            self.neurons.iter().filter(|neuron| neuron.axon.is_some()).filter(suits).collect();
        miners.sort_by_key(|miner| Reverse(miner.incentive));
        miners
    }

    /// The view of the validator with this hotkey. `block` is the hash of the block; `others` are the weights of other
    /// validators, for policies that read them.
    pub fn validator_view(
        &self,
        rules: &Rules,
        hotkey: &AccountId,
        block: Hash,
        others: Vec<PublishedWeights>,
    ) -> ValidatorView {
        let me = self.neuron(hotkey);
        // The first block in which the rate limit lets the validator set weights again.
        let next_allowed = |me: &Neuron| match me.last_update {
            0 => 0,
            last => last.saturating_add(rules.weights_rate_limit),
        };
        let to_view = |neuron: &Neuron| NeuronView {
            uid: neuron.uid,
            hotkey: neuron.hotkey.0,
            registered_at: neuron.registered_at,
            serves: neuron.axon.is_some(),
        };

        ValidatorView {
            height: self.height,
            seed: seed(hotkey, block),
            tempo: self.tempo,
            next_epoch: self.next_epoch,
            permitted: me.filter(|me| me.permit).map(|me| me.uid),
            weights_from: me.map_or(0, next_allowed),
            neurons: self.neurons.iter().map(to_view).collect(),
            owner: self.owner.and_then(|owner| self.neuron(&owner)).map(|owner| owner.uid),
            others,
        }
    }

    /// The view of the miner with this hotkey.
    pub fn miner_view(&self, hotkey: &AccountId) -> MinerView {
        let me = self.neuron(hotkey);
        MinerView { height: self.height, registered: me.is_some(), published: me.and_then(|me| me.axon) }
    }

    /// What a miner needs to know about the sender of a request; `None` if the hotkey is not registered.
    pub fn asker(&self, hotkey: &AccountId) -> Option<Caller> {
        self.neuron(hotkey).map(|neuron| Caller { uid: neuron.uid, permit: neuron.permit })
    }

    /// The beacon round that unlocks weights submitted now; `None` if the subnet does not use commit-reveal. The beacon
    /// reveals one decryption key per block, so a round is a block height.
    pub fn reveal_round(&self, rules: &Rules, timing: RevealTiming) -> Option<u64> {
        // A period of 1 means the next epoch.
        let further_epochs = rules.reveal_period?.saturating_sub(1);
        let mut epoch = self.next_epoch.saturating_add(self.tempo.saturating_mul(further_epochs));
        if timing == RevealTiming::BeforeEpoch {
            return Some(epoch);
        }

        // An epoch runs before the transactions of its block, so a commit in that block belongs to the next one.
        if self.height.saturating_add(1) >= self.next_epoch {
            epoch = epoch.saturating_add(self.tempo);
        }

        // A commit expires if another epoch comes before its round.
        let delay = SDK_REVEAL_DELAY.min(self.tempo.saturating_sub(1));
        Some(epoch.saturating_add(delay))
    }
}

/// [`Subnet::reveal_round`] with the network's timing, in the state after `height`. It reads no neurons.
pub fn reveal_round(state: &dyn StateRead, height: u64, netuid: u16) -> Option<u64> {
    let clock = query::epoch_info(state, netuid)?;
    let next_epoch = clock.next_epoch(state, height).unwrap_or(height);
    let subnet = Subnet { height, tempo: clock.tempo.into(), next_epoch, ..Subnet::default() };

    subnet.reveal_round(&Rules::read(state, netuid), RevealTiming::read(state))
}

impl Rules {
    /// Reads the rules of a subnet.
    pub fn read(state: &dyn StateRead, netuid: u16) -> Rules {
        let values = params::subnet(state, netuid);
        Rules {
            weights_rate_limit: values.weights_set_rate_limit,
            weights_version: values.weights_version_key,
            reveal_period: values.commit_reveal_enabled.then_some(values.reveal_period),
        }
    }
}

/// The current weights of all neurons with a validator permit, in the first mechanism.
pub fn rows(state: &dyn StateRead, netuid: u16) -> Vec<PublishedWeights> {
    let Some(index) = (Mechanism { netuid, number: 0 }).index() else { return Vec::new() };
    let permits = epochs::vectors(state, netuid).permits;

    let mut published = Vec::new();
    for (uid, (neuron, permit)) in (0..).zip(neurons::neurons(state, netuid).into_iter().zip(permits)) {
        if permit {
            let stake = children::stake_weight(state, netuid, &neuron.hotkey);
            published.push(PublishedWeights { uid, stake, weights: epochs::weights(state, index, uid) });
        }
    }
    published
}

/// The calls that renew the weights of `validators` in the block after `height`, with the keys that sign them. A warp
/// asks before each of its blocks, so it does not matter at which heights one warp ends and the next begins.
pub fn renewals(state: &dyn StateRead, height: u64, validators: &[AccountId]) -> Vec<(Keypair, Call)> {
    if !height.is_multiple_of(RENEWAL_INTERVAL) {
        return Vec::new();
    }

    let mut renewals = Vec::new();
    for &account in validators {
        for call in repeated_weights(state, height, &account).into_iter().filter_map(Inner::new) {
            // Each validator gets a separate key, so that the nonces do not collide with those of any client.
            renewals.push((Keypair::from_seed(account.0), Call::DevImpersonate { account, call }));
        }
    }
    renewals
}

/// Returns the calls that keep a validator active by resubmitting its current weights after block `height`. A mechanism
/// gets one call if at least half of the activity cutoff has passed since the validator's last update there. There is
/// no call if the validator is already inactive, because its weights no longer count. Weights for replaced neurons are
/// left out.
pub(crate) fn repeated_weights(state: &dyn StateRead, height: u64, hotkey: &AccountId) -> Vec<Call> {
    let mut calls = Vec::new();
    for (netuid, uid) in neurons::registrations(state, hotkey) {
        let cutoff = activity_cutoff(&epochs::yuma_params(state, netuid));
        for (mechanism, index) in (0..).zip(epochs::indices(state, netuid)) {
            let last_update = query::at(&epochs::last_update(state, index), uid);
            let is_due = (cutoff / 2..=cutoff).contains(&height.saturating_sub(last_update));
            if !is_due {
                continue;
            }
            let Some(subnet) = Subnet::read(state, height, netuid) else { continue };

            // A neuron that registered after the last update has replaced the one that the weight was meant for.
            let mut weights = epochs::weights(state, index, uid);
            weights.retain(|&(miner, _)| {
                subnet
                    .neurons
                    .get(usize::from(miner))
                    .is_some_and(|neuron| neuron.registered_at < last_update)
            });

            // Skip a validator that has an unrevealed commit. The resubmitted old weights would be revealed last, and
            // would overwrite the newer weights in that commit.
            let rules = Rules::read(state, netuid);
            let has_commit = rules.reveal_period.is_some_and(|period| {
                let all = neurons::neurons(state, netuid);
                let epoch = commits::now_epoch(state, netuid, height);
                commits::oldest_open(state, index, &all, epoch, period).contains_key(hotkey)
            });
            if weights.is_empty() || has_commit {
                continue;
            }

            // These weights are public already, so sealing them needs no entropy.
            let ballot = Ballot { hotkey: *hotkey, netuid, version_key: rules.weights_version, weights };
            let call = match subnet.reveal_round(&rules, RevealTiming::read(state)) {
                Some(round) => {
                    ballot.sealed(round, &round_key(&params::settings(state).genesis, round), &[0; 32])
                }
                None => ballot.open(),
            };
            calls.push(in_mechanism(call, mechanism));
        }
    }
    calls
}

/// Redirects a call that a [`Ballot`] has made for the first mechanism to `mechanism`.
fn in_mechanism(call: Call, mechanism: u8) -> Call {
    match call {
        Call::SetWeights { netuid, uids, values, version_key } => {
            Call::SetMechanismWeights { netuid, mechanism, uids, values, version_key }
        }
        Call::CommitTimelockedWeights { netuid, commit, round, version, .. } => {
            Call::CommitTimelockedWeights { netuid, mechanism, commit, round, version }
        }
        other => other,
    }
}

/// Weights that a validator submits.
#[derive(Clone, Debug)]
pub struct Ballot {
    /// The validator.
    pub hotkey: AccountId,
    /// The subnet.
    pub netuid: u16,
    /// The version key of the weights.
    pub version_key: u64,
    /// The weight of each UID.
    pub weights: Vec<(Uid, u16)>,
}

impl Ballot {
    /// The call that sets the weights openly.
    pub fn open(self) -> Call {
        let (uids, values) = self.weights.into_iter().unzip();
        Call::SetWeights { netuid: self.netuid, uids, values, version_key: self.version_key }
    }

    /// The call that commits the weights, encrypted so that they can be opened only when the beacon reaches `round`.
    /// `round_key` is the public key of that round. `entropy` must be unpredictable.
    pub fn sealed(self, round: u64, round_key: &[u8; 32], entropy: &[u8; 32]) -> Call {
        let Ballot { hotkey, netuid, version_key, weights } = self;
        let (uids, values) = weights.into_iter().unzip();
        let payload = WeightsPayload { hotkey: Some(hotkey.0), uids, values, version_key };

        let commit = seal(round_key, entropy, &payload.encode());
        let version = COMMIT_REVEAL_VERSION;
        Call::CommitTimelockedWeights { netuid, mechanism: 0, commit, round, version }
    }
}

/// Converts a socket address into the form that the chain stores.
pub fn axon_info(address: SocketAddr) -> AxonInfo {
    let (ip, ip_type) = match address.ip() {
        IpAddr::V4(ip) => (u128::from(ip.to_bits()), 4),
        IpAddr::V6(ip) => (ip.to_bits(), 6),
    };
    AxonInfo { version: 1, ip, port: address.port(), ip_type, protocol: 0 }
}

/// Converts a stored axon into a socket address; `None` if the stored address is invalid.
pub fn address(axon: &AxonInfo) -> Option<SocketAddr> {
    let ip = match axon.ip_type {
        4 => IpAddr::V4(Ipv4Addr::from_bits(u32::try_from(axon.ip).ok()?)),
        6 => IpAddr::V6(Ipv6Addr::from_bits(axon.ip)),
        _ => return None,
    };
    (axon.port != 0).then_some(SocketAddr::from((ip, axon.port)))
}

/// The seed from which a validator draws its questions: the first eight bytes of a hash of the block and its hotkey.
fn seed(hotkey: &AccountId, block: Hash) -> u64 {
    let hash = Hash::of(Domain::SEED, &[block.0, hotkey.0].concat());
    hash.0.iter().take(8).fold(0, |seed, byte| (seed << 8) | u64::from(*byte))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{account, dev_state};

    #[test]
    fn a_subnet_is_read_from_a_state() {
        let state = dev_state();
        let subnet = Subnet::read(&state, 0, 1).expect("the dev subnet");
        assert_eq!((subnet.height, subnet.tempo, subnet.neurons.len()), (0, 20, 8));
        let view =
            subnet.validator_view(&Rules::read(&state, 1), &account("//val-b"), Hash::ZERO, Vec::new());
        assert_eq!((view.permitted, view.owner, view.next_epoch), (Some(1), Some(0), subnet.next_epoch));
        assert!(!subnet.miner_view(&account("//nobody")).registered);
        assert_eq!(subnet.asker(&account("//m1")), Some(Caller { uid: 3, permit: false }));
        assert_eq!(rows(&state, 1).iter().map(|row| row.uid).collect::<Vec<_>>(), [0, 1, 2]);
        assert_eq!(Subnet::read(&state, 0, 9), None);
    }

    #[test]
    fn an_address_is_written_down_and_read_back() {
        for text in ["127.0.0.1:9000", "[::1]:80"] {
            let here: SocketAddr = text.parse().expect("an address");
            assert_eq!(address(&axon_info(here)), Some(here));
        }
        let nowhere = AxonInfo { version: 1, ip: 1, port: 0, ip_type: 4, protocol: 0 };
        assert_eq!(address(&nowhere), None);
        assert_eq!(address(&AxonInfo { ip: u128::MAX, port: 1, ..nowhere }), None);
    }

    #[test]
    fn the_round_of_the_sdk_follows_the_epoch_of_the_reveal() {
        let round = |height, reveal_period| {
            let subnet = Subnet { height, tempo: 20, next_epoch: 40, ..Subnet::default() };
            subnet.reveal_round(&Rules { reveal_period, ..Rules::default() }, RevealTiming::Sdk)
        };

        assert_eq!(round(20, None), None);
        assert_eq!(round(38, Some(1)), Some(43));
        assert_eq!(round(39, Some(1)), Some(63));
        assert_eq!(round(20, Some(3)), Some(83));
    }

    #[test]
    fn one_period_is_the_next_epoch() {
        let sealed = |next_epoch, period| {
            let subnet = Subnet { next_epoch, tempo: 20, ..Subnet::default() };
            subnet.reveal_round(
                &Rules { reveal_period: Some(period), ..Rules::default() },
                RevealTiming::BeforeEpoch,
            )
        };
        assert_eq!([1, 2, 5].map(|period| sealed(40, period)), [Some(40), Some(60), Some(120)]);
        assert_eq!(sealed(u64::MAX, 3), Some(u64::MAX), "the subnet has no epochs");
        assert_eq!(Subnet::default().reveal_round(&Rules::default(), RevealTiming::BeforeEpoch), None);
    }
}
