// Fills each list that has a limit, and then makes the calls that would add to it, or replace an entry.
//
// Full lists make every block slower, so this subject is not drawn. It follows the random blocks, on the state that
// they have left. Each list has a script with keys of its own, and the scripts run side by side.

import { ALICE, account } from "../accounts.js";
import { seal } from "../beacon.js";
import { by, sudo } from "../extrinsic.js";
import { integer, toHex } from "../scale/bytes.js";
import { blake256 } from "../scale/hashes.js";
import { call } from "../scale/schema.js";
import { ROOT, TAO, U64_MAX, text } from "../world.js";
import { VERSION } from "./timelocks.js";

/** @import { Transaction } from "../extrinsic.js" */
/** @import { Call } from "../scale/schema.js" */
/** @import { World } from "../world.js" */

/** @typedef {Generator<Transaction[]>} Script gives the calls of one block after another */

/** The runtime's limits. */
const MAX = {
  hotkeys: 256,
  hotkeysFromOthers: 128,
  parents: 100,
  children: 5,
  collateral: 32,
  proxies: 20,
  announcements: 75,
  commits: 10,
  revealed: 10,
};

/** Neither of these subnets is ever dissolved. Epochs of the fast one let children take effect. */
const SLOW = 2;
const FAST = 3;
const FAST_TEMPO = 3;

const COLDKEYS =
  "collector receiver giver parent0 parent1 parent2 miner principal delegate validator newcomer";

/** @type {<T>(length: number, make: (index: number) => T) => T[]} */
const times = (length, make) => Array.from({ length }, (_, index) => make(index));

/** @type {(signer: string, calls: Call[]) => Transaction} each of the calls may fail */
const batch = (signer, calls) => by(signer, "Utility.force_batch", calls);

/** @type {(hotkeys: string[]) => Call[]} */
const associating = (hotkeys) => hotkeys.map((hotkey) => call("try_associate_hotkey", hotkey));

/** @type {(name: string, count: number) => string[]} */
const accounts = (name, count) => times(count, (index) => account(`${name}-${index}`));

/** @type {(name: string, ...args: any[]) => Call} */
const set = (name, ...args) => call(`AdminUtils.sudo_set_${name}`, ...args);

/** @type {(world: World, calls: Transaction[]) => Transaction[][]} one call in each block, in a random order */
const oneByOne = ({ random }, calls) => random.shuffled(calls).map((one) => [one]);

/**
 * Pays the scripts' keys, undoes what the random calls may have put in the way, and makes root and the list of subnets
 * full.
 * @param {World} world
 */
function preparations(world) {
  const payees = [...COLDKEYS.split(" "), "committer", "publisher"].map(account);
  const ofSubnet = (/** @type {number} */ netuid) => [
    set("network_registration_allowed", netuid, true),
    set("toggle_transfer", netuid, true),
    set("max_allowed_uids", netuid, 32),
    set("max_registrations_per_block", netuid, 10),
    set("min_allowed_weights", netuid, 1),
  ];
  return {
    payments: payees.map((payee) => call("Balances.transfer_keep_alive", payee, 3_000n * TAO)),
    settings: [
      set("admin_freeze_window", 0),
      set("stake_threshold", 0),
      set("subnet_limit", world.keys("NetworksAdded").length - 1),
      call("Commitments.set_max_space", 10_000),
      set("immunity_period", ROOT, 3),
      set("min_allowed_uids", ROOT, 2),
      set("max_allowed_uids", ROOT, world.neurons(ROOT).length),
      ...[SLOW, FAST].flatMap(ofSubnet),
      set("tempo", FAST, FAST_TEMPO),
      set("tempo", SLOW, 20),
      set("weights_set_rate_limit", SLOW, 0),
      set("commit_reveal_weights_enabled", SLOW, true),
    ],
  };
}

/**
 * A newcomer replaces the weakest member only with at least the same stake.
 * @param {World} world
 * @returns {Script}
 */
function* rootMembers(world) {
  const [coldkey, hotkey] = ["newcomer", "newcomer-hot"].map(account);
  const register = by(coldkey, "root_register", hotkey);
  const lacking = () => {
    const stakeOf = (/** @type {string} */ id) => BigInt(world.get("TotalHotkeyAlpha", id, ROOT));
    const [least] = world
      .neurons(ROOT)
      .map(stakeOf)
      .sort((a, b) => Number(a - b));
    return least > stakeOf(hotkey) ? least - stakeOf(hotkey) : TAO;
  };

  yield [register];
  yield [by(coldkey, "try_associate_hotkey", hotkey)];
  yield [by(ALICE, "add_stake", hotkey, ROOT, lacking() - 1n)];
  yield [register];
  yield [by(ALICE, "add_stake", hotkey, ROOT, lacking() + TAO)];
  yield [register];
  // The newcomer is still immune.
  yield [by(coldkey, "root_register", account("newcomer-next"))];
  // All subnets are immune, so none makes room.
  yield [by(coldkey, "register_network", hotkey)];
}

