// Administration: adding people to a room, and the rooms that new accounts join.

import { html, useEffect, useState } from '/lib/preact.js';
import { Switch } from '../about.js';
import { client } from '../client.js';
import { askToConfirm } from '../confirm.js';
import { useOneAtATime, useRequest } from '../panel.js';
import { count } from '../parts.js';
import { PersonForm } from '../people.js';
import { change, responseTo } from './change.js';

const ACCOUNTS_MAX = 200; // PROTOCOL.md, ADD_ACCOUNTS.

/** @type {Record<string, string>} */
const REASONS = {
  banned: 'is banned from the room',
  blocked: 'has blocked you',
  disabled: 'is disabled',
  deleted: 'is deleted',
  guest: 'is a guest',
  too_many_rooms: 'is in too many rooms',
  room_full: 'does not fit, because the room is full',
};

/** @typedef {{ added: number, skipped: Protocol.SkippedAccount[], isComplete: boolean }} Result */

/**
 * Adds the accounts, or everyone if `usernames` is null. Stops at the first error, which is shown.
 *
 * @param {string} room
 * @param {string[] | null} usernames
 * @returns {Promise<Result>}
 */
async function addAccounts(room, usernames) {
  /** @type {Result} */
  const result = { added: 0, skipped: [], isComplete: false };
  for (let from = 0; !result.isComplete; from += ACCOUNTS_MAX) {
    const whom = usernames ? { usernames: usernames.slice(from, from + ACCOUNTS_MAX) } : { everyone: true };
    /** @type {Protocol.Responses['ADD_ACCOUNTS'] | null} */
    const response = await responseTo('ADD_ACCOUNTS', { room, ...whom });
    if (!response) break;
    result.added += response.added;
    result.skipped.push(...response.skipped);
    result.isComplete = usernames ? from + ACCOUNTS_MAX >= usernames.length : !response.more;
  }
  return result;
}

/** @param {{ result: Result }} props */
const Outcome = ({
  result: { added, skipped, isComplete },
}) => html`
  <div class="notice ${isComplete && skipped.length === 0 ? '' : 'warn'}" role="status">
    <p>Added ${count(added, 'person', 'people')}${isComplete ? '.' : ', and then stopped.'}</p>
    ${skipped.map(({ username, reason }) => html`<p key=${username}>${username} ${REASONS[reason] ?? 'was not added'}.</p>`)}
  </div>`;

/** @param {{ name: string, onAdded: () => void }} props */
export function AddPeople({ name, onAdded }) {
  const [list, setList] = useState('');
  const [result, setResult] = useState(/** @type {Result | null} */ (null));
  /** @param {string[] | null} usernames */
  const add = async usernames => {
    const done = await addAccounts(name, usernames);
    setResult(done.isComplete || done.added > 0 ? done : null);
    onAdded();
    return done.isComplete;
  };
  const listed = [...new Set(list.match(/[^\s,;@]+/g))];
  const addListed = useOneAtATime(async () => {
    if (await add(listed)) setList(now => (now === list ? '' : now));
  });
  const addEveryone = useOneAtATime(async () => {
    const warning = html`<p>All enabled accounts, except guests, bots and external ones, join ${name} and can read its whole history.</p>`;
    if (await askToConfirm('Add everyone?', warning, 'Add everyone')) await add(null);
  });
  return html`
    <section>
      <h3>Add people</h3>
      <${PersonForm} label="Name to add" action="Add member" run=${(/** @type {string} */ username) => add([username])} />
      <textarea class="input" rows="2" aria-label="Usernames to add" placeholder="Or many usernames, separated by spaces or commas"
        autocapitalize="none" spellcheck=${false} value=${list}
        onInput=${(/** @type {{ target: HTMLTextAreaElement }} */ event) => setList(event.target.value)} />
      <div class="buttons">
        <button type="button" class="button" disabled=${listed.length === 0} onClick=${addListed}>Add these</button>
        <button type="button" class="button" onClick=${addEveryone}>Add everyone</button>
      </div>
      ${result && html`<${Outcome} result=${result} />`}
    </section>`;
}

/**
 * Returns the default rooms among those up to the name `last`. Only ALL_ROOMS reports them, and it lacks titles.
 *
 * @param {string | undefined} last
 */
export function useDefaultRooms(last) {
  const [known, setKnown] = useState({ rooms: /** @type {string[]} */ ([]), upTo: '', more: true });
  const isDue = known.more && last !== undefined && known.upTo < last;
  useEffect(() => {
    /** @param {Protocol.Responses['ALL_ROOMS']} page */
    const add = ({ rooms, more }) => {
      const found = rooms.filter(one => one.default).map(one => one.room);
      setKnown({ rooms: [...known.rooms, ...found], upTo: rooms.at(-1)?.room ?? known.upTo, more });
    };
    if (isDue) client.request('ALL_ROOMS', { after: known.upTo || undefined }).then(add, () => {});
  }, [isDue, known]);
  return known.rooms;
}

/** @param {{ name: string }} props */
export function DefaultRoom({ name }) {
  const [found, , reload] = useRequest('ALL_ROOMS', { pattern: name, limit: 1 });
  /** @param {boolean} on */
  const set = on => change('SET_DEFAULT_ROOM', { room: name, remove: !on }).finally(reload);
  return html`<${Switch} label="Default room" hint="New accounts join it." disabled=${!found}
    checked=${found?.rooms[0]?.default ?? false} change=${set} />`;
}
