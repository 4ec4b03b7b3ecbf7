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

#[test]
fn words_keep_only_the_apostrophes_inside_them() {
    assert_eq!(Vec::from_iter(words("'I don't,' said -- Alice")), ["I", "don't", "said", "Alice"]);
}

#[test]
fn a_belief_keeps_its_16_heaviest_guesses_but_a_mean_keeps_all() {
    let guesses = Vec::from_iter((1..=17).map(|weight: u64| (weight.to_string(), weight)));
    let belief = Belief::new(guesses.iter().map(|(guess, weight)| (guess.as_str(), *weight)));
    assert_eq!(belief.shares().count(), 16);
    assert_eq!(belief.share("1"), 0);

    assert_eq!(Belief::mean([(&belief, 1), (&Belief::sure("1"), 1)]).shares().count(), 17);
}

#[test]
fn a_guess_is_dropped_if_its_share_rounds_to_zero() {
    assert_eq!(Vec::from_iter(Belief::new([("a", 65_534), ("b", 1)]).shares()), [("a", 65_534), ("b", 1)]);
    assert_eq!(Belief::new([("a", 65_535), ("b", 1)]), Belief::sure("a"));
}

#[test]
fn the_loss_is_0_if_right_1_without_a_guess_and_2_if_wrong() {
    let beliefs = [Belief::sure("a"), Belief::default(), Belief::sure("b")];
    assert_eq!(beliefs.map(|belief| belief.loss("a")), [0, WHOLE, 2 * WHOLE]);
}

#[test]
fn a_product_counts_each_guess_once_and_adds_64_to_each_share() {
    let unsure = Belief::new([("a", 1), ("b", 2)]);
    let expected = Belief::new([("a", (65_535 + 64) * (21_845 + 64)), ("b", 64 * (43_690 + 64))]);
    assert_eq!(Belief::sure("a").product(&unsure), expected);
}

#[test]
fn a_weight_is_rounded_down_to_billionths_and_must_fit_into_64_bits() {
    let table = [
        ("9e-10", Some(0)),
        ("1e-9", Some(1)),
        ("18446744073", Some(18_446_744_073_000_000_000)),
        ("18446744074", None),
    ];
    for (json, expected) in table {
        assert_eq!(billionths(&json.parse().expect("a number")), expected, "{json}");
    }
}

#[test]
fn challenges_and_answers_have_at_most_64_entries() {
    for (count, is_valid) in [(64, true), (65, false)] {
        let questions = json!(vec![json!({ "input": "" }); count]).to_string();
        assert_eq!(Beliefs::read_challenge(&questions).is_ok(), is_valid, "{count} questions");

        let beliefs = json!(vec![json!({}); count]).to_string();
        assert_eq!(Beliefs::read_answer(&beliefs).is_ok(), is_valid, "{count} beliefs");
    }
}

/// A judge that asks only the first question of its test set. The questions have these options and right answers.
/// The simplest miner gives the same belief for all of them.
fn judge(options: &[&str], truths: &[&str], simplest: Belief) -> Judge {
    let question =
        Question { input: String::new(), options: options.iter().map(|&option| option.into()).collect() };
    let examples = truths.iter().map(|&truth| Example { question: question.clone(), truth: truth.into() });
    Judge::new(examples.collect(), &Model::new(move |_| simplest.clone()), 1).expect("a question")
}

#[test]
fn the_baseline_is_the_best_of_the_simplest_miner_an_even_guess_and_no_answer() {
    // A perfect miner scores `baseline's loss / (2 * simplest miner's loss)`, which is given in eighths.
    let table: [(&[&str], Belief, u64); 4] = [
        (&["a", "b"], Belief::new([("a", 3), ("b", 1)]), 4), // the simplest miner does best
        (&["a", "b"], Belief::sure("b"), 1),                 // it has the loss 2, and an even guess 1/2
        (&["b"], Belief::sure("b"), 2),                      // both have the loss 2, and no answer 1
        (&["a", "b"], Belief::sure("a"), 0),                 // nobody can do better than the simplest miner
    ];
    for (options, simplest, eighths) in table {
        let verdict = judge(options, &["a"], simplest).verdict(&[Belief::sure("a")]);
        assert!(u64::from(verdict.score.0).abs_diff(WHOLE * eighths / 8) <= 1, "{verdict:?}");
    }
}

#[test]
fn a_score_is_from_0_to_1() {
    // The simplest miner fails only the question that is asked. Its mean loss is 1/4, so a right answer earns 2.
    let judge = judge(&[], &["a", "b", "b", "b", "b", "b", "b", "b"], Belief::sure("b"));
    let table = [
        (vec![Belief::sure("a")], Score::MAX, "1 of 1 right, loss 0.000, baseline 1.000"),
        (vec![], Score::ZERO, "0 of 1 right, loss 1.000, baseline 1.000"),
        (vec![Belief::sure("b")], Score::ZERO, "0 of 1 right, loss 2.000, baseline 1.000"),
    ];
    for (beliefs, score, why) in table {
        assert_eq!(judge.verdict(&beliefs), Verdict::new(score, why));
    }
}
