//! The rows for the JSON-RPC methods that change something.

use super::{Network, Role, Row};
use crate::{
    sharing::joining::run,
    support::home::{number, until},
};
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    io::{BufRead, BufReader, Read, Write},
    net::TcpStream,
};
use taonet_chain::{
    Hash, Keypair, NetworkKind,
    contracts::{self, Message},
    ethereum::{Address, DEV_CHAIN_ID, DEV_KEYS},
};

/// A method with one of these verbs changes nothing that another client could see.
const READING_VERBS: [&str; 4] = ["_get", "_query", "_subscribe", "_unsubscribe"];

/// Neither do these methods. Every other one needs a row.
const READS: &str = "account_nextIndex author_pendingExtrinsics author_unwatchExtrinsic chainSpec_v1_chainName \
    chainSpec_v1_genesisHash chainSpec_v1_properties eth_accounts eth_blobBaseFee eth_blockNumber eth_call eth_chainId \
    eth_coinbase eth_estimateGas eth_feeHistory eth_gasPrice eth_hashrate eth_maxPriorityFeePerGas eth_mining \
    eth_newBlockFilter eth_newFilter eth_newPendingTransactionFilter eth_protocolVersion eth_syncing \
    eth_uninstallFilter net_listening net_peerCount net_version rpc_methods state_call state_callAt subscribe_newHead \
    swap_currentAlphaPrice swap_currentAlphaPriceAll swap_simSwapAlphaForTao swap_simSwapTaoForAlpha \
    system_accountNextIndex system_chain system_chainType system_health system_localListenAddresses \
    system_localPeerId system_name system_nodeRoles system_peers system_properties system_reservedPeers \
    system_syncState system_version unsubscribe_newHead web3_clientVersion web3_sha3";

pub(super) fn methods(network: &Network) -> BTreeSet<String> {
    let mut listed = ask(&network.sdk(Role::Owner), "rpc_methods", json!([])).expect("a list");
    let mut methods: BTreeSet<String> = serde_json::from_value(listed["methods"].take()).expect("names");

    methods.retain(|method| !READING_VERBS.iter().any(|verb| method.contains(verb)));
    methods.retain(|method| !READS.split(' ').any(|read| read == method));
    methods
}

/// Sends a transfer, and waits until it has arrived.
pub(super) fn attempt(network: &Network, role: Role, row: &Row) -> Result<(), String> {
    let address = network.sdk(role);
    let recipient = Address([7; 20]);
    let balance =
        || number(&run(&network.home, &format!("query account {}", recipient.account())), "balance");
    let before = balance();

    let parameter = match row.request.as_str() {
        "eth_sendTransaction" => json!({ "from": DEV_KEYS[0].0, "to": recipient.to_string() }),
        "eth_sendRawTransaction" => ethereum_transfer(network, role, recipient).into(),
        _ => extrinsic_transfer(&address, recipient).into(),
    };
    ask(&address, &row.request, json!([parameter]))?;

    until("the transfer arrives", || balance() > before);
    Ok(())
}

fn ethereum_transfer(network: &Network, role: Role, recipient: Address) -> String {
    // Each role sends once, with a key of its own.
    let (sender, secret) = DEV_KEYS[usize::from(role == Role::Guest)];
    run(&network.home, &format!("wallet transfer -k //Alice --to {sender} --amount 5"));
    if network.kind == NetworkKind::Public {
        run(&network.home, &format!("hparams set evm_chain_id {DEV_CHAIN_ID} -k //Alice"));
    }

    let message = Message {
        chain_id: DEV_CHAIN_ID,
        to: Some(recipient),
        value: 10u128.pow(18),
        gas_limit: 100_000,
        max_fee: 20_000_000_000,
        ..Message::default()
    };
    let signed = contracts::sign(Hash::from_hex(secret).expect("a key").0, 0, message).expect("a key");
    format!("0x{}", hex::encode(signed))
}

/// A number below 2^14 in SCALE's compact encoding.
fn compact(number: u64) -> Vec<u8> {
    if number < 64 { vec![(number << 2) as u8] } else { (number << 2 | 1).to_le_bytes()[..2].to_vec() }
}

/// `Balances.transfer_allow_death`, in the format that `extrinsic.rs` of the chain describes.
fn extrinsic_transfer(address: &str, recipient: Address) -> String {
    let key = Keypair::from_uri("//Ferdie").expect("a key");
    let read = |method, params| ask(address, method, params).expect(method);
    let nonce = read("system_accountNextIndex", json!([key.account().to_string()]));
    let genesis = read("chain_getBlockHash", json!([0]));
    let genesis = genesis.as_str().and_then(Hash::from_hex).expect("a hash");
    let runtime = read("state_getRuntimeVersion", json!([]));
    let versions =
        ["specVersion", "transactionVersion"].map(|name| (number(&runtime, name) as u32).to_le_bytes());

    let call = [&[5, 0, 0][..], &recipient.account().0, &compact(10_000)].concat();
    // No era, then the nonce, no tip, and no hash of the metadata.
    let extensions = [&[0][..], &compact(nonce.as_u64().expect("a nonce")), &[0, 0]].concat();
    let signed = [&call[..], &extensions, versions.as_flattened(), &genesis.0, &genesis.0, &[0]].concat();

    let body =
        [&[0x84, 0][..], &key.account().0, &[0], &key.sign_raw(&signed).0, &extensions, &call].concat();
    format!("0x{}", hex::encode([compact(body.len() as u64), body].concat()))
}

/// Sends one request over a WebSocket, which subscriptions need. Returns the result or the error.
fn ask(address: &str, method: &str, params: Value) -> Result<Value, String> {
    let mut socket = BufReader::new(TcpStream::connect(address).expect("it listens"));
    let upgrade = format!(
        "GET / HTTP/1.1\r\nhost: {address}\r\nconnection: upgrade\r\nupgrade: websocket\r\n\
         sec-websocket-version: 13\r\nsec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"
    );
    socket.get_mut().write_all(upgrade.as_bytes()).expect("sent");
    socket.by_ref().lines().map_while(Result::ok).find(String::is_empty).expect("the end of the headers");

    // One text frame, with a length of two bytes and a mask of zeros.
    let request = json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params }).to_string();
    let length = (request.len() as u16).to_be_bytes();
    let frame = [&[0x81, 0xFE][..], &length, &[0; 4], request.as_bytes()].concat();
    socket.get_mut().write_all(&frame).expect("sent");

    // Skip the header of the answer's frame. The length 126 means that two more bytes follow.
    let mut header = [0; 2];
    socket.read_exact(&mut header).expect("a frame");
    if header[1] == 126 {
        socket.read_exact(&mut header).expect("a length");
    }

    let mut answers = serde_json::Deserializer::from_reader(socket).into_iter::<Value>();
    let answer = answers.next().expect("an answer").expect("JSON");
    answer.get("result").cloned().ok_or_else(|| answer["error"].to_string())
}
