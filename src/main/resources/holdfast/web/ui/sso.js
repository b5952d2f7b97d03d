// Single sign-on: the redirect to the provider and back. The state of a pending sign-in is stored in this tab and not
// on a server, so any server can finish the sign-in.

import { html, useState } from '/lib/preact.js';
import { randomId } from '../core/environment.js';
import { Storage } from '../core/storage.js';
import { client, errorMessage, useChat } from './client.js';
import { beginNavigation, go } from './address.js';
import { closeDialog, openDialog, toast } from './layers.js';

const REDIRECT_URI = `${location.origin}/`;
const LINK_REJECTED = 'is wrong, or your sign-in at the provider has expired.';
export const CLAIM_NOT_VALID = 'This link has already been used or has expired. Sign in, or ask for a new link.';

const tabStorage = new Storage(() => sessionStorage);

/**
 * Leaves the page for the provider.
 *
 * @param {object} [purpose]
 * @param {boolean} [purpose.create] the user has confirmed that they need a new account
 * @param {string} [purpose.username] for the new account
 * @param {boolean} [purpose.link] an account with a password switches to single sign-on
 * @param {{ username: string, password: string }} [purpose.claim] the name and the code of a claim link
 * @param {boolean} [purpose.reauthenticate] the provider asks for credentials even if it has a session
 * @param {boolean} [purpose.isRetry]
 * @param {boolean} [purpose.withoutGroups] the provider has rejected the scope `groups`
 */
export async function beginSso(purpose = {}) {
  const state = randomId();
  const verifier = randomId() + randomId();
  try {
    const { url } = await client.request('SSO_URL', {
      state,
      verifier,
      redirect_uri: REDIRECT_URI,
      reauthenticate: purpose.reauthenticate,
    });
    tabStorage.set('sso', { state, verifier, purpose, address: location.hash });
    location.assign(purpose.withoutGroups ? withoutGroupsScope(url) : url);
  } catch (error) {
    toast(errorMessage(error));
  }
}

function withoutGroupsScope(address) {
  const url = new URL(address);
  const scopes = url.searchParams.get('scope').split(' ');
  url.searchParams.set('scope', scopes.filter(scope => scope !== 'groups').join(' '));
  return url.href;
}

/**
 * Finishes a sign-in if the provider has redirected the browser here. Removes the code from the URL and the history.
 */
export async function finishSso() {
  // Check the query string too, because some providers respond there even when asked to use the URL fragment.
  const response = [location.hash, location.search]
    .map(part => new URLSearchParams(part.slice(1)))
    .find(fields => fields.has('state') && (fields.has('code') || fields.has('error')));
  if (!response || location.hash.startsWith('#/')) return;
  const begun = tabStorage.get('sso');
  tabStorage.remove('sso');
  go(`/${begun?.address ?? ''}`, { replace: true });
  // Check that this tab started the sign-in. Otherwise another website could open this URL with its own authorization
  // code, and sign the user in to an attacker's account.
  if (begun?.state !== response.get('state'))
    return showFailure('This sign-in was not started in this tab. Start again.');
  const { verifier, purpose } = begun;
  // Keycloak advertises every scope of its realm, but rejects one that this client was not given. A mapper sends the
  // groups without it.
  if (response.get('error') === 'invalid_scope' && !purpose.withoutGroups)
    return beginSso({ ...purpose, withoutGroups: true });
  if (response.has('error')) {
    const reason = [response.get('error'), response.get('error_description')].filter(Boolean).join(': ');
    return showFailure(`The provider did not sign you in (${reason}).`);
  }
  const grant = { code: response.get('code'), verifier, redirect_uri: REDIRECT_URI };
  if (purpose.link) return openDialog('Link your account', html`<${ConfirmLink} grant=${grant} purpose=${purpose} />`);
  toast('Signing in…');
  try {
    if (purpose.claim) await claim(grant, purpose.claim);
    else await client.signInBySso({ ...grant, username: purpose.username, existing: !purpose.create });
    toast(outcome(purpose));
  } catch (error) {
    // Start over once if the code is rejected, because a server may have redeemed it just before crashing. The user is
    // still signed in at the provider, so the second attempt usually needs no input.
    if (error.code === 'BAD_CREDENTIALS' && !purpose.isRetry)
      await beginSso({ ...purpose, isRetry: true, reauthenticate: purpose.reauthenticate && !purpose.claim });
    else if (error.code === 'USERNAME_TAKEN') askName(errorMessage(error));
    else if (error.code !== 'NO_SUCH_USER') showFailure(errorMessage(error));
    else if (purpose.claim) showFailure(CLAIM_NOT_VALID);
    else askWhetherNew();
  }
}

// Links an imported account. If its claim link is no longer valid, an earlier attempt whose response was lost may have
// used it, so this tries an ordinary sign-in. The server has not redeemed the code in that case.
async function claim(grant, credentials) {
  const isWanted = beginNavigation();
  try {
    await client.signInBySso({ ...grant, link: true, ...credentials });
  } catch (error) {
    if (error.code !== 'BAD_CREDENTIALS') throw error;
    await client.signInBySso({ ...grant, existing: true });
  }
  if (isWanted()) go('#/', { replace: true });
}

