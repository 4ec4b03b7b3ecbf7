//! Tests that each command line becomes exactly the expected call.

use super::{
    arguments::{Fraction, divide},
    governance::inner_line,
    proof_of_work::Solution,
    stake::change_take,
    subnets::{Register, RegisterPow},
    weights::{Commit, RevealArgs, Secret, Timelocked, Weights, due, score},
    *,
};
use crate::cli::{
    chain::commands::{self, Action, read, typed},
    chain_commands,
    input::names::Names,
};
use taonet_api::{ApiError, proto};
use taonet_chain::{
    AccountId, Authority, AxonInfo, Call, ConsensusMode, Hash, Keypair, PrometheusInfo, RootClaimType,
    beacon::{LocalBeacon, Opened},
    call::{Field, Identity, SubnetIdentity},
    ledger::swaps::coldkey_hash,
    params::Param,
};
use taonet_simulator::network_file::keys::KeyName;
use taonet_subnets::{amount::Alpha, yuma::submission::WeightsPayload};

fn account(uri: &str) -> AccountId {
    Keypair::from_uri(uri).expect("a URI").account()
}

/// The account that signs in these tests.
fn signer() -> AccountId {
    account("//Alice")
}

fn matches(words: &str) -> clap::ArgMatches {
    let line = commands::add_to(clap::Command::new("taonet"), &chain_commands(), &Names::new(&[]));
    let words = ["taonet", "tx"].into_iter().chain(words.split_whitespace());
    line.try_get_matches_from(words).unwrap_or_else(|error| panic!("{error}"))
}

/// Parses the command line of a transaction into the argument type `T`.
fn arguments<T: Args>(words: &str) -> T {
    let (commands, matches) = (chain_commands(), matches(words));
    read(typed(&commands, &matches).expect("a transaction").1).expect(words)
}

/// Builds the call for a command line. Works only for commands that need no node.
fn call(words: &str) -> Result<Call, ApiError> {
    if words.starts_with("set-weights") {
        return arguments::<Weights>(words).into_call();
    }
    let (commands, matches) = (chain_commands(), matches(words));
    let (command, matches) = typed(&commands, &matches).expect("a transaction");
    let Action::Call(call) = &command.action else { panic!("{words} needs a node") };
    let call = call(matches, signer(), &Names::new(&[]))?;

    assert_eq!(
        command.signer == KeyName::Hot,
        call.is_signed_by_hotkey(),
        "a neuron's key that signs `{words}`"
    );
    Ok(call)
}

/// Asserts that each command line becomes the given call.
fn become_calls<'w>(table: impl IntoIterator<Item = (&'w str, Call)>) {
    for (words, expected) in table {
        assert_eq!(call(words), Ok(expected), "{words}");
    }
}

fn tao(text: &str) -> Tao {
    text.parse().expect("an amount")
}

fn alpha(text: &str) -> Alpha {
    text.parse().expect("an amount")
}

