//! The table of storage items. Each entry reads `Name[hasher lister, ..] = default, reader;`:
//!
//! - The brackets have the parts of the key. Each has a hasher, which is `B` (Blake2_128Concat), `I` (Identity) or `T`
//!   (Twox64Concat), and a function that lists the values of that part, given the earlier parts.
//! - The default is what clients use if there is no value. `None` declares an optional item.
//! - The reader takes the state of a block and the key, and returns the value, if there is one.
//! - A mark such as `#[Since(608)]` names the runtimes that have the entry. An item that has changed has two entries.
//!
//! For example, `Keys[I netuids, I uids] = Some(NOBODY), |at, (netuid, uid)| ..` is a map from netuid and UID to a
//! hotkey. Most listers and readers are in `readers.rs`.
//!
//! Deviations:
//! - Timelocked weights are encrypted for this chain's own beacon. The rounds of that beacon are block heights.
//! - `LastHotkeyEmissionOnNetuid` and `LastAdjustmentBlock` have values, although subtensor writes neither.
//! - The pallet `Taonet` is an addition. Like the gRPC API, it shows the guardian and the guards as they will be in the
//!   next block.
//!
//! The types of an item's key and value are not written out: they are inferred from the reader and the default, and
//! go into the metadata. So a reader that returns another type changes the metadata, which needs a new
//! spec version. The order of the entries does not matter.
//!
//! A lister may return duplicates and keys without a value, because `storage::keys` removes both. But a key that it
//! leaves out is missing from listings. The names in `keys::` are the chain's own tables, whose keys may have their
//! parts in another order than the item: `STAKE_POOLS` is keyed by netuid and hotkey, so `all_second_of` lists its
//! hotkeys.

use super::{
    Item, Part, by_runtime, emission, miners,
    readers::{
        self, account, all_of, all_second_of, authorities, contract_words, contracts_with, first_of, hotkeys,
        indices, last_adjustment, last_emission, last_of, last_rate_limited, lifecycle, locked, middle_of,
        netuids, neuron, no_value, non_empty, of_basket, of_network, of_params, of_state, of_subnet,
        of_vectors, positive, rate_limit_keys, recent_blocks, recent_hash, safe_float, second_of, shares,
        sqrt_price, timelocked_commits, uids, used_netuids, word,
    },
    records, subnet_records, timelocks,
    types::{
        AccountInfo, Balancer, Digest, GovernanceInfo, GuardInfo, LockState, NeuronCertificate, ProposalInfo,
        Registration, SafeFloat, Unmatured, Voters, block_number, subnet_identity,
    },
};
use crate::{
    BlockState,
    apis::types::{AxonInfo, ChainIdentityV2, PrometheusInfo},
    events::{self, EventRecord, types::DispatchError},
    params::PublicType,
    proxies,
};
use frame_metadata::v15::StorageHasher::{Blake2_128Concat as B, Identity as I, Twox64Concat as T};
use std::collections::BTreeMap;
use taonet_chain::{
    AccountId, Hash, availability,
    calls::COMMIT_REVEAL_VERSION,
    contracts::{self, Address},
    extrinsic::{
        scale_info::meta_type,
        types::{
            BoundedVec, FixedI128, FixedU128,
            RootClaimTypeEnum::Swap,
            public::{EpochConsensus, GrandpaPublic, H160, U96F32},
        },
    },
    ledger::{
        self, added_params, baskets, children, claims, collateral, epochs, governance, identities,
        issuance::issuance,
        keys, liquid, locks, neurons, null, params,
        records::{coldkey_lineage, hotkey_lineage, staker_dividends},
        stakes, subnets, suspension, swaps, voting_power, work,
    },
    params::{NetworkParams, Param, ParamId, Scope, SubnetParams, runtimes::Runtime},
};
use taonet_node::substrate::public_key;
use taonet_subnets::{
    amount::{Alpha, RAO_PER_TAO},
    emission::split::Split,
    pool::{Mechanism, QuoteWeight},
};

/// The account that means "no account".
const NOBODY: AccountId = AccountId([0; 32]);

/// All items: those of the table below, and then one for each parameter that names an item. Of several with one name,
/// an edition has the first that its runtime has.
pub(super) fn all() -> impl Iterator<Item = Item> {
    DECLARED.iter().map(|item| item()).chain(Param::all().filter_map(of_param))
}

