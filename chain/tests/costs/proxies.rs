//! The worst cases of the calls of proxies, and of the calls for contracts and for several subnets.

use super::{Row, account, id, row, stranger};
use taonet_chain::{
    Call, Hash, Inner, ProxyType,
    ethereum::Address,
    ledger::{
        evm_keys,
        proxies::{MAX_PENDING, MAX_PROXIES, Pure, call_hash},
    },
};
use taonet_subnets::amount::Tao;

/// A row in which //Two has `grants` proxies and pays their fees. The last is //Eve, who has announced `pending` calls.
fn with_lists(signer: &str, call: Call, (grants, pending): (usize, usize)) -> Row {
    let (real, proxy_type) = (account("//Two"), ProxyType::NonCritical);
    let delegates = (1..grants).map(|index| stranger(0, index)).chain([account("//Eve")]);
    let grant = |delegate| {
        [Call::AddProxy { delegate, proxy_type, delay: 0 }, Call::SetRealPaysFee { delegate, pays_fee: true }]
    };
    let announce = (account("//Eve"), Call::Announce { real, call_hash: call_hash(&Call::PokeDeposit) });
    let before = delegates.flat_map(grant).map(|call| (real, call)).chain(vec![announce; pending]);
    Row { signer: account(signer), call, before: before.collect() }
}

pub(super) fn rows() -> Vec<Row> {
    let (real, delegate, proxy_type, delay) = (account("//Two"), account("//Eve"), ProxyType::NonCritical, 0);
    let (call_hash, force_proxy_type) = (call_hash(&Call::PokeDeposit), None);
    let call = || Inner::new(Call::PokeDeposit).expect("an ordinary call");
    let (full, with_room) = ((MAX_PROXIES, MAX_PENDING), (MAX_PROXIES - 1, MAX_PENDING - 1));
    // The pure account inherits the list of //Two.
    let pure = Pure { spawner: real, height: 149, ext_index: 0, proxy_type, index: 0 };
    let kill = Call::KillPure { spawner: real, proxy_type, index: 0, height: pure.height, ext_index: 0 };
    let mut kill = Row { signer: pure.account(), ..with_lists("//Two", kill, with_room) };
    kill.before = kill
        .before
        .into_iter()
        .filter(|(signer, _)| *signer == real)
        .map(|(_, call)| (pure.account(), call))
        .collect();
    let fund = Call::Transfer { to: pure.account(), amount: Tao::whole(1) };
    kill.before.splice(..0, [(real, Call::CreatePure { proxy_type, delay, index: 0 }), (real, fund)]);
    let mut rows = vec![
        with_lists("//Eve", Call::Proxy { real, force_proxy_type, call: call() }, full),
        with_lists("//Bob", Call::ProxyAnnounced { delegate, real, force_proxy_type, call: call() }, full),
        with_lists("//Two", Call::AddProxy { delegate, proxy_type, delay: 1 }, with_room),
        with_lists("//Two", Call::RemoveProxy { delegate, proxy_type, delay }, full),
        with_lists("//Two", Call::RemoveProxies, full),
        with_lists("//Two", Call::CreatePure { proxy_type, delay, index: 0 }, full),
        with_lists("//Eve", Call::Announce { real, call_hash }, with_room),
        with_lists("//Eve", Call::RemoveAnnouncement { real, call_hash }, full),
        with_lists("//Two", Call::RejectAnnouncement { delegate, call_hash }, full),
        with_lists("//Two", Call::PokeDeposit, full),
        with_lists("//Two", Call::SetRealPaysFee { delegate, pays_fee: false }, full),
        kill,
    ];
    rows.extend(single_calls());
    rows
}

fn single_calls() -> Vec<Row> {
    let (netuid, netuids) = (1, || Vec::from_iter(1..=16));
    let weights = vec![(0..256).map(|uid| (uid, 1)).collect(); 16];
    let hide = Call::SetParam { netuid: Some(1), param: id("commit_reveal_enabled"), value: 1 };
    let association = |hotkey| evm_keys::association(netuid, &hotkey, [1; 32]).expect("a valid key");
    let mut associate = row("//m1", association(account("//m1")));
    associate.before.push((
        account("//Alice"),
        Call::DevSetParam { netuid: None, param: id("evm_key_rate_limit"), value: 0 },
    ));
    let others = ["//m1", "//m2", "//m3", "//m4", "//val-a", "//val-b", "//val-c"].map(account);
    associate.before.extend(others.map(|hotkey| (hotkey, association(hotkey))));
    let address = Address::for_deposits(&account("//Two"));
    let deposit = Call::Transfer { to: address.account(), amount: Tao::whole(1) };
    let enable = || Call::EnableVotingPowerTracking { netuid };
    vec![
        row("//val-a", Call::BatchSetWeights { netuids: netuids(), weights, version_keys: vec![0; 16] }),
        row("//val-a", Call::BatchCommitWeights { netuids: netuids(), commit_hashes: vec![Hash::ZERO; 16] })
            .after("//Alice", hide),
        associate,
        row("//Two", Call::EvmWithdraw { address, amount: Tao::whole(1) }).after("//Alice", deposit),
        row("//Alice", enable()),
        row("//Alice", Call::DisableVotingPowerTracking { netuid }).after("//Alice", enable()),
        row("//Alice", Call::ForceSetBalance { who: account("//new"), amount: Tao::whole(1) }),
    ]
}
