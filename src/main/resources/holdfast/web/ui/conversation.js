// A conversation: its head, its messages, the box to write in, and a panel beside them.

import { html, useEffect, useMemo, useState } from '/lib/preact.js';
import { client, isRoom, sentence, title, useChat } from './client.js';
import { About } from './about.js';
import { go } from './address.js';
import { Composer } from './composer.js';
import { Head } from './head.js';
import { toast } from './layers.js';
import { Log } from './log.js';
import { attempt } from './message.js';
import { Pins } from './pins.js';
import { ConnectionStatus } from './status.js';
import { focusMessageBox, hasMouse } from './viewport.js';

export function Conversation({ name, address }) {
  const { panel } = address;
  const open = useChat(state => (state.open?.name === name ? state.open : null));
  const peerReadSeq = useChat(state => state.conversations.find(one => one.name === name)?.peerReadSeq ?? 0);
  const ignored = useChat(state => state.preferences.ignore ?? '');
  const [replyTo, setReplyTo] = useState(null);
  const [editing, setEditing] = useState(null);
  const isReady = open?.status === 'ready';

  useEffect(() => {
    if (isReady && hasMouse()) focusMessageBox();
  }, [isReady]);

  // Memoized, so that a new object does not make every message render again.
  const actions = useMemo(
    () => ({
      reply: message => {
        setReplyTo(message);
        focusMessageBox();
      },
      edit: message => setEditing(message.seq),
      endEdit: () => {
        setEditing(null);
        focusMessageBox();
      },
    }),
    [],
  );
  const editLast = () => {
    const last = open.messages.findLast(one => one.seq && one.sender === client.state.me && !one.deleted);
    if (last) setEditing(last.seq);
  };

  return html`
    <main class="conversation ${panel ? 'with-panel' : ''}">
      <${Head} name=${name} open=${open} panel=${panel} />
      ${open?.status === 'refused' ? html`<${Refused} name=${name} error=${open.error} />` : html`
        ${open && html`<${Log} key=${isReady} open=${open} address=${address} peerReadSeq=${peerReadSeq} ignored=${ignored}
          editing=${editing} actions=${actions} />`}
        <div class="phone-only"><${ConnectionStatus} /></div>
        ${open && html`<${Composer} name=${name} draft=${open.draft ?? ''} typing=${open.typing} replyTo=${replyTo}
          endReply=${() => setReplyTo(null)} editLast=${editLast} />`}`}
    </main>
    ${panel && isReady && (panel === 'pins' ? html`<${Pins} open=${open} />` : html`<${About} open=${open} />`)}`;
}

/** Says why a conversation cannot be shown, and what to do. */
function Refused({ name, error }) {
  const isInvited = useChat(state => state.invitedTo.includes(name));
  const act = run => async () => {
    try {
      await run();
      client.open(name);
    } catch (failure) {
      toast(
        ['FORBIDDEN', 'ROOM_EXISTS'].includes(failure.code)
          ? `${name} is private. Ask a moderator to invite you.`
          : sentence(failure),
      );
    }
  };
  if (error?.code === 'NOT_A_MEMBER' && isRoom(name)) {
    const decline = () => attempt(client.leaveRoom(name).then(() => go('#/')));
    return html`<div class="empty"><h2>${isInvited ? `You are invited to ${name}` : sentence(error).slice(0, -1)}</h2>
      <p>Join it to read and to write.</p>
      <button type="button" class="button primary" onClick=${act(() => client.joinRoom(name))}>Join ${name}</button>
      ${isInvited && html`<button type="button" class="button" onClick=${decline}>No, thanks</button>`}</div>`;
  }
  if (error?.code === 'NO_SUCH_ROOM') {
    return html`<div class="empty"><h2>There is no room ${name}</h2><p>It was closed, was never made, or is private. If there is none, you can make it.</p>
      <button type="button" class="button primary" onClick=${act(() => client.createRoom(name, {}))}>Create ${name}</button></div>`;
  }
  return html`<div class="empty"><h2>${error?.code === 'NO_SUCH_USER' ? `Nobody is named ${title(name)}` :
    'This cannot be shown'}</h2><p>${error?.code === 'NO_SUCH_USER' ?
      'Check the spelling, or choose “Write to somebody” in the list.' : sentence(error)}</p>
    <button type="button" class="button" onClick=${() => go('#/')}>To the list</button></div>`;
}
