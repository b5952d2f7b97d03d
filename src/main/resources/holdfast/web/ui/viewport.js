// The screen and its keyboard.

const KEYBOARD_MIN = 120; // Less than this is a toolbar of the browser, px.

/** On touch screens a focused text field brings up the keyboard, so the focus is not moved there unasked. */
export const hasMouse = () => matchMedia('(hover: hover)').matches;

/** The id of the message box in a thread's panel. */
export const REPLY_BOX = 'reply-box';

export const focusMessageBox = (id = 'message-box') => document.getElementById(id)?.focus();

/** Keeps the message box above the keyboard on iOS, where the keyboard covers the page instead of making it smaller. */
export function followKeyboard() {
  const view = globalThis.visualViewport;
  view?.addEventListener('resize', () => {
    const isCovered = view.scale === 1 && innerHeight - view.height > KEYBOARD_MIN;
    document.documentElement.style.setProperty('--window', isCovered ? `${view.height}px` : '');
    if (isCovered) scrollTo(0, 0);
  });
}

/** Hides the keys that an input method handles from all of the page's listeners. Safari marks them only by the code 229. */
export function leaveKeysToInputMethods() {
  addEventListener('keydown', event => (event.isComposing || event.keyCode === 229) && event.stopPropagation(), true);
}
