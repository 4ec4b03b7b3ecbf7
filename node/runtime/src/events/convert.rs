//! Converts taonet's events to subtensor's form. Most keep their name and fields, and are listed in `unchanged`.
//!
//! `EventCollector::convert` in `events.rs` calls `to_subtensor` for the events of a block, except for changes of
//! parameters, which it translates itself. An event that no function here names is silently left out. To show a new
//! event to clients, add its row to `table.rs`, which generates `SubtensorEvent`, and convert it here.

use super::{
    table::SubtensorEvent,
    types::{Log, RevealFailure, SafeModeExit},
};
use crate::{errors, storage::types::block_number};
use taonet_chain::{
    CallError, Event, drand,
    extrinsic::{Edition, types::public::H160},
    ledger::epochs::Mechanism,
};
use taonet_subnets::amount::{Alpha, Tao};

/// The event in subtensor's form; `None` if subtensor has no such event.
pub(super) fn to_subtensor(event: &Event, edition: Edition) -> Option<SubtensorEvent> {
    // Each converter knows one group of events, and returns `None` for the rest.
    let converters = [of_calls, of_proxies, of_stake, of_subnets, unchanged];
    with_errors(event, edition).or_else(|| converters.iter().find_map(|convert| convert(event.clone())))
}

/// Converts the events that hold an error, whose number depends on the edition.
fn with_errors(event: &Event, edition: Edition) -> Option<SubtensorEvent> {
    let public = |error| errors::to_subtensor(error, edition);
    let result = |error: Option<CallError>| error.map(public).map_or(Ok(()), Err);

    Some(match *event {
        Event::BatchInterrupted { index, error } => {
            SubtensorEvent::BatchInterrupted { index, error: public(error) }
        }
        Event::ItemFailed { error, .. } => SubtensorEvent::ItemFailed { error: public(error) },
        Event::Sudid { error } => SubtensorEvent::Sudid { sudo_result: result(error) },
        Event::ProxyExecuted { error, .. } => SubtensorEvent::ProxyExecuted { result: result(error) },
        Event::BatchWeightItemFailed { netuid, error } => {
            SubtensorEvent::BatchWeightItemFailed(netuid, public(error))
        }
        _ => return None,
    })
}

/// Events name a mechanism by the index under which its weights are stored.
fn index(netuid: u16, number: u8) -> u16 {
    Mechanism { netuid, number }.index().unwrap_or(netuid)
}

fn of_calls(event: Event) -> Option<SubtensorEvent> {
    Some(match event {
        Event::ItemCompleted => SubtensorEvent::ItemCompleted(),
        Event::BatchCompleted => SubtensorEvent::BatchCompleted(),
        Event::BatchCompletedWithErrors => SubtensorEvent::BatchCompletedWithErrors(),
        Event::GovernanceChanged { from, to } => SubtensorEvent::KeyChanged { old: Some(from), new: to },
        // taonet's `until` is the first block without safe mode, and subtensor's is the last block with it.
        Event::SafeModeEntered { until, .. } => {
            SubtensorEvent::Entered { until: block_number(until.saturating_sub(1)) }
        }
        Event::SafeModeLeft { .. } => SubtensorEvent::Exited { reason: SafeModeExit::Force },
        Event::TransactionFeePaidWithAlpha { who, netuid, alpha, tao } => {
            SubtensorEvent::TransactionFeePaidWithAlpha {
                who,
                netuid,
                alpha_fee: alpha.units(),
                tao_amount: tao.units(),
            }
        }
        Event::ContractLog { address, topics, data } => {
            SubtensorEvent::Log { log: Log { address: H160(address.0), topics, data } }
        }
        _ => return None,
    })
}

fn of_proxies(event: Event) -> Option<SubtensorEvent> {
    Some(match event {
        Event::PureCreated { pure, who, proxy_type, disambiguation_index, .. } => {
            SubtensorEvent::PureCreated { pure, who, proxy_type, disambiguation_index }
        }
        _ => return None,
    })
}

