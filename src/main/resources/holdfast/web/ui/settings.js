// The settings dialog: profile, appearance, notifications, password, sessions and account.

import { html, useEffect, useState } from '/lib/preact.js';
import { client, errorMessage, useChat } from './client.js';
import { Switch } from './about.js';
import { askToConfirm } from './confirm.js';
import { SolitaryRooms } from './delete-room.js';
import { OwnHandOver } from './leaving.js';
import { keepInView } from './in-view.js';
import { closeDialog, focusOnMount, toast } from './layers.js';
import { attempt } from './message.js';
import { canNotify, needsHomeScreen, notifies, reach, setNotifications, showsText, syncPush } from './notifications.js';
import { useRequest, useSubmit } from './panel.js';
import { Phone } from './phone.js';
import { Profile } from './profile.js';
import { showUnconfirmed } from './sso.js';
import { AppPassword, LinkAccount } from './sso-settings.js';
import { setTheme, theme } from './theme.js';
import { full, relativeTime } from './time.js';
import { hasMouse } from './viewport.js';

// If the session list does not include the current session yet, it is reloaded after this delay. A new session takes
// about a second to appear in the list.
const LISTED_MS = 2_000;

const DELETED_WITH_ACCOUNT =
  'Your notes to yourself are deleted, and so are your direct messages with deleted accounts. Other messages stay. Your webhooks stop.';
const GUEST_ROOMS = 'A room that only guests have used is deleted when the last of them leaves.';

const THEMES = { system: 'System', light: 'Light', dark: 'Dark' };

export function Settings() {
  const me = useChat(state => state.me);
  const isGuest = useChat(state => state.isGuest);
  const isSso = useChat(state => state.isSso);
  const [passwords, setPasswords] = useState(0); // Counts password changes. Each one reloads the session list.
  const onPassword = () => setPasswords(count => count + 1);
  const signOut = async () => {
    if (isGuest && !(await askToLeave(me))) return;
    closeDialog();
    attempt(client.signOut());
  };
  return html`
    <div class="settings">
      <div class="signed-in"><p>${isGuest ? 'Here as a guest:' : 'Signed in as'} <b>${me}</b></p><button type="button" class="button"
        onClick=${signOut}>${isGuest ? 'Leave' : 'Sign out'}</button></div>
      ${isGuest ? html`<${KeepAccount} me=${me} />` : html`<${Profile} me=${me} />`}
      <${Appearance} />
      <${Notifications} />
      <${OtherAddresses} />
      ${!isGuest && html`
        <${Phone}><${Username} name=${me} /><//>
        ${isSso ? html`<${AppPassword} onCreated=${onPassword} />` : html`
          <${Password} me=${me} onChanged=${onPassword} />
          <${LinkAccount} />`}
        <${Sessions} key=${passwords} />`}
      ${hasMouse() && html`<${Keys} />`}
      ${!isGuest && html`<${DeleteAccount} me=${me} isSso=${isSso} />`}
    </div>`;
}

const askToLeave = guest =>
  askToConfirm(
    'Leave and delete your guest account?',
    html`<p>The account <b>${guest}</b> is deleted, and others can take its name. ${GUEST_ROOMS} ${DELETED_WITH_ACCOUNT}</p>
      <p class="hint">To keep it, set a password in the settings instead.</p>`,
    'Leave',
  );

const KEYS = [
  ['Ctrl K', 'go to a conversation, or search'],
  ['Alt ↑  Alt ↓', 'go to the previous or next unread conversation'],
  ['↑', 'edit your last message (in an empty message box)'],
  ['Shift Enter', 'start a new line'],
  ['Esc', 'return to the message box'],
];

const Keys =
  () => html`
  <section>
    <h3>Keys</h3>
    <dl class="keys">${KEYS.map(([key, what]) => html`<div key=${key}><dt><kbd>${key}</kbd></dt><dd>${what}</dd></div>`)}</dl>
  </section>`;

