// The names that servers give to accounts that are gone.

/**
 * Returns whether the account was deleted with everything that it wrote (deleted~03f).
 *
 * @param {string} username
 */
export const isErased = username => username.startsWith('deleted~0');

/**
 * Returns whether the account belonged to a guest who has left (anna~3f).
 *
 * @param {string} username
 */
export const isFormerGuest = username => username.includes('~') && !isErased(username);
