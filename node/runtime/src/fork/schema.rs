//! What the metadata of a runtime says about its storage: the items with their keys, types and defaults.
//!
//! Rules:
//! 1. Versions 14 and 15 of the metadata are read, up to the end of the pallets.
//! 2. Two types are the same if they have the same encoding, and their fields and variants have the same names. A
//!    struct with one field counts as that field, because the public network wraps numbers in types such as `NetUid`.
//! 3. One enum may have variants that the other lacks. A value of such a variant fails when it is decoded.

use std::collections::BTreeMap;
use taonet_chain::extrinsic::codec::{self, Compact, Decode};

/// Two types are compared to this depth.
const MAX_DEPTH: usize = 32;

/// The number of a type.
type Id = Compact<u32>;

type Docs = Vec<String>;

/// A name, a type, the name of the type, and documentation.
type Field = (Option<String>, Id, Option<String>, Docs);

/// A name, fields, a number and documentation.
type Variant = (String, Vec<Field>, u8, Docs);

#[derive(Decode)]
#[codec(crate = codec)]
enum Form {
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
type Type = (Id, Vec<String>, Vec<(String, Option<Id>)>, Form, Docs);

#[derive(Decode)]
#[codec(crate = codec)]
enum Access {
    /// The type of the value.
    Plain(Id),
    /// The hashers, the type of the key, and the type of the value.
    Map(Vec<u8>, Id, Id),
}

/// A name, whether an absent value has the default, the types, the default and documentation.
type Entry = (String, bool, Access, Vec<u8>, Docs);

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
    types: BTreeMap<u32, Form>,
    /// The types and the default of each item, by `Pallet.Item`.
    items: BTreeMap<String, (Access, Option<Vec<u8>>)>,
}

impl Schema {
    /// Reads encoded metadata.
    pub(super) fn read(mut input: &[u8]) -> Result<Schema, codec::Error> {
        let (magic, version) = <([u8; 4], u8)>::decode(&mut input)?;
        if magic != *b"meta" || !(14..=15).contains(&version) {
            return Err("it has neither version 14 nor 15".into());
        }
        let types =
            Vec::<Type>::decode(&mut input)?.into_iter().map(|(id, _, _, form, _)| (id.0, form)).collect();
        let mut items = BTreeMap::new();
        for _ in 0..Id::decode(&mut input)?.0 {
            let (_, storage, ..) = Pallet::decode(&mut input)?;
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
        let values = match (own, theirs) {
            (Access::Plain(own), Access::Plain(theirs)) => (*own, *theirs),
            (Access::Map(hashers, key, own), Access::Map(their_hashers, their_key, theirs))
                if hashers == their_hashers && self.is_same(other, (*key, *their_key), 0) =>
            {
                (*own, *theirs)
            }
            _ => return Some("has other keys"),
        };
        (!self.is_same(other, values, 0)).then_some("has another type")
    }

    /// Whether two items are maps with the same keys.
    pub(super) fn have_same_keys(&self, one: &str, other: &str) -> bool {
        match (self.items.get(one), self.items.get(other)) {
            (
                Some((Access::Map(hashers, key, _), _)),
                Some((Access::Map(other_hashers, other_key, _), _)),
            ) => hashers == other_hashers && self.is_same(self, (*key, *other_key), 0),
            _ => false,
        }
    }

    /// The form of a type, without the structs of one field around it.
    fn unwrapped(&self, id: Id) -> Option<&Form> {
        let mut form = self.types.get(&id.0)?;
        for _ in 0..MAX_DEPTH {
            match form.fields().as_deref() {
                Some([(_, only)]) => form = self.types.get(&only.0)?,
                _ => return Some(form),
            }
        }
        None
    }

    fn is_same(&self, other: &Schema, (own, theirs): (Id, Id), depth: usize) -> bool {
        let (Some(own), Some(theirs)) = (self.unwrapped(own), other.unwrapped(theirs)) else { return false };
        let same = |own, theirs| depth < MAX_DEPTH && self.is_same(other, (own, theirs), depth + 1);
        let same_fields = |own: Fields<'_>, theirs: Fields<'_>| {
            let agree = |((name, own), (their_name, theirs)): (&Named<'_>, &Named<'_>)| {
                let is_renamed = name.zip(*their_name).is_some_and(|(name, theirs)| name != theirs);
                !is_renamed && same(*own, *theirs)
            };
            own.len() == theirs.len() && own.iter().zip(&theirs).all(agree)
        };
        match (own, theirs) {
            (Form::Primitive(own), Form::Primitive(theirs)) => own == theirs,
            (Form::List(own), Form::List(theirs)) | (Form::Compact(own), Form::Compact(theirs)) => {
                same(*own, *theirs)
            }
            (Form::Array(length, own), Form::Array(their_length, theirs)) => {
                length == their_length && same(*own, *theirs)
            }
            (Form::Bits(store, order), Form::Bits(their_store, their_order)) => {
                same(*store, *their_store) && same(*order, *their_order)
            }
            (Form::Enum(own), Form::Enum(theirs)) => own.iter().all(|(name, fields, number, _)| {
                let mut alike = theirs.iter().filter(|one| one.0 == *name || one.2 == *number);
                alike.all(|one| {
                    one.0 == *name && one.2 == *number && same_fields(named(fields), named(&one.1))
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

impl Form {
    /// The fields of a struct or a tuple.
    fn fields(&self) -> Option<Fields<'_>> {
        match self {
            Form::Struct(fields) => Some(named(fields)),
            Form::Tuple(ids) => Some(ids.iter().map(|id| (None, *id)).collect()),
            _ => None,
        }
    }
}