#[test]
fn tao_and_stake() {
    let (me, hotkey, netuid) = (signer(), account("//val-a"), 1);
    let (some, part) = (tao("1.5"), alpha("2.5"));
    become_calls([
        ("transfer --to //Bob --amount 1.5", Call::Transfer { to: account("//Bob"), amount: some }),
        (
            "transfer --to //Bob --amount 1.5 --keep-alive",
            Call::TransferKeepAlive { to: account("//Bob"), amount: some },
        ),
        ("transfer-all --to //Bob", Call::TransferAll { to: account("//Bob"), keep_alive: false }),
        (
            "sudo-set-alpha-values -u 1 --low 2000 --high 9000",
            Call::SetAlphaValues { netuid: 1, low: 2_000, high: 9_000 },
        ),
        ("add-stake -u 1 --amount 1.5", Call::AddStake { hotkey: me, netuid, amount: some }),
        (
            "add-stake -u 1 -H //val-a --amount 1.5 --limit 0.02 --partial",
            Call::AddStakeLimit { hotkey, netuid, amount: some, limit: 20_000_000, allow_partial: true },
        ),
        ("remove-stake -u 1 -H //val-a --amount 2.5", Call::RemoveStake { hotkey, netuid, amount: part }),
        (
            "remove-stake -u 1 -H //val-a --amount 2.5 --limit-price 0.02",
            Call::RemoveStakeLimit { hotkey, netuid, amount: part, limit: 20_000_000, allow_partial: false },
        ),
        ("remove-stake-full -u 1 -H //val-a", Call::RemoveStakeFullLimit { hotkey, netuid, limit: None }),
        (
            "remove-stake-full -u 1 -H //val-a --limit-price 1",
            Call::RemoveStakeFullLimit { hotkey, netuid, limit: Some(1_000_000_000) },
        ),
        ("remove-stake -u 1 -H //val-a --all", Call::RemoveStakeFullLimit { hotkey, netuid, limit: None }),
        ("unstake-all -H //val-a", Call::UnstakeAll { hotkey, min_received: Tao::ZERO }),
        ("unstake-all-alpha --min-received 1.5", Call::UnstakeAllAlpha { hotkey: me, min_received: some }),
        (
            "add-stake-burn -u 1 -H //val-a --amount 1.5 --limit-price 1",
            Call::AddStakeBurn { hotkey, netuid, amount: some, limit: Some(1_000_000_000) },
        ),
        ("recycle-alpha -u 1 -H //val-a --amount 2.5", Call::RecycleAlpha { hotkey, amount: part, netuid }),
        ("burn-alpha -u 1 -H //val-a --amount 2.5", Call::BurnAlpha { hotkey, amount: part, netuid }),
    ]);
}

#[test]
fn moves() {
    let (hotkey, amount) = (account("//val-a"), alpha("2.5"));
    become_calls([
        (
            "move-stake --origin-hotkey //val-a --dest-hotkey //val-b --origin-netuid 1 --dest-netuid 2 --amount 2.5 \
             --limit-price 0.9",
            Call::MoveStake {
                origin_hotkey: hotkey,
                destination_hotkey: account("//val-b"),
                origin_netuid: 1,
                destination_netuid: 2,
                amount,
                min_received: alpha("2.25"),
            },
        ),
        (
            "transfer-stake --dest //Bob -H //val-a --origin-netuid 1 --amount 2.5 --min-received 2.5",
            Call::TransferStake {
                destination_coldkey: account("//Bob"),
                hotkey,
                origin_netuid: 1,
                destination_netuid: 1,
                amount,
                min_received: amount,
            },
        ),
        (
            "swap-stake -H //val-a --origin-netuid 1 --destination-netuid 2 --amount 2.5",
            Call::SwapStake { hotkey, origin_netuid: 1, destination_netuid: 2, amount },
        ),
        (
            "swap-stake -H //val-a --origin-netuid 1 --dest-netuid 2 --amount 2.5 --limit 0.9 --allow-partial",
            Call::SwapStakeLimit {
                hotkey,
                origin_netuid: 1,
                destination_netuid: 2,
                amount,
                limit: 900_000_000,
                allow_partial: true,
            },
        ),
    ]);
}

#[test]
fn hotkeys_and_children() {
    let (hotkey, netuid) = (account("//val-a"), 1);
    let (half, quarter) = (u64::MAX / 2, u64::MAX / 4);
    let children = vec![(half, account("//m1")), (quarter, account("//m2"))];
    become_calls([
        ("associate-hotkey -H //val-a", Call::TryAssociateHotkey { hotkey }),
        ("set-auto-stake 1 -H //val-a", Call::SetColdkeyAutoStakeHotkey { netuid, hotkey }),
        ("increase-take -H //val-a --take 0.18", Call::IncreaseTake { hotkey, take: 11_796 }),
        ("decrease-take -H //val-a --take 1%", Call::DecreaseTake { hotkey, take: 655 }),
        (
            "set-children 1 -H //val-a --children //m1,//m2 --proportions .5,25%",
            Call::SetChildren { hotkey, netuid, children },
        ),
        ("revoke-children 1 -H //val-a", Call::SetChildren { hotkey, netuid, children: vec![] }),
        (
            "set-childkey-take --netuid 1 -H //val-a --take 18%",
            Call::SetChildkeyTake { hotkey, netuid, take: 11_796 },
        ),
        ("set-auto-parent off -H //val-a", Call::SetAutoParentDelegationEnabled { hotkey, enabled: false }),
    ]);
}

