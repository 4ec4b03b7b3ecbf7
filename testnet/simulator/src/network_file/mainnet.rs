//! What the preset `mainnet` adds to the subnets of a description, because subnets on mainnet have it.
//!
//! Rules:
//! 1. The only subnet gets a market, if it is started, and sets neither its pool nor `market`.
//! 2. The owner's hotkey gets UID 0 of each subnet in which no neuron chooses that UID or is the owner's. It has no
//!    stake and no program.
//! 3. An addition that would make the genesis invalid is left out. A full subnet has no room for its owner.

use super::{Defaults, Market, MarketSpec, Member, MinerSpec, NetworkSpec, Preset, SubnetSpec};
use std::borrow::Cow;

impl NetworkSpec {
    /// The description with everything that its preset adds.
    pub(super) fn with_additions(&self) -> Cow<'_, NetworkSpec> {
        let mut whole = self.with_added_market();
        if !self.has_additions() {
            return whole;
        }

        // Checking a genesis is slow, so try all subnets at once first.
        let lacking = Vec::from_iter((0..self.subnets.len()).filter(|at| self.subnets[*at].lacks_owner()));
        if lacking.is_empty() {
            return whole;
        }
        if let Some(with_all) = whole.with_owners(&lacking) {
            return Cow::Owned(with_all);
        }

        for index in lacking {
            whole = whole.with_owners(&[index]).map_or(whole, Cow::Owned);
        }
        whole
    }

    /// The description with the market that its preset adds, if it adds one.
    pub(super) fn with_added_market(&self) -> Cow<'_, NetworkSpec> {
        let [subnet] = &self.subnets[..] else { return Cow::Borrowed(self) };
        let has_own_pool = subnet.tao.is_some() || subnet.alpha.is_some() || subnet.shares_per_unit.is_some();
        if !self.has_additions() || !subnet.started || has_own_pool || subnet.market != Market::Unset {
            return Cow::Borrowed(self);
        }

        let mut changed = self.clone();
        changed.subnets[0].market = Market::On(MarketSpec::default());
        changed.if_valid().map_or(Cow::Borrowed(self), Cow::Owned)
    }

    fn has_additions(&self) -> bool {
        self.network.preset == Preset::Mainnet && self.network.defaults == Defaults::Current
    }

    /// The description with the owner at UID 0 of the subnets with these indices, if that is valid.
    fn with_owners(&self, indices: &[usize]) -> Option<NetworkSpec> {
        let mut changed = self.clone();
        for index in indices {
            let subnet = &mut changed.subnets[*index];
            let owner = MinerSpec::new(subnet.owner.clone(), "");
            subnet.miners.push(MinerSpec { uid: Some(0), command: Some(String::new()), ..owner });
        }
        changed.if_valid()
    }

    fn if_valid(self) -> Option<NetworkSpec> {
        self.genesis_without_additions().is_ok().then_some(self)
    }
}

impl SubnetSpec {
    fn lacks_owner(&self) -> bool {
        let is_owners = |member: Member<'_>| member.name == self.owner || member.coldkey == Some(&self.owner);
        !self.members().any(|member| member.uid == Some(0) || is_owners(member))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::read_setup;

    const SUBNET: &str = "[[subnet]]\nname = 's'\nvalidators = [{ name = 'judge', stake = 5000 }]\n";

    fn setup(rest: &str) -> NetworkSpec {
        read_setup(&format!("network.preset = 'mainnet'\n{SUBNET}{rest}")).expect(rest)
    }

    #[test]
    fn the_preset_equals_a_file_with_a_market_and_an_owner() {
        let written = setup("market = true\nminers = [{ name = 'owner', uid = 0, command = false }]");
        assert_eq!(setup("").genesis(), written.genesis_without_additions());
        assert!(setup("").sellers().is_some());

        let mut without_sellers = setup("");
        assert!(without_sellers.take_sellers().is_some());
        assert!(without_sellers.sellers().is_none());
        assert_eq!(without_sellers.genesis(), written.genesis());
    }

    #[test]
    fn each_addition_has_its_conditions() {
        // The rest of the file, whether the subnet gets a market, and whether it gets its owner.
        let table = [
            ("", true, true),
            ("market = false", false, true),
            ("tao = 100", false, true),
            ("alpha = 100", false, true),
            ("shares_per_unit = 2", false, true),
            ("started = false", false, true),
            ("[[subnet]]\nname = 'second'", false, true),
            ("[[account]]\nname = 'whale'\nbalance = 19_000_000", false, true),
            ("miners = [{ name = 'm', uid = 0 }]", true, false),
            ("miners = [{ name = 'm', coldkey = 'owner' }]", true, false),
            ("owner = 'judge'", true, false),
            ("miners = [{ name = 'm', count = 255 }]", true, false),
            ("miners = [{ name = 'm', count = 255 }]\n[[subnet]]\nname = 'second'", false, false),
        ];
        for (rest, has_market, has_owner) in table {
            let setup = setup(rest);
            let genesis = setup.genesis().expect(rest);
            let subnet = &genesis.subnets[0];

            assert_eq!(genesis.subnets.len() > setup.subnets.len(), has_market, "{rest}");
            assert_eq!(setup.sellers_on(&genesis).is_some(), has_market, "{rest}");
            assert_eq!(subnet.neurons.len() > setup.subnets[0].neurons().count(), has_owner, "{rest}");
            for subnet in &genesis.subnets[usize::from(!has_owner)..setup.subnets.len()] {
                assert_eq!(subnet.neurons[0].hotkey, subnet.owner_hotkey, "{rest}");
            }
        }
    }

    #[test]
    fn a_chain_without_the_market_gets_no_sellers() {
        let older = setup("").genesis_without_additions().expect("valid");
        assert!(setup("").sellers_on(&older).is_none());
    }
}
