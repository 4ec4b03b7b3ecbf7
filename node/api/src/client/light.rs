//! A light client: it trusts no node, and verifies every answer against a certified header.
//!
//! Rules:
//! 1. The client starts from a genesis file or a trusted block, and follows the changes of the authority set from there
//!    ([`taonet_chain::light`]).
//! 2. Every value comes with a header, a certificate and a proof. All three are verified.
//! 3. If an answer cannot be verified, the error is `NotBelieved`, and the user should ask another node.
//! 4. A development network can be reverted to a checkpoint. It then continues on a new *branch*, on which the
//!    signatures from before the revert are invalid. A client that starts from the genesis therefore fails with the
//!    error `TakenBack`. It must start from a trusted block that was made after the revert.
//!
//! A node can still be behind, or hide new blocks. Check the height and the time of the header.
//!
//! Start at `verify`: it checks the branch, then the header (`verify_header`), then the proof of the value. A
//! `LightChain` is the authority set after one height. It checks the certificate of any later header that the same
//! set has signed, and fails with `OtherAuthorities` if the header names another set. The client keeps every set that
//! it has learnt, so that it can also verify older blocks.

use super::{Client, decoded, other_version};
use crate::{
    api_error::{ApiError, ErrorName},
    proto,
    trusted_block::TrustedBlock,
};
use taonet_chain::{
    AccountId, AuthoritySetChange, BlockError, CertifiedHeader, Code, Genesis, Hash, Header, LightChain,
    Network, ledger::accounts, light::check_value, state::tree::Proof,
};
use taonet_subnets::amount::Tao;

/// The maximum number of pages of authority changes that the client reads to verify one value. A dishonest node could
/// send pages forever.
const MAX_PAGES: usize = 10_000;

/// The error for an answer of the node that fails a check of the light client.
fn unverified(error: BlockError) -> ApiError {
    let sentence = format!("failed to verify the node's response: {error}");
    let remedy = "Check that the genesis belongs to this network, then ask another node.";
    ApiError::named(Code::PolicyViolation, ErrorName::NotBelieved, sentence, remedy)
}

/// The error `TakenBack`: either the network has been reverted since the trusted block was made, or the node is
/// dishonest.
fn reverted(branch: u32) -> ApiError {
    let sentence = format!(
        "the network was reverted to a checkpoint, so signatures from before the revert are invalid; it is \
         now on branch {branch}"
    );
    let remedy = "Use --trust HEIGHT:HASH to trust a block produced after the revert.";
    ApiError::named(Code::PolicyViolation, ErrorName::TakenBack, sentence, remedy)
}

/// A value of the state, or its absence, with a valid proof.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VerifiedValue {
    /// The header of the block. The proof was checked against the state root in this header.
    pub header: Header,
    /// The raw value; `None` if the key has no value.
    pub value: Option<Vec<u8>>,
}

/// A light client of one node.
#[derive(Debug)]
pub struct LightClient {
    client: Client,
    /// The known authority sets by ascending height: the set at the genesis or the trusted block, and then one for each
    /// change. The list is empty only until the header of the trusted block is fetched.
    known: Vec<LightChain>,
    network: Network,
    trusted: Option<TrustedBlock>,
}

impl LightClient {
    /// Trusts a genesis, and expects that the network was never reverted to a checkpoint.
    pub fn at_genesis(client: Client, genesis: &Genesis) -> Result<LightClient, ApiError> {
        let light = LightChain::at_genesis(genesis, 0).map_err(ApiError::invalid_genesis)?;
        let network = light.network();
        Ok(LightClient { client, known: vec![light], network, trusted: None })
    }

    /// Trusts a block of the network with this genesis hash, on any branch.
    pub fn at_block(client: Client, genesis: Hash, trusted: TrustedBlock) -> LightClient {
        let network = Network { genesis, branch: 0 };
        LightClient { client, known: Vec::new(), network, trusted: Some(trusted) }
    }

    /// Reads and verifies the value of a raw state key after the block at `height`. `None` means the last block.
    pub async fn value(&mut self, key: &[u8], height: Option<u64>) -> Result<VerifiedValue, ApiError> {
        let answer = self.client.prove(key, height).await?;
        self.verify(key, height, &answer).await
    }

