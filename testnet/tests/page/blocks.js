// The playground's Blocks view in a real browser. `scripts/test/page.sh` runs this file.

/* global document, getComputedStyle, innerWidth */

const assert = require('node:assert/strict');
const { execFileSync, spawn } = require('node:child_process');
const fs = require('node:fs');
const readline = require('node:readline');
const { after, afterEach, before, describe, it } = require('node:test');
const axe = require('axe-core');
const { chromium } = require('playwright-core');

const STORIES = [
  'A normal block', 'A crashed proposer', 'A partition that heals', 'A lock refuses a rival',
  'Two cheats fork the chain',
];

let browser;
let page;
let server;
let origin;
const errors = [];

const shows = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const button = name => page.getByRole('button', { name, exact: true });
const fault = (group, name) => page.getByRole('group', { name: group }).getByRole('button', { name, exact: true });
const isAtStep = step => shows('#position', `Step ${step} of`);

async function open(query = '', stride = 'message') {
  await page.goto('about:blank');
  await page.goto(`${origin}/#blocks?${query}`);
  await shows('#position', ' ms');
  await page.selectOption('#stride', stride);
}

async function openStory(name, stride) {
  await open('seed=2', stride);
  await page.getByRole('link', { name }).press('Enter');
  await shows('#stories [aria-current=true]', name);
}

/** Presses Step up to the end, and returns what the page shows at each step. */
const walk = () => page.evaluate(() => {
  const texts = (parent, selector) => [...parent.querySelectorAll(selector)].map(found => found.textContent);
  const timeline = document.querySelector('#timeline');
  const steps = [];

  while (steps.at(-1)?.step !== Number(timeline.max)) {
    steps.push({
      step: timeline.valueAsNumber,
      chains: [...document.querySelectorAll('#chains ol')].map(chain => texts(chain, 'b').join()),
      time: Number(texts(document, '#position')[0].match(/([\d,]+) ms/)[1].replace(',', '')),
      sentence: texts(document, '#narration')[0],
      arrived: texts(document, '#diagram .arrived title'),
      rows: [...document.querySelectorAll('#states tbody tr')].map(row => texts(row, 'td:not(:last-child), title')),
    });
    document.querySelector('#step-forward').click();
  }
  return steps;
});

/** The steps with these sentences, which must come in this order. */
function findInOrder(steps, ...patterns) {
  let previous = -1;
  return patterns.map(pattern => {
    const found = steps.find(({ step, sentence }) => step > previous && pattern.test(sentence));
    assert.ok(found, `no step after ${previous} says ${pattern}`);
    previous = found.step;
    return found;
  });
}

/** Runs the command that the page shows, and words each arrival in its trace as the diagram does. */
async function replayedMessages() {
  const [, ...args] = (await page.textContent('#replay')).split(' ');
  const trace = execFileSync(process.env.TAONET, args, { encoding: 'utf8' });
  const arrivals = trace.matchAll(/^ *([\d.]+) +(\d) +\d+ +(proposal|prevote|precommit|votes|fetch|blocks) +(.*)$/gm);

  return [...arrivals].map(([, seconds, to, kind, detail]) => {
    const time = Math.round(seconds * 1000);
    const [, from] = detail.match(/(?:from|node) (\d)/);
    const [, height, round, value] = detail.match(/^height (\d+) round (\d+) (\w+)/) ?? [];
    if (!value) return `${time} catch-up message from n${from} to n${to}`;
    return `${time} ${kind} from n${from} to n${to}: height ${height}, round ${round}, ${value}`;
  });
}

