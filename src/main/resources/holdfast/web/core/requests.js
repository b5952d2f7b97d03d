// A server stops reading at 1,024 requests in flight. This limit is lower, so that PINGs still get through.
const IN_FLIGHT_MAX = 500;

const BACKOFF_MIN_MS = 50;
const BACKOFF_MAX_MS = 2_000;

// The client switches to another server after this many consecutive failures.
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

// The queue of pending requests, in submission order. It outlives connections.
//
// After a write fails, the server rejects later writes on that connection until the failed one is retried (see Order in
// PROTOCOL.md). So a failure pauses all writes briefly, and then all pending writes are resent, oldest first.
export class Requests {
  // A sentence that explains why servers reject the connection, or null if no reason is known.
  refusal = null;

  #env;
  #listener;
  #queue = [];
  #connection = null;
  #isPaused = false;
  #areWritesPaused = false;
  #repairTimer;
  #failures = 0;

  // The latest `index` that a server has reported. A write carries the index known before its first attempt.
  #index = null;

  // The listener has onWritten(index); onLeave(), which should switch to another server; and onNotLoggedIn(error),
  // which returns whether the request should wait for the next connection.
  constructor(env, listener) {
    this.#env = env;
    this.#listener = listener;
  }

  get index() {
    return this.#connection?.index ?? this.#index;
  }

  // Queues a request and resolves with the payload of its response. A request has `type`, `payload`, and optionally:
  // - requestId and since, for writes. `since` is an `index` known before the first attempt, or null.
  // - onFirstAttempt(since), called before a write is first sent.
  // - time, which orders writes taken over from another page ahead of newer ones.
  // - timeoutMs, after which the request fails.
  // - backoffMaxMs: the request fails instead of waiting longer than this for a retry.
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

  // Cancels a write. It fails with WITHDRAWN once it is certain that no server has applied it. If a server has, it
  // succeeds.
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

  // Fails all pending requests, for example on sign-out.
  clear(error) {
    for (const request of this.#queue.splice(0)) {
      this.#env.clearTimeout(request.timer);
      request.reject(new RequestError(error));
    }
    this.#endRepair();
  }

  // Resends all pending requests on a new connection. With null, requests wait for the next connection.
  use(connection) {
    this.#index = this.index;
    this.#connection = connection;
    this.#isPaused = false;
    this.#endRepair();
    this.#failures = 0;
    this.#queue.forEach(request => (request.state = 'waiting'));
    this.#send();
  }

  // Stops sending on the current connection, which is about to be replaced.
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
    request.unclear++; // Attempts that a server may have applied.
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

  // ---- retryable failures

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

  // Fails a request that has timed out. An expired write forces a new connection, because the server would reject later
  // writes on this one.
  #onExpired(request) {
    const wasSent = request.attempts > 0;
    this.#remove(request);
    request.reject(
      new RequestError(
        wasSent
          ? { code: 'TIMEOUT', message: 'No server responded in time.', retry: true }
          : { code: 'OFFLINE', message: this.refusal ?? '', retry: true },
      ),
    );
    if (wasSent && request.requestId) this.#listener.onLeave();
  }
}
