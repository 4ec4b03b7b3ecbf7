//! Revisions of the chain's rules. Each revision adds some *corrections*: fixes of taonet's own mistakes. A network
//! keeps the revision with which it began, so that its stored blocks still give the same results.
//!
//! Rules:
//! 1. The genesis names a revision, and no call changes it. If it names none, the network has the first one.
//! 2. A correction is a row of the table below. A released revision never gains or loses a row, because stored blocks
//!    are executed again.
//! 3. Today's rules never test for a correction themselves. The behavior without it is in `old_rules`, which tests for
//!    it by name and never compares numbers. The parameters and runtime rules that need a correction are listed here.

use super::{
    ParamId,
    availability::Availability,
    runtimes::{Runtime, RuntimeRule},
};
use borsh::{BorshDeserialize, BorshSerialize};
use serde::Serialize;
use std::{fmt, str::FromStr};

/// Generates [`Correction`] from rows of the form `first_revision Name "what the corrected rule does";`.
macro_rules! corrections {
    ($($revision:literal $name:ident $text:literal;)*) => {
        /// A rule that older revisions have wrong.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum Correction {
            $(#[doc = $text] $name),*
        }

        /// The first revision and the description of each [`Correction`], oldest first.
        const CORRECTIONS: &[(Revision, &str)] = &[$((Revision($revision), $text)),*];
    };
}

// New rows go at the end, because `Revision::LATEST` is the number in the last row.
corrections! {
    2 ContractsSeeReservoirs "`getSwapState` returns a pool's reservoirs, and `getAlphaIssuance` counts their alpha.";
    2 StorageWritesParams "`System.set_storage` writes parameters, and takes several items.";
    2 PublicTimelocks
        "With `public_timelocks`, as on `taonet localnet`, timelocks for the public drand beacon are accepted.";
    2 StartedSubnetsEmit "With the `mainnet` preset, started subnets in a network file get TAO emission.";
    2 ContractsSeeMechanismLimit "`getGlobalProtocolConfig` returns `max_mechanism_count`, instead of always 2.";
    2 PublicExtrinsics "Extrinsics have mainnet's signed extensions, with `CheckMetadataHash`.";
    2 Create2Deployer "A development network starts with the CREATE2 deployer.";
    2 SetterChecks "Parameter setters use subtensor's permissions, freeze windows, bounds and errors.";
    2 SubnetChecks "Registration, serving and subnet owner calls use subtensor's checks and errors.";
    2 FreeCertificates "`serve_axon_tls` has no fee even if its certificate is too long.";
    2 LoopbackAxons "Without `loopback_axons`, as on `taonet localnet`, an axon at 127.0.0.1 is refused.";
    2 ContractsSeeOwnerCut
        "Under runtime 495, the owner cut flag in `getSubnetCapacityConfig` reflects the emission split.";
    2 RootProportionWithReservoir
        "`RootProp` and `getSubnetEconomicState` count the alpha in a pool's reservoir as issued.";
    2 WeightPrechecks "All weight calls check the stake, reveal round, commit and rate limit up front.";
    2 TakeRange "`increase_take` and `decrease_take` check both the minimum and the maximum take up front.";
    2 KeySwapChecks
        "Key swaps use subtensor's delays and errors. Under runtime 495, the new coldkey may already be in use.";
    2 WeightProxies "Under runtime 495, `Weights` and `Validate` proxies cannot use `batch_all`.";
    2 ChildKeyChecks
        "Under runtime 495, a parent hotkey's stake is checked after the cooldown; a child can have up to 100 parents.";
    2 RootLending
        "Under runtime 495, root validators' auto-delegation moves to a subnet's new owner hotkey; they can opt \
         out before registering.";
    2 StakeChecks
        "Under runtime 495, `unstake_all` handles at most 16 positions, and a lock moves with transferred stake.";
    2 NewSubnetsEmit "Under runtime 495, a new subnet gets TAO emission.";
    2 SmallNetworkBar "Under runtime 495, a small network's emission gate skips any threshold that would overflow.";
    2 MainnetSettings
        "Under runtime 495, the `mainnet` preset uses mainnet's `maturity_rate` and root subnet parameters.";
    2 SubstrateChecks "In extrinsics, the calls of `Balances` and `SafeMode` have Substrate's checks and errors.";
    2 PoolChecks "The mempool checks an extrinsic's signer, fee, commitment and MEV shield as subtensor does.";
    2 ShieldedSwaps "A coldkey whose announced swap is due can use the MEV shield, as `btcli` does by default.";
    2 ProxyChecks
        "Under runtime 495, only `Any` proxies can enable `real_pays_fee`, and `batch_all` cannot nest via a proxy.";
    3 Records "The chain records staker dividends, key swap history and burned alpha, so clients can query them.";
    3 MinAlpha "Under runtime 495, `alpha_low` and `alpha_high` must be at least 1,639.";
    3 AccountTypes "A genesis may name the parameter `wrapped_balances`, which has no effect.";
    3 FreeFailures "A fee-free extrinsic that subtensor's mempool accepts is included in a block even if it fails.";
    3 DroppedCommits "`TimelockedWeightsDropped` reports every dropped commit, not just those sent by the SDK.";
    3 IdlePools "Under runtime 495, a pool's weights are recomputed even in blocks that add no liquidity.";
    3 DefaultSplitRounding
        "Under runtime 495, epochs with the default emission split round each amount down, as under runtime 425.";
    4 SeededDraws "Simulated validators draw their questions from the seed and the height, not from a block's hash.";
    5 Runtime608 "A network can follow runtime 608, whose parameters `set_param` knows.";
    6 NullEpochTurn "A Null epoch that only becomes overdue in a block does not defer the other epochs of that block.";
    6 StakeForRoot "To replace a member of a full root, a hotkey needs at least that member's root stake.";
    6 ReplacedMembersDust
        "The waiting dividends of a replaced member of root are recycled at once if they are too small for its basket.";
    6 TimelockHash "`TimelockedWeightsCommitted` has the hash of the commit's bytes, without their length.";
    6 PaddedTimelocks "A timelock in the SDK's format is opened even if it has the spare bytes that subtensor ignores.";
    6 HotkeyLimit "The limits on a coldkey's hotkeys apply as in subtensor: one with 256 can still swap a hotkey.";
    6 TakeoverEvent "The takeover of a subnet also emits `SubnetOwnerHotkeySet`.";
    6 StayingLocks "A hotkey swap that keeps the stake pays no fee for the locks, which stay too.";
    6 PaidRootSlot "A hotkey cannot become its own owner if its coldkey has bought it a slot on root.";
}

