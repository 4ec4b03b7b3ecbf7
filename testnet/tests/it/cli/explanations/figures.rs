//! The numbers on the screens equal what the chain holds or charges. The expected values come from the raw state, and
//! are formatted here, so they share no code with the screens.

use super::Net;
use crate::support::home::{Home, number, text};
use taonet_api::client::{Access, BlockingClient};
use taonet_chain::{
    AccountId, Keypair,
    ledger::{accounts, stakes, subnets},
    state::StateRead,
};

/// A network, and a client that reads its state.
struct Ledger {
    net: Net,
    client: BlockingClient,
}

fn account(uri: &str) -> AccountId {
    Keypair::from_uri(uri).expect("a key").account()
}

fn tokens(units: u64) -> String {
    let rounded = (units + 50_000) / 100_000;
    format!("{}.{:04}", rounded / 10_000, rounded % 10_000)
}

/// The number that follows `label` on a screen.
#[track_caller]
fn number_after(screen: &str, label: &str) -> f64 {
    let word = screen.split_once(label).and_then(|(_, rest)| rest.split_whitespace().next());
    let number = word.and_then(|word| word.replace(',', "").parse().ok());
    number.unwrap_or_else(|| panic!("no number follows `{label}` in: {screen}"))
}

/// The first `N` numbers after `label` on a screen.
#[track_caller]
fn numbers_after<const N: usize>(screen: &str, label: &str) -> [f64; N] {
    let (_, rest) = screen.split_once(label).unwrap_or_else(|| panic!("`{label}` is missing in: {screen}"));
    let numbers = rest.split_whitespace().filter_map(|word| word.replace(',', "").parse().ok());
    let numbers = Vec::from_iter(numbers.take(N));
    numbers.try_into().unwrap_or_else(|_| panic!("too few numbers follow `{label}` in: {screen}"))
}

/// The rest of a screen, from `heading` on.
#[track_caller]
fn from<'s>(screen: &'s str, heading: &str) -> &'s str {
    &screen[screen.find(heading).unwrap_or_else(|| panic!("`{heading}` is missing in: {screen}"))..]
}

impl Ledger {
    fn start(runtime: &str) -> Ledger {
        let home = Home::new();
        let network = home.up(&["--bare", "--runtime", runtime]);
        let client = BlockingClient::connect(text(&network["nodes"][0], "rpc"), &Access::default());
        Ledger { net: Net(home), client: client.expect("a node") }
    }

    fn read<T>(&self, read: impl FnOnce(&dyn StateRead) -> T) -> T {
        let state = self.client.state_after(self.net.0.height());
        let value = read(&state);
        state.finish().expect("the state is read");
        value
    }

    fn balance(&self) -> u64 {
        self.read(|state| accounts::balance(state, &account("//pat")).units())
    }

    /// Like [`Net::says`], but ignores commas.
    #[track_caller]
    fn shows(&self, line: &str, phrase: &str) {
        let screen = self.net.says(line, &[]).replace(',', "");
        assert!(screen.contains(phrase), "{line} does not show `{phrase}`: {screen}");
    }

    /// Runs a transaction, checks its receipt, and returns what it cost in addition to its fee.
    fn charge_of(&self, line: &str) -> u64 {
        let before = self.balance();
        let receipt = self.net.says(&format!("{line} -k //pat -q"), &[]).replace(',', "");
        let fee = (number_after(&receipt, " fee ") * 1e9).round() as u64;
        let price = before - self.balance() - fee;

        let mentions = receipt.matches(&format!(" {} τ", tokens(price))).count();
        assert_eq!(mentions, usize::from(price > 0), "{line} cost {price}: {receipt}");
        price
    }

    /// Creates subnet 2 with the validator `//v` and the miner `//m`, and compares each quote with the charge.
    fn check_costs(&self) {
        let before = self.net.0.height();
        let cost = tokens(self.charge_of("subnets create -H //v --name own"));
        self.shows(&format!("subnets burn-cost --block {before}"), &format!("costs {cost} τ"));
        self.shows(&format!("query economy --block {before}"), &format!("subnet cost {cost} τ"));
        self.net.run("subnets start -u 2 -k //pat");

        for (netuid, line) in [(0, "root register -H //v"), (1, "subnets register -u 1 -H //w")] {
            // The price falls with every block, unless it is at its minimum.
            self.net.run(&format!("dev set-param min_burn 0.987654 -u {netuid}; dev mine 20"));
            let before = self.net.0.height();
            let slots = self.net.json(&format!("subnets show -u {netuid}"))["subnet"].clone();
            let slots = format!("{}/{}", slots["neurons"], slots["max_neurons"]);

            let cost = tokens(self.charge_of(line));
            self.shows(&format!("subnets list --block {before}"), &format!("{slots} {cost} "));
            self.shows(
                &format!("subnets show -u {netuid} --block {before}"),
                &format!("registration {cost} τ"),
            );
        }
        self.net.run("subnets register -u 2 -H //m -k //Eve");
    }

