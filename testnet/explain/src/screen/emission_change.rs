//! Formats why a subnet's TAO per block has changed.

use super::{Page, amount, grouped, percent, price_of_whole, rounded, signed};
use crate::{
    drift::Drift,
    emission::change::{Cause, Change, Kind, Standing},
};
use taonet_support::layout::pastable;

/// The text about a change of a subnet's TAO. `drift` says what has moved its price between the two blocks.
pub fn emission_change(change: &Change, drift: Option<&Drift>) -> String {
    let Change { netuid, name, earlier, later, causes } = change;
    let mut page = Page::new(false);
    page.line(&format!(
        "Subnet {} got {} τ of the new TAO in block {}, and {} τ in block {}.",
        crate::numbered(netuid, name),
        rounded(earlier.tao),
        grouped(earlier.block),
        rounded(later.tao),
        grouped(later.block)
    ));

    let parts = causes.iter().filter(|cause| signed(cause.effect) != signed(0));
    let parts = Vec::from_iter(parts.map(|cause| (cause.effect, because(cause, earlier, later))));
    if parts.is_empty() {
        step!(page, " change", "none: {}", why_unchanged(later));
    } else {
        let difference = later.tao.cast_signed() - earlier.tao.cast_signed();
        let relative = match earlier.tao {
            0 => String::new(),
            tao => format!(" ({:+.2} %)", difference as f64 * 100.0 / tao as f64),
        };
        step!(page, " change", "{} τ{relative}, which is the sum of", signed(difference));
        page.gains(&parts);
    }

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

fn why_unchanged(later: &Standing) -> &'static str {
    if !later.takes_part {
        "the subnet does not emit, or its `emission_enabled` parameter is off"
    } else if later.other_prices == 0.0 && later.tao > 0 {
        "no other subnet competes for the TAO"
    } else {
        "no cause has moved it by as much as 0.0001 τ"
    }
}

/// The words for a cause, which follow "from".
fn because(cause: &Cause, earlier: &Standing, later: &Standing) -> String {
    let went = |of: &dyn Fn(&Standing) -> String| format!("went from {} to {}", of(earlier), of(later));
    match cause.kind {
        Kind::Rule => "a change of the parameter share_rule, or of that rule's settings".to_owned(),
        Kind::Price => {
            format!(
                "its moving price, which {}",
                went(&|at| format!("{} τ", price_of_whole(at.moving_price)))
            )
        }
        Kind::OtherPrices => format!(
            "the other subnets' moving prices, whose sum {}",
            went(&|at| format!("{} τ", price_of_whole(at.other_prices)))
        ),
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
            went(&|at| format!("{} τ", signed(at.from_gate)))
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
        "the moving price follows the pool's price, which went from {} τ to {} τ. On balance, stakers {} of alpha, \
         and the chain {}",
        price_of_whole(old),
        price_of_whole(new),
        net(drift.accounts.unwrap_or(0) + drift.root_dividends),
        net(drift.chain_buys)
    );
}
