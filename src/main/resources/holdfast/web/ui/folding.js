// Text without case and accents, for searches and names.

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

const NAME_MAX = 32;

/** Turns any text into the name of an account or room: "Anna Müller" becomes anna.muller. Empty without Latin letters or digits. */
export const suggestedName = (text, separator) =>
  folded(text)
    .replace(/[^a-z0-9_.\s-]/g, '')
    .replace(/^[^a-z0-9]+/, '')
    .trim()
    .replace(/\s+/g, separator)
    .slice(0, NAME_MAX);
