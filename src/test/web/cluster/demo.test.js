import assert from 'node:assert/strict';
import { registerHooks } from 'node:module';
import { test } from 'node:test';
import { resolve } from './demo-paths.js';

registerHooks({ resolve });
const { nextStep } = await import('../../../main/resources/holdfast/demo/lesson.js');
const { lastFailover, steps } = await import('../../../main/resources/holdfast/demo/failover.js');

const conditions = (changes = {}) => ({ 1: 'RUNNING', 2: 'RUNNING', 3: 'RUNNING', 4: 'RUNNING', 5: 'RUNNING', ...changes });
const kill = (server) => ({ server, action: 'kill', time: 0 });
const start = (server) => ({ server, action: 'start', time: 0 });
const step = (more) => nextStep({ conditions: conditions(), actions: [], primary: '1', gap: null, wasReplayed: false, ...more });

test('the lesson leads through killing one server after another', () => {
  assert.deepEqual([step({}).action, step({}).server], ['kill', '1']);
  const one = { conditions: conditions({ 1: 'DEAD' }), actions: [kill('1')], gap: '84 ms' };
  assert.equal(step(one), null, 'there is no step until a new primary is elected');
  assert.equal(step({ ...one, primary: '2' }).action, 'replay');
  assert.equal(step({ ...one, primary: '2', wasReplayed: true }).server, '2');
  const two = { conditions: conditions({ 1: 'DEAD', 2: 'DEAD' }), actions: [kill('1'), kill('2')], primary: '3', wasReplayed: true };
  assert.match(step(two).text, /just a majority/);
  const three = { conditions: conditions({ 1: 'DEAD', 2: 'DEAD', 3: 'DEAD' }), actions: [kill('1'), kill('2'), kill('3')], primary: null };
  assert.deepEqual([step(three).action, step(three).server], ['start', '3']);
});

test('pausing and partitioning are suggested once all servers run again', () => {
  const actions = [kill('1'), kill('2'), kill('3'), start('3'), start('2'), start('1')];
  assert.equal(step({ actions }).action, 'pause');
  const paused = [...actions, { server: '1', action: 'pause', time: 0 }];
  assert.equal(step({ actions: paused, conditions: conditions({ 1: 'PAUSED' }), primary: '2' }).action, 'start');
  assert.equal(step({ actions: [...paused, start('1')], primary: '2' }).action, 'cut');
  assert.equal(step({ actions: [...paused, start('1'), { server: '2', action: 'cut', time: 0 }] }).action, null);
});

const terms = [
  { term: 1, primary: '4', begin: 0, end: 10_020, votes: [], gap: null, why: 'its process has ended' },
  { term: 2, primary: '1', begin: 10_138, end: null, votes: ['1', '2', '3'], gap: 118, why: null },
];

test('slow motion begins before the cause and ends after the next messages', () => {
  const time = lastFailover(terms, [{ time: 10_000, server: '4', action: 'kill' }]);
  assert.deepEqual([time.from, time.to], [9_750, 10_638]);
  const story = steps(time, terms, [{ time: 10_000, server: '4', action: 'kill' }], [[9_990, 4], [10_150, 140], [10_190, 5]]);
  assert.deepEqual(story.map((event) => event.time), [10_000, 10_020, 10_138, 10_150]);
  assert.equal(story[0].text, 'Server 4 is killed.');
  assert.match(story[2].text, /votes of 1, 2 and 3/);
  assert.match(story[3].text, /160 ms after the last one/);
});

test('elections before the first action are not shown again', () => {
  assert.equal(lastFailover(terms, []), null);
  assert.equal(lastFailover(terms, [{ time: 60_000, server: '1', action: 'kill' }]), null);
});
