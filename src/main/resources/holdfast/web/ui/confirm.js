// The question that precedes an action which cannot be undone.

import { html, useLayoutEffect, useRef } from '/lib/preact.js';
import { closeDialog, openDialog } from './layers.js';

const TAP_RADIUS = 24; // How far a repeated tap may land from the first, in px.

let lastTap = null;
addEventListener('pointerdown', ({ x, y }) => (lastTap = { x, y }), { capture: true });

/** Mirrors a group of buttons if the one that confirms has appeared where the user may tap again. */
export function avoidLastTap(group) {
  if (!group || !lastTap) return;
  const distance = () => {
    const { left, right, top, bottom } = group.querySelector('.danger').getBoundingClientRect();
    return Math.max(left - lastTap.x, lastTap.x - right, top - lastTap.y, lastTap.y - bottom);
  };
  const before = distance();
  if (before >= TAP_RADIUS) return;
  group.classList.toggle('mirrored');
  if (distance() < before) group.classList.toggle('mirrored');
}

/** Returns a click handler that ignores the second click of a double click, which was aimed at something else. */
export const singleClick = run => event => event.detail < 2 && run();

/** Ignores the rest of a double click, wherever it lands. A click handler calls this if its button moves away. */
export function ignoreRepeatedClicks() {
  const ended = new AbortController();
  const ignore = event => {
    if (event.detail < 2) return ended.abort();
    event.preventDefault();
    event.stopPropagation();
  };
  for (const type of ['mousedown', 'click']) addEventListener(type, ignore, { capture: true, signal: ended.signal });
}

/**
 * Asks in a dialog. Resolves to true if the user chooses the button `label`, and to false if the dialog closes in any
 * other way. Enter cancels, unless the action `isDefault`.
 *
 * The Back button can open another conversation behind the dialog, so the caller must choose its target beforehand.
 */
export function askToConfirm(heading, content, label, { isDefault = false } = {}) {
  return new Promise(resolve =>
    openDialog(heading, html`<${Question} ...${{ content, label, isDefault, resolve }} />`),
  );
}

function Question({ content, label, isDefault, resolve }) {
  useLayoutEffect(() => () => resolve(false), [resolve]);
  const foot = useRef();
  // The buttons have no position until the dialog is shown.
  useLayoutEffect(() => queueMicrotask(() => avoidLastTap(foot.current)), []);
  const ignoreHeldEnter = event => event.repeat && event.key === 'Enter' && event.preventDefault();
  const confirm = () => {
    closeDialog();
    resolve(true);
  };
  return html`
    ${content}
    <footer class="dialog-foot" ref=${foot} onKeyDown=${ignoreHeldEnter}><button
      type="button" class="button quiet" autofocus=${!isDefault} onClick=${closeDialog}>Cancel</button><button
      type="button" class="button danger" autofocus=${isDefault} onClick=${singleClick(confirm)}>${label}</button></footer>`;
}
