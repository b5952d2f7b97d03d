/** @import { Store } from './store.js' */
import { fromServer } from './messages.js';

const MEMBERS_PAGE = 200;
// Members are loaded in steps of this many.
const MEMBERS_STEP = 2_000;

const FIRST_CHARACTERS = '0123456789abcdefghijklmnopqrstuvwxyz';
const NAME_CHARACTERS = '-.0123456789_abcdefghijklmnopqrstuvwxyz';
const NAME_MAX = 32;

// Loads the topic, members and pinned messages of the open room.
export class Room {
  #store;
  #read;

  /** @param {Store} store */
  constructor(store, read) {
    this.#store = store;
    this.#read = read;
  }

  async load() {
    await Promise.all([this.#loadDetails(), this.loadPins()]);
  }

  async #loadDetails() {
    const { me, open } = this.#store.state;
    if (!open?.name.startsWith('#')) return;
    const [
      {
        rooms: [room],
      },
      {
        members: [first],
      },
    ] = await Promise.all([
      this.#request('ROOMS', { pattern: open.name, limit: 1 }),
      this.#request('MEMBERS', { room: open.name, after: nameBefore(me), limit: 1 }),
    ]);
    if (!room) return;
    const { topic, private: isPrivate, members: memberCount } = room;
    const role = first?.username === me ? first.role : null;
    this.#show(open.name, { room: { topic: topic ?? '', private: isPrivate, role, memberCount } });
  }

  // Reloads the room details that are currently shown.
  async refresh() {
    const { open } = this.#store.state;
    await Promise.all([this.load(), open?.members && this.loadMembers()]);
  }

  // Loads as many members as were loaded before, and with `isMore` another step.
  async loadMembers(isMore = false) {
    const { open } = this.#store.state;
    if (!open?.name.startsWith('#')) return;
    const { name } = open;
    const wanted = Math.max(MEMBERS_STEP, open.members?.length ?? 0) + (isMore ? MEMBERS_STEP : 0);
    const members = [];
    const invited = [];
    let more = true;
    while (more && members.length < wanted) {
      const page = await this.#request('MEMBERS', { room: name, after: members.at(-1)?.username, limit: MEMBERS_PAGE });
      members.push(...page.members);
      invited.push(...(page.invited ?? []));
      more = page.more;
    }
    this.#show(name, { members, invited, hasMoreMembers: more });
  }

  async loadPins() {
    const name = this.#store.state.open?.name;
    if (!name?.startsWith('#')) return;
    await this.#read('PINS', { room: name }, (state, { messages }) =>
      state.open?.name === name ? { ...state, open: { ...state.open, pins: messages.map(fromServer) } } : state,
    );
  }

  #request(type, payload) {
    return this.#read(type, payload);
  }

  #show(name, changes) {
    const { open } = this.#store.state;
    if (open?.name === name) this.#store.change({ open: { ...open, ...changes } });
  }
}

// Returns the greatest valid username that sorts before `name`. Passing the result as `after` makes a MEMBERS page
// start at `name`.
export function nameBefore(name) {
  const start = name.slice(0, -1);
  const characters = start ? NAME_CHARACTERS : FIRST_CHARACTERS;
  const place = characters.indexOf(name.at(-1));
  return place === 0 ? start || undefined : (start + characters[place - 1]).padEnd(NAME_MAX, 'z');
}
