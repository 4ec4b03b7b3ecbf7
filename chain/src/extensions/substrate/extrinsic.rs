//! Extrinsics: transactions in the format of Substrate, as mainnet's wallets and tools sign them.
//!
//! A block stores an `Extrinsic` with the signer's own bytes, and everything else is derived from them again.
//! `Parts::read` splits the bytes, and `verify` checks the signature. `transaction.rs` builds the transaction's body
//! with `Parts::decode_call`, which uses the table in `calls`. Execution reads the call a second time, in `request`,
//! to keep its origins. The *metadata* is the description of all calls and types that clients download from a node.
//!
//! Rules:
//! 1. The format is version 4: `length | 0x84 | 0x00 account | scheme signature | era | nonce | tip | mode | call`,
//!    with compact integers for length, nonce and tip. The scheme is ed25519 or sr25519.
//! 2. The signature covers `call | era | nonce | tip | mode | spec version | transaction version | genesis hash | hash
//!    of the block of birth | hash of the metadata`. The last is an `Option`, which has a value if the mode is 1. If
//!    these are more than 256 bytes, the signature covers their BLAKE2b-256 hash instead. Nodes check
//!    the signature against the bytes that the signer sent.
//! 3. The *era* of an extrinsic is the range of blocks in which it is valid. Its first block is the *block of birth*.
//!    The extrinsic contains the height of that block only modulo the era's length. So the node that accepts an
//!    extrinsic attaches the full height and the hash of the block of birth. When a block is executed, both are checked
//!    against the last 256 blocks. This keeps anybody from moving an expired extrinsic to a later era. An extrinsic
//!    with a longer era expires after those 256 blocks, as it does in Substrate when the hash is forgotten.
//! 4. With sr25519 anybody can sign for the account of 32 zero bytes. So that account cannot be a signer. The other
//!    accounts that have no key cannot be signers either.
//! 5. The fee depends on the decoded call. An extrinsic is rejected if its encoded call has more bytes than that fee
//!    pays for.
//! 6. On a network of revision 1, extrinsics have neither the mode nor the hash of the metadata. Such a network keeps
//!    that form, because clients decode all its blocks with one metadata, and know an extrinsic by its bytes.

pub mod calls;
pub mod header;
pub mod registry;
mod released;
pub(crate) mod request;
mod shown;
pub mod types;

use crate::{
    DecodeError,
    call::{Call, MAX_TRANSACTION_BYTES},
    crypto::{AccountId, Hash, Signature},
    ledger::{accounts, added_params},
    old_rules,
    params::availability::Availability,
    state::StateRead,
};
use blake2::{Blake2b, Digest, digest::consts::U32};
use borsh::{BorshDeserialize, BorshSerialize};
use parity_scale_codec::{Compact, Decode, Encode};
use types::MultiSignature;

// As in Substrate's `sp-runtime`, other crates get the SCALE libraries from here. So all crates use the same versions.
pub use parity_scale_codec as codec;
pub use scale_info;

/// The version of the metadata of runtimes 425 and 495, which no longer changes. Each of their [`Edition`]s derives a
/// number of its own from it.
pub const SPEC_VERSION: u32 = 13;

/// Those versions of their metadata that have `CheckMetadataHash`.
const PUBLIC_VERSIONS: std::ops::Range<u32> = 100..200;

/// The version of the metadata of runtime 608: the runtime's number times 1,000, plus a count of taonet's editions.
/// Tools cache the metadata by its version, so the count must rise whenever a release changes the metadata, except in
/// the wording of errors, which no encoding or digest depends on.
const SPEC_VERSION_OF_608: u32 = 608_001;

/// All versions of the metadata of runtime 608.
const VERSIONS_OF_608: std::ops::Range<u32> = 608_000..609_000;

