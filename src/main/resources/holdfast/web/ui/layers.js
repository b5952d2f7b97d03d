// Overlays: modal dialogs, prompts (dialogs that leave the focus alone), popups such as menus, and toasts. At most one
// of each kind is open; <Layers> renders them.

import { html, useEffect, useLayoutEffect, useRef, useState } from '/lib/preact.js';
import { wouldInterrupt } from './interruptions.js';
import { IconButton, Icon } from './parts.js';
import { hasMouse, isInField } from './viewport.js';

const TOAST_MS = 6000;
const EDGE = 8; // A popup's margin from the window's edges and from its anchor, in px.

/** @type {(layers: object) => void} */
let change = () => {};
const open = { dialog: null, prompt: null, popup: null, toast: null };

function set(layer, value) {
  open[layer] = value;
  if (value && (layer === 'dialog' || layer === 'popup')) pushHistoryEntry();
  change({ ...open });
}

// True if the current history entry was pushed for an overlay. On phones, opening an overlay pushes an entry, so that
// the back button closes the overlay. If the overlay is closed in another way, the entry remains, and the next press of
// the back button skips it.
let isAbove = history.state?.layer === 'above';

// True while `leaveOverlayEntry` waits for the browser.
let isLeaving = false;

function pushHistoryEntry() {
  if (hasMouse() || isAbove) return;
  history.replaceState({ ...history.state, layer: 'below' }, '');
  history.pushState({ entry: history.state.entry, session: history.state.session, layer: 'above' }, '');
  isAbove = true;
}

/**
 * Goes back from the history entry that a closed overlay has left, if any, and then calls `then`. A view does this
 * before it closes itself, or the back button would reopen it.
 */
export function leaveOverlayEntry(then) {
  if (isLeaving) return;
  if (!isAbove) return then();
  isAbove = false;
  isLeaving = true;
  const onLeft = () => {
    isLeaving = false;
    then();
  };
  addEventListener('popstate', onLeft, { once: true });
  history.back();
}

addEventListener('hashchange', () => {
  isAbove = history.state?.layer === 'above';
});
addEventListener('popstate', ({ state }) => {
  const isBack = isAbove && state?.layer === 'below';
  isAbove = state?.layer === 'above';
  if (!isBack) return;
  if (!open.dialog && !open.popup) history.back();
  closePopup();
  if (open.dialog) closeDialog();
});

/**
 * Shows a modal dialog. Escape closes it. So does a click beside it, unless it `holdsInput`. If it comes late, for
 * example after a response, and the user has begun to type, it is shown as a prompt instead.
 */
export const openDialog = (title, content, { wide = false } = {}) =>
  wouldInterrupt() ? openPrompt(title, content) : set('dialog', { title, content, wide });

/** Shows a dialog that the user has not just asked for. It covers nothing, and takes the focus from no field. */
export const openPrompt = (title, content) => set('prompt', { title, content });

export const closeLayers = () => Object.keys(open).forEach(layer => set(layer, null));

/** Closes the modal dialog and restores the previous focus and caret. If none is open, closes the prompt. */
export function closeDialog() {
  if (!open.dialog) return set('prompt', null);
  const dialog = document.querySelector('dialog');
  dialog?.close();
  // Chromium restores the focus but not the caret, so the field would ignore all keys once the dialog is removed.
  if (dialog && isInField()) {
    const field = /** @type {HTMLElement} */ (document.activeElement);
    field.blur();
    field.focus({ preventScroll: true });
  }
  set('dialog', null);
}

/**
 * Shows content beside an element. It closes on Escape, on Tab out of it and on a click elsewhere, and follows the element when the page scrolls or a keyboard opens.
 * onToggle(isOpen) is called when it has opened and when it has closed.
 */
export const openPopup = (anchor, content, { label, onToggle = null }) =>
  set('popup', open.popup?.anchor === anchor ? null : { anchor, content, label, onToggle });
export const closePopup = () => set('popup', null);
export const isPopupOpen = () => open.popup !== null;

/** The section or form in which the user has last pressed a button. */
let actedIn = null;

