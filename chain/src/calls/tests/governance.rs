//! Parameters: who can set them, when, and to which values.

use super::*;
use crate::{
    params::{Rate, Window},
    testing::chain_of,
};

fn set(netuid: Option<u16>, name: &str, value: i128) -> Call {
    let param = Param::by_name(name).map_or(ParamId(u16::MAX), |param| param.id);
    Call::SetParam { netuid, param, value }
}

/// Subnet 1 belongs to //Eve, who is not the sudo account.
fn owned_by_eve(state: &mut Overlay<'_>) {
    let subnet = subnets::subnet(state, 1).expect("subnet 1");
    subnets::put_subnet(state, 1, &subnets::Subnet { owner: Some(account("//Eve")), ..subnet });
}

/// Makes //Eve the owner, and makes two checks fail for the parameter `name`. The rate limit check fails because //Eve
/// set the parameter in block 4. The freeze check fails because the next epoch is near.
fn frozen_and_too_soon(state: &mut Overlay<'_>, name: &str) {
    owned_by_eve(state);
    with_network(state, |network| {
        (network.owner_hyperparam_rate_limit, network.admin_freeze_window) = (2, 16);
    });
    params::set_owner_clock(state, 1, Param::by_name(name).expect("exists").id, 4);
}

#[test]
#[expect(clippy::too_many_lines, reason = "one table")]
fn errors() {
    check_errors(
        5,
        vec![
            ("no such parameter", |_| {}, "//Alice", set(Some(1), "nothing", 1), CallError::InvalidValue),
            (
                "a network parameter with a netuid",
                |_| {},
                "//Alice",
                set(Some(1), "subnet_limit", 1),
                CallError::InvalidValue,
            ),
            ("the netuid is missing", |_| {}, "//Alice", set(None, "tempo", 1), CallError::InvalidValue),
            (
                "root does not have this parameter",
                |_| {},
                "//Alice",
                set(Some(ROOT), "burn_half_life", 1),
                CallError::NotPermittedOnRootSubnet,
            ),
            ("no such subnet", |_| {}, "//Alice", set(Some(9), "tempo", 1), CallError::SubnetNotExists),
            ("a stranger on no subnet", |_| {}, "//nobody", set(Some(9), "tempo", 1), CallError::BadOrigin),
            ("a stranger", |_| {}, "//Bob", set(Some(1), "tempo", 360), CallError::BadOrigin),
            (
                "a stranger sets a network parameter",
                |_| {},
                "//Bob",
                set(None, "subnet_limit", 1),
                CallError::BadOrigin,
            ),
            ("a sudo-only parameter", owned_by_eve, "//Eve", set(Some(1), "kappa", 1), CallError::BadOrigin),
            ("fixed", |_| {}, "//Alice", set(None, "tao_weight", 1), CallError::CallDisabled),
            (
                "too soon",
                |state| {
                    owned_by_eve(state);
                    with_network(state, |network| network.owner_hyperparam_rate_limit = 2);
                    params::set_owner_clock(state, 1, Param::by_name("min_burn").expect("exists").id, 4);
                },
                "//Eve",
                set(Some(1), "min_burn", 1),
                CallError::TxRateLimitExceeded,
            ),
            (
                "frozen",
                |state| with_network(state, |network| network.admin_freeze_window = 16),
                "//Alice",
                set(Some(1), "min_burn", -1),
                CallError::AdminActionProhibitedDuringWeightsWindow,
            ),
            ("out of range", |_| {}, "//Alice", set(Some(1), "min_burn", -1), CallError::ValueNotInBounds),
            (
                "the tempo is outside the owner's range",
                owned_by_eve,
                "//Eve",
                set(Some(1), "tempo", 359),
                CallError::TempoOutOfBounds,
            ),
            (
                "the tempo is outside the sudo account's range",
                |_| {},
                "//Alice",
                set(Some(1), "tempo", 65_536),
                CallError::TempoOutOfBounds,
            ),
            (
                "a parameter with its own error",
                |_| {},
                "//Alice",
                set(Some(1), "activity_cutoff_factor", 999),
                CallError::ActivityCutoffFactorMilliOutOfBounds,
            ),
            (
                "min_allowed_uids equals the number of neurons",
                |_| {},
                "//Alice",
                set(Some(1), "min_allowed_uids", 8),
                CallError::MinAllowedUidsGreaterThanCurrentUids,
            ),
            (
                "max_allowed_uids is below min_allowed_uids",
                |_| {},
                "//Alice",
                set(Some(1), "max_allowed_uids", 63),
                CallError::MaxAllowedUidsLessThanMinAllowedUids,
            ),
            (
                "more validators than UIDs",
                |state| drop(call(state, 5, "//Alice", &set(Some(1), "max_allowed_uids", 100))),
                "//Alice",
                set(Some(1), "max_allowed_validators", 101),
                CallError::MaxValidatorsLargerThanMaxUIds,
            ),
            (
                "liquid alpha is disabled",
                |_| {},
                "//Alice",
                set(Some(1), "alpha_low", 2_000),
                CallError::LiquidAlphaDisabled,
            ),
        ],
    );
}

