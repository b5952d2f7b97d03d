import assert from 'node:assert/strict';
import test from 'node:test';
import { isSent, ROOM, texts, textsInChat, twoPeople } from './fakes/scenario.js';

const draft = (page, to, text) => page.compose(undefined, { to, payload: { text } });
const unsent = (page, name) => page.state.unsent[name].map(record => record.payload.text);

test('a reload in the middle of sending neither loses nor duplicates messages', async () => {
  const { clock, cluster, browsers, alice } = await twoPeople();
  let page = alice;
  let written = 0;
  for (let reload = 0; reload < 20; reload++) {
    for (let i = 0; i < 3; i++) page.send(`m${++written}`);
    await clock.advance(reload);
    page = page.reload();
    page.open(ROOM);
  }
  await clock.until(() => textsInChat(cluster).length === written && isSent(page), 'all messages');
  await clock.advance(5_000);
  assert.deepEqual(textsInChat(cluster), Array.from({ length: written }, (_, i) => `m${i + 1}`));
  assert.deepEqual(texts(page), textsInChat(cluster).slice(-texts(page).length));
  assert.deepEqual([...browsers.alice.stored.keys()].filter(key => key.includes('unsent')), []);
});

test('another tab sends the unsent messages of a closed tab', async () => {
  const { clock, cluster, browsers, alice, bob } = await twoPeople();
  const second = browsers.alice.open('http://s2');
  second.open(ROOM);
  await clock.advance(100);
  browsers.alice.goOffline();
  alice.send('from the first tab');
  await clock.advance(100);
  assert.deepEqual(texts(second), []);
  alice.end();
  await clock.advance(3_000);
  assert.deepEqual(texts(second), ['from the first tab']);
  browsers.alice.goOnline();
  await clock.until(() => isSent(second) && texts(bob).length === 1, 'the message');
  assert.deepEqual(textsInChat(cluster), ['from the first tab']);
});

test('without locks a new page sends the unsent messages of a crashed one', async () => {
  const { clock, cluster, browsers, alice } = await twoPeople();
  browsers.alice.goOffline();
  alice.send('left');
  alice.end();
  browsers.alice.goOnline();
  browsers.alice.open('http://s1', { locks: undefined });
  await clock.until(() => textsInChat(cluster).length === 1, 'the message');
  assert.deepEqual(textsInChat(cluster), ['left']);
});

test('a tab does not resend the pending messages of a live tab', async () => {
  const { clock, cluster, browsers, alice } = await twoPeople();
  const second = browsers.alice.open('http://s2');
  second.open(ROOM);
  await clock.advance(100);
  for (let i = 0; i < 10; i++) {
    alice.send(`a${i}`);
    second.send(`b${i}`);
    await clock.advance(3);
  }
  await clock.advance(1_000);
  assert.equal(cluster.requests.filter(request => request.type === 'SEND').length, 20);
  assert.deepEqual(texts(alice), textsInChat(cluster));
  assert.deepEqual(texts(second), textsInChat(cluster));
});

test('without storage everything works until the page is closed', async () => {
  const { clock, cluster, browsers, alice, bob } = await twoPeople();
  browsers.alice.isStorageFull = true;
  draft(alice, ROOM, 'half a sent');
  alice.send('hello');
  cluster.server(1).kill();
  await clock.until(() => isSent(alice) && texts(bob).length === 1, 'the message');
  assert.deepEqual(unsent(alice, ROOM), ['half a sent']);
  const forbidden = browsers.bob.open('http://s3', { storage: () => { throw new Error('SecurityError'); } });
  const signedIn = forbidden.signIn('bob', 'correct horse');
  await clock.advance(200);
  await signedIn;
  assert.equal(forbidden.state.phase, 'signedIn');
});

test('a draft belongs to its conversation and survives a reload', async () => {
  const { clock, alice } = await twoPeople();
  draft(alice, ROOM, 'half a sent');
  draft(alice, '@bob', 'psst');
  const page = alice.reload();
  page.open('@bob');
  await clock.advance(200);
  assert.deepEqual([unsent(page, '@bob'), unsent(page, ROOM)], [['psst'], ['half a sent']]);
});

