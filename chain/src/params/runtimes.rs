//! Runtimes: the versions of subtensor's rules that a network can follow.
//!
//! Rules:
//! 1. The genesis names a runtime by subtensor's number for it. If it names none, the network has the first one.
//! 2. Each runtime is an entry of [`Runtime::ALL`]. An entry never changes, because stored blocks are executed again.
//! 3. The flags tell 425 from 495. Today's code tests them in place. Later runtimes add no flag: their rules are
//!    [`changes`](super::changes), for which only `old_rules` tests. No other code compares numbers.
//!
//! Code gets a network's runtime from `added_params::runtime`. The state holds only its number, as the parameter
//! `runtime`, whose range in `table.rs` must include every entry. A new `RuntimeRule` needs its correction in
//! `Runtime::has_rule` (`revisions.rs`). The lists of settings hold raw parameter values, and enter the genesis hash of
//! the networks that use them.

use super::ParamId;

/// A version of subtensor's rules, as a set of feature flags. Today's runtime has all flags set, except `recycled_fees`
/// and `childkey_take_to_owner`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Runtime {
    /// Subtensor's `spec_version`.
    pub number: u16,
    /// The last `spec_version` that is known to have the same rules.
    pub(crate) last_alike: u16,
    /// When mainnet ran it.
    pub month: &'static str,
    /// The parameters in which mainnet differed from the defaults. The preset `mainnet` has these values.
    pub live_settings: &'static [(&'static str, u128)],
    /// More such parameters, which a network of revision 1 does not get.
    pub(crate) corrected_settings: &'static [(&'static str, u64)],
    /// The same for the parameters of root.
    pub(crate) root_settings: &'static [(&'static str, u64)],
    /// Contracts can call all precompiles, whatever the parameter `all_precompiles` says.
    pub all_precompiles: bool,
    /// Subnets whose share of the TAO is below a bar lose a part of it.
    pub emission_gate: bool,
    /// The owner divides a subnet's alpha between burning, recycling, the owner, validators and miners.
    pub owner_split: bool,
    /// The chain's buy comes before the injection, and what does not fit a pool waits in a reservoir.
    pub reservoirs: bool,
    /// An epoch is overdue one block after its tempo.
    pub overdue_after_tempo: bool,
    /// A subnet can choose Null consensus instead of Yuma.
    pub null_consensus: bool,
    /// A subnet can lock a part of the price of a registration as the miner's collateral.
    pub collateral: bool,
    /// A subnet can accept a proof of work beside the burn.
    pub work_registration: bool,
    /// Liquid alpha can use the consensus of the epoch before.
    pub liquid_alpha_modes: bool,
    /// Root dividends go into the baskets of validators, instead of being claimed subnet by subnet.
    pub baskets: bool,
    /// Further features, which also need a revision that implements them. Test for them with `added_params::has_rule`.
    pub(super) rules: &'static [RuntimeRule],
    /// A move of more than the stake fails, unless the amount is `Alpha::MAX`. The minimum for a move is lower.
    pub exact_moves: bool,
    /// `set_tempo` and `set_activity_cutoff_factor` of `SubtensorModule` succeed and do nothing.
    pub retired_owner_calls: bool,
    /// A slot on root costs TAO instead of stake.
    pub priced_root_slots: bool,
    /// Only a hotkey's own conviction counts for taking a subnet over, against the alpha that is not burned.
    pub takeover_by_leader: bool,
    /// The fees of transactions are recycled, instead of being paid to the author of the block.
    pub recycled_fees: bool,
    /// The childkey take goes to the hotkey's owner, and is not shared with the stakers.
    pub childkey_take_to_owner: bool,
    /// The children of a hotkey stop counting when it unstakes to below `stake_threshold`.
    pub suspended_parents: bool,
    /// If a hotkey has no stakers, its owner gets the stakers' part of a dividend.
    pub owner_without_stakers: bool,
    /// A neuron that loses its UID also loses its commitment.
    pub commitments_end_with_uid: bool,
    /// A coldkey can own or stake to half as many hotkeys.
    pub fewer_hotkeys: bool,
    /// Subtensor's tools get a separate event when a dissolution is complete.
    pub cleanup_event: bool,
    /// The mempool ignores the tip of an extrinsic. A block still charges it.
    pub equal_priority: bool,
    /// Clients find no storage item that mainnet has removed, and an account's balances have a type of their own.
    /// `StakingHotkeys`, `TotalStake` and `BlockEmission` have today's values.
    pub newer_storage: bool,
}

