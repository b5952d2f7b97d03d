import { createClient } from '../../../main/resources/holdfast/web/core/client.js';

// A browser with storage and locks that its tabs share.
export class Browser {
  #tabs = new Set();
  #locks = new Map();
  #ids = 0;

  // `name` makes request ids readable and different from those of other browsers.
  constructor(clock, network, name) {
    this.clock = clock;
    this.network = network;
    this.name = name;
    this.stored = new Map();
    this.isStorageFull = false;
    this.isOnline = true;
  }

  // Opens a tab at `origin`. Returns its client, extended with reload() and with end(), which simulates a crash.
  open(origin, replacements = {}, stored = new Map()) {
    const tab = { stored, sockets: new Set(), wakes: [], hides: [], storageListeners: [], releases: new Set(), isOpen: true, isVisible: true };
    this.#tabs.add(tab);
    const client = createClient(this.#environment(origin, tab, replacements));
    client.tab = tab;
    client.end = () => this.#end(tab);
    client.reload = next => {
      tab.hides.forEach(hide => hide());
      this.#end(tab);
      return this.open(next ?? origin, replacements, stored);
    };
    return client;
  }

  goOffline() {
    this.isOnline = false;
    this.#tabs.forEach(tab => tab.sockets.forEach(socket => (socket.isCut = true)));
  }

  goOnline() {
    this.isOnline = true;
    this.#tabs.forEach(tab => tab.wakes.forEach(wake => wake()));
  }

  #environment(origin, tab, replacements) {
    const { clock, network } = this;
    const whileOpen = callback => (...values) => tab.isOpen && callback(...values);
    const browser = this;
    return {
      origin,
      client: 'test',
      fetch: (address, options) => network.fetch(address, options, this),
      WebSocket: class {
        constructor(address) {
          const socket = network.connect(address, browser, whileOpen);
          tab.sockets.add(socket);
          return socket;
        }
      },
      storage: () => this.#area(this.stored, tab),
      tabStorage: () => this.#area(tab.stored),
      locks: { request: (name, action) => this.#lock(tab, name, action) },
      randomId: () => `${this.name}-${++this.#ids}`,
      random: () => 0.5,
      now: () => clock.wall,
      monotonic: () => clock.time,
      setTimeout: (callback, ms) => clock.setTimeout(whileOpen(callback), ms),
      clearTimeout: clock.clearTimeout,
      isOnline: () => this.isOnline,
      isVisible: () => tab.isVisible,
      attention: {
        get isPresent() {
          return tab.isVisible;
        },
        subscribe: callback => tab.wakes.push(callback),
      },
      onWake: callback => tab.wakes.push(callback),
      onHide: callback => tab.hides.push(callback),
      onStorage: callback => tab.storageListeners.push(callback),
      ...replacements,
    };
  }

  // Ends a tab abruptly, as in a crash. Frames that it has sent remain in flight.
  #end(tab) {
    tab.isOpen = false;
    this.#tabs.delete(tab);
    tab.sockets.forEach(socket => socket.close());
    tab.releases.forEach(release => release());
  }

  // Returns a storage area that notifies the other tabs of changes.
  #area(stored, tab) {
    const emit = key => {
      for (const other of tab ? this.#tabs : []) {
        if (other !== tab) this.clock.setTimeout(() => other.isOpen && other.storageListeners.forEach(listener => listener(key)), 1);
      }
    };
    return {
      getItem: key => stored.get(key) ?? null,
      setItem: (key, value) => {
        if (this.isStorageFull) throw new Error('QuotaExceededError');
        stored.set(key, value);
        emit(key);
      },
      removeItem: key => stored.delete(key) && emit(key),
      key: index => [...stored.keys()][index],
      get length() {
        return stored.size;
      },
    };
  }

  async #lock(tab, name, action) {
    const before = this.#locks.get(name) ?? Promise.resolve();
    let release;
    const held = new Promise(resolve => (release = resolve));
    this.#locks.set(name, before.then(() => held));
    tab.releases.add(release);
    await before;
    if (tab.isOpen) await action();
    release();
  }
}
