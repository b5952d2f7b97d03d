// The form that renames a room or an account.

import { html, useState } from '/lib/preact.js';
import { useSubmit } from './panel.js';

/**
 * @param {{ label: string, name: string, hint: string, rename: (name: string) => Promise<unknown> }} props `name` has
 *     no `#` or `@`. `rename` resolves to false if it fails.
 */
export function RenameForm({ label, name, hint, rename }) {
  const [text, setText] = useState(name);
  const wanted = text.trim().toLowerCase().replace(/^[#@]/, '');
  const submit = useSubmit(() => rename(wanted));
  return html`
    <section>
      <h3>${label}</h3>
      <form class="with-button" onSubmit=${submit}>
        <input class="input" aria-label=${label} required maxlength="33" autocapitalize="none" autocomplete="off"
          spellcheck=${false} value=${text} onInput=${(/** @type {{ target: HTMLInputElement }} */ event) => setText(event.target.value)} />
        <button class="button" disabled=${wanted === name}>Rename</button>
      </form>
      <p class="hint">${hint}</p>
    </section>`;
}
