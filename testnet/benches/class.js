// Measures a class that opens the live page late: each client requests what `history.js` does, while one more page
// stays live. `make bench WHAT=page` runs this file.

const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const os = require('node:os');
const { setTimeout: sleep } = require('node:timers/promises');

const home = fs.mkdtempSync(`${os.tmpdir()}/taonet-class-`);
const options = { env: { ...process.env, TAONET_HOME: home }, encoding: 'utf8', stdio: 'pipe' };
const taonet = line => JSON.parse(execFileSync(process.env.TAONET, ['--json', ...line.split(' ')], options));

const PAGES = Number(process.env.PAGES ?? 30);
const [POLL_MS, BLOCKS_PER_REQUEST, HISTORY_BLOCKS, HISTORY_EPOCHS] = [500, 240, 3600, 180];

/** @typedef {(path: string) => Promise<object>} Get */

/** @type {(url: string) => Get} */
const clientOf = url => async path => {
  const [server, token] = url.split('#');
  const response = await fetch(`${server}api/${path}`, { headers: { authorization: `Bearer ${token}` } });
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return response.json();
};

/**
 * Polls as a page does, until `isDone()`.
 * @param {Get} get
 * @param {() => boolean} isDone
 * @returns {Promise<number[]>} The milliseconds of each request for new blocks.
 */
async function stayLive(get, isDone) {
  const times = [];
  while (!isDone()) {
    const { height } = await get('network');
    const start = performance.now();
    await get(`blocks?netuid=1&from=${height - 1}&to=${height}`);
    times.push(performance.now() - start);
    await sleep(POLL_MS);
  }
  return times;
}

/** @param {Get} get */
async function readPast(get) {
  const { height, subnets } = await get('network');
  const earliest = height - HISTORY_BLOCKS + 1;

  const readBlocks = async () => {
    for (let [from, to] = [height - BLOCKS_PER_REQUEST + 1, height]; to >= earliest;) {
      await get(`blocks?netuid=1&from=${from}&to=${to}`);
      to = from - 1;
      from = Math.max(earliest, to - (to - 1) % BLOCKS_PER_REQUEST);
    }
  };
  const readEpochs = async () => {
    for (let [block, count] = [subnets[0].last_epoch, 0]; count < HISTORY_EPOCHS; count++) {
      block = (await get(`epoch?netuid=1&block=${block}`)).previous;
    }
  };
  await Promise.all([readBlocks(), readEpochs()]);
}

async function measure() {
  const get = clientOf(taonet('up -d --preset demo --sdk-port 0').page);
  taonet('dev mine 4000');

  let isDone = false;
  const start = performance.now();
  const polls = Promise.all(Array.from({ length: PAGES + 1 }, () => stayLive(get, () => isDone)));
  await Promise.all(Array.from({ length: PAGES }, () => readPast(get)));
  const seconds = (performance.now() - start) / 1000;
  isDone = true;

  const times = (await polls).flat().sort((a, b) => a - b);
  const percentile = share => times[Math.floor(times.length * share)].toFixed(0);
  console.log(`| ${PAGES} pages load their past | ${seconds.toFixed(1)} s |`);
  console.log(`| a live request meanwhile: median, 90th percentile | ${percentile(.5)} ms, ${percentile(.9)} ms |`);
}

measure().finally(() => {
  taonet('ls').forEach(network => taonet(`down ${network.id} --yes`));
  fs.rmSync(home, { recursive: true });
});
