/** @import { Store } from './store.js' */
/** @import { Timers } from './timers.js' */
import { isSameList, withMemberChange } from './members.js';
import { fromServer } from './messages.js';

const MEMBERS_PAGE = 200;
const REFRESH_DELAY_MS = 100;
// A member count that may be wrong is loaded again after this delay, so that a wave of joins causes few requests.
const RECOUNT_DELAY_MS = 2_000;
const DETAIL_CHANGES = ['all_reserved', 'all_allowed', 'held', 'hold_lifted'];
const COUNT_STEPS = { joined: 1, left: -1, kicked: -1 };

const FIRST_CHARACTERS = '0123456789abcdefghijklmnopqrstuvwxyz';
const NAME_CHARACTERS = '-.0123456789_abcdefghijklmnopqrstuvwxyz';
const NAME_MAX = 32;

// Loads the topic, members and pinned messages of the open room, and keeps them up to date.
export class Room {
  #store;
  #timers;
  #read;
  // The number of requests for the room's details that are in flight.
  #detailLoads = 0;
  // For each running load of the members, the room events since it began.
  #journals = new Set();

  /** @param {Store} store @param {Timers} timers */
  constructor(store, timers, read) {
    this.#store = store;
    this.#timers = timers;
    this.#read = read;
  }

  // Applies a ROOM event. Every member's page gets it, so another user's join must not cause a request.
  onEvent(event) {
    const { me, open, isReplaying } = this.#store.state;
    if (event.room !== open?.name) return;
    if (event.seq) return this.#timers.once('pins', REFRESH_DELAY_MS, () => this.loadPins());
    if (event.username === me || DETAIL_CHANGES.includes(event.change))
      this.#timers.once('room', REFRESH_DELAY_MS, () => this.refresh());
    // The event does not name the new members, and several may follow each other.
    if (event.change === 'added') return this.#timers.once('new members', RECOUNT_DELAY_MS, () => this.refresh());
    this.#journals.forEach(journal => journal.push(event));
    const step = COUNT_STEPS[event.change];
    if (event.external) this.#timers.once('room', REFRESH_DELAY_MS, () => this.refresh());
    if (step < 0 && open.room?.external) this.recount();
    if (open.members) this.#showMembers(open.name, withMemberChange(open, event));
    // A response may have counted this change already.
    else if (step && (isReplaying || this.#detailLoads > 0)) this.recount();
    else if (step && open.room)
      this.#show(open.name, { room: { ...open.room, memberCount: open.room.memberCount + step } });
  }

  // Reads again how many members the open room has, and whether any is external.
  recount() {
    this.#timers.once('member count', RECOUNT_DELAY_MS, () => this.#loadDetails());
  }

  async load() {
    await Promise.all([this.#loadDetails(), this.loadPins()]);
  }

  async #loadDetails() {
    const { me, open } = this.#store.state;
    if (!open?.name.startsWith('#')) return;
    this.#detailLoads++;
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
    ]).finally(() => this.#detailLoads--);
    if (!room) return;
    const { topic, private: isPrivate, members: memberCount } = room;
    const role = first?.username === me ? first.role : null;
    this.#show(open.name, {
      room: {
        topic: topic ?? '',
        private: isPrivate,
        role,
        memberCount,
        ...(room.instance && { instance: room.instance }),
        ...(room.external && { external: true }),
        ...(room.reserve_all && { reservesAll: true }),
        ...(room.all_denied && { isAllDenied: true }),
        ...(room.on_hold && { isOnHold: true }),
      },
    });
    // A group's header names its readers.
    if (room.group && !this.#store.state.open?.members) await this.loadMembers();
  }

  // Reloads the room details that are currently shown.
  async refresh() {
    const { open } = this.#store.state;
    await Promise.all([this.load(), open?.members && this.loadMembers()]);
  }

  async loadMembers() {
    const name = this.#store.state.open?.name;
    if (!name?.startsWith('#')) return;
    const journal = [];
    const members = [];
    const invited = [];
    this.#journals.add(journal);
    try {
      for (let more = true; more;) {
        const after = members.at(-1)?.username;
        const page = await this.#request('MEMBERS', { room: name, after, limit: MEMBERS_PAGE });
        members.push(...page.members);
        invited.push(...(page.invited ?? []));
        more = page.more;
      }
    } finally {
      this.#journals.delete(journal);
    }
    this.#showMembers(name, journal.filter(({ room }) => room === name).reduce(withMemberChange, { members, invited }));
  }

  #showMembers(name, { members, invited }) {
    const { open } = this.#store.state;
    const room = open?.room;
    // Most polls find no change, and then nothing is rendered.
    if (room?.memberCount === members.length && isSameList(open, { members, invited })) return;
    this.#show(name, { members, invited, room: room && { ...room, memberCount: members.length } });
  }

  async loadPins() {
    const name = this.#store.state.open?.name;
    if (!name?.startsWith('#')) return;
    const pins = [];
    const withPage = (state, { messages, next }) => {
      pins.push(...messages.map(fromServer));
      return !next && state.open?.name === name ? { ...state, open: { ...state.open, pins } } : state;
    };
    let before;
    do before = (await this.#read('PINS', { room: name, before }, withPage)).next;
    while (before);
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
