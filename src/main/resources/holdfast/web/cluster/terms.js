// The primaries of the last terms, put together from what several servers tell (ELECTIONS). Pure.

const TERM_BITS = 2 ** 29;
const FOUNDER_BITS = 2 ** 12;

/** A term as people read it: its number; in a later timeline with that before it, such as 1.3:7. */
export function termText(term) {
  const timeline = Math.floor(term / TERM_BITS);
  const [number, founder, count] = [Math.floor(timeline / FOUNDER_BITS), timeline % FOUNDER_BITS, term % TERM_BITS];
  return number === 0 ? String(count) : `${number}${founder ? `.${founder}` : ''}:${count}`;
}

/**
 * Merges the answers to ELECTIONS. Each server tells what it has seen, so times and ends differ.
 *
 * @param told server id → its terms, as in ELECTIONS
 * @param silent the servers that do not answer now: whether the last term goes on is for others to say
 * @returns [{ term, primary, begin, votes, gap, end, why }], ascending; `end` is null while it is primary
 */
export function mergeTerms(told, silent = []) {
  const byTerm = new Map();
  for (const [teller, elections] of Object.entries(told)) {
    for (const election of elections) {
      const tellers = byTerm.get(election.term) ?? new Map();
      const first = tellers.get(teller);
      // A server that lost its primary and finds it again tells of the same term twice.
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
  // The successor knows best how the term before its own ended.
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

/** The last term has ended once most of the servers say so: one alone may have lost the others. */
function lossByMost(all) {
  return all.filter(({ end }) => end !== null).length * 2 > all.length ? firstLoss(all) : undefined;
}

/** The times without a primary: [{ from, to, ms, term }]; `to` and `term` are null while there is none. */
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
 * A server's roles from `from` to `to`: [{ from, to, role }]. The terms know exactly when it was primary, this page only
 * how it was at each look.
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
