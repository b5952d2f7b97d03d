// What people read when a request fails: one line per error code, which the page, the console and IRC clients show (ErrorSentences.java reads
// this file, too). {message|…} is the server's own sentence, or the one behind the bar if that is for programs; {wait|…} is the time to wait.
const SENTENCES = {
  OFFLINE: '{message|No server can be reached right now. Try again in a moment.}',
  BAD_FRAME: 'The server could not read this request. Reload the page, or update the program.',
  FRAME_TOO_LARGE: 'This is too long. Send it in parts.',
  UNKNOWN_TYPE: 'The servers cannot do that yet: they run an older version.',
  BAD_REQUEST: '{message|The server does not accept this.}',
  NOT_LOGGED_IN: '{message|You are signed out. Sign in again.}',
  BAD_CREDENTIALS: '{message|The name or the password is wrong.}',
  PASSWORD_EXPIRED: 'This password was for one use. Choose a new one.',
  USERNAME_TAKEN: '{message|This name is taken. Choose another one.}',
  INVITE_CODE_NEEDED: '{message|You need a valid invite code. Ask a member, or whoever runs the servers.}',
  NO_SUCH_USER: '{message|There is nobody of this name.}',
  NO_SUCH_ROOM: '{message|There is no such room, or you are not in it.}',
  NO_SUCH_MESSAGE: 'This message does not exist, or it was deleted.',
  FILE_MISSING: 'The server does not have this file. Attach it again.',
  ROOM_EXISTS: '{message|There is a room of this name. Join it, or choose another name.}',
  NOT_A_MEMBER: '{message|You are not in this room. Join it first.}',
  BLOCKED: 'They have blocked you and take no messages from you.',
  FORBIDDEN: '{message|You are not allowed to do that.}',
  LIMIT: '{message|This is more than the servers allow.}',
  INTERNAL: 'Something went wrong on the server. Its log says what.',
  FORGOTTEN: 'No server knows any more whether this was done. Look before you repeat it.',
  TLS_REQUIRED: 'This connection is not encrypted. Connect again with encryption.',
  RATE_LIMITED: 'Too many attempts. Try again in {wait|a moment}.',
  BUSY: 'The server is busy. Try again in a moment.',
  NO_PRIMARY: 'The servers cannot save anything right now. Try again in a moment.',
  BEHIND: 'This server has not caught up yet. Try again in a moment.',
  TIMEOUT: 'The servers did not answer in time. It may have been done all the same.',
  DISK_FULL: 'The disks of the servers are full. Tell whoever runs them.',
  SLOW_CONSUMER: 'The connection was too slow for all that is new. It catches up.',
  SHUTTING_DOWN: 'This server is stopping. Try again in a moment.',
};

const NAMES = { seq: 'number', username: 'name' };
const PROTOCOL_WORD = /[A-Z]{4}|request_id|_ms\b|\btoken\b|\bseqs?\b/;

const duration = ms => (ms === 0 ? '' : ms > 90_000 ? `${Math.ceil(ms / 60_000)} minutes` : `${Math.ceil(ms / 1000)} s`);

/**
 * The sentence for an error of a server.
 *
 * @param {{ code?: string, message?: string, retryAfter?: number } | null | undefined} error
 */
export function sentence(error) {
  const { code, message, retryAfter } = error ?? {};
  const said = (message ?? '').replace(/`([a-z][a-z_]*)`/g, (_, field) => `the ${NAMES[field] ?? field.replace(/_/g, ' ')}`).replace(/`/g, '');
  const values = { message: PROTOCOL_WORD.test(said) ? '' : said, wait: duration(retryAfter ?? 0) };
  const text = (SENTENCES[code] ?? '{message|It did not work.}').replace(/\{(\w+)\|(.+)\}/, (_, name, other) => values[name] || other);
  return text[0].toUpperCase() + text.slice(1).replace(/\.?$/, '.');
}
