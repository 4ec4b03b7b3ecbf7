// Weights and commitments that are encrypted until a round of the beacon.

import { seal } from "../beacon.js";
import { by, sudo } from "../extrinsic.js";
import { concat, fromHex, integer, toHex, withLength } from "../scale/bytes.js";
import { text } from "../world.js";
import { numbers, send, turn } from "./weights.js";

/** @import { Subject, World } from "../world.js" */

/** The version of commit-reveal that both chains require. */
export const VERSION = 4;

/**
 * The age of a round that has passed. taonet takes weights for a younger one (docs/spec/compared.md), and the runtime
 * has no round from before the setup.
 */
const PASSED = 34;

/** A round that comes before the reveal's epoch, or in it. Rarely it is too late, or has long passed. */
function round(/** @type {World} */ world) {
  const next = Number(world.get("System.Number")) + 1;
  return next + world.random.mostly(world.random.between(0, 15), 1_000, -PASSED);
}

/**
 * The SDK's payload, or the older one without a hotkey. Sometimes it is of another hotkey, too long or too short.
 * @param {World} world
 * @param {ReturnType<typeof turn>} turn
 */
function payload(world, { hotkey, uids, values, version }) {
  const { random } = world;
  const older = concat(numbers(uids), numbers(values), integer(version, 8));
  const of = (/** @type {string} */ signer) => concat(withLength(fromHex(signer)), older);
  const whole = random.chance(0.8) ? of(hotkey) : older;
  return random.mostly(whole, of(world.hotkey()), concat(whole, [0]), whole.subarray(0, -1));
}

/** Sealed bytes, which sometimes have a byte after them, lack one, or were changed. */
function sealed(/** @type {World} */ { random }, /** @type {Uint8Array} */ payload) {
  const bytes = seal(payload);
  const changed = bytes.with(-40, bytes[bytes.length - 40] ^ 1);
  return toHex(
    random.weighted([
      [12, bytes],
      [4, concat(bytes, [0])],
      [1, bytes.subarray(0, -1)],
      [1, changed],
    ]),
  );
}

function commitWeights(/** @type {World} */ world) {
  const { random } = world;
  const hidden = world.subnets().filter((netuid) => world.get("CommitRevealWeightsEnabled", netuid));
  if (!hidden.length) return sudo("AdminUtils.sudo_set_commit_reveal_weights_enabled", world.subnet(), true);

  const made = turn(world, random.mostly(random.pick(hidden), world.subnet()));
  const isYuma = world.get("SubnetEpochConsensus", made.netuid) === "Yuma";
  const isTooLong = isYuma && random.chance(0.03);
  const bytes = isTooLong ? text("t".repeat(5_001)) : sealed(world, payload(world, made));
  return send(world, made, "commit_timelocked", bytes, round(world), random.mostly(VERSION, VERSION - 1));
}

function commit(/** @type {World} */ world) {
  const netuid = world.subnet();
  const field = () => {
    const secret = Buffer.from("s".repeat(world.random.mostly(20, 0)));
    return { TimelockEncrypted: { encrypted: sealed(world, secret), reveal_round: round(world) } };
  };
  return by(world.neuron(netuid), "Commitments.set_commitment", netuid, world.random.list(1, 2, field));
}

/** @type {Subject} */
export default [
  [4, commitWeights],
  [1, commit],
];
