import { Connection, isUsable } from './socket.js';

// The HELLO timeout is HELLO_TIMEOUT_MS plus the time for HELLO_ROUND_TRIPS round trips, because round trips can be
// slow on mobile networks.
const HELLO_TIMEOUT_MS = 2_000;
const HELLO_ROUND_TRIPS = 6;

// The timeout for LOGIN. It allows for two waits on the server: up to 2 s to catch up with the client's cursor, and
// another 2 s for a primary to be elected.
const LOGIN_TIMEOUT_MS = 6_000;

// How long to wait for the responses to requests in flight before leaving a server. A server that is shutting down
// keeps responding for up to 2 s.
const DRAIN_TIMEOUT_MS = 1_500;

// How often to poll a server that has no primary. Polling is necessary because CLUSTER events only report changes, and
// only to signed-in clients. If the first poll finds no primary either, the client looks for a server that has one.
const PRIMARY_POLL_INTERVAL_MS = 2_000;

// The idle timeout requested in HELLO: the server closes a connection that is silent for this long. It is generous
// because a hidden tab can send at most one PING per minute.
const SILENCE_MAX_MS = 200_000;

// After being disconnected for longer than this, the client reloads all state, which is faster than replaying the
// missed events.
const RESUME_MAX_MS = 5 * 60_000;

// Reasons to search for another server. An existing connection stays open until the new one is signed in.
const LOST = 'lost'; // There is no connection.
const SILENT = 'silent'; // The current server is unresponsive. If it responds again, the search is cancelled.
const SHUTTING_DOWN = 'shutting down'; // The server is shutting down, but still serves this client.
const MOVE = 'move'; // The server cannot handle requests.
const NO_PRIMARY = 'no primary'; // The server may be cut off from a working majority. It stays in use meanwhile.

// After this many consecutive failed WebSocket handshakes, the client asks the server why it rejects them. One failure
// is not enough, because the server may simply have crashed after it was probed.
const REJECTIONS_MIN = 2;

// Maintains a connection to one server of the cluster, and signs in on it if there is a session.
export class Connector {
  #env;
  #servers;
  #session;
  #listener;
  #search = null;

  // Number of consecutive connections that closed before they opened.
  #rejections = 0;

  // The connection that is being polled for a primary, or null.
  #polled = null;

  // When the previous connection last received a frame.
  #lastFrameAt = 0;

  // The listener receives these calls:
  // - onSearching(): a search for a server has started.
  // - onRecovered(isKept): the current server responds again. With `isKept`, that has cancelled the search.
  // - onDraining(): no more requests should be sent on the current connection.
  // - onLoggingIn(connection): LOGIN was sent on a connection that may still turn out to be unusable.
  // - onConnected(connection, login) and onLost(): a connection is ready, or has closed.
  // - onRejected(why): a server rejects WebSocket connections.
  // - onLoginRejected(error): a server has rejected the session's token.
  // - onEvent(type, payload): the server has sent an event.
  constructor(env, servers, session, listener) {
    this.#env = env;
    this.#servers = servers;
    this.#session = session;
    this.#listener = listener;
    this.connection = null;
    env.onWake(() => this.#onWake());
  }

  start() {
    this.#startSearch(LOST, this.#env.firstSocket);
  }

  // Drops the connection and connects again, for example after the account has changed.
  restart() {
    this.#search?.abort.abort();
    this.#search = null;
    this.connection?.close();
    this.#lose();
  }

  leave() {
    this.#startSearch(this.connection ? MOVE : LOST);
  }

  #onWake() {
    this.#servers.retryNow();
    this.connection?.check();
  }

  // `early` is an unused socket to the page's own server. The search takes it if it finds that server first.
  #startSearch(reason, early = null) {
    if (this.#search?.reason === NO_PRIMARY) this.#cancelSearch();
    const connection = this.connection;
    if (connection && reason !== LOST) this.#servers.failed(connection.address, connection.server?.server_id);
    if (this.#search) {
      if (reason === SILENT) return;
      if (this.#search.reason === SHUTTING_DOWN) this.#listener.onSearching();
      this.#search.reason = reason;
      return;
    }
    this.#search = { abort: new AbortController(), reason };
    if (reason !== SHUTTING_DOWN && reason !== NO_PRIMARY) this.#listener.onSearching();
    this.#run(this.#search, early);
  }

  #cancelSearch() {
    this.#search?.abort.abort();
    this.#search = null;
  }

