//! The part of Solidity's encoding that precompiles need.
//!
//! A number that does not fit its type is an error. Arguments of type `Tao` or `Alpha` are an exception: they saturate
//! at `u64::MAX`, as on the public network. Contracts rely on this when they pass `type(uint256).max` to mean "all" or
//! "any price".

use crate::{AccountId, CallError, Hash, ethereum::Address};
use taonet_subnets::amount::{Alpha, Tao};

/// The selector of `Error(string)`.
const ERROR: [u8; 4] = [0x08, 0xc3, 0x79, 0xa0];

/// An event keeps at most this many characters of a revert reason.
const MAX_REASON: usize = 256;

/// The arguments of a function.
pub(super) struct Arguments<'a> {
    bytes: &'a [u8],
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

    fn amount(&mut self) -> Option<u64> {
        self.word().map(|word| u64::read(&mut Arguments::new(&word)).unwrap_or(u64::MAX))
    }

    /// Reads the header of a list. Returns the list's length, and the remaining input starting at the first item.
    fn list(&mut self) -> Option<(usize, &'a [u8])> {
        let list = self.bytes.get(u32::read(self)? as usize..)?;
        Some((u32::read(&mut Arguments::new(list))? as usize, list.get(32..)?))
    }
}

/// A type that can be decoded from the arguments of a function.
pub(super) trait Argument: Sized {
    fn read(from: &mut Arguments<'_>) -> Option<Self>;
}

/// A type that can be encoded as the return value of a function.
pub(super) trait Output {
    fn encode(self) -> Vec<u8>;
}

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
    Vec<u16> = {
        let (length, items) = from.list()?;
        let mut items = Arguments::new(items);
        (0..length).map(|_| u16::read(&mut items)).collect()
    };
}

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
    bool, u16, u32, u64 = u128::from(value).encode();
    Tao, Alpha = value.units().encode();
    AccountId = value.0.to_vec();
    Vec<AccountId> = [32, value.len() as u64].map(Output::encode).concat().into_iter()
        .chain(value.iter().flat_map(|account| account.0)).collect();
    [u16; 2], [u128; 6] = value.map(Output::encode).concat();
}

/// Encodes `text` as revert data in Solidity's `Error(string)` format, so that tools can display it.
pub(super) fn error(text: &str) -> Vec<u8> {
    let mut data = [&ERROR[..], &32u64.encode(), &(text.len() as u64).encode(), text.as_bytes()].concat();
    data.resize(ERROR.len() + 64 + text.len().next_multiple_of(32), 0);
    data
}

/// Extracts the reason from revert data. The reason is untrusted and may be printed to a terminal, so every byte that
/// is not printable ASCII becomes `?`.
pub(super) fn reason(data: &[u8]) -> Option<String> {
    let text: Vec<u8> = Arguments::new(data.strip_prefix(&ERROR)?).read().ok()?;
    let printable = |byte: u8| if matches!(byte, b' '..=b'~') { char::from(byte) } else { '?' };
    Some(text.into_iter().take(MAX_REASON).map(printable).collect())
}
