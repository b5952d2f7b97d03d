// Maximum number of requests in flight. A server stops reading from a connection that has 1,024 requests in flight. The
// client stays below that number, so that the server can still read its PINGs.
const IN_FLIGHT_MAX = 500;

const BACKOFF_MIN_MS = 50;
const BACKOFF_MAX_MS = 2_000;

// The client switches to another server after this many consecutive failures.
const FAILURES_MAX = 6;

const SWITCH_SERVER_CODES = new Set(['NO_PRIMARY', 'BEHIND', 'DISK_FULL', 'SHUTTING_DOWN']);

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
  rejection = null;

  #env;
  #listener;
  #queue = [];
  #connection = null;
  // The connection of `readAhead`, until one is in use.
  #candidate = null;
  #isPaused = false;
  #areWritesPaused = false;
  #retryTimer;
  #failures = 0;

  // The latest log `index` that a server has reported. Each write carries this index in its `since` field, so that a
  // server can tell when a retry is too old to be deduplicated.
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
  // - currentPayload(), which replaces `payload` and is called for each attempt.
  // - onFirstAttempt(since), called before a write is first sent.
  // - time, which orders writes taken over from another page ahead of newer ones.
  // - isQuery: the request only reads the account's state, so `readAhead` may send it.
  // - read: 'linearizable' for a read that must see every acknowledged write.
  // - timeoutMs, after which the request fails.
  // - backoffMaxMs: the request fails instead of waiting longer than this for a retry.
  add(request) {
    return new Promise((resolve, reject) => {
      Object.assign(request, { resolve, reject, state: 'waiting', attempts: 0 });
      if (request.timeoutMs) {
        request.timer = this.#env.setTimeout(() => this.#onExpired(request), request.timeoutMs);
      }
      const place = this.#queue.findIndex(each => each.attempts === 0 && each.time > request.time);
      this.#queue.splice(place < 0 ? this.#queue.length : place, 0, request);
      this.sendDue();
    });
  }

  get hasWrites() {
    return this.#queue.some(request => request.requestId);
  }

  // Fails a write with WITHDRAWN, and never sends it again. A server that has received it may still apply it. The client
  // leaves that server, for the reason given at `#onExpired`.
  withdraw(requestId) {
    const request = this.#queue.find(each => each.requestId === requestId);
    if (!request) return;
    this.#settle(request, () => request.reject(new RequestError({ code: 'WITHDRAWN', message: '' })));
    if (request.sentOn === this.#connection) this.#listener.onLeave();
  }

  // Fails all pending requests, for example on sign-out.
  clear(error) {
    for (const request of this.#queue.splice(0)) {
      this.#env.clearTimeout(request.timer);
      request.reject(new RequestError(error));
    }
    this.#cancelWriteRetry();
  }

  // Resends all pending requests on a new connection. If `connection` is null, they wait for the next connection.
  use(connection) {
    this.#index = this.index;
    this.#connection = connection;
    this.#candidate = null;
    this.#isPaused = false;
    this.#cancelWriteRetry();
    this.#failures = 0;
    this.#queue.forEach(request => {
      if (!connection || request.sentOn !== connection) request.state = 'waiting';
    });
    this.sendDue();
  }

  // Sends queries right behind a connection's LOGIN, which saves a round trip. A server runs them after the LOGIN. If
  // that fails, they are sent again on the connection that `use` gets.
  readAhead(connection) {
    this.#candidate = connection;
    this.sendDue();
  }

  // Stops sending on the current connection, which is about to be replaced.
  pause() {
    this.#isPaused = true;
  }

  // Sends the requests that need not wait. A silent connection gets none: its socket would deliver them when the
  // network returns, even those that the user has discarded meanwhile.
  sendDue() {
    const connection = this.#connection ?? this.#candidate;
    const isDue = request =>
      this.#connection
        ? request.state === 'waiting' && !(request.requestId && this.#areWritesPaused)
        : request.isQuery && request.sentOn !== connection;
    for (const request of [...this.#queue]) {
      if (!connection || connection.isSilent || this.#isPaused || connection.inFlight >= IN_FLIGHT_MAX) return;
      if (isDue(request)) this.#attempt(request, connection);
    }
  }

  #attempt(request, connection) {
    request.sentOn = connection;
    const attempt = ++request.attempts;
    request.state = 'sent';
    let header;
    if (request.read) header = { read: request.read };
    if (request.requestId) {
      request.since ??= connection.index;
      if (attempt === 1) request.onFirstAttempt?.(request.since);
      header = { request_id: request.requestId, since: request.since ?? undefined };
    }
    connection.send(request.type, request.currentPayload?.() ?? request.payload, header, response => {
      if (!response || !this.#queue.includes(request)) return;
      // An error before the connection is in use may only mean that its LOGIN has failed.
      if (response.error && connection === this.#candidate) return void (request.state = 'waiting');
      if (response.payload) {
        if (request.requestId) this.#onWritten(response.payload.index);
        this.#settle(request, () => request.resolve(response.payload));
      } else if (response.error.code === 'NOT_LOGGED_IN' && this.#listener.onNotLoggedIn(response.error)) {
        request.state = 'held';
      } else if (!response.error.retry) {
        this.#settle(request, () => request.reject(new RequestError(response.error)));
      } else if (attempt === request.attempts) {
        this.#onFailure(request, response.error);
      }
    });
  }

  #onWritten(index) {
    this.#failures = 0;
    if (index) this.#listener.onWritten(index);
  }

  #settle(request, complete) {
    this.#remove(request);
    complete();
    this.sendDue();
  }

  #remove(request) {
    this.#env.clearTimeout(request.timer);
    this.#queue.splice(this.#queue.indexOf(request), 1);
  }

  // ---- retryable failures

  #onFailure(request, error) {
    const wait = Math.max(error.retry_after_ms ?? 0, Math.min(BACKOFF_MAX_MS, BACKOFF_MIN_MS * 2 ** this.#failures));
    if (wait > request.backoffMaxMs) {
      return this.#settle(request, () => request.reject(new RequestError(error)));
    }
    request.state = 'failed';
    if (!request.requestId) {
      this.#env.setTimeout(() => this.#retry(request), wait);
    } else if (!this.#areWritesPaused) {
      this.#failures++;
      this.#areWritesPaused = true;
      this.#retryTimer = this.#env.setTimeout(() => this.#retryWrites(), wait);
    }
    if (SWITCH_SERVER_CODES.has(error.code)) this.#listener.onLeave();
    else if (this.#failures >= FAILURES_MAX && error.code !== 'RATE_LIMITED') this.#listener.onLeave();
  }

  #retry(request) {
    if (request.state === 'failed') request.state = 'waiting';
    this.sendDue();
  }

  #retryWrites() {
    this.#areWritesPaused = false;
    this.#queue.filter(request => request.requestId).forEach(request => (request.state = 'waiting'));
    this.sendDue();
  }

  #cancelWriteRetry() {
    this.#env.clearTimeout(this.#retryTimer);
    this.#areWritesPaused = false;
  }

  // Fails a request that has timed out. If it is a write that was already sent, the client also reconnects. The reason
  // is that a server rejects all later writes on a connection until a failed write is retried, and this write will
  // never be retried.
  #onExpired(request) {
    const wasSent = request.attempts > 0;
    this.#remove(request);
    request.reject(
      new RequestError(
        wasSent
          ? { code: 'TIMEOUT', message: 'No server responded in time.', retry: true }
          : { code: 'OFFLINE', message: this.rejection ?? '', retry: true },
      ),
    );
    if (wasSent && request.requestId) this.#listener.onLeave();
  }
}