/// The storage item of a parameter; `None` if it has none.
fn of_param(param: &'static Param) -> Option<Item> {
    let name = param.storage_item()?;
    let public = PublicType::of(param);
    let (pallet, name) = name.split_once('.').unwrap_or(("SubtensorModule", name));

    // A parameter of subnets is a map by netuid. Subtensor does not use the same hasher for all of them.
    let parts: &[fn() -> Part] = match param.id {
        _ if param.scope == Scope::Network => &[],
        ParamId::liquid_alpha_enabled | ParamId::yuma3_enabled => &[|| Part::new(B, netuids)],
        ParamId::fee_rate | ParamId::mechanism_count | ParamId::reveal_period => &[|| Part::new(T, netuids)],
        _ => &[|| Part::new(I, netuids)],
    };

    let value_type = (public.meta)();
    let default = public.encode(param.default);
    let read = move |at: &BlockState<'_>, key: &[u8]| {
        let netuid = key.first_chunk().copied().map(u16::from_le_bytes);
        let value = added_params::value(at.state, netuid, param.id)?;
        netuid.is_none_or(|netuid| subnets::exists(at.state, netuid)).then(|| public.encode(value))
    };

    let item =
        Item::encoded(pallet, name, parts, meta_type::<u16>(), value_type, Some(default), Box::new(read));
    Some(Item { availability: param.id.availability(), ..item })
}

