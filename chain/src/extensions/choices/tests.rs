//! Tests of what a subnet can choose: Null consensus, collateral, proof of work, and the consensus of liquid alpha.
//! They run on subnet 1 of the development network, which `//Alice` owns and governs.

use crate::{
    calls::tests::{properties::Bare, *},
    genesis::{GenesisNeuron, ParamText},
    params::runtimes::Runtime,
};
use CallError::*;

/// The owner of subnet 1. It is not the sudo account, so its rights and rate limits are those of an owner.
pub(crate) const OWNER: &str = "//Charlie";

pub(crate) fn genesis(values: &[(&str, &str)]) -> Genesis {
    genesis_under(Runtime::LATEST, values)
}

pub(crate) fn genesis_under(runtime: &Runtime, values: &[(&str, &str)]) -> Genesis {
    let mut genesis = dev_genesis().with_runtime(runtime);
    let subnet = &mut genesis.subnets[0];
    (subnet.owner, subnet.owner_hotkey) = (account(OWNER), account("//owner-hotkey"));
    subnet.params.extend(values.iter().map(|(name, value)| ((*name).into(), ParamText((*value).into()))));
    genesis
}

/// Adds miners until subnet 1 has `count` neurons.
pub(crate) fn with_neurons(mut genesis: Genesis, count: usize) -> Genesis {
    let key = |kind: u8, uid: usize| {
        AccountId(std::array::from_fn(|at| [kind, uid as u8, (uid >> 8) as u8][at % 3]))
    };
    let miner =
        |uid| GenesisNeuron { hotkey: key(1, uid), coldkey: key(2, uid), permit: false, history: None };
    let neurons = &mut genesis.subnets[0].neurons;
    neurons.extend((neurons.len()..count).map(miner));
    genesis
}

/// The network in block 1.
pub(crate) fn start(genesis: &Genesis) -> Bare {
    let mut chain =
        Bare { state: MemoryChain::new(genesis).expect("the genesis builds").state, block: block(0) };
    chain.next_block();
    chain
}

/// A network in block 1. Subnet 1 has these parameters.
pub(crate) fn network(values: &[(&str, &str)]) -> Bare {
    start(&genesis(values))
}

pub(crate) fn set(name: &str, value: &str) -> Call {
    let param = Param::by_name(name).expect("a parameter");
    Call::SetParam { netuid: Some(1), param: param.id, value: param.parse(value).expect("a value") }
}

pub(crate) fn weights(row: &[(u16, u16)]) -> Call {
    let (uids, values) = row.iter().copied().unzip();
    Call::SetWeights { netuid: 1, uids, values, version_key: 0 }
}

impl Bare {
    #[track_caller]
    pub(crate) fn succeeds(&mut self, signer: &str, call: Call) -> Vec<Event> {
        let events = self.call(signer, &call).unwrap_or_else(|error| panic!("{call:?}: {error:?}"));
        assert_eq!(violations(&self.state), []);
        events
    }

    #[track_caller]
    pub(crate) fn refuses(&mut self, signer: &str, call: Call, error: CallError) {
        assert_eq!(self.call(signer, &call), Err(error), "{call:?}");
    }

    pub(crate) fn edit(&mut self, change: impl FnOnce(&mut Overlay<'_>)) {
        let mut overlay = Overlay::new(&self.state);
        change(&mut overlay);
        let changes = overlay.into_changes();
        self.state.apply(&changes);
    }

    /// Runs up to the next epoch of subnet 1. Returns what its miners earned, by UID.
    pub(crate) fn next_epoch(&mut self) -> Vec<u64> {
        for _ in 0..100 {
            for event in self.next_block() {
                if let Event::IncentiveAlphaEmittedToMiners { netuid: 1, amounts } = event {
                    assert_eq!(violations(&self.state), []);
                    return amounts.iter().map(|amount| amount.units()).collect();
                }
            }
        }
        panic!("no epoch ran");
    }
}

#[test]
fn runtime_425_has_none_of_the_choices() {
    let mut chain = start(&genesis_under(Runtime::FIRST, &[]));
    let (netuid, hotkey, alpha) = (1, account("//m1"), Alpha::whole(1));
    for call in [
        set("epoch_consensus", "null"),
        set("collateral_lock_share", "100"),
        set("collateral_drain_ratio", "2.0"),
        set("liquid_alpha_consensus_mode", "current"),
        Call::TrimNullUids { netuid, target: 64 },
        Call::AddCollateral { netuid, hotkey, alpha, limit: u64::MAX },
        Call::SetMinCollateral { netuid, hotkey, min_locked: alpha },
        Call::PowRegister { netuid, work_block: 0, nonce: 0, work: Hash::ZERO, hotkey },
    ] {
        chain.refuses(OWNER, call, NeedsNewerRuntime);
    }
    chain.refuses(OWNER, set("pow_registration_allowed", "true"), POWRegistrationDisabled);
    chain.refuses(OWNER, set("max_allowed_uids", "257"), MaxAllowedUidsGreaterThanDefaultMaxAllowedUids);
    chain.refuses(OWNER, set("registration_allowed", "false"), BadOrigin);
    chain.next_epoch();
    assert_eq!(crate::ledger::liquid::stored(&chain.state, 1), [0u16; 0]);
}

#[test]
fn a_genesis_is_refused_if_its_runtime_or_its_consensus_forbids_a_value() {
    let error = |runtime, values| genesis_under(runtime, values).build().err().map(|error| error.to_string());
    let too_many = error(Runtime::LATEST, &[("max_allowed_uids", "257")]).expect("an error");
    assert!(too_many.contains("Null consensus"), "{too_many}");
    assert!(
        error(Runtime::FIRST, &[("epoch_consensus", "null")]).is_some_and(|error| error.contains("runtime"))
    );
    assert_eq!(error(Runtime::LATEST, &[("max_allowed_uids", "2500"), ("epoch_consensus", "null")]), None);
}
