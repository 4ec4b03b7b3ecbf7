//! The numbered types of one edition of the metadata.
//!
//! A Rust type has only one description, but enums such as a pallet's calls differ between runtimes. So each describes
//! itself as it was before runtime 608, and a later edition replaces that description under the same number.

use crate::{
    call::ProxyType,
    extensions::substrate::extrinsic::{
        Edition,
        calls::{self, RuntimeCall},
    },
};
use scale_info::{
    IntoPortable, MetaType, PortableRegistry, Registry, Type, TypeDef, TypeInfo, Variant, form::PortableForm,
    meta_type,
};

/// Collects the types of the metadata.
#[derive(Default)]
pub struct Types {
    /// Gives each type its number.
    pub registry: Registry,
    replaced: Vec<(u32, Type<PortableForm>)>,
}

impl Types {
    /// Gives a type another description than its own.
    #[inline]
    pub fn describe(&mut self, kind: MetaType, description: Type) {
        let id = self.registry.register_type(&kind).id;
        self.replaced.push((id, description.into_portable(&mut self.registry)));
    }

    /// Describes the calls and the types of proxies as an edition has them.
    #[inline]
    pub fn describe_calls(&mut self, edition: Edition) {
        self.describe(meta_type::<ProxyType>(), ProxyType::type_in(edition));

        // `RuntimeCall` has one variant for each pallet, whose only field is the enum of that pallet's calls.
        let TypeDef::Variant(pallets) = RuntimeCall::type_info().type_def else { return };
        for pallet in pallets.variants {
            for field in pallet.fields {
                self.describe(field.ty, calls::of_pallet(pallet.index, edition));
            }
        }
    }

    /// All types, in the order of their numbers.
    #[inline]
    pub fn finish(self) -> PortableRegistry {
        let mut all = PortableRegistry::from(self.registry);
        for (id, description) in self.replaced {
            all.types[id as usize].ty = description;
        }
        all
    }
}

/// The variants of an enum type; none for other types.
pub fn variants(kind: Type) -> Vec<Variant> {
    match kind.type_def {
        TypeDef::Variant(all) => all.variants,
        _ => Vec::new(),
    }
}
