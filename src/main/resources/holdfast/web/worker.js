// The service worker. It caches one version of the web client, so that the client opens even while its server is down,
// and it shows push notifications. The server writes the web client's version into this script. An upgrade therefore
// changes the script, which makes browsers install a new worker.

const VERSION = '%VERSION%';
const VERSION_HEADER = 'Holdfast-Web-Version';

const CACHE_PREFIX = 'assets-';
const CACHE = CACHE_PREFIX + VERSION;

const PAGES = ['/', '/cluster'];
const FILES = /^\/(assets\/.+|icon\.\w+|manifest\.webmanifest|emoji\.json)$/;

// A navigation falls back to the cached page after this time.
const PAGE_TIMEOUT_MS = 4_000;
const FILE_TIMEOUT_MS = 20_000;

// Maximum attempts per download. During a rolling upgrade, an attempt may reach a server that has a different version
// of the web client, because several servers can share one address.
const ATTEMPTS_MAX = 8;
const BACKOFF_STEP_MS = 100;

// Maximum number of concurrent downloads. Chromium allows an installing worker no more than this, and further requests
// could time out while they wait in its queue.
const LOADS_MAX = 3;

self.addEventListener('install', event => event.waitUntil(install()));
self.addEventListener('activate', event => event.waitUntil(activate()));

self.addEventListener('fetch', event => {
  const { origin, pathname } = new URL(event.request.url);
  if (event.request.method !== 'GET' || origin !== location.origin) return;
  if (PAGES.includes(pathname)) event.respondWith(servePage(event, pathname));
  else if (FILES.test(pathname)) event.respondWith(serveFile(event, pathname));
});

// Stores all files of the web client in the worker's cache. Most come from the browser's HTTP cache. If the
// installation fails, the files stored so far are kept for the next attempt.
async function install() {
  const list = await download('/files.json', async response => (await response.json()).version === VERSION);
  const waiting = (await list.json()).files.values();
  const cache = await caches.open(CACHE);
  const storeNext = async () => {
    for (const path of waiting) {
      if (await cached(path)) continue;
      const isOwn = response => !PAGES.includes(path) || response.headers.get(VERSION_HEADER) === VERSION;
      await cache.put(path, await download(path, isOwn));
    }
  };
  await Promise.all(Array.from({ length: LOADS_MAX }, storeNext));
  await self.skipWaiting();
}

async function activate() {
  const names = await caches.keys();
  const outdated = names.filter(name => name.startsWith(CACHE_PREFIX) && name !== CACHE);
  await Promise.all(outdated.map(name => caches.delete(name)));
  await self.clients.claim();
}

// Serves an HTML page from the network, and falls back to the cache. Trying the network first means that a single
// reload picks up an upgraded web client.
async function servePage(event, path) {
  const fallback = await cached(path);
  if (!fallback) return fetch(event.request);
  const timeout = new Promise(resolve => setTimeout(resolve, PAGE_TIMEOUT_MS, null));
  const response = await Promise.race([fetch(event.request).catch(() => null), timeout]);
  if (!response || response.status >= 500) return fallback;
  // Refresh the cached page. Its Content-Security-Policy lists the servers, which can change without a new version.
  if (response.ok && response.headers.get(VERSION_HEADER) === VERSION) event.waitUntil(store(path, response.clone()));
  return response;
}

async function serveFile(event, path) {
  const hit = await cached(path);
  if (hit) return hit;
  const response = await fetch(event.request);
  const isOtherVersion = path.startsWith('/assets/') && !path.startsWith(`/assets/${VERSION}/`);
  if (response.ok && !isOtherVersion) event.waitUntil(store(path, response.clone()));
  return response;
}

// Returns the cached response, if any. A cache error counts as a miss, so that the web client still works if the disk
// is full, for example.
const cached = path => caches.match(path, { cacheName: CACHE, ignoreVary: true }).catch(() => undefined);
const store = async (path, response) => (await caches.open(CACHE)).put(path, response);

