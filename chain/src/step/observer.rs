//! Observing a block step: where all TAO and alpha go, in more detail than the events show.
//!
//! The step reports each action when it happens. Nothing is computed only for the observer. Blocks are made with the
//! observer `()`, which ignores everything; explanations use a `Vec<StepEvent>`.

use crate::{
    crypto::AccountId,
    ledger::{claims::Claimed, subnets::Pending},
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    emission::{
        Accrual, Candidate, InjectionRule, ShareRule, Terms, TermsInput,
        dividends::{Dividends, Earned},
    },
};

/// An action of a block step.
#[derive(Clone, Debug, PartialEq)]
#[allow(missing_docs)]
pub enum StepEvent {
    /// The TAO of the block was minted.
    Minted(Tao),
    /// These rules apply to sharing the TAO among subnets, and to injecting alpha with it.
    Ruled { shares: ShareRule, injection: InjectionRule },
    /// The terms of a subnet were computed from these inputs.
    Offered { netuid: u16, candidate: Candidate, input: TermsInput, terms: Terms },
    /// `tao_in` and `alpha_in` became liquidity. The chain also bought alpha: `spent` is the TAO that it paid, and
    /// `bought` is the alpha that it got. `refused` is TAO that the pool did not trade, which stays in the subnet's
    /// account.
    Placed { netuid: u16, tao_in: Tao, alpha_in: Alpha, spent: Tao, bought: Alpha, refused: Tao },
    /// The alpha of a subnet was set aside for its participants.
    SetAside { netuid: u16, emission: Alpha, accrual: Accrual },
    /// The TAO that no subnet got was destroyed.
    Destroyed(Tao),
    /// An epoch took the alpha that was set aside.
    Took { netuid: u16, pending: Pending },
    /// A child key shared its dividend with the hotkeys that lend it stake.
    Shared { netuid: u16, child: AccountId, parents: Vec<(AccountId, Alpha)>, kept: Alpha, recycled: Alpha },
    /// A hotkey earned a dividend. `earned` is the dividend after sharing with parents, with the stake that earned it.
    /// `dividends` is the payment for its alpha and for its root stake.
    Earned { netuid: u16, hotkey: AccountId, earned: Earned, dividends: Dividends },
    /// Alpha was recycled because dividends were shared between keys of different owners. The amount is not taken from
    /// any payment: all alpha of the epoch is still paid.
    Recycled { netuid: u16, amount: Alpha },
    /// Alpha was paid. `hotkey` is the hotkey that earned it, if any.
    Paid { netuid: u16, payment: Payment, hotkey: Option<AccountId>, amount: Alpha },
    /// The root dividends of a coldkey were claimed automatically.
    Claimed { coldkey: AccountId, paid: Vec<Claimed> },
}

/// The kind of a payment of alpha.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[allow(missing_docs)]
pub enum Payment {
    /// The owner's cut, as stake with the owner's hotkey.
    OwnerCut,
    /// The incentive of a miner, as stake of its owner.
    Incentive,
    /// Incentive withheld from the subnet owner's own keys: recycled, or burned.
    Withheld { recycled: bool },
    /// A validator's take of its dividends, as stake of its owner.
    Take,
    /// Dividends that raise all stake with the validator.
    Stakers,
    /// A validator's take of its root dividends, as stake of its owner.
    RootTake,
    /// Root dividends that root's stakers of the validator can claim.
    RootStakers,
}

/// Gets the actions of a block step.
pub trait StepObserver {
    /// Called after each action.
    fn note(&mut self, event: StepEvent);
}

/// Ignores everything.
impl StepObserver for () {
    fn note(&mut self, _: StepEvent) {}
}

/// Stores everything in order.
impl StepObserver for Vec<StepEvent> {
    fn note(&mut self, event: StepEvent) {
        self.push(event);
    }
}
