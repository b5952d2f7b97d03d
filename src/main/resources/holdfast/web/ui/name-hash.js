/**
 * Returns a small number that is the same for a name on every device.
 *
 * @param {string} name
 */
export const nameHash = name => [...name].reduce((sum, letter) => (sum * 31 + (letter.codePointAt(0) ?? 0)) % 9973, 7);
