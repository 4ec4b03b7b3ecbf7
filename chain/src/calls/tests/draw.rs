//! Random calls. A new type of argument needs an implementation of `Draw`.

use super::*;
use crate::{
    Authority, AxonInfo, BatchMode, ConsensusMode, Inner, PrometheusInfo, ProxyType, Signature,
    call::{Field, Voucher},
    calls::COMMIT_REVEAL_VERSION,
    ethereum::{Address, Message},
    ledger::swaps::coldkey_hash,
};

/// The signers: governance, authorities, coldkeys with stake, hotkeys, and an empty account.
pub(crate) const SIGNERS: [&str; 10] =
    ["//Alice", "//Bob", "//Ferdie", "//One", "//Two", "//Dave", "//val-a", "//val-b", "//m1", "//nobody"];

const HOTKEYS: [&str; 8] = ["//val-a", "//val-b", "//val-c", "//m1", "//m4", "//new", "//newer", "//nobody"];

/// A seeded random number generator (SplitMix64).
pub(crate) struct Rng {
    state: u64,
    /// The most recently drawn parameter. The next parameter value is drawn to fit its range.
    param: Option<&'static Param>,
}

impl Rng {
    pub(crate) fn new(seed: u64) -> Rng {
        Rng { state: seed, param: None }
    }

