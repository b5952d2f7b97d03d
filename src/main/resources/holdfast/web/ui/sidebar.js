// The list of conversations, with the account and the connection below.

import { fromUnsent, own } from '../core/messages.js';
import { conversationOf } from '../core/state.js';
import { deviceStorage } from '../core/storage.js';
import { unreadMentions, unreadOf } from '../core/unread.js';
import { hasContent, isDraft, isMessage, unsentIn } from '../core/unsent.js';
import { Component, h, html, useEffect, useLayoutEffect, useMemo, useRef, useState } from '/lib/preact.js';
import { client, isMuted, isRoom, realName, senderName, title, useChat, useTitle } from './client.js';
import { adminAddress, conversationAddress, MENTIONS_ADDRESS, WIDE } from './address.js';
import { groupLabel } from './group-label.js';
import { openDialog } from './layers.js';
import { openSettings, openPeople, openRooms, openSwitcher } from './open.js';
import { Avatar, badge, Icon, IconButton, Name, ConversationIcon } from './parts.js';
import { Logo } from './logo.js';
import { LongList } from './long-list.js';
import { Saved } from './pins.js';
import { rowChanges } from './row-changes.js';
import { forYou, listed, sections, withUnsentOnly } from './sections.js';
import { ConnectionStatus } from './status.js';
import { plain } from './text.js';
import { shortTime } from './time.js';
import { alphabetical, needsName, titleOf } from './titles.js';
import { hasMouse } from './viewport.js';

const INVITATIONS_MAX = 50; // Servers list no more than this with the conversations.
const FAILURES = { rejected: 'Not sent', unknown: 'Possibly not sent' }; // By a message's status.

/**
 * Returns the conversations' names in display order. That order is fixed while `isHeld` is true, so that a row does not
 * move just before it is clicked. New conversations are then added at the end.
 */
function useOrder(isHeld, isAlone) {
  // A message renders the list again only if the user can see its row move.
  useChat(state => (isAlone && !isHeld && !WIDE.matches ? state.conversations : alphabetical(state.conversations)));
  const names = listed(client.state.conversations);
  const places = useRef(null);
  return useMemo(() => {
    const held = isHeld && places.current;
    const placeOf = name => held.get(name) ?? held.size;
    const shown = held ? names.toSorted((a, b) => placeOf(a) - placeOf(b)) : names;
    places.current = isHeld && new Map(shown.map((name, place) => [name, place]));
    return shown;
  }, [names, isHeld]);
}

export function Sidebar({ current, page, children }) {
  const isAlone = page === 'list';
  const isAdministrator = useChat(state => state.isAdministrator);
  const [isPointedAt, setPointedAt] = useState(false);
  // Freeze the order while the pointer is over the list. A touch screen cannot detect that, so there the order is
  // frozen for as long as the list is the only view shown.
  const conversations = useOrder(isPointedAt || (isAlone && !hasMouse()), isAlone);
  const isWide = useChat(() => WIDE.matches);
  const invitedTo = useChat(state => state.invitedTo);
  const me = useChat(state => state.me);
  const lacksName = useChat(state => state.isNew && !own(state.profiles, state.me)?.name);
  const list = useRef();
  const liftedNames = useChat(state => forYou(state).join());
  const preferences = useChat(state => state.preferences);
  const { lifted, favourites, rooms, people } = useMemo(
    () => sections(client.state, conversations),
    [conversations, liftedNames, preferences],
  );
  // Rows are inserted above the open one until the list is complete.
  const isComplete = useChat(state => state.isListComplete);
  useEffect(() => showCurrentRow(list.current), [current, isComplete, isWide, conversations.includes(current)]);
  return html`
    <div class="sidebar" role=${isAlone ? 'main' : 'region'} aria-label="Holdfast">
      <div class="sidebar-head">
        <${Logo} size=${24} />
        ${isAlone ? html`<h1 class="brand">Holdfast</h1>` : html`<p class="brand">Holdfast</p>`}
        <${IconButton} icon="bookmark" label="Saved messages" onClick=${() => openDialog('Saved messages', html`<${Saved} />`)} />
        <${IconButton} icon="search" label="Go to or search (Ctrl+K)" onClick=${openSwitcher} />
      </div>
      ${children}
      <${OutOfView} list=${list} side="above" />
      <nav class="sidebar-list" ref=${list} aria-label="Conversations" onPointerEnter=${() => setPointedAt(hasMouse())}
        onPointerLeave=${() => setPointedAt(false)}>
        ${conversations.length === 0 &&
          html`<p class="hint phone-only">Join a room, or send a direct message. Anyone who joins a room can read its history.</p>`}
        <${MentionsRow} isCurrent=${page === 'mentions'} />
        ${isAdministrator && html`
          <a class="row shortcut ${page === 'admin' ? 'current' : ''}" href=${adminAddress('people')} aria-current=${page === 'admin' ? 'page' : null}>
            <span class="sign"><${Icon} name="shield" size=${16} /></span><span>Administration</span></a>`}
        <${UnsentRows} current=${current} />
        ${lifted.length > 0 && html`<${Section} name=${isWide ? 'Invitations' : 'For you'} canCollapse=${false}
          conversations=${lifted} current=${current} />`}
        ${invitedTo.length >= INVITATIONS_MAX && html`<button type="button" class="row add" onClick=${openRooms}><span class="sign"></span>All invitations</button>`}
        ${favourites.length > 0 && html`<${Section} name="Favourites" conversations=${favourites} current=${current} />`}
        <${Section} name="Rooms" conversations=${rooms} current=${current} />
        <button type="button" class="row add" onClick=${openRooms}><span class="sign"><${Icon} name="plus"
          size=${16} /></span>Join a room</button>
        <${Section} name="People" conversations=${people} current=${current} />
        <button type="button" class="row add" onClick=${openPeople}><span class="sign"><${Icon} name="plus"
          size=${16} /></span>Write to somebody</button>
        ${lacksName && html`<button type="button" class="row add" onClick=${openSettings}><span class="sign"><${Icon} name="edit"
          size=${16} /></span>Add your full name</button>`}
      </nav>
      <${OutOfView} list=${list} side="below" />
      <div class="sidebar-foot">
        <button type="button" class="account" aria-label="Settings of ${me}" onClick=${openSettings}>
          <${Avatar} name=${me} small /><span class="account-name"><${Name} of=${me} /></span><${Icon} name="gear" size=${18} />
        </button>
        <div class="sidebar-status"><${ConnectionStatus} /><a href="/cluster">Cluster</a></div>
      </div>
    </div>`;
}

