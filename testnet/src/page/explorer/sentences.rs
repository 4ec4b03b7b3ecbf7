//! Describes a call in one short sentence, such as "Stake 5.0000 τ with val-a on subnet 1".
//!
//! A sentence says what the call asks for, so it is also true of a call that failed. `sentences.txt` lists the
//! templates. If a call has several, the first one whose arguments are all present is used. In a template:
//!
//! - `{amount}` is an argument, by its key in the node's JSON. The key also decides how the value is formatted.
//! - `{traded}` is for an `amount` that is only a limit. It gives what was really traded, or else "up to" the limit.
//! - `{voucher/total}` is a field of an argument.
//! - `{aye?for|against}` chooses between two texts by a boolean argument.

use super::{
    to_subnet,
    view::{Text, link, text},
};
use crate::cli::{
    chain::{
        money_events::{AlphaBurned, AlphaRecycled, StakeAdded, StakeRemoved, sum},
        screens,
    },
    output::{figures, printable, rounded, shorten},
};
use serde_json::Value;
use std::{
    cmp::Reverse,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
};
use taonet_api::proto;
use taonet_chain::{AccountId, ethereum::Address};

const TEMPLATES: &str = include_str!("sentences.txt");

/// The most items of a list that a sentence names.
const MAX_ITEMS: usize = 4;
/// The most characters of a name that a sentence quotes.
const MAX_QUOTED: usize = 100;
const WEI_PER_RAO: u128 = 1_000_000_000;

/// A call as a node reports it.
pub(super) struct ReportedCall<'a> {
    pub(super) name: &'a str,
    pub(super) arguments: &'a Value,
    /// The result of [`traded`], if the call's events are known.
    pub(super) traded: Option<u64>,
    /// Turns an address into a link that shows the account's name.
    pub(super) to_account: &'a dyn Fn(&str) -> Text,
}

impl ReportedCall<'_> {
    /// The sentence, or just the call's name if no template fits its arguments.
    pub(super) fn sentence(&self) -> Text {
        templates(self.name).find_map(|template| self.fill(template)).unwrap_or_else(|| text(self.name))
    }

    fn fill(&self, template: &str) -> Option<Text> {
        let mut sentence = Text::default();

        // After splitting at the braces, literal text and placeholders alternate.
        for (index, part) in template.split(['{', '}']).enumerate() {
            sentence = if index % 2 == 0 { sentence + part } else { sentence + self.placeholder(part)? };
        }
        Some(sentence)
    }

    fn placeholder(&self, path: &str) -> Option<Text> {
        if let Some((key, choices)) = path.split_once('?') {
            let (yes, no) = choices.split_once('|')?;
            return Some(text(if self.arguments[key].as_bool()? { yes } else { no }));
        }

        if path == "traded" {
            return Some(match self.traded {
                Some(units) => self.number("amount", units),
                None => text("up to ") + self.placeholder("amount")?,
            });
        }

        let value = self.arguments.pointer(&format!("/{path}"))?;
        match path {
            "call" => self.inner_call(self.arguments),
            "calls" => list(value.as_array()?, "; ", |call| self.inner_call(call)),
            "uids" => weights(self.arguments),
            "reveal/uids" => weights(&self.arguments["reveal"]),
            "netuid" | "origin_netuid" | "destination_netuid" => subnet(value),
            "netuids" | "type/KeepSubnets/subnets" => list(value.as_array()?, ", ", subnet),
            "take" | "alpha_low" | "alpha_high" => proportion(value),
            "split" => list(value.as_array()?, ", ", proportion),
            "children" => list(value.as_array()?, ", ", |child| self.child(child)),
            "authorities" => list(value.as_array()?, ", ", |seat| Some(self.word(seat["account"].as_str()?))),
            "axon" | "prometheus" => endpoint(value).map(text),
            "limit" | "voucher/total" => Some(tokens(value.as_u64()?, 'τ')),
            "wei" => {
                let wei: u128 = value.as_str()?.parse().ok()?;
                Some(tokens(u64::try_from(wei / WEI_PER_RAO).ok()?, 'τ'))
            }
            "value" => {
                Some(text(screens::parameter_value(self.arguments["param"].as_str()?, value.as_str()?)))
            }
            // Users choose these texts, so they never become links, even if they look like addresses.
            "symbol" | "identity/name" | "identity/subnet_name" => {
                Some(text(format!("“{}”", shorten(&printable(value.as_str()?), MAX_QUOTED, false))))
            }
            _ => match value {
                Value::String(word) => Some(self.word(word)),
                _ => Some(self.number(path, value.as_u64()?)),
            },
        }
    }

    /// Describes a call inside this one, from an object with the keys `call` and `arguments`.
    fn inner_call(&self, inner: &Value) -> Option<Text> {
        let name = inner["call"].as_str()?;
        Some(
            ReportedCall { name, arguments: &inner["arguments"], traded: None, to_account: self.to_account }
                .sentence(),
        )
    }

    /// A child hotkey, from a pair of its share of the stake and its address.
    fn child(&self, pair: &Value) -> Option<Text> {
        Some(percent(pair[0].as_u64()?, u64::MAX) + " to " + self.word(pair[1].as_str()?))
    }

    /// A link if the word is an address, and otherwise the word itself.
    fn word(&self, word: &str) -> Text {
        if word.parse::<AccountId>().is_ok() {
            return (self.to_account)(word);
        }
        match Address::from_hex(word) {
            Some(address) => link(shorten(word, 13, true), format!("account/{}", address.account())),
            None => text(word),
        }
    }

    fn number(&self, key: &str, number: u64) -> Text {
        match screens::argument_unit(self.name, self.arguments, key) {
            Some(unit) => tokens(number, unit),
            None => text(number),
        }
    }
}

