import assert from 'node:assert/strict';
import { registerHooks } from 'node:module';
import test from 'node:test';
import { resolve } from './page-paths.js';

registerHooks({ resolve });
const { grouped } = await import('../../../main/resources/holdfast/web/ui/long-list.js');

const ROWS = Array.from({ length: 1000 }, (_, n) => ({ key: `#room-${n}` }));
const groupOfEach = rows => new Map(grouped(rows).flatMap(group => group.rows.map(row => [row.key, group.key])));

test('groups keep all rows in order, and a short list is one group', () => {
  const groups = grouped(ROWS);
  assert.deepEqual(groups.flatMap(group => group.rows), ROWS);
  assert.ok(groups.every(group => group.rows.length > 0 && group.rows.length < 100));
  assert.equal(new Set(groups.map(group => group.key)).size, groups.length);
  assert.equal(grouped(ROWS.slice(0, 20)).length, 1);
});

test('rows that are inserted at the top leave the distant rows in their groups', () => {
  const before = groupOfEach(ROWS.slice(7));
  const after = groupOfEach(ROWS);
  assert.deepEqual(ROWS.slice(100).filter(({ key }) => before.get(key) !== after.get(key)), []);
});
