//! Clients that submit random transactions: transfers, stakes, and sometimes invalid ones.
//!
//! A client reads its nonce from the node that it submits to. If that node is behind, the client uses a nonce twice,
//! and may replace its own transaction by a higher tip. None of this may break a rule.

use super::{Random, Violation, World};
use taonet_chain::{
    Authority, Body, Call, Keypair, Transaction,
    genesis::{DEV_NETUID, DEV_VALIDATORS},
    keys::DEV_ACCOUNTS,
    ledger::accounts,
};
use taonet_subnets::amount::{Alpha, Tao};

/// The number of heights for which a transaction is valid.
const VALIDITY: u64 = 20;

/// The clients of a development network, and the hotkeys that they stake to.
#[derive(Clone, Debug)]
pub(super) struct Load {
    clients: Vec<Keypair>,
    hotkeys: Vec<Keypair>,
}

impl Default for Load {
    fn default() -> Load {
        let key = |uri: &str| Keypair::from_uri(uri).ok();
        Load {
            clients: DEV_ACCOUNTS.into_iter().filter_map(key).collect(),
            hotkeys: DEV_VALIDATORS.iter().filter_map(|validator| key(validator.0)).collect(),
        }
    }
}

impl Load {
    /// Submits a random transaction to a random node.
    pub(super) fn submit_any(&self, world: &mut World, random: &mut Random) -> Result<(), Violation> {
        let node = random.below(world.len() as u64) as usize;
        let client = random.pick(&self.clients);
        let call = self.call(random);
        match client.zip(call) {
            Some((client, call)) if world.is_up(node) => {
                submit(world, node, client, call, Tao::new(random.below(1_000_000)), VALIDITY)
            }
            _ => Ok(()),
        }
    }

    fn call(&self, random: &mut Random) -> Option<Call> {
        let hotkey = random.pick(&self.hotkeys)?.account();
        let netuid = if random.chance(90) { DEV_NETUID } else { random.below(3) as u16 };
        let milli = 1_000_000 * random.between(1, 2_000);
        Some(match random.below(6) {
            0 | 1 => Call::Transfer { to: random.pick(&self.clients)?.account(), amount: Tao::new(milli) },
            2 | 3 => Call::AddStake { hotkey, netuid, amount: Tao::new(milli) },
            4 => Call::RemoveStake { hotkey, netuid, amount: Alpha::new(milli) },
            _ => Call::Transfer { to: hotkey, amount: Tao::new(u64::MAX / 2) },
        })
    }
}

/// Submits a governance call to `node` that sets other authorities; valid for `validity` heights.
///
/// # Errors
/// A violation of the checks.
pub fn replace_authorities(
    world: &mut World,
    node: usize,
    authorities: Vec<Authority>,
    validity: u64,
) -> Result<(), Violation> {
    match Keypair::from_uri("//Alice") {
        Ok(sudo) => submit(world, node, &sudo, Call::SetAuthorities { authorities }, Tao::whole(1), validity),
        Err(_) => Ok(()),
    }
}

/// Submits a call to a node with the next nonce in that node's ledger; valid for `validity` heights. Does nothing if
/// the node is down.
///
/// # Errors
/// A violation of the checks.
pub fn submit(
    world: &mut World,
    node: usize,
    client: &Keypair,
    call: Call,
    tip: Tao,
    validity: u64,
) -> Result<(), Violation> {
    let Some(replica) = world.replica(node) else { return Ok(()) };
    let signer = client.account();
    let (nonce, height) = (accounts::nonce(replica.store(), &signer), replica.head().height);
    let genesis = world.network().genesis;
    let body = Body { signer, nonce, genesis, valid_from: 0, valid_until: height + validity, tip, call };
    world.submit(node, Transaction::sign(client, body))
}
