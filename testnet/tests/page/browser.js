// The live page and the reports in a real browser, on real networks. `scripts/test/page.sh` runs this file.
//
// The tests share one network, whose blocks are made manually, so their order matters.
// Each test waits for conditions, never for a time.

const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const http = require('node:http');
const os = require('node:os');
const { after, afterEach, before, describe, it } = require('node:test');
const axe = require('axe-core');
const culori = require('culori');
const ethers = require('ethers');
const { chromium } = require('playwright-core');

const home = fs.mkdtempSync(`${os.tmpdir()}/taonet-page-`);
const options = { env: { ...process.env, TAONET_HOME: home }, encoding: 'utf8', stdio: 'pipe' };
const taonet = (line, ...more) => execFileSync(process.env.TAONET, [...line.split(' '), ...more], options).trimEnd();
const json = line => JSON.parse(taonet(`--json ${line}`));
const execute = line => [`${line} --no-wait`, 'dev mine 1'].forEach(command => taonet(command));
/** How long the page stays open in virtual time. */
const HOURS = Number(process.env.HOURS ?? 2);
/** A test fails if a condition takes longer than this. */
const TIMEOUT_MS = 60_000;
const HOSTILE = '</script><img src=x>';

let browser, page, url, ethereum, network;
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

/** Presses Buy or Sell, and waits for the sentence about the trade. */
async function trade(name, verb) {
  await page.getByRole('button', { name, disabled: false }).click();
  await shows('#traded', `//Alice ${verb}`);
}

/** Checks that the dialog matches a pattern, or shows exactly the words of a command's output. Then closes it. */
async function explains(expected) {
  await shows('#why[open] #answer > :not(.hint)');
  // The page runs its commands with the name of the network, which their hints repeat.
  const shown = (await page.innerText('#answer')).replaceAll(/\s-n\s+[\w-]+/g, '');
  const words = text => text.replaceAll('`', '').trim().split(/\s+/);
  if (expected instanceof RegExp) assert.match(shown, expected);
  else assert.deepEqual(words(shown), words(expected));
  await page.keyboard.press('Escape');
}

/** Goes to a cell of a heat map with the keyboard. */
async function goToCell(panel, row, column) {
  await page.focus('#subnet');
  await page.focus(`#panel-${panel} canvas`);
  const keys = [...Array(row + 1).fill('ArrowDown'), ...Array(column).fill('ArrowRight')];
  for (const key of keys) await page.keyboard.press(key);
}

/**
 * Waits until the plot of a panel has a pixel in one of the page's colours, or until it has none.
 * `page.waitForFunction` cannot do this: it polls with `eval`, which the page's security policy forbids.
 */
const paints = (panel, name, expected = true) => page.evaluate(async ([panel, name, expected, timeout]) => {
  const hasColour = () => {
    const canvas = document.querySelector(`#panel-${panel} canvas`);
    const copy = new OffscreenCanvas(canvas.width + 1, canvas.height).getContext('2d');
    copy.drawImage(canvas, 1, 0);
    copy.fillStyle = getComputedStyle(canvas).getPropertyValue(`--${name}`);
    copy.fillRect(0, 0, 1, 1);
    const pixels = new Uint32Array(copy.getImageData(0, 0, canvas.width + 1, canvas.height).data.buffer);
    return pixels.includes(pixels[0], 1);
  };
  const deadline = AbortSignal.timeout(timeout);
  while (hasColour() !== expected) {
    deadline.throwIfAborted();
    await new Promise(requestAnimationFrame);
  }
}, [panel, name, expected, TIMEOUT_MS]);

