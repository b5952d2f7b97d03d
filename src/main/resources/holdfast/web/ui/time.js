// Date and time formatting. The text is English; the 12-hour or 24-hour clock follows the device.

const hour12 = new Intl.DateTimeFormat(undefined, { hour: 'numeric' }).resolvedOptions().hour12;
const clockFormat = new Intl.DateTimeFormat('en', { hour: hour12 ? 'numeric' : '2-digit', minute: '2-digit', hour12 });
const weekday = new Intl.DateTimeFormat('en-GB', { weekday: 'long' });
const date = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'long' });
const shortDate = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' });
const longDate = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'long', year: 'numeric' });
const DAY = 24 * 3600 * 1000;

export const clock = time => clockFormat.format(time);

const midnight = time => new Date(time).setHours(0, 0, 0, 0);
const daysAgo = time => Math.round((midnight(Date.now()) - midnight(time)) / DAY);

export const sameDay = (a, b) => midnight(a) === midnight(b);

/** Formats a date separator: 'Today', 'Yesterday', 'Tuesday', 'Tuesday, 15 December', '15 December 2025'. */
export function day(time) {
  const ago = daysAgo(time);
  if (ago === 0) return 'Today';
  if (ago === 1) return 'Yesterday';
  if (ago > 0 && ago < 7) return weekday.format(time);
  const thisYear = new Date(time).getFullYear() === new Date().getFullYear();
  return thisYear ? `${weekday.format(time)}, ${date.format(time)}` : longDate.format(time);
}

/** Formats a time for lists: '14:02', 'Yesterday', 'Tue', '15 Dec'. */
export function shortTime(time) {
  const ago = daysAgo(time);
  if (ago === 0) return clock(time);
  if (ago === 1) return 'Yesterday';
  return ago > 0 && ago < 7 ? weekday.format(time).slice(0, 3) : shortDate.format(time);
}

/**
 * Formats a time for use in a sentence: 'at 14:02', 'yesterday at 14:02', 'on Tuesday at 14:02', 'on 15 December 2025'.
 */
export function relativeTime(time) {
  const ago = daysAgo(time);
  if (ago <= 0) return `at ${clock(time)}`;
  if (ago === 1) return `yesterday at ${clock(time)}`;
  return ago < 7 ? `on ${weekday.format(time)} at ${clock(time)}` : `on ${longDate.format(time)}`;
}

/** Says when a user of USERS was last online: 'Last seen at 14:02', 'Has not signed in yet'. */
export const lastSeenText = ({ last_seen: time, pending }, verb = 'Last seen') =>
  pending ? 'Has not signed in yet' : `${verb} ${relativeTime(time)}`;

/** Formats a time for the "New since" divider, with the day unless it is today: '14:02', 'Tuesday, 14:02'. */
export function since(time) {
  const ago = daysAgo(time);
  if (ago <= 0) return clock(time);
  return `${ago === 1 ? 'yesterday' : ago < 7 ? weekday.format(time) : date.format(time)}, ${clock(time)}`;
}

/** Formats a time for tooltips: 'Tuesday, 15 December 2026, 14:02'. */
export const full = time => `${weekday.format(time)}, ${longDate.format(time)}, ${clock(time)}`;
