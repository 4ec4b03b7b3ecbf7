// The live page and the reports in a real browser, on real networks. `scripts/test-page.sh` runs this file.
//
// The tests share one network, whose blocks are made manually. Each test waits for conditions, never for a time.

const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const http = require('node:http');
const os = require('node:os');
const { after, afterEach, before, describe, it } = require('node:test');
const axe = require('axe-core');
const { chromium } = require('playwright-core');

const home = fs.mkdtempSync(`${os.tmpdir()}/taonet-page-`);
const options = { env: { ...process.env, TAONET_HOME: home }, encoding: 'utf8', stdio: 'pipe' };
const taonet = (line, ...more) => execFileSync(process.env.TAONET, [...line.split(' '), ...more], options).trimEnd();
const json = line => JSON.parse(taonet(`--json ${line}`));
const HOSTILE = '</script><img src=x>';

let browser, page, url;
const errors = [];

const shows = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor({ state: 'attached' });
const button = name => page.getByRole('button', { name }).first();

/** Presses a button of the controls, and waits until the command beside it has succeeded. */
async function press(name) {
  const form = page.locator('#controls form', { has: page.getByRole('button', { name, disabled: false }) });
  const answer = page.waitForResponse('**/api/command');
  await form.getByRole('button').click();
  const { ok, text } = await (await answer).json();
  assert.ok(ok, text);
  await shows('#result', `$ taonet ${(await answer).request().postData()}`);
  await page.click('#result button');
}

/** Checks the text of the dialog, and closes it. */
async function explains(text) {
  await shows('#why[open] pre', text);
  await page.keyboard.press('Escape');
}

