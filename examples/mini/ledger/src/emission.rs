//! The emission: the new TAO and alpha of each block.
//!
//! 1. The block creates one TAO. That amount *halves* when half of the 21 million TAO exist, again at three quarters,
//!    and so on.
//! 2. The subnets share this TAO. The dearer a subnet's alpha, the more it gets. So the people who buy alpha decide
//!    which work the network pays for.
//! 3. A subnet's TAO goes into its pool, and not to any person.
//! 4. Each subnet creates one alpha for its members, with a halving of its own. [`crate::epoch`] pays it out.
//!
//! A miner who wants TAO sells its alpha to the pool. That is how the new TAO reaches those who do the work.
//!
//! Here is the first block. The prices are 0.3 and 0.2, so the subnets' shares are 60 % and 40 %. The *gate* favours
//! large shares, and turns these into 70 % and 30 %. So the pools get 0.7 and 0.3 TAO. Each subnet also sets one alpha
//! aside: 0.18 for its owner, 0.41 for its miners, and at most 0.41 for its validators.
//!
//! [`shares`] and `run_economy` are all that you need at first. The functions after them have the finer rules of
//! Bittensor, without which this ledger would not pay the same amounts as the full network. You can skim them.
//!
//! `U64F64` and `U96F32` are fixed-point numbers, with 64 and 32 bits for the fraction. Their methods `add`, `mul` and
//! `div` round in the same way on every machine, and `convert` turns one type into another.

use crate::{Alpha, Payout, State, Subnet, Tao, calls::NO_SWAP_FEE, epoch::TEMPO};
use taonet_subnets::{
    emission::{
        self, Candidate, InjectionRule, TermsInput,
        gate::Gate,
        split::{Split, root_baseline},
    },
    fixed::{I96F32, U64F64, U96F32},
    halving,
    pool::{Averaging, DEFAULT_BUY_LIMIT, moving_price},
    yuma,
};

/// On Bittensor, people can also stake TAO on *root*, a subnet without alpha. The rules below depend on how much they
/// have staked. This network has no root, so it assumes this amount.
pub const ROOT_STAKE: Tao = Tao::whole(100_000);

/// In each block, a moving price closes a sixteenth of its gap to the pool's price. On mainnet, it takes weeks to
/// follow, so that nobody can win a larger share with a brief purchase. `halving_blocks` would slow it further while a
/// subnet is young.
pub const AVERAGING: Averaging =
    Averaging { alpha: I96F32::from_bits(I96F32::ONE.to_bits() / 16), halving_blocks: 0 };

/// The *gate* moves TAO from subnets with small shares to those with large ones. A subnet keeps the fraction
/// `1 / (1 + (bar / share)^3)` of its share: half if it is at the *bar*, and nearly all if it is far above. The bar is
/// the share with the `rank` 32, or with fewer subnets the smallest. `quantile` would matter only without a rank.
const GATE: Gate =
    Gate { rank: 32, quantile: U64F64::ONE, exponent: U64F64::from_bits(3 * U64F64::ONE.to_bits()) };

/// The share rule: which fraction of the new TAO each of the `subnets` gets, before the gate.
///
/// It is the one formula that is written out here, so that you can replace it. The fractions should add up to 1.
pub fn shares(subnets: &[&Subnet]) -> Vec<U64F64> {
    let scores: Vec<U64F64> = subnets.iter().map(|subnet| subnet.moving_price.convert()).collect();
    let total = scores.iter().copied().fold(U64F64::ZERO, U64F64::add);
    scores.iter().map(|score| score.div(total)).collect()
}

impl State {
    /// What every block does before its transactions. Returns the rewards that it has paid.
    pub(crate) fn run_economy(&mut self) -> Vec<Payout> {
        let new_tao = halving::block_emission(self.issuance);
        self.issuance = self.issuance.saturating_add(new_tao);

        // Divide the TAO among the subnets.
        let candidates = Vec::from_iter(self.subnets.values().map(Subnet::candidate));
        let parts = emission::emissions_by(self.gated_shares(), new_tao, &candidates);
        let root_earns = emission::root_sells(&candidates);

        let mut payouts = Vec::new();
        for ((&netuid, subnet), part) in self.subnets.iter_mut().zip(parts) {
            let new_alpha = halving::alpha_emission(subnet.alpha_issuance());
            subnet.fill_pool(part, new_alpha);
            subnet.set_aside(new_alpha, root_earns);

            if self.height.is_multiple_of(TEMPO) {
                payouts.extend(subnet.run_epoch(netuid, self.height));
            }

            let price = subnet.pool.price();
            subnet.moving_price = moving_price(subnet.moving_price, price, AVERAGING, self.height, None);
        }
        payouts
    }

