//! A chain with a funded Ethereum key, and the contracts that cause the most work per unit of gas. The benchmarks use
//! this file too.

use taonet_chain::{
    AccountId, DevOptions, Event, Genesis, Keypair, Sr25519Keypair, Transaction,
    contracts::{self, Address, Message},
    ethereum::{DEV_CHAIN_ID, DEV_KEYS, keccak},
    genesis::GenesisAccount,
    ledger::accounts,
    memory::MemoryChain,
};
use taonet_subnets::amount::Tao;

pub(crate) fn me() -> Address {
    Address::from_hex(DEV_KEYS[0].0).expect("an address")
}

pub(crate) fn account(uri: &str) -> AccountId {
    Keypair::from_uri(uri).expect("a URI").account()
}

/// Bytes from hex digits and spaces.
pub(crate) fn bytes(text: &str) -> Vec<u8> {
    hex::decode(text.trim_start_matches("0x").replace(' ', "")).expect("hex digits")
}

pub(crate) fn genesis() -> Genesis {
    let mut genesis = Genesis::dev(DevOptions::default());
    genesis.params.insert("all_precompiles".to_owned(), true.into());
    genesis.accounts.push(GenesisAccount { account: me().account(), balance: Tao::whole(100_000) });
    genesis
}

pub(crate) fn message(to: Option<Address>, input: Vec<u8>) -> Message {
    let (chain_id, gas_limit, max_fee) = (DEV_CHAIN_ID, 500_000, 10_000_000_000);
    Message { chain_id, from: me(), to, input, gas_limit, max_fee, ..Message::default() }
}

pub(crate) fn raw(nonce: u64, message: Message) -> Vec<u8> {
    contracts::sign(bytes(DEV_KEYS[0].1).try_into().expect("32 bytes"), nonce, message).expect("a key")
}

/// A signed transaction whose nonce is the account's next nonce plus `ahead`.
pub(crate) fn signed(chain: &MemoryChain, ahead: u64, message: Message) -> Transaction {
    let nonce = accounts::nonce(&chain.state, &me().account()) + ahead;
    contracts::decode(chain.genesis(), &Default::default(), &raw(nonce, message)).expect("it decodes")
}

/// The message that deploys `code` and funds the new contract with 100 TAO.
pub(crate) fn creation(code: &[u8]) -> Message {
    let input = [&bytes(&format!("61{:04x} 80 600a 5f 39 5f f3", code.len())), code].concat();
    Message { gas_limit: 6_000_000, value: contracts::wei(Tao::whole(100)), ..message(None, input) }
}

pub(crate) fn deploy(chain: &mut MemoryChain, code: &[u8]) -> Address {
    match chain.produce(vec![signed(chain, 0, creation(code))]).1.events.as_slice() {
        [.., Event::ContractCreated { address, .. }, _] => *address,
        events => panic!("{events:?}"),
    }
}

pub(crate) fn word(number: u64) -> [u8; 32] {
    bytes(&format!("{number:064x}")).try_into().expect("32 bytes")
}

pub(crate) fn input(signature: &str, words: &[[u8; 32]]) -> Vec<u8> {
    [&keccak(signature.as_bytes()).0[..4], &words.concat()].concat()
}

