//! Tests tools that must follow the chain's tables of calls, events and parameters.

use crate::support::home::{Home, refused, run, said};
use taonet_api::proto::{Parameter, Parameters};
use taonet_chain::{
    Call, Event,
    params::{ParamId, rules::Payout},
};
use taonet_simulator::harness::{MinerSpec, NetworkSpec, Sim, SubnetSpec, ValidatorSpec};

#[test]
fn every_way_to_move_stake_blames_collateral() {
    let home = Home::new();
    run(&home, "up -d --bare --no-sync --nodes 1 --blocks instant");
    run(&home, "subnets register -u 1 -k //Eve -H //hk -y");
    run(&home, "collateral add -u 1 -k //Eve -H //hk --amount 10 -y");

    let transfer = "stake transfer -u 1 -k //Eve -H //hk --dest //Bob --amount 5 -y";
    refused(&home, transfer, "collateral. The hotkey must earn");
    refused(&home, &format!("{transfer} --dest-hotkey val-a"), "collateral. The hotkey must earn");
}

#[test]
fn a_filter_that_can_match_nothing_is_refused() {
    let home = Home::new();
    home.up(&["--bare"]);
    run(&home, "dev mine 1");

    for (line, reason) in [
        ("query events --block 1 --name EpochRan --name Trasnfer", "Did you mean `Transfer`?"),
        ("query events --from 2 --to 1", "--from is after --to"),
        ("query events --to 1", "Add --from"),
        ("calls //Alice --since 2 --until 1", "--since is after --until"),
    ] {
        let output = home.taonet(&Vec::from_iter(line.split(' ')));
        let text = said(&output);
        assert!(!output.status.success() && text.contains(reason), "{line}: {text}");
    }

    let known = ["query", "events", "--block", "1", "--name", "EpochRan", "--name", "KappaSet"];
    assert!(home.taonet(&known).status.success());
}

#[test]
fn the_harness_signs_a_batch_of_weights_with_the_hotkey() {
    let subnet = SubnetSpec::named("tour")
        .validator(ValidatorSpec::new("judge", 6_000))
        .miner(MinerSpec::new("m1", "two-opt"));
    let setup = NetworkSpec { subnets: vec![subnet], ..NetworkSpec::default() };
    let mut sim = Sim::new(setup, &Default::default()).expect("a valid network");

    let call = Call::BatchSetWeights { netuids: vec![1], weights: vec![vec![(1, 7)]], version_keys: vec![0] };
    let events = sim.submit("judge", call).expect("executed").events;
    assert!(events.iter().any(|event| matches!(event, Event::WeightsSet { .. })), "{events:?}");
}

#[test]
fn a_parameter_that_is_missing_or_of_another_type_gets_no_default() {
    let sent = [
        (ParamId::commit_reveal_enabled, "true"),
        (ParamId::difficulty, "70000"),
        (ParamId::payout_rule, "fair"),
        (ParamId::reveal_period, "soon"),
    ];
    let parameters =
        sent.map(|(id, text)| Parameter { number: id.0.into(), value: text.into(), ..Parameter::default() });
    let all = Parameters { parameters: parameters.into(), ..Parameters::default() };

    assert_eq!(all.value(ParamId::commit_reveal_enabled).ok(), Some(true));
    assert_eq!(all.value(ParamId::difficulty).ok(), Some(70_000_u64));
    assert_eq!(all.value(ParamId::payout_rule).ok(), Some(Payout::Fair));
    assert_eq!(all.optional::<u16>(ParamId::tempo).ok(), Some(None));

    for id in sent.map(|(id, _)| id).into_iter().chain([ParamId::tempo]) {
        let error = all.value::<u16>(id).expect_err("not a u16");
        assert!(error.sentence.contains(id.name()), "{error}");
    }
}
