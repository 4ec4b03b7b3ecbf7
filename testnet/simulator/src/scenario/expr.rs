//! The expression language for the assertions of a scenario. A fact is a function that reads a value from the network,
//! such as `stake('val')`.
//!
//! ```text
//! dividends('copier') < 0.9 * dividends('honest') && supply_conserved()
//! ```
//!
//! Rules:
//! 1. Values are numbers, quoted strings and booleans. A fact is read at the time of the evaluation.
//! 2. Precedence, lowest first: `||`, `&&`, `!`, comparisons (`<` `<=` `>` `>=` `==` `!=`, which do not chain), `+`
//!    `-`, `*` `/`, unary `-`. `min`, `max` and `abs` are built-in numeric functions.
//! 3. Both sides of `&&` and `||` are always evaluated, so that a failed assertion can report the values of all its
//!    facts.
//! 4. A division by zero is an error.
//! 5. Every error reports its position in the assertion's text.
//!
//! Numbers are floating-point. To check the invariants of the ledger exactly, use the fact `supply_conserved()`.

mod numbers;

use crate::HarnessError;
use numbers::{number, number_length};
use std::{fmt, mem::discriminant};
use taonet_subnets::values::is_one_of;

/// The maximum length of an assertion, in bytes.
pub(crate) const MAX_LENGTH: usize = 1_000;

/// The maximum nesting depth of parentheses, unary operators and calls. The limit protects the stack of the recursive
/// parser.
pub(crate) const MAX_DEPTH: usize = 32;

/// An assertion, or a part of one. `at` is the byte offset of its operator in the assertion's text.
#[allow(missing_docs)]
#[derive(Clone, Debug, PartialEq)]
pub enum Expr {
    Literal(Value),
    Call(Call),
    Unary { operator: Unary, of: Box<Expr>, at: usize },
    Binary { operator: Binary, sides: Box<[Expr; 2]>, at: usize },
}

/// A call to a fact, or to `min`, `max` or `abs`.
#[allow(missing_docs)]
#[derive(Clone, Debug, PartialEq)]
pub struct Call {
    pub name: String,
    pub arguments: Vec<Expr>,
    pub at: usize,
}

/// An operator with one operand.
#[allow(missing_docs)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unary {
    Not,
    Minus,
}

/// An operator with two operands.
#[allow(missing_docs)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Binary {
    Or,
    And,
    Less,
    AtMost,
    More,
    AtLeast,
    Equal,
    Unequal,
    Plus,
    Minus,
    Times,
    Over,
}

/// The symbols of operators, longer ones first.
const OPERATORS: [(&str, Binary); 12] = [
    ("||", Binary::Or),
    ("&&", Binary::And),
    ("<=", Binary::AtMost),
    (">=", Binary::AtLeast),
    ("==", Binary::Equal),
    ("!=", Binary::Unequal),
    ("<", Binary::Less),
    (">", Binary::More),
    ("+", Binary::Plus),
    ("-", Binary::Minus),
    ("*", Binary::Times),
    ("/", Binary::Over),
];

/// The value of an expression.
#[allow(missing_docs)]
#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    Number(f64),
    Text(String),
    Truth(bool),
}

/// An error at a byte of an assertion's text.
pub(super) fn error_at(at: usize, sentence: impl Into<String>) -> HarnessError {
    HarnessError::Expr { at, sentence: sentence.into() }
}

impl Expr {
    /// The byte offset of the expression's operator or call in the text; 0 for a literal.
    pub fn at(&self) -> usize {
        match self {
            Expr::Literal(_) => 0,
            Expr::Call(call) => call.at,
            Expr::Unary { at, .. } | Expr::Binary { at, .. } => *at,
        }
    }

    /// Passes every call to `check`, so that names can be checked before anything runs.
    ///
    /// # Errors
    /// The first error of `check`.
    pub(crate) fn each_call(
        &self,
        check: &mut dyn FnMut(&Call) -> Result<(), HarnessError>,
    ) -> Result<(), HarnessError> {
        match self {
            Expr::Literal(_) => Ok(()),
            Expr::Call(call) => {
                check(call)?;
                call.arguments.iter().try_for_each(|argument| argument.each_call(check))
            }
            Expr::Unary { of, .. } => of.each_call(check),
            Expr::Binary { sides, .. } => sides.iter().try_for_each(|side| side.each_call(check)),
        }
    }

