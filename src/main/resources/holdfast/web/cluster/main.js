// Entry point of /cluster: polls the servers and renders their status.

import { html, render } from '/lib/preact.js';
import { deviceStorage } from '../core/storage.js';
import { applyTheme } from '../ui/theme.js';
import { checkVersionSoon, UpdateOffer } from '../ui/update.js';
import { emptyModel, record } from './model.js';
import { pollServers } from './poll.js';
import { ClusterView } from './view.js';

const RENDER_INTERVAL_MS = 250;
const VERSION_CHECK_MS = 30_000;

const model = emptyModel();

function poll() {
  pollServers(model, {
    fetch: (address, options) => fetch(address, options),
    WebSocket,
    storage: deviceStorage,
    location,
    setTimeout: (run, ms) => setTimeout(run, ms),
    now: () => Date.now(),
  });
}

function draw() {
  const now = Date.now();
  record(model, now);
  render(html`<${UpdateOffer} /><${ClusterView} model=${model} now=${now} />`, document.getElementById('app'));
}

pageLoader.start(() => {
  poll();
  applyTheme();
  setInterval(draw, RENDER_INTERVAL_MS);
  setInterval(checkVersionSoon, VERSION_CHECK_MS);
  draw();
});
