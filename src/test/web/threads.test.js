import assert from 'node:assert/strict';
import test from 'node:test';
import { withoutIgnored } from '../../main/resources/holdfast/web/core/messages.js';
import { unreadOf } from '../../main/resources/holdfast/web/core/unread.js';
import { ROOM, texts, twoPeople } from './fakes/scenario.js';

const inThread = client => client.state.open.thread.messages.map(message => message.text);
const unreadMentions = client => unreadOf(client.state, ROOM).mentions.map(item => item.message.seq);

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
  bob.edit(ROOM, 2, 'better answer');
  await clock.advance(1_000);
  assert.deepEqual(inThread(alice), ['question', 'better answer', 'thanks']);
  assert.deepEqual(texts(alice), ['question', 'unrelated']);
  for (const { messages } of [alice.state.open, alice.state.open.thread, bob.state.open]) {
    assert.deepEqual(messages[0].thread, { replies: 2, deleted: 0, repliers: ['alice', 'bob'], lastSeq: 4 });
  }
});

test('a long thread opens at the linked reply, and can be read from there to its end', async () => {
  const { clock, alice, bob, within } = await twoPeople();
  bob.send('question');
  for (let i = 0; i < 250; i++) bob.send(`r${i}`, { replyTo: 1 });
  await clock.advance(3_000);
  await within(alice.openThread(1));
  assert.deepEqual(inThread(alice).slice(0, 2), ['question', 'r150']);
  await within(alice.openThread(1, 5));
  assert.deepEqual(inThread(alice).slice(0, 5), ['question', 'r0', 'r1', 'r2', 'r3']);
  bob.send('r250', { replyTo: 1 });
  await clock.advance(200);
  assert.equal(inThread(alice).at(-1), 'r102');
  while (alice.state.open.thread.hasNewer) await within(alice.loadNewerReplies());
  assert.deepEqual(inThread(alice).slice(1), Array.from({ length: 251 }, (_, i) => `r${i}`));
  assert.equal(await within(alice.threadOf(ROOM, 5)), 1);
  assert.equal(await within(alice.threadOf(ROOM, 1)), null);
});

for (const [servers, settings] of Object.entries({ 'skip them': {}, 'skip a few': { skippedMax: 70 } })) {
  test(`a room that ends with many replies opens and can be read, if servers ${servers}`, async () => {
    const { clock, cluster, alice, within } = await twoPeople();
    Object.assign(cluster.chat, settings);
    cluster.chat.SEND('bob', { to: ROOM, text: 'question' });
    for (let i = 0; i < 250; i++) cluster.chat.SEND('bob', { to: ROOM, text: `r${i}`, reply_to: 1 });
    const page = alice.reload();
    await clock.advance(1_000);
    await within(page.open(ROOM));
    while (page.state.open.hasOlder) await within(page.loadOlder());
    while (page.state.open.hasNewer) await within(page.loadNewer());
    assert.deepEqual(texts(page), ['question']);
    page.markShown([1]);
    assert.equal(unreadOf(page.state, ROOM).count, 0);
  });
}

test('a quoted reply follows edits and deletions', async () => {
  const { clock, alice, bob, within } = await twoPeople();
  const quoted = () => alice.state.open.quoted.map(message => message.text);
  bob.send('question');
  bob.send('secret', { replyTo: 1 });
  bob.send('see above', { replyTo: 2, isBroadcast: true });
  await clock.advance(1_000);
  await within(alice.loadQuoted(2));
  assert.deepEqual(quoted(), ['secret']);
  bob.edit(ROOM, 2, 'less secret');
  await clock.advance(1_000);
  assert.deepEqual(quoted(), ['less secret']);
  bob.remove(ROOM, 2);
  await clock.advance(1_000);
  assert.deepEqual(quoted(), [null]);
});

test('quoted messages are dropped when the server cannot replay the missed events', async () => {
  const { clock, cluster, alice, bob, within } = await twoPeople();
  bob.send('question');
  bob.send('secret', { replyTo: 1 });
  bob.send('see above', { replyTo: 2, isBroadcast: true });
  await clock.advance(1_000);
  await within(alice.loadQuoted(2));
  cluster.resetsCursors = true;
  cluster.server(1).kill();
  await clock.advance(10_000);
  assert.deepEqual(texts(alice), ['question', 'see above']);
  assert.deepEqual(alice.state.open.quoted, []);
});

