//! The parts of `taonet explain` that need earlier blocks: hotkey swaps, deregistrations, and the previous epoch.
//!
//! These are methods of `Node` from `explain.rs`. The topics about one neuron use `uid_in` and `find_in_epoch`, because
//! the last epoch names the hotkeys of its own time, which may have been swapped or deregistered since.
//!
//! `past_events` searches the blocks that the node still has, up to the explained height, and returns the oldest event
//! first. `execute` runs a block again, and returns the state before it with a trace. Such a state is fetched as it is
//! read, and reports a failed request only in `finish`.

use super::{NeuronOptions, Node, disagreement, execute, next_epoch_hint};
use crate::cli::output::{CliError, wrap};
use serde_json::{Value, json};
use taonet_api::proto;
use taonet_chain::{AccountId, Event, event::EventKind};
use taonet_explain::{
    epoch::{
        Epoch,
        change::{Change, Inputs, change},
        epoch,
    },
    grouped, removal, screen,
};
use taonet_support::layout::pastable;

/// The numbers of the events of hotkey swaps.
const SWAPS: [u8; 2] = [EventKind::HotkeySwapped.number(), EventKind::HotkeySwappedOnSubnet.number()];

/// A swap of a hotkey.
struct Swap {
    block: u64,
    old: AccountId,
    new: AccountId,
}

impl Node {
    /// The swaps on a subnet that the node still knows, the newest first.
    fn swaps(&self, netuid: u16) -> Result<Vec<Swap>, CliError> {
        let swap = |(block, event)| match event {
            Event::HotkeySwappedOnSubnet { netuid: on, .. } if on != netuid => None,
            Event::HotkeySwapped { old_hotkey: old, new_hotkey: new, .. }
            | Event::HotkeySwappedOnSubnet { old_hotkey: old, new_hotkey: new, .. } => {
                Some(Swap { block, old, new })
            }
            _ => None,
        };
        Ok(self.past_events(&SWAPS)?.1.into_iter().rev().filter_map(swap).collect())
    }

    fn name(&self, hotkey: &AccountId) -> String {
        self.names.of(&hotkey.to_string())
    }

    /// Finds the UID that a hotkey had in an epoch. If the hotkey has taken over a UID by a swap since then, returns
    /// that UID and a sentence that says so.
    pub(super) fn uid_in(
        &self,
        epoch: &Epoch,
        hotkey: AccountId,
    ) -> Result<Option<(usize, Option<String>)>, CliError> {
        let uid =
            |hotkey: AccountId| epoch.neurons.iter().position(|neuron| neuron.hotkey == hotkey.to_string());
        if let Some(uid) = uid(hotkey) {
            return Ok(Some((uid, None)));
        }

        // Follow the swaps backwards, to the hotkey that this one replaced after the epoch.
        let mut earlier = hotkey;
        let mut since = None;
        for swap in self.swaps(epoch.netuid)?.into_iter().take_while(|swap| swap.block >= epoch.block) {
            if swap.new == earlier {
                earlier = swap.old;
                since = since.or(Some(swap.block));
            }
        }

        let (Some(uid), Some(block)) = (uid(earlier), since) else { return Ok(None) };
        let new = self.name(&hotkey);
        let old = self.name(&earlier);
        let block = grouped(block);
        let sentence = format!(
            "{new} took over the UID of {old} in a swap in block {block}. The last epoch ran before \
             the swap, so it still lists {old}."
        );
        Ok(Some((uid, Some(sentence))))
    }

    /// Like [`Node::uid_in`], but says what has happened to the neuron since the epoch, or why it has no part in it.
    pub(super) fn find_in_epoch(
        &self,
        epoch: &Epoch,
        subnet: &proto::Subnet,
        hotkey: AccountId,
    ) -> Result<(usize, Option<String>), CliError> {
        let netuid = epoch.netuid;
        let name = self.name(&hotkey);
        let address = hotkey.to_string();
        let current_uid =
            self.client.ask(async |client| self.names.uid(&client.at(self.height), netuid, &address).await);
        let swapped = self.swapped_away(netuid, hotkey)?;

        // A hotkey that is missing from the epoch was swapped away, is not registered, or registered too late.
        let Some((uid, taken_over)) = self.uid_in(epoch, hotkey)? else {
            if let Some((swap, command)) = swapped {
                return Err(CliError::new(
                    format!("{swap}, so it no longer has a UID"),
                    &format!("Look up the new key: {command}"),
                ));
            }
            current_uid?;
            let message =
                format!("{name} registered after the last epoch, so it cannot be paid before the next epoch");
            return Err(CliError::new(message, &self.client.ask(|client| next_epoch_hint(client, subnet))));
        };

        // The hotkey took part in the epoch, but may have lost its UID since.
        if let Some((swap, command)) = swapped {
            self.output.note(format!("note: {swap}, after this epoch. See: {command}"));
        } else if current_uid.is_err() {
            self.output.note(pastable(format!(
                "the neuron has been deregistered since this epoch. To see why: taonet explain \
                 deregistration {name} -u {netuid}"
            )));
        }

        Ok((uid, taken_over))
    }

