// Notifications of the system, for direct messages, mentions and replies in conversations that nobody looks at. The page shows them while
// it is open. Otherwise the servers push them to the service worker.

import { deviceStorage } from '../core/storage.js';
import { html, useEffect, useRef, useState } from '/lib/preact.js';
import { client, isMuted, isRoom, realName, senderName, sentence, useChat, wantsAll } from './client.js';
import { conversationAddress } from './address.js';
import { activeWorker } from './service-worker.js';
import { plain } from './text.js';

const WANTED = 'notifications'; // Storage key: 'on' when the user asked for them on this device.
const TEXT_MAX = 160; // Characters.
const TOLD_MS = 5000; // Other tabs learn of a message within this time.
const NOTIFIED = 'notified'; // A cache; see worker.js.

export const canNotify = () => 'Notification' in globalThis;
// The permission comes last: asking for it goes to another process of the browser.
export const notifies = () =>
  canNotify() && deviceStorage.get(WANTED) === 'on' && Notification.permission === 'granted';

/**
 * Whether a page can show notifications without a service worker. Chrome on Android cannot. The probe shows nothing:
 * where the constructor works, it refuses `renotify` without a `tag`.
 */
function hasConstructor() {
  try {
    if ('renotify' in Notification.prototype) new Notification('', /** @type {object} */ ({ renotify: true })).close();
    return true;
  } catch (error) {
    return !/illegal constructor/i.test(error.message);
  }
}

/** Whether this device can show notifications, at least while the page is open. */
const canShow = async () => canNotify() && (hasConstructor() || (await activeWorker()) !== null);

/** Switches them on or off; returns whether they are on. Asks for permission, so call it on a click. */
export async function setNotifications(on) {
  if (on && (await Notification.requestPermission()) !== 'granted') return false;
  deviceStorage.set(WANTED, on ? 'on' : 'off');
  syncPush();
  return on;
}

export const showsText = preferences => preferences['notify.text'] !== 'off';

/** Safari on iPhones and iPads has notifications only for a page on the home screen. */
export const needsHomeScreen = () => navigator.maxTouchPoints > 1 && navigator['standalone'] === false;

const UNTRUSTED =
  'This browser does not trust the certificate of the page. Whoever runs the servers can give it a public name and certificate.';

/** @type {Promise<string | null>} Resolves to the reason why push does not work, if any. */
let lastSync = Promise.resolve(null);

/**
 * Returns when this device is notified, once they are on, and the reason if that is not always.
 *
 * @returns {Promise<{ when: 'always' | 'open' | 'never', why: string | null }>}
 */
export async function reach() {
  const why = await lastSync;
  if (!(await canShow())) return { when: 'never', why: UNTRUSTED };
  return { when: why ? 'open' : 'always', why };
}

/** Brings the browser's push subscription and that of the login session in line with the user's choice. */
export function syncPush() {
  const inTurn = () => navigator.locks?.request('push', subscribe) ?? subscribe();
  lastSync = lastSync
    .then(inTurn)
    .catch(error =>
      error instanceof DOMException
        ? 'This browser cannot reach its push service, or has it turned off, as in a private window.'
        : sentence(error),
    );
}

async function subscribe() {
  const { me, isGuest } = client.state;
  if (!me || !notifies()) return unsubscribe();
  if (isGuest) return 'Guests get none when it is closed. Choose a password to keep your name.';
  if (!navigator.serviceWorker) return isSecureContext ? 'This browser has no push notifications.' : UNTRUSTED;
  const worker = await activeWorker();
  if (!worker) return UNTRUSTED;
  if (!worker.pushManager) return 'This browser has no push notifications.';
  const { key, endpoint } = await client.request('PUSH');
  const old = await worker.pushManager.getSubscription();
  if (old && old.endpoint === endpoint) return null;
  // The servers do not know it: it is of another session or cluster, or its push service has ended it.
  await old?.unsubscribe();
  const fresh = (await worker.pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key })).toJSON();
  await client.request(
    'SET_PUSH',
    { endpoint: fresh.endpoint, p256dh: fresh.keys.p256dh, auth: fresh.keys.auth },
    { write: true },
  );
  return null;
}

/** The browser comes first, since that works without a server. */
async function unsubscribe() {
  const worker = await navigator.serviceWorker?.getRegistration();
  const old = await worker?.pushManager?.getSubscription();
  await old?.unsubscribe();
  if (old && client.state.me) await client.request('SET_PUSH', {}, { write: true });
  return null;
}

