//! Formats the explanation of a coldkey's collateral.

use super::{Page, rounded};
use crate::collateral::Locked;
use taonet_support::layout::pastable;

/// The text about collateral; empty if there is none.
pub fn collateral(all: &[Locked]) -> String {
    let mut page = Page::new(false);
    for collateral in all {
        let Locked { netuid, name, drain_ratio, .. } = collateral;
        let [stake, locked, floor, earned, to_earn] = [
            collateral.stake,
            collateral.locked,
            collateral.min_locked,
            collateral.earned,
            collateral.to_earn,
        ]
        .map(rounded);

        page.line("");
        page.line(&format!("Collateral with {name} on subnet {netuid}"));
        step!(page, " locked", "{locked} α of the {stake} α staked cannot be sold, moved or given away");
        if collateral.locked < collateral.min_locked {
            step!(
                page,
                " floor",
                "{floor} α; the owner's earnings are locked until the collateral reaches this floor"
            );
        } else if collateral.min_locked > 0 {
            let command = pastable("`taonet collateral set-min`");
            step!(page, " floor", "{floor} α stay locked until {command} lowers the floor");
        }

        step!(page, " earned", "{earned} α since the collateral was locked");
        if collateral.to_earn > 0 {
            step!(
                page,
                " release",
                "each α earned unlocks {drain_ratio:.3} α, so {name} must earn another {to_earn} α to \
                 unlock all that can be released"
            );
        }
        if !collateral.registered {
            step!(
                page,
                "",
                "← {name} has no UID, so it earns nothing. The collateral counts toward its next registration"
            );
        }
    }

    if all.is_empty() { String::new() } else { page.finish() }
}
