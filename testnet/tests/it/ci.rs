//! Tests `.ci/run` on a project of one empty crate, whose only step that does anything is `make build`.

use crate::home::require_python;
use std::{env, process::Command};
use tempfile::TempDir;

/// Makes the clone `sound`, and the clone `broken`, whose source is older and does not compile.
const CLONES: &str = r#"
mkdir -p bin sound/.ci sound/src sound/scripts/build sound/scripts/test sound/testnet/tests/interfaces
ln -s /bin/true bin/actionlint && ln -s /bin/true bin/ip
cd sound
cp "$0/.ci/run" .ci && cp "$0/scripts/test/limit.py" scripts/test
touch src/lib.rs scripts/build/setup.sh scripts/test/page.sh
touch testnet/tests/interfaces/check.py testnet/tests/interfaces/test_check.py
printf '[package]\nname = "empty"\nedition = "2021"\n[workspace]\n' > Cargo.toml
printf 'build: ; cargo check --offline\nwheel test lint book: ;\n' > Makefile
git init -q && git add .
cp -R . ../broken && cd ../broken
echo 'compile_error!("planted");' > src/lib.rs && touch -t 200001010000 src/lib.rs"#;

#[test]
fn a_clone_does_not_pass_with_what_another_clone_has_compiled() {
    require_python();
    let folder = TempDir::new().expect("a folder");
    let project = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
    let made = Command::new("sh").args(["-ec", CLONES, project]).current_dir(&folder).status();
    assert!(made.expect("sh runs").success());

    let search = format!("{}/bin:{}", folder.path().display(), env::var("PATH").expect("a search path"));
    let run = |clone: &str| {
        let mut ci = Command::new(folder.path().join(clone).join(".ci/run"));
        ci.env("PATH", &search).env("XDG_CACHE_HOME", folder.path()).env_remove("CARGO_TARGET_DIR");
        let output = ci.env_remove("MAKEFLAGS").output().expect("it runs");
        (
            output.status.success(),
            String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned(),
        )
    };
    let (passed, said) = run("sound");
    assert!(passed, "{said}");
    let (passed, said) = run("broken");
    assert!(!passed && said.contains("error: planted"), "{said}");
}
