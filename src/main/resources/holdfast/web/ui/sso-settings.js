// Settings: linking an account to single sign-on, and the password that such an account uses for IRC and the console.

import { html, useState } from '/lib/preact.js';
import { client, useChat } from './client.js';
import { Secret } from './admin/parts.js';
import { beginSso, showUnconfirmed } from './sso.js';

export function LinkAccount({ children }) {
  const provider = useChat(state => state.connection.sso);
  const [isOpen, setOpen] = useState(false);
  if (!provider) return null;
  if (!isOpen)
    return html`<section><h3>Single sign-on</h3><button type="button" class="button"
    onClick=${() => setOpen(true)}>Link to ${provider}</button></section>`;
  const submit = event => {
    event.preventDefault();
    client
      .renewSignIn(event.target.elements.password.value)
      .then(() => beginSso({ link: true, reauthenticate: true }), showUnconfirmed);
  };
  return html`
    <form class="form" onSubmit=${submit}>
      <h3>Single sign-on</h3>
      <p class="hint">From then on you sign in with ${provider}. Your password stops working, and all other devices are signed out.</p>
      ${children}
      <div class="field"><label for="link-password">Current password</label><input id="link-password" name="password" class="input"
        type="password" autocomplete="current-password" required maxlength="256" autofocus /></div>
      <div class="buttons"><button class="button primary">Link</button><button type="button" class="button quiet"
        onClick=${() => setOpen(false)}>Cancel</button></div>
    </form>`;
}

export function AppPassword({ onCreated }) {
  const [password, setPassword] = useState(null);
  const create = () =>
    client.request('APP_PASSWORD').then(answer => {
      setPassword(answer.password);
      onCreated();
    }, showUnconfirmed);
  return html`
    <section>
      <h3>IRC and the console</h3>
      <p class="hint">They cannot use single sign-on, so they need a generated password. It expires with this sign-in, in 14 days at
        most. To revoke it, sign it out below.</p>
      ${password ? html`<${Secret} label="Generated password" value=${password}>It is shown only now.<//>`
        : html`<button type="button" class="button" onClick=${create}>Generate a password</button>`}
    </section>`;
}
