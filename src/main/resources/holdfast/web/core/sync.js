import { own } from './messages.js';
import { INITIAL } from './model.js';
import {
  changeConversation,
  conversationOf,
  conversationsLoaded,
  isListed,
  isNameReused,
  onEvent,
  withoutConversations,
  withPreference,
} from './state.js';
import { needsUnreadReload, unreadOf } from './unread.js';

// Conversations per request. After signing in, the first page is short, and the others wait for LATER_PAGES_DELAY_MS, so
// that they do not delay the first messages.
const FIRST_PAGE = 50;
const PAGE = 200;
const LATER_PAGES_DELAY_MS = 150;
const REFRESH_DELAY_MS = 100;
const PRESENCE_DELAY_MS = 1_000;
const PRESENCE_BATCH = 20; // Requests that are sent together.
const TYPING_SHOWN_MS = 6_000;

const MEMBER_CHANGES = new Set(['created', 'joined', 'added', 'invited', 'left', 'kicked', 'closed']);

// Keeps the local state in sync with the servers, using reads and events.
export class Sync {
  #env;
  #store;
  #requests;
  #timers;

  // The running load of the conversation list, or null. `isOutdated` means that another must follow.
  #listing = null;

  // Callbacks that wait for the next page of the conversation list.
  #pageWaiters = [];

  // The users whose presence has yet to be loaded, most recent conversation first.
  #presenceDue = [];

  // For the response of each read in flight, the events received since that read was sent. The events are applied again
  // after the response, because the response may have been computed before they happened.
  #journals = new Map();

  // The cursors of the last message that has arrived, and of the one with which the replay ends.
  #lastMessage = null;
  #lastMissed = null;

  constructor({ env, store, requests, timers }) {
    this.#env = env;
    this.#store = store;
    this.#requests = requests;
    this.#timers = timers;
  }

