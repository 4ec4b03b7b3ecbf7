//! Direct writes to the state, for conformance tests with recorded runs of subtensor.
//!
//! A recorded run contains the calls of users. It also contains values that the recording tool wrote directly into the
//! state, such as parameters, reserves and child links. The tool did that to reach interesting states sooner. This
//! module replays those writes.
//!
//! Rules:
//! 1. Nodes never use this module. The state of a real chain depends only on its genesis and its blocks.
//! 2. A write checks only that its target exists, not permissions, times or ranges. So a write such as [`Write::Pool`]
//!    can break the invariants of economics.md section 5.

use crate::{
    crypto::{AccountId, Hash},
    ledger::{
        accounts,
        added_params::{self, Place},
        children,
        commits::{self, HashCommit},
        epochs::{self, Earnings},
        issuance, neurons, params,
        subnets::{self, SubnetState},
    },
    params::ParamId,
    state::Overlay,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::{I96F32, U96F32},
    yuma::{Row, submission::CommitTime},
};

/// A direct write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub enum Write {
    /// Mints TAO for an account.
    Fund { account: AccountId, amount: Tao },
    /// Sets a parameter of a subnet, or of the network if `netuid` is `None`. The value is in the parameter's own unit.
    Param { netuid: Option<u16>, param: ParamId, value: i128 },
    /// Sets the reserves, the alpha outside the pool, and the moving price. No TAO is minted: the subnet's account can
    /// hold less than the reserve afterwards.
    Pool { netuid: u16, tao: Tao, alpha: Alpha, alpha_out: Alpha, moving_price: I96F32 },
    /// Sets the moving price.
    MovingPrice { netuid: u16, price: I96F32 },
    /// Sets the fraction of the last epoch's incentive that was withheld because the subnet owner's miners earned it.
    MinerBurned { netuid: u16, fraction: U96F32 },
    /// Sets the price of a registration.
    Burn { netuid: u16, price: Tao },
    /// Links a child to its parent immediately, without the usual waiting period. A proportion of `u64::MAX` is 100%.
    ChildLink { netuid: u16, parent: AccountId, child: AccountId, proportion: u64 },
    /// Sets the childkey take of a hotkey, in 65,535ths.
    ChildkeyTake { netuid: u16, hotkey: AccountId, take: u16 },
}

/// Stores the emission of each neuron in a recorded epoch. These amounts decide which neuron a registration replaces.
/// The recorded amounts differ by at most one unit from the amounts that this chain would compute.
pub fn record_epoch(state: &mut Overlay<'_>, netuid: u16, recorded: &[Earnings]) {
    let emission = |earned: &Earnings| earned.incentive.units().saturating_add(earned.dividend);
    epochs::set_emission(state, netuid, &recorded.iter().map(emission).collect());
}

/// A mechanism's index, a UID, the weights that its commits have revealed, and its commits that are still open.
pub type Commits = (u16, u16, Option<Row>, Vec<CommitTime>);

/// Stores the weight commits of a recorded run as they stood at the epoch in `block`. This chain cannot decrypt those
/// commits, so the recording supplies the revealed weights, and the times of the commits that were still open.
pub fn record_commits(state: &mut Overlay<'_>, netuid: u16, block: u64, recorded: Vec<Commits>) {
    let neurons = neurons::neurons(state, netuid);
    for (index, uid, revealed, mut open) in recorded {
        let Some(neuron) = neurons.get(usize::from(uid)) else { continue };

        if let Some(row) = revealed {
            epochs::set_weights(state, index, uid, &row);
            if !params::subnet(state, netuid).commit_reveal_enabled {
                epochs::set_last_update(state, index, uid, block);
            }
        }

        // An epoch reads only when a commit was made. So a hash commit, which is never revealed automatically, can
        // represent an open commit of any kind.
        open.sort_by_key(|time| time.block);
        let unopened = |CommitTime { epoch, block }| HashCommit { hash: Hash::ZERO, epoch, block };
        commits::put_by_hash(state, index, &neuron.hotkey, &open.into_iter().map(unopened).collect());
    }
}

