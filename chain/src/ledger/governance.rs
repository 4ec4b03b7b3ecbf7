//! Who governs, who is the guardian, and whether the network is in safe mode.
//!
//! Rules:
//! 1. Exactly one account governs. It is either an ordinary key or the special account [`HOLDERS`]. `HOLDERS`
//!    represents the token holders, and acts only through accepted proposals.
//! 2. The *guardian* is a key that can veto proposals and enter *safe mode*, an emergency pause of all calls that move
//!    funds. Safe mode and the guardian's term each have a stored end block, and expire automatically in that block.

use crate::{
    crypto::AccountId,
    state::{Overlay, StateRead, table::tables},
};
use borsh::{BorshDeserialize, BorshSerialize};
use taonet_subnets::amount::Tao;

tables! {
    GOVERNANCE: Table<(), Governance> = 140, "Who governs, and the guardian.";
    SAFE_MODE: Table<(), SafeMode> = 141, "The current or the last safe mode.";
    SAFE_MODE_TIPS: Table<AccountId, (u64, Tao)> = 148, "A safe mode's start, and an account's tips since then.";
}

/// The account of all holders. Its bytes are neither an ed25519 nor an sr25519 public key, so no signature is valid.
pub const HOLDERS: AccountId = AccountId(*b"taonet/holders\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\xff");

/// The account that holds the deposits of open proposals; it is not a public key either.
pub const DEPOSITS: AccountId = AccountId(*b"taonet/deposits\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\xfd");

/// The accounts with rights over the whole network.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Governance {
    /// The account that governs; subtensor calls it the sudo key.
    pub account: AccountId,
    /// The account that has been offered the role of governance, and has not accepted yet.
    pub successor: Option<AccountId>,
    /// The most recently appointed guardian, and the first block after its term. The term may already have ended.
    pub guardian: Option<(AccountId, u64)>,
}

impl Governance {
    /// The guardian in block `now`.
    pub fn guardian_at(&self, now: u64) -> Option<AccountId> {
        self.guardian.filter(|(_, until)| now < *until).map(|(guardian, _)| guardian)
    }
}

/// The range of blocks of a safe mode. Both fields are 0 if the network has never been in safe mode.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SafeMode {
    /// The block in which safe mode was entered or last extended.
    pub since: u64,
    /// The first block after safe mode has ended.
    pub until: u64,
}

impl SafeMode {
    /// Whether safe mode is on in block `now`.
    pub const fn is_on(&self, now: u64) -> bool {
        now < self.until
    }

    /// The first block in which the guardian can enter safe mode again. The guardian must wait for as long as this safe
    /// mode lasted.
    pub const fn next_for_guardian(&self) -> u64 {
        self.until.saturating_add(self.until.saturating_sub(self.since))
    }
}

/// Who governs.
pub fn governance(state: &dyn StateRead) -> Governance {
    GOVERNANCE.read(state, &())
}

/// The current or the last safe mode.
pub fn safe_mode(state: &dyn StateRead) -> SafeMode {
    SAFE_MODE.read(state, &())
}

/// The total of an account's transaction tips since safe mode was entered or last extended; `None` outside safe mode.
pub(crate) fn tips(state: &dyn StateRead, account: &AccountId, now: u64) -> Option<Tao> {
    let current = safe_mode(state);
    if !current.is_on(now) {
        return None;
    }

    // An entry from an earlier safe mode is never removed, so it must be ignored here.
    let (since, tips) = SAFE_MODE_TIPS.read(state, account);
    Some(if since == current.since { tips } else { Tao::ZERO })
}

/// Adds a tip to the [`tips`] of an account.
pub(crate) fn count_tip(state: &mut Overlay<'_>, account: &AccountId, tip: Tao, now: u64) {
    if !tip.is_zero()
        && let Some(earlier) = tips(state, account, now)
    {
        let counted = (safe_mode(state).since, earlier.saturating_add(tip));
        SAFE_MODE_TIPS.put(state, account, &counted);
    }
}

pub(crate) fn put_governance(state: &mut Overlay<'_>, governance: &Governance) {
    GOVERNANCE.put(state, &(), governance);
}

pub(crate) fn put_safe_mode(state: &mut Overlay<'_>, safe_mode: &SafeMode) {
    SAFE_MODE.put(state, &(), safe_mode);
}
