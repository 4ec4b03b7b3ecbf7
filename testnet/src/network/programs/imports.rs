//! Reads the files of a program, to see whether it imports the official SDK.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};
use taonet_node::files;

/// The most files of one program that are read.
const MAX_FILES: usize = 256;

fn names_sdk(text: &str) -> bool {
    let mut lines = text.lines().map(str::trim_start);
    lines.any(|line| line.starts_with("import bittensor") || line.starts_with("from bittensor"))
}

/// Whether a command names a Python file that imports the SDK, as in `python miner.py` or `python -m neurons.miner`.
pub(super) fn directly(command: &str, folder: &Path) -> bool {
    let files = command.split_whitespace().flat_map(|word| [word.to_owned(), word.replace('.', "/") + ".py"]);
    let mut texts =
        files.filter(|file| file.ends_with(".py")).filter_map(|file| files::read(&folder.join(file)).ok());
    texts.any(|text| names_sdk(&text))
}

/// Whether a command reaches the SDK through shell scripts, or through the program's other Python files. A program that
/// reads `TAONET_KEY_FILE` itself does not count, because that file has another form with the SDK's keys.
pub(super) fn indirectly(command: &str, folder: &Path) -> bool {
    let mut next = named_by(command, folder);
    let mut seen = BTreeSet::new();
    let mut is_found = false;
    let scripts = next.iter().filter_map(|file| file.parent().map(Path::to_owned));
    let roots: BTreeSet<PathBuf> = scripts.chain([folder.into(), folder.join("src")]).collect();
    while let Some(file) = next.pop().filter(|_| seen.len() < MAX_FILES) {
        let Some(file) = file.canonicalize().ok().filter(|file| seen.insert(file.clone())) else { continue };
        let (Ok(text), Some(beside)) = (files::read(&file), file.parent()) else { continue };
        if text.contains("TAONET_KEY_FILE") {
            return false;
        }
        is_found |= names_sdk(&text);
        if file.extension().is_some_and(|ending| ending == "sh") {
            next.extend(named_by(&text, folder));
            continue;
        }
        for module in text.lines().flat_map(imported) {
            let name = module.trim_start_matches('.');
            let package =
                (module.len() - name.len()).checked_sub(1).and_then(|up| beside.ancestors().nth(up));
            let places = roots.iter().map(PathBuf::as_path).filter(|_| package.is_none());
            next.extend(places.chain([package.unwrap_or(beside)]).flat_map(|root| of_module(name, root)));
        }
    }
    is_found
}

/// The Python files and shell scripts that some lines of a shell name.
fn named_by(lines: &str, folder: &Path) -> Vec<PathBuf> {
    let words = Vec::from_iter(lines.split(|one: char| one.is_whitespace() || ";&|()'\"".contains(one)));
    let scripts = words.iter().filter(|word| word.ends_with(".py") || word.ends_with(".sh"));
    let modules = words.windows(2).filter(|pair| pair[0] == "-m");
    let modules = modules.flat_map(|pair| of_module(&format!("{}.__main__", pair[1]), folder));
    scripts.map(|word| folder.join(word)).chain(modules).collect()
}

/// The modules that a line of Python may import.
fn imported(line: &str) -> Vec<String> {
    let code = line.split('#').next().unwrap_or_default();
    let words = code.split(|one: char| one.is_whitespace() || ",();".contains(one));
    match &Vec::from_iter(words.filter(|word| !word.is_empty()))[..] {
        ["import", names @ ..] => names.iter().map(|name| (*name).to_owned()).collect(),
        ["from", module, "import", names @ ..] => {
            let dot = if module.ends_with('.') { "" } else { "." };
            names.iter().map(|name| format!("{module}{dot}{name}")).chain([(*module).to_owned()]).collect()
        }
        _ => Vec::new(),
    }
}

/// The files below `root` that Python runs for a module and its packages.
fn of_module(name: &str, root: &Path) -> Vec<PathBuf> {
    let mut path = root.to_owned();
    let mut all = Vec::new();
    for part in name.split('.').filter(|part| !part.is_empty()) {
        path.push(part);
        all.extend([path.with_extension("py"), path.join("__init__.py")]);
    }
    all.retain(|file| file.is_file());
    all
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn the_sdk_is_found_in_the_files_that_a_command_reaches() {
        let folder = tempfile::tempdir().expect("a folder");
        let all = [
            ("keys.py", "import bittensor as bt"),
            ("miner.py", "import os, keys  # its wallet"),
            ("run.sh", "exec python3 'miner.py';"),
            ("app/__main__.py", "from . import inner"),
            ("app/inner.py", "def open():\n    from .deep.wallet import (\n        load)"),
            ("app/deep/wallet.py", "from bittensor_wallet import Wallet"),
            ("plain.py", "import plain, json"),
            ("own_key.py", "import keys\nseed = os.environ['TAONET_KEY_FILE']"),
        ];
        fs::create_dir_all(folder.path().join("app/deep")).expect("a folder");
        for (name, text) in all {
            fs::write(folder.path().join(name), text).expect("written");
        }
        for command in ["python3 miner.py", "sh run.sh", "python3 -m app", "python3 -m app.inner"] {
            assert!(indirectly(command, folder.path()) && !directly(command, folder.path()), "{command}");
        }
        for command in ["python3 plain.py", "python3 own_key.py", "node keys"] {
            assert!(!indirectly(command, folder.path()), "{command}");
        }
    }
}