/// Applies a write. An error leaves the state unchanged.
pub fn write(state: &mut Overlay<'_>, write: Write) -> Result<(), String> {
    match write {
        Write::Fund { account, amount } => state.attempt(|state| {
            if issuance::mint(state, amount) == amount && accounts::deposit(state, &account, amount).is_ok() {
                return Ok(());
            }
            Err(format!("{amount} TAO is more than can be issued, or less than the minimum balance"))
        }),
        Write::Param { netuid: None, param, value } => {
            let mut network = params::network(state);
            let is_set = network.set(param, value) || added_params::set(state, Place::Network, param, value);
            check_fits(param, added_params::value(state, None, param), is_set, value)?;
            params::put_network(state, &network);
            Ok(())
        }
        Write::Param { netuid: Some(netuid), param, value } => {
            check_exists(state, netuid)?;
            let mut subnet = params::subnet(state, netuid);
            let is_set =
                subnet.set(param, value) || added_params::set(state, Place::Subnet(netuid), param, value);
            check_fits(param, added_params::value(state, Some(netuid), param), is_set, value)?;
            params::put_subnet(state, netuid, &subnet);
            Ok(())
        }
        Write::Pool { netuid, tao, alpha, alpha_out, moving_price } => update(state, netuid, |subnet| {
            subnet.pool.tao = tao;
            subnet.pool.alpha = alpha;
            subnet.alpha_out = alpha_out;
            subnet.moving_price = moving_price;
        }),
        Write::MovingPrice { netuid, price } => update(state, netuid, |subnet| subnet.moving_price = price),
        Write::MinerBurned { netuid, fraction } => {
            update(state, netuid, |subnet| subnet.miner_burned = fraction)
        }
        Write::Burn { netuid, price } => update(state, netuid, |subnet| subnet.burn = price),
        Write::ChildLink { netuid, parent, child, proportion } => {
            check_exists(state, netuid)?;
            children::link(state, netuid, &parent, (proportion, child));
            Ok(())
        }
        Write::ChildkeyTake { netuid, hotkey, take } => {
            check_exists(state, netuid)?;
            children::set_take(state, netuid, &hotkey, take);
            Ok(())
        }
    }
}

fn update(state: &mut Overlay<'_>, netuid: u16, change: impl FnOnce(&mut SubnetState)) -> Result<(), String> {
    check_exists(state, netuid)?;
    subnets::update(state, netuid, change);
    Ok(())
}

fn check_exists(state: &Overlay<'_>, netuid: u16) -> Result<(), String> {
    if subnets::exists(state, netuid) {
        Ok(())
    } else {
        Err(format!("there is no subnet {netuid}; create it first"))
    }
}

