import { own } from './messages.js';
import { INITIAL } from './model.js';
import { announced, conversationOf, conversationsLoaded, isNameReused, onEvent } from './state.js';
import { affectsUnread, unreadOf } from './unread.js';

const CONVERSATIONS_PAGE = 50;
const CONVERSATIONS_MAX = 200;
const REFRESH_DELAY_MS = 100;
const PRESENCE_DELAY_MS = 1_000;
const PRESENCE_REQUESTS_MAX = 20;
const TYPING_SHOWN_MS = 6_000;

const MEMBER_CHANGES = new Set(['created', 'joined', 'invited', 'left', 'kicked', 'closed']);

// Keeps the local state in sync with the servers, using reads and events.
export class Sync {
  #env;
  #store;
  #requests;
  #timers;
  #draftOf;
  #refreshes = 0;

  // One list per read in flight, holding the events received since that read was sent. The events are applied again
  // after the response, because the response may have been computed before they happened.
  #journals = new Set();

  constructor({ env, store, requests, timers, drafts }) {
    this.#env = env;
    this.#store = store;
    this.#requests = requests;
    this.#timers = timers;
    this.#draftOf = name => drafts.get(name);
  }

  // Sends a read request, replaces the state with apply(state, response), and resolves with the response.
  async read(type, payload, apply = (state, _) => state) {
    const journal = [];
    this.#journals.add(journal);
    try {
      const response = await this.#requests.add({ type, payload });
      const next = apply(this.#store.state, response);
      this.#store.set(journal.reduce((state, [event, content]) => onEvent(state, event, content, true), next));
      return response;
    } finally {
      this.#journals.delete(journal);
    }
  }

  async load({ announcements = [] }) {
    this.#store.set(announced(this.#store.state, announcements));
    await Promise.all([this.#readPreferences(), this.#refreshConversations()]);
    await this.#loadPresence();
  }

  async loadPreferences() {
    const before = this.#store.state.preferences;
    const { preferences } = await this.#readPreferences();
    const names = Object.keys({ ...before, ...preferences });
    names.filter(name => before[name] !== preferences[name]).forEach(name => this.onPreferenceChanged(name));
  }

  onPreferenceChanged(name) {
    if (affectsUnread(name)) this.#refreshSoon();
  }

  #readPreferences() {
    return this.read('PREFERENCES', {}, (state, { preferences }) => ({ ...state, preferences }));
  }

  async loadMoreConversations() {
    const { conversations, moreConversations } = this.#store.state;
    const after = conversations.at(-1)?.name;
    if (after && moreConversations) await this.#readConversations({ after, limit: CONVERSATIONS_PAGE });
  }

  // Reloads the conversation list, in several requests if necessary. Conversations that a response does not include
  // keep their old state until a later response updates them.
  async #refreshConversations() {
    const refresh = ++this.#refreshes;
    const known = this.#store.state.conversations.length;
    let range = { after: undefined, limit: Math.min(CONVERSATIONS_MAX, Math.max(CONVERSATIONS_PAGE, known)) };
    // Stop if a newer refresh has started, because the results of the older refresh may be based on outdated
    // preferences.
    const isOutdated = () => refresh !== this.#refreshes && this.#store.state.conversations.length > 0;
    while (range.limit > 0 && !isOutdated()) {
      const { conversations, more } = await this.#readConversations(range, isOutdated);
      range = { after: conversations.at(-1)?.conversation, limit: more ? range.limit - conversations.length : 0 };
    }
  }

  #refreshSoon() {
    this.#timers.once('conversations', REFRESH_DELAY_MS, () => this.#refreshConversations());
  }

  #readConversations(range, isOutdated = () => false) {
    return this.read('CONVERSATIONS', { ...range, timeline: true }, (state, { conversations, more, invited }) => {
      if (isOutdated()) return state;
      const isFirst = range.after === undefined;
      const replacesAll = isFirst && (!more || conversations.length === range.limit);
      return {
        ...conversationsLoaded(state, conversations, more, replacesAll, this.#draftOf),
        invitedTo: isFirst ? (invited ?? INITIAL.invitedTo) : state.invitedTo,
      };
    });
  }

  // Reloads presence after a reconnect. PRESENCE events report only changes and are not replayed.
  refreshPresence() {
    this.#timers.once('presence', PRESENCE_DELAY_MS, () => this.#loadPresence());
  }

  async #loadPresence() {
    const people = this.#store.state.conversations.filter(each => each.name.startsWith('@'));
    await Promise.all(people.slice(0, PRESENCE_REQUESTS_MAX).map(({ name }) => this.#loadPresenceOf(name.slice(1))));
  }

  #loadPresenceOf(username) {
    return this.read('USERS', { pattern: username, limit: 1 }, withUser);
  }

  // Loads a room's title. If that fails, the UI keeps showing the room's name.
  loadTitle(name) {
    return this.read('ROOMS', { pattern: name, limit: 1 }, (state, { rooms: [room] }) => ({
      ...state,
      titles: { ...state.titles, [name]: room?.title ?? '' },
    })).catch(() => {});
  }

  async #announceInvitation({ by, room }) {
    const { me } = this.#store.state;
    await this.loadTitle(room);
    if (this.#store.state.me !== me) return;
    this.#store.change({ notice: { text: `${by} invites you to ${this.#store.state.titles[room] || room}.` } });
  }

  // ---- events

  onEvent(type, event) {
    if (type === 'TYPING') return this.#onTyping(event);
    this.#journals.forEach(journal => journal.push([type, event]));
    const { me } = this.#store.state;
    if (this.#isListStale(type, event, me)) this.#refreshSoon();
    this.#store.set(onEvent(this.#store.state, type, event, this.#env.attention.isPresent));
    if (type === 'ROOM' && event.change === 'invited' && event.username === me) {
      this.#announceInvitation(event);
    }
    // Reload the preferences when the user's membership changes, because creating a group room also sets a preference
    // for each member.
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

  // Returns whether the conversation list must be reloaded after this event.
  #isListStale(type, event, me) {
    const known = conversationOf(this.#store.state, event.conversation);
    if (type === 'MESSAGE') return !known || isNameReused(known, event);
    if (type === 'MESSAGE_DELETED') return unreadOf(this.#store.state, event.conversation).isTruncated;
    if (type === 'PREFERENCE') return affectsUnread(event.name);
    return type === 'ROOM' && event.username === me && MEMBER_CHANGES.has(event.change);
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
  const { username, online, last_seen: lastSeen } = user;
  return {
    ...state,
    presence: { ...state.presence, [username]: online },
    lastSeen: { ...state.lastSeen, [username]: lastSeen },
  };
}
