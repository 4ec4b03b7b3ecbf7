//! Payouts of an epoch: parents, kinds of stake, takes, shares and claims (emission.md sections 8 and 9).

use crate::{
    Outcome,
    record::{Fields, Results, object, read, results},
};
use std::collections::BTreeMap;
use taonet_subnets::{
    amount::{Alpha, Tao},
    claims,
    emission::{
        dividends::{
            ChildTerms, Earned, HotkeyStake, Parent, miner_burned, self_contribution, share_with_parents,
            split_by_stake, split_take,
        },
        tao_weight,
    },
    fixed::{I96F32, U96F32},
    share_pool::{SafeFloat, SharePool},
    yuma::stake,
};

/// The weight of TAO with which the payouts were recorded.
const TAO_WEIGHT: u64 = 971_718_665_099_567_868;

fn stakes(item: &Fields<'_>) -> Outcome<HotkeyStake> {
    Ok(read!(item, HotkeyStake { alpha: "alpha_stake", root: "root_stake" }))
}

pub(super) fn validator_split(item: &Fields<'_>) -> Outcome<Results> {
    let mut hotkeys = item.list("hotkeys", |hotkey| {
        let earned = Earned { dividend: hotkey.get("dividend")?, stake: stakes(hotkey)? };
        Ok((hotkey.get::<u64>("hotkey")?, earned, hotkey.get::<bool>("in_stake_map")?))
    })?;
    // A hotkey without an entry in the stake map gets nothing and is not listed.
    hotkeys.retain(|(.., has_stake)| *has_stake);
    hotkeys.sort_by_key(|(hotkey, ..)| *hotkey);
    let (hotkeys, earned): (Vec<u64>, Vec<Earned>) =
        hotkeys.into_iter().map(|(hotkey, earned, _)| (hotkey, earned)).unzip();
    let pending = (item.get("pending_validator_alpha")?, item.get("pending_root_alpha")?);
    let split = split_by_stake(pending.0, pending.1, item.get("tao_weight_bits")?, &earned);
    let paid = || hotkeys.iter().copied().zip(&split);
    Ok(results! {
        alpha_dividends_bits: paid().map(|(hotkey, paid)| (hotkey, paid.alpha)).collect::<Vec<_>>(),
        root_dividends_bits: paid().map(|(hotkey, paid)| (hotkey, paid.root)).collect::<Vec<_>>(),
    })
}

pub(super) fn parent_child(item: &Fields<'_>) -> Outcome<Results> {
    let burn = item.get("ck_burn")?;
    let (child, coldkey, own_stake, children, terms) = item.object("child", |child| {
        let terms =
            ChildTerms { take: child.get("childkey_take")?, burn, tao_weight: tao_weight(TAO_WEIGHT) };
        let children: Vec<u64> = child.get("children_proportions")?;
        Ok((child.get::<u64>("hotkey")?, child.get::<u64>("coldkey")?, stakes(child)?, children, terms))
    })?;
    let parents = item.list("parents", |parent| {
        let same_owner = parent.get::<u64>("coldkey")? == coldkey;
        let lender = Parent { stake: stakes(parent)?, proportion: parent.get("proportion")?, same_owner };
        Ok((parent.get::<u64>("hotkey")?, lender))
    })?;
    let (hotkeys, lenders): (Vec<u64>, Vec<Parent>) = parents.into_iter().unzip();
    let lent = |stake: fn(&Parent) -> u64| {
        lenders.iter().map(|lender| (stake(lender), lender.proportion)).collect::<Vec<_>>()
    };
    let alpha =
        stake::inherited(own_stake.alpha.units(), &children, &lent(|lender| lender.stake.alpha.units()));
    let root = stake::inherited(own_stake.root.units(), &children, &lent(|lender| lender.stake.root.units()));
    let own = self_contribution(own_stake, &children, tao_weight(TAO_WEIGHT));
    let payout = share_with_parents(item.get("dividend")?, own, &lenders, &terms);
    let mut paid: Vec<(u64, Alpha)> = hotkeys.into_iter().zip(payout.parents).collect();
    paid.push((child, payout.own));
    Ok(results! {
        self_contribution: own,
        inherited_alpha: alpha,
        inherited_root: root,
        stake_weight_bits: stake::total(alpha, root, TAO_WEIGHT),
        payout: paid,
        recycled_alpha: payout.recycled,
    })
}

/// A hotkey of a payout: its stakes before, and what it is paid (none: it is not in that map).
struct Hotkey {
    hotkey: u64,
    coldkey: u64,
    take: u16,
    own_stake: Alpha,
    nominator: u64,
    nominator_stake: Alpha,
    root_stake: Tao,
    incentive: Option<u64>,
    alpha_dividend: Option<U96F32>,
    root_dividend: Option<U96F32>,
    auto_stake_to_77: bool,
}

