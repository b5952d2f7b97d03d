// Invitation links: #/join/CODE.

import { html, useEffect, useState } from '/lib/preact.js';
import { client, errorMessage } from './client.js';
import { beginNavigation, conversationAddress, go, parseAddress } from './address.js';
import { closeDialog, openPrompt, toast } from './layers.js';

const NOT_VALID = 'This invitation is not valid or has expired.';

const roomsOf = found => found.external_rooms ?? [found.room];

function invitationText(found) {
  const { room, by, title } = found;
  const names = roomsOf(found).map(one => (one === room && title) || one);
  return `${by ?? 'An operator'} invites you to ${new Intl.ListFormat('en-GB').format(names)}`;
}

/** Looks up an invite code. Returns { text, error }, where `text` says who invites the user to which room. */
export function useInvitation(code) {
  const [response, setResponse] = useState({ text: 'You are invited', error: null });
  useEffect(() => {
    if (!code) return;
    const error = `${NOT_VALID} If you have an account, sign in. Otherwise, ask for a new link.`;
    client.request('INVITATION', { invite_code: code }).then(
      found => found.room && setResponse({ text: invitationText(found), error: null }),
      ({ code: why }) => why === 'INVITE_CODE_NEEDED' && setResponse(old => ({ ...old, error })),
    );
  }, [code]);
  return response;
}

let isSigningUp = false; // Signing up redeems the code, so it is not offered meanwhile.

/**
 * Creates an account with an invite code, and opens the code's room. A member who uses the link again, with their name
 * and password, is signed in instead.
 */
export async function registerInvited(name, password, code, realName) {
  try {
    await signUp(name, password, code, realName);
  } catch (error) {
    if (!['USERNAME_TAKEN', 'INVITE_CODE_NEEDED'].includes(error.code)) throw error;
    await client.signIn(name, password).catch(() => Promise.reject(error));
  }
}

async function signUp(name, password, code, realName) {
  const { room } = await client.request('INVITATION', { invite_code: code });
  const isWanted = beginNavigation();
  isSigningUp = true;
  try {
    await client.register(name, password, code, realName);
    if (isWanted()) go(room ? conversationAddress(room) : '#/', { replace: true });
  } finally {
    isSigningUp = false;
  }
}

const showFailure = failure =>
  toast(
    failure.code === 'INVITE_CODE_NEEDED'
      ? `${NOT_VALID} If it was for a room, ask for a new link.`
      : errorMessage(failure),
  );

/**
 * Follows the invitation link in the address for a signed-in user. The team's link has no room, and only opens the
 * chat. Joining a room needs a confirmation, because any website can open such a link.
 */
export async function followInvitation() {
  const { code } = parseAddress(location.hash);
  if (!code || isSigningUp) return;
  go('#/', { replace: true });
  const isWanted = beginNavigation();
  try {
    const found = await client.request('INVITATION', { invite_code: code });
    const { room } = found;
    if (!room) return;
    const pages = await Promise.all(roomsOf(found).map(pattern => client.request('ROOMS', { pattern, limit: 1 })));
    if (pages.every(({ rooms }) => rooms[0]?.member)) return isWanted() && go(conversationAddress(room));
    openPrompt(
      'Invitation to a room',
      html`<${Invitation} code=${code} room=${room} text=${invitationText(found)} isOne=${pages.length === 1} />`,
    );
  } catch (failure) {
    showFailure(failure);
  }
}

function Invitation({ code, room, text, isOne }) {
  const join = async () => {
    closeDialog();
    const isWanted = beginNavigation();
    try {
      await client.request('USE_INVITE_CODE', { invite_code: code }, { write: true });
      if (isWanted()) go(conversationAddress(room));
    } catch (failure) {
      showFailure(failure);
    }
  };
  return html`
    <p>${text}. ${isOne ? 'Its' : 'Their'} members will see your name.</p>
    <div class="buttons"><button type="button" class="button primary" onClick=${join}>${isOne ? 'Join the room' : 'Join the rooms'}</button><button
      type="button" class="button quiet" onClick=${closeDialog}>Cancel</button></div>`;
}
