// The page of a running network: it polls the API, and its buttons run commands.
//
// Rules:
// 1. A hidden page asks nothing. While a warp runs, or the reader looks at the past or into the explorer, it asks
//    only for the network.
// 2. Every list is bounded.
// 3. The token begins the fragment of the address, which a browser never sends by itself.

const POLL_MS = 500;
const KEPT = { epochs: 30, prices: 600, marks: 100, blocks: 40 };
/** How much of the past a new page reads. */
const FIRST = { epochs: 12, blocks: 240 };

/** The subnet and the branch that the lists in `state` belong to. */
let loaded = {};
let parameters = [];
/** The neurons to stake with, until an epoch tells who validates. */
let validators = [];
/** Ends the wait for the next poll. */
let wake = () => {};

const token = () => location.hash.slice(1).split('/')[0];

async function api(path, body) {
  const headers = { authorization: `Bearer ${token()}` };
  const response = await fetch(`api/${path}`, { method: body ? 'POST' : 'GET', headers, body }).catch(() => {
    throw new Error('The network does not answer. If it still runs, `taonet page` prints its address.');
  });
  const answer = await response.json();
  if (response.ok) return answer;
  throw Object.assign(new Error(`${answer.error.sentence}. ${answer.error.remedy}`), { status: response.status });
}

async function run(command) {
  const { ok, text } = await api('command', command);
  if (!ok) throw new Error(text);
  return text;
}

/** Runs the command of a button, and shows what it prints. */
async function act(command) {
  const text = element('span', {}, '…');
  $('#result').hidden = false;
  $('#result pre').replaceChildren(`$ taonet ${command}\n`, text);
  follow();
  text.textContent = await run(command).catch(error => {
    text.className = 'failed';
    return error.message;
  });
  $('#result pre').scrollTop = $('#result pre').scrollHeight;
  wake();
}

function follow() {
  closeStory();
  choose({ cursor: undefined });
}

/** Forgets the past if it is that of another subnet, or was reverted. */
function forgetOtherPast() {
  const key = [state.netuid, shownSubnet()?.registered_at, state.network.branch].join();
  if (key === loaded.key) return;
  [loaded, validators] = [{ key }, []];
  Object.assign(state, { epochs: [], prices: [], marks: [], blocks: [], isLoading: true });
  follow();
}

async function poll() {
  const before = state.network;
  const network = await api('network');
  // While no node tells the height, as during a revert, the last picture stays.
  const answers = network.height > 0;
  const { height, branch, subnets, proposals, holders_govern } = answers ? network : before;
  state.network = { ...network, height, branch, subnets, proposals, holders_govern };
  if (!shownSubnet() || !before.subnets.length) state.netuid = subnets[0]?.netuid ?? 1;
  forgetOtherPast();
  render();
  const isWarping = before.height > 0 && height - before.height > FIRST.blocks;
  if (answers && !isWarping && state.cursor === undefined && !state.view) {
    const wanted = loaded;
    await readPast(wanted).finally(() => {
      state.isLoading &&= wanted !== loaded;
      render();
    });
  }
  const until = network.safe_mode_until;
  const safeMode = until && `safe mode: no value moves until block ${until.toLocaleString('en')}`;
  return verdict(network) ?? network.problem ?? safeMode;
}

/** The first problem of a network that is not well, with its remedy. */
function verdict({ problems: [first, ...others] }) {
  const more = others.length > 0 ? ` (and ${others.length} more: see taonet status)` : '';
  return first && `not well: ${first.sentence}${more}. Try: ${first.remedy}`;
}

/** The last items. Marks of contract calls and transfers are dropped first. */
function shorten(items, count) {
  let surplus = items.length - count;
  return items.filter(item => item.kind !== 'call' || surplus-- <= 0).slice(-count);
}

