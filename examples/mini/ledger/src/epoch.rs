//! The epoch: who earns the alpha that a subnet has set aside.
//!
//! The chain cannot see the miners' work. It only has the validators' *weights*, and a validator may lie. *Yuma
//! consensus* turns the weights into rewards so that a lie does not pay:
//!
//! 1. For each miner, it finds the highest weight that half of the active stake supports, and cuts higher weights down
//!    to that. So a minority cannot reward its friends.
//! 2. A miner's *incentive* is the sum of its weights, each multiplied by the stake of the validator.
//! 3. A validator's *bond* to a miner is a moving average of its weight. Its *dividends* grow with its stake, and with
//!    its bonds to miners that earn. So it pays to find a good miner early.
//!
//! A neuron is *active* for 138 blocks after it has registered or set weights. So a validator that goes away loses its
//! say and its dividends, and those who remain are the majority. If no weights count at all, the validators share the
//! miners' part too. They then divide everything by stake, and the stored dividends are 0.
//!
//! Despite its name, this has nothing to do with how the nodes agree on blocks. To see the matrices, read
//! `subnets/src/yuma/oracle.rs`, which this file calls.

use crate::{Account, Alpha, Neuron, Subnet, state::OWNER_UID};
use std::mem;
use taonet_subnets::{emission::split::largest_remainder, yuma};

/// The number of blocks from one epoch to the next. Mainnet has 360.
pub const TEMPO: u64 = 10;

/// One reward. It was added to the account's stake.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Payout {
    /// The subnet that paid.
    pub netuid: u16,
    /// Who was paid.
    pub account: Account,
    /// For what.
    pub role: Role,
    /// How much. It is never zero.
    pub amount: Alpha,
}

/// What a reward is for.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Role {
    /// Owning the subnet.
    Owner,
    /// Doing the work.
    Miner,
    /// Scoring the work.
    Validator,
}

impl Subnet {
    /// Pays out the alpha that has been set aside since the last epoch.
    pub(crate) fn run_epoch(&mut self, netuid: u16, height: u64) -> Vec<Payout> {
        let pending = mem::take(&mut self.pending);
        let outcome = self.run_yuma(height, pending.for_epoch());

        // Miners share their part, which Bittensor calls `server`, by incentive. If no miner has any, the validators
        // get that part too.
        let mut for_miners = outcome.miner_payments(pending.server.units());
        let mined = Alpha::new(for_miners.iter().sum());
        let for_validators = self.validator_payments(&outcome, pending.for_validators(mined));

        // The owner earns nothing as a miner, or it could send the miners' part to itself.
        let owner = usize::from(OWNER_UID);
        for_miners[owner] = 0;

        // Nobody here holds root's stake, so root's part is recycled.
        self.alpha_out = self.alpha_out.saturating_sub(pending.root);

        let mut rewards = vec![(owner, Role::Owner, pending.owner)];
        for uid in 0..self.neurons.len() {
            rewards.push((uid, Role::Miner, Alpha::new(for_miners[uid])));
            rewards.push((uid, Role::Validator, Alpha::new(for_validators[uid])));
        }

        let mut payouts = Vec::new();
        for (uid, role, amount) in rewards.into_iter().filter(|(_, _, amount)| !amount.is_zero()) {
            let neuron = &mut self.neurons[uid];
            neuron.stake = neuron.stake.saturating_add(amount);
            payouts.push(Payout { netuid, account: neuron.account, role, amount });
        }
        payouts
    }

