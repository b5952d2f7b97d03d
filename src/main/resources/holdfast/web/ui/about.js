// The details panel of a room or a user.

/** @import { Open } from '../core/model.js' */
import { conversationOf } from '../core/state.js';
import { isFavourite } from '../core/unread.js';
import { html, useLayoutEffect, useRef, useState } from '/lib/preact.js';
import { canModerate, client, isMuted, isRoom, title, useChat, wantsAll } from './client.js';
import { beginNavigation, conversationAddress, go, WIDE, searchAddress } from './address.js';
import { askToConfirm, avoidLastTap, singleClick } from './confirm.js';
import { askToDeleteRoom, countMessages } from './delete-room.js';
import { attempt } from './message.js';
import { Bans, Invite, Members } from './members.js';
import { Panel } from './panel.js';
import { RenameForm } from './rename.js';
import { useUser } from './person.js';
import { Retention } from './retention.js';
import { TITLE_MAX } from './rooms.js';
import { useSettingDraft } from './setting-drafts.js';
import { lastSeenText } from './time.js';
import { Webhooks } from './webhooks.js';

const TOPIC_MAX = 512; // Characters.
const SMALL_ROOM_MEMBERS_MAX = 32; // Up to this size, "All messages" includes replies (PROTOCOL.md).

export const About = ({
  open,
}) => html`
  <${Panel} name=${open.name} panel="about" heading="About ${title(open.name)}">
    <section><a class="button" href=${searchAddress(`in:${open.name} has:file `)}>Images and files</a></section>
    ${isRoom(open.name) ? html`<${AboutRoom} open=${open} />` : html`<${AboutPerson} name=${open.name} />`}
  <//>`;

/** @param {{ open: Open }} props */
function AboutRoom({ open }) {
  const { name, room } = open;
  const isGroup = useChat(state => conversationOf(state, name)?.isGroup);
  return html`
    <${Topic} name=${name} room=${room} />
    ${room && html`<${Retention} key=${name} name=${name} isOnHold=${room.isOnHold} />`}
    <${Mute} name=${name} />
    ${room?.role === 'owner' && html`<${Name} name=${name} /><${Title} name=${name} /><${Posting} name=${name} /><${Privacy} name=${name} isPrivate=${room.private} />`}
    <${Members} open=${open} />
    ${isGroup && !canModerate(room) && open.invited.length > 0 && html`<section><h3>Invited</h3><p>${open.invited.join(', ')}</p></section>`}
    ${canModerate(room) && html`
      <${Invite} name=${name} isOwner=${room.role === 'owner'} memberCount=${room.memberCount} invited=${open.invited} />
      <${Bans} name=${name} memberCount=${room.memberCount} />`}
    ${room?.role === 'owner' && html`<${Webhooks} room=${name} />`}
    <section><${Leave} name=${name} question=${leaveQuestion(room)} /></section>
    ${room?.role === 'owner' && html`<section><${DeleteOwnRoom} open=${open} /></section>`}`;
}

function leaveQuestion(room) {
  if (client.state.isGuest)
    return 'The messages stay, unless only guests have used this room and you are the last one.';
  return room?.private
    ? 'The messages stay. Unless you are the last to leave, you need a new invitation to rejoin.'
    : 'The messages stay. You can join again for as long as the room exists.';
}

/** Runs an action that removes the user from a room, and then goes elsewhere, unless the user has done so meanwhile. */
async function exit(name, action) {
  const isWanted = beginNavigation();
  await action();
  const next = WIDE.matches && client.state.conversations.find(one => one.name !== name);
  if (isWanted()) go(next ? conversationAddress(next.name) : '#/', { replace: true });
}

function Leave({ name, question }) {
  const [isBusy, setBusy] = useState(false);
  const run = () => {
    setBusy(true);
    attempt(exit(name, () => client.leaveRoom(name)).finally(() => setBusy(false)));
  };
  return isBusy
    ? html`<p class="hint" role="status">Waiting for the servers…</p>`
    : html`<${ConfirmButton} label="Leave ${title(name)}" question=${question} run=${run} />`;
}

/** @param {{ open: Open }} props */
function DeleteOwnRoom({ open: { name } }) {
  const run = async () => {
    if (await askToDeleteRoom(name, await countMessages(name)))
      await exit(name, () => client.request('DELETE_ROOM', { room: name }, { write: true }));
  };
  return html`<button type="button" class="button danger" onClick=${() => attempt(run())}>Delete the room</button>`;
}

