// Finding users by username or real name, and starting a conversation with them.

import { html, useEffect, useRef, useState } from '/lib/preact.js';
import { client, realName, errorMessage, useChat, useIsExternal } from './client.js';
import { beginNavigation, conversationAddress, go } from './address.js';
import { ignoreRepeatedClicks } from './confirm.js';
import { closeDialog, toast } from './layers.js';
import { Avatar, Icon, moreHint, Name } from './parts.js';
import { TITLE_MAX } from './rooms.js';
import { folded } from './folding.js';
import { lastSeenText } from './time.js';
import { withTypeAhead } from './typing.js';
import { hasMouse } from './viewport.js';

const TYPED_MS = 150;
const SUGGESTIONS_MAX = 5;
// PROTOCOL.md, Limits.
const NAME_MAX = 32;
const GROUP_MAX = 20;

const searchTerm = text => folded(text).trim().replace(/^@/, '');

/** Loads up to `pages` pages of the accounts that match a USERS request. */
async function loadUsers(payload, pages) {
  const users = [];
  let more = true;
  for (let loaded = 0; more && loaded < pages; loaded++) {
    const page = await client.request('USERS', { ...payload, after: users.at(-1)?.username });
    users.push(...page.users);
    more = page.more;
  }
  return { users, more };
}

/**
 * Returns the accounts whose username starts with the word, followed by those whose real name contains it, and whether
 * there are more.
 */
async function find(word, pages = 1) {
  const name = [...word].slice(0, NAME_MAX).join('');
  const requests = [/^[a-z0-9_.-]*$/.test(name) && { pattern: name + '*' }, name && { name }].filter(Boolean);
  const responses = await Promise.all(requests.map(payload => loadUsers(payload, pages)));
  const users = [...new Map(responses.flatMap(one => one.users).map(user => [user.username, user])).values()];
  return { users, more: responses.some(one => one.more) };
}

/**
 * Searches for users that match the typed text, and returns { users, more, error }. `users` is null if `text` is null or
 * no response has arrived yet.
 */
