import assert from 'node:assert/strict';
import test from 'node:test';
import { effectOfAll, loadReach } from '../../main/resources/holdfast/web/core/all-mention.js';
import { ROOM, twoPeople } from './fakes/scenario.js';

const LARGE = { memberCount: 52 };

test('a mention of all needs a question from 51 other members on, or if their number is unknown', () => {
  assert.equal(effectOfAll('@all lunch', { memberCount: 51 }), null);
  assert.equal(effectOfAll('@all lunch', LARGE), 'many');
  assert.equal(effectOfAll('@all lunch', null), 'many');
  assert.equal(effectOfAll('@all lunch', { ...LARGE, isAllDenied: true }), 'denied');
});

test('the size of a room whose details are not loaded is looked up, unless no server responds', async () => {
  const { alice, clock, cluster, within } = await twoPeople();
  const effect = async () => effectOfAll('@all', await within(loadReach(alice, ROOM, (run, ms) => clock.setTimeout(run, ms))));
  assert.equal(await effect(), null);
  cluster.servers.forEach(server => server.hang());
  assert.equal(await effect(), 'many');
});

test('only the four words count, and only in prose', () => {
  for (const text of ['hi @HERE.', '(@channel)', '大家@everyone好', '`a` @all `b`', '\\` @all `', '_@all_', '`\n@all`'])
    assert.equal(effectOfAll(text, LARGE), 'many', text);
  for (const text of ['@alla', '@all.hands', 'me@here', '`@all`', '```\n@all\n```', 'https://x.org/@all', 'all'])
    assert.equal(effectOfAll(text, LARGE), null, text);
});
