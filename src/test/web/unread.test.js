import assert from 'node:assert/strict';
import test from 'node:test';
import { alertCount, isIgnored, unreadMentions, unreadOf, unreadReplies } from '../../main/resources/holdfast/web/core/unread.js';
import { Browser } from './fakes/browser.js';
import { randomFrom } from './fakes/random.js';
import { ROOM, twoPeople } from './fakes/scenario.js';

// Set SEEDS=1000 for more seeds, or SEED=17 to reproduce a failure: `node --test src/test/web/unread.test.js`.
const SEEDS = process.env.SEED ? [Number(process.env.SEED)] : Array.from({ length: Number(process.env.SEEDS ?? 10) }, (_, i) => i + 1);
const STEPS = 120;
const SETTLE_MS = 1_500;
const SHORT_MS = 20_000; // An absence after which the client resumes from its cursor.
const LONG_MS = 6 * 60_000; // An absence after which it reloads.
const RECONNECT_MS = 5_000;
const NAMES = [ROOM, '#work', '@bob'];

// A reference model of what alice should see. It shares no code with the client or the fake servers.
class Model {
  messages = Object.fromEntries(NAMES.map(name => [name, []]));
  ignored = new Set();
  muted = new Set();
  notifiesOfAll = new Set(['@bob']);
  mutedThreads = new Set();

  post(name, sender, { mentionsAlice = false, parent = null, isBroadcast = false }) {
    const all = this.messages[name];
    const root = parent && (parent.root ?? parent);
    const isAnswer = root && [root, parent].some(one => one.sender === 'alice') && !this.mutedThreads.has(root);
    const message = {
      seq: all.length + 1,
      sender,
      root,
      isInMainView: !root || isBroadcast || name === '@bob',
      isPassed: sender === 'alice',
      isUnseen: name !== '@bob' && sender !== 'alice' && Boolean(mentionsAlice || isAnswer),
    };
    all.push(message);
    return message;
  }

  // Whether an own message is ahead of the position. An unread mark then holds the position while alice writes.
  isMarked(name) {
    return this.messages[name].some(one => one.sender === 'alice' && !one.isPassed);
  }

  drawn(name) {
    return this.messages[name].filter(one => !this.ignored.has(one.sender));
  }

  expected(name) {
    const seqs = condition => this.drawn(name).filter(one => !one.isDeleted && one.sender !== 'alice' && condition(one)).map(one => one.seq);
    const mentions = seqs(one => one.isUnseen);
    const all = seqs(one => one.isUnseen || (one.isInMainView && !one.isPassed));
    return { all, mentions, alerts: this.muted.has(name) ? [] : this.notifiesOfAll.has(name) ? all : mentions };
  }

  // The read position moves up to the first unread message after `seq`.
  readThrough(name, seq) {
    const next = this.drawn(name).find(one => one.seq > seq && one.isInMainView && !one.isPassed && !one.isDeleted && one.sender !== 'alice');
    this.messages[name].filter(one => one.seq < (next?.seq ?? Infinity)).forEach(one => (one.isPassed = true));
  }
}

const toggle = (set, item) => !set.delete(item) && Boolean(set.add(item));

function check(model, { state }, context) {
  for (const name of NAMES) {
    const { all, mentions, alerts } = model.expected(name);
    const unread = unreadOf(state, name);
    assert.deepEqual(
      [unread.count, unread.mentions.map(item => item.message.seq), unread.alerts.toSorted((a, b) => a - b)],
      [all.length, mentions, alerts],
      `${name} ${context}`,
    );
    assert.deepEqual([unread.forYou, unread.hasNews], [alerts.length, (model.muted.has(name) ? mentions : all).length > 0]);
    for (const root of model.messages[name].filter(one => !one.root)) {
      assert.deepEqual(unreadReplies(state, name, root.seq), mentions.filter(seq => model.messages[name][seq - 1].root === root));
    }
  }
  const total = list => NAMES.reduce((sum, name) => sum + model.expected(name)[list].length, 0);
  assert.deepEqual([alertCount(state), unreadMentions(state).length], [total('alerts'), total('mentions')], context);
}

