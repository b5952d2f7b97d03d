// Follows renamed accounts and rooms. The state, the drafts and the preferences are all keyed by name.

/** @import { Message } from './messages.js' */
/** @import { Conversation, Open, State } from './model.js' */

/** @typedef {(type: string, payload: object) => Promise<any>} Read */

/**
 * Returns the state after a rename. It is idempotent, because a response may already have the new name. The name of
 * the open conversation is left to `MainView.rename`.
 *
 * @param {State} state
 * @param {string} from Begins with `#` or `@`, like `to`.
 * @param {string} to
 * @returns {State}
 */
export function withRenamed(state, from, to) {
  if (from === to) return state;
  /** @param {string} name */
  const moved = name => (name === from ? to : name);
  const isListed = state.conversations.some(each => each.name === to);
  const items = state.mentions.items.map(item => ({ ...item, conversation: moved(item.conversation) }));
  const next = {
    ...state,
    conversations: state.conversations.flatMap(each =>
      each.name !== from ? [each] : isListed ? [] : [{ ...each, name: to }],
    ),
    invitedTo: state.invitedTo.map(moved),
    kept: state.kept.filter(each => each.name !== from),
    mentions: { ...state.mentions, items },
    preferences: withKeys(state.preferences, key =>
      key.replace(/^(\w+\.)(.+)$/, (_, setting, name) => setting + moved(name)),
    ),
  };
  return from.startsWith('@') ? withUsername(next, from.slice(1), to.slice(1)) : next;
}

/**
 * @template T
 * @param {Record<string, T>} record
 * @param {(key: string) => string} change
 */
const withKeys = (record, change) =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [change(key), value]));

/**
 * @param {State} state
 * @param {string} from
 * @param {string} to
 * @returns {State}
 */
function withUsername(state, from, to) {
  /** @param {string} name */
  const moved = name => (name === from ? to : name);
  /** @type {(message: Message) => Message} */
  const inMessage = message => {
    const { sender, notifies, reactions, thread } = message;
    /** @type {[string, string[]][]} */
    const reactors = Object.entries(reactions);
    const names = [sender, ...notifies, ...(thread?.repliers ?? []), ...reactors.flatMap(([, users]) => users)];
    if (!names.includes(from)) return message;
    return {
      ...message,
      sender: moved(sender),
      notifies: notifies.map(moved),
      reactions: Object.fromEntries(reactors.map(([emoji, users]) => [emoji, users.map(moved)])),
      thread: thread && { ...thread, repliers: thread.repliers.map(moved) },
    };
  };
  /** @type {(open: Open) => Open} */
  const inLoaded = open => ({
    ...open,
    messages: open.messages.map(inMessage),
    quoted: open.quoted.map(inMessage),
    pins: open.pins?.map(inMessage) ?? open.pins,
    thread: open.thread && { ...open.thread, messages: open.thread.messages.map(inMessage) },
    members:
      open.members
        ?.map(member => ({ ...member, username: moved(member.username) }))
        .sort((a, b) => (a.username < b.username ? -1 : 1)) ?? open.members,
    invited: open.invited.map(moved),
  });
  /** @type {(conversation: Conversation) => Conversation} */
  const inList = each => ({
    ...each,
    members: each.members.map(moved).sort(),
    last: each.last && { ...each.last, sender: moved(each.last.sender) },
  });
  const { ignore } = state.preferences;
  const items = state.mentions.items.map(item => ({ ...item, message: inMessage(item.message) }));
  return {
    ...state,
    conversations: state.conversations.map(inList),
    open: state.open && inLoaded(state.open),
    kept: state.kept.map(inLoaded),
    mentions: { ...state.mentions, items },
    presence: withKeys(state.presence, moved),
    lastSeen: withKeys(state.lastSeen, moved),
    profiles: withKeys(state.profiles, moved),
    preferences: ignore ? { ...state.preferences, ignore: ignore.split(' ').map(moved).join(' ') } : state.preferences,
  };
}

/**
 * Resolves to the current name of a conversation, which differs if `name` is an alias.
 *
 * @param {Read} read
 * @param {string} name
 * @returns {Promise<string>}
 */
export async function currentName(read, name) {
  if (name.startsWith('#')) return (await read('ROOMS', { pattern: name, limit: 1 })).rooms[0]?.room ?? name;
  const [user] = (await read('USERS', { pattern: name.slice(1), limit: 1 })).users;
  return user ? `@${user.username}` : name;
}
