// The cluster page's model: each server's last response, and ten minutes of roles and commit indexes. Uses no clock,
// network or DOM.

/** How far back the timeline reaches. */
export const HISTORY_MS = 600_000;

/** A response older than this is stale. */
export const FRESH_MS = 1_500;

/** Maximum number of terms kept per server. */
const TERMS_MAX = 200;

/** The role of a server that does not respond. */
export const SILENT = 'SILENT';

/** The commit index is sampled at this interval. The chart cannot show a finer resolution. */
const COMMIT_STEP_MS = 100;

export function emptyModel() {
  return {
    responses: {}, // server id → { time, status }, the last STATUS response
    reported: {}, // server id → [terms from its ELECTIONS responses, in local time]
    offsets: {}, // server id → offset from its clock to local time
    lanes: {}, // server id → [{ from, to, role }], oldest first, without holes
    commits: [], // [{ time, index }], ascending in both
    since: null, // when the page started polling
  };
}

/**
 * Adds a server's ELECTIONS response to the model. Terms that the server reported before it restarted are kept.
 *
 * @param offset the value to add to that server's timestamps to convert them to local time
 */
export function addElections(model, id, elections, offset) {
  const next = elections.map(election => ({
    ...election,
    time: election.time + offset,
    ...(election.ended !== undefined && { ended: election.ended + offset }),
  }));
  model.offsets[id] = offset;
  const first = next[0]?.term ?? Infinity;
  model.reported[id] = [...(model.reported[id] ?? []).filter(({ term }) => term < first), ...next].slice(-TERMS_MAX);
}

/** Returns the local time at which the server in a STATUS row started, or undefined if the row does not say. */
export function upSince(model, row) {
  return row.up_since && row.up_since + (model.offsets[row.server_id] ?? 0);
}

/** Returns when the page first saw a server's current candidacy, or undefined if it has not recorded it yet. */
export function candidateSince(model, id) {
  const part = model.lanes[id]?.at(-1);
  return part?.role === 'CANDIDATE' ? part.from : undefined;
}

export function isFresh(response, now) {
  return Boolean(response) && now - response.time <= FRESH_MS;
}

/** Returns the row for server `id` in a STATUS response. */
export function rowOf(status, id) {
  return status.servers.find(row => row.server_id === id);
}

/**
 * Returns the STATUS response that the page should trust most. That is the response of the primary with the highest
 * term, or else of a server that knows a primary, or else of any server. Stale responses are considered only if there
 * is no fresh response.
 */
export function bestView(model, now) {
  const responses = Object.entries(model.responses);
  const fresh = responses.filter(([, response]) => isFresh(response, now));
  const rank = ([id, { time, status }]) => [status.primary === id ? 2 : status.primary ? 1 : 0, status.term, time];
  return (
    (fresh.length > 0 ? fresh : responses).reduce(
      (best, response) => (best && compare(rank(best), rank(response)) >= 0 ? best : response),
      null,
    )?.[1] ?? null
  );
}

function compare(left, right) {
  const place = left.findIndex((value, i) => value !== right[i]);
  return place < 0 ? 0 : left[place] - right[place];
}

/**
 * Returns the role that a server reports for itself. If the server does not respond, its role is taken from the
 * response that `bestView` selects.
 */
export function roleOf(model, id, now) {
  const response = model.responses[id];
  if (isFresh(response, now)) {
    return rowOf(response.status, id)?.role ?? 'BACKUP';
  }
  const view = bestView(model, now);
  const row = view && isFresh(view, now) && rowOf(view.status, id);
  return row?.up ? row.role : SILENT;
}

/** Adds the current roles and the commit index to the history. */
export function record(model, now) {
  model.since ??= now;
  const view = bestView(model, now);
  for (const row of view?.status.servers ?? []) {
    const lane = (model.lanes[row.server_id] ??= []);
    if (lane.length === 0 && row.up && row.up_since) {
      // The page has no earlier observations, so assume that the server has been a backup since it started. `laneParts`
      // later overlays the periods in which it was primary.
      lane.push({ from: Math.min(now, upSince(model, row)), to: now, role: 'BACKUP' });
    }
    addRole(lane, roleOf(model, row.server_id, now), now);
    dropWhile(lane, part => part.to < now - HISTORY_MS);
  }
  const primary = view?.status.primary;
  const response = isFresh(model.responses[primary], now) ? model.responses[primary] : null;
  addCommit(model.commits, response ? response.time : now, response ? rowOf(response.status, primary).commit_index : 0);
  dropWhile(model.commits, point => point.time < now - HISTORY_MS - COMMIT_STEP_MS);
}

