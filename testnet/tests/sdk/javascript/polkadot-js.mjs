// What a program does with @polkadot/api, all with the library's defaults. `test_javascript.py` runs this file.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { ApiPromise, HttpProvider, Keyring, WsProvider } from "@polkadot/api";

const url = process.env.NODE_URL;
const api = await ApiPromise.create({ provider: new WsProvider(url), throwOnConnect: true });
const keyring = new Keyring({ type: "sr25519" });
const [alice, payee] = ["//Alice", "//Alice//polkadot-js"].map((uri) => keyring.addFromUri(uri));
const free = async (at, who) => (await at.query.system.account(who.address)).data.free.toBigInt();

/** Sends a call, and gives the statuses that were reported and the last result. */
function send(call) {
  return new Promise((resolve, reject) => {
    const statuses = [];
    call.signAndSend(alice, (result) => {
      statuses.push(result.status.type);
      if (result.isFinalized || result.isError) resolve({ statuses, result });
    }).catch(reject);
  });
}

// The first transfer is signed for the genesis, and the second one for a block.
for (const count of [1n, 2n]) {
  const transfer = api.tx.balances.transferKeepAlive(payee.address, 10n ** 9n);
  const [fee, before] = [(await transfer.paymentInfo(alice)).partialFee.toBigInt(), await free(api, alice)];
  const { statuses, result } = await send(transfer);
  // The client drops `InBlock` if it needs longer to read its events than the node pauses.
  assert.match(statuses.join(" "), /^Ready (InBlock )?Finalized$/);
  assert.ok(transfer.era.isMortalEra && fee > 0n && result.dispatchError === undefined);
  assert.ok(result.events.some(({ event }) => api.events.balances.Transfer.is(event)));
  assert.deepEqual([await free(api, payee), await free(api, alice)], [count * 10n ** 9n, before - 10n ** 9n - fee]);
}

const { result } = await send(api.tx.subtensorModule.burnedRegister(99, payee.address));
assert.equal(api.registry.findMetaError(result.dispatchError.asModule).name, "SubnetNotExists");

// The library computes the hash of a header itself.
let header = await api.rpc.chain.getHeader();
const balances = [];
for (;;) {
  assert.equal(header.hash.toHex(), (await api.rpc.chain.getBlockHash(header.number.unwrap())).toHex());
  balances.unshift(await free(await api.at(header.hash), payee));
  if (header.parentHash.isEmpty) break;
  header = await api.rpc.chain.getHeader(header.parentHash);
}
assert.deepEqual([...new Set(balances)], [0n, 10n ** 9n, 2n * 10n ** 9n]);

const { block } = await api.rpc.chain.getBlock();
assert.deepEqual(block.extrinsics.map(({ method }) => method.method), ["set", "burnedRegister"]);
const metagraph = (await api.call.subnetInfoRuntimeApi.getMetagraph(1)).unwrap();
assert.equal(metagraph.tempo.toNumber(), (await api.query.subtensorModule.tempo(1)).toNumber());
const accounts = await api.query.system.account.entries();
assert.ok(accounts.some(([key]) => key.args[0].eq(payee.address)));

const http = await ApiPromise.create({ provider: new HttpProvider(url.replace("ws", "http")), noInitWarn: true });
assert.equal(await free(http, payee), 2n * 10n ** 9n);

// A transaction of the command line is a call too.
execFileSync("taonet", ["dev", "fund", payee.address, "3"]);
const { method, isSigned } = (await api.rpc.chain.getBlock()).block.extrinsics[1];
assert.deepEqual([isSigned, method.method, ...method.args.map(String)], [true, "devFund", payee.address, "3000000000"]);
await Promise.all([api.disconnect(), http.disconnect()]);
