// What people read when a request fails. errors.json has one sentence per error code, which the console and IRC
// clients show, too (ErrorMessages.java). In a sentence, {message|…} stands for the server's own message, or for the
// text after the bar if that message is meant for programs; {wait|…} stands for the time to wait.

import SENTENCES from './errors.json' with { type: 'json' };

const NAMES = { seq: 'number', username: 'name' };
const PROTOCOL_WORD = /[A-Z]{4}|request_id|_ms\b|\btoken\b|\bseqs?\b/;

const duration = ms =>
  ms === 0 ? '' : ms > 90_000 ? `${Math.ceil(ms / 60_000)} minutes` : `${Math.ceil(ms / 1000)} s`;

/**
 * The sentence for an error of a server.
 *
 * @param {{ code?: string, message?: string, retryAfter?: number } | null | undefined} error
 */
export function sentence(error) {
  const { code, message, retryAfter } = error ?? {};
  const said = (message ?? '')
    .replace(/`([a-z][a-z_]*)`/g, (_, field) => `the ${NAMES[field] ?? field.replace(/_/g, ' ')}`)
    .replace(/`/g, '');
  const values = { message: PROTOCOL_WORD.test(said) ? '' : said, wait: duration(retryAfter ?? 0) };
  const text = (SENTENCES[code] ?? '{message|It did not work.}').replace(
    /\{(\w+)\|(.+)\}/,
    (_, name, other) => values[name] || other,
  );
  return text[0].toUpperCase() + text.slice(1).replace(/\.?$/, '.');
}
