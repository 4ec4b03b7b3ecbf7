//! The layout of taonet's home folder: a type for each kind of folder, with a method for each file.
//!
//! ```text
//! ~/.taonet/       HomeDir
//!   lab/           NetworkDir
//!     n0/          NodeDir
//!     text-1/      NeuronDir
//! ```
//!
//! Rules:
//! 1. No other module spells the name of a file in the home. The files that a node itself reads or writes get their
//!    names from `taonet_node`.
//! 2. Kept networks have the files of earlier releases, so a name never changes.
//! 3. A new name in the home or in a network's folder needs a dot, because no network, node or neuron has one.

mod isolation;

pub(crate) use isolation::IsolationDir;

use std::{
    fs, io,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
};
use taonet_chain::Hash;
use taonet_node::{
    config::{DATABASE_NAME, FILE_NAME, HAS_BLOCKS, NEVER_SIGNED},
    directory::DIRECTORY_FILE,
    links::LINKS_FILE,
    team::{GUESTS_FILE, TEAM_FILE},
};
use taonet_support::files;

/// The name of a folder with the Python shim.
pub(crate) const SHIM: &str = ".shim";

/// An empty file that records a fact. Unlike a field of the network's record, it is seen at once by commands that are
/// already running.
pub struct Marker(PathBuf);

impl Marker {
    /// Says that taonet has created this folder, and so may remove it.
    pub(crate) fn of_ownership(folder: &Path) -> Marker {
        Marker(folder.join(".created-by-taonet"))
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    /// A folder of the same name belongs to a node or a neuron, and does not count.
    pub fn is_set(&self) -> bool {
        self.0.is_file()
    }

    pub fn set(&self) -> io::Result<()> {
        files::replace(&self.0, &[])
    }

    pub(crate) fn clear(&self) -> io::Result<()> {
        match fs::remove_file(&self.0) {
            Err(error) if self.is_set() => Err(error),
            _ => Ok(()),
        }
    }
}

/// The folder of all networks. It may hold any files of the user's too.
pub struct HomeDir(PathBuf);

impl HomeDir {
    /// Its name in the user's home, unless `TAONET_HOME` is set.
    pub(crate) const DEFAULT_NAME: &str = ".taonet";

    pub(crate) fn at(path: impl Into<PathBuf>) -> HomeDir {
        HomeDir(path.into())
    }

    /// The keys of `taonet wallet create`.
    pub fn keys(&self) -> PathBuf {
        self.0.join("keys")
    }

    /// The weights that have been committed and not yet revealed.
    pub(crate) fn commits(&self) -> PathBuf {
        self.0.join("commits")
    }

    /// The logs of networks that have failed.
    pub(crate) fn failure_logs(&self) -> PathBuf {
        self.0.join("logs")
    }

    /// The networks that have been deleted.
    pub(crate) fn trash(&self) -> PathBuf {
        self.0.join("networks.trash")
    }

    /// Whether a network with this name would take the place of one of the folders above.
    pub(crate) fn is_reserved(&self, name: &str) -> bool {
        [self.keys(), self.commits(), self.failure_logs()].iter().any(|folder| has_name(folder, name))
    }

    pub fn network(&self, id: &str) -> NetworkDir {
        NetworkDir(self.0.join(id))
    }

    /// The weights behind one commit.
    pub fn commit(&self, hash: &Hash) -> PathBuf {
        self.commits().join(format!("{hash}.json"))
    }

    /// What has been downloaded for the fork of a subnet.
    pub fn fork(&self, netuid: u16, extension: &str) -> PathBuf {
        self.0.join(format!("fork-of-subnet-{netuid}.{extension}"))
    }

    /// What programs had saved when their folders were removed.
    pub(crate) fn saved_files(&self) -> PathBuf {
        self.0.join("saved.files")
    }

    /// Locked while `taonet localnet` chooses its folder and starts its node.
    pub(crate) fn localnet_lock(&self) -> PathBuf {
        self.0.join("localnet.lock")
    }

