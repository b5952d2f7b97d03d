// Converts the drafts and outboxes that releases up to 1.5 have stored. The old values are removed after `keep` has
// stored the new records.

/** @import { Storage } from './storage.js' */
/** @import { Unsent } from './unsent.js' */

/** @typedef {(fields: Partial<Unsent>) => void} Keep */

/** @type {(storage: Storage, account: string) => string[]} Returns the pages that have an outbox. */
export const legacyOwners = (storage, account) =>
  storage.names('outbox.').flatMap(name => {
    const [, owner, ...rest] = name.split('.');
    return rest.join('.') === account ? [owner] : [];
  });

/** @type {(storage: Storage, account: string, keep: Keep) => void} */
export function takeLegacyDrafts(storage, account, keep) {
  const prefix = `draft.${account}/`;
  for (const name of new Set(storage.names(prefix).map(each => each.replace(/ files$/, '')))) {
    const [to, root] = name.slice(prefix.length).split('/');
    const attachments = storage.get(`${name} files`) ?? [];
    keep({ to, root: Number(root) || null, payload: { text: storage.get(name) ?? '' }, attachments });
    [name, `${name} files`].forEach(each => storage.remove(each));
  }
}

/** @type {(storage: Storage, owner: string, account: string, keep: Keep) => void} */
export function takeLegacyOutbox(storage, owner, account, keep) {
  const name = `outbox.${owner}.${account}`;
  for (const [place, old] of (storage.get(name) ?? []).entries()) {
    const { isUntried, isUnwanted, isPostponed: _, ...record } = old;
    const { to, conversation, ...payload } = old.payload;
    const failed = old.type === 'EDIT' ? 'draft' : 'failed';
    const stage = old.error ? failed : isUntried ? 'waiting' : 'transmitted';
    // Release 1.4 stored a withdrawal as a SEND with this flag.
    const request = isUnwanted ? { type: 'WITHDRAW', payload: {} } : { payload };
    const target = old.to ?? to ?? conversation ?? '';
    keep({ ...record, ...request, stage, to: target, sentTo: isUntried ? undefined : target, time: old.time + place });
  }
  storage.remove(name);
}
