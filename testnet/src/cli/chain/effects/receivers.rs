//! Remarks on TAO or stake that has gone to a hotkey, where its coldkey was more likely meant.

use crate::cli::chain::session::Session;
use taonet_chain::{AccountId, Call};

/// The account to which a call gives TAO or stake.
fn receiver(call: &Call) -> Option<&AccountId> {
    match call {
        Call::Transfer { to, .. } | Call::TransferKeepAlive { to, .. } | Call::TransferAll { to, .. } => {
            Some(to)
        }
        Call::DevFund { account, .. } => Some(account),
        Call::ForceSetBalance { who, .. } => Some(who),
        _ => call.stake_flow()?.recipient,
    }
}

/// The remark, if the receiver is another account's hotkey.
pub(super) async fn note(session: &Session, call: &Call) -> Option<String> {
    let receiver = receiver(call)?;

    // A hotkey without an owner has the empty text.
    let details = session.client.hotkey(receiver, None).await.ok()?;
    let owner = details.owner.parse::<AccountId>().ok().filter(|owner| owner != receiver)?;

    Some(format!(
        "{} is a hotkey of {}. Only the hotkey itself can spend what it has received",
        session.names.exact(receiver),
        session.names.show(&owner)
    ))
}
