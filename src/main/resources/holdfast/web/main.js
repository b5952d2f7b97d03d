// Starts the chat page.

import { html, render } from '/lib/preact.js';
import { App, Chat } from './ui/app.js';
import { loadDeferredViews } from './ui/deferred.js';
import { watchTyping } from './ui/interruptions.js';
import { registerWorker } from './ui/service-worker.js';
import { finishSso } from './ui/sso.js';
import { applyTheme } from './ui/theme.js';
import { askTicket } from './ui/ticket.js';
import { followKeyboard, ignoreImeKeys, trackInput } from './ui/viewport.js';

/** Stops the browser from navigating to a dropped file or link. */
function preventDropNavigation(event) {
  const { types } = event.dataTransfer ?? event.clipboardData;
  const isFile = types.includes('Files') && !types.includes('text/plain');
  const isText = event.type === 'paste' || event.target.matches?.('textarea, input');
  if (isFile || !isText) event.preventDefault();
}

pageLoader.start(() => {
  ['dragover', 'drop', 'paste'].forEach(type => addEventListener(type, preventDropNavigation));
  applyTheme();
  followKeyboard();
  ignoreImeKeys();
  trackInput();
  watchTyping();
  addEventListener('hashchange', askTicket);
  askTicket();
  finishSso();
  render(html`<${App} />`, document.getElementById('app'));
  registerWorker(loadDeferredViews(Chat));
});
