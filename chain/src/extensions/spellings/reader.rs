//! Gives each value of a TOML file to serde as the type that serde asks for, whatever its spelling.

use super::{Located, text_of};
use serde::de::{
    self, DeserializeSeed, Deserializer, Error as _, IntoDeserializer, MapAccess, Visitor,
    value::{MapAccessDeserializer, SeqDeserializer},
};
use serde_spanned::de::{SpannedDeserializer, is_spanned};
use std::{fmt, ops::Range};
use taonet_subnets::{Error, values};
use toml::{
    Spanned,
    de::{DeString, DeTable, DeValue},
};

/// Reads a file, or one of its tables.
pub(crate) fn read<'t, T: de::Deserialize<'t>>(value: Spanned<DeValue<'t>>) -> Result<T, Located> {
    let span = value.span();
    within(span, T::deserialize(Spelled { key: "".into(), value })).map_err(|Misread(located)| located)
}

#[derive(Debug)]
struct Misread(Located);

impl fmt::Display for Misread {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.0)
    }
}

impl std::error::Error for Misread {}

impl de::Error for Misread {
    fn custom<T: fmt::Display>(message: T) -> Misread {
        Misread((message.to_string(), None))
    }
}

/// An error is about the innermost value that was being read.
fn within<T>(span: Range<usize>, result: Result<T, Misread>) -> Result<T, Misread> {
    result.map_err(|Misread((message, inner))| Misread((message, inner.or(Some(span)))))
}

/// A value, with the key under which it or its array stands.
struct Spelled<'t> {
    key: DeString<'t>,
    value: Spanned<DeValue<'t>>,
}

impl Spelled<'_> {
    fn checked<T>(&self, read: Result<T, Error>) -> Result<T, Misread> {
        read.map_err(|error| Misread::custom(format!("invalid value for `{}`: {error}", self.key)))
    }

    fn integer<N: TryFrom<i128>>(&self, text: &str) -> Result<N, Misread> {
        self.checked(if self.key.ends_with("_ms") {
            values::millis(text, Some(1)).and_then(|millis| values::count(&millis.to_string()))
        } else {
            values::count(text)
        })
    }
}

/// Defines the methods for types that take the text of any single value, and says how they read it.
macro_rules! from_text {
    ($($method:ident $visit:ident)*, |$this:ident, $text:ident| $read:expr) => {$(
        fn $method<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, Misread> {
            let Some($text) = text_of(self.value.get_ref()) else { return self.deserialize_any(visitor) };
            let $this = &self;
            within(self.value.span(), $read.and_then(|value| visitor.$visit(value)))
        }
    )*};
}

/// Defines the methods for types that have only TOML's spelling.
macro_rules! as_written {
    ($($method:ident($($unused:ty),*))*) => {$(
        fn $method<V: Visitor<'t>>(self, $(_: $unused,)* visitor: V) -> Result<V::Value, Misread> {
            self.deserialize_any(visitor)
        }
    )*};
}

