// The reports of scenarios and their walkthrough, in a real browser. `scripts/test/page.sh` runs this file.

/* global choose, state */

const assert = require('node:assert/strict');
const { execFileSync, spawnSync } = require('node:child_process');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { after, afterEach, before, describe, it } = require('node:test');
const { chromium } = require('playwright-core');

const home = fs.mkdtempSync(`${os.tmpdir()}/taonet-reports-`);
const options = { cwd: home, env: { ...process.env, TAONET_HOME: home }, encoding: 'utf8' };
const program = fs.realpathSync(process.env.TAONET);

let browser;
let page;
const errors = [];

const shows = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const button = name => page.getByRole('button', { name }).first();

/**
 * Runs scenarios, and checks the exit code.
 * @type {(words: string, code?: number) => void}
 */
function run(words, code = 0) {
  const { status, stdout, stderr } = spawnSync(program, ['scenario', 'run', ...words.split(' ')], options);
  assert.equal(status, code, stdout + stderr);
}

/** @param {string} folder A report's folder in `out`. */
async function open(folder) {
  await page.goto(`file://${home}/out/${folder}/report.html`);
  await shows('#moment', 'Epoch');
}

describe('a report', () => {
  before(async () => {
    run('leaked-answers null-leader --report out');
    browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--disable-gpu'] });
    page = await browser.newPage();
    page.setDefaultTimeout(60_000);
    page.on('pageerror', error => errors.push(error));
  });

  afterEach(() => assert.deepEqual(errors.splice(0), []));

  after(async () => {
    await browser?.close();
    fs.rmSync(home, { recursive: true });
  });

  it('of a broken scenario fails as expected, names the change, and leaves the other report alone', async () => {
    run('leaked-answers --broken --report out');
    await page.goto(`file://${home}/out/index.html`);
    assert.match(await page.textContent('h1'), /1 of 1 broken scenarios failed as expected$/);
    await page.locator('section', { hasText: '✔ Fails as expected' }).getByRole('link').click();
    await shows('#about', /^Broken on purpose. The change: The validator asks its own questions/);
    await shows('#checks .held', '✔ Fails as expected');
    assert.equal(await page.locator('.failed:visible').count(), 0);

    await open('leaked-answers');
    await shows('#about', /^A miner has a copy/);
    await shows('#checks .held', '✔ Held');
  });

  it('opens on its only subnet, whatever its netuid is', async () => {
    fs.writeFileSync(`${home}/far.toml`, `schema = 1
      name = "far"
      time.until.blocks = 25
      assert = [{ expr = "height() == 25" }]
      [[subnet]]
      name = "s"
      netuid = 92
      tempo = 10
      validators = [{ name = "judge", stake = 1000 }]
      miners = [{ name = "one" }]`);
    run('far.toml --report far');
    await page.goto(`file://${home}/far/far/report.html`);
    await shows('#moment', 'Epoch');
    assert.equal(await page.inputValue('#subnet'), '92');
  });

  it('stays in the index with its latest result, until its folder is gone', async () => {
    const write = (name, expr) => fs.writeFileSync(`${home}/${name}.toml`, `schema = 1
      name = "${name}"
      time.until.blocks = 2
      assert = [{ expr = "${expr}" }]
      fails_if = { path = "seed", to = 9, about = "" }`);
    const listed = async () => {
      await page.goto(`file://${home}/many/index.html`);
      return (await page.locator('section :is(h2, b)').allTextContents()).join(' | ');
    };

    for (const name of ['a', 'b']) {
      write(name, 'height() == 2');
      run(`${name}.toml --report many`);
    }
    assert.equal(await listed(), 'a | ✔ Held | b | ✔ Held');

    fs.rmSync(`${home}/many/b`, { recursive: true });
    run('a.toml --broken --report many', 1);
    write('a', 'height() == 3');
    run('a.toml --report many', 1);
    assert.equal(await listed(), 'a.broken | ✘ Held, but should fail | a | ✘ Did not hold');
    await page.getByRole('link', { name: 'a.broken' }).click();
    await shows('#about', 'with seed set to 9');
    await shows('#checks .failed', 'Held, but should fail');
  });

  it('overwrites no other list in its folder', () => {
    fs.mkdirSync(`${home}/site`);
    fs.writeFileSync(`${home}/site/index.json`, '["mine"]');
    run('a.toml --report site', 1);
    assert.equal(fs.readFileSync(`${home}/site/index.json`, 'utf8'), '["mine"]');
  });

  it('names its runtime, sets commands as code, and names no flag in its dialogs', async () => {
    run('leaked-answers --runtime 425 --report out/old');
    for (const [folder, runtime] of [['old/leaked-answers', 425], ['null-leader', 608]]) {
      await open(folder);
      assert.match(await page.textContent('#run'), new RegExp(`^Ran on sim under runtime ${runtime} with seed`));
      assert.doesNotMatch(await page.innerText('body'), /`/);
    }
    await shows('#about code');

    for (const name of [/^crony/, 'Emission split: why?']) {
      await button(name).click();
      await shows('#answer dl');
      assert.doesNotMatch(await page.innerText('#answer'), /--formulas|`/);
      await page.keyboard.press('Escape');
    }
  });

  it('of a comparison says which run it shows', async () => {
    spawnSync(program, 'compare cabal-above-kappa --set kappa=70% --report out/compared'.split(' '), options);
    for (const [run, variant] of [['before', 'runtime 608'], ['after', 'runtime 608, kappa = 70%']]) {
      await open(`compared/${run}`);
      const about = await page.textContent('#about');
      assert.ok(about.startsWith(`This is the run ${run} the change: ${variant}.`), about);
    }
  });

  it('plots what validators were paid, although no miner has consensus', async () => {
    run('owner-stake-clips-all --report out');
    await open('owner-stake-clips-all');
    await shows('#panel-dividends canvas[aria-label*="Latest"]');
    assert.match(await page.getAttribute('#panel-dividends canvas', 'aria-label'), /Latest: owner 0\.90\d*, val-a 0\.09/);
  });

  it('shows no price of zero at its start, or for a dissolved subnet', async () => {
    await open('leaked-answers');
    await page.press('#slider', 'Home');
    await shows('#moment', 'No epoch yet');
    assert.match(await page.textContent('#price'), /^1\.25/);

    run('last-buyer --report out');
    await open('last-buyer');
    await shows('#panel-subnets button', 'goes');
    assert.doesNotMatch(await page.textContent('#panel-subnets'), /price 0\.0000/);
  });

  it('mentions the emission gate only under a runtime that has it', async () => {
    run('last-buyer --runtime 425 --report out');
    for (const [name, hasGate] of [['last-buyer', false], ['leaked-answers', true]]) {
      await open(name);
      await shows('#panel-subnets button');
      assert.equal((await page.textContent('#panel-subnets')).includes('gate'), hasGate, name);
    }
  });

  it('of the audit says what an attack does and names its control, although it is no finding', async () => {
    const script = `from taonet import Taonet
def scoring():
    return lambda miners: {miner.uid: sum(miner.ask(n) == n for n in range(4)) for miner in miners}
def weak(n): return n % 2
def strong(n): return n
with Taonet() as taonet:
    network = {"subnet": [{"name": "echo", "tempo": 10}]}
    audit = taonet.audit(network, scoring=scoring, miners=[weak, strong], cost=0, only="is silent", neurons=16)
    assert not audit.findings
    audit.report("audit.html")
    print(audit["is silent"].did, audit["is silent"].twin, sep="\\n", end="")`;
    const PATH = `${path.dirname(program)}:${process.env.PATH}`;
    const env = { ...options.env, PATH, PYTHONPATH: `${__dirname}/../../python` };
    const [did, control] = execFileSync('python3', ['-B', '-c', script], { ...options, env, stdio: 'pipe' }).split('\n');

    await page.goto(`file://${home}/audit.html`);
    await page.locator('section', { hasText: 'All attacks by miners' }).locator('summary').click();
    const row = await page.getByRole('rowheader', { name: 'is silent' }).innerText();
    assert.ok(did && row.includes(did) && row.includes(`Control: ${control}.`), row);
  });

  it('offers the walkthrough only if it has one', async () => {
    for (const [name, hasStory] of [['null-leader', false], ['leaked-answers', true]]) {
      await open(name);
      assert.equal(await page.isVisible('#start-story'), hasStory, name);
    }
  });

  it('goes through the walkthrough with clicks on one spot', async () => {
    await open('leaked-answers');
    await button('Who earns').click();
    const { x, y, width, height } = await button('Next').boundingBox();
    for (const step of [2, 3, 4, 5]) {
      await page.mouse.click(x + width / 2, y + height / 2);
      assert.match(await page.textContent('#story h2'), new RegExp(`^${step} of 5`));
    }
  });

  it('closes the walkthrough when the slider moves, and stays where the slider is', async () => {
    await open('leaked-answers');
    await button('Who earns').click();
    await page.press('#slider', 'Home');
    await page.locator('#story').waitFor({ state: 'hidden' });
    await shows('#moment', 'No epoch yet');
  });

  it('stops saying that there is nothing to compare once there is', async () => {
    await open('leaked-answers');
    // A live page has the button before its first epoch. A subnet without epochs stands in for that.
    await page.evaluate(() => choose({ netuid: state.netuid + 1 }));
    await page.dispatchEvent('#start-story', 'click');
    await shows('#story', 'two miners');
    await page.evaluate(() => choose({ netuid: state.netuid - 1 }));
    await page.locator('#story').waitFor({ state: 'hidden' });
  });
});
