//! Reads the files of Linux's `/proc`, which proc(5) describes. On other systems, nothing is found.

use super::Stat;
use std::{
    fmt::Display,
    fs::{self, File},
    io::Read,
    path::{Path, PathBuf},
    time::Duration,
};

/// The flag of Linux for a process that has not called `exec` since its `fork`.
const PF_FORKNOEXEC: u64 = 0x40;

/// More than the length of `/proc/PID/stat`, which has a short name and about fifty numbers.
const STAT_BYTES: usize = 2_048;

/// The ids of all processes.
pub(super) fn pids() -> impl Iterator<Item = u32> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok())
}

/// The state of a process.
pub(crate) fn stat(pid: u32) -> Option<Stat> {
    read_stat(Path::new(&format!("/proc/{pid}/stat")))
}

/// Reads the file `stat` of a process or a thread. The name in it may contain spaces and parentheses, so the fields are
/// counted from the last `)`.
fn read_stat(file: &Path) -> Option<Stat> {
    // `fs::read_to_string` would take three times as many system calls, because this file reports no size.
    let mut bytes = [0; STAT_BYTES];
    let length = File::open(file).ok()?.read(&mut bytes).ok()?;
    let text = str::from_utf8(&bytes[..length]).ok()?;
    let fields: Vec<&str> = text.rsplit_once(')')?.1.split_whitespace().collect();
    // `index` is the number of the field in proc(5), minus 3.
    let number = |index: usize| fields.get(index)?.parse::<u64>().ok();

    // The processor time of the process and of its ended children, each in user mode and in the kernel.
    let ticks = (11..15).filter_map(number).sum();
    let parent = number(1)?;
    let group = number(2).unwrap_or(0);

    Some(Stat {
        state: fields.first()?.chars().next()?,
        parent,
        group,
        is_fork: number(6).is_some_and(|flags| flags & PF_FORKNOEXEC != 0),
        ticks,
        own_ticks: (11..13).filter_map(number).sum(),
        threads: number(17)?,
        started: number(19)?,
        resident_bytes: 0,
    })
}

/// The value in a line such as `VmRSS: 120 kB`, from a file such as `status`. `pid` may also be `self`.
pub(crate) fn field(pid: impl Display, file: &str, label: &str) -> Option<String> {
    let text = fs::read_to_string(format!("/proc/{pid}/{file}")).ok()?;
    Some(text.lines().find_map(|line| line.strip_prefix(label))?.trim().to_owned())
}

/// The program that a process runs.
pub(crate) fn executable(pid: u32) -> Option<PathBuf> {
    fs::read_link(format!("/proc/{pid}/exe")).ok()
}

/// The files that a process has mapped into its memory, such as its libraries.
pub(crate) fn mapped_files(pid: u32) -> Vec<PathBuf> {
    let bytes = fs::read(format!("/proc/{pid}/maps")).unwrap_or_default();
    String::from_utf8_lossy(&bytes).lines().filter_map(|line| Some(line[line.find('/')?..].into())).collect()
}

/// The TCP ports at which a process listens.
pub(crate) fn listening_ports(pid: u32) -> Vec<u16> {
    const LISTENING: &str = "0A";

    let descriptors = fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
    let open = Vec::from_iter(descriptors.flat_map(|entry| fs::read_link(entry.path())));
    let tables =
        ["tcp", "tcp6"].map(|name| fs::read_to_string(format!("/proc/{pid}/net/{name}")).unwrap_or_default());

    let port_of = |socket: &str| {
        // The second field is `ADDRESS:PORT` in hex, the fourth the state, and the tenth the inode.
        let fields = Vec::from_iter(socket.split_whitespace());
        let is_own = open.contains(&format!("socket:[{}]", fields.get(9)?).into());
        let (_, port) = fields[1].split_once(':').filter(|_| is_own && fields[3] == LISTENING)?;
        u16::from_str_radix(port, 16).ok()
    };
    tables.iter().flat_map(|table| table.lines()).filter_map(port_of).collect()
}

/// The average number of threads that have run, or waited for a processor, in the last minute.
pub(crate) fn load_average() -> Option<f64> {
    fs::read_to_string("/proc/loadavg").ok()?.split(' ').next()?.parse().ok()
}

/// The processor time of all processes since the boot, in ticks.
pub(crate) fn busy_ticks() -> Option<u64> {
    let text = fs::read_to_string("/proc/stat").ok()?;
    let ticks = text.lines().next()?.split_whitespace().skip(1).filter_map(|field| field.parse::<u64>().ok());
    // The first eight fields are user, nice, system, idle, iowait, irq, softirq and steal. Add them up, except idle and
    // iowait. The later fields are already included in the user time.
    Some(ticks.take(8).enumerate().filter(|(index, _)| ![3, 4].contains(index)).map(|(_, ticks)| ticks).sum())
}

/// A thread of a process. It may end at any time.
pub struct Thread {
    folder: PathBuf,
}

/// How long a thread has run on a processor, and how long it has waited for one.
pub(super) struct ThreadTimes {
    pub(super) running: Duration,
    pub(super) waiting: Duration,
}

/// The threads of a process.
pub fn threads(pid: u32) -> impl Iterator<Item = Thread> {
    let entries = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    entries.map(|entry| Thread { folder: entry.path() })
}

impl Thread {
    pub fn name(&self) -> Option<String> {
        Some(fs::read_to_string(self.folder.join("comm")).ok()?.trim_end().to_owned())
    }

    /// Whether it is running, or waits for a processor.
    pub fn is_runnable(&self) -> bool {
        read_stat(&self.folder.join("stat")).is_some_and(|stat| stat.state == 'R')
    }

    pub(super) fn times(&self) -> Option<ThreadTimes> {
        let text = fs::read_to_string(self.folder.join("schedstat")).ok()?;
        let mut fields = text.split(' ').map(|field| field.parse().ok().map(Duration::from_nanos));
        Some(ThreadTimes { running: fields.next()??, waiting: fields.next()?? })
    }

    /// The processes that it has started.
    pub(super) fn children(&self) -> Vec<u32> {
        let list = fs::read_to_string(self.folder.join("children")).unwrap_or_default();
        list.split_whitespace().filter_map(|child| child.parse().ok()).collect()
    }
}
