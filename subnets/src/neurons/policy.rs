//! Policies: how a validator, miner or trader deviates from the standard behavior.
//!
//! | role | syntax | behavior |
//! |---|---|---|
//! | validator | `honest` | weights each miner by the miner's average score |
//! | | `noisy` | uses the scores of the last round instead of averages |
//! | | `lazy:3` | queries miners only every third tempo, and repeats its weights in between |
//! | | `late:1` | sets the weights that it computed one epoch ago |
//! | | `copier` | queries no miners; sets the stake-weighted mean of the other validators' weights |
//! | | `cabal:a,b` | queries no miners; gives all weight to the neurons `a` and `b` |
//! | | `self` | queries no miners; gives all weight to itself |
//! | | `withhold:50` | gives half of its weight to the subnet's owner, whose incentive is withheld |
//! | | `pays:8` | queries miners as a paying customer in every eighth round |
//! | miner | `two-opt` | answers with this method of its task |
//! | | `drift:100=sweep` | switches to the method `sweep` at block 100; may occur several times |
//! | | `slow:900` | takes 900 milliseconds per answer, which may be too late |
//! | | `skips:4` | skips every fourth question |
//! | | `price:0.002` | sells an answer for this much TAO instead of 0.001 |
//! | | `customers:sweep` | uses the method `sweep` for paying customers, but not for validators |
//! | trader | `whale:2000@100..200` | buys alpha for 2,000 TAO at block 100 and sells it at block 200 |
//! | all | `offline:100..200` | does nothing from block 100 to block 199; `offline` alone means all blocks |
//!
//! Rules:
//! 1. Parts are combined with `+`: `late:1+withhold:20+offline:300..340`. Each part except `drift` may occur only once.
//!    A validator has at most one of `honest`, `noisy`, `copier`, `cabal` and `self`.
//! 2. A policy is plain data without randomness, so simulations and real processes can use the same policies.
//! 3. A *cabal* is a group of neurons that favor each other. The type parameter `K` identifies a member of the cabal.
//!    `K` is a name in a written policy, and a hotkey at run time.

use std::{collections::BTreeSet, fmt, ops::Range, str::FromStr};

use super::Hotkey;
use crate::{Error, amount::Tao, values};

/// The maximum length of a method's name.
const MAX_METHOD: usize = 64;

/// A range of blocks.
type Blocks = Range<u64>;

/// Reads `100..200`, `100..` or `..200`.
fn read_range(text: &str) -> Option<Blocks> {
    let (from, until) = text.split_once("..")?;
    let end =
        |text: &str, open: u64| if text.trim().is_empty() { Some(open) } else { values::count(text).ok() };
    let range = end(from, 0)?..end(until, u64::MAX)?;
    (!range.is_empty()).then_some(range)
}

/// Writes `100..200`, or `100..` without an end.
fn write_range(range: &Blocks) -> String {
    let end = if range.end == u64::MAX { String::new() } else { range.end.to_string() };
    format!("{}..{end}", range.start)
}

/// How a validator derives its weights from what it knows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Policy<K = Hotkey> {
    /// The source of the validator's weights.
    pub report: WeightSource<K>,
    /// The number of tempos between two rounds in which the validator queries the miners. The default, 0, means five
    /// rounds per tempo.
    pub lazy: u64,
    /// The number of epochs by which the validator delays its weights.
    pub late: u64,
    /// The percentage of its weight that the validator gives to the subnet's owner.
    pub withheld: u8,
    /// If this is `n`, the validator queries the miners as a paying customer in every `n`-th round; 0 means never.
    pub pays: u64,
    /// The blocks during which the validator does nothing.
    pub offline: Option<Blocks>,
}

/// The source of a validator's weights.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum WeightSource<K = Hotkey> {
    /// The average score of every miner.
    #[default]
    Honest,
    /// The score of every miner in its last round.
    LastRound,
    /// The stake-weighted mean of the other validators' current weights. With commit-reveal, those weights are at least
    /// one epoch old.
    Copied,
    /// All weight goes to these neurons.
    Members(BTreeSet<K>),
    /// All weight goes to the validator itself. Yuma ignores such a weight.
    Itself,
}

impl<K> Default for Policy<K> {
    fn default() -> Policy<K> {
        Policy { report: WeightSource::Honest, lazy: 0, late: 0, withheld: 0, pays: 0, offline: None }
    }
}

