//! A guest wins a seat on a shared network with elections, loses it, and returns, as many-machines.md describes.

use super::{Shared, UP};
use crate::{
    sharing::joining::{Background, free_address, level},
    support::{
        home::{Home, number, refused, run, said, until},
        root,
    },
};
use serde_json::Value;
use std::fs;

impl Shared {
    fn with_elections(number: u8) -> Shared {
        let (home, address) = (Home::new(), free_address(number));
        run(&home, &format!("{UP} --preset demo --nodes 2 --consensus stake --listen {address}"));
        Shared { home, address, nodes: 2 }
    }

    /// Runs a command on a guest's computer, and returns what it prints.
    #[track_caller]
    fn ask_from(&self, home: &Home, line: &str, succeeds: bool) -> String {
        let output = home.taonet(&Vec::from_iter(line.split(' ').chain(["--rpc", &self.address])));
        assert_eq!(output.status.success(), succeeds, "{line}: {}", said(&output));
        said(&output)
    }

    fn standing(&self, account: &str) -> Value {
        let all = self.run("authorities list")["accounts"].as_array().expect("accounts").clone();
        all.into_iter().find(|standing| standing["account"] == account).expect("a candidate")
    }
}

/// The commands of the section "Win a seat": those in its block of code, and those in its text.
fn commands_of_the_page() -> (Vec<String>, Vec<String>) {
    let page = fs::read_to_string(root().join("docs/book/many-machines.md")).expect("the page");
    let section = page.split("\n### ").find(|part| part.starts_with("Win a seat")).expect("the section");
    let parts = Vec::from_iter(section.split("```"));

    let arguments = |command: &str| Some(command.strip_prefix("taonet ")?.to_owned());
    (parts[1].lines().filter_map(arguments).collect(), parts[2].split('`').filter_map(arguments).collect())
}

#[test]
fn a_guest_follows_the_manual_to_a_seat_into_jail_and_back() {
    let net = Shared::with_elections(160);
    let guest = net.join();
    let (to_join, later) = commands_of_the_page();
    let [list, shorten, unjail, leave] = later.try_into().expect("four commands");
    assert_eq!(net.run("hparams get max_missed_slots")["parameters"][0]["value"], "286");

    let printed = String::from_iter(to_join.iter().map(|line| net.ask_from(&guest.home, line, true)));
    assert!(printed.contains("guest has 24.10 % of the voting power"), "{printed}");
    let stake = net.ask_from(&guest.home, "explain stake guest", true);
    assert!(stake.contains("Stake of guest"), "{stake}");
    net.run("dev mine 80");
    assert!(net.ask_from(&guest.home, &list, true).contains("guest 24.10 %"));

    drop(guest.node);
    net.ask_from(&guest.home, &shorten, true);
    net.run("dev blocks interval");
    until("the guest is jailed", || net.standing(&guest.account)["jail"].is_object());
    net.run("dev blocks instant");
    assert_eq!(number(&net.standing(&guest.account), "power"), 0);
    assert!(net.ask_from(&guest.home, &list, true).contains(&unjail));
    let hint = net.ask_from(&guest.home, "authorities join -k guest -y", false);
    assert!(hint.contains("It is jailed") && !hint.contains("Nothing to do"), "{hint}");

    let node = Background::start(&guest.home, &["start", "--join", &net.address]);
    net.run("dev mine 40");
    level(&net.home, &node.after("RPC"));
    net.ask_from(&guest.home, &unjail, true);
    net.run("dev mine 80");
    assert!(number(&net.standing(&guest.account), "power") > 0);

    net.ask_from(&guest.home, &leave, true);
    assert!(net.standing(&guest.account)["candidate_since"].is_null());
}

#[test]
fn the_hints_for_a_seat_lead_to_the_guests_own_node() {
    let net = Shared::with_elections(161);
    let guest = net.join();

    // The owner's nodes are all candidates, and the guest's key is on another computer.
    for line in ["authorities join -y", "authorities join -H //Alice"] {
        let hint = net.ask_from(&net.home, line, false);
        assert!(!hint.contains("val-a") && !hint.contains("Run `"), "{hint}");
    }
    refused(&net.home, "authorities join -H guest", "only on the computer that runs it");
    assert!(net.talk("authorities set --authority n0").contains("authorities join -H NODE"));

    let hint = net.ask_from(&guest.home, "authorities join -y", false);
    assert!(hint.contains("-u 0 -H guest --amount 1000 ") && !hint.contains(" -y"), "{hint}");
    for command in hint.split('`').filter_map(|part| part.strip_prefix("taonet ")) {
        run(&guest.home, command);
    }
    assert!(net.standing(&guest.account)["candidate_since"].is_u64());

    let warning = net.ask_from(&guest.home, "stake add -u 0 -H guest --amount 200000 --dry-run", true);
    assert!(warning.contains("less with guest nodes") && !warning.contains("--authority"), "{warning}");

    // On another network, the name means nothing.
    let other = Shared::up(162, 1);
    assert!(other.ask_from(&guest.home, "wallet balance guest", false).contains("unknown key"));

    // The owner does not have the guest's key, but that of its coldkey.
    net.run(&format!("stake add -u 0 -H {} --amount 100000", guest.account));
    for line in ["dev mine 80", "dev set-param max_missed_slots 1"] {
        net.run(line);
    }
    drop(guest.node);
    net.run("dev blocks interval");
    until("the guest is jailed", || net.standing(&guest.account)["jail"].is_object());
    let list = net.ask_from(&net.home, "authorities list", true);
    assert!(list.contains(&format!("authorities unjail -H {} -k //Alice", guest.account)), "{list}");
}

#[test]
fn a_guest_that_takes_the_quorum_ends_the_mining() {
    let net = Shared::with_elections(163);
    let guest = net.join();
    net.ask_from(&guest.home, "dev fund guest 500001", true);

    // The guest has left out a step of the manual.
    let stake = "stake add -k guest -u 0 --amount 500000 -y";
    let hint = net.ask_from(&guest.home, stake, false);
    assert!(hint.contains("associate-hotkey") && !hint.contains("val-"), "{hint}");

    for line in ["wallet associate-hotkey -k guest -H guest", stake, "authorities join -k guest -y"] {
        net.ask_from(&guest.home, line, true);
    }
    refused(&net.home, "dev mine 200", "mining stopped early: the authorities with development keys lack");
    refused(&net.home, "dev mine 1", "authorities leave");
}
