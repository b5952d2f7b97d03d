/** @import { Attachments } from './attachments.js' */
/** @import { Environment } from './environment.js' */
/** @import { Storage } from './storage.js' */
/** @import { Store } from './store.js' */
/** @import { Unsent } from './unsent.js' */
import { legacyOwners, takeLegacyDrafts, takeLegacyOutbox } from './legacy-unsent.js';
import { Pages } from './pages.js';
import { isDraft } from './unsent.js';

export const UNSENT_PREFIX = 'unsent.';

/** The types of the records that the UI shows. */
const SHOWN = ['SEND', 'EDIT', 'DELETE', 'REACT', 'SETTING'];

/** @type {(a: Unsent, b: Unsent) => number} */
const byTime = (a, b) => a.time - b.time;

/** @type {(record: Partial<Unsent>) => string} */
const contentOf = ({ to, root, payload, attachments }) => JSON.stringify([to, root, payload, attachments]);

// Stores the records, each under its own key, and publishes them in `state.unsent`. All tabs share the drafts. A
// submitted record belongs to one page, and another page adopts it when that one has closed. If two pages still send
// the same record, its request id makes the duplicate harmless.
export class UnsentRecords {
  #env;
  #storage;
  #store;
  #attachments;
  #listener;
  #pages;

  /** @type {string | null} */
  #account = null;

  /** @type {Map<string, Unsent>} The account's drafts, and the records that this page has submitted or adopted. */
  #records = new Map();

  /**
   * @param {Environment} env
   * @param {Storage} storage
   * @param {Store} store
   * @param {Attachments} attachments
   * @param {{ onAdopted: (record: Unsent) => void, onChanged: (before?: Unsent, after?: Unsent) => void }} listener
   */
  constructor(env, storage, store, attachments, listener) {
    this.#env = env;
    this.#storage = storage;
    this.#store = store;
    this.#attachments = attachments;
    this.#listener = listener;
    this.#pages = new Pages(env, owner => this.#adopt(owner));
    env.onWake(() => this.refresh());
  }