/** Scrolls to the row of the open conversation, unless it is in view. */
function showCurrentRow(list) {
  const row = list.querySelector('li.current, li > .current');
  if (!row || list.clientHeight === 0) return;
  const [inner, outer] = [row.getBoundingClientRect(), list.getBoundingClientRect()];
  if (inner.top < outer.top || inner.bottom > outer.bottom) row.scrollIntoView({ block: 'center' });
}

const OUT_OF_VIEW_BUTTON_PX = 40; // How far the button of `OutOfView` reaches into the list.

/** Returns the index from which on `holds` is true, by binary search. Reading a row's position is slow. */
function firstIndex(rows, holds) {
  let [low, high] = [0, rows.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (holds(rows[middle])) high = middle;
    else low = middle + 1;
  }
  return low;
}

/**
 * Returns the unread rows that are more than half hidden on one side of the scrolled list, nearest first. If there are
 * any, a button appears, and the rows under it count too.
 */
function hiddenRows(list, side) {
  // On a phone, a conversation hides the list. All positions are then 0, which would count as above.
  if (list.clientHeight === 0) return [];
  const rows = [...list.querySelectorAll('li.unread')];
  const listTop = list.getBoundingClientRect().top;
  const middle = row => {
    const { top, height } = row.getBoundingClientRect();
    return top + height / 2 - listTop;
  };
  const firstBelow = y => firstIndex(rows, row => middle(row) > y);
  const beyond = inset =>
    side === 'above' ? rows.slice(0, firstBelow(inset)).reverse() : rows.slice(firstBelow(list.clientHeight - inset));
  return beyond(0).length > 0 ? beyond(OUT_OF_VIEW_BUTTON_PX) : [];
}

/** Counts the unread rows that are scrolled out of view, and scrolls to the nearest, preferring those that notify. */
function OutOfView({ list, side }) {
  const [rows, setRows] = useState(0);
  const [alerts, setAlerts] = useState(0);
  useEffect(() => {
    const element = list.current;
    let frame = null;
    const update = () => {
      frame = null;
      const hidden = hiddenRows(element, side);
      setRows(hidden.length);
      setAlerts(hidden.reduce((sum, row) => sum + Number(row.dataset.alerts ?? 0), 0));
    };
    const schedule = () => (frame ??= requestAnimationFrame(update));
    const sizes = new ResizeObserver(schedule);
    const changes = new MutationObserver(schedule);
    sizes.observe(element);
    changes.observe(element, { subtree: true, childList: true, attributeFilter: ['class', 'data-alerts'] });
    element.addEventListener('scroll', schedule, { passive: true });
    return () => {
      cancelAnimationFrame(frame);
      sizes.disconnect();
      changes.disconnect();
    };
  }, []);
  const show = () => {
    const hidden = hiddenRows(list.current, side);
    (hidden.find(row => row.dataset.alerts) ?? hidden[0])?.scrollIntoView({ block: 'center' });
  };
  return html`
    <div class="out-of-view ${side}">
      ${rows > 0 && html`<button type="button" onClick=${show}><${Icon} name="down" size=${14} />${rows} unread ${side}
        ${alerts > 0 && html` <span class="count urgent">${badge(alerts)} for you</span>`}</button>`}
    </div>`;
}

