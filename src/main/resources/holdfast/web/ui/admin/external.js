// Administration: external accounts, which are limited to their rooms.

import { html } from '/lib/preact.js';
import { ConfirmButton } from '../about.js';
import { usePages, useRequest } from '../panel.js';
import { count } from '../parts.js';
import { change } from './change.js';

const ROOMS_MAX = 20; // PROTOCOL.md, ISSUE_EXTERNAL_LINK.

/** Warns if an external user could simply sign up again. @param {{ hello: Protocol.Responses['HELLO'] | null }} props */
const OpenSignUp = ({ hello }) =>
  hello &&
  !hello.sso_required &&
  ['open', 'guests'].includes(hello.registration ?? '') &&
  html`<p class="notice warn" role="status">Everybody may sign up, so an external person can create an ordinary account.</p>`;

/**
 * Chooses the rooms of a link for external accounts.
 *
 * @param {{ hello: Protocol.Responses['HELLO'] | null, chosen: string[], setChosen: (rooms: string[]) => void }} props
 */
export function ExternalRooms({ hello, chosen, setChosen }) {
  /** @param {Protocol.Responses['ROOMS']} page */
  const next = page => page.more && { after: page.rooms.at(-1)?.room };
  /** @type {{ items: Protocol.RoomInfo[] | null, end: unknown }} */
  const { items, end } = usePages('ROOMS', {}, 'rooms', next);
  /** @param {string} room */
  const toggle = room => setChosen(chosen.includes(room) ? chosen.filter(one => one !== room) : [...chosen, room]);
  return html`
    <fieldset>
      <legend>Their rooms, with the whole history</legend>
      ${items?.filter(room => room.member || !room.private).map(({ room, title }) => html`
        <label key=${room} class="switch"><input type="checkbox" checked=${chosen.includes(room)}
          disabled=${chosen.length >= ROOMS_MAX && !chosen.includes(room)}
          onChange=${() => toggle(room)} /><span>${room}${title && html`<small dir="auto">${title}</small>`}</span></label>`)}
      ${end}
    </fieldset>
    <${OpenSignUp} hello=${hello} />`;
}

/** Describes the rooms of a link, if it is for external accounts. @param {Protocol.InviteCodeInfo} code */
export function externalRoomsOf({ external_rooms: rooms, other_rooms: others }) {
  return rooms && `External: ${[...rooms, ...(others ? [`${others} private`] : [])].join(', ')}`;
}

/**
 * Makes an account external, or ordinary again.
 *
 * @param {{ account: Protocol.AccountState, onChanged: () => void }} props
 */
export function ExternalAccess({ account: { username, kind, guest, webhooks = [] }, onChanged }) {
  const [hello] = useRequest('HELLO', {});
  if (guest || kind === 'bot') return null;
  const isExternal = kind === 'external';
  const run = () => change('SET_EXTERNAL', { username, remove: isExternal }).then(onChanged);
  const question = isExternal
    ? `${username} can then find everybody, and read every public room.`
    : `${username} leaves #general and the default rooms, stops owning rooms, and then sees only their other rooms and the people in them.` +
      (webhooks.length > 0 ? ` This stops ${count(webhooks.length, 'webhook')} for good.` : '');
  return html`
    <section>
      <h3>Rooms</h3>
      ${isExternal && html`<p class="hint">This account is external: it sees only its own rooms and the people in them.</p>
        <${OpenSignUp} hello=${hello} />`}
      <${ConfirmButton} key=${kind} label=${isExternal ? 'Make it an ordinary account' : 'Make it external'} run=${run}
        question=${question} />
    </section>`;
}
