//! Formats why a subnet's TAO per block has changed.

use super::{Page, amount, grouped, percent, price_of_whole, rounded, signed_with};
use crate::{
    drift::Drift,
    emission::change::{Cause, Change, Kind, Standing},
    figures::{DECIMALS, with_decimals},
};
use taonet_support::layout::pastable;

/// The text about a change of a subnet's TAO. `drift` says what has moved its price between the two blocks.
pub fn emission_change(change: &Change, drift: Option<&Drift>) -> String {
    let Change { netuid, name, earlier, later, causes } = change;
    let decimals = decimals_for(earlier.tao.max(later.tao));
    let signed = |rao| signed_with(rao, decimals);
    let mut page = Page::new(false);
    page.line(&format!(
        "Subnet {} got {} τ of the new TAO in block {}, and {} τ in block {}.",
        crate::numbered(netuid, name),
        with_decimals(earlier.tao, decimals),
        grouped(earlier.block),
        with_decimals(later.tao, decimals),
        grouped(later.block)
    ));

    let parts = causes.iter().filter(|cause| signed(cause.effect) != signed(0));
    let parts = Vec::from_iter(parts.map(|cause| (cause.effect, because(cause, earlier, later, decimals))));
    if parts.is_empty() {
        page.step(" change", "none");
    } else {
        let difference = later.tao.cast_signed() - earlier.tao.cast_signed();
        let relative = match earlier.tao {
            0 => String::new(),
            tao => format!(" ({:+.2} %)", difference as f64 * 100.0 / tao as f64),
        };
        step!(page, " change", "{} τ{relative}, which is the sum of", signed(difference));
        page.gains_with(decimals, &parts);
    }

    page.step(" share", &what_decides(later));
    if let Some(drift) = drift {
        trades(&mut page, drift);
    }
    page.legend(
        0,
        &pastable(format!(
            "To compare with another block: taonet explain emission -u {netuid} --since HEIGHT"
        )),
    );
    page.finish()
}

/// The decimals that show four significant digits of an amount. A typical subnet of mainnet needs seven.
fn decimals_for(rao: u64) -> u32 {
    rao.checked_ilog10().map_or(DECIMALS, |digits| 12_u32.saturating_sub(digits).clamp(DECIMALS, 9))
}

/// Says what a subnet's share depends on.
fn what_decides(now: &Standing) -> String {
    if !now.takes_part {
        return "none: the subnet does not emit, or its `emission_enabled` parameter is off".to_owned();
    }
    if now.other_prices == 0.0 && now.tao > 0 {
        return "all, because no other subnet competes for the TAO".to_owned();
    }

    let own = price_of_whole(now.moving_price);
    let others = price_of_whole(now.other_prices);
    let mut text = format!("its moving price is {own} τ, against {others} τ for all other subnets together");

    let factors = [("depth", now.pool.depth), ("maturity", now.pool.mature)].into_iter();
    let factors = factors.filter_map(|(name, factor)| Some(format!("{name} of {}", percent(factor?))));
    let factors = Vec::from_iter(factors);
    if !factors.is_empty() {
        text += &format!(". It counts times the pool's {}", factors.join(" and "));
    }
    text
}

/// Says how a price has changed, with as many decimals as it takes to see that.
fn price_went(old: f64, new: f64) -> String {
    let mut shown = [old, new].map(price_of_whole);
    for decimals in [7, 9] {
        if shown[0] == shown[1] {
            shown = [old, new].map(|price| format!("{price:.decimals$}"));
        }
    }

    let [from, to] = shown;
    if from == to {
        format!("stayed at {} τ", price_of_whole(new))
    } else {
        format!("went from {from} τ to {to} τ")
    }
}

/// The words for a cause, which follow "from".
fn because(cause: &Cause, earlier: &Standing, later: &Standing, decimals: u32) -> String {
    let went = |of: &dyn Fn(&Standing) -> String| format!("went from {} to {}", of(earlier), of(later));
    match cause.kind {
        Kind::Rule => "a change of the parameter share_rule, or of that rule's settings".to_owned(),
        Kind::Price => {
            format!("its moving price, which {}", price_went(earlier.moving_price, later.moving_price))
        }
        Kind::OtherPrices => {
            let sum = price_went(earlier.other_prices, later.other_prices);
            format!("the other subnets' moving prices, whose sum {sum}")
        }
        Kind::Pool => {
            let factor = |name: &str, of: fn(&Standing) -> Option<f64>| {
                let shown = |at: &Standing| percent(of(at).unwrap_or(1.0));
                (shown(earlier) != shown(later)).then(|| format!(", whose {name} {}", went(&shown)))
            };
            let factors = [factor("depth", |at| at.pool.depth), factor("maturity", |at| at.pool.mature)];
            let factors = Vec::from_iter(factors.into_iter().flatten());
            format!("its pool{}", factors.concat())
        }
        Kind::OtherPools => "the depth and the maturity of the other pools".to_owned(),
        Kind::Withheld => format!(
            "the incentive that is withheld from the owners of all subnets; here it {}",
            went(&|at| percent(at.miner_burned))
        ),
        Kind::Flows => "the net flows of TAO into all subnets".to_owned(),
        Kind::Subnets => match (earlier.takes_part, later.takes_part) {
            (false, true) => "the start of its emission".to_owned(),
            (true, false) => "the end of its emission".to_owned(),
            _ => "other subnets, whose emission has started or ended".to_owned(),
        },
        Kind::Gate => format!(
            "the emission gate, which shifts TAO to larger subnets; its effect here {}",
            went(&|at| format!("{} τ", signed_with(at.from_gate, decimals)))
        ),
        Kind::Halving => {
            let what = if later.minted < earlier.minted { "a halving" } else { "a halving that was undone" };
            format!("{what}: the TAO of a block {}", went(&|at| format!("{} τ", rounded(at.minted))))
        }
    }
}

/// Adds who has moved the pool's price, which the moving price follows.
fn trades(page: &mut Page, drift: &Drift) {
    let (old, new) = drift.prices;
    let net =
        |rao: i64| format!("{} {} τ", if rao < 0 { "sold" } else { "bought" }, amount(rao.unsigned_abs()));
    step!(
        page,
        " price",
        "the moving price follows the pool's price, which {}. On balance, stakers {} of alpha, and the chain {}",
        price_went(old, new),
        net(drift.accounts.unwrap_or(0) + drift.root_dividends),
        net(drift.chain_buys)
    );
}