  async #run(search, early) {
    const { signal } = search.abort;
    while (!signal.aborted) {
      const address = await this.#servers.find(signal, search.reason !== MOVE && search.reason !== NO_PRIMARY);
      const isEarlyUsable = early && address === this.#env.origin && isUsable(early);
      if (!isEarlyUsable) early?.close();
      if (!address) return;
      const connection = new Connection(this.#env, address, this.#servers.roundTrip, isEarlyUsable ? early : undefined);
      early = null;
      const stop = () => connection.close();
      signal.addEventListener('abort', stop);
      const result = await this.#handshake(connection, search);
      signal.removeEventListener('abort', stop);
      if (signal.aborted) return connection.close();
      if (result) {
        this.#rejections = 0;
        return this.#adopt(connection, result);
      }
      this.#rejections = connection.wasOpen ? 0 : this.#rejections + 1;
      connection.close();
      this.#servers.failed(address, connection.server?.server_id);
      if (this.#rejections >= REJECTIONS_MIN) {
        // Not awaited, so that the search for another server continues.
        this.#servers
          .rejectionReason(address)
          .then(why => why && !signal.aborted && this.#listener.onRejected(why.trim()));
      }
    }
  }

  // Performs HELLO and LOGIN. Resolves with {login} if the connection is usable, or with null otherwise.
  async #handshake(connection, search) {
    const greeting = this.#hello(connection);
    // LOGIN follows without waiting for the response, unless something must happen in between.
    const mayLogIn = search.reason === LOST && this.#session.token && !this.#session.hasTokensToRevoke;
    const login = mayLogIn ? this.#logIn(connection) : null;
    if (login) this.#listener.onLoggingIn(connection);
    const hello = await greeting;
    if (!hello?.payload || (search.reason === NO_PRIMARY && hello.payload.primary == null)) return null;
    const { server_id: serverId, servers, solo, primary, guests, sso } = hello.payload;
    this.#servers.learn(servers, connection.address, serverId);
    connection.server = this.#servers.byId(serverId) ?? { server_id: serverId };
    connection.isSolo = solo === true;
    connection.hasPrimary = primary != null;
    connection.allowsGuests = guests === true;
    connection.sso = sso ?? null;
    connection.isSsoRequired = hello.payload.sso_required === true;
    connection.webUrl = hello.payload.web_url ?? null;
    if (login) return login;
    if (search.reason === SHUTTING_DOWN) await this.#drain();
    await this.#session.revokeTokens(connection);
    return this.#session.token ? this.#logIn(connection) : { login: null };
  }

  #hello(connection) {
    const timeoutMs = HELLO_TIMEOUT_MS + HELLO_ROUND_TRIPS * this.#servers.roundTrip;
    return connection.call('HELLO', { client: this.#env.client, silence_max_ms: SILENCE_MAX_MS }, {}, timeoutMs);
  }

  // A server without a primary receives no new messages, and a user who only reads would get no error.
  async #awaitPrimary(connection) {
    if (this.#polled === connection) return;
    this.#polled = connection;
    const isWaiting = () => this.connection === connection && !connection.hasPrimary;
    while (isWaiting()) {
      await new Promise(resolve => this.#env.setTimeout(resolve, PRIMARY_POLL_INTERVAL_MS));
      const hello = isWaiting() ? await this.#hello(connection) : null;
      if (!hello?.payload || !isWaiting()) continue;
      if (hello.payload.primary != null) this.#onEvent(connection, 'CLUSTER', hello.payload);
      else if (!this.#search) this.#startSearch(NO_PRIMARY);
    }
    if (this.#polled === connection) this.#polled = null;
  }

  #onEvent(connection, type, payload) {
    if (type === 'CLUSTER') {
      connection.hasPrimary = payload.primary != null;
      if (!connection.hasPrimary) this.#awaitPrimary(connection);
      else if (this.#search?.reason === NO_PRIMARY) this.#cancelSearch();
    }
    this.#listener.onEvent(type, payload);
  }

  async #logIn(connection) {
    if (this.#env.now() - (this.connection?.lastFrameAt ?? this.#lastFrameAt) > RESUME_MAX_MS)
      this.#session.cursor = null;
    const { token, username, cursor, index, passwords } = this.#session;
    const resume = { cursor, mark_end: Boolean(cursor) };
    const send = credentials =>
      connection.call('LOGIN', { ...credentials, ...resume }, { min_index: index }, LOGIN_TIMEOUT_MS);
    let response = await send({ token });
    for (const password of passwords) {
      if (response?.error?.code === 'BAD_CREDENTIALS') response = await send({ username, password });
    }
    if (token !== this.#session.token) return null;
    if (response?.error && !response.error.retry) {
      this.#listener.onLoginRejected(response.error);
      return { login: null };
    }
    return response?.payload ? { login: response.payload } : null;
  }

  // Waits for the old server to respond to the requests in flight, so that they need no retry.
  async #drain() {
    this.#listener.onDraining();
    const end = this.#env.monotonic() + DRAIN_TIMEOUT_MS;
    while (this.connection?.inFlight > 0 && this.#env.monotonic() < end) {
      await new Promise(resolve => this.#env.setTimeout(resolve, 10));
    }
  }

  #adopt(connection, { login }) {
    this.#search = null;
    this.connection?.close();
    this.connection = connection;
    this.#servers.succeeded(connection.address);
    this.#listener.onConnected(connection, login);
    connection.listen({
      onEvent: (type, payload) => this.#onEvent(connection, type, payload),
      onError: error => this.#onError(error),
      onSilent: () => this.#startSearch(SILENT),
      onRecovered: () => this.#onRecovered(),
      onStuck: () => this.#startSearch(MOVE),
      onClosed: () => this.#onClosed(connection),
    });
    this.#awaitPrimary(connection);
  }

  #onError(error) {
    if (error.code === 'NOT_LOGGED_IN') this.#listener.onLoginRejected(error);
    else if (error.code === 'SHUTTING_DOWN') this.#startSearch(SHUTTING_DOWN);
    else if (error.retry) this.#startSearch(MOVE);
  }

  #onRecovered() {
    const isKept = this.#search?.reason === SILENT;
    if (isKept) {
      this.#cancelSearch();
      this.#servers.succeeded(this.connection.address);
    }
    this.#listener.onRecovered(isKept);
  }

  #onClosed(connection) {
    if (connection !== this.connection) return;
    this.#servers.failed(connection.address, connection.server?.server_id);
    this.#lose();
  }

  #lose() {
    this.#lastFrameAt = this.connection?.lastFrameAt ?? this.#lastFrameAt;
    this.connection = null;
    this.#listener.onLost();
    this.#startSearch(LOST);
  }
}
