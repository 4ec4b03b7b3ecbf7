//! Adds the causes of missing or low pay to any text.

use super::{MAX_ENTRIES, Page, epoch::first_names};
use crate::explain::epoch::pay::Shortfall;

/// The sentences about shortfalls, those without any pay first. Hotkeys with the same causes share their sentences.
pub fn told(shortfalls: &[Shortfall]) -> Vec<String> {
    let mut groups: Vec<(String, &Shortfall, Vec<&str>)> = Vec::new();
    for one in shortfalls {
        let nameless = one.told_of("");
        match groups.iter_mut().find(|(other, ..)| *other == nameless) {
            Some((.., names)) => names.push(&one.name),
            None => groups.push((nameless, one, vec![&one.name])),
        }
    }
    groups.sort_by_key(|(_, one, _)| (!one.is_unpaid, one.role));
    let sentence = |(_, one, names): (_, &Shortfall, Vec<&str>)| {
        let each = if names.len() > 1 { "each of " } else { "" };
        one.told_of(&format!("{each}{}", first_names(&names, MAX_ENTRIES)))
    };
    groups.into_iter().map(sentence).collect()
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
