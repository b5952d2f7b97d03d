import assert from 'node:assert/strict';
import test from 'node:test';
import { unreadIn } from '../../main/resources/holdfast/web/core/state.js';
import { ROOM, twoPeople } from './fakes/scenario.js';

const inThread = client => client.state.open.thread.messages.map(message => message.text);
const unreadMentions = client => client.state.mentions.items.filter(item => item.isUnread).map(item => item.message.seq);

test('a thread has each reply once and follows edits, also when a server dies', async () => {
  const { clock, cluster, alice, bob, within } = await twoPeople();
  await within(alice.send('question'));
  await clock.advance(200);
  await within(alice.openThread(1));
  bob.send('answer', { replyTo: 1 });
  bob.send('unrelated');
  await clock.advance(200);
  alice.send('thanks', { replyTo: 2, inThread: true });
  cluster.server(1).kill();
  await clock.advance(10_000);
  bob.edit(2, 'better answer');
  await clock.advance(1_000);
  assert.deepEqual(inThread(alice), ['question', 'better answer', 'thanks']);
  for (const { messages } of [alice.state.open, alice.state.open.thread, bob.state.open]) {
    assert.deepEqual(messages[0].thread, { replies: 2, repliers: ['alice', 'bob'], lastSeq: 4 });
  }
});

test('a long thread is loaded back to the linked reply', async () => {
  const { clock, alice, bob, within } = await twoPeople();
  bob.send('question');
  for (let i = 0; i < 250; i++) bob.send(`r${i}`, { replyTo: 1 });
  await clock.advance(3_000);
  await within(alice.openThread(1));
  assert.deepEqual(inThread(alice).slice(0, 2), ['question', 'r150']);
  await within(alice.openThread(1, 5));
  assert.equal(inThread(alice).length, 251);
  assert.equal(alice.state.open.thread.hasOlder, false);
});

test('a mention stays unread until it is seen itself, however many follow', async () => {
  const { clock, alice, bob } = await twoPeople();
  for (let i = 0; i < 120; i++) bob.send('@alice look');
  await clock.advance(3_000);
  alice.markRead(120);
  alice.markSeen(Array.from({ length: 119 }, (_, i) => i + 2));
  await clock.advance(3_000);
  assert.equal(alice.state.conversations[0].unread, 0);
  assert.deepEqual(unreadMentions(alice), [1]);
  alice.markSeen([1]);
  alice.refreshMentions();
  await clock.advance(1_000);
  assert.deepEqual(unreadMentions(alice), []);
});

test('a conversation marked as unread keeps its read position, and opens at the mark', async () => {
  const { clock, cluster, alice, bob, within } = await twoPeople();
  for (const text of ['one', 'two', 'three']) bob.send(text);
  await clock.advance(200);
  alice.markRead(3);
  await within(alice.markUnread(2));
  alice.close();
  await clock.advance(1_000);
  const unread = () => unreadIn(alice.state.conversations[0], alice.state.preferences);
  assert.equal(unread(), 2);
  assert.equal(cluster.chat.conversations.get(ROOM).read.alice, 3);
  await within(alice.open(ROOM));
  assert.equal(alice.state.open.firstUnread, 2);
  assert.equal(unread(), 0);
});
