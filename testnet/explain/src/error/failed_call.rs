//! Describes the limit that a call has run into, with the numbers of the state.
//!
//! `FailedCall::describe` takes the first of these that applies: a time to wait (`wait`), the allowed values (`range`),
//! a text for this call and error, or the error's general hint. Finally, `with_value` appends the current value to each
//! word that is the name of a parameter. So a text must spell such a name exactly, and without backticks.

use super::{
    fix::{Attempt, hotkey_of},
    funds::{LACK_OF_TAO, STEP, round_amounts},
    trials::{NO_FREEZE, as_sudo, error_of, least},
};
use crate::{amount, collateral, grouped, threshold};
use taonet_chain::{
    AccountId, Body, Call, CallError, Code, Hash,
    call::stake_flow::Kind,
    calls::{MAX_UIDS, errors_of_bounds, terms},
    fees,
    ledger::{
        accounts::balance,
        added_params, authorities,
        governance::{HOLDERS, governance},
        neurons, null, params, stakes,
        subnets::{self, ROOT},
    },
    params::{Param, ParamId, Rate, WhoMaySet, changes::Change, runtimes::Runtime},
    query,
    state::{Overlay, StateRead},
};
use taonet_subnets::{amount::Tao, pool::MAX_INPUT_RATIO};

/// The longest wait that can be detected, in blocks.
const LONGEST_WAIT: u64 = 1 << 32;

/// The general hint of `HoldersDoNotGovern` is to offer governance to the holders. This one is for after the offer.
const AWAITING_LOCKS: &str = "Governance passes to the holders once their root locks mature, which can take months. \
    Lock stake with `taonet lock add -u 0 -H HOTKEY --amount TAO`; `taonet governance list` shows how much is \
    needed. On a development network, `taonet dev set-param maturity_rate 10` shortens the wait. \
    For an example vote, see the key-to-holders scenario.";

/// Whether a call moves stake, and is protected by `min_received` instead of a limit price.
fn moves_with_minimum(call: &Call) -> bool {
    call.stake_flow().is_some_and(|flow| matches!(flow.kind, Kind::Move(_)) && flow.min_received > 0)
}

/// The subnet whose parameters limit a call. For a call that moves stake, `Call::stake_flow` has the subnets instead.
pub(super) fn netuid(call: &Call) -> Option<u16> {
    use Call::*;
    match call {
        SetParam { netuid, .. } | DevSetParam { netuid, .. } => *netuid,
        RootRegister { .. } => Some(ROOT),
        SetWeights { netuid, .. }
        | SetMechanismWeights { netuid, .. }
        | CommitWeights { netuid, .. }
        | CommitTimelockedWeights { netuid, .. }
        | RevealWeights { netuid, .. }
        | BatchRevealWeights { netuid, .. }
        | ServeAxon { netuid, .. }
        | ServeAxonTls { netuid, .. }
        | ServePrometheus { netuid, .. }
        | BurnedRegister { netuid, .. }
        | RegisterLimit { netuid, .. }
        | Register { netuid, .. }
        | PowRegister { netuid, .. }
        | SetChildkeyTake { netuid, .. }
        | SetAlphaValues { netuid, .. }
        | SetMechanismSplit { netuid, .. }
        | SetEmissionWeights { netuid, .. }
        | SetEmissionSplit { netuid, .. }
        | SetOwnerHotkey { netuid, .. }
        | UpdateSymbol { netuid, .. }
        | SetSubnetIdentity { netuid, .. }
        | SetCommitment { netuid, .. }
        | SetChildren { netuid, .. }
        | LockStake { netuid, .. }
        | SetColdkeyAutoStakeHotkey { netuid, .. }
        | AssociateEvmKey { netuid, .. }
        | TrimNullUids { netuid, .. }
        | EnableVotingPowerTracking { netuid }
        | DisableVotingPowerTracking { netuid }
        | StartCall { netuid }
        | TriggerEpoch { netuid }
        | TrimSubnet { netuid, .. } => Some(*netuid),
        _ => None,
    }
}

