// The reports of scenarios and their walkthrough, in a real browser. `scripts/test/page.sh` runs this file.

/* global choose, state */

const assert = require('node:assert/strict');
const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const os = require('node:os');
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
    for (const [folder, runtime] of [['old/leaked-answers', 425], ['null-leader', 495]]) {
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
