// Named timers for deferred actions. Errors from an action are ignored, because anything important is requested again
// later.
export class Timers {
  #env;
  #running = new Map();

  constructor(env) {
    this.#env = env;
  }

  // Runs the action after `ms`, unless a timer with this name is already pending.
  once(name, ms, action) {
    if (!this.#running.has(name)) this.#start(name, ms, action);
  }

  // Runs the action after `ms`, replacing any pending timer with this name.
  debounce(name, ms, action) {
    this.#env.clearTimeout(this.#running.get(name));
    this.#start(name, ms, action);
  }

  clear() {
    this.#running.forEach(timer => this.#env.clearTimeout(timer));
    this.#running.clear();
  }

  async #run(action) {
    try {
      await action();
    } catch {
      // Ignored; see the class comment.
    }
  }

  #start(name, ms, action) {
    const run = () => {
      this.#running.delete(name);
      this.#run(action);
    };
    this.#running.set(name, this.#env.setTimeout(run, ms));
  }
}
