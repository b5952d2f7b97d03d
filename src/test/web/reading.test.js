// Runs the read position and following together, with the real client and a list that has no DOM.

/** @import { Event, Following, View } from '../../main/resources/holdfast/web/core/following.js' */
import assert from 'node:assert/strict';
import test from 'node:test';
import { scrollTarget, shownSeqs, shownSoFar, transition } from '../../main/resources/holdfast/web/core/following.js';
import { canMarkRead } from '../../main/resources/holdfast/web/core/read-position.js';
import { unreadOf } from '../../main/resources/holdfast/web/core/unread.js';
import { randomFrom } from './fakes/random.js';
import { ROOM, twoPeople } from './fakes/scenario.js';

// Set SEEDS=1000 for more seeds, or SEED=17 to reproduce a failure: `node --test src/test/web/reading.test.js`.
const SEEDS = process.env.SEED ? [Number(process.env.SEED)] : Array.from({ length: Number(process.env.SEEDS ?? 10) }, (_, i) => i + 1);
const STEPS = 60;
const FRAME_MS = 50;
const FRAMES_PER_LOOK = 3;
const SETTLE_MS = 8_000;
const HEIGHTS = [90, 300, 700];

/** Stands in for ui/log.js. A message is as tall as the number in its text. */
class List {
  /** @type {Following} */
  following = { mode: 'following', passedSeq: 0 };
  /** @type {any} The open conversation, as last rendered. */
  open = null;
  /** @type {number[]} */
  shown = [];
  top = 0;
  height = 300;
  #frames = 0;

  /** @param {any} client @param {Set<number>} seen Gets the seqs that the user has had on the screen, or has skipped. */
  constructor(client, seen) {
    this.client = client;
    this.seen = seen;
  }

  /** @returns {View} */
  get view() {
    let bottom = 0;
    /** @type {{ seq: number, sender: string, text: string }[]} */
    const messages = this.open?.messages ?? [];
    const all = messages.map(({ seq, sender, text }) => ({ seq, top: bottom, bottom: (bottom += Number(text)), isOwn: sender === 'alice' }));
    const end = Math.max(0, bottom - this.height);
    const rows = all.filter(row => row.seq);
    return { rows, top: Math.min(this.top, end), end, height: this.height, covered: 0, editTop: Infinity, hasNewer: this.open?.hasNewer };
  }

  /** @param {Event[]} events */
  update(...events) {
    for (const event of events) this.following = transition(this.following, event, this.view);
    this.top = Math.max(0, scrollTarget(this.following, this.view) ?? this.view.top);
  }

  /** @param {number} distance */
  scroll(distance) {
    const { top, end, rows, hasNewer } = this.view;
    this.top = Math.max(0, Math.min(end, top + distance));
    if (this.top === top) return;
    this.following = transition(this.following, { type: 'scrolled', isDown: distance > 0 }, this.view);
    if (distance > 0 && end - this.top < 48 && !hasNewer) this.skipTo(rows.at(-1)?.seq ?? 0);
  }

  /** @param {number} last */
  skipTo(last) {
    for (let seq = 1; seq <= last; seq++) this.seen.add(seq);
  }

  render() {
    const { client, open: before, view: old } = this;
    const { open } = client.state;
    this.open = open?.status === 'ready' ? open : null;
    if (!this.open) return void (this.shown = []);
    const anchor = old.rows.find(row => row.top >= old.top);
    const moved = this.view.rows.find(row => row.seq === anchor?.seq);
    if (anchor && moved) this.top = old.top + moved.top - anchor.top;
    const { firstUnread } = open;
    const readSeq = unreadOf(client.state, ROOM).position;
    if (!before) this.update({ type: 'opened', firstUnread });
    else if (open !== before) {
      /** @type {Event} */
      const arrived = { type: 'arrived', isWatched: client.isWatched, firstUnread, readSeq };
      const isJump = open.jump && open.jump !== before.jump;
      if (isJump && open.jump.hasSkipped) this.skipTo(this.view.rows.at(-1)?.seq ?? 0);
      this.update(...(isJump ? [{ type: 'jumped', ...open.jump }, arrived] : [arrived]));
    }
    if (client.attention.isPresent) this.#paint();
    if (++this.#frames % FRAMES_PER_LOOK === 0) this.#look();
  }

  #paint() {
    const { view } = this;
    view.rows.filter(row => row.bottom > view.top && row.top < view.top + view.height).forEach(row => this.seen.add(row.seq));
    this.shown = shownSoFar(this.shown, view);
  }