/// The digest (Polkadot's RFC 78) of each version of the metadata, for the token TAO with 9 decimals. The row of a
/// release never changes, because stored signatures cover it. `testnet/tests/sdk/test_extrinsics_11.py` computes a
/// new one.
const METADATA_HASHES: &[(u32, &str)] = &[
    (107, "a043df89e4817bf1dbb2e1d2cabc7510d947db9b272e79afee6879ddd794ba18"),
    (108, "31b483d8320a123982757c3f6fb9c5d516e00cc4ae1c65a0a9c94fa69f914694"),
    (109, "125f4213cb243412ff93d4d2e103fe1c39780d3f950fdaa34492d84469127b51"),
    (110, "ca5f2c1557abc50e42749573587b1aaf75a564ca47f2aeeca6d401b72254d9ee"),
    (111, "0c83de43abe3353b23a10db8e72d709d44a91f8278c429fdfbdd5eacfe132dc8"),
    (112, "8c972a7dddd69514f49a4826c4e517b64081c7b401fafc3962bcc79bea52c7c2"),
    (113, "166f9b91322549aca75f7b2e60619cd7be6513e3e94ed24ac1d52936b59aaf77"),
    (114, "ad184198007b6995855a399bcf57f490b3e6189aa38bc252b0c2ddf0715c8bee"),
    (608_001, "1de3f5c733e12df283708c03103ebb9bbe44d2b11ac4ccb2a7cdcf47e33b4139"),
];

/// The version of the format that signatures cover.
pub const TRANSACTION_VERSION: u32 = 1;

/// The longest life of a mortal extrinsic in blocks, which is the number of block hashes that the state keeps.
pub(crate) const MAX_ERA: u64 = 256;

/// The first byte after the length: signed, version 4.
const SIGNED: u8 = 0x84;
/// The first byte after the length: unsigned, version 4.
const UNSIGNED: u8 = 0x04;

// The first bytes of `Timestamp.set` and `MevShield.submit_encrypted`: the numbers of pallet and call.
const TIMESTAMP_SET: [u8; 2] = [2, 0];
const ENCRYPTED: [u8; 2] = [30, 1];

/// How deeply the calls of an extrinsic and their lists can be nested. Each batch, proxy and `Sudo.sudo` is one level.
const MAX_DEPTH: u32 = 8;

/// If the bytes to sign are longer than this, the signature covers their hash.
const MAX_SIGNED_BYTES: usize = 256;

/// The signed extensions that an extrinsic has. They are the fields between its signature and its call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Form {
    /// Without `CheckMetadataHash`.
    Short,
    /// As on mainnet.
    Public,
}

impl Form {
    /// The form that a network's metadata describes.
    pub fn of(state: &dyn StateRead) -> Form {
        if old_rules::extrinsics::are_short(state) { Form::Short } else { Form::Public }
    }
}

/// Which of taonet's metadata a network gives its clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Edition {
    /// That of revision 1, with [`Form::Short`].
    Short,
    /// With the storage of runtime 425, and plain numbers for balances. Old SDKs need both.
    OlderStorage,
    /// Without the storage that mainnet has removed, and with mainnet's types for an account's balances.
    NewerStorage,
    /// Like `NewerStorage`, with the rows of runtime 608.
    Runtime608,
}

impl Edition {
    /// The edition of the network that has this state.
    pub fn of(state: &dyn StateRead) -> Edition {
        match Form::of(state) {
            Form::Short => Edition::Short,
            Form::Public if !old_rules::extrinsics::has_old_interface(state) => Edition::Runtime608,
            Form::Public if added_params::runtime(state).newer_storage => Edition::NewerStorage,
            Form::Public => Edition::OlderStorage,
        }
    }

    /// An edition with the same calls as the network's. Unlike `of`, it costs a contract no gas under an old revision.
    pub(crate) fn of_calls(state: &dyn StateRead) -> Edition {
        if old_rules::extrinsics::has_old_interface(state) {
            Edition::NewerStorage
        } else {
            Edition::Runtime608
        }
    }

    /// Whether it has a row of the tables from which the metadata is made.
    pub const fn has(self, row: Availability) -> bool {
        row.includes(match self {
            Edition::Short | Edition::OlderStorage => 425,
            Edition::NewerStorage => 495,
            Edition::Runtime608 => 608,
        })
    }

    /// Those of the rows that it has.
    pub fn select<T: Copy>(self, rows: &[(Availability, T)]) -> Vec<T> {
        rows.iter().filter(|(availability, _)| self.has(*availability)).map(|(_, row)| *row).collect()
    }

    /// The form of extrinsics that it describes.
    pub const fn form(self) -> Form {
        match self {
            Edition::Short => Form::Short,
            Edition::OlderStorage | Edition::NewerStorage | Edition::Runtime608 => Form::Public,
        }
    }

