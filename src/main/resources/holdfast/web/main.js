// Starts the chat page.

import { html, render } from '/lib/preact.js';
import { App } from './ui/app.js';
import { applyTheme } from './ui/theme.js';
import { askTicket } from './ui/ticket.js';
import { followKeyboard } from './ui/viewport.js';

const WORKER_AGAIN_MS = 30_000;

const identity = { createScriptURL: address => address };
const workerPolicy = globalThis.trustedTypes?.createPolicy('worker', identity) ?? identity;

/**
 * The service worker opens the page when its server is gone. It needs HTTPS or this machine. It is tried again when it could
 * not load all files.
 */
async function registerWorker() {
  try {
    const registration = await navigator.serviceWorker?.register(workerPolicy.createScriptURL('/worker.js'));
    const worker = registration?.installing;
    worker?.addEventListener('statechange', () => {
      if (worker.state === 'redundant' && !registration.active) setTimeout(registerWorker, WORKER_AGAIN_MS);
    });
  } catch {
    // The page works without.
  }
}

/** A browser leaves the page for what is dropped on it. */
function stayOnPage(event) {
  const { types } = event.dataTransfer ?? event.clipboardData;
  const isFile = types.includes('Files') && !types.includes('text/plain');
  const isText = event.type === 'paste' || event.target.matches?.('textarea, input');
  if (isFile || !isText) event.preventDefault();
}

['dragover', 'drop', 'paste'].forEach(type => addEventListener(type, stayOnPage));
applyTheme();
followKeyboard();
addEventListener('hashchange', askTicket);
askTicket();
const app = document.getElementById('app');
app.replaceChildren();
render(html`<${App} />`, app);
registerWorker();
