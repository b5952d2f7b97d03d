// Notifications of the system, for direct messages and mentions in conversations that nobody looks at.

import { deviceStorage } from '../core/storage.js';
import { html, useRef, useState } from '/lib/preact.js';
import { client, isMuted, isRoom, realName, senderName, useChat, wantsAll } from './client.js';
import { conversationAddress } from './address.js';
import { plain } from './text.js';

const WANTED = 'notifications'; // Storage key: 'on' when the user asked for them on this device.
const TEXT_MAX = 160; // Characters.
const TOLD_MS = 5000; // Other tabs learn of a message within this time.

export const canNotify = () => 'Notification' in globalThis;
// The permission comes last: asking for it goes to another process of the browser.
export const notifies = () => canNotify() && deviceStorage.get(WANTED) === 'on' && Notification.permission === 'granted';

/** Switches them on or off; returns whether they are on. Asks for permission, so call it on a click. */
export async function setNotifications(on) {
  if (on && (await Notification.requestPermission()) !== 'granted') return false;
  deviceStorage.set(WANTED, on ? 'on' : 'off');
  return on;
}

/** Offers notifications once there was something to notify of: browsers refuse a page that asks for them unexpectedly. */
export function Offer() {
  const isDue = useChat(({ conversations, me }) => conversations.some(({ name, mentions, last }) =>
    mentions > 0 || (!isRoom(name) && last && last.sender !== me)));
  const [isOpen, setOpen] = useState(() => canNotify() && Notification.permission === 'default' && deviceStorage.get(WANTED) === null);
  const wasDue = useRef(false);
  wasDue.current ||= isDue;
  if (!wasDue.current || !isOpen) return null;
  const choose = on => () => {
    setOpen(false);
    setNotifications(on);
  };
  return html`
    <aside class="announcement offer" aria-label="Notifications">
      <p>Get a notification when somebody writes to you or mentions you?</p>
      <button type="button" class="button primary" onClick=${choose(true)}>Turn on</button>
      <button type="button" class="button" onClick=${choose(false)}>No, thanks</button>
    </aside>`;
}

const lockName = name => `shown ${name}`;
/** @type {(value?: any) => void} */
let release = () => {};
let held = null;

/** Lets other tabs know, by a lock, which conversation somebody looks at in this one. */
function tellTabs() {
  const name = document.visibilityState === 'visible' && document.hasFocus() ? client.state.open?.name ?? null : null;
  if (name === held) return;
  held = name;
  release();
  const left = new Promise(resolve => { release = resolve; });
  if (name) navigator.locks?.request(lockName(name), { mode: 'shared' }, () => left);
}

async function isShown(name) {
  const { held: locks = [] } = (await navigator.locks?.query()) ?? {};
  return name === held || locks.some(lock => lock.name === lockName(name));
}

/** Whether this tab is the first one to tell of a message: it holds a lock until the others have seen it, too. */
const isFirst = ({ name, lastSeq }) => new Promise(resolve => {
  if (!navigator.locks) resolve(true);
  else navigator.locks.request(`told ${name} ${lastSeq}`, { ifAvailable: true }, lock => {
    resolve(lock !== null);
    return lock && new Promise(release => { setTimeout(release, TOLD_MS); });
  }).catch(() => resolve(true));
});

async function notify(conversation) {
  const { name, last } = conversation;
  if (await isShown(name) || !(await isFirst(conversation))) return;
  // The account's name comes first: a lock screen cuts off the end.
  const who = realName(last.sender) ? `@${last.sender} (${realName(last.sender)})` : senderName(last.sender);
  const heading = isRoom(name) ? `${who} in ${name}` : who;
  const options = { body: last.text && plain(last.text).slice(0, TEXT_MAX), tag: name, renotify: true, icon: '/icon.svg',
    data: { address: '/' + conversationAddress(name, last.seq) } };
  const worker = await navigator.serviceWorker?.getRegistration();
  if (worker?.active) {
    worker.showNotification(heading, options);
    return;
  }
  const shown = new Notification(heading, options);
  shown.onclick = () => {
    window.focus();
    location.hash = conversationAddress(name, last.seq);
    shown.close();
  };
}

/** Watches the list of conversations; returns how to stop. */
export function followMessages() {
  let before = client.state.conversations;
  const look = () => {
    const { conversations, preferences, me } = client.state;
    tellTabs();
    if (conversations === before) return;
    const old = new Map(before.map(one => [one.name, one]));
    before = conversations;
    if (!notifies() || old.size === 0) return;
    conversations
      .filter(one => {
        const known = old.get(one.name);
        const isNew = one.last && one.last.sender !== me && one.lastSeq > (known?.lastSeq ?? 0);
        return isNew && !isMuted(preferences, one.name) && (!isRoom(one.name) || one.mentions > (known?.mentions ?? 0) ||
          wantsAll(preferences, one.name));
      })
      .forEach(notify);
  };
  const stop = client.subscribe(look);
  const onWorker = ({ data }) => data.address && location.assign(data.address);
  navigator.serviceWorker?.addEventListener('message', onWorker);
  addEventListener('focus', tellTabs);
  addEventListener('blur', tellTabs);
  return () => {
    stop();
    navigator.serviceWorker?.removeEventListener('message', onWorker);
    removeEventListener('focus', tellTabs);
    removeEventListener('blur', tellTabs);
  };
}
