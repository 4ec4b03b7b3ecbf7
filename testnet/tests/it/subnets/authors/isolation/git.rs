//! Git works in the copy, and changes no real repository.

use super::{MINER, RESUME, UP, User, set_aside, succeed};
use crate::support::home::said;

/// Moves the project into the repository `origin`, whose clone `main` has a further commit.
const REPOSITORIES: &str = "
git config --global user.name user; git config --global user.email user@example.org
git config --global init.defaultBranch main; git config --global protocol.file.allow always
mkdir real; cd real; mv ../subnet first
(cd first; ln -s version link; git init -q; git add .; git commit -qm pushed)
git clone -q --bare first origin; git clone -q origin main
git -C main commit -qm unpushed --allow-empty
";

/// A miner that updates itself, and tries whatever else may write to a repository.
const UPDATES: &str = "
set -e
export GIT_AUTHOR_NAME=m GIT_AUTHOR_EMAIL=m@example.org GIT_COMMITTER_NAME=m GIT_COMMITTER_EMAIL=m@example.org
git fetch -q origin main; git reset -q --hard FETCH_HEAD
echo its >> version; git commit -qam its
git push -f origin HEAD:main || true
git push -f \"$(git remote get-url origin)\" HEAD:other || true
git worktree repair || true; git worktree prune; git gc -q
git log --format=%s > seen
";

/// The name and the checksum of each real file.
fn real_files(user: &User) -> String {
    user.shell("real", "find . -type f -exec cksum {} + | sort")
}

/// Runs the miner in a folder that `layout` has made in `real`.
fn updates_only_its_copy(layout: &str, folder: &str) {
    let user = User::new();
    user.write("miner.sh", &format!("{UPDATES}{MINER}"));
    user.shell("", &format!("{REPOSITORIES}{layout}"));
    let before = real_files(&user);

    let project = user.home.path().join("real").join(folder);
    let mut up = user.command(&format!("{UP} lab"));
    // A hook of Git that runs tests has these variables.
    let main = user.home.path().join("real/main/.git");
    succeed(up.current_dir(project).env("GIT_INDEX_FILE", main.join("index")).env("GIT_DIR", main));

    assert_eq!(user.read("lab/m/workdir/seen"), "its\npushed\n", "{layout}");
    assert_eq!(real_files(&user), before, "{layout}");

    // Git's many files must not crowd the program's own out of the note.
    let note = said(&user.command("down lab").current_dir(user.home.path()).output().expect("it runs"));
    assert!(note.contains("seen"), "{note}");
}

#[test]
fn in_a_worktree() {
    updates_only_its_copy("git -C main worktree add -q ../tree", "tree");
    updates_only_its_copy("git clone -q --bare origin bare; git -C bare worktree add -q tree", "bare/tree");
}

#[test]
fn in_a_repository_that_has_worktrees_and_paths_in_its_settings() {
    let settings = r#"cd main; git worktree add -q ../tree; git config core.worktree "$PWD"
        git remote set-url origin ../origin; git remote set-url --push origin "$PWD/../origin""#;
    updates_only_its_copy(settings, "main");
}

#[test]
fn in_a_nested_submodule() {
    let nested = r#"git init -q middle; git init -q top
        (cd middle; git submodule -q add "$PWD/../origin" inner; git commit -qm inner)
        cd top; git submodule -q add ../middle; git submodule -q update --init --recursive"#;
    updates_only_its_copy(nested, "top/middle/inner");
}

#[test]
fn with_borrowed_objects_or_a_history_that_is_too_large() {
    let borrows = "git clone -q --shared main shared; git -C shared remote set-url origin ../origin
        echo ../../../main/.git/objects > shared/.git/objects/info/alternates";
    updates_only_its_copy(borrows, "shared");

    let user = User::new();
    user.write("miner.sh", &format!("git log --format=%s > seen{MINER}"));
    user.shell("", &format!("{REPOSITORIES} mv main ../subnet"));
    user.write_large(".git/objects/large");
    user.run(&format!("{UP} lab"));
    assert_eq!(user.read("lab/m/workdir/seen"), "unpushed\npushed\n");
}

#[test]
fn no_search_finds_the_repository_around_the_network_or_behind_a_link() {
    let user = User::new();
    let searches =
        "for folder in . ~ node_modules/package; do git -C $folder rev-parse --show-toplevel; done > found";
    user.write("miner.sh", &format!("{searches}{MINER}"));
    user.shell("subnet", "git init -q; mkdir -p node_modules/package");
    user.shell(user.stored(""), "git init -q");

    user.run(&format!("{UP} lab"));
    let copy = user.stored("lab/m/workdir").canonicalize().expect("a folder");
    assert_eq!(user.read("lab/m/workdir/found").trim(), copy.to_string_lossy());
}

#[test]
fn the_users_commit_reaches_the_copy_without_a_note() {
    let user = User::new();
    user.write("miner.sh", &format!("git status -s -uno > seen; git log -1 --format=%s >> seen{MINER}"));
    user.shell("", &format!("{REPOSITORIES} mv main ../subnet"));
    user.run(&format!("{UP} lab"));

    user.shell("subnet", "echo 2 > version; git commit -qam newer");
    assert!(set_aside(&user.run("restart m")).is_empty());
    assert_eq!(user.read("lab/m/workdir/seen"), "newer\n");
}

#[test]
fn no_setting_of_the_repository_lets_a_push_through() {
    let settings = r#"cd main; git config "url.$PWD/../origin.pushInsteadOf" "$(git remote get-url origin)""#;
    updates_only_its_copy(settings, "main");
}

#[test]
fn git_has_the_users_identity_and_filter_but_no_credentials() {
    let user = User::new();
    user.write("miner.sh", &format!("git config --global --list > seen{MINER}"));
    user.write_in_home("work", "[user]\nemail = work@example.org");
    user.shell(
        "",
        r#"git config --global user.name 'Ann "A" \ #1'; git config --global include.path work
        git config --global filter.lfs.clean 'git-lfs clean -- %f'; git config --global safe.directory /srv
        git config --global user.password secret; git config --global http.extraHeader secret"#,
    );

    user.run(&format!("{UP} lab"));
    let seen = user.read("lab/m/workdir/seen");
    let expected = [
        r#"user.name=Ann "A" \ #1"#,
        "user.email=work@example.org",
        "filter.lfs.clean=git-lfs clean -- %f",
        "safe.directory=/srv",
    ];
    assert_eq!(Vec::from_iter(seen.lines()), expected);

    user.run("down --keep lab");
    user.run(&format!("{RESUME} --share ~/.gitconfig"));
    assert!(user.read("lab/m/workdir/seen").contains("secret"));
}
