import { namesOf } from './files.js';
import { fromOutbox, fromServer, isInTimeline, merge, withUnsent } from './messages.js';
import { RequestError } from './requests.js';
import { conversationOf, inMessages, withReply } from './state.js';

const UNSENT_MAX = 500;
const UNREACHED_MAX = 20; // Messages.
const SEARCH_PAGE = 200;
const SEARCH_PAGES_MAX = 25;

// One's own messages and other small changes: kept in the outbox and repeated until a server has said what became of them.
export class Writes {
  #env;
  #store;
  #outbox;
  #requests;
  #read;
  #files;

  constructor(env, store, outbox, requests, read, files) {
    this.#env = env;
    this.#store = store;
    this.#outbox = outbox;
    this.#requests = requests;
    this.#read = read;
    this.#files = files;
  }

  unsentOf(name) {
    return this.#outbox.records
      .filter(record => record.type === 'SEND' && record.payload.to === name && !record.isUnwanted)
      .map(record => fromOutbox(record, this.#store.state.me));
  }

  send(name, text, { replyTo, isBroadcast, attachments }) {
    if (this.#outbox.records.length >= UNSENT_MAX) {
      throw new RequestError({ code: 'LIMIT', message: `${UNSENT_MAX} messages wait for a connection already.` });
    }
    const afterSeq = conversationOf(this.#store.state, name)?.lastSeq ?? 0;
    const files = attachments.length > 0 ? this.#files.keep(attachments) : undefined;
    const payload = {
      to: name,
      text: text || namesOf(attachments),
      reply_to: replyTo ?? undefined,
      broadcast: isBroadcast || undefined,
      files,
    };
    this.#submit(this.#record('SEND', payload, afterSeq)).catch(() => {});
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

  // A message that a server may have already is deleted there, once it has said so.
  discard(key) {
    const record = this.#outbox.records.find(each => each.key === key);
    if (!record) return;
    if (record.error) this.#end(record);
    else this.#outbox.change(key, { isUnwanted: true });
    this.show();
    this.#requests.withdraw(record.requestId);
  }

  #end({ key, payload }) {
    this.#outbox.remove(key);
    this.#files.forget(payload.files);
  }

  #isUnwanted = key => this.#outbox.records.some(record => record.key === key && record.isUnwanted);

  // Sends again what a reload or another page has left.
  resume(records) {
    records
      .filter(record => !record.error)
      .forEach(record => (record.isUnwanted ? this.#onForgotten(record, {}) : this.#attempt(record)).catch(() => {}));
    this.show();
  }

  show() {
    const messages = this.#outbox.records.filter(record => record.type === 'SEND' && !record.isUnwanted);
    this.#store.change({ unsent: Object.fromEntries(messages.map(({ payload: { to, text } }) => [to, text])) });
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
    this.show();
    return this.#attempt(kept);
  }

  async #attempt(record) {
    const { key, type, payload, requestId, since, time } = record;
    const onFirstAttempt = sent => sent !== since && this.#outbox.change(key, { since: sent });
    try {
      const request = () => this.#requests.add({ type, payload, requestId, since, time, onFirstAttempt });
      const answer = await (payload.files ? this.#afterUpload(record, request) : request());
      if (type === 'SEND') this.#onSent(record, answer);
      else this.#outbox.remove(key);
      return answer;
    } catch (error) {
      if (error.code === 'FORGOTTEN') return this.#onForgotten(record, error);
      this.#onRefused(record, error);
      throw error;
    }
  }

  // The message joins the queue of requests only when its files are safe, so that later texts do not wait for them.
  async #afterUpload({ key, payload }, request) {
    const check = () => {
      if (!this.#outbox.records.some(record => record.key === key))
        throw new RequestError({ code: 'NOT_LOGGED_IN', message: '' });
      // An earlier attempt may have been done.
      if (this.#isUnwanted(key)) throw new RequestError({ code: 'FORGOTTEN', message: '' });
    };
    for (;;) {
      await this.#files.upload(key, payload.files, check);
      check();
      try {
        return await request();
      } catch (error) {
        // The server has changed, and the new one lacks a file.
        if (error.code !== 'FILE_MISSING') throw error;
      }
    }
  }

  #onSent(record, { conversation, seq, time }) {
    const isUnwanted = this.#isUnwanted(record.key);
    this.#end(record);
    if (isUnwanted) {
      this.write('DELETE', { conversation, seq, for: 'everyone' }).catch(() => {});
      return;
    }
    const message = {
      ...fromServer({ ...record.payload, seq, time, sender: this.#store.state.me }),
      key: record.key,
      requestId: record.requestId,
    };
    const { open } = this.#store.state;
    const isShown = open?.name === conversation && !open.messages.some(each => each.seq === seq);
    if (isShown && isInTimeline(conversation, message) && (!open.hasNewer || open.isGoingToEnd)) {
      this.#store.set(inMessages(this.#store.state, conversation, messages => merge(messages, [message])));
    }
    this.#store.set(withReply(this.#store.state, conversation, message));
    this.show();
    // A server of version 1.1 rejects the request. The message is sent all the same.
    this.#checkReach(conversation, message).catch(() => {});
  }

  // Asks whether a message has addressees that it cannot reach.
  async #checkReach(conversation, { seq, text, replyTo }) {
    // Of several direct messages in a row, the last one is enough.
    const mayMiss = conversation.startsWith('#')
      ? replyTo !== null || text?.includes('@')
      : this.unsentOf(conversation).every(one => one.error);
    if (!mayMiss) return;
    await this.#read('UNREACHED', { conversation, seq }, (state, { accounts }) => {
      if (accounts.length === 0) return state;
      const entries = [...Object.entries(state.unreached), [`${conversation}/${seq}`, accounts]];
      return { ...state, unreached: Object.fromEntries(entries.slice(-UNREACHED_MAX)) };
    });
  }

  // Without a login the record waits for the next one.
  #onRefused(record, error) {
    const { key, type } = record;
    if (error.code === 'NOT_LOGGED_IN') return;
    const { code, message } = error;
    if (type === 'SEND' && !this.#isUnwanted(key)) this.#outbox.change(key, { error: { code, message } });
    else this.#end(record);
    this.show();
  }

  // The servers do not remember whether an earlier attempt was done. One's own messages show their request_id, and the other
  // kinds of writes can be done twice.
  async #onForgotten(record, error) {
    const found = record.type === 'SEND' ? await this.#find(record) : null;
    if (found) {
      this.#onSent(record, { conversation: record.payload.to, ...found });
      return found;
    }
    if (found === undefined) {
      this.#onRefused(record, error);
      throw error;
    }
    if (this.#isUnwanted(record.key)) return this.#end(record);
    // An attempt with an old `index` would be refused again.
    await this.#requests.add({ type: 'PING' });
    const renewed = { requestId: this.#env.randomId(), since: this.#requests.index };
    this.#outbox.change(record.key, renewed);
    this.show();
    return this.#attempt({ ...record, ...renewed });
  }

  // Returns the message, null if it was not sent, or undefined if there are too many messages to tell.
  async #find(record) {
    let after = record.afterSeq;
    for (let page = 0; page < SEARCH_PAGES_MAX; page++) {
      const range = { conversation: record.payload.to, after, limit: SEARCH_PAGE };
      const { messages, more } = await this.#read('HISTORY', range);
      const found = messages.find(message => message.request_id === record.requestId);
      if (found || !more) return found ?? null;
      after = messages.at(-1).seq;
    }
    return undefined;
  }
}
