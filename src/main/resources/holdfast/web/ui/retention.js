// Tells a room's members how long its messages are kept.

import { html } from '/lib/preact.js';
import { useRequest } from './panel.js';
import { count } from './parts.js';

/**
 * Names the room's hold or the retention age, if there is one. No event reports the age, so it is read on opening.
 *
 * @param {{ name: string, isOnHold?: boolean }} props
 */
export function Retention({ name, isOnHold }) {
  const [found] = useRequest('ROOMS', { pattern: name, limit: 1 });
  const room = /** @type {Protocol.Responses['ROOMS'] | null} */ (found)?.rooms[0];
  const rule = isOnHold
    ? 'This room is on hold. Nothing in it can be deleted or edited until an operator lifts the hold.'
    : room?.retention_days &&
      `Messages and files are deleted after ${count(room.retention_days, 'day')}, even if the room is archived.`;
  return rule ? html`<section><h3>Retention</h3><p>${rule}</p></section>` : null;
}
