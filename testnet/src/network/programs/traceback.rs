//! Finds the last traceback in a program's log: one of Python, Node.js or Java, or a panic of Rust or Go.

/// The beginnings of the lines that these languages print inside a traceback, or after it.
const INSIDE: [&str; 11] = [
    " ",
    "\t",
    "│",
    "╰",
    "}",
    "Caused by: ",
    "Node.js v",
    "note: ",
    "stack backtrace:",
    "goroutine ",
    "exit status ",
];

/// The last traceback with its exception, and the lines after it. The library `rich` draws a frame around a traceback.
pub(super) fn last(log: &[String]) -> Option<(&[String], &[String])> {
    let is_call = |index: usize| {
        log.get(index)
            .is_some_and(|line| line.starts_with([' ', '\t']) && line.trim_start().starts_with("at "))
    };
    // Python and Rust have one more line that is not indented: the exception, or the message.
    let (first, has_message) = (0..log.len()).rev().find_map(|index| match &log[index] {
        line if line.contains("Traceback (most recent call last)") || line.contains(" panicked at ") => {
            Some((index, true))
        }
        line if line.starts_with("panic: ") => Some((index, false)),
        line => (!line.starts_with([' ', '\t']) && is_call(index + 1)).then_some((index, false)),
    })?;
    // Go names a function in one line, and its file in the next.
    let is_inside = |index: &usize| {
        let is_function = log.get(index + 1).is_some_and(|next| next.starts_with("\t/"));
        log[*index].is_empty() || is_function || INSIDE.iter().any(|start| log[*index].starts_with(start))
    };
    let end_from = |from: usize| (from..log.len()).find(|index| !is_inside(index)).unwrap_or(log.len());
    let end = if has_message { end_from(end_from(first + 1) + 1) } else { end_from(first + 1) };
    Some(log[first..].split_at(end - first))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_traceback_ends_where_the_program_speaks_again() {
        let all = [
            "Traceback (most recent call last):\n  File \"a.py\", line 1\n    1/0\nZeroDivisionError: by zero",
            "thread 'main' panicked at src/main.rs:2:5:\nno scores\nnote: run with `RUST_BACKTRACE=1`",
            "thread 'a' panicked at a.rs:2:5:\nno\nstack backtrace:\n   0: a::main\n      at ./a.rs:2:5",
            "panic: no scores\n\ngoroutine 1 [running]:\nmain.main()\n\t/a/main.go:4 +0x25\nexit status 2",
            "Error: no\n    at step (/a.js:1:7)\n    at run (node:vm:9:1) {\n  code: 7\n}\n\nNode.js v20.1.0",
            "Exception in thread \"main\" java.lang.Error\n\tat A.main(A.java:3)",
        ];
        for text in all {
            for after in ["", "\ntrying again"] {
                let log = Vec::from_iter(format!("started\n{text}{after}").lines().map(str::to_owned));
                let found = last(&log).map(|(traceback, after)| (traceback.join("\n"), after.len()));
                assert_eq!(found, Some((text.to_owned(), usize::from(!after.is_empty()))));
            }
        }
        assert_eq!(last(&["error: no answer".to_owned(), "  from UID 3".to_owned()]), None);
    }
}