// Runs random actions on alice's two devices. After every step, their counts and notifications must match the model.
async function run(seed) {
  const { clock, cluster, browsers, alice, within } = await twoPeople();
  const random = randomFrom(seed);
  const pick = list => list[random(list.length)];
  const write = (account, type, payload) => {
    assert.ok(cluster.chat.write(account, type, payload).payload);
    cluster.push();
  };
  write(null, 'REGISTER', { username: 'eve', password: 'correct horse' });
  write('alice', 'CREATE_ROOM', { room: '#work' });
  for (const [account, room] of [['eve', ROOM], ['eve', '#work'], ['bob', '#work']]) write(account, 'JOIN_ROOM', { room });
  // The list is long, and other rooms keep pushing the modelled conversations off its first page.
  const others = Array.from({ length: seed % 2 === 0 ? 3 : 260 }, (_, i) => `#other-${i}`);
  for (const room of others) write('alice', 'CREATE_ROOM', { room });
  cluster.chat.conversationsMax = seed % 2 === 0 ? 2 : Infinity;
  cluster.chat.preferencesMax = seed % 2 === 0 ? 1 : Infinity;
  cluster.readDelay = () => random(30);
  const machines = [browsers.alice, new Browser(clock, cluster, 'phone')];
  const devices = [alice, machines[1].open('http://s3')];
  await within(devices[1].signIn('alice', 'correct horse'));
  const notified = [[], []];
  const listen = at => devices[at].onAlert((name, { seq, text }) => notified[at].push([name, seq, text]));
  devices.forEach((_, at) => listen(at));
  await clock.advance(SETTLE_MS);

  const model = new Model();
  const drawn = (device, messages) => messages.filter(one => !isIgnored(device.state.preferences, one.sender)).map(one => one.seq);
  const see = (name, seqs) => seqs.forEach(seq => (model.messages[name][seq - 1].isUnseen = false));
  const readMainView = async (device, name, count = Infinity) => {
    await within(device.open(name));
    while (device.state.open.hasOlder) await within(device.loadOlder());
    while (device.state.open.hasNewer) await within(device.loadNewer());
    const all = drawn(device, device.state.open.messages);
    const expected = model.drawn(name).filter(one => one.isInMainView).map(one => one.seq);
    assert.deepEqual(all, expected);
    const shown = all.slice(0, count);
    device.markShown(shown);
    see(name, shown);
    model.readThrough(name, shown.at(-1) ?? 0);
  };
  const readThread = async (device, name, root) => {
    await within(device.open(name));
    await within(device.openThread(root));
    const shown = drawn(device, device.state.open.thread.messages);
    device.markShown(shown, { inThread: true });
    see(name, shown);
    return shown;
  };
  // Reading a thread also moves the read position past its messages that are in the main view.
  const passThread = (name, shown) => {
    const next = model.expected(name).all.map(seq => model.messages[name][seq - 1])
      .find(one => one.isInMainView && !one.isPassed && !shown.includes(one.seq));
    model.messages[name].filter(one => one.seq < (next?.seq ?? Infinity)).forEach(one => (one.isPassed = true));
  };

  const postOwn = (name, options) => {
    if (!model.isMarked(name)) passThread(name, []);
    const mine = model.post(name, 'alice', options);
    mine.isPassed = model.messages[name].every(one => one.isPassed);
  };

  let expectedAlerts = [];
  const post = (name, parent) => {
    const sender = name === '@bob' ? 'bob' : pick(['bob', 'eve']);
    const options = { mentionsAlice: random(4) === 0, parent, isBroadcast: Boolean(parent) && random(4) === 0 };
    const { seq } = model.post(name, sender, options);
    const text = `message ${seq}${options.mentionsAlice ? ' for @alice' : ''}`;
    write(sender, 'SEND', { to: name === '@bob' ? '@alice' : name, text, reply_to: parent?.seq, broadcast: options.isBroadcast });
    if (model.expected(name).alerts.includes(seq)) expectedAlerts.push([name, seq, text]);
  };
  const asSender = (name, { sender, seq }) => ({ conversation: name === '@bob' && sender === 'bob' ? '@alice' : name, seq });
  const steps = {
    post: name => post(name, null),
    reply: (name, _, message) => post(name, message ?? null),
    // Messages that follow immediately must not replace the one that caused a notification.
    burst: name => {
      post(name, null);
      if (!model.notifiesOfAll.has(name)) {
        model.post(name, 'eve', {});
        write('eve', 'SEND', { to: name, text: 'chatter' });
      }
    },
    edit: (name, _, message) => message && !message.isDeleted && write(message.sender, 'EDIT', { ...asSender(name, message), text: '@alice' }),
    remove: (name, _, message) => {
      if (!message) return;
      message.isDeleted = true;
      write(message.sender, 'DELETE', asSender(name, message));
    },
    // Sending must not mark the main view as read, although servers move the read position.
    ownPost: async (name, device) => {
      await within(device.send('mine', { to: name }));
      postOwn(name, {});
    },
    ownReply: async (name, device, parent) => {
      if (!parent) return;
      await within(device.send('my reply', { to: name, replyTo: parent.seq, inThread: true }));
      postOwn(name, { parent });
    },
    read: (name, device) => readMainView(device, name),
    readSome: (name, device) => readMainView(device, name, 1 + random(model.messages[name].length + 1)),
    readThread: async (name, device, message) => {
      if (message) passThread(name, await readThread(device, name, (message.root ?? message).seq));
    },
    mute: (name, device) => within(device.setPreference(`mute.${name}`, toggle(model.muted, name) ? 'on' : null)),
    notifyOfAll: (name, device) =>
      name !== '@bob' && within(device.setPreference(`notify.${name}`, toggle(model.notifiesOfAll, name) ? 'all' : null)),
    muteThread: (name, _, message) => {
      const root = message?.root ?? message;
      if (root) write('alice', 'MUTE_THREAD', { conversation: name, seq: root.seq, remove: !toggle(model.mutedThreads, root) });
    },
    ignore: (_, device) => within(device.setPreference('ignore', toggle(model.ignored, 'eve') ? 'eve' : null)),
    bury: () => others.slice(0, 60).forEach(room => write('alice', 'SEND', { to: room, text: 'newer' })),
    // A device that sleeps is not notified of what it missed, so only chatter that notifies nobody arrives meanwhile.
    sleep: async (name, device) => {
      const machine = machines[devices.indexOf(device)];
      machine.goOffline();
      if (!model.notifiesOfAll.has(name)) {
        model.post(name, 'eve', {});
        write('eve', 'SEND', { to: name, text: 'chatter' });
      }
      await clock.advance(pick([SHORT_MS, LONG_MS]));
      machine.goOnline();
      await clock.advance(RECONNECT_MS);
    },
    reload: (_, device) => {
      const at = devices.indexOf(device);
      devices[at] = device.reload();
      listen(at);
    },
  };
  const kinds = [...Object.keys(steps), 'post', 'post', 'reply', 'reply', 'reply', 'ownReply', 'readSome'];
  const log = [];
  for (let step = 0; step < STEPS; step++) {
    const [kind, name, device] = [pick(kinds), pick(NAMES), pick(devices)];
    log.push(`${kind} ${name}`);
    await steps[kind](name, device, model.messages[name].length > 0 ? pick(model.messages[name]) : undefined);
    await clock.advance(SETTLE_MS);
    devices.forEach((one, at) => {
      const context = `on device ${at} after ${log.join(', ')}`;
      check(model, one, context);
      assert.deepEqual(notified[at].splice(0), expectedAlerts, context);
    });
    expectedAlerts = [];
  }

  // One device reads exactly the messages that it shows as unread.
  const [reader] = devices;
  for (const name of NAMES.filter(one => unreadOf(reader.state, one).count > 0)) {
    await readMainView(reader, name);
    for (const { message } of unreadOf(reader.state, name).mentions) await readThread(reader, name, message.root);
  }
  await clock.advance(SETTLE_MS);
  for (const { state } of devices) {
    assert.deepEqual([...NAMES.map(name => unreadOf(state, name).count), alertCount(state)], [0, 0, 0, 0]);
  }
}

