// Renders message text as elements: quotes, lists, links, code, mentions, rooms, *bold*, _italic_ and ~struck~. Text is
// never interpreted as HTML. Styles follow Slack; in CommonMark, *one star* would be italic.

import { html } from '/lib/preact.js';
import { conversationAddress } from './address.js';
import { folded } from './folding.js';
import { BLOCKS, canParse, parse } from './markdown.js';

const FENCE = /```(?:[\w+-]*\n)?([\s\S]+?)\n?```/g;
// A code block has its own lines, so the line breaks around it are dropped.
const BLOCK = new RegExp(`\\n?${FENCE.source}\\n?`, 'g');
const DIRECTION_MARKS = /[\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/g;
// Matches `code`, [label](address), or style markers within one line. A marker must be at a word boundary, so that
// 2*3*4, snake_case and *.js are left alone.
const STYLED = new RegExp(
  [
    '`(?<code>[^`\\n]+)`',
    '\\[(?<label>[^[\\]\\n]{1,200})\\]\\((?<address>(?:https?://|mailto:)(?:[^\\s()<>]|\\([^\\s()<>]*\\)){1,2000})\\)',
    '(?<=^|[\\s([{"\'“„‘«*_~])(?<sign>(?<!\\*)\\*\\*?|(?<!_)_|(?<!~)~~?)(?!\\s|\\k<sign>)' +
      '(?=\\S{0,8}[\\p{L}\\p{N}\\p{Extended_Pictographic}])' +
      '(?<inner>(?:`[^`\\n]+`|(?!\\k<sign>)[^`\\n]|(?<=[\\p{L}\\p{N}])\\k<sign>(?=[\\p{L}\\p{N}]))+)' +
      '(?<!\\s)\\k<sign>(?=[^\\p{L}\\p{N}\\s/]{0,4}(?:\\s|$))',
  ].join('|'),
  'gu',
);
const WORD =
  /\b(?:https?:\/\/|mailto:)[^\s<>"`\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]+|(?<![\w@#/.-])[@#][a-z0-9][a-z0-9_.-]{0,31}|(?<![\w@#/:.+-])(?<mailbox>[a-z0-9][\w.+-]{0,63}@(?:[a-z0-9-]{1,63}\.){1,8}[a-z]{2,24})(?![\w@-]|[.:]\w)/gi;
const ONLY_EMOJI =
  /^(?:\p{Extended_Pictographic}[\u{FE0F}\u{1F3FB}-\u{1F3FF}]?(?:\u200D\p{Extended_Pictographic}\uFE0F?)*\s*){1,4}$/u;
const MAX_LINK_LABEL = 80; // Characters of a web address that are shown.
const DESTINATION_CHARACTERS_MAX = 259; // The longest name in the DNS, with a port.
// White space and letters that look like it, with any invisible characters between them.
const BLANK = '\\s\\p{Cc}\\u115f\\u1160\\u2800\\u3164\\uffa0\\u{1d159}';
const PADDING = new RegExp(`[${BLANK}][${BLANK}\\p{Cf}\\p{Default_Ignorable_Code_Point}]*`, 'gu');
const MORE_RECIPIENTS = /^(to|cc|bcc)$/i; // The fields of a mailto URL that add recipients (RFC 6068).
const STACKED_MARKS = /(\p{M}{4})\p{M}+/gu;

/** Returns the [begin, end] offsets of the search words in a text. */
function matchesIn(text, words) {
  const parts = folded(words)
    .replace(/["“”„‟«»*]/g, ' ')
    .split(/\s+/)
    .filter(Boolean)
    .map(word => word.replace(/[.*+?^${}()|[\]\\]/g, '\\$&'));
  if (parts.length === 0) return [];
  let plain = '';
  const places = []; // For each character of `plain` (the folded text), its offset in the original text.
  let at = 0;
  for (const character of text) {
    const fold = folded(character);
    for (let i = 0; i < fold.length; i++) places.push(at);
    plain += fold;
    at += character.length;
  }
  places.push(text.length);
  const matches = [...plain.matchAll(new RegExp(parts.join('|'), 'g'))];
  return matches.map(match => [places[match.index], places[match.index + match[0].length]]);
}

/** Returns the text with the search words highlighted. */
export function marked(text, words) {
  const shown = [];
  let at = 0;
  for (const [begin, end] of matchesIn(text, words)) {
    shown.push(text.slice(at, begin), html`<mark>${text.slice(begin, end)}</mark>`);
    at = end;
  }
  return at === 0 ? text : [...shown, text.slice(at)];
}

/** Splits a text by a pattern. Maps each match with onMatch(match), and the text between matches with rest(text). */
function split(text, pattern, onMatch, rest) {
  const parts = [];
  let end = 0;
  for (const match of text.matchAll(pattern)) {
    if (match.index > end) parts.push(rest(text.slice(end, match.index)));
    parts.push(onMatch(match));
    end = match.index + match[0].length;
  }
  if (end < text.length) parts.push(rest(text.slice(end)));
  return parts;
}

const withWords = mention => text =>
  split(
    text,
    WORD,
    ({ 0: word, index, groups }) => {
      const bare = trimmed(word);
      const after = word.slice(bare.length);
      if (/^[@#]/.test(bare)) return mention(word, bare);
      const address = groups.mailbox ? `mailto:${bare}` : bare;
      return [link(address, text.charAt(index + word.length).search(DIRECTION_MARKS) === 0), after];
    },
    plain => plain,
  );

/** Strips sentence punctuation from the end of a link or a name. Links may end with a hyphen or an underscore. */
function trimmed(word) {
  if (/^[@#]/.test(word)) return word.replace(/[._-]+$/, '');
  let end = word.length;
  while ('.,:;!?\'"*'.includes(word[end - 1])) end--;
  let open = 0; // Unclosed parentheses. Counted only once, because a word may have thousands.
  for (let i = 0; i < end; i++) open += word[i] === '(' ? 1 : word[i] === ')' ? -1 : 0;
  for (; open < 0 && word[end - 1] === ')'; open++) end--;
  return word.slice(0, end);
}

/** Returns the words of a text that could name a room, with and without trailing punctuation. */
export function roomNamesIn(text) {
  const words =
    (text.includes('#') &&
      text
        .toLowerCase()
        .replace(/[*~]|(?<!\w)_/g, ' ')
        .match(WORD)) ||
    [];
  return [...new Set(words.filter(word => word.startsWith('#')).flatMap(word => [trimmed(word), word]))];
}

const ALL = /^@(all|here|channel|everyone)$/i; // Everybody in the room.

/**
 * Renders a username as a mention, but only if the server lists that user as notified or mentioned in the message.
 * `bare` is the word without trailing punctuation.
 */
const mentionsOf =
  ({ notifies = [], notifiesAll = false, mentions = [] }, me) =>
  (word, bare) => {
    const nameIn = names => [word, bare].find(each => names.includes(each.slice(1).toLowerCase()));
    const shown = nameIn(notifies) ?? (ALL.test(bare) ? null : nameIn(mentions));
    if (!shown)
      return ALL.test(bare) && (notifiesAll || nameIn(mentions))
        ? [html`<span class="mention me">${bare}</span>`, word.slice(bare.length)]
        : word;
    const name = shown.toLowerCase();
    return [
      html`<a class="mention ${name.slice(1) === me ? 'me' : ''}" dir="ltr" href=${conversationAddress(name)}>${shown}</a>`,
      word.slice(shown.length),
    ];
  };

/**
 * Renders a room's name as a link, if the room is known. Trailing punctuation is left out of the link, unless it is
 * part of the name.
 */
function roomLink(word, bare, isKnown) {
  const typed = [word, bare].find(each => isKnown(each.toLowerCase()));
  if (!typed) return word;
  const name = typed.toLowerCase();
  return [html`<a class="mention" dir="ltr" href=${conversationAddress(name)}>${typed}</a>`, word.slice(typed.length)];
}

/**
 * Renders a bare URL as a link. The real host or mailbox is appended, unless the visible part of the URL already shows
 * it exactly.
 *
 * @param endsInvisibly whether an invisible character follows the URL, making the next text look like part of it
 */
function link(address, endsInvisibly) {
  if (!destination(address)) return address;
  const typed = address.replace(/^mailto:/i, '');
  const shown = typed.slice(0, MAX_LINK_LABEL);
  const rest = typed.slice(MAX_LINK_LABEL); // Hidden, but included when the text is copied.
  const text = [shown, rest && html`<span class="link-rest">${rest}</span>`];
  const { 0: head, 1: authority } = typed.match(/^(?:https?:\/\/)?([^/?#]*)/i);
  const isEvident = head.length <= shown.length && authority.toLowerCase() === destination(address).toLowerCase();
  if (!isEvident || endsInvisibly) return withDestination(html`<bdi dir="ltr">${text}</bdi>`, address);
  // Set the direction explicitly, so that preceding direction marks cannot reverse the URL.
  return html`<a dir="ltr" href=${address} target="_blank" rel="noopener noreferrer" title=${rest ? address : null}>${text}</a>`;
}

/**
 * Returns a URL's real destination: its host name in ASCII, or the email address of a mailto URL. Returns null if the
 * URL is invalid, or if it is a mailto URL that names further recipients in a to, cc or bcc field.
 */
function destination(address) {
  try {
    const { host, pathname, protocol, searchParams } = new URL(address);
    if (protocol === 'mailto:' && [...searchParams.keys()].some(name => MORE_RECIPIENTS.test(name))) return null;
    const found = protocol === 'mailto:' ? pathname : host;
    return found.length <= DESTINATION_CHARACTERS_MAX ? found : null;
  } catch {
    return null;
  }
}

const withDestination = (label, address) =>
  html`<a href=${address} target="_blank" rel="noopener noreferrer" title=${address}>${label} <bdi
    class="link-host" dir="ltr" translate="no">(${destination(address)})</bdi></a>`;

/**
 * Sanitizes a link's label. Removes characters that could hide the destination shown after the label, by covering it or
 * pushing it out of view.
 */
const cleanLabel = label =>
  plain(label).replace(DIRECTION_MARKS, '').replace(PADDING, ' ').replace(STACKED_MARKS, '$1').trim();

/** Renders a labelled link. The label could be misleading, so the destination always follows it. */
const labelledLink = (label, address) => withDestination(html`<bdi>${cleanLabel(label)}</bdi>`, address);

/** Wraps content in the element that a style marker stands for. */
function inStyle(content, sign) {
  if (sign === '`') return html`<code>${content}</code>`;
  if (sign === '_') return html`<em>${content}</em>`;
  return sign[0] === '*' ? html`<strong>${content}</strong>` : html`<s>${content}</s>`;
}

const withStyles = mention => text =>
  split(
    text,
    STYLED,
    ({ 0: whole, groups: { code, label, address, sign, inner } }) => {
      if (code) return inStyle(code, '`');
      if (label) return destination(address) ? labelledLink(label, address) : whole;
      return inStyle(withStyles(mention)(inner), sign);
    },
    withWords(mention),
  );

/**
 * Renders the Markdown parser's tokens as elements. The items of a numbered list keep the numbers that the sender
 * typed.
 */
function blocks(tokens, inline) {
  const isText = token => token && token.type !== 'blockquote' && token.type !== 'list';
  return tokens.map((token, at) => {
    if (isText(token)) return inline(isText(tokens[at + 1]) ? token.raw : token.raw.trimEnd());
    if (token.type === 'blockquote') return html`<blockquote>${blocks(token.tokens, inline)}</blockquote>`;
    const number = item => (token.ordered ? parseInt(item.raw) : null);
    const items = token.items.map(item => html`<li value=${number(item)}>${blocks(item.tokens, inline)}</li>`);
    return token.ordered ? html`<ol>${items}</ol>` : html`<ul>${items}</ul>`;
  });
}

const withBlocks = inline => text =>
  canParse(text) ? split(text, BLOCKS, ([lines]) => blocks(parse(lines), inline), inline) : inline(text);

/**
 * Returns a message's text as elements. `notified` is an object with the message's fields `notifies`, `notifiesAll` and
 * `mentions`.
 *
 * @param {(room: string) => boolean} [isKnown] tests whether a room exists
 */
export const formatted = (text, me, notified = {}, isKnown = () => false) =>
  split(
    text,
    BLOCK,
    match => html`<pre tabindex="0"><code>${match[1]}</code></pre>`,
    withBlocks(
      withStyles((word, bare) =>
        word.startsWith('#') ? roomLink(word, bare, isKnown) : mentionsOf(notified, me)(word, bare),
      ),
    ),
  );

/** Returns a message's text without style markers, for one-line previews. */
export const plain = text =>
  text.replace(FENCE, '$1').replace(STYLED, (...match) => {
    const { code, label, address, inner } = match.at(-1);
    if (label) return destination(address) ? `${cleanLabel(label)} (${destination(address)})` : match[0];
    return code ?? plain(inner);
  });

const EXCERPT_CHARACTERS = 160;
const EXCERPT_LEAD_CHARACTERS = 30; // Before the first match.

/** Splits a text into runs of one style each. `signs` are a run's style markers, innermost first. */
function runsOf(text, signs = []) {
  const run = (words, own = signs) => ({ words: words.replace(/\s+/g, ' '), signs: own });
  const styled = ({ 0: whole, groups: { code, label, sign, inner } }) =>
    code ? run(code, ['`', ...signs]) : label ? run(plain(whole)) : runsOf(inner, [sign, ...signs]);
  const inline = rest => split(rest, STYLED, styled, run);
  return split(text, FENCE, match => run(match[1], ['`']), inline).flat(Infinity);
}

/**
 * Returns a short, formatted part of a message around the first of the search words, which are highlighted. It has no
 * links, because it is shown inside one.
 */
export function excerpt(text, words) {
  const runs = runsOf(text);
  const whole = runs.map(run => run.words).join('');
  const match = matchesIn(whole, words)[0]?.[0] ?? 0;
  const graphemes = new Intl.Segmenter().segment(whole);
  const border = at => graphemes.containing(at)?.index ?? whole.length;
  const lead = Math.max(0, match - EXCERPT_LEAD_CHARACTERS);
  // Begin and end at a space if one is near.
  const from = lead === 0 ? 0 : border(lead + whole.slice(lead, match).indexOf(' ') + 1);
  const limit = from + EXCERPT_CHARACTERS;
  const space = whole.lastIndexOf(' ', limit);
  const to = border(limit < whole.length && space > limit - EXCERPT_LEAD_CHARACTERS ? space : limit);
  let at = 0;
  const shown = runs.flatMap(({ words: all, signs }) => {
    const part = all.slice(Math.max(0, from - at), Math.max(0, to - at));
    at += all.length;
    return part ? [signs.reduce(inStyle, marked(part, words))] : [];
  });
  return [from > 0 ? '… ' : '', ...shown, to < whole.length ? ' …' : ''];
}

const CHARACTER_WIDTH = 8; // Average for body text, in px.
const ROW_WIDTH_MAX = 880; // px
const ROWS_MAX = 24;

/**
 * Returns whether a message's text is long enough to be collapsed. Each line of a code block counts as one row, because
 * code does not wrap.
 */
export function isLong(text, windowWidth) {
  const width = Math.min(windowWidth, ROW_WIDTH_MAX) / CHARACTER_WIDTH;
  const lines = text.replace(FENCE, (_, code) => code.replace(/.+/g, '')).split('\n');
  return lines.reduce((rows, line) => rows + Math.ceil((line.length || 1) / width), 0) > ROWS_MAX;
}

export const isOnlyEmoji = text => text.length < 40 && ONLY_EMOJI.test(text);

/** Returns 'waves' for '/me waves', else null. */
export const action = text => (text?.startsWith('/me ') && text.slice(4).trim() ? text.slice(4) : null);
