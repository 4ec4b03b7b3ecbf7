//! Adds up what one run pays to subnets, neurons and coldkeys.
//!
//! A coldkey's *gain* is the growth of what it owns: its balance, its stakes and its unclaimed root dividends, with
//! alpha valued at its price. Selling the alpha would bring less.
//!
//! `compare/mod.rs` makes a `Tally` before the first block of a run. After each block, it calls `add_block` for each
//! subnet, and `add_epoch` if that subnet ran an epoch. It calls `finish` exactly once, and only then are the gains
//! valid. `outcome.rs` compares two finished tallies.

use std::collections::{BTreeMap, BTreeSet};
use taonet_chain::{
    AccountId,
    ledger::{baskets, neurons, stakes, subnets},
    query::{self, Price, SubnetInfo},
    state::StateRead,
};
use taonet_explain::{Names, epoch::Epoch, roles, screen::PAYMENT_KINDS, worth};
use taonet_subnets::amount::{Alpha, Tao};

/// What a run has paid. Amounts are in base units.
#[derive(Debug, Default)]
pub(super) struct Tally {
    pub(super) blocks: u64,
    pub(super) coldkeys: BTreeMap<AccountId, Coldkey>,
    /// By netuid and the address of the hotkey.
    pub(super) neurons: BTreeMap<(u16, String), Neuron>,
    pub(super) subnets: BTreeMap<u16, Subnet>,
    /// The price of each subnet's alpha before the first block.
    pub(super) first_prices: BTreeMap<u16, u64>,
    /// Whether the scenario lists a neuron as a validator, by netuid and the address of the hotkey.
    listed: BTreeMap<(u16, String), bool>,
    /// The neurons that were validators when they were last seen.
    pub(super) validators: BTreeSet<(u16, String)>,
    /// Whether a validator that voted became inactive.
    pub(super) fell_silent: bool,
    /// Whether one subnet got all TAO of the last block.
    pub(super) takes_all: bool,
}

/// A coldkey's part in a run.
#[derive(Debug, Default)]
pub(super) struct Coldkey {
    pub(super) name: String,
    pub(super) owns_subnet: bool,
    pub(super) has_stake: bool,
    /// The neurons that it has owned, by netuid and the address of the hotkey.
    pub(super) neurons: BTreeSet<(u16, String)>,
    /// The alpha that it had staked before the first block, by netuid.
    pub(super) first_stakes: BTreeMap<u16, u64>,
    /// Its wealth at the end minus its wealth at the start. Until [`Tally::finish`], only the second term is in it.
    pub(super) gain: i128,
}

/// What a neuron has earned in a run.
#[derive(Debug, Default)]
pub(super) struct Neuron {
    pub(super) name: String,
    pub(super) uid: usize,
    /// The alpha that it earned as a miner, without what was withheld.
    pub(super) mined: u64,
    /// The alpha that it earned as a validator, for itself and its stakers.
    pub(super) validated: u64,
    /// Whether an epoch counted both its stake and its weights.
    has_voted: bool,
}

/// What a subnet has received and paid in a run.
#[derive(Debug, Default)]
pub(super) struct Subnet {
    pub(super) name: String,
    /// The TAO that was emitted to it.
    pub(super) tao: u64,
    /// The price of its alpha after the last block.
    pub(super) price: u64,
    /// The alpha that its epochs paid, by [`PAYMENT_KINDS`].
    pub(super) paid: [u64; PAYMENT_KINDS.len()],
}

impl Tally {
    /// Starts to count for these coldkeys, each with its name.
    pub(super) fn new(
        state: &dyn StateRead,
        names: BTreeMap<AccountId, String>,
        listed: BTreeMap<(u16, String), bool>,
    ) -> Tally {
        let start = |(key, name)| {
            let first_stakes = stakes_by_subnet(state, &key);
            (key, Coldkey { name, first_stakes, gain: -wealth(state, &key), ..Coldkey::default() })
        };
        let coldkeys = names.into_iter().map(start).collect();

        let price = |netuid| Some((netuid, Price::from(subnets::state_of(state, netuid)?.pool.price()).rao));
        let first_prices = subnets::netuids(state).into_iter().filter_map(price).collect();

        let mut tally = Tally { coldkeys, first_prices, listed, ..Tally::default() };
        tally.add_roles(state);
        tally
    }

