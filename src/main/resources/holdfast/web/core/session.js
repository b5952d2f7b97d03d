const LOGOUT_TIMEOUT_MS = 2_000;

// The signed-in account, and the state that a new connection needs to resume. All tabs share the username and the
// token.
export class Session {
  #storage;

  // Holds the new and the old password while a password change is in progress. If the response with the new token is
  // lost, the client signs in with one of these passwords instead.
  passwords = [];

  // The position of the last processed event.
  cursor = null;

  constructor(storage) {
    this.#storage = storage;
    this.read();
  }

  // Loads the session from storage, where another tab may have changed it. Returns true if the account has changed or
  // signed out.
  read() {
    const stored = this.#storage.get('session');
    const before = this.username;
    const isSameSession = Boolean(this.token) && stored?.token === this.token;
    this.username = stored?.username ?? null;
    this.token = stored?.token ?? null;
    this.isGuest = stored?.guest === true;
    const isOtherAccount = this.username !== before && !isSameSession;
    if (isOtherAccount) this.cursor = null;
    return isOtherAccount;
  }

  // Records the account's new name, unless another tab has ended the session.
  rename(username) {
    const stored = this.#storage.get('session');
    if (stored?.username === this.username) this.#storage.set('session', { ...stored, username });
    this.username = username;
  }

  // The account that is signed in now, even if this tab has not yet read another tab's change.
  get storedUsername() {
    return this.#storage.get('session')?.username;
  }

  begin({ username, token, cursor, guest = false }) {
    this.username = username;
    this.storeToken(token, guest);
    this.cursor = cursor;
  }

  // Stores the token. `guest` marks an account without a password, which is deleted soon after its last connection
  // closes.
  storeToken(token, guest = this.isGuest) {
    const stored = this.#storage.get('session');
    if (token === this.token && guest === this.isGuest && stored?.username === this.username) return;
    this.token = token;
    this.isGuest = guest;
    this.#storage.set('session', { username: this.username, token, guest: guest || undefined });
  }

  // The log `index` of the last acknowledged write from any tab. After a reconnect, the server must have applied the
  // log up to this index before it accepts the login.
  get index() {
    return this.#storage.get('index');
  }

  wrote(index) {
    this.#storage.set('index', index);
  }

  // Ends the session. Queues its token for revocation, unless `isRevoked` says that it is already invalid.
  end(isRevoked) {
    if (!isRevoked && this.token) {
      this.#storage.set('ending', [...(this.#storage.get('ending') ?? []), this.token]);
    }
    this.#storage.remove('session');
    this.#storage.remove('index');
    this.username = this.token = this.cursor = null;
    this.isGuest = false;
  }

  get hasTokensToRevoke() {
    return this.#storage.get('ending')?.length > 0;
  }

  // Revokes the tokens of ended sessions. This method logs in and out with each token, so `connection` must not be
  // logged in yet. Each token stays in storage until a server confirms its revocation, because the user may have signed
  // out while offline.
  async revokeTokens(connection) {
    for (const token of this.#storage.get('ending') ?? []) {
      const login = await connection.call('LOGIN', { token }, {}, LOGOUT_TIMEOUT_MS);
      if (!login || login.error?.retry) return;
      const logout = login.payload && (await connection.call('LOGOUT', { end: true }, {}, LOGOUT_TIMEOUT_MS));
      if (login.payload && !logout?.payload) return;
      const others = (this.#storage.get('ending') ?? []).filter(each => each !== token);
      this.#storage.set('ending', others.length ? others : null);
    }
  }
}
