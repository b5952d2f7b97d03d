// Finds out which of the #names in a text are rooms. Only those become links.

/** @import { State } from '../core/model.js' */
import { conversationOf } from '../core/state.js';
import { useEffect, useMemo } from '/lib/preact.js';
import { client, useChat } from './client.js';
import { roomNamesIn } from './text.js';

const LOOKUPS_PER_TEXT_MAX = 10;

/** @type {Set<string>} The names that wait for a lookup. Lookups run one at a time, so that they delay nothing. */
const due = new Set();

/** @param {string[]} names */
async function lookUp(names) {
  const isRunning = due.size > 0;
  names.forEach(name => due.add(name));
  if (isRunning) return;
  for (const name of due) {
    if (client.state.me) await client.loadTitle(name);
    due.delete(name);
  }
}

/** Returns whether a room is known to have this name or alias. @param {string} name */
export const isKnownRoom = name =>
  conversationOf(client.state, name) !== undefined || typeof client.state.titles[name] === 'string';

/**
 * Looks up the rooms that a text names. Returns a value that changes when one is found.
 *
 * @param {string | null} text
 */
export function useRoomLinks(text) {
  /** @type {string[]} */
  const names = useMemo(() => roomNamesIn(text ?? ''), [text]);
  // A name without letters is nearly always the number of an issue, so it links only to one of the user's rooms.
  const unknown = useChat((/** @type {State} */ state) =>
    names
      .filter(name => state.isListComplete && /[a-z]/.test(name) && !conversationOf(state, name))
      .slice(0, LOOKUPS_PER_TEXT_MAX)
      .join(),
  );
  useEffect(() => void (unknown && lookUp(unknown.split(','))), [unknown]);
  return useChat(() => names.map(isKnownRoom).join());
}
