// One epoch in five steps, with the names and numbers of the epoch that is shown.
//
// The page stays at this epoch until the story is closed. The network goes on.

/** The open story: `{epoch, steps, cursor}`, where `cursor` is the block that was chosen before. */
let story;

/** The first items of a list as a text. */
const some = (items, separator = ', ') => [...items.slice(0, 4), ...items.length > 4 ? ['…'] : []].join(separator);

/** The best miner, and one that earns less: if possible one that earns something. */
function rivals(epoch) {
  const [best, ...others] = minersOf(epoch).sort((a, b) => b.incentive - a.incentive);
  const worse = others.filter(miner => miner.incentive < best.incentive - .001);
  return [best, worse.findLast(miner => miner.incentive > .01) ?? worse[0]];
}

/** Each step is a panel, a title and paragraphs. */
function storySteps(epoch, best, other) {
  const voters = validatorsOf(epoch).filter(validator => validator.vote > 0);
  const judge = voters.find(voter => cellOf(voter, best).weight > 0);
  const named = miner => methodOf(miner) ? `${miner.name} (method: ${methodOf(miner)})` : miner.name;
  const three = value => value.toFixed(3);
  const loss = ([voter, miner]) => cellOf(voter, miner).weight - cellOf(voter, miner).clipped;
  const pairs = voters.flatMap(voter => epoch.neurons.map(miner => [voter, miner]));
  const [generous, favoured] = pairs.reduce((a, b) => loss(b) > loss(a) ? b : a);
  const { weight, clipped } = cellOf(generous, favoured);
  const rank = miner => {
    const terms = voters.map(voter => `${percent(voter.vote)} × ${three(cellOf(voter, miner).clipped)}`);
    return `${miner.name}: ${some(terms, ' + ')} = ${three(miner.rank)}, which is ${percent(miner.incentive)} of all.`;
  };
  return [
    ['weights', 'Validators rate the miners',
      'Miners answer questions. Validators check the answers and publish their ratings, called weights. ' +
      'The chain never sees an answer, only these weights.',
      `In epoch ${epoch.index}, ${judge.name} gave ${three(cellOf(judge, best).weight)} to ${named(best)} and ` +
      `${three(cellOf(judge, other).weight)} to ${named(other)}.`],
    ['validators', 'Stake decides whose rating counts',
      'Anybody can put money behind a validator. This is its stake. With more stake, it has more of the vote.',
      `${some(voters.map(voter => `${voter.name} has ${percent(voter.vote)}`))}.`],
    ['weights', 'Weights above the consensus are clipped',
      `A miner’s consensus is the highest weight that ${percent(epoch.kappa)} of the vote supports. ` +
      'Anything above it is clipped, so a minority cannot make a friend rich.',
      weight - clipped < .001 ? 'The validators agreed in this epoch, and next to nothing was clipped.'
        : `${generous.name} gave ${three(weight)} to ${favoured.name}, and ${three(clipped)} of it counts. ` +
          'The rest of that cell has orange stripes.'],
    ['miners', 'What is left becomes each miner’s share',
      'The chain multiplies each clipped weight by the validator’s vote, and adds them up.', rank(best), rank(other)],
    ['payments', 'The epoch pays',
      `The subnet pays in its own token, alpha. ${best.name} earned ${alpha(best.mined)}, and ${other.name} ` +
      `${alpha(other.mined)}. Why did ${best.name} earn more?`, ...question(epoch, best)],
  ];
}

function question(epoch, best) {
  const verdict = element('p');
  const numbers = element('button', { onclick: () => explain(epoch, best) }, 'Show every number');
  const answer = (text, className, ...reply) => element('button', {
    onclick() {
      Object.assign(verdict, { className }).replaceChildren(...reply);
      verdict.scrollIntoView({ block: 'nearest' });
    },
  }, text);
  return [
    answer('It has more stake.', 'failed', '✘ Stake gives a validator its vote. A miner needs none.'),
    answer('Validators with enough stake rated it higher.', 'held', '✔ Yes. That is Yuma consensus. ', numbers),
    answer('The chain checked its answers.', 'failed', '✘ The chain sees only the weights of validators.'),
    verdict,
  ];
}

function startStory() {
  closeStory();
  const epoch = shownEpoch();
  const [best, other] = rivals(epoch);
  const steps = other ? storySteps(epoch, best, other) : [['miners', 'No miner earns more than another yet',
    'This story needs an epoch that paid two miners differently. Start it again after such an epoch.']];
  story = { epoch: other && epoch, steps, cursor: state.cursor };
  // Nodes forget old blocks, perhaps before the reader reaches the last step. An error shows when it is opened.
  if (other) source.explain(epoch, best).catch(() => {});
  $('#story').hidden = false;
  showStep(0);
}

function showStep(index) {
  const [panel, title, ...parts] = story.steps[index];
  const heading = element('h2', { tabIndex: -1 }, story.epoch ? `${index + 1} of 5 · ${title}` : title);
  const isLast = index === story.steps.length - 1;
  $('#story-text').replaceChildren(heading, ...parts.map(part => part instanceof Node ? part : element('p', {}, part)));
  Object.assign($('#story-back'), { hidden: !index, onclick: () => showStep(index - 1) });
  Object.assign($('#story-next'), { hidden: isLast, onclick: () => showStep(index + 1) });
  (isLast ? heading : $('#story-next')).focus({ preventScroll: true });
  $('.told')?.classList.remove('told');
  $(`#panel-${panel}`)?.classList.add('told');
  $('.told')?.scrollIntoView();
  if (story.epoch) choose({ cursor: story.epoch.block });
}

function closeStory() {
  if (!story) return;
  if ($('#story').contains(document.activeElement)) $('#start-story').focus();
  $('#story').hidden = true;
  $('.told')?.classList.remove('told');
  choose({ cursor: story.cursor });
  story = undefined;
}

$('#start-story').onclick = startStory;
$('#story-close').onclick = closeStory;
$('#story').addEventListener('keydown', event => event.key === 'Escape' && closeStory());