#[test]
fn the_tempo_is_checked_before_the_freeze_window_and_the_rate_limit() {
    check_errors(
        5,
        vec![
            (
                "tempo: the range is checked first",
                |state| frozen_and_too_soon(state, "tempo"),
                "//Eve",
                set(Some(1), "tempo", 359),
                CallError::TempoOutOfBounds,
            ),
            (
                "tempo: the freeze window is checked before the rate limit",
                |state| frozen_and_too_soon(state, "tempo"),
                "//Eve",
                set(Some(1), "tempo", 360),
                CallError::AdminActionProhibitedDuringWeightsWindow,
            ),
            (
                "activity_cutoff_factor: the range is checked first",
                |state| frozen_and_too_soon(state, "activity_cutoff_factor"),
                "//Eve",
                set(Some(1), "activity_cutoff_factor", 50_001),
                CallError::ActivityCutoffFactorMilliOutOfBounds,
            ),
            (
                "other parameters: the rate limit is checked first",
                |state| frozen_and_too_soon(state, "min_burn"),
                "//Eve",
                set(Some(1), "min_burn", -1),
                CallError::TxRateLimitExceeded,
            ),
        ],
    );
}

#[test]
fn governance_can_set_every_parameter_but_the_fixed_ones() {
    let base = dev_state();
    for param in todays_params().filter(|param| !matches!(param.who, WhoMaySet::Fixed | WhoMaySet::Constant))
    {
        let mut state = Overlay::new(&base);
        let netuid = (param.scope != Scope::Network).then_some(1);
        call(&mut state, 5, "//Alice", &set(Some(1), "liquid_alpha_enabled", 1)).expect("works");
        call(&mut state, 5, "//Alice", &set(Some(1), "min_allowed_uids", 1)).expect("works");
        let value = param.default;
        let events = call(&mut state, 5, "//Alice", &set(netuid, param.name, value));
        let shown = Event::ParamSet { netuid, setting: Setting { param: param.id, value } };
        let expected = match param.name {
            // The default value is valid only on a subnet with at least 65 neurons.
            "min_allowed_uids" => Err(CallError::MinAllowedUidsGreaterThanCurrentUids),
            _ => Ok(vec![shown]),
        };
        assert_eq!(events, expected, "{param}");
    }
}

#[test]
fn a_new_tempo_starts_a_new_cycle() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    call(&mut state, 7, "//Alice", &set(Some(1), "tempo", 5)).expect("works");
    assert_eq!(subnets::state_of(&state, 1).expect("subnet 1").clock.last_epoch_block, 7);
    assert_eq!(params::subnet(&state, 1).tempo, 5);
}

