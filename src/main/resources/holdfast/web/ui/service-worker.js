// Registers the service worker, which opens the page when its server is gone and shows notifications. It needs a trusted
// certificate or this machine.

const RETRY_MS = 30_000;
const PATIENCE_MS = 20_000;

const identity = { createScriptURL: address => address };
const policy = globalThis.trustedTypes?.createPolicy('worker', identity) ?? identity;

/** @type {Promise<boolean>} */
let isRegistered = Promise.resolve(false);

/** Registers the worker, and retries if it could not load all files. The page also works without it. */
export function registerWorker() {
  isRegistered = register().catch(() => false);
}

async function register() {
  const registration = await navigator.serviceWorker.register(policy.createScriptURL('/worker.js'));
  const worker = registration.installing;
  worker?.addEventListener('statechange', () => {
    if (worker.state === 'redundant' && !registration.active) setTimeout(registerWorker, RETRY_MS);
  });
  return true;
}

/**
 * Waits until the worker is active. Returns its registration, or null if this browser does not run it.
 *
 * @returns {Promise<ServiceWorkerRegistration | null>}
 */
export async function activeWorker() {
  const known = await navigator.serviceWorker?.getRegistration().catch(() => null);
  if (known?.active) return known;
  if (!(await isRegistered)) return null;
  return Promise.race([navigator.serviceWorker.ready, new Promise(end => setTimeout(end, PATIENCE_MS, null))]);
}