/**
 * Shows a message for a few seconds, such as why an action failed. The user's next action in the same section or form
 * ends it, because that may be the retry.
 */
export const toast = text => set('toast', { text, origin: actedIn });

function onAction(event) {
  const { type, target, detail } = event;
  if (detail > 1 || !(type === 'submit' || target.closest?.('button, input[type=checkbox]'))) return;
  actedIn = target.closest('section') ?? target.closest('form');
  if (actedIn && open.toast?.origin === actedIn) set('toast', null);
}
for (const type of ['click', 'submit']) addEventListener(type, onAction, true);

/** Shows a menu. Each item is { label, icon, danger, run }; falsy items are skipped. */
export const openMenu = (anchor, label, items, { onToggle = null } = {}) =>
  openPopup(anchor, html`<${Menu} anchor=${anchor} label=${label} items=${items.filter(Boolean)} />`, {
    label,
    onToggle,
  });

function Menu({ anchor, label, items }) {
  const choose = (event, item) => {
    closePopup();
    if (isByKeyboard(event)) anchor.focus();
    item.run();
  };
  return html`
    <div role="menu" aria-label=${label}>
      ${items.map(item => html`
        <button key=${item.label} type="button" role="menuitem" class="menu-item ${item.danger ? 'danger' : ''}"
          onClick=${event => choose(event, item)}>
          <${Icon} name=${item.icon} size=${18} />${item.label}
        </button>`)}
    </div>`;
}

/** Returns whether a click came from Enter or the space bar. */
const isByKeyboard = click => click.detail === 0;

export function Layers() {
  const [{ dialog, prompt, popup, toast: shown }, setOpen] = useState({ ...open });
  change = setOpen;
  const message = shown && html`<${Toast} ...${shown} />`;
  // A modal dialog covers and disables everything outside it, so the toast is rendered inside the dialog.
  return html`
    ${dialog && html`<${Dialog} key=${dialog.title} ...${dialog} message=${message} />`}
    ${prompt && html`<${Prompt} key=${prompt} ...${prompt} />`}
    ${popup && html`<${Popup} key=${popup.anchor} ...${popup} />`}
    ${!dialog && message}`;
}

/** A `ref` for a field that appears in an open dialog, where browsers ignore `autofocus`. */
export const focusOnMount = field => field?.focus();

const PASSWORD = 'input[type=password]';

/** Returns whether a dialog shows a password field, unsaved text or choices, or a secret that is shown only once. */
const holdsInput = dialog =>
  dialog.querySelector('[data-unsaved=true]') ||
  [...dialog.querySelectorAll('form .input, .input[readonly]')].some(
    field => field.matches(PASSWORD) || field.value !== field.defaultValue,
  );

function Dialog({ title, content, wide, message }) {
  const element = useRef();
  useLayoutEffect(() => {
    element.current.showModal();
    element.current.querySelector('[autofocus]')?.focus();
  }, []);
  const isBeside = event => event.target === element.current;
  const onPointerDown = event => isBeside(event) && !holdsInput(element.current) && closeDialog();
  const lastPassword = useRef();
  const onFocusIn = ({ target }) => target.matches(PASSWORD) && (lastPassword.current = target);
  // The click may only have activated the window, with a password to follow. The focus stays in its field, or else moves
  // to a password field: on a button, a space would close the dialog, and the rest would go to the message box.
  const onMouseDown = event => {
    if (!isBeside(event)) return;
    event.preventDefault();
    if (isInField() || !hasMouse()) return;
    const field = lastPassword.current?.isConnected ? lastPassword.current : element.current.querySelector(PASSWORD);
    field?.focus();
  };
  // The close event is asynchronous, so another dialog may be open by the time it fires.
  const onClose = event => event.currentTarget.isConnected && open.dialog && closeDialog();
  return html`
    <dialog ref=${element} class="dialog ${wide ? 'wide' : ''}" aria-labelledby="dialog-title" onClose=${onClose}
      onPointerDown=${onPointerDown} onMouseDown=${onMouseDown} onfocusin=${onFocusIn}>
      <div class="dialog-inside">
        <header class="dialog-head"><h2 id="dialog-title">${title}</h2><${IconButton} icon="close" label="Close"
          onClick=${closeDialog} /></header>
        ${content}
      </div>
      ${message}
    </dialog>`;
}

