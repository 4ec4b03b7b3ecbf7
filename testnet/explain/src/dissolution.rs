//! Explains what the dissolution of a subnet paid to a coldkey (registration.md section 9).
//!
//! No event has these payments. They are found among the movements of TAO that the chain reports when it executes a
//! block again.

use serde::Serialize;
use taonet_chain::{
    AccountId,
    ledger::{accounts::subnet_account, issuance, params, subnets},
    params::rules::Removal,
    state::{StateRead, movements::Movement},
};

/// The dissolution of a subnet, as one coldkey experienced it.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Dissolution {
    /// The subnet that was dissolved.
    pub netuid: u16,
    /// The block in which it ended.
    pub block: u64,
    /// `None` if the node no longer has the states of that time.
    pub proceeds: Option<Proceeds>,
}

/// Where the TAO of a dissolved subnet went. Amounts are in rao.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Proceeds {
    /// What the coldkey received. For the subnet's owner, this includes any refund of the lock cost.
    pub received: u64,
    /// What nobody received.
    pub recycled: u64,
    /// Whether that was burned, and so still counts as issued.
    pub is_burned: bool,
    /// Whether the alpha in the pool claimed a share.
    pub pool_had_claim: bool,
}

impl Proceeds {
    /// Reads the payments to `coldkeys` from the `movements` of a block in which a subnet was being dissolved.
    /// `before` is the state before that block.
    pub fn in_block(
        before: &dyn StateRead,
        movements: &[Movement],
        netuid: u16,
        coldkeys: &[AccountId],
    ) -> Proceeds {
        let is_of_genesis = subnets::subnet(before, netuid).is_some_and(|subnet| subnet.registered_at == 0);
        let pool_had_claim = !is_of_genesis || params::network(before).payout().pool_always_has_a_claim();
        let is_burned = issuance::removal(before) == Removal::Burn;
        let mut proceeds = Proceeds { received: 0, recycled: 0, is_burned, pool_had_claim };

        // A sale is paid from the same account, but nothing can be sold after the dissolution. So that is the last
        // call, or the block step, that takes TAO from the account.
        let account = subnet_account(netuid);
        let takes_tao = |movement: &Movement| match movement {
            Movement::Transfer { from, .. } | Movement::Withdraw { who: from, .. } => *from == account,
            _ => false,
        };
        let ends_call = |movement: &Movement| {
            matches!(movement, Movement::EndOfFee | Movement::EndOfItem | Movement::EndOfPart)
        };
        let dissolving = movements.rsplit(ends_call).find(|call| call.iter().any(takes_tao));

        for movement in dissolving.into_iter().flatten().filter(|movement| takes_tao(movement)) {
            match movement {
                Movement::Transfer { to, amount, .. } if coldkeys.contains(to) => {
                    proceeds.received += amount.units();
                }
                Movement::Withdraw { amount, .. } => proceeds.recycled += amount.units(),
                _ => {}
            }
        }
        proceeds
    }
}
