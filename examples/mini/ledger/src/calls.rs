//! The calls: what a user can ask the ledger to do.
//!
//! A call is one variant of [`Call`], one arm of [`State::dispatch`] and one test, all in this file. The command line
//! derives its subcommands and their help from the enum, so a new call needs no change in the node.

use crate::{Account, Alpha, Neuron, State, Tao};
use borsh::{BorshDeserialize, BorshSerialize};
use taonet_subnets::{
    pool::{DEFAULT_BUY_LIMIT, DEFAULT_SELL_LIMIT, PoolError, Pricing},
    yuma::submission::max_upscale,
};

/// What it costs to join a subnet: half a TAO. If it were free, one person could take every place.
pub const REGISTRATION_PRICE: Tao = Tao::new(500_000_000);

/// The most neurons of a subnet. The work of an epoch grows with the square of their number.
pub const MAX_NEURONS: usize = 64;

/// The pools of this network trade without a fee.
pub(crate) const NO_SWAP_FEE: Pricing = Pricing::new(0);

// Borsh encodes a variant as its position. Add new calls at the end, or stored blocks will change their meaning.
/// A request to change the state.
#[derive(Clone, Debug, PartialEq, BorshSerialize, BorshDeserialize)]
#[cfg_attr(feature = "clap", derive(clap::Subcommand))]
pub enum Call {
    /// Send TAO to another account.
    Transfer {
        /// Who gets it.
        to: Account,
        /// How much TAO.
        amount: Tao,
    },
    /// Join a subnet, for half a TAO.
    Register {
        /// The number of the subnet.
        netuid: u16,
        /// The port at which your miner listens, or 0 if you have none.
        port: u16,
    },
    /// Buy alpha from a subnet's pool, and add it to your stake.
    AddStake {
        /// The number of the subnet.
        netuid: u16,
        /// How much TAO to spend.
        amount: Tao,
    },
    /// Sell some of your stake to a subnet's pool.
    RemoveStake {
        /// The number of the subnet.
        netuid: u16,
        /// How much alpha to sell.
        amount: Alpha,
    },
    /// Score the miners of a subnet, as a validator.
    SetWeights {
        /// The number of the subnet.
        netuid: u16,
        /// One weight for each UID, from UID 0 on. Only their ratios matter.
        weights: Vec<u16>,
    },
}

