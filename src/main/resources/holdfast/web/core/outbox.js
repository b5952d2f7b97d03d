// Other tabs wait this long before taking over the outbox of a closed page. If that page was only reloaded, the delay
// lets it reclaim the outbox first.
const TAKEOVER_DELAY_MS = 2_000;

// Persists unacknowledged writes, so that reloading or closing a tab loses none.
//
// Each page has its own outbox and holds a lock for as long as it lives. A page that acquires the lock of another
// outbox knows that its owner is gone, and takes over the writes. If two pages still send the same write, the
// request_id makes the duplicate harmless.
export class Outbox {
  #env;
  #storage;
  #tabStorage;
  #onTakenOver;
  #owner;
  #account = null;
  #records = [];
  #claimed = new Set();
  #release = null;

  // Each unacknowledged write is stored as a record with key, requestId, since, type, payload, time and error.
  // `onTakenOver(records)` is called with the records that this outbox takes over from closed pages.
  constructor(env, storage, tabStorage, onTakenOver) {
    this.#env = env;
    this.#storage = storage;
    this.#tabStorage = tabStorage;
    this.#onTakenOver = onTakenOver;
    this.#owner = env.randomId();
    this.#lock();
  }

  get records() {
    return this.#records;
  }

  // Loads the account's unsent writes. They come from this page's own outbox, from the page that this tab showed before
  // a reload, and from closed tabs.
  open(account) {
    this.#account = account;
    this.#records = this.#storage.get(this.#nameFor(this.#owner)) ?? [];
    if (this.#records.length) this.#onTakenOver(this.#records);
    const before = this.#tabStorage.get('ended');
    this.#tabStorage.remove('ended');
    if (before) this.#takeOver(before);
    // Without the Web Locks API, there is no way to tell whether another page is still open, so take over all outboxes.
    // That is safe, because the servers ignore duplicate writes.
    if (this.#env.locks) this.claimOthers();
    else this.#others().forEach(owner => this.#takeOver(owner));
  }

  // Leaves the records in storage for the next time that this account signs in.
  close() {
    this.#claimed.clear();
    this.#account = null;
    this.#records = [];
  }

  // Releases the lock when the user navigates away. The back/forward cache could otherwise keep the page and its lock
  // alive.
  leave() {
    this.#tabStorage.set('ended', this.#owner);
    this.#release?.();
    this.#release = null;
  }

  comeBack() {
    if (this.#release) return;
    this.#tabStorage.remove('ended');
    this.#lock();
  }

  // Appends a record. Times never decrease, so the order survives if the clock is set back.
  add(record) {
    const time = Math.max(record.time, this.#records.at(-1)?.time ?? 0);
    this.#records = [...this.#records, { ...record, time }];
    this.#save();
    return this.#records.at(-1);
  }

  change(key, changes) {
    this.#records = this.#records.map(record => (record.key === key ? { ...record, ...changes } : record));
    this.#save();
  }

  remove(key) {
    this.#records = this.#records.filter(record => record.key !== key);
    this.#save();
  }

  // Requests the lock of every other non-empty outbox, without blocking. A lock is granted when the page that owns the
  // outbox closes, and this page then takes the outbox over.
  claimOthers() {
    const { locks } = this.#env;
    if (!this.#account || !locks) return;
    for (const owner of this.#others()) {
      if (this.#claimed.has(owner)) continue;
      this.#claimed.add(owner);
      const takeOver = () => locks.request(lockOf(owner), () => this.#takeOver(owner));
      locks.request(lockOf(owner), () => void this.#env.setTimeout(takeOver, TAKEOVER_DELAY_MS));
    }
  }

  #others() {
    return this.#storage
      .names('outbox.')
      .map(name => ({ name, owner: name.split('.')[1] }))
      .filter(({ name, owner }) => name === this.#nameFor(owner) && owner !== this.#owner)
      .map(({ owner }) => owner);
  }

  #takeOver(owner) {
    this.#claimed.delete(owner);
    if (!this.#account) return;
    const known = new Set(this.#records.map(record => record.key));
    const records = (this.#storage.get(this.#nameFor(owner)) ?? []).filter(record => !known.has(record.key));
    this.#records = [...records, ...this.#records].sort((a, b) => a.time - b.time);
    this.#save();
    this.#storage.remove(this.#nameFor(owner));
    if (records.length) this.#onTakenOver(records);
  }

  #lock() {
    const released = new Promise(resolve => (this.#release = resolve));
    this.#env.locks?.request(lockOf(this.#owner), () => released);
  }

  #nameFor(owner) {
    return `outbox.${owner}.${this.#account}`;
  }

  #save() {
    this.#storage.set(this.#nameFor(this.#owner), this.#records.length ? this.#records : null);
  }
}

function lockOf(owner) {
  return `holdfast.outbox.${owner}`;
}