/**
 * A coldkey that uses as many hotkeys as it may.
 * @param {World} world
 * @returns {Script}
 */
function* ownHotkeys(world) {
  const coldkey = account("collector");
  const [neuron, idle, other, ...rest] = accounts("collected", MAX.hotkeys);
  const spare = accounts("uncollected", 6);
  const foreign = world.neurons(ROOT)[0];
  yield [batch(coldkey, [call("burned_register", FAST, neuron), ...associating([idle, other, ...rest])])];
  yield [
    batch(
      coldkey,
      [ROOT, SLOW, FAST].map((netuid) => call("add_stake", neuron, netuid, 10n * TAO)),
    ),
  ];

  yield* oneByOne(world, [
    by(coldkey, "try_associate_hotkey", spare[0]),
    by(coldkey, "burned_register", SLOW, spare[1]),
    by(coldkey, "add_stake", foreign, FAST, TAO),
    by(coldkey, "add_stake", other, FAST, TAO),
    by(coldkey, "move_stake", neuron, foreign, ROOT, ROOT, TAO),
    by(coldkey, "stake_into_basket", foreign, TAO),
    by(coldkey, "swap_hotkey", idle, spare[2], null),
  ]);
  // The old hotkey keeps its stake on other subnets, or on all.
  yield [by(coldkey, "swap_hotkey_v2", neuron, spare[3], FAST, world.random.chance(0.3))];
  yield [by(coldkey, "swap_hotkey", neuron, spare[4], null)];
  yield [by(coldkey, "swap_coldkey", spare[5])];
}

/**
 * A coldkey whose list other accounts can no longer extend.
 * @param {World} world
 * @returns {Script}
 */
function* hotkeysFromOthers(world) {
  const [receiver, giver] = ["receiver", "giver"].map(account);
  const [last, tooMany, successor] = accounts("given", 3);
  const owned = accounts("received", MAX.hotkeysFromOthers - 1);
  const stakes = [last, tooMany].flatMap((hotkey) =>
    [ROOT, FAST].map((netuid) => call("add_stake", hotkey, netuid, 50n * TAO)),
  );
  const give = (/** @type {string} */ hotkey, /** @type {number} */ netuid) =>
    by(
      giver,
      "transfer_stake",
      receiver,
      hotkey,
      netuid,
      netuid,
      world.get("TotalHotkeyAlpha", hotkey, netuid) / 4n,
    );

  yield [batch(receiver, associating(owned)), batch(giver, [...associating([last, tooMany]), ...stakes])];
  yield [give(last, ROOT)];
  yield* oneByOne(world, [
    give(last, FAST),
    give(tooMany, FAST),
    by(giver, "transfer_stake_and_hotkey", receiver, last, tooMany, ROOT, ROOT, TAO),
    by(giver, "transfer_stake_and_hotkey", receiver, last, owned[0], ROOT, ROOT, TAO),
  ]);
  yield [by(giver, "swap_hotkey", last, successor, world.random.pick([null, FAST]))];
  yield [by(receiver, "add_stake", tooMany, FAST, TAO)];
}

/**
 * More hotkeys ask for one child than it can have as parents.
 * @returns {Script}
 */
function* parentsAndChildren() {
  const coldkeys = times(3, (index) => account(`parent${index}`));
  const each = Math.ceil((MAX.parents + 1) / coldkeys.length);
  const hotkeys = times(coldkeys.length, (index) => accounts(`lender${index}`, each));
  const [child, ...others] = accounts("child", MAX.children + 1);
  const lend = (/** @type {string} */ hotkey, /** @type {string[]} */ children) =>
    call(
      "set_children",
      hotkey,
      FAST,
      children.map((one) => [U64_MAX / 10n, one]),
    );

  yield coldkeys.map((coldkey, index) => batch(coldkey, associating(hotkeys[index])));
  yield [batch(coldkeys[0], [...associating([child]), lend(hotkeys[0][0], [child, ...others])])];
  yield coldkeys.map((coldkey, index) => {
    const [first, ...rest] = hotkeys[index];
    return batch(coldkey, [
      lend(first, [child, ...others.slice(1)]),
      ...rest.map((one) => lend(one, [child])),
    ]);
  });
  for (let block = 0; block <= 2 * FAST_TEMPO; block++) yield [];
  yield [by(coldkeys[0], "swap_hotkey", child, account("child-next"), null)];
}