  /** @param {string} account */
  open(account) {
    this.#account = account;
    this.#importDrafts(account);
    const all = [...this.#stored().map(each => each.owner), ...legacyOwners(this.#storage, account)];
    // Without locks, a closed page cannot be told from an open one.
    const closed = [this.#pages.id, this.#pages.takePredecessor(), ...(this.#env.locks ? [] : all)];
    new Set(closed).forEach(owner => this.#adopt(owner));
    this.refresh();
  }

  // Leaves the records in storage for the account's next sign-in.
  close() {
    this.#account = null;
    this.#records.clear();
  }

  // Reads what other tabs have stored.
  refresh() {
    if (!this.#account) return;
    new Set([...this.#records.keys(), ...this.#stored().map(each => each.key)]).forEach(key => this.get(key));
    legacyOwners(this.#storage, this.#account).forEach(owner => this.#pages.watch(owner));
  }

  /**
   * Returns a draft or a record of this page. Reads the storage, because another tab's event can be late.
   *
   * @param {string | undefined} key
   */
  get(key) {
    if (!key || !this.#account) return undefined;
    /** @type {Unsent | null} */
    const stored = this.#storage.get(UNSENT_PREFIX + key);
    const known = this.#records.get(key);
    let record = stored?.account === this.#account ? stored : undefined;
    if (record && !isDraft(record) && (!known || isDraft(known))) {
      this.#pages.watch(record.owner);
      record = undefined;
    }
    if (JSON.stringify(record) !== JSON.stringify(known)) this.#publish(key, record);
    return this.#records.get(key);
  }

  /**
   * Returns a new draft, which is not stored yet.
   *
   * @param {Partial<Unsent>} fields
   * @returns {Unsent}
   */
  create(fields) {
    const origin = { key: this.#env.randomId(), account: this.#account ?? '', owner: this.#pages.id, time: 0 };
    const content = { type: 'SEND', to: '', root: null, payload: {}, attachments: [] };
    return { ...origin, ...content, stage: 'draft', error: null, ...fields };
  }

  /**
   * Stores a record as this page's newest.
   *
   * @param {Unsent} record
   */
  append(record) {
    const time = [...this.#records.values()].reduce((max, each) => Math.max(max, each.time + 1), this.#env.now());
    return this.#save({ ...record, owner: this.#pages.id, time });
  }

  /**
   * Changes the draft `key`, or begins a new one if that was sent or discarded. Returns the draft's key.
   *
   * @param {string | undefined} key
   * @param {Partial<Unsent>} changes The fields of `payload` are merged.
   */
  compose(key, changes) {
    const known = this.get(key);
    const before = known && isDraft(known) ? known : this.create({});
    const draft = { ...before, ...changes, payload: { ...before.payload, ...changes.payload } };
    if (draft.attachments.length > 0 || Object.values(draft.payload).some(Boolean)) this.append(draft);
    else this.remove(draft.key);
    return draft.key;
  }

  /**
   * @param {string} key
   * @param {Partial<Unsent>} changes
   */
  change(key, changes) {
    const record = this.get(key);
    return record && this.#save({ ...record, ...changes });
  }

  /** @param {string} key */
  remove(key) {
    const record = this.get(key);
    if (!record) return;
    this.#storage.remove(UNSENT_PREFIX + key);
    this.#attachments.release(record);
    this.#publish(key, undefined);
  }

  discardDrafts() {
    if (this.#account) this.#importDrafts(this.#account);
    for (const record of this.#stored()) if (isDraft(record)) this.remove(record.key);
  }

  /**
   * Moves the records of a conversation to its new name.
   *
   * @param {string} from
   * @param {string} to
   */
  rename(from, to) {
    for (const record of this.#stored().filter(each => each.to === from)) {
      this.#storage.set(UNSENT_PREFIX + record.key, { ...record, to });
      this.get(record.key);
    }
  }

  /**
   * Moves the records that were written under a former name to the account, which is now named `to`.
   *
   * @param {string} from
   * @param {string} to
   */
  renameAccount(from, to) {
    const isSignedInAsOld = this.#account === from;
    for (const record of this.#all().filter(each => each.account === from))
      this.#storage.set(UNSENT_PREFIX + record.key, { ...record, account: to });
    this.#account = to;
    if (isSignedInAsOld) this.refresh();
    else this.open(to);
  }

  /** Returns the other names under which records are stored. */
  otherAccounts() {
    return [...new Set(this.#all().map(each => each.account))].filter(account => account !== this.#account);
  }

  /** @returns {Unsent[]} */
  #all() {
    return this.#storage.names(UNSENT_PREFIX).flatMap(name => this.#storage.get(name) ?? []);
  }

  /** @returns {Unsent[]} */
  #stored() {
    return this.#all()
      .filter(record => record.account === this.#account)
      .sort(byTime);
  }

  /** @param {string} account */
  #importDrafts(account) {
    takeLegacyDrafts(this.#storage, account, draft => {
      // An open tab of the old release stores its draft again when it closes.
      if (!this.#stored().some(each => contentOf(each) === contentOf(draft))) this.append(this.create(draft));
    });
  }

  /** @param {string} owner a page that has closed, or this one */
  #adopt(owner) {
    if (!this.#account) return;
    takeLegacyOutbox(this.#storage, owner, this.#account, fields => {
      const record = this.create({ ...fields, owner });
      this.#storage.set(UNSENT_PREFIX + record.key, record);
    });
    for (const record of this.#stored().filter(each => each.owner === owner)) {
      // A message box opens with the newest draft, which after a reload must be this tab's.
      if (isDraft(record)) this.append(record);
      else if (this.#records.get(record.key)?.requestId !== record.requestId)
        this.#listener.onAdopted(this.#save({ ...record, owner: this.#pages.id }));
    }
  }

  /** @param {Unsent} record */
  #save(record) {
    const before = this.#records.get(record.key);
    this.#storage.set(UNSENT_PREFIX + record.key, record);
    if (before) this.#attachments.release(before, record);
    this.#publish(record.key, record);
    return record;
  }

  /**
   * @param {string} key
   * @param {Unsent | undefined} record
   */
  #publish(key, record) {
    const before = this.#records.get(key);
    if (record) this.#records.set(key, record);
    else this.#records.delete(key);
    for (const { to, type } of [before, record].filter(each => each !== undefined)) {
      if (!SHOWN.includes(type)) continue;
      const { [to]: _, ...unsent } = this.#store.state.unsent;
      const records = [...this.#records.values()].filter(each => each.to === to && SHOWN.includes(each.type));
      this.#store.change({ unsent: records.length > 0 ? { ...unsent, [to]: records.sort(byTime) } : unsent });
    }
    this.#listener.onChanged(before, record);
  }
}
