// Hash routing. The URL fragment identifies the view, so that links, the back button and reloading work.
//   #/  #/town  #/@bob  #/town/123  #/town/about  #/town/pins  #/town/thread/120  #/town/thread/120/123
//   #/-/mentions  #/-/admin/people/bob  #/join/CODE  #/claim/NAME/CODE  #/ticket/TICKET  #/search/WORDS

import { randomId } from '../core/environment.js';
import { deviceStorage, Storage } from '../core/storage.js';
import { useLayoutEffect, useState } from '/lib/preact.js';

const PANELS = ['about', 'pins']; // Panels that can be shown beside a conversation.
const PLACES_MAX = 100;
const INSTANCE = /\?in=(\w+)$/; // Ends a link to a message in a room whose name another room had before.
const CURRENT = 'now'; // The instance with which worker.js opens a notification in a new window.

export const LAST_OPEN = 'last-open'; // Storage key: the conversation to open at startup.
const SESSIONS = 'sessions'; // Storage key: the number of sessions that have ended in this tab.
const tabStorage = new Storage(() => sessionStorage);

/** @type {Map<string, { seq: number, offset: number }>} The reader's place in each recent history entry. */
const places = new Map();

/** Returns the invite code in typed text, which may be the code itself or a link that contains it. */
export const inviteCodeIn = text => /#\/join\/([\w.-]+)/.exec(text)?.[1] ?? text.trim();

