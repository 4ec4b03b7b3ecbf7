//! The alternative economic rules that a parameter can select, such as the way in which subnets share the emission.
//!
//! Rules:
//! 1. Each choice is declared here once, with its stored number and its name. The range of the parameter and the names
//!    that tools accept follow from this declaration.
//! 2. Numbers and names never change. A new choice gets the next number.
//! 3. Code matches these enums without `_`, or calls one of the methods below, which do. So a new choice does not
//!    compile until every place has said what the choice means.

/// Generates one enum for each rule. A row `number Variant "name";` declares a choice.
macro_rules! rules {
    ($($(#[$doc:meta])* $rule:ident { $($(#[$meaning:meta])* $number:literal $choice:ident $name:literal;)* })*) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum $rule {
            $($(#[$meaning])* $choice = $number),*
        }

        impl $rule {
            /// All choices, by number.
            pub const ALL: &[$rule] = &[$($rule::$choice),*];

            /// The names of the choices, by number.
            pub const NAMES: &[&str] = &[$($name),*];

            /// The highest number.
            pub(super) const LAST: i128 = $rule::ALL.len() as i128 - 1;

            /// The choice with this number. The parameter's range allows no other number; one would mean the first
            /// choice.
            pub const fn from_number(number: u8) -> $rule {
                $rule::ALL[if number as i128 <= $rule::LAST { number as usize } else { 0 }]
            }

            /// The choice with this name.
            pub fn from_name(name: &str) -> Option<$rule> {
                $rule::NAMES.iter().zip($rule::ALL).find(|(own, _)| **own == name).map(|(_, choice)| *choice)
            }
        }

        $(const _: () = assert!($rule::ALL[$number] as u8 == $number, "the numbers must count up from 0");)*
    )*};
}

rules! {
    /// `share_rule`: how subnets share the TAO of a block.
    Share {
        /// By moving price, reduced by the incentive that is withheld from the owner's miners.
        0 PriceAndMiners "price_and_miners";
        /// By moving price.
        1 Price "price";
        /// By the net flow of TAO.
        2 Flow "flow";
    }

    /// `injection_rule`: the cap on the alpha that is added to a pool along with the TAO.
    Injection {
        /// Root's proportion of the alpha emission.
        0 RootProportion "root_proportion";
        /// One alpha for each TAO of the block.
        1 BlockEmission "block_emission";
        /// The alpha emission.
        2 AlphaEmission "alpha_emission";
    }

    /// `registration_rule`: how the price of a registration moves.
    Registration {
        /// Each registration raises the price, and it falls in every block.
        0 HalfLife "half_life";
        /// The price is adjusted once per interval.
        1 Interval "interval";
    }

    /// `payout_rule`: how dividends and the TAO of a dissolved subnet are paid.
    Payout {
        /// As subtensor does.
        0 Exact "exact";
        /// Without the known loopholes through which stakers lose dividends or take those of others.
        1 Fair "fair";
    }

    /// `epoch_consensus`: how an epoch turns weights into payments.
    EpochConsensus {
        /// The validators' weights are clipped to their stake-weighted median.
        0 Yuma "yuma";
        /// Only the weights of the validator with the most stake count.
        1 Null "null";
    }

    /// `tao_removal_mode`: what becomes of destroyed TAO.
    Removal {
        /// It still counts as issued.
        0 Burn "burn";
        /// It lowers the issuance, and can be emitted again.
        1 Recycle "recycle";
    }

    /// `liquid_alpha_consensus_mode`: the consensus with which liquid alpha compares a weight.
    LiquidConsensus {
        /// That of the same epoch.
        0 Current "current";
        /// That of the epoch before.
        1 Previous "previous";
        /// That of the epoch before if `bonds_penalty` is 100 %, and otherwise that of the same epoch.
        2 Auto "auto";
    }
}

impl Registration {
    /// Whether the price is adjusted once per interval. Only such a subnet limits the registrations per interval, and
    /// can accept a proof of work.
    pub const fn uses_intervals(self) -> bool {
        match self {
            Registration::HalfLife => false,
            Registration::Interval => true,
        }
    }
}

impl Payout {
    /// Whether the automatic claims draw all coldkeys equally often.
    pub(crate) const fn draws_claimants_evenly(self) -> bool {
        match self {
            Payout::Exact => false,
            Payout::Fair => true,
        }
    }

    /// Whether only coldkeys with root stake can be among the claimants of the automatic claims.
    pub(crate) const fn claimants_need_stake(self) -> bool {
        match self {
            Payout::Exact => false,
            Payout::Fair => true,
        }
    }

    /// Whether a coldkey keeps its unclaimed root dividends when it unstakes.
    pub const fn owes_former_stakers(self) -> bool {
        match self {
            Payout::Exact => false,
            Payout::Fair => true,
        }
    }

    /// Whether a claim goes on to the other subnets if the sale on one subnet fails.
    pub(crate) const fn skips_failed_sales(self) -> bool {
        match self {
            Payout::Exact => false,
            Payout::Fair => true,
        }
    }

    /// Whether root dividends above a hotkey's root stake are credited up to that stake. Otherwise the hotkey's owner
    /// gets them all.
    pub(crate) const fn credits_up_to_root_stake(self) -> bool {
        match self {
            Payout::Exact => false,
            Payout::Fair => true,
        }
    }

    /// Whether the dividends of a hotkey without stakers go to its owner. Otherwise nobody gets them.
    pub(crate) const fn pays_owner_without_stakers(self) -> bool {
        match self {
            Payout::Exact => false,
            Payout::Fair => true,
        }
    }

    /// Whether a stake that is worth nothing counts by its shares when its subnet is dissolved.
    pub const fn counts_worthless_shares(self) -> bool {
        match self {
            Payout::Exact => true,
            Payout::Fair => false,
        }
    }

    /// Whether the alpha in the pool counts as the protocol's also when a subnet of the genesis is dissolved.
    pub const fn pool_always_has_a_claim(self) -> bool {
        match self {
            Payout::Exact => false,
            Payout::Fair => true,
        }
    }
}
