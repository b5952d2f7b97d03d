// Pure functions that produce the text of the cluster page.

import { bestView, isFresh, SILENT } from './model.js';
import { termText } from './terms.js';

const NUMBERS = ['No', 'One', 'Two', 'Three', 'Four', 'Five', 'Six'];

/** An election normally takes less than this. A longer period without a primary is shown as an outage. */
const ELECTION_MS = 3_000;

export const ROLE_WORDS = {
  PRIMARY: 'Primary',
  BACKUP: 'Backup',
  CANDIDATE: 'Candidate',
  [SILENT]: 'Not responding',
};

/** Formats a duration: "84 ms", "3.2 s", "4 min", "5 h", "6 days". */
export function formatDuration(ms) {
  if (ms < 1_000) {
    return `${Math.max(0, Math.round(ms))} ms`;
  }
  if (ms < 60_000) {
    return `${ms < 10_000 ? (ms / 1_000).toFixed(1) : Math.round(ms / 1_000)} s`;
  }
  const minutes = Math.floor(ms / 60_000);
  return minutes < 120
    ? `${minutes} min`
    : minutes < 2_880
      ? `${Math.floor(minutes / 60)} h`
      : `${Math.floor(minutes / 1_440)} days`;
}

/** Formats a size: "12 MB". */
export function bytes(count) {
  const units = ['B', 'KB', 'MB', 'GB', 'TB', 'PB'];
  const step = Math.min(units.length - 1, count < 1 ? 0 : Math.floor(Math.log10(count) / 3));
  const value = count / 1_000 ** step;
  return `${value < 10 && step > 0 ? value.toFixed(1) : Math.round(value)} ${units[step]}`;
}

/** Formats a list: "1, 2 and 5". */
export function list(items) {
  return items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} and ${items.at(-1)}`;
}

const servers = ids => `${ids.length === 1 ? 'server' : 'servers'} ${list(ids)}`;

const capital = text => text.charAt(0).toUpperCase() + text.slice(1);

const fullStop = text => (/[.!?]$/.test(text) ? text : `${text}.`);

/**
 * Summarizes the cluster's health and what to do: { mood: 'good' | 'warn' | 'bad', text, more }.
 *
 * @param lostSince when the last primary was lost, or null if there is a primary
 */
export function healthSummary(model, now, lostSince) {
  const view = bestView(model, now);
  if (!view) {
    return { mood: 'warn', text: 'Looking for the servers …', more: '' };
  }
  if (!isFresh(view, now)) {
    return {
      mood: 'bad',
      text: 'No server is responding.',
      more: `The last response came ${formatDuration(now - view.time)} ago. This page keeps polling all servers.`,
    };
  }
  const { status } = view;
  if (!status.primary) {
    return now - (lostSince ?? now) < ELECTION_MS
      ? {
          mood: 'warn',
          text: 'The servers are electing a primary.',
          more: 'New messages wait until then. None are lost.',
        }
      : {
          mood: 'bad',
          text: 'Nobody can write now.',
          more: capital(fullStop(status.why ?? 'the servers have no primary')),
        };
  }
  if (status.solo) {
    return {
      mood: 'bad',
      text: `Server ${status.primary} is running alone.`,
      more: 'Everybody can write, but new messages are stored on only one disk. Start the other servers.',
    };
  }
  const away = status.servers.filter(row => !row.up).map(row => row.server_id);
  const may = status.failures_tolerated;
  const text = `Everybody can write. ${NUMBERS[may] ?? may} ${may === 1 ? 'more server' : 'more servers'} may fail.`;
  const more = away.length === 0 ? '' : `Bring ${servers(away)} back to tolerate more failures.`;
  return { mood: may > 0 ? 'good' : status.servers.length > 1 ? 'warn' : 'good', text, more };
}

/** Describes which primary each server reports: { text, agree, opinions: [{ id, text, isOdd }] }. */
export function opinions(model, now) {
  const view = bestView(model, now);
  const ids = view?.status.servers.map(row => row.server_id) ?? [];
  const believed = id => {
    const response = model.responses[id];
    return isFresh(response, now) ? `${response.status.primary ?? ''}/${response.status.term}` : null;
  };
  const common = view && isFresh(view, now) ? `${view.status.primary ?? ''}/${view.status.term}` : null;
  const all = ids.map(id => ({ id, text: opinion(model.responses[id], now), isOdd: believed(id) !== common }));
  const responding = all.filter(({ id }) => believed(id) !== null);
  const silent = all.filter(({ id }) => believed(id) === null).map(({ id }) => id);
  const odd = responding.filter(({ isOdd }) => isOdd).map(({ id }) => id);
  const agree = odd.length === 0;
  const about = view?.status.primary ? `that server ${view.status.primary} is primary` : 'that there is no primary';
  const parts = [
    responding.length === 0
      ? 'No server is responding.'
      : !agree
        ? `${capital(servers(odd))} ${odd.length === 1 ? 'disagrees' : 'disagree'}.`
        : responding.length === 1
          ? `Server ${responding[0].id} says ${about}.`
          : `${silent.length === 0 ? 'All' : 'The'} ${responding.length} ${silent.length === 0 ? 'servers' : 'responding servers'} agree ${about}.`,
    silent.length > 0 && responding.length > 0
      ? `${capital(servers(silent))} ${silent.length === 1 ? 'is' : 'are'} not responding.`
      : '',
  ];
  return { text: parts.filter(Boolean).join(' '), agree, opinions: all };
}

function opinion(response, now) {
  if (!isFresh(response, now)) {
    return response ? `No response for ${formatDuration(now - response.time)}` : 'No response yet';
  }
  const { primary, term, why } = response.status;
  return primary ? `Server ${primary} is primary in term ${termText(term)}` : capital(why ?? 'there is no primary');
}

/** Formats a server's replication lag. */
export function lag(row) {
  return !row.up ? '–' : row.lag_ms < 1_000 ? 'up to date' : `${formatDuration(row.lag_ms)} behind`;
}

/** Describes an election. `before` is the previous term, if known. */
export function electionText(term, before) {
  const votes = term.votes.length > 0 ? ` Votes: ${list(term.votes)}.` : '';
  const gap = term.gap === null ? '' : ` ${capital(formatDuration(term.gap))} without a primary.`;
  if (!before) {
    return `Server ${term.primary} is primary.${votes}${gap}`;
  }
  const why = before.why ? `: ${before.why}` : '';
  return before.primary === term.primary
    ? `Server ${term.primary} was re-elected${why}.${votes}${gap}`
    : `Server ${term.primary} took over from server ${before.primary}${why}.${votes}${gap}`;
}

/** Returns the screen reader's description of the timeline. */
export function timelineText(terms, from, to) {
  const within = terms.filter(term => term.begin >= from && term.begin <= to && term.gap !== null);
  const last = terms.at(-1);
  const now = last && last.end === null ? ` Server ${last.primary} is primary now.` : '';
  return `${within.length === 0 ? 'No' : within.length} ${within.length === 1 ? 'election' : 'elections'} in ${formatDuration(to - from)}.${now}`;
}
