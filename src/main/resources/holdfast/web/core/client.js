/** @import { Environment } from './environment.js' */
import { Alerts } from './alerts.js';
import { Attachments } from './attachments.js';
import { Connector } from './connector.js';
import { browserEnvironment } from './environment.js';
import { errorMessage, signOutReason } from './errors.js';
import { Files } from './files.js';
import { FollowUps } from './follow-ups.js';
import { Mentions } from './mentions.js';
import { fromServer, isInMainView } from './messages.js';
import { Profiles } from './profiles.js';
import { canMarkRead, positionAfter, readPositions } from './read-position.js';
import { currentName, withRenamed } from './renames.js';
import { Requests } from './requests.js';
import { Room } from './room.js';
import { Servers } from './servers.js';
import { Session } from './session.js';
import { INITIAL } from './model.js';
import { announced, conversationOf, loadedOf, outdated, withPreference } from './state.js';
import { Storage } from './storage.js';
import { Store } from './store.js';
import { Sync } from './sync.js';
import { Thread } from './thread.js';
import { MainView } from './main-view.js';
import { Timers } from './timers.js';
import { firstUnreadSeq, unreadMentions, unreadOf } from './unread.js';
import { UNSENT_PREFIX, UnsentRecords } from './unsent-records.js';
import { isTemporary, Writes } from './writes.js';

const READ_TIMEOUT_MS = 15_000;
const WRITE_TIMEOUT_MS = 60_000;

// If the server demands a longer back-off than this, sign-in fails with an error instead of waiting silently.
const LOGIN_BACKOFF_MAX_MS = 3_000;

const SIGN_OUT_TIMEOUT_MS = 2_000;

// Time allowed for another tab that has just changed the password to store the new token.
const NEW_TOKEN_WAIT_MS = 500;

const PREFERENCES_DELAY_MS = 200;
const STAND_INS_DELAY_MS = 500; // Retention deletes in steps, and each has an event.
const ERASURES_DELAY_MS = 100; // Collects the erasures of one replay.
const TYPING_INTERVAL_MS = 3_000;

// Creates the chat client that the UI uses. Tests pass `replacements` for parts of the browser environment.
/** @param {Partial<Environment>} replacements */
export function createClient(replacements = {}) {
  return new Client(
    /** @type {Environment} */ ({ ...(replacements.WebSocket ? {} : browserEnvironment()), ...replacements }),
  );
}

class Client {
  #env;
  #store;
  #timers;
  #session;
  #servers;
  #requests;
  #connector;
  #attachments;
  #unsent;
  #sync;
  #files;
  #writes;
  #mainView;
  #thread;
  #mentions;
  #alerts;
  #room;
  #profiles;
  #position;
  #followUps;
  #typedAt = -Infinity;
  #noticeId = 0;
  #renameListeners = new Set();

  // Whether a server has accepted the account's login since the account began.
  #hasLoggedIn = false;

  // The number of unconfirmed changes of each preference.
  #preferenceWrites = new Map();

  // True while a single sign-on replaces the current login. Login rejections are ignored during that time, because the
  // connection still uses the old token.
  #isReplacingLogin = false;

