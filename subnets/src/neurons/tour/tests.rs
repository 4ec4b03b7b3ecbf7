//! The methods, the score, and the JSON form of tours.

use proptest::prelude::*;

use super::*;

#[test]
fn wrong_answers_get_no_score_and_a_reason() {
    let challenge = Challenge::draw(1, 5);
    let table: [(Option<Answer>, &str); 5] = [
        (None, "no answer"),
        (Some(vec![]), "the tour has 0 points instead of 5"),
        (Some(vec![0, 1, 2, 3, 4, 0]), "the tour has 6 points instead of 5"),
        (Some(vec![0, 1, 2, 3, 3]), "point 3 is visited twice"),
        (Some(vec![0, 1, 2, 3, 5]), "point 5 does not exist"),
    ];
    let answers: Vec<_> = table.iter().map(|(answer, _)| answer.clone()).collect();
    for (verdict, (answer, why)) in Judge.score(&challenge, &answers).iter().zip(&table) {
        assert_eq!((verdict.score, verdict.why.as_str()), (Score::ZERO, *why), "{answer:?}");
    }
}

#[test]
fn a_miner_that_beats_the_reference_sets_the_standard() {
    let challenge = Challenge::draw(1, POINTS);
    let tour = Method::OrOpt.tour(&challenge);
    let length = challenge.length(&tour);
    let verdicts = judge(&challenge, length * 2, &[Some(tour)]);
    assert_eq!(verdicts[0].score, Score::MAX);
    let alone = judge(&challenge, length, &[Some(Method::Sweep.tour(&challenge))]);
    assert!(alone[0].score < Score::MAX, "a lone miner is compared with the validator's own tour");
}

#[test]
fn the_number_of_points_is_limited() {
    let place = Point { x: 1, y: 1 };
    for (count, is_valid) in [(3, false), (4, true), (256, true), (257, false)] {
        assert_eq!(Challenge::new(vec![place; count]).is_ok(), is_valid, "{count} points");
    }
    assert_eq!(Challenge::draw(1, 0).points.len(), MIN_POINTS);
    assert_eq!(Challenge::draw(1, 9_999).points.len(), MAX_POINTS);
}

#[test]
fn only_arrays_of_integers_are_valid_json() {
    assert_eq!(Tour::read_answer(" [ 1 ,2,\n65535 ] "), Ok(vec![1, 2, 65_535]));
    assert_eq!(Tour::read_answer("[]"), Ok(vec![]));
    let points = Tour::read_challenge("[[1, 2],[3,4],[5,6],[7,8]]").map(|challenge| challenge.points.len());
    assert_eq!(points, Ok(4));
    let wrong =
        ["", "[", "]", "[1,]", "[,1]", "[1 2]", "[1]]", "[65536]", "[-1]", "[1.5]", "[01]", "[[1]]", "1"];
    for text in wrong {
        assert!(Tour::read_answer(text).is_err(), "{text}");
    }
    let valid = "[1,2],[3,4],[5,6]";
    for text in ["[1]", "[1,2,3]", "[1,2", "[1,2],", "[1,2]]x", "[1,2]]\0", "{\"x\":1,\"y\":2}"] {
        assert!(Tour::read_challenge(&format!("[{valid},{text}]")).is_err(), "{text}");
    }
}

#[test]
fn long_answers_are_rejected() {
    assert!(Tour::read_answer(&Tour::write_answer(&vec![7; MAX_POINTS])).is_ok());
    assert!(Tour::read_answer(&Tour::write_answer(&vec![7; MAX_POINTS + 1])).is_err());
}

#[test]
fn longer_tours_earn_clearly_less() {
    let table = [
        (1_000, 65_535), // the best tour gets the full score
        (1_010, 60_516), // 1 % longer
        (1_050, 44_352), // 5 % longer: two thirds
        (1_100, 30_569), // 10 % longer: less than half
        (1_250, 10_994), // 25 % longer: a sixth
        (2_000, 255),    // twice as long: next to nothing
        (3_000, 9),      // three times as long: 65,535 / 3^8
        (3_001, 0),      // any longer: nothing
        (0, 65_535),     // shorter than the best: impossible, but the score stays in range
    ];
    for (length, expected) in table {
        assert_eq!(score(1_000, length), Score(expected), "length {length}");
    }
}

#[test]
fn no_length_overflows() {
    // An upper bound on a tour's length: the longest possible leg times the maximum number of points.
    let longest = 92_680 * MAX_POINTS as u64;
    assert_eq!(score(longest, longest), Score::MAX);
    assert_eq!(score(0, longest), Score::ZERO);
    assert_eq!(score(longest, 1), Score::MAX);
}

/// Compares the first outputs for the seed 1234567 with the generator's published test vector.
#[test]
fn the_generator_is_splitmix64() {
    let mut numbers = SplitMix64(1_234_567);
    let first: Vec<u64> = (0..3).map(|_| numbers.next()).collect();
    assert_eq!(first, [6_457_827_717_110_365_317, 3_203_168_211_198_807_973, 9_817_491_932_198_370_423]);
}

