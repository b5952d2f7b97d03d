import { Chat } from './chat.js';

const COMMIT_MS = 3;
const FRAME_BYTES_MAX = 262_144;
const HOLD_MS = 3_000;
const HOLD_STEP_MS = 20;
const READS = new Set(['CONVERSATIONS', 'HISTORY', 'REPLIES', 'MENTIONS', 'PREFERENCES', 'ROOMS', 'MEMBERS', 'USERS', 'UNREACHED', 'PINS', 'PROFILES']);
const BEST_EFFORT = new Set(['SEEN', 'PREFERENCE']);
const BUSY = { code: 'BUSY', message: 'an earlier write must come first', retry: true };
const NO_PRIMARY = { code: 'NO_PRIMARY', message: 'no primary could be reached', retry: true };
const LOGGED_OUT = { code: 'NOT_LOGGED_IN', message: 'LOGIN first', retry: false };

// Fake servers that share one chat, and the network to them. A server can be killed, hang, restart, or shut down
// gracefully.
export class Cluster {
  // If true, servers respond to every login with a cursor as they do after a restore.
  resetsCursors = false;

  // If true, servers respond to requests but send no events, as in a slow replay.
  holdsEvents = false;

  chat = new Chat();
  hasPrimary = true;

  // All requests received, for tests that count them.
  requests = [];

  // Injects failures: called with (type, payload, requestId, serverId), it returns an error or undefined.
  fail = () => undefined;

  // One-way latency, in ms.
  latency = 2;

  // Returns the extra delay of a read's response, in ms.
  readDelay = () => 0;

  constructor(clock, size) {
    this.clock = clock;
    this.servers = Array.from({ length: size }, (_, i) => new Server(this, String(i + 1)));
  }

  server(id) {
    return this.servers[id - 1];
  }

  get list() {
    return this.servers.map(({ id, web }) => ({ server_id: id, host: 's', client_port: Number(id), web }));
  }

  #at(address) {
    return this.servers.find(server => address.replace(/^ws/, 'http').startsWith(server.web));
  }

  fetch(address, { signal }, browser) {
    return new Promise((resolve, reject) => {
      signal.addEventListener('abort', () => reject(new Error('aborted')));
      this.clock.setTimeout(() => {
        const server = this.#at(address);
        if (!browser.isOnline || server.state === 'down' || server.state === 'stopping') reject(new Error('rejected'));
        else if (server.state === 'up') resolve({ status: server.hasPrimary ? 200 : 503 });
      }, 2 * this.latency);
    });
  }

  connect(address, browser, whileOpen) {
    return new Socket(this.clock, this.#at(address), browser, whileOpen);
  }

  // Pushes the committed events to all connections.
  push() {
    this.servers.forEach(server => server.links.forEach(link => link.push()));
  }
}

class Server {
  links = new Set();
  state = 'up';
  #held = [];

  constructor(cluster, id) {
    this.cluster = cluster;
    this.id = id;
    this.web = `http://s${id}`;
  }

  kill() {
    this.state = 'down';
    this.#held = [];
    this.links.forEach(link => link.drop());
    this.links.clear();
  }

  get hasPrimary() {
    return this.cluster.hasPrimary && !this.isCutOff;
  }

  // Cuts the links to the other servers. Clients can still connect, but get no more events.
  cutOff() {
    this.isCutOff = true;
    this.links.forEach(link => link.emit({ type: 'CLUSTER', payload: { primary: null, servers: this.cluster.list } }));
  }

  hang() {
    this.state = 'hung';
  }

  // Restarts a killed server, or resumes a hung one, which then processes its buffered requests.
  start() {
    this.state = 'up';
    this.#held.splice(0).forEach(action => action());
  }

  stop() {
    this.state = 'stopping';
    this.links.forEach(link => link.emit({ type: 'ERROR', payload: { code: 'SHUTTING_DOWN', message: 'stopping', retry: true } }));
    this.cluster.clock.setTimeout(() => this.state === 'stopping' && this.kill(), 5_000);
  }

  run(action) {
    if (this.state === 'hung') this.#held.push(action);
    else if (this.state !== 'down') action();
  }
}

// The server's end of a connection.
class Link {
  account = null;
  #token;
  #place = 0;
  #loggedInAt = 0;
  #isEndDue = false;

  #writes = [];

  // The failed write that must be retried before later writes are accepted.
  #failed = null;

  constructor(server, socket) {
    this.server = server;
    this.cluster = server.cluster;
    this.socket = socket;
  }

  drop() {
    this.isGone = true;
    this.socket.onServerGone();
  }

  emit(frame) {
    this.socket.receive(frame);
  }

