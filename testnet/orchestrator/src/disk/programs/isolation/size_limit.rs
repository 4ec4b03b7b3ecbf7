//! How large the copy of a project may be, and the error for a project that is larger.

use std::{
    cmp::Reverse,
    collections::BTreeMap,
    path::{Path, PathBuf},
};
use taonet_api::ApiError;
use taonet_support::text::printable;

const MAX_FILES: u64 = 50_000;
const MAX_BYTES: u64 = 1 << 30;

/// The search goes on beyond the limits, to find the largest entries. It ends after so many files.
pub(super) const MAX_SEARCHED: usize = 200_000;

/// How many of the largest entries the error names.
const MAX_NAMED: usize = 10;

#[derive(Clone, Copy, Default)]
pub(super) struct Size {
    files: u64,
    bytes: u128,
}

impl Size {
    pub(super) fn add_file(&mut self, bytes: u64) {
        self.files += 1;
        self.bytes += u128::from(bytes);
    }

    pub(super) fn fits(self) -> bool {
        self.files <= MAX_FILES && self.bytes <= MAX_BYTES.into()
    }

    /// A number that grows with the part of the limits that this size takes.
    fn weight(self) -> u128 {
        self.bytes.max((self.files * (MAX_BYTES / MAX_FILES)).into())
    }
}

/// The error with the `share` line that makes a copy fit. `parts` divide the `total`, and have the names for that line.
pub(super) fn too_large(project: &Path, mut total: Size, parts: BTreeMap<PathBuf, Size>) -> ApiError {
    let mut parts = Vec::from_iter(parts);
    parts.sort_by_key(|(_, size)| Reverse(size.weight()));

    let mut names = Vec::new();
    for (name, size) in parts.into_iter().take(MAX_NAMED) {
        if total.fits() {
            break;
        }
        total = Size { files: total.files - size.files, bytes: total.bytes - size.bytes };
        names.push(serde_json::Value::from(name.to_string_lossy()).to_string());
    }
    if !total.fits() {
        names = vec![r#"".""#.to_owned()];
    }

    let sentence = format!(
        "programs run in a copy of your project, but a copy for {} would exceed the limit of {} GiB or \
         {MAX_FILES} files",
        project.display(),
        MAX_BYTES >> 30
    );
    let remedy = format!(
        "Let the programs read and change the originals of the largest entries: add `share = [{}]` at the top of \
         the network file, or pass their full paths to --share. Or run the programs in a smaller project.",
        names.join(", ")
    );
    ApiError::invalid(printable(&sentence).into_owned(), &printable(&remedy))
}
