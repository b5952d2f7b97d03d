/** @import { Open, State } from './model.js' */
/** @import { Store } from './store.js' */
import { CONTEXT, trim, fromServer, merge, sentMessages, withUnsent } from './messages.js';
import { opened, UNREAD_LISTED_MAX } from './model.js';
import { conversationOf, inAllMessages, inMessages, isListed, loadedOf, onEvent } from './state.js';
import { firstUnreadSeq, isIgnored, seenUpTo, unreadOf } from './unread.js';
import { unsentIn } from './unsent.js';

const PAGE = 50;
const PAGE_MAX = 200; // The most that servers return.
// The number of conversations that stay in memory after the user has left them.
const KEPT_MAX = 8;

// Loads the history of the open conversation, page by page. Each opening of a conversation gets a new `visit` number,
// and responses that belong to an earlier one are ignored.
export class MainView {
  #store;
  #read;
  #unsentOf;
  #whenListed;
  #visits = 0;
  // The message at which the open conversation was opened, or null.
  #target = null;
  // Whether the open conversation was in the list when it was shown. One that was opened by an alias was not.
  #wasListed = false;

  // `read` and `whenListed` are those of Sync. `unsentOf(name)` returns the user's unsent messages in a conversation.
  /** @param {Store} store */
  constructor(store, read, whenListed, unsentOf) {
    this.#whenListed = whenListed;
    this.#store = store;
    this.#read = read;
    this.#unsentOf = unsentOf;
  }

  // Opens a conversation at message `seq` if given, otherwise at the first unread message or at the end. Needs no server
  // if that place is in memory.
  async open(name, seq) {
    const { state } = this.#store;
    const { open } = state;
    if (open?.name === name && open.status === 'ready' && (!seq || open.messages.some(message => message.seq === seq)))
      return;
    const visit = ++this.#visits;
    this.#target = seq ?? null;
    this.#wasListed = false;
    const known = state.kept.find(each => each.name === name);
    // Without a connection, any messages are better than none.
    const isUsable = known && (hasPlace(state, known, seq) || state.connection.status !== 'connected');
    const next = isUsable ? { ...known, visit, firstUnread: null } : opened(name, visit);
    this.#replace({ ...next, messages: withUnsent(next.messages, this.#unsentOf(name)) });
    if (isUsable) this.#markUnread(visit);
    else await this.#load(seq ?? null);
  }

  close() {
    this.#replace(null);
  }

