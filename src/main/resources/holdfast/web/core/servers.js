const STAGGER_MS = 250;

// The probe timeout starts at the minimum and doubles with each attempt. It starts short because, if servers share an
// address, a quick retry may reach a healthy one. It grows so that probes can also succeed on a slow network.
const PROBE_TIMEOUT_MIN_MS = 2_000;
const PROBE_TIMEOUT_MAX_MS = 8_000;

// After a server without a primary has responded to a probe, the search waits this long for a ready server before it
// settles for the server without a primary.
const UNREADY_GRACE_MS = 150;

// Back-off between probes of one server. It stays at the minimum for the first QUICK_ATTEMPTS probes, because an
// election takes only about a second.
const BACKOFF_MIN_MS = 200;
const BACKOFF_MAX_MS = 2_000;
const BACKOFF_HIDDEN_MS = 10_000;
const QUICK_ATTEMPTS = 15;

// Used instead of QUICK_ATTEMPTS while the client is still connected to a server that can only serve reads. A few quick
// probes are enough to outlast an election. If the outage lasts longer, the quorum is probably lost, and quick probes
// from every client would only add load.
const QUICK_ATTEMPTS_CONNECTED = 5;

const AVOID_MIN_MS = 500;
const AVOID_MAX_MS = 8_000;

// Rewrites the web addresses in a server list so that this browser can reach them. The list came from server
// `serverId`, which the browser reached at `address`. The host name in `address` is known to work, so it replaces the
// listed host name of every server on the same host as `serverId`.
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

// Tracks the cluster's servers and finds one that responds. Probes use `fetch`, because browsers throttle WebSockets
// after failed attempts.
export class Servers {
  #env;
  #storage;
  #failures = new Map();
  #wake = () => {};
  #firstProbe;

  // Round-trip time of the last probe, in ms.
  roundTrip = 0;

  constructor(env, storage) {
    this.#env = env;
    this.#storage = storage;
    this.#firstProbe = env.firstProbe;
    this.list = storage.get('servers') ?? [];
  }

  // Stores the server list received from server `serverId`, which was reached at `address`.
  learn(list, address, serverId) {
    if (!Array.isArray(list)) return;
    this.list = reachable(list, address, serverId);
    this.#storage.set('servers', this.list);
  }

