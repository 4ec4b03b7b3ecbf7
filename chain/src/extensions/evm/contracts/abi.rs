//! The part of Solidity's ABI encoding that precompiles need.
//!
//! Values are written as words of 32 bytes. A value whose length varies comes after the others, and an offset to it
//! takes its place.
//!
//! The macro `functions!` in `precompiles.rs` reads each argument with `Arguments::read`, and passes a result to
//! `encode`. The Rust type alone decides the layout: nothing compares it with the function's Solidity signature.
//!
//! A number that does not fit its type is an error. Arguments of type `Tao` or `Alpha` are an exception: they saturate
//! at `u64::MAX`, as on mainnet. Contracts rely on this when they pass `type(uint256).max` to mean "all" or "any
//! price".

use crate::{AccountId, CallError, Hash, extensions::evm::ethereum::Address};
use evm::uint::U256;
use taonet_subnets::amount::{Alpha, Tao};

/// The selector of `Error(string)`.
const ERROR: [u8; 4] = [0x08, 0xc3, 0x79, 0xa0];

/// An event keeps at most this many characters of a revert reason.
const MAX_REASON: usize = 256;

/// The arguments of a function.
pub(super) struct Arguments<'a> {
    bytes: &'a [u8],
    /// The offset of the next word.
    next: usize,
}

impl<'a> Arguments<'a> {
    pub(super) const fn new(bytes: &'a [u8]) -> Arguments<'a> {
        Arguments { bytes, next: 0 }
    }

    /// The next argument.
    pub(super) fn read<T: Argument>(&mut self) -> Result<T, CallError> {
        T::read(self).ok_or(CallError::InvalidPrecompileCall)
    }

    fn word(&mut self) -> Option<[u8; 32]> {
        let word = *self.bytes.get(self.next..)?.first_chunk()?;
        self.next += 32;
        Some(word)
    }

    /// The last `N` bytes of the next word; `None` unless its other bytes are zero.
    fn low<const N: usize>(&mut self) -> Option<[u8; N]> {
        let word = self.word()?;
        let (high, low) = word.split_last_chunk()?;
        high.iter().all(|byte| *byte == 0).then_some(*low)
    }

    /// The next word as an amount, which saturates.
    fn amount(&mut self) -> Option<u64> {
        self.word().map(|word| u64::read(&mut Arguments::new(&word)).unwrap_or(u64::MAX))
    }

    /// Reads the header of a list. Returns the list's length, and the remaining input starting at the first item.
    fn list(&mut self) -> Option<(usize, &'a [u8])> {
        let offset = u32::read(self)? as usize;
        let list = self.bytes.get(offset..)?;
        let length = u32::read(&mut Arguments::new(list))? as usize;
        Some((length, list.get(32..)?))
    }

    fn items<T: Argument>(&mut self) -> Option<Vec<T>> {
        let (length, items) = self.list()?;
        let mut items = Arguments::new(items);
        (0..length).map(|_| T::read(&mut items)).collect()
    }

    /// Reads a list of lists. Inner lists can overlap, so a short input could describe very many items. Together they
    /// must not have more items than the input has words.
    fn rows(&mut self) -> Option<Vec<Vec<u16>>> {
        let (length, rows) = self.list()?;
        let mut items_left = rows.len() / 32;
        let mut input = Arguments::new(rows);

        let mut rows = Vec::new();
        for _ in 0..length {
            let row = input.items()?;
            items_left = items_left.checked_sub(row.len())?;
            rows.push(row);
        }
        Some(rows)
    }
}

/// A type that can be decoded from the arguments of a function.
pub(super) trait Argument: Sized {
    fn read(from: &mut Arguments<'_>) -> Option<Self>;
}

/// A type that can be encoded as the return value of a function.
pub(super) trait Output {
    /// Whether the length varies. Such a value is written after the others, and an offset takes its place.
    const IS_DYNAMIC: bool = false;
    /// Whether the value stands for several results of a function.
    const IS_TUPLE: bool = false;