  push() {
    this.server.run(() => {
      if (!this.account || this.server.isCutOff || this.cluster.holdsEvents) return;
      const { chat } = this.cluster;
      if (!chat.accounts.get(this.account).tokens.has(this.#token)) {
        this.account = null;
        return this.emit({ type: 'ERROR', payload: LOGGED_OUT });
      }
      // Best-effort events are not replayed for a client that resumes.
      const events = chat.eventsFor(this.account, this.#place).filter(({ type, payload }) =>
        !BEST_EFFORT.has(type) || Number(payload.cursor) > this.#loggedInAt);
      this.#place = chat.index;
      events.forEach(event => this.emit(event));
      if (this.#isEndDue && this.server.hasPrimary) {
        this.#isEndDue = false;
        this.emit({ type: 'CAUGHT_UP', payload: {} });
      }
    });
  }

  onFrame({ type, id, request_id: requestId, since, read, payload = {} }) {
    if (this.isGone) return;
    const { cluster } = this;
    cluster.requests.push({ type, payload, requestId, server: this.server.id });
    const respond = ({ error, payload: content }) => {
      this.emit(error ? { type: 'ERROR', id, payload: error } : { type: 'OK', id, payload: content });
    };
    const injected = cluster.fail(type, payload, requestId, this.server.id);
    if (type === 'PING') return respond({ payload: { index: String(cluster.chat.index) } });
    if (type === 'HELLO') return respond({ payload: this.#hello() });
    if (type === 'LOGIN') return injected ? respond({ error: injected }) : this.#logIn(payload, respond);
    if (!this.account && type !== 'REGISTER') return respond({ error: LOGGED_OUT });
    if (type === 'LOGOUT') return this.#logOut(payload, respond);
    if (type === 'TYPING') return respond({ payload: {} });
    if (read === 'linearizable' && !this.server.hasPrimary)
      return cluster.clock.setTimeout(() => respond({ error: NO_PRIMARY }), HOLD_MS);
    if (READS.has(type)) return this.#read(type, payload, injected, respond);
    this.#write({ type, payload, requestId, since }, injected, respond);
  }

  #hello() {
    const { cluster, server } = this;
    const primary = server.hasPrimary ? '1' : undefined;
    return { server_id: server.id, primary, servers: cluster.list, solo: false, index: String(cluster.chat.index) };
  }

  #logIn(credentials, respond) {
    const { chat } = this.cluster;
    const account = chat.accountOf(credentials);
    if (!account) return respond({ error: { code: 'BAD_CREDENTIALS', message: 'does not fit', retry: false } });
    this.account = account;
    this.#loggedInAt = chat.index;
    this.#failed = null;
    this.#token = credentials.token ?? chat.newToken(account);
    const isReset = credentials.cursor != null && (this.cluster.resetsCursors || Number(credentials.cursor) > chat.index);
    this.#place = credentials.cursor != null && !isReset ? Number(credentials.cursor) : chat.index;
    this.#isEndDue = credentials.mark_end === true;
    respond({ payload: { username: account, token: this.#token, cursor: String(this.#place), reset: isReset, mark_end: this.#isEndDue } });
    this.push();
  }

  #logOut({ end }, respond) {
    if (end) this.cluster.chat.accounts.get(this.account).tokens.delete(this.#token);
    this.account = null;
    respond({ payload: {} });
    this.cluster.push();
  }

  // Responds to a read. Newer events may overtake the response.
  #read(type, payload, injected, respond) {
    const result = injected ? { error: injected } : wrapped(this.cluster.chat[type](this.account, payload));
    const copy = structuredClone(result);
    this.cluster.clock.setTimeout(() => this.server.run(() => respond(copy)), this.cluster.readDelay());
  }

  // Handles a write. After a failure, later writes are rejected until the failed one is retried (Order in PROTOCOL.md).
  // Without a primary, writes are held for a while.
  #write(request, injected, respond) {
    this.#writes.push({ request, injected, respond, heldUntil: this.cluster.clock.time + HOLD_MS });
    if (this.#writes.length === 1) this.#work();
  }

  #work() {
    const { cluster } = this;
    while (this.#writes.length && !this.isGone) {
      const { request, injected, respond, heldUntil } = this.#writes[0];
      const { requestId } = request;
      if (!cluster.hasPrimary && cluster.clock.time < heldUntil) {
        return cluster.clock.setTimeout(() => this.server.run(() => this.#work()), HOLD_STEP_MS);
      }
      this.#writes.shift();
      if (this.#failed === requestId) this.#failed = null;
      const error = this.#failed ? BUSY : (injected ?? (cluster.hasPrimary ? null : NO_PRIMARY));
      if (error?.retry) this.#failed ??= requestId;
      respond(error ? { error } : this.#commit(request));
      if (!error) cluster.push();
    }
  }

  #commit({ type, payload, requestId, since }) {
    const outcome = this.cluster.chat.write(this.account, type, payload, requestId, since);
    if (type === 'SET_PASSWORD' && outcome.payload) this.#token = outcome.payload.token;
    return outcome;
  }
}

const wrapped = result => (result.error ? result : { payload: result });

// The browser's end of a connection.
class Socket {
  readyState = 0;

  // If true, frames are dropped silently in both directions.
  isCut = false;

  #clock;
  #link;
  #whileOpen;

  constructor(clock, server, browser, whileOpen) {
    this.#clock = clock;
    this.#whileOpen = whileOpen;
    this.#link = new Link(server, this);
    clock.setTimeout(() => {
      if (!browser.isOnline || server.state === 'down' || server.state === 'stopping') return this.#closed();
      server.run(() => {
        if (this.readyState !== 0) return;
        this.readyState = 1;
        server.links.add(this.#link);
        this.#whileOpen(() => this.onopen())();
      });
    }, 2 * server.cluster.latency);
  }

  send(line) {
    if (this.isCut) return;
    if (Buffer.byteLength(line) > FRAME_BYTES_MAX) return this.close();
    const frame = JSON.parse(line);
    this.#clock.setTimeout(() => this.#link.server.run(() => this.#link.onFrame(frame)), this.#latency + COMMIT_MS);
  }

  receive(frame) {
    const data = JSON.stringify(frame);
    this.#clock.setTimeout(() => this.readyState === 1 && !this.isCut && this.#whileOpen(() => this.onmessage({ data }))(), this.#latency);
  }

  get #latency() {
    return this.#link.server.cluster.latency;
  }

  onServerGone() {
    this.#clock.setTimeout(() => !this.isCut && this.#closed(), this.#latency);
  }

  close() {
    this.#link.server.links.delete(this.#link);
    this.#clock.setTimeout(() => this.#closed(), 0);
  }

  #closed() {
    if (this.readyState === 3) return;
    this.readyState = 3;
    this.#whileOpen(() => this.onclose())();
  }
}
