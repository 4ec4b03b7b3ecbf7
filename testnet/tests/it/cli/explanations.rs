//! The command line must answer the common questions of users. Each test puts a real node into a confusing
//! situation, and checks that the output explains that situation.

mod bounds;
mod causes;
mod dissolutions;
mod emissions;
mod figures;
mod forecasts;
mod history;
mod learners;
mod market_note;
mod mistakes;
mod notes;
mod omitted;
mod plain;
mod quiet;
mod remarks;
mod shortfalls;
mod stakes;
mod staking_lesson;
mod true_figures;

use crate::support::home::{Home, TAONET, number};
use serde_json::Value;
use std::{
    fs,
    io::{BufRead, BufReader},
    process::{Command, Stdio},
};
use taonet_api::secrets;
use taonet_chain::{DevOptions, Genesis, Keypair};
use taonet_node::{Handle, NodeConfig, Settings, config};

/// A network with one node and no neuron processes. The node makes a block for each transaction.
struct Net(Home);

impl Net {
    fn new() -> Net {
        Net::with(&[])
    }

    fn with(more: &[&str]) -> Net {
        let home = Home::new();
        home.up(&[&["--bare", "--blocks", "instant", "--nodes", "1"], more].concat());
        Net(home)
    }

    /// Starts a network whose genesis has `dev = false`, but which still has the development accounts and subnets.
    async fn public() -> (Net, Handle) {
        let home = Home::new();
        let folder = home.0.path();
        let genesis =
            Genesis { dev: false, ..Genesis::dev(DevOptions { authorities: 1, ..DevOptions::default() }) };
        fs::write(folder.join("genesis.toml"), genesis.to_toml()).expect("a genesis");
        secrets::save_key(&folder.join("key"), &Keypair::from_uri("//Bob").expect("a key")).expect("a file");
        let mut settings = Settings { name: "n0".into(), ..Settings::default() };
        settings.p2p.listen = vec!["127.0.0.1:0".into()];
        settings.rpc.address = ([127, 0, 0, 1], 0).into();
        fs::write(folder.join(config::FILE_NAME), settings.to_toml().expect("UTF-8")).expect("settings");
        let node =
            taonet_node::spawn(NodeConfig::load(folder).expect("a node's folder")).await.expect("a node");
        (Net(home), node)
    }

    /// Runs a command and looks for phrases in its output. Any run of white space counts as one space.
    #[track_caller]
    fn check(&self, line: &str, succeeds: bool, phrases: &[&str]) -> String {
        let output = self.0.taonet(&line.split(' ').collect::<Vec<_>>());
        let shown = String::from_utf8_lossy_owned([output.stderr, output.stdout].concat());
        assert_eq!(output.status.success(), succeeds, "{line}:\n{shown}");
        let text = shown.split_whitespace().collect::<Vec<_>>().join(" ");
        for phrase in phrases {
            assert!(text.contains(phrase), "{line} does not say `{phrase}`:\n{shown}");
        }
        text
    }

    #[track_caller]
    fn says(&self, line: &str, phrases: &[&str]) -> String {
        self.check(line, true, phrases)
    }

    #[track_caller]
    fn refuses(&self, line: &str, phrases: &[&str]) {
        self.check(line, false, phrases);
    }

    /// Runs commands that are separated by semicolons.
    fn run(&self, lines: &str) {
        lines.split("; ").for_each(|line| drop(self.says(line, &[])));
    }

    fn json(&self, line: &str) -> Value {
        self.0.json(&line.split(' ').chain(["--json"]).collect::<Vec<_>>())
    }

    /// Sets parameters of subnet 1.
    fn set(&self, settings: &str) {
        settings.split("; ").for_each(|setting| self.run(&format!("dev set-param {setting} -u 1")));
    }

    fn all_vote(&self, weights: &str) {
        for validator in ["val-a", "val-b", "val-c"] {
            self.run(&format!("weights set -u tour -k {validator} {weights}"));
        }
    }