    /// The Python shim for programs that belong to no network.
    pub fn shim(&self) -> PathBuf {
        self.0.join(SHIM)
    }
}

/// The folder of one network.
pub struct NetworkDir(PathBuf);

impl NetworkDir {
    pub(crate) fn at(path: impl Into<PathBuf>) -> NetworkDir {
        NetworkDir(path.into())
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    pub(crate) fn record(&self) -> PathBuf {
        self.0.join("network.json")
    }

    pub fn genesis(&self) -> PathBuf {
        self.0.join("genesis.toml")
    }

    /// What commands need to know about the genesis.
    pub(crate) fn genesis_summary(&self) -> PathBuf {
        self.0.join("genesis.summary")
    }

    /// The names of accounts. Each line has a name, a space, and the URI of the account's key.
    pub(crate) fn names(&self) -> PathBuf {
        self.0.join("names")
    }

    /// The names that a shared network gives to remote clients.
    pub(crate) fn directory(&self) -> PathBuf {
        self.0.join(DIRECTORY_FILE)
    }

    /// The public key behind each name.
    pub(crate) fn account_cache(&self) -> PathBuf {
        self.0.join("names.accounts")
    }

    /// The options with which a network with a name was created.
    pub fn creation_options(&self) -> PathBuf {
        self.0.join("created.json")
    }

    /// The network file that the neurons come from.
    pub fn applied_setup(&self) -> PathBuf {
        self.0.join("applied-setup.json")
    }

    /// The working folder in which this network was the last to be started.
    pub fn last_started_in(&self) -> PathBuf {
        self.0.join("started-last-in")
    }

    /// The account and the name of each node that was removed.
    pub fn removed_nodes(&self) -> PathBuf {
        self.0.join("removed.txt")
    }

    /// The highest branch number that a revert or a recovery has used. The shim watches it (`taonet_reverts.py`).
    pub(crate) fn last_branch(&self) -> PathBuf {
        self.0.join("last-branch")
    }

    /// When a node was last restarted, and so lost its mempool. The shim watches it too.
    pub(crate) fn last_restart(&self) -> PathBuf {
        self.0.join(".last-restart")
    }

    /// The last block of the latest warp, or of a start with early blocks. The shim spells this name too.
    pub(crate) fn skipped_until(&self) -> PathBuf {
        self.0.join(".skipped-until")
    }

    /// Which command has switched to manual blocks, and the mode that it will set at its end.
    pub(crate) fn block_hold(&self) -> PathBuf {
        self.0.join("held.json")
    }

    /// The block production mode in which the last command has left the network.
    pub(crate) fn block_mode(&self) -> PathBuf {
        self.0.join(".block-mode")
    }

    /// Says that `taonet localnet` has made this network beside another localnet.
    pub(crate) fn further_localnet(&self) -> Marker {
        Marker(self.0.join(".further-localnet"))
    }

    /// The address of `--listen`.
    pub(crate) fn shared_address(&self) -> PathBuf {
        self.0.join("listen.json")
    }

    /// Locked by the process with which the network ends.
    pub(crate) fn supervisor_lock(&self) -> PathBuf {
        self.0.join("supervisor.lock")
    }

    /// Locked by the command that is changing the network. It names that command.
    pub(crate) fn turn_lock(&self) -> PathBuf {
        self.0.join(".turn")
    }

    pub(crate) fn neuron_links_lock(&self) -> PathBuf {
        self.0.join("neuron-links.lock")
    }

    /// The temporary copy of a node's database.
    pub(crate) fn database_copy(&self) -> PathBuf {
        self.0.join(".copy")
    }

    pub(crate) fn database_copy_lock(&self) -> PathBuf {
        self.0.join(".copy.lock")
    }

    /// The folder stays when the network's processes end.
    pub fn kept(&self) -> Marker {
        Marker(self.0.join("kept"))
    }

    /// The nodes do not wait for the disk.
    pub(crate) fn no_sync(&self) -> Marker {
        Marker(self.0.join(".no-sync"))
    }

    /// Some nodes may lack blocks that one of them has mined.
    pub(crate) fn mined(&self) -> Marker {
        Marker(self.0.join(".mined"))
    }

    /// The network was started with `--rpc-cors all`.
    pub fn all_origins(&self) -> Marker {
        Marker(self.0.join("all-origins"))
    }

    pub fn page(&self) -> PageDir {
        PageDir(self.0.join(".page"))
    }

    pub(crate) fn market(&self) -> MarketDir {
        MarketDir(self.0.join(".market"))
    }

    pub(crate) fn node(&self, name: &str) -> NodeDir {
        NodeDir(self.0.join(name))
    }

    pub(crate) fn neuron(&self, name: &str) -> NeuronDir {
        NeuronDir(self.0.join(name))
    }

    pub(crate) fn home(&self) -> HomeDir {
        HomeDir(parent(&self.0))
    }

    /// Whether a node or a neuron with this name would take the place of a file that every network has.
    pub(crate) fn is_reserved(name: &str) -> bool {
        has_name(&NetworkDir::at("").names(), name)
    }

    /// Whether the user has given the network a name, or has asked to keep it. A start that was killed has left only
    /// the name.
    pub fn is_named(&self) -> bool {
        self.kept().is_set() || self.creation_options().exists()
    }

    pub(crate) fn shim(&self) -> PathBuf {
        self.0.join(SHIM)
    }

    /// The longest sleep of a subnet's programs.
    pub(crate) fn max_sleep(&self, netuid: u16) -> PathBuf {
        self.0.join(format!("max-sleep.{netuid}"))
    }

    /// A longest sleep that the programs are not told of.
    pub(crate) fn hidden_max_sleep(&self) -> PathBuf {
        self.0.join("max-sleep.hidden")
    }

    /// What the network file gives its programs, besides their commands.
    pub fn program_settings(&self) -> PathBuf {
        self.0.join("programs.json")
    }

    /// The environment of the `up` that has started the network. It may hold secrets.
    pub(crate) fn inherited_variables(&self) -> PathBuf {
        self.0.join(".environment")
    }

    /// The variables from `restart --env` and `net add --env`. They may hold secrets too.
    pub(crate) fn typed_variables(&self) -> PathBuf {
        self.0.join(".typed-variables")
    }

    /// The programs' files as the first test of a pytest module found them.
    pub fn program_snapshot(&self) -> PathBuf {
        self.0.join(".program-files")
    }

    /// The network belongs to a test or a drill, and has no isolation whose settings could say so.
    pub(crate) fn unisolated_test(&self) -> Marker {
        Marker(self.0.join(".test"))
    }

    /// Whether a network is here, even without its marker. A project may have a `network.json` of its own.
    pub(crate) fn has_network(&self) -> bool {
        let has_record = self.record().exists() && (self.genesis().exists() || self.names().exists());
        has_record || self.isolation().settings().exists()
    }

    pub fn isolation(&self) -> IsolationDir {
        IsolationDir(self.0.join(".isolation"))
    }
}

/// The folder of a node.
pub struct NodeDir(PathBuf);

impl NodeDir {
    pub(crate) fn at(path: impl Into<PathBuf>) -> NodeDir {
        NodeDir(path.into())
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    pub(crate) fn settings(&self) -> PathBuf {
        self.0.join(FILE_NAME)
    }

    pub(crate) fn key(&self) -> PathBuf {
        self.0.join("key")
    }

    /// Further arguments for `taonet node`, one on each line.
    pub(crate) fn arguments(&self) -> PathBuf {
        self.0.join("arguments")
    }

    pub(crate) fn database(&self) -> PathBuf {
        self.0.join(DATABASE_NAME)
    }

    pub(crate) fn checkpoints(&self) -> PathBuf {
        self.0.join("checkpoints")
    }

    pub(crate) fn link_faults(&self) -> PathBuf {
        self.0.join(LINKS_FILE)
    }

    pub(crate) fn team(&self) -> PathBuf {
        self.0.join(TEAM_FILE)
    }

    pub(crate) fn guests(&self) -> PathBuf {
        self.0.join(GUESTS_FILE)
    }

    /// The genesis of a node that has joined a network. Other nodes share that of their network's folder.
    pub(crate) fn own_genesis(&self) -> PathBuf {
        self.0.join("genesis.toml")
    }

    /// The key has never voted, so the node may vote without a database.
    pub(crate) fn never_signed(&self) -> Marker {
        Marker(self.0.join(NEVER_SIGNED))
    }

    /// The node has had blocks.
    pub(crate) fn has_blocks(&self) -> Marker {
        Marker(self.0.join(HAS_BLOCKS))
    }

    /// The node was added later, so the older neurons do not have its address.
    pub(crate) fn added(&self) -> Marker {
        Marker(self.0.join("added"))
    }

    /// How the node's settings refer to the genesis in its network's folder.
    pub(crate) fn shared_genesis() -> PathBuf {
        NetworkDir::at("..").genesis()
    }

    pub(crate) fn log(&self) -> PathBuf {
        ProcessDir::at(&self.0).log()
    }

    /// Locked while the node runs.
    pub(crate) fn database_lock(&self) -> PathBuf {
        self.database().with_extension("lock")
    }

    pub fn checkpoint_database(&self, name: &str) -> PathBuf {
        self.checkpoints().join(name).join(DATABASE_NAME)
    }

    /// An unused name to which the user could move the database.
    pub(crate) fn free_database_name(&self) -> Option<String> {
        let mut names = (1..=u16::MAX).map(|number| format!("{DATABASE_NAME}-old-{number}"));
        names.find(|name| !self.0.join(name).exists())
    }
}

/// The folder of a miner, a validator or a service. For a neuron with a custom program, it is also a wallet of the
/// official SDK.
pub struct NeuronDir(PathBuf);

impl NeuronDir {
    pub(crate) fn at(path: impl Into<PathBuf>) -> NeuronDir {
        NeuronDir(path.into())
    }

