// The question before `@all` notifies many people.

import { effectOfAll, loadReach } from '../core/all-mention.js';
import { html } from '/lib/preact.js';
import { client, isRoom, title } from './client.js';
import { askToConfirm } from './confirm.js';
import { toast } from './layers.js';

/**
 * Returns null if the text can be sent at once, and otherwise a promise of whether to send it. Says if its `@all`
 * notifies nobody.
 *
 * @param {string} name The conversation.
 * @param {string} text
 * @returns {Promise<boolean> | null}
 */
export function askAboutAll(name, text) {
  if (!isRoom(name)) return null;
  const { open, connection } = client.state;
  const room = open?.name === name ? open.room : null;
  return !room && effectOfAll(text, room) && connection.status === 'connected'
    ? loadReach(client, name).then(found => ask(name, text, found) ?? true)
    : ask(name, text, room);
}

/**
 * @param {string} name
 * @param {string} text
 * @param {import('../core/all-mention.js').Reach | null} room
 */
function ask(name, text, room) {
  const effect = effectOfAll(text, room);
  if (effect === 'denied') toast('You cannot notify everyone in this room, so your @all notifies nobody.');
  if (effect !== 'many') return null;
  const whom = room ? `${room.memberCount - 1} people` : 'everyone';
  const content = html`<p>This message notifies ${whom} in <bdi>${title(name)}</bdi>.</p>`;
  return askToConfirm(`Notify ${whom}?`, content, 'Send');
}