fn of_stake(event: Event) -> Option<SubtensorEvent> {
    Some(match event {
        Event::StakeAndHotkeyTransferred {
            origin_coldkey,
            destination_coldkey,
            origin_hotkey,
            destination_hotkey,
            origin_netuid,
            destination_netuid,
            tao,
        } => SubtensorEvent::StakeAndHotkeyTransferred {
            origin_coldkey,
            destination_coldkey,
            origin_hotkey,
            destination_hotkey,
            origin_netuid,
            destination_netuid,
            amount: tao.units(),
        },
        Event::RootClaimed { coldkey, tao, .. } => SubtensorEvent::RootClaimed { coldkey, tao: tao.units() },
        Event::BasketClaimDustSkipped { hotkey, coldkey, holdings, tao } => {
            SubtensorEvent::BasketClaimDustSkipped {
                hotkey,
                coldkey,
                rows: holdings,
                forfeited_tao_est: tao.units(),
            }
        }
        Event::RootClaimTypeSet { coldkey, claim_type } => {
            SubtensorEvent::RootClaimTypeSet { coldkey, root_claim_type: claim_type.into() }
        }
        _ => return None,
    })
}

fn of_subnets(event: Event) -> Option<SubtensorEvent> {
    Some(match event {
        Event::SymbolUpdated { netuid, symbol } => {
            SubtensorEvent::SymbolUpdated { netuid, symbol: symbol.into() }
        }
        Event::WeightsSet { netuid, mechanism, uid } => {
            SubtensorEvent::WeightsSet(index(netuid, mechanism), uid)
        }
        Event::WeightsCommitted { hotkey, netuid, mechanism, hash } => {
            SubtensorEvent::WeightsCommitted(hotkey, index(netuid, mechanism), hash)
        }
        Event::WeightsRevealed { hotkey, netuid, mechanism, hash } => {
            SubtensorEvent::WeightsRevealed(hotkey, index(netuid, mechanism), hash)
        }
        Event::TimelockedWeightsCommitted { hotkey, netuid, mechanism, hash, round } => {
            SubtensorEvent::TimelockedWeightsCommitted(hotkey, index(netuid, mechanism), hash, round)
        }
        Event::TimelockedWeightsRevealed { netuid, mechanism, hotkey } => {
            SubtensorEvent::TimelockedWeightsRevealed(index(netuid, mechanism), hotkey)
        }
        Event::IncentiveAlphaEmittedToMiners { netuid, amounts } => {
            let emissions = amounts.iter().map(|amount| amount.units()).collect();
            SubtensorEvent::IncentiveAlphaEmittedToMiners { netuid, emissions }
        }
        Event::BatchWeightsCompleted { netuids, hotkey } => {
            SubtensorEvent::BatchWeightsCompleted(netuids.into_iter().map(Into::into).collect(), hotkey)
        }
        Event::EvmKeyAssociated { netuid, hotkey, evm_key, block_associated } => {
            SubtensorEvent::EvmKeyAssociated { netuid, hotkey, evm_key: H160(evm_key.0), block_associated }
        }
        Event::CommitmentRevealFailed { netuid, who, reveal_round, error } => {
            let error = match error {
                drand::RevealFailure::CiphertextDeserialize => RevealFailure::CiphertextDeserialize,
                drand::RevealFailure::Decrypt => RevealFailure::Decrypt,
                drand::RevealFailure::EmptyPlaintext => RevealFailure::EmptyPlaintext,
            };
            SubtensorEvent::CommitmentRevealFailed { netuid, who, reveal_round, error }
        }
        Event::EpochDeferred { netuid, from, to } => {
            SubtensorEvent::EpochDeferred { netuid, from_block: from, to_block: to }
        }
        _ => return None,
    })
}

/// A field as subtensor has it: an amount is a plain number of units, and all else stays as it is.
trait IntoField<T> {
    fn into_field(self) -> T;
}

impl<T> IntoField<T> for T {
    fn into_field(self) -> T {
        self
    }
}

impl IntoField<u64> for Tao {
    fn into_field(self) -> u64 {
        self.units()
    }
}

impl IntoField<u64> for Alpha {
    fn into_field(self) -> u64 {
        self.units()
    }
}

/// Converts the events that have the same name and fields in taonet and subtensor. `Name(a, b)` becomes an event with
/// unnamed fields, in this order. `Name { a, b }`, after the semicolon, becomes one with named fields.
macro_rules! same {
    ($event:ident; $($tuple:ident($($unnamed:ident),*))*; $($record:ident { $($named:ident),* })*) => {
        match $event {
            $(Event::$tuple { $($unnamed),* } => Some(SubtensorEvent::$tuple($($unnamed.into_field()),*)),)*
            $(Event::$record { $($named),* } => Some(SubtensorEvent::$record { $($named: $named.into_field()),* }),)*
            _ => None,
        }
    };
}