    /// Evaluates the facts in this expression and adds them to `used`, for plots. Skips `supply_conserved`, `height`
    /// and `at_block`, which are not plotted. Also skips facts that currently have no value.
    pub(super) fn observe(&self, facts: &dyn Facts, used: &mut Vec<(String, Value)>) {
        let _ = self.each_call(&mut |call| {
            if !["supply_conserved", "height", "at_block"].contains(&call.name.as_str()) {
                let _ = call.value(facts, used);
            }
            Ok(())
        });
    }

    /// Evaluates an assertion.
    ///
    /// # Errors
    /// If the value is not a boolean, a fact has no value, or an operator cannot combine its operands.
    pub fn check(&self, facts: &dyn Facts) -> Result<Evaluation, HarnessError> {
        let mut used = Vec::new();
        match self.value(facts, &mut used)? {
            Value::Truth(holds) => Ok(Evaluation { holds, facts: used }),
            other => {
                Err(error_at(self.at(), format!("expected true or false, got {other}: add a comparison")))
            }
        }
    }

    /// Evaluates the expression. Each fact that it reads is added to `used`, with its value.
    fn value(&self, facts: &dyn Facts, used: &mut Vec<(String, Value)>) -> Result<Value, HarnessError> {
        match self {
            Expr::Literal(value) => Ok(value.clone()),
            Expr::Call(call) => call.value(facts, used),
            Expr::Unary { operator, of, at } => match (operator, of.value(facts, used)?) {
                (Unary::Not, Value::Truth(truth)) => Ok(Value::Truth(!truth)),
                (Unary::Minus, Value::Number(number)) => Ok(Value::Number(-number)),
                (Unary::Not, other) => Err(error_at(*at, format!("`!` expects true or false, got {other}"))),
                (Unary::Minus, other) => Err(error_at(*at, format!("`-` expects a number, got {other}"))),
            },
            Expr::Binary { operator, sides, at } => {
                let [left, right] = &**sides;
                let left = left.value(facts, used)?;
                let right = right.value(facts, used)?;
                operator.apply(&left, &right).map_err(|sentence| error_at(*at, sentence))
            }
        }
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Number(number) => number.fmt(f),
            Value::Text(text) => write!(f, "'{text}'"),
            Value::Truth(truth) => truth.fmt(f),
        }
    }
}

impl fmt::Display for Binary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(OPERATORS.iter().find(|(_, operator)| operator == self).map_or("", |(sign, _)| sign))
    }
}

/// The facts of a network.
pub trait Facts {
    /// The value of a fact.
    ///
    /// # Errors
    /// A message that says why the fact has no value.
    fn fact(&self, name: &str, arguments: &[Value]) -> Result<Value, String>;
}

/// The result of an assertion.
#[derive(Clone, Debug, PartialEq)]
pub struct Evaluation {
    /// Whether the assertion holds.
    pub holds: bool,
    /// The facts that the assertion depends on, such as `stake('val')`, with their values. Each fact is listed once.
    pub facts: Vec<(String, Value)>,
}

impl Call {
    fn value(&self, facts: &dyn Facts, used: &mut Vec<(String, Value)>) -> Result<Value, HarnessError> {
        let arguments: Vec<Value> =
            self.arguments.iter().map(|argument| argument.value(facts, used)).collect::<Result<_, _>>()?;
        if let Some(value) = function(&self.name, &arguments) {
            return Ok(value);
        }

        let value = facts.fact(&self.name, &arguments).map_err(|sentence| error_at(self.at, sentence))?;

        // Note the fact as it would be written, for the report of a failed assertion.
        let written: Vec<String> = arguments.iter().map(Value::to_string).collect();
        let entry = (format!("{}({})", self.name, written.join(", ")), value.clone());
        if !used.contains(&entry) {
            used.push(entry);
        }
        Ok(value)
    }
}

