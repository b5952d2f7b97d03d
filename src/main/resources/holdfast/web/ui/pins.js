// The panel of a room's pinned messages, and the dialog of the user's saved messages.

/** @import { Open } from '../core/model.js' */
import { fromServer } from '../core/messages.js';
import { html, useEffect, useState } from '/lib/preact.js';
import { canModerate, client, errorMessage, title, useChat, useCopies, withRevisions } from './client.js';
import { conversationAddress } from './address.js';
import { Attachments } from './files.js';
import { closeDialog } from './layers.js';
import { attempt } from './message.js';
import { Panel } from './panel.js';
import { isKnownRoom, useRoomLinks } from './room-links.js';
import { formatted } from './text.js';
import { Name } from './parts.js';
import { relativeTime } from './time.js';

function CardText({ message }) {
  const links = useRoomLinks(message.text);
  return html`<div key=${links} class="text" dir="auto">${formatted(message.text ?? 'Deleted message', client.state.me, message, isKnownRoom)}</div>`;
}

/** @param {{ open: Open }} props */
export function Pins({ open }) {
  const { name, pins, room } = open;
  useEffect(() => {
    attempt(client.loadPins());
  }, [name]);
  const unpin = seq =>
    attempt(client.request('UNPIN', { room: name, seq }, { write: true }).then(() => client.loadPins()));
  return html`
    <${Panel} name=${name} panel="pins" heading="Pinned">
      ${!pins ? html`<p class="hint">Loading…</p>`
        : pins.length === 0 ? html`<p class="hint">Nothing is pinned. ${canModerate(room) ?
          'To pin a message, choose “More” on it.' : 'Moderators can pin important messages here.'}</p>`
        : html`<ul class="cards">
            ${pins.map(({ seq, sender, time }, at) => html`
              <li key=${seq} class="card">
                <p class="message-head"><span class="sender"><${Name} of=${sender} /></span> <time>${relativeTime(time)}</time></p>
                <${CardText} message=${pins[at]} />
                <${Attachments} conversation=${name} message=${pins[at]} />
                <p class="card-foot"><a href=${conversationAddress(name, seq)}>Show in the room</a>
                  ${canModerate(room) && html`<button type="button" class="link-button"
                    onClick=${() => unpin(seq)}>Unpin</button>`}</p>
              </li>`)}
          </ul>`}
    <//>`;
}

export function Saved() {
  const gaps = useChat(state => state.gaps);
  const [saved, setSaved] = useCopies(null);
  const [error, setError] = useState(null);
  const load = () =>
    withRevisions(async update => {
      const found = [];
      let page = null;
      do {
        page = await client.request('SAVED', page ? { before: page.next } : {});
        found.push(...page.messages);
      } while (page.more);
      setSaved(update(found));
    });
  useEffect(() => {
    setSaved(null);
    setError(null);
    load().catch(setError);
  }, [gaps]);
  const remove = (conversation, seq) =>
    attempt(client.request('SAVE', { conversation, seq, remove: true }, { write: true }).then(load));
  if (!saved && error) return html`<p class="notice bad" role="alert">${errorMessage(error)}</p>`;
  if (!saved) return html`<p class="hint">Loading…</p>`;
  if (saved.length === 0)
    return html`<p class="hint">Nothing is saved. Choose “More” on a message to save it here. Only you can see it.</p>`;
  return html`<ul class="cards">
    ${saved.map(({ conversation, seq, sender, time }, at) => html`
      <li key=${`${conversation}/${seq}`} class="card">
        <p class="message-head"><span class="sender"><${Name} of=${sender} /></span> <time>${title(conversation)}, ${relativeTime(time)}</time></p>
        <${CardText} message=${fromServer(saved[at])} />
        <${Attachments} conversation=${conversation} message=${fromServer(saved[at])} />
        <p class="card-foot"><a href=${conversationAddress(conversation, seq)} onClick=${closeDialog}>Show</a>
          <button type="button" class="link-button" onClick=${() => remove(conversation, seq)}>Remove</button></p>
      </li>`)}
  </ul>`;
}
