// Shared parts of the administration sections.

import { html } from '/lib/preact.js';
import { toast } from '../layers.js';
import { attempt } from '../message.js';
import { keepInView } from '../in-view.js';

/** Shows a password or link that the servers do not store, with a button to copy it. */
export function Secret({ label, value, children }) {
  const copy = () => attempt(navigator.clipboard.writeText(value).then(() => toast('Copied.')));
  return html`
    <div class="field" role="status" ref=${keepInView}><label for="secret">${label}</label>
      <div class="with-button"><input id="secret" class="input" readonly value=${value}
        onFocus=${event => event.target.select()} /><button type="button" class="button" onClick=${copy}>Copy</button></div>
      <p class="hint">${children}</p>
    </div>`;
}
