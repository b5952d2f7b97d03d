import assert from 'node:assert/strict';
import test from 'node:test';
import { ROOM, textsInChat, twoPeople } from './fakes/scenario.js';

const TEXT = 'the door code';
const TIMEOUT = { code: 'TIMEOUT', message: '', retry: true };

// Leaves a message of alice pending, as if it were in the log of a primary that then lost its quorum. `arrive` commits it.
async function pending() {
  const scenario = await twoPeople();
  const { clock, cluster, alice } = scenario;
  cluster.fail = type => (type === 'SEND' ? TIMEOUT : undefined);
  alice.send(TEXT);
  await clock.advance(20);
  cluster.hasPrimary = false;
  cluster.fail = () => undefined;
  const [{ key, requestId }] = alice.state.open.messages;
  const arrive = () => {
    cluster.chat.write('alice', 'SEND', { to: ROOM, text: TEXT }, requestId, '0');
    cluster.hasPrimary = true;
    cluster.push();
  };
  const deletion = () => clock.until(() => textsInChat(cluster)[0] === null, 'the deletion', 20_000);
  return { ...scenario, key, arrive, deletion };
}

const outbox = browser => [...browser.stored].filter(([name]) => name.includes('outbox')).map(([, value]) => value).join();

const sends = cluster => cluster.requests.filter(request => request.type === 'SEND').length;

test('a discarded message that may still arrive is announced, and its text is not kept', async () => {
  const { browsers, alice, key } = await pending();
  await alice.discard(key);
  assert.ok(alice.state.notice);
  assert.ok(outbox(browsers.alice).includes(key));
  assert.ok(!outbox(browsers.alice).includes(TEXT));
});

test('a discarded message that was never sent leaves no notice and no record', async () => {
  const { clock, cluster, browsers, alice } = await twoPeople();
  cluster.servers.forEach(server => server.kill());
  await clock.advance(100);
  alice.send(TEXT);
  const page = alice.reload();
  await page.discard(page.state.unsent[ROOM].key);
  assert.equal(page.state.notice, null);
  assert.equal(outbox(browsers.alice), '');
  cluster.servers.forEach(server => server.start());
  await clock.advance(10_000);
  assert.equal(sends(cluster), 0);
});

test('a discarded message is never resent, and does not block later ones', async () => {
  const { clock, cluster, alice, key } = await pending();
  await alice.discard(key);
  alice.send('later');
  cluster.hasPrimary = true;
  await clock.advance(10_000);
  alice.reload();
  await clock.advance(10_000);
  assert.deepEqual(textsInChat(cluster), ['later']);
});

test('a discarded message is deleted although the page is reloaded before there is a primary', async () => {
  const { clock, browsers, alice, key, arrive, deletion } = await pending();
  await alice.discard(key);
  alice.reload();
  await clock.advance(10_000);
  arrive();
  await deletion();
  await clock.advance(1_000);
  assert.equal(outbox(browsers.alice), '');
});

test('a message that arrives while the tab is closed is deleted by the next page', async () => {
  const { clock, browsers, alice, key, arrive, deletion } = await pending();
  await alice.discard(key);
  alice.end();
  arrive();
  await clock.advance(10_000);
  browsers.alice.open('http://s2');
  await deletion();
});

test('a message that an earlier page has sent may still arrive when it is discarded', async () => {
  const { alice, key, arrive, deletion } = await pending();
  const page = alice.reload();
  await page.discard(key);
  assert.ok(page.state.notice);
  arrive();
  await deletion();
});

test('a discarded message never arrives if a stalled server passes it on later', async () => {
  const { clock, cluster, browsers, alice, key, arrive } = await pending();
  await alice.discard(key);
  cluster.hasPrimary = true;
  await clock.until(() => outbox(browsers.alice) === '', 'an empty outbox', 20_000);
  arrive();
  assert.deepEqual(textsInChat(cluster), []);
});

test('a discarded message is deleted after the servers have forgotten its request', async () => {
  const { clock, cluster, browsers, alice, key, arrive, deletion } = await pending();
  await alice.discard(key);
  alice.end();
  arrive();
  clock.sleep(3 * 24 * 3_600_000);
  cluster.chat.forgottenBefore = cluster.chat.index + 1;
  browsers.alice.open('http://s1');
  await deletion();
});

test('a message that release 1.4 has stored as discarded is deleted', async () => {
  const { browsers, alice, arrive, deletion } = await pending();
  alice.end();
  const [name, stored] = [...browsers.alice.stored].find(([one]) => one.includes('outbox'));
  const records = JSON.parse(stored).map(record => ({ ...record, payload: { to: ROOM }, isUnwanted: true }));
  browsers.alice.stored.set(name, JSON.stringify(records));
  arrive();
  browsers.alice.open('http://s2');
  await deletion();
});

test('a withdrawal waits for the end of an upgrade, and says so once', async () => {
  const { clock, cluster, alice, key, arrive, deletion } = await pending();
  cluster.chat.isUpgrading = true;
  await alice.discard(key);
  alice.dismissNotice();
  arrive();
  await clock.advance(10_000);
  assert.ok(alice.state.notice.text.includes(ROOM));
  const page = alice.reload();
  await clock.advance(30_000);
  assert.deepEqual([page.state.notice, textsInChat(cluster)], [null, [TEXT]]);
  cluster.chat.isUpgrading = false;
  await deletion();
});

for (const code of ['FORBIDDEN', 'FORGOTTEN']) {
  for (const isReloaded of [false, true]) {
    test(`a withdrawal that fails with ${code}${isReloaded ? ' after a reload' : ''} is reported`, async () => {
      const { clock, cluster, browsers, alice, key, arrive } = await pending();
      await alice.discard(key);
      alice.dismissNotice();
      const page = isReloaded ? alice.reload() : alice;
      cluster.fail = type => (type === 'WITHDRAW' ? { code, message: '', retry: false } : undefined);
      arrive();
      await clock.advance(10_000);
      assert.ok(page.state.notice.text.includes(ROOM));
      assert.equal(outbox(browsers.alice), '');
    });
  }
}
