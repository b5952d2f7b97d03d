// Administration: accounts, their passwords and their devices.

import { html, useState } from '/lib/preact.js';
import { ConfirmButton } from '../about.js';
import { adminAddress } from '../address.js';
import { errorMessage } from '../client.js';
import { usePages, useRequest, useSubmit } from '../panel.js';
import { Avatar, Names } from '../parts.js';
import { relativeTime } from '../time.js';
import { change } from './change.js';
import { Secret } from './parts.js';

const CONSONANTS = 'bdfghjkmnprstvwz';
const VOWELS = 'aeiu';

/** Returns a pronounceable password with 54 random bits, such as kibamu-taseke-refina. */
function oneTimePassword() {
  const syllables = Array.from(
    crypto.getRandomValues(new Uint8Array(9)),
    byte => CONSONANTS[byte % CONSONANTS.length] + VOWELS[(byte >> 4) % VOWELS.length],
  );
  return syllables.join('').match(/.{6}/g).join('-');
}

const OneTimePassword = ({ username, password }) =>
  html`<${Secret} key=${password} label="One-time password" value=${password}>Give it to ${username}, who signs in with it within 24 hours and
    chooses a new one. It is shown only once.<//>`;

function status(account) {
  if (account.disabled) return 'Disabled';
  if (account.unclaimed) return 'Imported, not claimed yet';
  if (account.one_time_password) return 'Has a one-time password';
  const seen = account.online ? 'online' : `seen ${relativeTime(account.last_seen)}`;
  return `${account.administrator ? 'Administrator' : account.guest ? 'Guest' : 'Member'}, ${seen}`;
}

function signInMethod(account) {
  if (account.guest) return 'no password';
  if (account.username.endsWith('[bot]')) return 'webhook';
  const method = account.sso ? 'single sign-on' : account.unclaimed ? 'claim link' : 'password';
  return (
    method + (account.exempt ? ', exempt from single sign-on' : account.suspended ? ', suspended until linked' : '')
  );
}

const Summary = ({
  account,
}) => html`
  <${Avatar} name=${account.username} />
  <span class="choice-text"><b><${Names} name=${account.name} username=${account.username} kind=${account.kind} /></b><small>${status(account)}</small><small>Sign-in: ${signInMethod(account)}</small></span>`;

export const People = ({ item }) => (item ? html`<${Person} username=${item} />` : html`<${Accounts} />`);

function Accounts() {
  const [text, setText] = useState('');
  const { items, end, reload } = usePages(
    'ACCOUNTS',
    { name: text.trim().replace(/^@/, '') || undefined },
    'accounts',
    page => page.more && { after: page.accounts.at(-1).username },
  );
  return html`
    <section>
      <input type="search" class="input" aria-label="Find a person" placeholder="Find a person" maxlength="48" value=${text}
        onInput=${event => setText(event.target.value)} />
      <p class="hint">${items?.length === 0 ? 'Nobody has that name.' : 'Choose a person to reset their password or disable their account.'}</p>
      <ul class="choose">
        ${items?.map(account => html`
          <li key=${account.username}><a class="choice" href=${adminAddress('people', account.username)}><${Summary}
            account=${account} /></a></li>`)}
      </ul>
      ${end}
    </section>
    <${NewAccount} onCreated=${reload} />`;
}

function NewAccount({ onCreated }) {
  const [created, setCreated] = useState(null);
  const submit = useSubmit(async form => {
    const account = { username: form.elements.username.value.trim().toLowerCase(), password: oneTimePassword() };
    if (!(await change('CREATE_ACCOUNT', account))) return;
    form.reset();
    setCreated(account);
    onCreated();
  });
  return html`
    <section>
      <h3>Create an account</h3>
      <form class="with-button" onSubmit=${submit}>
        <input class="input" name="username" aria-label="Name of the new account" placeholder="Account name" required maxlength="32"
          autocapitalize="none" autocomplete="off" spellcheck=${false} />
        <button class="button">Create</button>
      </form>
      ${created && html`<${OneTimePassword} ...${created} />`}
    </section>`;
}

function Person({ username }) {
  const [found, error, reload] = useRequest('ACCOUNTS', { pattern: username, limit: 1 });
  const account = found?.accounts[0];
  if (error) return html`<p class="notice bad" role="alert">${errorMessage(error)}</p>`;
  if (!account) return found && html`<p class="hint">Nobody is named ${username}.</p>`;
  return html`
    <div class="choice who"><${Summary} account=${account} /></div>
    ${account.administrator ? html`<p class="hint">Only an operator can manage an administrator’s account.</p>` : html`
      ${account.sso && html`<p class="hint">This account uses single sign-on. Its password is reset at the provider.</p>`}
      ${account.exempt && html`<p class="hint">Only an operator can reset the password of an exempt account.</p>`}
      ${account.unclaimed && html`<p class="hint">This account has no password yet. Ask an operator for its claim link.</p>`}
      ${!account.guest && !account.sso && !account.exempt && !account.unclaimed && html`<${Password} username=${account.username} onChanged=${reload} />`}
      <${Devices} account=${account} />
      <${Access} key=${account.disabled} account=${account} onChanged=${reload} />`}`;
}

function Password({ username, onChanged }) {
  const [password, setPassword] = useState(null);
  const reset = async () => {
    const next = oneTimePassword();
    if (!(await change('RESET_PASSWORD', { username, password: next }))) return;
    setPassword(next);
    onChanged();
  };
  return html`
    <section>
      <h3>Password</h3>
      ${password ? html`<${OneTimePassword} username=${username} password=${password} />` : html`
        <${ConfirmButton} label="Reset the password" run=${reset}
          question="This signs ${username} out everywhere. The one-time password gives you access to the account, so ${username} gets a permanent notice that you reset it." />`}
    </section>`;
}

function Devices({ account }) {
  const { username } = account;
  const [found, error, reload] = useRequest('ACCOUNT_SESSIONS', { username }, account);
  const end = session => change('END_ACCOUNT_SESSION', { username, session }).then(reload);
  return html`
    <section>
      <h3>Devices</h3>
      ${error && html`<p class="hint">${errorMessage(error)}</p>`}
      ${found?.sessions.length === 0 && html`<p class="hint">Not signed in anywhere.</p>`}
      <ul class="people">
        ${found?.sessions.map(({ session, client: program, last_seen: lastSeen }) => html`
          <li key=${session}>
            <span class="person">${program || 'Unknown program'}<small>Last used ${relativeTime(lastSeen)}</small></span>
            <button type="button" class="button" aria-label="Sign out ${program || 'an unknown program'}" onClick=${() => end(session)}>Sign out</button>
          </li>`)}
      </ul>
    </section>`;
}

function Access({ account: { username, disabled, guest, webhooks = [] }, onChanged }) {
  const names = webhooks.map(({ sender, room }) => `${sender} in ${room ?? 'a private room'}`).join(', ');
  const revoked = names && ` These webhooks stop for good: ${names}.`;
  const run = () => change(disabled ? 'ENABLE_ACCOUNT' : 'DISABLE_ACCOUNT', { username }).then(onChanged);
  return html`
    <section>
      <h3>Access</h3>
      ${disabled ? html`<button type="button" class="button" onClick=${run}>Enable the account</button>` : html`
        <${ConfirmButton} label="Disable the account" run=${run}
          question=${guest ? `${username} is signed out. A guest’s account is then deleted, and so is a room that only guests have used, once it is empty.`
            : `${username} is signed out, and cannot sign in until the account is enabled. Messages stay.${revoked}`} />`}
    </section>`;
}
