const rejection = (code, message = code.toLowerCase()) => ({ error: { code, message, retry: false } });

const isInMainView = (found, message) => !found.key.startsWith('#') || !message.root || message.broadcast;

const ASSUMPTIONS = { SEND: ['seen'], EDIT: ['old_text'], SET_PREFERENCE: ['add', 'remove'] };

// A minimal chat state machine that follows PROTOCOL.md: one state shared by all fake servers, and its event log.
export class Chat {
  accounts = new Map();
  conversations = new Map();
  outcomes = new Map();
  events = [];
  offline = new Set();
  seen = new Set();
  mutedThreads = new Set();

  // Maximum number of thread replies that one HISTORY request skips.
  skippedMax = Infinity;

  // Maximum size of a CONVERSATIONS page, to simulate short pages.
  conversationsMax = Infinity;

  // Maximum size of a PREFERENCES page.
  preferencesMax = Infinity;

  // Requests before this log index are forgotten.
  forgottenBefore = 0;

  get index() {
    return this.events.length;
  }

  // Applies a write exactly once, even if it is retried.
  write(account, type, payload, requestId, since) {
    const key = requestId && `${account ?? payload.username} ${type === 'WITHDRAW' ? 'withdraw ' : ''}${requestId}`;
    const plain = Object.fromEntries(Object.entries(payload).filter(([name]) => !ASSUMPTIONS[type]?.includes(name)));
    const known = this.outcomes.get(key);
    if (known && known.at >= this.forgottenBefore) {
      return known.content === JSON.stringify(plain) ? known.outcome : rejection('BAD_REQUEST', 'another request had this id');
    }
    if (type !== 'WITHDRAW' && since != null && Number(since) < this.forgottenBefore) return rejection('FORGOTTEN');
    const result = this[type](account, payload, requestId);
    const outcome = result.error ? result : { payload: { ...result, index: String(this.index) } };
    if (key) this.outcomes.set(key, { outcome, content: JSON.stringify(plain), at: this.index });
    return outcome;
  }

  eventsFor(account, after) {
    return this.events
      .slice(after)
      .filter(event => event.readers.includes(account))
      .map(event => ({ type: event.type, payload: { ...event.payloadFor(account), cursor: String(event.cursor) } }));
  }