impl Correction {
    /// The oldest runtime that gets this correction; `None` if all do. Runtimes 425 and 495 were frozen when 608 came.
    pub(crate) const fn first_runtime(self) -> Option<u16> {
        first_runtime_of_row(self as usize)
    }
}

const fn first_runtime_of_row(row: usize) -> Option<u16> {
    if row > Correction::Runtime608 as usize { Some(608) } else { None }
}

impl ParamId {
    /// The correction that brought this parameter; `None` if the first revision has it.
    pub(crate) const fn correction(self) -> Option<Correction> {
        match self {
            ParamId::loopback_axons => Some(Correction::LoopbackAxons),
            ParamId::public_timelocks => Some(Correction::PublicTimelocks),
            ParamId::wrapped_balances => Some(Correction::AccountTypes),
            ParamId::flow_price_maturity_lambda
            | ParamId::flow_price_liquidity_k
            | ParamId::pool_liquidity_tax_bps
            | ParamId::tao_removal_mode => Some(Correction::Runtime608),
            _ => None,
        }
    }

    /// The runtimes whose clients see the parameter's storage item and its event.
    pub const fn availability(self) -> Availability {
        match self.correction() {
            Some(Correction::Runtime608) => Availability::Since(608),
            _ => Availability::Always,
        }
    }

    /// `set_param` treats a parameter that came without a revision as unknown, so that stored calls fail as they did.
    pub(crate) const fn is_known_to_set_param(self) -> bool {
        !matches!(self, ParamId::restrict_dev | ParamId::sdk_reveal_timing | ParamId::pool_claim_block)
    }
}

