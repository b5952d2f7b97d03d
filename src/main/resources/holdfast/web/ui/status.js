// The status line, which shows whether the client is connected and to which server.

import { html, useEffect, useState } from '/lib/preact.js';
import { useChat } from './client.js';

const QUIET_MS = 1000; // A failover shorter than this is not shown.
const ELECTION_MS = 3000; // A period without a primary shorter than this is not shown.
const CERTIFICATE_MS = 3000; // After this long without a server, certificates are named as a possible cause.

let isSelfSigned = false;
pageLoader.probe.then(result => ({ isSelfSigned } = result));

/** Links to a page on each server, where the browser asks the user to accept the certificate. */
export const TrustLinks = ({ servers }) =>
  servers.map(
    ({ server_id: id, web }) =>
      html` <a key=${id} href="${web}/trusted" target="_blank" rel="noopener">server ${id}</a>`,
  );

/** Suggests accepting the certificates. To a script, an unaccepted certificate looks like a server that is down. */
function CertificateHint() {
  const servers = useChat(state => state.servers).filter(({ web }) => web?.startsWith('https:'));
  return html`<small> This browser may not have accepted the servers’ certificates.${servers.length > 0 &&
    html` Open each link once, then return here:<${TrustLinks} servers=${servers} />`}</small>`;
}

function useAfter(ms, since, active) {
  const [reached, setReached] = useState(false);
  useEffect(() => {
    setReached(false);
    if (!active) return undefined;
    const timer = setTimeout(() => setReached(true), Math.max(0, since + ms - Date.now()));
    return () => clearTimeout(timer);
  }, [since, active]);
  return reached && active;
}

export function ConnectionStatus() {
  const { status, server, since, solo, noPrimarySince, rejection } = useChat(state => state.connection);
  const [last, setLast] = useState(server);
  useEffect(() => {
    if (server) setLast(server);
  }, [server]);
  const lost = useAfter(QUIET_MS, since, status !== 'connected');
  const isLongLost = useAfter(CERTIFICATE_MS, since, status !== 'connected');
  const waits = useAfter(ELECTION_MS, noPrimarySince ?? 0, noPrimarySince !== null);
  const shown = server ?? last;
  const noServer = navigator.onLine
    ? 'Connecting to a server…'
    : 'You are offline. Your messages will be sent when you reconnect.';
  const text = waits
    ? 'Too few servers are up. You can still read, and your messages will be sent later.'
    : rejection
      ? rejection
      : lost || !shown
        ? noServer
        : `Connected to server ${shown.id}`;
  return html`
    <p class="status ${lost || waits ? 'lost' : ''}" role="status">
      <i aria-hidden="true"></i><span title=${lost ? null : shown?.address}>
        ${text}${solo && !lost && !waits ? ', alone: messages are on one disk only' : ''}
        ${isLongLost && isSelfSigned && navigator.onLine && html`<${CertificateHint} />`}</span>
    </p>`;
}