    /// The version under which clients know it.
    pub const fn spec_version(self) -> u32 {
        match self {
            Edition::Short => SPEC_VERSION,
            Edition::OlderStorage => PUBLIC_VERSIONS.start + SPEC_VERSION,
            Edition::NewerStorage => PUBLIC_VERSIONS.start + SPEC_VERSION + 1,
            Edition::Runtime608 => SPEC_VERSION_OF_608,
        }
    }
}

/// An extrinsic, together with the values that its signature covers but its bytes do not contain.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Extrinsic {
    /// The genesis hash of the network for which it is signed.
    pub genesis: Hash,
    /// The version of the metadata that the signer read.
    pub spec_version: u32,
    /// The height of the block of birth; 0 for an extrinsic that never expires.
    pub birth: u64,
    /// The hash of that block; for height 0 the genesis hash.
    pub birth_hash: Hash,
    /// The extrinsic as its signer sent it, with its length.
    pub bytes: Vec<u8>,
}

/// The heights at which an extrinsic is valid: `period` blocks, starting at a height that equals `phase` modulo
/// `period`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Era {
    /// The number of blocks, a power of two.
    pub period: u64,
    /// The height of the block of birth, modulo the period.
    pub phase: u64,
}

impl Era {
    /// The era in the first bytes of `input`; `None` for an extrinsic that never expires.
    fn read(input: &mut &[u8]) -> Result<Option<Era>, DecodeError> {
        let first = u8::decode(input).map_err(|_| DecodeError::ExtrinsicFormat)?;
        if first == 0 {
            return Ok(None);
        }

        // The lowest four bits give the period as a power of two, and the other twelve give the phase.
        let second = u8::decode(input).map_err(|_| DecodeError::ExtrinsicFormat)?;
        let bits = u16::from_le_bytes([first, second]);
        let period = 2u64 << (bits & 15);
        // Twelve bits are too few if the period is above 4,096 blocks, so the phase then counts in larger steps.
        let phase = u64::from(bits >> 4).saturating_mul((period >> 12).max(1));

        if period >= 4 && phase < period {
            Ok(Some(Era { period, phase }))
        } else {
            Err(DecodeError::Era(MAX_ERA))
        }
    }

    /// The height of the block of birth of an extrinsic that was signed at or shortly before height `now`.
    pub fn birth(&self, now: u64) -> u64 {
        let back = now.saturating_sub(self.phase) % self.period;
        now.max(self.phase).saturating_sub(back)
    }
}

/// The parts of an extrinsic.
pub(crate) struct Parts<'a> {
    pub(crate) signer: AccountId,
    signature: MultiSignature,
    pub(crate) era: Option<Era>,
    pub(crate) nonce: u32,
    pub(crate) tip: u64,
    /// The mode: whether the signature covers the hash of the metadata.
    checks_metadata: bool,
    /// Era, nonce, tip and mode as they are encoded.
    extensions: &'a [u8],
    pub(crate) call: &'a [u8],
}

impl<'a> Parts<'a> {
    fn read(bytes: &'a [u8], form: Form) -> Result<Parts<'a>, DecodeError> {
        if bytes.len() > MAX_TRANSACTION_BYTES {
            return Err(DecodeError::ExtrinsicTooLong(MAX_TRANSACTION_BYTES));
        }

        let format = |_| DecodeError::ExtrinsicFormat;
        let input = &mut &*bytes;
        let Compact(length) = Compact::<u32>::decode(input).map_err(format)?;
        let version = <[u8; 2]>::decode(input).map_err(format)?;

        // The second byte gives the form of the signer's address. It must be 0, which means that the account follows.
        if length as usize != input.len().saturating_add(2) || version != [SIGNED, 0] {
            return Err(DecodeError::ExtrinsicFormat);
        }

        let (signer, signature) = Decode::decode(input).map_err(format)?;
        if accounts::is_keyless(&signer) {
            return Err(DecodeError::UnusableSigner);
        }

        // The signature covers the signed extensions exactly as they were sent, so their bytes are kept.
        let rest = *input;
        let era = Era::read(input)?;
        let (nonce, tip) = <(Compact<u32>, Compact<u64>)>::decode(input).map_err(format)?;
        let checks_metadata = form == Form::Public && bool::decode(input).map_err(format)?;

        let (extensions, call) = rest.split_at(rest.len().saturating_sub(input.len()));
        Ok(Parts { signer, signature, era, nonce: nonce.0, tip: tip.0, checks_metadata, extensions, call })
    }

    pub(crate) fn decode_call(&self, edition: Edition) -> Result<Call, DecodeError> {
        let mut unread = self.call;
        let call = calls::first_call(&mut unread, MAX_DEPTH, edition)?;
        if unread.is_empty() { Ok(call) } else { Err(DecodeError::UndecodableCall) }
    }
}

/// The era of an extrinsic; `None` if it never expires.
///
/// # Errors
/// Why the bytes are not an extrinsic.
pub fn era(bytes: &[u8]) -> Result<Option<Era>, DecodeError> {
    // The forms differ only after the era.
    Parts::read(bytes, Form::Short).map(|parts| parts.era)
}

impl Extrinsic {
    /// An edition with the same form and the same calls as the metadata that the signer read.
    pub(crate) fn edition(&self) -> Edition {
        match self.spec_version {
            version if VERSIONS_OF_608.contains(&version) => Edition::Runtime608,
            version if PUBLIC_VERSIONS.contains(&version) => Edition::NewerStorage,
            _ => Edition::Short,
        }
    }

