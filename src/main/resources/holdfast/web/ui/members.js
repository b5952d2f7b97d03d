// A room's members: presence, roles, invitations and bans.

/** @import { Open } from '../core/model.js' */
import { nameBefore } from '../core/room.js';
import { html, useEffect, useMemo, useState } from '/lib/preact.js';
import { client, realName, errorMessage, useChat } from './client.js';
import { conversationAddress, go } from './address.js';
import { keepInView } from './in-view.js';
import { isLocalOnly, joinLink } from './links.js';
import { openMenu, toast } from './layers.js';
import { LongList } from './long-list.js';
import { attempt } from './message.js';
import { useOneAtATime, usePages, useRequest } from './panel.js';
import { Avatar, IconButton } from './parts.js';
import { PersonForm } from './people.js';
import { NameButton } from './person.js';
import { loadRealNames } from './real-names.js';
import { folded } from './folding.js';
import { shortTime, relativeTime } from './time.js';

const FILTER_FROM = 12; // A filter field is shown from this many members on.
const SHOWN_FIRST = 20; // Members that are shown at first: a screenful, so that the panel opens quickly.
const SHOWN_STEP = 100; // Members that "Show more" adds.
const REFRESH_MS = 15_000; // Polling interval. Servers do not push the presence of room members.
const REFRESH_MS_PER_MEMBER = 30; // A large room is polled less often.
const CODE_LENGTH = 16; // 32 letters to choose from: 80 bits.
const LETTERS = 'abcdefghijkmnpqrstuvwxyz23456789';
const RANK = { owner: 0, moderator: 1, member: 2 };

/** @param {{ open: Open }} props */
export function Members({ open: { name, members, room } }) {
  const intervalMs = Math.ceil(((room?.memberCount || 1) * REFRESH_MS_PER_MEMBER) / REFRESH_MS) * REFRESH_MS;
  useEffect(() => void attempt(client.loadMembers()), [name]);
  useEffect(() => {
    const reload = () => document.visibilityState === 'visible' && client.loadMembers().catch(() => {});
    const timer = setInterval(reload, intervalMs);
    return () => clearInterval(timer);
  }, [intervalMs]);
  // The same element is not rendered again, so messages and reactions cost nothing here.
  const list = useMemo(
    () => members && html`<${MemberList} name=${name} members=${members} myRole=${room?.role} />`,
    [name, members, room?.role],
  );
  return list ?? html`<section><h3>Members</h3><p class="hint">Loading…</p></section>`;
}

function MemberList({ name, members, myRole }) {
  const [text, setText] = useState('');
  const [shownMax, setShownMax] = useState(SHOWN_FIRST);
  const word = folded(text).trim();
  useChat(state => word && state.profiles);
  useEffect(() => loadRealNames(word, shownMax + 1), [word, shownMax]);
  const found = members
    .filter(one => !word || `${one.username} ${folded(realName(one.username))}`.includes(word))
    .sort((a, b) => b.online - a.online || RANK[a.role] - RANK[b.role] || (a.username < b.username ? -1 : 1));
  return html`
    <section>
      <h3>Members <span class="number">${members.length}</span></h3>
      ${members.length >= FILTER_FROM && html`<input type="search" class="input" aria-label="Find a member"
        placeholder="Find a member" value=${text} onInput=${event => setText(event.target.value)} />`}
      <${LongList} kind="people"
        rows=${found.slice(0, shownMax).map(member => html`<${Member} key=${member.username} room=${name} myRole=${myRole} member=${member} />`)} />
      ${found.length > shownMax && html`<button type="button" class="button" onClick=${() => setShownMax(shownMax + SHOWN_STEP)}>Show more</button>`}
    </section>`;
}

function Member({ room, myRole, member }) {
  const { username, online, guest, role } = member;
  return useMemo(
    () => html`
      <li>
        <${Avatar} name=${username} online=${online} small />
        <span class="person"><${NameButton} of=${username} />
          ${online && html`<span class="visually-hidden">, online</span>`}</span>
        ${guest && html`<small>guest</small>`}
        ${role !== 'member' && html`<small>${role}</small>`}
        ${username !== client.state.me && html`<${IconButton} icon="more" label="More about ${username}" aria-haspopup="menu"
          size=${18} onClick=${event => memberMenu(event.currentTarget, room, myRole, member)} />`}
      </li>`,
    [room, myRole, online, guest, role],
  );
}

function memberMenu(anchor, room, myRole, { username, role }) {
  const ask =
    (type, payload = {}) =>
    () =>
      attempt(client.request(type, { room, username, ...payload }, { write: true }));
  const isOwner = myRole === 'owner';
  const mayRemove = isOwner || (myRole === 'moderator' && role === 'member');
  openMenu(anchor, username, [
    { label: `Write to ${username}`, icon: 'edit', run: () => go(conversationAddress('@' + username)) },
    isOwner &&
      role !== 'moderator' && { label: 'Make moderator', icon: 'people', run: ask('SET_ROLE', { role: 'moderator' }) },
    isOwner && role !== 'owner' && { label: 'Make owner', icon: 'people', run: ask('SET_ROLE', { role: 'owner' }) },
    isOwner && role !== 'member' && { label: 'Make member', icon: 'people', run: ask('SET_ROLE', { role: 'member' }) },
    mayRemove && { label: 'Remove from the room', icon: 'exit', danger: true, run: ask('KICK') },
    mayRemove && { label: 'Ban from the room', icon: 'close', danger: true, run: ask('BAN') },
  ]);
}

/**
 * Invites a user, and resolves to a sentence about the outcome. Servers accept the invitation of a member or a disabled
 * account, although it has no effect.
 */
