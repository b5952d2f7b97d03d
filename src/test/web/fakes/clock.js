// A virtual clock that advances only when a test tells it to.
export class Clock {
  #timers = new Map();
  #lastId = 0;
  time = 0;

  // The wall clock, which tests can set independently.
  wall = Date.UTC(2026, 0, 1);

  setTimeout = (callback, ms) => {
    const id = ++this.#lastId;
    this.#timers.set(id, { callback, at: this.time + Math.max(0, ms) });
    return id;
  };

  clearTimeout = id => void this.#timers.delete(id);

  async advance(ms) {
    const end = this.time + ms;
    await settle();
    for (let next = this.#next(end); next; next = this.#next(end)) {
      const [id, { callback, at }] = next;
      this.#timers.delete(id);
      this.#moveTo(Math.max(this.time, at));
      callback();
      await settle();
    }
    this.#moveTo(end);
  }

  // Simulates device sleep: no timer fires, and afterwards all overdue timers fire at once.
  sleep(ms) {
    this.#moveTo(this.time + ms);
  }

  // Waits until `condition` holds. Fails if that takes longer than `ms`.
  async until(condition, what, ms = 10_000) {
    const begin = this.time;
    while (!condition()) {
      if (this.time - begin >= ms) throw new Error(`not within ${ms} ms: ${what}`);
      await this.advance(5);
    }
    return this.time - begin;
  }

  #next(end) {
    let next = null;
    for (const timer of this.#timers) {
      if (timer[1].at <= end && (!next || timer[1].at < next[1].at)) next = timer;
    }
    return next;
  }

  #moveTo(time) {
    this.wall += time - this.time;
    this.time = time;
  }
}

// Runs all pending promise callbacks.
export function settle() {
  return new Promise(resolve => setImmediate(resolve));
}
