//! Random timelocked weights and commitments for a storm, in the format of the official SDK.

use super::Load;
use crate::random::Random;
use taonet_chain::{
    Call, Keypair, call::Field, calls::COMMIT_REVEAL_VERSION, drand, genesis::DEV_NETUID as NETUID,
    params::ParamId,
};
use taonet_subnets::yuma::submission::WeightsPayload;

/// A random call with its signer. Some rounds come too late, and some weights name a UID that does not exist.
pub(super) fn draw<'a>(load: &'a Load, random: &mut Random, height: u64) -> Option<(&'a Keypair, Call)> {
    let validator = random.pick(&load.hotkeys)?;
    let round = height + random.below(50);

    let hotkey = Some(validator.account().0);
    let uids = vec![random.below(10) as u16];
    let sealed =
        drand::seal(&[1; 32], &WeightsPayload { hotkey, uids, values: vec![1], version_key: 0 }.encode())?;

    Some(match random.below(3) {
        0 => (
            load.clients.first()?,
            Call::SetParam { netuid: Some(NETUID), param: ParamId::commit_reveal_enabled, value: 1 },
        ),
        1 => (
            validator,
            Call::SetCommitment {
                netuid: NETUID,
                fields: vec![Field::Timelocked { encrypted: sealed, round }],
            },
        ),
        _ => {
            let mechanism = 0;
            let version = COMMIT_REVEAL_VERSION;
            (
                validator,
                Call::CommitTimelockedWeights { netuid: NETUID, mechanism, commit: sealed, round, version },
            )
        }
    })
}
