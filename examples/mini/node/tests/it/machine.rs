//! Runs the program as real processes, with a folder and ports that no other test has.

use crate::mini;
use rustix::process::{Pid, Signal, kill_process_group};
use std::io::{BufRead, BufReader, Lines, PipeReader, pipe};
use std::net::{Ipv4Addr, TcpStream, UdpSocket};
use std::os::unix::process::CommandExt;
use std::process::{Child, ExitStatus, Stdio};
use std::time::Duration;
use taonet_mini::gossip::{Gossip, MAX_MESSAGE_BYTES};
use taonet_mini::{api::Client, message::Message, settings::Settings};
use taonet_mini_ledger::{Account, Ledger};
use tempfile::TempDir;
use tokio::time::{interval, sleep, timeout};

/// How many ports a network has.
const PORTS: u16 = 30;

/// A test that waits this long for something will never see it.
const PATIENCE: Duration = Duration::from_secs(300);

pub(crate) struct Machine {
    pub(crate) settings: Settings,
    _folder: TempDir,
    _claim: UdpSocket,
}

impl Machine {
    /// A test claims its ports by binding the UDP port with the number of the first. They lie above those of `make
    /// mini` and of the full network, and below those that the kernel gives to outgoing connections.
    pub(crate) fn new() -> Machine {
        let claim = |first: u16| {
            let claim = UdpSocket::bind((Ipv4Addr::LOCALHOST, first)).ok()?;
            (first..first + PORTS).all(is_closed).then_some((first, claim))
        };
        let (first_port, claim) = (31_100..32_700).step_by(PORTS.into()).find_map(claim).expect("free ports");

        let folder = TempDir::new().unwrap();
        let settings = Settings { fast: true, data_folder: folder.path().to_owned(), first_port };
        Machine { settings, _folder: folder, _claim: claim }
    }

    /// Starts `mini` with these words, and this machine's settings.
    pub(crate) fn start(&self, words: &str) -> Process {
        let (reader, writer) = pipe().unwrap();
        let mut command = mini();
        command.args(words.split(' ')).args([
            "--fast",
            "--first-port",
            &self.settings.first_port.to_string(),
        ]);
        command.arg("--data").arg(&self.settings.data_folder);
        command.stdin(Stdio::piped()).stdout(writer.try_clone().unwrap()).stderr(writer).process_group(0);

        Process { child: command.spawn().unwrap(), output: BufReader::new(reader).lines() }
    }

    /// Runs a command that must succeed, and returns what it has printed.
    pub(crate) fn run(&self, words: &str) -> String {
        let (status, output) = self.start(words).finish();
        assert!(status.success(), "{words}: {output}");
        output
    }

    /// The same for a command that must fail.
    pub(crate) fn fail(&self, words: &str) -> String {
        let (status, output) = self.start(words).finish();
        assert!(!status.success() && !output.contains("panicked"), "{words}: {output}");
        output
    }

    pub(crate) fn client(&self, node: &str) -> Client {
        Client::new(self.settings.api_port(Account::named(node))).unwrap()
    }

    /// Waits until `node` is up, and has a ledger for which `is_done` is true.
    pub(crate) async fn wait_for(&self, node: &str, is_done: impl Fn(&Ledger) -> bool) -> Ledger {
        let client = self.client(node);
        eventually(async {
            loop {
                match client.ledger().await {
                    Ok(ledger) if is_done(&ledger) => return ledger,
                    _ => sleep(Duration::from_millis(100)).await,
                }
            }
        })
        .await
    }

    /// Joins the gossip as the node of `name`, but with ten times a node's limit on the size of a message.
    pub(crate) async fn peer(&self, name: &str) -> Peer {
        Peer(Gossip::start(Account::named(name), &self.settings, 10 * MAX_MESSAGE_BYTES).await.unwrap())
    }

    pub(crate) fn has_open_ports(&self) -> bool {
        !(self.settings.first_port..self.settings.first_port + PORTS).all(is_closed)
    }
}

fn is_closed(port: u16) -> bool {
    TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_err()
}

pub(crate) async fn eventually<T>(event: impl Future<Output = T>) -> T {
    timeout(PATIENCE, event).await.expect("the event never came")
}

/// A running program. Dropping this kills it and its children with SIGKILL, which leaves no time to tidy up.
pub(crate) struct Process {
    child: Child,
    /// Both stdout and stderr.
    output: Lines<BufReader<PipeReader>>,
}

impl Process {
    /// Does what Ctrl-C does in a terminal.
    pub(crate) fn interrupt(&self) {
        kill_process_group(Pid::from_child(&self.child), Signal::INT).unwrap();
    }

    /// Waits until the program and all its children have ended, and returns what they have printed.
    pub(crate) fn finish(mut self) -> (ExitStatus, String) {
        let output = self.output.by_ref().map(|line| line.unwrap() + "\n").collect();
        (self.child.wait().unwrap(), output)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if self.child.try_wait().unwrap().is_none() {
            kill_process_group(Pid::from_child(&self.child), Signal::KILL).unwrap();
            self.child.wait().unwrap();
            // The test runner shows this if the test has failed.
            for line in self.output.by_ref() {
                println!("{}", line.unwrap());
            }
        }
    }
}

/// The test as a member of the gossip.
pub(crate) struct Peer(pub(crate) Gossip);

impl Peer {
    /// Sends `messages` again and again, and collects what it hears, until `is_done` is true for that.
    pub(crate) async fn talk(
        &mut self,
        messages: &[Message],
        is_done: impl Fn(&[Message]) -> bool,
    ) -> Vec<Message> {
        let mut heard = Vec::new();
        let mut ticks = interval(Duration::from_millis(200));

        eventually(async {
            while !is_done(&heard) {
                tokio::select! {
                    message = self.0.receive() => heard.push(message),
                    _ = ticks.tick() => {
                        self.0.connect().unwrap();
                        for message in messages {
                            self.0.send(message).unwrap();
                        }
                    }
                }
            }
        })
        .await;
        heard
    }
}
