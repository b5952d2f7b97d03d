import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import vm from 'node:vm';

const SCRIPT = readFileSync(new URL('../../main/resources/holdfast/web/worker.js', import.meta.url), 'utf8');
const ORIGIN = 'http://s1';

// Sets up a server with the files of one version, and a browser that runs the worker.
function begin() {
  const site = { version: 'v1', isUp: true, hangs: false, lost: [], requests: [], open: 0, openMax: 0, names: ['main.js'] };
  const kept = new Map();
  const listeners = {};
  const fetch = async request => {
    const path = new URL(request.url ?? request, ORIGIN).pathname;
    site.requests.push(path);
    site.openMax = Math.max(site.openMax, ++site.open);
    await (site.hangs ? new Promise(() => {}) : null);
    site.open--;
    if (site.lost[0] === path && site.lost.shift()) throw new TypeError('reset');
    if (!site.isUp) throw new TypeError('rejected');
    // Behind a shared address, the servers take turns.
    const version = site.versions?.[site.requests.length % site.versions.length] ?? site.version;
    const files = ['/', '/cluster', ...site.names.map(name => `/assets/${version}/${name}`)];
    if (path === '/files.json') return Response.json({ version, files });
    if (!files.includes(path)) return new Response('', { status: 404 });
    return new Response(`${path} ${version}`, { headers: { 'Holdfast-Web-Version': version } });
  };
  const caches = {
    keys: async () => [...kept.keys()],
    delete: async name => kept.delete(name),
    match: async (path, { cacheName }) => kept.get(cacheName)?.get(path)?.clone(),
    open: async name => {
      if (!kept.has(name)) kept.set(name, new Map());
      const files = kept.get(name);
      return { put: async (path, reply) => void files.set(path, reply), match: async path => files.get(path)?.clone() };
    },
  };
  const shown = [];
  const registration = {
    showNotification: async (title, options) => {
      shown.filter(({ tag }) => tag === options.tag).forEach(replaced => replaced.close());
      shown.push({ title, ...options, close() { this.isClosed = true; } });
    },
    getNotifications: async filter => shown.filter(({ tag, isClosed }) => !isClosed && tag === (filter?.tag ?? tag)),
  };
  const clients = { claim() {} };
  const self = { registration, clients, addEventListener: (type, listener) => (listeners[type] = listener), skipWaiting() {} };
  // Back-offs take no time, and the navigation timeout fires only if the server hangs.
  const setTimeout = (run, ms, value) => (ms < 1000 || site.hangs) && setImmediate(run, value);
  const start = (version = site.version) => vm.runInNewContext(SCRIPT.replace('%VERSION%', version),
    { self, caches, fetch, setTimeout, URL, AbortSignal, Response, navigator: {}, location: { origin: ORIGIN } });
  const fire = async (type, event = {}) => {
    let reply;
    const waits = [];
    listeners[type]({ ...event, respondWith: value => (reply = value), waitUntil: value => waits.push(value) });
    const text = reply && (await (await reply).text());
    await Promise.all(waits);
    return text;
  };
  const load = path => fire('fetch', { request: { method: 'GET', url: new URL(path, ORIGIN).href } });
  const install = () => fire('install').then(() => fire('activate'));
  start();
  return { site, kept, start, load, shown, install, push: message => fire('push', { data: { json: () => message } }) };
}

for (const fault of [{ isUp: false }, { hangs: true }]) {
  test(`the page opens without its server: ${Object.keys(fault)}`, async () => {
    const { site, start, load, install } = begin();
    await install();
    Object.assign(site, fault);
    start();
    assert.equal(await load('/?x#/town'), '/ v1');
    assert.equal(await load('/cluster'), '/cluster v1');
    assert.equal(await load('/assets/v1/main.js?retry=1'), '/assets/v1/main.js v1');
  });
}

test('the timeout of a file does not start while it is queued', async () => {
  const { site, install } = begin();
  site.names = Array.from({ length: 100 }, (_, i) => `${i}.js`);
  await install();
  assert.equal(site.openMax, 3);
});

test('one reload gets a new version, whose worker then replaces the cache', async () => {
  const { site, kept, start, load, install } = begin();
  await install();
  site.version = 'v2';
  assert.equal(await load('/'), '/ v2');
  assert.equal(await load('/assets/v2/main.js'), '/assets/v2/main.js v2');
  site.isUp = false;
  assert.equal(await load('/'), '/ v1');
  site.isUp = true;
  start();
  await install();
  assert.deepEqual([...kept.keys()], ['assets-v2']);
});

test('an installation survives a lost request, and a failed one is continued', async () => {
  const { site, install } = begin();
  site.lost = ['/files.json', ...Array(8).fill('/assets/v1/main.js')];
  await assert.rejects(install());
  site.requests = [];
  await install();
  assert.deepEqual(site.requests, ['/files.json', '/assets/v1/main.js']);
});

test('servers of two versions behind one address never leave a mixed cache', async () => {
  const { site, kept, load, install } = begin();
  site.versions = ['v1', 'v2'];
  await install();
  for (const [path, response] of kept.get('assets-v1')) assert.equal(await response.clone().text(), `${path} v1`);
  await load('/');
  await load('/');
  site.isUp = false;
  assert.equal(await load('/'), '/ v1');
});

test('health, chat, downloads and other origins bypass the cache', async () => {
  const { load, install } = begin();
  await install();
  for (const path of ['/readyz', '/ws', '/files.json', '/f/x/icon.png', 'http://s2/']) assert.equal(await load(path), undefined);
});

test('a push message sounds once, even if a duplicate arrives after it was dismissed', async () => {
  const { start, shown, push } = begin();
  const message = { conversation: '#town', seq: 2, sender: 'bob', time: 7, text: 'lunch?' };
  await Promise.all([push(message), push(message)]);
  await push({ ...message, seq: 1, text: 'older' });
  shown.forEach(one => (one.isClosed = true));
  start();
  await push(message);
  await push({ ...message, seq: 1, time: 8, name: 'Bob Lee', title: 'Town hall', text: undefined });
  await push(null);
  assert.deepEqual(shown.map(({ title, body, silent, data }) => [title, body, silent ?? false, data.address]), [
    ['bob in #town', 'lunch?', false, '/#/town/2'],
    ...Array(3).fill(['bob in #town', 'lunch?', true, '/#/town/2']),
    ['@bob (Bob Lee) in Town hall', 'New message', false, '/#/town/1'],
    ['Holdfast', 'New message', false, '/'],
  ]);
});

test('a push removes deleted and replaced text from the notifications that are shown', async () => {
  const { shown, push } = begin();
  const message = { conversation: '@bob', seq: 2, sender: 'bob', time: 7, text: 'my PIN' };
  const revise = (seq, edited) => push({ ...message, conversation: '#town', revised: [{ conversation: '@bob', seq, edited }] });
  const bodies = () => shown.filter(({ tag, isClosed }) => tag === '@bob' && !isClosed).map(({ body }) => body);
  await push({ ...message, edited: 8 });
  await revise(12);
  await revise(2, 8);
  assert.deepEqual(bodies(), ['my PIN']);
  await revise(2, 9);
  await revise(2, 9);
  assert.deepEqual(bodies(), ['Edited message']);
  assert.equal(shown.filter(({ tag }) => tag === '@bob').length, 2);
  await revise(2);
  assert.deepEqual(bodies(), []);
});