/** Shows a room's title. If another room has the same title, the room's name follows, and is never truncated. */
const RoomName = ({ row: { name, roomTitle, isAmbiguous } }) =>
  isAmbiguous
    ? html`<span class="names"><bdi class="real-name">${roomTitle}</bdi> <bdi class="username" dir="ltr">${name}</bdi></span>`
    : html`<bdi>${roomTitle || name.slice(1)}</bdi>`;

function InvitationRow({ row, isCurrent }) {
  const { name, alerts } = row;
  useTitle(name);
  return html`
    <li class="unread" data-alerts=${alerts}>
      <a class="row invited unread ${isCurrent ? 'current' : ''}" href=${conversationAddress(name)}
        aria-current=${isCurrent ? 'page' : null}>
        <span class="sign"><${Icon} name="hash" size=${16} /></span>
        <span class="row-name"><${RoomName} row=${row} /></span><span class="count urgent">Invitation</span>
      </a>
    </li>`;
}

/** Leads to unsent text whose conversation has no row, for example because the room was deleted. */
function UnsentRows({ current }) {
  useChat(state => withUnsentOnly(state).join());
  // A draft to a person has no row only because the conversation has not begun.
  const isOnlyDraft = name => !isRoom(name) && unsentIn(client.state, name).every(one => isDraft(one) && !one.error);
  return withUnsentOnly(client.state).map(
    name => html`
    <a key=${name} class="row shortcut unread ${name === current ? 'current' : ''}" href=${conversationAddress(name)}>
      <span class="sign"><${Icon} name="send" size=${16} /></span><span>${title(name)}</span>
      ${isOnlyDraft(name) ? html`<span class="count">Draft</span>` : html`<span class="count urgent">Not sent</span>`}
    </a>`,
  );
}

function MentionsRow({ isCurrent }) {
  const unread = useChat(state => unreadMentions(state).length);
  return html`
    <a class="row shortcut ${isCurrent ? 'current' : ''} ${unread > 0 ? 'unread' : ''}" href=${MENTIONS_ADDRESS}
      aria-current=${isCurrent ? 'page' : null} aria-label="Mentions and replies${unread > 0 ? `, ${unread} unread` : ''}">
      <span class="sign"><${Icon} name="at" size=${16} /></span><span>Mentions and replies</span>
      ${unread > 0 && html`<span class="count urgent">${badge(unread)}</span>`}
    </a>`;
}

/** A section of the list. Its heading collapses it to the unread conversations and the open one, on this device. */
function Section({ name, conversations, current, canCollapse = true }) {
  const id = `list-${name.toLowerCase().replace(' ', '-')}`;
  const key = `collapsed.${id}`;
  const [isCollapsed, setCollapsed] = useState(() => deviceStorage.get(key) === true);
  const toggle = () => {
    deviceStorage.set(key, !isCollapsed || null);
    setCollapsed(!isCollapsed);
  };
  const shownIn = state => conversations.filter(one => !isCollapsed || one === current || unreadOf(state, one).hasNews);
  useChat(state => isCollapsed && shownIn(state).join());
  const shown = shownIn(client.state);
  const today = useChat(() => new Date().toDateString()); // Rows show times relative to today.
  const rows = useMemo(
    () => html`
      <${LongList} labelledBy=${id}
        rows=${shown.map(one => h(Row, { key: one, name: one, isCurrent: one === current, today }))} />`,
    [id, shown.join(), shown.includes(current) && current, today],
  );
  return html`
    <h2 id=${id} class="section-name">
      ${!canCollapse ? name : html`
        <button type="button" aria-expanded=${!isCollapsed} onClick=${toggle}>${name}<${Icon} name="next" size=${12} /></button>`}
    </h2>
    ${shown.length > 0 && rows}`;
}

function hasSameFields(a, b) {
  for (const field in a) if (a[field] !== b[field]) return false;
  return true;
}

/** Re-renders a row only when one of its props has changed, because there may be a thousand. */
class Row extends Component {
  shouldComponentUpdate(next) {
    return !hasSameFields(next, this.props);
  }

  render(props) {
    return h(SubscribedRow, props);
  }
}

const subscribeRow = rowChanges(client);

