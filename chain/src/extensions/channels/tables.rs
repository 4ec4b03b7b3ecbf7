//! Payment channels: TAO that a customer has put aside for one miner on one subnet. Mainnet has no payment
//! channels.
//!
//! Rules:
//! 1. Each channel has a keyless account that holds its TAO. The payer funds this account with an ordinary transfer.
//! 2. A [`Voucher`] states the total that the payer owes since the first use of the channel.
//! 3. The payee receives the voucher's total minus the total that it has already collected. The collected total is
//!    never reset, even if the channel is closed or its subnet is dissolved. So a voucher pays only once.

use crate::ledger::{governance::safe_mode, params};
use crate::{
    call::Voucher,
    crypto::{AccountId, Domain, Hash},
    encoding::to_borsh,
    state::{Overlay, StateRead, table::tables},
};
use borsh::BorshSerialize;
use taonet_subnets::amount::Tao;

tables! {
    CHANNELS: Table<(AccountId, u16, AccountId), (Tao, Option<u64>)> = 120,
        "The collected total and the end of the notice period of each channel, keyed by payee, subnet and payer.";
}

/// The first byte of the keys of channels.
pub(crate) const CHANNELS_PREFIX: u8 = CHANNELS.prefix();

/// The minimum notice period, in blocks. A payer who closes a channel must wait for the notice period, so that the
/// payee can still collect. The period is normally two tempos.
const MIN_NOTICE: u64 = 20;

/// The two parties and the subnet of a channel. The payee is the hotkey of a miner.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize)]
#[allow(missing_docs)]
pub struct Channel {
    pub payer: AccountId,
    pub payee: AccountId,
    pub netuid: u16,
}

impl Channel {
    /// The account that holds the channel's TAO.
    pub fn account(&self) -> AccountId {
        AccountId(Hash::of_value(Domain::CHANNEL, self).0)
    }

    /// Returns the total that the payee has collected. If the channel is closing, also returns the first block in which
    /// the payer can withdraw the rest.
    pub fn read(&self, state: &dyn StateRead) -> (Tao, Option<u64>) {
        let (collected, closes_at) = CHANNELS.read(state, &(self.payee, self.netuid, self.payer));

        // Safe mode stops the payee from collecting, so a full notice period must pass after it ends.
        let after_safe_mode = |block: u64| match safe_mode(state).until {
            0 => block,
            until => block.max(until.saturating_add(self.notice(state))),
        };
        (collected, closes_at.map(after_safe_mode))
    }

    /// The length of the channel's notice period, in blocks.
    pub(crate) fn notice(&self, state: &dyn StateRead) -> u64 {
        MIN_NOTICE.max(2 * u64::from(params::subnet(state, self.netuid).tempo))
    }

    pub(crate) fn write(&self, state: &mut Overlay<'_>, collected: Tao, closes_at: Option<u64>) {
        CHANNELS.put_or_remove(state, &(self.payee, self.netuid, self.payer), &(collected, closes_at));
    }

    /// The bytes that the payer signs for a voucher.
    pub(crate) fn signed_bytes(&self, genesis: Hash, branch: u32, total: Tao, question: Hash) -> Vec<u8> {
        to_borsh(&(genesis, branch, self, total, question))
    }

    /// Whether the payer signed `voucher` for this channel on this network.
    pub(crate) fn verifies(&self, genesis: Hash, voucher: &Voucher) -> bool {
        let bytes = self.signed_bytes(genesis, voucher.branch, voucher.total, voucher.question);
        self.payer.verify(Domain::VOUCHER, &bytes, &voucher.signature)
    }
}

/// Everything that a miner has collected on a subnet.
pub fn revenue(state: &dyn StateRead, payee: &AccountId, netuid: u16) -> Tao {
    let channels = CHANNELS.iter_from(state, &(*payee, netuid));
    channels.fold(Tao::ZERO, |sum, (_, (collected, _))| sum.saturating_add(collected))
}
