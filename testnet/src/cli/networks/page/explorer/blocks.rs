//! The views of the newest blocks, of one block, and of one transaction.

use super::{
    Explorer, MAX_SENTENCE, found, to_block, to_subnet, to_transaction,
    view::{Section, Text, View, Why, link, text},
};
use crate::cli::{
    chain::screens::{self, date},
    input::names::quoted,
    output::{Output, exact, grouped, shorten},
};
use taonet_chain::Hash;
use taonet_node::{ApiError, proto};

/// The number of blocks in their list.
const LISTED: u64 = 20;

/// Some events name a neuron only by its UID. Its hotkey is looked up only in so many of the newest blocks, because an
/// archive needs seconds for an old state.
const WITH_HOTKEYS: u64 = 1_000;

/// A result, and if it has an error, the error's name and a button that explains it. `command` prints the same cause.
pub(super) fn result(call: &str, fate: &str, error: Option<&proto::ErrorDetail>, command: String) -> Text {
    let Some(proto::ErrorDetail { name, sentence, remedy, .. }) = error else { return text(fate) };
    let answer = format!("{name}: {}.\n\nWhat to do: {remedy}", sentence.trim_end_matches('.'));
    text(format!("{fate}: {name}"))
        + Why { title: format!("Why {call} did not succeed"), command, answer: Some(answer) }
}

fn result_of(one: &proto::ExecutedTransaction) -> Text {
    let fate = if one.error.is_some() { "failed" } else { "executed" };
    result(&one.call, fate, one.error.as_ref(), format!("explain transaction {}", one.id))
}

impl Explorer<'_> {
    pub(super) async fn blocks(&self) -> Result<View, ApiError> {
        let newest = self.client.status().await?.height;
        let last = self.start_of("Blocks").map_or(newest, |last| last.min(newest));
        let (before, mut rows) = (last.saturating_sub(LISTED), Vec::new());
        let from = |label, last: u64| link(label, format!("blocks?blocks={last}")) + " ";
        let mut older =
            if before > 0 { from("Older blocks", before) } else { text("The chain begins here.") };
        for height in (before + 1..=last).rev() {
            let Some(block) = found(self.client.block_at(height).await)? else {
                older = text("Older blocks are gone. A network that starts with --archive keeps all blocks.");
                break;
            };
            let events = block.events.iter().filter(|event| !screens::is_empty_claim(event)).count();
            let (time, proposer) = (text(date(block.timestamp_ms)), self.to_account(&block.proposer));
            rows.push(vec![to_block(height), time, proposer, text(block.transactions.len()), text(events)]);
        }
        let newer =
            if last < newest { from("Newer blocks", newest.min(last + LISTED)) } else { Text::default() };
        let columns = &["Block", "Time", "Proposer", "Transactions", "Events"];
        let sections = vec![Section { title: "", columns, rows, footer: newer + older }];
        Ok(View { path: "blocks".to_owned(), title: "Blocks".to_owned(), sections, continued: None })
    }

    pub(super) async fn block(&self, which: &str) -> Result<View, ApiError> {
        let block = match (which.parse(), Hash::from_hex(which)) {
            (_, Some(hash)) => self.client.block_with_hash(&hash).await?,
            (Ok(height), _) => self.client.block_at(height).await?,
            _ => {
                let sentence = format!("invalid block {}", quoted(which));
                return Err(ApiError::invalid(sentence, "Use a height, or 64 hex digits."));
            }
        };
        let (height, newest) = (block.height, self.client.status().await?.height);
        let signers = block.signers.iter().fold(Text::default(), |all, one| all + self.to_account(one) + " ");
        let fields = Section::fields([
            ("Time", Some(text(date(block.timestamp_ms)))),
            ("Hash", Some(text(&block.hash))),
            ("Previous block", (height > 1).then(|| to_block(height - 1))),
            ("Next block", (height < newest).then(|| to_block(height + 1))),
            ("Proposer", Some(self.to_account(&block.proposer))),
            ("Signed by", Some(signers)),
            ("State root", Some(text(&block.state_root))),
        ]);
        let (path, columns) = (format!("block/{height}"), &["Transaction", "Signer", "Call", "Result"]);
        let transactions = self.table((&path, "Transactions"), columns, &block.transactions, |one| {
            let id = to_transaction(&shorten(&one.id, 13, true), &one.id);
            vec![id, self.to_account(&one.signer), text(&one.call), result_of(one)]
        });
        let sections = vec![fields, transactions, self.events(&path, height, block.events).await?];
        Ok(View { path, title: format!("Block {}", grouped(height)), sections, continued: None })
    }

    pub(super) async fn transaction(&self, id: &str) -> Result<View, ApiError> {
        let invalid = || ApiError::invalid(format!("invalid hash {}", quoted(id)), "Use 64 hex digits.");
        let one = self.client.transaction(&Hash::from_hex(id).ok_or_else(invalid)?).await?;
        let arguments: serde_json::Value = serde_json::from_str(&one.arguments_json).unwrap_or_default();
        let fields = Section::fields([
            ("Result", Some(result_of(&one))),
            ("Block", Some(to_block(one.height))),
            ("Signer", Some(self.to_account(&one.signer))),
            ("Subnet", arguments["netuid"].as_u64().map(to_subnet)),
            ("Arguments", Some(self.arguments(&one.call, one.arguments_json, MAX_SENTENCE))),
            ("Fee", Some(text(format!("{} τ", exact(one.fee))))),
            ("Hash", Some(text(&one.id))),
        ]);
        let path = format!("transaction/{}", one.id);
        let sections = vec![fields, self.events(&path, one.height, one.events).await?];
        Ok(View { path, title: format!("Transaction: {}", one.call), sections, continued: None })
    }

    async fn events(
        &self,
        path: &str,
        height: u64,
        mut events: Vec<proto::Event>,
    ) -> Result<Section, ApiError> {
        events.retain(|event| !screens::is_empty_claim(event));
        if height + WITH_HOTKEYS > self.client.status().await?.height {
            screens::add_hotkeys(self.client, Output { json: false, quiet: true }, Some(height), &mut events)
                .await;
        }
        Ok(self.table((path, "Events"), &["Event", "Subnet", "What happened"], &events, |event| {
            vec![
                text(&event.name),
                event.netuid.map(to_subnet).unwrap_or_default(),
                self.sentence(event, MAX_SENTENCE),
            ]
        }))
    }
}