function Appearance() {
  const [chosen, setChosen] = useState(theme());
  const choose = name => {
    setTheme(name);
    setChosen(name);
  };
  return html`
    <fieldset>
      <legend>Appearance</legend>
      <div class="segments">
        ${Object.entries(THEMES).map(([name, label]) =>
          html`<label key=${name}><input type="radio" name="theme" checked=${chosen === name} onChange=${() => choose(name)} />
            <span>${label}</span></label>`)}
      </div>
    </fieldset>`;
}

const REACH = {
  always: 'You get notifications even when this page is closed.',
  open: 'You get notifications only while this page is open.',
  never: 'This device cannot show notifications.',
};

function Notifications() {
  const [on, setOn] = useState(notifies());
  const [isBlocked, setBlocked] = useState(false);
  const [reached, setReached] = useState(null);
  const hasText = useChat(state => showsText(state.preferences));
  useEffect(() => {
    let isCurrent = true;
    setReached(null);
    if (on) reach().then(result => isCurrent && setReached(result));
    return () => (isCurrent = false);
  }, [on]);
  const change = async wanted => {
    const result = await setNotifications(wanted);
    setOn(result);
    setBlocked(wanted && !result);
    return result === wanted;
  };
  return html`
    <section>
      <h3>Notifications</h3>
      ${canNotify() ? html`<${Switch} label="On this device"
        hint="For direct messages, mentions and replies. A conversation can be muted in its panel." checked=${on}
        change=${change} />`
        : html`<p class="hint">${needsHomeScreen()
          ? 'Add this page to your home screen first: tap Share, then Add to Home Screen. Open it from there and sign in.'
          : 'This browser cannot show notifications for this page. It may not trust its certificate.'}</p>`}
      ${on && reached?.when !== 'never' && html`<${Switch} label="Show the message text" hint="Otherwise they show only who wrote, on all your devices." checked=${hasText}
        change=${wanted => attempt(client.setPreference('notify.text', wanted ? undefined : 'off'))} />`}
      ${on && reached && html`<p class=${reached.why ? 'notice warn' : 'hint'} role="status">${REACH[reached.when]} ${reached.why}</p>`}
      ${isBlocked && html`<p class="notice warn" role="alert">The browser has blocked notifications. You can allow them in its site settings.</p>`}
    </section>`;
}

/**
 * Lists the other servers' addresses, so that users can bookmark them in advance. Without a service worker, the web
 * client cannot load while the page's server is down, so users would have no way to look up the addresses during an
 * outage.
 */
function OtherAddresses() {
  const servers = useChat(state => state.servers);
  const others = [...new Set(servers.map(({ web }) => web))].filter(web => web && web !== location.origin);
  if (others.length === 0) return null;
  return html`
    <section>
      <h3>Other addresses</h3>
      <p class="hint">Bookmark one in case this address stops loading. All lead to the same chat; you sign in at each.</p>
      <ul class="people">
        ${others.map(web => html`<li key=${web}><a class="person" href=${web} target="_blank" rel="noopener">${web}</a></li>`)}
      </ul>
    </section>`;
}

/** Tells password managers whose password it is. */
const Username = ({ name }) => html`<input type="text" autocomplete="username" value=${name} readonly hidden />`;

/** Returns a form's values by field name. They are read on submit, because autofill may not fire input events. */
const entered = form => Object.fromEntries(new FormData(form));

/** Lets a guest keep the account by setting a password. */
function KeepAccount({ me }) {
  const submit = useSubmit(form =>
    attempt(client.keepAccount(entered(form).password).then(() => toast(`${me} is your account now.`))),
  );
  return html`
    <form class="form" onSubmit=${submit}>
      <h3>Keep the name</h3>
      <p class="hint">A guest account is deleted soon after you close the page, and others can then take its name. Set a password to keep your name
        and your rooms.</p>
      <${Username} name=${me} />
      <div class="field"><label for="keep-password">Password</label><input id="keep-password" name="password" class="input"
        type="password" autocomplete="new-password" required minlength="8" maxlength="256" /></div>
      <div class="buttons"><button class="button primary">Create account</button></div>
    </form>`;
}