#[test]
fn the_rate_limit_binds_the_owner_alone() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    owned_by_eve(&mut state);
    with_network(&mut state, |network| network.owner_hyperparam_rate_limit = 2);
    let raise = set(Some(1), "min_burn", 600_000);
    call(&mut state, 5, "//Eve", &raise).expect("no rate limit applies yet");
    call(&mut state, 6, "//Alice", &raise).expect("governance is exempt");
    assert_eq!(call(&mut state, 44, "//Eve", &raise), Err(CallError::TxRateLimitExceeded));
    // The rate limit is two tempos of 20 blocks each.
    call(&mut state, 45, "//Eve", &raise).expect("the wait is over");
    // Each parameter has its own rate limit.
    call(&mut state, 45, "//Eve", &set(Some(1), "max_burn", 200_000_000)).expect("works");
}

/// The three signers: the sudo account, the owner of subnet 1, and a stranger.
const SUDO: &str = "//Alice";
const OWNER: &str = "//Eve";
const STRANGER: &str = "//Bob";

/// The block in which the tests first set a parameter. Subnet 1 has a tempo of 20.
const NOW: u64 = 5;
const TEMPO: u64 = 20;

/// Values that break a bound with an error of its own, or conflict with the other settings of the test subnet. That
/// subnet has 8 neurons, 256 slots, bond rates from 45,875 to 58,982, and a maximum childkey take of 11,796.
const REFUSED: &[(&str, &[i128], CallError)] = &[
    ("max_allowed_uids", &[0], CallError::MaxAllowedUidsLessThanMinAllowedUids),
    ("max_allowed_uids", &[1], CallError::MaxAllowedUIdsLessThanCurrentUIds),
    ("max_allowed_uids", &[257], CallError::MaxAllowedUidsGreaterThanDefaultMaxAllowedUids),
    ("min_allowed_uids", &[256, 257], CallError::MinAllowedUidsGreaterThanMaxAllowedUids),
    ("max_allowed_validators", &[257], CallError::MaxValidatorsLargerThanMaxUIds),
    ("bonds_moving_average", &[975_001], CallError::BondsMovingAverageMaxReached),
    ("alpha_sigmoid_steepness", &[-1], CallError::NegativeSigmoidSteepness),
    ("alpha_low", &[1_638, 65_535, 65_536], CallError::AlphaLowOutOfRange),
    ("alpha_high", &[1_638], CallError::AlphaHighTooLow),
    ("alpha_high", &[1_639], CallError::AlphaLowOutOfRange),
    ("activity_cutoff", &[359], CallError::ActivityCutoffTooLow),
    ("reveal_period", &[0], CallError::RevealPeriodTooSmall),
    ("reveal_period", &[101], CallError::RevealPeriodTooLarge),
    ("min_childkey_take", &[65_535], CallError::InvalidValue),
    ("mechanism_count", &[16], CallError::InvalidValue),
    // One way to register must stay open.
    ("registration_allowed", &[0], CallError::InvalidValue),
];

/// A state in which //Eve owns subnet 1. Rate limits and liquid alpha are on, and there is no freeze window.
fn prepared() -> MemoryState {
    prepare(dev_state())
}

fn prepare(mut base: MemoryState) -> MemoryState {
    let mut state = Overlay::new(&base);
    let subnet = subnets::subnet(&state, 1).expect("subnet 1");
    subnets::put_subnet(&mut state, 1, &subnets::Subnet { owner: Some(account(OWNER)), ..subnet });
    let mut values = params::subnet(&state, 1);
    (values.liquid_alpha_enabled, values.min_allowed_uids) = (true, 1);
    params::put_subnet(&mut state, 1, &values);
    with_network(&mut state, |network| {
        (network.owner_hyperparam_rate_limit, network.admin_freeze_window) = (2, 0);
    });
    let changes = state.into_changes();
    base.apply(&changes);
    base
}

