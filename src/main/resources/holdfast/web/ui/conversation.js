// A conversation: its header, messages, message box and side panel.

import { conversationOf } from '../core/state.js';
import { unreadOf } from '../core/unread.js';
import { html, useEffect, useLayoutEffect, useState } from '/lib/preact.js';
import { client, isRoom, errorMessage, title, useChat } from './client.js';
import {
  beginNavigation,
  conversationAddress,
  go,
  hidesConversation,
  messageAddress,
  movedAddress,
  WIDE,
} from './address.js';
import { Composer, useWriting } from './composer.js';
import { About, ThreadPanel } from './deferred.js';
import { Head } from './header.js';
import { toast } from './layers.js';
import { Log } from './log.js';
import { attempt } from './message.js';
import { openRooms } from './open.js';
import { count } from './parts.js';
import { Pins } from './pins.js';
import { ConnectionStatus } from './status.js';
import { UnsentStrip } from './unsent.js';
import { focusMessageBox, hasMouse } from './viewport.js';

export function Conversation({ name, address }) {
  const { panel } = address;
  const open = useChat(state => (state.open?.name === name ? state.open : null));
  const isReplaying = useChat(state => state.isReplaying);
  const peerReadSeq = useChat(state => state.conversations.find(one => one.name === name)?.peerReadSeq ?? 0);
  const ignored = useChat(state => state.preferences.ignore ?? '');
  const writing = useWriting(open?.messages ?? [], name);
  const isReady = open?.status === 'ready';
  const isRejected = open?.status === 'rejected';
  const hasThread = panel === 'thread' && open !== null && !isRejected;

  const wantsFocus = panel !== 'thread' && !isRejected;
  useLayoutEffect(() => {
    // A linked message takes the focus instead, so that the keyboard scrolls from there.
    if (wantsFocus && !address.seq && hasMouse() && !hidesConversation(panel)) focusMessageBox();
  }, [wantsFocus]);

  // An invitation, or joining in another way, makes a rejection obsolete.
  const access = useChat(state => (conversationOf(state, name) ? 'member' : unreadOf(state, name).isInvited));
  useEffect(() => {
    if (access) reopen(name);
  }, [access]);

  const movedTo = open?.movedTo;
  // A layout effect, so that no key goes to the old name's message box.
  useLayoutEffect(() => void (movedTo && go(movedAddress(location.hash, movedTo), { replace: true })), [movedTo]);
  const isUnlisted = useChat(
    state => state.open?.name === name && state.isListComplete && !conversationOf(state, name),
  );
  useEffect(() => void (isUnlisted && client.followAlias(name)), [isUnlisted]);

  return html`
    <main class="conversation ${hasThread ? 'with-thread' : ''}">
      <${Head} name=${name} open=${open} panel=${panel} />
      ${isRejected ? html`<${Rejected} name=${name} error=${open.error} /><${UnsentStrip} name=${name} isElsewhere=${() => false} />` : html`
        ${isReady && html`<${Missed} name=${name} openRoot=${address.root} />`}
        ${open && html`<${Log} key=${isReady} open=${open} address=${address} peerReadSeq=${peerReadSeq} ignored=${ignored}
          isReplaying=${isReplaying} editing=${writing.editing} actions=${writing.actions} />`}
        <div class="phone-only"><${ConnectionStatus} /></div>
        <${Composer} writing=${writing} typing=${open?.typing} openRoot=${hasThread ? address.root : undefined}
          hasSettings=${panel === 'about'} />`}
    </main>
    ${isReady && panel === 'pins' && html`<${Pins} open=${open} />`}
    ${isReady && panel === 'about' && html`<${About} open=${open} />`}
    ${hasThread && html`<${ThreadPanel} key=${address.root} open=${open} isReplaying=${isReplaying} address=${address} ignored=${ignored} />`}`;
}

/**
 * Shows a link to the unread mentions that the user would not find by scrolling down: mentions in threads, and mentions
 * above the read position.
 */
