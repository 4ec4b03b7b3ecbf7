// The figures of the Blocks view: a diagram of the nodes with their messages, their chains, and their states.
//
// The types below are those of consensus/netsim/src/scripted/recording.rs. Messages move by a CSS transition,
// which playground.css leaves out for readers who prefer reduced motion.

/* global element, largest, setAttributes, setChildren, setText, smallest */
/* exported drawChains, linksOf, networkDiagram, nodeTable */

/**
 * @typedef {{height: number, round: number, step: string, lock: ?string, is_proposer: boolean, is_jailed: boolean,
 *   quorum: number, prevotes: (?string)[], precommits: (?string)[]}} ConsensusState
 * @typedef {{height: number, name: string, signers: number[]}} FinalBlock
 * @typedef {{node: number, signs_twice: boolean, cut: number[], head: ?string, chain: FinalBlock[],
 *   consensus: ?ConsensusState}} NodeState
 * @typedef {{at: number, kind: string, node: ?number, sentence: string, changes: NodeState[]}} Frame
 * @typedef {{height: number, round: number, value: string, hash: ?string}} Subject
 * @typedef {{from: number, to: number, kind: string, subject: ?Subject, sent_at: number, due_at: number,
 *   first_frame: number, last_frame: ?number, is_lost: boolean}} Transit
 * @typedef {{step: number, frame: Frame, nodes: NodeState[], messages: Transit[]}} Scene
 * @typedef {{a: number, b: number, isCut: boolean}} Link
 * @typedef {{x: number, y: number}} Point
 */

// Sizes in the units of the diagram's `viewBox`. The centres of the nodes keep `INSET` away from its edges.
const DIAGRAM_WIDTH = 440;
const INSET = { x: 44, y: 58 };
const NODE_RADIUS = 38;

// Each kind of message keeps its own distance from the link, so that messages sent together do not hide each other.
const LANES = { proposal: -7, prevote: 9, precommit: 22 };

/** @type {(tag: string, attributes?: object, ...children: (Node|string)[]) => SVGElement} */
function svgElement(tag, attributes = {}, ...children) {
  const made = document.createElementNS('http://www.w3.org/2000/svg', tag);
  made.append(...children);
  return setAttributes(made, attributes);
}

/**
 * Gives an element the colour of a block such as `3b`, or none for `nil`.
 * @type {(target: Element, block: ?string) => string} Returns the letter that tells the block from its rivals.
 */
function colourByBlock(target, block) {
  const letter = block && block !== 'nil' ? block.at(-1) : '';
  if (letter) target.dataset.rival = letter;
  else delete target.dataset.rival;
  return letter;
}

/**
 * The shape of a message, with the colour and the letter of the block that it is for.
 * @type {(shape: string, value: ?string) => SVGElement}
 */
function shapeFor(shape, value) {
  const mark = svgElement('g', { class: `mark ${shape}` });
  const letter = svgElement('text', { y: shape === 'precommit' ? 6 : 4 }, colourByBlock(mark, value));
  mark.append(svgElement('use', { href: `#shape-${shape}` }), svgElement('use', { href: '#shape-cross' }), letter);
  mark.classList.toggle('nil', value === 'nil');
  return mark;
}

/** @type {(nodes: NodeState[]) => Link[]} */
function linksOf(nodes) {
  return nodes.flatMap(({ node: a, cut }) =>
    nodes.slice(a + 1).map(({ node: b }) => ({ a, b, isCut: cut.includes(b) })));
}

/** @type {(nodeCount: number) => number} */
const diagramHeight = nodeCount => 220 + 30 * nodeCount;

/**
 * Places the nodes clockwise on a ring, which is stretched to fill the diagram.
 * @type {(count: number) => Point[]}
 */
function nodeCentres(count) {
  const angles = Array.from({ length: count }, (_, node) => (node - 0.5) * 2 * Math.PI / count);
  const stretch = values => values.map(value => (value - smallest(values)) / (largest(values) - smallest(values)));
  const across = stretch(angles.map(Math.sin));
  const down = stretch(angles.map(angle => -Math.cos(angle)));

  const width = DIAGRAM_WIDTH - 2 * INSET.x;
  const height = diagramHeight(count) - 2 * INSET.y;
  return angles.map((_, node) => ({ x: INSET.x + across[node] * width, y: INSET.y + down[node] * height }));
}

