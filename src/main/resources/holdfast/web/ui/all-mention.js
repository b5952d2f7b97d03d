// The question before `@all` notifies many people.

import { effectOfAll } from '../core/all-mention.js';
import { html } from '/lib/preact.js';
import { client, isRoom, title } from './client.js';
import { askToConfirm } from './confirm.js';
import { toast } from './layers.js';

/**
 * Returns the user's answer if the text needs a question, and otherwise null. Says if its `@all` notifies nobody.
 *
 * @param {string} name The conversation.
 * @param {string} text
 * @returns {Promise<boolean> | null}
 */
export function askAboutAll(name, text) {
  const { open } = client.state;
  const room = open?.name === name ? open.room : null;
  const effect = isRoom(name) ? effectOfAll(text, room) : null;
  if (effect === 'denied') toast('You cannot notify everyone in this room, so your @all notifies nobody.');
  if (effect !== 'many') return null;
  const whom = room ? `${room.memberCount - 1} people` : 'everyone';
  const content = html`<p>This message notifies ${whom} in <bdi>${title(name)}</bdi>.</p>`;
  return askToConfirm(`Notify ${whom}?`, content, 'Send');
}
