// Global keyboard shortcuts. Single letters are not used, because screen readers need them.

import { unreadOf } from '../core/unread.js';
import { client, isRoom } from './client.js';
import { conversationAddress, go, parseAddress, WIDE } from './address.js';
import { openSwitcher } from './open.js';
import { alphabetical } from './titles.js';
import { focusMessageBox } from './viewport.js';

/** Goes to the next or previous unread conversation, or to the adjacent one if nothing is unread. */
function step(direction) {
  const { conversations } = client.state;
  const ordered = WIDE.matches ? alphabetical(conversations) : conversations;
  const listed = [true, false].flatMap(rooms => ordered.filter(one => isRoom(one.name) === rooms));
  const at = listed.findIndex(one => one.name === parseAddress(location.hash).name);
  const ahead = listed.map((_, i) => listed[(at + direction * (i + 1) + 2 * listed.length) % listed.length]);
  const next = ahead.find(one => unreadOf(client.state, one.name).count > 0) ?? ahead[0];
  if (next) go(conversationAddress(next.name));
}

export function handleKey(event) {
  const { key, altKey, ctrlKey, metaKey, shiftKey } = event;
  if (event.defaultPrevented || document.querySelector('dialog[open]')) return;
  if ((ctrlKey || metaKey) && !altKey && !shiftKey && key.toLowerCase() === 'k') openSwitcher();
  else if (altKey && !ctrlKey && !metaKey && (key === 'ArrowUp' || key === 'ArrowDown'))
    step(key === 'ArrowUp' ? -1 : 1);
  else if (key === 'Escape') focusMessageBox();
  else return;
  event.preventDefault();
}
