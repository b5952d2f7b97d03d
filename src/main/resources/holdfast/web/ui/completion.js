// Autocompletion of @users, #rooms and :emoji:.

import { html } from '/lib/preact.js';
import { client, isRoom, realName } from './client.js';
import { skinTone } from './emoji.js';
import { emojiNamed, inTone, isEmojiListComplete, loadEmoji } from './emoji-data.js';
import { exists } from './exact.js';
import { moreHint, Name } from './parts.js';
import { loadRealNames } from './real-names.js';
import { folded } from './folding.js';
import { hasInTitle } from './titles.js';

const CHOICES_MAX = 6;
const MATCHES_MAX = CHOICES_MAX + 1; // One more tells that the choices are incomplete.
const ALL = ['all', 'channel', 'here', 'everyone']; // These mention a whole room.
const BEGUN = /(?:^|[\s(])([@#:])([\p{L}\p{M}\p{N}_.+-]*)$/u;
const SMILEY = /^(-(?!1).*|(.)\2*)?$/iu; // What follows the colon in :-P, :D or :DD. But :-1 begins a shortcode.

/** Returns the candidates for a mention: recent senders, loaded room members, and direct message partners. */
function people() {
  const { open, conversations, me, profiles } = client.state;
  const mayNotifyAll = open && isRoom(open.name) && profiles[me]?.kind !== 'external' && !open.room?.isAllDenied;
  const known = [
    ...(open?.messages ?? []).map(one => one.sender).reverse(),
    ...(open?.members ?? []).map(one => one.username),
    ...conversations.filter(one => !isRoom(one.name)).map(one => one.name.slice(1)),
  ];
  return [...new Set(known), ...(mayNotifyAll ? ['all', 'channel'] : [])].filter(
    name => name !== me && !name.endsWith('[bot]'),
  );
}

let loadedVisit = null;

/** Loads the open room's members for autocompletion. Does so only once each time the room is opened. */
function loadMembers() {
  const { visit } = client.state.open;
  if (visit !== loadedVisit) client.loadMembers().catch(() => {});
  loadedVisit = visit;
}

const hasWord = (name, word) => name !== '' && ` ${folded(name)}`.includes(` ${word}`);

/** Returns the users whose username starts with the word, followed by those with a matching word in their real name. */
function matching(word) {
  const all = people();
  const byRealName = all.filter(name => hasWord(realName(name), word));
  return [...new Set([...all.filter(name => name.startsWith(word)), ...byRealName])];
}

/** Returns the user's rooms whose name starts with the word, followed by title matches. */
function matchingRooms(word) {
  const rooms = client.state.conversations.filter(one => isRoom(one.name));
  const byName = rooms.filter(one => one.name.startsWith('#' + word));
  return [...new Set([...byName, ...rooms.filter(one => hasInTitle(one.title, word))])];
}

const personItem = name => ({ label: html`<${Name} of=${name} otherwise=${'@' + name} />`, text: `@${name} ` });

const roomItem = ({ name, title = '' }) => ({
  label: title
    ? html`<span class="names"><bdi class="real-name">${title}</bdi> <span class="username">${name}</span></span>`
    : name,
  text: `${name} `,
});

const emojiItem = (entry, word) => ({
  label: `${inTone(entry, skinTone())} :${entry.names.find(name => name.includes(word))}:`,
  text: inTone(entry, skinTone()),
});

/**
 * Returns the suggestions for an `@name` or a `#name`, and a promise if a lookup may still change them. A name that is
 * typed in full comes first, even if punctuation follows it. If nothing else matches, there are no suggestions.
 */
function named(sign, word) {
  const isPerson = sign === '@';
  const matches = isPerson ? matching(word).map(personItem) : matchingRooms(word).map(roomItem);
  const typed =
    matches.find(item => item.text === `${sign}${word} `) ??
    (isPerson ? personItem(word) : roomItem({ name: sign + word }));
  const others = matches.filter(item => item !== typed);
  if (others.length === 0) return { items: [] };
  const spellings = [word, word.replace(/[._-]+$/, '')];
  const isKnown = matches.includes(typed) || (isPerson && spellings.some(name => ALL.includes(name)));
  const found = isKnown ? [true] : spellings.map(name => exists(sign + name));
  if (found.includes(true)) return { items: [typed, ...others] };
  return { items: others, pending: found.some(Boolean) ? Promise.all(found).then(all => all.includes(true)) : null };
}

/** Like `named`, for a `:shortcode`. The complete list may have an exact match that the built-in one lacks. */
function emoji(word) {
  const entries = emojiNamed(word);
  const isFinal = isEmojiListComplete() || entries[0]?.names.includes(word);
  return {
    items: entries.slice(0, MATCHES_MAX).map(entry => emojiItem(entry, word)),
    pending: isFinal ? null : loadEmoji(),
  };
}

/** Returns the completions for the word before the cursor, or null if there are none. */
export function complete(before) {
  const [, sign, word] = BEGUN.exec(before) ?? [];
  if (!sign || (sign === ':' && SMILEY.test(word))) return null;
  if (sign === '@' && client.state.open) loadMembers();
  const small = folded(word);
  if (sign === '@') loadRealNames(small, MATCHES_MAX, name => hasWord(name, small));
  const { items, pending = null } = sign === ':' ? emoji(small) : named(sign, small);
  return items.length > 0 ? choicesAt(items, 0, word.length + 1, pending) : null;
}

const choicesAt = (matches, at, replaced, pending = null) => ({
  items: matches.slice(0, CHOICES_MAX),
  more: moreHint(matches.length, CHOICES_MAX),
  at,
  replaced,
  /** A lookup that resolves to true if the suggestions have changed, or null. */
  pending,
  /** Handles a key press. Returns true if the suggestion list consumed it. */
  onKey(event, set, accept) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const shown = Math.min(matches.length, CHOICES_MAX);
    if (step) set(choicesAt(matches, (at + step + shown) % shown, replaced));
    else if (event.key === 'Enter' || event.key === 'Tab') accept();
    else if (event.key === 'Escape') set(null);
    else return false;
    event.preventDefault();
    return true;
  },
});

export const Completion = ({
  choices: { items, more, at, replaced },
  insert,
}) => html`
  <ul id="choices" class="choices" role="listbox" aria-label="Suggestions" data-more=${more}>
    ${items.map((item, i) => html`
      <li key=${item.text} id="choice-${i}" role="option" aria-selected=${i === at}
        onPointerDown=${event => { event.preventDefault(); insert(item.text, replaced); }}>${item.label}</li>`)}
  </ul>`;