/// A feature of a runtime that older revisions of taonet did not implement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RuntimeRule {
    /// A batch of weights has a limited length, and more checks of weights come before the call.
    StrictWeightChecks,
    /// `Weights` and `Validate` proxies can send no batch.
    UnbatchedWeightProxies,
    /// Only an `Any` proxy can agree to pay fees, and no proxy hides a nested `batch_all`.
    StrictProxies,
    /// A request for children is checked when it is due, against the stake and a fixed number of parents.
    ChildrenCheckedWhenDue,
    /// What root's members lend to an owner hotkey follows that role. A hotkey can opt out before it is a member.
    LendingFollowsOwner,
    /// A call that sells everything stops after a few stakes, or first checks its one subnet.
    BoundedUnstaking,
    /// Stake that arrives without a trade brings its lock to the hotkey, and makes the hotkey a delegate.
    LocksFollowStake,
    /// The bounds of liquid alpha must be at least 1,639, which is just above 2.5 %.
    HigherMinAlpha,
    /// A coldkey can be swapped into a used one.
    MergingSwaps,
    /// A swap of hotkeys checks its subnet first, and is limited only per subnet.
    HotkeySwapsPerSubnet,
    /// A subnet starts with `emission_enabled`.
    NewSubnetsEmit,
    /// Registrations and an owner's calls have other checks, and some errors have new names.
    RevisedSubnetChecks,
    /// The mempool checks who makes a commitment, and counts more signers as accounts.
    RevisedPoolChecks,
}

/// The rules of June 2026, which the recorded vectors pin.
const R425: Runtime = Runtime {
    number: 425,
    last_alike: 425,
    month: "June 2026",
    live_settings: &[],
    corrected_settings: &[],
    root_settings: &[],
    all_precompiles: false,
    emission_gate: false,
    owner_split: false,
    reservoirs: false,
    overdue_after_tempo: false,
    null_consensus: false,
    collateral: false,
    work_registration: false,
    liquid_alpha_modes: false,
    baskets: false,
    rules: &[],
    exact_moves: false,
    retired_owner_calls: false,
    priced_root_slots: false,
    takeover_by_leader: false,
    recycled_fees: false,
    childkey_take_to_owner: false,
    suspended_parents: false,
    owner_without_stakers: false,
    commitments_end_with_uid: false,
    fewer_hotkeys: false,
    cleanup_event: false,
    equal_priority: false,
    newer_storage: false,
};

const R495: Runtime = Runtime {
    number: 495,
    // The releases 496 to 498 change no amount of an epoch.
    last_alike: 498,
    month: "November 2026",
    // Mainnet's settings at block 9,579,058.
    live_settings: &[
        ("emission_bar_quantile", 3 << 62),
        ("emission_bar_rank", 48),
        ("lock_reduction_interval", 28_800),
        ("max_mechanism_count", 8),
        ("network_immunity_period", 432_000),
        ("network_min_lock", 1_000_000_000),
        ("network_rate_limit", 10_800),
        ("nominator_min_required_stake", 10_000_000),
        ("stake_threshold", 1_000_000_000_000),
        ("subnet_limit", 160),
        ("subnet_moving_alpha", 1_288_490),
        ("tao_weight", 3_320_413_933_267_719_290),
        ("tx_rate_limit", 1),
    ],
    corrected_settings: &[("maturity_rate", 311_622)],
    root_settings: &[
        ("immunity_period", 7_200),
        ("initial_burn", 1_000_000_000),
        ("min_burn", 1_000_000_000),
        ("target_registrations", 2),
    ],
    all_precompiles: true,
    emission_gate: true,
    owner_split: true,
    reservoirs: true,
    overdue_after_tempo: true,
    null_consensus: true,
    collateral: true,
    work_registration: true,
    liquid_alpha_modes: true,
    baskets: true,
    rules: &[
        RuntimeRule::StrictWeightChecks,
        RuntimeRule::UnbatchedWeightProxies,
        RuntimeRule::StrictProxies,
        RuntimeRule::ChildrenCheckedWhenDue,
        RuntimeRule::LendingFollowsOwner,
        RuntimeRule::BoundedUnstaking,
        RuntimeRule::LocksFollowStake,
        RuntimeRule::HigherMinAlpha,
        RuntimeRule::MergingSwaps,
        RuntimeRule::HotkeySwapsPerSubnet,
        RuntimeRule::NewSubnetsEmit,
        RuntimeRule::RevisedSubnetChecks,
        RuntimeRule::RevisedPoolChecks,
    ],
    exact_moves: true,
    retired_owner_calls: true,
    priced_root_slots: true,
    takeover_by_leader: true,
    recycled_fees: true,
    childkey_take_to_owner: true,
    suspended_parents: true,
    owner_without_stakers: true,
    commitments_end_with_uid: true,
    fewer_hotkeys: true,
    cleanup_event: true,
    equal_priority: true,
    newer_storage: true,
};

