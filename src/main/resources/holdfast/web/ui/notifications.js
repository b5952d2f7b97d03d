// System notifications for direct messages, mentions and replies in conversations that the user is not viewing. The
// page shows them while it is open. Otherwise the servers push them to the service worker.

/** @import { Revision } from '../core/revisions.js' */
import { deviceStorage } from '../core/storage.js';
import { isInMainView } from '../core/messages.js';
import { concerns } from '../core/revisions.js';
import { unreadOf } from '../core/unread.js';
import { html, useEffect, useRef, useState } from '/lib/preact.js';
import { client, isRoom, realName, senderName, errorMessage, title, useChat } from './client.js';
import { go, messageAddress, parseAddress } from './address.js';
import { IconButton } from './parts.js';
import { activeWorker } from './service-worker.js';
import { plain } from './text.js';

const WANTED = 'notifications'; // Storage key: 'on' when the user asked for them on this device.
const TEXT_MAX = 160; // Characters.
const NOTIFIED_LOCK_MS = 5000; // Long enough for all other tabs to receive the same message.
const NOTIFIED = 'notified'; // Name of a cache that is shared with worker.js.
const UNREADABLE = ['NOT_A_MEMBER', 'NO_SUCH_ROOM', 'NO_SUCH_USER'];

/** Resolves to the service worker's registration, if any. A browser that blocks cookies rejects the request. */
const registration = () => navigator.serviceWorker?.getRegistration().catch(() => null);

export const canNotify = () => 'Notification' in globalThis;
// Returns whether notifications are turned on. The permission is checked last, because reading it requires a call to
// another browser process.
export const notifies = () =>
  canNotify() && deviceStorage.get(WANTED) === 'on' && Notification.permission === 'granted';

/**
 * Returns whether a page can show notifications without a service worker. Chrome on Android cannot. The check calls the
 * constructor with deliberately invalid options (`renotify` without a `tag`), so that nothing is displayed. The error
 * message then reveals whether the constructor itself is unsupported.
 */
function hasConstructor() {
  try {
    if ('renotify' in Notification.prototype) new Notification('', /** @type {object} */ ({ renotify: true })).close();
    return true;
  } catch (error) {
    return !/illegal constructor/i.test(error.message);
  }
}

/** Resolves to whether this device can show notifications, at least while the page is open. */
const canShow = async () => canNotify() && (hasConstructor() || (await activeWorker()) !== null);

/**
 * Turns notifications on or off, and returns whether they are on. Call it from a click handler, because it asks for
 * permission.
 */
export async function setNotifications(on) {
  if (on && (await Notification.requestPermission()) !== 'granted') return false;
  deviceStorage.set(WANTED, on ? 'on' : 'off');
  syncPush();
  return on;
}

export const showsText = preferences => preferences['notify.text'] !== 'off';

/**
 * Returns whether this is Safari on an iPhone or iPad, where notifications work only after the page is added to the
 * home screen.
 */
export const needsHomeScreen = () => navigator.maxTouchPoints > 1 && navigator['standalone'] === false;

const UNTRUSTED =
  'This browser does not trust the certificate of the page. Ask the server operator to set up a public host name and certificate.';

/** @type {Promise<string | null>} Resolves to the reason why push does not work, if any. */
let lastSync = Promise.resolve(null);

/**
 * Returns when this device can show notifications: 'always', only while the page is 'open', or 'never'. In the last two
 * cases, `why` gives the reason.
 *
 * @returns {Promise<{ when: 'always' | 'open' | 'never', why: string | null }>}
 */
export async function reach() {
  const why = await lastSync;
  if (!(await canShow())) return { when: 'never', why: UNTRUSTED };
  return { when: why ? 'open' : 'always', why };
}

/** Updates the push subscription, in the browser and on the servers, to match the user's choice. */
export function syncPush() {
  const inTurn = () => navigator.locks?.request('push', subscribe) ?? subscribe();
  lastSync = lastSync
    .then(inTurn)
    .catch(error =>
      error instanceof DOMException
        ? 'This browser cannot reach its push service, or has it turned off, as in a private window.'
        : errorMessage(error),
    );
}

async function subscribe() {
  const { me, isGuest } = client.state;
  if (!me || !notifies()) return unsubscribe();
  if (isGuest) return 'Guests do not get push notifications. Choose a password to keep your account.';
  if (!navigator.serviceWorker)
    return isSecureContext ? 'This browser does not support push notifications.' : UNTRUSTED;
  const worker = await activeWorker();
  if (!worker) return UNTRUSTED;
  if (!worker.pushManager) return 'This browser does not support push notifications.';
  const { key, endpoint } = await client.request('PUSH');
  const old = await worker.pushManager.getSubscription();
  if (old && old.endpoint === endpoint) return null;
  // Replace the browser's subscription, if there is one, because the servers do not know it. It may belong to another
  // session or cluster, or the push service may have cancelled it.
  await old?.unsubscribe();
  const fresh = (await worker.pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key })).toJSON();
  await client.request(
    'SET_PUSH',
    { endpoint: fresh.endpoint, p256dh: fresh.keys.p256dh, auth: fresh.keys.auth },
    { write: true },
  );
  return null;
}

