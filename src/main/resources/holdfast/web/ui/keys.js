// Global keyboard shortcuts. Single letters are not used, because screen readers need them.

import { unreadOf } from '../core/unread.js';
import { client } from './client.js';
import { conversationAddress, go, parseAddress } from './address.js';
import { openSwitcher } from './open.js';
import { listed, sections } from './sections.js';
import { focusMessageBox } from './viewport.js';

/** Goes to the next or previous unread conversation, or to the adjacent one if nothing is unread. */
function step(direction) {
  const { conversations, preferences } = client.state;
  const rows = Object.values(sections(listed(conversations), preferences)).flat();
  const at = rows.findIndex(one => one.name === parseAddress(location.hash).name);
  const ahead = rows.map((_, i) => rows[(at + direction * (i + 1) + 2 * rows.length) % rows.length]);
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