/// The names of the built-in numeric functions.
pub(super) const FUNCTIONS: [&str; 3] = ["abs", "min", "max"];

/// The value of a built-in function; `None` if there is none with this name and these arguments.
fn function(name: &str, arguments: &[Value]) -> Option<Value> {
    let number = match (name, arguments) {
        ("abs", [Value::Number(number)]) => number.abs(),
        ("min", [Value::Number(a), Value::Number(b)]) => a.min(*b),
        ("max", [Value::Number(a), Value::Number(b)]) => a.max(*b),
        _ => return None,
    };
    Some(Value::Number(number))
}

impl Binary {
    fn apply(self, left: &Value, right: &Value) -> Result<Value, String> {
        use Value::{Number, Truth};
        let same_type = discriminant(left) == discriminant(right);
        Ok(match (self, left, right) {
            (Binary::Or, Truth(a), Truth(b)) => Truth(*a || *b),
            (Binary::And, Truth(a), Truth(b)) => Truth(*a && *b),
            (Binary::Equal, a, b) if same_type => Truth(a == b),
            (Binary::Unequal, a, b) if same_type => Truth(a != b),
            (Binary::Less, Number(a), Number(b)) => Truth(a < b),
            (Binary::AtMost, Number(a), Number(b)) => Truth(a <= b),
            (Binary::More, Number(a), Number(b)) => Truth(a > b),
            (Binary::AtLeast, Number(a), Number(b)) => Truth(a >= b),
            (Binary::Plus, Number(a), Number(b)) => Number(a + b),
            (Binary::Minus, Number(a), Number(b)) => Number(a - b),
            (Binary::Times, Number(a), Number(b)) => Number(a * b),
            (Binary::Over, Number(_), Number(0.0)) => return Err("division by zero".to_owned()),
            (Binary::Over, Number(a), Number(b)) => Number(a / b),
            _ => return Err(format!("`{self}` cannot combine {left} and {right}")),
        })
    }
}

/// Parses an assertion.
///
/// # Errors
/// The first syntax error.
pub fn parse(text: &str) -> Result<Expr, HarnessError> {
    if text.len() > MAX_LENGTH {
        let sentence = format!("the assertion is longer than {MAX_LENGTH} bytes: split it");
        return Err(error_at(MAX_LENGTH, sentence));
    }

    let mut parser = Parser { tokens: tokens(text)?, next: 0, end: text.len(), depth: 0 };
    let expr = parser.level(0)?;
    if parser.peek().is_some() { Err(parser.error("expected an operator")) } else { Ok(expr) }
}

/// Splits a text into tokens: numbers, quoted strings, names and symbols. Returns each token with its byte offset.
fn tokens(text: &str) -> Result<Vec<(usize, &str)>, HarnessError> {
    let in_word = |letter: char| letter.is_ascii_alphanumeric() || letter == '.' || letter == '_';
    let mut found = Vec::new();
    let mut at = 0;
    // The number of open parentheses. Inside them, a comma separates arguments, not thousands.
    let mut depth = 0;

    while let Some(first) = text[at..].chars().next() {
        let rest = &text[at..];
        let signs = OPERATORS.iter().map(|(sign, _)| *sign).chain(["!", "(", ")", ","]);
        let length = match first {
            blank if blank.is_whitespace() => {
                at += blank.len_utf8();
                continue;
            }
            // A quoted string includes both its quotes.
            '\'' | '"' => rest[1..].find(first).ok_or_else(|| error_at(at, "unclosed quote"))? + 2,
            '0'..='9' | '.' => number_length(rest, depth == 0),
            letter if in_word(letter) => rest.find(|letter| !in_word(letter)).unwrap_or(rest.len()),
            _ => signs.into_iter().find(|sign| rest.starts_with(sign)).map(str::len).ok_or_else(|| {
                let hint = match first {
                    '=' => ": to compare, use `==`",
                    '&' | '|' => ": the logical operators are `&&` and `||`",
                    _ => "",
                };
                error_at(at, format!("unexpected `{first}`{hint}"))
            })?,
        };

        depth += i32::from(first == '(') - i32::from(first == ')');
        found.push((at, &rest[..length]));
        at += length;
    }
    Ok(found)
}

