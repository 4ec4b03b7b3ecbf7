// The buttons Buy and Sell, and the sentence below them that says what has become of a trade.
//
// Rules:
// 1. A dry run comes first. If it warns, the reader is asked, as in a terminal.
// 2. The sentence is about the newest trade, and follows it into a block even if the chain stops for a while.

/* global $, alpha, alphaPrice, api, capitalized, describe, follow, number, setText, shownSubnet, state, tao */
/* global typedWord, wake */
/* exported TRADE_VERBS, checkPendingTrade, forgetTrade, showHoldings, trade, tradeCommand */

/** @typedef {'add' | 'remove'} Verb */
/** @typedef {{ok?: boolean, text: string, json?: object, warnings?: string, isLost?: boolean}} Printed */

/** The verb of `taonet stake` for the id of each button's form. */
const TRADE_VERBS = { buy: 'add', sell: 'remove' };

/** @type {string | undefined} The ID of the newest trade, while it waits for the chain to go on. */
let pendingTrade;
/** The number of the newest trade. What becomes of an older one is not shown. */
let newestTrade = 0;
/** The alpha that the trader has with the chosen validator. */
let chosenStake = 0;

/**
 * @param {Verb} verb
 * @param {boolean} [minesBlock] Only a command of `dev` mines the block that a paused network needs.
 * @returns {string | undefined} Nothing while the form is incomplete.
 */
function tradeCommand(verb, minesBlock = state.network.production === 'manual') {
  const [{ trader }, hotkey, amount] = [state.network, $('#hotkey').value, typedWord($('#amount'))];
  if (!shownSubnet() || !hotkey || !amount) return;

  const start = minesBlock ? `dev impersonate ${trader} -- ${verb}-stake` : `stake ${verb} -k ${trader}`;
  return `${start} -H ${hotkey} -u ${state.netuid} --amount ${amount}`;
}

/** @type {(text: string, className?: string) => void} */
const sayOfTrade = (textContent, className = '') => Object.assign($('#traded'), { textContent, className });

/** @param {Printed} printed An amount that cannot be read is a usage error, which has no JSON. */
function sayWhyNot({ json, text }) {
  const reason = json?.error ? describe(json.error) : text.split('\n\n')[0].replace(/^error: (.*>': )?/, '');
  // A remedy may repeat the command, with the options that only this page needs.
  sayOfTrade(capitalized(reason.replace(/ --(json|yes|dry-run)\b/g, '')), 'failed');
}

/** @type {(command: string) => Promise<Printed>} */
const runForJson = command => api('command', `--json ${command}`)
  .catch(error => ({ text: error.message, isLost: !error.status }));

/**
 * @param {{events: object[]}} outcome A dry run, or an executed transaction.
 * @returns {{isPurchase: boolean, terms: string, size: number, price: number}}
 */
function readTrade({ events }) {
  const { fields } = events.findLast(event => ['StakeAdded', 'StakeRemoved'].includes(event.name));
  const size = (fields.alpha_out ?? fields.alpha_in + fields.fee) / 1e9;
  const cost = (fields.tao_in ?? fields.tao_out) / 1e9;
  const { name } = state.network.subnets.find(subnet => subnet.netuid === fields.netuid);
  const terms = `${alpha(size)} of subnet ${fields.netuid} ${name} for ${tao(cost)}`;
  return { isPurchase: 'tao_in' in fields, terms, size, price: cost / size };
}

/** @param {{events: object[], height: number}} executed */
function sayExecuted(executed) {
  const { isPurchase, terms, price } = readTrade(executed);
  const { trader, production } = state.network;
  const pause = production === 'interval' ? '' : ' The shares change only as more blocks are produced.';
  sayOfTrade(`${trader} ${isPurchase ? 'bought' : 'sold'} ${terms} in block ${number(executed.height)}, `
    + `at ${alphaPrice(price)} each.${pause}`);
}

/** @type {(dryRun: Printed) => boolean} */
function isConfirmed({ json, warnings }) {
  if (!warnings) return true;
  const { isPurchase, terms, size } = readTrade(json);
  const isAll = !isPurchase && alpha(size) === alpha(chosenStake);
  const plan = `${state.network.trader} would ${isPurchase ? 'buy' : 'sell'} ${terms}`
    + `${isAll ? ', which is the whole stake' : ''}.`;
  return confirm(`${plan}\n\n${capitalized(warnings.replace(/\s+/g, ' '))}\n\nTrade anyway?`);
}

function forgetTrade() {
  newestTrade++;
  pendingTrade = undefined;
  sayOfTrade('');
}

/** @param {Verb} verb */
async function trade(verb) {
  forgetTrade();
  const own = newestTrade;
  if (!/^[+\d.,]/.test(typedWord($('#amount')))) return sayOfTrade('The amount must be a positive number.', 'failed');

  const [command, unmined] = [tradeCommand(verb), tradeCommand(verb, false)];
  const dryRun = await runForJson(`${unmined} --dry-run`);
  if (own !== newestTrade) return;
  if (!dryRun.ok) return sayWhyNot(dryRun);
  if (!isConfirmed(dryRun)) return sayOfTrade('Nothing was traded.', 'hint');

  sayOfTrade('Waiting for the trade to be included in a block …', 'hint').scrollIntoView({ block: 'nearest' });
  follow();
  const printed = await runForJson(`--yes ${command}`);
  wake();
  if (own !== newestTrade) return;
  if (printed.ok) return sayExecuted(printed.json);
  if (printed.isLost) {
    return sayOfTrade('The answer was lost, so the trade may have run. Look under Activity before you repeat it.',
      'failed');
  }

  pendingTrade = printed.json?.error?.sentence.match(/transaction (\w+) is still pending/)?.[1];
  if (!pendingTrade) return sayWhyNot(printed);
  sayOfTrade('The trade is pending until the chain produces blocks again.', 'hint');
  await checkPendingTrade();
}

async function checkPendingTrade() {
  const id = pendingTrade;
  if (!id) return;

  const printed = await runForJson(`query tx ${id}`);
  if (id !== pendingTrade || !printed.ok) return;
  pendingTrade = undefined;
  if (printed.json.error) sayWhyNot(printed);
  else sayExecuted(printed.json);
}

/** @param {{name: string, hotkey: string}} [validator] The one that is chosen. */
function showHoldings(validator) {
  const { holdings, trader } = state.network;
  if (!holdings || !validator) return setText($('#holdings'), '');

  const stake = holdings.stakes.find(({ netuid, hotkey }) => netuid === state.netuid && hotkey === validator.hotkey);
  chosenStake = stake?.alpha ?? 0;
  setText($('#holdings'),
    `${trader} now has ${tao(holdings.balance)}, and ${alpha(chosenStake)} with ${validator.name}.`);
}
