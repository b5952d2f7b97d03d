// Small shared components: icons, names, avatars and presence.

import { html } from '/lib/preact.js';
import { senderName, useProfile } from './client.js';
import { nameHash } from './name-hash.js';

// Stroked paths on a 20 by 20 grid.
const ICONS = {
  at: 'M13 10a3 3 0 1 0-6 0 3 3 0 0 0 6 0Zm0-3v4a2 2 0 0 0 4 0v-1a7 7 0 1 0-2.8 5.6',
  back: 'M12 4.5 6.5 10l5.5 5.5',
  bell: 'M5.5 8a4.5 4.5 0 0 1 9 0c0 4 1.5 5.5 1.5 5.5H4S5.5 12 5.5 8ZM8.5 16.2a1.7 1.7 0 0 0 3 0',
  bookmark: 'M5.5 3.5h9v13L10 13l-4.5 3.5z',
  camera: 'M3 6.5h3l1.2-2h5.6l1.2 2h3v9H3zM10 13.2a2.6 2.6 0 1 0 0-5.2 2.6 2.6 0 0 0 0 5.2Z',
  check: 'm4.5 10.5 3.5 3.5 7.5-8',
  clip: 'm15.5 9.5-5.6 5.6a3.5 3.5 0 0 1-5-5l6-6a2.3 2.3 0 0 1 3.3 3.3l-6 6a1.1 1.1 0 0 1-1.6-1.6l5.4-5.4',
  close: 'm5.5 5.5 9 9m0-9-9 9',
  copy: 'M8 7.5h7.5v8H8zM12.5 7.5V4.5H5v8h3',
  down: 'M10 4.5v11m-4.5-4.5 4.5 4.5 4.5-4.5',
  edit: 'M4 16l.8-3.2 8-8a1.7 1.7 0 0 1 2.4 2.4l-8 8L4 16Z',
  exit: 'M8 4H4.5v12H8M12 6.5l3.5 3.5-3.5 3.5M15 10H8',
  file: 'M5 3h6.5L15 6.5V17H5zM11.5 3v3.5H15',
  gear: 'M3.5 6h7m4 0h2M3.5 14h2m4 0h7M12.5 8a2 2 0 1 0 0-4 2 2 0 0 0 0 4ZM7.5 16a2 2 0 1 0 0-4 2 2 0 0 0 0 4Z',
  hash: 'M8 3.5 6.5 16.5M13.5 3.5 12 16.5M4 7.5h12.5M3.5 12.5H16',
  link: 'M8.5 11.5a3 3 0 0 0 4.3 0l2.3-2.3a3 3 0 0 0-4.3-4.3l-.8.8M11.5 8.5a3 3 0 0 0-4.3 0l-2.3 2.3a3 3 0 0 0 4.3 4.3l.8-.8',
  lock: 'M5 9h10v7H5zM7 9V6.5a3 3 0 0 1 6 0V9',
  more: 'M4.5 10h.01M10 10h.01M15.5 10h.01',
  muted: 'M5.5 8a4.5 4.5 0 0 1 9 0c0 4 1.5 5.5 1.5 5.5H4S5.5 12 5.5 8ZM8.5 16.2a1.7 1.7 0 0 0 3 0M3.5 3l13 14',
  next: 'm8 4.5 5.5 5.5L8 15.5',
  people:
    'M7.5 9.5a2.7 2.7 0 1 0 0-5.4 2.7 2.7 0 0 0 0 5.4ZM2.5 16c0-2.8 2.2-4.3 5-4.3s5 1.5 5 4.3M13 4.4a2.7 2.7 0 0 1 0 4.8M14.5 12c1.8.6 3 1.9 3 4',
  pin: 'M7 3.5h6l-.7 5 2.2 3h-9l2.2-3-.7-5ZM10 11.5v5.5',
  plus: 'M10 4.5v11M4.5 10h11',
  reply: 'M8 5 3.5 9.5 8 14M4 9.5h7.5c3 0 5 1.8 5 5.5',
  search: 'M9 14.5a5.5 5.5 0 1 0 0-11 5.5 5.5 0 0 0 0 11ZM13 13l4 4',
  send: 'M10 16V4.5M5 9.5l5-5 5 5',
  shield: 'M10 3 4 5v4.5c0 3.6 2.4 6.2 6 7.5 3.6-1.3 6-3.9 6-7.5V5l-6-2Z',
  smile:
    'M10 17a7 7 0 1 0 0-14 7 7 0 0 0 0 14ZM7.2 11.5c.6 1.2 1.6 1.8 2.8 1.8s2.2-.6 2.8-1.8M7.8 8.2h.01M12.2 8.2h.01',
  star: 'm10 3 2.1 4.6 5 .6-3.7 3.4 1 4.9-4.4-2.5-4.4 2.5 1-4.9-3.7-3.4 5-.6z',
  thread: 'M3.5 4h13v9.5H9l-3.5 3v-3h-2zM6.8 7.3h6.4M6.8 10.2h4',
  unread: 'M11 4.5H3.5v12h12V9M15.5 6.5a2 2 0 1 0 0-4 2 2 0 0 0 0 4Z',
  trash: 'M4 6h12M8 6V4h4v2M5.5 6l.7 10.5h7.6L14.5 6',
};