    /// The free balance of an account after the last block, and the header of that block.
    pub async fn balance(&mut self, account: &AccountId) -> Result<(Header, Tao), ApiError> {
        let VerifiedValue { header, value } = self.value(&accounts::balance_key(account), None).await?;
        let balance = accounts::balance_of_value(value.as_deref());
        Ok((header, balance.ok_or_else(|| other_version("failed to decode the balance"))?))
    }

    /// Verifies an answer about a key. Fetches changes of authorities from the node if necessary.
    pub async fn verify(
        &mut self,
        key: &[u8],
        height: Option<u64>,
        answer: &proto::ProvenValue,
    ) -> Result<VerifiedValue, ApiError> {
        let certified: CertifiedHeader = decoded(&answer.header)?;
        let proof: Proof = decoded(&answer.proof)?;

        self.switch_branch(answer.branch)?;
        if height.is_some_and(|height| height != certified.header.height) {
            return Err(unverified(BlockError::OtherBlock));
        }

        self.verify_header(&certified).await?;
        check_value(&certified.header, key, answer.value.as_deref(), &proof).map_err(unverified)?;
        Ok(VerifiedValue { header: certified.header, value: answer.value.clone() })
    }

    /// Switches to the branch that the node reports. The node cannot prove the branch number, because a developer
    /// chooses that number when reverting the network. The client only requires that the branch contains the trusted
    /// block.
    fn switch_branch(&mut self, branch: u32) -> Result<(), ApiError> {
        if branch == self.network.branch {
            return Ok(());
        }
        if self.trusted.is_none() {
            return Err(reverted(branch));
        }

        self.network.branch = branch;
        self.known.clear();
        Ok(())
    }

    /// Verifies that a quorum of the authorities at its height has signed a header. Fetches the changes of the
    /// authority set up to that height, page by page, as far as they are needed.
    async fn verify_header(&mut self, certified: &CertifiedHeader) -> Result<(), ApiError> {
        let height = certified.header.height;
        if self.trusted.is_some_and(|trusted| trusted.id == certified.header.id()) {
            return Ok(());
        }

        for _ in 0..MAX_PAGES {
            // Check against the last known authority set below the header, or find the height from which to fetch
            // changes.
            let last_set_below = self.known.iter().rev().find(|light| light.height() < height).cloned();
            let from = match (&last_set_below, self.trusted) {
                (Some(light), _) => match light.check(certified) {
                    // There may be a later change of authorities that is not known yet.
                    Err(BlockError::OtherAuthorities) if self.known.last() == Some(light) => light.height(),
                    checked => return checked.map_err(|error| self.header_error(error)),
                },
                // Nothing is known yet, so start at the trusted block.
                (None, Some(trusted)) if self.known.is_empty() => trusted.height,
                (None, _) => {
                    let known = self.known.first().map_or(0, LightChain::height);
                    return Err(unverified(BlockError::NotAfter { known }));
                }
            };
            if !self.fetch_changes(from, height).await? {
                break;
            }
        }
        Err(unverified(BlockError::OtherAuthorities))
    }

    /// Converts the error of a header's verification. On a branch other than 0, an invalid certificate is reported as a
    /// revert, because it may have been signed before the revert.
    fn header_error(&self, error: BlockError) -> ApiError {
        match self.network.branch {
            branch @ 1.. if error.is_of_certificate() => reverted(branch),
            _ => unverified(error),
        }
    }

    /// Fetches the changes of the authority set, starting at the height `from`. Applies those whose height is less than
    /// `end`. Returns `true` if at least one change was new.
    async fn fetch_changes(&mut self, from: u64, end: u64) -> Result<bool, ApiError> {
        let mut learned = false;
        for bytes in self.client.authority_set_changes(from).await?.changes {
            let change: AuthoritySetChange = decoded(&bytes)?;
            let next = match (self.known.last(), self.trusted) {
                (None, None) => break,
                // The first set is accepted because it belongs to the trusted block.
                (None, Some(trusted)) => LightChain::at_header(self.network, &trusted.id, &change),
                (Some(_), _) if change.height() >= end => break,
                (Some(last), _) if change.height() <= last.height() => continue,
                (Some(last), _) => {
                    let mut next = last.clone();
                    next.apply(&change).map(|()| next)
                }
            };

            self.known.push(next.map_err(|error| self.header_error(error))?);
            learned = true;
        }
        Ok(learned)
    }
}
