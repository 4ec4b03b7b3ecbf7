//! Calls that contain other calls: batches, proxy calls and governance proposals.
//!
//! Rules:
//! 1. [`Call::inner_calls`] says which calls a call contains, for whom they act, and when. Fees, restrictions and
//!    limits use that method, so that they need no list of such calls.
//! 2. Calls nest at most [`MAX_CALL_DEPTH`] levels deep. The decoder counts the levels, so no input can cause deep
//!    recursion.
//! 3. A development call is never inside another call.

use super::*;

/// The maximum number of calls around a call. A batch in a call for another account in a batch needs three.
pub(crate) const MAX_CALL_DEPTH: usize = 4;

/// The calls that a call contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct InnerCalls<'a> {
    /// The calls, in the order in which they are made.
    pub calls: &'a [Inner],
    /// In whose name they are made.
    pub act_for: ActFor<'a>,
    /// Whether they are made as part of the outer call. Otherwise the outer call only stores them.
    pub run_now: bool,
}

/// In whose name inner calls are made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ActFor<'a> {
    /// The account that makes the outer call.
    Signer,
    /// The account that the outer call names.
    Account(&'a AccountId),
    /// The token holders, as governance.
    Holders,
}

impl Call {
    /// The calls directly inside this call; `None` if it is not a kind of call that has any.
    pub fn inner_calls(&self) -> Option<InnerCalls<'_>> {
        match self {
            Call::Batch { calls, .. } => Some(InnerCalls { calls, act_for: ActFor::Signer, run_now: true }),
            Call::Propose { calls } => Some(InnerCalls { calls, act_for: ActFor::Holders, run_now: false }),
            Call::DevImpersonate { account, call }
            | Call::Proxy { real: account, call, .. }
            | Call::ProxyAnnounced { real: account, call, .. } => Some(InnerCalls {
                calls: std::slice::from_ref(call),
                act_for: ActFor::Account(account),
                run_now: true,
            }),
            _ => None,
        }
    }

    /// If this call only makes one call for another account, that account and that call.
    pub(crate) fn delegated(&self) -> Option<(&AccountId, &Call)> {
        match self.inner_calls()? {
            InnerCalls { calls: [call], act_for: ActFor::Account(account), run_now: true } => {
                Some((account, call.call()))
            }
            _ => None,
        }
    }

    /// Whether `test` is true of this call, or of a call at any depth that it makes now. A development call hides
    /// the calls inside it.
    pub(crate) fn makes(&self, test: &dyn Fn(&Call) -> bool) -> bool {
        if test(self) {
            return true;
        }

        match self.inner_calls() {
            Some(inner) if inner.run_now && !self.is_development() => {
                inner.calls.iter().any(|call| call.call().makes(test))
            }
            _ => false,
        }
    }

    /// How many levels of calls are inside this call.
    fn depth(&self) -> usize {
        let inner = self.inner_calls().into_iter().flat_map(|inner| inner.calls);
        inner.map(|call| call.call().depth() + 1).max().unwrap_or(0)
    }
}

/// A call inside another call.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize)]
pub struct Inner(Box<Call>);

impl Inner {
    /// Wraps an ordinary call; `None` for a development call, and for a call that has inner calls itself.
    pub fn new(call: Call) -> Option<Inner> {
        Inner::nested(call).filter(|inner| inner.call().inner_calls().is_none())
    }

    /// Wraps a call that may have inner calls itself; `None` for a development call, and if one more level would exceed
    /// `MAX_CALL_DEPTH`.
    pub fn nested(call: Call) -> Option<Inner> {
        if call.is_development() || call.depth() >= MAX_CALL_DEPTH {
            return None;
        }
        Some(Inner(Box::new(call)))
    }

    /// The call.
    pub const fn call(&self) -> &Call {
        &self.0
    }
}

impl BorshDeserialize for Inner {
    fn deserialize_reader<R: io::Read>(reader: &mut R) -> io::Result<Inner> {
        Inner::read(reader, 0)
    }
}

/// A type that a field of a call can have. Unlike plain Borsh, its decoder keeps track of the nesting depth.
pub(super) trait Argument: BorshDeserialize {
    /// Decodes the field of a call that is inside `depth` other calls.
    fn read(reader: &mut impl io::Read, _depth: usize) -> io::Result<Self> {
        Self::deserialize_reader(reader)
    }
}

impl Argument for Inner {
    fn read(reader: &mut impl io::Read, depth: usize) -> io::Result<Inner> {
        let number = u8::deserialize_reader(reader)?;
        if DEVELOPMENT_CALLS.contains(&number) || depth >= MAX_CALL_DEPTH {
            let error = format!(
                "a development call is nested in another call, or calls nest deeper than {MAX_CALL_DEPTH} levels"
            );
            return Err(io::Error::new(io::ErrorKind::InvalidData, error));
        }

        Ok(Inner(Box::new(Call::read(reader, number, depth + 1)?)))
    }
}

impl Argument for Vec<Inner> {
    fn read(reader: &mut impl io::Read, depth: usize) -> io::Result<Vec<Inner>> {
        (0..u32::deserialize_reader(reader)?).map(|_| Inner::read(reader, depth)).collect()
    }
}

macro_rules! without_calls {
    ($($type:ty),*) => { $(impl Argument for $type {})* };
}

// The types that contain no call. A type that contains one must pass the depth on instead.
without_calls! {
    Vec<(u16, u64)>, Vec<(Vec<u8>, Vec<u8>)>,
    bool, u8, u16, u32, u64, i128, String, AccountId, Hash, Tao, Alpha, ParamId, BatchMode, ConsensusMode, Reveal,
    AxonInfo, PrometheusInfo, RootClaimType, Box<Message>, Box<Voucher>, Box<Identity>, Box<SubnetIdentity>,
    BTreeSet<u16>, Vec<u8>, Vec<u16>, Vec<Reveal>, Vec<Authority>, Vec<Field>, Vec<(u64, AccountId)>, Option<u16>,
    Option<u64>, Option<Tao>, Option<AccountId>, Option<Vec<u16>>, Option<Box<SubnetIdentity>>,
    ProxyType, Option<ProxyType>, Address, Vec<u64>, Vec<Hash>, Vec<Vec<(u16, u16)>>
}
