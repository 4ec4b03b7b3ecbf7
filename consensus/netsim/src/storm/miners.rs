//! Random calls for a storm that use Null consensus, collateral and proofs of work. Runtime 425 refuses most of them.

use super::{Load, Random};
use taonet_chain::{Call, Hash, Keypair, block::Head, genesis::DEV_NETUID, params::ParamId};
use taonet_subnets::{
    amount::{Alpha, Tao},
    registration::work::Challenge,
};

/// A random call and its signer. Two accounts take part, each with two hotkeys. The first account is the sudo key.
pub(super) fn draw<'a>(load: &'a Load, random: &mut Random, head: &Head) -> Option<(&'a Keypair, Call)> {
    let sudo = load.clients.first()?;
    let miner = random.pick(load.clients.get(..2)?)?;
    let netuid = DEV_NETUID;

    // Derive one of the miner's two hotkeys from its account.
    let mut hotkey = miner.account();
    hotkey.0[0] ^= 1 + random.below(2) as u8;

    let set = |param, value| (sudo, Call::SetParam { netuid: Some(netuid), param, value });
    let alpha = Alpha::new(random.below(3_000_000_000));

    Some(match random.below(12) {
        0 => set(ParamId::epoch_consensus, random.below(2).into()),
        1 => set(ParamId::collateral_lock_share, 32_768),
        2 => set(ParamId::pow_registration_allowed, 1),
        // With a difficulty of 1, any nonce is a valid proof of work.
        3 => set(ParamId::max_difficulty, 1),
        4 => set(ParamId::min_difficulty, 1),
        5 | 6 => {
            let work = Hash(Challenge::new(netuid, &head.id.0, &hotkey.0, &miner.account().0).seal(0));
            (miner, Call::PowRegister { netuid, work_block: head.height, nonce: 0, work, hotkey })
        }
        7 => (miner, Call::BurnedRegister { netuid, hotkey }),
        8 => (miner, Call::AddCollateral { netuid, hotkey, alpha, limit: u64::MAX }),
        9 => (miner, Call::SetMinCollateral { netuid, hotkey, min_locked: alpha }),
        10 => (miner, Call::UnstakeAll { hotkey, min_received: Tao::ZERO }),
        _ => (sudo, Call::TrimNullUids { netuid, target: 64 }),
    })
}
