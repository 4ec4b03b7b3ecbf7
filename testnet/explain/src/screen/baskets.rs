//! The texts for baskets. `name` gives the name of an account.

use super::{INDENT, Page, rounded};
use crate::{
    baskets::{Basket, Holding, Shares},
    claim::Claim,
    figures::exact,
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

/// The shares of a coldkey, and the `claim` of them all. Its `command` is given only if it is worth its fee.
pub fn shares(all: &[Shares], claim: Claim, command: &str, name: &dyn Fn(&AccountId) -> String) -> String {
    let mut page = Page::new(false);
    for held in all {
        contents(&mut page, &held.basket, name);
        if held.basket.holdings.iter().any(|holding| holding.netuid != ROOT) {
            page.legend(
                INDENT,
                "the basket's alpha is staked, so it keeps earning even while root gets no dividends",
            );
        }
        let part = percent(held.shares as f64 / held.basket.shares.max(1) as f64);
        step!(page, " own part", "{part} of the shares, worth {} τ", rounded(held.value));

        if held.claim == 0 && held.value >= held.threshold {
            page.step("", "a claim pays nothing yet, because it skips tiny holdings");
        } else if held.claim == 0 {
            step!(
                page,
                "",
                "a claim pays nothing until these shares are worth {} τ",
                rounded(held.threshold)
            );
        } else if held.forfeited > 0 {
            let forfeited = rounded(held.forfeited);
            step!(page, "", "claiming forfeits tiny holdings worth {forfeited} τ, which stay in the basket");
        }
    }
    if claim.proceeds == 0 {
        return page.finish();
    }

    if all.len() > 1 {
        page.line("All baskets");
    }
    let has_waiting = all.iter().any(|held| held.claim > 0 && !held.basket.waiting.is_empty());
    let waiting = if has_waiting { ", plus their part of the pending dividends," } else { "" };
    let sale = format!("these shares{waiting} for {} τ of root stake", rounded(claim.proceeds));
    let fee = exact(claim.fee);
    if claim.is_worthwhile() {
        step!(page, " a claim", "sells {sale}, and costs a fee of {fee} τ: `{command}`");
    } else {
        step!(page, " a claim", "is not worth its fee of {fee} τ yet: it would sell {sale}");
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