#[test]
fn claims_and_locks() {
    let (hotkey, netuid) = (account("//val-a"), 1);
    let kind = |claim_type| Call::SetRootClaimType { claim_type };
    become_calls([
        ("claim-root --netuids 2,1", Call::ClaimRoot { subnets: [1, 2].into() }),
        ("claim-root -u 1", Call::ClaimRoot { subnets: [1].into() }),
        ("claim-root -H //val-a", Call::ClaimRootWithHotkey { hotkey }),
        ("stake-into-basket -H //val-a --amount 2", Call::StakeIntoBasket { hotkey, amount: tao("2") }),
        ("set-root-claim-type swap", kind(RootClaimType::Swap)),
        ("set-root-claim-type keep", kind(RootClaimType::Keep)),
        (
            "set-root-claim-type keep --netuids 1,3",
            kind(RootClaimType::KeepSubnets { subnets: [1, 3].into() }),
        ),
        ("lock-stake 1 -H //val-a --amount 2.5", Call::LockStake { hotkey, netuid, amount: alpha("2.5") }),
        ("move-lock 1 --dest-hotkey //val-a", Call::MoveLock { destination_hotkey: hotkey, netuid }),
        ("set-lock-mode perpetual -u 1", Call::SetPerpetualLock { netuid, enabled: true }),
        ("set-lock-mode decaying --netuid 1", Call::SetPerpetualLock { netuid, enabled: false }),
        ("reject-locked-alpha on", Call::SetRejectLockedAlpha { enabled: true }),
    ]);
}

#[test]
fn subnets() {
    let (hotkey, netuid) = (account("//val-a"), 1);
    let named = SubnetIdentity {
        subnet_name: "tour".into(),
        subnet_url: "https://tour.example".into(),
        ..SubnetIdentity::default()
    };
    let count = Param::by_name("mechanism_count").expect("a parameter").id;
    become_calls([
        ("register-network -H //val-a", Call::RegisterNetwork { hotkey }),
        (
            "register-network -H //val-a --name tour --subnet-url https://tour.example",
            Call::RegisterNetworkWithIdentity { hotkey, identity: Some(named.clone().into()) },
        ),
        ("start-call 1", Call::StartCall { netuid }),
        (
            "set-subnet-identity 1 --subnet-name tour --subnet-url https://tour.example",
            Call::SetSubnetIdentity { netuid, identity: named.into() },
        ),
        ("update-symbol 1 --symbol β", Call::UpdateSymbol { netuid, symbol: "β".into() }),
        ("set-owner-hotkey 1 -H //val-a", Call::SetOwnerHotkey { netuid, hotkey }),
        ("trim-subnet 1 --max 64", Call::TrimSubnet { netuid, max_n: 64 }),
        ("trigger-epoch -u 1", Call::TriggerEpoch { netuid }),
        ("set-mechanism-count 1 --count 2", Call::SetParam { netuid: Some(1), param: count, value: 2 }),
        (
            "set-mechanism-split 1 --parts .75,.25",
            Call::SetMechanismSplit { netuid, split: Some(vec![49_152, 16_383]) },
        ),
        ("set-mechanism-split 1 --even", Call::SetMechanismSplit { netuid, split: None }),
        ("dissolve-network 1", Call::DissolveNetwork { netuid }),
        ("root-register -H //val-a", Call::RootRegister { hotkey }),
    ]);
}

