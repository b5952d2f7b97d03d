import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import vm from 'node:vm';
import { watchVersion } from '../../main/resources/holdfast/web/core/updates.js';
import { Clock } from './fakes/clock.js';

const LOADER = readFileSync(new URL('../../main/resources/holdfast/web/loader.js', import.meta.url), 'utf8');
const MAIN = '/assets/v1/main.js';

// Returns a tab that has just started loading. `name` is window.name, which survives a reload.
function openTab({ name = '', respond = () => 200, features = {} } = {}) {
  const clock = new Clock();
  const tab = { clock, name, reloads: 0, requests: [], shown: null };
  let onError;
  const app = { replaceChildren: section => (tab.shown = section?.text ?? null) };
  tab.loader = vm.runInNewContext(`${LOADER}; pageLoader`, {
    window: tab,
    setTimeout: clock.setTimeout,
    clearTimeout: clock.clearTimeout,
    Date: { now: () => clock.wall },
    AbortSignal,
    performance,
    CSS: { supports: () => true },
    ...features,
    WebSocket: class {},
    PerformanceObserver: class {
      constructor(notify) {
        tab.progress = () => notify({ getEntries: () => [{ name: MAIN }] });
      }
      observe() {}
      disconnect() {}
    },
    addEventListener: (_, listener) => (onError = listener),
    location: { origin: 'http://s1', pathname: '/', reload: () => tab.reloads++ },
    fetch: async url => (tab.requests.push(url), new Response('', { status: respond(url) })),
    document: {
      documentElement: { classList: { toggle: (_, isSet) => (tab.isSupported = isSet) } },
      getElementById: () => app,
      querySelectorAll: selector => (selector === 'template' ? [] : [{ getAttribute: () => MAIN }]),
      createElement: () => ({ append(text) { this.text = text.textContent; } }),
    },
  });
  tab.loseScript = () => onError({ target: { matches: () => true } });
  return tab;
}

test('a lost script reloads the page a few times, and then shows an error', async () => {
  let name = '';
  const outcomes = [];
  for (let i = 0; i < 5; i++) {
    const tab = openTab({ name });
    tab.loseScript();
    tab.loader.start(assert.fail);
    await tab.clock.advance(60_000);
    outcomes.push([tab.reloads, tab.shown !== null]);
    name = tab.name;
  }
  assert.deepEqual(outcomes, [...Array(4).fill([1, false]), [0, true]]);
});

test('without a server the page shows an error, and reloads only when the server is back', async () => {
  let status = 502;
  const tab = openTab({ respond: () => status });
  tab.loseScript();
  await tab.clock.advance(600_000);
  assert.deepEqual([tab.reloads, tab.shown !== null], [0, true]);
  status = 200;
  await tab.clock.advance(10_000);
  assert.equal(tab.reloads, 1);
});

test('a file that only some servers have is fetched before the reload', async () => {
  const statuses = [404, 404, 200];
  const tab = openTab({ respond: url => (url === MAIN ? statuses.shift() : 200) });
  tab.loseScript();
  await tab.clock.advance(1_000);
  assert.deepEqual([tab.requests, tab.reloads], [['/readyz', '/', MAIN, MAIN, MAIN], 1]);
});

test('a slow connection is left alone, and a stalled one is retried', async () => {
  const tab = openTab();
  for (let i = 0; i < 10; i++) await tab.clock.advance(10_000).then(tab.progress);
  assert.deepEqual([tab.reloads, tab.shown], [0, null]);
  await tab.clock.advance(20_000);
  assert.equal(tab.reloads, 1);
});

test('a page that has started is not reloaded', async () => {
  const tab = openTab();
  await tab.clock.advance(15_100);
  tab.loader.start(() => {});
  await tab.clock.advance(600_000);
  assert.deepEqual([tab.reloads, tab.shown], [0, null]);
});

test('a browser that lacks a feature neither starts the page nor reloads it', async () => {
  assert.equal(openTab().isSupported, true);
  for (const features of [{ CSS: { supports: () => false } }, { Intl: {} }, { RegExp: function () { throw new SyntaxError(); } }]) {
    const tab = openTab({ features });
    tab.loader.start(assert.fail);
    await tab.clock.advance(600_000);
    assert.deepEqual([tab.isSupported, tab.reloads], [false, 0]);
  }
});

test('an import is retried under a new URL each time', async () => {
  const { loader, clock } = openTab();
  const suffixes = [];
  const loaded = loader.retry(async suffix => (suffixes.push(suffix) < 3 ? Promise.reject(new TypeError()) : 'module'));
  await clock.advance(1_000);
  assert.deepEqual([await loaded, new Set(suffixes).size], ['module', 3]);
});

test('an upgrade is detected even if the server responds once more and then stays down for long', async () => {
  const clock = new Clock();
  const seen = [];
  let version = 'v1';
  const fetch = async () =>
    version === null ? Promise.reject(new TypeError()) : new Response('', { headers: version ? { 'Holdfast-Web-Version': version } : {} });
  const checkSoon = watchVersion({ fetch, setTimeout: clock.setTimeout, clearTimeout: clock.clearTimeout }, 'v1', other => seen.push(other));
  await clock.advance(3_600_000);
  checkSoon();
  for (const [next, ms] of [['v1', 1_500], ['', 2_000], [null, 600_000], ['v2', 10_000]]) {
    assert.deepEqual(seen, []);
    version = next;
    await clock.advance(ms);
  }
  assert.deepEqual(seen, ['v2']);
});
