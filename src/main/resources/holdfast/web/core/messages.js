/** @import { FileInfo } from './files.js' */
/** @import { Unsent } from './unsent.js' */
import { namesOf } from './files.js';

// Pure functions on the message list of the open conversation. The list is sorted by seq, with the user's unsent
// messages at the end.

export const MESSAGES_MAX = 300;
// The number of messages that are loaded above the place at which a conversation or a thread opens.
export const CONTEXT = 30;
const REPLIERS_MAX = 8;

// Looks up an own property. The key is untrusted and could be 'constructor'.
export const own = (object, key) => (Object.hasOwn(object, key) ? object[key] : undefined);

/** @typedef {ReturnType<typeof fromServer>} Message */

export function fromServer(message) {
  return {
    key: message.request_id ?? String(message.seq),
    seq: message.seq,
    requestId: message.request_id ?? null,
    sender: message.sender,
    text: message.text ?? null,
    time: message.time,
    afterSeq: null, // For a failed message, the last seq when it was written.
    edited: message.edited ?? null,
    deleted: message.deleted === true,
    replyTo: message.reply_to ?? null,
    root: message.root ?? null,
    isBroadcast: message.broadcast === true,
    /** @type {{ replies: number, deleted: number, repliers: string[], lastSeq: number }} Of a root or its stand-in. Latest replier first. */
    thread: message.thread
      ? {
          replies: message.thread.replies,
          deleted: message.thread.deleted ?? 0,
          repliers: message.thread.repliers,
          lastSeq: message.thread.last_seq,
        }
      : null,
    /** @type {string[]} */
    notifies: message.notifies ?? [],
    notifiesAll: message.all === true,
    /** @type {string[]} Imported messages only: users who are shown as mentioned but were not notified. */
    mentions: message.mentions ?? [],
    reactions: message.reactions ?? {},
    /** @type {FileInfo[]} */
    files: message.files ?? [],
    senderDeleted: message.sender_deleted === true,
    isGuest: message.guest === true,
    status: 'sent',
    error: null,
  };
}

// Returns the row for a record of unsent.js. Files that are still being prepared are shown by their names.
/** @param {Unsent} record @returns {Message} */
export function fromUnsent({ key, requestId, account, payload, attachments, root, time, afterSeq, error }) {
  const files = payload.files ?? attachments.map(({ id, name, size = 0 }) => ({ file: id, name, type: '', size }));
  const text = payload.text || namesOf(files);
  const message = fromServer({ ...payload, reply_to: payload.reply_to ?? root, seq: null, sender: account, time });
  const status = error ? (error.code === 'FORGOTTEN' ? 'unknown' : 'rejected') : 'sending';
  return { ...message, key, requestId, text, files, root, afterSeq: error ? afterSeq : null, status, error };
}

// Returns whether a room message notifies this account, as decided by the server that accepted the message.
/** @param {Message} message */
export const isFor = ({ sender, deleted, notifies, notifiesAll }, me) =>
  sender !== me && !deleted && (notifiesAll || notifies.includes(me));

// Returns whether a message appears in the main view. In a room, a reply appears only in its thread unless it is a
// broadcast.
/** @param {string} name @param {{ replyTo: number, isBroadcast: boolean }} message */
export const isInMainView = (name, { replyTo, isBroadcast }) =>
  !name.startsWith('#') || replyTo === null || isBroadcast;

// Removes the messages of the `ignored` accounts. A thread's root is replaced by an empty placeholder instead of being
// removed if its thread is open (`openRoot`) or has replies from users who are not ignored.
/** @param {Message[]} messages @param {string[]} ignored @returns {Message[]} */
export function withoutIgnored(messages, ignored, openRoot = undefined) {
  return messages.flatMap(message => {
    if (!ignored.includes(message.sender)) return [message];
    const isNeeded = message.seq === openRoot || message.thread?.repliers.some(name => !ignored.includes(name));
    return isNeeded ? [{ ...message, text: null, files: [], reactions: {}, notifies: [], notifiesAll: false }] : [];
  });
}

