//! Reads a file that a user wrote, as editors, shells and spreadsheets save it.
//!
//! Rules:
//! 1. Every file has a size limit. A regular file is refused by its size, before it is read. A pipe or a device is
//!    read only up to the limit.
//! 2. The text is UTF-8 or UTF-16, with or without a byte order mark. Anything else is refused, and named if possible.
//! 3. Lines may end with LF, CR LF or CR. The text that is returned has LF.

use std::{
    fs::File,
    io::{self, Read},
    os::fd::AsFd,
    path::{Path, PathBuf},
};

/// The size limit for a network file, a scenario, `node.toml`, a key, a token or a certificate.
pub const MAX_FILE_BYTES: u64 = 8 << 20;

/// The size limit for a genesis in a pipe, a file of questions, or results that are joined. Parsing needs many times
/// as much memory.
pub const MAX_DATA_BYTES: u64 = 32 << 20;

/// A file is missing or wrong.
#[derive(Debug, thiserror::Error)]
#[error("{}{}: {sentence}", file.display(), line.map(|line| format!(", line {line}")).unwrap_or_default())]
pub struct FileError {
    /// The file.
    pub file: PathBuf,
    /// The line, counted from 1, if the fault is in one.
    pub line: Option<usize>,
    /// What is wrong.
    pub sentence: String,
    /// What to try.
    pub remedy: String,
}

const SAVE_AS: &str = "Save the file as plain text in UTF-8.";

/// Formats that are not plain text, each with the bytes that it begins with.
const FORMATS: [(&[u8], &str); 9] = [
    (b"\xff\xfe\0\0", "text in UTF-32"),
    (b"\0\0\xfe\xff", "text in UTF-32"),
    (b"PK\x03\x04", "a zip archive, such as an .xlsx, .ods or .docx file"),
    (b"\xd0\xcf\x11\xe0", "an .xls or .doc file"),
    (b"\x1f\x8b", "compressed with gzip"),
    (b"%PDF-", "a PDF file"),
    (b"{\\rtf", "rich text (RTF)"),
    (b"PAR1\x15", "a Parquet file"),
    (b"$NACL", "an encrypted wallet"),
];

/// Reads a text file of at most `limit` bytes. The file may be a pipe, such as `/dev/stdin`.
pub fn read_text(path: &Path, limit: u64) -> Result<String, FileError> {
    decode(path, &read_bytes(path, limit)?)
}

/// Reads a file of at most `limit` bytes, without decoding it. The file may be a pipe.
pub fn read_bytes(path: &Path, limit: u64) -> Result<Vec<u8>, FileError> {
    // The standard input cannot be opened again if it is a socket, or a pipe of another user.
    let stdin = || io::stdin().as_fd().try_clone_to_owned().map(File::from);
    let file = if path == Path::new("/dev/stdin") { stdin() } else { File::open(path) };

    file.and_then(|file| at_most(&file, limit)).map_err(|error| {
        let (sentence, remedy) = match error.kind() {
            io::ErrorKind::NotFound => ("there is no such file".to_owned(), "Check the path."),
            io::ErrorKind::IsADirectory => ("this is a folder".to_owned(), "Specify a file."),
            io::ErrorKind::InvalidData => (error.to_string(), "Check that this is the right file."),
            _ => (format!("failed to read the file: {error}"), "Check the file's permissions."),
        };
        FileError { file: path.into(), line: None, sentence, remedy: remedy.into() }
    })
}

/// All bytes of an open file; `InvalidData` if it has more than `limit`.
pub(super) fn at_most(file: &File, limit: u64) -> io::Result<Vec<u8>> {
    let too_long = |size: String| {
        let sentence = format!("the file is too large: {size}the limit is {} MiB", limit.div_ceil(1 << 20));
        io::Error::new(io::ErrorKind::InvalidData, sentence)
    };

    let size = file.metadata()?.len();
    if size > limit {
        return Err(too_long(format!("it is {} MiB, but ", size.div_ceil(1 << 20))));
    }

    // A pipe has no size. Reading one byte more than the limit shows whether it is too long.
    let mut bytes = Vec::new();
    let read = file.take(limit.saturating_add(1)).read_to_end(&mut bytes)?;
    if read as u64 > limit { Err(too_long(String::new())) } else { Ok(bytes) }
}

/// Decodes the bytes of a text file, as [`read_text`] does. `path` is only for errors.
pub fn decode(path: &Path, bytes: &[u8]) -> Result<String, FileError> {
    text_of(bytes).map_err(|(line, sentence)| FileError {
        file: path.into(),
        line,
        sentence,
        remedy: SAVE_AS.into(),
    })
}

