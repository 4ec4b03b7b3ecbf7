//! Networks whose messages take longer than any timeout, as they do when the nodes wait for a processor.

use taonet_chain::Timing;
use taonet_netsim::{Link, Options, Violation, World};

/// Longer than the longest timeout of the genesis, and than the wait for requested blocks.
const DELAY_MS: u64 = Timing::DEV.max_timeout_ms + 3_000;

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_network_that_is_slower_than_every_timeout_goes_on_and_recovers() -> Result<(), Violation> {
    for count in [4, 10] {
        let mut world = World::new(Options::calm(count), 1)?;
        assert!(world.run_to_height(3, 5_000)?);
        world.set_links(Link::delay(DELAY_MS, 1_000));
        assert!(world.run_to_height(10, 100 * DELAY_MS)?, "{count} nodes are at {}", world.lowest());
        world.set_links(Link::CALM);
        assert!(world.run_to_height(world.highest() + 12, 10 * DELAY_MS)?);
        // The timeouts are short again, so an absent proposer costs less than a second.
        world.crash(1);
        assert!(world.run_to_height(world.highest() + 20, 20 * 1_000)?, "{count} nodes");
    }
    Ok(())
}

#[test]
fn a_node_that_a_quorum_needs_catches_up_although_every_response_is_late() -> Result<(), Violation> {
    let mut world = World::new(Options::calm(4), 2)?;
    assert!(world.run_to_height(3, 5_000)?);
    world.crash(2);
    assert!(world.run_to_height(20, 20_000)?);
    world.crash(3);
    world.set_links(Link::delay(DELAY_MS, 1_000));
    world.start(2)?;
    let goal = world.highest() + 2;
    assert!(world.run_to_height(goal, 200 * DELAY_MS)?, "at {} of {goal}", world.lowest());
    Ok(())
}
