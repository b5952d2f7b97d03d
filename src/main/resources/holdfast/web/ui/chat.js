// The main layout: the conversation list, and beside it a conversation, the search or the mentions.

import { deviceStorage } from '../core/storage.js';
import { alertCount } from '../core/unread.js';
import { html, useEffect, useLayoutEffect, useRef } from '/lib/preact.js';
import { client, title, useChat } from './client.js';
import {
  beginNavigation,
  conversationAddress,
  go,
  LAST_OPEN,
  movedAddress,
  parseAddress,
  threadAddress,
  WIDE,
  withInstance,
} from './address.js';
import { linkOrigin } from './links.js';
import { Announcement } from './announcement.js';
import { Conversation } from './conversation.js';
import { Admin, Search } from './deferred.js';
import { followInvitation } from './invitation.js';
import { handleKey } from './keys.js';
import { Mentions } from './mentions.js';
import { checkLink, useInstanceInAddress, whenLinkChecked } from './message-links.js';
import { followMessages, Offer, usePush } from './notifications.js';
import { openPeople, openRooms } from './open.js';
import { badge } from './parts.js';
import { Sidebar } from './sidebar.js';
import { followTyping } from './typing.js';
import { UpdateOffer } from './update.js';

/**
 * Opens a clicked link with `go` if it points to any server of this cluster. Following the link normally could lead
 * to another server's origin, where the user is not signed in.
 */
function followLink(event) {
  const isPlain = !(event.ctrlKey || event.metaKey || event.shiftKey || event.altKey);
  const link = event.target.closest?.(isPlain ? 'a[target="_blank"], a[href^="#/"]' : 'a[target="_blank"]');
  const isOurs =
    link?.pathname === '/' &&
    link.hash.startsWith('#/') &&
    [location.origin, linkOrigin(), ...client.state.servers.map(server => server.web)].includes(link.origin);
  if (!isOurs || event.defaultPrevented) return;
  event.preventDefault();
  go(link.hash, { isForeign: link.target === '_blank' });
}

/** Opens a conversation. A link that has only the `seq` of a reply is redirected to its thread. */
async function openConversation({ name, seq, place }) {
  if (place) return client.open(name, place.seq);
  const { hash } = location;
  const isWanted = seq && beginNavigation();
  const root = seq && (await client.threadOf(name, seq).catch(() => null));
  if (seq) await whenLinkChecked();
  if (withInstance(location.hash) !== withInstance(hash)) return;
  if (root && isWanted()) go(threadAddress(name, root, seq), { replace: true });
  else client.open(name, root || seq);
}

/**
 * Returns a key that changes when the user opens another conversation. On a rename, the address follows and the key
 * stays, so that the field in which the user is typing keeps its focus and caret.
 */
function useConversationKey(name) {
  const shown = useRef({ name, key: 0 });
  if (shown.current.name !== name) shown.current = { name, key: shown.current.key + 1 };
  const follow = (from, to) => {
    if (parseAddress(location.hash).name !== from) return;
    if (shown.current.name === from) shown.current.name = to;
    go(movedAddress(location.hash, to), { replace: true });
  };
  useLayoutEffect(() => client.onRenamed(follow), []);
  return shown.current.key;
}

export function Chat({ address }) {
  const { page, name, seq, code } = address;
  const unread = useChat(alertCount);
  const first = useChat(state => page === 'list' && state.conversations[0]?.name);
  const heading = useChat(() => name && title(name));
  const showsOnlyList = page === 'list' && !WIDE.matches;
  const conversationKey = useConversationKey(name);
  usePush();
  useLayoutEffect(followTyping, []);

  useEffect(() => {
    if (page === 'join') followInvitation();
    if (page === 'claim') go('#/', { replace: true });
  }, [page, code]);

  useLayoutEffect(() => checkLink(address), [address]);
  useInstanceInAddress(address);

  // A layout effect, so that the requests do not wait for the next frame.
  useLayoutEffect(() => {
    if (['list', 'search', 'mentions', 'admin'].includes(page)) client.close();
    if (page !== 'conversation') return;
    deviceStorage.set(LAST_OPEN, name);
    const { open } = client.state;
    const wanted = address.place?.seq ?? seq;
    const isShown =
      open?.name === name && open.status !== 'rejected' && (!wanted || open.messages.some(one => one.seq === wanted));
    if (!isShown) openConversation(address);
  }, [page, name, seq]);

  // In a wide window, open the most recent conversation instead of leaving the main area empty. The effect runs
  // after the next frame, when the user may have chosen another address.
  useEffect(() => {
    if (parseAddress(location.hash).page === 'list' && WIDE.matches && first)
      go(conversationAddress(deviceStorage.get(LAST_OPEN) ?? first), { replace: true });
  }, [page, first]);

  useEffect(() => {
    document.title = `${unread > 0 ? `(${badge(unread)}) ` : ''}${heading ? heading + ' – ' : ''}Holdfast`;
  }, [unread, heading]);

  useLayoutEffect(() => {
    document.addEventListener('keydown', handleKey);
    document.addEventListener('click', followLink);
    const stop = followMessages();
    return () => {
      document.removeEventListener('keydown', handleKey);
      document.removeEventListener('click', followLink);
      stop();
    };
  }, []);

  return html`
    <div class="app ${page === 'list' ? 'shows-list' : 'shows-main'}">
      <${Sidebar} current=${page === 'conversation' ? name : null} page=${page}>
        ${showsOnlyList && html`<${UpdateOffer} /><${Announcement} />`}
      <//>
      <div class="main">
        ${!showsOnlyList && html`<${UpdateOffer} /><${Announcement} />`}
        <${Offer} />
        ${page === 'conversation' && html`<${Conversation} key=${conversationKey} name=${name} address=${address} />`}
        ${page === 'search' && html`<${Search} query=${address.query} />`}
        ${page === 'mentions' && html`<${Mentions} />`}
        ${page === 'admin' && html`<${Admin} section=${address.section} item=${address.item} />`}
        ${page === 'list' && html`<${Welcome} />`}
      </div>
    </div>`;
}

const Welcome =
  () => html`
  <section class="empty" aria-labelledby="welcome">
    <h2 id="welcome">Welcome</h2>
    <p>Join a room to chat with a group and read its history, or send a direct message.</p>
    <div class="buttons">
      <button type="button" class="button primary" onClick=${openRooms}>Find a room</button>
      <button type="button" class="button" onClick=${openPeople}>Write to somebody</button>
    </div>
  </section>`;