  // Returns the servers that are in `running` (a set of ids) but unreachable, presumably because this browser has not
  // accepted their certificates. The page may have been loaded from an address that several servers share. In that
  // case, servers with the page's host name are skipped, because the browser already trusts that host.
  async untrusted(running) {
    const here = new URL(this.#env.origin);
    const isShared = this.list.every(({ web }) => web !== here.origin);
    const others = this.list.filter(
      ({ server_id: id, web }) =>
        running.has(id) && web?.startsWith('https:') && !(isShared && new URL(web).hostname === here.hostname),
    );
    const statuses = await Promise.all(others.map(({ web }) => this.#probe(web, new AbortController().signal)));
    return others.filter((_, i) => statuses[i] === 0);
  }

  // Asks the page's server why it rejects WebSockets, since browsers hide the reason. Returns null if the reason is
  // unknown.
  async rejectionReason(address) {
    if (address !== this.#env.origin) return null;
    // A server that is stopping also rejects WebSockets, and its response to the POST would blame a proxy.
    if ((await this.#probe(address, new AbortController().signal)) !== 200) return null;
    try {
      const response = await this.#env.fetch(address + '/ws', {
        method: 'POST',
        signal: AbortSignal.timeout(PROBE_TIMEOUT_MAX_MS),
      });
      const isOurs =
        [403, 421, 426].includes(response.status) && response.headers.get('content-type')?.startsWith('text/plain');
      return isOurs ? await response.text() : `a proxy responds to /ws with status ${response.status}`;
    } catch {
      return null;
    }
  }

  byId(serverId) {
    return this.list.find(server => server.server_id === serverId);
  }

  // Records that a connection to this address failed or was abandoned. Other servers are preferred for a while.
  failed(address, serverId) {
    for (const each of new Set([address, this.byId(serverId)?.web ?? address])) {
      const count = (this.#failures.get(each)?.count ?? 0) + 1;
      const backoff = Math.min(AVOID_MAX_MS, AVOID_MIN_MS * 2 ** (count - 1));
      this.#failures.set(each, { count, until: this.#env.monotonic() + backoff });
    }
  }

  succeeded(address) {
    this.#failures.delete(address);
  }

  // Forgets past failures and probes at once. Called when the network returns or the device wakes up.
  retryNow() {
    this.#failures.clear();
    this.#wake();
  }

  // Resolves with the web address of a ready server, or with null once `signal` is aborted. With `acceptUnready`, falls
  // back to a server without a primary, which holds requests until a primary is elected.
  async find(signal, acceptUnready) {
    while (!signal.aborted) {
      const found = await this.#search(signal, acceptUnready);
      if (found) return found;
    }
    return null;
  }

  // Probes the servers in turn, at most STAGGER_MS apart, and retries each with back-off. Resolves with null when
  // `signal` is aborted or `retryNow` restarts the search.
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
      const probeNext = async () => {
        if (queue.length === 0) return;
        const candidate = queue.shift();
        later(STAGGER_MS, probeNext);
        const status = await this.#probe(
          candidate.address,
          search.signal,
          PROBE_TIMEOUT_MIN_MS * 2 ** candidate.attempts,
        );
        if (search.signal.aborted) return;
        if (status === 200) return finish(candidate.address);
        if (status && acceptUnready) later(UNREADY_GRACE_MS, () => finish(candidate.address));
        later(this.#backoffAfter(++candidate.attempts, acceptUnready ? QUICK_ATTEMPTS : QUICK_ATTEMPTS_CONNECTED), () =>
          enqueue(candidate),
        );
        probeNext();
      };
      const enqueue = candidate => {
        queue.push(candidate);
        if (queue.length === 1) probeNext();
      };
      signal.addEventListener('abort', stop);
      this.#wake = stop;
      for (const { address, wait } of this.#candidates()) {
        const candidate = { address, attempts: 0 };
        if (wait > 0) later(wait, () => enqueue(candidate));
        else queue.push(candidate);
      }
      probeNext();
    });
  }

  // Returns the page's own server first and the others in random order, which spreads clients across the servers.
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

  // Returns the delay before the next probe. Probing continues even if the browser reports that it is offline, because
  // servers may run on this device.
  #backoffAfter(attempts, quickAttempts) {
    const { isVisible, isOnline, random } = this.#env;
    const quick = Math.min(BACKOFF_MAX_MS, BACKOFF_MIN_MS * 2 ** Math.max(0, attempts - quickAttempts));
    const backoff = isVisible() ? (isOnline() ? quick : BACKOFF_MAX_MS) : BACKOFF_HIDDEN_MS;
    return backoff * (0.75 + random() / 2);
  }

  async #takeFirstProbe(timeoutMs) {
    const timeout = new Promise(resolve => this.#env.setTimeout(() => resolve({ status: 0 }), timeoutMs));
    const probe = this.#firstProbe;
    this.#firstProbe = null;
    const { status, roundTrip } = await Promise.race([probe, timeout]);
    if (status) this.roundTrip = roundTrip;
    return status;
  }

  // Probes a server. Resolves with the HTTP status, or with 0 if there is no response.
  async #probe(address, signal, timeoutMs = PROBE_TIMEOUT_MAX_MS) {
    if (this.#firstProbe && address === this.#env.origin) return this.#takeFirstProbe(timeoutMs);
    const begin = this.#env.monotonic();
    const controller = new AbortController();
    const abort = () => controller.abort();
    const timer = this.#env.setTimeout(abort, Math.min(timeoutMs, PROBE_TIMEOUT_MAX_MS));
    signal.addEventListener('abort', abort);
    try {
      const options = { cache: 'no-store', credentials: 'omit', signal: controller.signal };
      const { status } = await this.#env.fetch(address + '/readyz', options);
      this.roundTrip = this.#env.monotonic() - begin;
      return status;
    } catch {
      return 0;
    } finally {
      this.#env.clearTimeout(timer);
      signal.removeEventListener('abort', abort);
    }
  }
}
