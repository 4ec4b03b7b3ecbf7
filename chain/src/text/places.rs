//! Finds the place of a key in a TOML file. A *path* joins keys and indices (from 0) with dots, such as
//! `subnet.0.miners.1.policy`.

use toml::{
    Spanned,
    de::{DeTable, DeValue},
};

/// The position in a file to which a path leads.
#[derive(Clone, Copy, Debug, Default)]
pub struct Place {
    /// The byte offset of the key.
    pub key: usize,
    /// The byte offset of the value.
    pub value: usize,
    /// How many steps of the path the file has.
    pub steps: usize,
}

/// The place of the value at `path`. If the value is missing, the place of the table or list that would hold it.
pub fn of(text: &str, path: &str) -> Place {
    let Ok(root) = DeTable::parse(text) else { return Place::default() };
    let span = root.span();
    let mut place = Place { key: span.start, value: span.start, steps: 0 };
    let mut found = &Spanned::new(span, DeValue::Table(root.into_inner()));

    // Follow the path for as long as the file has it. An element of an array has no key, so its value serves as
    // both.
    for step in path.split('.') {
        let next = match found.get_ref() {
            DeValue::Table(table) => table.get_key_value(step).map(|(name, value)| (name.span(), value)),
            DeValue::Array(array) => {
                let value = step.parse().ok().and_then(|index: usize| array.get(index));
                value.map(|value| (value.span(), value))
            }
            _ => None,
        };
        let Some((key, value)) = next else { break };
        place = Place { key: key.start, value: value.span().start, steps: place.steps + 1 };
        found = value;
    }
    place
}

/// A marker that ends a generated line of TOML if the next entry is on the same line in the user's file, as in pasted
/// JSON. [`line_at`] does not count such line breaks.
pub const SAME_LINE: &str = " # in one line with the next entry\n";

/// The line of the byte `at` in the user's file. Lines count from 1.
pub fn line_at(text: &str, at: usize) -> usize {
    let breaks = text.match_indices('\n').take_while(|(end, _)| *end < at);
    breaks.filter(|(end, _)| !text[..=*end].ends_with(SAME_LINE)).count() + 1
}

/// The line of the key at `path`, or of what would hold it. `None` if the file has not even the first key.
pub fn line_of(text: &str, path: &str) -> Option<usize> {
    let place = of(text, path);
    if place.steps == 0 {
        return None;
    }
    Some(line_at(text, place.key))
}
