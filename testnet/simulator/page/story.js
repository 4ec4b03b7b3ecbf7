// One epoch in five steps, beside the panels with its numbers. The texts come with the epoch.
//
// The page stays at this epoch until the story is closed. The network goes on.

/** The open story: `{epoch, steps, cursor}`, where `cursor` is the block that was chosen before. */
let story;

function question(epoch, best) {
  const verdict = element('p');
  const numbers = element('button', { onclick: () => explainNeuron(epoch, best) }, 'Show every number');
  const answer = ([text, reply]) => element('button', {
    onclick() {
      const isRight = reply.startsWith('✔');
      verdict.className = isRight ? 'held' : 'failed';
      verdict.replaceChildren(`${reply} `, isRight ? numbers : '');
      $('#story-text').scrollTop = $('#story-text').scrollHeight;
    },
  }, text);
  return [element('div', { className: 'answers' }, ...epoch.story.answers.map(answer)), verdict];
}

const NO_STORY = [['miners', 'No miner earns more than another yet',
  ['This walkthrough compares two miners with different rewards. Try again after the next epoch.']]];
const NOT_LOADED = [['miners', 'Loading …', ['The epochs are still loading. Try again in a moment.']]];

function startStory() {
  closeStory();
  const epoch = [...state.epochs, shownEpoch()].findLast(epoch => epoch?.story);
  const none = state.isLoading ? NOT_LOADED : NO_STORY;
  story = { epoch, steps: structuredClone(epoch?.story.steps ?? none), cursor: state.cursor };
  if (epoch) {
    story.steps.at(-1)[2].push(...question(epoch, epoch.neurons[epoch.story.uid]));
    // Nodes forget old blocks, perhaps before the reader reaches the last step. An error shows when it is opened.
    source.explain(epoch, `neuron ${epoch.story.uid}`).catch(() => {});
  }
  $('#story').hidden = false;
  showStep(0);
}

function showStep(index) {
  const [panel, title, parts] = story.steps[index];
  const heading = element('h2', { tabIndex: -1 }, story.epoch ? `${index + 1} of 5 · ${title}` : title);
  const isLast = index === story.steps.length - 1;
  $('#story-text').replaceChildren(heading, ...parts.map(part => part instanceof Node ? part : element('p', {}, part)));
  Object.assign($('#story-back'), { hidden: !index, onclick: () => showStep(index - 1) });
  Object.assign($('#story-next'), { hidden: isLast, onclick: () => showStep(index + 1) });
  (isLast ? heading : $('#story-next')).focus({ preventScroll: true });
  $('.told')?.classList.remove('told');
  $(`#panel-${panel}`)?.classList.add('told');
  $('.told')?.closest('details')?.setAttribute('open', '');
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
