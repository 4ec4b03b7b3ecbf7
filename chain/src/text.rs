//! What the errors about a genesis or another TOML file need: the line of a key, and a limit on their length.

pub mod places;

/// A message with more characters is shortened. Only one that quotes a long input has so many.
const LONGEST_MESSAGE: usize = 700;

/// Cuts the middle out of a message that is too long to read: first out of its long words, then out of the whole. The
/// end stays, because it says what to do.
pub fn shortened(message: String) -> String {
    if message.chars().nth(LONGEST_MESSAGE).is_none() {
        return message;
    }

    let words: Vec<String> = message.split(' ').map(|word| ends_of(word, 40, 30)).collect();
    ends_of(&words.join(" "), 120, 360)
}

/// The first and the last characters of a text, with `…` between them.
fn ends_of(text: &str, first: usize, last: usize) -> String {
    let offsets = || text.char_indices().map(|(at, _)| at);
    match (offsets().nth(first), offsets().nth_back(last - 1)) {
        (Some(from), Some(until)) if from < until => format!("{}…{}", &text[..from], &text[until..]),
        _ => text.to_owned(),
    }
}
