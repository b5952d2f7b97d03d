// Finding, joining and creating rooms.

import { html, useEffect, useRef, useState } from '/lib/preact.js';
import { client, errorMessage, useIsExternal } from './client.js';
import { beginNavigation, conversationAddress, go } from './address.js';
import { closeDialog, openDialog, toast } from './layers.js';
import { count, Icon } from './parts.js';
import { folded } from './folding.js';
import { bestRoom, literalName, nameForTitle, roomsCalled, roomsMatching } from './titles.js';
import { withTypeAhead } from './typing.js';

const ROOMS_PAGE = 200;
const ROOMS_MAX = 20_000; // Maximum number of rooms to load for matching titles.
const SHOWN_STEP = 50; // Rooms that are shown at first, and that "Show more" adds.
const CREATE_ATTEMPTS = 3;
export const TITLE_MAX = 80; // Characters.

/**
 * Loads the rooms that the user may see, up to `max`. Titles have to be matched in the client, because servers search
 * only by name.
 */
export async function loadRooms(onPage = null, max = ROOMS_MAX) {
  const rooms = [];
  for (let more = true; more && rooms.length < max;) {
    const page = await client.request('ROOMS', { after: rooms.at(-1)?.room, limit: ROOMS_PAGE });
    rooms.push(...page.rooms);
    more = page.more;
    onPage?.([...rooms]);
  }
  return rooms;
}

const randomSuffix = () => crypto.getRandomValues(new Uint32Array(1))[0].toString(36);

/**
 * Creates a room whose name is derived from the typed text, and returns that name. If the text differs from the name,
 * the text becomes the room's title.
 */
