import assert from 'node:assert/strict';
import test from 'node:test';
import { INITIAL } from '../../../main/resources/holdfast/web/core/model.js';
import { changeConversation, withoutConversations } from '../../../main/resources/holdfast/web/core/state.js';
import { rowChanges } from '../../../main/resources/holdfast/web/ui/row-changes.js';

const NAMES = ['#a', '#b', '@c'];

/** Returns `rowsAfter(change)`, which applies a change and returns the names of the notified rows. */
function list() {
  let notify;
  let notified;
  const state = { ...INITIAL, conversations: NAMES.map(name => ({ name, title: '', readSeq: 0 })) };
  const store = { state, subscribe: listener => (notify = listener) };
  const subscribe = rowChanges(store);
  const stops = NAMES.map(name => subscribe(name, () => notified.push(name)));
  const rowsAfter = change => {
    notified = [];
    store.state = change(store.state);
    notify();
    return notified;
  };
  return { rowsAfter, stops };
}

const changing = (name, fields) => state => changeConversation(state, name, one => ({ ...one, ...fields }));

test('a change in one conversation notifies only its row, until that unsubscribes', () => {
  const { rowsAfter, stops } = list();
  assert.deepEqual(rowsAfter(changing('#b', { readSeq: 1 })), ['#b']);
  assert.deepEqual(rowsAfter(state => ({ ...state, conversations: state.conversations.toReversed() })), []);
  assert.deepEqual(rowsAfter(state => ({ ...state, open: { name: '#b' } })), []);
  assert.deepEqual(rowsAfter(state => ({ ...state, unsent: { '#b': [{}] } })), ['#b']);
  assert.deepEqual(rowsAfter(state => ({ ...state, presence: { b: true, c: true } })), ['@c']);
  stops[1]();
  assert.deepEqual(rowsAfter(changing('#b', { readSeq: 2 })), []);
});

test('a new title or a removed conversation notifies all rows, because titles may become ambiguous or unique', () => {
  const { rowsAfter } = list();
  assert.deepEqual(rowsAfter(changing('#b', { title: 'A' })), NAMES);
  assert.deepEqual(rowsAfter(state => withoutConversations(state, name => name === '#b')), NAMES);
});

test('a change of what all rows read notifies all rows', () => {
  const { rowsAfter } = list();
  for (const field of ['invitedTo', 'mentions', 'preferences', 'profiles', 'titles'])
    assert.deepEqual(rowsAfter(state => ({ ...state, [field]: structuredClone(state[field]) })), NAMES, field);
});