/// Programs that use all their gas. Each entry is `(name, code, input)`.
pub(crate) fn worst_contracts() -> Vec<(String, Vec<u8>, Vec<u8>)> {
    // The common prologue. It stops unless the caller is the transaction's sender. It then copies the input to memory
    // and pushes three large numbers onto the stack.
    let start = format!(
        "32 33 14 6007 57 00 5b 36 5f 5f 37 70{} 7f{} 7f{}",
        "e7".repeat(17),
        "d5".repeat(32),
        "c3".repeat(32)
    );
    let repeat =
        |body: &str| bytes(&format!("{start} 5b {} 60{:02x} 56", body.repeat(16), bytes(&start).len()));
    let (mut all, hotkey) = (Vec::new(), account("//val-a").0);
    let mut add = |name: &str, body: &str, input: Vec<u8>| all.push((name.to_owned(), repeat(body), input));
    for opcode in (0x01..=0x07).chain([0x0a]).chain(0x10..=0x14) {
        add(&format!("opcode {opcode:#04x}"), &format!("82 82 {opcode:02x} 50"), Vec::new());
    }
    let bodies = "jumpdest=5b, addmod=8282820850, mulmod=8282820950, signextend=60110b, byte=8060111a50, \
        sar=60111d, mload=5f5151515150, mstore=805f52, calldataload=5f3535353550, \
        callvalue=3450, empty hash=5f5f2050, \
        long hash=6110005f2050, copy=6180005f5f39, balance=303150, cold balance=5a3150, selfbalance=4750, \
        blockhash=5f4050, code size=303b50, code hash=5f3f50, sload=5f5450, cold sload=5a5450, sstore=5a5f55, \
        new slots=5a5a55, tstore=5a5a5d, log=5f5fa0, long log=6110005fa0, call=5f5f5f5f305afa50, \
        call of nobody=5f5f5f5f5f5afa50, long input=5f5f620400005f305afa50, create=61c0005f5ff050, \
        transfer=5f5f5f5f633b9aca00325af150, caller=3350, basefee=4850, blobhash=49, \
        mstore8=5f5f53, mcopy=60015f5f5e, short copy=5f5f5f37, jumpi=5f5f57, sha256=5f5f6110005f60025afa50, \
        ripemd=5f5f6110005f60035afa50, identity=6180005f6180005f60045afa50, push0=5f50, chainid=4650, gasprice=3a50, \
        prevrandao=4450, timestamp=4250, return size=3d50, shl=8060111b50, shr=8060111c50, tload=5f5c50, \
        long mcopy=6180005f60015e, long zeros=618000365f37, create2=5a61c0005f5ff550";
    for (name, body) in bodies.split(", ").filter_map(|one| one.split_once('=')) {
        add(name, body, Vec::new());
    }
    let call = |precompile: u16, gas: &str| format!("5f 5f 36 5f 5f 61{precompile:04x} {gas} f1 50");
    add("ecrecover", &call(1, "5a"), [hotkey, word(27), word(1), [0x37; 32]].concat());
    let point = Sr25519Keypair::from_seed([1; 32]).account().0;
    for (precompile, signature, words) in [
        (0x402, "verify(bytes32,bytes32,bytes32,bytes32)", vec![hotkey, hotkey, hotkey, [7; 32]]),
        (0x403, "verify(bytes32,bytes32,bytes32,bytes32)", vec![hotkey, point, point, word(0x81)]),
        (0x805, "getAlphaStakedValidators(bytes32,uint256)", vec![hotkey, word(1)]),
        (0x805, "getTotalHotkeyStake(bytes32)", vec![hotkey]),
        (0x802, "getConsensus(uint16,uint16)", vec![word(1), word(1)]),
        (0x805, "getStake(bytes32,bytes32,uint256)", vec![hotkey, account("//Alice").0, word(1)]),
        (0x805, "getTotalColdkeyStake(bytes32)", vec![account("//Alice").0]),
        (0x805, "addStake(bytes32,uint256,uint256)", vec![hotkey, word(10_000_000), word(1)]),
        (0x808, "simSwapTaoForAlpha(uint16,uint64)", vec![word(1), word(123_456_789_012)]),
    ] {
        let name = format!("{precompile:#x} {signature}");
        add(&name, &call(precompile, "5a"), input(signature, &words));
        add(&format!("{name} with too little gas"), &call(precompile, "610500"), input(signature, &words));
    }
    // The scan for jump destinations is slowest when the code is a random sequence of instructions.
    let filler: Vec<u8> = (0..750)
        .flat_map(|seed| keccak(&word(seed)).0)
        .map(|byte| [0x5b, 0x60, 1][usize::from(byte % 3)])
        .collect();
    for (name, body) in [
        ("call of long code", "5f5f5f5f305afa50"),
        ("copy of long code", "5f5f5f303c"),
        ("create of long code", "385f5f39 385f5ff050"),
    ] {
        all.push((name.to_owned(), [repeat(body), filler.clone()].concat(), Vec::new()));
    }
    all.extend(whole_programs().into_iter().map(|(name, code)| (name.to_owned(), bytes(&code), Vec::new())));
    all
}

/// The programs of [`worst_contracts`] that do not follow the common pattern of a prologue and one loop.
fn whole_programs() -> Vec<(&'static str, String)> {
    // If the call has more than a million gas, this loop stops just before the gas runs out. The call then succeeds,
    // and nodes must store its results.
    let kept = |body: &str| format!("5a 620f4240 11 5b {body} 80 61c350 5a 11 17 6006 57");
    vec![
        // The callee fills or returns 32 KiB of new memory.
        ("new memory", "32 33 14 600c 57 5f 618000 52 00 5b 5f5f5f5f305afa50 600c 56".into()),
        ("long output", "32 33 14 6010 57 5f 618000 52 618000 5f f3 5b 6180005f5f5f305afa50 6010 56".into()),
        ("deep calls", "5b 5f5f5f5f305afa50 5f 56".into()),
        ("kept words", kept("5a 43 6020 1b 5a 01 55")),
        ("kept logs", kept("5f5fa0")),
        ("kept accounts", kept("5f5f5f5f 64e8d4a51000 43 6020 1b 5a 01 5a f1 50")),
        // Creates 43,008 bytes of code. The gas comes from the *reservoir*, which is set aside for new code and
        // storage.
        (
            "new code, then jumpdest",
            format!("646154005ff3 5f52 6005601b5ff0 6005601b5ff0 {} 6014 56", "5b".repeat(64)),
        ),
    ]
}
