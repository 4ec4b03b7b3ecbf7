//! Reads a log line by line, while its process writes it and moves it away ([`log_file`]).
//!
//! Rules:
//! 1. A line is given out when it has ended, however many writes it took. A note tells of one that does not end.
//! 2. Bytes that are not UTF-8 become escapes, such as `\xff`.
//! 3. Wherever bytes are missing, there is a note.

use crate::network::process::wait_until;
use std::{
    collections::VecDeque,
    fs::{self, File, TryLockError},
    io::{self, BufRead},
    os::unix::fs::{FileExt, MetadataExt},
    path::{Path, PathBuf},
};
use taonet_node::telemetry::log_file;

/// How many bytes are read at a time.
const CHUNK_BYTES: u64 = 1 << 20;

/// A longer line is given out in parts.
const LONGEST_LINE: usize = 32 << 20;

/// How many of the last bytes are read again, to notice a log that was emptied and has grown since.
const COMPARED_BYTES: usize = 64;

/// An unfinished line gets a note after this many calls of [`Reader::read`].
const PATIENCE: u32 = 10;

/// What a log has.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Item {
    Line(String),
    /// What is missing here.
    Note(String),
}

/// A position in a log.
pub(super) struct Reader {
    path: PathBuf,
    /// It stays open, so that the last lines can be read after the log is removed.
    file: File,
    /// How many bytes of the stream come before `file`.
    start: u64,
    /// How many bytes of the stream have been read, and the last of them.
    position: u64,
    last_bytes: Vec<u8>,
    /// The line that has not ended yet, and how many calls of [`Reader::read`] have found it so.
    line: Vec<u8>,
    waited: u32,
}

impl Reader {
    /// Opens a log at the beginning of its stream.
    pub(super) fn open(path: &Path) -> io::Result<Reader> {
        let file = File::open(path)?;
        let last_bytes = Vec::new();
        let line = Vec::new();
        Ok(Reader { path: path.into(), file, start: 0, position: 0, last_bytes, line, waited: 0 })
    }

    /// Whether the path leads to another file now, or to none.
    pub(super) fn is_removed(&self) -> bool {
        let inodes =
            [fs::metadata(&self.path), self.file.metadata()].map(|about| about.map(|about| about.ino()));
        !matches!(inodes, [Ok(named), Ok(open)] if named == open)
    }

    /// Goes to the last `count` lines. Returns how many lines the log has.
    pub(super) fn skip_to_last(&mut self, count: usize) -> io::Result<usize> {
        let end = self.end()?;
        let mut starts = VecDeque::new();
        let mut all = 0;
        let mut is_at_start = true;
        while self.position < end {
            let bytes = self.next_bytes(&mut Vec::new())?;
            if bytes.is_empty() {
                break;
            }
            let mut rest = &bytes[..];
            while !rest.is_empty() {
                if is_at_start {
                    starts.push_back(self.position - rest.len() as u64);
                    all += 1;
                }
                if starts.len() > count {
                    starts.pop_front();
                }
                let line = rest;
                is_at_start = line[rest.skip_until(b'\n')? - 1] == b'\n';
            }
        }
        self.go_to(if all > count { starts.front().copied().unwrap_or(self.position) } else { 0 });
        Ok(all)
    }

    /// Gives out what the log has now, except an unfinished line.
    pub(super) fn read(&mut self, give: &mut dyn FnMut(Item)) -> io::Result<()> {
        let end = self.end()?;
        loop {
            let mut notes = Vec::new();
            let bytes = self.next_bytes(&mut notes)?;
            notes.into_iter().for_each(&mut *give);
            let mut rest = &bytes[..];
            while rest.read_until(b'\n', &mut self.line)? > 0 {
                let is_whole = self.line.ends_with(b"\n");
                if is_whole || self.line.len() >= LONGEST_LINE {
                    self.unfinished_line().into_iter().for_each(&mut *give);
                    if !is_whole {
                        give(Item::Note(format!(
                            "this line is longer than {} MiB, and goes on",
                            LONGEST_LINE >> 20
                        )));
                    }
                }
            }
            if bytes.is_empty() || self.position >= end {
                break;
            }
        }
        self.waited = self.waited.saturating_add((!self.line.is_empty()).into());
        if self.waited == PATIENCE {
            let begun = text(&self.line[..self.line.len().min(COMPARED_BYTES)]);
            give(Item::Note(format!("a line is shown when it ends; one begins with: {begun}")));
        }
        Ok(())
    }

