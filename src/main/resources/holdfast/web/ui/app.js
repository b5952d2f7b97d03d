// The root component, which shows either the sign-in form or the chat.

import { html, useEffect } from '/lib/preact.js';
import { client, onSessionEnd, useChat } from './client.js';
import { forgetAddresses, go, useAddress } from './address.js';
import { Claim } from './claim.js';
import { deferred } from './deferred.js';
import { closeLayers, Layers, toast } from './layers.js';
import { Logo } from './logo.js';
import { useParser } from './markdown.js';
import { SignIn } from './sign-in.js';
import { checkVersionSoon, UpdateOffer } from './update.js';

// Checks for a new version of the web client after each reconnect, because a rolling upgrade closes every connection at
// least once.
let known = client.state.connection;
client.subscribe(() => {
  const { connection } = client.state;
  if (known.server && connection.since !== known.since) checkVersionSoon();
  known = connection;
});

/** @type {{ username: string, hash: string }} Where a user was whose session the servers have ended. */
let interrupted = null;
onSessionEnd(username => {
  interrupted = client.state.notice && { username, hash: location.hash };
  closeLayers();
  forgetAddresses();
  document.title = 'Holdfast';
});
client.subscribe(() => {
  const { me, isGuest } = client.state;
  if (!me || !interrupted) return;
  if (me === interrupted.username && !isGuest && location.hash === '#/') go(interrupted.hash, { replace: true });
  interrupted = null;
});

const splash = () => html`<p class="splash"><${Logo} size=${44} /></p>`;

/**
 * Loads chat.js. First it inserts the preload links that the server put in a <template>, so that the browser fetches
 * all imported modules in parallel.
 */
function loadChat(suffix) {
  document.head.append(/** @type {HTMLTemplateElement} */ (document.getElementById('chat-modules')).content);
  return import(`./chat.js${suffix}`);
}

/** @type {typeof import('./chat.js').Chat} */
export const Chat = deferred(async suffix => (await loadChat(suffix)).Chat, { placeholder: splash });

export function App() {
  const phase = useChat(state => state.phase);
  // A renamed account keeps its key, so that the user can go on typing.
  const account = useChat(state => state.formerNames[0] ?? state.me);
  const notice = useChat(state => state.notice);
  const address = useAddress();
  useParser();
  useEffect(() => {
    if (!notice || phase === 'signedOut') return; // The sign-in form shows it.
    toast(notice.text);
    client.dismissNotice();
  }, [notice]);
  const isClaim = address.page === 'claim';
  return html`
    ${phase === 'signedOut' && html`<${UpdateOffer} />`}
    ${phase === 'signedOut' && isClaim && html`<${Claim} key=${address.secret} name=${address.username} secret=${address.secret} />`}
    ${phase === 'signedOut' && !isClaim && html`<${SignIn} key=${address.code} invitation=${address.code} address=${address} />`}
    ${phase === 'signedIn' && html`<${Chat} key=${account} address=${address} />`}
    <${Layers} />`;
}
