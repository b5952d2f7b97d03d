import assert from 'node:assert/strict';
import test from 'node:test';
import { withMemberChange } from '../../main/resources/holdfast/web/core/members.js';
import { revised, revisionOf } from '../../main/resources/holdfast/web/core/revisions.js';
import { onEvent } from '../../main/resources/holdfast/web/core/state.js';
import { unreadOf } from '../../main/resources/holdfast/web/core/unread.js';
import { ROOM, texts, twoPeople } from './fakes/scenario.js';

test('room events change the loaded members, and duplicates change nothing', () => {
  const events = [
    { change: 'invited', username: 'cat' },
    { change: 'invited', username: 'dan' },
    { change: 'invited', username: 'eve' },
    { change: 'joined', username: 'cat' },
    { change: 'uninvited', username: 'dan' },
    { change: 'left', username: 'ann' },
    { change: 'role', username: 'cat', role: 'owner' },
  ];
  const start = { members: [{ username: 'ann', role: 'owner' }], invited: [] };
  const { members, invited } = events.flatMap(event => [event, event]).reduce(withMemberChange, start);
  assert.deepEqual([members.map(({ username, role }) => [username, role]), invited], [[['cat', 'owner']], ['eve']]);
});

test('pins that need several pages are all shown', async () => {
  const { cluster, alice, within } = await twoPeople();
  const pin = seq => ({ conversation: ROOM, seq, sender: 'bob', text: 'long', time: 1 });
  cluster.chat.PINS = (_, { before }) => (before ? { messages: [pin(1)] } : { messages: [pin(3), pin(2)], next: 'n' });
  await within(alice.loadPins());
  assert.deepEqual(alice.state.open.pins.map(({ seq }) => seq), [3, 2, 1]);
});

test('expired messages leave the view, the unread count and every list', async () => {
  const { clock, alice, bob } = await twoPeople();
  ['one', 'two', 'three'].forEach(text => bob.send(text));
  await clock.advance(500);
  const expire = seq => onEvent(alice.state, 'EXPIRED', { conversation: ROOM, seq }, true);
  const state = expire(2);
  assert.deepEqual(state.open.messages.map(({ text }) => text), ['three']);
  assert.deepEqual([state.open.expired, unreadOf(state, ROOM).mainView], [2, [3]]);
  assert.equal(expire(3).conversations[0].last, null);

  const copies = [{ conversation: ROOM, seq: 2 }, { conversation: ROOM, seq: 3 }, { conversation: '@bob', seq: 1 }];
  assert.deepEqual(revised(copies, revisionOf('EXPIRED', { conversation: ROOM, seq: 2 }, 'alice')), copies.slice(1));
});

test('a reply whose root expires moves into the main view, whether that is open or kept', async () => {
  const { clock, cluster, alice, bob, within } = await twoPeople();
  const send = (text, replyTo) => cluster.chat.write('bob', 'SEND', { to: ROOM, text, reply_to: replyTo });
  send('old root');
  send('first reply', 1);
  send('new root');
  send('second reply', 1);
  send('reply to the new root', 3);
  cluster.push();
  await clock.until(() => texts(alice).length === 2 && texts(bob).length === 2, 'the roots');
  await within(bob.open('@alice'));

  cluster.chat.skippedMax = 1;
  const expire = async seq => {
    cluster.chat.expire(ROOM, seq);
    cluster.push();
    await clock.advance(2_000);
  };
  await expire(1);
  assert.deepEqual(texts(alice), ['first reply', 'new root']);
  assert.deepEqual(bob.state.kept[0].messages.map(({ text }) => text), ['first reply', 'new root']);
  await expire(3);
  assert.deepEqual(texts(alice), ['second reply', 'reply to the new root']);
});
