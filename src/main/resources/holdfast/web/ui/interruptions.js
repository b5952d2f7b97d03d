// Keeps dialogs and buttons from taking over what the user types.

import { isInField } from './viewport.js';

const CHARACTER = /^\S\p{M}*$/u;
const NAVIGATION = /^(Tab|Escape|Arrow.*|Home|End)$/;

// Whether the page is handling a click or a command key, and so acts on the user's behalf.
let isActing = false;
// Whether the user has written in a field since the last click or command key.
let isWriting = false;
// Whether the user has typed a character that reached no field, and has not chosen a control since.
let isAstray = false;

/** Returns whether a modal dialog that opened now would take the focus from a user who is writing. */
export const wouldInterrupt = () => !isActing && (isWriting || document.activeElement instanceof HTMLTextAreaElement);

function onAction() {
  isWriting = false;
  isActing = true;
  setTimeout(() => (isActing = false));
}

/**
 * Ignores the space bar and Enter in a sentence that reaches no field. They would press the focused button.
 *
 * @param {KeyboardEvent} event
 */
function ignoreStrayPress(event) {
  if (!isAstray || isInField() || ![' ', 'Enter'].includes(event.key)) return;
  event.preventDefault();
  event.stopPropagation();
}

/** @param {KeyboardEvent} event */
function onKeyDown(event) {
  if (event.key === 'Enter' || event.ctrlKey || event.metaKey) onAction();
  if (NAVIGATION.test(event.key)) isAstray = false;
  ignoreStrayPress(event);
}

/**
 * Runs after typing.js has directed the key to a message box, if there is one.
 *
 * @param {KeyboardEvent} event
 */
function afterKeyDown(event) {
  if (isInField()) isAstray = false;
  else if (CHARACTER.test(event.key) && !event.ctrlKey && !event.metaKey && !event.altKey) isAstray = true;
}

export function watchTyping() {
  addEventListener('click', onAction, true);
  addEventListener('pointerdown', () => (isAstray = false), true);
  addEventListener('input', () => (isWriting = Boolean(isInField())), true);
  addEventListener('keydown', onKeyDown, true);
  addEventListener('keyup', ignoreStrayPress, true);
  addEventListener('keydown', afterKeyDown);
}
