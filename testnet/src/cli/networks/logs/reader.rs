//! Reads a log line by line, while its process writes and rotates it (see [`log_file`]).
//!
//! The *stream* is everything that the process has ever written. The log file holds the end of the stream, the old
//! log file holds the part before that, and anything earlier is deleted. Positions count bytes of the stream.
//!
//! A line is emitted when it is complete, however many writes it took. Bytes that are not UTF-8 become escapes, such as
//! `\xff`. A note is emitted wherever bytes are missing, and for a line that stays incomplete.
//!
//! `logs.rs` opens a `Reader`, may call `skip_to_last`, and then calls `read` repeatedly. All bytes come through
//! `next_bytes`. A rotation leaves the log file in place, with the same inode, and moves only its contents to the old
//! log. `log_file::start` then says how many bytes of the stream come before the log file. So a position below `start`
//! is in the old log or deleted, and any other is at the offset `position - start` of the log file.

use std::{
    collections::VecDeque,
    fs::{self, File, TryLockError},
    io::{self, BufRead},
    os::unix::fs::{FileExt, MetadataExt},
    path::{Path, PathBuf},
};
use taonet_orchestrator::base::process::wait_until;
use taonet_support::logging::log_file;

/// How many bytes are read at a time.
const CHUNK_BYTES: u64 = 1 << 20;

/// A longer line is emitted in parts.
const LONGEST_LINE: usize = 32 << 20;

/// How many of the last bytes are read again, to notice a log that was emptied and has grown since.
const COMPARED_BYTES: usize = 64;

/// An unfinished line gets a note after this many calls of [`Reader::read`].
const PATIENCE: u32 = 10;

/// What reading a log yields.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Item {
    Line(String),
    /// A remark from the reader, such as that bytes are missing here.
    Note(String),
}

/// A position in a log.
pub(super) struct Reader {
    path: PathBuf,
    /// The file stays open, so that the last lines can be read after the log is removed.
    file: File,
    /// How many bytes of the stream come before `file`.
    start: u64,
    /// How many bytes of the stream have been read.
    position: u64,
    /// The last bytes that were read, up to [`COMPARED_BYTES`].
    last_bytes: Vec<u8>,
    /// The line that is not complete yet.
    line: Vec<u8>,
    /// How many calls of [`Reader::read`] have ended with that line incomplete.
    waited: u32,
}

impl Reader {
    /// Opens a log at the first byte that is shown.
    pub(super) fn open(path: &Path) -> io::Result<Reader> {
        let file = File::open(path)?;
        let last_bytes = Vec::new();
        let line = Vec::new();
        let position = log_file::first_shown(path);
        Ok(Reader { path: path.into(), file, start: 0, position, last_bytes, line, waited: 0 })
    }

    /// Whether the path leads to another file now, or to none.
    pub(super) fn is_removed(&self) -> bool {
        let inodes =
            [fs::metadata(&self.path), self.file.metadata()].map(|about| about.map(|about| about.ino()));
        !matches!(inodes, [Ok(named), Ok(open)] if named == open)
    }

