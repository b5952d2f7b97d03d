// The page's client instance, and the hooks through which components read its state.

/** @import { State } from '../core/model.js' */
import { own } from '../core/messages.js';
import { revised } from '../core/revisions.js';
import { conversationOf } from '../core/state.js';
import { useLayoutEffect, useReducer, useRef, useState } from '/lib/preact.js';
import { createClient } from '../core/client.js';
import { roomLabel } from './titles.js';

export const client = createClient();

const accountListeners = [];
let account = client.state.me;
// This is the first subscription, so its listeners run before any component renders without an account.
client.subscribe(() => {
  const ended = account;
  account = client.state.me;
  const isRenamed = client.state.formerNames.includes(ended);
  if (ended && ended !== account && !isRenamed) accountListeners.forEach(listener => listener(ended));
});

/** Calls listener(username) whenever a session has ended, in any way. */
export const onSessionEnd = listener => void accountListeners.push(listener);

/**
 * Returns a part of the client's state, and re-renders the component when that part changes.
 *
 * @template T
 * @param {(state: State) => T} select
 * @param {(a: T, b: T) => boolean} isSame
 * @param {(check: () => void) => () => void} subscribe Reports the changes that can affect the part. Called once.
 */
export function useChat(select, isSame = Object.is, subscribe = check => client.subscribe(check)) {
  const [, rerender] = useReducer(count => count + 1, 0);
  const latest = useRef();
  const value = select(client.state);
  latest.current = { select, value };
  useLayoutEffect(() => {
    const check = () => {
      const { select: current, value: shown } = latest.current;
      if (!isSame(current(client.state), shown)) rerender();
    };
    check();
    return subscribe(check);
  }, []);
  return value;
}

/**
 * Like `useState`, for copies of messages that have a `conversation`. They follow edits and deletions.
 *
 * @param {any[] | null} initial
 * @returns {[any[] | null, (copies: any[] | null) => void]}
 */
export function useCopies(initial) {
  const [copies, setCopies] = useState(initial);
  useLayoutEffect(() => client.onRevision(revision => setCopies(now => now && revised(now, revision))), []);
  return [copies, setCopies];
}

/** Runs `load(update)`. `update(copies)` applies the edits and deletions since then, which a response may lack. */
export async function withRevisions(load) {
  const revisions = [];
  const stop = client.onRevision(revision => revisions.push(revision));
  try {
    await load(copies => copies && revisions.reduce(revised, copies));
  } finally {
    stop();
  }
}

/** Returns an account's real name and avatar. Either may be missing. */
export function useProfile(username) {
  useLayoutEffect(() => client.wantProfile(username), [username, client.state.me]);
  return useChat(state => own(state.profiles, username)) ?? {};
}

/** Returns whether the user is limited to their rooms, and so can create none. */
export const useIsExternal = () => useProfile(client.state.me).kind === 'external';

/** Returns an account's real name, or '' if it has none or is not loaded. */
export const realName = username => own(client.state.profiles, username)?.name ?? '';

export const isRoom = name => name.startsWith('#');

/** Returns a sender's display name, without the suffix that servers give a former guest (anna~3f). */
export const senderName = name => name.replace(/~.*/, '');

/**
 * Returns a conversation's display name. For a direct conversation, that is the username. For a room, it is the title,
 * or the room name ('#town') if there is no title. If another room has the same title, the room name is appended.
 */
export const title = name =>
  isRoom(name) ? roomLabel(client.state, name) : name.slice(1).replace(/~.*/, ' (has left)');

/** Returns `title(name)`, and loads the title of a room that is not among the conversations. */
export function useTitle(name) {
  const isMissing = useChat(
    state => Boolean(name) && isRoom(name) && state.isListComplete && !conversationOf(state, name),
  );
  useLayoutEffect(() => {
    if (isMissing) client.loadTitle(name);
  }, [name, isMissing]);
  return useChat(() => name && title(name));
}

export const canModerate = room => room?.role === 'owner' || room?.role === 'moderator';

export { errorMessage } from '../core/errors.js';
export { isMuted, wantsAll } from '../core/unread.js';