export const Icon = ({
  name,
  size = 20,
}) => html`
  <svg class="icon ${name === 'more' ? 'dotted' : ''}" viewBox="0 0 20 20" width=${size} height=${size} aria-hidden="true"><path
    d=${ICONS[name]} /></svg>`;

/** Formats a count: '1 member', '2 members'. */
export const count = (number, thing, things = `${thing}s`) => `${number} ${number === 1 ? thing : things}`;

/** Returns the `data-more` of a list that shows at most `max` of its `matches`. The styles put it below the list. */
export const moreHint = (matches, max) => (matches > max ? 'Keep typing to see other matches.' : null);

/** A button that shows only an icon. Its label is both its accessible name and its tooltip. */
export const IconButton = ({
  icon,
  label,
  size = 20,
  ...rest
}) => html`
  <button type="button" class="icon-button" aria-label=${label} title=${label} ...${rest}><${Icon} name=${icon}
    size=${size} /></button>`;

const BADGE_MAX = 99;

/** Formats an unread count. Counts above BADGE_MAX are not known exactly. */
export const badge = number => (number > BADGE_MAX ? `${BADGE_MAX}+` : String(number));

const TONES = 8;

/** Derives an account's colour from its name. */
const tone = name => nameHash(name) % TONES;

export function Avatar({ name, online = undefined, small = false }) {
  const { avatar } = useProfile(name);
  return html`
    <span class="avatar tone-${tone(name)} ${small ? 'small' : ''}"
      data-letter=${name.replace(/[^a-z0-9]/g, '').slice(0, 1).toUpperCase()} aria-hidden="true">
      ${avatar && html`<img src=${avatar} alt="" />`}
      ${online === undefined ? null : html`<i class="presence ${online ? 'online' : ''}"></i>`}
    </span>`;
}

/**
 * Shows a user's real name and username. The username is always shown and never truncated, because anyone can choose
 * any real name. For an account without a real name, `otherwise` is shown.
 */
export function Name({ of, otherwise = senderName(of) }) {
  const { name, kind } = useProfile(of);
  return html`<${Names} name=${name} username=${of} otherwise=${otherwise} kind=${kind} />`;
}

/** Like `Name`, for a caller that already has the real name. */
export function Names({ name, username, otherwise = username, kind = undefined }) {
  const mark = kind && html` <span class="kind">${kind}</span>`;
  if (name)
    return html`<span class="names"><bdi class="real-name">${name}</bdi> <bdi class="username">@${username}</bdi>${mark}</span>`;
  return html`<bdi>${otherwise}</bdi>${mark}`;
}

/** The icon or avatar before a conversation's name in lists. */
export const ConversationIcon = ({ name, online = undefined, isPrivate = false, isGroup = false }) =>
  name.startsWith('#')
    ? html`<span class="sign" aria-hidden="true"><${Icon} name=${isGroup ? 'people' : isPrivate ? 'lock' : 'hash'} size=${16} /></span>`
    : html`<${Avatar} name=${name.slice(1)} online=${online} small />`;
