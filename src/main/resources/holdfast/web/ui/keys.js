// Global keyboard shortcuts. Single letters are not used, because screen readers need them.

import { unreadOf } from '../core/unread.js';
import { client } from './client.js';
import { conversationAddress, go, parseAddress } from './address.js';
import { openSwitcher } from './open.js';
import { listed, sections } from './sections.js';
import { focusMessageBox } from './viewport.js';

/** Goes to the next or previous unread conversation, or to the adjacent one if no other is unread. */
function step(direction) {
  const { state } = client;
  const rows = Object.values(sections(state, listed(state.conversations))).flat();
  const at = rows.indexOf(parseAddress(location.hash).name);
  const ahead = [...rows.slice(at + 1), ...rows.slice(0, Math.max(at, 0))];
  if (direction < 0) ahead.reverse();
  const next = ahead.find(name => unreadOf(state, name).hasNews) ?? ahead[0];
  if (next) go(conversationAddress(next));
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
