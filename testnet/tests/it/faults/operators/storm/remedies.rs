//! Asks for the verdict on each computer, and does what its remedy says: commands as printed, and words as a reader
//! would.

use super::{Fate, Storm, Verdict};
use crate::{sharing::joining, support::home::until};
use std::fs;

/// The text between two phrases.
fn between<'t>(text: &'t str, before: &str, after: &str) -> Option<&'t str> {
    Some(text.split_once(before)?.1.split_once(after)?.0)
}

impl Storm<'_> {
    /// Follows one remedy at the owner's, or at a colleague's. Returns whether the network was well there.
    pub(super) fn is_well_at(&mut self, colleague: Option<usize>) -> Verdict<bool> {
        let line =
            colleague.map_or("taonet --json status".into(), |her| self.colleagues[her].command("status"));
        let status = self.together(&[(line, Fate::Awaited)])?.remove(0).result;
        if status["well"] == true {
            return Ok(true);
        }
        let problem = &status["problems"][0];
        match (problem["sentence"].as_str().zip(problem["remedy"].as_str()), colleague) {
            (Some((sentence, remedy)), _) => {
                self.diary.push(format!("# {}", status["problems"]));
                self.follow(sentence, remedy)?;
            }
            // Her own node does not answer.
            (None, Some(her)) => self.start_colleague(her),
            (None, None) => return Err("`status` fails without a remedy".to_owned()),
        }
        self.await_colleagues();
        Ok(false)
    }

    /// Waits until the nodes that have been started answer, or have ended.
    pub(super) fn await_colleagues(&mut self) {
        for her in self.colleagues.iter_mut().filter(|her| !her.is_suspended) {
            until("a colleague's node answers", || {
                !her.has_process() || !joining::status(&her.rpc).is_null()
            });
        }
    }

    fn follow(&mut self, sentence: &str, remedy: &str) -> Verdict {
        if let Some(name) = sentence.split_once("ahead of the clock of ").map(|(_, name)| name)
            && let Some(her) = self.colleague(name).filter(|her| self.colleagues[*her].clock.error < 0)
        {
            self.set_clock_right(her);
            return Ok(());
        }
        // A `net remove` that was killed may leave the address of a node that will never answer again.
        if sentence.contains("no answer from a peer in the node.toml") {
            return self.run("net recover --yes", Fate::Awaited).map(drop);
        }
        for part in remedy.split("; ").take_while(|part| !part.starts_with("only if")) {
            self.follow_words(part)?;
            for line in part.split('`').skip(1).step_by(2) {
                self.together(&[(line.to_owned(), Fate::Awaited)])?;
            }
        }
        Ok(())
    }

    fn follow_words(&mut self, part: &str) -> Verdict {
        if let Some(name) = between(part, "restart ", " on its computer") {
            self.restart(name, false)?;
        } else if let Some(name) = between(part, "stop ", " on its computer, move its db folder aside") {
            self.restart(name, true)?;
        } else if let Some(words) = between(part, "run taonet ", " on the computer that runs the network") {
            self.run(words, Fate::Awaited)?;
        } else if part.contains("compare their clocks, and restart them") {
            for her in 0..self.colleagues.len() {
                self.set_clock_right(her);
                self.start_colleague(her);
            }
            self.run("net restart all", Fate::Awaited)?;
        }
        for index in 0..self.colleagues.len() {
            let (address, her) = (self.address(), &mut self.colleagues[index]);
            let host = |address: &str| address.split(':').next().map(str::to_owned);
            if part.contains("check the addresses") && host(&her.joins) != host(&address) {
                her.joins = address;
                self.start_colleague(index);
            } else if part.contains("start each node that is not running")
                && (her.is_suspended || !her.has_process())
            {
                self.start_colleague(index);
            }
        }
        Ok(())
    }

    fn colleague(&self, name: &str) -> Option<usize> {
        self.colleagues.iter().position(|her| her.name == name || her.account == name)
    }

    fn set_clock_right(&mut self, her: usize) {
        self.colleagues[her].clock.set(0);
        self.diary.push(format!("# {} sets her clock right", self.colleagues[her].name));
    }

    /// Restarts a colleague's node or one of the owner's, which a remedy calls by its name or its account.
    fn restart(&mut self, name: &str, moves_database: bool) -> Verdict {
        let move_aside = |storm: &mut Self, folder: std::path::PathBuf| {
            if moves_database {
                storm.diary.push(format!("# the database of {name} is moved aside"));
                fs::rename(folder.join("db"), folder.join(format!("db-{}", storm.diary.len())))
                    .expect("moved");
            }
        };
        if let Some(her) = self.colleague(name) {
            self.stop_colleague(her);
            let folder = self.colleagues[her].folder.clone();
            move_aside(self, folder);
            self.start_colleague(her);
            return Ok(());
        }
        let all = crate::support::home::nodes(&self.record());
        let node = all.iter().find(|node| node["name"] == name || node["authority"] == name);
        let name = crate::support::home::text(
            node.ok_or(format!("a remedy names {name}, which is no node"))?,
            "name",
        );
        self.run(&format!("net kill {name}"), Fate::Awaited)?;
        let folder = self.folder().join(name);
        move_aside(self, folder);
        self.run(&format!("net restart {name}"), Fate::Awaited).map(drop)
    }
}
