import { ConfirmedEdits } from './edits.js';
import { namesOf } from './files.js';
import { fromUnsent, isInMainView, merge, withUnsent } from './messages.js';
import { RequestError } from './requests.js';
import { conversationOf, inMessages, withReply, withSentBehind } from './state.js';
import { seenUpTo } from './unread.js';
import { editOf, isDraft, isMessage, isPending, unsentIn } from './unsent.js';

const UNREACHED_MAX = 20; // Messages.
const SEARCH_PAGE = 200;
const SEARCH_PAGES_MAX = 25;
const WITHDRAW_BACKOFF_MIN_MS = 5_000;
const WITHDRAW_BACKOFF_MAX_MS = 60_000;

// Returns whether a rejected withdrawal can succeed later: once writes are allowed again, a hold is lifted, or an upgrade
// is complete. No event reports any of these.
export const isTemporary = ({ code }) => code === 'FORBIDDEN' || code === 'UNKNOWN_TYPE';

// Returns the payload of a record's request.
function payloadOf({ type, to, sentTo = to, root, payload }) {
  if (type === 'SEND') return { to: sentTo, ...payload, reply_to: payload.reply_to ?? root ?? undefined };
  return to && type !== 'WITHDRAW' ? { conversation: sentTo, ...payload } : payload;
}

const editIn = ({ key, to, payload }) => ({ key, conversation: to, ...payload });

// Sends the records of unsent.js. Each is retried until a server reports its outcome.
export class Writes {
  #env;
  #store;
  #records;
  #attachments;
  #requests;
  #read;
  #files;
  #timers;
  #onFailed;
  #edits;

  // `onFailed(record, error)` is called if a write that nothing waits for is rejected.
  constructor({ env, store, records, attachments, requests, read, files, timers, onFailed }) {
    this.#env = env;
    this.#store = store;
    this.#records = records;
    this.#attachments = attachments;
    this.#requests = requests;
    this.#read = read;
    this.#files = files;
    this.#timers = timers;
    this.#onFailed = onFailed;
    this.#edits = new ConfirmedEdits(store);
  }

  unsentOf(name) {
    return unsentIn(this.#store.state, name).filter(isMessage).map(fromUnsent);
  }

  // Handles a MESSAGE_EDITED event that is already in the state.
  onEdited(event) {
    this.#edits.onEdited(event);
  }

  // Submits the draft `key`, unless another tab has done so. Without a key, submits a new message.
  send(to, text, { key = null, revealed = [], replyTo, isBroadcast }) {
    const payload = { reply_to: replyTo ?? undefined, broadcast: isBroadcast || undefined };
    const draft = key ? this.#records.get(key) : this.#records.create({ to, payload });
    if (draft && isDraft(draft)) this.#start(this.#submit({ ...draft, revealed, payload: { ...draft.payload, text } }));
  }

  edit(to, payload) {
    const draft = editOf(this.#store.state, to, payload.seq) ?? this.#records.create({ type: 'EDIT', to });
    const record = this.#submit({ ...draft, payload });
    this.#edits.onSubmitted(editIn(record));
    return this.#start(record);
  }

  // Resolves once a server has confirmed the change.
  write(type, { conversation: to = '', ...payload }) {
    return this.#attempt(this.#submit(this.#records.create({ type, to, payload })));
  }

  retry(key) {
    const record = this.#records.get(key);
    if (record?.stage === 'failed') this.#start(this.#submit(record));
  }

  // Discards a draft or a message. Returns true if a server may have the message, which is then withdrawn.
  discard(key) {
    const record = this.#records.get(key);
    if (!record) return false;
    const { type, stage, to, requestId, since, error } = record;
    const mayArrive = type === 'SEND' && (stage === 'transmitted' || error?.code === 'FORGOTTEN');
    this.#records.remove(key);
    const withdrawal = { type: 'WITHDRAW', stage: 'waiting', to, requestId, since };
    if (mayArrive) this.#start(this.#records.append(this.#records.create(withdrawal)));
    return mayArrive;
  }

  // Resumes a record that a reload or another tab has left behind.
  onAdopted(record) {
    if (isPending(record)) this.#start(record);
  }

  // Shows the change of a message's record in the open conversation. A message without a record is never sent again,
  // whichever tab has removed it.
  onChanged(before, after) {
    if (![before, after].some(record => record && isMessage(record))) return;
    if (!after) this.#requests.withdraw(before.requestId);
    const { state } = this.#store;
    const name = state.open?.name;
    if (name) this.#store.set(inMessages(state, name, messages => withUnsent(messages, this.unsentOf(name))));
  }

  // Stores a record as a new request. That is one write, so a crash leaves either the draft or the request.
  #submit(record) {
    return this.#records.append({
      ...record,
      stage: record.attachments.length > 0 ? 'preparing' : 'waiting',
      requestId: record.requestId ? this.#env.randomId() : record.key,
      since: this.#requests.index,
      sentTo: undefined,
      afterSeq: conversationOf(this.#store.state, record.to)?.lastSeq ?? 0,
      error: null,
    });
  }

