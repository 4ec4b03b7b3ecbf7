// ethers against a localnet with instant blocks, over HTTP and WebSocket on the port of the SDK.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import * as ethers from "ethers";

const ALITH = "0x5fb92d6e98884f76de468fa3f6278f8807c48bebc13595d45af5bdc4da702133";
const GWEI = 10n ** 9n;
const socketUrl = process.env.NODE_URL;
const options = { cacheTimeout: -1, pollingInterval: 50 };
const http = new ethers.JsonRpcProvider(socketUrl.replace("ws", "http"), undefined, options);
const wallet = new ethers.Wallet(ALITH, http);
const taonet = (...words) => promisify(execFile)("taonet", ["--quiet", ...words]);
const mined = async (sent) => (await sent).wait();
const word = (number) => ethers.toBeHex(number, 32);

/** Deploys `code`, after a constructor that stores 1 and 2 in the first two words. */
async function deploy(code) {
  const length = ethers.toBeHex(code.length / 2).slice(2);
  const data = `0x60015f55600260015560${length}8060125f395ff3${code}`;
  return (await mined(wallet.sendTransaction({ data }))).contractAddress;
}

/** Collects what a listener is told. `until(n)` resolves with the first `n` items; `meanwhile` runs until then. */
function collector(meanwhile) {
  const items = [];
  let wake = () => {};
  const until = async (count) => {
    while (items.length < count) await (meanwhile?.() ?? new Promise((resolve) => { wake = resolve; }));
    return items.slice(0, count);
  };
  return { add: (item) => { items.push(item); wake(); }, until };
}

/** Runs `listen`, and waits until the node has answered the request `method` that it causes. */
async function installed(provider, method, listen) {
  const send = provider.send;
  const answered = new Promise((resolve) => {
    provider.send = (name, params) => {
      const answer = send.call(provider, name, params);
      if (name === method) resolve(answer);
      return answer;
    };
  });
  await listen();
  await answered;
  provider.send = send;
}

assert.equal((await http.getNetwork()).chainId, 42n);
assert.equal(await http.getBalance(wallet), ethers.parseEther("2000"));
assert.equal((await http.getBlock("latest")).gasLimit, 75_000_000n);
assert.deepEqual([await http.send("eth_syncing", []), await http.send("net_listening", [])], [false, true]);

// This contract logs its input as the event Ping.
const abi = ["event Ping(uint256 number)"];
const topic = ethers.id("Ping(uint256)");
const logger = await deploy(`365f5f377f${topic.slice(2)}365fa100`);
const ping = (number, more) => mined(wallet.sendTransaction({ to: logger, data: word(number), ...more }));

// contract.on, by a filter and by a subscription; new heads and pending transactions by subscriptions.
const socket = new ethers.WebSocketProvider(socketUrl);
// ethers polls a filter only after it has noticed a new block.
const polled = collector(() => taonet("dev", "mine", "1"));
const [pushed, heads, pending] = [collector(), collector(), collector()];
const listen = (provider, { add }) => () =>
  new ethers.Contract(logger, abi, provider).on("Ping", (number, event) => add([number, event.log.removed]));
await installed(http, "eth_newFilter", listen(http, polled));
await installed(socket, "eth_subscribe", listen(socket, pushed));
await installed(socket, "eth_subscribe", () => socket.on("block", heads.add));
await installed(socket, "eth_subscribe", () => socket.on("pending", pending.add));
const [first, second] = [await ping(1), await ping(2, { maxPriorityFeePerGas: 3n * GWEI, maxFeePerGas: 20n * GWEI })];
for (const listener of [polled, pushed]) assert.deepEqual(await listener.until(2), [[1n, false], [2n, false]]);
assert.deepEqual(await heads.until(2), [first.blockNumber, second.blockNumber]);
assert.deepEqual(await pending.until(2), [first.hash, second.hash]);
await socket.destroy();

// True values: the bloom filter, the receipts of a block, and the history of fees.
let bloom = 0n;
for (const item of [logger, topic]) {
  const hash = Buffer.from(ethers.getBytes(ethers.keccak256(item)));
  for (const start of [0, 2, 4]) bloom |= 1n << BigInt(hash.readUInt16BE(start) % 2048);
}
const number = ethers.toQuantity(second.blockNumber);
const block = await http.send("eth_getBlockByNumber", [number, false]);
assert.deepEqual([BigInt(second.logsBloom), BigInt(block.logsBloom)], [bloom, bloom]);
const shown = JSON.parse((await taonet("--json", "query", "block", `${second.blockNumber}`)).stdout);
assert.equal(block.stateRoot.slice(2), shown.state_root.replace("0x", ""));
const receipt = await http.send("eth_getTransactionReceipt", [second.hash]);
assert.deepEqual(await http.send("eth_getBlockReceipts", [number]), [receipt]);
assert.equal(await http.send("eth_getBlockTransactionCountByHash", [block.hash]), "0x1");
assert.equal((await http.send("eth_getTransactionByBlockNumberAndIndex", [number, "0x0"])).hash, second.hash);
const fees = await http.send("eth_feeHistory", ["0x2", number, [50]]);
assert.deepEqual(fees.reward.flat().map(BigInt), [0n, 3n * GWEI]);
assert.equal(fees.gasUsedRatio[1], Number(second.gasUsed) / 75_000_000);

