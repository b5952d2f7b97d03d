// Renders the cluster page from the model. The demo adds its own controls.

import { html, useState } from '/lib/preact.js';
import { bestView, candidateSince, isFresh, lastEntries, rowOf, roleOf, SILENT, upSince } from './model.js';
import { mergeTerms, termText } from './terms.js';
import { Timeline } from './timeline.js';
import { bytes, electionText, lag, opinions, ROLE_WORDS, healthSummary, formatDuration } from './words.js';

/** @type {[number, string][]} */
const SPANS = [
  [60_000, '1 minute'],
  [600_000, '10 minutes'],
];

/** Number of boxes drawn for the tail of each log. */
const BOXES = 30;

/** Number of elections listed initially. */
const ELECTIONS_SHOWN = 5;

/**
 * @param now the time to show
 * @param extra the demo's additions: { header, actions(id, role), timeline(terms, ids) }; its timeline is shown first
 */
export function ClusterView({ model, now, extra: { header = null, actions = null, timeline = null } = {} }) {
  const view = bestView(model, now);
  const terms = currentTerms(model, now);
  const last = terms.at(-1);
  const ids = view?.status.servers.map(row => row.server_id);
  return html`
    <main class="cluster">
      <${Summary} model=${model} now=${now} view=${view} last=${last} />
      ${header}
      ${view && html`
        ${timeline?.(terms, ids)}
        <${Servers} model=${model} now=${now} view=${view} terms=${terms} actions=${actions} />
        ${!timeline && html`<${Times} model=${model} now=${now} terms=${terms} ids=${ids} />`}
        <${Elections} terms=${terms} />
        <${Opinions} model=${model} now=${now} />
        <${Logs} model=${model} now=${now} />`}
    </main>`;
}

/** Returns the terms that the servers report. */
export function currentTerms(model, now) {
  return mergeTerms(
    model.reported,
    Object.keys(model.reported).filter(id => !isFresh(model.responses[id], now)),
  );
}

function Summary({ model, now, view, last }) {
  const { mood, text, more } = healthSummary(model, now, last?.end ?? null);
  const warning = view && isFresh(view, now) && view.status.warning;
  return html`
    <header class=${`summary ${mood}`}>
      <${Mood} mood=${mood} />
      <div role="status">
        <h1>${text}</h1>
        ${more && html`<p>${more}</p>`}
      </div>
      ${warning && warning.split('\n').map(line => html`<p class="notice warn">${line}</p>`)}
    </header>`;
}

/** A tick, an exclamation mark or a cross, so that the status does not depend on colour alone. */
function Mood({ mood }) {
  const shapes = { good: 'M9 16.5l5 5L23.5 11', warn: 'M16 8.5v9M16 23v.2', bad: 'M10.5 10.5l11 11M21.5 10.5l-11 11' };
  return html`
    <svg class="mood" width="44" height="44" viewBox="0 0 32 32" aria-hidden="true">
      <circle cx="16" cy="16" r="15" />
      <path d=${shapes[mood]} />
    </svg>`;
}

/**
 * The server table. On phones, cluster.css displays its rows as cards, which makes some browsers drop the table's
 * implicit ARIA roles. The roles are therefore set explicitly.
 */
function Servers({ model, now, view, terms, actions }) {
  return html`
    <section aria-labelledby="servers">
      <h2 id="servers">Servers</h2>
      <div class="rows">
        <table role="table">
          <thead role="rowgroup">
            <tr role="row"><th scope="col" role="columnheader">Server</th><th scope="col" role="columnheader">Role</th><th scope="col" role="columnheader">Term</th><th scope="col" role="columnheader">Since</th><th scope="col" role="columnheader">Lag</th>
              <th scope="col" role="columnheader">Clients</th><th scope="col" role="columnheader">Disk</th><th scope="col" role="columnheader">Version</th>${actions && html`<th scope="col" role="columnheader">Try it</th>`}</tr>
          </thead>
          <tbody role="rowgroup">
            ${view.status.servers.map((row) => html`<${Server} key=${row.server_id} row=${row} hasPrimary=${Boolean(view.status.primary)} model=${model} now=${now}
              terms=${terms} actions=${actions} />`)}
          </tbody>
        </table>
      </div>
    </section>`;
}

