// The Blocks view: a player for the server's recording of a simulated network. No rule of consensus is computed here.
//
// Rules:
// 1. The URL holds the seed, the number of nodes, the actions and the step on screen.
// 2. Playing and rewinding only choose a frame of the recording. They replace the current entry of the history.
// 3. An action leads to a new URL, for which controls.js fetches a new recording. So the browser's Back undoes it.
// 4. A story is the start of a recording, up to its first final block. A step is one phase, or one message.

/* global $, clamp, drawChains, element, linksOf, networkDiagram, nodeTable, number, numberField */
/* global setAttributes, setChildren, setText, sum */
/* exported blocks */

/**
 * The server's answer. network.js defines the other types.
 * @typedef {{last_frame: number, summary: string}} Phase
 * @typedef {object} BlocksAnswer
 * @property {{frames: Frame[], phases: Phase[], messages: Transit[], is_stalled: boolean, fork: ?string}} recording
 * @property {Object<string, {value: number|string, min?: number, max?: number}>} inputs
 * @property {{actions: number, action_ms: number}} limits
 * @property {string} command
 */

// How long a step stays on screen at normal speed.
const STEP_MS = 2400;
const MINOR_STEP_MS = 800;

// A phase stays for as long as its summary takes to read, within these bounds.
const WORD_MS = 200;
const PHASE_MS = [2400, 5000];

// A story plays faster if it would take longer than this.
const STORY_MS = 56_000;

// Browsers refuse as many changes of the URL as a held key would make.
const URL_INTERVAL_MS = 350;

const RECENT_EVENTS = 6;

/**
 * The number of frames up to the one in which the last running node gets its first block.
 * @type {(frames: Frame[]) => number}
 */
function storyLength(frames) {
  const nodes = [];
  return 1 + frames.findIndex(({ changes }) => {
    for (const changed of changes) nodes[changed.node] = changed;
    return nodes.every(({ chain, consensus }) => chain.length > 0 || !consensus);
  });
}

/** @type {(phase: Phase) => number} */
const readingTime = phase => clamp(phase.summary.split(' ').length * WORD_MS, ...PHASE_MS);

class BlocksPlayer {
  /** @type {BlocksAnswer} */
  answer;
  /** @type {Frame[]} The frames that can be shown: all of the recording, or those of a story. */
  frames = [];
  /** @type {Phase[]} The phases of those frames. */
  phases = [];
  /** @type {NodeState[]} The nodes at the current step. */
  nodes = [];
  /** What the reading time of each phase is multiplied by. */
  haste = 1;
  step = 0;
  isPlaying = false;
  playTimer = 0;
  urlTimer = 0;
  /** The URL's hash that the recording belongs to. While the URL has another one, the recording is out of date. */
  hash = '';
  /** The hash to which the last action has led. */
  actionHash = '';
  /** @type {(() => string)[]} Actions that wait for the recording of the action before them. */
  queued = [];

  constructor() {
    this.drawTable = nodeTable($('#states tbody'));
    this.drawDiagram = networkDiagram($('#diagram'), {
      onNode: node => this.toggleCrash(node),
      onLink: link => this.toggleLink(link),
    });

    $('#play').onclick = () => this.togglePlaying();
    $('#rewind').onclick = () => this.pauseAt(0);
    $('#step-back').onclick = () => this.pauseAt(this.previousStop);
    $('#step-forward').onclick = () => this.pauseAt(this.nextStop);
    $('#timeline').oninput = event => this.pauseAt(event.target.valueAsNumber);
    $('#speed').onchange = $('#stride').onchange = () => this.goTo(this.step);

    // The actions may name nodes that a smaller network lacks.
    $('#node-count').onchange = ({ target }) => {
      location.hash = this.address({ nodes: target.value, actions: 'none', step: 0 });
    };
    this.showSeed = numberField($('#seed'), 'seed', seed => {
      location.hash = this.address({ seed, step: 0 });
    });
  }

  /** @returns {Phase[]} Where Step, Back and Play stop, unless they stop at every message. */
  get stops() {
    return $('#stride').value === 'phase' ? this.phases : [];
  }

  /** @returns {number} */
  get nextStop() {
    return this.stops.find(phase => phase.last_frame > this.step)?.last_frame ?? this.step + 1;
  }

  /** @returns {number} */
  get previousStop() {
    return this.stops.findLast(phase => phase.last_frame < this.step)?.last_frame ?? this.step - 1;
  }

  /** @returns {HTMLAnchorElement|undefined} The link of the story that the inputs belong to. */
  get story() {
    return [...document.querySelectorAll('#stories a')].find(story => story.hash === this.address({ step: 0 }));
  }

  /** @returns {boolean} */
  get isAtEnd() {
    return this.step === this.frames.length - 1;
  }

  /** @returns {string[]} The actions up to the current step. */
  get pastActions() {
    const count = this.frames.slice(0, this.step + 1).filter(frame => frame.kind === 'action').length;
    return this.answer.inputs.actions.value.split('_').slice(0, count);
  }

