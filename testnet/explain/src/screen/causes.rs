//! Adds the causes of missing or low rewards to any text.

use super::{MAX_ENTRIES, Page, epoch::first_names};
use crate::epoch::pay::{Pay, Shortfall};

/// Shortfalls whose sentences differ only in the name of the hotkey.
struct Group<'s> {
    /// The sentences without a name.
    nameless: String,
    first: &'s Shortfall,
    names: Vec<&'s str>,
}

/// The sentences about shortfalls, those without any rewards first. Hotkeys with the same causes share their sentences.
pub fn told(shortfalls: &[Shortfall]) -> Vec<String> {
    let mut groups: Vec<Group<'_>> = Vec::new();
    for shortfall in shortfalls {
        let nameless = shortfall.told_of("");
        match groups.iter_mut().find(|group| group.nameless == nameless) {
            Some(group) => group.names.push(&shortfall.name),
            None => groups.push(Group { nameless, first: shortfall, names: vec![&shortfall.name] }),
        }
    }
    groups.sort_by_key(|group| (!group.first.is_unpaid, group.first.role));

    let sentence = |group: &Group<'_>| {
        let others = first_names(&group.names[1..], MAX_ENTRIES - 1);
        let like = if others.is_empty() { others } else { format!(" (like {others})") };
        group.first.told_of(&format!("{}{like}", group.first.name))
    };
    groups.iter().map(sentence).collect()
}

/// Puts sentences about causes below the first paragraph of a text.
pub fn with_causes(text: &str, sentences: &[String]) -> String {
    let mut page = Page::new(false);
    page.lines(" why", sentences.iter().take(MAX_ENTRIES));
    if sentences.len() > MAX_ENTRIES {
        step!(page, "", "… {} more", sentences.len() - MAX_ENTRIES);
    }

    let (first, rest) = text.split_at(text.find("\n\n").map_or(text.len(), |end| end + 1));
    format!("{first}{}{rest}", page.finish())
}

/// The sentences that lead the text about a whole epoch: inherited weights, all shortfalls, and the validators that
/// must wait.
pub fn told_of_epoch(pay: &Pay<'_>) -> Vec<String> {
    let mut sentences = pay.inheritances();
    sentences.extend(told(&pay.shortfalls(None)));
    sentences.extend(pay.waiting_validators().into_iter().take(MAX_ENTRIES).map(|(_, sentence)| sentence));
    sentences
}
