// Measures the live page in a headless Chromium without a graphics card; `make bench-page` runs this file.
//
// Each network runs first without a page and then with one, so that the two times between blocks can be compared.

const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const os = require('node:os');
const { chromium } = require('playwright-core');

const home = fs.mkdtempSync(`${os.tmpdir()}/taonet-page-`);
const options = { env: { ...process.env, TAONET_HOME: home }, encoding: 'utf8', stdio: 'pipe', maxBuffer: 1e9 };
const taonet = line => JSON.parse(execFileSync(process.env.TAONET, ['--json', ...line.split(' ')], options));
const times = (count, make) => Array.from({ length: count }, (_, index) => make(index));
const print = (what, figure) => console.log(`| ${what} | ${figure} |`);

const [VALIDATORS, MINERS, SUBNETS, TEMPO] = [64, 192, 128, 20];
const POLLS = Number(process.env.POLLS ?? 400);

function startLargeNetwork() {
  fs.writeFileSync(`${home}/large.toml`, `network.authorities = 1
    [[subnet]]
    name = "tour"
    tempo = ${TEMPO}
    validators = [${times(VALIDATORS, index => `{ name = "v${index}", stake = "${5000 + index * 50}" }`)}]
    miners = [${times(MINERS, index => `{ name = "m${index}" }`)}]
    ${times(SUBNETS - 1, index => `[[subnet]]\nname = "s${index}"\ntempo = 360\nowner = "bob"`).join('\n')}`);
  const started = taonet(`up -d --bare --blocks manual --setup ${home}/large.toml`);
  const uids = times(MINERS, miner => VALIDATORS + miner);
  for (let validator = 0; validator < VALIDATORS; validator++) {
    const weights = uids.map(uid => (uid * 37 % MINERS + 1) * (40 + uid * validator % 11));
    taonet(`weights set 1 -k //v${validator}//hot --no-wait --uids ${uids} --weights ${weights}`);
  }
  taonet('dev warp --epochs 6');
  taonet('dev blocks interval');
  return started;
}

/** The mean time between the blocks of one epoch. */
function blockTime() {
  const first = taonet('query status').height + 2;
  const [start, end] = [first, first + TEMPO].map(block => taonet(`query block ${block} --wait`) && performance.now());
  return `${((end - start) / TEMPO).toFixed(0)} ms`;
}

async function open(browser, name, url) {
  const without = blockTime();
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  await page.goto(url);
  await page.waitForSelector('#panel-miners button');
  await page.$$eval('.group', groups => groups.forEach(group => group.open = true));
  print(`${name}: a block without and with an open page`, `${without}, ${blockTime()}`);
  return page;
}

/** Runs in the page. */
async function frames([activity, seconds]) {
  const stamps = [await new Promise(requestAnimationFrame)];
  while (stamps.at(-1) - stamps[0] < seconds * 1000) {
    if (activity === 'scrolling') scrollTo(0, stamps.length * 5 % 500);
    if (activity === 'moving the slider') choose({ cursor: state.epochs[0].block + stamps.length % 100 });
    stamps.push(await new Promise(requestAnimationFrame));
  }
  const gaps = stamps.slice(1).map((stamp, index) => stamp - stamps[index]);
  return `${(1000 * gaps.length / sum(gaps)).toFixed(1)} frames a second, the longest ${largest(gaps).toFixed(0)} ms`;
}

async function serverMemory({ page: url, network }) {
  const pid = execFileSync('pgrep', ['-f', `${network.id} page --serve`], options).trim();
  const [server, token] = url.split('#');
  const get = async path =>
    (await fetch(`${server}api/${path}`, { headers: { authorization: `Bearer ${token}` } })).json();
  const memory = () => fs.readFileSync(`/proc/${pid}/status`, 'utf8').match(/RssAnon:\s+(.*)/)[1];
  const sizes = [];
  for (let poll = 1; poll <= POLLS; poll++) {
    const { height, subnets } = await get('network');
    await get(`blocks?netuid=1&from=${height - 1}&to=${height}`);
    if (poll % 10 === 0) await get(`epoch?netuid=1&block=${subnets[0].last_epoch}`);
    if (poll % (POLLS >> 2) === 0) sizes.push(memory());
  }
  print(`the server's own memory after each quarter of ${POLLS} polls`, sizes.join(', '));
}

chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--disable-gpu'] }).then(async browser => {
  const stop = () => taonet('ls').forEach(network => taonet(`down ${network.id} --yes`));
  process.on('exit', () => {
    stop();
    fs.rmSync(home, { recursive: true });
  });
  console.log('| what | figure |\n|---|---|');
  const usual = taonet('up -d');
  await (await open(browser, 'the default network', usual.page)).close();
  await serverMemory(usual);
  stop();
  const page = await open(browser, `${VALIDATORS + MINERS} neurons, ${SUBNETS} subnets`, startLargeNetwork().page);
  for (const run of [['watching', 5], ['scrolling', 2], ['moving the slider', 3]]) {
    print(run[0], await page.evaluate(frames, run));
  }
  await browser.close();
});