fn unchanged(event: Event) -> Option<SubtensorEvent> {
    same! { event;
        StakeAdded(coldkey, hotkey, tao_in, alpha_out, netuid, fee)
        StakeRemoved(coldkey, hotkey, tao_out, alpha_in, netuid, fee)
        StakeMoved(coldkey, origin_hotkey, origin_netuid, destination_hotkey, destination_netuid, tao)
        StakeTransferred(origin_coldkey, destination_coldkey, hotkey, origin_netuid, destination_netuid, tao)
        StakeSwapped(coldkey, hotkey, origin_netuid, destination_netuid, tao)
        AlphaRecycled(coldkey, hotkey, amount, netuid)
        AlphaBurned(coldkey, hotkey, amount, netuid)
        NetworkAdded(netuid, mechanism) NetworkRemoved(netuid) FirstEmissionBlockNumberSet(netuid, block)
        SubnetIdentitySet(netuid) SubnetIdentityRemoved(netuid) SubnetOwnerHotkeySet(netuid, hotkey)
        NeuronRegistered(netuid, uid, hotkey) AxonServed(netuid, hotkey) PrometheusServed(netuid, hotkey)
        WeightsBatchRevealed(hotkey, netuid, hashes) TakeIncreased(coldkey, hotkey, take)
        TakeDecreased(coldkey, hotkey, take) SetChildrenScheduled(hotkey, netuid, block, children)
        SetChildren(hotkey, netuid, children) ChildKeyTakeSet(hotkey, take) ChainIdentitySet(coldkey);

        Transfer { from, to, amount }
        BalanceSet { who, free }
        Remarked { sender, hash }
        AddStakeBurn { netuid, hotkey, amount, alpha }
        AutoStakeAdded { netuid, destination, hotkey, owner, incentive }
        StakeLocked { coldkey, hotkey, netuid, amount }
        BasketDeposited { hotkey, tao, shares }
        BasketStakedIn { hotkey, coldkey, tao, value, shares }
        BasketClaimed { hotkey, coldkey, tao }
        BasketHoldingConverted { hotkey, netuid, tao }
        BasketAlphaWrittenOff { hotkey, netuid, alpha }
        CollateralLocked { netuid, hotkey, locked, total_locked }
        MinCollateralSet { netuid, hotkey, min_locked }
        AutoStakeDestinationSet { coldkey, netuid, hotkey } AutoParentDelegationEnabledSet { hotkey, enabled }
        NullUidsPruningProgress { netuid, target, remaining, removed, cleared_commits }
        EpochSkipped { netuid, block } EpochTriggered { netuid, by, fires_at } Commitment { netuid, who }
        TimelockCommitment { netuid, who, reveal_round } CommitmentRevealed { netuid, who }
        SubnetEmissionWeightsSet { netuid, weights }
        PoolLiquidityTaxed { netuid, start_block, end_block, tao_burned, alpha_burned }
        LockMoved { coldkey, origin_hotkey, destination_hotkey, netuid }
        PerpetualLockUpdated { coldkey, netuid, enabled } RejectLockedAlphaUpdated { coldkey, enabled }
        SubnetOwnerChanged { netuid, old_coldkey, new_coldkey } HotkeySwapped { coldkey, old_hotkey, new_hotkey }
        HotkeySwappedOnSubnet { coldkey, old_hotkey, new_hotkey, netuid } ColdkeySwapAnnounced { who, new_coldkey_hash }
        ColdkeySwapped { old_coldkey, new_coldkey } ColdkeySwapDisputed { coldkey } ColdkeySwapReset { who }
        ColdkeySwapCleared { who } ColdkeySwapAllowedFromSet { destination_coldkey, source_coldkey }
        PureKilled { pure, spawner, proxy_type, disambiguation_index } Announced { real, proxy, call_hash }
        ProxyAdded { delegator, delegatee, proxy_type, delay } ProxyRemoved { delegator, delegatee, proxy_type, delay }
        RealPaysFeeSet { real, delegate, pays_fee } VotingPowerTrackingEnabled { netuid }
        VotingPowerTrackingDisableScheduled { netuid, disable_at_block } VotingPowerTrackingDisabled { netuid }
    }
}
