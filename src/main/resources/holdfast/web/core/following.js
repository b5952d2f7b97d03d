// Decides whether a message list follows new messages, and computes its scroll position from that.
//
// - following: the list stays at the end, but scrolls past a message only after it was shown.
// - held: messages have arrived unseen. The list stops at the first of them, until the user looks.
// - reading: the list stays where it is.
//
// Layout is not an event. It changes the result of `scrollTarget`, and never the mode.

/**
 * @typedef {object} Following
 * @property {'following' | 'held' | 'reading'} mode
 * @property {number} passedSeq The list may scroll past the messages up to this seq by itself.
 * @property {boolean} [hasSkipped] Whether the user has gone to the end since messages were last marked.
 *
 * @typedef {object} View The geometry of a list, in px from the start of its content.
 * @property {{ seq: number, top: number, bottom: number, isOwn: boolean }[]} rows The confirmed messages.
 * @property {number} top The scroll position.
 * @property {number} end The largest scroll position.
 * @property {number} height
 * @property {number} covered The height at the bottom that a button covers.
 * @property {number} editTop The top of the message on the screen that the user is editing, or Infinity.
 * @property {boolean} hasNewer Whether the newest messages are not loaded.
 *
 * @typedef {{ type: 'opened', firstUnread: number | null }
 *   | { type: 'scrolled', isDown: boolean }
 *   | { type: 'unfolded' }
 *   | { type: 'jumped', seq: number, hasSkipped: boolean }
 *   | { type: 'arrived', isWatched: boolean, firstUnread: number | null, readSeq: number }
 *   | { type: 'looked', canMark: boolean }} Event
 */

// In px. A position this close to the end counts as the end, and this much is kept above the first unseen message.
const MARGIN = 48;
// In px. A shorter list, such as one above a keyboard, does not turn a few messages into a burst.
const SCREEN_MIN = 300;

/** @type {(state: Following, event: Event, view: View) => Following} */
export function transition(state, event, view) {
  const last = view.rows.at(-1)?.seq ?? 0;
  const above = view.rows.findLast(row => row.top - MARGIN < view.top)?.seq ?? 0;
  /** @type {(mode: Following['mode'], seq?: number, hasSkipped?: boolean) => Following} */
  const to = (mode, seq = 0, hasSkipped = false) => ({ mode, passedSeq: Math.max(state.passedSeq, seq), hasSkipped });
  switch (event.type) {
    case 'opened':
      return event.firstUnread
        ? { mode: 'held', passedSeq: event.firstUnread - 1 }
        : { mode: 'following', passedSeq: last };
    case 'scrolled':
      if (!isAtEnd(view)) return to('reading');
      return event.isDown ? to('following', last, true) : to('following', above, state.hasSkipped);
    case 'unfolded':
      return to('reading');
    case 'jumped':
      return to('following', event.seq, event.hasSkipped);
    case 'arrived': {
      if (state.mode === 'reading') return state;
      const next = to(state.mode, event.readSeq, state.hasSkipped);
      const heights = unseenRows(next, view).map(row => row.bottom - row.top);
      const isMissed = !event.isWatched || (event.firstUnread ?? 0) > next.passedSeq;
      // One tall message, such as a photo, is not a burst.
      const isBurst = heights.reduce((a, b) => a + b, 0) - Math.max(0, ...heights) > Math.max(view.height, SCREEN_MIN);
      return view.hasNewer || isBurst || (isMissed && heights.length > 0) ? { ...next, mode: 'held' } : next;
    }
    case 'looked': {
      const shown = shownSeqs(view).at(-1) ?? 0;
      // Messages that cannot be marked yet stay on screen, because they may be outdated.
      const seen = event.canMark ? shown : 0;
      if (state.mode === 'following') return to('following', seen, !event.canMark && state.hasSkipped);
      if (isAtEnd(view)) return to('following', Math.max(seen, state.mode === 'held' ? 0 : above));
      const hasSeenAll =
        state.mode === 'held' && !view.hasNewer && unseenRows(state, view).every(row => row.seq <= shown);
      return to(hasSeenAll ? 'following' : 'reading', seen);
    }
  }
}

/** Returns the scroll position, or null if the user controls it. @type {(state: Following, view: View) => number | null} */
export function scrollTarget(state, view) {
  if (state.mode === 'reading') return null;
  const isHeld = state.mode === 'held';
  const row = isHeld ? view.rows.find(({ seq }) => seq > state.passedSeq) : unseenRows(state, view)[0];
  // A message counts as shown with its bottom edge, so following must get there even if the row is taller than the list.
  const limit = row ? Math.max(row.top - MARGIN, isHeld ? 0 : row.bottom - view.height) : Infinity;
  return Math.min(view.end, limit, Math.max(view.editTop, view.top));
}

/** Returns whether the list needs no button that leads to the end. @type {(state: Following, view: View) => boolean} */
export const keepsUp = ({ mode }, view) =>
  mode !== 'reading' && (isAtEnd(view) || (mode === 'following' && view.editTop === Infinity));

/** Returns the messages whose bottom edge is on the screen. @param {View} view */
export const shownSeqs = ({ rows, top, height, covered }) =>
  rows.filter(({ bottom }) => bottom > top && bottom <= top + height - covered + 1).map(row => row.seq);

/**
 * Returns the messages that are `earlier` or on the screen, in ascending order. A list keeps them until the read
 * position has passed them, because the user may scroll on before they can be marked.
 *
 * @type {(earlier: number[], view: View) => number[]}
 */
export function shownSoFar(earlier, view) {
  const shown = new Set([...earlier, ...shownSeqs(view)]);
  return view.rows.map(row => row.seq).filter(seq => shown.has(seq));
}

/** @param {View} view */
const isAtEnd = view => !view.hasNewer && view.end - view.top < MARGIN;

/** @type {(state: Following, view: View) => View['rows']} */
const unseenRows = ({ passedSeq }, { rows }) => rows.filter(row => row.seq > passedSeq && !row.isOwn);