/** Compares the subscriptions whenever the page connects: browsers end theirs without an event. Signing out ends it. */
export function usePush() {
  const isConnected = useChat(state => state.connection.status === 'connected');
  const isGuest = useChat(state => state.isGuest);
  useEffect(() => {
    if (isConnected) syncPush();
  }, [isConnected, isGuest]);
  useEffect(() => syncPush, []);
}

/** Offers notifications once there was something to notify of: browsers refuse a page that asks for them unexpectedly. */
export function Offer() {
  const isDue = useChat(({ conversations, me }) =>
    conversations.some(({ name, mentions, last }) => mentions > 0 || (!isRoom(name) && last && last.sender !== me)),
  );
  const [isOpen, setOpen] = useState(false);
  useEffect(() => {
    if (canNotify() && Notification.permission === 'default' && deviceStorage.get(WANTED) === null)
      canShow().then(setOpen);
  }, []);
  const wasDue = useRef(false);
  wasDue.current ||= isDue;
  if (!wasDue.current || !isOpen || deviceStorage.get(WANTED) !== null) return null;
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
  const name = client.attention.isPresent ? (client.state.open?.name ?? null) : null;
  if (name === held) return;
  held = name;
  if (name) closeNotifications(name).catch(() => {});
  release();
  const left = new Promise(resolve => {
    release = resolve;
  });
  if (name) navigator.locks?.request(lockName(name), { mode: 'shared' }, () => left);
}

/** Takes back the notification of a conversation that is shown. The badge of the app counts the others. */
async function closeNotifications(name) {
  const all = (await (await navigator.serviceWorker.getRegistration())?.getNotifications()) ?? [];
  all.filter(({ tag }) => tag === name).forEach(one => one.close());
  await navigator.setAppBadge?.(all.filter(({ tag }) => tag !== name).length);
}

async function isShown(name) {
  const { held: locks = [] } = (await navigator.locks?.query()) ?? {};
  return name === held || locks.some(lock => lock.name === lockName(name));
}

/** Whether this tab is the first one to tell of a message: it holds a lock until the others have seen it, too. */
const isFirst = ({ name, lastSeq }) =>
  new Promise(resolve => {
    if (!navigator.locks) resolve(true);
    else
      navigator.locks
        .request(`told ${name} ${lastSeq}`, { ifAvailable: true }, lock => {
          resolve(lock !== null);
          return (
            lock &&
            new Promise(release => {
              setTimeout(release, TOLD_MS);
            })
          );
        })
        .catch(() => resolve(true));
  });

/** Whether the service worker has not notified of a message yet. It will not sound for it from now on. */
async function isNews(name, { seq, time }) {
  const cache = await caches.open(NOTIFIED);
  const key = `/${NOTIFIED}/${encodeURIComponent(name)}`;
  const last = await (await cache.match(key))?.json();
  if (last && (time - last.time || seq - last.seq) <= 0) return false;
  await cache.put(key, new Response(JSON.stringify({ seq, time })));
  return true;
}

async function notify(conversation) {
  const { name, last } = conversation;
  if ((await isShown(name)) || !(await isFirst(conversation)) || !(await isNews(name, last).catch(() => true))) return;
  // The account's name comes first: a lock screen cuts off the end.
  const who = realName(last.sender) ? `@${last.sender} (${realName(last.sender)})` : senderName(last.sender);
  const heading = isRoom(name) ? `${who} in ${name}` : who;
  const body = showsText(client.state.preferences) ? last.text && plain(last.text).slice(0, TEXT_MAX) : 'New message';
  const options = {
    body,
    tag: name,
    renotify: true,
    icon: '/icon.png',
    data: { address: '/' + conversationAddress(name, last.seq) },
  };
  const worker = await navigator.serviceWorker?.getRegistration();
  if (worker?.active) {
    worker.showNotification(heading, options);
    return;
  }
  try {
    const shown = new Notification(heading, options);
    shown.onclick = () => {
      window.focus();
      location.hash = conversationAddress(name, last.seq);
      shown.close();
    };
  } catch {
    // Android has no constructor. The worker may still be installing.
    (await activeWorker())?.showNotification(heading, options);
  }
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
        return (
          isNew &&
          !isMuted(preferences, one.name) &&
          (!isRoom(one.name) || one.mentions > (known?.mentions ?? 0) || wantsAll(preferences, one.name))
        );
      })
      .forEach(notify);
  };
  const stop = client.subscribe(look);
  const onWorker = ({ data }) => data.address && location.assign(data.address);
  navigator.serviceWorker?.addEventListener('message', onWorker);
  const stopAttention = client.attention.subscribe(tellTabs);
  return () => {
    stop();
    navigator.serviceWorker?.removeEventListener('message', onWorker);
    stopAttention();
  };
}
