//! How long the tours of each method are, and what they score.

use taonet_subnets::neurons::{
    task::{Score, Validator},
    tour::{Challenge, Judge, Method, POINTS},
};

fn mean_lengths(seeds: std::ops::Range<u64>) -> [u64; 5] {
    let count = seeds.end - seeds.start;
    let challenges: Vec<Challenge> = seeds.map(|seed| Challenge::draw(seed, POINTS)).collect();
    Method::ALL.map(|method| {
        let lengths = challenges.iter().map(|challenge| challenge.length(&method.tour(challenge)));
        lengths.sum::<u64>() / count
    })
}

/// Checks the tour lengths in the table of [`Method`]. The best method counts as 100 %.
#[test]
fn the_methods_rank_as_documented() {
    let means = mean_lengths(0..300);
    let best = means[4];
    let percent = means.map(|mean| mean * 100 / best);
    assert!(means.is_sorted_by(|worse, better| worse > better), "{means:?}");
    assert_eq!(percent, [161, 122, 117, 105, 100], "mean lengths {means:?}");
}

/// Checks the mean scores in the table of [`Method`].
#[test]
fn mean_scores_are_as_documented() {
    let rounds = 100;
    let mut sums = [0u32; 5];
    for seed in 0..rounds {
        let challenge = Judge.forward(seed);
        let answers: Vec<_> = Method::ALL.map(|method| Some(method.tour(&challenge))).into();
        for (sum, verdict) in sums.iter_mut().zip(Judge.score(&challenge, &answers)) {
            *sum += u32::from(verdict.score.0);
        }
    }
    let means = sums.map(|sum| Score((sum / rounds as u32) as u16).to_string());
    assert_eq!(means, ["0.028", "0.230", "0.311", "0.659", "1.000"]);
}

#[test]
fn a_tour_that_ignores_the_points_scores_nothing() {
    for seed in 0..200 {
        let challenge = Judge.forward(seed);
        let blind = (0..POINTS as u16).collect();
        assert_eq!(Judge.score(&challenge, &[Some(blind)])[0].score, Score::ZERO, "seed {seed}");
    }
}
