import assert from 'node:assert/strict';
import test from 'node:test';
import { withUnsent } from '../../main/resources/holdfast/web/core/messages.js';
import { nameBefore } from '../../main/resources/holdfast/web/core/room.js';
import { INITIAL, opened } from '../../main/resources/holdfast/web/core/model.js';
import { onEvent } from '../../main/resources/holdfast/web/core/state.js';
import { unreadOf } from '../../main/resources/holdfast/web/core/unread.js';
import { ROOM, texts, textsInChat, twoPeople } from './fakes/scenario.js';

test('nameBefore returns the immediate predecessor of a name', () => {
  assert.equal(nameBefore('b'), 'a'.padEnd(32, 'z'));
  assert.equal(nameBefore('0'), undefined);
  assert.equal(nameBefore('bob-'), 'bob');
  assert.equal(nameBefore('al0'), 'al.'.padEnd(32, 'z'));
});

test('an unsent message is never dated before the message above it, although the device is a minute behind', () => {
  const sent = { key: 'a', seq: 1, requestId: 'a', time: 100_000 };
  const times = time => withUnsent([sent], [{ key: 'b', seq: null, requestId: 'b', time }]).map(message => message.time);
  assert.deepEqual(times(40_000), [100_000, 100_000]);
  assert.deepEqual(times(160_000), [100_000, 160_000]);
});

test('a duplicate event changes nothing', () => {
  const conversation = { name: ROOM, lastSeq: 0, readSeq: 0, recentSeqs: [], last: null, peerReadSeq: null };
  const events = [
    ['MESSAGE', { conversation: ROOM, seq: 1, sender: 'bob', text: 'hi @alice', time: 1 }],
    ['MESSAGE', { conversation: ROOM, seq: 2, sender: 'bob', text: 'there', time: 2, reply_to: 1, root: 1, broadcast: true }],
    ['REACTION', { conversation: ROOM, seq: 1, username: 'bob', emoji: '👍', removed: false }],
    ['REACTION', { conversation: ROOM, seq: 1, username: 'eve', emoji: '👍', removed: false }],
    ['MESSAGE_EDITED', { conversation: ROOM, seq: 2, text: 'here', edited: 3 }],
    ['READ', { conversation: ROOM, username: 'alice', seq: 1 }],
    ['MESSAGE_DELETED', { conversation: ROOM, seqs: [2] }],
    ['ANNOUNCEMENT', { text: 'Maintenance', time: 9 }],
  ];
  const start = { ...INITIAL, me: 'alice', conversations: [conversation], open: opened(ROOM, 1) };
  const apply = state => events.reduce((before, [type, event]) => onEvent(before, type, event, true), state);
  const once = apply(start);
  assert.deepEqual(apply(once), once);
  assert.deepEqual(once.open.messages.map(({ text, reactions }) => [text, reactions]), [['hi @alice', { '👍': ['bob', 'eve'] }], [null, {}]]);
  assert.deepEqual(once.conversations[0].recentSeqs, [1]);
  assert.deepEqual(once.open.messages[0].thread, { replies: 1, deleted: 0, repliers: ['bob'], lastSeq: 2 });
});

test('a reused name starts a new conversation, but a duplicate event does not', () => {
  const message = (seq, text, time) => ['MESSAGE', { conversation: '@anna', seq, sender: 'anna', text, time }];
  const conversation = { name: '@anna', lastSeq: 0, readSeq: 0, recentSeqs: [], last: null, peerReadSeq: null };
  const start = { ...INITIAL, me: 'alice', conversations: [conversation], open: opened('@anna', 1) };
  const apply = (state, [type, event]) => onEvent(state, type, event, true);
  const first = [message(1, 'one', 1), message(2, 'two', 2), message(1, 'one', 1)].reduce(apply, start);
  assert.deepEqual(first.open.messages.map(each => each.text), ['one', 'two']);
  const next = apply(first, message(1, 'I am another Anna', 9));
  assert.deepEqual(next.open.messages.map(each => each.text), ['I am another Anna']);
  assert.deepEqual(next.conversations, []);
});

test('parts of the state that did not change stay the same object', async () => {
  const { clock, alice, bob } = await twoPeople();
  bob.send('one');
  await clock.advance(100);
  const before = alice.state;
  bob.send('two');
  await clock.advance(100);
  assert.notEqual(alice.state, before);
  assert.equal(alice.state.open.messages[0], before.open.messages[0]);
  assert.equal(alice.state.preferences, before.preferences);
});

test('messages are marked as read only when the UI says so', async () => {
  const { clock, cluster, alice, bob } = await twoPeople();
  bob.send('one');
  await clock.advance(10_000);
  assert.equal(cluster.chat.conversations.get(ROOM).read.alice ?? 0, 0);
  assert.equal(unreadOf(alice.state, ROOM).count, 1);
});

test('the unread divider stays until the user leaves', async () => {
  const { clock, alice, bob } = await twoPeople();
  alice.close();
  for (const text of ['one', 'two', 'three']) bob.send(text);
  await clock.advance(200);
  alice.open(ROOM);
  await clock.advance(100);
  assert.equal(alice.state.open.firstUnread, 1);
  alice.markRead(3);
  bob.send('four');
  await clock.advance(1_000);
  assert.equal(alice.state.open.firstUnread, 1);
  alice.markRead(4);
  alice.tab.isVisible = false;
  bob.send('five');
  await clock.advance(1_000);
  assert.equal(alice.state.open.firstUnread, 5);
});

