// Pure functions that reconstruct the recent primaries from the ELECTIONS responses of several servers.

const TERM_BITS = 2 ** 29;
const FOUNDER_BITS = 2 ** 12;

/** Formats a term. In a later timeline, the number is prefixed with the timeline, as in 1.3:7. */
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
export function mergeTerms(told, silent = []) {
  const byTerm = new Map();
  for (const [teller, elections] of Object.entries(told)) {
    for (const election of elections) {
      const tellers = byTerm.get(election.term) ?? new Map();
      const first = tellers.get(teller);
      // A server that loses its primary and then finds it again reports the same term twice.
      tellers.set(teller, {
        ...election,
        begin: first?.begin ?? election.time,
        end: election.ended ?? null,
      });
      byTerm.set(election.term, tellers);
    }
  }
  const terms = [...byTerm].sort(([left], [right]) => left - right);
  return terms.map(([term, tellers], i) => oneTerm(term, tellers, terms[i + 1]?.[1], silent));
}

function oneTerm(term, tellers, nextTellers, silent) {
  const all = [...tellers.values()];
  const primary = all[0].primary;
  const own = tellers.get(primary);
  const begin = Math.min(...all.map(told => told.begin));
  const next = nextTellers && [...nextTellers.values()];
  const nextBegin = next ? Math.min(...next.map(told => told.begin)) : Infinity;
  // Prefer the next primary's report of how this term ended.
  const successor = next && tellers.get(next[0].primary);
  const loss = next
    ? successor && successor.end !== null
      ? successor
      : firstLoss(all)
    : lossByMost([...tellers].filter(([teller]) => !silent.includes(teller)).map(([, says]) => says));
  return {
    term,
    primary,
    begin,
    votes: own?.votes ?? [],
    gap: (own?.gap_ms !== undefined ? own : all.find(told => told.gap_ms !== undefined))?.gap_ms ?? null,
    end: loss ? Math.max(begin, Math.min(loss.end, nextBegin)) : next ? nextBegin : null,
    why: loss?.why ?? null,
  };
}

const firstLoss = all => all.filter(({ end }) => end !== null).sort((left, right) => left.end - right.end)[0];

/** Treats the last term as ended only if most servers say so, because a single server may just be partitioned. */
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
  const reigns = terms
    .filter(term => term.primary === id)
    .map(term => ({ from: term.begin, to: term.end ?? to, role: 'PRIMARY' }));
  const rest = [];
  for (const part of lane) {
    const begin = rest.at(-1)?.to ?? part.from;
    if (part.role === 'PRIMARY') {
      const end = reigns.findLast(reign => reign.from <= part.to && reign.to >= part.from)?.to ?? part.to;
      rest.push({ from: begin, to: Math.max(begin, Math.min(part.to, end)), role: 'BACKUP' });
    } else {
      rest.push({ from: begin, to: part.to, role: part.role });
    }
  }
  return [...rest, ...reigns]
    .map(part => ({ ...part, from: Math.max(from, part.from), to: Math.min(to, part.to) }))
    .filter(part => part.to > part.from);
}
