//! The same attack forks the chain with more than a third of the power, and fails with less.

use std::assert_matches;
use taonet_netsim::{Link, Options, Violation, World, collusion::collude};

/// A network whose first `colluders` authorities collude.
fn attacked(powers: &[u64], colluders: usize, seed: u64) -> Result<World, Violation> {
    let mut world = World::new(Options::calm(powers.len() as u16).powers(powers), seed)?;
    collude(&mut world, &Vec::from_iter(0..colluders));
    Ok(world)
}

#[test]
fn colluders_with_more_than_a_third_fork_the_chain() -> Result<(), Violation> {
    for (powers, colluders) in
        [(&[1; 4][..], 2), (&[1; 4], 3), (&[1; 7], 3), (&[1; 10], 4), (&[17, 17, 33, 33], 2)]
    {
        for seed in 0..4 {
            let mut world = attacked(powers, colluders, seed)?;
            let result = world.run_to_height(30, 60_000);

            assert_matches!(
                result,
                Err(Violation::Disagreement { .. }),
                "{powers:?}, seed {seed}: {result:?}"
            );
        }
    }
    Ok(())
}

#[test]
fn colluders_with_less_than_a_third_neither_fork_nor_stop_the_chain() -> Result<(), Violation> {
    for (powers, colluders) in [(&[1; 4][..], 1), (&[1; 7], 2), (&[1; 10], 3), (&[16, 17, 33, 34], 2)] {
        for (seed, link) in (0..).zip([Link::CALM, Link::CALM, Link::ROUGH, Link::ROUGH]) {
            let mut world = attacked(powers, colluders, seed)?;
            world.set_links(link);

            assert!(world.run_to_height(20, 300_000)?, "{powers:?}, seed {seed}: at {}", world.lowest());
            assert!(!world.checks().accountability.evidence().is_empty(), "{powers:?}: nobody attacked");
        }
    }
    Ok(())
}