    pub(crate) fn next(&mut self) -> u64 {
        self.state = self.state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.state ^ (self.state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    pub(crate) fn below(&mut self, end: u64) -> u64 {
        self.next() % end
    }

    pub(crate) fn pick<T: Copy>(&mut self, from: &[T]) -> T {
        from[self.below(from.len() as u64) as usize]
    }

    /// Returns true with probability `1 / times`.
    fn once_in(&mut self, times: u64) -> bool {
        self.below(times) == 0
    }
}

/// A type whose values can be drawn at random. `field` is the name of the field to fill. Implementations use it to
/// choose plausible values.
trait Draw: Sized {
    fn draw(rng: &mut Rng, field: &str) -> Self;
}

impl Draw for AccountId {
    fn draw(rng: &mut Rng, field: &str) -> AccountId {
        let uri = if field.starts_with("new_coldkey") {
            rng.pick(&["//fresh", "//nobody"])
        } else if field.contains("hotkey") || field == "children" {
            rng.pick(&HOTKEYS)
        } else {
            rng.pick(&SIGNERS)
        };
        account(uri)
    }
}

/// A random amount in base units: sometimes an edge case, mostly an ordinary value.
fn amount(rng: &mut Rng) -> u64 {
    match rng.below(8) {
        0 => rng.pick(&[0, 1, 499, 500, 1_999_999, 2_000_000, u64::MAX]),
        1 => rng.next(),
        2 | 3 => 2_000_000 + rng.below(10_000_000),
        _ => 1_000_000_000 + rng.below(2_000_000_000_000),
    }
}

impl Draw for Tao {
    fn draw(rng: &mut Rng, _: &str) -> Tao {
        Tao::new(amount(rng))
    }
}

impl Draw for Alpha {
    fn draw(rng: &mut Rng, _: &str) -> Alpha {
        Alpha::new(amount(rng))
    }
}

impl Draw for bool {
    fn draw(rng: &mut Rng, _: &str) -> bool {
        rng.once_in(2)
    }
}

impl Draw for u8 {
    fn draw(rng: &mut Rng, field: &str) -> u8 {
        match field {
            "ip_type" => rng.pick(&[4, 4, 6, 5]),
            "mechanism" => rng.pick(&[0, 0, 0, 1, 2]),
            _ => rng.next() as u8,
        }
    }
}

impl Draw for u16 {
    fn draw(rng: &mut Rng, field: &str) -> u16 {
        match field {
            "netuid" | "netuids" | "origin_netuid" | "destination_netuid" | "subnets" => {
                if rng.once_in(24) {
                    rng.next() as u16
                } else {
                    rng.pick(&[0, 1, 1, 1, 2, 2, 2, 3, 3, 4])
                }
            }
            "index" => rng.below(2) as u16,
            "uids" | "weights" => rng.below(10) as u16,
            "take" => rng.pick(&[0, 1, 5_000, 11_796, 11_797, u16::MAX]),
            "version" => rng.pick(&[COMMIT_REVEAL_VERSION, COMMIT_REVEAL_VERSION, 0]),
            "max_n" | "target" => rng.below(12) as u16,
            "low" => rng.pick(&[0, 1_638, 20_000]),
            "high" => rng.pick(&[0, 30_000, u16::MAX]),
            _ => rng.next() as u16,
        }
    }
}

impl Draw for u32 {
    fn draw(rng: &mut Rng, field: &str) -> u32 {
        match field {
            "proposal" => rng.below(6) as u32,
            "delay" => rng.pick(&[0, 0, 0, 2]),
            _ => rng.next() as u32,
        }
    }
}

impl Draw for u64 {
    fn draw(rng: &mut Rng, field: &str) -> u64 {
        match field {
            "limit" => match rng.below(4) {
                0 => rng.pick(&[0, 1, u64::MAX]),
                1 => rng.next(),
                _ => 500_000_000 + rng.below(3_000_000_000),
            },
            "version_key" | "version_keys" => 0,
            // Proportions of a hotkey's stake; their sum may exceed one.
            "children" => rng.next() >> rng.below(4),
            "round" => 1 + rng.below(400),
            _ => rng.next(),
        }
    }
}

impl Draw for u128 {
    fn draw(rng: &mut Rng, _: &str) -> u128 {
        if rng.once_in(2) { u128::from(rng.next() as u32) } else { u128::from(rng.next()) << 64 }
    }
}

impl Draw for ParamId {
    fn draw(rng: &mut Rng, _: &str) -> ParamId {
        let all: Vec<&'static Param> = Param::all().collect();
        let param = rng.pick(&all);
        rng.param = Some(param);
        param.id
    }
}

impl Draw for i128 {
    fn draw(rng: &mut Rng, _: &str) -> i128 {
        let Some(param) = rng.param else { return rng.next().into() };
        let span = param.max.saturating_sub(param.min).saturating_add(1);
        match rng.below(8) {
            0 => param.min,
            1 => param.max,
            2 => rng.pick(&[param.min - 1, param.max + 1]),
            3 | 4 => param.min + i128::from(rng.next()) % span,
            _ => param.default,
        }
    }
}

impl<T: Draw> Draw for Option<T> {
    fn draw(rng: &mut Rng, field: &str) -> Option<T> {
        (!rng.once_in(3)).then(|| T::draw(rng, field))
    }
}

impl<T: Draw> Draw for Box<T> {
    fn draw(rng: &mut Rng, field: &str) -> Box<T> {
        Box::new(T::draw(rng, field))
    }
}

impl<T: Draw> Draw for Vec<T> {
    fn draw(rng: &mut Rng, field: &str) -> Vec<T> {
        let length = if rng.once_in(12) { 9 } else { 1 + rng.below(4) };
        (0..length).map(|_| T::draw(rng, field)).collect()
    }
}

impl<T: Draw + Ord> Draw for BTreeSet<T> {
    fn draw(rng: &mut Rng, field: &str) -> BTreeSet<T> {
        Vec::draw(rng, field).into_iter().collect()
    }
}

impl<A: Draw, B: Draw> Draw for (A, B) {
    fn draw(rng: &mut Rng, field: &str) -> (A, B) {
        (A::draw(rng, field), B::draw(rng, field))
    }
}

impl Draw for Hash {
    fn draw(rng: &mut Rng, field: &str) -> Hash {
        match field {
            "new_coldkey_hash" => coldkey_hash(&AccountId::draw(rng, field)),
            "call_hash" => Hash([rng.below(2) as u8; 32]),
            _ => Hash([rng.next() as u8; 32]),
        }
    }
}

impl Draw for Voucher {
    fn draw(rng: &mut Rng, field: &str) -> Voucher {
        Voucher {
            branch: 0,
            total: Tao::draw(rng, field),
            question: Hash::ZERO,
            signature: Signature([0; 64]),
        }
    }
}

/// `dispatch` refuses every Ethereum message. tests/fuzz/contracts.rs tests them instead.
impl Draw for Message {
    fn draw(_: &mut Rng, _: &str) -> Message {
        Message::default()
    }
}

impl Draw for String {
    fn draw(rng: &mut Rng, _: &str) -> String {
        rng.pick(&["", "one", "β", "ω", "φ"]).to_owned()
    }
}

impl Draw for Authority {
    fn draw(rng: &mut Rng, field: &str) -> Authority {
        Authority { id: Draw::draw(rng, field), power: 1 + rng.below(3) }
    }
}

impl Draw for BatchMode {
    fn draw(rng: &mut Rng, _: &str) -> BatchMode {
        rng.pick(&[BatchMode::Stop, BatchMode::All, BatchMode::Force])
    }
}

impl Draw for ProxyType {
    fn draw(rng: &mut Rng, _: &str) -> ProxyType {
        if rng.once_in(2) { ProxyType::Any } else { rng.pick(ProxyType::ALL) }
    }
}

impl Draw for Address {
    fn draw(rng: &mut Rng, _: &str) -> Address {
        Address([rng.next() as u8; 20])
    }
}

impl Draw for ConsensusMode {
    fn draw(rng: &mut Rng, _: &str) -> ConsensusMode {
        rng.pick(&[ConsensusMode::Authority, ConsensusMode::Stake])
    }
}

impl Draw for RootClaimType {
    fn draw(rng: &mut Rng, _: &str) -> RootClaimType {
        match rng.below(3) {
            0 => RootClaimType::Swap,
            1 => RootClaimType::Keep,
            _ => RootClaimType::KeepSubnets { subnets: Draw::draw(rng, "subnets") },
        }
    }
}

impl Draw for Field {
    fn draw(rng: &mut Rng, field: &str) -> Field {
        match rng.below(3) {
            0 => Field::Raw(Draw::draw(rng, field)),
            1 => Field::Hash(Draw::draw(rng, field)),
            _ => Field::ResetBonds,
        }
    }
}

impl Draw for Inner {
    fn draw(rng: &mut Rng, _: &str) -> Inner {
        let ordinary = || Inner::new(draw_call(rng.next()));
        std::iter::repeat_with(ordinary).flatten().next().expect("most calls are ordinary")
    }
}

/// Structs are drawn field by field.
macro_rules! structs {
    ($($name:ident { $($field:ident),* })*) => {$(
        impl Draw for $name {
            fn draw(rng: &mut Rng, _: &str) -> $name {
                $name { $($field: Draw::draw(rng, stringify!($field))),* }
            }
        }
    )*};
}

structs! {
    AxonInfo { version, ip, port, ip_type, protocol }
    PrometheusInfo { version, ip, port, ip_type }
    Reveal { uids, values, salt, version_key }
    Identity { name, url, github_repo, image, discord, description, additional }
    SubnetIdentity {
        subnet_name, github_repo, subnet_contact, subnet_url, discord, description, logo_url, additional
    }
}

/// How a call is drawn.
type DrawCall = fn(&mut Rng) -> Call;

macro_rules! calls {
    ($($call:ident { $($field:ident),* })*) => {
        /// Every call: its name, and how it is drawn.
        pub(crate) const CALLS: &[(&str, DrawCall)] = &[$(
            (stringify!($call), |_dice| Call::$call { $($field: Draw::draw(_dice, stringify!($field))),* })
        ),*];

        /// The name of a call in `CALLS`.
        pub(crate) const fn name(call: &Call) -> &'static str {
            match call { $(Call::$call { .. } => stringify!($call)),* }
        }
    };
}

with_all_calls!(calls);

/// A random call, determined by `seed`.
pub(crate) fn draw_call(seed: u64) -> Call {
    let mut rng = Rng::new(seed);
    let (_, draw) = rng.pick(CALLS);
    draw(&mut rng)
}
