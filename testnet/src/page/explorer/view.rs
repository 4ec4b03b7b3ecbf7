//! What the explorer sends to the browser: tables of text, in which some words are links or buttons.
//!
//! A view has no markup. So a name that somebody has put on the chain can only ever be text.

use serde::Serialize;
use std::ops::Add;

/// One page of the explorer.
#[derive(Debug, Default, Serialize)]
pub(crate) struct View {
    /// The path that leads to this view.
    pub(super) path: String,
    pub(super) title: String,
    pub(super) sections: Vec<Section>,
    /// The path of a view whose sections come below these. It is read separately, because it can take longer.
    pub(super) continued: Option<String>,
}

/// A table. Without columns, each row is a label and its value.
#[derive(Debug, Default, Serialize)]
pub(super) struct Section {
    pub(super) title: &'static str,
    pub(super) columns: &'static [&'static str],
    pub(super) rows: Vec<Vec<Text>>,
    /// What the table leaves out, and the link to its further rows.
    pub(super) footer: Text,
}

/// A piece of text that may contain links and buttons. Pieces are joined with `+`.
#[derive(Debug, Default, Serialize)]
pub(super) struct Text(Vec<Span>);

/// A run of plain text, a link to another view, a button, or the label of folded raw data.
#[derive(Debug, Default, Serialize)]
struct Span {
    text: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    link: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    why: Option<Why>,
    #[serde(skip_serializing_if = "Option::is_none")]
    raw: Option<String>,
}

/// An explanation that a button opens.
#[derive(Debug, Serialize)]
pub(super) struct Why {
    pub(super) title: String,
    pub(super) command: String,
    /// Without an answer, the page runs the command.
    pub(super) answer: Option<String>,
}

pub(super) fn text(text: impl ToString) -> Text {
    Text(vec![Span { text: text.to_string(), ..Span::default() }])
}

pub(super) fn link(text: impl ToString, path: String) -> Text {
    Text(vec![Span { text: text.to_string(), link: Some(path), ..Span::default() }])
}

/// A label that unfolds `raw` when the reader clicks it.
pub(super) fn folded(label: &str, raw: String) -> Text {
    Text(vec![Span { text: label.to_owned(), raw: Some(raw), ..Span::default() }])
}

impl Add for Text {
    type Output = Text;

    fn add(mut self, mut other: Text) -> Text {
        self.0.append(&mut other.0);
        self
    }
}

impl Add<&str> for Text {
    type Output = Text;

    fn add(mut self, more: &str) -> Text {
        match self.0.last_mut() {
            Some(Span { text, link: None, why: None, raw: None }) => text.push_str(more),
            _ => self.0.push(Span { text: more.to_owned(), ..Span::default() }),
        }
        self
    }
}

impl Add<Why> for Text {
    type Output = Text;

    fn add(self, why: Why) -> Text {
        self + " " + Text(vec![Span { text: "Why?".to_owned(), why: Some(why), ..Span::default() }])
    }
}

impl Section {
    /// A list of labels and values. A label without a value is left out.
    pub(super) fn fields<const N: usize>(fields: [(&str, Option<Text>); N]) -> Section {
        let rows = fields.into_iter().filter_map(|(label, value)| Some(vec![text(label), value?]));
        Section { rows: rows.collect(), ..Section::default() }
    }
}

/// Turns the words for which `link_of` has a link into that link. Cuts the sentence after `limit` characters, of which
/// a link counts as one.
pub(super) fn linked(sentence: &str, limit: usize, link_of: impl Fn(&str) -> Option<Text>) -> Text {
    let is_separator = |letter: char| !letter.is_ascii_alphanumeric();
    let mut all = Text::default();
    let mut left = limit;

    // Each part is one word and the separator after it.
    for part in sentence.split_inclusive(is_separator) {
        let word = part.trim_end_matches(is_separator);
        let mut rest = part;
        if let Some(link) = link_of(word)
            && left > 0
        {
            all = all + link;
            rest = &part[word.len()..];
            left -= 1;
        }

        if let Some((end, _)) = rest.char_indices().nth(left) {
            return all + &rest[..end] + "…";
        }
        all = all + rest;
        left -= rest.chars().count();
    }

    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whole_words_become_links_and_long_sentences_are_cut() {
        let shown = |sentence, limit| {
            let Text(spans) =
                linked(sentence, limit, |word| (word == "ann").then(|| link("Ann", String::new())));
            let span = |span: Span| if span.link.is_some() { format!("<{}>", span.text) } else { span.text };
            String::from_iter(spans.into_iter().map(span))
        };
        assert_eq!(shown("to=[ann, anna] τ ann", 99), "to=[<Ann>, anna] τ <Ann>");
        assert_eq!(shown("ann τττ ann", 4), "<Ann> ττ…");
        assert_eq!(shown("ab ann", 3), "ab …");
        assert_eq!(shown("abc", 3), "abc");
    }
}
