/** @import { OpenThread } from './model.js' */
/** @import { Store } from './store.js' */
import { CONTEXT, fromServer, merge } from './messages.js';
import { openedThread } from './model.js';
import { dividerAfter, oldestReply } from './state.js';
import { unreadReplies } from './unread.js';

const PAGE = 100;

// Loads the thread that is shown beside the open conversation. Events keep it up to date: see state.js.
export class Thread {
  #store;
  #read;
  #write;
  #whenMentionsLoaded;
  #visits = 0;
  // The reply at which the thread was opened, or null.
  #target = null;

  /** @param {Store} store */
  constructor(store, read, write, whenMentionsLoaded) {
    this.#store = store;
    this.#read = read;
    this.#write = write;
    this.#whenMentionsLoaded = whenMentionsLoaded;
  }

  // Opens a thread at the reply `seq` if given, otherwise at its first unread reply or at the end.
  async open(root, seq = null) {
    const { open } = this.#store.state;
    if (!open) return;
    const visit = ++this.#visits;
    this.#target = seq;
    // Going to another reply of the same thread does not move the "New since …" divider.
    const divider = open.thread?.root === root ? open.thread.firstUnread : null;
    this.#store.change({ open: { ...open, thread: { ...openedThread(root, visit), firstUnread: divider } } });
    try {
      // Replayed replies may arrive first, and need not be adjacent to the page.
      await this.#page(visit, {}, { messages: [], hasNewer: false });
      await this.#whenMentionsLoaded();
      const firstUnread = divider ?? unreadReplies(this.#store.state, open.name, root)[0] ?? null;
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

  // Reloads the thread after events were missed. As in the main view, the result is as if they had arrived: the loaded
  // replies stay, and the new ones follow without a gap. `isReset` means that the loaded replies are invalid.
  async reload(isReset) {
    const thread = this.#thread;
    if (!thread) return;
    if (isReset || thread.status !== 'ready') {
      this.close();
      return this.open(thread.root, isReset ? null : this.#target);
    }
    const visit = ++this.#visits; // Responses to earlier requests must not apply.
    this.#change(thread.visit, { visit, isStale: true, isLoading: true });
    const last = thread.messages.at(-1)?.seq ?? thread.root;
    try {
      await this.#refresh(visit, (oldestReply(thread)?.seq ?? last + 1) - 1, last);
    } catch ({ code, message }) {
      this.#change(visit, { status: 'rejected', error: { code, message } });
    }
  }

  // Replaces the loaded replies after seq `after` with the servers' copies, up to `last`. The replies after that are
  // added in one step, with their divider.
  async #refresh(visit, after, last) {
    let end = after;
    await this.#replies(visit, { after }, (now, loaded, more) => {
      const isDone = !more || after === last;
      end = isDone ? Infinity : Math.min(last, loaded.findLast(({ seq }) => seq > after)?.seq ?? last);
      const others = now.messages.filter(({ seq }) => seq <= after || seq > end);
      const fresh = loaded.filter(({ seq }) => seq <= end);
      const messages = merge(others, fresh);
      if (!isDone) return { messages };
      const missed = !now.hasNewer && fresh.find(({ seq, sender }) => seq > last && sender !== this.#store.state.me);
      const firstUnread = missed ? dividerAfter(now, missed.seq) : now.firstUnread;
      return { messages, firstUnread, hasNewer: more, isStale: false, isLoading: false };
    });
    if (this.#thread?.visit === visit && this.#thread.isStale) await this.#refresh(visit, end, last);
  }

  onShown(seqs) {
    const thread = this.#thread;
    if (!thread || seqs.length === 0) return;
    const [topSeq] = seqs;
    const shownSeq = Math.max(thread.shownSeq, seqs.at(-1));
    if (topSeq !== thread.topSeq || shownSeq !== thread.shownSeq) this.#change(thread.visit, { topSeq, shownSeq });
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
    if (!thread) return;
    if (thread.hasNewer) await this.#page(thread.visit, {}, { messages: [], hasNewer: false });
    this.#change(thread.visit, { jump: { seq: this.#thread?.messages.at(-1)?.seq ?? 0, hasSkipped: false } });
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
    this.#change(visit, { isLoading: true });
    try {
      await this.#replies(visit, range, (now, loaded, more) => ({
        ...reset,
        messages: merge(reset.messages ?? now.messages, loaded),
        ...(range.after === undefined ? { hasOlder: more } : { hasNewer: more }),
      }));
    } finally {
      this.#change(visit, { isLoading: false });
    }
  }

  // Reads the root and a page of replies. `apply(thread, loaded, more)` returns the changes to the thread.
  #replies(visit, range, apply) {
    const { name, thread } = this.#store.state.open;
    return this.#read('REPLIES', { conversation: name, seq: thread.root, limit: PAGE, ...range }, (state, page) => {
      const now = state.open?.thread;
      if (now?.visit !== visit) return state;
      const changes = apply(now, [page.first, ...page.messages].filter(Boolean).map(fromServer), page.more);
      const next = { ...now, ...changes, isMuted: page.muted === true };
      return { ...state, open: { ...state.open, thread: next } };
    });
  }

  /** @param {Partial<OpenThread>} changes */
  #change(visit, changes) {
    const { open } = this.#store.state;
    if (open?.thread?.visit === visit)
      this.#store.change({ open: { ...open, thread: { ...open.thread, ...changes } } });
  }
}
