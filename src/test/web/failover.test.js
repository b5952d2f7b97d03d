import assert from 'node:assert/strict';
import test from 'node:test';
import { unreadOf } from '../../main/resources/holdfast/web/core/unread.js';
import { isSent, ROOM, texts, textsInChat, twoPeople } from './fakes/scenario.js';

test('a message appears at once and keeps its position and its key', async () => {
  const { clock, alice, bob } = await twoPeople();
  alice.send('hello');
  const [before] = alice.state.open.messages;
  assert.equal(before.status, 'sending');
  await clock.until(() => isSent(alice) && texts(bob).length === 1, 'the message', 100);
  assert.deepEqual({ ...before, status: 'sent', seq: 1, time: 0 }, { ...alice.state.open.messages[0], time: 0 });
});

test('a killed server delays a message by less than a second', async () => {
  const { clock, cluster, alice, bob } = await twoPeople();
  cluster.server(1).kill();
  alice.send('still here');
  const delay = await clock.until(() => texts(bob).length === 1, 'the message');
  assert.ok(delay < 1_000, `${delay} ms`);
  await clock.until(() => isSent(alice), 'the response', 100);
});

test('a hung server delays a message by less than three seconds, and its late response changes nothing', async () => {
  const { clock, cluster, alice, bob } = await twoPeople();
  cluster.server(1).hang();
  alice.send('one');
  const delay = await clock.until(() => texts(bob).length === 1, 'the message');
  assert.ok(delay < 3_000, `${delay} ms`);
  cluster.server(1).start();
  alice.send('two');
  await clock.advance(2_000);
  assert.deepEqual(textsInChat(cluster), ['one', 'two']);
  assert.deepEqual(texts(alice), ['one', 'two']);
});

test('a reader notices a hung server within six seconds', async () => {
  const { clock, cluster, alice, bob } = await twoPeople();
  cluster.server(2).hang();
  alice.send('hello');
  const delay = await clock.until(() => texts(bob).length === 1, 'the message');
  assert.ok(delay < 6_000, `${delay} ms`);
});

test('without a primary the client shows a warning, stays connected, and probes with back-off', async () => {
  const { clock, cluster, alice, bob } = await twoPeople();
  let asked = 0;
  const { fetch } = cluster;
  cluster.fetch = (...request) => {
    asked++;
    return fetch.apply(cluster, request);
  };
  cluster.hasPrimary = false;
  cluster.server(1).kill();
  alice.send('later');
  await clock.advance(10_000);
  assert.ok(alice.state.connection.noPrimarySince);
  assert.notEqual(alice.state.connection.server.id, '1');
  asked = 0;
  await clock.advance(10_000);
  assert.ok(asked <= 20, `${asked} requests`);
  cluster.hasPrimary = true;
  await clock.until(() => texts(bob).length === 1, 'the message', 5_000);
  await clock.until(() => alice.state.connection.noPrimarySince === null, 'the end of the warning', 5_000);
});

test('a client that only reads detects a new primary without an event', async () => {
  const { clock, cluster, bob } = await twoPeople();
  cluster.hasPrimary = false;
  cluster.server(2).kill();
  await clock.until(() => bob.state.connection.noPrimarySince, 'the warning', 5_000);
  cluster.hasPrimary = true;
  await clock.until(() => bob.state.connection.noPrimarySince === null, 'its end', 5_000);
});

test('a reader leaves a server that is cut off, but only for one that has a primary', async () => {
  const { clock, cluster, alice, bob } = await twoPeople();
  cluster.hasPrimary = false;
  cluster.server(1).cutOff();
  await clock.advance(30_000);
  assert.deepEqual([alice.state.connection.status, alice.state.connection.server.id], ['connected', '1']);
  cluster.hasPrimary = true;
  bob.send('are you there?');
  await clock.until(() => texts(alice).length === 1, 'the message', 5_000);
  assert.equal(alice.state.connection.noPrimarySince, null);
});

test('a briefly slow server does not cause a failover', async () => {
  const { clock, cluster, alice } = await twoPeople();
  cluster.server(1).hang();
  alice.send('hello');
  await clock.advance(1_000);
  cluster.server(1).start();
  await clock.advance(3_000);
  assert.equal(alice.state.connection.server.id, '1');
  assert.ok(isSent(alice));
});

test('an earlier slow response does not delay the detection of a hang', async () => {
  const { clock, cluster, alice, bob } = await twoPeople();
  cluster.server(1).hang();
  alice.send('one');
  await clock.advance(1_450);
  cluster.server(1).start();
  await clock.advance(500);
  assert.equal(alice.state.connection.server.id, '1');
  cluster.server(1).hang();
  alice.send('two');
  const delay = await clock.until(() => texts(bob).length === 2, 'the message');
  assert.ok(delay < 3_000, `${delay} ms`);
});