  #look() {
    const { client, view } = this;
    if (view.top < 2 * view.height && this.open.hasOlder) client.loadOlder().catch(() => {});
    else if (view.end - view.top < 2 * view.height) client.loadNewer().catch(() => {});
    if (client.isWatched) {
      this.shown = client.markShown(shownSeqs(view), { hasSkipped: this.following.hasSkipped, soFar: this.shown });
      this.update({ type: 'looked', canMark: canMarkRead(client.state) });
    }
    client.setReadingBack(this.following.mode === 'reading');
  }
}

/** Returns alice at an open room, and the things that can happen to her. @param {number} seed */
async function scene(seed) {
  const { clock, cluster, browsers, alice } = await twoPeople();
  const { chat } = cluster;
  const random = randomFrom(seed);
  /** @type {<T>(items: T[]) => T} */
  const pick = items => items[random(items.length)];
  const room = chat.conversations.get(ROOM);
  const seen = new Set();
  /** @type {string[]} */
  const log = [];
  let list = new List(alice, seen);
  list.render();
  cluster.readDelay = () => random(60);

  const stored = () => Math.min(room.read.alice ?? 0, Number(chat.accounts.get('alice').preferences[`unread.${ROOM}`] ?? Infinity) - 1);
  /** @type {() => number[]} */
  const bobs = () => room.messages.flatMap((/** @type {any} */ one) => (one.sender === 'bob' && !one.root ? [one.seq] : []));
  /** @param {number} ms */
  const pass = async ms => {
    for (let time = 0; time < ms; time += FRAME_MS) {
      await clock.advance(FRAME_MS);
      list.render();
    }
    assert.deepEqual(bobs().filter(seq => seq <= stored() && !seen.has(seq)), [], `read but not shown after ${log.join(', ')}`);
  };
  const post = (count = 1, height = 26) => {
    for (let i = 0; i < count; i++) chat.write('bob', 'SEND', { to: ROOM, text: String(height) });
    cluster.push();
  };
  const reload = () => {
    list = Object.assign(new List(list.client.reload(), seen), { height: list.height });
    list.client.open(ROOM);
  };
  const failover = () => {
    cluster.servers.forEach(server => server.start());
    cluster.server(list.client.state.connection.server?.id ?? 1).kill();
  };
  // None of these may end following.
  const calm = {
    message: () => post(1 + random(2)),
    photo: () => post(1, 420),
    reply: () => room.messages.length > 0 && chat.write('bob', 'SEND', { to: ROOM, text: '26', reply_to: 1 }) && cluster.push(),
    write: () => list.client.send(pick(['26', '420', '900'])),
    crossing: () => (list.client.send('420'), post()),
    resize: () => ((list.height = pick(HEIGHTS)), list.update()),
    latency: () => (cluster.latency = pick([2, 40, 150])),
  };
  const rough = {
    burst: () => post(pick([15, 60, 130, 320])),
    readOn: () => list.scroll(list.height / 2),
    scroll: () => list.scroll(pick([-2_000, -100, 30, 2_000])),
    toEnd: () => list.client.showNewest().catch(() => {}),
    away: () => (list.client.tab.isVisible = false),
    offline: () => browsers.alice.goOffline(),
    back: () => ((list.client.tab.isVisible = true), browsers.alice.goOnline()),
    sleep: () => (browsers.alice.goOffline(), clock.sleep(600_000)),
    slowEvents: async () => {
      cluster.holdsEvents = true;
      await pass(500);
      cluster.holdsEvents = false;
      cluster.push();
    },
    failover,
    reload,
  };
  /** @param {Record<string, () => unknown>} steps */
  const step = async steps => {
    const kind = pick(Object.keys(steps));
    log.push(kind);
    const done = steps[kind]();
    if (kind === 'slowEvents') await done;
  };
  const position = () => unreadOf(list.client.state, ROOM).position;
  return { cluster, calm, rough, step, pass, post, pick, stored, position, bobs, log, list: () => list };
}

