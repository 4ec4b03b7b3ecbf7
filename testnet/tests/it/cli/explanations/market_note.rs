//! Results in TAO say when one subnet takes all new TAO, and only then.

use super::Net;
use crate::support::home::Home;
use std::fs;

const NOTE: &str = "takes all new TAO";

/// The last lines of a network file, and whether its first subnet takes all TAO. In the small market, the subnet that
/// stands for all others has more than 99 %.
const MARKETS: [(&str, bool); 4] = [
    ("", true),
    ("[[subnet]]\nname = 'unborn'\nstarted = false", true),
    ("[[subnet]]\nname = 'rival'", false),
    ("market = { share = '0.01%' }", false),
];

fn write(home: &Home, head: &str, market: &str) -> String {
    let file = home.0.path().join("file.toml");
    let subnet = "[[subnet]]\nname = 'tour'\ntempo = 5\nvalidators = [{ name = 'val', stake = 100 }]";
    fs::write(&file, format!("{head}\n{subnet}\n{market}")).expect("written");
    file.display().to_string()
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_commands_say_when_one_subnet_takes_all_tao() {
    for (market, takes_all) in MARKETS {
        let net = Net(Home::new());
        let file = write(&net.0, "network.authorities = 1", market);
        net.0.up(&["--setup", &file, "--blocks", "manual"]);
        net.run("dev mine 11");
        let lines = "stake list val.cold; wallet balance val.cold; history; explain stake val; explain price; \
                     root baskets; top";
        for line in lines.split("; ") {
            let prints_it = takes_all && ["explain stake val", "top"].contains(&line);
            assert_eq!(net.says(line, &[]).contains(NOTE), prints_it, "{line}: {market}");
            assert_eq!(net.json(line).to_string().contains(NOTE), takes_all, "{line} --json: {market}");
        }
    }
}

#[test]
fn reports_say_when_one_subnet_takes_all_tao() {
    let home = Home::new();
    let head = "schema = 1\nname = 's'\ntime.until.blocks = 11\n[[assert]]\nexpr = 'price() > 0'";
    let folder = home.0.path().join("out");
    for (market, takes_all) in MARKETS {
        let file = write(&home, head, market);
        let json = home.json(&["scenario", "run", &file, "--report", &folder.to_string_lossy(), "--json"]);
        assert_eq!(json.to_string().contains(NOTE), takes_all, "{market}");
        let compared = home.json(&["compare", &file, "--set", "kappa=60%", "--json"]);
        assert_eq!(compared.to_string().contains(NOTE), takes_all, "{market}");
        for name in ["report.html", "report.json", "notes.csv"] {
            let text = fs::read_to_string(folder.join("s").join(name)).expect("a file");
            assert_eq!(text.contains(NOTE), takes_all, "{name}: {market}");
        }
    }
}
