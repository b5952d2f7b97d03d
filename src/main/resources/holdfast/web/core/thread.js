/** @import { OpenThread } from './model.js' */
/** @import { Store } from './store.js' */
import { CONTEXT, fromServer, merge } from './messages.js';
import { openedThread } from './model.js';
import { oldestReply } from './state.js';
import { unreadReplies } from './unread.js';

const PAGE = 100;

// Loads the thread that is shown beside the open conversation. Events keep it up to date: see state.js.
export class Thread {
  #store;
  #read;
  #write;
  #whenMentionsLoaded;
  #visits = 0;

  /** @param {Store} store */
  constructor(store, read, write, whenMentionsLoaded) {
    this.#store = store;
    this.#read = read;
    this.#write = write;
    this.#whenMentionsLoaded = whenMentionsLoaded;
  }

  // Opens a thread at the reply `seq` if given, otherwise at its first unread reply or at the end. Replies after
  // `shownSeq` count as new even if they did not notify the user.
  async open(root, seq = null, shownSeq = Infinity) {
    const { open } = this.#store.state;
    if (!open) return;
    const visit = ++this.#visits;
    // The "New since …" divider stays in place until the user leaves the thread.
    const divider = open.thread?.root === root ? open.thread.firstUnread : null;
    this.#store.change({ open: { ...open, thread: { ...openedThread(root, visit), firstUnread: divider } } });
    try {
      await Promise.all([this.#page(visit, {}), this.#whenMentionsLoaded()]);
      const missed = this.#thread?.messages.at(-1)?.seq > shownSeq ? [shownSeq + 1] : [];
      const news = [...unreadReplies(this.#store.state, open.name, root), ...missed];
      const firstUnread = divider ?? (news.length > 0 ? Math.min(...news) : null);
      const place = seq ?? firstUnread;
      if (place && this.#lacks(visit, place)) {
        await this.#page(visit, { before: place, limit: CONTEXT }, { messages: [], hasNewer: true });
        if (this.#thread?.visit === visit) await this.#page(visit, { after: place - 1 });
      }
      this.#change(visit, { status: 'ready', firstUnread });
    } catch ({ code, message }) {
      this.#change(visit, { status: 'rejected', error: { code, message } });
    }
  }

  close() {
    const { open } = this.#store.state;
    if (open?.thread) this.#store.change({ open: { ...open, thread: null } });
  }

  // Loads the thread again when events may have been missed. `isReset` means that the loaded messages are invalid.
  async reload(isReset) {
    const thread = this.#thread;
    if (!thread) return;
    this.#change(thread.visit, { firstUnread: null });
    await this.open(thread.root, null, isReset || thread.hasNewer ? Infinity : thread.messages.at(-1)?.seq);
  }

  onShown([topSeq]) {
    const thread = this.#thread;
    if (thread && topSeq && topSeq !== thread.topSeq) this.#change(thread.visit, { topSeq });
  }

  async loadOlder() {
    const thread = this.#thread;
    if (thread?.hasOlder && !thread.isLoading) await this.#page(thread.visit, { before: oldestReply(thread)?.seq });
  }

  async loadNewer() {
    const thread = this.#thread;
    if (thread?.hasNewer && !thread.isLoading) await this.#page(thread.visit, { after: thread.messages.at(-1)?.seq });
  }

  // Jumps to the newest replies.
  async showNewest() {
    const thread = this.#thread;
    if (thread?.hasNewer) await this.#page(thread.visit, {}, { messages: [], hasNewer: false });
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

  /**
   * Loads one page of replies.
   *
   * @param {Partial<OpenThread>} reset applied first, to discard the loaded replies if the page is not adjacent to them
   */
  async #page(visit, range, reset = {}) {
    const { name, thread } = this.#store.state.open;
    const apply = (state, { first, messages, more, muted, can_broadcast: canBroadcast }) => {
      if (state.open?.thread?.visit !== visit) return state;
      const now = { ...state.open.thread, ...reset };
      const loaded = [first, ...messages].filter(Boolean).map(fromServer);
      const next = {
        ...now,
        messages: merge(now.messages, loaded),
        ...(range.after === undefined ? { hasOlder: more } : { hasNewer: more }),
        isMuted: muted === true,
        canBroadcast: canBroadcast === true,
      };
      return { ...state, open: { ...state.open, thread: next } };
    };
    this.#change(visit, { isLoading: true });
    try {
      await this.#read('REPLIES', { conversation: name, seq: thread.root, limit: PAGE, ...range }, apply);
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