impl Runtime {
    /// Whether this runtime has a rule, and `revision` has the correction that brought it.
    pub(crate) fn has_rule(&self, rule: RuntimeRule, revision: Revision) -> bool {
        let correction = match rule {
            RuntimeRule::StrictWeightChecks => Correction::WeightPrechecks,
            RuntimeRule::UnbatchedWeightProxies => Correction::WeightProxies,
            RuntimeRule::StrictProxies => Correction::ProxyChecks,
            RuntimeRule::ChildrenCheckedWhenDue => Correction::ChildKeyChecks,
            RuntimeRule::LendingFollowsOwner => Correction::RootLending,
            RuntimeRule::BoundedUnstaking | RuntimeRule::LocksFollowStake => Correction::StakeChecks,
            RuntimeRule::HigherMinAlpha => Correction::MinAlpha,
            RuntimeRule::MergingSwaps | RuntimeRule::HotkeySwapsPerSubnet => Correction::KeySwapChecks,
            RuntimeRule::NewSubnetsEmit => Correction::NewSubnetsEmit,
            RuntimeRule::RevisedSubnetChecks => Correction::SubnetChecks,
            RuntimeRule::RevisedPoolChecks => Correction::PoolChecks,
        };

        revision.has(correction) && self.rules.contains(&rule)
    }

    /// Whether a network of this revision can follow this runtime.
    pub const fn runs_under(&self, revision: Revision) -> bool {
        self.number < 608 || revision.has(Correction::Runtime608)
    }
}

/// A runtime as a user names it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RuntimeName {
    /// The newest runtime that the network's revision has. So its meaning never changes for a stored chain.
    Latest,
    /// The runtime with a given number.
    Number(&'static Runtime),
}

impl RuntimeName {
    /// Reads a number, or `latest`.
    ///
    /// # Errors
    /// A sentence that lists the runtimes.
    pub fn parse(text: &str) -> Result<RuntimeName, String> {
        if Runtime::is_latest(text) {
            return Ok(RuntimeName::Latest);
        }
        Runtime::parse(text).map(RuntimeName::Number)
    }

    /// The runtime that the name stands for in a network of this revision.
    pub fn under(self, revision: Revision) -> &'static Runtime {
        match self {
            RuntimeName::Latest => {
                Runtime::ALL.iter().rfind(|runtime| runtime.runs_under(revision)).unwrap_or(Runtime::FIRST)
            }
            RuntimeName::Number(runtime) => runtime,
        }
    }
}

/// A revision that this program knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct Revision(u16);

impl Revision {
    /// The rules of taonet 0.2.0 and earlier.
    pub const FIRST: Revision = Revision(1);

    /// The revision of new networks.
    pub const LATEST: Revision = CORRECTIONS[CORRECTIONS.len() - 1].0;

    /// All revisions, newest first.
    pub fn all() -> impl Iterator<Item = Revision> {
        (Revision::FIRST.0..=Revision::LATEST.0).rev().map(Revision)
    }

    /// Whether a newer revision corrects a rule of this runtime, and does not only add a runtime.
    pub fn has_known_mistakes(self, runtime: &Runtime) -> bool {
        CORRECTIONS.iter().enumerate().any(|(row, (revision, _))| {
            let applies = first_runtime_of_row(row).is_none_or(|first| first <= runtime.number);
            revision.0 > self.0 && applies && row != Correction::Runtime608 as usize
        })
    }

    /// Whether this revision has a correction.
    pub const fn has(self, correction: Correction) -> bool {
        let (Revision(first), _) = CORRECTIONS[correction as usize];
        first <= self.0
    }
}

impl Default for Revision {
    fn default() -> Revision {
        Revision::FIRST
    }
}

impl fmt::Display for Revision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl FromStr for Revision {
    type Err = String;

