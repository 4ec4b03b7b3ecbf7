//! Reads and writes the JSON of vector files. [`Fields`] reads an object field by field, and [`Recorded`] converts
//! between Rust types and JSON values.

use serde::Deserialize;
use serde_json::{Value, json};
use std::{
    cell::Cell,
    collections::{BTreeMap, BTreeSet},
    error::Error,
};
use taonet_chain::{
    AccountId,
    call::{Identity, SubnetIdentity},
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::{I32F32, I64F64, I96F32, U64F64, U96F32},
    share_pool::SafeFloat,
};

/// The result of running a case or a file. An error says why it could not be run, and is reported as a failure.
pub(super) type Fallible<T = ()> = Result<T, Box<dyn Error>>;

/// The results of a rule, each with the name of its field in the vector files.
pub(super) type Results = Vec<(&'static str, Value)>;

/// Converts results to a JSON object, with their names as keys.
pub(super) fn object(results: Results) -> Value {
    results.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}

/// `results! { name: value, … }`: builds [`Results`] from values of [`Recorded`] types.
macro_rules! results {
    ($($name:ident: $value:expr),* $(,)?) => {
        vec![$((stringify!($name), $crate::record::Recorded::write(&$value))),*]
    };
}

/// `read!(fields, Type { field, field: "name", …; field = value })`: builds a struct or an enum variant. Each field is
/// read from the JSON field of the same name; `field: "name"` reads it from `name` instead. The field after `;` gets
/// the given value.
macro_rules! read {
    (@name $field:ident) => { stringify!($field) };
    (@name $field:ident $name:literal) => { $name };
    (
        $fields:expr, $($type:ident)::+ {
            $($field:ident $(: $name:literal)?),* $(,)? $(; $fixed:ident = $value:expr)?
        }
    ) => {
        $($type)::+ {
            $($field: $fields.get($crate::record::read!(@name $field $($name)?))?,)*
            $($fixed: $value)?
        }
    };
}

pub(super) use {read, results};

/// The fields of a recorded item. Each field is marked when it is read, so that [`Fields::finish`] can report unknown
/// fields.
pub(super) struct Fields<'a> {
    /// Each field's value, and whether it has been read.
    fields: BTreeMap<&'a str, (&'a Value, Cell<bool>)>,
    strict: bool,
}

impl<'a> Fields<'a> {
    /// The fields of an object, or of an array with these `columns`.
    pub(super) fn new(value: &'a Value, columns: &[&'a str], strict: bool) -> Fallible<Fields<'a>> {
        let fields: Vec<(&str, &Value)> = match value {
            Value::Object(fields) => fields.iter().map(|(name, value)| (name.as_str(), value)).collect(),
            Value::Array(row) if row.len() == columns.len() => columns.iter().copied().zip(row).collect(),
            Value::Array(row) => {
                return Err(format!("invalid length {}, expected {}", row.len(), columns.len()).into());
            }
            _ => return Err(format!("invalid type: {value}, expected an object").into()),
        };

        let unused = |(name, value)| (name, (value, Cell::new(false)));
        Ok(Fields { fields: fields.into_iter().map(unused).collect(), strict })
    }

    /// The JSON value of a field; null if the field is missing.
    pub(super) fn value(&self, name: &str) -> &'a Value {
        static NULL: Value = Value::Null;
        self.fields.get(name).map_or(&NULL, |(value, used)| {
            used.set(true);
            value
        })
    }

    /// The value of a field.
    pub(super) fn get<T: Recorded>(&self, name: &str) -> Fallible<T> {
        let value = self.value(name);
        let is_missing = !self.fields.contains_key(name);
        T::read(value).map_err(|reason| match value {
            _ if is_missing => format!("missing field `{name}`").into(),
            Value::Array(_) | Value::Object(_) => format!("{name}: {reason}").into(),
            _ => format!("{name} is {value}: {reason}").into(),
        })
    }

    /// Reads a field that is an object.
    pub(super) fn object<T>(&self, name: &str, read: impl FnOnce(&Fields<'a>) -> Fallible<T>) -> Fallible<T> {
        self.nested(self.value(name), read)
    }

    /// Reads a field that is a list of objects.
    pub(super) fn list<T>(&self, name: &str, read: impl Fn(&Fields<'a>) -> Fallible<T>) -> Fallible<Vec<T>> {
        let list = self.value(name).as_array().ok_or_else(|| format!("{name} is not a list"))?;
        list.iter().map(|item| self.nested(item, &read)).collect()
    }

    fn nested<T>(&self, value: &'a Value, read: impl FnOnce(&Fields<'a>) -> Fallible<T>) -> Fallible<T> {
        let fields = Fields::new(value, &[], self.strict)?;
        let result = read(&fields)?;
        fields.finish()?;
        Ok(result)
    }

    /// In strict mode, fails if a field was never read.
    pub(super) fn finish(&self) -> Fallible {
        if !self.strict {
            return Ok(());
        }

        match self.fields.iter().find(|(_, (_, used))| !used.get()) {
            Some((name, _)) => Err(format!("unknown field `{name}`").into()),
            None => Ok(()),
        }
    }
}

