// A room's webhooks, for its owners.

import { html, useState } from '/lib/preact.js';
import { client } from './client.js';
import { singleClick } from './confirm.js';
import { keepInView } from './in-view.js';
import { isLocalOnly, linkOrigin } from './links.js';
import { toast } from './layers.js';
import { attempt } from './message.js';
import { useOneAtATime, useRequest, useSubmit } from './panel.js';
import { relativeTime } from './time.js';

const SECRET_BYTES = 16;
const NAME_MAX = 24;
const PROBE_TIMEOUT_MS = 5_000;

const newSecret = () =>
  Array.from(crypto.getRandomValues(new Uint8Array(SECRET_BYTES)), byte => byte.toString(16).padStart(2, '0')).join('');

/**
 * Returns the origin for a webhook's URL: `web.url`, or else the page's own origin, or the connected server's if the
 * page's server is down. `isUnverified` is true if senders will be unable to verify the certificate, because the
 * cluster issued it itself or because the origin is an IP address.
 */
async function reachableOrigin() {
  const isIpAddress = origin => /^https:\/\/([\d.]+|\[.*\])(:\d+)?$/.test(origin);
  const { webUrl } = client.state.connection;
  for (const origin of webUrl ? [webUrl] : [location.origin, client.serverOrigin()]) {
    const options = { signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) };
    const response = await fetch(`${origin}/readyz`, options).catch(() => null);
    if (response) return { origin, isUnverified: response.headers.has('Holdfast-Certificate') || isIpAddress(origin) };
  }
  return { origin: linkOrigin(), isUnverified: isIpAddress(linkOrigin()) };
}

export function Webhooks({ room }) {
  const [found, , reload] = useRequest('WEBHOOKS', { room });
  const [created, setCreated] = useState(null);
  // A replaced webhook ends only once the new one exists. The new URL is shown even if that fails.
  const add = async (name, replaced = undefined) => {
    const secret = newSecret();
    await client.request('CREATE_WEBHOOK', { room, secret, name }, { write: true });
    if (replaced) await attempt(client.request('END_WEBHOOK', { room, webhook: replaced }, { write: true }));
    const { origin, isUnverified } = await reachableOrigin();
    setCreated({ address: `${origin}/hooks/${secret}`, isUnverified });
    reload();
  };
  const create = useSubmit(form => attempt(add(String(new FormData(form).get('name')).trim())));
  const replace = useOneAtATime((webhook, sender) => attempt(add(sender.replace(/\[bot\]$/, ''), webhook)));
  const end = webhook =>
    attempt(
      client.request('END_WEBHOOK', { room, webhook }, { write: true }).then(() => {
        setCreated(null);
        reload();
      }),
    );
  return html`
    <section>
      <h3>Webhooks</h3>
      ${created ? html`<${Instructions} ...${created} />` : html`
        <p class="hint">A webhook is a URL through which monitoring, CI or a script can post to this room.</p>
        <form class="with-button" onSubmit=${create}>
          <input class="input" name="name" aria-label="Name of the webhook" placeholder="alerts" required maxlength=${NAME_MAX}
            autocapitalize="none" autocomplete="off" spellcheck=${false} />
          <button class="button">Add a webhook</button>
        </form>`}
      ${found?.webhooks.length > 0 && html`
        <ul class="people">
          ${found.webhooks.map(({ id, sender, by, used, stopped }) => html`
            <li key=${id}>
              <span class="person">${sender}<small>${stopped ? `Stopped: ${by} was disabled or lost ownership` :
                `By ${by}, ${used ? `last used ${relativeTime(used)}` : 'never used'}`}</small></span>
              <button type="button" class="link-button" aria-label="Replace the webhook ${sender}" onClick=${singleClick(() => replace(id, sender))}>Replace</button>
              <button type="button" class="link-button" aria-label="End the webhook ${sender}" onClick=${singleClick(() => end(id))}>End</button>
            </li>`)}
        </ul>`}
    </section>`;
}

/**
 * Shows a new webhook's URL with usage examples. The URL can be shown only once, because servers store only a digest of
 * its secret.
 */
function Instructions({ address, isUnverified }) {
  const argument = address.includes('[') ? `'${address}'` : address; // Shells expand brackets.
  const tlsConfig = isUnverified ? '\n    http_config:\n      tls_config:\n        insecure_skip_verify: true' : '';
  const copy = () => attempt(navigator.clipboard.writeText(address).then(() => toast('Address copied.')));
  return html`
    <div class="with-button" ref=${keepInView}>
      <input class="input" readonly aria-label="Address of the webhook" value=${address} onFocus=${event => event.target.select()} />
      <button type="button" class="button" aria-label="Copy the address" onClick=${copy}>Copy</button>
    </div>
    <p class="hint">It is shown only once. Anyone who has it can post here, for as long as you own this room. Every server accepts the same path.</p>
    ${isLocalOnly() && html`<p class="notice warn">It works on this computer only.</p>`}
    <pre class="card example">${`curl ${isUnverified ? '-k ' : ''}-d 'backup done' ${argument}`}</pre>
    ${isUnverified && html`<p class="hint">This address has no public certificate, so senders must skip its verification (-k).
      Use it only in a network that you trust.</p>`}
    <p class="hint">In an Alertmanager receiver:</p>
    <pre class="card example">${`webhook_configs:\n  - url: ${address}${tlsConfig}`}</pre>
    <p class="hint">In Grafana or GitLab, enter it as the URL of a webhook, or of a Slack integration.</p>`;
}
