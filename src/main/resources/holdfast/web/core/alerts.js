/** @import { Environment } from './environment.js' */
/** @import { Message } from './messages.js' */
/** @import { Revision } from './revisions.js' */
/** @import { Store } from './store.js' */
import { fromServer, isFor } from './messages.js';
import { concerns, revisionOf } from './revisions.js';
import { conversationOf } from './state.js';
import { isIgnored, isMuted, unreadOf, wantsAll } from './unread.js';

// How long an incoming message is kept while the client determines whether it is unread. The client may first have to
// load the mentions list or a new conversation.
const PENDING_MS = 30_000;
const PENDING_MAX = 200; // Messages.

// Tells its listeners about incoming messages that should trigger a notification. A message is reported once it appears
// in the `alerts` list that unread.js computes for its conversation.
export class Alerts {
  #env;
  #store;
  /** @type {{ name: string, message: Message, until: number }[]} Oldest first. */
  #pending = [];
  #listeners = new Set();
  #revisionListeners = new Set();

  /** @param {Environment} env @param {Store} store */
  constructor(env, store) {
    this.#env = env;
    this.#store = store;
    store.subscribe(() => this.#report());
  }

  // Registers listener(name, message). Returns a function that unsubscribes it.
  subscribe(listener) {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  // Registers listener(revision). Returns a function that unsubscribes it.
  subscribeToRevisions(listener) {
    this.#revisionListeners.add(listener);
    return () => this.#revisionListeners.delete(listener);
  }

  clear() {
    this.#pending = [];
  }

  onEvent(type, event) {
    const revision = revisionOf(type, event, this.#store.state.me);
    if (revision) this.#revise(revision);
    if (type !== 'MESSAGE') return;
    const { me, preferences } = this.#store.state;
    const { conversation: name, sender } = event;
    if (sender === me || isMuted(preferences, name) || isIgnored(preferences, sender)) return;
    const message = fromServer(event);
    // A room that is not listed yet may be a new group.
    const known = conversationOf(this.#store.state, name);
    if (known && !isFor(message, me) && !wantsAll(preferences, known)) return;
    const until = this.#env.monotonic() + PENDING_MS;
    this.#pending = [...this.#pending, { name, message, until }].slice(-PENDING_MAX);
  }

  /** @param {Revision} revision */
  #revise(revision) {
    const { text, edited, removedFiles } = revision;
    this.#pending = this.#pending.flatMap(one => {
      if (!concerns(revision, one.name, one.message.seq) || removedFiles) return [one];
      return text === undefined ? [] : [{ ...one, message: { ...one.message, text, edited } }];
    });
    this.#revisionListeners.forEach(listener => listener(revision));
  }

  // Reports only the newest message of each conversation, because each notification replaces the previous one.
  #report() {
    const now = this.#env.monotonic();
    const pending = this.#pending.filter(({ until }) => until > now);
    const due = pending.filter(({ name, message }) => unreadOf(this.#store.state, name).alerts.includes(message.seq));
    this.#pending = pending.filter(one => !due.includes(one));
    const newest = new Map(due.map(({ name, message }) => [name, message]));
    newest.forEach((message, name) => this.#listeners.forEach(listener => listener(name, message)));
  }
}
