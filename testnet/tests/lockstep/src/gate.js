// On a small network, taonet raises the bar of the emission gate if a share overflows it (docs/spec/emission.md).
// The runtime does not. It gets the same bar here, so that the rest of that block step can be compared.

import { fromHex } from "./scale/bytes.js";

/** @import { RealChain } from "./real/chain.js" */

const BAR = "EmissionGateBar";
const RANK = "EmissionBarRank";

/** A share overflows the gate from about 1,060 times the bar. */
const OVERFLOW = 1_000n;

/**
 * Begins a block of the real runtime, with taonet's bar if taonet has had a reason to raise it.
 * @param {RealChain} chain
 * @param {Map<string, string>} state taonet's after its block step
 */
export function openWithBarOf(chain, state) {
  const { schema, storage } = chain;
  const stored = state.get(schema.key(BAR));
  const wanted = schema.value(BAR, stored === undefined ? undefined : fromHex(stored));
  if (wanted === chain.get(BAR)) return chain.open();

  const barAfter = (/** @type {() => void} */ open) =>
    storage.tentatively(() => {
      open();
      return chain.get(BAR);
    });
  const shareOf = (/** @type {number} */ rank) => barAfter(() => openWithRank(chain, rank));
  const own = barAfter(() => chain.open());
  if (wanted <= own || shareOf(1) < OVERFLOW * own) return chain.open();

  const ranks = storage.keys(schema.key("NetworksAdded")).map((_, index) => index + 1);
  const rank = ranks.find((rank) => shareOf(rank) === wanted);
  return rank ? openWithRank(chain, rank) : chain.open();
}

/**
 * Begins a block in which the runtime takes the share of this rank for its bar.
 * @param {RealChain} chain
 * @param {number} rank
 */
function openWithRank(chain, rank) {
  const before = chain.get(RANK);
  chain.set(RANK, [], rank);
  chain.set(BAR, [], 0);
  chain.open();
  chain.set(RANK, [], before);
}
