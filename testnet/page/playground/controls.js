// Connects the sliders, the URL and the server.
//
// Rules:
// 1. The state is the URL's `#view?name=value&…`. The server checks it, and knows the defaults and the limits.
// 2. One request is under way at a time, so answers come in order. Only the newest state's answer moves the sliders.
// 3. A slider enters the history when it is released, and once until another one moves.
// 4. The server reads what is typed into a field. Only a number that it accepts enters the state.
//
// The server joins plots.js and the scripts of this folder into one script. A change of the URL (`followUrl`) or
// of a slider calls `load`, which asks the server, draws the answer with its function in `VIEWS`, and updates the
// sliders from the answer's `inputs`.

/* global $, COLOUR, VIEWS, element, number, setAttributes, setText */

const ANSWER_TIME_MS = 30_000;
// The Yuma view opens with the stakes and weights of lesson 1. The server's defaults differ, and saved links rely on
// them for the inputs that they leave out.
const LESSON_1 = 'ann=4000&ben=4000&eve=2000&ann.good=90&ann.fair=0&ann.pal=10&ben.good=80&ben.fair=0&ben.pal=20';
const all = selector => [...document.querySelectorAll(selector)];
// `state` is the newest `{view, query}`. Each change makes a new object, so `load` can compare by identity.
let state, isLoading;
/** Settles when the text that was last entered into a field has been accepted or refused. */
let lastEntry;

/**
 * Makes a text field take the numbers of an input. A field of the type `number` would drop a comma without a word.
 * After a text that the server refuses, the field returns to its value, and the reason stays below it.
 * @param {HTMLInputElement} field
 * @param {string} name The input's name in the URL.
 * @param {(value: number) => void} accept Called with the number that the user has entered.
 * @returns {(value: number) => void} The function that shows a value.
 */
function numberField(field, name, accept) {
  const refusal = element('p', { className: 'failed', role: 'alert' });
  field.closest('.sliders, #run-settings').after(refusal);

  let shown = '';
  let isTyping = false;
  /** The request for the last text that was entered, until it is answered or no longer wanted. */
  let request;

  // An answer must not overwrite a number that is being typed or read.
  const show = value => {
    shown = value;
    if (!isTyping && !request) field.value = value;
  };

  const forget = () => {
    request = undefined;
    setText(refusal, '');
  };
  field.parentElement.addEventListener('input', forget);
  addEventListener('hashchange', forget);
  $('#reset').addEventListener('click', () => {
    isTyping = false;
    forget();
    show(shown);
  });

  const read = async () => {
    isTyping = false;
    const own = request = ask({ view: state.view, query: new URLSearchParams({ [name]: field.value }) });
    const { problem, inputs } = await own;
    if (request !== own) return;

    request = undefined;
    const label = field.ariaLabel ?? field.labels[0].textContent.trim();
    setText(refusal, problem?.replace(`“${name}”`, `“${label}”`) ?? '');
    show(problem ? shown : inputs[name].value);
    if (!problem) accept(shown);
  };

  field.oninput = () => { isTyping = true; };
  field.onchange = () => { lastEntry = read(); };
  field.onblur = () => {
    isTyping = false;
    show(shown);
  };
  return show;
}