/** Reads what is new. The reader may choose another subnet meanwhile; then the answers are dropped. */
async function readPast(wanted) {
  const { netuid, network: { height, dev } } = state;
  const read = (what, query = {}) => api(`${what}?${new URLSearchParams({ netuid, ...query })}`);
  const keep = (list, items) => {
    if (wanted === loaded && items.length !== state[list].length) state[list] = shorten(items, KEPT[list]);
    render();
  };
  const known = state.blocks.at(-1)?.height ?? 0;
  const from = Math.max(known, height - FIRST.blocks) + 1;
  if (from > known + 1) ['prices', 'marks', 'blocks'].forEach(list => keep(list, []));
  if (height - known > FIRST.epochs * shownSubnet()?.tempo) keep('epochs', []);
  const last = shownSubnet()?.last_epoch;
  if (from <= height) {
    const news = await read('blocks', { from, to: height });
    Object.keys(news).forEach(list => keep(list, [...state[list], ...news[list]]));
    wanted.hasParameters &&= news.marks.every(mark => mark.kind !== 'event');
  }
  if (dev && last !== undefined && !wanted.hasParameters) {
    parameters = (await read('parameters')).parameters.filter(parameter => parameter.who !== 'fixed');
    ({ validators } = await read('validators'));
    wanted.hasParameters = true;
    showParameter();
  }
  // Each epoch names the one before. What takes too long waits for the next poll, so that blocks keep coming.
  const end = performance.now() + POLL_MS / 2;
  for (let block = last, count = 0; block > (wanted.forgotten ?? 0) && count < FIRST.epochs; count++) {
    let epoch = state.epochs.find(epoch => epoch.block === block);
    if (!epoch) {
      if (wanted !== loaded || performance.now() > end) return;
      epoch = await read('epoch', { block }).then(indexed, error => {
        if (error.status !== 404) throw error;
        wanted.forgotten = block;
      });
      if (epoch) keep('epochs', [...state.epochs, epoch].sort((a, b) => a.block - b.block));
    }
    block = epoch?.previous;
  }
}

function showParameter() {
  const name = $('#parameter').value || 'kappa';
  const { doc, shown: { value, min, max } } = parameters.find(parameter => parameter.name === name);
  setOptions($('#parameter'), parameters.map(parameter => [parameter.name, parameter.name]));
  $('#parameter').value = name;
  if (loaded.parameter !== `${name} ${value}`) $('#value').value = value;
  loaded.parameter = `${name} ${value}`;
  setText($('#parameter-doc'), `${doc} From ${min} to ${max}; now ${value}.`);
  render();
}

/** The label and the command of each button, by the id of its form. A button without a command is disabled. */
function buttons() {
  const { netuid, network: { production, nodes, checkpoints, trader } } = state;
  const [hotkey, parameter, saved] = ['hotkey', 'parameter', 'saved'].map(id => $(`#${id}`).value.trim());
  // A value in a command is one word of ASCII: `0.5 τ` becomes `0.5TAO`.
  const [amount, value] = ['amount', 'value'].map(id =>
    $(`#${id}`).value.trim().replace(/\s+(?=\D)/g, '').replace(/τ$/, 'TAO').replace(/α$/, 'alpha'));
  const trade = verb => {
    // Only a command of `dev` mines the block that a paused network needs.
    const start = production === 'manual' ? `dev impersonate ${trader} -- ${verb}-stake` : `stake ${verb} -k ${trader}`;
    return hotkey && amount && `${start} -H ${hotkey} -u ${netuid} --amount ${amount}`;
  };
  const half = nodes.slice(0, nodes.length / 2).map(node => node.name).join();
  let free = 1;
  while (checkpoints.includes(`c${free}`)) free++;
  return {
    pause: production === 'interval' ? ['Pause', 'dev blocks manual'] : ['Resume', 'dev blocks interval'],
    mine: ['Mine a block', 'dev mine 1'],
    warp: ['Next epoch', shownSubnet() && `dev warp --epochs 1 -u ${netuid}`],
    partition: ['Cut in two', half && `net partition ${half}`],
    heal: ['Heal links', 'net heal'],
    buy: ['Buy with τ', trade('add')],
    sell: ['Sell α', trade('remove')],
    set: ['Set', value && `dev set-param ${netuid} ${parameter} ${value}`],
    checkpoint: ['Save', `dev checkpoint c${free}`],
    revert: ['Go back', saved && `dev revert ${saved}`],
  };
}

