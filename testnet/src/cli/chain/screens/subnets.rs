//! Formats subnets: their pools, neurons, weights and parameters.
//!
//! `queries.rs` calls the functions that take a node's answer, and `taonet explain` those that take validators' scores.
//! `incentive` and `is_withheld` are shared with other views, such as the explorer, so that all agree.
//!
//! Amounts are in base units, prices in RAO per alpha, and shares in 65,535ths. A subnet has two switches for its
//! emission: `emits` says whether it emits alpha, and `emission_enabled` whether it also gets a share of the new TAO.

use crate::cli::{
    chain::market_note::MarketNote,
    input::names::Names,
    output::{
        amount, compact, grouped, printable, ratio, rounded, share,
        table::{Fields, Table},
        wrap,
    },
};
use taonet_chain::params::Param;
use taonet_node::{proto, roles::MinerScore};
use taonet_simulator::explain::{epoch::pay::why_no_alpha, screen::SLOW_MOVING_PRICE};
use taonet_subnets::neurons::beliefs::BASELINE_LABEL;

pub(crate) fn subnets(answer: &proto::Subnets, _: &Names) -> String {
    let note = MarketNote::of(&answer.subnets);
    // A low moving price means a small share of the new TAO, unless this subnet receives all of it anyway.
    let gets_little_tao =
        |subnet: &proto::Subnet| moving_price_lags(subnet) && note.about(subnet.netuid).is_none();

    // The root network has no emission of its own.
    let emission = |subnet: &proto::Subnet| match (subnet.netuid, subnet.emits, subnet.emission_enabled) {
        (0, ..) => "",
        _ if gets_little_tao(subnet) => "little TAO",
        (_, true, true) => "on",
        (_, true, false) => "alpha only",
        (_, false, _) => "off",
    };

    let table = Table::new(&answer.subnets)
        .number("NETUID", |subnet| subnet.netuid)
        .text("NAME", name)
        .number("PRICE(τ)", |subnet| amount(pool(subnet).price))
        .number("MOVING(τ)", |subnet| amount(pool(subnet).moving_price))
        .number("POOL(τ)", |subnet| compact(pool(subnet).tao))
        .number("POOL(α)", |subnet| compact(pool(subnet).alpha))
        .number("NEURONS", |subnet| format!("{}/{}", subnet.neurons, subnet.max_neurons))
        .number("REGISTER(τ)", |subnet| amount(if subnet.netuid == 0 { 0 } else { subnet.burn }))
        .number("TEMPO", |subnet| subnet.tempo)
        .text("EMISSION", emission)
        .drop_first(&["TEMPO", "POOL(α)", "REGISTER(τ)", "MOVING(τ)"]);

    if answer.subnets.iter().any(gets_little_tao) {
        format!("{table}{}", wrap("little TAO: ", 12, SLOW_MOVING_PRICE))
    } else {
        table.to_string()
    }
}

/// Whether a subnet's moving price is below half of the value towards which it moves: the price, or at most 1 TAO.
fn moving_price_lags(subnet: &proto::Subnet) -> bool {
    let pool = pool(subnet);
    subnet.emits && subnet.emission_enabled && pool.moving_price < pool.price.min(1_000_000_000) / 2
}

fn name(subnet: &proto::Subnet) -> String {
    format!("{} {}", subnet.name, subnet.symbol).trim().to_owned()
}

/// The pool of a subnet. Nodes always send this field.
fn pool(subnet: &proto::Subnet) -> proto::Pool {
    subnet.pool.clone().unwrap_or_default()
}

