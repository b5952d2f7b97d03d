// A PING is sent when a request has had no response for this long. Servers respond to PINGs ahead of other requests.
const PING_DELAY_MS = 400;

// After a PING, the server has this long to send any frame.
const PING_TIMEOUT_MS = 1_100;
const PING_TIMEOUT_MAX_MS = 8_000;
const CHECK_TIMEOUT_MS = 1_000;

const IDLE_PING_VISIBLE_MS = 4_000;
const IDLE_PING_HIDDEN_MS = 45_000;

// If a request has no response for this long, the client abandons the server, even if it still responds to PINGs.
const REQUEST_TIMEOUT_MS = 10_000;

const LATE_MS = 800;

// A server closes the connection at a larger frame, and the request would be resent on every new one.
const FRAME_BYTES_MAX = 262_144;
const TOO_LARGE = { code: 'FRAME_TOO_LARGE', message: '', retry: false };

const CONNECTING = 0;
const OPEN = 1;

export const isUsable = socket => socket.readyState <= OPEN;

// A WebSocket to one server. It detects a dead server with timeouts, because `readyState` stays OPEN for minutes after
// the peer has vanished.
export class Connection {
  #env;
  #socket;
  #listener = null;
  #buffered = [];
  #unsent = [];
  #inFlight = new Map();
  #lastId = 0;
  #lastFrameTick;
  #pingedAt;
  #ping = null;
  #isSilent = false;
  #isClosed = false;
  #roundTrips;
  #timer;
  #timerDue;

