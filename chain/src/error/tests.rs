//! The table of errors is consistent, and the book lists it.

use super::*;
use std::fmt::Write;

/// Two tables in Markdown: the codes with the errors of each, and the errors by number.
fn table_markdown() -> String {
    let mut text = String::from("\n## By code\n\n| code | errors |\n| --- | --- |\n");
    for &code in Code::ALL {
        let names: Vec<_> =
            CallError::ALL.iter().filter(|error| error.code() == code).map(|error| error.name()).collect();
        let names = if names.is_empty() { "(of tools)".to_owned() } else { names.join(", ") };
        // Writing into a string cannot fail.
        let _ = writeln!(text, "| `{code}` | {names} |");
    }
    text.push_str("\n## By number\n\n| number | error | code | what is wrong | what to do |\n");
    text.push_str("| --- | --- | --- | --- | --- |\n");
    for error in CallError::ALL {
        let (name, code) = (error.name(), error.code());
        let _ = writeln!(
            text,
            "| {} | `{name}` | `{code}` | {} | {} |",
            error.number(),
            error.sentence(),
            error.remedy(),
        );
    }
    text.push('\n');
    text
}

/// The marks between which the page holds the generated tables.
const MARKS: (&str, &str) = ("<!-- errors -->\n", "<!-- end of errors -->\n");

#[test]
fn the_page_of_the_book_is_up_to_date() {
    let page = include_str!("../../../docs/book/errors.md");
    let (_, rest) = page.split_once(MARKS.0).expect("the page has a place for the errors");
    let (printed, _) = rest.split_once(MARKS.1).expect("and its end");
    let expected = table_markdown();
    assert!(
        printed == expected,
        "docs/book/errors.md is not up to date; between its marks belongs\n{expected}"
    );
}

#[test]
fn numbers_ascend_so_none_is_used_twice() {
    assert!(CallError::ALL.is_sorted_by(|a, b| a.number() < b.number()));
}

#[test]
fn there_are_eighteen_codes() {
    assert_eq!(Code::ALL.len(), 18);
}

#[test]
fn every_error_has_a_unique_name_and_number_and_a_remedy() {
    for &error in CallError::ALL {
        assert_eq!(CallError::from_number(error.number()), Some(error));
        assert_eq!(CallError::from_name(error.name()), Some(error));
        assert!(error.sentence().ends_with('.') && error.remedy().ends_with('.'), "{error:?}");
        let bytes = borsh::to_vec(&error).expect("memory does not fail");
        assert_eq!(borsh::from_slice::<CallError>(&bytes).expect("just written"), error);
    }
    assert_eq!(CallError::from_number(0), None);
    assert!(borsh::from_slice::<CallError>(&[0, 0]).is_err());
}