/// Checks that a parameter exists, and that the new value fits.
fn check_fits(param: ParamId, old: Option<i128>, is_set: bool, value: i128) -> Result<(), String> {
    if old.is_none() {
        return Err(format!(
            "no parameter {} in this scope; pass a netuid only for a subnet's parameters",
            param.0
        ));
    }
    if !is_set {
        return Err(format!("{value} does not fit the parameter's type"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{Write, record_epoch, write};
    use crate::{
        Call,
        ledger::{accounts, epochs::Earnings, issuance, neurons, params, subnets},
        params::Param,
        state::Overlay,
        testing::{account, call, chain},
        violations,
    };
    use taonet_subnets::{
        amount::{Alpha, MAX_SUPPLY, Tao},
        fixed::{I96F32, U96F32},
    };

    fn id(name: &str) -> crate::params::ParamId {
        Param::by_name(name).expect("a parameter").id
    }

    #[test]
    fn minted_tao_counts_as_issued() {
        let chain = chain();
        let mut state = Overlay::new(&chain.state);
        let before = issuance::issuance(&state).total;
        let account = account("//nobody");
        let amount = Tao::new(500);
        write(&mut state, Write::Fund { account, amount }).expect("the supply is far below its cap");
        assert_eq!(accounts::balance(&state, &account), amount);
        assert_eq!(issuance::issuance(&state).total, before.saturating_add(amount));
        assert_eq!(violations(&state), []);
    }

    #[test]
    fn a_failed_write_changes_nothing() {
        let chain = chain();
        let nobody = account("//nobody");
        let table = [
            (Write::Fund { account: nobody, amount: Tao::new(MAX_SUPPLY) }, "more than can be issued"),
            (Write::Fund { account: nobody, amount: Tao::new(499) }, "less than the minimum balance"),
            (Write::Param { netuid: Some(9), param: id("tempo"), value: 1 }, "no subnet 9"),
            (Write::Param { netuid: None, param: id("tempo"), value: 1 }, "in this scope"),
            (Write::Param { netuid: Some(1), param: id("subnet_limit"), value: 1 }, "in this scope"),
            (Write::Param { netuid: Some(1), param: id("tempo"), value: 65_536 }, "65536 does not fit"),
            (Write::MovingPrice { netuid: 9, price: I96F32::ZERO }, "no subnet 9"),
        ];
        for (what, why) in table {
            let mut state = Overlay::new(&chain.state);
            let error = write(&mut state, what).expect_err(why);
            assert!(error.contains(why), "{error}");
            assert!(state.into_changes().is_empty(), "{what:?}");
        }
    }

    #[test]
    fn writes_are_stored() {
        let chain = chain();
        let mut state = Overlay::new(&chain.state);
        let netuid = 1;
        let price = I96F32::from_bits(7);
        let pool = (Tao::new(1), Alpha::new(2), Alpha::new(3));
        let all = [
            Write::Pool { netuid, tao: pool.0, alpha: pool.1, alpha_out: pool.2, moving_price: I96F32::ZERO },
            Write::MovingPrice { netuid, price },
            Write::MinerBurned { netuid, fraction: U96F32::from_bits(8) },
            Write::Burn { netuid, price: Tao::new(9) },
            Write::Param { netuid: Some(netuid), param: id("tempo"), value: 10 },
            Write::Param { netuid: None, param: id("subnet_limit"), value: 11 },
        ];
        for what in all {
            write(&mut state, what).expect("subnet 1 exists");
        }
        let subnet = subnets::state_of(&state, netuid).expect("it exists");
        assert_eq!((subnet.pool.tao, subnet.pool.alpha, subnet.alpha_out), pool);
        assert_eq!((subnet.moving_price, subnet.miner_burned.to_bits()), (price, 8));
        assert_eq!(subnet.burn, Tao::new(9));
        assert_eq!(params::subnet(&state, netuid).tempo, 10);
        assert_eq!(params::network(&state).subnet_limit, 11);
    }

    #[test]
    fn the_neuron_with_the_lowest_recorded_emission_is_replaced() {
        let chain = chain();
        let mut state = Overlay::new(&chain.state);
        for (name, value) in [("max_allowed_uids", 8), ("immunity_period", 0), ("min_non_immune_uids", 0)] {
            write(&mut state, Write::Param { netuid: Some(1), param: id(name), value })
                .expect("subnet 1 exists");
        }
        let incentives = [9, 9, 9, 1, 0, 9, 9, 9];
        let earned = |(neuron, incentive): (neurons::Neuron, u64)| Earnings {
            hotkey: neuron.hotkey,
            incentive: Alpha::new(incentive),
            // The dividend counts as well, so UID 4 does not have the lowest emission.
            dividend: if incentive == 0 { 5 } else { 0 },
        };
        let recorded: Vec<Earnings> =
            neurons::neurons(&state, 1).into_iter().zip(incentives).map(earned).collect();
        record_epoch(&mut state, 1, &recorded);
        let register = Call::BurnedRegister { netuid: 1, hotkey: account("//new") };
        call(&mut state, 5, "//Eve", &register).expect("a neuron can be replaced");
        assert_eq!(neurons::uid(&state, 1, &account("//new")), Some(3));
    }
}