/// Formats a subnet's pool, emissions and settings, followed by its metagraph.
pub(crate) fn subnet(metagraph: &proto::Metagraph, names: &Names) -> String {
    let Some(subnet) = &metagraph.subnet else { return String::new() };

    let owner = if subnet.owner.is_empty() { "nobody" } else { &subnet.owner };
    let pool = pool(subnet);
    let last = subnet.last_block.unwrap_or_default();
    let price = amount(pool.price);
    let moving_price = amount(pool.moving_price);
    let tao_in = amount(last.tao_in);
    let alpha_in = amount(last.alpha_in);
    let bought = amount(last.bought);
    let alpha_out = amount(last.alpha_out);
    let last_block = format!(
        "the chain added {tao_in} τ and {alpha_in} α to the pool, bought alpha for {bought} τ, and emitted \
         {alpha_out} α for miners, validators and the owner"
    );

    let mut lines = Fields::new(names)
        .add("subnet", format_args!("{} {}", subnet.netuid, name(subnet)))
        .add("owner", owner)
        .add("price", format_args!("{price} τ   (moving {moving_price} τ)"))
        .add("pool", format_args!("{} τ, {} α", amount(pool.tao), amount(pool.alpha)))
        .add("alpha out", format_args!("{} α are outside the pool, mostly as stake", amount(pool.alpha_out)))
        .add_wrapped("last block", &last_block)
        .add("epochs", epochs(subnet))
        .add("registration", format_args!("{} τ", rounded(subnet.burn)))
        .add("neurons", format_args!("{} of {}", subnet.neurons, subnet.max_neurons));

    for reason in why_no_emission(subnet) {
        lines = lines.add("no emission", reason);
    }
    if moving_price_lags(subnet) {
        lines = lines.add_wrapped("moving price", SLOW_MOVING_PRICE);
    }

    format!("{}\n{}", lines.0, self::metagraph(metagraph, names))
}

/// Summarizes a subnet's epochs: how many have run, when the next one is, and how much alpha waits for it.
fn epochs(subnet: &proto::Subnet) -> String {
    let pending = subnet.pending.unwrap_or_default();
    let parts = [pending.miners, pending.validators, pending.root, pending.owner];
    let pending = amount(parts.into_iter().fold(0, u64::saturating_add));
    let next = match subnet.next_epoch_block {
        Some(block) => {
            format!("next at block {} (in {})", grouped(block), block.saturating_sub(subnet.height))
        }
        None => "none scheduled".into(),
    };
    format!("{} run, tempo {}, {next}; {pending} α is waiting to be paid", subnet.epochs, subnet.tempo)
}

/// Lists the reasons why a subnet does not emit. Each reason includes the command that fixes the problem.
pub(crate) fn why_no_emission(subnet: &proto::Subnet) -> Vec<String> {
    let netuid = u16::try_from(subnet.netuid).unwrap_or_default();
    let mut reasons = Vec::from_iter(why_no_alpha(netuid, subnet.started, subnet.emits));
    if !subnet.emission_enabled && netuid != 0 {
        reasons.push(format!(
            "no share of TAO: sudo can run `taonet hparams set emission_enabled true --netuid {netuid}`"
        ));
    }
    reasons
}

const METAGRAPH_LEGEND: &str = "\
VAL marks a validator permit, which a miner with stake can hold too. VTRUST is the share of a validator's weights \
that counted. CONSENSUS is the weight that the validators agreed on for a miner. INCENTIVE and DIVIDENDS are shares \
of the miners' and the validators' emissions. EMISSION covers the whole last epoch. UPDATED counts the blocks since \
the neuron set weights or registered. To see why a neuron earns what it does: taonet explain neuron NAME";

const ROOT_LEGEND: &str = "Root has no epochs: its STAKE is TAO, and its members earn on the other subnets.";

