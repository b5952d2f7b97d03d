/** @import { Store } from './store.js' */
import { own } from './messages.js';

// Maximum accounts per request, without and with avatars (PROTOCOL.md, Limits).
const NAMES_MAX = 200;
const AVATARS_MAX = 20;
// Delay that batches the accounts of one render into one request.
const BATCH_DELAY_MS = 20;
// Matches usernames. Webhooks and former guests do not match, and have no profile.
const ACCOUNT = /^[a-z0-9][a-z0-9_.-]{0,31}$/;

// Loads the real names and avatars of the accounts on screen, and learns which of them are deleted.
export class Profiles {
  #store;
  #env;
  #sync;
  #wanted = new Set();
  #due = new Set();
  // Serializes loads, so that an old response never overwrites a newer one.
  #loading = Promise.resolve();

  /** @param {Store} store */
  constructor(env, store, sync) {
    this.#store = store;
    this.#env = env;
    this.#sync = sync;
  }

  // Loads an account's profile and keeps it up to date.
  want(username) {
    if (ACCOUNT.test(username) && !this.#wanted.has(username)) {
      this.#wanted.add(username);
      this.refresh([username]);
    }
  }

  // Reloads the given profiles after a change, or all profiles after a reconnect.
  refresh(usernames = [...this.#wanted]) {
    const isScheduled = this.#due.size > 0;
    usernames.filter(name => this.#wanted.has(name)).forEach(name => this.#due.add(name));
    if (!isScheduled && this.#due.size > 0) this.#loading = this.#loading.then(() => this.#load()).catch(() => {});
  }

  clear() {
    this.#wanted.clear();
    this.#due.clear();
  }

  async #load() {
    // The responses to the reads in flight may put more accounts on the screen.
    await this.#sync.whenAnswered();
    await new Promise(resolve => this.#env.setTimeout(resolve, BATCH_DELAY_MS));
    const due = [...this.#due];
    this.#due.clear();
    await this.#request(due, NAMES_MAX, false);
    const { profiles } = this.#store.state;
    await this.#request(
      due.filter(name => own(profiles, name)?.avatarId && !profiles[name].avatar),
      AVATARS_MAX,
      true,
    );
  }

  async #request(names, max, faces) {
    for (let from = 0; from < names.length; from += max) {
      const usernames = names.slice(from, from + max);
      const response = await this.#sync.read('PROFILES', { usernames, faces });
      const profiles = { ...this.#store.state.profiles };
      const found = response.profiles.map(({ username, name, face_id: avatarId, face, kind }) => {
        const known = own(profiles, username);
        const kept = known?.avatarId === avatarId ? known?.avatar : undefined;
        return [
          username,
          { name, avatarId, avatar: face ? `data:image/jpeg;base64,${face}` : kept, ...(kind && { kind }) },
        ];
      });
      usernames.forEach(name => delete profiles[name]);
      Object.assign(profiles, Object.fromEntries(found));
      response.deleted?.forEach(name => (profiles[name] = { ...own(profiles, name), isDeleted: true }));
      this.#store.change({
        profiles,
        isAdministrator: response.administrator ?? this.#store.state.isAdministrator,
      });
    }
  }
}
