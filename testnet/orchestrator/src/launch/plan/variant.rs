//! The variants of the development preset. In two of them, a purchase of alpha moves the emission within seconds.
//!
//! The rules are those of every other network. Only the pools, the stake on root and a few parameters differ.

use crate::disk::NeuronRecord;
use taonet_chain::Genesis;
use taonet_simulator::network_file::Preset;
use taonet_subnets::amount::{Alpha, Tao};

/// The pools are small, so that a purchase for 100 TAO raises a price by a fifth.
const POOL: Tao = Tao::whole(1_000);

/// The price of the first subnet, in tenths of a TAO. Each further subnet costs a tenth more. The prices must stay
/// below one TAO, because a higher price counts as one TAO.
const FIRST_PRICE: u64 = 3;

/// With more stake on root, more of the new TAO becomes liquidity, and less buys alpha. With the preset's stake, those
/// purchases would drive the prices above one TAO much sooner.
const ROOT_FACTOR: u64 = 3;

/// The same for the demo. With [`DEMO_TAO_WEIGHT`], it keeps all prices below one TAO for more than eight hours.
const DEMO_ROOT_FACTOR: u64 = 15;

/// What a TAO on root counts as in the demo: the same as on mainnet.
const DEMO_TAO_WEIGHT: &str = "18%";

/// In each block, a moving price covers this part of its distance to the price.
const MOVING_ALPHA: &str = "0.1";

/// The values of `NetworkRecord::preset` for the variants that are presets.
pub const DEMO: &str = Preset::Demo.name();
pub const SDK: &str = Preset::Sdk.name();

/// How a network differs from its preset.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Variant {
    Plain,
    /// `taonet up --dtao`.
    Dtao,
    /// `taonet up --preset demo`.
    Demo,
    /// `taonet up --preset sdk`. The options have its block time and tempo.
    Sdk,
}

impl Variant {
    pub(super) fn apply(self, genesis: &mut Genesis, neurons: &mut [NeuronRecord]) {
        match self {
            Variant::Plain | Variant::Sdk => {}
            Variant::Dtao => quicken_prices(genesis, ROOT_FACTOR),
            Variant::Demo => {
                quicken_prices(genesis, DEMO_ROOT_FACTOR);
                genesis.params.insert("tao_weight".to_owned(), DEMO_TAO_WEIGHT.into());

                // The preset's validators pay for some answers, which none does on mainnet.
                let validators = neurons.iter_mut().filter(|neuron| neuron.is_validator());
                for validator in validators.filter_map(|validator| validator.work.behavior_mut()) {
                    validator.policy = None;
                }
            }
        }
    }
}

fn quicken_prices(genesis: &mut Genesis, root_factor: u64) {
    genesis.params.insert("subnet_moving_alpha".to_owned(), MOVING_ALPHA.into());
    // Otherwise the moving price of a young subnet is slower still.
    genesis.new_subnet.insert("ema_price_halving".to_owned(), 0.into());

    for (tenths, subnet) in (FIRST_PRICE..).zip(&mut genesis.subnets) {
        subnet.tao = POOL;
        subnet.alpha = Alpha::new(POOL.units() * 10 / tenths);
    }

    for stake in &mut genesis.root.stakes {
        stake.tao = stake.tao.saturating_mul(root_factor);
    }
}
