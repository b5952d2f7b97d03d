// Finds out whether a typed word is the full name of an account or a room. Such a name must never be completed to a
// longer one, even if this client has not seen it yet.

import { conversationOf } from '../core/state.js';
import { client, isRoom } from './client.js';

const NAME = /^[@#][a-z0-9][a-z0-9_.-]{0,31}$/;
const KEPT_MS = 10_000;
const TIMEOUT_MS = 2_000; // The Enter key waits for a lookup, so a dead server must not hold it for long.

/** @type {Map<string, boolean | Promise<boolean>>} The recent and the running lookups. */
const lookups = new Map();

async function lookUp(name) {
  const [type, field] = isRoom(name) ? ['ROOMS', 'rooms'] : ['USERS', 'users'];
  const response = client.request(type, { pattern: name.slice(1), limit: 1 }).then(
    page => page[field].length > 0,
    () => false,
  );
  const found = await Promise.race([response, new Promise(resolve => setTimeout(resolve, TIMEOUT_MS, false))]);
  lookups.set(name, found);
  setTimeout(() => lookups.delete(name), KEPT_MS);
  return found;
}

/** Returns whether the `@account` or `#room` exists, or a promise of that while a server is being asked. */
export function exists(name) {
  if (name === '@' + client.state.me || conversationOf(client.state, name)) return true;
  if (!NAME.test(name) || client.state.connection.status !== 'connected') return false;
  if (!lookups.has(name)) lookups.set(name, lookUp(name));
  return lookups.get(name);
}
