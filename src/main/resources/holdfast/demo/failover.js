// Pure functions that find the last failover and describe it step by step.

import { gaps, termText } from './cluster/terms.js';
import { list, formatDuration } from './cluster/words.js';

const BEFORE_MS = 250;
const AFTER_MS = 500;

/** A user's action counts as the cause of a failover if the primary is lost within this time after it. */
const CAUSE_MS = 3_000;

const ACTIONS = { kill: 'is killed', pause: 'is paused', cut: 'is cut off', start: 'is started' };

/**
 * Returns the last completed failover as { from, to, gap }, or null if there was none. `gap` is the period without a
 * primary. The range from `from` to `to` covers that period and a margin on each side.
 */
export function lastFailover(terms, actions) {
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

/**
 * Returns the steps of a failover as [{ time, text }], ascending. Each write is [acknowledgement time, response time]
 * in ms.
 */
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
      text: `The others lose contact with server ${before.primary}, and cannot write without a primary.`,
    },
    {
      time: gap.to,
      text: `Server ${next.primary} is the new primary, in term ${termText(next.term)}${next.votes.length > 0 ? `: it has the votes of ${list(next.votes)}` : ''}.`,
    },
    first && {
      time: first,
      text: `A message is acknowledged again${last ? `, ${formatDuration(first - last)} after the last one` : ''}. Waiting messages are not lost.`,
    },
  ]
    .filter(Boolean)
    .sort((left, right) => left.time - right.time);
}