impl<K> Policy<K> {
    /// The standard behavior.
    pub fn honest() -> Policy<K> {
        Policy::default()
    }

    /// The standard behavior with the given source of weights.
    pub fn reporting(report: WeightSource<K>) -> Policy<K> {
        Policy { report, ..Policy::default() }
    }

    /// Whether the validator queries miners.
    pub fn asks(&self) -> bool {
        matches!(self.report, WeightSource::Honest | WeightSource::LastRound)
    }

    /// Whether the validator asks as a paying customer in this round. Rounds are counted from 1.
    pub fn pays_in(&self, round: u64) -> bool {
        self.pays > 0 && round.is_multiple_of(self.pays)
    }

    /// Whether the validator needs the weights of other validators.
    pub fn reads_others(&self) -> bool {
        matches!(self.report, WeightSource::Copied)
    }

    /// Whether the validator does nothing at this height.
    pub fn is_offline(&self, height: u64) -> bool {
        self.offline.as_ref().is_some_and(|blocks| blocks.contains(&height))
    }

    /// Applies `key` to each member of a cabal, for example to turn names into hotkeys. Stops at the first
    /// error.
    pub fn try_map<L: Ord, E>(self, key: impl Fn(K) -> Result<L, E>) -> Result<Policy<L>, E> {
        let report = match self.report {
            WeightSource::Honest => WeightSource::Honest,
            WeightSource::LastRound => WeightSource::LastRound,
            WeightSource::Copied => WeightSource::Copied,
            WeightSource::Members(members) => {
                WeightSource::Members(members.into_iter().map(key).collect::<Result<_, E>>()?)
            }
            WeightSource::Itself => WeightSource::Itself,
        };

        let Policy { lazy, late, withheld, pays, offline, .. } = self;
        Ok(Policy { report, lazy, late, withheld, pays, offline })
    }
}

/// A miner's switch to `method` at the block `from`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub struct MethodChange {
    pub from: u64,
    pub method: String,
}

/// How a miner answers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MinerPolicy {
    /// The miner's initial method. An empty name selects the task's default method.
    pub method: String,
    /// The miner's later methods, by ascending block.
    pub drift: Vec<MethodChange>,
    /// The time that the miner takes for each answer, in milliseconds.
    pub slow_ms: u64,
    /// If this is `n`, the miner skips every `n`-th question; 0 means that it skips none.
    pub skips: u64,
    /// The price of an answer, if it differs from the default price.
    pub price: Option<Tao>,
    /// The miner's method for paying customers, if it differs from the method for validators.
    pub customers: Option<String>,
    /// The blocks during which the miner does nothing.
    pub offline: Option<Blocks>,
}

impl MinerPolicy {
    /// The standard behavior, using the given method.
    pub fn by(method: impl Into<String>) -> MinerPolicy {
        MinerPolicy { method: method.into(), ..MinerPolicy::default() }
    }

    /// The method at this height.
    pub fn method_at(&self, height: u64) -> &str {
        let later = self.drift.iter().rev().find(|change| change.from <= height);
        later.map_or(&self.method, |change| &change.method)
    }

    /// The method for a paying customer at this height.
    pub fn customers_at(&self, height: u64) -> &str {
        self.customers.as_deref().unwrap_or_else(|| self.method_at(height))
    }

    /// All methods that the miner ever uses.
    pub fn methods(&self) -> impl Iterator<Item = &str> {
        let later = self.drift.iter().map(|change| &change.method);
        [&self.method].into_iter().chain(later).chain(&self.customers).map(String::as_str)
    }

    /// Whether the miner answers a question within `timeout_ms`. `question` is the question's sequence number, starting
    /// at 1.
    pub fn answers(&self, question: u64, timeout_ms: u64) -> bool {
        let skipped = self.skips > 0 && question.is_multiple_of(self.skips);
        !skipped && self.slow_ms <= timeout_ms
    }

    /// Whether the miner does nothing at this height.
    pub fn is_offline(&self, height: u64) -> bool {
        self.offline.as_ref().is_some_and(|blocks| blocks.contains(&height))
    }
}

/// A trader buys alpha of a subnet at one block and sells it at another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TraderPolicy {
    /// The RAO that the trader spends on alpha.
    pub rao: u64,
    /// The block after which the trader buys.
    pub buys_at: u64,
    /// The block after which the trader sells everything; `None` if the trader never sells.
    pub sells_at: Option<u64>,
}

