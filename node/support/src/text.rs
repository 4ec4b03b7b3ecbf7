//! Makes untrusted text safe to show. Control characters could otherwise change what a terminal, a page, a table or a
//! printed command displays. Also explains characters that cannot be seen in a pasted file.

use std::borrow::Cow;

/// Whether a character acts on the text around it: a C0 or C1 control, a separator of lines or paragraphs, or one of
/// Unicode's controls of direction, which can reverse the rest of a line.
pub fn is_control(character: char) -> bool {
    character.is_control()
        || matches!(character, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Writes each control character as an escape, such as `\n` or `\u{202e}`. The result is one line.
pub fn printable(text: &str) -> Cow<'_, str> {
    replaced(text, is_control, |character| character.escape_default().collect())
}

/// Like [`printable`], but keeps line breaks and tabs.
pub fn printable_lines(text: &str) -> Cow<'_, str> {
    replaced(text, is_control_in_lines, |character| character.escape_default().collect())
}

/// Writes each control character in the strings of a JSON document as an escape, such as `\u202e`. The document keeps
/// its meaning, and YAML reads its strings in the same way. YAML also needs escapes for U+FFFE and U+FFFF.
pub fn printable_json(json: &str) -> Cow<'_, str> {
    let needs_escape = |character| {
        is_control_in_lines(character) || matches!(character, '\u{feff}' | '\u{fffe}' | '\u{ffff}')
    };
    replaced(json, needs_escape, |character| format!("\\u{:04x}", u32::from(character)))
}

fn is_control_in_lines(character: char) -> bool {
    is_control(character) && character != '\n' && character != '\t'
}

/// Replaces each character that `which` selects by `with` of it. Allocates only if there is such a character.
fn replaced(text: &str, which: fn(char) -> bool, with: fn(char) -> String) -> Cow<'_, str> {
    if !text.contains(which) {
        return text.into();
    }
    text.chars()
        .map(|character| if which(character) { with(character) } else { character.into() })
        .collect::<String>()
        .into()
}

/// The byte at which a text stops being TOML; `None` if all of it is.
pub fn toml_error_at(text: &str) -> Option<usize> {
    Some(toml::de::DeTable::parse(text).err()?.span()?.start)
}

/// Explains a TOML syntax error, if its line contains something that a web page, a word processor or a narrow terminal
/// has put there. The TOML reader's own messages do not name such things, and some cannot be seen.
pub fn pasted(text: &str) -> Option<&'static str> {
    let at = toml_error_at(text)?;
    let start = text.get(..at)?.rfind('\n').map_or(0, |end| end + 1);
    let line = text[start..].lines().next()?;
    let is_unseen = |character: char| {
        !character.is_ascii()
            && (character.is_whitespace() || is_control(character) || character == '\u{200b}')
    };

    let explanation = if line.starts_with("```") {
        "this line is a Markdown code fence; remove it"
    } else if line.split_whitespace().take(2).any(|word| word.ends_with('…')) {
        "`…` means that a name or value was truncated; print the table in a wider terminal, or as JSON"
    } else if line.contains(['“', '”', '‘', '’', '„']) {
        "this line has typographic quotes; use straight quotes"
    } else if line.contains(is_unseen) {
        "this line has a no-break space or another invisible character; retype it"
    } else {
        return None;
    };
    Some(explanation)
}

/// Quotes a word for the shell, if necessary.
///
/// ```
/// use taonet_support::text::quoted;
/// assert_eq!([quoted("a.toml"), quoted("a b"), quoted("it's"), quoted("")], ["a.toml", "'a b'", r"'it'\''s'", "''"]);
/// ```
pub fn quoted(word: &str) -> String {
    let plain = |sign: char| sign.is_alphanumeric() || "-_./:@%+,=".contains(sign);
    if !word.is_empty() && word.chars().all(plain) {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\'', r"'\''"))
}

/// A duration in the largest unit that fits twice, such as `90 s` or `5 minutes`. It is given in milliseconds.
pub fn duration(ms: u64) -> String {
    let units = [(86_400_000, "days"), (3_600_000, "hours"), (60_000, "minutes")];
    let (length, unit) = units.into_iter().find(|(length, _)| ms >= 2 * length).unwrap_or((1_000, "s"));
    format!("{} {unit}", ms.saturating_add(length / 2) / length)
}