    fn encode(self) -> Vec<u8>;
}

/// An amount that does not saturate.
pub(super) struct Exact<T>(pub(super) T);

/// An optional argument is two arguments: whether it is given, and its value.
impl<T: Argument> Argument for Option<T> {
    fn read(from: &mut Arguments<'_>) -> Option<Option<T>> {
        let is_given = bool::read(from)?;
        let value = T::read(from)?;
        Some(is_given.then_some(value))
    }
}

/// Several arguments of one type.
impl<T: Argument, const N: usize> Argument for [T; N] {
    fn read(from: &mut Arguments<'_>) -> Option<[T; N]> {
        (0..N).map(|_| T::read(from)).collect::<Option<Vec<T>>>()?.try_into().ok()
    }
}

/// Implements [`Argument`] for each `type = expression;`. The expression reads from the first identifier.
macro_rules! arguments {
    ($from:ident; $($type:ty = $read:expr;)*) => {$(
        impl Argument for $type {
            fn read($from: &mut Arguments<'_>) -> Option<$type> {
                $read
            }
        }
    )*};
}

arguments! { from;
    u8 = from.low().map(u8::from_be_bytes);
    u16 = from.low().map(u16::from_be_bytes);
    u32 = from.low().map(u32::from_be_bytes);
    u64 = from.low().map(u64::from_be_bytes);
    u128 = from.low().map(u128::from_be_bytes);
    bool = u8::read(from).filter(|number| *number < 2).map(|number| number == 1);
    Tao = from.amount().map(Tao::new);
    Alpha = from.amount().map(Alpha::new);
    Address = from.low().map(Address);
    AccountId = from.word().map(AccountId);
    Hash = from.word().map(Hash);
    Vec<u8> = from.list().and_then(|(length, items)| items.get(..length)).map(<[u8]>::to_vec);
    Exact<Tao> = u64::read(from).map(|units| Exact(Tao::new(units)));
    Exact<Alpha> = u64::read(from).map(|units| Exact(Alpha::new(units)));
    U256 = from.word().map(|word| U256::from_big_endian(&word));
    String = String::from_utf8(Vec::read(from)?).ok();
    Vec<u16> = from.items();
    Vec<u64> = from.items();
    Vec<AccountId> = from.items();
    Vec<Hash> = from.items();
    Vec<Vec<u16>> = from.rows();
}

/// Implements [`Output`] for each `types = expression;`. The expression encodes the first identifier.
macro_rules! outputs {
    ($value:ident; $($($type:ty),* = $encode:expr;)*) => {$($(
        impl Output for $type {
            fn encode(self) -> Vec<u8> {
                let $value = self;
                $encode
            }
        }
    )*)*};
}

outputs! { value;
    u128 = [[0; 16], value.to_be_bytes()].concat();
    i128 = [[if value < 0 { 0xff } else { 0 }; 16], value.to_be_bytes()].concat();
    bool, u16, u32, u64 = u128::from(value).encode();
    Tao, Alpha = value.units().encode();
    AccountId, Hash = value.0.to_vec();
}

impl Output for Vec<u8> {
    const IS_DYNAMIC: bool = true;

    fn encode(mut self) -> Vec<u8> {
        let length = self.len();
        self.resize(length.next_multiple_of(32), 0);
        [(length as u64).encode(), self].concat()
    }
}

impl Output for String {
    const IS_DYNAMIC: bool = true;

    fn encode(self) -> Vec<u8> {
        self.into_bytes().encode()
    }
}

impl<T: Output> Output for Vec<T> {
    const IS_DYNAMIC: bool = true;

    fn encode(self) -> Vec<u8> {
        [(self.len() as u64).encode(), sequence(self.into_iter().map(part).collect())].concat()
    }
}

impl<T: Output, const N: usize> Output for [T; N] {
    const IS_DYNAMIC: bool = T::IS_DYNAMIC;

    fn encode(self) -> Vec<u8> {
        sequence(self.map(part).into())
    }
}

/// An optional result is two results: whether it exists, and its value or zeros.
impl<T: Output + Default> Output for Option<T> {
    const IS_DYNAMIC: bool = T::IS_DYNAMIC;
    const IS_TUPLE: bool = true;

    fn encode(self) -> Vec<u8> {
        (self.is_some(), self.unwrap_or_default()).encode()
    }
}

/// Implements [`Output`] for tuples of every length up to the number of identifiers.
macro_rules! tuples {
    () => {};
    ($first:ident $($rest:ident)*) => {
        impl<$first: Output, $($rest: Output),*> Output for ($first, $($rest),*) {
            const IS_DYNAMIC: bool = $first::IS_DYNAMIC $(|| $rest::IS_DYNAMIC)*;
            const IS_TUPLE: bool = true;

            #[allow(non_snake_case)]
            fn encode(self) -> Vec<u8> {
                let ($first, $($rest),*) = self;
                sequence(vec![part($first), $(part($rest)),*])
            }
        }
        tuples!($($rest)*);
    };
}
tuples!(A B C D E F G H I);

/// Encodes a value for [`sequence`].
fn part<T: Output>(value: T) -> (bool, Vec<u8>) {
    (T::IS_DYNAMIC, value.encode())
}

/// Joins encoded values. Each comes with whether it is dynamic.
fn sequence(parts: Vec<(bool, Vec<u8>)>) -> Vec<u8> {
    let head_length: usize =
        parts.iter().map(|(is_dynamic, bytes)| if *is_dynamic { 32 } else { bytes.len() }).sum();

    let mut head = Vec::new();
    let mut tail = Vec::new();
    for (is_dynamic, bytes) in parts {
        if is_dynamic {
            head.extend(((head_length + tail.len()) as u64).encode());
            tail.extend(bytes);
        } else {
            head.extend(bytes);
        }
    }
    [head, tail].concat()
}

/// Encodes the result of a function, or a tuple of its results.
pub(super) fn encode<T: Output>(result: T) -> Vec<u8> {
    if T::IS_TUPLE { result.encode() } else { (result,).encode() }
}

/// Encodes `text` as revert data in Solidity's `Error(string)` format, so that tools can display it.
pub(super) fn error(text: &str) -> Vec<u8> {
    [&ERROR[..], &encode(text.to_owned())].concat()
}

/// Extracts the reason from revert data. The reason is untrusted and may be printed to a terminal, so every byte that
/// is not printable ASCII becomes `?`.
pub(super) fn reason(data: &[u8]) -> Option<String> {
    let text: Vec<u8> = Arguments::new(data.strip_prefix(&ERROR)?).read().ok()?;
    let printable = |byte: u8| if matches!(byte, b' '..=b'~') { char::from(byte) } else { '?' };
    Some(text.into_iter().take(MAX_REASON).map(printable).collect())
}