function showControls() {
  $('#controls').hidden = !state.network.dev;
  if (!state.network.dev) return;
  setOptions($('#saved'), state.network.checkpoints.map(name => [name, name]));
  const option = ({ hotkey, name }) => [name in state.network.participants ? name : hotkey, name];
  const ofEpoch = shownEpoch()?.neurons.filter(isValidator) ?? [];
  setOptions($('#hotkey'), (ofEpoch.length ? ofEpoch : validators).map(option));
  for (const [id, [label, command]] of Object.entries(buttons())) {
    const [button, code] = $(`#${id}`).children;
    setText(button, label);
    button.disabled = !command;
    setText(code, command ? `taonet ${command}` : '');
  }
}

function showStatus() {
  const [{ height, production, slot_ms: slot, problem }, subnet] = [state.network, shownSubnet()];
  const left = subnet?.next_epoch ? Math.max(0, subnet.next_epoch - height) : undefined;
  const seconds = Math.ceil(left * slot / 1000);
  const time = seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
  const wait = production === 'interval' && !problem ? time : `${left} block${left === 1 ? '' : 's'}`;
  const question = subnet?.question ? `“${subnet.question}”` : 'questions.';
  setText($('#about'), height && !subnet ? 'This network has no subnet yet. `taonet subnets create` makes one.'
    : `Miners answer ${question} Validators rate them, and each epoch pays in alpha (α).`);
  setText($('#market-note'), subnet?.note ?? '');
  $('#market-note').hidden = !subnet?.note;
  setText($('#next-epoch'), left === undefined ? '–' : `in ${wait}`);
  $('#progress').value = clamp(1 - left / subnet?.tempo, 0, 1) || 0;
  setAttributes($('#follow'), { 'aria-pressed': state.cursor === undefined });
}

async function watch() {
  for (;;) {
    if (!document.hidden) {
      const problem = await poll().catch(error => error.message) ?? '';
      setText($('#problem'), problem.replace(/^./, letter => letter.toUpperCase()));
    }
    await new Promise(resolve => {
      wake = resolve;
      if (!document.hidden) setTimeout(resolve, POLL_MS);
    });
  }
}

PANELS.governance = {
  title: 'Governance', hint: 'Who changes the rules, and what stops a theft.', plot: bars,
  needs: () => [state.network],
  data() {
    const { holders_govern: byHolders, safe_mode_until: until, proposals } = state.network;
    const row = (name, text, command) => ({ name, note: '', text, click: () => showAnswer(name, command) });
    return [
      row('Who governs', byHolders ? 'the holders' : 'one key', 'governance list'),
      row('Safe mode', until ? `until block ${number(until)}` : 'off', 'safe-mode show'),
      ...proposals.map(({ number: index, status, calls, ayes, nays }) => ({
        ...row(`Proposal ${index}`, status, `governance show ${index}`),
        note: `${calls.join(', ')}: ${number(Math.round(ayes))}\u00a0τ for, ${number(Math.round(nays))}\u00a0τ against`,
      })),
    ];
  },
};

source = {
  run,
  href: path => `#${token()}${path && `/${encodeURI(path)}`}`,
  explain: (epoch, topic) => run(explainCommand(epoch, topic)),
  changed() {
    forgetOtherPast();
    if (state.cursor === undefined) wake();
  },
};

for (const form of document.querySelectorAll('#controls form')) {
  const code = element('code', { id: `${form.id}-command` });
  const button = setAttributes(element('button'), { 'aria-describedby': code.id });
  form.append(button, code);
  form.onsubmit = async event => {
    event.preventDefault();
    if (button.ariaBusy) return;
    button.ariaBusy = true;
    await act(buttons()[form.id][1]);
    button.ariaBusy = null;
  };
}
$('#controls').oninput = render;
$('#parameter').onchange = showParameter;
$('#follow').onclick = () => state.cursor === undefined ? choose({ cursor: state.network.height }) : follow();
$('#result button').onclick = () => $('#result').hidden = true;
document.onvisibilitychange = () => wake();
document.body.classList.add('is-live', 'is-loading');
state.isLoading = true;
updates.push(showStatus, showControls);
[...USUAL_PANELS, 'events', 'governance'].forEach(name => addPanel(name));
$('#panel-governance').append($('#guard').content);
$('#panel-governance form').onsubmit = event => {
  event.preventDefault();
  showAnswer('The guard of a coldkey', `guard show ${event.target[0].value.trim()}`);
};
render();
watch();