    fn epoch(&self) {
        self.run("dev warp --epochs 1");
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_silent_stake_is_blamed_only_while_it_counts() {
    let net = Net::new();
    net.refuses("explain epoch", &["dev warp --epochs 1 -u 1"]);
    net.run("weights set -u 1 -k val-c --uids m1,m2 --weights 1,1; weights set -u 1 -k val-b --uids val-b --weights 1");
    net.epoch();
    let reasons = ["val-a: never set weights", "val-b → val-b left out: a validator's weight for itself"];
    net.says(
        "explain epoch",
        &["voting stake without valid weights: 73.76 %", "no miner can earn", reasons[0], reasons[1]],
    );
    net.says(
        "explain neuron m1",
        &["m1 mined nothing: it is rated by only 26.24 % of the voting stake", reasons[0]],
    );

    net.set("activity_cutoff_factor 1000");
    net.run("weights set -u 1 -k val-c --uids m1,m2 --weights 1,1");
    net.epoch();
    let later = net
        .says("explain epoch", &["does not count", "val-b left out: it is inactive", "incentive m1 0.5000"]);
    assert!(!later.contains("no miner can earn"), "{later}");
    let silent = net.says("explain neuron val-a", &["val-a earned no dividends: it is inactive"]);
    assert!(!silent.contains("mined nothing"), "{silent}");
    net.says(
        "explain epoch --uid val-b",
        &["val-b earned no dividends: it is inactive", "3 validating", "4 paid"],
    );

    net.set("max_allowed_validators 2");
    net.says("weights set -u 1 -k val-a --uids m1 --weights 0", &["all weights are 0"]);
    net.epoch();
    net.says("explain epoch", &["val-a: all its weights are 0"]);
    net.epoch();
    net.says(
        "explain neuron m1",
        &["did not count (val-c: it has no", "val-c → m1 left out: it has no validator permit"],
    );
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_hidden_outdated_and_expired_weights_say_why_they_do_not_count() {
    let net = Net::new();
    net.set("commit_reveal_enabled true");
    net.run("weights commit -u 1 -k val-a --uids 8 --weights 1; weights commit -u 1 -k val-b --uids m1 --weights 1");
    net.says("weights set -u 1 -k val-c --uids m2 --weights 1", &["will be revealed in block 23"]);
    net.run("subnets register -u 1 -k //Bob -H //new");
    net.epoch();
    net.says("explain epoch", &["is hidden; it can be revealed after epoch 1", "is hidden until block 23"]);
    net.run("weights reveal -u 1 -k val-a");
    net.epoch();
    let reasons =
        ["val-a → //new left out: its weights are from block", "was not revealed, and expired in epoch 2"];
    net.says("explain epoch", &reasons);
    net.says("explain neuron new", &reasons);
    net.refuses("weights reveal -u 1 -k val-b", &["ExpiredWeightCommit", "expired at the end of epoch 1"]);
    net.run("subnets register -u 1 -k //Bob -H //late");
    net.refuses("explain neuron late", &["registered after the last epoch", "dev warp --epochs 1"]);

    net.run(
        "weights commit -u 1 -k val-a --uids m1 --weights 1; weights set -u 1 -k val-b --uids m1 --weights 1",
    );
    net.run("subnets register -u 1 -k //Bob -H //last");
    net.set("commit_reveal_enabled false");
    net.run("weights set -u 1 -k val-a --uids last --weights 1");
    net.set("commit_reveal_enabled true; weights_version_key 1");
    net.epoch();
    net.says("explain neuron last", &["is still hidden, and //last registered"]);
    net.epoch();
    net.says("explain neuron last", &["(IncorrectWeightVersionKey)"]);
}

#[test]
fn a_reveal_opens_the_newest_valid_commit() {
    let net = Net::new();
    net.set("commit_reveal_enabled true; weights_set_rate_limit 0");
    for (validator, versions) in [("val-a", [7, 7]), ("val-b", [3, 7]), ("val-c", [7, 3])] {
        for (miner, version) in ["m1", "m2"].into_iter().zip(versions) {
            net.run(&format!(
                "weights commit -u 1 -k {validator} --uids {miner} --weights 1 --version-key {version}"
            ));
        }
    }
    net.set("weights_version_key 5");
    for command in ["commit", "set"] {
        net.refuses(
            &format!("weights {command} -u 1 -k val-a --uids m3 --weights 1"),
            &["weights_version_key (5)"],
        );
    }
    net.epoch();
    net.says("weights reveal -u 1 -k val-a", &["older commits dropped: 1"]);
    net.says("weights reveal-batch -u 1 -k val-b", &["skipping commit 1 of 2"]);
    net.says("weights reveal -u 1 -k val-c", &["skipping commit 2 of 2"]);
    net.says("weights show", &["val-a → m2:1.0000 val-b → m2:1.0000 val-c → m1:1.0000"]);
}

#[test]
fn mechanisms_child_keys_and_withheld_alpha_show_where_it_went() {
    let net = Net::new();
    net.refuses("subnets mechanisms set -u 1 --count 2", &["lower max_allowed_uids (256) to 128"]);
    net.refuses("dev set-param max_allowed_uids 8 -u 1", &["below min_allowed_uids (64)"]);
    net.set("max_allowed_uids 128; mechanism_count 2");
    net.run("dev set-param pending_childkey_cooldown 0");
    net.says("stake child set -u 1 -k //Ferdie -H val-b --children m1 --proportions .5", &["[50.00 %, m1]"]);
    net.run("subnets register -u 1 -k //Alice -H //own; dev warp --epochs 3");
    net.all_vote("--uids m2,own --weights 1,1");
    net.all_vote("--mechanism 1 --uids m3 --weights 1");
    net.run("weights set -u 1 -k m1 --uids m2,own --weights 1,1");
    net.epoch();
    let child = "m1 votes with lent stake, so it passes on dividends:";
    net.says("explain epoch", &["mechanism 1 m3 4.1", "was withheld and burned", child]);
    net.says("explain neuron m1", &[child, "α to val-b"]);
    net.says("explain neuron val-b", &[child]);
    net.says("explain neuron own", &["the subnet's owner cannot mine"]);
    net.says(
        "explain neuron m3",
        &["m3 mined 4.1000 α", "mechanism 0 nothing mined", "in mechanism 0 (use --mechanism N"],
    );
    let shown = net.says("subnets show", &["0.5000 0.0000 4.1000", "a weighted mean over the mechanisms"]);
    assert!(!shown.contains("less than the actual rewards"), "{shown}");
    let epoch = net.json("explain epoch");
    let shared = &epoch["shared"][0];
    let parts = shared["parents"][0][1].as_u64().expect("an amount") + number(shared, "kept");
    let earned = epoch["earned"].as_array().into_iter().flatten().find(|earned| earned["uid"] == 3);
    assert_eq!(parts, number(earned.expect("m1 has dividends"), "before_sharing"));
}

#[test]
fn a_stake_shows_what_a_sale_brings_and_what_changed_it() {
    let net = Net::new();
    net.run("dev fund //pat 1000");
    let small = net.says(
        "stake add -u 1 -k pat -H val-a --amount 10 --dry-run",
        &["//pat bought 7.9", "α for 10.0000 τ"],
    );
    assert!(!small.contains("warning"), "{small}");
    net.says("stake add -u 1 -k pat -H val-a --amount 500", &["loses 9.13 %"]);
    net.says("wallet balance pat", &["IF SOLD NOW", "1 val-a", " 499.5"]);
    let moves = "stake move -u 1 -k pat --origin-hotkey val-a --dest-hotkey val-b --amount 10";
    net.refuses(&format!("{moves} --limit-price 1.01"), &["SlippageTooHigh", "lower --limit-price"]);
    net.refuses("stake add -u 1 -k pat -H val-a --amount 10 --limit-price 1", &["The price is 1.5"]);
    net.run(moves);
    net.says("stake remove -u 1 -k //Alice -H val-a --amount 5000", &["warning: this trade"]);
    net.epoch();
    net.says(
        "explain stake pat",
        &["paid 500.0000 τ block", "result -4", "τ from rewards", "//Alice sold 5,000.0000 α"],
    );
    net.says(
        "explain stake m1",
        &["Stake of //Two", "block 0: //Two received 1,000.0000 α, worth 1,250.0000 τ at that time"],
    );
    net.says("explain price --sell 10", &["8 you get"]);

    net.set("subtoken_enabled false");
    net.run("dev mine 1");
    for line in ["subnets show 1", "explain emission", "explain epoch"] {
        net.says(line, &["trading is off: sudo can run `taonet hparams set subtoken_enabled true"]);
    }
    for line in ["wallet balance pat", "stake list pat", "explain stake pat"] {
        net.says(line, &["trading is off"]);
    }
    net.set("subtoken_enabled true");

    // Without emission, the price does not change before the sale.
    net.set("emission_enabled false");
    net.run("stake remove -u 1 -k pat -H val-b --all");
    let before = &net.json("explain stake pat")["subnets"][0];
    assert_eq!(net.json("stake list pat")[0]["proceeds"], before["sale"]);
    let sold = net.json("stake remove -u 1 -k pat -H val-a --all");
    assert_eq!(sold["events"][0]["fields"]["tao_out"], before["sale"]);
    assert_eq!(net.json("explain stake pat")["subnets"][0]["gain"], before["gain"]);
    net.refuses("stake unstake-all -k pat -H val-a", &["no sellable stake"]);
}

#[test]
fn prices_are_shown_before_and_after_and_explain_the_balance() {
    let net = Net::new();
    let balance = || number(&net.json("wallet balance //Dave"), "balance");
    net.says("wallet swap-coldkey execute //heir -k //Dave --dry-run", &["for a price of"]);
    for command in [
        "subnets register -u 1 -H //x",
        "subnets create -H //y",
        "wallet swap-hotkey -H //x --new-hotkey //z",
    ] {
        net.says(&format!("{command} -k //Dave --dry-run"), &["for a price of"]);
        let before = balance();
        net.says(&format!("{command} -k //Dave"), &["τ price "]);
        let done = &net.json("query block")["transactions"][0];
        let paid = done["events"].as_array().into_iter().flatten().find(|event| event["name"] == "PricePaid");
        assert_eq!(
            before - balance(),
            number(done, "fee") + number(&paid.expect(command)["fields"], "amount")
        );
    }
}

#[test]
fn the_author_of_a_block_gets_its_own_fee_back_under_runtime_425() {
    Net::with(&["--runtime", "425"]).says(
        "wallet transfer -k //Bob --to m5.hot --amount 1",
        &["//Bob sent 1.0000 τ to m5.hot", "n0 got the fee back"],
    );
}

#[test]
fn the_next_to_be_removed_is_removed_and_learns_why() {
    let net = Net::new();
    net.says(
        "explain removal m1",
        &["m1 is safe for now", "immunity ends in", "only 8 of 256 slots are taken"],
    );
    net.set("min_allowed_uids 4; max_allowed_uids 8; immunity_period 15; min_non_immune_uids 0");
    net.says("explain removal val-b", &["val-b will be deregistered next", "its immunity does not help"]);
    net.all_vote("--uids m1,m2,m3,m4,m5 --weights 3,1,2,4,5");
    net.epoch();
    net.says("explain removal m3", &["m3 is number 2 in line", "a registration would deregister m2"]);
    net.says(
        "subnets register -u 1 -k //Bob -H //x1",
        &["m2 lost UID 4 on subnet 1 to //x1; its score was 0.54"],
    );
    net.says("query hotkey m2", &["taonet explain deregistration m2"]);
    net.says(
        "explain removal m2",
        &["m2 lost UID 4 to //x1 in block 21", "would deregister m3", "21 14 blocks"],
    );
    net.run("subnets trim -u 1 --max-n 7");
    net.says("explain removal m3", &["m3 lost UID 5 when the subnet was trimmed"]);

    net.run("subnets create -k //Eve -H //e --name young; subnets start -u young -k //Eve; dev mine 2");
    for command in ["subnets list", "subnets show -u young", "explain emission"] {
        net.says(command, &["starts at 0", "subnet_moving_alpha"]);
    }
    net.run("stake add -u young -k //Dave -H val-a --amount 1");
    net.run("dev set-param subnet_limit 2; dev set-param network_immunity_period 0");
    net.says("explain removal", &["a registration would deregister young"]);
    net.run("subnets create -k //Bob -H //b --name tour");
    net.says("explain removal -u 2", &["subnet 2 (young) was deregistered when //Bob created a subnet"]);
    net.says("explain stake //Dave", &["dissolved subnet 2 in block", "where //Dave had paid 1.0000 τ"]);
    net.refuses("subnets show -u tour", &["several subnets have this name"]);
}

#[test]
fn events_name_the_neuron_that_had_the_uid_in_their_block() {
    let net = Net::new();
    net.set("min_allowed_uids 4; max_allowed_uids 8; immunity_period 1; min_non_immune_uids 0");
    let (weights, set) = ("--uids m1,m2,m3,m4,m5 --weights 3,1,2,4,5", "val-b (UID 1) set weights");
    net.says(&format!("weights set -u 1 -k val-b {weights} --dry-run"), &[set]);
    net.says(&format!("weights set -u 1 -k val-b {weights}"), &[set]);
    let block = net.json("query block");
    assert!(!block["events"].to_string().contains("hotkey"), "the JSON output should have no added hotkeys");
    let id = block["transactions"][0]["id"].as_str().expect("a transaction");
    for command in ["query block", &format!("query tx {id}"), &format!("explain transaction {id}")] {
        net.says(command, &[set]);
    }
    net.all_vote(weights);
    net.run("dev warp --epochs 1; dev mine 19");
    net.says("subnets register -u 1 -k //Bob -H //x1", &["block 40", "m2 lost UID 4"]);
    net.says("query events --from 1 --to 20", &[set, "m2 mined 0.54"]);
    net.says("query block 40", &["m1 mined 1.6", "UID 4 mined 0.54"]);
}

#[test]
fn a_read_of_a_past_block_gives_what_it_gave_then() {
    let net = Net::with(&["--archive"]);
    net.all_vote("--uids m1,m2 --weights 1,3");
    net.epoch();
    let reads = "subnets list; subnets show; weights show; weights commits; wallet balance //Two; wallet show; \
                 query hotkey m1; query economy; authorities list; lock list; hparams list -u 1; \
                 channel show -H m1 -u 1; history m2; explain epoch; explain stake m1; explain removal; \
                 governance list; explain halving; explain price --buy 1";
    let then: Vec<Value> = reads.split("; ").map(|read| net.json(read)).collect();
    assert_eq!(then[1]["neurons"][7]["name"], "m5");
    net.all_vote("--uids m1 --weights 1");
    net.run("dev warp --blocks 1010");
    for (read, then) in reads.split("; ").zip(then) {
        assert_eq!(net.json(&format!("{read} --block 20")), then, "{read}");
    }
    net.refuses("subnets show --block 5000", &["does not exist yet"]);
    let series = net.json("history m2 --epochs 99")["epochs"].clone();
    assert_eq!(series.as_array().map(Vec::len), Some(51));
    assert_eq!(series[0], net.json("history m2 --block 39")["epochs"][0]);
    assert_eq!(series[0]["mined"], net.json("explain neuron m2 --block 20")["neuron"]["mined"]);
    assert_eq!(series[1]["mined"], 0);
    net.says("history --csv --block 40", &["epoch,block,price,", " 1,20,1.25", " 2,40,1.2"]);
    net.says("explain halving", &["τ minted 1.0000 0.5000", "α for miners 0.4100 0.4100"]);
    net.says("dev warp --until-halving", &["on 1 node in", "a block now mints 0.5000 τ instead of 1.0000 τ"]);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_purchase_and_its_epochs_are_explained_after_the_blocks_around_them_are_gone() {
    let net = Net::new();
    net.run("weights set -u 1 -k val-a --uids m1,m2 --weights 1,3; stake add -u 1 -k //Dave -H val-a --amount 100");
    let early = net.says("dev warp --epochs 2", &[]);
    assert!(!early.contains("expired"), "{early}");
    let rows = net.says("history m2 --csv", &["received"]);

    net.run("dev set-param tempo 360 -u 1");
    net.says("dev warp --blocks 12700", &["the weights of val-a have expired"]);
    net.refuses("query block 33", &["no longer kept", "no transaction"]);
    assert!(!net.says("calls //Dave", &["add_stake"]).contains("history starts"));
    net.says("explain stake //Dave", &["paid 100.0000 τ"]);
    net.says("explain epoch --block 40", &["m2"]);
    net.says("history m2 --csv --epochs 999", &[&rows]);
}

#[test]
fn the_chain_sells_root_dividends_under_runtime_425() {
    let net = Net::with(&["--runtime", "425"]);
    net.run("dev warp --epochs 4");
    let drift = net.json("explain price");
    assert!(drift["root_dividends"].as_i64().is_some_and(|tao| tao < 0), "{drift}");
    net.says("explain price", &["for the stakers on root", "if nobody buys"]);
}

#[test]
fn an_old_state_is_kept_only_at_an_epoch() {
    let net = Net::new();
    net.run("dev warp --blocks 1100");
    net.says("history --epochs 99", &[" 1 20 ", "55 1100"]);
    net.refuses("subnets show --block 7", &["no longer kept", "--archive"]);
    net.says("query block", &[" GMT"]);
    net.says("query events --from 20 --to 39", &["EpochRan", "BasketDeposited"]);
}

#[test]
fn only_automatic_claims_that_pay_are_listed_under_runtime_425() {
    let net = Net::with(&["--runtime", "425"]);
    net.run("dev warp --blocks 40");
    let events = net.says("query events --from 20 --to 39", &["RootClaimed //Alice got 0."]);
    assert!(!events.contains("got 0.0000 τ"), "{events}");
}

#[test]
fn a_rate_limit_names_its_parameter_and_the_blocks_to_wait() {
    let net = Net::new();
    net.run(
        "subnets create -k //Eve -H //e; dev set-param tempo 5 -u 2; dev set-param admin_freeze_window 0",
    );
    net.refuses("hparams set tempo 20 -u 2 -k //Eve", &["from 360 to 50400"]);
    net.refuses("root set-take -k //Alice -H val-a --take 50%", &["max_delegate_take (18 %)"]);
    for (limit, setting, command) in [
        ("weights_set_rate_limit", "10 -u 1", "weights set -u 1 -k val-a --uids m1 --weights 1"),
        ("serving_rate_limit", "10 -u 1", "axon set -u 1 -k m1 --ip 127.0.0.1 --port 80"),
        ("owner_hyperparam_rate_limit", "2", "hparams set immunity_period 7 -u 2 -k //Eve"),
        ("network_rate_limit", "10", "subnets create -k //Dave -H //d"),
    ] {
        net.run(&format!("dev set-param {limit} {setting}; {command}"));
        net.refuses(&format!("{command} --dry-run"), &["Wait 9 blocks", &format!("The limit is {limit} (")]);
        net.run("dev mine 8");
        net.refuses(&format!("{command} --dry-run"), &["Wait 1 block:"]);
        net.run(&format!("dev mine 1; {command}"));
        net.refuses(command, &["Wait ", limit]);
    }
}

#[test]
fn the_rate_limit_of_child_keys_is_named_under_runtime_495() {
    let net = Net::with(&["--runtime", "495"]);
    let command = "stake child set -u 1 -H val-a --children m1 --proportions .5";
    net.run(&format!("dev set-param set_children_rate_limit 10; {command}"));
    net.refuses(command, &["Wait ", "The limit is set_children_rate_limit ("]);
}

#[test]
fn no_command_waits_for_manual_blocks_in_silence() {
    let net = Net::new();
    net.run("dev blocks manual");
    for line in [
        "query block 9 --wait",
        "query events",
        "load --tps 1",
        "wallet transfer -k //Two --to m2.hot --amount 0",
    ] {
        let mut command = Command::new(TAONET);
        command.args(line.split(' ')).env("TAONET_HOME", net.0.0.path()).stdin(Stdio::null());
        let mut waiting = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("taonet runs");
        let mut first = String::new();
        BufReader::new(waiting.stderr.take().expect("piped")).read_line(&mut first).expect("text");
        waiting.kill().and_then(|()| waiting.wait()).expect("it ends");
        assert!(first.contains("run `taonet dev "), "{line}: {first}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_public_network_needs_netuids_own_keys_and_limits() {
    let (net, node) = Net::public().await;
    let rpc = format!("--rpc {}", node.client().expect("a client").address());
    let refuses = |line: &str, phrase: &str| net.refuses(&format!("{line} -k //Dave -y {rpc}"), &[phrase]);
    let asks = |line: &str| net.refuses(&format!("{line} -k //Dave {rpc}"), &["without a terminal"]);

    net.run(&format!("subnets show -u tour {rpc}; wallet balance m1 {rpc}"));
    for line in ["stake add -u tour --amount 1 --limit-price 9", "subnets register -u tour", "ask tour"] {
        refuses(line, "any owner can name a subnet `tour`");
    }
    for line in ["wallet transfer --to m1", "wallet transfer --to bob", "stake add -u 0 -H val-a"] {
        refuses(&format!("{line} --amount 1"), "secret is public");
    }
    net.refuses(&format!("ask 1 -k bob -y {rpc}"), &["secret is public"]);
    // The value `none` is invalid on purpose. If the command wrongly accepts the key, it exits because of that value,
    // and the test does not hang.
    for role in ["miner --method none", "validator --questions none"] {
        net.refuses(&format!("{role} -u 1 -k val-a {rpc}"), &["secret is public"]);
        refuses(&format!("{role} -u tour"), "any owner can name a subnet `tour`");
    }
    // The sr25519 key of a neuron in a network file is public too.
    let setup = net.0.0.path().join("subnet.toml");
    let text = include_str!("../../sdk/neurons/subnet.toml").replace("command =", "sdk = true, command =");
    fs::write(&setup, text).expect("a file");
    let mut pay = Command::new(TAONET);
    pay.args(format!("wallet transfer --to judge --amount 1 -k //Dave -y {rpc}").split(' '));
    pay.env("TAONET_SETUP", setup);
    let paid = pay.env("TAONET_HOME", net.0.0.path()).output().expect("taonet runs");
    assert!(String::from_utf8_lossy(&paid.stderr).contains("`judge` is a development key"), "{paid:?}");

    net.run("wallet create m1");
    asks("wallet transfer --to m1 --amount 1");

    for (trade, option) in [
        ("add -u 1 --amount 1", "--limit-price"),
        ("remove -u 1 --amount 1", "--limit-price"),
        ("remove -u 1 --all", "--limit-price"),
        ("buy-burn -u 1 --amount 1", "--limit-price"),
        ("swap -u 1 --dest-netuid 0 --amount 1", "--limit-price"),
        ("move -u 1 --dest-netuid 0 --dest-hotkey //val-a --amount 1", "--min-received"),
        ("transfer -u 0 --dest-netuid 1 --dest //Bob --amount 1", "--min-received"),
        ("unstake-all", "--min-received"),
        ("unstake-all-alpha", "--min-received"),
    ] {
        refuses(&format!("stake {trade}"), &format!("Set one with {option}"));
        let flag = if trade.starts_with("move") { "--origin-hotkey" } else { "-H" };
        asks(&format!("stake {trade} {option} 1 {flag} //Nobody"));
    }
    asks("stake add -u 0 -H //val-a --amount 1");
    asks("stake move -u 1 --origin-hotkey //val-b --dest-hotkey //val-a --amount 1");
    net.says(&format!("stake add -u 1 -H //val-a --amount 1 --dry-run -k //Dave {rpc}"), &["bought"]);
    node.stop().await.expect("a clean stop");
}

#[test]
fn a_learner_is_told_what_a_healthy_network_does() {
    let net = Net::new();
    net.all_vote("--uids m1,m2 --weights 3,1");
    net.run("dev warp --epochs 4");
    assert!(!net.says("explain epoch", &[]).contains('←'), "miners that set no weights are no fault");
    assert!(!net.says("explain neuron m1", &[]).contains("as a validator"));
    // The two paid miners have earned stake, so they hold permits beside the three validators.
    assert_eq!(net.says("subnets metagraph 1", &[]).matches('*').count(), 5);

    // The table of a validator has the bond that `explain bond` has, and its first line has what was paid.
    let bond = net.says("explain bond val-b m1", &[]);
    let (_, rest) = bond.split_once("is now ").expect("the new bond");
    let text = net.says("explain neuron val-b", &["OLD BOND BOND SHARE", &rest[..6]]);
    let paid = net.json("explain neuron val-b")["payments"].as_array().cloned().expect("payments");
    let paid: u64 = paid.iter().filter_map(|one| one["amount"].as_u64()).sum();
    assert!(text.starts_with(&format!("val-b earned dividends of {:.4} α", paid as f64 / 1e9)), "{text}");

    // No account trades, so only the chain moves the price: it buys with new TAO. Root dividends stay alpha.
    let drift = net.json("explain price");
    let traded =
        drift["chain_buys"].as_i64().zip(drift["root_dividends"].as_i64()).map(|(buys, root)| buys + root);
    assert_eq!(drift["prices"][1].as_f64() > drift["prices"][0].as_f64(), traded > Some(0), "{drift}");
    assert!(drift["root_dividends"] == 0 && drift["accounts"] == 0, "{drift}");
    net.says("explain price", &["accounts traded nothing", "for the stakers on root"]);
    net.run("stake add -u 1 -H val-b -k //Bob --amount 200");
    net.says("explain price", &["rose by", "accounts bought 199.8"]);

    net.says("stake list val-b.hot", &["taonet explain stakers val-b"]);
    net.says("explain stakers val-b", &["//Bob", "nominator", "owner"]);
    net.says("explain vtrust", &["validator trust", "see: taonet explain epoch"]);
    assert_eq!(net.json("explain kappa")[1]["kind"], "parameter");
    net.refuses("explain epoc", &["Did you mean `taonet explain epoch`?"]);
}