/// A parameter with the terms that it has today on a subnet with Yuma consensus. The registry has older ones for some.
fn with_todays_terms(param: &Param) -> Param {
    let for_owner =
        |min, max| Param { min, max, who: WhoMaySet::Owner(min, max), rate: Rate::Setting, ..*param };
    match param.id {
        // More slots need Null consensus.
        ParamId::max_allowed_uids => for_owner(1, 256),
        ParamId::max_burn => for_owner(param.min, u64::MAX.into()),
        ParamId::alpha_low | ParamId::alpha_high => for_owner(1_639, 65_535),
        ParamId::difficulty | ParamId::min_difficulty => for_owner(0, u64::MAX.into()),
        ParamId::registration_allowed => Param { window: Window::Frozen, ..for_owner(0, 1) },
        ParamId::adjustment_interval => Param { window: Window::Open, ..*param },
        _ => *param,
    }
}

fn of_subnets() -> impl Iterator<Item = Param> {
    todays_params().filter(|param| param.scope != Scope::Network).map(with_todays_terms)
}

fn place(param: &Param) -> Option<u16> {
    (param.scope != Scope::Network).then_some(1)
}

/// A value that conflicts with no other parameter.
fn ordinary(param: &Param) -> i128 {
    if param.name == "min_allowed_uids" { 1 } else { param.default }
}

fn set_param(
    state: &mut Overlay<'_>,
    block: u64,
    signer: &str,
    param: &Param,
    value: i128,
) -> Result<Vec<Event>, CallError> {
    call(state, block, signer, &Call::SetParam { netuid: place(param), param: param.id, value })
}

fn stored(state: &Overlay<'_>, param: &Param) -> Option<i128> {
    added_params::value(state, place(param), param.id)
}

/// Lets `signer` set `param` to `value`. The signer may choose values in `min..=max`. Checks the result, the stored
/// value and the event.
fn check_value(base: &MemoryState, signer: &str, param: &Param, value: i128, (min, max): (i128, i128)) {
    let mut state = Overlay::new(base);
    let before = stored(&state, param);
    let refused = REFUSED.iter().find(|(name, values, _)| *name == param.name && values.contains(&value));
    let expected = match refused {
        Some((.., error)) => Err(*error),
        None if value < min || value > max => Err(param.error),
        None => {
            let setting = Setting { param: param.id, value };
            Ok(Some(Event::ParamSet { netuid: place(param), setting }))
        }
    };
    let after = if expected.is_ok() { Some(value) } else { before };
    // Side effects have events of their own.
    let is_own =
        |event: &Event| matches!(event, Event::ParamSet { setting, .. } if setting.param == param.id);
    let said = set_param(&mut state, NOW, signer, param, value).map(|events| events.into_iter().find(is_own));
    assert_eq!(said, expected, "{signer} sets {param} to {value}");
    assert_eq!(stored(&state, param), after, "{signer} sets {param} to {value}");
}

/// Checks who can set `param`, and the ends of each signer's range.
fn check_ranges(base: &MemoryState, param: &Param) {
    let ranges: &[(&str, Option<(i128, i128)>)] = match param.who {
        WhoMaySet::Owner(min, max) => &[(SUDO, Some((param.min, param.max))), (OWNER, Some((min, max)))],
        WhoMaySet::Root => &[(SUDO, Some((param.min, param.max))), (OWNER, None)],
        WhoMaySet::Fixed | WhoMaySet::Constant => &[(OWNER, None)],
    };
    for &(signer, range) in ranges {
        let Some((min, max)) = range else { continue };
        for value in [min - 1, min, ordinary(param).clamp(min, max), max, max + 1] {
            check_value(base, signer, param, value, (min, max));
        }
    }
    for (signer, _) in ranges.iter().filter(|(_, range)| range.is_none()).chain(&[(STRANGER, None)]) {
        let result = set_param(&mut Overlay::new(base), NOW, signer, param, ordinary(param));
        assert_eq!(result, Err(CallError::BadOrigin), "{signer} sets {param}");
    }
}

