// Serves a chain of the real runtime on loopback, and lets `taonet fork` copy and check its subnets.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { sudo } from "../extrinsic.js";
import { environment } from "../taonet/node.js";
import { AN_EPOCH, BUSY, WITH_GAMMA, YOUNG, buildSource } from "./source.js";
import { listen } from "./websocket.js";

/** @import { Transaction } from "../extrinsic.js" */
/** @import { Executor } from "../real/executor.js" */

/** @typedef {(netuid: number, ...flags: string[]) => Promise<any>} Fork gives the JSON of `taonet fork` */

const SUBNETS = {
  "a changed split, two mechanisms and child keys": BUSY,
  "a part for Gamma": WITH_GAMMA,
  "a young pool": YOUNG,
};

/** The storage of the real runtime that a fork must warn of. */
const NOT_MODELLED = ["Lending.*"];

const DEFAULT_DECAY_RATE = 432_000;

/**
 * @param {Executor} executor
 * @param {string} program
 */
export async function checkForks(executor, program) {
  const archive = buildSource(executor);
  using server = await listen((message) => archive.answer(message));
  using home = mkdtempDisposableSync(join(tmpdir(), "lockstep-"));
  /** @type {Fork} */
  const fork = (netuid, ...flags) =>
    jsonOf(program, ["fork", server.url, "--netuid", String(netuid), ...flags], home.path);
  const change = (/** @type {Transaction} */ transaction) => archive.extend([[transaction], ...AN_EPOCH]);

  for (const [what, netuid] of Object.entries(SUBNETS)) await expectEqual(fork, netuid, what);

  change(sudo("Swap.set_default_fee_rate", 77));
  const genesis = await fork(YOUNG);
  assert.deepEqual([genesis.fork.not_modelled, genesis.fork.notes], [NOT_MODELLED, undefined]);
  assert.equal(genesis.subnets.at(-1).params.fee_rate, "77");

  // Afterwards, the runtime's clock for immature TAO no longer follows from the height.
  change(sudo("AdminUtils.sudo_set_flow_decay_rate", 100));
  await expectCause(fork, "FlowDecayRate");
  change(sudo("AdminUtils.sudo_set_flow_decay_rate", DEFAULT_DECAY_RATE));
  await expectEqual(fork, YOUNG, "a checkpoint of its clock");

  change(sudo("AdminUtils.sudo_set_price_gate_enabled", false));
  await expectCause(fork, "emission gate is off");
  change(sudo("AdminUtils.sudo_enable_flow_gate"));
  await expectCause(fork, "flow gate is on");
}

/**
 * @param {Fork} fork
 * @param {number} netuid
 * @param {string} what the subnet has
 */
async function expectEqual(fork, netuid, what) {
  const check = await fork(netuid, "--check");
  /** @type {number[]} */
  const counts = check.values.map((/** @type {{ compared: number }} */ kind) => kind.compared);
  if (check.verdict !== "equal" || counts.includes(0)) {
    throw new Error(`the fork of a subnet with ${what} is not equal: ${JSON.stringify(check, null, 2)}`);
  }
  const count = counts.reduce((sum, one) => sum + one);
  console.error(`lockstep: a fork with ${what} is equal in ${count} values`);
}

/**
 * Requires that the check fails, and says why.
 * @param {Fork} fork
 * @param {string} words of a cause
 */
async function expectCause(fork, words) {
  const check = await fork(BUSY, "--check");
  if (check.verdict !== "different" || !check.causes.join().includes(words)) {
    throw new Error(`the check of a fork does not fail with "${words}": ${JSON.stringify(check, null, 2)}`);
  }
  console.error(`lockstep: a fork's check fails, and names "${words}"`);
}

/**
 * Runs a command while this process goes on serving. A check that finds differences is no error.
 * @param {string} program
 * @param {string[]} words
 * @param {string} home
 */
async function jsonOf(program, words, home) {
  const child = spawn(program, ["--json", ...words], { env: environment(home) });
  const [output, errors] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "close")]);
  const result = output && JSON.parse(output);
  if (!result || result.error) throw new Error(`taonet ${words.join(" ")} failed: ${output}${errors}`);
  return result;
}
