// The text of messages as elements: links, code, mentions, rooms, *bold*, _italic_, ~struck~. Text never becomes markup.

import { html } from '/lib/preact.js';
import { conversationAddress } from './address.js';

const FENCE = /```(?:[\w+-]*\n)?([\s\S]+?)\n?```/g;
// A block of code stands on lines of its own: the ends of the lines around it are not shown.
const BLOCK = new RegExp(`\\n?${FENCE.source}\\n?`, 'g');
// `code`, or a sign around words of one line: it begins a word and ends one, so that 2*3*4, snake_case and *.js stay as they are.
const STYLED = new RegExp(
  [
    '`(?<code>[^`\\n]+)`',
    '(?<=^|[\\s([{"\'“„‘«*_~])(?<sign>(?<!\\*)\\*\\*?|(?<!_)_|(?<!~)~~?)(?!\\s|\\k<sign>)' +
      '(?=\\S{0,8}[\\p{L}\\p{N}\\p{Extended_Pictographic}])' +
      '(?<inner>(?:`[^`\\n]+`|(?!\\k<sign>)[^`\\n]|(?<=[\\p{L}\\p{N}])\\k<sign>(?=[\\p{L}\\p{N}]))+)' +
      '(?<!\\s)\\k<sign>(?=[^\\p{L}\\p{N}\\s/]{0,4}(?:\\s|$))',
  ].join('|'),
  'gu',
);
const WORD =
  /\b(?:https?:\/\/|mailto:)[^\s<>"`\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]+|(?<![\w@#/.-])[@#][a-z0-9][a-z0-9_.-]{0,31}/gi;
const ONLY_EMOJI =
  /^(?:\p{Extended_Pictographic}[\u{FE0F}\u{1F3FB}-\u{1F3FF}]?(?:\u200D\p{Extended_Pictographic}\uFE0F?)*\s*){1,4}$/u;
const MAX_LINK_LABEL = 80; // Characters of a web address that are shown.

const LETTERS = { æ: 'ae', œ: 'oe', þ: 'th', đ: 'd', ð: 'd', ħ: 'h', ł: 'l', ŋ: 'n', ø: 'o', ŧ: 't', ς: 'σ', '’': "'" };

/** The text as searches compare it, without case and accents: Łódź is lodz. Servers do the same (SearchWords.java). */
export const folded = text =>
  text
    .toLowerCase()
    .normalize('NFKD')
    .replace(/[\p{Mn}\p{Cf}]/gu, '')
    .toUpperCase()
    .toLowerCase()
    .replace(/[^\0-\x7f]/g, letter => LETTERS[letter] ?? letter);

/** The text with the searched words marked. */
export function marked(text, words) {
  const parts = folded(words)
    .replace(/["“”„‟«»*]/g, ' ')
    .split(/\s+/)
    .filter(Boolean)
    .map(word => word.replace(/[.*+?^${}()|[\]\\]/g, '\\$&'));
  if (parts.length === 0) return text;
  let plain = '';
  const places = []; // Where each character of the folded text begins in the text.
  let at = 0;
  for (const character of text) {
    const fold = folded(character);
    for (let i = 0; i < fold.length; i++) places.push(at);
    plain += fold;
    at += character.length;
  }
  places.push(text.length);
  const shown = [];
  let end = 0;
  for (const match of plain.matchAll(new RegExp(parts.join('|'), 'g'))) {
    const begin = places[match.index];
    shown.push(text.slice(end, begin));
    end = places[match.index + match[0].length];
    shown.push(html`<mark>${text.slice(begin, end)}</mark>`);
  }
  return [...shown, text.slice(end)];
}

/** Cuts a text at each match of a pattern: made(match) for the matches, rest(text) between them. */
function split(text, pattern, made, rest) {
  const parts = [];
  let end = 0;
  for (const match of text.matchAll(pattern)) {
    if (match.index > end) parts.push(rest(text.slice(end, match.index)));
    parts.push(made(match));
    end = match.index + match[0].length;
  }
  if (end < text.length) parts.push(rest(text.slice(end)));
  return parts;
}

const withWords = me => text =>
  split(
    text,
    WORD,
    ([word]) => {
      const bare = trimmed(word);
      const after = word.slice(bare.length);
      if (bare.startsWith('@')) return [mention(bare, me), after];
      if (bare.startsWith('#'))
        return [html`<a class="mention" dir="ltr" href=${conversationAddress(bare.toLowerCase())}>${bare}</a>`, after];
      return [link(bare), after];
    },
    plain => plain,
  );

/** Removes the punctuation of the sentence behind a link or a name. Links may end with a hyphen or an underscore. */
function trimmed(word) {
  if (/^[@#]/.test(word)) return word.replace(/[._-]+$/, '');
  let end = word.length;
  while ('.,:;!?\'"*'.includes(word[end - 1])) end--;
  let open = 0; // Counted once: a word may have thousands.
  for (let i = 0; i < end; i++) open += word[i] === '(' ? 1 : word[i] === ')' ? -1 : 0;
  for (; open < 0 && word[end - 1] === ')'; open++) end--;
  return word.slice(0, end);
}

const ALL = /^@(all|here)$/i; // Everybody in the room.

const mention = (name, me) =>
  ALL.test(name)
    ? html`<span class="mention me">${name}</span>`
    : html`
  <a class="mention ${name.slice(1).toLowerCase() === me ? 'me' : ''}" dir="ltr" href=${conversationAddress(name.toLowerCase())}>${name}</a>`;

function link(address) {
  const shown = address.replace(/^mailto:/, '');
  const rest = shown.slice(MAX_LINK_LABEL); // It is there to be copied.
  // With a direction of its own, so that marks before it cannot show the address backwards.
  return html`<a dir="ltr" href=${address} target="_blank" rel="noopener noreferrer" title=${rest ? address : null}>${
    shown.slice(0, MAX_LINK_LABEL)}${rest && html`<span class="link-rest">${rest}</span>`}</a>`;
}

const withStyles = me => text =>
  split(
    text,
    STYLED,
    ({ groups: { code, sign, inner } }) => {
      if (code) return html`<code>${code}</code>`;
      const styled = withStyles(me)(inner);
      if (sign === '_') return html`<em>${styled}</em>`;
      return sign[0] === '*' ? html`<strong>${styled}</strong>` : html`<s>${styled}</s>`;
    },
    withWords(me),
  );

/** Returns a message's text as elements. */
export const formatted = (text, me) =>
  split(text, BLOCK, match => html`<pre tabindex="0"><code>${match[1]}</code></pre>`, withStyles(me));

/** Returns a message's text without the signs that style it, for places that show one line. */
export const plain = text =>
  text.replace(FENCE, '$1').replace(STYLED, (...match) => {
    const { code, inner } = match.at(-1);
    return code ?? plain(inner);
  });

const CHARACTER_WIDTH = 8; // Of the usual text, px.
const ROW_WIDTH_MAX = 880; // px
const ROWS_MAX = 24;

/** Whether a text takes so many rows of a window that the conversation disappears behind it. Lines of code do not wrap. */
export function isLong(text, windowWidth) {
  const width = Math.min(windowWidth, ROW_WIDTH_MAX) / CHARACTER_WIDTH;
  const lines = text.replace(FENCE, (_, code) => code.replace(/.+/g, '')).split('\n');
  return lines.reduce((rows, line) => rows + Math.ceil((line.length || 1) / width), 0) > ROWS_MAX;
}

export const isOnlyEmoji = text => text.length < 40 && ONLY_EMOJI.test(text);

/** Returns 'waves' for '/me waves', else null. */
export const action = text => (text?.startsWith('/me ') && text.slice(4).trim() ? text.slice(4) : null);

/** Whether a text mentions the account: '@cat' anywhere, or 'cat: …' at the beginning. */
export function mentions(text, me) {
  if (!text || !me) return false;
  const name = me.replace(/[.]/g, '\\.');
  return new RegExp(`^${name}[:,](\\s|$)|(?<![\\w.-])@${name}(?![\\w-]|\\.\\w)`, 'i').test(text);
}
