//! The error of a genesis.

use crate::text::shortened;
use std::fmt;

/// Why a genesis is invalid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GenesisError {
    /// The line in the genesis file, counted from 1.
    pub line: Option<usize>,
    /// A path such as `subnets[0].tao`. It is empty if the TOML is invalid.
    pub field: String,
    /// What is wrong.
    pub sentence: String,
    /// What to do about it.
    pub remedy: &'static str,
}

impl GenesisError {
    pub(crate) fn new(
        field: impl Into<String>,
        sentence: impl Into<String>,
        remedy: &'static str,
    ) -> GenesisError {
        GenesisError {
            line: None,
            field: shortened(field.into()),
            sentence: shortened(sentence.into()),
            remedy,
        }
    }
}

impl fmt::Display for GenesisError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("genesis")?;
        if let Some(line) = self.line {
            write!(f, " line {line}")?;
        }
        if !self.field.is_empty() {
            write!(f, ", field `{}`", self.field)?;
        }
        write!(f, ": {}. {}", self.sentence, self.remedy)
    }
}

impl std::error::Error for GenesisError {}
