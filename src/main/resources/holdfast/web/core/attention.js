// Detects whether the user is present. An open, focused window is not enough: there must be recent input.

const IDLE_MS = 90_000;
const INPUT_EVENTS = ['keydown', 'input', 'pointerdown', 'pointermove', 'click', 'wheel', 'touchmove'];

export class Attention {
  // The time of the last input; opening the page counts as input. This is wall-clock time, because the monotonic clock
  // stops while a laptop sleeps.
  #inputAt = Date.now();
  #listeners = new Set();

  constructor() {
    INPUT_EVENTS.forEach(type => addEventListener(type, this.#onInput, { capture: true, passive: true }));
    addEventListener('focus', this.#onFocus);
    addEventListener('blur', this.#notify);
    document.addEventListener('visibilitychange', this.#notify);
  }

  // Whether the page is visible, has the focus, and has had input recently.
  get isPresent() {
    return !this.#isIdle && document.visibilityState === 'visible' && document.hasFocus();
  }

  // Calls the listener when `isPresent` may have changed, except when the user becomes idle. Returns a function that
  // unsubscribes it.
  subscribe(listener) {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  get #isIdle() {
    return Math.abs(Date.now() - this.#inputAt) > IDLE_MS;
  }

  #onInput = event => {
    // Browsers also fire pointermove when the content scrolls under a stationary mouse.
    if (event.type === 'pointermove' && !event.movementX && !event.movementY) return;
    const wasIdle = this.#isIdle;
    this.#inputAt = Date.now();
    if (wasIdle) this.#notify();
  };

  #onFocus = () => {
    this.#inputAt = Date.now();
    this.#notify();
  };

  #notify = () => this.#listeners.forEach(listener => listener());
}
