import assert from 'node:assert/strict';
import test from 'node:test';
import { editOf, isDraft, isPending, unsentIn } from '../../main/resources/holdfast/web/core/unsent.js';
import { randomFrom } from './fakes/random.js';
import { ROOM, textsInChat, twoPeople } from './fakes/scenario.js';

// Set SEEDS=1000 for more seeds, or SEED=17 to reproduce a failure: `node --test src/test/web/unsent.test.js`.
const SEEDS = process.env.SEED ? [Number(process.env.SEED)] : Array.from({ length: Number(process.env.SEEDS ?? 12) }, (_, i) => i + 1);
const STEPS = 150;
const PREPARE_MS = 700;

// The conversations and threads in which alice writes. Each conversation begins with two messages of hers.
const PLACES = [ROOM, '@bob'].flatMap(to => [null, 1].map(root => ({ to, root })));

/** A file whose content is its name. Unlike a Blob, it is read without leaving the virtual clock. */
const file = (name, content = name) => ({
  name,
  content,
  type: '',
  size: content.length,
  slice: () => ({ arrayBuffer: async () => new TextEncoder().encode(content).buffer }),
});

// Adds files to the scenario. Preparing a photo takes time and removes its location; that of a video stays.
async function setUp() {
  const scenario = await twoPeople();
  const { cluster, browsers, alice, within } = scenario;
  for (const to of [ROOM, ROOM, '@bob', '@bob']) await within(alice.request('SEND', { to, text: 'start' }, { write: true }));
  alice.end();
  const blobs = new Map();
  const uploads = new Map();
  cluster.chat.UPLOAD = (_, { file: id, size, data }) => {
    if (data) uploads.set(id, atob(data));
    return { held: uploads.has(id) ? size : 0, piece_max: 4096, copies: 2, needed: 2 };
  };
  const open = (replacements = {}) =>
    browsers.alice.open('http://s1', {
      blobs: { get: async id => blobs.get(id), put: async (id, blob) => blobs.set(id, blob), remove: id => blobs.delete(id) },
      async prepare(chosen) {
        const { name } = chosen;
        // The page's own timer, so that a page that has closed finishes nothing.
        await new Promise(resolve => /** @type {any} */ (this).setTimeout(resolve, PREPARE_MS));
        return name.endsWith('.jpg') ? { name, blob: file(name, `stripped ${name}`) } : { name, blob: chosen, isUnchanged: name.endsWith('.mp4') };
      },
      ...replacements,
    });
  const stored = () => [...browsers.alice.stored].filter(([name]) => name.includes('unsent.')).map(([, value]) => JSON.parse(value));
  // The payloads of the applied requests that have this field.
  const applied = field =>
    [...cluster.chat.outcomes.values()].filter(({ outcome }) => outcome.payload).map(({ content }) => JSON.parse(content)).filter(each => field in each);
  return { ...scenario, blobs, uploads, open, stored, applied };
}

/** Submits a draft, as Enter does. */
const enter = (page, { key, to, root, payload }) =>
  page.send(payload.text ?? '', { to, replyTo: payload.reply_to ?? root, inThread: root !== null, draft: { key } });

const recordsOf = page => Object.values(page.state.unsent).flat();