/// Formats the neurons of a subnet as a table, with a legend.
pub(crate) fn metagraph(metagraph: &proto::Metagraph, names: &Names) -> String {
    let height = metagraph.subnet.as_ref().map_or(0, |subnet| subnet.height);
    // For an axon on this computer, show only the port.
    let axon = |axon: &proto::Axon| match axon.ip.as_str() {
        "127.0.0.1" => format!(":{}", axon.port),
        ip if ip.contains(':') => format!("[{ip}]:{}", axon.port),
        ip => format!("{ip}:{}", axon.port),
    };

    let split = metagraph.subnet.as_ref().map_or(&[][..], |subnet| &subnet.mechanism_split);
    let is_root = metagraph.subnet.as_ref().is_some_and(|subnet| subnet.netuid == 0);
    let (stake, legend) = if is_root { ("STAKE(τ)", ROOT_LEGEND) } else { ("STAKE(α)", METAGRAPH_LEGEND) };

    let table = Table::new(&metagraph.neurons)
        .number("UID", |neuron| neuron.uid)
        .address("HOTKEY", names, |neuron| &neuron.hotkey)
        .address("COLDKEY", names, |neuron| &neuron.coldkey)
        .number(stake, |neuron| compact(neuron.stake))
        .text("VAL", |neuron| if neuron.validator_permit { "*" } else { "" })
        .number("VTRUST", |neuron| share(neuron.validator_trust))
        .number("CONSENSUS", |neuron| share(neuron.consensus))
        .number("INCENTIVE", |neuron| share(incentive(neuron, split)))
        .number("DIVIDENDS", |neuron| share(neuron.dividends))
        .number("EMISSION(α)", |neuron| compact(neuron.emission))
        .number("UPDATED", |neuron| height.saturating_sub(neuron.last_update))
        .address("AXON", names, |neuron| neuron.axon.as_ref().map(axon).unwrap_or_default())
        .drop_first(&["AXON", "COLDKEY", "UPDATED", "CONSENSUS", "VTRUST"]);

    let mut text = format!("{table}\n{}", wrap("", 0, legend));
    if split.len() > 1 {
        let note = "INCENTIVE is a weighted mean over the mechanisms. EMISSION is less than the actual rewards, \
                    because each mechanism's share is applied twice, as on mainnet. `taonet explain epoch` shows \
                    the actual rewards.";
        text += &wrap(&format!("{} mechanisms: ", split.len()), 14, note);
    }
    text + &withheld(metagraph, |_| true)
}

/// A note for each chosen neuron whose incentive the chain withheld, because it belongs to the subnet's owner.
pub(crate) fn withheld(metagraph: &proto::Metagraph, is_chosen: impl Fn(&proto::Neuron) -> bool) -> String {
    let note = |neuron: &proto::Neuron| {
        let text = "is the subnet owner's. It did not receive what it mined: the chain withheld that alpha.";
        wrap(&format!("UID {} ", neuron.uid), 2, text)
    };
    metagraph
        .neurons
        .iter()
        .filter(|neuron| is_withheld(metagraph, neuron) && is_chosen(neuron))
        .map(note)
        .collect()
}

/// Whether a neuron has an incentive that it did not receive, because it is the subnet owner's.
pub(crate) fn is_withheld(metagraph: &proto::Metagraph, neuron: &proto::Neuron) -> bool {
    metagraph.subnet.as_ref().is_some_and(|subnet| {
        let is_owners = neuron.coldkey == subnet.owner || neuron.hotkey == subnet.owner_hotkey;
        is_owners && incentive(neuron, &subnet.mechanism_split) > 0
    })
}

/// A neuron's share of the miners' emissions: the mean of its incentives, weighted by each mechanism's part in `split`.
/// 65,535 means 100 %.
pub(crate) fn incentive(neuron: &proto::Neuron, split: &[u32]) -> u32 {
    let parts = neuron.mechanism_incentives.iter().zip(split);
    let parts = parts.map(|(incentive, part)| incentive.saturating_mul(*part)).reduce(u32::saturating_add);
    parts.map_or(neuron.incentive, |sum| sum / u32::from(u16::MAX))
}

