//! Groups the frames of a run into phases, such as "the nodes prevote", so that a story takes only a few steps.

use super::{
    narration,
    recording::{Frame, FrameKind, Phase, Stage},
};
use std::collections::BTreeSet;

/// The nodes that have done the same thing in a phase.
struct Clause<'a> {
    nodes: BTreeSet<usize>,
    predicate: &'a str,
}

impl Clause<'_> {
    fn sentence(&self) -> String {
        narration::sentence(&self.nodes, self.predicate)
    }
}

pub(super) fn of(frames: &[Frame]) -> Vec<Phase> {
    let mut phases = Vec::new();
    let mut stage = None;
    let mut clauses: Vec<Clause<'_>> = Vec::new();

    for (last_frame, frame) in frames.iter().enumerate().filter(|(_, frame)| frame.kind != FrameKind::Minor) {
        let Some((node, deed)) = frame.node.zip(frame.deed.as_ref()) else {
            phases.push(Phase { last_frame, summary: frame.sentence.clone() });
            clauses.clear();
            continue;
        };

        if deed.stage == Some(Stage::Wait) {
            continue;
        }

        // Either a new phase begins, or the current one is written again with this deed.
        if clauses.is_empty() || (deed.stage.is_some() && deed.stage != stage) {
            stage = deed.stage;
            clauses.clear();
        } else {
            phases.pop();
        }

        match clauses.iter_mut().find(|clause| clause.predicate == deed.predicate) {
            Some(clause) => {
                clause.nodes.insert(node);
            }
            None => clauses.push(Clause { nodes: BTreeSet::from([node]), predicate: &deed.predicate }),
        }
        phases.push(Phase {
            last_frame,
            summary: Vec::from_iter(clauses.iter().map(Clause::sentence)).join(" "),
        });
    }

    phases
}
