// Keeps a link to a message from showing the message of a later room with the same name. In such a room, addresses
// have the room's `instance`, and a link without the right one opens only the room.

/** @import { State } from '../core/model.js' */
import { useEffect } from '/lib/preact.js';
import { conversationAddress, go, instanceIn, isOwnAddress, parseAddress, withInstance } from './address.js';
import { client, useChat } from './client.js';
import { toast } from './layers.js';

/** @typedef {{ name?: string, seq?: number | null, root?: number }} Address */

/** @param {Address} address */
const messageOf = ({ name, seq, root }) => (name?.startsWith('#') && (seq ?? root)) || null;

/** The latest check of an address. */
let checked = Promise.resolve(true);

/** Resolves to whether the current address is for the room that has its name now. */
export const whenLinkChecked = () => checked;

/**
 * Checks the current address, and leaves its message if that was in another room.
 *
 * @param {Address} address
 */
export function checkLink(address) {
  const { name } = address;
  checked = name && messageOf(address) && !isOwnAddress() ? check(name, address) : Promise.resolve(true);
}

/**
 * @param {string} name
 * @param {Address} address
 */
async function check(name, address) {
  const instance = instanceIn(location.hash);
  const isShown = () => messageOf(parseAddress(location.hash)) === messageOf(address);
  /** @type {Protocol.Responses['ROOMS'] | null} */
  let found = null;
  try {
    while (!found && isShown())
      found = await client.request('ROOMS', { pattern: name, limit: 1 }).catch(error => {
        if (error.code !== 'TIMEOUT') throw error;
        return null;
      });
  } catch {
    // Loading the conversation reports the same error.
  }
  const room = found?.rooms[0];
  if (!room?.instance || room.instance === instance || !isShown()) return true;
  toast(`That link ${instance ? 'is' : 'may be'} to an earlier room named ${name}, which was deleted.`);
  go(conversationAddress(room.room), { replace: true });
  client.open(room.room);
  return false;
}

/**
 * Adds the open room's `instance` to the address of a message, so that it can be reloaded and copied.
 *
 * @param {Address} address
 */
export function useInstanceInAddress(address) {
  const instance = useChat((/** @type {State} */ { open }) => open?.name === address.name && open?.room?.instance);
  useEffect(() => {
    if (instance && messageOf(parseAddress(location.hash)) && isOwnAddress())
      history.replaceState(history.state, '', withInstance(location.hash, instance));
  }, [instance, address]);
}
