// The viewport and the on-screen keyboard.

const KEYBOARD_MIN = 120; // In px. A smaller loss of height is a browser toolbar, not the keyboard.

/**
 * Returns whether the device has a mouse. Callers avoid focusing text fields on devices without a mouse, because that
 * opens the on-screen keyboard.
 */
export const hasMouse = () => matchMedia('(hover: hover)').matches;

/** Returns whether the device is a phone or a tablet. A desktop that is used without a mouse is neither. */
export const isTouchScreen = () => !hasMouse() && matchMedia('(pointer: coarse)').matches;

let isLastInputKey = false;

/** Returns whether the user's last input was a key press, rather than a tap or a click. */
export const usesKeyboard = () => isLastInputKey;

/** Starts recording the kind of the last input, for `usesKeyboard`. */
export function trackInput() {
  addEventListener('keydown', () => (isLastInputKey = true), true);
  addEventListener('pointerdown', () => (isLastInputKey = false), true);
}

/** The ids of the message boxes in the main view and in a thread's panel. */
export const MESSAGE_BOX = 'message-box';
export const REPLY_BOX = 'reply-box';

export const focusMessageBox = (id = MESSAGE_BOX) => document.getElementById(id)?.focus();

/** Returns whether the focus is in a control that takes text. */
export const isInField = () =>
  document.activeElement?.matches('textarea, select, input:not([type=checkbox], [type=radio], [type=file])');

/**
 * Fits the chat and its overlays above the keyboard on iOS, where the keyboard covers the page instead of making it
 * smaller. The styles read the uncovered area from `--window` (its height) and `--window-top`.
 */
export function followKeyboard() {
  const view = visualViewport;
  const root = document.documentElement;
  const measure = () => {
    const isCovered = view.scale === 1 && root.clientHeight - view.height > KEYBOARD_MIN;
    root.style.setProperty('--window', isCovered ? `${view.height}px` : '');
    root.style.setProperty('--window-top', isCovered ? `${view.offsetTop}px` : '');
    return isCovered;
  };
  view.addEventListener('scroll', measure);
  view.addEventListener('resize', () => {
    if (!measure()) return;
    // The browser has scrolled the page to the focused field. The sign-in form needs that, but the chat now fits.
    if (document.querySelector('.app')) scrollTo(0, 0);
    document.querySelector('input:focus, textarea:focus')?.scrollIntoView({ block: 'nearest' });
  });
}

/**
 * Hides key events from all listeners while an input method (IME) is composing text. In Safari, those events can be
 * recognized only by their key code, 229.
 */
export function ignoreImeKeys() {
  addEventListener('keydown', event => (event.isComposing || event.keyCode === 229) && event.stopPropagation(), true);
}
