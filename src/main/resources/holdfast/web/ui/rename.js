// The form that renames a room or an account.

/** @import { Draft } from './setting-drafts.js' */
import { html, useState } from '/lib/preact.js';
import { toast } from './layers.js';
import { useSubmit } from './panel.js';
import { literalName } from './titles.js';

const NAME_RULE = 'A name has up to 32 of a–z, 0–9, “_”, “.” and “-”, and begins with a letter or digit.';

/**
 * @param {{ label: string, name: string, hint: string, rename: (name: string) => Promise<unknown>, draft?: Draft }} props
 *     `name` has no `#` or `@`. `rename` resolves to false if it fails. Without `draft`, the text ends with the form.
 */
export function RenameForm({ label, name, hint, rename, draft }) {
  const [local, setLocal] = useState(/** @type {string | null} */ (null));
  /** @type {Draft} */
  const [typed, setText] = draft ?? [
    local,
    (next, expected) => setLocal(now => (expected === undefined || now === expected ? next : now)),
  ];
  const text = typed ?? name;
  const wanted = text.trim().toLowerCase().replace(/^[#@]/, '');
  const submit = useSubmit(async () => {
    const joined = wanted.replace(/\s+/g, '-');
    if (literalName(`#${wanted}`) === `#${wanted}`) {
      if (await rename(wanted)) setText(null, typed);
    } else toast(literalName(joined) ? `A name has no spaces. Try ${joined}.` : NAME_RULE);
  });
  return html`
    <section>
      <h3>${label}</h3>
      <form class="with-button" onSubmit=${submit}>
        <input class="input" aria-label=${label} required maxlength="33" autocapitalize="none" autocomplete="off"
          spellcheck=${false} value=${text} onInput=${(/** @type {{ target: HTMLInputElement }} */ { target }) => setText(target.value === name ? null : target.value)} />
        <button class="button" disabled=${wanted === name}>Rename</button>
      </form>
      <p class="hint">${hint}</p>
    </section>`;
}
