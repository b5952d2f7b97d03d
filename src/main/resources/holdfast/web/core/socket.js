// A PING is sent when a request has had no response for this long. Servers respond to PINGs ahead of other requests.
const REPLY_PATIENCE_MS = 400;

// After a PING, the server has this long to send any frame.
const PING_PATIENCE_MS = 1_100;
const PING_PATIENCE_MAX_MS = 8_000;
const CHECK_PATIENCE_MS = 1_000;

const IDLE_PING_VISIBLE_MS = 4_000;
const IDLE_PING_HIDDEN_MS = 45_000;

// The client also abandons a server that responds to PINGs but leaves a request pending for this long.
const REQUEST_PATIENCE_MS = 10_000;

const LATE_MS = 800;

const CONNECTING = 0;
const OPEN = 1;

// A WebSocket to one server. It detects a dead server with timeouts, because `readyState` stays OPEN for minutes after
// the peer has vanished.
export class Connection {
  #env;
  #socket;
  #listener = null;
  #early = [];
  #unsent = [];
  #unanswered = new Map();
  #lastId = 0;
  #heardTick;
  #pingedAt;
  #ping = null;
  #isSilent = false;
  #isClosed = false;
  #roundTrips;
  #timer;
  #timerDue;

  // `roundTrip` is an initial estimate of the round-trip time, in ms.
  constructor(env, address, roundTrip) {
    this.#env = env;
    this.#roundTrips = [roundTrip, roundTrip];
    this.address = address;
    this.server = null;
    this.isSolo = false;
    this.heardAt = env.now();
    this.index = null;
    this.#heardTick = this.#pingedAt = env.monotonic();
    this.#socket = new env.WebSocket(address.replace(/^http/, 'ws') + '/ws');
    this.wasOpen = false;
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
    this.#early.splice(0).forEach(([method, ...values]) => listener[method](...values));
    this.#watch();
  }

  get isClosed() {
    return this.#isClosed;
  }

  get unanswered() {
    return this.#unanswered.size;
  }

  // Sends a request. `callback` receives {payload}, {error}, or null if the connection closes first.
  ask(type, payload, header, answered) {
    if (this.#isClosed) return answered(null);
    const id = ++this.#lastId;
    this.#unanswered.set(id, { answered, sentAt: this.#env.monotonic() });
    const line = JSON.stringify({ type, id, ...header, payload });
    if (this.#socket.readyState === CONNECTING) this.#unsent.push(line);
    else if (this.#socket.readyState === OPEN) this.#socket.send(line);
    this.#watch();
  }

  // Sends a request. Resolves with {payload}, {error}, or null if there is no response within `timeoutMs`.
  call(type, payload, header, patience) {
    return new Promise(resolve => {
      const timer = this.#env.setTimeout(() => resolve(null), patience);
      this.ask(type, payload, header, answer => {
        this.#env.clearTimeout(timer);
        resolve(answer);
      });
    });
  }

  // Sends a PING with a short timeout to check that the connection is still alive.
  check() {
    if (!this.#isClosed) this.#sendPing(this.#patience(CHECK_PATIENCE_MS));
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
    this.#heardTick = this.#env.monotonic();
    this.heardAt = this.#env.now();
    let frame;
    try {
      frame = JSON.parse(text);
    } catch {
      return this.#end();
    }
    if (this.#isSilent) {
      this.#isSilent = false;
      this.#tell('onRecovered');
    }
    if (frame.id != null) this.#onAnswer(frame);
    else if (frame.type === 'ERROR') this.#tell('onError', frame.payload);
    else if (frame.type !== 'OK') this.#tell('onEvent', frame.type, frame.payload);
    this.#watch();
  }

  #onAnswer(frame) {
    const request = this.#unanswered.get(frame.id);
    if (!request) return;
    this.#unanswered.delete(frame.id);
    const payload = frame.payload ?? {};
    if (frame.type === 'OK' && payload.index) this.index = payload.index;
    request.answered(frame.type === 'OK' ? { payload } : { error: payload });
  }

  #tell(method, ...values) {
    if (this.#listener) this.#listener[method](...values);
    else this.#early.push([method, ...values]);
  }

  #end() {
    this.#socket.close();
    this.#onClosed();
  }

  #onClosed() {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#env.clearTimeout(this.#timer);
    const requests = [...this.#unanswered.values()];
    this.#unanswered.clear();
    requests.forEach(request => request.answered(null));
    this.#tell('onClosed');
  }

  // ---- deadlines

  // Extends a timeout on a slow network. It uses the faster of the last two round trips, because a server pause delays
  // only one.
  #patience(ms) {
    return Math.min(PING_PATIENCE_MAX_MS, Math.max(ms, 4 * Math.min(...this.#roundTrips)));
  }

  #sendPing(patience, isSecond = false) {
    const ping = { sentAt: this.#env.monotonic(), patience, isSecond };
    this.#ping = ping;
    this.#pingedAt = ping.sentAt;
    this.ask('PING', undefined, undefined, answer => {
      if (answer) this.#roundTrips = [this.#roundTrips[1], this.#env.monotonic() - ping.sentAt];
      if (this.#ping === ping) this.#ping = null;
    });
  }

  // Returns the next liveness check and its time. Any incoming frame shows that the server is alive.
  #nextCheck() {
    if (this.#isSilent) return null;
    if (this.#ping) {
      return { at: Math.max(this.#ping.sentAt, this.#heardTick) + this.#ping.patience, act: () => this.#onSilence() };
    }
    const oldest = this.#unanswered.values().next().value;
    if (oldest && this.#env.monotonic() - oldest.sentAt >= REQUEST_PATIENCE_MS) {
      return { at: oldest.sentAt + REQUEST_PATIENCE_MS, act: () => this.#onStuck(oldest) };
    }
    const idle = this.#pingedAt + (this.#env.isVisible() ? IDLE_PING_VISIBLE_MS : IDLE_PING_HIDDEN_MS);
    const late = oldest ? Math.max(oldest.sentAt, this.#heardTick) + REPLY_PATIENCE_MS : Infinity;
    return { at: Math.min(idle, late), act: () => this.#sendPing(this.#patience(PING_PATIENCE_MS)) };
  }

  #watch() {
    this.#env.clearTimeout(this.#timer);
    const check = this.#isClosed || !this.#listener ? null : this.#nextCheck();
    if (!check) return;
    this.#timerDue = Math.max(check.at, this.#env.monotonic());
    this.#timer = this.#env.setTimeout(() => this.#onTimer(), this.#timerDue - this.#env.monotonic());
  }

  // A late timer means that the page was suspended, not that the server is silent, so the server gets a second PING. It
  // gets no third one, because all timers are late in hidden tabs.
  #onTimer() {
    const now = this.#env.monotonic();
    const check = this.#nextCheck();
    const isLate = now - this.#timerDue > LATE_MS;
    if (isLate && !this.#ping?.isSecond) this.#sendPing(this.#patience(PING_PATIENCE_MS), true);
    else if (check && check.at <= now) check.act();
    this.#watch();
  }

  #onSilence() {
    this.#isSilent = true;
    this.#tell('onSilent');
  }

  #onStuck(request) {
    request.sentAt = this.#env.monotonic();
    this.#tell('onStuck');
  }
}
