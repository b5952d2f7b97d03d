// Shows the latest operator announcement until it is dismissed on this device.

import { deviceStorage } from '../core/storage.js';
import { html, useState } from '/lib/preact.js';
import { useChat } from './client.js';
import { IconButton } from './parts.js';
import { relativeTime } from './time.js';

const DISMISSED = 'announcements-dismissed'; // Storage key: time of the newest dismissed announcement, in ms.

export function Announcement() {
  const [dismissed, setDismissed] = useState(() => deviceStorage.get(DISMISSED) ?? 0);
  // Take the last undismissed announcement in list order. Servers list a password reset notice last, so it is shown
  // even if other announcements are newer.
  const newest = useChat(state => state.announcements.findLast(({ time }) => time > dismissed));
  if (!newest) return null;
  const dismiss = () => {
    deviceStorage.set(DISMISSED, newest.time);
    setDismissed(newest.time);
  };
  return html`
    <aside class="announcement" aria-label="Announcement">
      <p dir="auto">${newest.text}</p>
      <small>Announced ${relativeTime(newest.time)}</small>
      <${IconButton} icon="close" label="Dismiss" size=${16} onClick=${dismiss} />
    </aside>`;
}