    /// The form in the metadata that the signer read.
    pub(crate) fn form(&self) -> Form {
        self.edition().form()
    }

    pub(crate) fn parts(&self) -> Result<Parts<'_>, DecodeError> {
        Parts::read(&self.bytes, self.form())
    }

    /// Whether the signature covers the hash of the metadata.
    pub fn checks_metadata(&self) -> bool {
        self.parts().is_ok_and(|parts| parts.checks_metadata)
    }

    /// The last height at which the extrinsic is valid. Fails if the block of birth is not the first block of `era`.
    pub(crate) fn valid_until(&self, era: Option<Era>) -> Result<u64, DecodeError> {
        match era {
            Some(Era { period, phase }) if self.birth % period == phase => {
                Ok(self.birth.saturating_add(period.min(MAX_ERA) - 1))
            }
            None if self.birth == 0 && self.birth_hash == self.genesis => Ok(u64::MAX),
            _ => Err(DecodeError::Era(MAX_ERA)),
        }
    }

    /// Whether the signature is the signer's.
    pub fn verify(&self) -> bool {
        let Ok(parts) = self.parts() else { return false };

        // Rebuild the bytes that the wallet has signed. They include values that the extrinsic does not carry.
        let mut signed = [parts.call, parts.extensions].concat();
        (self.spec_version, TRANSACTION_VERSION, self.genesis, self.birth_hash).encode_to(&mut signed);
        if parts.checks_metadata {
            let known = METADATA_HASHES.iter().find(|(version, _)| *version == self.spec_version);
            let Some(hash) = known.and_then(|(_, hash)| Hash::from_hex(hash)) else { return false };
            Some(hash).encode_to(&mut signed);
        } else if self.form() == Form::Public {
            None::<Hash>.encode_to(&mut signed);
        }

        if signed.len() > MAX_SIGNED_BYTES {
            signed = blake2_256(&signed).0.to_vec();
        }

        match parts.signature {
            MultiSignature::Ed25519(bytes) => parts.signer.verify_raw(&signed, &Signature(bytes)),
            MultiSignature::Sr25519(bytes) => parts.signer.verify_sr25519(&signed, &Signature(bytes)),
        }
    }

    /// The number of the pallet of the call.
    pub fn pallet(&self) -> Option<u8> {
        self.parts().ok()?.call.first().copied()
    }

    /// The ciphertext of a `MevShield.submit_encrypted` call; `None` for other calls.
    pub fn encrypted(&self) -> Option<Vec<u8>> {
        let mut bytes = self.parts().ok()?.call.strip_prefix(&ENCRYPTED)?;
        Vec::decode(&mut bytes).ok()
    }

    /// Like [`encrypted`](Self::encrypted), for such a call directly inside `Proxy.proxy`.
    pub fn encrypted_by_proxy(&self) -> Option<Vec<u8>> {
        // The numbers of `Proxy.proxy` and of an address of the form `Id`, before the real account and the proxy type.
        let mut bytes = self.parts().ok()?.call.strip_prefix(&[16, 0, 0])?;
        <(AccountId, Option<crate::ProxyType>)>::decode(&mut bytes).ok()?;
        Vec::decode(&mut bytes.strip_prefix(&ENCRYPTED)?).ok()
    }

