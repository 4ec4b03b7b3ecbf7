//! Networks with names.
//!
//! A name is the network's id and the name of its folder. A network with a name is kept when it stops.

use super::record::{Home, NetworkRecord};
use crate::base::NetworkDir;
use std::{io, path::Path};
use taonet_api::ApiError;
use taonet_support::files;

/// The name of a new network, and what it is created from.
#[derive(Clone, Copy)]
pub struct Named<'a> {
    pub name: &'a str,
    /// The text of [`NetworkDir::creation_options`].
    pub origin: &'a str,
}

impl Named<'_> {
    /// Writes [`NetworkDir::creation_options`] if the network has a name. Do this before writing the record, so that
    /// the same command can resume a start that was killed.
    pub(crate) fn write_origin(named: Option<Named<'_>>, dir: &Path) -> io::Result<()> {
        named.map_or(Ok(()), |named| {
            files::replace(&NetworkDir::at(dir).creation_options(), named.origin.as_bytes())
        })
    }
}

/// The two words of a random id, or the whole of another id.
pub fn short_name(id: &str) -> &str {
    let is_random =
        |(_, end): &(&str, &str)| end.len() == 6 && end.bytes().all(|byte| byte.is_ascii_hexdigit());
    id.rsplit_once('-').filter(is_random).map_or(id, |(name, _)| name)
}

impl Home {
    /// The network with this id, or with this name in front of its random digits.
    ///
    /// # Errors
    /// Fails if the name is invalid, or several networks have it.
    pub fn named(&self, name: &str) -> Result<Option<NetworkRecord>, ApiError> {
        let mut all = self.records();
        if let Some(exact) = all.iter().position(|record| record.id == name) {
            return Ok(Some(all.swap_remove(exact)));
        }

        all.retain(|record| short_name(&record.id) == name);
        if all.len() > 1 {
            let ids: Vec<String> = all.into_iter().map(|record| record.id).collect();
            let sentence = format!("several networks are named {name}: {}", ids.join(", "));
            return Err(ApiError::invalid(sentence, "Use the full id."));
        }

        if all.is_empty() { self.check_free(name).map(|()| None) } else { Ok(all.pop()) }
    }

    /// Checks that a new network can have this name.
    pub(crate) fn check_free(&self, name: &str) -> Result<(), ApiError> {
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);

        let refuse = |sentence: String| {
            Err(ApiError::invalid(sentence, "Choose another name; `taonet ls` lists the networks."))
        };

        if !(1..=40).contains(&name.len()) || !name.bytes().all(is_plain) || name.starts_with('-') {
            return refuse(format!(
                "invalid name `{}`: use up to 40 letters, digits, - and _",
                name.escape_debug()
            ));
        }
        if self.folder().is_reserved(name) {
            return refuse(format!(
                "the name `{name}` is used by another folder in {}",
                self.path().display()
            ));
        }

        if !self.has_room_for(name) {
            return refuse(format!("{} already exists", self.path().join(name).display()));
        }
        Ok(())
    }
}
