// Loads the real names that a search among the open room's members needs.

import { client } from './client.js';

const SMALL_ROOM_MAX = 200; // Up to this many members, one request loads all real names.
const PAGE = 200;
const WORD_MAX = 32; // PROTOCOL.md, Limits.
const TYPED_MS = 100;

/**
 * @typedef {object} Search
 * @property {string} word
 * @property {number} wanted The search ends once it has found this many members.
 * @property {(realName: string) => boolean} fits Whether the list shows a member whose real name contains `word`.
 * @property {Protocol.MemberInfo[]} members
 */

/** @type {Search | null} The newest search. Earlier ones stop. */
let latest = null;

/**
 * Loads the profiles of at least `wanted` members whose real name contains `word`, or of all if there are fewer. The
 * members must be loaded.
 *
 * @param {Search['word']} word folded
 * @param {Search['wanted']} wanted
 * @param {Search['fits']} fits
 */
export function loadRealNames(word, wanted, fits = () => true) {
  const members = client.state.open?.members;
  if (!members || !word || (latest?.word === word && latest.wanted === wanted && latest.members === members)) return;
  const search = (latest = { word, wanted, fits, members });
  if (members.length <= SMALL_ROOM_MAX) members.forEach(({ username }) => client.wantProfile(username));
  else setTimeout(() => find(search).catch(() => (latest = null)), TYPED_MS);
}

/** @param {Search} search */
async function find(search) {
  const name = [...search.word].slice(0, WORD_MAX).join('');
  const usernames = new Set(search.members.map(one => one.username));
  /** @type {Protocol.Responses['USERS'] | undefined} */
  let page;
  for (let found = 0; latest === search && found < search.wanted && (page?.more ?? true);) {
    page = await client.request('USERS', { name, after: page?.users.at(-1)?.username, limit: PAGE });
    const members = page.users.filter(user => usernames.has(user.username) && search.fits(user.name ?? ''));
    members.forEach(({ username }) => client.wantProfile(username));
    found += members.length;
  }
}