/** The bonds of the validators of subnet 1 by miner, from the storage `SubtensorModule.Bonds`. */
async function storedBonds(validators) {
  const node = new ethers.WebSocketProvider(network.nodes[0].substrate, 1, { staticNetwork: true });
  const prefix = '0x658faa385070e074c85bf6b568cf05555641285262b8f970e4cbaafbff8d6ab00100';
  const rows = await Promise.all(validators.map(uid => node.send('state_getStorage', [`${prefix}0${uid}00`])))
    .finally(() => node.destroy());
  const pair = digits => [0, 2].map(at => Buffer.from(digits, 'hex').readUInt16LE(at));
  return rows.map(row => Object.fromEntries(row.slice(4).match(/.{8}/g).map(pair)));
}

/** What a screen reader gets. */
async function accessibilityTree() {
  const session = await page.context().newCDPSession(page);
  const { nodes } = await session.send('Accessibility.getFullAXTree');
  await session.detach();
  const text = value => value?.value.replace(/\s+/g, ' ').trim() ?? '';
  const spoken = node => text(node.name) || node.childIds.map(id => nodes.find(one => one.nodeId === id))
    .filter(Boolean).map(spoken).join(' ');
  return nodes.filter(node => !node.ignored).map(node => ({
    ...Object.fromEntries(node.properties.map(({ name, value }) => [name, value.value])),
    line: `${node.role.value}: ${text(node.name)}`, description: text(node.description), content: () => spoken(node),
  }));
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
    ({ page: url, ethereum, network } =
      json('up -d --subnets tour,see --bare --nodes 2 --blocks manual --sdk-port 0'));
    const weights = { a: '3,4 --weights .75,.25', b: '3,4 --weights .75,.25', c: '3,7 --weights .5,.5' };
    for (const [name, row] of Object.entries(weights)) taonet(`weights set 1 -k //val-${name} --no-wait --uids ${row}`);
    taonet('subnets set-identity 1 --no-wait --name', HOSTILE);
    // The moving prices, and so the emissions, differ. No claim of root dividends takes TAO from a pool.
    for (const setting of ['2 ema_price_halving 1', 'network subnet_moving_alpha 0.1', 'network num_root_claims 0']) {
      taonet(`dev set-param ${setting}`);
    }
    taonet('dev warp --epochs 2');
    browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--disable-gpu'] });
    page = await browser.newPage({ reducedMotion: 'reduce' });
    page.setDefaultTimeout(TIMEOUT_MS);
    page.on('pageerror', error => errors.push(error));
    page.on('dialog', dialog => dialog.accept());
    await page.goto(url);
  });

  afterEach(() => assert.deepEqual(errors.splice(0), []));

  after(async () => {
    await browser?.close();
    json('ls').forEach(network => taonet(`down ${network.id} --yes`));
    fs.rmSync(home, { recursive: true });
  });

  it('leads with who earns, has one scrollbar, and folds the rest away', async () => {
    const { neurons } = json('query metagraph 1');
    await shows('#headline', `m1 was the top miner in epoch 2, earning ${(neurons[3].emission / 1e9).toFixed(4)} α`);
    assert.deepEqual(await page.locator('#panels h2:visible').allTextContents(),
      ['Miners', 'Weights', 'Emission by subnet', 'Alpha price']);

    await button('Who earns').click();
    await page.click('#story-next');
    assert.ok(await page.isVisible('#panel-validators'), 'the story unfolds the panel that it talks about');
    await page.click('#story-close');

    // The other tests need every panel.
    const folded = page.locator('details:not([open]) > summary');
    while (await folded.count()) await folded.first().press('Enter');
    const scrolling = await page.$$eval('main *', all => all
      .filter(one => getComputedStyle(one).overflowY === 'auto' && one.scrollHeight > one.clientHeight)
      .map(one => one.id || one.className));
    assert.deepEqual(scrolling, []);
  });

  it('draws every bar as a share of the whole', async () => {
    for (const panel of ['miners', 'subnets', 'payments', 'validators']) {
      await shows(`#panel-${panel} .bar`);
      const lengths = await page.$$eval(`#panel-${panel} .bar i`,
        bars => bars.map(bar => bar.getBoundingClientRect().width / bar.parentNode.getBoundingClientRect().width));
      assert.equal(lengths.reduce((a, b) => a + b).toFixed(2), '1.00', panel);
    }
  });

  it('keeps the header within a sixth of a phone’s screen', async context => {
    context.after(() => page.setViewportSize({ width: 1280, height: 720 }));
    for (const [width, height] of [[390, 844], [360, 667]]) {
      await page.setViewportSize({ width, height });
      const top = await page.$eval('#plots', plots => plots.offsetTop);
      assert.ok(top <= height / 6, `the header takes ${top} of ${height} pixels`);
    }
  });

  it('formats an explanation as headings, steps and tables', async () => {
    const long = 'word '.repeat(17).trim();
    const output = [
      'Epoch 1',
      ` 1 stake      ${long}`,
      '              continued',
      '              VOTER   SO FAR       RANK',
      '              val a   0.2622        0.1',
      '              val-b  10.6434  ≥ κ   0.2',
      ' 2 paid       m1 0.4  m2 0.6',
      '',
      `Run \`taonet top\` ${HOSTILE}`,
    ].join('\n');
    await page.evaluate(output => showAnswer('Example', 'explain epoch', Promise.resolve(output)), output);

    const texts = selector => page.locator(`#answer ${selector}`).allTextContents();
    assert.deepEqual(await texts('h3'), ['Epoch 1']);
    assert.deepEqual(await texts('dt'), ['1 stake', '2 paid']);
    assert.deepEqual(await texts('dd p'), [`${long} continued`]);
    assert.deepEqual(await texts('dd th'), ['VOTER', 'SO FAR', 'RANK']);
    assert.deepEqual(await texts('tbody td'), ['val a', '0.2622', '', '0.1', 'val-b', '10.6434', '≥ κ', '0.2']);
    assert.deepEqual(await texts('li'), ['m1 0.4 ', 'm2 0.6 ']);
    assert.deepEqual(await texts('code'), ['taonet top']);
    await explains(output);

    const compact = [
      'MINER  ROUNDS  SCORE LAST ANSWER',
      'text-1     15 0.0000 5 of 16 right, loss 1.010',
      'text-2     15 0.0988 9 of 16 right, loss 0.633',
      'SCORE is an average over the rounds.',
    ].join('\n');
    await page.evaluate(output => showAnswer('Example', 'explain scores', Promise.resolve(output)), compact);
    assert.deepEqual(await texts('th'), ['MINER', 'ROUNDS', 'SCORE', 'LAST ANSWER']);
    assert.deepEqual(await texts('tr:nth-child(2) td'), ['text-2', '15', '0.0988', '9 of 16 right, loss 0.633']);
    assert.deepEqual(await texts('p'), ['SCORE is an average over the rounds.']);
    await explains(compact);
  });

  it('shows the numbers of the chain, and names as text', async () => {
    const { subnet, neurons } = json('query metagraph 1');
    await shows('#moment', `paid in block ${subnet.last_epoch_block}`);
    await shows('#height', new RegExp(`^${subnet.height}$`));
    await shows('#next-epoch', `in ${subnet.last_epoch_block + 20 - subnet.height} blocks`);
    await shows(`#blocks button.epoch[title^="Block ${subnet.last_epoch_block},"]`);
    await shows('#price', (subnet.pool.price / 1e9).toFixed(4));
    for (const [index, { emission }] of neurons.slice(3).entries()) {
      await shows(`#panel-miners button:nth-child(${index + 1})`, `m${index + 1}${(emission / 1e9).toFixed(4)}`);
    }
    await shows('#panel-validators button:nth-child(3)', `vtrust ${(neurons[2].validator_trust / 65535).toFixed(4)}`);
    await shows('#panel-subnets b', HOSTILE);
    assert.equal(await page.locator('img').count(), 0);
  });

  it('shows the bonds that the chain stores, and the TAO that each pool got', async () => {
    const bonds = await storedBonds([0, 1, 2]);
    for (const uid of [3, 4]) {
      const column = bonds.map(row => row[uid] ?? 0);
      for (const [row, bond] of column.entries()) {
        await goToCell('bonds', row, uid - 3);
        const share = (100 * bond / column.reduce((a, b) => a + b)).toFixed(2);
        await shows('#panel-bonds .readout', `val-${'abc'[row]} has ${share} % of the bonds with m${uid - 2}`);
      }
    }
    assert.equal(new Set(await page.locator('#panel-subnets .value').allTextContents()).size, 2);
    const { height } = json('query status');
    for (const netuid of [1, 2]) {
      const tao = block => json(`query metagraph ${netuid} --block ${block}`).subnet.pool.tao / 1e9;
      await shows(`#panel-subnets .rows > :nth-child(${netuid}) .value`, (tao(height) - tao(height - 1)).toFixed(4));
    }
  });

  it('shows the clipped part of a weight', async () => {
    await paints('weights', 'bad');
    await paints('bonds', 'bad', false);
  });

  it('explains a neuron, a payment, a weight and a bond as the command does, also by keyboard', async () => {
    await button(/^m2/).click();
    await explains(taonet('explain neuron m2'));
    await button(/^Owner/).click();
    await explains(taonet('explain payment owner'));
    await button('Emission split: why?').click();
    await explains(taonet('explain epoch'));
    await page.click('#panel-bonds canvas', { position: { x: 60, y: 30 } });
    await explains(taonet('explain bond val-a m1'));
    await goToCell('weights', 2, 4);
    await page.keyboard.press('Enter');
    await explains(taonet('explain weight val-c m5'));
  });

  it('gives a screen reader names, numbers and announcements', async () => {
    await goToCell('weights', 2, 4);
    await page.dispatchEvent('#panel-weights canvas', 'pointerleave');
    const tree = await accessibilityTree();
    assert.deepEqual(tree.filter(node => node.focusable && node.line.endsWith(': ')), []);
    for (const line of [
      /^main:/, /^heading: Miners$/, /^region: Bonds$/, /^slider: Block$/, /^button: m1 \d\.\d{4} α \d\d\.\d\d %$/,
      /^gridcell: Miner rewards. Latest: m1 \d/, /^button: Link n0 to n1: open. Runs: taonet net link n0 n1 --cut$/,
    ]) assert.ok(tree.some(node => line.test(node.line)), `${line}`);
    assert.ok(!tree.some(node => node.line.startsWith('progressbar')), 'its every change would be spoken');
    assert.equal(tree.find(node => node.line === 'button: Add a block').description, 'taonet dev mine 1');
    const announced = tree.filter(node => node.live).map(node => node.content()).filter(Boolean);
    assert.deepEqual(announced, ['val-c gives m5 0.5000, of which 0.0000 counts']);
    await button(/^m2/).press('Enter');
    await shows('#answer dl');
    const dialog = await accessibilityTree();
    assert.equal(dialog.find(node => node.modal).line, 'dialog: Why m2 earns this');
    assert.match(dialog.find(node => node.live).content(), /^m2 .*\d α/);
    await page.keyboard.press('Escape');
    assert.match((await accessibilityTree()).findLast(node => node.focused).line, /^button: m2/);
  });

  it('has colours that differ without red, green or blue cones', async () => {
    const series = Array.from({ length: 8 }, (_, index) => `series-${index}`);
    const pairs = [['good', 'bad'], ['heat', 'bad'], ['accent', 'bad'],
      ...series.flatMap((one, index) => series.slice(0, index).map(other => [one, other]))];
    for (const colorScheme of ['dark', 'light']) {
      await page.emulateMedia({ colorScheme });
      const colours = await page.evaluate(names => Object.fromEntries(names.map(name =>
        [name, getComputedStyle(document.body).getPropertyValue(`--${name}`)])), ['card', ...pairs.flat()]);
      assert.deepEqual(series.filter(name => culori.wcagContrast(colours[name], colours.card) < 3), []);
      for (const [kind, severity] of [['Prot', 0], ['Prot', 1], ['Deuter', 1], ['Trit', 1]]) {
        // The matrices of Machado's model apply to linear values.
        const filter = culori[`filterDeficiency${kind}`](severity);
        const seen = name =>
          culori.clampRgb({ ...filter({ ...culori.lrgb(colours[name]), mode: 'rgb' }), mode: 'lrgb' });
        const alike = pairs.filter(pair => culori.differenceCiede2000()(...pair.map(seen)) < 12);
        assert.deepEqual(alike, [], `${colorScheme}, ${kind} ${severity}: ${alike.join(' ')}`);
      }
    }
  });

  it('tells one epoch in five steps, at 360 and 2,560 pixels, dark and light', async () => {
    await button('Who earns').click();
    await isReadable(360, 'dark');
    for (const text of ['0.7500 to m1 and 0.2500 to m2', 'val-c has', 'val-c gave 0.5000 to m5, but', '× 0.7500']) {
      await shows('#story', text);
      await page.keyboard.press('Enter');
    }
    await button('rated it higher').click();
    await shows('#story .held', 'Yes');
    await button('Show every number').click();
    await shows('#answer dd table', 'val-a');
    await isReadable(360, 'dark');
    assert.ok(await page.$eval('#why', dialog => dialog.scrollWidth <= dialog.clientWidth), 'the explanation fits');
    await explains(taonet('explain neuron m1'));
    await isReadable(2560, 'light');
    await page.keyboard.press('Escape');
    await page.setViewportSize({ width: 1280, height: 900 });
  });

  it('mines, trades, sets a parameter, goes back, resumes and pauses', async () => {
    const { height } = json('query status');
    await press('Save');
    await shows('#mine code', 'taonet dev mine 1');
    await press('Add a block');
    assert.equal(json('query status').height, height + 1);
    await paints('alpha_price', 'good', false);
    await Promise.all([paints('alpha_price', 'good'), trade('Buy with τ', 'bought')]);
    await trade('Sell α', 'sold');
    await shows('#traded', HOSTILE);
    await paints('alpha_price', 'bad');
    await page.fill('#value', '61 %');
    await press('Set');
    await shows('#parameter-doc', 'now 61 %');
    await press('Next epoch');
    for (const text of ['buys for 100.0000 τ', 'sells for', 'kappa = 61 %']) await shows('#panel-events', text);
    await shows('#moment', `paid in block ${height + 20}`);
    await press('Revert');
    await shows('#moment', `paid in block ${height}`);
    await button('kappa = 61 %').waitFor({ state: 'detached' });
    await press('Resume');
    taonet(`query block ${height + 1} --wait`);
    await press('Pause');
    await shows('#pause', 'Resume');
  });

  it('offers only the controls that a restricted network accepts', async () => {
    taonet('dev checkpoint open');
    taonet('dev set-param restrict_dev true');
    await page.locator('#mine').waitFor({ state: 'hidden' });
    assert.deepEqual(await page.locator('#controls form > button:visible').allTextContents(),
      ['Heal links', 'Set', 'Revert']);
    await shows('#nodes [role=img][aria-label$="n0 to n1: open"]');

    await page.selectOption('#saved', 'open');
    await press('Revert');
    await press('Pause');
    await shows('#pause', 'Resume');
  });

  it('shows what a contract did', async () => {
    const wallet = new ethers.Wallet(ethereum.accounts[0].key);
    const send = async fields => {
      const node = new ethers.JsonRpcProvider(ethereum.url, ethereum.chain_id, { staticNetwork: true });
      const { hash } = await wallet.connect(node).sendTransaction({ gasLimit: 1e6, ...fields });
      taonet('dev mine 1');
      return hash;
    };
    // The contract passes what it gets on to the address 0xbeef. The first 9 bytes deploy the other 10.
    await send({ data: '0x600a8060095f395ff35f5f5f5f3461beef5af1', value: ethers.parseEther('1') });
    const to = ethers.getCreateAddress({ from: wallet.address, nonce: 0 }).toLowerCase();
    await shows('#panel-events', `contract ${to.slice(0, 10)}… is deployed`);
    for (const [fields, text] of [
      [{ value: ethers.parseEther('5') }, `${to.slice(0, 10)}… sends 5.0000 τ`],
      [{ gasLimit: 21_005 }, `calls ${to.slice(0, 10)}… and fails`],
    ]) {
      const hash = await send({ to, ...fields });
      await button(text).click();
      await explains(taonet(`explain transaction ${hash}`));
    }
  });

  it('shows a guard, safe mode and proposals', async () => {
    execute('guard set -k //Eve --daily 100 --rescuer //Dave');
    await button('//Eve sets its guard').click();
    await explains(taonet('guard show //Eve'));
    await page.getByLabel('Coldkey').fill('//Eve');
    await button('Show its guard').click();
    await explains(taonet('guard show //Eve'));
    execute('safe-mode enter');
    await shows('#problem', 'Safe mode: funds are frozen');
    await page.click('#panel-governance button:has-text("until block")');
    await explains(taonet('safe-mode show'));
    execute('safe-mode leave');
    taonet('dev set-param network maturity_rate 1');
    execute('lock add -k //Ferdie -H //val-b -u 0 --amount 29000');
    taonet('dev mine 5');
    execute('governance hand-over holders');
    taonet('governance propose -k //Ferdie --no-wait -- set-param kappa 40000 -u 1');
    taonet('dev mine 1');
    await button(/^Proposal 1 .* voting$/).click();
    await explains(taonet('governance show 1'));
    await button('Who governs the holders').click();
    await explains(taonet('governance list'));
  });

  it('darkens a cut link and a killed node', async () => {
    const stroke = link => link.evaluate(group => getComputedStyle(group.lastChild).stroke);
    const lit = await stroke(button('n0 to n1: open'));
    await button('n0 to n1: open').press('Enter');
    assert.notEqual(await stroke(button('n0 to n1: cut')), lit);
    await shows('#problem', 'Some links between the nodes are cut');
    await page.click('#heal button');
    await shows('#nodes .open');
    const fill = node => node.evaluate(group => getComputedStyle(group.firstChild).fill);
    const running = await fill(button('n1: running'));
    await button('n1: running').click();
    await shows('#problem', 'Node n1 is not running');
    assert.notEqual(await fill(button('n1: stopped')), running);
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

  it('says that it is loading, not that there is nothing', async () => {
    const slow = await browser.newPage();
    let release;
    const held = new Promise(resolve => release = resolve);
    await slow.route('**/api/epoch*', route => held.then(() => route.continue()).catch(() => {}));
    await Promise.all([slow.waitForRequest('**/api/epoch*'), slow.goto(url)]);
    await slow.locator('#moment', { hasText: 'Loading' }).waitFor();
    const empty = await slow.$eval('#panel-miners .rows', rows => getComputedStyle(rows, '::before').content);
    assert.equal(empty, '"Loading …"');
    release();
    await slow.locator('body:not(.is-loading) #moment', { hasText: 'paid in block' }).waitFor();
    await slow.close();
  });

  it('says how many blocks it is behind, also while it loads, and when the network does not answer', async context => {
    const slow = await browser.newPage();
    context.after(() => slow.close());
    slow.setDefaultTimeout(TIMEOUT_MS);
    const says = text => slow.locator('#follow', { hasText: new RegExp(`^${text}$`) }).waitFor();
    /** Holds requests back, until the function that it returns is called. */
    const hold = async path => {
      let release;
      const held = new Promise(resolve => release = resolve);
      await slow.route(`**/api/${path}*`, route => held.then(() => route.continue()).catch(() => {}));
      return release;
    };
    let release = await hold('blocks');
    await slow.goto(url);
    await says(`${Math.min(240, json('query status').height)} blocks behind`);
    release();
    await says('Paused');
    for (const path of ['blocks', 'epoch']) {
      release = await hold(path);
      taonet('dev mine 20');
      const { subnet } = json('query metagraph 1');
      // The page may have read some of the blocks before the one with the epoch.
      await says(path === 'blocks' ? '20 blocks behind' : '\\d+ blocks? behind');
      await slow.locator('#height', { hasText: new RegExp(`^${subnet.height}$`) }).waitFor();
      release();
      await slow.locator('#moment', { hasText: `block ${subnet.last_epoch_block}` }).waitFor();
      await slow.locator(`#blocks button[title^="Block ${subnet.height},"]`).waitFor();
      await says('Paused');
    }
    release = await hold('network');
    await says('Waiting for the network');
    release();
    await says('Paused');
  });

  it(`does not grow in ${HOURS} hours`, async context => {
    // Real answers are repeated with higher blocks: two blocks and a trade for each poll, and an epoch for every tenth.
    await page.evaluate(async () => {
      const network = await api('network');
      const epoch = await api(`epoch?netuid=1&block=${network.subnets[0].last_epoch}`);
      const parameters = await api('parameters?netuid=1');
      api = async path => {
        const block = network.height += path === 'network' ? 2 : 0;
        const last = network.subnets[0].last_epoch = block - block % 20;
        const marks = [{ block, kind: 'buy', text: `a trade in block ${block}` }];
        const blocks = [block - 1, block].map(height => ({ height, transactions: 1 }));
        const answers = { network, parameters, blocks: { blocks, prices: [[block, 1]], marks } };
        return JSON.parse(JSON.stringify(answers[path.split('?')[0]] ?? { ...epoch, block: last, previous: 0 }));
      };
    });
    const session = await page.context().newCDPSession(page);
    const sizeAfter = async hours => {
      const lists = await page.evaluate(async hours => {
        for (let count = 1; count <= hours * 3_600_000 / POLL_MS; count++) {
          await poll();
          await reading;
          if (count % 600 === 0) updates.forEach(update => update());
        }
        return [document.querySelectorAll('*'), ...Object.values(state).filter(Array.isArray)].map(all => all.length);
      }, hours);
      await session.send('HeapProfiler.collectGarbage');
      return { lists, heap: (await session.send('Runtime.getHeapUsage')).usedSize };
    };
    const [first, last] = [await sizeAfter(1), await sizeAfter(HOURS - 1)];
    context.diagnostic(`heap: ${first.heap} bytes after an hour, ${last.heap} at the end`);
    assert.deepEqual(last.lists, first.lists);
    assert.ok(last.heap < first.heap + 1e6, `from ${first.heap} to ${last.heap} bytes`);
  });

  it('opens reports from their index: the telling plot first, with losers, events and a slider', async () => {
    const text = fs.readFileSync(`${__dirname}/../../simulator/scenarios/cabal-above-kappa.toml`, 'utf8');
    fs.writeFileSync(`${home}/cabal.toml`, text.replace(/^about = "+/m, `$&${HOSTILE}`));
    taonet('scenario run minority-partition', `${home}/cabal.toml`, '--report', `${home}/out`);
    await page.goto(`file://${home}/out/index.html`);
    await page.getByRole('link', { name: 'cabal-above-kappa' }).click();
    await shows('#about', HOSTILE);
    await shows('.first canvas[aria-label^="Incentive. Latest: crony 1, best 0"]');
    await button(/^best/).click();
    await explains(/UID \d: best/);
    await page.press('#panel-weights canvas', 'Enter');
    await explains(/the validators that gave more/);
    await page.goBack();
    await page.getByRole('link', { name: 'minority-partition' }).click();
    await shows('.first h2', 'Height of each node');
    await shows('#panel-events', 'links are cut');
    assert.equal(await page.locator('#nodes .open').count(), 6);
    await page.fill('#slider', '30');
    await shows('#nodes .alone', 'n0');
    assert.equal(await page.locator('#nodes .cut').count(), 3);
    await isReadable(360, 'light');
  });
});
