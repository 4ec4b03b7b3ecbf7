//! A kept network resumes with the files that its program saved under a release.

use super::{Stored, folder, releases, revision};
use crate::support::home::{Home, TAONET, said, until};
use serde_json::{Value, json};
use std::{
    fs,
    os::unix::fs::{MetadataExt, symlink},
    path::Path,
    process::Command,
};

/// What the paths in the archive have in place of the user's home.
const PLACEHOLDER: &str = "/FOLDER";

/// Marks the folder of the project's service. The project has one since 0.12.0.
const SERVICE_MARKER: &str = "migrate/.service";

/// Puts `home` into the JSON files and the links below `path`.
fn replace_placeholder(path: &Path, home: &str) {
    if let Ok(target) = fs::read_link(path) {
        fs::remove_file(path).expect("removed");
        symlink(target.to_string_lossy().replace(PLACEHOLDER, home), path).expect("a link");
    } else if path.is_dir() {
        for entry in Vec::from_iter(fs::read_dir(path).expect("a folder").flatten()) {
            replace_placeholder(&entry.path(), home);
        }
    } else if path.extension().is_some_and(|extension| extension == "json") {
        let text = fs::read_to_string(path).expect("a file");
        fs::write(path, text.replace(PLACEHOLDER, home)).expect("written");
    }
}

fn replace_value(file: &Path, pointer: &str, value: Value) {
    let mut json: Value = serde_json::from_slice(&fs::read(file).expect("a file")).expect("JSON");
    *json.pointer_mut(pointer).expect(pointer) = value;
    fs::write(file, serde_json::to_string_pretty(&json).expect("JSON")).expect("written");
}

/// The value by which a network recognizes one of its own files.
fn fingerprint(file: &fs::Metadata) -> String {
    format!("{} {}.{:09}", file.ino(), file.ctime(), file.ctime_nsec())
}

/// Unpacks the user's home, and makes its network look as if it had been created there.
fn unpack(release: &str, home: &Path) -> Stored {
    let mut tar = Command::new("tar");
    tar.args(["--no-same-owner", "-pxf"]).arg(folder(release).join("project.tar.xz"));
    assert!(tar.current_dir(home).status().expect("tar runs").success(), "tar needs xz");
    replace_placeholder(home, &home.to_string_lossy());

    let networks = Home::new();
    let network = networks.0.path().join("lab");
    fs::rename(home.join("home/lab"), &network).expect("moved");

    let root = network.join(".isolation/workdir/root");
    let copy = root.join(home.strip_prefix("/").expect("an absolute path"));
    fs::create_dir_all(&copy).expect("a folder");
    fs::rename(root.join(&PLACEHOLDER[1..]), copy).expect("moved");

    // With other inodes, the network would count as a copy from somebody else.
    let inode = network.join(".isolation").metadata().expect("a folder").ino();
    replace_value(&network.join(".isolation/settings.json"), "/inode", json!(inode));
    let variables = network.join("programs.json");
    if variables.exists() {
        replace_value(&variables, "/inode", json!(network.metadata().expect("a folder").ino()));
    }
    for (file, pointer) in [("m/coldkeypub.txt", "/neurons/0/origin"), (SERVICE_MARKER, "/services/0/origin")]
    {
        if let Ok(file) = network.join(file).metadata() {
            replace_value(&network.join("network.json"), pointer, json!(fingerprint(&file)));
        }
    }

    // Since 0.13.0, a network has the environment of `up`, after the fingerprint of its last start.
    if let Ok(stored) = fs::read_to_string(network.join(".environment")) {
        let (_, variables) = stored.split_once('\0').expect("variables");
        let programs = Path::new(TAONET).parent().expect("a folder").to_string_lossy();
        let variables =
            variables.replace(PLACEHOLDER, &home.to_string_lossy()).replace("/PROGRAMS", &programs);
        let start = fingerprint(&network.join("supervisor.lock").metadata().expect("a lock"));
        fs::write(network.join(".environment"), format!("{start}\0{variables}")).expect("written");
    }

    Stored { home: networks, network, reported: Value::Null }
        .with_free_ports_in(&["network.json", "n0/node.toml"])
}

#[test]
fn a_program_finds_the_files_that_it_has_saved_and_the_users_edits() {
    let with_project = releases().into_iter().filter(|release| folder(release).join("project").exists());
    let with_project = Vec::from_iter(with_project);
    assert!(!with_project.is_empty());

    for release in with_project {
        let user = tempfile::tempdir().expect("a folder");
        let home = user.path().canonicalize().expect("a path");
        let stored = unpack(&release, &home);
        let project = home.join("subnet");
        fs::write(project.join("version"), "2\n").expect("written");

        let mut up = Command::new(TAONET);
        up.args(["up", "-d", "--name", "lab"]).current_dir(&project);
        let output =
            up.env("HOME", &home).env("TAONET_HOME", stored.home.0.path()).output().expect("it runs");
        assert!(output.status.success(), "{release}: {}", said(&output));

        let miner = stored.network.join("m");
        let mut expected = vec![
            (miner.join("workdir/new"), "1\n2\n"),
            (miner.join("workdir/old"), "0\n1\n2\n"),
            (miner.join("home/own"), "1\n2\n"),
            (project.join("data/shared"), "0\n1\n2\n"),
            (project.join("old"), "0\n"),
        ];
        if release != "0.11.0" {
            // The service finds both of its files through the stored variables.
            expected.push((miner.join("workdir/migrated"), "1\n2\n"));
        }
        if revision(&release) >= 5 {
            expected.push((miner.join("workdir/greetings"), "hello\nhello\n"));
        }
        for (file, text) in expected {
            let has_text = || fs::read_to_string(&file).is_ok_and(|found| found == text);
            until(&format!("{} of {release} has {text:?}", file.display()), has_text);
        }
        assert!(!project.join("new").exists() && !home.join("own").exists());
    }
}
