// Keeps the page's files, so that it opens while the server it came from is dead. `/files.json` of any server names them and
// their version. A page gets all its files of one version: a new one is taken into use when it is complete.
// Also shows push notifications.

const PREFIX = 'holdfast-';
const LIST = '/files.json';
// Large, so it is not in the list: it is kept once a page has asked for it.
const EMOJI = '/emoji.json';
const PAGES = { '/': '/index.html', '/cluster': '/cluster.html' };
const NEVER_KEPT = new Set(['/readyz', '/ws', LIST]);

// A server that hangs must not hold up anything for longer.
const LIST_PATIENCE_MS = 5_000;
const FILE_PATIENCE_MS = 20_000;

// Chromium allows an installing worker this many requests. Further ones would spend their time limit in its queue.
const LOADS_MAX = 3;

// The version that each page began with: its scripts may still be loading when the next one is there.
const versions = new Map();

let refreshing = null;

self.addEventListener('install', event => event.waitUntil(refresh().then(() => self.skipWaiting())));

self.addEventListener('activate', event => event.waitUntil(self.clients.claim()));

self.addEventListener('fetch', event => {
  const { request } = event;
  const { origin, pathname } = new URL(request.url);
  if (request.method !== 'GET' || origin !== location.origin || NEVER_KEPT.has(pathname) || pathname.startsWith('/f/'))
    return;
  event.respondWith(answer(event, PAGES[pathname] ?? pathname));
  if (request.mode === 'navigate') event.waitUntil(refresh().catch(() => {}));
});

async function answer({ request, clientId, resultingClientId }, path) {
  const version = versions.get(clientId) ?? (await newest());
  if (resultingClientId) versions.set(resultingClientId, version);
  const kept = version && (await (await caches.open(version)).match(path, { ignoreVary: true }));
  if (kept) return kept;
  const response = await fetch(request);
  if (version && response.ok && path === EMOJI) await (await caches.open(version)).put(path, response.clone());
  return response;
}

// The names of the complete versions, oldest first. The list is kept last, so one without it is not complete.
async function complete() {
  const names = (await caches.keys()).filter(name => name.startsWith(PREFIX));
  const lists = await Promise.all(names.map(async name => (await caches.open(name)).match(LIST, { ignoreVary: true })));
  return names.filter((_, i) => lists[i]);
}

async function newest() {
  return (await complete()).at(-1);
}

function refresh() {
  refreshing ??= replace().finally(() => (refreshing = null));
  return refreshing;
}

// Fetches all files of a new version. When one is missing, everything stays as it was.
async function replace() {
  const list = await load(LIST, LIST_PATIENCE_MS);
  const { version, files } = await list.clone().json();
  const name = PREFIX + version;
  const before = await complete();
  if (before.at(-1) === name) return renewPages(name, version);
  const answers = await loadAll(files);
  await checkVersion(version);
  await caches.delete(name);
  const cache = await caches.open(name);
  await Promise.all(files.map((file, i) => cache.put(file, answers[i])));
  await cache.put(LIST, list);
  // Pages that are still loading need the version before.
  const needed = new Set([name, before.at(-1)]);
  const names = (await caches.keys()).filter(each => each.startsWith(PREFIX));
  await Promise.all(names.filter(each => !needed.has(each)).map(each => caches.delete(each)));
}

// The pages' security policy names the servers, and these change without a new version.
async function renewPages(name, version) {
  const paths = Object.values(PAGES);
  const pages = await loadAll(paths);
  await checkVersion(version);
  const cache = await caches.open(name);
  await Promise.all(paths.map((path, i) => cache.put(path, pages[i])));
}

async function checkVersion(version) {
  const list = await (await load(LIST, LIST_PATIENCE_MS)).json();
  if (list.version !== version) throw new Error('the server has changed its version meanwhile');
}

async function loadAll(paths) {
  const answers = [];
  const waiting = paths.entries();
  const loadNext = async () => {
    for (const [i, path] of waiting) answers[i] = await load(path, FILE_PATIENCE_MS);
  };
  await Promise.all(Array.from({ length: LOADS_MAX }, loadNext));
  return answers;
}

// Reads the whole body: an unread one holds its connection, and is aborted at the time limit.
async function load(path, patience) {
  const response = await fetch(path, { cache: 'no-cache', signal: AbortSignal.timeout(patience) });
  if (!response.ok) throw new Error(`${path}: ${response.status}`);
  return new Response(await response.arrayBuffer(), { headers: response.headers });
}

// The newest message of each conversation that this device has notified of. ui/notifications.js uses this cache, too.
const NOTIFIED = 'notified';

let notifying = Promise.resolve();

// One at a time, so that the second of two equal messages is known as a repeat.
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

// Browsers end a subscription whose messages show nothing. So a repeat, as after a change of the primary, is shown without a sound.
async function notify({ conversation, seq, sender, name, time, text }) {
  const isNew = await isNews(conversation, seq, time).catch(() => true);
  const [shown] = isNew ? [] : await self.registration.getNotifications({ tag: conversation });
  const who = name ? `@${sender} (${name})` : sender.replace(/~.*/, '');
  const address = `/#/${encodeURIComponent(conversation.replace(/^#/, '')).replace('%40', '@')}/${seq}`;
  const { title, body, data } = shown ?? {
    title: conversation.startsWith('#') ? `${who} in ${conversation}` : who,
    body: text ?? 'New message',
    data: { address },
  };
  const options = { body, data, tag: conversation, renotify: isNew, silent: !isNew, icon: '/icon.png' };
  await self.registration.showNotification(title, options);
  navigator.setAppBadge?.((await self.registration.getNotifications()).length).catch(() => {});
}

// The time comes first: `seq` starts again in a room that has the name of a closed one.
async function isNews(conversation, seq, time) {
  const cache = await caches.open(NOTIFIED);
  const key = `/${NOTIFIED}/${encodeURIComponent(conversation)}`;
  const last = await (await cache.match(key))?.json();
  if (last && (time - last.time || seq - last.seq) <= 0) return false;
  await cache.put(key, new Response(JSON.stringify({ seq, time })));
  return true;
}

// A click on a notification goes to its message, in a page that is open if there is one.
self.addEventListener('notificationclick', event => {
  event.notification.close();
  event.waitUntil(show(event.notification.data.address));
});

async function show(address) {
  const pages = await self.clients.matchAll({ type: 'window' });
  const page = pages.find(each => new URL(each.url).pathname === '/');
  if (!page) return self.clients.openWindow(address);
  page.postMessage({ address });
  return page.focus();
}
