// A validator with polkadot.js that times its rounds by the clock. `test_clock.py` runs it under faketime.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { ApiPromise, Keyring, WsProvider } from "@polkadot/api";

const MAINNET_BLOCK_MS = 12_000;
// Under `faketime -f '+0 x50'`, the library's own timeout of a minute would last about a second.
const TIMEOUT_MS = 3_600_000;

const { BT_CHAIN_ENDPOINT, BT_WALLET_PATH, BT_WALLET_NAME, BT_WALLET_HOTKEY, NETUID, MINER_UID } = process.env;
const api = await ApiPromise.create({ provider: new WsProvider(BT_CHAIN_ENDPOINT, 2_500, {}, TIMEOUT_MS) });

const keyFile = `${BT_WALLET_PATH}/${BT_WALLET_NAME}/hotkeys/${BT_WALLET_HOTKEY}`;
const { secretSeed } = JSON.parse(readFileSync(keyFile, "utf8"));
const hotkey = new Keyring({ type: "sr25519" }).addFromUri(secretSeed);

for (;;) {
  try {
    await api.tx.subtensorModule.setWeights(NETUID, [MINER_UID], [65535], 0).signAndSend(hotkey);
  } catch (error) {
    console.error(`failed to set weights: ${error.message}`);
  }

  const rateLimit = await api.query.subtensorModule.weightsSetRateLimit(NETUID);
  await sleep(rateLimit.toNumber() * MAINNET_BLOCK_MS);
}
