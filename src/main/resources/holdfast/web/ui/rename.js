// The form that renames a room or an account.

import { html, useState } from '/lib/preact.js';
import { toast } from './layers.js';
import { useSubmit } from './panel.js';
import { literalName } from './titles.js';

const NAME_RULE = 'A name has up to 32 of a–z, 0–9, “_”, “.” and “-”, and begins with a letter or digit.';

/**
 * @param {{ label: string, name: string, hint: string, rename: (name: string) => Promise<unknown> }} props `name` has
 *     no `#` or `@`. `rename` resolves to false if it fails.
 */
export function RenameForm({ label, name, hint, rename }) {
  const [typed, setText] = useState(/** @type {string | null} */ (null));
  const text = typed ?? name;
  const wanted = text.trim().toLowerCase().replace(/^[#@]/, '');
  const submit = useSubmit(async () => {
    const joined = wanted.replace(/\s+/g, '-');
    if (literalName(`#${wanted}`) === `#${wanted}`) {
      if (await rename(wanted)) setText(now => (now === typed ? null : now));
    } else toast(literalName(joined) ? `A name has no spaces. Try ${joined}.` : NAME_RULE);
  });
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