/** Turns a `data-input` into a slider with a field. Returns the function that shows `{value, min, max}`. */
function slider(parent) {
  const { input: name, step = '1', unit = '' } = parent.dataset;
  const [ariaLabel, limits] = [parent.textContent, element('small')];
  const field = element('input', { type: 'text', ariaLabel, inputMode: step < 1 ? 'text' : 'numeric' });
  const range = element('input', { type: 'range', ariaLabel, step });
  parent.replaceChildren(element('span', {}, ariaLabel, limits), field, unit, range);
  parent.style.setProperty('--colour', `var(--${COLOUR[name.split('.')[0]] ?? 'accent'})`);

  const set = value => {
    const query = new URLSearchParams(state.query);
    query.set(name, range.value = value);
    showInField(value);
    load({ ...state, query });
  };

  // A history entry has the name of the slider that made it, so further moves of that slider replace it.
  const remember = () => {
    const hash = `#${state.view}?${state.query}`;
    if (hash !== location.hash) history[history.state === name ? 'replaceState' : 'pushState'](name, '', hash);
  };

  // Browsers refuse as many changes of the URL as a held key would make.
  let isHeld;
  range.onkeydown = event => { isHeld = event.repeat && event.key !== 'Tab'; };
  range.onkeyup = range.onblur = () => {
    if (isHeld) remember();
    isHeld = false;
  };
  range.oninput = () => set(range.value);
  range.onchange = () => isHeld || remember();

  const showInField = numberField(field, name, value => {
    set(value);
    remember();
  });

  // The first answer opens the folded section of a slider that the URL sets.
  let isFirst = true;
  return ({ value, min, max }) => {
    Object.assign(range, { min, max, value });
    showInField(value);
    field.style.width = `${Math.max(String(max).length, step.length) + 2}ch`;
    const isCustom = state.query.has(name) && state.query.get(name) !== new URLSearchParams(LESSON_1).get(name);
    if (isCustom && isFirst) parent.closest('details')?.setAttribute('open', '');
    isFirst = false;
    setText(limits, `${number(min)} to ${number(max)}`);
  };
}

const SLIDERS = new Map(all('[data-input]').map(parent => [parent.dataset.input, slider(parent)]));

/** The server's answer, or `{problem}`. */
async function ask({ view, query }) {
  if (!VIEWS.has(view)) return { problem: `There is no view “${view.slice(0, 40)}”. Choose one above.` };
  if (String(query).length > 1000) return { problem: 'The URL is too long: its inputs are limited to 1,000 characters.' };
  try {
    const options = { headers: { authorization: 'Bearer playground' }, signal: AbortSignal.timeout(ANSWER_TIME_MS) };
    const { error, ...answer } = await (await fetch(`api/${view}?${query}`, options)).json();
    if (!error) return answer;
    const problem = `${error.sentence.replace(/^./, one => one.toUpperCase())}. ${error.remedy}`;
    return { problem: problem.replace(/`([^`]*)`/g, '“$1”') };
  } catch {
    return { problem: 'The playground is not responding. Run “taonet playground” and reload this page.' };
  }
}

async function load(next) {
  state = next;
  // If a request is under way, its own call of `load` will pick up the new state afterwards.
  if (isLoading) return;

  isLoading = true;
  const answer = await ask(next);
  isLoading = false;

  if (!answer.problem) VIEWS.get(next.view)(answer, state !== next);

  // An outdated answer is still drawn, so that the figures follow a drag, but it must not move the sliders.
  if (state !== next) return load(state);

  setText($('#problem'), answer.problem ?? '');
  for (const view of all('article')) view.hidden = !!answer.problem || view.dataset.view !== state.view;
  for (const [name, input] of Object.entries(answer.inputs ?? {})) SLIDERS.get(name)?.(input);
}

/** @type {(hash: string) => HTMLAnchorElement|undefined} */
const tabOf = hash => all('nav a').find(link => link.hash.split('?')[0] === hash.split('?')[0]);

function followUrl() {
  const [name, ...query] = location.hash.slice(1).split('?');
  const view = name || 'yuma';
  for (const link of all('nav a')) setAttributes(link, { 'aria-current': link === tabOf(`#${view}`) });
  $('#reset').hash = VIEWS.has(view) ? view : 'yuma';
  load({ view, query: new URLSearchParams(query.join('?') || (view === 'yuma' ? LESSON_1 : '')) });
}

for (const link of all('nav a')) {
  link.onclick = async event => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();

    // This click may have ended the typing of a number, which belongs to the view that is being left.
    await lastEntry;
    if (link.ariaCurrent !== 'true' || $('#problem').textContent) location.hash = link.hash;
  };
}

// A field must not lose the focus to this link, because that would enter the number that is being typed.
$('#reset').onmousedown = event => event.preventDefault();

// A tab leads back to the last valid settings of its view.
addEventListener('hashchange', ({ oldURL }) => {
  const { hash } = new URL(oldURL);
  if (tabOf(hash) && !$('#problem').textContent) tabOf(hash).hash = hash;
  followUrl();
});
followUrl();
