//! What the metadata of a runtime says about its storage: the items with their keys, types and defaults.
//!
//! Rules:
//! 1. Versions 14 and 15 of the metadata are read, up to the end of the pallets.
//! 2. Two types are the same if they have the same encoding, and their fields and variants have the same names. A
//!    struct with one field counts as that field, because subtensor wraps numbers in types such as `NetUid`.
//! 3. One enum may have variants that the other lacks. A value of such a variant fails when it is decoded.
//!
//! `Source` reads two schemas, one from taonet's own metadata and one from that of the forked network. Before it
//! reads an item, it asks `difference` whether the two agree, because it builds keys and decodes values with taonet's
//! types. The other network's metadata is untrusted and its types may be recursive, hence `MAX_DEPTH`.

use std::collections::BTreeMap;
use taonet_chain::extrinsic::codec::{self, Compact, Decode};

/// Two types are compared to this depth.
const MAX_DEPTH: usize = 32;

// The types below mirror the layout of `frame_metadata`, so that the encoded metadata can be decoded into them. SCALE
// has no field names, so the order of their fields and variants must not change, and unused ones must stay.

/// The number of a type in the metadata's registry.
type Id = Compact<u32>;

type Docs = Vec<String>;

/// A name, a type, the name of the type, and documentation.
type Field = (Option<String>, Id, Option<String>, Docs);

/// A variant of an enum.
#[derive(Decode)]
#[codec(crate = codec)]
struct Variant {
    name: String,
    fields: Vec<Field>,
    number: u8,
    _docs: Docs,
}

/// What a type consists of.
#[derive(Decode)]
#[codec(crate = codec)]
enum TypeDef {
    Struct(Vec<Field>),
    Enum(Vec<Variant>),
    List(Id),
    Array(u32, Id),
    Tuple(Vec<Id>),
    Primitive(u8),
    Compact(Id),
    Bits(Id, Id),
}

/// A number, a path, type parameters, a form and documentation.
type Type = (Id, Vec<String>, Vec<(String, Option<Id>)>, TypeDef, Docs);

/// Whether a storage item is a single value or a map.
#[derive(Decode)]
#[codec(crate = codec)]
enum ItemType {
    /// The type of the value.
    Plain(Id),
    /// The hashers, the type of the key, and the type of the value.
    Map(Vec<u8>, Id, Id),
}

/// A name, whether an absent value has the default, the types, the default and documentation.
type Entry = (String, bool, ItemType, Vec<u8>, Docs);

/// A name, the prefix and the entries of its storage, calls, events, constants, errors and a number.
type Pallet = (
    String,
    Option<(String, Vec<Entry>)>,
    Option<Id>,
    Option<Id>,
    Vec<(String, Id, Vec<u8>, Docs)>,
    Option<Id>,
    u8,
);

/// The storage of a runtime.
pub(super) struct Schema {
    types: BTreeMap<u32, TypeDef>,
    /// The types and the default of each item, by `Pallet.Item`.
    items: BTreeMap<String, (ItemType, Option<Vec<u8>>)>,
}

impl Schema {
    /// Reads encoded metadata.
    pub(super) fn read(mut input: &[u8]) -> Result<Schema, codec::Error> {
        let (magic, version) = <([u8; 4], u8)>::decode(&mut input)?;
        if magic != *b"meta" || !(14..=15).contains(&version) {
            return Err("only versions 14 and 15 are supported".into());
        }

        let types =
            Vec::<Type>::decode(&mut input)?.into_iter().map(|(id, _, _, form, _)| (id.0, form)).collect();

        let mut items = BTreeMap::new();
        for _ in 0..Id::decode(&mut input)?.0 {
            let (_, storage, ..) = Pallet::decode(&mut input)?;
            // Version 15 has added documentation at the end of each pallet.
            if version == 15 {
                Docs::decode(&mut input)?;
            }
            let (prefix, entries) = storage.unwrap_or_default();
            for (name, has_default, access, default, _) in entries {
                items.insert(format!("{prefix}.{name}"), (access, has_default.then_some(default)));
            }
        }

        Ok(Schema { types, items })
    }

