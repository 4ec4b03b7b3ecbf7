//! `taonet fork --check` prints how an epoch of a fork compares with that of its source.

use super::{ForkCommand, download, download::Pages};
use crate::cli::output::{
    CommandResult, Output, block_on, failure_if, grouped, printable, table::Table, wrap,
};
use serde_json::{Value, json};
use std::fmt::Write;
use taonet_runtime::{Check, Compared, Difference};

/// The screen shows this many of the largest differences of each kind of value.
const SHOWN: usize = 3;

/// The JSON result lists this many of them.
const LISTED: usize = 256;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Verdict {
    /// All that was compared is equal, and that includes every kind of value.
    Equal,
    Different,
    /// Nothing differs, but a whole kind of value was not compared.
    Unknown,
}

pub(super) fn run(
    &ForkCommand { ref url, netuid, block, .. }: &ForkCommand,
    output: Output,
) -> CommandResult {
    let screen = &mut output.screen();
    let (check, _) =
        block_on(download(Pages::of(netuid, true), screen, async |download, progress, save| {
            download.check(url, netuid, block, progress, save).await
        }))?;
    Pages::of(netuid, true).remove();

    let verdict = if check.compared.iter().any(|kind| !kind.differences.is_empty()) {
        Verdict::Different
    } else if check.compared.iter().any(|kind| kind.is_unknown) {
        Verdict::Unknown
    } else {
        Verdict::Equal
    };

    output.result(&value(netuid, &check, verdict), || text(netuid, &check, verdict));
    Ok(failure_if(verdict != Verdict::Equal))
}

/// How many values of this kind are equal in the fork and in its source.
fn equal(kind: &Compared) -> usize {
    kind.count - kind.differences.len()
}

fn value(netuid: u16, check: &Check, verdict: Verdict) -> Value {
    let difference =
        |entry: &Difference| json!({ "of": entry.of, "source": entry.source, "fork": entry.fork });
    let kind = |kind: &Compared| {
        let largest = Vec::from_iter(kind.differences.iter().take(LISTED).map(difference));
        json!({ "what": kind.what, "compared": kind.count, "equal": equal(kind), "largest_differences": largest })
    };

    let verdict = match verdict {
        Verdict::Equal => "equal",
        Verdict::Different => "different",
        Verdict::Unknown => "unknown",
    };

    json!({
        "netuid": netuid, "block": check.block, "hash": check.hash, "source_runtime": check.source_runtime,
        "runtime": check.runtime, "verdict": verdict, "values": Vec::from_iter(check.compared.iter().map(kind)),
        "not_compared": check.not_compared, "causes": check.causes,
    })
}

fn text(netuid: u16, check: &Check, verdict: Verdict) -> String {
    let Check { block, hash, source_runtime, runtime, compared, not_compared, causes, .. } = check;
    let mut text = format!(
        "Subnet {netuid}, epoch at block {}\n  hash     {hash}\n  runtime  {source_runtime} in the source, \
         {runtime} in the fork\n\n",
        grouped(*block)
    );

    for kind in compared {
        let result = match kind.count {
            0 if kind.is_unknown => "not compared".to_owned(),
            0 => "none to compare".to_owned(),
            count => format!("{} of {} equal", grouped(equal(kind) as u64), grouped(count as u64)),
        };
        let _ = writeln!(text, "  {:<24}{result}", kind.what);
    }

    let shown =
        compared.iter().flat_map(|kind| kind.differences.iter().take(SHOWN).map(|entry| (kind.what, entry)));
    let shown = Vec::from_iter(shown);
    if !shown.is_empty() {
        let table = Table::new(&shown)
            .uncut()
            .text("  WHAT", |(what, _)| format!("  {what}"))
            .text(" OF", |(_, entry)| format!(" {}", entry.of))
            .number(" SOURCE", |(_, entry)| format!(" {}", grouped(entry.source)))
            .number(" FORK", |(_, entry)| format!(" {}", grouped(entry.fork)));
        let _ = write!(text, "\nThe largest differences, in base units or in units of 1/65,535\n{table}");
    }

    for (title, sentences) in [("Possible causes", causes), ("Not compared", not_compared)] {
        if !sentences.is_empty() {
            let _ = writeln!(text, "\n{title}");
        }
        for sentence in sentences {
            text += &wrap("  - ", 4, &printable(sentence));
        }
    }

    let count: usize = compared.iter().map(|kind| kind.count).sum();
    let differing: usize = compared.iter().map(|kind| kind.differences.len()).sum();
    let count = grouped(count as u64);
    let differing = grouped(differing as u64);
    let last = match verdict {
        Verdict::Equal => format!("All {count} compared values are equal."),
        Verdict::Different => format!("The fork differs from its source in {differing} of {count} values."),
        Verdict::Unknown => {
            "Could not verify that the fork's emissions match its source. Check another epoch with --block, \
             or another subnet."
                .to_owned()
        }
    };

    text + "\n" + &wrap("", 0, &last)
}
