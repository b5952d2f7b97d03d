// Decides whether sending a message with `@all` needs a question. The server decides whom the message notifies.

const UNASKED_MAX = 50; // The most people that `@all` notifies without a question.

// Code and addresses, in which a name notifies nobody (`Mentions.NOT_PROSE`). In doubt, a word counts as prose.
const NOT_PROSE = /\\`|(?<!`)(`{3,8})(?!`)[^]+?(?<!`)\1(?!`)|(?<!`)(`{1,2})(?!`).+?(?<!`)\2(?!`)|:\/\/\S+/g;
const ALL = /(?<![a-z0-9])@(?:all|here|channel|everyone)[_.-]*(?![\w.-])/i;

/**
 * Returns what the text's `@all` would do in a room: `denied` if it notifies nobody, `many` if it notifies many people
 * or the room's details are not loaded, and otherwise null.
 *
 * @param {string} text
 * @param {{ memberCount: number, isAllDenied?: boolean } | null | undefined} room
 */
export function effectOfAll(text, room) {
  if (!ALL.test(text.replace(NOT_PROSE, ' '))) return null;
  if (room?.isAllDenied) return 'denied';
  return !room || room.memberCount - 1 > UNASKED_MAX ? 'many' : null;
}
