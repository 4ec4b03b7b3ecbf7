//! Commands that share a signer all succeed, and each is executed once, even if its connection breaks.

use crate::{
    faults::accidents::{ends, spawn},
    support::home::{Home, nodes, number, run, said, text, until, with_client},
};
use rustix::process::{Pid, Signal, kill_process};
use std::{
    io::{self, Read, Write},
    net::{Shutdown, TcpListener, TcpStream},
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst},
    },
    thread,
};
use taonet_api::Client;
use taonet_chain::{AccountId, Call, Keypair};
use taonet_subnets::amount::Tao;

const TRANSFER: &str = "wallet transfer -k //Bob --to //Zed --amount 1";

fn account(uri: &str) -> AccountId {
    Keypair::from_uri(uri).expect("a URI").account()
}

fn balance(home: &Home, uri: &str) -> Tao {
    Tao::new(number(&run(home, &format!("wallet balance {uri}")), "balance"))
}

#[test]
fn parallel_commands_with_one_signer_give_the_exact_sums() {
    let home = Home::new();
    home.up(&["--bare"]);

    let lines = [["dev fund //Yan 5"; 20], [TRANSFER; 20]].concat();
    for command in Vec::from_iter(lines.iter().map(|line| spawn(&home, line))) {
        ends(command, 0, &[]);
    }
    assert_eq!([balance(&home, "//Yan"), balance(&home, "//Zed")], [Tao::whole(100), Tao::whole(20)]);

    // Each of these commands makes a block of its own.
    run(&home, "dev blocks manual");
    for command in Vec::from_iter(lines[..20].iter().map(|line| spawn(&home, line))) {
        ends(command, 0, &[]);
    }
    assert_eq!(balance(&home, "//Yan"), Tao::whole(200));
}

#[test]
fn equal_transfers_through_different_nodes_each_arrive() {
    let home = Home::new();
    let nodes = nodes(&home.up(&["--bare", "--nodes", "2"]));
    // Without this delay, a transaction is usually at the other node before the next one is signed.
    run(&home, "net link n0 n1 --latency 100ms");

    let lines = nodes.iter().cycle().take(6).map(|node| format!("{TRANSFER} --rpc {}", text(node, "rpc")));
    for command in Vec::from_iter(lines.map(|line| spawn(&home, &line))) {
        ends(command, 0, &[]);
    }
    run(&home, "dev mine 1");
    assert_eq!(balance(&home, "//Zed"), Tao::whole(6));
}

#[test]
fn two_equal_transfers_around_a_restart_do_not_share_a_receipt() {
    let home = Home::new();
    home.up(&["--bare", "--blocks", "manual"]);
    let pending = || {
        let transfer = spawn(&home, TRANSFER);
        until("the transfer is pending", || home.node_status()["mempool"] == 1);
        transfer
    };

    let mut first = pending();
    kill_process(Pid::from_child(&first), Signal::STOP).expect("it runs");
    run(&home, "net restart n0");
    let second = pending();
    kill_process(Pid::from_child(&first), Signal::CONT).expect("it runs");
    run(&home, "dev mine 1");

    ends(second, 0, &[]);
    until("the first transfer ends", || first.try_wait().expect("a process").is_some());
    let first = first.wait_with_output().expect("its output");
    assert!(!first.status.success(), "{}", said(&first));
    assert_eq!(balance(&home, "//Zed"), Tao::whole(1));
}

#[test]
fn a_transfer_whose_nonce_another_transaction_has_used_fails_without_more_blocks() {
    let home = Home::new();
    home.up(&["--bare", "--blocks", "manual"]);
    let transfer = spawn(&home, TRANSFER);
    until("the transfer is pending", || home.node_status()["mempool"] == 1);

    // A freeze takes the nonce of a waiting transaction.
    with_client(text(&run(&home, "status")["nodes"][0], "rpc"), async |client| {
        let signer = client.signer(Keypair::from_uri("//Bob").expect("a URI"));
        signer.submit(Call::FreezeColdkey { coldkey: account("//Bob") }).await.expect("accepted");
    });
    run(&home, "dev mine 1");
    ends(transfer, 1, &["its nonce has been used"]);
}

#[test]
fn a_transfer_after_a_revert_is_the_same_transaction() {
    let home = Home::new();
    home.up(&["--bare"]);
    run(&home, "dev checkpoint start");

    let [first, second] = [(); 2].map(|()| {
        run(&home, "dev revert start");
        text(&run(&home, TRANSFER), "id").to_owned()
    });
    assert_eq!(first, second);
}

/// Stands between a command and its node.
struct Relay {
    node: String,
    /// The connections of the command.
    accepted: Mutex<Vec<TcpStream>>,
    is_closed: AtomicBool,
    /// How many requests had a transfer to `//Zed`. The first is the dry run.
    transfers: AtomicUsize,
    /// Runs when the transfer is submitted for the first time. Returns whether the node gets it.
    on_submission: fn(&Relay) -> bool,
}