test('a hidden page notices a hung server, although its timers fire once a minute', async () => {
  const { clock, cluster, browsers, alice, bob } = await twoPeople();
  const setTimeout = (callback, ms) => clock.setTimeout(callback, Math.ceil((clock.time + ms) / 60_000) * 60_000 - clock.time);
  const hidden = browsers.bob.open('http://s2', { setTimeout, isVisible: () => false });
  await clock.advance(100);
  bob.end();
  cluster.server(2).hang();
  alice.send('hello');
  const delay = await clock.until(() => unreadOf(hidden.state, ROOM).count === 1, 'the message', 600_000);
  assert.ok(delay < 240_000, `${delay} ms`);
});

test('a slow network does not cause a failover', async () => {
  const { clock, cluster, alice } = await twoPeople();
  for (const latency of [300, 700, 1_200]) {
    cluster.latency = latency;
    const changes = [];
    await clock.advance(20_000);
    alice.subscribe(() => changes.push(alice.state.connection.server.id));
    alice.send(`${latency}`);
    await clock.until(() => isSent(alice), 'the response');
    await clock.advance(20_000);
    assert.equal(new Set(changes).size, 1, `${latency} ms: ${changes}`);
  }
});

test('a page finds a server over a slow network', async () => {
  const { clock, cluster, alice } = await twoPeople();
  cluster.latency = 1_200;
  await clock.advance(20_000);
  cluster.server(1).kill();
  alice.send('hello');
  await clock.until(() => isSent(alice), 'the response', 30_000);
});

test('a graceful shutdown causes a failover without retries', async () => {
  const { clock, cluster, alice, bob } = await twoPeople();
  const states = new Set();
  alice.subscribe(() => states.add(alice.state.connection.status));
  let written = 0;
  for (let time = 0; time < 2_000; time += 20) {
    if (time === 500) cluster.server(1).stop();
    alice.send(`m${++written}`);
    await clock.advance(20);
  }
  await clock.advance(1_000);
  const sent = cluster.requests.filter(request => request.type === 'SEND');
  assert.equal(sent.length, written);
  assert.deepEqual([...states], ['connected']);
  assert.deepEqual(texts(bob), textsInChat(cluster));
  assert.notEqual(alice.state.connection.server.id, '1');
});

test('writes wait for a new primary', async () => {
  const { clock, cluster, alice } = await twoPeople();
  cluster.hasPrimary = false;
  ['one', 'two', 'three'].forEach(text => alice.send(text));
  await clock.advance(8_000);
  assert.deepEqual(textsInChat(cluster), []);
  cluster.hasPrimary = true;
  await clock.until(() => isSent(alice), 'the responses');
  assert.deepEqual(textsInChat(cluster), ['one', 'two', 'three']);
});

test('messages written offline are sent when the network returns', async () => {
  const { clock, cluster, browsers, alice, bob } = await twoPeople();
  browsers.alice.goOffline();
  alice.send('one');
  alice.send('two');
  bob.send('meanwhile');
  await clock.advance(60_000);
  assert.equal(alice.state.connection.status, 'connecting');
  browsers.alice.goOnline();
  const delay = await clock.until(() => isSent(alice) && texts(alice).length === 3, 'all messages');
  assert.ok(delay < 1_000, `${delay} ms`);
  assert.deepEqual(texts(alice), ['meanwhile', 'one', 'two']);
  assert.deepEqual(textsInChat(cluster), texts(bob));
});

test('no message is lost, however many wait for the network', async () => {
  const { clock, cluster, browsers, alice } = await twoPeople();
  browsers.alice.goOffline();
  const written = Array.from({ length: 510 }, (_, i) => `m${i}`);
  for (const text of written) alice.send(text);
  browsers.alice.goOnline();
  await clock.until(() => textsInChat(cluster).length === written.length, 'all messages');
  assert.deepEqual(textsInChat(cluster), written);
});

test('after a day the state is reloaded instead of replaying events', async () => {
  const { clock, cluster, browsers, alice, bob } = await twoPeople();
  browsers.alice.goOffline();
  for (let i = 1; i <= 400; i++) bob.send(`m${i}`);
  clock.sleep(24 * 3_600_000);
  cluster.requests.length = 0;
  browsers.alice.goOnline();
  await clock.until(() => texts(alice).length > 0, 'messages');
  assert.equal(cluster.requests.find(request => request.type === 'LOGIN').payload.cursor, null);
  assert.equal(alice.state.conversations[0].lastSeq - alice.state.conversations[0].readSeq, 400);
  assert.equal(alice.state.open.messages.at(-1).text, 'm400');
});

test('a failed write is retried before the later ones', async () => {
  const { clock, cluster, alice } = await twoPeople();
  let failures = 3;
  cluster.fail = type => (type === 'SEND' && failures-- > 0 ? { code: 'TIMEOUT', message: 'unknown', retry: true } : undefined);
  for (let i = 1; i <= 20; i++) alice.send(`m${i}`);
  await clock.until(() => isSent(alice), 'the responses');
  assert.deepEqual(textsInChat(cluster), Array.from({ length: 20 }, (_, i) => `m${i + 1}`));
});

