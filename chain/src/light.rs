//! The light client: follows a chain by headers, certificates and proofs, starting from a trusted anchor.
//!
//! Rules:
//! 1. The anchor is the genesis, or a header whose id the user trusts.
//! 2. A header is valid under two conditions. It must contain the hash of the authority set that the client expects at
//!    its height, and its certificate must be signed by that set. The client can check a header without the headers
//!    that came before it.
//! 3. The authority set changes only through an [`AuthoritySetChange`], which consists of a valid header and the new
//!    set. The header contains the hash of the new set. By applying every change, the client learns the authority set
//!    for each height after the anchor.
//! 4. A Merkle proof shows that a state key has a certain value, or is absent. The client checks the proof against the
//!    state root of a valid header.
//!
//! The client assumes that two thirds of an authority set never sign a conflicting chain, even after the set's term has
//! ended. A user who does not trust the old sets should choose a later header as the anchor.
//!
//! ```
//! use taonet_chain::{DevOptions, Genesis, light::LightChain};
//! let genesis = Genesis::dev(DevOptions::default());
//! let light = LightChain::at_genesis(&genesis, 0)?;
//! assert_eq!((light.height(), light.authorities().len()), (0, 4));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

use crate::{
    BlockError, GenesisError,
    authority::AuthoritySet,
    block::{CommittedBlock, Header},
    genesis::Genesis,
    state::tree::Proof,
    vote::{BlockId, Certificate, Network},
};
use borsh::{BorshDeserialize, BorshSerialize};

/// A header with the precommits that decided it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CertifiedHeader {
    /// The header.
    pub header: Header,
    /// Precommits from authorities with more than two thirds of the voting power.
    pub certificate: Certificate,
}

impl From<&CommittedBlock> for CertifiedHeader {
    fn from(committed: &CommittedBlock) -> CertifiedHeader {
        let header = committed.block.header.clone();
        let certificate = committed.certificate.clone();
        CertifiedHeader { header, certificate }
    }
}

/// A change of the authority set: a header with the authorities of the next height.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct AuthoritySetChange {
    /// The header, certified by the previous set.
    pub certified: CertifiedHeader,
    /// The set that decides from the next height on.
    pub authorities: AuthoritySet,
}

impl AuthoritySetChange {
    /// The height of its header.
    pub fn height(&self) -> u64 {
        self.certified.header.height
    }

    /// Whether the set matches the hash in the header.
    fn matches_header(&self) -> bool {
        self.authorities.hash() == self.certified.header.next_authorities
    }
}

/// The authorities of a chain, as far as a light client has followed it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LightChain {
    network: Network,
    height: u64,
    authorities: AuthoritySet,
}

impl LightChain {
    /// Starts from a trusted genesis. `branch` is 0 unless a development network was reverted to a checkpoint.
    ///
    /// # Errors
    /// The genesis is invalid.
    pub fn at_genesis(genesis: &Genesis, branch: u32) -> Result<LightChain, GenesisError> {
        let (head, _) = genesis.build()?;
        let network = Network { genesis: genesis.hash(), branch };
        Ok(LightChain::at(network, head.height, head.authorities))
    }

    /// Starts from a trusted authority set. `authorities` must be the set that decides the block after `height`.
    pub fn at(network: Network, height: u64, authorities: AuthoritySet) -> LightChain {
        LightChain { network, height, authorities }
    }

    /// Starts from the trusted header with this id. The certificate of that header is not checked.
    ///
    /// # Errors
    /// `OtherNetwork`, `NotTheAnchor` or `NextAuthorities`.
    pub fn at_header(
        network: Network,
        id: &BlockId,
        change: &AuthoritySetChange,
    ) -> Result<LightChain, BlockError> {
        let header = &change.certified.header;

        if header.genesis != network.genesis {
            Err(BlockError::OtherNetwork)
        } else if header.id() != *id {
            Err(BlockError::NotTheAnchor)
        } else if !change.matches_header() {
            Err(BlockError::NextAuthorities)
        } else {
            Ok(LightChain::at(network, header.height, change.authorities.clone()))
        }
    }

    /// The height of the anchor, or of the last change of authorities that was applied.
    pub fn height(&self) -> u64 {
        self.height
    }

    /// The network.
    pub fn network(&self) -> Network {
        self.network
    }

    /// The authorities that decide the blocks after [`height`](LightChain::height), until the next change.
    pub fn authorities(&self) -> &AuthoritySet {
        &self.authorities
    }

