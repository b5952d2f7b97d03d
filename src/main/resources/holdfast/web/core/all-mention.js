// Decides whether sending a message with `@all` needs a question. The server decides whom the message notifies.

const UNASKED_MAX = 50; // The most people that `@all` notifies without a question.

// Code and addresses, in which a name notifies nobody (`Mentions.NOT_PROSE`). In doubt, a word counts as prose.
const NOT_PROSE = /\\`|(?<!`)(`{3,8})(?!`)[^]+?(?<!`)\1(?!`)|(?<!`)(`{1,2})(?!`).+?(?<!`)\2(?!`)|:\/\/\S+/g;
const ALL = /(?<![a-z0-9])@(?:all|here|channel|everyone)[_.-]*(?![\w.-])/i;

const LOOKUP_MS = 2_000; // How long a message waits for the size of its room.

/** @typedef {{ memberCount: number, isAllDenied?: boolean }} Reach */

/**
 * Asks a server how many members a room has. Resolves to null if there is no response in time.
 *
 * @param {{ request: (type: 'ROOMS', payload: Protocol.Requests['ROOMS']) => Promise<Protocol.Responses['ROOMS']> }} client
 * @param {string} name
 * @param {(run: () => void, ms: number) => unknown} setTimer
 * @returns {Promise<Reach | null>}
 */
export const loadReach = (client, name, setTimer = setTimeout) =>
  new Promise(resolve => {
    setTimer(() => resolve(null), LOOKUP_MS);
    client.request('ROOMS', { pattern: name, limit: 1 }).then(
      ({ rooms: [room] }) => resolve(room ? { memberCount: room.members, isAllDenied: room.all_denied } : null),
      () => resolve(null),
    );
  });

/**
 * Returns what the text's `@all` would do in a room: `denied` if it notifies nobody, `many` if it notifies many people
 * or the room's size is unknown, and otherwise null.
 *
 * @param {string} text
 * @param {Reach | null | undefined} room
 */
export function effectOfAll(text, room) {
  if (!ALL.test(text.replace(NOT_PROSE, ' '))) return null;
  if (room?.isAllDenied) return 'denied';
  return !room || room.memberCount - 1 > UNASKED_MAX ? 'many' : null;
}