    /// Runs Yuma consensus, and stores each neuron's new bonds, permit, incentive and dividends.
    fn run_yuma(&mut self, height: u64, budget: Alpha) -> yuma::Output {
        // `yuma3` chooses the newest formula for bonds, which a new subnet of Bittensor has too. Unlike there, weights
        // are public at once.
        let params =
            yuma::Params { tempo: TEMPO as u16, yuma3: true, commit_reveal: false, ..Default::default() };
        let neurons = self.neurons.iter().map(Neuron::for_yuma).collect();
        let subnet =
            yuma::Subnet { params, neurons, owner_uid: Some(OWNER_UID), last_step_block: height - TEMPO };

        let mut ballots = Vec::from_iter(self.neurons.iter().map(|neuron| neuron.ballot.clone()));
        let outcome = yuma::oracle::epoch(&subnet, &mut ballots, height, budget.units());

        for (uid, ballot) in ballots.into_iter().enumerate() {
            let neuron = &mut self.neurons[uid];
            neuron.ballot = ballot;
            neuron.has_permit = outcome.validator_permit[uid];
            neuron.incentive = outcome.incentive[uid];
            neuron.dividends = outcome.dividends[uid];
        }
        outcome
    }

    /// Divides `budget` by dividends, to the last unit. Returns the amount for each UID.
    fn validator_payments(&self, outcome: &yuma::Output, budget: Alpha) -> Vec<u64> {
        // Even a tie for the last billionth needs a rule. As on the full network, the lower account wins it.
        let mut uids = Vec::from_iter(0..self.neurons.len());
        uids.sort_by_key(|&uid| self.neurons[uid].account);
        let dividends = Vec::from_iter(uids.iter().map(|&uid| u128::from(outcome.validator_emission[uid])));

        let mut payments = vec![0; uids.len()];
        for (uid, amount) in uids.into_iter().zip(largest_remainder(budget.units(), &dividends)) {
            payments[uid] = amount;
        }
        payments
    }
}

impl Neuron {
    /// This neuron, as Yuma consensus wants to see it. `tao_stake` would be its stake on root.
    fn for_yuma(&self) -> yuma::Neuron {
        yuma::Neuron {
            alpha_stake: self.stake.units(),
            tao_stake: 0,
            registered_at: self.registered_at,
            validator_permit: self.has_permit,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Call, genesis};

    /// The payouts of subnet 1 in the first epoch. Alice, Bob, Charlie and Dave give these weights to Eve and Ferdie.
    fn first_epoch(weights: [[u16; 2]; 4]) -> Vec<Payout> {
        let mut state = genesis::state();
        for miner in ["eve", "ferdie"] {
            state.dispatch(Account::named(miner), Call::Register { netuid: 1, port: 0 }).unwrap();
        }

        // Weights count only if they are newer than the miner's registration.
        state.height = 1;
        for (validator, [eve, ferdie]) in genesis::AUTHORITIES.into_iter().zip(weights) {
            let weights = vec![0, 0, 0, 0, 0, eve, ferdie];
            state.dispatch(Account::named(validator), Call::SetWeights { netuid: 1, weights }).unwrap();
        }

        let mut payouts = Vec::new();
        for height in 1..=TEMPO {
            assert_eq!(payouts, [], "nobody is paid before the epoch");
            state.height = height;
            payouts = state.run_economy();
        }
        payouts.retain(|payout| payout.netuid == 1);
        payouts
    }

    /// What `name` got, rounded to thousandths of an alpha.
    fn earned(payouts: &[Payout], name: &str) -> u64 {
        let own = payouts.iter().filter(|payout| payout.account == Account::named(name));
        (own.map(|payout| payout.amount.units()).sum::<u64>() + 500_000) / 1_000_000
    }

    #[test]
    fn miners_earn_in_proportion_to_their_weights() {
        let payouts = first_epoch([[3, 1]; 4]);

        // Of ten alpha, the owner gets 1.8, and the miners share 4.1.
        assert_eq!(earned(&payouts, "owner"), 1_800);
        assert_eq!(earned(&payouts, "eve"), 3_075);
        assert_eq!(earned(&payouts, "ferdie"), 1_025);
    }

    #[test]
    fn a_minority_cannot_reward_its_friend() {
        let payouts = first_epoch([[0, 1], [1, 0], [1, 0], [1, 0]]);

        assert_eq!(earned(&payouts, "eve"), 4_100);
        assert_eq!(earned(&payouts, "ferdie"), 0);

        // Alice has the most stake, but her attempt costs her all her dividends.
        assert_eq!(earned(&payouts, "alice"), 0);
        assert!(earned(&payouts, "dave") > 0);
    }
}
