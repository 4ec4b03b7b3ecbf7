//! The texts for baskets. `name` gives the name of an account.

use super::{Page, exact};
use crate::explain::{
    amount,
    baskets::{Basket, Holding, Shares},
    percent,
};
use taonet_chain::{AccountId, ledger::subnets::ROOT};

/// All baskets.
pub fn baskets(all: &[Basket], name: &dyn Fn(&AccountId) -> String) -> String {
    let mut page = Page::new(false);
    if all.is_empty() {
        page.line("No root dividend has entered a basket yet. Only hotkeys with a UID on root get any.");
    }
    for basket in all {
        contents(&mut page, basket, name);
        step!(
            page,
            " so far",
            "{} τ came in, and claims paid {} τ",
            amount(basket.deposited),
            amount(basket.redeemed)
        );
    }
    page.finish()
}

/// The shares of a coldkey. Without any, the text is empty.
pub fn shares(all: &[Shares], name: &dyn Fn(&AccountId) -> String) -> String {
    let mut page = Page::new(false);
    for one in all {
        contents(&mut page, &one.basket, name);
        let part = percent(one.shares as f64 / one.basket.shares.max(1) as f64);
        step!(page, " own part", "{part} of the shares, worth {} τ", amount(one.value));
        let command = format!("taonet root claim --hotkey {}", name(&one.basket.hotkey));
        match one.claim {
            0 => step!(page, " a claim", "pays nothing until the part is worth {} τ", exact(one.threshold)),
            claim => {
                step!(page, " a claim", "sells that part for {} τ of root stake: {command}", amount(claim));
            }
        }
        if one.claim > 0 && one.forfeited > 0 {
            step!(page, "", "it leaves {} τ in tiny holdings to the other holders", exact(one.forfeited));
        }
    }
    page.finish()
}

fn contents(page: &mut Page, basket: &Basket, name: &dyn Fn(&AccountId) -> String) {
    page.line(&format!("Basket of {}, worth {} τ if sold now", name(&basket.hotkey), amount(basket.value)));
    let holding = |one: &Holding| match one.netuid {
        ROOT => format!("{} τ in cash", amount(one.alpha)),
        netuid => format!("{} α of subnet {netuid} ({} τ)", amount(one.alpha), amount(one.value)),
    };
    page.list_or(" holds", basket.holdings.iter().map(holding), "nothing");
    if !basket.waiting.is_empty() {
        let waiting =
            basket.waiting.iter().map(|(netuid, alpha)| format!("{} α of subnet {netuid}", amount(*alpha)));
        page.list(" waiting", &Vec::from_iter(waiting));
    }
}
