// The client of this page, and how components see its state.

/** @import { State } from '../core/state.js' */
import { own } from '../core/messages.js';
import { conversationOf } from '../core/state.js';
import { useLayoutEffect, useReducer, useRef } from '/lib/preact.js';
import { createClient } from '../core/client.js';
import { roomLabel } from './titles.js';

export const client = createClient();

/**
 * Returns a part of the client's state, and draws the component again when that part changes.
 *
 * @template T
 * @param {(state: State) => T} select
 */
export function useChat(select) {
  const [, draw] = useReducer(count => count + 1, 0);
  const latest = useRef();
  const value = select(client.state);
  latest.current = { select, value };
  useLayoutEffect(() => {
    const check = () => {
      const { select: current, value: shown } = latest.current;
      if (current(client.state) !== shown) draw();
    };
    check();
    return client.subscribe(check);
  }, []);
  return value;
}

/** Returns an account's real name and face, as far as it has them. */
export function useProfile(username) {
  useLayoutEffect(() => client.wantProfile(username), [username, client.state.me]);
  return useChat(state => own(state.profiles, username)) ?? {};
}

/** An account's real name if it is loaded, else ''. */
export const realName = username => own(client.state.profiles, username)?.name ?? '';

export const isRoom = name => name.startsWith('#');

/** The name of a message's sender as people read it: a guest who has left is anna~3f to the servers. */
export const senderName = name => name.replace(/~.*/, '');

/** The name as people read it: 'bob' for a person; a room's title, with its name if that is needed to tell it apart; or '#town'. */
export const title = name =>
  isRoom(name) ? roomLabel(client.state, name) : name.slice(1).replace(/~.*/, ' (has left)');

/** A room's `title`, or null if the user is not in it. */
export const ownRoomTitle = name => (conversationOf(client.state, name) ? title(name) : null);

/** Returns `title(name)`, and loads the title of a room that is not among the conversations. */
export function useTitle(name) {
  const isListed = useChat(state => !name || !isRoom(name) || conversationOf(state, name) !== undefined);
  useLayoutEffect(() => {
    if (!isListed) client.loadTitle(name);
  }, [name, isListed]);
  return useChat(() => name && title(name));
}

export const canModerate = room => room?.role === 'owner' || room?.role === 'moderator';

export { sentence } from '../core/errors.js';
export { isMuted, wantsAll } from '../core/unread.js';
