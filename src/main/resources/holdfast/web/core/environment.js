import { Attention } from './attention.js';
import { blobStore } from './files.js';
import { prepare } from './images.js';

// The browser APIs that the client uses. Tests replace the clock, the network and the storage here.

/** @typedef {ReturnType<typeof browserEnvironment>} Environment */

export function browserEnvironment() {
  return {
    origin: location.origin,
    fetch: (address, options) => fetch(address, options),
    WebSocket,
    // A socket to `origin` that is already connecting, if any.
    firstSocket: pageLoader.socket,
    // A probe of `origin` that was already sent, if any.
    firstProbe: pageLoader.probe,
    storage: () => localStorage,
    tabStorage: () => sessionStorage,
    blobs: blobStore(),
    prepare,
    locks: navigator.locks,
    randomId,
    random: Math.random,
    // Date.now jumps when the clock is set, so durations are measured with `monotonic`.
    now: () => Date.now(),
    monotonic: () => performance.now(),
    setTimeout: (callback, ms) => setTimeout(callback, ms),
    clearTimeout: timer => clearTimeout(timer),
    client: `web page, ${browserName(navigator.userAgent)}`,
    isOnline: () => navigator.onLine,
    isVisible: () => document.visibilityState === 'visible',
    attention: new Attention(),
    onWake(callback) {
      document.addEventListener('visibilitychange', () => document.visibilityState === 'visible' && callback());
      addEventListener('pageshow', event => event.persisted && callback());
      for (const type of ['online', 'offline']) addEventListener(type, callback);
    },
    onHide: callback => addEventListener('pagehide', callback),
    onStorage: callback => addEventListener('storage', event => callback(event.key)),
  };
}

// Describes the browser and the device for the list of sessions.
function browserName(agent) {
  const browser = ['Firefox', 'Edg', 'OPR', 'Chrome', 'Safari'].find(name => agent.includes(name)) ?? 'unknown browser';
  const device = ['Android', 'iPhone', 'iPad', 'Windows', 'Mac', 'Linux'].find(name => agent.includes(name));
  return ({ Edg: 'Edge', OPR: 'Opera' }[browser] ?? browser) + (device ? ` on ${device}` : '');
}

export function randomId() {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join('');
}