describe('the Blocks view', () => {
  before(async () => {
    server = spawn(process.env.TAONET, ['playground', 'blocks', '--json', '--listen', '127.0.0.1:0']);
    const { value: line } = await readline.createInterface(server.stdout)[Symbol.asyncIterator]().next();
    const { url } = JSON.parse(line);
    ({ origin } = new URL(url));

    browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--disable-gpu'] });
    page = await browser.newPage({ reducedMotion: 'reduce' });
    page.setDefaultTimeout(60_000);
    page.on('pageerror', error => errors.push(error));
    await page.goto(url);
    await shows('#stories [aria-current=true]', STORIES[0]);
  });

  afterEach(() => assert.deepEqual(errors.splice(0), []));

  after(async () => {
    server.kill();
    await browser?.close();
  });

  it('delivers exactly the messages that `sim replay` prints, at the same times', async () => {
    await open('seed=9&nodes=5&actions=130-crash-n2_140-cut-n0-n4_300-double-n3_700-restart-n2_720-heal-n0-n4');
    const drawn = (await walk()).flatMap(({ time, arrived }) =>
      arrived.map(title => `${time} ${title.replace(/block \w+ \((\w+)\)/, '$1')}`));

    assert.deepEqual(drawn, await replayedMessages());
    for (const word of ['proposal', 'prevote', 'precommit', 'nil', 'catch-up']) {
      assert.ok(drawn.some(message => message.includes(word)), `the run has no ${word}`);
    }
  });

  it('shows a node prevote, lock and finalize a normal block', async () => {
    await openStory(STORIES[0]);
    const steps = findInOrder(await walk(),
      /^n2 finds n1’s proposal valid, so it prevotes for block 1a/,
      /^n2 has three prevotes for block 1a, so it locks the block/,
      /^n2 has three precommits for block 1a, so the block is final/);

    const states = steps.map(({ rows }) => rows[2].slice(0, 4).join(' '));
    assert.deepEqual(states, ['1 0 prevote –', '1 0 precommit 1a', '2 0 waiting –']);
    assert.equal(steps[1].rows[2][4].match(/for 1a/g).length, 3);
    assert.equal(steps[2].rows[2][5].match(/for 1a/g).length, 3, 'the deciding votes stay');
  });

  it('replaces a crashed proposer in the next round', async () => {
    await openStory(STORIES[1]);
    const [crash, , , proposal] = findInOrder(await walk(),
      /^n1 crashes/, /no proposal from n1 in time/, /three prevotes for nil/, /^n2 .* round 1 .* propose/, /is final/);

    assert.equal(crash.rows[1][2], 'crashed');
    assert.deepEqual(proposal.rows[2].slice(0, 3), ['1', '1', 'prevote']);
  });

  it('finalizes nothing during a partition, and the locked block after it', async () => {
    await openStory(STORIES[2]);
    const steps = await walk();
    const [, , , healed] = findInOrder(steps,
      /is cut in both/, /misses a/, /can only wait/, /works again/, /1a, so the block is final/);

    assert.deepEqual(healed.rows.map(([height]) => height), ['1', '1', '1', '1']);
    assert.ok(healed.rows.some(([, , , lock]) => lock === '1a'));
    assert.deepEqual(steps.at(-1).rows.map(([height]) => height), ['2', '2', '2', '2']);
  });

  it('shows locks keep out the rival of a block that only one node has finalized', async () => {
    await openStory(STORIES[3], 'phase');
    const steps = await walk();
    const [, refusal] = findInOrder(steps, /sends block 1b/, /n0 and n3 .* refuse n2’s block .* locked on block 1a/);

    assert.deepEqual(refusal.chains, ['', '1a', '', '']);
    assert.deepEqual(steps.at(-1).chains, ['1a', '1a', '1a', '1a']);
  });

  it('shows two honest nodes finalize rivals, which differ in letter and colour', async () => {
    await openStory(STORIES[4], 'phase');
    const [fork] = findInOrder(await walk(), /has forked/);
    assert.deepEqual([fork.chains[0], fork.chains[3]], ['1b', '1a']);
    await shows('#limit', 'A fork ends the run');

    const looks = await page.$$eval('#states .mark[data-rival]', marks =>
      marks.map(mark => [mark.textContent, getComputedStyle(mark).color]));
    const colours = Object.fromEntries(looks);
    assert.deepEqual(Object.keys(colours).sort(), ['a', 'b']);
    assert.notEqual(colours.a, colours.b);
  });

  it('schedules each story to end within a minute', async () => {
    const context = await browser.newContext();
    const viewer = await context.newPage();
    viewer.setDefaultTimeout(60_000);

    // The clock jumps before the page loads, because a jump makes a request that is under way time out.
    await viewer.clock.install({ time: 0 });
    await viewer.clock.pauseAt(3_600_000);
    await viewer.goto(`${origin}/#blocks?seed=2`);

    for (const name of STORIES) {
      await viewer.getByRole('link', { name }).press('Enter');
      await viewer.locator('#stories [aria-current=true]', { hasText: name }).waitFor();
      await viewer.press('#play', 'Enter');
      await viewer.clock.runFor(60_000);
      assert.equal(await viewer.getAttribute('#narration', 'data-kind'), 'end', name);
    }
    await context.close();
  });

  it('says what lesson 7 quotes', async () => {
    const lesson = fs.readFileSync('docs/book/lesson-blocks.md', 'utf8');
    const quotes = [...lesson.matchAll(/^ *> (.*)$/gm)].map(([, quote]) => new RegExp(`^${quote}$`));
    assert.ok(quotes.length > 0);

    await open('', 'phase');
    findInOrder(await walk(), ...quotes);
  });

  it('keeps a lock through a crash, and the whole situation in the URL', async () => {
    await open();
    const [locked] = findInOrder(await walk(), /^n2 .* locks/);
    await open(`step=${locked.step}`);
    await fault('Crash', 'n2').press('Enter');
    await shows('#narration', 'n2 crashes');

    // The button keeps the focus.
    await page.keyboard.press('Space');
    await shows('#narration', 'n2 restarts');
    await shows('#states tbody tr:nth-child(3) td:nth-child(5)', '1a');
    assert.ok(page.url().includes(`seed=1&nodes=4&actions=${locked.time}-crash-n2_${locked.time}-restart-n2&`));

    const situation = await page.innerText('article:visible');
    await page.reload();
    await shows('#narration', 'n2 restarts');
    await page.selectOption('#stride', 'message');
    assert.equal(await page.innerText('article:visible'), situation);

    await page.goBack();
    await shows('#narration', 'n2 crashes');
  });

  it('crashes a proposer in the step before its proposal', async () => {
    await open('step=1');
    await shows('#narration', 'waits for a proposal from n1');
    await fault('Crash', 'n1').press('Enter');
    await shows('#narration', 'n1 crashes');
    findInOrder(await walk(), /no proposal from n1 in time/, /1a, so the block is final/);
  });

  it('jails a node that signs twice', async () => {
    await open();
    await fault('sign twice', 'n3').press('Enter');
    await shows('#narration', 'n3 starts to cheat');

    const steps = await walk();
    findInOrder(steps, /two different prevotes from n3/, /jails n3/);
    assert.equal(steps.at(-1).rows[3][2], 'jailed');
  });

  it('forks the chain when two nodes are made to sign twice', async () => {
    await open();
    await fault('sign twice', 'n2').press('Enter');
    await fault('sign twice', 'n1').press('Enter');
    await shows('#narration', 'n1 and n2 will propose rival blocks');

    findInOrder(await walk(), /^n1 .* cheats: it proposes/, /^n2 cheats too/, /has forked/);
  });

  it('takes actions faster than the server answers, and drops later ones after a rewind', async () => {
    await open();
    let hold;
    const held = new Promise(resolve => { hold = resolve; });
    await page.route(/api\/blocks/, route => hold(route), { times: 1 });
    await page.locator('#diagram .peers > g').first().click();
    const route = await held;
    await fault('Crash', 'n1').click();
    await route.continue();
    await shows('#replay', '--actions 0-crash-n0_0-crash-n1 ');

    await page.press('#timeline', 'End');
    await shows('#narration', 'The chain has stopped');
    await button('Rewind').press('Enter');
    await fault('Cut', 'n0–n2').press('Enter');
    await shows('#replay', '--actions 0-cut-n0-n2 ');
    assert.deepEqual(await page.locator('.cut title').allTextContents(), ['Heal the link between n0 and n2']);
  });

  it('steps, plays, pauses and continues by keyboard', async () => {
    await open();
    await button('Step').press('Enter');
    await page.press('#timeline', 'ArrowRight');
    await isAtStep(2);
    await button('Back').press('Enter');
    await isAtStep(1);
    await page.waitForURL(/step=1$/);

    await button('Play').press('Space');
    await button('Pause').press('Space');
    await button('Play').waitFor();

    await page.selectOption('#speed', '10');
    for (const key of ['End', 'ArrowLeft', 'ArrowLeft', 'ArrowLeft']) await page.press('#timeline', key);
    await button('Play').press('Space');
    await shows('#narration', 'final on every node');
    await button('Continue').press('Space');
    await shows('#replay', '-wait');
    await page.press('#timeline', 'End');
    await shows('#narration', 'four final blocks');
  });

  it('changes the number of nodes and the seed', async () => {
    await open('actions=0-crash-n1&step=5');
    await page.selectOption('#node-count', '7');
    await shows('#narration', /seven nodes.*any five/);
    await page.press('#seed', 'ControlOrMeta+a');
    await page.keyboard.type('4,2\n');
    await shows('article [role=alert]', '“Seed”: “4,2”. Use a whole number');
    assert.equal(await page.inputValue('#seed'), '1');
    await page.fill('#seed', '42');
    await page.keyboard.press('Enter');
    await shows('#replay', '--seed 42 --nodes 7 --actions none');
  });

  it('explains an invalid URL and the limit on actions', async () => {
    for (const [query, message] of [
      ['nodes=8', 'from 4 to 7'],
      ['step=9999', 'Invalid value for “step”: “9999”'],
      ['actions=0-crash-n4', 'The action “0-crash-n4” is invalid. Specify a node from n0 to n3.'],
      ['actions=<img src=x>', 'Specify the time in milliseconds'],
    ]) {
      await page.goto(`${origin}/#blocks?${query}`);
      await shows('#problem', message);
      assert.equal(await page.locator('img, article:visible').count(), 0);
    }

    await open(`actions=${Array(40).fill('0-wait').join('_')}&step=40`);
    await shows('#limit', 'A run can have 40 actions');
  });

  it('moves messages towards their receivers, with no animation under reduced motion', async () => {
    for (const reducedMotion of ['no-preference', 'reduce']) {
      await page.emulateMedia({ reducedMotion });
      await open('step=5');
      const duration = await page.$eval('.messages .mark', mark => getComputedStyle(mark).transitionDuration);
      assert.equal(duration === '0s', reducedMotion === 'reduce');
    }

    const mark = await page.locator('.arrived').boundingBox();
    const receiver = await page.locator('.peers .active circle').boundingBox();
    const centre = ({ x, y, width, height }) => [x + width / 2, y + height / 2];
    const distance = Math.hypot(...centre(mark).map((value, axis) => value - centre(receiver)[axis]));
    assert.ok(distance < receiver.width, `the message is ${distance} pixels from its receiver`);
  });

  it('is readable without colour, on a phone and a desktop', async () => {
    for (const [width, colorScheme] of [[360, 'light'], [1280, 'dark']]) {
      await page.setViewportSize({ width, height: 700 });
      await page.emulateMedia({ colorScheme });
      await open('nodes=7&actions=0-crash-n0_0-cut-n2-n5_0-double-n3&step=45');

      await page.evaluate(axe.source);
      const { violations } = await page.evaluate(() => axe.run({ preload: false }));
      assert.deepEqual(violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`), []);
      assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), 'nothing sticks out');
    }

    const shape = kind => page.locator(`.messages .${kind} use`).first().getAttribute('href');
    assert.notEqual(await shape('prevote'), await shape('precommit'));
    assert.notEqual(await page.$eval('.cut line', line => getComputedStyle(line).strokeDasharray), 'none');
    await shows('#diagram .crashed text', 'crashed');
    await shows('#diagram .role', 'signs twice');
  });
});