  /** @returns {string} Why no action can be added at the current step, or nothing if one can. */
  get limitReached() {
    const { actions, action_ms: latest } = this.answer.limits;
    const hasForked = this.answer.recording.fork && this.frames[this.step].at === this.frames.at(-1).at;
    if (hasForked) return 'A fork ends the run. Rewind or start over.';
    if (this.pastActions.length >= actions) return `A run can have ${actions} actions. Rewind or start over.`;
    if (this.frames[this.step].at > latest) return `Faults must start by ${number(latest)} ms. Rewind or start over.`;
    return '';
  }

  /** @returns {boolean} Whether a longer run is possible and would show more. */
  get canContinue() {
    return !this.answer.recording.is_stalled && !this.limitReached;
  }

  /** @param {BlocksAnswer} answer */
  load(answer) {
    // Playback carries on after an action, but not after any other change of the URL.
    if (location.hash !== this.actionHash) {
      this.isPlaying = false;
      this.queued = [];
    }
    this.answer = answer;
    this.hash = location.hash;
    this.actionHash = '';

    this.chooseFrames();
    this.drawSettings();
    this.show(answer.inputs.step.value);
    if (this.queued.length > 0) this.act(this.queued.shift());
  }

  /** Cuts a story short after its first block, unless the URL names a later step. */
  chooseFrames() {
    const { frames, phases } = this.answer.recording;
    Object.assign(this, { frames, phases, haste: 1 });

    const ending = this.story?.dataset.ending;
    const length = storyLength(frames);
    if (!ending || this.answer.inputs.step.value > length) return;

    const { at } = frames[length - 1];
    this.frames = [...frames.slice(0, length), { at, kind: 'end', node: null, sentence: ending, changes: [] }];
    this.phases = [...phases.filter(phase => phase.last_frame < length), { last_frame: length, summary: ending }];
    this.haste = Math.min(1, STORY_MS / sum(this.phases.slice(1, -1).map(readingTime)));
  }

  /**
   * The hash for what is on screen, with some inputs changed.
   * @type {(changes?: object) => string}
   */
  address(changes = {}) {
    const { seed, nodes, actions } = this.answer.inputs;
    const inputs = { seed: seed.value, nodes: nodes.value, actions: actions.value, step: this.step, ...changes };
    return `#blocks?${new URLSearchParams(inputs)}`;
  }

  /** Writes the step into the URL: at once, or when `URL_INTERVAL_MS` have passed since the last write. */
  saveStep() {
    if (this.urlTimer || location.hash !== this.hash || this.hash === this.address()) return;

    this.hash = this.address();
    history.replaceState(null, '', this.hash);
    this.urlTimer = setTimeout(() => {
      this.urlTimer = 0;
      this.saveStep();
    }, URL_INTERVAL_MS);
  }

  togglePlaying() {
    this.isPlaying = !this.isPlaying;
    if (!this.isPlaying) this.goTo(this.step);
    else if (!this.isAtEnd) this.goTo(this.nextStop);
    else if (this.canContinue) this.act(() => 'wait');
    else this.goTo(0);
  }

  /** @param {number} step */
  pauseAt(step) {
    this.isPlaying = false;
    this.goTo(step);
  }

  /** @param {number} step */
  goTo(step) {
    if (location.hash !== this.hash) return;

    this.show(clamp(step, 0, this.frames.length - 1));
    this.saveStep();
  }

  /** @param {number} node */
  toggleCrash(node) {
    this.act(() => `${this.nodes[node].consensus ? 'crash' : 'restart'}-n${node}`);
  }

  /**
   * A node that starts to cheat works together with those that already do.
   * @param {number} node
   */
  toggleDoubleSigning(node) {
    this.act(() => {
      if (this.nodes[node].signs_twice) return `honest-n${node}`;

      const cheats = this.nodes.filter(state => state.signs_twice || state.node === node);
      const names = cheats.map(cheat => `n${cheat.node}`).join('.');
      return `${cheats.length > 1 ? 'collude' : 'double'}-${names}`;
    });
  }

  /** @param {Link} link */
  toggleLink({ a, b }) {
    this.act(() => `${this.nodes[a].cut.includes(b) ? 'heal' : 'cut'}-n${a}-n${b}`);
  }

  /**
   * Adds an action at the current time, and drops all later ones.
   * @param {() => string} action Called when the action's turn comes, because it depends on the state by then.
   */
  act(action) {
    if (location.hash !== this.hash) {
      this.queued.push(action);
      return;
    }
    if (this.limitReached) {
      this.queued = [];
      return;
    }

    // The other events of this millisecond happen first, so the action's frame will come after theirs.
    const { at } = this.frames[this.step];
    const step = this.answer.recording.frames.findIndex((frame, index) =>
      frame.kind === 'end' || frame.at > at || (index > this.step && frame.kind === 'action'));
    const actions = [...this.pastActions, `${at}-${action()}`].join('_');

    // Back must return to this very step, even if `saveStep` is still waiting.
    this.hash = this.address();
    history.replaceState(null, '', this.hash);

    this.actionHash = this.address({ actions, step });
    location.hash = this.actionHash;
  }