    /// The hash by which mainnet's tools know the extrinsic: BLAKE2b-256 of its bytes.
    pub fn hash(&self) -> Hash {
        blake2_256(&self.bytes)
    }
}

/// BLAKE2b-256, the hash function of mainnet.
pub fn blake2_256(bytes: &[u8]) -> Hash {
    Hash(Blake2b::<U32>::digest(bytes).into())
}

#[cfg(test)]
mod tests {
    use super::{
        Edition, Era, Extrinsic, MAX_DEPTH, MAX_ERA, MAX_TRANSACTION_BYTES, TRANSACTION_VERSION,
        calls::first_call,
        era,
        types::{MultiAddress, MultiSignature},
    };
    use crate::{
        AccountId, BatchMode, Call, DecodeError, Hash, InvalidTransaction, Keypair, Receipt, Sr25519Keypair,
        Transaction,
        admit::admit,
        ledger::{
            accounts, blocks,
            governance::{DEPOSITS, HOLDERS},
            subnets,
        },
        memory::MemoryChain,
        params::ParamId,
        testing::{account, chain, key},
    };
    use blake2::{Blake2b, Digest, digest::consts::U32};
    use parity_scale_codec::{Compact, Encode};
    use std::assert_matches;
    use taonet_subnets::amount::Tao;

    /// Each line has an extrinsic, the genesis hash, and the hash of the block of birth. SDK 10.5 signed these
    /// extrinsics with Alice's sr25519 key or with her hotkey, for a network whose metadata differs from today's.
    const SIGNED_BY_SDK: &str = include_str!("extrinsic/signed-by-sdk.txt");

    /// The calls that no extrinsic can make, besides the development calls.
    const ONLY_NATIVE: &str = "ethereum_transact register hand_over accept_governance set_guardian propose vote \
        vote_as_hotkey withdraw_proposal veto_proposal set_authorities set_guard freeze_coldkey accept_coldkey_swap \
        collect_payment close_channel join_authorities leave_authorities unjail_authority set_consensus_mode";

    #[test]
    fn every_call_is_in_the_table_of_the_sdk_or_only_native() {
        let translated = |edition| {
            (0..=u16::MAX).filter_map(move |number| {
                let bytes = [&number.to_be_bytes()[..], &[0; 256]].concat();
                Some(first_call(&mut &bytes[..], MAX_DEPTH, edition).ok()?.name())
            })
        };
        let translated = Vec::from_iter(translated(Edition::Short).chain(translated(Edition::Runtime608)));
        let others =
            Call::one_of_each().filter(|call| !call.is_development() && !translated.contains(&call.name()));
        let others = Vec::from_iter(others.map(|call| call.name())).join(" ");
        assert_eq!(others, ONLY_NATIVE, "add a new call to extrinsic/calls.rs, or to ONLY_NATIVE");
    }