    /// The hotkey, if it is an ed25519 key.
    pub(crate) fn key(&self) -> PathBuf {
        self.0.join("key")
    }

    pub fn hotkeys(&self) -> PathBuf {
        self.0.join("hotkeys")
    }

    pub(crate) fn public_coldkey(&self) -> PathBuf {
        self.0.join("coldkeypub.txt")
    }

    /// The custom questions of a validator.
    pub(crate) fn questions(&self) -> PathBuf {
        self.0.join("questions")
    }

    /// Where a custom validator reports its scores.
    pub(crate) fn scores(&self) -> PathBuf {
        self.0.join("scores.json")
    }

    /// The neuron's own ports at the nodes, and their faults.
    pub(crate) fn link(&self) -> PathBuf {
        self.0.join("link.json")
    }

    /// Which newcomer has taken the neuron's UID.
    pub(crate) fn replacement(&self) -> PathBuf {
        self.0.join("replaced.json")
    }

    /// The subnet's `weights_version_key` when the validator started.
    pub(crate) fn version_key_at_start(&self) -> PathBuf {
        self.0.join("started.json")
    }

    /// The folder is that of a service.
    pub(crate) fn of_service(&self) -> Marker {
        Marker(self.0.join(".service"))
    }

    /// `taonet kill` has ended the process.
    pub(crate) fn killed(&self) -> Marker {
        Marker(self.0.join("killed"))
    }

