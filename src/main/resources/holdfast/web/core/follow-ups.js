// Reads what an event outdates without reporting its new state, so that an open page shows what a reload would.

/** @import { Message } from './messages.js' */
/** @import { State } from './model.js' */
import { change, fromServer, sentMessages } from './messages.js';
import { inAllMessages, loadedOf } from './state.js';

const DELAY_MS = 300; // Collects the events of a bulk deletion.
const PAGE_MAX = 200;

/**
 * @typedef {object} Dependencies
 * @property {{ state: State }} store
 * @property {{ once(key: string, ms: number, run: () => unknown): void }} timers
 * @property {{ refresh(usernames: string[]): void }} profiles
 * @property {(type: string, payload: object, apply: (state: State, response: any) => State) => Promise<any>} read
 */

export class FollowUps {
  #dependencies;

  /** @type {Map<string, Set<number>>} By conversation, the roots whose replies must be counted again. */
  #roots = new Map();

  /** @param {Dependencies} dependencies */
  constructor(dependencies) {
    this.#dependencies = dependencies;
  }

  clear() {
    this.#roots.clear();
  }

  /**
   * Called before the event is applied to the state.
   *
   * @param {string} type
   * @param {Record<string, any>} event
   */
  onEvent(type, event) {
    if (type === 'PROFILE' || (type === 'ROOM' && event.gone)) this.#dependencies.profiles.refresh([event.username]);
    if (type === 'MESSAGE_DELETED' && !event.hidden) this.#onDeleted(event.conversation, event.seqs);
  }

  /** Finds the loaded threads to which the messages may belong. @param {string} name @param {number[]} seqs */
  #onDeleted(name, seqs) {
    const { store, timers } = this.#dependencies;
    const loaded = loadedOf(store.state, name);
    if (!loaded) return;
    /** @type {Message[]} */
    const messages = sentMessages([...loaded.messages, ...(loaded.thread?.messages ?? [])]);
    const known = new Map(messages.map(one => [one.seq, one]));
    /** @param {Message} root @param {number} seq */
    const mayHold = (root, seq) =>
      (root.root ?? root.seq) < seq &&
      seq <= root.thread.lastSeq &&
      (!known.has(seq) || known.get(seq)?.replyTo !== null);
    const roots = messages.filter(root => root.thread && seqs.some(seq => mayHold(root, seq)));
    if (roots.length === 0) return;
    this.#roots.set(name, new Set([...(this.#roots.get(name) ?? []), ...roots.map(root => root.seq)]));
    timers.once(`recount ${name}`, DELAY_MS, () => this.#recount(name).catch(() => {}));
  }

  /** Reads the main view from each due root on. One page usually has them all. @param {string} name */
  async #recount(name) {
    const { store, read } = this.#dependencies;
    let due = [...(this.#roots.get(name) ?? [])].sort((a, b) => a - b);
    this.#roots.delete(name);
    while (due.length > 0 && loadedOf(store.state, name)) {
      const [first] = due;
      const limit = Math.min(Math.max(...due) - first + 1, PAGE_MAX);
      const { messages } = await read(
        'HISTORY',
        { conversation: name, after: first - 1, limit, timeline: true },
        (state, page) => inAllMessages(state, name, all => page.messages.map(fromServer).reduce(withThreadOf, all)),
      );
      due = due.filter(seq => seq > (messages.at(-1)?.seq ?? first));
    }
  }
}

/** @param {Message[]} messages @param {Message} root @returns {Message[]} */
const withThreadOf = (messages, { seq, thread }) => (thread ? change(messages, seq, () => ({ thread })) : messages);
