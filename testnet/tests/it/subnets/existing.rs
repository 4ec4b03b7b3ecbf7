//! `taonet init --existing` adds three files to a repository. `make test-launch` runs them.

use crate::support::home::TAONET;
use serde_json::{Value, json};
use std::{
    fs,
    path::Path,
    process::{Command, Output},
};
use tempfile::TempDir;

const FILES: [&str; 3] = ["subnet.toml", "test_subnet.py", ".github/workflows/taonet.yml"];

fn init(folder: &Path, words: &[&str]) -> Output {
    let mut command = Command::new(TAONET);
    command.args(["--json", "init", "--existing"]).args(words).current_dir(folder);
    command.output().expect("taonet runs")
}

#[test]
fn the_files_go_beside_those_of_the_repository() {
    for words in [&[][..], &["My Repo"]] {
        let top = TempDir::new().expect("a folder");
        let named = words.first().copied().unwrap_or(".");
        let repository = top.path().join(named);
        let workflow = repository.join(".github/workflows/ci.yml");
        fs::create_dir_all(repository.join(".github/workflows")).expect("a folder");
        fs::write(&workflow, "mine").expect("written");

        let answer: Value = serde_json::from_slice(&init(top.path(), words).stdout).expect("JSON");
        assert_eq!(answer, json!({ "folder": named, "files": FILES }));
        assert!(FILES.iter().all(|file| repository.join(file).is_file()));
        assert_eq!(fs::read_to_string(workflow).expect("a file"), "mine");
    }
}

#[test]
fn nothing_is_written_if_a_file_is_in_the_way() {
    // The last one is where a folder is needed.
    for taken in FILES.into_iter().chain([".github"]) {
        let repository = TempDir::new().expect("a folder");
        let file = repository.path().join(taken);
        fs::create_dir_all(file.parent().expect("a folder")).expect("a folder");
        fs::write(&file, "mine").expect("written");

        let told = init(repository.path(), &[]);
        assert!(!told.status.success() && String::from_utf8_lossy(&told.stdout).contains(taken), "{told:?}");
        assert_eq!(fs::read_to_string(file).expect("a file"), "mine");
        assert_eq!(fs::read_dir(repository.path()).expect("a folder").count(), 1, "{taken}");
    }
}

#[test]
fn a_misspelled_folder_is_not_created() {
    let top = TempDir::new().expect("a folder");
    let told = init(top.path(), &["nowhere"]);
    assert!(String::from_utf8_lossy(&told.stdout).contains("nowhere is not a folder"), "{told:?}");
    assert!(!top.path().join("nowhere").exists());
}

#[test]
fn a_subnet_in_a_subfolder_gets_its_workflow_at_the_root() {
    let repository = TempDir::new().expect("a folder");
    fs::create_dir(repository.path().join(".git")).expect("a folder");

    for (subfolder, name) in [("subnets/a", "taonet-subnets-a.yml"), ("b", "taonet-b.yml")] {
        let folder = repository.path().join(subfolder);
        fs::create_dir_all(&folder).expect("a folder");
        assert!(init(&folder, &[]).status.success());

        assert!(folder.join("subnet.toml").exists() && !folder.join(".github").exists());
        let workflow =
            fs::read_to_string(repository.path().join(".github/workflows").join(name)).expect(name);
        assert!(
            workflow.contains(&format!("working-directory: \"{subfolder}\"\n    steps:\n")),
            "{workflow}"
        );
    }
}
