// Advances the read position of each conversation (`Unread.position`), and stores it on the servers.
//
// Only `advance` and the user's own marks move the position. Sending does not: SEND carries the position as `seen`, and
// the server sets the unread mark there. The user may read on before that mark arrives, so the conversation keeps the
// seqs that were read meanwhile (`readRun`) until the mark has been moved past them.

/** @import { Conversation, State } from './model.js' */
/** @import { Store } from './store.js' */
/** @import { Timers } from './timers.js' */
import { changeConversation, conversationOf, readUpTo } from './state.js';
import { isIgnored, markedUnread, unreadOf } from './unread.js';

const SAVE_DELAY_MS = 300;

/** Returns whether the open conversation and its unread messages are up to date. @param {State} state */
export const canMarkRead = state =>
  state.open?.status === 'ready' && !state.open.isStale && conversationOf(state, state.open.name)?.isStale === false;

/**
 * Returns the position just before the first unread message of the open conversation that is not among `shown`. With
 * `hasSkipped`, the user has gone to the end, which also passes the messages above.
 *
 * @type {(state: State, shown: number[], hasSkipped: boolean) => number}
 */
export function positionAfter(state, shown, hasSkipped) {
  const { name, messages, hasOlder, hasNewer } = state.open;
  const { position, mainView, isTruncated } = unreadOf(state, name);
  const others = messages.filter(({ sender }) => sender !== state.me && !isIgnored(state.preferences, sender));
  const unread = [...mainView, ...others.filter(one => one.seq > position && !one.deleted).map(one => one.seq)];
  // Where the list of unread messages is incomplete, everything that is not loaded counts as unread.
  if (isTruncated || unread.some(seq => !mainView.includes(seq))) {
    if (hasOlder && !(messages[0]?.seq <= position + 1)) unread.push(position + 1);
    if (hasNewer) unread.push(Math.max(position, ...messages.map(one => one.seq)) + 1);
  }
  const skipped = hasSkipped && !hasNewer ? (shown.at(-1) ?? 0) : 0;
  const end = (conversationOf(state, name)?.lastSeq ?? 0) + 1;
  return Math.min(end, ...unread.filter(seq => seq > skipped && !shown.includes(seq))) - 1;
}

/**
 * Returns the operations that change read positions.
 *
 * @param {Store} store
 * @param {Timers} timers
 * @param {object} servers
 * @param {(conversation: string, seq: number) => Promise<unknown>} servers.markRead
 * @param {(name: string, mark: number | null) => Promise<unknown>} servers.setMark
 * @param {(name: string, mark: number) => void} servers.assumeMark Shows a mark until the real one has been loaded.
 * @param {(name: string) => boolean} servers.isSending
 */
export function readPositions(store, timers, servers) {
  /** Returns what is known of a conversation. `mark` is Infinity if it has none. @param {string} name */
  function current(name) {
    const { state } = store;
    const mark = markedUnread(state.preferences, name) ?? Infinity;
    return { ...unreadOf(state, name), ...conversationOf(state, name), mark, state };
  }

  /** @type {(name: string, readRun: Conversation['readRun']) => void} */
  const setRun = (name, readRun) => store.set(changeConversation(store.state, name, one => ({ ...one, readRun })));

  /** Waits until no message is on its way, because a write that crossed one could remove its mark. @param {string} name */
  function saveMarkSoon(name) {
    timers.once(`mark ${name}`, SAVE_DELAY_MS, () => {
      const { state, readRun, readSeq, isStale, position, first, mark } = current(name);
      if (!readRun) return;
      const isCurrent = state.connection.status === 'connected' && !state.isReplaying && state.hasPreferences;
      if (!isCurrent || isStale || servers.isSending(name)) return saveMarkSoon(name);
      setRun(name, null);
      return position >= mark && servers.setMark(name, first !== null && first <= readSeq ? first : null);
    });
  }

  return {
    /** @param {string} name @param {number} seq */
    advance(name, seq) {
      const { state, readRun, readSeq, position, mark } = current(name);
      if (seq > readSeq) {
        store.set(readUpTo(state, name, seq));
        timers.once(`read ${name}`, SAVE_DELAY_MS, () => servers.markRead(name, current(name).readSeq ?? 0));
      }
      const keepsMark = state.open?.name === name && state.open.keepsMark;
      if (seq <= position || keepsMark || (mark === Infinity && !servers.isSending(name))) return;
      setRun(name, { after: readRun?.last === position ? readRun.after : position, last: seq });
      saveMarkSoon(name);
    },

    /** Sets or removes the user's mark. It never passes an earlier one. @param {string} name @param {number | null} seq */
    setMark(name, seq) {
      const { first, mark } = current(name);
      setRun(name, null);
      return servers.setMark(name, seq && first && mark < seq ? Math.min(seq, first) : seq);
    },

    /** Handles this account's message, before its event moves `readSeq` to it. @param {string} name @param {number} seq */
    onOwnMessage(name, seq) {
      const { state, readRun, readSeq, lastSeq, first, mark } = current(name);
      // The event of the mark is not replayed, and may be lost.
      if (seq > lastSeq && mark === Infinity && (first !== null || (readRun && state.isReplaying)))
        servers.assumeMark(name, (readRun?.after ?? readSeq) + 1);
    },
  };
}