    /// The names of all items, as `Pallet.Item`.
    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.items.keys().map(String::as_str)
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.items.contains_key(name)
    }

    /// What an absent value of an item means; `None` for an optional item.
    pub(super) fn default_of(&self, name: &str) -> Option<&[u8]> {
        self.items.get(name)?.1.as_deref()
    }

    /// How an item of `other` differs from this schema's, as the end of a sentence; `None` if it does not.
    pub(super) fn difference(&self, other: &Schema, name: &str) -> Option<&'static str> {
        let (Some((own, _)), Some((theirs, _))) = (self.items.get(name), other.items.get(name)) else {
            return Some("is missing");
        };

        let (own_value, their_value) = match (own, theirs) {
            (ItemType::Plain(own), ItemType::Plain(theirs)) => (*own, *theirs),
            (ItemType::Map(hashers, key, own), ItemType::Map(their_hashers, their_key, theirs))
                if hashers == their_hashers && self.is_same(other, *key, *their_key, 0) =>
            {
                (*own, *theirs)
            }
            _ => return Some("has different keys"),
        };

        if self.is_same(other, own_value, their_value, 0) { None } else { Some("has a different type") }
    }

    /// Whether two items have the same keys, or both have none.
    pub(super) fn have_same_keys(&self, one: &str, other: &str) -> bool {
        match (self.items.get(one), self.items.get(other)) {
            (
                Some((ItemType::Map(hashers, key, _), _)),
                Some((ItemType::Map(other_hashers, other_key, _), _)),
            ) => hashers == other_hashers && self.is_same(self, *key, *other_key, 0),
            (Some((ItemType::Plain(_), _)), Some((ItemType::Plain(_), _))) => true,
            _ => false,
        }
    }

    /// The form of a type, without the structs of one field around it.
    fn unwrapped(&self, id: Id) -> Option<&TypeDef> {
        let mut form = self.types.get(&id.0)?;

        for _ in 0..MAX_DEPTH {
            match form.fields().as_deref() {
                Some([(_, only)]) => form = self.types.get(&only.0)?,
                _ => return Some(form),
            }
        }
        None
    }

    /// Whether the type `own` of this schema matches the type `theirs` of `other`.
    fn is_same(&self, other: &Schema, own: Id, theirs: Id, depth: usize) -> bool {
        let (Some(own), Some(theirs)) = (self.unwrapped(own), other.unwrapped(theirs)) else { return false };
        let same = |own, theirs| depth < MAX_DEPTH && self.is_same(other, own, theirs, depth + 1);

        let same_fields = |own: Fields<'_>, theirs: Fields<'_>| {
            let agree = |((name, own), (their_name, theirs)): (&Named<'_>, &Named<'_>)| {
                let is_renamed = name.zip(*their_name).is_some_and(|(name, theirs)| name != theirs);
                !is_renamed && same(*own, *theirs)
            };
            own.len() == theirs.len() && own.iter().zip(&theirs).all(agree)
        };

        match (own, theirs) {
            (TypeDef::Primitive(own), TypeDef::Primitive(theirs)) => own == theirs,
            (TypeDef::List(own), TypeDef::List(theirs))
            | (TypeDef::Compact(own), TypeDef::Compact(theirs)) => same(*own, *theirs),
            (TypeDef::Array(length, own), TypeDef::Array(their_length, theirs)) => {
                length == their_length && same(*own, *theirs)
            }
            (TypeDef::Bits(store, order), TypeDef::Bits(their_store, their_order)) => {
                same(*store, *their_store) && same(*order, *their_order)
            }
            // A variant may be missing on one side. But if its name or its number is there, everything must match.
            (TypeDef::Enum(own), TypeDef::Enum(theirs)) => own.iter().all(|variant| {
                let mut counterparts = theirs
                    .iter()
                    .filter(|their| their.name == variant.name || their.number == variant.number);
                counterparts.all(|their| {
                    their.name == variant.name
                        && their.number == variant.number
                        && same_fields(named(&variant.fields), named(&their.fields))
                })
            }),
            _ => own.fields().zip(theirs.fields()).is_some_and(|(own, theirs)| same_fields(own, theirs)),
        }
    }
}

/// The names and types of fields.
type Fields<'a> = Vec<Named<'a>>;

type Named<'a> = (Option<&'a str>, Id);

fn named(fields: &[Field]) -> Fields<'_> {
    fields.iter().map(|(name, id, ..)| (name.as_deref(), *id)).collect()
}

impl TypeDef {
    /// The fields of a struct or a tuple.
    fn fields(&self) -> Option<Fields<'_>> {
        match self {
            TypeDef::Struct(fields) => Some(named(fields)),
            TypeDef::Tuple(ids) => Some(ids.iter().map(|id| (None, *id)).collect()),
            _ => None,
        }
    }
}
