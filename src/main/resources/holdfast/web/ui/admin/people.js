// Administration: accounts, their passwords and their devices.

import { html, useMemo, useState } from '/lib/preact.js';
import { ConfirmButton } from '../about.js';
import { adminAddress, go } from '../address.js';
import { client, errorMessage } from '../client.js';
import { LongList } from '../long-list.js';
import { usePages, useRequest, useSubmit } from '../panel.js';
import { Avatar, Names } from '../parts.js';
import { PersonForm } from '../people.js';
import { RenameForm } from '../rename.js';
import { relativeTime } from '../time.js';
import { change } from './change.js';
import { ExternalAccess } from './external.js';
import { Access } from './hand-over.js';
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

const NewPassword = ({ username, password, bot }) =>
  bot
    ? html`<${Secret} key=${password} label="Password" value=${password}>The bot signs in as ${username} with it. It is shown only once.<//>`
    : html`<${Secret} key=${password} label="One-time password" value=${password}>Give it to ${username}, who signs in with it within 24 hours and
    chooses a new one. It is shown only once.<//>`;

function status(account) {
  if (account.disabled) return 'Disabled';
  if (account.unclaimed) return 'Imported, has not signed in yet';
  if (account.one_time_password) return 'Has a one-time password';
  const isUnused = account.kind === 'bot' && account.last_seen === account.created;
  const seen = account.online
    ? 'online'
    : isUnused
      ? 'has not signed in yet'
      : `seen ${relativeTime(account.last_seen)}`;
  if (account.kind === 'bot')
    return `${account.responsible ? `Bot of ${account.responsible}` : 'Bot without a responsible person'}, ${seen}`;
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
      <${LongList} kind="choose" rows=${(items ?? []).map(account => html`<${AccountRow} key=${account.username} account=${account} />`)} />
      ${end}
    </section>
    <${NewAccount} onCreated=${reload} />`;
}

// The same element is not rendered again, so a key or a further page costs nothing for the earlier rows.
const AccountRow = ({ account }) =>
  useMemo(
    () =>
      html`<li><a class="choice" href=${adminAddress('people', account.username)}><${Summary} account=${account} /></a></li>`,
    [account],
  );

function NewAccount({ onCreated }) {
  const [created, setCreated] = useState(null);
  const [isBot, setBot] = useState(false);
  const submit = useSubmit(async form => {
    const username = form.elements.username.value.trim().toLowerCase();
    const account = { username, password: oneTimePassword(), bot: isBot || undefined };
    if (!(await change('CREATE_ACCOUNT', account))) return;
    form.reset();
    setBot(false);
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
      <label class="switch"><input type="checkbox" checked=${isBot} onChange=${event => setBot(event.target.checked)} /><span>For a bot<small>Its password is permanent, it joins no room, and you are responsible for it.</small></span></label>
      ${created && html`<${NewPassword} ...${created} />`}
    </section>`;
}

function Person({ username }) {
  const [found, error, reload] = useRequest('ACCOUNTS', { pattern: username, limit: 1 });
  const account = found?.accounts[0];
  if (error) return html`<p class="notice bad" role="alert">${errorMessage(error)}</p>`;
  if (!account) return found && html`<p class="hint">Nobody is named ${username}.</p>`;
  return html`
    <div class="choice who"><${Summary} account=${account} /></div>
    ${!account.guest && (!account.administrator || account.username === client.state.me) && html`<${Name} key=${account.username} username=${account.username} />`}
    ${account.administrator ? html`<p class="hint">Only an operator can manage an administrator’s account.</p>` : html`
      ${account.sso && html`<p class="hint">This account uses single sign-on. Its password is reset at the provider.</p>`}
      ${account.exempt && html`<p class="hint">Only an operator can reset the password of an exempt account.</p>`}
      ${account.unclaimed && html`<p class="hint">This account has no password yet. Ask an operator for its claim link.</p>`}
      ${!account.guest && !account.sso && !account.exempt && !account.unclaimed && html`<${Password} username=${account.username} bot=${account.kind === 'bot' || undefined} onChanged=${reload} />`}
      ${account.kind === 'bot' && html`<${Responsible} account=${account} onChanged=${reload} />`}
      <${Devices} account=${account} />
      <${ExternalAccess} account=${account} onChanged=${reload} />
      <${Access} key=${`${username} ${account.disabled}`} account=${account} onChanged=${reload} />`}`;
}

function Name({ username }) {
  const rename = async name => {
    const { hash } = location;
    if ((await change('RENAME_ACCOUNT', { username, name })) && location.hash === hash)
      go(adminAddress('people', name), { replace: true });
  };
  return html`<${RenameForm} label="Account name" name=${username} rename=${rename}
    hint="Signing in as ${username} and mentions of @${username} keep working." />`;
}

function Password({ username, bot, onChanged }) {
  const [password, setPassword] = useState(null);
  const reset = async () => {
    const next = oneTimePassword();
    if (!(await change('RESET_PASSWORD', { username, password: next, bot }))) return;
    setPassword(next);
    onChanged();
  };
  return html`
    <section>
      <h3>Password</h3>
      ${password ? html`<${NewPassword} username=${username} password=${password} bot=${bot} />` : html`
        <${ConfirmButton} label="Reset the password" run=${reset}
          question=${`This signs ${username} out everywhere. The ${bot ? 'new' : 'one-time'} password gives you access to the account, so ${username} gets a permanent notice that you reset it.`} />`}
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

function Responsible({ account: { username, responsible }, onChanged }) {
  const choose = async name => {
    const isDone = await change('SET_BOT', { username, responsible: name });
    if (isDone) onChanged();
    return isDone;
  };
  return html`
    <section>
      <h3>Responsible person</h3>
      <p class="hint">${responsible ?? 'Nobody'} is responsible for this bot.</p>
      <${PersonForm} label="Name of the responsible person" action="Choose" run=${choose} />
    </section>`;
}
