// The list of mentions and replies to this account, across rooms.

/** @import { Mention } from '../core/model.js' */
import { isIgnored, unreadMentions } from '../core/unread.js';
import { html, useEffect } from '/lib/preact.js';
import { client, errorMessage, title, useChat } from './client.js';
import { messageAddress, threadAddress } from './address.js';
import { Back } from './back.js';
import { attempt } from './message.js';
import { Avatar, count, Name } from './parts.js';
import { plain } from './text.js';
import { relativeTime } from './time.js';

export function Mentions() {
  const state = useChat(all => all);
  const { more, isLoaded, error } = state.mentions;
  const items = state.mentions.items.filter(item => !isIgnored(state.preferences, item.message.sender));
  const unread = new Set(unreadMentions(state));
  useEffect(() => client.refreshMentions(), []);
  return html`
    <main class="mentions">
      <header class="head">
        <${Back} />
        <div class="head-text"><h1>Mentions and replies</h1></div>
        ${unread.size > 0 && html`<button type="button" class="button quiet"
          onClick=${() => attempt(client.markAllSeen())}>Mark all as read</button>`}
      </header>
      <div class="results" aria-busy=${!isLoaded}>
        ${error && html`<p class="notice bad" role="alert">${errorMessage(error)}</p>`}
        ${!isLoaded && html`<p class="loading">Loading…</p>`}
        ${isLoaded && !error && items.length === 0 && html`<div class="empty"><h2>Nothing yet</h2>
          <p>Messages in your rooms that mention you or reply to you are collected here.</p></div>`}
        <ul class="cards">
          ${byThread(items).map(([key, group]) => html`<${Card} key=${key} items=${group} unread=${group.filter(item => unread.has(item))} />`)}
        </ul>
        ${more && html`<button type="button" class="button" onClick=${() => client.loadMoreMentions()}>Show older ones</button>`}
      </div>
    </main>`;
}

/**
 * Groups the items by thread. The items and the result are ordered newest first.
 *
 * @param {Mention[]} items
 */
function byThread(items) {
  const groups = new Map();
  for (const item of items) {
    const key = `${item.conversation}/${item.message.root ?? item.message.seq}`;
    groups.set(key, [...(groups.get(key) ?? []), item]);
  }
  return [...groups];
}

/**
 * One thread, or one message outside threads. Shows the first unread item, or else the newest, and leads to it.
 *
 * @param {{ items: Mention[], unread: Mention[] }} props
 */
function Card({ items, unread }) {
  const { conversation, message } = unread.at(-1) ?? items[0];
  const { root, seq, sender, text, time } = message;
  const others = items.length - 1;
  const address = others > 0 && !root ? threadAddress(conversation, seq) : messageAddress(conversation, message);
  const isUnread = unread.length > 0;
  return html`
    <li>
      <a class="card result ${isUnread ? 'unread' : ''}" href=${address}>
        <${Avatar} name=${sender} />
        <span><span class="message-head">${isUnread && html`<span class="count urgent">${unread.length > 1 ? `${unread.length} new` : 'New'}</span>`} <span class="sender"><${Name}
          of=${sender} /></span> <time>${root ? 'replied in' : 'in'} ${title(conversation)} ${relativeTime(time)}</time></span>
        <span class="text excerpt" dir="auto">${text === null ? 'Deleted message' : plain(text)}</span>
        ${others > 0 && html`<small class="hint">and ${count(others, 'more message')} in this thread</small>`}</span>
      </a>
    </li>`;
}
