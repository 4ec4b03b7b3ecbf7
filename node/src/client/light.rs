//! A light client: it trusts no node, and verifies every answer against a certified header.
//!
//! Rules:
//! 1. It starts from a genesis file, or from a block that its user trusts, and follows the changes of authorities from
//!    there ([`taonet_chain::light`]).
//! 2. Every value comes with a header, a certificate and a proof. All three are verified.
//! 3. An answer that fails is [`LightClientError::Invalid`]: ask another node.
//! 4. A development network that was reverted to a checkpoint continues on a new branch, where older signatures do not
//!    count. So nothing leads from the genesis to that branch ([`LightClientError::Reverted`]), but a block that was
//!    made since can be trusted.
//!
//! A node can still be behind, or hide new blocks. Check the height and the time of the header.

use super::{Client, decoded, other_version};
use crate::{api_error::ApiError, config::TrustedBlock, proto};
use taonet_chain::{
    AccountId, AuthoritySetChange, CertifiedHeader, Code, Genesis, Hash, Header, LightChain, LightError,
    Network, ledger::accounts, light::check_value, state::tree::Proof,
};
use taonet_subnets::amount::Tao;

/// Answers about changes of authorities that the client reads for one value: a dishonest node could send endless ones.
const MAX_PAGES: usize = 10_000;

/// Why a light client has no verified value.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LightClientError {
    /// The node did not answer, or does not have the value.
    #[error(transparent)]
    Node(#[from] ApiError),
    /// The answer is wrong, or does not follow from the trusted block.
    #[error("the node's answer cannot be verified: {0}")]
    Invalid(#[from] LightError),
    /// The network was reverted to a checkpoint after the trusted block, or the node is dishonest.
    #[error(
        "the network was reverted to a checkpoint, and signatures made before do not count on branch {branch}"
    )]
    Reverted {
        /// The current branch.
        branch: u32,
    },
}

impl From<LightClientError> for ApiError {
    fn from(error: LightClientError) -> ApiError {
        let (name, remedy) = match error {
            LightClientError::Node(error) => return error,
            LightClientError::Invalid(_) => {
                ("NotBelieved", "Check that the genesis is this network's, then ask another node.")
            }
            LightClientError::Reverted { .. } => {
                ("TakenBack", "Trust a block that was made since: --trust HEIGHT:HASH.")
            }
        };
        ApiError::new(Code::PolicyViolation, name, error, remedy)
    }
}

/// A value of the state, or its absence, with a valid proof.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VerifiedValue {
    /// The header of the block after which the value holds.
    pub header: Header,
    /// The raw value; `None` if the key has none.
    pub value: Option<Vec<u8>>,
}

/// A light client of one node.
#[derive(Debug)]
pub struct LightClient {
    client: Client,
    /// The trusted start and the state after each change of authorities since, ascending. Only empty until the header
    /// of the trusted block is fetched.
    known: Vec<LightChain>,
    network: Network,
    trusted: Option<TrustedBlock>,
}

impl LightClient {
    /// Trusts a genesis, and expects that the network was never reverted to a checkpoint.
    pub fn at_genesis(client: Client, genesis: &Genesis) -> Result<LightClient, ApiError> {
        let light = LightChain::at_genesis(genesis, 0)
            .map_err(|error| ApiError::invalid(&error.sentence, error.remedy))?;
        let network = light.network();
        Ok(LightClient { client, known: vec![light], network, trusted: None })
    }

    /// Trusts a block of the network with this genesis hash, on any branch.
    pub fn at_block(client: Client, genesis: Hash, trusted: TrustedBlock) -> LightClient {
        let network = Network { genesis, branch: 0 };
        LightClient { client, known: Vec::new(), network, trusted: Some(trusted) }
    }

    /// The value of a raw key of the state after a block, by default the last one.
    pub async fn value(
        &mut self,
        key: &[u8],
        height: Option<u64>,
    ) -> Result<VerifiedValue, LightClientError> {
        let answer = self.client.prove(key, height).await?;
        self.verify(key, height, &answer).await
    }

