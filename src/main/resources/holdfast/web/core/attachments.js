/** @import { Environment } from './environment.js' */
/** @import { FileInfo } from './files.js' */
/** @import { Attachment, Unsent } from './unsent.js' */

const BYTES_MAX = 100 << 20;

/**
 * The result of `prepare` in images.js.
 *
 * @typedef {{ blob: Blob, name: string, preview?: Blob, width?: number, height?: number, isUnchanged?: boolean,
 *     original?: Prepared }} Prepared
 */

/** @type {(prepared?: Prepared) => Prepared | undefined} Returns the unconverted file, if it can be sent instead. */
export const originalOf = prepared =>
  prepared?.original && prepared.original.blob.size <= BYTES_MAX ? prepared.original : undefined;

/** @typedef {Pick<Unsent, 'attachments' | 'payload'>} WithFiles */

/** @type {(record?: WithFiles) => (string | undefined)[]} */
const idsOf = record => [
  ...(record?.attachments ?? []).map(({ id }) => id),
  ...(record?.payload.files ?? []).flatMap(({ file, preview }) => [file, preview]),
];

// Stores the content of unsent files, so that it survives a reload, and prepares it for sending.
export class Attachments {
  #env;

  /** @type {Map<string, Blob>} The browser may refuse to store them. */
  #blobs = new Map();

  /** @type {Map<string, Promise<Prepared>>} */
  #prepared = new Map();

  /** @type {Promise<unknown>} Files are prepared one at a time, because a decoded photo takes 50 MB. */
  #last = Promise.resolve();

  /** @param {Environment} env */
  constructor(env) {
    this.#env = env;
  }

  /** @type {(file: File) => Attachment} */
  add = file => {
    const id = this.#env.randomId();
    this.#put(file, id);
    return { id, name: file.name, type: file.type, size: file.size };
  };

  /** @type {(id: string) => Promise<Blob | undefined>} */
  get = async id => this.#blobs.get(id) ?? this.#env.blobs?.get(id);

  /**
   * Rejects with a sentence for the user if the file cannot be sent.
   *
   * @param {Attachment} attachment
   */
  prepare(attachment) {
    const prepared = this.#prepared.get(attachment.id) ?? this.#last.then(() => this.#prepare(attachment));
    this.#prepared.set(attachment.id, prepared);
    this.#last = Promise.allSettled([this.#last, prepared]).then(() => {});
    return prepared;
  }

  /** @param {Attachment} attachment */
  async #prepare({ id, name }) {
    const file = await this.get(id);
    if (!file) throw new Error(`This browser has not kept ${name} with your draft. Attach it again.`);
    const prepared = await this.#env.prepare(/** @type {File} */ (file)).catch(() => null);
    if (!prepared) throw new Error(`${name} cannot be read.`);
    if (prepared.blob.size === 0) throw new Error(`${name} is empty or is a folder.`);
    if (prepared.blob.size > BYTES_MAX) throw new Error(`${name} is larger than 100 MB.`);
    return /** @type {Prepared} */ (prepared);
  }

  /**
   * Prepares and stores a message's files. Rejects as `prepare` does, and if a file would reveal a location without the
   * user's consent.
   *
   * @param {Unsent} record
   * @returns {Promise<FileInfo[]>}
   */
  async filesOf({ attachments, wantsOriginals, revealed = [] }) {
    const all = await Promise.all(attachments.map(each => this.prepare(each)));
    const revealing = attachments.find(({ id }, i) => all[i].isUnchanged && !revealed.includes(id));
    if (revealing) throw new Error(`${revealing.name} may reveal where it was taken.`);
    const stored = all.map(async (prepared, i) => {
      const { blob, name, preview, width, height } = (wantsOriginals && originalOf(prepared)) || prepared;
      const { id } = attachments[i];
      const file = blob === this.#blobs.get(id) ? id : await this.#put(blob);
      const previewInfo = preview && { preview: await this.#put(preview), previewSize: preview.size };
      return { file, name, type: blob.type, size: blob.size, width, height, ...previewInfo };
    });
    return Promise.all(stored);
  }

  /**
   * Deletes the content that only `before` refers to.
   *
   * @param {WithFiles} before
   * @param {WithFiles} [after]
   */
  release(before, after) {
    for (const id of idsOf(before)) {
      if (!id || idsOf(after).includes(id)) continue;
      this.#blobs.delete(id);
      this.#prepared.delete(id);
      this.#env.blobs?.remove(id);
    }
  }

  /** @param {Blob} blob */
  async #put(blob, id = this.#env.randomId()) {
    this.#blobs.set(id, blob);
    await this.#env.blobs?.put(id, blob);
    return id;
  }
}
