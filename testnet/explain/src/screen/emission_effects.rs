//! Formats what the gate, the split and the reservoir did to the emission of a block.

use super::{Page, grouped, percent, title};
use crate::emission::{Emission, GateEffect, Gated, SplitEffect, Waiting};
use taonet_support::layout::pastable;

/// Adds the emission gate's threshold (the *bar*), and what each subnet gains or loses at the gate.
pub(super) fn gate(page: &mut Page, emission: &Emission, gate: &GateEffect) {
    let tokens = page.amounts();
    let bar = percent(gate.bar);
    let next = grouped(gate.next_bar_in_block);
    let chosen = match gate.rank {
        0 => {
            format!("the share at which the sum of the largest shares reached {}", percent(gate.quantile))
        }
        rank if usize::from(rank) > gate.subnets.len() => {
            // The chain skips a share that is so small that the gate's power would overflow for the others.
            let has_tiny = gate.subnets.iter().any(|subnet| subnet.before < gate.bar / 10.0);
            let which = if has_tiny { " that is not tiny beside the others" } else { "" };
            format!("the smallest share{which}, because there are fewer than {rank} subnets")
        }
        rank => format!("the share ranked #{rank}"),
    };

    if gate.bar == 0.0 {
        return page.step(" gate", "there is no emission bar yet, because no subnet has a share");
    }
    step!(page, " gate", "the emission bar is {bar}, set from {chosen}. It is updated in block {next}");
    page.step(
        "",
        "a subnet at the bar keeps half of its share; those above it keep more, and those below it less",
    );
    page.formula(&format!("kept = 1 / (1 + (bar / before)^{})", gate.exponent));

    let row = |(subnet, gated): (_, &Gated)| {
        let sign = if gated.gain < 0 { '−' } else { '+' };
        let gain = format!("{sign}{}", tokens(gated.gain.unsigned_abs()));
        let [before, kept, left, share] = [gated.before, gated.kept, left(gated), gated.after].map(percent);
        [title(subnet), before, kept, left, share, gain]
    };
    let rows: Vec<_> = emission.subnets.iter().zip(&gate.subnets).map(row).collect();
    page.table(2, ["SUBNET", "BEFORE", "KEPT", "LEFT", "SHARE", "GAIN(τ)"], &rows);
    rescaling(page, gate);

    if gate.subnets.iter().any(|subnet| subnet.before > gate.bar && subnet.kept < 0.25) {
        let why = "← if a share is far above the bar, the calculation overflows and the subnet keeps \
                   nothing, as in subtensor. To raise the bar: taonet dev set-param emission_bar_rank 1";
        page.step("", &pastable(why));
    }
}

/// The part of the block's TAO that a subnet has left after the gate, before the shares are scaled back to 100 %.
fn left(gated: &Gated) -> f64 {
    gated.before * gated.kept
}

/// Says how the column `SHARE` follows from the columns before it.
fn rescaling(page: &mut Page, gate: &GateEffect) {
    let total: f64 = gate.subnets.iter().map(left).sum();
    if total == 0.0 {
        return page.step("", "no subnet would have anything left, so the shares stay as they were");
    }

    let total = percent(total);
    step!(page, "", "LEFT = BEFORE × KEPT, which adds up to {total}");
    step!(page, "", "that is scaled back to 100 %: SHARE = LEFT / {total}");
}

/// The parts that the owner chose, and what root takes of them.
pub(super) fn split(page: &mut Page, split: &SplitEffect) {
    let SplitEffect { burn, recycle, owner, validator, miner, root_baseline, .. } = *split;
    let parts = [
        ("burn", burn),
        ("recycle", recycle),
        ("owner", owner),
        ("validators", validator),
        ("miners", miner),
    ];
    page.list(" split", &parts.map(|(name, part)| format!("{name} {}", percent(part))));

    let rest = if root_baseline >= validator { ", which leaves validators nothing" } else { "" };
    step!(
        page,
        "",
        "root gets up to {} of the total, out of the validators' part{rest}",
        percent(root_baseline)
    );
    page.formula("root = min(41 % × root proportion, validators' part), regardless of the split");
}

/// The liquidity that has not entered a pool yet.
pub(super) fn reservoir(page: &mut Page, waiting: &Waiting) {
    let tokens = page.amounts();
    let tao = tokens(waiting.tao);
    let alpha = tokens(waiting.alpha);
    step!(
        page,
        "",
        "← {tao} τ and {alpha} α are held in the reservoir: adding them would unbalance the pool too much"
    );
}
