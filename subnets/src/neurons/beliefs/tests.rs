//! The measured quality of the methods, and the properties of the score.

use proptest::prelude::*;

use super::subnets::{BUILT_IN, BuiltIn};
use super::*;
use crate::neurons::registry::AnyTask;

fn subnet(name: &str) -> &'static BuiltIn {
    BuiltIn::named(name).expect("a built-in subnet")
}

/// Returns the fraction of correct answers and the mean loss.
fn measure(test_set: &[Example], mut answer: impl FnMut(&Question) -> Belief) -> (f64, f64) {
    let (mut right, mut loss) = (0, 0);
    for Example { question, truth } in test_set {
        let belief = answer(question);
        right += u32::from(belief.best() == Some(truth));
        loss += belief.loss(truth);
    }
    (f64::from(right) / test_set.len() as f64, loss as f64 / test_set.len() as f64)
}

#[test]
fn the_methods_are_as_good_as_their_table_says() {
    let table = [
        ("text", [(0.15, 0.0), (0.36, 0.22), (0.53, 0.41)]),
        ("hear", [(0.79, 0.0), (0.93, 0.68), (0.98, 0.87)]),
        ("see", [(0.89, 0.0), (0.96, 0.60), (0.98, 0.84)]),
        ("health", [(0.94, 0.0), (0.98, 0.53), (0.97, 0.42)]),
    ];
    for (name, expected) in table {
        let (test_set, models) = (subnet(name).test_set(), subnet(name).models());
        let measured: Vec<_> =
            models.iter().map(|model| measure(&test_set, |one| model.answer(one))).collect();
        for ((right, loss), expected) in measured.iter().zip(expected) {
            let skill = 1.0 - loss / measured[0].1;
            let is_close = (right - expected.0).abs() < 0.02 && (skill - expected.1).abs() < 0.02;
            assert!(is_close, "{name}: {right} / {skill} instead of {expected:?}");
        }
    }
}

#[test]
fn honest_beliefs_score_more_than_bolder_and_more_timid_ones() {
    let reports: [fn(&Belief) -> Belief; 3] = [
        Belief::clone,
        |belief| belief.best().map(Belief::sure).unwrap_or_default(),
        |belief| Belief::new(belief.shares().map(|(guess, share)| (guess, share.isqrt()))),
    ];
    for name in ["see", "hear"] {
        let (test_set, mut models) = (subnet(name).test_set(), subnet(name).models());
        let mut judge = Judge::new(test_set, &models[0], MAX_QUESTIONS).expect("a test set");
        for model in &mut models[1..] {
            let mut sums = [0; 3];
            for seed in 0..100 {
                let questions = judge.forward(seed);
                let beliefs = model.forward(&questions);
                let answers = reports.map(|report| Some(beliefs.iter().map(report).collect()));
                let verdicts = judge.score(&questions, &answers);
                sums.iter_mut().zip(verdicts).for_each(|(sum, verdict)| *sum += u64::from(verdict.score.0));
            }
            assert!(sums[0] > sums[1].max(sums[2]), "{name}: {sums:?}");
        }
    }
}

#[test]
fn the_baseline_and_silence_score_nothing_and_every_listed_method_exists() {
    for subnet in BUILT_IN {
        let task = AnyTask::of_subnet(subnet.name, None).expect("a task");
        let mut listed = subnet.methods.to_vec();
        listed.sort_unstable();
        assert_eq!((task.methods().collect::<Vec<_>>(), task.default_method()), (listed, subnet.methods[2]));
        let (mut judge, mut baseline) = (task.judge(""), task.miner(subnet.methods[0]).expect("a method"));
        for seed in 0..10 {
            let challenge = judge.forward(seed);
            let answers = [baseline.answer(&challenge, &[]).ok(), Some("[]".to_owned()), None];
            let scores: Vec<u16> = judge.score(&challenge, &answers).iter().map(|one| one.score.0).collect();
            assert_eq!(scores, [0, 0, 0], "{}", subnet.name);
        }
    }
}

#[test]
fn an_even_guess_scores_nothing_on_any_subnet() {
    for subnet in BUILT_IN {
        let mut judge = AnyTask::of_subnet(subnet.name, None).expect("a task").judge("");
        for seed in 0..50 {
            let challenge = judge.forward(seed);
            let guess = |question: Question| {
                let probability = 1.0 / question.options.len() as f64;
                BTreeMap::from_iter(question.options.into_iter().map(|option| (option, probability)))
            };
            let questions = Beliefs::read_challenge(&challenge).expect("questions");
            let answer = json!(Vec::from_iter(questions.into_iter().map(guess))).to_string();

            let verdict = judge.score(&challenge, &[Some(answer)]).remove(0);
            assert!(verdict.score.0 == 0 && verdict.why.contains("loss 0."), "{}: {verdict:?}", subnet.name);
        }
    }
}

#[test]
fn picture_and_sound_together_are_misread_three_times_less_often() {
    let answers = |name: &str, method: usize| -> Vec<(Belief, String)> {
        let model = subnet(name).models().swap_remove(method);
        subnet(name).test_set().into_iter().map(|one| (model.answer(&one.question), one.truth)).collect()
    };
    for (method, factor) in [(0, 3.0), (1, 3.0), (2, 2.5)] {
        let (sounds, mut wrong) = (answers("hear", method), [0; 3]);
        for (seen, truth) in answers("see", method) {
            for (heard, _) in sounds.iter().filter(|(_, digit)| *digit == truth) {
                for (wrong, belief) in wrong.iter_mut().zip([&seen, heard, &seen.product(heard)]) {
                    *wrong += u32::from(belief.best() != Some(&truth));
                }
            }
        }
        assert!(f64::from(wrong[0].min(wrong[1])) > factor * f64::from(wrong[2]), "{method}: {wrong:?}");
    }
}

#[test]
fn a_student_learns_from_what_it_buys() {
    let task = AnyTask::of_subnet("see", None).expect("a task");
    let [mut student, mut teacher] = ["student", "nearest"].map(|name| task.miner(name).expect("a method"));
    let mut right_after = |purchases: usize| {
        for _ in 0..purchases {
            let order = student.orders("[]").expect("a challenge").remove(0);
            student.answer("[]", &[teacher.answer(&order.challenge, &[]).ok()]).expect("an answer");
        }
        let answer = |question: &Question| {
            let answer = student.answer(&json!([question]).to_string(), &[]).expect("an answer");
            Beliefs::read_answer(&answer).expect("beliefs").remove(0)
        };
        measure(&subnet("see").test_set(), answer).0
    };
    let (before, after) = (right_after(0), right_after(25));
    assert!(before < 0.7 && after > 0.93, "{before} {after}");
}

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
