//! Finds the parameters of a network file or a scenario that have no effect.
//!
//! That can depend on parameters which the preset or the runtime sets, so the values are read from the state at
//! genesis. A dump lists every parameter, whether or not its author cares, and gets no such notes.

use super::{Document, read_network};
use crate::harness::HarnessError;
use std::cell::LazyCell;
use taonet_chain::{
    genesis::{ParamTexts, dumps},
    ledger::{added_params, params},
    memory::MemoryChain,
    params::{Param, ParamId, names, unused},
};
use toml::{Table, Value};

/// What a table of parameters applies to.
#[derive(Clone, Copy)]
enum Target {
    Network,
    NewSubnets,
    /// The subnet at this position in the file.
    Subnet(usize),
}

/// The notes, each with its line. An invalid file gets none, because its error is reported instead.
pub fn unused_parameters(file: &Document) -> Vec<HarnessError> {
    // Most files set no such parameter, and need no state.
    let genesis = LazyCell::new(|| {
        let setup = read_network(file).ok()?;
        let state = MemoryChain::new(&setup.unchecked_genesis().ok()?).ok()?.state;
        Some((state, Vec::from_iter(setup.numbered().map(|(netuid, _)| netuid))))
    });

    let note_on = |id: ParamId, target| {
        let (state, netuids) = genesis.as_ref()?;
        let note_at = |netuid| unused::note(id, &|id| added_params::value(state, netuid, id));
        match target {
            Target::Network => note_at(None),
            Target::Subnet(index) => note_at(Some(*netuids.get(index)?)),
            Target::NewSubnets if netuids.iter().any(|netuid| note_at(Some(*netuid)).is_none()) => None,
            Target::NewSubnets => unused::note(id, &|id| params::new_subnet(state).get(id)),
        }
    };

    let mut notes = Vec::new();
    for (target, params) in tables(file.values()) {
        for name in params.keys() {
            // `dumps` makes the note on `activity_cutoff`, which a dump needs too.
            if let Some(param) = Param::by_name(names::own(name))
                && unused::may_be_unused(param.id)
                && param.id != ParamId::activity_cutoff
                && !dumps::is_dump(&params)
                && let Some(note) = note_on(param.id, target)
            {
                notes.push(HarnessError::at_value(file.text(), &format!("{}.{name}", target.path()), note));
            }
        }
    }
    notes
}

impl Target {
    fn path(self) -> String {
        match self {
            Target::Network => "network.params".to_owned(),
            Target::NewSubnets => "network.new_subnet".to_owned(),
            Target::Subnet(index) => format!("subnet.{index}.params"),
        }
    }
}

/// All tables of parameters in a file.
fn tables(file: &Table) -> Vec<(Target, ParamTexts)> {
    let texts = |parent: Option<&Value>, key: &str| -> ParamTexts {
        let entries = parent.and_then(|parent| parent.get(key)?.as_table()).into_iter().flatten();
        let text_of = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        entries.map(|(name, value)| (name.clone(), text_of(value).into())).collect()
    };

    let network = file.get("network");
    let mut all =
        vec![(Target::Network, texts(network, "params")), (Target::NewSubnets, texts(network, "new_subnet"))];
    for (index, subnet) in file.get("subnet").and_then(Value::as_array).into_iter().flatten().enumerate() {
        all.push((Target::Subnet(index), texts(Some(subnet), "params")));
    }
    all
}
