/** @import { Store } from './store.js' */
/** @import { Timers } from './timers.js' */
import { fromServer, isFor } from './messages.js';

const PAGE = 50;
const UNREAD_MAX = 1_000; // More than the servers keep.
const SEQS_MAX = 64; // Per MARK_SEEN request.
const REFRESH_DELAY_MS = 200;
const SCREENS_MAX = 20;

const keyOf = (conversation, seq) => `${conversation}/${seq}`;

// Maintains the mentions list: the messages in any room for which this account was notified. The servers compute the
// list, and this class reloads it whenever it may have changed.
export class Mentions {
  #store;
  #timers;
  #read;
  #write;
  #wanted = PAGE;
  #round = 0;
  #loads = 0;
  #isRefreshDue = false;
  #lastLoad = Promise.resolve();
  // Keys of mentions seen in this tab whose MARK_SEEN is not confirmed yet.
  #seen = new Set();
  // The messages displayed since the list was last loaded. They are checked again after the next load, because a new
  // mention can be on screen before it appears in the list.
  #screens = [];

  /** @param {Store} store @param {Timers} timers */
  constructor(store, timers, read, write) {
    this.#store = store;
    this.#timers = timers;
    this.#read = read;
    this.#write = write;
  }

  clear() {
    this.#wanted = PAGE;
    this.#round++;
    this.#seen.clear();
    this.#screens = [];
  }

  refresh() {
    this.#isRefreshDue = true;
    this.#timers.once('mentions', REFRESH_DELAY_MS, () => this.#isRefreshDue && this.load());
  }

  // Reloads the list if it has unread items, because the user may have seen them on another device without this client
  // being told. SEEN events are not replayed after a reconnect.
  refreshIfUnread() {
    if (this.#items.some(item => item.isUnseen)) this.refresh();
  }

  loadMore() {
    this.#wanted += PAGE;
    return this.load();
  }

  onEvent(type, event) {
    const { me } = this.#store.state;
    if (type === 'MESSAGE' && isFor(fromServer(event), me)) this.refresh();
    if (type === 'SEEN') this.refresh();
    if (type === 'EXPIRED' && this.#items.some(item => item.conversation === event.conversation)) this.refresh();
    if (type === 'ROOM' && event.username === me) {
      // Forget which of this room's messages were displayed, because another room may now reuse its name.
      this.#screens = this.#screens.filter(({ conversation }) => conversation !== event.room);
      this.refresh();
    }
    if (type === 'MESSAGE_EDITED' || type === 'MESSAGE_DELETED') {
      const changed = this.#among(event.conversation, event.seqs ?? [event.seq]);
      const withText = item => ({ ...item, message: { ...item.message, text: event.text ?? null } });
      if (changed.length > 0)
        this.#show({ items: this.#items.map(item => (changed.includes(item) ? withText(item) : item)) });
      // Also reload if a load is in flight, because its response may contain the old state of the message.
      if (this.#loads > 0 || changed.length > 0) this.refresh();
    }
  }

  onShown(conversation, seqs) {
    this.#screens = [...this.#screens, { conversation, seqs }].slice(-SCREENS_MAX);
    this.#markSeen(conversation, seqs).catch(() => {});
  }

  // Marks the unseen mentions among these messages as seen.
  async #markSeen(conversation, seqs) {
    const seen = this.#among(conversation, seqs).filter(item => item.isUnseen);
    if (seen.length === 0) return;
    const keys = seen.map(item => keyOf(conversation, item.message.seq));
    keys.forEach(key => this.#seen.add(key));
    this.#show({ items: this.#items.map(item => (seen.includes(item) ? { ...item, isUnseen: false } : item)) });
    try {
      for (let from = 0; from < seen.length; from += SEQS_MAX) {
        const part = seen.slice(from, from + SEQS_MAX);
        await this.#write('MARK_SEEN', { conversation, seqs: part.map(item => item.message.seq) });
      }
    } finally {
      keys.forEach(key => this.#seen.delete(key));
    }
  }

  async markAllSeen() {
    const seqs = this.#items.map(item => item.message.seq);
    const rooms = new Set(this.#items.map(item => item.conversation));
    await Promise.all([...rooms].map(room => this.#markSeen(room, seqs)));
  }

  get #items() {
    return this.#store.state.mentions.items;
  }

  #among(conversation, seqs) {
    return this.#items.filter(item => item.conversation === conversation && seqs.includes(item.message.seq));
  }

  // Resolves once the newest load has ended. A refresh that is due starts at once.
  async whenLoaded() {
    if (this.#isRefreshDue) this.load();
    for (let awaited = null; awaited !== this.#lastLoad;) await (awaited = this.#lastLoad);
  }

  load() {
    this.#isRefreshDue = false;
    return (this.#lastLoad = this.#load());
  }

  async #load() {
    const round = ++this.#round;
    // Remember the mentions that are being marked as seen. The response to this load may still list them as unseen,
    // even if it arrives after their MARK_SEEN is confirmed.
    const seenBefore = new Set(this.#seen);
    this.#loads++;
    try {
      const newest = await this.#list(this.#wanted, false);
      // Also load the unread mentions beyond the newest page. The user may see those messages while scrolling through a
      // room, and they can be marked as seen only if they are in the list.
      const isComplete = newest.found.filter(item => item.unread).length >= newest.unread;
      const older = isComplete ? [] : (await this.#list(UNREAD_MAX, true)).found;
      if (round === this.#round) this.#showLoaded([...newest.found, ...older], newest.more, seenBefore);
    } catch ({ code, message }) {
      if (round === this.#round) this.#show({ isLoaded: true, error: { code, message } });
    } finally {
      this.#loads--;
    }
  }

  async #list(wanted, onlyUnread) {
    const found = [];
    let page = { next: undefined, more: true, unread: 0, messages: [] };
    while (page.more && found.length < wanted) {
      page = await this.#read('MENTIONS', { unread: onlyUnread, before: page.next, limit: PAGE });
      found.push(...page.messages);
    }
    return { found, more: page.more, unread: page.unread };
  }

  #showLoaded(found, more, seenBefore) {
    const distinct = new Map(found.map(item => [keyOf(item.conversation, item.seq), item]));
    const items = [...distinct].map(([key, item]) => ({
      conversation: item.conversation,
      message: fromServer(item),
      isUnseen: item.unread === true && !seenBefore.has(key) && !this.#seen.has(key),
      isUntracked: item.untracked === true,
    }));
    this.#show({ items, more, isLoaded: true, error: null });
    this.#screens.splice(0).forEach(({ conversation, seqs }) => this.#markSeen(conversation, seqs).catch(() => {}));
  }

  #show(changes) {
    this.#store.change({ mentions: { ...this.#store.state.mentions, ...changes } });
  }
}
