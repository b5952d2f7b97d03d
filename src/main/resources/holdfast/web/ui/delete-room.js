// The questions that precede the deletion of rooms.

import { conversationOf } from '../core/state.js';
import { html, useEffect, useLayoutEffect, useState } from '/lib/preact.js';
import { client, title } from './client.js';
import { closeDialog, openDialog } from './layers.js';
import { attempt } from './message.js';
import { count } from './parts.js';
import { loadRooms } from './rooms.js';

/**
 * Resolves to true once the user has confirmed with the room's name, and to false if the dialog closes otherwise.
 *
 * @param {string} name
 * @param {number} messages
 * @returns {Promise<boolean>}
 */
export const askToDeleteRoom = (name, messages) =>
  new Promise(resolve =>
    openDialog('Delete this room?', html`<${Question} name=${name} messages=${messages} resolve=${resolve} />`),
  );

/** @param {{ name: string, messages: number, resolve: (isConfirmed: boolean) => void }} props */
function Question({ name, messages, resolve }) {
  const [typed, setTyped] = useState('');
  useLayoutEffect(() => () => resolve(false), [resolve]);
  const isNamed = [name, name.slice(1)].includes(typed.trim().toLowerCase());
  /** @param {Event} event */
  const submit = event => {
    event.preventDefault();
    if (!isNamed) return;
    resolve(true);
    closeDialog();
  };
  return html`
    <form class="form" onSubmit=${submit}>
      <p><bdi>${title(name)}</bdi> is deleted for everyone, with its ${count(messages, 'message')} and all files. This cannot be undone.</p>
      <div class="field"><label for="deleted-room">Type ${name} to confirm</label><input id="deleted-room" class="input"
        autocapitalize="none" autocomplete="off" spellcheck=${false} autofocus value=${typed}
        onInput=${(/** @type {{ target: HTMLInputElement }} */ event) => setTyped(event.target.value)} /></div>
      <footer class="dialog-foot"><button type="button" class="button quiet" onClick=${closeDialog}>Cancel</button><button
        class="button danger" disabled=${!isNamed}>Delete</button></footer>
    </form>`;
}

/**
 * Resolves to the number of messages in a room that the user owns, without deleted ones.
 *
 * @param {string} room
 */
export async function countMessages(room) {
  const [{ rooms }, { expired = 0 }] = await Promise.all([
    client.request('ROOMS', { pattern: room, limit: 1 }),
    client.request('HISTORY', { conversation: room, limit: 1 }),
  ]);
  return Math.max(0, (conversationOf(client.state, room)?.lastSeq ?? 0) - expired - (rooms[0]?.deleted_messages ?? 0));
}

/** Resolves to the rooms with messages that the user owns and is alone in, or was the last to leave. */
async function solitaryRooms() {
  const found = [];
  for (const { room, member, members, invited, private: isPrivate, on_hold: isOnHold } of await loadRooms(
    null,
    Infinity,
  )) {
    if (isOnHold) continue;
    // An empty private room is listed only to its last member.
    if (isPrivate && members === 0 && !invited) found.push({ room, messages: null });
    const lastSeq = conversationOf(client.state, room)?.lastSeq;
    if (!member || members > 1 || !lastSeq) continue;
    const [own, messages] = await Promise.all([client.request('MEMBERS', { room, limit: 1 }), countMessages(room)]);
    if (own.members[0]?.role === 'owner') found.push({ room, messages });
  }
  return found;
}

/** Checkboxes named `rooms`, for the rooms that can be deleted with the account. */
export function SolitaryRooms() {
  const [rooms, setRooms] = useState(/** @type {{ room: string, messages: number | null }[]} */ ([]));
  useEffect(() => void attempt(solitaryRooms().then(setRooms)), []);
  return (
    rooms.length > 0 &&
    html`
    <fieldset>
      <legend>These rooms have no other member</legend>
      ${rooms.map(({ room, messages }) => html`
        <label key=${room} class="switch"><input type="checkbox" name="rooms" value=${room} /><span>Delete <bdi>${title(room)}</bdi>
          ${' '}too<small>${messages === null ? 'You were the last to leave it' : count(messages, 'message')}</small></span></label>`)}
    </fieldset>`
  );
}