  // Gives the open conversation its new name. `reload` must follow, because replayed events may have had that name.
  rename(name) {
    const { state } = this.#store;
    const isPlaced = this.#wasListed || conversationOf(state, state.open.name);
    this.#store.change({
      open: { ...state.open, name, isStale: true, ...(!isPlaced && { status: 'loading' }) },
      kept: state.kept.filter(each => each.name !== name),
    });
  }

  // Replaces the open conversation, and keeps the previous one in memory.
  /** @param {Open} next */
  #replace(next) {
    const { open, kept } = this.#store.state;
    const left = open?.status === 'ready' && !open.isStale && !open.movedTo ? [toKept(open)] : [];
    this.#store.change({
      open: next,
      kept: [...left, ...kept].filter(each => each.name !== next?.name).slice(0, KEPT_MAX),
    });
  }

  // Reloads the history after events were missed, for example in a long disconnection. The result is as if they had
  // arrived: the loaded messages stay, and the new ones follow without a gap. The conversation is opened afresh if the
  // user has read on elsewhere, or if the loaded messages are invalid (`isReset`).
  async reload(isReset) {
    const open = this.#open;
    if (!open) return;
    const { name } = open;
    const position = () => unreadOf(this.#store.state, name).position;
    const before = position();
    const visit = ++this.#visits; // Responses to earlier requests must not apply.
    const reopen = seq => {
      const { room, members, pins, thread } = this.#open;
      this.#change(visit, { ...opened(name, visit), room, members, pins, thread, messages: this.#unsentOf(name) });
      return this.#load(seq);
    };
    // Drop the cached quoted messages, because they may have been edited or deleted in the meantime. The UI reloads
    // those that it still shows.
    this.#change(open.visit, { visit, quoted: [], isLoading: true });
    const sent = sentMessages(open.messages);
    if (isReset || sent.length === 0 || open.status !== 'ready') return reopen(isReset ? null : this.#target);
    await this.#whenListed(name);
    if (this.#open?.visit !== visit) return;
    if (position() > Math.max(before, sent.at(-1).seq) && !open.isReadingBack) return reopen(null);
    await this.#show(visit, () => this.#refresh({ name, visit }, sent[0].seq - 1, sent.at(-1).seq));
  }

  // Replaces the loaded messages after seq `after` with the servers' copies, up to `last` and a page beyond.
  async #refresh(open, after, last) {
    let end = after;
    await this.#history(open, { after, limit: PAGE_MAX }, (now, loaded, more) => {
      end = loaded.at(-1)?.seq ?? Infinity;
      const isDone = !more || loaded.length === 0 || loaded.at(-PAGE)?.seq > last;
      const others = now.messages.filter(({ seq }) => seq === null || seq <= after || (!isDone && seq > end));
      if (!isDone) return { messages: merge(others, loaded) };
      const wasRead = (firstUnreadSeq(this.#store.state, open.name) ?? Infinity) > last;
      const keepsLast = wasRead && !now.isReadingBack;
      const { messages, isTrimmed } = trim(merge(others, loaded), keepsLast);
      return {
        messages,
        hasOlder: now.hasOlder || (isTrimmed && keepsLast),
        hasNewer: more || (isTrimmed && !keepsLast),
        isStale: false,
        firstUnread: wasRead && end > last ? null : now.firstUnread,
      };
    });
    if (this.#open?.visit === open.visit && this.#open.isStale) await this.#refresh(open, end, last);
  }

  async loadOlder() {
    const open = this.#open;
    const first = open && sentMessages(open.messages)[0];
    if (!first || !open.hasOlder || open.isLoading) return;
    await this.#page(open, { before: first.seq, limit: PAGE }, (now, loaded, more) => {
      const { messages, isTrimmed } = trim(merge(now.messages, loaded), false);
      return { messages, hasOlder: more, hasNewer: now.hasNewer || isTrimmed };
    });
  }

  async loadNewer() {
    const open = this.#open;
    const last = open && sentMessages(open.messages).at(-1);
    if (!last || !open.hasNewer || open.isLoading) return;
    await this.#page(open, { after: last.seq, limit: PAGE }, (now, loaded, more) => {
      const { messages, isTrimmed } = trim(merge(now.messages, loaded), true);
      return { messages, hasNewer: more, hasOlder: now.hasOlder || isTrimmed };
    });
  }

  // Loads the message that is quoted in a reply. Also drops cached quoted messages that are no longer needed by any
  // loaded reply or draft.
  async loadQuoted(seq) {
    if (!this.#open) return;
    const { name, visit } = this.#open;
    await this.#read('HISTORY', { conversation: name, before: seq + 1, limit: 1 }, (state, page) => {
      const { open } = state;
      if (open?.visit !== visit) return state;
      const needed = new Set([...open.messages, ...(open.thread?.messages ?? [])].map(message => message.replyTo));
      unsentIn(state, name).forEach(({ payload }) => needed.add(payload.reply_to));
      const others = open.quoted.filter(message => message.seq !== seq && needed.has(message.seq));
      const loaded = page.messages.filter(message => message.seq === seq).map(fromServer);
      return { ...state, open: { ...open, quoted: [...others, ...loaded] } };
    });
  }

  // Loads the replies that stand in for expired roots. Retention moves them into the main view, and so does hiding
  // the previous one, but no event lists them.
  async loadStandIns(name) {
    let after = 0;
    for (let range; (range = loadedRange(this.#store.state, name)) && after < range.last;) {
      const request = { conversation: name, after: Math.max(after, range.after), limit: PAGE_MAX, timeline: true };
      const page = await this.#read('HISTORY', request, (state, { messages }) => withStandIns(state, name, messages));
      after = page.more ? (page.messages.at(-1)?.seq ?? page.next) : Infinity;
    }
  }

  // Jumps to the newest messages. Only with `hasSkipped` does the list pass unread ones.
  async showNewest(hasSkipped) {
    const open = this.#open;
    if (!open) return;
    const seen = seenUpTo(this.#store.state, open.name);
    if (open.hasNewer) await this.#page(open, { limit: PAGE }, toEnd);
    const seq = hasSkipped ? (sentMessages(this.#open?.messages ?? []).at(-1)?.seq ?? 0) : seen;
    this.#change(open.visit, { jump: { seq, hasSkipped } });
  }

  setReadingBack(isReadingBack) {
    if (this.#open?.isReadingBack === !isReadingBack) this.#change(this.#open.visit, { isReadingBack });
  }

  // Keeps the user's unread mark for this visit, and moves the "New since …" divider to it. Null ends that.
  keepMark(seq) {
    this.#change(this.#open.visit, { keepsMark: seq !== null, ...(seq && { firstUnread: seq, unreadSince: null }) });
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

  // Loads the first page: around message `seq`, or else from the first unread message or near the end. The first request
  // is a guess, because the unread messages may be unknown, as after a reload of the page, or outdated, as during a
  // disconnection. It is checked once they are known.
  #load(seq) {
    const open = this.#open;
    const { name, visit } = open;
    return this.#show(visit, async () => {
      await (seq === null ? this.#loadUnread(open) : this.#loadAround(open, seq));
      if (this.#open?.visit !== visit) return;
      await this.#whenListed(name, sentMessages(this.#open.messages).at(-1)?.seq);
      if (this.#open?.visit !== visit) return;
      // A replayed message may have placed the divider, although it was read on another device.
      this.#change(visit, { firstUnread: null });
      if (seq === null) await this.#fitToUnread(open);
    });
  }

  // Runs `load`, and then shows the conversation or the error.
  async #show(visit, load) {
    try {
      await load();
      this.#change(visit, { status: 'ready', error: null, isLoading: false });
      this.#markUnread(visit);
    } catch ({ code, message }) {
      this.#change(visit, { status: 'rejected', error: { code, message }, isLoading: false });
    }
  }

  // If there are many unread messages, starts at the first one instead of at the end.
  #loadUnread(open) {
    const { state } = this.#store;
    if (!isListed(state, open.name)) return this.#history(open, { limit: PAGE + UNREAD_LISTED_MAX }, toEnd);
    const unread = unreadOf(state, open.name);
    return unread.isTruncated
      ? this.#loadAround(open, firstUnreadSeq(state, open.name))
      : this.#history(open, { limit: PAGE + unread.mainView.length }, toEnd);
  }

  // Loads again if the first unread message is missing. Otherwise drops what is more than a page above it.
  async #fitToUnread(open) {
    const { name, visit } = open;
    const { state } = this.#store;
    if (!hasPlace(state, state.open, null)) return this.#loadUnread(open);
    const first = firstUnreadSeq(state, name) ?? Infinity;
    const surplus = sentMessages(state.open.messages).filter(message => message.seq < first).length - PAGE;
    if (surplus > 0) this.#change(visit, { messages: state.open.messages.slice(surplus), hasOlder: true });
  }

  // Requests the messages before and after `seq` together. The first response replaces the loaded messages.
  async #loadAround(open, seq) {
    let isReplaced = false;
    const withPage = (now, loaded) => {
      const base = isReplaced ? now : { messages: unsentMessages(now), hasNewer: true };
      isReplaced = true;
      return { ...base, messages: merge(base.messages, loaded) };
    };
    await Promise.all([
      this.#history(open, { before: seq, limit: CONTEXT }, (now, loaded, more) => ({
        ...withPage(now, loaded),
        hasOlder: more,
      })),
      this.#history(open, { after: seq - 1, limit: PAGE }, (now, loaded, more) => ({
        ...withPage(now, loaded),
        hasNewer: more,
      })),
    ]);
  }

  async #page(open, range, apply) {
    this.#change(open.visit, { isLoading: true });
    try {
      await this.#history(open, range, apply);
    } finally {
      this.#change(open.visit, { isLoading: false });
    }
  }

  // Reads a page of the main view, and keeps reading until a page contains a message to show. A page can consist
  // entirely of thread replies, which the main view does not show. Servers skip only a limited number of those replies
  // per request.
  async #history({ name, visit }, range, apply) {
    const { messages, more, next } = await this.#read(
      'HISTORY',
      { conversation: name, ...range, timeline: true },
      (state, page) => {
        if (state.open?.visit !== visit) return state;
        const changes = apply(state.open, page.messages.map(fromServer), page.more);
        // Applied like the event, because the loaded messages may be older than this page.
        const next = { ...state, open: { ...state.open, ...changes } };
        return page.expired ? onEvent(next, 'EXPIRED', { conversation: name, seq: page.expired }, true) : next;
      },
    );
    if (!more || messages.length > 0 || this.#open?.visit !== visit) return;
    const isForward = range.after !== undefined;
    const from = isForward ? { after: next } : { before: next };
    await this.#history({ name, visit }, { ...from, limit: range.limit }, (now, loaded, hasMore) => ({
      messages: merge(now.messages, loaded),
      ...(isForward ? { hasNewer: hasMore } : { hasOlder: hasMore }),
    }));
  }

  // Places the "New since …" divider. It stays in place until the user leaves the conversation.
  #markUnread(visit) {
    const open = this.#open;
    if (open?.visit !== visit || open.firstUnread) return;
    const { state } = this.#store;
    this.#wasListed ||= conversationOf(state, open.name) !== undefined;
    const from = firstUnreadSeq(state, open.name) ?? Infinity;
    const isMarked = from <= conversationOf(state, open.name)?.readSeq;
    const first = open.messages.find(
      ({ seq, sender }) => seq >= from && (isMarked || sender !== state.me) && !isIgnored(state.preferences, sender),
    );
    if (first) this.#change(visit, { firstUnread: first.seq, unreadSince: first.time });
  }
}

