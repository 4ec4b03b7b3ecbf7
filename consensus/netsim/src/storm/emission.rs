//! Random calls for a storm that change how a subnet's emission is split, and the emission gate.

use super::{Load, Random};
use taonet_chain::{Call, Keypair, genesis::DEV_NETUID, params::ParamId};
use taonet_subnets::emission::split::{WHOLE, part_of_whole};

/// A random call of the sudo key, which also owns the subnet. Some splits break a limit, and all these calls fail under
/// a runtime that lacks them.
pub(super) fn draw<'a>(load: &'a Load, random: &mut Random) -> Option<(&'a Keypair, Call)> {
    // The parts for burning, recycling, the owner and the validators are random. The miners get the rest.
    let mut parts = [12, 12, 30, 50, 0].map(|max_percent| part_of_whole(random.below(max_percent + 1), 100));
    parts[4] = parts.into_iter().fold(WHOLE, u64::saturating_sub);

    let call = match random.below(3) {
        0 => Call::SetEmissionWeights { netuid: DEV_NETUID, uids: (0..5).collect(), values: parts.to_vec() },
        1 => Call::SetEmissionSplit { netuid: DEV_NETUID, slots: (0..).zip(parts).collect() },
        _ => {
            Call::SetParam { netuid: None, param: ParamId::emission_bar_rank, value: random.below(3).into() }
        }
    };

    Some((load.clients.first()?, call))
}