impl Relay {
    /// Returns the relay, and the transfer's command line for it.
    fn start(network: &serde_json::Value, on_submission: fn(&Relay) -> bool) -> (Arc<Relay>, String) {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let line = format!("{TRANSFER} --rpc {}", listener.local_addr().expect("an address"));
        let relay = Arc::new(Relay {
            node: text(&network["nodes"][0], "rpc").replace("http://", ""),
            accepted: Mutex::default(),
            is_closed: AtomicBool::new(false),
            transfers: AtomicUsize::new(0),
            on_submission,
        });

        let shared = Arc::clone(&relay);
        thread::spawn(move || {
            for command in listener.incoming().flatten().take_while(|_| !shared.is_closed.load(SeqCst)) {
                let relay = Arc::clone(&shared);
                thread::spawn(move || relay.serve(command));
            }
        });
        (relay, line)
    }

    fn serve(&self, mut command: TcpStream) -> io::Result<()> {
        let mut node = TcpStream::connect(&self.node)?;
        self.accepted.lock().expect("a lock").push(command.try_clone()?);
        let mut answers = node.try_clone()?;
        let mut to_command = command.try_clone()?;
        thread::spawn(move || {
            // The node's connection stays open after a cut, so that the node handles what it has got.
            io::copy(&mut answers, &mut to_command).or_else(|_| io::copy(&mut answers, &mut io::sink()))
        });

        let receiver = account("//Zed").0;
        let mut buffer = vec![0; 1 << 16];
        while let length @ 1.. = command.read(&mut buffer)? {
            let request = &buffer[..length];
            let is_submission = request.windows(32).any(|bytes| bytes == receiver)
                && self.transfers.fetch_add(1, SeqCst) == 1;
            if !is_submission || (self.on_submission)(self) {
                node.write_all(request)?;
            }
        }
        Ok(())
    }

    fn cut(&self) {
        for connection in self.accepted.lock().expect("a lock").drain(..) {
            let _ = connection.shutdown(Shutdown::Both);
        }
    }
}

#[test]
fn a_transfer_whose_request_or_answer_is_lost_arrives_once() {
    let home = Home::new();
    let network = home.up(&["--bare"]);

    let lose_request: fn(&Relay) -> bool = |relay| {
        relay.cut();
        false
    };
    let lose_answer: fn(&Relay) -> bool = |relay| {
        relay.cut();
        true
    };
    for (sum, fault) in [(1, lose_request), (2, lose_answer)] {
        let (relay, line) = Relay::start(&network, fault);
        ends(spawn(&home, &line), 0, &[]);
        assert!(relay.transfers.load(SeqCst) > 2, "the transfer is sent twice");
        assert_eq!(balance(&home, "//Zed"), Tao::whole(sum));
    }

    // The connection breaks while the command waits for its block.
    run(&home, "dev blocks manual");
    let (relay, line) = Relay::start(&network, |_| true);
    let transfer = spawn(&home, &line);
    until("the transfer is pending", || home.node_status()["mempool"] == 1);
    relay.cut();
    run(&home, "dev mine 1");
    ends(transfer, 0, &[]);
    assert_eq!(balance(&home, "//Zed"), Tao::whole(3));
}

#[test]
fn an_unknown_outcome_is_reported_with_the_id_of_the_transaction() {
    let home = Home::new();
    let (_relay, line) = Relay::start(&home.up(&["--bare"]), |relay| {
        relay.is_closed.store(true, SeqCst);
        relay.cut();
        true
    });

    let output = spawn(&home, &line).wait_with_output().expect("its output");
    let error = said(&output);
    assert!(!output.status.success() && error.contains("may have been executed"), "{error}");

    let id = error.split("taonet query tx ").nth(1).and_then(|rest| rest.get(..64)).expect(&error);
    until("the transfer is executed", || home.taonet(&["query", "tx", id]).status.success());
    assert_eq!(balance(&home, "//Zed"), Tao::whole(1));
}

#[test]
fn a_transfer_is_signed_again_if_another_client_sends_an_equal_one_first() {
    let home = Home::new();
    let network = home.up(&["--bare", "--blocks", "manual"]);
    let (_relay, line) = Relay::start(&network, |relay| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        let sent = runtime.block_on(async {
            let client = Client::connect(&relay.node).await?;
            let call = Call::Transfer { to: account("//Zed"), amount: Tao::whole(1) };
            client.submit(&client.signer(Keypair::from_uri("//Bob").expect("a URI")).sign(call).await?).await
        });
        sent.is_ok()
    });

    ends(spawn(&home, &format!("{line} --no-wait")), 0, &[]);
    run(&home, "dev mine 1");
    assert_eq!(balance(&home, "//Zed"), Tao::whole(2));
}