    /// Goes to the last `count` lines. Returns how many lines the log has.
    pub(super) fn skip_to_last(&mut self, count: usize) -> io::Result<usize> {
        let first = self.position;
        let end = self.end()?;

        // Scan the whole log, and remember where each of the last `count` lines starts.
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
                let length = rest.skip_until(b'\n')?;
                is_at_start = line[length - 1] == b'\n';
            }
        }

        self.go_to(if all > count { starts.front().copied().unwrap_or(self.position) } else { first });
        Ok(all)
    }

    /// Emits everything that the log holds now, except an incomplete line.
    pub(super) fn read(&mut self, emit: &mut dyn FnMut(Item)) -> io::Result<()> {
        let end = self.end()?;
        loop {
            let mut notes = Vec::new();
            let bytes = self.next_bytes(&mut notes)?;

            for note in notes {
                emit(note);
            }

            let mut rest = &bytes[..];
            while rest.read_until(b'\n', &mut self.line)? > 0 {
                let is_whole = self.line.ends_with(b"\n");
                if is_whole || self.line.len() >= LONGEST_LINE {
                    if let Some(line) = self.unfinished_line() {
                        emit(line);
                    }
                    if !is_whole {
                        emit(Item::Note(format!(
                            "this line is longer than {} MiB and was split",
                            LONGEST_LINE >> 20
                        )));
                    }
                }
            }

            if bytes.is_empty() || self.position >= end {
                break;
            }
        }

        if !self.line.is_empty() {
            self.waited = self.waited.saturating_add(1);
        }
        if self.waited == PATIENCE {
            let begun = text(&self.line[..self.line.len().min(COMPARED_BYTES)]);
            emit(Item::Note(format!("incomplete line (no newline yet): {begun}")));
        }

        Ok(())
    }

    /// Takes the line that has begun, if there is one.
    pub(super) fn unfinished_line(&mut self) -> Option<Item> {
        self.waited = 0;
        let line = std::mem::take(&mut self.line);
        if line.is_empty() {
            return None;
        }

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

    /// Reads the next chunk, which is empty at the end of the log. Items that must be emitted before the chunk are
    /// added to `notes`.
    fn next_bytes(&mut self, notes: &mut Vec<Item>) -> io::Result<Vec<u8>> {
        // The writer locks the file while it rotates the log. A paused writer keeps the lock, so the wait is limited.
        wait_until(|| !matches!(self.file.try_lock_shared(), Err(TryLockError::WouldBlock)));
        let bytes = self.next_bytes_locked(notes);
        // Not every file system has locks.
        let _ = self.file.unlock();
        let bytes = bytes?;

        self.position = self.position.saturating_add(bytes.len() as u64);
        self.last_bytes.extend(&bytes[bytes.len().saturating_sub(COMPARED_BYTES)..]);
        self.last_bytes.drain(..self.last_bytes.len().saturating_sub(COMPARED_BYTES));

        Ok(bytes)
    }

    fn next_bytes_locked(&mut self, notes: &mut Vec<Item>) -> io::Result<Vec<u8>> {
        // Find out whether the log has been rotated. If it was removed, its path says nothing about the open file.
        let start = log_file::start(&self.path);
        let is_removed = self.is_removed();
        if !is_removed {
            self.start = self.start.max(start);
        }

        // If the next bytes have been rotated out, read them from the old log, as far as it still has them.
        if self.position < self.start {
            let old = match File::open(log_file::old(&self.path)) {
                Ok(_) if is_removed => None,
                Ok(old) => Some(old),
                Err(error) if error.kind() == io::ErrorKind::NotFound => None,
                Err(error) => return Err(error),
            };

            let length = old.as_ref().map(File::metadata).transpose()?.map_or(0, |about| about.len());
            let first = self.start.saturating_sub(length);
            if self.position < first {
                let lost = first - self.position;
                self.skip_gap(
                    first,
                    format!("{lost} bytes were dropped here, because a log keeps only its newest lines"),
                    notes,
                );
            }

            if let Some(old) = old
                && self.position < self.start
            {
                return bytes_at(&old, self.position - first, CHUNK_BYTES.min(self.start - self.position));
            }
        }

        // A program may have truncated the file. Then the file is too short, or the bytes that were read last have
        // changed.
        let offset = self.position - self.start;
        let compared = offset.min(self.last_bytes.len() as u64);
        let reread = bytes_at(&self.file, offset - compared, compared)?;
        if self.file.metadata()?.len() < offset || !self.last_bytes.ends_with(&reread) {
            let note = "the log was truncated, so lines may be missing here; this happens when a program \
                uses `> /dev/stderr`";
            self.skip_gap(self.start, note.to_owned(), notes);
            return bytes_at(&self.file, 0, CHUNK_BYTES);
        }

        let bytes = bytes_at(&self.file, offset, CHUNK_BYTES)?;
        if offset == 0 && self.start > 0 && !bytes.is_empty() {
            let note = "the log was moved to log.old at this point, so some lines may be missing";
            notes.push(Item::Note(note.to_owned()));
        }
        Ok(bytes)
    }

    /// Continues at `position` after a gap, which ends the current line.
    fn skip_gap(&mut self, position: u64, note: String, notes: &mut Vec<Item>) {
        notes.extend(self.unfinished_line());
        notes.push(Item::Note(note));
        self.go_to(position);
    }
}

/// Reads at most `most` bytes at `offset`.
fn bytes_at(file: &File, offset: u64, most: u64) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; file.metadata()?.len().saturating_sub(offset).min(most) as usize];
    let length = file.read_at(&mut bytes, offset)?;
    bytes.truncate(length);
    Ok(bytes)
}

/// Decodes UTF-8, and escapes the invalid bytes.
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
            taonet_support::files::append(&self.path())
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
        assert_eq!(
            Vec::from_iter((0..3 * PATIENCE).flat_map(|_| read(&mut reader))),
            ["[incomplete line (no newline]"]
        );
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
        assert_eq!(read(&mut reader), ["[5 bytes were dropped]", "the fourth"]);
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
        assert_eq!(last(usize::MAX), "[9 bytes were dropped] a b c d e [the log was moved] f");
    }

    #[test]
    fn an_emptied_log_is_noticed_and_a_removed_one_is_read_to_its_end() {
        let log = Log::new();
        let mut reader = log.reader();
        log.write(b"first\n");
        assert_eq!(read(&mut reader), ["first"]);
        for line in ["longer than the first", "short"] {
            fs::write(log.path(), format!("{line}\n")).expect("written");
            assert_eq!(read(&mut reader), ["[the log was truncated,]", line]);
        }
        log.write(b"last\n");
        assert!(!reader.is_removed());
        drop(log);
        assert!(reader.is_removed());
        assert_eq!(read(&mut reader), ["last"]);
    }
}