// Alice writes in up to three tabs, among faults. Each word is unique, and `words` has what she meant by it.
async function run(seed) {
  const { clock, cluster, browsers, blobs, uploads, open, stored, applied } = await setUp();
  const random = randomFrom(seed);
  const pick = list => list[random(list.length)];
  const environment = seed % 4 === 0 ? { locks: undefined } : {};
  const tabs = [open(environment)];
  const words = new Map();
  // Words that were discarded before any socket had them.
  const secrets = new Set();
  const discarded = new Set();
  const wordsOf = ({ payload, attachments }) => [...(payload.text?.match(/w\d+(\.jpg)?/g) ?? []), ...(payload.files ?? attachments).map(each => each.name)];
  const newWord = (meaning, suffix = '') => {
    const word = `w${words.size}${suffix}`;
    words.set(word, meaning);
    return word;
  };
  const write = (page, change) => {
    const place = pick(PLACES);
    const draft = unsentIn(page.state, place.to).findLast(each => each.type === 'SEND' && isDraft(each) && each.root === place.root);
    const replyTo = draft ? draft.payload.reply_to : pick([undefined, 2]);
    const { text = draft?.payload.text, attachments = draft?.attachments ?? [] } = change(draft, { to: place.to, target: replyTo ?? place.root });
    page.compose(draft?.key, { ...place, attachments, payload: { text, reply_to: replyTo } });
  };
  const actions = {
    type: page => write(page, (draft, meaning) => ({ text: `${draft?.payload.text ?? ''} ${newWord(meaning)}` })),
    attach: page =>
      write(page, (draft, meaning) => ({ attachments: [...(draft?.attachments ?? []), page.attachments.add(file(newWord(meaning, '.jpg')))] })),
    rewrite: page => {
      const [{ to }, seq] = [pick(PLACES), 1 + random(2)];
      const draft = editOf(page.state, to, seq);
      const text = `${draft?.payload.text ?? ''} ${newWord({ to, target: seq })}`;
      page.compose(draft?.key, { type: 'EDIT', to, payload: { seq, text } });
    },
    enter: page => {
      const draft = pick(recordsOf(page).filter(isDraft));
      if (draft?.type === 'EDIT') page.edit(draft.to, draft.payload.seq, draft.payload.text);
      // Another tab may submit the same draft before it hears of this one.
      else if (draft) [page, pick(tabs)].forEach(each => enter(each, draft));
    },
    retry: page => page.retry(pick(recordsOf(page).filter(each => each.stage === 'failed'))?.key),
    discard: page => {
      const record = pick(recordsOf(page).filter(each => each.type === 'SEND' || isDraft(each)));
      if (!record) return;
      const isRetry = record.requestId && record.requestId !== record.key;
      const isSecret = !record.error && !isRetry && record.stage !== 'transmitted';
      for (const word of wordsOf(record)) [discarded, ...(isSecret ? [secrets] : [])].forEach(set => set.add(word));
      page.discard(record.key);
    },
  };
  const faults = {
    kill: () => pick(cluster.servers).kill(),
    hang: () => cluster.servers.filter(server => server.state === 'up' && random(2)).forEach(server => server.hang()),
    start: () => cluster.servers.filter(server => server.state !== 'up').forEach(server => server.start()),
    primary: () => (cluster.hasPrimary = !cluster.hasPrimary),
    network: () => (browsers.alice.isOnline ? browsers.alice.goOffline() : browsers.alice.goOnline()),
    reject: () => {
      const until = clock.time + 1_000;
      // As on real servers, a request that was applied is never rejected afterwards.
      const isNew = id => !cluster.chat.outcomes.has(`alice ${id}`);
      const rejected = new Set();
      const before = cluster.fail;
      cluster.fail = (type, payload, id) => {
        if (type === 'SEND' && clock.time < until && isNew(id)) rejected.add(id);
        return type === 'SEND' && rejected.has(id) ? { code: 'FORBIDDEN', message: '', retry: false } : before(type, payload, id);
      };
    },
    reload: at => (tabs[at] = tabs[at].reload()),
    crash: at => {
      tabs[at].end();
      tabs[at] = open(environment);
    },
    second: () => tabs.length < 3 && tabs.push(open(environment)),
  };
  const steps = [...Object.values(actions), actions.type, actions.enter, actions.enter];
  const appliedWords = () => applied('text').map(payload => ({ payload, words: new Set(wordsOf({ payload, attachments: [] })) }));
  const checkNothingIsLost = records => {
    const found = new Set([...records.flatMap(wordsOf), ...appliedWords().flatMap(each => [...each.words]), ...discarded]);
    assert.deepEqual([...words.keys()].filter(word => !found.has(word)), []);
  };
  for (let step = 0; step < STEPS; step++) {
    const at = random(tabs.length);
    if (random(4)) pick(steps)(tabs[at]);
    else pick(Object.values(faults))(at);
    checkNothingIsLost(stored());
    await clock.advance(2 + random(random(5) ? 20 : 3_000));
  }
  cluster.hasPrimary = true;
  faults.start();
  browsers.alice.goOnline();
  await clock.until(() => !stored().some(isPending), 'the last confirmation', 120_000);
  await clock.advance(3_000);

  checkNothingIsLost(tabs.flatMap(recordsOf));
  const sent = appliedWords().flatMap(({ payload, words: its }) => [...its].map(word => ({ word, payload })));
  const all = [...sent.map(each => each.word), ...stored().flatMap(record => [...new Set(wordsOf(record))])];
  assert.deepEqual(all.filter((word, i) => all.indexOf(word) !== i), [], 'sent twice, or sent and still shown');
  for (const { word, payload } of sent) {
    assert.deepEqual({ to: payload.to ?? payload.conversation, target: payload.seq ?? payload.reply_to ?? null }, words.get(word), word);
    for (const { file: id, name } of payload.files ?? []) assert.equal(uploads.get(id), `stripped ${name}`);
  }
  const received = cluster.requests.flatMap(({ payload }) => wordsOf({ payload, attachments: [] }));
  assert.deepEqual(received.filter(word => secrets.has(word)), []);
  const readable = [...cluster.chat.conversations.values()].flatMap(each => each.messages.flatMap(({ text }) => text?.split(/,? /) ?? []));
  assert.deepEqual(readable.filter(word => discarded.has(word)), []);
  const needed = stored().flatMap(({ attachments, payload }) => [...attachments.map(each => each.id), ...(payload.files ?? []).map(each => each.file)]);
  assert.deepEqual([...blobs.keys()].sort(), needed.sort());
}