/// Whether the sentence of a call says how much it has traded.
pub(super) fn is_trade(call: &str) -> bool {
    templates(call).any(|template| template.contains("{traded}"))
}

/// The amount that a trade has really used, in the unit of its argument `amount`. `None` if it has traded nothing.
pub(super) fn traded(transaction: &proto::ExecutedTransaction) -> Option<u64> {
    let events = &transaction.events;
    let units = match transaction.call.as_str() {
        "add_stake_limit" => sum(events, |purchase: StakeAdded| purchase.tao_in.units()),
        "burn_alpha" => sum(events, |burned: AlphaBurned| burned.amount.units()),
        "recycle_alpha" => sum(events, |recycled: AlphaRecycled| recycled.amount.units()),
        _ => sum(events, |sale: StakeRemoved| sale.alpha_in.saturating_add(sale.fee).units()),
    };
    units.ok().filter(|units| *units > 0)
}

fn templates(call: &str) -> impl Iterator<Item = &'static str> {
    TEMPLATES.lines().filter_map(move |line| line.strip_prefix(call)?.strip_prefix(": "))
}

fn subnet(netuid: &Value) -> Option<Text> {
    netuid.as_u64().map(to_subnet)
}

fn tokens(rao: u64, unit: char) -> Text {
    let number = rounded(rao);
    text(format!("{number}\u{a0}{unit}"))
}

fn percent(part: u64, whole: u64) -> Text {
    text(figures::percent(figures::ratio(part, whole)).replace(' ', "\u{a0}"))
}

/// A value that the chain stores as a fraction of 65,535.
fn proportion(value: &Value) -> Option<Text> {
    Some(percent(value.as_u64()?, u16::MAX.into()))
}

/// The highest weights as shares of their sum, from an object with the keys `uids` and `values`.
fn weights(row: &Value) -> Option<Text> {
    let values = row["values"].as_array()?.iter().filter_map(Value::as_u64);
    let total = values.clone().sum();

    let mut weights = Vec::from_iter(values.zip(row["uids"].as_array()?));
    weights.sort_by_key(|(weight, _)| Reverse(*weight));
    list(&weights, ", ", |(weight, uid)| Some(percent(*weight, total) + " to UID\u{a0}" + text(uid)))
}

