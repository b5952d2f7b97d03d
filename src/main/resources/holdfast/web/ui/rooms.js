// Finding, joining and creating rooms.

import { html, useEffect, useState } from '/lib/preact.js';
import { client, sentence } from './client.js';
import { conversationAddress, go } from './address.js';
import { closeDialog, openDialog, toast } from './layers.js';
import { useRequest } from './panel.js';
import { count, Icon } from './parts.js';
import { folded, suggestedName } from './folding.js';

const TYPED_MS = 150;

const WORD_MAX = 31; // Of a pattern between two stars.
const LISTED_MAX = 200; // Servers search by name, so only this many rooms are found by their titles.
export const TITLE_MAX = 80; // Characters.

/** The room that is meant: "Schach Club" is #schach-club, "Küche" #kuche. Just '#' if the text has no Latin letters or digits. */
const roomName = text => '#' + suggestedName(text, '-');

/** Creates a room for what was typed, and returns its name. A text that differs from the name becomes the title. */
async function create(text, options) {
  const room =
    roomName(text) === '#' ? `#room-${crypto.getRandomValues(new Uint32Array(1))[0].toString(36)}` : roomName(text);
  await client.createRoom(room, options);
  const title = text.trim().replace(/^#\s*/, '');
  if (title !== room.slice(1)) {
    await client
      .request('SET_ROOM', { room, title }, { write: true })
      .catch(error => toast(`The title was not saved. ${sentence(error)}`));
  }
  return room;
}

/** As on IRC: who joins a room that does not exist creates it. The rooms there are stand below the field. */
async function joinOrCreate(text) {
  const room = roomName(text);
  try {
    if (room !== '#') return await client.joinRoom(room).then(() => room);
  } catch (error) {
    if (error.code !== 'NO_SUCH_ROOM') throw error;
  }
  return create(text, {});
}

const POSTING = { moderators: 'read-only', nobody: 'archived' };

/** A room's sign, title, name and topic, for a row of a list. */
export function RoomSummary({ room }) {
  const details = [room.title && room.room, POSTING[room.posting], room.topic].filter(Boolean).join(' · ');
  return html`
    <span class="sign"><${Icon} name=${room.private ? 'lock' : 'hash'} size=${16} /></span>
    <span class="choice-text"><b><bdi>${room.title ?? room.room}</bdi></b>${details && html`<small dir="auto">${details}</small>`}</span>`;
}

function enter(room) {
  closeDialog();
  go(conversationAddress(room));
}

export function Rooms() {
  const [text, setText] = useState('');
  const [rooms, setRooms] = useState(null);
  const [error, setError] = useState(null);
  const [listed] = useRequest('ROOMS', { limit: LISTED_MAX });
  const room = roomName(text);
  const typed = folded(text).trim().replace(/^#\s*/, '');
  const titled = listed?.rooms.filter(one => one.title && folded(one.title).includes(typed)) ?? [];

  useEffect(() => {
    const word = room.slice(1, WORD_MAX + 1);
    const timer = setTimeout(
      () =>
        client.request('ROOMS', { pattern: word ? `*${word}*` : '*' }).then(
          found => setRooms(found.rooms),
          failure => setError(sentence(failure)),
        ),
      rooms ? TYPED_MS : 0,
    );
    return () => clearTimeout(timer);
  }, [text]);

  const join = async name => {
    try {
      enter(await joinOrCreate(name));
    } catch (failure) {
      setError(
        ['FORBIDDEN', 'ROOM_EXISTS'].includes(failure.code)
          ? `${roomName(name)} is private, or you are banned from it. A moderator can invite you.`
          : sentence(failure),
      );
    }
  };
  const submit = event => {
    event.preventDefault();
    if (typed) join((!text.startsWith('#') && titled.find(one => folded(one.title) === typed)?.room) || text);
  };
  const openForm = () => openDialog('Create a room', html`<${NewRoom} name=${text.trim()} />`);
  const named = rooms?.filter(one => !typed || (room !== '#' && one.room.includes(room.slice(1)))) ?? [];
  const shown = [...new Map([...named, ...titled].map(one => [one.room, one])).values()].sort(
    (a, b) => a.member - b.member || (b.invited ?? false) - (a.invited ?? false),
  );
  return html`
    <form class="with-button" onSubmit=${submit}>
      <input class="input" aria-label="Room" placeholder="Name of a room" maxlength=${TITLE_MAX} autocapitalize="none" autocomplete="off"
        spellcheck=${false} autofocus value=${text} onInput=${event => { setText(event.target.value); setError(null); }} />
      <button class="button primary">Join</button>
    </form>
    ${error && html`<p class="notice bad" role="alert">${error}</p>`}
    <ul class="choose">
      ${shown.map(one => html`
        <li key=${one.room}>
          <button type="button" class="choice" onClick=${() => (one.member ? enter(one.room) : join(one.room))}>
            <${RoomSummary} room=${one} />
            <small>${one.member ? 'Joined' : one.invited ? 'You are invited' :
              count(one.members, 'member')}</small>
          </button>
        </li>`)}
    </ul>
    ${rooms && shown.length === 0 && html`<p class="hint">
      ${typed ? `There is no room ${room === '#' ? `“${text.trim()}”` : room} yet. “Join” creates it.` :
        'There are no rooms yet. Enter a name, and you make the first one.'}</p>`}
    <footer class="dialog-foot">
      <button type="button" class="button" onClick=${openForm}><${Icon} name="plus" size=${16} />Create a room</button>
    </footer>`;
}

function NewRoom({ name }) {
  const [fields, setFields] = useState({ name, topic: '', isPrivate: false });
  const [error, setError] = useState(null);
  const set = name => event =>
    setFields(old => ({
      ...old,
      [name]: event.target.type === 'checkbox' ? event.target.checked : event.target.value,
    }));
  const submit = async event => {
    event.preventDefault();
    if (!fields.name.trim()) return setError('Enter a name for the room.');
    try {
      enter(await create(fields.name, { topic: fields.topic.trim() || undefined, private: fields.isPrivate }));
    } catch (failure) {
      setError(
        failure.code === 'ROOM_EXISTS'
          ? `There is a room ${roomName(fields.name)} already. Join it, or choose another name.`
          : sentence(failure),
      );
    }
  };
  return html`
    <form class="form" onSubmit=${submit}>
      ${error && html`<p class="notice bad" role="alert">${error}</p>`}
      <div class="field"><label for="room-name">Name of the room</label><input id="room-name" class="input" placeholder="garden"
        maxlength=${TITLE_MAX} autocapitalize="none" autocomplete="off" spellcheck=${false} autofocus value=${fields.name}
        onInput=${set('name')} /></div>
      <div class="field"><label for="room-topic">Topic</label><input id="room-topic" class="input" dir="auto" maxlength="512"
        placeholder="What it is about, if you like" value=${fields.topic} onInput=${set('topic')} /></div>
      <label class="switch"><input type="checkbox" checked=${fields.isPrivate} onChange=${set('isPrivate')} />
        <span>Private<small>Only people you invite can join or see it.</small></span></label>
      <footer class="dialog-foot"><button type="button" class="button quiet" onClick=${closeDialog}>Cancel</button><button
        class="button primary">Create</button></footer>
    </form>`;
}