    /// Starts to count for the owner of a subnet, and for the owners of its neurons and of its stakes.
    pub(super) fn of_subnet(state: &dyn StateRead, netuid: u16) -> Tally {
        let registered = neurons::neurons(state, netuid).into_iter().map(|neuron| neuron.hotkey);
        let hotkeys =
            registered.chain(stakes::share_pools(state, netuid).into_iter().map(|(hotkey, _)| hotkey));
        let owner = subnets::subnet(state, netuid).and_then(|subnet| subnet.owner);
        let coldkeys = hotkeys.filter_map(|hotkey| stakes::owner(state, &hotkey)).chain(owner);

        // The accounts of a fork have no names, so label each coldkey with its address and the UIDs that it owns.
        let mut uids = BTreeMap::<AccountId, Vec<usize>>::new();
        for (uid, neuron) in neurons::neurons(state, netuid).iter().enumerate() {
            uids.entry(stakes::owner(state, &neuron.hotkey).unwrap_or_default()).or_default().push(uid);
        }

        let named = |key: AccountId| {
            let address = Names::default().of(&key);
            match uids.get(&key).map(Vec::as_slice) {
                Some([uid]) => (key, format!("{address} (UID {uid})")),
                Some([uid, rest @ ..]) => (key, format!("{address} (UID {uid} and {} more)", rest.len())),
                _ => (key, address),
            }
        };
        Tally::new(state, coldkeys.map(named).collect(), BTreeMap::new())
    }

    /// Notes which neurons are validators in this state, and who owns the subnets and the neurons.
    fn add_roles(&mut self, state: &dyn StateRead) {
        for netuid in subnets::netuids(state).into_iter().filter(|netuid| *netuid != subnets::ROOT) {
            self.add_roles_on(state, netuid);
        }
    }

    /// Like [`Tally::add_roles`], for one subnet.
    pub(super) fn add_roles_on(&mut self, state: &dyn StateRead, netuid: u16) {
        let owner = subnets::subnet(state, netuid).and_then(|subnet| subnet.owner);
        if let Some(coldkey) = owner.and_then(|owner| self.coldkeys.get_mut(&owner)) {
            coldkey.owns_subnet = true;
        }

        for (hotkey, mut facts) in roles::facts_in_state(state, netuid) {
            let key = (netuid, hotkey.to_string());
            let owner = stakes::owner(state, &hotkey);
            if let Some(coldkey) = owner.and_then(|owner| self.coldkeys.get_mut(&owner)) {
                coldkey.neurons.insert(key.clone());
            }

            facts.listed_as_validator = self.listed.get(&key).copied();
            if facts.is_validator() {
                self.validators.insert(key);
            } else {
                self.validators.remove(&key);
            }
        }
    }

    /// Counts a subnet after a block.
    pub(super) fn add_block(&mut self, info: &SubnetInfo) {
        let subnet = self.subnets.entry(info.netuid).or_default();
        subnet.name.clone_from(&info.name);
        subnet.tao += info.last_block.tao_in.units() + info.last_block.bought.units();
        subnet.price = info.pool.price.rao;
    }