    fn check_holdings(&self) {
        let hotkey = account("//v");
        let [on_root, on_subnet] =
            [0, 2].map(|netuid| self.read(|state| stakes::hotkey_total(state, netuid, &hotkey).units()));
        let weight = tokens(on_subnet + on_root * 7 / 100);

        let pool = self.read(|state| subnets::state_of(state, 2)).expect("a subnet").pool;
        let price = format!("{:.4}", pool.price().to_bits() as f64 / 2_f64.powi(64));
        let reserves = [pool.tao.units(), pool.alpha.units()].map(tokens);

        let mut table = vec![
            ("wallet balance //pat", format!("balance {} τ", tokens(self.balance()))),
            ("subnets metagraph -u 0", format!("//v //pat {} ", tokens(on_root))),
            ("subnets metagraph -u 2", format!("//v //pat {} {weight} ", tokens(on_subnet))),
            ("subnets metagraph -u 2", "plus 7 % of".to_owned()),
            ("history //v -u 2", format!(" 0 {weight} ")),
            ("query hotkey //v", format!("{} τ staked", tokens(on_root))),
            ("query hotkey //v", format!("{} α staked", tokens(on_subnet))),
            ("root get-take //v", "keeps 12.50 % of".to_owned()),
            ("subnets show -u 2", format!("pool {} τ {} α", reserves[0], reserves[1])),
            ("subnets list", reserves.join(" ")),
            ("history -u 2", reserves.join(" ")),
            ("accounts", "initial balances".to_owned()),
        ];
        for line in [
            "subnets list",
            "subnets show -u 2",
            "subnets price -u 2",
            "history -u 2",
            "top -u 2",
            "explain price -u 2",
            "explain stake //pat",
        ] {
            table.push((line, format!(" {price} ")));
        }
        for (netuid, unit) in [(0, 'τ'), (2, 'α')] {
            let stake = self.read(|state| stakes::stake(state, netuid, &hotkey, &account("//pat")).units());
            let stake = format!("{} {unit}", tokens(stake));
            table.extend([
                ("stake list //pat", format!("{netuid} //v {stake}")),
                ("explain stakers //v", format!("{netuid} //pat {stake}")),
                ("explain stake //pat", format!("{stake} with //v")),
            ]);
        }

        for (line, phrase) in table {
            self.shows(line, &phrase);
        }
    }

    fn check_that_root_has_no_alpha(&self) {
        for line in [
            "lock add -u 0 -H //v -k //pat --amount 3",
            "lock list -u 0",
            "stake remove -u 0 -H //v -k //Dave --amount 9999",
            "query events --from 1 --to HEIGHT -u 0",
            "subnets show -u 0",
            "explain price -u 0 --buy 5",
            "explain price -u 0 --sell 5",
        ] {
            let screen = self.net.says(&line.replace("HEIGHT", &self.net.0.height().to_string()), &["τ"]);
            assert!(!screen.contains('α'), "{line}: {screen}");
        }
    }
}

#[test]
fn balances_stakes_prices_and_costs_are_those_of_the_chain() {
    for runtime in ["425", "608"] {
        let ledger = Ledger::start(runtime);
        ledger.net.run("dev fund //pat 54321.98765; dev set-param tao_weight 7%");
        ledger.check_costs();

        ledger.net.run(
            "stake add -u 0 -H //v -k //pat --amount 12345.67895; stake add -u 0 -H //v -k //Dave --amount 77; \
             stake add -u 2 -H //v -k //pat --amount 41.5; stake add -u 2 -H //v -k //Dave --amount 3; \
             stake remove -u 2 -H //v -k //pat --amount 2; wallet transfer -k //Dave --to //pat --amount 5; \
             root set-take -H //v -k //pat --take 12.5%; weights set -u 2 -k //v --uids 1 --weights 1; \
             dev warp --epochs 2 -u 2",
        );
        ledger.check_holdings();
        ledger.check_that_root_has_no_alpha();
    }
}

#[test]
fn a_validator_learns_where_its_dividends_went_and_how_to_get_them() {
    let net = Net::with(&["--preset", "demo"]);
    net.run(
        "subnets create -k //Dave -H //v; subnets start 4 -k //Dave; subnets register -u 4 -k //Eve -H //m; \
         stake add -u 4 -k //Dave -H //v --amount 10; weights set -u 4 -k //v --uids 1 --weights 1; \
         dev warp --epochs 3 -u 4",
    );

    let explain = || net.says("explain neuron //v -u 4", &[]);
    let screen = explain();
    let missing =
        number_after(&screen, "its share of the dividends is") - number_after(&screen, "but it was paid");
    assert!((missing - number_after(&screen, "none of the")).abs() < 0.0002, "{screen}");
    assert!(screen.contains("was recycled"), "{screen}");

    for command in screen.split('`').filter_map(|part| part.strip_prefix("taonet ")) {
        net.run(command);
        assert!(!explain().contains(command), "`{command}` is suggested again");
    }

    net.run("weights set -u 4 -k //v --uids 1 --weights 1; dev warp --epochs 12 -u 4");
    let epochs = net.json("history //m -u 4 --epochs 12")["epochs"].as_array().cloned().expect("epochs");
    assert!(epochs.len() == 12 && epochs.iter().all(|epoch| number(epoch, "mined") > 8_000_000_000));
    assert!(number_after(&explain(), "earned dividends of") > 8.0);
}

