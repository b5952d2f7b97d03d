import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addElections, bestView, candidateSince, emptyModel, lastEntries, niceMaximum, record, roleOf, writeRates } from '../../../main/resources/holdfast/web/cluster/model.js';
import { election, status } from './samples.js';

test('the newest primary is preferred to a partitioned one', () => {
  const model = emptyModel();
  model.responses = {
    1: { time: 1_000, status: status({ primary: '1', term: 4 }) },
    2: { time: 900, status: status({ primary: '2', term: 5 }) },
    3: { time: 1_000, status: status({ primary: '2', term: 5 }) },
  };
  assert.equal(bestView(model, 1_000), model.responses[2]);
});

test('a server that only the primary can reach counts as up', () => {
  const model = emptyModel();
  model.responses = { 1: { time: 1_000, status: status({ primary: '1', down: ['3'] }) } };
  assert.equal(roleOf(model, '1', 1_000), 'PRIMARY');
  assert.equal(roleOf(model, '2', 1_000), 'BACKUP');
  assert.equal(roleOf(model, '3', 1_000), 'SILENT');
  assert.equal(roleOf(model, '1', 9_000), 'SILENT');
});

test('start times are converted to local time despite clock skew', () => {
  for (const ahead of [-60_000, 60_000]) {
    const model = emptyModel();
    model.responses = { 1: { time: 200_000, status: status({ primary: '1', upSince: 190_000 + ahead }) } };
    addElections(model, '1', [], -ahead);
    record(model, 200_000);
    assert.equal(model.lanes[1][0].from, 190_000);
  }
});

test('history starts when a server started and covers at most ten minutes', () => {
  const model = emptyModel();
  const at = (time, down) => {
    model.responses = { 1: { time, status: status({ primary: '1', down, upSince: 5_000, index: time / 10 }) } };
    record(model, time);
  };
  at(10_000, []);
  assert.deepEqual(model.lanes[2], [{ from: 5_000, to: 10_000, role: 'BACKUP' }]);
  at(11_000, ['2']);
  at(12_000, ['2']);
  assert.deepEqual(model.lanes[2], [{ from: 5_000, to: 11_000, role: 'BACKUP' }, { from: 11_000, to: 12_000, role: 'SILENT' }]);
  at(700_000, ['2']);
  assert.equal(model.lanes[2].length, 1);
  assert.equal(model.commits.length, 1);
});

test('the write rate drops during an outage and is null without data', () => {
  const commits = [{ time: 1_000, index: 0 }, { time: 2_000, index: 100 }, { time: 3_000, index: 100 }, { time: 4_000, index: 200 }];
  assert.deepEqual(writeRates(commits, [], 0, 5_000, 5), [null, 100, 0, 100, null]);
  assert.deepEqual(writeRates([], [], 0, 1_000, 2), [null, null]);
  const seldom = [{ time: 0, index: 0 }, { time: 1_000, index: 80 }];
  assert.deepEqual(writeRates(seldom, [{ from: 400, to: 600 }], 0, 1_000, 5), [100, 100, 0, 100, 100]);
});

test('the log of a dead server lags, but that of a slow responder does not', () => {
  const model = emptyModel();
  model.responses = {
    1: { time: 1_000, status: status({ primary: '1', down: ['3'], index: 5_000 }) },
    2: { time: 900, status: status({ primary: '1', index: 4_960 }) },
    3: { time: 1, status: status({ primary: '1', index: 4_700 }) },
  };
  model.responses[1].status.servers[2].last_index = 0;
  const { step, logs } = lastEntries(model, 1_000, 10);
  assert.equal(step, 1);
  assert.deepEqual(logs.map((log) => log.last), [5_000, 5_000, 4_700]);
  assert.deepEqual([...new Set(logs[1].boxes)], ['final']);
  assert.deepEqual([...new Set(logs[2].boxes)], ['']);
});

test('scales end at round numbers', () => {
  assert.deepEqual([1, 3, 10, 11, 430].map(niceMaximum), [1, 5, 10, 20, 500]);
});

test('terms reported before a restart are kept, in local time', () => {
  const model = emptyModel();
  addElections(model, '1', [election(1, '1', 100, { ended: 300, why: 'x' }), election(2, '2', 400)], 1_000);
  addElections(model, '1', [election(2, '2', 900)], 0);
  assert.deepEqual(model.reported[1], [election(1, '1', 1_100, { ended: 1_300, why: 'x' }), election(2, '2', 900)]);
});

test('a candidacy is counted from its beginning, not from the start of the server', () => {
  const model = emptyModel();
  for (const [time, role] of [[5_000, 'BACKUP'], [6_000, 'CANDIDATE'], [7_000, 'CANDIDATE']]) {
    model.responses = { 1: { time, status: status({ upSince: 1_000 }) } };
    model.responses[1].status.servers[0].role = role;
    record(model, time);
  }
  assert.equal(candidateSince(model, '1'), 6_000);
});
