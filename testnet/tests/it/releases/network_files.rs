//! Tests that a network which 0.10.0 created from a file resumes with that same file.
//!
//! A network stores two hashes of its file: that of the genesis, and a fingerprint of the values. `stored.txt` has
//! those that 0.10.0 stored for the files in its folder. Never edit these files, or record the hashes again.

use crate::support::home::{Home, said};
use serde_json::Value;
use std::{fs, path::Path};

pub(super) fn replace_key(file: &Path, key: &str, value: &str) {
    let mut stored: Value = serde_json::from_slice(&fs::read(file).expect("a stored file")).expect("JSON");
    *stored.get_mut(key).expect(key) = value.into();
    fs::write(file, stored.to_string()).expect("written");
}

#[test]
fn a_network_of_0_10_0_resumes_with_its_file() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/releases/network_files");

    for line in include_str!("network_files/stored.txt").lines() {
        let [name, genesis, fingerprint] = Vec::from_iter(line.split(' '))[..] else { panic!("{line}") };
        let file = folder.join(name).display().to_string();
        let home = Home::new();
        let up = |options: &[&str]| {
            let output = home.taonet(&[&["up", "-d", "--name", "kept", "--sdk-port", "0"], options].concat());
            assert!(output.status.success(), "{name}: {}", said(&output));
            said(&output)
        };

        up(&["--setup", &file, "--no-sync"]);
        replace_key(&home.0.path().join("kept/created.json"), "setup", genesis);
        replace_key(&home.0.path().join("kept/applied-setup.json"), "fingerprint", fingerprint);

        // A running network compares both hashes.
        let resumed = up(&["--setup", &file]);
        assert!(resumed.contains("resumed") && !resumed.contains("has changed"), "{name}: {resumed}");
    }
}