async function create(text, options) {
  for (let attempt = 1; ; attempt++) {
    const room = nameForTitle(text, randomSuffix(), attempt > 1);
    try {
      await client.createRoom(room, options);
    } catch (error) {
      // The derived name is taken by a room with a different title. Try another name, unless the user typed this exact
      // room name.
      if (error.code === 'ROOM_EXISTS' && !literalName(text) && attempt < CREATE_ATTEMPTS) continue;
      throw error;
    }
    const title = text.trim().replace(/^#\s*/, '');
    if (title !== room.slice(1)) {
      await client
        .request('SET_ROOM', { room, title }, { write: true })
        .catch(error => toast(`The title was not saved. ${errorMessage(error)}`));
    }
    return room;
  }
}

const ONLY_INVITED = 'Your account is external: you can join only the rooms to which you are invited.';
const POSTING = { moderators: 'read-only', nobody: 'archived' };

/** A room's icon, title, name and topic, for a list row. */
export function RoomSummary({ room, note = '' }) {
  const details = [note, room.title && room.room, POSTING[room.posting], room.topic].filter(Boolean).join(' · ');
  return html`
    <span class="sign"><${Icon} name=${room.private ? 'lock' : 'hash'} size=${16} /></span>
    <span class="choice-text"><b><bdi>${room.title ?? room.room}</bdi></b>${details && html`<small dir="auto">${details}</small>`}</span>`;
}

/** Opens the room that `action` resolves to, if any, unless the user has moved on. */
function enter(action) {
  const isWanted = beginNavigation();
  return withTypeAhead(async moveText => {
    const room = await action();
    if (!room || !isWanted()) return;
    closeDialog();
    go(conversationAddress(room));
    moveText();
  });
}

export function Rooms() {
  const isExternal = useIsExternal();
  const [text, setText] = useState('');
  const [rooms, setRooms] = useState(null);
  const [error, setError] = useState(null);
  const [shownMax, setShownMax] = useState(SHOWN_STEP);
  const pending = useRef(new Map()).current;
  const typed = folded(text).trim().replace(/^#\s*/, '');

  useEffect(() => void loadRooms(setRooms).catch(failure => setError(errorMessage(failure))), []);

  // Runs one action per name at a time, so that pressing Enter twice does not create two rooms.
  const run = async (name, action, key = name) => {
    if (!pending.has(key)) pending.set(key, action());
    try {
      await enter(() => pending.get(key));
    } catch (failure) {
      setError(
        failure.code === 'ROOM_EXISTS' || (failure.code === 'FORBIDDEN' && name !== '#general')
          ? `${name} is private, or you are banned from it. A moderator can invite you.`
          : errorMessage(failure),
      );
    } finally {
      pending.delete(key);
    }
  };
  const join = async ({ room, member }) => {
    if (!member) await client.joinRoom(room);
    return room;
  };
  // Joins the best match. If nothing matches, creates the room, as on IRC.
  const joinOrCreate = async () => {
    const all = await loadRooms(setRooms);
    if (roomsCalled(text, all).length > 1)
      return setError(`Several rooms are called “${text.trim()}”. Choose one from the list.`);
    const best = bestRoom(text, all);
    if (best) return join(best);
    if (isExternal) return setError(ONLY_INVITED);
    try {
      return await create(text, {});
    } catch (failure) {
      if (failure.code !== 'ROOM_EXISTS' || !literalName(text)) throw failure;
      // Another user may have created it just now.
      return join({ room: literalName(text), member: false }).catch(() => Promise.reject(failure));
    }
  };
  const submit = event => {
    event.preventDefault();
    if (typed) run(literalName(text) ?? text.trim(), joinOrCreate);
  };
  const openForm = () => openDialog('Create a room', html`<${NewRoom} name=${text.trim()} />`);
  const exact = roomsCalled(text, rooms ?? []);
  const matches = typed
    ? roomsMatching(text, rooms ?? [])
    : (rooms ?? []).toSorted((a, b) => a.member - b.member || (b.invited ?? false) - (a.invited ?? false));
  const best = typed && exact.length < 2 && bestRoom(text, matches);
  const outcome = best ? `opens ${best.title ?? best.room}` : 'creates it';
  const shown = matches.slice(0, shownMax);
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
          <button type="button" class="choice ${one === best ? 'best' : ''}"
            onClick=${() => run(one.title ?? one.room, () => join(one), one.room)}>
            <${RoomSummary} room=${one} />
            <small>${one.member ? 'Joined' : one.invited ? 'You are invited' :
              count(one.members, 'member')}</small>
          </button>
        </li>`)}
    </ul>
    ${matches.length > shown.length && html`<button type="button" class="button" onClick=${() => setShownMax(shownMax + SHOWN_STEP)}>Show more</button>`}
    ${rooms?.length >= ROOMS_MAX && html`<p class="hint">Only the first ${rooms.length} rooms are searched. Enter another room's #name to join it.</p>`}
    ${isExternal && !error && html`<p class="hint">${ONLY_INVITED}</p>`}
    ${!isExternal && rooms && (typed ? exact : shown).length === 0 && html`<p class="hint">
      ${typed ? `There is no room ${literalName(text) ?? `“${text.trim()}”`} yet. “Join” ${outcome}.` :
        'There are no rooms yet. Enter a name to create the first one.'}</p>`}
    ${!isExternal && html`<footer class="dialog-foot">
      <button type="button" class="button" onClick=${openForm}><${Icon} name="plus" size=${16} />Create a room</button>
    </footer>`}`;
}

function NewRoom({ name }) {
  const [fields, setFields] = useState({ name, topic: '', isPrivate: false });
  const [error, setError] = useState(null);
  const [isBusy, setBusy] = useState(false);
  const set = name => event =>
    setFields(old => ({
      ...old,
      [name]: event.target.type === 'checkbox' ? event.target.checked : event.target.value,
    }));
  const submit = async event => {
    event.preventDefault();
    if (!fields.name.trim()) return setError('Enter a name for the room.');
    const shown = literalName(fields.name) ?? `“${fields.name.trim()}”`;
    const exists = `There is a room ${shown} already. Join it, or choose another name.`;
    const taken = `${shown} is or was the name of a private room. Choose another name.`;
    setBusy(true);
    try {
      await enter(async () => {
        if (roomsCalled(fields.name, await loadRooms()).length > 0) return setError(exists);
        return create(fields.name, { topic: fields.topic.trim() || undefined, private: fields.isPrivate });
      });
    } catch (failure) {
      setError(failure.code === 'ROOM_EXISTS' ? taken : errorMessage(failure));
    }
    setBusy(false);
  };
  return html`
    <form class="form" onSubmit=${submit}>
      ${error && html`<p class="notice bad" role="alert">${error}</p>`}
      <div class="field"><label for="room-name">Name of the room</label><input id="room-name" class="input" placeholder="garden"
        maxlength=${TITLE_MAX} autocapitalize="none" autocomplete="off" spellcheck=${false} autofocus value=${fields.name}
        onInput=${set('name')} /></div>
      <div class="field"><label for="room-topic">Topic</label><input id="room-topic" class="input" dir="auto" maxlength="512"
        placeholder="What the room is about (optional)" value=${fields.topic} onInput=${set('topic')} /></div>
      <label class="switch"><input type="checkbox" checked=${fields.isPrivate} onChange=${set('isPrivate')} />
        <span>Private<small>Only people you invite can join or see it.</small></span></label>
      <footer class="dialog-foot"><button type="button" class="button quiet" onClick=${closeDialog}>Cancel</button><button
        class="button primary" disabled=${isBusy}>Create</button></footer>
    </form>`;
}
