// The Blocks view: a player for the server's recording of a simulated network. No rule of consensus is computed here.
//
// Rules:
// 1. The URL holds the seed, the number of nodes, the actions and the step on screen.
// 2. Playing and rewinding only choose a frame of the recording. They replace the current entry of the history.
// 3. An action leads to a new URL, for which controls.js fetches a new recording. So the browser's Back undoes it.

/* global $, clamp, element, linksOf, networkDiagram, nodeTable, number, setAttributes, setChildren, setText */
/* exported blocks */

/**
 * The server's answer. network.js defines the other types.
 * @typedef {object} BlocksAnswer
 * @property {{frames: Frame[], messages: Transit[], is_stalled: boolean}} recording
 * @property {Object<string, {value: number|string, min?: number, max?: number}>} inputs
 * @property {{actions: number, action_ms: number}} limits
 * @property {string} command
 */

// How long a step stays on screen at normal speed.
const STEP_MS = 2400;
const MINOR_STEP_MS = 800;

// Browsers refuse as many changes of the URL as a held key would make.
const URL_INTERVAL_MS = 350;

const RECENT_EVENTS = 6;

class BlocksPlayer {
  /** @type {BlocksAnswer} */
  answer;
  /** @type {NodeState[]} The nodes at the current step. */
  nodes = [];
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
    $('#step-back').onclick = () => this.pauseAt(this.step - 1);
    $('#step-forward').onclick = () => this.pauseAt(this.step + 1);
    $('#timeline').oninput = event => this.pauseAt(event.target.valueAsNumber);
    $('#speed').onchange = () => this.goTo(this.step);

    // The actions may name nodes that a smaller network lacks.
    $('#node-count').onchange = ({ target }) => {
      location.hash = this.address({ nodes: target.value, actions: 'none', step: 0 });
    };
    $('#seed').onchange = ({ target }) => {
      if (target.reportValidity()) location.hash = this.address({ seed: target.valueAsNumber, step: 0 });
    };
  }

  /** @returns {Frame[]} */
  get frames() {
    return this.answer.recording.frames;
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

    this.drawSettings();
    this.show(answer.inputs.step.value);
    if (this.queued.length > 0) this.act(this.queued.shift());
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
    else if (!this.isAtEnd) this.goTo(this.step + 1);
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

  /** @param {number} node */
  toggleDoubleSigning(node) {
    this.act(() => `${this.nodes[node].signs_twice ? 'honest' : 'double'}-n${node}`);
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
    const step = this.frames.findIndex((frame, index) =>
      frame.kind === 'end' || (index > this.step && (frame.at > at || frame.kind === 'action')));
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
    const speed = Number($('#speed').value);
    const isUnderWay = message => message.first_frame <= step && step <= (message.last_frame ?? Infinity);
    const scene = { step, frame, nodes: this.nodes, messages: this.answer.recording.messages.filter(isUnderWay) };

    $('#diagram').style.setProperty('--glide', `${MINOR_STEP_MS * 0.8 / speed}ms`);
    this.drawDiagram(scene);
    this.drawTable(scene);
    this.drawPlayback(frame);
    this.drawFaults();
    this.drawRecentEvents();

    clearTimeout(this.playTimer);
    if (this.isPlaying) {
      const duration = frame.kind === 'minor' ? MINOR_STEP_MS : STEP_MS;
      this.playTimer = setTimeout(() => this.goTo(step + 1), duration / speed);
    }
  }

  drawSettings() {
    const { inputs, command } = this.answer;
    Object.assign($('#seed'), inputs.seed);
    $('#node-count').value = inputs.nodes.value;

    // Each word gets its own box, or a line could break after the dashes of a flag.
    $('#replay').replaceChildren(...command.split(' ').flatMap(word => [' ', element('span', {}, word)]).slice(1));

    const stories = [...document.querySelectorAll('#stories a')];
    const current = stories.find(story => story.hash === this.address({ step: 0 }));
    for (const story of stories) setAttributes(story, { 'aria-current': story === current });
    setText($('#synopsis'), (current ?? $('#synopsis')).dataset.synopsis);
  }

  /** @param {Frame} frame */
  drawPlayback(frame) {
    // A screen reader could not keep up with playback, so it reads the sentence only when the learner steps.
    setAttributes($('#narration'), { 'aria-live': this.isPlaying ? 'off' : 'polite', 'data-kind': frame.kind });
    setText($('#narration'), frame.sentence);

    const last = this.frames.length - 1;
    const position = `Step ${this.step} of ${last}, at ${number(frame.at)} ms`;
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