for (const seed of SEEDS) test(`two devices count unread messages as the model does, seed ${seed}`, () => run(seed));

// Stands in for ui/log.js: a screen of a few rows, with a user who reads downwards and never asks to skip anything.
class Screen {
  static ROWS = 12;
  displayed = new Set();
  // The seq of the top row.
  top = null;

  constructor(root = null) {
    this.root = root;
  }

  // Reports the rows on the screen to the client. With `scrolls`, the user first scrolls down by a screen.
  look(client, scrolls) {
    const { open } = client.state;
    const list = this.root ? open?.thread : open;
    if (list?.status !== 'ready') return void (this.top = null);
    const seqs = list.messages.map(one => one.seq).filter(Boolean);
    const end = Math.max(0, seqs.length - Screen.ROWS);
    const divider = seqs.findIndex(seq => seq >= (list.firstUnread ?? Infinity));
    // If its row is gone, a screen that is already placed ends up at the end.
    const before = seqs.includes(this.top) ? seqs.indexOf(this.top) : this.top === null && divider >= 0 ? divider : end;
    const at = Math.min(end, before + (scrolls ? Screen.ROWS : 0));
    const shown = seqs.slice(at, at + Screen.ROWS);
    const isAtEnd = at === end && !list.hasNewer;
    this.top = seqs[at];
    shown.forEach(seq => this.displayed.add(seq));
    if (client.isWatched) client.markShown(shown, { inThread: Boolean(this.root), hasSkipped: isAtEnd && at > before });
    if (at === end && list.hasNewer) this.root ? client.loadNewerReplies() : client.loadNewer();
  }
}