function addRole(lane, role, now) {
  const last = lane.at(-1);
  if (last) {
    last.to = now;
  }
  if (last?.role !== role) {
    lane.push({ from: now, to: now, role });
  }
}

/** @param index the commit index, or 0 if there is no primary */
function addCommit(commits, time, index) {
  const last = commits.at(-1);
  if (last ? time - last.time >= COMMIT_STEP_MS : index > 0) {
    commits.push({ time, index: Math.max(index, last?.index ?? 0) });
  }
}

function dropWhile(list, isOld) {
  const kept = list.findIndex(item => !isOld(item));
  list.splice(0, kept < 0 ? list.length : kept);
}

/**
 * Returns the writes per second in `count` equal intervals between `from` and `to`, with null where there is no data.
 * The rate is assumed to be constant between two samples, and zero during the `gaps` without a primary.
 */
export function writeRates(commits, gaps, from, to, count) {
  const width = (to - from) / count;
  const at = indexReader(withGaps(commits, gaps));
  return Array.from({ length: count }, (_, i) => {
    const begin = at(from + i * width);
    const end = at(from + (i + 1) * width);
    return begin === null || end === null ? null : ((end - begin) * 1_000) / width;
  });
}

/**
 * Returns the commit index samples, with extra points for the periods without a primary (`gaps`). If such a period lies
 * between two samples, one point is added at its start and one at its end. Both points have the same commit index, so
 * that the chart shows no writes during the period.
 */
function withGaps(commits, gaps) {
  return commits.flatMap((point, i) => {
    const next = commits[i + 1];
    const gap = next && gaps.find(({ from, to }) => to !== null && from >= point.time && to <= next.time);
    if (!gap) {
      return [point];
    }
    const rest = next.time - point.time - (gap.to - gap.from);
    const index = point.index + (rest > 0 ? ((next.index - point.index) * (gap.from - point.time)) / rest : 0);
    return [point, { time: gap.from, index }, { time: gap.to, index }];
  });
}

/**
 * Returns a function that estimates the commit index at a given time, by interpolating between the samples. Successive
 * calls to that function must pass ascending times.
 */
function indexReader(commits) {
  let i = 0;
  return time => {
    while (i < commits.length - 1 && commits[i + 1].time <= time) {
      i++;
    }
    const [before, after] = [commits[i], commits[i + 1]];
    if (!before || time < before.time || (!after && time > before.time)) {
      return null;
    }
    return after
      ? before.index + ((after.index - before.index) * (time - before.time)) / (after.time - before.time)
      : before.index;
  };
}

/**
 * Returns the tail of each server's log as `count` boxes: { last, step, logs: [{ id, last, boxes }] }. A box covers
 * `step` entries, and is 'final' (committed), 'stored' (not yet committed) or '' (missing).
 *
 * The servers are polled at slightly different times, so even healthy servers report different log lengths. `step` is
 * made large enough to hide those differences.
 */
export function lastEntries(model, now, count) {
  const view = bestView(model, now);
  const logs = view.status.servers.map(row => {
    const own = model.responses[row.server_id] && rowOf(model.responses[row.server_id].status, row.server_id);
    const last = Math.max(row.last_index, own?.last_index ?? 0);
    return {
      id: row.server_id,
      up: row.up,
      last,
      final: Math.min(last, Math.max(row.commit_index, own?.commit_index ?? 0)),
    };
  });
  const last = Math.max(...logs.map(log => log.last));
  const spread = last - Math.min(last, ...logs.filter(log => log.up).map(log => log.final));
  const step = spread < 3 ? 1 : 10 ** Math.ceil(Math.log10(spread));
  const end = Math.max(count, Math.ceil(last / step));
  const boxes = log =>
    Array.from({ length: count }, (_, i) => {
      const first = (end - count + i) * step + 1;
      return first <= log.final ? 'final' : first <= log.last ? 'stored' : '';
    });
  return { last, step, logs: logs.map(log => ({ id: log.id, last: log.last, boxes: boxes(log) })) };
}

/** Rounds up to the next of 1, 2, 5, 10, 20, 50 … */
export function niceMaximum(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].map(factor => factor * power).find(step => step >= value);
}