/**
 * A miner with as many entries of collateral as it may have on a subnet.
 * @param {World} world
 * @returns {Script}
 */
function* collateral(world) {
  const coldkey = account("miner");
  const [tooMany, ...hotkeys] = accounts("pledged", MAX.collateral + 1);
  const floor = (/** @type {string} */ hotkey) => call("set_min_collateral", FAST, hotkey, TAO);

  yield [batch(coldkey, [...associating([tooMany, ...hotkeys]), ...hotkeys.map(floor)])];
  yield* oneByOne(world, [
    by(coldkey, "set_min_collateral", FAST, tooMany, TAO),
    by(coldkey, "add_collateral", FAST, tooMany, TAO, U64_MAX),
    by(coldkey, "add_collateral", FAST, hotkeys[0], TAO, U64_MAX),
    by(coldkey, "burned_register", FAST, tooMany),
    by(coldkey, "swap_hotkey", hotkeys[1], account("pledged-next"), world.random.pick([null, FAST])),
  ]);
  yield [by(coldkey, "set_min_collateral", FAST, hotkeys[2], 0)];
  yield [by(coldkey, "set_min_collateral", FAST, tooMany, TAO)];
}

/**
 * An account's proxies, and the announcements of one of them.
 * @returns {Script}
 */
function* proxies() {
  const [real, delegate] = ["principal", "delegate"].map(account);
  const [tooMany, ...others] = accounts("proxy", MAX.proxies);
  const add = (/** @type {string} */ proxy) => call("Proxy.add_proxy", proxy, "Any", 1);
  const hash = (/** @type {number} */ index) => toHex(blake256(integer(index, 1)));
  const announce = (/** @type {number} */ index) => call("Proxy.announce", real, hash(index));

  yield [batch(real, [delegate, ...others].map(add))];
  yield [{ signer: real, call: add(tooMany) }, batch(delegate, times(MAX.announcements, announce))];
  yield [{ signer: delegate, call: announce(MAX.announcements) }];
  yield [by(real, "Proxy.reject_announcement", delegate, hash(0))];
  yield [by(delegate, "Proxy.remove_announcement", real, hash(1))];
  yield [by(real, "Proxy.remove_proxy", others[0], "Any", 1), batch(delegate, times(3, announce))];
  yield [{ signer: real, call: add(tooMany) }];
}

/**
 * A validator's unrevealed commits, by hash and by timelock.
 * @param {World} world
 * @returns {Script}
 */
function* commits(world) {
  const [coldkey, hotkey] = ["validator", "committer"].map(account);
  const byHash = call("commit_weights", SLOW, text("h".repeat(32)));
  const never = Number(world.get("System.Number")) + 1_000;
  const byTimelock = call("commit_timelocked_weights", SLOW, toHex(seal(Uint8Array.of(0))), never, VERSION);

  yield [by(coldkey, "burned_register", SLOW, hotkey)];
  for (const commit of [byHash, byTimelock]) {
    yield [
      batch(
        hotkey,
        times(MAX.commits, () => commit),
      ),
    ];
    yield [{ signer: hotkey, call: commit }];
  }
}

/**
 * More timelocked commitments are revealed than a hotkey keeps.
 * @param {World} world
 * @returns {Script}
 */
function* revealedCommitments(world) {
  const hotkey = account("publisher");
  const fieldsAtOnce = 3;
  const field = (/** @type {number} */ index) => ({
    TimelockEncrypted: {
      encrypted: toHex(seal(Uint8Array.of(index))),
      reveal_round: world.get("System.Number") + 2n,
    },
  });

  yield [by(hotkey, "burned_register", SLOW, hotkey)];
  for (let count = 0; count <= MAX.revealed; count += fieldsAtOnce) {
    const fields = times(fieldsAtOnce, (index) => field(count + index));
    yield [by(hotkey, "Commitments.set_commitment", SLOW, fields)];
  }
  yield [];
}

const SCRIPTS = [
  rootMembers,
  ownHotkeys,
  hotkeysFromOthers,
  parentsAndChildren,
  collateral,
  proxies,
  commits,
  revealedCommitments,
];

/**
 * Gives the calls of one block after another.
 * @param {World} world
 * @returns {Script}
 */
export function* fillLimits(world) {
  const { payments, settings } = preparations(world);
  yield [by(ALICE, "Utility.batch_all", payments)];
  yield [sudo("Utility.force_batch", settings)];

  const scripts = SCRIPTS.map((script) => script(world));
  for (;;) {
    const steps = scripts.map((script) => script.next()).filter(({ done }) => !done);
    if (!steps.length) return;
    yield steps.flatMap(({ value }) => value);
  }
}
