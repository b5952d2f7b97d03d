// Loads the real names that a search among the open room's members needs.

import { client } from './client.js';

const SMALL_ROOM_MAX = 200; // Up to this many members, one request loads all real names.
const PAGE = 200;
const WORD_MAX = 32; // PROTOCOL.md, Limits.
const FOUND_MIN = 100; // The search ends once it has found a list's worth of members.
const TYPED_MS = 100;

/** @typedef {{ word: string, members: Protocol.MemberInfo[] }} Search */

/** @type {Search | null} The newest search. Earlier ones stop. */
let latest = null;

/**
 * Loads the profiles of the members whose real name contains `word`, and perhaps of others. The members must be loaded.
 *
 * @param {string} word folded
 */
export function loadRealNames(word) {
  const members = client.state.open?.members;
  if (!members || !word || (latest?.word === word && latest.members === members)) return;
  const search = (latest = { word, members });
  if (members.length <= SMALL_ROOM_MAX) members.forEach(({ username }) => client.wantProfile(username));
  else setTimeout(() => find(search).catch(() => (latest = null)), TYPED_MS);
}

/** @param {Search} search */
async function find(search) {
  const name = [...search.word].slice(0, WORD_MAX).join('');
  const usernames = new Set(search.members.map(one => one.username));
  /** @type {Protocol.Responses['USERS'] | undefined} */
  let page;
  for (let found = 0; latest === search && found < FOUND_MIN && (page?.more ?? true);) {
    page = await client.request('USERS', { name, after: page?.users.at(-1)?.username, limit: PAGE });
    const members = page.users.filter(({ username }) => usernames.has(username));
    members.forEach(({ username }) => client.wantProfile(username));
    found += members.length;
  }
}