  // Sends a read request, replaces the state with apply(state, response), and resolves with the response.
  async read(type, payload, apply = (state, _) => state) {
    const journal = [];
    const pending = this.#requests.add({ type, payload, isQuery: true });
    this.#journals.set(pending, journal);
    try {
      const response = await pending;
      const next = apply(this.#store.state, response);
      this.#store.set(journal.reduce((state, [event, content]) => onEvent(state, event, content, true), next));
      return response;
    } finally {
      this.#journals.delete(pending);
    }
  }

  // Resolves once the reads that are in flight now have ended.
  whenAnswered() {
    return Promise.allSettled(this.#journals.keys());
  }

  // Abandons the running loads of the conversation list and of presence.
  clear() {
    this.#listing = null;
    this.#presenceDue = [];
  }

  async load() {
    this.clear();
    await this.#loadConversations(this.#readPreferences());
    await this.#loadPresence(0);
  }

  async loadPreferences() {
    const before = this.#store.state;
    this.onPreferencesChanged(before, await this.#readPreferences());
  }

  // Reloads the unread messages if the `preferences` make that necessary. `before` is the state without them.
  onPreferencesChanged(before, preferences) {
    if (needsUnreadReload(before, preferences)) this.#refreshSoon();
  }

  // Shows a preference that this tab is storing. Responses in flight do not undo it.
  showPreference(name, value) {
    this.#journals.forEach(journal => journal.push(['PREFERENCE', { name, value }]));
    this.#store.set(withPreference(this.#store.state, name, value));
  }

  // Resolves to all preferences. The state changes only with the last page, and includes the changes since the first.
  async #readPreferences() {
    const journal = [];
    const pages = {};
    const withPage = (state, { preferences, next }) => {
      Object.assign(pages, preferences);
      const changes = journal.filter(([type]) => type === 'PREFERENCE').map(([, event]) => event);
      const loaded = { ...state, preferences: pages, hasPreferences: true };
      return next ? state : changes.reduce((now, { name, value }) => withPreference(now, name, value), loaded);
    };
    this.#journals.set(pages, journal);
    try {
      let after;
      do after = (await this.read('PREFERENCES', { after }, withPage)).next;
      while (after);
      return pages;
    } finally {
      this.#journals.delete(pages);
    }
  }

  // Resolves once the unread messages of a conversation are known, at least up to `seq`. Responses can overtake missed
  // events. So if any may be outstanding, the conversation is listed again.
  async whenListed(name, seq = 0) {
    const { state } = this.#store;
    if (isListed(state, name) && (state.isReplaying || (conversationOf(state, name)?.lastSeq ?? 0) < seq))
      await this.#listAgain(name);
    while (!isListed(this.#store.state, name)) await new Promise(resolve => this.#pageWaiters.push(resolve));
  }

  // Adds or updates one recent conversation. The others are left to their events: a message that has waited for the
  // connection may have moved their read positions past messages that must be kept unread.
  #listAgain(name) {
    return this.read('CONVERSATIONS', { limit: PAGE, timeline: true }, (state, { conversations }) => {
      const wanted = conversations.filter(each => each.conversation === name);
      const loaded = conversationsLoaded(state, wanted, new Set());
      // A known conversation keeps its place in the list.
      return conversationOf(state, name) ? changeConversation(state, name, () => conversationOf(loaded, name)) : loaded;
    });
  }

  // Loads every page of the conversation list, because any conversation may be unread. One load runs at a time, so
  // that frequent changes cannot keep the last pages from loading.
  async #loadConversations(preferences = null) {
    if (this.#listing) return void (this.#listing.isOutdated = true);
    const listing = (this.#listing = { isOutdated: false });
    try {
      await this.#readPages(listing, preferences);
    } finally {
      if (this.#listing === listing) {
        this.#listing = null;
        this.#store.change({ isListComplete: true });
        this.#onPage();
        if (listing.isOutdated) this.#refreshSoon();
      }
    }
  }

  async #readPages(listing, preferences) {
    const before = this.#store.state;
    const listed = new Set();
    let range = { after: undefined, limit: before.isListComplete ? PAGE : FIRST_PAGE };
    while (range) {
      const [{ conversations, more }] = await Promise.all([this.#readPage(range, listed), preferences]);
      conversations.forEach(each => listed.add(each.conversation));
      this.#onPage();
      const after = more && conversations.at(-1)?.conversation;
      if (after && range.limit === FIRST_PAGE)
        await new Promise(resolve => this.#env.setTimeout(resolve, LATER_PAGES_DELAY_MS));
      if (this.#listing !== listing) return;
      range = after && { after, limit: PAGE };
    }
    // A conversation that got a message in the meantime has moved to a page that was already loaded.
    const { state } = this.#store;
    const isGone = name =>
      !listed.has(name) && conversationOf(state, name)?.lastSeq === conversationOf(before, name)?.lastSeq;
    this.#store.set(withoutConversations(state, isGone));
  }

  #readPage(range, listed) {
    return this.read('CONVERSATIONS', { ...range, timeline: true }, (state, { conversations, invited }) => ({
      ...conversationsLoaded(state, conversations, listed),
      invitedTo: range.after === undefined ? (invited ?? INITIAL.invitedTo) : state.invitedTo,
    }));
  }

  #onPage() {
    this.#pageWaiters.splice(0).forEach(resolve => resolve());
  }

  #refreshSoon() {
    this.#timers.once('conversations', REFRESH_DELAY_MS, () => this.#loadConversations());
  }

  // Reloads the invitations, if there are any. No event reports that one was revoked, or declined on another device.
  // The conversations are left to their events, as in `#listAgain`.
  refreshInvitations() {
    if (this.#store.state.invitedTo.length === 0) return;
    const apply = (state, { invited }) => ({ ...state, invitedTo: invited ?? INITIAL.invitedTo });
    this.#timers.once('invitations', REFRESH_DELAY_MS, () => this.read('CONVERSATIONS', { limit: 1 }, apply));
  }

  // Reloads presence after a reconnect. PRESENCE events report only changes and are not replayed. The batches are
  // spread out, because all clients of a failed server reconnect at once.
  refreshPresence() {
    this.#timers.debounce('presence', PRESENCE_DELAY_MS, () => this.#loadPresence(PRESENCE_DELAY_MS));
  }

  // Loads the presence for every direct conversation, and waits `pauseMs` between batches.
  #loadPresence(pauseMs) {
    const people = this.#store.state.conversations.filter(each => each.name.startsWith('@'));
    this.#presenceDue = people.map(({ name }) => name.slice(1));
    return this.#loadPresenceBatch(pauseMs);
  }

  async #loadPresenceBatch(pauseMs) {
    await Promise.allSettled(
      this.#presenceDue.splice(0, PRESENCE_BATCH).map(username => this.#loadPresenceOf(username)),
    );
    if (this.#presenceDue.length > 0) this.#timers.once('presence', pauseMs, () => this.#loadPresenceBatch(pauseMs));
  }

  #loadPresenceOf(username) {
    return this.read('USERS', { pattern: username, limit: 1 }, withUser);
  }

  // Loads a room's title. If that fails, the UI keeps showing the room's name.
  loadTitle(name) {
    return this.read('ROOMS', { pattern: name, limit: 1 }, (state, { rooms: [room] }) => {
      const title = room ? (room.title ?? '') : null;
      return state.titles[name] === title ? state : { ...state, titles: { ...state.titles, [name]: title } };
    }).catch(() => {});
  }

  async #announceInvitation({ by, room }) {
    const { me } = this.#store.state;
    await this.loadTitle(room);
    if (this.#store.state.me !== me) return;
    this.#store.change({ notice: { text: `${by} invites you to ${this.#store.state.titles[room] || room}.` } });
  }

  // ---- events

  // Whether the user sees messages as they arrive. Replayed ones arrive faster than anyone can read.
  get isWatched() {
    return this.#env.attention.isPresent && !this.#store.state.isReplaying;
  }

  onEvent(type, event) {
    if (type === 'TYPING') return this.#onTyping(event);
    if (type === 'CAUGHT_UP') return this.#endReplayAt(event.last_message ?? this.#lastMessage);
    this.#journals.forEach(journal => journal.push([type, event]));
    const { me } = this.#store.state;
    if (this.#isListStale(type, event, me)) this.#refreshSoon();
    this.#store.set(onEvent(this.#store.state, type, event, this.isWatched));
    if (type === 'MESSAGE') this.#lastMessage = event.cursor;
    if (type === 'MESSAGE' && event.cursor === this.#lastMissed) this.#endReplayAt(event.cursor);
    if (type === 'ROOM' && event.change === 'invited' && event.username === me) {
      this.#announceInvitation(event);
    }
    // Reload the preferences when the user's membership changes, because leaving a room removes its settings. Until all
    // servers run 1.3, creating a group also sets one.
    if (type === 'ROOM' && event.username === me && MEMBER_CHANGES.has(event.change)) {
      this.#timers.once('preferences', REFRESH_DELAY_MS, () => this.loadPreferences());
    }
    const left = type === 'PRESENCE' && !event.online && event.username;
    const met = type === 'MESSAGE' && event.conversation.startsWith('@') && event.conversation.slice(1);
    const { presence } = this.#store.state;
    // Look up the other user's presence in a direct conversation if it is unknown, or if that user has sent a message
    // while shown as offline. The latter happens because servers send no PRESENCE event for a guest who reuses the name
    // of an earlier guest.
    const isNew = met && (event.sender === met ? !own(presence, met) : !Object.hasOwn(presence, met));
    if (left || isNew) {
      this.#timers.once(`presence ${left || met}`, PRESENCE_DELAY_MS, () => this.#loadPresenceOf(left || met));
    }
  }

  // Ends the replay once the message at `cursor` has arrived.
  #endReplayAt(cursor) {
    this.#lastMissed = cursor;
    if (cursor === this.#lastMessage) this.#store.change({ isReplaying: false });
  }

  // Returns whether the conversation list must be reloaded after this event.
  #isListStale(type, event, me) {
    const { state } = this.#store;
    const known = conversationOf(state, event.conversation);
    if (type === 'MESSAGE') return !known || isNameReused(known, event);
    if (type === 'MESSAGE_DELETED')
      return unreadOf(state, event.conversation).isTruncated || (event.hidden && event.seqs.includes(known?.last?.seq));
    // Replayed events before a rename already have the new name, so they have missed their conversation.
    if (type === 'RENAMED') return state.isReplaying && conversationOf(state, event.name) !== undefined;
    if (type === 'PROFILE') return event.username.includes('~');
    if (type === 'PREFERENCE')
      return needsUnreadReload(state, withPreference(state, event.name, event.value).preferences);
    if (type !== 'ROOM' || !MEMBER_CHANGES.has(event.change)) return false;
    return event.username === me || (event.change !== 'invited' && conversationOf(state, event.room)?.isGroup);
  }

  #onTyping({ conversation, username }) {
    const change = names => {
      const { open } = this.#store.state;
      if (open?.name === conversation) this.#store.change({ open: { ...open, typing: names(open.typing) } });
    };
    change(names => (names.includes(username) ? names : [...names, username]));
    this.#timers.debounce(`typing ${username}`, TYPING_SHOWN_MS, () =>
      change(names => names.filter(name => name !== username)),
    );
  }
}

function withUser(state, { users: [user] }) {
  if (!user) return state;
  const { username, online, last_seen, pending } = user;
  return {
    ...state,
    presence: { ...state.presence, [username]: online },
    lastSeen: { ...state.lastSeen, [username]: { last_seen, pending } },
  };
}
