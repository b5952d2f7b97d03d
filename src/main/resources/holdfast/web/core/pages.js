/** @import { Environment } from './environment.js' */
import { Storage } from './storage.js';

// Other tabs wait this long after a page has closed. If it was only reloaded, its successor comes first.
const CLOSED_DELAY_MS = 2_000;

/** @param {string} page */
const lockOf = page => `holdfast.outbox.${page}`;

// Identifies this page, and detects when other pages of this browser close. Each page holds a lock while it lives.
export class Pages {
  #env;
  #tabStorage;
  #onClosed;

  /** @type {Set<string>} */
  #watched = new Set();

  /** @type {((value?: unknown) => void) | null} Releases this page's lock. */
  #release = null;

  /**
   * @param {Environment} env
   * @param {(page: string) => void} onClosed
   */
  constructor(env, onClosed) {
    this.#env = env;
    this.#tabStorage = new Storage(env.tabStorage);
    this.#onClosed = onClosed;
    this.id = env.randomId();
    this.#lock();
    // The back/forward cache would otherwise keep the lock of a page that the user has left.
    env.onHide(() => {
      this.#tabStorage.set('ended', this.id);
      this.#release?.();
      this.#release = null;
    });
    env.onWake(() => {
      if (this.#release) return;
      this.takePredecessor();
      this.#lock();
    });
  }

  /** @returns {string} the page that this tab showed before a reload, at the first call. Otherwise this page. */
  takePredecessor() {
    const page = this.#tabStorage.get('ended');
    this.#tabStorage.remove('ended');
    return page ?? this.id;
  }

  /**
   * Calls `onClosed` once a page has closed.
   *
   * @param {string} page
   */
  watch(page) {
    const { locks } = this.#env;
    if (!locks || this.#watched.has(page)) return;
    this.#watched.add(page);
    const report = () => {
      this.#watched.delete(page);
      this.#onClosed(page);
    };
    const confirm = () => locks.request(lockOf(page), report);
    locks.request(lockOf(page), () => void this.#env.setTimeout(confirm, CLOSED_DELAY_MS));
  }

  #lock() {
    const released = new Promise(resolve => (this.#release = resolve));
    this.#env.locks?.request(lockOf(this.id), () => released);
  }
}
