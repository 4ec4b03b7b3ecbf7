//! From text to tokens, and from tokens to an expression: one function per level of precedence.

use super::{Binary, Call, Expr, ExprError, MAX_DEPTH, MAX_LENGTH, OPERATORS, Unary, Value};

/// Parses an assertion.
///
/// # Errors
/// The first syntax error.
pub fn parse(text: &str) -> Result<Expr, ExprError> {
    if text.len() > MAX_LENGTH {
        let sentence = format!("an assertion has at most {MAX_LENGTH} characters: split it");
        return Err(ExprError::new(MAX_LENGTH, sentence));
    }
    let mut parser = Parser { tokens: tokens(text)?, next: 0, end: text.len(), depth: 0 };
    let expr = parser.level(0)?;
    if parser.peek().is_some() { Err(parser.error("expected an operator")) } else { Ok(expr) }
}

/// The tokens of a text, each with its first byte: numbers, quoted strings, names and symbols.
fn tokens(text: &str) -> Result<Vec<(usize, &str)>, ExprError> {
    let in_word = |letter: char| letter.is_ascii_alphanumeric() || letter == '.' || letter == '_';
    let (mut found, mut at) = (Vec::new(), 0);
    while let Some(first) = text[at..].chars().next() {
        let rest = &text[at..];
        let signs = OPERATORS.iter().map(|(sign, _)| *sign).chain(["!", "(", ")", ","]);
        let length = match first {
            blank if blank.is_whitespace() => {
                at += blank.len_utf8();
                continue;
            }
            '\'' | '"' => rest[1..].find(first).ok_or_else(|| ExprError::new(at, "unclosed quote"))? + 2,
            letter if in_word(letter) => rest.find(|letter| !in_word(letter)).unwrap_or(rest.len()),
            _ => signs.into_iter().find(|sign| rest.starts_with(sign)).map(str::len).ok_or_else(|| {
                let hint = match first {
                    '=' => ": to compare, write `==`",
                    '&' | '|' => ": write it twice",
                    _ => "",
                };
                ExprError::new(at, format!("unexpected `{first}`{hint}"))
            })?,
        };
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

/// The level of comparisons; `!` has a lower precedence.
const COMPARISONS: usize = 2;

struct Parser<'t> {
    tokens: Vec<(usize, &'t str)>,
    next: usize,
    end: usize,
    depth: usize,
}

impl<'t> Parser<'t> {
    fn peek(&self) -> Option<&'t str> {
        self.tokens.get(self.next).map(|(_, token)| *token)
    }

    /// The first byte of the next token, or the end of the text.
    fn at(&self) -> usize {
        self.tokens.get(self.next).map_or(self.end, |(at, _)| *at)
    }

    fn error(&self, sentence: impl Into<String>) -> ExprError {
        ExprError::new(self.at(), sentence)
    }

    fn take(&mut self, wanted: &str) -> bool {
        let is_next = self.peek() == Some(wanted);
        self.next += usize::from(is_next);
        is_next
    }

    fn level(&mut self, level: usize) -> Result<Expr, ExprError> {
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
                return Err(self.error("comparisons do not chain: write `a < b && b < c`"));
            }
        }
        Ok(left)
    }

    fn operator(&self, among: &[Binary]) -> Option<Binary> {
        let (_, operator) = OPERATORS.iter().find(|(sign, _)| self.peek() == Some(*sign))?;
        among.contains(operator).then_some(*operator)
    }

    fn signed(&mut self) -> Result<Expr, ExprError> {
        if self.peek() == Some("-") { self.unary(Unary::Minus, Parser::signed) } else { self.atom() }
    }

    fn unary(
        &mut self,
        operator: Unary,
        operand: impl FnOnce(&mut Self) -> Result<Expr, ExprError>,
    ) -> Result<Expr, ExprError> {
        let at = self.at();
        self.next += 1;
        let of = Box::new(self.deeper(operand)?);
        Ok(Expr::Unary { operator, of, at })
    }

    fn atom(&mut self) -> Result<Expr, ExprError> {
        let at = self.at();
        let Some(token) = self.peek() else {
            return Err(self.error("unexpected end: expected a number, a quoted name or a fact"));
        };
        self.next += 1;
        Ok(Expr::Literal(match token.as_bytes()[0] {
            b'0'..=b'9' | b'.' => {
                let digits = token.replace('_', "");
                let number = digits.parse();
                Value::Number(number.map_err(|_| ExprError::new(at, format!("invalid number `{digits}`")))?)
            }
            b'\'' | b'"' => Value::Text(token[1..token.len() - 1].to_owned()),
            _ if token == "true" || token == "false" => Value::Truth(token == "true"),
            b'a'..=b'z' | b'A'..=b'Z' | b'_' => return self.call(at, token),
            b'(' => {
                let inner = self.deeper(|parser| parser.level(0))?;
                return if self.take(")") { Ok(inner) } else { Err(self.error(CLOSE)) };
            }
            _ => return Err(ExprError::new(at, "expected a number, a quoted name or a fact")),
        }))
    }

    fn call(&mut self, at: usize, name: &str) -> Result<Expr, ExprError> {
        if !self.take("(") {
            let sentence =
                format!("`{name}` is a fact: write `{name}(…)`, or quote the name of a participant");
            return Err(ExprError::new(at, sentence));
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

    fn deeper(
        &mut self,
        inner: impl FnOnce(&mut Self) -> Result<Expr, ExprError>,
    ) -> Result<Expr, ExprError> {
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
