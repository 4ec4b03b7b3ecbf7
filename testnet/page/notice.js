// The notice above the plots, which says what is wrong and offers buttons that fix it. The server composes it.

/* global $, act, element, setChildren, setText, withCode */
/* exported showNotice */

/**
 * @typedef {{label: string, command: string}} Fix
 * @typedef {{stopped?: boolean, title?: string, text: string, fixes?: Fix[]}} Notice
 */

/** The words on the screen. A screen reader would speak them again each time that they are replaced. */
let noticeWords = '';

/**
 * @param {HTMLButtonElement} button
 * @param {Fix} fix
 */
function showFix(button, { label, command }) {
  setText(button, label);
  button.title = `taonet ${command}`;
  button.onclick = async () => {
    if (button.ariaBusy) return;
    button.ariaBusy = true;
    await act(command);
    button.ariaBusy = null;
  };
}

/** @param {?Notice} notice Nothing if all is well. */
function showNotice(notice) {
  const { stopped = false, title = '', text = '', fixes = [] } = notice ?? {};
  $('#notice').hidden = !notice;
  $('#notice').classList.toggle('stopped', stopped);
  setChildren($('#fixes'), fixes, () => element('button'), showFix);

  if (noticeWords === title + text) return;
  noticeWords = title + text;
  $('#problem').replaceChildren(element('b', {}, title), title && ' ', ...withCode(text));
}