/// A call that has failed, as it is after any earlier fixes.
pub(super) struct FailedCall<'f> {
    pub(super) state: &'f dyn StateRead,
    /// The height of the next block.
    pub(super) next: u64,
    pub(super) origin: &'f AccountId,
    pub(super) call: &'f Call,
    pub(super) error: CallError,
    pub(super) netuid: Option<u16>,
    pub(super) attempt: &'f Attempt,
    pub(super) name: &'f dyn Fn(&AccountId) -> String,
}

/// Looks up `word` as a parameter name. Names without an underscore are skipped, because they are also ordinary words.
fn parameter(word: &str) -> Option<&'static Param> {
    Param::by_name(word.trim_end_matches([',', '.', ';', ':'])).filter(|param| param.name.contains('_'))
}

/// The parameter that says how long a call fails with this error.
fn waiting_time(error: CallError) -> Option<ParamId> {
    use CallError::*;
    Some(match error {
        DelegateTxRateLimitExceeded => ParamId::tx_delegate_take_rate_limit,
        TxChildkeyTakeRateLimitExceeded => ParamId::tx_childkey_take_rate_limit,
        NetworkTxRateLimitExceeded => ParamId::network_rate_limit,
        NeedWaitingMoreBlocksToStarCall | StartCallNotReady => ParamId::start_call_delay,
        SettingWeightsTooFast | CommittingWeightsTooFast => ParamId::weights_set_rate_limit,
        RevealTooEarly => ParamId::reveal_period,
        ServingRateLimitExceeded => ParamId::serving_rate_limit,
        HotKeySetTxRateLimitExceeded => ParamId::tx_rate_limit,
        HotKeySwapOnSubnetIntervalNotPassed => ParamId::hotkey_swap_interval,
        ColdkeySwapTooEarly => ParamId::coldkey_swap_delay,
        ColdkeySwapReannouncedTooEarly | ColdkeySwapClearTooEarly => ParamId::coldkey_swap_reannounce_delay,
        JailNotOver => ParamId::jail_blocks,
        EvmKeyAssociateRateLimitExceeded => ParamId::evm_key_rate_limit,
        _ => return None,
    })
}