  /**
   * Draws a step, and schedules the next one during playback.
   * @param {number} step
   */
  show(step) {
    this.step = step;
    this.isPlaying &&= !this.isAtEnd;

    this.nodes = [];
    for (const { changes } of this.frames.slice(0, step + 1)) {
      for (const changed of changes) this.nodes[changed.node] = changed;
    }

    const frame = this.frames[step];
    const phase = this.stops.find(stop => stop.last_frame === step);
    const speed = Number($('#speed').value);
    const isUnderWay = message => message.first_frame <= step && step <= (message.last_frame ?? Infinity);
    const messages = frame.kind === 'end' ? [] : this.answer.recording.messages.filter(isUnderWay);
    const scene = { step, frame, nodes: this.nodes, messages };

    $('#diagram').style.setProperty('--glide', `${MINOR_STEP_MS * 0.8 / speed}ms`);
    this.drawDiagram(scene);
    this.drawTable(scene);
    drawChains($('#chains'), scene);
    this.drawPlayback(frame, phase);
    this.drawFaults();
    this.drawRecentEvents();

    clearTimeout(this.playTimer);
    if (this.isPlaying) {
      let duration = frame.kind === 'minor' ? MINOR_STEP_MS : STEP_MS;
      if (phase) duration = readingTime(phase) * this.haste;
      this.playTimer = setTimeout(() => this.goTo(this.nextStop), duration / speed);
    }
  }

  drawSettings() {
    const { inputs, command } = this.answer;
    this.showSeed(inputs.seed.value);
    $('#node-count').value = inputs.nodes.value;

    // Each word gets its own box, or a line could break after the dashes of a flag.
    $('#replay').replaceChildren(...command.split(' ').flatMap(word => [' ', element('span', {}, word)]).slice(1));

    const current = this.story;
    for (const story of $('#stories').children) setAttributes(story, { 'aria-current': story === current });
    setText($('#synopsis'), (current ?? $('#synopsis')).dataset.synopsis);
  }

  /** @type {(frame: Frame, phase?: Phase) => void} */
  drawPlayback(frame, phase) {
    // A screen reader could not keep up with playback, so it reads the sentence only when the learner steps.
    setAttributes($('#narration'), { 'aria-live': this.isPlaying ? 'off' : 'polite', 'data-kind': frame.kind });
    setText($('#narration'), phase?.summary ?? frame.sentence);

    const last = this.frames.length - 1;
    const count = phase ? `${this.phases.indexOf(phase)} of ${this.phases.length - 1}` : `${this.step} of ${last}`;
    const position = `${phase ? 'Phase' : 'Step'} ${count}, at ${number(frame.at)} ms`;
    Object.assign($('#timeline'), { max: last, value: this.step, ariaValueText: position });
    setText($('#position'), position);

    let label = this.isPlaying ? 'Pause' : 'Play';
    if (this.isAtEnd) label = this.canContinue ? 'Continue' : 'Replay';
    setText($('#play'), label);
  }

  drawFaults() {
    const { limitReached } = this;
    setText($('#limit'), limitReached);

    const drawToggle = (button, { label, isOn, click }) => {
      setText(button, label);
      setAttributes(button, { 'aria-pressed': isOn, 'aria-disabled': Boolean(limitReached) });
      button.onclick = click;
    };
    const drawToggles = (selector, toggles) => setChildren($(selector), toggles, () => element('button'), drawToggle);

    drawToggles('#crashes', this.nodes.map(({ node, consensus }) =>
      ({ label: `n${node}`, isOn: !consensus, click: () => this.toggleCrash(node) })));
    drawToggles('#double-signers', this.nodes.map(({ node, signs_twice: isOn }) =>
      ({ label: `n${node}`, isOn, click: () => this.toggleDoubleSigning(node) })));
    drawToggles('#cuts', linksOf(this.nodes).map(link =>
      ({ label: `n${link.a}–n${link.b}`, isOn: link.isCut, click: () => this.toggleLink(link) })));
  }

  drawRecentEvents() {
    const events = this.frames.slice(0, this.step + 1).filter(frame => frame.kind !== 'minor');
    const createItem = () => element('li', {}, element('small'), element('span'));

    setChildren($('#recent'), events.slice(-RECENT_EVENTS).reverse(), createItem, (item, { at, sentence }) => {
      setText(item.firstChild, `${number(at)} ms`);
      setText(item.lastChild, sentence);
    });
  }
}

/**
 * The view, in the form that views.js describes.
 * @returns {(answer: BlocksAnswer, isOutdated: boolean) => void}
 */
function blocks() {
  const player = new BlocksPlayer();
  return (answer, isOutdated) => {
    if (!isOutdated) player.load(answer);
  };
}