test('at most 300 messages are held, and the others can be loaded', async () => {
  const { clock, cluster, alice, bob, within } = await twoPeople();
  for (let i = 1; i <= 600; i++) {
    bob.send(`m${i}`);
    if (i % 200 > 0) continue;
    await clock.advance(100);
    alice.markShown([i], { hasSkipped: true });
  }
  assert.equal(texts(alice).length, 300);
  assert.equal(texts(alice).at(-1), 'm600');
  const seen = new Set(texts(alice));
  alice.setReadingBack(true);
  while (alice.state.open.hasOlder) {
    await within(alice.loadOlder());
    texts(alice).forEach(text => seen.add(text));
    assert.ok(texts(alice).length <= 300);
  }
  assert.equal(seen.size, 600);
  bob.send('new');
  await clock.advance(100);
  assert.equal(texts(alice)[0], 'm1');
  assert.ok(alice.state.open.hasNewer);
  while (alice.state.open.hasNewer) await within(alice.loadNewer());
  assert.deepEqual(texts(alice), textsInChat(cluster).slice(-texts(alice).length));
});

test('with many unread messages reading begins at the first of them', async () => {
  const { clock, alice, bob, within } = await twoPeople();
  alice.close();
  for (let i = 1; i <= 400; i++) bob.send(`m${i}`);
  await clock.advance(3_000);
  await within(alice.open(ROOM));
  assert.equal(alice.state.open.firstUnread, 1);
  assert.equal(texts(alice)[0], 'm1');
  assert.ok(alice.state.open.hasNewer);
  await within(alice.send('hello'));
  await clock.advance(100);
  assert.equal(texts(alice)[0], 'm1');
  await within(alice.showNewest());
  assert.deepEqual(texts(alice).slice(-2), ['m400', 'hello']);
  assert.ok(!alice.state.open.hasNewer);
});

test('edits, reactions and deletions of messages that are not loaded change the list only', async () => {
  const { clock, alice, bob } = await twoPeople();
  bob.send('one');
  await clock.advance(100);
  alice.open('@bob');
  bob.edit(ROOM, 1, 'two');
  bob.react(ROOM, 1, '👍');
  await clock.advance(200);
  assert.equal(alice.state.conversations.find(each => each.name === ROOM).last.text, 'two');
  assert.deepEqual(texts(alice), []);
  bob.remove(ROOM, 1);
  await clock.advance(200);
  assert.equal(alice.state.conversations.find(each => each.name === ROOM).last.deleted, true);
});

test('a user who is removed from a room sees the reason', async () => {
  const { clock, alice, bob } = await twoPeople();
  alice.request('KICK', { room: ROOM, username: 'bob' }, { write: true });
  await clock.advance(500);
  assert.equal(bob.state.open.status, 'rejected');
  assert.equal(bob.state.open.error.message, 'alice removed you from this room.');
  assert.deepEqual(bob.state.conversations, []);
});

test('an invited user is notified and can decline', async () => {
  const { clock, alice, bob, within } = await twoPeople();
  alice.request('KICK', { room: ROOM, username: 'bob' }, { write: true });
  alice.request('INVITE', { room: ROOM, username: 'bob' }, { write: true });
  await clock.advance(500);
  assert.deepEqual(bob.state.invitedTo, [ROOM]);
  assert.equal(bob.state.notice.text, `alice invites you to ${ROOM}.`);
  await within(bob.leaveRoom(ROOM));
  assert.deepEqual(bob.state.invitedTo, []);
});

test('a message in a new conversation brings it into the list', async () => {
  const { clock, alice, bob } = await twoPeople();
  bob.open('@alice');
  bob.send('psst');
  await clock.advance(500);
  assert.equal(alice.state.conversations[0].name, '@bob');
  assert.equal(unreadOf(alice.state, '@bob').count, 1);
  assert.equal(unreadOf(bob.state, '@alice').count, 0);
});

test('opening a nonexistent room fails with the reason', async () => {
  const { alice, within } = await twoPeople();
  await within(alice.open('#nowhere'));
  assert.equal(alice.state.open.status, 'rejected');
  assert.equal(alice.state.open.error.code, 'NO_SUCH_ROOM');
});

test('a burst of events notifies subscribers immediately and then once per frame', async () => {
  const { clock, alice, bob } = await twoPeople();
  await clock.advance(100);
  const notifications = [];
  alice.subscribe(() => notifications.push(clock.time));
  const begin = clock.time;
  alice.send('hello');
  await clock.advance(0);
  assert.deepEqual(notifications, [begin]);
  for (let i = 0; i < 100; i++) bob.send(`m${i}`);
  await clock.advance(100);
  assert.ok(notifications.length < 10, `${notifications}`);
  assert.equal(texts(alice).length, 101);
});

test('a guest who has left is told from a later one with the same name', () => {
  const message = (seq, time) => ['MESSAGE', { conversation: ROOM, seq, sender: 'gil', text: 'hi', time, guest: true }];
  const events = [message(1, 10), message(2, 30), ['ROOM', { room: ROOM, change: 'left', username: 'gil', gone: true, time: 20 }]];
  const start = { ...INITIAL, me: 'alice', open: opened(ROOM, 1) };
  const state = events.reduce((now, [type, event]) => onEvent(now, type, event, true), start);
  assert.deepEqual(state.open.messages.map(one => [one.sender, one.isGuest]), [['gil~', false], ['gil', true]]);
  const direct = onEvent({ ...start, open: opened('@gil', 1) }, 'PROFILE', { username: 'gil~3f' }, true);
  assert.equal(direct.open.movedTo, '@gil~3f');
});
