/** @import { Message } from './messages.js' */
/** @import { Conversation, Open, OpenThread, State } from './model.js' */
import {
  change,
  CONTEXT,
  trim,
  fromServer,
  isInMainView,
  merge,
  MESSAGES_MAX,
  react,
  sentMessages,
  withReplyCounted,
} from './messages.js';
import { fromConversation, UNREAD_LISTED_MAX } from './model.js';
import { withRenamed } from './renames.js';
import { firstUnreadSeq, isIgnored, unreadOf } from './unread.js';

// Pure reducers that compute the next state from the current state and an event. They are idempotent, because any event
// may arrive twice: after a failover, or while a history page is loading.

const LAST_TEXT_MAX = 200;
const ANNOUNCEMENTS_MAX = 10;

/** @param {OpenThread} thread */
export const oldestReply = ({ root, messages }) => messages.find(message => message.seq !== root);

// Returns whether a message is a reply in the thread. The local copy of the user's own reply has no `root`, because
// only servers set that field, so it is matched by `replyTo`.
/** @param {Pick<OpenThread, 'root' | 'messages'>} thread @param {Message} message */
export const belongsTo = (thread, { root, replyTo }) =>
  (root ?? replyTo) === thread.root || (replyTo !== null && thread.messages.some(each => each.seq === replyTo));

// Returns the place of a thread's divider after reply `seq` has arrived unwatched. The divider moves only if the user
// has seen the replies below it.
/** @param {OpenThread} thread */
export const dividerAfter = ({ firstUnread, shownSeq, messages }, seq) =>
  firstUnread === null || shownSeq >= messages.at(-1)?.seq ? seq : firstUnread;

// Adds a message to the open thread if it belongs there. If the thread then has more than MESSAGES_MAX messages, its
// oldest reply is dropped if that is above the screen. Otherwise the new one is left for `Thread.loadNewer`.
// The first reply that arrives `isUnwatched` gets the "New since …" divider.
/** @param {State} state @param {Message} message @returns {State} */
export function withReply(state, name, message, isUnwatched = false) {
  const thread = state.open?.name === name && state.open.thread;
  if (!thread || !belongsTo(thread, message)) return state;
  if (thread.hasOlder && message.seq < oldestReply(thread)?.seq) return state;
  const known = thread.messages.find(each => each.seq === message.seq);
  if ((thread.hasNewer || thread.isStale) && !known) return state;
  // If the thread already has the server's copy of this message, keep it. It has fields, such as `root`, that the local
  // copy of a sent message lacks.
  if (known?.root) return state;
  const all = merge(thread.messages, [message]);
  const isFull = !known && all.length > MESSAGES_MAX;
  const oldest = oldestReply(thread);
  const next = !isFull
    ? { ...thread, messages: all }
    : oldest.seq < thread.topSeq
      ? { ...thread, messages: all.filter(each => each !== oldest), hasOlder: true }
      : { ...thread, hasNewer: true };
  const firstUnread = isUnwatched && !known ? dividerAfter(thread, message.seq) : thread.firstUnread;
  return { ...state, open: { ...state.open, thread: { ...next, firstUnread } } };
}

// Records that a server has confirmed the user's message, if it follows unread ones and so may be out of sight.
/** @param {State} state @param {Message} message @returns {State} */
export function withSentBehind(state, name, message) {
  const { open } = state;
  const first = firstUnreadSeq(state, name) ?? Infinity;
  if (open?.name !== name || !isInMainView(name, message) || first > message.seq) return state;
  return { ...state, open: { ...open, sentBehind: [...open.sentBehind, message.seq].slice(-MESSAGES_MAX) } };
}

/** @type {WeakMap<Conversation[], Map<string, Conversation>>} An index, because every row of the list looks up names. */
const byName = new WeakMap();

/** @param {State} state */
export function conversationOf({ conversations }, name) {
  if (!byName.has(conversations)) byName.set(conversations, new Map(conversations.map(each => [each.name, each])));
  return byName.get(conversations).get(name);
}

// Returns whether the unread messages of a conversation are known, or the list is known to lack it.
/** @param {State} state */
export const isListed = (state, name) =>
  state.isListComplete || (state.hasPreferences && conversationOf(state, name)?.isStale === false);

// ---- conversations

// Records that events were missed. Until the conversations are loaded again, nothing in them is marked as read.
/** @param {State} state @returns {State} */
export const outdated = state => ({
  ...state,
  conversations: state.conversations.map(each => ({ ...each, isStale: true })),
  isListComplete: false,
  hasPreferences: false,
  gaps: state.gaps + 1,
  open: state.open && { ...state.open, isStale: true },
  kept: [],
});

