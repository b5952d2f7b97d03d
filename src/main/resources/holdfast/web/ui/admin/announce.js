// Administration: announcements to all users.

import { html } from '/lib/preact.js';
import { onSessionEnd } from '../client.js';
import { ignoreRepeatedClicks } from '../confirm.js';
import { useSubmit } from '../panel.js';
import { change } from './change.js';

const TEXT_MAX = 1024; // Characters.
const SECONDS = { 'For an hour': 3_600, 'For a day': 86_400, 'For a week': 604_800 };

// The text that has not been announced yet. It stays while the administrator visits other views.
let draft = '';
onSessionEnd(() => (draft = ''));

const restoreDraft = field => void (field && (field.value = draft));

export function Announce() {
  const submit = useSubmit(async form => {
    const { text, seconds } = form.elements;
    if (!(await change('ANNOUNCE', { text: text.value.trim(), seconds: Number(seconds.value) }))) return;
    draft = '';
    form.reset();
  });
  return html`
    <form class="form" onSubmit=${submit}>
      <div class="field"><label for="announcement">Text for everybody</label>
        <textarea id="announcement" name="text" class="input" dir="auto" required maxlength=${TEXT_MAX}
          ref=${restoreDraft} onInput=${event => (draft = event.target.value)} />
        <p class="hint">People who are connected see it now, and others when they return. It cannot be withdrawn.</p></div>
      <div class="with-button">
        <select class="input" name="seconds" aria-label="How long it is shown">
          ${Object.entries(SECONDS).map(([label, seconds]) => html`<option key=${label} value=${seconds}>${label}</option>`)}
        </select>
        <button class="button primary" onClick=${ignoreRepeatedClicks}>Announce</button>
      </div>
    </form>`;
}
