// What happens to the rooms, webhooks and bots of an account that is disabled or deleted.

import { html, useEffect, useState } from '/lib/preact.js';
import { client } from './client.js';

/** @typedef {Protocol.Responses['PREVIEW_HAND_OVER'] & { successor?: string }} Preview */

/**
 * Loads all pages of a preview.
 *
 * @param {string} username
 * @param {string} [successor]
 * @returns {Promise<Preview>}
 */
export async function loadPreview(username, successor) {
  const items = [];
  /** @type {Protocol.Responses['PREVIEW_HAND_OVER'] | undefined} */
  let page;
  do {
    page = await client.request('PREVIEW_HAND_OVER', { username, successor, after: page?.next });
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
 * Lists the webhooks and bots of a user who is about to delete their account.
 *
 * @param {{ me: string }} props
 */
export function OwnIntegrations({ me }) {
  const [items, setItems] = useState(/** @type {Protocol.HandOverItem[]} */ ([]));
  useEffect(() => {
    loadPreview(me).then(
      preview => setItems(preview.items.filter(({ type }) => type !== 'room')),
      // An external account has no list, and a server may not have been upgraded yet.
      () => setItems([]),
    );
  }, [me]);
  return (
    items.length > 0 &&
    html`
      <ul class="activity" aria-label="Your webhooks and bots">${items.map(item => html`<li>${describe(item)}</li>`)}</ul>
      <p class="hint">To keep them, first ask an administrator or operator to hand them to a successor.</p>`
  );
}
