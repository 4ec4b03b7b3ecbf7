//! A serde deserializer for TOML that accepts more spellings than TOML's own. If serde asks for an integer, for
//! example, `"1,000"` and `1e3` will do.
//!
//! `read` takes a tree that the crate `toml` has parsed. `deserialize_any` handles a value by its TOML type. The
//! methods for booleans and integers instead turn the value into text (`text_of`), and parse that with
//! `taonet_subnets::values`. A type that asks for `deserialize_any`, as an untagged enum does, does not get these extra
//! spellings.

use super::{Located, text_of};
use serde::de::{
    self, DeserializeSeed, Deserializer, Error as _, IntoDeserializer, MapAccess, Visitor,
    value::{MapAccessDeserializer, SeqDeserializer},
};
use serde_spanned::de::{SpannedDeserializer, is_spanned};
use std::{fmt, ops::Range, vec};
use taonet_subnets::{Error, values};
use toml::{
    Spanned,
    de::{DeString, DeTable, DeValue},
};

/// Reads a file, or one of its tables.
pub(crate) fn read<'t, T: de::Deserialize<'t>>(value: Spanned<DeValue<'t>>) -> Result<T, Located> {
    let span = value.span();
    with_span(span, T::deserialize(ValueDeserializer { key: "".into(), value }))
        .map_err(|ReadError(located)| located)
}

/// The deserializer's error, with its place in the file once that is known.
#[derive(Debug)]
struct ReadError(Located);

impl fmt::Display for ReadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.0)
    }
}

impl std::error::Error for ReadError {}

impl de::Error for ReadError {
    fn custom<T: fmt::Display>(message: T) -> ReadError {
        ReadError((message.to_string(), None))
    }
}

/// Gives an error the place `span`, unless it has one. So an error is about the innermost value that was being read.
fn with_span<T>(span: Range<usize>, result: Result<T, ReadError>) -> Result<T, ReadError> {
    result.map_err(|ReadError((message, inner))| ReadError((message, inner.or(Some(span)))))
}

/// A value, with the key under which it or its array stands.
struct ValueDeserializer<'t> {
    key: DeString<'t>,
    value: Spanned<DeValue<'t>>,
}

/// A value in the form in which a visitor takes it.
enum Content<'t> {
    Table(Entries<'t>),
    Array(SeqDeserializer<vec::IntoIter<ValueDeserializer<'t>>, ReadError>),
    Boolean(bool),
    Signed(i64),
    Unsigned(u64),
    Text(String),
}

impl<'t> ValueDeserializer<'t> {
    /// The part of `deserialize_any` that is not generic, so that it is compiled only once.
    fn into_content(self) -> Result<Content<'t>, ReadError> {
        let span = self.value.span();
        let ValueDeserializer { key, value } = self;

        match value.into_inner() {
            DeValue::Table(table) => Ok(Content::Table(Entries::of(table))),
            DeValue::Array(items) => {
                let items = items.into_iter().map(|value| ValueDeserializer { key: key.clone(), value });
                Ok(Content::Array(SeqDeserializer::new(Vec::from_iter(items).into_iter())))
            }
            DeValue::Boolean(flag) => Ok(Content::Boolean(flag)),
            DeValue::Datetime(_) => {
                let error = ReadError::custom("this is a date or a time; add quotes to use it as a string");
                with_span(span, Err(error))
            }
            single => {
                // Fractions, and integers that are too large for 64 bits, are passed on as text.
                let text = text_of(&single).unwrap_or_default();
                Ok(match (text.parse(), text.parse()) {
                    (Ok(number), _) if single.is_integer() => Content::Signed(number),
                    (_, Ok(number)) if single.is_integer() => Content::Unsigned(number),
                    _ => Content::Text(text),
                })
            }
        }
    }

    /// Adds the key to the error of a value that could not be read.
    fn checked<T>(&self, read: Result<T, Error>) -> Result<T, ReadError> {
        read.map_err(|error| ReadError::custom(format!("invalid value for `{}`: {error}", self.key)))
    }

    /// Reads an integer. Under a key that ends in `_ms`, it may be a duration such as `"1.5s"`.
    fn integer<N: TryFrom<i128>>(&self, text: &str) -> Result<N, ReadError> {
        self.checked(if self.key.ends_with("_ms") {
            values::millis(text, Some(1)).and_then(|millis| values::count(&millis.to_string()))
        } else {
            values::count(text)
        })
    }
}

/// Defines the methods for types that take the text of any single value, and says how they read it. The arguments are
/// pairs of a `Deserializer` method and the `Visitor` method that gets the result, and then one expression that parses
/// the text.
macro_rules! from_text {
    ($($method:ident $visit:ident)*, |$this:ident, $text:ident| $read:expr) => {$(
        fn $method<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, ReadError> {
            let Some($text) = text_of(self.value.get_ref()) else { return self.deserialize_any(visitor) };
            let $this = &self;
            with_span(self.value.span(), $read.and_then(|value| visitor.$visit(value)))
        }
    )*};
}

/// Defines the methods for types that have only TOML's spelling. Each forwards to `deserialize_any`. The parentheses
/// list the types of the arguments that it ignores.
macro_rules! as_written {
    ($($method:ident($($unused:ty),*))*) => {$(
        fn $method<V: Visitor<'t>>(self, $(_: $unused,)* visitor: V) -> Result<V::Value, ReadError> {
            self.deserialize_any(visitor)
        }
    )*};
}

