// A draft whose message box is gone, because its room was deleted, left, archived or made read-only.

import { html, useEffect, useState } from '/lib/preact.js';
import { client } from './client.js';
import { singleClick } from './confirm.js';

/**
 * Shows the draft, if there is one, so that the user can copy or discard it.
 *
 * @param {{ place: string }} props the conversation or thread, as drafts name it
 */
export function StrandedDraft({ place }) {
  const [text, setText] = useState('');
  // The message box stores its last keys only when it is removed, so the draft is read after that.
  useEffect(() => setText(client.draft(place)), [place]);
  const discard = () => {
    client.setDraft(place, '');
    setText('');
  };
  if (!text.trim()) return null;
  return html`
    <section class="cards unsent" aria-label="Your draft"><div class="card">
      <p class="removed" dir="auto">${text}</p>
      <p class="failure"><span>This draft was not sent.</span>
        <button type="button" class="link-button" onClick=${singleClick(discard)}>Discard the draft</button></p>
    </div></section>`;
}
