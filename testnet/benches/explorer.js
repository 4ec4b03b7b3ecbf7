// Measures the explorer on an archive of 100,000 blocks; `make bench-page` runs this file.
//
// A time goes from the search, or from the click, until the view is complete in a headless Chromium.

const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const os = require('node:os');
const { chromium } = require('playwright-core');

const home = fs.mkdtempSync(`${os.tmpdir()}/taonet-explorer-`);
const options = { env: { ...process.env, TAONET_HOME: home }, encoding: 'utf8', stdio: 'pipe' };
const taonet = line => JSON.parse(execFileSync(process.env.TAONET, ['--json', ...line.split(' ')], options));

const BLOCKS = 100_000;

chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--disable-gpu'] }).then(async browser => {
  process.on('exit', () => {
    taonet('ls').forEach(network => taonet(`down ${network.id} --yes`));
    fs.rmSync(home, { recursive: true });
  });
  const url = taonet('up -d --nodes 1 --bare --archive --no-sync --blocks instant --sdk-port 0').page;
  const first = taonet('wallet transfer -k //Eve --to //zoe --amount 1');
  taonet(`dev mine ${BLOCKS}`);
  const page = await browser.newPage();
  await page.goto(`${url}/subnets`);
  await page.waitForSelector('#view td');

  let began;
  const took = async (what, text) => {
    await page.locator('#explorer', { hasText: text }).waitFor();
    console.log(`| ${what} | ${(performance.now() - began).toFixed(0)} ms |`);
  };
  const search = async text => {
    await page.fill('#search input', text);
    began = performance.now();
    await page.keyboard.press('Enter');
  };
  console.log('| what | time |\n|---|---|');
  for (const [what, text, shown] of [
    ['a new block with an epoch', String(BLOCKS), 'Block 100,000'],
    ['an old block with an epoch', '20', 'Block 20'],
    ['the first transaction, by its hash', first.id, 'Transaction: transfer'],
    ['a subnet', 'tour', 'Subnet 1 tour'],
    ['an account’s balance and stakes', 'eve', 'Account //Eve'],
  ]) {
    await search(text);
    await took(what, shown);
  }
  await took('its calls, in the node’s first search of all blocks', 'The history starts');
  await search('zoe');
  await took('another account with its calls', 'None. The history starts');
  began = performance.now();
  await page.getByRole('link', { name: 'Blocks' }).click();
  await took('the list of blocks', 'Older blocks');
  await browser.close();
});
