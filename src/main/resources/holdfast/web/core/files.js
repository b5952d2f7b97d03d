import { RequestError } from './requests.js';

// Uploads are sent in chunks. The chunk size adapts to the bandwidth, so that a text message never waits long behind a
// chunk.
const CHUNK_BYTES_MIN = 4096;
const CHUNK_DELAY_MAX_MS = 200;

const LINKS_MAX = 50;
const LINK_CACHE_MS = 86_400_000; // One day. Download links stay valid for at least a week.

/**
 * A message attachment as the servers describe it. `file` and `preview` are ids. Only unsent files have `previewSize`.
 *
 * @typedef {{ file: string, name: string, type: string, size: number, preview?: string, previewSize?: number, width?:
 *     number, height?: number, removed?: boolean }} FileInfo
 */

/**
 * Returns the default text of a message that has only attachments.
 * @param {{ name: string }[]} files
 */
export const namesOf = files => files.map(({ name }) => name).join(', ');

/** @param {FileInfo[]} files */
const partsOf = files =>
  files.flatMap(({ file, size, preview, previewSize }) => [
    ...(preview ? [{ id: preview, size: previewSize }] : []),
    { id: file, size },
  ]);

// Uploads files, and requests download links.
export class Files {
  #env;
  #store;
  #requests;
  #attachments;
  #uploading = Promise.resolve();
  #links = new Map();
  #wanted = null;

  constructor(env, store, requests, attachments) {
    this.#env = env;
    this.#store = store;
    this.#requests = requests;
    this.#attachments = attachments;
  }

  // ---- uploads

  // Uploads the files of the message `key`, and resolves once a majority of the servers has them. Uploads for different
  // messages run one after another. `check` is called before each request, and cancels the upload by throwing.
  upload(key, files, check) {
    const parts = partsOf(files).map(part => ({ ...part, held: 0, copies: 0, needed: 1 }));
    this.#show(key, parts);
    const done = this.#uploading
      .then(async () => {
        // Upload all files before waiting for their replication, so that the servers replicate one file while the next
        // is being uploaded.
        for (const part of parts) await this.#send(key, parts, part, check, () => part.held === part.size);
        for (const part of parts) await this.#send(key, parts, part, check, () => part.copies >= part.needed);
      })
      .finally(() => this.#show(key, null));
    this.#uploading = done.catch(() => {});
    return done;
  }

  // Uploads one file. Each response gives the offset to continue from, so a failover needs no special handling.
  async #send(key, parts, part, check, isDone) {
    const { id: file, size } = part;
    const blob = await this.#attachments.get(file);
    let length = 2 * CHUNK_BYTES_MIN;
    let fastest = Infinity;
    while (!isDone()) {
      check();
      const at = part.held;
      const data = blob && at < size ? await base64(blob.slice(at, at + length)) : undefined;
      const begun = this.#env.monotonic();
      const {
        held,
        copies,
        needed,
        piece_max: max,
      } = await this.#requests.add({ type: 'UPLOAD', payload: { file, size, at, data } });
      if (!blob && held < size) throw new RequestError({ code: 'FILE_MISSING', message: '' });
      const took = this.#env.monotonic() - begun;
      fastest = Math.min(fastest, took);
      length = Math.max(
        CHUNK_BYTES_MIN,
        Math.min(max, Math.round(length * (took - fastest <= CHUNK_DELAY_MAX_MS ? 2 : 0.5))),
      );
      Object.assign(part, { held, copies, needed });
      this.#show(key, parts);
    }
  }

  #show(key, parts) {
    const { [key]: _, ...uploads } = this.#store.state.uploads;
    if (parts) {
      const sum = field => parts.reduce((total, part) => total + part[field], 0);
      const { copies, needed } = parts.find(part => part.copies < part.needed) ?? parts[0];
      uploads[key] = { held: sum('held'), size: sum('size'), copies, needed };
    }
    this.#store.change({ uploads });
  }

  // ---- links

  // Resolves with the path of a file, which is the same on all servers. Calls in the same tick share one request.
  path(id) {
    const known = this.#links.get(id);
    if (known && this.#env.now() - known.time < LINK_CACHE_MS) return known.path;
    if (!this.#wanted || this.#wanted.files.length === LINKS_MAX) this.#wanted = this.#newBatch();
    this.#wanted.files.push(id);
    const path = this.#wanted.response.then(({ links }) => links.find(link => link.file === id).path);
    this.#links.set(id, { path, time: this.#env.now() });
    path.catch(() => this.#links.delete(id));
    return path;
  }

  #newBatch() {
    const files = [];
    const response = new Promise(resolve => this.#env.setTimeout(resolve, 0)).then(() => {
      if (this.#wanted?.files === files) this.#wanted = null;
      return this.#requests.add({ type: 'LINKS', payload: { files } });
    });
    return { files, response };
  }

  // Clears the cached links. They become invalid when the login ends or the password changes.
  clearLinks() {
    this.#links.clear();
  }
}

async function base64(blob) {
  const bytes = new Uint8Array(await blob.arrayBuffer());
  let text = '';
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES_MIN)
    text += String.fromCharCode(...bytes.subarray(at, at + CHUNK_BYTES_MIN));
  return btoa(text);
}

// Returns a store of blobs by id in IndexedDB. If IndexedDB is blocked or full, it stores nothing and does not fail.
export function blobStore() {
  let database;
  const result = request =>
    new Promise((resolve, reject) => {
      request.onsuccess = () => resolve(request.result);
      request.onerror = () => reject(request.error);
    });
  const use = async (mode, act) => {
    try {
      database ??= result(
        Object.assign(indexedDB.open('holdfast'), {
          onupgradeneeded: event => event.target.result.createObjectStore('unsent'),
        }),
      );
      return await result(act((await database).transaction('unsent', mode).objectStore('unsent')));
    } catch {
      return undefined;
    }
  };
  return {
    get: id => use('readonly', store => store.get(id)),
    put: (id, blob) => use('readwrite', store => store.put(blob, id)),
    remove: id => use('readwrite', store => store.delete(id)),
  };
}
