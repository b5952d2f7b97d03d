/** @import { Open } from './model.js' */
/** @import { Store } from './store.js' */
import { trim, fromServer, isInTimeline, merge, sentMessages } from './messages.js';
import { opened } from './model.js';
import { conversationOf, inAllMessages } from './state.js';
import { isIgnored, markedUnread, unreadOf } from './unread.js';

const PAGE = 50;
const AROUND = 30;

// Loads the history of the open conversation, page by page. Each opening of a conversation gets a new `visit` number,
// and responses that belong to an earlier one are ignored.
export class Timeline {
  #store;
  #read;
  #unsentOf;
  #visits = 0;

  // `read` is Sync.read. `unsentOf(name)` returns the user's unsent messages in a conversation.
  /** @param {Store} store */
  constructor(store, read, unsentOf) {
    this.#store = store;
    this.#read = read;
    this.#unsentOf = unsentOf;
  }

  // Opens a conversation at message `seq` if given, otherwise at the first unread message or at the end.
  async open(name, seq) {
    const open = this.#open;
    if (open?.name === name && open.status === 'ready' && (!seq || open.messages.some(message => message.seq === seq)))
      return;
    const visit = ++this.#visits;
    this.#store.change({ open: { ...opened(name, visit), messages: this.#unsentOf(name) } });
    await this.#load(seq ?? null, markedUnread(this.#store.state.preferences, name));
  }

  close() {
    this.#store.change({ open: null });
  }

  // Reloads the history, for example after a long disconnection. `isReset` means that the loaded messages are invalid.
  async reload(isReset) {
    const open = this.#open;
    if (!open) return;
    const sent = sentMessages(open.messages);
    const place = open.isReadingBack && !isReset ? (sent[Math.floor(sent.length / 2)]?.seq ?? null) : null;
    // Drop the cached quoted messages, because they may have been edited or deleted in the meantime. The UI reloads
    // those that it still shows.
    this.#change(open.visit, { quoted: [] });
    if (isReset)
      this.#change(open.visit, { messages: this.#unsentOf(open.name), firstUnread: null, unreadSince: null });
    await this.#load(place);
  }