export function usePeople(text, pages = 1) {
  const none = { users: null, more: false, error: null };
  const [found, setFound] = useState(none);
  const word = text === null ? null : searchTerm(text);
  useEffect(() => {
    if (word === null) return setFound(none);
    let isCurrent = true;
    const load = () =>
      find(word, pages).then(
        page => isCurrent && setFound({ ...none, ...page }),
        error => isCurrent && setFound({ ...none, error }),
      );
    const timer = setTimeout(load, found.users ? TYPED_MS : 0);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [word, pages]);
  return found;
}

/**
 * A form for choosing one user. `run` receives the username and resolves to whether it succeeded. Typing a real name
 * only shows suggestions to pick from, because real names are not unique.
 */
export function PersonForm({ label, action, run }) {
  const [text, setText] = useState('');
  const { users } = usePeople(text.trim() || null);
  const word = searchTerm(text);
  const suggested = users?.some(user => user.username === word) ? [] : (users?.slice(0, SUGGESTIONS_MAX) ?? []);
  const field = useRef();
  // The field is ready for the next name at once. Without the focus, that name would go to the message box.
  const choose = async username => {
    field.current.focus();
    setText('');
    if (!(await run(username))) setText(next => next || text);
  };
  const submit = event => {
    event.preventDefault();
    if (/^[a-z0-9_.-]+$/.test(word)) choose(word);
    else if (word)
      toast(suggested.length > 0 ? 'Choose the person from the list.' : `Nobody is named “${text.trim()}”.`);
  };
  return html`
    <form class="with-button" onSubmit=${submit}>
      <input ref=${field} class="input" aria-label=${label} placeholder="Name" autocapitalize="none" autocomplete="off" spellcheck=${false}
        value=${text} onInput=${event => setText(event.target.value)} />
      <button class="button">${action}</button>
    </form>
    ${suggested.length > 0 && html`
      <ul class="choose" aria-label="Suggestions" data-more=${moreHint(users.length, SUGGESTIONS_MAX)} onClickCapture=${ignoreRepeatedClicks}>
        ${suggested.map(({ username }) => html`
          <li key=${username}><button type="button" class="choice" onClick=${() => choose(username)}><${Avatar} name=${username} small />
            <span class="choice-text"><b><${Name} of=${username} /></b></span><small>${action}</small></button></li>`)}
      </ul>`}`;
}

/** Returns whether the room is a group that exactly these users can read: no invitation or link admits another. */
async function hasReaders(room, usernames) {
  const { rooms } = await client.request('ROOMS', { pattern: room, limit: 1 }, { read: 'linearizable' });
  if (!rooms[0]?.member || !rooms[0].group || !rooms[0].private || rooms[0].posting) return false;
  const { members, invited, has_links: hasLinks } = await client.request('MEMBERS', { room });
  return !invited && !hasLinks && members.map(member => member.username).join() === usernames.join();
}

/**
 * Returns a group room for the user and `others`, such as #anna-bob-cat. Creates it unless one exists with exactly
 * these readers.
 */
async function groupWith(others) {
  const all = [client.state.me, ...others].sort();
  // The name of a group says nothing once it, or one of its members, has been renamed.
  for (const { name, isGroup, members } of client.state.conversations) {
    if (isGroup && members.length > 0 && members.every(one => others.includes(one)) && (await hasReaders(name, all)))
      return name;
  }
  const title = [...all.map(name => realName(name).split(' ')[0] || name).join(', ')].slice(0, TITLE_MAX).join('');
  for (let number = 1; ; number++) {
    const suffix = number > 1 ? `-${number}` : '';
    const room = `#${all.join('-').slice(0, NAME_MAX - suffix.length)}${suffix}`;
    if (await hasReaders(room, all)) return room;
    try {
      await client.request('CREATE_GROUP', { room, title, usernames: others }, { write: true });
      return room;
    } catch (error) {
      if (error.code !== 'ROOM_EXISTS') throw error;
    }
  }
}

function open(conversation) {
  closeDialog();
  go(conversationAddress(conversation));
}

export function People() {
  const me = useChat(state => state.me);
  const isGuest = useChat(state => state.isGuest);
  const isExternal = useIsExternal();
  const [text, setText] = useState('');
  const [group, setGroup] = useState(null); // The selected usernames, or null when choosing a single user.
  const [busy, setBusy] = useState(false);
  const [pages, setPages] = useState(1);
  const field = useRef();
  const { users, more, error } = usePeople(text, pages);
  const beginGroup = () => {
    setGroup([]);
    if (hasMouse()) field.current.focus();
  };
  const choose = username => {
    if (!group) return open('@' + username);
    if (group.includes(username)) setGroup(group.filter(name => name !== username));
    else if (group.length < GROUP_MAX) setGroup([...group, username]);
    setText('');
  };
  const shown = users?.filter(user => !group || user.username !== me);
  // On Enter, search again for the current text. The displayed list may still show the results for earlier text.
  const chooseTyped = async moveText => {
    const word = searchTerm(text);
    const isWanted = beginNavigation();
    try {
      const matches = word ? (await find(word)).users.filter(user => !group || user.username !== me) : [];
      if (!group && !isWanted()) return;
      const chosen = matches.find(one => one.username === word) ?? (matches.length === 1 && matches[0]);
      if (chosen) choose(chosen.username);
      else if (matches.length > 1) toast('Choose the person from the list.');
      if (chosen && !group) moveText();
    } catch (failure) {
      toast(errorMessage(failure));
    }
  };
  const submit = event => {
    event.preventDefault();
    if (group) chooseTyped(() => {});
    else withTypeAhead(chooseTyped);
  };
  const write = async () => {
    setBusy(true);
    const isWanted = beginNavigation();
    try {
      await withTypeAhead(async moveText => {
        const conversation = group.length === 1 ? '@' + group[0] : await groupWith(group);
        if (!isWanted()) return;
        open(conversation);
        moveText();
      });
    } catch (failure) {
      toast(errorMessage(failure));
    }
    setBusy(false);
  };
  return html`
    <form class="with-button" onSubmit=${submit}>
      <input ref=${field} class="input" aria-label="Person" placeholder="Name" maxlength="33" autocapitalize="none" autocomplete="off"
        spellcheck=${false} autofocus value=${text} onInput=${event => setText(event.target.value)} />
      ${group ? html`<button key="write" type="button" class="button primary" disabled=${busy || group.length === 0} onClick=${write}>Write</button>`
        : !isGuest && !isExternal && html`<button key="several" type="button" class="button" onClick=${beginGroup}>Several people</button>`}
    </form>
    ${group && html`<p class="hint" role="status" data-unsaved=${group.length > 0}>${group.length > 0 ? `To ${group.join(', ')}` : 'Choose the people. You get a private room with them.'}</p>`}
    ${error && html`<p class="notice bad" role="alert">${errorMessage(error)}</p>`}
    <ul class="choose">
      ${shown?.map(({ username, online, last_seen, pending, guest, disabled }) => html`
        <li key=${username}>
          <button type="button" class="choice" aria-pressed=${group?.includes(username)} onClick=${() => choose(username)}>
            <${Avatar} name=${username} online=${online} small />
            <span class="choice-text"><b><${Name} of=${username} /></b>${guest && html` <small>guest</small>`}</span>
            ${group?.includes(username) ? html`<${Icon} name="check" />` : html`
              <small>${username === me ? 'Notes to yourself' : disabled ? 'Disabled' : online ? 'Online' : lastSeenText({ last_seen, pending }, 'Seen')}</small>`}
          </button>
        </li>`)}
    </ul>
    ${more && html`<button type="button" class="button" onClick=${() => setPages(pages + 1)}>Show more</button>`}
    ${shown?.length === 0 && html`<p class="hint">Nobody is named “${searchTerm(text)}”.</p>`}`;
}
