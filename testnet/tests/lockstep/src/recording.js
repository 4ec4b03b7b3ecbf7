// Writes a run down as vectors: its calls, and the results and stored values that the real runtime gave.
// vectors/lockstep/README.md describes the format.

import { writeFileSync } from "node:fs";
import { nameOf } from "./accounts.js";
import { hasAlias } from "./compare/aliases.js";
import { labelOf } from "./extrinsic.js";
import { show } from "./show.js";

/** @import { Attempt } from "./compare/calls.js" */
/** @import { Change } from "./compare/storage.js" */
/** @import { Schema } from "./scale/schema.js" */

/** Values are written down after every so many blocks, which are fewer than any subnet's tempo. */
const INTERVAL = 9;

/** taonet does not count an account's references, which are the twelve bytes after its nonce. */
const withoutReferences = (/** @type {string} */ hex) => hex.slice(0, 8) + "_".repeat(24) + hex.slice(32);

export class Recording {
  #schema;
  #genesis;
  /** @type {Map<string, string>} the bytes of each part of a key, by a readable name */
  #words = new Map();
  /** @type {Map<string, string>} */
  #defaults = new Map();
  /** @type {{ height: number, calls: object[], values: Record<string, string | null> }[]} */
  #blocks = [];
  /** @type {Map<string, string | null>} what has changed since values were last written down */
  #changed = new Map();

  /**
   * @param {Schema} schema of the real runtime
   * @param {string} genesis the text of taonet's genesis file
   */
  constructor(schema, genesis) {
    this.#schema = schema;
    this.#genesis = genesis;
  }

  /**
   * Notes the real runtime's values, except those for which an exception lets taonet have other bytes.
   * @param {Change[]} changes
   */
  note(changes) {
    for (const { item, key, bytes } of changes) {
      const fallback = this.#schema.item(item).fallback?.toHex();
      const [real, taonet] = [bytes.real, bytes.taonet]
        .map((hex) => hex ?? fallback ?? null)
        .map((hex) => (hex && item === "System.Account" ? withoutReferences(hex) : hex));
      if (hasAlias(key)) continue;

      const name = this.#nameOfKey(item, key);
      if (real !== taonet || hasAlias(real ?? "")) {
        this.#changed.delete(name);
        continue;
      }
      this.#changed.set(name, real);
      if (fallback !== undefined) this.#defaults.set(item, fallback);
    }
  }

  /**
   * @param {number} height
   * @param {Pick<Attempt, "transaction" | "real">[]} attempts in the block's order
   */
  endBlock(height, attempts) {
    const calls = attempts.map(({ transaction: { signer, call, tip = 0n, subject = "setup" }, real }) => ({
      about: `${subject}: ${labelOf(call)}`,
      signer: nameOf(signer),
      call: this.#schema.encodeCall(call).toHex(),
      tip: tip ? String(tip) : undefined,
      result: real.result,
    }));
    this.#blocks.push({ height, calls, values: {} });
    if (height % INTERVAL === 0) this.#addValues();
  }

  /** @param {string} file */
  write(file) {
    this.#addValues();
    const [words, defaults] = [this.#words, this.#defaults].map(Object.fromEntries);
    writeFileSync(
      file,
      `${JSON.stringify({ genesis: this.#genesis, words, defaults, blocks: this.#blocks }, null, "\t")}\n`,
    );
  }

  #addValues() {
    const sorted = [...this.#changed].sort(([left], [right]) => (left < right ? -1 : 1));
    Object.assign(this.#blocks[this.#blocks.length - 1].values, Object.fromEntries(sorted));
    this.#changed.clear();
  }

  /** Such as `AlphaV2 hot1 cold3 2`. */
  #nameOfKey(/** @type {string} */ item, /** @type {string} */ key) {
    const parts = this.#schema.partsOf(item, key);
    const upTo = (/** @type {number} */ count) => this.#schema.key(item, ...parts.slice(0, count));
    const words = parts.map((part, i) => this.#word(show(part), upTo(i + 1).slice(upTo(i).length)));
    return [this.#word(item, upTo(0)), ...words].join(" ");
  }

  /** One name may stand for other bytes in another item, which has another hasher. It then gets a mark. */
  #word(/** @type {string} */ name, /** @type {string} */ hex) {
    let word = name.replaceAll(" ", "");
    while (this.#words.getOrInsert(word, hex) !== hex) word += "'";
    return word;
  }
}
