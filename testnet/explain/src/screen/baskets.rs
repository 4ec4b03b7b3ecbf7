//! The texts for baskets. `name` gives the name of an account.

use super::{Page, rounded};
use crate::{
    baskets::{Basket, Holding, Shares},
    percent,
};
use taonet_chain::{AccountId, ledger::subnets::ROOT};

/// All baskets.
pub fn baskets(all: &[Basket], name: &dyn Fn(&AccountId) -> String) -> String {
    let mut page = Page::new(false);
    if all.is_empty() {
        page.line(
            "No root dividends have been paid into a basket yet. Only hotkeys with a UID on root earn them.",
        );
    }

    for basket in all {
        contents(&mut page, basket, name);
        step!(
            page,
            " so far",
            "{} τ deposited, {} τ claimed",
            rounded(basket.deposited),
            rounded(basket.redeemed)
        );
    }
    page.finish()
}

/// The shares of a coldkey. Without any, the text is empty. `claim_command` gives the command that claims from the
/// basket of a hotkey.
pub fn shares(
    all: &[Shares],
    name: &dyn Fn(&AccountId) -> String,
    claim_command: &dyn Fn(&AccountId) -> String,
) -> String {
    let mut page = Page::new(false);
    for held in all {
        contents(&mut page, &held.basket, name);
        let part = percent(held.shares as f64 / held.basket.shares.max(1) as f64);
        step!(page, " own part", "{part} of the shares, worth {} τ", rounded(held.value));

        let command = claim_command(&held.basket.hotkey);
        match held.claim {
            0 => {
                step!(
                    page,
                    " a claim",
                    "pays nothing until these shares are worth {} τ",
                    rounded(held.threshold)
                );
            }
            claim => {
                let waiting = if held.basket.waiting.is_empty() {
                    ""
                } else {
                    ", plus their part of the pending dividends,"
                };
                step!(
                    page,
                    " a claim",
                    "sells these shares{waiting} for {} τ of root stake: `{command}`",
                    rounded(claim)
                );
            }
        }
        if held.claim > 0 && held.forfeited > 0 {
            step!(
                page,
                "",
                "claiming forfeits tiny holdings worth {} τ, which stay in the basket",
                rounded(held.forfeited)
            );
        }
    }
    page.finish()
}

/// Adds the title of a basket, its holdings, and the dividends that wait to enter it.
fn contents(page: &mut Page, basket: &Basket, name: &dyn Fn(&AccountId) -> String) {
    page.line(&format!("Basket of {}, worth {} τ if sold now", name(&basket.hotkey), rounded(basket.value)));

    let holding = |held: &Holding| match held.netuid {
        ROOT => format!("{} τ in cash", rounded(held.alpha)),
        netuid => format!("{} α of subnet {netuid} ({} τ)", rounded(held.alpha), rounded(held.value)),
    };
    page.list_or(" holds", basket.holdings.iter().map(holding), "nothing");
    if !basket.waiting.is_empty() {
        let waiting =
            basket.waiting.iter().map(|(netuid, alpha)| format!("{} α of subnet {netuid}", rounded(*alpha)));
        page.list(" waiting", &Vec::from_iter(waiting));
    }
}