    /// The service is about to start, or comes after one that has failed to.
    pub(crate) fn not_started(&self) -> Marker {
        Marker(self.0.join("not-started"))
    }

    /// The service's port has answered since its start.
    pub(crate) fn listened(&self) -> Marker {
        Marker(self.0.join("listened"))
    }

    /// The service's next start succeeds even if its port still answers.
    pub(crate) fn may_keep_port(&self) -> Marker {
        Marker(self.0.join("may-keep-port"))
    }

    /// The program was too slow to stop, and no command has said so yet.
    pub(crate) fn stop_timed_out(&self) -> Marker {
        Marker(self.0.join("stop-timed-out"))
    }

    /// Locked while `taonet restart` replaces the process.
    pub(crate) fn restarting(&self) -> Marker {
        Marker(self.0.join("restarting"))
    }

    /// The program has exited with code 0.
    pub(crate) fn finished(&self) -> Marker {
        Marker(self.0.join("finished"))
    }

    /// The description says `wait = "commitment"`.
    pub(crate) fn awaits_commitment(&self) -> Marker {
        Marker(self.0.join("awaits-commitment"))
    }

    /// The description says `wait = false`.
    pub(crate) fn not_awaited(&self) -> Marker {
        Marker(self.0.join("not-awaited"))
    }

    /// Nothing says whether the program uses the official SDK.
    pub(crate) fn undecided(&self) -> Marker {
        Marker(self.0.join("undecided"))
    }

    /// The undecided program has opened its wallet.
    pub(crate) fn opened_wallet(&self) -> Marker {
        Marker(self.0.join("opened-wallet"))
    }

    pub(crate) fn of_log(log: &Path) -> NeuronDir {
        NeuronDir(parent(log))
    }

    pub(crate) fn log(&self) -> PathBuf {
        ProcessDir::at(&self.0).log()
    }

    pub(crate) fn network(&self) -> NetworkDir {
        NetworkDir(parent(&self.0))
    }

    pub(crate) fn coldkey(&self) -> PathBuf {
        self.0.join("coldkey")
    }

    pub(crate) fn hotkey(&self) -> PathBuf {
        self.hotkeys().join("default")
    }

    pub(crate) fn public_hotkey(&self) -> PathBuf {
        self.hotkeys().join("defaultpub.txt")
    }

    /// The program's `HOME`.
    pub(crate) fn home(&self) -> PathBuf {
        self.0.join("home")
    }

    /// The program's `BT_LOGGING_LOGGING_DIR`.
    pub(crate) fn logging(&self) -> PathBuf {
        self.0.join("logging.d")
    }

    /// Whether an entry is taonet's, in a folder that a program has shared with taonet up to 0.11.0.
    pub(crate) fn is_own(&self, entry: &Path) -> bool {
        const NAMES: &str = "coldkey coldkeypub.txt empty-scores failed-tasks.json failure.json finished home hotkeys \
            key killed link.json log log.old log.orphans log.pid log.start longest-sleep.json missed-blocks \
            not-awaited opened-wallet questions replaced.json restarting scores.json shim-problem.json shim.lock \
            started.json trouble.json undecided waits-for-miners workdir first-wait log.shown stop-timed-out";
        NAMES.split(' ').any(|name| entry == self.0.join(name))
    }

