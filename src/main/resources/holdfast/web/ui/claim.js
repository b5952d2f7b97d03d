// Claim links of imported accounts: #/claim/NAME/CODE. The code is a one-time password.

import { html, useEffect, useRef, useState } from '/lib/preact.js';
import { client, errorMessage, useChat } from './client.js';
import { beginNavigation, go } from './address.js';
import { Logo } from './logo.js';
import { RevealButton } from './sign-in.js';
import { beginSso, CLAIM_NOT_VALID } from './sso.js';
import { ConnectionStatus } from './status.js';

const PASSWORD_MIN = 8; // Characters, as the servers require.

/** Lets an imported user link the account to the provider or choose a password, and signs them in. */
export function Claim({ name, secret }) {
  const [error, setError] = useState(null);
  const [busy, setBusy] = useState(false);
  const [visible, setVisible] = useState(false);
  const provider = useChat(state => state.connection.sso);
  const hasPassword = useChat(state => !state.connection.sso || !state.connection.isSsoRequired);
  // The provider must ask for credentials, because its open session may belong to another user of this browser.
  const claimBySso = () => beginSso({ claim: { username: name, password: secret }, reauthenticate: true });
  const notice = useRef();
  // Scroll the error into view, because a phone's keyboard may cover it.
  useEffect(() => notice.current?.scrollIntoView({ block: 'nearest' }), [error]);
  const submit = async event => {
    event.preventDefault();
    const password = String(new FormData(event.target).get('password'));
    if ([...password].length < PASSWORD_MIN) {
      setError(`Choose a password of at least ${PASSWORD_MIN} characters.`);
      return;
    }
    setError(null);
    setBusy(true);
    const isWanted = beginNavigation();
    try {
      await client.request('SET_PASSWORD', { username: name, old: secret, new: password }, { write: true });
      await client.signIn(name, password);
      if (isWanted()) go('#/', { replace: true });
    } catch (failure) {
      setError(failure.code === 'BAD_CREDENTIALS' ? CLAIM_NOT_VALID : errorMessage(failure));
      setBusy(false);
    }
  };
  return html`
    <main class="sign-in">
      <form class="sign-in-form" onSubmit=${submit} noValidate>
        <${Logo} size=${44} />
        <div>
          <h1>Welcome, ${name}</h1>
          <p class="lead">Your team has moved here with its history. ${provider ? 'Sign in to take over your account.' :
            'Choose a password for your account.'}</p>
        </div>
        ${provider && html`
          <div class="sign-in-buttons"><button type="button" class="button primary" disabled=${busy}
            onClick=${claimBySso}>Continue with ${provider}</button></div>
          ${hasPassword && html`<p class="hint">Or choose a password:</p>`}`}
        ${hasPassword && html`
          <div class="field">
            <label for="name">Name</label>
            <input id="name" class="input" name="name" autocomplete="username" value=${name} readonly />
          </div>
          <div class="field">
            <label for="password">New password</label>
            <div class="secret">
              <input id="password" class="input" name="password" type=${visible ? 'text' : 'password'}
                autocomplete="new-password" maxlength="256" autofocus />
              <${RevealButton} visible=${visible} onChange=${setVisible} />
            </div>
            <p class="hint">At least ${PASSWORD_MIN} characters.</p>
          </div>
          <div class="sign-in-buttons"><button class="button ${provider ? '' : 'primary'}" disabled=${busy}>Claim account</button><a
            class="button" href="#/">Sign in instead</a></div>`}
        ${error && html`<p ref=${notice} class="notice bad" role="alert">${error}</p>`}
      </form>
      <${ConnectionStatus} />
    </main>`;
}