async function inviteTo(room, username) {
  const { users } = await client.request('USERS', { pattern: username, limit: 1 });
  if (users[0]?.disabled) return `${username} cannot be invited, because the account is disabled.`;
  await client.request('INVITE', { room, username }, { write: true });
  const { members } = await client.request('MEMBERS', { room, after: nameBefore(username), limit: 1 });
  return members[0]?.username === username ? `${username} is already a member.` : `${username} is invited.`;
}

export function Invite({ name, isOwner, memberCount, invited }) {
  const invite = username => attempt(inviteTo(name, username).then(toast));
  const withdraw = username =>
    attempt(client.request('KICK', { room: name, username }, { write: true }).finally(() => client.loadMembers()));
  return html`
    <section>
      <h3>Invite</h3>
      <${PersonForm} label="Name to invite" action="Invite" run=${invite} />
      ${invited.length > 0 && html`
        <ul class="people" aria-label="Invited">
          ${invited.map(username => html`
            <li key=${username}><${Avatar} name=${username} small /><span class="person"><${NameButton} of=${username} /></span><small>invited</small><button
              type="button" class="link-button" aria-label="Withdraw the invitation of ${username}"
              onClick=${() => withdraw(username)}>Withdraw</button></li>`)}
        </ul>`}
      ${isOwner && html`<${InviteLinks} name=${name} memberCount=${memberCount} />`}
    </section>
    ${isOwner && !client.state.isGuest && html`<${AddMember} name=${name} />`}`;
}

function AddMember({ name }) {
  const add = username =>
    attempt(
      client
        .request('ADD_MEMBERS', { room: name, usernames: [username] }, { write: true })
        .then(() => toast(`${username} is a member.`)),
    );
  return html`
    <section>
      <h3>Add without an invitation</h3>
      <${PersonForm} label="Name to add" action="Add member" run=${add} />
    </section>`;
}

export const newCode = () =>
  Array.from(crypto.getRandomValues(new Uint8Array(CODE_LENGTH)), byte => LETTERS[byte % LETTERS.length]).join('');

/**
 * Invitation links for people without an account. Servers store only a digest of the code, so a link is shown only
 * once.
 */
function InviteLinks({ name, memberCount }) {
  const next = page => page.more && { after: page.codes.at(-1).id };
  const { items: codes, end: rest, reload } = usePages('INVITE_CODES', { room: name }, 'codes', next, memberCount);
  const [link, setLink] = useState(null);
  const [uses, setUses] = useState(10);
  const [hello] = useRequest('HELLO', {}, link);
  const admits = !hello?.sso_required && !['team', 'closed'].includes(hello?.registration);
  const create = useOneAtATime(async () => {
    const code = newCode();
    try {
      await client.request('SET_INVITE_CODE', { invite_code: code, room: name, uses, days: 7 }, { write: true });
      setLink(joinLink(code));
      reload();
    } catch (error) {
      toast(errorMessage(error));
    }
  });
  const copy = () => attempt(navigator.clipboard.writeText(link).then(() => toast('Link copied.')));
  const end = id =>
    attempt(
      client.request('SET_INVITE_CODE', { invite_code: id, room: name, uses: 0 }, { write: true }).then(() => {
        setLink(null); // It may be the one that has ended.
        reload();
      }),
    );
  return html`
    <div class="invite-link">
      ${link ? html`
        <label class="field" ref=${keepInView}><span class="label">Invitation link</span>
          <span class="with-button"><input class="input" readonly value=${link} onFocus=${event => event.target.select()} /><button
            type="button" class="button" onClick=${copy}>Copy</button></span>
          <span class="hint">It is shown only once. Anyone who has it can ${admits && 'create an account and '}join the room.</span>
          ${isLocalOnly() && html`<span class="notice warn">It works on this computer only. To allow other devices, the server operator must
            run “holdfast open”. Then open this page at its new address.</span>`}</label>`
      : html`
        <p class="hint">${admits ? 'Use a link to invite people who have no account yet.'
          : 'A link works only for people who have an account. Ask an administrator to admit others.'} It is valid for 7 days.</p>
        <div class="with-button">
          <select class="input" aria-label="Number of people" value=${uses}
            onChange=${event => setUses(Number(event.target.value))}>
            ${[1, 10, 30, 100].map(count => html`<option key=${count}
              value=${count}>For ${count} ${count === 1 ? 'person' : 'people'}</option>`)}
          </select>
          <button type="button" class="button" onClick=${create}>Create a link</button>
        </div>`}
      ${codes?.length > 0 && html`
        <ul class="people">
          ${codes.map(({ id, uses: left, until }) => html`
            <li key=${id}><span class="person">Link: ${left} left, until ${shortTime(until)}</span><button type="button"
              class="link-button" aria-label="End the link with ${left} left, until ${shortTime(until)}"
              onClick=${() => end(id)}>End</button></li>`)}
        </ul>
        ${rest}`}
    </div>`;
}

export function Bans({ name, memberCount }) {
  const next = page => page.more && { after: page.bans.at(-1).username };
  const { items: bans, end, reload } = usePages('BANS', { room: name }, 'bans', next, memberCount);
  if (!bans?.length) return null;
  const unban = username => attempt(client.request('UNBAN', { room: name, username }, { write: true }).then(reload));
  return html`
    <section>
      <h3>Banned</h3>
      <ul class="people">
        ${bans.map(({ username, by, time }) => html`
          <li key=${username}><span class="person"><bdi>${username}</bdi><small>by ${by}, ${relativeTime(time)}</small></span><button
            type="button" class="link-button" aria-label="Unban ${username}" onClick=${() => unban(username)}>Unban</button></li>`)}
      </ul>
      ${end}
    </section>`;
}
