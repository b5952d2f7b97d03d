// The panel of a room's pinned messages.

/** @import { Open } from '../core/state.js' */
import { html, useEffect } from '/lib/preact.js';
import { canModerate, client, useChat } from './client.js';
import { conversationAddress } from './address.js';
import { attempt } from './message.js';
import { Panel } from './panel.js';
import { formatted } from './text.js';
import { Name } from './parts.js';
import { moment } from './time.js';

/** @param {{ open: Open }} props */
export function Pins({ open }) {
  const { name, pins, room } = open;
  const me = useChat(state => state.me);
  useEffect(() => { attempt(client.loadPins()); }, [name]);
  const unpin = seq => attempt(client.request('UNPIN', { room: name, seq }, { write: true }).then(() => client.loadPins()));
  return html`
    <${Panel} name=${name} panel="pins" heading="Pinned">
      ${!pins ? html`<p class="hint">Loading…</p>`
        : pins.length === 0 ? html`<p class="hint">Nothing is pinned. ${canModerate(room) ?
          'Pin what everybody should find: choose “More” at a message.' : 'Moderators pin what everybody should find.'}</p>`
        : html`<ul class="cards">
            ${pins.map(({ seq, sender, text, time }) => html`
              <li key=${seq} class="card">
                <p class="message-head"><span class="sender"><${Name} of=${sender} /></span> <time>${moment(time)}</time></p>
                <div class="text" dir="auto">${formatted(text ?? 'Deleted message', me)}</div>
                <p class="card-foot"><a href=${conversationAddress(name, seq)}>Show in the room</a>
                  ${canModerate(room) && html`<button type="button" class="link-button"
                    onClick=${() => unpin(seq)}>Unpin</button>`}</p>
              </li>`)}
          </ul>`}
    <//>`;
}