    /// Counts the payments of an epoch.
    pub(super) fn add_epoch(&mut self, epoch: &Epoch) {
        let subnet = self.subnets.entry(epoch.netuid).or_default();
        for (paid, kind) in subnet.paid.iter_mut().zip(&PAYMENT_KINDS) {
            *paid = paid.saturating_add((kind.sum)(&epoch.sums));
        }

        for result in &epoch.neurons {
            let neuron = self.neurons.entry((epoch.netuid, result.hotkey.clone())).or_default();
            neuron.name = result.name.clone();
            neuron.uid = result.uid;
            neuron.mined =
                neuron.mined.saturating_add(if epoch.is_withheld(result.uid) { 0 } else { result.mined });
            neuron.validated = neuron.validated.saturating_add(result.validated);

            neuron.has_voted |= result.vote > 0.0 && !result.weights.is_empty();
            self.fell_silent |= neuron.has_voted && !result.active;
        }
    }

    /// What the change of a subnet's price has added to the stake that a coldkey had there at the start, in RAO.
    pub(super) fn gain_from_price(&self, coldkey: &AccountId, netuid: u16) -> Option<i128> {
        let alpha = *self.coldkeys.get(coldkey)?.first_stakes.get(&netuid)?;
        let rise =
            i128::from(self.subnets.get(&netuid)?.price) - i128::from(*self.first_prices.get(&netuid)?);

        // A price is the RAO for one whole alpha.
        Some(rise.saturating_mul(alpha.into()) / i128::from(Alpha::whole(1).units()))
    }

    /// Ends the count after the last block.
    pub(super) fn finish(&mut self, state: &dyn StateRead, blocks: u64) {
        self.blocks = blocks;
        self.takes_all =
            self.subnets.keys().any(|netuid| worth::note(state, *netuid) == Some(worth::TAKES_ALL));

        self.add_roles(state);
        for (key, coldkey) in &mut self.coldkeys {
            coldkey.gain += wealth(state, key);
            coldkey.has_stake = !stakes::staking_hotkeys(state, key).is_empty();
        }
    }
}

/// The alpha that a coldkey has staked with all hotkeys together, by netuid.
fn stakes_by_subnet(state: &dyn StateRead, coldkey: &AccountId) -> BTreeMap<u16, u64> {
    let mut totals = BTreeMap::<u16, u64>::new();
    for stake in query::account(state, coldkey).stakes.iter().filter(|stake| !stake.alpha.is_zero()) {
        let total = totals.entry(stake.netuid).or_default();
        *total = total.saturating_add(stake.alpha.units());
    }
    totals
}

/// What a coldkey owns, in RAO.
fn wealth(state: &dyn StateRead, coldkey: &AccountId) -> i128 {
    let account = query::account(state, coldkey);
    let pool = |netuid| subnets::state_of(state, netuid).unwrap_or_default().pool;
    let worth = |stake: &query::StakeInfo| {
        i128::from(pool(stake.netuid).worth(stake.alpha.saturating_add(stake.claimable)).units())
    };

    // A basket's alpha counts at its price too, so that baskets and the claims of runtime 425 can be compared.
    let in_basket = |hotkey: &AccountId| {
        let holdings = baskets::holdings(state, hotkey).into_iter().map(|holding| holding.spot);
        let waiting =
            baskets::waiting(state, hotkey).into_iter().map(|(netuid, alpha)| pool(netuid).worth(alpha));
        let basket = baskets::basket(state, hotkey).unwrap_or_default();
        let held =
            basket.part(holdings.fold(Tao::ZERO, Tao::saturating_add), baskets::owed(state, hotkey, coldkey));

        // Dividends that have not entered the basket yet count in proportion to the coldkey's root stake.
        let waiting = i128::from(waiting.fold(Tao::ZERO, Tao::saturating_add).units());
        let own = stakes::root_stake_of(state, hotkey, coldkey);
        let all = stakes::root_stake(state, hotkey);
        i128::from(held.units()) + waiting * i128::from(own.units()) / i128::from(all.units().max(1))
    };

    let in_baskets: i128 = baskets::hotkeys_of(state, coldkey).iter().map(in_basket).sum();
    i128::from(account.balance.units()) + account.stakes.iter().map(worth).sum::<i128>() + in_baskets
}
