// Single-use sign-in links: #/ticket/TICKET. A signed-in device creates one in its settings.

import { html } from '/lib/preact.js';
import { client, errorMessage } from './client.js';
import { go, parseAddress } from './address.js';
import { closeDialog, openDialog, openPrompt, toast } from './layers.js';

/**
 * Removes a ticket from the URL and the history, and asks the user whether to sign in with it. Without that question,
 * any website could open a ticket link and sign the user in to an attacker's account.
 */
export function askTicket(event = null) {
  const { page, ticket } = parseAddress(location.hash);
  if (page !== 'ticket') return;
  go('#/', { replace: true });
  if (client.state.phase === 'signedIn') {
    toast(`You are signed in as ${client.state.me} here. The link was not used.`);
    return;
  }
  const use = () => {
    closeDialog();
    enterByTicket(ticket);
  };
  // In a page that is already open, the user may be typing.
  (event ? openPrompt : openDialog)(
    'Sign in on this device?',
    html`
    <p>This link signs you in to the account of the person who created it. Continue only if you just created it yourself on another device.</p>
    <div class="buttons"><button type="button" class="button primary" autofocus=${!event} onClick=${use}>Sign in</button><button
      type="button" class="button quiet" onClick=${closeDialog}>Cancel</button></div>`,
  );
}

async function enterByTicket(ticket) {
  toast('Signing in…');
  try {
    await client.signInByTicket(ticket);
    toast(`You are signed in as ${client.state.me}.`);
  } catch (error) {
    toast(
      error.code === 'BAD_CREDENTIALS'
        ? 'This link has already been used or has expired. Create a new one on a device where you are signed in.'
        : errorMessage(error),
    );
  }
}