#[test]
fn what_keys_publish() {
    let netuid = 1;
    let (uids, values) = (vec![0, 3], vec![65_535, 32_768]);
    let axon = AxonInfo { version: 0, ip: 0x7f00_0001, port: 8_091, ip_type: 4, protocol: 2 };
    let fields = vec![
        Field::Raw(b"repo".into()),
        Field::Raw(vec![1, 255]),
        Field::Hash(Hash([0xab; 32])),
        Field::ResetBonds,
    ];
    let commitment =
        format!("set-commitment 1 --data repo --hex 0x01ff --hash {} --reset-bonds", "ab".repeat(32));
    let identity =
        Identity { name: "alice".into(), github_repo: "https://code.example".into(), ..Identity::default() };
    become_calls([
        ("serve-axon 1 --ip 127.0.0.1 --port 8091 --protocol 2", Call::ServeAxon { netuid, axon }),
        (
            "serve-axon 1 --ip 127.0.0.1 --port 8091 --protocol 2 --certificate 0x01ff",
            Call::ServeAxonTls { netuid, axon, certificate: vec![1, 255] },
        ),
        (
            "serve-prometheus 1 --ip ::1 --port 9100 --version 3",
            Call::ServePrometheus {
                netuid,
                prometheus: PrometheusInfo { version: 3, ip: 1, port: 9_100, ip_type: 6 },
            },
        ),
        (&commitment, Call::SetCommitment { netuid, fields }),
        ("set-commitment 1", Call::SetCommitment { netuid, fields: vec![] }),
        (
            "set-identity --name alice --github https://code.example",
            Call::SetIdentity { identity: identity.into() },
        ),
        (
            "set-weights 1 --uids 0,3 --weights 1,.5 --version-key 7",
            Call::SetWeights { netuid, uids: uids.clone(), values: values.clone(), version_key: 7 },
        ),
        (
            "set-weights 1 --mechid 1 --uids 0,3 --weights 1,.5",
            Call::SetMechanismWeights { netuid, mechanism: 1, uids, values, version_key: 0 },
        ),
    ]);
}

#[test]
fn swaps_and_governance() {
    let (hotkey, new_hotkey) = (account("//val-a"), account("//new"));
    let (old_coldkey, new_coldkey) = (account("//Bob"), account("//Dave"));
    let param = Param::by_name("tempo").expect("a parameter").id;
    let authorities =
        vec![Authority { id: account("//Alice"), power: 1 }, Authority { id: account("//Bob"), power: 3 }];
    become_calls([
        ("swap-hotkey -H //val-a --new-hotkey //new", Call::SwapHotkey { hotkey, new_hotkey, netuid: None }),
        (
            "swap-hotkey -H //val-a --new-hotkey //new -u 1 --keep-stake",
            Call::SwapHotkeyV2 { hotkey, new_hotkey, netuid: Some(1), keep_stake: true },
        ),
        (
            "announce-coldkey-swap //Dave",
            Call::AnnounceColdkeySwap { new_coldkey_hash: coldkey_hash(&new_coldkey) },
        ),
        ("swap-coldkey-announced //Dave", Call::SwapColdkeyAnnounced { new_coldkey }),
        ("dispute-coldkey-swap", Call::DisputeColdkeySwap),
        ("clear-coldkey-swap", Call::ClearColdkeySwapAnnouncement),
        ("swap-coldkey-now //Dave", Call::SwapColdkeyNow { new_coldkey }),
        ("allow-coldkey-swap-from //Bob", Call::AllowColdkeySwapFrom { source_coldkey: Some(old_coldkey) }),
        ("allow-coldkey-swap-from", Call::AllowColdkeySwapFrom { source_coldkey: None }),
        ("accept-coldkey-swap //Bob", Call::AcceptColdkeySwap { old_coldkey }),
        ("reset-coldkey-swap //Bob", Call::ResetColdkeySwap { coldkey: old_coldkey }),
        (
            "swap-coldkey --old-coldkey //Bob --new-coldkey //Dave",
            Call::SwapColdkey { old_coldkey, new_coldkey },
        ),
        ("set-param tempo 20 -u 1", Call::SetParam { netuid: Some(1), param, value: 20 }),
        ("set-authorities --authority //Alice --authority //Bob=3", Call::SetAuthorities { authorities }),
        ("set-consensus-mode stake", Call::SetConsensusMode { mode: ConsensusMode::Stake }),
        ("join-authorities -H //val-a", Call::JoinAuthorities { hotkey }),
        ("leave-authorities", Call::LeaveAuthorities { hotkey: signer() }),
        ("unjail-authority -H //val-a", Call::UnjailAuthority { authority: hotkey }),
    ]);
}