// Inserts a page of conversations after those of the earlier pages, whose names are in `earlier`. Local read positions
// that no server has confirmed yet are kept.
/** @param {State} state @param {Set<string>} earlier @returns {State} */
export function conversationsLoaded(state, items, earlier) {
  const loaded = items.map(item => {
    const known = conversationOf(state, item.conversation);
    const fresh = fromConversation(item);
    return known ? markedRead({ ...fresh, readRun: known.readRun }, known.readSeq) : fresh;
  });
  const names = new Set(loaded.map(each => each.name));
  const others = state.conversations.filter(each => !names.has(each.name));
  const place = others.findLastIndex(each => earlier.has(each.name)) + 1;
  return { ...state, conversations: others.toSpliced(place, 0, ...loaded) };
}

// Removes conversations that the user has no more access to, together with their kept messages.
/** @param {State} state @param {(name: string) => boolean} isGone @returns {State} */
export function withoutConversations(state, isGone) {
  const without = list => (list.some(each => isGone(each.name)) ? list.filter(each => !isGone(each.name)) : list);
  return { ...state, conversations: without(state.conversations), kept: without(state.kept) };
}

/** @param {Conversation} conversation */
function markedRead(conversation, seq) {
  const readSeq = Math.max(conversation.readSeq, Math.min(seq, conversation.lastSeq));
  return readSeq === conversation.readSeq ? conversation : { ...conversation, readSeq };
}

/** @param {State} state @param {(conversation: Conversation) => Conversation} change @returns {State} */
export function changeConversation(state, name, change) {
  const index = state.conversations.findIndex(each => each.name === name);
  if (index < 0) return state;
  const next = change(state.conversations[index]);
  return next === state.conversations[index]
    ? state
    : { ...state, conversations: state.conversations.with(index, next) };
}

/** @param {State} state */
export const readUpTo = (state, name, seq) => changeConversation(state, name, each => markedRead(each, seq));

/** @param {State} state @returns {State} */
export function withPreference(state, name, value) {
  const { [name]: _, ...others } = state.preferences;
  return { ...state, preferences: value == null ? others : { ...others, [name]: value } };
}

// Returns the loaded messages and details of a conversation that is open or kept.
/** @param {State} state */
export const loadedOf = ({ open, kept }, name) => (open?.name === name ? open : kept.find(each => each.name === name));

/** @param {State} state @param {(open: Open) => Open} change @returns {State} */
function changeLoaded(state, name, change) {
  const loaded = loadedOf(state, name);
  if (!loaded) return state;
  return loaded === state.open
    ? { ...state, open: change(loaded) }
    : { ...state, kept: state.kept.map(each => (each === loaded ? change(each) : each)) };
}

// ---- events

// Applies a server event, and returns the new state, or the same object if nothing has changed. `isWatched` is true if
// the user is looking at the page.
/** @param {State} state @returns {State} */
export function onEvent(state, type, event, isWatched) {
  switch (type) {
    case 'MESSAGE':
      return onMessage(state, event, isWatched);
    case 'MESSAGE_EDITED':
      return onEdited(state, event);
    case 'MESSAGE_DELETED':
      return onDeleted(state, event);
    case 'EXPIRED':
      return onExpired(state, event);
    case 'FILES_REMOVED':
      return inAllMessages(state, event.conversation, messages =>
        change(messages, event.seq, ({ files }) => ({
          files: files.map(file => (event.files.includes(file.file) ? { ...file, removed: true } : file)),
        })),
      );
    case 'REACTION':
      return inAllMessages(state, event.conversation, messages =>
        change(messages, event.seq, message => ({ reactions: react(message.reactions, event) })),
      );
    case 'READ':
      return event.username === state.me
        ? readUpTo(state, event.conversation, event.seq)
        : changeConversation(state, event.conversation, each => ({
            ...each,
            peerReadSeq: Math.max(each.peerReadSeq ?? 0, event.seq),
          }));
    case 'PREFERENCE':
      return withPreference(state, event.name, event.value);
    case 'ROOM':
      return onRoom(event.gone ? onGuestGone(state, event) : state, event);
    case 'RENAMED':
      return withRenamed(state, event.old_name, event.name);
    case 'PROFILE':
      return onProfile(state, event.username);
    case 'ANNOUNCEMENT':
      return announced(state, [event]);
    case 'PRESENCE':
      return { ...state, presence: { ...state.presence, [event.username]: event.online } };
    default:
      return state;
  }
}

// Returns whether a message belongs to a new conversation that has the same name as the `known` conversation. That can
// happen because the names of closed rooms and former guests become available again.
export const isNameReused = (known, { seq, time }) => known?.last && seq <= known.last.seq && time > known.last.time;