// Alice is repeatedly away while messages arrive. Whatever the servers then hold as read, she must have displayed.
async function comeBack(seed) {
  const { clock, cluster, browsers, within, alice: first } = await twoPeople();
  const { chat } = cluster;
  const random = randomFrom(seed);
  const pick = list => list[random(list.length)];
  const room = chat.conversations.get(ROOM);
  const root = seed % 3 === 0 ? 1 : null;
  const screen = new Screen(root);
  const post = (text, parent) => chat.write('bob', 'SEND', { to: ROOM, text, reply_to: parent }).payload.seq;
  const log = [];
  let alice = first;
  const open = () => alice.open(ROOM).then(() => root && alice.openThread(root));
  const position = () => Math.min(room.read.alice ?? 0, Number(chat.accounts.get('alice').preferences[`unread.${ROOM}`] ?? Infinity) - 1);
  const isRead = ({ seq, root: parent }) => (parent ? chat.seen.has(`alice ${ROOM} ${seq}`) : seq <= position());
  const others = () => room.messages.filter(one => one.sender === 'bob');
  const watch = async (ms, scrolls) => {
    for (const end = clock.time + ms; clock.time < end; ) {
      await clock.advance(1 + random(40));
      screen.look(alice, scrolls);
    }
  };
  const checkRead = () =>
    assert.deepEqual(others().filter(one => isRead(one) && !screen.displayed.has(one.seq)).map(one => one.seq), [], log.join(', '));

  alice.send('a question');
  await watch(SETTLE_MS, true);
  await within(open());
  await watch(SETTLE_MS, true);
  cluster.readDelay = () => random(60);
  for (let round = 0; round < 6; round++) {
    const [kind, count, writes] = [pick(['short', 'long', 'long', 'reload', 'failover']), pick([3, 40, 120, 190, 350]), random(3) === 0];
    log.push(`${kind} with ${count} messages${writes ? ' and an own one' : ''}`);
    const server = cluster.server(alice.state.connection.server.id);
    if (kind === 'failover') server.kill();
    else browsers.alice.goOffline();
    const news = Array.from({ length: count }, () => post('news', root));
    // A reader of the thread leaves the main view unread.
    if (root) post('in the main view');
    if (writes) alice.send('mine', { replyTo: root, inThread: Boolean(root) });
    if (kind === 'short' || kind === 'long') await clock.advance(kind === 'short' ? SHORT_MS : LONG_MS);
    if (kind === 'reload') {
      alice = alice.reload();
      screen.top = null;
      open();
    }
    browsers.alice.goOnline();
    // More messages arrive while the client reconnects.
    for (let i = 0; i < 10; i++) {
      await watch(20, false);
      post('live', root);
      cluster.push();
    }
    await watch(RECONNECT_MS, false);
    server.start();
    checkRead();
    const list = root ? alice.state.open.thread : alice.state.open;
    assert.ok(list.messages.some(one => one.seq === news[0]), `the first new message is loaded after ${log.join(', ')}`);
    assert.equal(list.messages.find(one => one.seq >= list.firstUnread)?.seq, news[0], `the divider after ${log.join(', ')}`);
    await watch(2 * RECONNECT_MS, true);
    checkRead();
    const isOnScreen = one => (one.root ?? null) === root;
    assert.deepEqual(others().filter(one => isOnScreen(one) && !isRead(one)).map(one => one.seq), [], log.join(', '));
  }
}

for (const seed of SEEDS) test(`after an absence, only what was displayed is read, seed ${seed}`, () => comeBack(seed));