// Asks before an account is created, because the identity could then no longer be linked to the user's real account.
function askWhetherNew() {
  openDialog(
    'Do you already have an account here?',
    html`
    <p>No account is linked to your sign-in at ${client.state.connection.sso} yet.</p>
    <p class="hint">If your team has moved here from another chat, your account and its messages are waiting for you. Open the link
      that you were sent, or ask the operator for one.</p>
    <div class="buttons"><button type="button" class="button" onClick=${() => beginSso({ link: true })}>Yes, link it</button><button
      type="button" class="button" onClick=${() => beginSso({ create: true })}>No, create one</button></div>`,
  );
}

// Asks for the current password to confirm linking the account. This step comes after the redirect to the provider, so
// that the password does not have to be stored across the redirect. A user who is signed out also names the account.
function ConfirmLink({ grant, purpose }) {
  const me = useChat(state => state.me);
  const [error, setError] = useState(null);
  const [isBusy, setBusy] = useState(false);
  const submit = async event => {
    event.preventDefault();
    setBusy(true);
    try {
      const { username, password } = event.target.elements;
      await client.signInBySso({ ...grant, link: true, username: username?.value.trim(), password: password.value });
      closeDialog();
      toast(outcome(purpose));
    } catch (failure) {
      setError(
        failure.code === 'BAD_CREDENTIALS'
          ? `${me ? 'The password' : 'The name or the password'} ${LINK_REJECTED}`
          : errorMessage(failure),
      );
      setBusy(false);
    }
  };
  return html`
    <form class="form" onSubmit=${submit}>
      ${error && html`<p class="notice bad" role="alert">${error}</p>`}
      <p class="hint">From now on ${me ?? 'your account'} uses single sign-on. Your password stops working, and all other devices are signed out.</p>
      ${me ? html`<input type="text" autocomplete="username" value=${me} readonly hidden />` : html`
        <div class="field"><label for="link-name">Name of your account</label><input id="link-name" name="username" class="input"
          autocomplete="username" autocapitalize="none" spellcheck=${false} required maxlength="32" autofocus /></div>`}
      <div class="field"><label for="link-password">Current password</label><input id="link-password" name="password" class="input"
        type="password" autocomplete="current-password" required maxlength="256" autofocus=${Boolean(me)} /></div>
      <div class="buttons"><button class="button primary" disabled=${isBusy}>Link</button>${error && html`<button type="button"
        class="button" onClick=${() => beginSso(purpose)}>Start again</button>`}<button type="button" class="button quiet"
        onClick=${closeDialog}>Cancel</button></div>
    </form>`;
}

function outcome(purpose) {
  if (purpose.link) return `${client.state.me} now uses single sign-on. All other devices are signed out.`;
  return `You are signed in as ${client.state.me}.${purpose.reauthenticate && !purpose.claim ? ' You can now repeat the last step.' : ''}`;
}

const showFailure = text => openDialog('Single sign-on failed', html`<p role="alert">${text}</p>`);

function askName(reason) {
  const submit = event => {
    event.preventDefault();
    beginSso({ create: true, username: event.target.elements.username.value });
  };
  openDialog(
    'Choose a name',
    html`
    <form class="form" onSubmit=${submit}>
      <p role="alert">${reason}</p>
      <div class="field"><label for="sso-name">Name of your new account</label><input id="sso-name" name="username" class="input"
        required pattern="[a-zA-Z0-9][a-zA-Z0-9_.\\-]*" title="Letters (a to z), digits, dots, hyphens or underscores" maxlength="32"
        autocapitalize="none" spellcheck=${false} autofocus /></div>
      <div class="buttons"><button class="button primary">Continue</button><button type="button" class="button quiet"
        onClick=${() => beginSso({ link: true })}>That account is mine</button></div>
    </form>`,
  );
}

/** Offers to sign in at the provider again, after a request was rejected with SIGN_IN_AGAIN. */
export function askToReauthenticate() {
  openDialog(
    'Confirm that it is you',
    html`
    <p>This needs a recent sign-in. Sign in with ${client.state.connection.sso} again, then repeat the step.</p>
    <div class="buttons"><button type="button" class="button primary" autofocus
      onClick=${() => beginSso({ reauthenticate: true })}>Sign in again</button><button type="button" class="button quiet"
      onClick=${closeDialog}>Cancel</button></div>`,
  );
}

/**
 * Shows why a request that needs proof of the user's identity has failed. That proof is the password or, with single
 * sign-on, a recent sign-in.
 */
export function showUnconfirmed(error) {
  if (error.code === 'SIGN_IN_AGAIN') askToReauthenticate();
  else toast(error.code === 'BAD_CREDENTIALS' ? 'The password is wrong.' : errorMessage(error));
}