    /// Checks a header above the current [`height`](LightChain::height).
    ///
    /// # Errors
    /// The header is invalid. The error `OtherAuthorities` can also mean that the client has missed a change of the
    /// authority set.
    pub fn check(&self, certified: &CertifiedHeader) -> Result<(), BlockError> {
        let CertifiedHeader { header, certificate } = certified;

        if header.genesis != self.network.genesis {
            Err(BlockError::OtherNetwork)
        } else if header.height <= self.height {
            Err(BlockError::NotAfter { known: self.height })
        } else if header.authorities != self.authorities.hash() {
            Err(BlockError::OtherAuthorities)
        } else if (certificate.height, certificate.value) != (header.height, header.id()) {
            Err(BlockError::OtherBlock)
        } else {
            certificate.verify(&self.network, &self.authorities)
        }
    }

    /// Applies a change of the authority set.
    ///
    /// # Errors
    /// Any error of [`check`](LightChain::check), or `NextAuthorities`. After an error, the client is unchanged.
    pub fn apply(&mut self, change: &AuthoritySetChange) -> Result<(), BlockError> {
        self.check(&change.certified)?;
        if !change.matches_header() {
            return Err(BlockError::NextAuthorities);
        }

        self.height = change.height();
        self.authorities = change.authorities.clone();
        Ok(())
    }
}

