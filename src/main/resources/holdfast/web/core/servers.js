const STAGGER_MS = 250;

// A silent address is asked again after this time, and after twice as long each time up to the second: behind a shared address
// another server may answer, and slow lines need longer.
const ANSWER_PATIENCE_MIN_MS = 2_000;
const ANSWER_PATIENCE_MS = 8_000;

// One without a primary is taken if no better one answers within this time.
const BETTER_PATIENCE_MS = 150;

// An election takes about a second, so nobody is asked less often at first.
const PAUSE_MIN_MS = 200;
const PAUSE_MAX_MS = 2_000;
const PAUSE_HIDDEN_MS = 10_000;
const QUICK_ATTEMPTS = 15;

// While there is a connection that can only read: an election may be under way, but if too few servers are up, all pages ask.
const QUICK_ATTEMPTS_CONNECTED = 5;

const AVOID_MIN_MS = 500;
const AVOID_MAX_MS = 8_000;

// The list of the server with this number, with addresses that this browser reaches: servers whose address differs from that
// one's by the port only are at the host at which it was reached.
export function reachable(list, address, serverId) {
  const own = list.find(server => server.server_id === serverId)?.web;
  if (!own) return list;
  const { protocol, hostname } = new URL(address);
  return list.map(server => {
    const { hostname: host, port } = new URL(server.web ?? own);
    const isNeighbour = server.web && port && host === new URL(own).hostname;
    return isNeighbour ? { ...server, web: `${protocol}//${hostname}:${port}` } : server;
  });
}

// The cluster's servers, and which of them answers. It is found with `fetch`: browsers delay WebSockets after some have
// failed, but not `fetch`.
export class Servers {
  #env;
  #storage;
  #failures = new Map();
  #wake = () => {};

  // How long the last answer took, ms.
  roundTrip = 0;

  constructor(env, storage) {
    this.#env = env;
    this.#storage = storage;
    this.list = storage.get('servers') ?? [];
  }

  // `list` came from the server with this number, which was reached at `address`.
  learn(list, address, serverId) {
    if (!Array.isArray(list)) return;
    this.list = reachable(list, address, serverId);
    this.#storage.set('servers', this.list);
  }

