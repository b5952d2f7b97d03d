import assert from 'node:assert/strict';
import test from 'node:test';
import { reachable, Servers } from '../../main/resources/holdfast/web/core/servers.js';

const list = (...addresses) => addresses.map((web, index) => ({ server_id: String(index + 1), web }));
const addresses = (servers, address, serverId) => reachable(servers, address, serverId).map(({ web }) => web);

test('servers on one machine are addressed by the host name that reached the first', () => {
  const servers = list('http://127.0.0.1:8191', 'http://127.0.0.1:8192');
  assert.deepEqual(addresses(servers, 'https://192.168.1.5:8190', '2'), ['https://192.168.1.5:8191', 'https://192.168.1.5:8192']);
});

test('servers of other machines keep their addresses', () => {
  const servers = list('https://10.0.0.1:8191', 'https://10.0.0.2:8191', undefined);
  assert.deepEqual(addresses(servers, 'https://chat.example.org', '1'), ['https://chat.example.org:8191', 'https://10.0.0.2:8191', undefined]);
  assert.deepEqual(addresses(list('https://s1.example.org', 'https://s2.example.org'), 'https://chat.example.org', '1'),
    ['https://s1.example.org', 'https://s2.example.org']);
});

test('behind a shared address an unresponsive server is abandoned after two seconds', async () => {
  let now = 0;
  let requests = 0;
  const timers = new Map();
  const env = {
    origin: 'https://chat.example.org',
    random: () => 0.5,
    monotonic: () => now,
    isVisible: () => true,
    isOnline: () => true,
    setTimeout: (action, ms) => { timers.set(action, now + ms); return action; },
    clearTimeout: action => timers.delete(action),
    fetch: (_, { signal }) => requests++ > 0
      ? Promise.resolve({ status: 200 })
      : new Promise((_, reject) => signal.addEventListener('abort', () => reject(new Error('silent')))),
  };
  let found = null;
  new Servers(env, { get: () => null, set: () => {} }).find(new AbortController().signal, false).then(address => { found = address; });
  while (!found) {
    await new Promise(setImmediate);
    const [next] = [...timers].sort(([, a], [, b]) => a - b);
    if (!next) continue;
    timers.delete(next[0]);
    now = next[1];
    next[0]();
  }
  assert.equal(found, env.origin);
  assert.ok(now < 2_500, `after ${now} ms`);
});
