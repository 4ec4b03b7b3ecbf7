//! Writes a RocksDB database that has all columns and no data.
//!
//! RocksDB 7.8 adds missing columns one by one. For each it syncs three times, and writes and parses the options of all
//! columns, which would be half of a node's start. An empty database is only a manifest that lists the columns. Every
//! RocksDB reads this format (`db/version_edit.cc`, `db/log_format.h`), and replaces the file when it opens it.

use std::{
    fs::{self, File},
    io::{self, Write},
    path::Path,
};

const MANIFEST: &str = "MANIFEST-000001";

// The tags of the fields in a manifest's records. All numbers are varints, so those below 128 take one byte.
const LOG_NUMBER: &[u8] = &[2];
const NEXT_FILE_NUMBER: &[u8] = &[3];
const LAST_SEQUENCE: &[u8] = &[4];
const COLUMN_FAMILY: &[u8] = &[200, 1];
const COLUMN_FAMILY_ADD: &[u8] = &[201, 1];

/// The type of a record that is not split into fragments.
const FULL_RECORD: u8 = 1;

/// Writes an empty database with these columns into `dir`, unless there is a database.
pub(super) fn write(dir: &Path, columns: impl Iterator<Item = &'static str>) -> io::Result<()> {
    if dir.join("CURRENT").try_exists()? {
        return Ok(());
    }
    let mut manifest = record(&[LOG_NUMBER, &[0], NEXT_FILE_NUMBER, &[2], LAST_SEQUENCE, &[0]]);
    for (id, column) in (1u8..).zip(columns) {
        let name = column.as_bytes();
        manifest.extend(record(&[
            LOG_NUMBER,
            &[0],
            COLUMN_FAMILY,
            &[id],
            COLUMN_FAMILY_ADD,
            &[name.len() as u8],
            name,
        ]));
    }
    fs::create_dir_all(dir)?;
    fs::write(dir.join(MANIFEST), manifest)?;
    writeln!(File::create_new(dir.join("CURRENT"))?, "{MANIFEST}")
}

/// A record has a masked checksum, the length of its fields, its type, and the fields.
fn record(fields: &[&[u8]]) -> Vec<u8> {
    let mut body = fields.concat();
    let length = body.len() as u16;
    body.insert(0, FULL_RECORD);
    let checksum = crc32c(&body).rotate_right(15).wrapping_add(0xa282_ead8);
    checksum.to_le_bytes().into_iter().chain(length.to_le_bytes()).chain(body).collect()
}

fn crc32c(bytes: &[u8]) -> u32 {
    let shift = |crc: u32, _| (crc >> 1) ^ (0x82f6_3b78 * (crc & 1));
    !bytes.iter().fold(u32::MAX, |crc, &byte| (0..8).fold(crc ^ u32::from(byte), shift))
}