test('a room that was read elsewhere during a long absence opens at its end', async () => {
  const { clock, cluster, browsers, alice, bob } = await twoPeople();
  bob.send('yesterday');
  await clock.advance(500);
  browsers.alice.goOffline();
  for (let i = 0; i < 500; i++) cluster.chat.write('bob', 'SEND', { to: ROOM, text: `m${i}` });
  cluster.chat.write('alice', 'MARK_READ', { conversation: ROOM, seq: 499 });
  await clock.advance(LONG_MS);
  browsers.alice.goOnline();
  await clock.advance(RECONNECT_MS);
  const { firstUnread, hasNewer } = alice.state.open;
  assert.deepEqual([firstUnread, hasNewer], [500, false]);
});

test('a new group notifies of its first message, until the user opts out', async () => {
  const { clock, cluster, alice, within } = await twoPeople();
  const notified = [];
  alice.onAlert((_, { text }) => notified.push(text));
  const send = async text => {
    cluster.chat.write('bob', 'SEND', { to: '#us', text });
    cluster.push();
    await clock.advance(SETTLE_MS);
  };
  cluster.chat.write('bob', 'CREATE_GROUP', { room: '#us', usernames: ['alice'] });
  await send('lunch?');
  assert.equal(alertCount(alice.state), 1);
  await within(alice.setPreference('notify.#us', 'mentions'));
  await send('anybody?');
  assert.deepEqual([notified, alertCount(alice.state)], [['lunch?'], 0]);
});

test('a rejected setting is undone', async () => {
  const { cluster, alice, within } = await twoPeople();
  cluster.fail = type => (type === 'SET_PREFERENCE' ? { code: 'LIMIT', message: 'you have 2000', retry: false } : undefined);
  await assert.rejects(within(alice.setPreference(`mute.${ROOM}`, 'on')), { code: 'LIMIT' });
  assert.deepEqual(alice.state.preferences, {});
});

for (const isShown of [true, false]) {
  test(`a message that overtakes the user's own is ${isShown ? 'read if' : 'unread unless'} it was shown`, async () => {
    const { clock, cluster, alice } = await twoPeople();
    cluster.latency = 50;
    alice.send('mine');
    await clock.advance(1);
    cluster.chat.write('bob', 'SEND', { to: ROOM, text: 'news' });
    cluster.push();
    await clock.until(() => alice.state.open.messages[0].seq === 1, 'the message', 1_000);
    if (isShown) alice.markShown([1]);
    await clock.advance(SETTLE_MS);
    assert.equal(cluster.chat.accounts.get('alice').preferences[`unread.${ROOM}`], isShown ? undefined : '1');
  });
}

test('ignoring a user keeps those that another device has ignored meanwhile', async () => {
  const { clock, cluster, browsers, alice } = await twoPeople();
  browsers.alice.goOffline();
  alice.ignore('troll', true);
  cluster.chat.write('alice', 'SET_PREFERENCE', { name: 'ignore', value: 'spammer' });
  browsers.alice.goOnline();
  await clock.advance(RECONNECT_MS);
  assert.equal(alice.state.preferences.ignore, 'spammer troll');
});

test('jumping past unread messages does not mark them as read', async () => {
  const { clock, alice, bob } = await twoPeople();
  for (const text of ['one', 'two', 'three', 'four']) bob.send(text);
  await clock.advance(500);
  alice.markShown([2, 3]);
  assert.deepEqual(unreadOf(alice.state, ROOM).mainView, [1, 2, 3, 4]);
  alice.markShown([1, 2]);
  assert.deepEqual(unreadOf(alice.state, ROOM).mainView, [3, 4]);
});

test('the end on the screen marks the messages above as read only if the user skipped them', async () => {
  const { clock, alice, bob } = await twoPeople();
  for (const text of ['one', 'two', 'three', 'four']) bob.send(text);
  await clock.advance(500);
  alice.markShown([3, 4]);
  assert.deepEqual(unreadOf(alice.state, ROOM).mainView, [1, 2, 3, 4]);
  alice.markShown([3, 4], { hasSkipped: true });
  assert.deepEqual(unreadOf(alice.state, ROOM).mainView, []);
});

test('a truncated unread list is read from the first unread message', async () => {
  const { clock, cluster, alice, bob, within } = await twoPeople();
  alice.close();
  for (let i = 0; i < 130; i++) bob.send(`m${i}`);
  await clock.advance(3_000);
  await within(alice.open(ROOM));
  alice.markShown([40, 41]);
  alice.markShown([1, 2]);
  await clock.advance(1_000);
  assert.equal(cluster.chat.conversations.get(ROOM).read.alice, 2);
  bob.remove(ROOM, 130);
  await clock.advance(1_000);
  assert.equal(unreadOf(alice.state, ROOM).count, 100);
});