    /// Takes the line that has begun, if there is one.
    pub(super) fn unfinished_line(&mut self) -> Option<Item> {
        self.waited = 0;
        let line = Some(std::mem::take(&mut self.line)).filter(|line| !line.is_empty())?;
        Some(Item::Line(text(line.strip_suffix(b"\r\n").or(line.strip_suffix(b"\n")).unwrap_or(&line))))
    }

    /// The length of the stream. Reading stops there, or a fast writer would keep it going for ever.
    fn end(&self) -> io::Result<u64> {
        let length = self.file.metadata()?.len();
        Ok(log_file::start(&self.path).max(self.start).saturating_add(length))
    }

    fn go_to(&mut self, position: u64) {
        self.position = position;
        self.last_bytes.clear();
    }

    /// The next bytes; none at the end. What must be given out before them goes into `before`.
    fn next_bytes(&mut self, before: &mut Vec<Item>) -> io::Result<Vec<u8>> {
        // A process that was paused while it moved its log keeps the lock, so the wait has an end.
        wait_until(|| !matches!(self.file.try_lock_shared(), Err(TryLockError::WouldBlock)));
        let bytes = self.next_bytes_locked(before);
        // Not every file system has locks.
        let _ = self.file.unlock();
        let bytes = bytes?;
        self.position = self.position.saturating_add(bytes.len() as u64);
        self.last_bytes.extend(&bytes[bytes.len().saturating_sub(COMPARED_BYTES)..]);
        self.last_bytes.drain(..self.last_bytes.len().saturating_sub(COMPARED_BYTES));
        Ok(bytes)
    }

    fn next_bytes_locked(&mut self, before: &mut Vec<Item>) -> io::Result<Vec<u8>> {
        let start = log_file::start(&self.path);
        let is_removed = self.is_removed();
        if !is_removed {
            self.start = self.start.max(start);
        }
        if self.position < self.start {
            let old = match File::open(log_file::old(&self.path)) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => None,
                opened => Some(opened?).filter(|_| !is_removed),
            };
            let length = old.as_ref().map(File::metadata).transpose()?.map_or(0, |about| about.len());
            let first = self.start.saturating_sub(length);
            if self.position < first {
                let lost = first - self.position;
                self.jump(
                    first,
                    format!("{lost} bytes are deleted here, because a log keeps only its end"),
                    before,
                );
            }
            if let Some(old) = old.filter(|_| self.position < self.start) {
                return bytes_at(&old, self.position - first, CHUNK_BYTES.min(self.start - self.position));
            }
        }
        let offset = self.position - self.start;
        let compared = offset.min(self.last_bytes.len() as u64);
        let again = bytes_at(&self.file, offset - compared, compared)?;
        if self.file.metadata()?.len() < offset || !self.last_bytes.ends_with(&again) {
            let note =
                "the log was emptied, so lines may be missing here; a program does that with `> /dev/stderr`";
            self.jump(self.start, note.to_owned(), before);
            return bytes_at(&self.file, 0, CHUNK_BYTES);
        }
        let bytes = bytes_at(&self.file, offset, CHUNK_BYTES)?;
        if offset == 0 && self.start > 0 && !bytes.is_empty() {
            let note = "the log was moved to log.old here; what was written in that instant may be missing";
            before.push(Item::Note(note.to_owned()));
        }
        Ok(bytes)
    }

    /// Goes on after a gap.
    fn jump(&mut self, position: u64, note: String, before: &mut Vec<Item>) {
        before.extend(self.unfinished_line());
        before.push(Item::Note(note));
        self.go_to(position);
    }
}

