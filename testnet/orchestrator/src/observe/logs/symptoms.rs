//! What the output of a program suggests about its failure. This only selects hints, and never fails a program.

/// How systems and runtimes say that they cannot use a file, and how clients say that they lack a stored login.
const FILE_ERRORS: [&str; 18] = [
    "no such file",
    "nosuchfile",
    "filenotfound",
    "enoent",
    "not a directory",
    "is a directory",
    "permission denied",
    "read-only",
    "readonly",
    "no module named",
    "cannot find module",
    "not a git repository",
    "no such table",
    "keyfileerror",
    "credentials",
    "netrc",
    "login",
    "logged in",
];

/// How a program says in its own words that it lacks something. That counts only in a line that names a file.
const LACKS: [&str; 10] = [
    "missing",
    "not found",
    "not exist",
    "n't ",
    "cannot",
    "could not",
    "unable",
    "failed to",
    " no ",
    " empty",
];

/// Whether one of these lines reports a problem with a file.
pub(super) fn may_concern_a_file(output: &[String]) -> bool {
    // The frames of a traceback name files, and quote source code.
    output.iter().filter(|line| !line.starts_with([' ', '\t', '│'])).any(|line| {
        let line = line.to_lowercase();
        // An attribute of a module or an object looks like a file's extension.
        let lacks =
            LACKS.iter().any(|words| format!(" {line} ").contains(words)) && !line.contains("attribute");
        FILE_ERRORS.iter().any(|words| line.contains(words)) || (lacks && line.split(' ').any(names_a_file))
    })
}

/// Whether a word is a path, a name with an extension, or a word such as "file".
fn names_a_file(word: &str) -> bool {
    let word = word.trim_matches(['\'', '"', '`', ',', ':']).trim_end_matches('.');
    let is_extension =
        |text: &str| (2..=11).contains(&text.len()) && text.chars().all(|letter| letter.is_ascii_lowercase());
    let is_path = word.contains('/') && word.contains(char::is_alphabetic);
    let has_extension = word.rsplit_once('.').is_some_and(|(_, end)| is_extension(end));

    ["file", "files", "folder", "directory", "path"].contains(&word)
        || (!word.contains("://") && (is_path || has_extension))
}

/// Whether a line of a log reports an error, as in `ValueError: …` or `12:00 ERROR …`.
pub(super) fn reports_an_error(line: &str) -> bool {
    let is_label = |word: &str| ["Error:", "error:", "Exception:"].iter().any(|end| word.ends_with(end));
    line.split([' ', '|', '[', ']']).any(|word| word == "ERROR" || is_label(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_problem_with_a_file_counts() {
        for (line, counts) in [
            ("FileNotFoundError: [Errno 2] No such file or directory: 'data.csv'", true),
            ("Error: ENOENT, open 'key'", true),
            ("ModuleNotFoundError: No module named 'mine'", true),
            ("sqlite3.OperationalError: unable to open database file", true),
            ("sh: 1: ./run: not found", true),
            ("config.yaml is missing", true),
            ("no model in ~/models", true),
            ("NoCredentialsError: Unable to locate credentials", true),
            ("TypeError: Miner.forward() missing 1 required positional argument: 'synapse'", false),
            ("TypeError: unsupported operand type(s) for /: 'int' and 'str'", false),
            ("TypeError: 'NoneType' object is not subscriptable", false),
            ("AttributeError: module 'os.path' has no attribute 'x'", false),
            ("cannot reach http://127.0.0.1:80/forward", false),
            ("hotkey not found after 3/5 attempts", false),
            ("  File \"/a/miner.py\", line 3, in login", false),
            ("now logging to the file miner.log", false),
        ] {
            assert_eq!(may_concern_a_file(&[line.to_owned()]), counts, "{line}");
        }
    }
}
