// The panel of a thread: its first message, the replies, and a message box of its own.

/** @import { Open } from '../core/model.js' */
import { openedThread } from '../core/model.js';
import { belongsTo } from '../core/state.js';
import { html, useEffect, useLayoutEffect, useMemo, useRef } from '/lib/preact.js';
import { client, isRoom, errorMessage, title } from './client.js';
import { togglePanel } from './address.js';
import { PanelAlerts } from './back.js';
import { Composer, useWriting } from './composer.js';
import { leaveOverlayEntry } from './layers.js';
import { Log } from './log.js';
import { attempt } from './message.js';
import { IconButton } from './parts.js';
import { ConnectionStatus } from './status.js';
import { focusMessageBox, isTouchScreen, REPLY_BOX } from './viewport.js';

/** @param {{ open: Open, isReplaying: boolean, address: any, ignored: string }} props */
export function ThreadPanel({ open, isReplaying, address, ignored }) {
  const { name, room } = open;
  const { root, reply } = address;
  const thread = open.thread?.root === root ? open.thread : null;
  const isReady = thread?.status === 'ready';
  const heading = useRef();

  const isDue = !thread && open.status === 'ready';
  useEffect(() => {
    if (isDue) client.openThread(root, reply);
  }, [isDue]);
  useEffect(() => {
    if (thread && !(isReady && thread.messages.some(message => message.seq === reply))) client.openThread(root, reply);
  }, [reply]);
  const lastName = useRef(name);
  useLayoutEffect(() => {
    // A rename changes the address too, while the user may be typing elsewhere.
    if (!isTouchScreen() && lastName.current === name) focusMessageBox(REPLY_BOX);
    lastName.current = name;
  }, [address]);
  useEffect(() => {
    if (isTouchScreen() && document.activeElement.id !== REPLY_BOX) heading.current.focus();
    return () => client.closeThread(root);
  }, []);

  // Append the user's unsent replies, which need no server. They are kept with the conversation's messages.
  const messages = useMemo(() => {
    const sent = isReady ? thread.messages : [];
    const isUnsent = one => one.seq === null && !sent.some(({ requestId }) => requestId === one.requestId);
    return [...sent, ...open.messages.filter(one => isUnsent(one) && belongsTo({ root, messages: sent }, one))];
  }, [isReady, thread?.messages, open.messages]);
  const writing = useWriting(messages, name, root);
  const { editing, actions } = writing;
  const target = useMemo(() => ({ seq: reply }), [reply]);
  const status = isReady ? 'ready' : 'loading';
  const shown = { ...open, ...(thread ?? openedThread(root, 0)), messages, status, unreadSince: null };

  const close = () => leaveOverlayEntry(() => togglePanel(name, 'thread', 'thread'));
  const onKeyDown = event => event.key === 'Escape' && !event.defaultPrevented && close();
  return html`
    <aside class="panel thread" aria-labelledby="panel-heading" onKeyDown=${onKeyDown}>
      <header class="panel-head">
        <${PanelAlerts} name=${name} root=${root} />
        <h2 id="panel-heading" ref=${heading} tabindex="-1">Thread <small>${isRoom(name) ? 'in' : 'with'} ${title(name)}</small></h2>
        ${isReady && room && html`<${IconButton} icon=${thread.isMuted ? 'muted' : 'bell'} label="Mute this thread"
          aria-pressed=${thread.isMuted} onClick=${() => attempt(client.muteThread(!thread.isMuted))} />`}
        <${IconButton} icon="close" label="Close" onClick=${close} />
      </header>
      ${thread?.isMuted && html`<p class="hint thread-note" role="status">Muted: only mentions notify you.</p>`}
      ${thread?.status === 'rejected' ? html`
        <div class="empty"><p role="alert">${errorMessage(thread.error)}</p>
          <button type="button" class="button" onClick=${() => client.openThread(root, reply)}>Try again</button></div>` : html`
        <${Log} key=${isReady} open=${shown} root=${root} address=${target} peerReadSeq=${0} ignored=${ignored} editing=${editing}
          isReplaying=${isReplaying} actions=${actions} />`}
      <div class="phone-only"><${ConnectionStatus} /></div>
      <${Composer} writing=${writing} hasList=${thread?.status !== 'rejected'} />
    </aside>`;
}
