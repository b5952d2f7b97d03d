// Administration: the audit log of actions by operators and administrators.

import { html } from '/lib/preact.js';
import { usePages } from '../panel.js';
import { count } from '../parts.js';
import { full } from '../time.js';

const aside = detail => (detail ? ` (${detail})` : '');

const MESSAGES = {
  create_account: ({ username, detail }) => `created the account ${username}${aside(detail)}`,
  reset_password: ({ username }) => `reset the password of ${username}`,
  disable_account: ({ username, detail }) => `disabled ${username}${aside(detail)}`,
  mark_bot: ({ username, detail }) => `marked ${username} as a bot${aside(detail)}`,
  unmark_bot: ({ username }) => `made the bot ${username} an ordinary account`,
  enable_account: ({ username }) => `enabled ${username}`,
  end_session: ({ username }) => `signed out a device of ${username}`,
  appoint_administrator: ({ username }) => `made ${username} an administrator`,
  dismiss_administrator: ({ username }) => `dismissed ${username} as an administrator`,
  set_registration: ({ detail }) => `set sign-up to “${detail}”`,
  issue_invite_code: ({ detail }) => `created an invitation for ${detail} ${detail === '1' ? 'person' : 'people'}`,
  issue_external_link: ({ detail }) => `created an invitation for ${count(Number(detail), 'external account')}`,
  rename_account: ({ username, detail }) => `renamed the account ${detail}, which is now ${username}`,
  rename_room: ({ room, detail }) =>
    room ? `renamed ${detail || 'a room'}, which is now ${room}` : 'renamed a private room',
  make_external: ({ username }) => `made ${username} external`,
  end_external: ({ username }) => `made ${username} an ordinary account`,
  end_invite_code: () => 'withdrew an invitation',
  give_room: ({ username, room }) => `made ${username} an owner of ${room ?? 'a private room'}`,
  add_members: ({ username, room, detail }) => `added ${username ?? `${detail} people`} to ${room ?? 'a private room'}`,
  set_default_room: ({ room }) => `made ${room ?? 'a room that is now private'} a default room`,
  end_default_room: ({ room }) => `removed ${room ?? 'a room that is now private'} from the default rooms`,
  promote_owner: ({ username, room }) => `handed ${room ?? 'a private room'} over to ${username}`,
  delete_room: ({ room, detail }) =>
    `deleted ${room ?? 'a private room'}${detail ? ` with ${count(Number(detail), 'message')}, counting deleted ones` : ''}`,
  delete_account: ({ username, detail }) => `deleted the account ${username}${aside(detail)}`,
  erase_account: ({ username, detail }) => `erased the name ${detail}, which is now ${username}`,
  announce: ({ detail }) => (detail ? `announced “${detail}”` : 'made an announcement, which has been erased'),
  remove_files: ({ detail }) => `deleted ${detail} ${detail === '1' ? 'file' : 'files'}`,
  set_retention: ({ detail }) => (detail === '0' ? 'turned retention off' : `set retention to ${detail} days`),
  expire_messages: ({ detail }) => `deleted old messages through retention: ${detail} within a day`,
  hold_room: ({ room }) => `put ${room ?? 'a private room'} on hold`,
  lift_hold: ({ room }) => `lifted the hold of ${room ?? 'a private room'}`,
  stop_writes: () => 'stopped all writes',
  resume_writes: () => 'allowed writes again',
  require_sso: () => 'required single sign-on',
  lift_sso: () => 'made single sign-on optional',
  exempt_from_sso: ({ username }) => `exempted ${username} from single sign-on`,
  end_sso_exemption: ({ username }) => `ended the exemption of ${username} from single sign-on`,
};

/** Describes a log entry. An unknown action is described by its fields. */
const describe = entry =>
  MESSAGES[entry.action]?.(entry) ??
  [entry.action.replaceAll('_', ' '), entry.username, entry.room, entry.detail].filter(Boolean).join(', ');

export function Activity() {
  const { items, end } = usePages('ADMIN_ACTIONS', {}, 'actions', page => page.next && { before: page.next });
  return html`
    <section>
      <ul class="activity">
        ${items?.map((entry, at) => html`
          <li key=${at}><b>${entry.by ?? 'An operator'}</b> ${describe(entry)}<time class="hint">${full(entry.time)}</time></li>`)}
      </ul>
      ${end}
    </section>`;
}
