//! Calls and events with extreme values. They come from their decoder, so a new one is covered by itself.
//!
//! A decoder reads one number, key or text after another. Each read gets the usual value for its size, or an *edge*.

use borsh::BorshDeserialize;
use std::io::{self, Read};
use taonet_chain::{AccountId, Keypair, MAX_TRANSACTION_BYTES};

/// What texts are made of: controls of a terminal, marks of JSON, HTML and templates, and long characters.
const ODD_TEXT: &str = "é\"\u{1b}[2J\\<b>{}\n\u{202e}😀\u{ffff}\0 ";

/// 2001:db8::1
pub(super) const IPV6: u128 = (0x2001_0db8 << 96) | 1;

pub(super) fn account(uri: &str) -> AccountId {
    Keypair::from_uri(uri).expect("a URI").account()
}

/// The values for a read of this size: the usual one, the smallest, an odd one, others, and the largest.
fn edges(size: usize) -> Vec<Vec<u8>> {
    static KEYS: std::sync::LazyLock<[AccountId; 2]> =
        std::sync::LazyLock::new(|| ["//Alice", "//Bob"].map(account));
    let numbers: &[u128] = match size {
        1 => &[1, 0, 6, 2, 4, 255],
        // 200 is the number of an error.
        2 => &[1, 0, 200, 65_535],
        4 => &[1, 0, 3, 1_000, u32::MAX as u128],
        8 => &[1_000_000_000, 0, 1 << 63, u64::MAX as u128],
        16 => &[1, 0, IPV6, i128::MAX as u128, 1 << 127, u128::MAX],
        32 => return [KEYS[0].0, [0; 32], KEYS[1].0, [255; 32]].map(Vec::from).into(),
        _ => {
            let text = ODD_TEXT.repeat(size / ODD_TEXT.len() + 1);
            let mut text = text.as_bytes()[..text.floor_char_boundary(size)].to_vec();
            text.resize(size, b' ');
            return vec![text.clone(), vec![0; size], text, vec![255; size]];
        }
    };
    numbers.iter().map(|number| number.to_le_bytes()[..size].to_vec()).collect()
}

/// Gives each read the edge that `picks` names for it, or else the usual value.
struct Source<'a> {
    picks: &'a [usize],
    sizes: Vec<usize>,
    bytes: usize,
}

impl Read for Source<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.bytes += buffer.len();
        if self.bytes > MAX_TRANSACTION_BYTES / 2 {
            return Ok(0);
        }
        let (all, pick) = (edges(buffer.len()), self.picks.get(self.sizes.len()).copied().unwrap_or(0));
        buffer.copy_from_slice(&all[pick.min(all.len() - 1)]);
        self.sizes.push(buffer.len());
        Ok(buffer.len())
    }
}

/// The variant with this number, if these picks are valid, and the sizes of the reads.
fn decode<T: BorshDeserialize>(number: u8, picks: &[usize]) -> (Option<T>, Vec<usize>) {
    let mut source = Source { picks, sizes: Vec::new(), bytes: 0 };
    let value = T::deserialize_reader(&mut [number].as_slice().chain(&mut source)).ok();
    (value, source.sizes)
}

/// The cases of one call or event.
pub(super) struct Cases<T> {
    /// One field is at an edge.
    pub(super) single: Vec<T>,
    /// All fields are usual, smallest, largest, or odd.
    pub(super) whole: Vec<T>,
}

/// The cases of the variant with this number; `None` if there is no such variant.
pub(super) fn cases<T: BorshDeserialize + PartialEq>(number: u8) -> Option<Cases<T>> {
    let mut usual = Vec::new();
    let sizes = loop {
        let (value, sizes) = decode::<T>(number, &usual);
        if value.is_some() {
            break sizes;
        }
        // The last read has no usual value.
        let last = edges(*sizes.last()?).len();
        usual.resize(sizes.len(), 0);
        usual[sizes.len() - 1] += 1;
        assert!(usual[sizes.len() - 1] < last, "no edge is valid in the variant {number}");
    };
    usual.resize(sizes.len(), 0);
    let with = |picks: &[usize], place: usize, pick| [&picks[..place], &[pick], &picks[place + 1..]].concat();
    let mut found = Cases { single: Vec::new(), whole: Vec::new() };
    for wanted in [0, 1, usize::MAX, 2] {
        let mut picks = usual.clone();
        for place in 0..picks.len() {
            // Odd values reach further with a subnet and accounts that exist.
            let is_kept =
                |sizes: &[usize]| wanted == 0 || wanted == 2 && matches!(sizes.get(place), Some(2 | 32));
            if let (Some(_), sizes) = decode::<T>(number, &with(&picks, place, wanted))
                && !is_kept(&sizes)
            {
                picks[place] = wanted;
            }
        }
        found.whole.extend(decode(number, &picks).0.filter(|new| !found.whole.contains(new)));
    }
    for (place, size) in sizes.into_iter().enumerate() {
        for pick in 1..edges(size).len() {
            let is_new = |new: &T| !found.whole.contains(new) && !found.single.contains(new);
            found.single.extend(decode(number, &with(&usual, place, pick)).0.filter(is_new));
        }
    }
    Some(found)
}
