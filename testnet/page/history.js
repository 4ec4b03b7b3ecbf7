// Reads the past of the chosen subnet into `state`, and says where it begins.
//
// Rules:
// 1. The newest blocks and the newest epoch come first. `readHistory` then adds the older ones. No poll waits for
//    it, so the page stays live.
// 2. The history ends at `HISTORY`, or earlier if the node has nothing older.
// 3. Each function takes `wanted`, the value of `loaded` that it reads for. Another subnet or a revert replaces
//    `loaded`, and then the answers are dropped.

/* global $, PANELS, api, clamp, indexed, loaded, number, render, setText, shownSubnet, state */
/* exported readEpoch, readHistory, readNewBlocks, showHistoryStart */

/**
 * @typedef {object} Loaded
 * @property {number} netuid
 * @property {number} [firstBlock] The prices and marks have been read from this block on.
 * @property {boolean} [lacksOlderBlocks] Whether the node has no block before `firstBlock`.
 * @property {number} [forgotten] The block of the newest epoch that the node no longer has.
 * @property {boolean} [isReadingHistory]
 * @property {boolean} [hasHistoryFailed]
 */

/** How far the page looks back. docs/book/page.md states these limits. */
const HISTORY = { blocks: 3600, epochs: 180, marks: 100 };
/** The epochs of a large subnet take long to read and to draw, so it gets fewer: this many neurons in all. */
const HISTORY_NEURONS = 5400;
const FEWEST_EPOCHS = 30;
/** The server's limit. */
const BLOCKS_PER_REQUEST = 240;
/** The number of blocks below the nodes. */
const RECENT_BLOCKS = 40;

/** @type {(epochs: object[]) => number} */
const epochLimit = epochs =>
  clamp(Math.floor(HISTORY_NEURONS / (epochs.at(-1)?.neurons.length || 1)), FEWEST_EPOCHS, HISTORY.epochs);

/** Before its registration, a subnet's netuid may have belonged to another subnet. */
const earliestBlock = () => Math.max(1, state.network.height - HISTORY.blocks + 1, shownSubnet()?.registered_at ?? 0);

/** @type {(wanted: Loaded) => boolean} */
const hasOlderBlocks = wanted => !wanted.lacksOlderBlocks && wanted.firstBlock > earliestBlock();

/** Cuts each list of `state` down to its limit. */
const TRIMMED = {
  blocks: blocks => blocks.slice(-RECENT_BLOCKS),
  epochs: epochs => epochs.slice(-epochLimit(epochs)),
  prices(prices) {
    const earliest = earliestBlock();
    return prices.filter(([block]) => block >= earliest);
  },
  marks(marks) {
    const recent = marks.filter(mark => mark.block >= earliestBlock());
    // Marks of contract calls and transfers are dropped first.
    let surplus = recent.length - HISTORY.marks;
    return recent.filter(mark => mark.kind !== 'call' || surplus-- <= 0).slice(-HISTORY.marks);
  },
};

/**
 * Replaces a list of `state` if it has grown or shrunk. Otherwise its plots need not be drawn again.
 * @param {Loaded} wanted
 * @param {keyof TRIMMED} list
 * @param {Array} items
 */
function keep(wanted, list, items) {
  if (wanted !== loaded) return;
  const kept = TRIMMED[list](items);
  if (items.length !== state[list].length || kept.length !== items.length) state[list] = kept;
  render();
}

/** @type {(wanted: Loaded, from: number, to: number) => Promise<{blocks: Array, prices: Array, marks: Array}>} */
const readBlocks = (wanted, from, to) => api(`blocks?netuid=${wanted.netuid}&from=${from}&to=${to}`);

/**
 * Reads the blocks that have come since the last time.
 * @param {Loaded} wanted
 * @returns {Promise<object[]>} Their marks.
 */