for (const seed of SEEDS) test(`no text is lost, sent twice or sent elsewhere, seed ${seed}`, () => run(seed));

for (const chosen of [file('clip.mp4'), file('empty', '')]) {
  test(`a message becomes a draft again if ${chosen.name} cannot be sent as expected`, async () => {
    const { clock, cluster, open, stored } = await setUp();
    const first = open();
    first.compose(undefined, { to: ROOM, payload: { text: 'look' }, attachments: [first.attachments.add(chosen)] });
    enter(first, stored()[0]);
    const page = first.reload();
    assert.deepEqual(recordsOf(page).map(each => each.stage), ['preparing']);
    await clock.advance(5_000);
    assert.deepEqual(recordsOf(page).map(each => [each.stage, each.payload.text, each.attachments.length]), [['draft', 'look', 1]]);
    assert.ok(page.state.notice.text.includes(chosen.name));
    assert.deepEqual(textsInChat(cluster), ['start', 'start']);
  });
}

test('the drafts and outboxes of release 1.5 are kept', async () => {
  const { clock, cluster, browsers, blobs, open, stored } = await setUp();
  const old = (key, type, payload, more = {}) => ({ key, requestId: key, since: '0', type, payload, afterSeq: 0, time: 5, error: null, ...more });
  const error = { code: 'FORBIDDEN', message: '' };
  const values = {
    'draft.alice/#town': 'half a thought',
    'draft.alice/#town/1': 'in a thread',
    'draft.alice/@bob files': [{ id: 'photo', name: 'a.jpg' }],
    'draft.alice.b/#town': 'of another account',
    'outbox.closed.alice': [
      old('z', 'SEND', { to: ROOM, text: 'arrived' }, { isUntried: false }),
      old('y', 'SEND', { to: ROOM, text: 'untried' }, { isUntried: true }),
      old('x', 'SEND', { to: ROOM, text: 'a reply', reply_to: 1 }, { isUntried: true }),
      old('w', 'SEND', { to: ROOM, text: 'failed' }, { error }),
      old('v', 'EDIT', { conversation: ROOM, seq: 1, text: 'a failed edit' }, { error }),
      old('u', 'EDIT', { conversation: ROOM, seq: 2, text: 'edited', old_text: 'start' }),
      old('t', 'SET_PREFERENCE', { name: 'theme', value: 'dark' }),
    ],
  };
  for (const [name, value] of Object.entries(values)) browsers.alice.stored.set(`holdfast.${name}`, JSON.stringify(value));
  blobs.set('photo', file('a.jpg'));
  cluster.chat.write('alice', 'SEND', { to: ROOM, text: 'arrived' }, 'z', '0');
  const page = open();
  await clock.advance(5_000);
  assert.deepEqual(textsInChat(cluster), ['start', 'edited', 'arrived', 'untried', 'a reply']);
  assert.equal(cluster.chat.conversations.get(ROOM).messages.at(-1).reply_to, 1);
  assert.equal(cluster.chat.accounts.get('alice').preferences.theme, 'dark');
  assert.deepEqual(unsentIn(page.state, ROOM).map(({ stage, root, payload }) => [stage, root, payload.text]), [
    ['failed', null, 'failed'],
    ['draft', null, 'half a thought'],
    ['draft', 1, 'in a thread'],
    ['draft', null, 'a failed edit'],
  ]);
  assert.deepEqual([...browsers.alice.stored.keys()].filter(name => /draft|outbox/.test(name)), ['holdfast.draft.alice.b/#town']);
  enter(page, unsentIn(page.state, '@bob')[0]);
  await clock.advance(5_000);
  assert.deepEqual([cluster.chat.find('alice', '@bob').messages.at(-1).text, stored().length, blobs.size], ['a.jpg', 4, 0]);
});

test('records follow their conversation to a new name, but a retry repeats its request', async () => {
  const { clock, cluster, open } = await setUp();
  const page = open();
  await clock.advance(100);
  cluster.servers.forEach(server => server.hang());
  page.send('transmitted', { to: '#old' });
  await clock.advance(5_000);
  page.send('waiting', { to: '#old' });
  page.compose(undefined, { to: '#old', payload: { text: 'draft' } });
  page.renameUnsent('#old', ROOM);
  assert.deepEqual([Object.keys(page.state.unsent), recordsOf(page).length], [[ROOM], 3]);
  cluster.servers.forEach(server => server.start());
  await clock.advance(10_000);
  const requests = cluster.requests.filter(({ payload }) => payload.text === 'transmitted');
  assert.deepEqual([...new Set(requests.map(({ payload }) => payload.to))], ['#old']);
  page.retry(recordsOf(page)[0].key);
  await clock.advance(100);
  assert.deepEqual(textsInChat(cluster), ['start', 'start', 'waiting', 'transmitted']);
});