/// The actions of a trader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TraderAction {
    /// Buy alpha for this many RAO.
    Buy(u64),
    /// Sell this much alpha.
    Sell(u64),
}

impl TraderPolicy {
    /// Returns the trade to make after the block at `height`, if any. `alpha` is the trader's current stake on the
    /// subnet, in base units.
    pub fn committed(&self, height: u64, alpha: u64) -> Option<TraderAction> {
        if height == self.buys_at {
            return Some(TraderAction::Buy(self.rao));
        }
        let sells = self.sells_at == Some(height) && alpha > 0;
        sells.then_some(TraderAction::Sell(alpha))
    }
}

fn unknown(part: &str, known: &str) -> Error {
    Error::Parse(format!("unknown policy `{part}`; use {known}"))
}

fn invalid(part: &str, example: &str) -> Error {
    Error::Parse(format!("invalid policy `{part}`; expected something like `{example}`"))
}

/// A part of a policy: `late:1` has the name `late` and the value `1`.
struct Part<'a> {
    text: &'a str,
    name: &'a str,
    value: Option<&'a str>,
}

/// Splits a policy at each `+`.
fn parts(text: &str) -> impl Iterator<Item = Part<'_>> {
    text.split('+').map(str::trim).map(|text| match text.split_once(':') {
        Some((name, value)) => Part { text, name: name.trim(), value: Some(value.trim()) },
        None => Part { text, name: text, value: None },
    })
}

impl Part<'_> {
    /// Sets a field. Fails if `value` is `None` or the default of its type. Also fails if an earlier part has already
    /// set the field. The error for an invalid value shows `example`.
    ///
    /// For a field that is an `Option`, a valid `value` is thus `Some(Some(_))`.
    fn set<T: Default + PartialEq>(
        &self,
        field: &mut T,
        value: Option<T>,
        example: &str,
    ) -> Result<(), Error> {
        let unset = T::default();
        let value = value.filter(|value| *value != unset);
        let value = value.ok_or_else(|| invalid(self.text, example))?;

        if *field != unset {
            let error = format!(
                "`{}` repeats or contradicts an earlier part of the policy; remove one \
                                 of them",
                self.text
            );
            return Err(Error::Parse(error));
        }

        *field = value;
        Ok(())
    }

    fn number(&self) -> Option<u64> {
        values::count(self.value?).ok()
    }

    fn set_offline(&self, field: &mut Option<Blocks>) -> Result<(), Error> {
        let blocks = self.value.map_or(Some(0..u64::MAX), read_range);
        self.set(field, blocks.map(Some), "offline:100..200")
    }
}

/// Writes a part for each number that is not 0, and then the part `offline`.
fn write_parts(f: &mut fmt::Formatter<'_>, numbers: &[(&str, u64)], offline: &Option<Blocks>) -> fmt::Result {
    for (name, number) in numbers.iter().filter(|(_, number)| *number != 0) {
        write!(f, "+{name}:{number}")?;
    }
    if let Some(blocks) = offline {
        write!(f, "+offline:{}", write_range(blocks))?;
    }
    Ok(())
}

/// The sources of weights by name, except `cabal`, which takes a list of members.
const SOURCES: [(&str, WeightSource<String>); 4] = [
    ("honest", WeightSource::Honest),
    ("noisy", WeightSource::LastRound),
    ("copier", WeightSource::Copied),
    ("self", WeightSource::Itself),
];

impl FromStr for Policy<String> {
    type Err = Error;

