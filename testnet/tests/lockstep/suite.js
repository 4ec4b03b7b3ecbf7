// `make test SUITE=lockstep`: runs `lockstep` for many seeds, checks that it notices planted differences, and
// checks forks of the real runtime.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { parseArgs } from "node:util";
import { exitWith } from "./src/exit.js";
import { checkForks } from "./src/fork/checks.js";
import { Executor } from "./src/real/executor.js";
import { asText, totalsAsText } from "./src/report.js";
import { SUBJECTS } from "./src/subjects/index.js";

/** @import { Summary } from "./src/report.js" */

/** @typedef {(...args: string[]) => Promise<Summary>} Runner */

const MAX_SEEDS = 10_000;

/** Each changes one value in the real runtime alone. An item must then differ while the network is set up. */
const PLANTS = [
  {
    what: "an emission",
    override: "TaoWeight=3320000000000000000",
    item: "storage PendingValidatorEmission",
  },
  { what: "a stake", override: "Swap.FeeRate[2]=34", item: "storage TotalHotkeyAlpha" },
  {
    what: "a basket",
    override: "RootClaimableThreshold[0]=4294967296000000000000",
    item: "storage BasketShares",
  },
  { what: "a verdict", override: "NetworkRegistrationAllowed[2]=false", item: "result of burned_register" },
];
const ONLY_SETUP = ["--subjects", "transfers", "--blocks", "0"];

const VECTORS = join(import.meta.dirname, "../../../vectors/lockstep");
const RECORDED_SEEDS = [1, 2, 3];
// The vectors have no events and no runtime APIs. Full lists would make them too large.
const RECORDED_OPTIONS = [
  ...["--blocks", "36", "--calls", "4"],
  ...["--subjects", Object.keys(SUBJECTS).join()],
  ...["--items", "^(storage|result) "],
];

/** @param {string} range such as `0..20`, which ends before 20, or one number */
function seedsOf(range) {
  const [, first, end] = range.match(/^(\d{1,9})(?:\.\.(\d{1,9}))?$/) ?? [];
  const length = end === undefined ? 1 : Number(end) - Number(first);
  if (first === undefined || length < 1 || length > MAX_SEEDS) {
    throw new Error(
      `SEEDS must be one number, or a range of 1 to ${MAX_SEEDS} seeds such as 0..20, not ${range}`,
    );
  }
  return Array.from({ length }, (_, i) => Number(first) + i);
}

/** @type {Runner} */
async function lockstep(...args) {
  const command = [join(import.meta.dirname, "lockstep"), "--json", ...args];
  const child = spawn(process.execPath, command, { stdio: ["ignore", "pipe", "inherit"] });
  const [output, [code]] = await Promise.all([text(child.stdout), once(child, "close")]);
  if ((code !== 0 && code !== 1) || !output) throw new Error(`a run did not finish: ${args.join(" ")}`);
  const summary = JSON.parse(output);
  if (code !== Math.min(summary.differing, 1))
    throw new Error(`a run has the wrong exit code: ${args.join(" ")}`);
  return summary;
}

/**
 * Works on as many jobs at a time as there are cores. After an error, it starts no more.
 * @template Job, Result
 * @param {Job[]} jobs
 * @param {(job: Job) => Promise<Result>} work
 */
async function onAllCores(jobs, work) {
  const waiting = [...jobs];
  /** @type {Result[]} */
  const results = [];
  const worker = async () => {
    try {
      for (let job; (job = waiting.shift()) !== undefined;) results.push(await work(job));
    } finally {
      waiting.length = 0;
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() }, worker));
  return results;
}

/** @param {Runner} run */
async function checkPlants(run) {
  await onAllCores(PLANTS, async ({ what, override, item }) => {
    const { items } = await run(...ONLY_SETUP, "--override", override);
    if (!items.some((one) => one.item === item && one.different)) {
      throw new Error(`a planted difference in ${what} went unnoticed: ${item} is equal with ${override}`);
    }
    console.error(`lockstep: a planted difference in ${what} makes a run fail`);
  });
}

/**
 * @param {number[]} seeds
 * @param {(seed: string) => Promise<Summary>} run
 */
async function compare(seeds, run) {
  let done = 0;
  return onAllCores(seeds, async (seed) => {
    const summary = await run(String(seed));
    const verdict = summary.differing ? `${summary.differing} ITEMS DIFFER` : "equal";
    const size = `${summary.settings}, ${summary.calls} calls, ${summary.epochs} epochs`;
    console.error(`lockstep: seed ${seed} (${size}): ${verdict}; ${++done} of ${seeds.length} done`);
    if (summary.differing) console.log(`Seed ${seed}:\n\n${asText(summary)}\n`);
    return summary;
  });
}

/** @param {Runner} run */
async function record(run) {
  const fileOf = (/** @type {number | string} */ seed) => join(VECTORS, `seed-${seed}.json`);
  const summaries = await compare(RECORDED_SEEDS, (seed) =>
    run("--seed", seed, ...RECORDED_OPTIONS, "--record", fileOf(seed)),
  );
  if (summaries.some(({ differing }) => differing)) return summaries;

  const recorded = RECORDED_SEEDS.map((seed) => readFileSync(fileOf(seed), "utf8")).join();
  const missing = Object.keys(SUBJECTS).filter((subject) => !recorded.includes(`"about": "${subject}:`));
  if (missing.length)
    throw new Error(`the vectors have no call of ${missing.join(", ")}; record more blocks`);
  return summaries;
}

await exitWith(async () => {
  // What follows `--` goes to each run.
  const { values, positionals: extra } = parseArgs({
    allowPositionals: true,
    options: {
      runtime: { type: "string", default: "" },
      taonet: { type: "string", default: "" },
      seeds: { type: "string", default: "0..20" },
      record: { type: "boolean", default: false },
      "forks-only": { type: "boolean", default: false },
    },
  });
  const seeds = seedsOf(values.seeds);
  // A wrong file is reported once, and not by every run.
  const executor = Executor.ofFile(values.runtime);
  /** @type {Runner} */
  const run = (...args) =>
    lockstep("--runtime", values.runtime, "--taonet", values.taonet, ...args, ...extra);

  if (values["forks-only"]) {
    await checkForks(executor, values.taonet);
    return 0;
  }
  if (!values.record && !extra.length) {
    await checkForks(executor, values.taonet);
    await checkPlants(run);
  }
  const summaries = await (values.record ? record(run) : compare(seeds, (seed) => run("--seed", seed)));
  console.log(totalsAsText(summaries));
  return summaries.some(({ differing }) => differing) ? 1 : 0;
});
