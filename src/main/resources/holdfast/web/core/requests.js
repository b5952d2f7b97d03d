// Servers read on up to 1,024; PINGs must still get through.
const IN_FLIGHT_MAX = 500;

const BACKOFF_MIN_MS = 50;
const BACKOFF_MAX_MS = 2_000;

// So many failures in a row, and another server is tried.
const FAILURES_MAX = 6;

const ELSEWHERE = new Set(['NO_PRIMARY', 'BEHIND', 'DISK_FULL', 'SHUTTING_DOWN']);

export class RequestError extends Error {
  constructor({ code, message, retry = false, retry_after_ms: retryAfter = 0 }) {
    super(message);
    this.code = code;
    this.retry = retry;
    this.retryAfter = retryAfter;
  }
}

// The unanswered requests, in the order they were made, over any number of connections.
//
// After a write has failed, a server refuses the later ones of that connection until the failed one comes again (Order in
// PROTOCOL.md). So a failure stops all writes for a moment; then all unanswered ones are sent again, the oldest first.
export class Requests {
  // Why no server takes a connection, if that is known: a sentence.
  refusal = null;

  #env;
  #listener;
  #queue = [];
  #connection = null;
  #isPaused = false;
  #areWritesPaused = false;
  #repairTimer;
  #failures = 0;

  // The newest `index` that a server has told. A write carries the one known before its first attempt.
  #index = null;

  // The listener has onWritten(index); onLeave(), for when another server should be looked for; and onNotLoggedIn(error),
  // which returns whether the request should wait for the next connection.
  constructor(env, listener) {
    this.#env = env;
    this.#listener = listener;
  }

  get index() {
    return this.#connection?.index ?? this.#index;
  }

  // A request has type and payload; for writes also requestId and since (an `index` known before the first attempt, or
  // null), and optionally onFirstAttempt(since), called before it leaves. `time` puts what another page
  // has left before what was written here since. `patience` is the time
  // in ms after which the request fails; `pauseMax` the longest pause before a repeat. Both are optional.
  // Resolves with the payload of the answer.
  add(request) {
    return new Promise((resolve, reject) => {
      Object.assign(request, { resolve, reject, state: 'waiting', attempts: 0, unclear: 0 });
      if (request.patience) {
        request.timer = this.#env.setTimeout(() => this.#onExpired(request), request.patience);
      }
      const place = this.#queue.findIndex(each => each.attempts === 0 && each.time > request.time);
      this.#queue.splice(place < 0 ? this.#queue.length : place, 0, request);
      this.#send();
    });
  }

  get hasWrites() {
    return this.#queue.some(request => request.requestId);
  }

  // Fails a write with WITHDRAWN as soon as no server can have done it. If one has, it succeeds.
  withdraw(requestId) {
    const request = this.#queue.find(each => each.requestId === requestId);
    if (!request) return;
    request.isWithdrawn = true;
    this.#endWithdrawn(request);
  }

  #endWithdrawn(request) {
    const isOver = request.isWithdrawn && request.unclear === 0;
    if (isOver) this.#settle(request, () => request.reject(new RequestError({ code: 'WITHDRAWN', message: '' })));
    return isOver;
  }

  // Fails everything, as at the end of a login.
  clear(error) {
    for (const request of this.#queue.splice(0)) {
      this.#env.clearTimeout(request.timer);
      request.reject(new RequestError(error));
    }
    this.#endRepair();
  }

  // Sends everything that is unanswered on a new connection; with null, nothing until there is one.
  use(connection) {
    this.#index = this.index;
    this.#connection = connection;
    this.#isPaused = false;
    this.#endRepair();
    this.#failures = 0;
    this.#queue.forEach(request => (request.state = 'waiting'));
    this.#send();
  }

  // Asks nothing more on this connection, which is about to be replaced.
  pause() {
    this.#isPaused = true;
  }

  resume() {
    this.#isPaused = false;
    this.#send();
  }

  #send() {
    for (const request of [...this.#queue]) {
      if (!this.#connection || this.#isPaused || this.#connection.unanswered >= IN_FLIGHT_MAX) return;
      if (request.state === 'waiting' && !(request.requestId && this.#areWritesPaused)) this.#attempt(request);
    }
  }

  #attempt(request) {
    const connection = this.#connection;
    const attempt = ++request.attempts;
    request.unclear++; // Attempts that a server may have done.
    request.state = 'sent';
    let header;
    if (request.requestId) {
      request.since ??= connection.index;
      if (attempt === 1) request.onFirstAttempt?.(request.since);
      header = { request_id: request.requestId, since: request.since ?? undefined };
    }
    connection.ask(request.type, request.payload, header, answer => {
      if (!answer || !this.#queue.includes(request)) return;
      if (answer.error?.code === 'NO_PRIMARY') request.unclear--;
      if (answer.payload) {
        if (request.requestId) this.#onWritten(answer.payload.index);
        this.#settle(request, () => request.resolve(answer.payload));
      } else if (answer.error.code === 'NOT_LOGGED_IN' && this.#listener.onNotLoggedIn(answer.error)) {
        request.state = 'held';
      } else if (!answer.error.retry) {
        this.#settle(request, () => request.reject(new RequestError(answer.error)));
      } else if (this.#endWithdrawn(request)) {
        this.#listener.onLeave();
      } else if (attempt === request.attempts) {
        this.#onFailure(request, answer.error);
      }
    });
  }

  #onWritten(index) {
    this.#failures = 0;
    if (index) this.#listener.onWritten(index);
  }

  #settle(request, tell) {
    this.#remove(request);
    tell();
    this.#send();
  }

  #remove(request) {
    this.#env.clearTimeout(request.timer);
    this.#queue.splice(this.#queue.indexOf(request), 1);
  }

  // ---- failures after which the same request may succeed

  #onFailure(request, error) {
    const wait = Math.max(error.retry_after_ms ?? 0, Math.min(BACKOFF_MAX_MS, BACKOFF_MIN_MS * 2 ** this.#failures));
    if (wait > request.pauseMax) {
      return this.#settle(request, () => request.reject(new RequestError(error)));
    }
    request.state = 'failed';
    if (!request.requestId) {
      this.#env.setTimeout(() => this.#repeat(request), wait);
    } else if (!this.#areWritesPaused) {
      this.#failures++;
      this.#areWritesPaused = true;
      this.#repairTimer = this.#env.setTimeout(() => this.#repeatWrites(), wait);
    }
    if (ELSEWHERE.has(error.code)) this.#listener.onLeave();
    else if (this.#failures >= FAILURES_MAX && error.code !== 'RATE_LIMITED') this.#listener.onLeave();
  }

  #repeat(request) {
    if (request.state === 'failed') request.state = 'waiting';
    this.#send();
  }

  #repeatWrites() {
    this.#areWritesPaused = false;
    this.#queue.filter(request => request.requestId).forEach(request => (request.state = 'waiting'));
    this.#send();
  }

  #endRepair() {
    this.#env.clearTimeout(this.#repairTimer);
    this.#areWritesPaused = false;
  }

  // Without the request that has expired, the server would refuse the later ones: another connection forgets it.
  #onExpired(request) {
    const wasSent = request.attempts > 0;
    this.#remove(request);
    request.reject(
      new RequestError(
        wasSent
          ? { code: 'TIMEOUT', message: 'No server has answered in time.', retry: true }
          : { code: 'OFFLINE', message: this.refusal ?? '', retry: true },
      ),
    );
    if (wasSent && request.requestId) this.#listener.onLeave();
  }
}
