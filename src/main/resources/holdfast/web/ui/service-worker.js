// Registers the service worker, which serves the web client while its server is down and shows notifications. Browsers
// allow it only with a trusted certificate or on localhost.

import { toast } from './layers.js';

const BACKOFF_MIN_MS = 1_000;
const BACKOFF_MAX_MS = 5 * 60_000;
const ACTIVATION_TIMEOUT_MS = 20_000;

// The user is notified once, after this many failed installations.
const QUIET_FAILURES = 3;
const NOT_INSTALLED =
  'Holdfast could not store its files in this browser, and will try again. Until then, push notifications do not work.';

const identity = { createScriptURL: address => address };
const policy = globalThis.trustedTypes?.createPolicy('worker', identity) ?? identity;

/** @type {Promise<boolean>} */
let isSupported = Promise.resolve(false);

/**
 * Registers the worker, and retries until it is installed. The page also works without it.
 *
 * @param {Promise<unknown>} loaded resolves when the page has its files, so that the worker finds them in the HTTP cache
 */
export function registerWorker(loaded) {
  isSupported = loaded.then(() => register(0));
}

async function register(failures) {
  const retry = () => {
    if (failures + 1 === QUIET_FAILURES) toast(NOT_INSTALLED);
    setTimeout(register, Math.min(BACKOFF_MAX_MS, BACKOFF_MIN_MS * 2 ** failures), failures + 1);
  };
  let container;
  try {
    container = navigator.serviceWorker;
    const registration = await container.register(policy.createScriptURL('/worker.js'));
    const worker = registration.installing;
    worker?.addEventListener('statechange', () => worker.state === 'redundant' && !registration.active && retry());
    return true;
  } catch (error) {
    // Retry only after network errors. Other causes, such as an untrusted certificate or blocked storage, are
    // permanent.
    const isTransient = container !== undefined && ['TypeError', 'AbortError', 'NetworkError'].includes(error.name);
    if (isTransient) retry();
    return isTransient;
  }
}

/**
 * Waits until the worker is active. Returns its registration, or null if this browser does not run it.
 *
 * @returns {Promise<ServiceWorkerRegistration | null>}
 */
export async function activeWorker() {
  const known = await navigator.serviceWorker?.getRegistration().catch(() => null);
  if (known?.active) return known;
  if (!(await isSupported)) return null;
  return Promise.race([
    navigator.serviceWorker.ready,
    new Promise(end => setTimeout(end, ACTIVATION_TIMEOUT_MS, null)),
  ]);
}
