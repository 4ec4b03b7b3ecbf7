//! Tests of the faults of links that need no running network.

use super::links::{Change, Faults, Quorum};
use taonet_chain::AccountId;
use taonet_consensus::{Link, LinkStatus};

const SLOW: Change = Change { status: None, latency_ms: Some(40), jitter_ms: None, loss_ppm: Some(10_000) };

fn cuts(faults: &Faults) -> Vec<(usize, usize)> {
    let cut = |(_, link): &((usize, usize), Link)| link.status == LinkStatus::Cut;
    faults.faulty_links().filter(cut).map(|(ends, _)| ends).collect()
}

#[test]
fn a_partition_cuts_between_groups_in_both_directions_and_replaces_the_last() {
    let mut faults = Faults::default();
    faults.partition(&[vec![0, 1], vec![2, 3]], 4);
    assert_eq!(cuts(&faults), [(0, 2), (0, 3), (1, 2), (1, 3), (2, 0), (2, 1), (3, 0), (3, 1)]);
    // Nodes that are not listed form a second group.
    faults.partition(&[vec![3]], 4);
    assert_eq!(cuts(&faults), [(0, 3), (1, 3), (2, 3), (3, 0), (3, 1), (3, 2)]);
    faults.open(4);
    assert_eq!(faults, Faults::default());
}

#[test]
fn a_slow_link_stays_slow_through_a_partition() {
    let mut faults = Faults::default();
    faults.change(0, 1, &SLOW);
    faults.partition(&[vec![0], vec![1]], 2);
    faults.open(2);
    let link = faults.link(0, 1);
    assert_eq!((link.latency_ms, link.loss_ppm), (40, 10_000));
    assert_eq!(faults.link(1, 0), Link::default(), "the opposite direction should be unchanged");
    faults.change(0, 1, &Change { latency_ms: Some(0), loss_ppm: Some(0), ..Change::default() });
    assert_eq!(faults, Faults::default());
}

#[test]
fn each_node_gets_only_its_own_link_faults() {
    let accounts: Vec<AccountId> = (0..3).map(|n| AccountId([n; 32])).collect();
    let mut faults = Faults::uniform(5, 3, &Change::default());
    faults.change(0, 1, &SLOW);
    faults.change(2, 0, &SLOW);
    faults.change(1, 1, &SLOW);
    let share = |node| faults.of(node, &accounts).links.into_keys().collect::<Vec<_>>();
    assert_eq!((share(0), share(1), share(2)), (vec![accounts[1]], vec![], vec![accounts[0]]));
}

#[test]
fn the_quorum_message_counts_authorities_or_power() {
    let quorum = |authorities, power| Quorum { authorities, all_authorities: 4, power, all_power: 4 };
    assert_eq!(quorum(2, 2).to_string(), "2 of 4 authorities reachable, 3 needed");
    assert!(!quorum(2, 2).suffices() && quorum(3, 3).suffices());
    let uneven = Quorum { authorities: 1, all_authorities: 4, power: 60, all_power: 100 };
    assert_eq!(
        uneven.to_string(),
        "1 of 4 authorities reachable with 60 % of the voting power, more than 66 % needed"
    );
    let nobody = Quorum { all_authorities: 4, ..Quorum::default() };
    assert_eq!(nobody.to_string(), "0 of 4 authorities reachable, 3 needed");
    assert!(!nobody.suffices());
    let exactly = Quorum { authorities: 2, all_authorities: 3, power: 2, all_power: 3 };
    assert!(!exactly.suffices(), "two thirds are not more than two thirds");
}
