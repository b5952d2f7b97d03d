// Settings: a single-use link that signs in another device.

import { html, useEffect, useState } from '/lib/preact.js';
import { client, useChat } from './client.js';
import { ignoreRepeatedClicks } from './confirm.js';
import { keepInView } from './in-view.js';
import { isLocalOnly, ticketLink } from './links.js';
import { focusOnMount, toast } from './layers.js';
import { attempt } from './message.js';
import { useSubmit } from './panel.js';
import { showUnconfirmed } from './sso.js';

const VALID_MS = 60_000; // Must match the servers' ticket lifetime.
const QUIET = 4; // Width of the blank border that scanners need around a QR code, in modules.

export function Phone({ children }) {
  const isSso = useChat(state => state.isSso);
  // Null until the user asks for a link. A visible password field keeps the settings open at a click beside them.
  const [password, setPassword] = useState(null);
  const isAsking = password !== null;
  const [link, setLink] = useState(null);
  useEffect(() => {
    if (!link) return;
    const timer = setTimeout(() => setLink(null), VALID_MS);
    return () => clearTimeout(timer);
  }, [link]);
  const create = useSubmit(async () => {
    if (!isSso && !isAsking) {
      ignoreRepeatedClicks(); // The second click of a double click would take the focus from the field.
      return setPassword('');
    }
    await client.request('TICKET', isSso ? {} : { password }).then(({ ticket }) => {
      setPassword(null);
      setLink(ticketLink(ticket));
    }, showUnconfirmed);
  });
  const copy = () => attempt(navigator.clipboard.writeText(link).then(() => toast('Link copied.')));
  return html`
    <section>
      <h3>Use on your phone</h3>
      ${isLocalOnly() && html`<p class="hint">Other devices cannot use the address of this page, ${location.host}. To get an address that they can use,
        run “holdfast open” on the server, and open that address here too. Until then, the link only works in another browser on this
        machine.</p>`}
      ${!link ? html`<form class="form" onSubmit=${create}>
          ${children}
          ${isAsking && html`<div class="field"><label for="ticket-password">Your password</label><input id="ticket-password" class="input" type="password"
            autocomplete="current-password" required maxlength="256" value=${password} ref=${focusOnMount}
            onInput=${event => setPassword(event.target.value)} /></div>`}
          <div class="buttons"><button class="button">${isLocalOnly() ? 'Show a link' : 'Show a code'}</button>${isAsking && html`<button
            type="button" class="button quiet" onClick=${() => setPassword(null)}>Cancel</button>`}</div>
        </form>` : html`
        ${!isLocalOnly() && html`<${Code} text=${link} />`}
        <label class="field" ref=${keepInView}><span class="label">${isLocalOnly() ? 'Link' : 'Scan the code, or open this link'}</span>
          <span class="with-button"><input class="input" readonly value=${link} onFocus=${event => event.target.select()} /><button
            type="button" class="button" onClick=${copy}>Copy</button></span>
          <span class="hint">It signs in one device as you and expires in a minute. Do not share it.</span></label>`}
    </section>`;
}

/** Shows a link as a QR code, which the server encodes. Renders nothing if the request fails. */
function Code({ text }) {
  const [rows, setRows] = useState(null);
  useEffect(() => {
    client.request('QR_CODE', { text }).then(
      response => setRows(response.rows),
      () => setRows(null),
    );
  }, [text]);
  if (!rows) return null;
  const size = rows.length + 2 * QUIET;
  const path = rows
    .flatMap((row, y) => [...row].map((module, x) => (module === '1' ? `M${x + QUIET} ${y + QUIET}h1v1h-1z` : '')))
    .join('');
  return html`<svg class="qr" viewBox="0 0 ${size} ${size}" role="img" aria-label="QR code of the link below"><path d=${path} /></svg>`;
}
