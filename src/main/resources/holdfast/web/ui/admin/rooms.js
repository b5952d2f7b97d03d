// Administration: rooms, and their owners and members.

import { html } from '/lib/preact.js';
import { ConfirmButton } from '../about.js';
import { adminAddress, beginNavigation, conversationAddress, go } from '../address.js';
import { client } from '../client.js';
import { askToDeleteRoom } from '../delete-room.js';
import { toast } from '../layers.js';
import { attempt } from '../message.js';
import { PersonForm } from '../people.js';
import { RoomSummary } from '../rooms.js';
import { usePages, useRequest } from '../panel.js';
import { count } from '../parts.js';
import { change } from './change.js';
import { AddPeople, DefaultRoom, useDefaultRooms } from './joining.js';

export const Rooms = ({ item }) => (item ? html`<${Room} name=${'#' + item} />` : html`<${AllRooms} />`);

function AllRooms() {
  const { items, end } = usePages('ROOMS', {}, 'rooms', page => page.more && { after: page.rooms.at(-1).room });
  const defaults = useDefaultRooms(items?.at(-1)?.room);
  return html`
    <section>
      <p class="hint">Administrators see private rooms only if they are members.</p>
      <ul class="choose">
        ${items?.map(room => html`
          <li key=${room.room}><a class="choice" href=${adminAddress('rooms', room.room.slice(1))}><${RoomSummary} room=${room}
            note=${defaults.includes(room.room) ? 'Default room' : ''} />
            <small>${count(room.members, 'member')}</small></a></li>`)}
      </ul>
      ${end}
    </section>`;
}

function Room({ name }) {
  const [found, , reload] = useRequest('ROOMS', { pattern: name, limit: 1 });
  const room = found?.rooms[0];
  if (!room) return found && html`<p class="hint">There is no room ${name}.</p>`;
  const give = username => change('GIVE_ROOM', { room: name, username });
  const takeOver = async () => {
    const isWanted = beginNavigation();
    if ((await give(client.state.me)) && isWanted()) go(conversationAddress(name, 'about'));
  };
  const addOwner = async username => {
    const isDone = await give(username);
    if (isDone) toast(`${username} is an owner of ${room.title ?? name}.`);
    return isDone;
  };
  return html`
    <h2 class="visually-hidden">Room ${name}</h2>
    <div class="choice who"><${RoomSummary} room=${room} /></div>
    <section>
      <h3>Settings</h3>
      <p class="hint">Owners can change the title, make the room read-only, archive it, and remove members.</p>
      <${ConfirmButton} label="Manage as an owner" question="You become an owner of ${room.title ?? name}. Its members can see that." run=${takeOver} />
      ${!room.private && html`<${DefaultRoom} key=${name} name=${name} />`}
    </section>
    <${AddPeople} key=${name} name=${name} onAdded=${reload} />
    <section><h3>Add an owner</h3><${PersonForm} label="Name of the new owner" action="Add" run=${addOwner} /></section>
    ${!room.private && html`<${DeleteRoom} name=${name} />`}`;
}

function DeleteRoom({ name }) {
  const remove = async () => {
    const { rooms } = await client.request('ALL_ROOMS', { pattern: name, limit: 1 });
    if (rooms.length === 0) return toast(`There is no room ${name}.`);
    if (!(await askToDeleteRoom(name, rooms[0].messages - (rooms[0].deleted_messages ?? 0)))) return;
    const isWanted = beginNavigation();
    if (!(await change('REMOVE_ROOM', { room: name }))) return;
    toast(`${name} is deleted.`);
    if (isWanted()) go(adminAddress('rooms'), { replace: true });
  };
  return html`<section><button type="button" class="button danger" onClick=${() => attempt(remove())}>Delete the room</button></section>`;
}
