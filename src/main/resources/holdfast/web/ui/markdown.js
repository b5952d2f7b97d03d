// Finds Markdown's quotes and lists with the `marked` parser. Only its tokens are used, never its HTML.

import { useEffect, useState } from '/lib/preact.js';

// Maximum number of nested quote or list markers at the start of a line. The parser recurses once per marker.
const NESTING_MAX = 4;

// Matches the lines of a quote. `>_<`, `>5` and `>>>` do not start one. Unlike in CommonMark, a quote or list ends at
// the first line without a marker or indentation, because in a chat the line below a quote is usually the reply.
const QUOTE = /(?:>(?=[ \p{L}\n]|$).*(?:\n|$))+/u;
const ITEM = /(?:[-*]|\d{1,3}[.)]) +\S.*(?:\n|$)/u;
const LIST = new RegExp(`${ITEM.source}(?:${ITEM.source}| {2,}\\S.*(?:\\n|$))*`, 'u');
const TOO_DEEP = new RegExp(`^(?:[ \\t]*(?:>|[-*+][ \\t]|\\d+[.)][ \\t])){${NESTING_MAX + 1}}`, 'm');
const DIFF = /^\+/m; // Detects a pasted diff, whose `-` lines must not become list items.

/** Matches the consecutive lines of a quote or a list. */
export const BLOCKS = new RegExp(`(?<![^\\n])(?:${QUOTE.source}|${LIST.source})`, 'gu');

const UNUSED_RULES = ['code', 'def', 'fences', 'heading', 'hr', 'html', 'lheading', 'table'];

let lex = null;
let loading = null;

/** Loads the parser. It is loaded separately, so that the first screen appears sooner on a slow network. */
export async function loadParser(suffix = '') {
  /** @type {typeof import('/lib/marked.js')} */
  const { Lexer, Marked } = await import('/lib/marked.js' + suffix);
  const tokenizer = Object.fromEntries(UNUSED_RULES.map(rule => [rule, () => undefined]));
  const { defaults } = new Marked({ gfm: false, tokenizer });
  lex = lines => new Lexer(defaults).blockTokens(lines);
}

/** Starts loading the parser, and re-renders the component when it arrives. Returns whether it is loaded. */
export function useParser() {
  const [isLoaded, setLoaded] = useState(lex !== null);
  useEffect(() => {
    if (!isLoaded) (loading ??= pageLoader.retry(loadParser, Infinity)).then(() => setLoaded(lex !== null));
  }, []);
  return isLoaded;
}

/** Returns whether a text may contain blocks, and so may render differently once the parser is loaded. */
export const hasBlocks = text => text.search(BLOCKS) >= 0;

/** Returns whether `parse` can be used for the blocks of a text. If not, the text is shown as it was typed. */
export const canParse = text => lex !== null && hasBlocks(text) && !TOO_DEEP.test(text) && !DIFF.test(text);

/** Returns marked's tokens for a match of BLOCKS. */
export const parse = lines => lex(lines.trimEnd());
