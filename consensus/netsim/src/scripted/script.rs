//! The actions of a scripted run, such as `0-crash-n1_900-restart-n1`. A URL and a shell take this text unescaped.

use std::{collections::BTreeSet, ops::RangeInclusive};
use taonet_consensus::Time;

/// The allowed numbers of nodes. Four tolerate one fault, and seven tolerate two.
pub const NODES: RangeInclusive<u16> = 4..=7;

/// The largest number of actions in a script.
pub const MAX_ACTIONS: usize = 40;

/// The latest time of an action. This limits the length of a run.
pub const MAX_ACTION_MS: Time = 10_000;

/// The text of a script without actions.
pub const NO_ACTIONS: &str = "none";

/// An error repeats at most this many characters of an action.
const MAX_QUOTED: usize = 40;

const SYNTAX: &str = "Specify the time in milliseconds followed by the action, as in 0-crash-n1, \
    0-restart-n1, 0-cut-n0-n2, 0-heal-n0-n2, 0-double-n3, 0-collude-n1.n2, 0-honest-n3 or 0-wait. Join \
    several with `_`.";

/// Everything that determines a run.
#[derive(Debug)]
pub struct Script {
    pub(super) seed: u64,
    pub(super) nodes: u16,
    /// Each action with its time since the start. It happens after all other events of that millisecond.
    pub(super) actions: Vec<(Time, Action)>,
}

#[derive(Debug)]
pub(super) enum Action {
    Crash(usize),
    Restart(usize),
    /// Cuts or heals all links between two groups of nodes, in both directions.
    Rewire {
        left: BTreeSet<usize>,
        right: BTreeSet<usize>,
        is_cut: bool,
    },
    /// The node signs two conflicting versions of each vote and proposal from now on.
    DoubleSign(usize),
    /// These nodes try together to make the others finalize different blocks.
    Collude(BTreeSet<usize>),
    /// The node stops signing twice.
    Honest(usize),
    /// Only makes the run longer.
    Wait,
}

/// Why a script is invalid.
#[derive(Debug)]
pub struct ScriptError {
    /// What is wrong.
    pub sentence: String,
    /// What to do about it.
    pub hint: String,
}

impl Script {
    /// Parses and checks the actions for a network of this size.
    pub fn parse(seed: u64, nodes: u16, text: &str) -> Result<Script, ScriptError> {
        if !NODES.contains(&nodes) {
            return Err(ScriptError {
                sentence: format!("a scripted simulation cannot have {nodes} nodes"),
                hint: format!("Use {} to {} nodes.", NODES.start(), NODES.end()),
            });
        }

        let mut script = Script { seed, nodes, actions: Vec::new() };
        if text == NO_ACTIONS || text.is_empty() {
            return Ok(script);
        }

        for action in text.split('_') {
            script.push(action).map_err(|hint| {
                let quoted: String = action.chars().take(MAX_QUOTED).collect();
                ScriptError { sentence: format!("the action `{}` is invalid", quoted.escape_debug()), hint }
            })?;
        }
        Ok(script)
    }

    /// Appends one action. The error says what to do.
    fn push(&mut self, text: &str) -> Result<(), String> {
        if self.actions.len() == MAX_ACTIONS {
            return Err(format!("Use at most {MAX_ACTIONS} actions."));
        }

        let (time, action) = text.split_once('-').ok_or(SYNTAX)?;
        let time: Time = time.parse().map_err(|_| SYNTAX)?;
        if time > MAX_ACTION_MS {
            return Err(format!("Use a time from 0 to {MAX_ACTION_MS} milliseconds."));
        }
        if self.actions.last().is_some_and(|(previous, _)| time < *previous) {
            return Err("List the actions in chronological order.".to_owned());
        }

        match self.action(action)? {
            Action::Crash(node) if self.is_down(node) => {
                Err(format!("Restart n{node} before you crash it again."))
            }
            Action::Restart(node) if !self.is_down(node) => {
                Err(format!("Crash n{node} before you restart it."))
            }
            action => {
                self.actions.push((time, action));
                Ok(())
            }
        }
    }

    fn action(&self, text: &str) -> Result<Action, String> {
        let words: Vec<&str> = text.split('-').collect();
        match words[..] {
            ["crash", node] => self.node(node).map(Action::Crash),
            ["restart", node] => self.node(node).map(Action::Restart),
            ["double", node] => self.node(node).map(Action::DoubleSign),
            ["collude", nodes] => self.group(nodes).map(Action::Collude),
            ["honest", node] => self.node(node).map(Action::Honest),
            ["wait"] => Ok(Action::Wait),
            [verb @ ("cut" | "heal"), left, right] => {
                let left = self.group(left)?;
                let right = self.group(right)?;
                if !left.is_disjoint(&right) {
                    return Err("Specify different nodes for the two ends of a link.".to_owned());
                }
                Ok(Action::Rewire { left, right, is_cut: verb == "cut" })
            }
            _ => Err(SYNTAX.to_owned()),
        }
    }

    /// Parses `n0` or `n0.n1`.
    fn group(&self, text: &str) -> Result<BTreeSet<usize>, String> {
        text.split('.').map(|name| self.node(name)).collect()
    }

    fn node(&self, name: &str) -> Result<usize, String> {
        let found = (0..usize::from(self.nodes)).find(|node| name == format!("n{node}"));
        found.ok_or_else(|| format!("Specify a node from n0 to n{}.", self.nodes - 1))
    }

    /// Whether the actions so far leave a node crashed.
    fn is_down(&self, node: usize) -> bool {
        let latest = self.actions.iter().rev().find_map(|(_, action)| match action {
            Action::Crash(crashed) if *crashed == node => Some(true),
            Action::Restart(restarted) if *restarted == node => Some(false),
            _ => None,
        });
        latest.unwrap_or(false)
    }
}
