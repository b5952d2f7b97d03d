// What happens to the rooms, webhooks and bots of an account that is disabled or deleted.

import { html, useEffect, useState } from '/lib/preact.js';
import { client } from './client.js';

/** @typedef {Protocol.Responses['PREVIEW_HAND_OVER'] & { successor?: string }} Preview */

/**
 * Loads all pages of a preview.
 *
 * @param {string} username
 * @param {string} [successor]
 * @param {boolean} [deletion] Whether the account is deleted rather than disabled.
 * @returns {Promise<Preview>}
 */
export async function loadPreview(username, successor, deletion) {
  const items = [];
  /** @type {Protocol.Responses['PREVIEW_HAND_OVER'] | undefined} */
  let page;
  do {
    page = await client.request('PREVIEW_HAND_OVER', { username, successor, deletion, after: page?.next });
    items.push(...page.items);
  } while (page.next);
  return { ...page, items, successor };
}

/** @param {Protocol.HandOverItem} item */
export function describe({ type, room, username, to, shared }) {
  const goes = to && `goes to ${to}`;
  if (type === 'webhook') return `The webhook ${username} in ${room} ${goes ?? 'stops for good'}.`;
  if (type === 'bot') return `The bot ${username} ${goes ?? 'keeps running, without a responsible person'}.`;
  if (type === 'password') return `The password of ${username} ${goes ?? 'ends, and the bot stops'}.`;
  return `${room} ${goes ?? (shared ? 'keeps its other owners' : 'is left without an owner')}.`;
}

/**
 * Lists the rooms, webhooks and bots of a user who is about to delete their account. The rooms that can be deleted
 * with it have their own list.
 *
 * @param {{ me: string }} props
 */
export function OwnHandOver({ me }) {
  const [items, setItems] = useState(/** @type {Protocol.HandOverItem[]} */ ([]));
  useEffect(() => {
    loadPreview(me, undefined, true).then(
      preview => setItems(preview.items.filter(({ messages }) => messages === undefined)),
      // An external account has no list, and a server may not have been upgraded yet.
      () => setItems([]),
    );
  }, [me]);
  return (
    items.length > 0 &&
    html`
      <ul class="activity" aria-label="Your rooms, webhooks and bots">${items.map(item => html`<li>${describe(item)}</li>`)}</ul>
      <p class="hint">To choose who gets a room, first make that person an owner. An administrator or operator can also hand everything to a successor.</p>`
  );
}