  #start(record) {
    const done = record.stage === 'preparing' ? this.#prepare(record) : this.#attempt(record);
    return done.catch(error => this.#onFailed(record, error));
  }

  // Prepares a message's files, and then sends it. If a file needs the user's decision, the message becomes a draft.
  async #prepare(record) {
    const { key, payload } = record;
    const { files, error } = await this.#attachments.filesOf(record).then(
      files => ({ files, error: null }),
      ({ message }) => ({ files: [], error: { code: 'NOT_PREPARED', message } }),
    );
    const now = this.#records.get(key);
    if (now?.stage !== 'preparing') return this.#attachments.release({ attachments: [], payload: { files } }, record);
    if (error) return this.#onFailed(this.#records.change(key, { stage: 'draft', error }), error);
    const prepared = { ...payload, text: payload.text || namesOf(files), files };
    return this.#attempt(this.#records.change(key, { stage: 'waiting', attachments: [], payload: prepared }));
  }

  async #attempt(record, backoffMs = WITHDRAW_BACKOFF_MIN_MS) {
    const { key, type, payload, requestId, since, time } = record;
    // The conversation may be renamed while the record waits, and the user may read on.
    let latest = record;
    const onFirstAttempt = sent => {
      const { to, sentTo = to } = this.#records.get(key) ?? latest;
      latest = this.#records.change(key, { stage: 'transmitted', since: sent, sentTo }) ?? latest;
    };
    const currentPayload = () =>
      type === 'SEND' ? { ...payloadOf(latest), seen: seenUpTo(this.#store.state, latest.to) } : payloadOf(latest);
    try {
      const request = () => this.#requests.add({ type, currentPayload, requestId, since, time, onFirstAttempt });
      const response = await (payload.files ? this.#afterUpload(record, request) : request());
      if (type === 'SEND') this.#onSent(latest, response);
      else this.#records.remove(key);
      if (type === 'EDIT') this.#edits.onConfirmed(editIn(latest), this.#env.now());
      return response;
    } catch (error) {
      if (error.code === 'FORGOTTEN' && type !== 'WITHDRAW') return this.#onForgotten(latest, error);
      if (type === 'WITHDRAW' && isTemporary(error)) return this.#postpone(latest, error, backoffMs);
      this.#onRejected(latest, error);
      throw error;
    }
  }

  // Keeps a rejected withdrawal, and sends it again after `backoffMs`. Only its first rejection is reported.
  #postpone(record, { code, message }, backoffMs) {
    const { key } = record;
    if (!record.error) this.#onFailed(record, { code, message });
    this.#records.change(key, { error: { code, message } });
    this.#timers.once(`withdraw ${key}`, backoffMs, () => {
      const kept = this.#records.get(key);
      const next = Math.min(2 * backoffMs, WITHDRAW_BACKOFF_MAX_MS);
      return kept && this.#attempt(kept, next).catch(error => this.#onFailed(kept, error));
    });
  }

  // Uploads a message's files, waits until they are replicated, and then calls `request` to queue the message. Queuing
  // the message before the upload would make later text messages wait for the upload.
  async #afterUpload({ key, payload }, request) {
    const check = () => {
      // The user has discarded the message or signed out.
      if (!this.#records.get(key)) throw new RequestError({ code: 'NOT_LOGGED_IN', message: '' });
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

  #onSent(record, { conversation, seq, time }) {
    this.#records.remove(record.key);
    const message = { ...fromUnsent(record), seq, time, root: null, status: 'sent' };
    const { open } = this.#store.state;
    const isShown = open?.name === conversation && !open.isStale && !open.messages.some(each => each.seq === seq);
    if (isShown && isInMainView(conversation, message) && !open.hasNewer) {
      this.#store.set(inMessages(this.#store.state, conversation, messages => merge(messages, [message])));
    }
    this.#store.set(withSentBehind(withReply(this.#store.state, conversation, message), conversation, message));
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

  // Handles a rejected write. If the error is NOT_LOGGED_IN, the record stays and is resent after the next sign-in.
  // The user's text is kept with the error, unless it was withdrawn, or a later edit builds on it.
  #onRejected(record, { code, message }) {
    const { key, type, to, payload } = record;
    if (type === 'EDIT') this.#edits.onRejected(editIn(record));
    if (code === 'NOT_LOGGED_IN') return;
    const error = { code, message };
    if (type === 'SEND' && code !== 'WITHDRAWN') return void this.#records.change(key, { stage: 'failed', error });
    const isSameEdit = each => type === 'EDIT' && each.type === type && each.payload.seq === payload.seq;
    const last = unsentIn(this.#store.state, to).findLast(isSameEdit);
    if (last && (last.key === key || isDraft(last)))
      this.#records.change(last.key, { stage: 'draft', error, payload: { ...payload, text: last.payload.text } });
    if (last?.key !== key) this.#records.remove(key);
  }

  // Handles FORGOTTEN: the servers no longer know whether an earlier attempt was applied. A message is looked up in the
  // history by its request_id. All other writes are idempotent and are simply resent.
  async #onForgotten(record, error) {
    const found = record.type === 'SEND' ? await this.#find(record) : null;
    if (found) {
      this.#onSent(record, { conversation: record.to, ...found });
      return found;
    }
    if (found === undefined) {
      this.#onRejected(record, error);
      throw error;
    }
    // Send a PING to learn the current log `index`. A retry with the old `since` would get FORGOTTEN again.
    await this.#requests.add({ type: 'PING' });
    const request = { requestId: this.#env.randomId(), since: this.#requests.index, sentTo: undefined };
    const renewed = this.#records.change(record.key, { ...request, stage: 'waiting' });
    return renewed ? this.#attempt(renewed) : null; // The user may have discarded it meanwhile.
  }

  // Searches the conversation's history for the message of a record. Returns the message if it is found, null
  // if no server applied it, or undefined if the search gives up after SEARCH_PAGES_MAX pages. The read is
  // linearizable, so it waits for a primary: until then, the message may be in a log without being in the history.
  async #find(record) {
    let after = record.afterSeq;
    for (let page = 0; page < SEARCH_PAGES_MAX; page++) {
      const range = { conversation: record.to, after, limit: SEARCH_PAGE };
      const { messages, more } = await this.#requests.add({ type: 'HISTORY', payload: range, read: 'linearizable' });
      const found = messages.find(message => message.request_id === record.requestId);
      if (found || !more) return found ?? null;
      after = messages.at(-1).seq;
    }
    return undefined;
  }
}
