// Invitation links: #/join/CODE.

import { html, useEffect, useState } from '/lib/preact.js';
import { client, errorMessage } from './client.js';
import { conversationAddress, go } from './address.js';
import { closeDialog, openDialog, toast } from './layers.js';

const NOT_VALID = 'This invitation is not valid or has expired. Ask for a new link.';

/** Looks up an invite code. Returns { room, text, error }, where `text` says who invites the user to which room. */
export function useInvitation(code) {
  const [response, setResponse] = useState({ room: null, text: 'You are invited', error: null });
  useEffect(() => {
    if (!code) return;
    client.request('INVITATION', { invite_code: code }).then(
      ({ room, by, title }) => {
        if (room) setResponse({ room, text: `${by ?? 'An operator'} invites you to ${title ?? room}`, error: null });
      },
      ({ code: why }) => why === 'INVITE_CODE_NEEDED' && setResponse(old => ({ ...old, error: NOT_VALID })),
    );
  }, [code]);
  return response;
}

let registeredWith = null; // The code used for sign-up. Signing up redeems it, so it is not offered again.

/** Creates an account with an invite code, and opens the code's room. */
export async function registerInvited(name, password, code, realName) {
  const { room } = await client.request('INVITATION', { invite_code: code });
  registeredWith = code;
  try {
    await client.register(name, password, code, realName);
    go(room ? conversationAddress(room) : '#/', { replace: true });
  } catch (error) {
    registeredWith = null;
    throw error;
  }
}

/** Asks the signed-in user to confirm before redeeming a code, because any website can open an invitation link. */
export function askInvitation(code) {
  if (code === registeredWith) return;
  go('#/', { replace: true });
  openDialog('Invitation to a room', html`<${Invitation} code=${code} />`);
}

function Invitation({ code }) {
  const { room, text, error } = useInvitation(code);
  const join = async () => {
    closeDialog();
    try {
      await client.request('USE_INVITE_CODE', { invite_code: code }, { write: true });
      if (room) go(conversationAddress(room));
    } catch (failure) {
      toast(failure.code === 'INVITE_CODE_NEEDED' ? NOT_VALID : errorMessage(failure));
    }
  };
  if (error) return html`<p>${error}</p>`;
  return html`
    <p>${text}. Its members will see your name.</p>
    <div class="buttons"><button type="button" class="button primary" onClick=${join}>Join the room</button><button
      type="button" class="button quiet" onClick=${closeDialog}>Cancel</button></div>`;
}
