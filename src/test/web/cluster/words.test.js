import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyModel } from '../../../main/resources/holdfast/web/cluster/model.js';
import { bytes, electionText, opinions, healthSummary, formatDuration, timelineText } from '../../../main/resources/holdfast/web/cluster/words.js';
import { status } from './samples.js';

const modelOf = (responses) => ({ ...emptyModel(), responses });
const all = (value, time = 1_000) => modelOf({ 1: { time, status: value }, 2: { time, status: value }, 3: { time, status: value } });

test('the summary says whether writes are possible, and how many servers may fail', () => {
  assert.deepEqual(healthSummary(all(status({ primary: '1' })), 1_000, null), { mood: 'good', text: 'Everybody can write. One more server may fail.', more: '' });
  assert.deepEqual(healthSummary(all(status({ primary: '1', down: ['3'], tolerated: 0 })), 1_000, null),
    { mood: 'warn', text: 'Everybody can write. No more servers may fail.', more: 'Bring server 3 back to tolerate more failures.' });
});

test('only a long election is shown as an outage', () => {
  const lost = all(status({ why: 'only 1 of 3 voters answers' }));
  assert.equal(healthSummary(lost, 1_000, 900).mood, 'warn');
  assert.deepEqual(healthSummary(lost, 1_000, -9_000), { mood: 'bad', text: 'Nobody can write now.', more: 'Only 1 of 3 voters answers.' });
});

test('stale responses are not shown as the current state', () => {
  assert.equal(healthSummary(modelOf({}), 1_000, null).text, 'Looking for the servers …');
  assert.equal(healthSummary(all(status({ primary: '1' })), 61_000, null).text, 'No server is responding.');
});

test('a solo server warns that messages are on one disk', () => {
  assert.match(healthSummary(all(status({ primary: '2', solo: true })), 1_000, null).more, /only one disk/);
});

test('servers that disagree or do not respond are named', () => {
  const model = all(status({ primary: '1', term: 5 }));
  assert.equal(opinions(model, 1_000).text, 'All 3 servers agree that server 1 is primary.');
  model.responses[2] = { time: 1_000, status: status({ primary: '3', term: 4 }) };
  delete model.responses[3];
  const { text, agree, opinions: each } = opinions(model, 1_000);
  assert.equal(text, 'Server 2 disagrees. Server 3 is not responding.');
  assert.equal(agree, false);
  assert.deepEqual(each.map(({ text: report }) => report), ['Server 1 is primary in term 5', 'Server 3 is primary in term 4', 'No response yet']);
});

test('an election is described with its cause, votes and gap', () => {
  const before = { term: 11, primary: '3', why: 'no heartbeat for 612 ms' };
  const term = { term: 12, primary: '5', votes: ['1', '2', '5'], gap: 684 };
  assert.equal(electionText(term, before), 'Server 5 took over from server 3: no heartbeat for 612 ms. Votes: 1, 2 and 5. 684 ms without a primary.');
  assert.equal(electionText({ ...term, votes: [], gap: null }, undefined), 'Server 5 is primary.');
});

test('the timeline has a description for screen readers', () => {
  const terms = [{ primary: '1', begin: 0, end: 50, gap: null }, { primary: '2', begin: 100, end: null, gap: 50 }];
  assert.equal(timelineText(terms, 0, 600_000), '1 election in 10 min. Server 2 is primary now.');
});

test('durations and sizes are formatted briefly', () => {
  assert.deepEqual([84, 3_210, 59_000, 240_000, 18_000_000, 600_000_000].map(formatDuration), ['84 ms', '3.2 s', '59 s', '4 min', '5 h', '6 days']);
  assert.deepEqual([0, 999, 1_500, 62_000_000, 83e9].map(bytes), ['0 B', '999 B', '1.5 KB', '62 MB', '83 GB']);
});