impl<'t> Deserializer<'t> for ValueDeserializer<'t> {
    type Error = ReadError;

    fn deserialize_any<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, ReadError> {
        let span = self.value.span();
        let read = match self.into_content()? {
            Content::Table(entries) => visitor.visit_map(entries),
            Content::Array(items) => visitor.visit_seq(items),
            Content::Boolean(flag) => visitor.visit_bool(flag),
            Content::Signed(number) => visitor.visit_i64(number),
            Content::Unsigned(number) => visitor.visit_u64(number),
            Content::Text(text) => visitor.visit_string(text),
        };
        with_span(span, read)
    }

    from_text!(deserialize_bool visit_bool, |this, text| this.checked(values::boolean(&text)));

    from_text!(
        deserialize_u8 visit_u8 deserialize_u16 visit_u16 deserialize_u32 visit_u32 deserialize_u64 visit_u64
        deserialize_i8 visit_i8 deserialize_i16 visit_i16 deserialize_i32 visit_i32 deserialize_i64 visit_i64
        deserialize_u128 visit_u128 deserialize_i128 visit_i128,
        |this, text| this.integer(&text)
    );

    /// The `value` of a parameter in a scenario's action is text, and needs no quotes.
    fn deserialize_string<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, ReadError> {
        if self.key == "value"
            && let Some(text) = text_of(self.value.get_ref())
        {
            return visitor.visit_string(text);
        }
        self.deserialize_any(visitor)
    }

    fn deserialize_option<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, ReadError> {
        visitor.visit_some(self)
    }

    fn deserialize_unit<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, ReadError> {
        match self.value.get_ref() {
            DeValue::Table(table) if table.is_empty() => visitor.visit_unit(),
            DeValue::Array(items) if items.is_empty() => visitor.visit_unit(),
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'t>>(self, _: &str, visitor: V) -> Result<V::Value, ReadError> {
        with_span(self.value.span(), visitor.visit_newtype_struct(self))
    }

    fn deserialize_struct<V: Visitor<'t>>(
        self,
        name: &'static str,
        _: &[&str],
        visitor: V,
    ) -> Result<V::Value, ReadError> {
        let span = self.value.span();
        // A `Spanned<T>` asks for the place of its value through a struct with a special name.
        if is_spanned(name) {
            visitor.visit_map(SpannedDeserializer::new(self, span))
        } else {
            self.deserialize_any(visitor)
        }
    }

    fn deserialize_enum<V: Visitor<'t>>(
        self,
        _: &str,
        variants: &[&str],
        visitor: V,
    ) -> Result<V::Value, ReadError> {
        let span = self.value.span();
        let read = match self.value.into_inner() {
            DeValue::String(name) => {
                // A choice may be written in any case.
                let known = variants.iter().copied().find(|known| known.eq_ignore_ascii_case(name.trim()));
                visitor.visit_enum(known.unwrap_or(&name).into_deserializer())
            }
            DeValue::Table(table) if table.len() == 1 => {
                visitor.visit_enum(MapAccessDeserializer::new(Entries::of(table)))
            }
            _ => Err(ReadError::custom("expected a name in quotes, or a table with exactly one key")),
        };
        with_span(span, read)
    }

    as_written! {
        deserialize_f32() deserialize_f64() deserialize_char() deserialize_str() deserialize_bytes()
        deserialize_byte_buf() deserialize_seq() deserialize_map() deserialize_identifier()
        deserialize_ignored_any() deserialize_unit_struct(&str) deserialize_tuple(usize)
        deserialize_tuple_struct(&str, usize)
    }
}

impl<'t> IntoDeserializer<'t, ReadError> for ValueDeserializer<'t> {
    type Deserializer = ValueDeserializer<'t>;

    fn into_deserializer(self) -> ValueDeserializer<'t> {
        self
    }
}

/// Gives the entries of a table to serde.
struct Entries<'t> {
    unread: <DeTable<'t> as IntoIterator>::IntoIter,
    /// The value of the key that was read last.
    next_value: Option<ValueDeserializer<'t>>,
}

impl<'t> Entries<'t> {
    fn of(table: DeTable<'t>) -> Entries<'t> {
        Entries { unread: table.into_iter(), next_value: None }
    }

    /// Moves to the next entry, and returns its key.
    fn advance(&mut self) -> Option<ValueDeserializer<'t>> {
        let (key, value) = self.unread.next()?;
        let span = key.span();
        let key = key.into_inner();
        let name = Spanned::new(span, DeValue::String(key.clone()));

        self.next_value = Some(ValueDeserializer { key: key.clone(), value });
        Some(ValueDeserializer { key, value: name })
    }
}

impl<'t> MapAccess<'t> for Entries<'t> {
    type Error = ReadError;

    fn next_key_seed<S: DeserializeSeed<'t>>(&mut self, seed: S) -> Result<Option<S::Value>, ReadError> {
        let Some(key) = self.advance() else { return Ok(None) };
        with_span(key.value.span(), seed.deserialize(key)).map(Some)
    }

    fn next_value_seed<S: DeserializeSeed<'t>>(&mut self, seed: S) -> Result<S::Value, ReadError> {
        let value =
            self.next_value.take().ok_or_else(|| ReadError::custom("a value was read before its key"))?;
        with_span(value.value.span(), seed.deserialize(value))
    }
}