// Downloads a file, with retries. The whole body is read here, because an unread body would keep its connection busy
// and would be aborted when the timeout expires.
async function download(path, isOwnVersion) {
  for (let attempt = 1; ; attempt++) {
    try {
      const response = await fetch(path, { signal: AbortSignal.timeout(FILE_TIMEOUT_MS) });
      const complete = new Response(await response.arrayBuffer(), { headers: response.headers });
      if (response.ok && (await isOwnVersion(complete.clone()))) return complete;
      const reason = response.ok ? 'the server sent another version' : `HTTP status ${response.status}`;
      throw new Error(`cannot download ${path} for web client version ${VERSION}: ${reason}`);
    } catch (error) {
      if (attempt === ATTEMPTS_MAX) throw error;
      await new Promise(resolve => setTimeout(resolve, attempt * BACKOFF_STEP_MS));
    }
  }
}

// Name of the cache that records, for each conversation, the last message for which a notification was shown.
// ui/notifications.js uses the same cache.
const NOTIFIED = 'notified';

let notifying = Promise.resolve();

// Handle pushes one at a time, so that a duplicate is recognized.
self.addEventListener('push', event => {
  notifying = notifying
    .then(() => notify(event.data.json()))
    .catch(() =>
      self.registration.showNotification('Holdfast', {
        body: 'New message',
        icon: '/icon.png',
        data: { address: '/' },
      }),
    );
  event.waitUntil(notifying);
});

// Shows a push notification. A duplicate push, for example after a failover, is shown too, but silently. It cannot be
// dropped, because browsers cancel the subscription if a push does not result in a notification.
async function notify({ conversation, seq, sender, name, time, text, edited, title: roomTitle, revised = [] }) {
  await revise(revised).catch(() => {});
  const isNew = await recordIfNew(conversation, seq, time).catch(() => true);
  const [shown] = isNew ? [] : await self.registration.getNotifications({ tag: conversation });
  const who = name ? `@${sender} (${name})` : sender.replace(/~.*/, '');
  const address = `/#/${encodeURIComponent(conversation.replace(/^#(?!search$)/, '')).replace('%40', '@')}/${seq}`;
  const { title, body, data } = shown ?? {
    title: conversation.startsWith('#') ? `${who} in ${roomTitle ?? conversation}` : who,
    body: text ?? 'New message',
    data: { address, edited },
  };
  const options = { body, data, tag: conversation, renotify: isNew, silent: !isNew, icon: '/icon.png' };
  await self.registration.showNotification(title, options);
  navigator.setAppBadge?.((await self.registration.getNotifications()).length).catch(() => {});
}

const EDITED = 'Edited message';

// Closes the notifications of deleted messages, and removes the replaced text from those of edited messages. The last
// part of a notification's address is its seq.
async function revise(revised) {
  if (revised.length === 0) return;
  for (const shown of await self.registration.getNotifications()) {
    const { tag, title, data } = shown;
    const found = revised.find(({ conversation, seq }) => conversation === tag && data.address.endsWith(`/${seq}`));
    if (found && !found.edited) shown.close();
    else if (found?.edited > (data.edited ?? 0) && shown.body !== EDITED) {
      const options = { body: EDITED, data, tag, silent: true, icon: '/icon.png' };
      await self.registration.showNotification(title, options);
    }
  }
}

// Records that a notification was shown for this message. Returns false if this message or a later message in the
// conversation was already recorded. Times are compared before `seq`, because `seq` restarts when a room name is
// reused.
async function recordIfNew(conversation, seq, time) {
  const cache = await caches.open(NOTIFIED);
  const key = `/${NOTIFIED}/${encodeURIComponent(conversation)}`;
  const last = await (await cache.match(key))?.json();
  if (last && (time - last.time || seq - last.seq) <= 0) return false;
  await cache.put(key, new Response(JSON.stringify({ seq, time })));
  return true;
}

// A click on a notification opens its message, in an existing tab if there is one.
self.addEventListener('notificationclick', event => {
  event.notification.close();
  event.waitUntil(show(event.notification.data.address));
});

async function show(address) {
  const pages = await self.clients.matchAll({ type: 'window' });
  const page = pages.find(each => new URL(each.url).pathname === '/');
  // The suffix says that the message is in the room that has this name now: see ui/message-links.js.
  if (!page) return self.clients.openWindow(address.includes('#') ? `${address}?in=now` : address);
  page.postMessage({ address });
  return page.focus();
}
