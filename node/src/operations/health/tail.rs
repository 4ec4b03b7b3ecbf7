//! The end of an encoded message that may be left out.

use borsh::{BorshDeserialize, BorshSerialize};
use std::io;

/// A last field that takes no bytes while it has its default value. The last release sends and expects this form.
#[derive(Clone, Debug, Default)]
pub struct Tail<T>(pub(super) T);

impl<T: BorshSerialize + Default + PartialEq> BorshSerialize for Tail<T> {
    fn serialize<W: io::Write>(&self, writer: &mut W) -> io::Result<()> {
        if self.0 == T::default() { Ok(()) } else { self.0.serialize(writer) }
    }
}

impl<T: BorshDeserialize + Default> BorshDeserialize for Tail<T> {
    fn deserialize_reader<R: io::Read>(reader: &mut R) -> io::Result<Tail<T>> {
        let mut rest = Vec::new();
        reader.read_to_end(&mut rest)?;

        if rest.is_empty() { Ok(Tail::default()) } else { borsh::from_slice(&rest).map(Tail) }
    }
}