test('an unread direct message is counted behind 1,000 newer rooms, also while they are busy', async () => {
  const { clock, cluster, alice } = await twoPeople();
  const { chat } = cluster;
  chat.write('bob', 'SEND', { to: '@alice', text: 'can you sign today?' });
  const rooms = Array.from({ length: 1_000 }, (_, i) => `#room-${i}`);
  const post = room => chat.write('bob', 'SEND', { to: room, text: 'build passed' });
  for (const room of rooms) {
    chat.write('bob', 'CREATE_ROOM', { room });
    chat.write('alice', 'JOIN_ROOM', { room });
    post(room);
  }
  cluster.latency = 50;
  const page = alice.reload();
  for (let i = 0; i < 100; i++) {
    post(rooms[(i * 37) % rooms.length]);
    cluster.push();
    await clock.advance(30);
  }
  assert.equal(alertCount(page.state), 1);
  await clock.advance(3_000);
  assert.equal(page.state.conversations.filter(one => unreadOf(page.state, one.name).count > 0).length, 1_001);
});

test('a reply that waited for a connection leaves the messages of that time unread', async () => {
  const { clock, browsers, alice, bob } = await twoPeople();
  bob.send('question');
  await clock.advance(500);
  alice.markShown([1]);
  browsers.alice.goOffline();
  alice.send('answer', { replyTo: 1, inThread: true });
  bob.send('news');
  await clock.advance(5_000);
  browsers.alice.goOnline();
  await clock.advance(5_000);
  const page = alice.reload();
  await clock.advance(1_000);
  assert.deepEqual(unreadOf(page.state, ROOM).mainView, [2]);
});

test('after a reload a room opens at its first unread message', async () => {
  for (const count of [70, 200]) {
    const { clock, cluster, alice, within } = await twoPeople();
    for (let i = 0; i < count; i++) cluster.chat.write('bob', 'SEND', { to: ROOM, text: `m${i}` });
    const page = alice.reload();
    await within(page.open(ROOM));
    await clock.advance(1_000);
    assert.equal(page.state.open.firstUnread, 1);
  }
});

test('a mention that was on the screen before it was listed is never unread', async () => {
  const { clock, alice, bob } = await twoPeople();
  bob.send('@alice look');
  await clock.until(() => alice.state.open.messages.length === 1, 'the message', 1_000);
  alice.markShown([1]);
  const counts = new Set();
  alice.subscribe(() => counts.add(unreadOf(alice.state, ROOM).count));
  await clock.advance(2_000);
  assert.deepEqual([...counts], [0]);
});

test('an untracked @all is unread until the read position passes it', () => {
  const item = { conversation: ROOM, message: { seq: 2, sender: 'bob' }, isUnseen: false, isUntracked: true };
  const at = readSeq => ({ conversations: [{ name: ROOM, readSeq, recentSeqs: [1, 2] }], mentions: { items: [item] }, preferences: {}, invitedTo: [] });
  assert.deepEqual([alertCount(at(1)), alertCount(at(2))], [1, 0]);
});

test('an invitation needs attention until it is declined, even on another device', async () => {
  const { clock, cluster, alice } = await twoPeople();
  cluster.chat.write('bob', 'CREATE_ROOM', { room: '#launch' });
  cluster.chat.write('bob', 'INVITE', { room: '#launch', username: 'alice' });
  cluster.push();
  await clock.advance(SETTLE_MS);
  assert.deepEqual([alertCount(alice.state), unreadOf(alice.state, '#launch').hasNews], [1, true]);
  cluster.chat.write('alice', 'LEAVE_ROOM', { room: '#launch' });
  cluster.server(1).kill();
  await clock.advance(2 * RECONNECT_MS);
  assert.equal(alertCount(alice.state), 0);
});

const ABSENCES = { 'a short absence': SHORT_MS, 'a long absence': LONG_MS, 'a short absence whose events are late': SHORT_MS };