    /// The free balance of an account after the last block, and the header of that block.
    pub async fn balance(&mut self, account: &AccountId) -> Result<(Header, Tao), LightClientError> {
        let VerifiedValue { header, value } = self.value(&accounts::balance_key(account), None).await?;
        let balance = accounts::balance_of_value(value.as_deref());
        Ok((header, balance.ok_or_else(|| other_version("the value is not a balance"))?))
    }

    /// Verifies an answer about a key. Changes of authorities that it needs are fetched from the node.
    pub async fn verify(
        &mut self,
        key: &[u8],
        height: Option<u64>,
        answer: &proto::ProvenValue,
    ) -> Result<VerifiedValue, LightClientError> {
        let certified: CertifiedHeader = decoded(&answer.header)?;
        let proof: Proof = decoded(&answer.proof)?;
        self.switch_branch(answer.branch)?;
        if height.is_some_and(|height| height != certified.header.height) {
            return Err(LightError::OtherBlock.into());
        }
        self.verify_header(&certified).await.map_err(|error| match (error, self.network.branch) {
            // On a later branch this may be a signature that was made before the revert.
            (LightClientError::Invalid(LightError::Certificate(_)), branch @ 1..) => {
                LightClientError::Reverted { branch }
            }
            (error, _) => error,
        })?;
        check_value(&certified.header, key, answer.value.as_deref(), &proof)?;
        Ok(VerifiedValue { header: certified.header, value: answer.value.clone() })
    }

    /// Follows the node to its branch. The number of the branch is not signed, because the developer of the network
    /// chooses the branch. But the trusted block must be on it.
    fn switch_branch(&mut self, branch: u32) -> Result<(), LightClientError> {
        if branch == self.network.branch {
            return Ok(());
        }
        if self.trusted.is_none() {
            return Err(LightClientError::Reverted { branch });
        }
        self.network.branch = branch;
        self.known.clear();
        Ok(())
    }

    async fn verify_header(&mut self, certified: &CertifiedHeader) -> Result<(), LightClientError> {
        let height = certified.header.height;
        if self.trusted.is_some_and(|trusted| trusted.id == certified.header.id()) {
            return Ok(());
        }
        for _ in 0..MAX_PAGES {
            let before = self.known.iter().rev().find(|light| light.height() < height).cloned();
            let from = match (&before, self.trusted) {
                (Some(light), _) => match light.check(certified) {
                    // There may be a later change of authorities that is not known yet.
                    Err(LightError::OtherAuthorities) if self.known.last() == Some(light) => light.height(),
                    checked => return Ok(checked?),
                },
                (None, Some(trusted)) if self.known.is_empty() => trusted.height,
                (None, _) => {
                    let known = self.known.first().map_or(0, LightChain::height);
                    return Err(LightError::NotAfter { known }.into());
                }
            };
            if !self.fetch_changes(from, height).await? {
                break;
            }
        }
        Err(LightError::OtherAuthorities.into())
    }

    /// Fetches changes of authorities from a height on, and applies those before `end`. Returns whether any was new.
    async fn fetch_changes(&mut self, from: u64, end: u64) -> Result<bool, LightClientError> {
        let mut learned = false;
        for bytes in self.client.authority_set_changes(from).await?.changes {
            let change: AuthoritySetChange = decoded(&bytes)?;
            let next = match (self.known.last(), self.trusted) {
                (None, None) => break,
                (None, Some(trusted)) => LightChain::at_header(self.network, &trusted.id, &change)?,
                (Some(_), _) if change.height() >= end => break,
                (Some(last), _) if change.height() <= last.height() => continue,
                (Some(last), _) => {
                    let mut next = last.clone();
                    next.apply(&change)?;
                    next
                }
            };
            self.known.push(next);
            learned = true;
        }
        Ok(learned)
    }
}
