//! The runtime that a genesis names, and what follows from it for block 0.
//!
//! A *runtime* is a release of subtensor's rules, known by its number, such as 608.
//!
//! Rules:
//! 1. A file has the key `runtime` at its top, or among its parameters. Without it, a genesis has the first runtime,
//!    and its hash is the same as before other runtimes were added.
//! 2. Setting a parameter that the runtime lacks is an error, because it would silently do nothing.
//! 3. A *split* divides a subnet's alpha among burning, recycling, the owner, validators and miners. A subnet that
//!    names no part of its split gets the one that equals its owner's cut. Mainnet converted its subnets in the same
//!    way.
//! 4. A copy of another network also has the values that the emission had stored there.
//!
//! The file has three parts. The `with_` methods edit a genesis before it is used, which can change its hash.
//! `Genesis::build` calls `check_runtime` before it stores any parameter, and `add_emission` once the subnets exist.
//! `read_toml` serves the parsers of genesis, network and other files.

use super::{
    CopiedEmission, Genesis, GenesisSubnet, ParamTexts, Spelled, dumps,
    entries::{BURNED_TAO, GATE_BAR, OF_SUBNET, PROTOCOL_ALPHA, REVISION, RUNTIME, TAO_RESERVOIR},
    spellings::{self, Located, located},
};
use crate::{
    CallError, GenesisError,
    ledger::{
        accounts,
        added_params::{self, Place},
        emission::{self, SPLIT_PARAMS},
        issuance,
        maturity::{self, Immature},
        params, subnets,
    },
    old_rules,
    params::{NetworkParams, Param, ParamId, changes::Change, names, rules::Share, runtimes::Runtime},
    state::Overlay,
};
use serde::de::DeserializeOwned;
use std::ops::Range;
use taonet_subnets::{
    amount::{Alpha, Tao},
    emission::maturity::Maturing,
    fixed::{U64F64, U96F32},
    pool::Reservoir,
};
use toml::{
    Spanned,
    de::{DeTable, DeValue},
};

impl Runtime {
    /// Removes the parameters that this runtime lacks.
    pub fn remove_lacking<'a>(&self, tables: impl IntoIterator<Item = &'a mut ParamTexts>) {
        for params in tables {
            params.retain(|name, _| self.has_name(name));
        }
    }

    /// Whether this runtime has the parameter `name`. Unknown names pass, because they get an error of their own later.
    fn has_name(&self, name: &str) -> bool {
        Param::by_name(name).is_none_or(|param| self.has(param.id))
    }

    /// Whether this runtime has the values of [`CopiedEmission`].
    fn has_copied_emission(&self) -> bool {
        self.reservoirs && self.owner_split
    }

    /// Whether this runtime records the immature TAO of pools.
    pub const fn has_immature_tao(&self) -> bool {
        self.has(ParamId::flow_price_maturity_lambda)
    }

    /// Whether this runtime rounds Gamma's part of a split on its own.
    pub const fn has_gamma_part(&self) -> bool {
        self.has_change(Change::ExactAlpha)
    }
}

