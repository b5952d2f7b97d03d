// Administration: disabling an account, after showing who gets its rooms, webhooks and bots.

import { html, useEffect, useRef, useState } from '/lib/preact.js';
import { ConfirmButton } from '../about.js';
import { errorMessage } from '../client.js';
import { toast } from '../layers.js';
import { describe, loadPreview } from '../leaving.js';
import { count } from '../parts.js';
import { PersonForm } from '../people.js';
import { change } from './change.js';

/** @typedef {import('../leaving.js').Preview} Preview */

/** @param {{ username: string, preview: Preview, choose: (successor?: string) => Promise<boolean> }} props */
function HandOver({ username, preview, choose }) {
  const { items, hidden_rooms: hiddenRooms, hidden_webhooks: hiddenWebhooks, successor } = preview;
  const knowsSecrets = items.some(({ type, to }) => type === 'bot' || (type === 'webhook' && to));
  return html`
    <ul class="activity" aria-label="Hand-over">${items.map(item => html`<li>${describe(item)}</li>`)}</ul>
    ${hiddenRooms > 0 && html`<p class="hint">${username} also owns ${count(hiddenRooms, 'private room')}${hiddenWebhooks > 0 && `, with ${count(hiddenWebhooks, 'webhook')}`}.
      Only an operator can name a successor for private rooms that you are not in. Otherwise a member inherits them, and their webhooks stop.</p>`}
    ${knowsSecrets && html`<p class="hint">${username} may know the URLs and passwords that stay valid. A webhook’s owner can choose Replace in its room’s panel.
      Replace a password on the bot’s page.</p>`}
    ${successor
      ? html`<button type="button" class="button wraps" onClick=${() => choose()}>Do not hand over to ${successor}</button>`
      : items.length > 0 && html`<p class="hint">A successor takes over the rooms and bots, and the webhooks keep their URLs.</p>
        <${PersonForm} label="Name of the successor" action="Choose" run=${choose} />`}`;
}

/** @param {{ account: Protocol.AccountState, onChanged: () => void }} props */
export function Access({ account, onChanged }) {
  const { username, disabled, guest } = account;
  const [preview, setPreview] = useState(/** @type {Preview | null} */ (null));
  /** @param {string} [successor] */
  const choose = async successor => {
    try {
      setPreview(await loadPreview(username, successor));
      return true;
    } catch (error) {
      toast(errorMessage(/** @type {Error} */ (error)));
      return false;
    }
  };
  useEffect(() => void choose(), [username]);
  const successor = preview?.successor;
  const section = useRef(/** @type {HTMLElement | null} */ (null));
  const disable = async () => {
    // Going on without the successor whose name is still in the field would stop the webhooks for good.
    if (section.current?.querySelector('input')?.value.trim()) {
      toast('Choose the successor first, or clear the name.');
      return;
    }
    if (!(await change('DISABLE_ACCOUNT', { username, successor }))) return;
    onChanged();
    // The parent replaces this component only if the account was enabled.
    if (disabled) await choose();
  };
  const enable = () => change('ENABLE_ACCOUNT', { username }).then(onChanged);
  const ending = preview?.items.filter(({ type, to }) => type === 'webhook' && !to).length ?? 0;
  const stopped = preview ? ending + preview.hidden_webhooks : (account.webhooks?.length ?? 0);
  const question = guest
    ? `${username} is signed out. A guest’s account is then deleted, and so is a room that only guests have used, once it is empty.`
    : `${username} is signed out, and cannot sign in until the account is enabled. Messages stay.` +
      (stopped > 0 ? ` This stops ${count(stopped, 'webhook')} for good.` : '');
  return html`
    <section ref=${section}>
      <h3>Access</h3>
      ${!disabled && preview?.items[0] && html`<p class="hint">If you disable the account:</p>`}
      ${preview && html`<${HandOver} username=${username} preview=${preview} choose=${choose} />`}
      ${disabled && successor && html`<button type="button" class="button wraps" onClick=${disable}>Hand over to ${successor}</button>`}
      ${disabled ? html`<button type="button" class="button" onClick=${enable}>Enable the account</button>`
        : html`<${ConfirmButton} label="Disable the account" run=${disable} question=${question} />`}
    </section>`;
}
