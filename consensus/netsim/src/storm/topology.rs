//! The links of a sparse network: a line, a ring, a star or a random tree.

use crate::random::Random;
use std::collections::BTreeSet;

/// The pairs of nodes that have a direct link.
#[derive(Debug)]
pub(super) struct Topology(BTreeSet<(usize, usize)>);

#[derive(Clone, Copy, PartialEq, Eq)]
enum Shape {
    Line,
    Ring,
    Star,
    Tree,
}

impl Topology {
    /// Connects the nodes in `core` among themselves, so that they depend on no other node. Each of the other nodes is
    /// linked to one or two of them.
    pub(super) fn draw(core: &[usize], nodes: usize, random: &mut Random) -> Topology {
        let shapes = [Shape::Line, Shape::Ring, Shape::Star, Shape::Tree];
        let shape = shapes[random.below(shapes.len() as u64) as usize];
        let mut order = core.to_vec();
        for index in 1..order.len() {
            order.swap(index, random.below(index as u64 + 1) as usize);
        }

        let mut links = BTreeSet::new();
        for (index, node) in order.iter().enumerate().skip(1) {
            let earlier = match shape {
                Shape::Line | Shape::Ring => index - 1,
                Shape::Star => 0,
                Shape::Tree => random.below(index as u64) as usize,
            };
            links.insert((*node, order[earlier]));
        }
        if let (Shape::Ring, [first, .., last]) = (shape, &order[..]) {
            links.insert((*first, *last));
        }

        for node in (0..nodes).filter(|node| !core.contains(node)) {
            let peers = [random.pick(core), random.pick(core)];
            links.extend(peers.into_iter().flatten().map(|peer| (node, *peer)));
        }
        Topology(links)
    }

    pub(super) fn links(&self, a: usize, b: usize) -> bool {
        self.0.contains(&(a, b)) || self.0.contains(&(b, a))
    }
}
