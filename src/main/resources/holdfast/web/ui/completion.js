// Autocompletion of @users, #rooms and :emoji:.

import { html } from '/lib/preact.js';
import { client, isRoom, realName } from './client.js';
import { skinTone } from './emoji.js';
import { emojiNamed, inTone } from './emoji-data.js';
import { Name } from './parts.js';
import { folded } from './folding.js';
import { hasInTitle } from './titles.js';

const CHOICES_MAX = 6;
const PROFILES_MAX = 200; // Maximum number of room members that can be found by real name.
const BEGUN = /(?:^|[\s(])([@#:])([\p{L}\p{M}\p{N}_.+-]*)$/u;

/** Returns the candidates for a mention: recent senders, loaded room members, and direct message partners. */
function people() {
  const { open, conversations, me } = client.state;
  const known = [
    ...(open?.messages ?? []).map(one => one.sender).reverse(),
    ...(open?.members ?? []).map(one => one.username),
    ...conversations.filter(one => !isRoom(one.name)).map(one => one.name.slice(1)),
  ];
  return [...new Set(known), ...(open && isRoom(open.name) ? ['all', 'channel'] : [])].filter(
    name => name !== me && !name.endsWith('[bot]'),
  );
}

let loadedVisit = null;

/**
 * Loads the open room's members and their real names for autocompletion. Does so only once each time the room is
 * opened.
 */
async function loadMembers() {
  const { visit } = client.state.open;
  if (visit === loadedVisit) return;
  loadedVisit = visit;
  await client.loadMembers().catch(() => {});
  client.state.open?.members?.slice(0, PROFILES_MAX).forEach(({ username }) => client.wantProfile(username));
}

/** Returns the users whose username starts with the word, followed by those with a matching word in their real name. */
function matching(word) {
  const all = people();
  if (all.includes(word)) return all.filter(name => name.startsWith(word) && name !== word).slice(0, CHOICES_MAX);
  const byRealName = all.filter(name => ` ${folded(realName(name))}`.includes(` ${word}`));
  return [...new Set([...all.filter(name => name.startsWith(word)), ...byRealName])].slice(0, CHOICES_MAX);
}

/**
 * Returns the user's rooms whose name starts with the word, followed by title matches. An exact match is not suggested.
 */
function matchingRooms(word) {
  const rooms = client.state.conversations.filter(one => isRoom(one.name));
  const byName = rooms.filter(one => one.name.startsWith('#' + word));
  const exact = byName.find(one => one.name === '#' + word);
  const byTitle = exact ? [] : rooms.filter(one => hasInTitle(one.title, word));
  return [...new Set([...byName, ...byTitle])].filter(one => one !== exact).slice(0, CHOICES_MAX);
}

/** Returns the completions for the word before the cursor, or null if there are none. */
export function complete(before) {
  const [, sign, word] = BEGUN.exec(before) ?? [];
  if (!sign || (sign === ':' && word.length < 2)) return null;
  if (sign === '@') loadMembers();
  const small = folded(word);
  const items =
    sign === ':'
      ? emojiNamed(small)
          .slice(0, CHOICES_MAX)
          .map(entry => ({
            label: `${inTone(entry, skinTone())} :${entry.names.find(name => name.includes(small))}:`,
            text: inTone(entry, skinTone()),
          }))
      : sign === '@'
        ? matching(small).map(name => ({
            label: html`<${Name} of=${name} otherwise=${'@' + name} />`,
            text: `@${name} `,
          }))
        : matchingRooms(small).map(({ name, title }) => ({
            label: title
              ? html`<span class="names"><bdi class="real-name">${title}</bdi> <span class="username">${name}</span></span>`
              : name,
            text: `${name} `,
          }));
  return items.length > 0 ? choicesAt(items, 0, word.length + 1) : null;
}

const choicesAt = (items, at, replaced) => ({
  items,
  at,
  replaced,
  /** Handles a key press. Returns true if the suggestion list consumed it. */
  onKey(event, set, insert) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) set(choicesAt(items, (at + step + items.length) % items.length, replaced));
    else if (event.key === 'Enter' || event.key === 'Tab') insert(items[at].text, replaced);
    else if (event.key === 'Escape') set(null);
    else return false;
    event.preventDefault();
    return true;
  },
});

export const Completion = ({
  choices: { items, at, replaced },
  insert,
}) => html`
  <ul id="choices" class="choices" role="listbox" aria-label="Suggestions">
    ${items.map((item, i) => html`
      <li key=${item.text} id="choice-${i}" role="option" aria-selected=${i === at}
        onPointerDown=${event => { event.preventDefault(); insert(item.text, replaced); }}>${item.label}</li>`)}
  </ul>`;
