//! Deserializes one half of a scenario's file: the keys of its network, or the others.
//!
//! serde's `flatten` would do that too, but it loses the positions of errors.

use crate::network_file::top_level::{TOP_LEVEL, TopLevelKey};
use serde::de::{
    Deserialize, DeserializeSeed, Deserializer, Error, IgnoredAny, IntoDeserializer, MapAccess, Visitor,
    value::MapAccessDeserializer,
};
use std::{fmt, marker::PhantomData};

/// A `T` that is read from the keys of the network, or else from all other keys.
pub(super) struct Half<T, const OF_NETWORK: bool>(pub(super) T);

/// A visitor, a table or the reader of a key, which sees only the keys of one half.
struct Only<I> {
    inner: I,
    of_network: bool,
}

impl<'de, T: Deserialize<'de>, const OF_NETWORK: bool> Deserialize<'de> for Half<T, OF_NETWORK> {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_map(Only { inner: PhantomData, of_network: OF_NETWORK }).map(Half)
    }
}

impl<'de, T: Deserialize<'de>> Visitor<'de> for Only<PhantomData<T>> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a table")
    }

    fn visit_map<A: MapAccess<'de>>(self, inner: A) -> Result<T, A::Error> {
        T::deserialize(MapAccessDeserializer::new(Only { inner, of_network: self.of_network }))
    }
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for Only<A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, mut inner: K) -> Result<Option<K::Value>, A::Error> {
        while let Some(key) = self.inner.next_key_seed(Only { inner, of_network: self.of_network })? {
            match key {
                Ok(key) => return Ok(Some(key)),
                Err(unused) => inner = unused,
            }
            self.inner.next_value::<IgnoredAny>()?;
        }
        Ok(None)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.inner.next_value_seed(seed)
    }
}

impl<'de, K: DeserializeSeed<'de>> DeserializeSeed<'de> for Only<K> {
    /// A key of the other half gives the reader back.
    type Value = Result<K::Value, K>;

    fn deserialize<D: Deserializer<'de>>(self, from: D) -> Result<Self::Value, D::Error> {
        let name = String::deserialize(from)?;
        if TopLevelKey::named(&name).is_some() != self.of_network {
            return Ok(Err(self.inner));
        }

        // The error of an unknown key lists those of the scenario, but the user may have meant one of the network.
        self.inner.deserialize(name.into_deserializer()).map(Ok).map_err(|error: D::Error| {
            let others = Vec::from_iter(TOP_LEVEL.iter().map(|key| key.name));
            Error::custom(format!("{error}, `{}`", others.join("`, `")))
        })
    }
}