/// Checks a proof that `key` has `value` in the state after the block of `header`. A `value` of `None` means that the
/// key is absent. The caller must have checked the header.
///
/// # Errors
/// [`BlockError::Proof`] if the proof is invalid.
pub fn check_value(
    header: &Header,
    key: &[u8],
    value: Option<&[u8]>,
    proof: &Proof,
) -> Result<(), BlockError> {
    if proof.verify(&header.state_root, key, value) { Ok(()) } else { Err(BlockError::Proof) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        Authority, Call, DevOptions, Hash, Keypair, Vote, VoteKind,
        ledger::accounts::BALANCES_PREFIX,
        memory::MemoryChain,
        state::{StateRead, tree::Tree},
        testing::{dev_genesis, signed},
    };

    const FIRST: [u16; 4] = [0, 1, 2, 3];
    const SECOND: [u16; 3] = [3, 4, 5];

    fn key(index: u16) -> Keypair {
        Keypair::from_uri(&DevOptions::authority_uri(index)).expect("the URI is valid")
    }

    fn certificate(network: &Network, header: &Header, signers: &[u16]) -> Certificate {
        let height = header.height;
        let round = 1;
        let value = header.id();
        let sign = |index: &u16| {
            let vote = Vote::sign(&key(*index), network, (height, round, VoteKind::Precommit), Some(value));
            (vote.voter, vote.signature)
        };
        Certificate { height, round, value, signatures: signers.iter().map(sign).collect() }
    }

    /// A chain of six blocks. Block 3 replaces the authorities `FIRST` with `SECOND`.
    struct Fixture {
        genesis: Genesis,
        network: Network,
        chain: MemoryChain,
        headers: Vec<CertifiedHeader>,
        change: AuthoritySetChange,
    }

    fn stage() -> Fixture {
        let genesis = dev_genesis();
        let network = Network { genesis: genesis.hash(), branch: 0 };
        let mut chain = MemoryChain::new(&genesis).expect("the preset is valid");
        let mut headers = Vec::new();
        let mut change = None;
        for height in 1..=6 {
            let power = |index: &u16| Authority { id: key(*index).account(), power: u64::from(*index) };
            let call = Call::SetAuthorities { authorities: SECOND.iter().map(power).collect() };
            let transactions = if height == 3 { vec![signed(&chain, "//Alice", call)] } else { Vec::new() };
            let header = chain.produce(transactions).0.header;
            let signers = if height <= 3 { &FIRST[1..] } else { &SECOND[..] };
            headers.push(CertifiedHeader { certificate: certificate(&network, &header, signers), header });
            if height == 3 {
                let authorities = chain.head.authorities.clone();
                change = Some(AuthoritySetChange { certified: headers[2].clone(), authorities });
            }
        }
        Fixture { genesis, network, chain, headers, change: change.expect("block 3") }
    }

    impl Fixture {
        fn light(&self) -> LightChain {
            LightChain::at_genesis(&self.genesis, 0).expect("the preset is valid")
        }

        fn after_change(&self) -> LightChain {
            let mut light = self.light();
            light.apply(&self.change).expect("a valid change");
            light
        }
    }

    #[test]
    fn from_the_genesis_only_changes_of_authorities_are_needed() {
        let stage = stage();
        let light = stage.light();
        let after_change = stage.after_change();
        for (index, header) in stage.headers.iter().enumerate() {
            let before = index < 3;
            assert_eq!(light.check(header).is_ok(), before, "block {}", index + 1);
            assert_eq!(after_change.check(header).is_ok(), !before, "block {}", index + 1);
        }
        assert_eq!((after_change.height(), after_change.authorities()), (3, &stage.chain.head.authorities));
    }

    #[test]
    fn from_a_trusted_header_nothing_before_it_is_needed() {
        let stage = stage();
        let id = stage.change.certified.header.id();
        let light = LightChain::at_header(stage.network, &id, &stage.change).expect("the id matches");
        assert_eq!(light, stage.after_change());
        let anchor =
            |id: &Hash, change: &AuthoritySetChange| LightChain::at_header(stage.network, id, change);
        assert_eq!(anchor(&Hash::ZERO, &stage.change), Err(BlockError::NotTheAnchor));
        let mut other = stage.change.clone();
        other.authorities = AuthoritySet::equal([key(7).account()]);
        assert_eq!(anchor(&id, &other), Err(BlockError::NextAuthorities));
        let elsewhere = Network { genesis: Hash::ZERO, branch: 0 };
        assert_eq!(LightChain::at_header(elsewhere, &id, &stage.change), Err(BlockError::OtherNetwork));
    }

    #[test]
    fn each_invalid_header_has_its_error() {
        type Corrupt = fn(&Fixture, &mut CertifiedHeader);
        let recertified = |stage: &Fixture, header: &mut CertifiedHeader, signers: &[u16]| {
            header.certificate = certificate(&stage.network, &header.header, signers);
        };
        let cases: [(&str, Corrupt, BlockError); 9] = [
            ("another network", |_, header| header.header.genesis = Hash::ZERO, BlockError::OtherNetwork),
            (
                "an old header",
                |stage, header| *header = stage.headers[1].clone(),
                BlockError::NotAfter { known: 3 },
            ),
            (
                "a header with the previous authority set",
                |stage, header| header.header.authorities = stage.headers[0].header.authorities,
                BlockError::OtherAuthorities,
            ),
            ("a changed header", |_, header| header.header.state_root = Hash::ZERO, BlockError::OtherBlock),
            (
                "the certificate of another height",
                |stage, header| header.certificate = stage.headers[4].certificate.clone(),
                BlockError::OtherBlock,
            ),
            (
                "a forged signature",
                |_, header| header.certificate.signatures[2].1.0[5] ^= 1,
                BlockError::CertificateSignature,
            ),
            (
                "a signature for another round",
                |_, header| header.certificate.round += 1,
                BlockError::CertificateSignature,
            ),
            ("too little power", |_, header| header.certificate.signatures.truncate(2), BlockError::NoQuorum),
            (
                "a repeated signer",
                |_, header| header.certificate.signatures[0] = header.certificate.signatures[2],
                BlockError::RepeatedSigner,
            ),
        ];
        let stage = stage();
        let light = stage.after_change();
        for (name, spoil, expected) in cases {
            let mut header = stage.headers[5].clone();
            spoil(&stage, &mut header);
            assert_eq!(light.check(&header), Err(expected), "{name}");
        }
        let mut header = stage.headers[5].clone();
        recertified(&stage, &mut header, &FIRST);
        let stranger = BlockError::UnknownSigner;
        assert_eq!(light.check(&header), Err(stranger), "the previous set signed the header");
    }

    #[test]
    fn a_header_of_another_branch_is_invalid() {
        let stage = stage();
        let other = LightChain::at_genesis(&stage.genesis, 1).expect("the preset is valid");
        let refused = BlockError::CertificateSignature;
        assert_eq!(other.check(&stage.headers[0]), Err(refused));
    }

    #[test]
    fn an_invalid_change_of_authorities_is_not_applied() {
        let stage = stage();
        let mut light = stage.light();
        let mut header = stage.change.clone();
        header.authorities = AuthoritySet::equal([key(7).account()]);
        assert_eq!(light.apply(&header), Err(BlockError::NextAuthorities));
        assert_eq!(light, stage.light());
    }

    #[test]
    fn values_and_their_absence_need_a_proof() {
        let stage = stage();
        let header = &stage.headers[5].header;
        let state = &stage.chain.state;
        let tree = Tree::of(state);
        let (there, value) = state.scan(&[BALANCES_PREFIX]).next().expect("an account has a balance");
        let absent = [&there[..], &[0]].concat();
        let proof = tree.prove(&there);
        let nothing = tree.prove(&absent);
        assert_eq!(check_value(header, &there, Some(&value), &proof), Ok(()));
        assert_eq!(check_value(header, &absent, None, &nothing), Ok(()));
        let mut altered = proof.clone();
        altered.siblings[0].0[0] ^= 1;
        for (name, key, value, proof) in [
            ("a wrong value", &there, Some(&b"more"[..]), &proof),
            ("an existing key claimed to be absent", &there, None, &proof),
            ("a value for an absent key", &absent, Some(&b"more"[..]), &nothing),
            ("an altered proof", &there, Some(&value[..]), &altered),
            ("the proof of another key", &there, Some(&value[..]), &nothing),
        ] {
            assert_eq!(check_value(header, key, value, proof), Err(BlockError::Proof), "{name}");
        }
        let earlier = &stage.headers[1].header;
        assert_eq!(
            check_value(earlier, &there, Some(&value), &proof),
            Err(BlockError::Proof),
            "another block"
        );
    }
}
