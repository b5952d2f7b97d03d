// User-facing error messages. errors.json has one sentence per error code. The console and the IRC gateway use the same
// file (see ErrorMessages.java).
//
// A sentence may contain a placeholder. {message|fallback} stands for the server's message, and {wait|fallback} for the
// time until a retry is allowed. The fallback is used if the value is missing, or if the server's message contains
// protocol terms.

import MESSAGES from './errors.json' with { type: 'json' };

const NAMES = {
  seq: 'number',
  username: 'name',
  new: 'new password',
  old: 'current password',
  to: 'recipient',
  face: 'picture',
};
const PROTOCOL_WORD = /[A-Z]{4}|request_id|_ms\b|\btoken\b|\bseqs?\b/;

const duration = ms =>
  ms === 0 ? '' : ms > 90_000 ? `${Math.ceil(ms / 60_000)} minutes` : `${Math.ceil(ms / 1000)} s`;

/**
 * Returns the user-facing sentence for a server error.
 *
 * @param {{ code?: string, message?: string, retryAfter?: number } | null | undefined} error
 */
export function errorMessage(error) {
  const { code, message, retryAfter } = error ?? {};
  const serverText = (message ?? '')
    .replace(/`([a-z][a-z_]*)`/g, (_, field) => `the ${NAMES[field] ?? field.replace(/_/g, ' ')}`)
    .replace(/`/g, '');
  const values = { message: PROTOCOL_WORD.test(serverText) ? '' : serverText, wait: duration(retryAfter ?? 0) };
  const text = (MESSAGES[code] ?? '{message|It did not work.}').replace(
    /\{(\w+)\|(.+)\}/,
    (_, name, other) => values[name] || other,
  );
  return text[0].toUpperCase() + text.slice(1).replace(/\.?$/, '.');
}

/**
 * Returns the sentence for a session that the servers have rejected. The user has typed nothing that could be wrong.
 *
 * @param {{ message?: string }} error
 */
export const signOutReason = ({ message }) =>
  message && !PROTOCOL_WORD.test(message) ? `You were signed out: ${message}.` : 'You were signed out. Sign in again.';
