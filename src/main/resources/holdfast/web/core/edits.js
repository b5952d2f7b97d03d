/** @import { Store } from './store.js' */
import { onEvent } from './state.js';

/**
 * @typedef {object} Edit
 * @property {string} [key] The key of its record.
 * @property {string} conversation
 * @property {number} seq
 * @property {string} text
 */

/** @type {(a: Edit, b: Edit) => boolean} */
const isSameMessage = (a, b) => a.conversation === b.conversation && a.seq === b.seq;

// Shows this tab's edits from their OK until their MESSAGE_EDITED event, which comes later. The message would otherwise
// return to its old text meanwhile, and the user's next edit would begin from that text.
export class ConfirmedEdits {
  #store;

  /**
   * The edits whose events have not arrived, oldest first. `edited` is the local time of the OK, once that has arrived.
   *
   * @type {{ edit: Edit, gaps: number, edited?: number }[]}
   */
  #awaited = [];

  /** @param {Store} store */
  constructor(store) {
    this.#store = store;
  }

  /** @param {Edit} edit */
  onSubmitted(edit) {
    this.#awaited.push({ edit, gaps: this.#store.state.gaps });
  }

  /**
   * Shows the edit, unless its event has arrived or may have been missed. The OK of a retry can follow newer edits.
   *
   * @param {Edit} edit
   * @param {number} time
   */
  onConfirmed(edit, time) {
    const entry = this.#awaited.find(each => each.edit.key === edit.key);
    if (entry) entry.edited = time;
    this.#show(edit);
  }

  /** @param {Edit} edit */
  onRejected(edit) {
    this.#awaited = this.#awaited.filter(each => each.edit.key !== edit.key);
  }

  /**
   * Handles a MESSAGE_EDITED event that is already in the state. It ends the oldest edit of its message if it has that
   * text. Otherwise another device has edited the message, and only the events tell which edit is the newest.
   *
   * @param {Edit} event
   */
  onEdited(event) {
    const edits = this.#awaited.filter(each => isSameMessage(each.edit, event));
    const ended = edits[0]?.edit.text === event.text ? [edits[0]] : edits;
    this.#awaited = this.#awaited.filter(each => !ended.includes(each));
    this.#show(event);
  }

  /** @param {Edit} message */
  #show(message) {
    const { state } = this.#store;
    this.#awaited = this.#awaited.filter(each => each.gaps === state.gaps);
    const last = this.#awaited.findLast(each => each.edited !== undefined && isSameMessage(each.edit, message));
    if (last) this.#store.set(onEvent(state, 'MESSAGE_EDITED', { ...last.edit, edited: last.edited }, true));
  }
}
