// Polls every server for STATUS and ELECTIONS, each over its own WebSocket, so that polling continues when servers
// fail.

import { reachable } from '../core/servers.js';
import { addElections } from './model.js';

/** The interval between two requests to a server. */
const POLL_INTERVAL_MS = 500;

/** ELECTIONS is requested after each change of primary or term, and at least this often. */
const ELECTIONS_MS = 15_000;

/** The connection is reopened if the server sends nothing for this long. */
const SILENCE_MS_MAX = 4_000;

/** Back-off between connection attempts. */
const RETRY_MS_MIN = 500;
const RETRY_MS_MAX = 3_000;

const PROBE_MS_MAX = 2_000;

/** Storage key for the members' addresses, which are needed after a reload while the page's own server is down. */
const STORAGE_KEY = 'cluster.servers';

/**
 * Keeps `model.responses` and `model.reported` up to date.
 *
 * @param browser has fetch, WebSocket, storage, location, setTimeout and now
 */
export function pollServers(model, browser) {
  const links = new Map();

  function reach(web) {
    if (!links.has(web)) {
      links.set(web, linkTo(web, browser, onReply));
    }
  }

  function onReply(frame, sentAt) {
    const time = browser.now();
    if (frame.payload.elections) {
      // Estimate the clock offset, assuming that the response took half of the round trip.
      addElections(model, frame.from, frame.payload.elections, (time + sentAt) / 2 - frame.payload.now);
    } else {
      model.responses[frame.from] = { time, status: frame.payload };
      const addresses = reachable(frame.payload.servers, frame.web, frame.from)
        .map(row => row.web)
        .filter(Boolean);
      addresses.forEach(reach);
      storeAddresses(browser, addresses);
    }
  }

  [browser.location.origin, ...storedAddresses(browser)].forEach(reach);
}

function storedAddresses(browser) {
  return browser.storage.get(STORAGE_KEY) ?? [];
}

function storeAddresses(browser, addresses) {
  if (String(storedAddresses(browser)) !== String(addresses)) {
    browser.storage.set(STORAGE_KEY, addresses);
  }
}

/** Polls one server indefinitely, and reconnects when necessary. */
function linkTo(web, browser, onReply) {
  let backoff = RETRY_MS_MIN;

  async function connect() {
    // Probe with `fetch` first, because Chromium throttles WebSockets after ten failed attempts.
    try {
      await browser.fetch(`${web}/readyz`, { cache: 'no-store', signal: AbortSignal.timeout(PROBE_MS_MAX) });
    } catch {
      backoff = Math.min(RETRY_MS_MAX, backoff * 1.5);
      browser.setTimeout(connect, backoff);
      return;
    }
    backoff = RETRY_MS_MIN;
    poll(new browser.WebSocket(`${web.replace(/^http/, 'ws')}/ws`));
  }

  function poll(socket) {
    const sent = new Map(); // request id → time sent
    let id = 0;
    let server = null;
    let lastFrameAt = browser.now();
    let known = ''; // the primary and term at the time of the last ELECTIONS request
    let electionsAt = -Infinity;
    let isOpen = true;

    const send = type => {
      sent.set(++id, browser.now());
      socket.send(JSON.stringify({ type, id }));
    };

    function tick() {
      const now = browser.now();
      if (now - lastFrameAt > SILENCE_MS_MAX) {
        end();
      } else if (isOpen) {
        // Keep at most one request in flight, so that requests do not pile up at a paused server.
        if (socket.readyState === 1 && sent.size === 0) {
          send(server === null ? 'HELLO' : 'STATUS');
        }
        browser.setTimeout(tick, POLL_INTERVAL_MS);
      }
    }

    function end() {
      if (isOpen) {
        isOpen = false;
        socket.close();
        browser.setTimeout(connect, backoff);
      }
    }

    socket.onopen = () => send('HELLO');
    socket.onclose = end;
    socket.onmessage = ({ data }) => {
      const frame = JSON.parse(data);
      const sentAt = sent.get(frame.id);
      lastFrameAt = browser.now();
      if (sentAt === undefined || frame.type !== 'OK') {
        sent.delete(frame.id);
        return;
      }
      sent.delete(frame.id);
      if (frame.payload.protocol) {
        server = frame.payload.server_id;
        send('STATUS');
        return;
      }
      onReply({ from: server, web, payload: frame.payload }, sentAt);
      const present = `${frame.payload.primary}/${frame.payload.term}`;
      if (frame.payload.servers && (present !== known || lastFrameAt - electionsAt > ELECTIONS_MS)) {
        known = present;
        electionsAt = lastFrameAt;
        send('ELECTIONS');
      }
    };
    browser.setTimeout(tick, POLL_INTERVAL_MS);
  }

  connect();
  return web;
}
