// The model of unsent text: one stored record for everything that the user has written, from the first key until a
// server confirms it or the user discards it.
//
//   draft -> (preparing ->) waiting -> transmitted -> failed
//
// A failed message can be submitted again. A rejected edit, and a message whose files need a decision, become drafts
// again. Small writes, such as reactions, use the same records, and begin as `waiting`. unsent-records.js stores
// the records, and writes.js sends them.

/** @import { FileInfo } from './files.js' */

/** @typedef {{ id: string, name: string, type?: string, size?: number }} Attachment A file as the user chose it. */

/**
 * The request's payload, without the conversation.
 *
 * @typedef {{ text?: string, reply_to?: number, broadcast?: boolean, files?: FileInfo[], seq?: number,
 *     old_text?: string, emoji?: string, remove?: boolean, setting?: string }} Payload
 */

/**
 * @typedef {object} Unsent
 * @property {string} key Never changes. It is also the first `requestId`.
 * @property {string} account
 * @property {string} owner The page that sends it.
 * @property {'draft' | 'preparing' | 'waiting' | 'transmitted' | 'failed'} stage Before `transmitted`, no socket has
 *     had the request.
 * @property {number} time Orders the records. It increases with every record, even if the clock is set back.
 * @property {string} type The request: SEND, EDIT, REACT, … A SETTING is typed in a room's panel, and stays a draft.
 * @property {string} to The conversation, or ''.
 * @property {number | null} root The thread in which it was written.
 * @property {Payload} payload
 * @property {Attachment[]} attachments The chosen files, until `payload.files` has the prepared ones.
 * @property {boolean} [wantsOriginals]
 * @property {string[]} [revealed] The attachments that the user has agreed to send with location data.
 * @property {string} [requestId]
 * @property {string | null} [since]
 * @property {string} [sentTo] `to` at the first transmission. Servers recognize a retry only if its payload is the same.
 * @property {number} [afterSeq] The conversation's last seq at the submission.
 * @property {{ code: string, message: string } | null} error
 */

/** @typedef {{ unsent: Record<string, Unsent[]> }} WithUnsent */

/** @type {Unsent[]} */
const NONE = [];

/** @type {(state: WithUnsent, name: string) => Unsent[]} Returns the records of a conversation, oldest first. */
export const unsentIn = (state, name) => state.unsent[name] ?? NONE;

/** @type {(record: Unsent) => boolean} */
export const isDraft = record => record.stage === 'draft';

/** @type {(record: Unsent) => boolean} Returns whether a record is sent without any further action of the user. */
export const isPending = record => !isDraft(record) && record.stage !== 'failed';

/** @type {(record: Unsent) => boolean} Returns whether a record is a message that the user has submitted. */
export const isMessage = record => record.type === 'SEND' && !isDraft(record);

/** @type {(record: Unsent) => boolean} Returns whether a record has text or files. */
export const hasContent = ({ payload, attachments }) => Boolean(payload.text?.trim()) || attachments.length > 0;

/** @type {(state: WithUnsent, name: string, seq: number) => Unsent | undefined} Returns a message's unsaved edit. */
export const editOf = (state, name, seq) =>
  unsentIn(state, name).find(record => record.type === 'EDIT' && isDraft(record) && record.payload.seq === seq);
