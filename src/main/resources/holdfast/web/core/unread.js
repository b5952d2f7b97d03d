/** @import { Conversation, Mention, State } from './model.js' */
import { UNREAD_LISTED_MAX } from './model.js';

// Decides what is unread, and what needs the user's attention. The tab title, the sidebar and its buttons, the keyboard,
// the mentions list and notifications all ask `unreadOf`, and add no rules of their own.
//
// A message is unread if it is neither deleted nor from an ignored account, and
// - it is in its conversation's main view, after the read position, and not the user's own unless it has the mark; or
// - it notified this account and has not been on the screen (MENTIONS, MARK_SEEN).
// A reply that is only in its thread can meet only the second condition, so threads need no read position.

/**
 * @typedef {object} Unread The unread messages of one conversation.
 * @property {number} position The read position.
 * @property {number | null} first The seq from which the main view is unread, or null if it is read.
 * @property {number[]} mainView The seqs after the read position, ascending.
 * @property {boolean} isTruncated Whether older unread messages may be missing from `mainView`.
 * @property {Mention[]} mentions The unread messages that notified this account, oldest first.
 * @property {number} count The number of messages that are in `mainView`, in `mentions` or in both.
 * @property {number[]} alerts The seqs of the messages that trigger a notification.
 * @property {boolean} isInvited Whether an invitation to this room is waiting for the user's decision.
 * @property {number} forYou The number of things that need the user's attention: `alerts`, and the invitation.
 * @property {boolean} hasNews Whether the conversation is shown as unread. In a muted one, only mentions count.
 */

/** @type {Unread} */
const NOTHING = {
  position: 0,
  first: null,
  mainView: [],
  isTruncated: false,
  mentions: [],
  count: 0,
  alerts: [],
  isInvited: false,
  forYou: 0,
  hasNews: false,
};

/** @type {Unread} */
const INVITATION = { ...NOTHING, isInvited: true, forYou: 1, hasNews: true };

export const isIgnored = (preferences, sender) => (preferences.ignore ?? '').split(' ').includes(sender);

export const isMuted = (preferences, name) => preferences[`mute.${name}`] !== undefined;

export const isFavourite = (preferences, name) => preferences[`favourite.${name}`] !== undefined;

// Returns whether every message in the main view triggers a notification, not only mentions. That is the default in a
// group.
export const wantsAll = (preferences, { name, isGroup }) =>
  !name.startsWith('#') || (preferences[`notify.${name}`] ?? (isGroup && 'all')) === 'all';

// Returns the `seq` from which the user has marked a conversation as unread, or null.
export const markedUnread = (preferences, name) => Number(preferences[`unread.${name}`]) || null;

// Returns whether a change of the preferences makes messages unread that the servers have not listed. That is not so if
// an unread mark advances, or only holds the position.
/** @param {State} state The state before the change. */
export function needsUnreadReload({ conversations, preferences: before, isListComplete }, after) {
  const movesBack = one => positionOf(one, after) < positionOf(one, before);
  const isNewMark = name => name.startsWith('unread.') && after[name] !== before[name];
  return (
    before.ignore !== after.ignore ||
    (isListComplete ? conversations.some(movesBack) : Object.keys(after).some(isNewMark))
  );
}

// Returns the read position, which read-position.js advances. The servers' `readSeq` never moves back, so an unread
// mark holds the position before the marked message, unless this tab has just read past it.
/** @param {Conversation} conversation */
function positionOf({ name, readSeq, readRun }, preferences) {
  const held = Math.min(readSeq, (markedUnread(preferences, name) ?? Infinity) - 1);
  return held >= readRun?.after ? Math.max(held, readRun.last) : held;
}

/** @param {State} state @returns {Unread} */
export const unreadOf = (state, name) => byConversation(state).get(name) ?? NOTHING;

/** @param {State} state */
export const alertCount = state => [...byConversation(state).values()].reduce((sum, one) => sum + one.forYou, 0);

/** @param {State} state */
export const unreadMentions = state =>
  [...groupsOf(state.mentions.items).keys()].flatMap(name => unreadOf(state, name).mentions);

/** @param {State} state */
export const firstUnreadSeq = (state, name) => unreadOf(state, name).first;

