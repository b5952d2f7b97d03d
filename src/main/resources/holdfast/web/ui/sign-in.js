// One form for both signing in and creating an account, since both need a username and a password.

import { html, useEffect, useLayoutEffect, useRef, useState } from '/lib/preact.js';
import { client, errorMessage, useChat } from './client.js';
import { inviteCodeIn } from './address.js';
import { registerInvited, useInvitation } from './invitation.js';
import { Logo } from './logo.js';
import { beginSso } from './sso.js';
import { ConnectionStatus, TrustLinks } from './status.js';
import { suggestedName } from './folding.js';
import { hasMouse } from './viewport.js';

const NAME = /^[a-z0-9][a-z0-9_.-]{0,31}$/;
const NAME_RULE =
  'A username has up to 32 letters (a to z), digits, dots, hyphens or underscores, and begins with a letter or a digit.';
const PASSWORD_MIN = 8; // Characters, as the servers require.

/** Returns what is wrong with a new account's name or password, or null. */
function validationError(name, password) {
  if (!NAME.test(name)) return NAME_RULE;
  if ([...password].length < PASSWORD_MIN) return `Choose a password of at least ${PASSWORD_MIN} characters.`;
  return null;
}

async function explanation(error, name, inviteCode) {
  switch (error.code) {
    case 'BAD_CREDENTIALS':
      return `The username or the password is wrong.${client.state.connection.isSsoRequired ? '' : ' New here? Choose “Create account”.'}`;
    case 'USERNAME_TAKEN':
      // For an imported account, the server's message explains the personal link.
      return (await client.request('EXISTS', { username: name }).catch(() => null))?.unclaimed
        ? errorMessage(error)
        : `The username ${name} is taken. Choose another one, or sign in if it is yours.`;
    case 'PASSWORD_EXPIRED':
      return 'This was a one-time password. Choose your own now.';
    case 'INVITE_CODE_NEEDED':
      return inviteCode
        ? 'This invite code is not valid or has expired. If you have an account, check your username and password. Otherwise, ask for a new code.'
        : 'New accounts need an invite code here. Ask an administrator.';
    default:
      return errorMessage(error);
  }
}

/**
 * Links to each server whose certificate this browser has not accepted yet. The client cannot fail over to a server
 * until the user has accepted its certificate.
 */
function Untrusted() {
  const server = useChat(state => state.connection.server?.id);
  const [untrusted, setUntrusted] = useState([]);
  useEffect(() => {
    const check = () => {
      if (server && document.visibilityState === 'visible') client.untrusted().then(setUntrusted, () => {});
    };
    check();
    document.addEventListener('visibilitychange', check);
    return () => document.removeEventListener('visibilitychange', check);
  }, [server]);
  return (
    untrusted.length > 0 &&
    html`
    <p class="notice warn">If this server fails, the page switches to another one, but this browser must accept their certificates
      first. Open each link once, then return here:<${TrustLinks} servers=${untrusted} /></p>`
  );
}

/** Asks for a new user's real name, and suggests a username from it until the user edits the username. */
function RealName({ form }) {
  const suggested = useRef('');
  const field = useRef();
  useLayoutEffect(() => {
    if (hasMouse()) field.current.focus();
  }, []);
  const suggest = ({ target }) => {
    const { name } = form.current.elements;
    if (name.value === suggested.current) name.value = suggested.current = suggestedName(target.value, '.');
  };
  return html`
    <div class="field">
      <label for="real-name">Full name</label>
      <input id="real-name" ref=${field} class="input" name="realName" autocomplete="name" dir="auto" maxlength="48" onInput=${suggest} />
    </div>`;
}

/** Shows or hides the characters of a password. */
export function RevealButton({ visible, onChange }) {
  const verb = visible ? 'Hide' : 'Show';
  return html`
    <button type="button" class="link-button" aria-label="${verb} the characters" onClick=${() => onChange(!visible)}>${verb}</button>`;
}