for (const [absence, ms] of Object.entries(ABSENCES)) {
  test(`a room or thread that is opened at the end of ${absence} starts at its first unread message`, async () => {
    for (const [count, readElsewhere, root] of [[25, 0], [80, 0], [400, 0], [80, 10], [400, 330], [25, 0, 1], [180, 0, 1]]) {
      const { clock, cluster, browsers, alice: before, within } = await twoPeople();
      const { chat } = cluster;
      chat.write('alice', 'SEND', { to: ROOM, text: 'see you later' });
      const alice = before.reload();
      if (root) await within(alice.open(ROOM));
      await clock.advance(SETTLE_MS);
      browsers.alice.goOffline();
      for (let i = 0; i < count; i++) chat.write('bob', 'SEND', { to: ROOM, text: 'news', reply_to: root });
      chat.write('alice', 'MARK_READ', { conversation: ROOM, seq: 1 + readElsewhere });
      await clock.advance(ms);
      if (absence.endsWith('late')) chat.eventsFor = () => [];
      root ? alice.openThread(root) : alice.open(ROOM);
      browsers.alice.goOnline();
      await clock.advance(RECONNECT_MS);
      const { firstUnread, messages } = root ? alice.state.open.thread : alice.state.open;
      const first = 2 + readElsewhere;
      assert.deepEqual([firstUnread, messages.some(one => one.seq === first)], [first, true], String([count, readElsewhere, root]));
    }
  });
}

test('a thread keeps its replies during a long absence, even if the room was read elsewhere', async () => {
  const { clock, cluster, browsers, alice, within } = await twoPeople();
  const { chat } = cluster;
  const post = (count, root) => Array.from({ length: count }, () => chat.write('bob', 'SEND', { to: ROOM, text: 'm', reply_to: root }));
  post(1);
  post(150, 1);
  cluster.push();
  await clock.advance(SETTLE_MS);
  await within(alice.openThread(1));
  await within(alice.loadOlderReplies());
  browsers.alice.goOffline();
  post(250, 1);
  post(1);
  chat.write('bob', 'EDIT', { conversation: ROOM, seq: 2, text: 'edited' });
  chat.write('alice', 'MARK_READ', { conversation: ROOM, seq: 402 });
  await clock.advance(LONG_MS);
  const statuses = new Set();
  alice.subscribe(() => statuses.add(alice.state.open.thread?.status));
  browsers.alice.goOnline();
  await clock.advance(RECONNECT_MS);
  const { messages, firstUnread, hasNewer } = alice.state.open.thread;
  assert.deepEqual([[...statuses], messages[1].text, firstUnread, hasNewer], [['ready'], 'edited', 152, true]);
  assert.deepEqual(messages.map(one => one.seq), Array.from({ length: 251 }, (_, i) => i + 1));
});

test('writing while a room waits for the connection keeps the missed messages unread, there and elsewhere', async () => {
  const { clock, cluster, browsers, alice: before } = await twoPeople();
  const { chat } = cluster;
  chat.write('alice', 'SEND', { to: '@bob', text: 'hello' });
  const alice = before.reload();
  await clock.advance(SETTLE_MS);
  browsers.alice.goOffline();
  for (let i = 0; i < 80; i++) for (const to of [ROOM, '@alice']) chat.write('bob', 'SEND', { to, text: 'news' });
  await clock.advance(SHORT_MS);
  alice.send('mine', { to: '@bob' });
  alice.open(ROOM);
  alice.send('mine');
  browsers.alice.goOnline();
  await clock.advance(RECONNECT_MS);
  const { open, unsent } = alice.state;
  assert.deepEqual([open.firstUnread, unsent, ...[ROOM, '@bob'].map(name => unreadOf(alice.state, name).mainView[0])], [1, {}, 1, 2]);
});

test('a pending invitation does not affect what is unread after a slow replay', async () => {
  for (const writes of [true, false]) {
    const { clock, cluster, browsers, alice } = await twoPeople();
    const { chat } = cluster;
    chat.write('bob', 'CREATE_ROOM', { room: '#launch' });
    chat.write('bob', 'INVITE', { room: '#launch', username: 'alice' });
    cluster.push();
    await clock.advance(SETTLE_MS);
    browsers.alice.goOffline();
    for (let i = 0; i < 30; i++) chat.write('bob', 'SEND', { to: ROOM, text: 'news' });
    await clock.advance(SHORT_MS);
    if (writes) alice.send('mine');
    cluster.holdsEvents = true;
    browsers.alice.goOnline();
    await clock.until(() => alice.state.isReplaying, 'the reconnection', RECONNECT_MS);
    await clock.advance(300);
    cluster.holdsEvents = false;
    cluster.push();
    await clock.advance(RECONNECT_MS);
    assert.equal(unreadOf(alice.state, ROOM).mainView[0], 1);
    if (!writes) assert.equal(alice.state.open.firstUnread, 1);
  }
});

