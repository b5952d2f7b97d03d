// When the last change of the primary was, and what happened then, step by step. Pure.

import { gaps, termText } from './cluster/terms.js';
import { list, span } from './cluster/words.js';

const BEFORE_MS = 250;
const AFTER_MS = 500;

/** An action counts as the cause of a gap that begins within this time. */
const CAUSE_MS = 3_000;

const ACTIONS = { kill: 'is killed', pause: 'is paused', cut: 'is cut off', start: 'is started' };

/** The last gap that has ended: { from, to, gap }, with a little time before and after; null if there was none. */
export function moment(terms, actions) {
  const gap = gaps(terms).findLast(({ to, from }) => to !== null && from >= (actions[0]?.time ?? Infinity) - CAUSE_MS);
  if (!gap) {
    return null;
  }
  const cause = causeOf(gap, actions);
  return { from: Math.min(gap.from, cause?.time ?? Infinity) - BEFORE_MS, to: gap.to + AFTER_MS, gap };
}

function causeOf(gap, actions) {
  return actions.findLast(({ time, action }) => action !== 'start' && time <= gap.to && time >= gap.from - CAUSE_MS);
}

/** What happened in that moment: [{ time, text }], ascending. `writes`: [acknowledged at, took] in ms. */
export function steps({ gap }, terms, actions, writes) {
  const next = terms.find(({ term }) => term === gap.term);
  const before = terms[terms.indexOf(next) - 1];
  const cause = causeOf(gap, actions);
  const times = writes.map(([time]) => time).sort((left, right) => left - right);
  const first = times.find(time => time >= gap.to);
  const last = times.findLast(time => time < gap.to);
  return [
    cause && { time: cause.time, text: `Server ${cause.server} ${ACTIONS[cause.action]}.` },
    {
      time: Math.max(gap.from, cause?.time ?? 0),
      text: `The others hear nothing more from server ${before.primary}, and cannot write without a primary.`,
    },
    {
      time: gap.to,
      text: `Server ${next.primary} is the new primary, in term ${termText(next.term)}${next.votes.length > 0 ? `: it has the votes of ${list(next.votes)}` : ''}.`,
    },
    first && {
      time: first,
      text: `A message is acknowledged again${last ? `, ${span(first - last)} after the last one` : ''}. Those that waited are not lost.`,
    },
  ]
    .filter(Boolean)
    .sort((left, right) => left.time - right.time);
}