// Filters and subscriptions outlive a revert, and report it as a reorganization.
const logs = await http.send("eth_newFilter", [{ address: logger }]);
const blocks = await http.send("eth_newBlockFilter", []);
const changes = (id) => http.send("eth_getFilterChanges", [id]);
const pings = async () => (await changes(logs)).map((log) => [Number(log.data), log.removed]);
const kept = await ping(3);
await taonet("dev", "checkpoint", "before");
const [lasting, subscribed] = [new ethers.WebSocketProvider(socketUrl), collector()];
await lasting.send("eth_subscribe", ["logs", { address: logger }]);
lasting.websocket.addEventListener("message", ({ data }) => {
  const log = JSON.parse(data).params?.result;
  if (log) subscribed.add([Number(log.data), log.removed]);
});
const lost = [await ping(4), await ping(5)];
assert.deepEqual(await pings(), [[3, false], [4, false], [5, false]]);
assert.deepEqual(await changes(blocks), [kept, ...lost].map((one) => one.blockHash));
await polled.until(5);
await subscribed.until(2);
await taonet("dev", "revert", "before");
assert.deepEqual(await http.getLogs({ fromBlock: lost[1].blockNumber }), []);
const again = [await ping(6), await ping(7), await ping(8)];
assert.deepEqual(await pings(), [[4, true], [5, true], [6, false], [7, false], [8, false]]);
assert.deepEqual(await changes(blocks), again.map((one) => one.blockHash));
assert.deepEqual(await pings(), []);
// ethers does not pass removed logs to this listener.
assert.deepEqual((await polled.until(8)).slice(5), [[6n, false], [7n, false], [8n, false]]);
await http.removeAllListeners();
assert.deepEqual((await subscribed.until(5)).slice(2), [[4, true], [5, true], [6, false]]);
await lasting.destroy();

// State overrides. This contract returns its first two words and its balance.
const code = "5f545f526001546020524760405260605ff3";
const reader = await deploy(code);
const numbers = (data) => [...ethers.AbiCoder.defaultAbiCoder().decode(Array(3).fill("uint256"), data)];
const call = async (to, change) => numbers(await http.send("eth_call", [{ to }, "latest", { [to]: change }]));
assert.deepEqual(await call(reader, { stateDiff: { [word(0)]: word(7) } }), [7n, 2n, 0n]);
assert.deepEqual(await call(reader, { state: { [word(0)]: word(7) } }), [7n, 0n, 0n]);
assert.deepEqual(await call(reader, {}), [1n, 2n, 0n]);
const stranger = ethers.Wallet.createRandom(http);
const balance = ethers.toQuantity(GWEI);
assert.deepEqual(await call(stranger.address, { code: `0x${code}`, balance }), [0n, 0n, GWEI]);
const created = await http.send("eth_call", [{ from: wallet.address, nonce: "0x63", data: "0x305f5260205ff3" }]);
assert.equal(BigInt(created), BigInt(ethers.getCreateAddress({ from: wallet.address, nonce: 99 })));

// ethers recognizes the refusals.
const to = stranger.address;
await assert.rejects(wallet.sendTransaction({ to, nonce: 0 }), { code: "NONCE_EXPIRED" });
await assert.rejects(stranger.sendTransaction({ to, value: GWEI }), { code: "INSUFFICIENT_FUNDS" });
const unprotected = await wallet.signTransaction({ type: 0, to, gasLimit: 21_000, gasPrice: 10n * GWEI });
await assert.rejects(http.broadcastTransaction(unprotected), { code: "UNSUPPORTED_OPERATION" });
await assert.rejects(http.send("eth_getProof", []), { code: "UNSUPPORTED_OPERATION" });
const nonce = await wallet.getNonce() + 1;
const waiting = await wallet.sendTransaction({ to, nonce });
assert.equal((await http.getTransaction(waiting.hash)).blockNumber, null);
await assert.rejects(wallet.sendTransaction({ to, nonce, data: "0x01" }), { code: "REPLACEMENT_UNDERPRICED" });
await mined(wallet.sendTransaction({ to, nonce: nonce - 1 }));
await waiting.wait();
http.destroy();