async function isReadable(width, colorScheme) {
  await page.setViewportSize({ width, height: 900 });
  await page.emulateMedia({ colorScheme });
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate(() => axe.run({ preload: false }));
  assert.deepEqual(violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`), []);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), 'nothing sticks out');
}

describe('the page', () => {
  before(async () => {
    url = json('up -d --subnets tour --bare --nodes 2 --blocks manual').page;
    const weights = { a: '3,4 --weights .75,.25', b: '3,4 --weights .75,.25', c: '3,7 --weights .5,.5' };
    for (const [name, row] of Object.entries(weights)) taonet(`weights set 1 -k //val-${name} --no-wait --uids ${row}`);
    taonet('subnets set-identity 1 --no-wait --name', HOSTILE);
    taonet('dev warp --epochs 2');
    browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--disable-gpu'] });
    page = await browser.newPage({ reducedMotion: 'reduce' });
    page.setDefaultTimeout(60_000);
    page.on('pageerror', error => errors.push(error));
    await page.goto(url);
  });

  afterEach(() => assert.deepEqual(errors.splice(0), []));

  after(async () => {
    await browser?.close();
    json('ls').forEach(network => taonet(`down ${network.id} --yes`));
    fs.rmSync(home, { recursive: true });
  });

  it('shows the numbers of the chain, and names as text', async () => {
    const { subnet, neurons } = json('query metagraph 1');
    await shows('#moment', `paid in block ${subnet.last_epoch_block}`);
    await shows('#height', new RegExp(`^${subnet.height}$`));
    await shows('#price', (subnet.pool.price / 1e9).toFixed(4));
    for (const [index, { emission }] of neurons.slice(3).entries()) {
      await shows(`#panel-miners button:nth-child(${index + 1})`, `m${index + 1}${(emission / 1e9).toFixed(4)}`);
    }
    await shows('#panel-validators button:nth-child(3)', `trust ${(neurons[2].validator_trust / 65535).toFixed(4)}`);
    await shows('#panel-subnets b', HOSTILE);
    assert.equal(await page.locator('img').count(), 0);
  });

  it('explains a neuron, a payment and a cell as the command does, also by keyboard', async () => {
    await button(/^m2/).click();
    await explains(taonet('explain epoch --uid 4'));
    await button(/^Owner/).click();
    await explains(taonet('explain epoch'));
    await page.focus('#panel-weights canvas');
    for (const key of 'Down Down Down Right Right Right Right'.split(' ')) await page.keyboard.press(`Arrow${key}`);
    await shows('#panel-weights .readout', 'val-c gives m5 0.5000, of which 0.0000 counts');
    await page.keyboard.press('Enter');
    await explains(taonet('explain epoch --uid 2'));
  });

  it('tells one epoch in five steps, at 360 and 2,560 pixels, dark and light', async () => {
    await button('Who earns').click();
    await isReadable(360, 'dark');
    for (const text of ['0.750 to m1 and 0.250 to m2', 'val-c has', 'val-c gave 0.500 to m5, and 0.000', '× 0.750']) {
      await shows('#story', text);
      await page.keyboard.press('Enter');
    }
    await button('rated it higher').click();
    await shows('#story .held', 'Yes');
    await isReadable(2560, 'light');
    await page.keyboard.press('Escape');
    await page.setViewportSize({ width: 1280, height: 900 });
  });

  it('mines, trades, sets a parameter, goes back, resumes and pauses', async () => {
    const { height } = json('query status');
    await press('Save');
    await shows('#mine code', 'taonet dev mine 1');
    await press('Mine a block');
    assert.equal(json('query status').height, height + 1);
    await press('Buy');
    await press('Sell');
    await page.fill('#value', '40000');
    await press('Set');
    await shows('#parameter-doc', 'now 40000');
    await press('Next epoch');
    for (const text of ['buys for 100.00 τ', 'sells for', 'kappa = 40000']) await shows('#events', text);
    await shows('#moment', `paid in block ${height + 20}`);
    await press('Go back');
    await shows('#moment', `paid in block ${height}`);
    await page.locator('#timeline').waitFor({ state: 'hidden' });
    await press('Resume');
    taonet(`query block ${height + 1} --wait`);
    await press('Pause');
    await shows('#pause', 'Resume');
  });

  it('shows governance and safe mode', async () => {
    const execute = line => [`${line} --no-wait`, 'dev mine 1'].forEach(command => taonet(command));
    execute('safe-mode enter');
    await shows('#problem', 'Safe mode: no value moves');
    await button('Governance').click();
    await explains(taonet('governance list'));
    execute('safe-mode leave');
  });

  it('darkens a cut link and a killed node', async () => {
    const stroke = link => link.evaluate(group => getComputedStyle(group.lastChild).stroke);
    const lit = await stroke(button('n0 to n1: open'));
    await button('n0 to n1: open').press('Enter');
    assert.notEqual(await stroke(button('n0 to n1: cut')), lit);
    await shows('#problem', '1 of 2 authorities reachable');
    await shows('#result', 'no quorum');
    await press('Heal links');
    await button('n1: running').click();
    await shows('#result', /net kill n1.*no quorum/s);
    await button('n1: stopped').click();
    await shows('#nodes .open');
  });

  it('is refused to the pages of strangers, even with the token', async context => {
    const site = http.createServer((_, response) => response.end('<html>')).listen(0, '127.0.0.1');
    context.after(() => site.close());
    await once(site, 'listening');
    const [stranger, { height }] = [await browser.newPage(), json('query status')];
    await stranger.goto(`http://127.0.0.1:${site.address().port}`);
    const outcome = await stranger.evaluate(async url => {
      const [server, token] = url.split('#');
      const request = { method: 'POST', body: 'dev mine 1', headers: { authorization: `Bearer ${token}` } };
      const frame = Object.assign(document.createElement('iframe'), { src: url });
      await new Promise(loaded => document.body.appendChild(frame).onload = loaded);
      await fetch(`${server}api/command`, { ...request, mode: 'no-cors' }).catch(() => {});
      return fetch(`${server}api/command`, request).then(() => 'answered', () => 'refused');
    }, url);
    assert.deepEqual([outcome, json('query status').height], ['refused', height]);
    assert.match(stranger.frames()[1].url(), /^chrome-error:/);
    await stranger.goto(url.split('#')[0]);
    await stranger.getByText('token is wrong or missing').waitFor();
    await stranger.close();
  });

  it('asks nothing while it is hidden', async () => {
    const requests = await page.evaluate(async () => {
      const [own, timer] = [poll, setTimeout];
      let count = 0;
      Object.defineProperty(document, 'hidden', { value: true, configurable: true });
      poll = setTimeout = async () => void count++;
      watch();
      [poll, setTimeout] = [own, timer];
      return count;
    });
    assert.equal(requests, 0);
  });

  it('does not grow', async () => {
    // The answers are repeated with higher blocks, many more of them than the page keeps.
    const sizes = await page.evaluate(async () => {
      const network = await api('network');
      const epoch = await api(`epoch?netuid=1&block=${network.subnets[0].last_epoch}`);
      const parameters = await api('parameters?netuid=1');
      api = async path => {
        const block = network.subnets[0].last_epoch = network.height += path === 'network' ? 20 : 0;
        const marks = [{ block, kind: 'buy', text: 'a trade' }];
        const blocks = { blocks: [{ height: block, transactions: 1 }], prices: [[block, 1]], marks };
        const answers = { network, parameters, blocks, epoch: { ...epoch, block, previous: 0 } };
        return structuredClone(answers[path.split('?')[0]]);
      };
      const size = async () => {
        for (let count = 0; count < 1000; count++) await poll();
        updates.forEach(update => update());
        return [document.querySelectorAll('*'), ...Object.values(state).filter(Array.isArray)].map(all => all.length);
      };
      return [await size(), await size()];
    });
    assert.deepEqual(sizes[0], sizes[1]);
  });

  it('opens reports from their index: the telling plot first, with losers, events and a slider', async () => {
    const text = fs.readFileSync(`${__dirname}/../scenarios/cabal-above-kappa.toml`, 'utf8');
    fs.writeFileSync(`${home}/cabal.toml`, text.replace(/^about = "+/m, `$&${HOSTILE}`));
    taonet('scenario run minority-partition', `${home}/cabal.toml`, '--report', `${home}/out`);
    await page.goto(`file://${home}/out/index.html`);
    await page.getByRole('link', { name: 'cabal-above-kappa' }).click();
    await shows('#about', HOSTILE);
    await shows('.first canvas[aria-label^="Incentive. Latest: crony 1, best 0"]');
    await button(/^best/).click();
    await explains(/UID \d: best/);
    await page.goBack();
    await page.getByRole('link', { name: 'minority-partition' }).click();
    await shows('.first h2', 'Height of each node');
    await shows('#events', 'links are cut');
    assert.equal(await page.locator('#nodes .open').count(), 6);
    await page.fill('#slider', '30');
    await shows('#nodes .alone', 'n0');
    assert.equal(await page.locator('#nodes .cut').count(), 3);
    await isReadable(360, 'light');
  });
});