function Missed({ name, openRoot }) {
  const { mainView, mentions } = useChat(state => unreadOf(state, name));
  const missed = mentions.filter(({ message }) => !mainView.includes(message.seq) && message.root !== openRoot);
  if (missed.length === 0) return null;
  const address = messageAddress(name, missed[0].message);
  return html`<a class="missed" href=${address}>${count(missed.length, 'unread message')} for you<b>Show</b></a>`;
}

/** Loads a rejected conversation again, unless the user has opened another one. */
function reopen(name) {
  const { open } = client.state;
  if (open?.name === name && open.status === 'rejected') client.open(name);
}

const ENTRY_CHECK_MS = 5_000; // No event tells a non-member that a ban has ended.
const ENTRY_HINTS = {
  open: 'Join it to read and send messages.',
  banned: 'You are banned from it. Only a moderator can change that.',
  private: 'It is private, so you need an invitation from a moderator.',
};

/** Returns a key of ENTRY_HINTS for a room that the user is not in, or null while that is unknown. */
function useEntry(name, error, isInvited) {
  const [entry, setEntry] = useState(null);
  useEffect(() => {
    if (error?.code !== 'NOT_A_MEMBER' || isInvited) return;
    let isCurrent = true;
    let timer;
    const check = async () => {
      const found = await entryTo(name);
      if (!isCurrent) return;
      setEntry(found);
      if (found !== 'open') timer = setTimeout(check, ENTRY_CHECK_MS);
    };
    check();
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [error, isInvited]);
  return isInvited ? 'open' : entry;
}

/** ROOMS lists a private room only if the user can join it. MEMBERS of a public room rejects only banned users. */
async function entryTo(room) {
  try {
    const { rooms } = await client.request('ROOMS', { pattern: room, limit: 1 });
    if (rooms.length === 0) return 'private';
    if (!rooms[0].private) await client.request('MEMBERS', { room, limit: 1 });
    return 'open';
  } catch ({ code }) {
    return code === 'NOT_A_MEMBER' ? 'banned' : 'open';
  }
}

/** Explains why a conversation cannot be shown, and what the user can do. */
function Rejected({ name, error }) {
  const isInvited = useChat(state => unreadOf(state, name).isInvited);
  const shown = useChat(() => title(name));
  const entry = useEntry(name, error, isInvited);
  const act = run => async () => {
    try {
      await run();
      reopen(name);
    } catch (failure) {
      toast(errorMessage(failure));
    }
  };
  const decline = () => {
    // In a wide window, the list's address would open this room again.
    const next = WIDE.matches && client.state.conversations[0];
    const isWanted = beginNavigation();
    attempt(client.leaveRoom(name).then(() => isWanted() && go(next ? conversationAddress(next.name) : '#/')));
  };
  if (error?.code === 'NOT_A_MEMBER' && isRoom(name)) {
    return html`<div class="empty"><h2>${isInvited ? `You are invited to ${shown}` : errorMessage(error).slice(0, -1).replace(name, () => shown)}</h2>
      <p>${ENTRY_HINTS[entry]}</p>
      ${entry === 'open' && html`<button type="button" class="button primary wraps" onClick=${act(() => client.joinRoom(name))}>Join ${shown}</button>`}
      ${isInvited && html`<button type="button" class="button" onClick=${decline}>No, thanks</button>`}</div>`;
  }
  if (error?.code === 'NO_SUCH_ROOM') {
    return html`<div class="empty"><h2>There is no room ${name}</h2><p>It was deleted, never existed, or is private.</p>
      <button type="button" class="button" onClick=${openRooms}>Show all rooms</button>
      ${isInvited && html`<button type="button" class="button" onClick=${decline}>No, thanks</button>`}</div>`;
  }
  return html`<div class="empty"><h2>${error?.code === 'NO_SUCH_USER' ? `Nobody is named ${title(name)}` :
    'This conversation cannot be shown'}</h2><p>${error?.code === 'NO_SUCH_USER' ?
      'Check the spelling, or choose “Write to somebody” in the list.' : errorMessage(error)}</p>
    <button type="button" class="button" onClick=${() => go('#/')}>Back to the list</button></div>`;
}
