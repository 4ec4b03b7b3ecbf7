//! Warns when a transaction on a restricted network benefits a key whose secret is public.
//!
//! On an open network such keys are normal, and a public network refuses their names. A restricted network protects its
//! TAO, but scripts use these names there too. So the command warns, and neither fails nor asks.

use super::Names;
use crate::cli::output::{Output, for_stderr};
use std::{collections::BTreeSet, sync::PoisonError};
use taonet_chain::{
    AccountId, Call, NetworkKind,
    encoding::to_borsh,
    ethereum::{Address, DEV_KEYS},
    keys::DEV_ACCOUNTS,
};
use taonet_node::config::{self, OF_SDK};
use taonet_orchestrator::network::stored::names::is_development;

impl Names {
    /// Prints a warning for each public key to which `call` may give money or power.
    pub(crate) fn warn_of_public_keys(&self, kind: NetworkKind, call: &Call) {
        if kind != NetworkKind::Restricted {
            return;
        }

        for account in self.public_accounts().iter().filter(|account| may_benefit(call, account)) {
            let text = format!(
                "{} is a development key, whose secret is public. Anybody can use any funds or permissions that \
                 it receives. Create a secret key with `taonet wallet create`.",
                self.show(account)
            );
            Output::from(self.global()).warn(for_stderr("warning: ", &text).trim_end());
        }
    }

    /// The accounts of all development keys that are built in, have a name, or were passed to this command.
    fn public_accounts(&self) -> BTreeSet<AccountId> {
        let mut accounts = self.0.public_keys.lock().unwrap_or_else(PoisonError::into_inner).clone();

        let uris = DEV_ACCOUNTS.iter().flat_map(|uri| [(*uri).to_owned(), format!("{OF_SDK}{uri}")]);
        accounts.extend(uris.filter_map(|uri| Some(config::parse_secret(&uri).ok()?.account())));
        accounts
            .extend(DEV_KEYS.iter().filter_map(|(address, _)| Some(Address::from_hex(address)?.account())));

        let mut known = self.known();
        known.read(self.global(), &self.0.words);
        let named = known.all.iter().filter(|entry| entry.uri.as_deref().is_some_and(is_development));
        accounts.extend(named.filter_map(|entry| config::hex_bytes(&entry.key).map(AccountId)));

        accounts
    }
}

/// Whether a call names an account, unless it only takes something from it. So a new call is covered at once.
fn may_benefit(call: &Call, account: &AccountId) -> bool {
    if let Some(inner) = call.inner_calls() {
        return inner.calls.iter().any(|inner| may_benefit(inner.call(), account));
    }

    let only_takes =
        matches!(call, Call::RemoveProxy { .. }) || call.stake_flow().is_some_and(|flow| flow.to.is_none());
    !only_takes && to_borsh(call).windows(account.0.len()).any(|bytes| bytes == account.0)
}