// Adds a reply to its thread's summary, unless it is already counted. The summary is on the root, or on the reply that
// stands in for an expired one.
/** @param {Message[]} messages */
export function withReplyCounted(messages, { root, seq, sender }) {
  const standIn = messages.find(message => message.root === root && message.thread);
  return change(messages, standIn?.seq ?? root, ({ thread }) => {
    if (seq <= thread?.lastSeq) return {};
    const others = thread?.repliers.filter(name => name !== sender) ?? [];
    const repliers = [sender, ...others].slice(0, REPLIERS_MAX);
    return { thread: { replies: (thread?.replies ?? 0) + 1, deleted: thread?.deleted ?? 0, repliers, lastSeq: seq } };
  });
}

/** @param {Message[]} messages */
export const sentMessages = messages => messages.filter(message => message.seq !== null);

// Adds confirmed messages, replacing known copies. The user's own messages keep their key, so that their DOM elements
// are reused.
/** @param {Message[]} messages @param {Message[]} added */
export function merge(messages, added) {
  const bySeq = new Map(sentMessages(messages).map(message => [message.seq, message]));
  const byRequest = new Map(messages.filter(m => m.requestId).map(message => [message.requestId, message]));
  for (const message of added) {
    const known = byRequest.get(message.requestId) ?? bySeq.get(message.seq);
    bySeq.set(
      message.seq,
      known ? { ...message, key: known.key, requestId: message.requestId ?? known.requestId } : message,
    );
  }
  const sent = [...bySeq.values()].sort((a, b) => a.seq - b.seq);
  const requests = new Set(sent.map(message => message.requestId));
  return [...sent, ...messages.filter(message => message.seq === null && !requests.has(message.requestId))];
}

// Replaces the unsent messages, leaving out those that the server has confirmed in the meantime.
/** @param {Message[]} messages @param {Message[]} unsent */
export function withUnsent(messages, unsent) {
  const sent = sentMessages(messages);
  const requests = new Set(sent.map(message => message.requestId));
  const known = new Map(messages.map(message => [message.key, message]));
  const shown = unsent
    .filter(message => !requests.has(message.requestId))
    // An unsent message has this device's time, which may be behind the cluster time of the messages above it.
    .map(message => ({ ...message, time: Math.max(message.time, sent.at(-1)?.time ?? 0) }))
    .map(message => (isSame(known.get(message.key), message) ? known.get(message.key) : message));
  return [...sent, ...shown];
}

function isSame(a, b) {
  const fields = ['seq', 'status', 'requestId', 'time'];
  return a && fields.every(field => a[field] === b[field]) && JSON.stringify(a.files) === JSON.stringify(b.files);
}

export function change(messages, seq, changes) {
  return messages.map(message => (message.seq === seq ? { ...message, ...changes(message) } : message));
}

export function react(reactions, { username, emoji, removed }) {
  const before = own(reactions, emoji) ?? [];
  const others = before.filter(name => name !== username);
  const names = removed ? others : before.includes(username) ? before : [...others, username];
  const { [emoji]: _, ...rest } = reactions;
  if (names.length === 0) return rest;
  return Object.hasOwn(reactions, emoji) ? { ...reactions, [emoji]: names } : { ...rest, [emoji]: names };
}

// Trims the list to MESSAGES_MAX sent messages, keeping the newest if `keepLast`, otherwise the oldest. Returns
// {messages, isTrimmed}.
export function trim(messages, keepLast) {
  const sent = sentMessages(messages);
  if (sent.length <= MESSAGES_MAX) return { messages, isTrimmed: false };
  const kept = keepLast ? sent.slice(-MESSAGES_MAX) : sent.slice(0, MESSAGES_MAX);
  return { messages: [...kept, ...messages.slice(sent.length)], isTrimmed: true };
}
