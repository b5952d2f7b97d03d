// The strip above a message box. It shows the unsent text that neither a box nor the message list shows, newest first.

/** @import { Unsent } from '../core/unsent.js' */
import { namesOf } from '../core/files.js';
import { fromUnsent } from '../core/messages.js';
import { firstUnreadSeq } from '../core/unread.js';
import { hasContent, isDraft, isMessage, unsentIn } from '../core/unsent.js';
import { html } from '/lib/preact.js';
import { conversationAddress, threadAddress } from './address.js';
import { client, useChat } from './client.js';
import { singleClick } from './confirm.js';
import { Failure } from './message.js';
import { Icon } from './parts.js';

/**
 * `isElsewhere` selects the records that a box or a list shows. While the user `isBehind` with reading, the end of the
 * list may be out of sight, so its messages are repeated here. `resume` opens a draft in its box. It is missing if the
 * user can no longer write here.
 *
 * @param {{ name: string, isElsewhere: (record: Unsent) => boolean, isBehind?: boolean,
 *     resume?: (record: Unsent) => void }} props
 */
export function UnsentStrip({ name, isElsewhere, isBehind, resume }) {
  const isShown = (/** @type {Unsent} */ one) => !isElsewhere(one) || (isBehind && isMessage(one) && !one.root);
  const records = useChat(state => unsentIn(state, name)).filter(one => hasContent(one) && isShown(one));
  if (records.length === 0) return null;
  return html`<div class="cards unsent ${resume ? 'compact' : ''}">
    ${records.toReversed().map(record => html`<${Card} key=${record.key} record=${record} isRepeated=${isElsewhere(record)} resume=${resume} />`)}</div>`;
}

/**
 * Confirms the messages that the user has sent from within a backlog, until the user has read up to them.
 *
 * @param {{ name: string }} props
 */
export function SentNote({ name }) {
  const sent = useChat(state => (state.open?.name === name ? state.open.sentBehind : null)) ?? [];
  const ahead = useChat(state => sent.filter(seq => seq > (firstUnreadSeq(state, name) ?? Infinity)).length);
  if (ahead === 0) return null;
  return html`
    <p class="sent-note" role="status"><${Icon} name="check" size=${14} />${ahead === 1 ? 'Your message was sent.' : `Your ${ahead} messages were sent.`}
      <a href=${conversationAddress(name, sent.at(-ahead))}>Show</a></p>`;
}

/** @param {{ record: Unsent, isRepeated: boolean, resume?: (record: Unsent) => void }} props */
function Card({ record, isRepeated, resume }) {
  const { key, type, to, root, stage, payload, attachments } = record;
  const noun = payload.setting ?? (type === 'EDIT' ? 'edit' : 'draft');
  const state = isDraft(record)
    ? `${payload.setting ? 'Unsaved' : 'Unsent'} ${noun}`
    : `Waiting to be ${type === 'EDIT' ? 'saved' : 'sent'}`;
  const address = root ? threadAddress(to, root) : conversationAddress(to, payload.setting ? 'about' : payload.seq);
  const text = [payload.text, namesOf(attachments)].filter(Boolean).join('\n');
  return html`
    <section class="card ${isRepeated ? 'repeated' : ''}" aria-label=${isMessage(record) ? 'Unsent messages' : `Your ${noun}`}>
      <p class="removed" dir="auto">${text}</p>
      ${stage === 'failed' ? html`<${Failure} message=${fromUnsent(record)} conversation=${to} />` : html`
        <p class="card-foot"><span>${state}${root && ' in a thread'}</span>
          ${resume && !isRepeated && html`<a href=${address} onClick=${() => resume(record)}>Open</a>`}
          ${(isDraft(record) || type === 'SEND') && html`<button type="button" class="link-button"
            onClick=${singleClick(() => client.discard(key))}>Discard${isDraft(record) && ` the ${noun}`}</button>`}</p>`}
    </section>`;
}