impl Genesis {
    /// The runtime whose rules the network follows.
    pub fn runtime(&self) -> &'static Runtime {
        self.runtime.unwrap_or(Runtime::FIRST)
    }

    /// The same network under the rules of `runtime`. What this runtime lacks is left out. A revision that is too old
    /// for it is replaced by the newest.
    #[must_use]
    pub fn with_runtime(mut self, runtime: &Runtime) -> Genesis {
        // Stored chains of the first runtime do not name it, and naming it would change their hash.
        self.runtime = Runtime::by_number(runtime.number).filter(|runtime| *runtime != Runtime::FIRST);
        if !runtime.runs_under(self.revision()) {
            self = self.with_newest_revision();
        }

        runtime.remove_lacking([&mut self.params, &mut self.new_subnet, &mut self.root.params]);
        if !runtime.emission_gate {
            self.source.gate_bar = Spelled::default();
        }
        for subnet in &mut self.subnets {
            runtime.remove_lacking([&mut subnet.params]);
            if !runtime.has_immature_tao() {
                subnet.emission.immature_funding = Spelled::default();
                subnet.emission.immature_purchases = Spelled::default();
            }
            if !runtime.has_gamma_part() {
                subnet.emission.split_gamma = Spelled::default();
            }
            if !runtime.has_copied_emission() {
                subnet.emission = CopiedEmission::default();
            }
        }
        self
    }

    /// The genesis as a new network stores it. It names its runtime and its revision even if they are the first ones.
    /// Committed weights count when the official SDK's do, unless it sets another timing.
    #[must_use]
    pub fn for_new_network(mut self) -> Genesis {
        self.runtime = Some(self.runtime());
        self.revision = Some(self.revision());
        self.params.entry(ParamId::sdk_reveal_timing.name().to_owned()).or_insert(true.into());
        self
    }

    /// Adds the settings that mainnet had under this network's runtime, unless the genesis sets them already.
    #[must_use]
    pub fn with_live_settings(mut self) -> Genesis {
        let runtime = self.runtime();
        for (name, value) in runtime.live_settings {
            self.params.entry((*name).to_owned()).or_insert_with(|| value.into());
        }

        // Old revisions of the rules did not have the following settings, and must keep their genesis hash.
        if !old_rules::settings::has_fewer_live_settings(self.revision()) {
            add_missing(&mut self.params, runtime.corrected_settings);
            add_missing(&mut self.root.params, runtime.root_settings);
        }
        self
    }

    /// Checks that the runtime has all parameters and copied values that the genesis names.
    pub(super) fn check_runtime(&self) -> Result<(), GenesisError> {
        let runtime = self.runtime();
        let lacking = |table: &str, name: &str| {
            let sentence = format!("runtime {} does not have this parameter", runtime.number);
            let remedy = "Set a newer runtime at the top of the file, or remove the parameter.";
            Err(GenesisError::new(format!("{table}.{name}"), sentence, remedy))
        };

        // Only a program can get here, because reading a file moves the entry into the field.
        if self.params.contains_key(RUNTIME) {
            let remedy = "Call `Genesis::with_runtime` instead.";
            return Err(GenesisError::new(format!("params.{RUNTIME}"), "the runtime is a field", remedy));
        }
        if !runtime.runs_under(self.revision()) {
            let sentence = format!("revision {} does not have runtime {}", self.revision(), runtime.number);
            let remedy = "Set a newer revision at the top of the file, or an older runtime.";
            return Err(GenesisError::new(RUNTIME, sentence, remedy));
        }
        if self.source.gate_bar.is_set() && !runtime.emission_gate {
            return lacking("params", GATE_BAR);
        }

        // Every table of parameters, with its path in the file.
        let mut tables = vec![
            ("params".to_owned(), &self.params),
            ("new_subnet".to_owned(), &self.new_subnet),
            ("root.params".to_owned(), &self.root.params),
        ];
        for (index, subnet) in self.subnets.iter().enumerate() {
            let table = format!("subnets[{index}].params");
            let copied = &subnet.emission;
            let amounts =
                [&copied.tao_reservoir, &copied.alpha_reservoir, &copied.owner_cut, &copied.protocol_alpha];
            let immature = [&copied.immature_funding, &copied.immature_purchases];
            let lacks = amounts.map(|value| value.is_set() && !runtime.has_copied_emission()).into_iter();
            let lacks = lacks.chain(immature.map(|value| value.is_set() && !runtime.has_immature_tao()));
            let lacks = lacks.chain([copied.split_gamma.is_set() && !runtime.has_gamma_part()]);
            if let Some((name, _)) = OF_SUBNET.into_iter().zip(lacks).find(|(_, is_lacking)| *is_lacking) {
                return lacking(&table, name);
            }
            tables.push((table, &subnet.params));
        }

        for (field, params) in tables {
            // `dumps::settings` leaves out what a pasted dump of hyperparameters may list without effect, such as a
            // newer runtime's parameter with its default value.
            if let Some(name) = dumps::settings(params, runtime).keys().find(|name| !runtime.has_name(name)) {
                return lacking(&field, name);
            }
        }
        Ok(())
    }

    /// Gives each subnet its split, and restores the emission's stored values. The subnets must be in the state.
    pub(super) fn add_emission(&self, state: &mut Overlay<'_>) -> Result<(), GenesisError> {
        emission::set_gate_bar(state, U64F64::from_bits(self.source.gate_bar.get()));

        // Older runtimes count the burned TAO too, so that a fork keeps its issuance under any runtime.
        if !issuance::restore_burned(state, Tao::new(self.source.burned_tao.get())) {
            let sentence = "the issuance would exceed its cap";
            return Err(GenesisError::new(format!("params.{BURNED_TAO}"), sentence, "Use a smaller amount."));
        }

        // The stored default of `share_rule` is that of the older runtimes.
        let is_named = |name: &String| names::own(name) == ParamId::share_rule.name();
        if !self.params.keys().any(is_named) && !old_rules::pools::shares_by_miners(state) {
            let network = NetworkParams { share_rule: Share::Price as u8, ..params::network(state) };
            params::put_network(state, &network);
        }

        let has_splits = self.runtime().owner_split;
        if has_splits && !names_split(&self.new_subnet) {
            let is_enabled = params::new_subnet(state).owner_cut_enabled;
            convert_cut(state, Place::NewSubnet, is_enabled)?;
        } else if has_splits && !old_rules::splits::leaves_new_subnets_unchecked(state) {
            let split = emission::stored_split(&added_params::new_subnet(state));
            emission::check_split(state, &split, U96F32::ZERO)
                .map_err(|error| refused("new_subnet", error))?;
        }

        for (index, subnet) in self.subnets.iter().enumerate() {
            let netuid = subnet.netuid;
            let field = format!("subnets[{index}].params");
            let values = params::subnet(state, netuid);

            if values.mechanism_count > added_params::network(state).max_mechanism_count.max(2) {
                let field = format!("{field}.mechanism_count");
                let sentence = "the value is above max_mechanism_count";
                return Err(GenesisError::new(field, sentence, "Raise max_mechanism_count under [params]."));
            }

            // A split that the file names is checked. Otherwise it is derived from the owner's cut.
            if names_split(&subnet.params) || names_split(&self.new_subnet) {
                let split = emission::split(state, netuid);
                let checked = if subnet.history.is_some() {
                    emission::check_copied_split(self.runtime(), &split)
                } else {
                    emission::check_split(state, &split, U96F32::ZERO)
                };
                checked.map_err(|error| refused(&field, error))?;
            } else if has_splits {
                convert_cut(state, Place::Subnet(netuid), values.owner_cut_enabled)?;
            }

            subnet.add_stored_values(state, &field)?;
            emission::set_gamma_part(state, netuid, subnet.emission.split_gamma.get());

            let part =
                |bits: &Spelled<u128>| Maturing { amount: U64F64::from_bits(bits.get()), block: self.height };
            let funding = part(&subnet.emission.immature_funding);
            let purchases = part(&subnet.emission.immature_purchases);
            if funding.amount.max(purchases.amount) > U64F64::ZERO {
                maturity::put(state, netuid, &Immature { funding, purchases });
            }
        }
        Ok(())
    }
}

