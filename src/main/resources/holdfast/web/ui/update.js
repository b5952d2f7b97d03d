// Offers to reload after an upgrade of the servers.

import { html, useEffect, useState } from '/lib/preact.js';
import { watchVersion } from '../core/updates.js';

const [, OWN_VERSION] = /\/assets\/([^/]+)\//.exec(import.meta.url);

const seen = new Set();
let isOffered = false;
/** @type {(isOffered: boolean) => void} */
let render = () => {};

function setOffered(value) {
  isOffered = value;
  render(value);
}

/** Schedules a version check soon, because a server may have restarted. */
export const checkVersionSoon = watchVersion(window, OWN_VERSION, async version => {
  if (seen.has(version)) return;
  seen.add(version);
  setOffered(true);
  // Install the new service worker now, so that it downloads the new files in the background.
  const registration = await navigator.serviceWorker?.getRegistration().catch(() => null);
  registration?.update().catch(() => {});
});

document.addEventListener('visibilitychange', () => document.visibilityState === 'visible' && checkVersionSoon());

export function UpdateOffer() {
  const [isShown, setShown] = useState(false);
  useEffect(() => {
    render = setShown;
    setShown(isOffered);
  }, []);
  if (!isShown) return null;
  return html`
    <aside class="update" aria-label="Update">
      <p role="status">New version available</p>
      <button type="button" class="link-button" onClick=${() => location.reload()}>Reload</button>
      <button type="button" class="link-button" onClick=${() => setOffered(false)}>Later</button>
    </aside>`;
}