/// Formats each validator's weights as shares of their sum.
pub(crate) fn weights((weights, neurons): &(proto::Weights, Vec<proto::Neuron>), names: &Names) -> String {
    let name = |uid: u32| {
        let name = neurons.get(uid as usize).and_then(|neuron| names.get(&neuron.hotkey));
        name.unwrap_or_else(|| uid.to_string())
    };

    let line = |row: &proto::WeightsRow| {
        let total: u64 = row.values.iter().map(|&value| u64::from(value)).sum();
        let part = |(uid, value): (&u32, &u32)| format!("{}:{} ", name(*uid), ratio((*value).into(), total));
        wrap(
            &format!("{} → ", name(row.uid)),
            8,
            &row.uids.iter().zip(&row.values).map(part).collect::<String>(),
        )
    };

    if weights.rows.is_empty() {
        "no weights; `taonet weights commits` lists weights that are not revealed yet".into()
    } else {
        weights.rows.iter().map(line).collect()
    }
}

/// Explains the score of the miner `uid`, and compares it with the best score in `scores`. Returns `None` if no
/// validator has queried the miner.
pub(crate) fn rating(scores: &[(String, MinerScore)], uid: u16) -> Option<String> {
    let scores_of = |uid| scores.iter().map(|(_, miner)| miner).filter(move |miner| miner.uid == uid);
    let mean = |uid| scores_of(uid).map(|miner| miner.score).sum::<f64>() / scores_of(uid).count() as f64;

    // The best result of the last round. If even this is 0, every validator gave 0.
    let last = scores_of(uid).max_by(|a, b| a.last_score.total_cmp(&b.last_score))?;
    let own = mean(uid);
    let best = scores.iter().map(|(_, miner)| mean(miner.uid)).fold(0.0, f64::max);

    let rank = match own {
        _ if own < best => format!(", and the best miner's score is {best:.4}"),
        0.0 => String::new(),
        _ => ", the best of all miners".to_owned(),
    };
    let mut text = format!("Its average score from the validators is now {own:.4}{rank}.");
    if last.last_score == 0.0 {
        text += &format!(" Its last round scored 0: {}.", zero_score_reason(last));
    }
    Some(text)
}

/// Why a miner's last answers scored 0.
fn zero_score_reason(score: &MinerScore) -> String {
    if score.why.contains(BASELINE_LABEL) {
        "its answers were no better than guessing, or than the subnet's simplest method".into()
    } else {
        printable(&score.why)
    }
}

/// Explains why a miner's score is 0. `scores` are the validators' scores of that miner. Returns `None` unless all of
/// them are 0.
pub(crate) fn why_zero(scores: &[(String, MinerScore)]) -> Option<String> {
    let (_, first) = scores.first()?;
    if scores.iter().any(|(_, miner)| miner.score != 0.0) {
        return None;
    }

    Some(match zero_score_reason(first) {
        why if why.is_empty() => "its score is 0".into(),
        why => format!("its score is 0 ({why})"),
    })
}

/// Formats the scores of miners as a table. Each score comes with the name of its validator.
pub(crate) fn scores(scores: &[(String, MinerScore)], names: &Names) -> String {
    let name = |miner: &MinerScore| miner.hotkey.and_then(|hotkey| names.get(&hotkey.to_string()));
    let table = Table::new(scores)
        .uncut()
        .text("MINER", |(_, miner)| name(miner).unwrap_or_else(|| miner.uid.to_string()))
        .text("METHOD", |(_, miner)| printable(&miner.method))
        .text("VALIDATOR", |(validator, _)| validator)
        .number("ROUNDS", |(_, miner)| miner.asked)
        .number("SCORE", |(_, miner)| format!("{:.4}", miner.score))
        .text("LAST ANSWER", |(_, miner)| printable(&miner.why))
        .drop_first(&["ROUNDS", "METHOD"]);

    let has_baseline = scores.iter().any(|(_, miner)| miner.why.contains(BASELINE_LABEL));
    let baseline = if has_baseline {
        "Loss is 0 for a confident right answer, 1 for an empty answer, and 2 for a confident wrong answer.\n\
         A miner must beat the baseline: the loss of the simplest method, or of guessing if that is lower."
    } else {
        ""
    };
    format!(
        "{table}SCORE is an average over the rounds; an honest validator bases its weights on this score.\n{baseline}"
    )
}