/// Its new rules are the rows of `changes.rs`.
const R608: Runtime = Runtime {
    number: 608,
    last_alike: 608,
    month: "January 2027",
    // Mainnet's settings at block 9,855,423. Those of runtime 495 are taken to be unchanged.
    live_settings: &[
        ("emission_bar_quantile", 3 << 62),
        ("emission_bar_rank", 48),
        ("flow_price_liquidity_k", 1_000_000_000_000),
        ("flow_price_maturity_lambda", 1 << 64),
        ("lock_reduction_interval", 28_800),
        ("max_mechanism_count", 8),
        ("network_immunity_period", 432_000),
        ("network_min_lock", 1_000_000_000),
        ("network_rate_limit", 10_800),
        ("nominator_min_required_stake", 10_000_000),
        ("pool_liquidity_tax_bps", 1_800),
        ("stake_threshold", 1_000_000_000_000),
        ("subnet_limit", 160),
        ("subnet_moving_alpha", 1_288_490),
        ("tao_weight", 3_320_413_933_267_719_290),
        ("tx_rate_limit", 1),
    ],
    recycled_fees: false,
    childkey_take_to_owner: false,
    ..R495
};

impl Runtime {
    /// All runtimes, from the oldest to the newest.
    pub const ALL: &[Runtime] = &[R425, R495, R608];

    /// The runtime of a genesis that names none.
    pub const FIRST: &Runtime = &Runtime::ALL[0];

    /// The newest runtime. The code implements its rules, a new network has it, and `latest` names it.
    pub const LATEST: &Runtime = &Runtime::ALL[Runtime::ALL.len() - 1];

    /// The runtime with exactly this number.
    pub(crate) fn by_number(number: u16) -> Option<&'static Runtime> {
        Runtime::ALL.iter().find(|runtime| runtime.number == number)
    }

    /// The runtime with this number, or the newest for `latest`.
    ///
    /// # Errors
    /// A sentence that lists the runtimes.
    pub fn parse(text: &str) -> Result<&'static Runtime, String> {
        if Runtime::is_latest(text) {
            return Ok(Runtime::LATEST);
        }

        let found = text.trim().parse().ok().and_then(Runtime::by_number);
        found.ok_or_else(|| format!("there is no runtime `{text}`; {}", Runtime::choices()))
    }

    /// Whether `text` is the word `latest`.
    pub(super) fn is_latest(text: &str) -> bool {
        text.trim().eq_ignore_ascii_case("latest")
    }

    /// Lists the numbers of all runtimes, for an error.
    pub(crate) fn choices() -> String {
        let numbers = Vec::from_iter(Runtime::ALL.iter().map(|runtime| runtime.number.to_string()));
        format!("the runtimes are {}", numbers.join(", "))
    }

    /// Whether this runtime has replaced a parameter by another rule. Only a genesis can still set it.
    pub const fn has_retired(&self, param: ParamId) -> bool {
        matches!(param, ParamId::subnet_owner_cut | ParamId::owner_cut_enabled) && self.owner_split
    }

    /// Whether root has had this value on mainnet. A runtime upgrade can write a value that no call may set.
    pub(crate) fn has_on_root(name: &str, value: i128) -> bool {
        let mut settings = Runtime::ALL.iter().flat_map(|runtime| runtime.root_settings);
        settings.any(|&(other, known)| other == name && i128::from(known) == value)
    }

    /// Whether subtensor's runtime with this number is known to have these rules.
    pub fn has_rules_of(&self, number: u32) -> bool {
        (self.number.into()..=self.last_alike.into()).contains(&number)
    }

    /// The newest runtime that is not newer than `number`, or the first one if all are newer.
    pub fn up_to(number: u32) -> &'static Runtime {
        Runtime::ALL.iter().rfind(|runtime| u32::from(runtime.number) <= number).unwrap_or(Runtime::FIRST)
    }
}
