//! The block from which a light client or a new node trusts a chain.

use serde::{Deserialize, Serialize};
use std::{fmt, str::FromStr};
use taonet_chain::Hash;

/// A block that an operator knows to be decided, written as `HEIGHT:HASH`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct TrustedBlock {
    /// Its height.
    pub height: u64,
    /// Its hash.
    pub id: Hash,
}

impl fmt::Display for TrustedBlock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.height, self.id)
    }
}

impl FromStr for TrustedBlock {
    type Err = String;

    fn from_str(text: &str) -> Result<TrustedBlock, String> {
        let parsed = text.split_once(':').and_then(|(height, id)| {
            let height = taonet_subnets::values::count(height).ok()?;
            let id = Hash::from_hex(id.trim())?;
            Some(TrustedBlock { height, id })
        });
        parsed.ok_or_else(|| {
            format!("invalid block `{text}`: expected HEIGHT:HASH, where HASH has 64 hex digits")
        })
    }
}

impl TryFrom<String> for TrustedBlock {
    type Error = String;

    fn try_from(text: String) -> Result<TrustedBlock, String> {
        text.parse()
    }
}

impl From<TrustedBlock> for String {
    fn from(block: TrustedBlock) -> String {
        block.to_string()
    }
}
