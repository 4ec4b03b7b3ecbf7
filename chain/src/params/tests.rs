//! Tests of the registry, and of the page of the book that is generated from it.

use super::*;
use crate::{
    Call, Event,
    conformance::{Write, write},
    genesis::ParamText,
    ledger::added_params,
    memory::MemoryChain,
    query,
    state::{Overlay, tree::Tree},
    testing::{account, call, chain, dev_genesis, dev_state},
    violations,
};
use std::{collections::BTreeSet, fmt::Write as _};
use taonet_subnets::{claims, emission, locks, registration};

/// The markers that enclose the generated tables in the page.
const MARKS: (&str, &str) = ("<!-- registry -->\n", "<!-- end of registry -->\n");

/// The page of the book that holds the registry.
const PAGE: &str = include_str!("../../../docs/book/parameters.md");

#[test]
fn numbers_and_names_are_used_once() {
    let ids: BTreeSet<_> = Param::all().map(|param| param.id).collect();
    let names: BTreeSet<_> = Param::all().map(|param| param.name).collect();
    assert_eq!((ids.len(), names.len()), (Param::all().count(), Param::all().count()));
    for param in Param::all() {
        assert_eq!(Param::by_id(param.id).map(|found| found.name), Some(param.name));
        assert_eq!(Param::by_name(param.name).map(|found| found.id), Some(param.id));
        assert!(param.doc.ends_with('.'), "{param}");
    }
}

#[test]
fn every_default_is_in_its_range_and_is_what_is_stored() {
    for param in Param::all() {
        assert!(param.allows(param.default) && param.allows(param.new), "{param}");
        let id = param.id;
        let (default, new) = match param.scope {
            Scope::Network => (NetworkParams::default().get(id), NetworkParams::fresh().get(id)),
            _ => (SubnetParams::default().get(id), SubnetParams::fresh().get(id)),
        };
        let added = match param.scope {
            Scope::Network => AddedNetworkParams::default().get(id),
            _ => AddedSubnetParams::default().get(id),
        };
        // An added parameter has one initial value: a new subnet that stored another would change the state root.
        let (default, new) = (default.or(added), new.or(added));
        assert_eq!((default, new), (Some(param.default), Some(param.new)), "{param}");
        if let WhoMaySet::Owner(min, max) = param.who {
            assert!(param.allows(min) && param.allows(max), "{param}");
        }
    }
}

#[test]
fn every_bound_fits_the_stored_type_and_is_read_back() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    for param in Param::all() {
        for value in [param.min, param.max] {
            let netuid = (param.scope != Scope::Network).then_some(1);
            let set = write(&mut state, Write::Param { netuid, param: param.id, value }).is_ok()
                && added_params::value(&state, netuid, param.id) == Some(value);
            assert!(set, "{param} = {value}");
        }
        assert!(!param.allows(i128::MIN) && !param.allows(i128::MAX), "{param}");
    }
}

#[test]
fn text_round_trips() {
    for param in Param::all() {
        for value in [param.default, param.min, param.max] {
            let text = param.show(value);
            let back = param.parse(&text).unwrap_or_else(|| panic!("{param} {text}"));
            // A fixed-point number is shown with only twelve decimals, so the parsed value may differ slightly.
            // Showing the parsed value must still give the same text.
            assert!(back == value || text.contains('.') && back.abs_diff(value) < 1 << 25, "{param} {text}");
            assert_eq!(param.show(back), text, "{param}");
        }
        assert_eq!(param.parse("many"), None);
    }
    let average = Param::by_name("subnet_moving_alpha").expect("a parameter");
    assert_eq!(average.parse("0.000003"), Some(12_885));
    assert_eq!(average.parse("12885"), Some(12_885));
    assert_eq!(average.parse("."), None);
    let factor = Param::by_name("burn_increase_mult").expect("a parameter");
    let shown = |text| factor.parse(text).map(|value| factor.show(value));
    for text in ["0.255", "0.1", "1.26", "0.999999999999", "7.0"] {
        assert_eq!(shown(text).as_deref(), Some(text), "the value must be rounded, not truncated");
    }
}

#[test]
fn the_page_of_the_book_is_the_registry() {
    let (_, rest) = PAGE.split_once(MARKS.0).expect("the page has the start marker");
    let (printed, _) = rest.split_once(MARKS.1).expect("the page has the end marker");
    let expected = table_markdown();
    assert!(
        printed == expected,
        "docs/book/parameters.md is not up to date; put this text between its markers:\n{expected}"
    );
}

