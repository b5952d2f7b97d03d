// A note, shown below a message, that lists the recipients who were not notified. Only the sender sees it.

import { own } from '../core/messages.js';
import { html, useState } from '/lib/preact.js';
import { canModerate, client, errorMessage, title, useChat } from './client.js';
import { conversationAddress, withInstance } from './address.js';
import { askToConfirm } from './confirm.js';
import { linkTo } from './links.js';
import { toast } from './layers.js';
import { Name } from './parts.js';

const explanation = (/** @type {string} */ reason) =>
  reason === 'pending'
    ? 'has not signed in yet, and cannot read this until then.'
    : `was not notified: the account is ${reason}.`;

export function Unreached({ conversation, seq }) {
  const accounts = useChat(state => own(state.unreached, `${conversation}/${seq}`));
  return accounts?.map(({ username, reason }) =>
    reason === 'not_member'
      ? html`<${NonMember} key=${username} room=${conversation} seq=${seq} username=${username} />`
      : html`<p key=${username} class="unreached" role="status"><span><${Name} of=${username} /> ${explanation(reason)}</span></p>`,
  );
}

/** Offers to invite a non-member. Only moderators can invite; other users can send a link to a public room. */
function NonMember({ room, seq, username }) {
  const details = useChat(state => state.open?.room);
  const [done, setDone] = useState(null);
  const invite = async () => {
    const warning = html`<p><bdi>${title(room)}</bdi> is private. If you invite ${username}, they can join it and read its whole history.</p>`;
    if (details.private && !(await askToConfirm(`Invite ${username}?`, warning, 'Invite'))) return;
    client.request('INVITE', { room, username }, { write: true }).then(
      () => setDone('Invited.'),
      error => toast(errorMessage(error)),
    );
  };
  const sendLink = () => {
    const text = `Please join ${title(room)}: ${linkTo(withInstance(conversationAddress(room, seq), client.state.open?.room?.instance))}`;
    return client.request('SEND', { to: `@${username}`, text }, { write: true }).then(
      () => setDone('Link sent.'),
      error => toast(errorMessage(error)),
    );
  };
  return html`
    <p class="unreached" role="status">
      <span><${Name} of=${username} /> is not in this room and was not notified.</span>
      ${done ? html`<span>${done}</span>`
        : canModerate(details) ? html`<button type="button" class="link-button" onClick=${invite}>Invite ${username}</button>`
        : details?.private === false ? html`<button type="button" class="link-button" onClick=${sendLink}>Invite ${username} with a link</button>`
        : html`<span>A moderator can invite them.</span>`}
    </p>`;
}
