//! `taonet history`: shows how the statistics of a subnet or a neuron changed over the last epochs.
//!
//! Rules:
//! 1. The command starts at the latest epoch and goes back one epoch at a time. It stops early if the node no longer
//!    has the state of an epoch.
//! 2. The history of a neuron follows its hotkey, not its UID. Epochs in which the hotkey had no UID are left out.
//! 3. JSON output gives amounts in base units. CSV output gives them in TAO and alpha, without rounding.
//! 4. Both also say how much alpha became stake (`received`), and how much of `mined` did not (`withheld`).
//!
//! The node keeps no series. For each epoch, `epoch` reads the metagraph as of the block in which the epoch ran, and
//! finds the previous epoch in the state before that block. The names of a `Row` are the JSON keys and the CSV titles.

use super::{
    market_note::{self, MarketNote},
    screens,
    session::Session,
};
use crate::cli::output::{amount, share, table::Table};
use clap::Args;
use serde_json::{Map, Value, json};
use taonet_chain::{AccountId, Code, Event, step::Payment};
use taonet_node::{ApiError, Client, proto};
use taonet_simulator::explain::{
    numbered,
    payout::{Payout, is_received, is_withheld},
};
use taonet_subnets::amount::{Alpha, Tao};

#[derive(Args)]
pub(crate) struct History {
    /// The name or UID of a neuron [default: the whole subnet]
    #[arg(value_name = "NEURON")]
    neuron: Option<String>,
    /// The subnet [default: the neuron's subnet, or the forked or the first subnet]
    #[arg(long, short = 'u')]
    netuid: Option<u16>,
    /// The number of epochs
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..))]
    epochs: u32,
    /// Print CSV
    #[arg(long)]
    csv: bool,
}

#[derive(Clone, Copy)]
enum Cell {
    Count(u64),
    /// A fraction, where 65,535 means 1.
    Share(u32),
    /// An amount in base units, and the symbol of its token.
    Amount(u64, char),
}

