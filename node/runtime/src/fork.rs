//! Forks a subnet: reads its state from a node of the public network or of taonet, and builds a genesis from that
//! state.
//!
//! Rules:
//! 1. Two RPC methods are enough: one returns the last finalized block, and the other returns values of its state. Keys
//!    and types are those that [`super::storage`] declares.
//! 2. The [`conversion`] is a pure function of the known values. It records the keys of the values that it lacks. The
//!    fork fetches these and converts again, until no value is missing. So there are few requests, and the code
//!    needs no separate list of keys.
//! 3. The fork limits the number of values and their total length.

mod conversion;

use super::storage;
use futures::future::LocalBoxFuture;
use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
};
use taonet_chain::{
    Code, Genesis,
    extrinsic::codec::{Decode, DecodeAll, Encode},
};
use taonet_node::{api_error::ApiError, substrate::Client};

/// The number of values in one request. The endpoint of taonet accepts a few thousand.
const PAGE: usize = 1_000;

/// The maximum number of values to read: far more than a full subnet needs, even in a network of a thousand subnets.
const MAX_VALUES: usize = 400_000;

/// The maximum total length of the values: many times the weights and bonds of a full subnet.
const MAX_BYTES: usize = 32 << 20;

/// The genesis of a development network that continues a subnet. `progress` gets the number of values read so far.
///
/// # Errors
/// The node cannot be reached or read, or has no such subnet.
pub fn fork_subnet<'a>(
    url: &'a str,
    netuid: u16,
    progress: &'a mut dyn FnMut(usize),
) -> LocalBoxFuture<'a, Result<Genesis, ApiError>> {
    // Without the box, the future would be compiled in the caller's crate, with needless optimizations.
    Box::pin(read_subnet(url, netuid, progress))
}

async fn read_subnet(url: &str, netuid: u16, progress: &mut dyn FnMut(usize)) -> Result<Genesis, ApiError> {
    let mut node = Client::connect(url).await?;
    let block = node.finalized_head().await?;
    let (mut known, mut bytes) = (Known::default(), 0usize);
    loop {
        let genesis = conversion::genesis(&known, netuid);
        let missing: Vec<Vec<u8>> = known.missing.take().into_iter().collect();
        if missing.is_empty() {
            return known.unreadable.take().map_or(genesis, |name| Err(unreadable(&name))).and_then(checked);
        }
        for keys in missing.chunks(PAGE) {
            let values = node.values(keys, &block).await?;
            bytes = values.values().flatten().fold(bytes, |sum, value| sum.saturating_add(value.len()));
            known.values.extend(values);
            if known.values.len() > MAX_VALUES || bytes > MAX_BYTES {
                let sentence =
                    format!("{url} has more data about the subnet than a node of Bittensor can have");
                return Err(ApiError::invalid(sentence, "Name another node."));
            }
            progress(known.values.len());
        }
    }
}

/// Checks that block 0 can be built from the genesis.
fn checked(genesis: Genesis) -> Result<Genesis, ApiError> {
    match genesis.build() {
        Ok(_) => Ok(genesis),
        Err(error) => {
            Err(ApiError::invalid(error, "Fork another subnet: this one breaks a rule of this program."))
        }
    }
}

fn unreadable(name: &str) -> ApiError {
    let sentence = format!("that network's value {name} has an unexpected format");
    let remedy = "That network is older or newer than taonet; update taonet, or fork a compatible network.";
    ApiError::new(Code::Unknown, "OtherForm", sentence, remedy)
}

/// The values of a chain's state that have been fetched, by their raw keys.
#[derive(Default)]
struct Known {
    values: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    /// The keys that were requested but are not fetched yet.
    missing: RefCell<BTreeSet<Vec<u8>>>,
    /// The name of a value that cannot be decoded.
    unreadable: RefCell<Option<String>>,
}

impl Known {
    /// An encoded value; `None` if there is none, or if it is not known yet. `name` is `Pallet.Item`, or only `Item`
    /// for the pallet `SubtensorModule`.
    fn bytes(&self, name: &str, key: &impl Encode) -> Option<&[u8]> {
        let (pallet, item) = name.split_once('.').unwrap_or(("SubtensorModule", name));
        let raw = storage::raw_key(pallet, item, &key.encode());
        let value = self.values.get(&raw);
        if value.is_none() {
            self.missing.borrow_mut().insert(raw);
        }
        value?.as_deref()
    }