#[test]
fn derived_numbers_follow_from_the_inputs_beside_them() {
    let net = Net(Home::new());
    net.0.up(&["--subnets", "text"]);

    // Before the first epoch, the miners count equally.
    let answer = net.json("ask text ___");
    let purchases = answer["purchases"].as_array().expect("purchases");
    for (guess, together) in answer["beliefs"][0].as_object().expect("a belief") {
        let sum: u64 = purchases.iter().filter_map(|purchase| purchase["answer"][0][guess].as_u64()).sum();
        let mean = sum / purchases.len() as u64;
        assert!(mean.abs_diff(together.as_u64().expect("a share")) < 10, "{guess}: {answer}");
    }

    let screen = net.says("ask text ___", &[]);
    let [paid, fees, alpha, price] =
        ["paid ", "; after", "receive about", "α at"].map(|label| number_after(&screen, label));
    assert!(((paid - fees) / price - alpha).abs() < 0.0001, "{screen}");

    let screen = net.says("explain halving -q", &["GROWTH(α) ISSUED(α) HALVES AT(α) IN BLOCKS"]);
    let last_row = Vec::from_iter(screen.rsplit(' ').take(4).map(|cell| number_after(cell, "")));
    let [blocks, threshold, issued, growth] = last_row[..] else { panic!("{screen}") };
    assert!(((threshold - issued) / blocks - growth).abs() < 0.0001, "{screen}");
}

#[test]
fn the_shares_after_the_gate_follow_from_the_screen() {
    let net = Net::with(&["--preset", "demo"]);
    let screen = net.says("explain emission -q", &[]);
    let gate = from(&screen, "BEFORE KEPT");
    let rows = ["1 text", "2 hear", "3 see"].map(|subnet| numbers_after::<4>(gate, subnet));

    for [before, kept, left, _] in rows {
        assert!((before * kept / 100.0 - left).abs() < 0.01, "{gate}");
    }

    let total = number_after(gate, "SHARE = LEFT /");
    assert!((rows.iter().map(|[_, _, left, _]| left).sum::<f64>() - total).abs() < 0.02, "{gate}");
    for [_, _, left, share] in rows {
        assert!((100.0 * left / total - share).abs() < 0.02, "{gate}");
    }
}

#[test]
fn a_comparison_begins_with_earnings_and_its_gains_follow_from_the_screen() {
    let screen = Net(Home::new()).says("compare cabal-above-kappa --set kappa=70%", &[]);
    let first_table = screen.split_once("BEFORE").expect("a table").0;
    assert!(first_table.contains("each neuron earned"), "{screen}");

    let first_prices = numbers_after::<2>(&screen, "First price of α");
    let last_prices = numbers_after::<2>(&screen, "Last price of α");
    for name in ["val-a", "cabal-a"] {
        let earned = numbers_after::<2>(from(&screen, "UID, NEURON"), name);
        let [stake, from_price @ ..] = numbers_after::<3>(from(&screen, "COLDKEY, STAKE"), name);
        let growth = numbers_after::<2>(from(&screen, "COLDKEY ROLE"), name);

        // A price is rounded to four decimals.
        for run in 0..2 {
            let rise = last_prices[run] - first_prices[run];
            assert!((stake * rise - from_price[run]).abs() < stake * 0.0001, "{screen}");
            assert!(
                (earned[run] * last_prices[run] + from_price[run] - growth[run]).abs() < 0.005,
                "{screen}"
            );
        }
    }
}

#[test]
fn a_sale_has_the_same_amount_on_every_screen_and_it_includes_the_fee() {
    let net = Net::with(&["--preset", "demo"]);
    let quote = net.says("explain price -u text --sell 1000", &[]);
    let price = number_after(&quote, "3 price");

    let receipt = net.says("stake remove -u text -k //Alice -H val-a --amount 1000", &[]);
    let height = net.0.height();
    let events = net.says(&format!("query events --from {height} --to {height}"), &[]);
    let position = net.says("explain stake //Alice", &[]);

    let sale = numbers_after::<3>(&receipt, "//Alice sold");
    let [alpha, tao, average] = sale;
    assert_eq!(alpha, 1000.0, "{receipt}");
    assert!((tao / alpha - average).abs() < 0.0001, "{receipt}");
    assert_eq!(number_after(&receipt, "including a pool fee of"), number_after(&quote, "4 fee"));
    assert_eq!(numbers_after(&events, "//Alice sold"), sale, "{events}");
    assert_eq!(numbers_after(&position, "//Alice sold"), sale, "{position}");

    // The warning says that its loss includes the fee, which is 0.05 % of the sale.
    let lost = number_after(&receipt, "this trade loses") / 100.0;
    assert!((1.0 - tao / (alpha * price) - lost).abs() < 0.0002, "{quote} {receipt}");
}
