//! Ordinary input does what the user means, or says why not.

use crate::support::home::{Home, refused, run, said};
use std::fs;
use taonet_simulator::scenario::read::{read, read_setup};

fn output(home: &Home, line: &str) -> String {
    let output = home.taonet(&Vec::from_iter(line.split(' ')));
    assert!(output.status.success(), "{line}: {}", said(&output));
    said(&output)
}

#[test]
fn fault_commands_use_the_only_running_network() {
    let home = Home::new();
    home.up(&["--bare", "--name", "old"]);
    run(&home, "down --keep old");
    home.up(&["--bare", "--name", "new"]);

    for line in ["net show", "net heal", "pause n0", "resume n0", "net restart n0"] {
        run(&home, line);
    }
    refused(&home, "down", "several networks match");
    run(&home, "kill n0");
}

#[test]
fn a_subnet_is_a_name_or_a_number_with_or_without_its_flag() {
    let home = Home::new();
    home.up(&["--bare", "--subnets", "text,hear"]);
    run(&home, "dev set-param tempo 25 hear");
    run(&home, "dev warp 2 --epochs 2");

    for command in [
        "subnets show",
        "explain price --buy 2",
        "explain epoch",
        "explain neuron 2",
        "hparams get tempo",
        "query hotkey val-a",
        "stake add -H val-a --amount 2 --dry-run",
        "hparams set kappa 60% --dry-run",
        "dev set-param tempo 2 --dry-run",
    ] {
        let expected = output(&home, &format!("{command} -u 2"));
        assert_ne!(output(&home, &format!("{command} -u 1")), expected, "{command}");
        for subnet in ["2", "hear", "--netuid=hear"] {
            // A number that follows a number is taken for a typo.
            if subnet == "2" && command.ends_with(" 2") {
                refused(&home, &format!("{command} 2"), "unexpected argument");
                continue;
            }
            assert_eq!(output(&home, &format!("{command} {subnet}")), expected, "{command} {subnet}");
        }
    }

    refused(&home, "stake add hear -H val-a", "required arguments");
    refused(&home, "ask -u hear", "no miner is running");
    refused(&home, "explain price haer", "did you mean `hear`");
    refused(&home, "explain scores hear", "`-u hear`");
    refused(&home, "history hear", "`-u hear`");
    refused(&home, "subnets show 1 2", "unexpected argument");
    refused(&home, "explain price 1 -u 2", "unexpected argument");
}

#[test]
fn choices_in_files_ignore_case() {
    let scenario = r#"
        schema = 1
        name = "case"
        on = "SIM"
        time.until.epochs = 1
        report.plots = ["Bonds"]
        network = { preset = "Dev", consensus = "STAKE" }
        account = [{ name = "w", balance = 99, trades = [{ subnet = "tour", policy = "Whale:5@3" }] }]
        assert = [{ expr = "1 < 2", when = "Every Epoch" }]

        [[subnet]]
        name = "tour"
        validators = [{ name = "v", stake = 9, policy = "Copier+LAZY:2" }]
        miners = [{ name = "a", policy = "Two-Opt+Slow:9" }, { name = "b", policy = "OFFLINE" }]
    "#;
    let parsed = |text: &str| format!("{:?}", read(text).expect(text).scenario);
    assert_eq!(parsed(scenario), parsed(&scenario.to_lowercase()));

    let mode = |text: &str| read_setup(text).expect(text).network.consensus;
    assert_eq!(mode("network.params.consensus = 'Stake'"), mode("network.consensus = 'stake'"));
}

#[test]
fn a_parameter_without_effect_gets_the_same_note_in_a_file_and_in_a_command() {
    let home = Home::new();
    let file = home.0.path().join("network.toml");
    let text = r#"
        network = { authorities = 1, params = { flow_exponent = 1.5 } }
        [[subnet]]
        name = "mine"
        netuid = 7
        tempo = 100
        [subnet.params]
        rho = 30
        activity_cutoff = 400
        liquid_alpha_enabled = true
        yuma_version = 2
        adjustment_interval = 50
        kappa = "60%"
    "#;
    fs::write(&file, text).expect("written");
    let path = file.to_string_lossy();
    let of_file = said(&home.taonet(&["up", "-d", "--no-sync", "--blocks", "instant", "--setup", &path]));
    assert!(!of_file.contains("kappa"), "{of_file}");

    let liquid = "liquid_alpha_enabled = true has no effect unless yuma3_enabled = true";
    for (command, note) in [
        ("hparams set rho 30 -u 7", "rho = 30 has no effect"),
        ("dev set-param activity_cutoff 400 -u 7", "`activity_cutoff_factor = 4000`"),
        ("hparams set adjustment_interval 50 -u 7", "= 50 has no effect unless registration_rule = interval"),
        ("hparams set flow_exponent 1.5", "= 1.5 has no effect unless share_rule = flow"),
        ("dev set-param liquid_alpha_enabled true -u 7", liquid),
        ("dev set-param yuma3_enabled false -u 7", liquid),
        ("hparams list -u 7", liquid),
    ] {
        let of_command = output(&home, command);
        assert!(of_file.contains(note) && of_command.contains(note), "{note}\n{of_file}\n{of_command}");
    }

    for setting in ["yuma3_enabled true", "liquid_alpha_enabled true", "kappa 40%"] {
        assert!(!output(&home, &format!("dev set-param {setting} -u 7")).contains("no effect"), "{setting}");
    }
}

#[test]
fn a_command_of_another_tool_leads_to_the_right_one() {
    let home = Home::new();
    for (line, meant) in
        [("yuma", "playground"), ("unstake", "stake remove"), ("stake unstake", "stake remove")]
    {
        refused(&home, line, &format!("`taonet {meant}"));
    }
}
