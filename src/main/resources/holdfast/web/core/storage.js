const PREFIX = 'holdfast.';

// Stores JSON values in localStorage or sessionStorage. If the storage is blocked or full, values are kept in memory
// until the page closes. All access to these storage areas must go through this class.
export class Storage {
  #area = null;
  #memory = new Map();

  constructor(open) {
    try {
      this.#area = open();
    } catch {
      // Blocked by the browser's settings.
    }
  }

  get(name) {
    if (this.#memory.has(name)) return this.#memory.get(name);
    try {
      return JSON.parse(this.#area?.getItem(PREFIX + name) ?? 'null');
    } catch {
      return null;
    }
  }

  set(name, value) {
    if (value === null) return this.remove(name);
    try {
      if (!this.#area) throw new Error('browser storage is not available');
      this.#area.setItem(PREFIX + name, JSON.stringify(value));
      this.#memory.delete(name);
    } catch {
      this.#memory.set(name, value);
    }
  }

  remove(name) {
    this.#memory.delete(name);
    try {
      this.#area?.removeItem(PREFIX + name);
    } catch {
      // Storage is blocked.
    }
  }

  names(prefix) {
    const names = new Set([...this.#memory.keys()].filter(name => name.startsWith(prefix)));
    try {
      for (let i = 0; i < (this.#area?.length ?? 0); i++) {
        const key = this.#area.key(i);
        if (key.startsWith(PREFIX + prefix)) names.add(key.slice(PREFIX.length));
      }
    } catch {
      // Storage is blocked.
    }
    return [...names];
  }

  // Converts the key of a `storage` event to a value's name by removing PREFIX. Returns null if the key does not belong
  // to Holdfast.
  static nameOf(key) {
    return key?.startsWith(PREFIX) ? key.slice(PREFIX.length) : null;
  }
}

// Holds per-device settings, such as the theme.
export const deviceStorage = new Storage(() => localStorage);