impl<'t> Deserializer<'t> for Spelled<'t> {
    type Error = Misread;

    fn deserialize_any<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, Misread> {
        let span = self.value.span();
        let Spelled { key, value } = self;
        let read = match value.into_inner() {
            DeValue::Table(table) => visitor.visit_map(Entries::of(table)),
            DeValue::Array(items) => {
                let items = items.into_iter().map(|value| Spelled { key: key.clone(), value });
                visitor.visit_seq(SeqDeserializer::new(items))
            }
            DeValue::Boolean(flag) => visitor.visit_bool(flag),
            DeValue::Datetime(_) => {
                Err(Misread::custom("this is a date or a time; to make it text, add quotes"))
            }
            single => {
                let text = text_of(&single).unwrap_or_default();
                match (text.parse(), text.parse()) {
                    (Ok(number), _) if single.is_integer() => visitor.visit_i64(number),
                    (_, Ok(number)) if single.is_integer() => visitor.visit_u64(number),
                    _ => visitor.visit_string(text),
                }
            }
        };
        within(span, read)
    }

    from_text!(deserialize_bool visit_bool, |this, text| this.checked(values::boolean(&text)));

    from_text!(
        deserialize_u8 visit_u8 deserialize_u16 visit_u16 deserialize_u32 visit_u32 deserialize_u64 visit_u64
        deserialize_i8 visit_i8 deserialize_i16 visit_i16 deserialize_i32 visit_i32 deserialize_i64 visit_i64
        deserialize_u128 visit_u128 deserialize_i128 visit_i128,
        |this, text| this.integer(&text)
    );

    /// The `value` of a parameter in a scenario's action is text, and needs no quotes.
    fn deserialize_string<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, Misread> {
        match text_of(self.value.get_ref()).filter(|_| self.key == "value") {
            Some(text) => visitor.visit_string(text),
            None => self.deserialize_any(visitor),
        }
    }

    fn deserialize_option<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, Misread> {
        visitor.visit_some(self)
    }

    fn deserialize_unit<V: Visitor<'t>>(self, visitor: V) -> Result<V::Value, Misread> {
        match self.value.get_ref() {
            DeValue::Table(table) if table.is_empty() => visitor.visit_unit(),
            DeValue::Array(items) if items.is_empty() => visitor.visit_unit(),
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'t>>(self, _: &str, visitor: V) -> Result<V::Value, Misread> {
        within(self.value.span(), visitor.visit_newtype_struct(self))
    }

    fn deserialize_struct<V: Visitor<'t>>(
        self,
        name: &'static str,
        _: &[&str],
        visitor: V,
    ) -> Result<V::Value, Misread> {
        let span = self.value.span();
        if is_spanned(name) {
            visitor.visit_map(SpannedDeserializer::new(self, span))
        } else {
            self.deserialize_any(visitor)
        }
    }

    fn deserialize_enum<V: Visitor<'t>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value, Misread> {
        let span = self.value.span();
        let read = match self.value.into_inner() {
            DeValue::String(name) => visitor.visit_enum(name.into_deserializer()),
            DeValue::Table(table) if table.len() == 1 => {
                visitor.visit_enum(MapAccessDeserializer::new(Entries::of(table)))
            }
            _ => Err(Misread::custom("expected a name in quotes, or a table with exactly one key")),
        };
        within(span, read)
    }

    as_written! {
        deserialize_f32() deserialize_f64() deserialize_char() deserialize_str() deserialize_bytes()
        deserialize_byte_buf() deserialize_seq() deserialize_map() deserialize_identifier()
        deserialize_ignored_any() deserialize_unit_struct(&str) deserialize_tuple(usize)
        deserialize_tuple_struct(&str, usize)
    }
}

impl<'t> IntoDeserializer<'t, Misread> for Spelled<'t> {
    type Deserializer = Spelled<'t>;

    fn into_deserializer(self) -> Spelled<'t> {
        self
    }
}

/// The entries of a table that are still to be read, and the value of the last key.
struct Entries<'t>(<DeTable<'t> as IntoIterator>::IntoIter, Option<Spelled<'t>>);

impl<'t> Entries<'t> {
    fn of(table: DeTable<'t>) -> Entries<'t> {
        Entries(table.into_iter(), None)
    }
}

impl<'t> MapAccess<'t> for Entries<'t> {
    type Error = Misread;

    fn next_key_seed<S: DeserializeSeed<'t>>(&mut self, seed: S) -> Result<Option<S::Value>, Misread> {
        let Some((key, value)) = self.0.next() else { return Ok(None) };
        let span = key.span();
        let key = key.into_inner();
        let name = Spanned::new(span.clone(), DeValue::String(key.clone()));
        self.1 = Some(Spelled { key: key.clone(), value });
        within(span, seed.deserialize(Spelled { key, value: name })).map(Some)
    }

    fn next_value_seed<S: DeserializeSeed<'t>>(&mut self, seed: S) -> Result<S::Value, Misread> {
        let value = self.1.take().ok_or_else(|| Misread::custom("a value was read before its key"))?;
        within(value.value.span(), seed.deserialize(value))
    }
}
