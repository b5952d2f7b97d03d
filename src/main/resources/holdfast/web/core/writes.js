import { ConfirmedEdits } from './edits.js';
import { namesOf } from './files.js';
import { fromOutbox, fromServer, isInMainView, merge, withUnsent } from './messages.js';
import { RequestError } from './requests.js';
import { conversationOf, editOf, inMessages, withReply } from './state.js';
import { seenUpTo } from './unread.js';

const UNREACHED_MAX = 20; // Messages.
const SEARCH_PAGE = 200;
const SEARCH_PAGES_MAX = 25;
const UPGRADE_RETRY_MS = 5_000;

// Sends the user's messages and other small writes. Each stays in the outbox and is retried until a server reports its
// outcome.
//
// The outbox record of a message has `isUntried` until a page has sent it.
export class Writes {
  #env;
  #store;
  #outbox;
  #requests;
  #read;
  #files;
  #onFailed;
  #edits;

  // The first `seen` of this tab's messages whose MESSAGE event has not arrived yet, by request id.
  #awaited = new Map();

  // `onFailed(record, error)` is called if a write that nothing waits for is rejected.
  constructor(env, store, outbox, requests, read, files, onFailed) {
    this.#env = env;
    this.#store = store;
    this.#outbox = outbox;
    this.#requests = requests;
    this.#read = read;
    this.#files = files;
    this.#onFailed = onFailed;
    this.#edits = new ConfirmedEdits(store);
  }

