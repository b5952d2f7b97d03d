/** @import { Environment } from './environment.js' */
/** @import { Storage } from './storage.js' */
/** @import { Store } from './store.js' */
import { changeConversation } from './state.js';

const prefixOf = account => `draft.${account}/`;

// Ends the name under which a draft's files are listed. Their content is in the blob store.
const FILES = ' files';

// Stores the unsent draft of each conversation and thread. Drafts are per account and shared by all tabs.
export class Drafts {
  #env;
  #storage;
  #store;
  /** @type {WeakMap<File, string>} */
  #ids = new WeakMap();

  /**
   * @param {Environment} env
   * @param {Storage} storage
   * @param {Store} store
   */
  constructor(env, storage, store) {
    this.#env = env;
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

  // Resolves to the draft's files as { name, file }. `file` is undefined if the browser has not kept the content.
  files(name) {
    const load = async ({ id, name: fileName }) => {
      const file = await this.#env.blobs?.get(id);
      if (file) this.#ids.set(file, id);
      return { name: fileName, file };
    };
    return Promise.all((this.#storage.get(this.#prefix + name + FILES) ?? []).map(load));
  }

  /** @param {File[]} files */
  setFiles(name, files) {
    this.#replaceFiles(this.#prefix + name + FILES, files);
  }

  #replaceFiles(key, files) {
    const unused = new Set(this.#storage.get(key)?.map(({ id }) => id));
    const listed = files.map(file => {
      if (!unused.delete(this.#ids.get(file))) {
        this.#ids.set(file, this.#env.randomId());
        this.#env.blobs?.put(this.#ids.get(file), file);
      }
      return { id: this.#ids.get(file), name: file.name };
    });
    unused.forEach(id => this.#env.blobs?.remove(id));
    this.#storage.set(key, listed.length > 0 ? listed : null);
  }

  clear(account) {
    for (const key of this.#storage.names(prefixOf(account))) {
      if (key.endsWith(FILES)) this.#replaceFiles(key, []);
      else this.#storage.remove(key);
    }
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