/// The values of one epoch, each with the name of its column.
type Row = Vec<(&'static str, Cell)>;

const NEURON_LEGEND: &str = "\
CONSENSUS  the weight that the validators agree to give this neuron
INCENTIVE  the neuron's share of the miners' emissions; MINED is that share in alpha
VTRUST     the fraction of the neuron's weights that the other validators agree with
DIVIDENDS  the neuron's share of the validators' emissions
EMISSION   its recorded rewards as miner and validator; the lowest earner is deregistered first";

const SUBNET_LEGEND: &str = "\
PRICE         the price of one alpha in the pool; POOL_TAO and POOL_ALPHA are the pool's reserves
MOVING_PRICE  a moving average of the price; the subnet with the lowest is deregistered first
MINED         what all miners earned in the epoch
REGISTRATION  the cost of registering a neuron";

/// Prints the history as a table, as CSV or as JSON.
pub(crate) async fn show(session: &Session, wanted: History) -> Result<(), ApiError> {
    let client = &session.client;
    let mut screen = session.output.screen();

    let (netuid, hotkey) = match &wanted.neuron {
        Some(text) => {
            let (netuid, hotkey) = session.names.neuron(client, wanted.netuid, text).await?;
            (netuid, Some(hotkey.to_string()))
        }
        None => (wanted.netuid, None),
    };
    let netuid = session.names.netuid(netuid);
    let now = client.subnet(netuid).await?;

    // Walk backwards from the last epoch, as far as the subnet's registration.
    let mut rows = Vec::new();
    let mut is_cut = false;
    let mut block = now.last_epoch_block;
    for _ in 0..wanted.epochs {
        if block <= now.registered_at {
            break;
        }
        screen.status(&format!(" reading the epoch of block {block}"));
        match epoch(client, netuid, block, hotkey.as_deref()).await {
            Ok((row, earlier)) => {
                if let Some(mut row) = row {
                    if wanted.csv || session.output.json {
                        row.extend(received_and_withheld(session, netuid, block, hotkey.as_deref()).await?);
                    }
                    rows.push(row);
                }
                block = earlier;
            }
            // The node has pruned the state of this epoch, so the history ends here.
            Err(error) if error.code == Code::NotFound && block < now.last_epoch_block => {
                screen.line(format!(
                    "the series begins after block {block}; `taonet up --archive` keeps all epochs"
                ));
                is_cut = true;
                break;
            }
            // A node that has caught up from a snapshot may lack even the last epoch.
            Err(error) if error.code == Code::NotFound => {
                let remedy = "This node's record begins later. Ask another node, or wait for the next epoch.";
                return Err(ApiError { remedy: remedy.into(), ..error });
            }
            Err(error) => return Err(error),
        }
    }
    screen.end_status();
    rows.reverse();

    if rows.is_empty() {
        let with = hotkey.map(|hotkey| format!(" with {}", session.names.of(&hotkey))).unwrap_or_default();
        let next = now.next_epoch_block.unwrap_or(now.height);
        let hint = format!("Check --netuid, or wait for the next epoch: taonet query block {next} --wait");
        return Err(ApiError::not_found(format!("subnet {netuid} has had no epoch{with} yet"), &hint));
    }

    let of = hotkey.as_ref().map(|hotkey| format!("{} on ", session.names.of(hotkey))).unwrap_or_default();
    let legend = if hotkey.is_some() { NEURON_LEGEND } else { SUBNET_LEGEND };
    let is_chosen = |neuron: &proto::Neuron| hotkey.as_ref().is_none_or(|hotkey| *hotkey == neuron.hotkey);
    let withheld = screens::withheld(&client.metagraph(netuid).await?, is_chosen);

    // The note is about amounts in TAO, and the history of a neuron has none.
    let note = if hotkey.is_none() { MarketNote::read(client).await?.about(now.netuid) } else { None };
    market_note::print(note, session.output);

    let epochs: Vec<_> = rows.iter().map(json_object).collect();
    let value =
        json!({ "netuid": netuid, "hotkey": hotkey, "epochs": epochs, "note": note, "is_cut": is_cut });
    if wanted.csv {
        session.output.verbatim(&value, || csv(&rows));
    } else {
        let subnet = numbered(netuid, &now.name);
        session.output.result(&value, || {
            format!("{of}subnet {subnet}, after each epoch\n{}\n{legend}\n{withheld}", table(&rows))
        });
    }
    Ok(())
}

/// Reads the row of the epoch that ran in `block`, for one hotkey or for the whole subnet. There is no row if the
/// hotkey was not registered before that block. Also returns the block of the previous epoch.
async fn epoch(
    client: &Client,
    netuid: u16,
    block: u64,
    hotkey: Option<&str>,
) -> Result<(Option<Row>, u64), ApiError> {
    let proto::Metagraph { subnet, neurons } = client.at(block).metagraph(netuid).await?;
    let earlier = client.at(block - 1).subnet(netuid).await?.last_epoch_block;

    // What each UID mined is in an event of the block, and not in the state.
    let mined = client.raw_block(block).await?.events.into_iter().find_map(|event| match event {
        Event::IncentiveAlphaEmittedToMiners { netuid: of, amounts } if of == netuid => Some(amounts),
        _ => None,
    });
    let mined: Vec<u64> = mined.into_iter().flatten().map(Alpha::units).collect();

    let subnet = subnet.unwrap_or_default();
    let mut row = vec![("epoch", Cell::Count(subnet.epoch_index)), ("block", Cell::Count(block))];
    let Some(hotkey) = hotkey else {
        let pool = subnet.pool.unwrap_or_default();
        row.extend([
            ("price", Cell::Amount(pool.price, 'τ')),
            ("moving_price", Cell::Amount(pool.moving_price, 'τ')),
            ("pool_tao", Cell::Amount(pool.tao, 'τ')),
            ("pool_alpha", Cell::Amount(pool.alpha, 'α')),
            ("mined", Cell::Amount(mined.iter().sum(), 'α')),
            ("neurons", Cell::Count(subnet.neurons.into())),
            ("registration", Cell::Amount(subnet.burn, 'τ')),
        ]);
        return Ok((Some(row), earlier));
    };

    let neuron = neurons.iter().find(|neuron| neuron.hotkey == hotkey && neuron.registered_at < block);
    let row = neuron.map(|neuron| {
        row.extend([
            ("uid", Cell::Count(neuron.uid.into())),
            ("stake", Cell::Amount(neuron.stake, 'α')),
            ("consensus", Cell::Share(neuron.consensus)),
            ("incentive", Cell::Share(screens::incentive(neuron, &subnet.mechanism_split))),
            ("mined", Cell::Amount(mined.get(neuron.uid as usize).copied().unwrap_or(0), 'α')),
            ("vtrust", Cell::Share(neuron.validator_trust)),
            ("dividends", Cell::Share(neuron.dividends)),
            ("emission", Cell::Amount(neuron.emission, 'α')),
        ]);
        row
    });
    Ok((row, earlier))
}

/// The extra columns of CSV and JSON: how much alpha became stake, and how much was withheld. They cover one hotkey, or
/// all of them.
async fn received_and_withheld(
    session: &Session,
    netuid: u16,
    block: u64,
    hotkey: Option<&str>,
) -> Result<Row, ApiError> {
    let payout = payout(session, netuid, block).await?;

    let is_chosen = |account: &&AccountId| hotkey.is_none_or(|hotkey| account.to_string() == hotkey);
    let sum = |counts: fn(Payment) -> bool| {
        let accounts = payout.payments.keys().flatten().filter(is_chosen);
        Cell::Amount(accounts.map(|account| payout.sum(*account, counts)).sum(), 'α')
    };
    Ok(vec![("received", sum(is_received)), ("withheld", sum(is_withheld))])
}

/// What the epoch in `block` has paid.
async fn payout(session: &Session, netuid: u16, block: u64) -> Result<Payout, ApiError> {
    let mut epochs = session.client.read_epochs(netuid, &[block]).await?.unwrap_or_default();
    if let Some(epoch) = epochs.pop().flatten() {
        return Ok(epoch.payout);
    }

    // A node of an earlier release only gives the state from which the payments are computed.
    let payout =
        session.read_at(Some(block - 1), move |state, height| Payout::of_next_block(state, height, netuid));
    Ok(payout.await?.unwrap_or_default())
}

fn json_object(row: &Row) -> Map<String, Value> {
    let number = |cell| match cell {
        Cell::Count(number) | Cell::Amount(number, _) => number,
        Cell::Share(share) => share.into(),
    };
    row.iter().map(|&(name, cell)| (name.to_owned(), number(cell).into())).collect()
}

fn csv(rows: &[Row]) -> String {
    let cell = |&(_, cell): &(&str, Cell)| match cell {
        Cell::Count(number) => number.to_string(),
        Cell::Share(share) => format!("{:.6}", f64::from(share) / f64::from(u16::MAX)),
        Cell::Amount(units, _) => Tao::new(units).to_string(),
    };

    let Some(first) = rows.first() else { return String::new() };
    let titles: Vec<&str> = first.iter().map(|(name, _)| *name).collect();
    let mut text = titles.join(",") + "\n";
    for row in rows {
        let cells: Vec<String> = row.iter().map(cell).collect();
        text += &(cells.join(",") + "\n");
    }
    text
}

fn table(rows: &[Row]) -> Table<'_, Row> {
    let details =
        ["BLOCK", "UID", "NEURONS", "REGISTRATION(τ)", "POOL_ALPHA(α)", "CONSENSUS", "VTRUST", "EMISSION(α)"];
    let mut table = Table::new(rows).uncut().drop_first(&details);
    let Some(first) = rows.first() else { return table };

    // All rows have the same columns, so the first one gives the titles and units.
    for (column, (name, cell)) in first.iter().enumerate() {
        let unit = if let Cell::Amount(_, symbol) = cell { format!("({symbol})") } else { String::new() };
        table = table.number(&(name.to_uppercase() + &unit), |row| match row[column].1 {
            Cell::Count(number) => number.to_string(),
            Cell::Share(value) => share(value),
            Cell::Amount(units, _) => amount(units),
        });
    }
    table
}