test('the divider of a thread stays at the first unread reply until the thread is closed', async () => {
  const { clock, alice, bob, within } = await twoPeople();
  await within(alice.send('question'));
  await clock.advance(1_000);
  for (const text of ['one', 'two', 'three']) bob.send(`@alice ${text}`, { replyTo: 1 });
  await clock.advance(1_000);
  alice.markShown([2], { inThread: true });
  await within(alice.openThread(1));
  assert.equal(alice.state.open.thread.firstUnread, 3);
  alice.markShown([3, 4], { inThread: true });
  await within(alice.openThread(1, 2));
  assert.equal(alice.state.open.thread.firstUnread, 3);
  alice.closeThread(1);
  await within(alice.openThread(1));
  assert.equal(alice.state.open.thread.firstUnread, null);
});

test('the root of an ignored user stays as a placeholder if others have replied', async () => {
  const { clock, alice, bob } = await twoPeople();
  for (const text of ['answered', 'monologue', 'unanswered']) bob.send(text);
  bob.send('more', { replyTo: 2 });
  await clock.advance(1_000);
  alice.send('answer', { replyTo: 1 });
  await clock.advance(1_000);
  const shown = openRoot => withoutIgnored(alice.state.open.messages, ['bob'], openRoot).map(({ seq, text }) => [seq, text]);
  assert.deepEqual(shown(), [[1, null]]);
  assert.deepEqual(shown(3), [[1, null], [3, null]]);
});

test('the sender learns that a mention has not reached a non-member', async () => {
  const { clock, cluster, alice } = await twoPeople();
  cluster.chat.REGISTER(null, { username: 'carol', password: 'correct horse' });
  alice.send('@bob hello');
  alice.send('@carol hello');
  await clock.advance(500);
  assert.deepEqual(alice.state.unreached, { [`${ROOM}/2`]: [{ username: 'carol', reason: 'not_member' }] });
});

test('a mention stays unread until it is seen itself, however many follow', async () => {
  const { clock, alice, bob } = await twoPeople();
  for (let i = 0; i < 120; i++) bob.send('@alice look');
  await clock.advance(3_000);
  alice.markRead(120);
  alice.markShown(Array.from({ length: 119 }, (_, i) => i + 2));
  await clock.advance(3_000);
  assert.equal(unreadOf(alice.state, ROOM).count, 1);
  assert.deepEqual(unreadMentions(alice), [1]);
  alice.markShown([1]);
  alice.refreshMentions();
  await clock.advance(1_000);
  assert.deepEqual(unreadMentions(alice), []);
});

test('a conversation marked as unread keeps its read position, and opens at the mark', async () => {
  const { clock, cluster, alice, bob, within } = await twoPeople();
  for (const text of ['one', 'two', 'three']) bob.send(text);
  await clock.advance(200);
  alice.markRead(3);
  await within(alice.markUnread(ROOM, 2));
  alice.close();
  await clock.advance(1_000);
  const unread = () => unreadOf(alice.state, ROOM).count;
  assert.equal(unread(), 2);
  assert.equal(cluster.chat.conversations.get(ROOM).read.alice, 3);
  await within(alice.open(ROOM));
  assert.equal(alice.state.open.firstUnread, 2);
  alice.markShown([1, 2]);
  assert.equal(unread(), 1);
  alice.markShown([2, 3]);
  await clock.advance(1_000);
  assert.equal(unread(), 0);
  assert.deepEqual(alice.state.preferences, {});
});

test('the reply that stands in for an expired root counts the thread, as a reload would', async () => {
  const { clock, cluster, alice } = await twoPeople();
  const send = (text, more) => cluster.chat.write('bob', 'SEND', { to: ROOM, text, ...more });
  const counts = async () => {
    cluster.push();
    await clock.advance(2_000);
    return alice.state.open.messages.map(({ text, thread }) => [text, thread?.replies]);
  };
  send('which day?');
  send('Monday', { reply_to: 1, broadcast: true });
  send('the van is taken', { reply_to: 1 });
  assert.deepEqual(await counts(), [['which day?', 2], ['Monday', undefined]]);
  cluster.chat.expire(ROOM, 1);
  assert.deepEqual(await counts(), [['Monday', 2]]);
  send('correction: Friday', { reply_to: 2 });
  assert.deepEqual(await counts(), [['Monday', 3]]);
  cluster.chat.expire(ROOM, 2);
  assert.deepEqual(await counts(), [['the van is taken', 2]]);
});