impl GenesisSubnet {
    /// Restores the subnet's reservoir, the total of its owner's cuts, and the alpha that the chain has bought.
    fn add_stored_values(&self, state: &mut Overlay<'_>, field: &str) -> Result<(), GenesisError> {
        // The reservoir holds emission that waits to enter the pool. Its TAO is kept in the subnet's account.
        let tao = Tao::new(self.emission.tao_reservoir.get());
        let alpha = Alpha::new(self.emission.alpha_reservoir.get());
        let reservoir = Reservoir { tao, alpha };
        if reservoir != Reservoir::default() {
            let account = accounts::subnet_account(self.netuid);
            let is_minted = issuance::mint(state, reservoir.tao) == reservoir.tao;
            if !is_minted || accounts::deposit(state, &account, reservoir.tao).is_err() {
                let field = format!("{field}.{TAO_RESERVOIR}");
                let sentence = "the issuance would exceed its cap";
                return Err(GenesisError::new(field, sentence, "Use a smaller amount."));
            }
            emission::put_reservoir(state, self.netuid, &reservoir);
        }

        // The file's total includes the cut that is still pending, which the state keeps separately.
        let owner_cut = Alpha::new(self.emission.owner_cut.get());
        let pending = subnets::state_of(state, self.netuid).unwrap_or_default().pending.owner;
        emission::count_owner_cut(state, self.netuid, owner_cut.saturating_sub(pending));

        let bought = Alpha::new(self.emission.protocol_alpha.get());
        if bought.is_zero() {
            return Ok(());
        }
        let unowned = self.history.as_ref().map_or(Alpha::ZERO, |history| {
            history.other_alpha.saturating_sub(history.pending.for_epoch()).saturating_sub(pending)
        });
        if bought > unowned {
            let sentence = "the chain holds more alpha than the subnet has in `other_alpha`";
            return Err(GenesisError::new(
                format!("{field}.{PROTOCOL_ALPHA}"),
                sentence,
                "Use a smaller amount.",
            ));
        }
        subnets::update(state, self.netuid, |subnet| subnet.protocol_alpha = bought);
        Ok(())
    }
}

