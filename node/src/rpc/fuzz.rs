//! Random requests to every method of every service, over a real connection to a running node.
//!
//! Rules:
//! 1. Requests are generated from the description of the API, so that new methods are covered at once. Each field holds
//!    a value that exists on the node, a slightly changed value, or nonsense. Sometimes the bytes are damaged.
//! 2. Every request gets an answer or an error. The error has a name and a remedy, and does not report a failure of the
//!    node itself. Nothing panics, and in the end the node makes blocks as before.

use crate::{Handle, NodeConfig, Settings, spawn};
use fuzzing::{Random, damaged, damaged_text, fuzz};
use prost::{
    Message,
    bytes::{Buf, BufMut},
};
use prost_types::{
    DescriptorProto, FieldDescriptorProto, FileDescriptorSet,
    field_descriptor_proto::{Label, Type},
};
use std::{
    collections::BTreeMap,
    path::Path,
    sync::{
        Arc, Mutex,
        atomic::{AtomicUsize, Ordering},
    },
};
use taonet_api::{ApiError, Client, DESCRIPTOR, proto::Production};
use taonet_chain::{Call, DevOptions, Genesis, Keypair};
use taonet_subnets::amount::Tao;
use tokio::runtime::Builder;
use tonic::{
    Request, Status,
    client::Grpc,
    codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder},
    transport::{Channel, Endpoint},
};

/// The names of the errors that report a failure of the node itself.
const UNACCEPTABLE: [&str; 7] =
    ["Broken", "Late", "OtherVersion", "Stopping", "Storage", "Unexpected", "Unreachable"];

/// The maximum length of an error message.
const LONGEST: usize = 1_000;

/// Starts the only node of a network. `is_dev` makes it a development network.
async fn node(dir: &Path, is_dev: bool) -> Handle {
    let options = DevOptions { id: "fuzzed".into(), authorities: 1, ..DevOptions::default() };
    let genesis = Genesis { dev: is_dev, ..Genesis::dev(options) };
    let mut settings = Settings::default();
    settings.p2p.listen = vec!["127.0.0.1:0".into()];
    settings.rpc.address = ([127, 0, 0, 1], 0).into();
    let key = Keypair::from_uri("//Bob").expect("a key");
    spawn(NodeConfig { dir: dir.into(), settings, genesis, key }).await.expect("a node")
}

/// Collects values that exist on the node, so that generated requests get past the first validity checks.
async fn known(client: &Client) -> Known {
    let status = client.status().await.expect("a status");
    let [alice, bob] = ["//Alice", "//Bob"].map(|uri| Keypair::from_uri(uri).expect("a key"));
    let signer = client.signer(alice.clone());
    let paid = Call::Transfer { to: bob.account(), amount: Tao::whole(1) };
    let executed = signer.execute(paid).await.expect("executed");
    let mut transactions = Vec::new();
    for call in taonet_chain::Call::one_of_each() {
        transactions.push(borsh::to_vec(&signer.sign(call).await.expect("signed")).expect("encoded"));
    }
    let words =
        [executed.id, status.hash, status.genesis, alice.account().to_string(), bob.account().to_string()];
    let names = ["now", "Transfer", "tempo", "%", "../key", "\u{202e}", ""].map(String::from);
    Known { texts: words.into_iter().chain(names).collect(), bytes: transactions }
}

#[test]
fn fuzzed_requests_to_a_development_network_are_answered_or_refused() {
    ask_everything(true);
}

#[test]
fn fuzzed_requests_to_a_real_network_are_answered_or_refused() {
    ask_everything(false);
}

/// Counts the panics in all threads that are named `threads`.
fn watch_panics(threads: String) -> Arc<AtomicUsize> {
    // Another test must not replace the hook in between.
    static REPLACING: Mutex<()> = Mutex::new(());
    let _replacing = REPLACING.lock();

    let panics = Arc::new(AtomicUsize::new(0));
    let before = std::panic::take_hook();
    let counted = Arc::clone(&panics);
    std::panic::set_hook(Box::new(move |panic| {
        if std::thread::current().name() == Some(threads.as_str()) {
            counted.fetch_add(1, Ordering::Relaxed);
        }
        before(panic);
    }));
    panics
}

