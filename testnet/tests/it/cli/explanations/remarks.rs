//! A command that succeeds says what it also did, or left behind. An ordinary one says nothing more.

use super::Net;

impl Net {
    #[track_caller]
    fn has_no_note(&self, line: &str) {
        let text = self.says(line, &[]);
        assert!(!text.contains("note:") && !text.contains("warning:"), "{line}: {text}");
    }

    /// The price of subnet 1, times a factor.
    fn price_times(&self, factor: f64) -> String {
        let price = self.json("explain price -u 1 --buy 1")["price"].as_f64().expect("a price");
        format!("{:.9}", price * factor)
    }
}

#[test]
fn trades_and_transfers_say_what_differs_from_the_order() {
    let net = Net::new();
    // Without emission the price stays between two commands.
    net.set("emission_enabled false");
    let buy = |amount: &str, factor| {
        format!(
            "stake add -u 1 -k //Bob -H val-b --amount {amount} --limit-price {}",
            net.price_times(factor)
        )
    };
    net.has_no_note(&buy("10", 1.1));
    net.says(&buy("0.1", 1.0002), &["Including the pool fee, the price per alpha was"]);
    net.says(
        &(buy("1000", 1.01) + " --allow-partial"),
        &["of 1,000.0000 τ could be traded within the limit"],
    );
    let sell = |amount: &str, factor| {
        format!(
            "stake remove -u 1 -k //Bob -H val-b --amount {amount} --limit-price {}",
            net.price_times(factor)
        )
    };
    net.has_no_note(&sell("1", 0.9));
    net.says(&sell("0.1", 0.9998), &["Including the pool fee, the price per alpha was"]);
    net.says(&(sell("20", 0.999) + " --allow-partial"), &["of 20.0000 α could be traded within the limit"]);
    net.says(
        "stake move -u 1 -k //Bob --origin-hotkey val-b --dest-hotkey val-c --amount 20",
        &["nothing was traded"],
    );
    net.run("wallet associate-hotkey -k //Bob -H //idle");
    net.says("stake add -u 1 -k //Bob -H //idle --amount 1", &["this stake earns nothing", "has no UID"]);
    net.says("lock add -u 1 -k //Bob -H val-c --amount 5", &["a lock cannot be cancelled"]);
    net.says("root claim -k //Bob --netuids 1", &["nothing was paid"]);

    net.has_no_note("wallet transfer --to //Dave --amount 1");
    net.says("wallet transfer-all -k //Bob --to //Dave", &["//Bob still has stake on subnet 1"]);
}

#[test]
fn too_large_a_move_is_limited_under_runtime_425() {
    Net::with(&["--runtime", "425"]).says(
        "stake move -u 1 -k //Ferdie --origin-hotkey val-b --dest-hotkey val-c --amount 9000",
        &["so the call was limited to that amount"],
    );
}

#[test]
fn swaps_say_what_stays_with_the_old_key() {
    let net = Net::new();
    net.says("wallet associate-hotkey -k //Bob -H val-b", &["nothing changed: val-b belongs to //Ferdie"]);
    net.run("wallet transfer --to val-b.hot --amount 2");
    net.says(
        "wallet swap-hotkey -k //Ferdie -H val-b --new-hotkey //next -u 1 --keep-stake",
        &["the old key val-b keeps", "the stake delegated to it on subnets", "its own balance of"],
    );
    net.run("proxy add //Eve -k //Dave --type any");
    net.says("wallet swap-coldkey execute //fresh -k //Dave", &["the old key //Dave keeps", "proxies (1)"]);
}

#[test]
fn an_announcement_says_what_cannot_be_finished_under_runtime_495() {
    let net = Net::with(&["--runtime", "495"]);
    net.refuses(
        "wallet swap-coldkey announce val-a.hot -k //Bob",
        &["is a hotkey", "has no TAO for the fee"],
    );
    net.run("wallet transfer --to val-a.hot --amount 1");
    net.says(
        "wallet swap-coldkey announce val-a.hot -k //Bob --dry-run",
        &["warning: as things stand, the swap to val-a will fail", "signs this after the announcement"],
    );
    net.run("proxy add //Eve -k //Dave --type any; dev set-param coldkey_swap_delay 1");
    let announced = net
        .says("wallet swap-coldkey announce //fresh -k //Dave", &["is now blocked from making other calls"]);
    assert!(!announced.contains("warning"), "{announced}");
    net.says("wallet swap-coldkey execute //fresh -k //Dave", &["the old key //Dave keeps", "proxies (1)"]);
}

