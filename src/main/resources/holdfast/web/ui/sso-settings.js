// Settings for single sign-on: linking an account to the provider, and generating a password for IRC and the console.

import { html, useState } from '/lib/preact.js';
import { client, useChat } from './client.js';
import { Secret } from './admin/parts.js';
import { useOneAtATime } from './panel.js';
import { beginSso, showUnconfirmed } from './sso.js';

export function LinkAccount() {
  const provider = useChat(state => state.connection.sso);
  if (!provider) return null;
  return html`
    <section>
      <h3>Single sign-on</h3>
      <p class="hint">Sign in with ${provider} instead of your password. You confirm the change with your password at the end.</p>
      <button type="button" class="button" onClick=${() => beginSso({ link: true, reauthenticate: true })}>Link to ${provider}</button>
    </section>`;
}

export function AppPassword({ onCreated }) {
  const [password, setPassword] = useState(null);
  const create = useOneAtATime(() =>
    client.request('APP_PASSWORD').then(response => {
      setPassword(response.password);
      onCreated();
    }, showUnconfirmed),
  );
  return html`
    <section>
      <h3>IRC and the console</h3>
      <p class="hint">They cannot use single sign-on, so they need a generated password. It expires with this sign-in, in 14 days at
        most. To revoke it, sign it out below.</p>
      ${password ? html`<${Secret} label="Generated password" value=${password}>It is shown only once.<//>`
        : html`<button type="button" class="button" onClick=${create}>Generate a password</button>`}
    </section>`;
}
