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

const outbox = browser => [...browser.stored].filter(([name]) => name.includes('unsent')).map(([, value]) => value).join();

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
  await page.discard(page.state.unsent[ROOM][0].key);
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
  const { browsers, alice, key, arrive, deletion } = await pending();
  alice.end();
  browsers.alice.stored.delete(`holdfast.unsent.${key}`);
  const record = { key, requestId: key, since: '0', type: 'SEND', payload: { to: ROOM }, time: 0, isUnwanted: true };
  browsers.alice.stored.set('holdfast.outbox.closed.alice', JSON.stringify([record]));
  arrive();
  browsers.alice.open('http://s2');
  await deletion();
});

for (const isReloaded of [false, true]) {
  test(`a message that is discarded on a silent connection reaches no server${isReloaded ? ' after a reload' : ''}`, async () => {
    const { clock, cluster, browsers, alice } = await twoPeople();
    cluster.servers.forEach(server => server.hang());
    await clock.until(() => alice.state.connection.status === 'connecting', 'the silence');
    alice.send(TEXT);
    alice.send('later');
    const page = isReloaded ? alice.reload() : alice;
    await page.discard(page.state.unsent[ROOM][0].key);
    cluster.servers.forEach(server => server.start());
    await clock.advance(10_000);
    assert.deepEqual([textsInChat(cluster), sends(cluster), page.state.notice, outbox(browsers.alice)], [['later'], 1, null, '']);
  });
}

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
      assert.equal(outbox(browsers.alice) !== '', code === 'FORBIDDEN');
    });
  }
}

for (const code of ['FORBIDDEN', 'UNKNOWN_TYPE']) {
  for (const isReloaded of [false, true]) {
    test(`a withdrawal is retried until ${code} ends${isReloaded ? ', across a reload' : ''}`, async () => {
      const { clock, cluster, browsers, alice, key, arrive } = await pending();
      await alice.discard(key);
      cluster.fail = type => (type === 'WITHDRAW' ? { code, message: '', retry: false } : undefined);
      arrive();
      await clock.advance(10_000);
      alice.dismissNotice();
      const page = isReloaded ? alice.reload() : alice;
      await clock.advance(600_000);
      assert.equal(page.state.notice, null);
      assert.ok(cluster.requests.filter(({ type }) => type === 'WITHDRAW').length < 25);
      cluster.fail = () => undefined;
      await clock.advance(61_000);
      assert.deepEqual([textsInChat(cluster), outbox(browsers.alice)], [[null], '']);
    });
  }
}