  // `roundTrip` is an initial estimate of the round-trip time, in ms.
  constructor(env, address, roundTrip, socket = new env.WebSocket(address.replace(/^http/, 'ws') + '/ws')) {
    this.#env = env;
    this.#roundTrips = [roundTrip, roundTrip];
    this.address = address;
    this.server = null;
    this.isSolo = false;
    this.lastFrameAt = env.now();
    this.index = null;
    this.#lastFrameTick = this.#pingedAt = env.monotonic();
    this.#socket = socket;
    this.wasOpen = socket.readyState === OPEN;
    this.#socket.onopen = () => {
      this.wasOpen = true;
      this.#unsent.forEach(line => this.#socket.send(line));
      this.#unsent = [];
    };
    this.#socket.onmessage = message => this.#onMessage(message.data);
    this.#socket.onclose = () => this.#onClosed();
    this.#socket.onerror = () => {};
  }

  // Sets the listener, replays the notifications buffered so far, and starts the timeouts. The listener has
  // onEvent(type, payload), onError(error) for errors without an id, onSilent, onRecovered, onStuck and onClosed.
  listen(listener) {
    this.#listener = listener;
    this.#buffered.splice(0).forEach(([method, ...values]) => listener[method](...values));
    this.#watch();
  }

  get isClosed() {
    return this.#isClosed;
  }

  get isSilent() {
    return this.#isSilent;
  }

  get inFlight() {
    return this.#inFlight.size;
  }

  // Sends a request. `callback` receives {payload}, {error}, or null if the connection closes first.
  send(type, payload, header, callback) {
    if (this.#isClosed) return callback(null);
    const id = ++this.#lastId;
    const line = JSON.stringify({ type, id, ...header, payload });
    if (new TextEncoder().encode(line).length > FRAME_BYTES_MAX) return callback({ error: TOO_LARGE });
    this.#inFlight.set(id, { callback, sentAt: this.#env.monotonic() });
    if (this.#socket.readyState === CONNECTING) this.#unsent.push(line);
    else if (this.#socket.readyState === OPEN) this.#socket.send(line);
    this.#watch();
  }

  // Sends a request. Resolves with {payload}, {error}, or null if there is no response within `timeoutMs`.
  call(type, payload, header, timeoutMs) {
    return new Promise(resolve => {
      const timer = this.#env.setTimeout(() => resolve(null), timeoutMs);
      this.send(type, payload, header, response => {
        this.#env.clearTimeout(timer);
        resolve(response);
      });
    });
  }

  // Sends a PING with a short timeout to check that the connection is still alive.
  check() {
    if (!this.#isClosed) this.#sendPing(this.#adjustedTimeout(CHECK_TIMEOUT_MS));
    this.#watch();
  }

  close() {
    if (this.#isClosed) return;
    this.#listener = null;
    this.#socket.close();
    this.#onClosed();
  }

  #onMessage(text) {
    if (this.#isClosed) return;
    this.#lastFrameTick = this.#env.monotonic();
    this.lastFrameAt = this.#env.now();
    let frame;
    try {
      frame = JSON.parse(text);
    } catch {
      return this.#end();
    }
    if (this.#isSilent) {
      this.#isSilent = false;
      this.#notify('onRecovered');
    }
    if (frame.id != null) this.#onResponse(frame);
    else if (frame.type === 'ERROR') this.#notify('onError', frame.payload);
    else if (frame.type !== 'OK') this.#notify('onEvent', frame.type, frame.payload);
    this.#watch();
  }

  #onResponse(frame) {
    const request = this.#inFlight.get(frame.id);
    if (!request) return;
    this.#inFlight.delete(frame.id);
    const payload = frame.payload ?? {};
    if (frame.type === 'OK' && payload.index) this.index = payload.index;
    request.callback(frame.type === 'OK' ? { payload } : { error: payload });
  }

  #notify(method, ...values) {
    if (this.#listener) this.#listener[method](...values);
    else this.#buffered.push([method, ...values]);
  }

  #end() {
    this.#socket.close();
    this.#onClosed();
  }

  #onClosed() {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#env.clearTimeout(this.#timer);
    const requests = [...this.#inFlight.values()];
    this.#inFlight.clear();
    requests.forEach(request => request.callback(null));
    this.#notify('onClosed');
  }

  // ---- deadlines

  // Returns the timeout `ms`, extended if the network is slow. The estimate uses the faster of the last two round
  // trips, so that a single pause of the server is not mistaken for a slow network.
  #adjustedTimeout(ms) {
    return Math.min(PING_TIMEOUT_MAX_MS, Math.max(ms, 4 * Math.min(...this.#roundTrips)));
  }

  #sendPing(timeoutMs, isSecond = false) {
    const ping = { sentAt: this.#env.monotonic(), timeoutMs, isSecond };
    this.#ping = ping;
    this.#pingedAt = ping.sentAt;
    this.send('PING', undefined, undefined, response => {
      if (response) this.#roundTrips = [this.#roundTrips[1], this.#env.monotonic() - ping.sentAt];
      if (this.#ping === ping) this.#ping = null;
    });
  }

  // Returns the next liveness check and its time. Any incoming frame shows that the server is alive.
  #nextCheck() {
    if (this.#isSilent) return null;
    if (this.#ping) {
      return {
        at: Math.max(this.#ping.sentAt, this.#lastFrameTick) + this.#ping.timeoutMs,
        act: () => this.#onSilence(),
      };
    }
    const oldest = this.#inFlight.values().next().value;
    if (oldest && this.#env.monotonic() - oldest.sentAt >= REQUEST_TIMEOUT_MS) {
      return { at: oldest.sentAt + REQUEST_TIMEOUT_MS, act: () => this.#onStuck(oldest) };
    }
    const idle = this.#pingedAt + (this.#env.isVisible() ? IDLE_PING_VISIBLE_MS : IDLE_PING_HIDDEN_MS);
    const late = oldest ? Math.max(oldest.sentAt, this.#lastFrameTick) + PING_DELAY_MS : Infinity;
    return { at: Math.min(idle, late), act: () => this.#sendPing(this.#adjustedTimeout(PING_TIMEOUT_MS)) };
  }

  #watch() {
    this.#env.clearTimeout(this.#timer);
    const check = this.#isClosed || !this.#listener ? null : this.#nextCheck();
    if (!check) return;
    this.#timerDue = Math.max(check.at, this.#env.monotonic());
    this.#timer = this.#env.setTimeout(() => this.#onTimer(), this.#timerDue - this.#env.monotonic());
  }

  // Runs the liveness check that is due. If the timer fired late, the browser probably suspended the page, so the
  // server gets a second PING before it is declared silent. This extra chance is given only once. Every timer is late
  // in a hidden tab, so a dead server would otherwise never be detected there.
  #onTimer() {
    const now = this.#env.monotonic();
    const check = this.#nextCheck();
    const isLate = now - this.#timerDue > LATE_MS;
    if (isLate && !this.#ping?.isSecond) this.#sendPing(this.#adjustedTimeout(PING_TIMEOUT_MS), true);
    else if (check && check.at <= now) check.act();
    this.#watch();
  }

  #onSilence() {
    this.#isSilent = true;
    this.#notify('onSilent');
  }

  #onStuck(request) {
    request.sentAt = this.#env.monotonic();
    this.#notify('onStuck');
  }
}