    /// The shares after the gate. The gate chooses its bar only every 360 blocks, so the state remembers it.
    fn gated_shares(&mut self) -> Vec<U64F64> {
        let shares = shares(&Vec::from_iter(self.subnets.values()));
        let bar = GATE.bar(self.gate_bar, self.height, &shares);
        self.gate_bar = GATE.bar_without_overflow(bar, &shares);
        GATE.pass(self.gate_bar, &shares)
    }
}

impl Subnet {
    /// Puts the subnet's part of the new TAO into its pool.
    fn fill_pool(&mut self, tao: U96F32, new_alpha: Alpha) {
        // TAO alone would raise the price, so the chain creates alpha to go with it. But that alpha has a cap, which
        // falls as the subnet ages. The *terms* say how much of the TAO finds alpha, and how much is in excess.
        let input = TermsInput {
            emission: tao,
            alpha_emission: new_alpha,
            price: self.pool.price(),
            root_proportion: self.root_proportion(),
            ..TermsInput::default()
        };
        let terms = emission::terms(InjectionRule::RootProportion, &input);

        // The excess buys alpha, which nobody gets. That raises the price. A pool refuses only in extreme cases,
        // such as a nearly empty reserve, and that TAO is then lost.
        if !terms.excess_tao().is_zero()
            && let Ok(trade) = self.pool.buy(terms.excess_tao(), DEFAULT_BUY_LIMIT, NO_SWAP_FEE)
        {
            self.alpha_out = self.alpha_out.saturating_add(trade.paid_out);
        }

        // The rest makes the pool deeper, so that a trade moves its price less.
        let (tao_in, alpha_in) = terms.liquidity();
        self.reservoir.inject(&mut self.pool, tao_in, alpha_in);
    }

    /// Creates the members' alpha, and keeps it for the epoch: 18 % for the owner, 41 % for miners, and 41 % for
    /// validators and root together.
    fn set_aside(&mut self, new_alpha: Alpha, root_earns: bool) {
        self.alpha_out = self.alpha_out.saturating_add(new_alpha);

        let for_root = root_baseline(self.root_proportion());
        let accrual = Split::DEFAULT.divide(new_alpha, for_root, root_earns).accrual;
        self.pending.add(&accrual);

        // Root earns only while the moving prices add up to more than 1. Otherwise its part is *recycled*: it no longer
        // counts as created, which delays the halving.
        self.alpha_out = self.alpha_out.saturating_sub(accrual.recycled);
    }

    /// All alpha of this subnet.
    pub fn alpha_issuance(&self) -> Alpha {
        self.pool.alpha.saturating_add(self.reservoir.alpha).saturating_add(self.alpha_out)
    }

    /// How much root's stake weighs against this subnet's alpha, from 0 to 1. It falls as the subnet creates more.
    fn root_proportion(&self) -> U96F32 {
        let tao_weight = emission::tao_weight(yuma::Params::default().tao_weight);
        emission::root_proportion(ROOT_STAKE, tao_weight, self.alpha_issuance())
    }

    /// This subnet, as the formulas of the emission want to see it.
    fn candidate(&self) -> Candidate {
        Candidate { moving_price: self.moving_price, emission_enabled: true, ..Candidate::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::genesis;

    /// The TAO that the first block adds to each pool, in thousandths.
    fn tao_for_pools(before: &State) -> [u64; 2] {
        let mut after = State { height: 1, ..before.clone() };
        after.run_economy();

        let added = |netuid| after.subnets[&netuid].pool.tao.saturating_sub(before.subnets[&netuid].pool.tao);
        [1, 2].map(|netuid| added(netuid).units() / 1_000_000)
    }

    #[test]
    fn the_dearer_subnet_gets_more_tao() {
        // The prices 0.3 and 0.2 give the shares 0.6 and 0.4. At the gate, the first keeps 1 / (1 + (0.4 / 0.6)^3) of
        // its share, which is 0.463. The second keeps half, 0.2. The TAO is divided in that ratio.
        assert_eq!(tao_for_pools(&genesis::state()), [698, 301]);
    }

    #[test]
    fn the_emission_halves_when_half_of_all_tao_exists() {
        let state = State { issuance: Tao::whole(10_500_000), ..genesis::state() };
        assert_eq!(tao_for_pools(&state), [349, 150]);
    }
}
