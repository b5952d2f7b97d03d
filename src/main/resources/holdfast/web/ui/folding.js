// Case and accent folding, for searches and names.

const LETTERS = { æ: 'ae', œ: 'oe', þ: 'th', đ: 'd', ð: 'd', ħ: 'h', ł: 'l', ŋ: 'n', ø: 'o', ŧ: 't', ς: 'σ', '’': "'" };

/** Returns the text without case and accents: Łódź becomes lodz. Servers fold the same way (SearchWords.java). */
export const folded = text =>
  text
    .toLowerCase()
    .normalize('NFKD')
    .replace(/[\p{Mn}\p{Cf}]/gu, '')
    .toUpperCase()
    .toLowerCase()
    .replace(/[^\0-\x7f]/g, letter => LETTERS[letter] ?? letter);

const NAME_MAX = 32;

/**
 * Derives a username or room name: "Anna Müller" becomes anna.muller. Returns '' if the text has no Latin letters or
 * digits.
 */
export const suggestedName = (text, separator) =>
  folded(text)
    .replace(/[^a-z0-9_.\s-]/g, '')
    .replace(/^[^a-z0-9]+/, '')
    .trim()
    .replace(/\s+/g, separator)
    .slice(0, NAME_MAX);