#[test]
fn development_calls() {
    let amount = tao("1.5");
    become_calls([("dev-fund //Bob 1.5", Call::DevFund { account: account("//Bob"), amount })]);
    let Ok(Call::DevSetParam { netuid: Some(1), value: 20, .. }) = call("dev-set-param 1 tempo 20") else {
        panic!("expected a call that sets a subnet parameter")
    };
    assert_eq!(call("dev-set-param tempo 20 -u 1"), call("dev-set-param 1 tempo 20"));
    let Ok(Call::DevSetParam { netuid: None, .. }) = call("dev-set-param network tx-rate-limit 3") else {
        panic!("expected a call that sets a network parameter")
    };
}

#[test]
fn the_transaction_of_another_account_is_read_like_any_other() {
    let commands = chain_commands();
    let inner = |text: &str| {
        let words: Vec<String> = text.split_whitespace().map(str::to_owned).collect();
        inner_line(&commands, &words, &Names::new(&[]))
            .map(|line| line.subcommand().and_then(|(_, tx)| tx.subcommand_name().map(str::to_owned)))
    };
    assert_eq!(inner("transfer --to //Eve --amount 1"), Ok(Some("transfer".into())));
    assert_eq!(inner("set_param tempo 20 -u 1"), Ok(Some("set-param".into())));
    let unknown = inner("fly").expect_err("no such transaction");
    assert!(unknown.sentence.contains("fly") && unknown.remedy.contains("taonet tx"), "{unknown:?}");
    assert!(inner("transfer --to //Eve").is_err(), "a transfer needs an amount");
    for option in ["--dry-run", "--no-wait", "--tip 1", "--key //Eve", "-k //Eve"] {
        let misplaced = inner(&format!("transfer --to //Eve --amount 1 {option}"));
        assert!(misplaced.expect_err(option).remedy.contains("before the `--`"), "{option}");
    }
}

#[test]
fn invalid_arguments_are_errors() {
    for (words, error) in [
        ("set-weights 1 --uids 0,1 --weights .5", "--uids and --weights differ in length: 2 and 1"),
        (
            "set-children 1 --children //a,//b --proportions 1",
            "--children and --proportions differ in length: 2 and 1",
        ),
        ("set-mechanism-split 1 --parts 0,0", "all parts are 0"),
        (
            "set-root-claim-type swap --netuids 1",
            "--netuids cannot be used with `swap`, which sells all dividends",
        ),
        ("set-param tempo 20", "`tempo` is a per-subnet parameter"),
        (
            "set-param tempo often -u 1",
            "invalid value `often` for `tempo`: expected a whole number of blocks",
        ),
        ("set-param no-such 1 -u 1", "unknown parameter `no_such`"),
        ("dev-set-param 70000 tempo 20", "invalid subnet `70000`"),
        ("dev-set-param network tempo 20", "`tempo` is a per-subnet parameter"),
    ] {
        assert_eq!(call(words).expect_err(words).sentence, error);
    }
}

