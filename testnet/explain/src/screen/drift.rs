//! Formats why a price moved.

use super::{Page, amount, grouped, percent, price_of_whole};
use crate::drift::Drift;
use taonet_chain::ledger::subnets::ROOT;
use taonet_support::layout::pastable;

/// The text about the movement of a price.
pub fn drift(drift: &Drift) -> String {
    let Drift { netuid, name, blocks: (from, to), prices: (old, new), .. } = drift;
    let mut page = Page::new(false);
    if *netuid == ROOT {
        page.line("Root has no pool and no price: stake on root stays TAO.");
        return page.finish();
    }

    let change = percent(if *old > 0.0 { (new / old - 1.0).abs() } else { 0.0 });
    let moved = if change == percent(0.0) {
        "hardly moved".to_owned()
    } else if new.total_cmp(old).is_lt() {
        format!("fell by {change}")
    } else {
        format!("rose by {change}")
    };
    let from = grouped(*from);
    let to = grouped(*to);
    let subnet = crate::numbered(netuid, name);
    page.line(&format!("The price on subnet {subnet} {moved} from block {from} to block {to}."));

    step!(
        page,
        " 1 price",
        "from {} τ to {} τ. Buying alpha raises the price, and selling lowers it",
        price_of_whole(*old),
        price_of_whole(*new)
    );

    // Say who has traded, and in which direction on balance.
    let net = |rao: i64| match (rao, amount(rao.unsigned_abs())) {
        (0, _) => "traded nothing".to_owned(),
        (1.., tao) => format!("bought {tao} τ of alpha"),
        (_, tao) => format!("sold {tao} τ of alpha"),
    };
    match drift.accounts {
        Some(accounts) => {
            let counted = "registrations count as purchases, and pool fees as sales";
            step!(page, " 2 accounts", "{} (net); {counted}", net(accounts));
            step!(page, " 3 root", "the chain {} for the stakers on root", net(drift.root_dividends));
        }
        None => step!(page, " 2 trades", "accounts and root stakers {}", net(drift.root_dividends)),
    }
    if drift.root_dividends < 0 && drift.accounts.is_some() {
        page.step(
            "",
            "root stakers earn new alpha and a claim sells it for TAO, so the price falls if nobody buys",
        );
    }

    step!(page, " chain buys", "the chain {} with new TAO", net(drift.chain_buys));
    let injected = amount(drift.injected.unsigned_abs());
    step!(page, " liquidity", "{injected} τ was added along with new alpha, which does not move the price");
    if drift.taxed > 0 {
        let taxed = amount(drift.taxed.unsigned_abs());
        step!(page, " tax", "{taxed} τ was taken along with alpha, which does not move the price either");
    }

    page.legend(0, &pastable(format!("To preview a trade: taonet explain price -u {netuid} --buy 100")));
    page.finish()
}