/// A type that occurs in vector files.
pub(super) trait Recorded: Sized {
    /// Reads a value from the JSON of a vector file.
    fn read(value: &Value) -> Fallible<Self>;
    /// Writes the value as a vector file would.
    fn write(&self) -> Value;
}

/// Implements [`Recorded`] from entries `Type: |value| how to read it, |this| how to write it;`.
macro_rules! recorded {
    ($($type:ty: |$value:ident| $read:expr, |$this:ident| $write:expr;)*) => { $(
        impl Recorded for $type {
            fn read($value: &Value) -> Fallible<Self> {
                Ok($read)
            }

            fn write(&self) -> Value {
                let $this = self;
                json!($write)
            }
        }
    )* };
}

macro_rules! recorded_by_serde {
    ($($type:ty)*) => { recorded! { $($type: |value| <$type>::deserialize(value)?, |this| this;)* } };
}

/// A fixed-point number is recorded as its raw bits.
macro_rules! recorded_fixed_point {
    ($($type:ident)*) => {
        recorded! { $($type: |value| $type::from_bits(Recorded::read(value)?), |this| this.to_bits().write();)* }
    };
}

recorded_by_serde! {
    bool u8 u16 u32 u64 usize i16 i64 String BTreeSet<u16> BTreeSet<u64> Box<Identity> Box<SubnetIdentity>
}
recorded_fixed_point! { I32F32 I64F64 I96F32 U64F64 U96F32 }
recorded! {
    u128: |value| String::deserialize(value)?.parse()?, |this| this.to_string();
    i128: |value| String::deserialize(value)?.parse()?, |this| this.to_string();
    Tao: |value| Tao::new(u64::read(value)?), |this| this.units();
    Alpha: |value| Alpha::new(u64::read(value)?), |this| this.units();
    [u8; 32]: |value| hex::FromHex::from_hex(String::deserialize(value)?)?, |this| hex::encode(this);
    // Mantissa and exponent.
    SafeFloat: |value| {
        let (mantissa, exponent) = Recorded::read(value)?;
        SafeFloat::new(mantissa, exponent).ok_or("the mantissa exceeds 10^21")?
    }, |this| (this.mantissa(), this.exponent()).write();
    AccountId: |value| account(u64::read(value)?), |this| account_number(this);
}

impl<T: Recorded> Recorded for Option<T> {
    fn read(value: &Value) -> Fallible<Self> {
        if value.is_null() { Ok(None) } else { T::read(value).map(Some) }
    }

    fn write(&self) -> Value {
        self.as_ref().map_or(Value::Null, T::write)
    }
}

impl<T: Recorded> Recorded for Vec<T> {
    fn read(value: &Value) -> Fallible<Self> {
        value.as_array().ok_or_else(|| format!("{value} is not a list"))?.iter().map(T::read).collect()
    }

    fn write(&self) -> Value {
        self.iter().map(T::write).collect()
    }
}

/// A tuple is recorded as an array.
macro_rules! recorded_tuple {
    ($($type:ident $position:tt),*) => {
        impl<$($type: Recorded),*> Recorded for ($($type,)*) {
            fn read(value: &Value) -> Fallible<Self> {
                let columns = [$($position),*].len();
                match value.as_array() {
                    Some(row) if row.len() == columns => Ok(($($type::read(&row[$position])?,)*)),
                    _ => Err(format!("{value}, which does not have {columns} columns").into()),
                }
            }

            fn write(&self) -> Value {
                Value::Array(vec![$(self.$position.write()),*])
            }
        }
    };
}

recorded_tuple! { A 0, B 1 }
recorded_tuple! { A 0, B 1, C 2 }
recorded_tuple! { A 0, B 1, C 2, D 3 }
recorded_tuple! { A 0, B 1, C 2, D 3, E 4 }
recorded_tuple! { A 0, B 1, C 2, D 3, E 4, F 5 }

/// The first byte of every ID that [`account`] returns.
const ACCOUNT_MARK: u8 = 1;

/// Converts an account number to an account ID. The recorded block sequences identify accounts by such numbers. The ID
/// ends with the number in big-endian order, so IDs sort like their numbers. The first byte is non-zero, so number 0
/// does not become the all-zero account.
pub(super) fn account(number: u64) -> AccountId {
    let mut bytes = [0; 32];
    bytes[0] = ACCOUNT_MARK;
    bytes[24..].copy_from_slice(&number.to_be_bytes());
    AccountId(bytes)
}

/// The inverse of [`account`]. Returns `u64::MAX` for an account without a number, such as the account of a subnet.
fn account_number(named: &AccountId) -> u64 {
    let number = named.0[24..].iter().fold(0, |number, byte| number << 8 | u64::from(*byte));
    if account(number) == *named { number } else { u64::MAX }
}
