// The demo page: the cluster view, with buttons that inject faults.

import { html, render } from '/lib/preact.js';
import { addElections, bestView, emptyModel, HISTORY_MS, isFresh, record } from '/cluster/model.js';
import { ClusterView, currentTerms, Times } from '/cluster/view.js';
import { formatDuration } from '/cluster/words.js';
import { BACK, nextStep } from '/lesson.js';
import { lastFailover } from '/failover.js';
import { Replay } from '/replay.js';

const POLL_INTERVAL_MS = 200;

/**
 * Consecutive polls overlap by this much: each one asks for the writes since slightly before the newest write already
 * received. Without the overlap, a write that the server lists late would be missed.
 */
const OVERLAP_MS = 200;

/** The response time statistics cover this period. */
const RECENT_MS = 10_000;

const key = location.hash.slice(1);
const model = emptyModel();
let state = null; // the last response
let writes = []; // per write: [when it was acknowledged, how long it took], in ms
let replay = 0; // 0 if no replay is shown; incremented to start or restart a replay
let wasReplayed = false;
let failure = '';

async function request(path, method = 'GET') {
  const response = await fetch(path, { method, headers: { 'X-Key': key } });
  if (!response.ok) {
    throw new Error(await response.text());
  }
  return response;
}

async function update() {
  try {
    const since = Math.max(0, (writes.at(-1)?.[0] ?? 0) - OVERLAP_MS);
    state = await (await request(`/state?since=${since}`)).json();
    for (const [id, { time, reply }] of Object.entries(state.status)) {
      model.responses[id] = { time, status: reply };
    }
    for (const [id, { reply }] of Object.entries(state.elections)) {
      addElections(model, id, reply.elections, 0);
    }
    const newest = state.writes.sort(([left], [right]) => left - right);
    writes = [
      ...writes.filter(([time]) => time <= since && time > state.now - HISTORY_MS),
      ...newest.filter(([time]) => time > since),
    ];
    record(model, state.now);
    failure = '';
  } catch (error) {
    failure =
      error instanceof TypeError ? 'The demonstration has ended. Start it again in the terminal.' : error.message;
  }
  draw();
  setTimeout(update, POLL_INTERVAL_MS);
}

async function act(server, action) {
  endReplay();
  try {
    await request(`/servers/${server}/${action}`, 'POST');
  } catch (error) {
    failure = error.message;
    draw();
  }
}

function startReplay() {
  replay++;
  wasReplayed = true;
  draw();
}

function endReplay() {
  replay = 0;
  draw();
}

/** Returns the acknowledged messages per second in `count` equal intervals. */
function acknowledgedRates(from, to, count) {
  const counts = new Array(count).fill(0);
  for (const [time] of writes) {
    if (time >= from && time < to) {
      counts[Math.floor(((time - from) / (to - from)) * count)]++;
    }
  }
  const begin = writes[0]?.[0] ?? to;
  const width = (to - from) / count;
  // The last interval is still incomplete.
  return counts.map((value, i) => (from + i * width < begin || i === count - 1 ? null : (value * 1_000) / width));
}

function Counter() {
  const recent = writes
    .filter(([time]) => time > state.now - RECENT_MS)
    .map(([, took]) => took)
    .sort((left, right) => left - right);
  return html`
    <section class="counter" aria-label="Messages">
      <p><b class="number">${state.acknowledged.toLocaleString('en')}</b> acknowledged</p>
      <p class=${state.lost > 0 ? 'lost' : 'kept'}><b class="number">${state.lost.toLocaleString('en')}</b> lost</p>
      <p class="remark">Four users write continuously. Each acknowledged message is read back from the cluster, and all are read again after an election: ${state.checked.toLocaleString('en')} so far.
        ${recent.length > 0 && ` In the last 10 s they waited ${formatDuration(recent[Math.floor(recent.length / 2)])} for a response (median), ${formatDuration(recent.at(-1))} at most.`}</p>
    </section>`;
}

function Lesson({ terms, now }) {
  const view = bestView(model, now);
  const last = lastFailover(terms, state.actions);
  const chat = view?.status.servers.find(row => row.web && state.conditions[row.server_id] === 'RUNNING')?.web;
  const step = nextStep({
    conditions: state.conditions,
    actions: state.actions,
    primary: view && isFresh(view, now) ? view.status.primary : null,
    gap: last && formatDuration(last.gap.ms),
    wasReplayed,
  });
  return html`
    <section class="lesson" aria-labelledby="lesson">
      <h2 id="lesson">Try this</h2>
      <p>${step?.text ?? 'Watch …'}</p>
      <div class="next">
        ${step?.label && html`
          <button type="button" class="button primary" onClick=${() => (step.action === 'replay' ? startReplay() : act(step.server, step.action))}>${step.label}</button>`}
        ${chat && html`<a href=${chat} target="_blank" rel="noopener">Open the chat and join in</a>`}
      </div>
    </section>`;
}

function Buttons({ id }) {
  const condition = state.conditions[id];
  const button = (
    action,
    text,
    kind = '',
  ) => html`
    <button type="button" class=${`button ${kind}`} aria-label=${`${text} server ${id}`} onClick=${() => act(id, action)}>${text}</button>`;
  return html`
    <span class="buttons">
      ${condition === 'RUNNING'
        ? [button('kill', 'Kill', 'danger'), button('pause', 'Pause'), button('cut', 'Cut off')]
        : [button('start', BACK[condition], 'primary'), condition !== 'DEAD' && button('kill', 'Kill', 'danger')]}
    </span>`;
}

function TimesOrReplay({ terms, ids }) {
  if (replay > 0) {
    return html`<${Replay} key=${replay} model=${model} terms=${terms} ids=${ids} actions=${state.actions} writes=${writes} onEnd=${endReplay} />`;
  }
  const action =
    lastFailover(terms, state.actions) &&
    html`<button type="button" class="button" onClick=${startReplay}>Slow motion</button>`;
  return html`<${Times} model=${model} now=${state.now} terms=${terms} ids=${ids} start=${60_000} rates=${acknowledgedRates} action=${action} />`;
}

function draw() {
  const now = state?.now;
  const extra = state && {
    header: html`<div class="demo-top"><${Lesson} terms=${currentTerms(model, now)} now=${now} /><${Counter} /></div>`,
    actions: id => html`<${Buttons} id=${id} />`,
    timeline: (terms, ids) => html`<${TimesOrReplay} terms=${terms} ids=${ids} />`,
  };
  render(
    html`
    ${failure && html`<p class="failure notice bad" role="alert">${failure}</p>`}
    ${state && html`<${ClusterView} model=${model} now=${now} extra=${extra} />`}`,
    document.getElementById('app'),
  );
}

update();