/**
 * Cancels the push subscription. The browser's side is cancelled first, because that works even if no server is
 * reachable.
 */
async function unsubscribe() {
  const worker = await registration();
  const old = await worker?.pushManager?.getSubscription();
  await old?.unsubscribe();
  if (old && client.state.me) await client.request('SET_PUSH', {}, { write: true });
  return null;
}

/**
 * Syncs the push subscription on every connect, because browsers cancel subscriptions silently. Unsubscribes on
 * sign-out.
 */
export function usePush() {
  const isConnected = useChat(state => state.connection.status === 'connected');
  const isGuest = useChat(state => state.isGuest);
  useEffect(() => {
    if (isConnected) syncPush();
  }, [isConnected, isGuest]);
  useEffect(() => syncPush, []);
}

/**
 * Offers to turn on notifications once the user has received a message that would have triggered a notification. The
 * page does not ask for permission by itself, because browsers block pages that do so.
 */
export function Offer() {
  const isDue = useChat(state =>
    state.conversations.some(
      ({ name, last }) =>
        unreadOf(state, name).alerts.length > 0 || (!isRoom(name) && last && last.sender !== state.me),
    ),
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
      <p>Want notifications?</p>
      <button type="button" class="link-button" onClick=${choose(true)}>Turn on</button>
      <${IconButton} icon="close" label="No, thanks" size=${16} onClick=${choose(false)} />
    </aside>`;
}

const lockName = place => `shown ${place}`;
/** @type {(value?: any) => void} */
let release = () => {};
/** @type {string[]} What the user is viewing: the conversation's name, and `name/root` if a thread is open. */
let held = [];

/**
 * Holds a lock for each conversation or thread that the user is viewing in this tab. Other tabs check these locks, and
 * show no notification for a message that is already on screen.
 */
function publishViewed() {
  const open = client.attention.isPresent && client.state.open;
  const places = !open ? [] : open.thread ? [open.name, `${open.name}/${open.thread.root}`] : [open.name];
  if (places.join() === held.join()) return;
  held = places;
  if (open) enqueue(() => closeNotifications(open.name));
  release();
  const left = new Promise(resolve => {
    release = resolve;
  });
  places.forEach(place => navigator.locks?.request(lockName(place), { mode: 'shared' }, () => left));
}

let lastChange = Promise.resolve();

/** Changes the notifications in order, so that a deletion cannot overtake the message that it deletes. */
function enqueue(change) {
  lastChange = lastChange.then(change).catch(() => {});
}

/** @type {Map<string, Notification>} The notifications that are shown without a service worker, by conversation. */
const ofPage = new Map();

async function allNotifications() {
  const worker = await registration();
  return [...ofPage.values(), ...((await worker?.getNotifications()) ?? [])];
}

/** Closes a conversation's notification, and sets the app badge to the number of notifications that remain. */
async function closeNotifications(name) {
  const all = await allNotifications();
  ofPage.delete(name);
  all.filter(({ tag }) => tag === name).forEach(one => one.close());
  await navigator.setAppBadge?.(all.filter(({ tag }) => tag !== name).length);
}

async function isShown(name, message) {
  const place = isInMainView(name, message) ? name : `${name}/${message.root}`;
  const { held: locks = [] } = (await navigator.locks?.query().catch(() => null)) ?? {};
  return held.includes(place) || locks.some(lock => lock.name === lockName(place));
}

/**
 * Resolves to whether this tab is the first to handle a message, and should therefore show its notification. The first
 * tab holds a lock for long enough that all other tabs find it taken.
 */
const isFirst = (name, { seq }) =>
  new Promise(resolve => {
    if (!navigator.locks) resolve(true);
    else
      navigator.locks
        .request(`told ${name} ${seq}`, { ifAvailable: true }, lock => {
          resolve(lock !== null);
          return (
            lock &&
            new Promise(release => {
              setTimeout(release, NOTIFIED_LOCK_MS);
            })
          );
        })
        .catch(() => resolve(true));
  });

/**
 * Records that a message's notification is being shown, so that the service worker does not alert the user again when
 * the push arrives. Resolves to false if the message was already recorded.
 */
async function recordIfNew(name, { seq, time }) {
  const cache = await caches.open(NOTIFIED);
  const key = `/${NOTIFIED}/${encodeURIComponent(name)}`;
  const last = await (await cache.match(key))?.json();
  if (last && (time - last.time || seq - last.seq) <= 0) return false;
  await cache.put(key, new Response(JSON.stringify({ seq, time })));
  return true;
}

async function notify(name, message) {
  if (!notifies() || (await isShown(name, message)) || !(await isFirst(name, message))) return;
  if (!(await recordIfNew(name, message).catch(() => true))) return;
  const { sender } = message;
  const address = messageAddress(name, message);
  // Put the username before the real name, because a lock screen cuts off the end of a long heading.
  const who = realName(sender) ? `@${sender} (${realName(sender)})` : senderName(sender);
  const heading = isRoom(name) ? `${who} in ${title(name)}` : who;
  await show(name, heading, message, address, { renotify: true });
}

/** Returns the seq of a notification's message. */
function seqOf({ data }) {
  const { seq, reply } = parseAddress(data.address.slice(1));
  return reply ?? seq;
}

/**
 * Closes the notification of a deleted message, and silently updates that of an edited one.
 *
 * @param {Revision} revision
 */
async function revise(revision) {
  const { conversation, text, edited, removedFiles } = revision;
  if (!notifies() || removedFiles) return;
  const shown = (await allNotifications()).find(({ tag }) => tag === conversation);
  if (!shown || !concerns(revision, conversation, seqOf(shown))) return;
  if (text === undefined) await closeNotifications(conversation);
  else if (edited >= (shown.data.edited ?? 0))
    await show(conversation, shown.title, { text, edited }, shown.data.address.slice(1), { silent: true });
}

/** Revises the notifications whose messages were edited or deleted while no page received events. */
async function reviseAll() {
  if (!notifies()) return;
  for (const shown of (await allNotifications()).filter(({ tag }) => tag)) {
    const [conversation, seq] = [shown.tag, seqOf(shown)];
    const meant = { conversation, seqs: [seq] };
    client.request('HISTORY', { conversation, before: seq + 1, limit: 1 }, { read: 'linearizable' }).then(
      ({ messages: [message] }) => {
        if (message?.seq !== seq || message.deleted) enqueue(() => revise(meant));
        else if (message.edited > (shown.data.edited ?? 0))
          enqueue(() => revise({ ...meant, text: message.text, edited: message.edited }));
      },
      error => UNREADABLE.includes(error.code) && enqueue(() => revise(meant)),
    );
  }
}

/** Shows a conversation's notification, which replaces its previous one. */
async function show(name, heading, { text, edited }, address, sound) {
  const body = showsText(client.state.preferences) ? plain(text).slice(0, TEXT_MAX) : 'New message';
  const options = {
    body,
    tag: name,
    ...sound,
    icon: '/icon.png',
    data: { address: '/' + address, edited },
  };
  const worker = await registration();
  if (worker?.active) {
    await worker.showNotification(heading, options);
    return;
  }
  try {
    const shown = new Notification(heading, options);
    ofPage.set(name, shown);
    shown.onclose = () => ofPage.get(name) === shown && ofPage.delete(name);
    shown.onclick = () => {
      window.focus();
      go(address);
      shown.close();
    };
  } catch {
    // Android does not support the Notification constructor, so use the service worker. Wait until the worker is
    // active, because it may still be installing.
    await (await activeWorker())?.showNotification(heading, options);
  }
}

/**
 * Shows notifications for incoming messages, and closes them once the messages are read on any device. Returns a
 * function that stops this, and closes them all.
 */
export function followMessages() {
  let alerting = [];
  let wasCurrent = false;
  const onChange = () => {
    const { state } = client;
    const hasAlerts = name => unreadOf(state, name).alerts.length > 0;
    const isCurrent = state.hasPreferences && state.connection.status === 'connected';
    if (isCurrent && !wasCurrent) enqueue(reviseAll);
    wasCurrent = isCurrent;
    publishViewed();
    alerting.filter(name => !hasAlerts(name)).forEach(name => enqueue(() => closeNotifications(name)));
    alerting = state.conversations.map(one => one.name).filter(hasAlerts);
  };
  onChange();
  const stop = client.subscribe(onChange);
  const stopAlerts = client.onAlert((name, message) => enqueue(() => notify(name, message)));
  const stopRevisions = client.onRevision(revision => enqueue(() => revise(revision)));
  const onWorker = ({ data }) => data.address && go(data.address);
  navigator.serviceWorker?.addEventListener('message', onWorker);
  const stopAttention = client.attention.subscribe(publishViewed);
  return () => {
    stop();
    stopAlerts();
    stopRevisions();
    navigator.serviceWorker?.removeEventListener('message', onWorker);
    stopAttention();
    enqueue(async () => {
      for (const { tag } of await allNotifications()) await closeNotifications(tag);
    });
  };
}
