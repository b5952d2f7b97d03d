import { Connection } from './socket.js';

// The HELLO timeout is this base plus a number of round trips, which can be slow on mobile networks.
const HELLO_PATIENCE_MS = 2_000;
const HELLO_ROUND_TRIPS = 6;

// A server may wait 2 s to catch up with the cursor and another 2 s for a primary.
const LOGIN_PATIENCE_MS = 6_000;

// A server that is shutting down keeps responding to requests in flight for up to 2 s.
const DRAIN_PATIENCE_MS = 1_500;

// How often to poll a server that had no primary when the client connected. Polling is necessary because CLUSTER events
// only report changes, and only to signed-in clients.
const PRIMARY_PAUSE_MS = 2_000;

// The server treats the user as gone after this much silence. Hidden tabs can send at most one PING per minute.
const SILENCE_MAX_MS = 200_000;

// After a longer disconnection, reloading all state is faster than replaying the missed events.
const RESUME_MAX_MS = 5 * 60_000;

// Reasons to search for another server. An existing connection stays open until the new one is signed in.
const LOST = 'lost'; // There is no connection.
const SILENT = 'silent'; // The server is unresponsive. The search ends if it recovers.
const ASKED_TO_LEAVE = 'asked to leave'; // The server is shutting down, but still serves this client.
const MOVE = 'move'; // The server cannot handle requests.

// Failed WebSocket handshakes in a row before asking for the reason. A single one can mean that the server crashed
// after the probe.
const REFUSALS_MIN = 2;

// Maintains a connection to one server of the cluster, and signs in on it if there is a session.
export class Connector {
  #env;
  #servers;
  #session;
  #listener;
  #search = null;

  // Number of consecutive connections that closed before they opened.
  #refusals = 0;

  // When the previous connection last received a frame.
  #heardAt = 0;

  // The listener has onRejected(why), onSearching, onDraining (stop sending on this connection), onRecovered (the
  // search was cancelled), onLost, onConnected(connection, login), onLoginRejected(error) and onEvent(type, payload).
  constructor(env, servers, session, listener) {
    this.#env = env;
    this.#servers = servers;
    this.#session = session;
    this.#listener = listener;
    this.connection = null;
    env.onWake(() => this.#onWake());
  }

  start() {
    this.#begin(LOST);
  }

  // Drops the connection and connects again, for example after the account has changed.
  restart() {
    this.#search?.abort.abort();
    this.#search = null;
    this.connection?.close();
    this.#lose();
  }

  leave() {
    this.#begin(this.connection ? MOVE : LOST);
  }

  #onWake() {
    this.#servers.retryNow();
    this.connection?.check();
  }

  #begin(reason) {
    const connection = this.connection;
    if (connection && reason !== LOST) this.#servers.failed(connection.address, connection.server?.server_id);
    if (this.#search) {
      if (reason === SILENT) return;
      if (this.#search.reason === ASKED_TO_LEAVE) this.#listener.onSearching();
      this.#search.reason = reason;
      return;
    }
    this.#search = { abort: new AbortController(), reason };
    if (reason !== ASKED_TO_LEAVE) this.#listener.onSearching();
    this.#run(this.#search);
  }

