// Input for WebClientScriptsTest: the type check must report exactly the marked lines.

import { html } from '/lib/preact.js';
import { client, useChat } from '/ui/client.js';

/** @param {Protocol.Events['MESSAGE']} event */
export const correct = event => `${event.conversation} ${event.seq + 1} ${event.files?.[0].name} ${event.text ?? ''}`;

/** @param {Protocol.Events['MESSAGE']} event */
export const misspelt = event => event.convrsation; // error

export const untyped = event => event.conversation; // error

/** @param {Protocol.Events['MESSAGE']} event */
export const mayBeDeleted = event => event.text.length; // error

/** @param {Protocol.Events['MESSAGE']} event */
export const mayBeAbsent = event => event.files.length; // error

export async function requests() {
  const { messages } = await client.request('HISTORY', { conversation: '#town', limit: 1 });
  await client.request('DELETE', { conversation: '#town', seq: messages[0].seq, for: 'me' }, { write: true });
  await client.request('HISTORY', { conversation: '#town', limt: 1 }); // error
  await client.request('HISTROY'); // error
  return messages[0].sendr; // error
}

export function Name() {
  const me = useChat(state => state.me.toUpperCase());
  useChat(state => state.conversatoins); // error
  return html`<button onClick=${event => event.preventDefault()}>${me}</button>`;
}
