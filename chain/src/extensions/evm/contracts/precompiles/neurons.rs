//! The precompile for neurons. The caller acts as the hotkey when it serves or sets weights, and otherwise as the
//! coldkey. In a function that reads weights, bonds or commits, `index` is the netuid plus 4,096 for each mechanism
//! after the first.
//!
//! A row of `functions!` is `kind "Solidity signature" (arguments) => result;`, below the precompile's address. A
//! `write` builds the native call that is then made in the caller's name. A `read` returns its result, and pays gas for
//! each read of `state`, so adding or removing a read changes the results of stored blocks.
//!
//! The signature only selects the row. The arguments are decoded in order by their Rust types, which are mostly
//! inferred, and trailing ones may be left out. An `Option` takes two Solidity values, as an argument and as a result:
//! a `bool`, and then the value. So `netuid` in `swapHotkey` stands for `bool,uint16`.

use super::Metered;
use crate::{
    AccountId, AxonInfo, BatchMode, Call, CallError, Hash, Inner, PrometheusInfo, Reveal,
    call::Identity,
    error::ensure,
    ledger::{children, commits, epochs, identities, neurons},
};

functions! { state, value, caller;
    0x804 {
        write "burnedRegister(uint16,bytes32)" (netuid, hotkey) => Call::BurnedRegister { netuid, hotkey };
        write "registerLimit(uint16,bytes32,uint64)" (netuid, hotkey, limit)
            => Call::RegisterLimit { netuid, hotkey, limit };
        write "setWeights(uint16,uint16[],uint16[],uint64)" (netuid, uids, values, version_key)
            => Call::SetWeights { netuid, uids, values, version_key };
        write "commitWeights(uint16,bytes32)" (netuid, hash) => Call::CommitWeights { netuid, mechanism: 0, hash };
        write "revealWeights(uint16,uint16[],uint16[],uint16[],uint64)" (netuid, uids, values, salt, version_key)
            => Call::RevealWeights { netuid, mechanism: 0, reveal: Reveal { uids, values, salt, version_key } };
        write "serveAxon(uint16,uint32,uint128,uint16,uint8,uint8,uint8,uint8)"
            (netuid, version, ip, port, ip_type, protocol)
            => Call::ServeAxon { netuid, axon: AxonInfo { version, ip, port, ip_type, protocol } };
        write "serveAxonTls(uint16,uint32,uint128,uint16,uint8,uint8,uint8,uint8,bytes)"
            (netuid, version, ip, port, ip_type, protocol, _first: u8, _second: u8, certificate)
            => Call::ServeAxonTls { netuid, axon: AxonInfo { version, ip, port, ip_type, protocol }, certificate };
        write "servePrometheus(uint16,uint32,uint128,uint16,uint8)" (netuid, version, ip, port, ip_type)
            => Call::ServePrometheus { netuid, prometheus: PrometheusInfo { version, ip, port, ip_type } };
        // Mainnet ignores the proof of work, and takes the price of a registration.
        write "register(uint16,uint64,uint64,bytes,bytes32,bytes32)"
            (netuid, _block: u64, _nonce: u64, _work: Vec<u8>, hotkey, _coldkey: AccountId)
            => Call::BurnedRegister { netuid, hotkey };
        write "rootRegister(bytes32)" (hotkey) => Call::RootRegister { hotkey };
        write "tryAssociateHotkey(bytes32)" (hotkey) => Call::TryAssociateHotkey { hotkey };
        write "setIdentity(string,string,string,string,string,string,string)"
            (name, url, github_repo, image, discord, description, additional) => Call::SetIdentity {
                identity: Box::new(Identity { name, url, github_repo, image, discord, description, additional })
            };
        write "setChildren(bytes32,uint16,uint64[],bytes32[])" (hotkey, netuid, parts: Vec<u64>, keys: Vec<AccountId>)
            => Call::SetChildren { hotkey, netuid, children: zip(parts, keys)? };

        write "setMechanismWeights(uint16,uint8,uint16[],uint16[],uint64)"
            (netuid, mechanism, uids, values, version_key)
            => Call::SetMechanismWeights { netuid, mechanism, uids, values, version_key };
        write "setMechanismWeightsV2(uint16,uint8,uint16[],uint16[],uint64)"
            (netuid, mechanism, uids, values, version_key)
            => Call::SetMechanismWeights { netuid, mechanism, uids, values, version_key };
        write "commitMechanismWeights(uint16,uint8,bytes32)" (netuid, mechanism, hash)
            => Call::CommitWeights { netuid, mechanism, hash };
        write "revealMechanismWeights(uint16,uint8,uint16[],uint16[],uint16[],uint64)"
            (netuid, mechanism, uids, values, salt, version_key)
            => Call::RevealWeights { netuid, mechanism, reveal: Reveal { uids, values, salt, version_key } };
        write "commitTimelockedWeights(uint16,bytes,uint64,uint16)" (netuid, commit, round, version)
            => Call::CommitTimelockedWeights { netuid, mechanism: 0, commit, round, version };
        write "commitTimelockedMechanismWeights(uint16,uint8,bytes,uint64,uint16)"
            (netuid, mechanism, commit, round, version)
            => Call::CommitTimelockedWeights { netuid, mechanism, commit, round, version };
        write "commitTimelockedMechanismWeightsV2(uint16,uint8,bytes,uint64,uint16)"
            (netuid, mechanism, commit, round, version)
            => Call::CommitTimelockedWeights { netuid, mechanism, commit, round, version };
        write "batchSetWeights(uint16[],uint16[][],uint16[][],uint64[])"
            (netuids: Vec<u16>, uids: Vec<Vec<u16>>, values: Vec<Vec<u16>>, keys: Vec<u64>) => {
                let rows = zip(zip(netuids, uids)?, zip(values, keys)?)?;
                ensure(rows.iter().all(|((_, uids), (values, _))| uids.len() == values.len()), UNEQUAL)?;
                each(rows, |((netuid, uids), (values, version_key))| {
                    Call::SetWeights { netuid, uids, values, version_key }
                })
            };
        write "batchCommitWeights(uint16[],bytes32[])" (netuids: Vec<u16>, hashes: Vec<Hash>)
            => each(zip(netuids, hashes)?, |(netuid, hash)| Call::CommitWeights { netuid, mechanism: 0, hash });
        write "batchRevealWeights(uint16,uint16[][],uint16[][],uint16[][],uint64[])"
            (netuid, uids: Vec<Vec<u16>>, values: Vec<Vec<u16>>, salts: Vec<Vec<u16>>, keys: Vec<u64>) => {
                let reveal = |((uids, values), (salt, version_key))| Reveal { uids, values, salt, version_key };
                let reveals = zip(zip(uids, values)?, zip(salts, keys)?)?.into_iter().map(reveal).collect();
                Call::BatchRevealWeights { netuid, reveals }
            };

        write "swapHotkey(bytes32,bytes32,bool,uint16)" (hotkey, new_hotkey, netuid)
            => Call::SwapHotkey { hotkey, new_hotkey, netuid };
        write "swapHotkeyV2(bytes32,bytes32,bool,uint16,bool)" (hotkey, new_hotkey, netuid, keep_stake)
            => Call::SwapHotkeyV2 { hotkey, new_hotkey, netuid, keep_stake };
        write "announceColdkeySwap(bytes32)" (new_coldkey_hash) => Call::AnnounceColdkeySwap { new_coldkey_hash };
        write "executeAnnouncedColdkeySwap(bytes32)" (new_coldkey) => Call::SwapColdkeyAnnounced { new_coldkey };
        write "disputeColdkeySwap()" () => Call::DisputeColdkeySwap;
        write "clearColdkeySwapAnnouncement()" () => Call::ClearColdkeySwapAnnouncement;

        read "getUid(uint16,bytes32)" (netuid, hotkey) => neurons::uid(state, netuid, &hotkey);
        read "isNetworkMember(bytes32,uint16)" (hotkey, netuid) => neurons::uid(state, netuid, &hotkey).is_some();
        read "getBlockAtRegistration(uint16,uint16)" (netuid, uid: u16)
            => neurons::neurons(state, netuid).get(usize::from(uid)).map_or(0, |neuron| neuron.registered_at);
        read "getWeights(uint16,uint16)" (index, uid) => epochs::weights(state, index, uid);
        read "getBonds(uint16,uint16)" (index, uid) => epochs::bonds(state, index, uid);
        read "getWeightCommitCount(uint16,bytes32)" (index, hotkey)
            => commits::by_hash(state, index, &hotkey).len() as u64;
        read "getWeightCommit(uint16,bytes32,uint32)" (index, hotkey, place: u32)
            => commits::by_hash(state, index, &hotkey).get(place as usize)
                .map(|commit| (commit.hash, commit.epoch, commit.block));
        read "getTimelockedWeightCommitCount(uint16,uint64)" (index, epoch)
            => commits::timelocked(state, index, epoch).len() as u64;
        read "getTransactionKeyLastBlock(bytes32,uint16,uint16)" (hotkey, netuid, kind)
            => last_block(state, netuid, &hotkey, kind)?;
        read "getPrometheus(uint16,bytes32)" (netuid, hotkey) => neurons::prometheus(state, netuid, &hotkey)
            .map(|served| {
                let info = served.info;
                (served.block, info.version, info.ip, info.port, u16::from(info.ip_type))
            });
        read "getNeuronCertificate(uint16,bytes32)" (netuid, hotkey)
            => match neurons::certificate(state, netuid, &hotkey) {
                Some(certificate) => (true, u16::from(certificate.algorithm), certificate.public_key),
                None => (false, 0, Vec::new()),
            };
        read "getChainIdentity(bytes32)" (coldkey) => {
            let found = identities::identity(state, &coldkey);
            let exists = found.is_some();
            let id = found.unwrap_or_default();
            (exists, id.name, id.url, id.github_repo, id.image, id.discord, id.description, id.additional)
        };
        read "getSubnetIdentity(uint16)" (netuid) => {
            let found = identities::subnet_identity(state, netuid);
            let exists = found.is_some();
            let id = found.unwrap_or_default();
            (
                exists, id.subnet_name, id.github_repo, id.subnet_contact, id.subnet_url, id.discord,
                id.description, id.logo_url, id.additional,
            )
        };
    }
}

const UNEQUAL: CallError = CallError::InputLengthsUnequal;

/// Pairs the items of two lists, which must be equally long.
fn zip<A, B>(first: Vec<A>, second: Vec<B>) -> Result<Vec<(A, B)>, CallError> {
    ensure(first.len() == second.len(), UNEQUAL)?;
    Ok(first.into_iter().zip(second).collect())
}

/// A batch with one call for each row. As on mainnet, a row that fails does not stop the others.
fn each<T>(rows: Vec<T>, call: fn(T) -> Call) -> Call {
    Call::Batch { calls: rows.into_iter().map(call).filter_map(Inner::new).collect(), mode: BatchMode::Force }
}

/// When a hotkey last set its children (kind 0) or its childkey take (kind 1).
fn last_block(state: &Metered<'_>, netuid: u16, hotkey: &AccountId, kind: u16) -> Result<u64, CallError> {
    match kind {
        0 => Ok(children::clock(state, netuid, hotkey)),
        1 => Ok(children::take_set_at(state, netuid, hotkey)),
        _ => Err(CallError::InvalidPrecompileCall),
    }
}