function Topic({ name, room }) {
  const [draft, setDraft] = useSettingDraft(name, 'topic');
  const [isChosen, setChosen] = useState(false);
  const text = draft ?? room?.topic ?? '';
  const close = (expected = undefined) => {
    setChosen(false);
    setDraft(null, expected);
  };
  const save = async event => {
    event.preventDefault();
    if (await attempt(client.request('SET_TOPIC', { room: name, topic: text.trim() }, { write: true }))) close(draft);
  };
  const box = useRef();
  // A draft opens without the focus: it may come from another tab, while the user writes a message.
  useLayoutEffect(() => void (isChosen && box.current.focus()), [isChosen]);
  if (isChosen || draft !== null) {
    return html`
      <form class="field" onSubmit=${save}>
        <label for="topic">Topic</label>
        <textarea id="topic" ref=${box} class="input" rows="3" maxlength=${TOPIC_MAX} dir="auto" value=${text}
          onInput=${event => setDraft(event.target.value)} />
        <div class="buttons"><button class="button primary">Save</button><button type="button" class="button quiet"
          onClick=${() => close()}>Cancel</button></div>
      </form>`;
  }
  return html`
    <section>
      <h3>Topic</h3>
      <p class="topic" dir="auto">${room?.topic || html`<span class="hint">None yet.</span>`}</p>
      ${canModerate(room) && html`<button type="button" class="link-button"
        onClick=${() => setChosen(true)}>Change the topic</button>`}
    </section>`;
}

/**
 * A checkbox with a hint below it. It toggles immediately, and reverts if change(on) resolves to false. Disable a switch
 * that does not apply: hiding it would move another one under the pointer.
 */
export function Switch({ label, hint, checked, change, disabled = false }) {
  const [shown, setShown] = useState(checked);
  // A layout effect, because a later one would undo a click that came before it.
  useLayoutEffect(() => setShown(checked), [checked]);
  const onChange = async event => {
    const on = event.target.checked;
    setShown(on);
    if ((await change(on)) === false) setShown(!on);
  };
  return html`
    <label class="switch"><input type="checkbox" checked=${shown} disabled=${disabled} onChange=${onChange} /><span>
      ${label}${hint && html`<small>${hint}</small>`}</span></label>`;
}

function Mute({ name }) {
  const muted = useChat(state => isMuted(state.preferences, name));
  const isGroup = useChat(state => conversationOf(state, name)?.isGroup ?? false);
  const all = useChat(state => wantsAll(state.preferences, { name, isGroup }));
  // Only a level that differs from the room's default is stored.
  const level = on => (on === isGroup ? undefined : on ? 'all' : 'mentions');
  const hint = useChat(state => state.open?.room?.memberCount > SMALL_ROOM_MEMBERS_MAX)
    ? 'Notifications for every message here, except replies in threads, because this room is large.'
    : 'Notifications for every message and reply here, not only for mentions.';
  const isStarred = useChat(state => isFavourite(state.preferences, name));
  // A phone's header has no space for the star.
  return html`<section><div class="phone-only"><${Switch} label="Favourite" hint="Listed at the top, on all your devices."
    checked=${isStarred} change=${on => attempt(client.setPreference(`favourite.${name}`, on ? 'on' : undefined))} /></div>
    <${Switch} label="Mute" hint="No notifications, on all your devices." checked=${muted}
    change=${on => attempt(client.setPreference(`mute.${name}`, on ? 'on' : undefined))} />
    ${isRoom(name) && html`<${Switch} label="All messages" hint=${hint} disabled=${muted}
      checked=${all} change=${on => attempt(client.setPreference(`notify.${name}`, level(on)))} />`}</section>`;
}

const setRoom = (room, options) => attempt(client.request('SET_ROOM', { room, ...options }, { write: true }));

function Name({ name }) {
  const rename = wanted => attempt(client.request('RENAME_ROOM', { room: name, name: `#${wanted}` }, { write: true }));
  return html`<${RenameForm} label="Room name" name=${name.slice(1)} rename=${rename} draft=${useSettingDraft(name, 'name')}
    hint="Links and scripts that use ${name} keep working." />`;
}

