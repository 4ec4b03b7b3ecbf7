//! The language of assertions, rule by rule.

use super::{Expr, Facts, Value, parse};
use proptest::prelude::*;

/// Two participants and a boolean.
struct Town;

impl Facts for Town {
    fn fact(&self, name: &str, arguments: &[Value]) -> Result<Value, String> {
        match (name, arguments) {
            ("pay", [Value::Text(who)]) if who == "ann" => Ok(Value::Number(3.0)),
            ("pay", [Value::Text(who)]) if who == "bob" => Ok(Value::Number(2.0)),
            ("calm", []) => Ok(Value::Truth(true)),
            _ => Err(format!("unknown fact `{name}`")),
        }
    }
}

fn holds(text: &str) -> Result<bool, String> {
    let checked = parse(text).and_then(|expr| expr.check(&Town));
    checked.map(|account| account.holds).map_err(|error| format!("{}: {error}", error.at))
}

#[test]
fn an_assertion_says_what_it_says_in_arithmetic() {
    let cases = [
        ("pay('ann') > pay(\"bob\")", true),
        ("1 + 2 * 3 == 7", true),
        ("(1 + 2) * 3 == 9", true),
        ("8 - 4 - 2 == 2", true),
        ("8 / 4 / 2 == 1", true),
        ("-2 * -3 == 6", true),
        ("1 < 2 && 2 < 3 || false", true),
        ("false && false || true", true),
        ("!(1 < 2)", false),
        ("!1 < 2", false),
        ("!calm() || calm()", true),
        ("1_000 <= 1e3", true),
        ("'a' != 'b' && 'a' == 'a'", true),
        ("abs(-2) == max(1, 2) && min(1, 2) == 1", true),
        ("calm() == true", true),
    ];
    for (text, expected) in cases {
        assert_eq!(holds(text), Ok(expected), "{text}");
    }
}

#[test]
fn a_mistake_says_where_it_is_and_what_would_be_right() {
    let cases = [
        ("", "0: unexpected end: expected a number, a quoted name or a fact"),
        ("1 <", "3: unexpected end: expected a number, a quoted name or a fact"),
        ("1 < < 2", "4: expected a number, a quoted name or a fact"),
        ("(1 < 2", "6: expected a closing parenthesis"),
        ("calm(1 2)", "7: expected a closing parenthesis"),
        ("1 < 2 3", "6: expected an operator"),
        ("1 < 2 < 3", "6: comparisons do not chain: write `a < b && b < c`"),
        ("1 = 1", "2: unexpected `=`: to compare, write `==`"),
        ("calm() & calm()", "7: unexpected `&`: write it twice"),
        ("pay(ann) > 1", "4: `ann` is a fact: write `ann(…)`, or quote the name of a participant"),
        ("pay('ann", "4: unclosed quote"),
        ("1.2.3 > 1", "0: invalid number `1.2.3`"),
        ("pay('eve') > 1", "0: unknown fact `pay`"),
        ("1 / 0 > 1", "2: division by zero"),
        ("1 + 1", "2: expected true or false, got 2: add a comparison"),
        ("1 && calm()", "2: `&&` cannot combine 1 and true"),
        ("!1", "0: `!` expects true or false, got 1"),
        ("-calm()", "0: `-` expects a number, got true"),
        ("'a' < 'b'", "4: `<` cannot combine 'a' and 'b'"),
    ];
    for (text, expected) in cases {
        assert_eq!(holds(text), Err(expected.to_owned()), "{text}");
    }
}

#[test]
fn a_failure_comes_with_every_fact_that_it_rests_on() {
    let expr = parse("pay('ann') < pay('bob') && pay('ann') > 0").expect("it can be read");
    let account = expr.check(&Town).expect("all is known");
    let facts: Vec<String> = account.facts.iter().map(|(fact, value)| format!("{fact} = {value}")).collect();
    assert!(!account.holds);
    assert_eq!(facts, ["pay('ann') = 3", "pay('bob') = 2"]);
}

#[test]
fn names_can_be_checked_before_anything_runs() {
    let expr = parse("max(pay('ann'), 1) > 0 || !calm()").expect("it can be read");
    let mut names = Vec::new();
    let all = expr.each_call(&mut |call| {
        names.push(call.name.clone());
        Ok(())
    });
    assert_eq!((all, names), (Ok(()), vec!["max".to_owned(), "pay".to_owned(), "calm".to_owned()]));
}

#[test]
fn long_and_deep_assertions_are_refused() {
    let deep = format!("{}1{} > 0", "(".repeat(200), ")".repeat(200));
    assert_eq!(holds(&deep), Err("33: more than 32 levels of nesting".to_owned()));
    let long = format!("{} > 0", "1+".repeat(600));
    assert_eq!(holds(&long), Err("1000: an assertion has at most 1000 characters: split it".to_owned()));
}

proptest! {
    /// No text makes the parser panic.
    #[test]
    fn no_text_is_too_much(text in "[a-z'\"0-9.<>=!&|()+*/, é-]{0,60}") {
        let _ = parse(&text).and_then(|expr: Expr| expr.check(&Town));
    }
}