#[test]
fn each_signer_can_set_the_parameters_of_its_range() {
    let base = prepared();
    for param in todays_params() {
        check_ranges(&base, &with_todays_terms(param));
    }
}

#[test]
fn replaced_parameters_can_be_set_only_under_runtime_425() {
    let (old, today) = (prepare(chain_of(425).state), prepared());
    for (id, error) in REPLACED {
        let param = Param::by_id(id).expect("a parameter");
        check_ranges(&old, param);
        assert_eq!(
            set_param(&mut Overlay::new(&today), NOW, SUDO, param, param.default),
            Err(error),
            "{param}"
        );
    }
}

#[test]
fn fixed_parameters_cannot_be_set() {
    let base = prepared();
    for param in todays_params().filter(|param| matches!(param.who, WhoMaySet::Fixed | WhoMaySet::Constant)) {
        let result = set_param(&mut Overlay::new(&base), NOW, SUDO, param, param.default);
        assert_eq!(result, Err(CallError::CallDisabled), "{param}");
    }
}

#[test]
fn a_parameter_is_set_where_it_belongs() {
    let base = prepared();
    for param in todays_params() {
        let missing = match param.id {
            ParamId::mechanism_count | ParamId::fee_rate => CallError::MechanismDoesNotExist,
            ParamId::tempo | ParamId::voting_power_ema_alpha | ParamId::epoch_consensus => {
                CallError::SubnetNotExists
            }
            _ => CallError::SubnetDoesNotExist,
        };
        let on_root = match param.who {
            WhoMaySet::Fixed | WhoMaySet::Constant => CallError::CallDisabled,
            _ if param.id == ParamId::epoch_consensus => CallError::InvalidValue,
            _ => CallError::NotPermittedOnRootSubnet,
        };
        let wrong: &[(Option<u16>, CallError)] = match param.scope {
            Scope::Subnet => &[(None, CallError::InvalidValue), (Some(9), missing)],
            Scope::UserSubnet => {
                &[(None, CallError::InvalidValue), (Some(ROOT), on_root), (Some(9), missing)]
            }
            Scope::Network => &[(Some(1), CallError::InvalidValue)],
        };
        for &(netuid, error) in wrong {
            let setting = Call::SetParam { netuid, param: param.id, value: param.default };
            assert_eq!(
                call(&mut Overlay::new(&base), NOW, SUDO, &setting),
                Err(error),
                "{param} of {netuid:?}"
            );
        }
    }
}