/// The IP address and port of an axon. The node sends the address as a number if it fits into 64 bits.
fn endpoint(info: &Value) -> Option<SocketAddr> {
    let ip: IpAddr = match info["ip"].as_u64() {
        Some(bits) if info["ip_type"] == 4 => Ipv4Addr::from_bits(bits.try_into().ok()?).into(),
        Some(bits) => Ipv6Addr::from_bits(bits.into()).into(),
        None => info["ip"].as_str()?.parse().ok()?,
    };
    Some(SocketAddr::new(ip, info["port"].as_u64()?.try_into().ok()?))
}

/// Names the first [`MAX_ITEMS`] items and counts the rest.
fn list<T>(items: &[T], separator: &str, describe: impl Fn(&T) -> Option<Text>) -> Option<Text> {
    let Some((first, others)) = items.split_first() else { return Some(text("none")) };

    let mut all = describe(first)?;
    for item in others.iter().take(MAX_ITEMS - 1) {
        all = all + separator + describe(item)?;
    }
    if items.len() > MAX_ITEMS {
        all = all + separator + text(format!("and {} more", items.len() - MAX_ITEMS));
    }
    Some(all)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use taonet_chain::{Call, Keypair};

    /// The sentence as plain text. Every account is called ann.
    fn sentence(name: &str, arguments: &Value) -> String {
        let spans =
            json!(ReportedCall { name, arguments, traded: None, to_account: &|_| text("ann") }.sentence());
        let texts = spans.as_array().into_iter().flatten().filter_map(|span| span["text"].as_str());
        String::from_iter(texts).replace('\u{a0}', " ")
    }

    #[test]
    fn every_call_has_a_sentence() {
        for call in Call::one_of_each() {
            let arguments = taonet_node::substrate::arguments(&call);
            let name = call.name();
            assert_ne!(sentence(name, &arguments), name, "add a template for {arguments} to sentences.txt");
        }
    }

    #[test]
    fn arguments_are_readable() {
        let ann = Keypair::from_uri("//ann").expect("a valid URI").account();
        let unstake = |netuid: u16| json!({ "hotkey": ann, "netuid": netuid, "amount": 1_234_500_001 });
        let axon =
            |ip: Value, kind: u8| json!({ "netuid": 1, "axon": { "ip": ip, "ip_type": kind, "port": 80 } });
        let vote = json!({ "call": "vote", "arguments": { "proposal": 2, "aye": false } });

        for (name, arguments, expected) in [
            ("remove_stake", unstake(1), "Unstake up to 1.2345 α from ann on subnet 1"),
            ("remove_stake", unstake(0), "Unstake up to 1.2345 τ from ann on root"),
            ("transfer", json!({ "to": ann, "amount": 500 }), "Send 0.0000005 τ to ann"),
            ("serve_axon", axon(json!(2_130_706_433), 4), "Serve an axon at 127.0.0.1:80 on subnet 1"),
            ("serve_axon", axon(json!(1), 6), "Serve an axon at [::1]:80 on subnet 1"),
            ("serve_axon", axon(json!("fd00::2"), 6), "Serve an axon at [fd00::2]:80 on subnet 1"),
            ("increase_take", json!({ "hotkey": ann, "take": 11_796 }), "Raise the take of ann to 18.00 %"),
            ("set_guardian", json!({ "guardian": ann }), "Make ann the guardian"),
            ("set_guardian", json!({ "guardian": null }), "Remove the guardian"),
            (
                "set_weights",
                json!({ "netuid": 1, "uids": [1, 2, 3, 4, 5], "values": [0, 1, 2, 3, 4] }),
                "Set weights on subnet 1: 40.00 % to UID 5, 30.00 % to UID 4, 20.00 % to UID 3, 10.00 % to UID 2, \
                 and 1 more",
            ),
            (
                "proxy",
                json!({ "real": ann, "call": "batch", "arguments": { "calls": [vote] } }),
                "As a proxy of ann: Run a batch: Vote against proposal 2",
            ),
            (
                "set_identity",
                json!({ "identity": { "name": ann } }),
                format!("Set the coldkey’s identity, with the name “{ann}”").as_str(),
            ),
        ] {
            assert_eq!(sentence(name, &arguments), expected);
        }
    }
}
