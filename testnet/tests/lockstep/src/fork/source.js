// The network that is forked. Only the real runtime has built it: none of its state comes from taonet.

import { ALICE, account } from "../accounts.js";
import { by, sudo } from "../extrinsic.js";
import { Random } from "../random.js";
import { RealChain } from "../real/chain.js";
import { call } from "../scale/schema.js";
import { settingsOf } from "../settings.js";
import { TEMPO, quickening, setup } from "../setup.js";
import { ROOT, TAO, U16_MAX, U64_MAX, World } from "../world.js";
import { Archive } from "./archive.js";

/** @import { Transaction } from "../extrinsic.js" */
/** @import { Executor } from "../real/executor.js" */
/** @import { Call } from "../scale/schema.js" */

/** This subnet has a changed split, two mechanisms and child keys. */
export const BUSY = 2;
/** Its split burns one part, and gives another to Gamma. */
export const WITH_GAMMA = 3;
/** It is created last, when the other pools have partly matured. */
export const YOUNG = 6;

const FIRST_HEIGHT = 9_000_000;
const BLOCKS_OF_A_WEEK = 50_400;
const ISSUANCE = 11_000_000n * TAO;

/** With these, five subnets have pools of a usual depth, and some are on each side of the gate's bar. */
const FEW_SUBNETS = { NetworkMinLockCost: 1_000n * TAO, EmissionBarRank: 3 };

/** Blocks without calls, enough for an epoch of every subnet. */
export const AN_EPOCH = Array.from({ length: TEMPO + 4 }, () => []);

/** @type {(tenBillionths: bigint) => bigint} of a split. Round parts would hide a wrong rounding. */
const part = (tenBillionths) => (U64_MAX * tenBillionths) / 10n ** 10n;

/** @type {(...calls: Call[]) => Transaction} */
const asRoot = (...calls) => sudo("Utility.batch_all", calls);

/** @param {Executor} executor */
export function buildSource(executor) {
  const chain = new RealChain(executor, account("author"));
  const settings = [...settingsOf("mainnet", chain), ...Object.entries(FEW_SUBNETS)];
  for (const [item, value] of settings) chain.set(item, [], value);
  completeGenesis(chain);

  const archive = new Archive(chain);
  const world = new World(chain, new Random(1), () => true);
  archive.extend(setup(world));
  chain.set("System.Number", [], archive.height + BLOCKS_OF_A_WEEK);
  archive.extend(diversify(world));
  return archive;
}

/**
 * The runtime's own genesis has no sudo key, a closed root, and no TAO, not even in subnet 1's account.
 * @param {RealChain} chain
 */
function completeGenesis(chain) {
  const empty = chain.get("System.Account", ALICE);
  const endow = (/** @type {string} */ id, /** @type {bigint} */ free) =>
    chain.set("System.Account", [id], { ...empty, providers: 1n, data: { ...empty.data, free } });
  const inPool = chain.get("SubnetTAO", 1);
  endow(chain.api("SubnetInfoRuntimeApi_get_subnet_account_id", [1]), inPool);
  endow(ALICE, ISSUANCE - inPool);
  for (const item of ["TotalIssuance", "Balances.TotalIssuance"]) chain.set(item, [], ISSUANCE);

  chain.set("Sudo.Key", [], ALICE);
  chain.set("SubtokenEnabled", [ROOT], true);
  chain.set("System.Number", [], FIRST_HEIGHT);
}

/**
 * Gives the calls of one block after another, which make the subnets differ.
 * @param {World} world
 * @returns {Generator<Transaction[]>}
 */
function* diversify(world) {
  const ownerOf = (/** @type {string} */ hotkey) => world.get("Owner", hotkey);
  const [first, second, third, fourth, ...miners] = world.neurons(BUSY).slice(1);
  const validators = [first, second, third, fourth];
  const founder = ownerOf(miners[0]);

  yield [sudo("AdminUtils.sudo_set_admin_freeze_window", 0), by(founder, "register_network", miners[0])];
  yield [asRoot(...quickening(YOUNG)), by(founder, "start_call", YOUNG)];
  for (const hotkey of [...validators, miners[1], miners[2]]) {
    yield [by(ownerOf(hotkey), "burned_register", YOUNG, hotkey)];
  }
  yield validators.map((hotkey) => by(ownerOf(hotkey), "add_stake", hotkey, YOUNG, 300n * TAO));

  const gamma = [{ Gamma: BUSY }, part(500_000_004n)];
  yield [
    asRoot(
      call("AdminUtils.sudo_set_max_allowed_uids", BUSY, 64),
      call("AdminUtils.sudo_set_mechanism_count", BUSY, 2),
      call("AdminUtils.sudo_set_mechanism_emission_split", BUSY, [45_000, U16_MAX - 45_000]),
      call("AdminUtils.sudo_set_subnet_gamma_enabled", BUSY, true),
      call("AdminUtils.sudo_set_subnet_gamma_emission_whitelisted", BUSY, true),
      setSplit(BUSY, part(712_345_675n), part(298_765_434n), []),
      setSplit(WITH_GAMMA, part(300_000_004n), 0n, [gamma]),
    ),
  ];

  const children = [
    [U64_MAX / 3n, second],
    [U64_MAX / 7n, third],
  ];
  yield [
    by(ownerOf(first), "set_children", first, BUSY, children),
    by(ownerOf(fourth), "set_children", fourth, BUSY, [[U64_MAX / 2n, second]]),
    by(ownerOf(second), "set_childkey_take", second, BUSY, 7_000),
  ];

  for (let round = 0; round < 3; round++) {
    yield* AN_EPOCH;
    yield vote(world, BUSY, 0, validators);
    yield vote(world, BUSY, 1, validators);
    yield vote(world, WITH_GAMMA, 0, validators);
    yield vote(world, YOUNG, 0, validators);
  }
  yield* AN_EPOCH;

  const hasChildren = world.get("ParentKeys", second, BUSY).length === 2;
  if (!hasChildren) throw new Error(`the children on subnet ${BUSY} have not taken effect`);
}

/**
 * Root's call that sets a split. The miners get what is left.
 * @param {number} netuid
 * @param {bigint} burn
 * @param {bigint} recycle
 * @param {any[][]} gamma slots with their parts
 */
function setSplit(netuid, burn, recycle, gamma) {
  const paid = { Owner: part(1_200_000_000n), Validator: part(4_400_000_005n) };
  const slots = Object.entries({ Burn: burn, Recycle: recycle, ...paid });
  const miners = ["Miner", [...slots, ...gamma].reduce((rest, [, share]) => rest - share, U64_MAX)];
  return call("AdminUtils.sudo_set_subnet_emission_weights_v2", netuid, [...slots, miners, ...gamma]);
}

/**
 * Random weights for all neurons but the owner's.
 * @param {World} world
 * @param {number} netuid
 * @param {number} mechanism
 * @param {string[]} validators
 */
function vote(world, netuid, mechanism, validators) {
  const uids = [...world.neurons(netuid).keys()].slice(1);
  const weights = () => uids.map(() => world.random.between(1_000, 9_000));
  return validators.map((one) => by(one, "set_mechanism_weights", netuid, mechanism, uids, weights(), 0));
}