test('signing out revokes the token in all tabs and leaves nothing behind', async () => {
  const { clock, cluster, browsers, alice, within } = await twoPeople();
  const second = browsers.alice.open('http://s2');
  await clock.advance(100);
  draft(alice, ROOM, 'secret');
  await within(alice.signOut());
  await clock.advance(500);
  assert.equal(alice.state.phase, 'signedOut');
  assert.equal(second.state.phase, 'signedOut');
  assert.equal(cluster.chat.accounts.get('alice').tokens.size, 0);
  assert.deepEqual([...browsers.alice.stored.keys()], ['holdfast.servers']);
});

test('a draft that is saved after its author has signed out is discarded', async () => {
  const { clock, browsers, alice, within } = await twoPeople();
  const asleep = browsers.alice.open('http://s2', { onStorage: () => {} });
  await clock.advance(100);
  await within(alice.signOut());
  assert.equal(asleep.state.me, 'alice');
  draft(asleep, ROOM, 'secret');
  draft(alice, ROOM, 'secret');
  await within(alice.signIn('bob', 'correct horse'));
  draft(asleep, ROOM, 'secret');
  alice.reload();
  assert.deepEqual([...browsers.alice.stored.keys()].filter(key => key.includes('unsent')), []);
});

test('signing out while offline revokes the token when the network returns', async () => {
  const { clock, cluster, browsers, alice } = await twoPeople();
  browsers.alice.goOffline();
  alice.signOut();
  await clock.advance(3_000);
  assert.equal(alice.state.phase, 'signedOut');
  browsers.alice.goOnline();
  await clock.advance(2_000);
  assert.equal(cluster.chat.accounts.get('alice').tokens.size, 0);
});

test('a token that was revoked elsewhere ends the session, and unsent messages wait for the next one', async () => {
  const { clock, cluster, browsers, alice, within } = await twoPeople();
  browsers.alice.goOffline();
  alice.send('kept');
  cluster.chat.accounts.get('alice').tokens.clear();
  browsers.alice.goOnline();
  await clock.until(() => alice.state.phase === 'signedOut', 'the end');
  assert.match(alice.state.notice.text, /^You were signed out/);
  assert.deepEqual(textsInChat(cluster), []);
  await within(alice.signIn('alice', 'correct horse'));
  await clock.advance(500);
  assert.deepEqual(textsInChat(cluster), ['kept']);
});

test('a password change leaves the other tabs signed in', async () => {
  const { clock, browsers, alice, within } = await twoPeople();
  const second = browsers.alice.open('http://s2');
  await clock.advance(200);
  await within(alice.changePassword('correct horse', 'battery staple'));
  await clock.advance(3_000);
  assert.equal(alice.state.phase, 'signedIn');
  assert.equal(second.state.phase, 'signedIn');
  second.open(ROOM);
  await clock.advance(100);
  assert.equal(second.state.open.status, 'ready');
});

test('a password change whose response is lost completes on another server', async () => {
  const { clock, cluster, alice } = await twoPeople();
  const change = alice.changePassword('correct horse', 'battery staple');
  await clock.advance(6);
  assert.equal(cluster.chat.accounts.get('alice').password, 'battery staple');
  cluster.server(1).kill();
  await clock.advance(3_000);
  await change;
  assert.equal(alice.state.phase, 'signedIn');
});

test('after a restore the state is reloaded', async () => {
  const { clock, cluster, browsers, alice } = await twoPeople();
  for (let i = 0; i < 10; i++) alice.send(`m${i}`);
  await clock.advance(100);
  browsers.alice.goOffline();
  const { chat } = cluster;
  chat.conversations.get(ROOM).messages.splice(5);
  Object.assign(chat.conversations.get(ROOM).read, { alice: 5, bob: 0 });
  chat.events.splice(5);
  browsers.alice.goOnline();
  await clock.until(() => texts(alice).length === 5, 'the state of the copy');
  assert.equal(alice.state.conversations[0].lastSeq, 5);
});

test('a sender is shown as online, even under the name of a former guest', async () => {
  const { clock, cluster, alice, bob } = await twoPeople();
  cluster.chat.setOnline('bob', false, ['alice']);
  cluster.push();
  await clock.until(() => alice.state.presence.bob === false, 'the departure');
  await clock.advance(5_000);
  cluster.chat.setOnline('bob', true, []);
  bob.open('@alice');
  bob.send('I am another bob');
  await clock.until(() => alice.state.presence.bob, 'the arrival');
});

