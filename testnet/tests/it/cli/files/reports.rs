//! A report replaces an earlier report, and never a file of the user.

use super::{Home, SCENARIO, fs, passes, refused, write};

const CHART: &str = "lab consensus-map --kappa 0.5 --trials 1 --epochs 1 --out";
const COMPARE: &str = "compare s.toml --report out";
const REPORT: &str = "scenario run s.toml --report out";
/// The scenario holds, although it should fail, so this writes a bundle.
const BUNDLE: &str = "scenario run s.toml --broken --bundle out";

fn with_scenario() -> Home {
    let home = Home::new();
    let change = "fails_if = { path = \"seed\", to = 9, about = \"\" }";
    write(&home, "s.toml", format!("{SCENARIO}{change}\n"));
    home
}

fn read(home: &Home, file: &str) -> String {
    fs::read_to_string(home.0.path().join(file)).expect(file)
}

#[test]
fn a_file_of_the_user_stays() {
    const OWN: &str = "note\nmine\n";
    for (command, file) in [
        (REPORT, "out/index.html"),
        (REPORT, "out/s/report.html"),
        (REPORT, "out/s/report.json"),
        (REPORT, "out/s/price.csv"),
        (REPORT, "out/s/notes.csv"),
        (COMPARE, "out/index.html"),
        (COMPARE, "out/comparison.json"),
        (COMPARE, "out/after/epochs.csv"),
        (BUNDLE, "out/s/scenario.toml"),
        (BUNDLE, "out/s/trace.txt"),
        (BUNDLE, "out/s/again.txt"),
        ("scenario run s.toml --junit other.toml", "other.toml"),
        (&format!("{CHART} logo.svg"), "logo.svg"),
    ] {
        let home = with_scenario();
        fs::create_dir_all(home.0.path().join(file).parent().expect("a folder")).expect("created");
        write(&home, file, OWN);

        // The first attempt must not make the file look like taonet's.
        for _ in 0..2 {
            refused(&home, command, &[&format!("{file} already exists")]);
        }
        assert_eq!(read(&home, file), OWN, "{command}");
    }
}

#[test]
fn a_comparison_and_an_index_do_not_replace_each_other() {
    for (first, second) in [(REPORT, COMPARE), (COMPARE, REPORT)] {
        let home = with_scenario();
        passes(&home, first);
        let page = read(&home, "out/index.html");
        refused(&home, second, &["index.html already exists"]);
        assert_eq!(read(&home, "out/index.html"), page);
    }
}

#[test]
fn earlier_reports_and_empty_files_are_replaced() {
    for command in [&format!("{REPORT} --junit empty"), COMPARE, &format!("{CHART} empty")] {
        let home = with_scenario();
        fs::create_dir(home.0.path().join("out")).expect("created");
        write(&home, "out/mine.txt", "mine");
        write(&home, "empty", "");

        passes(&home, command);
        passes(&home, command);
        assert_eq!(read(&home, "out/mine.txt"), "mine");
    }

    // Earlier releases wrote fewer columns.
    let home = with_scenario();
    refused(&home, BUNDLE, &["should fail"]);
    write(&home, "out/s/price.csv", "netuid,subnet,block,price_tao\n");
    refused(&home, &format!("{BUNDLE} --seed 77"), &["should fail"]);
    assert!(read(&home, "out/s/again.txt").contains("--seed 77"));
    assert!(read(&home, "out/s/price.csv").contains("emission_tao"));
}