for (const [when, historyMs] of [['during', 0], ['after', 20]]) {
  test(`a conversation that began during a short absence opens at its first message, loaded ${when} the replay`, async () => {
    const { clock, cluster, browsers, alice } = await twoPeople();
    browsers.alice.goOffline();
    for (let i = 0; i < 80; i++) cluster.chat.write('bob', 'SEND', { to: '@alice', text: 'news' });
    await clock.advance(SHORT_MS);
    alice.open('@bob');
    cluster.readDelay = () => (cluster.requests.at(-1).type === 'HISTORY' ? historyMs : 0);
    browsers.alice.goOnline();
    await clock.advance(RECONNECT_MS);
    const { firstUnread, messages } = alice.state.open;
    assert.deepEqual([firstUnread, messages[0].seq], [1, 1]);
  });
}

// ---- the end of a replay

// Kills alice's server, calls `miss`, and lets her reconnect to a server whose events she gets only through `deliver`.
async function slowReplay(miss) {
  const { clock, cluster, alice } = await twoPeople();
  const { chat } = cluster;
  const post = (to, count = 1) => Array.from({ length: count }, () => chat.write('bob', 'SEND', { to, text: 'news' }));
  const link = () => cluster.servers.flatMap(server => [...server.links]).find(one => one.account === 'alice');
  let events;
  const reconnect = async () => {
    const old = link();
    old.server.kill();
    await clock.until(() => link(), 'the reconnection', RECONNECT_MS);
    old.server.start();
    await clock.advance(50);
  };
  const deliver = async count => {
    events.splice(0, count).forEach(event => link().emit(event));
    await clock.advance(10);
  };
  const cursor = chat.index;
  cluster.holdsEvents = true;
  miss(post);
  events = [...chat.eventsFor('alice', cursor), { type: 'CAUGHT_UP', payload: {} }];
  await reconnect();
  return { clock, cluster, alice, deliver, emit: event => link().emit(event) };
}

for (const [where, to, root] of [['the open room', ROOM], ['the open thread', ROOM, 1], ['another conversation', '@alice']]) {
  for (const how of ['kill', 'stop']) {
    test(`after a ${how} of the server, steady messages in ${where} count as watched`, async () => {
      const { clock, cluster, alice, within } = await twoPeople();
      const post = async payload => {
        cluster.chat.write('bob', 'SEND', { text: 'news', ...payload });
        cluster.push();
        await clock.advance(250);
      };
      await post({ to: ROOM });
      alice.markShown([1]);
      if (root) await within(alice.openThread(root));
      await post({ to, reply_to: root });
      cluster.server(1)[how]();
      await clock.until(() => alice.state.connection.server.id !== '1', 'the reconnection', RECONNECT_MS);
      for (let i = 0; i < 8; i++) {
        await post({ to, reply_to: root });
        assert.equal(alice.isWatched, true);
      }
    });
  }
}

test('a replay ends with its marker, however long it stalls', async () => {
  const { clock, alice, deliver } = await slowReplay(post => post(ROOM, 30));
  await deliver(5);
  await clock.advance(SHORT_MS);
  await deliver(25);
  assert.equal(alice.isWatched, false);
  await deliver(1);
  assert.deepEqual([alice.isWatched, alice.state.open.firstUnread], [true, 1]);
});

test('a replay does not end before the message that its marker names', async () => {
  const { cluster, alice, deliver, emit } = await slowReplay(post => post(ROOM, 30));
  emit({ type: 'CAUGHT_UP', payload: { last_message: cluster.chat.eventsFor('alice', 0).at(-1).payload.cursor } });
  await deliver(29);
  assert.equal(alice.isWatched, false);
  await deliver(1);
  assert.equal(alice.isWatched, true);
});

test('signing in again during a replay does not lose its end', async () => {
  const { clock, cluster, alice } = await slowReplay(post => post(ROOM, 30));
  alice.reauthenticate('correct horse');
  await clock.advance(SETTLE_MS);
  cluster.holdsEvents = false;
  cluster.push();
  await clock.advance(SETTLE_MS);
  assert.equal(alice.isWatched, true);
});