/// Operators by precedence, lowest first.
const LEVELS: [&[Binary]; 5] = [
    &[Binary::Or],
    &[Binary::And],
    &[Binary::Less, Binary::AtMost, Binary::More, Binary::AtLeast, Binary::Equal, Binary::Unequal],
    &[Binary::Plus, Binary::Minus],
    &[Binary::Times, Binary::Over],
];

/// The index of the comparisons in [`LEVELS`]. `!` has a lower precedence than the comparisons, so `!a < b` means
/// `!(a < b)`.
const COMPARISONS: usize = 2;

/// A recursive-descent parser.
struct Parser<'t> {
    /// Each token with its byte offset.
    tokens: Vec<(usize, &'t str)>,
    /// The index of the next token.
    next: usize,
    /// The length of the text.
    end: usize,
    /// The current nesting depth.
    depth: usize,
}

impl<'t> Parser<'t> {
    fn peek(&self) -> Option<&'t str> {
        self.tokens.get(self.next).map(|(_, token)| *token)
    }

    /// The byte offset of the next token, or of the end of the text.
    fn at(&self) -> usize {
        self.tokens.get(self.next).map_or(self.end, |(at, _)| *at)
    }

    fn error(&self, sentence: impl Into<String>) -> HarnessError {
        error_at(self.at(), sentence)
    }

    /// Skips the next token if it is `wanted`, and says whether it was.
    fn take(&mut self, wanted: &str) -> bool {
        let is_next = self.peek() == Some(wanted);
        if is_next {
            self.next += 1;
        }
        is_next
    }

    /// Parses an expression whose operators have at least the precedence of `LEVELS[level]`.
    fn level(&mut self, level: usize) -> Result<Expr, HarnessError> {
        if level == COMPARISONS && self.peek() == Some("!") {
            return self.unary(Unary::Not, |parser| parser.level(COMPARISONS));
        }

        let Some(operators) = LEVELS.get(level) else { return self.signed() };
        let mut left = self.level(level + 1)?;
        while let Some(operator) = self.operator(operators) {
            let at = self.at();
            self.next += 1;
            let right = self.level(level + 1)?;
            left = Expr::Binary { operator, sides: Box::new([left, right]), at };
            if level == COMPARISONS && self.operator(operators).is_some() {
                return Err(self.error("comparisons cannot be chained: use `a < b && b < c`"));
            }
        }
        Ok(left)
    }

    /// The next token, if it is one of these operators.
    fn operator(&self, among: &[Binary]) -> Option<Binary> {
        let (_, operator) = OPERATORS.iter().find(|(sign, _)| self.peek() == Some(*sign))?;
        among.contains(operator).then_some(*operator)
    }

    /// Parses an atom with any number of minus signs before it.
    fn signed(&mut self) -> Result<Expr, HarnessError> {
        if self.peek() == Some("-") { self.unary(Unary::Minus, Parser::signed) } else { self.atom() }
    }

    /// Skips a unary operator, and parses its operand.
    fn unary(
        &mut self,
        operator: Unary,
        operand: impl FnOnce(&mut Self) -> Result<Expr, HarnessError>,
    ) -> Result<Expr, HarnessError> {
        let at = self.at();
        self.next += 1;
        let of = Box::new(self.deeper(operand)?);
        Ok(Expr::Unary { operator, of, at })
    }

    /// Parses a literal, a call, or an expression in parentheses.
    fn atom(&mut self) -> Result<Expr, HarnessError> {
        let at = self.at();
        let Some(token) = self.peek() else {
            return Err(self.error("unexpected end: expected a number, a quoted name or a fact"));
        };
        self.next += 1;

        Ok(Expr::Literal(match token.as_bytes()[0] {
            b'0'..=b'9' | b'.' => Value::Number(number(token).map_err(|sentence| error_at(at, sentence))?),
            b'\'' | b'"' => Value::Text(token[1..token.len() - 1].to_owned()),
            _ if is_one_of(token, "true false") => Value::Truth(is_one_of(token, "true")),
            b'a'..=b'z' | b'A'..=b'Z' | b'_' => return self.call(at, token),
            b'(' => {
                let inner = self.deeper(|parser| parser.level(0))?;
                return if self.take(")") { Ok(inner) } else { Err(self.error(CLOSE)) };
            }
            _ => return Err(error_at(at, "expected a number, a quoted name or a fact")),
        }))
    }

    /// Parses the arguments after the name of a fact or a function.
    fn call(&mut self, at: usize, name: &str) -> Result<Expr, HarnessError> {
        if !self.take("(") {
            let sentence =
                format!("unexpected `{name}`: use `{name}(…)` for a fact, or `'{name}'` for a name");
            return Err(error_at(at, sentence));
        }

        let mut arguments = Vec::new();
        while !self.take(")") {
            if !arguments.is_empty() && !self.take(",") {
                return Err(self.error(CLOSE));
            }
            arguments.push(self.deeper(|parser| parser.level(0))?);
        }
        Ok(Expr::Call(Call { name: name.to_owned(), arguments, at }))
    }

    /// Runs `inner` one level of nesting deeper, unless that exceeds [`MAX_DEPTH`].
    fn deeper(
        &mut self,
        inner: impl FnOnce(&mut Self) -> Result<Expr, HarnessError>,
    ) -> Result<Expr, HarnessError> {
        if self.depth >= MAX_DEPTH {
            return Err(self.error(format!("more than {MAX_DEPTH} levels of nesting")));
        }

        self.depth += 1;
        let inner = inner(self);
        self.depth -= 1;
        inner
    }
}

