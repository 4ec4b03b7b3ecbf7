//! The runtime and the revision of a network under test. A description keeps them among the parameters of the network.

use super::{NetworkSpec, Preset};
use taonet_chain::{
    Genesis, GenesisError,
    genesis::{ParamTexts, REVISION, RUNTIME},
    params::{
        revisions::{Revision, RuntimeName},
        runtimes::Runtime,
    },
};

impl NetworkSpec {
    /// The runtime whose rules the network follows.
    pub fn runtime(&self) -> &'static Runtime {
        // An unknown name is an error once the genesis is made.
        self.checked_runtime().unwrap_or(Runtime::FIRST)
    }

    fn checked_runtime(&self) -> Result<&'static Runtime, GenesisError> {
        let network = &self.network;
        let revision = self.revision()?;
        let named = RuntimeName::named_in(&network.params)?.map(|name| name.under(revision));
        Ok(named.unwrap_or_else(|| network.defaults.runtime(network.preset, revision)))
    }

    /// The same network under the rules of `runtime`. Parameters that this runtime lacks are left out, and so is a
    /// revision that is too old for it.
    #[must_use]
    pub fn with_runtime(mut self, runtime: &Runtime) -> NetworkSpec {
        let subnets = self.subnets.iter_mut().map(|subnet| &mut subnet.params);
        runtime.remove_lacking(subnets.chain([&mut self.network.params, &mut self.network.new_subnet]));
        self.network.params.insert(RUNTIME.to_owned(), runtime.number.into());

        if self.revision().is_ok_and(|revision| !runtime.runs_under(revision)) {
            self.network.params.remove(REVISION);
        }
        self
    }

    /// The revision that the description names, or else the newest.
    pub(crate) fn revision(&self) -> Result<Revision, GenesisError> {
        Ok(Revision::named_in(&self.network.params)?.unwrap_or(Revision::LATEST))
    }

    /// The parameters of the network, without the runtime and the revision.
    pub fn other_params(&self) -> ParamTexts {
        let mut params = self.network.params.clone();
        params.retain(|name, _| ![RUNTIME, REVISION].contains(&name.as_str()));
        params
    }

    /// Gives `genesis` the network's parameters, its revision and its runtime. The preset `mainnet` also gets the
    /// runtime's live settings.
    pub(super) fn with_rules(&self, genesis: Genesis) -> Result<Genesis, GenesisError> {
        let mut genesis = genesis.with_runtime(self.checked_runtime()?).with_revision(self.revision()?);
        genesis.params.extend(self.other_params());
        Ok(if self.network.preset == Preset::Mainnet { genesis.with_live_settings() } else { genesis })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        harness::{Builder, Sim},
        network_file::SubnetSpec,
        scenario::{Document, read_setup},
    };
    use taonet_chain::ledger::{added_params, params};

    const SUBNET: &str = "[[subnet]]\nname = \"s\"\n";

    fn genesis(text: &str) -> Genesis {
        read_setup(text).expect(text).genesis().expect(text)
    }

    /// The network of a scenario that names this file under `setup`.
    fn through_scenario(file: &str) -> NetworkSpec {
        let scenario = Document::new("schema = 1\nname = 'a'\nsetup = 'file'\ntime.until.blocks = 1\n");
        let tables = Document::new(file).network_tables().expect(file);
        scenario.with_network(tables).and_then(|whole| whole.setup()).expect(file)
    }

    #[test]
    fn a_file_names_its_runtime_in_any_of_three_tables() {
        let expected = genesis("");
        assert_eq!(expected.runtime(), Runtime::LATEST);
        for table in ["", "[network]\n", "[network.params]\n"] {
            for name in ["608", "\"608\"", "\"latest\""] {
                assert_eq!(genesis(&format!("{table}runtime = {name}\n")), expected);
            }
            assert_eq!(genesis(&format!("{table}runtime = 425\n")).runtime, Some(Runtime::FIRST));
        }
        assert_eq!(genesis("runtime = 608\n[network]\nruntime = 608\n"), expected);
    }

    #[test]
    fn a_file_has_the_newest_revision_unless_it_names_one() {
        assert_eq!(genesis("").revision(), Revision::LATEST);
        for table in ["", "[network]\n", "[network.params]\n"] {
            let text = format!("{table}revision = 1\n");
            assert_eq!(genesis(&text).revision, Some(Revision::FIRST));
            assert_eq!(through_scenario(&text).genesis(), Ok(genesis(&text)));
        }
    }

    #[test]
    fn a_file_with_an_older_revision_has_the_newest_runtime_of_that_revision() {
        for revision in [1, 4] {
            assert_eq!(genesis(&format!("revision = {revision}")).runtime().number, 495);
            assert_eq!(genesis(&format!("revision = {revision}\nruntime = 425")).runtime().number, 425);
        }
        assert_eq!(genesis("revision = 5").runtime().number, 608);

        let chosen = read_setup("revision = 4").expect("valid").with_runtime(Runtime::LATEST);
        assert_eq!(chosen.genesis(), Ok(genesis("")));
    }

    #[test]
    fn an_unchanged_file_describes_the_chain_that_an_earlier_release_made_of_it() {
        for file in ["", "runtime = 'latest'", "network.preset = 'demo'", "network.preset = 'mainnet'"] {
            let stored = file.replace("runtime = 'latest'", "");
            let stored = genesis(&format!("runtime = 495\nrevision = 4\n{stored}\n{SUBNET}"));
            let readings = read_setup(&format!("{file}\n{SUBNET}")).expect(file).readings();
            assert!(readings.iter().any(|reading| reading.genesis().as_ref() == Ok(&stored)), "{file}");
        }
    }

    #[test]
    fn the_latest_revision_is_stored_as_its_number() {
        for table in ["", "[network]\n", "[network.params]\n"] {
            let text = format!("{table}revision = \"latest\"\n");
            assert_eq!(genesis(&text), genesis(""));
            let stored = read_setup(&text).expect(&text).readings();
            assert_eq!(stored, read_setup("").expect("valid").readings());
        }
        let file = genesis("revision = 1").to_toml().replace("revision = \"1\"", "revision = \"latest\"");
        let error = Genesis::from_toml(&file).expect_err("a genesis must not change").to_string();
        assert!(
            error.contains(&format!("by number, and `latest` now means {}", Revision::LATEST)),
            "{error}"
        );
    }

    #[test]
    fn an_error_names_the_line() {
        let table = [
            ("seed = 1\nruntime = 430\n", 2, "there is no runtime `430`; the runtimes are 425, 495"),
            ("seed = 1\nrevision = 999\n", 2, "Update taonet"),
            ("[network]\n\nruntime = true\n", 3, "there is no runtime `true`"),
            ("\nruntime = 425\n[network]\nruntime = 495\n", 2, "two different runtimes"),
            ("[network.params]\nruntime = 425\nemission_bar_rank = 2\n", 3, "needs a newer runtime than 425"),
        ];
        for (text, line, says) in table {
            let (found, _, sentence) = read_setup(text).expect_err(text).in_file();
            assert!(found == line && sentence.contains(says), "{text}: line {found}: {sentence}");
        }
    }

    #[test]
    fn a_scenario_takes_the_runtime_of_its_network_file() {
        assert_eq!(through_scenario(&format!("runtime = 425\n{SUBNET}")).runtime().number, 425);
    }

    #[test]
    fn another_runtime_replaces_that_of_the_demo() {
        let demo = read_setup("network.preset = 'demo'").expect("valid");
        assert_eq!(demo.genesis(), Ok(genesis("runtime = 608")));
        assert_eq!(demo.with_runtime(Runtime::FIRST).genesis(), Ok(genesis("runtime = 425")));
    }

    #[test]
    fn the_preset_mainnet_has_the_settings_of_its_runtime() {
        let start = |builder: Builder| {
            builder.subnet(SubnetSpec::named("s").pool(5_000, 4_000)).build().expect("it builds")
        };
        let settings = |builder: Builder| {
            let sim = start(builder.param("tx_rate_limit", 7));
            let (network, added) = (params::network(sim.state()), added_params::network(sim.state()));
            (added.runtime, network.subnet_limit, added.emission_bar_rank, network.tx_rate_limit)
        };
        let mainnet = || Sim::builder().preset(Preset::Mainnet);
        assert_eq!(settings(mainnet().runtime(425)), (425, 128, 32, 7));
        assert_eq!(settings(mainnet()), (608, 160, 48, 7));
        assert_eq!(settings(Sim::builder()), (608, 128, 32, 7));
        let maturity = |builder: Builder| params::network(start(builder.runtime(495)).state()).maturity_rate;
        assert_eq!([mainnet(), mainnet().param("revision", 1)].map(maturity), [311_622, 934_866]);
        let error = Sim::builder().runtime(500).build().map(drop).expect_err("no such runtime");
        assert!(error.to_string().contains("the runtimes are 425, 495"), "{error}");
    }

    #[test]
    fn an_older_runtime_leaves_out_the_parameters_that_it_lacks() {
        let newer =
            read_setup(&format!("runtime = 495\n{SUBNET}params.split_owner = \"10%\"\n")).expect("valid");
        let older = read_setup(&format!("runtime = 425\n{SUBNET}")).expect("valid");
        assert_eq!(newer.with_runtime(Runtime::FIRST), older);
    }
}
