import assert from 'node:assert/strict';
import test from 'node:test';
import { withRenamed } from '../../main/resources/holdfast/web/core/renames.js';
import { ROOM, twoPeople } from './fakes/scenario.js';

test('a renamed account is renamed in messages, conversations and settings', async () => {
  const { alice, bob, within, clock } = await twoPeople();
  for (const to of [ROOM, '@alice']) await within(bob.request('SEND', { to, text: 'hi' }, { write: true }));
  await within(alice.open(ROOM));
  await within(bob.react(ROOM, 1, '👍'));
  await within(alice.setPreference('mute.@bob', 'on'));
  await within(alice.setPreference('ignore', 'bobby bob'));
  await clock.advance(1_000);

  const state = withRenamed(alice.state, '@bob', '@robert');

  const [{ sender, reactions }] = state.open.messages;
  assert.deepEqual([sender, reactions], ['robert', { '👍': ['robert'] }]);
  assert.deepEqual(state.conversations.map(each => each.name).sort(), [ROOM, '@robert']);
  assert.deepEqual(state.preferences, { 'mute.@robert': 'on', ignore: 'bobby robert' });
  assert.deepEqual(withRenamed(state, '@bob', '@robert'), state);
});

test('drafts follow renames that the browser has missed', async () => {
  const { alice, browsers, cluster, clock } = await twoPeople();
  const key = alice.compose(undefined, { to: '#old', payload: { text: 'draft' } });
  const record = alice.state.unsent['#old'][0];
  alice.end();
  const storage = browsers.alice.stored;
  const stored = [...storage.keys()].find(name => name.endsWith(key));
  storage.set(stored, JSON.stringify({ ...record, account: 'alicia' }));
  cluster.chat.ROOMS = () => ({ rooms: [{ room: ROOM }] });
  cluster.chat.USERS = (_, { pattern }) => ({ users: pattern === 'alicia' ? [{ username: 'alice' }] : [] });

  const page = browsers.alice.open('http://s1');
  await clock.advance(2_000);

  assert.deepEqual(Object.keys(page.state.unsent), [ROOM]);
  assert.equal(page.state.unsent[ROOM][0].payload.text, 'draft');
});