/**
 * The CSS transform that puts a message where it is at a given time.
 * @type {(message: Transit, time: number, centres: Point[]) => string}
 */
function messagePosition(message, time, centres) {
  const from = centres[message.from];
  const to = centres[message.to];
  const length = Math.hypot(to.x - from.x, to.y - from.y);
  const direction = { x: (to.x - from.x) / length, y: (to.y - from.y) / length };

  const margin = NODE_RADIUS + 8;
  const progress = (time - message.sent_at) / (message.due_at - message.sent_at);
  const along = margin + progress * (length - 2 * margin);
  const aside = LANES[message.kind] ?? 7;

  const x = from.x + direction.x * along - direction.y * aside;
  const y = from.y + direction.y * along + direction.x * aside;
  return `translate(${x}px, ${y}px)`;
}

/** @type {(message: Transit, centres: Point[]) => SVGElement} */
function messageMark({ kind, from, to, subject }, centres) {
  let title = `${kind} from n${from} to n${to}`;
  if (subject) {
    const value = subject.hash ? `block ${subject.value} (${subject.hash})` : 'nil';
    title += `: height ${subject.height}, round ${subject.round}, ${value}`;
  }

  // The tail points back to the sender, which shows the direction even when nothing moves.
  const angle = Math.atan2(centres[from].y - centres[to].y, centres[from].x - centres[to].x) * 180 / Math.PI;
  const tail = svgElement('path', { class: 'tail', d: 'M0-4 22 0 0 4Z', transform: `rotate(${angle})` });

  const mark = shapeFor(subject ? kind : 'catch-up', subject?.value);
  mark.prepend(svgElement('title', {}, title), tail);
  return mark;
}

/** @type {(consensus: ?ConsensusState) => string} */
function stepLabel(consensus) {
  if (!consensus) return 'crashed';
  return consensus.is_jailed ? 'jailed' : consensus.step;
}

/** @type {(state: NodeState) => string} */
function nodeRole({ consensus, signs_twice: signsTwice }) {
  if (!consensus || consensus.is_jailed) return '';
  if (signsTwice) return 'signs twice';
  return consensus.is_proposer && consensus.step !== 'waiting' ? 'proposer' : '';
}

/** @type {(group: SVGElement, state: NodeState, centre: Point, frame: Frame) => void} */
function drawNode(group, state, centre, frame) {
  const { node, consensus, head } = state;
  const isFinal = consensus?.step === 'waiting' && head !== null;

  setAttributes(group, { transform: `translate(${centre.x} ${centre.y})` });
  group.classList.toggle('crashed', !consensus);
  group.classList.toggle('locked', Boolean(consensus?.lock));
  group.classList.toggle('final', isFinal);
  group.classList.toggle('active', frame.node === node);

  let block = '';
  if (consensus?.lock) block = `lock ${consensus.lock}`;
  if (isFinal) block = `${head} final`;
  colourByBlock(group, isFinal ? head : consensus?.lock);

  const isAtTop = centre.y < 2 * INSET.y;
  group.replaceChildren(
    svgElement('title', {}, `${consensus ? 'Crash' : 'Restart'} n${node}`),
    svgElement('circle', { r: NODE_RADIUS }),
    svgElement('text', { y: -12, class: 'name' }, `n${node}`),
    svgElement('text', { y: 5 }, stepLabel(consensus)),
    svgElement('text', { y: 21, class: 'block' }, block),
    svgElement('text', { y: isAtTop ? -NODE_RADIUS - 7 : NODE_RADIUS + 14, class: 'role' }, nodeRole(state)),
  );
}

/** @type {(group: SVGElement, link: Link, centres: Point[]) => void} */
function drawLink(group, { a, b, isCut }, centres) {
  const ends = { x1: centres[a].x, y1: centres[a].y, x2: centres[b].x, y2: centres[b].y };
  group.classList.toggle('cut', isCut);
  group.replaceChildren(
    svgElement('title', {}, `${isCut ? 'Heal' : 'Cut'} the link between n${a} and n${b}`),
    svgElement('line', ends),
    svgElement('line', { ...ends, class: 'target' }),
  );
}

/**
 * Returns the function that draws a scene. A click on a node or a link is a shortcut for its button.
 * @param {SVGElement} svg
 * @param {{onNode: (node: number) => void, onLink: (link: Link) => void}} handlers
 * @returns {(scene: Scene) => void}
 */
