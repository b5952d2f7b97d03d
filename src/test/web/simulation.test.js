import assert from 'node:assert/strict';
import test from 'node:test';
import { unreadOf } from '../../main/resources/holdfast/web/core/unread.js';
import { randomFrom } from './fakes/random.js';
import { isSent, ROOM, twoPeople } from './fakes/scenario.js';

// Set SEEDS=1000 for more seeds, or SEED=17 to reproduce a failure: `node --test src/test/web/simulation.test.js`.
const SEEDS = process.env.SEED ? [Number(process.env.SEED)] : Array.from({ length: Number(process.env.SEEDS ?? 10) }, (_, i) => i + 1);
const STEPS = 150;

// Runs a random workload with random faults, then heals all faults and checks that no message is lost, duplicated or
// reordered.
async function run(seed) {
  const { clock, cluster, browsers, alice, bob } = await twoPeople();
  const random = randomFrom(seed);
  cluster.readDelay = () => random(20);
  const people = { alice: [alice], bob: [bob] };
  const written = [];
  const log = [];
  const open = name => {
    const page = browsers[name].open(`http://s${1 + random(3)}`);
    page.open(ROOM);
    return page;
  };
  const write = name => {
    const tab = random(people[name].length);
    const text = `${name}${people[name][tab].number ??= written.length}-${written.length}`;
    written.push(text);
    people[name][tab].send(text);
  };
  // Edits, deletes or reacts to a message that the page shows.
  const change = name => {
    const page = people[name][random(people[name].length)];
    const shown = page.state.open.messages.filter(message => message.seq && !message.deleted);
    if (shown.length === 0) return;
    const { seq, sender, reactions } = shown[random(shown.length)];
    const changes = [
      () => page.react(ROOM, seq, '👍', reactions['👍']?.includes(name)),
      () => page.markRead(seq),
      () => sender === name && page.edit(ROOM, seq, `${shown.find(each => each.seq === seq).text}+`),
      () => sender === name && page.remove(ROOM, seq),
    ];
    Promise.resolve(changes[random(random(4) ? 3 : 4)]()).catch(() => {});
  };
  const faults = {
    kill: () => cluster.server(1 + random(3)).kill(),
    hang: () => cluster.server(1 + random(3)).state === 'up' && cluster.server(1 + random(3)).hang(),
    stop: () => cluster.servers.filter(server => server.state === 'up').slice(0, 1).forEach(server => server.stop()),
    start: () => cluster.servers.filter(server => server.state !== 'up').forEach(server => server.start()),
    primary: () => (cluster.hasPrimary = !cluster.hasPrimary),
    offline: () => browsers.alice.goOffline(),
    online: () => browsers.alice.goOnline(),
    sleep: () => clock.sleep(random(2) ? 5_000 : 600_000),
    reload: () => {
      const name = random(2) ? 'alice' : 'bob';
      const tab = random(people[name].length);
      const { number } = people[name][tab];
      people[name][tab] = people[name][tab].reload(`http://s${1 + random(3)}`);
      people[name][tab].number = number;
      people[name][tab].open(ROOM);
    },
    crash: () => {
      const name = random(2) ? 'alice' : 'bob';
      const tab = random(people[name].length);
      people[name][tab].end();
      people[name][tab] = open(name);
    },
    second: () => people.bob.length < 3 && people.bob.push(open('bob')),
    busy: () => {
      const until = clock.time + 300;
      cluster.fail = type => (type === 'SEND' && clock.time < until && random(3) === 0 ? { code: 'TIMEOUT', message: '', retry: true } : undefined);
    },
  };
  const names = Object.keys(faults);
  for (let step = 0; step < STEPS; step++) {
    const kind = random(8);
    if (kind < 4) {
      write(random(2) ? 'alice' : 'bob');
    } else if (kind < 6) {
      change(random(2) ? 'alice' : 'bob');
    } else {
      const name = names[random(names.length)];
      log.push(`${clock.time} ${name}`);
      faults[name]();
    }
    await clock.advance(random(5) ? random(20) : random(3_000));
  }
  cluster.hasPrimary = true;
  cluster.fail = () => undefined;
  faults.start();
  faults.online();
  const pages = [...people.alice, ...people.bob];
  const isDone = page => page.state.open?.status === 'ready' && isSent(page);
  const what = `progress after ${log.join(', ')}`;
  await clock.until(() => cluster.chat.conversations.get(ROOM).messages.length >= written.length && pages.every(isDone), what, 30_000);
  await clock.advance(5_000);
  checkChat(cluster, written);
  pages.forEach(page => checkPage(cluster, page));
}

// Checks the stored messages by their original text, to which edits only append.
function checkChat({ chat }, written) {
  const firstTexts = [...chat.outcomes.values()]
    .map(({ content, outcome }) => ({ ...JSON.parse(content), seq: outcome.payload?.seq }))
    .filter(({ to, seq }) => to === ROOM && seq)
    .sort((a, b) => a.seq - b.seq)
    .map(({ text }) => text);
  assert.equal(firstTexts.length, chat.conversations.get(ROOM).messages.length);
  assert.equal([...firstTexts].sort().join(), [...written].sort().join());
  const byPage = text => text.split('-')[0];
  for (const page of new Set(written.map(byPage))) {
    const ofPage = list => list.filter(text => byPage(text) === page).join();
    assert.equal(ofPage(firstTexts), ofPage(written));
  }
}

// Checks that the page shows the same as a freshly loaded one would.
function checkPage({ chat }, { state }) {
  const { messages } = chat.HISTORY(state.me, { conversation: ROOM, limit: 300 });
  // Duplicate events can change the order of the names in a reaction.
  const content = ({ seq, text, deleted, reactions }) =>
    [seq, text, deleted, Object.entries(reactions).map(([emoji, names]) => [emoji, [...names].sort()])];
  const shown = state.open.messages.map(content);
  const stored = messages.map(content);
  assert.deepEqual(shown, stored.slice(-shown.length));
  const { lastSeq, readSeq } = state.conversations.find(each => each.name === ROOM);
  const [expected] = chat.CONVERSATIONS(state.me, { timeline: true }).conversations;
  assert.deepEqual([lastSeq, readSeq, unreadOf(state, ROOM).mainView], [expected.last_seq, expected.read_seq, expected.unread_seqs]);
}

for (const seed of SEEDS) test(`nothing is lost, duplicated or reordered, seed ${seed}`, () => run(seed));