/** @param {State} state @returns {State} */
function onMessage(state, event, isWatched) {
  const { conversation: name, seq, sender, time } = event;
  const isOwn = sender === state.me;
  if (isNameReused(conversationOf(state, name), event)) {
    const fresh = inMessages(
      withoutConversations(state, each => each === name),
      name,
      messages => messages.filter(each => each.seq === null),
    );
    return onMessage(fresh, event, isWatched);
  }
  const known = conversationOf(state, name);
  const message = fromServer(event);
  const isVisible = isInMainView(name, message) && !isIgnored(state.preferences, sender);
  let next = state;
  if (known && seq > known.lastSeq) {
    const { deleted } = message;
    const text = deleted ? null : event.text.slice(0, LAST_TEXT_MAX);
    const fresh = {
      ...known,
      lastSeq: seq,
      recentSeqs:
        isVisible && !deleted && !isOwn ? [...known.recentSeqs, seq].slice(-UNREAD_LISTED_MAX) : known.recentSeqs,
      last: isVisible ? { seq, sender, text, time, deleted } : known.last,
    };
    const others = state.conversations.filter(each => each !== known);
    next = { ...state, conversations: [isOwn ? markedRead(fresh, seq) : fresh, ...others] };
  } else if (known && isOwn) {
    next = readUpTo(state, name, seq);
  }
  if (!loadedOf(next, name)) return next;
  const isUnwatched = !isWatched && !isOwn;
  const startsUnread = isVisible && isUnwatched && unreadOf(state, name).mainView.length === 0;
  next = withReply(
    changeLoaded(next, name, open => received(open, message, firstUnreadSeq(state, name), startsUnread)),
    name,
    message,
    isUnwatched,
  );
  return event.root ? inAllMessages(next, name, messages => withReplyCounted(messages, event)) : next;
}

// Adds an incoming message to an open or kept conversation that is unread from `unreadSeq` on. With `startsUnread`,
// the "New since …" divider moves to this message.
/** @param {Open} open @param {Message} arrived @returns {Open} */
function received(open, arrived, unreadSeq, startsUnread) {
  const { seq, sender, time } = arrived;
  const sent = sentMessages(open.messages);
  const isNewer = seq > (sent.at(-1)?.seq ?? 0);
  // New messages evict neither those that the user is reading, nor the first unread one and those just above it.
  const isFull = sent.length >= MESSAGES_MAX && (open.isReadingBack || (unreadSeq ?? Infinity) <= sent[CONTEXT].seq);
  const typing = open.typing.includes(sender) ? open.typing.filter(name => name !== sender) : open.typing;
  if (!isInMainView(open.name, arrived)) {
    const isItsUnsentCopy = one => one.seq === null && one.requestId === arrived.requestId;
    const hasCopy = open.messages.some(isItsUnsentCopy);
    return { ...open, typing, messages: hasCopy ? open.messages.filter(one => !isItsUnsentCopy(one)) : open.messages };
  }
  if (isNewer && open.isStale) return { ...open, typing };
  if (isNewer && (open.hasNewer || isFull)) return { ...open, hasNewer: true, typing };
  if (!isNewer && seq < sent[0]?.seq) return { ...open, typing };
  const known = sent.find(message => message.seq === seq);
  const message = { ...arrived, reactions: known?.reactions ?? {}, thread: known?.thread ?? null };
  const { messages, isTrimmed } = trim(merge(open.messages, [message]), true);
  return {
    ...open,
    messages,
    typing,
    hasOlder: open.hasOlder || isTrimmed,
    ...(startsUnread && isNewer && { firstUnread: seq, unreadSince: time }),
  };
}

/** @param {State} state @param {(messages: Message[]) => Message[]} edit @returns {State} */
export function inMessages(state, name, edit) {
  return changeLoaded(state, name, open => ({ ...open, messages: edit(open.messages) }));
}

// Changes every copy of a conversation's messages: in the main view, the open thread, the quotes and the pins.
/** @param {State} state @param {(messages: Message[]) => Message[]} edit @returns {State} */
export function inAllMessages(state, name, edit) {
  return changeLoaded(state, name, open => ({
    ...open,
    messages: edit(open.messages),
    thread: open.thread && { ...open.thread, messages: edit(open.thread.messages) },
    quoted: edit(open.quoted),
    pins: open.pins && edit(open.pins).filter(pin => !pin.deleted),
  }));
}

/** @param {State} state */
function onEdited(state, { conversation, seq, text, edited }) {
  // A message that was deleted only for this user can still be edited.
  const edit = ({ deleted }) => (deleted ? {} : { text, edited });
  const next = inAllMessages(state, conversation, messages => change(messages, seq, edit));
  return changeConversation(next, conversation, each =>
    each.last?.seq === seq && !each.last.deleted
      ? { ...each, last: { ...each.last, text: text.slice(0, LAST_TEXT_MAX) } }
      : each,
  );
}

