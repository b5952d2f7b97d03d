/** @import { OpenThread } from './state.js' */
/** @import { Store } from './store.js' */
import { fromServer, merge } from './messages.js';
import { oldestReply, openedThread } from './state.js';

const PAGE = 100;
// Pages that are read in order to reach a linked reply.
const PAGES_MAX = 10;

// Loads the thread that is shown beside the open conversation. Events keep it up to date: see state.js.
export class Thread {
  #store;
  #read;
  #write;
  #visits = 0;

  /** @param {Store} store */
  constructor(store, read, write) {
    this.#store = store;
    this.#read = read;
    this.#write = write;
  }

  // Loads the newest replies, and earlier ones back to the reply `seq` if one is given.
  async open(root, seq = null) {
    const { open } = this.#store.state;
    if (!open) return;
    const visit = ++this.#visits;
    this.#store.change({ open: { ...open, thread: openedThread(root, visit) } });
    try {
      await this.#page(visit, undefined);
      for (let page = 1; page < PAGES_MAX && seq && this.#lacks(visit, seq); page++) await this.loadOlder();
      this.#change(visit, { status: 'ready' });
    } catch ({ code, message }) {
      this.#change(visit, { status: 'refused', error: { code, message } });
    }
  }

  close() {
    const { open } = this.#store.state;
    if (open?.thread) this.#store.change({ open: { ...open, thread: null } });
  }

  // Loads the thread again when events may have been missed.
  async reload() {
    if (this.#thread) await this.open(this.#thread.root);
  }

  async loadOlder() {
    const thread = this.#thread;
    if (thread?.hasOlder && !thread.isLoading) await this.#page(thread.visit, oldestReply(thread)?.seq);
  }

  async mute(isMuted) {
    const { name, thread } = this.#store.state.open;
    await this.#write('MUTE_THREAD', { conversation: name, seq: thread.root, remove: !isMuted });
    this.#change(thread.visit, { isMuted });
  }

  get #thread() {
    return this.#store.state.open?.thread;
  }

  #lacks(visit, seq) {
    const thread = this.#thread;
    return thread?.visit === visit && thread.hasOlder && seq < oldestReply(thread)?.seq;
  }

  async #page(visit, before) {
    const { name, thread } = this.#store.state.open;
    const apply = (state, { first, messages, more, muted }) => {
      const now = state.open?.thread;
      if (now?.visit !== visit) return state;
      const loaded = [first, ...messages].filter(Boolean).map(fromServer);
      const next = { ...now, messages: merge(now.messages, loaded), hasOlder: more, isMuted: muted === true };
      return { ...state, open: { ...state.open, thread: next } };
    };
    this.#change(visit, { isLoading: true });
    try {
      await this.#read('REPLIES', { conversation: name, seq: thread.root, before, limit: PAGE }, apply);
    } finally {
      this.#change(visit, { isLoading: false });
    }
  }

  /** @param {Partial<OpenThread>} changes */
  #change(visit, changes) {
    const { open } = this.#store.state;
    if (open?.thread?.visit === visit)
      this.#store.change({ open: { ...open, thread: { ...open.thread, ...changes } } });
  }
}