function Prompt({ title, content }) {
  const element = useRef();
  useLayoutEffect(() => void (isInField() || open.dialog || element.current.focus()), []);
  const onKeyDown = event => event.key === 'Escape' && closeDialog();
  return html`
    <section ref=${element} class="prompt" role="dialog" aria-labelledby="prompt-title" tabindex="-1" onKeyDown=${onKeyDown}>
      <div class="dialog-inside">
        <header class="dialog-head"><h2 id="prompt-title"><span role="alert">${title}</span></h2><${IconButton} icon="close" label="Close"
          onClick=${closeDialog} /></header>
        ${content}
      </div>
    </section>`;
}

function Popup({ anchor, content, label, onToggle }) {
  const element = useRef();
  useLayoutEffect(() => {
    const popup = element.current;
    const place = () => {
      if (!anchor.isConnected) return;
      const rect = anchor.getBoundingClientRect();
      const { offsetWidth: width, offsetHeight: height, style } = popup;
      const start = visualViewport.offsetTop + EDGE;
      const end = visualViewport.offsetTop + visualViewport.height - EDGE;
      const below = rect.bottom + EDGE / 2 + height < end;
      const top = below ? rect.bottom + EDGE / 2 : rect.top - EDGE / 2 - height;
      style.top = `${Math.max(start, Math.min(top, end - height))}px`;
      style.left = `${Math.max(EDGE, Math.min(rect.right - width, innerWidth - width - EDGE))}px`;
    };
    place();
    ((hasMouse() && popup.querySelector('input')) || popup.querySelector('button'))?.focus({ preventScroll: true });
    const away = event => !popup.contains(event.target) && !anchor.contains(event.target) && closePopup();
    const closed = new AbortController();
    const { signal } = closed;
    document.addEventListener('pointerdown', away, { signal });
    document.addEventListener('keydown', onKeyDown, { capture: true, signal });
    document.addEventListener('scroll', place, { capture: true, signal });
    visualViewport.addEventListener('resize', place, { signal });
    visualViewport.addEventListener('scroll', place, { signal });
    onToggle?.(true);
    return () => {
      onToggle?.(false);
      closed.abort();
    };
  }, []);
  const onKeyDown = event => {
    const isMenu = element.current.firstElementChild.matches('[role=menu]');
    const isLeaving = event.key === 'Tab' && (isMenu || !hasTabStop(element.current, event.shiftKey));
    if (event.key === 'Escape' || isLeaving) {
      event.preventDefault();
      event.stopPropagation();
      closePopup();
      anchor.focus();
    } else if (isMenu && (event.key === 'ArrowDown' || event.key === 'ArrowUp')) {
      event.preventDefault();
      moveFocus(element.current, event.key === 'ArrowDown' ? 1 : -1);
    }
  };
  return html`<div ref=${element} class="popup" role="dialog" aria-label=${label}>${content}</div>`;
}

/** Returns whether Tab, or Shift+Tab, leads to another control within the element. */
function hasTabStop(element, isBackwards) {
  const controls = [...element.querySelectorAll('input, select, button')];
  const at = controls.indexOf(document.activeElement);
  const ahead = isBackwards ? controls.slice(0, Math.max(at, 0)) : controls.slice(at + 1);
  return ahead.some(control => control.getAttribute('tabindex') !== '-1');
}

/** Moves the focus to the next or previous button in an element, wrapping around at the ends. */
export function moveFocus(element, step) {
  const buttons = [...element.querySelectorAll('button:not(:disabled), a[href]')];
  const at = buttons.indexOf(document.activeElement);
  buttons.at((at + step + (at < 0 && step < 0 ? 1 : 0)) % buttons.length)?.focus();
}

function Toast({ text }) {
  useEffect(() => {
    const timer = setTimeout(() => set('toast', null), TOAST_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return html`<div class="toast" role="alert">${text}<${IconButton} icon="close" label="Dismiss" size=${16}
    onClick=${() => set('toast', null)} /></div>`;
}