/// Applies `freeze` to the state. Then lets each signer change each subnet parameter. The change must fail exactly if
/// the parameter's terms mark it as frozen for that signer.
fn check_frozen(freeze: impl Fn(&mut Overlay<'_>)) {
    let base = prepared();
    for param in of_subnets() {
        let bound: &[(&str, bool)] = match (param.who, param.window) {
            (WhoMaySet::Fixed | WhoMaySet::Constant, _) => &[],
            (WhoMaySet::Root, window) => &[(SUDO, window == Window::Frozen)],
            (_, window) => &[(SUDO, window == Window::Frozen), (OWNER, window != Window::Open)],
        };
        for &(signer, is_bound) in bound {
            let mut state = Overlay::new(&base);
            freeze(&mut state);
            let result = set_param(&mut state, NOW, signer, &param, ordinary(&param)).map(drop);
            let frozen = Err(CallError::AdminActionProhibitedDuringWeightsWindow);
            assert_eq!(result, if is_bound { frozen } else { Ok(()) }, "{signer} sets {param}");
        }
    }
}

#[test]
fn shortly_before_an_epoch_frozen_parameters_stay() {
    // The epoch is 15 blocks away, which is inside the freeze window of 16 blocks.
    check_frozen(|state| with_network(state, |network| network.admin_freeze_window = 16));
}

#[test]
fn while_a_triggered_epoch_is_pending_frozen_parameters_stay() {
    check_frozen(|state| subnets::update(state, 1, |subnet| subnet.clock.pending_epoch_at = NOW + 1));
}

#[test]
fn the_freeze_window_starts_at_its_length_before_the_epoch() {
    let base = prepared();
    let param = Param::by_name("min_burn").expect("a parameter");
    for (window, tempo, expected) in [(15, 20, Ok(())), (15, 0, Ok(())), (u16::MAX, 0, Ok(()))] {
        let mut state = Overlay::new(&base);
        with_network(&mut state, |network| network.admin_freeze_window = window);
        let mut values = params::subnet(&state, 1);
        values.tempo = tempo;
        params::put_subnet(&mut state, 1, &values);
        let result = set_param(&mut state, NOW, SUDO, param, param.default).map(drop);
        assert_eq!(result, expected, "a window of {window}, a tempo of {tempo}");
    }
}

#[test]
fn only_the_owner_cannot_set_a_parameter_twice_in_a_row() {
    let base = prepared();
    for param in of_subnets().filter(|param| matches!(param.who, WhoMaySet::Owner(..))) {
        let wait = match param.rate {
            Rate::Free => 0,
            Rate::Setting => 2 * TEMPO,
            Rate::Tempos(tempos) => tempos * TEMPO,
            Rate::Blocks(blocks) => blocks,
            Rate::Mechanisms => 7_200,
        };
        let mut state = Overlay::new(&base);
        let value = ordinary(&param);
        for block in [NOW, NOW] {
            set_param(&mut state, block, SUDO, &param, value).expect("governance has no rate limit");
        }
        // Governance may have changed the tempo; the owner's rate limit uses the current tempo.
        let mut values = params::subnet(&state, 1);
        values.tempo = 20;
        params::put_subnet(&mut state, 1, &values);
        set_param(&mut state, NOW, OWNER, &param, value).expect("no rate limit applies yet");
        if wait > 0 {
            let early = set_param(&mut state, NOW + wait - 1, OWNER, &param, value);
            assert_eq!(early, Err(CallError::TxRateLimitExceeded), "{param}");
        }
        set_param(&mut state, NOW + wait - 1, SUDO, &param, value).expect("governance is still exempt");
        set_param(&mut state, NOW + wait, OWNER, &param, value).expect("the wait is over");
    }
}

#[test]
fn bounds_of_two_values_that_depend_on_each_other() {
    let base = prepared();
    let network = |name, value| (None, name, value);
    let subnet = |name, value| (Some(1), name, value);
    let rows = [
        ("min_burn", 400_000_000, vec![subnet("max_burn", 400_000_000)], CallError::ValueNotInBounds),
        ("max_burn", 200_000_000, vec![subnet("min_burn", 200_000_000)], CallError::ValueNotInBounds),
        (
            "max_allowed_uids",
            129,
            vec![subnet("max_allowed_uids", 128), subnet("mechanism_count", 2)],
            CallError::TooManyUIDsPerMechanism,
        ),
        ("min_childkey_take", 9, vec![network("childkey_take_min", 10)], CallError::InvalidValue),
        ("min_childkey_take", 9, vec![network("childkey_take_max", 8)], CallError::InvalidValue),
        ("alpha_low", 2_000, vec![subnet("liquid_alpha_enabled", 0)], CallError::LiquidAlphaDisabled),
    ];
    for (name, value, before, error) in rows {
        let mut state = Overlay::new(&base);
        for (netuid, name, value) in before {
            let param = Param::by_name(name).expect("a parameter").id;
            call(&mut state, NOW, SUDO, &Call::SetParam { netuid, param, value }).expect("works");
        }
        let param = Param::by_name(name).expect("a parameter");
        assert_eq!(set_param(&mut state, NOW, SUDO, param, value), Err(error), "{name}");
    }
}
