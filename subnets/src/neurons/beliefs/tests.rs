//! Reading beliefs and questions. `tests/statistics` measures the quality of the methods.

use proptest::prelude::*;

use super::subnets::BUILT_IN;
use super::*;
use crate::neurons::registry::AnyTask;

#[test]
fn shares_are_any_numbers_that_are_not_negative() {
    let read = |json: &str| serde_json::from_str::<Belief>(json).ok().map(|belief| belief.share("a"));
    let table = [
        (r#"{"a":80,"b":20}"#, Some(52_428)),
        (r#"{"a":0.8,"b":0.2}"#, Some(52_428)),
        (r#"{"a":8e-7,"b":2E-7,"c":1e-300}"#, Some(52_428)),
        (r#"{"a":0}"#, Some(0)),
        (r#"{"a":-1}"#, None),
        (r#"{"a":1e300}"#, None),
        (r#"{"a":"much"}"#, None),
    ];
    for (json, share) in table {
        assert_eq!(read(json), share, "{json}");
    }
}

#[test]
fn own_questions_are_checked() {
    let picture = "0".repeat(64);
    let table = [
        ("see", format!("\u{feff}7 {picture}\r\n\r\n"), true),
        ("see", format!("seven {picture}"), false),
        ("see", "7 00ff".to_owned(), false),
        ("text", "Alice looked at the Queen.".to_owned(), true),
        ("text", "Quux zork blorb".to_owned(), false),
        ("capitals", "Paris the capital of France".to_owned(), true),
        ("capitals", "Paris".to_owned(), false),
        ("capitals", format!("Paris {}", "x".repeat(1_000)), false),
        ("capitals", String::new(), false),
    ];
    for (name, questions, is_valid) in table {
        assert_eq!(AnyTask::of_subnet(name, Some(&questions)).is_ok(), is_valid, "{name}: {questions}");
    }
}

#[test]
fn the_wrong_options_of_own_questions_depend_on_the_whole_file() {
    let round = |file| AnyTask::of_subnet("text", Some(file)).expect("a task").judge("").forward(0);
    assert_ne!(round("said the queen"), round("said the queen\nsecret"));
}

#[test]
fn no_input_makes_a_method_panic() {
    let inputs =
        ["", " ", "___", "é___é ___", &"f".repeat(30), &"f".repeat(64), &"0".repeat(104), &"é".repeat(32)];
    let challenge = json!(inputs.map(|input| json!({ "input": input }))).to_string();
    for subnet in BUILT_IN {
        let task = AnyTask::of_subnet(subnet.name, None).expect("a task");
        for mut miner in task.methods().filter_map(|method| task.miner(method)) {
            assert!(miner.orders(&challenge).is_ok());
            assert!(miner.answer(&challenge, &[Some(r#"[{"x":1}]"#.into()), Some("{".into())]).is_ok());
        }
    }
}

proptest! {
    #[test]
    fn a_belief_is_whole_and_survives_json(weights in prop::collection::vec(("[a-z]", 1..u64::MAX), 1..40)) {
        let belief = Belief::new(weights.iter().map(|(guess, weight)| (guess.as_str(), *weight)));
        prop_assert_eq!(belief.shares().map(|(_, share)| share).sum::<u64>(), WHOLE);
        prop_assert!(belief.loss("a") <= 2 * WHOLE);
        let answer = vec![belief];
        prop_assert_eq!(Beliefs::read_answer(&Beliefs::write_answer(&answer)), Ok(answer));
    }
}
