// A chain of the real runtime that keeps the state after each block, and answers like an archive node.

import { toHex } from "../scale/bytes.js";
import { showTransaction } from "../show.js";

/** @import { Transaction } from "../extrinsic.js" */
/** @import { RealChain } from "../real/chain.js" */

const METHOD_NOT_FOUND = -32_601;

export class Archive {
  #chain;
  #metadata;
  /** @type {Map<number, string>} by height */
  #hashes = new Map();
  /** @type {Map<string, Map<string, Uint8Array>>} by the block's hash */
  #states = new Map();

  /** @param {RealChain} chain */
  constructor(chain) {
    this.#chain = chain;
    this.#metadata = toHex(chain.metadata());
  }

  get height() {
    return Number(this.#chain.get("System.Number"));
  }

  /** @param {Iterable<Transaction[]>} blocks in which every call must succeed */
  extend(blocks) {
    for (const transactions of blocks) this.#add(transactions);
  }

  #add(/** @type {Transaction[]} */ transactions) {
    const chain = this.#chain;
    chain.open();
    for (const transaction of transactions) {
      const { result } = chain.apply(transaction);
      if (result !== "Ok") throw new Error(`${result} in the runtime: ${showTransaction(transaction)}`);
    }
    chain.close();

    this.#hashes.set(this.height, chain.head);
    this.#states.set(chain.head, chain.storage.snapshot());
  }

  /** @param {string} message a request of JSON-RPC */
  answer(message) {
    const { id, method, params } = JSON.parse(message);
    const result = this.#result(method, params);
    const error = { code: METHOD_NOT_FOUND, message: "Method not found" };
    return JSON.stringify({ jsonrpc: "2.0", id, ...(result === undefined ? { error } : { result }) });
  }

  /**
   * @param {string} method
   * @param {any[]} params
   */
  #result(method, params) {
    switch (method) {
      case "chain_getFinalizedHead":
        return this.#chain.head;
      case "chain_getBlockHash":
        return this.#hashes.get(params[0]) ?? null;
      case "state_getRuntimeVersion":
        return { specVersion: this.#chain.identity.specVersion };
      case "state_getMetadata":
        return this.#metadata;
      case "state_queryStorageAt":
        return [this.#values(params[0], params[1])];
      default:
        return undefined;
    }
  }

  /**
   * @param {string[]} keys
   * @param {string} block its hash
   */
  #values(keys, block) {
    const state = this.#states.get(block);
    const changes = keys.map((key) => {
      const value = state?.get(key.slice(2));
      return [key, value ? toHex(value) : null];
    });
    return { block, changes };
  }
}
