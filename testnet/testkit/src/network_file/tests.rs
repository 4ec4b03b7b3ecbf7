//! Writes and rereads network files with random settings.

use super::text;
use taonet_simulator::{
    network_file::NetworkSpec,
    scenario::{Document, read},
    sim::Random,
};

/// Every key of a network file, with values that are not its default. A line with `?` is optional, `|` separates
/// alternatives, and `#` stands for a random number.
const KEYS: &str = r#"?seed = #
?isolate = false
?share = ['data', '~/a #']
?env = { URL = 'http://${api.port}/$${#}' }
?start_timeout = '#s'
?runtime = 495
?revision = 2|revision = 3
[network]
?preset = 'sdk'|preset = 'demo'|preset = 'mainnet'|preset = 'localnet'
?authorities = 5
?slot_ms = #0
?params = { era_length = # }
?new_subnet = { kappa = 0.6 }
?link = { latency_ms = # }
?consensus = 'stake'
[[account]]
name = 'whale'|address = 'whale'
?balance = #.5
?trades = [{ subnet = 'own', with = 'whale', policy = 'whale:#@100..200' }]
[[service]]
name = 'api'
command = 'serve #'
?env = { LEVEL = # }
?wait = false
[[subnet]]
name = 'placed'
?market = true|market = { share = '1%', price = 0.5, tao = #0, miners_sell = '#%', validators_sell = '1%' }
[[subnet]]
name = 'own'
?netuid = #
?questions = "ü \"a\" #\n"
?tempo = #
?owner = 'boss'
?tao = #
?alpha = #000
?shares_per_unit = #
?started = false
?params = { immunity_period = # }|params = { user_liquidity_enabled = false }
?timeout_ms = #|patience_ms = #
?max_sleep = '#s'
?env = { PATH = 'bin:${PATH}' }
[[subnet.validators]]
name = 'judge'
stake = #
?count = 2
?uid = 3
?root = #
?coldkey = 'firm'
?policy = 'late:1'|command = 'python3 "a #.py"'
?sdk = true
?env = { DEBUG = true }
[[subnet.miners]]
name = 'worker'
?count = 3
?uid = 7|joins = #|stake = #
?coldkey = 'farm'
?policy = 'sweep+slow:#'|command = false
?sdk = false
?env = { WORKERS = # }
?wait = false
?earns = false"#;

const SCENARIO: &str = "schema = 1\nname = 's'\ntime.until.blocks = 100\n";

fn described(file: &str) -> NetworkSpec {
    read(&format!("{SCENARIO}{file}")).expect(file).scenario.setup
}

/// A file that has this percentage of the optional lines.
fn random_file(percent: u64) -> String {
    let mut random = Random::new(percent);
    let mut lines = Vec::new();

    for line in KEYS.lines() {
        if !line.starts_with('?') || random.chance(percent) {
            let forms = Vec::from_iter(line.trim_start_matches('?').split('|'));
            let form = random.pick(&forms).expect("a form");
            lines.push(form.replace('#', &random.between(30, 90).to_string()));
        }
    }
    lines.join("\n")
}

#[test]
fn the_list_has_every_key() {
    let neurons = ["[[subnet]]\n[[subnet.validators]]", "[[subnet]]\n[[subnet.miners]]"];
    for table in ["", "[network]", "[[account]]", "[[service]]", "[[subnet]]"].into_iter().chain(neurons) {
        let error = toml::from_str::<NetworkSpec>(&format!("{table}\nzzz = 1")).expect_err("an unknown key");

        for key in error.message().split('`').skip(3).step_by(2) {
            assert!(
                KEYS.contains(&format!("{key} = ")) || KEYS.contains(&format!("{key}]")),
                "add {key} to KEYS"
            );
        }
    }
}

#[test]
fn any_description_is_written_and_read_again() {
    for percent in 0..=100 {
        let file = random_file(percent);
        // The seed is not passed on: a scenario has its own, and real nodes need none.
        let mut setup = NetworkSpec { seed: 0, ..described(&file) };
        assert_eq!(setup.is_isolated(), !file.contains("isolate"));
        assert_eq!(setup.network.consensus.is_some(), file.contains("consensus"));
        assert_eq!(setup.subnets[1].max_sleep.is_some(), file.contains("max_sleep"));

        assert_eq!(described(&toml::to_string(&setup).expect(&file)), setup, "{file}");

        let tables = Document::new(&file).network_tables().expect(&file);
        let scenario = Document::new("setup = 'file'\n").with_network(tables).expect(&file);
        assert_eq!(described(scenario.text()), setup, "{file}");

        // `taonet up` takes no links, trades or late registrations.
        setup.network.link = Default::default();
        setup.accounts[0].trades.clear();
        setup.subnets[1].miners.retain(|miner| miner.joins.is_none());
        assert_eq!(described(&text(&setup).expect(&file)), setup, "{file}");
    }
}