    fn from_str(text: &str) -> Result<Policy<String>, Error> {
        const KNOWN: &str = "honest, noisy, copier, cabal:NAME,NAME, self, lazy:TEMPOS, late:EPOCHS, \
            withhold:PERCENT, pays:ROUNDS, offline:FROM..UNTIL";
        let mut policy = Policy::default();
        let mut report = None;

        for part in parts(text) {
            match part.name.to_ascii_lowercase().as_str() {
                "lazy" => part.set(&mut policy.lazy, part.number(), "lazy:3")?,
                "late" => part.set(&mut policy.late, part.number(), "late:1")?,
                "pays" => part.set(&mut policy.pays, part.number(), "pays:8")?,
                "withhold" => {
                    let percent = part.value.and_then(|text| values::count(text.trim_end_matches('%')).ok());
                    let percent = percent.filter(|percent| *percent <= 100);
                    part.set(&mut policy.withheld, percent, "withhold:50")?;
                }
                "offline" => part.set_offline(&mut policy.offline)?,
                "cabal" => {
                    let names = values::list(part.value.unwrap_or_default()).map(str::to_owned);
                    let members: BTreeSet<String> = names.collect();
                    if members.contains("") {
                        return Err(invalid(part.text, "cabal:alice,bob"));
                    }
                    part.set(&mut report, Some(Some(WeightSource::Members(members))), "cabal:alice,bob")?;
                }
                name => {
                    let known = SOURCES.into_iter().find(|(known, _)| *known == name);
                    let (_, known) = known.ok_or_else(|| unknown(part.text, KNOWN))?;
                    if part.value.is_some() {
                        return Err(invalid(part.text, name));
                    }
                    part.set(&mut report, Some(Some(known)), name)?;
                }
            }
        }

        policy.report = report.unwrap_or_default();
        Ok(policy)
    }
}

impl fmt::Display for Policy<String> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.report {
            WeightSource::Members(members) => {
                write!(f, "cabal:{}", members.iter().map(String::as_str).collect::<Vec<_>>().join(","))?;
            }
            report => {
                let name = SOURCES.iter().find(|(_, known)| known == report).map_or("", |(name, _)| name);
                f.write_str(name)?;
            }
        }

        let numbers = [
            ("lazy", self.lazy),
            ("late", self.late),
            ("withhold", self.withheld.into()),
            ("pays", self.pays),
        ];
        write_parts(f, &numbers, &self.offline)
    }
}

impl FromStr for MinerPolicy {
    type Err = Error;

    fn from_str(text: &str) -> Result<MinerPolicy, Error> {
        const KNOWN: &str = "the name of a method, drift:BLOCK=METHOD, slow:MS, skips:N, price:TAO, \
            customers:METHOD, offline:FROM..UNTIL";
        let mut policy = MinerPolicy::default();
        for part in parts(text) {
            // A word without a value may be a subnet's own method, whose case counts.
            let name =
                if part.value.is_some() { part.name.to_ascii_lowercase() } else { part.name.to_owned() };
            match name.as_str() {
                "drift" => {
                    let change = part.value.and_then(MethodChange::parse);
                    policy.drift.push(change.ok_or_else(|| invalid(part.text, "drift:100=sweep"))?);
                }
                "slow" => {
                    let millis = part.value.and_then(|text| values::millis(text, Some(1)).ok());
                    part.set(&mut policy.slow_ms, millis, "slow:900")?;
                }
                "skips" => part.set(&mut policy.skips, part.number(), "skips:4")?,
                "offline" => part.set_offline(&mut policy.offline)?,
                "price" => {
                    let price =
                        part.value.and_then(|text| text.parse().ok()).filter(|price: &Tao| !price.is_zero());
                    part.set(&mut policy.price, price.map(Some), "price:0.002")?;
                }
                "customers" => {
                    let method = part.value.filter(|method| is_method(method)).map(str::to_owned);
                    part.set(&mut policy.customers, method.map(Some), "customers:sweep")?;
                }
                "honest" if part.value.is_none() => {}
                method if part.value.is_none() && is_method(method) => {
                    part.set(&mut policy.method, Some(method.to_owned()), method)?;
                }
                _ => return Err(unknown(part.text, KNOWN)),
            }
        }

        policy.drift.sort_by_key(|change| change.from);
        Ok(policy)
    }
}

impl MethodChange {
    /// Reads `100=sweep`.
    fn parse(text: &str) -> Option<MethodChange> {
        let (from, method) = text.split_once('=')?;
        let method = method.trim();
        if !is_method(method) {
            return None;
        }
        Some(MethodChange { from: values::count(from).ok()?, method: method.to_owned() })
    }
}

/// Whether a text can be the name of a method.
fn is_method(name: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    !name.is_empty() && name.len() <= MAX_METHOD && name.bytes().all(is_plain)
}

