import { RequestError } from './requests.js';

// A piece is as long as the line carries in a moment, so that a text never waits long behind a picture.
const PIECE_BYTES_MIN = 4096;
const PIECE_DELAY_MAX_MS = 200;

const LINKS_MAX = 50;
const LINK_KEPT_MS = 86_400_000; // A link is valid for a week at least.

/**
 * A file of a message, as servers describe it. `file` and `preview` are ids. One's own unsent files have `previewSize`, too.
 *
 * @typedef {{ file: string, name: string, type: string, size: number, preview?: string, previewSize?: number, width?: number,
 *   height?: number, removed?: boolean }} FileInfo
 */

/** The text of a message whose sender wrote none. @param {{ name: string }[]} files */
export const namesOf = files => files.map(({ name }) => name).join(', ');

/** @param {FileInfo[]} files */
const partsOf = files =>
  files.flatMap(({ file, size, preview, previewSize }) => [
    ...(preview ? [{ id: preview, size: previewSize }] : []),
    { id: file, size },
  ]);

// The files of messages: keeps one's own until they are sent, uploads them, and gets links to those of others.
export class Files {
  #env;
  #store;
  #requests;
  #blobs = new Map();
  #uploading = Promise.resolve();
  #links = new Map();
  #wanted = null;

  constructor(env, store, requests) {
    this.#env = env;
    this.#store = store;
    this.#requests = requests;
  }

  // ---- one's own

  // Keeps attachments, { blob, name, preview, width, height }, also across a reload. Returns their descriptions.
  /** @returns {FileInfo[]} */
  keep(attachments) {
    const put = blob => {
      const id = this.#env.randomId();
      this.#blobs.set(id, blob);
      this.#env.blobs?.put(id, blob);
      return id;
    };
    return attachments.map(({ blob, name, preview, width, height }) => ({
      file: put(blob),
      name,
      type: blob.type,
      size: blob.size,
      width,
      height,
      ...(preview && { preview: put(preview), previewSize: preview.size }),
    }));
  }

  // Resolves with the content of an unsent file, or with undefined.
  async local(id) {
    return this.#blobs.get(id) ?? this.#env.blobs?.get(id);
  }

  forget(files = []) {
    for (const { id } of partsOf(files)) {
      this.#blobs.delete(id);
      this.#env.blobs?.remove(id);
    }
  }

  // Resolves once a majority of the servers has the files of the message `key`. Messages take turns. `check` is called before
  // each request, and ends the upload by throwing.
  upload(key, files, check) {
    const parts = partsOf(files).map(part => ({ ...part, held: 0, copies: 0, needed: 1 }));
    this.#show(key, parts);
    const done = this.#uploading
      .then(async () => {
        // The servers copy one file while the next is uploaded.
        for (const part of parts) await this.#send(key, parts, part, check, () => part.held === part.size);
        for (const part of parts) await this.#send(key, parts, part, check, () => part.copies >= part.needed);
      })
      .finally(() => this.#show(key, null));
    this.#uploading = done.catch(() => {});
    return done;
  }

  // Each answer says where to go on, so a change of the server needs no case of its own.
  async #send(key, parts, part, check, isDone) {
    const { id: file, size } = part;
    const blob = await this.local(file);
    let length = 2 * PIECE_BYTES_MIN;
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
        PIECE_BYTES_MIN,
        Math.min(max, Math.round(length * (took - fastest <= PIECE_DELAY_MAX_MS ? 2 : 0.5))),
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

  // Resolves with the path of a file, which is the same on all servers. Calls in one moment share a request.
  path(id) {
    const known = this.#links.get(id);
    if (known && this.#env.now() - known.time < LINK_KEPT_MS) return known.path;
    if (!this.#wanted || this.#wanted.files.length === LINKS_MAX) this.#wanted = this.#newBatch();
    this.#wanted.files.push(id);
    const path = this.#wanted.answer.then(({ links }) => links.find(link => link.file === id).path);
    this.#links.set(id, { path, time: this.#env.now() });
    path.catch(() => this.#links.delete(id));
    return path;
  }

  #newBatch() {
    const files = [];
    const answer = new Promise(resolve => this.#env.setTimeout(resolve, 0)).then(() => {
      if (this.#wanted?.files === files) this.#wanted = null;
      return this.#requests.add({ type: 'LINKS', payload: { files } });
    });
    return { files, answer };
  }

  // Links end with the login, and with a change of the password.
  forgetLinks() {
    this.#links.clear();
  }
}

async function base64(blob) {
  const bytes = new Uint8Array(await blob.arrayBuffer());
  let text = '';
  for (let at = 0; at < bytes.length; at += PIECE_BYTES_MIN)
    text += String.fromCharCode(...bytes.subarray(at, at + PIECE_BYTES_MIN));
  return btoa(text);
}

// Blobs by id in IndexedDB. Where that is forbidden or full, nothing is kept and nothing fails.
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
