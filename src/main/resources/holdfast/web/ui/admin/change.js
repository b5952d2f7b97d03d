// Changes by an administrator, which need a recent sign-in.

import { html, useEffect, useState } from '/lib/preact.js';
import { client, errorMessage } from '../client.js';
import { closeDialog, openDialog, toast } from '../layers.js';
import { askToReauthenticate } from '../sso.js';

/**
 * Sends an administrative change, asking for the password if the servers require it, and shows any error. Resolves to
 * true on success.
 */
export const change = async (type, payload) => (await responseTo(type, payload)) !== null;

/** Like `change`, but resolves to the response, or to null on failure. */
export async function responseTo(type, payload) {
  const write = () => client.request(type, payload, { write: true });
  const report = error => (toast(errorMessage(error)), null);
  try {
    return await write();
  } catch (error) {
    if (error.code !== 'SIGN_IN_AGAIN') return report(error);
    if (client.state.isSso) askToReauthenticate();
    else if (await confirmPassword()) return write().catch(report);
    return null;
  }
}

/** Resolves to false if the dialog is closed without the password. */
const confirmPassword = () =>
  new Promise(resolve => openDialog('Confirm your password', html`<${Password} resolve=${resolve} />`));

function Password({ resolve }) {
  const [error, setError] = useState(null);
  useEffect(() => () => resolve(false), []);
  const submit = async event => {
    event.preventDefault();
    try {
      await client.reauthenticate(new FormData(event.target).get('password'));
      resolve(true);
      closeDialog();
    } catch (failure) {
      setError(failure.code === 'BAD_CREDENTIALS' ? 'The password is wrong.' : errorMessage(failure));
    }
  };
  return html`
    <form class="form" onSubmit=${submit}>
      ${error && html`<p class="notice bad" role="alert">${error}</p>`}
      <input type="text" autocomplete="username" value=${client.state.me} readonly hidden />
      <div class="field"><label for="own-password">Your password</label><input id="own-password" name="password" class="input"
        type="password" autocomplete="current-password" required maxlength="256" autofocus />
        <p class="hint">You can then make changes for ten minutes. If you have no password here, sign out and in again.</p></div>
      <footer class="dialog-foot"><button type="button" class="button quiet" onClick=${closeDialog}>Cancel</button><button
        class="button primary">Confirm</button></footer>
    </form>`;
}