/// Writes `honest` in place of an empty method.
impl fmt::Display for MinerPolicy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.method.is_empty() { "honest" } else { &self.method })?;
        for MethodChange { from, method } in &self.drift {
            write!(f, "+drift:{from}={method}")?;
        }
        if let Some(price) = self.price {
            write!(f, "+price:{price}")?;
        }
        if let Some(method) = &self.customers {
            write!(f, "+customers:{method}")?;
        }
        write_parts(f, &[("slow", self.slow_ms), ("skips", self.skips)], &self.offline)
    }
}

impl FromStr for TraderPolicy {
    type Err = Error;

    fn from_str(text: &str) -> Result<TraderPolicy, Error> {
        let read = || {
            let lower = text.trim().to_ascii_lowercase();
            let (tao, when) = lower.strip_prefix("whale:")?.split_once('@')?;
            let rao = tao.trim().parse::<Tao>().ok()?.units();

            // A single block, as in `whale:2000@100`, means that the trader never sells.
            let Range { start, end } = if when.contains("..") {
                read_range(when)?
            } else {
                values::count::<u64>(when).ok()?..u64::MAX
            };
            Some(TraderPolicy { rao, buys_at: start, sells_at: (end != u64::MAX).then_some(end) })
        };
        read().ok_or_else(|| invalid(text, "whale:2000@100..200"))
    }
}