test('a rate-limited write waits as long as the server demands', async () => {
  const { clock, cluster, alice } = await twoPeople();
  const error = { code: 'RATE_LIMITED', message: 'slowly', retry: true, retry_after_ms: 5_000 };
  cluster.fail = type => (type === 'SEND' && clock.time < limitedUntil ? error : undefined);
  const limitedUntil = clock.time + 4_000;
  alice.send('hello');
  await clock.advance(4_900);
  assert.equal(cluster.requests.filter(request => request.type === 'SEND').length, 1);
  await clock.advance(200);
  assert.ok(isSent(alice));
  assert.equal(alice.state.connection.server.id, '1');
});

test('a rejected message is kept with its reason and can be retried', async () => {
  const { clock, cluster, alice, bob } = await twoPeople();
  alice.send('  ');
  alice.send('later');
  await clock.advance(100);
  const refused = alice.state.open.messages.at(-1);
  assert.equal(refused.status, 'rejected');
  assert.equal(refused.error.code, 'BAD_REQUEST');
  assert.deepEqual(texts(bob), ['later']);
  await alice.discard(refused.key);
  assert.deepEqual(texts(alice), ['later']);
  assert.deepEqual(textsInChat(cluster), ['later']);
});

test('a pending message can be discarded, and is deleted if a server already has it', async () => {
  const { clock, cluster, alice, bob } = await twoPeople();
  cluster.hasPrimary = false;
  alice.send('slip');
  alice.send('later');
  await clock.advance(5_000);
  await alice.discard(alice.state.open.messages[0].key);
  assert.deepEqual(texts(alice), ['later']);
  await clock.advance(10_000);
  cluster.hasPrimary = true;
  await clock.until(() => isSent(alice) && texts(bob).length === 1, 'the message');
  assert.deepEqual(textsInChat(cluster), ['later']);

  cluster.server(Number(alice.state.connection.server.id)).hang();
  alice.send('done');
  const [, { key, requestId }] = alice.state.open.messages;
  cluster.chat.write('alice', 'SEND', { to: ROOM, text: 'done' }, requestId, '0');
  await alice.discard(key);
  await clock.until(() => cluster.chat.conversations.get(ROOM).messages[1].deleted, 'the deletion');
  await clock.advance(1_000);
  assert.equal(texts(alice).includes('done'), false);
});

test('after FORGOTTEN, an applied message is found in the history', async () => {
  const { clock, cluster, alice } = await twoPeople();
  cluster.server(1).hang();
  alice.send('done');
  const [{ requestId }] = alice.state.open.messages;
  cluster.chat.write('alice', 'SEND', { to: ROOM, text: 'done' }, requestId, '0');
  cluster.chat.forgottenBefore = cluster.chat.index + 1;
  await clock.until(() => isSent(alice), 'the response');
  assert.deepEqual(textsInChat(cluster), ['done']);
});

test('after FORGOTTEN, a message that was not applied is resent', async () => {
  const { clock, cluster, alice } = await twoPeople();
  cluster.chat.forgottenBefore = cluster.chat.index + 1;
  alice.send('new');
  cluster.chat.write('bob', 'SEND', { to: ROOM, text: 'meanwhile' }, 'b-x');
  await clock.until(() => isSent(alice), 'the response');
  assert.deepEqual(textsInChat(cluster), ['meanwhile', 'new']);
});

test('a server that is stopping is not taken for a proxy', async () => {
  const { clock, cluster, alice } = await twoPeople();
  const reply = { status: 426, headers: new Map([['content-type', 'text/plain']]), text: async () => 'a proxy' };
  cluster.fetch = async address => (address.endsWith('/ws') ? reply : { status: 503 });
  let handshakes = 0;
  cluster.connect = () => {
    const socket = { readyState: 0, close: () => {} };
    handshakes++;
    clock.setTimeout(() => socket.onclose(), 2);
    return socket;
  };
  cluster.server(1).kill();
  await clock.until(() => handshakes > 12, 'several handshakes');
  assert.ok(!alice.state.connection.rejection);
});

test('the client shows why a proxy rejects it', async () => {
  const { clock, cluster, alice } = await twoPeople();
  const { fetch } = cluster;
  const reply = { status: 426, headers: new Map([['content-type', 'text/plain']]), text: async () => 'a proxy\n' };
  cluster.fetch = (address, ...more) => (address.endsWith('/ws') ? Promise.resolve(reply) : fetch.call(cluster, address, ...more));
  cluster.connect = () => {
    const socket = { readyState: 0, close: () => {} };
    clock.setTimeout(() => socket.onclose(), 2);
    return socket;
  };
  cluster.server(1).kill();
  cluster.server(1).start();
  await clock.until(() => alice.state.connection.rejection?.includes('a proxy'), 'the reason');
});
