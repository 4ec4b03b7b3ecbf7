// The overview's panel with a question that a validator has just asked, and the miners' answers.

/* global $, PANELS, api, bars, colourOf, element, explainSubnet, render, setText, shownSubnet, state */
/* exported showQuestion */

/**
 * @typedef {{name: string, uid: number, guess: string, probability: number}} MinerAnswer
 * @typedef {{validator: string, input: string, truth: ?string, answers: MinerAnswer[]}} AskedQuestion
 */

/** @type {{netuid?: number, epoch?: number, isPending?: boolean, question?: ?AskedQuestion}} */
let sample = {};

const explainScores = () => explainSubnet('How the validators score the answers', 'scores');

PANELS.question = {
  title: 'A recent question',
  hint: 'Each miner’s best guess, and how sure it is. Scores average over many questions.',
  plot(section) {
    section.append(element('pre'));
    return bars(section);
  },
  needs: () => [sample.question],
  data: () => (sample.question?.answers ?? []).map(({ name, uid, guess, probability }) =>
    ({ name, note: `“${guess}”`, share: probability, colour: colourOf(uid), click: explainScores })),
  remark() {
    const { validator, truth } = sample.question ?? {};
    return validator && `Asked by ${validator}.${truth ? ` The right answer is “${truth}”.` : ''}`;
  },
};

/** Asks for a new question once per epoch, which leaves time to read it. */
async function renewQuestion() {
  if (sample.netuid !== state.netuid) sample = { netuid: state.netuid };

  const wanted = sample;
  const epoch = shownSubnet()?.last_epoch;
  if (wanted.isPending || wanted.epoch === epoch || state.cursor !== undefined || state.view) return;

  Object.assign(wanted, { epoch, isPending: true });
  // After a failure the last question stays. The page's own poll reports a network that does not answer.
  const answer = await api(`question?netuid=${wanted.netuid}`).catch(() => ({}));
  Object.assign(wanted, answer, { isPending: false });
  render();
}

function showQuestion() {
  renewQuestion();
  $('#panel-question').classList.toggle('asked', Boolean(sample.question));
  setText($('#panel-question pre'), sample.question?.input ?? '');
}
