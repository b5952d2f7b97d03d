// Directs text that is typed or pasted outside any field to a message box of the open conversation.
//
// Nothing is buffered: `go` renders a conversation before the next key event, and its boxes exist while it loads.

import { hidesConversation, parseAddress } from './address.js';
import { pastesFiles } from './files.js';
import { isPopupOpen } from './layers.js';
import { hasMouse, isInField, MESSAGE_BOX, REPLY_BOX } from './viewport.js';

const CHARACTER = /^(\S\p{M}*|Dead|Process)$/u; // The last two keys begin a composed character.
const MIDDLE_BUTTON = 1;

/** Whether the user has used the main view since the thread was last opened or used. */
let prefersMainView = false;

/** Focuses and returns the box that takes the user's text. Returns null if a field or overlay does, or there is none. */
function claimBox() {
  if (isInField() || isPopupOpen() || document.querySelector('dialog[open]')) return null;
  const box = visibleBox();
  box?.focus();
  box?.setSelectionRange(box.selectionEnd, box.selectionEnd); // Do not overwrite a forgotten selection.
  return box;
}

function visibleBox() {
  const { panel } = parseAddress(location.hash);
  const isForThread = hidesConversation(panel) || (panel === 'thread' && !prefersMainView);
  return /** @type {HTMLTextAreaElement} */ (document.getElementById(isForThread ? REPLY_BOX : MESSAGE_BOX));
}

/** Returns whether a key writes a character other than a space, and is no shortcut. */
function isPrintable(event) {
  const { key, altKey, ctrlKey, metaKey } = event;
  if (metaKey || !CHARACTER.test(key)) return false;
  if (event.getModifierState('AltGraph') || (!altKey && !ctrlKey)) return true;
  // Ctrl+Alt stands for AltGr on Windows, and Option does on Apple's devices.
  return altKey && ctrlKey !== /^(Mac|iP)/.test(navigator.platform) && !/^[a-z\d]$/i.test(key);
}

/** Replaces a field's text from `start` to the end of the selection, as a step that Ctrl+Z undoes. */
export function insertText(box, text, start = box.selectionEnd) {
  box.focus();
  box.setSelectionRange(start, box.selectionEnd);
  // Only this command adds to the browser's undo history. It fails while a dialog keeps the focus.
  if (box === document.activeElement && document.execCommand('insertText', false, text)) return;
  box.setRangeText(text, start, box.selectionEnd, 'end');
  box.dispatchEvent(new Event('input', { bubbles: true }));
}

/**
 * Runs `navigate` when the user has chosen a conversation in a dialog, which stays open until a server responds. What
 * is typed meanwhile collects in the dialog's field. It moves to the message box if `navigate` calls its argument after
 * `go`.
 */
export async function withTypeAhead(navigate) {
  const selector = hasMouse() && !isInField() ? 'dialog input.input' : 'dialog input:focus';
  const field = /** @type {HTMLInputElement} */ (document.querySelector(selector));
  const chosen = field?.value;
  const typed = () => (field?.value.startsWith(chosen) ? field.value.slice(chosen.length) : '');
  // Enter would submit the message as part of a name.
  const onKeyDown = event => {
    if (event.key !== 'Enter' || event.isComposing || event.target !== field || !typed()) return;
    event.preventDefault();
    event.stopPropagation();
    insertText(field, ' ');
  };
  field?.focus({ preventScroll: true });
  addEventListener('keydown', onKeyDown, true);
  try {
    await navigate(() => {
      const text = typed();
      if (!text) return;
      // Runs after the rendering that `go` has queued.
      queueMicrotask(() => {
        const box = visibleBox();
        if (box) insertText(box, text);
      });
    });
  } finally {
    removeEventListener('keydown', onKeyDown, true);
  }
}

/** Starts directing text to the message boxes. Returns a function that stops this. */
export function followTyping() {
  let isMiddleClick = false; // On Linux, that pastes the selection, even outside a field.
  const onUse = ({ target }) => {
    const pane = target.closest?.('.conversation, .thread');
    if (pane) prefersMainView = pane.matches('.conversation');
  };
  const onPointerDown = event => {
    isMiddleClick = event.button === MIDDLE_BUTTON;
    onUse(event);
  };
  // The browser writes the character wherever the focus is after this event, so composing works as usual.
  const onKeyDown = event => {
    isMiddleClick = false;
    if (isPrintable(event)) claimBox();
  };
  const onPaste = event => {
    const text = event.clipboardData.getData('text/plain');
    const box = text && !isMiddleClick && !pastesFiles(event) && claimBox();
    if (!box) return;
    event.preventDefault();
    insertText(box, text);
  };
  const stopped = new AbortController();
  const options = { capture: true, signal: stopped.signal };
  addEventListener('hashchange', () => (prefersMainView = false), options);
  addEventListener('focusin', onUse, options);
  addEventListener('pointerdown', onPointerDown, options);
  addEventListener('keydown', onKeyDown, options);
  addEventListener('paste', onPaste, options);
  return () => stopped.abort();
}