/** @param {State} state */
function onDeleted(state, { conversation, seqs, hidden }) {
  const gone = { text: null, edited: null, deleted: true, reactions: {}, files: [] };
  const next = inAllMessages(state, conversation, messages =>
    messages.flatMap(message => (!seqs.includes(message.seq) ? [message] : hidden ? [] : [{ ...message, ...gone }])),
  );
  return changeConversation(next, conversation, each => ({
    ...each,
    recentSeqs: each.recentSeqs.filter(seq => !seqs.includes(seq)),
    last: seqs.includes(each.last?.seq) ? { ...each.last, text: null, deleted: true } : each.last,
  }));
}

// Drops the messages up to `seq`, which retention has deleted.
/** @param {State} state */
function onExpired(state, { conversation, seq }) {
  const isGone = message => message?.seq > 0 && message.seq <= seq;
  const marked = changeLoaded(state, conversation, open => ({
    ...open,
    expired: Math.max(open.expired, seq),
    hasOlder: open.hasOlder && !open.messages.some(isGone),
  }));
  const next = inAllMessages(marked, conversation, messages => messages.filter(message => !isGone(message)));
  return changeConversation(next, conversation, each => ({
    ...markedRead(each, seq),
    recentSeqs: each.recentSeqs.filter(recent => recent > seq),
    last: isGone(each.last) ? null : each.last,
  }));
}

// Marks the messages of a guest who has left. Later ones are from another guest with that name.
/** @param {State} state */
function onGuestGone(state, { room, username, time = Infinity }) {
  const isLeftBehind = one => one.isGuest && one.sender === username && one.time <= time;
  return inAllMessages(state, room, messages =>
    messages.map(one => (isLeftBehind(one) ? { ...one, sender: `${username}~`, isGuest: false } : one)),
  );
}

// PROFILE is never about a guest. So its account has chosen a password, or it is a former guest (anna~3f).
/** @param {State} state @returns {State} */
function onProfile(state, username) {
  const [name, suffix] = username.split('~');
  if (suffix) {
    const next = withoutConversations(state, each => each === `@${name}`);
    return changeLoaded(next, `@${name}`, open => ({ ...open, movedTo: `@${username}` }));
  }
  const isOutdated = one => one.isGuest && one.sender === username;
  const update = messages => messages.map(one => (isOutdated(one) ? { ...one, isGuest: false } : one));
  return [state.open, ...state.kept]
    .filter(loaded => loaded?.messages.some(isOutdated) || loaded?.thread?.messages.some(isOutdated))
    .reduce((now, loaded) => inAllMessages(now, loaded.name, update), state);
}

// Returns whether a conversation is with an account that was deleted, and so can only be read.
/** @param {State} state */
export const isWithDeleted = (state, name) =>
  name.startsWith('@') && (name.includes('~') || state.profiles[name.slice(1)]?.isDeleted === true);

/** @param {State} before @returns {State} */
function onRoom(before, event) {
  const { room: name, change: what, username } = event;
  const isPrivacy = what === 'private' || what === 'public';
  const changes = isPrivacy
    ? { isPrivate: what === 'private' }
    : (what === 'title' || what === 'posting') && { [what]: event[what] };
  const state = changes ? changeConversation(before, name, each => ({ ...each, ...changes })) : before;
  if (username === state.me && what === 'uninvited')
    return { ...state, invitedTo: state.invitedTo.filter(each => each !== name) };
  if (username === state.me && (what === 'left' || what === 'kicked')) {
    const next = withoutConversations(state, each => each === name);
    if (state.open?.name !== name) return next;
    const message = what === 'left' ? 'You have left this room.' : `${event.by} removed you from this room.`;
    const error = event.deleted
      ? { code: 'NO_SUCH_ROOM', message: 'It was deleted.' }
      : { code: 'NOT_A_MEMBER', message };
    return { ...next, open: { ...state.open, status: 'rejected', error } };
  }
  if (!loadedOf(state, name)?.room) return state;
  const room = { ...loadedOf(state, name).room };
  if (what === 'topic') room.topic = event.topic;
  if (isPrivacy) room.private = what === 'private';
  if (what === 'role' && username === state.me) room.role = event.role;
  return changeLoaded(state, name, open => ({ ...open, room }));
}

/** @param {State} state @returns {State} */
export function announced(state, items) {
  const known = new Set(state.announcements.map(each => each.time + each.text));
  const fresh = items.filter(each => !known.has(each.time + each.text)).map(({ text, time }) => ({ text, time }));
  return fresh.length
    ? { ...state, announcements: [...state.announcements, ...fresh].slice(-ANNOUNCEMENTS_MAX) }
    : state;
}