    /// Reads a number, or `latest`.
    fn from_str(text: &str) -> Result<Revision, String> {
        if text.trim().eq_ignore_ascii_case("latest") {
            return Ok(Revision::LATEST);
        }
        let known = Revision::all().find(|revision| revision.to_string() == text);
        known.ok_or_else(|| format!("this version of taonet supports revisions 1 to {}", Revision::LATEST))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        Call, CallError, DevOptions, Genesis,
        ledger::params::is_corrected,
        memory::MemoryChain,
        state::Overlay,
        testing::{call, chain_of_revision},
    };

    #[test]
    fn the_book_lists_the_corrections() {
        assert!(CORRECTIONS.is_sorted_by_key(|(revision, _)| revision.0));
        for (is_newest, name, page) in [
            (true, "docs/book/upgrade.md", include_str!("../../../docs/book/upgrade.md")),
            (false, "docs/old-releases.md", include_str!("../../../docs/old-releases.md")),
        ] {
            let own = CORRECTIONS.iter().filter(|(revision, _)| (*revision == Revision::LATEST) == is_newest);
            let rows = Vec::from_iter(own.map(|(revision, text)| format!("| {revision} | {text} |")));
            let table = format!("| revision | correction |\n|---|---|\n{}\n\n", rows.join("\n"));
            assert!(format!("{page}\n").contains(&table), "{name} needs this table:\n{table}");
        }
    }

    #[test]
    fn a_released_revision_keeps_its_number_of_corrections() {
        for (released, count) in [(1, 0), (2, 27), (3, 7), (4, 1), (5, 1)] {
            let rows = CORRECTIONS.iter().filter(|(revision, _)| *revision == Revision(released));
            assert_eq!(rows.count(), count, "revision {released} is released: add rows to a newer one");
        }
    }

    #[test]
    fn a_newer_revision_is_advised_only_if_it_corrects_the_networks_runtime() {
        for (revision, runtime, expected) in
            [(3, 495, true), (4, 495, false), (5, 425, false), (5, 608, true)]
        {
            let has_mistakes = Revision(revision).has_known_mistakes(Runtime::up_to(runtime));
            assert_eq!(has_mistakes, expected, "revision {revision}, runtime {runtime}");
        }
        assert!(!Revision::LATEST.has_known_mistakes(Runtime::LATEST));
    }

    #[test]
    fn a_genesis_file_has_the_revision_that_it_names() {
        // This file names neither a runtime nor a revision.
        let plain =
            Genesis::dev(DevOptions::default()).with_runtime(Runtime::FIRST).with_revision(Revision::FIRST);
        let read = |line: &str| Genesis::from_toml(&format!("{line}\n{}", plain.to_toml()));
        for (line, expected) in [("", false), ("revision = 1", false), ("revision = 2", true)] {
            let state = MemoryChain::new(&read(line).expect(line)).expect(line).state;
            assert_eq!(is_corrected(&state, Correction::ContractsSeeReservoirs), expected, "{line}");
        }
        assert_eq!(read("revision = 2").expect("valid").with_revision(Revision::FIRST), plain);
        for unknown in [0, Revision::LATEST.0 + 1] {
            let error = read(&format!("revision = {unknown}")).expect_err("it is unknown").to_string();
            assert!(error.contains("supports revisions 1 to") && error.contains("Update taonet"), "{error}");
        }
    }

    #[test]
    fn the_first_revision_knows_only_the_parameters_of_its_release() {
        let base = chain_of_revision(Revision::FIRST).state;
        let of_subnets = [1..=54, 57..=57, 60..=63, 65..=69];
        let of_network = [1..=42, 50..=54, 60..=66, 70..=75, 80..=84, 90..=90, 100..=105];
        for (netuid, start, known) in [(Some(1), 0, &of_subnets[..]), (None, 1_000, &of_network)] {
            for number in (0..1_000).filter(|number| !known.iter().any(|range| range.contains(number))) {
                let set = Call::SetParam { netuid, param: ParamId(start + number), value: 1 };
                let result = call(&mut Overlay::new(&base), 1, "//Bob", &set);
                let help = "a stored block may have this call, so `set_param` must ask for a correction";
                assert_eq!(result, Err(CallError::InvalidValue), "{set:?}: {help}");
            }
        }
    }
}