/**
 * Returns the seq up to which nothing in a conversation's main view is unread.
 *
 * @param {State} state
 * @param {string} name
 */
export function seenUpTo(state, name) {
  const first = firstUnreadSeq(state, name);
  return first === null ? (state.conversations.find(one => one.name === name)?.lastSeq ?? 0) : first - 1;
}

// Returns the seqs of a thread's unread replies, ascending.
/** @param {State} state */
export const unreadReplies = (state, name, root) =>
  unreadOf(state, name)
    .mentions.filter(({ message }) => message.root === root)
    .map(({ message }) => message.seq);

// The last result of `compute`, and its state. It is cached because every unread badge asks for it on every state
// change.
/** @type {{ state: State, result: Map<string, Unread> }} */
const cached = { state: null, result: null };

/** @param {State} state */
function byConversation(state) {
  const known = cached.state;
  const isCurrent =
    state.conversations === known?.conversations &&
    state.mentions.items === known.mentions.items &&
    state.preferences === known.preferences &&
    state.invitedTo === known.invitedTo;
  if (!isCurrent) Object.assign(cached, { state, result: compute(state) });
  return cached.result;
}

// The last result for each conversation. A message then costs the same, however many other conversations there are.
/** @type {WeakMap<Conversation, { items: Mention[], preferences: object, unread: Unread }>} */
const computed = new WeakMap();

/** @type {Mention[]} */
const NO_MENTIONS = [];

/** @type {WeakMap<Mention[], Map<string, Mention[]>>} */
const grouped = new WeakMap();

/** Returns the mentions by conversation. @param {Mention[]} items */
function groupsOf(items) {
  if (!grouped.has(items)) {
    const groups = new Map(items.map(item => [item.conversation, []]));
    items.forEach(item => groups.get(item.conversation).push(item));
    grouped.set(items, groups);
  }
  return grouped.get(items);
}

/** @param {State} state */
function compute({ conversations, mentions, preferences, invitedTo }) {
  const result = new Map(invitedTo.map(name => [name, INVITATION]));
  const groups = groupsOf(mentions.items);
  const unlisted = new Map(groups);
  for (const one of conversations) {
    const items = groups.get(one.name) ?? NO_MENTIONS;
    let known = computed.get(one);
    if (known?.items !== items || known.preferences !== preferences)
      computed.set(one, (known = { items, preferences, unread: computeOne(one, items, preferences) }));
    result.set(one.name, known.unread);
    if (items !== NO_MENTIONS) unlisted.delete(one.name);
  }
  // A mention can be loaded before its conversation.
  for (const [name, items] of unlisted) {
    const unread = computeOne({ name, readSeq: 0, recentSeqs: [] }, items, preferences);
    if (unread.count > 0) result.set(name, unread);
  }
  return result;
}

/** @param {Mention[]} items The conversation's mentions. @returns {Unread} */
function computeOne(one, items, preferences) {
  const { name } = one;
  const position = positionOf(one, preferences);
  const mainView = one.recentSeqs.filter(seq => seq > position);
  // A mention is unread until the user has seen it. The exception is an `@all` mention in a large room (`isUntracked`).
  // Servers do not track who has seen those, so they count as unread if they come after the read position.
  const mentions = items
    .filter(
      ({ message, isUnseen, isUntracked }) =>
        (isUnseen || (isUntracked && mainView.includes(message.seq))) && !isIgnored(preferences, message.sender),
    )
    .sort((a, b) => a.message.seq - b.message.seq);
  const mentioned = mentions.map(item => item.message.seq);
  const all = [...new Set([...mainView, ...mentioned])];
  const alerts = isMuted(preferences, name) ? [] : wantsAll(preferences, one) ? all : mentioned;
  const isTruncated = mainView.length >= UNREAD_LISTED_MAX || one.unsearchedSeq > position;
  const hasNews = (isMuted(preferences, name) ? mentioned : all).length > 0;
  const place = { position, first: isTruncated ? position + 1 : (mainView[0] ?? null), mainView, isTruncated };
  return { ...NOTHING, ...place, mentions, count: all.length, alerts, forYou: alerts.length, hasNews };
}
