/** @import { Environment } from './environment.js' */
/** @import { State } from './model.js' */

// Minimum interval between notifications, so that a burst of events causes one render.
const FRAME_MS = 16;

// Holds the current state and notifies subscribers: immediately after an idle period, and otherwise once per frame.
export class Store {
  #env;
  #listeners = new Set();
  #isDue = false;
  #notifiedAt = -Infinity;

  /**
   * @param {Environment} env
   * @param {State} state
   */
  constructor(env, state) {
    this.#env = env;
    this.state = state;
  }

  /** @param {State} next */
  set(next) {
    if (next === this.state) return;
    this.state = next;
    if (this.#isDue) return;
    this.#isDue = true;
    const wait = this.#notifiedAt + FRAME_MS - this.#env.monotonic();
    // In a hidden tab, notify without a timer, because timers there can fire a minute late.
    if (wait > 0 && this.#env.isVisible()) this.#env.setTimeout(() => this.#notify(), wait);
    else queueMicrotask(() => this.#notify());
  }

  /** @param {Partial<State>} changes */
  change(changes) {
    this.set({ ...this.state, ...changes });
  }

  subscribe(listener) {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  flush() {
    if (this.#isDue) this.#notify();
  }

  #notify() {
    this.#isDue = false;
    this.#notifiedAt = this.#env.monotonic();
    this.#listeners.forEach(listener => listener());
  }
}