  // Those of the `running` servers, a set of numbers, that this browser does not reach: it does not accept their certificate
  // yet. Where the servers of a machine share the page's address, that is enough.
  async untrusted(running) {
    const here = new URL(this.#env.origin);
    const isShared = this.list.every(({ web }) => web !== here.origin);
    const others = this.list.filter(
      ({ server_id: id, web }) =>
        running.has(id) && web?.startsWith('https:') && !(isShared && new URL(web).hostname === here.hostname),
    );
    const answers = await Promise.all(others.map(({ web }) => this.#ask(web, new AbortController().signal)));
    return others.filter((_, i) => answers[i] === 0);
  }

  // Why the page's server answers requests and takes no WebSocket, which browsers do not tell; null if it is not known.
  async whyRefused(address) {
    if (address !== this.#env.origin) return null;
    try {
      const answer = await this.#env.fetch(address + '/ws', {
        method: 'POST',
        signal: AbortSignal.timeout(ANSWER_PATIENCE_MS),
      });
      const isOurs =
        [403, 421, 426].includes(answer.status) && answer.headers.get('content-type')?.startsWith('text/plain');
      return isOurs ? await answer.text() : `a proxy answers /ws with status ${answer.status}`;
    } catch {
      return null;
    }
  }

  byId(serverId) {
    return this.list.find(server => server.server_id === serverId);
  }

  // Notes that a connection to this address has failed or was left. The others come first for a while.
  failed(address, serverId) {
    for (const each of new Set([address, this.byId(serverId)?.web ?? address])) {
      const count = (this.#failures.get(each)?.count ?? 0) + 1;
      const pause = Math.min(AVOID_MAX_MS, AVOID_MIN_MS * 2 ** (count - 1));
      this.#failures.set(each, { count, until: this.#env.monotonic() + pause });
    }
  }

  worked(address) {
    this.#failures.delete(address);
  }

  // The network is back, or the device has woken: what failed before says nothing now.
  retryNow() {
    this.#failures.clear();
    this.#wake();
  }

  // Resolves with the web address of a server that is ready; with null once `signal` is aborted. With `acceptUnready` one
  // without a primary will do, if no other answers: it holds what it is asked until there is a primary again.
  async find(signal, acceptUnready) {
    while (!signal.aborted) {
      const found = await this.#search(signal, acceptUnready);
      if (found) return found;
    }
    return null;
  }

  // Asks one after the other, without waiting longer than STAGGER_MS for any, and again after a pause. Resolves with null
  // when `signal` is aborted or everything is to begin anew.
  #search(signal, acceptUnready) {
    return new Promise(resolve => {
      const env = this.#env;
      const search = new AbortController();
      const timers = new Set();
      const queue = [];
      const later = (ms, action) => timers.add(env.setTimeout(action, ms));
      const finish = address => {
        signal.removeEventListener('abort', stop);
        timers.forEach(timer => env.clearTimeout(timer));
        resolve(address);
        search.abort();
      };
      const stop = () => finish(null);
      const askNext = async () => {
        if (queue.length === 0) return;
        const candidate = queue.shift();
        later(STAGGER_MS, askNext);
        const status = await this.#ask(
          candidate.address,
          search.signal,
          ANSWER_PATIENCE_MIN_MS * 2 ** candidate.attempts,
        );
        if (search.signal.aborted) return;
        if (status === 200) return finish(candidate.address);
        if (status && acceptUnready) later(BETTER_PATIENCE_MS, () => finish(candidate.address));
        later(this.#pauseAfter(++candidate.attempts, acceptUnready ? QUICK_ATTEMPTS : QUICK_ATTEMPTS_CONNECTED), () =>
          enqueue(candidate),
        );
        askNext();
      };
      const enqueue = candidate => {
        queue.push(candidate);
        if (queue.length === 1) askNext();
      };
      signal.addEventListener('abort', stop);
      this.#wake = stop;
      for (const { address, wait } of this.#candidates()) {
        const candidate = { address, attempts: 0 };
        if (wait > 0) later(wait, () => enqueue(candidate));
        else queue.push(candidate);
      }
      askNext();
    });
  }

  // The page's own server first: if all began with the list's first, all would sit on one server.
  #candidates() {
    const { origin, random, monotonic } = this.#env;
    const others = this.list
      .map(server => server.web)
      .filter(web => web && web !== origin && (origin.startsWith('http:') || web.startsWith('https:')))
      .map(web => ({ web, place: random() }))
      .sort((a, b) => a.place - b.place)
      .map(({ web }) => web);
    return [origin, ...others].map(address => ({
      address,
      wait: (this.#failures.get(address)?.until ?? 0) - monotonic(),
    }));
  }

  // Without a network there may still be servers on this device.
  #pauseAfter(attempts, quickAttempts) {
    const { isVisible, isOnline, random } = this.#env;
    const quick = Math.min(PAUSE_MAX_MS, PAUSE_MIN_MS * 2 ** Math.max(0, attempts - quickAttempts));
    const pause = isVisible() ? (isOnline() ? quick : PAUSE_MAX_MS) : PAUSE_HIDDEN_MS;
    return pause * (0.75 + random() / 2);
  }

  // Resolves with the status of the answer, 0 if there is none.
  async #ask(address, signal, patienceMs = ANSWER_PATIENCE_MS) {
    const begin = this.#env.monotonic();
    const patience = new AbortController();
    const giveUp = () => patience.abort();
    const timer = this.#env.setTimeout(giveUp, Math.min(patienceMs, ANSWER_PATIENCE_MS));
    signal.addEventListener('abort', giveUp);
    try {
      const options = { cache: 'no-store', credentials: 'omit', signal: patience.signal };
      const { status } = await this.#env.fetch(address + '/readyz', options);
      this.roundTrip = this.#env.monotonic() - begin;
      return status;
    } catch {
      return 0;
    } finally {
      this.#env.clearTimeout(timer);
      signal.removeEventListener('abort', giveUp);
    }
  }
}