impl FailedCall<'_> {
    pub(super) fn name(&self, account: &AccountId) -> String {
        (self.name)(account)
    }

    /// Says how long to wait, which values are allowed, or else what to do in general.
    pub(super) fn describe(&self) -> String {
        use CallError::*;
        let FailedCall { state, origin, call, error, .. } = *self;

        // This hint skips `with_value`, which would write a value into the middle of its command.
        if error == HoldersDoNotGovern && governance(state).successor == Some(HOLDERS) {
            return AWAITING_LOCKS.to_owned();
        }

        let text = self
            .wait()
            .or_else(|| self.range())
            .or_else(|| self.shortfall())
            .or_else(|| self.oversized_trade())
            .or_else(|| self.foreign_hotkey());
        let text = text.unwrap_or_else(|| match (error, call) {
            (AmountTooLow | NotEnoughStakeToWithdraw, _) if self.has_no_stake() => {
                "The coldkey has no stake with this hotkey on this subnet.".into()
            }
            (AmountTooLow, Call::RemoveStake { .. } | Call::RemoveStakeLimit { .. }) => {
                "Sell alpha that is worth at least min_stake, or sell the whole stake with --all.".into()
            }
            (SlippageTooHigh, _) if moves_with_minimum(call) => {
                "Use a lower --limit-price or --min-received. To preview the trade, use --dry-run \
                 without them."
                    .into()
            }
            (PriceLimitExceeded | SlippageTooHigh | RegistrationPriceLimitExceeded, _) => {
                self.with_price(error.remedy())
            }
            (BadOrigin, _) if self.netuid.is_some_and(|netuid| !subnets::exists(state, netuid)) => {
                "There is no such subnet, so nobody owns it. `taonet subnets list` shows all subnets.".into()
            }
            (Deprecated, Call::AnnounceColdkeySwap { .. }) | (ColdkeySwapAnnouncementNotFound, _)
                if added_params::runtime(state).has_change(Change::ImmediateColdkeySwaps) =>
            {
                "Run `taonet wallet swap-coldkey execute NEW_COLDKEY`. A new coldkey that is already in use must first \
                 agree, with `taonet wallet swap-coldkey accept OLD_COLDKEY`."
                    .into()
            }
            (NewColdKeyIsHotkey | ActiveLockExists, Call::SwapColdkeyNow { .. }) => {
                "Choose a coldkey that is no hotkey, and has no locked stake.".into()
            }
            (ColdkeySwapTooHeavy, Call::SwapColdkeyNow { .. }) => "Unstake from some hotkeys first.".into(),
            (ColdkeySwapAnnounced | ColdkeySwapAnnouncementNotFound, _) => {
                format!("{} See `taonet wallet swap-coldkey --help`.", error.remedy())
            }
            (CallDisabled, Call::SetParam { param, .. } | Call::DevSetParam { param, .. }) => {
                self.why_fixed(*param)
            }
            (EmissionWeightsDoNotSumToOne, _) => {
                "Keep the parts within 100 % together. `taonet subnets split` shows the present ones.".into()
            }
            (NeedsNewerRuntime, _) => format!("Start a new network with --runtime {}.", Runtime::LATEST.number),
            (CanNotSetRootNetworkWeights, _) => super::ROOT_WEIGHTS_RETIRED.into(),
            (Deprecated, Call::SetParam { netuid, .. } | Call::DevSetParam { netuid, .. }) => {
                let subnet = netuid.map_or_else(|| "SUBNET".to_owned(), |netuid| netuid.to_string());
                format!(
                    "The owner's cut is now a part of each subnet's split. Its owner sets it with `taonet subnets \
                     set-split -u {subnet} --owner PERCENT`."
                )
            }
            (UidVecContainInvalidOne, _) => {
                format!("Use UIDs below {}.", self.netuid.map_or(0, |netuid| neurons::count(state, netuid)))
            }
            (NonAssociatedColdKey, Call::SetOwnerHotkey { .. }) => "Use another hotkey.".into(),
            (HotKeyAccountNotExists, _) if self.has_coldkey_as_hotkey() => {
                "The account passed as the hotkey is a coldkey. Pass one of its hotkeys instead, and sign with a \
                 coldkey.".into()
            }
            (StakeUnavailable, _) => {
                collateral::advice(state, origin, call).unwrap_or_else(|| error.remedy().to_owned())
            }
            (NotEnoughStakeToSetWeights, _) => match self.netuid {
                Some(netuid) => threshold::for_weights(state, netuid, origin),
                None => error.remedy().to_owned(),
            },
            (NeuronNoValidatorPermit, _) => match self.netuid {
                Some(netuid) => threshold::for_permit(state, netuid, origin),
                None => error.remedy().to_owned(),
            },
            (AlreadyCandidate, Call::JoinAuthorities { hotkey })
                if authorities::jail_term(state, hotkey).is_some() =>
            {
                format!("It is jailed, so no election counts it. {}", AuthorityIsJailed.remedy())
            }
            (NotEnoughStakeToSetChildkeys, _) => threshold::for_children(state),
            (IncorrectWeightVersionKey, _) => {
                "Use a --version-key of at least weights_version_key.".into()
            }
            _ => error.remedy().to_owned(),
        });

        Vec::from_iter(text.split(' ').map(|word| self.with_value(word))).join(" ")
    }

    fn oversized_trade(&self) -> Option<String> {
        if self.error != CallError::InsufficientLiquidity {
            return None;
        }

        let pool = |netuid| Some(subnets::state_of(self.state, netuid)?.pool);
        let describe = |units: u64, reserve: u64, unit: char| {
            let most = reserve.saturating_mul(MAX_INPUT_RATIO);
            (units > most).then(|| {
                format!("The amount is too large for the pool, which takes at most {} {unit}.", amount(most))
            })
        };

        if let Call::AddStake { netuid, amount, .. } | Call::AddStakeLimit { netuid, amount, .. } = *self.call
        {
            return describe(amount.units(), pool(netuid)?.tao.units(), 'τ');
        }
        let flow = self.call.stake_flow()?;
        describe(flow.amount?.units(), pool(flow.from?.1)?.alpha.units(), 'α')
    }

    fn shortfall(&self) -> Option<String> {
        if !LACK_OF_TAO.contains(&self.error) {
            return None;
        }

        let has = balance(self.state, self.origin).units();
        let needs = self.needed(*self.origin, self.call).filter(|needs| *needs > has)?;
        let name = self.name(self.origin);
        let advice = format!(
            "Fund {name}: it has {} τ, and needs about {} τ with the fee.",
            amount(has),
            amount(needs)
        );
        Some(self.with_price(&advice))
    }

    /// The balance that pays for a call, its fee and the user's tip, in RAO.
    pub(super) fn needed(&self, signer: AccountId, call: &Call) -> Option<u64> {
        let FailedCall { state, next, .. } = *self;
        let is_enough = |units| {
            let mut funded = Overlay::new(state);
            as_sudo(&mut funded, next, &Call::ForceSetBalance { who: signer, amount: Tao::new(units) });
            error_of(&funded, next, &signer, call).is_none_or(|error| !LACK_OF_TAO.contains(&error))
        };
        let plenty = [0].into_iter().chain(round_amounts(STEP)).find(|units| is_enough(*units))?;
        let price = least(0, plenty / STEP, |steps| is_enough(steps * STEP)) * STEP;

        let call = call.clone();
        let body = Body {
            signer,
            nonce: 0,
            genesis: Hash::ZERO,
            valid_from: 0,
            valid_until: 0,
            tip: Tao::ZERO,
            call,
        };
        let fee = fees::due(state, &params::settings(state), &body).units();
        (price + fee).checked_add(self.attempt.tip.units())?.checked_next_multiple_of(STEP)
    }

    /// Names the hotkey that the signer cannot use.
    fn foreign_hotkey(&self) -> Option<String> {
        use CallError::{HotKeyAlreadyRegisteredInSubNet, NonAssociatedColdKey};
        let foreign = |hotkey: &AccountId, advice| {
            let owner = stakes::owner(self.state, hotkey).filter(|owner| owner != self.origin)?;
            Some(format!("{} belongs to {}. Choose another {advice}.", self.name(hotkey), self.name(&owner)))
        };
        let new = match self.call {
            Call::SwapHotkey { new_hotkey, .. } | Call::SwapHotkeyV2 { new_hotkey, .. } => Some(new_hotkey),
            _ => None,
        };

        match self.error {
            NonAssociatedColdKey => foreign(&hotkey_of(self.call)?, "hotkey, or sign with that coldkey")
                .or_else(|| foreign(new?, "--new-hotkey")),
            HotKeyAlreadyRegisteredInSubNet => {
                Some(format!("{} has a UID. Choose another --new-hotkey.", self.name(new?)))
            }
            _ => None,
        }
    }

    /// Says why a call cannot set this parameter.
    fn why_fixed(&self, id: ParamId) -> String {
        let name = id.name();
        match Param::by_id(id) {
            Some(param) if param.who == WhoMaySet::Constant => {
                format!(
                    "`{name}` is a constant and cannot be set; it is always {}.",
                    param.display(param.default)
                )
            }
            _ if id == ParamId::runtime => {
                "A network's runtime cannot be changed. Start a new one with --runtime.".into()
            }
            _ if matches!(
                id,
                ParamId::split_burn
                    | ParamId::split_recycle
                    | ParamId::split_owner
                    | ParamId::split_validator
            ) =>
            {
                "The emission split must be set as a whole; see `taonet subnets set-split --help`.".into()
            }
            _ => format!("`{name}` is fixed at genesis, and only a development call can change it."),
        }
    }

    /// If `word` names a parameter, appends its current value: the subnet's, or else the network's.
    fn with_value(&self, word: &str) -> String {
        let with_value = parameter(word).and_then(|param| {
            let value = |netuid| added_params::value(self.state, netuid, param.id);
            let value = value(self.netuid).or_else(|| value(None))?;
            let shown = param.display(value);
            Some(word.replace(param.name, &format!("{param} ({shown})")))
        });
        with_value.unwrap_or_else(|| word.to_owned())
    }

    /// Advice that says how long to wait, if the error goes away with time.
    fn wait(&self) -> Option<String> {
        if !matches!(self.error.code(), Code::RateLimited | Code::TooEarly) {
            return None;
        }

        // Find the first block that allows the call, and the name of the limit that has refused it.
        let (block, limit) = match self.error {
            // The next three errors go away only when the chain's per-block logic changes the state. `first_block`
            // varies the block number but not the state, so it cannot predict when that happens.
            CallError::TooManyRegistrationsThisBlock => (self.next, "max_registrations_per_block".into()),
            CallError::TooManyRegistrationsThisInterval => {
                let rules = params::subnet(self.state, self.netuid?);
                let block = match self.netuid? {
                    ROOT => self.next.max(rules.tempo.into()),
                    _ => self.next.checked_next_multiple_of(rules.adjustment_interval.into())?,
                };
                (block, "three times target_registrations".into())
            }
            CallError::AdminActionProhibitedDuringWeightsWindow => {
                let epochs = query::epoch_info(self.state, self.netuid?)?;
                // A freeze window that is longer than the tempo never ends.
                if params::network(self.state).admin_freeze_window > epochs.tempo {
                    return None;
                }
                let is_frozen = error_of(self.state, self.next, self.origin, self.call) == Some(self.error);
                let block = if is_frozen {
                    epochs.next_epoch(self.state, self.next.saturating_sub(1))?
                } else {
                    self.next
                };
                (block, "admin_freeze_window".into())
            }
            _ => (self.first_block()?, self.limit()),
        };

        let wait = match block.saturating_sub(self.next) {
            0 => "Try again now".to_owned(),
            1 => "Wait 1 block".to_owned(),
            blocks => format!("Wait {} blocks", grouped(blocks)),
        };
        let limit = if limit.is_empty() { limit } else { format!(" The limit is {limit}.") };
        Some(format!("{wait}: you can retry from block {} on.{limit}", grouped(block)))
    }

    /// The first block in which the call no longer fails with this error.
    pub(super) fn first_block(&self) -> Option<u64> {
        let mut state = Overlay::new(self.state);
        as_sudo(&mut state, self.next, &NO_FREEZE);

        let is_over = |number| error_of(&state, number, self.origin, self.call) != Some(self.error);
        let latest = self.next.saturating_add(LONGEST_WAIT);
        is_over(latest).then(|| least(self.next, latest, is_over))
    }

    /// The parameter that sets the time to wait.
    pub(super) fn limiting_param(&self) -> Option<ParamId> {
        if self.error != CallError::TxRateLimitExceeded {
            return waiting_time(self.error);
        }

        // Several calls share this error, so the call decides.
        Some(match (self.call, self.owner_rate()) {
            (Call::SetChildren { .. }, _) => ParamId::set_children_rate_limit,
            (Call::SetOwnerHotkey { .. }, _) => ParamId::owner_hotkey_rate_limit,
            (Call::TrimSubnet { .. }, _) => ParamId::trim_rate_limit,
            (Call::SetEmissionWeights { .. } | Call::SetEmissionSplit { .. }, _) => ParamId::split_rate_limit,
            (_, Rate::Free | Rate::Setting) => ParamId::owner_hyperparam_rate_limit,
            (_, Rate::Mechanisms) => ParamId::mechanisms_rate_limit,
            (_, Rate::Tempos(_) | Rate::Blocks(_)) => return None,
        })
    }

    /// How often a subnet's owner may make this call.
    fn owner_rate(&self) -> Rate {
        match self.call {
            Call::SetMechanismSplit { .. } => Rate::Mechanisms,
            Call::SetParam { param, .. } => Param::by_id(*param).map_or(Rate::Setting, |param| param.rate),
            _ => Rate::Setting,
        }
    }

    /// Names the parameter or the constant that sets the time to wait.
    fn limit(&self) -> String {
        match (self.limiting_param(), self.owner_rate()) {
            (Some(id @ ParamId::owner_hyperparam_rate_limit), _) => format!("{} tempos", id.name()),
            (Some(id), _) => id.name().to_owned(),
            (None, Rate::Tempos(tempos)) => format!("fixed at {tempos} tempos"),
            (None, Rate::Blocks(blocks)) => format!("fixed at {} blocks", grouped(blocks)),
            (None, _) => String::new(),
        }
    }

    /// Advice that names the values that the chain would accept.
    fn range(&self) -> Option<String> {
        let is_invalid = self.error == CallError::InvalidValue;
        let (param, value) = match self.call {
            Call::SetParam { param, value, .. } | Call::DevSetParam { param, value, .. } => {
                (Param::by_id(*param)?, *value)
            }
            Call::TrimSubnet { .. } if is_invalid && self.is_null() => {
                return Some("To remove more than 64 neurons, see `taonet subnets trim-null --help`.".into());
            }
            Call::TrimSubnet { .. } | Call::TrimNullUids { .. } if is_invalid => {
                return Some("Use a number from min_allowed_uids to max_allowed_uids.".into());
            }
            Call::SetMechanismSplit { .. } if is_invalid => {
                return Some("Pass one share for each mechanism (mechanism_count).".into());
            }
            _ => return None,
        };

        // The call sets a parameter. Go on only if the error is about the value.
        if !is_invalid && !errors_of_bounds(param.id).chain([param.error]).any(|error| error == self.error) {
            return None;
        }

        let param = self.netuid.map_or(*param, |netuid| terms(self.state, netuid, param));
        if param.id == ParamId::max_allowed_uids && value > MAX_UIDS.into() && !self.is_null() {
            let allowed = format!("from {} to {MAX_UIDS}", param.min);
            return Some(format!(
                "Use a value {allowed}. Only a subnet with Null consensus can have more UIDs."
            ));
        }

        let is_owner =
            matches!(self.call, Call::SetParam { .. }) && governance(self.state).account != *self.origin;
        let range = |min, max| format!("from {} to {}", param.display(min), param.display(max));
        match param.who {
            WhoMaySet::Owner(min, max) if is_owner && !param.allows_owner(value) => {
                Some(format!("Use a value {}, the range allowed for a subnet's owner.", range(min, max)))
            }
            _ if !param.allows(value) => Some(format!("Use a value {}.", range(param.min, param.max))),
            _ => self.related_limits(param.id, value),
        }
    }

    /// Whether the call takes from a stake that its origin does not have.
    pub(super) fn has_no_stake(&self) -> bool {
        let Some((hotkey, netuid)) = self.call.stake_flow().and_then(|flow| flow.from) else { return false };

        stakes::stake(self.state, netuid, hotkey, self.origin).is_zero()
    }

    /// The account that the call names as a hotkey, although it has no owner.
    pub(super) fn unowned_hotkey(&self) -> Option<AccountId> {
        let receiver = self.call.stake_flow().and_then(|flow| flow.to).map(|(hotkey, _)| *hotkey);
        hotkey_of(self.call)
            .into_iter()
            .chain(receiver)
            .find(|hotkey| stakes::owner(self.state, hotkey).is_none())
    }

    pub(super) fn has_coldkey_as_hotkey(&self) -> bool {
        self.unowned_hotkey().is_some_and(|account| !stakes::owned_hotkeys(self.state, &account).is_empty())
    }

    /// The price of the subnet or the UID that the call buys, or of the alpha on which it has a limit, in RAO.
    pub(super) fn price(&self) -> Option<u64> {
        use Call::*;
        Some(match self.call {
            RegisterNetwork { .. } | RegisterNetworkWithIdentity { .. } => {
                query::lock_cost(self.state, self.next).units()
            }
            BurnedRegister { .. } | RegisterLimit { .. } | RootRegister { .. } => {
                query::subnet(self.state, self.netuid?)?.burn.units()
            }
            call => {
                // A move has both ends, and its limit is a ratio of two prices.
                let flow = call.stake_flow().filter(|flow| flow.limit.is_some())?;
                query::subnet(self.state, flow.from.xor(flow.to)?.1)?.pool.price.rao
            }
        })
    }

    fn with_price(&self, advice: &str) -> String {
        let price = self.price().map(|price| format!("The price is {} τ now. ", amount(price)));
        price.unwrap_or_default() + advice
    }

    fn is_null(&self) -> bool {
        self.netuid.is_some_and(|netuid| null::is_null(self.state, netuid))
    }

    /// Advice for a value that is in range, but conflicts with another parameter.
    fn related_limits(&self, param: ParamId, value: i128) -> Option<String> {
        let count = neurons::count(self.state, self.netuid?);
        Some(match param {
            ParamId::epoch_consensus => {
                "Wait until all timelocked commits on the subnet are revealed.".into()
            }
            ParamId::registration_allowed | ParamId::pow_registration_allowed => {
                "One of registration_allowed and pow_registration_allowed must stay on.".into()
            }
            ParamId::mechanism_count
                if value > added_params::network(self.state).max_mechanism_count.into() =>
            {
                "Use at most max_mechanism_count.".into()
            }
            ParamId::max_allowed_validators if self.is_null() => {
                "Null consensus allows only one validator; use 1.".into()
            }
            ParamId::mechanism_count if self.is_null() => "Wait until all commits are revealed.".into(),
            ParamId::max_allowed_uids if self.is_null() => {
                format!(
                    "The value must not be below min_allowed_uids or below the number of neurons ({count})."
                )
            }
            ParamId::max_allowed_uids => format!(
                "The value must not be below min_allowed_uids or below the number of neurons ({count}). The maximum \
                 is {MAX_UIDS} divided by mechanism_count."
            ),
            ParamId::mechanism_count => format!(
                "The limit is {MAX_UIDS} UIDs across all mechanisms: first lower max_allowed_uids to {}.",
                i128::from(MAX_UIDS) / value.max(1)
            ),
            ParamId::min_allowed_uids => {
                format!("Use a value below both max_allowed_uids and the number of neurons ({count}).")
            }
            ParamId::max_allowed_validators => "Use at most max_allowed_uids.".into(),
            ParamId::alpha_low => "Use at most alpha_high, and make sure liquid_alpha_enabled is on.".into(),
            ParamId::alpha_high => "Use at least alpha_low, and make sure liquid_alpha_enabled is on.".into(),
            ParamId::min_burn => "Use a value below max_burn.".into(),
            ParamId::max_burn => "Use a value above min_burn.".into(),
            ParamId::min_childkey_take => "Use a value from childkey_take_min to childkey_take_max.".into(),
            _ => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_waiting_time_of_an_error_is_the_parameter_in_its_remedy() {
        let own_rules = [CallError::AdminActionProhibitedDuringWeightsWindow];
        for error in CallError::ALL.iter().filter(|error| !own_rules.contains(error)) {
            let waits = matches!(error.code(), Code::RateLimited | Code::TooEarly);
            let named = error.remedy().split(' ').find_map(parameter).filter(|_| waits);
            assert_eq!(waiting_time(*error), named.map(|param| param.id), "{error:?}");
        }
    }
}