  async loadOlder() {
    const open = this.#open;
    const first = open && sentMessages(open.messages)[0];
    if (!first || !open.hasOlder || open.isLoading) return;
    await this.#page(open, { before: first.seq, limit: PAGE }, (now, loaded, more) => {
      const { messages, isTrimmed } = trim(merge(now.messages, loaded), false);
      return { messages, hasOlder: more, hasNewer: now.hasNewer || isTrimmed, isReadingBack: true };
    });
  }

  async loadNewer() {
    const open = this.#open;
    const last = open && sentMessages(open.messages).at(-1);
    if (!last || !open.hasNewer || open.isLoading) return;
    await this.#page(open, { after: last.seq, limit: PAGE }, (now, loaded, more) => {
      const { messages, isTrimmed } = trim(merge(now.messages, loaded), true);
      return { messages, hasNewer: more, hasOlder: now.hasOlder || isTrimmed, isReadingBack: more };
    });
  }

  // Loads the message that is quoted in a reply. Also drops cached quoted messages that are no longer needed by any
  // loaded reply.
  async loadQuoted(seq) {
    if (!this.#open) return;
    const { name, visit } = this.#open;
    await this.#read('HISTORY', { conversation: name, before: seq + 1, limit: 1 }, (state, page) => {
      const { open } = state;
      if (open?.visit !== visit) return state;
      const needed = new Set([...open.messages, ...(open.thread?.messages ?? [])].map(message => message.replyTo));
      const others = open.quoted.filter(message => message.seq !== seq && needed.has(message.seq));
      const loaded = page.messages.filter(message => message.seq === seq).map(fromServer);
      return { ...state, open: { ...open, quoted: [...others, ...loaded] } };
    });
  }

  // Jumps to the newest messages.
  async showNewest() {
    const open = this.#open;
    if (!open) return;
    this.#change(open.visit, { isReadingBack: false, isGoingToEnd: open.hasNewer });
    if (open.hasNewer) await this.#page(open, { limit: PAGE }, toEnd);
  }

  // Moves the "New since …" divider to the message that the user has marked as unread.
  showUnreadFrom(seq) {
    this.#change(this.#open.visit, { firstUnread: seq, unreadSince: null, keepsMark: true });
  }

  hide(name, seq) {
    this.#store.set(
      inAllMessages(this.#store.state, name, messages => messages.filter(message => message.seq !== seq)),
    );
  }

  get #open() {
    return this.#store.state.open;
  }

  /**
   * @param {number} visit
   * @param {Partial<Open>} changes
   */
  #change(visit, changes) {
    const open = this.#open;
    if (open?.visit === visit) this.#store.change({ open: { ...open, ...changes } });
  }

  // Loads the first page: around message `seq`, or near the end if `seq` is null. `marked` is the seq at which the user
  // chose "Mark as unread", if any.
  async #load(seq, marked = null) {
    const { name, visit } = this.#open;
    const { readSeq = 0 } = conversationOf(this.#store.state, name) ?? {};
    const isMarked = marked !== null && marked <= readSeq;
    const unread = unreadOf(this.#store.state, name);
    // If there are many unread messages, start at the first one instead of at the end.
    const middle = seq ?? (unread.isTruncated ? (isMarked ? marked : readSeq + 1) : null);
    if (isMarked) this.#change(visit, { firstUnread: marked, unreadSince: null });
    this.#change(visit, { isLoading: true });
    try {
      if (middle === null) await this.#history(this.#open, { limit: PAGE + unread.timeline.length }, toEnd);
      else await this.#loadAround(middle);
      this.#change(visit, { status: 'ready', error: null, isLoading: false });
      this.#markUnread(visit);
    } catch ({ code, message }) {
      this.#change(visit, { status: 'rejected', error: { code, message }, isLoading: false });
    }
  }

  async #loadAround(seq) {
    const open = this.#open;
    await this.#history(open, { before: seq, limit: AROUND }, (now, loaded, more) => ({
      messages: merge(unsentMessages(now), loaded),
      hasOlder: more,
      hasNewer: true,
      isReadingBack: true,
    }));
    await this.#history(open, { after: seq - 1, limit: PAGE }, (now, loaded, more) => ({
      messages: merge(now.messages, loaded),
      hasNewer: more,
      isReadingBack: more,
    }));
  }

  async #page(open, range, apply) {
    this.#change(open.visit, { isLoading: true });
    try {
      await this.#history(open, range, apply);
    } finally {
      this.#change(open.visit, { isLoading: false });
    }
  }

  // Reads a page of the timeline, and keeps reading until a page contains a message to show. A page can consist
  // entirely of thread replies, which the timeline does not show. Servers skip only a limited number of those replies
  // per request, and servers on release 1.1 do not skip them at all.
  async #history({ name, visit }, range, apply) {
    const shown = messages => messages.map(fromServer).filter(message => isInTimeline(name, message));
    const { messages, more, next } = await this.#read(
      'HISTORY',
      { conversation: name, ...range, timeline: true },
      (state, page) =>
        state.open?.visit === visit
          ? { ...state, open: { ...state.open, ...apply(state.open, shown(page.messages), page.more) } }
          : state,
    );
    if (!more || shown(messages).length > 0 || this.#open?.visit !== visit) return;
    const isForward = range.after !== undefined;
    const from = isForward ? { after: next ?? messages.at(-1).seq } : { before: next ?? messages[0].seq };
    await this.#history({ name, visit }, { ...from, limit: range.limit }, (now, loaded, hasMore) => ({
      messages: merge(now.messages, loaded),
      ...(isForward ? { hasNewer: hasMore, isReadingBack: hasMore } : { hasOlder: hasMore }),
    }));
  }

  // Places the "New since …" divider. It stays in place until the user leaves the conversation.
  #markUnread(visit) {
    const open = this.#open;
    if (open?.visit !== visit || open.firstUnread) return;
    const { state } = this.#store;
    const unread = unreadOf(state, open.name);
    if (unread.timeline.length === 0 && !unread.isTruncated) return;
    const { readSeq } = conversationOf(state, open.name);
    const first = open.messages.find(
      ({ seq, sender }) => seq > readSeq && sender !== state.me && !isIgnored(state.preferences, sender),
    );
    if (first) this.#change(visit, { firstUnread: first.seq, unreadSince: first.time });
  }
}

const unsentMessages = open => open.messages.filter(message => message.seq === null);

const toEnd = (now, loaded, more) => ({
  messages: merge(unsentMessages(now), loaded),
  hasOlder: more,
  hasNewer: false,
  isReadingBack: false,
  isGoingToEnd: false,
});