fn bytes_at(file: &File, offset: u64, most: u64) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; file.metadata()?.len().saturating_sub(offset).min(most) as usize];
    let length = file.read_at(&mut bytes, offset)?;
    bytes.truncate(length);
    Ok(bytes)
}

fn text(bytes: &[u8]) -> String {
    bytes.utf8_chunks().map(|chunk| format!("{}{}", chunk.valid(), chunk.invalid().escape_ascii())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;
    use tempfile::TempDir;

    struct Log(TempDir);

    impl Log {
        fn new() -> Log {
            let log = Log(TempDir::new().expect("a folder"));
            log.write(b"");
            log
        }

        fn path(&self) -> PathBuf {
            self.0.path().join("log")
        }

        fn write(&self, bytes: &[u8]) {
            taonet_node::files::append(&self.path())
                .and_then(|mut file| file.write_all(bytes))
                .expect("written");
        }

        fn rotate(&self) {
            log_file::rotate(&self.path(), 8).expect("moved");
        }

        fn reader(&self) -> Reader {
            Reader::open(&self.path()).expect("a log")
        }
    }

    /// The new lines, and the first four words of each note in brackets.
    fn read(reader: &mut Reader) -> Vec<String> {
        let mut all = Vec::new();
        let mut add = |item| match item {
            Item::Line(line) => all.push(line),
            Item::Note(note) => all.push(format!("[{}]", Vec::from_iter(note.split(' ').take(4)).join(" "))),
        };
        reader.read(&mut add).expect("readable");
        all
    }

    #[test]
    fn a_line_is_whole_however_it_is_written() {
        let log = Log::new();
        let long = "x".repeat(3 << 20);
        let mut reader = log.reader();
        log.write(b"one\r\n\nsplit \xcf");
        assert_eq!(read(&mut reader), ["one", ""]);
        log.write(b"\x84 \xff\n");
        log.write(format!("{long}\nwaiting").as_bytes());
        assert_eq!(read(&mut reader), ["split τ \\xff", &long]);
        assert_eq!(Vec::from_iter((0..3 * PATIENCE).flat_map(|_| read(&mut reader))), ["[a line is shown]"]);
        assert_eq!(reader.unfinished_line(), Some(Item::Line("waiting".into())));
    }

    #[test]
    fn a_follower_loses_nothing_to_a_rotation_or_says_how_much() {
        let log = Log::new();
        let mut reader = log.reader();
        log.write(b"first\n");
        assert_eq!(read(&mut reader), ["first"]);
        log.write(b"second\n");
        log.rotate();
        log.write(b"the third\n");
        assert_eq!(read(&mut reader), ["second", "[the log was moved]", "the third"]);
        log.write(b"lost\n");
        log.rotate();
        log.write(b"the fourth\n");
        log.rotate();
        assert_eq!(read(&mut reader), ["[5 bytes are deleted]", "the fourth"]);
    }

    #[test]
    fn the_last_lines_reach_into_the_old_file() {
        let log = Log::new();
        for lines in [&b"deleted!\n"[..], b"a\nb\nc\nd\ne\n"] {
            log.write(lines);
            log.rotate();
        }
        log.write(b"f\ng");
        let last = |count| {
            let mut reader = log.reader();
            assert_eq!(reader.skip_to_last(count).expect("readable"), 7);
            read(&mut reader).join(" ")
        };
        assert_eq!([last(0), last(1), last(3)], ["", "", "e [the log was moved] f"]);
        assert_eq!(last(usize::MAX), "[9 bytes are deleted] a b c d e [the log was moved] f");
    }

    #[test]
    fn an_emptied_log_is_noticed_and_a_removed_one_is_read_to_its_end() {
        let log = Log::new();
        let mut reader = log.reader();
        log.write(b"first\n");
        assert_eq!(read(&mut reader), ["first"]);
        for line in ["longer than the first", "short"] {
            fs::write(log.path(), format!("{line}\n")).expect("written");
            assert_eq!(read(&mut reader), ["[the log was emptied,]", line]);
        }
        log.write(b"last\n");
        assert!(!reader.is_removed());
        drop(log);
        assert!(reader.is_removed());
        assert_eq!(read(&mut reader), ["last"]);
    }
}