function Title({ name }) {
  const saved = useChat(state => conversationOf(state, name)?.title ?? '');
  // Keeps the user's input even if the saved title loads or changes in the meantime.
  const [draft, setDraft] = useSettingDraft(name, 'title');
  const save = async event => {
    event.preventDefault();
    if (draft !== null && (await setRoom(name, { title: draft }))) setDraft(null, draft);
  };
  return html`
    <section>
      <h3>Title</h3>
      <form class="with-button" onSubmit=${save}>
        <input class="input" aria-label="Title" placeholder=${name} dir="auto" maxlength=${TITLE_MAX}
          autocomplete="off" value=${draft ?? saved} onInput=${({ target }) => setDraft(target.value === saved ? null : target.value)} />
        <button class="button">Set title</button>
      </form>
    </section>`;
}

function Posting({ name }) {
  const posting = useChat(state => conversationOf(state, name)?.posting);
  const reservesAll = useChat(state => state.open?.room?.reservesAll ?? false);
  const restore = async () => {
    const { rooms } = await client.request('ROOMS', { pattern: name, limit: 1 }, { read: 'linearizable' });
    const restored = rooms[0]?.was_read_only ? 'moderators' : 'members';
    await client.request('SET_ROOM', { room: name, posting: restored }, { write: true });
  };
  const archive = on => (on ? setRoom(name, { posting: 'nobody' }) : attempt(restore()));
  return html`
    <section>
      <${Switch} label="Read-only" hint="Only moderators can post. Everyone can react."
        checked=${posting === 'moderators'} change=${on => setRoom(name, { posting: on ? 'moderators' : 'members' })} disabled=${posting === 'nobody'} />
      <${Switch} label="Reserve @all" hint="Only moderators can notify the whole room." checked=${reservesAll}
        change=${on => setRoom(name, { reserve_all: on })} />
      <${Switch} label="Archived" hint="Nobody can post. The history stays visible." checked=${posting === 'nobody'} change=${archive} />
    </section>`;
}

function Privacy({ name, isPrivate }) {
  const warning = html`<p>Anyone can then join <bdi>${title(name)}</bdi> and read its whole history.</p>`;
  const change = async on =>
    (on || (await askToConfirm('Make this room public?', warning, 'Make public'))) &&
    attempt(client.request('SET_PRIVATE', { room: name, private: on }, { write: true }));
  return html`<section><${Switch} label="Private" hint="Only people who are invited can join." checked=${isPrivate}
    change=${change} /></section>`;
}

function AboutPerson({ name }) {
  const person = title(name);
  const me = useChat(state => state.me);
  const ignored = useChat(state => state.preferences.ignore ?? '')
    .split(' ')
    .filter(Boolean);
  const [found, , reload] = useUser(person);
  const user = found?.users[0];
  if (person === me) return html`<${Mute} name=${name} /><p class="hint">This conversation is for your own notes.</p>`;
  const ignore = on => attempt(client.ignore(person, on));
  const block = on => attempt(client.block(person, on).then(reload));
  return html`
    ${user && html`<p class="hint">${user.online ? 'Online now.' : `${lastSeenText(user)}.`}</p>`}
    <${Mute} name=${name} />
    <section><${Switch} label="Ignore" hint="Hides messages from ${person}, including in rooms. They are not notified."
      checked=${ignored.includes(person)} change=${ignore} /></section>
    ${user && html`<section><${Switch} label="Block" hint="${person} can no longer send you direct messages."
      checked=${user.blocked ?? false} change=${block} /></section>`}`;
}

/** A button that asks for confirmation before it acts. */
export function ConfirmButton({ label, question, run }) {
  const [asks, setAsks] = useState(false);
  const buttons = useRef();
  useLayoutEffect(() => {
    buttons.current?.scrollIntoView({ block: 'nearest' });
    avoidLastTap(buttons.current);
  }, [asks]);
  if (!asks)
    return html`<button type="button" class="button danger wraps" onClick=${() => setAsks(true)}>${label}</button>`;
  return html`
    <p class="notice warn" role="status">${question}</p>
    <div class="buttons stacked" ref=${buttons}><button type="button" class="button danger wraps" autofocus
      onClick=${singleClick(run)}>${label}</button><button type="button"
      class="button quiet" onClick=${() => setAsks(false)}>Cancel</button></div>`;
}