#[test]
fn a_swap_to_a_coldkey_that_cannot_take_over_is_not_announced() {
    for (runtime, is_refused) in [("425", true), ("495", false)] {
        let net = Net::with(&["--runtime", runtime]);
        net.run("dev set-param coldkey_swap_delay 1; wallet swap-coldkey announce //fresh -k //Eve");
        // Only under 495 can a coldkey that is being swapped itself take over.
        for command in ["wallet swap-coldkey announce", "tx announce-coldkey-swap"] {
            let says: &[&str] = if is_refused { &["//Eve cannot take over from //Dave"] } else { &[] };
            net.check(&format!("{command} //Eve -k //Dave --dry-run"), !is_refused, says);
        }
        if is_refused {
            net.refuses("wallet swap-coldkey announce //Eve -k //Dave", &["ColdkeySwapAnnounced"]);
        }
        // A used coldkey can take over locked stake, with the commands that the warning names.
        net.run("stake add -u 1 -k //Dave -H val-b --amount 10; lock add -u 1 -k //Dave -H val-b --amount 5");
        net.run("stake add -u 1 -k //Bob -H val-b --amount 10");
        net.says("wallet swap-coldkey announce //Bob -k //Dave", &["announcement: taonet lock reject off"]);
        net.run("lock reject off -k //Bob; wallet swap-coldkey execute //Bob -k //Dave");
    }
}

#[test]
fn a_swap_on_root_says_that_the_links_of_subnets_stay_behind() {
    let net = Net::new();
    net.run("dev set-param tx_rate_limit 0; dev set-param pending_childkey_cooldown 0");
    net.run("stake child set -u 1 -k //Ferdie -H val-b --children m1 --proportions 0.1");
    let swap = "wallet swap-hotkey -k //Ferdie -H val-b --new-hotkey //next -u";
    net.says(&format!("{swap} 0 --dry-run"), &["to its pending children on subnet 1"]);
    net.epoch();
    for more in [" --dry-run", " --dry-run --json", ""] {
        let says = "these childkey links stay with the old hotkey: to its children on subnet 1.";
        net.says(&format!("{swap} 0{more}"), &[says]);
    }
    assert!(!net.says(&format!("{swap} 1"), &[]).contains("links stay"));
}

#[test]
fn tables_say_who_did_not_receive_its_amount() {
    let net = Net::new();
    net.run("subnets register -u 1 -k //Alice -H //own");
    net.says("weights set -u 1 -k val-b --uids val-b,m1 --weights 1,1", &["belongs to the signer"]);
    net.says(
        "stake child set -u 1 -k //Ferdie -H val-b --children m1 --proportions 0.1",
        &["nothing changes until"],
    );
    net.all_vote("--uids m1,//own --weights 1,1");
    net.epoch();
    let withheld = "the chain withheld the alpha that it mined";
    net.says("subnets metagraph 1", &[withheld]);
    net.says("history //own", &[withheld]);
    assert!(!net.says("history m1", &[]).contains(withheld));
    net.says("query events --block 20", &["IncentiveAlphaEmittedToMiners"]);
}

#[test]
fn root_stake_without_a_basket_is_said_to_earn_nothing() {
    let net = Net::new();
    net.has_no_note("stake add -u 0 -k //Bob -H val-b --amount 1");
    net.says("stake add -u 0 -k //Bob -H m1 --amount 1", &["m1 has no UID on root"]);

    net.run("wallet associate-hotkey -k //Bob -H //idle");
    let note = net.says("stake add -u 0 -k //Bob -H //idle --amount 1", &["has no UID on root"]);
    assert!(!note.contains("no UID on this subnet"), "{note}");
}

#[test]
fn a_coldkey_is_swapped_at_once_unless_it_is_protected() {
    let net = Net::new();
    let execute = "wallet swap-coldkey execute //Eve -k //Ferdie";
    net.refuses(
        "wallet swap-coldkey announce //Eve -k //Ferdie",
        &["without an announcement", "wallet swap-coldkey execute", "wallet swap-coldkey accept"],
    );
    net.refuses(execute, &["has not agreed", "wallet swap-coldkey accept"]);
    net.run("wallet swap-coldkey accept //Ferdie -k //Eve; safe-mode enter");
    net.refuses(execute, &["safe mode"]);

    net.run("safe-mode leave; dev set-param coldkey_swap_delay 1; guard set --rescuer //Dave -k //Ferdie");
    net.refuses(execute, &["ColdkeyIsGuarded", "guard remove"]);
    net.run("guard remove -k //Ferdie; proxy add //Dave -k //Ferdie --type any");
    net.says(execute, &["the old key //Ferdie keeps", "proxies (1)"]);
    net.run("stake remove -u 0 -k //Eve -H val-b --amount 1");

    // Governance can swap a coldkey that has a guard.
    net.run("guard set --daily 1 -k //Eve; tx swap-coldkey --old-coldkey //Eve --new-coldkey //fresh");
    net.run("stake remove -u 0 -k //fresh -H val-b --amount 1");
}
