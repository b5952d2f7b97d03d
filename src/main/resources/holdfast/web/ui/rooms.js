// Finding, joining and creating rooms.

import { html, useEffect, useState } from '/lib/preact.js';
import { client, sentence } from './client.js';
import { conversationAddress, go } from './address.js';
import { closeDialog, openDialog } from './layers.js';
import { count, Icon } from './parts.js';
import { folded } from './text.js';

const TYPED_MS = 150;

const ROOM = /^#[a-z0-9][a-z0-9_.-]{0,31}$/;
const ROOM_RULE =
  'A name has up to 32 letters (a to z), digits, dots, hyphens or underscores, and begins with a letter or a digit.';

/** The room that is meant: "Schach Club" is #schach-club, "Küche" #kuche. */
const roomName = text => '#' + folded(text).trim().replace(/^#\s*/, '').replace(/\s+/g, '-');

/** As on IRC: who joins a room that does not exist creates it. The rooms there are stand below the field. */
async function joinOrCreate(room) {
  try {
    await client.joinRoom(room);
  } catch (error) {
    if (error.code !== 'NO_SUCH_ROOM') throw error;
    await client.createRoom(room, {});
  }
}

function enter(room) {
  closeDialog();
  go(conversationAddress(room));
}

export function Rooms() {
  const [text, setText] = useState('');
  const [rooms, setRooms] = useState(null);
  const [error, setError] = useState(null);
  const room = roomName(text);

  useEffect(() => {
    const word = roomName(text).replace(/[^\w.-]/g, '');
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
      await joinOrCreate(name);
      enter(name);
    } catch (failure) {
      setError(
        ['FORBIDDEN', 'ROOM_EXISTS'].includes(failure.code)
          ? `${name} is private, or you are banned from it. A moderator can invite you.`
          : sentence(failure),
      );
    }
  };
  const submit = event => {
    event.preventDefault();
    if (ROOM.test(room)) join(room);
    else if (room !== '#') setError(ROOM_RULE);
  };
  const create = () => openDialog('Create a room', html`<${NewRoom} name=${text.trim()} />`);
  const shown =
    rooms
      ?.filter(one => one.room.includes(room === '#' ? '' : room.slice(1)))
      .sort((a, b) => a.member - b.member || (b.invited ?? false) - (a.invited ?? false)) ?? [];
  return html`
    <form class="with-button" onSubmit=${submit}>
      <input class="input" aria-label="Room" placeholder="Name of a room" maxlength="33" autocapitalize="none" autocomplete="off"
        spellcheck=${false} autofocus value=${text} onInput=${event => { setText(event.target.value); setError(null); }} />
      <button class="button primary">Join</button>
    </form>
    ${error && html`<p class="notice bad" role="alert">${error}</p>`}
    <ul class="choose">
      ${shown.map(one => html`
        <li key=${one.room}>
          <button type="button" class="choice" onClick=${() => (one.member ? enter(one.room) : join(one.room))}>
            <span class="sign"><${Icon} name=${one.private ? 'lock' : 'hash'} size=${16} /></span>
            <span class="choice-text"><b>${one.room}</b>${one.topic && html`<small dir="auto">${one.topic}</small>`}</span>
            <small>${one.member ? 'Joined' : one.invited ? 'You are invited' :
              count(one.members, 'member')}</small>
          </button>
        </li>`)}
    </ul>
    ${rooms && shown.length === 0 && html`<p class="hint">
      ${room === '#' ? 'There are no rooms yet. Enter a name, and you make the first one.' :
        ROOM.test(room) ? `There is no room ${room} yet. “Join” creates it.` : ROOM_RULE}</p>`}
    <footer class="dialog-foot">
      <button type="button" class="button" onClick=${create}><${Icon} name="plus" size=${16} />Create a room</button>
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
    const room = roomName(fields.name);
    if (!ROOM.test(room)) {
      setError(ROOM_RULE);
      return;
    }
    try {
      await client.createRoom(room, { topic: fields.topic.trim() || undefined, private: fields.isPrivate });
      enter(room);
    } catch (failure) {
      setError(
        failure.code === 'ROOM_EXISTS'
          ? `There is a room ${room} already. Join it, or choose another name.`
          : sentence(failure),
      );
    }
  };
  return html`
    <form class="form" onSubmit=${submit}>
      ${error && html`<p class="notice bad" role="alert">${error}</p>`}
      <div class="field"><label for="room-name">Name of the room</label><input id="room-name" class="input" placeholder="garden"
        maxlength="33" autocapitalize="none" autocomplete="off" spellcheck=${false} autofocus value=${fields.name}
        onInput=${set('name')} /></div>
      <div class="field"><label for="room-topic">Topic</label><input id="room-topic" class="input" dir="auto" maxlength="512"
        placeholder="What it is about, if you like" value=${fields.topic} onInput=${set('topic')} /></div>
      <label class="switch"><input type="checkbox" checked=${fields.isPrivate} onChange=${set('isPrivate')} />
        <span>Private<small>Only people you invite can join or see it.</small></span></label>
      <footer class="dialog-foot"><button type="button" class="button quiet" onClick=${closeDialog}>Cancel</button><button
        class="button primary">Create</button></footer>
    </form>`;
}