/// The readable form of a parameter's value. `text` is the value as a node sends it.
pub(crate) fn parameter_value(name: &str, text: &str) -> String {
    Param::by_name(name).map_or_else(|| text.to_owned(), |param| param.display_shown(text))
}

/// Formats several parameters as a table, or a single parameter in detail.
pub(crate) fn parameters(answer: &proto::Parameters, names: &Names) -> String {
    let shown = |parameter: &proto::Parameter, text: &str| parameter_value(&parameter.name, text);
    let range = |parameter: &proto::Parameter| {
        format!("{}..{}", shown(parameter, &parameter.min), shown(parameter, &parameter.max))
    };
    // A raw number needs its unit beside it. Shares and amounts are formatted with their units already.
    let is_raw = |parameter: &proto::Parameter| {
        shown(parameter, &parameter.max) == parameter.max && !parameter.max.contains('.')
    };

    let [parameter] = answer.parameters.as_slice() else {
        return Table::new(&answer.parameters)
            .uncut()
            .text("NAME", |parameter| &parameter.name)
            .number("VALUE", |parameter| shown(parameter, &parameter.value))
            .number("DEFAULT", |parameter| shown(parameter, &parameter.default_value))
            .text("RANGE", range)
            .text("UNIT", |parameter| if is_raw(parameter) { parameter.unit.as_str() } else { "" })
            .text("SET BY", |parameter| &parameter.who)
            .drop_first(&["RANGE", "DEFAULT"])
            .to_string();
    };

    // The subnet's owner may be limited to a narrower range than root.
    let set_by = match (&parameter.owner_min, &parameter.owner_max) {
        (Some(min), Some(max)) if (min, max) != (&parameter.min, &parameter.max) => {
            format!(
                "{}, from {} to {}; root, in the full range",
                parameter.who,
                shown(parameter, min),
                shown(parameter, max)
            )
        }
        _ => parameter.who.clone(),
    };
    let steps = Param::by_name(&parameter.name).map_or(parameter.unit.as_str(), |param| param.unit.text());
    let (label, unit) = if is_raw(parameter) {
        ("unit", parameter.unit.clone())
    } else if parameter.value.contains('.') {
        ("on the chain", format!("a number with {steps}"))
    } else {
        ("on the chain", format!("{}, in {steps}", parameter.value))
    };

    Fields::new(names)
        .add(
            "parameter",
            format_args!("{} (number {}, {})", parameter.name, parameter.number, parameter.r#type),
        )
        .add("value", shown(parameter, &parameter.value))
        .add(label, unit)
        .add("default", shown(parameter, &parameter.default_value))
        .add("range", range(parameter))
        .add("set by", set_by)
        .add("meaning", &parameter.doc)
        .0
}

pub(crate) fn price(subnet: &proto::Subnet, _: &Names) -> String {
    let pool = pool(subnet);
    let price = amount(pool.price);
    let moving_price = amount(pool.moving_price);
    format!("1 α of subnet {} = {price} τ   (moving {moving_price} τ)", subnet.netuid)
}

pub(crate) fn lock_cost(economy: &proto::Economy, _: &Names) -> String {
    let cost = rounded(economy.lock_cost);
    let block = grouped(economy.height + 1);
    format!("a new subnet costs {cost} τ in block {block}")
}

pub(crate) fn mechanisms(subnet: &proto::Subnet, _: &Names) -> String {
    let rows: Vec<_> = subnet.mechanism_split.iter().enumerate().collect();
    Table::new(&rows).number("MECHANISM", |row| row.0).number("EMISSION", |row| share(*row.1)).to_string()
}

pub(crate) fn subnet_identity(subnet: &proto::Subnet, names: &Names) -> String {
    let lines = Fields::new(names).add("subnet", subnet.netuid);
    match &subnet.identity_json {
        Some(json) => lines.add_texts(json).0,
        None => lines.add("identity", "not set").0,
    }
}