// Returns whether the loaded messages include the place at which a conversation opens.
/** @param {State} state @param {Open} loaded */
function hasPlace(state, { name, messages, hasOlder, hasNewer }, seq) {
  if (seq) return messages.some(message => message.seq === seq);
  const first = firstUnreadSeq(state, name);
  if (first === null) return !hasNewer;
  const sent = sentMessages(messages);
  return (!hasOlder || sent[0]?.seq <= first) && (!hasNewer || sent.at(-1)?.seq >= first);
}

// Returns the seqs that the loaded main view of a room covers, as { after, last }, or null if none is loaded.
/** @param {State} state */
function loadedRange(state, name) {
  const loaded = loadedOf(state, name);
  if (!name.startsWith('#') || loaded?.status !== 'ready') return null;
  const sent = sentMessages(loaded.messages);
  return {
    after: loaded.hasOlder && sent.length > 0 ? sent[0].seq - 1 : loaded.expired,
    last: (loaded.hasNewer ? sent.at(-1)?.seq : conversationOf(state, name)?.lastSeq) ?? 0,
  };
}

// Adds the stand-ins in a page of the main view that belong between the loaded messages. One that was also sent to the
// room is loaded already, but lacks the summary of its thread.
/** @param {State} state */
function withStandIns(state, name, page) {
  const range = loadedRange(state, name);
  if (!range) return state;
  const missing = page.filter(({ seq, root }) => root && seq > range.after && seq <= range.last);
  return missing.length === 0 ? state : inMessages(state, name, messages => merge(messages, missing.map(fromServer)));
}

// Returns what stays in memory of a conversation that the user leaves.
/** @param {Open} open @returns {Open} */
function toKept({ name, visit, messages, hasOlder, hasNewer, room, pins, quoted, expired }) {
  const loaded = { messages, expired, hasOlder, hasNewer, room, pins, quoted };
  return { ...opened(name, visit), ...loaded, status: 'ready', isLoading: false };
}

const unsentMessages = open => open.messages.filter(message => message.seq === null);

const toEnd = (now, loaded, more) => ({
  messages: merge(unsentMessages(now), loaded),
  hasOlder: more,
  hasNewer: false,
});
