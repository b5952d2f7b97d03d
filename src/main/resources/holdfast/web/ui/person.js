// The dialog with a user's profile.

import { own } from '../core/messages.js';
import { html } from '/lib/preact.js';
import { isErased, isFormerGuest } from '../core/former-names.js';
import { client, senderName, useChat, useIsExternal, useProfile } from './client.js';
import { adminAddress, conversationAddress } from './address.js';
import { closeDialog, openDialog } from './layers.js';
import { useRequest } from './panel.js';
import { Avatar, Name } from './parts.js';
import { lastSeenText } from './time.js';

export const showPerson = username =>
  openDialog(`About ${senderName(username)}`, html`<${Person} username=${username} />`);

/**
 * A name that opens the user's profile. It is not a tab stop, because keyboard users reach the profile through a menu.
 */
export const NameButton = ({ of }) =>
  html`<button type="button" class="name-button" tabindex="-1" onClick=${() => showPerson(of)}><${Name} of=${of} /></button>`;

function Person({ username }) {
  if (username.endsWith('[bot]')) return html`<p>A webhook: a program that posts in this room.</p>`;
  if (isErased(username)) return html`<p>An account that was deleted, with everything that it wrote.</p>`;
  if (isFormerGuest(username)) return html`<p>A guest who has left. The name may belong to another person now.</p>`;
  return html`<${Account} username=${username} />`;
}

/** Like `useRequest` for one account in USERS. Reads it again when its profile or presence changes. */
export function useUser(username) {
  const { isDeleted } = useProfile(username);
  const isOnline = useChat(state => own(state.presence, username));
  return useRequest('USERS', { pattern: username, limit: 1 }, `${isDeleted} ${isOnline}`);
}

function Account({ username }) {
  const { name } = useProfile(username);
  const [found] = useUser(username);
  const user = found?.users[0];
  const missing = useIsExternal() ? 'No longer in any of your rooms.' : 'This account was deleted.';
  return html`
    <div class="profile-card">
      <${Avatar} name=${username} />
      <div>
        ${name && html`<p><b dir="auto">${name}</b></p>`}
        <p>@${username}${user?.guest && ', a guest'}${user?.kind === 'bot' && ', a bot'}${user?.kind === 'external' && ', external'}</p>
        <p class="hint">${user ? (user.online ? 'Online now' : lastSeenText(user)) : found && missing}</p>
      </div>
    </div>
    ${user && html`
      <footer class="dialog-foot">
        ${client.state.isAdministrator && html`<a class="button" href=${adminAddress('people', username)}
          onClick=${closeDialog}>Manage</a>`}
        <a class="button primary" href=${conversationAddress('@' + username)} onClick=${closeDialog}>Write a message</a>
      </footer>`}`;
}
