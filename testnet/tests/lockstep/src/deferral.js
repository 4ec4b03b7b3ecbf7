// The runtime defers a basket's dividends if a call has moved a price before it settles that basket. taonet settles
// them at once. This finds such calls, and says which amounts may then differ (exceptions.js).

import { hasAlias } from "./compare/aliases.js";
import { areEqual } from "./compare/values.js";
import { ROOT, text } from "./world.js";

/** @import { Difference } from "./exceptions.js" */
/** @import { Event } from "./outcome.js" */
/** @import { RealChain } from "./real/chain.js" */
/** @import { Value } from "./scale/codec.js" */

/**
 * @typedef {object} Deferral
 * @property {Set<string>} baskets the hotkeys whose dividends the call deferred, or from which it claimed
 * @property {Set<string>} claimants the coldkeys that it paid
 */

/** The items that a deferral can change. `followsFromDeferral` says for which keys. */
export const DEFERRED = {
  events: ["Basket(Deposited|Claimed|ClaimDustSkipped|HoldingConverted)", "RootClaimed"],
  storage: [
    "PendingBasketDeposits",
    "Basket(Shares|Rate|Claimed|DepositedTao|RedeemedTao)",
    "AlphaV2",
    "TotalHotkey(Alpha|SharesV2)",
    "TotalAlphaStaked",
    "Subnet(TAO|AlphaIn|AlphaOut|Volume|RootSellTao|ProtocolFlow)",
    "FlowUnmatured",
    "System\\.Account",
  ],
};

/** The coldkey whose stakes are the baskets' holdings. */
const ESCROW = text("modlsubtensrbeta/esc").padEnd(66, "0");

/**
 * What a call has deferred in the real runtime, if anything.
 * @param {RealChain} chain
 * @param {Set<string>} written the keys that the call wrote there
 * @param {Event[]} events of the call, on both chains
 * @returns {Deferral | undefined}
 */
export function deferralOf({ schema }, written, events) {
  const rates = [...written].filter((key) => key.startsWith(schema.key("DeferredBasketRates")));
  if (!rates.length) return undefined;

  const deferred = rates.map((key) => schema.partsOf("DeferredBasketRates", key)[0]);
  const claims = events.filter(({ name }) => name === "BasketClaimed").map(({ data }) => data);
  return {
    baskets: new Set([...deferred, ...claims.map(({ hotkey }) => hotkey)]),
    claimants: new Set(claims.map(({ coldkey }) => coldkey)),
  };
}

/**
 * Removes the runtime's records of deferred dividends. It has taken taonet's baskets, in which they are settled.
 * @param {RealChain} chain
 */
export function forgetDeferrals({ schema, storage }) {
  const items = [...schema.items.keys()].filter((name) => name.startsWith("DeferredBasket"));
  for (const key of items.flatMap((name) => storage.keys(schema.key(name)))) storage.set(key, undefined);
}

/**
 * Whether a deferral can have caused a difference.
 * @param {Difference} difference
 */
export function followsFromDeferral({ deferral, stored, real, taonet }) {
  if (!deferral) return false;
  const { baskets, claimants } = deferral;

  if (!stored) {
    const ofOthers = (/** @type {Value[]} */ events) =>
      events.filter(({ hotkey, coldkey }) => !(hotkey ? baskets.has(hotkey) : claimants.has(coldkey)));
    return areEqual(ofOthers(real), ofOthers(taonet));
  }

  const { item, parts } = stored;
  if (item === "AlphaV2") {
    const [hotkey, coldkey, netuid] = parts;
    return baskets.has(hotkey) && (coldkey === ESCROW || (claimants.has(coldkey) && Number(netuid) === ROOT));
  }
  if (/Basket|^TotalHotkey/.test(item)) return baskets.has(parts[0]);
  if (item === "TotalAlphaStaked" && Number(parts[0]) !== ROOT) return true;

  // Only a claim sells a basket's alpha. That moves TAO between the accounts of subnets, and nobody else's.
  return claimants.size > 0 && (item !== "System.Account" || hasAlias(parts[0]));
}