#[test]
fn a_score_is_a_non_negative_number() {
    assert!(score("-1").is_err() && score("nan").is_err() && score("many").is_err());
    assert_eq!(score(".5"), Ok(0.5));
}

#[test]
fn scores_are_scaled_to_the_best_one() {
    for (weights, expected) in
        [(".5,.5,0", [65_535, 65_535, 0]), ("1,0,4", [16_384, 0, 65_535]), ("0,0,0", [0; 3])]
    {
        let Ok(Call::SetWeights { values, .. }) =
            call(&format!("set-weights 1 --uids 0,1,2 --weights {weights}"))
        else {
            panic!("expected a `SetWeights` call")
        };
        assert_eq!(values, expected);
    }
}

#[test]
fn a_part_is_a_decimal_or_a_percentage_and_rounded_down() {
    let part = |text: &str| text.parse::<Fraction>();
    assert_eq!(part("0.18").map(Fraction::of_u16), Ok(11_796));
    assert_eq!(part("18%").map(Fraction::of_u16), Ok(11_796));
    assert_eq!(part("1").map(|part| part.of(u64::MAX)), Ok(u64::MAX));
    assert_eq!(part("0.5").map(|part| part.of(u64::MAX)), Ok(u64::MAX / 2));
    assert_eq!(part("0").map(Fraction::of_u16), Ok(0));
    for text in ["1.01", "101%", "-0.1", "half", "%", ""] {
        assert!(part(text).is_err(), "{text}");
    }
}

#[test]
fn divided_parts_sum_to_the_whole() {
    let divided = |text: &str| {
        let parts: Vec<Fraction> = text.split(',').map(|part| part.parse().expect("a part")).collect();
        divide(&parts, 65_535)
    };
    assert_eq!(divided(".5,.5"), Some(vec![32_768, 32_767]));
    assert_eq!(divided("0,1"), Some(vec![0, 65_535]));
    assert_eq!(divided("0.1,0.2,0.1"), Some(vec![16_384, 32_768, 16_383]));
    assert_eq!(divided("0,0"), None);
}

#[test]
fn a_take_is_raised_or_lowered() {
    let (hotkey, take) = (account("//val-a"), 5_898);
    assert_eq!(change_take(hotkey, Some(11_796), take), Call::DecreaseTake { hotkey, take });
    assert_eq!(change_take(hotkey, Some(100), take), Call::IncreaseTake { hotkey, take });
    assert_eq!(change_take(hotkey, None, take), Call::IncreaseTake { hotkey, take });
}

#[test]
fn a_commit_is_revealed_from_its_file_or_from_arguments() {
    let words = |mechanism| {
        format!("1 --mechanism {mechanism} --uids 0,3 --weights 1,.5 --version-key 7 --salt 1,2,3")
    };
    let commit = |mechanism| {
        let commit: Commit = arguments(&format!("commit-weights {}", words(mechanism)));
        commit.secret(signer(), &[0; 32])
    };
    let secret = commit(1).expect("a secret");
    let reveal: RevealArgs = arguments(&format!("reveal-weights {}", words(1)));
    assert_eq!(reveal.secret(signer()), Some(Ok(secret.clone())));
    assert_ne!(commit(0).expect("a secret").hash, secret.hash, "the mechanism is part of the hash");
    assert!(commit(200).is_err(), "no subnet can have mechanism 200");
    let reveal = taonet_chain::Reveal {
        uids: vec![0, 3],
        values: vec![65_535, 32_768],
        salt: vec![1, 2, 3],
        version_key: 7,
    };
    assert_eq!(Secret::into_reveal(secret.clone()), reveal);
    assert_eq!(secret.into_call(), Call::RevealWeights { netuid: 1, mechanism: 1, reveal });
}

#[test]
fn a_salt_is_random() {
    let salt = |entropy| {
        let commit: Commit = arguments("commit-weights 1 --uids 0 --weights 1");
        commit.secret(signer(), &entropy).expect("a secret").salt
    };
    assert_eq!(salt([1; 32]), [257; 8]);
    assert_ne!(salt([1; 32]), salt([2; 32]));
    assert!(arguments::<RevealArgs>("reveal-weights 1").secret(signer()).is_none());
}