fn ask_everything(is_dev: bool) {
    let threads = format!("fuzzed-{is_dev}");
    let panics = watch_panics(threads.clone());
    let runtime = Builder::new_multi_thread().thread_name(threads).enable_all().build().expect("a runtime");
    let folder = tempfile::tempdir().expect("a folder");
    let api = Api::read(DESCRIPTOR);
    let (node, client, channel, known) = runtime.block_on(async {
        let node = node(folder.path(), is_dev).await;
        let client = node.client().expect("a client");
        client.wait_for_height(1).await.expect("a block");
        let endpoint = Endpoint::from_shared(client.address().to_owned()).expect("an address");
        let known = known(&client).await;
        (node, client, endpoint.connect().await.expect("connected"), known)
    });
    fuzz(200, |random| {
        let method = api.methods[random.below(api.methods.len() as u64) as usize].clone();
        let request = api.request(random, &method.input, &known);
        runtime.block_on(async {
            if let Err(status) = ask(&channel, &client, &method.path, request).await {
                let error = ApiError::from(status);
                let name = error.name.as_str();
                assert!(!UNACCEPTABLE.contains(&name), "{}: {name}: {error}", method.path);
                assert!(!error.sentence.is_empty() && !error.remedy.is_empty(), "{}: {name}", method.path);
                assert!(error.sentence.len() < LONGEST, "{}: the error grows with the request", method.path);
            }
            assert_eq!(panics.load(Ordering::Relaxed), 0, "{}: a panic", method.path);
        });
    });
    runtime.block_on(still_alive(node, &client, is_dev));
    drop(runtime);
    assert_eq!(panics.load(Ordering::Relaxed), 0, "a thread panicked during shutdown");
}

/// Sends a request and waits for the beginning of the answer. A request to `GetTransaction` may wait for a block far in
/// the future, so it is cancelled once the node has answered three other requests.
async fn ask(channel: &Channel, client: &Client, path: &str, request: Vec<u8>) -> Result<(), Status> {
    let mut raw = Grpc::new(channel.clone());
    raw.ready().await.map_err(|error| Status::unavailable(error.to_string()))?;
    let waits = path == super::server::WAITING_METHOD;
    let answer = raw.server_streaming(Request::new(request), path.parse().expect("a path"), Raw);
    let others = async {
        for _ in 0..3 {
            client.status().await.expect("the node is there");
        }
    };
    tokio::select! {
        biased;
        answer = answer => answer.map(drop),
        () = others, if waits => Ok(()),
    }
}

/// Checks that the node makes blocks again.
async fn still_alive(node: Handle, client: &Client, is_dev: bool) {
    if is_dev {
        client.produce(Production::Interval, 0).await.expect("the node accepts the command");
    }
    let height = client.status().await.expect("a status").height;
    client.wait_for_height(height + 1).await.expect("another block");
    node.stop().await.expect("stopped");
}

/// Sends and receives raw bytes.
struct Raw;

impl Codec for Raw {
    type Encode = Vec<u8>;
    type Decode = Vec<u8>;
    type Encoder = Raw;
    type Decoder = Raw;

    fn encoder(&mut self) -> Raw {
        Raw
    }

    fn decoder(&mut self) -> Raw {
        Raw
    }
}

impl Encoder for Raw {
    type Item = Vec<u8>;
    type Error = Status;

    fn encode(&mut self, bytes: Vec<u8>, into: &mut EncodeBuf<'_>) -> Result<(), Status> {
        into.put_slice(&bytes);
        Ok(())
    }
}

impl Decoder for Raw {
    type Item = Vec<u8>;
    type Error = Status;

    fn decode(&mut self, from: &mut DecodeBuf<'_>) -> Result<Option<Vec<u8>>, Status> {
        let mut bytes = vec![0; from.remaining()];
        from.copy_to_slice(&mut bytes);
        Ok(Some(bytes))
    }
}

/// The deepest nesting of messages.
const DEEPEST: u32 = 4;

/// A method: its path and the type of its request.
#[derive(Clone, Debug)]
struct Method {
    path: String,
    input: String,
}

/// All methods and messages.
struct Api {
    methods: Vec<Method>,
    messages: BTreeMap<String, DescriptorProto>,
}

/// Values that exist on the node, such as hashes, accounts and signed transactions.
struct Known {
    texts: Vec<String>,
    bytes: Vec<Vec<u8>>,
}

