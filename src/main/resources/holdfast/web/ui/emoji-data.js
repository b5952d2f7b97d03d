// Emoji lookup by name. Common emoji are built in; the complete Unicode list is fetched on first use.

import BUILT_IN from './emoji.json' with { type: 'json' };

const LIGHT_TONE = '\u{1F3FB}';
// Matches shortcodes such as :tada: that are delimited by white space or punctuation, so `root:x:0:0` does not match.
// It also matches code spans and code blocks, so that the caller can leave them unchanged.
const NAME = /```[\s\S]+?```|`[^`\n]+`|(?<![^\s(])((?::[a-z0-9_+-]+:)+)(?![^\s.,!?)])/g;
const SEQUENCE =
  /\p{RI}{2}|[#*\d]\uFE0F?\u20E3|\p{ExtPict}(?:[\p{EMod}\uFE0F\u{E0020}-\u{E007F}]|\u200D\p{ExtPict})*/gu;

/**
 * `names` are the shortcodes. `light` is the emoji in the lightest skin tone, if it has tones.
 *
 * @typedef {{ emoji: string, label: string, names: string[], keywords?: string, light?: string }} Emoji
 */

/** @returns {Emoji} */
const fromPair = ([emoji, name]) => ({ emoji, label: name.replace(/_/g, ' '), names: [name] });

/** @type {{ name: string, emoji: Emoji[] }[]} */
let groups = [{ name: 'Common', emoji: BUILT_IN.common.map(fromPair) }];
/** @type {Emoji[]} Built-in names come first, so that they mean the same as in the console. */
let all = [...groups[0].emoji, ...BUILT_IN.others.map(fromPair)];
let loading = null;

export const emojiGroups = () => groups;
export const isEmojiListComplete = () => groups.length > 1;

/** Fetches the complete list once. Resolves to whether it is available; after a failure the next call tries again. */
export function loadEmoji() {
  loading ??= fetchList().catch(() => {
    loading = null;
    return false;
  });
  return loading;
}

async function fetchList() {
  const loaded = await (await fetch('/emoji.json')).json();
  const complete = loaded.flatMap(group => group.emoji);
  const light = new Map(complete.map(each => [bare(each.emoji), each.light]));
  all.forEach(each => (each.light = light.get(bare(each.emoji))));
  all = [...all, ...complete];
  groups = [...groups, ...loaded];
  return true;
}

const bare = emoji => emoji.replaceAll('\uFE0F', '');

/**
 * Returns the emoji in a skin tone from 1 to 5, or unchanged if `tone` is 0.
 *
 * @param {Emoji} entry
 */
export const inTone = ({ emoji, light }, tone) =>
  tone > 0 && light ? light.replaceAll(LIGHT_TONE, String.fromCodePoint(LIGHT_TONE.codePointAt(0) + tone - 1)) : emoji;

/**
 * Returns the matching emoji, best first and without duplicates. `rank` returns a rank (lower is better), or -1 for no
 * match.
 */
function ranked(rank) {
  const seen = new Set();
  return all
    .map(entry => ({ entry, place: rank(entry) }))
    .filter(({ place }) => place >= 0)
    .sort((a, b) => a.place - b.place)
    .map(({ entry }) => entry)
    .filter(({ emoji }) => !seen.has(bare(emoji)) && seen.add(bare(emoji)));
}

const rankOfName = (names, word) =>
  [name => name === word, name => name.startsWith(word), name => name.includes(word)].findIndex(test =>
    names.some(test),
  );

/** Returns the emoji whose shortcode contains the word. */
export const emojiNamed = word => ranked(({ names }) => rankOfName(names, word));

/**
 * Returns the emoji that match a query by name or keyword. If the query contains emoji, returns those instead.
 *
 * @returns {Emoji[]}
 */
export function searchEmoji(query) {
  const typed = [...new Set(query.match(SEQUENCE))];
  if (typed.length > 0) return typed.map(emoji => ({ emoji, label: emoji, names: [] }));
  const words = query.toLowerCase().replaceAll(':', ' ').trim().split(/\s+/);
  return ranked(({ names, label, keywords = '' }) => {
    const byName = rankOfName(names, words.join('_'));
    const text = ` ${label} ${keywords}`.toLowerCase();
    return byName >= 0 ? byName : words.every(word => text.includes(` ${word}`)) ? 3 : -1;
  });
}

// Matches a shortcode with an optional skin tone in Slack's notation, such as :wave::skin-tone-2: (the lightest).
const NAME_WITH_TONE = /:([^:]+):(?::skin-tone-([2-6]):)?/g;

function emojiFor(code, name, tone = '1') {
  const entry = all.find(({ names }) => names.includes(name));
  return entry ? inTone(entry, Number(tone) - 1) : code;
}

/** Replaces known names such as `:tada:`, except in code. */
export const withEmoji = text =>
  text.replace(NAME, (match, run) => (run ? run.replace(NAME_WITH_TONE, emojiFor) : match));

/** Returns whether a text contains the start of a shortcode, in which case the complete list is needed. */
export const hasEmojiName = text => /(?<![^\s(]):[a-z0-9_+-]{2}/.test(text);