/** Returns { page: 'list' | 'conversation' | 'join' | 'claim' | 'ticket' | 'search' | 'mentions' | 'admin', … }. */
export function parseAddress(address) {
  const hash = address.replace(INSTANCE, '');
  const [first = '', second = '', root = '', reply = ''] = hash
    .replace(/^#?\/?/, '')
    .split('/')
    .map(decode);
  if (first === '') return { page: 'list' };
  if (first === '-' && second === 'mentions') return { page: 'mentions' };
  if (first === '-' && second === 'admin') return { page: 'admin', section: root, item: reply };
  const name = /^[@#]/.test(first) ? first : '#' + first;
  if (second === 'thread' && isSeq(root))
    return {
      page: 'conversation',
      name,
      seq: null,
      panel: 'thread',
      root: Number(root),
      reply: isSeq(reply) ? Number(reply) : null,
    };
  const panel = PANELS.includes(second) ? second : null;
  if (first === 'join' && second !== '' && !isSeq(second) && !panel) return { page: 'join', code: second };
  const claim = /^#\/claim\/([a-z0-9_.-]+)\/([0-9a-f]{32})$/.exec(hash);
  if (claim) return { page: 'claim', username: claim[1], secret: claim[2] };
  if (first === 'ticket' && second.startsWith('t1.')) return { page: 'ticket', ticket: second };
  if (first === 'search' && hash.includes('search/')) return { page: 'search', query: second };
  return { page: 'conversation', name, seq: isSeq(second) ? Number(second) : null, panel };
}

const isSeq = text => /^[1-9]\d{0,14}$/.test(text);

function decode(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

// Encodes a conversation name for the URL. A room's '#' is dropped, except for the room #search, whose address would
// otherwise collide with that of the search view.
const encode = name => encodeURIComponent(name.replace(/^#(?!search$)/, '')).replace('%40', '@');

/** Returns the address of a conversation, or of a message or panel in it. */
export const conversationAddress = (name, part = null) => `#/${encode(name)}${part ? '/' + part : ''}`;
export const threadAddress = (name, root, reply = null) =>
  conversationAddress(name, `thread/${root}${reply ? '/' + reply : ''}`);
/** Returns the address of a message. For a reply in a room, the address opens its thread. */
export const messageAddress = (name, { seq, root = null }) =>
  root && name.startsWith('#') ? threadAddress(name, root, seq) : conversationAddress(name, seq);
/** Returns the room's `instance` for which an address was made, if it has one. */
export const instanceIn = address => INSTANCE.exec(address)?.[1];
export const withInstance = (address, instance = undefined) =>
  address.replace(INSTANCE, '') + (instance ? `?in=${instance}` : '');
/** Returns the same view of a conversation under its new name. */
export const movedAddress = (address, name) =>
  withInstance(address).replace(/^#\/?[^/]*/, () => conversationAddress(name));
export const MENTIONS_ADDRESS = '#/-/mentions';
export const adminAddress = (section, item = '') => `#/-/admin/${section}${item && '/' + encodeURIComponent(item)}`;

export const searchAddress = query => `#/search/${encodeURIComponent(query)}`;

let ownAddress = null;

/** Returns whether this page has built the current address. Any other may be old, such as a link in a message. */
export const isOwnAddress = () => location.hash === ownAddress;

let choices = 0; // Counts the actions with which the user has chosen where to read or write.

/**
 * Call this before a request whose response navigates. The returned function says whether it still may: not if the user
 * has since navigated, begun to write, or closed the dialog. The rest of their text would go to another conversation.
 */
export function beginNavigation() {
  const choice = ++choices;
  const dialog = document.querySelector('dialog[open]');
  return () => choice === choices && dialog === document.querySelector('dialog[open]');
}

/**
 * Shows an address, or shows the current one again. Assigning `location.hash` would take effect only in a later task,
 * and keys pressed before that would go to the previous conversation.
 */
export function go(address, { replace = false, isForeign = false } = {}) {
  ownAddress = isForeign ? null : new URL(address, location.href).hash;
  const oldURL = location.href;
  const newURL = new URL(address, oldURL).href;
  const isNewEntry = newURL !== oldURL && !replace;
  if (isNewEntry) {
    choices++;
    history.pushState(null, '', address);
  } else if (newURL !== oldURL) history.replaceState(null, '', address);
  dispatchEvent(new HashChangeEvent('hashchange', isNewEntry ? { oldURL, newURL } : {}));
}

/**
 * Records in the current history entry which address the user came from, unless the entry already has a state.
 * `previous` is null if that address is unknown. Returns the entry's id.
 */
function recordOrigin(previous) {
  const session = tabStorage.get(SESSIONS) ?? 0;
  if (history.state?.session < session) history.replaceState(null, '', isOfAccount() ? '#/' : location.href);
  if (history.state === null) history.replaceState({ previous, entry: randomId(), session }, '');
  return history.state.entry;
}

/** Returns whether the address can reveal what a user has read or searched for. */
const isOfAccount = () => ['conversation', 'search', 'mentions', 'admin'].includes(parseAddress(location.hash).page);

/** Leaves the address of a session that has ended. Back and Forward no longer lead to its other addresses either. */
export function forgetAddresses() {
  tabStorage.set(SESSIONS, (tabStorage.get(SESSIONS) ?? 0) + 1);
  deviceStorage.remove(LAST_OPEN);
  choices++;
  if (isOfAccount()) go('#/', { replace: true });
}

/** Records the reader's place in the history entry of `address`. A null `place` stands for the conversation's end. */
export function rememberPlace({ entry }, place) {
  places.delete(entry);
  if (entry && place) places.set(entry, place);
  if (places.size > PLACES_MAX) places.delete(places.keys().next().value);
}

/** Returns the current address, with its history `entry`. After Back or Forward, `place` is where the user left it. */
export function useAddress() {
  const current = (entry, place = null) => ({ ...parseAddress(location.hash), entry, place });
  const [address, setAddress] = useState(() => {
    if (instanceIn(location.hash) === CURRENT) {
      ownAddress = withInstance(location.hash);
      history.replaceState(history.state, '', ownAddress);
    }
    return current(recordOrigin(null));
  });
  // A layout effect, or a change of address before the next frame would be missed.
  useLayoutEffect(() => {
    const read = event => {
      if (event.isTrusted) {
        choices++;
        ownAddress = null;
      }
      const hasMoved = event.newURL === location.href;
      const entry = recordOrigin(hasMoved ? new URL(event.oldURL).hash : null);
      setAddress(current(entry, hasMoved ? places.get(entry) : null));
    };
    const count = ({ target }) => target.closest?.('textarea, a') && choices++;
    const unmounted = new AbortController();
    const { signal } = unmounted;
    addEventListener('hashchange', read, { signal });
    for (const type of ['click', 'input']) addEventListener(type, count, { capture: true, signal });
    return () => unmounted.abort();
  }, []);
  return address;
}

// Breakpoints from chat.css: the widths at which the list, the conversation and a panel fit side by side.
export const WIDE = matchMedia('(min-width: 48rem)');
const FITS_PANEL = matchMedia('(min-width: 72rem)');
const FITS_THREAD = matchMedia('(min-width: 62rem)');

/** Returns whether a panel covers the whole conversation at this window size. */
export const hidesConversation = panel => (panel === 'thread' ? !FITS_THREAD.matches : Boolean(panel) && !WIDE.matches);

/** Shows or hides a panel. If the panel covers the conversation, the back button closes it. */
export function togglePanel(name, panel, shown) {
  const isClosing = panel === shown;
  const address = conversationAddress(name, isClosing ? null : panel);
  if (isClosing && hidesConversation(panel) && history.state?.previous === address) {
    // Close the panel by going back in the history. Replacing the current entry would leave two identical entries, so
    // the next press of the back button would seem to do nothing.
    history.replaceState({ ...history.state, previous: null }, ''); // A double tap must not go back twice.
    history.back();
  } else go(address, { replace: FITS_PANEL.matches || isClosing });
}