test('presence is loaded for every direct conversation, after a reload and after a reconnect', async () => {
  const { clock, cluster, browsers, alice } = await twoPeople();
  const names = Array.from({ length: 70 }, (_, i) => `user${i}`);
  for (const username of names) {
    cluster.chat.write(null, 'REGISTER', { username, password: 'correct horse' });
    cluster.chat.write(username, 'SEND', { to: '@alice', text: 'hello' });
  }
  const reloaded = alice.reload();
  const online = () => names.filter(name => reloaded.state.presence[name]);
  await clock.advance(2_000);
  assert.deepEqual(online(), names);

  browsers.alice.goOffline();
  names.slice(1).forEach(name => cluster.chat.offline.add(name));
  await clock.advance(2_000);
  browsers.alice.goOnline();
  await clock.advance(20_000);
  assert.deepEqual(online(), ['user0']);
});

test('a reload sends each request once', async () => {
  const { clock, cluster, alice } = await twoPeople();
  cluster.requests.length = 0;
  alice.reload().open(ROOM);
  await clock.advance(2_000);
  const types = cluster.requests.map(request => request.type);
  assert.deepEqual(types, ['HELLO', 'LOGIN', 'PREFERENCES', 'CONVERSATIONS', 'MENTIONS', 'HISTORY', 'ROOMS', 'MEMBERS', 'PINS']);
});

test('a reload asks for the profiles of its first screen in one request', async () => {
  const { clock, cluster, alice, bob } = await twoPeople();
  bob.send('one');
  await clock.advance(500);
  cluster.requests.length = 0;
  const reloaded = alice.reload();
  reloaded.subscribe(() => reloaded.state.open?.messages.forEach(message => reloaded.wantProfile(message.sender)));
  reloaded.wantProfile('alice');
  reloaded.open(ROOM);
  await clock.advance(2_000);
  const profiles = cluster.requests.filter(request => request.type === 'PROFILES');
  assert.deepEqual(profiles.map(request => request.payload.usernames), [['alice', 'bob']]);
});

test('the reads behind a failed LOGIN are sent again, and do not sign the user out', async () => {
  const { clock, cluster, alice, bob } = await twoPeople();
  bob.send('one');
  await clock.advance(500);
  cluster.fail = (type, _payload, _requestId, server) =>
    type === 'LOGIN' && server === '1' ? { code: 'BEHIND', message: 'behind', retry: true } : null;
  const reloaded = alice.reload();
  reloaded.open(ROOM);
  await clock.advance(5_000);
  assert.notEqual(reloaded.state.connection.server.id, '1');
  assert.deepEqual([reloaded.state.phase, texts(reloaded)], ['signedIn', ['one']]);
});

test('a conversation that was left follows its changes, and opens without a server', async () => {
  const { clock, browsers, alice, bob, within } = await twoPeople();
  for (const text of ['one', 'two']) bob.send(text);
  await clock.advance(500);
  await within(alice.open('@bob'));
  await within(bob.edit(ROOM, 1, 'edited'));
  await within(bob.remove(ROOM, 2));
  bob.send('three');
  await clock.advance(500);
  browsers.alice.goOffline();
  alice.open(ROOM);
  assert.deepEqual([alice.state.open.status, texts(alice)], ['ready', ['edited', null, 'three']]);
  assert.doesNotMatch([...browsers.alice.stored.values(), ...alice.tab.stored.values()].join(), /edited|three/);
});

test('kept messages are dropped when access is lost, or events were missed', async () => {
  const { clock, cluster, browsers, alice, bob, within } = await twoPeople();
  bob.send('secret');
  await clock.advance(500);
  alice.close();
  bob.close();
  browsers.alice.goOffline();
  cluster.chat.write('alice', 'DELETE', { conversation: ROOM, seq: 1 });
  cluster.chat.write('alice', 'KICK', { room: ROOM, username: 'bob' });
  cluster.push();
  await clock.advance(600_000);
  assert.deepEqual(bob.state.kept, []);
  browsers.alice.goOnline();
  await clock.advance(5_000);
  await within(alice.open(ROOM));
  assert.deepEqual(texts(alice), [null]);
});