const CLOSE: &str = "expected a closing parenthesis";

#[cfg(test)]
mod tests {
    use super::{Expr, Facts, Value, parse};
    use proptest::prelude::*;

    /// Fixed facts for tests: the `pay` of two participants, and the boolean `calm`.
    struct FixedFacts;

    impl Facts for FixedFacts {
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
        let checked = parse(text).and_then(|expr| expr.check(&FixedFacts));
        checked.map(|account| account.holds).map_err(|error| format!("{}: {error}", error.in_assertion()))
    }

    #[test]
    fn assertions_follow_the_rules_of_arithmetic() {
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
    fn an_error_has_a_position_and_a_remedy() {
        let cases = [
            ("", "0: unexpected end: expected a number, a quoted name or a fact"),
            ("1 <", "3: unexpected end: expected a number, a quoted name or a fact"),
            ("1 < < 2", "4: expected a number, a quoted name or a fact"),
            ("(1 < 2", "6: expected a closing parenthesis"),
            ("calm(1 2)", "7: expected a closing parenthesis"),
            ("1 < 2 3", "6: expected an operator"),
            ("1 < 2 < 3", "6: comparisons cannot be chained: use `a < b && b < c`"),
            ("1 = 1", "2: unexpected `=`: to compare, use `==`"),
            ("calm() & calm()", "7: unexpected `&`: the logical operators are `&&` and `||`"),
            ("pay(ann) > 1", "4: unexpected `ann`: use `ann(…)` for a fact, or `'ann'` for a name"),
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
        let expr = parse("pay('ann') < pay('bob') && pay('ann') > 0").expect("the assertion is valid");
        let account = expr.check(&FixedFacts).expect("all facts exist");
        let facts: Vec<String> =
            account.facts.iter().map(|(fact, value)| format!("{fact} = {value}")).collect();
        assert!(!account.holds);
        assert_eq!(facts, ["pay('ann') = 3", "pay('bob') = 2"]);
    }

    #[test]
    fn names_can_be_checked_before_anything_runs() {
        let expr = parse("max(pay('ann'), 1) > 0 || !calm()").expect("the assertion is valid");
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
        assert_eq!(holds(&long), Err("1000: the assertion is longer than 1000 bytes: split it".to_owned()));
    }

    proptest! {
        /// No text makes the parser panic.
        #[test]
        fn arbitrary_text_never_panics(text in "[a-z'\"0-9.<>=!&|()+*/, é-]{0,60}") {
            let _ = parse(&text).and_then(|expr: Expr| expr.check(&FixedFacts));
        }
    }
}
