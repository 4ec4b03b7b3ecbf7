//! Lets a caller observe where all TAO and alpha go in a block step, in more detail than the chain's events show.
//!
//! The step reports each action when it happens. Nothing is computed only for the observer. Normal block execution uses
//! the observer `()`, which ignores everything. `taonet explain` collects the actions in a `Vec<StepEvent>`.

use crate::{
    crypto::AccountId,
    ledger::{claims::pay::Claimed, subnets::Pending},
    state::StateRead,
};
use borsh::{BorshDeserialize, BorshSerialize};
use taonet_subnets::{
    amount::{Alpha, Tao},
    emission::{
        Accrual, Candidate, InjectionRule, ShareRule, Terms, TermsInput,
        dividends::{Dividends, Earned},
        gate::Gate,
        split::Split,
    },
    fixed::{U64F64, U96F32},
    pool::Reservoir,
};

/// An action of a block step.
#[derive(Clone, Debug, PartialEq)]
#[allow(missing_docs)]
pub enum StepEvent {
    /// The TAO of the block was minted.
    Minted(Tao),
    /// The rules in force for this block: how the TAO is shared among subnets, and how much alpha is added to their
    /// pools.
    Ruled { shares: ShareRule, injection: InjectionRule },
    /// A subnet's `terms` (the TAO and alpha that it gets) were computed from `candidate` and `input`.
    Offered { netuid: u16, candidate: Candidate, input: TermsInput, terms: Terms },
    /// `tao_in` and `alpha_in` became liquidity. The chain also bought alpha: `spent` is the TAO that it paid, and
    /// `bought` is the alpha that it got. `refused` is TAO that the pool refused to trade; this TAO stays in the
    /// subnet's account.
    Placed { netuid: u16, tao_in: Tao, alpha_in: Alpha, spent: Tao, bought: Alpha, refused: Tao },
    /// The alpha of a subnet was set aside for its participants.
    SetAside { netuid: u16, emission: Alpha, accrual: Accrual },
    /// The TAO that no subnet got was destroyed.
    Destroyed(Tao),
    /// An epoch started, and will pay out `pending`, the alpha that was set aside for it.
    Took { netuid: u16, pending: Pending },
    /// A child key shared its dividend with the hotkeys that lend it stake.
    Shared { netuid: u16, child: AccountId, parents: Vec<(AccountId, Alpha)>, kept: Alpha, recycled: Alpha },
    /// A hotkey earned a dividend. `earned` holds the hotkey's stake, and its dividend after sharing with parents.
    /// `dividends` holds the resulting payments: one for the alpha stake and one for the root stake.
    Earned { netuid: u16, hotkey: AccountId, earned: Earned, dividends: Dividends },
    /// Only for runtimes 425 and 495: alpha was counted as recycled, because a child key shared dividends with a parent
    /// that has a different owner. No payment is reduced by this amount: all alpha of the epoch is still paid.
    Recycled { netuid: u16, amount: Alpha },
    /// Alpha was paid. `hotkey` is the hotkey that earned it, if any.
    Paid { netuid: u16, payment: Payment, hotkey: Option<AccountId>, amount: Alpha },
    /// The root dividends of a coldkey were claimed automatically.
    Claimed { coldkey: AccountId, paid: Vec<Claimed> },
    /// The shares of the TAO passed the emission gate.
    Gated { gate: Gate, bar: U64F64 },
    /// The contents of a subnet's reservoir changed. The liquidity of `Placed` went through the reservoir.
    Waits { netuid: u16, reservoir: Reservoir },
    /// A subnet's pool paid the tax on its liquidity.
    Taxed { netuid: u16, tao: Tao, alpha: Alpha },
    /// A subnet's split burned and recycled some of its alpha. `SetAside` follows with the rest.
    Divided { netuid: u16, split: Split, root_baseline: U96F32, burned: Alpha, recycled: Alpha },
}

/// The kind of a payment of alpha.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
#[allow(missing_docs)]
pub enum Payment {
    /// The subnet owner's cut, paid as stake with the owner's hotkey.
    OwnerCut,
    /// The incentive of a miner, paid as stake to the miner's coldkey.
    Incentive,
    /// The incentive of a hotkey that belongs to the subnet owner. It is recycled or burned instead of being paid.
    Withheld { recycled: bool },
    /// A validator's take of its dividends, paid as stake to the validator's coldkey.
    Take,
    /// Dividends that raise the value of every stake with the validator.
    Stakers,
    /// A validator's take of its root dividends, paid as stake to the validator's coldkey.
    RootTake,
    /// Root dividends that can be claimed by those who stake with the validator on the root subnet.
    RootStakers,
    /// The alpha that was set aside for root. It is recycled, because no member of root earned a dividend.
    RootRecycled,
    /// Other alpha that nobody has earned, such as the part of `ck_burn`. It is recycled.
    Recycled,
}

/// Receives the actions of a block step.
pub trait StepObserver {
    /// Called after each action.
    fn note(&mut self, event: StepEvent);

    /// Called after the epochs of a block have paid their rewards, if the block has any epochs.
    fn after_epochs(&mut self, _state: &dyn StateRead) {}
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