function Server({ row, hasPrimary, model, now, terms, actions }) {
  const id = row.server_id;
  const role = roleOf(model, id, now);
  const response = model.responses[id];
  // The server's own report is more recent than the primary's view of it.
  const own = (isFresh(response, now) && rowOf(response.status, id)) || row;
  const tenure = terms.findLast(term => term.primary === id && term.end === null);
  const begin = role === 'PRIMARY' && tenure ? tenure.begin : upSince(model, own);
  const since = role === 'CANDIDATE' ? candidateSince(model, id) : begin;
  const isUp = role !== SILENT;
  return html`
    <tr role="row" class=${role.toLowerCase()}>
      <th scope="row" role="rowheader"><b>${id}</b> <span class="address">${row.host}:${row.client_port}</span></th>
      <td role="cell" data-label="Role"><span class="role">${ROLE_WORDS[role]}</span>${!row.voter && ' (learner)'}${isUp && row.why && html`<small>${row.why}</small>`}</td>
      <td role="cell" data-label="Term">${isUp ? termText(own.term) : '–'}</td>
      <td role="cell" data-label="Since">${isUp && since ? formatDuration(now - since) : '–'}</td>
      <td role="cell" data-label="Lag">${isUp && hasPrimary ? lag({ ...own, up: true }) : '–'}</td>
      <td role="cell" data-label="Clients">${isUp ? own.clients : '–'}</td>
      <td role="cell" data-label="Disk">${own.disk_used === undefined ? '–' : html`${bytes(own.disk_used)} <small>${bytes(own.disk_free)} free</small>`}</td>
      <td role="cell" data-label="Version">${own.version || '–'}</td>
      ${actions && html`<td role="cell" data-label="Try it">${actions(id, role)}</td>`}
    </tr>`;
}

/**
 * @param start the initial length of the timeline, in ms
 * @param rates as for `Timeline`, but called with (from, to, count)
 */
export function Times({ model, now, terms, ids, start = SPANS[1][0], rates = null, action = null }) {
  const [length, setLength] = useState(start);
  return html`
    <section aria-labelledby="times">
      <div class="title">
        <h2 id="times">Timeline</h2>
        ${action}
        <div class="lengths" role="group" aria-label="Length">
          ${SPANS.map(([ms, name]) => html`<button key=${ms} type="button" aria-pressed=${ms === length} onClick=${() => setLength(ms)}>${name}</button>`)}
        </div>
      </div>
      <${Timeline} model=${model} terms=${terms} ids=${ids} from=${now - length} to=${now}
        rates=${rates && ((count) => rates(now - length, now, count))} />
      <${Legend} />
    </section>`;
}

export function Legend() {
  return html`
    <ul class="legend">
      ${['PRIMARY', 'BACKUP', 'CANDIDATE', SILENT].map((role) => html`<li key=${role} class=${role.toLowerCase()}><i></i>${ROLE_WORDS[role]}</li>`)}
      <li class="gap"><i></i>No primary</li>
    </ul>`;
}

function Elections({ terms }) {
  const [all, setAll] = useState(false);
  const newest = terms.map((term, i) => ({ ...term, text: electionText(term, terms[i - 1]) })).reverse();
  const shown = all ? newest : newest.slice(0, ELECTIONS_SHOWN);
  return html`
    <section aria-labelledby="elections">
      <h2 id="elections">Elections</h2>
      <ol class="elections">
        ${shown.map((term) => html`
          <li key=${term.term}>
            <time datetime=${new Date(term.begin).toISOString()}>${new Date(term.begin).toLocaleTimeString('en-GB')}</time>
            <span><b>Term ${termText(term.term)}.</b> ${term.text}</span>
          </li>`)}
      </ol>
      ${newest.length > shown.length && html`<button type="button" class="button quiet" onClick=${() => setAll(true)}>Show all ${newest.length}</button>`}
    </section>`;
}

function Opinions({ model, now }) {
  const { text, agree, opinions: all } = opinions(model, now);
  return html`
    <section aria-labelledby="opinions">
      <h2 id="opinions">What each server says</h2>
      <p class=${agree ? 'remark' : 'notice warn'}>${text}</p>
      <ul class="opinions">
        ${all.map(({ id, text: report, isOdd }) => html`<li key=${id} class=${isOdd ? 'odd' : ''}><b>Server ${id}</b><span>${report}</span></li>`)}
      </ul>
    </section>`;
}

function Logs({ model, now }) {
  const { last, step, logs } = lastEntries(model, now, BOXES);
  const size = step === 1 ? 'Each box is one entry' : `Each box is ${step} entries`;
  return html`
    <section aria-labelledby="logs">
      <h2 id="logs">Logs</h2>
      <p class="remark">${size}; the newest entry is ${last.toLocaleString('en')}. Pale: stored on that server. Dark: stored on a majority, and therefore committed.</p>
      <ul class="logs">
        ${logs.map((log) => html`
          <li key=${log.id}>
            <b>${log.id}</b>
            <span class="entries" aria-hidden="true">${log.boxes.map((state, i) => html`<i key=${i} class=${state}></i>`)}</span>
            <span class="number">${log.last.toLocaleString('en')}</span>
          </li>`)}
      </ul>
    </section>`;
}
