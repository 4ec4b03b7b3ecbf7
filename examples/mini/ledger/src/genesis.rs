//! The genesis: the state before the first block.
//!
//! No block can create it, so it is part of the program. Nodes with different first states are on different networks.

use crate::{Account, Alpha, Neuron, State, Subnet, Tao, emission::ROOT_STAKE};
use std::collections::BTreeMap;
use taonet_subnets::pool::Pool;

/// Each of these runs a node, which votes on blocks, and a validator, which scores miners.
pub const AUTHORITIES: [&str; 4] = ["alice", "bob", "charlie", "dave"];

/// The stake of each authority on each subnet, in whole alpha. None has a third, so the others can do without any one.
const STAKES: [u64; 4] = [1_200, 1_100, 900, 800];

/// These register as miners when they start.
pub const MINERS: [&str; 3] = ["eve", "ferdie", "grace"];

/// Owns the subnets, and gets a part of their alpha for that.
pub const OWNER: &str = "owner";

/// No program uses this account. It is yours.
pub const STUDENT: &str = "student";

/// The TAO with which each of them starts.
pub const BALANCE: Tao = Tao::whole(1_000);

/// The names of all accounts.
pub fn names() -> Vec<&'static str> {
    [&AUTHORITIES[..], &MINERS, &[OWNER, STUDENT]].concat()
}

/// The first state. It has two subnets, so that they must share the new TAO.
pub fn state() -> State {
    let balances = BTreeMap::from_iter(names().into_iter().map(|name| (Account::named(name), BALANCE)));
    let subnets = BTreeMap::from([(1, subnet(Tao::whole(3_000))), (2, subnet(Tao::whole(2_000)))]);

    let in_pools = subnets.values().map(|subnet| subnet.pool.tao);
    let issuance = balances.values().copied().chain(in_pools).fold(ROOT_STAKE, Tao::saturating_add);

    let authorities = AUTHORITIES.map(Account::named).to_vec();
    State { issuance, balances, authorities, subnets, ..State::default() }
}

/// A subnet with its owner, four validators, and a pool of `tao` and 10,000 alpha.
pub fn subnet(tao: Tao) -> Subnet {
    let validator =
        |name, stake| Neuron { account: Account::named(name), stake, has_permit: true, ..Neuron::default() };

    let mut neurons = vec![validator(OWNER, Alpha::ZERO)];
    for (name, stake) in AUTHORITIES.into_iter().zip(STAKES) {
        neurons.push(validator(name, Alpha::whole(stake)));
    }

    let pool = Pool::new(tao, Alpha::whole(10_000));
    let alpha_out = Alpha::whole(STAKES.iter().sum());
    Subnet { neurons, pool, moving_price: pool.price().convert(), alpha_out, ..Subnet::default() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_three_authorities_have_more_than_two_thirds_of_the_power() {
        let state = state();
        let powers = AUTHORITIES.map(|name| state.power(Account::named(name)));
        let total: u64 = powers.iter().sum();

        assert!(powers.iter().all(|absent| 3 * (total - absent) > 2 * total), "{powers:?}");
    }
}
