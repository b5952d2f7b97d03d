// Detects when the page's server has a different version of the web client.

const VERSION_HEADER = 'Holdfast-Web-Version';

const FIRST_CHECK_MS = 60_000;
const INTERVAL_MIN_MS = 1_000;
const INTERVAL_MAX_MS = 10 * 60_000;
// Maximum interval while the server is down, which probably means that it is being upgraded.
const INTERVAL_UNREACHABLE_MS = 10_000;
const TIMEOUT_MS = 10_000;

/**
 * Polls the page's server at growing intervals. Returns a function that resets the interval to the minimum.
 *
 * @param {Pick<import('./environment.js').Environment, 'fetch' | 'setTimeout' | 'clearTimeout'>} env
 * @param {string} ownVersion
 * @param {(version: string) => void} onOtherVersion
 */
export function watchVersion(env, ownVersion, onOtherVersion) {
  let timer;
  let interval;
  const schedule = ms => {
    interval = ms;
    env.clearTimeout(timer);
    timer = env.setTimeout(check, ms);
  };
  const check = async () => {
    const options = { method: 'HEAD', cache: 'no-store', signal: AbortSignal.timeout(TIMEOUT_MS) };
    const response = await env.fetch('/', options).catch(() => null);
    const version = response?.ok && response.headers.get(VERSION_HEADER);
    if (version && version !== ownVersion) onOtherVersion(version);
    schedule(Math.min(2 * interval, response?.ok ? INTERVAL_MAX_MS : INTERVAL_UNREACHABLE_MS));
  };
  schedule(FIRST_CHECK_MS);
  return () => schedule(INTERVAL_MIN_MS);
}