#[test]
fn the_defaults_of_the_rules_are_those_of_the_registry() {
    let (subnet, network) = (SubnetParams::DEFAULT, NetworkParams::DEFAULT);
    let rule = taonet_subnets::registration::BurnRule::default();
    assert_eq!(crate::ledger::registration::burn_rule(&subnet), rule);
    assert_eq!(subnet.root_claim_threshold, claims::DEFAULT_CLAIM_THRESHOLD);
    assert_eq!(network.network_min_lock, registration::MIN_LOCK.units());
    assert_eq!(network.lock_reduction_interval, registration::LOCK_REDUCTION_INTERVAL);
    assert_eq!(network.unlock_rate, locks::DEFAULT_TIME_CONSTANT);
    assert_eq!(network.maturity_rate, locks::DEFAULT_TIME_CONSTANT);
    assert_eq!(network.flow_smoothing, emission::FLOW_SMOOTHING);
}

/// Two tables in Markdown: the parameters of each subnet, and those of the whole network.
fn table_markdown() -> String {
    let mut text = String::from("\n## Subnet parameters\n\n");
    table(&mut text, |scope| scope != Scope::Network);
    text.push_str("\n## Network parameters\n\n");
    table(&mut text, |scope| scope == Scope::Network);
    text.push('\n');
    text
}

fn table(text: &mut String, wanted: impl Fn(Scope) -> bool) {
    text.push_str("| number | name | type | default (new) | range | who | meaning |\n");
    text.push_str("| --- | --- | --- | --- | --- | --- | --- |\n");
    for param in Param::all().filter(|param| wanted(param.scope)) {
        // Writing into a string cannot fail.
        let _ = writeln!(
            text,
            "| {} | `{}` | {} | {} | {} | {} | {}{}{} |",
            param.id.0,
            param.name,
            kind(param),
            default(param),
            range(param),
            who(param),
            param.doc,
            if param.scope == Scope::UserSubnet { " Not on root." } else { "" },
            errors(param),
        );
    }
}

/// The type, with the unit if that says more.
fn kind(param: &Param) -> String {
    match param.unit {
        Unit::Count | Unit::Flag => param.kind.to_string(),
        unit => format!("{}, {}", param.kind, unit.text()),
    }
}

/// The errors of the bounds, except for the usual one, which the page names once.
fn errors(param: &Param) -> String {
    let own = Vec::from_iter(crate::calls::errors_of_bounds(param.id).map(CallError::name));
    let names = if own.is_empty() { param.error.name().to_owned() } else { own.join("`, `") };
    if names == CallError::ValueNotInBounds.name() { String::new() } else { format!(" Error: `{names}`.") }
}

fn default(param: &Param) -> String {
    let default = param.show(param.shown_default());
    if param.new == param.default { default } else { format!("{default} ({})", param.show(param.new)) }
}

fn range(param: &Param) -> String {
    let span = |min, max| format!("{} … {}", param.show(min), param.show(max));
    match (param.unit, param.who) {
        (Unit::Flag, _) if param.min == param.max => param.show(param.min),
        (Unit::Flag, _) => "true, false".to_owned(),
        (_, WhoMaySet::Constant) => param.show(param.min),
        _ if is_whole_type(param) => "any".to_owned(),
        (_, WhoMaySet::Owner(min, max)) if (min, max) != (param.min, param.max) => {
            format!("{}; owner {}", span(param.min, param.max), span(min, max))
        }
        _ => span(param.min, param.max),
    }
}

/// Whether every value of the stored type is allowed, for governance and for the owner.
fn is_whole_type(param: &Param) -> bool {
    let types = [
        ("u8", u8::MAX.into()),
        ("u16", u16::MAX.into()),
        ("u32", u32::MAX.into()),
        ("u64", u64::MAX.into()),
    ];
    let whole = types.into_iter().find(|(kind, _)| *kind == param.kind).map(|(_, max)| (0, max));
    let owner = match param.who {
        WhoMaySet::Owner(min, max) => (min, max),
        _ => (param.min, param.max),
    };
    whole == Some((param.min, param.max)) && whole == Some(owner)
}

fn who(param: &Param) -> String {
    let who = match param.who {
        WhoMaySet::Owner(..) => "owner, root",
        WhoMaySet::Root => "root",
        WhoMaySet::Fixed => return "genesis".to_owned(),
        WhoMaySet::Constant => return "nobody".to_owned(),
    };
    let window = match param.window {
        Window::Open => "",
        Window::Frozen => "; F",
        Window::FrozenOwner => "; F for the owner",
    };
    let rate = match param.rate {
        Rate::Free => String::new(),
        Rate::Setting => "; R".to_owned(),
        Rate::Tempos(tempos) => format!("; every {tempos} tempos"),
        Rate::Blocks(blocks) => format!("; every {blocks} blocks"),
        Rate::Mechanisms => "; every `mechanisms_rate_limit` blocks".to_owned(),
    };
    format!("{who}{window}{rate}")
}

#[test]
fn every_parameter_has_an_event_of_its_own() {
    let names: BTreeSet<String> = Param::all().map(Param::event_name).collect();
    assert_eq!(names.len(), Param::all().count());
    for name in ["TempoSet", "MinBurnSet", "MaxBurnSet", "KappaSet", "ImmunityPeriodSet", "FeeRateSet"] {
        assert!(names.contains(name), "{name}");
    }
    assert!(names.contains("Yuma3EnableToggled") && !names.contains("Yuma3EnabledSet"));
}

