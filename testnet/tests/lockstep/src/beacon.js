// The timelocks of drand, as taonet has them (chain/src/extensions/drand): a round is a block's height, and every
// round has the signature of drand's round 1.

import { createCipheriv } from "node:crypto";
import { concat, fromHex, integer, toHex } from "./scale/bytes.js";
import { sha256 } from "./scale/hashes.js";

/** @import { RealChain } from "./real/chain.js" */

const SIGNATURE =
  "0xb55e7cb2d5c613ee0b2e28d6750aabbb78c39dcc96bd9d38c2c2e12198df95571de8e8e402a0cc48871c7089a2b3af4b";

// All payloads have the same key, so that sealing needs no pairing. U, V and W are what `drand::seal` computes from it.
const KEY = Buffer.alloc(32, 1);
const U = fromHex(
  "87776ac79df1b0352a24bab64967ea8f64861da534372ee497ce6eaf6d12c0e01a5244c32d3636da9d891abf38b01c99" +
    "18f0f27e643cfaa79e3705aa13e69da7bfa3349ac00af07a2a631888ae75f3407b5fee777b1fe125fe8ac58c0662d7c4",
);
const V = fromHex("7c0f0e0f7ef87f583b8fe4317de0d1c930e426ba312bd033d2b5ea46b26996a5");
const W = fromHex("a1d5a1b9494742498d44826374bcce2da0be552338ab6aa62abd5b5850ceb145");
const NONCE = Buffer.alloc(12);

const list = (/** @type {Uint8Array} */ bytes) => concat(integer(bytes.length, 8), bytes);

/**
 * Encrypts a payload in the SDK's format. Any round opens it.
 * @param {Uint8Array} payload
 */
export function seal(payload) {
  const cipher = createCipheriv("aes-256-gcm", KEY, NONCE);
  const body = concat(cipher.update(payload), cipher.final(), cipher.getAuthTag());
  return concat(U, list(V), list(W), list(concat(list(body), list(NONCE))), list(Buffer.from("AES_GCM_")));
}

/**
 * Gives the real runtime the round of its next block.
 * @param {RealChain} chain
 * @param {number} round
 */
export function publishRound(chain, round) {
  const randomness = toHex(sha256(fromHex(SIGNATURE)));
  chain.set("Drand.Pulses", [round], { round, randomness, signature: SIGNATURE });
  chain.set("Drand.LastStoredRound", [], round);
}
