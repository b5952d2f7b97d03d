import assert from 'node:assert/strict';
import test from 'node:test';
import { alphabetical, bestRoom, hasInTitle, nameForTitle, roomLabel, roomsCalled, roomsMatching } from '../../../main/resources/holdfast/web/ui/titles.js';

const ROOMS = Object.entries({
  '#2': 'Проект 2',
  '#c': 'C++',
  '#kuchen': 'Küchen',
  '#room-a': 'バス',
  '#room-b': 'Team',
  '#schach-club': undefined,
  '#team': 'Sales',
}).map(([room, title]) => ({ room, title }));

test('a text matches the rooms with exactly that title or name', () => {
  const meant = {
    'Отдел 2': [],
    ' проект  2': ['#2'],
    '#Проект 2': ['#2'],
    C: [],
    'C#': [],
    Kuchen: [],
    kuchen: ['#kuchen'],
    パス: [],
    ﾊﾞｽ: ['#room-a'],
    'Schach Club': ['#schach-club'],
    team: ['#room-b', '#team'],
    '#Team': ['#team'],
  };
  for (const [text, rooms] of Object.entries(meant)) assert.deepEqual(roomsCalled(text, ROOMS).map(one => one.room), rooms, text);
});

test('a new room gets the obvious name only if it represents the whole title', () => {
  const names = ['Büro Berlin', 'Отдел 2', 'IT отдел', '🎉', '#Town'].map(text => nameForTitle(text, 'x', false));
  assert.deepEqual(names, ['#buro-berlin', '#room-x', '#it-x', '#room-x', '#town']);
  assert.equal(nameForTitle('A'.repeat(80), 'zzzzzzz', true).length, 33);
});

test('a title shared by two rooms is shown with the name', () => {
  const conversations = Object.entries({ '#general': '', '#fake': '#General', '#a': 'Plans', '#b': 'Trip', '@trip': '' })
    .map(([name, title]) => ({ name, title }));
  const state = { conversations, invitedTo: ['#c'], titles: { '#c': 'plans', '#d': 'Other' } };
  assert.deepEqual(['#general', '#fake', '#a', '#b', '#c', '#d', '#e'].map(name => roomLabel(state, name)),
    ['#general', '#General (#fake)', 'Plans (#a)', 'Trip', 'plans (#c)', 'Other', '#e']);
});

test('completion finds the start of a word, or any part of a title in another script', () => {
  assert.deepEqual([['Büro Berlin', 'ber'], ['Büro Berlin', 'lin'], ['日本語', '本語']].map(pair => hasInTitle(...pair)), [true, false, true]);
});

test('the order of the list does not depend on the newest message', () => {
  const conversations = [['#z', 'Team 10'], ['#y', 'Team 9'], ['#x', 'Team 9'], ['#alpha', '']].map(([name, title]) => ({ name, title }));
  for (const list of [conversations, conversations.toReversed()])
    assert.deepEqual(alphabetical(list), ['#alpha', '#x', '#y', '#z']);
  assert.equal(alphabetical(conversations), alphabetical(conversations.map(one => ({ ...one, lastSeq: 1 }))));
  assert.deepEqual(alphabetical(conversations.with(0, { name: '#z', title: 'Admin' })), ['#z', '#alpha', '#x', '#y']);
});

test('the best match for a part of a name or title comes first', () => {
  const rooms = [...['#codes', '#design-old', '#design', '#help-desk'].map(room => ({ room })), { room: '#desk', posting: 'nobody' }, ...ROOMS];
  const found = text => roomsMatching(text, rooms).map(one => one.room);
  for (const text of ['des', '#des', ' Des']) assert.deepEqual(found(text), ['#design', '#design-old', '#desk', '#help-desk', '#codes']);
  assert.deepEqual(['desk', 'schach cl', 'прое', 'Отдел 2'].map(text => found(text)[0]), ['#desk', '#schach-club', '#2', undefined]);
});

test('Enter matches only the beginnings of words', () => {
  const rooms = [...ROOMS, { room: '#security' }, { room: '#dev_ops' }];
  const best = text => bestRoom(text, rooms)?.room;
  assert.deepEqual(['#it', 'оект', 'sec', 'club', 'ops', 'ス'].map(best), [undefined, undefined, '#security', '#schach-club', '#dev_ops', '#room-a']);
});