#[test]
fn an_event_has_the_name_and_the_value_of_the_parameter() {
    let param = Param::by_name("burn_increase_mult").expect("a parameter");
    let setting = Setting { param: param.id, value: 3 << 63 };
    let event = Event::ParamSet { netuid: Some(1), setting };
    assert_eq!(event.public_name().as_deref(), Some("BurnIncreaseMultSet"));
    let shown = serde_json::to_value(&event).expect("encoding cannot fail");
    let fields = serde_json::json!({ "netuid": 1, "param": "burn_increase_mult", "value": "1.5" });
    assert_eq!(shown, serde_json::json!({ "ParamSet": fields }));
}

#[test]
fn the_stored_structs_are_those_of_the_release() {
    let lengths =
        [borsh::object_length(&SubnetParams::DEFAULT), borsh::object_length(&NetworkParams::DEFAULT)];
    let help = "a new parameter belongs in `AddedSubnetParams` or `AddedNetworkParams`";
    assert_eq!(lengths.map(Result::ok), [Some(199), Some(373)], "{help}");
}

/// Whether the parameter can change while all others stay.
fn is_set_alone(param: &&Param) -> bool {
    param.id != ParamId::runtime
        && param.id.is_known_to_set_param()
        && !crate::ledger::emission::SPLIT_PARAMS.contains(&param.id)
}

/// An allowed value that is not the default.
fn unusual(param: &Param) -> i128 {
    if param.default == param.min { param.max } else { param.min }
}

#[test]
fn an_added_parameter_is_stored_only_while_it_differs_from_its_default() {
    let base = chain().state;
    // A switch of the consensus also changes the permits.
    for param in Param::added().filter(is_set_alone).filter(|param| param.id != ParamId::epoch_consensus) {
        let (mut state, netuid) = (Overlay::new(&base), (param.scope != Scope::Network).then_some(1));
        for value in [unusual(param), param.default] {
            call(&mut state, 1, "//Bob", &Call::DevSetParam { netuid, param: param.id, value })
                .expect("it is set");
            let listed = query::parameters(&state, netuid).expect("the subnet exists");
            let listed = listed.into_iter().find(|info| info.name == param.name);
            assert_eq!(listed.map(|info| info.value), Some(param.show(value)));
        }
        let mut after = base.clone();
        after.apply(&state.into_changes());
        assert_eq!(Tree::of(&after).root(), Tree::of(&base).root(), "{param}");
    }
}

#[test]
fn a_genesis_sets_added_parameters_where_they_belong() {
    for param in Param::added().filter(is_set_alone) {
        let text = (param.name.to_owned(), ParamText::from(unusual(param)));
        let [mut of_network, mut of_subnet] = [(); 2].map(|()| dev_genesis());
        of_network.params.extend([text.clone()]);
        of_subnet.subnets[0].params.extend([text]);
        let (right, wrong, netuid) = match param.scope {
            Scope::Network => (of_network, of_subnet, None),
            _ => (of_subnet, of_network, Some(1)),
        };
        let chain = MemoryChain::new(&right).expect("the genesis is valid");
        assert_eq!(added_params::value(&chain.state, netuid, param.id), Some(unusual(param)), "{param}");
        assert!(wrong.build().is_err(), "{param}");
    }
}

#[test]
fn new_subnets_start_with_the_added_parameters_of_the_genesis() {
    let mut genesis = dev_genesis();
    genesis.new_subnet.insert("max_timelocked_commits".to_owned(), ParamText::from(3));
    let chain = MemoryChain::new(&genesis).expect("the genesis is valid");
    let mut state = Overlay::new(&chain.state);
    let commits = |state: &Overlay<'_>| {
        [0, 1, 2].map(|netuid| added_params::subnet(state, netuid).max_timelocked_commits)
    };
    let create = Call::RegisterNetwork { hotkey: account("//new") };
    call(&mut state, 1, "//Eve", &create).expect("subnet 2 is created");
    assert_eq!(commits(&state), [10, 3, 3]);
    // A dissolved subnet leaves nothing behind, and its successor starts like any new subnet.
    let set = Call::SetParam { netuid: Some(2), param: ParamId::max_timelocked_commits, value: 7 };
    assert_eq!(call(&mut state, 2, "//Eve", &set), Err(CallError::BadOrigin));
    call(&mut state, 2, "//Alice", &set).expect("governance sets it");
    assert_eq!(commits(&state), [10, 3, 7]);
    call(&mut state, 3, "//Alice", &Call::DissolveNetwork { netuid: 2 }).expect("subnet 2 is dissolved");
    assert_eq!(violations(&state), []);
    call(&mut state, 4, "//Eve", &create).expect("subnet 2 is created again");
    assert_eq!(commits(&state), [10, 3, 3]);
}
