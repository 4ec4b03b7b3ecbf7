//! The mode of block production, as guests learn it and pass it on.

use crate::rejoin::{LONG_MS, lose};
use taonet_consensus::Production;
use taonet_netsim::{Link, Options, Violation, World};

const OWNERS: [usize; 4] = [0, 1, 2, 3];
const GUEST: usize = 4;

fn mode(world: &World, node: usize) -> Option<Production> {
    world.replica(node).map(|replica| replica.control().production)
}

/// The guest takes the manual mode of a long hold, and is then the only node that remembers any mode.
#[test]
fn a_quorum_that_is_lost_just_after_a_hold_comes_back_with_timed_blocks() -> Result<(), Violation> {
    for seed in 0..5 {
        let mut world = World::shared(Options::calm(4).observers(1).link(Link::CALM), seed, &[GUEST])?;
        assert!(world.run_to_height(3, LONG_MS)?);

        world.produce(OWNERS.into(), Production::Manual { horizon: 0 })?;
        assert!(world.run_until(LONG_MS, |world| mode(world, GUEST) != Some(Production::Interval))?);
        world.produce(OWNERS.into(), Production::Interval)?;

        // This is time enough for a message, but not for the nodes to repeat their settings.
        world.run_for(100)?;
        let height = world.height(GUEST);
        lose(&mut world, &OWNERS)?;
        assert!(world.run_to_height(height, LONG_MS)?);
        world.resume()?;

        assert_eq!(OWNERS.map(|node| mode(&world, node)), [Some(Production::Interval); 4], "seed {seed}");
        assert!(world.run_to_height(height + 3, LONG_MS)?, "seed {seed}");
    }
    Ok(())
}
