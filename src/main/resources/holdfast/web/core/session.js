const LOGOUT_PATIENCE_MS = 2_000;

// Who is signed in, and what a new connection needs to go on where the last one ended. Name and token are shared by all tabs.
export class Session {
  #storage;

  // What may be the password while it is being changed: the answer that has the new token can get lost.
  passwords = [];

  // The place of the last event that was dealt with.
  cursor = null;

  constructor(storage) {
    this.#storage = storage;
    this.read();
  }

  // Takes what another tab has stored. Returns whether that is another account, or none.
  read() {
    const stored = this.#storage.get('session');
    const before = this.username;
    this.username = stored?.username ?? null;
    this.token = stored?.token ?? null;
    this.isGuest = stored?.guest === true;
    if (this.username !== before) this.cursor = null;
    return this.username !== before;
  }

  begin({ username, token, cursor, guest = false }) {
    this.username = username;
    this.keepToken(token, guest);
    this.cursor = cursor;
  }

  // `guest`: the account has no password, and is deleted soon after the last connection has ended.
  keepToken(token, guest = this.isGuest) {
    const stored = this.#storage.get('session');
    if (token === this.token && guest === this.isGuest && stored?.username === this.username) return;
    this.token = token;
    this.isGuest = guest;
    this.#storage.set('session', { username: this.username, token, guest: guest || undefined });
  }

  // The `index` of the last acknowledged write, of any tab: another server must have got that far before it answers.
  get index() {
    return this.#storage.get('index');
  }

  wrote(index) {
    this.#storage.set('index', index);
  }

  // With `isVoid` the token is known to be void already.
  end(isVoid) {
    if (!isVoid && this.token) {
      this.#storage.set('ending', [...(this.#storage.get('ending') ?? []), this.token]);
    }
    this.#storage.remove('session');
    this.#storage.remove('index');
    this.username = this.token = this.cursor = null;
    this.isGuest = false;
  }

  // Voids the tokens of those who signed out, on a connection that nobody uses yet. They are kept until a server confirms,
  // because one may sign out without a connection.
  async endTokens(connection) {
    for (const token of this.#storage.get('ending') ?? []) {
      const login = await connection.call('LOGIN', { token }, {}, LOGOUT_PATIENCE_MS);
      if (!login || login.error?.retry) return;
      const logout = login.payload && (await connection.call('LOGOUT', { end: true }, {}, LOGOUT_PATIENCE_MS));
      if (login.payload && !logout?.payload) return;
      const others = (this.#storage.get('ending') ?? []).filter(each => each !== token);
      this.#storage.set('ending', others.length ? others : null);
    }
  }
}
