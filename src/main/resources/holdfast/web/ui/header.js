// The header of a conversation: its name, its topic or the other user's presence, and the panel buttons.

/** @import { Open } from '../core/model.js' */
import { own } from '../core/messages.js';
import { conversationOf, isWithDeleted } from '../core/state.js';
import { isFavourite } from '../core/unread.js';
import { html } from '/lib/preact.js';
import { client, isRoom, title, useChat, useTitle } from './client.js';
import { searchAddress, togglePanel } from './address.js';
import { Back } from './back.js';
import { attempt } from './message.js';
import { Avatar, count, Icon, IconButton, Name } from './parts.js';
import { lastSeenText } from './time.js';
import { titleOf } from './titles.js';

const READERS_MAX = 30; // More names fit on no screen.

/**
 * Names the readers of a group, because its title need not. A phone has room for two or three, so the unexpected ones
 * come first: those who are invited, then the members who were not among those that the room is named after.
 *
 * @param {Open} open
 */
function readers({ name: room, members, invited }) {
  const isNamed = name => `-${room.slice(1)}-`.includes(`-${name}-`);
  const names = members.map(one => one.username);
  const all = [
    ...invited.map(name => `${name} (invited)`),
    ...names.filter(name => !isNamed(name)),
    ...names.filter(isNamed),
  ];
  return [...all.slice(0, READERS_MAX), ...(all.length > READERS_MAX ? ['…'] : [])].join(', ');
}

/** @param {{ name: string, open: Open, panel: string }} props */
export function Head({ name, open, panel }) {
  const person = isRoom(name) ? null : name.slice(1);
  const online = useChat(state => (person ? (own(state.presence, person) ?? false) : undefined));
  const lastSeen = useChat(state => (person ? own(state.lastSeen, person) : undefined));
  const me = useChat(state => state.me);
  const isDeleted = useChat(state => isWithDeleted(state, name));
  const presence = isDeleted
    ? ''
    : person === me
      ? 'Notes to yourself'
      : online
        ? 'Online'
        : lastSeen
          ? lastSeenText(lastSeen)
          : '';
  const room = open?.room;
  const isListed = useChat(state => conversationOf(state, name) !== undefined);
  const isGroup = useChat(state => conversationOf(state, name)?.isGroup);
  const isStarred = useChat(state => isFavourite(state.preferences, name));
  useTitle(name);
  const heading = useChat(state => titleOf(state, name)) || name;
  // Show the room's name as well as its title, because titles are not unique. The name goes on the second line, where a
  // long title cannot push it out of view.
  const below = person
    ? presence
    : [isGroup && open?.members ? readers(open) : heading !== name && name, room?.topic].filter(Boolean).join(' · ');
  return html`
    <header class="head">
      <${Back} name=${name} />
      ${person ? html`<${Avatar} name=${person} online=${online} small />` : room?.private &&
        html`<span class="sign" title="Private"><${Icon} name="lock" size=${16} /></span>`}
      <div class="head-text">
        <h1>${person ? html`<${Name} of=${person} otherwise=${title(name)} />` : html`<bdi>${heading}</bdi>`}</h1>
        ${below && html`<p dir="auto" title=${below}>${below}</p>`}
      </div>
      ${isListed && html`<${IconButton} icon="star" label="Favourite" class="icon-button star" aria-pressed=${isStarred}
        onClick=${() => attempt(client.setPreference(`favourite.${name}`, isStarred ? undefined : 'on'))} />`}
      ${room && open.status !== 'rejected' && html`<${IconButton} icon="pin" label="Pinned" aria-pressed=${panel === 'pins'}
        onClick=${() => togglePanel(name, 'pins', panel)} />`}
      ${open?.status !== 'rejected' && html`<a class="icon-button head-search" href=${searchAddress(`in:${name} `)}
        aria-label="Search in this conversation" title="Search in this conversation"><${Icon} name="search" /></a>`}
      ${open?.status !== 'rejected' && html`<button type="button" class="icon-button about-button"
        aria-label=${room ? `About ${name}, ${count(room.memberCount, 'member')}` : `About ${title(name)}`}
        title=${room ? 'Members and settings' : 'About'}
        aria-pressed=${panel === 'about'} onClick=${() => togglePanel(name, 'about', panel)}>
        <${Icon} name=${room ? 'people' : 'more'} />${room && html`<span>${room.memberCount}</span>`}
      </button>`}
      ${room?.external && html`<p class="head-note">External people can read this room</p>`}
    </header>`;
}
