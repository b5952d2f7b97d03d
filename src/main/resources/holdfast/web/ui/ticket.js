// Links that sign this device in, once: #/ticket/TICKET. The settings of a device that is signed in show one.

import { html } from '/lib/preact.js';
import { client, sentence } from './client.js';
import { go, parseAddress } from './address.js';
import { closeDialog, openDialog, toast } from './layers.js';

/**
 * Removes a ticket from the address and from the history, and asks whether to use it: any web page can open a link, and who is
 * signed in to somebody else's account without noticing writes there.
 */
export function askTicket() {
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
  openDialog(
    'Sign in on this device?',
    html`
    <p>The link is for the account of the person who made it. Go on if you made it yourself, just now, on another device.</p>
    <div class="buttons"><button type="button" class="button primary" autofocus onClick=${use}>Sign in</button><button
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
        ? 'This link was used, or is too old. Ask for a new one where you are signed in.'
        : sentence(error),
    );
  }
}
