// Shared parts of the administration sections.

import { html, useEffect, useState } from '/lib/preact.js';
import { client, errorMessage } from '../client.js';
import { toast } from '../layers.js';
import { attempt } from '../message.js';

/**
 * Loads a list page by page. `after(page)` returns the request fields for the next page, or a falsy value at the end.
 * Returns the items (null until loaded), an element for the end of the list, and a reload function.
 */
export function usePages(type, payload, field, after) {
  const [pages, setPages] = useState([]);
  const [error, setError] = useState(null);
  const [round, setRound] = useState(0);
  useEffect(() => {
    let isCurrent = true;
    setError(null);
    client.request(type, payload).then(
      page => isCurrent && setPages([page]),
      failure => isCurrent && setError(failure),
    );
    return () => (isCurrent = false);
  }, [JSON.stringify(payload), round]);
  const next = pages.length > 0 && after(pages.at(-1));
  const loadMore = async () => {
    const page = await client.request(type, { ...payload, ...next });
    setPages(now => (now === pages ? [...pages, page] : now));
  };
  return {
    items: pages.length > 0 ? pages.flatMap(page => page[field]) : null,
    end: error
      ? html`<p class="notice bad" role="alert">${errorMessage(error)}</p>`
      : next && html`<button type="button" class="button" onClick=${() => attempt(loadMore())}>Show more</button>`,
    reload: () => setRound(count => count + 1),
  };
}

/** Shows a password or link that the servers do not store, with a button to copy it. */
export function Secret({ label, value, children }) {
  const copy = () => attempt(navigator.clipboard.writeText(value).then(() => toast('Copied.')));
  return html`
    <div class="field" role="status"><label for="secret">${label}</label>
      <div class="with-button"><input id="secret" class="input" readonly value=${value}
        onFocus=${event => event.target.select()} /><button type="button" class="button" onClick=${copy}>Copy</button></div>
      <p class="hint">${children}</p>
    </div>`;
}