  /** @param {Environment} env */
  constructor(env) {
    const storage = new Storage(env.storage);
    this.#env = env;
    this.#store = new Store(env, INITIAL);
    this.#timers = new Timers(env);
    this.#session = new Session(storage);
    this.#servers = new Servers(env, storage);
    this.#requests = new Requests(env, {
      onWritten: index => this.#session.wrote(index),
      onLeave: () => this.#connector.leave(),
      onNotLoggedIn: error => this.#onLoginRejected(error),
    });
    this.#sync = new Sync({ env, store: this.#store, requests: this.#requests, timers: this.#timers });
    const read = (type, payload, apply) => this.#sync.read(type, payload, apply);
    const write = (type, payload) => this.#writes.write(type, payload);
    this.#attachments = new Attachments(env);
    this.#unsent = new UnsentRecords(env, storage, this.#store, this.#attachments, {
      onAdopted: record => this.#writes.onAdopted(record),
      onChanged: (before, after) => this.#writes.onChanged(before, after),
    });
    this.#files = new Files(env, this.#store, this.#requests, this.#attachments);
    this.#writes = new Writes({
      env,
      store: this.#store,
      records: this.#unsent,
      attachments: this.#attachments,
      requests: this.#requests,
      read,
      files: this.#files,
      timers: this.#timers,
      onFailed: (record, error) => this.#onWriteFailed(record, error),
    });
    this.#mainView = new MainView(
      this.#store,
      read,
      (name, seq) => this.#sync.whenListed(name, seq),
      name => this.#writes.unsentOf(name),
    );
    this.#thread = new Thread(this.#store, read, write, () => this.#mentions.whenLoaded());
    this.#mentions = new Mentions(this.#store, this.#timers, read, write);
    this.#position = readPositions(this.#store, this.#timers, {
      markRead: (conversation, seq) => write('MARK_READ', { conversation, seq }),
      setMark: (name, mark) => this.setPreference(`unread.${name}`, mark && String(mark)),
      assumeMark: (name, mark) => {
        this.#sync.showPreference(`unread.${name}`, String(mark));
        this.#timers.once('preferences', PREFERENCES_DELAY_MS, () => this.#sync.loadPreferences());
      },
      isSending: name => this.#writes.unsentOf(name).some(one => !one.error),
    });
    this.#alerts = new Alerts(env, this.#store);
    this.#room = new Room(this.#store, this.#timers, read);
    this.#profiles = new Profiles(env, this.#store, this.#sync);
    this.#followUps = new FollowUps({ store: this.#store, timers: this.#timers, profiles: this.#profiles, read });
    this.#connector = new Connector(env, this.#servers, this.#session, {
      onRejected: why => this.#showRejection(`The server rejected this page: ${why}. Contact the server operator.`),
      onSearching: () => this.#showConnection('connecting'),
      onDraining: () => this.#requests.pause(),
      onRecovered: isKept => {
        if (isKept) this.#showConnection('connected');
        this.#requests.sendDue();
      },
      onLost: () => this.#onLost(),
      onLoggingIn: connection => this.#hasLoggedIn || this.#requests.readAhead(connection),
      onConnected: (connection, login) => this.#onConnected(connection, login),
      onLoginRejected: error => this.#onLoginRejected(error),
      onEvent: (type, event) => this.#onEvent(type, event),
    });
    env.attention.subscribe(() => env.attention.isPresent && this.#refreshBestEffortState());
    env.onStorage(key => this.#onStored(Storage.nameOf(key)));
    this.#store.change({ phase: 'signedOut', servers: this.#servers.list });
    if (this.#session.token) this.#beginAccount();
    this.#connector.start();
  }

  get state() {
    return this.#store.state;
  }

  get attention() {
    return this.#env.attention;
  }

  // Whether what is on the screen counts as seen.
  get isWatched() {
    return this.#sync.isWatched;
  }

  subscribe(listener) {
    return this.#store.subscribe(listener);
  }

  // Notifies the subscribers of a change now, instead of in the next frame.
  flush() {
    this.#store.flush();
  }

  // Calls listener(name, message) for each incoming message that should trigger a notification. Returns a function that
  // unsubscribes it.
  onAlert(listener) {
    return this.#alerts.subscribe(listener);
  }

  // Calls listener(revision) when messages are edited or deleted. Returns a function that unsubscribes it.
  onRevision(listener) {
    return this.#alerts.subscribeToRevisions(listener);
  }

  // Calls listener(from, to) as soon as the state has a conversation's new name. Returns a function that unsubscribes it.
  onRenamed(listener) {
    this.#renameListeners.add(listener);
    return () => void this.#renameListeners.delete(listener);
  }

  // Sends any request in PROTOCOL.md. A write is retried across failovers and takes effect only once.
  async request(type, payload = {}, { write = false, read = undefined } = {}) {
    const options = write
      ? { requestId: this.#env.randomId(), since: this.#requests.index, timeoutMs: WRITE_TIMEOUT_MS }
      : { timeoutMs: READ_TIMEOUT_MS, read };
    return this.#requests.add({ type, payload, ...options });
  }

  // Returns the running servers whose certificates this browser does not trust yet.
  async untrusted() {
    const { servers } = await this.request('STATUS');
    return this.#servers.untrusted(new Set(servers.filter(({ up }) => up).map(({ server_id: id }) => id)));
  }

  // ---- account

  async register(username, password, inviteCode = null, realName = '') {
    await this.request(
      'REGISTER',
      { username, password, invite_code: inviteCode || undefined, general: true },
      { write: true },
    );
    await this.signIn(username, password);
    // The account exists even if the real name is rejected. The UI then asks for the name again.
    if (realName) await this.setProfile({ name: realName }).catch(() => {});
    this.#store.change({ isNew: true });
  }

  signIn(username, password) {
    return this.#signIn({ username, password });
  }

  // Signs in again with the password, without creating a new session. Administrative changes require a recent sign-in.
  async reauthenticate(password) {
    const { token } = await this.#requests.add({
      type: 'LOGIN',
      payload: { username: this.state.me, password, cursor: this.#session.cursor, mark_end: true },
      timeoutMs: READ_TIMEOUT_MS,
      backoffMaxMs: LOGIN_BACKOFF_MAX_MS,
    });
    this.#session.storeToken(token);
  }

  // Signs in without a password. The guest account is deleted soon after its last tab is closed.
  enterAsGuest(username) {
    return this.#signIn({ username, guest: true });
  }

  // Turns a guest into a regular account by setting a password. The username, rooms and messages are kept.
  async keepAccount(password) {
    await this.request('REGISTER', { username: this.state.me, password, general: true }, { write: true });
    this.#session.storeToken(this.#session.token, false);
    this.#store.change({ isGuest: false });
  }

  // Signs in with a single-use ticket. Using a ticket is a write, so it needs a request_id to make retries idempotent.
  signInByTicket(ticket) {
    return this.#signIn({ ticket }, { requestId: this.#env.randomId() });
  }

  // Exchanges the provider's authorization code for a token, which replaces the current session.
  async signInBySso(payload) {
    this.#isReplacingLogin = true;
    try {
      const { username, token } = await this.#requests.add({
        type: 'SSO_TOKEN',
        payload,
        timeoutMs: WRITE_TIMEOUT_MS,
        backoffMaxMs: LOGIN_BACKOFF_MAX_MS,
      });
      const mustLogOut = this.#session.token !== null && !payload.link;
      const isOtherAccount = username !== this.#session.username;
      if (isOtherAccount) this.#endAccount();
      this.#session.begin({ username, token, cursor: null });
      // Revoke the old token directly, on this connection. Calling Session.end instead would make every tab try to
      // revoke it at the same time. Those tabs would then get login errors, and wrongly conclude that the new session
      // has ended.
      if (mustLogOut) await this.#connector.connection?.call('LOGOUT', { end: true }, {}, SIGN_OUT_TIMEOUT_MS);
      if (isOtherAccount) this.#beginAccount();
    } finally {
      this.#isReplacingLogin = false;
      this.#connector.restart();
    }
  }

  async #signIn(payload, options = {}) {
    const response = await this.#requests.add({
      type: 'LOGIN',
      payload,
      timeoutMs: READ_TIMEOUT_MS,
      backoffMaxMs: LOGIN_BACKOFF_MAX_MS,
      ...options,
    });
    this.#session.begin(response);
    this.#beginAccount();
    this.#store.change({ isAdministrator: response.administrator === true, isSso: response.sso === true });
    this.#hasLoggedIn = true;
    this.#store.set(announced(this.state, response.announcements ?? []));
  }

  // Waits briefly for pending writes, then signs out. The session's token is revoked later, when the client next
  // connects to a server.
  async signOut() {
    const end = this.#env.monotonic() + SIGN_OUT_TIMEOUT_MS;
    while (this.#requests.hasWrites && this.#env.monotonic() < end) {
      await new Promise(resolve => this.#env.setTimeout(resolve, 20));
    }
    this.#unsent.discardDrafts();
    this.#session.end(false);
    this.#endAccount();
    this.#connector.restart();
  }

  async changePassword(old, password) {
    this.#session.passwords = [password, old];
    try {
      const { token } = await this.request('SET_PASSWORD', { old, new: password }, { write: true });
      this.#session.storeToken(token);
      this.#files.clearLinks();
    } finally {
      this.#session.passwords = [];
    }
  }

  #beginAccount() {
    this.#changeAccount({ phase: 'signedIn', me: this.#session.username, isGuest: this.#session.isGuest });
    this.#unsent.open(this.#session.username);
    this.#load();
  }

  #endAccount(notice = null) {
    this.#unsent.close();
    this.#requests.clear({ code: 'NOT_LOGGED_IN', message: 'You are signed out.' });
    this.#changeAccount({ phase: 'signedOut', notice });
  }

  #changeAccount(changes) {
    const { connection, servers } = this.state;
    this.#timers.clear();
    this.#sync.clear();
    this.#profiles.clear();
    this.#followUps.clear();
    this.#mentions.clear();
    this.#alerts.clear();
    this.#hasLoggedIn = false;
    this.#files.clearLinks();
    this.#store.change({ ...INITIAL, connection, servers, ...changes });
  }

  // Handles a rejected login by signing out after a short delay. Returns true if the user was signed in. The delay
  // gives another tab, which may just have changed the password, time to store the new token. Further rejections during
  // the delay are ignored, because they concern the same old token.
  #onLoginRejected(error) {
    if (this.#isReplacingLogin) return false;
    const { token } = this.#session;
    if (token) this.#timers.once('rejected', NEW_TOKEN_WAIT_MS, () => this.#renewLogin(token, error));
    return token !== null;
  }

  #renewLogin(token, error) {
    this.#session.read();
    if (this.#session.token === token) {
      const text = this.#session.isGuest ? 'Your guest session has ended.' : signOutReason(error);
      if (this.#session.isGuest) this.#unsent.discardDrafts(); // Another user can take a guest's name.
      this.#session.end(true);
      this.#endAccount({ id: ++this.#noticeId, kind: 'info', text });
    }
    this.#connector.restart();
  }

  // Handles a storage change by another tab. `name` is null if the storage was cleared or the key belongs to another
  // application.
  #onStored(name) {
    if (name?.startsWith(UNSENT_PREFIX)) this.#unsent.get(name.slice(UNSENT_PREFIX.length));
    else if (name === null || name === 'session') this.#onSessionStored();
  }

  // Handles another tab's change to the stored session. Reconnects even if only the token has changed, because the
  // other tab may be about to revoke the old one.
  #onSessionStored() {
    const { token } = this.#session;
    if (this.#session.read()) {
      this.#endAccount();
      if (this.#session.token) this.#beginAccount();
    } else if (this.#session.token) this.#setOwnName(this.#session.username);
    if (this.#session.token !== token) this.#connector.restart();
  }

  // ---- renames

  #setOwnName(username) {
    const { me } = this.state;
    if (!me || me === username) return;
    this.#session.rename(username);
    this.#store.change({ me: username, formerNames: [...new Set([...this.state.formerNames, me])] });
    this.#unsent.renameAccount(me, username);
    this.#move(`@${me}`, `@${username}`);
  }

  #move(from, to) {
    const isOpen = this.state.open?.name === from;
    if (isOpen) this.#mainView.rename(to);
    this.#store.set(withRenamed(this.state, from, to));
    this.renameUnsent(from, to);
    if (isOpen) this.#reloadOpen(false);
    this.#renameListeners.forEach(listener => listener(from, to));
  }

  // A replay reports an erasure without the former name, so any loaded message or list may still have that name.
  #onMissedErasure() {
    this.#timers.once('erasure', ERASURES_DELAY_MS, () => {
      this.#store.set(outdated(this.state));
      this.#reload(false);
    });
  }

  // Moves a conversation that is not in the list to its current name, if `name` is an alias.
  async followAlias(name) {
    const { me } = this.state;
    const current = await currentName((type, payload) => this.#sync.read(type, payload), name).catch(() => name);
    if (current !== name && this.state.me === me) this.#move(name, current);
  }

  // Finds the unsent text whose account or conversation was renamed while this browser got no events.
  async #followUnsent() {
    for (const account of this.#unsent.otherAccounts()) {
      const current = await currentName((type, payload) => this.#sync.read(type, payload), `@${account}`);
      if (current === `@${this.state.me}`) this.#unsent.renameAccount(account, this.state.me);
    }
    for (const name of Object.keys(this.state.unsent))
      if (!conversationOf(this.state, name)) await this.followAlias(name);
  }

  // ---- connection

  #onConnected(connection, login) {
    const { server_id: id, host, client_port: port, web = null } = connection.server;
    this.#store.change({ servers: this.#servers.list });
    this.#showConnection('connected', { id, address: `${host}:${port}`, web }, connection.isSolo);
    const { allowsGuests, sso, isSsoRequired, webUrl } = connection;
    this.#store.change({ connection: { ...this.state.connection, allowsGuests, sso, isSsoRequired, webUrl } });
    this.#showRejection(null);
    this.#showPrimary(connection.hasPrimary);
    const isResumed = this.#session.cursor && !login?.reset;
    // At the first login nothing can be outdated: the account's first reads are still in flight.
    const isFirst = !this.#hasLoggedIn && !login?.reset;
    if (login && !isFirst && !isResumed) this.#store.set(outdated(this.state));
    this.#requests.use(connection);
    if (!login) return;
    this.#files.clearLinks();
    this.#setOwnName(login.username);
    this.#session.storeToken(login.token, login.guest === true);
    this.#store.change({
      isGuest: this.#session.isGuest,
      isAdministrator: login.administrator === true,
      isSso: login.sso === true,
    });
    if (!isResumed) {
      this.#session.cursor = login.cursor;
      this.#store.set(announced(this.state, login.announcements ?? []));
    }
    this.#hasLoggedIn = true;
    if (isFirst) return;
    this.#profiles.refresh();
    this.#store.change({ isReplaying: Boolean(isResumed) });
    if (!isResumed) return this.#reload(login.reset);
    this.#sync.refreshPresence();
    this.#refreshBestEffortState();
    this.#mentions.refresh();
  }

  // Reloads preferences, unread marks and invitations. Their change events are best-effort and may have been missed.
  #refreshBestEffortState() {
    const { phase, connection } = this.state;
    if (phase !== 'signedIn' || connection.status !== 'connected') return;
    this.#timers.once('preferences', PREFERENCES_DELAY_MS, () => this.#sync.loadPreferences());
    this.#mentions.refreshIfUnread();
    this.#sync.refreshInvitations();
  }

  #showConnection(status, server = this.state.connection.server, solo = this.state.connection.solo) {
    const { connection } = this.state;
    const isSame = status === connection.status && server?.id === connection.server?.id;
    const since = isSame ? connection.since : this.#env.now();
    this.#store.change({ connection: { ...connection, status, server, since, solo } });
  }

  #showRejection(rejection) {
    this.#requests.rejection = rejection;
    this.#store.change({ connection: { ...this.state.connection, rejection } });
  }

  #showPrimary(isKnown) {
    const { connection } = this.state;
    const noPrimarySince = isKnown ? null : (connection.noPrimarySince ?? this.#env.now());
    if (noPrimarySince !== connection.noPrimarySince)
      this.#store.change({ connection: { ...connection, noPrimarySince } });
  }

  #onLost() {
    this.#requests.use(null);
    this.#showPrimary(true);
  }

  #load() {
    Promise.all([this.#sync.load().then(() => this.#followUnsent()), this.#mentions.load()]).catch(() => {});
  }

  // Reloads all state. `isReset` means that the cached state is invalid, for example after a restore.
  #reload(isReset) {
    if (isReset) {
      this.#session.wrote(null);
      this.#store.change({ conversations: [] });
    }
    this.#load();
    this.#reloadOpen(isReset);
  }

  #reloadOpen(isReset) {
    Promise.all([this.#mainView.reload(isReset), this.#thread.reload(isReset), this.#room.refresh()]).catch(() => {});
  }

  #onEvent(type, event) {
    if (type === 'CLUSTER') {
      const { address, server } = this.#connector.connection;
      this.#servers.learn(event.servers, address, server.server_id);
      this.#store.change({ servers: this.#servers.list });
      this.#showPrimary(event.primary != null);
      return this.#showConnection(this.state.connection.status, this.state.connection.server, event.solo === true);
    }
    if (type === 'RENAMED') {
      if (event.old_name === event.name) this.#onMissedErasure();
      else if (event.old_name === `@${this.state.me}`) this.#setOwnName(event.name.slice(1));
      else this.#move(event.old_name, event.name);
    }
    this.#followUps.onEvent(type, event);
    // An unconfirmed change is newer than the value in the event.
    if (type === 'PREFERENCE' && this.#preferenceWrites.has(event.name)) return;
    if (type === 'MESSAGE' && event.sender === this.state.me)
      this.#position.onOwnMessage(event.conversation, event.seq);
    this.#sync.onEvent(type, event);
    if (type === 'MESSAGE_EDITED') this.#writes.onEdited(event);
    this.#mentions.onEvent(type, event);
    this.#alerts.onEvent(type, event);
    // Load the sender's profile now, so that the notification can show the real name.
    if (type === 'MESSAGE' && event.notifies?.includes(this.state.me)) this.#profiles.want(event.sender);
    if (event.cursor) this.#session.cursor = event.cursor;
    if (type === 'ROOM') this.#room.onEvent(event);
    if (type === 'PROFILE') this.#room.recount();
    const mayHideStandIn =
      type === 'MESSAGE_DELETED' && event.hidden && loadedOf(this.state, event.conversation)?.expired;
    if (type === 'EXPIRED' || mayHideStandIn) {
      const { conversation: name } = event;
      this.#timers.once(`expired ${name}`, STAND_INS_DELAY_MS, () => this.#mainView.loadStandIns(name));
    }
  }

  // ---- reading

  // Opens a conversation. Errors from loading the room's details are ignored, because the HISTORY request reports the
  // same problem.
  async open(name, seq = null) {
    const isShown = this.#mainView.open(name, seq);
    this.#room.load().catch(() => {});
    await isShown;
  }

  // Resolves to the seq of the thread's root if message `seq` is a reply that appears only in its thread. Resolves to
  // null if the message appears in the main view.
  async threadOf(name, seq) {
    if (!name.startsWith('#') || loadedOf(this.state, name)?.messages.some(one => one.seq === seq)) return null;
    const { messages } = await this.request('HISTORY', { conversation: name, before: seq + 1, limit: 1 });
    const message = messages.map(fromServer).find(one => one.seq === seq);
    return message && !isInMainView(name, message) ? message.root : null;
  }

  // Marks a conversation as unread from `seq` on, or removes the mark if `seq` is null. The mark is a private
  // preference, so other users still see these messages as read.
  markUnread(name, seq) {
    if (name === this.state.open?.name) this.#mainView.keepMark(seq);
    return this.#position.setMark(name, seq);
  }

  openThread(root, seq = null) {
    return this.#thread.open(root, seq);
  }

  closeThread(root) {
    if (this.state.open?.thread?.root === root) this.#thread.close();
  }

  loadOlderReplies() {
    return this.#thread.loadOlder();
  }

  loadNewerReplies() {
    return this.#thread.loadNewer();
  }

  showNewestReplies() {
    return this.#thread.showNewest();
  }

  muteThread(isMuted) {
    return this.#thread.mute(isMuted);
  }

  refreshMentions() {
    this.#mentions.refresh();
  }

  loadMoreMentions() {
    return this.#mentions.loadMore();
  }

  // Records that the user has seen these messages (ascending seqs) of the open conversation or its thread. With
  // `hasSkipped`, the user has gone past the ones above. `soFar` adds those of earlier screens. Returns the ones that
  // the read position has not passed yet.
  markShown(seqs, { inThread = false, hasSkipped = false, soFar = seqs } = {}) {
    const { open } = this.state;
    if (!open) return [];
    this.#mentions.onShown(open.name, soFar);
    if (inThread) this.#thread.onShown(seqs);
    if (canMarkRead(this.state)) this.markRead(positionAfter(this.state, soFar, hasSkipped && !inThread));
    const { position } = unreadOf(this.state, open.name);
    return soFar.filter(seq => seq > position);
  }

  // Marks everything in the mentions list as read.
  markAllSeen() {
    for (const { conversation, message } of unreadMentions(this.state).filter(item => item.isUntracked))
      this.markRead(message.seq, conversation);
    return this.#mentions.markAllSeen();
  }

  close() {
    this.#mainView.close();
  }

  loadOlder() {
    return this.#mainView.loadOlder();
  }

  loadNewer() {
    return this.#mainView.loadNewer();
  }

  showNewest() {
    return this.#mainView.showNewest(true);
  }

  setReadingBack(isReadingBack) {
    this.#mainView.setReadingBack(isReadingBack);
  }

  loadQuoted(seq) {
    return this.#mainView.loadQuoted(seq);
  }

  wantProfile(username) {
    this.#profiles.want(username);
  }

  // Returns the URL of a file on the connected server.
  async fileAddress(id) {
    const path = await this.#files.path(id);
    return this.serverOrigin() + path;
  }

  // Returns the origin of the connected server, or the page's origin if there is no connection.
  serverOrigin() {
    return this.#connector.connection?.address ?? this.#env.origin;
  }

  get attachments() {
    return this.#attachments;
  }

  loadMembers() {
    return this.#room.loadMembers();
  }

  loadPins() {
    return this.#room.loadPins();
  }

  markRead(seq, name = this.state.open?.name) {
    this.#position.advance(name, seq);
  }

  // ---- writing

  // Sends a message. `draft` has the `key` and `revealed` of its record, if it has one. With `inThread`, the main view
  // does not scroll. With `isBroadcast`, a reply in a room also appears in the main view.
  async send(
    text,
    { replyTo = null, isBroadcast = false, draft = {}, inThread = false, to = this.state.open.name } = {},
  ) {
    // A user who writes while catching up stays in place.
    const keepsPlace = firstUnreadSeq(this.state, to) !== null || !isInMainView(to, { replyTo, isBroadcast });
    this.#writes.send(to, text, { replyTo, isBroadcast, ...draft });
    this.#typedAt = -Infinity;
    if (to !== this.state.open?.name) return;
    if (inThread) await this.#thread.showNewest();
    else if (!keepsPlace) await this.#mainView.showNewest(false);
  }

  #onWriteFailed({ type, to }, error) {
    if (type === 'SET_PREFERENCE') this.#warn('A setting could not be stored.', error);
    else if (type === 'EDIT') this.#warn(`Your edit in ${to} was not saved.`, error);
    else if (error.code === 'NOT_PREPARED')
      this.#store.change({ notice: { text: `Your message to ${to} is still a draft. ${error.message}` } });
    else if (type === 'WITHDRAW' && isTemporary(error))
      this.#warn(`A message that you discarded may stay in ${to} until the servers allow its deletion.`, error);
    else if (type === 'WITHDRAW') this.#warn(`A message that you discarded may still be in ${to}.`, error);
    else if (type === 'DELETE' && error.code !== 'NO_SUCH_MESSAGE')
      this.#warn(`A message that you deleted is still in ${to}.`, error);
  }

  #warn(text, error) {
    if (error.code !== 'NOT_LOGGED_IN') this.#store.change({ notice: { text: `${text} ${errorMessage(error)}` } });
  }

  async retry(key) {
    this.#writes.retry(key);
  }

  async discard(key) {
    const text =
      'The message may still arrive. If it does, it is deleted as soon as this browser is connected and you are signed in.';
    if (this.#writes.discard(key)) this.#store.change({ notice: { text } });
  }

  // Edits a message. A rejected edit becomes a draft with its error, which is CONFLICT if the message no longer has
  // `oldText`.
  edit(conversation, seq, text, oldText = undefined) {
    return this.#writes.edit(conversation, { seq, text, old_text: oldText });
  }

  async remove(conversation, seq, whom = 'everyone') {
    await this.#writes.write('DELETE', { conversation, seq, for: whom });
    if (whom === 'me') this.#mainView.hide(conversation, seq);
  }

  react(conversation, seq, emoji, remove = false) {
    return this.#writes.write('REACT', { conversation, seq, emoji, remove });
  }

  typing() {
    const now = this.#env.monotonic();
    if (!this.state.open || now - this.#typedAt < TYPING_INTERVAL_MS) return;
    this.#typedAt = now;
    this.#connector.connection?.send('TYPING', { conversation: this.state.open.name }, {}, () => {});
  }

  // Changes a draft as `UnsentRecords.compose` does, unless the user has signed out. A tab that was asleep may not know
  // that yet.
  compose(key, changes) {
    return this.state.me && this.state.me === this.#session.storedUsername ? this.#unsent.compose(key, changes) : key;
  }

  // Moves the drafts and unconfirmed writes of a conversation to its new name.
  renameUnsent(from, to) {
    this.#unsent.rename(from, to);
  }

  loadTitle(room) {
    return this.#sync.loadTitle(room);
  }

  createRoom(room, { topic = '', private: isPrivate = false } = {}) {
    return this.request('CREATE_ROOM', { room, topic: topic || undefined, private: isPrivate }, { write: true });
  }

  joinRoom(room) {
    return this.request('JOIN_ROOM', { room }, { write: true });
  }

  // Leaves a room, or declines an invitation to it. During an upgrade, declining produces no event, so the state is updated here.
  async leaveRoom(room) {
    await this.request('LEAVE_ROOM', { room }, { write: true }).catch(error => {
      // The room may have closed, or the invitation may have been withdrawn.
      if (!['NO_SUCH_ROOM', 'NOT_A_MEMBER'].includes(error.code)) throw error;
    });
    this.#store.change({ invitedTo: this.state.invitedTo.filter(name => name !== room) });
  }

  // Sets a preference. The value is applied locally at once. It is applied again after the server confirms it, because
  // the response to a concurrent read may have restored the old value. A rejected change is undone.
  async setPreference(name, value, listChange = {}) {
    const show = shown => this.#sync.showPreference(name, shown);
    const count = step => {
      const writes = (this.#preferenceWrites.get(name) ?? 0) + step;
      if (writes === 0) this.#preferenceWrites.delete(name);
      else this.#preferenceWrites.set(name, writes);
    };
    const before = this.state;
    show(value);
    count(1);
    let outcome = before.preferences[name];
    try {
      await this.#writes.write('SET_PREFERENCE', { name, value: value ?? undefined, ...listChange });
      outcome = value;
    } finally {
      count(-1);
      if (!this.#preferenceWrites.has(name) && this.state.me === before.me) show(outcome);
    }
    this.#sync.onPreferencesChanged(before, withPreference(before, name, value).preferences);
  }

  // Adds an account to the ignore list, or removes it. Other devices may have changed the rest of the list.
  async ignore(username, on) {
    const others = (this.state.preferences.ignore ?? '').split(' ').filter(one => one && one !== username);
    const expected = (on ? [...others, username] : others).join(' ');
    await this.setPreference('ignore', expected, on ? { add: username } : { remove: username });
    await this.#sync.loadPreferences();
  }

  // Sets `name`, `face` (the avatar) or both. An empty string removes the value.
  async setProfile(changes) {
    await this.request('SET_PROFILE', changes, { write: true });
    this.#profiles.refresh([this.state.me]);
  }

  // Blocks or unblocks an account. Then reloads its profile and the mentions list, because servers omit a blocked
  // account from both.
  async block(username, on) {
    await this.request(on ? 'BLOCK' : 'UNBLOCK', { username }, { write: true });
    this.#profiles.refresh([username]);
    this.#mentions.refresh();
  }

  dismissNotice() {
    this.#store.change({ notice: null });
  }
}
