//! An author is told when a program runs with an outdated command, or without a UID.

use super::write;
use crate::support::home::{Home, run, said, until};

fn network_file(home: &Home, word: &str, comment: &str) -> String {
    let miner = format!("{{ name = 'mia', wait = false, command = 'echo runs-{word}; exec sleep 600' }}");
    let text = format!("# {comment}\nnetwork.authorities = 1\n[[subnet]]\nname = 'demo'\nminers = [{miner}]");
    write(home, "lab.toml", &text)
}

#[test]
fn a_restart_and_a_resume_warn_of_an_edited_network_file_until_it_is_applied() {
    let home = Home::new();
    let file = network_file(&home, "old", "");
    home.up(&["--name", "lab", "--setup", &file]);
    let apply = format!("up -d --name lab --setup {file}");
    let warns = |line: &str| {
        let output = home.taonet(&Vec::from_iter(line.split(' ')));
        assert!(output.status.success(), "{line}: {}", said(&output));
        said(&output).contains(&format!("To apply the file, run: taonet down --keep lab taonet {apply}"))
    };

    network_file(&home, "old", "Only a comment is new.");
    assert!(!warns("restart mia"));

    write(&home, "lab.toml", "[[subnet");
    assert!(warns("restart mia"));

    network_file(&home, "new", "");
    assert!(warns("--json restart mia"));
    run(&home, "down --keep lab");
    assert!(warns("up -d --name lab --no-sync"));

    run(&home, "down --keep lab");
    assert!(!warns(&apply));
    until("the new command runs", || said(&home.taonet(&["logs", "mia"])).contains("runs-new"));
    assert!(!warns("restart mia"));
}

#[test]
fn status_names_a_neuron_that_has_been_deregistered() {
    let home = Home::new();
    let subnet = "
        network.authorities = 1
        [[subnet]]
        name = 'demo'
        params = { max_allowed_uids = 2, min_allowed_uids = 1, immunity_period = 1, min_non_immune_uids = 0 }
        validators = [{ name = 'ann', stake = '1000', uid = 0, command = false }]
        miners = [{ name = 'bo', wait = false, command = 'sleep 600' }]";
    home.up(&["--setup", &write(&home, "full.toml", subnet)]);
    assert!(!said(&home.taonet(&["status"])).contains("no UID"));

    run(&home, "dev warp --epochs 1");
    run(&home, "subnets register 1 -k //Bob -H //new -y");

    let note = "bo has no UID on subnet 1";
    let status = run(&home, "status");
    assert!(status["notes"].to_string().contains(note), "{status}");
    assert_eq!(status["well"], true);
    assert!(said(&home.taonet(&["status"])).contains(note));
}
