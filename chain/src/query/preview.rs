//! What a proposal would do. The preview executes its calls with the real code, and compares the states.

use crate::{
    block::BlockContext,
    call::Inner,
    calls::enact,
    crypto::{AccountId, Hash},
    error::CallError,
    event::Event,
    ledger::{
        accounts::{self, BALANCES_PREFIX},
        authorities,
        governance::{governance, safe_mode},
        stakes::{self, STAKE_SHARES_PREFIX, ShareKey},
    },
    state::{Overlay, StateRead, table::Key},
};
use std::collections::BTreeSet;

/// The maximum number of events, and of changed balances and stakes, that the preview of a proposal lists.
const MAX_PREVIEWED: usize = 200;

/// What calls would do if the holders made them in the next block.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Preview {
    /// The index and the error of the call that would fail; then nothing would change.
    pub failure: Option<(u32, CallError)>,
    /// The first events.
    pub events: Vec<Event>,
    /// The changes of governance, authorities and parameters, and the first ones of balances and stakes.
    pub changes: Vec<Change>,
    /// The number of events and changes that are not listed.
    pub omitted: u64,
}

/// A value that would change, as text for people.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub struct Change {
    pub what: String,
    pub before: String,
    pub after: String,
}

/// What `calls` would do after the block at `height`.
pub fn preview(state: &dyn StateRead, height: u64, calls: &[Inner]) -> Preview {
    let now = height.saturating_add(1);
    let mut trial = Overlay::new(state);
    let block = BlockContext { number: now, author: None, parent_hash: Hash::ZERO };
    let mut events = match enact(&mut trial, &block, calls) {
        Ok(events) => events,
        Err(failure) => return Preview { failure: Some(failure), ..Preview::default() },
    };
    let (written, mut after) = (trial.into_changes(), Overlay::new(state));
    after.apply(written.clone());
    let scope = |event: &Event| if let Event::ParamSet { netuid, .. } = event { Some(*netuid) } else { None };
    let scopes: BTreeSet<_> = events.iter().filter_map(scope).collect();
    let of_scope = |netuid| parameters(state, netuid).into_iter().zip(parameters(&after, netuid));
    let mut holdings = written.keys().filter_map(|key| holding(state, key).zip(holding(&after, key)));
    let changes = (rights(state, now).into_iter().zip(rights(&after, now)))
        .chain(scopes.into_iter().flat_map(of_scope))
        .chain(holdings.by_ref().take(MAX_PREVIEWED))
        .map(|((what, before), (_, after))| Change { what, before, after })
        .filter(|change| change.before != change.after)
        .collect();
    let omitted = holdings.count().saturating_add(events.len().saturating_sub(MAX_PREVIEWED)) as u64;
    events.truncate(MAX_PREVIEWED);
    Preview { failure: None, events, changes, omitted }
}

fn rights(state: &dyn StateRead, now: u64) -> [(String, String); 5] {
    let (governance, safe_mode) = (governance(state), safe_mode(state));
    let guardian = governance.guardian.filter(|(_, until)| now < *until);
    let appointed = authorities::appointed(state);
    let appointed: Vec<_> = appointed.iter().map(|one| format!("{} (power {})", one.id, one.power)).collect();
    [
        ("offer of governance", governance.successor.map(|account| account.to_string())),
        ("guardian", guardian.map(|(account, until)| format!("{account} until block {until}"))),
        ("safe mode", safe_mode.is_on(now).then(|| format!("until block {}", safe_mode.until))),
        ("appointed authorities", Some(appointed.join(", "))),
        ("consensus mode", Some(authorities::era(state).next_mode.to_string())),
    ]
    .map(|(what, value)| (what.to_owned(), value.unwrap_or_else(|| "none".to_owned())))
}

fn parameters(state: &dyn StateRead, netuid: Option<u16>) -> Vec<(String, String)> {
    let of = netuid.map(|netuid| format!(" of subnet {netuid}")).unwrap_or_default();
    let all = super::parameters(state, netuid).unwrap_or_default();
    all.into_iter().map(|param| (format!("{}{of}", param.name), param.value)).collect()
}

/// The balance or the stake that is stored under a raw key.
fn holding(state: &dyn StateRead, key: &[u8]) -> Option<(String, String)> {
    match key.split_first()? {
        (&BALANCES_PREFIX, mut key) => {
            let account = AccountId::decode(&mut key)?;
            Some((format!("balance of {account}"), format!("{} τ", accounts::balance(state, &account))))
        }
        (&STAKE_SHARES_PREFIX, mut key) => {
            let (netuid, hotkey, coldkey) = ShareKey::decode(&mut key)?;
            let stake = stakes::stake(state, netuid, &hotkey, &coldkey);
            Some((format!("stake of {coldkey} with {hotkey} on subnet {netuid}"), format!("{stake} α")))
        }
        _ => None,
    }
}
