// Offers to reload after an upgrade of the servers.

import { html, useEffect, useState } from '/lib/preact.js';
import { watchVersion } from '../core/updates.js';
import { client } from './client.js';
import { IconButton } from './parts.js';

const [, OWN_VERSION] = /\/assets\/([^/]+)\//.exec(import.meta.url);

const seen = new Set();
let isOffered = false;
/** @type {(isOffered: boolean) => void} */
let render = () => {};

function setOffered(value) {
  isOffered = value;
  render(value);
}

const checkSoon = watchVersion(window, OWN_VERSION, async version => {
  if (seen.has(version)) return;
  seen.add(version);
  setOffered(true);
  // The new worker downloads the files in the background.
  const registration = await navigator.serviceWorker?.getRegistration().catch(() => null);
  registration?.update().catch(() => {});
});

// A rolling upgrade ends every connection at least once.
let known = client.state.connection;
client.subscribe(() => {
  const { connection } = client.state;
  if (known.server && connection.since !== known.since) checkSoon();
  known = connection;
});
document.addEventListener('visibilitychange', () => document.visibilityState === 'visible' && checkSoon());

export function UpdateOffer() {
  const [isShown, setShown] = useState(false);
  useEffect(() => {
    render = setShown;
    setShown(isOffered);
  }, []);
  if (!isShown) return null;
  return html`
    <aside class="announcement update" aria-label="Update">
      <p role="status">New version available</p>
      <button type="button" class="link-button" onClick=${() => location.reload()}>Reload</button>
      <${IconButton} icon="close" label="Dismiss" size=${16} onClick=${() => setOffered(false)} />
    </aside>`;
}