/// The hotkey that auto-stake goes to in the files.
const AUTO_STAKE_HOTKEY: u64 = 77;

/// The owner of a subnet.
#[derive(Clone, Copy)]
struct Owner {
    hotkey: u64,
    coldkey: u64,
    cut: Alpha,
}

/// The tables that a payout changes.
#[derive(Default)]
struct Tables {
    pools: BTreeMap<u64, SharePool>,
    shares: BTreeMap<(u64, u64), SafeFloat>,
    rates: BTreeMap<u64, I96F32>,
}

impl Tables {
    fn stake(&mut self, hotkey: u64, coldkey: u64, amount: Alpha) {
        let share = self.shares.entry((hotkey, coldkey)).or_default();
        *share = self.pools.entry(hotkey).or_default().deposit(*share, amount);
    }

    /// The payout of emission.md section 8.4, in its order. Returns the incentive withheld from the owner's miners, and
    /// all incentive.
    fn pay(&mut self, owner: Option<Owner>, hotkeys: &[Hotkey]) -> (u64, u64) {
        if let Some(owner) = owner {
            self.stake(owner.hotkey, owner.coldkey, owner.cut);
        }
        let (mut withheld, mut total) = (0, 0);
        for paid in hotkeys {
            let Some(incentive) = paid.incentive else { continue };
            total += incentive;
            if owner.is_some_and(|owner| paid.coldkey == owner.coldkey || paid.hotkey == owner.hotkey) {
                withheld += incentive;
            } else {
                let destination = if paid.auto_stake_to_77 { AUTO_STAKE_HOTKEY } else { paid.hotkey };
                self.stake(destination, paid.coldkey, Alpha::new(incentive));
            }
        }
        for paid in hotkeys {
            if let Some(dividend) = paid.alpha_dividend {
                let (take, rest) = split_take(dividend, paid.take);
                self.stake(paid.hotkey, paid.coldkey, take);
                self.pools.entry(paid.hotkey).or_default().distribute(rest);
            }
        }
        for paid in hotkeys {
            if let Some(dividend) = paid.root_dividend {
                let (take, rest) = split_take(dividend, paid.take);
                self.stake(paid.hotkey, paid.coldkey, take);
                let rate = self.rates.get(&paid.hotkey).copied().unwrap_or_default();
                match claims::credit(rate, rest, paid.root_stake) {
                    Some(rate) => drop(self.rates.insert(paid.hotkey, rate)),
                    None => self.stake(paid.hotkey, paid.coldkey, rest),
                }
            }
        }
        (withheld, total)
    }
}

pub(super) fn distribution(item: &Fields<'_>) -> Outcome<Results> {
    let mut hotkeys = item.list("hotkeys", |hotkey| {
        hotkey.get::<u16>("uid")?;
        Ok(read!(
            hotkey,
            Hotkey {
                hotkey,
                coldkey,
                take,
                own_stake,
                nominator,
                nominator_stake,
                root_stake,
                incentive,
                alpha_dividend: "alpha_dividend_bits",
                root_dividend: "root_dividend_bits",
                auto_stake_to_77
            }
        ))
    })?;
    let mut tables = Tables::default();
    for paid in &hotkeys {
        tables.stake(paid.hotkey, paid.coldkey, paid.own_stake);
        tables.stake(paid.hotkey, paid.nominator, paid.nominator_stake);
    }
    hotkeys.sort_by_key(|paid| paid.hotkey);
    let owner = read!(item, Owner { hotkey: "owner_hotkey", coldkey: "owner_coldkey", cut: "owner_cut" });
    let (withheld, total) = tables.pay(item.get::<bool>("has_owner")?.then_some(owner), &hotkeys);
    let recycled = match item.get::<String>("recycle_or_burn")?.as_str() {
        "recycle" => withheld,
        // Burning is the default.
        "burn" | "unset" => 0,
        other => return Err(format!("{other:?} is neither recycle, burn nor unset").into()),
    };
    let Tables { pools, shares, rates } = tables;
    let stakes =
        shares.into_iter().filter(|(_, share)| !share.is_zero()).map(|((hotkey, coldkey), share)| {
            let value = pools.get(&hotkey).map_or(Alpha::ZERO, |pool| pool.value_of(share));
            (hotkey, coldkey, value, share)
        });
    let after = results! {
        alpha_out_decrease: recycled,
        miner_burned_bits: miner_burned(withheld, total),
        hotkey_totals: pools.iter().map(|(hotkey, pool)| (*hotkey, pool.value)).collect::<Vec<_>>(),
        root_claimable_bits: rates.into_iter().collect::<Vec<_>>(),
        stakes_hot_cold_value_share: stakes.collect::<Vec<_>>(),
    };
    Ok(vec![("after", object(after))])
}