/// Why a call failed. The client shows the text to the user.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
#[allow(missing_docs, reason = "the texts say it")]
pub enum CallError {
    #[error("the account has only {0} TAO; choose a smaller amount")]
    BalanceTooLow(Tao),
    #[error("the stake is only {0} alpha; choose a smaller amount")]
    StakeTooLow(Alpha),
    #[error("there is no subnet {0}; look up the subnets in the state")]
    NoSuchSubnet(u16),
    #[error("the subnet has no UID {0}; look up its neurons in the state")]
    NoSuchUid(usize),
    #[error("the account is not registered on this subnet; register first")]
    NotRegistered,
    #[error("the account is already registered on this subnet")]
    AlreadyRegistered,
    #[error("the subnet is full, with {MAX_NEURONS} neurons; choose another one")]
    SubnetFull,
    #[error("the account has no validator permit; add stake, and wait for the next epoch")]
    NoPermit,
    #[error(transparent)]
    Pool(#[from] PoolError),
}

impl State {
    /// Carries out a call of `signer`.
    ///
    /// An arm may return an error after it has changed the state. That is safe, because a block runs each call on a
    /// copy, and keeps the copy only if the call succeeds.
    pub fn dispatch(&mut self, signer: Account, call: Call) -> Result<(), CallError> {
        let height = self.height;

        match call {
            Call::Transfer { to, amount } => {
                self.withdraw(signer, amount)?;
                self.deposit(to, amount);
            }

            Call::Register { netuid, port } => {
                self.withdraw(signer, REGISTRATION_PRICE)?;

                let subnet = self.subnet_mut(netuid)?;
                if subnet.uid(signer).is_some() {
                    return Err(CallError::AlreadyRegistered);
                }
                if subnet.neurons.len() >= MAX_NEURONS {
                    return Err(CallError::SubnetFull);
                }

                // The price buys alpha that nobody gets. So it benefits all who hold the subnet's alpha.
                subnet.pool.buy(REGISTRATION_PRICE, DEFAULT_BUY_LIMIT, NO_SWAP_FEE)?;

                // `last_update` keeps a neuron active in the epochs. Setting weights renews it.
                let mut neuron = Neuron { account: signer, port, registered_at: height, ..Neuron::default() };
                neuron.ballot.last_update = height;
                subnet.neurons.push(neuron);
            }

            // A pool trades so that the product of its two reserves stays the same. So each alpha costs more than the
            // one before it.
            Call::AddStake { netuid, amount } => {
                let subnet = self.subnet_mut(netuid)?;
                let trade = subnet.pool.buy(amount, DEFAULT_BUY_LIMIT, NO_SWAP_FEE)?;
                subnet.alpha_out = subnet.alpha_out.saturating_add(trade.paid_out);

                let neuron = subnet.neuron_mut(signer)?;
                neuron.stake = neuron.stake.saturating_add(trade.paid_out);
                self.withdraw(signer, trade.paid_in)?;
            }

            Call::RemoveStake { netuid, amount } => {
                let subnet = self.subnet_mut(netuid)?;
                let trade = subnet.pool.sell(amount, DEFAULT_SELL_LIMIT, NO_SWAP_FEE)?;
                subnet.alpha_out = subnet.alpha_out.saturating_sub(trade.paid_in);

                let neuron = subnet.neuron_mut(signer)?;
                let stake = neuron.stake;
                neuron.stake = stake.checked_sub(trade.paid_in).ok_or(CallError::StakeTooLow(stake))?;
                self.deposit(signer, trade.paid_out);
            }

            Call::SetWeights { netuid, weights } => {
                let subnet = self.subnet_mut(netuid)?;
                if weights.len() > subnet.neurons.len() {
                    return Err(CallError::NoSuchUid(weights.len() - 1));
                }

                let neuron = subnet.neuron_mut(signer)?;
                if !neuron.has_permit {
                    return Err(CallError::NoPermit);
                }

                // Each weight is stored with its UID, and scaled so that the largest is 65,535.
                neuron.ballot.weights = (0..).zip(max_upscale(&weights)).collect();
                neuron.ballot.last_update = height;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::genesis::{self, BALANCE};

    /// Runs one call on the first state, and returns the state after it.
    fn run(signer: &str, call: Call) -> Result<State, CallError> {
        let mut state = genesis::state();
        state.dispatch(Account::named(signer), call)?;
        Ok(state)
    }

    /// Alice's neuron on subnet 1. It starts with 1,200 alpha, and the pool with 3,000 TAO and 10,000 alpha.
    fn alice(state: &State) -> &Neuron {
        &state.subnets[&1].neurons[1]
    }

    #[test]
    fn transfer_moves_tao() {
        let transfer = |tao| Call::Transfer { to: Account::named("bob"), amount: Tao::whole(tao) };

        let state = run("alice", transfer(10)).unwrap();
        assert_eq!(state.balance(Account::named("alice")), Tao::whole(990));
        assert_eq!(state.balance(Account::named("bob")), Tao::whole(1_010));

        assert_eq!(run("bob", transfer(10)).unwrap().balance(Account::named("bob")), BALANCE);
        assert_eq!(run("alice", transfer(1_001)), Err(CallError::BalanceTooLow(BALANCE)));
    }

    #[test]
    fn register_gives_the_next_uid_until_the_subnet_is_full() {
        let register = |netuid| Call::Register { netuid, port: 7 };

        let mut state = run("eve", register(1)).unwrap();
        assert_eq!(state.subnets[&1].uid(Account::named("eve")), Some(5));
        assert_eq!(state.subnets[&1].neurons[5].port, 7);
        assert_eq!(state.balance(Account::named("eve")), BALANCE.saturating_sub(REGISTRATION_PRICE));

        assert_eq!(run("alice", register(1)), Err(CallError::AlreadyRegistered));
        assert_eq!(run("eve", register(9)), Err(CallError::NoSuchSubnet(9)));

        state.subnet_mut(1).unwrap().neurons.resize(MAX_NEURONS, Neuron::default());
        assert_eq!(state.dispatch(Account::named("grace"), register(1)), Err(CallError::SubnetFull));
    }

    #[test]
    fn add_stake_buys_alpha() {
        let add = |tao| Call::AddStake { netuid: 1, amount: Tao::whole(tao) };

        // A trade keeps the product of the reserves: 3,000 * 10,000 = 3,750 * 8,000. So 750 TAO buy 2,000 alpha.
        let state = run("alice", add(750)).unwrap();
        assert_eq!(alice(&state).stake, Alpha::whole(3_200));
        assert_eq!(state.balance(Account::named("alice")), Tao::whole(250));

        assert_eq!(run("alice", add(1_001)), Err(CallError::BalanceTooLow(BALANCE)));
        assert_eq!(run("eve", add(1)), Err(CallError::NotRegistered));
        assert_eq!(run("alice", add(10_000_000)), Err(CallError::Pool(PoolError::SwapInputTooLarge)));
    }

    #[test]
    fn remove_stake_sells_alpha() {
        let remove = |alpha| Call::RemoveStake { netuid: 1, amount: Alpha::whole(alpha) };

        // 3,000 * 10,000 = 2,929.6875 * 10,240. So 240 alpha fetch 70.3125 TAO.
        let state = run("alice", remove(240)).unwrap();
        assert_eq!(alice(&state).stake, Alpha::whole(960));
        assert_eq!(state.balance(Account::named("alice")), "1070.3125".parse().unwrap());

        assert_eq!(run("alice", remove(1_201)), Err(CallError::StakeTooLow(Alpha::whole(1_200))));
    }

    #[test]
    fn set_weights_needs_a_permit() {
        let set = |weights: &[u16]| Call::SetWeights { netuid: 1, weights: weights.to_vec() };

        let state = run("alice", set(&[0, 0, 1, 3])).unwrap();
        assert_eq!(alice(&state).ballot.weights, [(0, 0), (1, 0), (2, 21_845), (3, 65_535)]);

        assert_eq!(run("alice", set(&[1; 6])), Err(CallError::NoSuchUid(5)));

        let mut state = run("eve", Call::Register { netuid: 1, port: 0 }).unwrap();
        assert_eq!(state.dispatch(Account::named("eve"), set(&[1])), Err(CallError::NoPermit));
    }
}