/// Adds each of `settings` to `params`, unless it is there already, perhaps under another name.
fn add_missing(params: &mut ParamTexts, settings: &[(&str, u64)]) {
    for (name, value) in settings {
        if params.keys().all(|other| names::own(other) != *name) {
            params.insert((*name).to_owned(), value.into());
        }
    }
}

/// Whether `params` set any part of a split.
fn names_split(params: &ParamTexts) -> bool {
    params.keys().filter_map(|name| Param::by_name(name)).any(|param| SPLIT_PARAMS.contains(&param.id))
}

/// Stores the split that is equivalent to the network's `subnet_owner_cut`. If not `is_enabled`, the cut is 0.
fn convert_cut(state: &mut Overlay<'_>, place: Place, is_enabled: bool) -> Result<(), GenesisError> {
    let split = emission::split_of_cut(state, is_enabled);
    if !emission::set_split(state, place, &split) {
        return Err(refused("params.subnet_owner_cut", CallError::OwnerEmissionAboveMaximum));
    }
    Ok(())
}

/// The error for a value that a call would be refused for.
fn refused(field: &str, error: CallError) -> GenesisError {
    GenesisError::new(field, error.sentence().trim_end_matches('.').to_lowercase(), error.remedy())
}

/// Reads a TOML file whose parameters are in the table at `path`. The keys `runtime` and `revision` may also be in any
/// table on the way there. Values may have any of their [`spellings`].
///
/// # Errors
/// The message, and the bytes of the file that it is about.
pub fn read_toml<T: DeserializeOwned>(
    text: &str,
    path: &[&'static str],
) -> Result<T, (String, Option<Range<usize>>)> {
    let file = DeTable::parse(text).map_err(located)?;
    spellings::read(as_parameter(text, file, path)?)
}

/// Moves the keys `runtime` and `revision` into the table at `path`.
fn as_parameter<'t>(
    text: &str,
    mut file: Spanned<DeTable<'t>>,
    path: &[&'static str],
) -> Result<Spanned<DeValue<'t>>, Located> {
    move_key(text, file.get_mut(), path, RUNTIME)?;
    move_key(text, file.get_mut(), path, REVISION)?;
    Ok(Spanned::new(file.span(), DeValue::Table(file.into_inner())))
}

/// Moves the key `wanted` from `table`, or from any table along `path`, down into the last table of `path`. `text` is
/// the whole file. Fails if the key occurs twice with different values.
fn move_key(
    text: &str,
    mut table: &mut DeTable<'_>,
    path: &[&'static str],
    wanted: &str,
) -> Result<(), Located> {
    for name in path {
        // Each round pushes the key one level down. The inner table is created if the file lacks it.
        let moved = table.remove_entry(wanted);
        let span = moved.as_ref().map_or(0..0, |(key, _)| key.span());
        if moved.is_some() && !table.contains_key(*name) {
            let empty = Spanned::new(span.clone(), DeValue::Table(DeTable::new()));
            table.insert(Spanned::new(span.clone(), (*name).into()), empty);
        }

        let Some(DeValue::Table(inner)) = table.get_mut(*name).map(Spanned::get_mut) else { break };
        if let Some((key, value)) = moved {
            // Values are compared as they are written, so that `495` equals `"495"`.
            let written =
                |value: &Spanned<DeValue<'_>>| text.get(value.span()).map(|text| text.trim_matches('"'));
            if inner.get(wanted).is_some_and(|other| written(other) != written(&value)) {
                return Err((format!("two different {wanted}s are specified; remove one"), Some(span)));
            }
            inner.insert(key, value);
        }
        table = inner;
    }
    Ok(())
}