function networkDiagram(svg, { onNode, onLink }) {
  const linkLayer = svg.appendChild(svgElement('g', { class: 'links' }));
  const messageLayer = svg.appendChild(svgElement('g', { class: 'messages' }));
  const nodeLayer = svg.appendChild(svgElement('g', { class: 'peers' }));

  /** @type {Map<Transit, SVGElement>} A message keeps its element from step to step, so that it glides. */
  const marks = new Map();

  return ({ step, frame, nodes, messages }) => {
    setAttributes(svg, { viewBox: `0 0 ${DIAGRAM_WIDTH} ${diagramHeight(nodes.length)}` });

    const centres = nodeCentres(nodes.length);
    setChildren(linkLayer, linksOf(nodes), () => svgElement('g'), (group, link) => {
      drawLink(group, link, centres);
      group.onclick = () => onLink(link);
    });
    setChildren(nodeLayer, nodes, () => svgElement('g'), (group, state) => {
      drawNode(group, state, centres[state.node], frame);
      group.onclick = () => onNode(state.node);
    });

    for (const [message, mark] of marks) {
      if (messages.includes(message)) continue;
      mark.remove();
      marks.delete(message);
    }

    for (const message of messages.filter(message => !marks.has(message))) {
      const mark = messageLayer.appendChild(messageMark(message, centres));
      mark.style.transform = messagePosition(message, message.sent_at, centres);
      marks.set(message, mark);
    }

    // Forcing a layout here lets the transitions of new messages start at their senders.
    svg.getBoundingClientRect();

    for (const [message, mark] of marks) {
      mark.style.transform = messagePosition(message, frame.at, centres);
      mark.classList.toggle('arrived', message.last_frame === step && !message.is_lost);
      mark.classList.toggle('dropped', message.last_frame === step && message.is_lost);
    }
  };
}

/**
 * A row of marks, one for each node's vote.
 * @type {(kind: string, votes: (?string)[]) => SVGElement}
 */
function voteTally(kind, votes) {
  const marks = votes.map((value, voter) =>
    setAttributes(shapeFor(value === null ? 'missing' : kind, value), { transform: `translate(${voter * 18})` }));

  const cast = votes.flatMap((value, voter) => value === null ? [] : [`n${voter} for ${value}`]);
  const title = svgElement('title', {}, `${kind}s: ${cast.join(', ') || 'none'}`);
  return svgElement('svg', { role: 'img', viewBox: `-9 -9 ${votes.length * 18} 18` }, title, ...marks);
}

/**
 * Returns the function that fills the body of the table of nodes.
 * @type {(body: HTMLElement) => (scene: Scene) => void}
 */
function nodeTable(body) {
  const cells = () => Array.from({ length: 5 }, () => element('td'));
  const createRow = () => element('tr', {}, element('th', { scope: 'row' }), ...cells());

  return ({ nodes, frame }) => setChildren(body, nodes, createRow, (row, { node, chain, consensus }) => {
    const { height, round, lock, prevotes } = consensus ?? {};
    const texts = [`n${node}`, height, round, stepLabel(consensus), lock];
    texts.forEach((text, column) => setText(row.children[column], String(text ?? '–')));

    // Between two heights, the votes that have decided the last block stay on screen.
    const decided = consensus?.step === 'waiting' ? chain.at(-1) : undefined;
    const decidingVote = voter => decided.signers.includes(voter.node) ? decided.name : null;
    const precommits = decided ? nodes.map(decidingVote) : consensus?.precommits;

    const none = nodes.map(() => null);
    row.lastChild.replaceChildren(voteTally('prevote', prevotes ?? none), voteTally('precommit', precommits ?? none));
    row.classList.toggle('active', frame.node === node);
  });
}

/** @type {(parent: HTMLElement, scene: Scene) => void} */
function drawChains(parent, { nodes }) {
  const drawBlock = ({ name, signers }) => {
    const voters = element('small', {}, signers.map(signer => `n${signer}`).join(' '));
    const item = element('li', {}, element('b', {}, name), ' ', voters);
    colourByBlock(item, name);
    return item;
  };

  parent.replaceChildren(...nodes.map(({ node, chain }) =>
    element('div', {}, element('b', {}, `n${node}`), element('ol', {}, ...chain.map(drawBlock)))));
}
