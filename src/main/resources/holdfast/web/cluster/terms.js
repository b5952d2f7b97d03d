// Pure functions that reconstruct the recent primaries from the ELECTIONS responses of several servers.

const TERM_BITS = 2 ** 29;
const FOUNDER_BITS = 2 ** 12;

/**
 * Formats a term. The high bits of a term identify its timeline (see Timeline.java). On every timeline except the
 * first, the timeline is shown as a prefix: "1.3:7" means term 7 of timeline 1, and that server 3 created this
 * timeline.
 */
export function termText(term) {
  const timeline = Math.floor(term / TERM_BITS);
  const [number, founder, count] = [Math.floor(timeline / FOUNDER_BITS), timeline % FOUNDER_BITS, term % TERM_BITS];
  return number === 0 ? String(count) : `${number}${founder ? `.${founder}` : ''}:${count}`;
}

/**
 * Merges the ELECTIONS responses. Each server reports its own observations, so their times differ.
 *
 * @param reported server id → its terms, as in ELECTIONS
 * @param silent the unresponsive servers, which are ignored when deciding whether the last term has ended
 * @returns [{ term, primary, begin, votes, gap, end, why }], ascending; `end` is null for the current primary
 */
export function mergeTerms(reported, silent = []) {
  const byTerm = new Map();
  for (const [reporter, elections] of Object.entries(reported)) {
    for (const election of elections) {
      const reporters = byTerm.get(election.term) ?? new Map();
      const first = reporters.get(reporter);
      // A server that loses its primary and then finds it again reports the same term twice.
      reporters.set(reporter, {
        ...election,
        begin: first?.begin ?? election.time,
        end: election.ended ?? null,
      });
      byTerm.set(election.term, reporters);
    }
  }
  const terms = [...byTerm].sort(([left], [right]) => left - right);
  return terms.map(([term, reporters], i) => oneTerm(term, reporters, terms[i + 1]?.[1], silent));
}

function oneTerm(term, reporters, nextReporters, silent) {
  const all = [...reporters.values()];
  const primary = all[0].primary;
  const own = reporters.get(primary);
  const begin = Math.min(...all.map(reported => reported.begin));
  const next = nextReporters && [...nextReporters.values()];
  const nextBegin = next ? Math.min(...next.map(reported => reported.begin)) : Infinity;
  // To determine when and why this term ended, prefer the report of the server that became the next primary.
  const successor = next && reporters.get(next[0].primary);
  const loss = next
    ? successor && successor.end !== null
      ? successor
      : firstLoss(all)
    : lossByMost([...reporters].filter(([reporter]) => !silent.includes(reporter)).map(([, report]) => report));
  return {
    term,
    primary,
    begin,
    votes: own?.votes ?? [],
    gap: (own?.gap_ms !== undefined ? own : all.find(reported => reported.gap_ms !== undefined))?.gap_ms ?? null,
    end: loss ? Math.max(begin, Math.min(loss.end, nextBegin)) : next ? nextBegin : null,
    why: loss?.why ?? null,
  };
}

const firstLoss = all => all.filter(({ end }) => end !== null).sort((left, right) => left.end - right.end)[0];

/**
 * Returns the earliest report that the latest term has ended, provided that a majority of the reports agree that it has
 * ended. Otherwise returns undefined. One report is not enough, because a server that has lost contact with the primary
 * may just be partitioned.
 */
function lossByMost(all) {
  return all.filter(({ end }) => end !== null).length * 2 > all.length ? firstLoss(all) : undefined;
}

/** Returns the periods without a primary: [{ from, to, ms, term }]. `to` and `term` are null for an ongoing period. */
export function gaps(terms) {
  return terms.flatMap((term, i) => {
    const next = terms[i + 1];
    if (term.end === null || (next && next.begin <= term.end && !next.gap)) {
      return [];
    }
    return [
      next
        ? {
            from: Math.min(term.end, next.begin - (next.gap ?? 0)),
            to: next.begin,
            ms: next.gap ?? next.begin - term.end,
            term: next.term,
          }
        : { from: term.end, to: null, ms: null, term: null },
    ];
  });
}

/**
 * Returns a server's roles between `from` and `to`: [{ from, to, role }]. Its periods as primary come from the terms,
 * which are exact. The other roles come from polling.
 */
export function laneParts(lane, terms, id, from, to) {
  const tenures = terms
    .filter(term => term.primary === id)
    .map(term => ({ from: term.begin, to: term.end ?? to, role: 'PRIMARY' }));
  const rest = [];
  for (const part of lane) {
    const begin = rest.at(-1)?.to ?? part.from;
    if (part.role === 'PRIMARY') {
      const end = tenures.findLast(tenure => tenure.from <= part.to && tenure.to >= part.from)?.to ?? part.to;
      rest.push({ from: begin, to: Math.max(begin, Math.min(part.to, end)), role: 'BACKUP' });
    } else {
      rest.push({ from: begin, to: part.to, role: part.role });
    }
  }
  return [...rest, ...tenures]
    .map(part => ({ ...part, from: Math.max(from, part.from), to: Math.min(to, part.to) }))
    .filter(part => part.to > part.from);
}
