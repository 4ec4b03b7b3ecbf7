//! Describes how each call moves stake: from where, to where, and within which limits. Fees, spending limits and the
//! command line's warnings are derived from this description.

use super::{AccountId, Alpha, Call, ROOT, RangeInclusive};

/// What a call does with the stakes that it names.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct StakeFlow<'a> {
    /// The kind of change.
    pub kind: Kind,
    /// The hotkey and the netuid of the signer's stake that shrinks.
    pub from: Option<(&'a AccountId, u16)>,
    /// The hotkey and the netuid of the stake that grows.
    pub to: Option<(&'a AccountId, u16)>,
    /// The coldkey that gets the stake, if the call names one.
    pub recipient: Option<&'a AccountId>,
    /// The alpha that leaves `from`; `None` for all of it.
    pub amount: Option<Alpha>,
    /// The limit on the price, if the call has one.
    pub limit: Option<Limit>,
    /// The least that must arrive, in base units.
    pub min_received: u64,
}

/// The kind of change that a call makes to stake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// TAO becomes stake.
    Buy,
    /// The alpha is burned as soon as it has arrived.
    BuyAndBurn,
    /// Stake becomes TAO.
    Sell,
    /// A sale on the subnet of `from`, and on all subnets with a higher netuid.
    SellAll,
    /// Alpha is burned or recycled.
    Destroy,
    /// Stake goes to another hotkey, coldkey or subnet.
    Move(MoveKind),
}

/// The call that requests a move. It determines which event is emitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MoveKind {
    /// To another hotkey.
    Move,
    /// To another coldkey.
    Transfer,
    /// To another coldkey and another hotkey.
    TransferAndMove,
    /// To another subnet.
    Swap,
}

/// A limit price.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Limit {
    /// The price in RAO per whole alpha. For a move between subnets, it is `10^9 * origin_price / destination_price`.
    pub price: u64,
    /// Whether to trade a part of the amount if the whole amount would exceed the limit. If false, the call fails
    /// instead.
    pub allow_partial: bool,
}

impl Limit {
    /// A limit within which the whole amount must trade.
    pub(crate) fn whole(price: u64) -> Limit {
        Limit { price, allow_partial: false }
    }
}

impl<'a> StakeFlow<'a> {
    fn within(self, price: Option<u64>, allow_partial: bool) -> Self {
        StakeFlow { limit: price.map(|price| Limit { price, allow_partial }), ..self }
    }

    fn at_least(self, min_received: u64) -> Self {
        StakeFlow { min_received, ..self }
    }

    fn given_to(self, coldkey: &'a AccountId) -> Self {
        StakeFlow { recipient: Some(coldkey), ..self }
    }

    /// Whether this is a move from one subnet to another.
    pub fn changes_subnet(&self) -> bool {
        matches!((self.kind, self.from, self.to), (Kind::Move(_), Some((_, from)), Some((_, to))) if from != to)
    }
}

impl Call {
    /// The call's own flow of stake, without that of inner calls. It is `None` also if the state decides which stake
    /// changes, as in a claim or a key swap.
    #[rustfmt::skip]
    pub fn stake_flow(&self) -> Option<StakeFlow<'_>> {
        use {Call::*, Kind::*};

        // Shorthands for the table below: a stake's location, a flow without limits, and a move between two stakes.
        let at = |hotkey, netuid: &u16| Some((hotkey, *netuid));
        let flow = |kind, from, to, amount|
            StakeFlow { kind, from, to, amount, recipient: None, limit: None, min_received: 0 };
        let moves = |kind, from, to, amount: &Alpha| flow(Move(kind), from, to, Some(*amount));

