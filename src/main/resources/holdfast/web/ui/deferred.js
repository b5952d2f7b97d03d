// Views that the first screen does not need. They are loaded in the background right after the first screen is shown.
// Waiting until the user opens such a view would be risky, because the server that served the page may be down by then.

import { h, html, useEffect, useState } from '/lib/preact.js';

/** @type {Map<unknown, () => Promise<unknown>>} For each deferred view, the function that starts loading it. */
const loaders = new Map();

/**
 * Returns a lazy wrapper for the component that `load` resolves with. If loading has failed by the time the view is
 * needed, the page reloads, because browsers do not otherwise fetch a module's failed import again.
 *
 * @template T
 * @param {(suffix: string) => Promise<T>} load receives a suffix for the module's URL
 * @param {object} [options]
 * @param {() => unknown} [options.placeholder] rendered while loading
 * @param {boolean} [options.isInAddress] whether the URL identifies the view; if not, the page is not reloaded
 * @returns {T}
 */
export function deferred(load, { placeholder = () => null, isInAddress = true } = {}) {
  let View = null;
  let loading = null;
  const start = () =>
    (loading ??= pageLoader.retry(load).then(
      loaded => (View = loaded),
      () => (loading = null),
    ));
  function Deferred(props) {
    const [, setLoaded] = useState(false);
    const [problem, setProblem] = useState(null);
    const isMissing = View === null;
    useEffect(() => {
      if (!isMissing) return undefined;
      const recovery = pageLoader.watch(setProblem, { mayReload: isInAddress });
      start().then(() => {
        if (!View) return recovery.fail();
        recovery.stop();
        setLoaded(true);
      });
      return recovery.stop;
    }, []);
    return View ? h(View, props) : problem ? html`<${Missing} problem=${problem} />` : placeholder();
  }
  loaders.set(Deferred, start);
  return /** @type {T} */ (Deferred);
}

const Missing = ({ problem }) =>
  html`
  <section class="empty"><p role="alert">${problem}</p>
    <button type="button" class="button" onClick=${() => location.reload()}>Reload</button></section>`;

/** @type {typeof import('./about.js').About} */
export const About = deferred(async suffix => (await import(`./about.js${suffix}`)).About);
/** @type {typeof import('./admin/admin.js').Admin} */
export const Admin = deferred(async suffix => (await import(`./admin/admin.js${suffix}`)).Admin);
/** @type {typeof import('./search.js').Search} */
export const Search = deferred(async suffix => (await import(`./search.js${suffix}`)).Search);
/** @type {typeof import('./settings.js').Settings} */
export const Settings = deferred(async suffix => (await import(`./settings.js${suffix}`)).Settings, {
  isInAddress: false,
});
/** @type {typeof import('./thread.js').ThreadPanel} */
export const ThreadPanel = deferred(async suffix => (await import(`./thread.js${suffix}`)).ThreadPanel);

/**
 * Loads all deferred views, starting with `first`. The others wait until it has loaded, because they would slow it down
 * on a slow network.
 */
export async function loadDeferredViews(first) {
  await loaders.get(first)();
  await Promise.all([...loaders].filter(([view]) => view !== first).map(([, start]) => start()));
}