function Password({ me, onChanged }) {
  const [isOpen, setOpen] = useState(false);
  const [error, setError] = useState(null);
  const submit = useSubmit(async form => {
    const { old, next } = entered(form);
    try {
      await client.changePassword(old, next);
      setOpen(false);
      setError(null);
      onChanged();
      syncPush();
      toast('Password changed. All other devices are signed out.');
    } catch (failure) {
      setError(failure.code === 'BAD_CREDENTIALS' ? 'The current password is wrong.' : errorMessage(failure));
    }
  });
  if (!isOpen)
    return html`<section><h3>Password</h3><button type="button" class="button"
    onClick=${() => setOpen(true)}>Change the password</button></section>`;
  return html`
    <form class="form" onSubmit=${submit} ref=${keepInView}>
      <h3>Password</h3>
      <${Username} name=${me} />
      ${error && html`<p class="notice bad" role="alert">${error}</p>`}
      <div class="field"><label for="old-password">Current password</label><input id="old-password" name="old" class="input"
        type="password" autocomplete="current-password" required maxlength="256" ref=${focusOnMount} /></div>
      <div class="field"><label for="next-password">New password</label><input id="next-password" name="next" class="input"
        type="password" autocomplete="new-password" required minlength="8" maxlength="256" /><p
        class="hint">At least 8 characters. All other devices are signed out.</p></div>
      <div class="buttons"><button class="button primary">Change</button><button type="button" class="button quiet"
        onClick=${() => setOpen(false)}>Cancel</button></div>
    </form>`;
}

function Sessions() {
  const [found, error, reload] = useRequest('SESSIONS', {});
  const isListed = found?.sessions.some(({ current }) => current) ?? true;
  useEffect(() => {
    if (isListed) return;
    const timer = setTimeout(reload, LISTED_MS);
    return () => clearTimeout(timer);
  }, [found]);
  const end = session => attempt(client.request('END_SESSION', { session }, { write: true }).then(reload));
  return html`
    <section>
      <h3>Where you are signed in</h3>
      <p class="hint">Signing out another device also signs out those that used a code from it.</p>
      ${error && html`<p class="hint">${errorMessage(error)}</p>`}
      <ul class="people">
        ${found?.sessions.map(({ session, client: program, begin, last_seen: lastSeen, current }) => html`
          <li key=${session}>
            <span class="person">${program || 'Unknown program'}<small>
              ${current ? 'This one' : `Last used ${relativeTime(lastSeen)}`}, since ${relativeTime(begin).replace(/^(on|at) /,
                '')}</small></span>
            ${!current && html`<button type="button" class="link-button" aria-label="Sign out ${program || 'an unknown program'}"
              onClick=${() => end(session)}>Sign out</button>`}
          </li>`)}
      </ul>
      ${found?.resets?.map(({ by, time }) => html`
        <p key=${time} class="notice warn">Administrator ${by} reset your password on ${full(time)}.</p>`)}
    </section>`;
}

function DeleteAccount({ me, isSso }) {
  const [isOpen, setOpen] = useState(false);
  if (!isOpen)
    return html`<section><h3>Account</h3><button type="button" class="button danger"
    onClick=${() => setOpen(true)}>Delete the account</button></section>`;
  const submit = async event => {
    event.preventDefault();
    const chosen = new FormData(event.target).getAll('rooms');
    const rooms = chosen.length > 0 ? chosen : undefined;
    try {
      await client.request('DELETE_ACCOUNT', { password: entered(event.target).password, rooms }, { write: true });
      closeDialog();
      await client.signOut();
    } catch (failure) {
      showUnconfirmed(failure);
    }
  };
  return html`
    <form class="form" onSubmit=${submit} ref=${keepInView}>
      <h3>Delete the account</h3>
      <p class="hint">This cannot be undone. You leave all rooms, and your username can never be used again. ${DELETED_WITH_ACCOUNT}</p>
      <${OwnHandOver} me=${me} />
      <${SolitaryRooms} />
      ${!isSso && html`
        <${Username} name=${me} />
        <div class="field"><label for="delete-password">Your password</label><input id="delete-password" name="password" class="input"
          type="password" autocomplete="current-password" required maxlength="256" ref=${focusOnMount} /></div>`}
      <div class="buttons"><button class="button danger">Delete for good</button><button type="button" class="button quiet"
        onClick=${() => setOpen(false)}>Cancel</button></div>
    </form>`;
}
