// What the page knows of the cluster: the servers' last answers, and their roles and writes over ten minutes.
// Pure: no clock, network or document.

/** How far the time line reaches back. */
export const HISTORY_MS = 600_000;

/** An answer older than this counts as none. */
export const FRESH_MS = 1_500;

/** So many terms of a server are kept. */
const TERMS_MAX = 200;

/** The role of a server that does not answer. */
export const SILENT = 'SILENT';

/** Writes are kept in steps of this size, which is what a reader can see of them. */
const COMMIT_STEP_MS = 100;

export function emptyModel() {
  return {
    answers: {}, // server id → { time, status }, the last answer to STATUS
    told: {}, // server id → [the terms it has told of (ELECTIONS), in this page's time]
    offsets: {}, // server id → what to add to its clock to get this page's time
    lanes: {}, // server id → [{ from, to, role }], oldest first, without holes
    commits: [], // [{ time, index }], ascending in both
    since: null, // when this page began to watch
  };
}

/**
 * Takes in a server's answer to ELECTIONS. What it told before a restart stays.
 *
 * @param offset what to add to that server's times
 */
export function addTold(model, id, elections, offset) {
  const next = elections.map(election => ({
    ...election,
    time: election.time + offset,
    ...(election.ended !== undefined && { ended: election.ended + offset }),
  }));
  model.offsets[id] = offset;
  const first = next[0]?.term ?? Infinity;
  model.told[id] = [...(model.told[id] ?? []).filter(({ term }) => term < first), ...next].slice(-TERMS_MAX);
}

/** When the server of a STATUS row started, in this page's time. Undefined if the row does not say. */
export function upSince(model, row) {
  return row.up_since && row.up_since + (model.offsets[row.server_id] ?? 0);
}

export function isFresh(answer, now) {
  return Boolean(answer) && now - answer.time <= FRESH_MS;
}

/** The row of STATUS that a server has for itself or another. */
export function rowOf(status, id) {
  return status.servers.find(row => row.server_id === id);
}

/**
 * The best present answer to STATUS: that of the primary of the highest term, else of a server that knows one, else any.
 * Without a fresh answer, the last one of all.
 */
export function bestView(model, now) {
  const answers = Object.entries(model.answers);
  const fresh = answers.filter(([, answer]) => isFresh(answer, now));
  const rank = ([id, { time, status }]) => [status.primary === id ? 2 : status.primary ? 1 : 0, status.term, time];
  return (
    (fresh.length > 0 ? fresh : answers).reduce(
      (best, answer) => (best && compare(rank(best), rank(answer)) >= 0 ? best : answer),
      null,
    )?.[1] ?? null
  );
}

function compare(left, right) {
  const place = left.findIndex((value, i) => value !== right[i]);
  return place < 0 ? 0 : left[place] - right[place];
}

/** A server's role: its own word, or that of the best view if this page gets no answer from it. */
export function roleOf(model, id, now) {
  const answer = model.answers[id];
  if (isFresh(answer, now)) {
    return rowOf(answer.status, id)?.role ?? 'BACKUP';
  }
  const view = bestView(model, now);
  const row = view && isFresh(view, now) && rowOf(view.status, id);
  return row?.up ? row.role : SILENT;
}

/** Adds the present roles and the commit index to the history. */
export function record(model, now) {
  model.since ??= now;
  const view = bestView(model, now);
  for (const row of view?.status.servers ?? []) {
    const lane = (model.lanes[row.server_id] ??= []);
    if (lane.length === 0 && row.up && row.up_since) {
      // Until now it was primary, of which the terms know, or a backup.
      lane.push({ from: Math.min(now, upSince(model, row)), to: now, role: 'BACKUP' });
    }
    addRole(lane, roleOf(model, row.server_id, now), now);
    dropWhile(lane, part => part.to < now - HISTORY_MS);
  }
  const primary = view?.status.primary;
  const answer = isFresh(model.answers[primary], now) ? model.answers[primary] : null;
  addCommit(model.commits, answer ? answer.time : now, answer ? rowOf(answer.status, primary).commit_index : 0);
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

/** @param index 0: there is no primary, so nothing is committed */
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
 * Writes a second in `count` equal parts of the time from `from` to `to`: numbers, or null where nothing was watched.
 * Between two points of `commits` writes are taken to be even, but for the `gaps` without a primary, when there are none.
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

/** Adds a point at either end of each gap that lies between two points. */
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

/** Returns a function from a time to the commit index then. Its calls must ascend. */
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
 * The ends of all logs as `count` boxes each: { last, step, logs: [{ id, last, boxes }] }. A box is `step` entries, and
 * 'final', 'stored' or ''. Answers are as old as up to one question, so boxes are wide enough that servers that keep up
 * look alike, while those that lack entries fall behind.
 */
export function lastEntries(model, now, count) {
  const view = bestView(model, now);
  const logs = view.status.servers.map(row => {
    const own = model.answers[row.server_id] && rowOf(model.answers[row.server_id].status, row.server_id);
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

/** The next of 1, 2, 5, 10, 20, 50 … */
export function niceMaximum(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].map(factor => factor * power).find(step => step >= value);
}