for (const seed of SEEDS) {
  test(`only what was shown or skipped becomes read, seed ${seed}`, async () => {
    const { calm, rough, step, pass, pick, stored, position, bobs, log, list } = await scene(seed);
    for (let i = 0; i < STEPS; i++) {
      await step({ ...calm, ...rough, readMore: rough.readOn, writeMore: calm.write, backAgain: rough.back });
      await pass(pick([50, 200, 600, 2_000]));
    }
    rough.back();
    await pass(2 * SETTLE_MS);
    const unread = (/** @type {number} */ after) => bobs().filter(seq => seq > after);
    assert.deepEqual(unread(stored()), unread(position()), `the servers have the position after ${log.join(', ')}`);
    rough.toEnd();
    await pass(SETTLE_MS);
    assert.deepEqual([unread(stored()), unreadOf(list().client.state, ROOM).mainView], [[], []], log.join(', '));
  });

  test(`a user who watches and does nothing stays at the end, seed ${seed}`, async () => {
    const { calm, rough, step, pass, post, stored, bobs, log, list } = await scene(seed);
    // More than a page holds, so that old messages are evicted.
    for (let i = 0; i < (seed % 2) * 40; i++) {
      post(8);
      await pass(600);
    }
    for (let i = 0; i < STEPS; i++) {
      await step(calm);
      await pass(600);
      assert.equal(list().following.mode, 'following', log.join(', '));
      if (i % 15 < 14) continue;
      await pass(SETTLE_MS);
      await step({ failover: rough.failover, reload: rough.reload });
      await pass(SETTLE_MS);
    }
    const { top, end, hasNewer } = list().view;
    assert.deepEqual([top, hasNewer, bobs().filter(seq => seq > stored())], [end, false, []], log.join(', '));
  });
}

for (const count of [40, 300]) {
  test(`writing and reading on while offline keeps the rest of ${count} messages unread`, async () => {
    const { rough, pass, post, stored, list } = await scene(1);
    post(count);
    rough.reload();
    await pass(SETTLE_MS);
    rough.offline();
    list().client.send('26');
    rough.readOn();
    await pass(1_000);
    const lowest = shownSeqs(list().view).at(-1);
    rough.back();
    await pass(2 * SETTLE_MS);
    assert.deepEqual([stored(), shownSeqs(list().view).at(-1)], [lowest, lowest]);
  });
}

for (const situation of ['a connection', 'a replay']) {
  test(`messages that are scrolled away before they are marked become read, during ${situation}`, async () => {
    const { cluster, rough, pass, post, stored, list } = await scene(1);
    post(90);
    await pass(SETTLE_MS);
    if (situation === 'a replay') {
      cluster.holdsEvents = true;
      rough.failover();
      while (!list().client.state.isReplaying) await pass(FRAME_MS);
    }
    for (let i = 0; i < 6; i++) {
      list().scroll(0.9 * list().height);
      await pass(FRAME_MS);
    }
    cluster.holdsEvents = false;
    cluster.push();
    await pass(SETTLE_MS);
    assert.equal(stored(), shownSeqs(list().view).at(-1));
  });
}

test('messages that a jump has passed stop the position until they are shown', async () => {
  const { pass, post, stored, list } = await scene(1);
  post(90);
  await pass(SETTLE_MS);
  const before = stored();
  list().scroll(2 * list().height);
  await pass(SETTLE_MS);
  const lowest = shownSeqs(list().view).at(-1);
  assert.equal(stored(), before);
  list().scroll(-list().height);
  await pass(SETTLE_MS);
  assert.equal(stored(), lowest);
});

test('reading on while a message is in flight is not undone by its unread mark', async () => {
  const { cluster, rough, pass, post, stored, list } = await scene(1);
  post(300);
  await pass(SETTLE_MS);
  cluster.latency = 400;
  list().client.send('26');
  rough.readOn();
  await pass(200);
  const lowest = shownSeqs(list().view).at(-1);
  list().client.close();
  await pass(SETTLE_MS);
  assert.equal(stored(), lowest);
});

test('marking a later message as unread keeps the earlier ones unread', async () => {
  const { pass, post, stored, list } = await scene(1);
  post(60);
  await pass(SETTLE_MS);
  list().client.send('26');
  await pass(SETTLE_MS);
  const before = stored();
  list().client.markUnread(ROOM, 50);
  await pass(SETTLE_MS);
  assert.equal(stored(), before);
});