#[test]
fn only_commits_of_the_current_epoch_are_due() {
    let commit =
        |epoch, byte| proto::HashCommit { epoch, hash: Hash([byte; 32]).to_string(), ..Default::default() };
    let at = |epoch, by_hash| proto::Commits { epoch, reveal_period: 2, by_hash, ..Default::default() };
    let by_hash = vec![commit(3, 1), commit(5, 2), commit(5, 3), commit(6, 4)];
    assert_eq!(due(&at(7, by_hash.clone())), Ok(vec![Hash([2; 32]), Hash([3; 32])]));
    let early = due(&at(4, by_hash.clone())).expect_err("too early");
    assert_eq!(early.sentence, "the next commit can be revealed in epoch 5; the current epoch is 4");
    assert_eq!(due(&at(90, by_hash)).expect_err("all commits have expired").name, "ExpiredWeightCommit");
}

#[test]
fn timelocked_weights_open_at_their_round_and_not_before() {
    let genesis = Hash([5; 32]);
    for (more, opens_at) in [("", 40), (" --round 50", 50)] {
        let words = format!("commit-timelocked 1 --uids 0,3 --weights 1,.5 --version-key 7{more}");
        let call = arguments::<Timelocked>(&words).encrypt(signer(), &genesis, 40, &[6; 32]);
        let Ok(Call::CommitTimelockedWeights { netuid: 1, mechanism: 0, commit, round, version: 4 }) = call
        else {
            panic!("{call:?}")
        };
        assert_eq!(round, opens_at);
        let open = |height| LocalBeacon { genesis, height }.open(round, &commit);
        assert_eq!(open(opens_at - 1), Opened::NotYet);
        let Opened::Bytes(bytes) = open(opens_at) else { panic!("the commit is still locked") };
        let payload = WeightsPayload {
            hotkey: Some(signer().0),
            uids: vec![0, 3],
            values: vec![65_535, 32_768],
            version_key: 7,
        };
        assert_eq!(WeightsPayload::decode(&bytes), Some(payload));
    }
}

#[test]
fn the_shown_price_is_the_limit_of_a_registration() {
    let (hotkey, netuid) = (account("//val-a"), 1);
    let call =
        |words| arguments::<Register>(words).at(signer(), Tao::whole(3), &Names::new(&[])).expect("a call");
    let within = |limit| Call::RegisterLimit { netuid, hotkey, limit: Tao::whole(limit) };
    assert_eq!(call("burned-register 1 -H //val-a"), within(3));
    assert_eq!(call("burned-register 1 -H //val-a --limit-price 2"), within(2));
    assert_eq!(call("burned-register 0 -H //val-a"), Call::RootRegister { hotkey });
}

#[test]
fn a_solution_becomes_a_registration() {
    let solution = Solution { block_number: 9, nonce: 77, seal: [3; 32] };
    let call =
        |words| arguments::<RegisterPow>(words).with(signer(), &solution, &Names::new(&[])).expect("a call");
    let expected =
        |coldkey| Call::Register { netuid: 1, block_number: 9, nonce: 77, work: Hash([3; 32]), coldkey };
    assert_eq!(call("register 1 --coldkey //Bob --threads 2"), expected(account("//Bob")));
    assert_eq!(call("register --netuid 1"), expected(signer()));
}

#[test]
fn collateral_and_null_consensus() {
    let (netuid, hotkey) = (1, account("//m1"));
    become_calls([
        (
            "set-min-collateral -u 1 --hotkey //m1 --amount 2.5",
            Call::SetMinCollateral { netuid, hotkey, min_locked: alpha("2.5") },
        ),
        ("trim-null -u 1 --target 256", Call::TrimNullUids { netuid, target: 256 }),
    ]);
}