  unsentOf(name) {
    return this.#unsent
      .filter(record => record.payload.to === name)
      .map(record => fromOutbox(record, this.#store.state.me));
  }

  get #unsent() {
    return this.#outbox.records.filter(record => record.type === 'SEND');
  }

  // Handles a MESSAGE event. If it is the first for a message that this tab has sent, returns that message's `seen`.
  onMessage({ request_id: requestId }) {
    const seen = this.#awaited.get(requestId);
    this.#awaited.delete(requestId);
    return seen;
  }

  // Handles a MESSAGE_EDITED event that is already in the state.
  onEdited(event) {
    this.#edits.onEdited(event);
  }

  send(name, text, { replyTo, isBroadcast, attachments }) {
    const afterSeq = conversationOf(this.#store.state, name)?.lastSeq ?? 0;
    const files = attachments.length > 0 ? this.#files.keep(attachments) : undefined;
    const payload = {
      to: name,
      text: text || namesOf(attachments),
      reply_to: replyTo ?? undefined,
      broadcast: isBroadcast || undefined,
      files,
    };
    this.#submit({ ...this.#record('SEND', payload, afterSeq), isUntried: true }).catch(() => {});
  }

  // Resolves once a server has confirmed the change.
  write(type, payload) {
    return this.#submit(this.#record(type, payload));
  }

  retry(key) {
    const record = this.#outbox.records.find(each => each.key === key);
    if (!record?.error) return;
    this.#outbox.remove(key);
    const again = { ...record, error: null, requestId: this.#env.randomId(), since: this.#requests.index };
    this.#submit(again).catch(() => {});
  }

  // Forgets the edit of a message, if it has failed.
  dismissEdit(conversation, seq) {
    const edit = editOf(this.#store.state, conversation, seq);
    if (edit?.error) this.discard(edit.key);
  }

  // Discards an unsent message or a failed edit. Returns true if a server may have the message, which is then withdrawn.
  discard(key) {
    const record = this.#outbox.records.find(each => each.key === key);
    if (!record) return false;
    const { type, requestId, since, payload, error, isUntried } = record;
    const mayArrive = type === 'SEND' && (error ? error.code === 'FORGOTTEN' : !isUntried);
    this.#requests.withdraw(requestId);
    if (mayArrive) {
      const withdrawal = { ...this.#record('WITHDRAW', {}), requestId, since, to: payload.to };
      this.#submit(withdrawal).catch(failure => this.#onFailed(withdrawal, failure));
    }
    this.#end(record);
    this.show();
    return mayArrive;
  }

  #end({ key, payload }) {
    this.#outbox.remove(key);
    this.#files.forget(payload.files);
  }

  #has = key => this.#outbox.records.some(record => record.key === key);

  // Resends the writes left behind by a reload or by another tab.
  resume(records) {
    for (const stored of records.filter(one => !one.error)) {
      // Release 1.4 stored a withdrawal as a SEND with this flag.
      const changes = stored.isUnwanted && { type: 'WITHDRAW', payload: {}, to: stored.payload.to, isUnwanted: false };
      if (changes) this.#outbox.change(stored.key, changes);
      const record = { ...stored, ...changes };
      this.#attempt(record).catch(error => this.#onFailed(record, error));
    }
    this.show();
  }

  show() {
    const messages = this.#unsent;
    const failedLast = [...messages, ...messages.filter(record => record.error)];
    const entries = failedLast.map(record => [record.payload.to, fromOutbox(record, this.#store.state.me)]);
    const edits = this.#outbox.records
      .filter(record => record.type === 'EDIT')
      .map(record => [`${record.payload.conversation}/${record.payload.seq}`, record]);
    this.#store.change({ unsent: Object.fromEntries(entries), edits: Object.fromEntries(edits) });
    const { open } = this.#store.state;
    if (!open) return;
    this.#store.set(
      inMessages(this.#store.state, open.name, messages => withUnsent(messages, this.unsentOf(open.name))),
    );
  }

  #record(type, payload, afterSeq = null) {
    const requestId = this.#env.randomId();
    return {
      key: requestId,
      requestId,
      since: this.#requests.index,
      type,
      payload,
      afterSeq,
      time: this.#env.now(),
      error: null,
    };
  }

  #submit(record) {
    const kept = this.#outbox.add(record);
    if (kept.type === 'EDIT') this.#edits.onSubmitted(kept.payload);
    this.show();
    return this.#attempt(kept);
  }

  async #attempt(record) {
    const { key, type, payload, requestId, since, time, isUntried } = record;
    const onFirstAttempt = sent =>
      (isUntried || sent !== since) && this.#outbox.change(key, { since: sent, isUntried: false });
    // The user may read on while a message waits, so each attempt sends the current `seen`.
    const currentPayload = () => {
      if (type !== 'SEND') return payload;
      const seen = seenUpTo(this.#store.state, payload.to);
      if (!this.#awaited.has(requestId)) this.#awaited.set(requestId, seen);
      return { ...payload, seen };
    };
    try {
      const request = () => this.#requests.add({ type, currentPayload, requestId, since, time, onFirstAttempt });
      const response = await (payload.files ? this.#afterUpload(record, request) : request());
      if (type === 'SEND') this.#onSent(record, response);
      else this.#outbox.remove(key);
      if (type === 'EDIT') this.#onEditSaved(payload);
      return response;
    } catch (error) {
      this.#awaited.delete(requestId);
      if (error.code === 'FORGOTTEN' && type !== 'WITHDRAW') return this.#onForgotten(record, error);
      if (error.code === 'UNKNOWN_TYPE' && type === 'WITHDRAW') return this.#afterUpgrade(record, error);
      this.#onRejected(record, error);
      throw error;
    }
  }

  // Keeps a withdrawal until the servers' upgrade is complete, which no event reports. The user is told once.
  async #afterUpgrade(record, error) {
    if (!record.isPostponed) this.#onFailed(record, error);
    this.#outbox.change(record.key, { isPostponed: true });
    await new Promise(resolve => this.#env.setTimeout(resolve, UPGRADE_RETRY_MS));
    const kept = this.#outbox.records.find(each => each.key === record.key);
    if (kept) this.#attempt(kept).catch(failure => this.#onFailed(kept, failure));
  }

  // Uploads a message's files, waits until they are replicated, and then calls `request` to queue the message. Queuing
  // the message before the upload would make later text messages wait for the upload.
  async #afterUpload({ key, payload }, request) {
    const check = () => {
      // The user has discarded the message or signed out.
      if (!this.#has(key)) throw new RequestError({ code: 'NOT_LOGGED_IN', message: '' });
    };
    for (;;) {
      await this.#files.upload(key, payload.files, check);
      check();
      try {
        return await request();
      } catch (error) {
        // After a failover, the new server may lack a file. Upload it again.
        if (error.code !== 'FILE_MISSING') throw error;
      }
    }
  }

  #onEditSaved(edit) {
    this.#edits.onConfirmed(edit, this.#env.now());
    this.show();
  }

  #onSent(record, { conversation, seq, time }) {
    this.#end(record);
    const message = {
      ...fromServer({ ...record.payload, seq, time, sender: this.#store.state.me }),
      key: record.key,
      requestId: record.requestId,
    };
    const { open } = this.#store.state;
    const isShown = open?.name === conversation && !open.isStale && !open.messages.some(each => each.seq === seq);
    if (isShown && isInMainView(conversation, message) && (!open.hasNewer || open.isGoingToEnd)) {
      this.#store.set(inMessages(this.#store.state, conversation, messages => merge(messages, [message])));
    }
    this.#store.set(withReply(this.#store.state, conversation, message));
    this.show();
    // Errors are ignored, because the message has been sent anyway.
    this.#checkReach(conversation, message).catch(() => {});
  }

  // Asks the server which of the users addressed in a sent message cannot receive it, for example because they are not
  // members of the room.
  async #checkReach(conversation, { seq, text, replyTo }) {
    // Skip the request if it is unnecessary. In a room, only replies and messages with mentions have specific
    // recipients. In a direct conversation, every message has the same recipient, so it is enough to check once the
    // last queued message has been sent.
    const mayHaveUnreached = conversation.startsWith('#')
      ? replyTo !== null || text?.includes('@')
      : this.unsentOf(conversation).every(one => one.error);
    if (!mayHaveUnreached) return;
    await this.#read('UNREACHED', { conversation, seq }, (state, { accounts }) => {
      if (accounts.length === 0) return state;
      const entries = [...Object.entries(state.unreached), [`${conversation}/${seq}`, accounts]];
      return { ...state, unreached: Object.fromEntries(entries.slice(-UNREACHED_MAX)) };
    });
  }

  // Handles a rejected write. If the error is NOT_LOGGED_IN, the write stays in the outbox and is resent after the next
  // sign-in. The user's text is kept with the error, unless it was withdrawn, or a later edit has replaced it.
  #onRejected(record, error) {
    const { key, type, payload } = record;
    if (type === 'EDIT') this.#edits.onRejected(payload);
    if (error.code === 'NOT_LOGGED_IN') return;
    const { code, message } = error;
    const isLatestEdit = editOf(this.#store.state, payload.conversation, payload.seq)?.key === key;
    if ((type === 'SEND' && code !== 'WITHDRAWN') || isLatestEdit)
      this.#outbox.change(key, { error: { code, message } });
    else this.#end(record);
    this.show();
  }

  // Handles FORGOTTEN: the servers no longer know whether an earlier attempt was applied. A message is looked up in the
  // history by its request_id. All other writes are idempotent and are simply resent.
  async #onForgotten(record, error) {
    const found = record.type === 'SEND' ? await this.#find(record) : null;
    if (found) {
      this.#onSent(record, { conversation: record.payload.to, ...found });
      return found;
    }
    if (found === undefined) {
      this.#onRejected(record, error);
      throw error;
    }
    // Send a PING to learn the current log `index`. A retry with the old `since` would get FORGOTTEN again.
    await this.#requests.add({ type: 'PING' });
    if (!this.#has(record.key)) return null; // The user has discarded it meanwhile.
    const renewed = { requestId: this.#env.randomId(), since: this.#requests.index };
    this.#outbox.change(record.key, renewed);
    this.show();
    return this.#attempt({ ...record, ...renewed });
  }

  // Searches the conversation's history for the message of an outbox record. Returns the message if it is found, null
  // if no server applied it, or undefined if the search gives up after SEARCH_PAGES_MAX pages. The read is
  // linearizable, so it waits for a primary: until then, the message may be in a log without being in the history.
  async #find(record) {
    let after = record.afterSeq;
    for (let page = 0; page < SEARCH_PAGES_MAX; page++) {
      const range = { conversation: record.payload.to, after, limit: SEARCH_PAGE };
      const { messages, more } = await this.#requests.add({ type: 'HISTORY', payload: range, read: 'linearizable' });
      const found = messages.find(message => message.request_id === record.requestId);
      if (found || !more) return found ?? null;
      after = messages.at(-1).seq;
    }
    return undefined;
  }
}
