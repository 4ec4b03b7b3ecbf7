//! A second network in the storm's home, which takes ports of the first: a copy of its folder, or a new network after
//! the counter of ports has been reset. The storm's commands never name it, so its chain must not change.

use super::{Fate, Storm, Verdict};
use serde_json::Value;

const NAME: &str = "neighbour";

impl Storm<'_> {
    /// Runs some of the storm's commands while the neighbour has the ports of one of the nodes, or of all.
    pub(super) fn meet_neighbour(&mut self) -> Verdict {
        self.must("down --keep")?;
        if self.below(2) == 0 {
            self.diary.push(format!("# the folder is copied to {NAME}"));
            self.home.copy("a", NAME);
        } else {
            self.must(&format!(
                "up -d --name {NAME} --bare --no-sync --sdk-port 0 --nodes 2 --blocks instant"
            ))?;
            self.of_neighbour("dev checkpoint start")?;
            self.of_neighbour("down --keep")?;
            self.diary.push(format!("# {NAME} gets the same ports"));
            self.home.repeat_ports("a", NAME);
        }

        if self.below(2) == 0 {
            self.must("up -d --name a --no-sync")?;
            self.must("kill n0")?;
        }
        self.must(&format!("up -d --name {NAME} --no-sync --blocks manual"))?;

        // A copy lacks the original's guests. If it needs their votes, it rightly refuses to mine.
        let mining = self.start(&format!("taonet --json -n {NAME} dev mine 3"), Fate::Awaited);
        let mined = self.finish(mining)?;
        let lacks_guests = !self.colleagues.is_empty()
            && ["CannotMine", "NoQuorum"].iter().any(|name| mined.result["error"]["name"] == *name);
        if !mined.succeeded && !lacks_guests {
            return Err(format!("`{}` fails", mined.line));
        }

        let before = self.neighbours_heads()?;

        for _ in 0..4 {
            let (line, fate) = self.command(0);
            // An address would name whichever node has it now.
            let by_name = line.split(" --rpc ").next().expect("a command").to_owned();
            self.together(&[(by_name, fate)])?;
        }

        let after = self.neighbours_heads()?;
        if after != before || self.of_neighbour("query status")?["mempool"] != 0 {
            return Err(format!("{NAME} has got a transaction, or has changed from {before} to {after}"));
        }

        self.of_neighbour("down --keep")?;
        self.run("up -d --name a --no-sync", Fate::Watched).map(drop)
    }

    /// Each node's last block, branch and mode, without its clock.
    fn neighbours_heads(&mut self) -> Verdict<Value> {
        let mut nodes = self.of_neighbour("dev blocks")?;
        for node in nodes.as_array_mut().expect("a list") {
            node["clock_ms"] = Value::Null;
        }
        Ok(nodes)
    }

    fn of_neighbour(&mut self, line: &str) -> Verdict<Value> {
        // This bypasses the storm's accounting of checkpoints and receipts.
        let running = self.start(&format!("taonet --json -n {NAME} {line}"), Fate::Awaited);
        let ended = self.finish(running)?;
        if ended.succeeded { Ok(ended.result) } else { Err(format!("`{}` fails", ended.line)) }
    }
}