/// Decodes bytes as text. The error has the number of the line, if the problem is in one, and what is wrong.
pub(super) fn text_of(bytes: &[u8]) -> Result<String, (Option<usize>, String)> {
    if let Some((_, format)) = FORMATS.iter().find(|(start, _)| bytes.starts_with(start)) {
        return Err((None, format!("the file is {format}")));
    }

    // Without a byte order mark, UTF-16 shows in the zero byte of each ASCII character.
    let (text, fault) = match bytes {
        [0xff, 0xfe, ..] | [1..=127, 0, ..] => utf16(bytes, u16::from_le_bytes),
        [0xfe, 0xff, ..] | [0, 1..=127, ..] => utf16(bytes, u16::from_be_bytes),
        _ => utf8(bytes),
    };

    // Files that were joined with `cat` have a byte order mark at the start of each part.
    let text =
        text.replace("\r\r\n", "\n").replace("\r\n", "\n").replace('\r', "\n").replace("\n\u{feff}", "\n");
    let text = text.trim_start_matches('\u{feff}');

    let line_at = |byte: usize| Some(text[..byte].matches('\n').count() + 1);
    match (text.find('\0'), fault) {
        (Some(byte), _) => Err((line_at(byte), "the file contains a NUL byte, so it is not text".to_owned())),
        (None, Some(fault)) => Err((line_at(text.len()), fault)),
        (None, None) => Ok(text.to_owned()),
    }
}

/// Decodes UTF-8. Returns the text up to the first invalid byte, and an error message if there is such a byte.
fn utf8(bytes: &[u8]) -> (String, Option<String>) {
    let Some(chunk) = bytes.utf8_chunks().next() else { return (String::new(), None) };
    let fault = chunk.invalid().first().map(|byte| {
        format!(
            "the byte 0x{byte:02x} is not UTF-8; the file may use a legacy encoding such as Windows-1252 or \
             Latin-1"
        )
    });
    (chunk.valid().to_owned(), fault)
}

/// Like [`utf8`], for UTF-16. `unit` reads two bytes in the file's byte order.
fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> (String, Option<String>) {
    let (pairs, rest) = bytes.as_chunks::<2>();
    let text: String = char::decode_utf16(pairs.iter().copied().map(unit)).map_while(Result::ok).collect();
    let is_whole = rest.is_empty() && text.encode_utf16().count() == pairs.len();
    (text, (!is_whole).then(|| "the file appears to be UTF-16, but this line is not valid UTF-16".to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fuzzing::{damaged_text, fuzz};

    const TEXT: &str = "name = \"Zoë 🙂\"\n\nτ = 1\n";

    fn encodings(text: &str) -> [Vec<u8>; 3] {
        let utf16 = |bytes: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
        [text.as_bytes().to_vec(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)]
    }

    #[test]
    fn marks_line_ends_and_utf_16_give_the_same_text() {
        for mark in ["", "\u{feff}"] {
            for end in ["\n", "\r\n", "\r", "\r\r\n"] {
                for bytes in encodings(&format!("{mark}{}", TEXT.replace('\n', end))) {
                    assert_eq!(text_of(&bytes).as_deref(), Ok(TEXT), "{bytes:?}");
                }
            }
        }
    }

    #[test]
    fn other_encodings_are_named_with_their_line() {
        let table: [(&[u8], &str); 5] = [
            (b"a\r\nZo\xeb\r\n", "f, line 2: the byte 0xeb is not UTF-8"),
            (b"\xff\xfea\0\n\0b", "f, line 2: the file appears to be UTF-16"),
            (b"\xff\xfe\0\0a\0\0\0", "f: the file is text in UTF-32"),
            (b"PK\x03\x04", "f: the file is a zip archive"),
            (b"ab\n\n\0", "f, line 3: the file contains a NUL byte"),
        ];
        for (bytes, says) in table {
            let error = decode("f".as_ref(), bytes).expect_err(says);
            assert!(error.to_string().starts_with(says) && error.remedy.contains("UTF-8"), "{error}");
        }
    }

    #[test]
    fn long_files_and_endless_devices_are_refused_with_the_limit() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        file.as_file().set_len(1 << 30).expect("a long file");
        let error = read_text(file.path(), MAX_DATA_BYTES).expect_err("too long").to_string();
        assert!(error.ends_with("it is 1024 MiB, but the limit is 32 MiB"), "{error}");
        let error = read_text("/dev/zero".as_ref(), MAX_FILE_BYTES).expect_err("endless").to_string();
        assert_eq!(error, "/dev/zero: the file is too large: the limit is 8 MiB");
    }

    #[test]
    fn fuzzed_files_are_decoded_or_refused() {
        let good = [TEXT.to_owned()];
        fuzz(2_000, |random| {
            let text = damaged_text(random, &good, &["\r", "\r\n", "\u{feff}", "\0", "🙂"]);
            for bytes in encodings(&text) {
                for cut in [0, 1, bytes.len() / 2] {
                    let Ok(read) = text_of(bytes.get(cut..).unwrap_or_default()) else { continue };
                    assert!(!read.contains(['\r', '\0']) && !read.starts_with('\u{feff}'), "{read:?}");
                }
            }
        });
    }
}
