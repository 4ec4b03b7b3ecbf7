// What a program does with polkadot-api, all with the library's defaults. `test_javascript.py` runs this file.
import assert from "node:assert/strict";
import { Keyring } from "@polkadot/api";
import { cryptoWaitReady } from "@polkadot/util-crypto";
import { Enum, createClient } from "polkadot-api";
import { getTxCreator } from "polkadot-api/tx-creator";
import { getWsProvider } from "polkadot-api/ws";
import WebSocket from "ws";

await cryptoWaitReady();
const keyring = new Keyring({ type: "sr25519" });
const [alice, payee] = ["//Alice", "//Alice//polkadot-api"].map((uri) => keyring.addFromUri(uri));
const signer = getTxCreator(alice.publicKey, "Sr25519", (bytes) => alice.sign(bytes));
const client = createClient(getWsProvider(process.env.NODE_URL, { websocketClass: WebSocket }));
const api = client.getUnsafeApi();
const free = async (who, at) => (await api.query.System.Account.getValue(who.address, { at })).data.free;

for (const count of [1n, 2n]) {
  const transfer = api.tx.Balances.transfer_keep_alive({ dest: Enum("Id", payee.address), value: 10n ** 9n });
  const [fee, before] = [await transfer.getEstimatedFees(signer), await free(alice)];
  const { ok, block, events } = await transfer.createAndSubmit(signer);
  assert.ok(ok && events.some(({ type, value }) => type === "Balances" && value.type === "Transfer"));
  assert.equal(await free(payee, block.hash), count * 10n ** 9n);
  assert.equal(await free(alice, block.hash), before - 10n ** 9n - fee);
}

// The library asks the node whether an extrinsic is valid before it sends it.
const stale = api.tx.System.remark({ remark: new Uint8Array(1) }).createAndSubmit(signer, { nonce: 0 });
await assert.rejects(stale, /Stale/);

const metagraph = await api.apis.SubnetInfoRuntimeApi.get_metagraph(1);
assert.equal(metagraph.tempo, await api.query.SubtensorModule.Tempo.getValue(1));
const accounts = await api.query.System.Account.getEntries();
assert.ok(accounts.some(({ keyArgs }) => keyArgs[0] === payee.address));
client.destroy();