  #end() {
    this.#search?.abort.abort();
    this.#search = null;
  }

  async #run(search) {
    const { signal } = search.abort;
    while (!signal.aborted) {
      const address = await this.#servers.find(signal, search.reason !== MOVE);
      if (!address) return;
      const connection = new Connection(this.#env, address, this.#servers.roundTrip);
      const stop = () => connection.close();
      signal.addEventListener('abort', stop);
      const entered = await this.#enter(connection, search);
      signal.removeEventListener('abort', stop);
      if (signal.aborted) return connection.close();
      if (entered) {
        this.#refusals = 0;
        return this.#adopt(connection, entered);
      }
      this.#refusals = connection.wasOpen ? 0 : this.#refusals + 1;
      connection.close();
      this.#servers.failed(address, connection.server?.server_id);
      if (this.#refusals >= REFUSALS_MIN) {
        // Not awaited, so that the search for another server continues.
        this.#servers.whyRefused(address).then(why => why && !signal.aborted && this.#listener.onRefused(why.trim()));
      }
    }
  }

  // Performs HELLO and LOGIN. Resolves with {login} if the connection is usable, or with null otherwise.
  async #enter(connection, search) {
    const hello = await this.#greet(connection);
    if (!hello?.payload) return null;
    const { server_id: serverId, servers, solo, primary, guests, sso } = hello.payload;
    this.#servers.learn(servers, connection.address, serverId);
    connection.server = this.#servers.byId(serverId) ?? { server_id: serverId };
    connection.isSolo = solo === true;
    connection.hasPrimary = primary != null;
    connection.takesGuests = guests === true;
    connection.sso = sso ?? null;
    if (search.reason === ASKED_TO_LEAVE) await this.#drain();
    await this.#session.endTokens(connection);
    return this.#session.token ? this.#logIn(connection) : { login: null };
  }

  #greet(connection) {
    const patience = HELLO_PATIENCE_MS + HELLO_ROUND_TRIPS * this.#servers.roundTrip;
    return connection.call('HELLO', { client: this.#env.client, silence_max_ms: SILENCE_MAX_MS }, {}, patience);
  }

  async #awaitPrimary(connection) {
    while (!connection.hasPrimary) {
      await new Promise(resolve => this.#env.setTimeout(resolve, PRIMARY_PAUSE_MS));
      if (this.connection !== connection) return;
      const hello = await this.#greet(connection);
      if (hello?.payload?.primary == null || this.connection !== connection) continue;
      connection.hasPrimary = true;
      this.#listener.onEvent('CLUSTER', hello.payload);
    }
  }

  async #logIn(connection) {
    if (this.#env.now() - (this.connection?.heardAt ?? this.#heardAt) > RESUME_MAX_MS) this.#session.cursor = null;
    const { token, username, cursor, index, passwords } = this.#session;
    const ask = credentials =>
      connection.call('LOGIN', { ...credentials, cursor }, { min_index: index }, LOGIN_PATIENCE_MS);
    let answer = await ask({ token });
    for (const password of passwords) {
      if (answer?.error?.code === 'BAD_CREDENTIALS') answer = await ask({ username, password });
    }
    if (token !== this.#session.token) return null;
    if (answer?.error && !answer.error.retry) {
      this.#listener.onLoginRefused(answer.error);
      return { login: null };
    }
    return answer?.payload ? { login: answer.payload } : null;
  }

  // Waits for the old server to respond to the requests in flight, so that they need no retry.
  async #drain() {
    this.#listener.onDraining();
    const end = this.#env.monotonic() + DRAIN_PATIENCE_MS;
    while (this.connection?.unanswered > 0 && this.#env.monotonic() < end) {
      await new Promise(resolve => this.#env.setTimeout(resolve, 10));
    }
  }

  #adopt(connection, { login }) {
    this.#search = null;
    this.connection?.close();
    this.connection = connection;
    this.#servers.worked(connection.address);
    this.#listener.onConnected(connection, login);
    connection.listen({
      onEvent: (type, payload) => this.#listener.onEvent(type, payload),
      onError: error => this.#onError(error),
      onSilent: () => this.#begin(SILENT),
      onRecovered: () => this.#onRecovered(),
      onStuck: () => this.#begin(MOVE),
      onClosed: () => this.#onClosed(connection),
    });
    this.#awaitPrimary(connection);
  }

  #onError(error) {
    if (error.code === 'NOT_LOGGED_IN') this.#listener.onLoginRefused(error);
    else if (error.code === 'SHUTTING_DOWN') this.#begin(ASKED_TO_LEAVE);
    else if (error.retry) this.#begin(MOVE);
  }

  #onRecovered() {
    if (this.#search?.reason !== SILENT) return;
    this.#end();
    this.#servers.worked(this.connection.address);
    this.#listener.onRecovered();
  }

  #onClosed(connection) {
    if (connection !== this.connection) return;
    this.#servers.failed(connection.address, connection.server?.server_id);
    this.#lose();
  }

  #lose() {
    this.#heardAt = this.connection?.heardAt ?? this.#heardAt;
    this.connection = null;
    this.#listener.onLost();
    this.#begin(LOST);
  }
}
