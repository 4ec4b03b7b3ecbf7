//! The names that the official SDK and `btcli` have for parameters, and suggestions for misspelled names.

use super::Param;

/// Each name of the SDK that differs from the parameter's own, and the parameter's name.
pub const SDK_NAMES: [(&str, &str); 16] = [
    ("bonds_moving_avg", "bonds_moving_average"),
    ("commit_reveal_period", "reveal_period"),
    ("commit_reveal_weights_enabled", "commit_reveal_enabled"),
    ("commit_reveal_weights_interval", "reveal_period"),
    ("max_regs_per_block", "max_registrations_per_block"),
    ("max_validators", "max_allowed_validators"),
    ("max_weights_limit", "max_weight_limit"),
    ("network_pow_registration_allowed", "pow_registration_allowed"),
    ("owner_cut_auto_lock_enabled", "owner_cut_auto_lock"),
    ("owner_immune_neuron_limit", "immune_owner_uids_limit"),
    ("recycle_or_burn", "recycle_withheld"),
    ("subnet_emission_enabled", "emission_enabled"),
    ("subnet_is_active", "subtoken_enabled"),
    ("target_regs_per_interval", "target_registrations"),
    ("weights_rate_limit", "weights_set_rate_limit"),
    ("weights_version", "weights_version_key"),
];

/// Translates a name of the SDK to the parameter's own name. Any other name is returned unchanged.
///
/// ```
/// assert_eq!(taonet_chain::params::names::own("weights_rate_limit"), "weights_set_rate_limit");
/// ```
pub fn own(name: &str) -> &str {
    // The SDK has a version number here instead of a flag. `own_setting` translates its values.
    if name == "yuma_version" {
        return "yuma3_enabled";
    }
    SDK_NAMES.iter().find(|(sdk_name, _)| *sdk_name == name).map_or(name, |(_, own)| own)
}

/// Like [`own`], but also translates the value. For two flags, the SDK uses other values than true and false.
pub fn own_setting<'a>(name: &'a str, value: &'a str) -> (&'a str, &'a str) {
    let value = match (name, value.to_ascii_lowercase().as_str()) {
        ("yuma_version", "3") | ("recycle_or_burn", "recycle") => "true",
        ("yuma_version", "1" | "2") | ("recycle_or_burn", "burn") => "false",
        _ => value,
    };
    (own(name), value)
}

/// The name of a parameter, its own or the SDK's, that `wrong` most likely means.
pub fn similar(wrong: &str) -> Option<&'static str> {
    // The cut bounds the work for a very long input.
    let wrong = wrong.get(..wrong.len().min(64))?.to_ascii_lowercase();

    // A name is close if one contains the other, or if at most about a third of its letters differ.
    let names = Param::all().map(|param| param.name).chain(SDK_NAMES.map(|(name, _)| name));
    let close = names.filter_map(|name| {
        let edits = edits(wrong.as_bytes(), name.as_bytes());
        let is_part = wrong.len() > 3 && (name.contains(&wrong) || wrong.contains(name));
        (is_part || 3 * edits <= name.len() + 1).then_some((edits, name))
    });
    close.min().map(|(_, name)| name)
}

/// The Levenshtein distance, computed with a single row of the usual table.
fn edits(from: &[u8], to: &[u8]) -> usize {
    let mut row: Vec<usize> = (0..=to.len()).collect();
    for (done, letter) in from.iter().enumerate() {
        let mut diagonal = std::mem::replace(&mut row[0], done + 1);
        for (at, other) in to.iter().enumerate() {
            let substitution = diagonal + usize::from(letter != other);
            let insertion_or_deletion = row[at].min(row[at + 1]) + 1;
            diagonal = std::mem::replace(&mut row[at + 1], substitution.min(insertion_or_deletion));
        }
    }
    row[to.len()]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ledger::params, memory::MemoryChain, testing::dev_genesis};

    #[test]
    fn a_genesis_takes_the_names_and_values_of_the_sdk_once() {
        let mut genesis = dev_genesis();
        for (name, value) in [("weights_version", "7"), ("yuma_version", "3"), ("recycle_or_burn", "Recycle")]
        {
            genesis.subnets[0].params.insert(name.to_owned(), value.into());
        }
        let subnet = params::subnet(&MemoryChain::new(&genesis).expect("a valid genesis").state, 1);
        assert_eq!(
            (subnet.weights_version_key, subnet.yuma3_enabled, subnet.recycle_withheld),
            (7, true, true)
        );
        genesis.subnets[0].params.insert("weights_version_key".to_owned(), 8.into());
        let error = genesis.build().expect_err("two values").to_string();
        assert!(error.contains("also set as weights_version_key"), "{error}");
    }

    #[test]
    fn a_near_miss_finds_its_name() {
        let table = [
            ("kapa", Some("kappa")),
            ("tmepo", Some("tempo")),
            ("weight_rate_limit", Some("weights_rate_limit")),
            ("ImmunityPeriod", Some("immunity_period")),
            ("immunity", Some("immunity_period")),
            ("coffee", None),
            ("", None),
        ];
        for (wrong, right) in table {
            assert_eq!(similar(wrong), right, "{wrong}");
        }
    }
}