    /// `taonet explain removal`: who will be deregistered next, and why earlier neurons were deregistered.
    pub(super) fn removal(&self, options: &NeuronOptions) -> Result<(), CliError> {
        let (netuid, chosen) = self.find(options.netuid, options.neuron.as_deref())?;
        let (first, events) = self.past_events(&[&removal::EVENTS[..], &SWAPS].concat())?;

        // The subnet and the block in which the chosen hotkey last lost a UID.
        let left = events.iter().rev().find_map(|(block, event)| match *event {
            Event::NeuronRemoved { netuid: on, hotkey, .. }
            | Event::HotkeySwappedOnSubnet { netuid: on, old_hotkey: hotkey, .. }
                if Some(hotkey) == chosen && netuid.is_none_or(|netuid| netuid == on) =>
            {
                Some((on, *block))
            }
            _ => None,
        });
        let netuid = self.names.netuid(netuid.or(left.map(|(on, _)| on)));

        let names = self.names.all();
        let explained = self.read(|state| removal::removal(state, self.height, netuid, &events, &names))?;
        let name = chosen.map(|hotkey| names.of(&hotkey));
        let swapped = match chosen {
            Some(hotkey) => self.swapped_away(netuid, hotkey)?,
            None => None,
        };

        // Low rewards lead to deregistration, so explain them too. For a neuron that is already deregistered, the epoch
        // that matters is the last one before its deregistration.
        let has_uid = explained
            .neurons
            .iter()
            .flat_map(|all| &all.candidates)
            .any(|candidate| candidate.hotkey == chosen);
        let height = if has_uid { Some(self.height) } else { left.map(|(_, block)| block.saturating_sub(1)) };
        let missing = match (chosen, height) {
            (Some(hotkey), Some(height)) if swapped.is_none() => {
                self.shortfalls_of_neuron(netuid, height, hotkey, has_uid)
            }
            _ => Default::default(),
        };

        let mut value = json!(explained);
        value["shortfalls"] = json!(missing.shortfalls);

        // The text begins with the swap. The JSON document has no field for it, so it becomes a note.
        let swapped =
            swapped.map(|(swap, command)| format!("{swap}. The new key took over the UID. See: {command}"));
        if self.output.json
            && let Some(swapped) = &swapped
        {
            self.output.note(format!("note: {swapped}"));
        }

        let text = |neuron| screen::removal(&explained, (first, self.height), neuron);
        self.output.result(&value, || match swapped {
            Some(swapped) => format!("{}\n{}", wrap("", 0, &swapped), text(None)),
            None => screen::with_causes(&text(chosen.zip(name.as_deref())), &missing.sentences),
        });
        Ok(())
    }

    /// If a hotkey has no UID on a subnet because it was swapped, returns a sentence about the swap and the command
    /// that explains the new hotkey.
    fn swapped_away(&self, netuid: u16, hotkey: AccountId) -> Result<Option<(String, String)>, CliError> {
        if self.read(|state| taonet_chain::ledger::neurons::uid(state, netuid, &hotkey))?.is_some() {
            return Ok(None);
        }

        let last = self.swaps(netuid)?.into_iter().find(|swap| swap.old == hotkey || swap.new == hotkey);
        Ok(last.filter(|swap| swap.old == hotkey).map(|Swap { block, old, new }| {
            let sentence = format!(
                "{} was swapped for {} in block {}",
                self.name(&old),
                self.name(&new),
                grouped(block)
            );
            (sentence, pastable(format!("taonet explain neuron {new} -u {netuid}")))
        }))
    }

    /// Explains why a neuron's rewards differ from those of the previous epoch, as JSON and as text. Both are empty for
    /// the first epoch.
    pub(super) fn change_in_rewards(&self, later: &Epoch, uid: usize) -> (Value, String) {
        if later.index <= 1 {
            return (Value::Null, String::new());
        }

        match self.compare(later, uid) {
            Ok(change) => (json!(change), format!("\n{}", screen::change(&change))),
            Err(error) => {
                let block = grouped(later.since.saturating_sub(1));
                let cause = error.error.sentence;
                let text = format!("\nFailed to compare with the epoch at block {block}:\n  {cause}\n");
                (json!({ "unknown": cause }), text)
            }
        }
    }

    /// Executes the epoch `later` and the one before it again, and compares the neuron's rewards in them.
    fn compare(&self, later: &Epoch, uid: usize) -> Result<Change, CliError> {
        let netuid = later.netuid;
        let names = self.names.all();
        let (before, trace) = execute(&self.client, later.block)?;
        // `since` is the first block whose emission an epoch pays out, so the block before it ran the previous
        // epoch.
        let (old_state, old_trace) = execute(&self.client, later.since.saturating_sub(1))?;

        // The earlier epoch may have had fewer mechanisms.
        let ran = old_trace.epochs.iter().find(|ran| ran.netuid == netuid);
        let mechanism = later.mechanism.min(ran.map_or(0, |ran| ran.ballots.len().saturating_sub(1)));

        let both = epoch(&old_trace, &old_state, netuid, mechanism, &names).and_then(|earlier| {
            let later = Inputs::new(later.clone(), &trace, &before)?;
            Ok((earlier.since, Inputs::new(earlier, &old_trace, &old_state)?, later))
        });
        // A failed read of a state would be the real cause of any error, so it is reported first.
        old_state.finish()?;
        before.finish()?;
        let (since, earlier, later) = both.map_err(disagreement)?;

        let start = self.client.state_after(since.saturating_sub(1));
        let longer = earlier.clone().beginning_with(&start);
        // A node may have kept the state of an epoch, but not that of its first block.
        let earlier = if start.finish().is_ok() { longer } else { earlier };

        Ok(change(&earlier, &later, uid, &names))
    }
}
