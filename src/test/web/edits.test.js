import assert from 'node:assert/strict';
import test from 'node:test';
import { onEvent } from '../../main/resources/holdfast/web/core/state.js';
import { editOf } from '../../main/resources/holdfast/web/core/unsent.js';
import { ROOM, texts, textsInChat, twoPeople } from './fakes/scenario.js';

const FORBIDDEN = { code: 'FORBIDDEN', message: '', retry: false };

// Alice has sent a message. Edits to the text 'bad' are rejected.
async function withMessage() {
  const scenario = await twoPeople();
  scenario.alice.send('first');
  await scenario.clock.advance(100);
  scenario.cluster.fail = (type, { text }) => (type === 'EDIT' && text === 'bad' ? FORBIDDEN : undefined);
  return scenario;
}

test('an edit that waits for a server and fails after a reload keeps its text until it is dismissed', async () => {
  const { clock, cluster, alice } = await withMessage();
  cluster.servers.forEach(server => server.kill());
  alice.edit(ROOM, 1, 'bad');
  const page = alice.reload();
  assert.deepEqual(page.state.unsent[ROOM].map(({ payload, error }) => [payload.text, error]), [['bad', null]]);
  cluster.servers.forEach(server => server.start());
  await clock.until(() => page.state.notice, 'the notice');
  assert.ok(page.state.notice.text.includes(ROOM));
  const last = page.reload();
  const { payload, error } = editOf(last.state, ROOM, 1);
  assert.deepEqual([payload.text, error.code], ['bad', 'FORBIDDEN']);
  last.discard(editOf(last.state, ROOM, 1).key);
  assert.deepEqual(last.state.unsent, {});
});

test('a later edit replaces one that has failed or is about to fail', async () => {
  const { cluster, alice, within } = await withMessage();
  await within(alice.edit(ROOM, 1, 'bad'));
  alice.edit(ROOM, 1, 'bad');
  await within(alice.edit(ROOM, 1, 'good'));
  assert.deepEqual(alice.state.unsent, {});
  assert.deepEqual(textsInChat(cluster), ['good']);
});

test('queued edits build on each other', async () => {
  const { cluster, alice, within } = await withMessage();
  alice.edit(ROOM, 1, 'second', 'first');
  await within(alice.edit(ROOM, 1, 'third', 'second'));
  assert.deepEqual([alice.state.unsent, textsInChat(cluster)], [{}, ['third']]);
});

test('an edit that has waited does not replace a newer one, and keeps its text', async () => {
  const { clock, cluster, browsers, alice } = await withMessage();
  browsers.alice.goOffline();
  alice.edit(ROOM, 1, 'from the laptop', 'first');
  cluster.chat.write('alice', 'EDIT', { conversation: ROOM, seq: 1, text: 'from the phone' });
  browsers.alice.goOnline();
  await clock.until(() => alice.state.notice, 'the notice');
  const { payload, error } = editOf(alice.state, ROOM, 1);
  assert.deepEqual([payload.text, error.code, textsInChat(cluster)], ['from the laptop', 'CONFLICT', ['from the phone']]);
});

test('a confirmed edit is shown before its event arrives', async () => {
  const { cluster, alice, within } = await withMessage();
  cluster.holdsEvents = true;
  await within(alice.edit(ROOM, 1, 'second', 'first'));
  const { unsent, open, conversations } = alice.state;
  assert.deepEqual([unsent, texts(alice), conversations[0].last.text], [{}, ['second'], 'second']);
  assert.ok(open.messages[0].edited);
});

test('the late event of an edit does not undo the next edit, but another device does', async () => {
  const { clock, cluster, alice, within } = await withMessage();
  cluster.holdsEvents = true;
  await within(alice.edit(ROOM, 1, 'second', 'first'));
  await within(alice.edit(ROOM, 1, 'third', 'second'));
  cluster.chat.write('alice', 'EDIT', { conversation: ROOM, seq: 1, text: 'second' });
  const shownAfterEachEvent = [];
  alice.onRevision(() => shownAfterEachEvent.push(...texts(alice)));
  cluster.holdsEvents = false;
  cluster.push();
  await clock.advance(100);
  assert.deepEqual(shownAfterEachEvent, ['third', 'third', 'second']);
});

for (const [type, text] of [['EDIT', 'first'], ['DELETE', null]]) {
  test(`the OK of a retried edit does not undo a later ${type}`, async () => {
    const { clock, cluster, alice, within } = await withMessage();
    // The first attempt takes effect, but its outcome is not reported.
    cluster.fail = (request, payload, requestId) => {
      if (request !== 'EDIT') return undefined;
      cluster.fail = () => undefined;
      cluster.chat.write('alice', 'EDIT', payload, requestId);
      cluster.chat.write('alice', type, { conversation: ROOM, seq: 1, text });
      cluster.push();
      return { code: 'TIMEOUT', message: '', retry: true };
    };
    await within(alice.edit(ROOM, 1, 'second', 'first'));
    await clock.advance(100);
    assert.deepEqual([alice.state.unsent, texts(alice)], [{}, [text]]);
  });
}

// 270,000 bytes in UTF-8, but fewer characters than a frame has bytes.
const HUGE = '€'.repeat(90_000);

test('a stored edit that exceeds a frame fails with its text, and blocks nothing', async () => {
  const { clock, cluster, alice } = await withMessage();
  cluster.servers.forEach(server => server.kill());
  await clock.advance(100);
  alice.edit(ROOM, 1, HUGE);
  alice.send('second');
  const page = alice.reload();
  cluster.servers.forEach(server => server.start());
  await clock.until(() => textsInChat(cluster).length === 2, 'the next message');
  const { payload, error } = editOf(page.state, ROOM, 1);
  assert.ok(payload.text === HUGE && page.state.notice);
  assert.equal(error.code, 'FRAME_TOO_LARGE');
});

test('any request that exceeds a frame is rejected without being sent', async () => {
  const { alice, within } = await withMessage();
  for (const options of [{}, { write: true }]) {
    await assert.rejects(within(alice.request('ROOMS', { pattern: HUGE }, options)), { code: 'FRAME_TOO_LARGE' });
  }
  await within(alice.edit(ROOM, 1, 'x'.repeat(261_000)));
  assert.deepEqual(alice.state.unsent, {});
});

test('a message that was deleted for this user does not return when its sender edits it', async () => {
  const { alice } = await withMessage();
  const hidden = onEvent(alice.state, 'MESSAGE_DELETED', { conversation: ROOM, seqs: [1] }, true);
  const { open, conversations } = onEvent(hidden, 'MESSAGE_EDITED', { conversation: ROOM, seq: 1, text: 'back', edited: 9 }, true);
  assert.deepEqual([open.messages[0].text, conversations[0].last.text], [null, null]);
});