    /// A value; `None` if there is none, or if it is not known yet.
    fn find<V: Decode>(&self, name: &str, key: &impl Encode) -> Option<V> {
        let value = V::decode_all(&mut self.bytes(name, key)?);
        value.map_err(|_| self.unreadable.replace(Some(name.to_owned()))).ok()
    }

    /// A value; the default of its type if there is none, or if it is not known yet.
    fn get<V: Decode + Default>(&self, name: &str, key: &impl Encode) -> V {
        self.find(name, key).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::{Known, checked, conversion};
    use crate::{BlockState, storage};
    use taonet_chain::{
        AccountId, Body, Call, DevOptions, Genesis, Keypair, Transaction,
        extrinsic::codec::Encode,
        ledger::{accounts, epochs, neurons, stakes, subnets},
        memory::MemoryChain,
        violations,
    };
    use taonet_subnets::amount::{Alpha, Tao};

    const NETUID: u16 = 1;

    fn account(uri: &str) -> AccountId {
        Keypair::from_uri(uri).expect("a URI").account()
    }

    /// Produces a block with a call, which must succeed.
    fn call(chain: &mut MemoryChain, signer: &str, call: Call) {
        let key = Keypair::from_uri(signer).expect("a URI");
        let (signer, genesis) = (key.account(), chain.genesis());
        let nonce = accounts::nonce(&chain.state, &signer);
        let body =
            Body { signer, nonce, genesis, valid_from: 0, valid_until: u64::MAX, tip: Tao::ZERO, call };
        let name = body.call.name();
        let (_, outcome) = chain.produce(vec![Transaction::sign(&key, body)]);
        assert_eq!(outcome.receipts.first().map(|receipt| receipt.result), Some(Ok(())), "{name}");
    }

    /// A network with two subnets. Two epochs have run, and the third is due in five blocks.
    fn original() -> MemoryChain {
        let mut genesis = Genesis::dev(DevOptions::default());
        // The hash of a block decides who claims root dividends, and the blocks of a fork have other hashes.
        genesis.params.insert("num_root_claims".to_owned(), 0.into());
        genesis.params.insert("pending_childkey_cooldown".to_owned(), 0.into());
        let mut second = genesis.subnets[0].clone();
        (second.netuid, second.tao) = (2, Tao::whole(3_000));
        genesis.subnets.push(second);
        let mut chain = MemoryChain::new(&genesis).expect("a genesis");
        for (validator, values) in [("//val-a", [9, 5, 1]), ("//val-b", [8, 6, 0]), ("//val-c", [1, 1, 60])] {
            let (uids, values) = (vec![3, 4, 5], values.to_vec());
            call(&mut chain, validator, Call::SetWeights { netuid: NETUID, uids, values, version_key: 0 });
        }
        let children = vec![(1 << 62, account("//val-b")), (1 << 61, account("//nobody"))];
        call(
            &mut chain,
            "//Alice",
            Call::SetChildren { hotkey: account("//val-a"), netuid: NETUID, children },
        );
        while chain.head.height < 55 {
            chain.produce(Vec::new());
        }
        chain
    }

    fn fork(chain: &MemoryChain) -> Genesis {
        conversion::genesis(&values(chain), NETUID).and_then(checked).expect("a genesis")
    }

    /// Reads the values for a fork as a client does.
    fn values(chain: &MemoryChain) -> Known {
        let (height, hash, state) = (chain.head.height, chain.head.id, &chain.state);
        let at = BlockState { state, height, hash, timestamp_ms: 0, slot_ms: 250, executed: &|| None };
        let mut known = Known::default();
        for _ in 0..10 {
            drop(conversion::genesis(&known, NETUID));
            let missing = known.missing.take();
            if missing.is_empty() {
                assert_eq!(known.unreadable.take(), None);
                return known;
            }
            known.values.extend(missing.into_iter().map(|key| (key.clone(), storage::value(&at, &key))));
        }
        panic!("values are still missing after ten rounds");
    }

    /// The inputs and results of the subnet's epochs and of its pool.
    fn economy(chain: &MemoryChain) -> impl PartialEq + std::fmt::Debug {
        let state = &chain.state;
        let all = neurons::neurons(state, NETUID);
        let total = |hotkey: &AccountId| {
            [NETUID, subnets::ROOT].map(|netuid| stakes::hotkey_total(state, netuid, hotkey))
        };
        let totals: Vec<[Alpha; 2]> = all.iter().map(|neuron| total(&neuron.hotkey)).collect();
        let rows: Vec<_> = (0..8)
            .map(|uid| (epochs::weights(state, NETUID, uid), epochs::bonds(state, NETUID, uid)))
            .collect();
        let subnet = subnets::state_of(state, NETUID).expect("a subnet");
        let market =
            (subnet.pool, subnet.alpha_out, subnet.moving_price, subnet.burn, subnet.first_emission_block);
        (
            all,
            totals,
            rows,
            epochs::vectors(state, NETUID),
            market,
            (subnet.pending, subnet.clock, subnet.miner_burned),
        )
    }

    #[test]
    fn the_next_epochs_of_a_fork_pay_the_same() {
        let mut original = original();
        let genesis = fork(&original);
        let mut fork = MemoryChain::new(&genesis).expect("a genesis");
        assert_eq!(violations(&fork.state), []);
        assert_eq!(fork.head.height, original.head.height);
        assert_eq!(economy(&fork), economy(&original));
        let earned = epochs::vectors(&original.state, NETUID).emission;
        assert!(earned.iter().filter(|alpha| **alpha > 0).count() >= 5, "{earned:?}");
        while original.head.height < 125 {
            original.produce(Vec::new());
            fork.produce(Vec::new());
            assert_eq!(economy(&fork), economy(&original), "block {}", original.head.height);
        }
        assert_ne!(epochs::vectors(&original.state, NETUID).emission, earned, "epochs have run");
        assert_eq!(violations(&fork.state), []);
    }

    #[test]
    fn a_fork_survives_its_file() {
        let genesis = fork(&original());
        let text = genesis.to_toml();
        let read = Genesis::from_toml(&text).unwrap_or_else(|error| panic!("{error}\n{text}"));
        assert_eq!(read, genesis);
        assert_eq!(read.hash(), genesis.hash());
    }

    #[test]
    fn a_missing_subnet_is_an_error_with_the_others() {
        let mut known = Known::default();
        assert!(conversion::genesis(&known, NETUID).is_err());
        let missing = known.missing.take();
        known.values.extend(missing.into_iter().map(|key| (key, None)));
        let error = conversion::genesis(&known, NETUID).expect_err("no subnet");
        assert!(error.sentence.contains("no subnet 1"), "{error}");
    }

    #[test]
    fn a_node_cannot_name_parents_without_end() {
        let mut known = values(&original());
        let key = storage::raw_key("SubtensorModule", "ParentKeys", &(account("//val-b"), NETUID).encode());
        known.values.insert(key, Some(vec![(1u64, account("//val-a")); 10_000].encode()));
        let error = conversion::genesis(&known, NETUID).expect_err("too many");
        assert!(error.sentence.contains("ParentKeys"), "{error}");
    }

    #[test]
    fn a_false_value_is_refused_or_the_fork_runs_an_epoch() {
        let mut known = values(&original());
        let (mut refused, mut ran) = (0, 0);
        for (key, value) in known.values.clone() {
            let Some(value) = value else { continue };
            for byte in [0, 0xff] {
                // The first byte of a list is its length.
                let mut lie = value.clone();
                lie[usize::from(value.len() % 2 == 1)..].fill(byte);
                if lie == value {
                    continue;
                }
                known.values.insert(key.clone(), Some(lie));
                let Ok(genesis) = conversion::genesis(&known, NETUID).and_then(checked) else {
                    refused += 1;
                    continue;
                };
                let mut fork = MemoryChain::new(&genesis).expect("it was checked");
                for _ in 0..6 {
                    fork.produce(Vec::new());
                }
                assert_eq!(violations(&fork.state), [], "{} filled with {byte}", hex::encode(&key));
                ran += 1;
            }
            known.values.insert(key, Some(value));
        }
        assert!(refused > 0 && ran > 100, "{refused} {ran}");
    }
}
