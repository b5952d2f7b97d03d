// Room titles are not unique. This module resolves typed text to rooms, and disambiguates rooms with the same title.

/** @import { Conversation, State } from '../core/model.js' */
import { conversationOf } from '../core/state.js';
import { folded, suggestedName } from './folding.js';

const NAME = /^#?[a-z0-9][a-z0-9_.-]{0,31}$/;
const SUFFIX_LENGTH_MAX = 8; // With its hyphen.
const NAME_MAX = 32;

/** Normalizes a title for comparison. Keeps accents and other marks, as RoomTitles.java does. */
const titleKey = title => title.normalize('NFKC').toLowerCase().trim().replace(/^#\s*/, '').replace(/\s+/g, ' ');

/**
 * Returns the room name if the text has the form of a room name, or null otherwise. `town` and `#Town` have that form,
 * but `Town` is treated as a title.
 */
export function literalName(text) {
  const typed = text.trim().startsWith('#') ? text.trim().toLowerCase() : text.trim();
  return NAME.test(typed) ? typed.replace(/^#?/, '#') : null;
}

/**
 * Returns the entries of `rooms` (from a ROOMS response) that match the typed text. Text of the form `#name` is
 * compared only with room names. Any other text is also compared with titles.
 */
export function roomsCalled(text, rooms) {
  const name = literalName(text);
  const key = titleKey(text);
  if (name && text.trim().startsWith('#')) return rooms.filter(({ room }) => room === name);
  return rooms.filter(
    ({ room, title }) => room === name || (title ? titleKey(title) === key : room === '#' + key.replaceAll(' ', '-')),
  );
}

const words = label =>
  folded(label)
    .trim()
    .replace(/^#\s*/, '')
    .replace(/[\s_.-]+/g, ' ');

// Matches scripts that do not separate words with spaces.
const UNSPACED = /^[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Thai}]/u;

/** Returns the room that Enter opens: the best match in which the text begins a word. */
export function bestRoom(text, rooms) {
  const start = (UNSPACED.test(words(text)) ? '' : ' ') + words(text);
  const fits = ({ room, title }) => [room, title ?? room].some(label => ` ${words(label)}`.includes(start));
  return roomsCalled(text, rooms)[0] ?? roomsMatching(text, rooms).find(fits);
}

/**
 * Returns the entries of `rooms` whose name or title contains the typed text, best match first: those of `roomsCalled`,
 * then those that start with the text, then those with a word that does. Among equals, archived rooms come last, and
 * shorter names first.
 */
export function roomsMatching(text, rooms) {
  const typed = words(text);
  const tests = [
    label => label.startsWith(typed),
    label => label.includes(` ${typed}`),
    label => label.includes(typed),
  ];
  const ranked = rooms.map(one => {
    const labels = [one.title ?? one.room, one.room].map(words);
    const rank = tests.findIndex(test => labels.some(test));
    return { one, rank, archived: Number(one.posting === 'nobody'), length: labels[0].length };
  });
  const similar = ranked
    .filter(({ rank }) => rank >= 0)
    .sort((a, b) => a.rank - b.rank || a.archived - b.archived || a.length - b.length);
  return [...new Set([...roomsCalled(text, rooms), ...similar.map(({ one }) => one)])];
}

/**
 * Derives the name of a new room from its title: "Küche" becomes #kuche. `suffix` is appended if the title has
 * non-Latin letters or if `isTaken` is set: "Отдел 2" becomes #room-SUFFIX.
 */
export function nameForTitle(text, suffix, isTaken) {
  const isLatin = !/(?![a-z])\p{L}/u.test(folded(text));
  const name = suggestedName(text, '-');
  if (name && isLatin && !isTaken) return '#' + name;
  const stem = /[a-z]/.test(name) ? name.slice(0, NAME_MAX - SUFFIX_LENGTH_MAX) : 'room';
  return `#${stem}-${suffix}`;
}

/**
 * Returns whether any word in the title starts with `word`, which must already be case-folded. A non-ASCII `word` may
 * match anywhere in the title, because some scripts do not separate words with spaces.
 */
export const hasInTitle = (title, word) =>
  /^[\0-\x7f]*$/.test(word) ? ` ${folded(title)}`.includes(` ${word}`) : folded(title).includes(word);

/** @param {State} state */
export const titleOf = (state, name) => conversationOf(state, name)?.title ?? state.titles[name] ?? '';

const shownKey = (name, title) => titleKey(title || name);

const collator = new Intl.Collator(undefined, { numeric: true });
const byLabel = (a, b) =>
  collator.compare(a.title || a.name.slice(1), b.title || b.name.slice(1)) || (a.name < b.name ? -1 : 1);

/**
 * Computes what depends only on the names and titles of the conversations: their order, and the rooms per `shownKey`.
 *
 * @param {Conversation[]} conversations
 */
function createIndex(conversations) {
  const byName = new Map(conversations.map(({ name, title }) => [name, { title, key: shownKey(name, title) }]));
  const counts = new Map();
  byName.forEach(({ key }, name) => name.startsWith('#') && counts.set(key, (counts.get(key) ?? 0) + 1));
  return { conversations, byName, counts, sorted: conversations.toSorted(byLabel).map(one => one.name) };
}

let index = createIndex([]);

/** Returns the index of the conversations. A message changes no name or title, so the last one usually still fits. */
function indexOf(conversations) {
  if (conversations === index.conversations) return index;
  const { byName } = index;
  const fits =
    conversations.length === byName.size && conversations.every(({ name, title }) => byName.get(name)?.title === title);
  return (index = fits ? { ...index, conversations } : createIndex(conversations));
}

/**
 * Returns whether another of the user's rooms or invitations has the same title.
 *
 * @param {State} state
 */
export function needsName(state, name) {
  const title = titleOf(state, name);
  if (!title) return false;
  const { byName, counts } = indexOf(state.conversations);
  const listed = byName.get(name);
  const key = listed?.key ?? titleKey(title);
  return (
    (counts.get(key) ?? 0) > (listed ? 1 : 0) ||
    state.invitedTo.some(other => other !== name && shownKey(other, state.titles[other]) === key)
  );
}

/** @param {State} state */
export const roomLabel = (state, name) =>
  needsName(state, name) ? `${titleOf(state, name)} (${name})` : titleOf(state, name) || name;

/**
 * Returns the conversations' names: rooms sorted by title or name, and users by username. Real names are not used,
 * because they load later and the rows would then move. The result is the same array until a name or title changes.
 *
 * @param {Conversation[]} conversations
 */
export const alphabetical = conversations => indexOf(conversations).sorted;
