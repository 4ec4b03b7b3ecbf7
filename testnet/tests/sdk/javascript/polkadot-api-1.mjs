// Version 1 of polkadot-api, with the option that the manual names. `test_javascript.py` runs this file.
import assert from "node:assert/strict";
import { Keyring } from "@polkadot/api";
import { cryptoWaitReady } from "@polkadot/util-crypto";
import { withLegacy } from "@polkadot-api/legacy-provider";
import { Enum, createClient } from "polkadot-api-1";
import { getPolkadotSigner } from "polkadot-api-1/signer";
import { getWsProvider } from "polkadot-api-1/ws-provider";
import WebSocket from "ws";

await cryptoWaitReady();
const keyring = new Keyring({ type: "sr25519" });
const alice = keyring.addFromUri("//Alice");
const payee = keyring.addFromUri("//Alice//polkadot-api");
const signer = getPolkadotSigner(alice.publicKey, "Sr25519", (bytes) => alice.sign(bytes));

const provider = getWsProvider(process.env.NODE_URL, { innerEnhancer: withLegacy(), websocketClass: WebSocket });
const client = createClient(provider);
const api = client.getUnsafeApi();

const transfer = api.tx.Balances.transfer_keep_alive({ dest: Enum("Id", payee.address), value: 10n ** 9n });
const { ok, block } = await transfer.signAndSubmit(signer);
const account = await api.query.System.Account.getValue(payee.address, { at: block.hash });
assert.ok(ok);
assert.equal(account.data.free, 10n ** 9n);
client.destroy();
