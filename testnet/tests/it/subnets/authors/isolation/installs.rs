//! An install step in the copy leaves the user's packages working. The suites `python` and `launch` run pip and npm.

use super::{MINER, UP, User, read, set_aside};
use crate::support::home::require_python;

/// What npm has installed: a package with a command, and one in a scope.
const PACKAGES: &str = "
mkdir -p node_modules/plain node_modules/@scope/inner node_modules/.bin; cd node_modules
printf real | tee plain/cli @scope/inner/index .package-lock.json; ln -s ../plain/cli .bin/cli
";

const READ_ALL: &str = "cd node_modules; cat plain/cli @scope/inner/index .bin/cli .package-lock.json";

#[test]
fn replacing_the_packages_of_node_changes_only_the_copy() {
    let user = User::new();
    user.shell("subnet", PACKAGES);
    user.run(&format!("{UP} lab"));
    let copy = user.stored("lab/m/workdir");
    assert_eq!(user.shell(&copy, READ_ALL), "real".repeat(4));
    assert!(copy.join("node_modules/plain").is_symlink(), "packages are not copied");

    user.shell(
        &copy,
        "cd node_modules; rm -r plain @scope/inner; mkdir plain @scope/inner
        printf its | tee plain/cli @scope/inner/index .package-lock.json",
    );
    assert!(set_aside(&user.run("restart m")).is_empty());
    assert_eq!(user.shell(&copy, READ_ALL), "its".repeat(4));

    user.shell(&copy, "rm node_modules/.bin/*");
    assert!(!user.run("down lab").contains("node_modules"), "packages are no saved work");
    assert_eq!(user.shell("subnet", READ_ALL), "real".repeat(4));
}

#[test]
fn an_editable_install_of_the_copy_leads_to_the_project_after_a_stop() {
    let user = User::new();
    let packages = ".venv/lib/python3.12/site-packages";
    user.shell("subnet", &format!("mkdir -p .venv/bin {packages}; touch .venv/pyvenv.cfg"));
    user.write(&format!("{packages}/other.pth"), "/elsewhere/src");
    let installs = format!(
        r#"copy=$(pwd -P); printf %s "$copy/src" > {packages}/mine.pth
        printf %s "MAPPING = '$copy/mine'" > {packages}/__editable___mine_finder.py
        printf '#!%s' "$copy/.venv/bin/python" > .venv/bin/mine; chmod +x .venv/bin/mine"#
    );
    user.write("miner.sh", &format!("{installs}{MINER}"));
    user.run(&format!("{UP} lab"));
    user.run("down --keep lab");

    let project = user.original("").canonicalize().expect("a folder");
    let installed = |file: &str| read(project.join(packages).join(file));
    assert_eq!(installed("mine.pth"), format!("{}/src", project.display()));
    assert_eq!(installed("__editable___mine_finder.py"), format!("MAPPING = '{}/mine'", project.display()));
    assert_eq!(installed("other.pth"), "/elsewhere/src");
    let script = user.shell("subnet", "test -x .venv/bin/mine; cat .venv/bin/mine");
    assert_eq!(script, format!("#!{}/.venv/bin/python", project.display()));
}

#[test]
fn an_environment_that_a_program_makes_still_leads_to_the_copy_after_a_stop() {
    require_python();
    let user = User::new();
    user.write("miner.sh", &format!("python3 -m venv --without-pip .venv; .venv/bin/python -c pass{MINER}"));
    user.run(&format!("{UP} lab"));
    let activate = || user.read("lab/m/workdir/.venv/bin/activate");
    let before = activate();
    assert!(before.contains(".isolation/workdir/root/"), "{before}");

    user.run("down --keep lab");
    assert_eq!(activate(), before);
}

#[test]
fn a_local_package_of_node_leads_to_the_copy() {
    let user = User::new();
    user.shell(
        "subnet",
        "mkdir -p libs/score node_modules/@me node_modules/.bin; printf real > libs/score/cli
        ln -s ../../libs/score node_modules/@me/score; ln -s ../@me/score/cli node_modules/.bin/score",
    );
    user.run(&format!("{UP} lab"));

    let copy = user.stored("lab/m/workdir");
    user.shell(&copy, "printf its > node_modules/@me/score/cli");
    assert_eq!(user.shell(&copy, "cat libs/score/cli node_modules/.bin/score"), "itsits");
    assert_eq!(user.shell("subnet", "cat libs/score/cli"), "real");
}