    #[test]
    fn signatures_of_the_sdk_are_valid_for_exactly_what_was_signed() {
        let mut count = 0;
        for line in SIGNED_BY_SDK.lines() {
            let [bytes, genesis, birth] = line.split(' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
            let bytes = hex::decode(bytes).expect("hex");
            let hash = |text| Hash::from_hex(text).expect("a hash");
            let good = Extrinsic {
                genesis: hash(genesis),
                spec_version: 1,
                birth: 0,
                birth_hash: hash(birth),
                bytes,
            };
            assert!(good.verify(), "{line}");
            let changes: [fn(&mut Extrinsic); 5] = [
                |other| other.genesis.0[0] ^= 1,
                |other| other.birth_hash.0[0] ^= 1,
                |other| other.spec_version += 1,
                |other| *other.bytes.last_mut().expect("not empty") ^= 1,
                |other| other.bytes[40] ^= 1,
            ];
            for change in changes {
                let mut forged = good.clone();
                change(&mut forged);
                assert!(!forged.verify(), "{line}");
            }
            count += 1;
        }
        assert!(count >= 6, "{count}");
    }

    /// Signs an extrinsic with ed25519 at height `birth`, as a tool does. With a `period` of 0 it never expires.
    fn extrinsic(chain: &MemoryChain, signer: &str, call: &[u8], birth: u64, period: u64) -> Extrinsic {
        let key = key(signer);
        let nonce = accounts::nonce(&chain.state, &key.account()) as u32;
        let bits = period.trailing_zeros().saturating_sub(1) as u16 | ((birth % period.max(1)) << 4) as u16;
        let era = if period == 0 { vec![0] } else { bits.encode() };
        // The nonce, the tip, and the mode, with which the signature covers no hash of the metadata.
        let extensions = [era, (Compact(nonce), Compact(0u64), false).encode()].concat();
        let spec_version = Edition::of(&chain.state).spec_version();
        let genesis = chain.network.genesis;
        let next = chain.head.height + 1;
        let known =
            if birth + 1 == next { Some(chain.head.id) } else { blocks::recent(&chain.state, birth, next) };
        let birth_hash = known.expect("a recent block");
        let mut signed = [call.to_vec(), extensions.clone()].concat();
        (spec_version, TRANSACTION_VERSION, genesis, birth_hash, None::<Hash>).encode_to(&mut signed);
        if signed.len() > 256 {
            signed = Blake2b::<U32>::digest(&signed).to_vec();
        }
        let signature = MultiSignature::Ed25519(key.sign_raw(&signed).0);
        let head = (0x84u8, MultiAddress::Id(key.account()), signature).encode();
        let body = [head, extensions, call.to_vec()].concat();
        let bytes = [Compact(body.len() as u32).encode(), body].concat();
        Extrinsic { genesis, spec_version, birth, birth_hash, bytes }
    }

    /// Encodes a call. `numbers` are the pallet index and the call index on the public network.
    fn call(numbers: [u8; 2], arguments: impl Encode) -> Vec<u8> {
        (numbers, arguments).encode()
    }

    fn transfer(to: &str, value: u64) -> Vec<u8> {
        call([5, 3], (MultiAddress::Id(account(to)), Compact(value)))
    }

    fn sudo(inner: Vec<u8>) -> Vec<u8> {
        [call([12, 0], ()), inner].concat()
    }

    fn batch_all(calls: &[Vec<u8>]) -> Vec<u8> {
        [call([11, 2], Compact(calls.len() as u32)), calls.concat()].concat()
    }

    fn execute(chain: &mut MemoryChain, extrinsic: Extrinsic) -> Result<Receipt, InvalidTransaction> {
        let transaction = Transaction::from_extrinsic(extrinsic).expect("a call of this network");
        admit(&chain.state, chain.head.height + 1, &transaction)?;
        let (_, outcome) = chain.produce(vec![transaction]);
        Ok(*outcome.receipts.first().expect("it is in the block"))
    }

    #[test]
    fn an_extrinsic_is_a_transaction_like_any_other() {
        let mut chain = chain();
        let before = accounts::balance(&chain.state, &account("//Bob"));
        let signed = extrinsic(&chain, "//Alice", &transfer("//Bob", 1_000_000), 0, 64);
        let transaction = Transaction::from_extrinsic(signed.clone()).expect("a transfer");
        let bytes = borsh::to_vec(&transaction).expect("memory does not fail");
        assert_eq!(borsh::from_slice::<Transaction>(&bytes).expect("just written"), transaction);
        assert_eq!(execute(&mut chain, signed.clone()).expect("valid").result, Ok(()));
        assert_eq!(
            accounts::balance(&chain.state, &account("//Bob")),
            before.saturating_add(Tao::new(1_000_000))
        );
        assert_eq!(execute(&mut chain, signed), Err(InvalidTransaction::NonceUsed(1)), "it is executed once");
    }

    #[test]
    fn an_expired_extrinsic_cannot_be_dated_again() {
        let mut chain = chain();
        for _ in 0..3 {
            chain.produce(Vec::new());
        }
        let signed = extrinsic(&chain, "//Alice", &transfer("//Bob", 1_000), 3, 4);
        for _ in 0..4 {
            chain.produce(Vec::new());
        }
        assert_eq!(execute(&mut chain, signed.clone()), Err(InvalidTransaction::Expired(6)));
        let moved = Extrinsic { birth: 7, ..signed.clone() };
        let moved = Transaction::from_extrinsic(moved).expect("its era fits");
        // The state does not have the hash of block 7 yet. Even so, the next block leaves the transaction out.
        let (block, _) = chain.build(chain.draft(vec![moved.clone()]));
        assert!(block.transactions.is_empty());
        chain.produce(Vec::new());
        assert_eq!(admit(&chain.state, 9, &moved), Err(InvalidTransaction::UnknownBlock));
        assert_eq!(Extrinsic { birth: 8, ..signed }.decode(), Err(DecodeError::Era(MAX_ERA)));
    }

    #[test]
    fn nobody_signs_for_accounts_without_a_key() {
        let chain = chain();
        for keyless in [accounts::BURN_ACCOUNT, accounts::subnet_account(1), HOLDERS, DEPOSITS] {
            let mut forged = extrinsic(&chain, "//Alice", &transfer("//Bob", 1_000), 0, 0);
            // The account begins after the length (two bytes), the version and the form of the address.
            forged.bytes[4..36].copy_from_slice(&keyless.0);
            assert_eq!(forged.decode(), Err(DecodeError::UnusableSigner));
            assert!(!forged.verify());
            let bytes = borsh::to_vec(&(accounts::BURN_ACCOUNT, forged)).expect("memory does not fail");
            assert!(borsh::from_slice::<Transaction>(&bytes).is_err());
        }
    }

    #[test]
    fn invalid_extrinsics_are_rejected() {
        let chain = chain();
        let good = extrinsic(&chain, "//Alice", &transfer("//Bob", 1_000), 0, 64);
        let of = |call: Vec<u8>| extrinsic(&chain, "//Alice", &call, 0, 64).decode().map(|body| body.call);
        let cut = Extrinsic { bytes: good.bytes[..80].to_vec(), ..good.clone() };
        assert_eq!(cut.decode(), Err(DecodeError::ExtrinsicFormat));
        let long = Extrinsic { bytes: [&good.bytes[..], &[0]].concat(), ..good.clone() };
        assert_eq!(long.decode(), Err(DecodeError::ExtrinsicFormat));
        assert_eq!(of(call([2, 0], Compact(1u64))), Err(DecodeError::Unavailable("Timestamp.set")));
        let deep = (0..200).fold(transfer("//Bob", 1), |call, _| sudo(call));
        assert_eq!(of(deep), Err(DecodeError::UndecodableCall));
        let batches = (0..5).fold(transfer("//Bob", 1), |call, _| batch_all(&[call]));
        assert_eq!(of(batches), Err(DecodeError::NestedBatch));
    }

    #[test]
    fn calls_mean_the_same_here() {
        let chain = chain();
        let of = |call: Vec<u8>| extrinsic(&chain, "//Alice", &call, 0, 0).decode().expect("a call").call;
        let bob = account("//Bob");
        // The storage key of `SubtensorModule.SubnetOwner` for subnet 1.
        let owner =
            hex::decode("658faa385070e074c85bf6b568cf055536e3e82152c8758267395fe524fbbd160100").expect("hex");
        let set = |netuid, param, value| Call::SetParam { netuid, param, value };
        let table = [
            (sudo(call([19, 30], (1u16, 33u16))), set(Some(1), ParamId::tempo, 33)),
            (sudo(call([18, 2], 200u32)), set(None, ParamId::commitment_space, 200)),
            (call([19, 51], (1u16, 2u16, 3u16)), Call::SetAlphaValues { netuid: 1, low: 2, high: 3 }),
            (call([5, 4], (MultiAddress::Id(bob), true)), Call::TransferAll { to: bob, keep_alive: true }),
            (
                sudo(call([0, 4], vec![(owner, bob.0.to_vec())])),
                Call::DevSetSubnetOwner { netuid: 1, owner: bob },
            ),
        ];
        for (public, expected) in table {
            assert_eq!(of(public), expected);
        }
        for (index, expected) in [(0, BatchMode::Stop), (2, BatchMode::All), (4, BatchMode::Force)] {
            let batch = [call([11, index], Compact(2u32)), transfer("//Bob", 7).repeat(2)].concat();
            assert_matches!(of(batch), Call::Batch { calls, mode } if calls.len() == 2 && mode == expected);
        }
    }

    #[test]
    fn the_call_around_an_encrypted_extrinsic_does_nothing() {
        let mut chain = chain();
        let signed = extrinsic(&chain, "//Alice", &call([30, 1], vec![7u8; 300]), 0, 8);
        assert_eq!(signed.encrypted(), Some(vec![7; 300]));
        let receipt = execute(&mut chain, signed).expect("valid");
        assert_eq!((receipt.result, receipt.fee.is_zero()), (Ok(()), false));
        assert_eq!(extrinsic(&chain, "//Alice", &transfer("//Bob", 1), 0, 8).encrypted(), None);
    }

    #[test]
    fn every_byte_of_a_call_is_paid_for() {
        let chain = chain();
        let cost = |call: Vec<u8>| extrinsic(&chain, "//Alice", &call, 0, 0).decode().map(|body| body.cost());
        let encrypted = |bytes| call([30, 1], vec![7u8; bytes]);
        assert!(cost(encrypted(30_000)).expect("a call") >= 7_500);
        assert_eq!(cost(encrypted(40_000)), Err(DecodeError::ExtrinsicTooLong(MAX_TRANSACTION_BYTES)));
        // The subnets are a set, so the decoded call has only one.
        let claim_root = |times| call([7, 121], vec![1u16; times]);
        assert!(cost(claim_root(2)).is_ok());
        assert_eq!(cost(claim_root(15_000)), Err(DecodeError::PaddedCall));
    }

    /// This test writes the same storage key and value as the SDK's own tests.
    #[test]
    fn the_moving_price_can_be_written_as_the_tests_of_the_sdk_do() {
        let mut chain = chain();
        let key =
            hex::decode("658faa385070e074c85bf6b568cf05551abf1b0f4fd14f7b72ee50f9d91d59150100").expect("hex");
        let items = vec![(key, b"003665c4ffc99a3b0000000000000000".to_vec())];
        let call = sudo(call([0, 4], items));
        let signed = extrinsic(&chain, "//Alice", &call, 0, 64);
        assert_eq!(execute(&mut chain, signed).expect("valid").result, Ok(()));
        let price = subnets::state_of(&chain.state, 1).expect("it exists").moving_price;
        assert_eq!(price.to_bits().to_le_bytes(), *b"003665c4ffc99a3b");
    }

    #[test]
    fn an_era_begins_at_the_last_height_with_its_phase() {
        let table = [(64, 42, 42, 42), (64, 42, 50, 42), (64, 42, 105, 42), (64, 42, 106, 106), (4, 3, 1, 3)];
        for (period, phase, now, birth) in table {
            assert_eq!(Era { period, phase }.birth(now), birth, "{period} {phase} {now}");
        }
        let chain = chain();
        let of = |period| era(&extrinsic(&chain, "//Alice", &transfer("//Bob", 1), 0, period).bytes);
        assert_eq!(of(0), Ok(None));
        assert_eq!(of(256), Ok(Some(Era { period: 256, phase: 0 })));
        assert_eq!(Era::read(&mut &[0x10, 0][..]), Err(DecodeError::Era(MAX_ERA)), "a period of 2");
        assert_eq!(Era::read(&mut &[0x4e, 0x9c][..]), Ok(Some(Era { period: 32_768, phase: 20_000 })));
    }

    #[test]
    fn a_long_era_lasts_as_long_as_its_first_block_is_known() {
        let mut chain = chain();
        let signed = extrinsic(&chain, "//Alice", &transfer("//Bob", 1_000), 0, 2_048);
        assert_eq!(signed.decode().map(|body| body.valid_until), Ok(MAX_ERA - 1));
        assert_eq!(execute(&mut chain, signed).expect("valid").result, Ok(()));
    }

    #[test]
    fn development_keys_are_those_of_substrate() {
        let table = [
            ("//Alice", "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY"),
            ("//Bob", "5FHneW46xGXgs5mUiveU4sbTyGBzmstUspZC92UhjJM694ty"),
        ];
        for (uri, address) in table {
            let key = Sr25519Keypair::from_uri(uri).expect("a URI");
            assert_eq!(key.account().to_string(), address);
            assert_eq!(key.account(), Sr25519Keypair::from_seed(key.seed()).account());
        }
        // The secret key has the form in which the SDK's wallet stores it.
        let secret = Sr25519Keypair::from_uri("//Alice").expect("a URI").secret();
        assert_eq!(hex::encode(&secret[..16]), "33a6f3093f158a7109f679410bef1a0c");
        assert_ne!(Keypair::from_uri("//Alice").expect("a URI").account(), AccountId::default());
    }
}