    /// A link to the copy of the program's working folder.
    pub(crate) fn workdir_link(&self) -> PathBuf {
        self.0.join("workdir")
    }

    /// The program does not start while somebody has a lock on this file.
    pub(crate) fn start_lock(&self) -> PathBuf {
        self.0.join("waits-for-miners")
    }

    /// Each Python process of the program that has the shim locks this file. The shim spells this name too.
    pub(crate) fn shim_lock(&self) -> PathBuf {
        self.0.join("shim.lock")
    }

    /// Exists if the program cannot go on because of its shim. The shim spells this name too.
    pub(crate) fn shim_problem(&self) -> PathBuf {
        self.0.join("shim-problem.json")
    }

    /// What the shim knows about a thread or task of the program that has ended.
    pub(crate) fn failure_note(&self) -> PathBuf {
        self.0.join("failure.json")
    }

    /// The asyncio tasks of the program that have failed unnoticed. The shim spells this name too.
    pub(crate) fn failed_tasks(&self) -> PathBuf {
        self.0.join("failed-tasks.json")
    }

    /// Exists while the program has shown no work since its last traceback.
    pub(crate) fn watchdog_report(&self) -> PathBuf {
        self.0.join("trouble.json")
    }

    /// The longest sleep that the shim has shortened.
    pub(crate) fn longest_sleep(&self) -> PathBuf {
        self.0.join("longest-sleep.json")
    }

    /// The line of code at which the program waits, while `max_sleep` leaves it alone. The shim spells this name too.
    pub(crate) fn first_wait(&self) -> Marker {
        Marker(self.0.join("first-wait"))
    }

    /// The program polls the height, and has missed most blocks. The shim spells this name too.
    pub(crate) fn missed_blocks(&self) -> PathBuf {
        self.0.join("missed-blocks")
    }
}

/// The folder of the live page's web server.
pub struct PageDir(PathBuf);

impl PageDir {
    pub fn path(&self) -> &Path {
        &self.0
    }

    /// The page's address, with its token.
    pub fn url(&self) -> PathBuf {
        self.0.join("url")
    }

    pub fn log(&self) -> PathBuf {
        ProcessDir::at(&self.0).log()
    }
}

/// The folder of the process that sells the rewards of a market's miners and validators.
pub(crate) struct MarketDir(PathBuf);

impl MarketDir {
    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    pub(crate) fn sellers(&self) -> PathBuf {
        self.0.join("sellers.json")
    }

    pub(crate) fn log(&self) -> PathBuf {
        ProcessDir::at(&self.0).log()
    }
}

/// The files that the folder of every process has, whether it is a node, a neuron or a server.
pub(crate) struct ProcessDir(PathBuf);

impl ProcessDir {
    pub(crate) fn at(path: impl Into<PathBuf>) -> ProcessDir {
        ProcessDir(path.into())
    }

    pub(crate) fn log(&self) -> PathBuf {
        self.0.join("log")
    }

    pub(crate) fn is_log(file: &Path) -> bool {
        file == ProcessDir(parent(file)).log()
    }

    /// The PID of the last process that was started with a log.
    pub(crate) fn pid_note(log: &Path) -> PathBuf {
        log.with_added_extension("pid")
    }

    /// Exists if further processes may write to a log.
    pub(crate) fn orphan_note(log: &Path) -> PathBuf {
        log.with_added_extension("orphans")
    }

    /// Whether a process that writes to this file belongs to the network.
    pub(crate) fn is_log_or_lock(file: &Path) -> bool {
        let folder = parent(file);
        ProcessDir::is_log(file)
            || file == NodeDir::at(&folder).database_lock()
            || file == NetworkDir(folder).supervisor_lock()
    }
}

/// The inode and the change time of a file. A copy of the file has another fingerprint.
pub(crate) fn fingerprint(file: &Path) -> io::Result<String> {
    let file = fs::symlink_metadata(file)?;
    Ok(format!("{} {}.{:09}", file.ino(), file.ctime(), file.ctime_nsec()))
}

fn parent(path: &Path) -> PathBuf {
    path.parent().unwrap_or(path).to_owned()
}

/// The folders of macOS ignore case.
fn has_name(path: &Path, name: &str) -> bool {
    path.file_name().is_some_and(|own| own.eq_ignore_ascii_case(name))
}
