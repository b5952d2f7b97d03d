import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gaps, laneParts, mergeTerms, termText } from '../../../main/resources/holdfast/web/cluster/terms.js';
import { election } from './samples.js';

test('a term of a later timeline is prefixed with the timeline', () => {
  assert.equal(termText(7), '7');
  assert.equal(termText((1 * 4_096 + 3) * 2 ** 29 + 7), '1.3:7');
  assert.equal(termText(1 * 4_096 * 2 ** 29 + 7), '1:7');
});

test('the next primary reports how the previous term ended and who voted', () => {
  const merged = mergeTerms({
    2: [election(1, '1', 105, { ended: 900, why: 'no heartbeat for 612 ms' }), election(2, '2', 1_600, { votes: ['2', '3'], gap_ms: 700 })],
    3: [election(1, '1', 103, { ended: 890, why: 'server 2 was elected in term 2' }), election(2, '2', 1_610, { gap_ms: 720 })],
  });
  assert.deepEqual(merged, [
    { term: 1, primary: '1', begin: 103, votes: [], gap: null, end: 900, why: 'no heartbeat for 612 ms' },
    { term: 2, primary: '2', begin: 1_600, votes: ['2', '3'], gap: 700, end: null, why: null },
  ]);
  assert.deepEqual(gaps(merged), [{ from: 900, to: 1_600, ms: 700, term: 2 }]);
});

test('one server that lost its primary does not end the term of the others', () => {
  const lost = [election(1, '1', 100, { ended: 500, why: 'no heartbeat for 5000 ms' })];
  const merged = mergeTerms({ 1: [election(1, '1', 100)], 2: lost, 3: [election(1, '1', 100)] });
  assert.equal(merged[0].end, null);
  assert.deepEqual(gaps(merged), []);
  const all = mergeTerms({ 2: lost, 3: lost });
  assert.deepEqual(gaps(all), [{ from: 500, to: null, ms: null, term: null }]);
});

test('a server that finds its primary again reports no loss', () => {
  const merged = mergeTerms({ 2: [election(1, '1', 100, { ended: 500, why: 'x' }), election(1, '1', 900, { gap_ms: 400 })] });
  assert.deepEqual([merged.length, merged[0].begin, merged[0].end], [1, 100, null]);
});

test('a stale report from an unresponsive server does not keep a term alive', () => {
  const reported = { 1: [election(1, '1', 100)], 2: [election(1, '1', 100)], 3: [election(1, '1', 100, { ended: 500, why: 'x' })] };
  assert.equal(mergeTerms(reported)[0].end, null);
  assert.equal(mergeTerms(reported, ['1', '2'])[0].end, 500);
});

test('a lane shows exactly when its server was primary, and its other roles', () => {
  const terms = [{ term: 1, primary: '1', begin: 100, end: 400, votes: [], gap: null, why: 'x' }, { term: 2, primary: '2', begin: 450, end: null, votes: [], gap: 50, why: null }];
  const lane = [{ from: 0, to: 100, role: 'BACKUP' }, { from: 100, to: 600, role: 'PRIMARY' }, { from: 600, to: 900, role: 'SILENT' }];
  assert.deepEqual(laneParts(lane, terms, '1', 50, 900), [
    { from: 50, to: 100, role: 'BACKUP' }, { from: 100, to: 400, role: 'BACKUP' }, { from: 400, to: 900, role: 'SILENT' }, { from: 100, to: 400, role: 'PRIMARY' },
  ]);
});
