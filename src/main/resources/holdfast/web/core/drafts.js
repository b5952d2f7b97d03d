/** @import { Storage } from './storage.js' */
/** @import { Store } from './store.js' */
import { changeConversation } from './state.js';

const prefixOf = account => `draft.${account}/`;

// Stores the unsent draft of each conversation and thread. Drafts are per account and shared by all tabs.
export class Drafts {
  #storage;
  #store;

  /**
   * @param {Storage} storage
   * @param {Store} store
   */
  constructor(storage, store) {
    this.#storage = storage;
    this.#store = store;
  }

  get(name) {
    return this.#storage.get(this.#prefix + name) ?? '';
  }

  set(name, text) {
    this.#storage.set(this.#prefix + name, text || null);
    this.#show(name, text);
  }

  clear(account) {
    this.#storage.names(prefixOf(account)).forEach(name => this.#storage.remove(name));
  }

  // Handles another tab's change to the value stored under `name`.
  onStored(name) {
    if (!name.startsWith(this.#prefix)) return;
    const conversation = name.slice(this.#prefix.length);
    this.#show(conversation, this.get(conversation));
  }

  get #prefix() {
    return prefixOf(this.#store.state.me);
  }

  #show(name, draft) {
    this.#store.set(changeConversation(this.#store.state, name, each => ({ ...each, draft })));
  }
}