fn any_challenge() -> impl Strategy<Value = Challenge> {
    // A small range of coordinates makes equal points, equal distances and straight lines likely.
    let coordinate = prop_oneof![0u16..4, any::<u16>()];
    let point = (coordinate.clone(), coordinate).prop_map(|(x, y)| Point { x, y });
    prop::collection::vec(point, MIN_POINTS..40).prop_map(|points| Challenge::new(points).expect("in range"))
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(128))]

    #[test]
    fn every_method_visits_every_point_once(challenge in any_challenge()) {
        for method in Method::ALL {
            prop_assert_eq!(challenge.fault(&method.tour(&challenge)), None, "{:?}", method);
        }
    }

    #[test]
    fn improving_never_makes_longer(challenge in any_challenge()) {
        let length = |method: Method| challenge.length(&method.tour(&challenge));
        prop_assert!(length(Method::TwoOpt) <= length(Method::Nearest));
        prop_assert!(length(Method::OrOpt) <= length(Method::Nearest));
        prop_assert!(length(Method::OrOpt) <= length(Method::Greedy));
    }

    #[test]
    fn no_two_legs_cross_after_two_opt(challenge in any_challenge()) {
        let tour = Method::TwoOpt.tour(&challenge);
        let count = tour.len();
        for first in 0..count {
            for second in first + 2..count {
                let mut turned = tour.clone();
                turned[first + 1..=second].reverse();
                prop_assert!(challenge.length(&turned) >= challenge.length(&tour));
            }
        }
    }

    #[test]
    fn lengths_do_not_depend_on_start_or_direction(challenge in any_challenge(), by in 0usize..40) {
        let mut tour = Method::Sweep.tour(&challenge);
        let length = challenge.length(&tour);
        let count = tour.len();
        tour.rotate_left(by % count);
        tour.reverse();
        prop_assert_eq!(challenge.length(&tour), length);
    }

    #[test]
    fn challenges_and_answers_round_trip(challenge in any_challenge()) {
        let answer = Method::Nearest.tour(&challenge);
        prop_assert_eq!(Tour::read_challenge(&Tour::write_challenge(&challenge)), Ok(challenge));
        prop_assert_eq!(Tour::read_answer(&Tour::write_answer(&answer)), Ok(answer));
    }

    #[test]
    fn all_lists_of_integers_round_trip(answer in prop::collection::vec(any::<u16>(), 0..MAX_POINTS)) {
        prop_assert_eq!(Tour::read_answer(&Tour::write_answer(&answer)), Ok(answer));
    }

    #[test]
    fn any_text_can_be_read(text in "[\\[\\], 0-9a\\n]{0,40}") {
        let _ = (Tour::read_answer(&text), Tour::read_challenge(&text));
    }
}

#[test]
fn if_all_points_are_equal_every_tour_is_the_best() {
    let challenge = Challenge::new(vec![Point { x: 1, y: 1 }; 4]).expect("enough points");
    assert_eq!(Judge.score(&challenge, &[Some(vec![3, 1, 0, 2])])[0].score, Score::MAX);
    assert_eq!(challenge.length(&[]), 0);
}

#[test]
fn angles_count_counterclockwise_from_the_positive_x_axis() {
    let ascending = [(0, 0), (1, 0), (2, 0), (1, 1), (0, 1), (-1, 1), (-1, 0), (-1, -1), (0, -1), (1, -1)];
    for (i, &a) in ascending.iter().enumerate() {
        for (j, &b) in ascending.iter().enumerate() {
            assert_eq!(by_angle(a, b), i.cmp(&j), "{a:?} and {b:?}");
        }
    }
}

#[test]
fn a_piece_moves_to_the_first_best_position_and_is_reversed_only_if_that_is_shorter() {
    // Five points on a line, the tour whose first two points are the piece, and the tour after the move.
    let table = [
        ([0, 10, 20, 30, 40], [1, 2, 0, 3, 4], [0, 1, 2, 3, 4]),
        ([0, 10, 20, 30, 40], [1, 2, 4, 0, 3], [4, 2, 1, 0, 3]),
        ([0, 10, 10, 30, 40], [1, 2, 4, 0, 3], [4, 1, 2, 0, 3]),
        ([0, 10, 20, 30, 40], [1, 2, 3, 4, 0], [1, 2, 3, 4, 0]),
    ];
    for (line, before, after) in table {
        let distances = Distances::between(&line.map(|x| Point { x, y: 0 }));
        let mut tour = before.to_vec();
        assert_eq!(move_first_piece(&distances, &mut tour, 2), before != after);
        assert_eq!(tour, after, "{before:?} on {line:?}");
    }
}

#[test]
fn after_or_opt_no_piece_of_up_to_3_points_has_a_better_position() {
    // In this challenge, moving only one or two points is not enough.
    let distances = Distances::between(&Challenge::draw(20, POINTS).points);
    let mut tour = or_opt(&distances, nearest(&distances, 0));
    for _ in 0..POINTS {
        tour.rotate_left(1);
        assert!((1..=3).all(|length| !move_first_piece(&distances, &mut tour, length)));
    }
}