        Some(match self {
            AddStake { hotkey, netuid, .. } => flow(Buy, None, at(hotkey, netuid), None),
            AddStakeLimit { hotkey, netuid, limit, allow_partial, .. } =>
                flow(Buy, None, at(hotkey, netuid), None).within(Some(*limit), *allow_partial),
            AddStakeBurn { hotkey, netuid, limit, .. } =>
                flow(BuyAndBurn, None, at(hotkey, netuid), None).within(*limit, false),
            RemoveStake { hotkey, netuid, amount } => flow(Sell, at(hotkey, netuid), None, Some(*amount)),
            RemoveStakeLimit { hotkey, netuid, amount, limit, allow_partial } =>
                flow(Sell, at(hotkey, netuid), None, Some(*amount)).within(Some(*limit), *allow_partial),
            RemoveStakeFullLimit { hotkey, netuid, limit } =>
                flow(Sell, at(hotkey, netuid), None, None).within(*limit, false),
            UnstakeAll { hotkey, min_received } =>
                flow(SellAll, at(hotkey, &ROOT), None, None).at_least(min_received.units()),
            // Root has netuid 0, so selling from netuid 1 on leaves root stake alone.
            UnstakeAllAlpha { hotkey, min_received } =>
                flow(SellAll, at(hotkey, &1), at(hotkey, &ROOT), None).at_least(min_received.units()),
            RecycleAlpha { hotkey, netuid, amount } | BurnAlpha { hotkey, netuid, amount } =>
                flow(Destroy, at(hotkey, netuid), None, Some(*amount)),
            SwapStake { hotkey, origin_netuid: from, destination_netuid: to, amount } =>
                moves(MoveKind::Swap, at(hotkey, from), at(hotkey, to), amount),
            SwapStakeLimit { hotkey, origin_netuid: from, destination_netuid: to, amount, limit, allow_partial } =>
                moves(MoveKind::Swap, at(hotkey, from), at(hotkey, to), amount).within(Some(*limit), *allow_partial),
            MoveStake {
                origin_hotkey, destination_hotkey, origin_netuid: from, destination_netuid: to, amount, min_received,
            } => moves(MoveKind::Move, at(origin_hotkey, from), at(destination_hotkey, to), amount)
                .at_least(min_received.units()),
            MoveStakeLimit {
                origin_hotkey, destination_hotkey, origin_netuid, destination_netuid: to, amount, limit, allow_partial,
            } => moves(MoveKind::Move, at(origin_hotkey, origin_netuid), at(destination_hotkey, to), amount)
                .within(Some(*limit), *allow_partial),
            TransferStake { destination_coldkey, hotkey, origin_netuid, destination_netuid, amount, min_received } =>
                moves(MoveKind::Transfer, at(hotkey, origin_netuid), at(hotkey, destination_netuid), amount)
                    .given_to(destination_coldkey).at_least(min_received.units()),
            TransferStakeAndHotkey {
                destination_coldkey, origin_hotkey, destination_hotkey, origin_netuid: from, destination_netuid: to,
                amount, min_received,
            } => moves(MoveKind::TransferAndMove, at(origin_hotkey, from), at(destination_hotkey, to), amount)
                .given_to(destination_coldkey).at_least(min_received.units()),

            // No wildcard: whoever adds a call must decide here whether it moves stake.
            Transfer { .. } | TransferKeepAlive { .. } | TransferAll { .. } | Batch { .. } | Remark { .. }
            | RemarkWithEvent { .. }
            | Ethereum { .. } | TryAssociateHotkey { .. } | SetColdkeyAutoStakeHotkey { .. } | IncreaseTake { .. }
            | DecreaseTake { .. } | RegisterNetwork { .. } | StartCall { .. } | RegisterNetworkWithIdentity { .. }
            | SetSubnetIdentity { .. } | UpdateSymbol { .. } | DissolveNetwork { .. } | TriggerEpoch { .. }
            | SetOwnerHotkey { .. } | TrimSubnet { .. } | BurnedRegister { .. } | RootRegister { .. }
            | RegisterLimit { .. } | Register { .. } | ServeAxon { .. } | ServePrometheus { .. } | ServeAxonTls { .. }
            | SetWeights { .. } | SetMechanismWeights { .. } | CommitWeights { .. } | RevealWeights { .. }
            | BatchRevealWeights { .. } | CommitTimelockedWeights { .. } | SetMechanismSplit { .. }
            | SetEmissionWeights { .. } | SetEmissionSplit { .. } | HandOver { .. } | AcceptGovernance
            | SetGuardian { .. } | Propose { .. } | Vote { .. } | VoteAsHotkey { .. } | WithdrawProposal { .. }
            | VetoProposal { .. } | SetAlphaValues { .. } | SetParam { .. } | SetAuthorities { .. } | EnterSafeMode
            | LeaveSafeMode | SetGuard { .. } | FreezeColdkey { .. } | ClaimRoot { .. } | SetRootClaimType { .. }
            | LockStake { .. } | MoveLock { .. } | SetPerpetualLock { .. } | SetRejectLockedAlpha { .. }
            | SetChildren { .. } | SetChildkeyTake { .. } | SetAutoParentDelegationEnabled { .. } | SetIdentity { .. }
            | SwapHotkey { .. } | SwapHotkeyV2 { .. } | AnnounceColdkeySwap { .. } | SwapColdkeyAnnounced { .. }
            | DisputeColdkeySwap | ClearColdkeySwapAnnouncement | ResetColdkeySwap { .. } | AcceptColdkeySwap { .. }
            | SwapColdkeyNow { .. } | AllowColdkeySwapFrom { .. }
            | SwapColdkey { .. } | SetCommitment { .. } | CollectPayment { .. } | CloseChannel { .. }
            | JoinAuthorities { .. } | LeaveAuthorities { .. } | UnjailAuthority { .. } | SetConsensusMode { .. }
            | DevFund { .. } | DevSetParam { .. } | DevImpersonate { .. } | DevSetMovingPrice { .. }
            | DevSetStorage { .. } | DevSetSubnetOwner { .. } | Proxy { .. } | AddProxy { .. } | RemoveProxy { .. }
            | RemoveProxies | CreatePure { .. } | KillPure { .. } | Announce { .. } | RemoveAnnouncement { .. }
            | RejectAnnouncement { .. } | ProxyAnnounced { .. } | PokeDeposit | SetRealPaysFee { .. }
            | BatchSetWeights { .. } | BatchCommitWeights { .. } | AssociateEvmKey { .. }
            | EnableVotingPowerTracking { .. } | DisableVotingPowerTracking { .. } | ForceSetBalance { .. }
            | AddCollateral { .. } | SetMinCollateral { .. } | PowRegister { .. } | TrimNullUids { .. }
            | ClaimRootWithHotkey { .. } | StakeIntoBasket { .. } | DevRegisterAt { .. }
            | DevRestrict { .. } | EvmWithdraw { .. } => return None,
        })
    }

    /// If the call removes alpha from a stake, returns that stake's hotkey and netuids. The fee of such a call can be
    /// paid from that stake.
    pub(crate) fn stake_taken(&self) -> Option<(&AccountId, RangeInclusive<u16>)> {
        let StakeFlow { kind, from: Some((hotkey, netuid)), .. } = self.stake_flow()? else { return None };
        let last_netuid = if kind == Kind::SellAll { u16::MAX } else { netuid };
        Some((hotkey, netuid..=last_netuid))
    }
}