impl Api {
    fn read(descriptor: &[u8]) -> Api {
        let set = FileDescriptorSet::decode(descriptor).expect("the description of the API");
        let mut api = Api { methods: Vec::new(), messages: BTreeMap::new() };
        for file in set.file {
            let package = file.package().to_owned();
            for message in &file.message_type {
                api.add(&format!(".{package}"), message);
            }
            for service in &file.service {
                let path = |name: &str| format!("/{package}.{}/{name}", service.name());
                let method = |method: &prost_types::MethodDescriptorProto| Method {
                    path: path(method.name()),
                    input: method.input_type().to_owned(),
                };
                api.methods.extend(service.method.iter().map(method));
            }
        }
        assert!(api.methods.len() > 30, "all services are there");
        api
    }

    fn add(&mut self, within: &str, message: &DescriptorProto) {
        let name = format!("{within}.{}", message.name());
        message.nested_type.iter().for_each(|nested| self.add(&name, nested));
        self.messages.insert(name, message.clone());
    }

    /// Generates an encoded message of the type `name`. Most of the generated messages are well formed.
    fn request(&self, random: &mut Random, name: &str, known: &Known) -> Vec<u8> {
        let good = self.message(random, name, known, 0);
        if random.chance(15) { damaged(random, &[good]) } else { good }
    }

    fn message(&self, random: &mut Random, name: &str, known: &Known, depth: u32) -> Vec<u8> {
        let fields = self.messages.get(name).map_or(&[][..], |message| &message.field);
        let mut bytes = Vec::new();
        for field in fields {
            let repeated = field.label() == Label::Repeated;
            let times = if repeated { random.below(4) } else { u64::from(random.chance(80)) };
            for _ in 0..times {
                self.field(random, field, known, depth, &mut bytes);
            }
        }
        bytes
    }

    fn field(
        &self,
        random: &mut Random,
        field: &FieldDescriptorProto,
        known: &Known,
        depth: u32,
        bytes: &mut Vec<u8>,
    ) {
        let mut key = |wire: u64| varint((field.number() as u64) << 3 | wire, bytes);
        match field.r#type() {
            Type::String => {
                key(2);
                run(text(random, known).as_bytes(), bytes);
            }
            Type::Bytes => {
                key(2);
                run(&some_bytes(random, known), bytes);
            }
            Type::Message if depth < DEEPEST => {
                key(2);
                run(&self.message(random, field.type_name(), known, depth + 1), bytes);
            }
            Type::Message | Type::Group => {}
            Type::Double | Type::Fixed64 | Type::Sfixed64 => {
                key(1);
                bytes.extend(number(random).to_le_bytes());
            }
            Type::Float | Type::Fixed32 | Type::Sfixed32 => {
                key(5);
                bytes.extend((number(random) as u32).to_le_bytes());
            }
            // Enumerations and booleans are numbers, too.
            _ => {
                key(0);
                varint(number(random), bytes);
            }
        }
    }
}

/// A random number. Half are small, like real heights, netuids and counts; the rest are arbitrary or extreme.
fn number(random: &mut Random) -> u64 {
    match random.below(6) {
        0 => random.bits(),
        1 => u64::MAX - random.below(3),
        2 => 1 << random.below(64),
        _ => random.below(5),
    }
}

fn text(random: &mut Random, known: &Known) -> String {
    match random.below(4) {
        0 => damaged_text(random, &known.texts, &[".", "0", " ", "\u{0}", "ß"]),
        1 => random.pick(&known.texts).cloned().unwrap_or_default().repeat(random.below(400) as usize),
        _ => random.pick(&known.texts).cloned().unwrap_or_default(),
    }
}

fn some_bytes(random: &mut Random, known: &Known) -> Vec<u8> {
    if random.chance(50) {
        damaged(random, &known.bytes)
    } else {
        random.pick(&known.bytes).cloned().unwrap_or_default()
    }
}

/// Appends `content` to `bytes`, prefixed with its length.
fn run(content: &[u8], bytes: &mut Vec<u8>) {
    varint(content.len() as u64, bytes);
    bytes.extend(content);
}

fn varint(mut number: u64, bytes: &mut Vec<u8>) {
    while number > 0x7F {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}