impl fmt::Display for TraderPolicy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let blocks = write_range(&(self.buys_at..self.sells_at.unwrap_or(u64::MAX)));
        let tao = Tao::new(self.rao).to_string();
        write!(f, "whale:{}@{blocks}", tao.trim_end_matches('0').trim_end_matches('.'))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn policy(text: &str) -> Policy<String> {
        text.parse().unwrap_or_else(|error| panic!("{text}: {error}"))
    }

    #[test]
    fn text_round_trips() {
        for text in [
            "honest",
            "noisy+lazy:3",
            "copier+late:2",
            "cabal:a,b+withhold:50+offline:10..20",
            "self+offline:7..",
            "honest+lazy:1+late:1+withhold:100+offline:0..",
        ] {
            assert_eq!(policy(text).to_string(), text);
        }
        for text in
            ["honest", "two-opt", "sweep+drift:10=or-opt+drift:20=sweep+slow:900+skips:4+offline:1..9"]
        {
            assert_eq!(text.parse::<MinerPolicy>().map(|policy| policy.to_string()).as_deref(), Ok(text));
        }
        for text in ["whale:2000@100..200", "whale:0.5@3.."] {
            assert_eq!(text.parse::<TraderPolicy>().map(|policy| policy.to_string()).as_deref(), Ok(text));
        }
        assert_eq!(policy("offline").offline, Some(0..u64::MAX));
        assert_eq!(policy(" late:1 + noisy "), policy("noisy+late:1"), "the order does not matter");
    }

    #[test]
    fn invalid_texts_are_rejected_with_a_valid_example() {
        let table = [
            ("honset", "unknown policy `honset`; use honest, noisy,"),
            ("lazy", "expected something like `lazy:3`"),
            ("late:0", "expected something like `late:1`"),
            ("withhold:101", "expected something like `withhold:50`"),
            ("offline:9..3", "expected something like `offline:100..200`"),
            ("cabal:", "expected something like `cabal:alice,bob`"),
            ("honest+copier", "`copier` repeats or contradicts an earlier part"),
            ("late:1+late:2", "`late:2` repeats or contradicts an earlier part"),
            ("honest:1", "invalid policy `honest:1`; expected something like `honest`"),
            ("", "unknown policy ``"),
        ];
        for (text, says) in table {
            let error = text.parse::<Policy<String>>().expect_err(text).to_string();
            assert!(error.contains(says), "{text}: {error}");
        }
        for text in ["a+b", "drift:x", "drift:1=", "slow:-1", "bad method", "two-opt:3"] {
            assert!(text.parse::<MinerPolicy>().is_err(), "{text}");
        }
        for text in ["whale", "whale:1", "whale:x@1", "whale:1@5..2"] {
            assert!(text.parse::<TraderPolicy>().is_err(), "{text}");
        }
    }

    #[test]
    fn miners_change_their_method_and_skip_questions() {
        let miner: MinerPolicy =
            "sweep+drift:20=or-opt+drift:10=greedy+slow:700+skips:3".parse().expect("a policy");
        let methods: Vec<&str> = [0, 9, 10, 19, 20, 99].map(|height| miner.method_at(height)).into();
        assert_eq!(methods, ["sweep", "sweep", "greedy", "greedy", "or-opt", "or-opt"]);
        let answered: Vec<bool> = (1..=6).map(|question| miner.answers(question, 700)).collect();
        assert_eq!(answered, [true, true, false, true, true, false]);
        assert!(!miner.answers(1, 699), "the answer takes longer than the timeout");
    }

    #[test]
    fn a_whale_buys_once_and_sells_everything_once() {
        let whale: TraderPolicy = "whale:2@5..8".parse().expect("a policy");
        let acts = (0..12).map(|height| whale.committed(height, height));
        let acts: Vec<(usize, TraderAction)> =
            acts.enumerate().filter_map(|(height, act)| Some((height, act?))).collect();
        assert_eq!(acts, [(5, TraderAction::Buy(2_000_000_000)), (8, TraderAction::Sell(8))]);
        assert_eq!(whale.committed(8, 0), None, "the trader has no alpha to sell");
    }

    fn miner(text: &str) -> MinerPolicy {
        text.parse().unwrap_or_else(|error| panic!("{text}: {error}"))
    }

    #[test]
    fn a_range_has_at_least_one_block_and_excludes_its_end() {
        assert_eq!(
            ["5..6", "5..5", "..1", "5", "x..6", "5..x"].map(read_range),
            [Some(5..6), None, Some(0..1), None, None, None]
        );
        for (height, is_offline) in [(4, false), (5, true), (6, false)] {
            assert_eq!(policy("offline:5..6").is_offline(height), is_offline, "block {height}");
            assert_eq!(miner("offline:5..6").is_offline(height), is_offline, "block {height}");
        }
    }

    #[test]
    fn a_validator_pays_in_every_nth_round() {
        assert_eq!([1, 2, 3, 4].map(|round| policy("pays:2").pays_in(round)), [false, true, false, true]);
        assert!(policy("pays:1").pays_in(1));
    }

    #[test]
    fn by_default_no_round_is_paid_and_no_question_is_skipped() {
        for number in [0, 1] {
            assert!(!policy("honest").pays_in(number));
            assert!(miner("honest").answers(number, 0));
        }
    }

    #[test]
    fn the_name_of_a_method_has_1_to_64_plain_characters() {
        let table = [
            ("", false),
            ("a", true),
            ("A-1_.", true),
            ("a/b", false),
            (&"a".repeat(64), true),
            (&"a".repeat(65), false),
        ];
        for (name, is_valid) in table {
            for text in [name.to_owned(), format!("customers:{name}"), format!("drift:1={name}")] {
                assert_eq!(text.parse::<MinerPolicy>().is_ok(), is_valid, "{text}");
            }
        }
    }

    #[test]
    fn the_case_counts_only_in_the_name_of_a_method() {
        assert_eq!(miner("Sweep+SLOW:5"), MinerPolicy { slow_ms: 5, ..MinerPolicy::by("Sweep") });
    }

    #[test]
    fn honest_names_no_method_and_takes_no_value() {
        assert_eq!(miner("honest"), MinerPolicy::default());
        assert!("honest:1".parse::<MinerPolicy>().is_err());
    }

    #[test]
    fn a_price_is_at_least_one_rao() {
        assert_eq!(miner("price:1 RAO").price, Some(Tao::new(1)));
        assert_eq!("price:0".parse::<MinerPolicy>(), Err(invalid("price:0", "price:0.002")));
    }

    #[test]
    fn no_part_except_drift_may_occur_twice() {
        for part in ["slow:1", "skips:1", "price:1", "customers:a", "offline"] {
            assert_ne!(miner(part), MinerPolicy::default());
            assert!(format!("{part}+{part}").parse::<MinerPolicy>().is_err(), "{part}");
        }
        for part in ["lazy:1", "pays:1", "withhold:1", "cabal:a", "offline"] {
            assert_ne!(policy(part), Policy::default());
            assert!(format!("{part}+{part}").parse::<Policy<String>>().is_err(), "{part}");
        }
    }

    #[test]
    fn a_whale_without_a_last_block_never_sells() {
        for text in ["whale:1@5", "whale:1@5.."] {
            assert_eq!(text.parse(), Ok(TraderPolicy { rao: 1_000_000_000, buys_at: 5, sells_at: None }));
        }
    }
}
