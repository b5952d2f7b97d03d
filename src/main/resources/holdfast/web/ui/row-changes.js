// Tells the rows of the conversation list about state changes. A change in one conversation concerns only its row.

/** @import { State } from '../core/model.js' */
import { own } from '../core/messages.js';
import { conversationOf } from '../core/state.js';
import { unsentIn } from '../core/unsent.js';
import { alphabetical } from './titles.js';

/** @type {((state: State, name: string) => unknown)[]} What only one row depends on. */
const OWN_INPUTS = [
  conversationOf,
  unsentIn,
  (state, name) => name.startsWith('@') && own(state.presence, name.slice(1)),
];

/**
 * Returns everything that a row depends on, apart from its `OWN_INPUTS`. `alphabetical` stands for the names and titles
 * of the other conversations.
 *
 * @param {State} state
 */
const sharedInputs = ({ conversations, invitedTo, mentions, preferences, profiles, titles }) => [
  alphabetical(conversations),
  invitedTo,
  mentions.items,
  preferences,
  profiles,
  titles,
];

/**
 * Returns a function that subscribes a listener to the changes that can affect the row of one conversation. That
 * function returns another one, which unsubscribes it.
 *
 * @param {{ state: State, subscribe: (listener: () => void) => unknown }} store
 */
export function rowChanges(store) {
  /** @type {Map<() => void, string>} The name of each listener's conversation. */
  const listeners = new Map();
  let known = { state: store.state, shared: sharedInputs(store.state) };
  store.subscribe(() => {
    const before = known;
    const { state, shared } = (known = { state: store.state, shared: sharedInputs(store.state) });
    const affectsAll = shared.some((input, i) => input !== before.shared[i]);
    const { conversations, unsent, presence } = before.state;
    if (!affectsAll && conversations === state.conversations && unsent === state.unsent && presence === state.presence)
      return;
    listeners.forEach((name, listener) => {
      if (affectsAll || OWN_INPUTS.some(of => of(state, name) !== of(before.state, name))) listener();
    });
  });
  return (/** @type {string} */ name, /** @type {() => void} */ listener) => {
    listeners.set(listener, name);
    return () => listeners.delete(listener);
  };
}