export function SignIn({ invitation, address }) {
  const invited = useInvitation(invitation);
  const servers = useChat(state => state.servers);
  const [needs, setNeeds] = useState({ inviteCode: false, newPassword: false });
  const [result, setResult] = useState({ error: null });
  const setError = error => setResult({ error });
  const [wantsAccount, setWantsAccount] = useState(false);
  const isSsoRequired = useChat(state => state.connection.isSsoRequired);
  const isSignUp = (wantsAccount || Boolean(invitation)) && !isSsoRequired;
  const [busy, setBusy] = useState(false);
  const [visible, setVisible] = useState(false);
  const allowsGuests = useChat(state => state.connection.allowsGuests);
  const provider = useChat(state => state.connection.sso);
  const form = useRef();
  const notice = useRef();
  const signOutReason = useChat(state => state.notice?.text);
  const error = result.error ?? signOutReason ?? invited.error;
  // Scroll the error into view, because a phone's keyboard may cover it. `result` is listed as a dependency so that the
  // effect runs again when the same error recurs.
  useEffect(() => notice.current?.scrollIntoView({ block: 'nearest' }), [result, error]);
  useLayoutEffect(() => form.current?.elements.newPassword?.focus(), [needs.newPassword]);

  const signIn = async (name, password, newPassword) => {
    if (newPassword)
      await client.request('SET_PASSWORD', { username: name, old: password, new: newPassword }, { write: true });
    await client.signIn(name, newPassword || password);
  };

  const submit = async event => {
    event.preventDefault();
    client.dismissNotice();
    const button = event.submitter?.value;
    const creates = button === 'create';
    const visits = button === 'guest';
    // Read the values from the form, because browsers and password managers may fill in fields without firing an event.
    /** @type {Record<string, any>} */
    const { password, newPassword, ...fields } = Object.fromEntries(new FormData(form.current));
    const name = fields.name.trim().toLowerCase();
    const inviteCode = inviteCodeIn(fields.inviteCode ?? '');
    const realName = fields.realName?.trim();
    if (creates && !name && !isSignUp) return setWantsAccount(true);
    if (!name || (!password && !visits)) {
      setError(visits ? 'Enter the name that others will see.' : 'Enter a username and a password.');
      form.current.elements[name ? 'password' : 'name'].focus();
      return;
    }
    const wrong = creates ? validationError(name, password) : visits && !NAME.test(name) ? NAME_RULE : null;
    setError(wrong);
    if (wrong) return;
    setBusy(true);
    try {
      if (visits) await client.enterAsGuest(name);
      else if (!creates) await signIn(name, password, newPassword);
      else if (inviteCode) await registerInvited(name, password, inviteCode, realName);
      else await client.register(name, password, null, realName);
    } catch (failure) {
      setError(await explanation(failure, name, inviteCode));
      setNeeds(old => ({
        inviteCode: old.inviteCode || failure.code === 'INVITE_CODE_NEEDED',
        newPassword: old.newPassword || failure.code === 'PASSWORD_EXPIRED',
      }));
      setBusy(false);
    }
  };

  const buttons = [
    html`<button key="in" class="button ${isSignUp || provider ? '' : 'primary'}" value="in" disabled=${busy}>Sign in</button>`,
    html`<button key="create" class="button ${isSignUp && !provider ? 'primary' : ''}" value="create"
      disabled=${busy}>Create account</button>`,
  ];
  return html`
    <main class="sign-in">
      <form ref=${form} class="sign-in-form" onSubmit=${submit} noValidate>
        <${Logo} size=${44} />
        <div>
          <h1>${invitation ? invited.text : 'Holdfast'}</h1>
          <p class="lead">${invitation && isSignUp ? 'Choose a username and a password, and you are in. If you have an account, sign in.' :
            'Chat that keeps working when servers fail.'}</p>
        </div>
        ${provider && html`
          <div class="sign-in-buttons"><button type="button" class="button primary" disabled=${busy}
            onClick=${() => beginSso()}>Sign in with ${provider}</button></div>
          <p class="hint">${isSsoRequired ? 'Passwords work only for accounts that the operator has exempted:' : 'Or use a password:'}</p>`}
        ${isSignUp && html`<${RealName} form=${form} />`}
        <div class="field">
          <label for="name">${isSignUp ? 'Username' : 'Name'}</label>
          <input id="name" class="input" name="name" autocomplete="username" autocapitalize="none" spellcheck=${false}
            maxlength="32" autofocus=${!isSignUp} placeholder=${isSignUp ? null : 'Your username'} />
          ${isSignUp && html`<p class="hint">You sign in with it, and others mention you by it.</p>`}
        </div>
        <div class="field">
          <label for="password">Password</label>
          <div class="secret">
            <input id="password" class="input" name="password" type=${visible ? 'text' : 'password'}
              autocomplete="current-password" maxlength="256" />
            <${RevealButton} visible=${visible} onChange=${setVisible} />
          </div>
        </div>
        ${needs.newPassword && html`
          <div class="field">
            <label for="new-password">New password</label>
            <input id="new-password" class="input" name="newPassword" type=${visible ? 'text' : 'password'}
              autocomplete="new-password" maxlength="256" />
          </div>`}
        ${invitation && !needs.inviteCode && html`<input type="hidden" name="inviteCode" value=${invitation} />`}
        ${needs.inviteCode && html`
          <div class="field">
            <label for="invite-code">Invite code</label>
            <input id="invite-code" class="input" name="inviteCode" defaultValue=${invitation} autocomplete="off" autocapitalize="none"
              spellcheck=${false} placeholder="The code, or the link that you got" />
          </div>`}
        <div class="sign-in-buttons">${isSsoRequired ? buttons[0] : isSignUp ? buttons.reverse() : buttons}</div>
        ${allowsGuests && !invitation && html`
          <button class="link-button" value="guest" disabled=${busy}>Look around as a guest, without a password</button>`}
        ${!invitation && html`
          <details class="hint"><summary>Forgot the password?</summary>Ask an administrator for a one-time password. An operator can create one
            with <code>./setup_distributed.sh user reset NAME</code></details>`}
        ${address?.page === 'conversation' && servers.length > 1 && html`
          <p class="hint">Are you signed in at another server? Open the link there: ${servers.filter(({ web }) => web && web !==
            location.origin).map(({ server_id: id, web }) => html`<a key=${id} href="${web}/${location.hash}">server ${id}</a> `)}</p>`}
        ${/* Rendered last, so that the buttons do not move. */ error && html`
          <p ref=${notice} class="notice bad" role="alert">${error}</p>`}
      </form>
      <${Untrusted} />
      <${ConnectionStatus} />
    </main>`;
}