macro_rules! items {
    ($($pallet:ident {
        $($(#[$bound:ident($runtime:literal)])?
            $name:ident[$($hasher:ident $list:expr),*] = $default:expr, $read:expr;)*
    })*) => {
        // One function for each item compiles faster than a single function that builds all items.
        const DECLARED: &[fn() -> Item] = &[$($(|| Item {
            availability: availability!($($bound $runtime)?),
            ..Item::new(stringify!($pallet), stringify!($name), &[$(|| Part::new($hasher, $list)),*], $default, $read)
        }),*),*];
    };
}

items! {
    System {
        Account[B by_runtime::accounts] = Some(AccountInfo::new(0, 0, 0)), account;
        Number[] = Some(0), |at, ()| Some(block_number(at.height));
        Events[] = Some(Vec::<EventRecord>::new()), |at, ()| Some(events::of_block(at, None));
        BlockHash[T recent_blocks] = Some(Hash::ZERO), recent_hash;
        ParentHash[] = Some(Hash::ZERO), |at, ()| recent_hash(at, block_number(at.height.checked_sub(1)?));
        Digest[] = Some(Digest { logs: Vec::new() }), |_, ()| Some(Digest { logs: Vec::new() });
    }
    Aura {
        Authorities[] = Some(BoundedVec(Vec::new())),
            |at, ()| Some(BoundedVec(authorities(at).map(|(key, _)| key).collect()));
        CurrentSlot[] = Some(0), |at, ()| at.timestamp_ms.checked_div(at.slot_ms);
    }
    Grandpa {
        Authorities[] = Some(Voters(Vec::new())),
            |at, ()| Some(Voters(authorities(at).map(|(key, power)| (GrandpaPublic(key.0), power)).collect()));
    }
    TransactionPayment {
        NextFeeMultiplier[] = Some(10u128.pow(18)), no_value::<(), u128>;
    }
    EVM {
        AccountCodes[B contracts_with(keys::CODES)] = Some(Vec::new()),
            |at, H160(address)| non_empty(contracts::code(at.state, Address(address)));
        AccountStorages[B contracts_with(keys::CODES), B contract_words] = Some(Hash::ZERO),
            |at, (H160(address), index)| {
                Some(ledger::contracts::storage(at.state, Address(address), index)).filter(|word| *word != Hash::ZERO)
            };
        DisableWhitelistCheck[] = Some(false), |_, ()| Some(true);
    }
    EVMChainId {
        ChainId[] = Some(0), |at, ()| ledger::contracts::chain_id(at.state);
    }
    BaseFee {
        BaseFeePerGas[] = Some(word(0)),
            |at, ()| Some(word(contracts::wei(params::settings(at.state).limits.gas_price())));
    }
    AlphaAssets {
        TotalAlphaIssuance[T netuids] = Some(0), emission::alpha_issuance;
        AlphaBurned[T netuids] = Some(0), records::burned;
    }
    Timestamp {
        Now[] = Some(0), |at, ()| Some(at.timestamp_ms);
    }
    Balances {
        TotalIssuance[] = Some(0), |at, ()| Some(ledger::issuance::in_accounts(at.state).units());
    }
    Sudo {
        Key[] = None, |at, ()| Some(governance::governance(at.state).account);
    }
    Proxy {
        Proxies[T all_of(keys::GRANTS)] = Some((BoundedVec(Vec::new()), 0)), proxies::grants;
        Announcements[T all_of(keys::ANNOUNCED_CALLS)] = Some((BoundedVec(Vec::new()), 0)), proxies::announcements;
        // Subtensor clears this map at the end of every block.
        LastCallResult[T all_of(keys::GRANTS)] = None, no_value::<AccountId, Result<(), DispatchError>>;
        RealPaysFeeConsentV1[T first_of(keys::PAID_DELEGATES), T second_of(keys::PAID_DELEGATES)] = None,
            |at, (real, delegate)| ledger::proxies::real_pays_fee(at.state, &real, &delegate).then_some(());
    }
    SafeMode {
        EnteredUntil[] = None, |at, ()| {
            let safe_mode = governance::safe_mode(at.state);
            safe_mode.is_on(at.height).then(|| block_number(safe_mode.until - 1))
        };
    }
    Taonet {
        Runtime[] = Some(Runtime::FIRST.number), |at, ()| Some(added_params::runtime(at.state).number);
        Governance[] = None, |at, ()| Some(GovernanceInfo::read(at));
        Proposals[T all_of(keys::PROPOSALS)] = None, ProposalInfo::read;
        Guards[B all_of(keys::GUARDS)] = None, GuardInfo::read;
    }
    Drand {
        LastStoredRound[] = Some(0), |at, ()| Some(at.height);
        OldestStoredRound[] = Some(0), |at, ()| Some(at.height.min(1));
        NextUnsignedAt[] = Some(0), |at, ()| Some(block_number(at.height));
        Pulses[B timelocks::recent_rounds] = None, timelocks::pulse;
    }
    MevShield {
        CurrentKey[] = None, |_, ()| public_key().map(BoundedVec);
        NextKey[] = None, |_, ()| public_key().map(BoundedVec);
        PendingKey[] = None, |_, ()| public_key().map(BoundedVec);
        // The key never changes here, but clients expect subtensor's schedule.
        PendingKeyExpiresAt[] = None, |at, ()| Some(block_number(at.height + 2));
        NextKeyExpiresAt[] = None, |at, ()| Some(block_number(at.height + 3));
    }
    Swap {
        AlphaSqrtPrice[T netuids] = Some(FixedU128 { bits: 0 }), sqrt_price;
        SwapBalancer[T netuids] = Some(Balancer { quote: QuoteWeight::EQUAL.quote() }),
            of_state(|subnet| Balancer { quote: subnet.pool.quote_weight.quote() });
        PalSwapInitialized[T netuids] = Some(false), of_state(|subnet| subnet.pool.initialised);
        BalancerTaoReservoir[T netuids] = Some(0), emission::tao_reservoir;
        BalancerAlphaReservoir[T netuids] = Some(0), emission::alpha_reservoir;
    }
    Commitments {
        CommitmentOf[I netuids, T second_of(keys::COMMITMENTS)] = None,
            |at, (netuid, hotkey)| identities::commitment(at.state, netuid, &hotkey).map(Registration::from);
        LastCommitment[I netuids, T timelocks::committers] = None, timelocks::last_commitment;
        RevealedCommitments[I netuids, T second_of(keys::REVEALED)] = None, timelocks::revealed;
        TimelockedIndex[] = Some(Default::default()), timelocks::index;
        UsedSpaceOf[I netuids, T second_of(keys::COMMITMENT_SPACE)] = None, subnet_records::used_space;
        LastBondsReset[I netuids, T records::resetters] = None, records::last_bonds_reset;
    }
    SubtensorModule {
        // The network.
        TotalNetworks[] = Some(0), |at, ()| u16::try_from(netuids(at, ()).len()).ok();
        TotalIssuance[] = Some(0), |at, ()| Some(issuance(at.state).total.units());
        #[Since(608)] TotalTaoBurned[] = Some(0), |at, ()| Some(ledger::issuance::removed(at.state).burned.units());
        #[Since(608)] TotalTaoRecycled[] = Some(0), |at, ()| Some(ledger::issuance::removed(at.state).recycled.units());
        TotalStake[] = Some(0), by_runtime::stake;
        #[Since(608)] BlockEmission[] = Some(RAO_PER_TAO), by_runtime::block_emission;
        #[Since(608)] NetworkLastLockCost[] = Some(NetworkParams::DEFAULT.network_min_lock), readers::last_lock_cost;
        CommitRevealWeightsVersion[] = Some(COMMIT_REVEAL_VERSION), no_value::<(), u16>;
        DissolveCleanupQueue[] = Some(Vec::new()), |at, ()| Some(keys::DISSOLUTIONS.list(at.state, &()));
        #[Before(608)] LastRateLimitedBlock[I rate_limit_keys] = Some(0), last_rate_limited;
        #[Since(608)] LastRateLimitedBlock[I subnet_records::rate_limit_keys] = Some(0),
            subnet_records::last_rate_limited;
        EmissionGateBar[] = Some(FixedU128 { bits: 0 }), emission::bar;
        #[Since(608)]
        SubnetEmissionWeights[I netuids] = Some(BoundedVec(Split::DEFAULT.parts().to_vec())), emission::split;
        #[Since(608)] SubnetInitialFunding[I netuids] = None, emission::initial_funding;
        #[Since(608)] FlowUnmatured[I netuids] = Some(Unmatured::NONE), emission::unmatured;
        #[Since(608)] PendingPoolLiquidityTax[I netuids] = None, emission::unreported_tax;
        SubnetCreatedViaLease[I netuids] = Some(false), no_value::<u16, bool>;
        SubnetOwnerCutAccrued[I netuids] = Some(0), emission::owner_cut_accrued;
        MinActivityCutoff[] = Some(360), no_value::<(), u16>;
        WeightsVersionKeyRateLimit[] = Some(5), no_value::<(), u64>;
        NumStakingColdkeys[] = Some(0), |at, ()| Some(claims::claimants(at.state));
        StakingColdkeysByIndex[I all_of(keys::CLAIMANTS)] = None, |at, index| claims::claimant(at.state, index);

        // Subnets.
        NetworksAdded[I netuids] = Some(false), of_subnet(|_| true);
        SubnetState[I netuids] = None, lifecycle;
        SubnetOwner[I netuids] = Some(NOBODY), of_subnet(|subnet| subnet.owner.unwrap_or(NOBODY));
        SubnetOwnerHotkey[I netuids] = Some(NOBODY), of_subnet(|subnet| subnet.owner_hotkey.unwrap_or(NOBODY));
        TokenSymbol[I netuids] = Some("𝜏".into()), of_subnet(|subnet| subnet.symbol.into_bytes());
        NetworkRegisteredAt[I netuids] = Some(0), of_subnet(|subnet| subnet.registered_at);
        SubnetLocked[I netuids] = Some(0), of_subnet(|subnet| subnet.locked.units());
        SubnetIdentitiesV3[B netuids] = None,
            |at, netuid| identities::subnet_identity(at.state, netuid).map(subnet_identity);
        RegisteredSubnetCounter[I used_netuids] = Some(0),
            |at, netuid| positive(subnets::creations(at.state, netuid));
        SubnetMechanism[I netuids] = Some(0), of_state(|subnet| u16::from(subnet.pool.mechanism == Mechanism::Dynamic));
        FirstEmissionBlockNumber[I netuids] = None,
            |at, netuid| subnets::state_of(at.state, netuid)?.first_emission_block;
        SubnetTAO[I netuids] = Some(0), of_state(|subnet| subnet.pool.tao.units());
        SubnetAlphaIn[I netuids] = Some(0), of_state(|subnet| subnet.pool.alpha.units());
        SubnetAlphaOut[I netuids] = Some(0), of_state(|subnet| subnet.alpha_out.units());
        SubnetProtocolAlpha[I netuids] = Some(0), of_state(|subnet| subnet.protocol_alpha.units());
        SubnetVolume[I netuids] = Some(0), of_state(|subnet| subnet.volume);
        SubnetMovingPrice[I netuids] = Some(FixedI128 { bits: 0 }),
            of_state(|subnet| FixedI128 { bits: subnet.moving_price.to_bits() });
        SubnetTaoInEmission[I netuids] = Some(0), of_state(|subnet| subnet.last.tao_in.units());
        SubnetAlphaInEmission[I netuids] = Some(0), of_state(|subnet| subnet.last.alpha_in.units());
        SubnetAlphaOutEmission[I netuids] = Some(0), of_state(|subnet| subnet.last.alpha_out.units());
        PendingServerEmission[I netuids] = Some(0), of_state(|subnet| subnet.pending.server.units());
        PendingValidatorEmission[I netuids] = Some(0), of_state(|subnet| subnet.pending.validator.units());
        PendingRootAlphaDivs[I netuids] = Some(0), of_state(|subnet| subnet.pending.root.units());
        PendingOwnerCut[I netuids] = Some(0), of_state(|subnet| subnet.pending.owner.units());
        MinerBurned[I netuids] = Some(U96F32 { bits: 0 }),
            of_state(|subnet| U96F32 { bits: subnet.miner_burned.to_bits() });
        SubnetEmaTaoFlow[I netuids] = None, records::flow(|averages| averages.user);
        Burn[I netuids] = Some(SubnetParams::DEFAULT.initial_burn), of_state(|subnet| subnet.burn.units());
        RAORecycledForRegistration[I netuids] = Some(0), of_state(|subnet| subnet.totals.registrations_paid.units());
        RegistrationsThisBlock[I netuids] = Some(0), of_state(|subnet| subnet.registrations.this_block);
        RegistrationsThisInterval[I netuids] = Some(0), of_state(|subnet| subnet.registrations.this_interval);
        LastAdjustmentBlock[I netuids] = Some(0), last_adjustment;
        BlocksSinceLastStep[I netuids] = Some(0), of_state(|subnet| subnet.clock.blocks_since_last_step);
        LastMechansimStepBlock[I netuids] = Some(0), of_state(|subnet| subnet.clock.last_step_block);
        LastEpochBlock[I netuids] = Some(0), of_state(|subnet| subnet.clock.last_epoch_block);
        PendingEpochAt[I netuids] = Some(0), of_state(|subnet| subnet.clock.pending_epoch_at);
        SubnetEpochIndex[I netuids] = Some(0), of_state(|subnet| subnet.clock.epoch_index);
        RootProp[I used_netuids] = Some(U96F32 { bits: 0 }), subnet_records::root_proportion;
        SubnetExcessTao[I netuids] = Some(0), of_state(|subnet| subnet.last.excess.units());
        SubnetRootSellTao[I netuids] = Some(0), of_state(|subnet| subnet.last.root_sold.units());
        SubnetTaoFlow[I netuids] = Some(0), of_state(|subnet| subnet.user_flow);
        SubnetProtocolFlow[I netuids] = Some(0), of_state(|subnet| subnet.protocol_flow);
        SubnetEmaProtocolFlow[I netuids] = None, records::flow(|averages| averages.protocol);
        POWRegistrationsThisInterval[I netuids] = Some(0), of_state(|subnet| subnet.registrations.works);
        BurnRegistrationsThisInterval[I netuids] = Some(0), subnet_records::burn_registrations;

        // Parameters of subnets whose items do not follow from their rows.
        AlphaValues[I netuids] = Some((SubnetParams::DEFAULT.alpha_low, SubnetParams::DEFAULT.alpha_high)),
            of_params(|params| (params.alpha_low, params.alpha_high));
        MechanismEmissionSplit[T netuids] = None, |at, netuid| epochs::split(at.state, netuid);
        NetworkPowRegistrationAllowed[I netuids] = Some(false),
            |at, netuid| (subnets::exists(at.state, netuid) && miners::allows_work(at.state, netuid)).then_some(true);
        RootClaimableThreshold[B netuids] =
            Some(FixedI128 { bits: i128::from(SubnetParams::DEFAULT.root_claim_threshold) << 32 }),
            of_params(|params| FixedI128 { bits: i128::from(params.root_claim_threshold) << 32 });

        // Choices of a subnet under runtime 495.
        SubnetEpochConsensus[I netuids] = Some(EpochConsensus::Yuma), miners::epoch_consensus;
        NullPruningTarget[I netuids] = None, |at, netuid| null::trim_target(at.state, netuid);
        SavedYumaMaxAllowedValidators[I netuids] = None, |at, netuid| null::saved_validators(at.state, netuid);
        LastYumaStepBlock[I netuids] = None, miners::last_yuma_epoch;
        ConsensusByMechanism[I indices] = Some(Vec::new()), |at, index| non_empty(liquid::stored(at.state, index));
        LastPowRegistrationBlock[B all_of(keys::LAST_WORK)] = None, |at, hotkey| work::last(at.state, &hotkey);
        MinerCollateral[I netuids, B miners::hotkeys, B miners::coldkeys] = None, miners::entry;
        ColdkeyMinerCollateral[I netuids, B middle_of(keys::COLLATERAL)] = Some(0),
            |at, (netuid, coldkey)| positive(collateral::total(at.state, netuid, &coldkey).units());
        ColdkeyCollateralHotkeys[I netuids, B middle_of(keys::COLLATERAL)] = Some(BoundedVec(Vec::new())),
            miners::hotkeys_of;

        // Neurons.
        SubnetworkN[I netuids] = Some(0), |at, netuid| {
            u16::try_from(neurons::count(at.state, netuid)).ok().and_then(positive)
        };
        Uids[I netuids, B hotkeys] = None, |at, (netuid, hotkey)| neurons::uid(at.state, netuid, &hotkey);
        Keys[I netuids, I uids] = Some(NOBODY), |at, (netuid, uid)| Some(neuron(at, netuid, uid)?.hotkey);
        BlockAtRegistration[I netuids, I uids] = Some(0),
            |at, (netuid, uid)| Some(neuron(at, netuid, uid)?.registered_at);
        IsNetworkMember[B first_of(keys::UIDS), I second_of(keys::UIDS)] = Some(false),
            |at, (hotkey, netuid)| neurons::uid(at.state, netuid, &hotkey).map(|_| true);
        Axons[I netuids, B hotkeys] = None,
            |at, (netuid, hotkey)| neurons::axon(at.state, netuid, &hotkey).map(AxonInfo::from);
        Prometheus[I netuids, B hotkeys] = None,
            |at, (netuid, hotkey)| neurons::prometheus(at.state, netuid, &hotkey).map(PrometheusInfo::from);
        NeuronCertificates[I netuids, B hotkeys] = None,
            |at, (netuid, hotkey)| neurons::certificate(at.state, netuid, &hotkey).map(NeuronCertificate::from);
        Active[I netuids] = Some(Vec::new()), of_vectors(|vectors| vectors.active);
        ValidatorPermit[I netuids] = Some(Vec::new()), of_vectors(|vectors| vectors.permits);
        StakeWeight[I netuids] = Some(Vec::new()), of_vectors(|vectors| vectors.stake_weight);
        Consensus[I netuids] = Some(Vec::new()), of_vectors(|vectors| vectors.consensus);
        Dividends[I netuids] = Some(Vec::new()), of_vectors(|vectors| vectors.dividends);
        ValidatorTrust[I netuids] = Some(Vec::new()), of_vectors(|vectors| vectors.validator_trust);
        Emission[I netuids] = Some(Vec::new()), of_vectors(|vectors| vectors.emission);
        Incentive[I indices] = Some(Vec::new()), |at, index| non_empty(epochs::incentive(at.state, index));
        LastUpdate[I indices] = Some(Vec::new()), |at, index| non_empty(epochs::last_update(at.state, index));
        Weights[I indices, I uids] = Some(Vec::new()),
            |at, (index, uid)| non_empty(epochs::weights(at.state, index, uid));
        Bonds[I indices, I uids] = Some(Vec::new()), |at, (index, uid)| non_empty(epochs::bonds(at.state, index, uid));
        WeightCommits[T indices, T second_of(keys::HASH_COMMITS)] = None, subnet_records::hash_commits;
        TimelockedWeightCommits[T indices, T second_of(keys::TIMELOCKED)] = Some(Vec::new()), timelocked_commits;

        // Hotkeys.
        Owner[B all_of(keys::OWNERS)] = Some(NOBODY), |at, hotkey| stakes::owner(at.state, &hotkey);
        Delegates[B all_of(keys::TAKES)] = Some(stakes::DEFAULT_TAKE), |at, hotkey| stakes::take(at.state, &hotkey);
        TotalHotkeyAlpha[B all_second_of(keys::STAKE_POOLS), I netuids] = Some(0), |at, (hotkey, netuid)| {
            positive(stakes::hotkey_total(at.state, netuid, &hotkey).units())
        };
        // This is read from an earlier state: see `storage::earlier_block`.
        TotalHotkeyAlphaLastEpoch[B all_second_of(keys::STAKE_POOLS), I netuids] = Some(0), |at, (hotkey, netuid)| {
            readers::last_epoch(at, netuid).map(|_| stakes::hotkey_total(at.state, netuid, &hotkey).units())
        };
        TotalAlphaStaked[I netuids] = Some(0), |at, netuid| {
            let stakes = stakes::share_pools(at.state, netuid).into_iter().map(|(_, pool)| pool.value);
            positive(stakes.fold(Alpha::ZERO, Alpha::saturating_add).units())
        };
        // SDK 9 computes a stake from its shares. Here a share is one alpha.
        TotalHotkeyShares[B all_second_of(keys::STAKE_POOLS), I netuids] = Some(FixedU128 { bits: 0 }),
            |at, (hotkey, netuid)| shares(stakes::hotkey_total(at.state, netuid, &hotkey));
        Alpha[B all_second_of(keys::STAKE_POOLS), B middle_of(keys::SHARE_ORDER), I last_of(keys::SHARE_ORDER)] =
            Some(FixedU128 { bits: 0 }),
            |at, (hotkey, coldkey, netuid)| shares(stakes::stake(at.state, netuid, &hotkey, &coldkey));
        ChildKeys[B all_second_of(keys::CHILDREN), I netuids] = Some(Vec::new()),
            |at, (hotkey, netuid)| non_empty(children::children(at.state, netuid, &hotkey));
        ParentKeys[B all_second_of(keys::PARENTS), I netuids] = Some(Vec::new()),
            |at, (hotkey, netuid)| non_empty(children::parents(at.state, netuid, &hotkey));
        PendingChildKeys[I netuids, B second_of(keys::PENDING_CHILDREN)] = Some((Vec::new(), 0)),
            |at, (netuid, hotkey)| {
                children::pending(at.state, netuid, &hotkey).map(|pending| (pending.children, pending.cool_down))
            };
        ChildkeyThresholdSuspended[B all_of(keys::SUSPENDED)] = None,
            |at, hotkey| suspension::is_suspended(at.state, &hotkey).then_some(());
        ChildkeyTake[B all_second_of(keys::CHILDKEY_TAKES), I netuids] = Some(0), by_runtime::childkey_take;
        RootClaimable[B first_of(keys::ROOT_RATES)] = Some(BTreeMap::new()), |at, hotkey| {
            let rates = non_empty(claims::rates(at.state, &hotkey))?.into_iter();
            Some(rates.map(|(netuid, rate)| (netuid, FixedI128 { bits: rate.to_bits() })).collect())
        };
        TotalHotkeySharesV2[B all_second_of(keys::STAKE_POOLS), I netuids] = Some(SafeFloat::ZERO),
            |at, (hotkey, netuid)| safe_float(stakes::share_pool(at.state, netuid, &hotkey).denominator);
        AlphaV2[B all_second_of(keys::STAKE_POOLS), B middle_of(keys::SHARE_ORDER), I last_of(keys::SHARE_ORDER)] =
            Some(SafeFloat::ZERO),
            |at, (hotkey, coldkey, netuid)| safe_float(stakes::share(at.state, netuid, &hotkey, &coldkey));
        AlphaDividendsPerSubnet[I netuids, B second_of(keys::STAKER_DIVIDENDS)] = Some(0),
            |at, (netuid, hotkey)| positive(staker_dividends(at.state, netuid, &hotkey).alpha.units());
        RootAlphaDividendsPerSubnet[I netuids, B second_of(keys::STAKER_DIVIDENDS)] = Some(0),
            |at, (netuid, hotkey)| positive(staker_dividends(at.state, netuid, &hotkey).root.units());
        HotkeySuccessor[I netuids, B second_of(keys::HOTKEY_LINEAGE)] = None,
            |at, (netuid, hotkey)| hotkey_lineage(at.state, netuid, &hotkey).successor;
        HotkeyRoot[I netuids, B second_of(keys::HOTKEY_LINEAGE)] = None,
            |at, (netuid, hotkey)| hotkey_lineage(at.state, netuid, &hotkey).root;
        LastHotkeyEmissionOnNetuid[B first_of(keys::UIDS), I second_of(keys::UIDS)] = Some(0), last_emission;
        AutoParentDelegationEnabled[B all_of(keys::NO_AUTO_PARENT)] = Some(true),
            |at, hotkey| (!children::lends_to_new_subnets(at.state, &hotkey)).then_some(false);

        // Coldkeys.
        OwnedHotkeys[B first_of(keys::OWNED)] = Some(Vec::new()),
            |at, coldkey| non_empty(stakes::owned_hotkeys(at.state, &coldkey));
        StakingHotkeys[B first_of(keys::STAKING)] = Some(Vec::new()), by_runtime::staking_hotkeys;
        AutoStakeDestination[B first_of(keys::AUTO_STAKE), I second_of(keys::AUTO_STAKE)] = None,
            |at, (coldkey, netuid)| stakes::auto_stake(at.state, &coldkey, netuid);
        LastHotkeySwapOnNetuid[I netuids, B second_of(keys::SUBNET_SWAP_CLOCKS)] = Some(0),
            |at, (netuid, coldkey)| swaps::subnet_clock(at.state, netuid, &coldkey);
        IdentitiesV2[B all_of(keys::IDENTITIES)] = None,
            |at, coldkey| identities::identity(at.state, &coldkey).map(ChainIdentityV2::from);
        ColdkeySwapAnnouncements[T all_of(keys::COLDKEY_SWAPS)] = None, |at, coldkey| {
            let swap = swaps::announcement(at.state, &coldkey)?;
            Some((block_number(swap.executable_at), swap.new_coldkey_hash))
        };
        #[Since(608)] ColdkeySwapAllowedFrom[T all_of(keys::ALLOWED_SOURCES)] = None,
            |at, coldkey| swaps::allowed_source(at.state, &coldkey);
        #[Since(608)] StakeMoveCooldownUntil[I netuids, B second_of(keys::MOVED_STAKE)] = Some(0),
            |at, (netuid, hotkey)| positive(swaps::stake_stays_until(at.state, netuid, &hotkey));
        ColdkeySwapDisputes[T all_of(keys::COLDKEY_SWAPS)] = None, records::dispute;
        ColdkeySuccessor[B all_of(keys::COLDKEY_LINEAGE)] = None,
            |at, coldkey| coldkey_lineage(at.state, &coldkey).successor;
        ColdkeyRoot[B all_of(keys::COLDKEY_LINEAGE)] = None, |at, coldkey| coldkey_lineage(at.state, &coldkey).root;
        RootClaimType[B all_of(keys::ROOT_CLAIM_TYPES)] = Some(Swap),
            |at, coldkey| Some(claims::claim_type(at.state, &coldkey).into()).filter(|choice| *choice != Swap);
        RootClaimed[I netuids, B middle_of(keys::ROOT_CLAIMED), B last_of(keys::ROOT_CLAIMED)] = Some(0),
            |at, (netuid, hotkey, coldkey)| {
                u128::try_from(claims::claimed(at.state, netuid, &hotkey, &coldkey)).ok().and_then(positive)
            };

        // Baskets.
        BasketShares[B all_of(keys::BASKETS)] = Some(0), of_basket(|basket| positive(basket.shares));
        BasketRate[B all_of(keys::BASKETS)] = Some(FixedI128 { bits: 0 }),
            of_basket(|basket| positive(basket.rate.to_bits()).map(|bits| FixedI128 { bits }));
        BasketDepositedTao[B all_of(keys::BASKETS)] = Some(0), of_basket(|basket| positive(basket.deposited.units()));
        BasketRedeemedTao[B all_of(keys::BASKETS)] = Some(0), of_basket(|basket| positive(basket.redeemed.units()));
        BasketClaimed[B first_of(keys::BASKET_WATERMARKS), B second_of(keys::BASKET_WATERMARKS)] = Some(0),
            |at, (hotkey, coldkey)| Some(baskets::watermark(at.state, &hotkey, &coldkey)).filter(|mark| *mark != 0);
        PendingBasketDeposits[B first_of(keys::BASKET_WAITING), I second_of(keys::BASKET_WAITING)] = Some(0),
            |at, (hotkey, netuid): (_, u16)| {
                let waiting = baskets::waiting(at.state, &hotkey);
                waiting.iter().find(|(subnet, _)| *subnet == netuid).map(|(_, alpha)| alpha.units())
            };

        // Locks.
        Lock[B all_second_of(keys::LOCKS), I netuids, B locked] = None, |at, (coldkey, netuid, hotkey)| {
            let (locked_for, lock) = locks::lock(at.state, netuid, &coldkey)?;
            (locked_for == hotkey).then(|| LockState::from(lock))
        };
        LockingColdkeys[I netuids, B middle_of(keys::LOCKERS), B last_of(keys::LOCKERS)] = None,
            |at, (netuid, hotkey, coldkey)| (locks::lock(at.state, netuid, &coldkey)?.0 == hotkey).then_some(());
        DecayingLock[B all_second_of(keys::PERPETUAL_LOCKS), I netuids] = None,
            |at, (coldkey, netuid)| locks::is_perpetual(at.state, netuid, &coldkey).then_some(false);
        HotkeyLock[I netuids, B by_runtime::hotkeys_with_locks] = None, |at, key| by_runtime::lock_sum(at, key, true);
        DecayingHotkeyLock[I netuids, B by_runtime::hotkeys_with_locks] = None,
            |at, key| by_runtime::lock_sum(at, key, false);
        AccountFlags[B all_of(keys::ACCEPT_LOCKED_ALPHA)] = Some(0),
            |at, coldkey| locks::accepts_locked_alpha(at.state, &coldkey).then_some(1u128);
        AssociatedEvmAddress[T netuids, T uids] = None, |at, (netuid, uid)| {
            ledger::evm_keys::of_uid(at.state, netuid, uid).map(|(address, block)| (H160(address.0), block))
        };
        AssociatedUidsByEvmAddress[T netuids, T readers::evm_addresses] = Some(BoundedVec(Vec::new())),
            |at, (netuid, H160(key))| non_empty(ledger::evm_keys::uids(at.state, netuid, Address(key))).map(BoundedVec);
        VotingPower[I netuids, B readers::voters] = Some(0),
            |at, (netuid, hotkey)| voting_power::of_subnet(at.state, netuid)?.of_hotkeys.get(&hotkey).copied();
        TotalVotingPower[I netuids] = Some(0), |at, netuid| Some(voting_power::of_subnet(at.state, netuid)?.total());
        VotingPowerTrackingEnabled[I netuids] = Some(false),
            |at, netuid| voting_power::of_subnet(at.state, netuid).map(|_| true);
        VotingPowerDisableAtBlock[I netuids] = Some(0),
            |at, netuid| voting_power::of_subnet(at.state, netuid)?.disable_at;

        // What runtimes 425 and 495 have with other defaults, or in addition.
        #[Before(608)] BlockEmission[] = Some(0), by_runtime::block_emission;
        #[Before(608)] NetworkLastLockCost[] = Some(0), readers::last_lock_cost;
        #[Before(608)] SubnetEmissionWeights[I netuids] = None, emission::split;
        #[Before(608)] ColdkeySwapAnnouncementDelay[] = Some(0),
            of_network(|params| block_number(params.coldkey_swap_delay));
        #[Before(608)] ColdkeySwapReannouncementDelay[] = Some(0),
            of_network(|params| block_number(params.coldkey_swap_reannounce_delay));
        #[Before(608)] OwnerLock[I netuids] = None,
            |at, netuid| locks::lock_sum(at.state, netuid, None, true).map(LockState::from);
        #[Before(608)] DecayingOwnerLock[I netuids] = None,
            |at, netuid| locks::lock_sum(at.state, netuid, None, false).map(LockState::from);
    }
}
