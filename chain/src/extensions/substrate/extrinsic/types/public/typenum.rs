//! Numbers written as types. With them, the metadata says how many bits of a fixed-point number follow its point.

use super::{super::struct_type, with_parameters};
use crate::{field_infos, public_types};
use scale_info::{Type, TypeInfo};
use std::marker::PhantomData;

pub(crate) type U32 = Double<Double<Double<Double<Double<One>>>>>;
pub(crate) type U64 = Double<U32>;

type One = UInt<UTerm, B1>;
type Double<U> = UInt<U, B0>;

/// A binary number: the digits of `U`, followed by the digit `B`.
pub(crate) struct UInt<U, B>(PhantomData<(U, B)>);

impl<U: TypeInfo + 'static, B: TypeInfo + 'static> TypeInfo for UInt<U, B> {
    type Identity = Self;

    #[inline]
    fn type_info() -> Type {
        let digits = struct_type("substrate_typenum::uint", "UInt", field_infos!({ msb: U, lsb: B }));
        with_parameters(digits, field_infos!({ U: U, B: B }))
    }
}

public_types! {
    "substrate_typenum::uint" struct UTerm {}
    "substrate_typenum::bit" struct B0 {}
    "substrate_typenum::bit" struct B1 {}
}
