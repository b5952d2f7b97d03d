import { Browser } from './browser.js';
import { Clock } from './clock.js';
import { Cluster } from './cluster.js';

export const ROOM = '#town';

// Sets up alice on server 1 and bob on server 2, in separate browsers and in the same room.
export async function twoPeople() {
  const clock = new Clock();
  const cluster = new Cluster(clock, 3);
  const browsers = { alice: new Browser(clock, cluster, 'a'), bob: new Browser(clock, cluster, 'b') };
  const alice = browsers.alice.open('http://s1');
  const bob = browsers.bob.open('http://s2');
  const within = async promise => {
    let result;
    promise.then(value => (result = { value }), error => (result = { error }));
    await clock.until(() => result, 'a response', 20_000);
    if (result.error) throw result.error;
    return result.value;
  };
  await within(alice.register('alice', 'correct horse'));
  await within(bob.register('bob', 'correct horse'));
  await within(alice.createRoom(ROOM));
  await within(bob.joinRoom(ROOM));
  await within(alice.open(ROOM));
  await within(bob.open(ROOM));
  await clock.advance(500);
  return { clock, cluster, browsers, alice, bob, within };
}

export const texts = client => client.state.open.messages.map(message => message.text);

export const isSent = client => client.state.open.messages.every(message => message.status === 'sent');

export const textsInChat = cluster => cluster.chat.conversations.get(ROOM).messages.map(message => message.text);