  #event(type, readers, payloadFor) {
    this.events.push({ type, readers, payloadFor, cursor: this.events.length + 1 });
  }

  // Finds a conversation by the name under which this account knows it.
  find(account, name) {
    const key = name.startsWith('#') ? name : [account, name.slice(1)].sort().join(' ');
    return this.conversations.get(key) ?? (name.startsWith('#') ? null : this.#begin(key, key.split(' ')));
  }

  #begin(key, members) {
    const conversation = { key, members: [...new Set(members)], messages: [], read: {}, time: this.index };
    conversation.nameFor = account => (key.startsWith('#') ? key : `@${members.find(name => name !== account) ?? account}`);
    this.conversations.set(key, conversation);
    return conversation;
  }

  // Deletes a room's messages up to `seq`, as retention does. The oldest remaining reply stands in for an expired root.
  expire(room, seq) {
    const found = Object.assign(this.conversations.get(room), { expired: seq });
    const orphans = found.messages.filter(each => each.seq > seq && each.root && each.root <= seq);
    for (const { root } of orphans) orphans.find(each => each.root === root).broadcast = true;
    this.#event('EXPIRED', [...found.members], () => ({ conversation: room, seq }));
  }

  // ---- writes

  REGISTER(_, { username, password }) {
    if (this.accounts.has(username)) return rejection('USERNAME_TAKEN');
    this.accounts.set(username, { password, tokens: new Set(), preferences: {} });
    return { username };
  }

  CREATE_ROOM(account, { room }) {
    if (this.conversations.has(room)) return rejection('ROOM_EXISTS');
    this.#begin(room, [account]);
    this.#event('ROOM', [account], () => ({ room, change: 'created', username: account, by: account }));
    return {};
  }

  CREATE_GROUP(account, { room, usernames }) {
    const { members } = Object.assign(this.#begin(room, [account, ...usernames]), { isGroup: true });
    members.forEach(username => this.#event('ROOM', [...members], () => ({ room, change: 'joined', username, by: account })));
    return {};
  }

  JOIN_ROOM(account, { room }) {
    const found = this.conversations.get(room);
    if (!found) return rejection('NO_SUCH_ROOM');
    if (!found.members.includes(account)) found.members.push(account);
    found.read[account] = found.messages.length;
    this.#event('ROOM', [...found.members], () => ({ room, change: 'joined', username: account, by: account }));
    return {};
  }

  INVITE(account, { room, username }) {
    this.conversations.get(room).invited = username;
    this.#event('ROOM', [username], () => ({ room, change: 'invited', username, by: account }));
    return {};
  }

  LEAVE_ROOM(_, { room }) {
    this.conversations.get(room).invited = null;
    return {};
  }

  KICK(account, { room, username }) {
    const found = this.conversations.get(room);
    this.#event('ROOM', [...found.members], () => ({ room, change: 'kicked', username, by: account }));
    found.members = found.members.filter(name => name !== username);
    return {};
  }

  SEND(account, { to, text, reply_to: replyTo = null, broadcast, seen = Infinity }, requestId) {
    if (this.outcomes.has(`${account} withdraw ${requestId}`)) return rejection('WITHDRAWN');
    const found = this.find(account, to);
    if (!found) return rejection('NO_SUCH_ROOM');
    if (!found.members.includes(account)) return rejection('NOT_A_MEMBER');
    if (text.trim() === '') return rejection('BAD_REQUEST', 'text is empty');
    const seq = found.messages.length + 1;
    const message = { seq, sender: account, text, time: this.index, edited: null, deleted: false, reply_to: replyTo, broadcast, reactions: {}, requestId };
    const root = replyTo && (found.messages[replyTo - 1].root ?? replyTo);
    const answered = root ? [root, replyTo].map(each => found.messages[each - 1].sender) : [];
    const follows = name => answered.includes(name) && !this.mutedThreads.has(`${name} ${to} ${root}`);
    const isNotified = name => name !== account && (follows(name) || new RegExp(`(^|\\W)@${name}\\b`).test(text));
    Object.assign(message, { root, notifies: to.startsWith('#') ? found.members.filter(isNotified) : [] });
    const name = `unread.${to}`;
    const mark = Number(this.accounts.get(account).preferences[name] ?? Infinity);
    const unseen = found.messages.slice(Math.max(seen, found.read[account] ?? 0)).find(each => !each.deleted && isInMainView(found, each));
    if (unseen?.seq < mark) this.SET_PREFERENCE(account, { name, value: String(unseen.seq) });
    found.messages.push(message);
    found.time = this.index;
    found.read[account] = seq;
    this.#event('MESSAGE', [...found.members], reader => ({ conversation: found.nameFor(reader), ...this.#shown(message, reader) }));
    return { conversation: to, seq, time: message.time };
  }

  WITHDRAW(account, _, requestId) {
    for (const found of this.conversations.values()) {
      const message = found.messages.find(each => each.sender === account && each.requestId === requestId);
      if (message) this.DELETE(account, { conversation: found.nameFor(account), seq: message.seq });
    }
    return {};
  }

  EDIT(account, { conversation, seq, text, old_text: oldText }) {
    const found = this.find(account, conversation);
    const message = found.messages[seq - 1];
    if (message.deleted) return rejection('NO_SUCH_MESSAGE');
    if (oldText !== undefined && ![oldText, text].includes(message.text)) return rejection('CONFLICT');
    const { edited } = Object.assign(message, { text, edited: this.index });
    this.#event('MESSAGE_EDITED', found.members, reader => ({ conversation: found.nameFor(reader), seq, text, edited }));
    return {};
  }

  DELETE(account, { conversation, seq }) {
    const found = this.find(account, conversation);
    Object.assign(found.messages[seq - 1], { text: null, deleted: true, reactions: {} });
    this.#event('MESSAGE_DELETED', found.members, reader => ({ conversation: found.nameFor(reader), seqs: [seq] }));
    return {};
  }

  REACT(account, { conversation, seq, emoji, remove: removed = false }) {
    const found = this.find(account, conversation);
    const { reactions } = found.messages[seq - 1];
    const others = (reactions[emoji] ?? []).filter(name => name !== account);
    reactions[emoji] = removed ? others : [...others, account];
    if (reactions[emoji].length === 0) delete reactions[emoji];
    this.#event('REACTION', found.members, reader =>
      ({ conversation: found.nameFor(reader), seq, username: account, emoji, removed }));
    return {};
  }

  MARK_READ(account, { conversation, seq }) {
    const found = this.find(account, conversation);
    const read = Math.min(seq, found.messages.length);
    if (read <= (found.read[account] ?? 0)) return {};
    found.read[account] = read;
    const readers = conversation.startsWith('#') ? [account] : found.members;
    this.#event('READ', readers, reader => ({ conversation: found.nameFor(reader), username: account, seq: read }));
    return {};
  }

  MARK_SEEN(account, { conversation, seqs }) {
    seqs.forEach(seq => this.seen.add(`${account} ${conversation} ${seq}`));
    this.#event('SEEN', [account], () => ({ conversation }));
    return {};
  }

  MUTE_THREAD(account, { conversation, seq, remove }) {
    this.mutedThreads[remove ? 'delete' : 'add'](`${account} ${conversation} ${seq}`);
    return {};
  }

  SET_PREFERENCE(account, { name, value: given, add, remove }) {
    const { preferences } = this.accounts.get(account);
    const words = new Set([...(preferences[name]?.split(' ') ?? []), add].filter(word => word && word !== remove));
    const value = add || remove ? [...words].join(' ') || undefined : given;
    preferences[name] = value;
    this.#event('PREFERENCE', [account], () => ({ name, value }));
    return {};
  }

  SET_PASSWORD(account, { old, new: password }) {
    const known = this.accounts.get(account);
    if (known.password !== old) return rejection('BAD_CREDENTIALS');
    known.password = password;
    known.tokens.clear();
    return { token: this.newToken(account) };
  }

  // ---- reads

  newToken(account) {
    const token = `token-${account}-${this.index}-${this.accounts.get(account).tokens.size}`;
    this.accounts.get(account).tokens.add(token);
    return token;
  }

  accountOf({ username, password, token }) {
    for (const [name, account] of this.accounts) {
      if (token ? account.tokens.has(token) : name === username && account.password === password) return name;
    }
    return null;
  }

  #shown({ requestId, ...message }, reader) {
    return { ...message, reactions: { ...message.reactions }, request_id: reader === message.sender ? requestId : undefined };
  }

  CONVERSATIONS(account, { limit: wanted = 50, after, timeline }) {
    const limit = Math.min(wanted, this.conversationsMax);
    const all = [...this.conversations.values()]
      .filter(each => each.members.includes(account) && (each.key.startsWith('#') || each.messages.length))
      .sort((a, b) => b.time - a.time)
      .map(each => this.#summary(each, account, timeline));
    const from = after ? all.findIndex(each => each.conversation === after) + 1 : 0;
    const invited = [...this.conversations.values()].filter(each => each.invited === account).map(each => each.key);
    return { conversations: all.slice(from, from + limit), more: all.length > from + limit, ...(invited.length > 0 && { invited }) };
  }

  #summary(found, account, timeline) {
    const read = found.read[account] ?? 0;
    const unread = found.messages.slice(read);
    const { preferences } = this.accounts.get(account);
    const ignored = (preferences.ignore ?? '').split(' ');
    const drawn = found.messages.filter(each => !timeline || (isInMainView(found, each) && !ignored.includes(each.sender)));
    const from = Math.min(read + 1, Number(preferences[`unread.${found.nameFor(account)}`] ?? Infinity));
    const last = drawn.at(-1);
    const isMention = each => !each.deleted && each.notifies.includes(account);
    return {
      conversation: found.nameFor(account),
      group: found.isGroup,
      last_seq: found.messages.length,
      read_seq: read,
      unread: unread.length,
      unread_seqs: timeline ? drawn.filter(each => (each.sender === account ? each.seq === from : each.seq >= from) && !each.deleted).map(each => each.seq).slice(-100) : undefined,
      mentions: unread.filter(isMention).length,
      last: last ? { seq: last.seq, sender: last.sender, text: last.text, time: last.time, deleted: last.deleted } : null,
    };
  }

  HISTORY(account, { conversation, before, after, limit = 50, timeline }) {
    const found = this.find(account, conversation);
    if (!found) return rejection('NO_SUCH_ROOM');
    if (!found.members.includes(account)) return rejection('NOT_A_MEMBER');
    const all = found.messages.filter(each => each.seq < (before ?? Infinity) && each.seq > Math.max(after ?? 0, found.expired ?? 0));
    const nearestFirst = after === undefined ? all.toReversed() : all;
    const page = [];
    let skipped = 0;
    while (page.length < limit && skipped < this.skippedMax && page.length + skipped < all.length) {
      const message = nearestFirst[page.length + skipped];
      if (!timeline || isInMainView(found, message)) page.push(message);
      else skipped++;
    }
    const next = page.length === 0 ? nearestFirst[skipped - 1]?.seq : undefined;
    const messages = page.sort((a, b) => a.seq - b.seq).map(message => this.#withThread(found, message, account));
    return { messages, more: all.length > page.length + skipped, next, expired: found.expired };
  }

  UNREACHED(account, { conversation, seq }) {
    const found = this.find(account, conversation);
    const named = [...this.accounts.keys()].filter(name => found.messages[seq - 1].text?.includes(`@${name}`));
    return { accounts: named.filter(name => !found.members.includes(name)).map(username => ({ username, reason: 'not_member' })) };
  }

  #withThread(found, message, account) {
    const remaining = root => found.messages.filter(each => each.root === root && each.seq > (found.expired ?? 0));
    const standsIn = message.root && message.root <= found.expired && remaining(message.root)[0] === message;
    const replies = remaining(standsIn ? message.root : message.seq);
    const repliers = [...new Set(replies.map(each => each.sender).reverse())];
    const thread = replies.length > 0 ? { replies: replies.length, repliers, last_seq: replies.at(-1).seq } : undefined;
    return { ...this.#shown(message, account), thread };
  }

  REPLIES(account, { conversation, seq, before = Infinity, after, limit }) {
    const found = this.find(account, conversation);
    const all = found.messages.filter(each => each.root === seq && each.seq < before && each.seq > (after ?? 0));
    const messages = (after === undefined ? all.slice(-limit) : all.slice(0, limit)).map(message => this.#shown(message, account));
    return { first: this.#withThread(found, found.messages[seq - 1], account), messages, more: all.length > limit };
  }

  MENTIONS(account, { unread: onlyUnread, before, limit }) {
    const all = [...this.conversations.values()].flatMap(({ key, messages }) => messages
      .filter(each => !each.deleted && each.notifies.includes(account))
      .map(each => ({ ...this.#shown(each, account), conversation: key, unread: !this.seen.has(`${account} ${key} ${each.seq}`) })));
    const listed = all.filter(each => each.unread || !onlyUnread).reverse();
    const next = Number(before ?? 0) + limit;
    return { messages: listed.slice(next - limit, next), next: String(next), more: listed.length > next, unread: all.filter(each => each.unread).length };
  }

  PREFERENCES(account, { after = '' }) {
    const { preferences } = this.accounts.get(account);
    const names = Object.keys(preferences).filter(name => name > after && preferences[name] !== undefined).sort();
    const page = names.slice(0, this.preferencesMax);
    const next = page.length < names.length ? page.at(-1) : undefined;
    return { preferences: Object.fromEntries(page.map(name => [name, preferences[name]])), next };
  }

  PINS() {
    return { messages: [] };
  }

  PROFILES() {
    return { profiles: [] };
  }

  ROOMS(_, { pattern }) {
    const found = this.conversations.get(pattern);
    return { rooms: found ? [{ room: pattern, topic: '', private: false, members: found.members.length }] : [], more: false };
  }

  MEMBERS(_, { room }) {
    const members = this.conversations.get(room)?.members ?? [];
    return { members: [...members].sort().map(username => ({ username, role: 'member', online: true })), more: false };
  }

  USERS(_, { pattern }) {
    return { users: [{ username: pattern, online: !this.offline.has(pattern), last_seen: 0 }], more: false };
  }

  // Changes a user's presence and notifies `readers`.
  setOnline(username, online, readers) {
    if (online) this.offline.delete(username);
    else this.offline.add(username);
    this.#event('PRESENCE', readers, () => ({ username, online }));
  }
}
