// Shared parts of the panels beside a conversation.

import { html, useEffect, useState } from '/lib/preact.js';
import { client } from './client.js';
import { togglePanel } from './address.js';
import { IconButton } from './parts.js';

export function Panel({ name, panel, heading, children }) {
  const close = () => togglePanel(name, panel, panel);
  const onKeyDown = event => event.key === 'Escape' && !event.defaultPrevented && close();
  return html`
    <aside class="panel" aria-labelledby="panel-heading" onKeyDown=${onKeyDown}>
      <header class="panel-head"><h2 id="panel-heading">${heading}</h2><${IconButton} icon="close" label="Close"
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
