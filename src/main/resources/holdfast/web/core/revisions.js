// Edits and deletions, for the copies of messages that are kept outside the state: in lists, dialogs and notifications.

/**
 * A change that outdates copies of messages. Without `text` and `removedFiles`, the messages are gone.
 *
 * @typedef {object} Revision
 * @property {string} conversation
 * @property {number[]} [seqs] Without this and `upTo`, the user can no longer read any message of the conversation.
 * @property {number} [upTo] The highest seq that retention has deleted.
 * @property {string} [text] The new text of an edited message.
 * @property {number} [edited] The time of that edit.
 * @property {string[]} [removedFiles] The ids of the files that an administrator has removed.
 */

/**
 * @typedef {object} Copy
 * @property {string} conversation
 * @property {number} seq
 * @property {{ file: string }[]} [files]
 */

/**
 * Returns the revision that an event reports, if any.
 *
 * @param {string} type
 * @param {Record<string, any>} event
 * @param {string} me
 * @returns {Revision | null}
 */
export function revisionOf(type, event, me) {
  const { conversation, seq, seqs, text, edited, files } = event;
  if (type === 'MESSAGE_EDITED') return { conversation, seqs: [seq], text, edited };
  if (type === 'MESSAGE_DELETED') return { conversation, seqs };
  if (type === 'EXPIRED') return { conversation, upTo: seq };
  if (type === 'FILES_REMOVED') return { conversation, seqs: [seq], removedFiles: files };
  const isOut = type === 'ROOM' && event.username === me && ['left', 'kicked', 'closed'].includes(event.change);
  return isOut ? { conversation: event.room } : null;
}

/**
 * Returns whether a revision concerns a message.
 *
 * @param {Revision} revision
 * @param {string} name the message's conversation
 * @param {number} seq
 */
export const concerns = ({ conversation, seqs, upTo = Infinity }, name, seq) =>
  conversation === name && (seqs ? seqs.includes(seq) : seq <= upTo);

/**
 * Returns the copies as they are after a revision. Those of deleted messages are left out. The result is the same array
 * if the revision concerns none of them.
 *
 * @template {Copy} T
 * @param {T[]} copies
 * @param {Revision} revision
 * @returns {T[]}
 */
export function revised(copies, revision) {
  const { text, edited, removedFiles } = revision;
  /** @param {T} copy */
  const isMeant = copy => concerns(revision, copy.conversation, copy.seq);
  if (!copies.some(isMeant)) return copies;
  return copies.flatMap(copy => {
    if (!isMeant(copy)) return [copy];
    if (text !== undefined) return [{ ...copy, text, edited }];
    if (!removedFiles) return [];
    const files = copy.files?.map(one => (removedFiles.includes(one.file) ? { ...one, removed: true } : one));
    return [{ ...copy, files }];
  });
}
