// Shared parts of the panels beside a conversation.

import { html, useEffect, useRef, useState } from '/lib/preact.js';
import { client, errorMessage } from './client.js';
import { togglePanel } from './address.js';
import { PanelAlerts } from './back.js';
import { leaveOverlayEntry, toast } from './layers.js';
import { IconButton } from './parts.js';

export function Panel({ name, panel, heading, children }) {
  const close = () => leaveOverlayEntry(() => togglePanel(name, panel, panel));
  const onKeyDown = event => event.key === 'Escape' && !event.defaultPrevented && close();
  return html`
    <aside class="panel" aria-labelledby="panel-heading" onKeyDown=${onKeyDown}>
      <header class="panel-head"><${PanelAlerts} name=${name} /><h2 id="panel-heading">${heading}</h2><${IconButton} icon="close" label="Close"
        onClick=${close} /></header>
      <div class="panel-inside">${children}</div>
    </aside>`;
}

/** Sends a read request, and repeats it when `changes` changes. Returns [payload or null, error or null, reload]. */
export function useRequest(type, payload, changes = null) {
  const [round, setRound] = useState(0);
  const [response, setResponse] = useState([null, null]);
  useEffect(() => {
    let current = true;
    client.request(type, payload).then(
      found => current && setResponse([found, null]),
      error => current && setResponse([null, error]),
    );
    return () => {
      current = false;
    };
  }, [type, JSON.stringify(payload), changes, round]);
  return [...response, () => setRound(count => count + 1)];
}

/**
 * Loads a list page by page. `after(page)` returns the request fields for the next page, or a falsy value at the end.
 * Returns the items (null until loaded), an element for the end of the list, and a reload function. A change of
 * `changes` reloads the list too.
 */
export function usePages(type, payload, field, after, changes = null) {
  const [pages, setPages] = useState([]);
  const [error, setError] = useState(null);
  const [round, setRound] = useState(0);
  useEffect(() => {
    let isCurrent = true;
    setError(null);
    client.request(type, payload).then(
      page => isCurrent && setPages([page]),
      failure => isCurrent && setError(failure),
    );
    return () => (isCurrent = false);
  }, [JSON.stringify(payload), changes, round]);
  const next = pages.length > 0 && after(pages.at(-1));
  const loadMore = async () => {
    const page = await client.request(type, { ...payload, ...next });
    setPages(now => (now === pages ? [...pages, page] : now));
  };
  return {
    items: pages.length > 0 ? pages.flatMap(page => page[field]) : null,
    end: error
      ? html`<p class="notice bad" role="alert">${errorMessage(error)}</p>`
      : next &&
        html`<button type="button" class="button" onClick=${() => loadMore().catch(failure => toast(errorMessage(failure)))}>Show more</button>`,
    reload: () => setRound(count => count + 1),
  };
}

/** Returns a form's submit handler, which calls `run(form)` one at a time. */
export function useSubmit(run) {
  const runAlone = useOneAtATime(run);
  return event => {
    event.preventDefault();
    runAlone(event.target);
  };
}

/** Returns a function that calls `run`, unless an earlier call has not ended yet. */
export function useOneAtATime(run) {
  const isRunning = useRef(false);
  return async (...parameters) => {
    if (isRunning.current) return;
    isRunning.current = true;
    await run(...parameters).finally(() => (isRunning.current = false));
  };
}
