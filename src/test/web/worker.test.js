import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import vm from 'node:vm';

const SCRIPT = readFileSync(new URL('../../main/resources/holdfast/web/worker.js', import.meta.url), 'utf8');
const ORIGIN = 'http://s1';

// A server with files of one version, and a browser that runs the worker.
function begin() {
  const site = { version: 1, isUp: true, missing: null, open: 0, openMax: 0, files: ['/index.html', '/cluster.html', '/main.js'] };
  const kept = new Map();
  const listeners = {};
  const fetch = async request => {
    const path = new URL(request.url ?? request, ORIGIN).pathname;
    site.openMax = Math.max(site.openMax, ++site.open);
    await null;
    site.open--;
    if (!site.isUp) throw new TypeError('refused');
    if (path === site.missing) return new Response('', { status: 404 });
    return new Response(path === '/files.json' ? JSON.stringify({ version: `v${site.version}`, files: site.files }) : `${path} ${site.version}`);
  };
  const caches = {
    keys: async () => [...kept.keys()],
    delete: async name => kept.delete(name),
    open: async name => {
      if (!kept.has(name)) kept.set(name, new Map());
      const files = kept.get(name);
      return { put: async (path, answer) => void files.set(path, answer), match: async path => files.get(path)?.clone() };
    },
  };
  const shown = [];
  const registration = {
    showNotification: async (title, options) => void shown.push({ title, ...options }),
    getNotifications: async () => shown.filter(({ isClosed }) => !isClosed).slice(-1),
  };
  const self = { registration, addEventListener: (type, listener) => (listeners[type] = listener), skipWaiting() {}, clients: { claim() {} } };
  const start = () => vm.runInNewContext(SCRIPT, { self, caches, fetch, URL, AbortSignal, Response, navigator: {}, location: { origin: ORIGIN } });
  const fire = async (type, event = {}) => {
    let answer;
    const waits = [];
    listeners[type]({ ...event, respondWith: value => (answer = value), waitUntil: value => waits.push(value) });
    const text = answer && (await (await answer).text());
    await Promise.all(waits);
    return text;
  };
  const load = (path, { page, from } = {}) => fire('fetch', {
    request: { method: 'GET', url: new URL(path, ORIGIN).href, mode: page ? 'navigate' : 'cors' },
    resultingClientId: page ?? '',
    clientId: from ?? '',
  });
  start();
  return { site, kept, start, load, shown, push: message => fire('push', { data: { json: () => message } }), install: () => fire('install') };
}

test('the page opens without its server', async () => {
  const { site, start, load, install } = begin();
  await install();
  site.isUp = false;
  start();
  assert.equal(await load('/?x#/town', { page: 'p' }), '/index.html 1');
  assert.equal(await load('/cluster', { page: 'q' }), '/cluster.html 1');
  assert.equal(await load('/main.js', { from: 'p' }), '/main.js 1');
});

test('the time limit of a file does not run while others are loaded before it', async () => {
  const { site, load, install } = begin();
  site.files = Array.from({ length: 100 }, (_, i) => `/${i}.js`);
  await install();
  assert.equal(site.openMax, 3);
  site.isUp = false;
  assert.equal(await load('/99.js'), '/99.js 1');
});

test('a page gets all files of the version that it began with', async () => {
  const { site, kept, load, install } = begin();
  await install();
  site.version = 2;
  assert.equal(await load('/', { page: 'p' }), '/index.html 1');
  assert.equal(await load('/main.js', { from: 'p' }), '/main.js 1');
  assert.equal(await load('/', { page: 'q' }), '/index.html 2');
  assert.equal(await load('/main.js', { from: 'q' }), '/main.js 2');
  site.version = 3;
  await load('/', { page: 'r' });
  assert.deepEqual([...kept.keys()], ['holdfast-v2', 'holdfast-v3']);
});

test('when a file of a new version is missing, the old one stays', async () => {
  const { site, load, install } = begin();
  await install();
  Object.assign(site, { version: 2, missing: '/main.js' });
  await load('/', { page: 'p' });
  assert.equal(await load('/', { page: 'q' }), '/index.html 1');
  site.missing = null;
  await load('/', { page: 'r' });
  assert.equal(await load('/', { page: 's' }), '/index.html 2');
});

test('health, chat and other origins are let through', async () => {
  const { load, install } = begin();
  await install();
  for (const path of ['/readyz', '/ws', '/files.json', 'http://s2/main.js']) assert.equal(await load(path), undefined);
});

test('a push message sounds once, even if it is repeated after it was dismissed', async () => {
  const { start, shown, push } = begin();
  const message = { conversation: '#town', seq: 2, sender: 'bob', time: 7, text: 'lunch?' };
  await Promise.all([push(message), push(message)]);
  await push({ ...message, seq: 1, text: 'older' });
  shown.forEach(one => (one.isClosed = true));
  start();
  await push(message);
  await push({ ...message, seq: 1, time: 8, name: 'Bob Lee', text: undefined });
  await push(null);
  assert.deepEqual(shown.map(({ title, body, silent, data }) => [title, body, silent ?? false, data.address]), [
    ['bob in #town', 'lunch?', false, '/#/town/2'],
    ...Array(3).fill(['bob in #town', 'lunch?', true, '/#/town/2']),
    ['@bob (Bob Lee) in #town', 'New message', false, '/#/town/1'],
    ['Holdfast', 'New message', false, '/'],
  ]);
});