/** Returns what a row shows of the state. `rowChanges` must know every field that this reads. */
function rowOf(state, name) {
  const { count, mentions, forYou: alerts, hasNews, isInvited } = unreadOf(state, name);
  const person = isRoom(name) ? null : name.slice(1);
  const records = unsentIn(state, name).filter(hasContent);
  const conversation = conversationOf(state, name);
  return {
    name,
    conversation,
    group: conversation?.members.length > 0 && groupLabel(conversation, realName),
    roomTitle: titleOf(state, name),
    isAmbiguous: needsName(state, name),
    real: person && own(state.profiles, person)?.name,
    online: person ? (own(state.presence, person) ?? false) : undefined,
    unread: count,
    mentions: mentions.length,
    alerts,
    hasNews,
    isInvited,
    unsent: records.findLast(one => one.error) ?? records.findLast(isMessage),
    isDrafted: records.some(isDraft),
    muted: isMuted(state.preferences, name),
  };
}

function SubscribedRow({ name, isCurrent }) {
  const row = useChat(
    state => rowOf(state, name),
    hasSameFields,
    check => subscribeRow(name, check),
  );
  // A row may learn before its section that the conversation is gone.
  return row.isInvited ? h(InvitationRow, { row, isCurrent }) : row.conversation && h(RowContent, { row, isCurrent });
}

function RowContent({ row, isCurrent }) {
  const { name, conversation, real, online, unread, mentions, alerts, hasNews, isDrafted, muted } = row;
  const { last } = conversation;
  const unsent = row.unsent && fromUnsent(row.unsent);
  const { me } = client.state;
  const isArchived = conversation.posting === 'nobody';
  const failure = FAILURES[unsent?.status];
  const hasDraft = isDrafted && !isCurrent;
  const shown = name === '@' + me ? `${me} (you)` : title(name);
  // Load the last sender's profile in advance, so that a notification can show the real name.
  useLayoutEffect(() => void (last && client.wantProfile(last.sender)), [last?.sender]);
  useLayoutEffect(() => conversation.members.forEach(one => client.wantProfile(one)), [conversation.members]);
  const label = [
    isRoom(name) ? name : shown,
    real ?? (row.group || conversation.title),
    isArchived && 'archived',
    unread > 0 && `${badge(unread)} unread`,
    mentions > 0 && `${mentions} mentioning you`,
    hasDraft && 'draft',
    unsent && (failure?.toLowerCase() ?? 'waiting to be sent'),
    muted && 'muted',
    online && 'online',
    !isRoom(name) && name,
  ]
    .filter(Boolean)
    .join(', ');
  const states = ['row', isCurrent && 'current', hasNews && 'unread', (muted || isArchived) && 'muted']
    .filter(Boolean)
    .join(' ');
  // The link covers the whole row. The other elements are hidden from screen readers, because the link's label already
  // summarizes them.
  return html`
    <li class=${states} data-alerts=${alerts || null}>
      <${ConversationIcon} name=${name} online=${online} isPrivate=${conversation.isPrivate} isGroup=${conversation.isGroup} />
      <a class="row-name" href=${conversationAddress(name)} aria-current=${isCurrent ? 'page' : null} aria-label=${label}
        onClick=${() => isCurrent && client.state.open?.keepsMark && client.markUnread(name, null).catch(() => {})}>
        ${row.group ? html`<bdi class="group-names">${row.group}</bdi>` : isRoom(name) ? html`<${RoomName} row=${row} />` : html`<${Name} of=${name.slice(1)} otherwise=${shown} />`}</a>
      <span class="row-time" aria-hidden="true">${last && shortTime(last.time)}</span>
      <span class="row-last" aria-hidden="true" dir="auto">${failure ? html`<b class="row-failure">${failure}:</b> ${plain(unsent.text)}`
        : unsent ? preview(unsent, name, me) : last ? preview(last, name, me) : conversation.lastSeq === 0 && 'Nothing written yet'}</span>
      ${failure && html`<span class="row-failure wide" aria-hidden="true">${failure}</span>`}
      ${unread > 0 ? html`<span class="count ${alerts > 0 ? 'urgent' : ''}" aria-hidden="true">
        ${mentions > 0 ? '@' + badge(mentions) : badge(unread)}</span>`
        : unsent && !failure ? html`<span class="row-mark waiting"><${Icon} name="send" size=${14} /></span>` : hasDraft && html`<span class="row-mark"><${Icon} name="edit" size=${14} /></span>`}
    </li>`;
}

function preview({ sender, text, deleted = false }, name, me) {
  if (deleted || text === null) return 'Deleted message';
  const who = sender === me ? 'You: ' : isRoom(name) ? `${senderName(sender)}: ` : '';
  return who + plain(text).replace(/\s+/g, ' ');
}
