// Views that the first screen does not need. They load right after it is shown, not on demand: by then the page's server may
// be dead.

import { h, html, useEffect, useState } from '/lib/preact.js';
import { Logo } from './logo.js';

const loaders = [];

/**
 * Returns a component that stands for the one that `load` resolves with.
 *
 * @template T
 * @param {() => Promise<T>} load
 * @param {() => unknown} [placeholder] what is shown until then
 * @returns {T}
 */
function deferred(load, placeholder = () => null) {
  let View = null;
  let loading = null;
  const start = () =>
    (loading ??= load().then(
      loaded => (View = loaded),
      () => (View = Missing),
    ));
  loaders.push(start);
  return /** @type {T} */ (
    function Deferred(props) {
      const [isLoaded, setLoaded] = useState(View !== null);
      useEffect(() => {
        if (!isLoaded) start().then(() => setLoaded(true));
      }, []);
      return View ? h(View, props) : placeholder();
    }
  );
}

const Missing = () =>
  html`<section class="empty"><p role="alert">This part of the page did not load. Reload the page.</p></section>`;

const splash = () => html`<p class="splash"><${Logo} size=${44} /></p>`;

/** Requests all of the chat's modules at once, which the server has listed in the page. */
function loadChat() {
  document.head.append(/** @type {HTMLTemplateElement} */ (document.getElementById('chat-modules')).content);
  return import('./chat.js');
}

export const Chat = deferred(async () => (await loadChat()).Chat, splash);
export const About = deferred(async () => (await import('./about.js')).About);
export const Admin = deferred(async () => (await import('./admin/admin.js')).Admin);
export const Search = deferred(async () => (await import('./search.js')).Search);
export const Settings = deferred(async () => (await import('./settings.js')).Settings);
export const ThreadPanel = deferred(async () => (await import('./thread.js')).ThreadPanel);

/** Loads the chat, and then the other views, which would compete with it on a slow line. */
export async function loadDeferredViews() {
  const [chat, ...others] = loaders;
  await chat();
  others.forEach(start => start());
}