async function readNewBlocks(wanted) {
  const { height } = state.network;
  const known = state.blocks.at(-1)?.height ?? 0;
  if (height <= known) return [];

  // After a warp or a long absence, begin again at the newest blocks, as a new page does.
  const from = Math.max(known, height - BLOCKS_PER_REQUEST) + 1;
  if (from > known + 1) {
    Object.assign(wanted, { firstBlock: undefined, lacksOlderBlocks: false });
    for (const list of ['prices', 'marks', 'blocks']) keep(wanted, list, []);
  }
  if (height - known > epochLimit(state.epochs) * shownSubnet()?.tempo) keep(wanted, 'epochs', []);

  const news = await readBlocks(wanted, from, height);
  wanted.firstBlock ??= news.blocks[0]?.height;
  for (const list of ['prices', 'marks', 'blocks']) keep(wanted, list, [...state[list], ...news[list]]);
  return news.marks;
}

/**
 * Finds an epoch in `state`, or else reads it.
 * @param {Loaded} wanted
 * @param {number} [block]
 * @returns {Promise<object | undefined>} Nothing if the node does not have it.
 */
async function readEpoch(wanted, block = 0) {
  if (wanted !== loaded || block <= (wanted.forgotten ?? 0)) return;
  const known = state.epochs.findLast(epoch => epoch.block === block);
  if (known) return known;

  const epoch = await api(`epoch?netuid=${wanted.netuid}&block=${block}`).then(indexed, error => {
    if (error.status !== 404) throw error;
    wanted.forgotten = block;
  });
  if (epoch) keep(wanted, 'epochs', [...state.epochs, epoch].sort((a, b) => a.block - b.block));
  return epoch;
}

/** @type {(wanted: Loaded) => boolean} */
const isOnScreen = wanted => wanted === loaded && !document.hidden && !state.view;

/**
 * Extends the prices and marks into the past.
 * @param {Loaded} wanted
 */
async function readOlderBlocks(wanted) {
  while (isOnScreen(wanted) && hasOlderBlocks(wanted)) {
    const { firstBlock } = wanted;
    // All pages cut the past at the same blocks, so that the server reads each part only once.
    const from = Math.max(earliestBlock(), firstBlock - 1 - (firstBlock - 2) % BLOCKS_PER_REQUEST);
    const older = await readBlocks(wanted, from, firstBlock - 1);
    // `readNewBlocks` may have begun again meanwhile.
    if (wanted.firstBlock !== firstBlock) return;

    wanted.firstBlock = older.blocks[0]?.height ?? firstBlock;
    wanted.lacksOlderBlocks = wanted.firstBlock > from;
    for (const list of ['prices', 'marks']) keep(wanted, list, [...older[list], ...state[list]]);
  }
}

/**
 * Reads missing epochs, newest first. Each epoch names the one before.
 * @param {Loaded} wanted
 */
async function readOlderEpochs(wanted) {
  const limit = epochLimit(state.epochs);

  let epoch = state.epochs.at(-1);
  for (let count = 1; epoch && count < limit && isOnScreen(wanted); count++) {
    epoch = await readEpoch(wanted, epoch.previous);
  }
}

/**
 * Reads what is missing of the past. After a failure, the next call tries again.
 * @param {Loaded} wanted
 */
async function readHistory(wanted) {
  if (wanted !== loaded || wanted.isReadingHistory) return;

  wanted.isReadingHistory = true;
  const results = await Promise.allSettled([readOlderBlocks(wanted), readOlderEpochs(wanted)]);
  wanted.hasHistoryFailed = results.some(({ status }) => status === 'rejected');
  wanted.isReadingHistory = false;
}

/** @returns {string} Where the prices and events begin. */
function describeHistory() {
  if (loaded.firstBlock === undefined) return '';
  const start = `History from block ${number(Math.max(loaded.firstBlock, earliestBlock()))}.`;
  if (loaded.hasHistoryFailed) return `${start} Some of the past could not be loaded.`;
  return hasOlderBlocks(loaded) ? `${start} Loading earlier blocks …` : start;
}

PANELS.alpha_price.remark = PANELS.events.remark = describeHistory;

/** Says at the start of the slider where the epochs begin. */
function showHistoryStart() {
  setText($('#first-epoch'), state.epochs.length ? `From epoch ${state.epochs[0].index}` : '');
}
